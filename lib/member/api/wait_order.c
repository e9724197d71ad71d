/* wait_order.c - the order of the clients that wait for a key to be deleted. */

#include "member/api/wait_order.h"

#include <string.h>

#include "base/error.h"
#include "base/hash.h"
#include "base/mem.h"

#define BUCKETS 1024

struct ticket_line {
	struct ticket_line **link; /* What points to it. */
	struct ticket_line *next;  /* In its bucket. */
	struct ticket_holder *first, *last;
	size_t length;
	/* Polls are called in rounds, until the key is taken. Each round calls
	 * twice as many as the last, since those may all be asleep. */
	size_t round_size; /* 0: the key is not free. */
	size_t calls_left;
	uint64_t called; /* The lowest ticket that this round has called. */
	uint64_t round_end_ms;
	char key[LIMIT_KEY_BYTES + 1];
};

struct tickets {
	struct ticket_line *lines[BUCKETS];
};

void
wait_order_open(struct node *n)
{
	n->tickets = mem_alloc(1, sizeof *n->tickets);
}

void
wait_order_close(struct node *n)
{
	mem_free(n->tickets);
}

enum rk_code
wait_order_read(const struct inbound_request *r, uint64_t *ticket,
		struct rk_error *err)
{
	const char *text = inbound_query(r, "ticket");

	*ticket = text != nullptr ? TICKET_NEW : 0;
	if (text == nullptr || strcmp(text, "new") == 0 ||
	    (bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, ticket) &&
	     *ticket != 0))
		return RK_OK;
	return error_set(err, RK_USAGE, "ticket=%.40s: a number from 1, or new",
			 text);
}

/* ---- polls ---- */

static struct ticket_line *
line_of(struct tickets *all, const char *key)
{
	struct ticket_line **link =
		&all->lines[hash_bytes(key, strlen(key)) % BUCKETS];

	while (*link != nullptr && strcmp((*link)->key, key) != 0)
		link = &(*link)->next;
	if (*link == nullptr) {
		*link = mem_alloc(1, sizeof **link);
		(*link)->link = link;
		memcpy((*link)->key, key, strlen(key) + 1);
	}
	return *link;
}

void
wait_order_enter(struct node *n, struct ticket_holder *p, const char *key)
{
	struct ticket_line *line;

	if (p->line != nullptr)
		return;
	p->line = line = line_of(n->tickets, key);
	p->before = line->last;
	while (p->before != nullptr && p->before->ticket > p->ticket)
		p->before = p->before->before;
	p->after = p->before != nullptr ? p->before->after : line->first;
	*(p->before != nullptr ? &p->before->after : &line->first) = p;
	*(p->after != nullptr ? &p->after->before : &line->last) = p;
	line->length++;
}

void
wait_order_leave(struct ticket_holder *p)
{
	struct ticket_line *line = p->line;

	if (line == nullptr)
		return;
	*(p->before != nullptr ? &p->before->after : &line->first) = p->after;
	*(p->after != nullptr ? &p->after->before : &line->last) = p->before;
	p->line = nullptr;
	if (--line->length > 0)
		return;
	*line->link = line->next;
	if (line->next != nullptr)
		line->next->link = line->link;
	mem_free(line);
}

bool
wait_order_is_called(const struct node *n, struct ticket_holder *p,
		     bool is_free)
{
	struct ticket_line *line = p->line;
	const struct ticket_holder *other;
	size_t ahead = 0;

	if (!is_free) {
		line->round_size = 0;
		return false;
	}
	if (line->round_size == 0 || n->now_ms >= line->round_end_ms) {
		if (line->round_size < line->length)
			line->round_size =
				line->round_size > 0 ? 2 * line->round_size : 1;
		line->calls_left = line->round_size;
		line->called = 0;
		line->round_end_ms = n->now_ms + TICKET_CALL_MS;
	}
	/* Call a lower ticket that has come after this round's calls. The
	 * leader may be keeping the key for it. */
	if (p->ticket < line->called) {
		line->called = p->ticket;
		return true;
	}
	for (other = line->first; other != p && ahead < line->calls_left;
	     other = other->after)
		ahead += !inbound_has_left(other->request);
	if (ahead >= line->calls_left)
		return false;
	line->calls_left--;
	if (line->called == 0)
		line->called = p->ticket;
	return true;
}

size_t
wait_order_line_length(const struct ticket_holder *p)
{
	return p->line->length;
}
