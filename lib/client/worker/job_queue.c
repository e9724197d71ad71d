/* job_queue.c - copies of the entries that a worker is to hand out. */

#include "client/worker/job_queue.h"

#include <string.h>

#include "base/mem.h"

struct queued_entry *
job_queue_add(struct job_queue *q, const struct line *line)
{
	struct queued_entry *e;

	q->entries = mem_grow(q->entries, &q->cap, q->count + 1, sizeof *e);
	e = &q->entries[q->count++];
	*e = (struct queued_entry){.index = line->index,
				   .time_ms = line->time_ms,
				   .at = q->data.len};
	if (line->key.len != 0)
		line_key(line, e->key);
	if (line->by.len != 0)
		memcpy(e->author, line->by.data, line->by.len);
	line_decode_data(line, &q->data);
	e->len = q->data.len - e->at;
	bytes_append_char(&q->data, '\n');
	return e;
}

void
job_queue_clear(struct job_queue *q)
{
	q->count = q->data.len = 0;
}

void
job_queue_close(struct job_queue *q)
{
	mem_free(q->entries);
	mem_free(q->list);
	bytes_close(&q->data);
	bytes_close(&q->line);
}

struct rk_data
job_queue_data(const struct job_queue *q, size_t i)
{
	return (struct rk_data){q->data.data + q->entries[i].at,
				q->entries[i].len};
}

struct rk_entry
job_queue_entry(struct job_queue *q, size_t i)
{
	const struct queued_entry *e = &q->entries[i];
	const struct line_keyed keyed = {
		.key = {(const uint8_t *)e->key, strlen(e->key)},
		.by = {(const uint8_t *)e->author, strlen(e->author)}};
	struct rk_entry entry = {.index = e->index,
				 .type = RK_ENTRY_DATA,
				 .time_ms = e->time_ms,
				 .data = q->data.data + e->at,
				 .len = e->len,
				 .committed = true};

	q->line.len = 0;
	line_encode_keyed(&q->line, &entry, &keyed);
	entry.line = (const char *)q->line.data;
	entry.line_len = q->line.len;
	return entry;
}

struct rk_job
job_queue_describe(struct job_queue *q, size_t from, size_t count,
		   bool as_lines)
{
	const struct queued_entry *e = &q->entries[from], *last = e + count - 1;
	struct rk_job job = {.index = e->index,
			     .time_ms = e->time_ms,
			     .key = e->key,
			     .author = e->author,
			     .data = q->data.data + e->at,
			     .len = last->at + last->len - e->at + as_lines,
			     .count = count};
	size_t i;

	q->list = mem_grow(q->list, &q->list_cap, count, sizeof *q->list);
	for (i = 0; i < count; i++) {
		q->list[i] = job_queue_data(q, from + i);
		if (strcmp(e[i].author, e->author) != 0)
			job.author = "";
	}
	job.entries = q->list;
	return job;
}
