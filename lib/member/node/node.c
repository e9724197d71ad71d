/* node.c - step a member's core, and handle fatal errors. */

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "entry/line.h"
#include "member/node/node.h"

void
node_fail(struct node *n, const struct rk_error *err)
{
	if (n->ending.fatal.code)
		return; /* Only the first error counts. */
	trace_line(n->trace, TRACE_ERROR, "%s", err->text);
	n->ending.fatal = *err;
	n->ending.is_repairable = false;
}

void
node_retire(struct node *n, const struct rk_error *err)
{
	if (n->ending.fatal.code || n->ending.retired.code)
		return;
	trace_line(n->trace, TRACE_ERROR, "%s", err->text);
	n->ending.retired = *err;
	n->ending.is_repairable = err->code == RK_CORRUPT;
}

bool
node_is_leader(const struct node *n)
{
	return core_role(n->core) == ROLE_LEADER;
}

bool
node_has_live_leader(const struct node *n)
{
	return node_is_leader(n) ||
	       (core_leader(n->core) != 0 &&
		n->now_ms - core_contact_ms(n->core) <
			n->settings.core.election_timeout_min_ms);
}

rk_id
node_reported_leader(const struct node *n)
{
	const uint64_t silent_ms = n->now_ms - core_contact_ms(n->core);

	if (!node_is_leader(n) &&
	    silent_ms > n->settings.core.election_timeout_max_ms)
		return 0;
	return core_leader(n->core);
}

struct node_job {
	struct job job;
	struct node *node;
	enum rk_code (*run)(void *job, const char *dir, struct rk_error *err);
	void (*done)(struct node *n, void *job, struct rk_error *err);
	struct rk_error err;
	max_align_t data[];
};

static void
run_job(struct job *job)
{
	struct node_job *j = (struct node_job *)job;

	/* The directory's name never changes, so this thread may read it. */
	j->err.code = j->run(j->data, j->node->dir, &j->err);
}

static void
done_job(struct job *job)
{
	struct node_job *j = (struct node_job *)job;

	j->done(j->node, j->data, &j->err);
	mem_free(j);
}

void
node_submit(struct node *n,
	    enum rk_code (*run)(void *job, const char *dir,
				struct rk_error *err),
	    void (*done)(struct node *n, void *job, struct rk_error *err),
	    const void *job, size_t size)
{
	struct node_job *j = mem_alloc(1, sizeof *j + size);

	*j = (struct node_job){.job = {.run = run_job, .done = done_job},
			       .node = n,
			       .run = run,
			       .done = done};
	memcpy(j->data, job, size);
	janitor_submit(n->janitor, &j->job);
}

enum rk_code
node_read_lines(struct node *n, rk_index from, rk_index to, size_t max_bytes,
		struct bytes *out, rk_index *end, struct rk_error *err)
{
	rk_index kept = tail_first(&n->tail);

	assert(from < to);
	if (kept != 0 && from >= kept) {
		*end = tail_read(&n->tail, from, to, max_bytes, out);
		return RK_OK;
	}
	if (kept != 0 && to > kept)
		to = kept;
	return log_map_read(n->map, from, to, max_bytes, out, end, err);
}

uint64_t
node_entry_time_ms(struct node *n, rk_index index)
{
	struct bytes text = {};
	struct core_status s;
	struct rk_error err;
	struct line line = {};
	uint64_t time_ms = 0;
	rk_index end;

	if (index == n->witness.base)
		return n->witness.base_time_ms;
	if (index != 0 && index >= tail_first(&n->tail) &&
	    index <= tail_last(&n->tail)) {
		const struct slice kept =
			tail_look(&n->tail, index, index + 1, 1, &end);

		return line_head(kept.data, kept.len, &line) ? line.time_ms : 0;
	}
	core_status(n->core, &s);
	/* Entries that a snapshot has replaced are on disk until the log is
	 * reset. */
	if (((index >= s.first && node_read_lines(n, index, index + 1, 1, &text,
						  &end, &err) == RK_OK) ||
	     history_read(machine_history(n->machine), index, index + 1, 1,
			  &text, &end, &err) == RK_OK) &&
	    line_step(text.data, text.len, &line))
		time_ms = line.time_ms;
	bytes_close(&text);
	return time_ms;
}

bool
node_awaits_link(const struct node *n, rk_index index)
{
	const uint64_t moved_ms = node_is_leader(n)
					  ? n->narrow_moved_ms
					  : inbound_counts(n->in).slow_body_ms;

	return moved_ms != 0 && index > core_commit(n->core) &&
	       n->now_ms < moved_ms + n->settings.core.request_timeout_ms / 2;
}

struct outbound_call *
node_ask(const struct node *n, struct outbound_request request)
{
	char cluster[64];
	const char *headers[4] = {cluster};
	size_t i;

	snprintf(cluster, sizeof cluster, "Raft-Cluster: %.32s",
		 n->self.cluster);
	for (i = 0; request.headers != nullptr && request.headers[i] != nullptr;
	     i++) {
		assert(i + 2 < LEN(headers));
		headers[i + 1] = request.headers[i];
	}
	request.headers = headers;
	if (request.method == nullptr)
		request.method = "GET";
	if (request.max_reply_bytes == 0)
		request.max_reply_bytes = LIMIT_JSON_BYTES;
	return outbound_start(n->out, &request);
}

int
node_step(struct node *n, struct event *ev, struct step_extra *extra)
{
	struct step_extra none = {};
	struct effects fx;
	int rc;

	assert(!n->stepping);
	ev->now_ms = n->now_ms;
	n->duties->prepare(n, ev);
	if (n->record != nullptr)
		record_event(n->record, n->self.id, ev);
	rc = core_step(n->core, ev, &fx);
	if (rc != 0)
		return rc;
	n->stepping = true;
	n->duties->carry_out(n, ev, &fx, extra != nullptr ? extra : &none);
	n->stepping = false;
	n->duties->finish(n);
	return CORE_OK;
}

struct shown_url
node_show_url(const struct node *n, const char *url)
{
	struct shown_url shown;

	if (n->trust != nullptr && strncmp(url, "http:", strlen("http:")) == 0)
		snprintf(shown.text, sizeof shown.text, "https%s",
			 url + strlen("http"));
	else
		snprintf(shown.text, sizeof shown.text, "%s", url);
	return shown;
}
