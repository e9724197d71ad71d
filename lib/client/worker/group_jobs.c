/* group_jobs.c - list, await and cancel the jobs of a group. */

#include <inttypes.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/mem.h"
#include "client/worker/choice.h"
#include "client/worker/delayed.h"
#include "client/worker/take.h"

#define FAILED  (1U << RK_STATE_FAILED)
#define UNKNOWN (1U << RK_STATE_UNKNOWN)

/* ---- any jobs ---- */

static enum rk_code
count_all(const struct choice *of, uint64_t *count, struct rk_error *err)
{
	const struct client_request request = {
		.nothing_done = "nothing was read", .is_slow = true};
	struct client *const c = of->client;
	struct bytes path = {};

	choice_put_path(&path, of, 0);
	bytes_append_text(&path, "&count");
	if (choice_call(c, request, &path, err) || choice_parse_reply(c, err))
		return err->code;
	*count = take_number(c->reply.json, "count");
	return RK_OK;
}

/* Check that each job exists, and set `of->seen`. A wrong index must not show
 * only after the wait for other jobs. */
static enum rk_code
check_jobs(struct choice *of, struct rk_error *err)
{
	struct choice brief = *of;
	struct page p = {};
	enum rk_code rc = RK_OK;
	unsigned states = 0;

	brief.is_brief = true;
	brief.until_ms = 0;
	while (!p.is_last && !(rc = choice_turn_page(&brief, &p, err))) {
		for (size_t i = 0; i < p.count; i++)
			states |= 1U << p.jobs[i].status.state;
	}
	if (!rc && (states & (FAILED | UNKNOWN)) == 0)
		of->seen = p.seen;
	choice_close_page(&p);
	return rc;
}

/* ---- jobs that were delayed ---- */

/* What is known of an index. Retention may remove the proof at any time. */
struct fate {
	rk_index index;
	bool is_job; /* The group has it as a job. Otherwise it was delayed: */
	bool is_cancelled;
	uint64_t due_ms;
	rk_index delivery; /* 0: none is known. */
	rk_index seen;     /* For the delivery, as in struct choice. */
};

/* A listing in which some indexes are those of delayed entries. */
struct mixed {
	struct choice of; /* All jobs. */
	const struct rk_jobs *which;
	struct fate *fates; /* For each index. */
	size_t passed;
	struct delayed_job delayed;
	rk_index asked; /* Report the next job under this index; or 0. */
	uint64_t count;
	bool is_stopped;
};

static bool
mark_job(void *user, const struct rk_job_status *job)
{
	struct mixed *const m = user;

	while (m->passed < m->of.job_count &&
	       m->of.jobs[m->passed] < job->index)
		m->passed++;
	if (m->passed < m->of.job_count)
		m->fates[m->passed].is_job = true;
	return true;
}

static void
note_fate(struct fate *f, const struct delayed_job *d)
{
	f->is_cancelled = d->state == DELAYED_CANCELLED;
	f->due_ms = d->due_ms;
	f->delivery = d->state == DELAYED_DELIVERED ? d->delivery : 0;
}

/* Set the fates, and check the jobs. An index that is neither a job nor a
 * delayed entry counts as a job, so that a member says what is wrong. */
static enum rk_code
sort_out(struct mixed *m, struct rk_error *err)
{
	struct choice jobs = m->of;
	uint64_t ignored = 0;
	enum rk_code rc;

	jobs.is_brief = true;
	jobs.states = (1U << CHOICE_STATES) - 1;
	rc = choice_list(&jobs, mark_job, m, &ignored, err);
	jobs.jobs = mem_alloc(m->of.job_count, sizeof *jobs.jobs);
	jobs.job_count = jobs.states = 0;
	for (size_t i = 0; !rc && i < m->of.job_count; i++) {
		struct fate *const f = &m->fates[i];

		f->index = m->of.jobs[i];
		if (!f->is_job) {
			rc = delayed_find(&m->delayed, f->index, err);
			f->is_job = m->delayed.state == DELAYED_NONE;
			note_fate(f, &m->delayed);
		}
		if (f->is_job)
			jobs.jobs[jobs.job_count++] = f->index;
	}
	if (!rc && jobs.job_count > 0)
		rc = check_jobs(&jobs, err);
	m->of.seen = jobs.seen;
	mem_free(jobs.jobs);
	return rc;
}

static bool
report(void *user, const struct rk_job_status *job)
{
	struct mixed *const m = user;
	struct rk_job_status s = *job;

	if (m->asked != 0)
		s.index = m->asked;
	m->count++;
	m->is_stopped =
		m->which->job != nullptr && !m->which->job(m->which->user, &s);
	return !m->is_stopped;
}

static void
report_undelivered(struct mixed *m)
{
	const struct delayed_job *const d = &m->delayed;
	struct rk_job_status s = {.state = RK_STATE_UNKNOWN,
				  .since_ms = d->since_ms,
				  .key = d->key,
				  .host = "",
				  .end = RK_JOB_UNSTARTED,
				  .message = ""};
	struct rk_key_value value = {};
	struct rk_error ignored;

	if (d->state == DELAYED_CANCELLED)
		s.state = RK_STATE_CANCELLED;
	s.state_name = choice_state_name(s.state);
	if (d->state == DELAYED_WAITING) {
		s.state = RK_STATE_QUEUED;
		s.state_name = "delayed";
		s.due_ms = d->due_ms;
		if (rk_client_key_get(d->client, d->waiting_key,
				      RK_LINEARIZABLE, 0, 0, &value,
				      &ignored) == RK_OK)
			s.data = value.len > 0 ? value.data : "";
		s.len = s.data != nullptr ? value.len : 0;
	}
	report(m, &s);
}

static enum rk_code
report_delayed(struct mixed *m, const struct fate *f, struct rk_error *err)
{
	struct delayed_job *const d = &m->delayed;
	struct choice one = m->of;
	rk_index delivery = f->delivery;
	uint64_t ignored = 0;
	enum rk_code rc;

	m->asked = f->index;
	if (delivery == 0) {
		while (choice_outlasts(&one,
				       rc = delayed_find(d, f->index, err)))
			continue;
		if (rc)
			return rc;
		if (f->is_cancelled)
			d->state = DELAYED_CANCELLED;
		if (d->state != DELAYED_DELIVERED) {
			report_undelivered(m);
			return RK_OK;
		}
		delivery = d->delivery;
	}
	one.jobs = &delivery;
	one.job_count = 1;
	one.seen = f->seen;
	return choice_list(&one, report, m, &ignored, err);
}

/* Wait until the entry is no longer delayed, and then check its job. */
static enum rk_code
await_delivery(struct mixed *m, struct fate *f, struct rk_error *err)
{
	struct delayed_job *const d = &m->delayed;
	struct choice one = m->of;
	enum rk_code rc = RK_OK;

	while (f->delivery == 0 && !f->is_cancelled) {
		rc = delayed_find(d, f->index, err);
		while (!rc && d->state == DELAYED_WAITING &&
		       choice_poll_ms(one.until_ms) > 0)
			rc = delayed_await(d, choice_poll_ms(one.until_ms),
					   err);
		if (!rc)
			note_fate(f, d);
		if (!choice_outlasts(&one, rc))
			break;
	}
	if (rc || f->delivery == 0)
		return rc;
	one.jobs = &f->delivery;
	one.job_count = 1;
	one.seen = 0;
	while (choice_outlasts(&one, rc = check_jobs(&one, err)))
		continue;
	f->seen = one.seen;
	return rc;
}

static int
compare_due_times(const void *a, const void *b)
{
	const struct fate *const p = a, *const q = b;

	if (p->due_ms != q->due_ms)
		return p->due_ms > q->due_ms ? 1 : -1;
	return (p->index > q->index) - (p->index < q->index);
}

static int
compare_indexes(const void *a, const void *b)
{
	const struct fate *const p = a, *const q = b;

	return (p->index > q->index) - (p->index < q->index);
}

/* See each delivery when it is due. It could be forgotten during a wait for any
 * other job. */
static enum rk_code
await_deliveries(struct mixed *m, struct rk_error *err)
{
	const size_t count = m->of.job_count;
	enum rk_code rc = RK_OK;

	qsort(m->fates, count, sizeof *m->fates, compare_due_times);
	for (size_t i = 0;
	     !rc && i < count && choice_poll_ms(m->of.until_ms) > 0; i++) {
		if (!m->fates[i].is_job)
			rc = await_delivery(m, &m->fates[i], err);
	}
	qsort(m->fates, count, sizeof *m->fates, compare_indexes);
	return rc;
}

/* Report each series of ordinary jobs together, and each delayed one alone. */
static enum rk_code
report_mixed(struct mixed *m, uint64_t until_ms, struct rk_error *err)
{
	uint64_t ignored = 0;
	enum rk_code rc = sort_out(m, err);

	m->of.until_ms = until_ms;
	if (!rc)
		rc = await_deliveries(m, err);
	for (size_t i = 0; !rc && !m->is_stopped && i < m->of.job_count;) {
		struct choice part = m->of;

		part.jobs += i;
		part.job_count = m->asked = 0;
		for (; i < m->of.job_count && m->fates[i].is_job; i++)
			part.job_count++;
		rc = part.job_count > 0
			     ? choice_list(&part, report, m, &ignored, err)
			     : report_delayed(m, &m->fates[i++], err);
	}
	return rc;
}

static enum rk_code
report_with_delayed(const struct choice *of, const struct rk_jobs *which,
		    uint64_t *count, struct rk_error *err)
{
	struct mixed m = {
		.of = *of,
		.which = which,
		.fates = mem_alloc(of->job_count, sizeof *m.fates),
		.delayed = {.client = of->handle, .group = of->group}};
	const enum rk_code rc =
		report_mixed(&m, choice_time_after(which->wait_ms), err);

	*count = m.count;
	mem_free(m.fates);
	return rc;
}

/* ---- listing and cancelling ---- */

static enum rk_code
report_jobs(struct choice *of, const struct rk_jobs *which, uint64_t *count,
	    struct rk_error *err)
{
	const bool checks_first = which->count > 1 || which->wait_ms > 0;
	struct rk_error why;

	if (error_check_spare(which->spare, "rk_jobs", err) ||
	    choice_set(of, which->indexes, which->count, err))
		return err->code;
	if (which->states >> CHOICE_STATES != 0)
		return error_set(err, RK_USAGE, "there are no such states");
	if (choice_is_empty(which->indexes, which->count))
		return RK_OK;
	if (which->wait_ms > 0 && (of->jobs == nullptr || which->states != 0))
		return error_set(err, RK_USAGE,
				 "wait_ms needs indexes, and no states");
	if (of->jobs == nullptr && which->job == nullptr)
		return count_all(of, count, err);
	if (of->jobs == nullptr || of->states != 0)
		return choice_list(of, which->job, which->user, count, err);
	why.code = checks_first ? check_jobs(of, &why)
				: choice_list(of, which->job, which->user,
					      count, &why);
	if (why.code == RK_ABSENT)
		return report_with_delayed(of, which, count, err);
	if (why.code)
		return (*err = why).code;
	of->until_ms = choice_time_after(which->wait_ms);
	return checks_first
		       ? choice_list(of, which->job, which->user, count, err)
		       : RK_OK;
}

enum rk_code
rk_group_jobs(struct rk_client *client, const char *group,
	      const struct rk_jobs *which, uint64_t *count,
	      struct rk_error *err)
{
	static const struct rk_jobs all;
	CLIENT_HELD struct client *c = client_begin(client, err);
	struct choice of = {.client = c, .handle = client, .group = group};
	uint64_t counted = 0;
	enum rk_code rc;

	if (which == nullptr)
		which = &all;
	of.states = which->states;
	of.is_brief = which->job == nullptr;
	rc = c != nullptr ? report_jobs(&of, which, &counted, err) : err->code;
	mem_free(of.jobs);
	if (count != nullptr)
		*count = counted;
	return rc;
}

static enum rk_code
cancel_job(struct rk_client *client, const char *group, rk_index job,
	   uint64_t wait_ms, struct rk_cancelled *result, struct rk_error *err)
{
	CLIENT_HELD struct client *c = client_begin(client, err);
	const uint64_t until_ms = choice_time_after(wait_ms);
	struct bytes path = {};
	const json_t *root;

	if (c == nullptr || choice_check_name(group, err) ||
	    choice_check_index(group, job, err))
		return err->code;
	do {
		choice_put_group(&path, group);
		bytes_printf(&path, "?do=cancel&index=%" PRIu64, job);
		if (choice_post(c, &path, choice_poll_ms(until_ms), err))
			return err->code;
	} while (c->reply.status == 202 && choice_poll_ms(until_ms) > 0);
	root = c->reply.json;
	if (result != nullptr)
		*result = (struct rk_cancelled){
			.is_pending = c->reply.status == 202,
			.may_have_run = json_is_true(
				json_object_get(root, "may_have_run")),
			.may_be_running = json_is_true(
				json_object_get(root, "may_be_running"))};
	return RK_OK;
}

enum rk_code
rk_group_cancel(struct rk_client *c, const char *group, rk_index job,
		uint64_t wait_ms, struct rk_cancelled *result,
		struct rk_error *err)
{
	struct delayed_job d = {.client = c, .group = group};
	struct rk_error why;

	if (cancel_job(c, group, job, wait_ms, result, &why) == RK_OK)
		return RK_OK;
	if (why.code == RK_ABSENT && job != 0 && job <= LIMIT_NUMBER &&
	    (delayed_find(&d, job, err) ||
	     (d.state == DELAYED_WAITING && delayed_cancel(&d, err))))
		return err->code;
	if (d.state == DELAYED_DELIVERED)
		return cancel_job(c, group, d.delivery, wait_ms, result, err);
	if (d.state != DELAYED_CANCELLED)
		return (*err = why).code;
	if (result != nullptr)
		*result = (struct rk_cancelled){};
	return RK_OK;
}
