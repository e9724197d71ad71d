/* events.c - what was done, by whom. */

#include "events.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"

#define LINE_BYTES 256

static const char *const names[EVENT_KINDS] = {
	"adding", "added",     "healed",  "halted",  "calm",
	"cancel", "cancelled", "start",   "exit",    "begin",
	"step",   "end",       "cleaned", "locked",  "told",
	"aside",  "wrote",     "back",    "dropped", "came",
};

int
events_open(const char *path)
{
	int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);

	if (fd < 0) {
		perror(path);
		_exit(126);
	}
	return fd;
}

void
events_write(int fd, struct event *rows, size_t count)
{
	char *text = mem_alloc(count, LINE_BYTES);
	struct event *e;
	size_t len = 0;

	for (e = rows; e < rows + count; e++) {
		e->ms = clock_now_ms();
		len += (size_t)snprintf(
			text + len, LINE_BYTES,
			"%s %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64
			" %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n",
			names[e->what], e->work, e->host, e->launch, e->fence,
			e->run, e->job, e->status, e->ms);
	}
	if (write(fd, text, len) != (ssize_t)len)
		_exit(126);
	mem_free(text);
}

static bool
parse(const char *line, struct event *e)
{
	char name[16];
	size_t i = 0;

	if (sscanf(line,
		   "%15s %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64
		   " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64,
		   name, &e->work, &e->host, &e->launch, &e->fence, &e->run,
		   &e->job, &e->status, &e->ms) != 9)
		return false;
	while (i < EVENT_KINDS && strcmp(name, names[i]) != 0)
		i++;
	e->what = (enum what)i;
	return i < EVENT_KINDS;
}

void
events_add(struct events *e, const struct event *event)
{
	e->rows = mem_grow(e->rows, &e->cap, e->count + 1, sizeof *e->rows);
	e->rows[e->count++] = *event;
}

bool
events_load(struct events *e, const char *path)
{
	FILE *file = fopen(path, "re");
	char line[LINE_BYTES];
	struct event event;
	bool ok = file != nullptr;

	e->count = 0;
	while (ok && fgets(line, sizeof line, file) != nullptr) {
		ok = parse(line, &event);
		events_add(e, &event);
	}
	if (file != nullptr)
		fclose(file);
	return ok;
}

void
events_close(struct events *e)
{
	mem_free(e->rows);
	*e = (struct events){};
}
