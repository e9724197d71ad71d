/* log_writer.h - the writer's side of the log, and its reserved space.
 *
 * While batches are large on average, and their entries are not, they are
 * written with O_DIRECT if possible, and synced like all others. All blocks of
 * a segment are then reserved at once, if the disk has space for two. A leader
 * uses the page cache while a member is so far behind that it needs the log. */

#ifndef DISK_STORE_LOG_WRITER_H
#define DISK_STORE_LOG_WRITER_H

#include "base/file.h"
#include "disk/store/log_files.h"

/* Zeros are written ahead of the data, this many bytes at a time. So most
 * batches overwrite existing blocks, and fdatasync has no metadata to write. */
#define LOG_GROW_BYTES (1U << 20)

/* Blocks that are only reserved (LOG_BLOCKS_ALLOCATED) are added this many
 * bytes at a time. */
#define LOG_ALLOCATE_BYTES (16U << 20)

/* For batches of this size or more, writing zeros first costs more time than it
 * saves, and so does the page cache. */
#define LOG_LARGE_BATCH_BYTES (64U << 10)

/* If the entries of a segment are larger than this on average, it is dropped
 * from the page cache when it is sealed. */
#define LOG_LARGE_ENTRY_BYTES (64U << 10)

/* Space that client entries never use. It is for the member's own records, so
 * that it can still vote and lead while the disk is full. */
#define LOG_RESERVE_BYTES (64U << 10)

/* Space for client entries that are already in flight when the disk is found to
 * be full: a leader's window for one member (--max-inflight-bytes), or one line
 * if that can be longer. */
#define LOG_IN_FLIGHT_BYTES (8U << 20)

struct log {
	char *log_dir; /* DIR/log. */
	/* DIR as the next start will find it. A relative path would follow the
	 * working directory when that is renamed. */
	char *absolute_dir;
	struct log_options options;
	uint64_t cluster;
	rk_id node;

	int begun_fd; /* Of DIR/log.begun. */

	/* The newest segment. */
	int fd;
	char name[SEGMENT_NAME_BYTES];
	uint32_t seed;
	uint64_t at;   /* Offset of the next batch. */
	uint64_t size; /* Size of the file: it has blocks up to here. */
	/* If above `size`: blocks are reserved up to here. */
	uint64_t reserved;
	bool is_full; /* The last log_reserve() found no space. */
	/* The segment starts after this entry; 0 (unknown) after startup. */
	rk_index begun;

	uint64_t batch;      /* The number of the last batch. */
	struct log_end last; /* Term 0: not known. */
	struct hard_state hard_state;
	rk_index commit;
	bool is_proven; /* The last batch has a proof: see log_wants_proof(). */
	bool is_alone;  /* As in the last operation. */
	bool is_closed; /* DIR/log.begun may say so, until the next batch. */

	uint64_t batch_bytes; /* The average size of recent batches. */
	struct bytes buffer;
	/* If `has_block`: the bytes of the last block, up to `at`. */
	uint8_t block[FILE_BLOCK_BYTES];
	bool has_block;
	bool was_direct; /* Some batch has bypassed the page cache. */
	/* If its code is not RK_OK, nothing more is written. */
	struct rk_error failed;
};

/* A writer without a segment. */
struct log *log_writer_new(const char *dir, const struct identity *id,
			   const struct log_options *options);

/* The note for DIR/log.begun that describes the current state. */
struct log_note log_note(const struct log *log);

/* Start a new segment with disk space for `space` bytes. Its first batch will
 * be `log->batch + 1`. RK_REJECTED: the disk is full, and the log stays in its
 * segment. */
[[nodiscard]] enum rk_code log_roll(struct log *log, uint64_t space,
				    struct rk_error *err);

/* Direct a writer without a segment to the new file `path`, and return its
 * header in `*head`. */
[[nodiscard]] enum rk_code log_begin_file(struct log *log, const char *path,
					  struct segment_head *head,
					  struct rk_error *err);

/* `bytes` (LOG_RESERVE_BYTES or LOG_IN_FLIGHT_BYTES), but at most an eighth of
 * a segment. */
uint64_t log_cap_reserve(const struct log *log, uint64_t bytes);

/* Reserve blocks up to the offset `to` in the file `fd`, which has `size`
 * bytes. If the file system does not support this, write zeros; the file then
 * grows. */
[[nodiscard]] enum rk_code
log_reserve_blocks(int fd, uint64_t size, uint64_t to, struct rk_error *err);

/* Write zeros to the bytes [from, to) of the file `fd`. */
[[nodiscard]] enum rk_code log_write_zeros(int fd, uint64_t from, uint64_t to,
					   struct rk_error *err);

/* Write a seal at the offset `at` in `fd`; `next` is the header of the next
 * segment. */
[[nodiscard]] enum rk_code log_seal(struct log *log, int fd, uint32_t seed,
				    uint64_t at,
				    const struct segment_head *next,
				    struct rk_error *err);

/* Make the file at least `end` bytes long, before a batch is written there.
 * RK_REJECTED: the disk is full. */
[[nodiscard]] enum rk_code log_grow(struct log *log, uint64_t end,
				    struct rk_error *err);

[[nodiscard]] enum rk_code log_sync(struct log *log, int fd,
				    struct rk_error *err);

#endif /* DISK_STORE_LOG_WRITER_H */
