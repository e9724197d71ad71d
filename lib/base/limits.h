/* limits.h - all limits of raftkit, with their reasons. */

#ifndef BASE_LIMITS_H
#define BASE_LIMITS_H

/* The largest id, term and index: JSON parsers read integers exactly up to
 * here. */
#define LIMIT_NUMBER ((UINT64_C(1) << 53) - 1)

/* The most by which one message may raise the term. Because of pre-votes terms
 * normally rise by one. A larger step is a fault or a forgery, and could use up
 * all terms.
 *
 * There is one exception. A member that knows no term yet accepts any term from
 * a leader, because the cluster may have any. If that term is wrong, emptying
 * the member's directory repairs the member. The fault does not spread: the
 * others refuse such a step in the member's votes and answers. */
#define LIMIT_TERM_STEP (UINT64_C(1) << 20)

/* Members of all kinds in one configuration. Larger quorums are too slow to be
 * useful, and with a fixed size the core needs no allocation. */
#define LIMIT_MEMBERS 16

/* Data of one entry, after decoding: the default limit, and the highest that
 * can be set. */
#define LIMIT_ENTRY_BYTES_DEFAULT (1U << 20)
#define LIMIT_ENTRY_BYTES         (8U << 20)

/* The line of an entry. An escaped byte needs at most six ("\u0001"); base64,
 * for data that are not UTF-8, needs less. */
#define LIMIT_LINE_GROWTH     6U
#define LIMIT_LINE_HEAD_BYTES 1024U
#define LIMIT_LINE_BYTES                                                       \
	(LIMIT_LINE_GROWTH * LIMIT_ENTRY_BYTES + LIMIT_LINE_HEAD_BYTES)

/* Values in one JSON line from a client, of which only the data are used. */
#define LIMIT_LINE_VALUES 1000

/* Session ids: `[A-Za-z0-9._-]{1,64}`. */
#define LIMIT_SESSION_ID 64

/* Keys, which are a part of URLs; and the leases of their entries. A shorter
 * lease would end whenever a machine is busy, a longer one helps nobody after
 * a crash. */
#define LIMIT_KEY_BYTES    255
#define LIMIT_LEASE_MIN_MS 3000
#define LIMIT_LEASE_MAX_MS 3600000

/* Keys, the bytes of their text, and their leases. With the table of keys each
 * member needs less than 200 MB for them. They are a little more than a
 * million, 100 MB and 10,000, as entries that are under way count as new keys.
 */
#define LIMIT_KEYS       (1U << 20)
#define LIMIT_KEYS_BYTES (100U << 20)
#define LIMIT_LEASES     10240U

/* The table of keys is not saved for fewer bytes of entries: a start reads them
 * in a moment. */
#define LIMIT_UNSAVED_BYTES (UINT64_C(64) << 20)

/* Entries whose data are erased, and which are not forgotten yet. Their
 * descriptions, of up to 100 bytes, must fit into LIMIT_JSON_BYTES. */
#define LIMIT_ERASED 10000

/* Sessions that are remembered. The one whose last entry has the lowest index
 * is dropped first. */
#define LIMIT_SESSIONS 10000

/* A session expires when it was not used for this many entries. */
#define LIMIT_SESSION_IDLE_ENTRIES 10000000

/* Expired sessions that are remembered as such. Each needs 8 bytes, so ten
 * times LIMIT_SESSIONS fit into a megabyte. */
#define LIMIT_EXPIRED_SESSIONS 100000

/* Runs of sequence numbers that are remembered. A session has at most
 * LIMIT_SESSION_RUNS. The first LIMIT_SESSION_RUNS_SURE of each are always
 * kept; beyond these, all sessions together have LIMIT_SESSION_RUNS_SPARE. Most
 * sessions have one run. But if other clients append at the same time, a long
 * input has one for each request, and it may be repeated from its start. */
#define LIMIT_SESSION_RUNS       1024
#define LIMIT_SESSION_RUNS_SURE  16
#define LIMIT_SESSION_RUNS_SPARE 160000

/* Entries in one client request. */
#define LIMIT_REQUEST_ENTRIES 65536

/* The body of a client's append, of a message between members, and of any other
 * request. */
#define LIMIT_CLIENT_BODY_BYTES (16U << 20)
#define LIMIT_PEER_BODY_BYTES   (64U << 20)
#define LIMIT_ADMIN_BODY_BYTES  (64U << 10)

/* A question to a machine of the user's own, and its answer. Both are in memory
 * as a whole, for each client that waits. */
#define LIMIT_QUESTION_BYTES (1U << 20)
#define LIMIT_ANSWER_BYTES   (8U << 20)

/* JSON documents: their depth, their size, and the size of a snapshot's header,
 * which is larger because it holds the sessions. */
#define LIMIT_JSON_DEPTH          32
#define LIMIT_JSON_BYTES          (1U << 20)
#define LIMIT_SNAPSHOT_HEAD_BYTES (64U << 20)

/* URL of a member or endpoint. */
#define LIMIT_URL_BYTES 256

/* Request line and headers of one HTTP request. */
#define LIMIT_HTTP_HEAD_BYTES (8U << 10)

/* All bodies that clients are sending to a member: sixteen of the largest. */
#define LIMIT_UNFINISHED_BYTES (256U << 20)

/* The checksum of the history is kept for each block of so many bytes: what is
 * read and checked for the sake of one entry. */
#define LIMIT_SUMS_BLOCK_BYTES (1U << 20)

#endif /* BASE_LIMITS_H */
