/* cmd_progress.c - a progress line on the terminal during long operations. */

#include <dirent.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/size.h"
#include "base/thread.h"
#include "shared/cmd.h"
#include "shared/cmd_progress.h"

/* ---- time ---- */

void
cmd_nap(uint64_t ms)
{
	struct timespec t = {(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};

	nanosleep(&t, nullptr);
}

/* ---- how much this process has read ---- */

/* Less than this is not progress: reading /proc/self/io counts, too. */
#define NOISE_BYTES 65536

struct reads {
	uint64_t before, seen, total;
};

/* What was read from files, also if it came from the page cache. */
static uint64_t
bytes_read(void)
{
	FILE *f = fopen("/proc/self/io", "re");
	uint64_t bytes = 0;

	if (f != nullptr) {
		if (fscanf(f, "rchar: %" SCNu64, &bytes) != 1)
			bytes = 0;
		fclose(f);
	}
	return bytes;
}

static void
poll_reads(void *user)
{
	struct reads *r = user;
	uint64_t bytes = bytes_read();

	if (bytes < r->seen + NOISE_BYTES)
		return;
	r->seen = bytes;
	cmd_progress_at(bytes - r->before, r->total, nullptr);
}

void
cmd_progress_reads(const struct cmd *c, const char *what, const char *path,
		   uint64_t most)
{
	/* There is only one progress line. */
	static struct reads reads;
	char size[64];
	struct stat s;

	size_format(size, most, " ");
	if (!cmd_progress(c, most > 0 ? "%s %s, at most %s" : "%s %s", what,
			  path, size))
		return;
	cmd_progress_look(nullptr, nullptr);
	reads = (struct reads){.before = bytes_read()};
	reads.seen = reads.before;
	if (most == 0 && stat(path, &s) == 0 && S_ISREG(s.st_mode))
		reads.total = (uint64_t)s.st_size;
	cmd_progress_look(poll_reads, &reads);
}

/* The size of all files in PATH/`name` whose names end with `end`, and their
 * number. */
static uint64_t
bytes_in(const char *path, const char *name, const char *end, size_t *count)
{
	struct dirent *item;
	uint64_t bytes = 0;
	char dir[4096];
	struct stat s;
	size_t len;
	DIR *d;

	*count = 0;
	snprintf(dir, sizeof dir, "%s/%s", path, name);
	d = opendir(dir);
	while (d != nullptr && (item = readdir(d)) != nullptr) {
		len = strlen(item->d_name);
		if (len < strlen(end) ||
		    strcmp(item->d_name + len - strlen(end), end) != 0 ||
		    fstatat(dirfd(d), item->d_name, &s, 0) < 0 ||
		    !S_ISREG(s.st_mode))
			continue;
		bytes += (uint64_t)s.st_size;
		++*count;
	}
	if (d != nullptr)
		closedir(d);
	return bytes;
}

/* The log is read twice, and to check it once more, for the comparison with the
 * history. The history is read once; to check it, again for its checksum and
 * for each snapshot. */
uint64_t
cmd_reads_most(const char *path, bool checks)
{
	size_t ignored, snapshots;
	uint64_t log = bytes_in(path, "log", ".seg", &ignored);
	uint64_t history = bytes_in(path, "machine", "", &ignored) +
			   bytes_in(path, "history", "", &ignored);

	(void)bytes_in(path, "snapshot", ".json", &snapshots);
	return checks ? 3 * log + (2 + snapshots) * history : 2 * log + history;
}

/* ---- noticing other output to the terminal ---- */

#ifdef __GLIBC__

/* There is one standard output, and one standard error. */
static void (*call_before)(int fd);
static void (*call_after)(char last);

/* `cookie` is the descriptor. stdio would treat a short write as an error. */
static ssize_t
write_stream(void *cookie, const char *data, size_t len)
{
	int fd = (int)(intptr_t)cookie;
	size_t done;

	call_before(fd);
	done = cmd_write_all(fd, data, len);
	if (len > 0)
		call_after(data[len - 1]);
	return (ssize_t)done;
}

static FILE *
stream(intptr_t fd, int mode)
{
	const cookie_io_functions_t calls = {.write = write_stream};
	FILE *f = fopencookie((void *)fd, "w", calls);

	if (f == nullptr)
		abort();
	setvbuf(f, nullptr, mode, 0);
	return f;
}

/* From now on, call `before` ahead of each write to standard output or standard
 * error, and `after` when it is done, with the last byte. Standard output is
 * left alone if it is a file, which nobody sees. False: this C library does not
 * let a program replace its streams. */
static bool
intercept_streams(void (*before)(int fd), void (*after)(char last))
{
	struct stat out;

	call_before = before;
	call_after = after;
	fflush(stdout);
	stderr = stream(STDERR_FILENO, _IONBF);
	if (isatty(STDOUT_FILENO))
		stdout = stream(STDOUT_FILENO, _IOLBF);
	else if (fstat(STDOUT_FILENO, &out) == 0 &&
		 (S_ISFIFO(out.st_mode) || S_ISSOCK(out.st_mode)))
		stdout = stream(STDOUT_FILENO, _IOFBF);
	return true;
}

#else

static bool
intercept_streams(void (*before)(int fd), void (*after)(char last))
{
	(void)before;
	(void)after;
	return false;
}

#endif

/* ---- describing the operation ---- */

#define TEXT_BYTES 256

/* Shorter operations show no line. */
#define DELAY_MS 2000

struct work {
	char what[TEXT_BYTES]; /* "reading data/1" */
	const char *unit;      /* "entries"; null: bytes. */
	uint64_t total;        /* 0: not known. */
	uint64_t since_ms;     /* When it began. */
	/* The latest progress and its time; and the same a few seconds ago. */
	struct mark {
		uint64_t ms;
		uint64_t done;
	} now, before[2];
};

/* The speed is that of the last 3 to 6 s, so that it is still true when the
 * work gets slower. */
#define SPEED_MS 3000

static void
work_begin(struct work *w, uint64_t now_ms)
{
	*w = (struct work){.since_ms = now_ms, .now = {.ms = now_ms}};
	w->before[0] = w->before[1] = w->now;
}

static void
work_update(struct work *w, uint64_t now_ms, uint64_t done, uint64_t total,
	    const char *unit)
{
	if (unit != w->unit || done < w->now.done)
		/* The next phase has begun. */
		w->before[0] = w->before[1] = (struct mark){now_ms, done};
	w->unit = unit;
	w->total = total;
	if (done != w->now.done)
		w->now = (struct mark){now_ms, done};
	if (now_ms - w->before[1].ms >= SPEED_MS) {
		w->before[0] = w->before[1];
		w->before[1] = (struct mark){now_ms, done};
	}
}

static size_t __attribute__((format(printf, 3, 4)))
add(char *text, size_t len, const char *format, ...)
{
	va_list args;
	int n;

	va_start(args, format);
	n = vsnprintf(text + len, TEXT_BYTES - len, format, args);
	va_end(args);
	len += n > 0 ? (size_t)n : 0;
	return len < TEXT_BYTES ? len : TEXT_BYTES - 1;
}

static size_t
add_amount(const struct work *w, char *text, size_t len, uint64_t n)
{
	char size[64];

	if (w->unit != nullptr)
		return add(text, len, "%" PRIu64, n);
	size_format(size, n, " ");
	return add(text, len, "%s", size);
}

static size_t
add_speed(const struct work *w, char *text, size_t len, uint64_t now_ms)
{
	uint64_t silent_ms = now_ms - w->now.ms;
	uint64_t ms = now_ms - w->before[0].ms;
	uint64_t speed, left_s;

	if (silent_ms >= DELAY_MS)
		return add(text, len, ", %s%" PRIu64 " s",
			   w->now.done > 0 ? "no progress for " : "",
			   silent_ms / 1000);
	speed = ms > 0 ? (w->now.done - w->before[0].done) * 1000 / ms : 0;
	if (speed == 0)
		return len;
	len = add_amount(w, text, add(text, len, ", "), speed);
	len = add(text, len, "/s");
	if (w->total <= w->now.done)
		return len;
	left_s = (w->total - w->now.done) / speed + 1;
	return left_s < 120
		       ? add(text, len, ", %" PRIu64 " s left", left_s)
		       : add(text, len, ", %" PRIu64 " min left", left_s / 60);
}

/* Write the operation, its progress, and its speed or for how long it has
 * stalled. Returns the length. */
static size_t
work_describe(const struct work *w, uint64_t now_ms, char text[TEXT_BYTES])
{
	size_t len = add(text, 0, "%s", w->what);
	/* A file may have grown since its size was read. */
	bool has_total = w->total > 0 && w->total >= w->now.done;
	size_t i;

	if (w->now.done > 0) {
		len = add(text, len, ": ");
		if (has_total)
			len = add(text, len, "%.0f%%, ",
				  100 * (double)w->now.done / (double)w->total);
		len = add_amount(w, text, len, w->now.done);
		if (has_total)
			len = add_amount(w, text, add(text, len, " of "),
					 w->total);
		if (w->unit != nullptr)
			len = add(text, len, " %s", w->unit);
	}
	len = add_speed(w, text, len, now_ms);
	for (i = 0; i < len; i++) {
		if ((unsigned char)text[i] < 0x20 || text[i] == 0x7f)
			text[i] = '?';
	}
	return len;
}

/* ---- the line ---- */

#define EVERY_MS 200

/* Erase to the end of the screen: after a resize the line may have wrapped to
 * the next row. */
#define ERASE "\033[J"
#define BACK  "\r"

/* There is one standard error, so there is one line. The lock protects all
 * fields, but a signal handler reads `is_shown`. */
static struct {
	pthread_mutex_t lock;
	const char *name; /* The program's. */
	bool is_started;
	bool is_on;       /* There is a terminal, and the thread. */
	bool is_disabled; /* No line will be shown any more. */
	bool is_working;  /* Between cmd_progress() and cmd_progress_end(). */
	bool is_mid_line; /* Output has left the cursor within a line. */
	volatile sig_atomic_t is_shown;
	struct work work;
	/* The progress is set for each entry, so without the lock. */
	_Atomic uint64_t done, total;
	const char *_Atomic unit;
	void (*look)(void *user);
	void *user;
	void (*next[2])(int number); /* Earlier handlers of SIGINT, SIGTERM. */
} p;

/* ---- the terminal ---- */

/* A job in the background would write into what the user types. */
static bool
is_foreground(void)
{
	return tcgetpgrp(STDERR_FILENO) == getpgrp();
}

/* Write only if the terminal is ready within `wait_ms`: Ctrl-S may have stopped
 * it, and the program must not block. */
static void
put(const char *text, size_t len, int wait_ms)
{
	struct pollfd terminal = {STDERR_FILENO, POLLOUT, 0};
	ssize_t ignored;

	if (poll(&terminal, 1, wait_ms) <= 0)
		return;
	ignored = write(STDERR_FILENO, text, len);
	(void)ignored;
}

/* The cursor is already at the start of the line. */
static void
erase(int wait_ms)
{
	if (p.is_shown && is_foreground())
		put(ERASE, strlen(ERASE), wait_ms);
	p.is_shown = false;
}

static void
show(uint64_t now_ms)
{
	char text[TEXT_BYTES], line[2 * TEXT_BYTES];
	struct winsize size;
	size_t len, width = 80;

	if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0)
		width = size.ws_col;
	work_describe(&p.work, now_ms, text);
	len = (size_t)snprintf(line, sizeof line, "%s: %s", p.name, text);
	/* A line that reached the edge could wrap. Do not split a character. */
	if (len >= width) {
		for (len = width - 1; len > 0 && (line[len] & 0xc0) == 0x80;)
			len--;
	}
	memcpy(line + len, ERASE BACK, strlen(ERASE BACK));
	put(line, len + strlen(ERASE BACK), 0);
	p.is_shown = true;
}

/* ---- other output ---- */

static void
on_signal(int number)
{
	erase(0);
	signal(number, p.next[number == SIGTERM]);
	raise(number);
}

static void
intercept(int number)
{
	void (**next)(int) = &p.next[number == SIGTERM];

	*next = signal(number, on_signal);
	if (*next == SIG_IGN)
		signal(number, SIG_IGN);
}

static void
before_output(int fd)
{
	pthread_mutex_lock(&p.lock);
	erase(isatty(fd) ? -1 : 0);
	p.is_disabled |= !isatty(fd);
}

static void
after_output(char last)
{
	p.is_mid_line = last != '\n';
	pthread_mutex_unlock(&p.lock);
}

static void
make_lock(void)
{
	pthread_mutexattr_t kind;

	pthread_mutexattr_init(&kind);
	pthread_mutexattr_settype(&kind, PTHREAD_MUTEX_RECURSIVE);
	pthread_mutex_init(&p.lock, &kind);
	pthread_mutexattr_destroy(&kind);
}

/* A forked child has no progress thread, and may inherit a held lock. */
static void
after_fork(void)
{
	make_lock();
	p.is_on = false;
	p.is_shown = false;
}

/* ---- the thread ---- */

static void *
run(void *arg)
{
	uint64_t now_ms;

	for (;;) {
		cmd_nap(EVERY_MS);
		pthread_mutex_lock(&p.lock);
		if (p.look != nullptr)
			p.look(p.user);
		now_ms = clock_now_ms();
		work_update(&p.work, now_ms, p.done, p.total, p.unit);
		if (p.is_working && !p.is_disabled && !p.is_mid_line &&
		    now_ms - p.work.since_ms >= DELAY_MS && is_foreground())
			show(now_ms);
		pthread_mutex_unlock(&p.lock);
	}
	return arg;
}

static void
start(const struct cmd *c)
{
	struct rk_error ignored;
	pthread_t thread;

	p.name = c->spec->name;
	p.is_started = true;
	if (c->quiet || !cmd_can_erase(STDERR_FILENO))
		return;
	make_lock();
	if (!intercept_streams(before_output, after_output))
		return;
	pthread_atfork(nullptr, nullptr, after_fork);
	atexit(cmd_progress_end);
	intercept(SIGINT);
	intercept(SIGTERM);
	p.is_on = thread_start(&thread, run, nullptr, &ignored) == RK_OK;
}

/* ---- for the program ---- */

bool
cmd_progress(const struct cmd *c, const char *format, ...)
{
	va_list args;

	if (!p.is_started)
		start(c);
	if (!p.is_on)
		return false;
	pthread_mutex_lock(&p.lock);
	if (!p.is_working) {
		work_begin(&p.work, clock_now_ms());
		p.done = p.total = 0;
	}
	va_start(args, format);
	vsnprintf(p.work.what, sizeof p.work.what, format, args);
	va_end(args);
	p.is_working = p.work.what[0] != '\0';
	if (!p.is_working)
		erase(0);
	pthread_mutex_unlock(&p.lock);
	return true;
}

void
cmd_progress_at(uint64_t done, uint64_t total, const char *unit)
{
	if (!p.is_on)
		return;
	atomic_store_explicit(&p.done, done, memory_order_relaxed);
	atomic_store_explicit(&p.total, total, memory_order_relaxed);
	atomic_store_explicit(&p.unit, unit, memory_order_relaxed);
}

void
cmd_progress_look(void (*look)(void *user), void *user)
{
	if (!p.is_on)
		return;
	pthread_mutex_lock(&p.lock);
	p.look = look;
	p.user = user;
	pthread_mutex_unlock(&p.lock);
}

void
cmd_progress_end(void)
{
	if (!p.is_on)
		return;
	pthread_mutex_lock(&p.lock);
	erase(0);
	p.is_working = false;
	p.look = nullptr;
	pthread_mutex_unlock(&p.lock);
}
