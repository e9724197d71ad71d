/* resume.c - every short history of raft-append --resume.
 *
 * The real code of cmd/append runs against a cluster and files in memory. Each
 * of two runs, or DEEPER more, reads any beginning of TEXT, from a pipe or a
 * file. Any request may be refused, lost or unanswered, or the run is killed
 * there. A second run may start at any request. After each history, one run
 * gets the whole text without faults: it must succeed, and the log must then
 * have each line once, in order. The exceptions are the limits in
 * raft-append(1), which append/resume.h lists in full.
 *
 * The search is breadth first, so a failure has the shortest history. Prints
 * TAP, a test for each setting. */

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "append/resume.h"
#include "base/hash.h"
#include "base/mem.h"
#include "choices.h"
#include "resume_files.h"

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* Of __wrap_NAME(). */
#pragma GCC diagnostic ignored "-Wunused-parameter"

static const char TEXT[] = "ab\ncde\nf\n";
static const char *const LINES[] = {"ab", "cde", "f"};
#define TEXT_BYTES (sizeof TEXT - 1)

#define LOG_MOST 16

/* What else may happen. */
enum event {
	EVENT_SECOND_RUN,
	EVENT_LATE,   /* A request arrives after its run has ended. */
	EVENT_FORGET, /* Between runs, all entries are forgotten. */
	EVENT_EXPIRE, /* Between runs, all sessions expire. */
};

static const char *const event_names[] = {
	[EVENT_SECOND_RUN] = "overlapping runs",
	[EVENT_LATE] = "late requests",
	[EVENT_FORGET] = "forgotten entries",
	[EVENT_EXPIRE] = "expired sessions",
};

static struct {
	enum event event;
	bool is_behind_gateway; /* It passes no GET. */
	bool has_condition;     /* It holds while the log is empty. */
	bool is_calm;           /* No fault happens. */
} setting;

struct row {
	char session[17];
	char data[4];
	unsigned char seq;
	bool is_forgotten;
	bool is_expired;
};

/* All that outlives a run. It is compared as bytes. */
static struct world {
	char file[FILES_TEXT_BYTES];
	struct row log[LOG_MOST];
	unsigned char count;
	struct row late[LEN(LINES)]; /* A request that is under way. */
	unsigned char late_count;
	unsigned char late_input; /* Its run had so many bytes of input. */
	bool late_is_noted;       /* Its run has saved it as `sent`. */
	bool has_unnoted;         /* A run was killed after it had appended. */
	/* The limits of raft-append(1) that this history has met. */
	bool may_repeat;
	bool may_refuse;
} w;

/* The current run. */
static struct {
	size_t len; /* Of its input. */
	enum input_kind kind;
	bool has_started_second;
	const char *broken; /* A rule; null: none. */
	struct input input;
	jmp_buf killed;
} run;

static unsigned
fault(unsigned count)
{
	return setting.is_calm ? 0 : choose(count);
}

/* ---- the cluster ---- */

static const struct row *
find_row(const char *session, uint64_t least_seq, uint64_t most_seq)
{
	const struct row *r;

	for (r = w.log; r < w.log + w.count; r++) {
		if (r->seq >= least_seq && r->seq <= most_seq &&
		    strcmp(r->session, session) == 0)
			return r;
	}
	return nullptr;
}

static bool
has_expired(const char *session)
{
	const struct row *r = find_row(session, 0, UINT64_MAX);

	return r != nullptr && r->is_expired;
}

/* Apply the rows, up to one that is refused. */
static void
apply(const struct row *rows, size_t count, struct rk_appended *done)
{
	static struct rk_run runs[LEN(LINES)];
	const struct row *r, *there;

	*done = (struct rk_appended){.runs = runs, .replayed = true};
	done->expired = has_expired(rows->session);
	if (done->expired || (setting.has_condition && w.count > 0))
		return;
	for (r = rows; r < rows + count; r++) {
		there = find_row(r->session, r->seq, r->seq);
		if (there == nullptr) {
			assert(w.count < LOG_MOST);
			there = memcpy(&w.log[w.count++], r, sizeof *r);
			done->replayed = false;
		}
		if (!there->is_forgotten && strcmp(there->data, r->data) != 0)
			return;
		runs[done->run_count++] =
			(struct rk_run){(rk_index)(there - w.log) + 1, 1};
		done->count++;
	}
}

static void
start_second_run(void)
{
	struct resume second = {.file.path = FILES_PATH};

	run.has_started_second = true;
	story_add(" (a second run starts)");
	if (setjmp(files_blocked) != 0)
		return; /* It waits, and so is a later run. */
	resume_open(nullptr, nullptr, &second);
	run.broken = "two runs use the file at a time";
}

static void
meanwhile(void)
{
	struct rk_appended ignored;

	if (setting.event == EVENT_SECOND_RUN && !run.has_started_second &&
	    fault(2))
		start_second_run();
	if (w.late_count == 0 || !fault(2))
		return;
	story_add(" (the late request arrives)");
	apply(w.late, w.late_count, &ignored);
	memset(w.late, 0, sizeof w.late);
	w.late_count = w.late_input = w.late_is_noted = 0;
}

static bool
is_whole(const char *data)
{
	size_t i = 0;

	while (i < LEN(LINES) && strcmp(data, LINES[i]) != 0)
		i++;
	return i < LEN(LINES);
}

static const struct request_fault {
	const char *name;
	enum rk_code code;
	bool arrives;
	bool kills;
} faults[] = {
	{"", RK_OK, true, false},
	{" unreachable", RK_UNREACHABLE, false, false},
	{" lost", RK_UNKNOWN, false, false},
	{" unanswered", RK_UNKNOWN, true, false},
	{" killed before", RK_UNKNOWN, false, true},
	{" killed after", RK_UNKNOWN, true, true},
	{" late", RK_UNKNOWN, false, false}, /* It is last. */
};

static void
make_rows(const struct rk_batch *batch, struct row *rows)
{
	size_t i;

	story_add("; send %.4s/%d", batch->session, (int)batch->first_seq);
	for (i = 0; i < batch->count; i++) {
		snprintf(rows[i].session, sizeof rows[i].session, "%s",
			 batch->session);
		memcpy(rows[i].data, batch->entries[i].data,
		       batch->entries[i].len);
		rows[i].seq = (unsigned char)(batch->first_seq + i);
		story_add(" %s", rows[i].data);
		if (run.kind == INPUT_FRESH_FILE &&
		    (const char *)batch->entries[i].data +
				    batch->entries[i].len ==
			    run.input.data + run.len)
			run.broken = "a line is sent that is being written";
	}
}

enum rk_code
__wrap_rk_client_append_keyed(struct rk_client *c, const struct rk_batch *batch,
			      const struct rk_keyed *keyed,
			      struct rk_appended *done, rk_index *there,
			      struct rk_error *err)
{
	struct row rows[LEN(LINES)] = {{.seq = 0}};
	const struct request_fault *f;
	bool may_be_late;

	meanwhile();
	may_be_late = setting.event == EVENT_LATE && w.late_count == 0;
	f = &faults[fault((unsigned)LEN(faults) - !may_be_late)];
	make_rows(batch, rows);
	story_add("%s", f->name);
	if (f == &faults[LEN(faults) - 1]) {
		memcpy(w.late, rows, sizeof rows);
		w.late_count = (unsigned char)batch->count;
		w.late_input = (unsigned char)run.len;
		w.late_is_noted = TEXT[run.len - 1] == '\n';
	}
	if (f->arrives)
		apply(rows, batch->count, done);
	w.has_unnoted |= f->arrives && f->kills;
	if (f->kills)
		longjmp(run.killed, 1);
	if (f->code)
		*done = (struct rk_appended){};
	done->replayed &= done->count > 0;
	return err->code = f->code                      ? f->code
			   : done->count < batch->count ? RK_REJECTED
							: RK_OK;
}

enum rk_code
__wrap_rk_client_batch_is_repeat(struct rk_client *c,
				 const struct rk_batch *batch, bool *is_repeat,
				 struct rk_error *err)
{
	*is_repeat = false;
	meanwhile();
	story_add("; ask");
	if (fault(2)) {
		story_add(" unreachable");
		return err->code = RK_UNREACHABLE;
	}
	if (setting.is_behind_gateway || has_expired(batch->session))
		return err->code = RK_ABSENT;
	*is_repeat = find_row(batch->session, batch->first_seq, UINT64_MAX);
	return RK_OK;
}

/* The callers ask only whether the number is 0. */
enum rk_code
__wrap_rk_client_last_seq(struct rk_client *c, const char *session,
			  uint64_t *seq, struct rk_error *err)
{
	*seq = find_row(session, 0, UINT64_MAX) != nullptr;
	return has_expired(session) ? RK_REJECTED : RK_OK;
}

enum rk_code
__wrap_rk_client_read_keys(struct rk_client *c, const struct rk_read *what,
			   const struct rk_key_read *keys,
			   bool (*entry)(void *user, const struct rk_entry *e),
			   void *user, struct rk_error *err)
{
	size_t i;

	if (setting.is_behind_gateway)
		return RK_DENIED;
	for (i = 0; i < w.count; i++)
		entry(user, &(struct rk_entry){.index = i + 1,
					       .session = w.log[i].session,
					       .seq = w.log[i].seq});
	return RK_OK;
}

const char *
__wrap_rk_client_cluster(const struct rk_client *c)
{
	return "c";
}

void
__wrap_rk_session_new(char id[17])
{
	memcpy(id, "s", 2);
}

void
__wrap_cmd_warn(const struct cmd *c, const char *format, ...)
{
}

void
__wrap_cmd_note(const struct cmd *c, const char *format, ...)
{
}

/* ---- one run ---- */

/* As append_all() in raft-append.c. */
static enum rk_code
append_all(size_t most)
{
	static const struct rk_keyed keyed;
	struct resume r = {.file.path = FILES_PATH};
	struct cmd_signals signals = {};
	struct rk_data entries[LEN(LINES)];
	struct rk_appended done;
	struct rk_error err;
	enum rk_code rc = RK_OK;
	size_t count, skip;
	rk_index there;

	resume_open(nullptr, nullptr, &r);
	resume_watch(&r, &run.input, setting.has_condition);
	while (!rc && (count = input_take(&run.input, &signals, entries, most,
					  SIZE_MAX)) > 0) {
		struct rk_batch batch = {};

		rc = resume_skip(&r, entries, &count, &skip, &err);
		if (rc || skip == count)
			continue;
		batch.entries = entries + skip;
		batch.count = count - skip;
		rc = resume_append(&r, nullptr, &batch, &keyed, nullptr, &done,
				   &there, &err);
		if (resume_save(&r, &err))
			abort();
	}
	return rc ? rc : resume_end(&r, &err);
}

/* A run that is killed returns RK_UNKNOWN. */
static enum rk_code
append_or_die(size_t most)
{
	if (setjmp(run.killed) != 0)
		return RK_UNKNOWN;
	return append_all(most);
}

/* Whether the log has the first `wanted` lines. Note if the order is wrong. */
static bool
has_lines(size_t wanted)
{
	const struct row *r;
	size_t count = 0;

	for (r = w.log; r < w.log + w.count; r++) {
		if (count < LEN(LINES) && strcmp(r->data, LINES[count]) == 0)
			count++;
		else if (is_whole(r->data) && !w.may_repeat)
			run.broken = "a line is repeated, or out of order";
	}
	return count >= wanted;
}

static size_t
count_lines(size_t len)
{
	size_t count = 0;

	while (len > 0)
		count += TEXT[--len] == '\n';
	return count;
}

static bool
file_has(const char *line)
{
	return strstr(w.file, line) != nullptr;
}

/* Whether the log has a whole line that the file does not count. */
static bool
has_unconfirmed(void)
{
	const char *number = strchr(strstr(w.file, "acknowledged "), ' ');

	return has_lines(strtoul(number, nullptr, 10) + 1);
}

/* Run with `len` bytes of input, and at most `most` entries in a request. */
static enum rk_code
run_once(enum input_kind kind, size_t len, size_t most)
{
	static const char *const kinds[] = {"pipe", "old file", "fresh file"};
	enum rk_code rc;

	run.len = len;
	run.kind = kind;
	run.has_started_second = false;
	story_add("%s of %zu bytes", kinds[kind], len);
	if (w.late_count > 0 && len < w.late_input && !w.late_is_noted)
		w.may_repeat = w.may_refuse = true;
	files_reset(w.file);
	files_set_input(kind, TEXT, len);
	input_open(&run.input, nullptr, FILES_INPUT_FD, '\n', false);
	rc = append_or_die(most);
	input_close(&run.input);
	files_get(w.file);
	story_add("; status %d", rc);
	if (!has_lines(count_lines(len)) && !rc)
		run.broken = "the run succeeds, but a line is missing";
	if (has_unconfirmed() && !w.has_unnoted && !w.may_refuse &&
	    !file_has("sent") && !file_has("pending"))
		run.broken =
			"the log has a line of which the file knows nothing";
	return rc;
}

static void
between_runs(void)
{
	struct row *r;

	run.has_started_second = true;
	meanwhile();
	if (setting.event < EVENT_FORGET || w.count == 0 || !choose(2))
		return;
	story_add(", then %s", event_names[setting.event]);
	for (r = w.log; r < w.log + w.count; r++) {
		r->is_forgotten |= setting.event == EVENT_FORGET;
		r->is_expired |= setting.event == EVENT_EXPIRE;
	}
	if (setting.event == EVENT_EXPIRE) {
		w.may_refuse |= has_unconfirmed() || file_has("pending") ||
				setting.is_behind_gateway;
		return;
	}
	w.may_refuse |= w.has_unnoted;
	w.may_repeat |= file_has("pending")
				? has_unconfirmed()
				: setting.is_behind_gateway && w.has_unnoted;
}

/* ---- the search ---- */

static struct state {
	struct world world;
	size_t parent;
	char *story; /* Of the run that has led here. */
} *states;
static size_t state_count, state_cap;

#define SLOTS (1U << 22)
static uint32_t slots[SLOTS]; /* The number of a state, plus 1; or 0. */

static void
add_state(size_t parent)
{
	size_t at = hash_bytes(&w, sizeof w) % SLOTS;

	for (; slots[at] != 0; at = (at + 1) % SLOTS) {
		if (memcmp(&states[slots[at] - 1].world, &w, sizeof w) == 0)
			return;
	}
	assert(state_count < SLOTS / 2);
	states = mem_grow(states, &state_cap, state_count + 1, sizeof *states);
	states[state_count++] =
		(struct state){w, parent, mem_strdup(story_text())};
	slots[at] = (uint32_t)state_count;
}

static void
tell(size_t state)
{
	if (state == 0)
		return;
	tell(states[state].parent);
	printf("#   %s\n", states[state].story);
}

/* Whether the last run has kept the rules. If not, print its history. */
static bool
is_right(size_t state)
{
	const struct row *r;

	if (run.broken == nullptr)
		return true;
	printf("# %s\n", run.broken);
	tell(state);
	printf("#   %s\n#   the log:", story_text());
	for (r = w.log; r < w.log + w.count; r++)
		printf(" %s", r->data);
	putchar('\n');
	return false;
}

static bool
can_finish(size_t state)
{
	w = states[state].world;
	story_clear();
	setting.is_calm = true;
	if (run_once(INPUT_PIPE, TEXT_BYTES, LEN(LINES)) && !w.may_refuse)
		run.broken = "the last run fails";
	setting.is_calm = false;
	return is_right(state);
}

/* Add the states to which one more run can lead. */
static bool
expand(size_t state)
{
	do {
		const enum input_kind kind = (enum input_kind)choose(3);
		const size_t len = 1 + choose(TEXT_BYTES);

		w = states[state].world;
		story_clear();
		(void)run_once(kind, len, choose(2) ? 1 : LEN(LINES));
		if (!is_right(state))
			return false;
		between_runs();
		add_state(state);
	} while (choices_next());
	return true;
}

static bool
search(unsigned depth)
{
	size_t from = 0, to, i;

	while (state_count > 0)
		mem_free(states[--state_count].story);
	memset(slots, 0, sizeof slots);
	memset(&w, 0, sizeof w);
	add_state(0);
	for (; depth > 0; depth--, from = to) {
		to = state_count;
		for (i = from; i < to; i++) {
			if (!expand(i))
				return false;
		}
		for (i = to; i < state_count; i++) {
			if (!can_finish(i))
				return false;
		}
	}
	printf("# %zu states\n", state_count);
	return true;
}

/* An input that fits into a request with a condition is not split. */
static bool
condition_is_checked_once(void)
{
	setting.is_calm = setting.has_condition = true;
	do {
		const enum input_kind kind = (enum input_kind)choose(2);

		memset(&w, 0, sizeof w);
		story_clear();
		if (run_once(kind, 1 + choose(TEXT_BYTES), LEN(LINES)))
			run.broken = "the run fails";
	} while (run.broken == nullptr && choices_next());
	return is_right(0);
}

int
main(void)
{
	const unsigned depth = 2 + choices_deeper();
	bool ok = true;
	unsigned i;

	for (i = 0; ok && i < 2 * LEN(event_names); i++) {
		setting.event = (enum event)(i / 2);
		setting.is_behind_gateway = i % 2;
		ok = search(depth);
		printf("%sok %u - --resume: %u runs with %s%s\n",
		       ok ? "" : "not ", i + 1, depth, event_names[i / 2],
		       i % 2 ? ", behind a gateway" : "");
	}
	if (ok) {
		ok = condition_is_checked_once();
		printf("%sok %u - --resume: a condition\n", ok ? "" : "not ",
		       ++i);
	}
	printf("1..%u\n", i);
	return !ok;
}
