/* taker.c - a member that is sent snapshots, by a test that plays their
 * leaders. */

#include "taker.h"

#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/crc32c.h"
#include "sample.h"

#define CLUSTER                                                                \
	"1=http://127.0.0.1:7401,2=http://127.0.0.1:7402,"                     \
	"3=http://127.0.0.1:7403"

struct taker_said taker_said;

void __wrap_peers_reply(struct node *n, const struct message *reply);
void __wrap_peers_refuse(struct node *n, const struct message *reply,
			 enum problem_kind kind, const char *why);

struct inbound_counts __wrap_inbound_counts(const struct inbound *in);

struct inbound_counts
__wrap_inbound_counts(const struct inbound *in)
{
	(void)in;
	return (struct inbound_counts){};
}

void
__wrap_peers_reply(struct node *n, const struct message *reply)
{
	(void)n;
	if (reply->type != MESSAGE_SNAPSHOT_REPLY)
		return;
	taker_said.count++;
	taker_said.last = *reply;
	taker_said.refused = false;
}

void
__wrap_peers_refuse(struct node *n, const struct message *reply,
		    enum problem_kind kind, const char *why)
{
	(void)n;
	assert_true(why[0] != '\0');
	taker_said.count++;
	taker_said.last = *reply;
	taker_said.refused = true;
	taker_said.kind = kind;
}

void
taker_save(struct taker *f, struct sent *sent)
{
	char *path = sample_path(f->source.dir, "saved");
	rk_index last = machine_applied(f->source.machine);
	struct addresses addresses;
	struct rk_error err;

	member_save(&f->source, path);
	sent->bytes = sample_read(path);
	sent->crc = crc32c(0, sent->bytes.data, sent->bytes.len);
	sent->last = last;
	sent->meta = (struct snapshot_meta){.last = {last, 1}};
	assert_int_equal(members_parse(CLUSTER,
				       &sent->meta.configuration.configuration,
				       &addresses, &err),
			 RK_OK);
	mem_free(path);
}

void
taker_start(struct taker *f)
{
	struct rk_member member = {
		.dir = f->dir,
		.id = 1,
		.cluster = CLUSTER,
		.settings = f->settings,
	};
	struct server_start start = {.member = &member,
				     .event_fd = f->event_fd};
	struct rk_error err = {.text = ""};

	f->node = nullptr; /* If this fails, the teardown has none to close. */
	if (server_open(&start, &f->node, &err))
		fail_msg("%s", err.text);
}

int
taker_setup(void **state)
{
	struct taker *f = mem_alloc(1, sizeof *f);
	struct rk_error err;

	taker_said = (struct taker_said){};
	f->dir = sample_dir();
	f->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	f->settings = rk_settings_new();
	/* It is not to campaign while a slow machine runs the test. */
	assert_int_equal(rk_settings_set(f->settings, "election-timeout-max",
					 "10m", "", &err),
			 RK_OK);
	assert_int_equal(rk_settings_set(f->settings, "election-timeout-min",
					 "5m", "", &err),
			 RK_OK);
	taker_start(f);
	member_init(&f->source);
	f->source.cluster = CLUSTER;
	/* Only its snapshots say whose they are, and only they are used. */
	memcpy(f->source.identity.cluster, f->node->identity.cluster,
	       sizeof f->source.identity.cluster);
	member_append_some(&f->source, 200, 200);
	member_apply(&f->source, 100);
	member_snapshot(&f->source, 1);
	taker_save(f, &f->first);
	member_apply(&f->source, 200);
	member_snapshot(&f->source, 1);
	taker_save(f, &f->second);
	*state = f;
	return 0;
}

int
taker_teardown(void **state)
{
	struct taker *f = *state;

	server_close(f->node);
	close(f->event_fd);
	rk_settings_free(f->settings);
	bytes_close(&f->first.bytes);
	bytes_close(&f->second.bytes);
	member_close(&f->source);
	sample_dir_remove(f->dir);
	mem_free(f);
	return 0;
}

void
taker_chunk(struct taker *f, const struct sent *s, rk_id leader, rk_term term,
	    size_t offset, size_t len)
{
	struct message m = {
		.type = MESSAGE_SNAPSHOT,
		.from = leader,
		.to = 1,
		.term = term,
		.stream = 5,
		.request = ++f->request,
		.as.snapshot = {.meta = s->meta,
				.transfer = 7,
				.offset = offset,
				.chunk_bytes = len,
				.total_bytes = s->bytes.len,
				.total_crc32c = s->crc,
				.done = offset + len == s->bytes.len},
	};
	struct event ev = {.type = EVENT_RECEIVE, .as.receive = &m};
	struct step_lines lines = {.lines = s->bytes.data + offset};

	assert_int_equal(
		node_step(f->node, &ev, &(struct step_extra){.lines = &lines}),
		CORE_OK);
}

void
taker_pass(struct taker *f)
{
	server_begin(f->node);
	server_collect(f->node);
	server_end(f->node);
}

void
taker_rest(uint64_t until_ms)
{
	const struct timespec moment = {.tv_nsec = 1000000};

	assert_true(clock_now_ms() < until_ms);
	nanosleep(&moment, nullptr);
}

void
taker_wait(struct taker *f, size_t count)
{
	uint64_t until_ms = clock_now_ms() + TAKER_PATIENCE_MS;

	while (taker_said.count < count || f->node->apply.is_paused) {
		taker_pass(f);
		taker_rest(until_ms);
	}
	assert_int_equal(taker_said.count, count);
}

void
taker_wait_for_switch(struct taker *f, const struct sent *s)
{
	uint64_t until_ms = clock_now_ms() + TAKER_PATIENCE_MS;

	while (core_commit(f->node->core) < s->last) {
		server_begin(f->node);
		server_collect(f->node);
		taker_rest(until_ms);
	}
}

void
taker_answered(uint64_t offset)
{
	assert_false(taker_said.refused);
	assert_false(taker_said.last.as.snapshot_reply.installed);
	assert_int_equal(taker_said.last.as.snapshot_reply.offset, offset);
	assert_int_equal(taker_said.last.as.snapshot_reply.transfer, 7);
}

void
taker_installed(const struct taker *f, const struct sent *s)
{
	assert_false(taker_said.refused);
	assert_true(taker_said.last.as.snapshot_reply.installed);
	assert_int_equal(taker_said.last.as.snapshot_reply.match.index,
			 s->last);
	assert_int_equal(machine_applied(f->node->machine), s->last);
	assert_int_equal(core_commit(f->node->core), s->last);
	assert_int_equal(f->node->ending.fatal.code, RK_OK);
}

void
taker_finish(struct taker *f, const struct sent *s, rk_id leader, rk_term term,
	     size_t offset)
{
	taker_chunk(f, s, leader, term, offset, s->bytes.len - offset);
	taker_wait(f, f->request);
	taker_installed(f, s);
}

struct sent
taker_spoil(const struct sent *s, size_t at)
{
	struct sent bad = *s;

	bad.bytes = (struct bytes){};
	bytes_append(&bad.bytes, s->bytes.data, s->bytes.len);
	bad.bytes.data[at] ^= 1;
	return bad;
}

void
taker_change_times(struct bytes *text, size_t from)
{
	static const char time[] = ".000Z";
	const uint8_t *end = text->data + text->len;
	uint8_t *p = text->data + from;

	while ((p = memmem(p, (size_t)(end - p), time, strlen(time))))
		memcpy(p, ".001Z", strlen(time));
}

void
taker_append(struct taker *f, rk_id leader, rk_term term, uint64_t count,
	     rk_index commit)
{
	const struct bytes *text = &f->source.lines;
	struct term_run run = {.term = 1, .count = count};
	uint32_t *sizes = mem_alloc(count, sizeof *sizes);
	struct message m = {
		.type = MESSAGE_APPEND,
		.from = leader,
		.to = 1,
		.term = term,
		.stream = 5,
		.request = ++f->request,
		.as.append = {.commit = commit,
			      .count = count,
			      .runs = &run,
			      .run_count = 1,
			      .sizes = sizes},
	};
	struct event ev = {.type = EVENT_RECEIVE, .as.receive = &m};
	struct step_lines lines = {.first = 1,
				   .count = count,
				   .lines = text->data,
				   .sizes = sizes};
	const uint8_t *p = text->data;
	const uint8_t *next;
	size_t i;

	for (i = 0; i < count; i++, p = next) {
		next = memchr(p, '\n', text->len - (size_t)(p - text->data));
		sizes[i] = (uint32_t)(++next - p);
	}
	assert_int_equal(
		node_step(f->node, &ev, &(struct step_extra){.lines = &lines}),
		CORE_OK);
	mem_free(sizes);
}
