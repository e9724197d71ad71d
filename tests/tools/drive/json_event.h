/* json_event.h - an event for a core, from a line.
 *
 * What the line leaves out is taken from what is remembered of the core. */

#ifndef DRIVE_JEVENT_H
#define DRIVE_JEVENT_H

#include "driven.h"

/* What `event` points at is in the rest. */
struct json_event {
	struct event event;
	struct json_message receive;
	uint32_t *sizes;
};

/* `n` has a core. On success the caller closes `e` with json_event_close(). */
[[nodiscard]] enum rk_code json_event_read(const struct driven *n,
					   const json_t *line,
					   struct json_event *e,
					   struct rk_error *err);
void json_event_close(struct json_event *e);

/* "time", "receive", ... */
const char *json_event_name(enum event_type type);

#endif /* DRIVE_JEVENT_H */
