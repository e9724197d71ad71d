/* client_upkeep.c - keep a client's certificate and its list of members up to
 * date. A failure is silent: the call that the user has made does not depend on
 * either, and the members report a certificate that ends soon. */

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/own_file.h"
#include "client/client.h"
#include "tls/renewal.h"
#include "wire/codec_members.h"

#define MEMBERS_BYTES (CLIENT_ENDPOINTS * LIMIT_URL_BYTES)
#define MEMBERS_MS    2000

#define RENEW_MS 2000

/* ---- the members ---- */

/* Append the text of the file, and a NUL. */
static void
read_members(const struct client *c, struct bytes *text)
{
	struct rk_error ignored;

	if (tls_file_read(c->members_file, MEMBERS_BYTES, text, &ignored))
		text->len = 0;
	bytes_append_char(text, '\0');
}

void
client_read_members(struct client *c)
{
	static const char gaps[] = ", \t\r\n";
	struct bytes text = {.data = NULL};
	char url[LIMIT_URL_BYTES];
	const char *p;
	size_t len;

	read_members(c, &text);
	for (p = (const char *)text.data; *p != '\0'; p += len) {
		p += strspn(p, gaps);
		len = strcspn(p, *p == '#' ? "\n" : gaps);
		if (len > 0 && *p != '#' && url_complete(p, len, url) &&
		    url_is_valid(url))
			client_add_url(c, url);
	}
	bytes_close(&text);
}

bool
client_wants_members(const struct client *c)
{
	return c->members_file[0] != '\0' && clock_now_ms() >= c->members_ms;
}

void
client_keep_members(struct client *c, const char *list)
{
	struct bytes old = {.data = NULL}, text = {.data = NULL};
	char url[LIMIT_URL_BYTES];
	struct slice part;

	if (c->members_file[0] == '\0')
		return;
	c->members_ms = clock_now_ms() + MEMBERS_MS;
	while (list != NULL) {
		list = bytes_list_part(list, &part);
		if (url_complete((const char *)part.data, part.len, url) &&
		    url_is_valid(url))
			bytes_printf(&text, "%s\n", url + strlen("http://"));
	}
	read_members(c, &old);
	if (text.len > 0 && (old.len != text.len + 1 ||
			     memcmp(old.data, text.data, text.len) != 0))
		(void)own_file_replace(c->members_file,
				       (struct slice){text.data, text.len});
	bytes_close(&old);
	bytes_close(&text);
}

/* ---- the certificate ---- */

/* Use the files as they are now, from the next request on. Returns whether they
 * have changed. */
static bool
follow_files(struct client *c)
{
	struct trust *next = trust_reread(outbound_trust(c->out));

	if (next != NULL)
		outbound_use_trust(c->out, next);
	return next != NULL;
}

static void
on_renewed(void *user, struct outbound_call *call,
	   const struct outbound_reply *reply)
{
	struct client *c = user;
	struct rk_error ignored;
	json_t *body = NULL;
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
					      NULL};
	struct bytes old = {.data = NULL}, request = {.data = NULL};
	struct bytes body = {.data = NULL};
	json_t *o = NULL;

	if (renewal_begin(outbound_trust(c->out), wait_ms, &old, &request))
		o = json_pack("{s:s%, s:s%}", "cert", old.data, old.len,
			      "request", request.data, request.len);
	if (o != NULL) {
		json_write_steal(&body, o);
		c->is_renewing = true;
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

uint64_t
client_renew(struct client *c, const char *url, unsigned first_address)
{
	uint64_t wait_ms;

	if (!c->is_tls || c->is_cancelled || c->is_renewing || url_is_path(url))
		return CLIENT_NEVER;
	if (clock_now_ms() < c->renew_ms)
		return c->renew_ms;
	/* Another process may have renewed it. */
	if (renewal_is_due(outbound_trust(c->out), &wait_ms) &&
	    (!follow_files(c) ||
	     renewal_is_due(outbound_trust(c->out), &wait_ms)))
		ask_for_certificate(c, url, first_address, wait_ms);
	c->renew_ms = clock_now_ms() + wait_ms;
	return c->renew_ms;
}

void
client_await_renewal(struct client *c)
{
	while (c->is_renewing && !c->is_cancelled)
		client_wait(c, CLIENT_NEVER);
}
