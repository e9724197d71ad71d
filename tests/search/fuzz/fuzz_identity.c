/* fuzz_identity.c - no identity.json does anything but fail. What is accepted
 * has a member's number and two ids of 16 hex digits. */

#include <assert.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "disk/store/identity.h"
#include "fuzz.h"

static bool
is_id(const char *text)
{
	return strlen(text) == 16 && strspn(text, "0123456789abcdef") == 16;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *dir = fuzz_path("identity");
	char *path = file_path(dir, "identity.json");
	struct identity found;
	struct rk_error err;
	enum rk_code rc;

	mkdir(dir, 0700);
	fuzz_write(path, (struct slice){data, size});
	rc = identity_read(dir, &found, &err);
	assert(rc == RK_OK || rc == RK_CORRUPT);
	if (rc == RK_OK) {
		assert(found.format == STORE_FORMAT);
		assert(found.node >= 1 && found.node <= LIMIT_NUMBER);
		assert(is_id(found.cluster) && is_id(found.incarnation));
	}
	unlink(path);
	rmdir(dir);
	mem_free(path);
	mem_free(dir);
	return 0;
}
