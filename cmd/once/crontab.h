/* crontab.h - read a crontab in which raft-once is the shell of some lines.
 *
 * Variables and lines are read as Debian's cron reads them. A line is shared if
 * raft-once is its SHELL. The shared lines with one user and command are one
 * job.
 */

#ifndef ONCE_CRONTAB_H
#define ONCE_CRONTAB_H

#include <sys/types.h>

#include "base/path.h"
#include "once/line.h"
#include "once/slot.h"
#include "raftkit_keys.h"
#include "shared/capture.h"

/* The variable that names the file. Without it, the lines have no users. */
#define CRONTAB_VARIABLE "RAFT_CRONTAB"

/* cron itself takes 10,000 lines of about 1,000 bytes. */
#define CRONTAB_BYTES_MOST (16 << 20)

enum line_kind {
	LINE_LOCAL,  /* It is not shared, so it runs on every host. */
	LINE_REBOOT, /* It is shared, but has @reboot. */
	LINE_DUTY,   /* raft-once --crontab NAME */
	LINE_JOB,
};

struct crontab_line {
	unsigned number;
	enum line_kind kind;
	const char
		*times; /* The fields of the schedule, as they are written. */
	struct schedule schedule;
	bool has_schedule; /* They are valid, and not @reboot. */
	const char *user;
	const char *text;  /* All that follows the user. */
	char *command;     /* From line_command(). */
	const char *shell; /* The last SHELL above it that is not raft-once. */
	size_t variable_count; /* How many of the variables are above it. */
	char *name;            /* Of its job: CRONTAB/USER/NAME; or null. */
	bool is_faulty;        /* Its calls are refused. */
};

struct crontab_variable {
	unsigned number;
	const char *name, *value;
};

struct crontab_job {
	const char *name;
	/* Its first sound line, or else its first one. */
	const struct crontab_line *line;
	/* Of its sound lines. It has no schedules if all lines are faulty. */
	struct timetable timetable;
};

/* How far a fault reaches. */
enum fault_reach {
	FAULT_REMARK, /* It is for --explain, and refuses no call. */
	FAULT_LINE,   /* The other jobs go on. */
	FAULT_FILE,   /* No job runs. */
};

struct crontab_fault {
	enum fault_reach reach;
	unsigned number; /* Of the line; 0: none. */
	char *text;      /* It names the line. */
};

struct crontab {
	const char *source; /* The file's name, for messages. */
	bool has_users;     /* Each line names its user. */
	uid_t writer;       /* For source_is_trusted(). */
	char *text;
	struct crontab_line *lines;
	struct crontab_variable *variables;
	struct crontab_job *jobs; /* Sorted by name. */
	struct crontab_fault *faults;
	size_t line_count, variable_count, job_count, fault_count;
	size_t line_cap, variable_cap, fault_cap;
	struct schedule *schedules; /* Those of the jobs. */

	/* The line with --crontab, or null; and what it says. */
	const struct crontab_line *duty;
	char name[LINE_WORD_BYTES + 1];
	char zone[LINE_WORD_BYTES + 1]; /* "": that of the host. */
	uint64_t grace_ms;
	struct capture_wish wish;
};

/* Parse and take a text from source_load(). `user` is the owner of a crontab
 * without users, and otherwise null; it and `source` must outlast `t`. */
void crontab_parse(struct crontab *t, const char *source, const char *user,
		   char *text, size_t len);
void crontab_close(struct crontab *t);

/* Whether `command` is that of a line with --crontab. */
bool crontab_is_duty_command(const char *command);

/* Whether `shell`, which may be null, is the path of raft-once. */
bool crontab_is_our_shell(const char *shell);

/* The value of a variable for a line; or null. */
const char *crontab_variable(const struct crontab *t,
			     const struct crontab_line *line, const char *name);

/* The shared line for which cron has called `raft-once -c command` at `now_ms`;
 * or null. */
const struct crontab_line *crontab_find_line(const struct crontab *t,
					     const char *user,
					     const char *command,
					     uint64_t now_ms);

/* Null: there is no such job. */
const struct crontab_job *crontab_find_job(const struct crontab *t,
					   const char *name);

/* The job's name and where its line is, for a mail. */
struct path crontab_label(const struct crontab *t,
			  const struct crontab_line *line);

/* The first fault that refuses the calls of this line; or null. */
const struct crontab_fault *crontab_refusal(const struct crontab *t,
					    const struct crontab_line *line);

#endif /* ONCE_CRONTAB_H */
