/* run.c - one history: a real cluster, clients, two nemeses, and the verdict.
 *
 *   net-run --dir=DIR [--seed=N] [--members=N] [--nemesis=NAME[,NAME]]
 *           [--with=NAME,...] [--ms=N] [--keep=DIR] [--verbose]
 *
 * The seed decides how many members there are and how they are set, which
 * circumstances it has (plan.h), which nemeses strike when, and whom; what is
 * given besides replaces that. To be run as the first process of namespaces of
 * its own (network, mounts, processes), so that nothing of it can be left
 * behind; history.sh does that.
 *
 * In the end all members are killed or stopped, start again from their disks,
 * and take in a new one. What clients saw is compared with the disks before and
 * after that, and so are the backups and dumps that were made meanwhile.
 *
 * Prints a line of TAP without a number, and a tally. If it fails, or with
 * --verbose, all that the members and clients have written is copied to
 * --keep. */

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "archive.h"
#include "backups.h"
#include "base/clock.h"
#include "base/mem.h"
#include "dumps.h"
#include "leaders.h"
#include "loss.h"
#include "plan.h"
#include "raftkit_keys.h"
#include "raftkit_machine.h"
#include "rules.h"
#include "verdicts.h"

/* For what takes some hundred milliseconds when nothing else is to do. */
#define PATIENCE_MS 30000

/* The same, while clients have work for the members. */
#define LOADED_MS 10000

/* Whatever hangs shall not do so for ever. */
#define ALARM_S 600

/* An append after healing: so many election timeouts. */
#define LIVELY_ELECTIONS 25

/* So long a member's history may lag behind what it has applied. */
#define HISTORY_MS 50

#define VIOLATIONS_SHOWN 10

#define FAILOVERS_MOST 32
#define LATE_ELECTIONS 3

/* The least step of a wall clock is more. */
#define CLOCK_OFF_MS 5000

/* Large entries: more than a stalled download has under way, and more than the
 * largest payload. */
#define RULES_FILL  40
#define NARROW_FILL 18

/* Clients that have keys. */
#define KEEPERS 3

/* Whose entries begin and end the faults. */
#define MARK_CLIENT 1000

/* One before the faults, one after them, and one for each cell after the
 * restart. */
#define MARKS (2 + CELLS_MOST)

/* How long nobody could append, after something befell the leader alone. */
struct failovers {
	uint64_t began_us[FAILOVERS_MOST];
	size_t count;
	uint64_t sum_ms;
	uint64_t late_count; /* Later than LATE_ELECTIONS. */
};

struct run {
	struct plan plan;
	struct cluster cluster;
	struct strike strikes[SLOTS];
	struct prng prng; /* Of the schedule. */
	pid_t load;
	uint64_t struck[SLOTS];
	struct failovers failovers;
	rk_term last_term;
	uint64_t terms;     /* That had a leader. */
	uint64_t healed_ms; /* How long healing took... */
	uint64_t lively_ms; /* ... and then the first append. */
	bool is_late;       /* So late that the clients were stopped. */
	uint64_t again_ms;  /* To start again, and to take in another one. */
	struct history history;
	struct archive archive;
	size_t asked; /* So many of its requests are in `history`. */
	struct backups backups;
	struct dumps dumps;
	struct verdicts verdicts;
	rk_index expires; /* All before it is to, in the end; 0: nothing. */
	struct replica replicas[MEMBERS_MOST];
	size_t replica_count;
	uint64_t violations[VIOLATION_COUNT];
};

/* ---- clients ---- */

static void
load_start(struct run *r)
{
	const struct plan *p = &r->plan;
	char text[MEMBERS_MOST + 9][192];
	char *args[MEMBERS_MOST + 10] = {nullptr};
	char path[192];
	size_t count = 0;
	rk_id id;
	size_t i;

	snprintf(text[count++], 192, "%s/net-load", r->cluster.helpers);
	snprintf(text[count++], 192, "--seed=%" PRIu64, p->seed);
	snprintf(text[count++], 192, "--size=%" PRIu64, p->size_bytes);
	snprintf(text[count++], 192, "--appenders=%" PRIu64, p->appenders);
	snprintf(text[count++], 192, "--readers=%" PRIu64, p->readers);
	snprintf(text[count++], 192, "--keepers=%d", KEEPERS);
	snprintf(text[count++], 192, "--machine=%" PRIu64, p->machine);
	snprintf(text[count++], 192, "--delays=%d", p->with[WITH_DELAYS]);
	snprintf(text[count++], 192, "--slowness=%" PRIu64,
		 r->cluster.slowness);
	for (id = 1; id <= p->members; id++)
		cluster_endpoint(&r->cluster, id, text[count++]);
	for (i = 0; i < count; i++)
		args[i] = text[i];
	snprintf(path, sizeof path, "%s/history", r->cluster.dir);
	r->load = fork();
	assert(r->load >= 0);
	if (r->load == 0) {
		if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 ||
		    (r->cluster.has_nginx && !wires_enter(WIRES_OUTSIDE)) ||
		    freopen(path, "w", stdout) == nullptr)
			_exit(126);
		execv(args[0], args);
		_exit(127);
	}
}

static void
load_stop(struct run *r)
{
	int status = 0;

	if (r->load == 0)
		return;
	kill(r->load, SIGTERM);
	if (waitpid(r->load, &status, 0) < 0 || status != 0)
		cluster_fail(&r->cluster, "net-load ended with %d", status);
	r->load = 0;
}

/* ---- the schedule ---- */

/* Let time pass, during which those that strike go on doing so. */
static void
pass(struct run *r, uint64_t from_ms, uint64_t to_ms)
{
	uint64_t ms = prng_range(&r->prng, from_ms, to_ms);
	uint64_t end_ms = clock_now_ms() + ms;
	uint64_t now_ms;
	size_t i;

	while ((now_ms = clock_now_ms()) < end_ms) {
		nap_ms(end_ms - now_ms < AGAIN_MS ? end_ms - now_ms : AGAIN_MS);
		verdicts_step(&r->verdicts, &r->cluster);
		dumps_step(&r->dumps, &r->cluster);
		for (i = 0; i < SLOTS; i++) {
			if (r->strikes[i].kind == nullptr ||
			    r->strikes[i].kind->again == nullptr)
				continue;
			r->strikes[i].step++;
			r->strikes[i].kind->again(&r->strikes[i]);
		}
	}
}

static void
begin(struct run *r, size_t slot)
{
	struct strike *s = &r->strikes[slot];

	if (r->plan.nemeses[slot] == nullptr)
		return;
	s->kind = r->plan.nemeses[slot];
	s->step = 0;
	s->victim_count = 0;
	cluster_note(&r->cluster, "-- %s", s->kind->name);
	s->kind->begin(s);
	r->struck[slot] += s->victim_count > 0;
	if (s->kind->is_failover && r->strikes[1 - slot].kind == nullptr &&
	    r->failovers.count < FAILOVERS_MOST)
		r->failovers.began_us[r->failovers.count++] = clock_now_us();
}

static void
end(struct run *r, size_t slot)
{
	struct strike *s = &r->strikes[slot];

	if (s->kind == nullptr)
		return;
	cluster_note(&r->cluster, "-- end of %s", s->kind->name);
	s->kind->end(s);
	s->kind = nullptr;
}

/* A wrong clock matters most to a leader. */
static void
set_wrong_clock(struct run *r, int64_t off_s)
{
	struct cluster *c = &r->cluster;
	struct rk_error err;
	rk_id from, leader;

	if (!r->plan.with[WITH_CLOCK])
		return;
	member_set_clock(c, cluster_member(c, r->plan.wrong_clock), off_s);
	if (off_s != 0 &&
	    rk_client_transfer(c->quick, r->plan.wrong_clock, false, &from,
			       &leader, &err) != RK_OK)
		cluster_note(c, "no transfer: %s", err.text);
}

/* Two that overlap, again and again. */
static void
torment(struct run *r)
{
	uint64_t end_ms = clock_now_ms() + r->plan.run_ms;
	struct strike forgetter = {.cluster = &r->cluster};
	size_t slot;

	prng_init(&r->prng, r->plan.seed + 1);
	prng_init(&forgetter.prng, r->plan.seed + 2);
	for (slot = 0; slot < SLOTS; slot++) {
		r->strikes[slot] =
			(struct strike){.cluster = &r->cluster, .slot = slot};
		prng_init(&r->strikes[slot].prng, r->plan.seed * SLOTS + slot);
	}
	set_wrong_clock(r, r->plan.wrong_clock_s);
	pass(r, 300, 600);
	while (clock_now_ms() < end_ms) {
		slot = prng_range(&r->prng, 0, SLOTS);
		begin(r, slot);
		pass(r, 50, 500);
		begin(r, 1 - slot);
		backups_begin(&r->backups, &r->cluster);
		pass(r, 500, 1500);
		slot = prng_range(&r->prng, 0, SLOTS);
		end(r, slot);
		pass(r, 50, 500);
		end(r, 1 - slot);
		pass(r, 200, 800);
		if (r->plan.with[WITH_RULES] && prng_range(&r->prng, 0, 2) == 0)
			loss_forget(&forgetter);
	}
	set_wrong_clock(r, 0);
}

/* That it is healthy is known; now an append, the mark with this number, must
 * succeed soon. A machine must have its state: it is asked for a cell. */
static bool
be_lively(struct run *r, uint64_t number)
{
	const uint64_t most_ms = LIVELY_ELECTIONS * ELECTION_MOST_MS;
	uint64_t begun_ms = clock_now_ms();
	struct op op = {.kind = OP_APPEND,
			.payload = {.client = MARK_CLIENT, .number = number}};
	char data[PAYLOAD_BYTES_MOST];
	struct rk_data entry = {data, payload_write(&op.payload, data)};
	struct rk_data reply;
	const struct rk_batch batch = {.entries = &entry,
				       .count = 1,
				       .session = "mark",
				       .first_seq = number};
	struct rk_appended done;
	struct rk_error err;
	enum rk_code rc;

	if (r->plan.machine != 0) {
		op.call.verb = r->plan.machine == 1 ? CALL_GET : CALL_ADD;
		op.call.cell = 1 + number % CELLS_MOST;
		entry.len = call_write(&op.call, &op.payload, data);
	}
	op.start_us = clock_now_us();
	do {
		rc = rk_client_append(r->cluster.patient, &batch, &done, &err);
		op.end_us = clock_now_us();
		if (rc != RK_OK && r->load != 0 && cluster_host_is_busy() &&
		    clock_now_ms() > begun_ms + most_ms) {
			r->is_late = true;
			load_stop(r);
			begun_ms = clock_now_ms();
		}
	} while (rc != RK_OK && !cluster_is_late(begun_ms, most_ms));
	if (rc != RK_OK)
		cluster_fail(&r->cluster,
			     "no append %" PRIu64 " ms after healing: %s",
			     clock_now_ms() - begun_ms, err.text);
	else
		op.index = done.runs[0].first;
	if (rc == RK_OK && r->plan.machine != 0 &&
	    rk_client_reply(r->cluster.patient, 0, &reply) &&
	    reply.data != nullptr)
		op.answer = answer_read(reply.data, reply.len);
	op.outcome = rc == RK_OK ? OP_OK : OP_UNKNOWN;
	history_add(&r->history, &op);
	return rc == RK_OK;
}

/* All faults are over: everybody is to come back. */
static bool
heal(struct run *r)
{
	struct cluster *c = &r->cluster;
	uint64_t start_ms = clock_now_ms();
	bool ok;

	/* Clients may append more than the link carries. */
	if (c->is_narrow)
		load_stop(r);
	/* On a busy machine, clients may leave the members no time for one
	 * another. */
	r->is_late = !cluster_heals(c, LOADED_MS) && cluster_host_is_busy();
	if (r->is_late)
		load_stop(r);
	if (!cluster_wait_healthy(c, PATIENCE_MS))
		return false;
	r->healed_ms = clock_now_ms() - start_ms;
	ok = be_lively(r, 2);
	r->lively_ms = clock_now_ms() - start_ms - r->healed_ms;
	return ok;
}

static bool
has_wrong_clocks(const struct run *r)
{
	return r->plan.with[WITH_CLOCK] || plan_has_nemesis(&r->plan, "clocks");
}

static bool
on_waiting(void *user, const struct rk_entry *entry)
{
	*(rk_index *)user = entry->index;
	return true;
}

/* Wait until no entry waits any more; check() tells of one that still does. */
static void
await_deliveries(struct run *r)
{
	const struct rk_key_read later = {.key = "@later/*", .latest = true};
	const struct rk_read what = {.level = RK_LINEARIZABLE};
	uint64_t begun_ms = clock_now_ms();
	struct rk_error err;
	rk_index index;

	while (r->plan.with[WITH_DELAYS] && !has_wrong_clocks(r) &&
	       !cluster_is_late(begun_ms, PATIENCE_MS)) {
		index = 0;
		if (!rk_client_read_keys(r->cluster.patient, &what, &later,
					 on_waiting, &index, &err) &&
		    index == 0)
			return;
		nap_ms(HISTORY_MS);
	}
}

/* The member behind the narrow link misses several seconds of it. */
static void
leave_behind(struct run *r)
{
	struct cluster *c = &r->cluster;

	if (!cluster_wait_level(c, PATIENCE_MS))
		return;
	member_kill(c, cluster_member(c, NARROW_ID), SIGKILL);
	rules_fill(c, &r->history, NARROW_FILL);
}

/* Nobody runs. All must come back with what is on their disks, and another
 * member must get everything from them. */
static void
begin_again(struct run *r)
{
	struct cluster *c = &r->cluster;
	struct member *spare = cluster_spare(c);
	uint64_t start_ms = clock_now_ms();
	uint64_t number = 3;
	size_t i;

	for (i = 0; r->plan.upgrades && i < c->count; i++)
		c->members[i].is_released = false;
	if (r->expires != 0)
		rules_age(c);
	cluster_start(c);
	if (!cluster_wait_healthy(c, PATIENCE_MS))
		return;
	if (spare != nullptr)
		member_join(c, spare, 0);
	if (!cluster_wait_healthy(c, PATIENCE_MS))
		return;
	for (; number <= MARKS && be_lively(r, number); number++)
		loss_renew(c);
	/* After a loss, this would only wait in vain. */
	if (r->expires != 0 && c->failures == 0)
		backups_beside_expiry(&r->backups, c, r->expires);
	if (loss_wait_mended(c, PATIENCE_MS))
		cluster_wait_level(c, PATIENCE_MS);
	r->again_ms = clock_now_ms() - start_ms;
}

/* ---- the verdict ---- */

/* At the first stop, one may have damage that it has not seen yet. */
static void
read_replicas(struct run *r, bool is_first)
{
	struct cluster *c = &r->cluster;
	struct replica *replica;
	struct member *m;
	char path[192];

	for (m = c->members; m < c->members + c->count; m++) {
		if (!m->was_member || m->is_witness ||
		    (m->is_blank && !m->is_in) ||
		    (m->is_rotten && (is_first || !m->is_in)))
			continue;
		snprintf(path, sizeof path, "%s/%" PRIu64 "/data", c->dir,
			 m->id);
		replica = &r->replicas[r->replica_count++];
		if (!replica_read(path, &r->archive.log, &r->history, replica))
			cluster_fail(c, "%s cannot be read", path);
		replica->id = m->id;
		/* A leader appends entries by itself, too, as when a lease
		 * ends. */
		replica->may_lag =
			!m->is_in || (is_first && r->plan.is_tidy) ||
			(c->level != 0 && replica->count >= c->level);
		if (!is_first && m->is_in && replica->left > 0)
			cluster_fail(c,
				     "member %" PRIu64 " still has %zu entries "
				     "that were forgotten or erased",
				     m->id, replica->left);
	}
}

static void
on_violation(void *user, enum violation v, const char *text)
{
	struct run *r = user;

	r->violations[v]++;
	if (r->cluster.failures < VIOLATIONS_SHOWN)
		cluster_fail(&r->cluster, "%s: %s", violation_name(v), text);
	else
		r->cluster.failures++;
}

/* When the first append succeeded that was begun after that; 0: none did. */
static uint64_t
next_append_us(const struct history *h, uint64_t began_us)
{
	const struct op *op;
	uint64_t first_us = 0;

	for (op = h->ops; op < h->ops + h->count; op++) {
		if (op->kind == OP_APPEND && op->outcome == OP_OK &&
		    op->start_us >= began_us &&
		    (first_us == 0 || op->end_us < first_us))
			first_us = op->end_us;
	}
	return first_us;
}

static void
measure_failovers(struct run *r)
{
	struct failovers *f = &r->failovers;
	uint64_t end_us;
	uint64_t ms;
	size_t i;

	for (i = 0; i < f->count; i++) {
		end_us = next_append_us(&r->history, f->began_us[i]);
		if (end_us == 0)
			continue;
		ms = (end_us - f->began_us[i]) / 1000;
		cluster_note(&r->cluster, "failover: %" PRIu64 " ms", ms);
		f->sum_ms += ms;
		f->late_count += ms > LATE_ELECTIONS * ELECTION_MOST_MS;
	}
}

/* Whether wall clocks that were set showed in anything; if not, nothing was
 * tried. */
static void
check_clocks(struct run *r)
{
	const struct held *e;
	const struct replica *log = &r->replicas[0];

	if (r->plan.nemeses[0] != nemesis_find("clocks") ||
	    r->plan.nemeses[1] != nullptr || !r->cluster.has_clocks)
		return;
	for (e = log->entries + 1; e < log->entries + log->count; e++) {
		if (e[-1].time_ms > e->time_ms + CLOCK_OFF_MS ||
		    e->time_ms > e[-1].time_ms + CLOCK_OFF_MS)
			return;
	}
	cluster_fail(&r->cluster, "no wall clock was off");
}

/* Answers of the machine that a client was told. */
static uint64_t
count_answers(const struct run *r)
{
	uint64_t n = 0;
	size_t i;

	for (i = 0; i < r->history.count; i++)
		n += r->history.ops[i].answer != ANSWER_UNKNOWN;
	return n;
}

static void
close_replicas(struct run *r)
{
	while (r->replica_count > 0)
		replica_close(&r->replicas[--r->replica_count]);
}

static const struct replica *
longest_replica(const struct run *r)
{
	const struct replica *longest = r->replicas;
	size_t i;

	for (i = 1; i < r->replica_count; i++) {
		if (r->replicas[i].count > longest->count)
			longest = &r->replicas[i];
	}
	return longest;
}

/* Hold what clients saw against the disks. All members are down. */
static void
compare(struct run *r, bool is_first)
{
	for (; r->asked < r->archive.asked.count; r->asked++)
		history_add(&r->history, &r->archive.asked.ops[r->asked]);
	read_replicas(r, is_first);
	backups_check(&r->backups, &r->cluster, &r->history,
		      longest_replica(r));
	check(&r->history, r->replicas, r->replica_count, on_violation, r);
	if (is_first) {
		dumps_check(&r->dumps, &r->cluster, &r->history,
			    longest_replica(r));
		check_clocks(r);
	}
	close_replicas(r);
}

static void
load_history(struct run *r)
{
	char path[192];
	struct op *op;

	snprintf(path, sizeof path, "%s/history", r->cluster.dir);
	if (!history_load(path, &r->history))
		cluster_fail(&r->cluster, "no history");
	for (op = r->history.ops; op < r->history.ops + r->history.count;
	     op++) {
		/* A delay is measured by the leader's clock. */
		if (op->key == 0 && has_wrong_clocks(r))
			op->ttl_ms = 0;
	}
	verdicts_check(&r->verdicts, &r->cluster, &r->history);
	if (r->plan.machine != 0 && count_answers(r) == 0)
		cluster_fail(&r->cluster, "the machine gave no answer");
}

/* ---- the report ---- */

static uint64_t
count_ops(const struct run *r, enum op_kind kind, enum op_outcome outcome)
{
	uint64_t n = 0;
	size_t i;

	for (i = 0; i < r->history.count; i++)
		n += r->history.ops[i].kind == kind &&
		     r->history.ops[i].outcome == outcome;
	return n;
}

static void
print_tally(const struct run *r, uint64_t ms)
{
	const char *separator = "";
	size_t slot;

	printf("# tally {\"kind\":\"cluster-histories\",\"seconds\":%" PRIu64
	       ",\"failures\":%d,\"counts\":{\"histories\":1"
	       ",\"members\":%" PRIu64 ",\"operations\":%zu",
	       (ms + 500) / 1000, r->cluster.failures > 0, r->plan.members,
	       r->history.count);
	printf(",\"acknowledged\":%" PRIu64 ",\"unknown\":%" PRIu64
	       ",\"refused\":%" PRIu64 ",\"reads\":%" PRIu64
	       ",\"answers\":%" PRIu64 ",\"lost\":%" PRIu64
	       ",\"violations\":%" PRIu64,
	       count_ops(r, OP_APPEND, OP_OK),
	       count_ops(r, OP_APPEND, OP_UNKNOWN),
	       count_ops(r, OP_APPEND, OP_FAILED), count_ops(r, OP_READ, OP_OK),
	       count_answers(r), r->violations[VIOLATION_LOST],
	       (uint64_t)r->cluster.failures);
	printf(",\"terms\":%" PRIu64 ",\"leaders\":%" PRIu64
	       ",\"failovers\":%zu,\"failover_ms\":%" PRIu64
	       ",\"late_failovers\":%" PRIu64 ",\"healing_ms\":%" PRIu64
	       ",\"late_healings\":%d"
	       ",\"restart_ms\":%" PRIu64 ",\"forgotten\":%" PRIu64
	       ",\"erased\":%" PRIu64 ",\"backups\":%zu,\"dumps\":%zu"
	       ",\"verdicts\":%" PRIu64 ",\"healthy\":%" PRIu64 "}",
	       r->last_term, r->terms, r->failovers.count, r->failovers.sum_ms,
	       r->failovers.late_count, r->healed_ms, r->is_late, r->again_ms,
	       r->archive.forgotten, r->archive.erased, r->backups.restored,
	       r->dumps.compared, r->verdicts.count, r->verdicts.healthy);
	printf(",\"faults\":{");
	for (slot = 0; slot < SLOTS; slot++) {
		if (r->plan.nemeses[slot] == nullptr)
			continue;
		printf("%s\"%s\":%" PRIu64, separator,
		       r->plan.nemeses[slot]->name, r->struck[slot]);
		separator = ",";
	}
	printf("}}\n");
}

static void
report(const struct run *r, uint64_t ms)
{
	const struct plan *p = &r->plan;
	char with[128];

	plan_with(p, with);
	printf("%sok - seed %" PRIu64 ": %" PRIu64
	       " members with %s, %s%s%s: %" PRIu64 " appended, %" PRIu64
	       " unknown, %" PRIu64 " read; healed in %" PRIu64
	       " ms, then %" PRIu64 " ms; again after a %s in %" PRIu64 " ms\n",
	       r->cluster.failures > 0 ? "not " : "", p->seed, p->members, with,
	       p->nemeses[0]->name, p->nemeses[1] != nullptr ? " and " : "",
	       p->nemeses[1] != nullptr ? p->nemeses[1]->name : "",
	       count_ops(r, OP_APPEND, OP_OK),
	       count_ops(r, OP_APPEND, OP_UNKNOWN),
	       count_ops(r, OP_READ, OP_OK), r->healed_ms, r->lively_ms,
	       p->is_tidy ? "stop" : "crash", r->again_ms);
	print_tally(r, ms);
}

/* ---- all of it ---- */

/* As the first of its process namespace it would be deaf to them. */
static void
on_signal(int number)
{
	_exit(128 + number);
}

static bool
dir_open(struct run *r)
{
	const char *dir = r->plan.dir;

	/* What is mounted there is seen by nobody else, and goes with us. */
	if (mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) < 0 ||
	    mount("none", dir, "tmpfs", 0, nullptr) < 0) {
		fprintf(stderr, "net-run: %s: %s\n", dir, strerror(errno));
		return false;
	}
	snprintf(r->cluster.dir, sizeof r->cluster.dir, "%s", dir);
	return true;
}

static void
keep(const struct run *r)
{
	char command[512];

	if (r->plan.keep == nullptr ||
	    (r->cluster.failures == 0 && !r->plan.is_verbose))
		return;
	snprintf(command, sizeof command, "cp -a '%s' '%s/%" PRIu64 "'",
		 r->cluster.dir, r->plan.keep, r->plan.seed);
	if (system(command) == 0)
		fprintf(stderr, "# kept in %s/%" PRIu64 "\n", r->plan.keep,
			r->plan.seed);
}

static void
run(struct run *r)
{
	bool is_well;

	if (!cluster_open(&r->cluster)) {
		cluster_fail(&r->cluster, "no cluster could be made");
		return;
	}
	/* That entry shows the wrong times of later ones. */
	if (!cluster_wait_healthy(&r->cluster, PATIENCE_MS) || !be_lively(r, 1))
		return;
	load_start(r);
	torment(r);
	is_well = heal(r);
	load_stop(r);
	backups_end(&r->backups, &r->cluster, is_well);
	dumps_end(&r->dumps, &r->cluster, is_well);
	verdicts_end(&r->verdicts, &r->cluster, is_well);
	if (is_well)
		await_deliveries(r);
	if (is_well && r->plan.with[WITH_RULES] && r->cluster.has_clocks)
		r->expires = rules_fill(&r->cluster, &r->history, RULES_FILL);
	if (is_well && r->plan.with[WITH_NARROW])
		leave_behind(r);
	is_well = is_well && cluster_wait_level(&r->cluster, PATIENCE_MS);
	nap_ms(HISTORY_MS);
	cluster_stop(&r->cluster, r->plan.is_tidy ? SIGTERM : SIGKILL);
	load_history(r);
	compare(r, true);
	if (is_well) {
		r->cluster.level = 0;
		begin_again(r);
		nap_ms(HISTORY_MS);
		cluster_stop(&r->cluster, SIGKILL);
		compare(r, false);
	}
	cluster_close(&r->cluster);
	r->last_term = leaders_check(&r->cluster, &r->terms);
	measure_failovers(r);
}

int
main(int argc, char **argv)
{
	static struct run r;
	const char *bin = getenv("RAFTKIT_BIN");
	const char *tests = getenv("RAFTKIT_TESTS");
	uint64_t start_ms = clock_now_ms();
	char clocks[256], words[512];

	signal(SIGTERM, on_signal);
	signal(SIGINT, on_signal);
	signal(SIGALRM, on_signal);
	plan_parse(&r.plan, argc, argv);
	alarm((unsigned)(r.plan.run_ms / 1000) + ALARM_S);
	plan_cluster(&r.plan, &r.cluster, words);
	r.cluster.programs = bin != nullptr ? bin : "build/plain/bin";
	r.cluster.helpers = tests != nullptr ? tests : "build/plain/tests";
	r.cluster.archive = &r.archive;
	r.archive.has_rules = r.plan.with[WITH_RULES];
	r.archive.forgets =
		r.archive.has_rules || plan_has_nemesis(&r.plan, "forget");
	/* A sanitizer does without. */
	snprintf(clocks, sizeof clocks, "%s/net-clock.so", r.cluster.helpers);
	r.cluster.has_clocks = (has_wrong_clocks(&r) || r.archive.has_rules) &&
			       access(clocks, R_OK) == 0;
	if (!dir_open(&r))
		return 1;
	run(&r);
	report(&r, clock_now_ms() - start_ms);
	fflush(stdout);
	keep(&r);
	return r.cluster.failures > 0;
}
