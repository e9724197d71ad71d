/* feed.c - feed applied entries to the user's state machine, and keep its
 * replies. */

#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/machine/replies.h"
#include "member/feed/feed_parts.h"
#include "member/history/key_table.h"

/* Bytes to read from the history for one job. A machine that is more than
 * BEHIND entries behind gets several jobs, so that it never waits for the next.
 * Each is twice as large as the previous one, because a few large jobs cost
 * less than many small ones. */
#define JOB_BYTES (256U << 10)
#define BEHIND    4096U

/* The delay before restarting the machine after an error, and before asking the
 * other members for a state again. */
#define RESTART_MS 1000

/* ---- starting the machine ---- */

/* Restart the machine after `pause_ms`. */
static void
feed_stop(struct node *n, uint64_t pause_ms)
{
	struct feed *f = n->feed;

	f->stage = FEED_STOPPED;
	f->retry_ms = n->now_ms + pause_ms;
	f->submitted = f->done = 0;
	f->mark = 0;
	kept_begin(f->kept, 0, 0);
}

/* Resume from this state. */
static void
feed_run_from(struct node *n, const struct state_head *from)
{
	struct feed *f = n->feed;

	f->stage = FEED_RUNNING;
	f->error[0] = '\0';
	f->has_asked = false;
	f->submitted = f->done = f->loaded = from->index;
	f->knows_skips = from->skips;
	f->looks_for_skips = true;
	f->bytes = 0;
	kept_begin(f->kept, from->index, from->sum);
}

/* The machine has no saved state, so it needs the whole history. */
static void
run_from_empty(struct node *n)
{
	rk_index first = history_first(machine_history(n->machine));
	struct rk_error ignored;

	if (first <= 1) {
		feed_run_from(n, &(struct state_head){});
		return;
	}
	/* An intact state may load the next time: keep it. */
	if (n->feed->machine->load != nullptr && !n->feed->has_state_file &&
	    state_file_restore(n->dir, &ignored) == RK_OK) {
		feed_stop(n, 0);
		return;
	}
	feed_stop(n, RESTART_MS);
	n->feed->has_asked = false;
	snprintf(n->feed->error, sizeof n->feed->error,
		 "the machine needs the entries before %" PRIu64
		 ", which are forgotten%s",
		 first,
		 n->feed->machine->load != nullptr
			 ? ", and no other member has sent a state"
			 : ", as it cannot load a state");
}

void
feed_restored(struct node *n, bool has_state)
{
	if (has_state)
		feed_stop(n, 0);
	else
		run_from_empty(n);
}

/* A replay may be slow, or fail again. Then the leader hands over, and has no
 * more reason to do without another member's state. */
static void
check_replay(struct node *n)
{
	struct feed *f = n->feed;

	if (f->done >= f->replay_to) {
		f->replay_to = 0;
	} else if (!node_is_leader(n) &&
		   (f->stage == FEED_RUNNING || f->stage == FEED_HALTED)) {
		f->replay_to = 0;
		feed_stop(n, 0);
	}
}

static void
done_begin(struct feed_job *j)
{
	struct node *n = j->node;
	struct feed *f = n->feed;

	if (n->ending.is_closing)
		return;
	if (j->rc) {
		snprintf(f->error, sizeof f->error,
			 "the machine does not start: %.280s", j->err.text);
		trace_line(n->trace, TRACE_ERROR, "%s", f->error);
		feed_stop(n, RESTART_MS);
		return;
	}
	f->saved = j->head;
	f->has_state_file = j->has_state_file;
	if (j->head.index != 0) {
		trace_line(n->trace, TRACE_INFO,
			   "the machine resumes after entry %" PRIu64,
			   j->head.index);
		feed_run_from(n, &j->head);
	} else if (f->machine->load != nullptr && !f->has_asked) {
		if (j->err.code && j->err.code != RK_ABSENT)
			trace_line(n->trace, TRACE_WARNING,
				   "the machine's saved state is not used: %s",
				   j->err.text);
		f->has_asked = true;
		f->stage = FEED_ASKING;
		restore_begin(n);
	} else {
		run_from_empty(n);
	}
}

static void
begin(struct node *n)
{
	struct feed_job *j = feed_job_new(n, FEED_BEGIN, done_begin);

	j->from = history_first(machine_history(n->machine));
	n->feed->stage = FEED_BEGINNING;
	janitor_submit(n->feed->thread, &j->job);
}

/* ---- entries and replies ---- */

/* An entry that fails twice would fail forever, so halt there. In a batch the
 * replies give only a guess: a machine may reply to an entry and then fail, or
 * miscount. So the second failure must be at that entry alone. */
static void
note_failure(struct feed_job *j)
{
	struct node *n = j->node;
	struct feed *f = n->feed;
	size_t answered = j->replies->count;
	rk_index at = j->indexes[answered < j->count ? answered : j->count - 1];

	trace_line(n->trace, TRACE_ERROR,
		   "the machine failed at entry %" PRIu64 ": %s", at,
		   j->err.text);
	feed_stop(n, RESTART_MS);
	if (f->suspect_to == 0 || j->from < f->suspect_from)
		f->suspect_from = j->from;
	if (j->to > f->suspect_to)
		f->suspect_to = j->to;
	if (at == f->failed && j->count == 1) {
		f->stage = FEED_HALTED;
		snprintf(f->error, sizeof f->error,
			 "the machine fails at entry %" PRIu64
			 " (%.120s); to skip that entry: "
			 "raft-node skip %" PRIu64,
			 at, j->err.text, at);
	}
	f->failed = at;
}

/* Cache the replies, unless those up to `last` will evict them. */
static void
keep(struct feed *f, const struct feed_job *j, rk_index last)
{
	const uint8_t *p = j->replies->data.data;
	size_t i;

	if (j->count != 0 && j->to + KEPT_MAX < last) {
		kept_begin(f->kept, j->to - 1, j->sums[j->count - 1]);
		return;
	}
	for (i = 0; i < j->count; p += j->replies->sizes[i++])
		kept_add(f->kept, j->indexes[i],
			 (struct slice){p, j->replies->sizes[i]}, j->sums[i]);
}

static void
done_apply(struct feed_job *j)
{
	struct feed *f = j->node->feed;

	if (f->stage != FEED_RUNNING || j->is_cancelled)
		return; /* The machine is restarting. */
	f->looks_for_skips = f->looks_for_skips || j->has_skip;
	if (j->rc) {
		note_failure(j);
		return;
	}
	keep(f, j, machine_applied(j->node->machine));
	f->done = j->to - 1;
	if (f->done >= f->failed)
		f->failed = 0;
	if (j->to >= f->suspect_to)
		f->suspect_from = f->suspect_to = 0;
}

static bool
is_behind(const struct node *n)
{
	return n->feed->submitted < machine_applied(n->machine);
}

static bool
is_far_behind(const struct node *n)
{
	return machine_applied(n->machine) > n->feed->submitted + BEHIND;
}

/* Whether the machine can take another job now. */
static bool
is_ready(const struct node *n)
{
	const struct feed *f = n->feed;

	return f->stage == FEED_RUNNING && f->diverged == 0 &&
	       !f->looks_for_skips &&
	       f->jobs < (is_far_behind(n) ? FEED_JOBS_MAX : 1) &&
	       n->now_ms >= f->retry_ms && !n->apply.is_paused;
}

/* The index before which a batch that begins at `from` must end. */
static rk_index
batch_end(const struct node *n, rk_index from)
{
	const struct feed *f = n->feed;
	rk_index end = machine_applied(n->machine) + 1;

	if (from >= f->suspect_to)
		return end;
	if (from >= f->suspect_from)
		return from + 1;
	return f->suspect_from < end ? f->suspect_from : end;
}

static void
submit_entries(struct node *n)
{
	struct history *h = machine_history(n->machine);
	struct feed *f = n->feed;
	size_t bytes = JOB_BYTES << f->jobs;
	struct feed_job *j = feed_job_new(n, FEED_APPLY, done_apply);
	struct rk_error err;

	j->from = f->submitted + 1;
	if (history_read(h, j->from, batch_end(n, j->from), bytes, &j->lines,
			 &j->to, &err)) {
		/* The member repairs damaged blocks from its peers. */
		f->retry_ms = n->now_ms + RESTART_MS;
		feed_job_free(j);
		return;
	}
	f->bytes += j->lines.len;
	f->submitted = j->to - 1;
	feed_job_submit(j, is_far_behind(n));
}

/* ---- saving the state ---- */

/* The machine's state is saved periodically, to keep startup short and to allow
 * old entries to be forgotten. */

/* The pause after the state could not be saved. */
#define RETRY_MS 10000

/* Save a new state once the lines since the last save exceed its size by this
 * factor. Saving then costs no more than writing the log. */
#define SAVE_FACTOR 2

/* The state is wrong: remove its file. */
static void
save_discard(struct node *n)
{
	struct rk_error err;

	if (state_file_remove(n->dir, &err))
		trace_line(n->trace, TRACE_WARNING, "%s", err.text);
	n->feed->saved = (struct state_head){};
}

static void
done_save(struct feed_job *j)
{
	struct feed *f = j->node->feed;

	f->is_saving = false;
	if (f->drops_save && !j->rc) {
		save_discard(j->node);
	} else if (j->rc) {
		trace_line(j->node->trace, TRACE_WARNING,
			   "the machine's state is not saved: %s", j->err.text);
		f->save_ms = j->node->now_ms + RETRY_MS;
	} else if (!j->is_cancelled) {
		f->saved = j->head;
		f->must_save = false;
		if (f->diverged != 0)
			save_discard(j->node);
	}
	f->drops_save = false;
}

static bool
save_is_due(const struct node *n)
{
	const struct feed *f = n->feed;
	uint64_t every = n->settings.core.snapshot_logs_since_last;
	rk_index to_forget = n->self.to_forget;

	if (f->submitted <= f->saved.index)
		return f->must_save_again && f->submitted != 0;
	if (f->must_save || f->must_save_again ||
	    (f->saved.index < to_forget && to_forget <= f->submitted) ||
	    f->saved.index + 1 < history_first(machine_history(n->machine)))
		return true;
	return every != 0 && f->submitted - f->saved.index >= every &&
	       f->bytes >= SAVE_FACTOR * f->saved.bytes;
}

static void
save_tick(struct node *n)
{
	struct feed *f = n->feed;
	struct feed_job *j;

	/* The file may be damaged, so save even if nothing is new. */
	if (n->states.is_wanted && !f->is_saving && f->stage == FEED_RUNNING)
		f->must_save_again = true;
	n->states.is_wanted = false;
	if (f->machine->save == nullptr || f->is_saving || f->diverged != 0 ||
	    f->looks_for_skips || f->stage != FEED_RUNNING ||
	    n->now_ms < f->save_ms || !save_is_due(n))
		return;
	f->must_save_again = false;
	f->is_saving = true;
	f->bytes = 0;
	j = feed_job_new(n, FEED_SAVE, done_save);
	j->to = f->submitted + 1;
	j->head.skips = f->knows_skips;
	feed_job_submit(j, false);
}

void
feed_mark_suspect(struct node *n)
{
	struct rk_error err;

	if (n->feed->saved.index != 0 && state_file_quarantine(n->dir, &err))
		trace_line(n->trace, TRACE_WARNING, "%s", err.text);
	n->feed->saved = (struct state_head){};
}

rk_index
feed_first_needed(const struct node *n)
{
	rk_index saved = states_saved(n);

	/* A machine that lacks entries must restart, and the leader's machine
	 * replies to clients. */
	if (n->feed != nullptr && n->feed->done < saved)
		return n->feed->done + 1;
	return saved + 1;
}

bool
feed_needs_all(const struct node *n)
{
	return n->feed != nullptr && n->feed->machine->save == nullptr;
}

enum rk_code
feed_may_forget(struct node *n, rk_index first, bool *may_come,
		struct rk_error *err)
{
	*may_come = false;
	if (feed_first_needed(n) >= first)
		return RK_OK;
	if (feed_needs_all(n)) {
		error_set(err, RK_REJECTED,
			  "the machine needs all entries at its next start");
		return error_hint(err, "let it save its state: --save and "
				       "--load, see raft-node(1)");
	}
	*may_come = true;
	if (states_need(n, first - 1, err))
		return err->code;
	return error_set(err, RK_REJECTED,
			 "the leader's machine has only reached entry %" PRIu64,
			 n->feed->done);
}

/* ---- entries that all machines skip, because they would fail on them ---- */

/* The key `@machine/skip/INDEX` marks an entry to skip. A machine that sees the
 * key late, or has already applied the entry, restarts without that entry. */

#define PREFIX "@machine/skip/"

/* The pause before a restart that skips an entry. Another member's state may
 * include that entry, too, until that member sees the key. */
#define LATE_MS 100

bool
feed_skips_parse_key(struct slice key, rk_index *index)
{
	size_t len = strlen(PREFIX);

	return key.len > len && memcmp(key.data, PREFIX, len) == 0 &&
	       bytes_parse_u64((const char *)key.data + len, key.len - len,
			       LIMIT_NUMBER, index);
}

bool
feed_skips_contain(const struct skips *s, rk_index index)
{
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (s->items[i] == index)
			return true;
	}
	return false;
}

/* A halted machine reads no more entries, so look up the key in the table. */
static bool
is_failure_skipped(const struct feed *f, const struct keys *keys)
{
	struct key_entry ignored;
	char key[40];
	int len = snprintf(key, sizeof key, PREFIX "%" PRIu64, f->failed);

	return f->stage == FEED_HALTED &&
	       keys_find(keys, (struct slice){(uint8_t *)key, (size_t)len},
			 &ignored);
}

/* Whether the machine has applied an entry that the key at index `since` marks
 * to be skipped. */
static bool
was_applied(const struct feed *f, rk_index index, rk_index since, bool is_new)
{
	if (index <= f->loaded)
		return since > f->knows_skips;
	return is_new && index <= f->submitted;
}

/* Scan all skip keys. Returns whether the machine must restart. */
static bool
scan_skips(struct node *n, const struct keys *keys)
{
	struct feed *f = n->feed;
	struct skips *s = &f->skips;
	rk_index index, newest = f->knows_skips;
	struct key_entry entry;
	struct slice key;
	bool is_late = false, is_new;
	size_t i;

	for (i = 0; i < keys_rows(keys); i++) {
		if (!keys_row(keys, i, &key, &entry) ||
		    !feed_skips_parse_key(key, &index))
			continue;
		is_new = !feed_skips_contain(s, index);
		if (is_new) {
			s->items = mem_grow(s->items, &s->cap, s->count + 1,
					    sizeof *s->items);
			s->items[s->count++] = index;
			trace_line(n->trace, TRACE_INFO,
				   "the machine skips entry %" PRIu64, index);
		}
		if (f->stage == FEED_HALTED
			    ? index == f->failed
			    : was_applied(f, index, entry.index, is_new))
			is_late = true;
		if (f->saved.index >= index && entry.index > f->saved.skips)
			save_discard(n);
		newest = entry.index > newest ? entry.index : newest;
	}
	f->knows_skips = newest;
	return is_late;
}

static void
skips_tick(struct node *n)
{
	struct feed *f = n->feed;
	struct keys *keys = key_table(n);
	rk_index applied = machine_applied(n->machine);

	/* The machine may have started from the state of a member that is
	 * ahead. It does not see the keys in the entries up to there. */
	if (keys == nullptr ||
	    (f->stage == FEED_RUNNING
		     ? !f->looks_for_skips || applied < f->loaded ||
			       applied < f->knows_skips
		     : !is_failure_skipped(f, keys)))
		return;
	f->looks_for_skips = false;
	if (!scan_skips(n, keys))
		return;
	f->drops_save = f->is_saving;
	f->failed = 0;
	f->error[0] = '\0';
	feed_stop(n, LATE_MS);
}

/* ---- lifecycle ---- */

enum rk_code
feed_open(struct node *n, const struct rk_machine *machine, int event_fd,
	  struct rk_error *err)
{
	struct feed *f;

	n->self.saved = machine != nullptr ? 0 : LIMIT_NUMBER;
	if (machine == nullptr)
		return RK_OK;
	f = n->feed = mem_alloc(1, sizeof *n->feed);
	f->machine = machine;
	f->kept = kept_new();
	if (janitor_open(event_fd, &f->reader, err))
		return err->code;
	return janitor_open(event_fd, &f->thread, err);
}

void
feed_close(struct node *n)
{
	struct feed *f = n->feed;

	if (f == nullptr)
		return;
	restore_close(f);
	atomic_store(&f->state.is_closing, true);
	if (f->machine->stop != nullptr)
		f->machine->stop(f->machine->user);
	janitor_close(f->reader);
	janitor_close(f->thread);
	feed_jobs_close(f);
	kept_free(f->kept);
	mem_free(f->skips.items);
	mem_free(f);
	n->feed = nullptr;
}

void
feed_tick(struct node *n)
{
	struct feed *f = n->feed;

	if (f == nullptr || n->ending.is_closing)
		return;
	janitor_poll(f->reader);
	janitor_poll(f->thread);
	skips_tick(n);
	check_replay(n);
	if (f->stage == FEED_RUNNING &&
	    f->submitted + 1 < history_first(machine_history(n->machine)))
		feed_stop(n, 0); /* The entries that it needs were forgotten. */
	if (f->stage == FEED_STOPPED && f->jobs == 0 &&
	    n->now_ms >= f->retry_ms && !n->apply.is_paused)
		begin(n);
	restore_tick(n);
	while (is_behind(n) && is_ready(n))
		submit_entries(n);
	save_tick(n);
	compare_tick(n);
	n->self.saved = f->saved.index; /* Sent in replies to the leader. */
}

uint64_t
feed_deadline_ms(const struct node *n)
{
	const struct feed *f = n->feed;
	uint64_t next_ms;

	if (f == nullptr)
		return 0;
	next_ms = f->stage == FEED_ASKING ? restore_deadline_ms(n)
					  : compare_deadline_ms(n);
	if (f->jobs != 0 || n->apply.is_paused ||
	    (f->stage != FEED_STOPPED &&
	     (f->stage != FEED_RUNNING || f->diverged != 0 ||
	      f->looks_for_skips || !is_behind(n))))
		return next_ms;
	if (next_ms == 0 || f->retry_ms < next_ms)
		next_ms = f->retry_ms;
	return next_ms > n->now_ms ? next_ms : n->now_ms;
}

bool
feed_has_applied(const struct node *n, rk_index index)
{
	return n->feed == nullptr || n->feed->done >= index;
}

bool
feed_reply(const struct node *n, rk_index index, struct slice *reply)
{
	return n->feed != nullptr && kept_find(n->feed->kept, index, reply);
}

bool
feed_progress(const struct node *n, struct feed_progress *progress)
{
	const struct feed *f = n->feed;

	if (f == nullptr)
		return false;
	progress->done = f->done;
	progress->failed = f->stage == FEED_HALTED ? f->failed : 0;
	return true;
}

const char *
feed_error(const struct node *n)
{
	const struct feed *f = n->feed;

	if (f == nullptr)
		return nullptr;
	if (f->diverged != 0)
		return f->diverged_text;
	return f->error[0] != '\0' ? f->error : nullptr;
}

bool
feed_refuses(const struct node *n, struct slice data)
{
	return n->feed != nullptr && n->feed->machine->takes_lines &&
	       data.len != 0 && memchr(data.data, '\n', data.len) != nullptr;
}
