/* jobs.h - list and check the records of jobs, and remove one. */

#ifndef ONCE_JOBS_H
#define ONCE_JOBS_H

#include "once/store.h"
#include "records/run_due.h"
#include "shared/cmd.h"

/* Write for example `host1 ran it at 03:00, status 1`. `is_locked`: a host
 * holds the job's lock. */
#define JOBS_TEXT_BYTES 160
void jobs_describe(const struct run_record *r, bool is_locked,
		   char text[JOBS_TEXT_BYTES]);

/* Print the record's message on standard error, unless -q was given. */
void jobs_note_message(const struct cmd *c, const struct run_record *r);

/* The call's run has ended. Say until when the same call will do nothing. */
void jobs_note_next(const struct cmd *c, const struct run_record *r,
		    const struct run_call *call);

/* For the mail: `r` has a run that was lost; runs were missed; or `r` has a
 * `due` that was just corrected. */
void jobs_warn_lost(const struct cmd *c, const char *name,
		    const struct run_record *r);
void jobs_warn_missed(const struct cmd *c, const char *name, uint64_t first_ms,
		      uint64_t last_ms);
void jobs_warn_corrected(const struct cmd *c, const char *name,
			 const struct run_record *r);

/* Refuse a call that is not due, and comes after the grace of its slot. It is
 * from a person, or from a cron that has another time zone. `option` runs the
 * job by hand. Returns the exit status. */
int jobs_refuse_late(const struct cmd *c, const char *name, uint64_t slot_ms,
		     const char *option);

/* Exits if `name` cannot be that of a job. */
void jobs_check_name(const struct cmd *c, const char *name);

/* Read the jobs of the crontab `name`. The caller frees the rows in any case.
 */
[[nodiscard]] enum rk_code jobs_of_crontab(struct store *s, const char *name,
					   struct store_jobs *jobs,
					   struct rk_error *err);

/* --list, --check and --remove; each returns the exit status. `within_ms` is
 * the longest time since a success; 0: use the job's own schedule. */
int jobs_list(struct cmd *c);
int jobs_check(struct cmd *c, const char *name, uint64_t within_ms);
int jobs_remove(const struct cmd *c, const char *name);

#endif /* ONCE_JOBS_H */
