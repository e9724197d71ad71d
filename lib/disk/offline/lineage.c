/* lineage.c - whether one saved snapshot continues the history of another.
 *
 * The id of a cluster is no proof: it follows from the list of members, so a
 * cluster that is set up again has the id of the lost one. There are two
 * proofs:
 *
 *   - The newer snapshot has the last entry of the older one, at the same
 *     offset in the history. Its line has the term, and the time in
 *     milliseconds.
 *   - If that entry is forgotten: a majority of the older one's voters still
 *     vote, with the same data directories, whose incarnations are random. One
 *     directory is too few: a survivor may be added to a new cluster. */

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "base/error.h"
#include "base/file.h"
#include "disk/offline/cluster_id.h"
#include "disk/offline/saved.h"

/* Bytes to read at first in the search for the last line. Most lines are
 * shorter. */
#define FIRST_READ_BYTES 4096

static bool
is_regular(const struct saved *s)
{
	struct stat status;

	return fstat(s->fd, &status) == 0 && S_ISREG(status.st_mode);
}

/* Read the `len` bytes of the history before the offset `end`. */
static enum rk_code
read_before(const struct saved *s, uint64_t end, size_t len, struct bytes *out,
	    struct rk_error *err)
{
	uint64_t at = s->line.len + (end - len - s->header.begin.offset);
	uint8_t *to;

	out->len = 0;
	to = bytes_reserve(out, len);
	if (s->unpack != nullptr
		    ? unpack_read_at(s->fd, to, len, at, &out->len, err)
		    : file_read_at(s->fd, to, len, at, &out->len, err))
		return error_wrap(err, "%s", s->name);
	if (out->len < len)
		return error_set(err, RK_CORRUPT, "%s: ends too early",
				 s->name);
	return RK_OK;
}

/* Find the last line of the payload; it is in `text` afterwards. */
static enum rk_code
read_last(const struct saved *s, struct bytes *text, struct slice *last,
	  struct rk_error *err)
{
	const struct snapshot_header *h = &s->header;
	const uint8_t *newline = nullptr;
	struct line line;
	size_t len = 0;

	while (newline == nullptr && len < h->bytes &&
	       len <= LIMIT_LINE_BYTES) {
		len = 2 * len + FIRST_READ_BYTES;
		if (len > h->bytes)
			len = (size_t)h->bytes;
		if (read_before(s, snapshot_end(h), len, text, err))
			return err->code;
		newline = memrchr(text->data, '\n', len - 1);
	}
	last->data = newline != nullptr ? newline + 1 : text->data;
	last->len = len - (size_t)(last->data - text->data);
	if (len == 0 || !line_scan(last->data, last->len, true, &line) ||
	    line.index != h->meta.last.index)
		return error_set(err, RK_CORRUPT,
				 "%s: its last entry is damaged", s->name);
	return RK_OK;
}

/* Whether `newer` has the last entry of `older`, perhaps erased. */
static enum rk_code
find_last(const struct saved *newer, const struct saved *older, bool *is_found,
	  struct rk_error *err)
{
	uint64_t end = snapshot_end(&older->header);
	struct bytes theirs = {}, ours = {};
	struct slice last = {};
	enum rk_code rc = read_last(older, &theirs, &last, err);

	*is_found = !rc && end <= snapshot_end(&newer->header) &&
		    end - last.len >= newer->header.begin.offset;
	if (*is_found)
		rc = read_before(newer, end, last.len, &ours, err);
	*is_found = *is_found && !rc &&
		    (memcmp(ours.data, last.data, last.len) == 0 ||
		     erased_is_of((struct slice){ours.data, ours.len}, last));
	bytes_close(&theirs);
	bytes_close(&ours);
	return rc;
}

/* Get the members, with the incarnations of the voters only, and count those.
 */
static bool
get_voters(const struct snapshot_header *h, struct addresses *a, size_t *count)
{
	struct configuration sets;
	struct rk_error ignored;
	size_t i;

	if (members_decode((struct slice){h->addresses.data, h->addresses.len},
			   &sets, a, &ignored))
		return false;
	for (i = 0; i < sets.learners.count; i++)
		addresses_set_incarnation(a, sets.learners.ids[i], "");
	*count = a->count - sets.learners.count;
	return true;
}

/* A member that began alone records its directory only with the first change of
 * the configuration, such as a forgetting. */
static bool
is_unrecorded(const struct snapshot_header *h)
{
	return h->meta.configuration.index == 0 &&
	       h->meta.configuration.configuration.voters.count == 1;
}

/* Whether the cluster id in `older` was derived from the directory of `m`. */
static bool
is_founder(const struct snapshot_header *older, const struct addresses *then,
	   const struct member_address *m)
{
	char id[STORE_ID_TEXT];

	if (!is_unrecorded(older))
		return false;
	cluster_id_derive("", &older->meta.configuration.configuration, then,
			  m->incarnation, id);
	return strcmp(id, older->cluster) == 0;
}

static bool
keeps_majority(const struct snapshot_header *newer,
	       const struct snapshot_header *older)
{
	const struct member_address *m, *same;
	struct addresses now, then;
	size_t kept = 0, voters, ignored;

	if (!get_voters(newer, &now, &ignored) ||
	    !get_voters(older, &then, &voters))
		return false;
	for (m = then.members; m < then.members + then.count; m++) {
		same = addresses_member(&now, m->id);
		kept += same != nullptr && same->incarnation[0] != '\0' &&
			(strcmp(m->incarnation, same->incarnation) == 0 ||
			 is_founder(older, &then, same));
	}
	return kept > voters / 2;
}

/* Whether all entries of `older` come before the first one of `newer`. */
static bool
is_forgotten(const struct snapshot_header *newer,
	     const struct snapshot_header *older)
{
	return older->meta.last.index < newer->begin.index &&
	       older->meta.last.term <= newer->meta.last.term &&
	       snapshot_end(older) <= newer->begin.offset;
}

enum rk_code
rk_saved_continues(const struct rk_saved *newer_handle,
		   const struct rk_saved *older_handle, struct rk_error *err)
{
	const struct saved *newer = saved_of(newer_handle);
	const struct saved *older = saved_of(older_handle);
	bool is_found;

	if (!is_regular(newer) || !is_regular(older))
		return error_set(err, RK_USAGE, "%s: not a regular file",
				 is_regular(newer) ? older->name : newer->name);
	if (strcmp(newer->header.cluster, older->header.cluster) != 0)
		return error_set(err, RK_DENIED, "%s is of another cluster, %s",
				 older->name, older->header.cluster);
	/* Without the first entries, a program cannot rebuild its state. */
	if (older->header.state_bytes > 0 && newer->header.state_bytes == 0 &&
	    newer->header.begin.index > 1)
		return error_set(
			err, RK_DENIED,
			"%s has the state of a program, which %s lacks",
			older->name, newer->name);
	if (find_last(newer, older, &is_found, err))
		return err->code;
	if (is_found)
		return RK_OK;
	if (!is_unrecorded(&newer->header) &&
	    !keeps_majority(&newer->header, &older->header))
		return error_set(err, RK_DENIED,
				 "%s seems to be of another cluster with the "
				 "same id: too few members are the same",
				 older->name);
	if (!is_unrecorded(&newer->header) &&
	    is_forgotten(&newer->header, &older->header))
		return RK_OK;
	return error_set(err, RK_REJECTED,
			 "%s ends with entry %" PRIu64 ", which %s lacks",
			 older->name, older->header.meta.last.index,
			 newer->name);
}
