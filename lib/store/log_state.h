/* log_state.h - build the state of the log from its records, one by one. Used
 * only inside the store. */

#ifndef STORE_LOG_STATE_H
#define STORE_LOG_STATE_H

#include "store/log.h"
#include "store/segment.h"

/* `now` is the state after all complete batches. The records of the batch that
 * is being read wait in `pending` until log_state_end_batch(). */
struct log_state {
	struct log_recovered now;
	size_t run_cap;
	size_t size_cap;
	size_t configuration_cap;
	struct log_pending *pending; /* One for each entry or other record. */
	size_t pending_count;
	size_t pending_cap;
	uint32_t pending_records;
	uint32_t pending_crc32c;
	/* The last non-empty batch is followed by an empty one, or by the
	 * header of another segment (see log_wants_proof()). */
	bool is_proven;
};

/* Initialize the state from the first segment's header. */
void log_state_init(struct log_state *s, const struct segment_head *head);
void log_state_close(struct log_state *s);

/* The last entry; term 0 if its term is not known. */
struct log_end log_state_last(const struct log_state *s);

/* The term of the entry `index`, which must be in the log. */
rk_term log_state_term(const struct log_state *s, rk_index index);

/* Add a record, which is at `offset`, to the batch that is being read. */
void log_state_add(struct log_state *s, const struct record *r,
		   uint64_t offset);

/* Whether the batch that is being read is complete: `end` matches the count and
 * checksum of its records. */
bool log_state_batch_is_whole(const struct log_state *s,
			      const struct record *end);

/* Apply the batch that was read, and add its entries to `placement`. False if a
 * record is inconsistent with the log; `*offset` says which. Its checksum is
 * correct, so the disk is not the cause. */
bool log_state_end_batch(struct log_state *s, const struct record *end,
			 struct log_placement *placement, uint64_t *offset);
void log_state_drop_batch(struct log_state *s);

/* The index that the next record probably has; for messages. */
rk_index log_state_next_index(const struct log_state *s);

void log_state_reset(struct log_state *s, struct log_end to);

/* Forget the first entry; the log then begins after it. */
void log_state_drop_first(struct log_state *s);

#endif /* STORE_LOG_STATE_H */
