/* parsing.c - decode large bodies of JSON Lines on a thread. */

#include "api/parsing.h"

#include <stdatomic.h>

#include "base/mem.h"
#include "node/janitor.h"
#include "node/reply.h"
#include "wire/fields.h"

/* The reactor decodes a body of up to this size itself. */
#define SMALL_BYTES (32U << 10)

/* How much of a body the thread decodes before the next one has its turn. */
#define TURN_BYTES (256U << 10)

struct parse {
	struct job job;
	struct node *node;
	const atomic_bool *is_stopping;
	struct inbound_request *request;
	void (*resume)(struct node *n, struct inbound_request *r);
	struct json_lines lines;
	bool has_ended;
	struct parse *next;
};

struct parsing {
	int event_fd;
	struct janitor *thread; /* NULL: not started. */
	atomic_bool is_stopping;
	struct parse *parses;
};

void
parsing_open(struct node *n, int event_fd)
{
	n->parsing = mem_alloc(1, sizeof *n->parsing);
	n->parsing->event_fd = event_fd;
}

void
parsing_stop(struct node *n)
{
	n->parsing->is_stopping = true;
	janitor_close(n->parsing->thread);
	n->parsing->thread = NULL;
}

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
	while (n->parsing->parses != NULL)
		drop(&n->parsing->parses);
	mem_free(n->parsing);
}

/* The link to the parse of `r`; NULL: there is none. */
static struct parse **
find(const struct node *n, const struct inbound_request *r)
{
	struct parse **link = &n->parsing->parses;

	if (*link == NULL || inbound_body(r).len <= SMALL_BYTES)
		return NULL;
	while (*link != NULL && (*link)->request != r)
		link = &(*link)->next;
	return *link != NULL ? link : NULL;
}

const struct json_lines *
parsing_result(const struct node *n, const struct inbound_request *r)
{
	struct parse *const *link = find(n, r);

	return link != NULL ? &(*link)->lines : NULL;
}

void
parsing_forget(struct node *n, const struct inbound_request *r)
{
	struct parse **link = find(n, r);

	if (link != NULL)
		drop(link);
}

static void
refuse_stopping(struct node *n, struct inbound_request *r)
{
	reply_problem(n, r, PROBLEM_SHUTTING_DOWN, NULL,
		      "this member is shutting down");
}

static void
run_turn(struct job *job)
{
	struct parse *p = (struct parse *)job;

	if (!*p->is_stopping)
		p->has_ended = json_lines_read(&p->lines, TURN_BYTES);
}

static void
end_turn(struct job *job)
{
	struct parse *p = (struct parse *)job;
	struct node *n = p->node;

	if (*p->is_stopping)
		refuse_stopping(n, p->request);
	else if (!reply_check_client(n, p->request))
		return;
	else if (p->has_ended)
		p->resume(n, p->request);
	else
		janitor_submit(n->parsing->thread, job);
}

static enum rk_code
open_thread(struct parsing *all, struct rk_error *err)
{
	return all->thread != NULL
		       ? RK_OK
		       : janitor_open(all->event_fd, &all->thread, err);
}

/* False: there is no thread, and `r` was refused. */
static bool
start_thread(struct node *n, struct inbound_request *r)
{
	struct parsing *all = n->parsing;
	struct rk_error err;

	if (all->is_stopping)
		refuse_stopping(n, r);
	else if (open_thread(all, &err))
		reply_error(n, r, PROBLEM_BUSY, &err);
	return all->thread != NULL;
}

bool
parsing_submit(struct node *n, struct job *job)
{
	struct rk_error ignored;

	if (n->parsing->is_stopping || open_thread(n->parsing, &ignored))
		return false;
	janitor_submit(n->parsing->thread, job);
	return true;
}

bool
parsing_is_done(struct node *n, struct inbound_request *r, bool has_keys,
		void (*resume)(struct node *n, struct inbound_request *r))
{
	const struct slice body = inbound_body(r);
	struct parsing *all = n->parsing;
	struct parse *p;

	if (body.len <= SMALL_BYTES ||
	    !field_is_json_lines(inbound_header(r, "Content-Type")) ||
	    find(n, r) != NULL)
		return true;
	if (!reply_charge(n, r, body.len) || !start_thread(n, r))
		return false;
	p = mem_alloc(1, sizeof *p);
	*p = (struct parse){
		.job = {.run = run_turn, .done = end_turn},
		.node = n,
		.is_stopping = &all->is_stopping,
		.request = r,
		.resume = resume,
		.lines = {.rest = body,
			  .has_keys = has_keys,
			  .max_entry_bytes = n->settings.max_entry_bytes},
		.next = all->parses};
	all->parses = p;
	janitor_submit(all->thread, &p->job);
	return false;
}

void
parsing_collect(struct node *n)
{
	if (n->parsing->thread != NULL && janitor_poll(n->parsing->thread))
		node_wake(n);
}
