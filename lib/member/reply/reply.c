/* reply.c - send replies to HTTP requests. */

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "member/reply/reply.h"

const char *
reply_request_parameter(const struct inbound_request *r)
{
	const char *slash = strchr(inbound_path(r) + strlen("/v1/"), '/');

	return slash != nullptr ? slash + 1 : nullptr;
}

static const char *
leader_url(const struct node *n)
{
	return addresses_find(&n->addresses, core_leader(n->core));
}

/* The headers are kept and used again: there are tens of thousands of replies a
 * second, and most in a pass have the same headers. */
void
reply_add_headers(struct node *n, struct inbound_request *r)
{
	const struct reply_state now = {
		.leader = core_leader(n->core),
		.term = core_term(n->core),
		.commit = core_commit(n->core),
		.applied = machine_applied(n->machine),
	};

	if (n->reply_lines.len == 0 ||
	    memcmp(&n->reply_state, &now, sizeof now) != 0) {
		n->reply_state = now;
		n->reply_lines.len = 0;
		bytes_printf(&n->reply_lines,
			     "Raft-Node: %" PRIu64 "\r\n"
			     "Raft-Leader: %" PRIu64 "\r\n"
			     "Raft-Term: %" PRIu64 "\r\n"
			     "Raft-Commit: %" PRIu64 "\r\n"
			     "Raft-Applied: %" PRIu64 "\r\n"
			     "Raft-Cluster: %s\r\n",
			     n->self.id, now.leader, now.term, now.commit,
			     now.applied, n->self.cluster);
		if (n->trust != nullptr && trust_revoked_count(n->trust) > 0)
			bytes_printf(&n->reply_lines, "Raft-Revoked: %zu\r\n",
				     trust_revoked_count(n->trust));
	}
	inbound_add_lines(r, &n->reply_lines);
}

void
reply_add_tag(struct inbound_request *r, rk_index index)
{
	char tag[24];

	snprintf(tag, sizeof tag, "\"%" PRIu64 "\"", index);
	inbound_add_header(r, "ETag", tag);
}

void
reply_add_members(const struct node *n, struct inbound_request *r,
		  const char *header)
{
	struct bytes urls = {};
	size_t i;

	for (i = 0; i < n->addresses.count; i++)
		bytes_printf(&urls, "%s%s", i > 0 ? "," : "",
			     n->addresses.members[i].url);
	bytes_append_char(&urls, '\0');
	inbound_add_header(r, header, (const char *)urls.data);
	bytes_close(&urls);
}

bool
reply_charge(struct node *n, struct inbound_request *r, size_t bytes)
{
	if (inbound_charge(r, bytes))
		return true;
	reply_problem(n, r, PROBLEM_BUSY,
		      "send fewer requests at once, or start the members with "
		      "a larger --max-request-memory",
		      INBOUND_NO_MEMORY "; nothing was done");
	return false;
}

bool
reply_check_running(struct node *n, struct inbound_request *r)
{
	if (n->ending.is_stopping)
		reply_problem(n, r, PROBLEM_SHUTTING_DOWN, nullptr,
			      "this member is shutting down");
	return !n->ending.is_stopping;
}

static void
end_unwanted(struct node *n, struct inbound_request *r)
{
	reply_problem(n, r, PROBLEM_NO_LEADER, nullptr,
		      "the client did not wait");
}

bool
reply_check_client(struct node *n, struct inbound_request *r)
{
	if (!inbound_is_gone(r))
		return true;
	end_unwanted(n, r);
	return false;
}

bool
reply_check_wanted(struct node *n, struct inbound_request *r)
{
	if (!inbound_is_abandoned(r))
		return true;
	end_unwanted(n, r);
	return false;
}

void
reply_send(struct node *n, struct inbound_request *r, int status,
	   const char *type, struct bytes *body)
{
	/* The metrics are needed most when the memory is short. */
	if (status == 200 && inbound_method(r) == INBOUND_GET &&
	    strcmp(inbound_path(r), "/metrics") != 0 &&
	    !reply_charge(n, r, body->len)) {
		bytes_close(body);
		return;
	}
	reply_add_headers(n, r);
	inbound_reply(r, status, type, body);
}

#define PIECE_BYTES (256U << 10)

struct long_body {
	struct bytes all;
	size_t sent;
};

static bool
next_piece(void *user, struct bytes *out)
{
	struct long_body *b = user;
	const size_t left = b->all.len - b->sent;
	const size_t len = left < PIECE_BYTES ? left : PIECE_BYTES;

	bytes_append(out, b->all.data + b->sent, len);
	b->sent += len;
	return len < left;
}

static void
free_body(void *user)
{
	struct long_body *b = user;

	bytes_close(&b->all);
	mem_free(b);
}

void
reply_send_long(struct node *n, struct inbound_request *r, const char *type,
		struct bytes *body)
{
	struct long_body *b;

	if (body->len <= PIECE_BYTES || !inbound_charge(r, body->len)) {
		reply_send(n, r, 200, type, body);
		return;
	}
	b = mem_alloc(1, sizeof *b);
	bytes_take(&b->all, body);
	reply_add_headers(n, r);
	inbound_set_length(r, b->all.len);
	inbound_stream(r, 200, type, b, next_piece, free_body);
}

void
reply_json(struct node *n, struct inbound_request *r, json_t *root)
{
	struct bytes body = {};

	json_write_steal(&body, root);
	bytes_append_char(&body, '\n');
	reply_send(n, r, 200, "application/json", &body);
}

void
reply_problem(struct node *n, struct inbound_request *r, enum problem_kind kind,
	      const char *hint, const char *format, ...)
{
	struct bytes body = {};
	char detail[512];
	va_list args;

	va_start(args, format);
	vsnprintf(detail, sizeof detail, format, args);
	va_end(args);
	problem_encode(&body, kind, detail, leader_url(n), hint);
	if (kind == PROBLEM_BUSY || kind == PROBLEM_NO_LEADER)
		inbound_add_header(r, "Retry-After", "1");
	reply_send(n, r, problem_status(kind), "application/problem+json",
		   &body);
}

void
reply_error(struct node *n, struct inbound_request *r, enum problem_kind kind,
	    const struct rk_error *err)
{
	reply_problem(n, r, kind, err->hint[0] != '\0' ? err->hint : nullptr,
		      "%s", err->text);
}

void
reply_refuse_entry(struct node *n, struct inbound_request *r,
		   enum problem_kind kind, const char *hint,
		   enum reply_naming naming, uint64_t position,
		   const char *format, ...)
{
	struct problem_entry entry = {.position = position};
	struct bytes body = {};
	char detail[sizeof entry.reason + 64];
	va_list args;

	va_start(args, format);
	vsnprintf(entry.reason, sizeof entry.reason, format, args);
	va_end(args);
	snprintf(detail, sizeof detail, "%s %" PRIu64 "%s%s",
		 naming == REPLY_LINE ? "line" : "entry", position,
		 naming == REPLY_ENTRY_HAS ? " of the request has " : ": ",
		 entry.reason);
	problem_encode_entry(&body, kind, detail, leader_url(n), hint, &entry);
	reply_send(n, r, problem_status(kind), "application/problem+json",
		   &body);
}

void
reply_ask_another(struct node *n, struct inbound_request *r, const char *detail)
{
	struct bytes body = {};

	problem_encode_ask_another(&body, detail, leader_url(n));
	reply_send(n, r, problem_status(PROBLEM_INTERNAL),
		   "application/problem+json", &body);
}

void
reply_problem_partial(struct node *n, struct inbound_request *r,
		      enum problem_kind kind, const char *hint,
		      const char *detail)
{
	struct bytes body = {};

	problem_encode_partial(&body, kind, detail, leader_url(n), hint);
	reply_send(n, r, problem_status(kind), "application/problem+json",
		   &body);
}
