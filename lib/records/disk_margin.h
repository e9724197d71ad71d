/* disk_margin.h - the free space that shippers and backups leave to a member.
 */

#ifndef RECORDS_DISK_MARGIN_H
#define RECORDS_DISK_MARGIN_H

#include <stdint.h>

/* For a disk of this size, as df(1) counts it. */
uint64_t disk_margin_bytes(uint64_t disk_bytes);

/* Whether the disk of `fd` keeps its margin if it takes `more_bytes`; true also
 * if its size is unknown. If not, `*margin_bytes` is the margin. */
bool disk_margin_allows(int fd, uint64_t more_bytes, uint64_t *margin_bytes);

#endif /* RECORDS_DISK_MARGIN_H */
