/* shell.c - raft-once as the SHELL of a crontab. */

#include "once/shell.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/hash.h"
#include "once/call.h"
#include "once/keeper.h"
#include "once/notice.h"
#include "once/run.h"
#include "once/source.h"
#include "once/zone.h"
#include "shared/host.h"

enum rk_code
shell_get_duty(struct shell *s, struct shell_duty *d, struct rk_error *err)
{
	struct rk_key_value value;

	if (store_get(&s->store, s->duty_key.text, &value, err))
		return err->code;
	*d = (struct shell_duty){.index = value.index};
	d->is_valid =
		value.ttl_ms != 0 &&
		duty_parse(&d->is, (struct rk_data){value.data, value.len});
	d->is_own = d->is_valid && strcmp(d->is.host, s->own.host) == 0 &&
		    d->is.boot == s->own.boot && d->is.source == s->own.source;
	return RK_OK;
}

uint64_t
shell_ahead_ms(const struct shell *s)
{
	const uint64_t own_ms = clock_wall_ms(), cluster_ms = s->store.now_ms;

	return cluster_ms != 0 && own_ms > cluster_ms + s->crontab.grace_ms
		       ? own_ms - cluster_ms
		       : 0;
}

int
shell_fail(const struct shell *s, const char *what, const struct rk_error *err)
{
	const bool is_outage = store_is_outage(err->code);
	const bool is_job = s->line->kind != LINE_DUTY;
	const struct notice n = {.topic = is_job ? "access"
						 : SHELL_CLUSTER_TOPIC,
				 .cause = is_outage ? 0 : err->code};
	const bool lacks_access =
		err->code == RK_DENIED || err->code == RK_USAGE;

	/* The --crontab line mails an outage. But only a job can see a fault in
	 * the settings of its own user. */
	if (is_outage)
		return notice_refuse(s->cmd, is_job ? nullptr : &n,
				     "the cluster does not answer; %s\n  %s",
				     what, err->text);
	return notice_refuse(s->cmd, &n, "%s: %s\n  %s", what, err->text,
			     lacks_access
				     ? "see \"Other users\" in raft-once(1)"
				     : err->hint);
}

enum rk_code
shell_identify(struct shell *s, const char *source, struct rk_error *err)
{
	host_name(s->own.host);
	s->own.source = hash_bytes(source, strlen(source));
	if (!host_hash_id(HOST_BOOT_ID, &s->own.boot))
		return cmd_error(err, RK_FAILED, nullptr, HOST_BOOT_ID ": %s",
				 strerror(errno));
	s->duty_key = store_key(KEY_LOCKS, s->crontab.name, KEY_DUTY_END);
	s->pause_key = store_key(KEY_CRONTABS, s->crontab.name, KEY_PAUSE_END);
	return RK_OK;
}

/* The --crontab line mails the faults of the file, if there is such a line. */
static int
refuse_line(const struct shell *s, const struct crontab_fault *fault)
{
	const struct notice n = {.topic = fault->text};

	return notice_refuse(s->cmd, s->crontab.duty == nullptr ? &n : nullptr,
			     "%s: %s", s->crontab.source, fault->text);
}

/* `path` is null for the crontab of `user`. */
static int
run_line(struct shell *s, const char *path, const char *user)
{
	const struct crontab *const t = &s->crontab;
	const struct crontab_fault *fault;
	struct rk_error err;

	zone_enter(t->zone[0] != '\0' ? t->zone : nullptr);
	s->line = crontab_find_line(t, user, s->command, s->minute_ms);
	if (s->line == nullptr)
		return notice_refuse(
			s->cmd, &(struct notice){.topic = s->command},
			"this line is not in %s, below SHELL=.../raft-once, "
			"with "
			"the user %s\n  " CRONTAB_VARIABLE
			" must name the file "
			"that has the line; with crontab -e, leave it out",
			t->source, user);
	if (s->line->kind == LINE_DUTY)
		keeper_report_faults(s);
	fault = crontab_refusal(t, s->line);
	if (fault != nullptr)
		return refuse_line(s, fault);
	if (s->line->kind == LINE_REBOOT)
		return run_unrecorded(s);
	if (shell_identify(s, path != nullptr ? path : user, &err))
		return shell_fail(s, "nothing was run", &err);
	return s->line->kind == LINE_DUTY ? keeper_main(s) : call_main(s);
}

int
shell_main(struct cmd *c, char *command)
{
	const char *const variable = getenv(CRONTAB_VARIABLE);
	const char *const path =
		variable != nullptr && variable[0] != '\0' ? variable : nullptr;
	const char *const source =
		path != nullptr ? path : "the user's crontab";
	/* cron sets LOGNAME to the line's user. */
	const char *const name = getenv("LOGNAME");
	const char *const user = name != nullptr ? name : source_user();
	struct shell s = {.cmd = c,
			  .command = command,
			  .minute_ms = clock_wall_ms() / MINUTE_MS * MINUTE_MS};
	struct rk_error err;
	size_t len;
	char *text;
	int status;

	if (source_load(path, &text, &len, &err))
		return notice_refuse(
			c, &(struct notice){.topic = "unreadable"},
			"%s cannot read %s: %s%s", user, source, err.text,
			path != nullptr
				? ""
				: "\n  in a file of /etc/cron.d, "
				  "set " CRONTAB_VARIABLE
				  "; outside a crontab, give the job a name");
	crontab_parse(&s.crontab, source, path != nullptr ? nullptr : user,
		      text, len);
	status = run_line(&s, path, user);
	rk_client_close(s.store.client);
	crontab_close(&s.crontab);
	return status;
}
