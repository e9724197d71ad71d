/* signed_head.h - signed heads: the hashes of a history, as entries of that
 * history.
 *
 * A head has a hash for each block of entries since the previous head, and the
 * hash of that head. A line counts as its erased form and the hash of its
 * original form. An erasure records that hash, so no block's hash changes.
 *
 * raftkit-audit(7) sends those who write their own checker here, so the rest
 * of this comment is the specification.
 *
 * The lines of the history (raft-data(5)) are divided into blocks of about
 * 1 MiB. The hash of a block starts as 32 zero bytes. For each line, it is
 * replaced by the SHA-256 of these three parts, concatenated:
 *
 *   1. The block's hash so far.
 *   2. The line, with its newline, as it would be if its data were erased.
 *   3. The SHA-256 of the original line. This part is omitted if the line has
 *      no data that could be erased, or if its data were erased before the head
 *      was signed.
 *
 * A head is an entry with the key @head. Its data are a JSON object with these
 * fields, in which hashes are in lower-case hex:
 *
 *   head         the version of this format: 1
 *   time_ms      the time of signing by the leader's clock, in Unix ms
 *   first        the index of the first entry in the first block
 *   previous     the SHA-256 of the previous head's data; zeros if none exists
 *   blocks       for each block, [INDEX,HASH] with the index of its last entry
 *   erased       the indexes of the entries that were erased before the signing
 *   certificate  the signer's certificate and any intermediate ones, as PEM
 *   signature    in base64
 *
 * The signature covers all bytes of the object before the comma that precedes
 * its field. It uses SHA-256, unless the key is Ed25519 or Ed448. A head has at
 * most 4096 blocks; if there are more, the leader appends another head at once.
 *
 * The fingerprint that raft-dump --print-head prints has the first 160 bits of
 * the SHA-256 of the head's data; disk/offline/head_text.h has its encoding.
 *
 * An erasure is recorded in a configuration entry, whose list `erase` has an
 * array for each erased entry that begins with its index. If a head covers any
 * of those entries, the record also has the list `originals`. For each erased
 * entry, that list has the SHA-256 of the original line, or null if no head
 * covers the entry. With this hash, a checker can still compute the block's
 * hash, and so verify the erased entry's time, author, key and length. */

#ifndef NET_WIRE_SIGNED_HEAD_H
#define NET_WIRE_SIGNED_HEAD_H

#include "entry/line.h"
#include "net/tls/secret.h"
#include "net/tls/signature.h"

/* ---- hashing ---- */

/* The hash of the lines of a block so far. All zero at its start. */
struct chain_sum {
	uint8_t hash[SECRET_HASH];
	struct bytes scratch;
};

/* Add a line of a history. For an erased one, `original` is the hash of its
 * original form; null: it was erased before it was signed. */
void signed_sum_add(struct chain_sum *s, struct slice text,
		    const struct line *line, const uint8_t *original);

/* ---- heads ---- */

struct chain_block {
	rk_index last;
	uint8_t hash[SECRET_HASH];
};

/* All zero: empty. */
struct chain_head {
	uint64_t time_ms;
	rk_index first; /* The blocks have the entries from here to `last`. */
	rk_index last;
	uint8_t previous[SECRET_HASH]; /* All zero: there is none. */
	struct chain_block *blocks;
	size_t block_count;
	size_t block_cap;
	rk_index *erased; /* Those erased before they were signed; ascending. */
	size_t erased_count;
	size_t erased_cap;
	rk_id signer; /* Set by signed_head_decode(). */
};

void signed_head_close(struct chain_head *h);

/* Sign `h`, and append it to the empty `out` as the data of its entry. */
[[nodiscard]] enum rk_code signed_head_encode(const struct chain_head *h,
					      const struct trust *t,
					      struct bytes *out,
					      struct rk_error *err);

/* Read the data of a head's entry into the empty `h`, which the caller closes
 * in any case. RK_CORRUPT if they are malformed; and the errors of
 * signature_verify(). */
[[nodiscard]] enum rk_code signed_head_decode(struct slice data,
					      struct slice authority,
					      struct chain_head *h,
					      struct rk_error *err);

/* ---- the records of erasures ---- */

/* In a configuration entry: for each item of the list ERASED_KEY, the hash of
 * its original line in hex, or null if no head covers it. */
#define CHAIN_ORIGINALS_KEY "originals"

struct chain_erasure {
	rk_index index;
	rk_index record;  /* The configuration entry. */
	uint64_t time_ms; /* The time of `record`. */
	bool has_original;
	uint8_t original[SECRET_HASH];
};

/* Sorted by index. The owner frees `items`. */
struct chain_erasures {
	struct chain_erasure *items;
	size_t count;
	size_t cap;
};

/* Add the erasures that this line records, if any. */
void signed_erasures_note(struct chain_erasures *list, const struct line *line);
const struct chain_erasure *
signed_erasures_find(const struct chain_erasures *list, rk_index index);

/* ---- comparing entries with a head ---- */

struct chain_walk {
	const struct chain_head *head;
	rk_index first; /* Of the current block. */
	size_t block;
	struct chain_sum sum; /* The owner closes its `scratch`. */
};

/* Begin with the first block that has no entry before `from`. Returns its first
 * index, or the one after the head's last if there is no such block. */
rk_index signed_walk_begin(struct chain_walk *w, const struct chain_head *h,
			   rk_index from);

/* Take the next line. RK_CORRUPT if it ends a block that has another hash, or
 * is erased without a record in `erasures`. */
[[nodiscard]] enum rk_code
signed_walk_step(struct chain_walk *w, struct slice text,
		 const struct line *line, const struct chain_erasures *erasures,
		 struct rk_error *err);

#endif /* NET_WIRE_SIGNED_HEAD_H */
