/* scrub.c - verify the history continuously, and repair damage. */

#include "member/history/scrub.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "member/history/rebuild.h"

/* No copy was found, or too many files are open: retry after a pause. The pause
 * is short at first, as the others may just be starting, and then doubles. */
#define RETRY_MIN_MS 250
#define RETRY_MAX_MS 10000

/* In the first round, pause after each piece for three times the duration of
 * the read. Pause for only that duration if a compaction of the log is
 * waiting. */
#define RESTS       3
#define RESTS_SHORT 1
#define REST_MAX_MS 100

struct scrub {
	uint64_t last;     /* The last piece of a later round ends here. */
	uint64_t next_ms;  /* When to read the next; 0: not known yet. */
	uint64_t rest_ms;  /* When the first round continues. */
	bool is_awaited;   /* A compaction waits for the first round. */
	struct lost *lost; /* Ascending; retried in turn. */
	size_t lost_count;
	size_t lost_cap;
	size_t lost_at;
	uint64_t lost_version;
	uint64_t retry_ms;
	uint64_t pause_ms;   /* The pause before `retry_ms`. */
	bool is_busy;        /* The janitor reads or writes a piece. */
	bool writes;         /* With `is_busy`: the janitor writes. */
	uint64_t generation; /* Jobs with another value are stale. */
	struct piece piece;  /* The damaged piece, if there is a `rebuild`. */
	struct rebuild *rebuild; /* Of `piece`; null: none is under way. */
	bool lacks_space;        /* Lost bytes were found, and not written. */
	char trouble[256];       /* Describes `lost`, unless that is empty. */
	uint64_t mended;
};

struct scrub_job {
	uint64_t generation;
	bool *is_lost; /* As in writeback.c. */
	struct history_files parts;
	struct piece piece;
	uint8_t *text;   /* Write this first, except NULs; or null. */
	uint64_t unread; /* Drop the cache from the piece up to here. */
	bool drops;      /* Bypass the page cache. */
	bool is_retry;
	uint64_t timed; /* The size of the history; 0: no times are needed. */
	struct sums_times times;
	struct bytes read; /* The piece, if it has passed its checksum. */
	bool is_intact;
	uint8_t *own; /* Unless `is_intact`: as for rebuild_new(). */
	uint8_t *older;
	uint64_t took_us;
};

struct scrub *
scrub_new(void)
{
	return mem_alloc(1, sizeof(struct scrub));
}

void
scrub_free(struct scrub *s)
{
	if (s == nullptr)
		return;
	rebuild_free(s->rebuild);
	mem_free(s->lost);
	mem_free(s);
}

/* ---- the janitor's part ---- */

static size_t
piece_bytes(const struct scrub_job *j)
{
	return (size_t)(j->piece.to - j->piece.from);
}

/* Whether the piece is the first one behind what was forgotten. */
static bool
is_first(const struct scrub_job *j)
{
	return j->parts.begin.index > 1 &&
	       j->piece.from == j->parts.begin.offset;
}

static enum rk_code
write_text(struct scrub_job *j, struct rk_error *err)
{
	size_t len = piece_bytes(j), at;
	enum rk_code rc = RK_OK;
	struct slice run;

	for (at = 0; at < len && !rc; at += run.len + 1) {
		run.data = j->text + at;
		run.len = strnlen((const char *)run.data, len - at);
		rc = history_repair(&j->parts, run, j->piece.from + at, err);
	}
	/* Only this sync gets the error, not that of a snapshot. */
	*j->is_lost |= rc == RK_FAILED;
	return rc;
}

/* An older snapshot has a file of its own if the newer one was received, or the
 * directory is a copy. */
static void
read_older(struct scrub_job *j, const char *dir)
{
	struct snapshot_header *headers = nullptr;
	struct history_files parts = {};
	uint8_t *copy = mem_alloc(piece_bytes(j), 1);
	struct rk_error ignored;
	size_t count = 0;

	if (snapshot_list(dir, &headers, &count, &ignored) == RK_OK &&
	    count != 0 &&
	    snapshot_open(dir, &headers[count - 1], FILE_READ, &parts,
			  &ignored) == RK_OK) {
		parts_salvage(&parts, copy, piece_bytes(j), j->piece.from);
		if (memcmp(copy, j->own, piece_bytes(j)) != 0)
			j->older = copy;
	}
	if (j->older == nullptr)
		mem_free(copy);
	parts_close(&parts);
	snapshot_list_free(headers, count);
}

/* The piece fails its checksum: read what is left of it. The piece is intact if
 * only the checksum of the forgotten lines before it is wrong. */
static void
salvage(struct scrub_job *j, const char *dir)
{
	uint32_t before;

	j->own = mem_alloc(piece_bytes(j), 1);
	parts_salvage(&j->parts, j->own, piece_bytes(j), j->piece.from);
	if (is_first(j) && !j->is_retry &&
	    snapshot_sum_forgotten(&j->parts, &before) &&
	    before != j->piece.before &&
	    crc32c(before, j->own, piece_bytes(j)) == j->piece.crc32c) {
		j->piece.before = before;
		j->is_intact = true;
	} else {
		read_older(j, dir);
	}
}

static enum rk_code
run_scrub(void *job, const char *dir, struct rk_error *err)
{
	struct scrub_job *j = job;
	uint64_t start_us = clock_now_us();

	if (j->text != nullptr && write_text(j, err))
		return err->code;
	/* All at once: a page that two pieces share would stay. */
	history_drop(&j->parts, j->piece.from, j->unread);
	j->is_intact = history_read_back(&j->parts, &j->piece, j->timed,
					 j->drops, &j->times, &j->read);
	if (!j->is_intact && j->text == nullptr)
		salvage(j, dir);
	if (j->is_intact && is_first(j) &&
	    j->piece.before != j->parts.begin.crc32c)
		snapshot_amend_all(dir, j->piece.from, j->piece.before);
	j->took_us = clock_now_us() - start_us;
	return RK_OK;
}

/* ---- pieces that could not be repaired ---- */

/* Where the block with this byte is in s->lost, or would be. */
static size_t
find_lost(const struct scrub *s, uint64_t offset, bool *is_there)
{
	size_t i = 0;

	while (i < s->lost_count && s->lost[i].from < sums_block(offset))
		i++;
	*is_there =
		i < s->lost_count && s->lost[i].from < sums_block_end(offset);
	return i;
}

static void
describe(char *text, size_t size, const struct lost *first,
	 const struct lost *last)
{
	snprintf(text, size,
		 "the history is damaged between bytes %" PRIu64 " and %" PRIu64
		 " (entries %" PRIu64 " to %" PRIu64
		 "), and no other member gives these entries",
		 first->from, last->to, first->first, last->last);
}

/* The next piece is retried at once: the same source may have it. */
static void
drop_lost(struct scrub *s, size_t i)
{
	s->lost_count--;
	s->lost_version++;
	memmove(s->lost + i, s->lost + i + 1,
		(s->lost_count - i) * sizeof *s->lost);
	s->lost_at = i;
	s->lacks_space &= s->lost_count > 0;
	s->retry_ms = s->pause_ms = 0;
	if (s->lost_count != 0)
		describe(s->trouble, sizeof s->trouble, s->lost,
			 &s->lost[s->lost_count - 1]);
}

static void
end_rebuild(struct scrub *s)
{
	rebuild_free(s->rebuild);
	s->rebuild = nullptr;
}

/* Continue with the other pieces, and retry this one later. */
static void
give_up(struct node *n)
{
	struct history *h = machine_history(n->machine);
	struct scrub *s = n->scrub;
	struct lost lost = {.from = s->piece.from, .to = s->piece.to};
	char text[sizeof s->trouble];
	bool is_there;
	size_t i = find_lost(s, lost.from, &is_there);

	rebuild_entries(s->rebuild, &lost.first, &lost.last);
	lost.silent = rebuild_silent(s->rebuild);
	end_rebuild(s);
	history_note_read(h, &s->piece, SUMS_ANY_TIME);
	if (i != 0 && s->lost[i - 1].first > lost.first)
		lost.first = s->lost[i - 1].first;
	if (!is_there) {
		s->lost_version++;
		s->lost = mem_grow(s->lost, &s->lost_cap, s->lost_count + 1,
				   sizeof lost);
		memmove(s->lost + i + 1, s->lost + i,
			(s->lost_count++ - i) * sizeof lost);
		describe(text, sizeof text, &lost, &lost);
		trace_line(n->trace, TRACE_ERROR, "%s: %s", history_path(h),
			   text);
	}
	s->lost[i] = lost;
	/* In a long hole, only the last pieces can tell where it ends. */
	for (i = s->lost_count - 1; i > 0; i--) {
		if (s->lost[i - 1].last > s->lost[i].last)
			s->lost[i - 1].last = s->lost[i].last;
	}
	describe(s->trouble, sizeof s->trouble, s->lost,
		 &s->lost[s->lost_count - 1]);
	if (is_there || s->lost_count == 1) {
		s->pause_ms = s->pause_ms != 0 ? 2 * s->pause_ms : RETRY_MIN_MS;
		if (s->pause_ms > RETRY_MAX_MS)
			s->pause_ms = RETRY_MAX_MS;
		s->retry_ms = n->now_ms + s->pause_ms;
	}
}

/* ---- reading ---- */

/* Whether the piece begins in the forgotten part of the history. */
static bool
is_forgotten(const struct node *n, const struct piece *p)
{
	return p->from < history_beginning(machine_history(n->machine))->offset;
}

/* The piece is intact. */
static void
note_intact(struct node *n, const struct scrub_job *j)
{
	struct history *h = machine_history(n->machine);
	struct scrub *s = n->scrub;
	uint64_t rest_ms =
		clock_ms_up((s->is_awaited ? RESTS_SHORT : RESTS) * j->took_us);
	uint64_t unread = history_to_read(h);
	bool is_there;
	size_t i = find_lost(s, j->piece.from, &is_there);

	if (is_first(j) && j->piece.before != j->parts.begin.crc32c) {
		history_correct_beginning(h, j->piece.before);
		trace_line(n->trace, TRACE_WARNING,
			   "the checksum of the entries before %" PRIu64
			   " was wrong: the entries behind them are whole",
			   history_first(h));
	}
	if (j->text != nullptr) {
		s->mended++;
		trace_line(n->trace, TRACE_WARNING,
			   "%s: was damaged between bytes %" PRIu64
			   " and %" PRIu64 ", and is mended",
			   history_path(h), j->piece.from, j->piece.to);
	}
	end_rebuild(s);
	if (is_there)
		drop_lost(s, i);
	history_note_read(h, &j->piece, j->times);
	history_learn(h, j->piece.from,
		      (struct slice){j->read.data, j->read.len});
	s->rest_ms =
		n->now_ms + (rest_ms < REST_MAX_MS ? rest_ms : REST_MAX_MS);
	if (unread != 0 && history_to_read(h) == 0)
		trace_line(n->trace, TRACE_DEBUG,
			   "read %" PRIu64 " bytes of the history back",
			   unread);
}

static void
done_scrub(struct node *n, void *job, struct rk_error *err)
{
	struct scrub_job *j = job;
	struct scrub *s = n->scrub;

	s->is_busy = s->writes = false;
	if (n->ending.is_closing) {
		; /* The result is not needed. */
	} else if (err->code == RK_FAILED) {
		/* Another state machine may have the same file. */
		node_fail(n, err);
	} else if (j->generation != s->generation ||
		   is_forgotten(n, &j->piece)) {
		/* The history was replaced, or cut at its beginning. */
		end_rebuild(s);
	} else if (j->is_intact) {
		note_intact(n, j);
	} else if (j->text != nullptr) {
		/* The disk is full, or has lost the write: retry later. */
		s->lacks_space |= err->code == RK_REJECTED;
		give_up(n);
	} else {
		history_invalidate_times(machine_history(n->machine),
					 &j->piece);
		s->piece = j->piece;
		s->rebuild = rebuild_new(n, &j->piece, j->own, j->older);
		j->own = j->older = nullptr;
	}
	mem_discard(j->read.data,
		    j->read.len); /* The next may be hours away. */
	bytes_close(&j->read);
	mem_free(j->text);
	mem_free(j->own);
	mem_free(j->older);
	parts_close(&j->parts);
}

/* Write `text`, unless it is null, and then read the piece. Takes ownership of
 * `text`. False if too many files are open. */
static bool
submit(struct node *n, const struct piece *p, uint8_t *text)
{
	const struct history *h = machine_history(n->machine);
	struct scrub *s = n->scrub;
	struct scrub_job j = {.generation = s->generation,
			      .is_lost = &n->writeback.is_lost,
			      .piece = *p,
			      .text = text};

	if (history_is_unread(h) && p->from == history_beginning(h)->offset)
		j.unread = history_to_read(h);
	if (!history_copy_parts(h, p->from, j.unread > p->to ? j.unread : p->to,
				&j.parts)) {
		mem_free(text);
		return false;
	}
	j.timed = history_has_times(h) ? 0 : history_written(h);
	/* Not if it is only read for its times. */
	j.drops = j.timed == 0 || history_is_unread(h) || text != nullptr;
	find_lost(s, p->from, &j.is_retry);
	s->is_busy = true;
	s->writes = text != nullptr;
	node_submit(n, run_scrub, done_scrub, &j, sizeof j);
	return true;
}

/* Read the piece that has the byte at `offset`. Returns as submit(). */
static bool
read_at(struct node *n, uint64_t offset)
{
	struct piece p = history_piece(machine_history(n->machine), offset);

	return submit(n, &p, nullptr);
}

/* The time from one piece to the next. */
static uint64_t
pace_ms(const struct node *n)
{
	uint64_t bytes = history_bytes(machine_history(n->machine));

	return n->settings.scrub_ms / (sums_blocks(bytes) + 1) + 1;
}

/* Read the piece after the last one; at the end, start again. */
static void
read_next(struct node *n)
{
	const struct history *h = machine_history(n->machine);
	uint64_t begin = history_beginning(h)->offset;
	uint64_t end = history_written(h);
	struct scrub *s = n->scrub;
	uint64_t at = s->last;

	s->next_ms = n->now_ms + pace_ms(n);
	if (at >= end || at <= begin || sums_block(at) != at)
		at = begin;
	if (at >= end) /* All that is kept may be in memory. */
		return;
	if (read_at(n, at))
		s->last = history_piece(h, at).to;
	else
		s->next_ms = n->now_ms + RETRY_MAX_MS;
}

/* A reader has found damage at `offset`, and waits for the repair. If that
 * fails, it is retried with the other lost pieces, or when the next reader
 * finds the damage. */
static void
read_damaged(struct node *n, uint64_t offset)
{
	struct history *h = machine_history(n->machine);
	bool is_lost;

	history_clear_damage(h);
	find_lost(n->scrub, offset, &is_lost);
	if (!is_lost && offset >= history_beginning(h)->offset &&
	    offset < history_written(h))
		(void)read_at(n, offset);
}

/* The file may have been repaired by hand, or another member may be back. */
static void
read_lost(struct node *n)
{
	const struct history *h = machine_history(n->machine);
	struct scrub *s = n->scrub;
	size_t i = s->lost_at % s->lost_count;
	uint64_t at = history_beginning(h)->offset;

	s->lost_at = i + 1;
	s->retry_ms = n->now_ms + s->pause_ms + RETRY_MIN_MS;
	if (at < s->lost[i].from)
		at = s->lost[i].from;
	if (at < s->lost[i].to && at < history_written(h))
		(void)read_at(n, at);
	else
		drop_lost(s, i);
}

/* ---- repairing ---- */

/* Write the bytes that were found, or ask the next member for them. */
static void
repair(struct node *n)
{
	struct scrub *s = n->scrub;
	struct piece piece;
	uint8_t *text;

	if (is_forgotten(n, &s->piece))
		end_rebuild(s);
	else if (rebuild_step(s->rebuild, &piece, &text) &&
		 (text == nullptr || !submit(n, &piece, text)))
		give_up(n);
}

/* ---- the interface ---- */

/* Whether the next step may begin. While a snapshot is installed,
 * snapshots/installs.c reads the history. */
static bool
is_idle(const struct node *n)
{
	const struct scrub *s = n->scrub;

	return !s->is_busy &&
	       !(s->rebuild != nullptr && rebuild_is_waiting(s->rebuild)) &&
	       !n->apply.is_paused && !n->ending.fatal.code &&
	       !n->ending.retired.code;
}

void
scrub_tick(struct node *n)
{
	const struct history *h = machine_history(n->machine);
	struct scrub *s = n->scrub;
	uint64_t damaged;

	if (!is_idle(n))
		return;
	if (s->rebuild != nullptr) {
		repair(n);
		return;
	}
	/* Readers may keep finding the same damage; that must delay nothing. */
	if (s->lost_count != 0 && n->now_ms >= s->retry_ms) {
		read_lost(n);
		return;
	}
	if (history_is_damaged(h, &damaged))
		read_damaged(n, damaged);
	if (!is_idle(n))
		return;
	if (history_to_read(h) != 0) {
		if (n->now_ms >= s->rest_ms && !read_at(n, history_read_to(h)))
			s->rest_ms = n->now_ms + REST_MAX_MS;
	} else if (n->settings.scrub_ms != 0 && s->next_ms == 0) {
		s->next_ms = n->now_ms + pace_ms(n);
	} else if (n->settings.scrub_ms != 0 && n->now_ms >= s->next_ms) {
		read_next(n);
	}
}

uint64_t
scrub_deadline_ms(const struct node *n)
{
	const struct history *h = machine_history(n->machine);
	const struct scrub *s = n->scrub;
	uint64_t at = n->settings.scrub_ms != 0 ? s->next_ms : 0;
	uint64_t damaged;

	if (!is_idle(n))
		return 0;
	if (s->rebuild != nullptr || history_is_damaged(h, &damaged) ||
	    (s->lost_count != 0 && s->retry_ms <= n->now_ms))
		return n->now_ms;
	if (history_to_read(h) != 0)
		at = s->rest_ms > n->now_ms ? s->rest_ms : n->now_ms;
	return s->lost_count != 0 && (at == 0 || s->retry_ms < at) ? s->retry_ms
								   : at;
}

void
scrub_restart(struct node *n)
{
	struct scrub *s = n->scrub;

	s->generation++;
	if (s->rebuild != nullptr)
		history_note_damage(machine_history(n->machine), s->piece.from);
	end_rebuild(s);
	s->retry_ms = s->pause_ms = 0;
}

/* Whether the log has entries of a piece that is lost, and its repair has not
 * failed often yet: the disk may only have been unable to read the log. */
static bool
may_need_log(const struct node *n)
{
	const struct scrub *s = n->scrub;
	struct core_status log;

	if (s->lost_count == 0 || s->pause_ms == RETRY_MAX_MS)
		return false;
	core_status(n->core, &log);
	return s->lost[s->lost_count - 1].last >= log.first;
}

bool
scrub_release_log(struct node *n)
{
	const struct history *h = machine_history(n->machine);
	struct scrub *s = n->scrub;
	uint64_t ignored;

	s->is_awaited = history_is_unread(h);
	return !s->is_awaited && !s->is_busy && s->rebuild == nullptr &&
	       !s->lacks_space && !history_is_damaged(h, &ignored) &&
	       !may_need_log(n);
}

bool
scrub_lacks_space(const struct node *n)
{
	return n->scrub->lacks_space;
}

bool
scrub_is_writing(const struct node *n)
{
	return n->scrub->writes;
}

const char *
scrub_trouble(const struct node *n)
{
	return n->scrub->lost_count != 0 ? n->scrub->trouble : nullptr;
}

bool
scrub_has_given_up(const struct node *n)
{
	const struct scrub *s = n->scrub;

	return s->lost_count != 0 &&
	       s->lost[s->lost_count - 1].from >=
		       history_beginning(machine_history(n->machine))->offset;
}

const struct lost *
scrub_lost(const struct node *n, size_t *count)
{
	*count = n->scrub->lost_count;
	return n->scrub->lost;
}

const struct lost *
scrub_lost_at(const struct node *n, rk_index index)
{
	const struct scrub *s = n->scrub;
	size_t i = s->lost_count;

	while (i-- > 0) {
		if (s->lost[i].first <= index && index <= s->lost[i].last)
			return &s->lost[i];
	}
	return nullptr;
}

uint64_t
scrub_lost_version(const struct node *n)
{
	return n->scrub->lost_version;
}

uint64_t
scrub_repaired(const struct node *n)
{
	return n->scrub->mended;
}
