/* work.c - a member's work on its data directory. */

#include "work.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "care.h"
#include "disk/store/erasing.h"
#include "disk/store/history_files.h"
#include "disk/store/log_writer.h"
#include "member/history/from_snapshot.h"

/* Snapshots kept, as a member keeps them. */
#define KEEP 2

/* The size at which a file of the history gets a successor. */
#define PART_BYTES 700

/* The term of the lines is in their time, too: other terms, other bytes. */
#define TIME_MS UINT64_C(1795417200000)

const char *const work_names[WORK_KINDS] = {
	"append",     "rotate", "truncate", "snapshot", "install",
	"membership", "forget", "erase",    "mend",     "mixed",
};

void
work_init(struct work *w, enum work_kind kind, const char *dir, uint64_t seed)
{
	*w = (struct work){.kind = kind,
			   .dir = dir,
			   .options = {.segment_bytes = 4096, .sync = true},
			   .entry_bytes = 300,
			   .batch_most = 8,
			   .lock_fd = -1};
	w->other = &w->now;
	prng_init(&w->prng, seed);
}

void
work_free(struct work *w)
{
	work_close(w);
	model_close(&w->now);
}

/* ---- starting and ending ---- */

static enum rk_code
open_snapshot(struct work *w)
{
	size_t skipped;
	enum rk_code rc = snapshot_sync_names(w->dir, &w->err);

	if (rc == RK_OK)
		rc = snapshot_resume(w->dir, &w->snapshot, &w->sums,
				     &w->has_new_sums, &skipped, &w->err);
	w->is_damaged = rc == RK_CORRUPT || (rc == RK_OK && skipped > 0);
	if (rc == RK_ABSENT || rc == RK_CORRUPT) {
		w->snapshot = (struct snapshot_header){};
		return RK_OK;
	}
	return rc;
}

static enum rk_code
open_log(struct work *w)
{
	enum rk_code rc = open_snapshot(w);

	return rc == RK_OK ? log_open(w->dir, &w->id, &w->options,
				      w->snapshot.meta.last, &w->log, &w->map,
				      &w->found, &w->err)
			   : rc;
}

/* Entries are missing between the snapshot and the log. */
static enum rk_code
refill(struct work *w)
{
	enum rk_code rc = care_refill(w);
	bool was_damaged = w->is_damaged;

	snapshot_header_close(&w->snapshot);
	sums_close(&w->sums);
	log_recovered_close(&w->found);
	if (rc == RK_OK)
		rc = open_log(w);
	w->is_damaged |= was_damaged;
	return rc;
}

/* Those of the history up to the snapshot. */
static enum rk_code
save_sums(struct work *w, const struct snapshot_header *h)
{
	struct sums sums = {};
	enum rk_code rc;

	history_sums(machine_history(w->machine), snapshot_end(h),
		     snapshot_end_crc32c(h), &sums);
	rc = snapshot_sums_save(w->dir, &sums, &w->err);
	sums_close(&sums);
	return rc;
}

static enum rk_code
open_machine(struct work *w, struct sums *sums)
{
	enum rk_code rc = from_snapshot_open(w->dir, &w->snapshot, sums,
					     &w->machine, &w->err);

	if (rc == RK_OK && sums && w->has_new_sums)
		rc = save_sums(w, &w->snapshot);
	return rc;
}

/* Get the piece from another member, and read it once more. */
static enum rk_code
repair(struct work *w, const struct history_files *parts,
       const struct piece *piece)
{
	const struct bytes *lines = &w->other->lines;
	struct sums_times times;

	w->is_damaged = true;
	if (lines->len >= piece->to &&
	    history_repair(parts,
			   (struct slice){lines->data + piece->from,
					  (size_t)(piece->to - piece->from)},
			   piece->from, &w->err))
		return w->err.code;
	return history_read_back(parts, piece, 0, true, &times, nullptr)
		       ? RK_OK
		       : error_set(&w->err, RK_CORRUPT,
				   "%s: damaged behind byte %" PRIu64, w->dir,
				   piece->from);
}

/* What the start has not read. */
static enum rk_code
read_back(struct work *w)
{
	struct history *history = machine_history(w->machine);
	struct history_files parts = {};
	struct sums_times times;
	enum rk_code rc = RK_OK;
	struct piece piece;

	if (!history_copy_parts(history, 0, UINT64_MAX, &parts))
		return error_set(&w->err, RK_FAILED, "no descriptor");
	while (history_to_read(history) && rc == RK_OK) {
		piece = history_piece(history, history_read_to(history));
		if (!history_read_back(&parts, &piece, history_written(history),
				       true, &times, nullptr))
			rc = repair(w, &parts, &piece);
		history_note_read(history, &piece, times);
	}
	parts_close(&parts);
	return rc;
}

/* Once the history is in several files, there are more now and then. */
static enum rk_code
add_part(struct work *w)
{
	struct history *history = machine_history(w->machine);
	uint64_t offset;
	rk_index index;
	enum rk_code rc;
	int fd;

	if (!history_wants_part(history, PART_BYTES, &index, &offset))
		return RK_OK;
	rc = history_files_add(w->dir, index, offset, &fd, &w->err);
	if (rc == RK_OK)
		history_add_part(history, fd);
	return rc;
}

static enum rk_code
apply(struct work *w, rk_index to)
{
	rk_index applied = machine_applied(w->machine);
	struct bytes lines = {};
	enum rk_code rc = RK_OK;
	rk_index end = applied;

	while (end < to && rc == RK_OK)
		rc = log_map_read(w->map, end + 1, to + 1, 1U << 20, &lines,
				  &end, &w->err),
		end--;
	if (rc == RK_OK)
		rc = machine_apply(w->machine,
				   (struct slice){lines.data, lines.len},
				   end - applied, nullptr, &w->err);
	if (rc == RK_OK)
		rc = care_applied(w, (struct slice){lines.data, lines.len});
	bytes_close(&lines);
	return rc == RK_OK ? add_part(w) : rc;
}

enum rk_code
work_open(struct work *w)
{
	struct identity wanted = {.format = STORE_FORMAT,
				  .cluster = "00000000005c1e00",
				  .node = 1};
	bool created;
	enum rk_code rc;

	rc = identity_open(w->dir, &wanted, &w->id, &created, &w->lock_fd,
			   &w->err);
	if (rc != RK_OK) {
		w->lock_fd = -1;
		return rc;
	}
	rc = care_resume(w);
	if (rc == RK_OK)
		rc = open_log(w);
	if (rc == RK_ABSENT)
		rc = refill(w);
	if (rc == RK_OK)
		rc = open_machine(w, &w->sums);
	if (rc == RK_OK && history_is_unread(machine_history(w->machine)))
		rc = read_back(w);
	if (rc == RK_OK && w->found.commit_hint > w->snapshot.meta.last.index)
		rc = apply(w, w->found.commit_hint);
	if (rc != RK_OK)
		work_close(w);
	return rc;
}

void
work_close(struct work *w)
{
	log_close(w->log);
	log_map_free(w->map);
	machine_free(w->machine);
	log_recovered_close(&w->found);
	snapshot_header_close(&w->snapshot);
	sums_close(&w->sums);
	erased_close(&w->erasing);
	w->is_damaged = false;
	file_close(w->lock_fd);
	w->log = nullptr;
	w->map = nullptr;
	w->machine = nullptr;
	w->lock_fd = -1;
}

/* ---- the steps ---- */

static enum rk_code
write_op(struct work *w, const struct log_op *op)
{
	struct log_placement placement = {};
	struct log_op known = *op;
	enum rk_code rc;

	known.commit = w->now.commit;
	/* Some batches are written like large ones: in whole blocks. */
	w->log->batch_bytes =
		w->log->batch % 4 == 3 ? 2 * LOG_LARGE_BATCH_BYTES : 0;
	rc = log_write(w->log, &known, 1, &placement, &w->err);
	log_map_note(w->map, &placement);
	log_placement_close(&placement);
	return rc;
}

static struct slice
lines_of(const struct model *m, rk_index after, rk_index to)
{
	size_t from = m->ends[after];

	return (struct slice){m->lines.data + from, m->ends[to] - from};
}

static enum rk_code
do_append(struct work *w, const struct step *s, const struct model *next)
{
	struct log_op op = {
		.has_hard_state =
			s->hard_state.term != w->now.hard_state.term ||
			s->hard_state.vote != w->now.hard_state.vote,
		.hard_state = s->hard_state,
		.truncate_from = s->truncate_from,
		.first = next->last - s->count + 1,
		.count = s->count,
		.lines = lines_of(next, next->last - s->count, next->last),
	};
	enum rk_code rc = write_op(w, &op);

	return rc == RK_OK ? apply(w, s->commit) : rc;
}

static void
describe(const struct work *w, const struct model *m, rk_index index,
	 struct snapshot_header *h)
{
	struct erased_list gone = {};
	size_t begin = model_begin(m);

	*h = (struct snapshot_header){
		.meta.last = {index, m->terms[index]},
		.machine = "log",
		.begin = {m->first, begin, crc32c(0, m->lines.data, begin)},
		.bytes = m->ends[index] - begin,
		.crc32c = crc32c(0, m->lines.data + begin,
				 m->ends[index] - begin),
		.time_ms = TIME_MS + index,
	};
	h->meta.configuration.configuration.voters =
		(struct id_set){.count = 1, .ids = {1}};
	memcpy(h->cluster, w->id.cluster, sizeof h->cluster);
	bytes_append_text(&h->addresses,
			  "{\"voters\":[1],\"learners\":[],\"addresses\":"
			  "{\"1\":\"http://localhost:1\"}}");
	if (m->gone.index == 0)
		return;
	erased_add(&gone, &m->gone);
	erased_encode(&gone, &h->erased);
	erased_close(&gone);
}

static enum rk_code
compact(struct work *w, rk_index to)
{
	enum rk_code rc = RK_OK;
	char **names;
	size_t count;
	size_t i;

	log_map_compact(w->map, to, &names, &count);
	for (i = 0; i < count && rc == RK_OK; i++)
		rc = w->erasing.count > 0
			     ? log_remove(w->dir, names[i], &w->err)
			     : log_discard(w->dir, names[i], &w->err);
	file_list_free(names, count);
	return rc;
}

static enum rk_code
sync_history(struct work *w, const struct history *history)
{
	struct history_files parts = {};
	enum rk_code rc;

	if (!history_copy_parts(history, 0, UINT64_MAX, &parts))
		return error_set(&w->err, RK_FAILED, "no descriptor");
	rc = history_sync(&parts, 0, &w->err);
	parts_close(&parts);
	return rc;
}

/* The first time, the history's only file ends. */
static enum rk_code
split(struct work *w, struct history *history)
{
	if (history_is_split(history))
		return RK_OK;
	if (history_files_split(w->dir, history_path(history), &w->err))
		return w->err.code;
	history_split(history, history_dir_path(w->dir).text);
	return RK_OK;
}

/* As a member does when that is decided; the next snapshot begins there. */
static enum rk_code
forget(struct work *w, struct history *history, const struct beginning *begin)
{
	struct beginning found;
	enum rk_code rc =
		history_find_beginning(history, begin->index, &found, &w->err);

	if (rc == RK_OK &&
	    (found.offset != begin->offset || found.crc32c != begin->crc32c))
		rc = error_set(&w->err, RK_CORRUPT,
			       "the first entry to keep is elsewhere");
	if (rc == RK_OK)
		history_forget(history, begin);
	return rc;
}

static enum rk_code
do_snapshot(struct work *w, const struct step *s, const struct model *next)
{
	struct history *history = machine_history(w->machine);
	struct snapshot_header h;
	enum rk_code rc = apply(w, s->index);

	if (rc != RK_OK)
		return rc;
	describe(w, next, s->index, &h);
	sessions_encode(machine_sessions(w->machine), &h.sessions);
	if (h.begin.index > history_first(history))
		rc = forget(w, history, &h.begin);
	if (rc == RK_OK)
		rc = history_flush(history, &w->err);
	if (rc == RK_OK && h.begin.index)
		rc = split(w, history);
	if (rc == RK_OK)
		rc = sync_history(w, history);
	if (rc == RK_OK)
		rc = save_sums(w, &h);
	if (rc == RK_OK)
		rc = snapshot_take(w->dir, nullptr, &h, &w->err);
	if (rc == RK_OK)
		rc = snapshot_prune(w->dir, KEEP,
				    s->kind == STEP_CLEAN ? next->gone.since
							  : 0,
				    0, &w->err);
	if (rc == RK_OK)
		rc = compact(w, s->kind == STEP_CLEAN
					? s->index
					: s->index - s->index / 4);
	snapshot_header_close(&h);
	return rc;
}

/* The bytes of a snapshot as a leader sends it. */
void
work_encode(const struct work *w, const struct model *m, rk_index index,
	    struct snapshot_header *h, struct bytes *out)
{
	describe(w, m, index, h);
	snapshot_header_encode(h, out);
	bytes_append(out, m->lines.data + h->begin.offset, (size_t)h->bytes);
	bytes_printf(out, "{\"trailer\":{\"crc32c\":%u}}\n",
		     crc32c(0, out->data, out->len));
}

static enum rk_code
receive_once(struct work *w, const struct bytes *all, struct log_end last)
{
	struct snapshot_header h = {};
	struct snapshot_sink *sink;
	struct slice rest;
	uint64_t at;
	enum rk_code rc;

	rc = snapshot_sink_open(w->dir, last, all->len,
				crc32c(0, all->data, all->len), nullptr, &sink,
				&w->err);
	if (rc != RK_OK)
		return rc;
	while (rc == RK_OK && (at = snapshot_sink_offset(sink)) < all->len) {
		rest = (struct slice){all->data + at, all->len - (size_t)at};
		if (rest.len > 1500)
			rest.len = 1500;
		rc = snapshot_sink_write(sink, at, rest, &w->err);
	}
	if (rc == RK_OK)
		rc = snapshot_sink_finish(sink, &h, &w->err);
	snapshot_header_close(&h);
	snapshot_sink_free(sink);
	return rc;
}

/* What is left of another snapshot's transfer may be of no use. */
static enum rk_code
receive(struct work *w, const struct bytes *all, struct log_end last)
{
	enum rk_code rc = receive_once(w, all, last);

	return rc == RK_CORRUPT ? receive_once(w, all, last) : rc;
}

static enum rk_code
do_install(struct work *w, const struct step *s, const struct model *next)
{
	struct log_op op = {
		.has_hard_state = s->hard_state.term != w->now.hard_state.term,
		.hard_state = s->hard_state,
		.reset = true,
		.reset_to = {s->index, next->terms[s->index]},
	};
	struct bytes all = {};
	struct snapshot_header h;
	enum rk_code rc;

	work_encode(w, next, s->index, &h, &all);
	rc = receive(w, &all, h.meta.last);
	bytes_close(&all);
	if (rc == RK_OK)
		rc = write_op(w, &op);
	if (rc == RK_OK) {
		snapshot_header_close(&w->snapshot);
		w->snapshot = h;
		h = (struct snapshot_header){};
		machine_free(w->machine);
		w->machine = nullptr;
		rc = open_machine(w, nullptr);
	}
	if (rc == RK_OK)
		rc = snapshot_prune(w->dir, KEEP, 0, 0, &w->err);
	if (rc == RK_OK)
		rc = compact(w, s->index);
	snapshot_header_close(&h);
	return rc;
}

/* As lib/member/snapshots/erase.c does behind the history. */
static enum rk_code
do_clean(struct work *w, const struct step *s, const struct model *next)
{
	const struct log_op roll = {.new_segment = true};
	uint64_t newest = log_map_newest(w->map);
	enum rk_code rc = log_remove_old(w->dir, &w->err);
	int tries;

	for (tries = 0; rc == RK_OK && log_map_newest(w->map) == newest;
	     tries++)
		rc = tries < 3 ? write_op(w, &roll)
			       : error_set(&w->err, RK_FAILED,
					   "no new segment begins");
	if (rc == RK_OK)
		rc = do_snapshot(w, s, next);
	if (rc == RK_OK)
		rc = erasing_remove(w->dir, &w->err);
	if (rc == RK_OK)
		w->erasing.count = 0;
	return rc;
}

/* Such a version has noted no checksums. */
static enum rk_code
restart(struct work *w, const struct step *s)
{
	enum rk_code rc = RK_OK;

	work_close(w);
	if (s->is_old)
		rc = snapshot_sums_remove(w->dir, &w->err);
	return rc == RK_OK ? work_open(w) : rc;
}

enum rk_code
work_do(struct work *w, const struct step *step, const struct model *next)
{
	enum rk_code rc;

	switch (step->kind) {
	case STEP_APPEND:
	case STEP_VOTE:
	case STEP_ERASE:
		return do_append(w, step, next);
	case STEP_PREPARE:
		return log_prepare(w->dir, w->options.segment_bytes, step->how,
				   &w->err);
	case STEP_SNAPSHOT:
		return do_snapshot(w, step, next);
	case STEP_INSTALL:
		return do_install(w, step, next);
	case STEP_CLEAN:
		return do_clean(w, step, next);
	case STEP_MEND:
		rc = apply(w, next->commit);
		return rc == RK_OK ? care_mend(w, next) : rc;
	case STEP_RESTART:
		return restart(w, step);
	}
	return RK_FAILED;
}
