/* judge.c - whether what was done is what the manual promises. */

#include "judge.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/mem.h"

/* From this exit status on, the program speaks, not the command. */
#define STATUS_OWN 123

/* The command of --after has failed, or was too slow. */
#define STATUS_UNCLEAN 122

/* raft-each --cancel: the job has succeeded; or it is none of the group. */
#define STATUS_TOO_LATE 7
#define STATUS_NO_JOB   3

/* A host may still start a program for so long after the order to halt. */
#define HALT_MS 1000

/* What a command did for one job; the jobs of a lock are its slots. */
struct run {
	struct event begin;
	bool has_ended;
	uint64_t status;
	bool is_overtaken; /* A later holder began before it ended. */
	/* It was interrupted by a cancel, and the job is no longer its own. */
	bool is_over;
	unsigned steps; /* Since then. */
};

/* A lock that a program had once, or a worker's key. */
struct hold {
	uint64_t work, fence;
	bool is_over; /* Another has begun what this one did. */
	unsigned steps;
	bool is_cleaned;  /* Its --after has run. */
	unsigned overdue; /* Steps of later holders before that. */
};

struct judge {
	const struct events *events;
	const struct work *works;
	void (*found)(void *user, enum violation v, const char *text);
	void *user;
	struct run *runs;
	size_t run_count, run_cap;
	struct hold *holds;
	size_t hold_count, hold_cap;
	struct events log; /* Those from the log. */
	/* Of each job: at which events it was added; 0: it was not. */
	size_t *adding, *added;
	uint64_t job_count;
	/* Of each work: who did something last, and from which event on nobody
	 * else has. */
	struct alone {
		uint64_t fence;
		size_t since;
	} alone[WORKS];
	size_t healed;
	/* The newest EVENT_CALM since the last fault, as a ring. */
	size_t calms[IDLE_CALMS], calm_count;
	/* Of each work and host: its last event; SIZE_MAX: reported as idle. */
	size_t active[WORKS][HOSTS];
};

static void __attribute__((format(printf, 4, 5)))
report(struct judge *j, enum violation v, const struct event *e,
       const char *format, ...)
{
	char text[256];
	va_list args;
	int len;

	len = snprintf(text, sizeof text,
		       "%" PRIu64 ".%03u w%" PRIu64 " host%" PRIu64 " @%" PRIu64
		       ": ",
		       e->ms / 1000, (unsigned)(e->ms % 1000), e->work, e->host,
		       e->fence);
	va_start(args, format);
	vsnprintf(text + len, sizeof text - (size_t)len, format, args);
	va_end(args);
	j->found(j->user, v, text);
}

static const struct work *
work_of(const struct judge *j, const struct event *e)
{
	return &j->works[e->work - 1];
}

/* ---- what is known ---- */

/* The last event from the log before the entry `before` that is about this. */
static const struct event *
find_in_log(const struct judge *j, enum what what, const struct event *about,
	    uint64_t before)
{
	size_t i;

	for (i = j->log.count; i > 0; i--) {
		const struct event *e = &j->log.rows[i - 1];

		if (e->what == what && e->work == about->work &&
		    e->job == about->job && e->fence < before)
			return e;
	}
	return nullptr;
}

static bool
is_set_aside(const struct judge *j, const struct event *about)
{
	return find_in_log(j, EVENT_ASIDE, about, UINT64_MAX) != nullptr;
}

static bool
is_dropped(const struct judge *j, const struct event *about)
{
	return find_in_log(j, EVENT_DROPPED, about, UINT64_MAX) != nullptr;
}

/* Whether a cancel of the job was begun before the event `end`. */
static bool
has_cancel(const struct judge *j, const struct event *about,
	   const struct event *end)
{
	for (const struct event *e = j->events->rows; e < end; e++) {
		if (e->what == EVENT_CANCEL && e->work == about->work &&
		    e->job == about->job)
			return true;
	}
	return false;
}

/* Whether a command has done this job by now. */
static bool
is_done(const struct judge *j, uint64_t work, uint64_t job)
{
	const struct run *r;

	for (r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->begin.work == work && r->begin.job == job &&
		    r->has_ended && r->status == 0)
			return true;
	}
	return false;
}

static bool
is_finished(const struct judge *j, uint64_t work, uint64_t job)
{
	const struct event about = {.work = work, .job = job};

	return is_done(j, work, job) || is_set_aside(j, &about) ||
	       is_dropped(j, &about);
}

/* Whether --retry has put the job back, and it has not ended since. */
static bool
is_back(const struct judge *j, uint64_t work, uint64_t job)
{
	const struct event about = {.work = work, .job = job};
	const struct event *back =
		find_in_log(j, EVENT_BACK, &about, UINT64_MAX);
	const struct event *aside =
		find_in_log(j, EVENT_ASIDE, &about, UINT64_MAX);

	return back != nullptr && aside != nullptr &&
	       back->fence > aside->fence && !is_done(j, work, job) &&
	       !is_dropped(j, &about);
}

/* Whether the holder that made the entry `index` found a record from the
 * future, and so had to start a new period. */
static bool
found_future(const struct judge *j, const struct event *about, uint64_t index)
{
	const struct event *locked =
		find_in_log(j, EVENT_LOCKED, about, index + 1);
	const struct event *told = find_in_log(j, EVENT_TOLD, about, index);

	return locked != nullptr && told != nullptr &&
	       told->ms > locked->ms + PERIOD_MS / 2;
}

static struct hold *
hold_of(struct judge *j, const struct event *e)
{
	struct hold *h;

	for (h = j->holds; h < j->holds + j->hold_count; h++) {
		if (h->work == e->work && h->fence == e->fence)
			return h;
	}
	j->holds =
		mem_grow(j->holds, &j->hold_cap, j->hold_count + 1, sizeof *h);
	h = &j->holds[j->hold_count++];
	*h = (struct hold){.work = e->work, .fence = e->fence};
	return h;
}

/* ---- what commands do ---- */

static void
check_due(struct judge *j, const struct event *e)
{
	const struct work *w = work_of(j, e);
	const struct event *told = find_in_log(j, EVENT_TOLD, e, e->fence);
	const struct event *locked =
		find_in_log(j, EVENT_LOCKED, e, e->fence + 1);

	if (told == nullptr || locked == nullptr || locked->fence != e->fence ||
	    work_is_forced(w, e->launch))
		return;
	if ((told->status == TOLD_DONE || told->told.ok_ms != 0) &&
	    w->is_for_ever)
		report(j, VIOLATION_REPEATED, e, "it was done already");
	if (found_future(j, e, e->fence))
		return;
	if (told->told.forced_ms == told->ms)
		return; /* All runs so far were forced. */
	if ((told->status == TOLD_DONE ||
	     (told->status == TOLD_FAILED && told->run >= w->tries)) &&
	    !w->is_for_ever && locked->ms < told->ms + PERIOD_MS / 2)
		report(j, VIOLATION_REPEATED, e,
		       "it was done %" PRIu64 " ms before",
		       locked->ms - told->ms);
}

/* A worker that was alone since a job was added does it before later ones. */
static void
check_order(struct judge *j, const struct event *e)
{
	const struct work *w = work_of(j, e);
	const struct run *r = j->runs + j->run_count;
	uint64_t job = e->job;

	/* Those that the same command has begun with this one. */
	while (r > j->runs && r[-1].begin.run == e->run)
		job = (--r)->begin.job;
	while (--job > 0) {
		if (work_has(w, job) && !job_is_delayed(job) &&
		    job < j->job_count &&
		    j->adding[job] > j->alone[e->work - 1].since &&
		    !is_finished(j, e->work, job))
			report(j, VIOLATION_ORDER, e,
			       "job %" PRIu64 " began before job %" PRIu64,
			       e->job, job);
	}
}

/* Whether a cancel of one of its jobs may have ended the run before `now`. Its
 * worker then returns the others, and keeps its lease. */
static bool
may_be_interrupted(const struct judge *j, const struct run *run,
		   const struct event *now)
{
	for (const struct run *r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->begin.host == run->begin.host &&
		    r->begin.run == run->begin.run &&
		    has_cancel(j, &r->begin, now))
			return true;
	}
	return false;
}

static void
check_others(struct judge *j, const struct event *e)
{
	const struct work *w = work_of(j, e);
	struct run *r;

	for (r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->begin.work != e->work || r->begin.job != e->job)
			continue;
		r->is_overtaken |= !r->has_ended && r->begin.fence < e->fence;
		/* The worker at which it failed may still be working. */
		if (w->kind == WORK_EACH && r->has_ended && r->status != 0)
			continue;
		if (may_be_interrupted(j, r, e))
			r->is_over = true;
		else if (r->begin.fence != e->fence)
			hold_of(j, &r->begin)->is_over = true;
		else if (w->kind != WORK_EACH ||
			 (r->has_ended && r->status == 0))
			report(j, VIOLATION_REPEATED, e,
			       "job %" PRIu64 " was run by the same one before",
			       e->job);
	}
}

/* --latest never goes back to an older version of a key. The command of a
 * program that was killed may report late, so later programs do not count. */
static void
check_newer(struct judge *j, const struct event *e)
{
	const struct run *r;

	for (r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->begin.work == e->work && r->begin.host == e->host &&
		    r->begin.launch <= e->launch && r->begin.job > e->job &&
		    r->begin.job % JOB_KEYS == e->job % JOB_KEYS)
			report(j, VIOLATION_ORDER, e,
			       "it went back from job %" PRIu64
			       " to job %" PRIu64,
			       r->begin.job, e->job);
	}
}

/* Whether the host of a run was lost or frozen between the start of its program
 * and the event `end`. */
static bool
was_halted(const struct judge *j, const struct event *begin,
	   const struct event *end)
{
	for (const struct event *e = j->events->rows; e < end; e++) {
		if (e->what == EVENT_HALTED && e->host == begin->host &&
		    e->ms + HALT_MS >= begin->launch / 1000)
			return true;
	}
	return false;
}

/* Whether --cancel has succeeded for the job before this event. */
static bool
is_cancelled(const struct judge *j, const struct event *begin)
{
	for (const struct event *e = j->events->rows; e < begin; e++) {
		if (e->what == EVENT_CANCELLED && e->status == 0 &&
		    e->work == begin->work && e->job == begin->job)
			return true;
	}
	return false;
}

/* A cancelled job never starts, unless its worker was frozen just before. */
static void
on_begin(struct judge *j, const struct event *e)
{
	const struct work *w = work_of(j, e);
	const bool is_over = is_cancelled(j, e);

	if (is_over && !was_halted(j, e, e))
		report(j, VIOLATION_CANCEL, e,
		       "job %" PRIu64 " began after its cancel", e->job);
	if (w->kind == WORK_LATEST)
		check_newer(j, e);
	else
		check_others(j, e);
	if (w->kind == WORK_LOCK && e->job > 0 && e->job >= w->holders)
		report(j, VIOLATION_TOGETHER, e, "there is no slot %" PRIu64,
		       e->job + 1);
	if (w->kind == WORK_ONCE)
		check_due(j, e);
	if (w->kind == WORK_EACH && w->hosts * w->copies == 1 &&
	    !w->has_slots && !w->postpones)
		check_order(j, e);
	j->runs = mem_grow(j->runs, &j->run_cap, j->run_count + 1,
			   sizeof *j->runs);
	j->runs[j->run_count++] = (struct run){.begin = *e, .is_over = is_over};
}

/* Whether the host of a run was lost or frozen between the start of its program
 * and `step`, or that program says that its cleanup failed. */
static bool
is_excused(const struct judge *j, const struct event *begin,
	   const struct event *step)
{
	const struct event *e = j->events->rows;

	for (; e < j->events->rows + j->events->count; e++) {
		if (e->what == EVENT_EXIT && e->host == begin->host &&
		    e->launch == begin->launch && e->status == STATUS_UNCLEAN)
			return true;
	}
	return was_halted(j, begin, step);
}

/* Earlier holders of the slot have cleaned up when this one takes its steps. */
static void
check_cleaned(struct judge *j, const struct event *step)
{
	const struct run *r;
	struct hold *h;

	if (hold_of(j, step)->is_cleaned)
		report(j, VIOLATION_CLEANUP, step,
		       "it goes on after its cleanup");
	for (r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->begin.work != step->work || r->begin.job != step->job ||
		    r->begin.fence >= step->fence)
			continue;
		h = hold_of(j, &r->begin);
		if (!h->is_cleaned && ++h->overdue == STEPS_MOST + 1 &&
		    !is_excused(j, &r->begin, step))
			report(j, VIOLATION_CLEANUP, &r->begin,
			       "another holder runs before its cleanup");
	}
}

static void
on_cleaned(struct judge *j, const struct event *e)
{
	struct hold *h = hold_of(j, e);

	if (h->is_cleaned)
		report(j, VIOLATION_CLEANUP, e, "its cleanup ran twice");
	h->is_cleaned = true;
}

static void
check_interrupted(struct judge *j, const struct event *step)
{
	for (struct run *r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->is_over && r->begin.host == step->host &&
		    r->begin.run == step->run && ++r->steps == STEPS_MOST + 1)
			report(j, VIOLATION_CANCEL, step,
			       "it goes on with job %" PRIu64
			       " after a cancel has taken that away",
			       r->begin.job);
	}
}

static void
on_step(struct judge *j, const struct event *e)
{
	struct hold *h;

	if (work_of(j, e)->kind == WORK_LATEST)
		return;
	if (work_of(j, e)->has_after)
		check_cleaned(j, e);
	check_interrupted(j, e);
	h = hold_of(j, e);
	h->steps += h->is_over;
	if (h->is_over && h->steps == STEPS_MOST + 1)
		report(j, VIOLATION_TOGETHER, e,
		       "it goes on with job %" PRIu64
		       ", though another has begun what it did",
		       e->job);
}

/* A command that writes succeeds only if its raft-append has. */
static void
check_appended(struct judge *j, const struct event *end)
{
	const struct event *l;

	for (l = j->log.rows; l < j->log.rows + j->log.count; l++) {
		if (l->what == EVENT_WROTE && l->work == end->work &&
		    l->run == end->run)
			return;
	}
	report(j, VIOLATION_STATUS, end,
	       "raft-append had status 0, but the log lacks its entry");
}

static void
on_end(struct judge *j, const struct event *e)
{
	struct run *r;

	if (work_of(j, e)->writes && e->status == 0)
		check_appended(j, e);
	for (r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->begin.host == e->host && r->begin.run == e->run &&
		    r->begin.job == e->job) {
			r->has_ended = true;
			r->status = e->status;
		}
	}
}

/* ---- what programs say ---- */

/* The last command that this program has run; null: none. */
static const struct run *
last_of(const struct judge *j, const struct event *program)
{
	const struct run *r = j->runs + j->run_count;

	while (r-- > j->runs) {
		if (r->begin.host == program->host &&
		    r->begin.launch == program->launch)
			return r;
	}
	return nullptr;
}

/* Whether its command, if it has run one, ended like this. */
static void
check_status(struct judge *j, const struct event *e)
{
	const struct run *last = last_of(j, e);

	if (e->status > STATUS_OWN && e->status < 128 && last != nullptr)
		report(j, VIOLATION_STATUS, e,
		       "status %" PRIu64 ", but the command ran", e->status);
	if (e->status < STATUS_OWN &&
	    (last == nullptr || !last->has_ended || last->status != e->status))
		report(j, VIOLATION_STATUS, e,
		       "status %" PRIu64 " is not the command's", e->status);
	if (e->status == 0 && last != nullptr && last->is_overtaken)
		report(j, VIOLATION_STATUS, e,
		       "status 0 after another had its lock");
}

/* Who has run the command and says nothing else, has recorded that it is done,
 * before anybody could do it again. */
static void
check_recorded(struct judge *j, const struct event *e)
{
	const struct run *r = last_of(j, e);
	const struct event *l;

	if (r == nullptr || r->status != 0 || e->run != SAID_NOTHING)
		return;
	for (l = j->log.rows; l < j->log.rows + j->log.count; l++) {
		if (l->work != e->work || l->job != e->job ||
		    l->fence <= r->begin.fence)
			continue;
		if (l->what == EVENT_TOLD && l->status == TOLD_DONE)
			return;
		if (l->what == EVENT_LOCKED)
			break;
	}
	report(j, VIOLATION_STATUS, e, "status 0, but that is not recorded");
}

/* A program that waits, and has run nothing, was not forced; and the last run
 * began in its period or later, not in an earlier one. Commands report their
 * beginning late on a busy machine, which can only hide a violation. */
static void
check_skipped(struct judge *j, const struct event *e)
{
	const struct work *w = work_of(j, e);
	const struct run *r = j->runs + j->run_count;

	if (w->is_hasty || last_of(j, e) != nullptr)
		return;
	if (work_is_forced(w, e->launch)) {
		report(j, VIOLATION_SKIPPED, e, "--force has run nothing");
		return;
	}
	while (!w->is_for_ever && r-- > j->runs) {
		if (r->begin.work != e->work)
			continue;
		if (r->begin.ms + PERIOD_MS * 2 / 3 < e->launch / 1000)
			report(j, VIOLATION_SKIPPED, e,
			       "status 0, but no run began in its period");
		return;
	}
}

/* With --no-wait it has run the command with success, or somebody has had the
 * lock of the job. */
static void
check_hasty(struct judge *j, const struct event *e)
{
	if (last_of(j, e) != nullptr
		    ? !is_done(j, e->work, e->job) && work_of(j, e)->tries == 1
		    : find_in_log(j, EVENT_LOCKED, e, UINT64_MAX) == nullptr)
		report(j, VIOLATION_STATUS, e, "status 0, but nobody does it");
}

/* Whether this program of --latest has done the job, or a newer one of its key.
 */
static bool
has_version(const struct judge *j, const struct event *e, uint64_t job)
{
	const struct run *r;

	for (r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->begin.host == e->host && r->begin.launch == e->launch &&
		    r->begin.job >= job &&
		    r->begin.job % JOB_KEYS == job % JOB_KEYS && r->has_ended &&
		    r->status == 0)
			return true;
	}
	return false;
}

static void
check_drained(struct judge *j, const struct event *e)
{
	const struct work *w = work_of(j, e);
	size_t start = 0;
	uint64_t job;

	while (j->events->rows[start].what != EVENT_START ||
	       j->events->rows[start].host != e->host ||
	       j->events->rows[start].launch != e->launch)
		start++;
	for (job = 1; job < j->job_count; job++) {
		if (work_has(w, job) && !job_is_delayed(job) &&
		    j->added[job] > 0 && j->added[job] <= start &&
		    !(w->kind == WORK_LATEST ? has_version(j, e, job)
					     : is_finished(j, e->work, job)))
			report(j, VIOLATION_DRAINED, e,
			       "--drain has ended without job %" PRIu64, job);
	}
}

static void
on_exit(struct judge *j, const struct event *e)
{
	const struct work *w = work_of(j, e);

	if (w->kind == WORK_LOCK &&
	    (!w->has_after || e->status != STATUS_UNCLEAN))
		check_status(j, e);
	if (w->kind == WORK_ONCE && !w->is_hasty && e->status == 0 &&
	    !is_done(j, e->work, e->job))
		report(j, VIOLATION_STATUS, e, "status 0, but it is not done");
	if (w->kind == WORK_ONCE && e->status == 0) {
		check_recorded(j, e);
		check_skipped(j, e);
	}
	if (w->kind == WORK_ONCE && w->is_hasty && e->status == 0)
		check_hasty(j, e);
	if (w->kind != WORK_EACH && w->kind != WORK_LATEST)
		return;
	/* From raft-each -g, status 1 also means that the group is drained,
	 * with a failed job. */
	if (w->is_draining &&
	    (e->status == 0 || (w->kind == WORK_EACH && e->status == 1 &&
				e->host != w->curl_host)))
		check_drained(j, e);
	else if (e->status == 0)
		report(j, VIOLATION_STATUS, e, "status 0 without --drain");
}

static void
on_cancelled(struct judge *j, const struct event *e)
{
	if (e->status == 0 && !is_dropped(j, e))
		report(j, VIOLATION_STATUS, e,
		       "job %" PRIu64 " is not cancelled in the log", e->job);
	if (e->status == STATUS_TOO_LATE && !is_done(j, e->work, e->job))
		report(j, VIOLATION_STATUS, e,
		       "--cancel says that job %" PRIu64 " has succeeded",
		       e->job);
	/* Only the end of a job can be forgotten. */
	if (e->status == STATUS_NO_JOB && !is_done(j, e->work, e->job))
		report(j, VIOLATION_STATUS, e,
		       "--cancel does not know job %" PRIu64, e->job);
	for (struct run *r = j->runs; r < j->runs + j->run_count; r++)
		r->is_over |= e->status == 0 && r->begin.work == e->work &&
			      r->begin.job == e->job;
}

/* ---- what nobody does ---- */

static bool
has_begun(const struct judge *j, uint64_t work, uint64_t job)
{
	const struct run *r;

	for (r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->begin.work == work && r->begin.job == job)
			return true;
	}
	return false;
}

/* A job that has waited for its first run since that event; 0: none. The events
 * do not tell when a delayed job or a further try is due. */
static uint64_t
waiting_since(const struct judge *j, const struct work *w, size_t since)
{
	struct event about = {.work = w->number};

	for (about.job = 1; about.job < j->job_count; about.job++) {
		if (work_has(w, about.job) && !job_is_delayed(about.job) &&
		    j->added[about.job] > 0 && j->added[about.job] <= since &&
		    !has_begun(j, w->number, about.job) &&
		    !is_set_aside(j, &about) && !is_dropped(j, &about))
			return about.job;
	}
	return 0;
}

/* No host is idle from the event `since` until `now` while one job waits. Every
 * host is sound, and starts a worker again that has ended. A claim is no
 * excuse: a busy worker must return the jobs that it has not started. This is
 * about hosts, not workers, as those of a failing host take turns. */
static void
check_idle(struct judge *j, const struct work *w, size_t since, size_t now)
{
	const struct event *rows = j->events->rows;
	struct event e = {.work = w->number, .ms = rows[now].ms};
	uint64_t job = waiting_since(j, w, since);

	for (e.host = 1; job > 0 && e.host <= w->hosts; e.host++) {
		size_t *active = &j->active[w->number - 1][e.host - 1];

		if (*active > since)
			continue;
		*active = SIZE_MAX;
		report(j, VIOLATION_IDLE, &e,
		       "it has run nothing for %" PRIu64
		       " ms, while job %" PRIu64 " waits",
		       e.ms - rows[since].ms, job);
	}
}

static void
on_calm(struct judge *j, size_t now)
{
	size_t *oldest = &j->calms[j->calm_count % IDLE_CALMS];
	const struct work *w;

	for (w = j->works; w < j->works + WORKS; w++) {
		if (w->kind == WORK_EACH && j->calm_count >= IDLE_CALMS)
			check_idle(j, w, *oldest, now);
	}
	*oldest = now;
	j->calm_count++;
}

/* ---- what the log says ---- */

/* --retry puts a job back once for each time that it was set aside. */
static void
check_back(struct judge *j, const struct event *e)
{
	const struct event *aside = find_in_log(j, EVENT_ASIDE, e, e->fence);
	const struct event *back = find_in_log(j, EVENT_BACK, e, e->fence);

	if (aside == nullptr || (back != nullptr && back->fence > aside->fence))
		report(j, VIOLATION_REPEATED, e,
		       "job %" PRIu64 " was put back twice", e->job);
}

static void
check_delay(struct judge *j, const struct event *e)
{
	if (find_in_log(j, EVENT_CAME, e, e->fence) != nullptr)
		report(j, VIOLATION_REPEATED, e, "job %" PRIu64 " came twice",
		       e->job);
	if (e->ms < e->run)
		report(j, VIOLATION_ORDER, e, "job %" PRIu64 " came early",
		       e->job);
}

/* The first of its jobs; null: it has not said that it began. */
static const struct run *
run_of(const struct judge *j, const struct event *wrote)
{
	const struct run *r;

	for (r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->begin.work == wrote->work && r->begin.run == wrote->run)
			return r;
	}
	return nullptr;
}

/* No command may write once another has that began the same later. */
static void
check_write(struct judge *j, const struct event *wrote)
{
	const struct run *run = run_of(j, wrote), *other;
	const struct event *e;

	for (e = j->log.rows; run != nullptr && e < wrote; e++) {
		other = e->what == EVENT_WROTE ? run_of(j, e) : nullptr;
		if (other > run && other->begin.work == wrote->work &&
		    other->begin.job == run->begin.job)
			report(j, VIOLATION_WROTE, &run->begin,
			       "it wrote to the log after run %" PRIu64,
			       e->run);
	}
}

/* A job is set aside if it has failed every try, or has lost several workers.
 */
static void
check_tries(struct judge *j, const struct event *aside)
{
	uint64_t tries = 0, workers = 0, fence = 0;
	const struct run *r;

	for (r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->begin.work != aside->work || r->begin.job != aside->job)
			continue;
		tries += r->has_ended && r->status != 0;
		workers += r->begin.fence != fence;
		fence = r->begin.fence;
	}
	if (tries < work_of(j, aside)->tries && workers < 2)
		report(j, VIOLATION_TRIES, aside,
		       "job %" PRIu64 " was set aside after %" PRIu64 " tries",
		       aside->job, tries);
}

/* Whether the record of a success has a possible time for it. A wrong clock may
 * have been corrected during the run, which then ends before its period. */
static bool
has_time_of_success(const struct event *e, uint64_t last_ok_ms)
{
	const struct told *t = &e->told;

	if (e->ms <= t->written_ms + PERIOD_MS / 2)
		return t->ok_ms >= e->ms;
	return t->ok_ms != 0 && t->ok_ms != last_ok_ms;
}

/* What a record says about the schedule, and what it keeps of the last one. */
static void
check_record(struct judge *j, const struct event *e)
{
	const struct event *last = find_in_log(j, EVENT_TOLD, e, e->fence);
	uint64_t every_ms = work_of(j, e)->is_for_ever ? 0 : PERIOD_MS;
	uint64_t ok_ms = last != nullptr ? last->told.ok_ms : 0;
	const struct told *t = &e->told;

	if (t->every_ms != every_ms)
		report(j, VIOLATION_RECORD, e, "its period is wrong");
	else if (every_ms != 0 &&
		 (t->due_ms <= e->ms || t->due_ms <= t->forced_ms ||
		  (t->due_ms - e->ms) % every_ms != 0 ||
		  t->late_ms <= t->due_ms))
		report(j, VIOLATION_RECORD, e, "its next run is off schedule");
	if (e->status == TOLD_DONE ? !has_time_of_success(e, ok_ms)
				   : t->ok_ms != ok_ms)
		report(j, VIOLATION_RECORD, e, "its last success is wrong");
	if (t->forced_ms != 0 && last != nullptr &&
	    last->told.forced_ms != last->ms && e->ms != last->ms &&
	    !found_future(j, e, e->fence))
		report(j, VIOLATION_RECORD, e, "--force has moved the period");
}

/* The holder that has written `done` has run the command with success. */
static void
check_true(struct judge *j, const struct event *told)
{
	const struct event *locked =
		find_in_log(j, EVENT_LOCKED, told, told->fence);
	const struct run *r;

	for (r = j->runs; locked != nullptr && r < j->runs + j->run_count;
	     r++) {
		if (r->begin.fence == locked->fence && r->has_ended &&
		    r->status == 0)
			return;
	}
	report(j, VIOLATION_UNTRUE, told,
	       "its holder's command did not succeed");
}

static void
check_log(struct judge *j)
{
	const struct event *e;

	for (e = j->log.rows; e < j->log.rows + j->log.count; e++) {
		if (e->what == EVENT_TOLD)
			check_record(j, e);
		if (e->what == EVENT_TOLD && e->status == TOLD_DONE)
			check_true(j, e);
		if (e->what == EVENT_WROTE)
			check_write(j, e);
		if (e->what == EVENT_ASIDE)
			check_tries(j, e);
		if (e->what == EVENT_BACK)
			check_back(j, e);
		if (e->what == EVENT_DROPPED &&
		    !has_cancel(j, e, j->events->rows + j->events->count))
			report(j, VIOLATION_CANCEL, e,
			       "nobody has cancelled job %" PRIu64, e->job);
		if (e->what == EVENT_CAME)
			check_delay(j, e);
	}
}

/* ---- what is left ---- */

static void __attribute__((format(printf, 4, 5)))
miss(struct judge *j, const struct work *w, uint64_t host, const char *format,
     ...)
{
	const struct event e = {.work = w->number, .host = host};
	char text[128];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	report(j, VIOLATION_UNDONE, &e, "%s", text);
}

/* The newest job of a key; 0: there is none. */
static uint64_t
newest_of(const struct judge *j, uint64_t key)
{
	uint64_t job = j->job_count;

	while (job-- > 1) {
		if (job % JOB_KEYS == key && !job_is_delayed(job) &&
		    j->added[job] > 0)
			return job;
	}
	return 0;
}

/* Whether this is what the host has done last for a key. It may do it again. */
static bool
is_newest(const struct judge *j, const struct work *w, uint64_t host,
	  uint64_t job)
{
	const struct run *r = j->runs + j->run_count;

	while (r-- > j->runs) {
		if (r->begin.work != w->number || r->begin.host != host ||
		    r->begin.job % JOB_KEYS != job % JOB_KEYS)
			continue;
		if (r->begin.job != job || r->has_ended)
			return r->begin.job == job;
	}
	return false;
}

static void
check_latest(struct judge *j, const struct work *w)
{
	uint64_t host, key, job;

	for (host = 1; host <= w->hosts; host++) {
		for (key = 0; key < JOB_KEYS; key++) {
			job = newest_of(j, key);
			if (job > 0 && work_has(w, job) &&
			    !is_newest(j, w, host, job))
				miss(j, w, host,
				     "job %" PRIu64 " is not what it has%s",
				     job,
				     w->is_draining ? ""
						    : ", though it follows");
		}
	}
}

/* Whether it was done once more when all faults were over. */
static bool
goes_on(const struct judge *j, const struct work *w)
{
	const struct run *r;

	for (r = j->runs; r < j->runs + j->run_count; r++) {
		if (r->begin.work == w->number && r->has_ended &&
		    r->status == 0 &&
		    r->begin.ms >= j->events->rows[j->healed].ms)
			return true;
	}
	return false;
}

static void
check_rest(struct judge *j, const struct work *w)
{
	uint64_t job;

	if (w->kind == WORK_LATEST)
		check_latest(j, w);
	if (w->kind != WORK_EACH && w->kind != WORK_LATEST && j->healed > 0 &&
	    !goes_on(j, w))
		miss(j, w, 0, "it is no longer done");
	for (job = 1; w->kind == WORK_EACH && job < j->job_count; job++) {
		if (work_has(w, job) && j->added[job] > 0 &&
		    (!is_finished(j, w->number, job) ||
		     is_back(j, w->number, job)))
			miss(j, w, 0, "job %" PRIu64 " was never done", job);
	}
}

/* ---- all of it ---- */

/* What is to be known before the rest is looked at. */
static void
prepare(struct judge *j)
{
	const struct event *e = j->events->rows;
	size_t i;

	for (i = 0; i < j->events->count; i++) {
		if (e[i].what == EVENT_ADDING && e[i].job >= j->job_count)
			j->job_count = e[i].job + 1;
		if (e[i].what >= EVENT_LOCKED)
			events_add(&j->log, &e[i]);
	}
	j->adding = mem_alloc(j->job_count, sizeof *j->adding);
	j->added = mem_alloc(j->job_count, sizeof *j->added);
	for (i = 0; i < j->events->count; i++) {
		if (e[i].what == EVENT_ADDING)
			j->adding[e[i].job] = i + 1;
		if (e[i].what == EVENT_ADDED)
			j->added[e[i].job] = i + 1;
		if (e[i].what == EVENT_HEALED)
			j->healed = i;
	}
}

static void
look_at(struct judge *j, size_t i)
{
	const struct event *e = &j->events->rows[i];
	struct alone *alone;

	if (e->fence != 0 && e->what < EVENT_LOCKED) {
		alone = &j->alone[e->work - 1];
		if (alone->fence != e->fence)
			*alone = (struct alone){e->fence, i + 1};
	}
	if (e->what >= EVENT_START && e->what < EVENT_LOCKED)
		j->active[e->work - 1][e->host - 1] = i;
	if (e->what == EVENT_HEALED)
		j->calm_count = 0;
	if (e->what == EVENT_CALM)
		on_calm(j, i);
	if (e->what == EVENT_CANCELLED)
		on_cancelled(j, e);
	if (e->what == EVENT_BEGIN)
		on_begin(j, e);
	if (e->what == EVENT_STEP)
		on_step(j, e);
	if (e->what == EVENT_END)
		on_end(j, e);
	if (e->what == EVENT_CLEANED)
		on_cleaned(j, e);
	if (e->what == EVENT_EXIT)
		on_exit(j, e);
}

void
judge(const struct events *events, const struct work works[WORKS],
      void (*found)(void *user, enum violation v, const char *text), void *user)
{
	struct judge j = {
		.events = events, .works = works, .found = found, .user = user};
	size_t i;

	prepare(&j);
	for (i = 0; i < events->count; i++)
		look_at(&j, i);
	check_log(&j);
	for (i = 0; i < WORKS; i++)
		check_rest(&j, &works[i]);
	mem_free(j.runs);
	mem_free(j.holds);
	mem_free(j.adding);
	mem_free(j.added);
	events_close(&j.log);
}

const char *
violation_name(enum violation v)
{
	static const char *const names[VIOLATION_COUNT] = {
		[VIOLATION_TOGETHER] = "two at a time",
		[VIOLATION_WROTE] = "a write without the lock",
		[VIOLATION_REPEATED] = "repeated",
		[VIOLATION_RECORD] = "wrong record",
		[VIOLATION_SKIPPED] = "skipped",
		[VIOLATION_ORDER] = "out of order",
		[VIOLATION_STATUS] = "wrong exit status",
		[VIOLATION_UNTRUE] = "untrue record",
		[VIOLATION_DRAINED] = "not all is done",
		[VIOLATION_TRIES] = "too few tries",
		[VIOLATION_UNDONE] = "never done",
		[VIOLATION_CLEANUP] = "wrong cleanup",
		[VIOLATION_IDLE] = "idle worker",
		[VIOLATION_CANCEL] = "wrong cancel",
	};

	return names[v];
}
