/* path.c - a path passed by value, which need not be freed. */

#include "base/path.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>

struct path
path_printf(const char *format, ...)
{
	struct path path;
	va_list args;

	va_start(args, format);
	vsnprintf(path.text, sizeof path.text, format, args);
	va_end(args);
	return path;
}

struct path
path_join(const char *dir, const char *name)
{
	return path_printf("%s/%s", dir, name);
}

bool
path_exists(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0;
}

bool
path_is_same(const char *first, const char *second)
{
	struct stat a, b;

	return stat(first, &a) == 0 && stat(second, &b) == 0 &&
	       a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}
