/* jobs_change.c - POST /v1/jobs/GROUP: cancel or retry jobs, remove a group. */

#include "member/api/jobs_change.h"

#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "member/api/jobs_request.h"
#include "member/api/proxy.h"
#include "member/api/queue_call.h"
#include "member/api/request_authors.h"
#include "member/leader/service.h"
#include "member/reply/reply.h"

#define WAIT_MOST_MS 30000

/* A cancel can split a range, so it is refused if the head has so many. */
#define RANGES_MOST (4 * QUEUE_RANGES)

enum action {
	ACTION_CANCEL, /* Of one job that is unfinished. */
	ACTION_DROP,
	ACTION_RETRY,
	ACTION_REMOVE,
};

struct change_call {
	struct queue_call call;
	enum action action;
	struct jobs_choice choice;
	uint64_t wait_until_ms;
	rk_index head_index; /* The job was being cancelled with this head. */
};

/* ---- reading the request ---- */

static enum rk_code
read_action(const struct inbound_request *r, struct change_call *c,
	    struct rk_error *err)
{
	const char *const given = inbound_query(r, "do");
	const char *const word = given != nullptr ? given : "";

	if (strcmp(word, "cancel") == 0)
		c->action = c->choice.states != 0 ? ACTION_DROP : ACTION_CANCEL;
	else if (strcmp(word, "retry") == 0)
		c->action = ACTION_RETRY;
	else if (strcmp(word, "remove") == 0)
		c->action = ACTION_REMOVE;
	else
		return error_set(err, RK_USAGE,
				 "do=%.40s: cancel, retry or remove", word);
	return RK_OK;
}

static enum rk_code
check_action(const struct inbound_request *r, const struct change_call *c,
	     struct rk_error *err)
{
	const bool has_after = inbound_query(r, "after") != nullptr;

	if (c->action == ACTION_CANCEL &&
	    (c->choice.job_count != 1 || has_after ||
	     inbound_query(r, "seen") != nullptr))
		return error_set(err, RK_USAGE,
				 "do=cancel without state= takes only one "
				 "index=, and wait=");
	if (c->action != ACTION_CANCEL && inbound_query(r, "wait") != nullptr)
		return error_set(err, RK_USAGE,
				 "wait= is only for the cancel of one job");
	if (c->action == ACTION_REMOVE &&
	    (c->choice.states != 0 || c->choice.jobs != nullptr || has_after))
		return error_set(err, RK_USAGE,
				 "do=remove takes only seen= and force");
	if (c->action != ACTION_REMOVE && inbound_switch(r, "force"))
		return error_set(err, RK_USAGE, "force is only for do=remove");
	return RK_OK;
}

static unsigned
kinds_of(const struct change_call *c)
{
	const unsigned states = c->choice.states;

	if (states == 0)
		return c->action == ACTION_RETRY ? 1U << ROW_FAILED : 0;
	return (states >> JOB_STATE_FAILED & 1) << ROW_FAILED |
	       (states >> JOB_STATE_WAITING & 1) << ROW_WAITING;
}

static enum rk_code
read_request(const struct node *n, struct change_call *c, struct rk_error *err)
{
	const struct inbound_request *const r = c->call.http;
	struct queue_request *const q = &c->call.request;
	rk_index seen = machine_applied(n->machine);
	uint64_t wait_ms = 0;

	if (jobs_request_read(r, JOB_LIST_SET_BACK, &c->choice, err) ||
	    read_action(r, c, err) || check_action(r, c, err) ||
	    queue_call_read(r, "seen", RK_COUNT, LIMIT_NUMBER, &seen, err) ||
	    queue_call_read(r, "wait", RK_DURATION, WAIT_MOST_MS, &wait_ms,
			    err))
		return err->code;
	c->wait_until_ms = n->now_ms + wait_ms;
	q->kind = c->action == ACTION_REMOVE ? REQUEST_REMOVE : REQUEST_CHANGE;
	q->is_forced = inbound_switch(r, "force");
	/* The rights to a later entry cannot be checked. */
	q->change = (struct queue_change){
		.verb = c->action == ACTION_RETRY ? VERB_RETRY : VERB_CANCEL,
		.kinds = kinds_of(c),
		.seen = seen,
		.jobs = c->choice.jobs,
		.job_count = c->choice.job_count,
		.after = c->choice.after,
		.before = c->action == ACTION_CANCEL ? seen + 1 : UINT64_MAX};
	return RK_OK;
}

/* ---- whether the change may be made ---- */

/* Whether the client has appended this entry, or it does not exist yet. */
static bool
is_author(struct node *n, const struct inbound_request *r, struct job_source *s,
	  rk_index job)
{
	struct entry_reader reader = {.node = n};
	char by[LIMIT_AUTHOR_BYTES + 1];
	bool is_same;

	if (job > s->view.log.last)
		return true;
	authors_find(n, r, by);
	is_same = by[0] != '\0' && job >= s->view.log.first &&
		  entry_reader_step(&reader, job, &s->error) == RK_OK &&
		  reader.line.by.len == strlen(by) &&
		  memcmp(reader.line.by.data, by, strlen(by)) == 0;
	entry_reader_close(&reader);
	return is_same;
}

/* RK_REJECTED: the cancel would need a key or a range that is not there. */
static enum rk_code
check_room(const struct queue_view *v, rk_index job, struct rk_error *err)
{
	const struct job_range *const r = queue_head_find(v->head, job);
	const struct job_row *const row = job_rows_find(v->rows, job);

	if (r != nullptr && r->first != r->last &&
	    v->head->range_count >= RANGES_MOST) {
		error_set(err, RK_REJECTED,
			  "the group's unfinished jobs are in %d ranges, which "
			  "is the limit",
			  RANGES_MOST);
		return error_hint(err, "repeat this when some jobs have ended");
	}
	if (!v->is_full || row != nullptr ||
	    (r != nullptr && r->is_cancelled) ||
	    queue_view_state(v, job) > JOB_STATE_RUNNING)
		return RK_OK;
	error_set(err, RK_REJECTED,
		  "failed, waiting and cancelled jobs have %u keys, which is "
		  "the limit",
		  LIMIT_JOB_KEYS);
	return error_hint(err, "drop or retry failed jobs: see raft-each(1)");
}

static bool
check_cancel(struct node *n, struct change_call *c, bool has_name)
{
	struct inbound_request *const r = c->call.http;
	const rk_index job = c->choice.jobs[0];
	bool is_allowed = false;
	struct job_source s;
	struct rk_error err;

	if (jobs_request_open(n, c->call.group, &s, nullptr, &err)) {
		reply_error(n, r, PROBLEM_NO_LEADER, &err);
		return false;
	}
	/* The group may be created before this request has its turn, and the
	 * client's rights to that group's jobs are not known yet. */
	if (!has_name && !job_table_exists(s.group))
		c->call.request.change.before = 0;
	if (has_name || !job_table_exists(s.group) || is_author(n, r, &s, job))
		is_allowed = true;
	else if (s.error.code)
		reply_error(n, r, PROBLEM_NO_LEADER, &s.error);
	else
		reply_problem(n, r, PROBLEM_OTHER_KEYS,
			      "to cancel any job, a client needs the patterns "
			      "GROUP and GROUP/*",
			      "the client is not the author of entry %" PRIu64,
			      job);
	if (is_allowed && check_room(&s.view, job, &err)) {
		reply_error(n, r, PROBLEM_CONFLICT, &err);
		is_allowed = false;
	}
	job_source_close(&s);
	return is_allowed;
}

/* False: the request was refused. */
static bool
check_change(struct node *n, struct change_call *c)
{
	struct inbound_request *const r = c->call.http;
	struct jobs_rights rights;
	struct rk_error err;

	if (jobs_request_rights(n, r, c->call.group, &rights, &err)) {
		reply_error(n, r, PROBLEM_NO_LEADER, &err);
		return false;
	}
	if (c->action == ACTION_CANCEL && (rights.has_name || rights.has_keys))
		return check_cancel(n, c, rights.has_name);
	if (c->action != ACTION_REMOVE && rights.has_records)
		return true;
	return queue_call_check_name(n, r, c->call.group);
}

/* ---- answering ---- */

static void
send_object(struct node *n, const struct queue_call *c, int status,
	    struct bytes *body)
{
	bytes_append_text(body, "}\n");
	reply_send(n, c->http, status, "application/json", body);
}

/* A worker that was lost may not know that it is. */
static void
send_cancelled(struct node *n, const struct queue_call *c, struct job_source *s,
	       enum job_state state)
{
	const bool is_over = state == JOB_STATE_CANCELLED;
	struct queue_record r = {.end = END_RETURNED};
	struct bytes body = {};
	uint64_t ignored;

	job_source_record(s, c->request.change.jobs[0], &r, &ignored);
	bytes_append_char(&body, '{');
	json_put_u64(&body, "count", c->request.change.result.count);
	json_put_word(&body, "state", queue_view_state_name(state));
	json_put_bool(
		&body, "may_have_run",
		!is_over || s->error.code ||
			r.counts.failed + r.counts.lost + r.counts.stopped > 0);
	json_put_bool(&body, "may_be_running",
		      !is_over || s->error.code || r.counts.lost > 0);
	send_object(n, c, is_over ? 200 : 202, &body);
}

/* False: the job's worker still has it, and the client wants to wait. */
static bool
report_cancel(struct node *n, struct change_call *c, struct job_source *s)
{
	struct inbound_request *const r = c->call.http;
	const rk_index job = c->choice.jobs[0];
	const bool may_wait = n->now_ms < c->wait_until_ms;
	enum job_state state;

	if (may_wait && c->head_index == s->view.head_index)
		return false;
	state = queue_view_state(&s->view, job);
	if (state == JOB_STATE_CANCELLING && may_wait) {
		c->head_index = s->view.head_index;
		c->call.answer_ms = c->wait_until_ms;
		return false;
	}
	if (job >= c->call.request.change.before && state != JOB_STATE_ABSENT)
		state = JOB_STATE_UNREAD;
	if (state == JOB_STATE_CANCELLING || state == JOB_STATE_CANCELLED)
		send_cancelled(n, &c->call, s, state);
	else if (state == JOB_STATE_DONE)
		reply_problem(n, r, PROBLEM_CONFLICT, nullptr,
			      "job %" PRIu64 " has succeeded", job);
	else if (state == JOB_STATE_FAILED)
		reply_problem(
			n, r, PROBLEM_CONFLICT,
			"it stays among the failed jobs; raft-each --drop "
			"deletes it",
			"job %" PRIu64 " has failed", job);
	else if (state == JOB_STATE_UNKNOWN)
		reply_problem(n, r, PROBLEM_NOT_FOUND, "it will not start",
			      "the group %s cannot tell what has become of job "
			      "%" PRIu64,
			      c->call.group, job);
	else if (state == JOB_STATE_ABSENT)
		jobs_request_refuse_absent(n, r, s, job);
	else
		reply_problem(n, r, PROBLEM_OUTCOME_UNKNOWN,
			      "it is safe to repeat this request",
			      "the leader cannot tell the state of job %" PRIu64
			      " yet",
			      job);
	return true;
}

static bool
answer_cancel(struct node *n, struct change_call *c)
{
	struct job_source s;
	struct rk_error err;
	bool is_answered;

	if (queues_open_source(n, c->call.group, &s, &err)) {
		if (err.code == RK_NO_LEADER)
			reply_error(n, c->call.http, PROBLEM_OUTCOME_UNKNOWN,
				    &err);
		else
			queue_call_refuse(n, c->call.http, &err);
		return true;
	}
	is_answered = report_cancel(n, c, &s);
	job_source_close(&s);
	return is_answered;
}

/* A removal that has written nothing has found no group, or a newer one. */
static void
answer_removal(struct node *n, const struct queue_call *c)
{
	struct job_group *g;
	struct rk_error err;

	if (!c->request.has_written &&
	    (queues_read_group(n, c->group, &g, &err) ||
	     group_setup_check(g, &err) == RK_ABSENT))
		queue_call_refuse(n, c->http, &err);
	else
		reply_json(n, c->http,
			   json_pack("{s:i}", "count", c->request.has_written));
}

static void
answer_many(struct node *n, const struct queue_call *c)
{
	const struct queue_change *const change = &c->request.change;
	struct bytes body = {};

	bytes_append_char(&body, '{');
	json_put_u64(&body, "count", change->result.count);
	json_put_u64(&body, "erased", change->result.erased);
	json_put_u64(&body, "seen", change->seen);
	if (!change->result.is_complete)
		json_put_u64(&body, "after", change->result.after);
	send_object(n, c, 200, &body);
}

static bool
answer(struct node *n, struct queue_call *call)
{
	struct change_call *const c = (struct change_call *)call;

	if (!reply_check_client(n, call->http))
		return true;
	if (c->action == ACTION_CANCEL)
		return answer_cancel(n, c);
	if (c->action == ACTION_REMOVE)
		answer_removal(n, call);
	else
		answer_many(n, call);
	return true;
}

/* ---- the request ---- */

static void
close_call(struct queue_call *c)
{
	mem_free(((struct change_call *)c)->choice.jobs);
}

/* False: the request was answered, or passed on. */
static bool
prepare(struct node *n, struct change_call *c)
{
	struct inbound_request *const r = c->call.http;
	struct rk_error err;

	if (!queue_call_read_group(n, r, c->call.group) ||
	    !proxy_check_leader(n, r, jobs_change_handle))
		return false;
	if (read_request(n, c, &err)) {
		reply_error(n, r, PROBLEM_BAD_REQUEST, &err);
		return false;
	}
	if (service_is_up_to_date(n))
		return check_change(n, c);
	reply_problem(n, r, PROBLEM_NO_LEADER, "try again",
		      "the new leader has not applied all entries yet");
	return false;
}

void
jobs_change_handle(struct node *n, struct inbound_request *r)
{
	/* A cancel is final. Any other change is safe to repeat with seen=. */
	static const struct queue_route once = {
		jobs_change_handle, answer, close_call, .is_repeatable = false};
	static const struct queue_route repeatable = {
		jobs_change_handle, answer, close_call, .is_repeatable = true};
	struct change_call *const c = mem_alloc(1, sizeof *c);

	c->call.route = &once;
	c->call.http = r;
	if (!prepare(n, c)) {
		queue_call_free(&c->call);
		return;
	}
	if (c->action == ACTION_CANCEL || inbound_query(r, "seen") != nullptr)
		c->call.route = &repeatable;
	queue_call_begin(n, &c->call);
}
