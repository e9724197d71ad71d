/* http_abuse.c - whatever comes to a member's port, it refuses it as it
 * should, and serves the next one.
 *
 * Two real members: one that leads itself, for what clients send, and one of
 * three, for what peers send. Connections that drip are watched by processes
 * of their own meanwhile. TAP. */

#include <assert.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/mem.h"
#include "cases.h"
#include "knock.h"

/* In this time a connection is closed on which nothing more may come: before
 * the member would close it for its silence. */
#define CLOSE_MS 4500

#define CLIENT_HEAD "Host: localhost\r\n"

struct abuse {
	struct host leader;
	struct host follower;
	char cluster[17]; /* Of the follower. */
	unsigned count;
	unsigned failures;
};

static void
report(struct abuse *a, bool ok, const char *name, const struct knock *k)
{
	a->count++;
	a->failures += !ok;
	printf("%sok %u - %s\n", ok ? "" : "not ", a->count, name);
	if (!ok && k != nullptr)
		printf("# %s, after: %.300s\n",
		       k->is_closed ? "closed" : "open",
		       (const char *)k->got.data);
	fflush(stdout);
}

/* The member is there, and answers somebody else at once. */
static bool
serves(const struct host *h)
{
	struct bytes body = knock_get(h, "/livez");
	bool ok = strcmp((const char *)body.data, "ok\n") == 0;

	bytes_close(&body);
	return ok;
}

/* Every refusal is a problem object that says that nothing was done. */
static bool
is_explained(const struct knock *k)
{
	const char *text = (const char *)k->got.data;

	return knock_status(k) < 400 ||
	       strstr(text, "problem+json") == nullptr ||
	       strstr(text, "\"outcome\":\"none\"") != nullptr;
}

static void
try_raw(struct abuse *a, const struct http_raw *c)
{
	struct knock k;

	knock_open(&k, &a->leader);
	knock_send(&k, c->bytes, c->len > 0 ? c->len : strlen(c->bytes));
	knock_wait(&k, c->status > 0 ? KNOCK_PATIENCE_MS : CLOSE_MS);
	if (!c->stays)
		knock_wait_closed(&k, CLOSE_MS);
	report(a,
	       knock_status(&k) == c->status && k.is_closed != c->stays &&
		       is_explained(&k) && serves(&a->leader),
	       c->name, &k);
	knock_close(&k);
}

static void
try_flood(struct abuse *a, const struct http_flood *c)
{
	struct bytes text = {};
	struct knock k;

	bytes_append_text(&text, c->before);
	while (text.len < c->bytes)
		bytes_append_text(&text, c->piece);
	bytes_append_text(&text, c->after);
	knock_open(&k, &a->leader);
	knock_send(&k, text.data, text.len);
	knock_wait(&k, KNOCK_PATIENCE_MS);
	report(a, knock_status(&k) == c->status && serves(&a->leader), c->name,
	       &k);
	knock_close(&k);
	bytes_close(&text);
}

/* `@`, `@to=3`, `@from=1`: how every message of member 2 to member 1 begins,
 * or almost. */
static void
put_message(struct bytes *out, const char *text, const char *cluster)
{
	const char *at = strchr(text, '@');
	int from = 2;
	int to = 1;

	if (at == nullptr) {
		bytes_append_text(out, text);
		return;
	}
	bytes_append(out, text, (size_t)(at - text));
	at++;
	if (strncmp(at, "to=", 3) == 0)
		to = at[3] - '0', at += 4;
	else if (strncmp(at, "from=", 5) == 0)
		from = at[5] - '0', at += 6;
	bytes_printf(out,
		     "\"cluster\":\"%s\",\"from\":%d,\"to\":%d,"
		     "\"incarnation\":\"00000000000000a2\",\"protocol\":1,"
		     "\"knows\":7%s",
		     cluster, from, to, at);
}

static void
try_body(struct abuse *a, const struct host *h, const struct http_body *c)
{
	struct bytes text = {};
	struct bytes body = {};
	struct knock k;

	if (c->body != nullptr && c->len > 0)
		bytes_append(&body, c->body, c->len);
	else if (c->body != nullptr)
		put_message(&body, c->body, a->cluster);
	bytes_printf(&text, "%s HTTP/1.1\r\n" CLIENT_HEAD "%s", c->target,
		     c->header);
	if (c->body != nullptr)
		bytes_printf(&text, "Content-Length: %zu\r\n", body.len);
	bytes_append_text(&text, "\r\n");
	bytes_append(&text, body.data, body.len);
	knock_open(&k, h);
	knock_send(&k, text.data, text.len);
	knock_wait(&k, KNOCK_PATIENCE_MS);
	report(a,
	       knock_status(&k) == c->status && !k.is_closed &&
		       is_explained(&k) && serves(h),
	       c->name, &k);
	knock_close(&k);
	bytes_close(&text);
	bytes_close(&body);
}

/* ---- drips ---- */

/* Sent at once, then a piece every half second for ever. */
struct drip {
	const char *name;
	const char *start;
	const char *piece;
	uint64_t least_ms; /* It is closed between these. */
	uint64_t most_ms;
};

static const struct drip drips[] = {
	{"a connection that says nothing is closed", "", "", 4000, 20000},
	{"a dripping request line is closed", "GET /", "a", 4000, 20000},
	{"a dripping header is closed",
	 "GET /livez HTTP/1.1\r\n" CLIENT_HEAD "X: ", "a", 4000, 20000},
	{"dripping headers are closed", "GET /livez HTTP/1.1\r\n" CLIENT_HEAD,
	 "X: a\r\n", 4000, 20000},
	{"a dripping body is closed",
	 "POST /v1/log HTTP/1.1\r\n" CLIENT_HEAD "Content-Length: 99\r\n\r\n",
	 "a", 8000, 30000},
	{"dripping chunks are closed",
	 "POST /v1/members HTTP/1.1\r\n" CLIENT_HEAD
	 "Transfer-Encoding: chunked\r\n\r\n",
	 "1\r\na\r\n", 8000, 30000},
	{"a chunk's extension without an end is closed",
	 "POST /v1/members HTTP/1.1\r\n" CLIENT_HEAD
	 "Transfer-Encoding: chunked\r\n\r\n4;x=",
	 "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", 8000, 30000},
};

static pid_t
drip_start(const struct host *h, const struct drip *d)
{
	uint64_t began_ms = knock_now_ms();
	pid_t pid = fork();
	struct knock k;

	assert(pid >= 0);
	if (pid > 0)
		return pid;
	knock_open(&k, h);
	knock_send(&k, d->start, strlen(d->start));
	while (!k.is_closed && knock_now_ms() - began_ms < d->most_ms) {
		knock_wait(&k, 500);
		knock_send(&k, d->piece, strlen(d->piece));
	}
	_exit(k.is_closed && knock_now_ms() - began_ms >= d->least_ms ? 0 : 1);
}

/* ---- cases with a course of their own ---- */

/* 10^5 keys of one object are not even looked at. */
static void
try_many_keys(struct abuse *a)
{
	struct bytes body = {};
	struct bytes text = {};
	uint64_t before_ms = host_cpu_ms(&a->leader);
	struct knock k;
	int i;

	bytes_append_text(&body, "{\"data\":\"fine\"");
	for (i = 0; i < 100000; i++)
		bytes_printf(&body, ",\"%d\":0", i);
	bytes_append_text(&body, "}\n");
	bytes_printf(&text,
		     "POST /v1/log HTTP/1.1\r\n" CLIENT_HEAD
		     "Content-Type: application/x-ndjson\r\n"
		     "Content-Length: %zu\r\n\r\n",
		     body.len);
	knock_open(&k, &a->leader);
	knock_send(&k, text.data, text.len);
	knock_send(&k, body.data, body.len);
	knock_wait(&k, KNOCK_PATIENCE_MS);
	report(a,
	       knock_status(&k) == 400 && serves(&a->leader) &&
		       host_cpu_ms(&a->leader) - before_ms < 2000,
	       "an object of 10^5 keys is refused at once", &k);
	knock_close(&k);
	bytes_close(&body);
	bytes_close(&text);
}

/* A reader that asks for much and never reads does not hold up others. */
static void
try_stalled_reader(struct abuse *a)
{
	static const char ask[] =
		"GET /v1/log?type=all&all HTTP/1.1\r\n" CLIENT_HEAD "\r\n";
	struct knock k;
	int i;

	knock_open(&k, &a->leader);
	for (i = 0; i < 1000; i++)
		(void)!send(k.fd, ask, sizeof ask - 1,
			    MSG_NOSIGNAL | MSG_DONTWAIT);
	report(a, serves(&a->leader), "a reader that never reads holds up none",
	       nullptr);
	knock_close(&k);
}

static void
try_half_closed(struct abuse *a)
{
	static const char half[] = "POST /v1/log HTTP/1.1\r\n" CLIENT_HEAD
				   "Content-Length: 99\r\n\r\nsmuggled";
	struct knock k;

	knock_open(&k, &a->leader);
	knock_send(&k, half, sizeof half - 1);
	shutdown(k.fd, SHUT_WR);
	knock_wait_closed(&k, CLOSE_MS);
	report(a, k.is_closed && serves(&a->leader),
	       "half a request, and then the end, is nothing", &k);
	knock_close(&k);
}

static void
try_reset(struct abuse *a)
{
	const struct linger at_once = {1, 0};
	struct knock k;
	int i;

	for (i = 0; i < 200; i++) {
		knock_open(&k, &a->leader);
		knock_send(&k, "POST /v1/log HTTP/1.1\r\nHo", 25);
		setsockopt(k.fd, SOL_SOCKET, SO_LINGER, &at_once,
			   sizeof at_once);
		knock_close(&k);
	}
	report(a, serves(&a->leader), "200 connections that are reset are none",
	       nullptr);
}

/* A member that may open few files refuses some of a flood, and is there for
 * others when that is over; what it has open for itself stays so. */
static void
try_connection_flood(struct abuse *a)
{
	struct knock flood[300];
	struct host few;
	struct bytes body;
	size_t i;

	host_start(&few, false, 128);
	for (i = 0; i < LEN(flood); i++)
		knock_open(&flood[i], &few);
	for (i = 0; i < LEN(flood); i++)
		knock_send(&flood[i], "GET /livez HT", 13);
	for (i = 0; i < LEN(flood); i++)
		knock_close(&flood[i]);
	report(a, serves(&few), "300 connections to 128 descriptors pass by",
	       nullptr);
	body = knock_get(&few, "/v1/status");
	report(a, strstr((const char *)body.data, "\"disk\":\"ok\"") != nullptr,
	       "... and the disk has had the ones that it needs", nullptr);
	bytes_close(&body);
	host_stop(&few);
}

/* Whether it ends in order, and answers or closes what is under way. */
static void
try_shutdown(struct abuse *a)
{
	static const char ask[] =
		"GET /v1/log?follow=1 HTTP/1.1\r\n" CLIENT_HEAD "\r\n";
	static const char late[] =
		"GET /v1/status HTTP/1.1\r\n" CLIENT_HEAD "\r\n";
	struct knock reader;
	struct knock half;
	int status;

	knock_open(&reader, &a->leader);
	knock_send(&reader, ask, sizeof ask - 1);
	knock_wait(&reader, 100);
	knock_open(&half, &a->leader);
	knock_send(&half, late, 30);
	kill(a->leader.pid, SIGTERM);
	knock_send(&half, late + 30, sizeof late - 31);
	knock_wait(&half, KNOCK_PATIENCE_MS);
	status = knock_status(&half);
	report(a, status == 200 || status == 503 || half.is_closed,
	       "a request while it stops is answered or cut off", &half);
	knock_wait_closed(&reader, KNOCK_PATIENCE_MS);
	report(a, reader.is_closed, "a reader while it stops is let go",
	       &reader);
	report(a,
	       waitpid(a->leader.pid, &status, 0) == a->leader.pid &&
		       WIFEXITED(status) && WEXITSTATUS(status) == 0,
	       "after all of that it ends in order", nullptr);
	knock_close(&reader);
	knock_close(&half);
}

/* ---- what all of it has changed ---- */

static void
check_leader(struct abuse *a)
{
	struct bytes log = knock_get(&a->leader, "/v1/log?raw");
	bool ok = strcmp((const char *)log.data, "fine\nfine\nfine\n") == 0;

	report(a, ok, "nothing was smuggled into the log", nullptr);
	if (!ok)
		printf("# the log has: %.200s\n", (const char *)log.data);
	bytes_close(&log);
}

static void
check_follower(struct abuse *a)
{
	struct bytes body = knock_get(&a->follower, "/v1/status");
	const char *text = (const char *)body.data;

	report(a,
	       strstr(text, "\"term\":1,") != nullptr &&
		       strstr(text, "\"last\":0,") != nullptr &&
		       strstr(text, "\"commit\":0,") != nullptr,
	       "no forged message has changed term, log or commit index",
	       nullptr);
	bytes_close(&body);
}

static void
learn_cluster(struct abuse *a)
{
	static const char key[] = "\"cluster\":\"";
	struct bytes body = knock_get(&a->follower, "/v1/status");
	const char *at = strstr((const char *)body.data, key);

	assert(at != nullptr);
	snprintf(a->cluster, sizeof a->cluster, "%s", at + strlen(key));
	bytes_close(&body);
}

static bool
leads(const struct host *h)
{
	struct bytes body = knock_get(h, "/leaderz");
	bool ok = strcmp((const char *)body.data, "ok\n") == 0;

	bytes_close(&body);
	return ok;
}

static void
run_tables(struct abuse *a)
{
	size_t i;

	for (i = 0; i < http_raw_count; i++)
		try_raw(a, &http_raws[i]);
	for (i = 0; i < http_flood_count; i++)
		try_flood(a, &http_floods[i]);
	for (i = 0; i < http_body_count; i++)
		try_body(a, &a->leader, &http_bodies[i]);
	for (i = 0; i < http_message_count; i++)
		try_body(a, &a->follower, &http_messages[i]);
}

int
main(void)
{
	struct abuse a = {};
	pid_t dripping[LEN(drips)];
	uint64_t began_ms = knock_now_ms();
	int status;
	size_t i;

	signal(SIGPIPE, SIG_IGN);
	host_start(&a.leader, false, 0);
	host_start(&a.follower, true, 0);
	for (i = 0; i < LEN(drips); i++)
		dripping[i] = drip_start(&a.leader, &drips[i]);
	learn_cluster(&a);
	while (!leads(&a.leader) &&
	       knock_now_ms() - began_ms < KNOCK_PATIENCE_MS)
		poll(nullptr, 0, 20);
	run_tables(&a);
	try_many_keys(&a);
	try_stalled_reader(&a);
	try_half_closed(&a);
	try_reset(&a);
	try_connection_flood(&a);
	check_leader(&a);
	check_follower(&a);
	for (i = 0; i < LEN(drips); i++) {
		status = 1;
		waitpid(dripping[i], &status, 0);
		report(&a, status == 0, drips[i].name, nullptr);
	}
	try_shutdown(&a);
	host_stop(&a.leader);
	host_stop(&a.follower);
	printf("1..%u\n", a.count);
	printf("# tally {\"kind\":\"http-abuse\",\"seconds\":%llu,"
	       "\"failures\":%u,\"counts\":{\"cases\":%u}}\n",
	       (unsigned long long)(knock_now_ms() - began_ms) / 1000,
	       a.failures, a.count);
	return a.failures > 0;
}
