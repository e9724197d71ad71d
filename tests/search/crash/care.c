/* care.c - erase, mend, and get back what is lost. */

#include "care.h"

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "disk/offline/saved.h"
#include "disk/store/erasing.h"
#include "entry/line.h"
#include "member/snapshots/erase.h"

#define TIME_MS UINT64_C(1795417200000)

/* ---- erasing ---- */

/* In the order of lib/member/snapshots/erase.c. */
static enum rk_code
erase(struct work *w, struct erased_list *todo, rk_index since)
{
	struct history *h = machine_history(w->machine);
	enum rk_code rc;
	size_t i;

	for (i = 0; i < todo->count; i++) {
		struct erased *e = &todo->items[i];
		const struct erased *noted = erased_find(&w->erasing, e->index);

		e->since = since;
		if (noted) {
			*e = *noted;
		} else if (e->index >= history_first(h)) {
			if (history_measure(h, e, &w->err))
				return w->err.code;
			erased_add(&w->erasing, e);
		}
	}
	rc = erasing_write(w->dir, &w->erasing, &w->err);
	if (rc == RK_OK)
		rc = snapshot_sums_remove(w->dir, &w->err);
	for (i = 0; i < todo->count && rc == RK_OK; i++)
		rc = history_erase(h, &todo->items[i], &w->err);
	return rc;
}

static enum rk_code
look_at(struct work *w, const struct line *line)
{
	struct erased_list todo = {};
	struct bytes data = {};
	json_t *root = nullptr;
	enum rk_code rc;

	line_decode_data(line, &data);
	rc = json_read((struct slice){data.data, data.len}, LIMIT_JSON_BYTES,
		       &root, &w->err);
	if (rc == RK_OK && json_object_get(root, ERASED_KEY) != nullptr)
		rc = erased_decode(json_object_get(root, ERASED_KEY), &todo,
				   &w->err);
	if (rc == RK_OK && todo.count > 0)
		rc = erase(w, &todo, line->index);
	json_decref(root);
	erased_close(&todo);
	bytes_close(&data);
	return rc;
}

enum rk_code
care_applied(struct work *w, struct slice lines)
{
	enum rk_code rc = RK_OK;
	struct line line;
	size_t at;

	if (w->kind != WORK_ERASE)
		return RK_OK;
	for (at = 0; at < lines.len && rc == RK_OK; at += line.len) {
		if (!line_scan(lines.data + at, lines.len - at, false, &line))
			return error_set(&w->err, RK_CORRUPT, "no line");
		if (line.type == RK_ENTRY_CONFIGURATION)
			rc = look_at(w, &line);
	}
	return rc;
}

enum rk_code
care_resume(struct work *w)
{
	enum rk_code rc = erasing_resume(w->dir, &w->err);

	erased_close(&w->erasing);
	return rc == RK_OK ? erasing_read(w->dir, &w->erasing, &w->err) : rc;
}

void
care_expect(struct model *next, rk_index index)
{
	static const char members[] =
		"{\"voters\":[1],\"learners\":[],\"addresses\":"
		"{\"1\":\"http://localhost:1\"},\"" ERASED_KEY "\":";
	size_t at = next->ends[index - 1];
	struct slice was = {next->lines.data + at, next->ends[index] - at};
	struct erased_list list = {};
	struct bytes data = {};
	struct rk_entry entry = {.type = RK_ENTRY_CONFIGURATION};
	struct erased *e = &next->gone;
	bool has_data;

	has_data = erased_describe(was, at, e);
	assert(has_data);
	next->secret_len = e->data + 8 - e->type;
	assert(next->secret_len <= sizeof next->secret);
	memcpy(next->secret, was.data + e->type, next->secret_len);
	erased_apply(e, next->lines.data + at);
	e->since = ++next->last;
	erased_add(&list, e);
	bytes_append_text(&data, members);
	erased_encode(&list, &data);
	bytes_append_char(&data, '}');
	entry.index = next->last;
	entry.term = next->terms[next->last] = next->hard_state.term;
	entry.time_ms = TIME_MS + next->last;
	entry.data = data.data;
	entry.len = data.len;
	line_encode(&next->lines, &entry);
	next->ends[next->last] = next->lines.len;
	bytes_close(&data);
	erased_close(&list);
}

bool
care_is_due(const struct model *m)
{
	return m->snapshot < m->gone.since;
}

bool
care_same(const struct model *m, const struct bytes *lines, size_t from,
	  bool is_erased, bool may_be_half)
{
	const struct erased *e = &m->gone;
	size_t end = (size_t)erased_end(e);
	struct bytes copy = {};
	uint32_t difference;
	uint8_t *line;
	bool same;

	if (from > m->lines.len || lines->len != m->lines.len - from)
		return false;
	if (lines->len == 0 ||
	    memcmp(lines->data, m->lines.data + from, lines->len) == 0)
		return true;
	if (is_erased || e->index == 0 || e->offset < from)
		return false;
	bytes_append(&copy, lines->data, lines->len);
	line = copy.data + (e->offset - from);
	difference =
		crc32c(0, line, end - (size_t)e->offset) ^
		crc32c(0, m->lines.data + e->offset, end - (size_t)e->offset);
	erased_apply(e, line);
	same = (may_be_half || difference == e->crc32c) &&
	       memcmp(copy.data, m->lines.data + from, copy.len) == 0;
	bytes_close(&copy);
	return same;
}

bool
care_like(struct slice lines, struct slice log)
{
	struct line line;
	size_t at;

	for (at = 0; at < lines.len; at += line.len) {
		if (!line_scan(lines.data + at, lines.len - at, true, &line))
			return false;
		if (memcmp(lines.data + at, log.data + at, line.len) != 0 &&
		    !erased_is_of((struct slice){lines.data + at, line.len},
				  (struct slice){log.data + at, line.len}))
			return false;
	}
	return true;
}

/* ---- mending ---- */

static enum rk_code
lose_byte(struct work *w, const struct history_files *parts, uint64_t offset,
	  uint8_t was)
{
	uint8_t is = was ^ 1;
	struct iovec piece = {&is, 1};
	const struct part *part;
	uint64_t room;
	enum rk_code rc;

	part = parts_find(parts, offset, &room);
	rc = file_write_at(part->fd, &piece, 1, offset - part->from, &w->err);
	return rc == RK_OK ? file_sync_data(part->fd, &w->err) : rc;
}

enum rk_code
care_mend(struct work *w, const struct model *next)
{
	struct history *history = machine_history(w->machine);
	uint64_t at = next->lost;
	uint64_t from = sums_block(at);
	uint64_t to = sums_block_end(at);
	struct history_files parts = {};
	struct slice text;
	enum rk_code rc = history_flush(history, &w->err);

	if (rc != RK_OK)
		return rc;
	if (from < history_beginning(history)->offset)
		from = history_beginning(history)->offset;
	if (to > history_bytes(history))
		to = history_bytes(history);
	text = (struct slice){next->lines.data + from, (size_t)(to - from)};
	if (!history_copy_parts(history, from, to, &parts))
		return error_set(&w->err, RK_FAILED, "no descriptor");
	rc = lose_byte(w, &parts, at, next->lines.data[at]);
	if (rc == RK_OK)
		rc = history_repair(&parts, text, from, &w->err);
	parts_close(&parts);
	return rc;
}

enum rk_code
care_refill(struct work *w)
{
	struct snapshot_header h = {};
	struct bytes all = {};
	struct iovec piece;
	char *path = file_path(w->dir, "refill.part");
	struct rk_saved *saved = nullptr;
	struct rk_error ignored;
	enum rk_code rc;
	int fd;

	if (w->other->commit > 0)
		work_encode(w, w->other, w->other->commit, &h, &all);
	snapshot_header_close(&h);
	piece = (struct iovec){all.data, all.len};
	rc = file_open(path, FILE_CREATE, &fd, &w->err);
	if (rc == RK_OK) {
		rc = file_truncate(fd, 0, &w->err);
		if (rc == RK_OK)
			rc = file_write_at(fd, &piece, 1, 0, &w->err);
		if (rc == RK_OK)
			rc = rk_saved_open(fd, path, &saved, &w->err);
		if (rc == RK_OK)
			rc = restore_take_saved(saved_of(saved), w->dir,
						&saved_of(saved)->header,
						&w->err);
		if (saved != nullptr)
			rk_saved_close(saved);
		file_close(fd);
		(void)!file_unlink(path, &ignored);
	}
	bytes_close(&all);
	mem_free(path);
	return rc;
}
