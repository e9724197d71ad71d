/* replace.c - --replace: take the place of a lost member. */

#include "node/replace.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/path.h"
#include "node/config.h"
#include "node/say.h"
#include "shared/cmd_progress.h"

#define TIMEOUT_MS 10000

/* A member that has answered the leader within this time may be up, though this
 * machine cannot reach it. */
#define SILENT_MS 2000
#define POLLS     6
#define POLL_MS   500

/* If the lost member led, the others need some time to elect another. */
#define ELECTION_POLLS (TIMEOUT_MS / POLL_MS)

/* What polling the cluster has shown. */
struct watch {
	rk_term term;      /* Of the last poll. */
	uint64_t since_ms; /* When `term` was first seen. */
	/* The member to replace may have answered the leader just now. */
	bool was_heard;
};

/* Whether the directory has a member already: then the replacement is done. */
static bool
has_member(const char *dir)
{
	char path[4096];

	return (size_t)snprintf(path, sizeof path, "%s/identity.json", dir) <
		       sizeof path &&
	       (path_exists(path) || errno != ENOENT);
}

/* RK_REJECTED if the member answers, here or to the leader; RK_ABSENT if there
 * is none; RK_NO_LEADER if the leader does not answer, as only the leader
 * knows. */
static enum rk_code
poll_member(struct rk_client *client, rk_id id, struct watch *w,
	    struct rk_error *err)
{
	struct rk_cluster_status *status;
	const struct rk_member_status *m = nullptr;
	bool has_leader = false;
	enum rk_code rc = RK_OK;
	size_t i;

	if (rk_client_status(client, &status, err))
		return err->code;
	if (status->term != w->term)
		*w = (struct watch){status->term, clock_now_ms(), false};
	for (i = 0; i < status->count; i++) {
		if (status->members[i].id == id)
			m = &status->members[i];
		has_leader |= status->members[i].id == status->leader &&
			      status->members[i].reachable &&
			      !status->members[i].indirect;
	}
	if (m == nullptr)
		rc = cmd_error(err, RK_ABSENT, nullptr, "no member %" PRIu64,
			       id);
	else if (m->reachable && !m->indirect)
		rc = cmd_error(err, RK_REJECTED, "stop it first",
			       "--replace: member %" PRIu64 " is up, at %s", id,
			       m->address);
	else if (!has_leader || status->leader == id)
		rc = cmd_error(err, RK_NO_LEADER,
			       "this machine must reach all members, on their "
			       "ports",
			       "--replace: the leader does not answer here, so "
			       "whether member %" PRIu64 " is up is not known",
			       id);
	else if (m->indirect)
		w->was_heard = true;
	else if (m->has_stream && m->stream.contact_ms_ago != UINT64_MAX)
		w->was_heard = m->stream.contact_ms_ago < SILENT_MS;
	else /* A new leader has had no reply yet. */
		w->was_heard = clock_now_ms() < w->since_ms + SILENT_MS;
	rk_cluster_status_free(status);
	return rc;
}

static enum rk_code
check_is_lost(struct rk_client *client, rk_id id, struct rk_error *err)
{
	struct watch w = {.since_ms = clock_now_ms()};
	enum rk_code rc;
	int polls;

	rc = poll_member(client, id, &w, err);
	for (polls = 1; rc == RK_NO_LEADER && polls < ELECTION_POLLS; polls++) {
		cmd_nap(POLL_MS);
		rc = poll_member(client, id, &w, err);
	}
	/* It may have been stopped a moment ago. */
	for (polls = 1; !rc && w.was_heard; polls++) {
		if (polls == POLLS)
			return cmd_error(err, RK_REJECTED, "stop it first",
					 "--replace: member %" PRIu64
					 " is up: the leader reaches it, "
					 "though this machine does not",
					 id);
		cmd_nap(POLL_MS);
		rc = poll_member(client, id, &w, err);
	}
	return rc;
}

enum rk_code
replace_member(const struct cmd *c, const struct rk_member *member,
	       const char *old, struct rk_error *err)
{
	const struct rk_client_options options = {.endpoints = member->join,
						  .timeout_ms = TIMEOUT_MS};
	const struct rk_tls tls = {
		.dir = config_setting(member->settings, "tls"),
		.cacert = config_setting(member->settings, "cacert"),
		.cert = config_setting(member->settings, "cert"),
		.key = config_setting(member->settings, "key"),
	};
	struct rk_member_change change;
	struct rk_client *client;
	enum rk_code rc;
	rk_id id;

	if (old == nullptr)
		return RK_OK;
	if (member->join == nullptr)
		cmd_usage(c, "--replace is for a member with --join");
	id = cmd_number(c, "--replace", old, 1, CMD_NUMBER_MAX);
	if (has_member(member->dir))
		return RK_OK;
	if (cmd_open_client(&options, &tls, &client, err))
		return err->code;
	cmd_progress(c, "checking whether member %" PRIu64 " is lost", id);
	rc = check_is_lost(client, id, err);
	if (!rc)
		rc = rk_client_member_remove(client, id, false, &change, err);
	if (!rc && say_has_room())
		cmd_note(c,
			 "member %" PRIu64 " is removed; %" PRIu64
			 " takes its place",
			 id, member->id);
	if (!rc && id != member->id && cmd_is_encrypted(&tls) && say_has_room())
		cmd_note(c,
			 "the certificate of member %" PRIu64 " keeps all its "
			 "rights; run: raft-cert revoke DIR 'member %" PRIu64
			 "'",
			 id, id);
	rk_client_close(client);
	return rc == RK_ABSENT ? RK_OK : rc;
}
