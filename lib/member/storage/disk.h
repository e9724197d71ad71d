/* disk.h - pass the core's persist effects to the writer. */

#ifndef MEMBER_STORAGE_DISK_H
#define MEMBER_STORAGE_DISK_H

#include "member/node/node.h"

/* Queue a persist effect. `own` is the data of an entry that the core made
 * itself, and `by` its author, if any. */
void disk_persist(struct node *n, const struct effect_persist *p,
		  const struct step_lines *lines, struct slice own,
		  struct slice by);
void disk_reset(struct node *n, uint64_t seq, struct log_end to,
		bool keep_tail);
void disk_submit(struct node *n); /* Call this in each pass. */
/* Call this before the member ends. Each batch in the log has the commit index
 * of its time; this notes the last one, which may be higher. */
void disk_note_commit(struct node *n);
/* Call this at the end of each pass. It calls disk_submit(), and after a pause
 * disk_note_commit(): a member that was killed must know which entries it may
 * never cut off. */
void disk_tick(struct node *n);
uint64_t disk_deadline_ms(const struct node *n);
/* Continue the log in a new segment, if this one has a batch. */
void disk_new_segment(struct node *n);
void disk_collect(struct node *n); /* Handle the writer's results. */
/* Bytes of the lines that are not on disk yet. */
size_t disk_waiting_bytes(const struct node *n);
/* Drop old lines from memory if they are on disk and applied, but keep some
 * megabytes. */
void disk_trim(struct node *n);
void disk_close(struct node *n);

#endif /* MEMBER_STORAGE_DISK_H */
