/* client_upkeep.c - keep a client's certificate and its list of members up to
 * date. A failure is silent: the call that the user has made does not depend on
 * either, and the members report a certificate that ends soon. */

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/own_file.h"
#include "client/client.h"
#include "net/tls/renewal.h"
#include "net/wire/codec_members.h"
#include "raftkit_config.h"

#define MEMBERS_BYTES (CLIENT_ENDPOINTS * LIMIT_URL_BYTES)
#define MEMBERS_MS    2000
#define STREAM_MS     5000

#define RENEW_MS 2000

/* ---- the members ---- */

/* Read the file: its text, and its URLs, each with a NUL at the end. */
static void
read_members(const struct client *c, struct bytes *text, struct bytes *urls)
{
	static const char gaps[] = ", \t\r\n", https[] = "https://";
	char url[LIMIT_URL_BYTES];
	struct rk_error ignored;
	const char *p;
	size_t len;

	if (trust_file_read(c->members_file, MEMBERS_BYTES, text, &ignored))
		text->len = 0;
	bytes_append_char(text, '\0');
	for (p = (const char *)text->data; *p != '\0'; p += len) {
		p += strspn(p, gaps);
		if (c->is_tls && strncmp(p, https, strlen(https)) == 0)
			p += strlen(https);
		len = strcspn(p, *p == '#' ? "\n" : gaps);
		if (len > 0 && *p != '#' && url_complete(p, len, url) &&
		    url_is_valid(url))
			bytes_append(urls, url, strlen(url) + 1);
	}
}

static bool
has_url(const struct bytes *urls, const char *url)
{
	return urls->len > 0 &&
	       memmem(urls->data, urls->len, url, strlen(url) + 1) != nullptr;
}

void
client_read_members(struct client *c)
{
	struct bytes text = {}, urls = {};
	size_t at;

	read_members(c, &text, &urls);
	for (at = 0; at < urls.len; at += strlen((char *)urls.data + at) + 1)
		client_add_url(c, (const char *)urls.data + at);
	bytes_close(&text);
	bytes_close(&urls);
}

bool
client_wants_members(const struct client *c)
{
	return c->members_file[0] != '\0' && !c->uses_only_given &&
	       clock_now_ms() >= c->members_ms;
}

static void
add_line(struct bytes *text, const char *url)
{
	bytes_printf(text, "%s\n", url + strlen("http://"));
}

void
client_keep_members(struct client *c, const char *list)
{
	struct bytes old = {}, urls = {};
	struct bytes text = {};
	const char *used = c->endpoints[c->at].url;
	char url[LIMIT_URL_BYTES];
	bool has_used = false;
	struct slice part;

	if (!client_wants_members(c))
		return;
	c->members_ms = clock_now_ms() + MEMBERS_MS;
	read_members(c, &old, &urls);
	while (list != nullptr) {
		list = bytes_list_part(list, &part);
		if (!url_complete((const char *)part.data, part.len, url) ||
		    !url_is_valid(url))
			continue;
		add_line(&text, url);
		client_add_url(c, url);
		has_used |= strcmp(url, used) == 0;
	}
	/* A gateway may be the only way to the members. */
	if (!has_used && has_url(&urls, used))
		add_line(&text, used);
	if (text.len > 0 && (old.len != text.len + 1 ||
			     memcmp(old.data, text.data, text.len) != 0))
		(void)own_file_replace(c->members_file,
				       (struct slice){text.data, text.len});
	bytes_close(&old);
	bytes_close(&urls);
	bytes_close(&text);
}

static void
on_members(void *user, struct outbound_call *call,
	   const struct outbound_reply *reply)
{
	struct client *c = user;
	const char *list =
		reply->outcome == OUTBOUND_OK
			? outbound_reply_header(call, HEADER_CURRENT_MEMBERS)
			: nullptr;

	if (list != nullptr)
		client_keep_members(c, list);
}

uint64_t
client_watch_members(struct client *c)
{
	static const char *const headers[] = {HEADER_WANT_MEMBERS ": 1",
					      nullptr};
	const struct endpoint *e = &c->endpoints[c->at];
	const uint64_t now_ms = clock_now_ms();

	if (c->members_file[0] == '\0' || c->uses_only_given)
		return CLIENT_NEVER;
	if (c->watch_ms != 0 && now_ms >= c->watch_ms)
		outbound_start(c->out,
			       &(struct outbound_request){
				       .method = "GET",
				       .url = e->url,
				       .first_address = e->first_address,
				       .path = "/v1/leader",
				       .headers = headers,
				       .max_reply_bytes = LIMIT_JSON_BYTES,
				       .deadline_ms = MEMBERS_MS,
				       .user = c,
				       .done = on_members});
	if (now_ms >= c->watch_ms)
		c->watch_ms = now_ms + STREAM_MS;
	return c->watch_ms;
}

/* ---- the certificate ---- */

/* Use the files as they are now, from the next request on. Returns whether they
 * have changed. */
static bool
follow_files(struct client *c)
{
	struct trust *next = trust_reread(outbound_trust(c->out));

	if (next != nullptr)
		outbound_use_trust(c->out, next);
	return next != nullptr;
}

static void
on_renewed(void *user, struct outbound_call *call,
	   const struct outbound_reply *reply)
{
	struct client *c = user;
	struct rk_error ignored;
	json_t *body = nullptr;
	const char *cert;

	(void)call;
	c->is_renewing = false;
	if (reply->outcome == OUTBOUND_OK && reply->status == 200 &&
	    json_read(reply->body, LIMIT_JSON_BYTES, &body, &ignored) ==
		    RK_OK &&
	    json_get_text(body, "cert", &cert, &ignored) == RK_OK &&
	    renewal_store(outbound_trust(c->out),
			  (struct slice){(const uint8_t *)cert, strlen(cert)}))
		follow_files(c);
	json_decref(body);
}

static void
ask_for_certificate(struct client *c, const char *url, unsigned first_address,
		    uint64_t wait_ms)
{
	static const char *const headers[] = {"Content-Type: application/json",
					      nullptr};
	struct bytes old = {}, request = {};
	struct bytes body = {};
	json_t *o = nullptr;

	if (renewal_begin(outbound_trust(c->out), wait_ms, &old, &request))
		o = json_pack("{s:o, s:s%}", "cert",
			      json_text_n(old.data, old.len), "request",
			      request.data, request.len);
	if (o != nullptr) {
		json_write_steal(&body, o);
		c->is_renewing = c->awaits_renewal = true;
		outbound_start(c->out,
			       &(struct outbound_request){
				       .method = "POST",
				       .url = url,
				       .first_address = first_address,
				       .path = "/v1/renewal",
				       .headers = headers,
				       .head = {body.data, body.len},
				       .max_reply_bytes = LIMIT_JSON_BYTES,
				       .deadline_ms = RENEW_MS,
				       .user = c,
				       .done = on_renewed});
	}
	bytes_close(&old);
	bytes_close(&request);
	bytes_close(&body);
}

/* Like renewal_is_due(), but another process may have renewed the file. */
static bool
needs_renewal(struct client *c, uint64_t *wait_ms)
{
	return renewal_is_due(outbound_trust(c->out), wait_ms) &&
	       (!follow_files(c) ||
		renewal_is_due(outbound_trust(c->out), wait_ms));
}

uint64_t
client_renew(struct client *c, const char *url, unsigned first_address)
{
	uint64_t wait_ms;

	if (!c->is_tls || c->is_cancelled || c->is_renewing || url_is_path(url))
		return CLIENT_NEVER;
	if (clock_now_ms() < c->renew_ms)
		return c->renew_ms;
	if (needs_renewal(c, &wait_ms))
		ask_for_certificate(c, url, first_address, wait_ms);
	c->renew_ms = clock_now_ms() + wait_ms;
	return c->renew_ms;
}

void
client_await_renewal(struct client *c, uint64_t until_ms)
{
	while (c->awaits_renewal && c->is_renewing && !c->is_cancelled &&
	       clock_now_ms() < until_ms)
		client_wait(c, until_ms);
	c->awaits_renewal = false;
}

/* ---- without other calls ---- */

void
client_keep_up(struct client *c, const struct client_deadline *deadline)
{
	const struct client_request request = {.path = "/v1/leader"};
	const uint64_t now_ms = clock_now_ms();
	struct client_deadline soon = {now_ms, now_ms + RENEW_MS, false};
	struct rk_error ignored;
	uint64_t wait_ms;
	bool is_due = false;

	if (c->is_tls && now_ms >= c->renew_ms) {
		is_due = renewal_is_due(outbound_trust(c->out), &wait_ms);
		c->renew_ms = is_due ? 0 : now_ms + wait_ms;
	}
	if (soon.end_ms > deadline->end_ms)
		soon.end_ms = deadline->end_ms;
	if ((is_due || client_wants_members(c)) && now_ms < soon.end_ms)
		(void)(client_call(c, &request, &soon, &ignored) == RK_OK);
}

void
rk_client_renew_certificate(struct rk_client *client)
{
	const struct client_request request = {.path = "/v1/leader"};
	const uint64_t now_ms = clock_now_ms();
	struct client_deadline soon = {now_ms, now_ms + RENEW_MS, false};
	struct rk_error ignored;
	CLIENT_HELD struct client *c = client_begin(client, &ignored);
	uint64_t wait_ms;

	if (c == nullptr || !c->is_tls || now_ms < c->renew_ms)
		return;
	if (needs_renewal(c, &wait_ms)) {
		/* This finds a member that is up, and begins the renewal. */
		(void)(client_call(c, &request, &soon, &ignored) == RK_OK);
		/* No later call may come that would read the reply. */
		c->awaits_renewal = true;
		client_await_renewal(c, clock_now_ms() + RENEW_MS);
	}
	c->renew_ms = clock_now_ms() + wait_ms;
}
