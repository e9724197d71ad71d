/* key_table.h - keep the table of keys up to date with the history.
 *
 * Applied entries are added at once. After a start, or when a snapshot has
 * replaced the history, the table first reads the entries that it lacks, some
 * in each pass. Only requests for keys wait for that.
 *
 * It passes over damaged entries that nobody can repair. It then has a gap, and
 * serves no client until they are repaired or forgotten
 * (retention/lost_keys.h).
 */

#ifndef MEMBER_HISTORY_KEY_TABLE_H
#define MEMBER_HISTORY_KEY_TABLE_H

#include "member/node/node.h"

/* These entries were applied. */
void key_table_applied(struct node *n, struct slice lines, rk_index from,
		       uint64_t count, const struct machine_reply *replies);

/* The table of all applied entries; null: it is not complete yet. */
struct keys *key_table(const struct node *n);

/* Like key_table(), but the table may have a gap. */
struct keys *key_table_with_gap(const struct node *n);

/* Why key_table() is null, for clients. */
#define KEY_TABLE_WHY_BYTES 256
const char *key_table_why(const struct node *n, char text[KEY_TABLE_WHY_BYTES]);

void key_table_open(struct node *n);
void key_table_tick(struct node *n);
uint64_t key_table_deadline_ms(const struct node *n);
void key_table_close(struct node *n);

#endif /* MEMBER_HISTORY_KEY_TABLE_H */
