/* path.h - a path as a value, which nobody has to free.
 *
 * `path_join(dir, name).text` is valid until the end of the statement. */

#ifndef BASE_PATH_H
#define BASE_PATH_H

#include <limits.h>

/* A longer path is cut, but stays too long for the kernel (ENAMETOOLONG). So it
 * never names another file. */
struct path {
	char text[PATH_MAX + 1];
};

struct path path_printf(const char *format, ...)
	__attribute__((format(printf, 1, 2)));

/* `dir`/`name`. */
struct path path_join(const char *dir, const char *name);

#endif /* BASE_PATH_H */
