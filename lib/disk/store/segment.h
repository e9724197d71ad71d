/* segment.h - the format of a log file (a segment): its header and its records.
 *
 * All numbers are little-endian. A segment begins with a header of 128 bytes:
 *
 *     0   8  magic "rk-segm\n"
 *     8   4  format: 1
 *    12   4  flags: 1 if the file is a recycled segment
 *    16  16  segment id, random
 *    32   8  cluster
 *    40   8  node
 *    48   8  index of the last entry when this segment was started
 *    56   8  term of that entry; 0 if not known
 *    64   8  hard state then: term
 *    72   8                   vote
 *    80   8  number of the first batch in this segment
 *    88   8  index known to be committed then
 *    96  28  0
 *   124   4  crc32c of the 124 bytes before it
 *
 * So a segment can be read without those before it, which may be removed. Its
 * name is the index of the next entry when the segment was started, in 20
 * digits, and `.seg`. If another segment already has this name (the log was
 * truncated to the same index), a hyphen and the number of the first batch, in
 * 20 digits, come before `.seg`.
 *
 * The records follow without gaps. The offset of each is a multiple of 8:
 *
 *     0   4  crc32c, see below
 *     4   4  bytes of the payload
 *     8   1  kind
 *     9   1  type of the first entry: 1 noop, 2 configuration; else 0
 *    10   6  0
 *    16   8  index
 *    24   8  term
 *    32   8  number of the batch
 *    40      payload, then zeros up to a multiple of 8
 *
 *     kind            index        term   payload
 *     1 entries       of the first entry  canonical lines, one after another
 *     2 hard state    0            term   vote (8)
 *     3 truncate      first lost   0      none
 *     4 batch end     0            0      commit index known (8), number of
 *                                         other records in the batch (4),
 *                                         crc32c of their checksums (4)
 *     5 reset         of the snapshot     none
 *     6 seal          0            0      id of the next segment (16)
 *
 * Small entries that are written together share a record of up to 8 KiB.
 * Records stay small, so that little is read to find one entry, and little is
 * lost if one is damaged. An entry with a longer line has its own record.
 *
 * A batch is the data of one write and one fdatasync. Each record has the
 * number of its batch. Batches are numbered without gaps. A batch whose last
 * record, the batch end, is missing is ignored. Each segment except the newest
 * ends with a seal after its last batch. A seal is written only once the next
 * segment exists, and has the number of that segment's first batch.
 *
 * A batch is written once the previous one is on disk, and an empty one follows
 * after 150 ms of silence. So a bad batch is damage if a valid one follows, and
 * otherwise an unfinished write. The log only grows: a truncate removes the
 * entries from its index on, and a reset replaces the log with a snapshot.
 *
 * A record's checksum covers the id of the segment, the record's offset (8
 * bytes) and all bytes of the record after the checksum. So old records in a
 * recycled file are invalid, and so is a record that the disk wrote to the
 * wrong offset. */

#ifndef DISK_STORE_SEGMENT_H
#define DISK_STORE_SEGMENT_H

#include "base/bytes.h"
#include "core/types.h"
#include "disk/store/identity.h"

#define SEGMENT_BYTES_DEFAULT (64U << 20)

#define SEGMENT_HEAD_BYTES 128
#define SEGMENT_ID_BYTES   16
#define RECORD_HEAD_BYTES  40
#define RECORD_ALIGN       8

/* The maximum payload of a record with several lines. */
#define RECORD_LINES_BYTES 8192

/* Full sizes of two kinds of records. */
#define RECORD_BATCH_END_BYTES (RECORD_HEAD_BYTES + 16)
#define RECORD_SEAL_BYTES      (RECORD_HEAD_BYTES + SEGMENT_ID_BYTES)

enum record_kind {
	RECORD_ENTRIES = 1,    /* Payload: canonical lines. */
	RECORD_HARD_STATE = 2, /* Payload: vote; the term is in the header. */
	RECORD_TRUNCATE = 3,   /* Drop the entries from `index` on. */
	RECORD_BATCH_END = 4,  /* Payload: commit index known then, count. */
	RECORD_RESET = 5, /* A snapshot at (index, term) replaced the log. */
	RECORD_SEAL = 6,  /* Payload: the next segment's id. */
};

struct segment_head {
	bool recycled;
	uint8_t id[SEGMENT_ID_BYTES];
	uint64_t cluster;
	rk_id node;
	struct log_end last; /* The last entry before this segment. */
	struct hard_state hard_state;
	uint64_t first_batch;
	rk_index commit;
};

/* For `index` and `term`, see the table at the top of this file. The last
 * members are only valid for the kind of record that their comment names. */
struct segment_record {
	enum record_kind kind;
	/* Of the first entry; data if from a client. */
	enum rk_entry_type type;
	rk_index index;
	rk_term term;
	uint64_t batch;
	uint64_t size;        /* Of the whole record with its padding. */
	uint32_t crc32c;      /* The stored checksum, verified. */
	struct slice payload; /* Points into the data that were checked. */
	rk_id vote;           /* Hard state. */
	rk_index commit;      /* Batch end. */
	uint32_t records;     /* Batch end. */
	uint32_t batch_crc32c;
};

void segment_head_encode(const struct segment_head *head,
			 uint8_t out[SEGMENT_HEAD_BYTES]);

/* RK_CORRUPT if segment_head_encode() cannot have written these bytes, or if
 * the format is unsupported. The message does not name the file. */
[[nodiscard]] enum rk_code
segment_head_decode(const uint8_t data[SEGMENT_HEAD_BYTES],
		    struct segment_head *head, struct rk_error *err);

/* The crc32c of a segment's id, which seeds the checksums of its records. */
uint32_t segment_seed(const uint8_t id[SEGMENT_ID_BYTES]);

/* Append a record to `out`; `offset` is its position in the file. Of `r`, only
 * `kind`, `type`, `index`, `term`, `batch` and `payload` are used. Returns the
 * record's checksum. */
uint32_t record_append(struct bytes *out, const struct segment_record *r,
		       uint32_t seed, uint64_t offset);

/* Extend a batch's checksum (see the batch end) by that of one record. */
uint32_t record_add_checksum(uint32_t batch_crc32c, uint32_t record_crc32c);

/* The size of a record whose payload has this many bytes. */
uint64_t record_size(uint64_t payload_bytes);

/* The size of a record according to its header, without verifying the checksum;
 * 0 if this is not a record header. `data` has at least RECORD_HEAD_BYTES. */
uint64_t record_claimed_size(const uint8_t *data);

/* Read the record at `data`, which are `len` bytes of the segment from `offset`
 * on. False if the record is damaged or incomplete. */
bool record_check(const uint8_t *data, size_t len, uint32_t seed,
		  uint64_t offset, struct segment_record *r);

/* ---- a buffered reader for a segment ---- */

/* The file may change after it was read. segment_reader_forget() discards the
 * buffer. */
struct segment_reader {
	int fd;       /* The caller opens and closes it. */
	size_t chunk; /* The minimum number of bytes to read at a time. */
	uint64_t start;
	struct bytes window; /* The file's bytes from `start`. */
	bool at_end;         /* The file ended after them. */
	/* Some bytes were unreadable, and were returned as zeros. */
	bool is_unreadable;
};

void segment_reader_init(struct segment_reader *r, int fd, size_t chunk);
void segment_reader_close(struct segment_reader *r);
void segment_reader_forget(struct segment_reader *r);

/* Set `*data` to the file's bytes from `offset` on, and `*got` to their number:
 * at least `need`, unless the file ends before. They are valid until the next
 * call. */
[[nodiscard]] enum rk_code segment_reader_get(struct segment_reader *r,
					      uint64_t offset, size_t need,
					      const uint8_t **data, size_t *got,
					      struct rk_error *err);

/* Read the record at `offset`; its payload is valid until the next call.
 * `*valid` is false if there is no valid record. */
[[nodiscard]] enum rk_code segment_reader_record(struct segment_reader *r,
						 uint64_t offset, uint32_t seed,
						 struct segment_record *record,
						 bool *valid,
						 struct rk_error *err);

/* The result of segment_search(). */
struct segment_found {
	/* Number of batch ends of later batches than `batch`. */
	uint64_t later_batches;
	bool later; /* A record of a later batch was found. */
	/* Where the last record of `batch` ends; 0: there is none. */
	uint64_t same_end;
	uint64_t zeros_from; /* From here on there are only zeros. */
};

/* Look for valid records at each possible offset from `from` to the end of the
 * file. Slow; only needed after the last record of a segment, or after
 * damage. */
[[nodiscard]] enum rk_code segment_search(struct segment_reader *r,
					  uint64_t from, uint32_t seed,
					  uint64_t batch,
					  struct segment_found *found,
					  struct rk_error *err);

#endif /* DISK_STORE_SEGMENT_H */
