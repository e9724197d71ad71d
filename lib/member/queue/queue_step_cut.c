/* queue_step_cut.c - prepare a group for the forgetting of entries. */

#include "member/queue/queue_step_parts.h"

/* ---- moving the head ---- */

/* Do the move of `cut` in `h`. `first` is the first entry of the log. False:
 * `h` is as it was. */
static bool
move_head(const struct queue_cut *cut, rk_index first, struct queue_head *h)
{
	const rk_index job = cut->idle_to;
	/* The range keeps showing the loss of entries that are gone already. */
	const struct job_range proof = {
		.first = h->next < first ? h->next : job, .last = job};

	if (h->next > job || h->next < cut->idle_from)
		return false;
	if (cut->proves_loss) {
		h->next = job + 1;
		queue_head_add(h, proof);
		return true;
	}
	if (h->next == job || h->next < first)
		return false;
	h->next = job;
	return true;
}

/* The job may have been cancelled or erased since retention has found it. */
void
step_move(struct draft *d)
{
	const struct queue_view *const v = d->view;
	struct queue_cut cut = d->in->cut;
	const rk_index job = cut.idle_to;
	struct job_entry e;

	cut.proves_loss = cut.proves_loss && job >= v->log.first &&
			  draft_find(d, job, job, &e) && !e.is_erased &&
			  !queue_view_is_held_back(job_rows_find(v->rows, job));
	d->has_changed |= move_head(&cut, v->log.first, &d->plan.head);
}

/* ---- copying ---- */

void
step_copy(struct draft *d, rk_index job)
{
	const struct queue_cut *const cut = &d->in->cut;
	const struct job_row *const row = job_rows_find(d->view->rows, job);
	struct job_entry data;

	if (job < cut->copy_from || job >= cut->copy_to ||
	    (row != nullptr && row->copy != 0) ||
	    !draft_find_data(d, job, false, &data))
		return;
	if (!data.is_erased) {
		d->data_bytes += data.bytes;
		draft_write(d, WRITE_COPY, job);
	} else if (!draft_has_touched(d, job)) {
		draft_cancel(d, job);
	}
}

void
step_copy_waiting(struct draft *d)
{
	const struct queue_cut *const cut = &d->in->cut;
	rk_index from = cut->copy_from;

	for (size_t i = 0; i < cut->copy_most && !draft_is_spent(d); i++) {
		const struct job_row *const row =
			queue_view_uncopied(d->view, from, cut->copy_to);

		if (row == nullptr)
			return;
		if (!draft_has_touched(d, row->job))
			step_copy(d, row->job);
		from = row->job + 1;
	}
}
