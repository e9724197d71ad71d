/* config.h - what raft-node was told. */

#ifndef NODE_CONFIG_H
#define NODE_CONFIG_H

#include "node/program.h"
#include "shared/cmd.h"

#define OWN_MAX      24
#define SETTINGS_MAX 40

/* All values of command line, environment and configuration file. */
struct config {
	struct cmd cmd;
	struct rk_settings *settings;
	const char *dir, *id, *listen, *cluster, *join, *replace;
	const char *file, *record, *ready_fd;
	struct program_options program;
	bool new_cluster, insecure, dev, print;
	bool has_key;             /* The command line names the private key. */
	char *from_file[OWN_MAX]; /* For each of own[]; null: not used. */
	struct cmd_option options[OWN_MAX + SETTINGS_MAX + 2];
	size_t option_count;
	char texts[SETTINGS_MAX][192];
};

/* The value of a setting; null if there is none of that name. */
const char *config_setting(const struct rk_settings *settings,
			   const char *name);

#endif /* NODE_CONFIG_H */
