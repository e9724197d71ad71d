/* outbound_host.c - a host's addresses, and whether it requires TLS.
 *
 * The addresses of a name come from the process's table (outbound_names.h), and
 * are used until they fail. If the host cannot be reached there, or another one
 * answers, the name is resolved again in the background. A call waits for a
 * lookup only if the name has never had an address.
 *
 * libcurl is given the addresses, and never resolves a name. Its cache is one
 * for each lane, and does not fall back to an old answer.
 *
 * While a cluster migrates to TLS, its members use clear text until a host asks
 * for TLS. Then the same request is sent again. */

#include <arpa/inet.h>
#include <assert.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/poller.h"
#include "net/wire/codec_members.h"
#include "net/wire/outbound_parts.h"
#include "net/wire/problem.h"

/* The shortest time between two lookups of a name that has an address. While a
 * host is down, many messages fail. */
#define AGAIN_MS 500

/* The same, if the wrong server has answered. */
#define MOVED_AGAIN_MS 100

/* The same, for a name without an address that no call needs yet. */
#define AHEAD_AGAIN_MS 10000

struct outbound_host {
	struct outbound_host *next;
	struct bytes url; /* http://host:port */
	bool has_name;    /* Not an address. */
	bool requires_tls;
	struct name_user name;
};

static const char *
without_scheme(const char *url)
{
	const char *host = strstr(url, "://");

	return host != nullptr ? host + 3 : url;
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

/* The host of the URL; null if there is no record of it. */
static struct outbound_host *
find_url(const struct outbound *out, const char *url)
{
	const char *host = without_scheme(url), *known;
	struct outbound_host *h;

	for (h = out->hosts; h != nullptr; h = h->next) {
		known = outbound_host(&h->url);
		if (length_of(host) == length_of(known) &&
		    strncmp(host, known, strlen(known)) == 0)
			break;
	}
	return h;
}

static void
copy_host(const struct outbound_host *h, char text[LIMIT_URL_BYTES])
{
	const char *host = outbound_host(&h->url);

	snprintf(text, LIMIT_URL_BYTES, "%.*s", (int)strcspn(host, ":"), host);
}

static struct outbound_host *
find_or_add(struct outbound *out, const char *url)
{
	const char *host = without_scheme(url);
	struct outbound_host *h = find_url(out, url);
	char text[LIMIT_URL_BYTES];
	struct in_addr ignored;

	if (h != nullptr)
		return h;
	h = mem_alloc(1, sizeof *h);
	bytes_printf(&h->url, "http://%.*s%c", length_of(host), host, '\0');
	copy_host(h, text);
	h->has_name = url_is_valid((const char *)h->url.data) &&
		      text[0] != '[' && inet_aton(text, &ignored) == 0;
	h->next = out->hosts;
	return out->hosts = h;
}

void
host_free_all(struct outbound *out)
{
	struct outbound_host *h;

	while ((h = out->hosts) != nullptr) {
		out->hosts = h->next;
		names_leave(&h->name);
		bytes_close(&h->url);
		mem_free(h);
	}
	if (out->lookups >= 0)
		close(out->lookups);
}

/* ---- lookups ---- */

static bool
watch_lookups(struct outbound *out)
{
	if (out->lookups >= 0)
		return true;
	out->lookups = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (out->lookups >= 0 &&
	    !poller_add(out->poller, out->lookups, POLLER_IN, TAG_LOOKUPS)) {
		close(out->lookups);
		out->lookups = -1;
	}
	return out->lookups >= 0;
}

void
host_note_lookups(struct outbound *out)
{
	eventfd_t ignored;

	(void)eventfd_read(out->lookups, &ignored);
	out->has_lookup_ended = true;
}

static bool
has_joined(const struct outbound_host *h)
{
	return h != nullptr && h->name.name != nullptr;
}

/* Update h->name. False: the system lacks the resources for a lookup. */
static bool
update(struct outbound *out, struct outbound_host *h)
{
	char text[LIMIT_URL_BYTES];

	if (!has_joined(h)) {
		if (!watch_lookups(out))
			return false;
		copy_host(h, text);
		names_join(&h->name, text, out->lookups);
		/* The answer that another client has got may be very old. */
		names_update(&h->name);
		if (h->name.known.count > 0)
			names_resolve(&h->name, AGAIN_MS);
	}
	names_update(&h->name);
	return true;
}

void
outbound_resolve(struct outbound *out, const char *url, bool is_again)
{
	struct outbound_host *h =
		url_is_valid(url) ? find_or_add(out, url) : nullptr;

	if (h != nullptr && h->has_name && update(out, h) &&
	    (is_again || h->name.known.count == 0))
		names_resolve(&h->name, is_again ? AGAIN_MS : AHEAD_AGAIN_MS);
}

enum host_state
host_look_up(struct outbound_call *c)
{
	struct outbound *out = c->to.lane->out;
	struct outbound_host *h =
		find_or_add(out, (const char *)c->to.url.data);

	c->to.host = h;
	if (h->has_name && !update(out, h))
		return c->host_state = HOST_NOT_FOUND;
	if (!h->has_name || h->name.known.count > 0)
		return c->host_state = HOST_KNOWN;
	if (c->host_state == HOST_KNOWN) {
		c->lookup_number = h->name.ended_count + 1;
		names_resolve(&h->name, 0);
	}
	return c->host_state = h->name.ended_count < c->lookup_number
				       ? HOST_RESOLVING
				       : HOST_NOT_FOUND;
}

bool
outbound_awaits_lookup(const struct outbound_call *call)
{
	return call->host_state == HOST_RESOLVING;
}

void
host_refresh(const struct destination *to)
{
	if (has_joined(to->host))
		names_resolve(&to->host->name, AGAIN_MS);
}

bool
outbound_has_moved(struct outbound *out, const char *url, int wait_ms)
{
	struct outbound_host *h = find_url(out, url);
	struct pollfd p = {.fd = out->lookups, .events = POLLIN};
	const uint64_t until_ms = clock_now_ms() + (uint64_t)wait_ms;
	uint64_t version, now_ms;

	if (!has_joined(h))
		return false;
	outbound_close_idle(out, url);
	version = h->name.version;
	names_resolve(&h->name, MOVED_AGAIN_MS);
	for (;;) {
		names_update(&h->name);
		now_ms = clock_now_ms();
		/* A name server that has long been silent is not waited for. */
		if (h->name.version != version || !h->name.is_resolving ||
		    now_ms >= until_ms || now_ms >= h->name.asked_ms + AGAIN_MS)
			return h->name.version != version;
		if (poll(&p, 1, (int)(until_ms - now_ms)) > 0)
			host_note_lookups(out);
	}
}

/* ---- addresses ---- */

size_t
outbound_address_count(struct outbound *out, const char *url)
{
	const struct outbound_host *h = find_url(out, url);
	size_t v4 = 0, i;

	for (i = 0; h != nullptr && i < h->name.known.count; i++)
		v4 += h->name.known.of[i].any.sa_family == AF_INET;
	return v4 > 1 || i - v4 > 1 ? i : 1;
}

size_t
host_address(const struct destination *to, size_t turn, union address *a)
{
	const struct name_addresses *known = &to->host->name.known;
	const char *port = strrchr((const char *)to->host->url.data, ':') + 1;

	if (known->count == 0)
		return 0;
	*a = known->of[turn % known->count];
	*(a->any.sa_family == AF_INET ? &a->v4.sin_port : &a->v6.sin6_port) =
		htons((uint16_t)strtoul(port, nullptr, 10));
	return known->count;
}

/* The entry `host:port:address,...` replaces the one that libcurl has, and does
 * not expire. */
void
host_use_addresses(struct transfer *t)
{
	const struct name_addresses *known = &t->to->host->name.known;
	struct bytes entry = {};
	char text[INET6_ADDRSTRLEN];
	const union address *a;
	long scope = 0;

	for (a = known->of; a < known->of + known->count; a++) {
		const bool is_v4 = a->any.sa_family == AF_INET;

		if (a == known->of)
			bytes_append_text(&entry,
					  outbound_host(&t->to->host->url));
		inet_ntop(a->any.sa_family,
			  is_v4 ? (const void *)&a->v4.sin_addr
				: (const void *)&a->v6.sin6_addr,
			  text, sizeof text);
		bytes_printf(&entry, is_v4 ? "%c%s" : "%c[%s]",
			     a == known->of ? ':' : ',', text);
		if (!is_v4 && scope == 0)
			scope = (long)a->v6.sin6_scope_id;
	}
	if (entry.len > 0) {
		bytes_append_char(&entry, '\0');
		t->addresses = curl_slist_append(nullptr, (char *)entry.data);
		assert(t->addresses != nullptr); /* Out of memory aborts. */
	}
	bytes_close(&entry);
	TRANSFER_SET(t, CURLOPT_RESOLVE, t->addresses);
	/* The entry has no place for the interface of a link-local address. A
	 * libcurl without IPv6 refuses the option. */
	(void)curl_easy_setopt(t->easy, CURLOPT_ADDRESS_SCOPE, scope);
}

/* The first addresses of a name have replaced none. */
static bool
has_changed(const struct destination *to)
{
	return to->host->name.version > 1;
}

bool
host_has_left_socket(const struct destination *to, int fd)
{
	union address a = {.any.sa_family = AF_UNSPEC};
	socklen_t len = sizeof a;

	return has_changed(to) && getpeername(fd, &a.any, &len) == 0 &&
	       !names_contain(&to->host->name.known, &a);
}

bool
host_has_left_address(const struct destination *to, const char *text)
{
	union address a = {.any.sa_family = AF_INET};

	if (!has_changed(to))
		return false;
	if (inet_pton(AF_INET6, text, &a.v6.sin6_addr) == 1)
		a.any.sa_family = AF_INET6;
	else if (inet_pton(AF_INET, text, &a.v4.sin_addr) != 1)
		return false;
	return !names_contain(&to->host->name.known, &a);
}

/* ---- TLS ---- */

bool
host_requires_tls(const struct destination *to)
{
	return to->host->requires_tls;
}

bool
host_asks_for_tls(const struct transfer *t, int status, struct slice body)
{
	if (!t->to->lane->out->tls.is_clear_allowed || !t->is_clear ||
	    status != problem_status(PROBLEM_TLS_REQUIRED) ||
	    !problem_is(body, PROBLEM_TLS_REQUIRED))
		return false;
	t->to->host->requires_tls = true;
	return true;
}

void
host_forget_tls(const struct destination *to)
{
	if (to->host != nullptr)
		to->host->requires_tls = false;
}
