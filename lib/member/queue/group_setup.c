/* group_setup.c - create a group, change its keys, and remove it. */

#include "member/queue/group_setup.h"

#include "base/error.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/queue/job_key.h"
#include "records/selection_text.h"

/* The most deletions in a batch. */
#define BATCH_KEYS 4096

/* ---- refusals ---- */

/* Give the error a hint: `before`, and then how to remove the group. */
static enum rk_code
advise_removal(const struct job_group *g, const char *before,
	       struct rk_error *err)
{
	char word[LIMIT_KEY_BYTES + 3];

	return error_hint(err,
			  "%sto discard its unfinished jobs, start over at the "
			  "first kept entry, and repeat finished jobs: "
			  "raft-each --remove --force -g %s",
			  before, rk_shell_word(g->name, word, sizeof word));
}

static enum rk_code
check_head(const struct job_group *g, struct rk_error *err)
{
	if (g->head.next != 0)
		return RK_OK;
	error_set(err, RK_FAILED,
		  "the position of the group %s was erased, or is not valid "
		  "(key " KEY_POSITIONS "%s, entry %" PRIu64 ")",
		  g->name, g->name, g->head_index);
	return advise_removal(g, "", err);
}

enum rk_code
group_setup_check(const struct job_group *g, struct rk_error *err)
{
	if (!job_table_exists(g)) {
		error_set(err, RK_ABSENT, "there is no group %s", g->name);
		return error_hint(err, "see raft-status --groups");
	}
	if (check_head(g, err))
		return err->code;
	if (g->selection != nullptr)
		return RK_OK;
	if (g->selection_index == 0) {
		error_set(err, RK_REJECTED,
			  "the group %s has not recorded its keys", g->name);
		return error_hint(err, "start one of its workers first");
	}
	error_set(err, RK_FAILED,
		  "the choice of keys of the group %s was erased, or is not "
		  "valid (key " KEY_SELECTIONS "%s, entry %" PRIu64 ")",
		  g->name, g->name, g->selection_index);
	return advise_removal(
		g, "to go on, give its usual -k and --new-key; or, ", err);
}

/* ---- deleting keys ---- */

static void
delete_if_there(const struct node *n, struct queue_batch *b, struct slice key)
{
	struct key_entry ignored;

	if (keys_find(key_table(n), key, &ignored))
		queue_batch_delete(b, key);
}

/* Delete what a group that does not exist has left, except its failed keys. A
 * copy goes before its record, or it would make the job a waiting one. */
static void
delete_leftovers(const struct node *n, const struct job_group *g,
		 struct queue_batch *b)
{
	static const char *const suffixes[] = {KEY_PAUSED, KEY_WARN_AFTER,
					       KEY_SUCCEEDED};
	char key[JOB_KEY_BYTES];

	for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++)
		delete_if_there(
			n, b,
			job_key_join(key, KEY_ATTEMPTS, g->name, suffixes[i]));
	for (const struct job_row *row = job_rows_next_recorded(&g->rows, 0);
	     row != nullptr && b->body.count < BATCH_KEYS;
	     row = job_rows_next_recorded(&g->rows, row->job + 1)) {
		if (row->copy != 0)
			queue_batch_delete(b, job_key_of(key, g->name,
							 GROUP_KEY_RETRY,
							 row->job));
		if (row->record != 0)
			queue_batch_delete(b, job_key_of(key, g->name,
							 GROUP_KEY_RECORD,
							 row->job));
	}
}

static enum rk_code
check_finished(struct job_source *s, struct rk_error *err)
{
	const struct job_group *const g = s->group;
	const struct queue_view *const v = &s->view;
	/* A leader has fallen while it removed or created the group. */
	const bool is_half_made =
		job_table_is_converted(g) && g->selection_index == 0;
	enum job_search found = SEARCH_FOUND;

	if (!job_table_exists(g) || is_half_made)
		return RK_OK;
	if (g->head.next == 0 || g->selection == nullptr) {
		error_set(err, RK_REJECTED,
			  "the group %s may have unfinished jobs, as its state "
			  "is unreadable",
			  g->name);
		return error_hint(err,
				  "--force (over HTTP: force=1) removes it "
				  "all the same");
	}
	if (v->head->range_count == 0 && v->rows->counts[ROW_WAITING] == 0)
		found = queue_view_find_new(v);
	if (s->error.code || v->rows->counts[ROW_UNREAD] > 0 ||
	    (found == SEARCH_LATER && s->has_searched &&
	     budget_portion_is_over(s->portion)))
		return error_set(err, RK_NO_LEADER, "still reading its jobs");
	if (found == SEARCH_NONE)
		return RK_OK;
	error_set(err, RK_REJECTED, "the group %s has unfinished jobs",
		  g->name);
	return error_hint(err, "run its workers; or discard those jobs with "
			       "--force (over HTTP: force=1)");
}

/* The selection goes first. If the leader falls after that, the head still has
 * the group's position. */
enum rk_code
group_setup_remove(struct node *n, struct job_source *s, bool is_forced,
		   struct queue_batch *b, struct rk_error *err)
{
	const struct job_group *const g = s->group;
	char key[JOB_KEY_BYTES];

	if (g->lease_count > 0) {
		error_set(err, RK_REJECTED, "group %s has %zu workers", g->name,
			  g->lease_count);
		return error_hint(err, "stop them first");
	}
	if (!is_forced && check_finished(s, err))
		return err->code;
	delete_if_there(n, b, job_key_join(key, KEY_SELECTIONS, g->name, ""));
	delete_if_there(n, b, job_key_join(key, KEY_POSITIONS, g->name, ""));
	delete_leftovers(n, g, b);
	return RK_OK;
}

static bool
is_listed(const struct queue_change *c, rk_index job, size_t *passed)
{
	while (*passed < c->job_count && c->jobs[*passed] < job)
		++*passed;
	return c->jobs == nullptr ||
	       (*passed < c->job_count && c->jobs[*passed] == job);
}

void
group_setup_drop(const struct job_group *g, struct queue_change *c,
		 struct queue_batch *b)
{
	struct change_result *const done = &c->result;
	char key[JOB_KEY_BYTES];
	size_t passed = 0;

	*done = (struct change_result){.after = c->after};
	while (done->count < QUEUE_CHANGE_JOBS) {
		const struct job_row *const row =
			job_rows_next(&g->rows, done->after + 1, ROW_ANY);

		done->is_complete = row == nullptr || row->job >= c->before ||
				    (c->kinds & 1U << ROW_FAILED) == 0;
		if (done->is_complete)
			return;
		done->after = row->job;
		if (row->failed == 0 || row->failed > c->seen ||
		    !is_listed(c, row->job, &passed))
			continue;
		queue_batch_delete(b, job_key_of(key, g->name, GROUP_KEY_FAILED,
						 row->job));
		done->count++;
	}
}

/* ---- joining ---- */

static void
put_selection(const struct job_group *g, const struct group_wish *wish,
	      struct queue_batch *b)
{
	char key[JOB_KEY_BYTES];

	bytes_append_text(queue_batch_put(b, job_key_join(key, KEY_SELECTIONS,
							  g->name, "")),
			  wish->selection);
}

static enum rk_code
find_start(const struct node *n, rk_index from, rk_index *start,
	   struct rk_error *err)
{
	const rk_index first = history_first(machine_history(n->machine));
	const rk_index end = machine_applied(n->machine) + 1;

	*start = from == 0 ? first : from == GROUP_FROM_NOW ? end : from;
	if (*start < first)
		return error_set(
			err, RK_ABSENT,
			"from=%" PRIu64 ": that entry was forgotten; the "
			"first entry that is kept for workers is %" PRIu64,
			from, first);
	if (*start > end)
		return error_set(err, RK_ABSENT,
				 "from=%" PRIu64 ": the last entry is %" PRIu64,
				 from, end - 1);
	return RK_OK;
}

/* Leave the group, which does not exist, with no keys but those of its kept
 * jobs. That is done if nothing is added to `b`. */
static enum rk_code
prepare(struct node *n, const struct job_group *g,
	const struct group_wish *wish, struct queue_batch *b,
	struct rk_error *err)
{
	struct kept_jobs *const k = wish->kept;
	const bool are_too_many = k->are_too_many && wish->from == 0;

	if (wish->from != 0 || are_too_many ||
	    !kept_jobs_can_resume(k, g, wish->selection)) {
		delete_leftovers(n, g, b);
		if (b->body.count > 0 || wish->from != 0)
			return RK_OK;
		kept_jobs_begin(k, wish->selection);
	}
	if (are_too_many) {
		error_set(err, RK_FAILED,
			  "the group %s cannot get the jobs that --keep has "
			  "kept, as jobs would have more than %u keys",
			  g->name, LIMIT_JOB_KEYS);
		return error_hint(err, "leave them out with --from");
	}
	if (kept_jobs_add(k, n, g, b, err) || k->are_too_many)
		return error_set(err, RK_NO_LEADER, "still reading kept jobs");
	return RK_OK;
}

/* The head goes first: a group that has only a selection begins at the oldest
 * entry. */
static enum rk_code
create(struct node *n, const struct job_group *g, struct group_wish *wish,
       struct queue_batch *b, struct rk_error *err)
{
	struct queue_head head = {};

	if (find_start(n, wish->from, &head.next, err) ||
	    prepare(n, g, wish, b, err))
		return err->code;
	if (b->body.count > 0)
		return RK_OK;
	kept_jobs_close(wish->kept);
	head.known = head.next;
	queue_batch_put_head(b, g->name, &head);
	put_selection(g, wish, b);
	wish->has_created = true;
	return RK_OK;
}

/* The limit of --warn-after counts only if it is newer than the selection. So
 * write it again, if it counts now. */
static enum rk_code
keep_limit(struct node *n, const struct job_group *g, struct queue_batch *b,
	   struct rk_error *err)
{
	char text[JOB_KEY_BYTES];
	const struct slice key =
		job_key_join(text, KEY_ATTEMPTS, g->name, KEY_WARN_AFTER);
	struct key_entry entry;

	if (!keys_find(key_table(n), key, &entry) ||
	    entry.index < g->selection_index)
		return RK_OK;
	return cursor_read_data(n, entry.at, queue_batch_put(b, key), err);
}

static bool
is_busy(const struct job_group *g)
{
	for (size_t i = 0; i < g->head.range_count; i++) {
		for (size_t j = 0; j < g->lease_count; j++) {
			if (g->leases[j].index == g->head.ranges[i].worker)
				return true;
		}
	}
	return false;
}

/* The ranges of the old keys are dropped, and nothing is known of the new keys'
 * entries before `next`. A selection that was unreadable is taken to have been
 * the same. The head goes first: its ranges must begin with jobs. */
static enum rk_code
change_keys(struct node *n, const struct job_group *g, struct group_wish *wish,
	    struct queue_batch *b, struct rk_error *err)
{
	struct queue_head head = g->head;

	if (is_busy(g)) {
		error_set(
			err, RK_USAGE,
			"the group %s cannot change its keys while it has busy "
			"workers",
			g->name);
		return error_hint(err, "pause the group, or stop them");
	}
	head.known = head.next;
	if (g->selection != nullptr)
		head.range_count = 0;
	if (!head.is_old) /* Its conversion follows the selection. */
		queue_batch_put_head(b, g->name, &head);
	put_selection(g, wish, b);
	wish->has_changed_keys = true;
	return keep_limit(n, g, b, err);
}

enum rk_code
group_setup_join(struct node *n, const struct job_group *g,
		 struct group_wish *wish, struct queue_batch *b,
		 struct rk_error *err)
{
	const struct selection *const s = g->selection;
	char pattern[JOB_KEY_BYTES], present[sizeof wish->selection] = "";

	if (!job_table_exists(g))
		return create(n, g, wish, b, err);
	if (check_head(g, err))
		return err->code;
	/* The group may have worked on other keys before. */
	if (g->selection_index == 0) {
		put_selection(g, wish, b);
		wish->has_changed_keys = true;
		return RK_OK;
	}
	if (s != nullptr) {
		job_key_join(pattern, "", s->keys.text,
			     s->keys.is_prefix ? "*" : "");
		selection_text_format(present, sizeof present,
				      s->has_unkeyed ? nullptr : pattern);
	}
	if (strcmp(present, wish->selection) == 0) {
		/* Otherwise two workers could take turns for ever. */
		wish->new_key = false;
		return RK_OK;
	}
	if (wish->new_key)
		return change_keys(n, g, wish, b, err);
	if (group_setup_check(g, err))
		return err->code;
	error_set(err, RK_USAGE, "the group %s works on %s, not on %s", g->name,
		  present, wish->selection);
	return error_hint(err,
			  "use another group, which also runs finished "
			  "jobs; or --new-key, which skips the queued jobs "
			  "of both keys");
}
