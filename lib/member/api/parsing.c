/* parsing.c - decode large bodies of JSON Lines on a thread. */

#include "member/api/parsing.h"

#include <stdatomic.h>

#include "base/mem.h"
#include "member/node/janitor.h"
#include "member/node/parser.h"
#include "member/reply/reply.h"
#include "net/wire/fields.h"

/* The reactor decodes a body of up to this size itself. */
#define SMALL_BYTES (32U << 10)

/* How much of a body the thread decodes before the next one has its turn. */
#define TURN_BYTES (256U << 10)

struct parse {
	struct job job;
	struct node *node;
	const struct parser *parser;
	struct inbound_request *request;
	void (*resume)(struct node *n, struct inbound_request *r);
	struct json_lines lines;
	bool has_ended;
	struct parse *next;
};

static void
drop(struct parse **link)
{
	struct parse *p = *link;

	*link = p->next;
	json_lines_close(&p->lines);
	mem_free(p);
}

void
parsing_close(struct node *n)
{
	while (n->parses != nullptr)
		drop(&n->parses);
}

/* The parse of `r`; null: there is none. */
static struct parse *
find(const struct node *n, const struct inbound_request *r)
{
	struct parse *p = n->parses;

	if (p == nullptr || inbound_body(r).len <= SMALL_BYTES)
		return nullptr;
	while (p != nullptr && p->request != r)
		p = p->next;
	return p;
}

const struct json_lines *
parsing_result(const struct node *n, const struct inbound_request *r)
{
	const struct parse *p = find(n, r);

	return p != nullptr ? &p->lines : nullptr;
}

void
parsing_forget(struct node *n, const struct inbound_request *r)
{
	const struct parse *p = find(n, r);
	struct parse **link = &n->parses;

	if (p == nullptr)
		return;
	while (*link != p)
		link = &(*link)->next;
	drop(link);
}

static void
run_turn(struct job *job)
{
	struct parse *p = (struct parse *)job;

	if (!parser_is_stopping(p->parser))
		p->has_ended = json_lines_read(&p->lines, TURN_BYTES);
}

/* Queue the next turn of `p`, or refuse its request. */
static void
submit(struct parse *p)
{
	struct rk_error err;

	if (parser_start(p->node, &err))
		reply_error(p->node, p->request,
			    parser_is_stopping(p->parser)
				    ? PROBLEM_SHUTTING_DOWN
				    : PROBLEM_BUSY,
			    &err);
	else
		parser_submit(p->node, &p->job);
}

static void
end_turn(struct job *job)
{
	struct parse *p = (struct parse *)job;
	struct node *n = p->node;

	if (!reply_check_client(n, p->request))
		return;
	if (p->has_ended && !parser_is_stopping(p->parser))
		p->resume(n, p->request);
	else
		submit(p);
}

bool
parsing_is_done(struct node *n, struct inbound_request *r, bool has_keys,
		void (*resume)(struct node *n, struct inbound_request *r))
{
	const struct slice body = inbound_body(r);
	struct parse *p;

	if (body.len <= SMALL_BYTES ||
	    !field_is_json_lines(inbound_header(r, "Content-Type")) ||
	    find(n, r) != nullptr)
		return true;
	if (!reply_charge(n, r, body.len))
		return false;
	p = mem_alloc(1, sizeof *p);
	*p = (struct parse){
		.job = {.run = run_turn, .done = end_turn},
		.node = n,
		.parser = n->parser,
		.request = r,
		.resume = resume,
		.lines = {.rest = body,
			  .has_keys = has_keys,
			  .max_entry_bytes = n->settings.max_entry_bytes},
		.next = n->parses};
	n->parses = p;
	submit(p);
	return false;
}
