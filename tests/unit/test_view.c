/* test_view.c - the page at GET /, whatever is in it. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "base/line.h"
#include "page/view.h"

#define NOW_MS UINT64_C(1795608000000)

static const char hostile[] = "</title></script>'\"><img src=x onerror=y>&\\";

/* A cluster of two, in which everything that can be a text is `text`. */
struct fixture {
	struct rk_member_status members[2];
	struct rk_cluster_status status;
	struct bytes lines;
	json_t *recent;
	char *json;
	struct view view;
	struct bytes out;
};

static void
fill(struct fixture *f, const char *text)
{
	struct rk_member_status *m = f->members;
	struct rk_entry entry = {.index = 5,
				 .term = 2,
				 .type = RK_ENTRY_DATA,
				 .time_ms = NOW_MS,
				 .data = text,
				 .len = strlen(text)};
	struct bytes json = {.data = NULL};

	*f = (struct fixture){.status = {.members = f->members, .count = 2}};
	json_write_steal(&json, json_pack("{s:s, s:s}", "error", text,
					  "disk_warning", text));
	bytes_append_char(&json, '\0');
	f->json = (char *)json.data;
	m[0] = (struct rk_member_status){.id = 1,
					 .reachable = true,
					 .has_stream = true,
					 .json = f->json};
	m[1] = (struct rk_member_status){.id = 2};
	snprintf(m[0].role, sizeof m[0].role, "%.15s", text);
	snprintf(m[0].stream.state, sizeof m[0].stream.state, "%.15s", text);
	snprintf(m[0].address, sizeof m[0].address, "http://%s", text);
	snprintf(m[1].address, sizeof m[1].address, "http://%s", text);
	snprintf(m[1].error, sizeof m[1].error, "%s", text);
	snprintf(f->status.reason, sizeof f->status.reason, "%s", text);
	snprintf(f->status.cluster, sizeof f->status.cluster, "%.32s", text);
	f->status.verdict = RK_DEGRADED;
	line_encode(&f->lines, &entry);
	f->recent = json_pack("{s:[{s:i, s:i, s:i, s:i}], s:[{s:i, s:s, s:s}]}",
			      "samples", "ms_ago", 1000, "commit", 5, "lag", 3,
			      "append_p99_us", 2500, "events", "ms_ago", 1000,
			      "type", "leader", "text", text);
	f->view = (struct view){.status = &f->status,
				.self = m,
				.recent = f->recent,
				.lines = {f->lines.data, f->lines.len},
				.first = 5,
				.now_ms = NOW_MS};
	view_write(&f->out, &f->view);
	bytes_append_char(&f->out, '\0');
}

static void
clear(struct fixture *f)
{
	json_decref(f->recent);
	mem_free(f->json);
	bytes_close(&f->lines);
	bytes_close(&f->out);
}

/* Keep the elements and the names of their attributes, in place of `page`. */
static void
strip(char *page)
{
	const char *p = page + strlen(view_head);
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
page_says_what_raft_status_says(void **state)
{
	static const char word[] = "degraded";
	char text[VIEW_SENTENCE_BYTES];
	struct fixture f;

	(void)state;
	fill(&f, "text");
	rk_cluster_status_text(&f.status, text, sizeof text);
	assert_string_equal(text, "degraded: text; member 1: text; term 0, 1 "
				  "of 2 members up");
	assert_non_null(strstr((const char *)f.out.data,
			       "<h1><strong>degraded</strong>: "));
	assert_non_null(strstr((const char *)f.out.data, text + strlen(word)));
	clear(&f);
}

static void
page_tells_why_there_are_no_entries(void **state)
{
	struct fixture f;

	(void)state;
	fill(&f, "text");
	f.out.len = 0;
	f.view.lines.len = 0;
	f.view.unread = "<damaged>";
	view_write(&f.out, &f.view);
	bytes_append_char(&f.out, '\0');
	assert_non_null(strstr((const char *)f.out.data,
			       "They cannot be read: &lt;damaged&gt;"));
	clear(&f);
}

/* A reply of another version, or none. */
static void
missing_memory_is_no_harm(void **state)
{
	const char *const texts[] = {
		"{}",
		"{\"samples\":7,\"events\":{}}",
		("{\"samples\":[{},{\"ms_ago\":-1,\"commit\":\"a\"},[]],"
		 "\"events\":[{},7,{\"type\":3,\"text\":null}]}"),
	};
	struct fixture f;
	json_t *recent;
	size_t i;

	(void)state;
	fill(&f, "text");
	f.view.recent = NULL;
	view_write(&f.out, &f.view);
	for (i = 0; i < LEN(texts); i++) {
		recent = json_loads(texts[i], 0, NULL);
		assert_non_null(recent);
		f.view.recent = recent;
		view_write(&f.out, &f.view);
		json_decref(recent);
	}
	clear(&f);
}

/* Nothing is computed with what no member can mean. */
static void
number_out_of_range_is_left_out(void **state)
{
	struct fixture f;
	json_t *recent;

	(void)state;
	fill(&f, "text");
	recent = json_loads("{\"samples\":[{\"ms_ago\":3,\"commit\":0},"
			    "{\"ms_ago\":2,\"commit\":9223372036854775807,"
			    "\"lag\":9223372036854775807}]}",
			    0, NULL);
	assert_non_null(recent);
	f.view.recent = recent;
	f.out.len = 0;
	view_write(&f.out, &f.view);
	bytes_append_char(&f.out, '\0');
	assert_null(strstr((const char *)f.out.data, "9,223,"));
	json_decref(recent);
	clear(&f);
}

/* A browser takes only what has these hashes. */
static void
policy_allows_nothing_foreign(void **state)
{
	struct bytes policy = {.data = NULL};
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
		cmocka_unit_test(page_says_what_raft_status_says),
		cmocka_unit_test(page_tells_why_there_are_no_entries),
		cmocka_unit_test(missing_memory_is_no_harm),
		cmocka_unit_test(number_out_of_range_is_left_out),
		cmocka_unit_test(policy_allows_nothing_foreign),
	};

	return unit_run("view", tests, LEN(tests));
}
