/* snapshot.h - DIR/snapshot/<index>-<term>.json and .data.
 *
 * The .json file is the header, one line of JSON with a checksum. It holds the
 * last index and term, the members, the sessions, and the size and checksum of
 * the payload. The .data file is the payload, which is the state of the state
 * machine. For the log machine it is a hard link to the history file, which may
 * have grown since: only the first `bytes` belong to the snapshot.
 *
 * Once entries have been forgotten, a snapshot begins with the first one that
 * is kept, and has no .data file if this member took it: its lines are in
 * DIR/history (history_files.h).
 *
 * A snapshot that is saved to a file, or sent to another member, consists of
 * the header line, the payload, and a trailer line {"trailer":{"crc32c":N}}
 * with a checksum of both.
 *
 * snapshot_header.c has the format of the header. DIR/snapshot/header is a copy
 * of the newest one. An older header has no copy. If it is damaged, the next
 * startup removes that snapshot, as the newest one covers all its entries.
 *
 * A snapshot exists as soon as its .json file is renamed into place, which is
 * the last step. This is also true for a snapshot that a leader sent. The log
 * must then be emptied if it does not match the snapshot; if a crash occurs
 * before that, log_open() does it at the next startup. */

#ifndef DISK_STORE_SNAPSHOT_H
#define DISK_STORE_SNAPSHOT_H

#include "base/bytes.h"
#include "base/file.h"
#include "core/types.h"
#include "disk/history/parts.h"
#include "disk/history/sums.h"
#include "disk/store/history_files.h"
#include "disk/store/identity.h"
#include "entry/erased.h"

/* The machine in a witness's snapshot, which is a header without a payload. It
 * cannot be opened, and only a witness accepts it. */
#define SNAPSHOT_BARE "witness"

struct snapshot_header {
	char cluster[STORE_ID_TEXT];
	struct snapshot_meta meta;
	char machine[16]; /* "log", or SNAPSHOT_BARE. */
	/* Where the payload begins in the history. */
	struct beginning begin;
	uint64_t bytes;   /* Of the payload. */
	uint32_t crc32c;  /* Of the payload. */
	uint64_t time_ms; /* Unix time of its last entry; 0: not known. */
	/* The members' addresses and the sessions, as JSON. The store does not
	 * read them. */
	struct bytes addresses;
	struct bytes sessions;
	/* The erased entries in the payload: a JSON array (entry/erased.h), or
	 * empty. */
	struct bytes erased;
	rk_index everywhere; /* Only on a witness: see witness/witness.h. */
	/* Only in a backup: the size of the machine's state, which follows the
	 * payload, and the checksum of both. */
	uint64_t state_bytes;
	uint32_t both_crc32c;
};
void snapshot_header_close(struct snapshot_header *h);
bool snapshot_is_bare(const struct snapshot_header *h);

/* Add the erased entries in the payload to `list`, which the caller closes. */
[[nodiscard]] enum rk_code
snapshot_header_erased(const struct snapshot_header *h,
		       struct erased_list *list, struct rk_error *err);

/* Convert the header to the public structure. */
void snapshot_header_describe(const struct snapshot_header *h,
			      struct rk_snapshot *s);

/* The checksum of all between the header and the trailer. */
uint32_t snapshot_body_crc32c(const struct snapshot_header *h);

/* Where the payload ends in the history, and the checksum up to there. */
uint64_t snapshot_end(const struct snapshot_header *h);
uint32_t snapshot_end_crc32c(const struct snapshot_header *h);

/* Write the header as one line with a newline, and read that line. RK_CORRUPT
 * if its checksum is wrong or it is not a header. */
void snapshot_header_encode(const struct snapshot_header *h, struct bytes *out);
[[nodiscard]] enum rk_code snapshot_header_decode(struct slice line,
						  struct snapshot_header *h,
						  struct rk_error *err);

/* Read the header in the file `path`. */
[[nodiscard]] enum rk_code snapshot_header_load(const char *path,
						struct snapshot_header *h,
						struct rk_error *err);

/* Whether the size and total checksum of `sums` match the end of the
 * payload. */
bool snapshot_has_sums(const struct snapshot_header *h,
		       const struct sums *sums);

/* Sync the snapshot directory; RK_OK if there is none. Call this before relying
 * on a snapshot: a process may have been killed between a rename and the
 * sync. */
[[nodiscard]] enum rk_code snapshot_sync_names(const char *dir,
					       struct rk_error *err);

/* Find the newest snapshot that is not damaged, and read its header. The
 * payload's checksum is verified only if `verify`. `*skipped` is the number of
 * newer ones that are damaged. RK_ABSENT if there are no snapshots, RK_CORRUPT
 * if all are damaged. Unreadable data (EIO) count as damage. RK_FAILED after
 * other errors: the snapshot may be good, so no older one is used. */
[[nodiscard]] enum rk_code snapshot_newest(const char *dir, bool verify,
					   struct snapshot_header *h,
					   size_t *skipped,
					   struct rk_error *err);

/* At startup: like snapshot_newest() with `verify`. But if
 * DIR/snapshot/checksums matches a payload, that payload is used without
 * reading it, even if it is damaged; missing or short files are padded with
 * zeros. If the checksums belong to another snapshot, only part of the payload
 * is read. The caller must verify the first `sums->unread` bytes before it
 * removes anything that could repair them. `sums` must be empty, and receives
 * the payload's checksums; the caller closes it. If `*is_new`, save them once
 * the payload is in use. */
[[nodiscard]] enum rk_code
snapshot_resume(const char *dir, struct snapshot_header *h, struct sums *sums,
		bool *is_new, size_t *skipped, struct rk_error *err);

/* Replace DIR/snapshot/checksums. `sums` describes the fully synced payload of
 * a snapshot that exists or is about to. Without this file, the next startup
 * reads the whole payload. Slow; any thread. */
[[nodiscard]] enum rk_code snapshot_sums_save(const char *dir,
					      const struct sums *sums,
					      struct rk_error *err);
/* Read DIR/snapshot/checksums. `sums` must be empty, and stays empty if the
 * file is missing or damaged. */
void snapshot_sums_load(const char *dir, struct sums *sums);
[[nodiscard]] enum rk_code snapshot_sums_remove(const char *dir,
						struct rk_error *err);

/* Save a copy of the newest snapshot's header in DIR/snapshot/header; errors
 * are ignored. The snapshot must exist. No other file has its members and
 * sessions, and the log may not reach back to the previous snapshot. Slow; any
 * thread. */
void snapshot_copy_header(const char *dir, const struct snapshot_header *h);

/* At startup: if the newest header is damaged or missing, restore it from the
 * copy of snapshot_copy_header(). Returns whether it was restored. */
bool snapshot_restore_header(const char *dir);

/* At startup: remove the damaged headers of snapshots before `newest`, as they
 * have no copy. snapshot_prune() later removes the payloads. Returns their
 * number. After a failure, the next startup tries again. */
size_t snapshot_remove_damaged(const char *dir, struct log_end newest);

/* Compute the checksum of the lines before p->begin. False unless all of them
 * are still in these files. Slow; any thread. */
bool snapshot_sum_forgotten(const struct history_files *p, uint32_t *crc);

/* Correct the headers of the snapshots that start at `offset`: `before` is the
 * checksum of the bytes up to there. Errors are ignored. Slow; any thread. */
void snapshot_amend_all(const char *dir, uint64_t offset, uint32_t before);

/* The headers of all snapshots that are not damaged, newest first. */
[[nodiscard]] enum rk_code snapshot_list(const char *dir,
					 struct snapshot_header **headers,
					 size_t *count, struct rk_error *err);
void snapshot_list_free(struct snapshot_header *headers, size_t count);

/* Whether the header of the snapshot `last` is known to be missing, or its
 * .data file if it `has_data`. False if `dir` itself is gone, as after a
 * rename. */
bool snapshot_is_missing(const char *dir, struct log_end last, bool has_data);

/* The path of a snapshot's payload. */
struct path snapshot_data_path(const char *dir, struct log_end last);

/* Open the payload, with FILE_READ or FILE_WRITE. RK_ABSENT if there is none,
 * RK_CORRUPT if it is too short. The caller closes `parts`, which must be
 * empty. */
[[nodiscard]] enum rk_code snapshot_open(const char *dir,
					 const struct snapshot_header *h,
					 enum file_mode mode,
					 struct history_files *parts,
					 struct rk_error *err);

/* Take a snapshot: hard-link `payload_path`, which the caller has synced, as
 * the .data file, and write the header `h`. If the path is null, the payload is
 * the history. Slow; may be called on any thread. */
[[nodiscard]] enum rk_code snapshot_take(const char *dir,
					 const char *payload_path,
					 const struct snapshot_header *h,
					 struct rk_error *err);

/* Remove all snapshots except the newest `keep` (at least 1), and all that end
 * before the entry `least` or before the newest one's first entry. The
 * remaining snapshots are trimmed to start where the newest does, if
 * DIR/history has the rest of their lines. Then the trimmed entries are removed
 * from DIR/history, but only those before the offset `begin`, where the
 * member's history starts. Slow; may be called on any thread. */
[[nodiscard]] enum rk_code snapshot_prune(const char *dir, size_t keep,
					  rk_index least, uint64_t begin,
					  struct rk_error *err);

/* Remove the files of all snapshots before `oldest`. */
[[nodiscard]] enum rk_code snapshot_remove_older(const char *dir,
						 struct log_end oldest,
						 struct rk_error *err);

/* Only the last step of snapshot_prune(), for a later `begin` or with another
 * `hole`. */
[[nodiscard]] enum rk_code snapshot_free_trimmed(const char *dir,
						 uint64_t begin,
						 enum history_hole hole,
						 struct rk_error *err);

/* Make the payload of `h` the history, and open its files; if `h` has index 0,
 * the history is empty. `h` must be the newest snapshot that is not damaged.
 * `*where` is their path, for messages. The caller closes `parts`, even after a
 * failure. Slow; any thread. */
[[nodiscard]] enum rk_code snapshot_to_history(const char *dir,
					       const struct snapshot_header *h,
					       struct history_files *parts,
					       struct path *where,
					       struct rk_error *err);

/* For sending a snapshot: header, payload and trailer as one range of bytes. */
struct snapshot_source;
[[nodiscard]] enum rk_code snapshot_source_open(const char *dir,
						struct log_end last,
						struct snapshot_source **source,
						struct rk_error *err);
/* Make a source of the header `h`, which has no payload and is in no file.
 * Takes `h`. */
struct snapshot_source *snapshot_source_take(struct snapshot_header *h);
void snapshot_source_free(struct snapshot_source *source);
uint64_t snapshot_source_bytes(const struct snapshot_source *source);
uint32_t snapshot_source_crc32c(const struct snapshot_source *source);
const struct snapshot_header *
snapshot_source_header(const struct snapshot_source *source);
/* Where the payload begins in the stream. */
uint64_t snapshot_source_payload_offset(const struct snapshot_source *source);
/* Map `offset` in the stream to an offset in the history, clamped to the
 * payload. */
uint64_t snapshot_source_history_offset(const struct snapshot_source *source,
					uint64_t offset);
/* Send the `bytes` in `fd`, a machine's state, after the payload. Takes `fd`.
 */
void snapshot_source_add_state(struct snapshot_source *source, int fd,
			       uint64_t bytes, uint32_t crc);
[[nodiscard]] enum rk_code snapshot_source_read(struct snapshot_source *source,
						uint64_t offset, size_t max,
						struct bytes *out,
						struct rk_error *err);

/* This member's history, with the length and checksum of the prefix that is
 * known to be valid. The sink takes ownership of `parts`, which also has the
 * remaining bytes. */
struct snapshot_history {
	const char *path; /* Null: the files are in DIR/history. */
	struct history_files parts;
	uint64_t bytes;
	uint32_t crc32c;
	struct sums sums; /* Of the prefix; also taken by the sink. */
};

/* A sink receives a snapshot. The payload is written to
 * DIR/snapshot/payload.part, in order.
 *
 * If this file exists, the sink resumes after its bytes, even if they are from
 * another snapshot. At first the sink has 0 bytes; once it has the whole header
 * line, the bytes in the file count as well. The sender may resend bytes that
 * the sink already has.
 *
 * If there is no such file and `history` is not null, the sink resumes at the
 * end of this member's history, in the history file itself. Nothing else may
 * write to that file while the sink is open. If the sink is freed before it is
 * finished, the history is restored to its previous size.
 *
 * snapshot_sink_write(): RK_REJECTED if bytes before `offset` are missing or
 * the disk is full, RK_CORRUPT if the header is not valid.
 *
 * snapshot_sink_check(), after all bytes have arrived: read back from disk the
 * next piece of the bytes that existed when the sink was opened. `*done` is
 * true after the last piece, if all checksums are correct; RK_CORRUPT if one is
 * wrong.
 *
 * snapshot_sink_finish(): check the remaining pieces, and rename payload and
 * header into place; then the snapshot exists. RK_REJECTED if bytes are missing
 * or the disk is full.
 *
 * After RK_CORRUPT the sink has 0 bytes again. Use a sink on one thread at a
 * time; check and finish are slow. */
struct snapshot_sink;
[[nodiscard]] enum rk_code
snapshot_sink_open(const char *dir, struct log_end last, uint64_t total_bytes,
		   uint32_t total_crc32c, struct snapshot_history *history,
		   struct snapshot_sink **sink, struct rk_error *err);
void snapshot_sink_free(struct snapshot_sink *sink); /* Keeps the .part file. */
/* How many bytes of the snapshot the sink has. */
uint64_t snapshot_sink_offset(const struct snapshot_sink *sink);
bool snapshot_sink_is_history(const struct snapshot_sink *sink);
/* Null until the header has arrived. */
const struct snapshot_header *
snapshot_sink_header(const struct snapshot_sink *sink);
/* The payload so far, and its end. Valid even before the header has arrived. */
const struct history_files *
snapshot_sink_parts(const struct snapshot_sink *sink);
uint64_t snapshot_sink_end(const struct snapshot_sink *sink);
[[nodiscard]] enum rk_code snapshot_sink_write(struct snapshot_sink *sink,
					       uint64_t offset,
					       struct slice data,
					       struct rk_error *err);
[[nodiscard]] enum rk_code snapshot_sink_check(struct snapshot_sink *sink,
					       bool *done,
					       struct rk_error *err);
[[nodiscard]] enum rk_code snapshot_sink_finish(struct snapshot_sink *sink,
						struct snapshot_header *h,
						struct rk_error *err);
/* Remove payload.part, if it exists. No sink may be open. */
[[nodiscard]] enum rk_code snapshot_sink_remove(const char *dir,
						struct rk_error *err);

#endif /* DISK_STORE_SNAPSHOT_H */
