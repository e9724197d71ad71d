/* service.h - what a service may ask of the leader, beside changes.h.
 *
 * A service decides by the table of keys, and then appends. Its decision holds
 * if this member leads, is up to date, and is not writing the keys that it has
 * looked at. Call all of this in one tick. An entry may still be lost, for
 * example to a full disk: so look again later, instead of counting on it. */

#ifndef MEMBER_LEADER_SERVICE_H
#define MEMBER_LEADER_SERVICE_H

#include "member/leader/append_body.h"
#include "member/node/node.h"

/* Whether all entries that were acknowledged are applied here. On a new leader
 * they may not be. */
bool service_is_up_to_date(const struct node *n);

/* Whether an entry of this key may be in flight. */
bool service_is_writing(const struct node *n, struct slice key);

/* Whether `matches` accepts the key of any entry in flight. */
bool service_is_writing_any(const struct node *n,
			    bool (*matches)(const struct node *n,
					    struct slice key, const void *user),
			    const void *user);

/* An entry that the leader writes by itself. It needs a key; the other fields
 * may be 0. */
struct own_entry {
	struct slice key, data;
	enum rk_entry_type type;
	/* A copy takes these from its original. */
	struct slice by;
	rk_index was;
	uint64_t time_ms; /* 0: the current time. */
	uint64_t ttl_ms;
	bool is_copy;    /* It is appended so that entries can be forgotten. */
	rk_index source; /* For service_take_lost(). */
	bool uses_reserve; /* Even on full disks: see retention/keep_keys.c. */
	/* As in struct proposal. */
	bool is_sequel;
	rk_index only_at;
};

/* Queue an entry for the log. Its bytes are copied. The configuration must be
 * applied, and its version, n->addresses.version, at least VERSION_KEYS. A new
 * cluster has a lower one until somebody pushes a CHANGE_VERSION. */
void service_append(struct node *n, const struct own_entry *e);

/* RK_REJECTED, which names the limit: the table of keys has no room for `e`,
 * which has a lease. */
[[nodiscard]] enum rk_code service_check_room(const struct node *n,
					      const struct own_entry *e,
					      struct rk_error *err);

/* Queue the deletion of a key that has no other write in flight. */
void service_delete(struct node *n, struct slice key);

/* Queue several entries, and zero `*b`. */
void service_append_take(struct node *n, struct append_body *b,
			 bool uses_reserve);

/* ---- copies of entries that are to be forgotten ---- */

/* The number of entries in flight that have a `was`, and their bytes. */
size_t service_count_copies(const struct node *n, size_t *bytes);

/* The lowest `source` of an entry that was lost since the last call; or 0. */
rk_index service_take_lost(struct node *n);

/* How many bytes at the end of the history it takes to have `size` bytes
 * besides the copies that this member has appended since
 * service_restart_span().
 */
uint64_t service_span(const struct node *n, uint64_t size);
void service_restart_span(struct node *n);

#endif /* MEMBER_LEADER_SERVICE_H */
