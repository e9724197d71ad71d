/* log_files.c - the list of segments in DIR/log. */

#include "disk/store/log_files.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"

#define NAME_DIGITS 20

void
log_files_close(struct log_files *f)
{
	mem_free(f->files);
	*f = (struct log_files){};
}

struct path
log_files_path(const struct log_files *f, size_t i)
{
	return path_join(f->dir.text, f->files[i].name);
}

uint64_t
log_cluster_number(const struct identity *id)
{
	return strtoull(id->cluster, nullptr, 16);
}

void
log_file_name(char name[SEGMENT_NAME_BYTES], const struct segment_head *head,
	      bool second)
{
	if (second)
		snprintf(name, SEGMENT_NAME_BYTES,
			 "%020" PRIu64 "-%020" PRIu64 ".seg",
			 head->last.index + 1, head->first_batch);
	else
		snprintf(name, SEGMENT_NAME_BYTES, "%020" PRIu64 ".seg",
			 head->last.index + 1);
}

static bool
is_segment_name(const char *name)
{
	static const char digits[] = "0123456789";

	if (strspn(name, digits) == NAME_DIGITS && name[NAME_DIGITS] == '-')
		name += NAME_DIGITS + 1;
	return strspn(name, digits) == NAME_DIGITS &&
	       strcmp(name + NAME_DIGITS, ".seg") == 0;
}

static enum rk_code
read_head(const char *path, int fd, struct log_file *file, struct rk_error *err)
{
	uint8_t data[SEGMENT_HEAD_BYTES];
	bool is_unreadable;
	size_t got;

	if (file_read_lenient(fd, data, sizeof data, 0, &got, &is_unreadable,
			      err))
		return err->code;
	/* A header written by a newer version is not corrupt. */
	file->is_headless =
		got < sizeof data || bytes_get_u32(data + sizeof data - 4) !=
					     crc32c(0, data, sizeof data - 4);
	if (is_unreadable)
		return error_set(err, RK_CORRUPT,
				 "%s: the disk cannot read byte 0", path);
	if (got < sizeof data)
		return error_set(err, RK_CORRUPT,
				 "%s: %zu bytes; a header has %zu", path, got,
				 sizeof data);
	if (segment_head_decode(data, &file->head, err))
		return error_wrap(err, "%s", path);
	return RK_OK;
}

/* If `id` is null, the segments may belong to any member, but all to the same
 * as `first`. */
static enum rk_code
check_owner(const char *path, const struct segment_head *head,
	    const struct identity *id, const struct segment_head *first,
	    struct rk_error *err)
{
	uint64_t cluster =
		id != nullptr ? log_cluster_number(id) : first->cluster;
	rk_id node = id != nullptr ? id->node : first->node;

	if (head->cluster == cluster && head->node == node)
		return RK_OK;
	error_set(err, RK_USAGE,
		  "%s belongs to member %" PRIu64 " of cluster %016" PRIx64
		  ", not to member %" PRIu64 " of cluster %016" PRIx64,
		  path, head->node, head->cluster, node, cluster);
	return error_hint(err, "the file was copied from another directory; "
			       "give each member a directory of its own");
}

static enum rk_code
check_name(const char *path, const char *name, const struct segment_head *head,
	   struct rk_error *err)
{
	char first[SEGMENT_NAME_BYTES];
	char second[SEGMENT_NAME_BYTES];

	log_file_name(first, head, false);
	log_file_name(second, head, true);
	if (strcmp(name, first) == 0 || strcmp(name, second) == 0)
		return RK_OK;
	error_set(err, RK_CORRUPT,
		  "%s: its header says that it is the segment %s", path, first);
	return error_hint(err, "the file was renamed or copied: give it its "
			       "old name, or remove the copy");
}

static enum rk_code
load_file(struct log_files *f, const char *path, const char *name,
	  enum log_files_mode mode, struct rk_error *err)
{
	struct log_file file = {};
	enum rk_code rc = RK_OK;
	int fd;

	if (file_open(path, FILE_READ, &fd, err))
		return err->code;
	if (mode != LOG_FILES_READ_ONLY)
		rc = file_sync_and_drop(fd, err);
	if (!rc)
		rc = read_head(path, fd, &file, err);
	file_close(fd);
	if (rc && !(file.is_headless && mode == LOG_FILES_SALVAGE))
		return rc;
	memcpy(file.name, name, strlen(name) + 1);
	file.seed = segment_seed(file.head.id);
	f->files = mem_grow(f->files, &f->cap, f->count + 1, sizeof *f->files);
	f->files[f->count++] = file;
	return RK_OK;
}

static enum rk_code
load_segment(struct log_files *f, const char *path, const char *name,
	     const struct identity *id, enum log_files_mode mode,
	     struct rk_error *err)
{
	const struct log_file *file;

	if (load_file(f, path, name, mode, err))
		return err->code;
	file = &f->files[f->count - 1];
	if (file->is_headless)
		return RK_OK;
	if (check_owner(path, &file->head, id, &f->files[0].head, err))
		return err->code;
	return mode == LOG_FILES_SALVAGE
		       ? RK_OK
		       : check_name(path, name, &file->head, err);
}

static enum rk_code
load_name(struct log_files *f, const char *name, const struct identity *id,
	  enum log_files_mode mode, struct rk_error *err)
{
	struct path path = path_join(f->dir.text, name);
	bool is_temporary = strcmp(name, LOG_NEXT_TMP_NAME) == 0 ||
			    strcmp(name, LOG_ROLL_TMP_NAME) == 0;
	bool is_prepared = strcmp(name, LOG_NEXT_NAME) == 0 ||
			   strcmp(name, LOG_SPARE_NAME) == 0;

	if (is_segment_name(name))
		return load_segment(f, path.text, name, id, mode, err);
	if (mode == LOG_FILES_RECOVER &&
	    (is_temporary ||
	     (is_prepared && file_is_cow(f->dir.text, path.text))))
		return file_unlink(path.text, err);
	if (!is_temporary && !is_prepared &&
	    strstr(name, ".seg.torn-") == nullptr && f->unknown_count++ == 0)
		snprintf(f->unknown, sizeof f->unknown, "%s", name);
	return RK_OK;
}

static int
compare_files(const void *a, const void *b)
{
	uint64_t one = ((const struct log_file *)a)->head.first_batch;
	uint64_t other = ((const struct log_file *)b)->head.first_batch;

	return (one > other) - (one < other);
}

void
log_files_sort(struct log_files *f)
{
	if (f->count > 0)
		qsort(f->files, f->count, sizeof *f->files, compare_files);
}

enum rk_code
log_files_load(struct log_files *f, const char *log_dir,
	       const struct identity *id, enum log_files_mode mode,
	       struct rk_error *err)
{
	char **names;
	size_t count;
	size_t i;
	enum rk_code rc;

	*f = (struct log_files){.dir = path_printf("%s", log_dir)};
	rc = file_list(log_dir, &names, &count, err);
	if (rc)
		return rc;
	for (i = 0; i < count && !rc; i++)
		rc = load_name(f, names[i], id, mode, err);
	file_list_free(names, count);
	log_files_sort(f);
	for (i = 1; i < f->count && !rc; i++)
		if (mode != LOG_FILES_SALVAGE &&
		    compare_files(&f->files[i - 1], &f->files[i]) == 0)
			rc = error_set(err, RK_CORRUPT,
				       "%s: one of %s and %s is a copy",
				       log_dir, f->files[i - 1].name,
				       f->files[i].name);
	if (rc)
		log_files_close(f);
	return rc;
}

enum rk_code
log_files_load_one(struct log_files *f, const char *path, struct rk_error *err)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash == nullptr ? path : slash + 1;

	*f = (struct log_files){.dir = {"."}};
	if (slash != nullptr)
		f->dir = path_printf("%.*s", (int)(name - path), path);
	if (strlen(name) >= SEGMENT_NAME_BYTES)
		return error_set(err, RK_USAGE, "%s: not a segment's name",
				 path);
	return load_file(f, path, name, LOG_FILES_READ_ONLY, err);
}
