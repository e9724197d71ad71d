/* load.c - many clients, each with one request at a time.
 *
 * One thread serves all with epoll(7). All requests have the same body, and all
 * to one member the same head. */

#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "bench/load.h"

/* ---- the members that get a load, and the request for each ---- */

/* This many keys are written, and then overwritten: a cluster holds at most a
 * million. */
#define KEYS       500000
#define KEY_DIGITS 6

#define DIGITS_MAX 20

#define URL_OF_PATH "unix:"

/* Marsaglia's xorshift64. */
static uint64_t
next_random(struct load *l)
{
	l->random ^= l->random << 13;
	l->random ^= l->random >> 7;
	l->random ^= l->random << 17;
	return l->random;
}

/* Make the body: lines of letters and digits. */
static void
load_make_body(struct load *l)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz012345";
	const struct load_settings *s = &l->settings;
	bool lines = s->batch > 1;
	size_t line_len = s->size_bytes + lines;
	size_t i;

	l->body_len = s->what == LOAD_APPEND ? line_len * s->batch : 0;
	l->body = load_alloc(l->body_len + 1, 1);
	for (i = 0; i < l->body_len; i++) {
		l->body[i] = letters[next_random(l) % (sizeof letters - 1)];
		if (lines && i % line_len == s->size_bytes)
			l->body[i] = '\n';
	}
}

uint64_t
load_next_number(struct load *l)
{
	const struct load_settings *s = &l->settings;

	if (s->what == LOAD_APPEND)
		return l->started % KEYS;
	return s->first + next_random(l) % s->start_count;
}

const char *
load_head(const struct head *h, uint64_t number, size_t *len)
{
	char *p = h->rest;
	size_t i;

	for (i = 0; i < h->digits || (h->digits > 0 && number > 0); i++) {
		*--p = (char)('0' + number % 10);
		number /= 10;
	}
	p -= strlen(h->start);
	memcpy(p, h->start, strlen(h->start));
	*len = (size_t)(h->rest - p) + h->rest_len;
	return p;
}

/* The start of a request, and its query parameters. */
static void
make_path(const struct load_settings *s, struct head *h, char query[64])
{
	h->digits = 0;
	query[0] = '\0';
	switch (s->what) {
	case LOAD_APPEND:
		h->digits = s->has_keys ? KEY_DIGITS : 0;
		h->start = s->has_keys ? "PUT /v1/keys/bench/" : "POST /v1/log";
		if (s->batch > 1)
			snprintf(query, 64, "?split=lines");
		break;
	case LOAD_ENTRY:
		h->digits = 1;
		h->start = "GET /v1/log/";
		snprintf(query, 64, "?level=%s", s->level);
		break;
	case LOAD_RANGE:
		h->digits = 1;
		h->start = "GET /v1/log?from=";
		snprintf(query, 64, "&limit=%zu&level=%s", s->batch, s->level);
		break;
	case LOAD_NEWEST:
		h->start = "GET /v1/log?from=-1";
		snprintf(query, 64, "&level=%s", s->level);
		break;
	case LOAD_FOLLOW:
		h->digits = 1;
		h->start = "GET /v1/log?from=";
		snprintf(query, 64, "&follow=1");
		break;
	}
}

/* Make a head that has its start already, for a member at `host`. */
static void
make_head(const struct load *l, const char *host, const char *query,
	  const char *headers, struct head *h)
{
	const char *token = load_tls_token(l->settings.tls);
	int buffer = (int)strlen(h->start) + DIGITS_MAX;
	int len = asprintf(
		&h->buffer,
		"%*s%s HTTP/1.1\r\nHost: %s\r\nRaft-Cluster: %s\r\n"
		"%s%s%s%s\r\n",
		buffer, "", query, host, l->settings.cluster, headers,
		token != nullptr ? "Authorization: Bearer " : "",
		token != nullptr ? token : "", token != nullptr ? "\r\n" : "");

	if (len < 0)
		abort();
	h->rest = h->buffer + buffer;
	h->rest_len = (size_t)(len - buffer);
}

static void
make_heads(const struct load *l, const char *host, struct target *t)
{
	char query[64], length[48] = "";

	make_path(&l->settings, &t->head, query);
	if (l->settings.what == LOAD_APPEND)
		snprintf(length, sizeof length, "Content-Length: %zu\r\n",
			 l->body_len);
	make_head(l, host, query, length, &t->head);
	t->probe.start = "GET /livez";
	make_head(l, host, "", "", &t->probe);
}

static enum rk_code
resolve_path(const char *url, struct target *t, struct rk_error *err)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	const char *path = url + strlen(URL_OF_PATH);

	if (strlen(path) >= sizeof address.sun_path)
		return cmd_error(err, RK_USAGE, nullptr, "%s: too long", url);
	memcpy(address.sun_path, path, strlen(path));
	t->address_len = sizeof address;
	memcpy(&t->address, &address, sizeof address);
	return RK_OK;
}

static enum rk_code
resolve_host(const char *url, const char *name, struct target *t,
	     struct rk_error *err)
{
	static const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	const char *colon = strrchr(name, ':');
	struct addrinfo *found;
	int failed;

	if (colon == nullptr)
		return cmd_error(err, RK_USAGE, nullptr, "%s: no address", url);
	snprintf(t->host, sizeof t->host, "%.*s", (int)(colon - name), name);
	if (t->host[0] == '[') { /* An IPv6 address in a URL. */
		memmove(t->host, t->host + 1, strlen(t->host));
		t->host[strcspn(t->host, "]")] = '\0';
	}
	failed = getaddrinfo(t->host, colon + 1, &hints, &found);
	if (failed != 0)
		return cmd_error(err, RK_UNREACHABLE, nullptr, "%s: %s", url,
				 gai_strerror(failed));
	t->address_len = found->ai_addrlen;
	memcpy(&t->address, found->ai_addr, found->ai_addrlen);
	freeaddrinfo(found);
	return RK_OK;
}

enum rk_code
load_target(struct load *l, rk_id id, const char *url, struct rk_error *err)
{
	const bool is_path =
		strncmp(url, URL_OF_PATH, strlen(URL_OF_PATH)) == 0;
	const char *scheme_end = is_path ? nullptr : strstr(url, "://");
	const char *name = scheme_end != nullptr ? scheme_end + 3 : url;
	struct target *t = &l->targets[l->target_count];
	enum rk_code rc;
	size_t i;

	if (l->target_count == LOAD_TARGETS)
		return cmd_error(err, RK_USAGE, nullptr, "%s: no address", url);
	t->id = id;
	snprintf(t->name, sizeof t->name, "%s", name);
	rc = is_path ? resolve_path(url, t, err)
		     : resolve_host(url, name, t, err);
	if (rc)
		return rc;
	make_heads(l, is_path ? "127.0.0.1" : name, t);
	l->target_count++;
	for (i = 0; l->settings.spread && i < l->settings.clients; i++)
		l->links[i].target = i % l->target_count;
	return RK_OK;
}

/* ---- readers that follow the log meanwhile ---- */

/* How long to wait for the readers at the beginning, and for what has not
 * arrived at the end. */
#define READERS_WAIT_NS UINT64_C(2000000000)
#define STEP_NS         UINT64_C(1000000)

static const char line_start[] = "{\"index\":";

/* Whether all readers have the beginning of their reply. */
static bool
all_read(const struct load *readers)
{
	size_t i;

	for (i = 0; i < readers->settings.clients; i++) {
		if (readers->links[i].state != LINK_BUSY ||
		    !http_reply_has_head(&readers->links[i].reply))
			return false;
	}
	return true;
}

/* Whether the timeout applies to what the link waits for. */
static bool
is_timed(const struct load *l, const struct link *k)
{
	return k->state == LINK_HANDSHAKING || k->state == LINK_PROBING ||
	       (k->state == LINK_BUSY && l->settings.what != LOAD_FOLLOW);
}

/* Connect, and end pauses and timeouts that are over. */
static void
load_tick(struct load *l, uint64_t now_ns)
{
	uint64_t timeout_ns = l->settings.timeout_ms * 1000000;
	struct link *k = l->links;

	if (l->settings.each_tick != nullptr)
		l->settings.each_tick(l->settings.user);
	for (; k < l->links + l->settings.clients; k++) {
		if (k->state == LINK_DOWN && k->resume_ns <= now_ns) {
			link_connect(l, k);
		} else if (k->state == LINK_BACKOFF && k->resume_ns <= now_ns) {
			k->state = LINK_IDLE;
			l->idle[l->idle_count++] = k;
		} else if (is_timed(l, k) && timeout_ns > 0 &&
			   k->began_ns + timeout_ns <= now_ns) {
			link_fail(l, k, "timed out");
		}
	}
}

/* Connect the readers that follow the load `l`, if there are any. */
static void
follow_begin(struct load *l)
{
	struct load *r = l->beside;
	uint64_t now_ns = histogram_now_ns(), end_ns = now_ns + READERS_WAIT_NS;

	if (r == nullptr || r->settings.what != LOAD_FOLLOW)
		return;
	r->settings.first = r->settings.acks->last + 1;
	while (!all_read(r) && now_ns < end_ns) {
		load_tick(r, now_ns);
		while (r->idle_count > 0)
			link_start(r, r->idle[--r->idle_count], 0);
		if (!load_wait(l, now_ns + STEP_NS))
			break;
		now_ns = histogram_now_ns();
	}
}

/* Wait until the readers that follow `l` have all entries, and disconnect
 * them. */
static void
follow_end(struct load *l)
{
	struct load *r = l->beside;
	uint64_t end_ns = histogram_now_ns() + READERS_WAIT_NS;
	size_t i;

	if (r->settings.what != LOAD_FOLLOW)
		return;
	while (r->result.requests < l->result.requests * r->settings.clients &&
	       histogram_now_ns() < end_ns &&
	       load_wait(l, histogram_now_ns() + STEP_NS))
		continue;
	for (i = 0; i < r->settings.clients; i++)
		link_close(r, &r->links[i]);
}

void
load_follow_ack(struct acks *acks, rk_index index, uint64_t now_ns)
{
	acks->ring[index % ACKS] = (struct ack){index, now_ns};
	acks->last = index > acks->last ? index : acks->last;
}

/* Count an entry. It may arrive before it is acknowledged. */
static void
count(struct load *l, struct link *k, uint64_t now_ns)
{
	const struct ack *ack = &l->settings.acks->ring[k->index % ACKS];

	if (k->index <= k->seen)
		return; /* Nothing, or once more after a lost connection. */
	k->seen = k->index;
	l->result.requests++;
	histogram_add(&l->result.latency,
		      ack->index == k->index ? now_ns - ack->at_ns : 0);
}

void
load_follow_read(struct load *l, struct link *k, struct slice piece,
		 uint64_t now_ns)
{
	const size_t start_len = strlen(line_start);
	const char *data = (const char *)piece.data;
	const char *end = data + piece.len, *newline;

	while (data < end) {
		/* Only the index matters: skip the rest of the line. */
		if (k->line_len == SIZE_MAX || (k->line_len >= start_len &&
						(*data < '0' || *data > '9'))) {
			newline = memchr(data, '\n', (size_t)(end - data));
			k->line_len = SIZE_MAX;
			if (newline == nullptr)
				break;
			data = newline;
		}
		if (*data == '\n') {
			count(l, k, now_ns);
			k->line_len = 0;
			k->index = 0;
		} else {
			if (k->line_len >= start_len)
				k->index =
					k->index * 10 + (rk_index)(*data - '0');
			k->line_len++;
		}
		data++;
	}
}

/* ---- the load ---- */

#define EVENTS 256

/* How often load_tick() looks for timeouts and pauses that are over. */
#define TICK_NS UINT64_C(10000000)

/* A load begins without the clients that are still connecting if nothing has
 * happened for this long. */
#define SILENCE_NS UINT64_C(2000000000)

void *
load_alloc(size_t count, size_t size)
{
	void *p = calloc(count, size);

	if (p == nullptr)
		abort();
	return p;
}

struct load *
load_new(const struct load_settings *settings)
{
	struct load *l = load_alloc(1, sizeof *l);
	struct rlimit files;
	size_t i;

	l->settings = *settings;
	l->result.batch = settings->what == LOAD_FOLLOW ? 1 : settings->batch;
	l->random = 88172645463325252; /* Any seed but 0 would do. */
	load_make_body(l);
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	l->epoll = epoll_create1(EPOLL_CLOEXEC);
	if (l->epoll < 0)
		abort();
	l->links = load_alloc(settings->clients, sizeof *l->links);
	l->idle = load_alloc(settings->clients, sizeof(struct link *));
	for (i = 0; i < settings->clients; i++)
		l->links[i].fd = -1;
	return l;
}

void
load_close(struct load *l)
{
	size_t i;

	if (l == nullptr)
		return;
	for (i = 0; i < l->settings.clients; i++) {
		load_session_free(l->links[i].session);
		http_reply_close(&l->links[i].reply);
		if (l->links[i].fd >= 0)
			close(l->links[i].fd);
	}
	for (i = 0; i < l->target_count; i++) {
		free(l->targets[i].head.buffer);
		free(l->targets[i].probe.buffer);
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

bool
load_wait(struct load *l, uint64_t until_ns)
{
	struct epoll_event events[EVENTS];
	uint64_t now_ns = histogram_now_ns();
	uint64_t wait_ns = until_ns > now_ns ? until_ns - now_ns : 0;
	/* The kernel's timespec; musl has no wrapper for this call. */
	const int64_t wait[] = {(int64_t)(wait_ns / 1000000000),
				(int64_t)(wait_ns % 1000000000)};
	bool running = true;
	int count, i;

	count = (int)syscall(SYS_epoll_pwait2, l->epoll, events, EVENTS, wait,
			     nullptr, 0);
	/* It needs Linux 5.11, and some containers forbid it. */
	if (count < 0 && errno != EINTR)
		count = epoll_wait(l->epoll, events, EVENTS,
				   (int)((wait_ns + 999999) / 1000000));
	for (i = 0; i < count; i++) {
		l->event_count++;
		if (events[i].data.ptr == nullptr)
			running = false;
		else if (events[i].data.ptr == l->beside)
			load_wait(l->beside, 0);
		else
			link_step(l, events[i].data.ptr, events[i].events);
	}
	return running;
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

/* Connect the clients before the measurement begins. Handshakes would delay the
 * requests of others, and with a rate those that are due meanwhile. */
static void
connect_all(struct load *l)
{
	uint64_t end_ns = histogram_now_ns() + SILENCE_NS;
	uint64_t count_before = l->event_count;

	load_tick(l, histogram_now_ns());
	while (is_opening(l) && histogram_now_ns() < end_ns &&
	       load_wait(l, end_ns)) {
		if (l->event_count > count_before)
			end_ns = histogram_now_ns() + SILENCE_NS;
		count_before = l->event_count;
	}
}

/* One call of load_run(). */
struct phase {
	uint64_t end_ns;
	uint64_t left;    /* Requests that may still be sent. */
	double step_ns;   /* Time between requests; 0: no rate is set. */
	double due_ns;    /* With a rate: when the next request is due. */
	uint64_t tick_ns; /* Time of the next tick(). */
};

/* Send the requests that are due, as far as clients are idle. Returns when to
 * call this again. */
static uint64_t
start_due(struct load *l, struct phase *s)
{
	uint64_t now_ns = histogram_now_ns();
	uint64_t next_ns;

	if (load_tls_denial(l->settings.tls) != nullptr)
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
	bool running = true;

	while (running && of->busy > 0) {
		load_tick(l, histogram_now_ns());
		if (l->beside != nullptr)
			load_tick(l->beside, histogram_now_ns());
		running = load_wait(l, histogram_now_ns() + TICK_NS);
	}
	return running;
}

/* Run until the end of the phase; returns false if the load has to stop. */
static bool
run_phase(struct load *l, struct phase *s)
{
	struct phase other = {.end_ns = s->end_ns, .left = UINT64_MAX};
	uint64_t now_ns = histogram_now_ns(), next_ns;
	bool running = true;

	while (running && now_ns < s->end_ns && (s->left > 0 || l->busy > 0)) {
		if (now_ns >= s->tick_ns) {
			load_tick(l, now_ns);
			if (l->beside != nullptr)
				load_tick(l->beside, now_ns);
			s->tick_ns = now_ns + TICK_NS;
		}
		next_ns = start_due(l, s);
		if (l->beside != nullptr)
			start_due(l->beside, &other);
		running = load_wait(l, next_ns);
		now_ns = histogram_now_ns();
	}
	start_due(l, s);
	return running;
}

void
load_run(struct load *l, uint64_t for_ns, uint64_t most, int stop_fd)
{
	struct epoll_event stop = {.events = EPOLLIN};
	const struct load_settings *set = &l->settings;
	struct phase s = {.left = most > 0 ? most - l->started : UINT64_MAX};
	uint64_t start_ns;
	bool running;

	epoll_ctl(l->epoll, EPOLL_CTL_ADD, stop_fd, &stop);
	if (l->beside != nullptr)
		connect_all(l->beside);
	connect_all(l);
	follow_begin(l);
	start_ns = histogram_now_ns();
	s.end_ns = start_ns + for_ns;
	if (set->rate > 0) {
		s.step_ns = 1e9 * (double)set->batch / set->rate;
		s.due_ns = (double)start_ns;
	}
	running = run_phase(l, &s);
	/* Requests that were due, but no client was free. */
	if (running && s.step_ns > 0 && s.due_ns < (double)s.end_ns &&
	    s.left > 0)
		load_count_error(
			l, "not sent in time",
			(uint64_t)(((double)s.end_ns - s.due_ns) / s.step_ns) +
				1);
	running = running && drain(l, l);
	l->result.elapsed_ns += histogram_now_ns() - start_ns;
	if (l->beside != nullptr) {
		follow_end(l);
		if (running)
			drain(l, l->beside);
		l->beside->result.elapsed_ns += histogram_now_ns() - start_ns;
	}
	epoll_ctl(l->epoll, EPOLL_CTL_DEL, stop_fd, nullptr);
}

const struct load_result *
load_result(const struct load *l)
{
	return &l->result;
}
