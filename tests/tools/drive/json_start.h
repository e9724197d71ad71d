/* json_start.h - where a core starts, from the object of a "new" line.
 *
 * Whatever core_new() would abort on is refused here. */

#ifndef DRIVE_JSTART_H
#define DRIVE_JSTART_H

#include "core/core.h"
#include "json_log.h"

/* What `start` points at is in `log`. */
struct json_start {
	struct core_settings settings;
	struct core_start start;
	struct json_log log;
};

/* On success the caller closes `s` with json_start_close(). */
[[nodiscard]] enum rk_code json_start_read(rk_id id, uint64_t now_ms,
					   const json_t *object,
					   struct json_start *s,
					   struct rk_error *err);
void json_start_close(struct json_start *s);

#endif /* DRIVE_JSTART_H */
