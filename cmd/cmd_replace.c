/* cmd_replace.c - take the place of a member that is lost. */

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cmd_progress.h"
#include "cmd_replace.h"
#include "cmd_settings.h"

#define TIMEOUT_MS 10000

/* A member that the leader has heard within this time may be up, though this
 * machine cannot reach it. */
#define SILENT_MS 2000
#define LOOKS     6
#define LOOK_MS   500

/* If the lost member led, the others need some time to elect another. */
#define ELECTION_LOOKS (TIMEOUT_MS / LOOK_MS)

/* What the looks at the cluster have shown. */
struct watch {
	rk_term term;      /* Of the last look... */
	uint64_t since_ms; /* ...and when it was first seen. */
	bool is_heard; /* The leader may have heard the member a moment ago. */
};

/* Whether the directory has a member already: then this was done before. */
static bool
has_member(const char *dir)
{
	char path[4096];

	return (size_t)snprintf(path, sizeof path, "%s/identity.json", dir) <
		       sizeof path &&
	       (access(path, F_OK) == 0 || errno != ENOENT);
}

/* RK_REJECTED if the member answers, here or to the leader; RK_ABSENT if there
 * is none; RK_NO_LEADER if the leader does not answer, as nobody else knows. */
static enum rk_code
look_at(struct rk_client *client, rk_id id, struct watch *w,
	struct rk_error *err)
{
	struct rk_cluster_status *status;
	const struct rk_member_status *m = NULL;
	bool knows = false;
	enum rk_code rc = RK_OK;
	size_t i;

	if (rk_client_status(client, &status, err))
		return err->code;
	if (status->term != w->term)
		*w = (struct watch){status->term, cmd_now_ms(), false};
	for (i = 0; i < status->count; i++) {
		if (status->members[i].id == id)
			m = &status->members[i];
		knows |= status->members[i].id == status->leader &&
			 status->members[i].reachable;
	}
	if (m == NULL)
		rc = cmd_error(err, RK_ABSENT, NULL, "no member %" PRIu64, id);
	else if (m->reachable)
		rc = cmd_error(err, RK_REJECTED, "stop it first",
			       "--replace: member %" PRIu64 " is up, at %s", id,
			       m->address);
	else if (!knows || status->leader == id)
		rc = cmd_error(err, RK_NO_LEADER,
			       "this machine must reach all members, on their "
			       "ports",
			       "--replace: the leader does not answer here, so "
			       "whether member %" PRIu64 " is up is not known",
			       id);
	else if (m->has_stream && m->stream.contact_ms_ago != UINT64_MAX)
		w->is_heard = m->stream.contact_ms_ago < SILENT_MS;
	else /* A new leader has not heard anybody yet. */
		w->is_heard = cmd_now_ms() < w->since_ms + SILENT_MS;
	rk_cluster_status_free(status);
	return rc;
}

static enum rk_code
check_is_lost(struct rk_client *client, rk_id id, struct rk_error *err)
{
	const struct timespec pause = {.tv_nsec = LOOK_MS * 1000000L};
	struct watch w = {.since_ms = cmd_now_ms()};
	enum rk_code rc;
	int looks;

	rc = look_at(client, id, &w, err);
	for (looks = 1; rc == RK_NO_LEADER && looks < ELECTION_LOOKS; looks++) {
		nanosleep(&pause, NULL);
		rc = look_at(client, id, &w, err);
	}
	/* It may have been stopped a moment ago. */
	for (looks = 1; rc == RK_OK && w.is_heard; looks++) {
		if (looks == LOOKS)
			return cmd_error(err, RK_REJECTED, "stop it first",
					 "--replace: member %" PRIu64
					 " is up: the leader hears it, though "
					 "this machine does not",
					 id);
		nanosleep(&pause, NULL);
		rc = look_at(client, id, &w, err);
	}
	return rc;
}

enum rk_code
cmd_replace(const struct cmd *c, const struct rk_member *member,
	    const char *old, struct rk_error *err)
{
	const struct rk_client_options options = {.endpoints = member->join,
						  .timeout_ms = TIMEOUT_MS};
	const struct rk_tls tls = {
		.dir = cmd_setting(member->settings, "tls"),
		.cacert = cmd_setting(member->settings, "cacert"),
		.cert = cmd_setting(member->settings, "cert"),
		.key = cmd_setting(member->settings, "key"),
	};
	struct rk_member_change change;
	struct rk_client *client;
	enum rk_code rc;
	rk_id id;

	if (old == NULL)
		return RK_OK;
	if (member->join == NULL)
		cmd_usage(c, "--replace is for a member with --join");
	id = cmd_number(c, "--replace", old, 1, (UINT64_C(1) << 53) - 1);
	if (has_member(member->dir))
		return RK_OK;
	if (cmd_open_client(&options, &tls, &client, err))
		return err->code;
	cmd_progress(c, "looking whether member %" PRIu64 " is lost", id);
	rc = check_is_lost(client, id, err);
	if (rc == RK_OK)
		rc = rk_client_member_remove(client, id, false, &change, err);
	if (rc == RK_OK)
		cmd_note(c,
			 "member %" PRIu64 " is removed; %" PRIu64
			 " takes its place",
			 id, member->id);
	rk_client_close(client);
	return rc == RK_ABSENT ? RK_OK : rc;
}
