/* twin.h - a small JSON file that a start cannot do without, and its copy.
 *
 * DIR/NAME has no checksum, as released versions read it. DIR/NAME.copy has the
 * same text behind a checksum, and is written first. */

#ifndef STORE_TWIN_H
#define STORE_TWIN_H

#include "base/json.h"

/* As file_replace(). Without space for both there is no copy. */
RK_CHECKED enum rk_code twin_write(const char *dir, const char *name,
				   struct slice text, struct rk_error *err);

/* Read the file, or its copy if the file is damaged. RK_ABSENT: there is no
 * such file; RK_CORRUPT: both are damaged. The caller frees `*root`. */
RK_CHECKED enum rk_code twin_read(const char *dir, const char *name,
				  json_t **root, struct rk_error *err);

/* Remove both, without a sync. It is no error if they are not there. */
RK_CHECKED enum rk_code twin_remove(const char *dir, const char *name,
				    struct rk_error *err);

#endif /* STORE_TWIN_H */
