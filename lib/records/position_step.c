/* position_step.c - what a worker asks to be changed in a position. */

#include "records/position_step.h"

bool
position_step_is_valid(const struct position_step *s)
{
	rk_index from = s->old.from;
	size_t i;

	if (s->worker <= POSITION_UNSTARTED || s->take > POSITION_STEP_JOBS)
		return false;
	if (s->old.from == 0)
		return s->part_count == 0;
	for (i = 0; i < s->part_count; i++) {
		const struct position_range *r = &s->parts[i];

		if (r->from < from || r->to > s->old.to ||
		    (r->worker != s->worker && r->worker > POSITION_UNSTARTED))
			return false;
		from = r->to + 1;
	}
	return s->old.worker == s->worker;
}

const struct position_range *
position_find(const struct position *p, rk_index worker)
{
	size_t i;

	for (i = 0; i < p->count; i++) {
		if (p->ranges[i].worker == worker)
			return &p->ranges[i];
	}
	return NULL;
}

/* The number of this very range; `p->count`: there is none. */
static size_t
number_of(const struct position *p, struct position_range r)
{
	size_t i = 0;

	while (i < p->count &&
	       (p->ranges[i].from != r.from || p->ranges[i].to != r.to ||
		p->ranges[i].worker != r.worker))
		i++;
	return i;
}

bool
position_step_release(struct position *p, const struct position_step *s)
{
	const size_t at = number_of(p, s->old);
	struct position_range first = s->parts[0];

	if (at == p->count)
		return false;
	/* Without room for both parts, the second has the fate of the first. */
	if (s->part_count == 2 && p->count == POSITION_RANGES)
		first.to = s->parts[1].to;
	if (s->part_count > 0 && number_of(p, first) == at)
		return false;
	position_remove(p, at);
	if (s->part_count > 0)
		(void)position_add(p, first);
	if (s->part_count > 1)
		(void)position_add(p, s->parts[1]);
	return true;
}

bool
position_step_wants(const struct position *p, const struct position_step *s,
		    struct position_range *where)
{
	const struct position_range *source = position_find(
		p, s->takes_over ? s->former : POSITION_UNSTARTED);

	if (s->take == 0 || position_find(p, s->worker) != NULL)
		return false;
	*where = source != NULL
			 ? *source
			 : (struct position_range){
				   s->seen > p->next ? s->seen : p->next, 0, 0};
	return source != NULL || !s->takes_over;
}

static void
take_from_range(struct position *p, rk_index worker,
		struct position_range source, struct position_jobs jobs)
{
	struct position_range own = {jobs.first, jobs.last, worker};

	position_remove(p, number_of(p, source));
	if (jobs.first == 0)
		return;
	if (p->count + 1 == POSITION_RANGES)
		own.to = source.to;
	(void)position_add(p, own);
	source.from = own.to + 1;
	if (source.from <= source.to)
		(void)position_add(p, source);
}

bool
position_step_take(struct position *p, const struct position_step *s,
		   struct position_range where, struct position_jobs jobs,
		   bool *has_changed)
{
	if (where.to != 0) {
		take_from_range(p, s->worker, where, jobs);
	} else if (jobs.first != 0) {
		if (!position_add(p, (struct position_range){
					     jobs.first, jobs.last, s->worker}))
			return false;
		p->next = jobs.last + 1;
	} else if (jobs.searched >=
		   p->next + (*has_changed ? 1 : POSITION_IDLE_ENTRIES)) {
		p->next = jobs.searched;
	} else {
		return true;
	}
	*has_changed = true;
	return true;
}
