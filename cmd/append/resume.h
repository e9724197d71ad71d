/* resume.h - the session of raft-append: which entries are in the log.
 *
 * Entry N of the input has the number N in a session, and the cluster applies
 * each number once. So a run may send again whatever is not acknowledged.
 *
 * The rule for a last line without a newline, from a file or a pipe: it is
 * appended as it is. If it is longer in a later run, it was a fragment, and has
 * used up its number. That run appends the whole line again, and all later
 * ones, in a new session: the successor.
 *
 * What the file of --resume keeps for this, and what each state prevents:
 *
 *   fragment  The index of the last acknowledged entry, if it had no newline.
 *             Otherwise the longer line would be refused as a different input.
 *   pending   The hash of the input up to such a line, saved before the line is
 *             sent. Otherwise, after a lost reply, nobody could tell what has
 *             taken the number, and the longer line would be refused for ever.
 *   sent      The last whole entry that was sent, but not acknowledged. No
 *             fragment of these is sent: a successor might repeat them.
 *   before    The entries before the successor's number 1. A session that has
 *             expired gets a successor, too, or it would refuse all entries.
 *   replaced  The index of the fragment that began the successor, as a part of
 *             its name. Otherwise two fragments of one line would share it.
 *
 * Three rare histories stay wrong. In each, one run has a shorter input than
 * another:
 *
 *   - A run is interrupted, its entries are forgotten or erased, and the next
 *     input ends within a line. Those entries may be appended twice, or the
 *     rest of the input may be refused.
 *   - A run with --if sends a fragment in one request with the lines before it,
 *     and gets no answer. A later run may refuse the whole line, or the lines
 *     after it.
 *   - A request is held up, and arrives after a later run with a shorter input.
 *     Lines may be appended twice, or the rest of the input may be refused.
 *
 * tests/search/model/resume.c tries every short history of runs. */

#ifndef APPEND_RESUME_H
#define APPEND_RESUME_H

#include "append/input.h"
#include "append/resume_file.h"
#include "raftkit_keys.h"

struct resume {
	const struct cmd *cmd;
	const struct input *input;
	struct resume_file file; /* Without --resume, it is only in memory. */
	bool is_own;             /* The session's name was made by this run. */
	char successor[17];      /* The name of the successor that is in use. */
	/* Entries that this run has read and that are in the log. */
	uint64_t seen;
	uint64_t seen_hash; /* The hash of the entries `seen`. */
	/* This run has added the session's last entry, so the next number is
	 * free. */
	bool is_at_end;
	bool is_cut; /* The last entry of the input is left for a later run. */
	bool adopts_key; /* The file had no key when this run began. */
};

/* Begin a session, or continue the one in the file at r->file.path, once no
 * other run uses that. `session` may be null. Exits if the file has another
 * session. */
void resume_open(const struct cmd *c, const char *session, struct resume *r);

/* Record the key of this run in the file of --resume, if there is one. Exits if
 * earlier runs have appended entries under another key. */
void resume_check_key(struct resume *r, const struct rk_keyed *keyed);

/* Watch the input. If it pauses before all entries that are in the log have
 * been read again, print a warning: it may be a different input. A last line
 * without a newline gets a request of its own, unless the entries have a
 * condition, which the first request might make false. */
void resume_watch(struct resume *r, struct input *input, bool has_condition);

/* Set `*skip` to the number of the next `*count` entries that are in the log
 * already. With --resume, `*count` is reduced by an entry that is still being
 * written to a file: a later run takes the whole one. RK_REJECTED if other
 * entries were appended under these numbers. */
[[nodiscard]] enum rk_code resume_skip(struct resume *r,
				       const struct rk_data *entries,
				       size_t *count, size_t *skip,
				       struct rk_error *err);

/* The input has ended. RK_REJECTED if it had some entries, but fewer than are
 * in the log, or if its last entry was not complete. */
[[nodiscard]] enum rk_code resume_end(struct resume *r, struct rk_error *err);

/* Append the next entries: set the batch's session and sequence numbers, then
 * call rk_client_append_keyed(), or rk_client_append_whole() if the input is
 * read as a whole, or rk_client_append_later() unless `later` is null. Call
 * resume_save() afterwards, whatever the result. */
[[nodiscard]] enum rk_code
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

/* The last entry of the input that the client's cluster has of this session;
 * false if that is not known. */
bool resume_ask(struct resume *r, struct rk_client *client, uint64_t *last);

/* Set the hint to `lead`, and the command that has the next run begin after the
 * entry `last`, in a new session. */
void resume_advise(const struct resume *r, const char *lead, uint64_t last,
		   struct rk_error *err);

/* Save the file of --resume, if there is one. RK_UNKNOWN if that fails, because
 * the entries are in the log nevertheless. */
[[nodiscard]] enum rk_code resume_save(struct resume *r, struct rk_error *err);

#endif /* APPEND_RESUME_H */
