/* names.h - the names of a disk in memory: whole paths, each with its file.
 *
 * The crash tests and the simulator have a disk each, which differ in what a
 * file is and in what a power cut leaves. */

#ifndef DISK_NAMES_H
#define DISK_NAMES_H

#include <stddef.h>

#define PATH_SIZE 200

struct file;

struct name {
	char path[PATH_SIZE];
	struct file *file;
};

struct names {
	struct name *items;
	size_t count;
	size_t cap;
};

/* Null: it is not there. */
struct name *names_find(const struct names *n, const char *path);
void names_put(struct names *n, const char *path, struct file *file);
void names_take(struct names *n, const char *path);

void path_copy(char to[PATH_SIZE], const char *path);

/* Whether it is an entry of `dir` itself. */
bool path_is_in(const char *dir, const char *path);

/* Grow an array; what is new is zeroed. Not by lib/base/mem, which the tests
 * have fail. */
void *items_grow(void *items, size_t *cap, size_t need, size_t size);

#endif /* DISK_NAMES_H */
