/* path.h - a path passed by value, which need not be freed.
 *
 * `path_join(dir, name).text` is valid until the end of the statement. */

#ifndef BASE_PATH_H
#define BASE_PATH_H

#include <limits.h>

/* A longer path is truncated, but is still too long for the kernel
 * (ENAMETOOLONG), so it never names another file. */
struct path {
	char text[PATH_MAX + 1];
};

struct path path_printf(const char *format, ...)
	__attribute__((format(printf, 1, 2)));

/* `dir`/`name`. */
struct path path_join(const char *dir, const char *name);

/* Whether stat(2) finds `path`; if not, errno says why. Unlike access(2), this
 * honours capabilities such as CAP_DAC_READ_SEARCH. */
bool path_exists(const char *path);

/* Whether both paths lead to one file. */
bool path_is_same(const char *first, const char *second);

#endif /* BASE_PATH_H */
