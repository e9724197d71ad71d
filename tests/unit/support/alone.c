/* alone.c - a member alone, which a test lets run pass by pass. */

#include "alone.h"

#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "member/api/api.h"
#include "member/cluster/read_index.h"
#include "member/history/key_table.h"
#include "member/server/server.h"
#include "sample.h"
#include "unit.h"

uint64_t alone_now_ms = 1000000;

uint64_t __wrap_clock_now_ms(void);

uint64_t
__wrap_clock_now_ms(void)
{
	return alone_now_ms;
}

int __wrap_fdatasync(int fd);

/* That clock would run on while a busy disk syncs. */
int
__wrap_fdatasync(int fd)
{
	(void)fd;
	return 0;
}

bool alone_is_doubted;

bool __real_read_index_is_done(const struct node *n, uint64_t round,
			       rk_index *index);
bool __wrap_read_index_is_done(const struct node *n, uint64_t round,
			       rk_index *index);

bool
__wrap_read_index_is_done(const struct node *n, uint64_t round, rk_index *index)
{
	return !alone_is_doubted && __real_read_index_is_done(n, round, index);
}

static bool
is_writing(const struct alone *f)
{
	return f->node->disk.durable != f->node->disk.seq;
}

void
alone_pass(struct alone *f)
{
	alone_now_ms++;
	server_begin(f->node);
	if (!f->disk_hangs)
		server_collect(f->node);
	/* The clock is simulated, so only other threads need real time. */
	f->http.step_ms = is_writing(f) && !f->disk_hangs ? HTTP_STEP_MS : 1;
	http_step(&f->http, &f->clients[0]);
	http_step(&f->http, &f->clients[1]);
	server_end(f->node);
	f->timeout_us = server_timeout_us(f->node);
	if (f->node->ending.fatal.code)
		fail_msg("%s", f->node->ending.fatal.text);
}

void
alone_hurry(struct alone *f)
{
	if (!is_writing(f))
		alone_now_ms += ALONE_STEP_MS;
	alone_pass(f);
}

void
alone_start(struct alone *f)
{
	struct rk_member member = {
		.id = 1, .dir = f->dir, .cluster = "1=http://127.0.0.1:7401"};
	struct server_start how = {.member = &member,
				   .machine = f->machine,
				   .event_fd = f->event_fd};
	struct rk_error err = {.text = ""};
	size_t i;

	if (server_open(&how, &f->node, &err))
		fail_msg("%s", err.text);
	http_init(&f->http);
	f->http.settings.context = f->node;
	f->http.settings.handle = api_handle;
	f->http.settings.route = api_route;
	http_open(&f->http);
	f->node->in = f->http.in;
	for (i = 0; i < LEN(f->clients); i++)
		http_connect(&f->http, &f->clients[i]);
	while (!node_is_leader(f->node))
		alone_hurry(f);
}

void
alone_stop(struct alone *f)
{
	size_t i;

	for (i = 0; i < LEN(f->clients); i++)
		http_hang_up(&f->clients[i]);
	server_close(f->node);
}

int
alone_setup(void **state)
{
	struct alone *f = mem_alloc(1, sizeof *f);

	f->dir = sample_dir();
	f->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	alone_start(f);
	*state = f;
	return 0;
}

int
alone_teardown(void **state)
{
	struct alone *f = *state;

	alone_stop(f);
	close(f->event_fd);
	sample_dir_remove(f->dir);
	mem_free(f);
	return 0;
}

void
alone_say(struct http_client *c, const char *what, const char *body)
{
	struct bytes text = {};
	size_t len = strcspn(what, "\n");

	c->got.len = 0;
	bytes_printf(&text, "%.*s HTTP/1.1\r\n" HTTP_HOST, (int)len, what);
	while (what[len]) {
		what += len + 1;
		len = strcspn(what, "\n");
		bytes_printf(&text, "%.*s\r\n", (int)len, what);
	}
	bytes_printf(&text, "Content-Length: %zu\r\n\r\n%s", strlen(body),
		     body);
	http_send(c, text.data, text.len);
	bytes_close(&text);
}

int
alone_hear(struct alone *f, struct http_client *c)
{
	size_t i;

	for (i = 0; c->got.len == 0 && i < ALONE_PATIENCE_PASSES; i++)
		alone_pass(f);
	return http_status(c);
}

void
alone_take_in(struct alone *f)
{
	uint64_t before = inbound_counts(f->http.in).requests;

	while (inbound_counts(f->http.in).requests == before)
		http_step(&f->http, nullptr);
}

int
alone_ask(struct alone *f, const char *what, const char *body)
{
	alone_say(&f->clients[0], what, body);
	return alone_hear(f, &f->clients[0]);
}

bool
alone_has_said(const struct alone *f, const char *text)
{
	return strstr(http_text(&f->clients[0]), text) != nullptr;
}

rk_index
alone_find(const struct alone *f)
{
	const struct slice key = {(const uint8_t *)"a", 1};
	struct key_entry entry = {};

	keys_find(key_table(f->node), key, &entry);
	return entry.index;
}

void
alone_wait_ms(struct alone *f, uint64_t ms)
{
	unsigned i;

	for (; ms > 0; ms -= ms < ALONE_STEP_MS ? ms : ALONE_STEP_MS) {
		alone_now_ms += ms < ALONE_STEP_MS ? ms : ALONE_STEP_MS;
		alone_pass(f);
	}
	for (i = 0; i < ALONE_SETTLE_PASSES; i++)
		alone_pass(f);
}

unsigned
alone_count_busy(struct alone *f)
{
	unsigned busy = 0, i;

	for (i = 0; i < 100; i++) {
		alone_pass(f);
		busy += f->timeout_us == 0;
	}
	return busy;
}
