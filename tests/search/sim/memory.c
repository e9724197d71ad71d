/* memory.c - mem.h for many hosts: what a host has allocated goes with it. */

#include "base/mem.h"

#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "world.h"

#define GROW_FIRST 16

/* Before each piece of memory. A host's pieces are a list. */
struct block {
	alignas(16) struct block *prev;
	struct block *next;
	struct host *host; /* Null: the simulator's own. */
	size_t size;
	bool is_saved; /* An image needs its address, so it is not freed. */
};

/* The content of one block, in a list of all. */
struct memory_image {
	struct memory_image *next;
	struct block *block;
	uint8_t data[];
};

static_assert(sizeof(struct block) % 16 == 0, "what follows is aligned");

static void
chain(struct block *b)
{
	struct host *h = b->host;

	b->prev = nullptr;
	if (!h)
		return;
	h->memory_bytes += b->size;
	b->next = h->memory;
	if (b->next)
		b->next->prev = b;
	h->memory = b;
}

static void
unchain(struct block *b)
{
	if (!b->host)
		return;
	b->host->memory_bytes -= b->size;
	if (b->prev)
		b->prev->next = b->next;
	else
		b->host->memory = b->next;
	if (b->next)
		b->next->prev = b->prev;
}

static struct block *
block_of(void *p)
{
	return (struct block *)p - 1;
}

static void
release(struct block *b)
{
	if (!b->is_saved)
		free(b);
}

/* As realloc(), but a block that is saved stays where it is. */
static struct block *
resize(struct block *b, size_t size)
{
	const bool stays = b && b->is_saved;
	struct block *to = realloc(stays ? nullptr : b, sizeof *b + size);

	assert(to);
	if (stays)
		memcpy(to + 1, b + 1, b->size < size ? b->size : size);
	to->size = size;
	to->is_saved = false;
	return to;
}

void *
mem_alloc(size_t count, size_t size)
{
	void *p = mem_resize(nullptr, count, size);

	memset(p, 0, count * size);
	return p;
}

void *
mem_resize(void *p, size_t count, size_t size)
{
	struct block *b = p ? block_of(p) : nullptr;
	struct world *w = world_now();
	struct host *h = b ? b->host : w ? w->running : nullptr;

	if (b)
		unchain(b);
	b = resize(b, count * size);
	b->host = h;
	chain(b);
	return b + 1;
}

void *
mem_grow(void *p, size_t *cap, size_t need, size_t size)
{
	size_t more = *cap * 2;

	if (need <= *cap)
		return p;
	if (more < GROW_FIRST)
		more = GROW_FIRST;
	if (more < need)
		more = need;
	p = mem_resize(p, more, size);
	*cap = more;
	return p;
}

void *
mem_dup(const void *data, size_t len)
{
	void *copy = mem_resize(nullptr, len, 1);

	if (len)
		memcpy(copy, data, len);
	return copy;
}

char *
mem_strdup(const char *text)
{
	return mem_dup(text, strlen(text) + 1);
}

void
mem_discard(void *p, size_t len)
{
	if (len > 0)
		memset(p, 0, len);
}

void
mem_free(void *p)
{
	struct block *b;

	if (!p)
		return;
	b = block_of(p);
	unchain(b);
	release(b);
}

size_t
memory_drop(struct host *h)
{
	struct block *b;
	size_t count = 0;

	while ((b = h->memory)) {
		h->memory = b->next;
		release(b);
		count++;
	}
	h->memory_bytes = 0;
	return count;
}

struct memory_image *
memory_save(struct host *h)
{
	struct memory_image *all = nullptr, *one;
	struct block *b;

	for (b = h->memory; b; b = b->next) {
		one = malloc(sizeof *one + b->size);
		assert(one);
		one->next = all;
		one->block = b;
		memcpy(one->data, b + 1, b->size);
		b->is_saved = true;
		all = one;
	}
	return all;
}

void
memory_restore(struct host *h, struct memory_image *image)
{
	struct memory_image *one;

	memory_drop(h);
	while ((one = image)) {
		image = one->next;
		memcpy(one->block + 1, one->data, one->block->size);
		one->block->is_saved = false;
		chain(one->block);
		free(one);
	}
}

void
memory_image_free(struct host *h, struct memory_image *image)
{
	struct memory_image *one;
	struct block *b;

	for (b = h->memory; b; b = b->next)
		b->is_saved = false;
	while ((one = image)) {
		image = one->next;
		if (one->block->is_saved) /* Its host has freed it. */
			free(one->block);
		free(one);
	}
}
