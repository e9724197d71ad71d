/* parts.c - the lines of a history, in one file or in several. */

#include "disk/history/parts.h"

#include <assert.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"

void
parts_add(struct history_files *p, int fd, uint64_t from)
{
	if (p->count > 0)
		assert(p->items[p->count - 1].from < from);
	p->items = mem_grow(p->items, &p->cap, p->count + 1, sizeof *p->items);
	p->items[p->count++] = (struct part){.from = from, .fd = fd};
}

void
parts_close(struct history_files *p)
{
	while (p->count > 0)
		close(p->items[--p->count].fd);
	mem_free(p->items);
	*p = (struct history_files){};
}

const struct part *
parts_find(const struct history_files *p, uint64_t offset, uint64_t *room)
{
	size_t i = p->count;

	assert(i > 0);
	*room = UINT64_MAX;
	while (i > 1 && p->items[i - 1].from > offset)
		*room = p->items[--i].from - offset;
	assert(p->items[i - 1].from <= offset);
	return &p->items[i - 1];
}

const struct part *
parts_last(const struct history_files *p)
{
	assert(p->count > 0);
	return &p->items[p->count - 1];
}

bool
parts_copy(struct history_files *to, const struct history_files *p,
	   uint64_t from, uint64_t end)
{
	size_t i;
	int fd;

	to->begin = p->begin;
	for (i = 0; i < p->count; i++) {
		/* Skip files before the one that precedes the file with
		 * `from`. */
		if (i + 2 < p->count && p->items[i + 2].from <= from)
			continue;
		if (to->count > 0 && p->items[i].from >= end)
			break;
		fd = fcntl(p->items[i].fd, F_DUPFD_CLOEXEC, 0);
		if (fd < 0) {
			parts_close(to);
			return false;
		}
		parts_add(to, fd, p->items[i].from);
	}
	return true;
}

void
parts_salvage(const struct history_files *p, uint8_t *data, size_t len,
	      uint64_t offset)
{
	uint64_t at = offset > p->begin.offset ? offset : p->begin.offset;
	const struct part *part;
	uint64_t room, step;

	for (; at < offset + len; at += step) {
		part = parts_find(p, at, &room);
		step = PARTS_PAGE_BYTES - (at - part->from) % PARTS_PAGE_BYTES;
		if (step > room)
			step = room;
		if (step > offset + len - at)
			step = offset + len - at;
		if (pread(part->fd, data + (at - offset), (size_t)step,
			  (off_t)(at - part->from)) < 0)
			memset(data + (at - offset), 0, (size_t)step);
	}
}

void
parts_forget(struct history_files *p, const struct beginning *begin)
{
	size_t gone = 0;

	p->begin = *begin;
	while (gone + 1 < p->count && p->items[gone + 1].from <= begin->offset)
		close(p->items[gone++].fd);
	p->count -= gone;
	memmove(p->items, p->items + gone, p->count * sizeof *p->items);
}

uint64_t
parts_first(const struct history_files *p)
{
	return p->begin.index > 0 ? p->begin.index : 1;
}
