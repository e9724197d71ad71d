/* choice.c - request some jobs of a group, page by page. */

#include "client/worker/choice.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/line_text.h"
#include "base/mem.h"
#include "client/worker/take.h"
#include "entry/line.h"

/* A page has 1 MiB, and then one more job. */
#define REPLY_BYTES ((size_t)2 * LIMIT_LINE_BYTES)

/* How long one request waits for a job. */
#define POLL_MS 5000

/* Time between the attempts of a wait, while the cluster is down. */
#define OUTAGE_PAUSE_MS 500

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
static_assert(LEN(state_names) == CHOICE_STATES, "name every state");

const char *
choice_state_name(enum rk_job_state state)
{
	return state_names[state];
}

/* ---- requests ---- */

enum rk_code
choice_check_name(const char *group, struct rk_error *err)
{
	if (group == nullptr)
		return error_set(err, RK_USAGE, "the group's name is missing");
	return rk_key_check(group, err);
}

void
choice_put_group(struct bytes *path, const char *group)
{
	bytes_append_text(path, "/v1/jobs/");
	keys_put_text(path, group);
}

void
choice_put_path(struct bytes *path, const struct choice *of, rk_index after)
{
	const char *before = "&state=";

	choice_put_group(path, of->group);
	bytes_printf(path, "?after=%" PRIu64, after);
	for (size_t i = 0; i < CHOICE_STATES; i++) {
		if ((of->states >> i & 1) == 0)
			continue;
		bytes_printf(path, "%s%s", before, state_names[i]);
		before = ",";
	}
	for (size_t i = 0; i < of->job_count; i++)
		bytes_printf(path, "%s%" PRIu64, i == 0 ? "&index=" : ",",
			     of->jobs[i]);
}

enum rk_code
choice_call(struct client *c, struct client_request request, struct bytes *path,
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

enum rk_code
choice_parse_reply(struct client *c, struct rk_error *err)
{
	return client_parse(c, client_body(c), LIMIT_JSON_BYTES, err)
		       ? client_bad_reply(c, err)
		       : RK_OK;
}

enum rk_code
choice_post(struct client *c, struct bytes *path, uint64_t wait_ms,
	    struct rk_error *err)
{
	const struct client_request request = {.method = "POST",
					       .nothing_done =
						       "nothing was changed",
					       .changes = true,
					       .is_fenced = true,
					       .wait_ms = wait_ms};

	return choice_call(c, request, path, err) ? err->code
						  : choice_parse_reply(c, err);
}

uint64_t
choice_time_after(uint64_t wait_ms)
{
	return clock_now_ms() +
	       (wait_ms < LIMIT_NUMBER ? wait_ms : LIMIT_NUMBER);
}

uint64_t
choice_poll_ms(uint64_t until_ms)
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

enum rk_code
choice_check_index(const char *group, rk_index job, struct rk_error *err)
{
	if (job != 0 && job <= LIMIT_NUMBER)
		return RK_OK;
	return error_set(err, RK_ABSENT, "the group %s has no job %" PRIu64,
			 group, job);
}

bool
choice_is_empty(const rk_index *jobs, size_t count)
{
	return jobs != nullptr && count == 0;
}

enum rk_code
choice_set(struct choice *of, const rk_index *jobs, size_t count,
	   struct rk_error *err)
{
	if (choice_check_name(of->group, err))
		return err->code;
	if (count == 0)
		return RK_OK;
	of->jobs = mem_dup(jobs, count * sizeof *jobs);
	qsort(of->jobs, count, sizeof *jobs, compare_indexes);
	for (size_t i = 0; i < count; i++) {
		if (choice_check_index(of->group, of->jobs[i], err))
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
	if (part.job_count > CHOICE_PAGE_JOBS)
		part.job_count = CHOICE_PAGE_JOBS;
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
	s->tries = take_number(j->root, "tries");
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

void
choice_close_page(struct page *p)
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

		if (end == nullptr || p->count == CHOICE_PAGE_JOBS)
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

	choice_put_path(&path, part, p->after);
	bytes_printf(&path, "&limit=%d%s", CHOICE_PAGE_JOBS,
		     part->is_brief ? "&brief" : "");
	if (part->seen != 0)
		bytes_printf(&path, "&seen=%" PRIu64, part->seen);
	if (choice_call(c, request, &path, err))
		return err->code;
	return read_page(p, client_body(c), err) ? client_bad_reply(c, err)
						 : RK_OK;
}

bool
choice_outlasts(const struct choice *of, enum rk_code rc)
{
	const struct client_deadline end = {.end_ms = of->until_ms};

	if ((rc != RK_UNREACHABLE && rc != RK_NO_LEADER) ||
	    choice_poll_ms(of->until_ms) == 0)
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
			fetch(&part, choice_poll_ms(part.until_ms), p, err);

		/* During an upgrade, a member of 0.11.0 refuses seen=. */
		if (rc == RK_USAGE && part.seen != 0) {
			part.seen = 0;
			continue;
		}
		if (!choice_outlasts(&part, rc))
			return rc;
	}
}

static size_t
find_unfinished(const struct page *p, rk_index jobs[CHOICE_PAGE_JOBS])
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
	rk_index jobs[CHOICE_PAGE_JOBS];
	struct choice part = *of;
	struct page news = {};
	enum rk_code rc = RK_OK;

	part.jobs = jobs;
	while (!rc && choice_poll_ms(of->until_ms) > 0 &&
	       (part.job_count = find_unfinished(p, jobs)) > 0) {
		rc = fetch_patiently(part, &news, err);
		if (!rc)
			take_news(p, &news);
	}
	choice_close_page(&news);
	return rc;
}

enum rk_code
choice_turn_page(const struct choice *of, struct page *p, struct rk_error *err)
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

enum rk_code
choice_list(const struct choice *of,
	    bool (*job)(void *user, const struct rk_job_status *job),
	    void *user, uint64_t *count, struct rk_error *err)
{
	struct page p = {};
	enum rk_code rc = RK_OK;
	bool goes_on = true;

	while (goes_on && !p.is_last && !(rc = choice_turn_page(of, &p, err))) {
		for (size_t i = 0; goes_on && i < p.count; i++, ++*count)
			goes_on =
				job == nullptr || job(user, &p.jobs[i].status);
	}
	choice_close_page(&p);
	return rc;
}
