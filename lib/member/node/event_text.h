/* event_text.h - the events of a core as lines of JSON.
 *
 * tests/tools/core-drive reads these lines. They have no data of entries, as
 * the core does not see these. */

#ifndef MEMBER_NODE_EVENT_TEXT_H
#define MEMBER_NODE_EVENT_TEXT_H

#include "base/bytes.h"
#include "core/core.h"

/* Append the line from which core-drive makes the same core as
 * core_new(settings, start). */
void event_text_start(struct bytes *out, const struct core_settings *settings,
		      const struct core_start *start);

/* Append the line with which core-drive steps the core `id` by `ev`. */
void event_text_step(struct bytes *out, rk_id id, const struct event *ev);

/* The names of events and messages in these lines, such as `receive` and
 * `append_reply`. Static. */
const char *event_text_name(enum event_type type);
const char *event_text_message_name(enum message_type type);

#endif /* MEMBER_NODE_EVENT_TEXT_H */
