/* diff.c - compare two replicas of a log.
 *
 * Raft guarantees that a committed entry is the same on all members forever
 * ("state machine safety" in section 3.6.3 of the Raft thesis). If two members
 * disagree, that is a serious bug; this file finds the first such entry. */

#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "disk/offline/reader.h"

static bool
same_bytes(const void *a, size_t a_len, const void *b, size_t b_len)
{
	return a_len == b_len && (a_len == 0 || memcmp(a, b, a_len) == 0);
}

/* Whether the data are the same, or erased in one of the two. */
static bool
same_data(const struct line *a, const struct line *b)
{
	if (a->type == b->type)
		return same_bytes(a->data.data, a->data.len, b->data.data,
				  b->data.len);
	return (a->type == RK_ENTRY_GONE || b->type == RK_ENTRY_GONE) &&
	       (a->type == RK_ENTRY_DATA || b->type == RK_ENTRY_DATA) &&
	       a->data.len == b->data.len;
}

/* The mark of a repeat is not compared: it is not in the log, but added when an
 * entry is read, and the two replicas may know different sessions. */
static bool
same_entry(const struct line *a, const struct line *b)
{
	return a->index == b->index && a->term == b->term &&
	       a->time_ms == b->time_ms && a->seq == b->seq &&
	       a->base64 == b->base64 && a->ttl_ms == b->ttl_ms &&
	       same_bytes(a->by.data, a->by.len, b->by.data, b->by.len) &&
	       same_bytes(a->key.data, a->key.len, b->key.data, b->key.len) &&
	       same_bytes(a->session, a->session_len, b->session,
			  b->session_len) &&
	       same_data(a, b);
}

/* Find the range of committed entries that both have. */
static enum rk_code
find_common(const struct reader *a, const struct reader *b,
	    struct rk_difference *d, struct rk_error *err)
{
	rk_index end_a = a->committed < a->last ? a->committed : a->last;
	rk_index end_b = b->committed < b->last ? b->committed : b->last;

	*d = (struct rk_difference){.first = a->first > b->first ? a->first
								 : b->first,
				    .last = end_a < end_b ? end_a : end_b};
	if (d->first <= d->last)
		return RK_OK;
	if (end_a >= a->first && end_b >= b->first)
		return error_set(
			err, RK_ABSENT,
			"nothing in common: %s ends at index %" PRIu64
			", %s begins at %" PRIu64,
			end_a < end_b ? a->source.path : b->source.path,
			d->last,
			end_a < end_b ? b->source.path : a->source.path,
			d->first);
	d->last = d->first - 1;
	return RK_OK;
}

/* Count the entries that are erased in only one replica, up to the first
 * difference. */
static enum rk_code
compare(const struct reader *a, const struct reader *b, struct rk_difference *d,
	uint64_t *only_a, uint64_t *only_b, struct rk_error *err)
{
	struct reader_cursor at_a = {.reader = a, .from = d->first};
	struct reader_cursor at_b = {.reader = b, .from = d->first};
	enum rk_code rc = RK_OK;
	rk_index i;

	for (i = d->first; !rc && d->index == 0 && i <= d->last; i++) {
		if (reader_next(&at_a, err) || reader_next(&at_b, err))
			rc = err->code;
		else if (at_a.text.len == 0 || at_b.text.len == 0)
			rc = error_set(
				err, RK_CORRUPT,
				"%s: entry %" PRIu64 " is missing",
				(at_a.text.len == 0 ? a : b)->source.path, i);
		else if (!same_entry(&at_a.line, &at_b.line))
			d->index = i;
		else if (at_a.line.type != at_b.line.type)
			++*(at_a.line.type == RK_ENTRY_GONE ? only_a : only_b);
	}
	archive_cursor_close(&at_a.archive);
	archive_cursor_close(&at_b.archive);
	rc = reader_check_unmoved(a, a->first, rc, err);
	return reader_check_unmoved(b, b->first, rc, err);
}

static enum rk_code
check_clusters(const struct reader *a, const struct reader *b,
	       struct rk_error *err)
{
	const struct identity *own = &a->source.identity;
	const struct identity *other = &b->source.identity;

	if (own->node == 0 || other->node == 0 ||
	    strcmp(own->cluster, other->cluster) == 0)
		return RK_OK;
	return error_set(
		err, RK_DENIED, "%s belongs to cluster %s, %s to cluster %s",
		a->source.path, own->cluster, b->source.path, other->cluster);
}

enum rk_code
rk_diff_erased(const char *path_a, const char *path_b, struct rk_difference *d,
	       uint64_t *only_a, uint64_t *only_b, struct rk_error *err)
{
	struct reader *a = nullptr, *b = nullptr;
	struct rk_error own; /* Also set by a step that is retried. */
	enum rk_code rc = RK_OK;

	*only_a = *only_b = 0;
	if (reader_open(path_a, false, &a, &own) ||
	    reader_open(path_b, false, &b, &own) ||
	    check_clusters(a, b, &own) || find_common(a, b, d, &own) ||
	    compare(a, b, d, only_a, only_b, &own)) {
		*err = own;
		rc = err->code;
	} else if (d->index == 0 && (a->damage.code || b->damage.code)) {
		*err = a->damage.code ? a->damage : b->damage;
		rc = err->code;
	}
	rk_reader_close(reader_handle(a));
	rk_reader_close(reader_handle(b));
	return rc;
}

enum rk_code
rk_diff(const char *path_a, const char *path_b, struct rk_difference *d,
	struct rk_error *err)
{
	uint64_t only_a, only_b;

	return rk_diff_erased(path_a, path_b, d, &only_a, &only_b, err);
}
