/* explain.c - show what raft-once makes of a crontab, and what is wrong with
 * it. */

#include "once/explain.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "once/cron.h"
#include "once/notice.h"
#include "once/shell.h"
#include "once/source.h"
#include "once/zone.h"
#include "shared/table.h"

/* cron may notice a file only after a minute, and calls its lines in the next.
 */
#define SILENCE_MS (3 * MINUTE_MS)

/* How long the cluster may take to say whether a user has access. */
#define PROBE_MS 3000

struct explanation {
	struct cmd *cmd;
	const char *path;
	bool is_installed;
	struct path installed; /* Its name for cron; "" for a user's crontab. */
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
	table_text(table, nullptr, "COMMAND", -1, line->text);
	table_end_row(table);
}

static void
show_lines(const struct crontab *t)
{
	struct table table = {.terminal_width = cmd_terminal_width()};

	zone_enter(t->zone[0] != '\0' ? t->zone : nullptr);
	for (size_t i = 0; i < t->line_count; i++) {
		if (t->lines[i].kind != LINE_DUTY)
			add_row(&table, &t->lines[i]);
	}
	zone_leave();
	table_flush(&table);
	cmd_flush();
}

/* Check that a call will find its line. False: it will not. */
static bool
check_variable(struct explanation *e, const struct crontab_line *line)
{
	const char *const file =
		crontab_variable(&e->crontab, line, CRONTAB_VARIABLE);
	const bool has_users = e->crontab.has_users;
	const bool is_set = file != nullptr && file[0] != '\0';

	if (!has_users && is_set)
		complain(
			e,
			"line %u: with crontab -e, leave out " CRONTAB_VARIABLE,
			line->number);
	else if (has_users && (!is_set || file[0] != '/'))
		complain(e,
			 "line %u needs " CRONTAB_VARIABLE "=PATH above it, "
			 "with the absolute path of this file",
			 line->number);
	else if (has_users && e->is_installed && !path_is_same(file, e->path))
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
check_shells(struct explanation *e, const struct crontab_line *line)
{
	const char *const shells[] = {
		crontab_variable(&e->crontab, line, "SHELL"),
		line->kind != LINE_DUTY ? line->shell : "/bin/sh"};

	for (size_t i = 0; i < LEN(shells); i++) {
		if (shells[i][0] != '/' || !path_exists(shells[i]))
			complain(e,
				 "line %u: its SHELL, %s, is not the absolute "
				 "path of a program on this host",
				 line->number, shells[i]);
	}
}

/* BusyBox passes a line on without its comment, unless it has @ for a time. */
static void
check_busybox_comment(struct explanation *e, const struct crontab_line *line)
{
	char *const passed = line_passed(line->text, FORM_BUSYBOX);
	const struct crontab_line *const found = crontab_find_line(
		&e->crontab, line->user, passed, clock_wall_ms());

	mem_free(passed);
	if (line->times[0] == '@' && strchr(line->text, '#') != nullptr &&
	    strchr(line->text, '%') != nullptr)
		complain(
			e,
			"line %u: BusyBox needs five time fields for a command "
			"with both %% and #",
			line->number);
	else if (found != nullptr && strcmp(found->command, line->command) != 0)
		complain(e,
			 "line %u: BusyBox drops comments, and so cannot tell "
			 "it "
			 "from line %u; make their commands differ",
			 line->number, found->number);
}

/* Without a SHELL, BusyBox runs a line with the shell of root. */
static bool
has_other_default_shell(const struct crontab *t,
			const struct crontab_line *line)
{
	const struct passwd *const root = getpwuid(0);

	for (size_t i = 0; i < line->variable_count; i++) {
		if (strcmp(t->variables[i].name, "SHELL") == 0 &&
		    !crontab_is_our_shell(t->variables[i].value))
			return false;
	}
	return root != nullptr && !path_is_same(root->pw_shell, "/bin/sh");
}

static void
check_for_busybox(struct explanation *e, const struct crontab_line *line)
{
	if (line->schedule.has_ambiguous_days)
		complain(
			e,
			"line %u: BusyBox chooses other days; restrict only "
			"one "
			"day field, and write 1-31/N for */N, and 0 for Sunday",
			line->number);
	if (line->kind == LINE_DUTY &&
	    has_other_default_shell(&e->crontab, line))
		complain(e,
			 "line %u: BusyBox runs plain lines with the shell of "
			 "root; choose one with a first line such as "
			 "SHELL=/bin/sh",
			 line->number);
	check_busybox_comment(e, line);
}

static void
check_job(struct explanation *e, const struct crontab_line *line)
{
	if (line_is_guarded(line->command))
		cmd_note(e->cmd,
			 "%s: line %u: a false test counts as a failed run; "
			 "write `if TEST; then JOB; fi`",
			 e->crontab.source, line->number);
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
		if (line->kind != LINE_LOCAL)
			check_shells(e, line);
		if (line->kind != LINE_LOCAL && cron_form() == FORM_BUSYBOX)
			check_for_busybox(e, line);
		if (line->kind == LINE_REBOOT)
			check_reboot(e, line);
		if (line->kind == LINE_JOB)
			check_job(e, line);
	}
	if (cron_is_systemd())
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

/* ---- whether cron runs it ---- */

/* When this host's --crontab line has last succeeded; 0: never. */
static uint64_t
find_success_ms(const struct crontab *t, uid_t uid)
{
	/* The last one is for a TMPDIR that PAM sets. */
	const char *const dirs[] = {crontab_variable(t, t->duty, "TMPDIR"),
				    nullptr, getenv("TMPDIR")};
	const char *const file = crontab_variable(t, t->duty, CRONTAB_VARIABLE);
	uint64_t last_ms = 0;

	for (size_t i = 0; i < LEN(dirs); i++) {
		const uint64_t ms = notice_success_ms(
			&(struct notice_caller){uid, dirs[i], file});

		if (ms > last_ms)
			last_ms = ms;
	}
	return last_ms;
}

/* A time that is far in the future is from before the clock was set back. */
static bool
is_recent(uint64_t time_ms)
{
	const uint64_t now_ms = clock_wall_ms();

	return time_ms + SILENCE_MS > now_ms && time_ms < now_ms + SILENCE_MS;
}

static void
check_success(struct explanation *e)
{
	const struct crontab *const t = &e->crontab;
	const struct passwd *const user = getpwnam(t->duty->user);
	const uint64_t success_ms =
		user != nullptr ? find_success_ms(t, user->pw_uid) : 0;
	char date[ZONE_TEXT_BYTES];

	if (success_ms != 0)
		printf("\nThis host's --crontab line last succeeded at %s.\n",
		       zone_date(date, success_ms));
	else
		puts("\nThis host's --crontab line has not succeeded yet.");
	cmd_flush();
	if (!is_recent(success_ms) &&
	    !is_recent(cron_changed_ms(t->has_users ? e->installed.text
						    : nullptr)))
		complain(e, "it is installed, but its --crontab line has not "
			    "succeeded for three minutes\n  check that cron is "
			    "running, and look for cron and raft-once in "
			    "syslog");
}

static void
check_installation(struct explanation *e)
{
	const char *const why = e->crontab.has_users
					? cron_why_ignored(e->installed.text)
					: nullptr;

	if (e->crontab.duty != nullptr)
		check_success(e);
	if (why != nullptr)
		complain(e, "cron ignores %s: %s", e->installed.text, why);
}

/* ---- the users ---- */

/* The first three are the results of a probe, as exit statuses. */
enum access {
	ACCESS_GRANTED,
	ACCESS_REFUSED,
	ACCESS_UNKNOWN,
	ACCESS_UNCHECKED
};

static const char *const access_name[] = {
	[ACCESS_GRANTED] = "granted",
	[ACCESS_REFUSED] = "refused",
	[ACCESS_UNKNOWN] = "unknown",
	[ACCESS_UNCHECKED] = "unchecked",
};

/* The pattern that the line's user needs. */
static struct store_key
needed_keys(const struct crontab *t, const struct crontab_line *line)
{
	struct store_key keys;

	snprintf(keys.text, sizeof keys.text, "%s/%s%s*", t->name,
		 line->kind == LINE_DUTY ? "" : line->user,
		 line->kind == LINE_DUTY ? "" : "/");
	return keys;
}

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
	return cron_become(user);
}

/* `s` has an open store. */
static void
note_duty(struct shell *s)
{
	struct rk_error ignored;
	struct shell_duty d;

	if (shell_identify(s, "", &ignored) == RK_OK &&
	    shell_get_duty(s, &d, &ignored) == RK_OK && d.is_valid &&
	    strcmp(d.is.host, s->own.host) != 0)
		cmd_note(s->cmd,
			 "%s is on duty, so the crontab of that host counts, "
			 "and not this one",
			 d.is.host);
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
	struct shell s = {.cmd = e->cmd, .crontab = e->crontab};
	enum rk_code rc;

	if (store_open(&s.store, e->cmd, 0, err))
		return err->code;
	rk_client_set_timeout(s.store.client, PROBE_MS);
	rc = store_put(&s.store,
		       line->kind == LINE_DUTY
			       ? duty.text
			       : store_key(KEY_JOBS, line->name, "").text,
		       "", 0, &terms, &index, err);
	if (rc == STORE_CHANGED && line->kind == LINE_DUTY)
		note_duty(&s);
	rk_client_close(s.store.client);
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
	bool is_refused;

	if (!become(e, line, user))
		return ACCESS_GRANTED;
	if (has_file && faccessat(AT_FDCWD, file, R_OK, AT_EACCESS) < 0)
		complain(e,
			 "%s cannot read %s\n  let all users read the file; "
			 "if its directory is closed to them, move the file to "
			 "an open one, name it in " CRONTAB_VARIABLE ", and "
			 "link to it with ln -s",
			 line->user, file);
	rc = e->is_cluster_silent || line->kind == LINE_REBOOT
		     ? STORE_CHANGED
		     : try_write(e, line, &err);
	is_refused = rc == RK_DENIED || rc == RK_USAGE;
	if (is_refused && !e->cmd->json)
		complain(e,
			 "%s lacks access to the cluster: %s\n  give it the "
			 "keys '%s'; see \"Other users\" in raft-once(1)",
			 line->user, err.text,
			 needed_keys(&e->crontab, line).text);
	if (is_refused || e->has_problem)
		return ACCESS_REFUSED;
	return rc == STORE_CHANGED ? ACCESS_GRANTED : ACCESS_UNKNOWN;
}

static enum access
check_access(struct explanation *e, const struct crontab_line *line,
	     const struct passwd *user)
{
	int status = 0;
	pid_t pid;

	if (geteuid() != 0 && user->pw_uid != geteuid()) {
		cmd_note(e->cmd, "only root can check the access of %s",
			 line->user);
		return ACCESS_UNCHECKED;
	}
	if (!source_is_trusted(&e->crontab, user->pw_uid)) {
		cmd_note(e->cmd,
			 "the access of %s is not checked, as other users can "
			 "write the file",
			 line->user);
		return ACCESS_UNCHECKED;
	}
	pid = fork();
	if (pid == 0) {
		e->has_problem = false;
		_exit((int)probe(e, line, user));
	}
	if (pid > 0 && waitpid(pid, &status, 0) == pid && WIFEXITED(status) &&
	    WEXITSTATUS(status) != ACCESS_UNKNOWN) {
		if (WEXITSTATUS(status) == ACCESS_REFUSED)
			return ACCESS_REFUSED;
		return e->is_cluster_silent ? ACCESS_UNKNOWN : ACCESS_GRANTED;
	}
	e->is_cluster_silent = true;
	cmd_note(e->cmd, "the cluster does not answer, so the users' access to "
			 "it was not checked");
	return ACCESS_UNKNOWN;
}

static void
report_access(struct explanation *e, const struct crontab_line *line,
	      enum access access)
{
	struct table table = {.is_json = true};

	if (!e->cmd->json) {
		e->has_problem |= access == ACCESS_REFUSED;
	} else if (line->kind != LINE_REBOOT) {
		table_text(&table, "user", nullptr, 0, line->user);
		table_text(&table, "keys", nullptr, 0,
			   needed_keys(&e->crontab, line).text);
		table_text(&table, "access", nullptr, 0, access_name[access]);
		table_end_row(&table);
		table_flush(&table);
		cmd_flush();
	}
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
			report_access(e, line, check_access(e, line, user));
	}
}

/* With -J, only a fault that stops a job is a problem. */
static void
list_users(struct explanation *e)
{
	const struct crontab *const t = &e->crontab;

	for (size_t i = 0; i < t->fault_count; i++) {
		if (t->faults[i].reach != FAULT_REMARK)
			complain(e, "%s", t->faults[i].text);
	}
	check_users(e);
}

static void
explain_all(struct explanation *e)
{
	e->is_installed = e->path == nullptr ||
			  cron_spool_owner(e->path) != nullptr ||
			  cron_find_installed(e->path, &e->installed);
	show_lines(&e->crontab);
	if (e->is_installed)
		check_installation(e);
	else
		puts("\nThis file is not installed, so cron does not read it.");
	cmd_flush();
	check_lines(e);
	if (e->crontab.duty != nullptr)
		check_intent(e);
	check_users(e);
}

int
explain_main(struct cmd *c, const char *path)
{
	struct explanation e = {.cmd = c, .path = path};
	struct rk_error err;

	if (source_open(&e.crontab, path, nullptr, &err)) {
		cmd_warn(c, "cannot read %s: %s",
			 path != nullptr ? path : "your crontab", err.text);
		return RK_FAILED;
	}
	if (c->json)
		list_users(&e);
	else
		explain_all(&e);
	crontab_close(&e.crontab);
	return e.has_problem ? RK_FAILED : RK_OK;
}
