/* test_client_status.c - how a cluster does, as a client sees it. */

#include "unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cause.h"
#include "base/clock.h"
#include "fake_server.h"
#include "raftkit.h"

#define MEMBERS 3

struct cluster;

struct member {
	struct cluster *cluster;
	unsigned id;
	struct fake_server *server; /* Null: it is down. */
	char url[64];
	const char *_Atomic role;
	_Atomic unsigned leader;
	const char *stream; /* As the leader says: its state. */
	unsigned lag;
	const char *disk;
	const char *fullness; /* Members that it has besides; or null. */
	_Atomic bool hangs;
	unsigned next_leader; /* Once it has said who leads. */
	bool is_other;   /* It has lost its disk, and begun another cluster. */
	bool refuses;    /* It answers members, but not this client. */
	bool is_cut_off; /* From the other members. */
	unsigned delay_ms;    /* Of each status that the client asks for. */
	unsigned hung_calls;  /* This many requests get no reply. */
	unsigned bad_surveys; /* A gateway answers this many in its place. */
	unsigned appends;
};

struct cluster {
	struct member members[MEMBERS];
};

static void
print_streams(const struct cluster *k, unsigned leader, struct bytes *out)
{
	const char *separator = "";
	unsigned i;

	for (i = 0; i < MEMBERS; i++) {
		if (i + 1 == leader)
			continue;
		bytes_printf(out,
			     "%s{\"id\":%u,\"state\":\"%s\",\"match\":9,"
			     "\"next\":10,\"lag\":%u,\"inflight_requests\":0,"
			     "\"inflight_bytes\":0,\"contact_ms_ago\":%s,"
			     "\"errors\":0,\"snapshot_offset\":0,"
			     "\"snapshot_bytes\":0}",
			     separator, i + 1, k->members[i].stream,
			     k->members[i].lag,
			     /* The leader hears one that is only slow. */
			     k->members[i].delay_ms > 0 ? "20" : "null");
		separator = ",";
	}
}

static void
print_addresses(const struct member *m, struct bytes *out)
{
	const struct member *all = m->cluster->members;

	if (m->is_other)
		bytes_printf(out, "{\"%u\":\"%s\"}", m->id, m->url);
	else
		bytes_printf(out, "{\"1\":\"%s\",\"2\":\"%s\",\"3\":\"%s\"}",
			     all[0].url, all[1].url, all[2].url);
}

static void
print_status(const struct member *m, struct bytes *out)
{
	const struct cluster *k = m->cluster;

	bytes_printf(out,
		     "{\"id\":%u,\"cluster\":\"%s\",\"role\":\"%s\","
		     "\"term\":3,\"leader\":%u,\"leader_url\":\"%s\","
		     "\"address\":\"%s\",\"first\":1,\"last\":9,\"commit\":9,"
		     "\"applied\":9,\"snapshot\":null,\"uptime_ms\":1,"
		     "\"disk\":\"%s\",%s\"voters\":[1,2,3],\"learners\":[],"
		     "\"addresses\":",
		     m->id, m->is_other ? "0b1e" : "5c1e", m->role, m->leader,
		     m->leader > 0 ? k->members[m->leader - 1].url : "", m->url,
		     m->disk, m->fullness != nullptr ? m->fullness : "");
	print_addresses(m, out);
	bytes_append_text(out, ",\"error\":null,\"streams\":[");
	if (strcmp(m->role, "leader") == 0)
		print_streams(k, m->id, out);
	bytes_append_text(out, "]}");
}

/* Why `from` gets no status of `m`; null if it does. */
static const char *
why_silent(const struct member *from, const struct member *m)
{
	if (m == from)
		return nullptr;
	if (m->hangs || m->delay_ms >= 1000 || m->is_cut_off ||
	    from->is_cut_off)
		return "no answer in time";
	return m->server == nullptr ? "connection refused" : nullptr;
}

static enum fake_action
serve_survey(struct member *from, struct bytes *out)
{
	const struct member *m, *all = from->cluster->members;
	struct bytes body = {};

	if (from->bad_surveys > 0) {
		from->bad_surveys--;
		fake_reply(out, 502, "", "<h1>Bad Gateway</h1>");
		return FAKE_REPLY;
	}
	bytes_printf(&body, "{\"cluster\":\"%s\",\"leader\":1,\"members\":[",
		     from->is_other ? "0b1e" : "5c1e");
	for (m = all; m < all + MEMBERS; m++) {
		const char *why = why_silent(from, m);

		bytes_printf(&body, "%s{\"id\":%u,\"address\":\"%s\",",
			     m > all ? "," : "", m->id, m->url);
		if (why != nullptr) {
			bytes_printf(
				&body,
				"\"error\":\"%s\",\"cause\":\"%s\",\"status\":"
				"null",
				why,
				cause_name(strcmp(why, "no answer in time") == 0
						   ? CAUSE_LATE
						   : CAUSE_REFUSED));
		} else {
			bytes_append_text(&body, "\"error\":null,\"status\":");
			print_status(m, &body);
		}
		bytes_append_char(&body, '}');
	}
	bytes_printf(&body, "]}%c", '\0');
	fake_reply(out, 200, "", (const char *)body.data);
	bytes_close(&body);
	return FAKE_REPLY;
}

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	struct member *m = user;
	struct bytes body = {};
	char headers[64];

	if (m->hangs)
		return FAKE_HANG;
	if (m->hung_calls > 0) {
		m->hung_calls--;
		return FAKE_HANG;
	}
	if (m->refuses) {
		fake_reply(out, 403, "",
			   "{\"type\":\"/v1/problems/tls-required\","
			   "\"status\":403,\"detail\":\"only encrypted\"}");
		return FAKE_REPLY;
	}
	if (strcmp(r->path, "/v1/cluster") == 0)
		return serve_survey(m, out);
	if (strcmp(r->path, "/v1/status") != 0 && m->is_other) {
		fake_reply(out, 403, "",
			   "{\"type\":\"/v1/problems/wrong-cluster\","
			   "\"title\":\"Wrong cluster\",\"status\":403,"
			   "\"detail\":\"this is cluster 0b1e\","
			   "\"outcome\":\"none\",\"retryable\":false}");
		return FAKE_REPLY;
	}
	if (strcmp(r->path, "/v1/status") != 0 && m->leader != 0) {
		m->appends++;
		snprintf(headers, sizeof headers,
			 "Raft-Node: %u\r\nRaft-Leader: %u\r\n", m->id,
			 m->leader);
		fake_reply(out, 200, headers,
			   "{\"index\":7,\"count\":1,\"term\":3,"
			   "\"runs\":[[7,1]],\"replayed\":false}");
		return FAKE_REPLY;
	}
	if (strcmp(r->path, "/v1/status") != 0) {
		fake_reply(out, 503, "",
			   "{\"type\":\"/v1/problems/no-leader\","
			   "\"title\":\"No leader\",\"status\":503,"
			   "\"detail\":\"none\",\"outcome\":\"none\","
			   "\"retryable\":true}");
		return FAKE_REPLY;
	}
	usleep(1000 * m->delay_ms);
	print_status(m, &body);
	bytes_append_char(&body, '\0');
	fake_reply(out, 200, "", (const char *)body.data);
	bytes_close(&body);
	if (m->next_leader != 0) {
		m->leader = m->next_leader;
		m->role = m->leader == m->id ? "leader" : "follower";
	}
	return FAKE_REPLY;
}

/* `up` of the members run, of which the first leads. */
static struct rk_client *
start(struct cluster *k, unsigned up)
{
	struct rk_client_options options = {.timeout_ms = 500};
	struct rk_client *c;
	struct rk_error err;
	unsigned i;

	*k = (struct cluster){.members = {{.cluster = nullptr}}};
	for (i = 0; i < MEMBERS; i++) {
		k->members[i] =
			(struct member){.cluster = k,
					.id = i + 1,
					.role = i == 0 ? "leader" : "follower",
					.leader = 1,
					.stream = "line-rate",
					.disk = "ok"};
		fake_dead_url(k->members[i].url);
		if (i >= up)
			continue;
		k->members[i].server = fake_server_start(serve, &k->members[i]);
		snprintf(k->members[i].url, sizeof k->members[i].url, "%s",
			 fake_server_url(k->members[i].server));
	}
	options.endpoints = k->members[0].url; /* It names the others. */
	assert_int_equal(rk_client_open(&options, &c, &err), RK_OK);
	return c;
}

static void
stop(struct cluster *k, struct rk_client *c)
{
	unsigned i;

	rk_client_close(c);
	for (i = 0; i < MEMBERS; i++) {
		if (k->members[i].server != nullptr)
			fake_server_stop(k->members[i].server);
	}
}

static void
expect(struct rk_client *c, enum rk_verdict verdict, const char *reason)
{
	struct rk_cluster_status *s;
	struct rk_error err;

	assert_int_equal(rk_client_status(c, &s, &err), RK_OK);
	assert_int_equal(s->count, MEMBERS);
	assert_string_equal(s->reason, reason);
	assert_int_equal(s->verdict, verdict);
	rk_cluster_status_free(s);
}

static void
healthy_when_all_follow_closely(void **state)
{
	struct rk_cluster_status *s;
	struct rk_client *c;
	struct rk_error err;
	struct cluster k;

	(void)state;
	c = start(&k, 3);
	assert_int_equal(rk_client_status(c, &s, &err), RK_OK);
	assert_int_equal(s->verdict, RK_HEALTHY);
	assert_int_equal(s->leader, 1);
	assert_int_equal(s->term, 3);
	assert_string_equal(s->leader_url, k.members[0].url);
	assert_string_equal(s->cluster, "5c1e");
	assert_int_equal(s->members[2].id, 3);
	assert_true(s->members[2].voter);
	assert_true(s->members[2].has_stream);
	assert_false(s->members[0].has_stream);
	assert_int_equal(s->members[2].stream.contact_ms_ago, UINT64_MAX);
	assert_non_null(strstr(s->members[1].json, "\"id\":2"));
	rk_cluster_status_free(s);
	stop(&k, c);
}

static void
degraded_names_the_first_that_ails(void **state)
{
	struct rk_client *c;
	struct cluster k;

	(void)state;
	c = start(&k, 3);
	k.members[1].stream = "lagging";
	expect(c, RK_HEALTHY, ""); /* It has everything nevertheless. */
	k.members[1].lag = 5;
	expect(c, RK_DEGRADED, "member 2: lagging");
	k.members[1].stream = "line-rate";
	k.members[2].disk = "full";
	expect(c, RK_DEGRADED, "member 3: disk full");
	k.members[0].disk = "full";
	expect(c, RK_NO_QUORUM, "members 1, 3: disk full");
	k.members[0].disk = "ok";
	k.members[2].disk = "ok";
	k.members[2].leader = 0;
	expect(c, RK_DEGRADED, "member 3: does not follow the leader");
	stop(&k, c);
	c = start(&k, 2);
	expect(c, RK_DEGRADED, "member 3: connection refused");
	stop(&k, c);
}

static void
no_quorum_when_a_majority_does_not_follow(void **state)
{
	struct rk_client *c;
	struct cluster k;

	(void)state;
	c = start(&k, 3);
	k.members[1].leader = 0;
	k.members[2].leader = 2;
	expect(c, RK_NO_QUORUM, "only 1 of 3 voters follow leader 1");
	k.members[0].role = "follower";
	expect(c, RK_NO_QUORUM, "no leader");
	k.members[1].disk = "full";
	expect(c, RK_NO_QUORUM, "no leader; member 2: disk full");
	stop(&k, c);
}

static void
value_is_had_of_members_that_say_it(void **state)
{
	struct rk_cluster_status *s;
	struct rk_client *c;
	struct rk_error err;
	struct cluster k;
	char value[8];

	(void)state;
	c = start(&k, 2);
	k.members[1].fullness = "\"disk_free_bytes\":123,"
				"\"disk_lasts_ms\":null,"
				"\"disk_warning\":\"too long\",";
	assert_int_equal(rk_client_status(c, &s, &err), RK_OK);
	assert_true(rk_member_value(&s->members[1], "disk_free_bytes", value,
				    sizeof value));
	assert_string_equal(value, "123");
	assert_true(rk_member_value(&s->members[1], "disk_warning", value,
				    sizeof value));
	assert_string_equal(value, "too lon");
	assert_false(rk_member_value(&s->members[1], "disk_lasts_ms", value,
				     sizeof value));
	/* Of an older version, and not reachable. */
	assert_false(rk_member_value(&s->members[0], "disk_free_bytes", value,
				     sizeof value));
	assert_false(rk_member_value(&s->members[2], "disk_free_bytes", value,
				     sizeof value));
	rk_cluster_status_free(s);
	stop(&k, c);
}

static void
new_voter_is_joining_until_the_joint_phase_is_over(void **state)
{
	struct rk_cluster_status *s;
	struct rk_error err;
	struct cluster k;
	struct rk_client *c = start(&k, 3);

	(void)state;
	k.members[0].fullness = "\"old_voters\":[1,2],";
	assert_int_equal(rk_client_status(c, &s, &err), RK_OK);
	assert_true(s->members[1].voter);
	assert_false(s->members[2].voter);
	assert_true(s->members[2].joining);
	rk_cluster_status_free(s);
	stop(&k, c);
}

static enum rk_code
append(struct rk_client *c, struct rk_error *err)
{
	const struct rk_data entry = {"x", 1};
	const struct rk_batch batch = {
		.entries = &entry, .count = 1, .session = "s", .first_seq = 1};
	struct rk_appended done;

	return rk_client_append(c, &batch, &done, err);
}

static void
full_disks_are_named_where_nobody_leads(void **state)
{
	struct rk_client *c;
	struct rk_error err;
	struct cluster k;
	unsigned i;

	(void)state;
	c = start(&k, 3);
	for (i = 0; i < 3; i++) {
		k.members[i].leader = 0;
		k.members[i].role = "follower";
		k.members[i].disk = i == 1 ? "full" : "ok";
	}
	assert_int_equal(append(c, &err), RK_NO_LEADER);
	assert_non_null(strstr(err.text, "(1, 3 up; 2: disk full)"));
	stop(&k, c);
}

/* Who asks a follower is served by it, and then turns to the leader; also when
 * that is another one later. */
static void
append_turns_to_the_leader(void **state)
{
	struct rk_client *c;
	struct rk_error err;
	struct cluster k;
	unsigned i;

	(void)state;
	c = start(&k, 3);
	for (i = 0; i < 3; i++)
		k.members[i].leader = 2;
	for (i = 0; i < 4; i++)
		assert_int_equal(append(c, &err), RK_OK);
	assert_int_equal(k.members[0].appends, 1);
	assert_int_equal(k.members[1].appends, 3);
	for (i = 0; i < 3; i++)
		k.members[i].leader = 3;
	for (i = 0; i < 4; i++)
		assert_int_equal(append(c, &err), RK_OK);
	assert_int_equal(k.members[1].appends, 4);
	assert_int_equal(k.members[2].appends, 3);
	stop(&k, c);
}

static void
connection_to_a_follower_is_not_kept(void **state)
{
	struct rk_client *c;
	struct rk_error err;
	struct cluster k;
	unsigned i, leader;

	(void)state;
	c = start(&k, 3);
	for (leader = 2; leader > 0; leader--) {
		for (i = 0; i < 3; i++)
			k.members[i].leader = leader;
		for (i = 0; i < 4; i++)
			assert_int_equal(append(c, &err), RK_OK);
	}
	assert_true(fake_server_connections(k.members[0].server) >= 2);
	stop(&k, c);
}

/* All members follow the one that hangs when they are asked first. */
static void
new_leader_is_named_while_the_old_one_hangs(void **state)
{
	struct rk_client_options options = {.timeout_ms = 5000};
	struct rk_client *c;
	struct rk_error err;
	struct cluster k;

	(void)state;
	rk_client_close(start(&k, 3));
	k.members[0].hangs = true;
	k.members[1].next_leader = 2;
	k.members[2].next_leader = 2;
	options.endpoints = k.members[1].url;
	assert_int_equal(rk_client_open(&options, &c, &err), RK_OK);
	expect(c, RK_DEGRADED, "member 1: no answer in time");
	stop(&k, c);
}

static void
no_leader_says_who_can_be_reached(void **state)
{
	struct rk_client *c;
	struct rk_error err;
	struct cluster k;

	(void)state;
	c = start(&k, 1);
	k.members[0].leader = 0;
	assert_int_equal(append(c, &err), RK_NO_LEADER);
	assert_string_equal(err.text, "no leader: 1 of 3 members reachable (1 "
				      "up; 2, 3: connection refused)");
	stop(&k, c);
}

static void
no_leader_names_each_endpoint_of_another_cluster(void **state)
{
	struct rk_client_options options = {.timeout_ms = 500,
					    .cluster = "5c1e"};
	char all[3 * sizeof(((struct member *)0)->url)];
	struct cluster k, other;
	struct rk_client *c;
	struct rk_error err;

	(void)state;
	rk_client_close(start(&k, 1));
	rk_client_close(start(&other, 2));
	k.members[0].leader = 0;
	other.members[0].is_other = other.members[1].is_other = true;
	snprintf(all, sizeof all, "%s,%s,%s", k.members[0].url,
		 other.members[0].url, other.members[1].url);
	options.endpoints = all;
	assert_int_equal(rk_client_open(&options, &c, &err), RK_OK);
	assert_int_equal(append(c, &err), RK_NO_LEADER);
	assert_non_null(strstr(err.text, strrchr(other.members[0].url, ':')));
	assert_non_null(strstr(err.text, strrchr(other.members[1].url, ':')));
	stop(&other, nullptr);
	stop(&k, c);
}

static enum fake_action
confuse(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)r;
	fake_reply(out, 200, "", user);
	return FAKE_REPLY;
}

static void
reply_that_is_no_status_is_an_error(void **state)
{
	static const char *const bodies[] = {"", "[]", "{}", "{\"id\":-1}",
					     "<html>"};
	struct rk_client_options options = {.timeout_ms = 500};
	struct rk_cluster_status *s;
	struct fake_server *server;
	struct rk_client *c;
	struct rk_error err;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(bodies); i++) {
		server = fake_server_start(confuse, (void *)bodies[i]);
		options.endpoints = fake_server_url(server);
		assert_int_equal(rk_client_open(&options, &c, &err), RK_OK);
		assert_int_equal(rk_client_status(c, &s, &err), RK_UNREACHABLE);
		rk_client_close(c);
		fake_server_stop(server);
	}
}

static void
another_cluster_is_passed_over(void **state)
{
	struct rk_client_options options = {.timeout_ms = 5000,
					    .cluster = "5c1e"};
	char both[2 * sizeof(((struct member *)0)->url)];
	struct rk_client *c;
	struct rk_error err;
	struct cluster k;

	(void)state;
	c = start(&k, 3);
	k.members[1].is_other = true;
	expect(c, RK_DEGRADED, "member 2: belongs to cluster 0b1e");
	rk_client_close(c);
	snprintf(both, sizeof both, "%s,%s", k.members[1].url,
		 k.members[0].url);
	options.endpoints = both;
	assert_int_equal(rk_client_open(&options, &c, &err), RK_OK);
	assert_int_equal(append(c, &err), RK_OK);
	assert_int_equal(k.members[0].appends, 1);
	/* There is nobody else to wait for. */
	k.members[0].is_other = k.members[2].is_other = true;
	assert_int_equal(append(c, &err), RK_DENIED);
	assert_string_equal(err.text, "this is cluster 0b1e");
	stop(&k, c);
}

static void
cluster_begun_anew_does_not_speak_for_the_old_one(void **state)
{
	struct rk_client_options options = {.timeout_ms = 500};
	struct rk_client *c;
	struct rk_error err;
	struct cluster k;

	(void)state;
	c = start(&k, 2);
	rk_client_close(c);
	k.members[0].is_other = true; /* And leads itself. */
	k.members[1].leader = 0;
	options.endpoints = k.members[1].url;
	assert_int_equal(rk_client_open(&options, &c, &err), RK_OK);
	expect(c, RK_NO_QUORUM, "no leader");
	stop(&k, c);
}

/* ---- members that only other members reach ---- */

static struct rk_client *
open_at(const struct member *m, uint64_t timeout_ms)
{
	const struct rk_client_options options = {.endpoints = m->url,
						  .timeout_ms = timeout_ms};
	struct rk_client *c;
	struct rk_error err;

	assert_int_equal(rk_client_open(&options, &c, &err), RK_OK);
	return c;
}

/* All members run, and only member `id` answers the client. */
static struct rk_client *
start_behind(struct cluster *k, unsigned id)
{
	unsigned i;

	rk_client_close(start(k, MEMBERS));
	for (i = 0; i < MEMBERS; i++)
		k->members[i].refuses = i + 1 != id;
	return open_at(&k->members[id - 1], 60000);
}

static void
member_that_refuses_this_client_is_not_down(void **state)
{
	struct rk_cluster_status *s;
	struct rk_error err;
	struct cluster k;
	struct rk_client *c = start_behind(&k, 2);
	char text[256];

	(void)state;
	assert_int_equal(rk_client_status(c, &s, &err), RK_OK);
	rk_cluster_status_text(s, text, sizeof text);
	assert_string_equal(text, "healthy: leader 1 in term 3, 3 of 3 members "
				  "up; up, but not reachable from here: 1, 3");
	assert_true(s->members[2].has_stream);
	assert_non_null(strstr(s->members[2].json, "\"id\":3"));
	rk_cluster_status_free(s);
	stop(&k, c);
}

static void
answers_through_a_member_are_judged_like_direct_ones(void **state)
{
	struct cluster k;
	struct rk_client *c = start_behind(&k, 1);

	(void)state;
	k.members[2].disk = "full";
	expect(c, RK_DEGRADED, "member 3: disk full");
	k.members[2].disk = "ok";
	k.members[2].hangs = true;
	expect(c, RK_DEGRADED, "member 3: no answer in time");
	k.members[2].hangs = false;
	k.members[1].leader = k.members[2].leader = 0;
	expect(c, RK_NO_QUORUM, "only 1 of 3 voters follow leader 1");
	stop(&k, c);
}

/* Its own status still says that it leads, and that all streams are fine. */
static void
leader_that_is_cut_off_does_not_pass(void **state)
{
	struct cluster k;
	struct rk_client *c = start_behind(&k, 1);

	(void)state;
	k.members[0].is_cut_off = true;
	expect(c, RK_NO_QUORUM, "only 1 of 3 voters follow leader 1");
	stop(&k, c);
}

static void
failed_survey_is_repeated_and_then_no_verdict(void **state)
{
	struct rk_cluster_status *s;
	struct rk_error err;
	struct cluster k;
	struct rk_client *c = start_behind(&k, 1);

	(void)state;
	k.members[0].bad_surveys = 1;
	expect(c, RK_HEALTHY, "");
	assert_false(rk_client_status_partial(c));
	k.members[0].bad_surveys = 100;
	assert_int_equal(rk_client_status(c, &s, &err), RK_UNREACHABLE);
	assert_true(rk_client_status_partial(c));
	assert_non_null(strstr(err.text, "cannot tell whether there is a "
					 "quorum: only 1 of 3 voters"));
	stop(&k, c);
}

static void
proxy_that_chose_a_hung_member_is_asked_again(void **state)
{
	struct cluster k;
	struct rk_client *c = start_behind(&k, 1);

	(void)state;
	k.members[0].hung_calls = 1;
	expect(c, RK_HEALTHY, "");
	stop(&k, c);
}

/* ---- waiting ---- */

static void
waiting_gives_a_slow_member_its_time(void **state)
{
	struct rk_cluster_status *s;
	struct rk_client *c;
	struct rk_error err;
	struct cluster k;

	(void)state;
	rk_client_close(start(&k, 3));
	k.members[2].delay_ms = 1200;
	c = open_at(&k.members[0], 60000);
	assert_int_equal(rk_client_status_wait(c, nullptr, nullptr, &s, &err),
			 RK_OK);
	assert_string_equal(s->reason, "");
	rk_cluster_status_free(s);
	stop(&k, c);
}

static bool
is_third_with_leader(void *user, const struct rk_cluster_status *s)
{
	unsigned *count = user;

	return s->verdict != RK_NO_QUORUM && ++*count == 3;
}

/* Without a timeout, a call that waited for it would never return. */
static void
waiting_is_not_held_up_by_a_hung_member(void **state)
{
	struct rk_cluster_status *s;
	struct rk_client *c;
	struct rk_error err;
	unsigned count = 0;
	struct cluster k;

	(void)state;
	rk_client_close(start(&k, 3));
	k.members[2].hangs = true;
	c = open_at(&k.members[0], 0);
	assert_int_equal(rk_client_status_wait(c, is_third_with_leader, &count,
					       &s, &err),
			 RK_OK);
	assert_string_equal(s->reason, "member 3: no answer in time");
	assert_in_range(fake_server_requests(k.members[2].server), 0, 2);
	rk_cluster_status_free(s);
	stop(&k, c);
}

static void
waiting_lasts_until_the_timeout_if_nobody_is_up(void **state)
{
	const uint64_t begun_ms = clock_now_ms();
	struct rk_cluster_status *s;
	struct rk_error err;
	struct cluster k;
	struct rk_client *c = start(&k, 0);

	(void)state;
	assert_int_equal(rk_client_status_wait(c, nullptr, nullptr, &s, &err),
			 RK_UNREACHABLE);
	assert_non_null(strstr(err.text, "connection refused"));
	assert_true(clock_now_ms() >= begun_ms + 500);
	stop(&k, c);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(healthy_when_all_follow_closely),
		cmocka_unit_test(degraded_names_the_first_that_ails),
		cmocka_unit_test(no_quorum_when_a_majority_does_not_follow),
		cmocka_unit_test(value_is_had_of_members_that_say_it),
		cmocka_unit_test(full_disks_are_named_where_nobody_leads),
		cmocka_unit_test(
			new_voter_is_joining_until_the_joint_phase_is_over),
		cmocka_unit_test(append_turns_to_the_leader),
		cmocka_unit_test(connection_to_a_follower_is_not_kept),
		cmocka_unit_test(new_leader_is_named_while_the_old_one_hangs),
		cmocka_unit_test(another_cluster_is_passed_over),
		cmocka_unit_test(
			cluster_begun_anew_does_not_speak_for_the_old_one),
		cmocka_unit_test(no_leader_says_who_can_be_reached),
		cmocka_unit_test(
			no_leader_names_each_endpoint_of_another_cluster),
		cmocka_unit_test(reply_that_is_no_status_is_an_error),
		cmocka_unit_test(member_that_refuses_this_client_is_not_down),
		cmocka_unit_test(
			answers_through_a_member_are_judged_like_direct_ones),
		cmocka_unit_test(leader_that_is_cut_off_does_not_pass),
		cmocka_unit_test(failed_survey_is_repeated_and_then_no_verdict),
		cmocka_unit_test(proxy_that_chose_a_hung_member_is_asked_again),
		cmocka_unit_test(waiting_gives_a_slow_member_its_time),
		cmocka_unit_test(waiting_is_not_held_up_by_a_hung_member),
		cmocka_unit_test(
			waiting_lasts_until_the_timeout_if_nobody_is_up),
	};

	return unit_run("client_status", tests, LEN(tests));
}
