/* fuzz_reader.c - no file makes raft-dump show what is not so.
 *
 * A segment, a saved snapshot, a payload or a history: whatever it is, entries
 * come in order, and each as its canonical line. */

#include <assert.h>

#include "base/mem.h"
#include "entry/line.h"
#include "fuzz.h"
#include "raftkit.h"

#define ALL_TYPES ((2U << RK_ENTRY_DELETE) - 1)

static bool
look_at(void *user, const struct rk_entry *entry)
{
	rk_index *before = user;
	struct line line;

	assert(entry->index > *before);
	*before = entry->index;
	assert(line_scan(entry->line, entry->line_len, true, &line));
	assert(line.len == entry->line_len);
	assert(line.index == entry->index && line.term == entry->term);
	return true;
}

static void
read_all(struct rk_reader *r)
{
	struct rk_read what = {.types = ALL_TYPES, .repeats = true};
	struct rk_reader_info info;
	struct rk_meta meta;
	struct rk_error err;
	rk_index last = 0;
	enum rk_code rc;

	rk_reader_info(r, &info);
	rc = rk_reader_read(r, &what, look_at, &last, &err);
	if (rc == RK_OK && info.last >= info.first)
		assert(last == info.last);
	if (rk_reader_meta(r, &meta, &err) == RK_OK)
		assert(meta.kind != nullptr);
	what.from = -2;
	last = 0;
	rc = rk_reader_read(r, &what, look_at, &last, &err);
	(void)rc;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const names[] = {"1.seg",          "saved.snap",
					    "5-2.data",       "5-2.json",
					    "history.ndjson", "x"};
	struct slice in = {data, size};
	uint8_t choice = fuzz_u8(&in);
	const char *path = fuzz_file(names[choice % LEN(names)], in);
	struct rk_reader *r;
	struct rk_error err;

	if (rk_reader_open(path, &r, &err) == RK_OK) {
		read_all(r);
		rk_reader_close(r);
	}
	return 0;
}
