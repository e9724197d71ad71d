/* snapshot.c - list, take and remove snapshots. */

#include "store/snapshot.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/mem.h"
#include "store/file.h"
#include "store/history_files.h"
#include "store/snapshot_files.h"

static int
compare_newest_first(const void *a, const void *b)
{
	const struct log_end *one = a;
	const struct log_end *other = b;

	if (one->index != other->index)
		return one->index < other->index ? 1 : -1;
	return (one->term < other->term) - (one->term > other->term);
}

/* List the files in DIR/snapshot with this ending, newest first. The caller
 * frees `*ends`. */
static enum rk_code
list_ends(const char *dir, const char *ending, struct log_end **ends,
	  size_t *count, struct rk_error *err)
{
	char *path = snapshot_dir_path(dir);
	struct log_end end;
	char **names;
	size_t cap = 0;
	size_t n;
	size_t i;
	enum rk_code rc;

	*ends = NULL;
	*count = 0;
	rc = file_list(path, &names, &n, err);
	mem_free(path);
	if (rc != RK_OK)
		return rc == RK_ABSENT ? RK_OK : rc;
	for (i = 0; i < n; i++) {
		if (!snapshot_name_parse(names[i], ending, &end))
			continue;
		*ends = mem_grow(*ends, &cap, *count + 1, sizeof **ends);
		(*ends)[(*count)++] = end;
	}
	file_list_free(names, n);
	if (*count > 0)
		qsort(*ends, *count, sizeof **ends, compare_newest_first);
	return RK_OK;
}

uint64_t
snapshot_end(const struct snapshot_header *h)
{
	return h->begin.offset + h->bytes;
}

uint32_t
snapshot_end_crc32c(const struct snapshot_header *h)
{
	return crc32c_join(h->begin.crc32c, h->crc32c, h->bytes);
}

/* Read what `sums` does not know of it; and if it is another one than that
 * says, all of it. */
static enum rk_code
verify(const struct parts *p, const struct snapshot_header *h,
       struct sums *sums, struct rk_error *err)
{
	uint64_t end = snapshot_end(h);
	uint32_t crc = snapshot_end_crc32c(h);
	bool is_synced = sums->bytes == end && sums->crc32c == crc;
	bool is_known;
	enum rk_code rc;

	if (h->bytes <= LIMIT_READ_AT_START_BYTES ||
	    sums->begin.offset > h->begin.offset)
		sums_close(sums);
	sums_forget(sums, &h->begin);
	sums_cut(sums, end);
	sums->unread = sums->bytes;
	is_known = sums->bytes > h->begin.offset;
	/* Also of a payload that was synced once: the directory may be a copy,
	 * or an older version may have written the same bytes again. */
	rc = snapshot_sync(p, !is_synced || !is_known, err);
	if (rc == RK_OK)
		rc = snapshot_sum(p, end, sums, err);
	if (rc != RK_OK || sums->crc32c == crc)
		return rc;
	if (!is_known)
		return error_set(err, RK_CORRUPT, "bad checksum");
	sums_close(sums);
	return verify(p, h, sums, err);
}

enum rk_code
snapshot_open(const char *dir, const struct snapshot_header *h,
	      enum file_mode mode, struct parts *parts, struct rk_error *err)
{
	char *path = snapshot_data_path(dir, h->meta.last);
	enum rk_code rc;
	uint64_t size;
	int fd;

	rc = file_open(path, mode, &fd, err);
	if (rc == RK_OK) {
		parts->begin = h->begin;
		parts_add(parts, fd, h->begin.offset);
		rc = file_size(fd, &size, err);
		if (rc == RK_OK && size < h->bytes)
			rc = error_set(err, RK_CORRUPT,
				       "%s: %llu bytes; there should be %llu",
				       path, (unsigned long long)size,
				       (unsigned long long)h->bytes);
	} else if (rc == RK_ABSENT && h->begin.index > 1) {
		rc = history_files_open(dir, &h->begin, snapshot_end(h), mode,
					parts, err);
	}
	mem_free(path);
	if (rc != RK_OK)
		parts_close(parts);
	return rc;
}

/* Of a large payload, the first block may be unread, but only that tells
 * whether the checksum of what is forgotten is right. */
static enum rk_code
verify_begin(const struct parts *p, const struct snapshot_header *h,
	     const struct sums *sums, struct rk_error *err)
{
	uint64_t end = sums_block_end(h->begin.offset);
	uint32_t crc = h->begin.crc32c;

	if (h->begin.index <= 1 || sums->unread < end)
		return RK_OK;
	if (snapshot_checksum(p, h->begin.offset, end - h->begin.offset, &crc,
			      err))
		return err->code;
	return crc == sums_at(sums, end)
		       ? RK_OK
		       : error_set(err, RK_CORRUPT, "bad checksum");
}

static enum rk_code
verify_all(const struct parts *p, const struct snapshot_header *h,
	   struct sums *sums, struct rk_error *err)
{
	enum rk_code rc = verify(p, h, sums, err);

	return rc == RK_OK ? verify_begin(p, h, sums, err) : rc;
}

/* Also use a payload if no more is wrong than the checksum of what was
 * forgotten before it. */
static enum rk_code
verify_or_amend(const char *dir, const struct parts *p,
		struct snapshot_header *h, struct sums *sums, bool starts,
		struct rk_error *err)
{
	uint32_t before = h->begin.crc32c, crc = h->crc32c;
	enum rk_code rc = verify_all(p, h, sums, err);
	struct rk_error ignored;

	if (rc != RK_CORRUPT)
		return rc;
	sums_close(sums);
	if (snapshot_amend(p, h)) {
		snapshot_sums_load(dir, sums);
		rc = verify_all(p, h, sums, err);
		if (rc == RK_OK && starts &&
		    snapshot_write_header(dir, h, &ignored))
			return RK_OK; /* The next start does this again. */
		if (rc != RK_CORRUPT)
			return rc;
		sums_close(sums);
		h->begin.crc32c = before;
		h->crc32c = crc;
	}
	return starts ? snapshot_check_rest(dir, p, h, sums, err) : rc;
}

/* That the payload is whole; by its size alone, if `sums` is NULL. Else `sums`
 * becomes that of it. */
static enum rk_code
check_payload(const char *dir, struct snapshot_header *h, struct sums *sums,
	      bool starts, struct rk_error *err)
{
	struct parts parts = {.count = 0};
	char *path;

	if (snapshot_open(dir, h, FILE_READ, &parts, err))
		return err->code;
	if (sums != NULL &&
	    verify_or_amend(dir, &parts, h, sums, starts, err)) {
		path = snapshot_data_path(dir, h->meta.last);
		error_wrap(err, "%s", path);
		mem_free(path);
		parts_close(&parts);
		return err->code;
	}
	parts_close(&parts);
	return RK_OK;
}

/* Make sure that the names in DIR/snapshot are on disk: the process that wrote
 * them may have been killed before it synced them. */
static enum rk_code
sync_names(const char *dir, struct rk_error *err)
{
	char *snapshots = snapshot_dir_path(dir);
	enum rk_code rc;

	rc = file_sync_dir(snapshots, err);
	mem_free(snapshots);
	return rc;
}

/* Read the header and check the payload. The caller closes `*h` after RK_OK. */
static enum rk_code
load(const char *dir, struct log_end last, struct sums *sums, bool starts,
     struct snapshot_header *h, struct rk_error *err)
{
	enum rk_code rc;

	rc = snapshot_read_header(dir, last, h, err);
	if (rc != RK_OK)
		return rc;
	rc = check_payload(dir, h, sums, starts, err);
	if (rc != RK_OK)
		snapshot_header_close(h);
	return rc;
}

enum rk_code
snapshot_sync_names(const char *dir, struct rk_error *err)
{
	enum rk_code rc = sync_names(dir, err);

	return rc == RK_ABSENT ? RK_OK : rc;
}

/* As snapshot_newest(), with the others as check_payload() takes them. */
static enum rk_code
find_newest(const char *dir, struct sums *sums, bool starts,
	    struct snapshot_header *h, size_t *skipped, struct rk_error *err)
{
	struct log_end *ends;
	struct rk_error first = {.code = RK_ABSENT};
	size_t count;
	enum rk_code rc;

	*skipped = 0;
	rc = list_ends(dir, ".json", &ends, &count, err);
	if (rc != RK_OK)
		return rc;
	if (count == 0)
		return error_set(err, RK_ABSENT, "%s: no snapshot", dir);
	if (sums != NULL)
		rc = sync_names(dir, err);
	if (rc != RK_OK) {
		mem_free(ends);
		return rc;
	}
	for (; *skipped < count; ++*skipped) {
		rc = load(dir, ends[*skipped], sums, starts, h, err);
		if (rc == RK_OK || rc == RK_FAILED)
			break;
		if (*skipped == 0)
			first = *err;
		if (sums != NULL) /* They may be of what is damaged. */
			sums_close(sums);
	}
	mem_free(ends);
	/* RK_FAILED stays: a file that cannot be read now may still be good. */
	if (rc != RK_OK && rc != RK_FAILED) {
		*err = first; /* Report the error of the newest. */
		err->code = RK_CORRUPT;
		return RK_CORRUPT;
	}
	return rc;
}

enum rk_code
snapshot_newest(const char *dir, bool verify, struct snapshot_header *h,
		size_t *skipped, struct rk_error *err)
{
	struct sums sums = {0};
	enum rk_code rc =
		find_newest(dir, verify ? &sums : NULL, false, h, skipped, err);

	sums_close(&sums);
	return rc;
}

enum rk_code
snapshot_resume(const char *dir, struct snapshot_header *h, struct sums *sums,
		bool *is_new, size_t *skipped, struct rk_error *err)
{
	struct rk_error second;
	uint64_t bytes;
	uint32_t crc;
	enum rk_code rc;

	snapshot_sums_load(dir, sums);
	bytes = sums->bytes;
	crc = sums->crc32c;
	rc = find_newest(dir, sums, true, h, skipped, err);
	*is_new = rc == RK_OK && h->bytes > LIMIT_READ_AT_START_BYTES &&
		  (snapshot_end(h) != bytes || snapshot_end_crc32c(h) != crc ||
		   sums->unread < sums_block(bytes));
	/* A damaged payload may come to be as long again as it was, as the
	 * history goes on in it, and is not on disk then. */
	if (*skipped > 0 && snapshot_sums_remove(dir, &second)) {
		if (rc == RK_OK)
			snapshot_header_close(h);
		*err = second;
		rc = second.code;
	}
	if (rc != RK_OK)
		sums_close(sums);
	return rc;
}

enum rk_code
snapshot_list(const char *dir, struct snapshot_header **headers, size_t *count,
	      struct rk_error *err)
{
	struct rk_error ignored;
	struct log_end *ends;
	size_t n;
	size_t i;
	enum rk_code rc;

	*headers = NULL;
	*count = 0;
	rc = list_ends(dir, ".json", &ends, &n, err);
	if (rc != RK_OK)
		return rc;
	*headers = mem_alloc(n, sizeof **headers);
	for (i = 0; i < n; i++)
		if (load(dir, ends[i], NULL, false, &(*headers)[*count],
			 &ignored) == RK_OK)
			++*count;
	mem_free(ends);
	return RK_OK;
}

/* ---- taking ---- */

/* Make a hard link to the payload, or see that its files are on disk. A file
 * that has its name already was left by a crash, as there is no valid header
 * for it. */
static enum rk_code
link_payload(const char *dir, const char *payload_path, struct log_end last,
	     struct rk_error *err)
{
	char *path = snapshot_data_path(dir, last);
	enum rk_code rc;

	rc = file_unlink(path, err);
	if (rc == RK_OK || rc == RK_ABSENT)
		rc = payload_path == NULL ? history_files_sync(dir, err)
					  : file_link(payload_path, path, err);
	mem_free(path);
	return rc == RK_OK ? sync_names(dir, err) : rc;
}

enum rk_code
snapshot_take(const char *dir, const char *payload_path,
	      const struct snapshot_header *h, struct rk_error *err)
{
	struct snapshot_header there;
	struct sums sums = {0};
	struct rk_error ignored;
	enum rk_code rc;

	rc = snapshot_dir_make(dir, err);
	if (rc != RK_OK)
		return rc;
	rc = load(dir, h->meta.last, &sums, false, &there, &ignored);
	sums_close(&sums);
	if (rc == RK_OK) {
		/* There is such a snapshot, and it is good. The payload was
		 * checked as well, because the log will be compacted and only
		 * the snapshot will have these entries. */
		snapshot_header_close(&there);
		return sync_names(dir, err);
	}
	rc = link_payload(dir, payload_path, h->meta.last, err);
	if (rc == RK_OK)
		rc = snapshot_write_header(dir, h, err);
	if (rc != RK_OK)
		error_wrap(err, "take a snapshot");
	return rc;
}

/* ---- removing ---- */

static enum rk_code
remove_files(const char *dir, const struct log_end *ends, size_t count,
	     const char *ending, struct rk_error *err)
{
	char *path;
	size_t i;
	enum rk_code rc = RK_OK;

	for (i = 0; i < count && rc == RK_OK; i++) {
		path = snapshot_path(dir, ends[i], ending);
		rc = file_unlink(path, err);
		mem_free(path);
		if (rc == RK_ABSENT)
			rc = RK_OK;
	}
	return rc == RK_OK && count > 0 ? sync_names(dir, err) : rc;
}

/* RK_ABSENT: its lines are in DIR/history. */
static enum rk_code
find_own_file(const char *dir, struct log_end last, struct rk_error *err)
{
	char *path = snapshot_data_path(dir, last);
	enum rk_code rc;
	int fd;

	rc = file_open(path, FILE_READ, &fd, err);
	mem_free(path);
	if (rc == RK_OK)
		file_close(fd);
	return rc;
}

enum rk_code
snapshot_alone(const char *dir, struct log_end last, struct rk_error *err)
{
	struct log_end *ends;
	size_t count;
	size_t i;
	enum rk_code rc;

	rc = list_ends(dir, ".json", &ends, &count, err);
	for (i = 0; i < count && rc == RK_OK; i++) {
		if (ends[i].index == last.index && ends[i].term == last.term)
			continue;
		rc = find_own_file(dir, ends[i], err);
		if (rc == RK_ABSENT)
			rc = remove_files(dir, &ends[i], 1, ".json", err);
	}
	mem_free(ends);
	return rc;
}

/* Let a snapshot begin where a newer one does, if DIR/history has the lines
 * behind that: it has not while the newer one was received, but is not in use.
 * A file of its own has lines before that, and goes first. The header goes
 * before it, as it must not be left without its payload. */
static enum rk_code
shorten(const char *dir, struct snapshot_header *h,
	const struct beginning *begin, struct rk_error *err)
{
	uint64_t end = snapshot_end(h);
	struct parts parts = {.count = 0};
	enum rk_code rc;

	rc = history_files_open(dir, begin, end, FILE_READ, &parts, err);
	parts_close(&parts);
	if (rc != RK_OK)
		return rc == RK_ABSENT || rc == RK_CORRUPT ? RK_OK : rc;
	h->crc32c = crc32c_join(begin->crc32c, snapshot_end_crc32c(h),
				end - begin->offset);
	h->bytes = end - begin->offset;
	h->begin = *begin;
	rc = find_own_file(dir, h->meta.last, err);
	if (rc == RK_OK)
		rc = remove_files(dir, &h->meta.last, 1, ".json", err);
	if (rc == RK_OK)
		rc = remove_files(dir, &h->meta.last, 1, ".data", err);
	return rc == RK_OK || rc == RK_ABSENT
		       ? snapshot_write_header(dir, h, err)
		       : rc;
}

/* Find the oldest snapshot to keep, and where the newest begins: so do the
 * others from then on. Damaged ones do not count, nor do those that have only
 * forgotten entries. */
static enum rk_code
find_oldest_kept(const char *dir, size_t keep, rk_index least,
		 struct log_end *oldest, uint64_t *begin, bool *found,
		 struct rk_error *err)
{
	struct snapshot_header *headers;
	struct snapshot_header *h;
	size_t count;
	size_t i;
	enum rk_code rc;

	assert(keep > 0);
	rc = snapshot_list(dir, &headers, &count, err);
	if (rc != RK_OK)
		return rc;
	*begin = count > 0 ? headers[0].begin.offset : 0;
	for (i = 0; i < count && i < keep && rc == RK_OK; i++) {
		h = &headers[i];
		if (i > 0 &&
		    (h->meta.last.index < least || snapshot_end(h) <= *begin))
			break;
		if (h->begin.offset < *begin)
			rc = shorten(dir, h, &headers[0].begin, err);
		*oldest = h->meta.last;
	}
	*found = i == keep || i < count;
	for (i = 0; i < count; i++)
		snapshot_header_close(&headers[i]);
	mem_free(headers);
	return rc;
}

enum rk_code
snapshot_prune(const char *dir, size_t keep, rk_index least, uint64_t begin,
	       struct rk_error *err)
{
	/* Headers are removed first, so that no header is left without its
	 * payload. */
	static const char *const endings[] = {".json", ".json.tmp", ".data",
					      ".data.tmp"};
	struct log_end oldest = {0};
	struct log_end *ends;
	uint64_t newest;
	size_t count;
	size_t kept;
	size_t i;
	bool found;
	enum rk_code rc;

	rc = find_oldest_kept(dir, keep, least, &oldest, &newest, &found, err);
	for (i = 0; i < LEN(endings) && rc == RK_OK && found; i++) {
		rc = list_ends(dir, endings[i], &ends, &count, err);
		if (rc != RK_OK)
			return rc;
		for (kept = 0; kept < count; kept++)
			if (compare_newest_first(&ends[kept], &oldest) > 0)
				break;
		rc = remove_files(dir, ends + kept, count - kept, endings[i],
				  err);
		mem_free(ends);
	}
	return rc == RK_OK && newest > 0
		       ? history_files_prune(dir, newest, begin, err)
		       : rc;
}
