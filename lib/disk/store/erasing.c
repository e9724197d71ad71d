/* erasing.c - DIR/erasing: data that are being erased. */

#include "disk/store/erasing.h"

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "disk/store/snapshot_files.h"
#include "disk/store/twin.h"

#define NAME "erasing"

enum rk_code
erasing_find(const char *dir, struct erased_list *list, bool *found,
	     struct rk_error *err)
{
	json_t *root;
	enum rk_code rc = twin_read(dir, NAME, &root, err);

	*found = rc != RK_ABSENT;
	if (!rc && erased_decode(root, list, err))
		rc = error_wrap(err, "%s/" NAME, dir);
	for (size_t i = 0; !rc && i < list->count; i++) {
		if (!list->items[i].has_crc32c)
			rc = error_set(err, RK_CORRUPT,
				       "%s/" NAME ": item %zu has no checksum",
				       dir, i);
	}
	json_decref(root);
	return rc == RK_ABSENT ? RK_OK : rc;
}

enum rk_code
erasing_read(const char *dir, struct erased_list *list, struct rk_error *err)
{
	bool ignored;

	return erasing_find(dir, list, &ignored, err);
}

enum rk_code
erasing_write(const char *dir, const struct erased_list *list,
	      struct rk_error *err)
{
	struct bytes text = {};
	enum rk_code rc;

	erased_encode_private(list, &text);
	bytes_append_char(&text, '\n');
	rc = erased_has_private(&text) ? identity_raise(dir, err) : RK_OK;
	if (!rc)
		rc = twin_write(dir, NAME, (struct slice){text.data, text.len},
				err);
	bytes_close(&text);
	return rc;
}

enum rk_code
erasing_admit(const char *dir, const struct snapshot_header *h,
	      struct rk_error *err)
{
	return erased_has_private(&h->erased) ? identity_raise(dir, err)
					      : RK_OK;
}

enum rk_code
erasing_remove(const char *dir, struct rk_error *err)
{
	static const char *const names[] = {"machine", "history", "snapshot"};
	size_t i;

	/* Otherwise a power failure could bring back unlinked files. */
	for (i = 0; i < LEN(names); i++)
		if (file_sync_dir(path_join(dir, names[i]).text, err) &&
		    err->code != RK_ABSENT)
			return err->code;
	return twin_remove(dir, NAME, err) ? err->code
					   : file_sync_dir(dir, err);
}

/* Whether the entry is in the payload of `h`. */
static bool
is_in_payload(const struct snapshot_header *h, const struct erased *e)
{
	return e->offset >= h->begin.offset && e->index <= h->meta.last.index &&
	       erased_end(e) <= snapshot_end(h);
}

/* Entries that the header lists were already erased when it was written. The
 * index is no guide: a member that was offline may erase data, and then take a
 * snapshot of old entries. */
enum rk_code
erasing_adapt(const char *dir, struct snapshot_header *h, struct rk_error *err)
{
	struct erased_list list = {};
	struct erased_list listed = {};
	uint64_t end = snapshot_end(h);
	const struct erased *e;
	enum rk_code rc;
	size_t before;
	size_t i;

	rc = erasing_read(dir, &list, err);
	if (!rc && list.count > 0)
		rc = snapshot_header_erased(h, &listed, err);
	before = listed.count;
	for (i = 0; i < list.count && !rc; i++) {
		e = &list.items[i];
		if (!is_in_payload(h, e) ||
		    erased_find(&listed, e->index) != nullptr)
			continue;
		h->crc32c ^= crc32c_join(e->crc32c, 0, end - erased_end(e));
		erased_add(&listed, e);
	}
	if (listed.count > before) {
		h->erased.len = 0;
		erased_encode(&listed, &h->erased);
	}
	erased_close(&listed);
	erased_close(&list);
	return rc;
}

/* Adjust `*crc`, the checksum up to `end`, by the difference that erasing `e`
 * would make. */
static enum rk_code
adjust_checksum(const struct history_files *p, const struct erased *e,
		uint64_t end, uint32_t *crc, struct rk_error *err)
{
	size_t len = e->data + e->len;
	uint8_t *line = mem_resize(nullptr, len, 1);
	enum rk_code rc = snapshot_read(p, line, len, e->offset, err);
	uint32_t before;

	if (!rc) {
		before = crc32c(0, line, len);
		erased_apply(e, line);
		*crc ^= crc32c_join(before ^ crc32c(0, line, len), 0,
				    end - erased_end(e));
	}
	mem_free(line);
	return rc;
}

enum rk_code
erasing_adapt_to_files(const char *dir, const struct history_files *p,
		       struct snapshot_header *h, struct rk_error *err)
{
	struct erased_list list = {};
	enum rk_code rc = erasing_read(dir, &list, err);
	size_t i;

	for (i = 0; i < list.count && !rc; i++)
		if (is_in_payload(h, &list.items[i]))
			rc = adjust_checksum(p, &list.items[i], snapshot_end(h),
					     &h->crc32c, err);
	erased_close(&list);
	return rc;
}

static enum rk_code
erase_one(const struct history_files *p, const struct erased *e,
	  struct rk_error *err)
{
	size_t len = e->data + e->len;
	uint8_t *line = mem_resize(nullptr, len, 1);
	const struct part *part;
	uint64_t avail;
	enum rk_code rc;

	rc = snapshot_read(p, line, len, e->offset, err);
	if (!rc) {
		erased_apply(e, line);
		part = parts_find(p, e->offset, &avail);
		rc = file_write(part->fd, line, len, e->offset - part->from,
				err);
	}
	mem_free(line);
	/* An unreadable line is corrupt, and its repair erases the data. */
	return rc == RK_CORRUPT ? RK_OK : rc;
}

static enum rk_code
erase_in(const char *dir, const struct snapshot_header *h,
	 const struct erased_list *list, struct rk_error *err)
{
	struct history_files parts = {};
	enum rk_code rc = RK_OK;
	size_t i;

	if (snapshot_open(dir, h, FILE_WRITE, &parts, err))
		return RK_OK; /* A corrupt one has no payload to keep. */
	for (i = 0; i < list->count && !rc; i++) {
		if (is_in_payload(h, &list->items[i]))
			rc = erase_one(&parts, &list->items[i], err);
	}
	parts_close(&parts);
	return rc;
}

enum rk_code
erasing_resume(const char *dir, struct rk_error *err)
{
	struct erased_list list = {};
	struct snapshot_header *headers = nullptr;
	enum rk_code rc;
	size_t count = 0;
	size_t i;

	rc = erasing_read(dir, &list, err);
	if (!rc && list.count > 0)
		rc = snapshot_list(dir, &headers, &count, err);
	for (i = 0; i < count && !rc; i++)
		rc = erase_in(dir, &headers[i], &list, err);
	snapshot_list_free(headers, count);
	erased_close(&list);
	return rc;
}
