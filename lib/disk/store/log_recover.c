/* log_recover.c - open the log: scan it, recover from a crash, and prepare for
 * writing.
 *
 * Nothing is changed until the scan has validated the whole log. A crash may
 * interrupt any step here; the next startup then repeats it. */

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "disk/store/history_files.h"
#include "disk/store/log_scan.h"
#include "disk/store/log_writer.h"

/* One call of log_open(). */
struct recovery {
	const char *dir;
	const struct identity *id;
	struct log_end snapshot;
	const char *log_dir;
	struct log_begun begun;
	struct log_files files;
	struct log_scan scan;
	struct log *log;
	struct log_placement placement; /* Of all that recovery writes. */
	bool is_torn;                   /* Torn, and must not be truncated. */
};

/* RK_CORRUPT if there was a log before. DIR/log.begun proves that, and so does
 * a history, which a new log would have cut back to the snapshot. */
static enum rk_code
check_never_begun(const struct recovery *o, struct rk_error *err)
{
	enum rk_code rc =
		file_find(path_join(o->dir, LOG_BEGUN_NAME).text, err);
	uint64_t bytes;

	if (rc == RK_ABSENT) {
		rc = history_files_end(o->dir, &bytes, err);
		if (!rc && bytes == 0)
			return RK_OK;
	}
	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	error_set(err, RK_CORRUPT,
		  "%s: the log is lost: all segments are missing", o->log_dir);
	return error_hint(err, "the member has lost its votes, so it must not "
			       "start again with this id: remove it, and add a "
			       "new one; keep this directory until the others "
			       "have all entries that raft-dump finds in it");
}

/* From now on, a log without segments is an error. The note must be on disk
 * before the next batch: an earlier one may say that the log is closed. */
static enum rk_code
mark_begun(const struct recovery *o, struct rk_error *err)
{
	struct log_note note = log_note(o->log);

	if (log_begun_open(o->dir, o->id, &o->begun, &o->log->begun_fd, err))
		return err->code;
	return log_begun_sync(o->log->begun_fd, &note, err);
}

static enum rk_code
create_log(struct recovery *o, struct rk_error *err)
{
	if (check_never_begun(o, err))
		return err->code;
	if (log_begun_check_end(o->dir, o->snapshot, 0, err))
		return err->code;
	o->scan.now.compacted = o->snapshot;
	o->scan.now.hard_state.term = o->snapshot.term;
	o->log->last = o->snapshot;
	o->log->hard_state.term = o->snapshot.term;
	if (log_roll(o->log, SEGMENT_HEAD_BYTES, err))
		return err->code;
	o->scan.map = log_map_new(o->log_dir, o->snapshot.index);
	log_map_add_segment(o->scan.map, o->log->name, o->log->seed);
	return mark_begun(o, err);
}

static enum rk_code
copy_range(int from, const char *to, uint64_t start, uint64_t end,
	   struct rk_error *err)
{
	size_t size = (size_t)(end - start), got;
	uint8_t *data = mem_alloc(size, 1);
	int fd = -1;
	bool failed = file_read_at(from, data, size, start, &got, err) ||
		      file_open_empty(to, &fd, err) ||
		      file_write(fd, data, got, 0, err) || file_sync(fd, err);

	file_close(fd);
	mem_free(data);
	return failed ? err->code : RK_OK;
}

/* Save a copy of the torn batch for inspection. None of its entries was
 * acknowledged, so skip the copy if the disk is full. */
static enum rk_code
copy_torn_end(struct recovery *o, struct rk_error *err)
{
	struct log_recovered *now = &o->scan.now;
	struct path copy = path_printf("%s/%s.torn-%" PRIu64, o->log_dir,
				       o->log->name, o->scan.end);
	struct rk_error ignored;
	enum rk_code rc;

	rc = copy_range(o->log->fd, copy.text, o->scan.end, o->scan.torn_end,
			err);
	if (rc == RK_REJECTED) {
		(void)!file_unlink(copy.text, &ignored);
		return RK_OK;
	}
	snprintf(now->torn_copy, sizeof now->torn_copy, "%.*s",
		 (int)sizeof now->torn_copy - 1, copy.text);
	return !rc ? file_sync_dir(o->log_dir, err) : rc;
}

static enum rk_code
check_not_torn(struct recovery *o, struct rk_error *err)
{
	if (!o->log->options.keeps_torn_end || o->scan.end == o->scan.torn_end)
		return RK_OK;
	o->is_torn = true;
	return error_set(err, RK_CORRUPT,
			 "%s/%s: the last write, from byte %" PRIu64
			 " on, is incomplete",
			 o->log_dir, o->files.files[o->files.count - 1].name,
			 o->scan.end);
}

static enum rk_code
truncate_torn_end(struct recovery *o, struct rk_error *err)
{
	if (o->scan.end == o->scan.torn_end)
		return RK_OK;
	if (copy_torn_end(o, err) ||
	    log_write_zeros(o->log->fd, o->scan.end, o->scan.torn_end, err))
		return err->code;
	return file_sync(o->log->fd, err);
}

static enum rk_code
seal_older(struct recovery *o, struct rk_error *err)
{
	const struct log_file *older = &o->files.files[o->files.count - 2];
	enum rk_code rc;
	int fd;

	if (o->scan.seal_at == 0)
		return RK_OK;
	if (file_open(path_join(o->log_dir, older->name).text, FILE_WRITE, &fd,
		      err))
		return err->code;
	rc = log_seal(o->log, fd, older->seed, o->scan.seal_at, &older[1].head,
		      err);
	file_close(fd);
	return rc;
}

/* Position the writer after the last batch. */
static enum rk_code
resume(struct recovery *o, struct rk_error *err)
{
	const struct log_file *newest = &o->files.files[o->files.count - 1];
	struct log *log = o->log;

	memcpy(log->name, newest->name, sizeof log->name);
	log->seed = newest->seed;
	log->at = o->scan.end;
	log->batch = o->scan.now.batch;
	log->last = log_recovered_last(&o->scan.now);
	log->hard_state = o->scan.now.hard_state;
	log->commit = o->scan.now.commit_hint;
	log->is_proven = o->scan.is_proven;
	if (file_open_sized(path_join(o->log_dir, newest->name).text,
			    FILE_WRITE, &log->fd, &log->size, err))
		return err->code;
	/* The process that created the segment may have been killed before it
	 * synced the directory. The name must be durable before the previous
	 * segment gets a seal that refers to it. */
	if (file_sync_dir(o->log_dir, err) || truncate_torn_end(o, err) ||
	    seal_older(o, err))
		return err->code;
	return mark_begun(o, err);
}

static enum rk_code
reset_to_snapshot(struct recovery *o, struct rk_error *err)
{
	struct hard_state *now = &o->scan.now.hard_state;
	struct log_op op = {
		.commit = o->snapshot.index,
		.reset = true,
		.reset_to = o->snapshot,
	};

	/* A snapshot may be on disk before the term in which it was sent. No
	 * vote in that term is lost here: a vote would have been on disk, with
	 * the term. */
	if (now->term < o->snapshot.term) {
		*now = (struct hard_state){.term = o->snapshot.term};
		op.has_hard_state = true;
		op.hard_state = *now;
	}
	if (log_write(o->log, &op, 1, &o->placement, err))
		return err->code;
	log_recovered_reset(&o->scan.now, o->snapshot);
	o->scan.now.commit_hint = o->snapshot.index;
	return RK_OK;
}

static enum rk_code
check_no_gap(const struct recovery *o, struct rk_error *err)
{
	rk_index base = o->scan.now.compacted.index;

	if (o->snapshot.index >= base)
		return RK_OK;
	error_set(err, RK_ABSENT,
		  "%s: entries %" PRIu64 " to %" PRIu64 " are missing between "
		  "the snapshot and the log",
		  o->dir, o->snapshot.index + 1, base);
	return error_hint(
		err, "restore the snapshot or the segments that held them");
}

/* The term of the entry `index`: one in the log, or the one right before it. */
static rk_term
term_at(const struct log_recovered *now, rk_index index)
{
	/* The last index before runs[i]. */
	rk_index before = now->compacted.index;
	size_t i;

	assert(index >= before);
	assert(index <= log_recovered_last(now).index);
	if (index == before)
		return now->compacted.term;
	for (i = 0; index > before + now->runs[i].count; i++)
		before += now->runs[i].count;
	return now->runs[i].term;
}

/* Remove the first of `*count` items. */
static void
drop_first(void *items, size_t *count, size_t size)
{
	--*count;
	memmove(items, (char *)items + size, *count * size);
}

/* Forget the first entry; the log then begins after it. */
static void
drop_first_entry(struct log_recovered *now)
{
	assert(now->count > 0);
	now->compacted.index++;
	now->compacted.term = now->runs[0].term;
	drop_first(now->sizes, &now->count, sizeof *now->sizes);
	if (--now->runs[0].count == 0)
		drop_first(now->runs, &now->run_count, sizeof *now->runs);
	if (now->configuration_count > 0 &&
	    now->configurations[0] == now->compacted.index)
		drop_first(now->configurations, &now->configuration_count,
			   sizeof *now->configurations);
}

/* Check that the log matches the snapshot: it must contain the snapshot's last
 * entry, or begin right after it. If not, a crash interrupted the installation
 * of the snapshot: empty the log now. */
static enum rk_code
reconcile(struct recovery *o, struct rk_error *err)
{
	struct log_recovered *now = &o->scan.now;
	struct log_end *base = &now->compacted;
	struct log_end snapshot = o->snapshot;

	if (snapshot.index == base->index && base->term == 0)
		base->term = snapshot.term;
	if (snapshot.index > log_recovered_last(now).index ||
	    term_at(now, snapshot.index) != snapshot.term)
		return reset_to_snapshot(o, err);
	if (base->term == 0 && base->index > 0) {
		/* The term of the entry before the first one is not known, as
		 * its segment was removed. The snapshot also covers the first
		 * entry, so drop that entry from the log: its term is known. */
		drop_first_entry(now);
		log_map_drop_to(o->scan.map, base->index);
	}
	return RK_OK;
}

/* An older version may have created a copy-on-write segment on btrfs. No space
 * can be reserved in such a file, so start a new segment. */
static enum rk_code
leave_cow_segment(struct recovery *o, struct rk_error *err)
{
	struct log *log = o->log;
	enum rk_code rc;

	if (log->at == SEGMENT_HEAD_BYTES ||
	    !file_is_cow(o->log_dir, path_join(o->log_dir, log->name).text))
		return RK_OK;
	rc = log_roll(log,
		      SEGMENT_HEAD_BYTES + RECORD_SEAL_BYTES +
			      log_cap_reserve(log, LOG_RESERVE_BYTES),
		      err);
	if (!rc)
		log_placement_segment(&o->placement, log->name, log->seed);
	/* If the disk is full, stay in the old segment. */
	return rc == RK_REJECTED ? RK_OK : rc;
}

static enum rk_code
open_log(struct recovery *o, struct rk_error *err)
{
	bool made;

	if (file_make_dir(o->log_dir, &made, err))
		return err->code;
	file_disable_cow(o->log_dir);
	if ((made && file_sync_dir(o->dir, err)) ||
	    log_files_load(&o->files, o->log_dir, o->id, LOG_FILES_RECOVER,
			   err) ||
	    log_begun_read(o->dir, &o->begun, err))
		return err->code;
	if (o->files.count == 0)
		return create_log(o, err);
	o->files.proven = o->begun.note.batch;
	if (log_scan_run(&o->scan, o->dir, &o->files, err) ||
	    check_no_gap(o, err) || check_not_torn(o, err) ||
	    log_begun_check_end(o->dir, o->snapshot,
				log_recovered_last(&o->scan.now).index, err) ||
	    resume(o, err) || reconcile(o, err))
		return err->code;
	/* Write a missing proof now, as the next batch may come much later. If
	 * the disk is full, the writer retries. */
	if (log_wants_proof(o->log) &&
	    log_write(o->log, nullptr, 0, &o->placement, err) &&
	    err->code != RK_REJECTED)
		return err->code;
	return leave_cow_segment(o, err);
}

enum rk_code
log_open(const char *dir, const struct identity *id,
	 const struct log_options *options, struct log_end snapshot,
	 struct log **log, struct log_map **map,
	 struct log_recovered *recovered, struct rk_error *err)
{
	struct recovery o = {.dir = dir, .id = id, .snapshot = snapshot};
	enum rk_code rc;

	o.log = log_writer_new(dir, id, options);
	o.log_dir = o.log->log_dir;
	rc = open_log(&o, err);
	if (!rc) {
		log_map_note(o.scan.map, &o.placement);
		o.scan.now.batch = o.log->batch;
		*log = o.log;
		*map = o.scan.map;
		log_scan_take(&o.scan, &o.files, recovered);
		o.log = nullptr;
		o.scan.map = nullptr;
	} else {
		recovered->compacted = o.scan.now.compacted;
		recovered->torn_bytes =
			o.is_torn ? o.scan.torn_end - o.scan.end : 0;
		if (o.log->failed.code == RK_OK)
			/* Keep log_close() from writing. */
			o.log->failed = *err;
	}
	log_close(o.log);
	log_placement_close(&o.placement);
	log_scan_close(&o.scan);
	log_files_close(&o.files);
	return rc;
}
