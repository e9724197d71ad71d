/* writer.h - the thread that writes the log to the disk.
 *
 * All operations that arrive while a batch is being written go into the next
 * batch, if that does not get too large (see log_batch_count()). So one write
 * and one fdatasync store many entries, without a timer. If the disk is full,
 * the writer tries again until there is space, also if nothing is waiting.
 * After any other failure it writes nothing more.
 *
 * When nothing has arrived for WRITER_IDLE_MS, an empty batch is written as
 * proof of the last one (see log_wants_proof()). It is reported like any other
 * batch. */

#ifndef MEMBER_STORAGE_WRITER_H
#define MEMBER_STORAGE_WRITER_H

#include "disk/store/log.h"

/* An append that arrives during the sync of a proof has to wait for it. So this
 * time is long compared with a sync, and not a round number, which people would
 * choose for the pause between two appends. If entries arrive more often than
 * this, no proofs are written. */
#define WRITER_IDLE_MS 150

struct writer;

/* The result of one batch. */
struct writer_done {
	/* RK_OK; RK_REJECTED: the disk is full, and the writer tries again;
	 * after other errors it writes nothing more. */
	enum rk_code rc;
	struct rk_error err; /* Also set with RK_OK, if the disk is full. */
	uint64_t room;       /* See log_room(). */
	/* The bytes in writer_reserve() that this answers; or 0. */
	uint64_t asked;
	bool is_reserved; /* There is space for the bytes `asked`. */
	uint64_t seq;     /* All operations up to this number are on disk. */
	struct log_placement placement;
	bool wants_segment;     /* See log_wants_segment(). */
	enum log_blocks blocks; /* See log_blocks(). */
	uint64_t elapsed_us;
	uint64_t ended_ms; /* When the batch was on disk. */
	/* Entries in the batch, and the bytes of their lines. */
	uint64_t entries;
	uint64_t bytes;
};

/* Start the thread. It owns `log` from now on, and writes to `event_fd` after
 * each batch. */
[[nodiscard]] enum rk_code writer_open(struct log *log, int event_fd,
				       struct writer **writer,
				       struct rk_error *err);

/* Write what is queued, if possible, and end. `writer` may be null. */
void writer_close(struct writer *writer);

/* Queue operations with ascending `seq`. They are copied, but not their lines:
 * these must stay valid until their `seq` is reported. */
void writer_submit(struct writer *writer, const struct log_op *ops,
		   size_t count);

/* Reserve space for entries of this many bytes, after all queued operations;
 * see log_reserve_for(). One of the next results has the answer. */
void writer_reserve(struct writer *writer, uint64_t bytes);

/* Get the next result, in order; false if there is none now. The caller closes
 * done->placement. */
bool writer_poll(struct writer *writer, struct writer_done *done);

#endif /* MEMBER_STORAGE_WRITER_H */
