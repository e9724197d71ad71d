/* outbound_names.h - the process's table of names and their addresses.
 *
 * An entry keeps the last good answer for as long as it has a user, so only the
 * first lookup of a name is waited for. A name has at most one lookup at a
 * time. That runs on a thread, which cannot be stopped and may outlive all
 * users.
 *
 * Any thread may call these functions, each for its own users. A child of
 * fork(2) keeps the addresses, but must not use its parent's users. */

#ifndef NET_WIRE_OUTBOUND_NAMES_H
#define NET_WIRE_OUTBOUND_NAMES_H

#include <netinet/in.h>
#include <stdint.h>
#include <sys/un.h>

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
	struct sockaddr_un path;
};

/* Their ports are 0. */
struct name_addresses {
	size_t count;
	union address of[32];
};

struct name_user {
	/* A copy of the entry, as of the last names_update(). The order of the
	 * addresses changes only with their set. */
	struct name_addresses known;
	uint64_t version;     /* Counts the changes of `known`. */
	uint64_t ended_count; /* Of lookups, with any result. */
	uint64_t asked_ms;    /* When the last lookup began. */
	bool is_resolving;
	/* The rest is private. */
	struct name *name; /* Null: it has not joined. */
	struct name_user *next;
	int fd;
};

/* Make a zeroed `u` a user of `name`. The eventfd `fd` is written to whenever a
 * lookup of the name ends. */
void names_join(struct name_user *u, const char *name, int fd);
void names_leave(struct name_user *u); /* It need not have joined. */

/* Begin a lookup, unless one is in progress or began less than `pause_ms` ago.
 * If no thread can be started, it fails at once. */
void names_resolve(struct name_user *u, uint64_t pause_ms);

void names_update(struct name_user *u);

bool names_contain(const struct name_addresses *all, const union address *a);

#endif /* NET_WIRE_OUTBOUND_NAMES_H */
