/* load.c - many clients, each with one request at a time.
 *
 * One thread serves all with epoll(7). All requests have the same body, and all
 * to one member the same head. */

#include "bench/load.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define EVENTS 256

/* How often tick() looks for timeouts and pauses that are over. */
#define TICK_NS UINT64_C(10000000)

/* A load begins without the clients that are still connecting if nothing has
 * happened for so long. */
#define SILENCE_NS UINT64_C(2000000000)

void *
bench_alloc(size_t count, size_t size)
{
	void *p = calloc(count, size);

	if (p == NULL)
		abort();
	return p;
}

struct load *
load_new(const struct load_settings *settings)
{
	struct load *l = bench_alloc(1, sizeof *l);
	struct rlimit files;
	size_t i;

	l->settings = *settings;
	l->result.batch = settings->what == LOAD_FOLLOW ? 1 : settings->batch;
	l->random = 88172645463325252;
	load_make_body(l);
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	l->epoll = epoll_create1(EPOLL_CLOEXEC);
	if (l->epoll < 0)
		abort();
	l->links = bench_alloc(settings->clients, sizeof *l->links);
	l->idle = bench_alloc(settings->clients, sizeof(struct link *));
	for (i = 0; i < settings->clients; i++)
		l->links[i].fd = -1;
	return l;
}

void
load_close(struct load *l)
{
	size_t i;

	if (l == NULL)
		return;
	for (i = 0; i < l->settings.clients; i++) {
		session_free(l->links[i].session);
		if (l->links[i].fd >= 0)
			close(l->links[i].fd);
	}
	for (i = 0; i < l->target_count; i++) {
		free(l->targets[i].head.room);
		free(l->targets[i].probe.room);
	}
	close(l->epoll);
	free(l->links);
	free(l->idle);
	free(l->body);
	free(l);
}

void
load_count_error(struct load *l, const char *class, uint64_t count)
{
	struct load_class *c = l->result.errors;
	const struct load_class *last = c + LOAD_CLASSES - 1;

	while (c < last && c->count > 0 && strcmp(c->name, class) != 0)
		c++;
	/* The last class counts all errors for which there is no class left. */
	if (c->count == 0 || c == last)
		snprintf(c->name, sizeof c->name, "%s",
			 c == last ? "other" : class);
	c->count += count;
	l->result.error_count += count;
}

/* Whether the timeout applies to what the link waits for. */
static bool
is_timed(const struct load *l, const struct link *k)
{
	return k->state == LINK_HANDSHAKING || k->state == LINK_PROBING ||
	       (k->state == LINK_BUSY && l->settings.what != LOAD_FOLLOW);
}

void
load_tick(struct load *l, uint64_t now_ns)
{
	uint64_t timeout_ns = l->settings.timeout_ms * 1000000;
	struct link *k = l->links;

	if (l->settings.each_tick != NULL)
		l->settings.each_tick(l->settings.user);
	for (; k < l->links + l->settings.clients; k++) {
		if (k->state == LINK_DOWN && k->resume_ns <= now_ns) {
			link_connect(l, k);
		} else if (k->state == LINK_RESTING && k->resume_ns <= now_ns) {
			k->state = LINK_IDLE;
			l->idle[l->idle_count++] = k;
		} else if (is_timed(l, k) && timeout_ns > 0 &&
			   k->began_ns + timeout_ns <= now_ns) {
			link_fail(l, k, "timed out");
		}
	}
}

bool
load_wait(struct load *l, uint64_t until_ns)
{
	struct epoll_event events[EVENTS];
	uint64_t now_ns = bench_now_ns();
	uint64_t wait_ns = until_ns > now_ns ? until_ns - now_ns : 0;
	/* As Linux takes them; musl has no function for the call. */
	const int64_t wait[] = {(int64_t)(wait_ns / 1000000000),
				(int64_t)(wait_ns % 1000000000)};
	bool go_on = true;
	int count, i;

	count = (int)syscall(SYS_epoll_pwait2, l->epoll, events, EVENTS, wait,
			     NULL, 0);
	/* It needs Linux 5.11, and some containers forbid it. */
	if (count < 0 && errno != EINTR)
		count = epoll_wait(l->epoll, events, EVENTS,
				   (int)((wait_ns + 999999) / 1000000));
	for (i = 0; i < count; i++) {
		l->event_count++;
		if (events[i].data.ptr == NULL)
			go_on = false;
		else if (events[i].data.ptr == l->beside)
			load_wait(l->beside, 0);
		else
			link_step(l, events[i].data.ptr, events[i].events);
	}
	return go_on;
}

static bool
is_opening(const struct load *l)
{
	size_t i;

	for (i = 0; i < l->settings.clients; i++) {
		if (link_is_opening(&l->links[i]))
			return true;
	}
	return false;
}

/* Connect the clients before the time is taken. Handshakes would delay the
 * requests of others, and with a rate those that are due meanwhile. */
static void
connect_all(struct load *l)
{
	uint64_t end_ns = bench_now_ns() + SILENCE_NS;
	uint64_t count_before = l->event_count;

	load_tick(l, bench_now_ns());
	while (is_opening(l) && bench_now_ns() < end_ns &&
	       load_wait(l, end_ns)) {
		if (l->event_count > count_before)
			end_ns = bench_now_ns() + SILENCE_NS;
		count_before = l->event_count;
	}
}

/* One call of load_run(). */
struct stretch {
	uint64_t end_ns;
	uint64_t left;    /* Requests that may still be sent. */
	double step_ns;   /* Time between requests; 0: no rate is set. */
	double due_ns;    /* With a rate: when the next request is due. */
	uint64_t tick_ns; /* Time of the next tick(). */
};

/* Send the requests that are due, as far as clients are idle. Returns when to
 * call this again. */
static uint64_t
start_due(struct load *l, struct stretch *s)
{
	uint64_t now_ns = bench_now_ns();
	uint64_t next_ns;

	if (load_tls_denial(l->settings.tls) != NULL)
		s->left = 0;
	if (s->step_ns == 0 && now_ns >= s->end_ns)
		return now_ns;
	next_ns = s->tick_ns < s->end_ns ? s->tick_ns : s->end_ns;
	while (l->idle_count > 0 && s->left > 0) {
		if (s->step_ns > 0 && s->due_ns >= (double)s->end_ns)
			return s->end_ns;
		if (s->step_ns > 0 && s->due_ns > (double)now_ns)
			return s->due_ns < (double)next_ns ? (uint64_t)s->due_ns
							   : next_ns;
		s->left--;
		l->started++;
		link_start(l, l->idle[--l->idle_count], (uint64_t)s->due_ns);
		s->due_ns += s->step_ns;
	}
	return next_ns;
}

void
load_join(struct load *l, struct load *other)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.ptr = other};

	l->beside = other;
	if (epoll_ctl(l->epoll, EPOLL_CTL_ADD, other->epoll, &ev) < 0)
		abort();
}

/* Wait for the last answers to `of`, which is `l` or runs beside it. */
static bool
drain(struct load *l, const struct load *of)
{
	bool go_on = true;

	while (go_on && of->busy > 0) {
		load_tick(l, bench_now_ns());
		if (l->beside != NULL)
			load_tick(l->beside, bench_now_ns());
		go_on = load_wait(l, bench_now_ns() + TICK_NS);
	}
	return go_on;
}

/* Run until the end of the stretch; returns false if the load has to stop. */
static bool
run_stretch(struct load *l, struct stretch *s)
{
	struct stretch other = {.end_ns = s->end_ns, .left = UINT64_MAX};
	uint64_t now_ns = bench_now_ns(), next_ns;
	bool go_on = true;

	while (go_on && now_ns < s->end_ns && (s->left > 0 || l->busy > 0)) {
		if (now_ns >= s->tick_ns) {
			load_tick(l, now_ns);
			if (l->beside != NULL)
				load_tick(l->beside, now_ns);
			s->tick_ns = now_ns + TICK_NS;
		}
		next_ns = start_due(l, s);
		if (l->beside != NULL)
			start_due(l->beside, &other);
		go_on = load_wait(l, next_ns);
		now_ns = bench_now_ns();
	}
	start_due(l, s);
	return go_on;
}

void
load_run(struct load *l, uint64_t for_ns, uint64_t most, int stop_fd)
{
	struct epoll_event stop = {.events = EPOLLIN};
	const struct load_settings *set = &l->settings;
	struct stretch s = {.left = most > 0 ? most - l->started : UINT64_MAX};
	uint64_t start_ns;
	bool go_on;

	epoll_ctl(l->epoll, EPOLL_CTL_ADD, stop_fd, &stop);
	if (l->beside != NULL)
		connect_all(l->beside);
	connect_all(l);
	follow_begin(l);
	start_ns = bench_now_ns();
	s.end_ns = start_ns + for_ns;
	if (set->rate > 0) {
		s.step_ns = 1e9 * (double)set->batch / set->rate;
		s.due_ns = (double)start_ns;
	}
	go_on = run_stretch(l, &s);
	/* Requests that were due, but no client was free. */
	if (go_on && s.step_ns > 0 && s.due_ns < (double)s.end_ns && s.left > 0)
		load_count_error(
			l, "not sent in time",
			(uint64_t)(((double)s.end_ns - s.due_ns) / s.step_ns) +
				1);
	go_on = go_on && drain(l, l);
	l->result.elapsed_ns += bench_now_ns() - start_ns;
	if (l->beside != NULL) {
		follow_end(l);
		if (go_on)
			drain(l, l->beside);
		l->beside->result.elapsed_ns += bench_now_ns() - start_ns;
	}
	epoll_ctl(l->epoll, EPOLL_CTL_DEL, stop_fd, NULL);
}

const struct load_result *
load_result(const struct load *l)
{
	return &l->result;
}
