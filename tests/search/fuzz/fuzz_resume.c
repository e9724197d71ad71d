/* fuzz_resume.c - no file makes raft-append --resume go on where it did not
 * stop. What is accepted is written again, and then read as the same. */

#include <assert.h>
#include <string.h>

#include "append/resume.h"
#include "base/limits.h"
#include "entry/line.h"
#include "fuzz.h"

static void
check(const struct resume *r)
{
	struct resume again = {.path = r->path};
	struct rk_error err;
	enum rk_code rc;

	assert(line_session_is_valid(r->session, strlen(r->session)));
	assert(r->acknowledged <= LIMIT_NUMBER);
	rc = resume_save(r, &err);
	assert(rc == RK_OK);
	rc = resume_read(&again, &err);
	assert(rc == RK_OK);
	assert(strcmp(again.session, r->session) == 0);
	assert(strcmp(again.cluster, r->cluster) == 0);
	assert(again.acknowledged == r->acknowledged);
	assert(again.hash == r->hash);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *path = fuzz_file("resume", (struct slice){data, size});
	struct resume r = {.path = path};
	struct rk_error err;

	if (resume_read(&r, &err) == RK_OK)
		check(&r);
	return 0;
}
