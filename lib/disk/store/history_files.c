/* history_files.c - the files of the history. */

#include "disk/store/history_files.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "disk/history/linefile.h"

#define NAME_BYTES 64
#define SUFFIX     ".ndjson"

/* Users who open the files expect lines, not zeros. So a hole is punched in the
 * first file only if it frees HOLE_BYTES; or HOLE_MIN_BYTES, if that is large
 * relative to the rest; or if the disk is almost full. */
#define HOLE_BYTES      (UINT64_C(64) << 20)
#define HOLE_MIN_BYTES  (UINT64_C(4) << 20)
#define HOLE_KEPT_RATIO 4

struct file {
	rk_index index;
	uint64_t offset;
	char name[NAME_BYTES];
};

/* The files, sorted by offset. */
struct files {
	struct path dir;
	struct file *items;
	size_t count;
	size_t cap;
};

struct path
history_first_path(const char *dir)
{
	return path_join(dir, "machine/history.ndjson");
}

struct path
history_dir_path(const char *dir)
{
	return path_join(dir, "history");
}

/* The path of the file that starts with this entry, at this offset. */
static struct path
path_at(const char *dir, rk_index index, uint64_t offset)
{
	/* With leading zeros, so that `cat *` prints the lines in order. */
	return path_printf("%s/%020" PRIu64 "-%" PRIu64 SUFFIX,
			   history_dir_path(dir).text, index, offset);
}

static struct path
path_of(const struct files *files, size_t i)
{
	return path_join(files->dir.text, files->items[i].name);
}

static bool
parse_name(const char *name, struct file *f)
{
	snprintf(f->name, sizeof f->name, "%s", name);
	return strlen(name) < sizeof f->name &&
	       file_name_parse(name + strspn(name, "0"), SUFFIX, &f->index,
			       &f->offset);
}

static int
compare(const void *a, const void *b)
{
	const struct file *one = a;
	const struct file *other = b;

	return (one->offset > other->offset) - (one->offset < other->offset);
}

static enum rk_code
list(const char *dir, struct files *files, struct rk_error *err)
{
	struct file f = {};
	char **names;
	size_t count;
	size_t i;

	*files = (struct files){.dir = history_dir_path(dir)};
	if (file_list(files->dir.text, &names, &count, err))
		return err->code == RK_ABSENT ? RK_OK : err->code;
	for (i = 0; i < count; i++) {
		if (!parse_name(names[i], &f))
			continue;
		files->items = mem_grow(files->items, &files->cap,
					files->count + 1, sizeof f);
		files->items[files->count++] = f;
	}
	file_list_free(names, count);
	if (files->count > 0)
		qsort(files->items, files->count, sizeof f, compare);
	return RK_OK;
}

/* Remove the files from `first` on, newest first, so that the rest never has a
 * gap. */
static enum rk_code
remove_from(struct files *files, size_t first, struct rk_error *err)
{
	if (files->count <= first)
		return RK_OK;
	while (files->count > first)
		if (file_remove(path_of(files, --files->count).text, err))
			return err->code;
	return file_sync_dir(files->dir.text, err);
}

static enum rk_code
remove_all(const char *dir, struct rk_error *err)
{
	struct files files;
	enum rk_code rc;

	rc = list(dir, &files, err);
	if (!rc)
		rc = remove_from(&files, 0, err);
	mem_free(files.items);
	return rc;
}

/* Find the files that hold the bytes [from, end). */
static void
find(const struct files *files, uint64_t from, uint64_t end, size_t *first,
     size_t *past)
{
	*first = *past = 0;
	while (*first + 1 < files->count &&
	       files->items[*first + 1].offset <= from)
		++*first;
	while (*past < files->count && files->items[*past].offset < end)
		++*past;
}

/* Open one file, which must reach up to `end`, unless that is UINT64_MAX. */
static enum rk_code
open_one(const struct files *files, size_t i, enum file_mode mode, uint64_t end,
	 struct history_files *parts, struct rk_error *err)
{
	const struct file *f = &files->items[i];
	struct path path = path_of(files, i);
	uint64_t size;
	int fd;

	if (i + 1 < files->count && files->items[i + 1].offset < end)
		end = files->items[i + 1].offset;
	if (file_open_sized(path.text, mode, &fd, &size, err))
		return err->code;
	parts_add(parts, fd, f->offset);
	if (end != UINT64_MAX && size < end - f->offset)
		return error_set(err, RK_CORRUPT,
				 "%s: %" PRIu64 " bytes; expected %" PRIu64,
				 path.text, size, end - f->offset);
	return RK_OK;
}

static enum rk_code
open_range(const struct files *files, const struct beginning *begin,
	   enum file_mode mode, uint64_t end, struct history_files *parts,
	   struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	size_t first;
	size_t past;

	if (files->count == 0 || files->items[0].offset > begin->offset)
		return error_set(err, RK_ABSENT,
				 "%s: no file with entry %" PRIu64,
				 files->dir.text, begin->index);
	parts->begin = *begin;
	find(files, begin->offset, end, &first, &past);
	for (; first < past && !rc; first++)
		rc = open_one(files, first, mode, end, parts, err);
	if (rc)
		parts_close(parts);
	return rc;
}

enum rk_code
history_files_open(const char *dir, const struct beginning *begin, uint64_t end,
		   enum file_mode mode, struct history_files *parts,
		   struct rk_error *err)
{
	struct files files;
	enum rk_code rc;

	rc = list(dir, &files, err);
	if (!rc)
		rc = open_range(&files, begin, mode, end, parts, err);
	mem_free(files.items);
	return rc;
}

enum rk_code
history_files_find(const char *dir, const struct beginning *begin,
		   struct history_files *parts, struct path *where,
		   struct rk_error *err)
{
	enum rk_code rc = history_files_open(dir, begin, UINT64_MAX, FILE_READ,
					     parts, err);
	int fd;

	/* Prefer DIR/history: a power failure may bring the old name back. */
	*where = rc == RK_ABSENT ? history_first_path(dir)
				 : history_dir_path(dir);
	if (rc != RK_ABSENT)
		return rc;
	if (file_open(where->text, FILE_READ, &fd, err))
		return err->code;
	parts_add(parts, fd, 0);
	return RK_OK;
}

enum rk_code
history_files_read(const char *dir, const struct beginning *begin,
		   struct history_files *parts, struct rk_error *err)
{
	struct path ignored;

	if (history_files_find(dir, begin, parts, &ignored, err))
		return err->code;
	parts->begin = *begin;
	return RK_OK;
}

/* Unlink the history that an earlier process left in DIR/machine. Never
 * truncate it: it may be linked to a snapshot. */
static enum rk_code
clear_machine_dir(const char *dir, bool syncs, struct rk_error *err)
{
	struct path machine = path_join(dir, "machine");
	bool made;

	if (file_make_dir(machine.text, &made, err) ||
	    file_remove(history_first_path(dir).text, err) ||
	    (syncs && file_sync_dir(machine.text, err)))
		return err->code = RK_FAILED;
	return RK_OK;
}

enum rk_code
history_files_renew(const char *dir, const char *payload,
		    struct history_files *parts, struct rk_error *err)
{
	struct path path = history_first_path(dir);
	int fd;

	/* Any files in DIR/history belong to a later snapshot that is lost. */
	if (remove_all(dir, err) || clear_machine_dir(dir, false, err))
		return err->code;
	if ((payload != nullptr && file_link(payload, path.text, err)) ||
	    file_open(path.text,
		      payload != nullptr ? FILE_WRITE : FILE_CREATE_NEW, &fd,
		      err))
		return err->code = RK_FAILED;
	parts_add(parts, fd, 0);
	return RK_OK;
}

enum rk_code
history_files_resume(const char *dir, const struct beginning *begin,
		     uint64_t end, struct history_files *parts,
		     struct rk_error *err)
{
	struct files files;
	enum rk_code rc;
	size_t first;
	size_t past;

	rc = list(dir, &files, err);
	if (!rc) {
		find(&files, begin->offset, end, &first, &past);
		rc = remove_from(&files, past, err);
	}
	if (!rc)
		rc = open_range(&files, begin, FILE_WRITE, end, parts, err);
	mem_free(files.items);
	/* Forgotten or erased data must not reappear under an old name. */
	return !rc ? clear_machine_dir(dir, true, err) : rc;
}

enum rk_code
history_files_grow(const char *path, enum file_mode mode, uint64_t bytes,
		   struct rk_error *err)
{
	uint64_t size;
	enum rk_code rc;
	int fd;

	if (file_open_sized(path, mode, &fd, &size, err))
		return err->code;
	rc = size < bytes ? file_truncate(fd, bytes, err) : RK_OK;
	file_close(fd);
	return rc;
}

/* Create the first file of the history, and list the files again. */
static enum rk_code
add_first(const char *dir, const struct beginning *begin, struct files *files,
	  struct rk_error *err)
{
	bool made;
	int fd;

	if (file_make_dir(files->dir.text, &made, err) ||
	    history_files_add(dir, begin->index, begin->offset, &fd, err))
		return err->code;
	file_close(fd);
	mem_free(files->items);
	return list(dir, files, err) ? err->code : history_files_sync(dir, err);
}

enum rk_code
history_files_complete(const char *dir, const struct beginning *begin,
		       uint64_t end, struct rk_error *err)
{
	const struct file *f;
	struct files files;
	size_t i, past;
	enum rk_code rc;

	rc = list(dir, &files, err);
	if (!rc && (files.count == 0 || files.items[0].offset > begin->offset))
		rc = add_first(dir, begin, &files, err);
	find(&files, begin->offset, end, &i, &past);
	for (; i < past && !rc; i++) {
		f = &files.items[i];
		rc = history_files_grow(
			path_of(&files, i).text, FILE_WRITE,
			(i + 1 < past ? f[1].offset : end) - f->offset, err);
	}
	mem_free(files.items);
	return rc;
}

/* The last file of the history, and where it starts. */
static enum rk_code
find_last(const char *dir, struct path *path, struct file *last,
	  struct rk_error *err)
{
	struct files files;
	enum rk_code rc = list(dir, &files, err);

	*path = history_first_path(dir);
	*last = (struct file){.index = 1};
	if (files.count > 0) {
		*path = path_of(&files, files.count - 1);
		*last = files.items[files.count - 1];
	}
	mem_free(files.items);
	return rc;
}

enum rk_code
history_files_end(const char *dir, uint64_t *end, struct rk_error *err)
{
	struct path path;
	struct file last;
	int fd;

	if (find_last(dir, &path, &last, err) ||
	    file_open_sized(path.text, FILE_READ, &fd, end, err))
		return err->code;
	file_close(fd);
	*end += last.offset;
	return RK_OK;
}

/* Raise `*index` to that of the last line. A torn line may have lost digits, so
 * the one before it counts, too. Damaged lines are passed over. */
static enum rk_code
read_last_index(const struct history_files *parts, uint64_t bytes,
		rk_index *index, struct rk_error *err)
{
	uint64_t begin, end;
	rk_index found;
	enum rk_code rc;

	for (end = bytes; end > 0; end = begin) {
		if (linefile_begin(parts, end - 1, &begin, err))
			return err->code;
		rc = linefile_index(parts, begin, end, &found, err);
		if (!rc && found > *index)
			*index = found;
		if (rc != RK_CORRUPT && (rc || end < bytes))
			return rc;
	}
	return RK_OK;
}

/* read_last_index() for a file that may be missing. */
static enum rk_code
find_last_index(const char *path, rk_index *index, struct rk_error *err)
{
	struct history_files parts = {};
	uint64_t bytes;
	int fd;
	enum rk_code rc = file_open_sized(path, FILE_READ, &fd, &bytes, err);

	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	parts_add(&parts, fd, 0);
	rc = read_last_index(&parts, bytes, index, err);
	parts_close(&parts);
	return rc ? error_wrap(err, "%s", path) : RK_OK;
}

enum rk_code
history_files_last_index(const char *dir, const char *payload, rk_index *index,
			 struct rk_error *err)
{
	struct path path;
	struct file last;

	if (find_last(dir, &path, &last, err))
		return err->code;
	/* A file is created when the entry before its first one was applied. */
	*index = last.index > 0 ? last.index - 1 : 0;
	if (find_last_index(path.text, index, err))
		return err->code;
	return find_last_index(payload, index, err);
}

enum rk_code
history_files_adopt(const char *dir, const char *path,
		    const struct beginning *begin, struct rk_error *err)
{
	struct path name = path_at(dir, begin->index > 0 ? begin->index : 1,
				   begin->offset);
	bool made;

	if (remove_all(dir, err) ||
	    file_make_dir(history_dir_path(dir).text, &made, err) ||
	    file_link(path, name.text, err))
		return err->code;
	return history_files_sync(dir, err);
}

enum rk_code
history_files_split(const char *dir, const char *path, struct rk_error *err)
{
	const struct beginning whole = {.index = 1};

	if (history_files_adopt(dir, path, &whole, err))
		return err->code;
	return file_unlink(path, err);
}

enum rk_code
history_files_add(const char *dir, rk_index index, uint64_t offset, int *fd,
		  struct rk_error *err)
{
	return file_open(path_at(dir, index, offset).text, FILE_CREATE_NEW, fd,
			 err);
}

/* The path of the file that starts at `offset`. If there is none, the result is
 * a name that no file has. */
static struct path
path_for_offset(const char *dir, const struct files *files, uint64_t offset)
{
	size_t i;

	for (i = 0; i < files->count; i++) {
		if (files->items[i].offset == offset)
			return path_of(files, i);
	}
	return path_at(dir, 0, offset);
}

bool
history_files_are_displaced(const char *dir, const struct history_files *parts,
			    bool is_split)
{
	bool is_displaced = false;
	struct rk_error ignored;
	struct files files;
	size_t i;

	if (!is_split)
		return file_is_displaced(parts_last(parts)->fd, dir,
					 history_first_path(dir).text);
	if (list(dir, &files, &ignored))
		return false;
	for (i = 0; i < parts->count && !is_displaced; i++)
		is_displaced = file_is_displaced(
			parts->items[i].fd, dir,
			path_for_offset(dir, &files, parts->items[i].from)
				.text);
	mem_free(files.items);
	return is_displaced;
}

enum rk_code
history_files_sync(const char *dir, struct rk_error *err)
{
	if (file_sync_dir(history_dir_path(dir).text, err))
		return err->code;
	return file_sync_dir(dir, err);
}

static bool
is_worth_a_hole(const char *dir, uint64_t from, uint64_t offset)
{
	uint64_t bytes = offset - from, free_bytes, disk_bytes, end;
	struct rk_error ignored;

	if (bytes >= HOLE_BYTES || (file_space(dir, &free_bytes, &disk_bytes) &&
				    free_bytes < HOLE_BYTES))
		return true;
	return bytes >= HOLE_MIN_BYTES &&
	       history_files_end(dir, &end, &ignored) == RK_OK &&
	       offset + bytes * HOLE_KEPT_RATIO >= end;
}

/* Free the disk space of the file before `offset`. */
static enum rk_code
punch_hole(const struct files *files, size_t i, uint64_t offset,
	   struct rk_error *err)
{
	int fd;

	if (file_open(path_of(files, i).text, FILE_WRITE, &fd, err))
		return err->code;
	file_punch_hole(fd, offset - files->items[i].offset);
	file_close(fd);
	return RK_OK;
}

enum rk_code
history_files_free(const char *dir, uint64_t offset, enum history_hole hole,
		   struct rk_error *err)
{
	struct files files;
	enum rk_code rc = list(dir, &files, err);
	size_t first;
	size_t past;
	size_t i;

	find(&files, offset, UINT64_MAX, &first, &past);
	for (i = 0; i < first && !rc; i++)
		rc = file_remove(path_of(&files, i).text, err);
	if (!rc && hole != HOLE_NEVER && files.count > 0 &&
	    offset > files.items[first].offset &&
	    (hole == HOLE_ALWAYS ||
	     is_worth_a_hole(dir, files.items[first].offset, offset)))
		rc = punch_hole(&files, first, offset, err);
	mem_free(files.items);
	return rc;
}

enum rk_code
history_files_prune(const char *dir, uint64_t offset, uint64_t begin,
		    struct rk_error *err)
{
	return history_files_free(dir, offset < begin ? offset : begin,
				  HOLE_IF_WORTH_IT, err);
}
