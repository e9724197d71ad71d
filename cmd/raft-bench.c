/* raft-bench.c - measure how fast a cluster appends and reads entries. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "bench/bench.h"
#include "shared/cmd_progress.h"

/* ---- finding the members to load ---- */

/* A status request that failed after this time was not refused: the
 * members are slow, and are asked again. */
#define SILENT_MS 900

/* Find the entries that can be read at every data member that answers. */
static enum rk_code
find_entries(struct bench *b, const struct rk_cluster_status *s,
	     struct rk_error *err)
{
	struct load_settings *set = &b->settings;
	const struct rk_member_status *m = s->members;
	rk_index first = 0, last = UINT64_MAX, kept;

	for (; m < s->members + s->count; m++) {
		if (m->id == 0 || !m->reachable || m->witness)
			continue;
		last = m->applied < last ? m->applied : last;
		kept = cmd_member_number(m, "kept", 0);
		first = kept > first ? kept : first;
	}
	if (first == 0 || last < first || last - first + 1 < set->batch)
		return cmd_error(
			err, RK_ABSENT, "append some: raft-bench -N 10000",
			"the log has fewer than %zu entries", set->batch);
	set->first = first;
	set->start_count = last - first + 2 - set->batch;
	return RK_OK;
}

/* Add the members of --endpoints to the load. Their ids stay unknown, so no
 * reply leads to another member. */
static enum rk_code
add_endpoints(struct bench *b, struct load *l, struct rk_error *err)
{
	const char *list = b->cmd.client.endpoints;
	const char *p = list != nullptr && list[0] != '\0' ? list : "7400";
	enum rk_code rc = RK_OK;
	char url[256];
	size_t len;

	/* The load needs addresses. */
	p += strncmp(p, "only=", 5) == 0 ? 5 : 0;
	for (; !rc && *p != '\0'; p += len + strspn(p + len, ", ")) {
		len = strcspn(p, ", ");
		snprintf(url, sizeof url, "%s%.*s",
			 strspn(p, "0123456789") == len ? "127.0.0.1:" : "",
			 (int)len, p);
		if ((strncmp(p, "unix:", 5) != 0 &&
		     strncmp(p, "file:/", 6) != 0) ||
		    p[len] == '\0')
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
		for (i = 0; !rc && i < s->count; i++) {
			if (s->members[i].id != 0 &&
			    (s->members[i].id == s->leader) == (pass == 0))
				rc = load_target(l, s->members[i].id,
						 s->members[i].address, err);
		}
	}
	return rc;
}

/* Make a load for the members that its settings select. */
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

	other.each_tick = nullptr;
	other.rate = 0;
	if (b->watchers > 0) {
		rc = make_load(b, &b->settings, s, &b->alone, err);
		other.what = LOAD_FOLLOW;
		other.clients = b->watchers;
		other.spread = b->any || b->is_local;
		other.start_count = 1;
	} else {
		other.what = LOAD_APPEND;
		other.clients = b->writers;
		other.spread = b->is_local;
		other.batch = 1;
	}
	if (!rc)
		rc = make_load(b, &other, s, &b->beside, err);
	if (!rc)
		load_join(b->load, b->beside);
	return rc;
}

/* Whether the leader's own address is of no use. If only one member has
 * answered directly, even the leader, that may have been through a proxy. */
static bool
is_behind_proxy(const struct rk_cluster_status *s)
{
	const struct rk_member_status *m;
	size_t direct = 0, indirect = 0;

	for (m = s->members; m < s->members + s->count; m++) {
		if (m->id == s->leader && m->indirect)
			return true;
		direct += m->reachable && !m->indirect;
		indirect += m->indirect;
	}
	return direct == 1 && indirect > 0;
}

static enum rk_code
make_loads(struct bench *b, const struct rk_cluster_status *s,
	   struct rk_error *err)
{
	struct load_settings *set = &b->settings;
	enum rk_code rc = RK_OK;
	size_t i;

	if (s->leader == 0)
		return cmd_error(err, RK_NO_LEADER, nullptr, "no leader: %s",
				 s->reason);
	if (is_behind_proxy(s))
		set->spread = b->is_local = true;
	if (set->what != LOAD_APPEND)
		rc = find_entries(b, s, err);
	for (i = 0; set->acks != nullptr && i < s->count; i++) {
		if (s->members[i].last > set->acks->last)
			set->acks->last = s->members[i].last;
	}
	snprintf(b->leader, sizeof b->leader, "%s",
		 set->spread && b->cmd.client.endpoints != nullptr
			 ? b->cmd.client.endpoints
			 : s->leader_url);
	if (!rc)
		rc = make_load(b, set, s, &b->load, err);
	if (!rc && b->watchers + b->writers > 0)
		rc = make_others(b, s, err);
	return rc;
}

static bool
ends_waiting(void *user, const struct rk_cluster_status *s)
{
	const struct bench *b = user;

	return s->leader != 0 || b->signals.count > 0;
}

/* Make the load for the cluster's members. Waits for a leader, at most until
 * the timeout. */
static enum rk_code
find_members(struct bench *b, struct rk_client *client, struct rk_error *err)
{
	struct rk_cluster_status *s;
	uint64_t asked_ms = clock_now_ms();
	enum rk_code rc = rk_client_status(client, &s, err);

	if (!rc && s->leader == 0) {
		rk_cluster_status_free(s);
		rc = RK_NO_LEADER;
	}
	if (rc == RK_NO_LEADER ||
	    (rc == RK_UNREACHABLE &&
	     (b->cmd.has_timeout || clock_now_ms() >= asked_ms + SILENT_MS)))
		rc = rk_client_status_wait(client, ends_waiting, b, &s, err);
	if (rc)
		return rc;
	snprintf(b->cluster, sizeof b->cluster, "%s", s->cluster);
	rc = make_loads(b, s, err);
	rk_cluster_status_free(s);
	return rc;
}

/* ---- the command line ---- */

/* With --floor, cluster and floor are loaded alternately, for this long each.
 */
#define SLICE_NS    UINT64_C(1000000000)
#define FOR_EVER_NS (UINT64_MAX / 4)

static enum rk_code
open_floor(struct bench *b, struct rk_error *err)
{
	const bool reads = b->settings.what != LOAD_APPEND;
	struct load_settings settings = b->settings;
	enum rk_code rc = RK_OK;

	if (reads)
		b->floor = floor_open_reads();
	else
		rc = floor_open(b->floor_dir, &b->floor, err);
	if (rc)
		return rc;
	settings.tls = nullptr; /* The floor never uses TLS. */
	b->floor_load = load_new(&settings);
	rc = load_target(b->floor_load, 0, floor_url(b->floor), err);
	if (rc || reads)
		return rc;
	return limits_open(b->floor_dir,
			   b->settings.batch * b->settings.size_bytes,
			   &b->limits, err);
}

/* Run the load that the cluster is compared with, for the same time. */
static void
measure_other(struct bench *b, uint64_t for_ns)
{
	const struct load_result *r = load_result(b->load);

	if (b->alone != nullptr) {
		load_run(b->alone, for_ns, 0, b->signals.fd);
		return;
	}
	if (b->limits == nullptr)
		floor_set_reply(b->floor,
				r->requests > 0 ? r->bytes / r->requests : 0);
	load_run(b->floor_load, for_ns, 0, b->signals.fd);
	if (b->limits != nullptr)
		limits_measure(b->limits);
}

/* Load the cluster and the floor alternately, so that both are measured
 * in the same state of the machine. */
static void
measure(struct bench *b)
{
	const struct load_result *r = load_result(b->load);
	const bool alternates = b->floor != nullptr || b->alone != nullptr;
	uint64_t left_ns =
		b->requests > 0 ? FOR_EVER_NS : b->duration_ms * 1000000;
	uint64_t slice_ns = left_ns;

	if (alternates)
		slice_ns = left_ns < 2 * SLICE_NS ? left_ns / 2 : SLICE_NS;
	if (b->requests == 0)
		b->end_ms =
			clock_now_ms() + b->duration_ms * (alternates ? 2 : 1);
	while (b->signals.count == 0 && left_ns > 0 &&
	       load_tls_denial(b->settings.tls) == nullptr &&
	       (b->requests == 0 ||
		r->requests + r->error_count < b->requests)) {
		slice_ns = slice_ns < left_ns ? slice_ns : left_ns;
		left_ns -= slice_ns;
		load_run(b->load, slice_ns, b->requests, b->signals.fd);
		if (alternates && load_tls_denial(b->settings.tls) == nullptr)
			measure_other(b, slice_ns);
		cmd_signals_take(&b->signals);
	}
	cmd_progress_end();
	if (b->signals.count > 0)
		cmd_warn(&b->cmd, "interrupted after %.1f s",
			 (double)r->elapsed_ns / 1e9);
}

/* The entries that all loads have appended. */
static uint64_t
appended(const struct bench *b)
{
	uint64_t count = 0;

	if (b->settings.what == LOAD_APPEND)
		count = load_result(b->load)->requests * b->settings.batch;
	if (b->alone != nullptr)
		count += load_result(b->alone)->requests;
	if (b->writers > 0)
		count += load_result(b->beside)->requests;
	return count;
}

static enum rk_code
run(struct bench *b, struct rk_client *client, struct rk_error *err)
{
	enum rk_code rc = load_tls_open(&b->cmd.tls, &b->settings.tls, err);
	const bool appends = b->settings.what == LOAD_APPEND || b->writers > 0;
	const struct load_result *r;

	if (!rc)
		rc = find_members(b, client, err);
	if (!rc && b->floor_dir != nullptr)
		rc = open_floor(b, err);
	if (rc)
		return rc;
	measure(b);
	r = load_result(b->load);
	b->cmd.may_have_more = r->error_count > 0 && appends;
	if (appended(b) > 0)
		cmd_done(&b->cmd, "%" PRIu64 " entries are in the log",
			 appended(b));
	if (load_tls_denial(b->settings.tls) != nullptr) {
		*err = *load_tls_denial(b->settings.tls);
		return err->code;
	}
	bench_print(b);
	if (r->requests == 0 && b->signals.count == 0)
		return cmd_error(err, RK_FAILED,
				 appends ? "some entries may be in the log"
					 : nullptr,
				 "no request succeeded: %s", r->errors[0].name);
	return options_check_holds(b, err);
}

int
main(int argc, char **argv)
{
	struct bench b = {.settings = {.clients = 1, .size_bytes = 100},
			  .duration_ms = 10000};
	struct rk_client *client;
	struct rk_error err;
	int status;

	options_of_bench(&b, argc, argv);
	client = cmd_client(&b.cmd);
	cmd_signals_catch(&b.signals, &b.cmd, client);
	status = (int)run(&b, client, &err);
	if (status)
		cmd_fail(&b.cmd, &err);
	limits_close(b.limits);
	load_close(b.floor_load);
	floor_close(b.floor);
	load_close(b.load);
	load_close(b.beside);
	load_close(b.alone);
	load_tls_close(b.settings.tls);
	free(b.settings.acks);
	rk_client_close(client);
	if (b.signals.count > 0)
		return cmd_signals_end(&b.signals);
	return cmd_finish(&b.cmd, status);
}
