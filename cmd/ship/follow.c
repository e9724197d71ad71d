/* follow.c - raft-ship -f: ship the logs until a signal comes. */

#include "ship/follow.h"

#include <poll.h>
#include <string.h>
#include <sys/resource.h>

#include "base/hash.h"
#include "raftkit_config.h"
#include "shared/progress.h"

/* The pause between two rounds: for one log, and for the logs of --many. */
#define GLANCE_MS      200
#define GLANCE_MANY_MS 400

#define SEARCH_MS 1000 /* For new logs. */

/* A log gets a pass after this time even if a glance shows no change. Quiet
 * logs wait that long again for every PASS_LOGS logs of the process, as each of
 * their passes lists a directory. */
#define PASS_MS   5000
#define PASS_LOGS 10

/* The pause after a failure; and after one that only the user can remedy. */
#define RETRY_MS   1000
#define GIVE_UP_MS 30000

/* A refused batch stays in memory. So the batches of all logs together have at
 * most this size, but for long lines. */
#define BATCHES_BYTES (32U << 20)

struct follower {
	struct logs *all;
	struct channel *channel;
	uint64_t told; /* Tells the failure that was reported last; 0: none. */
	size_t next;   /* The log with which the next round begins. */
};

/* Whether the failure stays until the user does something about it. */
static bool
needs_user(const struct log *l, enum rk_code rc)
{
	return rc == RK_USAGE || rc == RK_DENIED || rc == RK_CORRUPT ||
	       (l->is_open && l->sender.is_stuck);
}

/* Equal for the failures of several logs that have one cause. The text of an
 * outage has times and members, so there only the kind counts. */
static uint64_t
cause_of(const struct rk_error *err)
{
	if (err->code == RK_UNREACHABLE || err->code == RK_NO_LEADER ||
	    err->code == RK_UNKNOWN)
		return err->code;
	return hash_bytes(err->text, strlen(err->text));
}

/* Report each kind of failure once while it lasts, and for only one log if
 * several have it. */
static void
report_failure(struct follower *f, struct log *l, const struct rk_error *err)
{
	struct watch *w = &l->watch;
	const bool is_new = !(w->reported & 1U << err->code);

	w->reported |= 1U << err->code;
	if (!is_new || cause_of(err) == f->told)
		return;
	f->told = cause_of(err);
	log_fail(l, err);
	if (!w->is_told)
		cmd_note(f->channel->cmd, "%s is not shipped for now; retrying",
			 l->path);
	w->is_told = true;
}

static void
report_success(struct follower *f, struct log *l)
{
	struct watch *w = &l->watch;

	if (w->is_told) {
		cmd_note(f->channel->cmd, "%s is being shipped again", l->path);
		f->told = 0;
	}
	if (w->due_ms == 0)
		log_note_absence(l);
	w->reported = 0;
	w->is_told = false;
}

/* How long the log may go without a pass, if it seems unchanged. */
static uint64_t
pause_ms(const struct follower *f, const struct log *l, enum rk_code rc)
{
	if (rc)
		return needs_user(l, rc) ? GIVE_UP_MS : RETRY_MS;
	if (l->sender.has_more)
		return 0;
	if (l->is_open && l->state.hold.fds[HOLD_FORMER] >= 0)
		return RETRY_MS;
	/* The next pass saves the state, or takes a file that is waiting. */
	if (l->sender.done_bytes > 0 || l->waits)
		return PASS_MS;
	return PASS_MS * (1 + f->all->count / PASS_LOGS);
}

/* Do a pass for the log if it may have changed, or is due. */
static enum rk_code
visit(struct follower *f, struct log *l, struct rk_error *err)
{
	struct watch *w = &l->watch;
	const bool is_due = cmd_now_ms() >= w->due_ms;
	uint64_t seen;
	enum rk_code rc;

	if (w->reported != 0 && !is_due)
		return RK_OK;
	seen = log_glance(l);
	if (seen == w->seen && !is_due)
		return RK_OK;
	if (f->all->shipping->has_many)
		l->turn = (struct turn){.batch_bytes =
						BATCHES_BYTES / f->all->count,
					.began_ms = cmd_now_ms()};
	rc = logs_ship(f->all, l, err);
	cmd_progress_end();
	if (!rc)
		report_success(f, l);
	w->seen = seen;
	w->due_ms = cmd_now_ms() + pause_ms(f, l, rc);
	w->failure = needs_user(l, rc) ? rc : RK_OK;
	return rc;
}

/* Whether nothing more can be shipped without the user. */
static bool
is_hopeless(const struct follower *f)
{
	size_t i;

	for (i = 0; i < f->all->count; i++) {
		if (!f->all->items[i]->watch.failure)
			return f->channel->has_lost_lock;
	}
	return true;
}

/* Visit each log once. `*is_busy`: a log has lines left for its next turn.
 * Returns the exit status if the follower must give up.
 *
 * An outage ends the round, and the next round begins with the next log. So a
 * new log is found after one timeout, and not after one for each log. */
static int
do_round(struct follower *f, bool *is_busy)
{
	struct rk_error err;
	enum rk_code rc = RK_OK;
	size_t i;

	*is_busy = false;
	for (i = f->next; i < f->all->count && !logs_all_fail(f->all, rc);
	     i++) {
		struct log *l = f->all->items[i];

		rc = visit(f, l, &err);
		if (f->channel->signals.count > 0)
			return RK_OK;
		if (rc && is_hopeless(f))
			return log_fail(l, &err);
		if (rc)
			report_failure(f, l, &err);
		*is_busy |= l->sender.has_more && l->watch.reported == 0;
	}
	f->next = i < f->all->count ? i : 0;
	return RK_OK;
}

/* Give new logs their states before a request can wait for the cluster. The
 * logs that have changed come first, as a new file may be one of theirs. */
static void
enroll_new_logs(struct logs *all)
{
	size_t i;

	for (i = 0; all->has_new && i < all->count; i++) {
		struct log *l = all->items[i];

		if (log_glance(l) != l->watch.seen)
			logs_enroll(all, l);
	}
	all->has_new = false;
}

/* False: a signal has asked the program to end. */
static bool
wait_ms(struct cmd_signals *signals, int ms)
{
	struct pollfd signal = {signals->fd, POLLIN, 0};

	if (signals->count == 0 && poll(&signal, 1, ms) > 0)
		cmd_signals_take(signals);
	return signals->count == 0;
}

/* The usual soft limit of 1024 descriptors is too low for hundreds of logs. */
static void
allow_more_files(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
		limit.rlim_cur = limit.rlim_max;
		(void)setrlimit(RLIMIT_NOFILE, &limit);
	}
}

int
follow_logs(struct logs *all)
{
	struct shipping *s = all->shipping;
	struct follower f = {.all = all, .channel = &s->channel};
	const int glance_ms = s->has_many ? GLANCE_MANY_MS : GLANCE_MS;
	uint64_t search_ms = cmd_now_ms() + SEARCH_MS;
	struct rk_error err;
	bool is_busy;
	int status;
	size_t i;

	/* A single log waits for its lock, so a signal must end that wait. */
	cmd_signals_end_early();
	if (s->has_many)
		allow_more_files();
	else if (log_open(all->items[0], &err))
		return cmd_fail(&s->cmd, &err);
	channel_connect(f.channel, "");
	cmd_signals_catch(&f.channel->signals, &s->cmd, f.channel->client);
	do {
		if (cmd_now_ms() >= search_ms) {
			logs_search(all);
			search_ms = cmd_now_ms() + SEARCH_MS;
		}
		enroll_new_logs(all);
		/* The next line may be months away. */
		rk_client_renew_certificate(f.channel->client);
		status = do_round(&f, &is_busy);
	} while (status == RK_OK &&
		 wait_ms(&f.channel->signals, is_busy ? 0 : glance_ms));
	for (i = 0; i < all->count; i++)
		log_save(all->items[i]);
	return status;
}
