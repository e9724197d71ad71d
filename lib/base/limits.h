/* limits.h - all limits of raftkit, with their reasons. */

#ifndef BASE_LIMITS_H
#define BASE_LIMITS_H

/* The largest id, term and index: JSON parsers read integers exactly up to
 * here. */
#define LIMIT_NUMBER ((UINT64_C(1) << 53) - 1)

/* The maximum by which one message may raise the term. With pre-votes, terms
 * normally increase by one. A larger step is a fault or a forgery, and could
 * exhaust the terms.
 *
 * There is one exception. A member without a term accepts any term from a
 * leader, because the cluster may be at any term. If that term is wrong,
 * emptying the member's directory repairs it. The fault does not spread: the
 * others reject such a step in the member's votes and replies. */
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

/* The author in a line: a user's name and that of a host. */
#define LIMIT_AUTHOR_BYTES 128

/* Session ids: `[A-Za-z0-9._-]{1,64}`. */
#define LIMIT_SESSION_ID 64

/* Keys, which appear in URLs, and their leases. A shorter lease would expire
 * whenever a host is busy; a longer one is useless after a crash. */
#define LIMIT_KEY_BYTES    255
#define LIMIT_LEASE_MIN_MS 3000
#define LIMIT_LEASE_MAX_MS 3600000

/* The number of keys, and their total length. The key table then needs less
 * than 200 MB on each member. The limits are slightly above a million and
 * 100 MB, because pending entries count as new keys. */
#define LIMIT_KEYS       (1U << 20)
#define LIMIT_KEYS_BYTES (100U << 20)

/* A full table has room for so many more reserved keys. So workers can drain
 * the queues that have filled it. */
#define LIMIT_SPARE_KEYS 65536U

/* The keys of the jobs of all groups, which count against no other limit. A
 * failed job has two, and a million such jobs need about 300 MB. */
#define LIMIT_JOB_KEYS (1U << 21)

/* The number of leases, and the share of one client. The last LIMIT_LOCK_LEASES
 * of both are only for reserved keys, such as locks, which also have that much
 * room in a full table of keys, beyond LIMIT_SPARE_KEYS. */
#define LIMIT_LEASES        16384U
#define LIMIT_CLIENT_LEASES 12288U
#define LIMIT_LOCK_LEASES   2048U

/* The depth of a key's value that is still served as JSON. */
#define LIMIT_VALUE_DEPTH 1000

/* The body of LOCK and the ID in it, which is usually a UUID. The leader reads
 * a lock's entry for each request that involves it, and up to
 * LIMIT_LOCKS_SEARCHED of them for a write that names the lock of another
 * key. */
#define LIMIT_LOCK_INFO_BYTES (16U << 10)
#define LIMIT_LOCK_ID_BYTES   128
#define LIMIT_LOCKS_SEARCHED  64

/* The key of a delayed entry, which is part of a longer key while the entry
 * waits (entry/later.h); and the longest delay, almost 35 years. */
#define LIMIT_LATER_KEY_BYTES 200
#define LIMIT_LATER_MS        (UINT64_C(1) << 40)

/* GET /v1/work: the rows of each list, and the newest records of each kind from
 * which they are chosen. All workers fit, as each has a lease. */
#define LIMIT_WORK_ROWS    1000
#define LIMIT_WORK_RECORDS LIMIT_LEASES

/* The summaries by which keys are found and queues are counted. A MiB of
 * entries with 300 keys needs 8 KiB, so this is enough for 32 GiB of such logs.
 */
#define LIMIT_TALLY_BYTES (256U << 20)

/* The key table is not saved until this many bytes of entries were added: fewer
 * are quickly replayed at startup. */
#define LIMIT_UNSAVED_BYTES (UINT64_C(64) << 20)

/* Erased entries that are not forgotten yet. Their descriptions, of up to 100
 * bytes each, must fit into LIMIT_JSON_BYTES. */
#define LIMIT_ERASED 10000

/* Entries that one request erases. It becomes one entry of the log. */
#define LIMIT_ERASE_INDEXES 1000

/* Rules for keys in the setting `keep`: each entry is compared with all. */
#define LIMIT_KEEP_RULES 64

/* A shorter age or a smaller size would forget entries before anybody has read
 * them. */
#define LIMIT_KEEP_LEAST_MS    1000
#define LIMIT_KEEP_LEAST_BYTES (1U << 20)

/* Sessions that are remembered. The one whose last entry has the lowest index
 * is dropped first. */
#define LIMIT_SESSIONS 10000

/* A session expires after this many entries without being used. */
#define LIMIT_SESSION_IDLE_ENTRIES 10000000

/* Expired sessions that are remembered as such. Each needs 8 bytes, so ten
 * times LIMIT_SESSIONS fit into a megabyte. */
#define LIMIT_EXPIRED_SESSIONS 100000

/* Runs of sequence numbers that are remembered. A session has at most
 * LIMIT_SESSION_RUNS. Each is guaranteed LIMIT_SESSION_RUNS_SURE; beyond that,
 * all sessions share LIMIT_SESSION_RUNS_SPARE. Most sessions have one run. But
 * with concurrent clients, a long input has one run per request, and may be
 * retried from its start. */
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

/* A query to the user's state machine, and its reply. Both are held in memory
 * for each waiting client. */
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

/* The history has a checksum for each block of this size. Reading one entry
 * means reading and verifying its whole block. */
#define LIMIT_SUMS_BLOCK_BYTES (1U << 20)

/* The lines that a member sends for a repair: about a block, and at most. */
#define LIMIT_PEER_LOG_BYTES       LIMIT_SUMS_BLOCK_BYTES
#define LIMIT_PEER_LOG_REPLY_BYTES (2 * LIMIT_PEER_LOG_BYTES + LIMIT_LINE_BYTES)

/* The threads that a client with TLS and its copies keep for reuse. Each keeps
 * the used part of its stack in memory. */
#define LIMIT_IDLE_THREADS 64

/* A worker's options, and a failed job's message, as in raftkit_worker.h. */
#define LIMIT_WORKER_BATCH      10000
#define LIMIT_WORKER_TRIES      1000
#define LIMIT_WORKER_BACKOFF_MS (UINT64_C(7) * 24 * 3600 * 1000)
#define LIMIT_JOB_MESSAGE_BYTES 200

#endif /* BASE_LIMITS_H */
