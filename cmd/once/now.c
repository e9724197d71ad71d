/* now.c - raft-once --run-now: run a job of a crontab as cron would. */

#include "once/now.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/mem.h"
#include "once/cron.h"
#include "once/jobs.h"
#include "once/run.h"
#include "once/source.h"
#include "once/zone.h"
#include "shared/hold.h"

#define FILE_HINT "name the crontab's file after the job"

/* The variables that cron sets itself. */
#define OWN_VARIABLES 4

struct now {
	struct shell shell;
	struct run run;
	const char *name;
	/* The first two parts of the name. */
	char crontab[RK_KEY_BYTES + 1], user[RK_KEY_BYTES + 1];
	struct path path; /* Of the crontab, in CRON_DIR. */
	const struct crontab_job *job;
};

/* ---- the line ---- */

/* `path` is null for the crontab of the job's user. */
static enum rk_code
search(struct now *n, const char *path, struct rk_error *err)
{
	struct crontab *const t = &n->shell.crontab;
	const bool is_own = strcmp(n->user, source_user()) == 0;
	struct rk_error why;

	crontab_close(t);
	if (source_open(t, path, is_own ? nullptr : n->user, &why))
		return cmd_error(err, RK_FAILED, FILE_HINT,
				 "cannot read %s: %s",
				 path != nullptr ? path : "the user's crontab",
				 why.text);
	n->job = crontab_find_job(t, n->name);
	if (n->job == nullptr)
		return cmd_error(err, RK_FAILED,
				 "raft-once --explain FILE lists the jobs of a "
				 "crontab; " FILE_HINT,
				 "%s has no job %s", t->source, n->name);
	return RK_OK;
}

static enum rk_code
find_line(struct now *n, const char *path, struct rk_error *err)
{
	const struct crontab_fault *fault;

	if (sscanf(n->name, "%255[^/]/%255[^/]", n->crontab, n->user) != 2)
		return cmd_error(err, RK_FAILED,
				 "give any other job its command, and --force",
				 "%s is no job of a crontab", n->name);
	n->path = path_join(CRON_DIR, n->crontab);
	if (path == nullptr && path_exists(n->path.text))
		path = n->path.text;
	if (search(n, path, err))
		return RK_FAILED;
	n->shell.line = n->job->line;
	fault = crontab_refusal(&n->shell.crontab, n->shell.line);
	if (fault != nullptr)
		return cmd_error(err, RK_FAILED, nullptr, "%s: %s",
				 n->shell.crontab.source, fault->text);
	return RK_OK;
}

/* ---- what the job gets ---- */

/* Set a variable in a list that has room for it. */
static void
put_variable(char **list, const char *name, const char *value)
{
	const size_t len = strlen(name) + 1;
	struct bytes text = {};

	bytes_printf(&text, "%s=%s%c", name, value, '\0');
	while (*list != nullptr && strncmp(*list, (char *)text.data, len) != 0)
		list++;
	mem_free(*list);
	*list = (char *)text.data;
}

/* Make the job's environment. The crontab's variables also apply to this
 * process, as they do under cron. */
static void
make_environment(struct now *n, const struct passwd *user)
{
	const struct crontab_line *const line = n->shell.line;
	char **const list = (char **)mem_alloc(
		line->variable_count + OWN_VARIABLES + 1, sizeof *list);

	setenv("HOME", user->pw_dir, 1);
	unsetenv("XDG_CONFIG_HOME");
	put_variable(list, "HOME", user->pw_dir);
	put_variable(list, "PATH", CRON_PATH);
	for (size_t i = 0; i < line->variable_count; i++) {
		const struct crontab_variable *const v =
			&n->shell.crontab.variables[i];

		setenv(v->name, v->value, 1);
		if (strcmp(v->name, CRONTAB_VARIABLE) != 0)
			put_variable(list, v->name, v->value);
	}
	put_variable(list, "SHELL", line->shell);
	put_variable(list, "LOGNAME", line->user);
	n->run.environment = list;
}

/* Another user gets none of the caller's variables. */
static enum rk_code
become_user(struct now *n, struct rk_error *err)
{
	static char *no_variables[1];
	const struct passwd *const user = getpwnam(n->user);

	if (user == nullptr)
		return cmd_error(err, RK_FAILED, nullptr,
				 "this host has no user \"%s\"", n->user);
	if (!source_is_trusted(&n->shell.crontab, user->pw_uid))
		return cmd_error(err, RK_FAILED,
				 "give it to root, with the mode 644",
				 "%s can be written by other users than %s",
				 n->shell.crontab.source, n->user);
	if (user->pw_uid != geteuid()) {
		if (!cron_become(user))
			return cmd_error(err, RK_FAILED,
					 "run this command as that user, or as "
					 "root",
					 "%s is a job of the user %s", n->name,
					 n->user);
		environ = no_variables;
	}
	make_environment(n, user);
	return RK_OK;
}

/* As cron does, begin in / if the home directory cannot be entered. */
static enum rk_code
prepare_command(struct now *n, struct rk_error *err)
{
	const struct crontab_line *const line = n->shell.line;
	const enum line_form form = cron_form();
	char *const input = line_input(line->text, form);
	const char *const home = getenv("HOME");
	const ssize_t len = (ssize_t)strlen(input);
	const int fd = memfd_create("input", MFD_CLOEXEC);
	const bool is_written = fd >= 0 &&
				write(fd, input, (size_t)len) == len &&
				lseek(fd, 0, SEEK_SET) == 0;

	mem_free(input);
	n->shell.command = line_passed(line->text, form);
	n->run.input = fd;
	if (!is_written ||
	    ((home == nullptr || chdir(home) < 0) && chdir("/") < 0))
		return cmd_error(err, RK_FAILED, nullptr, "%s",
				 strerror(errno));
	umask(S_IWGRP | S_IWOTH);
	return RK_OK;
}

/* ---- the cluster ---- */

static enum rk_code
check_duty(struct now *n, struct rk_error *err)
{
	struct shell_duty d;

	if (shell_get_duty(&n->shell, &d, err))
		return err->code;
	if (d.is_valid && strcmp(d.is.host, n->shell.own.host) != 0)
		return cmd_error(
			err, RK_REJECTED,
			"run this command there, or add --force to run "
			"the job here",
			"%s is on duty for the crontab %s", d.is.host,
			n->crontab);
	return RK_OK;
}

/* The process has the job's lock. The run takes no slot. */
static enum rk_code
record_start(struct now *n, struct rk_error *err)
{
	struct shell *const s = &n->shell;
	struct run_record *const r = &n->run.record;
	struct run_call call = {.is_forced = true, .tries = 1};
	struct rk_key_value lock;
	rk_index ignored;

	if (store_get_record(&s->store, n->name, r, err) ||
	    (r->state == RUN_NONE &&
	     store_get_pause(&s->store, s->pause_key.text, r, &ignored, err)) ||
	    store_get(&s->store, n->run.key.text, &lock, err))
		return err->code;
	if (!run_record_is_of_crontab(r))
		slot_plan(r, &n->job->timetable, s->minute_ms + MINUTE_MS,
			  s->store.now_ms);
	r->command[0] = '\0';
	run_begin(r, &call, s->store.now_ms, s->own.host);
	slot_make_up(r, s->store.now_ms);
	return store_put_record(&s->store, n->name, r, nullptr, err);
}

static enum rk_code
begin(struct now *n, bool is_forced, struct rk_error *err)
{
	struct shell *const s = &n->shell;
	enum rk_code rc;

	zone_enter(s->crontab.zone[0] != '\0' ? s->crontab.zone : nullptr);
	if (shell_identify(s, s->crontab.source, err) ||
	    store_open(&s->store, s->cmd, 0, err) ||
	    (!is_forced && check_duty(n, err)) || prepare_command(n, err))
		return err->code;
	n->run.key = store_key(KEY_RUNNING, n->name, "");
	rc = run_lock(&n->run, err);
	if (rc == STORE_CHANGED)
		return cmd_error(err, RK_REJECTED,
				 "wait until it ends, or stop it",
				 "%s is running", n->name);
	if (rc)
		return rc;
	while ((rc = record_start(n, err)) == STORE_CHANGED)
		continue;
	if (rc)
		run_unlock(&n->run);
	return rc;
}

int
now_main(struct cmd *c, const char *name, const char *path, bool is_forced)
{
	/* It lasts until the exit. */
	static struct now n;
	struct rk_error err;
	int status = CMD_STATUS_FAILED;

	jobs_check_name(c, name);
	n.name = name;
	n.shell.cmd = c;
	n.shell.minute_ms = clock_wall_ms() / MINUTE_MS * MINUTE_MS;
	n.run.shell = &n.shell;
	if (find_line(&n, path, &err) || become_user(&n, &err) ||
	    begin(&n, is_forced, &err))
		cmd_fail(c, &err);
	else
		status = run_recorded(&n.run);
	rk_client_close(n.shell.store.client);
	return status;
}
