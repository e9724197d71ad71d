/* jobs_read.c - GET /v1/jobs/GROUP: list, count or await jobs, on any member.
 */

#include "member/api/jobs_read.h"

#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "member/api/jobs_request.h"
#include "member/api/proxy.h"
#include "member/api/queue_call.h"
#include "member/api/rights.h"
#include "member/queue/job_recall.h"
#include "member/reply/reply.h"

#define LIMIT_DEFAULT 1000

/* A page ends with the job that brings it to this size, or after this time. */
#define PAGE_BYTES (1U << 20)
#define PAGE_MS    1000

/* Time between attempts while the member cannot read its jobs. */
#define RETRY_MS 20

#define ALL_STATES                                                             \
	(JOB_LIST_LISTED | 1U << JOB_STATE_DONE | 1U << JOB_STATE_UNKNOWN)

struct jobs_read {
	char group[LIMIT_KEY_BYTES + 1];
	struct jobs_choice choice;
	uint64_t limit;
	bool is_brief, counts;
	struct job_recall recall;

	rk_index selection_index; /* Of the group, for the whole page. */
	uint64_t began_ms;        /* Of the page; 0: it has not begun. */
	rk_index at;   /* The jobs before this entry were examined. */
	size_t passed; /* That many of the chosen ones. */
	uint64_t count;
	bool has_unfinished;
	struct bytes page;
	uint64_t table; /* The version of the table of jobs, while it waits. */
};

/* One pass of a read. */
struct pass {
	struct node *node;
	struct read *read;
	struct jobs_read *jobs;
	struct job_source source;
	struct job_gap gap;
	struct jobs_rights rights;
	struct entry_reader entries; /* For the rights to each job. */
	unsigned states;
};

enum progress {
	PROGRESS_GOES_ON,
	PROGRESS_PAUSED, /* The portion is over. */
	PROGRESS_WAITS,  /* For a job to end. */
	PROGRESS_UNREAD, /* A record or an entry cannot be read yet. */
	PROGRESS_FULL,   /* More jobs may follow the page. */
	PROGRESS_COMPLETE,
	PROGRESS_ANSWERED, /* The request was refused. */
};

/* ---- the request ---- */

static enum rk_code
read_parameters(const struct inbound_request *r, struct jobs_read *j,
		bool waits, struct rk_error *err)
{
	const bool has_index = inbound_query(r, "index") != nullptr;

	j->limit = LIMIT_DEFAULT;
	j->is_brief = inbound_switch(r, "brief");
	j->counts = inbound_switch(r, "count");
	if (jobs_request_read(r, has_index ? ALL_STATES : JOB_LIST_LISTED,
			      &j->choice, err) ||
	    queue_call_read(r, "limit", RK_COUNT, LIMIT_NUMBER, &j->limit,
			    err) ||
	    queue_call_read(r, "seen", RK_COUNT, LIMIT_NUMBER, &j->recall.seen,
			    err))
		return err->code;
	j->recall.jobs = j->choice.jobs;
	j->recall.job_count = j->choice.job_count;
	j->at = j->choice.after + 1;
	if (j->limit == 0)
		return error_set(err, RK_USAGE, "limit=0: at least 1");
	if ((waits || j->recall.seen != 0) &&
	    (!has_index || j->choice.states != 0))
		return error_set(err, RK_USAGE,
				 "%s= needs index=, without state=",
				 waits ? "wait" : "seen");
	return RK_OK;
}

bool
jobs_read_parse(struct node *n, struct read *read)
{
	struct inbound_request *const r = read->held.request;
	struct rk_error err;

	read->jobs = mem_alloc(1, sizeof *read->jobs);
	if (!queue_call_read_group(n, r, read->jobs->group))
		return false;
	if (read_parameters(r, read->jobs, read->poll_ms != 0, &err) == RK_OK)
		return true;
	reply_error(n, r, PROBLEM_BAD_REQUEST, &err);
	return false;
}

void
jobs_read_free(struct jobs_read *j)
{
	if (j == nullptr)
		return;
	mem_free(j->choice.jobs);
	job_recall_close(&j->recall);
	bytes_close(&j->page);
	mem_free(j);
}

/* ---- what the client may see ---- */

static bool
has_state(unsigned states, enum job_state state)
{
	return (states >> state & 1) != 0;
}

static unsigned
wanted_states(const struct jobs_read *j)
{
	if (j->choice.states != 0)
		return j->choice.states;
	if (j->choice.jobs != nullptr)
		return ALL_STATES;
	return j->counts ? JOB_LIST_UNFINISHED : JOB_LIST_LISTED;
}

static bool
wants_only_set_back(const struct pass *p)
{
	return (p->states & ~JOB_LIST_SET_BACK) == 0;
}

/* Whether the reply can do without anything from the entries of jobs. */
static bool
needs_no_entries(const struct pass *p)
{
	return p->jobs->is_brief || p->jobs->counts;
}

/* Whether the client may make this request; examine() checks each job, too. If
 * not, the request is refused. */
static bool
check_rights(struct pass *p)
{
	const struct jobs_choice *const c = &p->jobs->choice;
	struct inbound_request *const r = p->read->held.request;

	if (p->rights.has_keys ||
	    (c->jobs != nullptr && (c->states == 0 || p->rights.has_records)))
		return true;
	if (wants_only_set_back(p) && needs_no_entries(p))
		return queue_call_check_name(p->node, r, p->jobs->group);
	rights_refuse_selection(p->node, r, slice_of(p->jobs->group));
	return false;
}

/* Failed and waiting jobs can be listed without a head or a selection, and the
 * failed ones outlast their group. False: the request was refused. */
static bool
check_group(struct pass *p)
{
	const struct job_group *const g = p->source.group;
	struct rk_error err;

	if (wants_only_set_back(p) && p->rights.has_records) {
		if (job_table_exists(g))
			return true;
		p->states &= 1U << JOB_STATE_FAILED;
		if (p->states != 0 &&
		    (g->rows.block_count > 0 || p->jobs->choice.after > 0))
			return true;
	}
	if (group_setup_check(g, &err) == RK_OK)
		return true;
	queue_call_refuse(p->node, p->read->held.request, &err);
	return false;
}

/* Whether the client may see the job's key, data and message. The job may be
 * from a key that the group had before. */
static bool
may_read(struct pass *p, rk_index job)
{
	struct rk_error err;
	const enum rk_code rc = rights_allow_job(
		&p->entries, p->rights.client.keys, p->jobs->group, job, &err);

	if (rc && rc != RK_DENIED)
		p->source.error = err;
	return !rc;
}

/* Whether the client may see the state of a job that it may not read. It needs
 * that to retry or drop the job. */
static bool
may_see_state(const struct pass *p, enum job_state state)
{
	return needs_no_entries(p) && p->rights.has_records &&
	       (p->rights.has_keys || has_state(JOB_LIST_SET_BACK, state));
}

/* Examine a job. With PROGRESS_GOES_ON, `*state` is JOB_STATE_ABSENT if the
 * reply leaves the job out. */
static enum progress
examine(struct pass *p, rk_index job, enum job_state *state,
	struct job_fields *fields)
{
	const struct jobs_choice *const c = &p->jobs->choice;
	struct inbound_request *const r = p->read->held.request;
	const enum job_state in_view = job_list_state(&p->source, job);
	bool is_wanted, is_readable;

	*state = in_view;
	if (c->jobs != nullptr && c->states == 0 &&
	    !job_recall_state(&p->jobs->recall, &p->source, job, state))
		return p->source.error.code ? PROGRESS_UNREAD : PROGRESS_PAUSED;
	is_wanted = has_state(p->states, *state);
	is_readable = is_wanted && may_read(p, job);
	*fields = (struct job_fields){
		.has_key = is_readable,
		.has_data = is_readable && !p->jobs->is_brief,
		.has_message = is_readable && p->rights.has_records};
	if (*state == JOB_STATE_UNREAD || p->source.error.code)
		return PROGRESS_UNREAD;
	if (is_readable || (is_wanted && may_see_state(p, *state)))
		return PROGRESS_GOES_ON;
	/* The job's key may be forgotten, so only its end is shown. */
	if (*state != in_view && p->rights.has_keys)
		return PROGRESS_GOES_ON;
	*state = JOB_STATE_ABSENT;
	if (c->jobs == nullptr || (c->states != 0 && !is_wanted))
		return PROGRESS_GOES_ON;
	if (!p->rights.has_keys)
		rights_refuse_selection(p->node, r, slice_of(p->jobs->group));
	else if (is_wanted)
		rights_refuse_job(p->node, r, p->jobs->group, job);
	else
		jobs_request_refuse_absent(p->node, r, &p->source, job);
	return PROGRESS_ANSWERED;
}

/* ---- one page ---- */

static enum progress
seek(struct pass *p, struct job_walk *w)
{
	const struct jobs_choice *const c = &p->jobs->choice;
	size_t *const passed = &p->jobs->passed;

	if (c->jobs == nullptr) {
		const enum job_search found = job_list_seek(&p->source, w);

		if (found == SEARCH_LATER)
			return p->source.error.code ? PROGRESS_UNREAD
						    : PROGRESS_PAUSED;
		return found == SEARCH_FOUND ? PROGRESS_GOES_ON
					     : PROGRESS_COMPLETE;
	}
	while (*passed < c->job_count && c->jobs[*passed] < w->at)
		++*passed;
	if (*passed == c->job_count)
		return PROGRESS_COMPLETE;
	w->at = c->jobs[*passed];
	return PROGRESS_GOES_ON;
}

/* Add the entry `w->at` to the page if it belongs there, and pass it. */
static enum progress
add(struct pass *p, struct job_walk *w)
{
	struct jobs_read *const j = p->jobs;
	const size_t len = j->page.len;
	struct job_fields fields;
	enum job_state state;
	const enum progress progress = examine(p, w->at, &state, &fields);

	if (progress != PROGRESS_GOES_ON)
		return progress;
	if (state != JOB_STATE_ABSENT && !j->counts) {
		if (j->count == j->limit || len >= PAGE_BYTES)
			return PROGRESS_FULL;
		job_list_put(&p->source, w->at, state, fields, &j->page);
	}
	if (p->source.error.code) {
		j->page.len = len;
		return PROGRESS_UNREAD;
	}
	j->count += state != JOB_STATE_ABSENT;
	j->has_unfinished |= has_state(JOB_LIST_UNFINISHED, state);
	w->at++;
	return budget_portion_is_over(p->source.portion) ? PROGRESS_PAUSED
							 : PROGRESS_GOES_ON;
}

static enum progress
fill(struct pass *p)
{
	struct jobs_read *const j = p->jobs;
	struct job_walk w = {.states = p->states, .at = j->at};
	enum progress progress;

	if (j->began_ms == 0)
		j->began_ms = p->node->now_ms;
	while ((progress = seek(p, &w)) == PROGRESS_GOES_ON &&
	       (progress = add(p, &w)) == PROGRESS_GOES_ON)
		continue;
	j->at = w.at;
	if (progress == PROGRESS_PAUSED && !j->counts &&
	    j->choice.jobs == nullptr &&
	    p->node->now_ms >= j->began_ms + PAGE_MS)
		return PROGRESS_FULL;
	return progress;
}

static void
send_page(struct node *n, struct read *read, bool is_complete)
{
	struct inbound_request *const r = read->held.request;
	struct jobs_read *const j = read->jobs;

	read_add_level(n, read);
	if (j->counts) {
		reply_json(n, r,
			   json_pack("{s:I}", "count", (json_int_t)j->count));
		return;
	}
	if (!is_complete)
		inbound_add_number(r, "Raft-Next", j->at);
	reply_send_long(n, r, "application/x-ndjson", &j->page);
}

/* ---- waiting ---- */

/* Pass the chosen jobs that have ended. Each change of the group leads here, so
 * a job that seems unfinished is examined only at each check of the client. */
static enum progress
await(struct pass *p)
{
	const bool is_due = p->node->now_ms >= p->read->held.check_ms;
	struct jobs_read *const j = p->jobs;

	while (j->passed < j->choice.job_count) {
		const rk_index job = j->choice.jobs[j->passed];
		enum job_state state;

		if (!is_due && job_list_seems_unfinished(&p->source.view, job))
			return PROGRESS_WAITS;
		state = job_list_state(&p->source, job);
		if (state == JOB_STATE_UNREAD ||
		    has_state(JOB_LIST_UNFINISHED, state))
			return PROGRESS_WAITS;
		j->passed++;
		if (budget_portion_is_over(p->source.portion))
			return PROGRESS_PAUSED;
	}
	return PROGRESS_COMPLETE;
}

static void
begin_page(struct jobs_read *j)
{
	j->at = j->choice.after + 1;
	j->began_ms = j->count = j->passed = j->page.len = 0;
}

/* A read with wait= makes its page twice: to check the request and its jobs,
 * and after the wait. */
static enum progress
advance(struct pass *p)
{
	struct read *const read = p->read;
	const rk_index selection_index = p->source.group->selection_index;
	enum progress progress;

	/* The reply's Raft-Applied may come back as seen=. */
	if (p->jobs->selection_index != selection_index)
		begin_page(p->jobs);
	p->jobs->selection_index = selection_index;
	if (read->stage == STAGE_POLL) {
		progress = waiter_is_expired(p->node, &read->held)
				   ? PROGRESS_COMPLETE
				   : await(p);
		if (progress != PROGRESS_COMPLETE)
			return progress;
		read->stage = STAGE_APPLY;
		read->poll_ms = 0;
		read->held.until_ms = p->node->now_ms +
				      proxy_wait_limit_ms(read->held.request);
		begin_page(p->jobs);
	}
	progress = fill(p);
	if (read->poll_ms == 0 || !p->jobs->has_unfinished ||
	    (progress != PROGRESS_COMPLETE && progress != PROGRESS_FULL))
		return progress;
	read->stage = STAGE_POLL;
	begin_page(p->jobs);
	bytes_close(&p->jobs->page);
	return PROGRESS_WAITS;
}

/* Whether the read waits, and its group is as it was at the last pass. */
static bool
is_undisturbed(const struct node *n, const struct read *read)
{
	const struct jobs_read *const j = read->jobs;

	return j->table != 0 && n->now_ms < read->held.check_ms &&
	       !waiter_is_expired(n, &read->held) &&
	       j->table == job_table_version(n) &&
	       !job_table_has_changed(n, j->group, read->index - 1);
}

/* ---- a pass ---- */

static enum progress
make_pass(struct node *n, struct read *read, struct rk_error *err)
{
	struct pass p = {
		.node = n, .read = read, .jobs = read->jobs, .entries.node = n};
	enum progress progress;

	if (jobs_request_rights(n, read->held.request, p.jobs->group, &p.rights,
				err) ||
	    jobs_request_open(n, p.jobs->group, &p.source, &p.gap, err))
		return PROGRESS_UNREAD;
	p.states = wanted_states(p.jobs);
	progress = check_rights(&p) && check_group(&p) ? advance(&p)
						       : PROGRESS_ANSWERED;
	if (p.source.error.code)
		*err = p.source.error;
	else if (progress == PROGRESS_UNREAD)
		error_set(err, RK_NO_LEADER,
			  "this member is still reading its jobs");
	job_source_close(&p.source);
	entry_reader_close(&p.entries);
	return progress;
}

bool
jobs_read_serve(struct node *n, struct read *read)
{
	struct inbound_request *const r = read->held.request;
	enum progress progress;
	struct rk_error err;

	if (is_undisturbed(n, read)) {
		read->index = machine_applied(n->machine) + 1;
		return false;
	}
	if (!reply_check_client(n, r) || !reply_check_running(n, r))
		return true;
	progress = make_pass(n, read, &err);
	read->index =
		machine_applied(n->machine) + (progress == PROGRESS_WAITS);
	read->jobs->table =
		progress == PROGRESS_WAITS ? job_table_version(n) : 0;
	read->held.is_working = progress == PROGRESS_PAUSED;
	switch (progress) {
	case PROGRESS_WAITS:
		if (waiter_has_left(n, &read->held))
			read->held.until_ms = n->now_ms;
		return false;
	case PROGRESS_GOES_ON:
	case PROGRESS_PAUSED:
		return !read_charge(n, read, read->jobs->page.len);
	case PROGRESS_UNREAD:
		/* The last pass comes at the end of the wait, to say why. */
		read->repair_ms =
			deadline_min(n->now_ms + RETRY_MS, read->held.until_ms);
		if (!waiter_is_expired(n, &read->held))
			return false;
		reply_problem(n, r, PROBLEM_NO_LEADER,
			      "try again, or ask another member", "%s",
			      err.text);
		break;
	case PROGRESS_FULL:
	case PROGRESS_COMPLETE:
		send_page(n, read, progress == PROGRESS_COMPLETE);
		break;
	case PROGRESS_ANSWERED:
		break;
	}
	return true;
}
