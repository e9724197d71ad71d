/* worker_lease.c - the key by which a worker shows that it lives. */

#include "base/clock.h"
#include "client/worker/worker.h"
#include "records/holder.h"

/* After this part of a lease, its thread should have renewed it. */
#define DUE_PERCENT 30

enum rk_code
worker_take_lease(struct worker *w, struct rk_error *err)
{
	struct worker_lease *l = &w->lease;
	char value[HOLDER_BYTES];
	const struct rk_lock_options options = {
		.ttl_ms = w->options.ttl_ms, .data = value, .is_key = true};
	const struct lock_chore chore = long_run_chore(&w->long_run);
	const uint64_t began_ms = w->successes.began_ms;
	const struct holder_success success = {
		began_ms != 0 ? clock_boot_ms() - began_ms : HOLDER_NO_SUCCESS,
		w->successes.after};
	rk_index entry = l->entry, holder;
	struct rk_lock *lock;

	holder_format_worker(value, w->host, (int)w->process,
			     brake_is_failing(&w->brake), w->team, success);
	/* No other worker has this key. So if it has an unknown entry, that is
	 * from an earlier request of this one, which got no answer. */
	while (client_lock_retake(w->client, l->key, entry, &options, &chore,
				  &holder, &lock, err)) {
		if (holder == 0 || holder == entry)
			return err->code;
		entry = holder;
	}
	rk_lock_close(l->lock);
	l->lock = lock;
	l->entry = rk_lock_entry(lock);
	l->taken_ms = clock_boot_ms();
	brake_note_lease(&w->brake, l->entry, l->taken_ms);
	l->time_ms = 0;
	return RK_OK;
}

enum rk_code
worker_check_lease(struct worker *w, struct rk_error *err)
{
	const uint64_t due_ms = w->options.ttl_ms * DUE_PERCENT / 100;
	struct rk_lock_state state;

	while (rk_lock_check(w->lease.lock, &state, err) == RK_OK) {
		if (clock_boot_ms() < state.renewed_ms + due_ms)
			return RK_OK;
		if (rk_lock_renew(w->client, w->lease.lock, err))
			break;
	}
	return err->code;
}

const char *
worker_fence(const struct worker *w)
{
	return rk_lock_condition(w->lease.lock);
}
