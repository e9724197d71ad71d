/* group.c - list, await and change the jobs of a group; pause and remove it.
 *
 * To retry or drop jobs, the client lists a page of them, and then names them
 * in a change, with the index at which it began to list. So the change is safe
 * to repeat, and after a lost reply the client knows what it has changed. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/line_text.h"
#include "base/mem.h"
#include "client/client.h"
#include "client/worker/delayed.h"
#include "client/worker/take.h"
#include "entry/line.h"
#include "raftkit_worker.h"
#include "records/group_key.h"

/* The most jobs that a request names: its head has 8 KiB. */
#define PAGE_JOBS 256

/* A page has 1 MiB, and then one more job. */
#define REPLY_BYTES (2 * LIMIT_LINE_BYTES)

/* How long one request waits for a job. */
#define POLL_MS 5000

/* Time between the attempts of a wait, while the cluster is down. */
#define OUTAGE_PAUSE_MS 500

#define KEY_BYTES (2 * RK_KEY_BYTES)

#define FAILED  (1U << RK_STATE_FAILED)
#define WAITING (1U << RK_STATE_WAITING)
#define UNKNOWN (1U << RK_STATE_UNKNOWN)

static const char *const state_names[] = {
	[RK_STATE_QUEUED] = "queued",
	[RK_STATE_RUNNING] = "running",
	[RK_STATE_CANCELLING] = "cancelling",
	[RK_STATE_WAITING] = "waiting",
	[RK_STATE_FAILED] = "failed",
	[RK_STATE_CANCELLED] = "cancelled",
	[RK_STATE_DONE] = "done",
	[RK_STATE_UNKNOWN] = "unknown",
};
static_assert(LEN(state_names) == RK_STATE_UNKNOWN + 1, "name every state");

/* Some jobs of a group. */
struct choice {
	struct client *client;
	struct rk_client *handle; /* Of that client, for public functions. */
	const char *group;
	unsigned states; /* 0: the route's default. */
	rk_index *jobs;  /* Ascending; null: all. */
	size_t job_count;
	bool is_brief;     /* Without their data. */
	uint64_t until_ms; /* Wait so long for them to end. */
	/* With this, members recall the ends of forgotten jobs; 0: none. */
	rk_index seen;
};

/* One reply. */
struct page {
	struct listed_job {
		struct rk_job_status status;
		bool is_erased;
		json_t *root; /* It owns the texts of `status`. */
		struct bytes decoded;
	} *jobs;
	size_t count, cap;
	rk_index after; /* The jobs up to this one were listed. */
	bool is_last;
	rk_index seen; /* The member had applied this at the first page. */
};

/* ---- requests ---- */

static enum rk_code
check_name(const char *group, struct rk_error *err)
{
	if (group == nullptr)
		return error_set(err, RK_USAGE, "the group's name is missing");
	return rk_key_check(group, err);
}

static void
put_path(struct bytes *path, const char *group)
{
	bytes_append_text(path, "/v1/jobs/");
	keys_put_text(path, group);
}

/* Append a path that selects these states and jobs, after the job `after`. */
static void
put_choice(struct bytes *path, const struct choice *of, rk_index after)
{
	const char *before = "&state=";

	put_path(path, of->group);
	bytes_printf(path, "?after=%" PRIu64, after);
	for (size_t i = 0; i < LEN(state_names); i++) {
		if ((of->states >> i & 1) == 0)
			continue;
		bytes_printf(path, "%s%s", before, state_names[i]);
		before = ",";
	}
	for (size_t i = 0; i < of->job_count; i++)
		bytes_printf(path, "%s%" PRIu64, i == 0 ? "&index=" : ",",
			     of->jobs[i]);
}

/* Make the request, with the time of its `wait_ms` added, and close `path`. */
static enum rk_code
call(struct client *c, struct client_request request, struct bytes *path,
     struct rk_error *err)
{
	struct client_deadline deadline = client_deadline_begin(c);
	enum rk_code rc;

	if (request.wait_ms > 0)
		bytes_printf(path, "&wait=%" PRIu64 "ms", request.wait_ms);
	if (deadline.end_ms != CLIENT_NEVER)
		deadline.end_ms += request.wait_ms;
	bytes_append_char(path, '\0');
	request.path = (const char *)path->data;
	c->reply.status = 0;
	rc = client_call(c, &request, &deadline, err);
	bytes_close(path);
	return rc;
}

static enum rk_code
parse_reply(struct client *c, struct rk_error *err)
{
	return client_parse(c, client_body(c), LIMIT_JSON_BYTES, err)
		       ? client_bad_reply(c, err)
		       : RK_OK;
}

static enum rk_code
post(struct client *c, struct bytes *path, uint64_t wait_ms,
     struct rk_error *err)
{
	const struct client_request request = {.method = "POST",
					       .nothing_done =
						       "nothing was changed",
					       .changes = true,
					       .is_fenced = true,
					       .wait_ms = wait_ms};

	return call(c, request, path, err) ? err->code : parse_reply(c, err);
}

static uint64_t
number_of(const json_t *object, const char *name)
{
	return (uint64_t)json_integer_value(json_object_get(object, name));
}

static uint64_t
time_after(uint64_t wait_ms)
{
	return clock_now_ms() +
	       (wait_ms < LIMIT_NUMBER ? wait_ms : LIMIT_NUMBER);
}

/* How long the next request may wait. */
static uint64_t
poll_ms(uint64_t until_ms)
{
	const uint64_t now_ms = clock_now_ms();

	if (until_ms <= now_ms)
		return 0;
	return until_ms - now_ms < POLL_MS ? until_ms - now_ms : POLL_MS;
}

/* ---- choices ---- */

static int
compare_indexes(const void *a, const void *b)
{
	const rk_index p = *(const rk_index *)a, q = *(const rk_index *)b;

	return (p > q) - (p < q);
}

static enum rk_code
check_index(const char *group, rk_index job, struct rk_error *err)
{
	if (job != 0 && job <= LIMIT_NUMBER)
		return RK_OK;
	return error_set(err, RK_ABSENT, "the group %s has no job %" PRIu64,
			 group, job);
}

/* Only a missing list means all jobs. */
static bool
is_empty_list(const rk_index *jobs, size_t count)
{
	return jobs != nullptr && count == 0;
}

/* Give `of` these jobs. The caller frees `of->jobs`, also after an error. */
static enum rk_code
choose(struct choice *of, const rk_index *jobs, size_t count,
       struct rk_error *err)
{
	if (check_name(of->group, err))
		return err->code;
	if (count == 0)
		return RK_OK;
	of->jobs = mem_dup(jobs, count * sizeof *jobs);
	qsort(of->jobs, count, sizeof *jobs, compare_indexes);
	for (size_t i = 0; i < count; i++) {
		if (check_index(of->group, of->jobs[i], err))
			return err->code;
		if (i == 0 || of->jobs[i] != of->jobs[of->job_count - 1])
			of->jobs[of->job_count++] = of->jobs[i];
	}
	return RK_OK;
}

/* The part of `of` that the request for the jobs after this one names. */
static struct choice
part_after(const struct choice *of, rk_index after)
{
	struct choice part = *of;

	while (part.job_count > 0 && part.jobs[0] <= after) {
		part.jobs++;
		part.job_count--;
	}
	if (part.job_count > PAGE_JOBS)
		part.job_count = PAGE_JOBS;
	return part;
}

/* ---- pages ---- */

static uint64_t
time_of(const json_t *object, const char *name)
{
	const char *const text = json_optional_text(object, name);
	uint64_t ms;

	return timestamp_parse(text, strlen(text), &ms) ? ms : 0;
}

static enum rk_job_end
end_of(const json_t *root)
{
	enum rk_job_end end = RK_JOB_UNSTARTED;

	take_read_end(json_optional_text(root, "end"), &end);
	return end;
}

/* Decode the field `data`, and return the line without its text. jansson would
 * take longer for that text than for all else. */
static struct slice
cut_text(struct listed_job *j, struct slice line, struct bytes *rest)
{
	static const char name[] = ",\"data\":\"";
	const uint8_t *const end = line.data + line.len;
	const uint8_t *text = memmem(line.data, line.len, name, strlen(name));
	const uint8_t *quote = nullptr;

	if (text != nullptr)
		quote = line_text_end(text += strlen(name), end);
	if (quote == nullptr)
		return line;
	line_text_unescape(&j->decoded,
			   (struct slice){text, (size_t)(quote - text)});
	bytes_append(rest, line.data, (size_t)(text - line.data));
	bytes_append(rest, quote, (size_t)(end - quote));
	return (struct slice){rest->data, rest->len};
}

static enum rk_code
read_data(struct listed_job *j, struct rk_error *err)
{
	const json_t *const text = json_object_get(j->root, "data");
	const json_t *const code = json_object_get(j->root, "data_base64");

	j->is_erased = json_is_true(json_object_get(j->root, "erased"));
	if (json_is_string(text))
		bytes_append(&j->decoded, json_string_value(text),
			     json_string_length(text));
	else if (!json_is_string(code))
		return RK_OK;
	else if (!bytes_decode_base64(&j->decoded, json_string_value(code),
				      json_string_length(code)))
		return error_set(err, RK_FAILED, "data_base64 is malformed");
	j->status.len = j->decoded.len;
	bytes_append_char(&j->decoded, '\0');
	j->status.data = j->decoded.data;
	return RK_OK;
}

static enum rk_code
read_job(struct listed_job *j, struct slice line, struct rk_error *err)
{
	struct rk_job_status *const s = &j->status;
	struct bytes rest = {};
	const enum rk_code rc =
		json_read(cut_text(j, line, &rest), REPLY_BYTES, &j->root, err);

	bytes_close(&rest);
	if (rc || json_get_u64(j->root, "index", LIMIT_NUMBER, &s->index, err))
		return err->code;
	while (s->state < RK_STATE_UNKNOWN &&
	       strcmp(state_names[s->state],
		      json_optional_text(j->root, "state")) != 0)
		s->state++;
	s->state_name = state_names[s->state];
	s->since_ms = time_of(j->root, "since");
	s->due_ms = time_of(j->root, "due");
	s->tries = number_of(j->root, "tries");
	s->key = json_optional_text(j->root, "key");
	s->end = end_of(j->root);
	s->number = (int)json_integer_value(json_object_get(j->root, "number"));
	s->host = json_optional_text(j->root, "host");
	s->message = json_optional_text(j->root, "message");
	return read_data(j, err);
}

static void
clear_page(struct page *p)
{
	while (p->count > 0) {
		json_decref(p->jobs[--p->count].root);
		bytes_close(&p->jobs[p->count].decoded);
	}
}

static void
close_page(struct page *p)
{
	clear_page(p);
	mem_free(p->jobs);
}

static enum rk_code
read_page(struct page *p, struct slice body, struct rk_error *err)
{
	clear_page(p);
	while (body.len > 0) {
		const uint8_t *const end = memchr(body.data, '\n', body.len);
		struct slice line = {body.data, 0};

		if (end == nullptr || p->count == PAGE_JOBS)
			return error_set(err, RK_FAILED,
					 "it is no page of jobs");
		line.len = (size_t)(end + 1 - body.data);
		p->jobs = mem_grow(p->jobs, &p->cap, p->count + 1,
				   sizeof *p->jobs);
		p->jobs[p->count++] = (struct listed_job){};
		if (read_job(&p->jobs[p->count - 1], line, err))
			return err->code;
		body = (struct slice){end + 1, body.len - line.len};
	}
	return RK_OK;
}

/* Replace the jobs of `p` by those of `part` after `p->after`. */
static enum rk_code
fetch(const struct choice *part, uint64_t wait_ms, struct page *p,
      struct rk_error *err)
{
	const struct client_request request = {.max_reply_bytes = REPLY_BYTES,
					       .nothing_done =
						       "nothing was read",
					       .wait_ms = wait_ms};
	struct client *const c = part->client;
	struct bytes path = {};

	put_choice(&path, part, p->after);
	bytes_printf(&path, "&limit=%d%s", PAGE_JOBS,
		     part->is_brief ? "&brief" : "");
	if (part->seen != 0)
		bytes_printf(&path, "&seen=%" PRIu64, part->seen);
	if (call(c, request, &path, err))
		return err->code;
	return read_page(p, client_body(c), err) ? client_bad_reply(c, err)
						 : RK_OK;
}

/* Whether to make a request again that has returned `rc`. If so, this pauses.
 */
static bool
outlasts(const struct choice *of, enum rk_code rc)
{
	const struct client_deadline end = {.end_ms = of->until_ms};

	if ((rc != RK_UNREACHABLE && rc != RK_NO_LEADER) ||
	    poll_ms(of->until_ms) == 0)
		return false;
	client_pause(of->client, OUTAGE_PAUSE_MS, &end);
	return true;
}

/* Like fetch(), but wait for the jobs, and outlast an outage, until
 * `part.until_ms`. */
static enum rk_code
fetch_patiently(struct choice part, struct page *p, struct rk_error *err)
{
	for (;;) {
		const enum rk_code rc =
			fetch(&part, poll_ms(part.until_ms), p, err);

		/* During an upgrade, a member of 0.11.0 refuses seen=. */
		if (rc == RK_USAGE && part.seen != 0) {
			part.seen = 0;
			continue;
		}
		if (!outlasts(&part, rc))
			return rc;
	}
}

static size_t
find_unfinished(const struct page *p, rk_index jobs[PAGE_JOBS])
{
	size_t count = 0;

	for (size_t i = 0; i < p->count; i++) {
		if (p->jobs[i].status.state < RK_STATE_FAILED)
			jobs[count++] = p->jobs[i].status.index;
	}
	return count;
}

/* Exchange the jobs of `news` with the same ones of `p`. */
static void
take_news(struct page *p, struct page *news)
{
	for (size_t i = 0, k = 0; i < p->count && k < news->count; i++) {
		const struct listed_job old = p->jobs[i];

		if (old.status.index != news->jobs[k].status.index)
			continue;
		p->jobs[i] = news->jobs[k];
		news->jobs[k++] = old;
	}
}

/* Wait for the jobs of the page. A job that was seen to
 * end is not asked about again, as the group may forget how it has ended. */
static enum rk_code
await_page(const struct choice *of, struct page *p, struct rk_error *err)
{
	rk_index jobs[PAGE_JOBS];
	struct choice part = *of;
	struct page news = {};
	enum rk_code rc = RK_OK;

	part.jobs = jobs;
	while (!rc && poll_ms(of->until_ms) > 0 &&
	       (part.job_count = find_unfinished(p, jobs)) > 0) {
		rc = fetch_patiently(part, &news, err);
		if (!rc)
			take_news(p, &news);
	}
	close_page(&news);
	return rc;
}

/* Replace the page, which is zeroed at first, by the next one. */
static enum rk_code
turn_page(const struct choice *of, struct page *p, struct rk_error *err)
{
	const struct choice part = part_after(of, p->after);
	const struct client *const c = of->client;

	if (fetch_patiently(part, p, err))
		return err->code;
	if (p->seen == 0)
		p->seen = c->reply.applied;
	if (c->reply.next != 0)
		p->after = c->reply.next - 1;
	else if (of->jobs != nullptr)
		p->after = part.jobs[part.job_count - 1];
	p->is_last = of->jobs != nullptr
			     ? p->after >= of->jobs[of->job_count - 1]
			     : c->reply.next == 0;
	return await_page(of, p, err);
}

/* Call `job` for each, until it returns false. `count` is raised for each. */
static enum rk_code
list(const struct choice *of,
     bool (*job)(void *user, const struct rk_job_status *job), void *user,
     uint64_t *count, struct rk_error *err)
{
	struct page p = {};
	enum rk_code rc = RK_OK;
	bool goes_on = true;

	while (goes_on && !p.is_last && !(rc = turn_page(of, &p, err))) {
		for (size_t i = 0; goes_on && i < p.count; i++, ++*count)
			goes_on =
				job == nullptr || job(user, &p.jobs[i].status);
	}
	close_page(&p);
	return rc;
}

/* ---- any jobs ---- */

static enum rk_code
count_all(const struct choice *of, uint64_t *count, struct rk_error *err)
{
	const struct client_request request = {
		.nothing_done = "nothing was read", .is_slow = true};
	struct client *const c = of->client;
	struct bytes path = {};

	put_choice(&path, of, 0);
	bytes_append_text(&path, "&count");
	if (call(c, request, &path, err) || parse_reply(c, err))
		return err->code;
	*count = number_of(c->reply.json, "count");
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
	while (!p.is_last && !(rc = turn_page(&brief, &p, err))) {
		for (size_t i = 0; i < p.count; i++)
			states |= 1U << p.jobs[i].status.state;
	}
	if (!rc && (states & (FAILED | UNKNOWN)) == 0)
		of->seen = p.seen;
	close_page(&p);
	return rc;
}

/* ---- jobs that were delayed ---- */

/* A listing in which some indexes are those of delayed entries. */
struct mixed {
	struct choice of; /* All jobs. */
	const struct rk_jobs *which;
	bool *is_job; /* For each index: the group has it as a job. */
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
		m->is_job[m->passed] = true;
	return true;
}

/* Set `is_job`, and check those jobs. An index that is neither a job nor a
 * delayed entry counts as a job, so that a member says what is wrong. */
static enum rk_code
sort_out(struct mixed *m, struct rk_error *err)
{
	struct choice jobs = m->of;
	uint64_t ignored = 0;
	enum rk_code rc;

	jobs.is_brief = true;
	jobs.states = (1U << LEN(state_names)) - 1;
	rc = list(&jobs, mark_job, m, &ignored, err);
	jobs.jobs = mem_alloc(m->of.job_count, sizeof *jobs.jobs);
	jobs.job_count = jobs.states = 0;
	for (size_t i = 0; !rc && i < m->of.job_count; i++) {
		if (!m->is_job[i]) {
			rc = delayed_find(&m->delayed, m->of.jobs[i], err);
			m->is_job[i] = m->delayed.state == DELAYED_NONE;
		}
		if (m->is_job[i])
			jobs.jobs[jobs.job_count++] = m->of.jobs[i];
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
	s.state_name = state_names[s.state];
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
follow_delayed(struct mixed *m, rk_index job, struct rk_error *err)
{
	struct delayed_job *const d = &m->delayed;
	struct choice one = m->of;
	uint64_t ignored = 0;
	enum rk_code rc;

	do {
		rc = delayed_find(d, job, err);
		while (!rc && d->state == DELAYED_WAITING &&
		       poll_ms(one.until_ms) > 0)
			rc = delayed_await(d, poll_ms(one.until_ms), err);
	} while (outlasts(&one, rc));
	if (rc)
		return rc;
	m->asked = job;
	if (d->state != DELAYED_DELIVERED) {
		report_undelivered(m);
		return RK_OK;
	}
	one.jobs = &d->delivery;
	one.job_count = 1;
	one.seen = 0;
	while (poll_ms(one.until_ms) > 0 &&
	       outlasts(&one, rc = check_jobs(&one, err)))
		continue;
	return rc ? rc : list(&one, report, m, &ignored, err);
}

/* Report each series of ordinary jobs together, and each delayed one alone. */
static enum rk_code
report_mixed(struct mixed *m, uint64_t until_ms, struct rk_error *err)
{
	uint64_t ignored = 0;
	enum rk_code rc = sort_out(m, err);

	m->of.until_ms = until_ms;
	for (size_t i = 0; !rc && !m->is_stopped && i < m->of.job_count;) {
		struct choice part = m->of;

		part.jobs += i;
		part.job_count = m->asked = 0;
		for (; i < m->of.job_count && m->is_job[i]; i++)
			part.job_count++;
		rc = part.job_count > 0
			     ? list(&part, report, m, &ignored, err)
			     : follow_delayed(m, m->of.jobs[i++], err);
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
		.is_job = mem_alloc(of->job_count, sizeof *m.is_job),
		.delayed = {.client = of->handle, .group = of->group}};
	const enum rk_code rc =
		report_mixed(&m, time_after(which->wait_ms), err);

	*count = m.count;
	mem_free(m.is_job);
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
	    choose(of, which->indexes, which->count, err))
		return err->code;
	if (which->states >> LEN(state_names) != 0)
		return error_set(err, RK_USAGE, "there are no such states");
	if (is_empty_list(which->indexes, which->count))
		return RK_OK;
	if (which->wait_ms > 0 && (of->jobs == nullptr || which->states != 0))
		return error_set(err, RK_USAGE,
				 "wait_ms needs indexes, and no states");
	if (of->jobs == nullptr && which->job == nullptr)
		return count_all(of, count, err);
	if (of->jobs == nullptr || of->states != 0)
		return list(of, which->job, which->user, count, err);
	why.code = checks_first
			   ? check_jobs(of, &why)
			   : list(of, which->job, which->user, count, &why);
	if (why.code == RK_ABSENT)
		return report_with_delayed(of, which, count, err);
	if (why.code)
		return (*err = why).code;
	of->until_ms = time_after(which->wait_ms);
	return checks_first ? list(of, which->job, which->user, count, err)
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
	const uint64_t until_ms = time_after(wait_ms);
	struct bytes path = {};
	const json_t *root;

	if (c == nullptr || check_name(group, err) ||
	    check_index(group, job, err))
		return err->code;
	do {
		put_path(&path, group);
		bytes_printf(&path, "?do=cancel&index=%" PRIu64, job);
		if (post(c, &path, poll_ms(until_ms), err))
			return err->code;
	} while (c->reply.status == 202 && poll_ms(until_ms) > 0);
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

/* ---- failed and waiting jobs ---- */

struct failed_call {
	struct choice of;
	const struct rk_failed_jobs *which;
	enum rk_waiting action;
	bool is_waiting; /* Only the jobs that wait for a try are meant. */
	uint64_t count;  /* Of the jobs that were changed. */
	/* The chosen jobs are as they must be, before this one. */
	size_t checked;
	bool next_waits;
};

static bool
deliver_failed(void *user, const struct rk_job_status *s)
{
	const struct rk_failed_jobs *const which =
		((const struct failed_call *)user)->which;
	const struct rk_failed_job job = {
		.index = s->index,
		.time_ms = s->due_ms != 0 ? s->due_ms : s->since_ms,
		.key = s->key,
		.data = s->data,
		.len = s->len,
		.end = s->end,
		.number = s->number,
		.host = s->host,
		.message = s->message};

	return which->job == nullptr || which->job(which->user, &job);
}

/* A script may drop what is listed as failed, so that list has no job that
 * waits. */
static bool
check_job(void *user, const struct rk_job_status *s)
{
	struct failed_call *const f = user;

	if (s->index != f->of.jobs[f->checked])
		return false;
	f->next_waits = f->action == RK_WAITING_LIST && !f->is_waiting &&
			s->state == RK_STATE_WAITING;
	f->checked += !f->next_waits;
	return !f->next_waits && f->checked < f->of.job_count;
}

/* Replace the indexes of delayed entries, from the job `f->checked` on, by
 * those of their deliveries. False: that job is no such entry. */
static bool
choose_deliveries(struct failed_call *f)
{
	struct delayed_job d = {.client = f->of.handle, .group = f->of.group};
	rk_index *const jobs = f->of.jobs;
	const size_t count = f->of.job_count;
	struct rk_error ignored;

	for (size_t i = f->checked; i < count; i++) {
		if (delayed_find(&d, jobs[i], &ignored) == RK_OK &&
		    d.state == DELAYED_DELIVERED)
			jobs[i] = d.delivery;
		else if (i == f->checked)
			return false;
	}
	f->checked = f->of.job_count = 0;
	(void)!choose(&f->of, jobs, count, &ignored);
	mem_free(jobs);
	return true;
}

/* RK_ABSENT: one of the chosen jobs is in another state. */
static enum rk_code
check_chosen(struct failed_call *f, struct rk_error *err)
{
	const char *const word = f->is_waiting ? "waiting" : "failed";
	uint64_t ignored = 0;

	do {
		if (list(&f->of, check_job, f, &ignored, err))
			return err->code;
		if (f->checked == f->of.job_count)
			return RK_OK;
	} while (choose_deliveries(f));
	error_set(err, RK_ABSENT, "the group %s has no %s job %" PRIu64,
		  f->of.group, word, f->of.jobs[f->checked]);
	if (f->next_waits)
		return error_hint(err,
				  "it waits for its next try; see --waiting");
	return error_hint(err,
			  "nothing was changed; see --%s. --cancel withdraws a "
			  "job that is queued",
			  word);
}

/* Change the jobs of `part`, and count them. A request that is repeated does
 * not find those that it has changed before; `expected` is the count then. */
static enum rk_code
change_part(struct failed_call *f, const struct choice *part, rk_index seen,
	    uint64_t expected, struct rk_error *err)
{
	struct client *const c = part->client;
	struct bytes path = {};
	bool was_repeated = false;
	uint64_t count = 0;
	rk_index after = 0;
	enum rk_code rc;

	do {
		put_choice(&path, part, after);
		bytes_printf(&path, "&do=%s&seen=%" PRIu64,
			     f->action == RK_WAITING_RETRY ? "retry" : "cancel",
			     seen);
		rc = post(c, &path, 0, err);
		if (rc)
			break;
		was_repeated |= c->reply.was_repeated;
		count += number_of(c->reply.json, "count");
		after = number_of(c->reply.json, "after");
	} while (after != 0);
	f->count += was_repeated && !rc ? expected : count;
	return rc;
}

/* `*goes_on` becomes false if the caller's function stops the call. */
static enum rk_code
change_page(struct failed_call *f, const struct page *p, bool *goes_on,
	    struct rk_error *err)
{
	rk_index jobs[PAGE_JOBS];
	struct choice part = f->of;

	part.jobs = jobs;
	part.job_count = 0;
	for (size_t i = 0; i < p->count && *goes_on; i++) {
		const struct listed_job *const j = &p->jobs[i];

		if (f->action == RK_WAITING_RETRY && j->is_erased &&
		    j->status.state == RK_STATE_FAILED)
			*goes_on = deliver_failed(f, &j->status);
		else
			jobs[part.job_count++] = j->status.index;
	}
	return part.job_count > 0
		       ? change_part(f, &part, p->seen, part.job_count, err)
		       : RK_OK;
}

static enum rk_code
change(struct failed_call *f, struct rk_error *err)
{
	struct page p = {};
	enum rk_code rc = RK_OK;
	bool goes_on = true;

	while (!rc && goes_on && !p.is_last) {
		rc = turn_page(&f->of, &p, err);
		if (!rc)
			rc = change_page(f, &p, &goes_on, err);
	}
	close_page(&p);
	return rc;
}

static bool
find_first(void *job, const struct rk_job_status *s)
{
	*(rk_index *)job = s->index;
	return false;
}

/* RK_REJECTED: a job that was to be dropped has been claimed meanwhile. */
static enum rk_code
check_dropped(struct failed_call *f, struct rk_error *err)
{
	uint64_t ignored = 0;
	rk_index job = 0;

	f->of.states = ((1U << LEN(state_names)) - 1) &
		       ~(1U << RK_STATE_CANCELLED | 1U << RK_STATE_UNKNOWN);
	if (list(&f->of, find_first, &job, &ignored, err))
		return err->code;
	if (job == 0)
		return RK_OK;
	return error_set(err, RK_REJECTED,
			 "job %" PRIu64 " has just begun a try", job);
}

static enum rk_code
act(struct failed_call *f, struct rk_error *err)
{
	const struct rk_failed_jobs *const which = f->which;
	uint64_t ignored = 0;

	if (error_check_spare(which->spare, "rk_failed_jobs", err) ||
	    choose(&f->of, which->indexes, which->count, err))
		return err->code;
	if (is_empty_list(which->indexes, which->count))
		return RK_OK;
	f->of.is_brief = true;
	f->of.states = f->is_waiting           ? WAITING
		       : f->of.jobs != nullptr ? FAILED | WAITING
					       : FAILED;
	if (f->of.jobs != nullptr && check_chosen(f, err))
		return err->code;
	if (f->action == RK_WAITING_LIST) {
		f->of.is_brief = false;
		f->of.states = f->is_waiting ? WAITING : FAILED;
		return list(&f->of, deliver_failed, f, &ignored, err);
	}
	if (change(f, err))
		return err->code;
	return f->action == RK_WAITING_DROP && f->count < f->of.job_count
		       ? check_dropped(f, err)
		       : RK_OK;
}

static enum rk_code
run(struct rk_client *client, const char *group, struct failed_call f,
    uint64_t *count, struct rk_error *err)
{
	static const struct rk_failed_jobs all;
	CLIENT_HELD struct client *c = client_begin(client, err);
	enum rk_code rc;

	f.of = (struct choice){.client = c, .handle = client, .group = group};
	if (f.which == nullptr)
		f.which = &all;
	rc = c != nullptr ? act(&f, err) : err->code;
	mem_free(f.of.jobs);
	if (count != nullptr)
		*count = f.count;
	return rc;
}

enum rk_code
rk_group_failed(struct rk_client *c, const char *group,
		const struct rk_failed_jobs *which, struct rk_error *err)
{
	const struct failed_call f = {.which = which,
				      .action = RK_WAITING_LIST};

	return run(c, group, f, nullptr, err);
}

enum rk_code
rk_group_retry(struct rk_client *c, const char *group,
	       const struct rk_failed_jobs *which, uint64_t *count,
	       struct rk_error *err)
{
	const struct failed_call f = {.which = which,
				      .action = RK_WAITING_RETRY};

	return run(c, group, f, count, err);
}

enum rk_code
rk_group_drop(struct rk_client *c, const char *group,
	      const struct rk_failed_jobs *which, uint64_t *count,
	      struct rk_error *err)
{
	const struct failed_call f = {.which = which,
				      .action = RK_WAITING_DROP};

	return run(c, group, f, count, err);
}

enum rk_code
rk_group_waiting(struct rk_client *c, const char *group, enum rk_waiting action,
		 const struct rk_failed_jobs *which, uint64_t *count,
		 struct rk_error *err)
{
	const struct failed_call f = {
		.which = which, .action = action, .is_waiting = true};

	if ((unsigned)action > RK_WAITING_DROP)
		return error_set(err, RK_USAGE,
				 "%d is no action for waiting jobs",
				 (int)action);
	return run(c, group, f, count, err);
}

/* ---- the group as a whole ---- */

static enum rk_code
find_group(struct rk_client *c, const char *group, bool *exists,
	   struct rk_error *err)
{
	static const char *const prefixes[] = {KEY_POSITIONS, KEY_SELECTIONS};

	*exists = false;
	for (size_t i = 0; i < LEN(prefixes) && !*exists; i++) {
		struct rk_key_value value;
		char key[KEY_BYTES];
		struct rk_error why;
		enum rk_code rc;

		snprintf(key, sizeof key, "%s%s", prefixes[i], group);
		rc = rk_client_key_get(c, key, RK_LINEARIZABLE, 0, 0, &value,
				       &why);
		if (rc && rc != RK_ABSENT)
			return (*err = why).code;
		*exists = value.index != 0;
	}
	return RK_OK;
}

static enum rk_code
check_group(struct rk_client *c, const char *group, struct rk_error *err)
{
	bool exists;

	if (find_group(c, group, &exists, err))
		return err->code;
	if (exists)
		return RK_OK;
	error_set(err, RK_ABSENT, "there is no group %s", group);
	return error_hint(err, "see raft-status --groups");
}

/* Write a reserved key. It is no error if the condition does not hold. */
static enum rk_code
put_own_key(struct rk_client *c, const char *key, const char *only_if,
	    const char *text, struct rk_error *err)
{
	const struct rk_keyed keyed = {
		.key = key, .only_if = only_if, .reserved = true};
	const struct rk_data data = {text, strlen(text)};
	char session[17];
	const struct rk_batch batch = {.entries = &data,
				       .count = 1,
				       .session = session,
				       .first_seq = 1};
	struct rk_error why;
	rk_index there;
	enum rk_code rc;

	rk_session_new(session);
	rc = rk_client_append_whole(c, &batch, &keyed, nullptr, &there, &why);
	if (!rc || (rc == RK_REJECTED && there != RK_KEY_NO_INDEX))
		return RK_OK;
	return (*err = why).code;
}

enum rk_code
rk_group_pause(struct rk_client *c, const char *group, struct rk_error *err)
{
	char key[KEY_BYTES];

	if (check_name(group, err) || check_group(c, group, err))
		return err->code;
	snprintf(key, sizeof key, KEY_ATTEMPTS "%s" KEY_PAUSED, group);
	return put_own_key(c, key, "0", "paused", err);
}

enum rk_code
rk_group_resume(struct rk_client *c, const char *group, struct rk_error *err)
{
	char key[KEY_BYTES];
	const struct rk_keyed keyed = {.key = key, .reserved = true};
	struct rk_error why;
	enum rk_code rc;

	if (check_name(group, err))
		return err->code;
	snprintf(key, sizeof key, KEY_ATTEMPTS "%s" KEY_PAUSED, group);
	rc = rk_client_key_delete(c, &keyed, nullptr, &why);
	if (rc == RK_ABSENT)
		return check_group(c, group, err);
	if (rc)
		return (*err = why).code;
	/* This note keeps the pause from counting as a time without a success.
	 * The group goes on even without it. */
	snprintf(key, sizeof key, KEY_ATTEMPTS "%s" KEY_SUCCEEDED, group);
	(void)!put_own_key(c, key, nullptr, NOTE_RESUMED, &why);
	return RK_OK;
}

/* If the group has gone since it was seen, an earlier attempt has removed it.
 */
static enum rk_code
remove_group(struct rk_client *client, const char *group, bool was_seen,
	     bool is_forced, struct rk_error *err)
{
	CLIENT_HELD struct client *c = client_begin(client, err);
	struct bytes path = {};
	struct rk_error why;

	if (c == nullptr)
		return err->code;
	put_path(&path, group);
	bytes_printf(&path, "?do=remove&seen=%" PRIu64 "%s", c->reply.applied,
		     is_forced ? "&force" : "");
	if (post(c, &path, 0, &why) == RK_OK ||
	    (was_seen && c->reply.status == 404 &&
	     (why.code == RK_ABSENT || why.code == RK_UNKNOWN)))
		return RK_OK;
	return (*err = why).code;
}

static enum rk_code
find_and_remove(struct rk_client *c, const char *group, bool is_forced,
		struct rk_error *err)
{
	bool exists;

	if (check_name(group, err) || find_group(c, group, &exists, err))
		return err->code;
	return remove_group(c, group, exists, is_forced, err);
}

enum rk_code
rk_group_remove(struct rk_client *c, const char *group, struct rk_error *err)
{
	return find_and_remove(c, group, false, err);
}

enum rk_code
rk_group_discard(struct rk_client *c, const char *group, struct rk_error *err)
{
	return find_and_remove(c, group, true, err);
}
