/* record.h - write all events of a core to a file, so that they can be
 * replayed.
 *
 * The lines are those of event_text.h. Each is written before the step, and so
 * before any message that the step sends. So a member that is killed lacks no
 * step, and if all members of a machine write to one file, the steps are there
 * in their order. The file is only for debugging: if it cannot be written, the
 * recording ends, and the member keeps running. */

#ifndef MEMBER_NODE_RECORD_H
#define MEMBER_NODE_RECORD_H

#include "base/trace.h"
#include "core/core.h"

struct event_log;

/* Append to the file `path`, which is created if it is missing. Several members
 * on a machine may use the same file. RK_USAGE if it cannot be opened. `trace`
 * must stay valid. */
[[nodiscard]] enum rk_code record_open(const char *path,
				       const struct trace *trace,
				       struct event_log **record,
				       struct rk_error *err);
void record_close(struct event_log *r); /* `r` may be null. */

/* Record how the core was made. Nothing is recorded if `r` is null. */
void record_start(struct event_log *r, const struct core_settings *settings,
		  const struct core_start *start);
/* Record an event before its step. `r` must not be null. */
void record_event(struct event_log *r, rk_id id, const struct event *ev);

#endif /* MEMBER_NODE_RECORD_H */
