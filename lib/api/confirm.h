/* confirm.h - ReadIndex: ask the leader and a majority which entries are safe
 * to read. */

#ifndef API_CONFIRM_H
#define API_CONFIRM_H

#include "node/node.h"

void confirms_open(struct node *n);
void confirms_close(struct node *n);
/* The number of the round for which a new read must wait. The read waits until
 * `until_ms` at the latest. */
uint64_t confirm_want(struct node *n, uint64_t until_ms);
/* Whether that round or a later one has succeeded. The read is then
 * linearizable when the entries up to `*index` are applied. */
bool confirm_is_done(const struct node *n, uint64_t round, rk_index *index);
void confirm_released(struct node *n, const struct effect_read *read);
/* The age of this member's state: all entries that were acknowledged this long
 * ago are applied here. LIMIT_NUMBER: not known. */
uint64_t confirm_age_ms(struct node *n);
/* The process did not run for some time: ignore a round that began before. */
void confirm_distrust(struct node *n);
void confirm_tick(struct node *n);
uint64_t confirm_deadline_ms(const struct node *n);

/* ---- `level=`: how fresh a read must be ---- */

enum level {
	LEVEL_LINEARIZABLE,
	LEVEL_LEADER,
	LEVEL_STALE,
};

/* Read `level=`. False: it is none of these, and the request was answered. */
bool level_parse(struct node *n, struct inbound_request *r, enum level *level);

/* Add headers with the reply's level and an upper bound of the state's age;
 * LIMIT_NUMBER: not known. */
void level_say(struct inbound_request *r, enum level level, uint64_t age_ms);

#endif /* API_CONFIRM_H */
