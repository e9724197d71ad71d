/* share.c - the open file of a snapshot, which all its transfers share. */

#include "snapshots/share.h"
#include "base/mem.h"

struct open_job {
	struct job job;
	struct share *share;
};

static void
share_free(struct share *s)
{
	snapshot_source_free(s->source);
	mem_free(s->dir);
	mem_free(s);
}

static void
drop_unused(struct share *s)
{
	struct share **at = s->list;

	if (s->users || s->opening)
		return;
	while (*at != s)
		at = &(*at)->next;
	*at = s->next;
	share_free(s);
}

static void
run_open(struct job *job)
{
	struct share *s = ((struct open_job *)job)->share;

	s->rc = snapshot_source_open(s->dir, s->last, &s->source, &s->err);
}

static void
done_open(struct job *job)
{
	struct share *s = ((struct open_job *)job)->share;

	s->opening = false;
	drop_unused(s);
	mem_free(job);
}

static void
start_open(struct share *s, struct janitor *janitor)
{
	struct open_job *o = mem_alloc(1, sizeof *o);

	*o = (struct open_job){.job = {.run = run_open, .done = done_open},
			       .share = s};
	janitor_submit(janitor, &o->job);
}

struct share *
share_use(struct share **list, struct janitor *janitor, const char *dir,
	  struct log_end last)
{
	struct share *s;

	for (s = *list; s; s = s->next) {
		if (s->last.index == last.index && s->last.term == last.term &&
		    !s->rc && !s->is_old) {
			s->users++;
			return s;
		}
	}
	s = mem_alloc(1, sizeof *s);
	*s = (struct share){.list = list,
			    .next = *list,
			    .dir = mem_strdup(dir),
			    .last = last,
			    .users = 1,
			    .opening = true};
	*list = s;
	start_open(s, janitor);
	return s;
}

void
share_leave(struct share *s)
{
	s->users--;
	drop_unused(s);
}

void
shares_renew(struct share *list)
{
	struct share *s;

	for (s = list; s; s = s->next)
		s->is_old = true;
}

void
shares_free(struct share *list)
{
	struct share *s;

	while ((s = list)) {
		list = s->next;
		share_free(s);
	}
}

enum rk_code
share_read(struct node *n, struct snapshot_source *source, uint64_t offset,
	   size_t max, struct bytes *out, struct rk_error *err)
{
	size_t before = out->len;
	struct rk_error why;
	enum rk_code rc;

	rc = snapshot_source_read(source, offset, max, out, err);
	if ((rc && rc != RK_CORRUPT) || n->apply.is_paused)
		return rc;
	/* Also if the source has met a hole: so it is mended at once. */
	if (!rc)
		max = out->len - before;
	if (!history_check(machine_history(n->machine),
			   snapshot_source_place(source, offset),
			   snapshot_source_place(source, offset + max), &why))
		return rc;
	*err = why;
	return why.code;
}
