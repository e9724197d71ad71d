/* append_reply.c - the indexes that the entries of a request have got. */

#include "member/leader/append_reply.h"

#include "base/mem.h"

void
append_reply_close(struct append_reply *r)
{
	mem_free(r->runs);
	*r = (struct append_reply){};
}

void
append_reply_add(struct append_reply *r, rk_index index, uint64_t count)
{
	struct reply_run *last =
		r->run_count != 0 ? &r->runs[r->run_count - 1] : nullptr;

	if (last != nullptr && last->index + last->count == index) {
		last->count += count;
		return;
	}
	r->runs = mem_grow(r->runs, &r->run_cap, r->run_count + 1,
			   sizeof *r->runs);
	r->runs[r->run_count++] = (struct reply_run){index, count};
}

rk_index
append_reply_last(const struct append_reply *r)
{
	rk_index last = 0, at;
	size_t i;

	for (i = 0; i < r->run_count; i++) {
		at = r->runs[i].index + r->runs[i].count - 1;
		last = at > last ? at : last;
	}
	return last;
}
