/* progress.c - a line on the terminal while work takes long. */

#include <dirent.h>
#include <errno.h>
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

#include "shared/cmd.h"
#include "shared/progress.h"

/* ---- a small plot of the commits a second ---- */

uint64_t
cmd_now_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

void
cmd_nap(uint64_t ms)
{
	struct timespec t = {(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};

	nanosleep(&t, NULL);
}

static void
add_commit(struct cmd_rates *r, rk_index commit)
{
	uint64_t now_ms = cmd_now_ms();
	double seconds = (double)(now_ms - r->at_ms) / 1000;

	if (r->count == CMD_RATES) {
		r->count--;
		memmove(r->rates, r->rates + 1, r->count * sizeof r->rates[0]);
	}
	if (r->at_ms > 0 && seconds > 0)
		r->rates[r->count++] = (double)(commit - r->commit) / seconds;
	r->commit = commit;
	r->at_ms = now_ms;
}

void
cmd_print_rates(struct cmd_rates *r, const struct rk_cluster_status *s)
{
	static const char *const bar[] = {"▁", "▂", "▃", "▄",
					  "▅", "▆", "▇", "█"};
	rk_index commit = r->commit;
	double most = 1;
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (s->members[i].reachable && s->members[i].commit > commit)
			commit = s->members[i].commit;
	}
	add_commit(r, commit);
	for (i = 0; i < r->count; i++)
		most = r->rates[i] > most ? r->rates[i] : most;
	for (i = 0; i < r->count; i++)
		fputs(bar[(size_t)(r->rates[i] / most * 7)], stdout);
	if (r->count > 0)
		printf(" %.0f commits/s\n", r->rates[r->count - 1]);
}

/* ---- how much this process has read ---- */

/* Less than this is no progress: to look counts as well. */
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

	if (f != NULL) {
		if (fscanf(f, "rchar: %" SCNu64, &bytes) != 1)
			bytes = 0;
		fclose(f);
	}
	return bytes;
}

static void
look_at_reads(void *user)
{
	struct reads *r = user;
	uint64_t bytes = bytes_read();

	if (bytes < r->seen + NOISE_BYTES)
		return;
	r->seen = bytes;
	cmd_progress_at(bytes - r->before, r->total, NULL);
}

void
cmd_progress_reads(const struct cmd *c, const char *what, const char *path,
		   uint64_t most)
{
	/* For the one line that there is. */
	static struct reads reads;
	char size[64];
	struct stat s;

	cmd_format_size(size, most, " ");
	if (!cmd_progress(c, most > 0 ? "%s %s, at most %s" : "%s %s", what,
			  path, size))
		return;
	cmd_progress_look(NULL, NULL);
	reads = (struct reads){.before = bytes_read()};
	reads.seen = reads.before;
	if (most == 0 && stat(path, &s) == 0 && S_ISREG(s.st_mode))
		reads.total = (uint64_t)s.st_size;
	cmd_progress_look(look_at_reads, &reads);
}

/* The size of all files in PATH/`name` whose names end so, and their number. */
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
	while (d != NULL && (item = readdir(d)) != NULL) {
		len = strlen(item->d_name);
		if (len < strlen(end) ||
		    strcmp(item->d_name + len - strlen(end), end) != 0 ||
		    fstatat(dirfd(d), item->d_name, &s, 0) < 0 ||
		    !S_ISREG(s.st_mode))
			continue;
		bytes += (uint64_t)s.st_size;
		++*count;
	}
	if (d != NULL)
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

/* A stream takes a part for an error. */
static ssize_t
write_all(int fd, const char *data, size_t len)
{
	size_t done = 0;
	ssize_t n;

	call_before(fd);
	while (done < len) {
		n = write(fd, data + done, len - done);
		if (n < 0 && errno != EINTR)
			break;
		done += n > 0 ? (size_t)n : 0;
	}
	if (len > 0)
		call_after(data[len - 1]);
	return (ssize_t)done;
}

static ssize_t
write_output(void *cookie, const char *data, size_t len)
{
	(void)cookie;
	return write_all(STDOUT_FILENO, data, len);
}

static ssize_t
write_error(void *cookie, const char *data, size_t len)
{
	(void)cookie;
	return write_all(STDERR_FILENO, data, len);
}

static FILE *
stream(ssize_t (*how)(void *, const char *, size_t), int mode)
{
	const cookie_io_functions_t calls = {.write = how};
	FILE *f = fopencookie(NULL, "w", calls);

	if (f == NULL)
		abort();
	setvbuf(f, NULL, mode, 0);
	return f;
}

/* From now on call `before` before standard output or standard error is
 * written, and `after` then, with the last byte. Standard output is left alone
 * if it is a file, which nobody sees. False: this C library does not let a
 * program replace its streams. */
static bool
cmd_streams_take(void (*before)(int fd), void (*after)(char last))
{
	struct stat out;

	call_before = before;
	call_after = after;
	fflush(stdout);
	stderr = stream(write_error, _IONBF);
	if (isatty(STDOUT_FILENO))
		stdout = stream(write_output, _IOLBF);
	else if (fstat(STDOUT_FILENO, &out) == 0 &&
		 (S_ISFIFO(out.st_mode) || S_ISSOCK(out.st_mode)))
		stdout = stream(write_output, _IOFBF);
	return true;
}

#else

bool
cmd_streams_take(void (*before)(int fd), void (*after)(char last))
{
	(void)before;
	(void)after;
	return false;
}

#endif

/* ---- the work in words ---- */

#define CMD_WORK_TEXT 256

/* Work that is done by then shows nothing. */
#define CMD_WORK_SILENT_MS 2000

struct cmd_work {
	char what[CMD_WORK_TEXT]; /* "reading data/1" */
	const char *unit;         /* "entries"; NULL: bytes. */
	uint64_t total;           /* 0: not known. */
	uint64_t since_ms;        /* When it began. */
	/* How much is done, since when; and how much was some seconds ago. */
	struct cmd_work_mark {
		uint64_t ms;
		uint64_t done;
	} now, before[2];
};

/* The speed is that of the last 3 to 6 s, so that it is still true when the
 * work gets slower. */
#define SPEED_MS 3000

/* Work begins. */
static void
cmd_work_begin(struct cmd_work *w, uint64_t now_ms)
{
	*w = (struct cmd_work){.since_ms = now_ms, .now = {.ms = now_ms}};
	w->before[0] = w->before[1] = w->now;
}

/* So much is done. */
static void
cmd_work_note(struct cmd_work *w, uint64_t now_ms, uint64_t done,
	      uint64_t total, const char *unit)
{
	if (unit != w->unit || done < w->now.done)
		/* It is the next part of the work. */
		w->before[0] = w->before[1] =
			(struct cmd_work_mark){now_ms, done};
	w->unit = unit;
	w->total = total;
	if (done != w->now.done)
		w->now = (struct cmd_work_mark){now_ms, done};
	if (now_ms - w->before[1].ms >= SPEED_MS) {
		w->before[0] = w->before[1];
		w->before[1] = (struct cmd_work_mark){now_ms, done};
	}
}

static size_t __attribute__((format(printf, 3, 4)))
add(char *text, size_t len, const char *format, ...)
{
	va_list args;
	int n;

	va_start(args, format);
	n = vsnprintf(text + len, CMD_WORK_TEXT - len, format, args);
	va_end(args);
	len += n > 0 ? (size_t)n : 0;
	return len < CMD_WORK_TEXT ? len : CMD_WORK_TEXT - 1;
}

static size_t
add_amount(const struct cmd_work *w, char *text, size_t len, uint64_t n)
{
	char size[64];

	if (w->unit != NULL)
		return add(text, len, "%" PRIu64, n);
	cmd_format_size(size, n, " ");
	return add(text, len, "%s", size);
}

static size_t
add_speed(const struct cmd_work *w, char *text, size_t len, uint64_t now_ms)
{
	uint64_t silent_ms = now_ms - w->now.ms;
	uint64_t ms = now_ms - w->before[0].ms;
	uint64_t speed, left_s;

	if (silent_ms >= CMD_WORK_SILENT_MS)
		return add(text, len, ", %s%" PRIu64 " s",
			   w->now.done > 0 ? "nothing more for " : "",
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

/* Write what is done, how far, and how fast or for how long nothing has
 * happened. Returns the length. */
static size_t
cmd_work_say(const struct cmd_work *w, uint64_t now_ms,
	     char text[CMD_WORK_TEXT])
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
		if (w->unit != NULL)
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

/* From the cursor on. A line that was wider than the terminal is after a resize
 * may go on in the next row. */
#define ERASE "\033[J"
#define BACK  "\r"

/* There is one standard error, so there is one line. The lock is for all of
 * this, but a signal handler reads `is_shown`. */
static struct {
	pthread_mutex_t lock;
	const char *name; /* The program's. */
	bool is_started;
	bool is_on;      /* There is a terminal, and the thread. */
	bool is_over;    /* No line will be shown any more. */
	bool is_working; /* Between cmd_progress() and cmd_progress_end(). */
	bool is_inside;  /* Output has left the cursor within a line. */
	volatile sig_atomic_t is_shown;
	struct cmd_work work;
	/* How far it is. Told for each entry, so without the lock. */
	_Atomic uint64_t done, total;
	const char *_Atomic unit;
	void (*look)(void *user);
	void *user;
	void (*next[2])(int number); /* What SIGINT and SIGTERM did before. */
} p;

/* ---- the terminal ---- */

/* A job in the background would write into what the user types. */
static bool
is_in_front(void)
{
	return tcgetpgrp(STDERR_FILENO) == getpgrp();
}

/* Write if the terminal takes it within `wait_ms`: Ctrl-S may have stopped it,
 * and the program's work must go on. */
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

/* The cursor is at the begin of the line already. */
static void
erase(int wait_ms)
{
	if (p.is_shown && is_in_front())
		put(ERASE, strlen(ERASE), wait_ms);
	p.is_shown = false;
}

static void
show(uint64_t now_ms)
{
	char text[CMD_WORK_TEXT], line[2 * CMD_WORK_TEXT];
	struct winsize size;
	size_t len, width = 80;

	if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0)
		width = size.ws_col;
	cmd_work_say(&p.work, now_ms, text);
	len = (size_t)snprintf(line, sizeof line, "%s: %s", p.name, text);
	/* A line that reached the edge could go on in the next row. Cut no
	 * character in two. */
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
	p.is_over |= !isatty(fd);
}

static void
after_output(char last)
{
	p.is_inside = last != '\n';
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

/* A process that this one forks has no thread, and the lock as it was. */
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
		if (p.look != NULL)
			p.look(p.user);
		now_ms = cmd_now_ms();
		cmd_work_note(&p.work, now_ms, p.done, p.total, p.unit);
		if (p.is_working && !p.is_over && !p.is_inside &&
		    now_ms - p.work.since_ms >= CMD_WORK_SILENT_MS &&
		    is_in_front())
			show(now_ms);
		pthread_mutex_unlock(&p.lock);
	}
	return arg;
}

static void
start(const struct cmd *c)
{
	sigset_t all, before;
	pthread_t thread;

	p.name = c->spec->name;
	p.is_started = true;
	if (c->quiet || !cmd_can_erase(STDERR_FILENO))
		return;
	make_lock();
	if (!cmd_streams_take(before_output, after_output))
		return;
	pthread_atfork(NULL, NULL, after_fork);
	atexit(cmd_progress_end);
	intercept(SIGINT);
	intercept(SIGTERM);
	/* Signals are for the program's own thread, which may block them. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	p.is_on = pthread_create(&thread, NULL, run, NULL) == 0;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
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
		cmd_work_begin(&p.work, cmd_now_ms());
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
	p.look = NULL;
	pthread_mutex_unlock(&p.lock);
}
