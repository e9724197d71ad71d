/* feed_job.c - jobs on the machine's thread. */

#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/machine/replies.h"
#include "entry/line.h"
#include "member/feed/feed_parts.h"

/* A job with a larger buffer is kept for reuse only while entries are
 * waiting. */
#define SPARE_BYTES (256U << 10)

/* Normalize the result of a machine's callback, which need not set `err`. */
static enum rk_code
callback_result(enum rk_code rc, struct rk_error *err)
{
	if (rc && err->text[0] == '\0')
		error_set(err, rc, "no reason given");
	if (rc)
		err->code = rc;
	return rc;
}

/* ---- entries ---- */

static void
make_room(struct feed_job *j)
{
	if (j->count < j->cap)
		return;
	j->cap = j->cap != 0 ? 2 * j->cap : 64;
	j->entries = mem_resize(j->entries, j->cap, sizeof *j->entries);
	j->indexes = mem_resize(j->indexes, j->cap, sizeof *j->indexes);
	j->sums = mem_resize(j->sums, j->cap, sizeof *j->sums);
}

/* Find the entries of the job that are for the machine. */
static void
read_entries(struct feed_job *j)
{
	struct bytes *data = &j->data;
	size_t at, offset = 0, i;
	struct line line = {};
	struct rk_entry *e;
	rk_index skipped;

	for (at = 0; at < j->lines.len; at += line.len) {
		if (!line_scan_next(j->lines.data + at, j->lines.len - at, true,
				    &line))
			break;
		if (feed_skips_parse_key(line.key, &skipped))
			j->has_skip = true;
		if (line.type != RK_ENTRY_DATA || line.repeat != 0 ||
		    line.key.len != 0 ||
		    feed_skips_contain(&j->skips, line.index))
			continue;
		make_room(j);
		j->indexes[j->count] = line.index;
		e = &j->entries[j->count++];
		*e = (struct rk_entry){.index = line.index,
				       .term = line.term,
				       .time_ms = line.time_ms,
				       .committed = true,
				       .len = data->len,
				       .line = (char *)j->lines.data + at,
				       .line_len = line.len};
		line_decode_data(&line, data);
		e->len = data->len - e->len;
		/* For machines that expect C strings. */
		bytes_append_char(data, '\0');
	}
	for (i = 0; i < j->count; offset += j->entries[i++].len + 1)
		j->entries[i].data = data->data + offset;
	j->is_read = true;
}

/* Compute the sum after each reply. */
static void
add_sums(struct feed_job *j)
{
	const struct rk_replies *r = j->replies;
	const uint8_t *at = r->data.data;
	size_t i;

	for (i = 0; i < r->count && i < j->count; at += r->sizes[i++]) {
		j->state->sum = kept_next_sum(j->state->sum, j->indexes[i],
					      (struct slice){at, r->sizes[i]});
		j->sums[i] = j->state->sum;
	}
}

static void
run_apply(struct feed_job *j)
{
	if (!j->is_read)
		read_entries(j);
	if (j->count != 0)
		j->rc = callback_result(j->machine->apply(j->machine->user,
							  j->entries, j->count,
							  j->replies, &j->err),
					&j->err);
	if (!j->rc && j->replies->count != j->count)
		j->rc = error_set(&j->err, RK_FAILED,
				  "the machine gave %zu answers to %zu entries",
				  j->replies->count, j->count);
	add_sums(j);
}

/* ---- states ---- */

/* Sanitize the machine's name for the state file. */
static void
write_name(char out[STATE_NAME_BYTES], const char *name)
{
	size_t i;

	for (i = 0;
	     name != nullptr && name[i] != '\0' && i + 1 < STATE_NAME_BYTES;
	     i++)
		out[i] = name[i] > ' ' && name[i] <= '~' ? name[i] : '_';
	out[i] = '\0';
}

static enum rk_code
begin(struct feed_job *j)
{
	return callback_result(j->machine->begin(j->machine->user, &j->err),
			       &j->err);
}

enum rk_code
feed_check_state(const struct rk_machine *machine,
		 const struct state_head *head, rk_index first,
		 struct rk_error *err)
{
	char name[STATE_NAME_BYTES];

	write_name(name, machine->name);
	if (strcmp(name, head->name) != 0 || head->version != machine->version)
		return error_set(err, RK_REJECTED,
				 "it belongs to machine '%s', version %" PRIu64,
				 head->name, head->version);
	if (head->index + 1 < first)
		return error_set(err, RK_REJECTED,
				 "the entries after it are forgotten");
	return RK_OK;
}

static enum rk_code
load(struct feed_job *j, int fd, struct rk_error *err)
{
	if (feed_check_state(j->machine, &j->head, j->from, err))
		return err->code;
	return callback_result(j->machine->load(j->machine->user, fd, err),
			       err);
}

/* Start from the saved state, if there is a usable one. Otherwise `err` says
 * why not, and the machine starts empty. */
static void
run_begin(struct feed_job *j)
{
	enum rk_code rc;
	int fd;

	j->state->is_broken = false;
	j->state->sum = 0;
	j->rc = begin(j);
	if (j->rc || j->machine->load == nullptr)
		return;
	rc = state_file_open(j->dir, &j->head, &fd, &j->err);
	j->has_state_file = !rc;
	if (!rc) {
		rc = load(j, fd, &j->err);
		file_close(fd);
	}
	if (!rc) {
		j->state->sum = j->head.sum;
		return;
	}
	j->head = (struct state_head){};
	if (rc != RK_ABSENT) /* The state may be partly loaded. */
		j->rc = begin(j);
}

static void
run_save(struct feed_job *j)
{
	int fd;

	j->head = (struct state_head){.index = j->to - 1,
				      .skips = j->head.skips,
				      .sum = j->state->sum,
				      .version = j->machine->version};
	write_name(j->head.name, j->machine->name);
	j->rc = state_file_begin(j->dir, &fd, &j->err);
	if (j->rc)
		return;
	j->rc = callback_result(j->machine->save(j->machine->user, fd, &j->err),
				&j->err);
	if (j->rc)
		state_file_drop(j->dir, fd);
	else
		j->rc = state_file_finish(j->dir, fd, &j->head, &j->err);
}

/* ---- jobs ---- */

static void
run(struct job *job)
{
	struct feed_job *j = (struct feed_job *)job;

	if (atomic_load(&j->state->is_closing)) {
		j->is_cancelled = true;
	} else if (j->work == FEED_BEGIN) {
		run_begin(j);
		j->state->is_broken = j->rc != RK_OK;
	} else if (j->state->is_broken) {
		j->is_cancelled = true;
	} else if (j->work == FEED_SAVE) {
		run_save(j);
	} else {
		run_apply(j);
		j->state->is_broken = j->rc != RK_OK;
	}
}

static void
finish(struct job *job)
{
	struct feed_job *j = (struct feed_job *)job;

	j->done(j);
	feed_job_free(j);
}

static void
run_read(struct job *job)
{
	read_entries((struct feed_job *)job);
}

static void
done_read(struct job *job)
{
	struct feed_job *j = (struct feed_job *)job;
	struct feed *f = j->node->feed;

	f->reading--;
	j->job.run = run;
	j->job.done = finish;
	janitor_submit(f->thread, &j->job);
}

void
feed_job_submit(struct feed_job *j, bool reads_ahead)
{
	struct feed *f = j->node->feed;

	if (!reads_ahead && f->reading == 0) {
		janitor_submit(f->thread, &j->job);
		return;
	}
	f->reading++;
	j->job.run = run_read;
	j->job.done = done_read;
	janitor_submit(f->reader, &j->job);
}

/* Reusing a job's buffers avoids page faults. */
static struct feed_job *
take_spare(struct feed *f)
{
	struct feed_job *j, old;

	if (f->spare_count == 0) {
		j = mem_alloc(1, sizeof *j);
		j->replies = rk_replies_new();
		return j;
	}
	j = f->spare[--f->spare_count];
	old = *j;
	*j = (struct feed_job){.lines = old.lines,
			       .data = old.data,
			       .entries = old.entries,
			       .indexes = old.indexes,
			       .sums = old.sums,
			       .cap = old.cap,
			       .replies = old.replies};
	j->lines.len = j->data.len = 0;
	j->replies->data.len = j->replies->count = 0;
	return j;
}

struct feed_job *
feed_job_new(struct node *n, enum feed_work work,
	     void (*done)(struct feed_job *j))
{
	struct feed *f = n->feed;
	struct feed_job *j = take_spare(f);

	j->job.run = run;
	j->job.done = finish;
	j->done = done;
	j->node = n;
	j->machine = f->machine;
	j->state = &f->state;
	j->dir = n->dir;
	j->work = work;
	if (work == FEED_APPLY && f->skips.count != 0) {
		j->skips.items = mem_dup(f->skips.items,
					 f->skips.count * sizeof(rk_index));
		j->skips.count = f->skips.count;
	}
	f->jobs++;
	return j;
}

static void
free_memory(struct feed_job *j)
{
	bytes_close(&j->lines);
	bytes_close(&j->data);
	mem_free(j->entries);
	mem_free(j->indexes);
	mem_free(j->sums);
	rk_replies_free(j->replies);
	mem_free(j);
}

void
feed_job_free(struct feed_job *j)
{
	struct feed *f = j->node->feed;
	size_t i;

	f->jobs--;
	mem_free(j->skips.items);
	if (f->spare_count == LEN(f->spare)) {
		free_memory(j);
		return;
	}
	f->spare[f->spare_count++] = j;
	if (f->submitted < machine_applied(j->node->machine))
		return;
	for (i = f->spare_count; i-- > 0;) {
		if (f->spare[i]->lines.cap <= SPARE_BYTES)
			continue;
		free_memory(f->spare[i]);
		f->spare[i] = f->spare[--f->spare_count];
	}
}

void
feed_jobs_close(struct feed *f)
{
	while (f->spare_count != 0)
		free_memory(f->spare[--f->spare_count]);
}
