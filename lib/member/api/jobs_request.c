/* jobs_request.c - what GET and POST of /v1/jobs/GROUP share. */

#include "member/api/jobs_request.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/mem.h"
#include "entry/later.h"
#include "member/api/queue_call.h"
#include "member/api/rights.h"
#include "member/queue/job_key.h"
#include "member/queue/old_group.h"
#include "member/queue/words.h"
#include "member/reply/reply.h"

/* ---- parameters ---- */

static enum rk_code
read_states(const char *text, unsigned allowed, unsigned *states,
	    struct rk_error *err)
{
	struct slice rest = slice_of(text);

	do {
		const struct slice word = words_cut(&rest, ',');
		enum job_state state = JOB_STATE_QUEUED;

		for (; state <= JOB_STATE_UNKNOWN; state++) {
			const char *const name = queue_view_state_name(state);

			if (strlen(name) == word.len &&
			    memcmp(name, word.data, word.len) == 0)
				break;
		}
		if ((allowed >> state & 1) == 0)
			return error_set(err, RK_USAGE,
					 "state=%.60s: this request cannot "
					 "select '%.*s'",
					 text,
					 word.len < 20 ? (int)word.len : 20,
					 word.data);
		*states |= 1U << state;
	} while (rest.len > 0);
	return RK_OK;
}

static int
compare_indexes(const void *a, const void *b)
{
	const rk_index p = *(const rk_index *)a, q = *(const rk_index *)b;

	return (p > q) - (p < q);
}

static enum rk_code
read_indexes(const char *text, struct jobs_choice *c, struct rk_error *err)
{
	struct slice rest = slice_of(text);
	size_t count = 0, cap = 0;

	do {
		const struct slice word = words_cut(&rest, ',');

		c->jobs = mem_grow(c->jobs, &cap, count + 1, sizeof *c->jobs);
		if (count == QUEUE_CHANGE_JOBS ||
		    !bytes_parse_u64((const char *)word.data, word.len,
				     LIMIT_NUMBER, &c->jobs[count]) ||
		    c->jobs[count++] == 0)
			return error_set(
				err, RK_USAGE,
				"index=%.40s: up to %d numbers from 1, "
				"with commas between them",
				text, QUEUE_CHANGE_JOBS);
	} while (rest.len > 0);
	qsort(c->jobs, count, sizeof *c->jobs, compare_indexes);
	for (size_t i = 0; i < count; i++) {
		if (i == 0 || c->jobs[i] != c->jobs[c->job_count - 1])
			c->jobs[c->job_count++] = c->jobs[i];
	}
	return RK_OK;
}

enum rk_code
jobs_request_read(const struct inbound_request *r, unsigned allowed,
		  struct jobs_choice *c, struct rk_error *err)
{
	const char *const states = inbound_query(r, "state");
	const char *const indexes = inbound_query(r, "index");

	if ((states != nullptr &&
	     read_states(states, allowed, &c->states, err)) ||
	    (indexes != nullptr && read_indexes(indexes, c, err)))
		return err->code;
	return queue_call_read(r, "after", RK_COUNT, LIMIT_NUMBER, &c->after,
			       err);
}

/* ---- the group ---- */

enum rk_code
jobs_request_open(struct node *n, const char *group, struct job_source *s,
		  struct job_gap *gap, struct rk_error *err)
{
	struct job_group *g;

	if (queues_read_group(n, group, &g, err))
		return err->code;
	if (old_group_is_pending(g)) {
		if (old_group_check_leases(g, err))
			return err->code = RK_NO_LEADER;
		return error_set(err, RK_NO_LEADER,
				 "the group %s is being converted", group);
	}
	job_source_open(s, n, g, gap);
	return RK_OK;
}

/* Whether the entry waits for its time, and the client may know that. */
static bool
is_delayed(struct node *n, const struct inbound_request *r,
	   const struct job_source *s, rk_index index)
{
	struct entry_reader reader = {.node = n};
	char text[LIMIT_KEY_BYTES + 1];
	struct slice key = {(const uint8_t *)text, 0};
	struct rk_error ignored;
	struct who client;

	inbound_client(r, &client);
	if (index >= s->view.log.first &&
	    entry_reader_step(&reader, index, &ignored) == RK_OK &&
	    reader.line.key.len > 0)
		key.len = line_key(&reader.line, text);
	entry_reader_close(&reader);
	return later_has_prefix(key) &&
	       (client.keys[0] == '\0' || rights_have_key(client.keys, key));
}

void
jobs_request_refuse_absent(struct node *n, struct inbound_request *r,
			   struct job_source *s, rk_index job)
{
	const char *hint = nullptr;

	if (job < s->view.log.first)
		hint = "that entry was forgotten";
	else if (is_delayed(n, r, s, job))
		hint = "it is a delayed entry, and gets another index when it "
		       "is due; until then, raft-append --cancel withdraws it";
	reply_problem(n, r, PROBLEM_NOT_FOUND, hint,
		      "the group %s has no job %" PRIu64, s->group->name, job);
}

/* ---- rights ---- */

enum rk_code
jobs_request_rights(struct node *n, const struct inbound_request *r,
		    const char *group, struct jobs_rights *rights,
		    struct rk_error *err)
{
	const char *const patterns = rights->client.keys;
	char key[JOB_KEY_BYTES];
	bool has_folder;
	enum rk_code rc;

	inbound_client(r, &rights->client);
	rights->has_name = rights->has_keys = rights->has_records = true;
	if (patterns[0] == '\0')
		return RK_OK;
	rc = rights_allow_selection(n, patterns, slice_of(group), err);
	if (rc && rc != RK_DENIED)
		return err->code = RK_NO_LEADER;
	has_folder = rights_have_prefix(
		patterns, job_key_join(key, KEY_ATTEMPTS, group, "/"));
	rights->has_name =
		has_folder &&
		rights_have_key(patterns,
				job_key_join(key, KEY_POSITIONS, group, ""));
	rights->has_keys = !rc;
	rights->has_records = rights->has_name || (has_folder && !rc);
	return RK_OK;
}
