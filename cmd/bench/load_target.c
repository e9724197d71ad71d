/* load_target.c - the members that get a load, and the request for each. */

#include "bench/load.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>

/* So many keys are written, and then again: the table of a cluster takes a
 * million. */
#define KEYS       500000
#define KEY_DIGITS 6

#define DIGITS_MOST 20

#define URL_OF_PATH "unix:"

static uint64_t
next_random(struct load *l)
{
	l->random ^= l->random << 13;
	l->random ^= l->random >> 7;
	l->random ^= l->random << 17;
	return l->random;
}

void
load_make_body(struct load *l)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz012345";
	const struct load_settings *s = &l->settings;
	bool lines = s->batch > 1;
	size_t line_len = s->size_bytes + lines;
	size_t i;

	l->body_len = s->what == LOAD_APPEND ? line_len * s->batch : 0;
	l->body = bench_alloc(l->body_len + 1, 1);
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
	return s->first + next_random(l) % s->places;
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

/* The start of a request, and the parameters behind it. */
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
	int room = (int)strlen(h->start) + DIGITS_MOST;
	int len = asprintf(&h->room,
			   "%*s%s HTTP/1.1\r\nHost: %s\r\nRaft-Cluster: %s\r\n"
			   "%s%s%s%s\r\n",
			   room, "", query, host, l->settings.cluster, headers,
			   token != NULL ? "Authorization: Bearer " : "",
			   token != NULL ? token : "",
			   token != NULL ? "\r\n" : "");

	if (len < 0)
		abort();
	h->rest = h->room + room;
	h->rest_len = (size_t)(len - room);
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
		return cmd_error(err, RK_USAGE, NULL, "%s: too long", url);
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

	if (colon == NULL)
		return cmd_error(err, RK_USAGE, NULL, "%s: no address", url);
	snprintf(t->host, sizeof t->host, "%.*s", (int)(colon - name), name);
	if (t->host[0] == '[') { /* An IPv6 address in a URL. */
		memmove(t->host, t->host + 1, strlen(t->host));
		t->host[strcspn(t->host, "]")] = '\0';
	}
	failed = getaddrinfo(t->host, colon + 1, &hints, &found);
	if (failed != 0)
		return cmd_error(err, RK_UNREACHABLE, NULL, "%s: %s", url,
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
	const char *scheme_end = is_path ? NULL : strstr(url, "://");
	const char *name = scheme_end != NULL ? scheme_end + 3 : url;
	struct target *t = &l->targets[l->target_count];
	enum rk_code rc;
	size_t i;

	if (l->target_count == LOAD_TARGETS)
		return cmd_error(err, RK_USAGE, NULL, "%s: no address", url);
	t->id = id;
	snprintf(t->name, sizeof t->name, "%s", name);
	rc = is_path ? resolve_path(url, t, err)
		     : resolve_host(url, name, t, err);
	if (rc != RK_OK)
		return rc;
	make_heads(l, is_path ? "127.0.0.1" : name, t);
	l->target_count++;
	for (i = 0; l->settings.spread && i < l->settings.clients; i++)
		l->links[i].target = i % l->target_count;
	return RK_OK;
}
