/* find.c - find the members to which raft-bench sends its load. */

#include "bench/bench.h"

#include <stdlib.h>
#include <string.h>

#define LEADER_PAUSE_MS 50

/* A question for the status that failed after this time was not refused: the
 * members are slow, and are asked again. */
#define SILENT_MS 900

/* Find the entries that can be read at every member that answers. */
static enum rk_code
find_entries(struct bench *b, const struct rk_cluster_status *s,
	     struct rk_error *err)
{
	struct load_settings *set = &b->settings;
	const struct rk_member_status *m = s->members;
	rk_index first = 0, last = UINT64_MAX;
	char kept[24];

	for (; m < s->members + s->count; m++) {
		if (m->id == 0 || !m->reachable)
			continue;
		last = m->applied < last ? m->applied : last;
		if (rk_member_value(m, "kept", kept, sizeof kept) &&
		    strtoull(kept, NULL, 10) > first)
			first = strtoull(kept, NULL, 10);
	}
	if (first == 0 || last < first || last - first + 1 < set->batch)
		return cmd_error(
			err, RK_ABSENT, "append some: raft-bench -N 10000",
			"the log has fewer than %zu entries", set->batch);
	set->first = first;
	set->places = last - first + 2 - set->batch;
	return RK_OK;
}

/* Add the members of --endpoints to the load. Their ids stay unknown, so no
 * reply leads to another member. */
static enum rk_code
add_endpoints(struct bench *b, struct load *l, struct rk_error *err)
{
	const char *list = b->cmd.client.endpoints;
	const char *p = list != NULL && list[0] != '\0' ? list : "7400";
	enum rk_code rc = RK_OK;
	char url[256];
	size_t len;

	for (; rc == RK_OK && *p != '\0'; p += len + strspn(p + len, ", ")) {
		len = strcspn(p, ", ");
		snprintf(url, sizeof url, "%s%.*s",
			 strspn(p, "0123456789") == len ? "127.0.0.1:" : "",
			 (int)len, p);
		rc = load_target(l, 0, url, err);
	}
	return rc;
}

/* Add all members to the load, the leader first. */
static enum rk_code
add_members(struct load *l, const struct rk_cluster_status *s,
	    struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	size_t i;
	int pass;

	for (pass = 0; pass < 2; pass++) {
		for (i = 0; rc == RK_OK && i < s->count; i++) {
			if (s->members[i].id != 0 &&
			    (s->members[i].id == s->leader) == (pass == 0))
				rc = load_target(l, s->members[i].id,
						 s->members[i].address, err);
		}
	}
	return rc;
}

/* Make a load for the members that its settings want. */
static enum rk_code
make_load(struct bench *b, const struct load_settings *settings,
	  const struct rk_cluster_status *s, struct load **l,
	  struct rk_error *err)
{
	*l = load_new(settings);
	return settings->spread ? add_endpoints(b, *l, err)
				: add_members(*l, s, err);
}

/* Make the load that runs beside the main one, and with readers that follow
 * also one without them. */
static enum rk_code
make_others(struct bench *b, const struct rk_cluster_status *s,
	    struct rk_error *err)
{
	struct load_settings other = b->settings;
	enum rk_code rc = RK_OK;

	other.each_tick = NULL;
	other.rate = 0;
	if (b->followers > 0) {
		rc = make_load(b, &b->settings, s, &b->alone, err);
		other.what = LOAD_FOLLOW;
		other.clients = b->followers;
		other.spread = b->any;
		other.places = 1;
	} else {
		other.what = LOAD_APPEND;
		other.clients = b->writers;
		other.spread = false;
		other.batch = 1;
	}
	if (rc == RK_OK)
		rc = make_load(b, &other, s, &b->beside, err);
	if (rc == RK_OK)
		load_join(b->load, b->beside);
	return rc;
}

static enum rk_code
make_loads(struct bench *b, const struct rk_cluster_status *s,
	   struct rk_error *err)
{
	struct load_settings *set = &b->settings;
	enum rk_code rc = RK_OK;
	size_t i;

	if (s->leader == 0)
		return cmd_error(err, RK_NO_LEADER, NULL, "no leader: %s",
				 s->reason);
	if (set->what != LOAD_APPEND)
		rc = find_entries(b, s, err);
	for (i = 0; set->acks != NULL && i < s->count; i++) {
		if (s->members[i].last > set->acks->last)
			set->acks->last = s->members[i].last;
	}
	snprintf(b->leader, sizeof b->leader, "%s",
		 set->spread && b->cmd.client.endpoints != NULL
			 ? b->cmd.client.endpoints
			 : s->leader_url);
	if (rc == RK_OK)
		rc = make_load(b, set, s, &b->load, err);
	if (rc == RK_OK && b->followers + b->writers > 0)
		rc = make_others(b, s, err);
	return rc;
}

enum rk_code
bench_find(struct bench *b, struct rk_client *client, struct rk_error *err)
{
	uint64_t end_ms = cmd_now_ms() + b->cmd.client.timeout_ms;
	struct rk_cluster_status *s;
	uint64_t asked_ms;
	bool may_come;
	enum rk_code rc;

	for (;;) {
		asked_ms = cmd_now_ms();
		rc = rk_client_status(client, &s, err);
		if (rc == RK_OK) {
			snprintf(b->cluster, sizeof b->cluster, "%s",
				 s->cluster);
			rc = make_loads(b, s, err);
			rk_cluster_status_free(s);
		}
		may_come = rc == RK_NO_LEADER ||
			   (rc == RK_UNREACHABLE &&
			    cmd_now_ms() >= asked_ms + SILENT_MS);
		if (!may_come || b->signals.count > 0 ||
		    (b->cmd.client.timeout_ms > 0 && cmd_now_ms() >= end_ms))
			return rc;
		cmd_nap(LEADER_PAUSE_MS);
	}
}
