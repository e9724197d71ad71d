/* later.h - how delayed entries appear in the log.
 *
 * An entry that waits has its data, and the key `@later/INDEX/TIME/KEY`: its
 * own index, the time at which it is due, and the key that it will have, if
 * any.
 *
 * Its delivery is an ordinary entry with the session LATER_SESSION + MS, for
 * that time, and with INDEX as its number. This one entry also removes the
 * waiting key from the table, so no failure can separate the two. Such sessions
 * are only marks: clients cannot use them, and members do not track them. */

#ifndef ENTRY_LATER_H
#define ENTRY_LATER_H

#include "entry/line.h"

#define LATER_PREFIX "@later/"

/* Stored logs may have any session that a client has chosen, so this name is
 * unlike a client's.
 */
#define LATER_SESSION "._raftkit-later_."

struct later {
	rk_index index;
	uint64_t due_ms;  /* Unix time. */
	struct slice key; /* Empty: none. At most LIMIT_LATER_KEY_BYTES. */
};

bool later_has_prefix(struct slice key);
bool later_is_session(const char *id, size_t len);

/* Write the key of a waiting entry to `text`, and return it. */
struct slice later_key(const struct later *l, char text[LIMIT_KEY_BYTES + 1]);

/* Read a key that later_key() has written; `l->key` points into it. False for
 * any other key. */
bool later_parse(struct slice key, struct later *l);

/* Write the session of the delivery. */
void later_session(const struct later *l, char id[LIMIT_SESSION_ID + 1]);

/* Whether `line`, whose decoded key is `key`, is a delivery; and of what. */
bool later_is_delivery(const struct line *line, struct slice key,
		       struct later *l);

#endif /* ENTRY_LATER_H */
