/* conf_file.h - read a file of `name = value` lines.
 *
 * All usual editors can write the file: it may be UTF-8 or UTF-16, with or
 * without a byte-order mark, and lines may end with LF, CR LF or CR. */

#ifndef BASE_CONF_FILE_H
#define BASE_CONF_FILE_H

#include "raftkit.h"

/* A setting, without quotes and comment. Valid during the callback. */
struct conf_line {
	const char *path;
	int number;
	const char *name;
	const char *value;
};

/* Call `take` for each setting, until it fails. Errors name the file and the
 * line. `form` is the hint for a line without `=`. */
[[nodiscard]] enum rk_code
conf_file_read(const char *path, const char *form,
	       enum rk_code (*take)(void *user, const struct conf_line *line,
				    struct rk_error *err),
	       void *user, struct rk_error *err);

#endif /* BASE_CONF_FILE_H */
