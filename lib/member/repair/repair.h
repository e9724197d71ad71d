/* repair.h - repair a damaged log, before the member takes part.
 *
 * Other damage is handled elsewhere:
 *
 *   a lost snapshot                  repair/refill.h
 *   a damaged history                history/scrub.h, history/rebuild.h
 *   an incomplete last write         storage/torn.h
 *   a directory from an old copy     storage/put_back.h
 *   entries that a leader replaces   storage/overwritten.h
 *
 * Lost entries come from the history, or else from other members. While the
 * member asks them, it has no core. It answers only their requests and GET
 * /v1/status, so members that are all damaged can help one another. Then it
 * starts again, with a whole log.
 *
 * The directory stays as it is while it has whole entries behind a hole, as
 * they may be the last copy. That another member has the same indexes proves
 * nothing: its disk may be damaged, too, or it is a witness. So the repair ends
 * only with the missing lines, with a copy of a newer log, or with a snapshot
 * in hand.
 *
 * A member that has lost only the end of its log may continue without it. It
 * owes these entries then, as if its directory was put back
 * (storage/put_back.h).
 *
 * Until they are back, it votes as if it had them, and does not stand for
 * election. If the note in DIR/log.begun is lost too, it gives no vote up to
 * the highest term that the others report. It can still vote twice if its
 * candidate stays silent and nobody else knows that term, if its disk is too
 * full to write the log again, or if the log was cut exactly at the end of a
 * write.
 *
 * Lines from the history count as far as a checkpoint confirms them. If no
 * member can give an entry, their histories are merged until one does. For each
 * hole, the term and time of an earlier committed entry are first compared with
 * each other member. No entries are taken from one whose log differs, and none
 * at all after DIR/diverged was written. A member that has forgotten that
 * entry, or cannot read it, counts as having the same log. Unreadable places
 * are tried again every 10 seconds.
 *
 * The last entries are given up if all other voters run and never had them:
 * they were not acknowledged. They are not given up if one of these voters
 * reports an error or has an empty log, if whole entries follow the damage, or
 * if the last batch in DIR/log.begun is lost. A sole voter asks its learners,
 * unless the end of its log or its vote is lost.
 *
 * GET /v1/peer/log?from=INDEX returns about 1 MiB of lines, also uncommitted
 * ones, up to the first damaged entry. With holes=1, a repairing member skips
 * damaged entries, and any member skips those that have left its log. With
 * unsure=1, a repairing member also gives entries that a damaged write may have
 * replaced, as uncommitted; with unsure=next, it begins at the first entry that
 * it has from INDEX on. Such doubtful entries are taken only if no member that
 * answers has a better copy. Raft-Torn-Term has the term of DIR/torn.
 *
 * A running member that meets damage in its log hands leadership over, and
 * starts again by itself. */

#ifndef MEMBER_REPAIR_REPAIR_H
#define MEMBER_REPAIR_REPAIR_H

#include "member/node/node.h"

/* The log could not be opened because of `*err`; `is_torn`: only its last write
 * is incomplete. `initial` are the members unless snapshot or log name them.
 *
 * After RK_OK the log is whole, or n->repair is set and has taken `*snapshot`:
 * the others must be asked. RK_CORRUPT: a person is needed. */
[[nodiscard]] enum rk_code repair_begin(struct node *n,
					struct snapshot_header *snapshot,
					const struct configuration *initial,
					bool is_torn, struct rk_error *err);

/* A snapshot that covers the entry `index`, from the member at `url`. */
struct repair_need {
	rk_index index; /* 0: none is needed. */
	char url[LIMIT_URL_BYTES];
};

/* What the next start must fetch first, as others have the missing entries only
 * in a snapshot. `r` may be null. */
struct repair_need repair_need(const struct repair *r);

/* The snapshot that repair_need() names could not be fetched, perhaps as the
 * other member needs this one's help. So answer requests for a while before the
 * next attempt. */
void repair_postpone_need(struct repair *r);

/* After outbound_close(). Null is fine. */
void repair_free(struct repair *r);

/* Take the next step; call this at least every REPAIR_TICK_MS. True: start the
 * member again, unless n->ending.fatal is set. */
#define REPAIR_TICK_MS 50
bool repair_tick(struct node *n);

/* Answer any request while n->repair is set. `mistake` says what is wrong with
 * its parameters; null: nothing. */
void repair_handle(struct node *n, struct inbound_request *r,
		   const char *mistake);

/* GET /v1/peer/log at a member that runs. */
void repair_handle_log(struct node *n, struct inbound_request *r);

#endif /* MEMBER_REPAIR_REPAIR_H */
