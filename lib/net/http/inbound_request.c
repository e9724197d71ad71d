/* inbound_request.c - a request, from its head until handle() has it; and its
 * parts. */

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/mem.h"
#include "net/http/inbound_parts.h"

/* The memory of a body grows by this factor, up to its Content-Length. So a
 * client does not get much memory for only announcing a large body. */
#define BODY_GROWTH 16

/* If a request may have no body, this much of one is read and ignored, because
 * the client must have sent it before it reads the answer with the error. */
#define DROPPED_BYTES LIMIT_CLIENT_BODY_BYTES

/* No body takes this long on a local network. */
#define SLOW_BODY_MS 50

/* If so many slow bodies begin and none ends, they are no progress. */
#define SLOW_BODIES_MAX 8

#define PEER_PREFIX "/v1/peer/"

static const char *const method_name[] = {
	[INBOUND_GET] = "GET",       [INBOUND_HEAD] = "HEAD",
	[INBOUND_POST] = "POST",     [INBOUND_PUT] = "PUT",
	[INBOUND_DELETE] = "DELETE", [INBOUND_LOCK] = "LOCK",
	[INBOUND_UNLOCK] = "UNLOCK",
};
static_assert(LEN(method_name) == INBOUND_UNLOCK + 1, "name every method");

/* ---- its memory ---- */

static char *
put_text(char *to, struct slice text)
{
	memcpy(to, text.data, text.len);
	to[text.len] = '\0';
	return to + text.len + 1;
}

/* Write the arguments of `a=1&b`. Empty ones are left out. All of `=1` counts
 * as a name, because an empty name would end the list. */
static char *
put_arguments(char *to, const char *query)
{
	size_t len, name_len, skip;

	for (; *query != '\0'; query += len + (query[len] == '&')) {
		len = strcspn(query, "&");
		name_len = *query == '=' ? len : strcspn(query, "=&");
		skip = name_len + (name_len < len);
		if (name_len == 0)
			continue;
		to = head_decode(
			to, (struct slice){(const uint8_t *)query, name_len},
			true);
		to = head_decode(to,
				 (struct slice){(const uint8_t *)query + skip,
						len - skip},
				 true);
	}
	*to = '\0';
	return to + 1;
}

/* Write the field `i`. A list of entity tags may continue in further fields
 * (RFC 9110, 5.3), and a condition must not be lost: so these are joined. */
static char *
put_field(char *to, const struct head *h, size_t i)
{
	const struct head_field *f = &h->fields[i];
	const char *name = (f->name.data[0] | 0x20) != 'i'     ? nullptr
			   : head_word_is(f->name, "If-Match") ? "If-Match"
			   : head_word_is(f->name, "If-None-Match")
				   ? "If-None-Match"
				   : nullptr;
	struct slice first;

	if (name != nullptr && head_find(h, name, &first) > 1 &&
	    first.data != f->value.data)
		return to;
	to = put_text(put_text(to, f->name), f->value);
	while (name != nullptr && ++i < h->field_count) {
		if (!head_word_is(h->fields[i].name, name))
			continue;
		to[-1] = ',';
		to = put_text(to, h->fields[i].value);
	}
	return to;
}

static uint64_t
length_bit(size_t len)
{
	return UINT64_C(1) << len % 64;
}

/* Make the link's request, with a copy of the head's contents. After a host,
 * an empty path stands for `/` (RFC 9110, 4.2.3). */
static struct inbound_request *
request_new(struct link *l, const struct head *h, struct slice url,
	    bool has_host)
{
	/* The URL and the fields are no longer than the head. The arguments are
	 * at most 1.5 times as long as the URL: `a&` becomes three bytes. */
	struct inbound_request *r =
		mem_resize(nullptr, sizeof *r + h->len + 2 * url.len + 8, 1);
	const char *query;
	char *to;
	size_t i;

	*r = (struct inbound_request){.link = l, .is_old = h->is_old};
	r->url = to = r->text;
	if (has_host && (url.len == 0 || url.data[0] == '?'))
		*to++ = '/';
	r->path = to = put_text(to, url);
	url = (struct slice){(const uint8_t *)r->url, strcspn(r->url, "?")};
	query = r->url + url.len;
	r->arguments = to = head_decode(to, url, false);
	r->fields = to = put_arguments(to, query + (*query == '?'));
	for (i = 0; i < h->field_count; i++) {
		to = put_field(to, h, i);
		r->name_lengths |= length_bit(h->fields[i].name.len);
	}
	*to = '\0';
	l->request = r;
	return r;
}

void
request_free(struct link *l)
{
	bytes_close(&l->request->body);
	conn_pool_reclaim(&l->in->pool, &l->request->headers);
	mem_free(l->request);
	l->request = nullptr;
}

/* Whether a browser asks for the status page of a member with certificates. */
static bool
is_for_page(const struct inbound_request *r)
{
	const char *accept = inbound_header(r, "Accept");

	return r->link->in->trust != nullptr && strcmp(r->path, "/") == 0 &&
	       accept != nullptr && strstr(accept, "text/html") != nullptr;
}

/* Whether a browser that wants the status page is to ask its user for a token.
 * It does not unasked, as its dialog would hide the explanation. */
static bool
is_for_login(const struct inbound_request *r)
{
	return is_for_page(r) && r->link->conn.tls != nullptr &&
	       inbound_switch(r, "login");
}

/* Tell the user of a browser how to get access. `why` quotes only names, which
 * have no characters that HTML must escape. */
static void
write_help_page(struct bytes *out, const struct link *l, const char *why)
{
	const struct inbound *in = l->in;

	bytes_printf(out,
		     "<!DOCTYPE html>\n<title>raftkit: access denied</title>\n"
		     "<meta name=viewport content=\"width=device-width\">\n"
		     "<meta name=color-scheme content=\"light dark\">\n"
		     "<h1>Access denied</h1>\n"
		     "<p>The member says: <span id=why>%s</span>.\n"
		     "There are three ways to see its status page.\n"
		     "<h2>With ssh</h2>\n<p>Forward a port to its host:\n",
		     why);
	if (in->settings.clear_text == CLEAR_TEXT_NONE)
		bytes_printf(out,
			     "<pre>ssh -L %u:SOCKET HOST</pre>\n"
			     "<p>SOCKET is /run/raftkit/ID.sock, or the path "
			     "that the member has in --listen=unix:SOCKET.\n",
			     in->port);
	else
		bytes_printf(out,
			     "<pre>ssh -L %u:localhost:%u HOST</pre>\n"
			     "<p>The member must listen on 0.0.0.0 or "
			     "127.0.0.1 for this. Log in as root, or as a user "
			     "in the group raftkit.\n",
			     in->port, in->port);
	bytes_printf(out,
		     "Then open http://localhost:%u/.\n"
		     "<h2>With a token</h2>\n<p>On the member's host, type:\n"
		     "<pre>raft-cert token --scope=read DIR NAME</pre>\n"
		     "<p>DIR is the member's --tls.\n"
		     "Then %s with any name, and the token as the password.\n"
		     "<h2>With a certificate</h2>\n"
		     "<p>Import ca.pem and a client certificate into this "
		     "browser, and use https: see raft-cert(1).\n",
		     in->port,
		     l->conn.tls != nullptr
			     ? "<a href=\"?login\">log in</a>"
			     : "open this address with https:// and log in");
}

static void
reply_refusal(struct inbound_request *r, enum problem_kind kind,
	      const char *why)
{
	const struct link *const l = r->link;
	const char *type = "application/problem+json";
	struct bytes body = {};

	if (problem_code(kind) == RK_DENIED && is_for_login(r)) {
		kind = PROBLEM_UNAUTHORIZED;
		inbound_add_header(r, "WWW-Authenticate",
				   "Basic realm=\"raftkit\"");
	}
	if (kind == PROBLEM_UNAUTHORIZED)
		inbound_add_header(r, "WWW-Authenticate",
				   "Bearer realm=\"raftkit\"");
	if (problem_code(kind) == RK_DENIED && is_for_page(r)) {
		type = "text/html; charset=utf-8";
		write_help_page(&body, l, why);
	} else {
		problem_encode(&body, kind, why, nullptr, l->hint);
	}
	inbound_reply(r, problem_status(kind), type, &body);
}

bool
inbound_deny_page(struct inbound_request *r, const char *why)
{
	if (r->link == nullptr || !is_for_page(r))
		return false;
	reply_refusal(r, PROBLEM_FORBIDDEN, why);
	return true;
}

void
request_refuse(struct link *l, enum problem_kind kind, const char *why)
{
	static const struct head none = {};
	const struct inbound_settings *s = &l->in->settings;
	char allow[INBOUND_ALLOW_BYTES] = INBOUND_METHODS;
	struct inbound_request *r = l->request;

	if (r == nullptr)
		r = request_new(l, &none,
				(struct slice){(const uint8_t *)"", 0}, false);
	l->in->counts.refused++;
	/* Members that migrate to TLS try clear text first. */
	if (kind != PROBLEM_SHUTTING_DOWN && kind != PROBLEM_TLS_REQUIRED)
		inbound_warn(l->in, "request refused", why);
	if (kind == PROBLEM_METHOD && s->allow != nullptr)
		s->allow(s->context, r->path, allow, sizeof allow);
	if (kind == PROBLEM_METHOD)
		inbound_add_header(r, "Allow", allow);
	if (kind == PROBLEM_BUSY)
		inbound_add_header(r, "Retry-After", "1");
	/* The start of the next request is unknown. */
	l->is_last = l->lingers = true;
	reply_refusal(r, kind, why);
}

/* ---- the head ---- */

static bool
find_method(struct slice name, enum inbound_method *method)
{
	size_t i;

	for (i = 0; i < LEN(method_name); i++) {
		if (name.len == strlen(method_name[i]) &&
		    memcmp(name.data, method_name[i], name.len) == 0) {
			*method = (enum inbound_method)i;
			return true;
		}
	}
	return false;
}

/* HAProxy checks a server with OPTIONS. So a route that is open to everybody
 * takes that for GET. */
static bool
accept_options(struct inbound_request *r, struct slice method)
{
	const struct inbound_settings *s = &r->link->in->settings;
	char allow[INBOUND_ALLOW_BYTES] = INBOUND_METHODS;

	if (method.len != strlen("OPTIONS") ||
	    memcmp(method.data, "OPTIONS", method.len) != 0 ||
	    s->route(s->context, INBOUND_GET, r->path).scope != SCOPE_NONE)
		return false;
	if (s->allow != nullptr)
		s->allow(s->context, r->path, allow, sizeof allow);
	if (strstr(allow, method_name[INBOUND_GET]) == nullptr)
		return false;
	inbound_add_header(r, "Allow", allow);
	r->method = INBOUND_GET;
	return true;
}

static bool
is_of_peer(const struct inbound_request *r)
{
	return strncmp(r->path, PEER_PREFIX, strlen(PEER_PREFIX)) == 0;
}

static const char *
explain_clear_text(const struct link *l)
{
	struct inbound *in = l->in;
	const bool has_socket = l->is_loopback && in->for_users != nullptr &&
				!is_for_page(l->request);
	char word[128] = "";

	if (has_socket)
		rk_shell_word(in->for_users->path, word, sizeof word);
	snprintf(in->refusal, sizeof in->refusal,
		 "only encrypted requests are answered here%s: use https, or "
		 "--tls=DIR%s%s",
		 l->is_loopback ? " (require-tls)" : "",
		 has_socket ? "; or -e unix:" : "", word);
	return in->refusal;
}

/* Make the request, and check all that can be known before its body comes. */
static struct head_fault
accept_head(struct link *l, const struct head *h)
{
	const struct inbound_settings *s = &l->in->settings;
	struct slice host;
	const struct slice url = head_split_target(h->target, &host);
	struct inbound_request *r =
		request_new(l, h, url, host.data != nullptr);
	const char *why = head_check_path(
		(struct slice){(const uint8_t *)r->url, strlen(r->url)});
	const bool has_method = find_method(h->method, &r->method);
	const struct head_fault fault = access_hosts_check(r, h, host);
	size_t max;

	if (l->conn.tls == nullptr && l->who->scope == SCOPE_NONE &&
	    !l->is_user)
		return (struct head_fault){PROBLEM_TLS_REQUIRED,
					   explain_clear_text(l)};
	if (fault.why != nullptr)
		return fault;
	if (!has_method && !accept_options(r, h->method))
		return (struct head_fault){PROBLEM_METHOD, "unknown method"};
	if (why == nullptr)
		why = head_body_init(&r->framing, h);
	if (why == nullptr && is_of_peer(r) && r->method == INBOUND_POST &&
	    inbound_header(r, "Content-Length") == nullptr)
		why = "Content-Length is missing";
	/* The part would replace the whole value (RFC 9110, 14.5). */
	if (why == nullptr &&
	    (r->method == INBOUND_PUT || r->method == INBOUND_POST) &&
	    inbound_header(r, "Content-Range") != nullptr)
		why = "Content-Range is not supported: send the whole value";
	if (why != nullptr)
		return (struct head_fault){PROBLEM_BAD_REQUEST, why};
	r->route = s->route(s->context, r->method, r->path);
	max = r->route.body_limit;
	r->drops_body = max == 0;
	if (!head_body_limit(&r->framing, r->drops_body ? DROPPED_BYTES : max))
		return (struct head_fault){PROBLEM_TOO_LARGE,
					   HEAD_BODY_TOO_LARGE};
	return access_check(r);
}

static void
await_body(struct link *l, const struct head *h)
{
	link_set_deadline(l, l->in->settings.body_deadline_ms);
	if (h->is_old || !head_lists(h, "Expect", "100-continue"))
		return;
	bytes_append_text(conn_output(&l->conn),
			  "HTTP/1.1 100 Continue\r\n\r\n");
	conn_commit(&l->conn);
}

bool
request_read_head(struct link *l)
{
	struct head_fault fault = {};
	struct head *h = &l->in->head; /* Too large to zero for each call. */

	conn_consume(&l->conn, head_empty_lines(conn_input(&l->conn)));
	if (conn_input(&l->conn).len == 0)
		return false;
	switch (head_read(conn_input(&l->conn), h, &fault)) {
	case HEAD_SHORT:
		if (l->is_idle)
			link_set_deadline(l,
					  l->in->settings.header_deadline_ms);
		l->is_idle = false;
		return false;
	case HEAD_FOREIGN:
		link_linger(l);
		return true;
	case HEAD_BAD:
		break;
	case HEAD_WHOLE:
		fault = accept_head(l, h);
		break;
	}
	if (fault.why != nullptr) {
		request_refuse(l, fault.kind, fault.why);
		return true;
	}
	l->is_member |= is_of_peer(l->request) &&
			inbound_scope(l->request) == SCOPE_MEMBER;
	l->is_last = head_lists(h, "Connection", "close") ||
		     (h->is_old && !head_lists(h, "Connection", "keep-alive"));
	link_become(l, LINK_BODY);
	if (l->request->framing.stage != BODY_DONE)
		await_body(l, h);
	conn_consume(&l->conn, h->len);
	return true;
}

/* ---- the body ---- */

static void
append_body(struct inbound_request *r, struct slice data)
{
	const size_t need = r->body.len + data.len;
	const size_t all = need + (size_t)r->framing.left;
	size_t size = BODY_GROWTH * need;

	if (need > r->body.cap && r->framing.stage <= BODY_DATA) {
		/* Round up to the full size, to avoid another large copy. */
		if (size > all / 2)
			size = all;
		r->body.data = mem_resize(r->body.data, size, 1);
		r->body.cap = size;
	}
	bytes_append(&r->body, data.data, data.len);
}

bool
request_receive_body(struct link *l, size_t most)
{
	struct inbound_request *r = l->request;
	struct slice got, data;
	struct head_fault fault;
	uint8_t *to;

	if (l->conn.tls != nullptr || r->framing.stage != BODY_DATA ||
	    most > r->framing.left || most > r->body.cap - r->body.len)
		return false;
	to = r->body.data + r->body.len;
	got = (struct slice){to, conn_receive_into(&l->conn, to, most)};
	if (head_body_read(&r->framing, &got, &data, &fault) != HEAD_WHOLE)
		return false;
	r->body.len += data.len;
	return true;
}

static void
note_short_body(struct inbound_request *r)
{
	const uint64_t now_ms = clock_now_ms();
	struct inbound *in = r->link->in;

	if (r->short_ms == 0)
		r->short_ms = now_ms;
	if (now_ms < r->short_ms + SLOW_BODY_MS || !is_of_peer(r) ||
	    !r->link->is_member)
		return;
	in->slow_bodies += !r->is_slow;
	r->is_slow = true;
	if (in->slow_bodies <= SLOW_BODIES_MAX)
		in->counts.slow_body_ms = now_ms;
}

bool
request_read_body(struct link *l)
{
	struct inbound_request *r = l->request;
	const struct slice input = conn_input(&l->conn);
	enum head_result result = HEAD_WHOLE;
	struct slice rest = input, data;
	const size_t cap = r->body.cap;
	struct inbound *in = l->in;
	struct head_fault fault;

	while (r->framing.stage != BODY_DONE && result == HEAD_WHOLE) {
		result = head_body_read(&r->framing, &rest, &data, &fault);
		if (!r->drops_body)
			append_body(r, data);
		r->has_dropped |= r->drops_body && data.len > 0;
	}
	conn_consume(&l->conn, input.len - rest.len);
	if (result == HEAD_BAD) {
		request_refuse(l, fault.kind, fault.why);
	} else if (r->body.cap > cap && !memory_admits(l, 0)) {
		request_refuse(l, PROBLEM_BUSY, INBOUND_NO_MEMORY);
	} else if (result == HEAD_SHORT) {
		note_short_body(r);
		return false;
	} else if (in->is_closing) {
		request_refuse(l, PROBLEM_SHUTTING_DOWN, CLOSING_TEXT);
	} else {
		link_become(l, LINK_WAITING);
		if (r->is_slow)
			in->slow_bodies = 0;
		r->is_handled = true;
		in->counts.requests++;
		in->writes +=
			r->method != INBOUND_GET && r->method != INBOUND_HEAD;
		in->settings.handle(in->settings.context, r);
	}
	return true;
}

/* ---- its parts ---- */

/* The next value with this name, in any case, in a list of names and values. */
static const char *
look_up(const char *list, const char *name, const char *last)
{
	const char *value;

	if (last != nullptr)
		list = last + strlen(last) + 1;
	for (; *list != '\0'; list = value + strlen(value) + 1) {
		value = list + strlen(list) + 1;
		if ((*list | 0x20) == (*name | 0x20) &&
		    strcasecmp(list, name) == 0)
			return value;
	}
	return nullptr;
}

const char *
request_header(const struct inbound_request *r, const char *name,
	       const char *last)
{
	if ((r->name_lengths & length_bit(strlen(name))) == 0)
		return nullptr;
	return look_up(r->fields, name, last);
}

const char *
inbound_header(const struct inbound_request *r, const char *name)
{
	return request_header(r, name, nullptr);
}

const char *
inbound_query(const struct inbound_request *r, const char *name)
{
	return look_up(r->arguments, name, nullptr);
}

void
inbound_query_all(const struct inbound_request *r, const char *name,
		  struct bytes *values)
{
	const char *value = nullptr;

	while ((value = look_up(r->arguments, name, value)) != nullptr)
		bytes_printf(values, "%s\n", value);
}

const char *
inbound_query_next(const struct inbound_request *r, const char *last,
		   const char **value)
{
	const char *name = r->arguments;

	if (last != nullptr) {
		name = last + strlen(last) + 1;
		name += strlen(name) + 1;
	}
	if (*name == '\0')
		return nullptr;
	*value = name + strlen(name) + 1;
	return name;
}

enum inbound_method
inbound_method(const struct inbound_request *r)
{
	return r->method;
}

const char *
inbound_path(const struct inbound_request *r)
{
	return r->path;
}

const void *
inbound_route(const struct inbound_request *r)
{
	return r->route.user;
}

const char *
inbound_url(const struct inbound_request *r)
{
	return r->url;
}

struct slice
inbound_body(const struct inbound_request *r)
{
	return (struct slice){r->body.data, r->body.len};
}

bool
inbound_has_stray_body(const struct inbound_request *r)
{
	return r->has_dropped;
}

void
inbound_take_body(struct inbound_request *r, struct bytes *to)
{
	r->link->charged_bytes += r->body.cap;
	bytes_take(to, &r->body);
}

void
inbound_mark(struct inbound_request *r, uint64_t mark)
{
	assert(mark != 0);
	r->link->mark = mark;
	r->link->is_member = true;
	evict_rank(r->link);
}

bool
inbound_is_gone(const struct inbound_request *r)
{
	return r->link->state == LINK_CLOSED;
}

bool
inbound_has_left(const struct inbound_request *r)
{
	return inbound_is_gone(r) || r->link->conn.is_shut;
}
