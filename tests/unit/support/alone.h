/* alone.h - a member alone, which a test lets run pass by pass.
 *
 * A real node, with two clients. Its monotonic clock is the test's, which must
 * be linked with WRAP_ALONE of tests.mk. */

#ifndef UNIT_ALONE_H
#define UNIT_ALONE_H

#include "http.h"
#include "member/node/node.h"
#include "raftkit_machine.h"

/* No reply needs more passes. */
#define ALONE_PATIENCE_PASSES 20000

/* The disk has time for an entry meanwhile. */
#define ALONE_SETTLE_PASSES 20

/* Less than a member takes for a pause of its own. */
#define ALONE_STEP_MS 100

struct alone {
	char *dir;
	struct http http;
	struct http_client clients[2];
	struct node *node;
	const struct rk_machine *machine; /* Null: none. */
	int event_fd;
	bool disk_hangs;
	uint64_t timeout_us; /* When the next pass is due. */
};

extern uint64_t alone_now_ms;
extern bool alone_is_doubted; /* Whether another member may lead by now. */

/* cmocka's. */
int alone_setup(void **state);
int alone_teardown(void **state);

/* Start the member, and connect the clients to it. */
void alone_start(struct alone *f);
void alone_stop(struct alone *f);

void alone_pass(struct alone *f);

/* A pass that takes ALONE_STEP_MS, unless the writer is at work: its thread
 * runs in real time, and must not seem to hang. */
void alone_hurry(struct alone *f);
void alone_wait_ms(struct alone *f, uint64_t ms);
/* How many of the next 100 passes would be followed by another at once. */
unsigned alone_count_busy(struct alone *f);

/* Send a request: `what` is a method, a URL, and perhaps headers, each behind a
 * newline. */
void alone_say(struct http_client *c, const char *what, const char *body);
/* Let the next request be taken in, and nothing else happen meanwhile. */
void alone_take_in(struct alone *f);
int alone_hear(struct alone *f, struct http_client *c); /* The status. */

/* Both, by the first client; and whether `text` is in its reply. */
int alone_ask(struct alone *f, const char *what, const char *body);
bool alone_has_said(const struct alone *f, const char *text);

/* The newest entry of the key `a`; 0: none. */
rk_index alone_find(const struct alone *f);

#endif /* UNIT_ALONE_H */
