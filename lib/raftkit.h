/* raftkit.h - consensus for the command line, as a library.
 *
 * raftkit(3) gives an overview; TLS is in raftkit_tls.h. A program can be a
 * client of a cluster (rk_client_...), a reader of files (rk_reader_...), or a
 * member (rk_serve). No function prints or exits, but the process aborts when
 * memory runs out.
 *
 * Functions that can fail return an enum rk_code and fill `err`, which must not
 * be NULL. Only one thread at a time may use an object. */

#ifndef RAFTKIT_H
#define RAFTKIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define RK_API     __attribute__((visibility("default")))
#define RK_CHECKED __attribute__((warn_unused_result))
#define RK_CALL    RK_API RK_CHECKED enum rk_code

/* At most 2^53 - 1, which every JSON parser reads exactly; 0: none. */
typedef uint64_t rk_id, rk_term, rk_index;

/* The kind of a failure. The programs use these values as exit statuses. */
enum rk_code {
	RK_OK = 0,
	RK_FAILED = 1,      /* Nothing changed. For example an I/O error. */
	RK_USAGE = 2,       /* The request makes no sense. */
	RK_ABSENT = 3,      /* No such index, member or snapshot. */
	RK_UNREACHABLE = 4, /* No endpoint could be reached. */
	RK_NO_LEADER = 5,   /* Reached, but no quorum; nothing was proposed. */
	RK_UNKNOWN = 6,     /* No answer to a proposal: may be committed. */
	RK_REJECTED = 7,    /* A limit or a precondition forbids it. */
	RK_DENIED = 8,      /* Wrong cluster, or not allowed. */
	RK_CORRUPT = 9, /* Damaged data, not only a cut off end. Get help. */
};

struct rk_error {
	enum rk_code code;
	char text[512]; /* `what failed: why`, without a newline. */
	char hint[512]; /* What to do about it; empty if there is no advice. */
};

/* "0.1.0 (commit), data format 1, wire protocol 1". Static. */
RK_API const char *rk_version(void);

/* The name of a code: "ok", "failed", "unknown", ... Static. */
RK_API const char *rk_code_name(enum rk_code code);

/* Read a value that a person typed, in the forms of raftkit(7): a count
 * (`100,000`), a duration (`1h30m`; `*n` is in ms), or a size (`64 KiB`; in
 * bytes). RK_USAGE: the error says what to type instead. */
enum rk_quantity { RK_COUNT, RK_DURATION, RK_SIZE };
RK_CALL rk_quantity_read(enum rk_quantity what, const char *text, uint64_t *n,
			 struct rk_error *err);

enum rk_entry_type {
	RK_ENTRY_DATA,
	RK_ENTRY_NOOP,
	RK_ENTRY_CONFIGURATION,
	RK_ENTRY_GONE,   /* Its data were erased. */
	RK_ENTRY_DELETE, /* Of a key: raftkit_keys.h. */
};
RK_API const char *rk_entry_type_name(enum rk_entry_type type);

/* One entry of the log. Its pointers belong to the reader or client that gave
 * the entry, and are valid until the next call. */
struct rk_entry {
	rk_index index;
	rk_term term;
	enum rk_entry_type type;
	uint64_t time_ms;    /* Unix time when the leader took it in. */
	const char *session; /* NUL-terminated; NULL: no session. */
	uint64_t seq;        /* Its number in the session; 0: none. */
	const void *data;
	size_t len;
	rk_index repeat;  /* Not 0: repeats the entry at this index. */
	bool committed;   /* Always true if read from a cluster. */
	const char *line; /* Its canonical JSON line, newline included. */
	size_t line_len;
	rk_id node; /* The member that gave it; 0: read from files. */
};

/* ---- A client of a cluster ----
 *
 * Each call tries the endpoints in order, and until the timeout sends a request
 * again where that is safe. The client remembers the id of the cluster, its
 * leader and the members' addresses, so the caller does not notice an election.
 *
 * Every call may return: RK_UNREACHABLE, no endpoint answered; RK_NO_LEADER,
 * one answered, but there was no leader in time; RK_DENIED, wrong cluster;
 * RK_REJECTED, a limit or a precondition; RK_USAGE, an unknown request, or the
 * client is in use; RK_FAILED. Then nothing was changed, unless it says so. */

struct rk_client;
struct rk_client_options {
	/* `host:port`, `http://host:port`, or a port of this machine, separated
	 * by commas; NULL or empty: http://127.0.0.1:7400. Copied. */
	const char *endpoints;
	/* How long a call may take, or wait for the next data; 0: for ever. If
	 * no endpoint has answered yet and all refuse, it ends after 1 s. */
	uint64_t timeout_ms;
	/* Id of the only cluster to talk to; NULL or empty: any. Copied. */
	const char *cluster;
};

/* RK_USAGE says what is wrong with the options. */
RK_CALL rk_client_open(const struct rk_client_options *options,
		       struct rk_client **c, struct rk_error *err);
RK_API void rk_client_close(struct rk_client *c); /* NULL is fine. */

/* The id of the cluster, or "" before an endpoint has answered; do not free. */
RK_API const char *rk_client_cluster(const struct rk_client *c);

enum rk_watch {
	RK_WATCH_ON,     /* Call the function again. */
	RK_WATCH_OFF,    /* Stop, until rk_client_watch() is called again. */
	RK_WATCH_CANCEL, /* Cancel the client call that is waiting. */
};

/* While a call waits for the cluster, call `ready` whenever `fd` can be read:
 * for example to read input ahead, or to react to a signalfd. At most two
 * descriptors; a second call for the same one replaces the first. A cancelled
 * call returns RK_FAILED, or RK_UNKNOWN if it may have been committed. */
RK_API void rk_client_watch(struct rk_client *c, int fd,
			    enum rk_watch (*ready)(void *user), void *user);

struct rk_data {
	const void *data;
	size_t len;
};

/* Entries to append, in order. */
struct rk_batch {
	const struct rk_data *entries;
	size_t count;
	/* `[A-Za-z0-9._-]{1,64}`; NULL: none. Without a session a request is
	 * not sent again if the connection breaks after sending. */
	const char *session;
	/* The first entry's number in the session; the next ones follow it. A
	 * number is applied only once, however often it is sent. */
	uint64_t first_seq;
	/* Each entry's bytes are a JSON object with `data` or `data_base64`,
	 * on one line without a newline, as raft-dump -J prints it. */
	bool is_json;
};

/* `count` indexes from `first` on. */
struct rk_run {
	rk_index first;
	uint64_t count;
};

struct rk_appended {
	uint64_t count; /* So many of the batch were appended. */
	rk_term term;   /* Of the last of them. */
	bool replayed;  /* All of them had been applied before. */
	/* The cluster has forgotten the session. The rest of the batch was
	 * refused; append it in a new session, from number 1 on. */
	bool expired;
	/* Their indexes, in order; valid until the client's next call. */
	const struct rk_run *runs;
	size_t run_count;
	rk_id node; /* The member that answered last. */
};

/* Append a batch; returns when all entries are committed and applied. If it
 * fails, `*done` says how many were appended; the error is about the others.
 * Only after RK_UNKNOWN may these still be committed. */
RK_CALL rk_client_append(struct rk_client *c, const struct rk_batch *batch,
			 struct rk_appended *done, struct rk_error *err);

/* Make a new random session id. */
RK_API void rk_session_new(char id[17]);

enum rk_level {
	RK_LINEARIZABLE, /* All that was committed before the call. */
	RK_LEADER,       /* What the leader has, without asking a quorum. */
	RK_STALE,        /* What the first member that answers has. */
};

/* Which entries to read. A zeroed structure means all data entries. */
struct rk_read {
	int64_t from;   /* First index; 0: the first kept; < 0: from the end. */
	rk_index to;    /* Last index, inclusive; 0: the end. */
	uint64_t last;  /* Only the last so many of these; 0: all. */
	unsigned types; /* Bits 1 << enum rk_entry_type; 0: data. */
	bool repeats; /* Also entries that repeat a number of their session. */
	bool follow;  /* Then wait for new ones; at RK_STALE from one member. */
	/* Unix time, inclusive, at which a leader took them in. 0: any. */
	uint64_t since_ms, until_ms;
	enum rk_level level;
};

/* Read committed entries in order, each once; if an endpoint fails, go on at
 * another one. `entry` returns false to stop, and the result is RK_OK then.
 * RK_ABSENT: the first index has been compacted. */
RK_CALL rk_client_read(struct rk_client *c, const struct rk_read *what,
		       bool (*entry)(void *user, const struct rk_entry *entry),
		       void *user, struct rk_error *err);

/* What the leader knows of one member. */
struct rk_stream_status {
	rk_id id;
	/* line-rate, lagging, snapshotting, shutdown; or diverged. */
	char state[16];
	rk_index match, next;
	uint64_t lag; /* Entries behind the leader's last. */
	uint64_t inflight_requests, inflight_bytes; /* Not answered yet. */
	uint64_t errors; /* Requests that failed, in this term. */
	uint64_t snapshot_offset, snapshot_bytes; /* Sent, of its size; or 0. */
	uint64_t contact_ms_ago;                  /* UINT64_MAX: never. */
};

struct rk_member_status {
	rk_id id;          /* 0: an endpoint of another cluster. */
	char address[256]; /* http://host:port */
	bool voter;
	bool reachable;  /* If not, most fields below are empty. */
	char error[128]; /* Why it is not, or what is wrong; or empty. */
	char role[16];
	rk_term term;
	rk_id leader; /* 0: this member knows none. */
	rk_index first, last, commit, applied, snapshot_index; /* 0: none. */
	rk_term snapshot_term;
	uint64_t uptime_ms;
	char disk[8];    /* ok, full, failed. */
	char *json;      /* Its whole reply; NULL if not reachable. */
	bool has_stream; /* Whether `stream` is filled. */
	struct rk_stream_status stream;
	bool joining;  /* A learner that waits for its vote. */
	uint8_t knows; /* Newest cluster version it knows; 255: or more. */
};

enum rk_verdict {
	RK_HEALTHY,   /* A leader, and every member follows it closely. */
	RK_DEGRADED,  /* A leader with a quorum, but not every member. */
	RK_NO_QUORUM, /* No leader that a quorum follows. */
};

struct rk_cluster_status {
	char cluster[33];
	rk_id leader; /* 0: none. */
	char leader_url[256];
	rk_term term; /* The highest term of any member. */
	enum rk_verdict verdict;
	char reason[256];                 /* Why it is not healthy; or empty. */
	struct rk_member_status *members; /* By id. */
	size_t count;
};

RK_API const char *rk_verdict_name(enum rk_verdict verdict);
/* `healthy: leader 1 in term 3, 3 of 3 members up`, cut to fit. */
RK_API void rk_cluster_status_text(const struct rk_cluster_status *status,
				   char *text, size_t size);

/* Ask each member once; needs no leader. The caller releases `*status` with
 * rk_cluster_status_free(). RK_UNREACHABLE if no member answers. */
RK_CALL rk_client_status(struct rk_client *c, struct rk_cluster_status **status,
			 struct rk_error *err);
RK_API void rk_cluster_status_free(struct rk_cluster_status *status);

/* Get a value of the member's reply, such as `disk_free_bytes`; false: none. */
RK_API bool rk_member_value(const struct rk_member_status *member,
			    const char *name, char *value, size_t size);

/* Whether the first endpoint is the leader and can serve. */
RK_CALL rk_client_first_leads(struct rk_client *c, bool *leads,
			      struct rk_error *err);

/* The kind that a new member gets. */
enum rk_member_kind {
	RK_MEMBER_LEARNER, /* Receives the log, has no vote. */
	RK_MEMBER_JOINING, /* Gets its vote once it has caught up. */
	RK_MEMBER_VOTER,
};

/* What a change of the members has done, or would do (dry run). */
struct rk_member_change {
	bool changed;   /* False: nothing had to be changed. */
	rk_index index; /* Of the configuration in force. */
	size_t voters_before, voters_after, learners_before, learners_after;
	size_t quorum_before, quorum_after; /* Voters needed. */
};

/* Change the members, and wait until that is committed; with `dry_run` only say
 * what would be done. A change that is already made is not made again.
 * RK_REJECTED: the quorum would be lost, the member has not caught up, another
 * change is under way, or the change contradicts the present members;
 * RK_ABSENT: no such member; RK_UNKNOWN: leadership kept changing. */
RK_CALL rk_client_member_add(struct rk_client *c, rk_id id, const char *url,
			     enum rk_member_kind kind, bool dry_run,
			     struct rk_member_change *change,
			     struct rk_error *err);
RK_CALL rk_client_member_promote(struct rk_client *c, rk_id id, bool dry_run,
				 struct rk_member_change *change,
				 struct rk_error *err);
RK_CALL rk_client_member_remove(struct rk_client *c, rk_id id, bool dry_run,
				struct rk_member_change *change,
				struct rk_error *err);

/* Make exactly these, `ID=HOST:PORT,...`, the members, all of them voters. */
RK_CALL rk_client_member_set(struct rk_client *c, const char *list,
			     bool dry_run, struct rk_member_change *change,
			     struct rk_error *err);

/* Hand leadership to member `to`; 0: to the one with the newest log. `*from` is
 * the old leader, `*leader` the new one. RK_REJECTED: nothing has changed. */
RK_CALL rk_client_transfer(struct rk_client *c, rk_id to, bool dry_run,
			   rk_id *from, rk_id *leader, struct rk_error *err);

/* The oldest entries, up to a limit, or single ones: only one of these. */
struct rk_forget {
	rk_index before;              /* Those before this index; */
	uint64_t before_ms;           /* taken in before this Unix time; */
	uint64_t keep_bytes, keep_ms; /* or all but the newest lines. */
	bool dry_run;                 /* Only say what would be forgotten. */
	const rk_index *erase;        /* Erase the data of these entries; */
	size_t erase_count;           /* at most 1000. */
};

struct rk_forgotten {
	bool changed;            /* False: there was nothing to forget. */
	rk_index first;          /* The first entry that is kept. */
	uint64_t entries, bytes; /* How many; size of lines, or erased data. */
	rk_index index;          /* Of the configuration that says so. */
};

/* Forget entries on all members, for good. RK_ABSENT: an index is behind the
 * end; RK_REJECTED: a member's version is too old, or an entry no client's. */
RK_CALL rk_client_forget(struct rk_client *c, const struct rk_forget *what,
			 struct rk_forgotten *done, struct rk_error *err);

/* Read a size (`10GiB`) or a duration (`30d`) to keep; the other one is 0. */
RK_CALL rk_keep_read(const char *text, uint64_t *bytes, uint64_t *ms,
		     struct rk_error *err);

struct rk_snapshot {
	char id[48]; /* `INDEX-TERM` */
	rk_index index;
	rk_term term;
	uint64_t bytes;
	char time[32]; /* As in an entry's line. */
	char machine[32];
};

/* Have a member take a snapshot now, with all that was acknowledged before.
 * RK_NO_LEADER: all that could be reached are cut off; RK_DENIED: removed. */
RK_CALL rk_client_snapshot_take(struct rk_client *c,
				struct rk_snapshot *snapshot,
				struct rk_error *err);

/* A snapshot of what a single member has. */
struct rk_own_snapshot {
	rk_id node;
	struct rk_snapshot snapshot; /* Its committed entries. */
	rk_index last; /* Of its log: all up to it may be committed. */
};

/* Have the first member that answers take a snapshot now, even if it is cut off
 * or was removed. RK_ABSENT: it knows of no committed entry. */
RK_CALL rk_client_snapshot_take_own(struct rk_client *c,
				    struct rk_own_snapshot *own,
				    struct rk_error *err);

/* The snapshots of the first member that answers, newest first. */
RK_CALL rk_client_snapshot_list(
	struct rk_client *c,
	void (*each)(void *user, const struct rk_snapshot *snapshot),
	void *user, struct rk_error *err);

/* Whether the member that answered last, `*node`, is in contact with its
 * cluster. If not, it is cut off or was removed, and its answer may be old. */
RK_API bool rk_client_in_touch(struct rk_client *c, rk_id *node);

/* Fetch a snapshot, unverified; if the connection breaks, go on from there.
 * `id` NULL: first take one, as rk_client_snapshot_take() does. `piece` returns
 * false to stop; the result is RK_FAILED then. RK_ABSENT: no snapshot `id`. */
RK_CALL rk_client_snapshot_save(struct rk_client *c, const char *id,
				bool (*piece)(void *user, const void *data,
					      size_t len),
				void *user, struct rk_error *err);

/* ---- A member of a cluster ---- */

/* The settings of a member, named as the options of raft-node. */
struct rk_settings;
struct rk_setting {
	const char *name;    /* "election-timeout-min" */
	const char *value;   /* The text that was set. */
	const char *initial; /* The default. */
	const char *origin;  /* "default", or the `origin` when it was set. */
	const char *help;    /* A phrase. */
};

RK_API struct rk_settings *rk_settings_new(void);
RK_API void rk_settings_free(struct rk_settings *settings);

/* RK_ABSENT: no such name; RK_USAGE: a wrong value, or out of range. */
RK_CALL rk_settings_set(struct rk_settings *settings, const char *name,
			const char *text, const char *origin,
			struct rk_error *err);

/* Read lines of `key = value`. `#` begins a comment, at the start of a line or
 * after a blank; a value may be in single or double quotes, doubled inside.
 * Earlier settings stay. `other` gets each line first, and returns true if the
 * name is its own; it copies what it keeps. RK_USAGE names file and line. */
RK_CALL rk_settings_load(struct rk_settings *settings, const char *path,
			 bool (*other)(void *user, const char *name,
				       const char *value),
			 void *user, struct rk_error *err);

/* Get the i-th setting; false if there are fewer. Its strings are borrowed. */
RK_API bool rk_settings_get(const struct rk_settings *settings, size_t i,
			    struct rk_setting *setting);
/* The word for its value: `DUR`, `FILE`, `full|off`, ... Static. */
RK_API const char *rk_settings_word(size_t i);

/* One member. The strings must stay valid during the call. */
struct rk_member {
	const char *dir; /* The data directory; made if it is not there. */
	rk_id id;
	const char *listen;  /* `HOST:PORT,...,unix:PATH`; port 0: any. NULL:
			      * its own in `cluster`, else 127.0.0.1:7400. */
	const char *cluster; /* First members, `1=URL,...`; NULL: itself. */
	const char *join;    /* Instead: the URL of a member, to join it. */
	bool insecure;       /* Allow an address that is not loopback. */
	bool verbose;        /* Trace more. */
	int ready_fd;        /* Gets `ready URL\n`; -1: no descriptor. */
	const char *program; /* Its name in the trace; NULL: "raft-node". */
	const struct rk_settings *settings; /* NULL: the defaults. */
	const char *record; /* File for all events, to replay them; or NULL. */
};

/* Run a member until SIGTERM or SIGINT; a second signal ends it at once. The
 * function handles both, and ignores SIGPIPE. The trace goes to standard error.
 * RK_OK after an orderly end; RK_REJECTED: another process uses the directory;
 * RK_USAGE, RK_DENIED, RK_CORRUPT, RK_FAILED: the member cannot run on. */
RK_CALL rk_serve(const struct rk_member *member, struct rk_error *err);

/* The same, but the member begins a cluster alone, which others can join.
 * RK_USAGE if `join` or `cluster` names others. */
RK_CALL rk_serve_new_cluster(const struct rk_member *member,
			     struct rk_error *err);

/* ---- A data directory, a segment or a snapshot, read offline ----
 *
 * The files are only read, without a lock: the member may be running. */

struct rk_reader;

/* Open what is at `path`: a member's data directory (its history, followed by
 * the rest of its log), one segment of a log, a saved snapshot, a snapshot's
 * .data or .json, or a history. RK_ABSENT: there is none of these; RK_CORRUPT:
 * it is damaged from the start, or has a newer format. */
RK_CALL rk_reader_open(const char *path, struct rk_reader **r,
		       struct rk_error *err);
RK_API void rk_reader_close(struct rk_reader *r); /* NULL is fine. */

struct rk_reader_info {
	rk_index first, last; /* first > last: there are no entries. */
	rk_index committed;   /* Later ones may still be replaced. */
	uint64_t torn_bytes;  /* Half written, at the log's end; ignored. */
};
RK_API void rk_reader_info(const struct rk_reader *r,
			   struct rk_reader_info *info);

/* Read entries in order; `follow` and `level` have no effect here. `entry`
 * returns false to stop, and the result is RK_OK then. After the committed
 * entries come those that these files do not show to be committed. Where the
 * log or the history is damaged, the other is read. If that lacks an entry, the
 * good part is read; RK_CORRUPT, with file, byte and index, is returned if you
 * asked for more. RK_ABSENT: the first index has been compacted. */
RK_CALL rk_reader_read(struct rk_reader *r, const struct rk_read *what,
		       bool (*entry)(void *user, const struct rk_entry *entry),
		       void *user, struct rk_error *err);

/* Read a data directory as its member applies entries: first those that are
 * there already, then new ones, also after a restart. Each comes once. Between
 * them `idle` is called every 100 ms; it returns false to stop. RK_ABSENT: the
 * directory was removed; RK_DENIED: it is another's; RK_USAGE: a file. */
RK_CALL
rk_reader_follow(struct rk_reader *r, const struct rk_read *what,
		 bool (*entry)(void *user, const struct rk_entry *entry),
		 bool (*idle)(void *user), void *user, struct rk_error *err);

/* What files say besides their entries. The strings belong to the reader. */
struct rk_meta {
	const char *kind;        /* directory, segment, snapshot, history. */
	const char *cluster;     /* Empty: not known. */
	const char *incarnation; /* Of a directory; else empty. */
	rk_id node;              /* 0: it does not say. */
	uint64_t format;         /* Of a directory; 0: not known. */
	rk_term term;            /* The current one; 0: not known. */
	rk_id vote;              /* In that term; 0: none, or not known. */
	rk_term last_term;       /* Of the last entry; 0: none. */
	/* The newest, or the snapshot itself; index 0: none. */
	struct rk_snapshot snapshot;
	/* The newest configuration, as JSON: voters, learners, addresses. NULL:
	 * none yet; the options of the first start name the members. */
	const char *members;
};

/* RK_CORRUPT and RK_FAILED as for rk_reader_read(). */
RK_CALL rk_reader_meta(struct rk_reader *r, struct rk_meta *meta,
		       struct rk_error *err);

/* How two replicas of one log compare. */
struct rk_difference {
	rk_index first, last; /* Committed in both; none: last = first - 1. */
	rk_index index;       /* The first entry that differs; 0: none does. */
};

/* Compare the committed entries that both sources hold. A difference is RK_OK,
 * too, and sets `index`. RK_ABSENT: neither is empty, but they have no entry in
 * common; RK_DENIED: directories of different clusters; RK_CORRUPT: one is
 * damaged, and there is no difference before the damage. */
RK_CALL rk_diff(const char *a, const char *b, struct rk_difference *difference,
		struct rk_error *err);

/* The same. Entries whose data only one has erased are equal, and counted. */
RK_CALL rk_diff_erased(const char *a, const char *b,
		       struct rk_difference *difference, uint64_t *only_a,
		       uint64_t *only_b, struct rk_error *err);

/* What rk_check() found. */
struct rk_checked {
	char cluster[33];
	rk_id node;
	rk_index first, last, committed; /* As in struct rk_reader_info. */
	rk_term term;                    /* Of the last entry. */
	uint64_t snapshots, torn_bytes;
};

/* Verify a whole data directory: all checksums, indexes without a gap, terms
 * that never fall, the snapshots, the history compared with both, and the
 * identity. RK_CORRUPT names the first bad file, byte and index. */
RK_CALL rk_check(const char *dir, struct rk_checked *checked,
		 struct rk_error *err);

/* The same, and count the entries whose data are erased in the history and not
 * yet in the log. The member does that when it runs. */
RK_CALL rk_check_erased(const char *dir, struct rk_checked *checked,
			uint64_t *half, struct rk_error *err);

/* ---- A saved snapshot ----
 *
 * A line of JSON, the payload, and a line with a checksum of both. */

struct rk_saved;
struct rk_saved_info {
	struct rk_snapshot snapshot;
	char cluster[33]; /* The cluster of which it was taken. */
	uint32_t crc32c;  /* Of the payload. */
	size_t voters, learners;
	const char *header; /* The header line, with its newline. */
	size_t header_len;
};

/* Begin to read from `fd`, a file or a pipe, which the caller closes; `name` is
 * for messages. RK_CORRUPT: the header is damaged.
 *
 * `fd` may also be a data directory, at the path `name`: all that its log has,
 * committed or not. Only rk_saved_info(), which knows no sizes then, and
 * rk_restore() take it. RK_REJECTED: it is in use; RK_ABSENT: empty. */
RK_CALL rk_saved_open(int fd, const char *name, struct rk_saved **s,
		      struct rk_error *err);
RK_API void rk_saved_close(struct rk_saved *s); /* NULL is fine. */
/* The result belongs to `s`. */
RK_API const struct rk_saved_info *rk_saved_info(const struct rk_saved *s);

/* Read the rest; possible only once. `piece` (may be NULL) gets the payload,
 * and returns false to stop; the result is RK_FAILED without a text then.
 * RK_CORRUPT if a checksum or the size is wrong: do not use the payload. */
RK_CALL rk_saved_read(struct rk_saved *s,
		      bool (*piece)(void *user, const void *data, size_t len),
		      void *user, struct rk_error *err);

struct rk_restore {
	const char *dir;          /* Is made; may exist if it is empty. */
	rk_id id;                 /* The member that will use the directory. */
	const char *cluster;      /* `1=URL,2=URL,...`, all members. */
	const char *cluster_name; /* As raft-node will get it; may be NULL. */
};

/* Make the data directory of a member of a new cluster, which begins with the
 * snapshot's entries. Do this for each member, with the same `cluster`. If it
 * fails, `dir` is not made. RK_REJECTED: `dir` is not empty; RK_USAGE:
 * `cluster` is wrong or lacks `id`; RK_CORRUPT as for rk_saved_read(). */
RK_CALL rk_restore(struct rk_saved *s, const struct rk_restore *restore,
		   struct rk_error *err);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_H */
