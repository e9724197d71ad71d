/* raft-ship.c - append the new lines of a log file and of its rotated files.
 *
 * A pass lists the files (ship/fileset.h), finds out where each one continues
 * (ship/match.h), and sends the rest of each (ship/send.h). */

#include <errno.h>
#include <libgen.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hash.h"
#include "shared/progress.h"
#include "ship/match.h"
#include "ship/migrate.h"
#include "ship/send.h"

/* A rotation may disturb a pass, or leave a file unreadable for a moment. */
#define TRIES       10
#define TRY_WAIT_MS 20

/* A follower polls, which also works for NFS and for links that are turned. */
#define GLANCE_MS    200
#define GLANCE_FILES 4
#define PASS_MS      5000 /* Even if a glance shows no change. */
#define RETRY_MS     1000

enum { OPTION_STATE = 0x2000 };

static const struct cmd_option options[] = {
	{'f', "follow", NULL, "keep running, and append lines as they come"},
	{'k', "entry-key", "KEY", "the key of all entries"},
	{OPTION_STATE, "state", "DIR", "record there what was appended"},
	{'t', "request-timeout", "DUR",
	 "time limit for each request; 0: none (10s)"},
	{0, NULL, NULL, NULL},
};

static const struct cmd_spec spec = {
	.name = "raft-ship",
	.usual = "follow entry-key state endpoints request-timeout quiet",
	.groups = CMD_CLIENT,
	.options = options,
	.was_script = true,
	.args = "FILE",
	.usage = "Usage: raft-ship [-f] [-k KEY] [OPTION]... --state=DIR FILE\n"
		 "Append the new lines of FILE and of its rotated files, each "
		 "once and in order.\n"
		 "For a log with dated names, FILE is a pattern in quotes.\n",
	.examples = "  raft-ship -k syslog/web1 --state=/var/lib/raft-ship "
		    "/var/log/syslog\n"
		    "  raft-ship -f -k app --state=state 'app-*.log'\n",
};

struct ship {
	struct cmd cmd;
	const char *key; /* "": none. */
	const char *base;
	bool follows;
	struct path log; /* FILE, absolute and with its links. */
	struct state state;
	struct sender sender;
};

/* ---- a pass ---- */

static bool
has_work(const struct position *p)
{
	return p->file != NULL && p->phase < PHASE_FINISHED;
}

static enum rk_code
send_files(struct ship *s, struct rk_error *err)
{
	struct position *positions = s->state.positions;
	size_t newest = 0, i;

	s->sender.total_bytes = s->sender.done_bytes;
	for (i = 0; i < s->state.count; i++) {
		const struct position *p = &positions[i];

		if (p->phase != PHASE_SKIPPED && p->head_len > 0)
			newest = i;
		if (has_work(p) && logfile_length(p->file) > p->offset)
			s->sender.total_bytes +=
				(uint64_t)(p->file->length - p->offset);
	}
	/* A last line without a newline is complete once the writer has turned
	 * to a newer file. */
	for (i = 0; i < s->state.count; i++) {
		if (has_work(&positions[i]) &&
		    send_file(&s->sender, &positions[i], i < newest, err))
			return err->code;
	}
	return RK_OK;
}

static enum rk_code
try_pass(struct ship *s, struct fileset *l, bool is_strict,
	 struct rk_error *err)
{
	struct state *state = &s->state;
	bool waits;

	if (fileset_make(l, s->log.text, state, 0, err))
		return err->code;
	if (fileset_digest(l, NAMING_LEARNED, true) == state->digest)
		return RK_OK;
	if (match_files(state, s->log.text, is_strict, l, &waits, err))
		return err->code;
	if (state->saved == 0) {
		if (state_save(state, err))
			return err->code;
		migrate_clean(state);
	}
	if (send_files(s, err))
		return err->code;
	if (!waits)
		state->digest = fileset_digest(l, NAMING_LEARNED, true);
	return RK_OK;
}

static enum rk_code
send_all(struct ship *s, struct rk_error *err)
{
	int tries = 0;

	s->sender.done_bytes = s->sender.total_bytes = 0;
	if (send_pending(&s->sender, err))
		return err->code;
	snprintf(s->state.key, sizeof s->state.key, "%s", s->key);
	for (;;) {
		const uint64_t before = s->sender.done_bytes;
		struct fileset l;
		const enum rk_code rc = try_pass(s, &l, tries < TRIES / 2, err);

		fileset_close(&l);
		tries = s->sender.done_bytes > before ? 0 : tries + 1;
		if (!rc || s->state.pending_len > 0 || tries == TRIES)
			return rc;
		cmd_nap(TRY_WAIT_MS);
	}
}

/* Ship what is there now. `*has_missed`: lines were reported as missing. */
static enum rk_code
pass(struct ship *s, bool *has_missed, struct rk_error *err)
{
	const enum rk_code rc = send_all(s, err);
	char *rest = s->state.missed;
	struct rk_error other;

	if (rc) {
		/* Without this, the next run would only send more again. */
		if (s->state.saved != 0)
			(void)!state_save(&s->state, &other);
		return rc;
	}
	*has_missed = rest[0] != '\0';
	while (rest != NULL && rest[0] != '\0') {
		cmd_error(&other, RK_ABSENT, NULL, "%s", strsep(&rest, "\n"));
		cmd_fail(&s->cmd, &other);
	}
	s->state.missed[0] = '\0';
	return state_save(&s->state, err);
}

/* ---- once, or for ever ---- */

static int
give_up(const struct ship *s, const struct rk_error *err)
{
	cmd_fail(&s->cmd, err);
	if (err->code == RK_DENIED)
		cmd_warn(&s->cmd,
			 "%s is not shipped; if the cluster was restored from "
			 "a backup, give its new id with --cluster-id; see "
			 "raft-ship(1)",
			 s->log.text);
	return (int)err->code;
}

static void
note_absence(const struct ship *s)
{
	size_t i;

	for (i = 0; i < s->state.count; i++) {
		if (s->state.positions[i].absence == 0 &&
		    s->state.positions[i].phase != PHASE_SKIPPED)
			return;
	}
	cmd_note(&s->cmd, "%s does not exist yet", s->log.text);
}

static int
run_once(struct ship *s)
{
	bool has_missed = false;
	struct rk_error err;

	if (pass(s, &has_missed, &err))
		return give_up(s, &err);
	note_absence(s);
	return has_missed ? RK_ABSENT : RK_OK;
}

static uint64_t
hash_stamp(const char *path)
{
	struct file f;

	if (logfile_init(&f, path, NAMING_OTHER))
		logfile_close(&f);
	return hash_bytes(&f.stamp, sizeof f.stamp);
}

/* A hash of the places where new lines usually appear. Unlike a listing, it is
 * cheap beside thousands of files. */
static uint64_t
glance(const struct ship *s)
{
	const struct state *state = &s->state;
	struct path dir = s->log;
	uint64_t hash = hash_stamp(s->log.text) + hash_stamp(dirname(dir.text));
	size_t i;

	for (i = 1; i <= GLANCE_FILES && i <= state->count; i++)
		hash += hash_stamp(state->positions[state->count - i].path);
	return hash;
}

/* False: a signal has asked the program to end. */
static bool
wait_ms(struct cmd_signals *signals, int ms)
{
	struct pollfd signal = {signals->fd, POLLIN, 0};

	if (signals->count == 0 && poll(&signal, 1, ms) > 0)
		cmd_signals_take(signals);
	return signals->count == 0;
}

static int
follow(struct ship *s)
{
	struct cmd_signals *signals = &s->sender.signals;
	unsigned reported = 0; /* A bit for each code of this outage. */
	uint64_t seen = 0, due_ms = 0;
	enum rk_code rc = RK_OK;
	struct rk_error err;
	bool has_missed;

	send_connect(&s->sender);
	cmd_signals_catch(signals, &s->cmd, s->sender.client);
	do {
		const uint64_t now = glance(s);

		if (!rc && now == seen && cmd_now_ms() < due_ms)
			continue;
		rc = pass(s, &has_missed, &err);
		cmd_progress_end();
		if (signals->count > 0)
			break;
		if (rc == RK_USAGE || rc == RK_DENIED || s->sender.is_stuck)
			return give_up(s, &err);
		if (rc && !(reported & 1U << rc))
			cmd_fail(&s->cmd, &err);
		if ((rc != RK_OK) != (reported != 0))
			cmd_note(&s->cmd,
				 rc ? "%s is not shipped for now; retrying"
				    : "%s is being shipped again",
				 s->log.text);
		reported = rc ? reported | 1U << rc : 0;
		if (!rc && due_ms == 0)
			note_absence(s);
		seen = now;
		due_ms = cmd_now_ms() + PASS_MS;
	} while (wait_ms(signals, rc ? RETRY_MS : GLANCE_MS));
	return RK_OK;
}

/* ---- the command line ---- */

/* Links stay, and so does `..`, whose meaning depends on them. */
static struct path
make_absolute(const struct cmd *c, const char *file)
{
	char *cwd = file[0] != '/' ? get_current_dir_name() : NULL;
	struct path path = path_join(cwd != NULL ? cwd : "", file);
	char *at;

	if (file[0] != '/' && cwd == NULL)
		cmd_usage(c, "the current directory: %s", strerror(errno));
	free(cwd);
	while ((at = strstr(path.text, "//")) != NULL ||
	       (at = strstr(path.text, "/./")) != NULL) {
		const char *next = strchr(at + 1, '/');

		memmove(at, next, strlen(next) + 1);
	}
	return path;
}

static void
parse(struct ship *s, int argc, char **argv)
{
	struct cmd *c = &s->cmd;
	struct rk_error err;
	const char *file;
	struct stat st;
	int option;

	cmd_begin(c, &spec);
	while ((option = cmd_option(c, argc, argv)) != -1) {
		if (option == 'f')
			s->follows = true;
		else if (option == OPTION_STATE)
			s->base = optarg;
		else if (rk_key_check(optarg, &err))
			cmd_usage(c, "-k: %s", err.text);
		else
			s->key = optarg;
	}
	cmd_refuse_reserved_key(c, s->key);
	file = argv[optind];
	if (file == NULL || file[0] == '\0')
		cmd_usage(c, "a FILE is needed");
	if (argv[optind + 1] != NULL)
		cmd_usage(c, "give one FILE, or a pattern in quotes; rotated "
			     "files are found without their names");
	if (s->base[0] == '\0')
		cmd_usage(c, "--state=DIR is needed");
	if (strchr(file, '\n') != NULL)
		cmd_usage(c, "the name of FILE has a newline");
	if (file[strlen(file) - 1] == '/' ||
	    (stat(file, &st) == 0 && !S_ISREG(st.st_mode)))
		cmd_usage(c, "%s is not a regular file", file);
	s->log = make_absolute(c, file);
}

static enum rk_code
open_state(struct ship *s, struct rk_error *err)
{
	struct path copy = s->log;
	const char *dir = dirname(copy.text);

	if (access(path_join(dir, ".").text, R_OK) < 0)
		return errno == EACCES
			       ? state_fail(dir, err)
			       : cmd_error(err, RK_ABSENT,
					   strpbrk(dir, "*?[") == NULL
						   ? NULL
						   : "only the name of FILE "
						     "can be a pattern",
					   "%s: no such directory", dir);
	cmd_progress(&s->cmd, "waiting for another run");
	if (state_open(&s->state, s->base, s->log.text, s->follows, err))
		return err->code;
	cmd_progress(&s->cmd, "reading");
	if (s->state.saved == 0)
		return migrate_read(&s->state, s->log.text, err);
	if (s->state.cluster[0] != '\0' && strcmp(s->state.key, s->key) != 0)
		cmd_note(&s->cmd,
			 "%s was shipped with the key '%s', so '%s' gets only "
			 "new lines; for all lines under both keys, use "
			 "another --state",
			 s->log.text, s->state.key, s->key);
	return RK_OK;
}

int
main(int argc, char **argv)
{
	struct ship s = {.key = "", .base = ""};
	struct rk_error err;
	int status;

	parse(&s, argc, argv);
	if (s.follows)
		cmd_signals_end_early();
	if (open_state(&s, &err)) {
		status = cmd_fail(&s.cmd, &err);
	} else {
		send_init(&s.sender, &s.cmd, &s.state, s.key);
		status = s.follows ? follow(&s) : run_once(&s);
		send_close(&s.sender);
	}
	state_close(&s.state);
	return cmd_finish(&s.cmd, status);
}
