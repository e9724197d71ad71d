/* log_map.c - in which file, and where in the file, each entry is. */

#include "disk/store/log_map.h"

#include <assert.h>
#include <string.h>

#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"

/* ---- the map ---- */

static rk_index
extent_end(const struct log_extent *e)
{
	return e->first + e->count;
}

struct log_map *
log_map_new(const char *log_dir, rk_index base)
{
	struct log_map *map = mem_alloc(1, sizeof *map);

	map->dir = mem_strdup(log_dir);
	map->base = base;
	segment_reader_init(&map->reader, -1, RECORD_HEAD_BYTES);
	return map;
}

void
log_map_free(struct log_map *map)
{
	size_t i;

	if (map == nullptr)
		return;
	for (i = 0; i < map->file_count; i++)
		file_close(map->files[i].fd);
	segment_reader_close(&map->reader);
	mem_free(map->files);
	mem_free(map->extents);
	mem_free(map->dir);
	mem_free(map);
}

static void
forget_marks(struct log_map *map)
{
	memset(map->marks, 0, sizeof map->marks);
}

rk_index
log_map_end(const struct log_map *map)
{
	return map->count > 0 ? extent_end(&map->extents[map->count - 1])
			      : map->base + 1;
}

void
log_map_add_segment(struct log_map *map, const char *name, uint32_t seed)
{
	struct log_map_file *file;

	map->files = mem_grow(map->files, &map->file_cap, map->file_count + 1,
			      sizeof *map->files);
	file = &map->files[map->file_count++];
	*file = (struct log_map_file){.fd = -1, .seed = seed};
	memcpy(file->name, name, strlen(name) + 1);
	map->closed = true;
}

/* No file has an entry of the log after `last`. */
static void
cap_files(struct log_map *map, rk_index last)
{
	size_t i;

	for (i = 0; i < map->file_count; i++) {
		if (map->files[i].use.last > last)
			map->files[i].use.last = last;
	}
}

static void
note_truncate(struct log_map *map, rk_index from)
{
	struct log_extent *last;

	cap_files(map, from - 1);
	while (map->count > 0 && map->extents[map->count - 1].first >= from)
		map->count--;
	if (map->count > 0) {
		last = &map->extents[map->count - 1];
		if (extent_end(last) > from)
			last->count = from - last->first;
	} else if (map->base >= from) {
		map->base = from - 1;
	}
	map->closed = true;
	forget_marks(map);
}

static void
note_entries(struct log_map *map, const struct log_placement_part *part)
{
	uint64_t file = map->files_before + map->file_count - 1;
	struct log_extent *last;

	assert(map->file_count > 0);
	assert(part->index == log_map_end(map));
	map->files[map->file_count - 1].use =
		(struct log_file_use){part->index + part->count - 1, part->end};
	last = map->count > 0 ? &map->extents[map->count - 1] : nullptr;
	if (last != nullptr && !map->closed &&
	    part->end - last->offset <= LOG_EXTENT_BYTES) {
		last->count += part->count;
		last->end = part->end;
		return;
	}
	map->extents = mem_grow(map->extents, &map->cap, map->count + 1,
				sizeof *map->extents);
	map->extents[map->count++] = (struct log_extent){
		.first = part->index,
		.count = part->count,
		.offset = part->offset,
		.end = part->end,
		.file = file,
	};
	map->closed = false;
}

void
log_map_note(struct log_map *map, const struct log_placement *placement)
{
	const struct log_placement_part *part;
	size_t i;

	for (i = 0; i < placement->count; i++) {
		part = &placement->parts[i];
		switch (part->kind) {
		case LOG_PART_SEGMENT:
			log_map_add_segment(map, part->name, part->seed);
			break;
		case LOG_PART_RESET:
			cap_files(map, 0);
			map->count = 0;
			map->base = part->index;
			forget_marks(map);
			break;
		case LOG_PART_TRUNCATE:
			note_truncate(map, part->index);
			break;
		case LOG_PART_ENTRIES:
			note_entries(map, part);
			break;
		}
	}
}

void
log_map_drop_to(struct log_map *map, rk_index index)
{
	size_t dropped = 0;

	if (index <= map->base)
		return;
	assert(index < log_map_end(map));
	map->base = index;
	while (dropped < map->count &&
	       extent_end(&map->extents[dropped]) <= index + 1)
		dropped++;
	map->count -= dropped;
	if (dropped > 0 && map->count > 0)
		memmove(map->extents, map->extents + dropped,
			map->count * sizeof *map->extents);
	forget_marks(map);
}

size_t
log_map_file_count(const struct log_map *map)
{
	return map->file_count;
}

struct log_file_use
log_map_file(const struct log_map *map, size_t i)
{
	assert(i < map->file_count);
	return map->files[i].use;
}

uint64_t
log_map_newest(const struct log_map *map)
{
	return map->files_before + map->file_count;
}

void
log_map_names_after(const struct log_map *map, rk_index index, char ***names,
		    size_t *count)
{
	size_t first = map->file_count, i = map->count;

	for (; i > 0; i--) {
		const struct log_extent *e = &map->extents[i - 1];

		if (e->first + e->count <= index + 1)
			break;
		first = (size_t)(e->file - map->files_before);
	}
	*names = mem_alloc(map->file_count, sizeof **names);
	*count = 0;
	for (i = first; i + 1 < map->file_count; i++)
		(*names)[(*count)++] = mem_strdup(map->files[i].name);
}

void
log_map_compact(struct log_map *map, rk_index index, char ***files,
		size_t *count)
{
	/* The newest file always stays, as the writer may use it. */
	size_t dead = map->file_count - 1;
	size_t i;

	assert(map->file_count > 0);
	log_map_drop_to(map, index);
	if (map->count > 0)
		dead = (size_t)(map->extents[0].file - map->files_before);
	*files = mem_alloc(dead, sizeof **files);
	*count = dead;
	for (i = 0; i < dead; i++) {
		file_close(map->files[i].fd);
		(*files)[i] = mem_strdup(map->files[i].name);
	}
	map->files_before += dead;
	map->file_count -= dead;
	memmove(map->files, map->files + dead,
		map->file_count * sizeof *map->files);
}

/* ---- reading lines, and checking them ---- */

/* The maximum number of open files. Few are needed, as most reads are near the
 * end of the log. */
#define OPEN_MAX 8

/* The maximum size of one read; larger reads are not faster. */
#define CHUNK_MAX (256U << 10)

/* One call of log_map_read(). */
struct reading {
	rk_index from;
	rk_index to;
	size_t avail; /* Bytes that still fit into max_bytes. */
	struct bytes *out;
	struct log_mark at;
	bool any; /* A line was copied; the first may have any size. */
	bool full;
};

static struct log_map_file *
file_of(const struct log_map *map, uint64_t number)
{
	assert(number >= map->files_before);
	assert(number - map->files_before < map->file_count);
	return &map->files[number - map->files_before];
}

static void
close_oldest_file(struct log_map *map)
{
	struct log_map_file *oldest = nullptr;
	size_t open = 0;
	size_t i;

	for (i = 0; i < map->file_count; i++) {
		if (map->files[i].fd < 0)
			continue;
		open++;
		if (oldest == nullptr || map->files[i].used < oldest->used)
			oldest = &map->files[i];
	}
	if (open < OPEN_MAX)
		return;
	file_close(oldest->fd);
	oldest->fd = -1;
}

static enum rk_code
open_file(struct log_map *map, struct log_map_file *file, struct rk_error *err)
{
	enum rk_code rc;

	file->used = ++map->clock;
	if (file->fd >= 0)
		return RK_OK;
	close_oldest_file(map);
	rc = file_open(path_join(map->dir, file->name).text, FILE_READ,
		       &file->fd, err);
	/* The map says that the entry is in this file, so its absence is
	 * corruption. */
	return rc == RK_ABSENT ? err->code = RK_CORRUPT : rc;
}

/* The extent that contains `index`, or the last one. */
static size_t
find_extent(const struct log_map *map, rk_index index)
{
	size_t low = 0;
	size_t high = map->count;
	size_t middle;

	while (high - low > 1) {
		middle = low + (high - low) / 2;
		if (map->extents[middle].first <= index)
			low = middle;
		else
			high = middle;
	}
	return low;
}

/* Where to start the search for the entry `from`: where an earlier read ended
 * just before it, or else at the start of its extent. */
static struct log_mark
starting_point(const struct log_map *map, const struct log_extent *e,
	       rk_index from)
{
	size_t i;

	/* For the first entry of an extent, a mark would be at the end of the
	 * previous extent. Do not use that: there may be truncated entries
	 * between the two. */
	for (i = 0; i < LOG_MAP_MARKS && from > e->first; i++)
		if (map->marks[i].index == from) {
			assert(map->marks[i].file == e->file);
			return map->marks[i];
		}
	return (struct log_mark){e->first, e->file, e->offset};
}

/* Remember where this read ended, replacing the mark at which it started. */
static void
set_mark(struct log_map *map, rk_index from, const struct log_mark *to)
{
	size_t i;

	for (i = 0; i < LOG_MAP_MARKS; i++)
		if (map->marks[i].index == from ||
		    map->marks[i].index == to->index)
			break;
	if (i == LOG_MAP_MARKS)
		i = map->next_mark++ % LOG_MAP_MARKS;
	map->marks[i] = *to;
}

static enum rk_code
damaged(const struct log_map *map, const struct log_mark *at,
	struct rk_error *err)
{
	error_set(err, RK_CORRUPT,
		  "%s/%s: bad checksum at byte %llu (index %llu)", map->dir,
		  file_of(map, at->file)->name, (unsigned long long)at->offset,
		  (unsigned long long)at->index);
	return error_hint(err, "the disk damaged this file after it was "
			       "written; see: raft-dump --check DIR");
}

/* Find the record that contains the entry `at->index`, from `at->offset` on. */
static enum rk_code
find_record(struct log_map *map, struct log_mark *at, uint64_t end,
	    struct segment_record *record, struct rk_error *err)
{
	uint32_t seed = file_of(map, at->file)->seed;
	bool valid;

	for (;; at->offset += record->size) {
		if (segment_reader_record(&map->reader, at->offset, seed,
					  record, &valid, err))
			return err->code;
		if (!valid || at->offset >= end)
			return damaged(map, at, err);
		if (record->kind == RECORD_ENTRIES)
			break;
	}
	return record->index <= at->index ? RK_OK : damaged(map, at, err);
}

/* Append the wanted lines of a record. After its last line, advance to the next
 * record. */
static void
copy_lines(struct reading *r, const struct segment_record *record,
	   rk_index stop)
{
	const uint8_t *line = record->payload.data;
	const uint8_t *end = line + record->payload.len;
	const uint8_t *taken = nullptr; /* The first line to append. */
	rk_index index = record->index;
	const uint8_t *newline;
	size_t len;

	for (; line < end && index < stop; index++, line = newline + 1) {
		newline = memchr(line, '\n', (size_t)(end - line));
		/* Checked when it was written or scanned. */
		assert(newline != nullptr);
		if (index < r->from || index < r->at.index)
			continue;
		if (taken == nullptr)
			taken = line;
		len = (size_t)(newline + 1 - line);
		r->full = r->any && len > r->avail;
		if (r->full)
			break;
		r->any = true;
		r->avail -= len < r->avail ? len : r->avail;
	}
	if (taken != nullptr)
		bytes_append(r->out, taken, (size_t)(line - taken));
	r->at.index = index;
	if (line == end)
		r->at.offset += record->size;
}

/* Switch the reader to the file of extent `i`, and limit its read-ahead to
 * about the last wanted extent in that file. */
static enum rk_code
select_file(struct log_map *map, const struct reading *r, size_t i,
	    struct rk_error *err)
{
	const struct log_extent *e = &map->extents[i];
	struct log_map_file *file = file_of(map, e->file);
	uint64_t bytes;

	if (open_file(map, file, err))
		return err->code;
	while (i + 1 < map->count && map->extents[i + 1].file == e->file &&
	       map->extents[i + 1].first < r->to)
		i++;
	bytes = map->extents[i].end - r->at.offset;
	if (bytes > CHUNK_MAX)
		bytes = CHUNK_MAX;
	segment_reader_forget(&map->reader);
	map->reader.fd = file->fd;
	map->reader.chunk =
		bytes > RECORD_HEAD_BYTES ? (size_t)bytes : RECORD_HEAD_BYTES;
	return RK_OK;
}

static enum rk_code
read_extents(struct log_map *map, struct reading *r, struct rk_error *err)
{
	size_t i = find_extent(map, r->from);
	const struct log_extent *e = &map->extents[i];
	struct segment_record record;

	r->at = starting_point(map, e, r->from);
	if (select_file(map, r, i, err))
		return err->code;
	while (r->at.index < r->to && !r->full) {
		if (r->at.index >= extent_end(e)) {
			e = &map->extents[++i];
			r->at = (struct log_mark){e->first, e->file, e->offset};
			if (e->file != e[-1].file &&
			    select_file(map, r, i, err))
				return err->code;
		}
		if (find_record(map, &r->at, e->end, &record, err))
			return err->code;
		copy_lines(r, &record,
			   extent_end(e) < r->to ? extent_end(e) : r->to);
	}
	return RK_OK;
}

enum rk_code
log_map_read(struct log_map *map, rk_index from, rk_index to, size_t max_bytes,
	     struct bytes *out, rk_index *end, struct rk_error *err)
{
	struct reading r = {
		.from = from, .to = to, .avail = max_bytes, .out = out};
	rk_index next = log_map_end(map);

	assert(from < to);
	*end = from;
	if (from <= map->base || from >= next)
		return error_set(err, RK_ABSENT,
				 "no entry %llu; the log holds %llu to %llu",
				 (unsigned long long)from,
				 (unsigned long long)map->base + 1,
				 (unsigned long long)next - 1);
	if (r.to > next)
		r.to = next;
	if (read_extents(map, &r, err))
		return err->code;
	assert(r.at.index > from);
	*end = r.at.index;
	set_mark(map, from, &r.at);
	return RK_OK;
}

/* ---- placements: where a batch was written ---- */

void
log_placement_close(struct log_placement *p)
{
	mem_free(p->parts);
	*p = (struct log_placement){};
}

void
log_placement_add(struct log_placement *p,
		  const struct log_placement_part *part)
{
	struct log_placement_part *last;

	last = p->count > 0 ? &p->parts[p->count - 1] : nullptr;
	if (part->kind == LOG_PART_ENTRIES && last != nullptr &&
	    last->kind == LOG_PART_ENTRIES &&
	    part->end - last->offset <= LOG_EXTENT_BYTES) {
		assert(last->index + last->count == part->index);
		last->count += part->count;
		last->end = part->end;
		return;
	}
	p->parts = mem_grow(p->parts, &p->cap, p->count + 1, sizeof *part);
	p->parts[p->count++] = *part;
}

void
log_placement_segment(struct log_placement *p, const char *name, uint32_t seed)
{
	struct log_placement_part part = {.kind = LOG_PART_SEGMENT,
					  .seed = seed};

	assert(strlen(name) < sizeof part.name);
	memcpy(part.name, name, strlen(name) + 1);
	log_placement_add(p, &part);
}
