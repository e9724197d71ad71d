/* repair_answer.c - answer requests during a repair, and those of members that
 * repair their logs. */

#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "member/cluster/diverged.h"
#include "member/cluster/members.h"
#include "member/history/rebuild.h"
#include "member/repair/repair_parts.h"
#include "member/reply/reply.h"

/* The fields that every reader of a status needs. `last` is what the log had,
 * so that the others do not continue without those entries. */
void
repair_write_status(const struct node *n, struct bytes *out)
{
	const struct repair *r = n->repair;
	struct log_salvaged s = log_salvage_state(r->salvage);
	struct log_end had = newer(s.had, n->owed);
	const struct {
		const char *name;
		uint64_t value;
	} numbers[] = {
		{"id", n->self.id},
		{"knows", CLUSTER_VERSION},
		{"term", s.hard_state.term},
		{"leader", 0},
		{"first", r->snapshot.meta.last.index + 1},
		{"last", had.index},
		{"last_term", had.term},
		{"commit", s.commit},
		{"applied", 0},
		{"uptime_ms", n->now_ms - n->started_ms},
	};
	struct bytes text = {};
	struct rk_error ignored;
	json_t *o;
	size_t i;

	members_encode(&text, &r->configuration, &r->addresses);
	if (json_read((struct slice){text.data, text.len}, LIMIT_JSON_BYTES, &o,
		      &ignored))
		o = json_object();
	bytes_close(&text);
	json_object_del(o, "kept");
	for (i = 0; i < LEN(numbers); i++)
		json_object_set_new(o, numbers[i].name,
				    json_integer((json_int_t)numbers[i].value));
	if (diverged_last(n) != 0)
		json_object_set_new(o, "diverged",
				    json_integer((json_int_t)diverged_last(n)));
	json_object_set_new(o, "cluster", json_text(n->self.cluster));
	json_object_set_new(o, "version", json_text(rk_version()));
	json_object_set_new(o, "role", json_text("repairing"));
	json_object_set_new(o, "address", json_text(n->url));
	json_object_set_new(o, "disk", json_text("ok"));
	json_object_set_new(o, "error", json_text(r->trouble));
	json_write_steal(out, o);
	bytes_append_char(out, '\n');
}

/* The first entry that is asked for; 0: none. */
static rk_index
wanted_entry(const struct inbound_request *r)
{
	const char *text = inbound_query(r, "from");
	rk_index from;

	return text != nullptr && bytes_parse_u64(text, strlen(text),
						  LIMIT_NUMBER, &from)
		       ? from
		       : 0;
}

/* Append the lines that `r` asks for. They are committed up to `*commit`. */
static enum rk_code
read_wanted(struct log_salvage *s, const struct inbound_request *r,
	    struct bytes *out, rk_index *commit, struct rk_error *err)
{
	const char *unsure = inbound_query(r, "unsure");
	rk_index from = wanted_entry(r);

	*commit = log_salvage_state(s).commit;
	if (inbound_switch(r, "holes"))
		return log_salvage_read_across(s, from, LIMIT_NUMBER,
					       LIMIT_PEER_LOG_BYTES, out, err);
	if (unsure != nullptr && strcmp(unsure, "next") == 0)
		from = log_salvage_next(s, from);
	if (log_salvage_read(s, from, LIMIT_PEER_LOG_BYTES, out, err))
		return err->code;
	if (out->len != 0 || !inbound_switch(r, "unsure"))
		return RK_OK;
	*commit = 0;
	return log_salvage_read_unsure(s, from, LIMIT_PEER_LOG_BYTES, out, err);
}

static void
refuse(struct inbound_request *r, enum problem_kind kind, const char *detail)
{
	struct bytes body = {};

	problem_encode(&body, kind, detail, nullptr, nullptr);
	inbound_reply(r, problem_status(kind), "application/problem+json",
		      &body);
}

void
repair_handle(struct node *n, struct inbound_request *r, const char *mistake)
{
	struct log_salvage *salvage = n->repair->salvage;
	const char *cluster = inbound_header(r, "Raft-Cluster");
	const char *path = inbound_path(r);
	struct bytes body = {};
	struct rk_error err;
	uint64_t from, to;
	rk_index commit;

	inbound_add_header(r, "Raft-Cluster", n->self.cluster);
	if (cluster != nullptr && strcmp(cluster, n->self.cluster) != 0) {
		refuse(r, PROBLEM_WRONG_CLUSTER, "this is another cluster");
	} else if (mistake != nullptr) {
		refuse(r, PROBLEM_BAD_REQUEST, mistake);
	} else if (strcmp(path, "/livez") == 0) {
		bytes_append_text(&body, "ok\n");
		inbound_reply(r, 200, "text/plain", &body);
	} else if (strcmp(path, "/v1/status") == 0) {
		repair_write_status(n, &body);
		inbound_reply(r, 200, "application/json", &body);
	} else if (strcmp(path, "/v1/peer/history") == 0 &&
		   rebuild_read_range(r, &from, &to)) {
		bytes_reserve(&body, (size_t)(to - from));
		body.len = (size_t)(to - from);
		memset(body.data, 0, body.len);
		log_salvage_history_read(salvage, body.data, body.len, from);
		inbound_reply(r, 200, "application/octet-stream", &body);
	} else if (strcmp(path, "/v1/peer/log") != 0) {
		refuse(r, PROBLEM_NO_LEADER, n->repair->trouble);
	} else if (read_wanted(salvage, r, &body, &commit, &err)) {
		bytes_close(&body);
		refuse(r, PROBLEM_INTERNAL, err.text);
	} else {
		inbound_add_number(r, "Raft-Commit", commit);
		inbound_reply(r, 200, "application/x-ndjson", &body);
	}
}

/* Append the lines from the entry `*from` on that are in one place, and move
 * `*from` past them. */
static enum rk_code
read_some(struct node *n, rk_index *from, struct bytes *out,
	  struct rk_error *err)
{
	size_t room = LIMIT_PEER_LOG_BYTES - out->len;
	struct core_status s;
	enum rk_code rc;

	core_status(n->core, &s);
	if (*from == 0 || *from > s.last.index ||
	    (*from < s.first && n->apply.is_paused))
		return RK_ABSENT;
	if (*from < s.first)
		return history_read(machine_history(n->machine), *from, s.first,
				    room, out, from, err);
	rc = node_read_lines(n, *from, s.last.index + 1, room, out, from, err);
	/* The member that asks may have what this log has lost. */
	if (rc == RK_CORRUPT)
		node_retire(n, err);
	return rc;
}

void
repair_handle_log(struct node *n, struct inbound_request *r)
{
	rk_index from = wanted_entry(r);
	struct bytes body = {};
	struct core_status s;
	struct rk_error err;
	enum rk_code rc;
	size_t len;

	/* The history may be damaged, too; and a witness has none. */
	core_status(n->core, &s);
	if (from != 0 && from < s.first && inbound_switch(r, "holes"))
		from = s.first;
	do {
		len = body.len;
		rc = read_some(n, &from, &body, &err);
	} while (!rc && body.len > len && body.len < LIMIT_PEER_LOG_BYTES);
	if (rc)
		body.len = len;
	if (n->self.torn_term != 0)
		inbound_add_number(r, "Raft-Torn-Term", n->self.torn_term);
	if (rc && rc != RK_ABSENT && len == 0)
		reply_problem(n, r, PROBLEM_INTERNAL, nullptr, "%s", err.text);
	else
		reply_send(n, r, 200, "application/x-ndjson", &body);
	bytes_close(&body);
}
