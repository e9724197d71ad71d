/* test_transfers.c - what a leader sends of which snapshot, and when.
 *
 * A real core and real snapshots. The linker puts the functions below in place
 * of the janitor and the network (-Wl,--wrap; see tests.mk). */

#include <string.h>

#include "lone.h"
#include "member.h"
#include "member/cluster/exchange.h"
#include "member/snapshots/transfers.h"
#include "sample.h"

#define OLDER       4
#define NEWER       5
#define CHUNK_BYTES 100
#define ENTRY_BYTES 20000

/* The wrappers have no other place for it. */
static struct leader {
	struct lone lone;
	struct member files;
	struct node node;
	struct message chunk;            /* The last one that was sent. */
	size_t chunk_bytes;              /* Its size. */
	struct exchange_request request; /* `done` is null once answered. */
	uint64_t wanted;                 /* The offset in the peer's reply. */
	unsigned cancelled;
	bool is_narrow;
} *leader;

static void (*on_reply)(void *user, struct outbound_call *call,
			const struct outbound_reply *reply);

int __wrap_node_step(struct node *n, struct event *ev,
		     struct step_extra *given);
void __wrap_node_submit(struct node *n,
			enum rk_code (*run)(void *, const char *,
					    struct rk_error *),
			void (*done)(struct node *, void *, struct rk_error *),
			void *job, size_t size);
bool __wrap_outbound_is_narrow(const struct outbound *out, const char *url);
void __wrap_outbound_cancel(struct outbound_call *call);
const char *__wrap_members_url(const struct node *n, rk_id id);
struct outbound_call *
__wrap_exchange_begin(struct node *n, struct exchange *x,
		      const struct exchange_request *request);
enum rk_code __wrap_exchange_end(struct node *n, const struct exchange *x,
				 const struct outbound_reply *reply,
				 struct peer_message *m, struct rk_error *err);

int
__wrap_node_step(struct node *n, struct event *ev, struct step_extra *given)
{
	struct lone *l = &leader->lone;

	(void)given;
	assert_int_equal(lone_step(l, *ev), CORE_OK);
	if (l->effects.snapshot_send_count != 0)
		transfers_start(n, l->effects.snapshot_send);
	return CORE_OK;
}

void
__wrap_node_submit(struct node *n,
		   enum rk_code (*run)(void *, const char *, struct rk_error *),
		   void (*done)(struct node *, void *, struct rk_error *),
		   void *job, size_t size)
{
	struct rk_error err = {.code = RK_OK};

	(void)size;
	assert_int_equal(run(job, leader->files.dir, &err), RK_OK);
	done(n, job, &(struct rk_error){.code = RK_OK});
}

const char *
__wrap_members_url(const struct node *n, rk_id id)
{
	(void)n;
	(void)id;
	return "";
}

struct outbound_call *
__wrap_exchange_begin(struct node *n, struct exchange *x,
		      const struct exchange_request *request)
{
	(void)n;
	(void)x;
	leader->chunk = *request->message;
	leader->chunk_bytes = payload_slice(request->payload).len;
	leader->request = *request;
	on_reply = request->done;
	return request->user;
}

bool
__wrap_outbound_is_narrow(const struct outbound *out, const char *url)
{
	(void)out;
	(void)url;
	return leader->is_narrow;
}

void
__wrap_outbound_cancel(struct outbound_call *call)
{
	leader->cancelled++;
	on_reply(call, call,
		 &(struct outbound_reply){.outcome = OUTBOUND_CANCELLED});
}

enum rk_code
__wrap_exchange_end(struct node *n, const struct exchange *x,
		    const struct outbound_reply *reply, struct peer_message *m,
		    struct rk_error *err)
{
	const struct message *chunk = &leader->chunk;

	(void)n;
	(void)x;
	(void)reply;
	(void)err;
	*m = (struct peer_message){
		.message = {.type = MESSAGE_SNAPSHOT_REPLY,
			    .from = chunk->to,
			    .to = chunk->from,
			    .term = chunk->term,
			    .stream = chunk->stream,
			    .as.snapshot_reply = {
				    .transfer = chunk->as.snapshot.transfer,
				    .offset = leader->wanted}}};
	return RK_OK;
}

/* Let time pass until a chunk is sent, and fail unless it is this one. */
static void
expect_chunk(rk_index snapshot, uint64_t offset)
{
	struct node *n = &leader->node;
	int patience = 1000;

	while (leader->request.done == nullptr) {
		assert_true(patience-- > 0);
		leader->lone.now_ms += 10;
		n->now_ms = leader->lone.now_ms;
		node_step(n, &(struct event){.type = EVENT_TIME}, nullptr);
		transfers_tick(n);
	}
	assert_int_equal(leader->chunk.as.snapshot.meta.last.index, snapshot);
	assert_int_equal(leader->chunk.as.snapshot.offset, offset);
}

/* The peer answers that it has so many bytes. */
static void
answer(uint64_t offset)
{
	struct exchange_request request = leader->request;

	leader->request.done = nullptr;
	leader->wanted = offset;
	request.done(request.user, request.user,
		     &(struct outbound_reply){.outcome = OUTBOUND_OK});
}

static void
write_entries(void)
{
	char data[ENTRY_BYTES + 1] = "";
	struct bytes lines = {};
	rk_index index;

	memset(data, 'x', ENTRY_BYTES);
	for (index = 1; index <= NEWER; index++)
		sample_line(&lines, index, nullptr, 0, data);
	member_append(&leader->files, &lines, NEWER, NEWER);
	bytes_close(&lines);
}

static void
write_snapshot(rk_index last)
{
	member_apply(&leader->files, last);
	member_snapshot(&leader->files, 1);
}

static void
take_newer_snapshot(void)
{
	write_snapshot(NEWER);
	lone_apply(&leader->lone, NEWER);
	lone_take_snapshot(&leader->lone);
}

/* Lead with a log that begins after the older snapshot. Member 2 has none. */
static void
lead(struct lone *l)
{
	lone_init(l, 123);
	l->settings.check_quorum = false;
	lone_log(l, "1");
	l->start.compacted = (struct log_end){OLDER, 1};
	l->start.snapshot = (struct snapshot_meta){l->start.compacted,
						   {0, l->start.initial}};
	l->start.applied = OLDER;
	l->start.commit = NEWER;
	lone_start(l);
	lone_lead(l);
	lone_receive(l, (struct message){.type = MESSAGE_APPEND_REPLY,
					 .from = 2,
					 .term = l->appends[2].term,
					 .stream = l->appends[2].stream,
					 .request = l->appends[2].request,
					 .as.append_reply.conflict = {1, 0}});
	assert_int_equal(l->effects.snapshot_send_count, 1);
}

/* The peer has two chunks of the older snapshot, and the third is in flight. */
static int
setup(void **state)
{
	struct node *n;

	(void)state;
	leader = mem_alloc(1, sizeof *leader);
	member_init(&leader->files);
	write_entries();
	write_snapshot(OLDER);
	lead(&leader->lone);
	n = &leader->node;
	n->self.id = 1;
	n->core = leader->lone.core;
	n->machine = leader->files.machine;
	n->settings.core = leader->lone.settings;
	n->settings.snapshot_chunk_bytes = CHUNK_BYTES;
	transfers_open(n);
	transfers_start(n, leader->lone.effects.snapshot_send);
	expect_chunk(OLDER, 0);
	answer(CHUNK_BYTES);
	expect_chunk(OLDER, CHUNK_BYTES);
	answer(2 * CHUNK_BYTES);
	expect_chunk(OLDER, 2 * CHUNK_BYTES);
	return 0;
}

static int
teardown(void **state)
{
	(void)state;
	transfers_close(&leader->node);
	lone_close(&leader->lone);
	member_close(&leader->files);
	mem_free(leader);
	return 0;
}

static void
peer_that_discards_an_outdated_snapshot_gets_the_newest(void **state)
{
	(void)state;
	take_newer_snapshot();
	answer(0);
	expect_chunk(NEWER, 0);
}

static void
peer_that_discards_the_newest_snapshot_gets_it_again(void **state)
{
	uint64_t transfer = leader->chunk.as.snapshot.transfer;

	(void)state;
	answer(0);
	expect_chunk(OLDER, 0);
	assert_int_equal(leader->chunk.as.snapshot.transfer, transfer);
}

static void
peer_that_keeps_a_part_resumes_an_outdated_snapshot(void **state)
{
	(void)state;
	take_newer_snapshot();
	answer(CHUNK_BYTES);
	expect_chunk(OLDER, CHUNK_BYTES);
}

static void
pipelined_chunks_are_cancelled_if_the_peer_wants_another_offset(void **state)
{
	const struct exchange_request third = leader->request;

	(void)state;
	/* A near peer gets one at a time, unless its link is narrow. */
	assert_int_equal(transfers_deadline_ms(&leader->node), 0);
	leader->is_narrow = true;
	leader->request.done = nullptr;
	expect_chunk(OLDER, 3 * CHUNK_BYTES);
	assert_int_equal(leader->request.order, OUTBOUND_MUST_FOLLOW);
	leader->request = third;
	answer(3 * CHUNK_BYTES + 1);
	assert_int_equal(leader->cancelled, 1);
	expect_chunk(OLDER, 3 * CHUNK_BYTES + 1);
	/* The next one waits until the peer has accepted this one. */
	assert_int_equal(transfers_deadline_ms(&leader->node), 0);
}

/* After a longer pause, the peer would report that it has stalled. */
static void
expect_pauses_within(uint64_t most_ms, uint64_t rate)
{
	struct node *n = &leader->node;
	uint64_t offset = 3 * CHUNK_BYTES, sent_ms;
	int i;

	n->settings.snapshot_chunk_bytes = 1 << 20;
	n->settings.snapshot_bytes_per_second = rate;
	answer(offset);
	expect_chunk(OLDER, offset);
	for (i = 0; i < 3; i++) {
		sent_ms = n->now_ms;
		offset += leader->chunk_bytes;
		answer(offset);
		expect_chunk(OLDER, offset);
		assert_in_range(n->now_ms - sent_ms, 1, most_ms);
	}
}

static void
chunks_come_each_second_at_a_limited_rate(void **state)
{
	(void)state;
	leader->node.settings.core.election_timeout_max_ms = 10000;
	expect_pauses_within(1000, 5000);
}

static void
chunks_come_more_often_with_short_election_timeouts(void **state)
{
	(void)state;
	leader->node.settings.core.election_timeout_max_ms = 250;
	expect_pauses_within(250, 20000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(peer_that_discards_an_outdated_snapshot_gets_the_newest),
		TEST(peer_that_discards_the_newest_snapshot_gets_it_again),
		TEST(peer_that_keeps_a_part_resumes_an_outdated_snapshot),
		TEST(pipelined_chunks_are_cancelled_if_the_peer_wants_another_offset),
		TEST(chunks_come_each_second_at_a_limited_rate),
		TEST(chunks_come_more_often_with_short_election_timeouts),
	};

	return unit_run("transfers", tests, LEN(tests));
}
