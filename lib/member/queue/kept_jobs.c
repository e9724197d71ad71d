/* kept_jobs.c - give a new group the jobs of which `keep` has left only copies.
 */

#include "member/queue/kept_jobs.h"

#include "base/error.h"
#include "base/mem.h"
#include "entry/older_copy.h"
#include "member/queue/job_key.h"

/* A batch is sent when it has so many entries, or bytes. */
#define BATCH_ENTRIES 2048
#define BATCH_BYTES   (4U << 20)

void
kept_jobs_close(struct kept_jobs *k)
{
	mem_free(k->selection);
	kept_copies_close(&k->copies);
	*k = (struct kept_jobs){};
}

bool
kept_jobs_can_resume(const struct kept_jobs *k, const struct job_group *g,
		     const char *selection)
{
	return k->selection != nullptr &&
	       strcmp(k->selection, selection) == 0 &&
	       g->rows.counts[ROW_WAITING] == k->count;
}

void
kept_jobs_begin(struct kept_jobs *k, const char *selection)
{
	kept_jobs_close(k);
	k->selection = mem_strdup(selection);
}

static bool
is_job(void *selection, const struct line *original)
{
	return selection_has(selection, original, original->repeat != 0);
}

/* The list also has the copies of entries that are still in place, as those may
 * be forgotten before the group exists. */
static enum rk_code
search(struct kept_jobs *k, struct node *n, const char *group,
       struct portion portion, struct rk_error *err)
{
	const rk_index first = history_first(machine_history(n->machine));
	struct selection s;
	const bool is_valid = selection_read(&s, group, k->selection);
	const struct kept_wish wish = {.copies = {.from = 1,
						  .to = LIMIT_NUMBER,
						  .times = SUMS_ANY_TIME,
						  .user = &s},
				       .keys = s.has_unkeyed ? nullptr
							     : &s.keys,
				       .most = UINT64_MAX,
				       .wants = is_job};
	size_t bytes = 0;

	while (is_valid && first > 1 &&
	       !kept_copies_are_found(&k->copies, first)) {
		if (bytes > 0 && budget_portion_is_over(portion))
			return error_set(err, RK_REJECTED,
					 "still searching for kept jobs");
		if (kept_copies_search(&k->copies, n, first, &wish, &bytes,
				       err))
			return err->code;
	}
	return RK_OK;
}

/* Add the job of this copy, unless that has been erased since the search. */
static void
add_job(struct kept_jobs *k, const char *group, const struct line *copy,
	struct queue_batch *b)
{
	struct queue_record record = {.state = RECORD_WAITING,
				      .end = END_RETURNED};
	char key[JOB_KEY_BYTES], own_key[LIMIT_KEY_BYTES + 1] = "";
	struct bytes data = {};
	struct line job;

	if (copy->type == RK_ENTRY_DATA)
		line_decode_data(copy, &data);
	if (older_copy_decode(copy, (struct slice){data.data, data.len},
			      &job)) {
		if (job.key.len != 0)
			line_key(&job, own_key);
		record.key = slice_of(own_key);
		record.time_ms = job.time_ms;
		bytes_append(queue_batch_put(b, job_key_of(key, group,
							   GROUP_KEY_RETRY,
							   job.index)),
			     data.data + job.len, data.len - job.len);
		queue_record_format(
			&record, queue_batch_put(b, job_key_of(key, group,
							       GROUP_KEY_RECORD,
							       job.index)));
		k->count++;
	}
	bytes_close(&data);
}

enum rk_code
kept_jobs_add(struct kept_jobs *k, struct node *n, const struct job_group *g,
	      struct queue_batch *b, struct rk_error *err)
{
	const struct portion portion = budget_portion(&n->budget);
	struct entry_reader reader = {.node = n};
	enum rk_code rc = search(k, n, g->name, portion, err);
	struct key_entry copy;
	struct line line;

	while (!rc && b->body.count < BATCH_ENTRIES &&
	       b->body.decoded.len < BATCH_BYTES &&
	       (b->body.count == 0 || !budget_portion_is_over(portion)) &&
	       kept_copies_peek(&k->copies, k->last + 1, &copy)) {
		k->are_too_many = job_table_is_full(n);
		if (k->are_too_many)
			break;
		rc = entry_reader_scan(&reader, copy.at, &line, err);
		if (rc)
			break;
		add_job(k, g->name, &line, b);
		k->last = copy.index;
	}
	entry_reader_close(&reader);
	return b->body.count > 0 ? RK_OK : rc;
}
