/* door.c - inbound.h without a network: requests come as text. */

#include "door.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "fuzz.h"
#include "member/api/api.h"
#include "member/node/node.h"
#include "member/server/server.h"

#define PAIRS_MOST 16

/* Names and values, of parameters or of headers. */
struct pairs {
	const char *names[PAIRS_MOST];
	const char *values[PAIRS_MOST];
	size_t count;
};

struct inbound_request {
	struct inbound *in;
	struct inbound_request *next;
	enum inbound_method method;
	char *head; /* What is pointed to below. */
	char *url;
	char *path;
	struct inbound_route route;
	struct pairs query;
	struct pairs headers;
	char *body;
	size_t body_len;
};

struct inbound_stream {
	struct inbound_stream *next;
	struct inbound_request *request;
	void *user;
	bool (*more)(void *user, struct bytes *out);
	void (*closed)(void *user);
};

struct inbound {
	struct node *node;
	struct inbound_request *open;
	struct inbound_stream *streams;
	unsigned knocks;
};

struct inbound *
door_open(void *node)
{
	struct inbound *in = mem_alloc(1, sizeof *in);

	in->node = node;
	return in;
}

static void
request_free(struct inbound_request *r)
{
	struct inbound_request **at = &r->in->open;

	while (*at != r)
		at = &(*at)->next;
	*at = r->next;
	mem_free(r->head);
	mem_free(r->url);
	mem_free(r->body);
	mem_free(r);
}

static void
stream_end(struct inbound_stream *s)
{
	struct inbound_stream **at = &s->request->in->streams;

	while (*at != s)
		at = &(*at)->next;
	*at = s->next;
	s->closed(s->user);
	request_free(s->request);
	mem_free(s);
}

void
inbound_close(struct inbound *in)
{
	if (in == nullptr)
		return;
	while (in->streams != nullptr)
		stream_end(in->streams);
	while (in->open != nullptr)
		request_free(in->open);
	mem_free(in);
}

/* ---- a request's text ---- */

static int
hex_digit(char c)
{
	static const char digits[] = "0123456789abcdef0123456789ABCDEF";
	const char *at = c != '\0' ? strchr(digits, c) : nullptr;

	return at != nullptr ? (int)((at - digits) % 16) : -1;
}

/* Percent-decode in place. False for a NUL, which the gate refuses. */
static bool
decode(char *text)
{
	char *to = text;

	for (; *text != '\0'; text++) {
		if (text[0] == '%' && hex_digit(text[1]) >= 0 &&
		    hex_digit(text[2]) >= 0) {
			*to = (char)(hex_digit(text[1]) * 16 +
				     hex_digit(text[2]));
			if (*to++ == '\0')
				return false;
			text += 2;
		} else {
			*to++ = *text;
		}
	}
	*to = '\0';
	return true;
}

static bool
parse_query(char *at, struct pairs *p)
{
	char *value;
	char *end;

	for (; at != nullptr && *at != '\0' && p->count < PAIRS_MOST;
	     at = end) {
		end = strchr(at, '&');
		if (end != nullptr)
			*end++ = '\0';
		value = strchr(at, '=');
		if (value != nullptr)
			*value++ = '\0';
		else
			value = at + strlen(at);
		if (!decode(at) || !decode(value))
			return false;
		p->names[p->count] = at;
		p->values[p->count++] = value;
	}
	return true;
}

/* Lines up to an empty one. */
static void
parse_headers(char *line, struct pairs *p)
{
	char *colon;
	char *end;

	for (; line != nullptr && p->count < PAIRS_MOST; line = end) {
		end = strchr(line, '\n');
		if (end != nullptr)
			*end++ = '\0';
		colon = strstr(line, ": ");
		if (colon == nullptr)
			continue;
		*colon = '\0';
		p->names[p->count] = line;
		p->values[p->count++] = colon + 2;
	}
}

static bool
parse_method(const char *text, enum inbound_method *method)
{
	static const char *const names[] = {"GET",    "HEAD", "POST",  "PUT",
					    "DELETE", "LOCK", "UNLOCK"};
	size_t i;

	for (i = 0; i < LEN(names); i++) {
		if (strcmp(text, names[i]) == 0) {
			*method = (enum inbound_method)i;
			return true;
		}
	}
	return false;
}

/* False if it would not have come through the gate. */
static bool
parse(struct inbound_request *r)
{
	char *headers = strchr(r->head, '\n');
	char *target = strchr(r->head, ' ');
	char *query;

	if (target == nullptr || headers == nullptr || headers < target)
		return false;
	*target++ = '\0';
	*headers++ = '\0';
	if (target[0] != '/' || strlen(target) > 1000 ||
	    !parse_method(r->head, &r->method))
		return false;
	r->url = mem_strdup(target);
	query = strchr(target, '?');
	if (query != nullptr)
		*query++ = '\0';
	r->path = target;
	parse_headers(headers, &r->headers);
	if (!decode(r->path) || !parse_query(query, &r->query))
		return false;
	r->route = api_route(r->in->node, r->method, r->path);
	return r->body_len <= r->route.body_limit;
}

void
door_knock(struct inbound *in, struct slice text)
{
	struct inbound_request *r = mem_alloc(1, sizeof *r);
	const uint8_t *end = memmem(text.data, text.len, "\n\n", 2);
	size_t head_len =
		end != nullptr ? (size_t)(end - text.data) + 1 : text.len;
	struct bytes body = {};

	r->in = in;
	r->next = in->open;
	in->open = r;
	r->head = fuzz_text((struct slice){text.data, head_len});
	if (end != nullptr)
		fuzz_put_right(&body, (struct slice){end + 2,
						     text.len - head_len - 1});
	r->body = mem_dup(body.data, body.len); /* Exactly so long. */
	r->body_len = body.len;
	bytes_close(&body);
	if (!parse(r)) {
		request_free(r);
		return;
	}
	in->knocks++;
	api_handle(in->node, r);
}

/* ---- inbound.h ---- */

uint16_t
inbound_port(const struct inbound *in)
{
	(void)in;
	return 7400;
}

void
inbound_run(struct inbound *in)
{
	struct bytes out = {};
	struct inbound_stream *next;
	struct inbound_stream *s;
	bool more;

	for (s = in->streams; s != nullptr; s = next) {
		next = s->next;
		out.len = 0;
		more = s->more(s->user, &out);
		if (!more)
			stream_end(s);
	}
	bytes_close(&out);
}

/* Replies leave at once. */
void
inbound_pace(struct inbound *in)
{
	(void)in;
}

struct inbound_counts
inbound_counts(const struct inbound *in)
{
	return (struct inbound_counts){.requests = in->knocks};
}

enum inbound_method
inbound_method(const struct inbound_request *r)
{
	return r->method;
}

const void *
inbound_route(const struct inbound_request *r)
{
	return r->route.user;
}

const char *
inbound_path(const struct inbound_request *r)
{
	return r->path;
}

const char *
inbound_url(const struct inbound_request *r)
{
	return r->url;
}

const char *
inbound_query(const struct inbound_request *r, const char *name)
{
	size_t i;

	for (i = 0; i < r->query.count; i++) {
		if (strcmp(r->query.names[i], name) == 0)
			return r->query.values[i];
	}
	return nullptr;
}

const char *
inbound_query_next(const struct inbound_request *r, const char *last,
		   const char **value)
{
	size_t i = 0;

	while (last != nullptr && r->query.names[i++] != last)
		continue;
	if (i == r->query.count)
		return nullptr;
	*value = r->query.values[i];
	return r->query.names[i];
}

void
inbound_query_all(const struct inbound_request *r, const char *name,
		  struct bytes *values)
{
	size_t i;

	for (i = 0; i < r->query.count; i++) {
		if (strcmp(r->query.names[i], name) == 0) {
			bytes_append_text(values, r->query.values[i]);
			bytes_append_char(values, '\n');
		}
	}
}

const char *
inbound_header(const struct inbound_request *r, const char *name)
{
	size_t i;

	for (i = 0; i < r->headers.count; i++) {
		if (strcasecmp(r->headers.names[i], name) == 0)
			return r->headers.values[i];
	}
	return nullptr;
}

struct slice
inbound_body(const struct inbound_request *r)
{
	return (struct slice){(const uint8_t *)r->body, r->body_len};
}

/* No body is dropped. */
bool
inbound_has_stray_body(const struct inbound_request *)
{
	return false;
}

/* Memory is not limited. */
bool
inbound_charge(struct inbound_request *r, size_t bytes)
{
	(void)r;
	(void)bytes;
	return true;
}

void
inbound_stream_on_small(struct inbound_stream *stream,
			bool (*is_small)(const void *user))
{
	(void)stream;
	(void)is_small;
}

bool
inbound_stream_charge(struct inbound_stream *stream, size_t bytes)
{
	(void)stream;
	(void)bytes;
	return true;
}

void
inbound_take_body(struct inbound_request *r, struct bytes *to)
{
	*to = (struct bytes){(uint8_t *)r->body, r->body_len, r->body_len};
	r->body = nullptr;
	r->body_len = 0;
}

bool
inbound_is_gone(const struct inbound_request *r)
{
	(void)r;
	return false;
}

bool
inbound_has_left(const struct inbound_request *r)
{
	(void)r;
	return false;
}

enum who_scope
inbound_scope(const struct inbound_request *r)
{
	(void)r;
	return SCOPE_MEMBER;
}

bool
inbound_client(const struct inbound_request *r, struct who *who)
{
	*who = (struct who){.scope = inbound_scope(r)};
	return false;
}

const char *
inbound_certified(const struct inbound_request *r, struct validity *validity)
{
	(void)r;
	(void)validity;
	return nullptr;
}

enum who_scope
inbound_user_scope(const struct inbound_request *r)
{
	(void)r;
	return SCOPE_NONE;
}

bool
inbound_is_from_member(const struct inbound_request *r)
{
	return inbound_member(r) != 0;
}

rk_id
inbound_member(const struct inbound_request *r)
{
	(void)r;
	return 0;
}

/* No client here is a browser. */
bool
inbound_deny_page(struct inbound_request *r, const char *why)
{
	(void)r;
	(void)why;
	return false;
}

bool
inbound_is_encrypted(const struct inbound_request *r)
{
	(void)r;
	return false;
}

bool
inbound_is_from_this_host(const struct inbound_request *)
{
	return false;
}

void
inbound_send_interim(struct inbound_request *)
{
}

bool
inbound_speaks_for(const struct inbound_request *r, rk_id member)
{
	(void)r;
	(void)member;
	return true;
}

void
inbound_set_trust(struct inbound *in, struct trust *trust)
{
	(void)in;
	(void)trust;
}

void
inbound_mark(struct inbound_request *r, uint64_t mark)
{
	(void)r;
	assert(mark != 0);
}

void
inbound_add_header(struct inbound_request *r, const char *name,
		   const char *value)
{
	(void)r;
	assert(strpbrk(name, "\r\n:") == nullptr);
	assert(strpbrk(value, "\r\n") == nullptr);
}

void
inbound_add_number(struct inbound_request *r, const char *name, uint64_t value)
{
	(void)value;
	inbound_add_header(r, name, "");
}

void
inbound_add_lines(struct inbound_request *r, const struct bytes *lines)
{
	(void)r;
	assert(lines->len > 2);
	assert(memcmp(lines->data + lines->len - 2, "\r\n", 2) == 0);
}

void
inbound_reply(struct inbound_request *r, int status, const char *type,
	      struct bytes *body)
{
	assert(status >= 200 && status < 600);
	if (type != nullptr && strstr(type, "json") != nullptr && body->len > 0)
		assert(bytes_is_utf8(body->data, body->len));
	api_answered(r->in->node, r, status);
	bytes_close(body);
	request_free(r);
}

void
inbound_stream_allow_pause(struct inbound_stream *stream, uint64_t ms)
{
	(void)stream;
	(void)ms;
}

void
inbound_report_progress(struct inbound_request *r)
{
	(void)r;
}

void
inbound_set_length(struct inbound_request *r, uint64_t bytes)
{
	(void)r;
	(void)bytes;
}

struct inbound_stream *
inbound_stream(struct inbound_request *r, int status, const char *type,
	       void *user, bool (*next)(void *user, struct bytes *out),
	       void (*closed)(void *user))
{
	struct inbound_stream *s = mem_alloc(1, sizeof *s);

	(void)type;
	assert(status >= 200 && status < 400);
	*s = (struct inbound_stream){r->in->streams, r, user, next, closed};
	r->in->streams = s;
	return s;
}

void
inbound_wake(struct inbound_stream *stream)
{
	(void)stream; /* All are pulled each time. */
}

bool
inbound_stream_has_left(const struct inbound_stream *stream)
{
	(void)stream;
	return false;
}

void
inbound_stream_fail(struct inbound_stream *stream)
{
	(void)stream;
}

/* This door has no port that another host could reach. */
enum rk_code
listen_is_public(const struct node *n, const struct rk_member *member,
		 const char *listed, bool *is_reachable, struct rk_error *err)
{
	(void)n;
	(void)member;
	(void)listed;
	(void)err;
	*is_reachable = false;
	return RK_OK;
}
