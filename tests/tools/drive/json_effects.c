/* json_effects.c - what a core did, as JSON. */

#include "json_effects.h"

#include <assert.h>
#include <inttypes.h>

#include "base/mem.h"
#include "json_message.h"

static const char *const status_name[] = {
	[RESULT_COMMITTED] = "committed",
	[RESULT_LOST] = "lost",
	[RESULT_REFUSED] = "refused",
};
static_assert(LEN(status_name) == RESULT_REFUSED + 1, "name every status");

const char *
json_effects_result_name(enum result_status status)
{
	return status_name[status];
}

/* Term of the entry at `index` of those that `p` appends. */
static rk_term
term_of(const struct event *ev, const struct effect_persist *p, rk_index index)
{
	const struct message_append *append;
	uint64_t skip;
	size_t i;

	if (p->append_term)
		return p->append_term;
	assert(ev->type == EVENT_RECEIVE);
	append = &ev->as.receive->as.append;
	skip = index - append->prev.index - 1;
	for (i = 0; i < append->run_count; i++) {
		if (skip < append->runs[i].count)
			return append->runs[i].term;
		skip -= append->runs[i].count;
	}
	assert(false);
	return 0;
}

static uint32_t
size_of(const struct event *ev, const struct effect_persist *p, rk_index index)
{
	if (ev->type == EVENT_PROPOSE)
		return ev->as.propose.sizes[index - p->append_from];
	if (ev->type == EVENT_RECEIVE && p->append_term == 0) {
		const struct message_append *append =
			&ev->as.receive->as.append;

		return append->sizes[index - append->prev.index - 1];
	}
	return 0;
}

/* The configurations among the appended entries; null: none. */
static json_t *
write_configurations(const struct event *ev, const struct effect_persist *p)
{
	json_t *list = json_array();
	const struct message_append *append;
	struct configuration_at own;
	size_t i;

	if (p->configuration) {
		own.index = p->append_from;
		own.configuration = *p->configuration;
		json_array_append_new(list,
				      json_field_from_configuration(&own));
	} else if (ev->type == EVENT_RECEIVE && p->append_term == 0) {
		append = &ev->as.receive->as.append;
		for (i = 0; i < append->configuration_count; i++)
			if (append->configurations[i].index >= p->append_from)
				json_array_append_new(
					list,
					json_field_from_configuration(
						&append->configurations[i]));
	}
	if (json_array_size(list) > 0)
		return list;
	json_decref(list);
	return nullptr;
}

static json_t *
write_append(const struct event *ev, const struct effect_persist *p)
{
	json_t *object = json_object(), *terms = json_array();
	json_t *sizes = json_array(), *configurations;
	rk_index i;

	json_field_set(object, "from", json_field_from_u64(p->append_from));
	json_field_set(object, "to", json_field_from_u64(p->append_to));
	for (i = p->append_from; i < p->append_to; i++) {
		json_array_append_new(terms,
				      json_field_from_u64(term_of(ev, p, i)));
		json_array_append_new(sizes,
				      json_field_from_u64(size_of(ev, p, i)));
	}
	json_field_set(object, "terms", terms);
	json_field_set(object, "sizes", sizes);
	if (p->append_type != RK_ENTRY_DATA)
		json_field_set(object, "type",
			       json_string(rk_entry_type_name(p->append_type)));
	configurations = write_configurations(ev, p);
	if (configurations)
		json_field_set(object, "configurations", configurations);
	return object;
}

static json_t *
write_persist(const struct event *ev, const struct effect_persist *p)
{
	json_t *object = json_object();

	json_field_set(object, "seq", json_field_from_u64(p->seq));
	if (p->has_hard_state) {
		json_field_set(object, "term",
			       json_field_from_u64(p->hard_state.term));
		json_field_set(object, "vote",
			       json_field_from_u64(p->hard_state.vote));
	}
	if (p->truncate_from)
		json_field_set(object, "truncate_from",
			       json_field_from_u64(p->truncate_from));
	if (p->append_to > p->append_from)
		json_field_set(object, "append", write_append(ev, p));
	return object;
}

static json_t *
write_send(const struct effect_send *send)
{
	json_t *object = json_object();

	json_field_set(object, "gate", json_field_from_u64(send->gate));
	json_field_set(object, "deadline",
		       json_field_from_u64(send->deadline_ms));
	json_field_set(object, "message", json_message_write(&send->message));
	return object;
}

static json_t *
write_result(const struct effect_result *r)
{
	json_t *object = json_object();

	json_field_set(object, "token", json_field_from_u64(r->token));
	json_field_set(object, "status",
		       json_string(json_effects_result_name(r->status)));
	json_field_set(object, "index", json_field_from_u64(r->index));
	json_field_set(object, "count", json_field_from_u64(r->count));
	json_field_set(object, "term", json_field_from_u64(r->term));
	return object;
}

static json_t *
write_read(const struct effect_read *r)
{
	json_t *object = json_object();

	json_field_set(object, "token", json_field_from_u64(r->token));
	json_field_set(object, "granted", json_boolean(r->granted));
	json_field_set(object, "index", json_field_from_u64(r->index));
	return object;
}

static json_t *
write_snapshot_send(const struct effect_snapshot_send *s)
{
	json_t *object = json_object();

	json_field_set(object, "peer", json_field_from_u64(s->peer));
	json_field_set(object, "stream", json_field_from_u64(s->stream));
	json_field_set(object, "request", json_field_from_u64(s->request));
	json_field_set(object, "snapshot", json_field_from_meta(&s->meta));
	if (s->is_bare)
		json_field_set(object, "bare", json_true());
	return object;
}

static json_t *
write_install(const struct effect_snapshot_install *s)
{
	json_t *object = json_object();

	json_field_set(object, "seq", json_field_from_u64(s->seq));
	json_field_set(object, "keep_tail", json_boolean(s->keep_tail));
	json_field_set(object, "snapshot", json_field_from_meta(&s->meta));
	return object;
}

static json_t *
write_apply(struct effect_apply apply)
{
	json_t *object = json_object();

	json_field_set(object, "from", json_field_from_u64(apply.from));
	json_field_set(object, "to", json_field_from_u64(apply.to));
	return object;
}

/* The lists that are not empty. */
static void
write_lists(json_t *line, const struct effects *fx)
{
	json_t *results = json_array(), *reads = json_array();
	size_t i;

	for (i = 0; i < fx->result_count; i++)
		json_array_append_new(results, write_result(&fx->results[i]));
	for (i = 0; i < fx->read_count; i++)
		json_array_append_new(reads, write_read(&fx->reads[i]));
	if (fx->result_count > 0)
		json_object_set(line, "results", results);
	if (fx->read_count > 0)
		json_object_set(line, "reads", reads);
	json_decref(results);
	json_decref(reads);
}

static void
write_snapshots(json_t *line, const struct effects *fx)
{
	json_t *sends = json_array();
	size_t i;

	if (fx->snapshot_take)
		json_field_set(line, "snapshot_take", json_true());
	for (i = 0; i < fx->snapshot_send_count; i++)
		json_array_append_new(
			sends, write_snapshot_send(&fx->snapshot_send[i]));
	if (fx->snapshot_send_count > 0)
		json_object_set(line, "snapshot_send", sends);
	json_decref(sends);
	if (fx->chunk_wanted)
		json_field_set(line, "chunk_wanted", json_true());
	if (fx->snapshot_install)
		json_field_set(line, "snapshot_install",
			       write_install(&fx->install));
	if (fx->compact.index)
		json_field_set(line, "compact",
			       json_field_from_log_end(fx->compact));
}

void
json_effects_write(json_t *line, const struct core *core,
		   const struct event *ev, const struct effects *fx)
{
	json_t *sends;
	size_t i;

	if (fx->persist.seq)
		json_field_set(line, "persist",
			       write_persist(ev, &fx->persist));
	if (fx->send_count > 0) {
		sends = json_array();
		for (i = 0; i < fx->send_count; i++)
			json_array_append_new(sends, write_send(&fx->send[i]));
		json_field_set(line, "send", sends);
	}
	if (fx->apply.to > fx->apply.from)
		json_field_set(line, "apply", write_apply(fx->apply));
	write_lists(line, fx);
	write_snapshots(line, fx);
	if (fx->role_changed) {
		json_field_set(
			line, "role",
			json_string(election_role_name(core_role(core))));
		json_field_set(line, "leader",
			       json_field_from_u64(core_leader(core)));
	}
	if (fx->deadline_ms <= LIMIT_NUMBER)
		json_field_set(line, "deadline",
			       json_field_from_u64(fx->deadline_ms));
}
