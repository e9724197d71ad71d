/* json_status.c - how a core stands, as JSON: whole, or brief for people. */

#include "json_status.h"

#include <inttypes.h>

static json_t *
log_terms(const struct core *core, const struct core_status *status)
{
	json_t *terms = json_array();
	rk_index i;

	for (i = status->first; i <= status->last.index; i++)
		json_array_append_new(
			terms, json_field_from_u64(core_term_at(core, i)));
	return terms;
}

static json_t *
write_stream(const struct core_stream_status *s)
{
	json_t *object = json_object();

	json_field_set(object, "peer", json_field_from_u64(s->peer));
	json_field_set(object, "state",
		       json_string(stream_state_name(s->state)));
	json_field_set(object, "match", json_field_from_u64(s->match));
	json_field_set(object, "next", json_field_from_u64(s->next));
	json_field_set(object, "in_flight",
		       json_field_from_u64(s->inflight_requests));
	json_field_set(object, "in_flight_bytes",
		       json_field_from_u64(s->inflight_bytes));
	json_field_set(object, "voter", json_boolean(s->voter));
	json_field_set(object, "contact", json_field_from_u64(s->contact_ms));
	json_field_set(object, "errors", json_field_from_u64(s->errors));
	json_field_set(object, "retries", json_field_from_u64(s->retries));
	if (s->is_spared)
		json_field_set(object, "spared", json_true());
	if (s->owed)
		json_field_set(object, "owed", json_field_from_u64(s->owed));
	return object;
}

void
json_status_write(json_t *line, const struct core *core)
{
	struct core_status s;
	json_t *streams = json_array();
	size_t i;

	core_status(core, &s);
	json_field_set(line, "role", json_string(election_role_name(s.role)));
	json_field_set(line, "term", json_field_from_u64(s.hard_state.term));
	json_field_set(line, "vote", json_field_from_u64(s.hard_state.vote));
	json_field_set(line, "leader", json_field_from_u64(s.leader));
	json_field_set(line, "commit", json_field_from_u64(s.commit));
	json_field_set(line, "applied", json_field_from_u64(s.applied));
	json_field_set(line, "last_index", json_field_from_u64(s.last.index));
	json_field_set(line, "last_term", json_field_from_u64(s.last.term));
	json_field_set(line, "first_index", json_field_from_u64(s.first));
	json_field_set(line, "log", log_terms(core, &s));
	json_field_set(line, "snapshot", json_field_from_meta(&s.snapshot));
	json_field_set(line, "configuration",
		       json_field_from_configuration(&s.configuration));
	json_field_set(
		line, "committed_configuration",
		json_field_from_configuration(&s.committed_configuration));
	json_field_set(line, "leader_contact",
		       json_field_from_u64(s.leader_contact_ms));
	json_field_set(line, "uncommitted_bytes",
		       json_field_from_u64(s.uncommitted_bytes));
	if (core_owed(core).index)
		json_field_set(line, "owed",
			       json_field_from_log_end(core_owed(core)));
	json_field_set(line, "failed", json_boolean(s.failed));
	json_field_set(line, "transferring", json_boolean(s.transferring));
	for (i = 0; i < s.stream_count; i++)
		json_array_append_new(streams, write_stream(&s.streams[i]));
	json_field_set(line, "streams", streams);
}

static json_t *
brief_log(const struct core *core, const struct core_status *s)
{
	struct bytes text = {};
	json_t *value;
	rk_index i;

	if (s->first > 1)
		bytes_printf(&text, "%" PRIu64 ":", s->first);
	for (i = s->first; i <= s->last.index; i++)
		bytes_printf(&text, "%s%" PRIu64, text.len ? " " : "",
			     core_term_at(core, i));
	value = json_stringn((const char *)text.data, text.len);
	bytes_close(&text);
	return value ? value : json_string("");
}

static json_t *
brief_stream(const struct core_stream_status *s)
{
	return json_sprintf("%" PRIu64 " %s match %" PRIu64 " next %" PRIu64,
			    s->peer, stream_state_name(s->state), s->match,
			    s->next);
}

void
json_status_brief(json_t *line, const struct core *core)
{
	struct core_status s;
	json_t *streams;
	size_t i;

	core_status(core, &s);
	json_field_set(line, "role", json_string(election_role_name(s.role)));
	json_field_set(line, "term", json_field_from_u64(s.hard_state.term));
	json_field_set(line, "vote", json_field_from_u64(s.hard_state.vote));
	json_field_set(line, "leader", json_field_from_u64(s.leader));
	json_field_set(line, "commit", json_field_from_u64(s.commit));
	json_field_set(line, "applied", json_field_from_u64(s.applied));
	json_field_set(line, "log", brief_log(core, &s));
	if (s.stream_count == 0)
		return;
	streams = json_array();
	for (i = 0; i < s.stream_count; i++)
		json_array_append_new(streams, brief_stream(&s.streams[i]));
	json_field_set(line, "streams", streams);
}
