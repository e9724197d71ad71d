/* queue_batch.c - the entries that the leader writes for a group at once. */

#include "member/queue/queue_batch.h"

#include "base/error.h"
#include "base/mem.h"
#include "member/leader/service.h"
#include "member/queue/job_key.h"

/* ---- entries ---- */

/* Until the batch is sent, the length of each entry says where its data begin.
 */
struct bytes *
queue_batch_put(struct queue_batch *b, struct slice key)
{
	struct append_body *const body = &b->body;
	struct body_keys *const keys = &body->keys;
	const size_t i = body->count++;

	body->entries = mem_grow(body->entries, &b->entry_cap, body->count,
				 sizeof *body->entries);
	keys->each = mem_grow(keys->each, &b->key_cap, body->count,
			      sizeof *keys->each);
	keys->deletes = mem_grow(keys->deletes, &b->delete_cap, body->count,
				 sizeof *keys->deletes);
	body->entries[i].len = body->decoded.len;
	keys->each[i].len = key.len;
	keys->deletes[i] = false;
	bytes_append(&keys->decoded, key.data, key.len);
	return &body->decoded;
}

void
queue_batch_delete(struct queue_batch *b, struct slice key)
{
	queue_batch_put(b, key);
	b->body.keys.deletes[b->body.count - 1] = true;
}

void
queue_batch_put_head(struct queue_batch *b, const char *group,
		     const struct queue_head *head)
{
	char key[JOB_KEY_BYTES];

	queue_head_format(head,
			  queue_batch_put(b, job_key_join(key, KEY_POSITIONS,
							  group, "")));
}

void
queue_batch_send(struct node *n, struct queue_batch *b)
{
	struct append_body *const body = &b->body;
	size_t end = body->decoded.len;

	for (size_t i = body->count; i-- > 0;) {
		const size_t begin = body->entries[i].len;

		body->entries[i].len = end - begin;
		end = begin;
	}
	if (body->count > 0) {
		bytes_reserve(&body->decoded, 1); /* All may be deletions. */
		body->keys.is_used = true;
		append_body_point(body);
		service_append_take(n, body, b->uses_reserve);
	}
	queue_batch_close(b);
}

void
queue_batch_close(struct queue_batch *b)
{
	append_body_close(&b->body);
	*b = (struct queue_batch){};
}

/* ---- the writes of a step ---- */

static void
put_record(struct queue_batch *b, struct job_source *s, struct slice key,
	   const struct queue_write *w)
{
	struct queue_record r = w->record, old;
	struct job_beginning o;
	uint64_t ignored;

	job_source_origin(s, w->index, &o);
	r.key = slice_of(o.key);
	r.time_ms = o.time_ms;
	if (w->kind == WRITE_SAME_RUN) {
		r.end = END_RETURNED;
		if (job_source_record(s, w->index, &old, &ignored)) {
			r.end = old.end != END_RUNNING ? old.end : END_LOST;
			r.number = old.number;
			r.host = old.host;
			r.message = old.end != END_RUNNING ? old.message
							   : slice_of("");
		}
	}
	queue_record_format(&r, queue_batch_put(b, key));
}

static void
put_data(struct queue_batch *b, struct job_source *s, struct slice key,
	 const struct queue_write *w)
{
	struct line line;

	if (job_source_data(s, w->index, w->kind == WRITE_COPY_FAILED, &line) &&
	    line.type == RK_ENTRY_DATA)
		line_decode_data(&line, queue_batch_put(b, key));
	else if (!s->error.code)
		error_set(&s->error, RK_FAILED, "job %" PRIu64 " has no data",
			  w->index);
}

static struct slice
key_of(char key[JOB_KEY_BYTES], const struct job_source *s,
       const struct queue_write *w)
{
	static const enum group_key_kind kinds[] = {
		[WRITE_RECORD] = GROUP_KEY_RECORD,
		[WRITE_SAME_RUN] = GROUP_KEY_RECORD,
		[DELETE_RECORD] = GROUP_KEY_RECORD,
		[WRITE_FAILED] = GROUP_KEY_FAILED,
		[DELETE_FAILED] = GROUP_KEY_FAILED,
		[WRITE_COPY] = GROUP_KEY_RETRY,
		[WRITE_COPY_FAILED] = GROUP_KEY_RETRY,
		[DELETE_COPY] = GROUP_KEY_RETRY,
	};
	const struct job_group *const g = s->group;

	if (w->kind != DELETE_LEASE)
		return job_key_of(key, g->name, kinds[w->kind], w->index);
	return job_key_of_lease(
		key, g->name,
		g->names[queue_view_lease(&s->view, w->index) - g->leases]
			.name);
}

void
queue_batch_add_plan(struct queue_batch *b, struct job_source *s,
		     const struct queue_plan *p)
{
	char key[JOB_KEY_BYTES];

	for (size_t i = 0; i < p->write_count && !s->error.code; i++) {
		const struct queue_write *const w = &p->writes[i];

		switch (w->kind) {
		case WRITE_RECORD:
		case WRITE_SAME_RUN:
			put_record(b, s, key_of(key, s, w), w);
			break;
		case WRITE_FAILED:
		case WRITE_COPY:
		case WRITE_COPY_FAILED:
			put_data(b, s, key_of(key, s, w), w);
			break;
		case WRITE_HEAD:
			queue_batch_put_head(b, s->group->name, &p->head);
			break;
		case DELETE_RECORD:
		case DELETE_FAILED:
		case DELETE_COPY:
		case DELETE_LEASE:
			queue_batch_delete(b, key_of(key, s, w));
			break;
		}
	}
}
