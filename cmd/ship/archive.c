/* archive.c - read compressed files at any offset, and in turns. */

#include "ship/archive.h"

#include <assert.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "shared/cmd.h"
#include "ship/logfile.h"

/* The most that one step decompresses. An archive is small as long as it has
 * taken only a few steps: it is neither paused nor remembered. */
#define STEP_BYTES  65536
#define SMALL_STEPS 8

/* The time of a turn for large archives. */
#define TURN_MS 100

/* A decoder may take tens of megabytes, so only so many are kept. Any further
 * archive keeps its decoder only until another one is begun. It is never
 * paused, as it would lose its progress. */
#define KEPT_MOST 8

/* The time between two sweeps. */
#define SWEEP_MS 30000

/* Bytes that a pass has asked for. */
struct excerpt {
	int64_t at;
	size_t len;
	char *bytes;
};

/* A decoder with its latest output. */
struct cursor {
	struct decoder *decoder; /* Null: it has reached the end. */
	int64_t at;              /* The bytes that it has returned. */
	bool is_kept;
	/* The byte at offset i is at i % ARCHIVE_HISTORY_BYTES. */
	char *history;
	size_t history_cap;
};

struct archive {
	struct stamp stamp;
	uint64_t device;
	int64_t ctime_ns;
	enum packing packing;
	bool is_used; /* Since the last sweep. */
	uint64_t step_count;

	int64_t nul_count; /* At least so many NULs begin the data. */
	bool has_head;     /* No more do, and an excerpt has the head. */
	int64_t end;       /* Of the data that can be had; -1: not known yet. */
	bool is_damaged, has_rest; /* At `end`. */
	struct excerpt *excerpts;
	size_t excerpt_count, excerpt_cap;
	struct cursor *cursor; /* Null: there is none. */
};

/* One call of a public function. */
struct job {
	struct archives *all;
	struct archive *a;
	int fd;
};

/* ---- the set ---- */

static void
drop_cursor(struct archive *a)
{
	if (a->cursor == nullptr)
		return;
	decoder_free(a->cursor->decoder);
	mem_free(a->cursor->history);
	mem_free(a->cursor);
	a->cursor = nullptr;
}

static void
remove_at(struct archives *all, size_t i)
{
	struct archive *const a = all->items[i];

	drop_cursor(a);
	while (a->excerpt_count > 0)
		mem_free(a->excerpts[--a->excerpt_count].bytes);
	mem_free(a->excerpts);
	mem_free(a);
	all->items[i] = all->items[--all->count];
}

void
archives_close(struct archives *all)
{
	while (all->count > 0)
		remove_at(all, 0);
	mem_free(all->items);
	*all = (struct archives){};
}

void
archives_begin_turn(struct archives *all)
{
	all->spent_ms = 0;
}

void
archives_sweep(struct archives *all)
{
	size_t i;

	if (clock_now_ms() < all->swept_ms + SWEEP_MS)
		return;
	all->swept_ms = clock_now_ms();
	for (i = all->count; i-- > 0;) {
		if (all->items[i]->is_used)
			all->items[i]->is_used = false;
		else
			remove_at(all, i);
	}
}

/* Null: nothing is known of the file as it is now. The ctime tells of a change
 * that has kept the size and the mtime. */
static struct archive *
find_or_forget(const struct file *f)
{
	size_t i;

	for (i = 0; i < f->archives->count; i++) {
		struct archive *const a = f->archives->items[i];

		if (a->device != f->device ||
		    !logfile_is_same(&a->stamp, &f->stamp))
			continue;
		if (a->ctime_ns == f->ctime_ns &&
		    memcmp(&a->stamp, &f->stamp, sizeof a->stamp) == 0)
			return a;
		remove_at(f->archives, i);
		break;
	}
	return nullptr;
}

/* Returns the room for the bytes. */
static char *
new_excerpt(struct archive *a, int64_t at, size_t len)
{
	a->excerpts = mem_grow(a->excerpts, &a->excerpt_cap,
			       a->excerpt_count + 1, sizeof *a->excerpts);
	a->excerpts[a->excerpt_count] =
		(struct excerpt){at, len, mem_alloc(len, 1)};
	return a->excerpts[a->excerpt_count++].bytes;
}

/* Remember the head of `f`, if it is loaded. Each pass loads it anew, which
 * must not rewind the cursor. */
static void
keep_head(struct archive *a, const struct file *f)
{
	if (a->has_head || f->head_len == 0)
		return;
	memcpy(new_excerpt(a, f->nul_bytes, f->head_len), f->head, f->head_len);
	a->nul_count = f->nul_bytes;
	a->has_head = true;
}

static struct job
begin_job(const struct file *f, int fd)
{
	struct archives *const all = f->archives;
	struct archive *a = find_or_forget(f);

	if (a == nullptr) {
		a = mem_alloc(1, sizeof *a);
		*a = (struct archive){.stamp = f->stamp,
				      .device = f->device,
				      .ctime_ns = f->ctime_ns,
				      .packing = f->packing,
				      .end = -1};
		all->items = mem_grow(all->items, &all->cap, all->count + 1,
				      sizeof *all->items);
		all->items[all->count++] = a;
	}
	keep_head(a, f);
	a->is_used = true;
	return (struct job){all, a, fd};
}

static bool
is_small(const struct archive *a)
{
	return a->step_count < SMALL_STEPS;
}

/* Returns `error`. A small archive was added by this job, so it is the last. */
static int
end_job(const struct job *j, int error)
{
	if (is_small(j->a))
		remove_at(j->all, j->all->count - 1);
	else if (j->a->cursor != nullptr && j->a->cursor->decoder == nullptr)
		drop_cursor(j->a);
	return error;
}

/* ---- the cursor ---- */

/* Give the archive a new cursor, at its beginning. */
static void
rewind_cursor(const struct job *j)
{
	struct cursor *const c = mem_alloc(1, sizeof *c);
	size_t kept_count = 0, i;

	drop_cursor(j->a);
	for (i = 0; i < j->all->count; i++) {
		struct archive *const other = j->all->items[i];

		if (other->cursor != nullptr && other->cursor->is_kept)
			kept_count++;
		else
			drop_cursor(other);
	}
	c->decoder = decoder_new(j->a->packing);
	c->is_kept = kept_count < KEPT_MOST;
	j->a->cursor = c;
}

static bool
has_passed(const struct cursor *c, int64_t at)
{
	return at < c->at - ARCHIVE_HISTORY_BYTES;
}

static void
copy_history(const struct cursor *c, int64_t at, char *to, size_t len)
{
	const size_t from = (size_t)(at % ARCHIVE_HISTORY_BYTES);
	const size_t room = ARCHIVE_HISTORY_BYTES - from;
	const size_t first = len < room ? len : room;

	assert(!has_passed(c, at));
	assert(at + (int64_t)len <= c->at);
	memcpy(to, c->history + from, first);
	memcpy(to + first, c->history, len - first);
}

/* Remember the bytes [from, to), as far as the history has them. */
static void
add_excerpt(struct archive *a, int64_t from, int64_t to)
{
	from = from > 0 ? from : 0;
	to = to < a->cursor->at ? to : a->cursor->at;
	if (from < to && !has_passed(a->cursor, from))
		copy_history(a->cursor, from,
			     new_excerpt(a, from, (size_t)(to - from)),
			     (size_t)(to - from));
}

/* The decoder has returned its last bytes. Files are compared by those. */
static void
note_end(struct archive *a, enum decoder_status status)
{
	struct cursor *const c = a->cursor;

	if (a->end < 0)
		add_excerpt(a, c->at - 2 * FILE_WINDOW, c->at);
	a->end = c->at;
	a->is_damaged = status == DECODER_FAILED;
	a->has_rest = status == DECODER_REST;
	decoder_free(c->decoder);
	c->decoder = nullptr;
}

/* Decompress a little, but nothing beyond `goal`. Returns an errno, or 0. */
static int
step(const struct job *j, int64_t goal)
{
	struct cursor *const c = j->a->cursor;
	const size_t from = (size_t)(c->at % ARCHIVE_HISTORY_BYTES);
	const uint64_t began_ms = clock_now_ms();
	size_t len = STEP_BYTES - from % STEP_BYTES;
	enum decoder_status status;
	int error;

	if (goal - c->at < (int64_t)len)
		len = (size_t)(goal - c->at);
	if (c->history_cap < from + len) {
		c->history_cap = from + len <= STEP_BYTES
					 ? STEP_BYTES
					 : ARCHIVE_HISTORY_BYTES;
		c->history = mem_resize(c->history, c->history_cap, 1);
	}
	status = decoder_read(c->decoder, j->fd, c->history + from, &len);
	error = status == DECODER_FAILED ? errno : 0;
	c->at += (int64_t)len;
	if (!is_small(j->a))
		j->all->spent_ms += clock_now_ms() - began_ms;
	j->a->step_count++;
	/* Only damage is final: a lack of memory or a read error may pass. */
	if (error != 0 && error != EBADMSG) {
		drop_cursor(j->a);
		return error;
	}
	if (status != DECODER_MORE)
		note_end(j->a, status);
	return 0;
}

static bool
must_pause(const struct job *j)
{
	return j->all->takes_turns && j->all->spent_ms >= TURN_MS &&
	       j->a->cursor->is_kept && !is_small(j->a);
}

/* Get the bytes [from, to) into the history, or those before the end. */
static int
reach(const struct job *j, int64_t from, int64_t to)
{
	int error = 0;

	if (j->a->cursor == nullptr || has_passed(j->a->cursor, from))
		rewind_cursor(j);
	while (error == 0 && j->a->cursor->at < to &&
	       j->a->cursor->decoder != nullptr)
		error = must_pause(j) ? ARCHIVE_PAUSED : step(j, to);
	j->all->pause_count += error == ARCHIVE_PAUSED;
	return error;
}

/* ---- reading ---- */

/* How many of the `len` bytes at `at` exist, as far as that is known. */
static size_t
clip(const struct archive *a, int64_t at, size_t len)
{
	if (a->end < 0 || at + (int64_t)len <= a->end)
		return len;
	return at < a->end ? (size_t)(a->end - at) : 0;
}

/* Copy the bytes if that needs no decoder. */
static bool
recall(const struct archive *a, int64_t at, char *to, size_t len)
{
	const int64_t end = at + (int64_t)len;
	size_t i;

	if (len == 0)
		return true;
	for (i = 0; i < a->excerpt_count; i++) {
		const struct excerpt *const e = &a->excerpts[i];

		if (at >= e->at && end <= e->at + (int64_t)e->len) {
			memcpy(to, e->bytes + (at - e->at), len);
			return true;
		}
	}
	if (a->cursor == nullptr || has_passed(a->cursor, at) ||
	    end > a->cursor->at)
		return false;
	copy_history(a->cursor, at, to, len);
	return true;
}

/* As archive_read(), for a few bytes. Unless `margin` is 0, an excerpt is made
 * of bytes that had to be decompressed, with so many more on each side. */
static int
fetch(const struct job *j, int64_t at, char *to, size_t *len, int64_t margin)
{
	const size_t wanted = *len;
	const int64_t end = at + (int64_t)wanted;
	int error;

	assert(wanted + (size_t)margin <= ARCHIVE_HISTORY_BYTES);
	*len = 0;
	if (!recall(j->a, at, to, clip(j->a, at, wanted))) {
		error = reach(j, at, end + margin);
		if (error != 0)
			return error;
		if (margin > 0)
			add_excerpt(j->a, at - margin, end + margin);
		(void)recall(j->a, at, to, clip(j->a, at, wanted));
	}
	if (j->a->is_damaged && end > j->a->end)
		return EBADMSG;
	*len = clip(j->a, at, wanted);
	return 0;
}

int
archive_read(const struct file *f, int fd, int64_t at, char *to, size_t *len)
{
	const struct job j = begin_job(f, fd);
	const size_t wanted = *len;
	size_t part;
	int error;

	*len = 0;
	do {
		part = wanted - *len < STEP_BYTES ? wanted - *len : STEP_BYTES;
		error = fetch(&j, at + (int64_t)*len, to + *len, &part, 0);
		*len += part;
	} while (part == STEP_BYTES);
	return end_job(&j, error);
}

int
archive_peek(const struct file *f, int fd, int64_t at, char *to, size_t *len)
{
	const struct job j = begin_job(f, fd);

	return end_job(&j, fetch(&j, at, to, len, FILE_WINDOW));
}

/* Advance `nul_count` to the first other byte. */
static int
find_head(const struct job *j)
{
	struct archive *const a = j->a;
	char window[FILE_WINDOW];
	size_t len, i;
	int error;

	do {
		len = sizeof window;
		error = fetch(j, a->nul_count, window, &len, 0);
		for (i = 0; i < len && window[i] == '\0'; i++)
			a->nul_count++;
	} while (i == sizeof window);
	return error;
}

int
archive_load(struct file *f, int fd)
{
	const struct job j = begin_job(f, fd);
	struct archive *const a = j.a;
	int error = a->has_head ? 0 : find_head(&j);

	if (error != 0)
		return end_job(&j, error);
	/* A single NUL is less than a line that was truncated. */
	f->nul_bytes = a->nul_count > 1 ? a->nul_count : 0;
	f->head_len = FILE_WINDOW;
	error = fetch(&j, f->nul_bytes, f->head, &f->head_len, 0);
	keep_head(a, f);
	return end_job(&j, error);
}

int
archive_measure(struct file *f, int fd)
{
	const struct job j = begin_job(f, fd);
	int error = j.a->end < 0 ? reach(&j, INT64_MAX, INT64_MAX) : 0;

	if (error == 0 && j.a->is_damaged)
		error = EBADMSG;
	if (error == 0) {
		f->length = j.a->end - f->nul_bytes;
		f->has_rest = j.a->has_rest;
	}
	return end_job(&j, error);
}

void
archive_finish(const struct file *f)
{
	struct archive *const a = find_or_forget(f);

	if (a != nullptr)
		drop_cursor(a);
}
