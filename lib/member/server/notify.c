/* notify.c - report the member's state to the service manager. */

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/thread.h"
#include "member/server/notify.h"

static uint64_t
number_of(const char *name)
{
	const char *text = getenv(name);
	uint64_t value = 0;

	if (text != nullptr &&
	    !bytes_parse_u64(text, strlen(text), UINT64_MAX, &value))
		return 0;
	return value;
}

uint64_t
notify_watchdog_ms(void)
{
	uint64_t period_us = number_of("WATCHDOG_USEC");

	if (period_us == 0 || (getenv("WATCHDOG_PID") != nullptr &&
			       number_of("WATCHDOG_PID") != (uint64_t)getpid()))
		return 0;
	/* Half of the period, as sd_watchdog_enabled(3) recommends. */
	return period_us < 2000 ? 1 : period_us / 2000;
}

/* ---- more time for a start or a stop ---- */

/* The time to ask for. A start that makes no progress for this long is
 * ended. */
#define EXTEND_US 90000000

/* If a stop waits longer than this, the disk does not respond any more. */
#define STOP_MS 600000

/* Fewer bytes than this do not count as progress: reading /proc/self/io counts
 * as well. */
#define NOISE_BYTES 65536

#define MB 1000000

struct more_time {
	pthread_t thread;
	pthread_mutex_t lock; /* For `is_over`. */
	pthread_cond_t wake;
	bool is_over;
	bool is_start;
	uint64_t every_ms;
	uint64_t began_ms;
	uint64_t most_bytes; /* The most that a start may have to read. */
	uint64_t read_bytes; /* Bytes read before the start. */
	uint64_t moved_bytes;
};

/* How much this process has read and written, also from and to the page
 * cache. */
static bool
bytes_moved(uint64_t *in, uint64_t *out)
{
	FILE *f = fopen("/proc/self/io", "re");
	bool ok = f != nullptr &&
		  fscanf(f, "rchar: %" SCNu64 " wchar: %" SCNu64, in, out) == 2;

	if (f != nullptr)
		fclose(f);
	return ok;
}

/* The size of all files in DIR/`name` together, or of the largest. */
static uint64_t
directory_bytes(const char *dir, const char *name, bool sum)
{
	uint64_t bytes = 0, size;
	struct dirent *item;
	char path[4096];
	struct stat s;
	DIR *d;

	snprintf(path, sizeof path, "%s/%s", dir, name);
	d = opendir(path);
	while (d != nullptr && (item = readdir(d)) != nullptr) {
		if (fstatat(dirfd(d), item->d_name, &s, 0) < 0 ||
		    !S_ISREG(s.st_mode))
			continue;
		size = (uint64_t)s.st_size;
		bytes = sum ? bytes + size : size > bytes ? size : bytes;
	}
	if (d != nullptr)
		closedir(d);
	return bytes;
}

static void
ask_for_start(struct more_time *m)
{
	uint64_t in, out, moved, done_mb;

	if (!bytes_moved(&in, &out))
		return;
	moved = in + out - m->moved_bytes;
	m->moved_bytes = in + out;
	if (moved < NOISE_BYTES)
		return;
	done_mb = (in - m->read_bytes) / MB;
	if (done_mb * MB <= m->most_bytes)
		notify_send("EXTEND_TIMEOUT_USEC=%d\n"
			    "STATUS=Starting: read %" PRIu64 " MB of at most "
			    "%" PRIu64 " MB",
			    EXTEND_US, done_mb, m->most_bytes / MB + 1);
	else
		notify_send("EXTEND_TIMEOUT_USEC=%d\n"
			    "STATUS=Starting: read %" PRIu64 " MB",
			    EXTEND_US, done_mb);
}

static void
ask_for_stop(const struct more_time *m)
{
	uint64_t since_ms = clock_now_ms() - m->began_ms;

	if (since_ms < STOP_MS)
		notify_send("EXTEND_TIMEOUT_USEC=%d\n"
			    "STATUS=Stopping: waiting for the disk for "
			    "%" PRIu64 " s",
			    EXTEND_US, since_ms / 1000);
}

static void *
work(void *arg)
{
	struct more_time *m = arg;
	struct timespec until;
	uint64_t next_ms = m->began_ms;

	pthread_mutex_lock(&m->lock);
	while (!m->is_over) {
		if (clock_now_ms() >= next_ms + m->every_ms) {
			next_ms = clock_now_ms();
			if (m->is_start)
				ask_for_start(m);
			else
				ask_for_stop(m);
		}
		until.tv_sec = (time_t)((next_ms + m->every_ms) / 1000);
		until.tv_nsec =
			(long)((next_ms + m->every_ms) % 1000) * 1000000;
		pthread_cond_timedwait(&m->wake, &m->lock, &until);
	}
	pthread_mutex_unlock(&m->lock);
	return nullptr;
}

struct more_time *
notify_more_time_begin(const char *dir, uint64_t every_ms)
{
	struct more_time *m;
	pthread_condattr_t monotonic;
	struct rk_error ignored;
	uint64_t out = 0;

	if (getenv("NOTIFY_SOCKET") == nullptr)
		return nullptr;
	m = mem_alloc(1, sizeof *m);
	m->is_start = dir != nullptr;
	m->every_ms = every_ms;
	m->began_ms = clock_now_ms();
	if (dir != nullptr) {
		m->most_bytes = directory_bytes(dir, "log", true) +
				directory_bytes(dir, "snapshot", false);
		(void)bytes_moved(&m->read_bytes, &out);
		m->moved_bytes = m->read_bytes + out;
	}
	pthread_mutex_init(&m->lock, nullptr);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&m->wake, &monotonic);
	pthread_condattr_destroy(&monotonic);
	if (thread_start(&m->thread, work, m, &ignored) == RK_OK)
		return m;
	mem_free(m); /* Continue without asking for more time. */
	return nullptr;
}

void
notify_more_time_end(struct more_time *m)
{
	if (m == nullptr)
		return;
	pthread_mutex_lock(&m->lock);
	m->is_over = true;
	pthread_cond_signal(&m->wake);
	pthread_mutex_unlock(&m->lock);
	pthread_join(m->thread, nullptr);
	pthread_cond_destroy(&m->wake);
	pthread_mutex_destroy(&m->lock);
	mem_free(m);
}
