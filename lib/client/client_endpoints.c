/* client_endpoints.c - the endpoints that a client was given, or has learned.
 */

#include <stdio.h>
#include <string.h>
#include <sys/un.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/socket_dir.h"
#include "client/side_call.h"
#include "net/wire/codec_members.h"

#define ENDPOINT_DEFAULT "http://127.0.0.1:7400"

#define DISCOVER_MS   1000
#define REDISCOVER_MS 2000
#define SETTLED_MS    30000

/* A handshake costs two round trips, and milliseconds of both processors. Short
 * programs make fewer calls than this, so they keep their one connection. */
#define TLS_CALLS 8

/* How long a client stays away from a leader whose address was silent: at
 * first, and at most. Then it waits this long for a probe. */
#define AVOID_FIRST_MS 10000
#define AVOID_MOST_MS  600000
#define PROBE_MS       500

/* ---- the table ---- */

/* CLIENT_ENDPOINTS if there is no such endpoint. */
static size_t
find(const struct client *c, const char *url, unsigned first_address)
{
	size_t i;

	for (i = 0; i < c->endpoint_count; i++) {
		if (strcmp(c->endpoints[i].url, url) == 0 &&
		    c->endpoints[i].first_address == first_address)
			return i;
	}
	return CLIENT_ENDPOINTS;
}

/* CLIENT_ENDPOINTS if the table is full. */
static size_t
find_or_add(struct client *c, const char *url, unsigned first_address,
	    bool is_given)
{
	const size_t at = find(c, url, first_address);
	struct endpoint *e = &c->endpoints[c->endpoint_count];

	if (at != CLIENT_ENDPOINTS || c->endpoint_count == CLIENT_ENDPOINTS)
		return at;
	*e = (struct endpoint){.first_address = first_address,
			       .is_given = is_given};
	memcpy(e->url, url, strlen(url) + 1);
	return c->endpoint_count++;
}

void
client_add_url(struct client *c, const char *url)
{
	find_or_add(c, url, 0, true);
}

size_t
client_endpoint(struct client *c, const char *url, size_t otherwise)
{
	size_t at = CLIENT_ENDPOINTS;

	if (url_is_valid(url))
		at = c->uses_only_given ? find(c, url, 0)
					: find_or_add(c, url, 0, false);
	return at != CLIENT_ENDPOINTS ? at : otherwise;
}

void
client_add_learned(struct client *c, const char *list)
{
	char url[LIMIT_URL_BYTES];
	struct slice part;

	while (list != nullptr) {
		list = bytes_list_part(list, &part);
		if (snprintf(url, sizeof url, "%.*s", (int)part.len,
			     (const char *)part.data) < (int)sizeof url)
			client_endpoint(c, url, 0);
	}
}

void
client_add_addresses(struct client *c)
{
	const struct endpoint *e = &c->endpoints[c->at];
	const size_t count = outbound_address_count(c->out, e->url);
	unsigned i;

	for (i = 1; i < count; i++)
		find_or_add(c, e->url, i, e->is_given);
}

void
client_resolve_all(struct client *c)
{
	size_t i;

	for (i = 0; i < c->endpoint_count; i++)
		outbound_resolve(c->out, c->endpoints[i].url, false);
}

bool
client_is_at_socket(const struct client *c)
{
	return url_is_path(c->endpoints[c->at].url);
}

void
client_follow_sockets(struct client *c)
{
	struct endpoint *e;

	for (e = c->endpoints; e < c->endpoints + c->endpoint_count; e++) {
		if (c->is_local && url_is_path(e->url))
			socket_dir_follow(e->url + strlen(URL_OF_PATH));
	}
}

/* The path of a unix socket, or an address that may lack its port. */
static bool
read_endpoint(const char *text, size_t len, char url[LIMIT_URL_BYTES])
{
	size_t prefix = strlen(URL_OF_PATH);

	if (len <= prefix || memcmp(text, URL_OF_PATH, prefix) != 0)
		return url_complete(text, len, url) && url_is_valid(url);
	snprintf(url, LIMIT_URL_BYTES, "%.*s", (int)len, text);
	return len - prefix < sizeof((struct sockaddr_un *)0)->sun_path;
}

static bool
is_file(struct slice part)
{
	const size_t len = strlen(CLIENT_FILE "/");

	return part.len >= len && memcmp(part.data, CLIENT_FILE "/", len) == 0;
}

static enum rk_code
add_file(struct client *c, struct slice part, struct rk_error *err)
{
	const size_t skip = strlen(CLIENT_FILE);

	if (c->members_file[0] != '\0' ||
	    part.len - skip >= sizeof c->members_file)
		return error_set(err, RK_USAGE,
				 "only one endpoint may be a file, with up to "
				 "%zu bytes in its path",
				 sizeof c->members_file - 1);
	memcpy(c->members_file, part.data + skip, part.len - skip);
	client_read_members(c);
	return RK_OK;
}

enum rk_code
client_add_given(struct client *c, const char *list, struct rk_error *err)
{
	char url[LIMIT_URL_BYTES];
	struct slice part;
	const char *text;
	bool is_https, is_dir;

	if (list == nullptr || list[0] == '\0')
		list = ENDPOINT_DEFAULT;
	c->uses_only_given =
		strncmp(list, CLIENT_ONLY, strlen(CLIENT_ONLY)) == 0;
	if (c->uses_only_given)
		list += strlen(CLIENT_ONLY);
	while (list != nullptr) {
		list = bytes_list_part(list, &part);
		if (is_file(part)) {
			if (add_file(c, part, err))
				return err->code;
			continue;
		}
		text = (const char *)part.data;
		is_https = part.len >= 8 && memcmp(text, "https://", 8) == 0;
		if (is_https && !c->is_tls) {
			error_set(err, RK_USAGE,
				  "endpoint '%.*s': https needs certificates",
				  (int)part.len, text);
			return error_hint(err, "give --tls=DIR; see "
					       "raft-cert(1)");
		}
		if (is_https) {
			part.len -= 8;
			text += 8;
		}
		if (!read_endpoint(text, part.len, url))
			return error_set(
				err, RK_USAGE,
				"endpoint '%.*s' is not HOST:PORT, "
				"http://HOST:PORT or unix:PATH, with up "
				"to 107 bytes in PATH",
				(int)part.len, text);
		is_dir = url_is_path(url) && url[strlen(url) - 1] == '/';
		if (is_dir && (list == nullptr || c->endpoint_count > 0))
			return error_set(
				err, RK_USAGE,
				"endpoint '%s': a directory of sockets comes "
				"first, and before other endpoints",
				url);
		if (is_dir && url_is_path(list))
			c->is_local = true;
		else if (find_or_add(c, url, 0, true) == CLIENT_ENDPOINTS)
			return error_set(err, RK_USAGE,
					 "more than %d endpoints",
					 CLIENT_ENDPOINTS);
	}
	return RK_OK;
}

/* ---- the way to the leader ---- */

static void
avoid(struct endpoint *e)
{
	e->avoid_ms = e->avoid_ms == 0 ? AVOID_FIRST_MS : 2 * e->avoid_ms;
	if (e->avoid_ms > AVOID_MOST_MS)
		e->avoid_ms = AVOID_MOST_MS;
	e->avoid_until_ms = clock_now_ms() + e->avoid_ms;
}

void
client_note_silence(struct client *c, bool was_silent)
{
	struct endpoint *e = &c->endpoints[c->at];

	if (!was_silent)
		e->avoid_ms = e->avoid_until_ms = 0;
	else if (clock_now_ms() >= e->avoid_until_ms)
		avoid(e);
}

/* Whether to send requests to the leader's own address. Behind a gateway or a
 * tunnel it may never answer. So once it was silent, it must answer a probe
 * first: a write would wait longer, and leave its outcome unknown. */
static bool
may_switch_to(struct client *c, struct endpoint *e)
{
	struct side_call s = {};

	if (e->avoid_ms == 0)
		return true;
	if (clock_now_ms() < e->avoid_until_ms)
		return false;
	side_call_start(
		c, &s,
		(struct outbound_request){
			.method = "GET",
			.url = e->url,
			.path = "/livez",
			.deadline_ms = PROBE_MS + client_patience_ms(c)});
	side_call_await(c, &s);
	if (s.status == 0)
		avoid(e);
	bytes_close(&s.body);
	return s.status != 0;
}

/* Through a relay, the way to the leader is no shorter. A client that left its
 * socket for TLS would be another author. */
bool
client_wants_leader(const struct client *c)
{
	if (outbound_has_relay(c->out) || clock_now_ms() < c->stays_until_ms)
		return false;
	return !c->is_tls ||
	       (!client_is_at_socket(c) && c->call_count >= TLS_CALLS);
}

static void
discover(struct client *c, bool will_follow)
{
	const struct client_request request = {.path = "/v1/status",
					       .once = true};
	uint64_t now_ms = clock_now_ms();
	/* Progress does not extend it: the result of a renewal may be waiting.
	 */
	struct client_deadline deadline = {
		now_ms, now_ms + DISCOVER_MS + client_patience_ms(c), false};
	struct rk_error ignored;
	const char *id, *leader;
	json_t *addresses, *url;
	size_t at;

	c->discover_ms = now_ms + REDISCOVER_MS;
	if (client_call_json(c, &request, &deadline, &ignored) ||
	    json_get_object(c->reply.json, "addresses", &addresses, &ignored))
		return;
	json_object_foreach(addresses, id, url)
	{
		if (json_is_string(url))
			client_endpoint(c, json_string_value(url), 0);
	}
	if (!client_wants_leader(c) ||
	    json_get_text(c->reply.json, "leader_url", &leader, &ignored))
		return;
	/* A follower whose leader is far commits its own clients' entries
	 * sooner than the leader could tell them. */
	if (c->reply.is_same_host && c->reply.is_leader_far)
		c->stays_until_ms = c->discover_ms;
	if (c->reply.is_same_host && (c->reply.is_leader_far || will_follow))
		return;
	at = client_endpoint(c, leader, c->at);
	if (at != c->at && may_switch_to(c, &c->endpoints[at])) {
		/* It would cost the process a descriptor for nothing. */
		outbound_close_idle(c->out, c->endpoints[c->at].url);
		c->at = at;
	}
	/* If the leader is out of reach, do not ask before each append. */
	c->stays_until_ms =
		c->at != at || strcmp(c->endpoints[at].url, leader) != 0
			? c->discover_ms
			: 0;
}

void
client_discover(struct client *c)
{
	discover(c, false);
}

void
client_discover_to_follow(struct client *c)
{
	discover(c, true);
}

void
client_rediscover(struct client *c)
{
	if (c->was_reached && clock_now_ms() >= c->discover_ms)
		client_discover(c);
}

void
client_seek_leader(struct client *c)
{
	if (c->call_count < TLS_CALLS)
		c->call_count = TLS_CALLS;
	if (c->reply.leader != c->reply.node && client_wants_leader(c))
		client_discover(c);
}

void
client_settle(struct rk_client *client)
{
	struct rk_error ignored;
	CLIENT_HELD struct client *c = client_begin(client, &ignored);

	if (c == nullptr)
		return;
	if (c->call_count < TLS_CALLS)
		c->call_count = TLS_CALLS;
	if (c->reply.leader != c->reply.node && client_wants_leader(c))
		client_rediscover(c);
	else if (c->discover_ms == 0)
		c->discover_ms = clock_now_ms() + REDISCOVER_MS;
	else if (clock_now_ms() >= c->discover_ms + SETTLED_MS)
		client_discover(c);
}
