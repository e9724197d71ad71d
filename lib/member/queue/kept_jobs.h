/* kept_jobs.h - give a new group the jobs of which `keep` has left only copies.
 *
 * Each becomes a waiting job that has never failed, so they run first, and in
 * their order. They are written before the group exists. Until it does, they
 * are like the keys that a removal has left: another leader deletes them, and
 * begins again. */

#ifndef MEMBER_QUEUE_KEPT_JOBS_H
#define MEMBER_QUEUE_KEPT_JOBS_H

#include "member/keep/kept_copies.h"
#include "member/queue/queue_batch.h"

/* A zeroed structure has not begun. */
struct kept_jobs {
	char *selection; /* records/selection_text.h */
	struct kept_copies copies;
	rk_index last; /* The jobs up to this one were given to batches. */
	size_t count;
	bool are_too_many; /* Their keys have reached LIMIT_JOB_KEYS. */
};

void kept_jobs_close(struct kept_jobs *k);

/* Whether `k` has begun for this selection, and `g` has all that it has written
 * and no other waiting job. */
bool kept_jobs_can_resume(const struct kept_jobs *k, const struct job_group *g,
			  const char *selection);

/* Begin again. `g` must have neither records nor copies. */
void kept_jobs_begin(struct kept_jobs *k, const char *selection);

/* Add the next jobs to `b`; none: there are no more, or they `are_too_many`.
 * RK_REJECTED: the portion is over. After any error, call it again. */
[[nodiscard]] enum rk_code kept_jobs_add(struct kept_jobs *k, struct node *n,
					 const struct job_group *g,
					 struct queue_batch *b,
					 struct rk_error *err);

#endif /* MEMBER_QUEUE_KEPT_JOBS_H */
