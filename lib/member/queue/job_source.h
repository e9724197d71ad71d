/* job_source.h - a group's view, with its jobs from the history.
 *
 * The data of a job are those of its copy if it has one, or else those of its
 * entry. A failed job has them under its failed key. Nothing here checks a
 * client's rights: ask rights_allow_job() before a reply gets such data. */

#ifndef MEMBER_QUEUE_JOB_SOURCE_H
#define MEMBER_QUEUE_JOB_SOURCE_H

#include "member/queue/entry_reader.h"
#include "member/queue/job_table.h"

/* The group has no job among the entries [from, to). Zero it when the selection
 * changes. */
struct job_gap {
	rk_index from, to;
};

/* It is valid within a pass, and must not be moved. */
struct job_source {
	struct queue_view view;
	/* The first failure to read; SEARCH_LATER without one means that the
	 * portion is over. */
	struct rk_error error;
	/* The rest is private. */
	struct node *node;
	const struct job_group *group;
	struct job_gap *gap, own_gap;
	struct portion portion;
	bool has_searched;
	struct job_entry expected;
	struct entry_reader entries, keys, records;
	rk_index judged; /* The last entry that was tested, and the result. */
	bool has_its_key;
	struct bytes record_text;
};

/* Call job_table_read() first. Searches to the end of the log update `gap`,
 * which may be null. */
void job_source_open(struct job_source *s, struct node *n,
		     const struct job_group *g, struct job_gap *gap);
void job_source_close(struct job_source *s);

/* Let searches end with a job that is not applied yet. The entries between the
 * applied ones and `job` are no jobs. */
void job_source_expect(struct job_source *s, struct job_entry job);

/* The following return false if there is no such thing, or `s->error` is set.
 * Their results are valid until the next call of the same function. */

/* Read the job's record, and the time at which that was written. */
bool job_source_record(struct job_source *s, rk_index job,
		       struct queue_record *r, uint64_t *written_ms);

/* Get the line that has the job's data; see `find_data` in struct queue_log. It
 * is of the type RK_ENTRY_GONE if they count as erased. Any other call of this
 * file invalidates it. */
bool job_source_data(struct job_source *s, rk_index job, bool is_failed,
		     struct line *line);

/* The key and the time of a job's entry; "" and 0 if they are not known. */
struct job_beginning {
	char key[LIMIT_KEY_BYTES + 1];
	uint64_t time_ms;
};
void job_source_origin(struct job_source *s, rk_index job,
		       struct job_beginning *o);

/* Append a job's line for a worker: its entry; or if that is forgotten or has
 * other data than its copy, a line with term 0 and without an author. False
 * also if the data are erased. */
bool job_source_put_line(struct job_source *s, rk_index job, struct bytes *out);

#endif /* MEMBER_QUEUE_JOB_SOURCE_H */
