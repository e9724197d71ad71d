/* range_plan.c - what becomes of a worker's range. */

#include "client/worker/range_plan.h"

static bool
is_same(struct position_range a, struct position_range b)
{
	return a.from == b.from && a.to == b.to && a.worker == b.worker;
}

static void
add_part(struct position_step *s, struct position_range part)
{
	if (part.from < s->old.from)
		part.from = s->old.from;
	if (part.to > s->old.to)
		part.to = s->old.to;
	if (part.from <= part.to)
		s->parts[s->part_count++] = part;
}

static struct position_step
step_of(const struct range_plan *p, struct position_step s)
{
	s.worker = p->range.worker;
	if (p->range.from == 0)
		return s;
	s.old = p->range;
	if (p->keep.from != 0)
		add_part(&s, p->keep);
	if (p->give != 0)
		add_part(&s, (struct position_range){p->give, p->range.to,
						     p->heir});
	return s;
}

/* Whether `own` is what remains of the range. A new range may be a part of what
 * was given away, but has none of the other entries. */
static bool
is_left(const struct range_plan *p, const struct position_range *own)
{
	return own != NULL && p->range.from != 0 &&
	       (is_same(*own, p->range) ||
		(own->from >= p->range.from && own->from <= p->range.to &&
		 (p->give == 0 || own->from < p->give)));
}

enum rk_code
range_plan_carry_out(struct rk_client *client, struct group_state *g,
		     struct range_plan *plan, struct position_step wish,
		     const struct group_taker *taker, struct rk_error *err)
{
	struct position_step step = step_of(plan, wish);
	const struct position_range *own;

	do {
		if (group_state_step(client, g, &step, taker, err))
			return err->code;
		own = position_find(&g->position, step.worker);
		if (!is_left(plan, own)) {
			plan->range.from = 0;
			return RK_OK;
		}
		/* The position has no room for another range. */
		if (is_same(*own, plan->range))
			return RK_OK;
		plan->range = *own;
		step = step_of(plan, wish);
	} while (step.part_count != 1 || !is_same(step.parts[0], step.old));
	return RK_OK;
}
