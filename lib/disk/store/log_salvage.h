/* log_salvage.h - rebuild a log from the remains of a damaged one.
 *
 * The valid records are read, and the gaps between them are noted. A gap may
 * hide a truncation. So an entry before a gap is kept only if it was committed
 * by then, or if a later entry has the same term: logs that agree in one entry
 * agree in all before it (thesis, 3.5). The same rule decides which lines are
 * accepted for the holes, from the history or from another member.
 *
 * There is one exception. A leader that was reverted with its memory drops
 * entries, and later gets others with the same indexes and term. So an equal
 * term does not confirm the data that this member wrote as the leader of an
 * earlier term. Such entries must come from the history or from another member.
 *
 * Entries in the snapshot do not count as missing. Nothing is changed before
 * log_salvage_write(). */

#ifndef DISK_STORE_LOG_SALVAGE_H
#define DISK_STORE_LOG_SALVAGE_H

#include "disk/store/log.h"
#include "disk/store/snapshot.h"
#include "entry/line.h"

struct log_salvage;

/* What is known of the end of the log. */
enum log_ending {
	LOG_ENDING_KNOWN, /* The log was closed, or a sole voter idle. */
	/* A last write may be missing. Most likely it never reached the disk,
	 * and was never acknowledged. */
	LOG_ENDING_TORN,
	/* Like LOG_ENDING_TORN, but the write's last record is there: the write
	 * may have been finished, and damaged later. */
	LOG_ENDING_DOUBTFUL,
	LOG_ENDING_LOST, /* Writes are missing that were on disk. */
};

struct log_salvaged {
	enum log_ending ending;
	bool has_vote; /* Term and vote are certain, not only the last seen. */
	struct hard_state hard_state;
	rk_index commit;      /* Entries up to here are committed. */
	struct log_end had;   /* The log reached at least this far. */
	struct log_end whole; /* All entries up to here are there. */
	/* The entries after `whole` up to here are missing; 0: none. */
	rk_index missing_to;
	/* Log or history may have whole entries up to here. This is unverified,
	 * and may be too high. */
	rk_index seen;
	/* Only the history has the committed entries after `whole` up to here;
	 * 0: none. See log_salvage_expect_history(). */
	rk_index applied;
	/* A record says that the first missing entry is committed, or the last
	 * record that could say so is lost. */
	bool may_lack_committed;
	bool is_unreadable; /* The disk could not read some of the log. */
};

/* Read DIR/log. `snapshot` is the newest valid one, or all zeros; it must stay
 * valid until log_salvage_free(). */
[[nodiscard]] enum rk_code
log_salvage_open(const char *dir, const struct identity *id,
		 const struct snapshot_header *snapshot,
		 struct log_salvage **salvage, struct rk_error *err);
void log_salvage_free(struct log_salvage *s); /* `s` may be null. */

struct log_salvaged log_salvage_state(const struct log_salvage *s);

/* If the note in DIR/log.begun is lost, a log that was cut short looks like one
 * with a torn write, and may have lost a vote. So give no more votes up to
 * `term`, the highest of the other members. True: log_salvage_write() must
 * store that. */
bool log_salvage_abstain(struct log_salvage *s, rk_term term);

/* Take what is missing from the history, as far as a checkpoint confirms it.
 * Returns the number of entries taken. */
uint64_t log_salvage_use_history(struct log_salvage *s);

/* If the note in DIR/log.begun is lost, count the entries that only the history
 * still has as missing: they are committed. */
[[nodiscard]] enum rk_code log_salvage_expect_history(struct log_salvage *s,
						      struct rk_error *err);

/* The bytes [*from, *to) of the history are behind the snapshot, and have
 * checkpoints. */
void log_salvage_history_range(const struct log_salvage *s, uint64_t *from,
			       uint64_t *to);

/* Read the history, unchecked, into `data`, which is all zeros. Those stay for
 * bytes that are missing or unreadable. */
void log_salvage_history_read(const struct log_salvage *s, uint8_t *data,
			      size_t len, uint64_t offset);

/* As log_salvage_use_history(), from a mix of copies of
 * log_salvage_history_range() (see history/merge.h). */
uint64_t log_salvage_use_histories(struct log_salvage *s,
				   uint8_t *const *copies, size_t count);

/* Whether `line` is of another log: it cannot be, or come before, the next
 * entry that is whole and committed here. */
bool log_salvage_is_foreign(const struct log_salvage *s,
			    const struct line *line);

/* Take what is missing from `lines`, which are copied: consecutive entries of
 * one member, committed up to `commit`. Returns the number of entries taken. */
uint64_t log_salvage_offer(struct log_salvage *s, struct slice lines,
			   rk_index commit);

/* The last entry that log_salvage_replace() keeps. */
rk_index log_salvage_settled(const struct log_salvage *s);

/* An entry at or shortly before log_salvage_settled(), whose line tells whether
 * another log is foreign; 0: none. */
rk_index log_salvage_landmark(const struct log_salvage *s);

/* Replace all entries after log_salvage_settled() by `lines`, which are copied.
 * These must follow that entry in a log that is as new as this one ever was.
 * False: they contradict a committed entry, and nothing was changed. */
bool log_salvage_replace(struct log_salvage *s, struct slice lines);

/* Append consecutive lines from the entry `from` on, until there are
 * `max_bytes` or more. There are none if that entry is missing. */
[[nodiscard]] enum rk_code log_salvage_read(struct log_salvage *s,
					    rk_index from, size_t max_bytes,
					    struct bytes *out,
					    struct rk_error *err);

/* Like log_salvage_read(), but skip holes, and end before a term later than
 * `term`. */
[[nodiscard]] enum rk_code log_salvage_read_across(struct log_salvage *s,
						   rk_index from, rk_term term,
						   size_t max_bytes,
						   struct bytes *out,
						   struct rk_error *err);

/* As log_salvage_read(), but of the entries that a gap may have replaced. They
 * were in this log together once, so a later entry of their term confirms them
 * in another log. Never offer them as committed. */
[[nodiscard]] enum rk_code
log_salvage_read_unsure(struct log_salvage *s, rk_index from, size_t max_bytes,
			struct bytes *out, struct rk_error *err);

/* The first entry from `from` on that is left, also if it is unsure; `from` if
 * there is none. */
rk_index log_salvage_next(const struct log_salvage *s, rk_index from);

/* The newest configuration entry that is left; 0: none. */
rk_index log_salvage_configuration(const struct log_salvage *s);

/* Whether the new log will lack entries that the snapshot covers, as they come
 * before a hole. Their only other copy is the history. */
bool log_salvage_leaves_out(const struct log_salvage *s);

/* Replace the log by one that ends at `whole`: all later entries are lost. With
 * `keeps_old`, the old segments stay as NAME.torn-0.
 * After a crash in between, the log is salvaged again, with the same result.
 * RK_REJECTED: the disk is full, and nothing was changed. */
[[nodiscard]] enum rk_code
log_salvage_write(struct log_salvage *s, bool keeps_old, struct rk_error *err);

#endif /* DISK_STORE_LOG_SALVAGE_H */
