/* repair.c - repair a damaged log, before the member takes part. */

#include "members/repair.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/line.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "core/quorum.h"
#include "members/members.h"
#include "node/put_back.h"
#include "node/rebuild.h"
#include "node/reply.h"
#include "store/log_salvage.h"
#include "wire/census.h"

/* The pause between two rounds of requests, and the time limit for lines. */
#define ROUND_MS 200
#define FETCH_MS 30000

/* The approximate size of a reply with lines. */
#define LINES_BYTES (1U << 20)

/* How many election timeouts a torn write waits for members that are silent;
 * PUT_BACK_TORN_TIMEOUTS if it has its end. */
#define TORN_TIMEOUTS 5

/* The pause between two attempts to merge the members' histories, which may be
 * large. */
#define MERGE_MS 5000

/* Copies of the history behind the snapshot. The first is this member's. */
struct histories {
	uint8_t *copies[1 + LIMIT_MEMBERS];
	size_t count; /* 0: they are not being fetched. */
	uint64_t from;
	uint64_t to;
	uint64_t at;      /* The last copy is complete up to here. */
	size_t turn;      /* Whose it is: an index in `found`. */
	uint64_t next_ms; /* Of the next attempt; 0: none is needed yet. */
};

struct repair {
	struct snapshot_header snapshot;
	struct log_salvage *salvage;
	bool is_torn;   /* Nothing else is wrong. */
	uint64_t taken; /* Entries that came from elsewhere. */
	struct configuration configuration;
	struct addresses addresses;
	struct addresses given; /* By the options. */

	struct census *census;           /* In progress; or NULL. */
	struct rk_cluster_status *found; /* Its result, until the round ends. */
	size_t turn;                     /* The one that is asked for lines. */
	struct histories histories;
	struct outbound_call *call;
	uint64_t next_ms; /* When the next round begins. */
	char trouble[256];
};

/* What the other members have said in one round. */
struct survey {
	struct log_end leader; /* Where its log ends; index 0: there is none. */
	struct log_end running; /* The newest log of a voter that runs, */
	struct log_end newest;  /* and of any voter. */
	struct id_set silent;   /* Voters that did not answer. */
	size_t impaired;        /* Other voters that may have lost entries. */
	struct id_set had;      /* Members that had the first missing entry. */
};

static void
drop_histories(struct histories *h)
{
	while (h->count != 0)
		mem_free(h->copies[--h->count]);
}

void
repair_free(struct repair *r)
{
	if (r == NULL)
		return;
	drop_histories(&r->histories);
	if (r->census != NULL)
		census_free(r->census);
	rk_cluster_status_free(r->found);
	log_salvage_free(r->salvage);
	snapshot_header_close(&r->snapshot);
	mem_free(r);
}

static struct log_end
newer(struct log_end one, struct log_end other)
{
	return vote_may_grant(one, other) ? other : one;
}

/* ---- the end ---- */

static enum rk_code
cut_torn_end(struct node *n, struct rk_error *err)
{
	struct log_options options = {.segment_bytes = n->segment_bytes,
				      .sync = n->settings.sync};
	struct log_recovered found = {.count = 0};
	struct log_map *map;
	struct log *log;

	if (log_open(n->dir, &n->identity, &options,
		     n->repair->snapshot.meta.last, &log, &map, &found, err))
		return err->code;
	trace_line(n->trace, TRACE_WARNING,
		   "cut a torn batch of %" PRIu64 " bytes off the log; %s%s",
		   found.torn_bytes,
		   found.torn_copy[0] != '\0' ? "a copy is in "
					      : "no space for a copy",
		   found.torn_copy);
	log_close(log);
	log_map_free(map);
	log_recovered_close(&found);
	return RK_OK;
}

/* Continue with the entries that are intact, and owe those up to `owed`. */
static enum rk_code
finish(struct node *n, struct log_end owed, struct rk_error *err)
{
	struct repair *r = n->repair;
	struct log_salvaged s = log_salvage_state(r->salvage);
	enum rk_code rc = RK_OK;

	if (!vote_may_grant(owed, s.whole))
		rc = put_back_owe(n, owed,
				  s.missing_to != 0 ||
						  s.ending == LOG_ENDING_LOST
					  ? DEBT_DAMAGED
					  : DEBT_TORN,
				  err);
	if (!rc && r->is_torn && r->taken == 0)
		return cut_torn_end(n, err);
	if (!rc)
		rc = log_salvage_write(r->salvage, err);
	/* A full disk must not keep a member down after a power cut. */
	if (rc == RK_REJECTED && r->is_torn)
		return cut_torn_end(n, err);
	if (!rc)
		trace_line(n->trace, TRACE_WARNING,
			   "the log is repaired: it ends at entry %" PRIu64
			   ", and %" PRIu64 " came from other copies",
			   s.whole.index, r->taken);
	return rc;
}

/* ---- the beginning ---- */

/* Take the members from the snapshot, or from a newer entry. */
static void
find_members(struct node *n)
{
	struct repair *r = n->repair;
	rk_index index = log_salvage_configuration(r->salvage);
	struct slice text = {r->snapshot.addresses.data,
			     r->snapshot.addresses.len};
	struct bytes lines = {0}, data = {0};
	struct rk_error ignored;
	struct line line;

	if (r->snapshot.meta.configuration.index == 0)
		text.len = 0;
	if (index > r->snapshot.meta.configuration.index &&
	    log_salvage_read(r->salvage, index, 1, &lines, &ignored) == RK_OK &&
	    line_scan(lines.data, lines.len, false, &line)) {
		line_decode_data(&line, &data);
		text = (struct slice){data.data, data.len};
	}
	if (text.len != 0)
		(void)!members_decode(text, &r->configuration, &r->addresses,
				      &ignored);
	bytes_close(&lines);
	bytes_close(&data);
}

static bool
is_alone(const struct node *n)
{
	const struct configuration *c = &n->repair->configuration;

	return c->voters.count == 1 && c->voters.ids[0] == n->self.id &&
	       c->old.count == 0;
}

static void
name_missing(const struct log_salvaged *s, char *text, size_t size)
{
	if (s->missing_to == 0)
		snprintf(text, size, "entries from %" PRIu64 " on may be",
			 s->whole.index + 1);
	else if (s->missing_to == s->whole.index + 1)
		snprintf(text, size, "entry %" PRIu64 " is", s->missing_to);
	else
		snprintf(text, size, "entries %" PRIu64 " to %" PRIu64 " are",
			 s->whole.index + 1, s->missing_to);
}

/* Learners may have entries, but cannot tell where the log ended. The missing
 * entries may have added voters, so the vote must be known. */
static bool
may_ask_learners(const struct node *n, const struct log_salvaged *s)
{
	return n->repair->configuration.learners.count != 0 && s->has_vote &&
	       s->ending != LOG_ENDING_LOST;
}

/* Add to the damage in `*err` why only a person can help; RK_OK if that is not
 * so. A member alone has no vote to give away. */
static enum rk_code
check_is_repairable(const struct node *n, const struct log_salvaged *s,
		    struct rk_error *err)
{
	struct rk_error damage = *err;
	char missing[80];

	if (is_alone(n) && !may_ask_learners(n, s) &&
	    (s->missing_to != 0 ||
	     (s->ending == LOG_ENDING_LOST && !s->was_idle))) {
		name_missing(s, missing, sizeof missing);
		error_set(err, RK_CORRUPT, "%.380s; %s lost", damage.text,
			  missing);
		/* Only entries tell a first member that others have joined. */
		return error_hint(err,
				  "it knows of no other voter. If there are "
				  "others: raft-member remove %" PRIu64
				  ", empty the directory, and start it with "
				  "--join. If not, try raft-snapshot restore "
				  "with this directory, or with a backup",
				  n->self.id);
	}
	if (s->has_vote || is_alone(n))
		return RK_OK;
	error_set(err, RK_CORRUPT,
		  "%.380s; both copies of term and vote are lost", damage.text);
	return error_hint(err,
			  "it could vote twice. While the others have a "
			  "leader: raft-member remove %" PRIu64
			  ", empty the directory, and start it with --join",
			  n->self.id);
}

enum rk_code
repair_begin(struct node *n, struct snapshot_header *snapshot,
	     const struct configuration *initial, bool is_torn,
	     struct rk_error *err)
{
	struct repair *r = n->repair = mem_alloc(1, sizeof *r);
	struct rk_error damage = *err;
	struct log_salvaged s;
	enum rk_code rc;

	r->snapshot = *snapshot;
	r->is_torn = is_torn;
	r->configuration = *initial;
	r->addresses = r->given = n->addresses;
	rc = log_salvage_open(n->dir, &n->identity, &r->snapshot, &r->salvage,
			      err);
	if (!rc) {
		r->taken = log_salvage_use_history(r->salvage);
		s = log_salvage_state(r->salvage);
		find_members(n);
		*err = damage;
		rc = check_is_repairable(n, &s, err);
	}
	if (!rc && !is_torn)
		trace_line(n->trace, TRACE_WARNING, "%s", damage.text);
	if (!rc && (s.missing_to != 0 ||
		    (!is_alone(n) && s.ending != LOG_ENDING_KNOWN))) {
		snprintf(r->trouble, sizeof r->trouble,
			 "asking the other members for what the log may lack");
		trace_line(n->trace, TRACE_INFO, "%s", r->trouble);
		members_push(n, 1, &r->addresses); /* For its own. */
		memset(snapshot, 0, sizeof *snapshot);
		return RK_OK;
	}
	if (!rc)
		rc = finish(n, s.whole, err);
	memset(&r->snapshot, 0, sizeof r->snapshot);
	repair_free(r);
	n->repair = NULL;
	return rc;
}

/* ---- answering ---- */

/* The fields that every reader of a status needs. `last` is what the log had,
 * so that the others do not continue without those entries. */
static void
write_status(const struct node *n, struct bytes *out)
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
	struct bytes text = {0};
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
	json_object_set_new(o, "cluster", json_string(n->self.cluster));
	json_object_set_new(o, "version", json_string(rk_version()));
	json_object_set_new(o, "role", json_string("repairing"));
	json_object_set_new(o, "address", json_string(n->url));
	json_object_set_new(o, "disk", json_string("ok"));
	json_object_set_new(o, "error", json_string(r->trouble));
	json_write_steal(out, o);
	bytes_append_char(out, '\n');
}

/* The first entry that is asked for; 0: none. */
static rk_index
wanted_entry(const struct inbound_request *r)
{
	const char *text = inbound_query(r, "from");
	rk_index from;

	return text != NULL && bytes_parse_u64(text, strlen(text), LIMIT_NUMBER,
					       &from)
		       ? from
		       : 0;
}

static void
refuse(struct inbound_request *r, enum problem_kind kind, const char *detail)
{
	struct bytes body = {0};

	problem_encode(&body, kind, detail, NULL, NULL);
	inbound_reply(r, problem_status(kind), "application/problem+json",
		      &body);
}

void
repair_handle(void *node, struct inbound_request *r)
{
	struct node *n = node;
	struct log_salvage *salvage = n->repair->salvage;
	const char *cluster = inbound_header(r, "Raft-Cluster");
	const char *path = inbound_path(r);
	struct bytes body = {0};
	struct rk_error err;
	uint64_t from, to;

	inbound_add_header(r, "Raft-Cluster", n->self.cluster);
	if (cluster != NULL && strcmp(cluster, n->self.cluster) != 0) {
		refuse(r, PROBLEM_WRONG_CLUSTER, "this is another cluster");
	} else if (strcmp(path, "/livez") == 0) {
		bytes_append_text(&body, "ok\n");
		inbound_reply(r, 200, "text/plain", &body);
	} else if (strcmp(path, "/v1/status") == 0) {
		write_status(n, &body);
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
	} else if (log_salvage_read(salvage, wanted_entry(r), LINES_BYTES,
				    &body, &err)) {
		bytes_close(&body);
		refuse(r, PROBLEM_INTERNAL, err.text);
	} else {
		inbound_add_number(r, "Raft-Commit",
				   log_salvage_state(salvage).commit);
		inbound_reply(r, 200, "application/x-ndjson", &body);
	}
}

void
repair_handle_log(struct node *n, struct inbound_request *r)
{
	rk_index from = wanted_entry(r), end;
	enum rk_code rc = RK_OK;
	struct bytes body = {0};
	struct core_status s;
	struct rk_error err;

	core_status(n->core, &s);
	if (from >= s.first && from <= s.last.index)
		rc = node_read_lines(n, from, s.last.index + 1, LINES_BYTES,
				     &body, &end, &err);
	else if (from != 0 && from < s.first && !n->apply.is_paused)
		rc = history_read(machine_history(n->machine), from, s.first,
				  LINES_BYTES, &body, &end, &err);
	if (rc && rc != RK_ABSENT)
		reply_problem(n, r, PROBLEM_INTERNAL, NULL, "%s", err.text);
	else
		reply_send(n, r, 200, "application/x-ndjson", &body);
	bytes_close(&body);
}

/* ---- asking ---- */

static void
begin_round(struct node *n)
{
	struct repair *r = n->repair;
	const struct census_options options = {
		.out = n->out, .lane = LANE_STATUS, .cluster = n->self.cluster};
	/* The others may have moved to what the options say. */
	const struct addresses *lists[] = {&r->addresses, &r->given};
	struct bytes own = {0};
	size_t i, k;

	r->census = census_new(&options);
	write_status(n, &own);
	census_supply(r->census, n->url, (struct slice){own.data, own.len});
	bytes_close(&own);
	for (k = 0; k < LEN(lists); k++) {
		for (i = 0; i < lists[k]->count; i++) {
			if (lists[k]->members[i].id != n->self.id)
				census_ask(r->census, lists[k]->members[i].url,
					   false);
		}
	}
}

static void
on_lines(void *user, struct outbound_call *call,
	 const struct outbound_reply *reply)
{
	struct repair *r = user;
	const char *text = reply->outcome == OUTBOUND_OK && reply->status == 200
				   ? outbound_reply_header(call, "Raft-Commit")
				   : NULL;
	uint64_t taken = 0;
	rk_index commit;

	if (text != NULL &&
	    bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, &commit))
		taken = log_salvage_offer(r->salvage, reply->body, commit);
	r->taken += taken;
	r->turn += taken == 0;
	r->call = NULL;
}

/* Send `request` to the next member from `*turn` on that has had the entry
 * `index`; false: there is none. */
static bool
ask_next(struct node *n, size_t *turn, rk_index index,
	 struct outbound_request request)
{
	struct repair *r = n->repair;

	request.lane = LANE_STATUS;
	request.deadline_ms = FETCH_MS;
	request.max_reply_bytes = 2 * LINES_BYTES + LIMIT_LINE_BYTES;
	request.user = r;
	for (; *turn < r->found->count; ++*turn) {
		const struct rk_member_status *m = &r->found->members[*turn];

		if (!m->reachable || m->id == n->self.id || m->last < index)
			continue;
		request.url = m->address;
		r->call = node_ask(n, request);
		return true;
	}
	return false;
}

static bool
ask_for_lines(struct node *n, rk_index from)
{
	char path[64];

	snprintf(path, sizeof path, "/v1/peer/log?from=%" PRIu64, from);
	return ask_next(
		n, &n->repair->turn, from,
		(struct outbound_request){.path = path, .done = on_lines});
}

/* ---- merging histories ---- */

/* A checkpoint confirms all of the history behind the snapshot, or nothing. So
 * if all logs have lost an entry and each history is damaged elsewhere, only a
 * mix of the histories shows that the entry is whole. */

static size_t
block_bytes(const struct histories *h)
{
	return h->to - h->at < LIMIT_SUMS_BLOCK_BYTES ? (size_t)(h->to - h->at)
						      : LIMIT_SUMS_BLOCK_BYTES;
}

static size_t
range_bytes(const struct histories *h)
{
	return (size_t)(h->to - h->from);
}

static void
on_block(void *user, struct outbound_call *call,
	 const struct outbound_reply *reply)
{
	struct repair *r = user;
	struct histories *h = &r->histories;
	size_t offset = (size_t)(h->at - h->from), len = block_bytes(h);
	bool is_valid = reply->outcome == OUTBOUND_OK && reply->status == 200 &&
			reply->body.len == len &&
			(offset != 0 || h->count < LEN(h->copies));

	(void)call;
	r->call = NULL;
	if (is_valid && offset == 0)
		h->copies[h->count++] = mem_alloc(range_bytes(h), 1);
	/* Blocks that stay zero need no memory. */
	if (is_valid &&
	    memcmp(h->copies[0] + offset, reply->body.data, len) != 0)
		memcpy(h->copies[h->count - 1] + offset, reply->body.data, len);
	h->at += len;
	if (!is_valid || h->at == h->to) {
		h->at = h->from;
		h->turn++;
	}
}

/* Fetch the next block of a history, or merge them all. False: there is nothing
 * more to do in this round. */
static bool
merge_histories(struct node *n)
{
	struct repair *r = n->repair;
	struct histories *h = &r->histories;
	char path[96];

	if (h->count == 0) {
		log_salvage_history_range(r->salvage, &h->from, &h->to);
		if (h->next_ms == 0 || n->now_ms < h->next_ms ||
		    h->from == h->to)
			return false;
		h->copies[h->count++] = mem_alloc(range_bytes(h), 1);
		log_salvage_history_read(r->salvage, h->copies[0],
					 range_bytes(h), h->from);
		h->at = h->from;
		h->turn = 0;
	}
	snprintf(path, sizeof path,
		 "/v1/peer/history?from=%" PRIu64 "&to=%" PRIu64, h->at,
		 h->at + block_bytes(h));
	if (ask_next(n, &h->turn, 0,
		     (struct outbound_request){.path = path, .done = on_block}))
		return true;
	r->taken += log_salvage_use_histories(r->salvage, h->copies, h->count);
	drop_histories(h);
	h->next_ms = clock_now_ms() + MERGE_MS;
	return true;
}

/* ---- deciding ---- */

static void
note_member(const struct node *n, const struct log_salvaged *s,
	    const struct rk_member_status *m, struct survey *v)
{
	struct log_end end = {m->last, 0};
	char text[24];

	if (!m->reachable || m->id == n->self.id ||
	    !rk_member_value(m, "last_term", text, sizeof text) ||
	    !bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, &end.term))
		return;
	if (strcmp(m->role, "leader") == 0 && m->term >= s->hard_state.term)
		v->leader = newer(v->leader, end);
	if (end.index > s->whole.index && v->had.count < LIMIT_MEMBERS)
		id_set_add(&v->had, m->id);
	if (!m->voter &&
	    !configuration_is_voter(&n->repair->configuration, m->id))
		return;
	id_set_remove(&v->silent, m->id);
	v->newest = newer(v->newest, end);
	/* One that runs may owe entries, and says so as its error. */
	v->impaired += m->error[0] != '\0';
	if (strcmp(m->role, "repairing") != 0)
		v->running = newer(v->running, end);
}

static struct survey
take_survey(const struct node *n, const struct log_salvaged *s)
{
	const struct repair *r = n->repair;
	const struct id_set *old = &r->configuration.old;
	struct survey v = {.silent = r->configuration.voters};
	size_t i;

	for (i = 0; i < old->count && v.silent.count < LIMIT_MEMBERS; i++)
		id_set_add(&v.silent, old->ids[i]);
	id_set_remove(&v.silent, n->self.id);
	id_set_add(&v.had, n->self.id);
	for (i = 0; i < r->found->count; i++)
		note_member(n, s, &r->found->members[i], &v);
	return v;
}

/* Whether enough members have said where their logs end to know what this one
 * may have had: all, or one of each majority that it may have been in. */
static bool
has_heard_enough(const struct node *n, const struct log_salvaged *s,
		 const struct survey *v)
{
	const struct configuration *c = &n->repair->configuration;
	uint64_t timeouts = (n->now_ms - n->started_ms) /
			    n->settings.core.election_timeout_max_ms;

	if (v->silent.count == 0 ||
	    (c->old.count == 0 &&
	     1 + v->silent.count + v->impaired <= c->voters.count / 2))
		return true;
	switch (s->ending) {
	case LOG_ENDING_KNOWN:
		return true;
	case LOG_ENDING_TORN:
		return timeouts >= TORN_TIMEOUTS;
	case LOG_ENDING_DOUBTFUL:
		return timeouts >= PUT_BACK_TORN_TIMEOUTS;
	case LOG_ENDING_LOST:
		break;
	}
	return false;
}

/* Whether the member may take part, and up to which entry it owes. A leader has
 * all that is committed, and all that it may yet commit with this member's
 * acknowledgement. */
static bool
may_continue(const struct node *n, const struct log_salvaged *s,
	     const struct survey *v, struct log_end *owed)
{
	*owed = s->had;
	if (v->leader.index != 0 && v->leader.index >= s->commit) {
		if (s->ending == LOG_ENDING_LOST ||
		    s->ending == LOG_ENDING_DOUBTFUL)
			*owed = v->leader;
		return true;
	}
	if (s->ending != LOG_ENDING_KNOWN)
		*owed = newer(s->had, v->newest);
	return has_heard_enough(n, s, v) &&
	       (s->missing_to == 0 || vote_may_grant(s->had, v->running));
}

static void
append_ids(struct bytes *text, const struct id_set *set)
{
	size_t i;

	bytes_append_text(text, set->count > 1 ? "members" : "member");
	for (i = 0; i < set->count; i++)
		bytes_printf(text, "%s %" PRIu64, i != 0 ? "," : "",
			     set->ids[i]);
}

/* Say what the member waits for, whenever that changes. */
static void
explain(struct node *n, const struct log_salvaged *s, const struct survey *v)
{
	struct repair *r = n->repair;
	struct bytes text = {0};
	char trouble[sizeof r->trouble];

	if (s->missing_to != 0) {
		name_missing(s, trouble, sizeof trouble);
		bytes_printf(&text,
			     "%s damaged, and whole at no member that "
			     "answers; had by ",
			     trouble);
		append_ids(&text, &v->had);
	} else {
		bytes_printf(&text, "the log may lack entries after %" PRIu64,
			     s->whole.index);
	}
	if (v->silent.count != 0) {
		bytes_append_text(&text, "; waiting for ");
		append_ids(&text, &v->silent);
	}
	snprintf(trouble, sizeof trouble, "%.*s", (int)text.len,
		 (const char *)text.data);
	bytes_close(&text);
	if (strcmp(trouble, r->trouble) != 0)
		trace_line(n->trace, TRACE_WARNING, "%s", trouble);
	memcpy(r->trouble, trouble, sizeof trouble);
}

/* All members that may have lines were asked. True: the repair is over. */
static bool
end_round(struct node *n, const struct log_salvaged *s)
{
	struct repair *r = n->repair;
	struct survey v = take_survey(n, s);
	struct rk_error err;
	struct log_end owed;
	bool continues = may_continue(n, s, &v, &owed);

	if (!continues && s->missing_to != 0 && merge_histories(n))
		return false;
	rk_cluster_status_free(r->found);
	r->found = NULL;
	r->next_ms = n->now_ms + ROUND_MS;
	if (!continues) {
		explain(n, s, &v);
		if (r->histories.next_ms == 0)
			r->histories.next_ms = n->now_ms;
		return false;
	}
	if (finish(n, owed, &err))
		n->ending.fatal = err;
	return true;
}

bool
repair_tick(struct node *n)
{
	struct repair *r = n->repair;
	struct rk_error ignored;
	struct log_salvaged s;

	n->now_ms = clock_now_ms();
	if (r->census != NULL && census_is_complete(r->census)) {
		if (census_result(r->census, &r->found, &ignored))
			r->found = NULL;
		census_free(r->census);
		r->census = NULL;
		r->turn = 0;
	}
	if (r->census != NULL || r->call != NULL)
		return false;
	if (r->found == NULL) {
		if (n->now_ms >= r->next_ms)
			begin_round(n);
		return false;
	}
	s = log_salvage_state(r->salvage);
	if (s.missing_to != 0 && ask_for_lines(n, s.whole.index + 1))
		return false;
	if (is_alone(n))
		find_members(n); /* The fetched entries may name more voters. */
	return end_round(n, &s);
}
