/* fuzz_sessions.c - no table of sessions does anything but fail.
 *
 * What is accepted is encoded, accepted again, and encoded to the same bytes;
 * and it serves: nothing that was applied is fresh ever again. */

#include <assert.h>
#include <string.h>

#include "disk/machine/session.h"
#include "fuzz.h"

static void
use(struct sessions *s, struct slice in)
{
	static const char *const ids[] = {"a", "b", "load-1", "8f3a91"};
	uint64_t at = UINT64_C(1) << 50;
	enum session_verdict verdict;
	struct session_found found;
	rk_index index;
	const char *id;
	uint64_t seq;
	int i;

	for (i = 0; i < 8; i++) {
		id = ids[fuzz_u8(&in) % 4];
		seq = 1 + fuzz_u8(&in);
		found = sessions_find(s, id, strlen(id), seq);
		assert(found.count >= 1);
		verdict = sessions_note(s, id, strlen(id), seq, ++at, &index);
		/* Long after its last use a session expires. */
		if (verdict != SESSION_OLD)
			assert(verdict == found.verdict);
		if (verdict == SESSION_REPEAT)
			assert(index == found.index);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes once = {};
	struct bytes twice = {};
	struct slice in = {data, size};
	struct sessions *again;
	struct sessions *s;
	struct rk_error err;
	enum rk_code rc;

	rc = sessions_decode(in, &s, &err);
	assert(rc == RK_OK || rc == RK_CORRUPT);
	if (rc != RK_OK)
		return 0;
	sessions_encode(s, &once);
	rc = sessions_decode(fuzz_slice(&once), &again, &err);
	assert(rc == RK_OK);
	sessions_encode(again, &twice);
	assert(fuzz_equal(fuzz_slice(&once), fuzz_slice(&twice)));
	assert(sessions_count(s) == sessions_count(again));
	use(again, in);
	sessions_free(s);
	sessions_free(again);
	bytes_close(&once);
	bytes_close(&twice);
	return 0;
}
