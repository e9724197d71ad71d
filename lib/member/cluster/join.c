/* join.c - --join: find the cluster and ask it to add this member.
 *
 * A new member asks any member of the cluster for the cluster's id and its
 * members. Then it starts as a learner, and asks to be added until a committed
 * configuration lists it: an entry that is not committed may be lost with its
 * leader. If it is removed before that, the leader says so, and it stops
 * asking. After a restart it continues in this way, but does not ask if it is
 * already a member. It has no vote until its own log says so. */

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "member/cluster/bootstrap.h"
#include "member/cluster/join.h"
#include "member/cluster/member_change.h"
#include "member/cluster/members.h"
#include "member/cluster/standing.h"

/* How long a new member tries to find the cluster; the time limit of each
 * request; the pause between two. */
#define FIND_MS       10000U
#define FIND_AGAIN_MS 1000U
#define FIND_PAUSE_MS 200

/* Time limit of a request to be added, and the pause before the next one. */
#define ASK_MS   10000
#define PAUSE_MS 1000

struct join {
	char url[LIMIT_URL_BYTES]; /* URL of the member to ask. */
	/* Index of the configuration that the asked member knew at the
	 * start. */
	rk_index known;
	bool asking;
	/* The last request was successful, so the cluster knows the address. */
	bool was_answered;
	uint64_t next_ms;
	size_t turn;
	/* A clone stops asking. Otherwise it would take the member's place at
	 * its next reboot, without the votes and entries since the copy. */
	bool is_clone;
	/* Checksums of the last reasons that were traced. The members are asked
	 * in turn, and each may fail in its own way. */
	uint32_t traced[LIMIT_MEMBERS + 1];
	size_t traced_count;
};

/* ---- before the directory is opened ---- */

/* A request during the start, when the reactor does not run yet. */
struct lookup {
	bool is_done;
	struct bytes body;
	struct rk_error err; /* Code RK_OK: there was a good answer. */
};

static void
on_found(void *user, struct outbound_call *call,
	 const struct outbound_reply *reply)
{
	struct lookup *q = user;

	(void)call;
	q->is_done = true;
	q->err.code = RK_OK;
	if (reply->outcome != OUTBOUND_OK)
		error_set(&q->err, RK_UNREACHABLE, "%s", reply->why);
	else if (reply->status != 200)
		problem_decode(reply->status, reply->body, &q->err, nullptr);
	else
		bytes_append(&q->body, reply->body.data, reply->body.len);
}

static enum rk_code
get(struct node *n, const char *path, uint64_t timeout_ms, struct lookup *q,
    struct rk_error *err)
{
	const char *url = n->join->url;
	uint64_t until_ms = clock_now_ms() + timeout_ms;
	const struct outbound_request request = {
		.method = "GET",
		.url = url,
		.path = path,
		.lane = LANE_STATUS,
		.stall_ms = FIND_AGAIN_MS,
		.max_reply_bytes = LIMIT_JSON_BYTES,
		.user = q,
		.done = on_found,
	};

	do {
		q->is_done = false;
		outbound_start(n->out, &request);
		while (!q->is_done)
			outbound_wait(n->out, FIND_PAUSE_MS);
		if (!q->err.code)
			return RK_OK;
		outbound_wait(n->out, FIND_PAUSE_MS);
	} while (clock_now_ms() < until_ms);
	*err = q->err;
	error_wrap(err, "--join: ask %s for its cluster",
		   node_show_url(n, url).text);
	return error_hint(err, "is a member of the cluster running there?");
}

static enum rk_code
read_reply(struct slice text, struct membership *m, char cluster[17],
	   rk_index *known, struct rk_error *err)
{
	enum rk_code rc;
	const char *id;
	json_t *root;

	rc = json_read(text, LIMIT_JSON_BYTES, &root, err);
	if (rc)
		return error_wrap(err, "--join");
	rc = json_get_text(root, "cluster", &id, err);
	if (!rc && !members_incarnation_is_valid(id))
		rc = error_set(err, RK_USAGE, "no cluster id");
	if (!rc)
		rc = json_get_u64(root, "index", LIMIT_NUMBER, known, err);
	if (!rc)
		memcpy(cluster, id, 17);
	json_decref(root);
	if (!rc)
		rc = members_decode(text, &m->sets, &m->addresses, err);
	return rc ? error_wrap(err, "--join: the answer") : RK_OK;
}

/* Ask for the id and the members of the cluster. Depending on `path`, the asked
 * member or its leader answers. */
static enum rk_code
fetch_members(struct node *n, const char *path, uint64_t timeout_ms,
	      struct membership *m, char cluster[17], struct rk_error *err)
{
	struct lookup q = {};
	enum rk_code rc = get(n, path, timeout_ms, &q, err);

	if (!rc)
		rc = read_reply((struct slice){q.body.data, q.body.len}, m,
				cluster, &n->join->known, err);
	bytes_close(&q.body);
	return rc;
}

/* If the cluster has a member with this id and another directory, this new
 * directory cannot have the id. */
static enum rk_code
check_id_is_free(const struct node *n, const struct membership *m,
		 const struct rk_member *member, struct rk_error *err)
{
	const struct member_address *a =
		addresses_member(&m->addresses, member->id);

	if (a == nullptr || a->incarnation[0] == '\0')
		return RK_OK;
	error_set(err, RK_REJECTED,
		  "member %" PRIu64 " is in the cluster, at %s, with another "
		  "data directory than %s",
		  member->id, node_show_url(n, a->url).text, member->dir);
	return error_hint(err,
			  "choose another id; or, if its directory is lost: "
			  "raft-member remove %" PRIu64 MEMBERS_KEEP_ADVICE
			  ", then start this "
			  "again",
			  member->id);
}

/* A witness cannot join a cluster that has one. */
static enum rk_code
check_role_is_free(const struct node *n, const struct addresses *a, rk_id id,
		   struct rk_error *err)
{
	const struct member_address *m;

	for (m = a->members; m < a->members + a->count; m++) {
		if (n->settings.witness != 0 && m->witness && m->id != id)
			return member_change_second_witness(m->id, err);
	}
	return RK_OK;
}

/* Check that this member's id and role are free. If not, ask the leader to be
 * sure: the asked member may not know yet that the old member was removed. */
static enum rk_code
check_with_leader(struct node *n, const struct rk_member *member,
		  struct membership *m, char cluster[17], struct rk_error *err)
{
	struct rk_error why;

	if (check_id_is_free(n, m, member, err) == RK_OK &&
	    check_role_is_free(n, &m->addresses, member->id, err) == RK_OK)
		return RK_OK;
	if (fetch_members(n, "/v1/members?level=leader", FIND_MS, m, cluster,
			  &why) == RK_OK)
		return check_id_is_free(n, m, member, err)
			       ? err->code
			       : check_role_is_free(n, &m->addresses,
						    member->id, err);
	if (check_id_is_free(n, m, member, err) == RK_OK)
		return check_role_is_free(n, &m->addresses, member->id, err);
	error_set(err, why.code,
		  "--join: %s has member %" PRIu64 " in its cluster already, "
		  "and no leader confirms that it was removed",
		  node_show_url(n, n->join->url).text, member->id);
	return error_hint(err, "try again when the cluster has a leader, or "
			       "choose another id");
}

/* Use a configuration in which only another member votes: without a log, this
 * member only knows that there are others. */
static void
use_placeholder(struct membership *m, rk_id id, const char *url)
{
	rk_id other = id == 1 ? 2 : 1;

	*m = (struct membership){.sets.voters = {.count = 1, .ids = {other}}};
	addresses_set(&m->addresses, other, url);
}

/* Like fetch_members(), for a directory with an identity. The answer matters
 * little, as the log usually has the members. */
static enum rk_code
learn_again(struct node *n, const struct rk_member *member,
	    const struct identity *own, struct membership *m,
	    struct rk_error *err)
{
	const char *url = n->join->url;
	struct rk_error ignored;
	char cluster[17];

	if (fetch_members(n, "/v1/members", 0, m, cluster, &ignored)) {
		use_placeholder(m, member->id, url);
		return RK_OK;
	}
	if (strcmp(cluster, own->cluster) == 0)
		return RK_OK;
	if (identity_is_founder(own)) {
		error_set(err, RK_USAGE,
			  "--join: %s belongs to cluster %s, and %s to cluster "
			  "%s, which began there",
			  node_show_url(n, url).text, cluster, member->dir,
			  own->cluster);
		return error_hint(
			err, "if the one there lost its disk, name another "
			     "member; only to join the other cluster, and "
			     "lose what this one has, empty the directory");
	}
	/* The member at `url` has lost its directory and has begun a new
	 * cluster. */
	trace_line(n->trace, TRACE_WARNING,
		   "--join: %s belongs to cluster %s, not to this one",
		   node_show_url(n, url).text, cluster);
	use_placeholder(m, member->id, url);
	return RK_OK;
}

/* Remove this member from `m`, and make sure that another voter remains. */
static void
leave_out(struct membership *m, rk_id id, const char *url)
{
	m->sets.old.count = 0;
	id_set_remove(&m->sets.voters, id);
	id_set_remove(&m->sets.learners, id);
	if (m->sets.voters.count == 0)
		use_placeholder(m, id, url);
	member_change_trim(m);
}

enum rk_code
join_begin(struct node *n, const struct rk_member *member,
	   struct configuration *initial, struct addresses *addresses,
	   char cluster[17], struct rk_error *err)
{
	struct identity identity = {};
	const char *address = member->join;
	struct membership m;
	enum rk_code rc;
	bool is_new;

	n->join = mem_alloc(1, sizeof *n->join);
	n->join->known = LIMIT_NUMBER;
	if (n->trust != nullptr && strncmp(address, "https://", 8) == 0)
		address += 8;
	if (!url_complete(address, strlen(address), n->join->url) ||
	    !url_is_valid(n->join->url))
		return error_set(err, RK_USAGE,
				 "--join: %.100s is not an address like "
				 "http://127.0.0.1:7401",
				 member->join);
	is_new = identity_read(member->dir, &identity, err) == RK_ABSENT;
	rc = is_new ? fetch_members(n, "/v1/members", FIND_MS, &m, cluster, err)
		    : learn_again(n, member, &identity, &m, err);
	if (rc)
		return rc;
	if (is_new && check_with_leader(n, member, &m, cluster, err))
		return err->code;
	if (!is_new)
		cluster[0] = '\0';
	if (identity_is_founder(&identity))
		bootstrap_alone(member->id, &m.sets, &m.addresses);
	else
		leave_out(&m, member->id, n->join->url);
	*initial = m.sets;
	*addresses = m.addresses;
	/* Its own log has no entries yet, so none are forgotten. */
	addresses->version = 0;
	addresses->omits_authors = false;
	addresses->kept = (struct beginning){};
	return RK_OK;
}

void
join_moved(struct node *n, const char *url)
{
	if (n->join != nullptr)
		return;
	n->join = mem_alloc(1, sizeof *n->join);
	n->join->known = LIMIT_NUMBER;
	snprintf(n->join->url, sizeof n->join->url, "%s", url);
}

/* ---- asking to be added ---- */

static void
trace_once(struct node *n, const char *why)
{
	const uint32_t sum = crc32c(0, why, strlen(why));
	struct join *j = n->join;
	size_t i;

	for (i = 0; i < j->traced_count && i < LEN(j->traced); i++) {
		if (j->traced[i] == sum)
			return;
	}
	j->traced[j->traced_count++ % LEN(j->traced)] = sum;
	trace_line(n->trace, TRACE_WARNING, "asked to be added: %s", why);
}

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct node *n = user;
	struct join *j = n->join;
	struct rk_error err;

	(void)call;
	if (reply->outcome == OUTBOUND_CANCELLED)
		return;
	j->asking = false;
	j->next_ms = n->now_ms + PAUSE_MS;
	j->was_answered = reply->outcome == OUTBOUND_OK && reply->status == 200;
	if (j->was_answered)
		return;
	j->turn++;
	if (reply->outcome != OUTBOUND_OK) {
		error_set(&err, RK_UNREACHABLE, "%s", reply->why);
	} else if (problem_is(reply->body, PROBLEM_WAS_REMOVED)) {
		standing_abandon_join(n);
		return;
	} else {
		problem_decode(reply->status, reply->body, &err, nullptr);
	}
	j->is_clone = reply->outcome == OUTBOUND_OK &&
		      problem_is(reply->body, PROBLEM_CLONE);
	if (j->is_clone)
		trace_line(n->trace, TRACE_ERROR,
			   "the new address is refused: %s; %s", err.text,
			   err.hint);
	else
		trace_once(n, err.text);
}

static void
ask(struct node *n)
{
	static const char *const headers[] = {"Content-Type: application/json",
					      nullptr};
	struct join *j = n->join;
	size_t turn = j->turn % (n->addresses.count + 1);
	struct outbound_request request = {
		.method = "POST",
		.url = turn != 0 ? n->addresses.members[turn - 1].url : j->url,
		.path = "/v1/members",
		.lane = LANE_STATUS,
		.headers = headers,
		.deadline_ms = ASK_MS,
		.user = n,
		.done = on_answer,
	};
	struct bytes body = {};

	bytes_printf(&body,
		     "{\"id\":%" PRIu64
		     ",\"url\":\"%s\",\"incarnation\":\"%s\",\"role\":\"%s\","
		     "\"known_index\":%" PRIu64 ",\"knows\":%d%s}",
		     n->self.id, n->url, n->self.incarnation, "joining",
		     j->known, CLUSTER_VERSION,
		     n->self.is_witness ? ",\"witness\":true" : "");
	request.head = (struct slice){body.data, body.len};
	j->asking = true;
	node_ask(n, request);
	bytes_close(&body);
}

void
join_tick(struct node *n)
{
	struct join *j = n->join;

	if (j == nullptr || j->asking || j->is_clone)
		return;
	standing_note_joined(n);
	if (n->url[0] == '\0' || n->now_ms < j->next_ms)
		return;
	/* Ask to be added; or, if the address has changed, report the new
	 * one. */
	if (standing_is_joining(n) || (standing_of(n) == STANDING_MEMBER &&
				       !j->was_answered && members_moved(n)))
		ask(n);
}

uint64_t
join_deadline_ms(const struct node *n)
{
	const struct join *j = n->join;

	if (j == nullptr || j->asking || j->is_clone || !standing_is_joining(n))
		return 0;
	return j->next_ms != 0 ? j->next_ms : n->now_ms;
}
