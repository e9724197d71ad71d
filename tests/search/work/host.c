/* host.c - a host on which programs run. */

#include "host.h"

#include <assert.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../net/cluster.h"
#include "../net/wires.h"
#include "base/clock.h"
#include "base/prng.h"
#include "events.h"

/* A host's clock may be late by this part of a period. */
#define LATE_PART 6

/* How long services wait before they start again. */
#define AGAIN_MS 1000

#define CURL_WORKER "cmd/files/share/doc/raftkit/examples/http/worker.sh"

#define PROGRAMS_MOST (WORKS * COPIES_MOST)

/* The first process of the host. */
struct init {
	const struct site *site;
	rk_id id;
	struct prng prng;
	int control, events;
	bool is_frozen, has_old_workers;
	struct program {
		const struct work *work;
		uint64_t copy;   /* From 0. */
		pid_t pid;       /* 0: it does not run. */
		uint64_t at_ms;  /* When to start it. */
		uint64_t period; /* The next one. */
		uint64_t launch; /* As of struct event, ... */
		uint64_t job;    /* ... and this, too. */
		int said;        /* What it prints. */
	} programs[PROGRAMS_MOST];
	size_t count;
};

static void
plan_next(struct init *i, struct program *p)
{
	uint64_t now_ms = clock_now_ms();

	if (p->work->kind != WORK_ONCE) {
		p->at_ms = now_ms + prng_range(&i->prng, 0, AGAIN_MS);
		return;
	}
	do {
		p->period++;
		p->at_ms = i->site->start_ms + p->period * PERIOD_MS;
		/* A long run must meet the next period during the faults. */
		if (p->work->copies > 1)
			p->at_ms -= PERIOD_MS - AGAIN_MS;
	} while (p->at_ms < now_ms || p->period % p->work->copies != p->copy);
	p->at_ms += prng_range(&i->prng, 0, PERIOD_MS / LATE_PART);
}

static void
tell(const struct init *i, const struct program *p, enum what what, int status)
{
	struct event e = {
		.what = what,
		.work = p->work->number,
		.host = i->id,
		.launch = p->launch,
		.job = p->job,
		.status =
			(uint64_t)(WIFEXITED(status) ? WEXITSTATUS(status)
						     : 128 + WTERMSIG(status)),
	};
	char text[4096] = "";
	ssize_t len;

	if (what == EVENT_EXIT) {
		len = pread(p->said, text, sizeof text - 1, 0);
		e.run = len > 0 ? SAID_OTHER : SAID_NOTHING;
		dprintf(STDERR_FILENO,
			"w%" PRIu64 " %" PRIu64 ": %" PRIu64 "\n%.*s", e.work,
			e.launch, e.status, (int)len, text);
	}
	events_write(i->events, &e, 1);
}

static void
put(const char *name, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof text, "%" PRIu64, value);
	setenv(name, text, 1);
}

/* The last release has no --no-newline, and needs none. */
static void
remove_word(char *text, const char *word)
{
	char *const at = strstr(text, word);

	if (at != nullptr)
		memset(at, ' ', strlen(word));
}

/* Write the program and its arguments, up to its command. */
static void
compose(const struct init *i, const struct program *p, char text[2 * WORK_TEXT])
{
	const struct work *w = p->work;
	const bool is_old = i->has_old_workers && w->kind == WORK_EACH;
	char suffix[24] = "";

	if (p->job != 0)
		snprintf(suffix, sizeof suffix, ".%" PRIu64, p->job);
	if (i->id == w->curl_host && !is_old)
		snprintf(text, 2 * WORK_TEXT,
			 "sh " CURL_WORKER " w%" PRIu64 " '%s'", w->number,
			 w->parameters);
	else
		snprintf(text, 2 * WORK_TEXT, "%s/%s%s%s%s --",
			 is_old ? RELEASED_PROGRAMS : i->site->programs,
			 work_program(w),
			 work_is_forced(w, p->launch) ? " --force" : "",
			 w->options, suffix);
	/* A seeded bug is in a library that only this version can use. */
	if (is_old) {
		unsetenv("LD_LIBRARY_PATH");
		remove_word(text, " --no-newline");
	}
}

/* In the child: a shell need not know more than words. */
[[noreturn]] static void
become(const struct init *i, const struct program *p)
{
	const struct work *w = p->work;
	char program[2 * WORK_TEXT], text[4 * WORK_TEXT];

	put("WORK_JOB", p->job);
	put("WORK_LAUNCH", p->launch);
	snprintf(text, sizeof text, "%s/tls/w%" PRIu64, i->site->dir,
		 w->number);
	if (i->site->with.has[WITH_CERTS])
		setenv("RAFT_TLS", text, 1);
	setenv("CURL_HOME", text, 1);
	compose(i, p, program);
	dup2(p->said, STDERR_FILENO);
	snprintf(text, sizeof text, "set -f; exec %s %s/work-job %" PRIu64 "%s",
		 program, i->site->helpers, w->number, w->command);
	execl("/bin/sh", "sh", "-c", text, (char *)nullptr);
	_exit(127);
}

static void
launch(struct init *i, struct program *p)
{
	p->launch = clock_now_us();
	p->job = p->work->is_for_ever ? p->period : 0;
	if (ftruncate(p->said, 0) < 0)
		abort();
	lseek(p->said, 0, SEEK_SET);
	tell(i, p, EVENT_START, 0);
	p->pid = fork();
	assert(p->pid >= 0);
	if (p->pid == 0)
		become(i, p);
}

static void
reap(struct init *i)
{
	struct program *p;
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		for (p = i->programs; p < i->programs + i->count; p++) {
			if (pid != p->pid)
				continue;
			p->pid = 0;
			tell(i, p, EVENT_EXIT, status);
			if (p->work->kind != WORK_ONCE)
				plan_next(i, p);
		}
	}
}

/* The first one; 0: it has none. */
static pid_t
child_of(pid_t parent)
{
	char path[64];
	int pid = 0;
	FILE *file;

	snprintf(path, sizeof path, "/proc/%d/task/%d/children", parent,
		 parent);
	file = fopen(path, "re");
	if (file == nullptr)
		return 0;
	if (fscanf(file, "%d", &pid) != 1)
		pid = 0;
	fclose(file);
	return pid;
}

/* Only the first host restarts its workers, so both versions then share the
 * groups. */
static void
upgrade(struct init *i)
{
	i->has_old_workers = false;
	for (const struct program *p = i->programs;
	     i->id == 1 && p < i->programs + i->count; p++) {
		if (p->pid != 0 && p->work->kind == WORK_EACH)
			kill(p->pid, SIGTERM);
	}
}

static void
obey(struct init *i)
{
	const struct program *p, *found = nullptr;
	struct order order;
	pid_t pid;

	if (read(i->control, &order, sizeof order) != sizeof order)
		_exit(0);
	if (order.upgrades) {
		upgrade(i);
		return;
	}
	if (order.to_all) {
		i->is_frozen = order.number == SIGSTOP;
		/* All but this process. */
		kill(-1, order.number);
		return;
	}
	for (p = i->programs; p < i->programs + i->count; p++) {
		if (p->pid != 0 &&
		    (found == nullptr || p->launch == order.launch))
			found = p;
	}
	if (found == nullptr)
		return;
	/* The guard is the program's only child. With -j this is one of the
	 * slots, so these are struck as well; and so is any child of a worker
	 * of curl. */
	pid = order.to_guard ? child_of(found->pid) : found->pid;
	if (pid > 0)
		kill(pid, order.number);
}

static void
list_programs(struct init *i)
{
	const struct work *w;
	struct program *p;
	uint64_t n;

	for (w = i->site->works; w < i->site->works + WORKS; w++) {
		for (n = 0; i->id <= w->hosts && n < w->copies; n++) {
			p = &i->programs[i->count++];
			p->work = w;
			p->copy = n;
			p->said = memfd_create("said", MFD_CLOEXEC);
			plan_next(i, p);
		}
	}
}

/* As the first of its process namespace. */
[[noreturn]] static void
live(struct init *i)
{
	struct pollfd control = {i->control, POLLIN, 0};
	char name[32], path[192];
	struct program *p;

	snprintf(name, sizeof name, "host%" PRIu64, i->id);
	snprintf(path, sizeof path, "%s/%s.log", i->site->dir, name);
	if (freopen(path, "ae", stderr) == nullptr ||
	    sethostname(name, strlen(name)) < 0 ||
	    mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) < 0 ||
	    mount("none", "/proc", "proc", 0, nullptr) < 0)
		_exit(126);
	i->events = events_open(i->site->events);
	setenv("WORK_EVENTS", i->site->events, 1);
	setenv("WORK_HEALED", i->site->healed, 1);
	snprintf(path, sizeof path, "%s/work-job", i->site->helpers);
	setenv("WORK_JOB_PATH", path, 1);
	setenv("WORK_BIN", i->site->programs, 1);
	put("WORK_HOST", i->id);
	setenv("RAFT_ENDPOINTS", i->site->endpoints, 1);
	setenv("TMPDIR", i->site->dir, 1);
	setenv("no_proxy", "*", 1);
	/* The programs have the clock of the host's member. */
	if (i->site->with.has[WITH_CLOCK]) {
		snprintf(path, sizeof path, "%s/%" PRIu64 ".clock",
			 i->site->dir, i->id);
		setenv("NET_CLOCK", path, 1);
		snprintf(path, sizeof path, "%s/net-clock.so",
			 i->site->helpers);
		setenv("LD_PRELOAD", path, 1);
	}
	prng_init(&i->prng, i->site->seed * MEMBERS_MOST + i->id);
	list_programs(i);
	for (;;) {
		poll(&control, 1, 50);
		if (control.revents != 0)
			obey(i);
		reap(i);
		for (p = i->programs; p < i->programs + i->count; p++) {
			if (i->is_frozen || clock_now_ms() < p->at_ms)
				continue;
			/* As cron does not, so that there is one to strike. */
			if (p->pid == 0)
				launch(i, p);
			if (p->work->kind == WORK_ONCE)
				plan_next(i, p);
		}
	}
}

void
host_start(struct host *h, const struct site *site)
{
	struct init init = {.site = site,
			    .id = h->id,
			    .has_old_workers = site->has_old_workers};
	int ends[2];
	pid_t pid;

	if (h->pid != 0)
		return;
	if (pipe2(ends, O_CLOEXEC) < 0)
		abort();
	h->control = ends[1];
	init.control = ends[0];
	h->pid = fork();
	assert(h->pid >= 0);
	if (h->pid == 0) {
		close(ends[1]);
		if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 ||
		    !wires_enter(site->with.has[WITH_NGINX] ? WIRES_OUTSIDE
							    : h->id) ||
		    unshare(CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWUTS) < 0)
			_exit(126);
		/* Only a child is in the new process namespace. */
		pid = fork();
		if (pid == 0) {
			prctl(PR_SET_PDEATHSIG, SIGKILL);
			live(&init);
		}
		waitpid(pid, nullptr, 0);
		_exit(0);
	}
	close(ends[0]);
}

void
host_lose(struct host *h)
{
	pid_t first;

	if (h->pid == 0)
		return;
	/* The first process of a namespace ends after all others in it. */
	first = child_of(h->pid);
	kill(first != 0 ? first : h->pid, SIGKILL);
	waitpid(h->pid, nullptr, 0);
	close(h->control);
	h->pid = 0;
}

void
host_order(const struct host *h, struct order order)
{
	if (h->pid != 0 &&
	    write(h->control, &order, sizeof order) != sizeof order)
		abort();
}
