/* restore.c - bootstrap a new cluster from a saved snapshot, or from the
 * directory of a surviving member.
 *
 * The data directory is built under a temporary name, and renamed when it is
 * complete and synced. So no member can ever start with an incomplete one.
 *
 * From an old directory, the new one gets the newest snapshot and the log after
 * it. Its member then starts like any other: it applies the entries, including
 * those that forget or erase data. */

#include <errno.h>
#include <ftw.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/offline/cluster_id.h"
#include "disk/offline/restore_state.h"
#include "disk/store/erasing.h"
#include "disk/store/segment.h"
#include "disk/store/snapshot_files.h"

/* Bytes to write at a time. */
#define PIECE (UINT32_C(1) << 20)

/* The directory that is being built. */
struct target {
	struct path dir; /* Under its temporary name. */
	struct identity identity;
	struct configuration members;
	struct addresses addresses;
};

/* The file to which the payload is copied. */
struct copy {
	const struct saved *from;
	int fd;
	uint64_t offset;
	struct rk_error err;
};

/* ---- the snapshot ---- */

static bool
copy_piece(void *user, const void *data, size_t len)
{
	struct copy *copy = user;

	if (file_write(copy->fd, data, len, copy->offset, &copy->err))
		return false;
	copy->offset += len;
	if (copy->from->is_scratch)
		file_punch_hole(copy->from->fd, copy->offset);
	return true;
}

static enum rk_code
copy_payload(struct saved *s, const char *path, struct rk_error *err)
{
	struct copy copy = {.from = s, .fd = -1};
	struct rk_error ignored;
	enum rk_code rc;

	if (file_open(path, FILE_CREATE_NEW, &copy.fd, err))
		return err->code;
	rc = s->is_directory ? remains_copy_payload(&s->source, copy.fd, err)
			     : rk_saved_read((struct rk_saved *)s, copy_piece,
					     &copy, err);
	if (rc && copy.err.code) {
		*err = copy.err;
		rc = err->code;
	}
	if (!rc)
		rc = file_sync(copy.fd, err);
	file_close(copy.fd);
	if (rc)
		(void)!file_unlink(path, &ignored);
	return rc;
}

enum rk_code
restore_take_saved(struct saved *s, const char *dir,
		   const struct snapshot_header *h, struct rk_error *err)
{
	struct path part = path_join(dir, "payload.part");
	struct snapshot_header stored = *h;

	stored.state_bytes = 0; /* A directory has it in a file of its own. */
	/* An interrupted attempt may have left it. */
	if (erasing_admit(dir, h, err) || file_remove(part.text, err) ||
	    copy_payload(s, part.text, err) ||
	    snapshot_take(dir, part.text, &stored, err))
		return err->code;
	return file_unlink(part.text, err);
}

/* Write a saved snapshot, with id and members of the new cluster. */
static enum rk_code
write_snapshot(struct saved *s, const struct target *t, struct rk_error *err)
{
	struct snapshot_header h = s->header;
	struct addresses after = t->addresses, before = {};
	struct configuration ignored;
	enum rk_code rc;

	/* Keep the version: the entries may be of kinds that require it. */
	if (members_decode((struct slice){h.addresses.data, h.addresses.len},
			   &ignored, &before, err))
		return error_wrap(err, "%s: members", s->name);
	after.version = before.version;
	after.omits_authors = before.omits_authors;
	/* Entries that the old cluster forgot stay forgotten. */
	after.kept = h.begin;
	memcpy(h.cluster, t->identity.cluster, sizeof h.cluster);
	h.meta.configuration = (struct configuration_at){
		.index = h.meta.last.index, .configuration = t->members};
	h.addresses = (struct bytes){};
	members_encode(&h.addresses, &t->members, &after);
	rc = restore_state_take(s, t->dir.text, &h, err);
	bytes_close(&h.addresses); /* `s` owns the sessions. */
	return rc;
}

/* If the member stopped during an erasure, some of the data may remain. */
static enum rk_code
finish_erasing(const char *from, const char *to, struct rk_error *err)
{
	struct erased_list list = {};
	bool found;
	enum rk_code rc = erasing_find(from, &list, &found, err);

	if (!rc && found)
		rc = erasing_write(to, &list, err);
	if (!rc && found)
		rc = erasing_resume(to, err);
	erased_close(&list);
	return rc;
}

static enum rk_code
verify_copy(const char *dir, struct rk_error *err)
{
	struct snapshot_header h;
	size_t skipped;

	if (snapshot_newest(dir, true, &h, &skipped, err))
		return err->code;
	snapshot_header_close(&h);
	return RK_OK;
}

static enum rk_code
repair_copy(const struct source *from, const char *dir, struct rk_error *err)
{
	struct path path = snapshot_data_path(dir, from->snapshot.meta.last);
	enum rk_code rc;
	int fd;

	if (file_open(path.text, FILE_WRITE, &fd, err))
		return err->code;
	rc = remains_repair_payload(from, fd, err);
	if (!rc)
		rc = file_sync(fd, err);
	file_close(fd);
	return rc ? rc : verify_copy(dir, err);
}

/* Copy the newest snapshot of a directory, if any, and verify the copy. */
static enum rk_code
copy_snapshot(struct saved *s, const struct target *t, struct rk_error *err)
{
	struct snapshot_header h = s->source.snapshot;
	rk_index last = h.meta.last.index;
	enum rk_code rc;

	if (last == 0)
		return RK_OK;
	memcpy(h.cluster, t->identity.cluster, sizeof h.cluster);
	if (restore_take_saved(s, t->dir.text, &h, err) ||
	    finish_erasing(s->name, t->dir.text, err))
		return err->code;
	rc = verify_copy(t->dir.text, err);
	if (rc == RK_CORRUPT)
		rc = repair_copy(&s->source, t->dir.text, err);
	if (rc != RK_CORRUPT)
		return rc;
	error_set(err, rc,
		  "%s: the snapshot at %" PRIu64
		  " is damaged, and the log cannot repair it",
		  s->name, last);
	return error_hint(err, "use another directory, or a backup");
}

/* ---- the log ---- */

/* Lines buffered for the new log. */
struct lines {
	struct log *log;
	rk_index next; /* The first index that is not written yet. */
	rk_index last; /* The last index to copy. */
	uint64_t count;
	struct bytes text;
};

static enum rk_code
write_op(struct log *log, const struct log_op *op, struct rk_error *err)
{
	struct log_placement placement = {};
	enum rk_code rc = log_write(log, op, 1, &placement, err);

	log_placement_close(&placement);
	return rc;
}

static enum rk_code
write_lines(struct lines *l, rk_index commit, struct rk_error *err)
{
	const struct log_op op = {
		.commit = commit,
		.first = l->next,
		.count = l->count,
		.lines = {l->text.data, l->text.len},
	};

	l->next += l->count;
	l->count = 0;
	l->text.len = 0;
	return write_op(l->log, &op, err);
}

static enum rk_code
copy_line(void *context, struct slice text, const struct line *line,
	  struct rk_error *err)
{
	struct lines *l = context;

	if (line->index != l->next + l->count || line->index > l->last)
		return RK_OK;
	bytes_append(&l->text, text.data, text.len);
	l->count++;
	return l->text.len < PIECE ? RK_OK : write_lines(l, 0, err);
}

/* Append the new configuration. This entry must be identical in every directory
 * that is restored from these entries. */
static void
add_members(const struct saved *s, const struct target *t, struct lines *l)
{
	struct addresses after = t->addresses;
	struct bytes data = {};
	struct rk_entry entry = {
		.index = l->last + 1,
		.term = s->header.meta.last.term,
		.type = RK_ENTRY_CONFIGURATION,
		.time_ms = s->header.time_ms,
	};

	after.version = s->addresses.version;
	after.omits_authors = s->addresses.omits_authors;
	after.kept = s->addresses.kept;
	members_encode(&data, &t->members, &after);
	entry.data = data.data;
	entry.len = data.len;
	line_encode(&l->text, &entry);
	l->count++;
	bytes_close(&data);
}

/* Copy the log entries that follow the directory's snapshot. */
static enum rk_code
copy_log(struct saved *s, const struct target *t, struct lines *l,
	 struct rk_error *err)
{
	if (l->last >= l->next &&
	    remains_read_log(&s->source, s->salvage, copy_line, l, err))
		return err->code;
	if (l->next + l->count != l->last + 1)
		return error_set(err, RK_FAILED,
				 "%s: changed while it was being read",
				 s->name);
	add_members(s, t, l);
	return write_lines(l, l->last + 1, err);
}

/* Write a log that begins after the snapshot, in the term of the last entry. */
static enum rk_code
write_log(struct saved *s, const struct target *t, struct rk_error *err)
{
	const struct log_options options = {
		.segment_bytes = SEGMENT_BYTES_DEFAULT, .sync = true};
	struct log_end last = s->header.meta.last;
	struct log_end from =
		s->is_directory ? s->source.snapshot.meta.last : last;
	const struct log_op op = {
		.commit = from.index,
		.has_hard_state = true,
		.hard_state = {.term = last.term},
		.reset = from.index > 0,
		.reset_to = from,
	};
	struct lines l = {.next = from.index + 1, .last = last.index};
	struct log_recovered recovered = {};
	struct log_map *map;
	enum rk_code rc;

	if (log_open(t->dir.text, &t->identity, &options, from, &l.log, &map,
		     &recovered, err))
		return err->code;
	rc = write_op(l.log, &op, err);
	if (!rc && s->is_directory)
		rc = copy_log(s, t, &l, err);
	bytes_close(&l.text);
	log_recovered_close(&recovered);
	log_map_free(map);
	log_close(l.log);
	return rc;
}

/* ---- the directory ---- */

static int
remove_one(const char *path, const struct stat *status, int type,
	   struct FTW *walk)
{
	(void)status;
	(void)type;
	(void)walk;
	return remove(path);
}

static void
remove_all(const char *dir)
{
	/* Ignore errors: the next attempt removes the rest. */
	(void)!nftw(dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

/* rename(2) compares the mounts before it looks for the file. st_dev would not
 * show a bind mount, which a container's volume is. */
static bool
is_mount_point(const char *dir)
{
	return rename(path_join(dir, ".raft-restore.none").text,
		      path_join(dir, "../.raft-restore.none").text) < 0 &&
	       errno == EXDEV;
}

/* RK_OK if `dir` does not exist or is empty. */
static enum rk_code
check_is_free(const char *dir, struct rk_error *err)
{
	struct stat status;
	char **names;
	size_t count;

	if (lstat(dir, &status) < 0)
		return errno == ENOENT ? RK_OK
				       : error_set(err, RK_FAILED, "%s: %s",
						   dir, strerror(errno));
	if (!S_ISDIR(status.st_mode))
		return error_set(err, RK_REJECTED, "%s: not a directory", dir);
	if (is_mount_point(dir)) {
		error_set(err, RK_REJECTED,
			  "%s is a mount point, which cannot be replaced", dir);
		return error_hint(
			err,
			"restore into a directory below it, such as %s/data",
			dir);
	}
	if (file_list(dir, &names, &count, err))
		return err->code;
	file_list_free(names, count);
	if (count == 0)
		return RK_OK;
	error_set(err, RK_REJECTED, "%s: not empty", dir);
	return error_hint(err, "restore into a new directory");
}

static enum rk_code
fill(struct saved *s, struct target *t, struct rk_error *err)
{
	const struct identity wanted = t->identity;
	bool created;
	int lock_fd;
	enum rk_code rc;

	if (identity_open(t->dir.text, &wanted, &t->identity, &created,
			  &lock_fd, err))
		return err->code;
	rc = s->is_directory ? copy_snapshot(s, t, err)
			     : write_snapshot(s, t, err);
	if (!rc && s->is_directory)
		rc = restore_state_copy(s, t->dir.text, err);
	if (!rc)
		rc = write_log(s, t, err);
	if (!rc)
		rc = file_replace(t->dir.text, RESTORED_NAME,
				  (struct slice){nullptr, 0}, err);
	file_unlock(lock_fd);
	return rc;
}

static enum rk_code
make_and_rename(struct saved *s, const char *dir, struct target *t,
		struct rk_error *err)
{
	struct path copy = path_printf("%s", dir);
	size_t len = strlen(dir);

	while (len > 1 && dir[len - 1] == '/')
		len--;
	/* It is removed unseen, so no user may have chosen this name. */
	t->dir = path_printf("%.*s.raft-restore.part", (int)len, dir);
	remove_all(t->dir.text);
	if (fill(s, t, err) || file_sync_dir(t->dir.text, err) ||
	    file_rename(t->dir.text, dir, err)) {
		remove_all(t->dir.text);
		return err->code;
	}
	return file_sync_dir(dirname(copy.text), err);
}

enum rk_code
rk_restore(struct rk_saved *handle, const struct rk_restore *restore,
	   struct rk_error *err)
{
	struct saved *s = saved_of(handle);
	const char *name =
		restore->cluster_name != nullptr ? restore->cluster_name : "";
	struct target t = {.identity.format = STORE_FORMAT,
			   .identity.node = restore->id};
	struct rk_error own; /* Also set on success, by absent files. */

	if (members_parse(restore->cluster, &t.members, &t.addresses, err))
		return error_wrap(err, "--members");
	if (addresses_find(&t.addresses, restore->id) == nullptr)
		return error_set(err, RK_USAGE,
				 "--members does not name member %" PRIu64,
				 restore->id);
	cluster_id_origin(&s->header, t.identity.origin);
	cluster_id_derive(name, &t.members, &t.addresses, t.identity.origin,
			  t.identity.cluster);
	if (check_is_free(restore->dir, &own) ||
	    make_and_rename(s, restore->dir, &t, &own)) {
		*err = own;
		return err->code;
	}
	return RK_OK;
}
