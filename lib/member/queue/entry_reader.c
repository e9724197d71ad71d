/* entry_reader.c - read applied entries that may or may not be neighbours. */

#include "member/queue/entry_reader.h"

#include "base/error.h"
#include "member/history/key_table.h"
#include "member/queue/job_key.h"

#define PIECE_LEAST_BYTES (1U << 10)
#define PIECE_MOST_BYTES  (256U << 10)

/* An entry within this distance after the last piece continues it. */
#define NEAR_ENTRIES 32

void
entry_reader_close(struct entry_reader *r)
{
	bytes_close(&r->lines);
	*r = (struct entry_reader){.node = r->node};
}

static enum rk_code
fill(struct entry_reader *r, rk_index index, struct rk_error *err)
{
	const rk_index end = machine_applied(r->node->machine) + 1;
	const bool goes_on =
		r->to != 0 && index >= r->to && index - r->to < NEAR_ENTRIES;

	if (!goes_on)
		r->piece_bytes = PIECE_LEAST_BYTES;
	else if (r->piece_bytes < PIECE_MOST_BYTES)
		r->piece_bytes *= 4;
	r->lines.len = 0;
	r->from = index;
	r->line = (struct line){};
	if (index >= end)
		error_set(err, RK_ABSENT, "no entry %" PRIu64, index);
	else if (history_read(machine_history(r->node->machine), index, end,
			      r->piece_bytes, &r->lines, &r->to, err) == RK_OK)
		return RK_OK;
	r->from = r->to = 0;
	return err->code;
}

enum rk_code
entry_reader_step(struct entry_reader *r, rk_index index, struct rk_error *err)
{
	if ((index < r->from || index >= r->to) && fill(r, index, err))
		return err->code;
	if (r->line.index == 0 || r->line.index > index) {
		r->line = (struct line){};
		r->text = r->lines.data;
	}
	while (r->line.index != index) {
		r->text += r->line.len;
		if (!line_step(r->text,
			       (size_t)(r->lines.data + r->lines.len - r->text),
			       &r->line)) {
			r->from = r->to = 0;
			return error_set(err, RK_CORRUPT,
					 "history: no entry at index %" PRIu64,
					 index);
		}
	}
	return RK_OK;
}

enum rk_code
entry_reader_scan(struct entry_reader *r, rk_index index, struct line *line,
		  struct rk_error *err)
{
	if (entry_reader_step(r, index, err))
		return err->code;
	if (line_scan(r->text, r->line.len, true, line))
		return RK_OK;
	return error_set(err, RK_CORRUPT, "history: no entry at index %" PRIu64,
			 index);
}

enum rk_code
entry_reader_key(struct entry_reader *r, const char *group,
		 enum group_key_kind kind, rk_index job, struct line *line,
		 struct rk_error *err)
{
	char key[JOB_KEY_BYTES];
	struct key_entry entry;

	if (!keys_find(key_table(r->node), job_key_of(key, group, kind, job),
		       &entry))
		return error_set(err, RK_ABSENT, "no such key: %s", key);
	return entry_reader_scan(r, entry.at, line, err);
}
