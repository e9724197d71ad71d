/* space.h - disk space: warn before a disk is full; when it is, refuse entries,
 * and let another member lead. */

#ifndef MEMBER_STORAGE_SPACE_H
#define MEMBER_STORAGE_SPACE_H

#include "base/bytes.h"
#include "core/message.h"

struct inbound_request;
struct node;

/* ---- full disks ---- */

/* The most bytes that may be in flight to a member's log: as much as the log
 * has reserved for them, less the heads of records. A single line may be
 * longer: see struct log_options. */
#define SPACE_AHEAD_BYTES (7U << 20)

/* What a leader knows about full disks. */
struct space {
	struct id_set full; /* Other members whose disk is full. */
	/* When this leader's own disk became full; 0: it has space. */
	uint64_t since_ms;
	uint64_t retry_ms; /* When to hand over leadership. */
};

/* Whether this member's disk is full: for its log, its history, or a snapshot
 * that it needs; also while it frees a full disk. */
bool space_is_out(const struct node *n);
/* Set `*state`, a flag that space_is_out() reads, to `is_full`. Trace it if
 * that changes space_is_out(). */
void space_note(struct node *n, bool *state, bool is_full, const char *why);
/* Refuse a leader's entries if the log has no room for them. False: they were
 * not refused. */
bool space_refuse_append(struct node *n, struct inbound_request *r,
			 const struct message *m, struct slice lines);
/* Note whether the disk of `peer` is full, as its answer says. */
void space_heard(struct node *n, rk_id peer, bool is_full);
/* For a leader, or one that led a moment ago: whether clients' entries cannot
 * be committed, because too many disks are full; `why` then names the
 * members. */
bool space_is_short(const struct node *n, char why[256]);
/* Whether this member leads and must refuse clients' entries because
 * space_is_short(). */
bool space_refuses(const struct node *n, char why[256]);
/* For a leader: whether member `id` can be reached and has space. */
bool space_is_available(const struct node *n, rk_id id);
/* For a leader without space: a voter that has space and all committed entries;
 * 0: there is none. */
rk_id space_handover_target(const struct node *n);
/* For a leader that lacks space: whether entries that arrived at `since_ms`
 * should wait. It is about to hand over to a member with space, or others may
 * have space again, and report that in their next reply. */
bool space_may_come(const struct node *n, uint64_t since_ms);
/* Write `member 1` or `members 1, 2`; a list that is too long is cut. */
#define SPACE_NAMES_BYTES 200
void space_name_members(const struct id_set *members,
			char text[SPACE_NAMES_BYTES]);
/* The member to which a leader should hand over leadership: if some disks are
 * full, a voter with space; otherwise as roles_successor(). */
rk_id space_successor(const struct node *n);
void space_tick(struct node *n);

/* ---- how long the free space lasts, from how the data have grown ---- */

/* Pure. The rate is the higher one of two:
 *
 *   - the growth of the last day. So a burst does not count as the usual load,
 *     nor does an idle night.
 *   - the smallest growth in any ten minutes of the last hour. So a new,
 *     sustained load does not take a day to be noticed, also after
 *     a start.
 *
 * The first ten minutes after a start do not count: the member then applies the
 * end of its log once more, and catches up. */

#define GROWTH_SPAN_MS UINT64_C(600000)
/* Spans in a day and in an hour. */
#define GROWTH_DAY  144
#define GROWTH_HOUR 6

/* The result if the data do not grow, if that is not known yet, and for times
 * of more than ten years, which mean nothing. */
#define GROWTH_NO_TIME UINT64_MAX

/* How much data there were, at the end of each span. */
struct growth {
	uint64_t next_ms; /* When this span ends; 0: nothing was noted. */
	uint64_t log_most;
	uint64_t bytes[GROWTH_DAY + 1]; /* The newest first. */
	size_t count;
};

/* Note the present sizes; call this often. After a compaction the log takes its
 * space again soon, so it counts with its greatest size. */
void growth_note(struct growth *g, uint64_t now_ms, uint64_t log_bytes,
		 uint64_t history_bytes);

/* How long `free_bytes` last. */
uint64_t growth_lasts_ms(const struct growth *g, uint64_t free_bytes);

/* ---- how full this member's disk is ---- */

/* Enough for the text of a warning. */
#define FULLNESS_TEXT_BYTES 64

struct fullness {
	uint64_t next_ms; /* When to measure again. */
	bool is_busy;     /* The janitor is measuring. */
	bool is_known;    /* If not, the next fields are 0. */
	/* The size of the history when the last finished measurement began. */
	uint64_t history_end;
	uint64_t used_bytes; /* Taken by the log and the history. */
	uint64_t free_bytes; /* That this member may use. */
	uint64_t disk_bytes; /* What all may use, as df(1) counts it. */
	uint64_t lasts_ms;   /* GROWTH_NO_TIME: not known. */
	struct growth growth;
	bool is_low; /* The trace has a warning. */
	bool lacks_inodes;
	uint64_t free_inodes;
};

/* Measure the disk every few seconds, and after every few MiB of entries. */
void fullness_tick(struct node *n);

/* The free space now. If a measurement is overdue, as while the janitor takes a
 * snapshot, the result allows for the entries that have come since. */
uint64_t fullness_free_bytes(const struct node *n);

/* Note what was found; fullness_tick() calls it. */
void fullness_note(struct node *n, uint64_t log_bytes, uint64_t history_bytes,
		   uint64_t free_bytes, uint64_t disk_bytes);

/* Write to `text` why the disk will be full soon; false: it will not, or is
 * full already. */
bool fullness_warns(const struct node *n, char text[FULLNESS_TEXT_BYTES]);

#endif /* MEMBER_STORAGE_SPACE_H */
