/* test_proxy.c - requests that wait for a leader, or for its answer.
 *
 * The linker puts the functions below in place of the rest of the member
 * (-Wl,--wrap; see tests.mk). It follows `leader`. */

#include "unit.h"

#include <string.h>

#include "member/api/proxy.h"
#include "member/cluster/reach.h"
#include "member/cluster/standing.h"
#include "member/reply/reply.h"

#define CALLS    8
#define REQUESTS 8192

/* How many waiting takes this member forwards at a time. */
#define TAKES 2

/* A request is known by its place here, from 1 on. It only reads, if it has no
 * entry. */
struct asked {
	const char *entry;
	size_t len;
	const char *key;
	const char *wait_ms;
	const char *take; /* Its URL, if it is a take. */
	bool has_left;
	bool only_reads; /* Its client, by now. */
	int status; /* Of its answer; -1: a problem of this member's own. */
	char answer[64];
};

/* What the member sees and does; the wrappers have no other place for it. */
static rk_id leader;
static bool is_stranger; /* Something else answers at the leader's address. */
static struct outbound_request calls[CALLS];
static char bodies[CALLS][BUNDLE_ENTRIES * 16];
static char headers[CALLS][512]; /* Each one in a line. */
static size_t call_count;
static struct asked asked[REQUESTS + 1];

bool __wrap_node_is_leader(const struct node *n);
const char *__wrap_members_leader_url(const struct node *n);
bool __wrap_standing_is_outside(const struct node *n);
rk_id __wrap_core_leader(const struct core *c);
rk_term __wrap_core_term(const struct core *c);
enum inbound_method __wrap_inbound_method(const struct inbound_request *r);
const char *__wrap_inbound_url(const struct inbound_request *r);
const char *__wrap_inbound_header(const struct inbound_request *r,
				  const char *name);
const char *__wrap_inbound_query(const struct inbound_request *r,
				 const char *name);
enum who_scope __wrap_inbound_scope(const struct inbound_request *r);
bool __wrap_inbound_client(const struct inbound_request *r, struct who *who);
struct slice __wrap_inbound_body(const struct inbound_request *r);
bool __wrap_inbound_is_gone(const struct inbound_request *r);
bool __wrap_inbound_has_left(const struct inbound_request *r);
bool __wrap_outbound_was_sent(const struct outbound_call *call);
bool __wrap_reply_charge(struct node *n, struct inbound_request *r,
			 size_t bytes);
void __wrap_reply_problem(struct node *n, struct inbound_request *r,
			  enum problem_kind kind, const char *hint,
			  const char *format, ...);
struct outbound_call *
__wrap_outbound_start(struct outbound *out,
		      const struct outbound_request *request);
const char *__wrap_outbound_reply_header(const struct outbound_call *call,
					 const char *name);
void __wrap_inbound_add_number(struct inbound_request *r, const char *name,
			       uint64_t value);
void __wrap_reply_send(struct node *n, struct inbound_request *r, int status,
		       const char *type, struct bytes *body);
void __wrap_reply_send_long(struct node *n, struct inbound_request *r,
			    const char *type, struct bytes *body);
void __wrap_outbound_cancel(struct outbound_call *call);
uint64_t __wrap_outbound_moved_ms(struct outbound_call *call);
bool __wrap_interim_is_wanted(const struct node *n);

static struct asked *
find(const struct inbound_request *r)
{
	return &asked[(uintptr_t)r];
}

bool
__wrap_node_is_leader(const struct node *n)
{
	(void)n;
	return false;
}

bool
__wrap_interim_is_wanted(const struct node *)
{
	return false;
}

const char *
__wrap_members_leader_url(const struct node *n)
{
	(void)n;
	return "http://127.0.0.1:7402";
}

bool
__wrap_standing_is_outside(const struct node *n)
{
	(void)n;
	return false;
}

rk_id
__wrap_core_leader(const struct core *c)
{
	(void)c;
	return leader;
}

rk_term
__wrap_core_term(const struct core *c)
{
	(void)c;
	return leader;
}

enum inbound_method
__wrap_inbound_method(const struct inbound_request *r)
{
	return find(r)->entry ? INBOUND_POST : INBOUND_GET;
}

const char *
__wrap_inbound_url(const struct inbound_request *r)
{
	if (find(r)->take != nullptr)
		return find(r)->take;
	return find(r)->entry ? "/v1/log" : "/v1/recent?level=leader";
}

const char *
__wrap_inbound_query(const struct inbound_request *r, const char *name)
{
	return strstr(__wrap_inbound_url(r), name) != nullptr ? "1s" : nullptr;
}

const char *
__wrap_inbound_header(const struct inbound_request *r, const char *name)
{
	if (strcmp(name, "Raft-Wait-Ms") == 0)
		return find(r)->wait_ms;
	return strcmp(name, "Idempotency-Key") == 0 ? find(r)->key : nullptr;
}

enum who_scope
__wrap_inbound_scope(const struct inbound_request *r)
{
	return find(r)->only_reads ? SCOPE_READ : SCOPE_ADMIN;
}

bool
__wrap_inbound_client(const struct inbound_request *r, struct who *who)
{
	*who = (struct who){.scope = __wrap_inbound_scope(r)};
	return false;
}

struct slice
__wrap_inbound_body(const struct inbound_request *r)
{
	return (struct slice){(const uint8_t *)find(r)->entry, find(r)->len};
}

bool
__wrap_inbound_is_gone(const struct inbound_request *r)
{
	(void)r;
	return false;
}

bool
__wrap_inbound_has_left(const struct inbound_request *r)
{
	return find(r)->has_left;
}

bool
__wrap_reply_charge(struct node *n, struct inbound_request *r, size_t bytes)
{
	(void)n;
	(void)r;
	(void)bytes;
	return true;
}

void
__wrap_reply_problem(struct node *n, struct inbound_request *r,
		     enum problem_kind kind, const char *hint,
		     const char *format, ...)
{
	(void)n;
	(void)kind;
	(void)hint;
	(void)format;
	find(r)->status = -1;
}

void
__wrap_reply_send(struct node *n, struct inbound_request *r, int status,
		  const char *type, struct bytes *body)
{
	struct asked *a = find(r);

	(void)n;
	(void)type;
	assert_true(body->len < sizeof a->answer);
	memcpy(a->answer, body->data, body->len);
	a->answer[body->len] = '\0';
	a->status = status;
	bytes_close(body);
}

void
__wrap_reply_send_long(struct node *n, struct inbound_request *r,
		       const char *type, struct bytes *body)
{
	__wrap_reply_send(n, r, 200, type, body);
}

void
__wrap_inbound_add_number(struct inbound_request *r, const char *name,
			  uint64_t value)
{
	(void)r;
	(void)name;
	(void)value;
}

const char *
__wrap_outbound_reply_header(const struct outbound_call *call, const char *name)
{
	(void)call;
	return strcmp(name, "Raft-Node") == 0 && !is_stranger ? "2" : nullptr;
}

/* A call is known by its place in `calls`, from 1 on. */
struct outbound_call *
__wrap_outbound_start(struct outbound *out,
		      const struct outbound_request *request)
{
	const char *const *header;
	char *to = headers[call_count];

	(void)out;
	assert_true(call_count < CALLS);
	for (header = request->headers; *header; header++)
		to += sprintf(to, "%s\n", *header);
	assert_true(request->head.len <= sizeof bodies[0]);
	if (request->head.len)
		memcpy(bodies[call_count], request->head.data,
		       request->head.len);
	calls[call_count++] = *request;
	return (struct outbound_call *)(uintptr_t)call_count;
}

uint64_t
__wrap_outbound_moved_ms(struct outbound_call *call)
{
	(void)call;
	return 0;
}

bool __wrap_outbound_awaits_kernel(const struct outbound_call *call);

bool
__wrap_outbound_awaits_kernel(const struct outbound_call *call)
{
	(void)call;
	return false;
}

void
__wrap_outbound_cancel(struct outbound_call *call)
{
	const struct outbound_request *request = &calls[(uintptr_t)call - 1];

	request->done(request->user, call,
		      &(struct outbound_reply){.outcome = OUTBOUND_CANCELLED});
}

bool
__wrap_outbound_was_sent(const struct outbound_call *call)
{
	(void)call;
	return true;
}

/* The leader answers the call with this place. */
static void
answer(size_t call, int status, const char *text)
{
	const struct outbound_request *request = &calls[call];

	request->done(request->user, nullptr,
		      &(struct outbound_reply){
			      .outcome = OUTBOUND_OK,
			      .status = status,
			      .body = {(const uint8_t *)text, strlen(text)}});
}

static size_t
count_status(int status)
{
	size_t count = 0, i;

	for (i = 1; i <= REQUESTS; i++)
		count += asked[i].status == status;
	return count;
}

static int
begin(void **state)
{
	struct node *n = mem_alloc(1, sizeof *n);

	memset(asked, 0, sizeof asked);
	call_count = 0;
	leader = 2;
	proxy_open(n);
	reach_open(n);
	n->self.cluster = "123abc";
	n->now_ms = 1000;
	n->forwarded_takes_most = TAKES;
	*state = n;
	return 0;
}

static int
end(void **state)
{
	struct node *n = *state;

	proxy_close(n);
	reach_close(n);
	mem_free(n);
	return 0;
}

/* The member gets an entry as the request `r`. */
static void
ask(struct node *n, uintptr_t r, const char *entry)
{
	asked[r].entry = entry;
	asked[r].len = strlen(entry);
	proxy_handle(n, (struct inbound_request *)r, nullptr);
}

static void
new_leader_gets_all_that_wait(void **state)
{
	struct node *n = *state;
	uintptr_t call;

	proxy_handle(n, (struct inbound_request *)1, nullptr);
	proxy_tick(n);
	assert_int_equal(call_count, 1);
	proxy_handle(n, (struct inbound_request *)2, nullptr);
	/* The first request waits again, behind the second one. */
	leader = 3;
	proxy_tick(n);
	assert_int_equal(call_count, 2);
	n->now_ms += 1000;
	proxy_tick(n);
	assert_int_equal(call_count, 3);
	assert_int_equal(count_status(-1), 0);
	n->ending.is_closing = true;
	for (call = 2; call <= 3; call++)
		__wrap_outbound_cancel((struct outbound_call *)call);
	assert_int_equal(count_status(-1), 2);
}

static void
entries_of_several_clients_go_together(void **state)
{
	static const char sent[] = "one\0two\nlines\0\0";
	struct node *n = *state;

	ask(n, 1, "one");
	ask(n, 2, "two\nlines");
	ask(n, 3, "");
	proxy_tick(n);
	assert_int_equal(call_count, 1);
	assert_string_equal(calls[0].path, "/v1/log?split=null");
	assert_true(calls[0].once);
	assert_int_equal(calls[0].head.len, sizeof sent - 1);
	assert_memory_equal(bodies[0], sent, sizeof sent - 1);
	answer(0, 200, "{\"index\":17,\"count\":3,\"term\":2}");
	assert_string_equal(asked[1].answer, "17\n");
	assert_string_equal(asked[2].answer, "18\n");
	assert_string_equal(asked[3].answer, "19\n");
}

static void
special_requests_go_alone(void **state)
{
	struct node *n = *state;
	size_t i;

	ask(n, 1, "one");
	asked[2].key = "session/1";
	ask(n, 2, "two");
	asked[3].entry = "a\0b";
	asked[3].len = 3;
	proxy_handle(n, (struct inbound_request *)3, nullptr);
	proxy_tick(n);
	assert_int_equal(call_count, 3);
	for (i = 0; i < 3; i++) {
		assert_string_equal(calls[i].path, "/v1/log");
		answer(i, 200, "5\n");
	}
	assert_int_equal(count_status(200), 3);
}

static void
one_refused_entry_harms_no_other(void **state)
{
	struct node *n = *state;

	ask(n, 1, "good");
	ask(n, 2, "bad");
	proxy_tick(n);
	answer(0, 400, "{}");
	assert_int_equal(count_status(0), REQUESTS);
	proxy_tick(n);
	assert_int_equal(call_count, 3);
	answer(1, 200, "5\n");
	answer(2, 400, "{}");
	assert_int_equal(asked[1].status, 200);
	assert_int_equal(asked[2].status, 400);
}

static void
each_client_learns_what_is_not_known(void **state)
{
	struct node *n = *state;

	ask(n, 1, "one");
	ask(n, 2, "two");
	proxy_tick(n);
	/* This cannot be the answer to two entries. */
	answer(0, 200, "{\"index\":17,\"count\":3,\"term\":2}");
	assert_int_equal(count_status(-1), 2);
	ask(n, 3, "three");
	ask(n, 4, "four");
	proxy_tick(n);
	answer(1, 507, "{}");
	assert_int_equal(count_status(507), 2);
}

static void
requests_wait_a_moment_for_others(void **state)
{
	struct node *n = *state;
	uintptr_t r;

	for (r = 1; r <= 4; r++) {
		ask(n, r, "x");
		proxy_tick(n);
	}
	assert_int_equal(call_count, 4);
	for (; r <= 300; r++) {
		ask(n, r, "x");
		proxy_tick(n);
	}
	assert_int_equal(call_count, 4);
	assert_int_equal(proxy_deadline_ms(n), n->now_ms + 10);
	n->now_ms += 10;
	proxy_tick(n);
	assert_int_equal(call_count, 6); /* One has no room for all. */
	for (r = 0; r < 4; r++)
		answer(r, 200, "5\n");
	answer(4, 200, "{\"index\":17,\"count\":256,\"term\":2}");
	answer(5, 200, "{\"index\":273,\"count\":40,\"term\":2}");
	assert_int_equal(count_status(200), 300);
}

/* libcurl sends `Name:` for `Name;`, and nothing for `Name:`. */
static void
header_without_a_value_is_passed_on(void **state)
{
	struct node *n = *state;

	asked[1].key = "";
	ask(n, 1, "one");
	proxy_tick(n);
	assert_non_null(strstr(headers[0], "Idempotency-Key;\n"));
	answer(0, 400, "{}");
	assert_int_equal(asked[1].status, 400);
}

static void
leader_learns_what_each_client_may_do(void **state)
{
	struct node *n = *state;

	ask(n, 1, "one");
	asked[2].only_reads = true;
	ask(n, 2, "two");
	ask(n, 3, "three");
	proxy_tick(n);
	assert_non_null(strstr(headers[0], "\nRaft-Scope: read\n"));
	/* Refused together, they go alone. */
	answer(0, 403, "{}");
	proxy_tick(n);
	assert_int_equal(call_count, 4);
	assert_non_null(strstr(headers[1], "\nRaft-Scope: admin\n"));
	assert_non_null(strstr(headers[2], "\nRaft-Scope: read\n"));
	assert_non_null(strstr(headers[3], "\nRaft-Scope: admin\n"));
	answer(1, 200, "5\n");
	answer(2, 403, "{}");
	answer(3, 200, "6\n");
	assert_int_equal(count_status(200), 2);
	assert_int_equal(asked[2].status, 403);
}

static void
leader_waits_no_longer_than_its_clients(void **state)
{
	struct node *n = *state;

	asked[1].wait_ms = "700";
	ask(n, 1, "one");
	ask(n, 2, "two");
	proxy_tick(n);
	assert_non_null(strstr(headers[0], "\nRaft-Wait-Ms: 700\n"));
	/* It has waited here already. */
	asked[3].key = "session/1";
	asked[3].wait_ms = "1500";
	ask(n, 3, "three");
	n->now_ms += 200;
	proxy_tick(n);
	assert_non_null(strstr(headers[1], "\nRaft-Wait-Ms: 1300\n"));
	/* The leader may let a write of a key wait for longer than that. */
	asked[4].key = "session/1";
	ask(n, 4, "four");
	proxy_tick(n);
	assert_non_null(strstr(headers[2], "\nRaft-Scope: "));
	assert_null(strstr(headers[2], "Raft-Wait-Ms"));
	answer(0, 200, "5\n6\n");
	answer(1, 200, "7\n");
	answer(2, 200, "8\n");
}

static void
impatient_request_is_sent_once(void **state)
{
	struct node *n = *state;

	asked[1].wait_ms = "0";
	ask(n, 1, "one");
	n->now_ms += 1;
	proxy_tick(n);
	assert_int_equal(call_count, 1);
	calls[0].done(
		calls[0].user, nullptr,
		&(struct outbound_reply){.outcome = OUTBOUND_UNREACHABLE});
	n->now_ms += 1000;
	proxy_tick(n);
	assert_int_equal(call_count, 1);
	assert_int_equal(asked[1].status, -1);
}

static void
reply_of_a_stranger_is_not_passed_on(void **state)
{
	struct outbound_reply reply = {.outcome = OUTBOUND_OK, .status = 404};
	struct node *n = *state;

	is_stranger = true;
	ask(n, 1, "one");
	proxy_tick(n);
	calls[0].done(calls[0].user, nullptr, &reply);
	assert_int_equal(asked[1].status, 0);
	n->now_ms += 100;
	proxy_tick(n);
	assert_int_equal(call_count, 2);
	reply.status = 200;
	calls[1].done(calls[1].user, nullptr, &reply);
	assert_int_equal(asked[1].status, -1);
	is_stranger = false;
}

#define WAITING_TAKE "/v1/take/g?worker=w&wait=1s"
#define HEARTBEAT    "/v1/take/g?worker=w&most=0"

static void
take(struct node *n, uintptr_t r, const char *url)
{
	asked[r].take = url;
	ask(n, r, "");
}

static void
end_call(size_t call, enum outbound_outcome outcome)
{
	calls[call].done(calls[call].user, nullptr,
			 &(struct outbound_reply){.outcome = outcome});
}

static void
waiting_takes_crowd_out_no_other_request(void **state)
{
	struct node *n = *state;

	for (uintptr_t r = 3; r <= REQUESTS; r++)
		take(n, r, WAITING_TAKE);
	take(n, 1, HEARTBEAT);
	ask(n, 2, "one");
	proxy_tick(n);
	assert_int_equal(call_count, TAKES + 2);
	assert_true(proxy_deadline_ms(n) > n->now_ms);
	assert_int_equal(calls[0].lane, LANE_TAKES);
	assert_int_equal(calls[TAKES].lane, LANE_CLIENT);
	assert_string_equal(calls[TAKES].path, HEARTBEAT);
	assert_string_equal(calls[TAKES + 1].path, "/v1/log");
	/* The next one gets the free place. */
	answer(0, 200, "{}");
	proxy_tick(n);
	assert_int_equal(call_count, TAKES + 3);
	for (size_t i = 1; i < call_count; i++)
		answer(i, 200, "{}");
	assert_int_equal(asked[1].status, 200);
	assert_int_equal(asked[2].status, 200);
}

static void
waiting_take_ends_when_its_client_leaves(void **state)
{
	struct node *n = *state;

	take(n, 1, WAITING_TAKE);
	take(n, 2, HEARTBEAT);
	proxy_tick(n);
	asked[1].has_left = asked[2].has_left = true;
	proxy_tick(n);
	assert_int_equal(asked[1].status, -1);
	assert_int_equal(call_count, 2);
	answer(1, 200, "{}");
	assert_int_equal(asked[2].status, 200);
}

static void
take_is_sent_again_after_its_wait(void **state)
{
	struct node *n = *state;

	asked[1].wait_ms = "500";
	take(n, 1, WAITING_TAKE);
	proxy_tick(n);
	assert_false(calls[0].once);
	n->now_ms += 900;
	end_call(0, OUTBOUND_CUT);
	n->now_ms += 400;
	proxy_tick(n);
	assert_int_equal(call_count, 2);
	/* It has used up both its wait and its patience. */
	n->now_ms += 900;
	end_call(1, OUTBOUND_CUT);
	n->now_ms += 100;
	proxy_tick(n);
	assert_int_equal(call_count, 2);
	assert_int_equal(asked[1].status, -1);
}

static void
take_goes_to_a_new_leader_at_once(void **state)
{
	struct node *n = *state;

	n->settings.core.election_timeout_max_ms = 3000;
	take(n, 1, HEARTBEAT);
	proxy_tick(n);
	leader = 3;
	proxy_tick(n);
	n->now_ms += 100;
	proxy_tick(n);
	assert_int_equal(call_count, 2);
	assert_true(calls[1].max_reply_bytes > LIMIT_LINE_BYTES);
	answer(1, 200, "{}");
	assert_int_equal(asked[1].status, 200);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(new_leader_gets_all_that_wait,
						begin, end),
		cmocka_unit_test_setup_teardown(
			entries_of_several_clients_go_together, begin, end),
		cmocka_unit_test_setup_teardown(special_requests_go_alone,
						begin, end),
		cmocka_unit_test_setup_teardown(
			one_refused_entry_harms_no_other, begin, end),
		cmocka_unit_test_setup_teardown(
			each_client_learns_what_is_not_known, begin, end),
		cmocka_unit_test_setup_teardown(
			requests_wait_a_moment_for_others, begin, end),
		cmocka_unit_test_setup_teardown(
			header_without_a_value_is_passed_on, begin, end),
		cmocka_unit_test_setup_teardown(
			leader_learns_what_each_client_may_do, begin, end),
		cmocka_unit_test_setup_teardown(
			leader_waits_no_longer_than_its_clients, begin, end),
		cmocka_unit_test_setup_teardown(impatient_request_is_sent_once,
						begin, end),
		cmocka_unit_test_setup_teardown(
			reply_of_a_stranger_is_not_passed_on, begin, end),
		cmocka_unit_test_setup_teardown(
			waiting_takes_crowd_out_no_other_request, begin, end),
		cmocka_unit_test_setup_teardown(
			waiting_take_ends_when_its_client_leaves, begin, end),
		cmocka_unit_test_setup_teardown(
			take_is_sent_again_after_its_wait, begin, end),
		cmocka_unit_test_setup_teardown(
			take_goes_to_a_new_leader_at_once, begin, end),
	};

	return unit_run("proxy", tests, LEN(tests));
}
