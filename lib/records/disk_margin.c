/* disk_margin.c - the free space that shippers and backups leave to a member.
 */

#include "records/disk_margin.h"

#include <sys/statvfs.h>

/* The margin is 5 % of the disk. The log takes its space by whole segments, so
 * a smaller margin than the least could be gone in one step. Locks and jobs
 * write little, so they have no use for more than the most. A small disk keeps
 * only half of its size, or it could take no request of low priority at all. */
#define MARGIN_PART        20
#define MARGIN_LEAST_BYTES (UINT64_C(256) << 20)
#define MARGIN_MOST_BYTES  (UINT64_C(1) << 30)

uint64_t
disk_margin_bytes(uint64_t disk_bytes)
{
	const uint64_t part = disk_bytes / MARGIN_PART;

	if (disk_bytes / 2 < MARGIN_LEAST_BYTES)
		return disk_bytes / 2;
	if (part < MARGIN_LEAST_BYTES)
		return MARGIN_LEAST_BYTES;
	return part < MARGIN_MOST_BYTES ? part : MARGIN_MOST_BYTES;
}

bool
disk_margin_allows(int fd, uint64_t more_bytes, uint64_t *margin_bytes)
{
	struct statvfs s;

	/* An unlimited file system, such as some tmpfs, reports no blocks. */
	if (fstatvfs(fd, &s) < 0 || s.f_blocks == 0)
		return true;
	*margin_bytes = disk_margin_bytes(
		(uint64_t)(s.f_blocks - s.f_bfree + s.f_bavail) * s.f_frsize);
	return (uint64_t)s.f_bavail * s.f_frsize >= more_bytes + *margin_bytes;
}
