/* resume_file.h - the file of raft-append --resume, and its lock.
 *
 * It is a small text file. resume.h says what the numbers after `input`
 * prevent; each of them is left out if its number is 0.
 *
 *   raft-append resume 1
 *   session ID
 *   cluster ID          or - while it is not known
 *   acknowledged N
 *   input N HASH        of the first N entries; it detects a different input,
 *                       whose entries would be skipped
 *   before N
 *   fragment INDEX
 *   pending N
 *   replaced N
 *   sent N
 *   key KEY             of -k, or one of the two marks below; a file of 0.11.0
 *                       or older lacks it, and gets that of the next run
 *
 * One run at a time uses a file: a slower one would overwrite what a faster one
 * has saved. The lock is that of fcntl(2), on the open file itself. To replace
 * the file, a run locks FILE.new and renames it, so the name is never without
 * its lock. */

#ifndef APPEND_RESUME_FILE_H
#define APPEND_RESUME_FILE_H

#include "raftkit_keys.h"
#include "shared/cmd.h"

#define RESUME_FILE_BYTES 1024

/* In place of a key, which has no `*`: for runs without -k; and with -K, whose
 * separator follows. */
#define RESUME_NO_KEY     "*"
#define RESUME_SPLIT_KEYS "*K"

struct resume_file {
	const char *path; /* Null: the run has no file. */
	char session[65];
	char cluster[65];      /* Empty: not known yet. */
	uint64_t acknowledged; /* Entries 1 to this are committed. */
	uint64_t hash;         /* Of these entries; 0: not known. */
	uint64_t before;
	rk_index fragment;
	uint64_t pending;
	uint64_t replaced;
	uint64_t sent;
	char key[RK_KEY_BYTES + 1]; /* Empty: not known. */

	const struct cmd *cmd;
	int fd; /* It holds the lock. */
	bool has_waited;
	char saved[RESUME_FILE_BYTES]; /* What the file says now. */
};

/* Lock and read the file at f->path; if there is none, create it from `f`.
 * While another run has the lock, say so and wait. RK_CORRUPT if --resume did
 * not write the file. */
[[nodiscard]] enum rk_code resume_file_open(const struct cmd *c,
					    struct resume_file *f,
					    struct rk_error *err);

/* Replace the file durably, unless `f` is unchanged. */
[[nodiscard]] enum rk_code resume_file_save(struct resume_file *f,
					    struct rk_error *err);

void resume_file_close(struct resume_file *f);

#endif /* APPEND_RESUME_FILE_H */
