/* verdicts.c - whether a cluster is healthy when raft-status says so. */

#include "verdicts.h"

#include <inttypes.h>
#include <jansson.h>
#include <sys/wait.h>

#include "base/clock.h"

#define PAUSE_US    400000
#define PATIENCE_MS 30000

/* SIGSTOP takes effect only when the process runs again. */
static bool
is_stopped(pid_t pid)
{
	char path[32], state = '?';
	FILE *f;

	snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
	f = fopen(path, "re");
	if (f == nullptr)
		return false;
	(void)!fscanf(f, "%*d %*s %c", &state);
	fclose(f);
	return state == 'T';
}

static void
ask(struct verdicts *v, struct cluster *c)
{
	char endpoints[ENDPOINTS_BYTES];
	const struct member *m;

	for (m = c->members; m < c->members + c->count; m++) {
		v->held[m->id - 1] = 0;
		if (m->pid == 0 || m->is_unplugged || is_stopped(m->pid))
			v->held[m->id - 1] = 1 + m->comebacks;
	}
	cluster_endpoints(c, v->count++, endpoints);
	v->start_us = clock_now_us();
	v->asker = cluster_shell(c,
				 "exec '%s/raft-status' -J -e %s -t 2s "
				 ">'%s/status' 2>'%s/status.said'",
				 c->programs, endpoints, c->dir, c->dir);
}

/* The highest index that more than half of the first members have, by the rows.
 */
static rk_index
last_of_majority(const struct cluster *c)
{
	json_int_t last[MEMBERS_MOST] = {}, id, index, best = 0;
	size_t i, j, count;
	char path[192];
	json_t *row;
	FILE *f;

	snprintf(path, sizeof path, "%s/status", c->dir);
	f = fopen(path, "re");
	while (f && (row = json_loadf(f, JSON_DISABLE_EOF_CHECK, nullptr))) {
		if (json_unpack(row, "{s:I, s:{s:I}}", "id", &id, "status",
				"last", &index) == 0 &&
		    id >= 1 && id <= MEMBERS_MOST)
			last[id - 1] = index;
		json_decref(row);
	}
	if (f != nullptr)
		fclose(f);
	for (i = 0; i < c->first_count; i++) {
		for (j = count = 0; j < c->first_count; j++)
			count += last[j] >= last[i];
		if (2 * count > c->first_count && last[i] > best)
			best = last[i];
	}
	return (rk_index)best;
}

static void
judge_healthy(struct verdicts *v, struct cluster *c)
{
	const struct op claim = {.kind = OP_READ,
				 .start_us = v->start_us,
				 .to = last_of_majority(c)};
	bool has_changed = false;
	const struct member *m;

	v->healthy++;
	for (m = c->members; m < c->members + c->count; m++) {
		has_changed |= m->may_change;
		if (m->is_in && !m->may_change &&
		    v->held[m->id - 1] == 1 + m->comebacks)
			cluster_fail(c,
				     "verdict: healthy, but member %" PRIu64
				     " was down during the whole call",
				     m->id);
	}
	if (!has_changed)
		history_add(&v->claims, &claim);
}

/* The exit status of the call; -1: there is none, or it goes on. */
static int
collect(struct verdicts *v, struct cluster *c, int options)
{
	int status;

	if (v->asker == 0 || waitpid(v->asker, &status, options) != v->asker)
		return -1;
	v->asker = 0;
	if (!WIFEXITED(status)) {
		cluster_fail(c, "raft-status ended with %d", status);
		return -1;
	}
	if (status == 0)
		judge_healthy(v, c);
	return WEXITSTATUS(status);
}

void
verdicts_step(struct verdicts *v, struct cluster *c)
{
	collect(v, c, WNOHANG);
	if (v->asker == 0 && clock_now_us() >= v->start_us + PAUSE_US)
		ask(v, c);
}

void
verdicts_end(struct verdicts *v, struct cluster *c, bool is_well)
{
	uint64_t begun_ms = clock_now_ms();
	int status;

	collect(v, c, 0);
	if (!is_well)
		return;
	do {
		ask(v, c);
		status = collect(v, c, 0);
		if (status == 0)
			return;
	} while (!cluster_is_late(begun_ms, PATIENCE_MS));
	cluster_fail(c, "verdict: exit %d, although the cluster is well",
		     status);
}

void
verdicts_check(struct verdicts *v, struct cluster *c, const struct history *h)
{
	const struct op *op;
	rk_index index;
	size_t i;

	for (i = 0; i < v->claims.count; i++) {
		op = &v->claims.ops[i];
		index = history_acknowledged(h, op->start_us);
		if (op->to < index)
			cluster_fail(c,
				     "verdict: healthy, but no majority had "
				     "the acknowledged entry %" PRIu64,
				     index);
	}
	history_close(&v->claims);
}
