/* fuzz_reply.c - no bytes of a reply mislead a member that asked another. */

#include <assert.h>
#include <string.h>

#include "fuzz.h"
#include "wire/outbound_parts.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice in = {data, size};
	struct reply_form form, again;
	enum reply_head found = outbound_read_head(in, &form);

	if (found != REPLY_HEAD_WHOLE)
		return 0;
	assert(form.head_bytes <= size);
	assert(form.status >= 200 && form.status < 600);
	assert(memcmp(data + form.head_bytes - 4, "\r\n\r\n", 4) == 0);
	/* What follows it changes nothing. */
	in.len = form.head_bytes;
	assert(outbound_read_head(in, &again) == REPLY_HEAD_WHOLE);
	assert(again.body_bytes == form.body_bytes);
	in.len--;
	assert(outbound_read_head(in, &again) == REPLY_HEAD_SHORT);
	return 0;
}
