/* outbound_host.c - a host's address, and whether it requires TLS.
 *
 * The address of a name is used until it fails, so a dead name server does no
 * harm. If the host cannot be reached there, or another one answers, the name
 * is resolved again in the background. If a host answers at the new address,
 * later connections use it.
 *
 * That probe has two steps: ask the name server, and connect. The name server
 * may take long. A silent host must not, because it may soon have yet another
 * address. libcurl has only one time limit for both. So the second step is a
 * separate transfer, which finds the result of the first one in the cache.
 *
 * Direct calls have no libcurl, and no probes. A thread resolves the name. It
 * leaves the result in a socket, so nobody has to wait for its end.
 *
 * While a cluster migrates to TLS, its members use clear text until a host asks
 * for TLS. Then the same request is sent again. */

#include <assert.h>
#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/thread.h"
#include "wire/codec_members.h"
#include "wire/outbound_parts.h"
#include "wire/problem.h"

/* Probes have a lane of their own, because they need a separate cache. */
#define PROBE_LANE UINT_MAX

/* The delay after the first failure, which may be transient. */
#define FIRST_PROBE_MS 100

/* The shortest time between two probes of one name. While a host is down, many
 * messages fail. */
#define PROBE_AGAIN_MS 500

/* The time to connect after the name was resolved. If there are several
 * addresses, the first one gets half of it. */
#define CONNECT_MS 1000L

struct found {
	size_t count;
	union address of[32];
};

struct outbound_host {
	struct transfer probe; /* Without a handle if none is in progress. */
	struct outbound_host *next;
	struct bytes url;  /* http://host:port */
	char to[80];       /* For CURLOPT_CONNECT_TO; "": not needed. */
	uint64_t next_ms;  /* The earliest next probe; 0: nothing has failed. */
	bool is_resolving; /* The probe is in its first step. */
	bool requires_tls;
	struct found known; /* Only for direct calls. */
	uint64_t asked_ms;  /* When the last lookup began. */
	int lookup;         /* The socket of a lookup's thread; -1: none. */
};

static const char *
without_scheme(const char *url)
{
	const char *host = strstr(url, "://");

	return host != NULL ? host + 3 : url;
}

const char *
outbound_host(const struct bytes *url)
{
	return without_scheme((const char *)url->data);
}

/* The length of `host:port`. */
static int
length_of(const char *host)
{
	return (int)strcspn(host, "/");
}

/* The host of the URL; NULL if there is no record of it. */
static struct outbound_host *
find_url(const struct outbound *out, const char *url)
{
	const char *host = without_scheme(url), *known;
	struct outbound_host *h;

	for (h = out->hosts; h != NULL; h = h->next) {
		known = outbound_host(&h->url);
		if (length_of(host) == length_of(known) &&
		    strncmp(host, known, strlen(known)) == 0)
			break;
	}
	return h;
}

static struct outbound_host *
find(const struct transfer *t)
{
	return find_url(t->lane->out, (const char *)t->url.data);
}

static struct outbound_host *
find_or_add(const struct transfer *t)
{
	const char *host = outbound_host(&t->url);
	struct outbound_host *h = find(t);

	if (h != NULL)
		return h;
	h = mem_alloc(1, sizeof *h);
	bytes_printf(&h->url, "http://%.*s%c", length_of(host), host, '\0');
	h->lookup = -1;
	h->next = t->lane->out->hosts;
	return t->lane->out->hosts = h;
}

void
hosts_free_all(struct outbound *out)
{
	struct outbound_host *h;

	while ((h = out->hosts) != NULL) {
		out->hosts = h->next;
		if (h->lookup >= 0)
			close(h->lookup);
		bytes_close(&h->url);
		mem_free(h);
	}
}

/* ---- addresses without libcurl ---- */

struct lookup {
	int fds[2]; /* The second one is the thread's. */
	char host[LIMIT_URL_BYTES];
};

static void *
resolve(void *arg)
{
	const struct addrinfo hints = {.ai_flags = AI_NUMERICSERV,
				       .ai_socktype = SOCK_STREAM};
	struct lookup *q = arg;
	/* localhost is always loopback (RFC 6761), which NULL stands for. */
	const char *local = strcasestr(q->host, "localhost:");
	const bool is_local =
		local != NULL && (local == q->host || local[-1] == '.');
	char *port = strrchr(q->host, ':');
	struct found f = {.count = 0};
	struct addrinfo *all, *a;

	*port++ = '\0';
	if (getaddrinfo(is_local ? NULL : q->host, port, &hints, &all) == 0) {
		for (a = all; a != NULL && f.count < LEN(f.of); a = a->ai_next)
			memcpy(&f.of[f.count++], a->ai_addr, a->ai_addrlen);
		freeaddrinfo(all);
	}
	(void)send(q->fds[1], &f, sizeof f, MSG_NOSIGNAL);
	close(q->fds[1]);
	mem_free(q);
	return NULL;
}

static void
begin_lookup(struct outbound_host *h)
{
	struct lookup *q = mem_alloc(1, sizeof *q);
	struct rk_error ignored;
	pthread_t thread;

	h->asked_ms = clock_now_ms();
	snprintf(q->host, sizeof q->host, "%s", outbound_host(&h->url));
	if (socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, q->fds) == 0) {
		h->lookup = q->fds[0];
		if (thread_start(&thread, resolve, q, &ignored) == RK_OK) {
			pthread_detach(thread);
			return;
		}
		close(q->fds[0]);
		close(q->fds[1]);
		h->lookup = -1;
	}
	mem_free(q);
}

/* Whether `a` has an address that `b` lacks. */
static bool
has_other(const struct found *a, const struct found *b)
{
	size_t i, j;

	for (i = 0; i < a->count; i++) {
		for (j = 0; j < b->count &&
			    memcmp(&a->of[i], &b->of[j], sizeof a->of[i]) != 0;
		     j++)
			continue;
		if (j == b->count)
			return true;
	}
	return false;
}

/* Use the result of the lookup, if that has ended. Returns whether the
 * addresses have changed. Their order stays if they have not, although a name
 * server may rotate it: calls choose an address by its position. */
static bool
end_lookup(struct outbound_host *h)
{
	struct found f;

	/* Only peek: other calls may wait at copies of the descriptor. */
	if (h->lookup < 0 ||
	    recv(h->lookup, &f, sizeof f, MSG_PEEK | MSG_DONTWAIT) <= 0)
		return false;
	close(h->lookup);
	h->lookup = -1;
	if (f.count == 0 ||
	    (!has_other(&f, &h->known) && !has_other(&h->known, &f)))
		return false;
	h->known = f;
	return true;
}

size_t
outbound_address_count(struct outbound *out, const char *url)
{
	const struct outbound_host *h = find_url(out, url);
	size_t v4 = 0, i;

	for (i = 0; h != NULL && i < h->known.count; i++)
		v4 += h->known.of[i].any.sa_family == AF_INET;
	return v4 > 1 || i - v4 > 1 ? i : 1;
}

bool
outbound_has_moved(struct outbound *out, const char *url, int wait_ms)
{
	struct outbound_host *h = find_url(out, url);

	if (h == NULL)
		return false;
	direct_close_idle(out, url);
	if (end_lookup(h))
		return true;
	if (clock_now_ms() < h->asked_ms + FIRST_PROBE_MS && h->lookup < 0)
		return false;
	if (h->lookup < 0)
		begin_lookup(h);
	/* A name server that has been silent for long is not waited for. */
	if (h->lookup >= 0 && clock_now_ms() < h->asked_ms + PROBE_AGAIN_MS)
		poll(&(struct pollfd){h->lookup, POLLIN, 0}, 1, wait_ms);
	return end_lookup(h);
}

size_t
host_addresses(const struct transfer *t, bool may_ask,
	       const union address **addresses, int *lookup)
{
	struct outbound_host *h = find_or_add(t);

	end_lookup(h);
	if (h->known.count == 0 && h->lookup < 0 && may_ask)
		begin_lookup(h);
	*addresses = h->known.of;
	*lookup = h->lookup;
	return h->known.count;
}

/* ---- addresses ---- */

void
host_use_address(struct transfer *t)
{
	const struct outbound_host *h = find(t);

	if (h != NULL && h->to[0] != '\0') {
		t->to = curl_slist_append(NULL, h->to);
		assert(t->to != NULL); /* Out of memory aborts. */
	}
	t->unknown = t->lane->unknown;
	t->lane->unknown = NULL;
	TRANSFER_SET(t, CURLOPT_CONNECT_TO, t->to);
	TRANSFER_SET(t, CURLOPT_RESOLVE, t->unknown);
}

bool
host_address_is_current(const struct transfer *t)
{
	const struct outbound_host *h = find(t);

	return strcmp(h != NULL ? h->to : "",
		      t->to != NULL ? t->to->data : "") == 0;
}

/* Since version 8.16 libcurl caches that a name was not found, for as long as
 * it caches an address. The next transfer of the lane removes that entry. */
void
host_not_found(const struct transfer *t)
{
	const char *host = outbound_host(&t->url);
	struct bytes entry = {.data = NULL};

	bytes_printf(&entry, "-%.*s%c", length_of(host), host, '\0');
	t->lane->unknown =
		curl_slist_append(t->lane->unknown, (char *)entry.data);
	assert(t->lane->unknown != NULL); /* Out of memory aborts. */
	bytes_close(&entry);
}

static void
end_probe(struct transfer *t, CURLcode result)
{
	struct outbound_host *h = (struct outbound_host *)t;
	char *address = NULL;

	curl_easy_getinfo(t->easy, CURLINFO_PRIMARY_IP, &address);
	/* Do not use a link-local address: it needs the name of an interface,
	 * which is missing here. */
	if (result == CURLE_OK && address != NULL &&
	    strncmp(address, "fe80", 4) != 0)
		snprintf(h->to, sizeof h->to,
			 strchr(address, ':') != NULL ? "::[%s]:" : "::%s:",
			 address);
	/* Keep the result in the cache for the second step. */
	curl_easy_setopt(t->easy, CURLOPT_DNS_CACHE_TIMEOUT,
			 OUTBOUND_FOR_EVER_S);
	transfer_close(t);
}

/* Only the address matters, so a probe never uses TLS. */
static void
begin_probe(struct outbound *out, struct outbound_host *h, bool is_resolving)
{
	struct transfer *t = &h->probe;

	h->is_resolving = is_resolving;
	transfer_init(t, outbound_lane(out, PROBE_LANE), end_probe);
	TRANSFER_SET(t, CURLOPT_CONNECT_ONLY, 1L);
	TRANSFER_SET(t, CURLOPT_DNS_CACHE_TIMEOUT,
		     is_resolving ? 0L : OUTBOUND_FOR_EVER_S);
	TRANSFER_SET(t, CURLOPT_CONNECTTIMEOUT_MS,
		     is_resolving ? OUTBOUND_RESOLVE_MS : CONNECT_MS);
	TRANSFER_SET(t, CURLOPT_URL, h->url.data);
	transfer_start(t);
}

void
host_refresh(const struct transfer *t)
{
	const char *host = outbound_host(&t->url);
	const uint64_t now_ms = clock_now_ms();
	struct outbound_host *h;

	if (url_is_path((const char *)t->url.data) || host[0] == '[' ||
	    strspn(host, "0123456789.") >= strcspn(host, ":/"))
		return; /* An address, not a name. */
	h = find_or_add(t);
	if (h->next_ms == 0)
		h->next_ms = now_ms + FIRST_PROBE_MS;
	if (h->probe.easy == NULL && h->lookup < 0 && now_ms >= h->next_ms) {
		h->next_ms = now_ms + PROBE_AGAIN_MS;
		if (t->lane->out->is_client)
			begin_lookup(h);
		else
			begin_probe(t->lane->out, h, true);
	} else if (h->probe.easy != NULL && h->is_resolving &&
		   transfer_has_resolved(&h->probe)) {
		end_probe(&h->probe, CURLE_ABORTED_BY_CALLBACK);
		begin_probe(t->lane->out, h, false);
	}
}

/* ---- TLS ---- */

bool
host_requires_tls(const struct transfer *t)
{
	const struct outbound_host *h = find(t);

	return h != NULL && h->requires_tls;
}

bool
host_asks_for_tls(const struct transfer *t, int status, struct slice body)
{
	if (!t->lane->out->tls.is_clear_allowed || !t->is_clear ||
	    status != problem_status(PROBLEM_TLS_REQUIRED) ||
	    !problem_is(body, PROBLEM_TLS_REQUIRED))
		return false;
	find_or_add(t)->requires_tls = true;
	return true;
}

void
host_forget_tls(const struct transfer *t)
{
	if (host_requires_tls(t))
		find(t)->requires_tls = false;
}
