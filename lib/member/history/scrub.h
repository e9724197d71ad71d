/* scrub.h - verify the history continuously, and repair damage.
 *
 * A start reads nothing of the history, so the first round follows at once.
 * Until it is over, the snapshot before the newest and the log behind that are
 * kept, as they may be needed for a repair. After that each piece is read again
 * once in --scrub, evenly over that time: a disk may lose what it wrote years
 * ago. A piece in which a reader finds damage comes first.
 *
 * The same reads give the history its summaries again (history_learn()).
 *
 * A piece that fails its checksum, or cannot be read, is overwritten with the
 * bytes that rebuild.h finds. Snapshots have their lines in the same files, and
 * are repaired with them. The member keeps running meanwhile, but readers of
 * the piece wait (history/checked.h).
 *
 * If the bytes are not found, the piece is tried again every few seconds, and
 * the others are read as usual. */

#ifndef MEMBER_HISTORY_SCRUB_H
#define MEMBER_HISTORY_SCRUB_H

#include "member/node/node.h"

/* A piece that could not be repaired, and the entries in it. */
struct lost {
	uint64_t from;
	uint64_t to;
	rk_index first;
	rk_index last;
	rk_id silent; /* It did not answer the last time; 0: all did. */
};

struct scrub *scrub_new(void);
void scrub_free(struct scrub *s); /* Null is fine. */

/* Take the next step, if it is time for that. */
void scrub_tick(struct node *n);

/* When scrub_tick() is due; 0: not known yet. */
uint64_t scrub_deadline_ms(const struct node *n);

/* Cancel the current piece: there is a new state machine, or the checksums
 * change. */
void scrub_restart(struct node *n);

/* Whether the log may be compacted: no repair may still need it. If not, the
 * first round goes faster. */
bool scrub_release_log(struct node *n);

/* Whether a repair waits for disk space: its source must stay. */
bool scrub_lacks_space(const struct node *n);

/* Whether lines are being written: what is erased meanwhile could come back. */
bool scrub_is_writing(const struct node *n);

/* The damage that no other member could repair; null: none. */
const char *scrub_trouble(const struct node *n);

/* Whether the repair of a piece has failed, and none of its entries was
 * forgotten since. The rest of a partly forgotten piece may yet be repaired:
 * the other members have those entries. */
bool scrub_has_given_up(const struct node *n);

/* The pieces that could not be repaired, in ascending order; valid in this
 * pass. */
const struct lost *scrub_lost(const struct node *n, size_t *count);

/* The last piece of scrub_lost() that may have bytes of the entry; null:
 * none. */
const struct lost *scrub_lost_at(const struct node *n, rk_index index);

/* A number that changes whenever a piece of scrub_lost() is added or
 * removed. */
uint64_t scrub_lost_version(const struct node *n);

/* How many pieces were repaired. */
uint64_t scrub_repaired(const struct node *n);

#endif /* MEMBER_HISTORY_SCRUB_H */
