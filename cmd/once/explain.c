/* explain.c - show what raft-once makes of a crontab, and what is wrong with
 * it. */

#include "once/explain.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/path.h"
#include "once/shell.h"
#include "once/zone.h"
#include "shared/table.h"

#define SYSTEMD_CRON "/lib/systemd/system-generators/systemd-crontab-generator"

/* How long the cluster may take to say whether a user has access. */
#define PROBE_MS 3000

struct explanation {
	struct cmd *cmd;
	const char *path;
	bool has_users;
	struct crontab crontab;
	bool has_problem;
	bool is_cluster_silent;
};

__attribute__((format(printf, 2, 3))) static void
complain(struct explanation *e, const char *format, ...)
{
	char text[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	cmd_warn(e->cmd, "%s: %s", e->crontab.source, text);
	e->has_problem = true;
}

/* ---- the file ---- */

static bool
sets_file(const struct crontab *t)
{
	for (size_t i = 0; i < t->variable_count; i++) {
		if (strcmp(t->variables[i].name, CRONTAB_VARIABLE) == 0)
			return true;
	}
	return false;
}

/* Whether it is /etc/crontab, or a file of /etc/cron.d. */
static bool
is_installed(const char *path)
{
	char real[PATH_MAX];

	return realpath(path, real) != nullptr &&
	       strncmp(real, "/etc/cron", strlen("/etc/cron")) == 0;
}

/* A file need not be installed yet, so its text must tell whether it has users.
 */
static void
parse(struct explanation *e, char *text, size_t len)
{
	const char *const source = e->path != nullptr ? e->path : "crontab -l";
	struct crontab *const t = &e->crontab;

	crontab_parse(t, source, nullptr, mem_dup(text, len + 1), len);
	e->has_users =
		e->path != nullptr &&
		(t->duty != nullptr || sets_file(t) || is_installed(e->path));
	if (e->has_users) {
		mem_free(text);
		return;
	}
	crontab_close(t);
	crontab_parse(t, source, shell_user(), text, len);
}

static void
add_row(struct table *table, const struct crontab_line *line)
{
	const uint64_t next_ms =
		line->has_schedule
			? schedule_next_ms(&line->schedule, clock_wall_ms())
			: 0;
	const char *next = line->has_schedule ? "never" : "at boot";
	const char *hosts = line->kind == LINE_JOB ? "one host" : "every host";
	char date[ZONE_TEXT_BYTES];

	if (next_ms != 0)
		next = zone_date(date, next_ms);
	table_number(table, nullptr, "LINE", 1, line->number);
	table_text(table, nullptr, "JOB", -1, line->name);
	table_text(table, nullptr, "RUNS ON", -1, hosts);
	table_text(table, nullptr, "NEXT", -1,
		   line->is_faulty ? nullptr : next);
	table_end_row(table);
}

static void
show_lines(const struct crontab *t)
{
	struct table table = {};

	zone_enter(t->zone[0] != '\0' ? t->zone : nullptr);
	for (size_t i = 0; i < t->line_count; i++) {
		if (t->lines[i].kind != LINE_DUTY)
			add_row(&table, &t->lines[i]);
	}
	zone_leave();
	table_flush(&table);
	cmd_flush();
}

static bool
is_same_file(const char *first, const char *second)
{
	struct stat a, b;

	return stat(first, &a) == 0 && stat(second, &b) == 0 &&
	       a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/* Check that a call will find its line. False: it will not. */
static bool
check_variable(struct explanation *e, const struct crontab_line *line)
{
	const char *const file =
		crontab_variable(&e->crontab, line, CRONTAB_VARIABLE);
	const bool is_set = file != nullptr && file[0] != '\0';

	if (!e->has_users && is_set)
		complain(
			e,
			"line %u: with crontab -e, leave out " CRONTAB_VARIABLE,
			line->number);
	else if (e->has_users && (!is_set || file[0] != '/'))
		complain(e,
			 "line %u needs " CRONTAB_VARIABLE "=PATH above it, "
			 "with the absolute path of this file",
			 line->number);
	else if (e->has_users && is_installed(e->path) &&
		 !is_same_file(file, e->path))
		complain(e,
			 "line %u: " CRONTAB_VARIABLE " names another file, %s",
			 line->number, file);
	else
		return true;
	return false;
}

static void
check_reboot(struct explanation *e, const struct crontab_line *line)
{
	const struct crontab_line *const found = crontab_find_line(
		&e->crontab, line->user, line->command, clock_wall_ms());

	if (found != nullptr && found->kind == LINE_JOB)
		complain(e,
			 "line %u: @reboot has the command of line %u, and "
			 "will be skipped; end one of them with a comment",
			 line->number, found->number);
}

static void
check_lines(struct explanation *e)
{
	const struct crontab *const t = &e->crontab;
	bool is_found = true;

	for (size_t i = 0; i < t->fault_count; i++)
		complain(e, "%s", t->faults[i].text);
	for (size_t i = 0; i < t->line_count; i++) {
		const struct crontab_line *const line = &t->lines[i];

		if (line->kind != LINE_LOCAL && is_found)
			is_found = check_variable(e, line);
		if (line->kind == LINE_REBOOT)
			check_reboot(e, line);
	}
	if (t->duty != nullptr) {
		const char *const shell = crontab_variable(t, t->duty, "SHELL");

		if (shell[0] != '/' || !path_exists(shell))
			complain(e,
				 "line %u: its SHELL, %s, is not the absolute "
				 "path of a program on this host",
				 t->duty->number, shell);
	}
	if (path_exists(SYSTEMD_CRON))
		complain(e, "systemd-cron is not supported");
}

/* Note what may be meant, but seldom is. */
static void
check_intent(const struct explanation *e)
{
	const struct crontab *const t = &e->crontab;
	const struct crontab_line *const last = &t->lines[t->line_count - 1];
	uint64_t own_zone;

	if (crontab_variable(t, t->duty, "MAILTO") == nullptr &&
	    crontab_variable(t, last, "MAILTO") != nullptr)
		cmd_note(e->cmd,
			 "%s: missed runs are mailed to %s, as MAILTO is set "
			 "only below line %u",
			 t->source, t->duty->user, t->duty->number);
	zone_enter(nullptr);
	own_zone = zone_hash();
	zone_enter(t->zone[0] != '\0' ? t->zone : nullptr);
	if (zone_hash() != own_zone)
		cmd_note(e->cmd,
			 "%s: %s is not this host's time zone; unless cron "
			 "itself uses that zone, runs are reported as missed",
			 t->source, t->zone);
	zone_leave();
}

/* ---- the users ---- */

/* The results of a probe, as exit statuses. */
enum access { ACCESS_GRANTED, ACCESS_REFUSED, ACCESS_UNKNOWN };

/* Take on the user and the settings that the line's call will have. */
static bool
become(const struct explanation *e, const struct crontab_line *line,
       const struct passwd *user)
{
	setenv("HOME", user->pw_dir, 1);
	unsetenv("XDG_CONFIG_HOME");
	for (size_t i = 0; i < line->variable_count; i++) {
		const struct crontab_variable *const v =
			&e->crontab.variables[i];

		setenv(v->name, v->value, 1);
	}
	return user->pw_uid == geteuid() ||
	       (initgroups(user->pw_name, user->pw_gid) == 0 &&
		setgid(user->pw_gid) == 0 && setuid(user->pw_uid) == 0);
}

/* Ask for the write that the line's call makes, on a condition that cannot
 * hold. */
static enum rk_code
try_write(struct explanation *e, const struct crontab_line *line,
	  struct rk_error *err)
{
	const struct store_key duty =
		store_key(KEY_LOCKS, e->crontab.name, KEY_DUTY_END);
	const struct store_terms terms = {{{duty.text, 0}}};
	rk_index index = CMD_NUMBER_MAX;
	struct store store;
	enum rk_code rc;

	if (store_open(&store, e->cmd, 0, err))
		return err->code;
	rk_client_set_timeout(store.client, PROBE_MS);
	rc = store_put(&store,
		       line->kind == LINE_DUTY
			       ? duty.text
			       : store_key(KEY_JOBS, line->name, "").text,
		       "", 0, &terms, &index, err);
	rk_client_close(store.client);
	return rc;
}

static enum access
probe(struct explanation *e, const struct crontab_line *line,
      const struct passwd *user)
{
	const char *const file =
		crontab_variable(&e->crontab, line, CRONTAB_VARIABLE);
	const bool has_file = file != nullptr && path_exists(file);
	struct rk_error err;
	enum rk_code rc;

	if (!become(e, line, user))
		return ACCESS_GRANTED;
	if (has_file && faccessat(AT_FDCWD, file, R_OK, AT_EACCESS) < 0)
		complain(e, "%s cannot read %s", line->user, file);
	rc = e->is_cluster_silent || line->kind == LINE_REBOOT
		     ? STORE_CHANGED
		     : try_write(e, line, &err);
	if (rc == RK_DENIED || rc == RK_USAGE)
		complain(e,
			 "%s lacks access to the cluster: %s\n  give it the "
			 "keys "
			 "'%s/%s%s*'; see \"Other users\" in raft-once(1)",
			 line->user, err.text, e->crontab.name,
			 line->kind == LINE_DUTY ? "" : line->user,
			 line->kind == LINE_DUTY ? "" : "/");
	if (e->has_problem)
		return ACCESS_REFUSED;
	return rc == STORE_CHANGED ? ACCESS_GRANTED : ACCESS_UNKNOWN;
}

static void
check_access(struct explanation *e, const struct crontab_line *line,
	     const struct passwd *user)
{
	int status = 0;
	pid_t pid;

	if (geteuid() != 0 && user->pw_uid != geteuid()) {
		cmd_note(e->cmd, "only root can check the access of %s",
			 line->user);
		return;
	}
	pid = fork();
	if (pid == 0) {
		e->has_problem = false;
		_exit((int)probe(e, line, user));
	}
	if (pid > 0 && waitpid(pid, &status, 0) == pid && WIFEXITED(status) &&
	    WEXITSTATUS(status) != ACCESS_UNKNOWN) {
		e->has_problem |= WEXITSTATUS(status) == ACCESS_REFUSED;
		return;
	}
	e->is_cluster_silent = true;
	cmd_note(e->cmd, "the cluster does not answer, so the users' access to "
			 "it was not checked");
}

/* Whether an earlier line has had the same check. */
static bool
is_checked(const struct crontab *t, const struct crontab_line *line)
{
	for (const struct crontab_line *l = t->lines; l < line; l++) {
		if (l->kind == line->kind && !l->is_faulty &&
		    strcmp(l->user, line->user) == 0)
			return true;
	}
	return false;
}

static void
check_users(struct explanation *e)
{
	const struct crontab *const t = &e->crontab;

	for (size_t i = 0; i < t->line_count; i++) {
		const struct crontab_line *const line = &t->lines[i];
		const struct passwd *user;

		if (line->is_faulty || is_checked(t, line))
			continue;
		user = getpwnam(line->user);
		if (user == nullptr)
			complain(e, "line %u: this host has no user \"%.40s\"",
				 line->number, line->user);
		else if (line->kind != LINE_LOCAL && t->name[0] != '\0')
			check_access(e, line, user);
	}
}

int
explain_main(struct cmd *c, const char *path)
{
	struct explanation e = {.cmd = c, .path = path};
	struct rk_error err;
	size_t len;
	char *text;

	if (crontab_load(path, &text, &len, &err)) {
		cmd_warn(c, "cannot read %s: %s",
			 path != nullptr ? path : "your crontab", err.text);
		return RK_FAILED;
	}
	parse(&e, text, len);
	show_lines(&e.crontab);
	check_lines(&e);
	if (e.crontab.duty != nullptr)
		check_intent(&e);
	check_users(&e);
	crontab_close(&e.crontab);
	return e.has_problem ? RK_FAILED : RK_OK;
}
