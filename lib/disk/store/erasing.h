/* erasing.h - DIR/erasing: data that are being erased.
 *
 * To erase an entry's data, a member overwrites them in the history, and then
 * takes a snapshot with the new checksum. A crash may occur in between, so the
 * erasure is recorded in this file first. While it exists, older snapshots
 * count as if they had been taken after the erasure, and every startup
 * overwrites the data again. The file is removed once no other file contains
 * the data. Its list is empty if only the log may contain erased data, and the
 * entries are unknown.
 *
 * The file is a JSON array, like `erased` in a snapshot's header
 * (snapshot_header.c), and has a copy (twin.h). An item with null has a ninth
 * number: the change of the line's CRC-32C, which the member computes from its
 * own copy of the entry. No other file has that number. */

#ifndef DISK_STORE_ERASING_H
#define DISK_STORE_ERASING_H

#include "disk/store/snapshot.h"
#include "entry/erased.h"

/* If the file is missing, the list is empty. The caller closes the list. */
[[nodiscard]] enum rk_code
erasing_read(const char *dir, struct erased_list *list, struct rk_error *err);
/* Like erasing_read(); `*found` tells whether the file exists. */
[[nodiscard]] enum rk_code erasing_find(const char *dir,
					struct erased_list *list, bool *found,
					struct rk_error *err);
/* Each item must have its `crc32c`. */
[[nodiscard]] enum rk_code erasing_write(const char *dir,
					 const struct erased_list *list,
					 struct rk_error *err);
[[nodiscard]] enum rk_code erasing_remove(const char *dir,
					  struct rk_error *err);

/* Call this before the snapshot `h`, from elsewhere, is stored in `dir`. It
 * raises the format of the directory if `h` needs that. */
[[nodiscard]] enum rk_code erasing_admit(const char *dir,
					 const struct snapshot_header *h,
					 struct rk_error *err);

/* Adjust the header of an older snapshot: add these data to its list, and set
 * its checksum to that of the payload without them. */
[[nodiscard]] enum rk_code
erasing_adapt(const char *dir, struct snapshot_header *h, struct rk_error *err);

/* For read-only users: set the checksum of an adjusted header to that of the
 * payload in `p` as it is, including data that are not yet overwritten. */
[[nodiscard]] enum rk_code erasing_adapt_to_files(const char *dir,
						  const struct history_files *p,
						  struct snapshot_header *h,
						  struct rk_error *err);

/* At startup: overwrite the data in the payloads of all snapshots. */
[[nodiscard]] enum rk_code erasing_resume(const char *dir,
					  struct rk_error *err);

#endif /* DISK_STORE_ERASING_H */
