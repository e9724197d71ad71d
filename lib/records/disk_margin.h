/* disk_margin.h - the free space that shippers and backups leave to a member.
 */

#ifndef RECORDS_DISK_MARGIN_H
#define RECORDS_DISK_MARGIN_H

#include <stdint.h>

/* For a disk of this size, as df(1) counts it. */
uint64_t disk_margin_bytes(uint64_t disk_bytes);

#endif /* RECORDS_DISK_MARGIN_H */
