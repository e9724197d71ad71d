/* job.c - the command that raft-lock, raft-once and raft-each run.
 *
 *   work-job WORK [OPTION...]
 *
 * It tells when it begins, every 50 ms that it still runs, and when it ends.
 * How long that takes and how it ends depends on the time when it began.
 *
 *   entries    do all jobs of standard input
 *   writes     write to the log at the end
 *   stubborn   ignore SIGTERM
 *   poison     kill the worker for some entries
 *   uneven     take long for one entry, and fail for some
 *   apart      do all this in a process of another session
 *   after      be the command of --after: only tell that
 *   MS         take so long; with entries, up to that
 *
 * It is for faults that it takes long: after them it ends soon, so that its
 * lease outlasts it also on a busy machine.
 *
 * The host has put into the environment: WORK_EVENTS, a file; WORK_HEALED, one
 * that is there after all faults; WORK_BIN, where raft-append is; WORK_HOST,
 * WORK_LAUNCH and WORK_JOB for struct event. */

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "events.h"
#include "works.h"

#define JOBS_MOST 64
#define STEP_MS   50

struct job {
	struct event jobs[JOBS_MOST]; /* One for each entry. */
	size_t count;
	int events;
	pid_t worker;
	uint64_t most_ms;
	bool has_entries, writes, is_stubborn, is_apart, has_poison, is_cleanup;
	bool is_uneven;
};

static uint64_t
number_of(const char *name)
{
	const char *text = getenv(name);

	return text != nullptr ? strtoull(text, nullptr, 10) : 0;
}

/* The index at the end of $RAFT_IF. */
static uint64_t
fence(void)
{
	const char *text = getenv("RAFT_IF");
	const char *at = text != nullptr ? strrchr(text, '=') : nullptr;

	return at != nullptr ? strtoull(at + 1, nullptr, 10) : 0;
}

/* The slot of a lock, from 0, is its job: one holder has it at a time. */
static uint64_t
slot(void)
{
	const char *text = getenv("RAFT_IF");
	uint64_t number = 1;

	if (text != nullptr)
		sscanf(text, "@lock/w%*u/@%" SCNu64, &number);
	return number - 1;
}

static void
tell(struct job *j, enum what what, uint64_t status)
{
	/* That it still runs is said once. */
	size_t count = what == EVENT_STEP ? 1 : j->count;
	size_t i;

	for (i = 0; i < count; i++) {
		j->jobs[i].what = what;
		j->jobs[i].status = status;
	}
	events_write(j->events, j->jobs, count);
}

/* Entries of others are none of its jobs. Without a fence it runs for
 * raft-each --latest, to which a job that a group has set aside is news of
 * another key. */
static void
read_jobs(struct job *j)
{
	struct event like = j->jobs[0];
	const char *key = getenv("RAFT_KEY");
	char line[256], rest;

	j->count = 0;
	if (like.fence == 0 &&
	    (key == nullptr || strncmp(key, "jobs/", 5) != 0 ||
	     strcmp(key, DELAYED_KEY) == 0))
		return;
	while (fgets(line, sizeof line, stdin) != nullptr) {
		if (sscanf(line, "job %" SCNu64 "%c", &like.job, &rest) < 1)
			continue;
		if (j->count == JOBS_MOST)
			abort();
		j->jobs[j->count++] = like;
	}
}

/* It waits for the cluster as long as the command may run. */
static bool
write_run(const struct job *j)
{
	char command[512];

	snprintf(command, sizeof command,
		 "%s/raft-append -q -t0 --print=none -k wrote/%" PRIu64
		 " 'run %" PRIu64 "' 2>/dev/null",
		 getenv("WORK_BIN"), j->jobs[0].work, j->jobs[0].run);
	return system(command) == 0;
}

/* A worker starts its command through a guard. 0: the worker is gone. */
static pid_t
find_worker(void)
{
	char path[32];
	int pid = 0;
	FILE *file;

	snprintf(path, sizeof path, "/proc/%d/stat", getppid());
	file = fopen(path, "re");
	if (file == nullptr)
		return 0;
	if (fscanf(file, "%*d (%*[^)]) %*c %d", &pid) != 1 || pid == 1)
		pid = 0;
	fclose(file);
	return pid;
}

static void
take_poison(const struct job *j)
{
	for (size_t i = 0; j->has_poison && i < j->count; i++) {
		if (job_is_poison(j->jobs[i].job)) {
			if (j->worker != 0)
				kill(j->worker, SIGKILL);
			_exit(1);
		}
	}
}

static int
work(struct job *j)
{
	/* Neither the end nor how long it takes until then tells the other. */
	uint64_t chance = j->jobs[0].run / 7919;
	uint64_t ms = j->has_entries ? chance % (j->most_ms + 1) : j->most_ms;
	uint64_t end_us = j->jobs[0].run + ms * 1000;
	const struct timespec nap = {0, STEP_MS * 1000000};
	int status = 0;

	if (j->is_uneven && job_is_long(j->jobs[0].job))
		end_us = UINT64_MAX;
	tell(j, EVENT_BEGIN, 0);
	take_poison(j);
	do {
		tell(j, EVENT_STEP, 0);
		nanosleep(&nap, nullptr);
	} while (clock_now_us() < end_us &&
		 access(getenv("WORK_HEALED"), F_OK) < 0);
	if ((j->writes && !write_run(j)) || chance % 11 == 0 ||
	    (j->is_uneven && job_is_bad(j->jobs[0].job)))
		status = 1;
	if (status == 0 && chance % 23 == 0)
		status = 128 + (chance % 2 == 0 ? SIGKILL : SIGTERM);
	tell(j, EVENT_END, (uint64_t)status);
	return status;
}

/* The signals of the program are for the group, and so for this process. */
static int
work_apart(struct job *j)
{
	int status = 0;
	pid_t pid;

	signal(SIGTERM, SIG_IGN);
	pid = fork();
	if (pid == 0) {
		setsid();
		_exit(work(j));
	}
	if (pid < 0 || waitpid(pid, &status, 0) < 0 || !WIFEXITED(status))
		return 1;
	return WEXITSTATUS(status);
}

int
main(int argc, char **argv)
{
	static struct job j = {.count = 1};
	int status, i;

	for (i = 2; i < argc; i++) {
		j.has_entries |= strcmp(argv[i], "entries") == 0;
		j.writes |= strcmp(argv[i], "writes") == 0;
		j.is_stubborn |= strcmp(argv[i], "stubborn") == 0;
		j.has_poison |= strcmp(argv[i], "poison") == 0;
		j.is_uneven |= strcmp(argv[i], "uneven") == 0;
		j.is_apart |= strcmp(argv[i], "apart") == 0;
		j.is_cleanup |= strcmp(argv[i], "after") == 0;
		if (argv[i][0] >= '0' && argv[i][0] <= '9')
			j.most_ms = strtoull(argv[i], nullptr, 10);
	}
	j.jobs[0] = (struct event){
		.work = argc > 1 ? strtoull(argv[1], nullptr, 10) : 0,
		.host = number_of("WORK_HOST"),
		.launch = number_of("WORK_LAUNCH"),
		.fence = fence(),
		.run = clock_now_us(),
		.job = number_of("WORK_JOB") + slot(),
	};
	if (j.has_entries)
		read_jobs(&j);
	if (j.count == 0)
		return 0;
	j.events = events_open(getenv("WORK_EVENTS"));
	if (j.is_cleanup) {
		tell(&j, EVENT_CLEANED, 0);
		return 0;
	}
	j.worker = find_worker();
	if (j.is_stubborn)
		signal(SIGTERM, SIG_IGN);
	status = j.is_apart ? work_apart(&j) : work(&j);
	if (status > 128) {
		signal(status - 128, SIG_DFL);
		raise(status - 128);
	}
	return status;
}
