/* This program joins the group `greeters`, and prints a greeting for
 * each entry with the key `names`. It reports an empty entry as a failed
 * job. It exits when no jobs are left, with status 1 if one has
 * failed. */

#include <raftkit_worker.h>
#include <stdio.h>

int
main(void)
{
	struct rk_worker_options options = {.key = "names", .drain = true};
	struct rk_client *c = NULL;
	struct rk_worker *w = NULL;
	const struct rk_job *job;
	struct rk_error err;
	enum rk_code rc = rk_client_open_env(&c, &err);
	int status;

	if (!rc)
		rc = rk_worker_open(c, "greeters", &options, &w, &err);
	while (!rc && !rk_worker_is_drained(w)) {
		rc = rk_worker_next(c, w, 1000, &job, &err);
		if (job == NULL)
			continue;
		printf("hello, %.*s\n", (int)job->len, (const char *)job->data);
		if (job->len > 0 ? rk_worker_done(c, w, &err)
		                 : rk_worker_failed(c, w, RK_JOB_STATUS, 1,
		                                    "no name", &err))
			fprintf(stderr, "%s\n", err.text);
	}
	if (rc)
		fprintf(stderr, "%s\n", err.text);
	status = rc ? (int)rc : rk_worker_has_new_failures(w);
	if (rk_worker_close(c, w, &err))
		fprintf(stderr, "%s\n", err.text);
	rk_client_close(c);
	return status;
}
