/* snapshot.c - list, take and remove snapshots. */

#include "disk/store/snapshot.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/mem.h"
#include "disk/store/erasing.h"
#include "disk/store/snapshot_files.h"

static int
compare_newest_first(const void *a, const void *b)
{
	const struct log_end *one = a;
	const struct log_end *other = b;

	if (one->index != other->index)
		return one->index < other->index ? 1 : -1;
	return (one->term < other->term) - (one->term > other->term);
}

/* List the files in DIR/snapshot with this suffix, newest first. The caller
 * frees `*ends`. */
static enum rk_code
list_ends(const char *dir, const char *suffix, struct log_end **ends,
	  size_t *count, struct rk_error *err)
{
	struct log_end end;
	char **names;
	size_t cap = 0;
	size_t n;
	size_t i;

	*ends = nullptr;
	*count = 0;
	if (file_list(snapshot_dir_path(dir).text, &names, &n, err))
		return err->code == RK_ABSENT ? RK_OK : err->code;
	for (i = 0; i < n; i++) {
		if (!file_name_parse(names[i], suffix, &end.index, &end.term))
			continue;
		*ends = mem_grow(*ends, &cap, *count + 1, sizeof **ends);
		(*ends)[(*count)++] = end;
	}
	file_list_free(names, n);
	if (*count > 0)
		qsort(*ends, *count, sizeof **ends, compare_newest_first);
	return RK_OK;
}

/* Verify the payload, reading only the part that `sums` does not cover. If the
 * checksum is then wrong, `sums` may be stale, so read all of it. */
static enum rk_code
verify(const struct history_files *p, const struct snapshot_header *h,
       struct sums *sums, struct rk_error *err)
{
	uint64_t end = snapshot_end(h);
	bool is_known;

	if (sums->begin.offset > h->begin.offset)
		sums_close(sums);
	sums_forget(sums, &h->begin);
	sums_cut(sums, end);
	sums->unread = sums->bytes;
	is_known = sums->bytes > h->begin.offset;
	if (snapshot_sync(p, true, err) || snapshot_sum(p, end, sums, err))
		return err->code;
	if (sums->crc32c == snapshot_end_crc32c(h))
		return RK_OK;
	if (!is_known)
		return error_set(err, RK_CORRUPT, "bad checksum");
	sums_close(sums);
	return verify(p, h, sums, err);
}

bool
snapshot_is_missing(const char *dir, struct log_end last, bool has_data)
{
	struct rk_error ignored;
	enum rk_code rc =
		file_find(snapshot_path(dir, last, ".json").text, &ignored);

	if (!rc && has_data)
		rc = file_find(snapshot_data_path(dir, last).text, &ignored);
	return rc == RK_ABSENT && file_exists(dir);
}

enum rk_code
snapshot_open(const char *dir, const struct snapshot_header *h,
	      enum file_mode mode, struct history_files *parts,
	      struct rk_error *err)
{
	struct path path = snapshot_data_path(dir, h->meta.last);
	uint64_t size;
	int fd;
	enum rk_code rc = file_open_sized(path.text, mode, &fd, &size, err);

	if (rc == RK_ABSENT && h->begin.index > 1)
		return history_files_open(dir, &h->begin, snapshot_end(h), mode,
					  parts, err);
	if (rc)
		return rc;
	if (size < h->bytes) {
		file_close(fd);
		return error_set(err, RK_CORRUPT,
				 "%s: %" PRIu64 " bytes; expected %" PRIu64,
				 path.text, size, h->bytes);
	}
	parts->begin = h->begin;
	parts_add(parts, fd, h->begin.offset);
	return RK_OK;
}

/* ---- a wrong checksum of the forgotten prefix ---- */

/* An older version may have stored a wrong checksum of the forgotten prefix,
 * from a leader with a damaged disk. The payload's checksum in the header is
 * then wrong, too. But the two combined still give the correct checksum of the
 * whole history up to the payload's end, and so do the block checksums in
 * DIR/snapshot/checksums. Only the block in which the payload starts cannot be
 * verified that way. */

static void
set_before(struct snapshot_header *h, uint32_t before)
{
	h->crc32c = crc32c_join(before, snapshot_end_crc32c(h), h->bytes);
	h->begin.crc32c = before;
}

bool
snapshot_sum_forgotten(const struct history_files *p, uint32_t *crc)
{
	struct rk_error ignored;
	uint8_t first;

	*crc = 0;
	/* The lines read as zeros if their space was freed. */
	return p->begin.index > 1 && p->items[0].from == 0 &&
	       snapshot_read(p, &first, 1, 0, &ignored) == RK_OK &&
	       first != 0 &&
	       snapshot_checksum(p, 0, p->begin.offset, crc, &ignored) == RK_OK;
}

void
snapshot_amend_all(const char *dir, uint64_t offset, uint32_t before)
{
	struct snapshot_header *headers, *h;
	struct rk_error ignored;
	size_t count, i;

	if (snapshot_list(dir, &headers, &count, &ignored))
		return;
	for (i = 0; i < count; i++) {
		h = &headers[i];
		if (h->begin.offset == offset && h->begin.crc32c != before) {
			set_before(h, before);
			(void)!snapshot_write_header(dir, h, &ignored);
		}
	}
	snapshot_list_free(headers, count);
}

/* Also accept a payload whose only fault is the checksum of the forgotten
 * prefix. */
static enum rk_code
verify_or_amend(const char *dir, const struct history_files *p,
		struct snapshot_header *h, struct sums *sums, bool at_startup,
		struct rk_error *err)
{
	uint32_t before = h->begin.crc32c, crc = h->crc32c, correct;
	enum rk_code rc = verify(p, h, sums, err);
	struct rk_error ignored;

	if (rc != RK_CORRUPT || !snapshot_sum_forgotten(p, &correct) ||
	    correct == before)
		return rc;
	set_before(h, correct);
	sums_close(sums);
	rc = verify(p, h, sums, err);
	if (!rc && at_startup && snapshot_write_header(dir, h, &ignored))
		return RK_OK; /* The next startup retries. */
	if (rc) {
		h->begin.crc32c = before;
		h->crc32c = crc;
	}
	return rc;
}

/* ---- finding the newest ---- */

/* Check that the payload is intact, and store its checksums in `sums`. If
 * `sums` is null, check only the size. */
static enum rk_code
check_payload(const char *dir, struct snapshot_header *h, struct sums *sums,
	      bool at_startup, struct rk_error *err)
{
	struct history_files parts = {};
	enum rk_code rc = snapshot_open(dir, h, FILE_READ, &parts, err);

	if (!rc && sums != nullptr &&
	    verify_or_amend(dir, &parts, h, sums, at_startup, err))
		rc = error_wrap(err, "%s",
				snapshot_data_path(dir, h->meta.last).text);
	parts_close(&parts);
	return rc;
}

/* Sync DIR/snapshot: the process that wrote its files may have been killed
 * before doing so. */
static enum rk_code
sync_names(const char *dir, struct rk_error *err)
{
	return file_sync_dir(snapshot_dir_path(dir).text, err);
}

/* Recreate the payload's missing files, and extend short ones. Lost data then
 * read as zeros, and are repaired in place. */
static enum rk_code
complete_files(const char *dir, const struct snapshot_header *h,
	       struct rk_error *err)
{
	struct path data = snapshot_data_path(dir, h->meta.last);
	enum rk_code rc =
		history_files_grow(data.text, FILE_WRITE, h->bytes, err);

	if (rc != RK_ABSENT)
		return rc;
	if (h->begin.index > 1)
		return history_files_complete(dir, &h->begin, snapshot_end(h),
					      err);
	/* Perhaps only this link to the file is lost. */
	(void)!file_link(history_first_path(dir).text, data.text, err);
	if (history_files_grow(data.text, FILE_CREATE, h->bytes, err))
		return err->code;
	return sync_names(dir, err);
}

/* Use the payload without reading it. `sums` must be empty, and receives the
 * matching prefix of `known`. */
static enum rk_code
use_unverified(const char *dir, const struct snapshot_header *h,
	       const struct sums *known, struct sums *sums,
	       struct rk_error *err)
{
	struct history_files parts = {};
	enum rk_code rc = complete_files(dir, h, err);

	if (!rc)
		rc = snapshot_open(dir, h, FILE_READ, &parts, err);
	/* The directory may be a copy that is not on disk yet. */
	if (!rc)
		rc = snapshot_sync(&parts, false, err);
	parts_close(&parts);
	sums_copy(sums, known, snapshot_end(h), snapshot_end_crc32c(h));
	sums_forget(sums, &h->begin);
	sums->unread = sums->bytes;
	return rc;
}

/* Whether `sums` describes exactly the payload of `h`. */
static bool
sums_match(const struct sums *sums, const struct snapshot_header *h)
{
	return snapshot_has_sums(h, sums) &&
	       sums->begin.offset <= h->begin.offset;
}

/* Whether `sums` describes a later snapshot, and so covers this one too. During
 * an erasure it may be stale. */
static bool
sums_cover(const char *dir, const struct sums *sums,
	   const struct snapshot_header *h)
{
	struct erased_list list = {};
	struct rk_error ignored;
	bool is = sums->bytes > snapshot_end(h) &&
		  sums->begin.offset <= h->begin.offset &&
		  erasing_read(dir, &list, &ignored) == RK_OK &&
		  list.count == 0;

	erased_close(&list);
	return is;
}

/* At startup: find the checksums of the payload's blocks. If those on disk
 * belong to another snapshot, read just enough to tell whether they match. */
static enum rk_code
resume_payload(const char *dir, struct snapshot_header *h, struct sums *sums,
	       struct rk_error *err)
{
	struct sums known = {};
	enum rk_code rc;

	snapshot_sums_load(dir, &known);
	if (sums_match(&known, h)) {
		rc = use_unverified(dir, h, &known, sums, err);
	} else {
		sums_copy(sums, &known, known.bytes, known.crc32c);
		rc = check_payload(dir, h, sums, true, err);
		if ((rc == RK_CORRUPT || rc == RK_ABSENT) &&
		    sums_cover(dir, &known, h)) {
			sums_close(sums);
			rc = use_unverified(dir, h, &known, sums, err);
		}
	}
	sums_close(&known);
	return rc;
}

/* Read the header and check the payload. The caller closes `*h` after RK_OK. */
static enum rk_code
load(const char *dir, struct log_end last, struct sums *sums, bool at_startup,
     struct snapshot_header *h, struct rk_error *err)
{
	enum rk_code rc;

	if (snapshot_read_header(dir, last, h, err))
		return err->code;
	if (snapshot_is_bare(h))
		return RK_OK;
	rc = at_startup ? resume_payload(dir, h, sums, err)
			: check_payload(dir, h, sums, false, err);
	if (rc)
		snapshot_header_close(h);
	return rc;
}

enum rk_code
snapshot_sync_names(const char *dir, struct rk_error *err)
{
	enum rk_code rc = sync_names(dir, err);

	return rc == RK_ABSENT ? RK_OK : rc;
}

/* Like snapshot_newest(); see check_payload() for the other parameters. */
static enum rk_code
find_newest(const char *dir, struct sums *sums, bool at_startup,
	    struct snapshot_header *h, size_t *skipped, struct rk_error *err)
{
	struct log_end *ends;
	struct rk_error first = {.code = RK_ABSENT};
	size_t count;
	enum rk_code rc = RK_OK;

	*skipped = 0;
	if (list_ends(dir, ".json", &ends, &count, err))
		return err->code;
	if (count == 0)
		return error_set(err, RK_ABSENT, "%s: no snapshot", dir);
	if (sums != nullptr && sync_names(dir, err)) {
		mem_free(ends);
		return err->code;
	}
	for (; *skipped < count; ++*skipped) {
		rc = load(dir, ends[*skipped], sums, at_startup, h, err);
		if (!rc || rc == RK_FAILED)
			break;
		if (*skipped == 0)
			first = *err;
		if (sums !=
		    nullptr) /* They may describe the damaged payload. */
			sums_close(sums);
	}
	mem_free(ends);
	/* Keep RK_FAILED: a file that cannot be opened now may be valid. */
	if (rc && rc != RK_FAILED) {
		*err = first; /* Report the error of the newest. */
		return err->code = RK_CORRUPT;
	}
	return rc;
}

enum rk_code
snapshot_newest(const char *dir, bool verify, struct snapshot_header *h,
		size_t *skipped, struct rk_error *err)
{
	struct sums sums = {};
	enum rk_code rc = find_newest(dir, verify ? &sums : nullptr, false, h,
				      skipped, err);

	sums_close(&sums);
	return rc;
}

enum rk_code
snapshot_resume(const char *dir, struct snapshot_header *h, struct sums *sums,
		bool *is_new, size_t *skipped, struct rk_error *err)
{
	struct sums known = {};
	enum rk_code rc = find_newest(dir, sums, true, h, skipped, err);

	snapshot_sums_load(dir, &known);
	*is_new = !rc && !sums_match(&known, h);
	sums_close(&known);
	if (rc)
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

	*headers = nullptr;
	*count = 0;
	if (list_ends(dir, ".json", &ends, &n, err))
		return err->code;
	*headers = mem_alloc(n, sizeof **headers);
	for (i = 0; i < n; i++)
		if (load(dir, ends[i], nullptr, false, &(*headers)[*count],
			 &ignored) == RK_OK)
			++*count;
	mem_free(ends);
	return RK_OK;
}

void
snapshot_list_free(struct snapshot_header *headers, size_t count)
{
	while (count > 0)
		snapshot_header_close(&headers[--count]);
	mem_free(headers);
}

/* ---- the backup copy of the header ---- */

void
snapshot_copy_header(const char *dir, const struct snapshot_header *h)
{
	struct rk_error ignored;

	(void)!snapshot_header_save(dir, "header", h, &ignored);
}

bool
snapshot_restore_header(const char *dir)
{
	struct snapshot_header copy;
	struct snapshot_header h = {};
	struct rk_error ignored;
	struct log_end *ends;
	enum rk_code rc = RK_OK;
	bool is_restored;
	size_t count;

	if (snapshot_header_load(path_join(dir, "snapshot/header").text, &copy,
				 &ignored))
		return false;
	/* The copy is of no use if there is a newer snapshot. */
	if (list_ends(dir, ".json", &ends, &count, &ignored) == RK_OK &&
	    (count == 0 || ends[0].index <= copy.meta.last.index))
		rc = snapshot_read_header(dir, copy.meta.last, &h, &ignored);
	is_restored = (rc == RK_CORRUPT || rc == RK_ABSENT) &&
		      snapshot_write_header(dir, &copy, &ignored) == RK_OK;
	mem_free(ends);
	snapshot_header_close(&h);
	snapshot_header_close(&copy);
	return is_restored;
}

/* ---- taking a snapshot ---- */

/* Hard-link the payload, or make sure that its files are durable. An existing
 * .data file was left by a crash, as it has no valid header. */
static enum rk_code
link_payload(const char *dir, const char *payload_path,
	     const struct snapshot_header *h, struct rk_error *err)
{
	struct path data = snapshot_data_path(dir, h->meta.last);
	struct path first = history_first_path(dir);

	if (payload_path == nullptr && h->begin.index <= 1)
		payload_path = first.text;
	if (file_remove(data.text, err))
		return err->code;
	return payload_path == nullptr
		       ? history_files_sync(dir, err)
		       : file_link(payload_path, data.text, err);
}

enum rk_code
snapshot_take(const char *dir, const char *payload_path,
	      const struct snapshot_header *h, struct rk_error *err)
{
	struct snapshot_header existing;
	struct sums sums = {};
	struct rk_error ignored;
	enum rk_code rc;

	if (snapshot_dir_make(dir, err))
		return err->code;
	rc = load(dir, h->meta.last, &sums, false, &existing, &ignored);
	sums_close(&sums);
	if (!rc) {
		/* This snapshot already exists and is valid. Its payload was
		 * verified too, because after compaction only the snapshot will
		 * have these entries. */
		snapshot_header_close(&existing);
		return sync_names(dir, err);
	}
	if ((!snapshot_is_bare(h) && (link_payload(dir, payload_path, h, err) ||
				      sync_names(dir, err))) ||
	    snapshot_write_header(dir, h, err))
		return error_wrap(err, "take a snapshot");
	return RK_OK;
}

/* ---- removing snapshots, and replacing the history ---- */

static enum rk_code
remove_files(const char *dir, const struct log_end *ends, size_t count,
	     const char *suffix, struct rk_error *err)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (file_remove(snapshot_path(dir, ends[i], suffix).text, err))
			return err->code;
	return count > 0 ? sync_names(dir, err) : RK_OK;
}

size_t
snapshot_remove_damaged(const char *dir, struct log_end newest)
{
	struct rk_error ignored;
	struct log_end *ends;
	size_t count, damaged = 0;
	size_t i;

	if (list_ends(dir, ".json", &ends, &count, &ignored))
		return 0;
	for (i = 0; i < count; i++) {
		const struct path path = snapshot_path(dir, ends[i], ".json");
		struct snapshot_header h = {};

		if (ends[i].index < newest.index &&
		    snapshot_header_load(path.text, &h, &ignored) == RK_CORRUPT)
			ends[damaged++] = ends[i];
		snapshot_header_close(&h);
	}
	if (remove_files(dir, ends, damaged, ".json", &ignored))
		damaged = 0;
	mem_free(ends);
	return damaged;
}

/* The file of the snapshot `last` is about to replace DIR/history: remove all
 * snapshots whose lines are there. */
static enum rk_code
remove_others(const char *dir, struct log_end last, struct rk_error *err)
{
	struct log_end *ends;
	size_t count;
	size_t i;
	enum rk_code rc;

	rc = list_ends(dir, ".json", &ends, &count, err);
	for (i = 0; i < count && !rc; i++) {
		if (ends[i].index == last.index && ends[i].term == last.term)
			continue;
		rc = file_find(snapshot_data_path(dir, ends[i]).text, err);
		if (rc == RK_ABSENT)
			rc = remove_files(dir, &ends[i], 1, ".json", err);
	}
	mem_free(ends);
	return rc;
}

enum rk_code
snapshot_to_history(const char *dir, const struct snapshot_header *h,
		    struct history_files *parts, struct path *where,
		    struct rk_error *err)
{
	struct path data = snapshot_data_path(dir, h->meta.last);
	enum rk_code rc;

	if (h->begin.index <= 1) {
		*where = history_first_path(dir);
		return history_files_renew(
			dir, h->meta.last.index > 0 ? data.text : nullptr,
			parts, err);
	}
	*where = history_dir_path(dir);
	/* A received snapshot has a file of its own. */
	rc = file_find(data.text, err);
	if (!rc)
		rc = remove_others(dir, h->meta.last, err);
	if (!rc)
		rc = history_files_adopt(dir, data.text, &h->begin, err);
	if (rc && rc != RK_ABSENT)
		return rc;
	return history_files_resume(dir, &h->begin, snapshot_end(h), parts,
				    err);
}

/* Trim a snapshot to start where a newer one does, provided that DIR/history
 * has the lines from there on. It lacks them while the newer one is received
 * but not yet in use. If the snapshot has its own file, that contains older
 * lines and is removed first; and before it the header, which must never exist
 * without its payload. */
static enum rk_code
trim(const char *dir, struct snapshot_header *h, const struct beginning *begin,
     struct rk_error *err)
{
	uint64_t end = snapshot_end(h);
	struct history_files parts = {};
	enum rk_code rc;

	rc = history_files_open(dir, begin, end, FILE_READ, &parts, err);
	parts_close(&parts);
	if (rc)
		return rc == RK_ABSENT || rc == RK_CORRUPT ? RK_OK : rc;
	h->crc32c = crc32c_join(begin->crc32c, snapshot_end_crc32c(h),
				end - begin->offset);
	h->bytes = end - begin->offset;
	h->begin = *begin;
	rc = file_find(snapshot_data_path(dir, h->meta.last).text, err);
	if (!rc)
		rc = remove_files(dir, &h->meta.last, 1, ".json", err);
	if (!rc)
		rc = remove_files(dir, &h->meta.last, 1, ".data", err);
	return !rc || rc == RK_ABSENT ? snapshot_write_header(dir, h, err) : rc;
}

/* Headers are removed first, so that no header is left without its payload. */
enum rk_code
snapshot_remove_older(const char *dir, struct log_end oldest,
		      struct rk_error *err)
{
	static const char *const suffixes[] = {".json", ".json.tmp", ".data",
					       ".data.tmp"};
	enum rk_code rc = RK_OK;
	struct log_end *ends;
	size_t count;
	size_t kept;
	size_t i;

	for (i = 0; i < LEN(suffixes) && !rc; i++) {
		if (list_ends(dir, suffixes[i], &ends, &count, err))
			return err->code;
		for (kept = 0; kept < count; kept++)
			if (compare_newest_first(&ends[kept], &oldest) > 0)
				break;
		rc = remove_files(dir, ends + kept, count - kept, suffixes[i],
				  err);
		mem_free(ends);
	}
	return rc;
}

enum rk_code
snapshot_prune(const char *dir, size_t keep, rk_index least, uint64_t begin,
	       struct rk_error *err)
{
	struct snapshot_header *headers;
	struct snapshot_header *h;
	enum rk_code rc = RK_OK;
	uint64_t newest;
	size_t count;
	size_t i;

	assert(keep > 0);
	if (snapshot_list(dir, &headers, &count, err))
		return err->code;
	newest = count > 0 ? headers[0].begin.offset : 0;
	/* Damaged snapshots do not count as kept, nor do those with only
	 * forgotten entries. */
	for (i = 0; i < count && i < keep && !rc; i++) {
		h = &headers[i];
		if (i > 0 &&
		    (h->meta.last.index < least || snapshot_end(h) <= newest))
			break;
		if (h->begin.offset < newest)
			rc = trim(dir, h, &headers[0].begin, err);
	}
	if (!rc && (i == keep || i < count))
		rc = snapshot_remove_older(dir, headers[i - 1].meta.last, err);
	snapshot_list_free(headers, count);
	return !rc && newest > 0 ? history_files_prune(dir, newest, begin, err)
				 : rc;
}

enum rk_code
snapshot_free_trimmed(const char *dir, uint64_t begin, enum history_hole hole,
		      struct rk_error *err)
{
	struct snapshot_header *headers;
	size_t count;

	if (snapshot_list(dir, &headers, &count, err))
		return err->code;
	/* A snapshot that was received meanwhile may start earlier. */
	if (count == 0)
		begin = 0;
	else if (headers[0].begin.offset < begin)
		begin = headers[0].begin.offset;
	snapshot_list_free(headers, count);
	return begin > 0 ? history_files_free(dir, begin, hole, err) : RK_OK;
}
