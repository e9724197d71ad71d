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
#include "base/mem.h"
#include "store/file.h"
#include "store/log_scan.h"
#include "store/log_writer.h"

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
	bool is_torn; /* Torn, and must not be truncated. */
};

static enum rk_code
make_log_dir(const struct recovery *o, struct rk_error *err)
{
	enum rk_code rc;
	bool made;

	rc = file_make_dir(o->log_dir, &made, err);
	file_write_in_place(o->log_dir);
	return rc == RK_OK && made ? file_sync_dir(o->dir, err) : rc;
}

/* ---- the first startup ---- */

static enum rk_code
check_never_begun(const struct recovery *o, struct rk_error *err)
{
	enum rk_code rc =
		file_find(path_join(o->dir, LOG_BEGUN_NAME).text, err);

	if (rc != RK_OK)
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
	enum rk_code rc;

	rc = log_begun_open(o->dir, o->id, &o->begun, &o->log->begun_fd, err);
	return rc == RK_OK ? log_begun_sync(o->log->begun_fd, &note, err) : rc;
}

static enum rk_code
create_log(struct recovery *o, struct rk_error *err)
{
	enum rk_code rc;

	rc = check_never_begun(o, err);
	if (rc != RK_OK)
		return rc;
	o->scan.state.now.compacted = o->snapshot;
	o->scan.state.now.hard_state.term = o->snapshot.term;
	o->log->last = o->snapshot;
	o->log->hard_state.term = o->snapshot.term;
	rc = log_roll(o->log, SEGMENT_HEAD_BYTES, err);
	if (rc != RK_OK)
		return rc;
	o->scan.map = log_map_new(o->log_dir, o->snapshot.index);
	log_map_add_segment(o->scan.map, o->log->name, o->log->seed);
	return mark_begun(o, err);
}

/* ---- a torn last batch ---- */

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

static enum rk_code
write_zeros(int fd, uint64_t from, uint64_t to, struct rk_error *err)
{
	uint8_t *zeros = mem_alloc((size_t)(to - from), 1);
	enum rk_code rc = file_write(fd, zeros, (size_t)(to - from), from, err);

	mem_free(zeros);
	return rc == RK_OK ? file_sync(fd, err) : rc;
}

/* Save a copy of the torn batch for inspection. None of its entries was
 * acknowledged, so skip the copy if the disk is full. */
static enum rk_code
copy_torn_end(struct recovery *o, struct rk_error *err)
{
	struct log_recovered *now = &o->scan.state.now;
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
	return rc == RK_OK ? file_sync_dir(o->log_dir, err) : rc;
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
	uint64_t from = o->scan.end;
	uint64_t to = o->scan.torn_end;
	enum rk_code rc;

	if (from == to)
		return RK_OK;
	rc = copy_torn_end(o, err);
	if (rc == RK_OK)
		rc = write_zeros(o->log->fd, from, to, err);
	return rc;
}

/* ---- resuming ---- */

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
	enum rk_code rc;

	memcpy(log->name, newest->name, sizeof log->name);
	log->seed = newest->seed;
	log->at = o->scan.end;
	log->batch = o->scan.state.now.batch;
	log->last = log_state_last(&o->scan.state);
	log->hard_state = o->scan.state.now.hard_state;
	log->commit = o->scan.state.now.commit_hint;
	log->is_proven = o->scan.state.is_proven;
	rc = file_open(path_join(o->log_dir, newest->name).text, FILE_WRITE,
		       &log->fd, err);
	if (rc == RK_OK)
		rc = file_size(log->fd, &log->size, err);
	/* The process that created the segment may have been killed before it
	 * synced the directory. The name must be durable before the previous
	 * segment gets a seal that refers to it. */
	if (rc == RK_OK)
		rc = file_sync_dir(o->log_dir, err);
	if (rc == RK_OK)
		rc = truncate_torn_end(o, err);
	if (rc == RK_OK)
		rc = seal_older(o, err);
	return rc == RK_OK ? mark_begun(o, err) : rc;
}

/* ---- the snapshot ---- */

/* Write a batch, and add it to the map. */
static enum rk_code
write_batch(struct recovery *o, const struct log_op *ops, size_t count,
	    struct rk_error *err)
{
	struct log_placement placement = {0};
	enum rk_code rc = log_write(o->log, ops, count, &placement, err);

	log_map_note(o->scan.map, &placement);
	log_placement_close(&placement);
	o->scan.state.now.batch = o->log->batch;
	return rc;
}

static enum rk_code
reset_to_snapshot(struct recovery *o, struct rk_error *err)
{
	struct hard_state *now = &o->scan.state.now.hard_state;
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
	if (write_batch(o, &op, 1, err))
		return err->code;
	log_state_reset(&o->scan.state, o->snapshot);
	o->scan.state.now.commit_hint = o->snapshot.index;
	return RK_OK;
}

static enum rk_code
check_no_gap(const struct recovery *o, struct rk_error *err)
{
	rk_index base = o->scan.state.now.compacted.index;

	if (o->snapshot.index >= base)
		return RK_OK;
	error_set(err, RK_ABSENT,
		  "%s: entries %" PRIu64 " to %" PRIu64 " are missing between "
		  "the snapshot and the log",
		  o->dir, o->snapshot.index + 1, base);
	return error_hint(
		err, "restore the snapshot or the segments that held them");
}

/* Check that the log matches the snapshot: it must contain the snapshot's last
 * entry, or begin right after it. If not, a crash interrupted the installation
 * of the snapshot: empty the log now. */
static enum rk_code
reconcile(struct recovery *o, struct rk_error *err)
{
	struct log_state *s = &o->scan.state;
	struct log_end *base = &s->now.compacted;
	struct log_end snapshot = o->snapshot;
	struct log_end last = log_state_last(s);

	assert(snapshot.index >= base->index);
	if (snapshot.index > last.index)
		return reset_to_snapshot(o, err);
	if (snapshot.index > base->index &&
	    log_state_term(s, snapshot.index) != snapshot.term)
		return reset_to_snapshot(o, err);
	if (snapshot.index == base->index && base->term == 0)
		base->term = snapshot.term;
	if (snapshot.index == base->index && base->term != snapshot.term)
		return reset_to_snapshot(o, err);
	if (base->term == 0 && base->index > 0) {
		/* The term of the entry before the first one is not known, as
		 * its segment was removed. The snapshot also covers the first
		 * entry, so drop that entry from the log: its term is known. */
		log_state_drop_first(s);
		log_map_drop_to(o->scan.map, base->index);
	}
	return RK_OK;
}

/* The proof of the last batch may be missing (see log_wants_proof()). Write it
 * now, as the next batch may come much later. */
static enum rk_code
prove_end(struct recovery *o, struct rk_error *err)
{
	enum rk_code rc =
		log_wants_proof(o->log) ? write_batch(o, NULL, 0, err) : RK_OK;

	/* If the disk is full, the writer retries later. */
	return rc == RK_REJECTED ? RK_OK : rc;
}

/* An older version may have created a copy-on-write segment on btrfs. No space
 * can be reserved in such a file, so start a new segment. */
static enum rk_code
leave_cow_segment(struct recovery *o, struct rk_error *err)
{
	struct log *log = o->log;
	enum rk_code rc;

	if (log->at == SEGMENT_HEAD_BYTES ||
	    !file_has_old_place(o->log_dir,
				path_join(o->log_dir, log->name).text))
		return RK_OK;
	rc = log_roll(log,
		      SEGMENT_HEAD_BYTES + RECORD_SEAL_BYTES +
			      log_cap_reserve(log, LOG_RESERVE_BYTES),
		      err);
	if (rc == RK_OK)
		log_map_add_segment(o->scan.map, log->name, log->seed);
	/* If the disk is full, stay in the old segment. */
	return rc == RK_REJECTED ? RK_OK : rc;
}

static enum rk_code
open_log(struct recovery *o, struct rk_error *err)
{
	enum rk_code rc;

	rc = make_log_dir(o, err);
	if (rc == RK_OK)
		rc = log_files_load(&o->files, o->log_dir, o->id,
				    LOG_FILES_RECOVER, err);
	if (rc == RK_OK)
		rc = log_begun_read(o->dir, &o->begun, err);
	if (rc != RK_OK)
		return rc;
	if (o->files.count == 0)
		return create_log(o, err);
	o->files.proven = o->begun.note.batch;
	rc = log_scan_run(&o->scan, o->log_dir, o->dir, &o->files, err);
	if (rc == RK_OK)
		rc = check_no_gap(o, err);
	if (rc == RK_OK)
		rc = check_not_torn(o, err);
	if (rc == RK_OK)
		rc = resume(o, err);
	if (rc == RK_OK)
		rc = reconcile(o, err);
	if (rc == RK_OK)
		rc = prove_end(o, err);
	return rc == RK_OK ? leave_cow_segment(o, err) : rc;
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
	if (rc == RK_OK) {
		*log = o.log;
		*map = o.scan.map;
		log_scan_take(&o.scan, &o.files, recovered);
		o.log = NULL;
		o.scan.map = NULL;
	} else {
		recovered->compacted = o.scan.state.now.compacted;
		recovered->torn_bytes =
			o.is_torn ? o.scan.torn_end - o.scan.end : 0;
		if (o.log->failed.code == RK_OK)
			/* Keep log_close() from writing. */
			o.log->failed = *err;
	}
	log_close(o.log);
	log_scan_close(&o.scan);
	log_files_close(&o.files);
	return rc;
}
