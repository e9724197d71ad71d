/* replies.c - the replies of a user-defined state machine. */

#include "disk/machine/replies.h"

#include "base/mem.h"

struct rk_replies *
rk_replies_new(void)
{
	struct rk_replies *r = mem_alloc(1, sizeof *r);

	/* Allocate now, so that even empty replies have a valid pointer. */
	bytes_reserve(&r->data, 1);
	return r;
}

void
rk_replies_free(struct rk_replies *r)
{
	if (r == nullptr)
		return;
	bytes_close(&r->data);
	mem_free(r->sizes);
	mem_free(r);
}

void
rk_reply(struct rk_replies *r, const void *data, size_t len)
{
	/* Probably a negative number. The member reports the missing reply. */
	if (len > INT32_MAX)
		return;
	r->sizes = mem_grow(r->sizes, &r->cap, r->count + 1, sizeof *r->sizes);
	r->sizes[r->count++] = (uint32_t)len;
	bytes_append(&r->data, data, len);
}

bool
rk_replies_get(const struct rk_replies *r, size_t i, struct rk_data *reply)
{
	size_t at = 0;
	size_t k;

	if (i >= r->count)
		return false;
	for (k = 0; k < i; k++)
		at += r->sizes[k];
	*reply = (struct rk_data){r->data.data + at, r->sizes[i]};
	return true;
}
