/* histogram.c - count latencies in buckets; the buckets for longer ones are
 * wider. */

#include <inttypes.h>
#include <time.h>

#include "bench/bench.h"

/* From each power of two to the next there are this many buckets. */
#define STEP_BITS 7
#define STEPS     (1U << STEP_BITS)

#define BAR_WIDTH 40

/* Upper bounds of the printed rows in us: six for each power of ten. */
static const uint64_t first_bounds[] = {10, 15, 20, 30, 50, 70};
#define BOUNDS_PER_DECADE (sizeof first_bounds / sizeof first_bounds[0])
#define ROWS              (7 * BOUNDS_PER_DECADE)

uint64_t
histogram_now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static size_t
bucket_of(uint64_t ns)
{
	unsigned shift;
	size_t at;

	if (ns < STEPS)
		return (size_t)ns;
	shift = 63 - (unsigned)__builtin_clzll(ns) - STEP_BITS;
	at = shift * STEPS + (size_t)(ns >> shift);
	return at < HISTOGRAM_BUCKETS ? at : HISTOGRAM_BUCKETS - 1;
}

/* The middle of a bucket. */
static uint64_t
value_at(size_t at)
{
	size_t shift = at / STEPS;

	if (shift < 2)
		return at;
	shift--;
	return ((at - shift * STEPS) << shift) + (UINT64_C(1) << shift) / 2;
}

void
histogram_add(struct histogram *h, uint64_t ns)
{
	h->buckets[bucket_of(ns)]++;
	h->count++;
	if (ns > h->max_ns)
		h->max_ns = ns;
}

uint64_t
histogram_at(const struct histogram *h, double part)
{
	uint64_t before = (uint64_t)(part * (double)h->count);
	uint64_t value;
	size_t i;

	for (i = 0; i < HISTOGRAM_BUCKETS; i++) {
		if (h->buckets[i] > before) {
			value = value_at(i);
			return value < h->max_ns ? value : h->max_ns;
		}
		before -= h->buckets[i];
	}
	return h->max_ns;
}

static uint64_t
bound_ns(size_t row)
{
	uint64_t ns = first_bounds[row % BOUNDS_PER_DECADE] * 1000;

	for (row /= BOUNDS_PER_DECADE; row > 0; row--)
		ns *= 10;
	return ns;
}

/* Count the latencies of each row. */
static void
rows_fill(const struct histogram *h, uint64_t rows[ROWS])
{
	size_t row = 0, i;

	for (i = 0; i < ROWS; i++)
		rows[i] = 0;
	for (i = 0; i < HISTOGRAM_BUCKETS; i++) {
		while (row < ROWS - 1 && value_at(i) >= bound_ns(row))
			row++;
		rows[row] += h->buckets[i];
	}
}

void
histogram_print(const struct histogram *h)
{
	uint64_t rows[ROWS], most = 0;
	size_t first = 0, last = ROWS, i;

	rows_fill(h, rows);
	for (i = 0; i < ROWS; i++)
		most = rows[i] > most ? rows[i] : most;
	if (most == 0)
		return;
	while (rows[first] == 0)
		first++;
	while (rows[last - 1] == 0)
		last--;
	printf("%10s %10s %8s\n", "BELOW MS", "REQUESTS", "PERCENT");
	for (i = first; i < last; i++) {
		printf("%10g %10" PRIu64 " %8.3f", (double)bound_ns(i) / 1e6,
		       rows[i], 100 * (double)rows[i] / (double)h->count);
		cmd_print_bar((double)rows[i] / (double)most * BAR_WIDTH);
		putchar('\n');
	}
}

void
histogram_print_json(const struct histogram *h)
{
	uint64_t rows[ROWS];
	const char *comma = "";
	size_t i;

	rows_fill(h, rows);
	putchar('[');
	for (i = 0; i < ROWS; i++) {
		if (rows[i] == 0)
			continue;
		printf("%s[%g,%" PRIu64 "]", comma, (double)bound_ns(i) / 1e6,
		       rows[i]);
		comma = ",";
	}
	putchar(']');
}
