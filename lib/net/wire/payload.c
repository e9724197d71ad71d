/* payload.c - a body that several calls share. */

#include <assert.h>

#include "base/mem.h"
#include "base/thread.h"
#include "net/wire/outbound.h"

/* The kernel needs milliseconds to take back this much memory. */
#define LARGE_BYTES (24U << 20)

struct payload {
	struct slice slice;
	struct bytes bytes;    /* Its own memory, unless it has a `whole`. */
	struct payload *whole; /* The payload of which it is a part; or null. */
	size_t users;
};

struct payload *
payload_new_take(struct bytes *bytes)
{
	struct payload *p = mem_alloc(1, sizeof *p);

	bytes_take(&p->bytes, bytes);
	p->slice = (struct slice){p->bytes.data, p->bytes.len};
	p->users = 1;
	return p;
}

struct payload *
payload_new_part(struct payload *whole, struct slice part)
{
	struct payload *p = mem_alloc(1, sizeof *p);

	assert(part.data >= whole->slice.data);
	assert(part.data + part.len <= whole->slice.data + whole->slice.len);
	p->whole = payload_ref(whole);
	p->slice = part;
	p->users = 1;
	return p;
}

struct payload *
payload_ref(struct payload *p)
{
	assert(p->users > 0);
	p->users++;
	return p;
}

static void *
release(void *data)
{
	mem_free(data);
	return nullptr;
}

/* Leave the bytes to a thread that frees them, if one can be started. */
static void
close_soon(struct bytes *b)
{
	struct rk_error ignored;
	pthread_t thread;

	if (thread_start(&thread, release, b->data, &ignored) == RK_OK) {
		pthread_detach(thread);
		*b = (struct bytes){};
	}
}

void
payload_unref(struct payload *p)
{
	if (p == nullptr)
		return;
	assert(p->users > 0);
	if (--p->users > 0)
		return;
	payload_unref(p->whole);
	if (p->bytes.len >= LARGE_BYTES)
		close_soon(&p->bytes);
	bytes_close(&p->bytes);
	mem_free(p);
}

struct slice
payload_slice(const struct payload *p)
{
	return p->slice;
}
