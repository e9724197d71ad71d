/* fuzz_resume.c - no file makes raft-append --resume go on where it did not
 * stop. What is accepted is written again, and then read as the same. */

#include <assert.h>
#include <string.h>

#include "append/resume_file.h"
#include "base/limits.h"
#include "entry/line.h"
#include "fuzz.h"

static void
check(struct resume_file *f)
{
	struct resume_file again = {.path = f->path};
	struct rk_error err;
	enum rk_code rc;

	assert(line_session_is_valid(f->session, strlen(f->session)));
	assert(f->acknowledged <= LIMIT_NUMBER);
	f->saved[0] = '\0'; /* Or it would not be written. */
	rc = resume_file_save(f, &err);
	assert(rc == RK_OK);
	resume_file_close(f);
	rc = resume_file_open(nullptr, &again, &err);
	assert(rc == RK_OK);
	resume_file_close(&again);
	assert(strcmp(again.session, f->session) == 0);
	assert(strcmp(again.cluster, f->cluster) == 0);
	assert(again.acknowledged == f->acknowledged);
	assert(again.hash == f->hash);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *path = fuzz_file("resume", (struct slice){data, size});
	struct resume_file f = {.path = path};
	struct rk_error err;

	if (resume_file_open(nullptr, &f, &err) == RK_OK)
		check(&f);
	return 0;
}
