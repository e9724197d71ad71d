/* libraft.c - the load of raft-bench on three members of Canonical's libraft.
 *
 *	bench-libraft DIRECTORY PORT CLIENTS BATCH BYTES LENGTH
 *
 * They use its own libuv backend for the network and the disk. The clients are
 * callbacks in the leader's process, so that no protocol for them costs
 * anything. LENGTH is such as 3s. Prints JSON as raft-bench does. */

#include <raft.h>
#include <raft/uv.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define MEMBERS    3
#define BATCH_MOST 1000

/* It would take one each 1,024 entries, and do little else. */
#define SNAPSHOT_ENTRIES 100000000

/* How long a new leader waits before the load, until both others are there. */
#define SETTLE_MS 500
#define LOOK_MS   10

struct load {
	unsigned clients;
	unsigned batch; /* Entries of a request. */
	size_t bytes;   /* Of an entry. */
	uint64_t length_ns;
};

struct client {
	struct raft_apply request;
	uint64_t start_ns;
};

struct member {
	uv_loop_t loop;
	uv_timer_t timer;
	struct raft_uv_transport transport;
	struct raft_io io;
	struct raft_fsm fsm;
	struct raft raft;
	struct load load;
	unsigned led_ms;   /* So long already. */
	uint64_t start_ns; /* Of the load. */
	unsigned busy;     /* Clients that wait. */
	double *took_ms;
	size_t count;
	size_t cap;
};

static void
check(int rc, const char *what)
{
	if (rc == 0)
		return;
	fprintf(stderr, "bench-libraft: %s: %s\n", what, raft_strerror(rc));
	_exit(1);
}

/* ---- a state machine that keeps nothing ---- */

static int
apply(struct raft_fsm *fsm, const struct raft_buffer *entry, void **result)
{
	(void)fsm;
	(void)entry;
	*result = nullptr;
	return 0;
}

static int
take_snapshot(struct raft_fsm *fsm, struct raft_buffer *parts[],
	      unsigned *count)
{
	(void)fsm;
	*count = 1;
	*parts = raft_malloc(sizeof **parts);
	(*parts)->len = 8;
	(*parts)->base = raft_calloc(1, 8);
	return 0;
}

static int
restore(struct raft_fsm *fsm, struct raft_buffer *snapshot)
{
	(void)fsm;
	raft_free(snapshot->base);
	return 0;
}

/* ---- the load ---- */

static int
compare(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

[[noreturn]] static void
report(struct member *m)
{
	double seconds = (double)(uv_hrtime() - m->start_ns) / 1e9;
	double entries = (double)m->count * m->load.batch;

	qsort(m->took_ms, m->count, sizeof m->took_ms[0], compare);
	printf("{\"entries\":%.0f,\"rate\":%.1f,\"p50_ms\":%.3f,"
	       "\"p99_ms\":%.3f}\n",
	       entries, entries / seconds, m->took_ms[m->count / 2],
	       m->took_ms[m->count * 99 / 100]);
	fflush(stdout);
	_exit(0);
}

static void
note(struct member *m, double took_ms)
{
	if (m->count == m->cap) {
		m->cap = m->cap * 2 + 1024;
		m->took_ms = realloc(m->took_ms, m->cap * sizeof m->took_ms[0]);
	}
	m->took_ms[m->count++] = took_ms;
}

static void on_applied(struct raft_apply *request, int rc, void *result);

static void
propose(struct member *m, struct client *c)
{
	struct raft_buffer entries[BATCH_MOST];
	size_t i;

	for (i = 0; i < m->load.batch; i++) {
		/* It takes whole words only. */
		entries[i].len = (m->load.bytes + 7) / 8 * 8;
		entries[i].base = raft_malloc(entries[i].len);
		memset(entries[i].base, 'x', entries[i].len);
	}
	c->request.data = m;
	c->start_ns = uv_hrtime();
	check(raft_apply(&m->raft, &c->request, entries, m->load.batch,
			 on_applied),
	      "propose");
}

static void
on_applied(struct raft_apply *request, int rc, void *result)
{
	struct client *c = (struct client *)request;
	struct member *m = request->data;
	uint64_t now = uv_hrtime();

	(void)result;
	check(rc, "apply");
	note(m, (double)(now - c->start_ns) / 1e6);
	if (now - m->start_ns < m->load.length_ns)
		propose(m, c);
	else if (--m->busy == 0)
		report(m);
}

/* Until this member leads. */
static void
on_tick(uv_timer_t *timer)
{
	struct member *m = timer->data;
	size_t i;

	m->led_ms += LOOK_MS;
	if (raft_state(&m->raft) != RAFT_LEADER)
		m->led_ms = 0;
	if (m->led_ms < SETTLE_MS)
		return;
	uv_timer_stop(timer);
	m->start_ns = uv_hrtime();
	m->busy = m->load.clients;
	for (i = 0; i < m->load.clients; i++)
		propose(m, calloc(1, sizeof(struct client)));
}

/* ---- members ---- */

static void
address(int port, char to[32])
{
	snprintf(to, 32, "127.0.0.1:%d", port);
}

[[noreturn]] static void
serve(int id, const char *directory, int port, const struct load *load)
{
	struct member *m = calloc(1, sizeof *m);
	struct raft_configuration all;
	char at[32], path[512];
	int i;

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0)
		_exit(1);
	m->load = *load;
	m->fsm = (struct raft_fsm){.version = 1,
				   .apply = apply,
				   .snapshot = take_snapshot,
				   .restore = restore};
	snprintf(path, sizeof path, "%s/%d", directory, id);
	mkdir(path, 0700);
	address(port + id, at);
	uv_loop_init(&m->loop);
#ifdef RAFT_VERSION_MAJOR /* Version 0.15 of Debian 12 has no such field. */
	m->transport.version = 1;
#endif
	check(raft_uv_tcp_init(&m->transport, &m->loop), "network");
	check(raft_uv_init(&m->io, &m->loop, path, &m->transport), path);
	check(raft_init(&m->raft, &m->io, &m->fsm, (raft_id)id, at), "begin");
	raft_uv_set_connect_retry_delay(&m->io, 100);
	raft_set_snapshot_threshold(&m->raft, SNAPSHOT_ENTRIES);
	raft_configuration_init(&all);
	for (i = 1; i <= MEMBERS; i++) {
		address(port + i, at);
		check(raft_configuration_add(&all, (raft_id)i, at, RAFT_VOTER),
		      at);
	}
	check(raft_bootstrap(&m->raft, &all), "first members");
	raft_configuration_close(&all);
	check(raft_start(&m->raft), "start");
	uv_timer_init(&m->loop, &m->timer);
	m->timer.data = m;
	uv_timer_start(&m->timer, on_tick, LOOK_MS, LOOK_MS);
	uv_run(&m->loop, UV_RUN_DEFAULT);
	_exit(1);
}

int
main(int argc, char **argv)
{
	struct load load;
	pid_t members[MEMBERS], first;
	int i, status = 1;
	char *unit = "";

	load.batch = argc == 7 ? (unsigned)strtoul(argv[4], nullptr, 10) : 0;
	if (argc == 7)
		load.length_ns = (uint64_t)(strtod(argv[6], &unit) * 1e9);
	if (load.batch == 0 || load.batch > BATCH_MOST ||
	    strcmp(unit, "s") != 0) {
		fprintf(stderr, "usage: bench-libraft DIRECTORY PORT CLIENTS "
				"BATCH BYTES LENGTH\n");
		return 2;
	}
	load.clients = (unsigned)strtoul(argv[3], nullptr, 10);
	load.bytes = strtoul(argv[5], nullptr, 10);
	signal(SIGPIPE, SIG_IGN);
	for (i = 0; i < MEMBERS; i++) {
		members[i] = fork();
		if (members[i] == 0)
			serve(i + 1, argv[1], atoi(argv[2]), &load);
	}
	/* The one that leads ends with the load. */
	first = wait(&status);
	for (i = 0; i < MEMBERS; i++) {
		if (members[i] != first)
			kill(members[i], SIGKILL);
	}
	while (wait(nullptr) > 0)
		continue;
	return status == 0 ? 0 : 1;
}
