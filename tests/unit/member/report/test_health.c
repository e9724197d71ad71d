/* test_health.c - the status, the verdict, the page and the metric agree.
 *
 * Here the modules only claim their problems. Tests of real clusters have the
 * other kinds: see reports_problem in programs/helpers.bash. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "alone.h"
#include "base/error.h"
#include "member/cluster/members_parts.h"
#include "member/page/view.h"
#include "member/report/status.h"
#include "member/services/signing.h"
#include "net/status/codec_status.h"
#include "net/status/verdict.h"

#define MESSAGE "something is wrong"

static const char *claimed = "", *message = MESSAGE;

static bool
is(const char *kind)
{
	return strcmp(claimed, kind) == 0;
}

const char *__wrap_diverged_foreign_leader_trouble(const struct node *n);
const char *__wrap_diverged_survivor_trouble(const struct node *n);
const char *__wrap_access_lists_error(const struct node *n);
const char *__wrap_campaign_trouble(const struct node *n);
const char *__wrap_bootstrap_trouble(const struct node *n);
bool __wrap_fullness_warns(const struct node *n, char *text);
bool __wrap_key_room_warns(const struct node *n, char *text);
struct signing_state __wrap_signing_state(const struct node *n);

const char *
__wrap_diverged_foreign_leader_trouble(const struct node *n)
{
	(void)n;
	return is("other-log") ? message : nullptr;
}

const char *
__wrap_diverged_survivor_trouble(const struct node *n)
{
	(void)n;
	return is("last-copy") ? message : nullptr;
}

const char *
__wrap_access_lists_error(const struct node *n)
{
	(void)n;
	return is("certificate-refused") ? message : nullptr;
}

const char *
__wrap_campaign_trouble(const struct node *n)
{
	(void)n;
	return is("term-limit") ? message : nullptr;
}

const char *
__wrap_bootstrap_trouble(const struct node *n)
{
	(void)n;
	return is("bootstrap") ? message : nullptr;
}

bool
__wrap_fullness_warns(const struct node *n, char *text)
{
	(void)n;
	memcpy(text, MESSAGE, sizeof MESSAGE);
	return is("disk-filling");
}

bool
__wrap_key_room_warns(const struct node *n, char *text)
{
	(void)n;
	memcpy(text, MESSAGE, sizeof MESSAGE);
	return is("key-limits");
}

struct signing_state
__wrap_signing_state(const struct node *n)
{
	(void)n;
	return (struct signing_state){.warning = is("head-waits") ? message
								  : nullptr};
}

/* `out` has `text`, and is UTF-8. It is closed. */
static void
check_output(struct bytes *out, const char *text)
{
	assert_true(bytes_is_utf8(out->data, out->len));
	if (memmem(out->data, out->len, text, strlen(text)) == nullptr)
		fail_msg("no %s in %.*s", text, (int)out->len, out->data);
	bytes_close(out);
}

static void
check_metric(struct node *n, const char *kind, bool is_error, int value)
{
	struct bytes out = {};
	char line[128];

	snprintf(line, sizeof line,
		 "\nraftkit_problem{kind=\"%s\",level=\"%s\"} %d\n", kind,
		 is_error ? "error" : "warning", value);
	metrics_write(n, &out);
	check_output(&out, line);
}

static void
reports_problem(struct node *n, const char *kind, const char *field,
		const char *text)
{
	const bool is_error = strcmp(field, "error") == 0;
	struct rk_member_status m = {.reachable = true, .voter = true};
	struct rk_cluster_status s = {.members = &m, .count = 1};
	struct bytes json = {}, page = {}, verdict = {};
	struct rk_error err;
	char line[1024];
	json_t *status;

	claimed = kind;
	check_metric(n, kind, is_error, 1);
	status = status_object(n);
	claimed = "";
	assert_non_null(strstr(json_optional_text(status, field), text));
	assert_int_equal(status_decode(status, &m, &err), RK_OK);
	json_write_steal(&json, status);
	bytes_append_char(&json, '\0');
	m.json = (char *)json.data;
	verdict_judge(&s);
	assert_int_equal(s.verdict == RK_HEALTHY, !is_error);
	rk_cluster_status_text(&s, line, sizeof line);
	bytes_append_text(&verdict, s.leader != 0 ? line : m.error);
	check_output(&verdict, text);
	view_write(&page, &(struct view){.status = &s, .self = &m});
	check_output(&page, text);
	bytes_close(&json);
}

static struct node *
leader_of(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "POST /v1/log", "x"), 200);
	message = MESSAGE;
	return f->node;
}

static void
problem_reaches_all_readers(void **state)
{
	struct node *n = leader_of(state);

	reports_problem(n, "other-log", "error", MESSAGE);
	reports_problem(n, "last-copy", "error", MESSAGE);
	reports_problem(n, "certificate-refused", "error", MESSAGE);
	reports_problem(n, "term-limit", "error", MESSAGE);
	reports_problem(n, "bootstrap", "error", MESSAGE);
	reports_problem(n, "disk-filling", "disk_warning", MESSAGE);
	reports_problem(n, "key-limits", "keys_warning", MESSAGE);
	reports_problem(n, "head-waits", "head_warning", MESSAGE);
	n->members->told_removed = true;
	reports_problem(n, "removed", "error", "removed from the cluster");
	n->members->told_removed = false;
	check_metric(n, "removed", true, 0);

	/* The configuration does not have this id. */
	n->self.id++;
	n->members->joining = true;
	reports_problem(n, "joining", "error", "asking to be added");
	n->members->joining = false;
	n->self.id--;
}

static void
first_error_hides_no_other_from_the_metric(void **state)
{
	struct node *n = leader_of(state);

	error_set(&n->ending.retired, RK_FAILED, "cannot read the log");
	reports_problem(n, "ending", "error", "cannot read the log");
	reports_problem(n, "term-limit", "error", "cannot read the log");
	n->ending.retired.code = RK_OK;
}

/* A client cuts it once more, after 127 bytes. */
static void
message_that_is_cut_in_a_character_is_reported(void **state)
{
	struct node *n = leader_of(state);
	char text[202] = "";
	size_t i;

	for (i = 0; i < sizeof text - 1; i++)
		text[i] = "\xd0\x9e"[i % 2];
	message = text;
	reports_problem(n, "term-limit", "error", "\xd0\x9e\xd0\x9e");
	message = MESSAGE;
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, alone_setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(problem_reaches_all_readers),
		TEST(first_error_hides_no_other_from_the_metric),
		TEST(message_that_is_cut_in_a_character_is_reported),
	};

	return unit_run("health", tests, LEN(tests));
}
