/* cmd_copy.c - a copy of a program as a machine, whose calls have limits. */

#include "cmd_lab.h"

#include <unistd.h>

/* More for each entry of those that are applied at once. */
#define ENTRY_MS 20

/* More for their data: a shell reads a byte at a time. */
#define BYTES_PER_MS 16

static void
begin_call(struct cmd_copy *copy, uint64_t limit_ms, bool is_last)
{
	struct cmd_lab *l = copy->lab;

	pthread_mutex_lock(&l->lock);
	l->is_late = false;
	l->is_stopping = is_last; /* The machine may be gone then. */
	l->machine = copy->machine;
	l->deadline_ms = cmd_now_ms() + limit_ms;
	pthread_mutex_unlock(&l->lock);
}

static bool
end_call(struct cmd_copy *copy, enum rk_code rc, struct rk_error *err)
{
	struct cmd_lab *l = copy->lab;

	pthread_mutex_lock(&l->lock);
	l->machine = NULL;
	if (rc != RK_OK && l->is_late)
		cmd_error(err, RK_FAILED, NULL, "no answer within %.1f s",
			  (double)l->limit_ms / 1000);
	pthread_mutex_unlock(&l->lock);
	return rc == RK_OK;
}

bool
cmd_copy_begin(struct cmd_copy *copy, struct cmd_lab *l,
	       const struct rk_program *program, struct rk_error *err)
{
	struct rk_program own = *program;

	*copy = (struct cmd_copy){.lab = l};
	snprintf(copy->dir, sizeof copy->dir, "%s/%u", l->dir, ++l->copies);
	own.dir = copy->dir;
	copy->machine = rk_program_new(&own);
	if (ftruncate(l->said, 0) < 0)
		cmd_lab_give_up(l, "empty a file");
	return cmd_copy_again(copy, err);
}

bool
cmd_copy_again(struct cmd_copy *copy, struct rk_error *err)
{
	enum rk_code rc;

	rk_replies_free(copy->replies);
	copy->replies = rk_replies_new();
	begin_call(copy, copy->lab->limit_ms, false);
	rc = copy->machine->begin(copy->machine->user, err);
	return end_call(copy, rc, err);
}

void
cmd_copy_end(struct cmd_copy *copy)
{
	if (copy->machine != NULL) {
		begin_call(copy, 0, true);
		rk_program_free(copy->machine);
		end_call(copy, RK_OK, NULL);
	}
	rk_replies_free(copy->replies);
	*copy = (struct cmd_copy){0};
}

uint64_t
cmd_copy_limit_ms(const struct cmd_copy *copy, const struct rk_entry *entries,
		  size_t count)
{
	uint64_t limit_ms = copy->lab->limit_ms;
	size_t i;

	for (i = 0; i < count; i++)
		limit_ms += ENTRY_MS + entries[i].len / BYTES_PER_MS;
	return limit_ms;
}

bool
cmd_copy_apply(struct cmd_copy *copy, const struct rk_entry *entries,
	       size_t count, bool at_once, struct rk_error *err)
{
	size_t step = at_once ? count : 1;
	enum rk_code rc = RK_OK;
	bool ok = true;
	size_t i;

	for (i = 0; i < count && ok; i += step) {
		begin_call(copy, cmd_copy_limit_ms(copy, entries + i, step),
			   false);
		rc = copy->machine->apply(copy->machine->user, entries + i,
					  step, copy->replies, err);
		ok = end_call(copy, rc, err);
	}
	return ok;
}

bool
cmd_copy_save(struct cmd_copy *copy, int fd, struct rk_error *err)
{
	begin_call(copy, copy->lab->limit_ms, false);
	return end_call(copy, copy->machine->save(copy->machine->user, fd, err),
			err);
}

bool
cmd_copy_load(struct cmd_copy *copy, int fd, struct rk_error *err)
{
	begin_call(copy, copy->lab->limit_ms, false);
	return end_call(copy, copy->machine->load(copy->machine->user, fd, err),
			err);
}
