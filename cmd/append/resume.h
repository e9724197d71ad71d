/* resume.h - the session of raft-append: which entries are in the log, and
 * the file in which --resume keeps that. */

#ifndef APPEND_RESUME_H
#define APPEND_RESUME_H

#include "append/input.h"
#include "raftkit_keys.h"

struct resume {
	const struct cmd *cmd;
	const char *path; /* The file of --resume; NULL: none. */
	char session[65];
	bool is_own; /* The session's name was made by this run. */
	/* Entries of the input before the session's number 1. */
	uint64_t before;
	/* The last acknowledged entry came from a pipe without its separator,
	 * and has this index; 0: no such entry. */
	rk_index fragment;
	/* The hash with such an entry that is being sent, in short; or 0. */
	uint64_t pending;
	/* One of these two, for the last entry that was completed; or 0. */
	uint64_t replaced;
	uint64_t sent; /* The last whole entry with an unknown outcome; or 0. */
	char successor[17]; /* With a file and `before`: the session in use. */
	char cluster[65];   /* Empty: not known yet. */
	uint64_t acknowledged; /* Entries 1 to this are committed. */
	uint64_t hash; /* Hash of the `acknowledged` entries; 0: not known. */
	/* Entries that this run has read and that are in the log. */
	uint64_t seen;
	uint64_t seen_hash; /* The hash of the entries `seen`. */
	const struct input *input;
	/* This run has added the session's last entry. */
	bool is_at_end;
	bool is_cut; /* The last entry of the input is not complete yet. */
};

/* Begin a session, or continue the one in the file at r->path. `session` may be
 * NULL. Exits if the file has another session. */
void resume_open(const struct cmd *c, const char *session, struct resume *r);

/* Read the file at r->path. RK_ABSENT if there is none, RK_CORRUPT if --resume
 * did not write it. */
RK_CHECKED enum rk_code resume_read(struct resume *r, struct rk_error *err);

/* Watch the input. If it pauses before all entries that are in the log have
 * been read again, print a warning: it may be a different input. */
void resume_watch(struct resume *r, struct input *input);

/* Set `*skip` to the number of the next `*count` entries that are in the log
 * already. With --resume, `*count` is reduced by an entry that has no separator
 * yet: it may be half written, and a later run takes the whole one. RK_REJECTED
 * if other entries were appended under these numbers. */
RK_CHECKED enum rk_code resume_skip(struct resume *r,
				    const struct rk_data *entries,
				    size_t *count, size_t *skip,
				    struct rk_error *err);

/* The input has ended. RK_REJECTED if it had some entries, but fewer than are
 * in the log, or if its last entry was not complete. */
RK_CHECKED enum rk_code resume_end(struct resume *r, struct rk_error *err);

/* Append the next entries: set the batch's session and sequence numbers, then
 * call rk_client_append_keyed(), or rk_client_append_whole() if the input is
 * read as a whole, or rk_client_append_later() unless `later` is NULL. */
RK_CHECKED enum rk_code
resume_append(struct resume *r, struct rk_client *client,
	      struct rk_batch *batch, const struct rk_keyed *keyed,
	      const struct rk_later *later, struct rk_appended *done,
	      rk_index *there, struct rk_error *err);

/* Write `3 entries are in the log`. */
void resume_summary(const struct resume *r, char *to, size_t size);

/* Set the hint to the command that repeats an append with an unknown outcome.
 */
void resume_explain(const struct resume *r, bool are_arguments,
		    struct rk_error *err);

/* Replace the file of --resume, if there is one: a new file is written, synced
 * and renamed. RK_UNKNOWN if that fails, because the entries are in the log
 * nevertheless. */
RK_CHECKED enum rk_code resume_save(const struct resume *r,
				    struct rk_error *err);

#endif /* APPEND_RESUME_H */
