/* key_set.h - which keys a follower of a table has seen, by their hashes. */

#ifndef CLIENT_KEY_SET_H
#define CLIENT_KEY_SET_H

#include "base/bytes.h"

/* A zeroed structure is empty. */
struct key_set {
	void *root;
	size_t count;
};

bool key_set_has(const struct key_set *s, struct slice key);

/* Add the key, or unless it `exists`, remove it. */
void key_set_note(struct key_set *s, struct slice key, bool exists);

void key_set_close(struct key_set *s);

#endif /* CLIENT_KEY_SET_H */
