/* log_begun.h - the file DIR/log.begun. It shows that there was a log, and has
 * a second copy of the state that no other member can restore.
 *
 *     0   8  number of a batch that is on disk
 *     8   4  crc32c of that number
 *    12   4  flags: 1 if the log was closed after this batch, or if a sole
 *            voter is idle
 *    16   8  the same number again
 *    24  16  term and vote
 *    40  16  index and term of the last entry
 *    56   4  crc32c of bytes 12 to 55
 *    64 128  8 checkpoints of the history: its size (8), its crc32c (4), and
 *            the crc32c of these (4)
 *   192      the text of DIR/identity.json
 *
 * All of it is in one sector. Released versions write only the first 12 bytes.
 * Then the two numbers differ, and term and vote are not trusted.
 *
 * A new term or vote is synced here before another member learns of it. A
 * leader also syncs the file when it changes the members, and a sole voter
 * before the first write after a pause, to clear the flag. The batch number is
 * written after each empty batch: a log that ends before it was cut short. */

#ifndef DISK_STORE_LOG_BEGUN_H
#define DISK_STORE_LOG_BEGUN_H

#include "base/bytes.h"
#include "disk/store/identity.h"

#define LOG_BEGUN_NAME "log.begun"

#define LOG_CHECKPOINTS 8

/* The first `bytes` of the history have this checksum. */
struct log_checkpoint {
	uint64_t bytes; /* 0: none. */
	uint32_t crc32c;
};

/* The log at the end of a batch. */
struct log_note {
	uint64_t batch; /* 0: not known. */
	bool has_state; /* The other members are valid. */
	bool is_closed; /* Only an empty batch follows. */
	struct hard_state hard_state;
	struct log_end last;
};

struct log_begun {
	struct log_note note;
	struct log_checkpoint checkpoints[LOG_CHECKPOINTS];
	char identity[320]; /* Not checked: it has a checksum of its own. */
	bool has_note; /* It is intact, if only to say that nothing is known. */
	bool is_unreadable;
};

/* What is missing or damaged is zero in `*b`. If another process may be writing
 * the log, call this before log_files_load(). */
[[nodiscard]] enum rk_code log_begun_read(const char *dir, struct log_begun *b,
					  struct rk_error *err);

/* Without a note, only the history shows how far the log has reached. `*end`
 * is its last entry; or 0 if `b` has a note, or if `snapshot` has that entry.
 */
[[nodiscard]] enum rk_code log_begun_find_end(const char *dir,
					      const struct log_begun *b,
					      struct log_end snapshot,
					      rk_index *end,
					      struct rk_error *err);

/* RK_CORRUPT if log_begun_find_end() shows that a log which ends at `last` was
 * cut short. Any other failure leaves that open. */
[[nodiscard]] enum rk_code log_begun_check_end(const char *dir,
					       struct log_end snapshot,
					       rk_index last,
					       struct rk_error *err);

/* Let log_begun_check_end() pass from now on, whatever the history has. */
[[nodiscard]] enum rk_code log_begun_accept_end(const char *dir,
						const struct identity *id,
						struct rk_error *err);

/* Whether the file was written by the member `id`, in this directory. */
bool log_begun_is_of(const struct log_begun *b, const struct identity *id);

/* Open the file for log_begun_write(); create it if it is missing. `was` is its
 * content. The caller closes `*fd`. */
[[nodiscard]] enum rk_code log_begun_open(const char *dir,
					  const struct identity *id,
					  const struct log_begun *was, int *fd,
					  struct rk_error *err);

/* Write a note that may be lost: errors are ignored. */
void log_begun_write(int fd, const struct log_note *note);

/* Write a note and sync it. On a full disk the file may be emptied instead: no
 * earlier note is left after RK_OK. */
[[nodiscard]] enum rk_code log_begun_sync(int fd, const struct log_note *note,
					  struct rk_error *err);

/* Write a checkpoint that may be lost, at the time `now_ms`. Earlier ones stay
 * for some minutes, as a power cut may truncate the history. If `*fd` is -1,
 * the file is opened first; the caller closes it. */
void log_begun_checkpoint(const char *dir, int *fd,
			  struct log_checkpoint checkpoint, uint64_t now_ms);

/* Overwrite the checkpoints within the first `bytes` of the history, and sync
 * the file. Slow; any thread. */
[[nodiscard]] enum rk_code log_begun_drop_checkpoints(const char *dir,
						      uint64_t bytes,
						      struct rk_error *err);

#endif /* DISK_STORE_LOG_BEGUN_H */
