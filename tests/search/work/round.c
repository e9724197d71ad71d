/* round.c - hosts on which work is done, and what befalls them.
 *
 *   work-round --dir=DIR --seed=N [--kind=NAME] [--fault=NAME]
 *              [--with=NAME,...] [--keep=DIR] [--verbose]
 *
 * The seed decides what the hosts do, what befalls them, and in which
 * circumstances; what is given besides replaces that: lock, once, each or
 * latest; one of `faults` or of the nemeses of tests/search/net; and those of
 * with.c.
 *
 * Every eighth seed is uneven, unless a fault or another kind than each is
 * given: one group gets a long job and a few bad ones, and a time without
 * faults replaces all strikes but the last. An idle worker has no excuse then.
 *
 * With `released`, the member and the workers are upgraded between two strikes,
 * or after the last.
 *
 * Each host is also a member of the cluster. To be run as the first process of
 * namespaces of its own (network, mounts, processes);
 * tests/search/net/history.sh does that.
 *
 * Prints a line of TAP without a number, and a tally. */

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <time.h>
#include <unistd.h>

#include "../net/nemesis.h"
#include "../net/safe.h"
#include "base/clock.h"
#include "base/mem.h"
#include "copy.h"
#include "groups.h"
#include "host.h"
#include "judge.h"
#include "raftkit_keys.h"
#include "raftkit_worker.h"
#include "setup.h"
#include "shown.h"

#define STRIKES 3

/* One seed in so many is uneven: one in each run of run.sh. */
#define UNEVEN_SEEDS 8

/* Its calm has so many feeds more than a host may idle, for workers to start.
 */
#define START_FEEDS 8

/* Jobs are added so often, up to so many at once. */
#define FEED_MS   400
#define FEED_MOST 4

/* In which the cluster must answer, and something of what is left get done;
 * $PATIENCE replaces it. */
#define PATIENCE_S 90
#define ALARM_S    600

#define VIOLATIONS_SHOWN 10

struct round {
	struct cluster cluster;
	struct site site;
	struct host hosts[HOSTS];
	struct prng prng;
	const char *keep; /* Where to copy all files to if it fails; or null. */
	const char *fault; /* The only one; null: any. */
	bool is_uneven;
	uint64_t patience_ms;
	int events, verdicts;
	FILE *deleter, *asker, *canceller; /* The output of their scripts. */
	struct copy *copy;
	struct rk_client *client; /* For when all must be known. */
	struct events all;
	struct groups groups; /* What the copy says about them. */
	bool is_broken;       /* Whatever comes. */
	size_t undone;        /* At the last look. */
	rk_index first;       /* Of the log, when it was last read. */
	/* The last job that was sent. */
	char session[17];
	uint64_t job;
	bool is_fed; /* The last one is in the log. */
	uint64_t fed_ms;
	struct rk_later later; /* When it is due, if it is delayed. */
	uint64_t faults, backups, counts[EVENT_KINDS];
};

/* ---- jobs ---- */

static void
tell(struct round *r, enum what what, uint64_t job)
{
	events_write(r->events, &(struct event){.what = what, .job = job}, 1);
}

/* Send the next job, or again the last one if it may not be in the log. */
static bool
feed(struct round *r, struct rk_client *client)
{
	char text[64], key[32];
	struct rk_data data = {text, 0};
	struct rk_batch batch = {
		.entries = &data, .count = 1, .session = r->session};
	struct rk_keyed keyed = {.key = key};
	struct event added = {.what = EVENT_ADDED};
	struct rk_appended done;
	struct rk_error err;
	rk_index there;

	if (r->is_fed) {
		if (job_is_delayed(++r->job) && !r->site.with.has[WITH_DELAYED])
			r->job++;
		tell(r, EVENT_ADDING, r->job);
		r->later.at_ms = clock_wall_ms() + DELAY_MS;
	}
	batch.first_seq = r->job;
	data.len =
		(size_t)snprintf(text, sizeof text, "job %" PRIu64 " %" PRIu64,
				 r->job, r->later.at_ms);
	snprintf(key, sizeof key, "jobs/%" PRIu64, r->job % JOB_KEYS);
	if (job_is_delayed(r->job)) {
		keyed.key = DELAYED_KEY;
		r->is_fed = rk_client_append_later(client, &batch, &keyed,
						   &r->later, &done, &there,
						   &err) == RK_OK;
	} else {
		r->is_fed =
			rk_client_append_keyed(client, &batch, &keyed, &done,
					       &there, &err) == RK_OK;
	}
	if (!r->is_fed)
		return false;
	added.job = r->job;
	if (!job_is_delayed(r->job) && done.run_count > 0)
		added.run = done.runs[0].first;
	events_write(r->events, &added, 1);
	return true;
}

/* Put failed jobs back, by two programs at the same time. Either may be killed
 * before it is done. For said.jq, a success is recorded with the number of
 * answers of ask.sh before and after it. */
static void
retry(struct round *r)
{
	const struct work *w;
	char command[512];

	for (w = r->site.works; w < r->site.works + WORKS; w++) {
		snprintf(command, sizeof command,
			 "d=%s g=w%" PRIu64 "; from=$(wc -l <$d/answers); "
			 "for limit in 0.03 0.5; do timeout -s KILL $limit "
			 "%s/raft-each -g $g --retry && "
			 "echo [\\\"$g\\\",$from,$(wc -l <$d/answers)] "
			 ">>$d/retries & done 2>/dev/null; wait",
			 r->site.dir, w->number,
			 r->site.has_old_workers ? RELEASED_PROGRAMS
						 : r->site.programs);
		if (w->is_retried && system(command) < 0)
			abort();
	}
}

/* A pause may fail. A resumption must not, or the jobs would never be done. */
static void
pause_groups(struct round *r, bool pauses, unsigned most_tries)
{
	const struct work *w;
	struct rk_error ignored;
	char group[24];
	unsigned tries;

	for (w = r->site.works; w < r->site.works + WORKS; w++) {
		snprintf(group, sizeof group, "w%" PRIu64, w->number);
		if (w->is_paused && pauses)
			(void)!rk_group_pause(r->cluster.quick, group,
					      &ignored);
		for (tries = 0;
		     w->is_paused && !pauses && tries < most_tries &&
		     rk_group_resume(r->cluster.quick, group, &ignored);
		     tries++)
			nap_ms(AGAIN_MS);
	}
}

/* A new group does not get forgotten entries, so all must have begun. */
static bool
have_groups_begun(struct round *r)
{
	struct rk_key_value value;
	const struct work *w;
	struct rk_error err;
	char key[32];

	for (w = r->site.works; w < r->site.works + WORKS; w++) {
		snprintf(key, sizeof key, "@each/w%" PRIu64, w->number);
		if (w->kind == WORK_EACH &&
		    rk_client_key_get(r->cluster.quick, key, RK_LINEARIZABLE, 0,
				      0, &value, &err) != RK_OK)
			return false;
	}
	return true;
}

/* It does not matter whether the entry arrives. */
static void
extend_trail(struct round *r)
{
	const struct rk_data data = {"step", 4};
	const struct rk_batch batch = {.entries = &data, .count = 1};
	const struct rk_keyed keyed = {.key = TRAIL_KEY};
	struct rk_appended done;
	struct rk_error err;
	rk_index there;

	if (r->site.with.has[WITH_RULES] && r->is_fed && have_groups_begun(r) &&
	    copy_update(r->copy, r->cluster.quick) && copy_hold(r->copy))
		(void)!rk_client_append_keyed(r->cluster.quick, &batch, &keyed,
					      &done, &there, &err);
}

static void
feed_some(struct round *r)
{
	uint64_t count = r->job % FEED_MOST + 1;

	while (count > 0 && feed(r, r->cluster.quick))
		count--;
	extend_trail(r);
	r->fed_ms = clock_now_ms();
}

/* Let time pass, in which jobs come and the nemesis goes on. */
static void
pass(struct round *r, struct strike *s, uint64_t ms)
{
	uint64_t end_ms = clock_now_ms() + ms;

	while (clock_now_ms() < end_ms) {
		nap_ms(AGAIN_MS);
		if (s != nullptr && s->kind != nullptr &&
		    s->kind->again != nullptr) {
			s->step++;
			s->kind->again(s);
		}
		if (clock_now_ms() >= r->fed_ms + FEED_MS)
			feed_some(r);
	}
}

/* Let jobs come without faults, for long enough to find an idle host. */
static void
stay_calm(struct round *r)
{
	unsigned feeds;

	for (feeds = 0; feeds < START_FEEDS + IDLE_CALMS; feeds++) {
		nap_ms(FEED_MS);
		feed_some(r);
		if (r->is_fed)
			tell(r, EVENT_CALM, 0);
	}
}

/* ---- scripts ---- */

/* `as` begins the command. */
static FILE *
start_script(const struct round *r, const char *as, const char *name)
{
	char command[1024];
	FILE *output;

	snprintf(command, sizeof command,
		 "%s sh tests/search/work/%s '%s' '%s' %s || echo %s failed",
		 as, name, r->site.programs, r->site.dir, r->site.with.names,
		 name);
	output = popen(command, "re");
	if (output == nullptr)
		abort();
	return output;
}

/* Each line that it prints is a violation. */
static void
await_script(struct round *r, FILE *output)
{
	char line[8192];

	while (fgets(line, sizeof line, output) != nullptr)
		cluster_fail(&r->cluster, "%.*s", (int)strcspn(line, "\n"),
			     line);
	pclose(output);
}

static FILE *
start_canceller(const struct round *r)
{
	char as[64] = "CANCELLED='";

	for (const struct work *w = r->site.works; w < r->site.works + WORKS;
	     w++) {
		if (w->is_cancelled)
			sprintf(as + strlen(as), " %" PRIu64 ":%" PRIu64,
				w->number, w->key);
	}
	sprintf(as + strlen(as), "' JOB_KEYS=%d", JOB_KEYS);
	return start_script(r, as, "cancel.sh");
}

/* Upgrade the released member, if there is one, and then the workers. Jobs can
 * be cancelled from then on. */
static void
upgrade(struct round *r)
{
	struct member *const m = cluster_member(&r->cluster, r->site.odd);

	if (m->is_released) {
		cluster_note(&r->cluster, "-- upgrade");
		member_kill(&r->cluster, m, SIGTERM);
		m->is_released = r->site.has_old_workers = false;
		member_start(&r->cluster, m);
		for (size_t i = 0; i < HOSTS; i++)
			host_order(&r->hosts[i],
				   (struct order){.upgrades = true});
	}
	r->canceller = start_canceller(r);
}

/* ---- faults ---- */

static void
tell_halted(struct round *r, const struct host *h)
{
	events_write(r->events,
		     &(struct event){.what = EVENT_HALTED, .host = h->id}, 1);
}

static void
lose(struct round *r, struct host *h)
{
	tell_halted(r, h);
	member_kill(&r->cluster, cluster_member(&r->cluster, h->id), SIGKILL);
	host_lose(h);
}

static void
replace(struct round *r, struct host *h)
{
	member_start(&r->cluster, cluster_member(&r->cluster, h->id));
	host_start(h, &r->site);
}

static void
freeze(struct round *r, struct host *h)
{
	tell_halted(r, h);
	host_order(h, (struct order){.number = SIGSTOP, .to_all = true});
	member_pause(&r->cluster, cluster_member(&r->cluster, h->id));
}

static void
thaw(struct round *r, struct host *h)
{
	member_resume(&r->cluster, cluster_member(&r->cluster, h->id));
	host_order(h, (struct order){.number = SIGCONT, .to_all = true});
}

static void
unplug(struct round *r, struct host *h)
{
	(void)r;
	wires_plug(h->id, false);
}

static void
plug(struct round *r, struct host *h)
{
	(void)r;
	wires_plug(h->id, true);
}

/* What befalls a host, ... */
static const struct fault {
	const char *name;
	void (*begin)(struct round *r, struct host *h);
	void (*end)(struct round *r, struct host *h);
	/* ... or one of its programs, by signals. */
	int number;
	bool to_guard;
} faults[] = {
	{"none", nullptr, nullptr, 0, false},
	{"lose", lose, replace, 0, false},
	{"freeze", freeze, thaw, 0, false},
	{"unplug", unplug, plug, 0, false},
	{"kill", nullptr, nullptr, SIGKILL, false},
	{"end", nullptr, nullptr, SIGTERM, false},
	{"pause", nullptr, thaw, SIGSTOP, false},
	{"kill-guard", nullptr, nullptr, SIGKILL, true},
	{"pause-guard", nullptr, thaw, SIGSTOP, true},
};

static bool
has_exited(const struct events *all, const struct event *begin)
{
	const struct event *e;

	for (e = begin; e < all->rows + all->count; e++) {
		if (e->what == EVENT_EXIT && e->launch == begin->launch)
			return true;
	}
	return false;
}

/* The host is struck on which a command has begun last, if its program still
 * runs; `*launch`: of that. */
static struct host *
choose(struct round *r, uint64_t *launch)
{
	uint64_t i = prng_range(&r->prng, 0, HOSTS);
	const struct event *e;

	events_load(&r->all, r->site.events);
	for (e = r->all.rows + r->all.count; e-- > r->all.rows;) {
		if (e->what != EVENT_BEGIN || has_exited(&r->all, e))
			continue;
		*launch = e->launch;
		return &r->hosts[e->host - 1];
	}
	return &r->hosts[i];
}

/* What may befall members: all that their disks, names and entries outlast, and
 * in which the cluster's time goes on. */
static const struct nemesis *
draw_nemesis(struct round *r)
{
	static const char not_here[] = " clocks replace forget erase rot ";
	const struct nemesis *n;
	char name[32];

	do {
		n = nemesis_at(prng_range(&r->prng, 0, nemesis_count()));
		snprintf(name, sizeof name, " %s ", n->name);
	} while (n->least_members > HOSTS ||
		 strstr(n->name, "disk") != nullptr ||
		 strstr(not_here, name) != nullptr);
	return prng_range(&r->prng, 0, 2) == 0 ? n : nullptr;
}

static bool
is_cut_off(const struct cluster *c, rk_id id)
{
	const struct wires *w = &c->wires[0];
	rk_id other;

	for (other = 1; other <= HOSTS; other++) {
		if (other != id && w->wire[other][id] != WIRE_CUT &&
		    w->wire[other][id] != WIRE_REFUSED)
			return false;
	}
	return true;
}

/* Tell said.jq how often the cluster may be called healthy until the end of
 * this strike: never if a member is down; and if one hears no other, only until
 * its timeout has passed. ask.sh pauses for a second after each verdict. */
static void
limit_verdicts(struct round *r, const struct strike *s, const struct fault *f)
{
	const struct cluster *c = &r->cluster;
	bool is_down = f->begin != nullptr, is_deaf = false;
	const struct member *m;

	for (m = c->members; m < c->members + HOSTS; m++) {
		is_down |= m->pid == 0 || m->is_paused;
		is_deaf |= is_cut_off(c, m->id);
	}
	if ((is_down || is_deaf) &&
	    (s->kind == nullptr || s->kind->again == nullptr))
		dprintf(r->verdicts,
			"{\"may_be_healthy\":%" PRIu64
			",\"during\":\"%s %s\"}\n",
			is_down ? 0 : 1 + c->slowness, f->name,
			s->kind != nullptr ? s->kind->name : "");
}

static void
strike(struct round *r, uint64_t n)
{
	const struct fault *f = &faults[prng_range(&r->prng, 0, LEN(faults))];
	struct strike s = {.kind = draw_nemesis(r), .cluster = &r->cluster};
	struct order order = {};
	struct host *h = choose(r, &order.launch);
	/* For longer than the leases. */
	bool is_long = prng_range(&r->prng, 0, 2) == 0;

	if (r->fault != nullptr) {
		s.kind = nemesis_find(r->fault);
		f = faults + LEN(faults) - 1;
		while (f > faults && strcmp(f->name, r->fault) != 0)
			f--;
	}
	prng_init(&s.prng, r->site.seed * STRIKES + n);
	cluster_note(&r->cluster, "-- %s host%" PRIu64 " %s", f->name, h->id,
		     s.kind != nullptr ? s.kind->name : "");
	if (n % 3 == 1)
		pause_groups(r, true, 1);
	r->faults += f > faults || s.kind != nullptr;
	if (s.kind != nullptr)
		s.kind->begin(&s);
	if (f->begin != nullptr)
		f->begin(r, h);
	order.number = f->number;
	order.to_guard = f->to_guard;
	if (f->number != 0)
		host_order(h, order);
	limit_verdicts(r, &s, f);
	pass(r, &s, is_long ? 6000 : prng_range(&r->prng, 200, 3000));
	retry(r);
	copy_save(r->copy);
	dprintf(r->verdicts, "{\"may_be_healthy\":null}\n");
	cluster_note(&r->cluster, "-- end");
	if (s.kind != nullptr)
		s.kind->end(&s);
	if (f->end != nullptr)
		f->end(r, h);
	if (n % 3 == 1)
		pause_groups(r, false, r->cluster.has_clocks ? 3 : 100);
	pass(r, nullptr, prng_range(&r->prng, 0, 2000));
}

/* ---- the verdict ---- */

/* The number of the work and of what is to be done once, from a name such as
 * `w2` or `w2.7` behind `prefix`. */
static bool
parse_name(const char *key, const char *prefix, struct event *e)
{
	size_t len = strlen(prefix);

	return strncmp(key, prefix, len) == 0 &&
	       sscanf(key + len, "w%" SCNu64 ".%" SCNu64, &e->work, &e->job) >
		       0;
}

static uint64_t
record_number(const char *text, const char *name)
{
	const char *at = strstr(text, name);

	return at != nullptr ? strtoull(at + strlen(name), nullptr, 10) : 0;
}

static uint64_t
record_time(const char *text, const char *name)
{
	const char *at = strstr(text, name);
	struct tm tm = {};

	at = at != nullptr ? strptime(at + strlen(name), "%FT%T", &tm)
			   : nullptr;
	return at != nullptr
		       ? (uint64_t)timegm(&tm) * 1000 + record_number(at, ".")
		       : 0;
}

/* The record of raft-once, such as `done web1 status=0 try=1
 * since=2026-11-23T03:00:01.042Z`, and more words. */
static void
parse_record(const char *text, struct event *e)
{
	e->what = EVENT_TOLD;
	e->status = strncmp(text, "done ", 5) == 0     ? TOLD_DONE
		    : strncmp(text, "failed ", 7) == 0 ? TOLD_FAILED
						       : TOLD_OTHER;
	e->run = record_number(text, " try=");
	e->told = (struct told){.written_ms = e->ms,
				.every_ms = record_number(text, " every="),
				.ok_ms = record_time(text, " ok="),
				.due_ms = record_time(text, " due="),
				.late_ms = record_time(text, " late="),
				.forced_ms = record_time(text, " forced=")};
	e->ms = record_time(text, " since=");
}

/* False: the entry tells the judge nothing. */
static bool
parse_entry(const struct rk_entry *entry, struct event *e)
{
	char key[RK_KEY_BYTES + 1], text[384];

	*e = (struct event){.fence = entry->index, .ms = entry->time_ms};
	if (entry->type != RK_ENTRY_DATA || !rk_entry_key(entry, key))
		return false;
	snprintf(text, sizeof text, "%.*s", (int)entry->len,
		 (const char *)entry->data);
	if (parse_name(key, "@once/@running/", e)) {
		e->what = EVENT_LOCKED;
	} else if (parse_name(key, "@once/", e)) {
		parse_record(text, e);
	} else if (strcmp(key, DELAYED_KEY) == 0 &&
		   sscanf(text, "job %" SCNu64 " %" SCNu64, &e->job, &e->run) ==
			   2) {
		e->what = EVENT_CAME;
	} else if (sscanf(key, "wrote/%" SCNu64, &e->work) == 1 &&
		   sscanf(text, "run %" SCNu64, &e->run) == 1) {
		e->what = EVENT_WROTE;
	} else {
		return false;
	}
	return true;
}

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	struct round *r = user;
	struct event e;

	if (parse_entry(entry, &e))
		events_add(&r->all, &e);
	return true;
}

static bool
on_copy(void *user, const struct rk_entry *copy)
{
	rk_entry_original(copy, on_entry, user);
	return true;
}

static int
compare_indexes(const void *a, const void *b)
{
	const struct event *x = a, *y = b;

	return (x->fence > y->fence) - (x->fence < y->fence);
}

/* Sort the events from `start` on, and leave one for each entry. */
static void
arrange(struct events *all, size_t start)
{
	size_t count = all->count, i;

	if (count == start)
		return;
	qsort(all->rows + start, count - start, sizeof *all->rows,
	      compare_indexes);
	all->count = start + 1;
	for (i = start + 1; i < count; i++) {
		if (all->rows[i].fence != all->rows[all->count - 1].fence)
			all->rows[all->count++] = all->rows[i];
	}
}

/* All that is known by now. */
static bool
load(struct round *r)
{
	/* Entries of keys that begin with @ must be asked for. */
	const struct rk_key_read keys[] = {{.key = nullptr},
					   {.key = "@once/*"}};
	const struct rk_key_read kept = {.key = RK_KEPT_KEY};
	struct rk_read all = {.from = 1};
	bool ok = events_load(&r->all, r->site.events);
	size_t start = r->all.count, i;
	struct rk_error err;
	enum rk_code rc;

	/* A read fails if more is forgotten meanwhile; then repeat them all. */
	do {
		r->all.count = start;
		rc = rk_client_first(r->client, &all, &r->first, &err);
		all = (struct rk_read){.from = (int64_t)r->first};
		for (i = 0; !rc && i < LEN(keys); i++)
			rc = rk_client_read_keys(r->client, &all, &keys[i],
						 on_entry, r, &err);
		all.repeats = true;
		if (!rc && r->site.with.has[WITH_RULES])
			rc = rk_client_read_keys(r->client, &all, &kept,
						 on_copy, r, &err);
	} while (rc == RK_ABSENT && r->site.with.has[WITH_RULES]);
	ok = ok && copy_update(r->copy, r->client);
	for (i = 0; i < r->groups.events.count; i++)
		events_add(&r->all, &r->groups.events.rows[i]);
	arrange(&r->all, start);
	return ok && !rc;
}

/* What is not done yet is none; and a command may have run after the events
 * were read, and its result been recorded before the log was. */
static void
on_early_violation(void *user, enum violation v, const char *text)
{
	struct round *r = user;

	(void)text;
	r->undone += v == VIOLATION_UNDONE;
	r->is_broken |= v != VIOLATION_UNDONE && v != VIOLATION_TRIES &&
			v != VIOLATION_UNTRUE;
}

static void
on_violation(void *user, enum violation v, const char *text)
{
	struct round *r = user;

	if (r->is_broken && v == VIOLATION_UNDONE)
		return; /* It had no time. */
	if (r->cluster.failures < VIOLATIONS_SHOWN)
		cluster_fail(&r->cluster, "%s: %s", violation_name(v), text);
	else
		r->cluster.failures++;
}

/* How much is not done yet; SIZE_MAX: the cluster does not answer. Whether the
 * last job is in the log must be known. */
static size_t
look(struct round *r)
{
	if (!(r->is_fed || feed(r, r->client)) || !load(r))
		return SIZE_MAX;
	r->undone = 0;
	judge(&r->all, r->site.works, on_early_violation, r);
	return r->undone;
}

static bool
is_idle(struct round *r, char why[SHOWN_WHY_BYTES])
{
	return shown_is_idle(&r->site, why);
}

static bool
is_shown(struct round *r, char why[SHOWN_WHY_BYTES])
{
	snprintf(why, SHOWN_WHY_BYTES, "the log cannot be read");
	return load(r) && shown_agrees(&r->site, &r->all, why);
}

static bool
is_dropped(struct round *r, char why[SHOWN_WHY_BYTES])
{
	return shown_drops(&r->site, why);
}

/* Workers record a job after it is done, and the requests of a lost host may
 * still arrive. So this waits, counted in looks as below. */
static void
await(struct round *r,
      bool (*holds)(struct round *r, char why[SHOWN_WHY_BYTES]))
{
	char why[SHOWN_WHY_BYTES];
	uint64_t waited_ms = 0;

	while (r->cluster.failures == 0 && !holds(r, why)) {
		nap_ms(FEED_MS);
		waited_ms += FEED_MS;
		if (waited_ms >= r->patience_ms)
			cluster_fail(&r->cluster, "wrong report: %s", why);
	}
}

/* When all faults are over, all that is left must be done. How long that takes
 * is the machine's business, as long as it gets less. So the wait is counted in
 * looks at the log, which come less often on a busy machine. */
static void
finish(struct round *r)
{
	uint64_t began_ms, waited_ms = 0;
	size_t undone = SIZE_MAX, now;
	size_t i;

	if (!cluster_wait_healthy(&r->cluster, r->patience_ms))
		return;
	tell(r, EVENT_HEALED, 0);
	close(events_open(r->site.healed));
	copy_save_last(r->copy);
	await_script(r, r->deleter);
	await_script(r, r->asker);
	await_script(r, r->canceller);
	do {
		began_ms = clock_now_ms();
		nap_ms(FEED_MS);
		now = look(r);
		if (now < SIZE_MAX)
			tell(r, EVENT_CALM, 0);
		waited_ms +=
			now < SIZE_MAX ? FEED_MS : clock_now_ms() - began_ms;
		if (now < undone)
			waited_ms = 0;
		undone = now < undone ? now : undone;
	} while (now > 0 && !r->is_broken && waited_ms < r->patience_ms);
	if (now == 0 && !r->is_broken)
		await(r, is_idle);
	for (i = 0; i < HOSTS; i++)
		host_lose(&r->hosts[i]);
	if (load(r))
		judge(&r->all, r->site.works, on_violation, r);
	else
		cluster_fail(&r->cluster, "the log cannot be read");
	for (i = 0; i < r->all.count; i++)
		r->counts[r->all.rows[i].what]++;
	r->backups = copy_check_backups(r->copy);
	await_script(r, start_script(r, "", "said.sh"));
	await(r, is_shown);
	await(r, is_dropped);
	if (r->site.with.has[WITH_SIZE] && r->cluster.failures == 0) {
		setup_lead(&r->cluster, &r->site);
		await_script(r, start_script(r, "", "forget.sh"));
	}
}

/* ---- all of it ---- */

static void
on_signal(int number)
{
	_exit(128 + number);
}

static bool
prepare(struct round *r)
{
	struct cluster *c = &r->cluster;
	struct rk_error err;
	char path[192];

	if (mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) < 0 ||
	    mount("none", r->site.dir, "tmpfs", 0, nullptr) < 0) {
		fprintf(stderr, "work-round: %s: %s\n", r->site.dir,
			strerror(errno));
		return false;
	}
	snprintf(r->site.events, sizeof r->site.events, "%s/events",
		 r->site.dir);
	snprintf(r->site.healed, sizeof r->site.healed, "%s/healed",
		 r->site.dir);
	r->events = events_open(r->site.events);
	snprintf(path, sizeof path, "%s/verdicts", r->site.dir);
	r->verdicts = events_open(path);
	if (!setup_open(c, &r->site) ||
	    safe_client(
		    &(struct rk_client_options){
			    .endpoints = getenv("RAFT_ENDPOINTS"),
			    .timeout_ms = r->patience_ms},
		    &r->client, &err) != RK_OK ||
	    !cluster_wait_healthy(c, r->patience_ms))
		return false;
	r->copy = copy_new(c, groups_observe, &r->groups);
	setup_lead(c, &r->site);
	return true;
}

static void
run(struct round *r)
{
	/* The number of strikes before the upgrade; 0: it comes first. */
	const uint64_t old_strikes = r->site.has_old_workers && !r->is_uneven
					     ? 1 + r->site.seed / 2 % STRIKES
					     : 0;
	uint64_t n;
	rk_id id;

	prng_init(&r->prng, r->site.seed);
	rk_session_new(r->session);
	r->is_fed = true;
	if (old_strikes == 0)
		upgrade(r);
	/* The first period begins when all hosts have. */
	r->site.start_ms = clock_now_ms() - PERIOD_MS + FEED_MS;
	for (id = 1; id <= HOSTS; id++) {
		r->hosts[id - 1].id = id;
		host_start(&r->hosts[id - 1], &r->site);
	}
	r->deleter = start_script(r, r->site.as_client, "delete.sh");
	r->asker = start_script(r, r->site.as_client, "ask.sh");
	if (r->is_uneven)
		stay_calm(r);
	setup_set_clock(&r->cluster, &r->site, true);
	pass(r, nullptr, prng_range(&r->prng, 0, 2000));
	for (n = r->is_uneven ? STRIKES - 1 : 0; n < STRIKES; n++) {
		strike(r, n);
		if (n + 1 == old_strikes)
			upgrade(r);
	}
	setup_set_clock(&r->cluster, &r->site, false);
	/* This client has the certificate of the signer. That is not valid
	 * while its clock is ahead, if it was restarted: see raft-cert(1). */
	if (r->cluster.has_clocks)
		pause_groups(r, false, 100);
	finish(r);
}

static void
keep(const struct round *r)
{
	char command[512];

	if (r->keep == nullptr || r->cluster.failures == 0)
		return;
	snprintf(command, sizeof command, "cp -a '%s' '%s/%" PRIu64 "'",
		 r->site.dir, r->keep, r->site.seed);
	if (system(command) == 0)
		fprintf(stderr, "# kept in %s/%" PRIu64 "\n", r->keep,
			r->site.seed);
}

/* How many commands have run on the hosts that have workers of curl. */
static uint64_t
count_curl_commands(const struct round *r)
{
	uint64_t count = 0;

	for (size_t i = 0; i < r->all.count; i++) {
		const struct event *const e = &r->all.rows[i];

		count += e->what == EVENT_BEGIN &&
			 e->host == r->site.works[e->work - 1].curl_host;
	}
	return count;
}

static void
report(const struct round *r, uint64_t ms)
{
	const struct work *w;

	if (r->cluster.failures > 0 || r->cluster.is_verbose)
		for (w = r->site.works; w < r->site.works + WORKS; w++)
			printf("# w%" PRIu64 ", %" PRIu64 " x %" PRIu64
			       " hosts: %s%s -- work-job%s; curl on "
			       "host%" PRIu64 "\n",
			       w->number, w->copies, w->hosts, work_program(w),
			       w->options, w->command, w->curl_host);
	printf("%sok - seed %" PRIu64 " with %s: %s, %s, %s: %" PRIu64
	       " commands, %" PRIu64 " on hosts of curl, %" PRIu64
	       " jobs, %" PRIu64 " put back, %" PRIu64 " cancelled, %" PRIu64
	       " entries forgotten, %" PRIu64 " backups\n",
	       r->cluster.failures > 0 ? "not " : "", r->site.seed,
	       r->site.with.names, work_program(&r->site.works[0]),
	       work_program(&r->site.works[1]), work_program(&r->site.works[2]),
	       r->counts[EVENT_BEGIN], count_curl_commands(r),
	       r->counts[EVENT_ADDED], r->counts[EVENT_BACK],
	       r->counts[EVENT_DROPPED], r->first > 0 ? r->first - 1 : 0,
	       r->backups);
	printf("# tally {\"kind\":\"work\",\"seconds\":%" PRIu64
	       ",\"failures\":%d,\"counts\":{\"rounds\":1,\"programs\":%" PRIu64
	       ",\"commands\":%" PRIu64 ",\"jobs\":%" PRIu64
	       "},\"faults\":{\"strikes\":%" PRIu64 "}}\n",
	       (ms + 500) / 1000, r->cluster.failures > 0,
	       r->counts[EVENT_START], r->counts[EVENT_BEGIN],
	       r->counts[EVENT_ADDED], r->faults);
	fflush(stdout);
}

int
main(int argc, char **argv)
{
	static struct round r;
	const char *bin = getenv("RAFTKIT_BIN");
	const char *helpers = getenv("RAFTKIT_TESTS");
	const char *patience = getenv("PATIENCE");
	const char *kind = nullptr, *with = nullptr;
	uint64_t start_ms = clock_now_ms();
	int i;

	signal(SIGTERM, on_signal);
	signal(SIGINT, on_signal);
	signal(SIGALRM, on_signal);
	alarm(ALARM_S);
	r.site.programs = bin != nullptr ? bin : "build/plain/bin";
	r.site.helpers = helpers != nullptr ? helpers : "build/plain/tests";
	r.patience_ms =
		1000 * (patience != nullptr ? strtoull(patience, nullptr, 10)
					    : PATIENCE_S);
	for (i = 1; i < argc; i++) {
		if (strncmp(argv[i], "--dir=", 6) == 0)
			r.site.dir = argv[i] + 6;
		else if (strncmp(argv[i], "--seed=", 7) == 0)
			r.site.seed = strtoull(argv[i] + 7, nullptr, 10);
		else if (strncmp(argv[i], "--kind=", 7) == 0)
			kind = argv[i] + 7;
		else if (strncmp(argv[i], "--fault=", 8) == 0)
			r.fault = argv[i] + 8;
		else if (strncmp(argv[i], "--with=", 7) == 0)
			with = argv[i] + 7;
		else if (strncmp(argv[i], "--keep=", 7) == 0)
			r.keep = argv[i] + 7;
		else if (strcmp(argv[i], "--verbose") == 0)
			r.cluster.is_verbose = true;
	}
	works_draw(r.site.works, r.site.seed, kind);
	r.is_uneven = r.site.seed % UNEVEN_SEEDS == 0 && r.fault == nullptr &&
		      (kind == nullptr || strcmp(kind, "each") == 0);
	if (r.is_uneven)
		work_make_uneven(&r.site.works[WORKS - 1]);
	if (!with_draw(&r.site.with, r.site.seed, with))
		cluster_fail(&r.cluster, "no round can be with %s", with);
	else if (r.site.dir == nullptr || !prepare(&r))
		cluster_fail(&r.cluster, "no cluster could be made");
	else
		run(&r);
	report(&r, clock_now_ms() - start_ms);
	keep(&r);
	return r.cluster.failures > 0;
}
