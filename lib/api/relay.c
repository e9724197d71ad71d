/* relay.c - pass a local user's read on to another member. */

#include "api/relay.h"

#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "members/members.h"
#include "node/reply.h"

/* Each needs one of the descriptors that are kept from clients. */
#define RELAYS_MAX 256

/* With this much that the client has not taken, the other member waits. */
#define WAITING_BYTES (256U << 10)

/* It is freed when it has neither a call nor a stream. */
struct relay {
	struct node *node;
	struct relay *next;
	struct inbound_request *request; /* NULL: the reply has begun. */
	struct inbound_stream *stream;
	struct outbound_call *call; /* NULL: it has ended. */
	uint64_t status;
	uint64_t length;      /* Of the reply's body; 0: not known. */
	struct bytes headers; /* Of the reply, as lines. */
	struct bytes waiting; /* What the client has not taken yet. */
	bool is_paused;
	bool is_cut;
};

static void
relay_free(struct relay *y)
{
	struct relay **at = &y->node->relays;

	while (*at != y)
		at = &(*at)->next;
	*at = y->next;
	bytes_close(&y->headers);
	bytes_close(&y->waiting);
	mem_free(y);
}

/* ---- the reply, towards the client ---- */

static bool
next_piece(void *user, struct bytes *out)
{
	struct relay *y = user;

	bytes_append(out, y->waiting.data, y->waiting.len);
	y->waiting.len = 0;
	if (y->call == NULL) {
		if (y->is_cut)
			inbound_stream_fail(y->stream);
		return false;
	}
	if (y->is_paused) {
		y->is_paused = false;
		outbound_pause(y->call, false);
	}
	return true;
}

static void
on_closed(void *user)
{
	struct relay *y = user;

	y->stream = NULL;
	if (y->call != NULL)
		outbound_cancel(y->call);
	else
		relay_free(y);
}

/* ---- the reply, from the other member ---- */

static bool
begins(struct slice line, const char *text)
{
	return line.len >= strlen(text) &&
	       strncasecmp((const char *)line.data, text, strlen(text)) == 0;
}

/* The number after `text`, with which the line begins; 0: none. */
static uint64_t
number_after(struct slice line, const char *text)
{
	const char *p = (const char *)line.data;
	size_t from = strlen(text), to = from;
	uint64_t number;

	while (to < line.len && p[to] >= '0' && p[to] <= '9')
		to++;
	return bytes_parse_u64(p + from, to - from, LIMIT_NUMBER, &number)
		       ? number
		       : 0;
}

/* Whether the server writes this header itself. */
static bool
is_own_header(struct slice line)
{
	static const char *const names[] = {
		"Connection:", "Transfer-Encoding:", "Date:", "Cache-Control:",
		"X-Content-Type-Options:"};
	size_t i;

	for (i = 0; i < LEN(names); i++) {
		if (begins(line, names[i]))
			return true;
	}
	return false;
}

static void
begin_stream(struct relay *y)
{
	inbound_add_lines(y->request, &y->headers);
	inbound_set_length(y->request, y->length);
	y->stream = inbound_stream(y->request, (int)y->status, NULL, y,
				   next_piece, on_closed);
	y->request = NULL;
}

static void
on_header(void *user, struct slice line)
{
	static const char version[] = "HTTP/1.1 ";
	static const char length[] = "Content-Length: ";
	struct relay *y = user;

	if (y->request == NULL)
		return;
	if (begins(line, version)) {
		y->status = number_after(line, version);
		y->length = y->headers.len = 0;
	} else if (begins(line, length)) {
		y->length = number_after(line, length);
	} else if (begins(line, "\r\n")) {
		if (y->status / 100 == 2 && y->status != 204)
			begin_stream(y);
	} else if (!is_own_header(line)) {
		bytes_append(&y->headers, line.data, line.len);
	}
}

static bool
on_data(void *user, struct outbound_call *call, struct slice piece)
{
	struct relay *y = user;

	if (y->stream == NULL)
		return false;
	bytes_append(&y->waiting, piece.data, piece.len);
	inbound_wake(y->stream);
	if (y->waiting.len >= WAITING_BYTES && !y->is_paused) {
		y->is_paused = true;
		outbound_pause(call, true);
	}
	return true;
}

static void
refuse_unreachable(struct node *n, struct inbound_request *r, const char *why)
{
	inbound_add_header(r, HEADER_RELAY_FAILED, why);
	reply_problem(n, r, PROBLEM_NO_LEADER, NULL,
		      "cannot reach the other member: %s", why);
}

static void
answer(struct relay *y, const struct outbound_reply *reply)
{
	struct bytes body = {0};

	if (reply->outcome == OUTBOUND_OK) {
		bytes_append(&body, reply->body.data, reply->body.len);
		inbound_add_lines(y->request, &y->headers);
		inbound_reply(y->request, reply->status, NULL, &body);
	} else if (request_only_reads(y->request) ||
		   reply->outcome == OUTBOUND_UNREACHABLE ||
		   reply->outcome == OUTBOUND_DISTRUSTED) {
		refuse_unreachable(y->node, y->request, reply->why);
	} else {
		reply_problem(y->node, y->request, PROBLEM_OUTCOME_UNKNOWN,
			      NULL, "no reply from the other member: %s",
			      reply->why);
	}
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct relay *y = user;

	(void)call;
	y->call = NULL;
	y->is_cut = reply->outcome != OUTBOUND_OK;
	if (y->request != NULL)
		answer(y, reply);
	if (y->stream != NULL)
		inbound_wake(y->stream);
	else
		relay_free(y);
}

/* ---- the request ---- */

static void
start(struct node *n, struct inbound_request *r, const char *url)
{
	static const char *const kept[] = {
		"Accept",   "Content-Type",  "Content-Encoding",
		"If-Match", "If-None-Match", "If-Range",
		"Range",    "Raft-Wait-Ms"};
	const char *headers[LEN(kept) + 3] = {INBOUND_SCOPE ": read"};
	struct relay *y = mem_alloc(1, sizeof *y);
	struct bytes text = {0};
	size_t count = 1, i;

	bytes_printf(&text, "Raft-Cluster: %s%c", n->self.cluster, '\0');
	for (i = 0; i < LEN(kept); i++) {
		const char *value = inbound_header(r, kept[i]);

		if (value != NULL)
			bytes_printf(&text, "%s: %s%c", kept[i], value, '\0');
	}
	for (i = 0; i < text.len; i += strlen(headers[count++]) + 1)
		headers[count] = (const char *)text.data + i;
	*y = (struct relay){.node = n, .next = n->relays, .request = r};
	n->relays = y;
	y->call = outbound_start(
		n->out,
		&(struct outbound_request){
			.method = inbound_method(r) == INBOUND_POST   ? "POST"
				  : inbound_method(r) == INBOUND_HEAD ? "HEAD"
								      : "GET",
			.url = url,
			.path = inbound_url(r),
			.lane = LANE_RELAY,
			.head = inbound_body(r),
			.headers = headers,
			.max_reply_bytes = LIMIT_JSON_BYTES,
			.user = y,
			.header = on_header,
			.data = on_data,
			.done = on_done});
	bytes_close(&text);
}

/* Calls have no deadline, as a reply may be endless. So end those that wait for
 * a member that hangs, once their clients have left. Returns how many stay. */
static size_t
drop_abandoned(struct node *n)
{
	struct relay *y, *next;
	size_t count = 0;

	for (y = n->relays; y != NULL; y = next) {
		next = y->next;
		if (y->request != NULL && inbound_has_left(y->request))
			outbound_cancel(y->call);
		else
			count++;
	}
	return count;
}

/* The member's certificate is used for nobody but other members. */
static bool
is_member_url(const struct node *n, const char *url)
{
	size_t i;

	for (i = 0; i < n->addresses.count; i++) {
		if (strcmp(n->addresses.members[i].url, url) == 0)
			return true;
	}
	return false;
}

bool
relay_handle(struct node *n, struct inbound_request *r, const char *url)
{
	const char *own = members_own_url(n);

	if (inbound_user_scope(r) < SCOPE_READ || strcmp(url, n->url) == 0 ||
	    (own != NULL && strcmp(url, own) == 0))
		return false;
	if (!is_member_url(n, url))
		refuse_unreachable(n, r, "not a member that this host knows");
	else if (drop_abandoned(n) >= RELAYS_MAX)
		refuse_unreachable(n, r, "too many reads through this socket");
	else
		start(n, r, url);
	return true;
}
