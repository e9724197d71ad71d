/* watch.c - watch a cluster on a terminal: its state, the last minutes, and
 * the newest entries. */

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <langinfo.h>
#include <limits.h>
#include <locale.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>
#include <wchar.h>

#include "raftkit_recent.h"
#include "shared/cmd.h"
#include "shared/progress.h"
#include "status/table.h"
#include "status/watch.h"

/* ---- the screen ---- */

/* A picture on the whole terminal, drawn again and again.
 *
 * It uses the alternate screen, so that what was on the terminal comes back at
 * the end. Each row is written over the old one, and the whole picture in one
 * piece: nothing is cleared before, so nothing flickers. */

/* The alternate screen, without a cursor; and back. */
#define ENTER "\033[?1049h\033[?25l"
#define LEAVE "\033[?25h\033[?1049l"

#define HOME       "\033[H"
#define ERASE_LINE "\033[K"
#define ERASE_REST "\033[J"

/* There is one terminal. */
static struct {
	volatile sig_atomic_t is_open;
	int fd;      /* The terminal. */
	int picture; /* Standard output leads there while one is printed. */
	char *text;
	size_t len;
} screen;

static bool
put(const char *text, size_t len)
{
	ssize_t n;

	while (len > 0) {
		n = write(screen.fd, text, len);
		if (n < 0 && errno != EINTR)
			return false;
		if (n > 0) {
			text += n;
			len -= (size_t)n;
		}
	}
	return true;
}

static void
leave(void)
{
	if (screen.is_open)
		put(LEAVE, strlen(LEAVE));
	screen.is_open = false;
}

static void
enter(void)
{
	put(ENTER, strlen(ENTER));
	screen.is_open = true;
}

static void on_signal(int number);

static void
intercept(int number)
{
	/* In the handler the signal does what it does by itself. */
	const struct sigaction ours = {.sa_handler = on_signal,
				       .sa_flags =
					       (int)SA_RESETHAND | SA_NODEFER};
	struct sigaction before;

	sigaction(number, &ours, &before);
	if (before.sa_handler == SIG_IGN)
		sigaction(number, &before, NULL);
}

/* The program ends, or the user stops it for a while. */
static void
on_signal(int number)
{
	bool was_open = screen.is_open;

	leave();
	raise(number);
	/* Here it was continued; or nobody could have done so, then the kernel
	 * has not stopped it. */
	intercept(number);
	if (was_open)
		enter();
}

/* It only ends the pause between two pictures. */
static void
on_resize(int number)
{
	(void)number;
}

/* Take the terminal on standard output. It is given back when the program ends
 * or is stopped. */
static void
cmd_screen_open(void)
{
	const struct sigaction resize = {.sa_handler = on_resize};

	setlocale(LC_CTYPE, "");
	fflush(stdout);
	screen.fd = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
	screen.picture = memfd_create("picture", MFD_CLOEXEC);
	if (screen.fd < 0 || screen.picture < 0)
		abort();
	intercept(SIGTSTP);
	intercept(SIGHUP);
	intercept(SIGQUIT);
	sigaction(SIGWINCH, &resize, NULL);
	atexit(leave);
	enter();
}

static struct winsize
size(void)
{
	struct winsize size;

	if (ioctl(screen.fd, TIOCGWINSZ, &size) < 0 || size.ws_col == 0 ||
	    size.ws_row == 0)
		size = (struct winsize){.ws_col = 80, .ws_row = 24};
	return size;
}

/* What there is room for. After a character in the last column, terminals
 * differ in where they are. */
static size_t
cmd_screen_columns(void)
{
	return size().ws_col - 1U;
}

static size_t
cmd_screen_rows(void)
{
	return size().ws_row;
}

/* Whether it shows UTF-8, as the locale says. */
static bool
cmd_screen_is_utf8(void)
{
	return strcmp(nl_langinfo(CODESET), "UTF-8") == 0;
}

/* Print the row at `p` as far as it fits. What the terminal cannot show, or
 * would obey, becomes a question mark. Returns the start of the next row. */
static const char *
print_row(FILE *to, const char *p, const char *end, size_t columns)
{
	const char *newline = memchr(p, '\n', (size_t)(end - p));
	mbstate_t state = {0};
	wchar_t character;
	size_t len;
	int width;

	if (newline != NULL)
		end = newline;
	for (; p < end; p += len) {
		len = mbrtowc(&character, p, (size_t)(end - p), &state);
		width = len <= (size_t)(end - p) ? wcwidth(character) : -1;
		if (len == 0 || len > (size_t)(end - p)) {
			len = 1;
			state = (mbstate_t){0};
		}
		if ((size_t)(width < 0 ? 1 : width) > columns)
			break;
		columns -= (size_t)(width < 0 ? 1 : width);
		if (width < 0)
			putc('?', to);
		else
			fwrite(p, 1, len, to);
	}
	return newline != NULL ? newline + 1 : end;
}

/* Write the first `rows` rows of the picture; between them stands `between`. */
static bool
print_picture(size_t rows, const char *before, const char *between,
	      const char *after)
{
	size_t columns = cmd_screen_columns(), len;
	const char *p = screen.text, *end = screen.text + screen.len;
	char *text = NULL;
	FILE *to = open_memstream(&text, &len);
	bool is_written;

	if (to == NULL)
		abort();
	fputs(before, to);
	while (p < end && rows-- > 0) {
		p = print_row(to, p, end, columns);
		if (p < end && rows > 0)
			fputs(between, to);
	}
	fputs(after, to);
	if (fclose(to) != 0)
		abort();
	is_written = put(text, len);
	free(text);
	return is_written;
}

/* All that is printed to standard output between these two is the next picture.
 * It is cut to the size of the terminal. cmd_screen_draw() returns false if it
 * cannot be written. */
static void
cmd_screen_begin(void)
{
	fflush(stdout);
	if (ftruncate(screen.picture, 0) < 0 ||
	    lseek(screen.picture, 0, SEEK_SET) < 0 ||
	    dup2(screen.picture, STDOUT_FILENO) < 0)
		abort();
}

static bool
cmd_screen_draw(void)
{
	off_t len;

	if (fflush(stdout) != 0 || dup2(screen.fd, STDOUT_FILENO) < 0)
		abort();
	len = lseek(screen.picture, 0, SEEK_END);
	free(screen.text);
	screen.text = malloc((size_t)len + 1);
	if (screen.text == NULL ||
	    pread(screen.picture, screen.text, (size_t)len, 0) != len)
		abort();
	screen.len = (size_t)len;
	return print_picture(cmd_screen_rows(), HOME, ERASE_LINE "\r\n",
			     ERASE_LINE ERASE_REST);
}

/* Give it back, and leave the last picture on it as normal output. */
static void
cmd_screen_close(void)
{
	size_t rows = cmd_screen_rows();

	leave();
	/* With the prompt below, its first row can still be seen. */
	if (screen.text != NULL)
		print_picture(rows > 2 ? rows - 2 : 1, "", "\n", "\n");
	free(screen.text);
	screen.text = NULL;
}

/* ---- the last minutes as lines of small bars ---- */

/* The most bars; and the characters for the name before them and the numbers
 * behind. */
#define BARS_MOST 300
#define NAME      10
#define NUMBERS   22

/* The least time for a bar: there are about two samples in it, so none is
 * empty by chance. */
#define BAR_MS 4000

enum row { ROW_COMMITS, ROW_P99, ROW_LAG, ROWS };

static const char *const names[ROWS] = {
	[ROW_COMMITS] = "commits/s",
	[ROW_P99] = "p99 ms",
	[ROW_LAG] = "lag",
};

/* The newest bar is the last one; below 0: there is nothing to show. */
struct bars {
	double height[BARS_MOST];
	size_t count;
};

/* The value of sample `i`, which is not the first one; below 0: none. */
static double
value_of(const struct rk_recent *r, enum row row, size_t i)
{
	const struct rk_recent_sample *s = r->samples[i],
				      *before = r->samples[i - 1];

	switch (row) {
	case ROW_COMMITS:
		if (before->ms_ago <= s->ms_ago || before->commit > s->commit)
			return -1;
		return (double)(s->commit - before->commit) * 1000 /
		       (double)(before->ms_ago - s->ms_ago);
	case ROW_P99:
		return s->append_p99_us == RK_RECENT_NONE
			       ? -1
			       : (double)s->append_p99_us / 1000;
	case ROW_LAG:
	case ROWS:
		break;
	}
	return s->lag == RK_RECENT_NONE ? -1 : (double)s->lag;
}

/* How many bars lie between now and then. A bar begins at a round time, so that
 * it looks the same until it leaves. */
static uint64_t
bars_ago(uint64_t ms_ago, uint64_t bar_ms)
{
	uint64_t now_ms = cmd_now_ms() + (UINT64_C(1) << 40);

	return now_ms / bar_ms - (now_ms - ms_ago) / bar_ms;
}

/* Each bar is for an equal time, and as high as the highest value in it. */
static void
fill(struct bars *b, const struct rk_recent *r, enum row row)
{
	uint64_t bar_ms = BAR_MS, bar, newest;
	double value;
	size_t i;

	while (bars_ago(r->samples[0]->ms_ago, bar_ms) + 1 >= b->count &&
	       b->count > 1)
		bar_ms += BAR_MS;
	for (i = 0; i < b->count; i++)
		b->height[i] = -1;
	/* The present bar may have no sample yet. */
	newest = bars_ago(r->samples[r->sample_count - 1]->ms_ago, bar_ms) > 0;
	for (i = 1; i < r->sample_count; i++) {
		bar = bars_ago(r->samples[i]->ms_ago, bar_ms) - newest;
		bar = bar < b->count ? b->count - 1 - bar : 0;
		value = value_of(r, row, i);
		if (value > b->height[bar])
			b->height[bar] = value;
	}
}

static void
print_bars(const struct bars *b, double most)
{
	static const char *const utf8[] = {"▁", "▂", "▃", "▄",
					   "▅", "▆", "▇", "█"};
	static const char *const ascii[] = {"_", ".", "-", "=",
					    "+", "*", "%", "#"};
	const char *const *bar = cmd_screen_is_utf8() ? utf8 : ascii;
	size_t i;

	for (i = 0; i < b->count; i++)
		fputs(b->height[i] < 0 ? " "
		      : most > 0       ? bar[(size_t)(b->height[i] / most * 7)]
				       : bar[0],
		      stdout);
}

static void
print_number(double n)
{
	bool is_whole = n >= 10 || n == (double)(unsigned)n;

	printf(is_whole ? " %.0f" : " %.1f", n);
}

/* Print three rows of at most `columns` characters: commits a second, the 99th
 * percentile of appends, and how far a follower lags. */
static void
cmd_plot(const struct rk_recent *r, size_t columns)
{
	struct bars b = {.count = columns > NAME + NUMBERS
					  ? columns - NAME - NUMBERS
					  : 1};
	double most, last;
	enum row row;
	size_t i;

	if (b.count > BARS_MOST)
		b.count = BARS_MOST;
	for (row = 0; row < ROWS && r->sample_count > 1; row++) {
		fill(&b, r, row);
		most = 0;
		for (i = 0; i < b.count; i++)
			most = b.height[i] > most ? b.height[i] : most;
		last = value_of(r, row, r->sample_count - 1);
		printf("%-*s", NAME, names[row]);
		print_bars(&b, most);
		if (last >= 0)
			print_number(last);
		else
			fputs(" -", stdout);
		if (most > 0) {
			fputs(", most", stdout);
			print_number(most);
		}
		putchar('\n');
	}
}

/* ---- events and new entries ---- */

/* The most entries to keep, and of each the most bytes to show. */
#define CMD_NEWS_ENTRIES 64
#define CMD_NEWS_BYTES   256

/* A zeroed structure has none. */
struct cmd_news {
	struct rk_recent *recent; /* NULL: it has not come yet. */
	uint64_t recent_ms;       /* When it came. */
	/* The newest entries, the oldest of them first. */
	struct cmd_news_entry {
		rk_index index;
		uint64_t time_ms;
		size_t len;
		char data[CMD_NEWS_BYTES];
	} entries[CMD_NEWS_ENTRIES];
	size_t count;
	rk_index read; /* The last one. */
};

static bool
keep(void *user, const struct rk_entry *e)
{
	struct cmd_news *n = user;
	struct cmd_news_entry *to;

	if (n->count == CMD_NEWS_ENTRIES)
		memmove(n->entries, n->entries + 1,
			--n->count * sizeof n->entries[0]);
	to = &n->entries[n->count++];
	to->index = e->index;
	to->time_ms = e->time_ms;
	to->len = e->len < CMD_NEWS_BYTES ? e->len : CMD_NEWS_BYTES;
	memcpy(to->data, e->data, to->len);
	n->read = e->index;
	return true;
}

/* Read the entries that are new, but no more than can be kept. */
static void
read_entries(struct cmd_news *n, struct rk_client *client, rk_index commit)
{
	struct rk_read what = {.from = -CMD_NEWS_ENTRIES, .level = RK_STALE};
	struct rk_error ignored;
	enum rk_code rc;

	if (commit <= n->read)
		return;
	if (n->read > 0 && commit - n->read < CMD_NEWS_ENTRIES)
		what.from = (int64_t)n->read + 1;
	else
		n->count = 0;
	/* If that fails, the next call reads them. */
	rc = rk_client_read(client, &what, keep, n, &ignored);
	(void)rc;
}

/* Ask for the news of a cluster that has this status. False: the member that
 * was asked has a version that is too old for that. */
static bool
cmd_news_ask(struct cmd_news *n, struct rk_client *client,
	     const struct rk_cluster_status *s)
{
	struct rk_recent *recent;
	enum rk_code rc = RK_NO_LEADER;
	rk_index commit = 0;
	struct rk_error err;
	size_t i;

	/* Only a leader has all. */
	if (s->leader != 0)
		rc = rk_client_recent(client, false, &recent, &err);
	if (rc != RK_OK && rc != RK_ABSENT)
		rc = rk_client_recent(client, true, &recent, &err);
	if (rc == RK_ABSENT)
		return false;
	if (rc == RK_OK) {
		rk_recent_free(n->recent);
		n->recent = recent;
		n->recent_ms = cmd_now_ms();
	}
	for (i = 0; i < s->count; i++) {
		if (s->members[i].commit > commit)
			commit = s->members[i].commit;
	}
	read_entries(n, client, commit);
	return true;
}

static void
print_clock(uint64_t time_ms)
{
	time_t seconds = (time_t)(time_ms / 1000);
	char text[16] = "";
	struct tm tm;

	if (localtime_r(&seconds, &tm) != NULL)
		strftime(text, sizeof text, "%H:%M:%S", &tm);
	printf("%s ", text);
}

static void
print_events(const struct cmd_news *n, size_t count)
{
	const struct rk_recent *r = n->recent;
	const struct rk_recent_event *e;
	struct timespec now;
	uint64_t came_ms;
	size_t i;

	clock_gettime(CLOCK_REALTIME, &now);
	came_ms = (uint64_t)now.tv_sec * 1000 +
		  (uint64_t)now.tv_nsec / 1000000 -
		  (cmd_now_ms() - n->recent_ms);
	for (i = r->event_count - count; i < r->event_count; i++) {
		e = r->events[i];
		print_clock(came_ms - e->ms_ago);
		cmd_print_escaped(stdout, e->text, strlen(e->text), true);
		putchar('\n');
	}
}

/* Print the newest events and entries, as many as fit into `rows`: at most half
 * of them events, unless there are few entries. */
static void
cmd_news_print(const struct cmd_news *n, size_t rows)
{
	size_t events = n->recent != NULL ? n->recent->event_count : 0;
	size_t count = n->count;
	size_t most = count < rows - rows / 2 ? rows - count : rows / 2;
	const struct cmd_news_entry *e;

	if (events > most)
		events = most;
	if (count > rows - events)
		count = rows - events;
	if (events > 0)
		print_events(n, events);
	for (e = n->entries + n->count - count; e < n->entries + n->count;
	     e++) {
		print_clock(e->time_ms);
		printf("%" PRIu64 " ", e->index);
		cmd_print_escaped(stdout, e->data, e->len, true);
		putchar('\n');
	}
}

/* ---- watching ---- */

/* A cluster that does not answer must not stop the picture for longer. */
#define TIMEOUT_MS 2000

struct watch {
	struct cmd cmd;
	struct rk_client *client;
	struct cmd_signals signals;
	struct cmd_rates rates;
	struct cmd_news news;
	uint64_t lost_ms; /* When the cluster was last lost; 0: not. */
	bool is_written;  /* The terminal takes the pictures. */
};

static void
print_members(const struct rk_cluster_status *s)
{
	const struct rk_member_status *m;
	char stream[64];

	printf("%2s %-13s %7s %-12s %s\n", "ID", "ROLE", "LAG", "STREAM",
	       "ADDR");
	for (m = s->members; m < s->members + s->count; m++) {
		cmd_format_stream(stream, m);
		printf("%2" PRIu64 " %-13s ", m->id,
		       m->reachable ? m->role : "-");
		if (m->has_stream)
			printf("%7" PRIu64, m->stream.lag);
		else
			printf("%7s", "-");
		printf(" %-12s %s %s\n", stream,
		       m->address + 7 * (m->address[0] == 'h'), m->error);
	}
}

static void
print_lost(struct watch *w, const struct rk_error *err)
{
	size_t rows = cmd_screen_rows();

	if (w->lost_ms == 0)
		w->lost_ms = cmd_now_ms();
	printf("no answer for %" PRIu64 " s: %s\n",
	       (cmd_now_ms() - w->lost_ms) / 1000, err->text);
	if (rows > 1)
		cmd_news_print(&w->news, rows - 1);
}

static void
print_cluster(struct watch *w, const struct rk_cluster_status *s, bool has_news)
{
	size_t rows = cmd_screen_rows(), used = s->count + 5;
	/* Empty rows between the parts, if there is room. */
	const char *gap = rows > used + 12 ? "\n" : "";

	w->lost_ms = 0;
	if (!has_news) {
		cmd_print_table(s, w->cmd.verbose);
		cmd_print_verdict(s);
		cmd_print_rates(&w->rates, s);
		return;
	}
	cmd_print_verdict(s);
	fputs(gap, stdout);
	if (w->cmd.verbose)
		cmd_print_table(s, true);
	else
		print_members(s);
	fputs(gap, stdout);
	if (w->news.recent != NULL)
		cmd_plot(w->news.recent, cmd_screen_columns());
	fputs(gap, stdout);
	used += 3 * strlen(gap);
	if (rows > used)
		cmd_news_print(&w->news, rows - used);
}

/* Draw one picture. False: it is the last one. */
static bool
draw(struct watch *w)
{
	struct rk_cluster_status *s = NULL;
	struct rk_error err;
	enum rk_code rc = rk_client_status(w->client, &s, &err);
	bool has_news = rc == RK_OK && cmd_news_ask(&w->news, w->client, s);

	/* What a signal has cut short is not shown. */
	if (w->signals.count == 0) {
		cmd_screen_begin();
		if (rc == RK_OK)
			print_cluster(w, s, has_news);
		else
			print_lost(w, &err);
		w->is_written = cmd_screen_draw();
	}
	rk_cluster_status_free(s);
	return w->signals.count == 0 && w->is_written;
}

int
cmd_watch(const struct cmd *c, uint64_t every_ms)
{
	struct watch w = {.cmd = *c, .is_written = true};
	int pause_ms = every_ms < INT_MAX ? (int)every_ms : INT_MAX;
	struct pollfd signal = {.events = POLLIN};

	if (w.cmd.client.timeout_ms == 0 ||
	    w.cmd.client.timeout_ms > TIMEOUT_MS)
		w.cmd.client.timeout_ms = TIMEOUT_MS;
	w.client = cmd_client(&w.cmd);
	cmd_progress_end();
	cmd_signals_catch(&w.signals, c, w.client);
	w.signals.is_final = true;
	signal.fd = w.signals.fd;
	cmd_screen_open();
	while (draw(&w)) {
		if (poll(&signal, 1, pause_ms) > 0)
			break;
	}
	cmd_signals_take(&w.signals);
	cmd_screen_close();
	rk_recent_free(w.news.recent);
	rk_client_close(w.client);
	return w.is_written ? cmd_signals_end(&w.signals) : RK_FAILED;
}
