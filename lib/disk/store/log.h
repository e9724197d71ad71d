/* log.h - the log on disk: segment files DIR/log/<first index>.seg, which are
 * append-only.
 *
 * The log has two sides, which share only the files. Only the writer thread
 * uses the writer's side (struct log); only the thread of the core uses the
 * reader's side (struct log_map). The writer's side reports where each entry
 * was written in a struct log_placement, and the caller passes this to the
 * reader's side.
 *
 * One call of log_write() writes one batch: all its records, including term and
 * vote, with one write and one fdatasync. Raft requires a new term to be on
 * disk before the entries of that term: the order of the records ensures
 * this.
 *
 * server/server_recover.c, cluster/bootstrap.c and repair/repair.c open the
 * log, and storage/writer.c writes it. The modules offline and snapshots,
 * storage/disk.c and storage/space.c also know its files. */

#ifndef DISK_STORE_LOG_H
#define DISK_STORE_LOG_H

#include "base/bytes.h"
#include "core/types.h"
#include "disk/store/identity.h"

struct log;
struct log_map;

/* One change of the log. Its parts are written and take effect in the order of
 * these members. */
struct log_op {
	uint64_t seq; /* A number for the caller's own use. */
	/* The highest index that is known to be committed and is in the log
	 * after this change; stored as a hint for the next startup. 0: nothing
	 * new. */
	rk_index commit;
	bool has_hard_state;
	struct hard_state hard_state;
	/* A snapshot replaced the log: it is now empty and begins after
	 * `reset_to`. */
	bool reset;
	struct log_end reset_to;
	/* Switch to a new segment, unless the current one is empty. */
	bool new_segment;
	bool changes_members;   /* The entry is a leader's new configuration. */
	bool is_alone;          /* The member is the only voter. */
	bool keeps_cached;      /* The entries will be read again soon. */
	rk_index truncate_from; /* If not 0: drop entries from here on. */
	/* `count` entries from index `first` on, as canonical lines, one after
	 * another. */
	rk_index first;
	uint64_t count;
	struct slice lines;
};

/* Where the records were written. The caller does not read this: it passes it
 * to log_map_note() and frees it with log_placement_close(). */
struct log_placement {
	struct log_placement_part *parts;
	size_t count;
	size_t cap;
};
void log_placement_close(struct log_placement *p);

struct log_options {
	uint64_t segment_bytes; /* SEGMENT_BYTES_DEFAULT; smaller in tests. */
	bool sync;              /* False: fdatasync is never called. */
	/* The maximum size of a line; 0: all lines are short. */
	uint64_t line_bytes;
	/* Do not truncate a torn last batch: see log_open(). */
	bool keeps_torn_end;
};

/* What the log holds when it is opened. The caller frees it with
 * log_recovered_close(). */
struct log_recovered {
	struct hard_state hard_state;
	bool has_voted;           /* In any term that the log still has. */
	struct log_end compacted; /* The log begins after this entry. */
	struct term_run *runs;
	size_t run_count;
	uint32_t *sizes; /* The size of each entry's line. */
	size_t count;
	rk_index *configurations; /* Indexes of these entries, ascending. */
	size_t configuration_count;
	rk_index commit_hint; /* Entries up to here are committed. */
	uint64_t batch;       /* The number of the last batch. */
	/* The size of the last batch, if it was torn by a crash and truncated,
	 * and the path of its copy ("" if there was no space for one). The path
	 * is only for messages: a long one is incomplete. */
	uint64_t torn_bytes;
	char torn_copy[256];
	/* The number of unknown files in DIR/log, which are not touched, and
	 * the name of the first. */
	size_t unknown_files;
	char unknown_file[64];
};
void log_recovered_close(struct log_recovered *r);

/* Open DIR/log; create it if it is missing. Each file is synced, dropped from
 * the page cache and scanned. If a crash tore the last batch, that batch is
 * copied and truncated.
 *
 * `snapshot` is the newest valid one. If the log ends before the snapshot, or
 * has a different term at its index, the log is emptied and continues after the
 * snapshot: a crash interrupted the installation of this snapshot (see
 * snapshot.h).
 *
 * RK_CORRUPT if a segment is missing, or if there is damage and a valid batch
 * after it; the message names file, byte and index. RK_ABSENT if entries are
 * missing between the snapshot and the log; recovered->compacted says where the
 * log begins. With `keeps_torn_end`, a torn last batch is RK_CORRUPT, too;
 * recovered->torn_bytes is not 0 if nothing else is wrong. The log is not
 * changed in these cases: log_salvage.h repairs it. */
[[nodiscard]] enum rk_code log_open(const char *dir, const struct identity *id,
				    const struct log_options *options,
				    struct log_end snapshot, struct log **log,
				    struct log_map **map,
				    struct log_recovered *recovered,
				    struct rk_error *err);

/* Writer's side. `log` may be null. If the last batch has no proof yet (see
 * log_wants_proof()), it is written now. */
void log_close(struct log *log);

/* RK_CORRUPT if the open segment was deleted or replaced, so that a restart
 * would not find what is written to it. log_write() checks this itself. */
[[nodiscard]] enum rk_code log_check_linked(const struct log *log,
					    struct rk_error *err);

/* Whether the last batch needs a proof that it was synced, which is any later
 * batch. Without one, recovery mistakes corruption of the last batch for a torn
 * write, and truncates acknowledged entries. An empty batch is sufficient:
 * log_write() with `count` 0. */
bool log_wants_proof(const struct log *log);

/* How many of `ops` to write as one batch: at least one, and not much more than
 * a 16th of a segment. Without this limit, a backlog would build up during each
 * long write, and the next write would take even longer. */
size_t log_batch_count(const struct log *log, const struct log_op *ops,
		       size_t count);

/* Write one batch; after RK_OK it is on disk. Appends to `*placement`.
 * RK_REJECTED: the disk is full. Then nothing of the batch is in the log, and
 * the caller may retry. After any other failure all later calls fail with the
 * same error, as the kernel may have dropped data that it could not write. */
[[nodiscard]] enum rk_code log_write(struct log *log, const struct log_op *ops,
				     size_t count,
				     struct log_placement *placement,
				     struct rk_error *err);

/* Call this after each batch. It reserves disk space for client entries in
 * flight, and more for the member's own records (terms, votes, the first entry
 * of a leader), which client entries never use. The space is in this segment or
 * in a new one, which is added to `*placement`. RK_REJECTED: the disk is full;
 * log_room() tells how much still fits. */
[[nodiscard]] enum rk_code log_reserve(struct log *log,
				       struct log_placement *placement,
				       struct rk_error *err);

/* Call this only after log_reserve() found space. It reserves space for one
 * batch with `bytes` of client entries, which may be more than log_reserve()
 * allows for. RK_REJECTED: there is no space for this batch, but smaller ones
 * still fit. */
[[nodiscard]] enum rk_code log_reserve_for(struct log *log, uint64_t bytes,
					   struct log_placement *placement,
					   struct rk_error *err);

/* How many bytes of client entries are guaranteed to fit, as of the last
 * log_reserve(). UINT64_MAX: the disk is not full. */
uint64_t log_room(const struct log *log);

/* How disk blocks are preallocated. */
enum log_blocks {
	/* Filled with zeros. A later sync then has no metadata to write: this
	 * is best for small batches. */
	LOG_BLOCKS_ZEROED,
	/* Only reserved. For large batches, writing everything twice would cost
	 * more than the metadata updates. */
	LOG_BLOCKS_ALLOCATED,
};

/* Writer's side: whether it is time to prepare the next segment with
 * log_prepare(), and with which kind of blocks. That depends on the size of
 * recent batches. */
bool log_wants_segment(const struct log *log);
enum log_blocks log_blocks(const struct log *log);

/* Prepare a file for the next segment, unless there is one. RK_REJECTED: the
 * writer may need the space itself. Slow; may be called on any thread. */
[[nodiscard]] enum rk_code log_prepare(const char *dir, uint64_t segment_bytes,
				       enum log_blocks how,
				       struct rk_error *err);

/* Reader's side. */
void log_map_free(struct log_map *map);
void log_map_note(struct log_map *map, const struct log_placement *placement);

/* Append the lines of the entries [from, to) to `out`: as many as fit into
 * `max_bytes`, but at least one. `*end` is the index after the last of them.
 * Checksums are verified. RK_ABSENT: the entry `from` is not in the log, or no
 * longer. */
[[nodiscard]] enum rk_code log_map_read(struct log_map *map, rk_index from,
					rk_index to, size_t max_bytes,
					struct bytes *out, rk_index *end,
					struct rk_error *err);

/* Forget all entries up to `index`, and list the files that hold no other
 * entries. The caller calls log_discard() for each of them on another thread,
 * and frees the names with file_list_free(). */
void log_map_compact(struct log_map *map, rk_index index, char ***files,
		     size_t *count);

/* Remove one segment file, or recycle it under another name. After RK_OK its
 * old name is durably gone. RK_OK also if the file is gone already. After a
 * failure, retry the same file before the next one. Slow; may be called on any
 * thread. */
[[nodiscard]] enum rk_code log_discard(const char *dir, const char *file,
				       struct rk_error *err);

/* Like log_discard(), but never recycle the file, so that its entries are
 * erased. log_remove_old() removes the prepared files, which may be recycled
 * segments, and the copies of torn writes. */
[[nodiscard]] enum rk_code log_remove(const char *dir, const char *file,
				      struct rk_error *err);
[[nodiscard]] enum rk_code log_remove_old(const char *dir,
					  struct rk_error *err);

/* The segments, oldest first. */
struct log_file_use {
	rk_index last;  /* No later entry of the log is in it. */
	uint64_t bytes; /* Up to the end of its last entry. */
};
size_t log_map_file_count(const struct log_map *map);
struct log_file_use log_map_file(const struct log_map *map, size_t i);

/* The sequence number of the newest segment. */
uint64_t log_map_newest(const struct log_map *map);

/* The names of the segments that a start needs for the entries after `index`,
 * without the newest. The caller frees them with file_list_free(). */
void log_map_names_after(const struct log_map *map, rk_index index,
			 char ***names, size_t *count);
/* Whether the segment `name` is known to be missing. False if `dir` itself is
 * gone, as after a rename. */
bool log_segment_is_missing(const char *dir, const char *name);

/* Check the whole log, and call `visit` for each entry in order. Truncated
 * entries are skipped. `visit` returns false to stop. The log is only read, and
 * not locked, so the member may be running.
 *
 * A torn last batch is reported in `*recovered` and is not an error. After
 * RK_CORRUPT, the valid entries before the damage have been visited, and
 * `*recovered` is unchanged. RK_ABSENT: there is no log, or the member
 * compacted entries before they were visited; these are in a snapshot now. */
[[nodiscard]] enum rk_code
inspect_log_dir(const char *dir,
		bool (*visit)(void *context, struct slice line), void *context,
		struct log_recovered *recovered, struct rk_error *err);

/* Like inspect_log_dir(), for one segment file. */
[[nodiscard]] enum rk_code
inspect_log_file(const char *path,
		 bool (*visit)(void *context, struct slice line), void *context,
		 struct log_recovered *recovered, struct rk_error *err);

#endif /* DISK_STORE_LOG_H */
