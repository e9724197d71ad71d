/* fuzz_line.c - no bytes make the line scanner wrong.
 *
 * What it accepts must encode to the same bytes, and jansson must read the
 * same fields from it. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../../unit/support/line_oracle.h"
#include "base/mem.h"
#include "fuzz.h"

static void
check(const uint8_t *text, size_t len, bool may_repeat)
{
	const char *complaint;
	struct line line;

	if (!line_scan(text, len, may_repeat, &line))
		return;
	complaint = line_oracle_complaint(text, &line);
	if (complaint == nullptr && line.repeat != 0 && !may_repeat)
		complaint = "it repeats where it may not";
	/* Behind itself, where all that may be passed over is. */
	if (complaint == nullptr &&
	    (!line_scan_next(text, len, may_repeat, &line) ||
	     line_oracle_complaint(text, &line) != nullptr))
		complaint = "not behind another";
	if (complaint == nullptr)
		return;
	fprintf(stderr, "accepted, but %s\n", complaint);
	abort();
}

/* What is encoded must be accepted, and give the data back. */
static void
round_trip(const uint8_t *data, size_t size)
{
	struct rk_entry entry = {
		.index = 1, .term = 1, .data = data, .len = size};
	struct bytes text = {};
	struct bytes back = {};
	struct line line;

	line_encode(&text, &entry);
	if (!line_scan(text.data, text.len, false, &line)) {
		fprintf(stderr, "its own line is refused\n");
		abort();
	}
	line_decode_data(&line, &back);
	if (back.len != size ||
	    (size > 0 && memcmp(back.data, data, size) != 0)) {
		fprintf(stderr, "other data came back\n");
		abort();
	}
	bytes_close(&text);
	bytes_close(&back);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	/* A block of its own, so that a read past the end is seen. */
	uint8_t *exact = mem_dup(data, size);

	check(exact, size, false);
	check(exact, size, true);
	round_trip(exact, size);
	mem_free(exact);
	return 0;
}
