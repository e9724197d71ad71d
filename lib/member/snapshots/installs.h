/* installs.h - receive a snapshot from the leader, check it and install it. */

#ifndef MEMBER_SNAPSHOTS_INSTALLS_H
#define MEMBER_SNAPSHOTS_INSTALLS_H

#include "member/node/node.h"

void installs_open(struct node *n);
void installs_close(struct node *n);
/* Handle a chunk of a snapshot. Its bytes are in `chunk->lines`, and their
 * number is in `m`. */
void install_chunk(struct node *n, const struct message *m,
		   const struct step_lines *chunk);
/* Take ownership of the received snapshot's `header`, and install the
 * snapshot. */
void install_switch(struct node *n,
		    const struct effect_snapshot_install *install,
		    struct snapshot_header *header);
void install_tick(struct node *n);
/* How much of a snapshot has arrived; false if none is being received. */
bool install_progress(const struct node *n, uint64_t *offset, uint64_t *bytes);
/* How many more MiB must be free for the leader's snapshot; 0: none was
 * refused for its size. */
uint64_t install_lacking_mib(const struct node *n);
uint64_t install_deadline_ms(const struct node *n);
/* Call this before the state machine appends to its history. If a snapshot is
 * being received into the history, the transfer is aborted. */
void install_yield(struct node *n);
/* Remove an incomplete snapshot that this member no longer needs, because it
 * receives entries again. */
void install_forget(struct node *n);

#endif /* MEMBER_SNAPSHOTS_INSTALLS_H */
