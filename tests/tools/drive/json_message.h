/* json_message.h - messages between cores, as JSON.
 *
 * Every message has type, from, to, term, stream and request; what else it has
 * stands in the table of json_message.c and in scenario/README.md. */

#ifndef DRIVE_JMESSAGE_H
#define DRIVE_JMESSAGE_H

#include "core/message.h"
#include "json_log.h"

/* What json_message_read() reads; what `message` points at is in `log`. */
struct json_message {
	struct message message;
	struct json_log log;
};

/* `to` is whom it is for if it does not say. On success the caller closes
 * `m` with json_message_close(). */
[[nodiscard]] enum rk_code json_message_read(const json_t *object, rk_id to,
					     struct json_message *m,
					     struct rk_error *err);
void json_message_close(struct json_message *m);

json_t *json_message_write(const struct message *m);

/* A line for people: `vote 1>2 T3 last 9/2`. */
void json_message_brief(struct bytes *out, const struct message *m);

#endif /* DRIVE_JMESSAGE_H */
