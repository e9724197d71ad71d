/* drive.c - a member's work on a real directory, to be killed at any call.
 *
 *   crash-drive run DIR KIND SEED STEPS      prints the number of each step
 *                                            when it is acknowledged
 *   crash-drive check DIR KIND SEED STEP [MOST]
 *                                            starts on what is left: STEP was
 *                                            the last acknowledged, 0: the
 *                                            first start, -1: not even that;
 *                                            those up to MOST may be there
 *   crash-drive cut DIR <ACKED               cut the power of the file system
 *                                            and print how many bytes ACKED
 *                                            had before
 *
 * Exits 0, or 1 and says why. */

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "work.h"

/* FS_IOC_SHUTDOWN and its flag: nothing is written any more, no journal
 * either. No header of Debian 12 has them for both ext4 and XFS. */
#define SHUTDOWN     _IOR('X', 125, uint32_t)
#define NO_LOG_FLUSH 2

static int
fail(const char *what, const char *why)
{
	fprintf(stderr, "crash-drive: %s: %s\n", what, why);
	return 1;
}

static bool
acknowledge(long step)
{
	char text[32];
	int len = snprintf(text, sizeof text, "%ld\n", step);

	return write(STDOUT_FILENO, text, (size_t)len) == len;
}

static int
run(struct work *w, long steps)
{
	struct model next = {};
	struct step s;
	long i;

	if (work_open(w) != RK_OK)
		return fail("start", w->err.text);
	for (i = 0; acknowledge(i) && i < steps; i++) {
		s = work_plan(w);
		work_expect(w, &s, &next);
		if (work_do(w, &s, &next) != RK_OK)
			return fail("step", w->err.text);
		model_copy(&w->now, &next);
	}
	model_close(&next);
	work_free(w);
	return 0;
}

/* After the start, what is written is found by the next. */
static int
live_on(struct work *w, const struct model *now)
{
	struct step s = {.kind = STEP_APPEND,
			 .count = 3,
			 .hard_state = {now->hard_state.term + 1, 1},
			 .commit = now->commit};
	struct found found = {};
	struct model next = {};
	struct rk_checked checked;
	int rc = 0;

	model_copy(&w->now, now);
	work_expect(w, &s, &next);
	if (work_do(w, &s, &next) != RK_OK)
		return fail("append", w->err.text);
	work_close(w);
	if (rk_check(w->dir, &checked, &w->err) != RK_OK)
		return fail("check", w->err.text);
	if (work_open(w) != RK_OK || work_find(w, &found) != RK_OK)
		return fail("second start", w->err.text);
	if (!found_is(&found, &next))
		rc = fail("second start", "what was appended is not there");
	bytes_close(&found.lines);
	model_close(&next);
	return rc;
}

/* Whether what is there is as after `acknowledged` steps, or up to one more
 * than `most`. */
static int
check(struct work *w, long acknowledged, long most)
{
	struct found found = {};
	struct model now = {};
	struct step s;
	long i;
	int rc;

	if (work_open(w) != RK_OK || work_find(w, &found) != RK_OK)
		return fail("start", w->err.text);
	for (i = 0; i <= most; i++) {
		if (i >= acknowledged && found_is(&found, &now))
			break;
		model_copy(&w->now, &now);
		s = work_plan(w);
		work_expect(w, &s, &now);
	}
	if (found_is(&found, &now))
		rc = live_on(w, &now);
	else
		rc = fail("start", "neither what was acknowledged nor more");
	bytes_close(&found.lines);
	model_close(&now);
	work_free(w);
	return rc;
}

/* What is acknowledged while the file system goes down does not count: XFS
 * then lets the sync of a directory succeed and loses what it was for. Where
 * the power fails, nobody is left to acknowledge. */
static int
cut(const char *dir)
{
	uint32_t flags = NO_LOG_FLUSH;
	int fd = open(dir, O_RDONLY | O_CLOEXEC);
	struct stat acked;

	if (fd < 0 || fstat(STDIN_FILENO, &acked) < 0 ||
	    ioctl(fd, SHUTDOWN, &flags) < 0) {
		perror("crash-drive: cut");
		return 1;
	}
	printf("%lld\n", (long long)acked.st_size);
	close(fd);
	return 0;
}

int
main(int argc, char **argv)
{
	struct work w;
	long step;
	int kind;

	if (argc == 3 && strcmp(argv[1], "cut") == 0)
		return cut(argv[2]);
	if (argc != 6 && argc != 7) {
		fprintf(stderr, "usage: crash-drive run DIR KIND SEED STEPS\n"
				"       crash-drive check DIR KIND SEED STEP "
				"[MOST]\n"
				"       crash-drive cut DIR <ACKED\n");
		return 2;
	}
	for (kind = 0; kind < WORK_KINDS - 1; kind++)
		if (strcmp(argv[3], work_names[kind]) == 0)
			break;
	work_init(&w, (enum work_kind)kind, argv[2],
		  strtoull(argv[4], nullptr, 0));
	step = strtol(argv[5], nullptr, 0);
	if (strcmp(argv[1], "run") == 0)
		return run(&w, step);
	return check(&w, step, argc == 7 ? strtol(argv[6], nullptr, 0) : step);
}
