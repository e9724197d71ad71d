/* twin.h - a small JSON file that startup depends on, and its backup copy.
 *
 * DIR/NAME is plain JSON, without a checksum. DIR/NAME.copy is written first.
 * It has the text's crc32c in 8 hex digits, a newline, and the same text. */

#ifndef DISK_STORE_TWIN_H
#define DISK_STORE_TWIN_H

#include "base/json.h"

/* Like file_replace(). If there is no space for both files, the copy is
 * omitted. */
[[nodiscard]] enum rk_code twin_write(const char *dir, const char *name,
				      struct slice text, struct rk_error *err);

/* Read the file, or its copy if the file is damaged. RK_ABSENT: there is no
 * such file; RK_CORRUPT: both are damaged. The caller frees `*root`. */
[[nodiscard]] enum rk_code twin_read(const char *dir, const char *name,
				     json_t **root, struct rk_error *err);

/* Remove both files, without a sync. Missing files are not an error. */
[[nodiscard]] enum rk_code twin_remove(const char *dir, const char *name,
				       struct rk_error *err);

#endif /* DISK_STORE_TWIN_H */
