/* talk.c - a client and a server with certificates, in one thread. */

#include "unit.h"

#include "talk.h"

#include <stdio.h>
#include <string.h>

#define MOST_BYTES (6U << 20)

/* Who may ask for what: the path says it. */
static enum who_scope
scope_of(void *context, enum inbound_method method, const char *path)
{
	enum who_scope scope;

	(void)context;
	(void)method;
	if (strcmp(path, "/member") == 0)
		return SCOPE_MEMBER;
	return who_scope_read(path + 1, &scope) ? scope : SCOPE_NONE;
}

void
talk_serve(struct talk *t, struct trust *trust)
{
	t->http.settings.trust = trust;
	http_open(&t->http);
	trust_unref(trust);
	snprintf(t->url, sizeof t->url, "http://127.0.0.1:%u",
		 (unsigned)inbound_port(t->http.in));
}

void
talk_begin(struct talk *t, enum inbound_clear_text clear_text)
{
	*t = (struct talk){};
	certs_make(&t->certs);
	http_init(&t->http);
	t->http.settings.clear_text = clear_text;
	t->http.scope = scope_of;
	talk_serve(t, certs_trust(&t->certs, ""));
}

void
talk_end(struct talk *t)
{
	outbound_close(t->out);
	http_close(&t->http);
	bytes_close(&t->body);
	certs_remove(&t->certs);
}

void
talk_be(struct talk *t, const char *name)
{
	struct tls_files files;
	struct rk_error err;

	outbound_close(t->out);
	assert_int_equal(outbound_open(&t->out, &err), RK_OK);
	if (name == nullptr)
		return;
	files = certs_files(&t->certs, name);
	outbound_use_tls(t->out, &files, false);
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct talk *t = user;

	(void)call;
	t->reply = *reply;
	t->body.len = 0;
	bytes_append(&t->body, reply->body.data, reply->body.len);
	bytes_append_char(&t->body, '\0');
	snprintf(t->why, sizeof t->why, "%s",
		 reply->why != nullptr ? reply->why : "");
	t->done = true;
	t->ended++;
	t->good += reply->outcome == OUTBOUND_OK && reply->status == 200;
	t->late += strcmp(t->why, OUTBOUND_CONNECT_LATE) == 0;
}

void
talk_start(struct talk *t, const char *path, struct slice body, bool is_peer)
{
	const struct outbound_request request = {.method = body.len > 0 ? "POST"
									: "GET",
						 .url = t->url,
						 .path = path,
						 .headers = t->headers,
						 .head = body,
						 .is_peer = is_peer,
						 .deadline_ms = 60000,
						 .max_reply_bytes = MOST_BYTES,
						 .user = t,
						 .done = on_done};

	outbound_start(t->out, &request);
}

void
talk_await(struct talk *t)
{
	t->done = false;
	while (!t->done) {
		http_step(&t->http, nullptr);
		outbound_run(t->out);
		t->steps++;
	}
}

int
talk_ask_with(struct talk *t, const char *path, struct slice body, bool is_peer)
{
	talk_start(t, path, body, is_peer);
	talk_await(t);
	return t->reply.outcome == OUTBOUND_OK ? t->reply.status : 0;
}

int
talk_ask(struct talk *t, const char *path)
{
	return talk_ask_with(t, path, (struct slice){nullptr, 0}, false);
}

bool
talk_says(const struct talk *t, const char *text)
{
	return strstr((const char *)t->body.data, text) != nullptr;
}
