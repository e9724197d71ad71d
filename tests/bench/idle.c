/* idle.c - how much memory idle connections take in a member.
 *
 * usage: bench-idle PID COUNT
 *
 * Opens COUNT connections to the cluster of the environment, whose only member
 * is the process PID, and reads the last entry once on each. Prints by how many
 * bytes the member's resident memory has grown while they stay open. Fails
 * unless every one was answered and is still open. */

#include "bench/load.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

/* So many connect at a time. With all at once, the result would be the memory
 * for a burst of requests. */
#define GROUP 50

#define PATIENCE_MS 30000

[[noreturn]] static void
die(const char *what, const char *why)
{
	fprintf(stderr, "bench-idle: %s: %s\n", what, why);
	exit(1);
}

static int64_t
resident_bytes(const char *pid)
{
	char path[64];
	int64_t pages;
	FILE *file;

	snprintf(path, sizeof path, "/proc/%s/statm", pid);
	file = fopen(path, "r");
	if (file == nullptr || fscanf(file, "%*s %" SCNd64, &pages) != 1)
		die(path, "cannot be read");
	fclose(file);
	return pages * sysconf(_SC_PAGESIZE);
}

/* Connect the clients of one load, and let each send one request. */
static struct load *
open_group(const struct load_settings *settings, const char *url)
{
	struct load *l = load_new(settings);
	const struct load_result *r = load_result(l);
	struct rk_error err;

	if (load_target(l, 0, url, &err) != RK_OK)
		die("connect", err.text);
	load_run(l, PATIENCE_MS * UINT64_C(1000000), settings->clients, -1);
	if (load_tls_denial(settings->tls) != nullptr)
		die("connect", load_tls_denial(settings->tls)->text);
	if (r->error_count > 0)
		die("request", r->errors[0].name);
	if (r->requests < settings->clients)
		die("request", "timed out");
	return l;
}

static int64_t
measure(struct load_settings *settings, const char *url, const char *pid,
	size_t count)
{
	struct load **groups = load_alloc(count, sizeof(struct load *));
	int64_t before_bytes = resident_bytes(pid), growth_bytes;
	size_t i, n = 0;

	for (i = 0; i < count; i += GROUP) {
		settings->clients = count - i < GROUP ? count - i : GROUP;
		groups[n++] = open_group(settings, url);
	}
	sleep(1);
	growth_bytes = resident_bytes(pid) - before_bytes;
	for (i = 0; i < n; i++) {
		load_wait(groups[i], 0);
		if (groups[i]->idle_count < groups[i]->settings.clients)
			die(url, "the member has closed connections");
	}
	while (n > 0)
		load_close(groups[--n]);
	free(groups);
	return growth_bytes;
}

int
main(int argc, char **argv)
{
	const struct rk_client_options options = {
		.endpoints = getenv("RAFT_ENDPOINTS"),
		.timeout_ms = PATIENCE_MS};
	const struct rk_tls files = {.dir = getenv("RAFT_TLS")};
	struct load_settings settings = {.what = LOAD_ENTRY,
					 .level = "stale",
					 .start_count = 1,
					 .batch = 1,
					 .timeout_ms = PATIENCE_MS};
	size_t count = argc == 3 ? strtoul(argv[2], nullptr, 10) : 0;
	struct rk_cluster_status *status;
	struct rk_client *client;
	struct rk_error err;

	if (count == 0) {
		fputs("usage: bench-idle PID COUNT\n", stderr);
		return 2;
	}
	if (cmd_open_client(&options, &files, &client, &err) != RK_OK ||
	    rk_client_status(client, &status, &err) != RK_OK ||
	    load_tls_open(&files, &settings.tls, &err) != RK_OK)
		die("find the member", err.text);
	settings.cluster = status->cluster;
	settings.first = status->members[0].applied;
	printf("%" PRId64 "\n",
	       measure(&settings, status->leader_url, argv[1], count));
	load_tls_close(settings.tls);
	rk_cluster_status_free(status);
	rk_client_close(client);
	return 0;
}
