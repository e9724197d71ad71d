/* program_pipeline.c - a long-running program that reads entries as lines on
 * its standard input.
 *
 * Entries are pipelined: as many as fit into the pipe are written before their
 * replies are read. Replies are matched to entries by counting lines, so extra
 * output must be detected:
 *
 *   - before an entry is written there is no output;
 *   - there are never more replies than entries that were written;
 *   - nothing follows the last reply. If many entries were written at once,
 *     more output could still be in flight, so there is a short wait.
 *
 * After extra output the program is restarted, and gets each entry only after
 * its reply to the previous one, with a pause after the suspect entries. This
 * identifies the entry that is the cause.
 *
 * With a marker each reply ends with a number, so none of this is needed. */

#include "disk/machine/program.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "disk/machine/replies.h"

/* This many entries before a batch with extra output are also suspect. */
#define SUSPECT_ENTRIES 16U

/* How long to wait for extra output. FIRST_MS applies after the first reply,
 * which may be a banner, and after a few suspects. MANY_MS applies after a
 * batch, unless the program goes to sleep sooner. */
#define FIRST_MS 50
#define MANY_MS  2

/* With more than MANY replies outstanding, sleep between reads: a program that
 * flushes each reply would wake this thread every time, which slows down
 * both. */
#define MANY     256U
#define SLEEP_NS 300000

/* The capacity of both pipes. */
#define PIPE_BYTES (1 << 20)

/* Encode this much ahead, so that the program has work while the rest is
 * encoded. */
#define AHEAD_BYTES (64U << 10)

/* A missing reply is traced after this time. */
#define SILENT_MS 10000

/* How long to wait for the exit status of a program that closed its output. */
#define END_MS 1000

static int
open_stat(pid_t pid)
{
	char path[40];

	snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
	return open(path, O_RDONLY | O_CLOEXEC);
}

/* Whether the program is blocked rather than running. */
static bool
is_sleeping(const struct program_child *c)
{
	char text[64] = "";
	const char *end;

	/* `PID (NAME) S ...`, with at most 15 bytes of the name. */
	if (c->stat < 0 || pread(c->stat, text, sizeof text - 1, 0) <= 0)
		return true;
	end = strrchr(text, ')');
	return end == nullptr || end[1] == '\0' || end[2] != 'R';
}

static void
close_child(struct program_child *c)
{
	close(c->in);
	close(c->in_end);
	program_close(&c->out);
	program_close(&c->exit);
	program_close(&c->stat);
	c->pid = 0;
}

void
program_end(struct program *p)
{
	program_group_end(&p->group);
	if (p->child.pid == 0)
		return;
	kill(p->child.pid, SIGKILL); /* In case it left the group. */
	while (waitpid(p->child.pid, nullptr, 0) < 0 && errno == EINTR)
		continue;
	close_child(&p->child);
}

/* The program has exited or closed its output: report which. */
static enum rk_code
report_exit(struct program *p, struct rk_error *err)
{
	int status = 0;

	if (!program_has_ended(p->child.pid, END_MS, &status)) {
		program_end(p);
		return error_set(err, RK_FAILED,
				 "%s closed its standard output",
				 p->command[0]);
	}
	close_child(&p->child);
	program_group_end(&p->group);
	return program_report_end(p->command[0], status, err);
}

static void
read_output(struct program *p)
{
	program_read(&p->child.out, &p->output);
	if (p->config.reply == RK_REPLY_NONE)
		p->output.len = 0;
}

/* In marker mode, add the command that makes the program print the marker. */
static void
add_marker(struct program *p)
{
	const char *marker = p->config.marker, *at;

	if (p->config.reply != RK_REPLY_MARKER)
		return;
	at = strstr(marker, "%m");
	assert(at != nullptr);
	bytes_printf(&p->to_write, "%.*s%s%" PRIu64 "%s\n", (int)(at - marker),
		     marker, p->mark, ++p->asked, at + 2);
}

static void
add_entries(struct program *p)
{
	while (p->entry_count > 0 &&
	       p->to_write.len - p->written < AHEAD_BYTES) {
		bytes_append(&p->to_write, p->entries->data, p->entries->len);
		bytes_append_char(&p->to_write, '\n');
		add_marker(p);
		p->entries++;
		p->entry_count--;
	}
}

/* Write more input to the program. False if there is nothing to write, or the
 * pipe is full. */
static bool
write_more(struct program *p)
{
	const uint8_t *at = p->to_write.data + p->written, *end;
	size_t left = p->to_write.len - p->written;
	ssize_t n = left > 0 ? write(p->child.in, at, left) : 0;

	if (n <= 0)
		return false;
	p->written += (size_t)n;
	end = at + n;
	while ((at = memchr(at, '\n', (size_t)(end - at))) != nullptr) {
		p->lines_written++;
		at++;
	}
	add_entries(p);
	return true;
}

/* The program has been silent for another `ms`. */
static enum rk_code
note_silence(struct program *p, uint64_t ms, struct rk_error *err)
{
	char text[512];

	p->silent_ms += ms;
	if (p->silent_ms >= p->config.limit_ms)
		return error_set(err, RK_FAILED,
				 "%s has not answered for %" PRIu64 " s",
				 p->command[0], p->silent_ms / 1000);
	if (p->silent_ms < SILENT_MS)
		return RK_OK;
	if (p->is_late)
		return RK_OK;
	snprintf(text, sizeof text,
		 "%.300s has not answered for %" PRIu64 " s; %s", p->command[0],
		 p->silent_ms / 1000,
		 p->config.reply == RK_REPLY_MARKER
			 ? "does it know the marker, and is the last "
			   "entry complete?"
			 : "does it write each answer at once, "
			   "without a buffer?");
	program_trace(&p->logger, TRACE_WARNING, text);
	p->is_late = true;
	return RK_OK;
}

/* Read or write if possible; otherwise wait. */
static enum rk_code
exchange(struct program *p, struct rk_error *err)
{
	struct program_child *c = &p->child;
	bool writes = p->written < p->to_write.len;
	struct pollfd polls[4] = {{c->out, POLLIN, 0},
				  {p->stop, POLLIN, 0},
				  {writes ? c->in : -1, POLLOUT, 0},
				  {c->exit, POLLIN, 0}};
	uint64_t limit_ms = SILENT_MS;

	if (c->out < 0 && p->config.reply != RK_REPLY_NONE)
		return report_exit(p, err);
	if (p->config.limit_ms - p->silent_ms < SILENT_MS)
		limit_ms = p->config.limit_ms - p->silent_ms;
	if (poll(polls, 4, (int)limit_ms) == 0)
		return note_silence(p, limit_ms, err);
	if (polls[1].revents != 0)
		return error_set(err, RK_FAILED, "the member is stopping");
	else if (polls[0].revents != 0)
		read_output(p);
	else if (polls[3].revents != 0)
		return report_exit(p, err);
	else if (polls[2].revents != 0)
		write_more(p);
	return RK_OK;
}

/* ---- replies ---- */

static enum rk_code
report_extra_output(struct program *p, size_t from, struct rk_error *err)
{
	const char *text = (const char *)p->output.data + from;
	size_t len = p->output.len - from;
	const char *end = memchr(text, '\n', len);

	if (end != nullptr)
		len = (size_t)(end - text);
	p->is_lockstep = true;
	/* The output may have been caused by a slightly earlier entry. */
	p->suspect_from = p->sent_before > SUSPECT_ENTRIES
				  ? p->sent_before - SUSPECT_ENTRIES
				  : 0;
	p->suspect_to = p->sent;
	return error_set(err, RK_FAILED,
			 "%s printed more lines than it got entries (`%.*s'): "
			 "a banner, or two lines for one entry?",
			 p->command[0], (int)(len < 80 ? len : 80), text);
}

/* Find the marker line that ends a reply. Its number shows whether the program
 * skipped or repeated a marker. */
static enum rk_code
find_mark(struct program *p, const uint8_t *at, size_t left, size_t *len,
	  size_t *taken, struct rk_error *err)
{
	const uint8_t *mark = memmem(at, left, p->mark, strlen(p->mark));
	const uint8_t *end =
		mark != nullptr ? memchr(mark, '\n', left - (size_t)(mark - at))
				: nullptr;
	char expected[24];
	size_t digits;

	*taken = 0;
	if (end == nullptr)
		return RK_OK;
	digits = (size_t)snprintf(expected, sizeof expected, "%" PRIu64,
				  p->answered + 1);
	mark += strlen(p->mark);
	if ((size_t)(end - mark) < digits ||
	    memcmp(mark, expected, digits) != 0 ||
	    (mark + digits < end && mark[digits] >= '0' && mark[digits] <= '9'))
		return error_set(err, RK_FAILED,
				 "%s did not print its marker once after each "
				 "entry: was one incomplete?",
				 p->command[0]);
	p->answered++;
	*taken = (size_t)(end + 1 - at);
	*len = (size_t)(mark - at) - strlen(p->mark);
	if (*len > 0 && at[*len - 1] == '\n')
		--*len;
	return RK_OK;
}

/* Whether an entry is partly written. */
static bool
is_mid_line(const struct program *p)
{
	return p->written > 0 && p->to_write.data[p->written - 1] != '\n';
}

/* Find the next reply. `*taken` is its length including the terminator, or 0 if
 * it is incomplete. */
static enum rk_code
find_reply(struct program *p, size_t from, size_t *len, size_t *taken,
	   struct rk_error *err)
{
	size_t left = p->output.len - from;
	const uint8_t *at, *end;

	*taken = 0;
	if (left == 0)
		return RK_OK;
	at = p->output.data + from;
	if (p->config.reply == RK_REPLY_MARKER)
		return find_mark(p, at, left, len, taken, err);
	end = memchr(at, '\n', left);
	/* A partial reply to a partly written entry is allowed. */
	if (p->answered == p->lines_written &&
	    (end != nullptr || !is_mid_line(p)))
		return report_extra_output(p, from, err);
	if (end != nullptr) {
		p->answered++;
		*taken = (size_t)(end + 1 - at);
		*len = *taken - 1;
	}
	return RK_OK;
}

/* A sleeping program is waiting for input, and has written all its output. */
static void
wait_for_sleep(const struct program *p)
{
	uint64_t until_ms = clock_now_ms() + MANY_MS;

	while (!is_sleeping(&p->child) && clock_now_ms() < until_ms)
		sched_yield();
}

/* Fail if there is extra output after `from`, or if some arrives within
 * `limit_ms`. */
static enum rk_code
check_extra_output(struct program *p, size_t from, int limit_ms,
		   struct rk_error *err)
{
	struct pollfd ready = {p->child.out, POLLIN, 0};

	if (p->config.reply != RK_REPLY_LINE)
		return RK_OK;
	if (p->output.len == from && limit_ms == MANY_MS) {
		wait_for_sleep(p);
		limit_ms = 0;
	}
	if (p->output.len == from && poll(&ready, 1, limit_ms) == 1)
		read_output(p);
	return p->output.len > from ? report_extra_output(p, from, err) : RK_OK;
}

/* Consume a reply if one is complete, and advance `*from` past it. */
static enum rk_code
take_reply(struct program *p, size_t *from, size_t *count,
	   struct rk_replies *replies, struct rk_error *err)
{
	size_t len = 0, taken = 0;

	if (*count > 0 && find_reply(p, *from, &len, &taken, err))
		return err->code;
	if (taken == 0)
		return RK_OK;
	/* Check before delivering the reply, so that this entry gets the
	 * error. */
	if (*count == 1 &&
	    check_extra_output(p, *from + taken, p->settle_ms, err))
		return err->code;
	rk_reply(replies, p->output.data + *from, len);
	*from += taken;
	--*count;
	p->silent_ms = 0;
	p->is_late = false;
	return RK_OK;
}

/* Write the pending input, and read `count` replies. */
static enum rk_code
round_trip(struct program *p, size_t count, struct rk_replies *replies,
	   struct rk_error *err)
{
	enum rk_code rc = check_extra_output(p, 0, 0, err);
	size_t from = 0, before;

	p->silent_ms = 0;
	p->lines_written = p->answered;
	while (!rc && (count > 0 || p->written < p->to_write.len)) {
		before = from;
		rc = take_reply(p, &from, &count, replies, err);
		if (rc || from > before)
			continue;
		bytes_consume(&p->output, from);
		from = 0;
		if (count > MANY && !write_more(p))
			nanosleep(&(struct timespec){.tv_nsec = SLEEP_NS},
				  nullptr);
		rc = p->output.len > PROGRAM_REPLY_BYTES
			     ? error_set(err, RK_FAILED,
					 "%s: an answer of more than 8 MiB",
					 p->command[0])
			     : exchange(p, err);
	}
	bytes_consume(&p->output, from);
	p->to_write.len = p->written = 0;
	return rc;
}

/* ---- sending entries ---- */

/* How long to wait for extra output after the last reply to these entries. */
static int
settle_ms(const struct program *p, rk_index first, size_t count)
{
	bool is_suspect = p->suspect_from <= first && first <= p->suspect_to;

	if (p->is_new || (is_suspect && p->suspect_to - p->suspect_from <=
						2 * SUSPECT_ENTRIES))
		return FIRST_MS;
	return is_suspect || count > 1 ? MANY_MS : 0;
}

/* Write these entries, and read their replies. */
static enum rk_code
send_batch(struct program *p, const struct rk_entry *entries, size_t count,
	   struct rk_replies *replies, struct rk_error *err)
{
	bool has_replies = p->config.reply != RK_REPLY_NONE;

	p->settle_ms = settle_ms(p, entries[0].index, count);
	p->sent_before = p->sent;
	p->sent = entries[count - 1].index;
	p->entries = entries;
	p->entry_count = count;
	add_entries(p);
	if (round_trip(p, has_replies ? count : 0, replies, err))
		return err->code;
	while (!has_replies && count-- > 0)
		rk_reply(replies, "", 0);
	return RK_OK;
}

/* The number of entries before the first that has a newline. */
static size_t
count_lines(const struct rk_entry *entries, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (entries[i].len > 0 &&
		    memchr(entries[i].data, '\n', entries[i].len) != nullptr)
			break;
	return i;
}

static enum rk_code
send_lines(struct program *p, const struct rk_entry *entries, size_t count,
	   struct rk_replies *replies, struct rk_error *err)
{
	bool one_by_one = p->config.reply == RK_REPLY_LINE && p->is_lockstep;
	size_t i = 0;

	/* The replies to a large batch are kept only if none was a banner. */
	if (p->is_new && count > 0 && (p->is_lockstep || count <= MANY)) {
		if (send_batch(p, entries, 1, replies, err))
			return err->code;
		i = 1;
	}
	p->is_new = p->is_new && count == 0;
	for (; one_by_one && i < count; i++)
		if (send_batch(p, &entries[i], 1, replies, err))
			return err->code;
	return i < count ? send_batch(p, &entries[i], count - i, replies, err)
			 : RK_OK;
}

enum rk_code
program_apply(void *user, const struct rk_entry *entries, size_t count,
	      struct rk_replies *replies, struct rk_error *err)
{
	size_t lines = count_lines(entries, count);
	struct program *p = user;
	enum rk_code rc;

	if (p->child.pid == 0)
		return error_set(err, RK_FAILED, "%s is not running",
				 p->command[0]);
	rc = send_lines(p, entries, lines, replies, err);
	if (!rc && lines < count)
		rc = error_set(err, RK_FAILED,
			       "%s reads lines, but entry %" PRIu64
			       " has a newline",
			       p->command[0], entries[lines].index);
	if (rc)
		program_end(p);
	return rc;
}

/* Write the pending input and a marker, and discard the reply. */
static enum rk_code
skip_reply(struct program *p, struct rk_error *err)
{
	struct rk_replies *reply = rk_replies_new();
	enum rk_code rc;

	add_marker(p);
	rc = round_trip(p, 1, reply, err);
	rk_replies_free(reply);
	if (rc)
		program_end(p);
	return rc;
}

enum rk_code
program_request(struct program *p, const char *text, struct rk_error *err)
{
	if (p->child.pid == 0)
		return error_set(err, RK_FAILED, "%s is not running",
				 p->command[0]);
	bytes_printf(&p->to_write, "%s\n", text);
	return skip_reply(p, err);
}

enum rk_code
program_start(struct program *p, struct rk_error *err)
{
	struct program_child *c = &p->child;
	int in[2], out[2];
	enum rk_code rc;

	if (program_pipe(in, 1, err))
		return err->code;
	if (program_pipe(out, 0, err)) {
		close(in[0]);
		close(in[1]);
		return err->code;
	}
	/* If this fails, the pipes merely hold fewer lines. */
	fcntl(in[1], F_SETPIPE_SZ, PIPE_BYTES);
	fcntl(out[0], F_SETPIPE_SZ, PIPE_BYTES);
	rc = program_spawn(p, &p->group, p->command,
			   (int[]){in[0], out[1], p->logger.in}, &c->pid, err);
	close(out[1]);
	c->in = in[1];
	c->in_end = in[0];
	c->out = out[0];
	c->exit = !rc ? program_exit_fd(c->pid) : -1;
	c->stat = !rc ? open_stat(c->pid) : -1;
	if (rc)
		close_child(c);
	p->entry_count = 0;
	p->to_write.len = p->written = p->output.len = 0;
	p->asked = p->answered = p->sent = 0;
	p->settle_ms = 0;
	p->is_new = p->config.reply == RK_REPLY_LINE;
	p->is_late = false;
	/* Any output before the first marker is a banner. */
	if (!rc && p->config.reply == RK_REPLY_MARKER)
		return skip_reply(p, err);
	return rc;
}
