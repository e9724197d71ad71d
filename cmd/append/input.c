/* input.c - entries from arguments, or from a descriptor, read ahead in
 * bounded memory. */

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "append/input.h"
#include "raftkit_config.h"
#include "shared/cmd_progress.h"
#include "shared/encoding.h"

/* Large enough for several batches: the next one is read while one is sent. */
#define BUFFER_BYTES (4U << 20)

/* Every cluster refuses an entry of this length, also one in JSON or base64. */
#define BUFFER_MAX_BYTES (64U << 20)

#define IDLE_MS 1000

/* A file that has not changed for this time is complete, even if its last line
 * has no newline. */
#define FRESH_S 10

/* Whether another program may still be writing the file. A pipe that has ended
 * is complete. */
static bool
is_written(int fd)
{
	struct timespec now;
	struct stat st;

	return fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
	       clock_gettime(CLOCK_REALTIME, &now) == 0 &&
	       now.tv_sec - st.st_mtim.tv_sec < FRESH_S;
}

static void
grow(struct input *in, size_t cap)
{
	char *data = realloc(in->data, cap);

	if (data == nullptr)
		abort();
	in->data = data;
	in->cap = cap;
}

void
input_open(struct input *in, char **args, int fd, int separator, bool is_whole)
{
	struct stat st;

	*in = (struct input){.args = args,
			     .fd = fd,
			     .separator = separator,
			     .is_whole = is_whole};
	in->at_end = args != nullptr;
	if (args != nullptr)
		return;
	grow(in, is_whole ? INPUT_WHOLE_BYTES + 1 : BUFFER_BYTES);
	in->is_file = fstat(fd, &st) == 0 && S_ISREG(st.st_mode);
	if (in->is_file)
		in->size_bytes = (uint64_t)st.st_size;
}

void
input_close(struct input *in)
{
	free(in->data);
	*in = (struct input){.fd = -1};
}

enum rk_watch
input_fill(void *user)
{
	struct input *in = user;
	ssize_t n;

	if (in->at_end || in->len == in->cap)
		return RK_WATCH_OFF;
	n = read(in->fd, in->data + in->len, in->cap - in->len);
	if (n > 0) {
		in->len += (size_t)n;
		in->read_bytes += (uint64_t)n;
		return RK_WATCH_ON;
	}
	if (n < 0 && (errno == EINTR || errno == EAGAIN))
		return RK_WATCH_ON;
	in->error = n < 0 ? errno : 0;
	in->at_end = true;
	return RK_WATCH_OFF;
}

/* Whether a read would not block. */
static bool
is_ready(const struct input *in)
{
	struct pollfd p = {.fd = in->fd, .events = POLLIN};

	return !in->at_end && in->len < in->cap && poll(&p, 1, 0) > 0;
}

/* Whether the buffer is full, but does not hold a whole entry. */
static bool
is_stuck(const struct input *in)
{
	return in->len == in->cap &&
	       (in->separator < 0 || memchr(in->data + in->start, in->separator,
					    in->len - in->start) == nullptr);
}

/* The caller no longer uses the earlier entries, so the data may move. */
static void
make_space(struct input *in)
{
	if (in->start > in->cap / 2 || in->start == in->len || is_stuck(in)) {
		in->len -= in->start;
		memmove(in->data, in->data + in->start, in->len);
		in->start = 0;
	}
	if (!is_stuck(in))
		return;
	if (in->cap < BUFFER_MAX_BYTES) {
		grow(in, 2 * in->cap);
	} else {
		in->error = EFBIG;
		in->at_end = true;
		in->len = 0;
		in->count++;
	}
}

static bool
is_blank(const char *p, const char *end)
{
	while (p < end && (*p == ' ' || *p == '\t' || *p == '\r' || *p == '\n'))
		p++;
	return p == end;
}

/* With a blank as the separator of keys, a blank line may be an entry. */
static bool
is_skipped(const struct input *in, const char *begin, const char *end)
{
	const struct rk_data line = {begin, (size_t)(end - begin)};

	if (in->key_separator == nullptr || in->separator < 0)
		return in->is_json && is_blank(begin, end);
	return is_blank(begin + encoding_mark_bytes(line), end) &&
	       memmem(begin, line.len, in->key_separator,
		      strlen(in->key_separator)) == nullptr;
}

uint64_t
input_number(const struct input *in, const struct rk_data *entries, size_t at)
{
	const char *end = entries[at].data;
	uint64_t number = in->passed + 1;
	const char *p;

	if (in->args != nullptr || in->separator < 0)
		return number + at;
	for (p = in->data + in->taken; p < end; p++)
		number += *p == (char)in->separator;
	return number;
}

/* Take the entries that have been read completely. */
static size_t
take_ready(struct input *in, struct rk_data *entries, size_t most,
	   size_t size_bytes)
{
	size_t count = 0;
	size_t size = 0;
	char *begin;
	char *end;
	bool is_cut;

	in->passed += in->passing;
	in->passing = 0;
	make_space(in);
	in->taken = in->start;
	while (count < most && size < size_bytes && in->start < in->len) {
		begin = in->data + in->start;
		end = in->separator < 0 ? nullptr
					: memchr(begin, in->separator,
						 in->len - in->start);
		if (end == nullptr && (!in->at_end || in->error != 0))
			break; /* The entry is not complete yet. */
		is_cut = end == nullptr && in->separator >= 0;
		if (is_cut && count > 0 && in->isolates_last)
			break;
		if (end == nullptr)
			end = in->data + in->len;
		in->passing++;
		if (!is_skipped(in, begin, end)) {
			in->lacks_end = is_cut;
			in->is_cut = is_cut && is_written(in->fd);
			entries[count].data = begin;
			entries[count].len = (size_t)(end - begin);
			size += entries[count++].len;
		}
		in->start = (size_t)(end - in->data);
		in->start += in->start < in->len; /* The separator. */
	}
	in->count += count;
	return count;
}

static size_t
take_args(struct input *in, struct rk_data *entries, size_t most)
{
	size_t count;

	in->passed += in->passing;
	for (count = 0; count < most && *in->args != nullptr; count++) {
		entries[count].data = *in->args;
		entries[count].len = strlen(*in->args++);
	}
	in->passing = count;
	return count;
}

static void
wait_for_input(struct input *in, struct cmd_signals *signals)
{
	struct pollfd p[2] = {{in->fd, POLLIN, 0}, {signals->fd, POLLIN, 0}};
	int count = poll(p, 2, IDLE_MS);

	if (count == 0 && in->on_idle != nullptr && !in->on_idle(in->user))
		in->on_idle = nullptr;
	if (count <= 0)
		return;
	if (p[1].revents != 0)
		cmd_signals_take(signals);
	else
		input_fill(in);
}

size_t
input_take(struct input *in, struct cmd_signals *signals,
	   struct rk_data *entries, size_t most, size_t size_bytes)
{
	size_t count = 0;

	if (in->args != nullptr)
		return take_args(in, entries, most);
	while (signals->count == 0) {
		while (in->len - in->start < size_bytes && is_ready(in))
			input_fill(in);
		if (!in->is_whole || in->at_end || in->len == in->cap)
			count = take_ready(in, entries, most, size_bytes);
		if (count > 0 || in->at_end)
			break;
		wait_for_input(in, signals);
		/* The next entry may be months away. */
		if (in->client != nullptr)
			rk_client_renew_certificate(in->client);
	}
	return count;
}

size_t
input_take_rest(struct input *in, struct rk_data *entries, size_t most,
		size_t size_bytes)
{
	/* The signal may have ended the writer in the middle of a line. */
	in->at_end = false;
	return take_ready(in, entries, most, size_bytes);
}

uint64_t
input_count_all(struct input *in)
{
	struct rk_data entry;

	in->at_end = true;
	in->error = 0;
	while (in->args == nullptr && take_ready(in, &entry, 1, SIZE_MAX) > 0)
		continue;
	return in->count;
}

bool
input_is_done(const struct input *in)
{
	if (in->args != nullptr)
		return *in->args == nullptr;
	return in->at_end && in->start == in->len;
}

void
input_progress(const struct input *in)
{
	if (in->size_bytes > 0)
		cmd_progress_at(in->read_bytes - (in->len - in->start),
				in->size_bytes, nullptr);
	else
		cmd_progress_at(in->passed + in->passing, 0, "entries");
}
