/* kept.c - a cache of the machine's replies to the latest entries. */

#include "member/feed/kept.h"

#include <endian.h>
#include <string.h>

#include "base/mem.h"

/* The maximum total size of the cached replies. */
#define BYTES_MAX (64U << 20)

struct answer {
	rk_index index;
	uint64_t sum;
	uint8_t *data; /* Null: evicted. */
	size_t len;
};

struct kept {
	/* The index and sum before the first item of the ring. */
	rk_index index;
	uint64_t sum;
	/* A ring, ascending by index. Those before `whole` have no data. */
	struct answer ring[KEPT_MAX];
	size_t first, count;
	size_t whole;
	uint64_t bytes;
};

struct kept *
kept_new(void)
{
	return mem_alloc(1, sizeof(struct kept));
}

void
kept_free(struct kept *a)
{
	if (a == nullptr)
		return;
	kept_begin(a, 0, 0);
	mem_free(a);
}

static uint64_t
mix(uint64_t sum, uint64_t word)
{
	sum = (sum ^ word) * UINT64_C(0xff51afd7ed558ccd);
	return sum ^ sum >> 32;
}

uint64_t
kept_next_sum(uint64_t sum, rk_index index, struct slice answer)
{
	uint64_t word;
	size_t at, len;

	sum = mix(mix(sum, index), answer.len);
	for (at = 0; at < answer.len; at += len) {
		word = 0;
		len = answer.len - at < 8 ? answer.len - at : 8;
		memcpy(&word, answer.data + at, len);
		/* The same on every architecture. */
		sum = mix(sum, le64toh(word));
	}
	return sum;
}

/* The i-th item, counting from the oldest. */
static const struct answer *
at(const struct kept *a, size_t i)
{
	return &a->ring[(a->first + i) % KEPT_MAX];
}

static void
drop_data(struct kept *a)
{
	struct answer *oldest = &a->ring[(a->first + a->whole++) % KEPT_MAX];

	a->bytes -= oldest->len;
	mem_free(oldest->data);
	oldest->data = nullptr;
}

void
kept_begin(struct kept *a, rk_index index, uint64_t sum)
{
	while (a->whole < a->count)
		drop_data(a);
	a->first = a->count = a->whole = 0;
	a->index = index;
	a->sum = sum;
}

void
kept_add(struct kept *a, rk_index index, struct slice answer, uint64_t sum)
{
	while (a->whole < a->count && a->bytes + answer.len > BYTES_MAX)
		drop_data(a);
	if (a->count == KEPT_MAX) {
		if (a->whole == 0)
			drop_data(a);
		a->index = at(a, 0)->index;
		a->sum = at(a, 0)->sum;
		a->first = (a->first + 1) % KEPT_MAX;
		a->count--;
		a->whole--;
	}
	a->ring[(a->first + a->count++) % KEPT_MAX] = (struct answer){
		index, sum, mem_dup(answer.data, answer.len), answer.len};
	a->bytes += answer.len;
}

/* The number of items for entries up to `index`. */
static size_t
count_upto(const struct kept *a, rk_index index)
{
	size_t low = 0, high = a->count, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (at(a, middle)->index <= index)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

bool
kept_find(const struct kept *a, rk_index index, struct slice *answer)
{
	size_t count = count_upto(a, index);
	const struct answer *last;

	if (count <= a->whole)
		return false;
	last = at(a, count - 1);
	*answer = (struct slice){last->data, last->len};
	return last->index == index;
}

bool
kept_sum(const struct kept *a, rk_index index, uint64_t *sum)
{
	size_t count = count_upto(a, index);

	*sum = count != 0 ? at(a, count - 1)->sum : a->sum;
	return count != 0 || index >= a->index;
}
