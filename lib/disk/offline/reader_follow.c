/* reader_follow.c - read the entries of a data directory as its member applies
 * them.
 *
 * Applied entries are committed, and reach the history within tens of
 * milliseconds. So the log is read only at the beginning, and after a failure.
 * At startup the member truncates or replaces the history, and then rewrites
 * the same lines. So entries are found by their indexes. */

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "base/error.h"
#include "disk/offline/reader.h"
#include "disk/store/history_files.h"
#include "entry/author_pattern.h"
#include "entry/key.h"
#include "raftkit_authors.h"

/* The interval for polling the size of the history. inotify would miss another
 * machine's writes to a network file system. */
#define POLL_MS 100

#define NOWHERE INT64_MIN

struct watcher {
	struct reader *r;
	char incarnation[STORE_ID_TEXT];
	struct rk_read what; /* The entries still to be read. */
	struct rk_key_read keys;
	const char *by;
	uint64_t size;       /* Of the history, when it was last read. */
	struct log_end seen; /* The last entry seen. */
	int64_t failed_at;   /* what.from when reading failed, or NOWHERE. */
	bool is_stopped;     /* `entry` returned false. */
	bool (*entry)(void *user, const struct rk_entry *entry);
	void *user;
};

static bool
deliver(void *user, const struct rk_entry *entry)
{
	struct watcher *f = user;

	f->what.from = (int64_t)entry->index + 1;
	f->what.last = 0;
	f->is_stopped = !f->entry(f->user, entry);
	return !f->is_stopped;
}

/* Find the term of an existing entry. */
static enum rk_code
find_term(const struct reader *r, rk_index index, rk_term *term,
	  struct rk_error *err)
{
	struct reader_cursor c = {.reader = r, .from = index};
	enum rk_code rc = reader_next(&c, err);

	*term = c.line.term;
	archive_cursor_close(&c.archive);
	return reader_check_unmoved(r, r->first, rc, err);
}

/* If the directory was restored from an older copy and the member continued
 * from there, its new entries have a newer term. */
static enum rk_code
check_seen(const struct watcher *f, struct rk_error *err)
{
	rk_term term;

	if (f->seen.index < f->r->first)
		return RK_OK; /* Nothing was seen, or it is forgotten. */
	if (find_term(f->r, f->seen.index, &term, err))
		return err->code;
	if (term == f->seen.term)
		return RK_OK;
	error_set(err, RK_CORRUPT,
		  "%s: entry %" PRIu64 " was replaced after it was read",
		  f->r->source.path, f->seen.index);
	return error_hint(err,
			  "was the directory restored from an older copy?");
}

/* Read the newly committed entries. */
static enum rk_code
read_new(struct watcher *f, struct rk_error *err)
{
	const struct rk_read what = f->what;
	struct reader *r = f->r;
	rk_term term;

	if (r->last > r->committed)
		r->last = r->committed;
	if (r->last < f->seen.index)
		return RK_OK; /* The member is rewriting these lines. */
	r->checks_all = true; /* open_all() handles failures. */
	if (check_seen(f, err) ||
	    rk_reader_read_by(reader_handle(r), &what, &f->keys, f->by, deliver,
			      f, err))
		return err->code;
	f->what.last = 0;
	if (f->what.from <= (int64_t)r->last)
		f->what.from = (int64_t)r->last + 1;
	if (r->last == f->seen.index)
		return RK_OK;
	if (find_term(r, r->last, &term, err))
		return err->code;
	f->seen = (struct log_end){.index = r->last, .term = term};
	return RK_OK;
}

/* Check that the directory exists and belongs to the same member. */
static enum rk_code
check_identity(const struct watcher *f, struct rk_error *err)
{
	struct identity now;
	enum rk_code rc = identity_read(f->r->source.path, &now, err);

	if (rc == RK_ABSENT)
		return error_set(err, rc, "%s: the data directory was removed",
				 f->r->source.path);
	if (rc || strcmp(now.incarnation, f->incarnation) == 0)
		return rc;
	return error_set(err, RK_DENIED,
			 "%s: replaced by another data directory, of member "
			 "%" PRIu64 " of cluster %s",
			 f->r->source.path, now.node, now.cluster);
}

static enum rk_code
open_history(struct watcher *f, struct rk_error *err)
{
	struct reader *r = f->r;
	enum rk_code rc;

	r->tail.len = 0;
	rc = source_open_history(&r->source, err);
	r->first = r->source.archive.first;
	r->last = r->source.archive.last;
	r->committed = r->last;
	return rc;
}

/* Reopen everything, including the log. */
static enum rk_code
open_all(struct watcher *f, struct rk_error *err)
{
	struct reader old = *f->r;
	struct reader *r;

	if (check_identity(f, err) ||
	    reader_open(old.source.path, true, &r, err))
		return err->code;
	*f->r = *r;
	*r = old;
	rk_reader_close(reader_handle(r));
	return RK_OK;
}

/* Read new entries if the history has changed, or if the last read failed. */
static enum rk_code
poll_history(struct watcher *f, struct rk_error *err)
{
	bool has_failed = f->failed_at != NOWHERE;
	uint64_t size = UINT64_MAX;
	enum rk_code rc;

	/* Opening the file also makes a network file system revalidate it.
	 * RK_ABSENT: the member creates the file at startup. */
	rc = history_files_end(f->r->source.path, &size, err);
	if (rc && rc != RK_ABSENT)
		return rc;
	if (!has_failed && rc == RK_ABSENT)
		return check_identity(f, err);
	if (!has_failed && size == f->size)
		return RK_OK;
	/* Read the identity last, so that it is valid for the open files. */
	if ((has_failed ? open_all(f, err) : open_history(f, err)) != 0 ||
	    check_identity(f, err) || read_new(f, err))
		return err->code;
	f->size = size;
	return RK_OK;
}

/* Return `rc` if it must be reported. The member may just have truncated the
 * history, so the first failure only causes a retry. The second is reported if
 * nothing was read in between. */
static enum rk_code
retry_once(struct watcher *f, enum rk_code rc)
{
	bool is_second = f->failed_at == f->what.from;

	f->failed_at = rc ? f->what.from : NOWHERE;
	/* A retry would begin after the damaged entries. */
	return is_second || f->r->proof.bad.to != 0 ? rc : RK_OK;
}

static bool
is_done(const struct watcher *f)
{
	return f->is_stopped || (f->what.to != 0 && f->what.from > 0 &&
				 (rk_index)f->what.from > f->what.to);
}

/* Read the newest entry of each key, and select the changes after them. */
static enum rk_code
read_latest(struct watcher *f, struct rk_error *err)
{
	struct reader *r = f->r;
	struct rk_read rest = {.types = f->what.types};

	/* Entries that are not applied yet are delivered later. */
	r->last = r->last < r->committed ? r->last : r->committed;
	if (rk_reader_read_by(reader_handle(r), &rest, &f->keys, f->by, deliver,
			      f, err))
		return err->code;
	rest.from = (int64_t)r->last + 1;
	if (rest.types == 0)
		rest.types = 1U << RK_ENTRY_DATA | 1U << RK_ENTRY_DELETE;
	f->what = rest;
	f->keys = (struct rk_key_read){
		.key = f->keys.key != nullptr ? f->keys.key : "*"};
	return RK_OK;
}

enum rk_code
rk_reader_follow_by(struct rk_reader *handle, const struct rk_read *what,
		    const struct rk_key_read *keys, const char *by,
		    bool (*entry)(void *user, const struct rk_entry *entry),
		    bool (*idle)(void *user), void *user, struct rk_error *err)
{
	struct reader *r = reader_of(handle);
	const struct timespec pause = {.tv_nsec = 1000000L * POLL_MS};
	struct watcher f = {.r = r,
			    .what = *what,
			    .keys = *keys,
			    .by = by,
			    .size = UINT64_MAX,
			    .failed_at = NOWHERE,
			    .entry = entry,
			    .user = user};
	struct key_pattern ignored;
	struct rk_error why;
	enum rk_code rc;

	/* Check the patterns here, because a read that fails is retried. */
	if (source_check_history(&r->source, err) ||
	    author_pattern_check(by, err) ||
	    (keys->key != nullptr &&
	     key_pattern_read_glob(&ignored, keys->key, err)) ||
	    (keys->latest && read_latest(&f, err)))
		return err->code;
	if (f.is_stopped)
		return RK_OK;
	if (r->source.identity.node == 0)
		return error_set(err, RK_USAGE,
				 "%s: only a data directory can be followed",
				 r->source.path);
	memcpy(f.incarnation, r->source.identity.incarnation,
	       sizeof f.incarnation);
	rc = retry_once(&f, read_new(&f, &why));
	while (!rc && !is_done(&f) && idle(user)) {
		nanosleep(&pause, nullptr);
		rc = retry_once(&f, poll_history(&f, &why));
	}
	if (rc)
		*err = why;
	return rc;
}

enum rk_code
rk_reader_follow_keys(struct rk_reader *handle, const struct rk_read *what,
		      const struct rk_key_read *keys,
		      bool (*entry)(void *user, const struct rk_entry *entry),
		      bool (*idle)(void *user), void *user,
		      struct rk_error *err)
{
	return rk_reader_follow_by(handle, what, keys, nullptr, entry, idle,
				   user, err);
}

enum rk_code
rk_reader_follow(struct rk_reader *handle, const struct rk_read *what,
		 bool (*entry)(void *user, const struct rk_entry *entry),
		 bool (*idle)(void *user), void *user, struct rk_error *err)
{
	const struct rk_key_read all = {};

	return rk_reader_follow_keys(handle, what, &all, entry, idle, user,
				     err);
}
