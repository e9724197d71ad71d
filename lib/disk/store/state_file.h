/* state_file.h - DIR/state: a saved state of the machine.
 *
 * A header of STATE_HEAD_BYTES, padded with spaces, followed by the machine's
 * data:
 *
 *   rk-state INDEX SKIPS SUM VERSION BYTES CRC32C NAME     \n
 *
 * The machine had applied the entries up to INDEX, except those that entries up
 * to SKIPS mark as skipped. SUM is the checksum of its replies (feed/kept.h).
 * BYTES and the lower 32 bits of CRC32C describe the rest of the file. The
 * upper 32 bits are the checksum of the header, computed with those bits zero.
 * Files of early releases have zero there. */

#ifndef DISK_STORE_STATE_FILE_H
#define DISK_STORE_STATE_FILE_H

#include "base/bytes.h"
#include "raftkit.h"

#define STATE_HEAD_BYTES 256
#define STATE_NAME_BYTES 100

struct state_head {
	rk_index index;
	rk_index skips;
	uint64_t sum;
	uint64_t version; /* Of the machine. */
	uint64_t bytes;
	uint32_t crc32c;
	char name[STATE_NAME_BYTES]; /* Only printable ASCII. */
};

/* All these functions are slow, and may be called on any thread. */

/* Create a temporary file. Write the state to `*fd`, at its current
 * position. */
[[nodiscard]] enum rk_code state_file_begin(const char *dir, int *fd,
					    struct rk_error *err);
/* The state is complete: rename the file into place. Fills in `bytes` and
 * `crc32c`. Closes `fd`, even after an error. */
[[nodiscard]] enum rk_code state_file_finish(const char *dir, int fd,
					     struct state_head *head,
					     struct rk_error *err);
/* Close and remove the temporary file. Do not call this after
 * state_file_finish(). */
void state_file_drop(const char *dir, int fd);

/* Open and verify the file, and position `*fd` at the start of the state.
 * RK_ABSENT if there is no file, RK_CORRUPT if it is damaged. */
[[nodiscard]] enum rk_code state_file_open(const char *dir,
					   struct state_head *head, int *fd,
					   struct rk_error *err);

/* The whole file, including its header, for a backup or a restore. */
struct state_copy {
	struct state_head head;
	int fd;
	uint64_t bytes;
	uint32_t crc32c;
};

/* Open and verify DIR/state, or DIR/state.old, with the errors of
 * state_file_open(). The caller closes c->fd. */
[[nodiscard]] enum rk_code state_copy_open(const char *dir, bool is_old,
					   struct state_copy *c,
					   struct rk_error *err);
/* Whether a machine can start from `c` if there are only the entries `first` to
 * `last`. RK_REJECTED: it is too old. RK_ABSENT: it is too new. */
[[nodiscard]] enum rk_code state_copy_check(const struct state_copy *c,
					    rk_index first, rk_index last,
					    struct rk_error *err);

/* Open the whole file, including its header, to send it to another member. */
[[nodiscard]] enum rk_code state_file_send(const char *dir, int *fd,
					   uint64_t *bytes,
					   struct rk_error *err);
/* Create a temporary file for a state that another member sends. */
[[nodiscard]] enum rk_code state_file_receive(const char *dir, int *fd,
					      struct rk_error *err);
/* Verify the state in `fd`, as state_file_open() does; `path` is for the
 * message. */
[[nodiscard]] enum rk_code state_file_check(int fd, const char *path,
					    struct state_head *head,
					    struct rk_error *err);
/* Rename the file of state_file_receive() into place, and close `fd`. */
[[nodiscard]] enum rk_code state_file_received(const char *dir, int fd,
					       struct rk_error *err);

/* Remove the saved state. RK_OK also if there is no file. */
[[nodiscard]] enum rk_code state_file_remove(const char *dir,
					     struct rk_error *err);

/* Rename a suspect state, if any, to DIR/state.old; and restore it if there is
 * no better one. The latter returns RK_ABSENT if there is no such file. */
[[nodiscard]] enum rk_code state_file_quarantine(const char *dir,
						 struct rk_error *err);
[[nodiscard]] enum rk_code state_file_restore(const char *dir,
					      struct rk_error *err);

#endif /* DISK_STORE_STATE_FILE_H */
