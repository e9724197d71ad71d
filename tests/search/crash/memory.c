/* memory.c - the nth allocation of the product ends its process.
 *
 * The linker puts each __wrap_x() in place of x() of lib/base/mem.c. */

#include "memory.h"

#include <assert.h>
#include <setjmp.h>
#include <stdlib.h>
#include <string.h>

/* Stands before each block. */
struct block {
	alignas(16) struct block *next;
	struct block *previous;
	bool is_process;
};

/* The process has one memory, so this is global for once. */
static struct memory {
	struct block all; /* The head of the ring. */
	uint64_t count;
	uint64_t end_at;
	bool running;
	jmp_buf ended;
} m;

void *__wrap_mem_alloc(size_t count, size_t size);
void *__wrap_mem_resize(void *p, size_t count, size_t size);
void *__wrap_mem_grow(void *p, size_t *cap, size_t need, size_t size);
void *__wrap_mem_dup(const void *data, size_t len);
char *__wrap_mem_strdup(const char *text);
void __wrap_mem_free(void *p);

static struct block *
block_of(void *p)
{
	return (struct block *)p - 1;
}

static void
leave(struct block *b)
{
	b->next->previous = b->previous;
	b->previous->next = b->next;
}

static void
enter(struct block *b)
{
	b->next = &m.all;
	b->previous = m.all.previous;
	b->previous->next = b;
	m.all.previous = b;
}

void
memory_arm(uint64_t n)
{
	if (!m.all.next)
		m.all.next = m.all.previous = &m.all;
	m.count = 0;
	m.end_at = n;
}

uint64_t
memory_count(void)
{
	return m.count;
}

bool
memory_run(void (*work)(void *arg), void *arg)
{
	struct block *b;
	struct block *next;

	m.running = true;
	if (setjmp(m.ended) == 0) {
		work(arg);
		m.running = false;
		return true;
	}
	m.running = false;
	for (b = m.all.next; b != &m.all; b = next) {
		next = b->next;
		if (b->is_process) {
			leave(b);
			free(b);
		}
	}
	return false;
}

void *
__wrap_mem_resize(void *p, size_t count, size_t size)
{
	struct block *b = p ? block_of(p) : nullptr;
	bool is_process = b ? b->is_process : m.running;

	if (!m.all.next)
		m.all.next = m.all.previous = &m.all;
	if (m.running && ++m.count == m.end_at)
		longjmp(m.ended, 1);
	if (b)
		leave(b);
	b = realloc(b, sizeof *b + count * size);
	assert(b);
	b->is_process = is_process;
	enter(b);
	return b + 1;
}

void *
__wrap_mem_alloc(size_t count, size_t size)
{
	void *p = __wrap_mem_resize(nullptr, count, size);

	memset(p, 0, count * size);
	return p;
}

void *
__wrap_mem_grow(void *p, size_t *cap, size_t need, size_t size)
{
	size_t more = *cap * 2 > need ? *cap * 2 : need + 16;

	if (need <= *cap)
		return p;
	p = __wrap_mem_resize(p, more, size);
	*cap = more;
	return p;
}

void *
__wrap_mem_dup(const void *data, size_t len)
{
	void *copy = __wrap_mem_resize(nullptr, len, 1);

	if (len > 0)
		memcpy(copy, data, len);
	return copy;
}

char *
__wrap_mem_strdup(const char *text)
{
	return __wrap_mem_dup(text, strlen(text) + 1);
}

void
__wrap_mem_free(void *p)
{
	if (!p)
		return;
	leave(block_of(p));
	free(block_of(p));
}
