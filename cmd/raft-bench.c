/* raft-bench.c - measure how fast a cluster takes and gives entries. */

#include "bench/bench.h"
#include "cmd_progress.h"

#include <inttypes.h>
#include <stdlib.h>

/* With --floor, cluster and floor are loaded in turns of this length. */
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
	if (rc != RK_OK)
		return rc;
	settings.tls = NULL; /* The floor speaks clear text. */
	b->floor_load = load_new(&settings);
	rc = load_target(b->floor_load, 0, floor_url(b->floor), err);
	if (rc != RK_OK || reads)
		return rc;
	return limits_open(b->floor_dir,
			   b->settings.batch * b->settings.size_bytes,
			   &b->limits, err);
}

/* Load what the cluster is compared with for as long as that before. */
static void
measure_other(struct bench *b, uint64_t for_ns)
{
	const struct load_result *r = load_result(b->load);

	if (b->alone != NULL) {
		load_run(b->alone, for_ns, 0, b->signals.fd);
		return;
	}
	if (b->limits == NULL)
		floor_set_reply(b->floor,
				r->requests > 0 ? r->bytes / r->requests : 0);
	load_run(b->floor_load, for_ns, 0, b->signals.fd);
	if (b->limits != NULL)
		limits_measure(b->limits);
}

/* Load the cluster, and in turns with it the floor, so that both are measured
 * in the same state of the machine. */
static void
measure(struct bench *b)
{
	const struct load_result *r = load_result(b->load);
	const bool turns = b->floor != NULL || b->alone != NULL;
	uint64_t left_ns =
		b->requests > 0 ? FOR_EVER_NS : b->duration_ms * 1000000;
	uint64_t slice_ns = left_ns;

	if (turns)
		slice_ns = left_ns < 2 * SLICE_NS ? left_ns / 2 : SLICE_NS;
	if (b->requests == 0)
		b->end_ms = cmd_now_ms() + b->duration_ms * (turns ? 2 : 1);
	while (b->signals.count == 0 && left_ns > 0 &&
	       load_tls_denial(b->settings.tls) == NULL &&
	       (b->requests == 0 ||
		r->requests + r->error_count < b->requests)) {
		slice_ns = slice_ns < left_ns ? slice_ns : left_ns;
		left_ns -= slice_ns;
		load_run(b->load, slice_ns, b->requests, b->signals.fd);
		if (turns && load_tls_denial(b->settings.tls) == NULL)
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
	if (b->alone != NULL)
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

	if (rc == RK_OK)
		rc = bench_find(b, client, err);
	if (rc == RK_OK && b->floor_dir != NULL)
		rc = open_floor(b, err);
	if (rc != RK_OK)
		return rc;
	measure(b);
	r = load_result(b->load);
	b->cmd.may_have_more = r->error_count > 0 && appends;
	if (appended(b) > 0)
		cmd_done(&b->cmd, "%" PRIu64 " entries are in the log",
			 appended(b));
	if (load_tls_denial(b->settings.tls) != NULL) {
		*err = *load_tls_denial(b->settings.tls);
		return err->code;
	}
	bench_print(b);
	if (r->requests == 0 && b->signals.count == 0)
		return cmd_error(err, RK_FAILED,
				 appends ? "some entries may be in the log"
					 : NULL,
				 "no request succeeded: %s", r->errors[0].name);
	return check_holds(b, err);
}

int
main(int argc, char **argv)
{
	struct bench b = {.settings = {.clients = 1, .size_bytes = 100},
			  .duration_ms = 10000};
	struct rk_client *client;
	struct rk_error err;
	int status;

	bench_options(&b, argc, argv);
	client = cmd_client(&b.cmd);
	cmd_signals_catch(&b.signals, &b.cmd, client);
	status = (int)run(&b, client, &err);
	if (status != RK_OK)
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
