/* diff.c - compare two replicas of a log.
 *
 * Raft guarantees that a committed entry is the same on all members forever
 * ("state machine safety" in section 3.6.3 of the Raft thesis). If two members
 * disagree, that is a serious bug; this file finds the first such entry. */

#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "offline/reader.h"

static bool
same_bytes(const void *a, size_t a_len, const void *b, size_t b_len)
{
	return a_len == b_len && (a_len == 0 || memcmp(a, b, a_len) == 0);
}

/* The number of entries that are erased in only one replica. */
struct erased_sides {
	uint64_t only_a;
	uint64_t only_b;
};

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
	       same_bytes(a->key.data, a->key.len, b->key.data, b->key.len) &&
	       same_bytes(a->session, a->session_len, b->session,
			  b->session_len) &&
	       same_data(a, b);
}

static enum rk_code
compare(const struct rk_reader *a, const struct rk_reader *b,
	struct rk_difference *d, struct erased_sides *erased,
	struct rk_error *err)
{
	struct reader_cursor at_a = {.at = 0}, at_b = {.at = 0};
	struct slice text_a, text_b;
	struct line line_a, line_b;
	enum rk_code rc;
	rk_index i;

	rc = reader_seek(a, d->first, &at_a, err);
	if (rc == RK_OK)
		rc = reader_seek(b, d->first, &at_b, err);
	for (i = d->first; rc == RK_OK && i <= d->last; i++) {
		rc = reader_next(&at_a, &text_a, &line_a, err);
		if (rc == RK_OK)
			rc = reader_next(&at_b, &text_b, &line_b, err);
		if (rc == RK_OK && (text_a.len == 0 || text_b.len == 0))
			rc = error_set(err, RK_CORRUPT,
				       "%s: entry %" PRIu64 " is missing",
				       text_a.len == 0 ? a->source.path
						       : b->source.path,
				       i);
		if (rc == RK_OK && !same_entry(&line_a, &line_b)) {
			d->index = i;
			break;
		}
		if (rc == RK_OK && line_a.type != line_b.type)
			++*(line_a.type == RK_ENTRY_GONE ? &erased->only_a
							 : &erased->only_b);
	}
	reader_cursor_close(&at_a);
	reader_cursor_close(&at_b);
	return rc;
}

/* Find the range of committed entries that both have. */
static enum rk_code
find_common(const struct rk_reader *a, const struct rk_reader *b,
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

static enum rk_code
check_clusters(const struct rk_reader *a, const struct rk_reader *b,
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

static enum rk_code
compare_readers(const struct rk_reader *a, const struct rk_reader *b,
		struct rk_difference *d, struct erased_sides *erased,
		struct rk_error *err)
{
	const struct rk_error *damage =
		a->damage.code != RK_OK ? &a->damage : &b->damage;

	if (check_clusters(a, b, err) || find_common(a, b, d, err) ||
	    compare(a, b, d, erased, err))
		return err->code;
	if (d->index != 0 || damage->code == RK_OK)
		return RK_OK;
	*err = *damage;
	return err->code;
}

enum rk_code
rk_diff_erased(const char *path_a, const char *path_b, struct rk_difference *d,
	       uint64_t *only_a, uint64_t *only_b, struct rk_error *err)
{
	struct erased_sides erased = {0};
	struct rk_reader *a = NULL, *b = NULL;
	enum rk_code rc;

	rc = rk_reader_open(path_a, &a, err);
	if (rc == RK_OK)
		rc = rk_reader_open(path_b, &b, err);
	if (rc == RK_OK)
		rc = compare_readers(a, b, d, &erased, err);
	rk_reader_close(a);
	rk_reader_close(b);
	*only_a = erased.only_a;
	*only_b = erased.only_b;
	return rc;
}

enum rk_code
rk_diff(const char *path_a, const char *path_b, struct rk_difference *d,
	struct rk_error *err)
{
	uint64_t only_a, only_b;

	return rk_diff_erased(path_a, path_b, d, &only_a, &only_b, err);
}
