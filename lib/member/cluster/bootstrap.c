/* bootstrap.c - bootstrapping a cluster, and its first election after a
 * start. */

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "disk/store/log.h"
#include "member/cluster/bootstrap.h"
#include "member/cluster/join.h"
#include "member/cluster/members_parts.h"

/* ---- the first election needs the votes of all members ---- */

/* If a member loses its data directory, the new one is blank. So is the
 * directory of a first member that has never run. Suppose that a majority of
 * blank members could elect a leader: then a member that lost its disk and one
 * that starts late could begin a new log, although other members still have the
 * old one. So a candidate with an empty log needs the votes of all other first
 * members, and a member with entries does not vote for it. After the first
 * election, a member is only blank if it lost its disk, and then it does not
 * vote for candidates with entries (incarnations.c).
 *
 * A lost directory must also be recognized if it was lost very early. The first
 * leader has heard from all members, so its first entry is a configuration with
 * the incarnations of their directories. Each later leader has this entry, and
 * so never mistakes a new directory for the lost one. Otherwise a member could
 * vote for a slow candidate, lose its disk, and then acknowledge entries that
 * this candidate does not have.
 *
 * Some clusters began with a configuration without incarnations. There, the
 * leader first appends a configuration with the incarnations of all members
 * that answer it, and only then entries of clients.
 *
 * A cluster that is restored from a snapshot also begins with such an election:
 * all its members have the same entries and have not voted.
 *
 * If two members are candidates at the same time, each refuses its vote to the
 * other, and both lose. As there is no leader, they try again soon.
 *
 * A member that is started alone begins a cluster at once. But it may be the
 * first member of a larger cluster, and have lost its directory. So the new
 * cluster gets a new id, and members and clients of the old cluster do not
 * accept it. When a member of the old cluster sends it a request, it exits, and
 * stores the reason in a file. Without the file, it would run again after a
 * restart, until the next request.
 *
 * The candidate also hears which members are witnesses. If there are too many,
 * it does not use the votes.
 *
 * The core does not know these rules, and only needs a majority of votes. So
 * its votes are held back here until all have come. */

/* This file holds the id of the old cluster that made this member exit. */
#define OLD_CLUSTER "old-cluster"

bool
bootstrap_is_pending(const struct node *n)
{
	struct log_end last = core_last(n->core);
	size_t i;

	if (last.index == 0)
		return true;
	/* In a restored directory, the last entry is a configuration without
	 * incarnations. A configuration from a leader has at least the leader's
	 * own incarnation. */
	if (n->identity.origin[0] == '\0' ||
	    core_configuration(n->core)->index != last.index)
		return false;
	for (i = 0; i < n->addresses.count; i++) {
		if (n->addresses.members[i].incarnation[0] != '\0')
			return false;
	}
	return true;
}

/* Tell the operator what the cluster is waiting for. */
static void
trace_missing(struct node *n, size_t voters)
{
	struct founding *f = &n->members->founding;

	if (f->is_told)
		return;
	f->is_told = true;
	trace_line(n->trace, TRACE_INFO,
		   "a new cluster begins when all its first members are up; "
		   "%zu of %zu are",
		   f->count + 1, voters);
}

/* Keep a vote. False if the member has voted already, in an earlier round. */
static bool
add_vote(struct founding *f, const struct message *m)
{
	size_t i = 0;

	while (i < f->count && f->grants[i].from != m->from)
		i++;
	if (i == LEN(f->grants))
		return true; /* Ignore it: there are never that many voters. */
	f->grants[i] = *m;
	if (i < f->count)
		return false;
	f->count++;
	return true;
}

/* The core ignores votes that came too late. */
static void
release_votes(struct node *n)
{
	struct event ev = {.type = EVENT_RECEIVE};
	struct founding *f = &n->members->founding;
	size_t i;

	for (i = 0; i < f->count; i++) {
		ev.as.receive = &f->grants[i];
		node_step(n, &ev, nullptr);
	}
	f->count = 0;
}

bool
bootstrap_hold_vote(struct node *n, const struct message *m)
{
	size_t voters = core_configuration(n->core)->configuration.voters.count;
	struct founding *f = &n->members->founding;

	if (m->type != MESSAGE_VOTE_REPLY || !bootstrap_is_pending(n) ||
	    voters < 2)
		return false;
	if (!m->as.vote_reply.granted) {
		if (!m->as.vote_reply.pre)
			campaign_soon(n);
		return false;
	}
	if (!m->as.vote_reply.pre && m->term != core_term(n->core))
		/* A vote in another campaign: the core ignores it. */
		return false;
	if (f->term != core_term(n->core) || f->pre != m->as.vote_reply.pre)
		f->count = 0;
	f->term = core_term(n->core);
	f->pre = m->as.vote_reply.pre;
	if (roles_trouble(n) != nullptr) {
		if (!f->is_refused)
			trace_line(n->trace, TRACE_ERROR, "%s",
				   roles_trouble(n));
		f->is_refused = true;
		return true;
	}
	if (!add_vote(f, m))
		trace_missing(n, voters);
	if (f->count == voters - 1)
		release_votes(n);
	return true;
}

bool
bootstrap_is_complete(const struct node *n)
{
	const struct member_address *self =
		addresses_member(&n->addresses, n->self.id);

	return n->addresses.count < 2 || self == nullptr ||
	       self->incarnation[0] != '\0';
}

const char *
bootstrap_trouble(const struct node *n)
{
	if (!bootstrap_is_pending(n))
		return nullptr;
	if (standing_of(n) == STANDING_MEMBER && roles_trouble(n) != nullptr)
		return roles_trouble(n);
	if (!n->members->founding.is_told)
		return nullptr;
	return "a new cluster: it begins when all first members are up";
}

/* ---- a cluster that began in this directory ---- */

void
bootstrap_alone(rk_id id, struct configuration *c, struct addresses *a)
{
	*c = (struct configuration){.voters = {.count = 1, .ids = {id}}};
	/* The same address at each start, although the port may change. */
	*a = (struct addresses){};
	addresses_set(a, id, BOOTSTRAP_URL);
}

const char *
bootstrap_warning(const struct node *n)
{
	struct id_set members;

	configuration_members(&core_configuration(n->core)->configuration,
			      &members);
	if (!n->origin.may_begin_again || members.count < 2)
		return nullptr;
	return "others have joined: replace --new-cluster with --join, and "
	       "restart this member";
}

static enum rk_code
refuse_to_run(const struct node *n, const char *old, struct rk_error *err)
{
	error_set(err, RK_REJECTED,
		  "cluster %.16s has another data directory for member "
		  "%" PRIu64 " than %.100s, which began cluster %s: that was "
		  "lost, or this one took its address",
		  old, n->self.id, n->dir, n->self.cluster);
	return error_hint(
		err,
		"if only the address is wrong, remove %.100s/" OLD_CLUSTER
		" and start it at its own. To return to the old cluster: save "
		"what only this one has (raft-dump), raft-member remove "
		"%" PRIu64 MEMBERS_KEEP_ADVICE
		", empty the directory, " MEMBERS_JOIN_ADVICE
		". To keep the new one: end all members of the old one, "
		"then remove that file",
		n->dir, n->self.id);
}

void
bootstrap_detect_old_cluster(struct node *n, struct slice request)
{
	char old[STORE_ID_TEXT], line[STORE_ID_TEXT + 1];
	struct rk_error err;
	int len;

	if (!identity_is_founder(&n->identity) || n->ending.fatal.code ||
	    !peer_is_from_former_cluster(request, &n->self, old))
		return;
	len = snprintf(line, sizeof line, "%s\n", old);
	if (file_replace(n->dir, OLD_CLUSTER,
			 (struct slice){(const uint8_t *)line, (size_t)len},
			 &err))
		trace_line(n->trace, TRACE_WARNING, "%s", err.text);
	refuse_to_run(n, old, &err);
	node_fail(n, &err);
}

enum rk_code
bootstrap_check(const struct node *n, struct rk_error *err)
{
	struct bytes old = {};
	enum rk_code rc;
	char *path;

	if (!identity_is_founder(&n->identity))
		return RK_OK;
	path = file_path(n->dir, OLD_CLUSTER);
	rc = file_read_whole(path, STORE_ID_TEXT, &old, err);
	mem_free(path);
	if (!rc) {
		bytes_append_char(&old, '\0');
		rc = refuse_to_run(n, (const char *)old.data, err);
	}
	bytes_close(&old);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* ---- a directory that has never run ---- */

static enum rk_code
has_snapshots(const char *dir, bool *has, struct rk_error *err)
{
	char *path = file_path(dir, "snapshot");
	char **names;
	size_t count;
	enum rk_code rc = file_list(path, &names, &count, err);

	mem_free(path);
	*has = count > 0;
	file_list_free(names, count);
	return rc == RK_ABSENT ? RK_OK : rc;
}

static enum rk_code
has_run(const char *dir, const struct identity *id, bool *has,
	struct rk_error *err)
{
	struct log_options options = {.segment_bytes = SEGMENT_BYTES_DEFAULT,
				      .sync = true,
				      .keeps_torn_end = true};
	struct log_recovered there = {};
	struct log_map *map = nullptr;
	struct log *log = nullptr;
	enum rk_code rc = has_snapshots(dir, has, err);

	if (rc || *has)
		return rc;
	rc = log_open(dir, id, &options, (struct log_end){0, 0}, &log, &map,
		      &there, err);
	*has = rc == RK_CORRUPT; /* The start repairs it. */
	if (rc)
		return *has ? RK_OK : rc;
	*has = there.count != 0 || there.compacted.index != 0 ||
	       there.has_voted || there.unknown_files != 0;
	log_close(log);
	log_map_free(map);
	log_recovered_close(&there);
	return RK_OK;
}

static enum rk_code
remove_file(const char *dir, const char *name, struct rk_error *err)
{
	char *path = file_path(dir, name);
	enum rk_code rc = file_unlink(path, err);

	mem_free(path);
	return rc == RK_ABSENT ? RK_OK : rc;
}

static enum rk_code
remove_log(const char *dir, struct rk_error *err)
{
	char *log = file_path(dir, "log");
	char **names = nullptr;
	size_t count = 0, i;
	enum rk_code rc = file_list(log, &names, &count, err);

	for (i = 0; !rc && i < count; i++)
		rc = remove_file(log, names[i], err);
	if (!rc)
		rc = file_sync_dir(log, err);
	file_list_free(names, count);
	mem_free(log);
	return rc;
}

/* If a crash interrupts this, the next start does it again. So the order
 * matters: log.begun is removed before the log, or the log would count as lost,
 * and the identity is removed last. */
static enum rk_code
remove_identity(const char *dir, struct rk_error *err)
{
	enum rk_code rc = remove_file(dir, "log.begun", err);

	if (!rc)
		rc = remove_file(dir, "put-back", err);
	if (!rc)
		rc = file_sync_dir(dir, err);
	if (!rc)
		rc = remove_log(dir, err);
	if (!rc)
		rc = remove_file(dir, "identity.json", err);
	return rc;
}

enum rk_code
bootstrap_reset_unused(const char *dir, bool *is_forgotten,
		       struct rk_error *err)
{
	struct identity any = {}, there;
	bool is_new, has = true;
	enum rk_code rc;
	int lock_fd;

	*is_forgotten = false;
	rc = identity_open(dir, &any, &there, &is_new, &lock_fd, err);
	if (rc)
		return rc;
	if (!there.joined &&
	    (there.origin[0] == '\0' || identity_is_founder(&there)))
		rc = has_run(dir, &there, &has, err);
	if (!rc && !has) {
		rc = remove_identity(dir, err);
		*is_forgotten = !rc;
	}
	file_unlock(lock_fd);
	return rc;
}

/* ---- another list in --cluster ---- */

void
bootstrap_use_list(struct node *n, const struct addresses *list)
{
	n->members->listed = *list;
	trace_line(n->trace, TRACE_WARNING,
		   "--members or --cluster differs from the list that %s began "
		   "with: the log determines the members, and these addresses "
		   "are tried to find them",
		   n->dir);
}

const char *
bootstrap_own_url(const struct node *n)
{
	return addresses_find(&n->members->listed, n->self.id);
}

/* The address of another member; null: there is none. */
static const char *
find_other(const struct addresses *a, rk_id self)
{
	size_t i;

	for (i = 0; i < a->count; i++) {
		if (a->members[i].id != self)
			return a->members[i].url;
	}
	return nullptr;
}

void
bootstrap_announce(struct node *n)
{
	const char *other = find_other(&n->members->listed, n->self.id);

	members_listen_at(n, n->url);
	if (other == nullptr)
		other = find_other(&n->addresses, n->self.id);
	if (other != nullptr && members_moved(n))
		join_moved(n, other);
}

void
bootstrap_switch_address(struct node *n, rk_id id)
{
	const char *known = addresses_find(&n->addresses, id);
	const char *listed = addresses_find(&n->members->listed, id);
	struct id_set *elsewhere = &n->members->elsewhere;

	if (known == nullptr || listed == nullptr || strcmp(known, listed) == 0)
		return;
	if (id_set_contains(elsewhere, id))
		id_set_remove(elsewhere, id);
	else
		id_set_add(elsewhere, id);
}
