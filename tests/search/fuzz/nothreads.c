/* nothreads.c - writer.h and janitor.h without threads: what is handed over
 * is done at once. */

#include <assert.h>

#include "base/mem.h"
#include "member/node/janitor.h"
#include "member/storage/writer.h"

struct writer {
	struct log *log;
	struct writer_done *done;
	size_t count;
	size_t cap;
	size_t taken;
};

enum rk_code
writer_open(struct log *log, int event_fd, struct writer **writer,
	    struct rk_error *err)
{
	struct writer *w = mem_alloc(1, sizeof *w);

	(void)event_fd;
	(void)err;
	w->log = log;
	*writer = w;
	return RK_OK;
}

void
writer_close(struct writer *w)
{
	struct writer_done done;

	if (w == nullptr)
		return;
	while (writer_poll(w, &done))
		log_placement_close(&done.placement);
	log_close(w->log);
	mem_free(w->done);
	mem_free(w);
}

void
writer_submit(struct writer *w, const struct log_op *ops, size_t count)
{
	struct writer_done *done;
	size_t i;

	w->done = mem_grow(w->done, &w->cap, w->count + 1, sizeof *w->done);
	done = &w->done[w->count++];
	*done = (struct writer_done){.seq = ops[count - 1].seq};
	for (i = 0; i < count; i++) {
		done->entries += ops[i].count;
		done->bytes += ops[i].lines.len;
	}
	done->rc = log_write(w->log, ops, count, &done->placement, &done->err);
	assert(done->rc == RK_OK);
	done->room = log_room(w->log);
	done->wants_segment = log_wants_segment(w->log);
}

void
writer_reserve(struct writer *w, uint64_t bytes)
{
	uint64_t seq = w->count > 0 ? w->done[w->count - 1].seq : 0;

	w->done = mem_grow(w->done, &w->cap, w->count + 1, sizeof *w->done);
	w->done[w->count++] = (struct writer_done){
		.seq = seq,
		.room = log_room(w->log),
		.asked = bytes,
		.is_reserved = true,
	};
}

bool
writer_poll(struct writer *w, struct writer_done *done)
{
	if (w->taken == w->count)
		return false;
	*done = w->done[w->taken++];
	return true;
}

struct janitor {
	struct job *ran;
	struct job **last;
};

enum rk_code
janitor_open(int event_fd, struct janitor **janitor, struct rk_error *err)
{
	struct janitor *j = mem_alloc(1, sizeof *j);

	(void)event_fd;
	(void)err;
	j->last = &j->ran;
	*janitor = j;
	return RK_OK;
}

void
janitor_submit(struct janitor *j, struct job *job)
{
	job->run(job);
	job->next = nullptr;
	*j->last = job;
	j->last = &job->next;
}

bool
janitor_poll(struct janitor *j)
{
	bool any = j->ran != nullptr;
	struct job *job;

	while ((job = j->ran) != nullptr) {
		j->ran = job->next;
		if (j->ran == nullptr)
			j->last = &j->ran;
		job->done(job);
	}
	return any;
}

void
janitor_close(struct janitor *j)
{
	if (j == nullptr)
		return;
	janitor_poll(j);
	mem_free(j);
}
