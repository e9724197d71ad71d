/* fuzz_event.c - no recorded events make a core do anything but refuse them.
 *
 * Lines as raft-node --record writes them and core-drive reads them, each about
 * one core. The same lines give the same output each time: a replay is worth
 * nothing otherwise. */

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../../tools/drive/drive.h"
#include "fuzz.h"

static void
replay(struct slice in, struct bytes *out)
{
	struct drive d;
	char *text = nullptr;
	size_t text_len = 0;
	FILE *to = open_memstream(&text, &text_len);
	const uint8_t *end;
	size_t len;

	assert(to != nullptr);
	drive_init(&d, to);
	while (in.len > 0) {
		end = memchr(in.data, '\n', in.len);
		len = end != nullptr ? (size_t)(end - in.data) : in.len;
		if (len > 0 && memmem(in.data, len, "\"core\"", 6) != nullptr)
			drive_line(&d, (struct slice){in.data, len});
		len += end != nullptr;
		in.data += len;
		in.len -= len;
	}
	drive_close(&d);
	fclose(to);
	bytes_append(out, text, text_len);
	free(text);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes once = {};
	struct bytes twice = {};

	replay((struct slice){data, size}, &once);
	replay((struct slice){data, size}, &twice);
	assert(fuzz_equal(fuzz_slice(&once), fuzz_slice(&twice)));
	bytes_close(&once);
	bytes_close(&twice);
	return 0;
}
