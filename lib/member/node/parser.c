/* parser.c - a thread for slow work for which a request waits. */

#include "member/node/parser.h"

#include "base/error.h"
#include "base/mem.h"

struct parser {
	int event_fd;
	struct janitor *thread; /* Null: not started. */
	atomic_bool is_stopping;
};

void
parser_open(struct node *n, int event_fd)
{
	n->parser = mem_alloc(1, sizeof *n->parser);
	n->parser->event_fd = event_fd;
}

void
parser_stop(struct node *n)
{
	n->parser->is_stopping = true;
	janitor_close(n->parser->thread);
	n->parser->thread = nullptr;
}

void
parser_close(struct node *n)
{
	mem_free(n->parser);
}

enum rk_code
parser_start(struct node *n, struct rk_error *err)
{
	struct parser *p = n->parser;

	if (p->is_stopping)
		return error_set(err, RK_NO_LEADER,
				 "this member is shutting down");
	return p->thread != nullptr
		       ? RK_OK
		       : janitor_open(p->event_fd, &p->thread, err);
}

bool
parser_submit(struct node *n, struct job *job)
{
	struct rk_error ignored;

	if (parser_start(n, &ignored))
		return false;
	janitor_submit(n->parser->thread, job);
	return true;
}

bool
parser_is_stopping(const struct parser *p)
{
	return p->is_stopping;
}

void
parser_collect(struct node *n)
{
	if (n->parser->thread != nullptr && janitor_poll(n->parser->thread))
		node_wake(n);
}
