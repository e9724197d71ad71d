/* signing.h - the setting `sign-head`: sign the history, and verify each head.
 *
 * When the newest head (wire/signed_head.h) is old enough, the leader hashes
 * the entries after it, some in each pass, and appends the next one. The other
 * members compare it with their own history in the same way. The history has
 * all state that lasts, so restarts and elections postpone nothing. */

#ifndef MEMBER_SERVICES_SIGNING_H
#define MEMBER_SERVICES_SIGNING_H

#include "entry/erased.h"
#include "member/node/node.h"

void signing_open(struct node *n);
void signing_close(struct node *n);
void signing_tick(struct node *n);
uint64_t signing_deadline_ms(const struct node *n);

/* The newest head that this member has signed or verified. */
struct signing_state {
	rk_index last;    /* The last entry that it covers; 0: there is none. */
	uint64_t time_ms; /* Unix time; 0 if it is in the future. */
	/* How the history differs from any head since the start; or null. */
	const char *difference;
	const char *warning; /* Why a head is overdue; or null. */
};
struct signing_state signing_state(const struct node *n);

/* The leader is about to erase `list`, whose JSON is in `record`. If heads
 * cover any of these entries, append the field CHAIN_ORIGINALS_KEY.
 * RK_REJECTED: ask again in the next pass. Meanwhile `hashes` has those of the
 * first entries of the list; it must be empty for another list. */
[[nodiscard]] enum rk_code
signing_record_erasure(struct node *n, const struct erased_list *list,
		       struct bytes *hashes, struct bytes *record,
		       struct rk_error *err);

#endif /* MEMBER_SERVICES_SIGNING_H */
