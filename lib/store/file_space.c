/* file_space.c - how much disk space there is, and how much files take. */

#include "store/file.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

bool
file_space(const char *path, uint64_t *free_bytes, uint64_t *disk_bytes)
{
	struct statvfs s;

	/* A file system without a limit, as tmpfs can be, has no blocks. */
	if (statvfs(path, &s) < 0 || s.f_blocks == 0)
		return false;
	*free_bytes = (uint64_t)s.f_bavail * s.f_frsize;
	*disk_bytes =
		(uint64_t)(s.f_blocks - s.f_bfree + s.f_bavail) * s.f_frsize;
	return true;
}

uint64_t
file_taken(const char *dir)
{
	struct rk_error ignored;
	uint64_t blocks = 0;
	struct stat st;
	char **names;
	size_t count;
	size_t i;

	if (file_list(dir, &names, &count, &ignored) != RK_OK)
		return 0;
	for (i = 0; i < count; i++) {
		/* A file may be gone by now. */
		if (lstat(path_join(dir, names[i]).text, &st) == 0)
			blocks += (uint64_t)st.st_blocks;
	}
	file_list_free(names, count);
	return blocks * 512;
}
