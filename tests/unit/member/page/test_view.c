/* test_view.c - the page at GET /, whatever is in it. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "member/page/view.h"
#include "net/status/verdict.h"

#define NOW_MS UINT64_C(1795608000000)

static const char hostile[] = "</title></script>'\"><img src=x onerror=y>&\\";

/* A cluster of two, in which everything that can be a text is `text`. */
struct fixture {
	struct rk_member_status members[2];
	struct rk_cluster_status status;
	char *json;
	struct view view;
	struct bytes out;
};

static void
fill(struct fixture *f, const char *text)
{
	struct rk_member_status *m = f->members;
	struct bytes json = {};

	*f = (struct fixture){.status = {.members = f->members, .count = 2}};
	json_write_steal(&json,
			 json_pack("{s:s, s:s, s:s, s:s, s:s}",
				   "certificate_until", text, "error", text,
				   "disk_warning", text, "keep_warning", text,
				   "keep_cause",
				   strcmp(text, "the group a") == 0 ? "group"
								    : "other"));
	bytes_append_char(&json, '\0');
	f->json = (char *)json.data;
	m[0] = (struct rk_member_status){.id = 1,
					 .reachable = true,
					 .has_stream = true,
					 .json = f->json};
	m[1] = (struct rk_member_status){.id = 2};
	snprintf(m[0].role, sizeof m[0].role, "%.15s", text);
	snprintf(m[0].address, sizeof m[0].address, "http://%s", text);
	snprintf(m[1].address, sizeof m[1].address, "http://%s", text);
	snprintf(m[1].error, sizeof m[1].error, "%s", text);
	snprintf(f->status.reason, sizeof f->status.reason, "%s", text);
	snprintf(f->status.cluster, sizeof f->status.cluster, "%.32s", text);
	f->status.verdict = RK_DEGRADED;
	f->view = (struct view){.status = &f->status,
				.self = m,
				.now_ms = NOW_MS,
				.is_encrypted = true};
	view_write(&f->out, &f->view);
	bytes_append_char(&f->out, '\0');
}

static void
clear(struct fixture *f)
{
	mem_free(f->json);
	bytes_close(&f->out);
}

/* Keep the elements and the names of their attributes, in place of `page`. */
static void
strip(char *page)
{
	const char *p = strstr(page, "</script>");
	char *to = page;
	char quote = '\0';
	bool is_tag = false;

	for (; *p != '\0'; p++) {
		if (quote != '\0') {
			quote = *p == quote ? '\0' : quote;
		} else if (is_tag) {
			if (*p == '"' || *p == '\'')
				quote = *p;
			is_tag = *p != '>';
			*to++ = *p;
		} else if (*p == '<') {
			is_tag = true;
			*to++ = *p;
		}
	}
	*to = '\0';
}

static void
text_of_others_adds_no_element(void **state)
{
	char letters[sizeof hostile] = "";
	struct fixture harmless, bad;

	(void)state;
	memset(letters, 'x', sizeof letters - 1);
	fill(&harmless, letters);
	fill(&bad, hostile);
	assert_null(strstr((const char *)bad.out.data, "<img"));
	strip((char *)harmless.out.data);
	strip((char *)bad.out.data);
	assert_string_equal((const char *)bad.out.data,
			    (const char *)harmless.out.data);
	clear(&harmless);
	clear(&bad);
}

static void
warning_of_the_rules_is_to_do(void **state)
{
	struct fixture f;

	(void)state;
	fill(&f, "the group a");
	assert_non_null(
		strstr((const char *)f.out.data,
		       "</b>: the group a.<dd><code>raft-status --work<"));
	clear(&f);
	fill(&f, "waits");
	assert_non_null(strstr((const char *)f.out.data,
			       "</b>: waits.<dd><code>man raft-node<"));
	clear(&f);
}

/* The page of a cluster with a letter for each member: V is a voter, L a
 * learner, F a voter with a full disk; in lower case the member is down. The
 * first one leads. Checks that the page has `text`, or that it has not. */
static void
check_page(const char *members, const char *address, bool has, const char *text)
{
	struct rk_member_status all[8];
	struct rk_cluster_status status = {.members = all,
					   .count = strlen(members)};
	struct bytes out = {};
	size_t i;

	for (i = 0; i < status.count; i++) {
		all[i] = (struct rk_member_status){
			.id = i + 1,
			.voter = strchr("Ll", members[i]) == nullptr,
			.reachable = strchr("vl", members[i]) == nullptr,
			.leader = 1,
			.has_stream = true};
		strcpy(all[i].role, i == 0 ? "leader" : "follower");
		strcpy(all[i].disk, members[i] == 'F' ? "full" : "ok");
		strcpy(all[i].address, address);
	}
	verdict_judge(&status);
	view_write(&out, &(struct view){.status = &status, .self = all});
	view_write_text(&out, &(struct view){.status = &status, .self = all});
	bytes_append_char(&out, '\0');
	if ((strstr((const char *)out.data, text) != nullptr) != has)
		fail_msg("%s: %s %s", members, has ? "no" : "unexpected", text);
	bytes_close(&out);
}

static void
verdict_says_how_many_may_fail(void **state)
{
	static const char *const cases[][2] = {
		{"V", "healthy</strong>: the next failure can stop"},
		{"VVV", "healthy</strong>: any one member may fail."},
		{"VVVV", "healthy</strong>: any one member may fail."},
		{"VVVVV", "healthy</strong>: any 2 members may fail."},
		{"VVVl", "degraded</strong>: one more member may fail."},
		{"VVvL", "degraded</strong>: the next failure can stop"},
		{"VVF", "degraded</strong>: the next failure can stop"},
		{"VFF", "stopped</strong>: too few members have disk space."},
		{"Vv", "stopped</strong>: start member 2."},
		{"Vvvl", "stopped</strong>: start member 2 or 3."},
		{"vvV", "stopped</strong>: start member 1 or 2."},
		{"vvL", "stopped</strong>: start members 1 and 2."},
		{"Vvvvv", ": start 2 of the members 2, 3, 4 and 5."},
		{"vVV", "stopped</strong>: no leader has a majority."},
		{"VVvl", "degraded: member 3: not reachable; member 4: not "
			 "reachable; leader 1 in term 0, 2 of 4 members up\n"
			 "the next failure can stop the cluster\n"},
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(cases); i++)
		check_page(cases[i][0], "http://host:7400", true, cases[i][1]);
}

static void
promotion_is_offered_only_if_it_helps(void **state)
{
	(void)state;
	check_page("VVL", "http://host:7400", true, "raft-member promote 3<");
	check_page("VVVL", "http://host:7400", false, "raft-member promote");
	check_page("VVl", "http://host:7400", false, "raft-member promote");
}

static void
member_that_is_down_is_started_on_its_host(void **state)
{
	(void)state;
	check_page("VVv", "http://host3:7400", true,
		   ">ssh host3 systemctl start raftkit@3<");
	check_page("VVv", "https://[fd00::3]:7400", true, ">ssh fd00::3 sys");
	check_page("VVv", "http://-v;x:1", true, ">ssh -- &#39;-v;x&#39; sys");
	check_page("Vvv", "http://127.0.0.1:1", true,
		   ">raft-cluster restart 2<");
	/* Through a tunnel, a link to a member would lead nowhere. */
	check_page("VVV", "http://host3:7400", false, "//host3");
}

/* A browser takes only what has these hashes. */
static void
policy_allows_nothing_foreign(void **state)
{
	struct bytes policy = {};
	const char *text;

	(void)state;
	view_policy(&policy);
	bytes_append_char(&policy, '\0');
	text = (const char *)policy.data;
	assert_int_equal(strncmp(text, "default-src 'none'; ", 20), 0);
	assert_non_null(strstr(text, "style-src 'sha256-"));
	assert_non_null(strstr(text, "script-src 'sha256-"));
	assert_null(strstr(text, "unsafe"));
	assert_null(strstr(text, "http"));
	bytes_close(&policy);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(text_of_others_adds_no_element),
		cmocka_unit_test(warning_of_the_rules_is_to_do),
		cmocka_unit_test(verdict_says_how_many_may_fail),
		cmocka_unit_test(promotion_is_offered_only_if_it_helps),
		cmocka_unit_test(member_that_is_down_is_started_on_its_host),
		cmocka_unit_test(policy_allows_nothing_foreign),
	};

	return unit_run("view", tests, LEN(tests));
}
