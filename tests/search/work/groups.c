/* groups.c - what the entries of the log say about the jobs of groups. */

#include "groups.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "raftkit_keys.h"

/* How the record of a job begins that --retry has put back. */
#define NEW_TRIES "returned 0 failed=0 lost=0 stopped=0 "

/* The number of the job in this entry; 0: it is none. */
static uint64_t
job_at(const struct groups *g, rk_index index)
{
	for (size_t i = 0; i < g->jobs.count; i++) {
		if (g->jobs.rows[i].fence == index)
			return g->jobs.rows[i].job;
	}
	return 0;
}

/* False: the record tells the judge nothing. */
static bool
parse_record(const char *line, struct event *e)
{
	if (strstr(line, " cancelled") != nullptr) {
		e->what = EVENT_DROPPED;
		return true;
	}
	e->what = EVENT_BACK;
	return e->job != 0 && strstr(line, NEW_TRIES) == line &&
	       strstr(line, " waits") != nullptr;
}

void
groups_observe(void *user, const struct rk_entry *entry)
{
	struct groups *const g = user;
	struct event e = {.fence = entry->index, .ms = entry->time_ms};
	char key[RK_KEY_BYTES + 1], line[256];
	rk_index index;

	if (entry->repeat != 0 || entry->type != RK_ENTRY_DATA ||
	    !rk_entry_key(entry, key))
		return;
	snprintf(line, sizeof line, "%.*s", (int)entry->len,
		 (const char *)entry->data);
	line[strcspn(line, "\n")] = '\0';
	if (sscanf(key, "@each-job/w%" SCNu64 "/%" SCNu64, &e.work, &index) ==
	    2) {
		e.job = job_at(g, index);
		if (parse_record(line, &e))
			events_add(&g->events, &e);
	} else if (sscanf(line, "job %" SCNu64, &e.job) != 1) {
		return;
	} else if (strstr(key, "jobs/") == key) {
		events_add(&g->jobs, &e);
	} else if (sscanf(key, "w%" SCNu64 "/failed/", &e.work) == 1) {
		e.what = EVENT_ASIDE;
		events_add(&g->events, &e);
	}
}
