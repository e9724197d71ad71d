/* options.h - print and read the settings of raft-node. */

#ifndef NODE_OPTIONS_H
#define NODE_OPTIONS_H

#include "shared/cmd.h"

/* Fill in a heading, and an option for each setting; `code` is that of the
 * first one. The texts of the options are written to `text`. */
#define CMD_SETTINGS_MOST 40
#define CMD_SETTING_TEXT  96
void cmd_settings_options(const struct rk_settings *settings, int code,
			  struct cmd_option *row,
			  char (*text)[CMD_SETTING_TEXT]);

/* Print a line for a configuration file, with quotes if the value needs them.
 * If `value` is NULL, the line has an empty value, which counts as not
 * given. */
void cmd_print_setting(const char *name, const char *value);

/* Take RAFT_TLS, unless an option or a file says where the certificates are. */
enum rk_code cmd_settings_environment(struct rk_settings *settings,
				      struct rk_error *err);

/* The value of a setting; NULL: there is none of that name. */
const char *cmd_setting(const struct rk_settings *settings, const char *name);

/* Read `true`, `no` and the like. Returns false if `text` is another word. */
bool cmd_flag(const char *text, bool *is_on);

/* Remove a directory and all that is in it. */
void cmd_remove_tree(const char *path);

#endif /* NODE_OPTIONS_H */
