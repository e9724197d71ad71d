/* fuzz_snapshot.c - no header of a snapshot does anything but fail.
 *
 * Once as it is, and once with its own checksum put right, for else nothing
 * behind that would ever be reached. What is accepted is encoded, accepted
 * again, and encoded to the same bytes. */

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"
#include "disk/store/snapshot.h"
#include "fuzz.h"

static void
check(struct slice line)
{
	struct bytes once = {};
	struct bytes twice = {};
	struct snapshot_header h;
	struct snapshot_header again;
	struct rk_error err;
	enum rk_code rc;

	if (snapshot_header_decode(line, &h, &err) != RK_OK)
		return;
	snapshot_header_encode(&h, &once);
	rc = snapshot_header_decode(fuzz_slice(&once), &again, &err);
	assert(rc == RK_OK);
	snapshot_header_encode(&again, &twice);
	assert(fuzz_equal(fuzz_slice(&once), fuzz_slice(&twice)));
	snapshot_header_close(&h);
	snapshot_header_close(&again);
	bytes_close(&once);
	bytes_close(&twice);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char key[] = ",\"header_crc32c\":";
	struct bytes right = {};
	const uint8_t *end;

	check((struct slice){data, size});
	end = size > 0 ? memmem(data, size, key, strlen(key)) : nullptr;
	bytes_append(&right, data,
		     end != nullptr ? (size_t)(end - data) : size);
	bytes_printf(&right, "%s%lu}\n", key,
		     (unsigned long)crc32c(0, right.data, right.len));
	check(fuzz_slice(&right));
	bytes_close(&right);
	return 0;
}
