/* outbound.c - the HTTP client: start, run and end calls.
 *
 * Each lane has its own curl multi handle, and so its own pool of connections.
 * One poller watches the sockets of all lanes; an event has the
 * lane's place and the socket. */

#include "wire/outbound.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "base/poller.h"
#include "wire/outbound_parts.h"

#define NEVER UINT64_MAX

/* The most idle connections that a lane keeps. */
#define LANE_CONNECTIONS 64L

/* A lane for looking up names again, because that needs a cache of its own. */
#define NAME_LANE UINT_MAX

/* CURLMOPT_QUICK_EXIT, which headers before version 8.20 do not have. */
#define QUICK_EXIT ((CURLMoption)21)

struct outbound_lane {
	struct outbound *out;
	size_t at; /* Place in out->lanes. */
	unsigned number;
	CURLM *multi;
	uint64_t due_ms; /* When libcurl wants to be called. */
	/* Calls that have ended, to be used again. */
	struct outbound_call *idle;
	struct outbound_links links;
};

struct outbound {
	int poller;
	struct outbound_lane **lanes;
	size_t lane_count;
	size_t lane_cap;
	struct outbound_call *active;
	struct outbound_call *to_members; /* Active calls to members. */
	struct outbound_names names;
	struct outbound_tls tls;
	bool has_left_address; /* See go_on_connecting(). */
	bool has_unwatched;    /* See finish_unwatched(). */
};

/* Whether the transfer already got its connection. */
static bool
is_connected(CURL *easy)
{
	const struct outbound_call *c = NULL;

	curl_easy_getinfo(easy, CURLINFO_PRIVATE, (char **)&c);
	return c != NULL && c->was_sent;
}

/* The poller cannot watch the socket of `easy`. Only note that here;
 * outbound_run() ends the call later. If this callback returned an error,
 * libcurl would end all transfers of the lane. */
static void
note_unwatched(struct outbound_lane *lane, CURL *easy)
{
	struct outbound_call *c = NULL;

	curl_easy_getinfo(easy, CURLINFO_PRIVATE, (char **)&c);
	if (c != NULL)
		c->is_unwatched = true;
	else if (!outbound_link_unwatched(&lane->links, easy))
		outbound_name_unwatched(&lane->out->names, easy);
	lane->out->has_unwatched = true;
}

/* libcurl calls this to have a socket watched. `known` is not NULL if the
 * socket is watched already. */
static int
on_socket(CURL *easy, curl_socket_t fd, int what, void *user, void *known)
{
	struct outbound_lane *lane = user;
	const uint64_t tag = (uint64_t)lane->at << 32 | (uint32_t)fd;
	const int poller = lane->out->poller;
	unsigned wanted = 0;
	bool ok;

	if (what == CURL_POLL_REMOVE) {
		lane->out->has_left_address |= !is_connected(easy);
		poller_remove(poller, fd);
		curl_multi_assign(lane->multi, fd, NULL);
		return 0;
	}
	if (what == CURL_POLL_IN)
		outbound_link_listens(&lane->links, easy);
	if (what != CURL_POLL_OUT)
		wanted |= POLLER_IN;
	if (what != CURL_POLL_IN)
		wanted |= POLLER_OUT;
	ok = known == NULL && poller_add(poller, fd, wanted, tag);
	if (!ok && (known != NULL || errno == EEXIST))
		ok = poller_change(poller, fd, wanted, tag);
	if (!ok)
		note_unwatched(lane, easy);
	else if (known == NULL)
		curl_multi_assign(lane->multi, fd, lane);
	return 0;
}

static int
on_timer(CURLM *multi, long timeout_ms, void *user)
{
	struct outbound_lane *lane = user;

	(void)multi;
	lane->due_ms =
		timeout_ms < 0 ? NEVER : clock_now_ms() + (uint64_t)timeout_ms;
	return 0;
}

static struct outbound_lane *
lane_new(struct outbound *out, unsigned number)
{
	struct outbound_lane *lane = mem_alloc(1, sizeof *lane);
	CURLM *m = curl_multi_init();

	assert(m != NULL); /* NULL only if there is no memory. */
	*lane = (struct outbound_lane){
		.out = out,
		.at = out->lane_count,
		.number = number,
		.multi = m,
		.due_ms = NEVER,
		.links = {.multi = m,
			  .poller = out->poller,
			  .names = &out->names,
			  .tls = &out->tls,
			  .mark = (uint64_t)out->lane_count << 32}};
	MUST(curl_multi_setopt(m, CURLMOPT_SOCKETFUNCTION, on_socket));
	MUST(curl_multi_setopt(m, CURLMOPT_SOCKETDATA, lane));
	MUST(curl_multi_setopt(m, CURLMOPT_TIMERFUNCTION, on_timer));
	MUST(curl_multi_setopt(m, CURLMOPT_TIMERDATA, lane));
	MUST(curl_multi_setopt(m, CURLMOPT_MAXCONNECTS, LANE_CONNECTIONS));
	MUST(curl_multi_setopt(m, CURLMOPT_PIPELINING, (long)CURLPIPE_NOTHING));
	/* Do not wait for a silent name server at the end; older versions do
	 * not need this, and do not know it. */
	(void)curl_multi_setopt(m, QUICK_EXIT, 1L);
	out->lanes = mem_grow(out->lanes, &out->lane_cap, out->lane_count + 1,
			      sizeof(struct outbound_lane *));
	out->lanes[out->lane_count++] = lane;
	return lane;
}

static void
lane_free(struct outbound_lane *lane)
{
	struct outbound_call *c;

	while ((c = lane->idle) != NULL) {
		lane->idle = c->next;
		outbound_call_free(c);
	}
	outbound_links_close(&lane->links);
	curl_slist_free_all(lane->links.unknown);
	curl_multi_cleanup(lane->multi);
	mem_free(lane);
}

static struct outbound_lane *
lane_of(struct outbound *out, unsigned number)
{
	size_t i;

	for (i = 0; i < out->lane_count; i++) {
		if (out->lanes[i]->number == number)
			return out->lanes[i];
	}
	return lane_new(out, number);
}

static void
put(struct outbound_call **list, struct outbound_call *c)
{
	c->next = *list;
	if (c->next != NULL)
		c->next->as_next = &c->next;
	c->as_next = list;
	*list = c;
}

/* End a call. `done` is called after the call is off all lists, because it may
 * start and cancel other calls. */
static void
finish(struct outbound_call *c, const struct outbound_reply *reply)
{
	struct outbound_lane *lane = c->lane;
	struct outbound *out = lane->out;

	if (c->is_astray)
		outbound_name_doubt(&out->names, (const char *)c->url.data,
				    lane_of(out, NAME_LANE)->multi);
	if (c->easy != NULL)
		curl_multi_remove_handle(lane->multi, c->easy);
	*c->as_next = c->next;
	if (c->next != NULL)
		c->next->as_next = c->as_next;
	c->as_next = NULL;
	c->done(c->user, c, reply);
	/* A handle can repeat a request only five times in its whole life. So
	 * one that may have done that is not kept. */
	if (c->easy == NULL || c->was_repeated ||
	    reply->outcome != OUTBOUND_OK) {
		outbound_call_free(c);
		return;
	}
	outbound_call_reset(c);
	c->next = lane->idle;
	lane->idle = c;
}

/* Send the request again: clear text was refused, so nothing was done. */
static void
send_encrypted(struct outbound_lane *lane, struct outbound_call *c)
{
	curl_multi_remove_handle(lane->multi, c->easy);
	c->sent = 0;
	c->reply.len = 0;
	c->was_sent = c->was_repeated = false;
	outbound_call_set_url(c);
	MUST(curl_multi_add_handle(lane->multi, c->easy));
}

static void
finish_ended(struct outbound_lane *lane)
{
	struct outbound_reply reply;
	struct outbound_call *c;
	CURLMsg *m;
	int left;

	while ((m = curl_multi_info_read(lane->multi, &left)) != NULL) {
		assert(m->msg == CURLMSG_DONE);
		if (outbound_name_found(&lane->out->names, m->easy_handle,
					m->data.result))
			continue;
		if (m->data.result == CURLE_COULDNT_RESOLVE_HOST)
			outbound_name_failed(&lane->links.unknown,
					     m->easy_handle);
		if (outbound_link_made(&lane->links, m->easy_handle,
				       m->data.result))
			continue;
		curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE,
				  (char **)&c);
		reply = outbound_call_reply(c, m->data.result);
		if (reply.outcome == OUTBOUND_OK &&
		    outbound_tls_is_wanted(
			    &lane->out->tls, (const char *)c->url.data,
			    c->is_clear, reply.status, reply.body)) {
			send_encrypted(lane, c);
			continue;
		}
		if (reply.outcome == OUTBOUND_UNREACHABLE)
			outbound_tls_failed(&lane->out->tls,
					    (const char *)c->url.data);
		finish(c, &reply);
	}
}

/* End calls whose sockets the poller cannot watch. */
static void
finish_unwatched(struct outbound *out)
{
	struct outbound_call *c = out->active;
	struct outbound_reply reply;
	size_t i;

	if (!out->has_unwatched)
		return;
	out->has_unwatched = false;
	while (c != NULL) {
		if (!c->is_unwatched) {
			c = c->next;
			continue;
		}
		reply = outbound_call_reply(c, CURLE_RECV_ERROR);
		finish(c, &reply);
		c = out->active; /* `done` may have ended others. */
	}
	for (i = 0; i < out->lane_count; i++)
		outbound_links_end_unwatched(&out->lanes[i]->links);
	outbound_names_end_unwatched(&out->names);
}

/* Finish the calls to members that have ended, or whose deadline has passed.
 * Try again to find a connection for those that have none. */
static void
finish_to_members(struct outbound *out)
{
	uint64_t now_ms = clock_now_ms();
	struct outbound_call *c = out->to_members;

	while (c != NULL) {
		if (!c->has_ended && c->until_ms != 0 && c->until_ms <= now_ms)
			outbound_link_expire(c);
		if (!c->has_ended && c->link == NULL)
			outbound_link_place(&c->lane->links, c);
		if (!c->has_ended) {
			c = c->next;
			continue;
		}
		finish(c, &c->result);
		c = out->to_members; /* `done` may have ended others. */
	}
}

enum rk_code
outbound_open(struct outbound **out, struct rk_error *err)
{
	struct outbound *o;

	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		return error_set(err, RK_FAILED, "initialise libcurl");
	o = mem_alloc(1, sizeof *o);
	o->poller = poller_open();
	if (o->poller < 0) {
		error_set(err, RK_FAILED, "open a poller: %s", strerror(errno));
		mem_free(o);
		curl_global_cleanup();
		return err->code;
	}
	*out = o;
	return RK_OK;
}

void
outbound_close(struct outbound *out)
{
	size_t i;

	if (out == NULL)
		return;
	while (out->active != NULL)
		outbound_cancel(out->active);
	while (out->to_members != NULL)
		outbound_cancel(out->to_members);
	outbound_names_close(&out->names);
	outbound_tls_close(&out->tls);
	for (i = 0; i < out->lane_count; i++)
		lane_free(out->lanes[i]);
	close(out->poller);
	mem_free(out->lanes);
	mem_free(out);
	curl_global_cleanup();
}

void
outbound_use_tls(struct outbound *out, struct tls_files *files,
		 const char *token, bool is_clear_allowed)
{
	struct bytes header = {.data = NULL};

	outbound_renew_tls(out, files);
	out->tls.is_on = true;
	out->tls.is_clear_allowed = is_clear_allowed;
	if (token == NULL)
		return;
	bytes_printf(&header, "Authorization: Bearer %s%c", token, '\0');
	out->tls.token = (char *)header.data;
}

static char *
copy(const char *text)
{
	return text != NULL ? mem_strdup(text) : NULL;
}

void
outbound_use_tls_of(struct outbound *out, const struct outbound *other)
{
	const struct outbound_tls *t = &other->tls;

	assert(!t->is_clear_allowed);
	outbound_tls_close(&out->tls);
	out->tls = (struct outbound_tls){
		.files = {.authority = copy(t->files.authority),
			  .cert = copy(t->files.cert),
			  .key = copy(t->files.key),
			  .revoked = copy(t->files.revoked)},
		.token = copy(t->token),
		.pin = copy(t->pin),
		.is_on = t->is_on};
}

void
outbound_renew_tls(struct outbound *out, struct tls_files *files)
{
	tls_files_free(&out->tls.files_before);
	out->tls.files_before = out->tls.files;
	out->tls.files = *files;
	out->tls.generation++;
	*files = (struct tls_files){.authority = NULL};
}

void
outbound_use_pin(struct outbound *out, const char *pin)
{
	outbound_tls_close(&out->tls);
	out->tls = (struct outbound_tls){.pin = mem_strdup(pin), .is_on = true};
}

int
outbound_fd(const struct outbound *out)
{
	return out->poller;
}

int
outbound_timeout_ms(struct outbound *out)
{
	uint64_t now_ms = clock_now_ms();
	const struct outbound_call *c;
	uint64_t due_ms = NEVER;
	size_t i;

	for (i = 0; i < out->lane_count; i++) {
		if (out->lanes[i]->due_ms < due_ms)
			due_ms = out->lanes[i]->due_ms;
	}
	for (c = out->to_members; c != NULL; c = c->next) {
		if (c->has_ended)
			return 0;
		if (c->until_ms != 0 && c->until_ms < due_ms)
			due_ms = c->until_ms;
	}
	if (out->has_unwatched)
		return 0;
	if (due_ms == NEVER)
		return -1;
	if (due_ms <= now_ms)
		return 0;
	return due_ms - now_ms < INT_MAX ? (int)(due_ms - now_ms) : INT_MAX;
}

static void
on_event(struct outbound *out, const struct poller_event *ev)
{
	struct outbound_lane *lane = out->lanes[ev->tag >> 32];
	int fd = (int)(uint32_t)ev->tag;
	int what = 0;
	int running;

	if (outbound_link_event(&lane->links, fd, ev->what))
		return;
	if (ev->what & (POLLER_IN | POLLER_HUNG))
		what |= CURL_CSELECT_IN;
	if (ev->what & POLLER_OUT)
		what |= CURL_CSELECT_OUT;
	if (ev->what & POLLER_ERROR)
		what |= CURL_CSELECT_ERR;
	curl_multi_socket_action(lane->multi, fd, what, &running);
}

/* If a host has several addresses and the first one is silent, libcurl gives it
 * up after half of the time to connect. But libcurl 7.88 tries the next address
 * only at the next event of that transfer, and there is none. So trigger
 * one. */
static void
go_on_connecting(struct outbound *out)
{
	struct outbound_call *c = out->active;
	size_t i;

	if (!out->has_left_address)
		return;
	out->has_left_address = false;
	for (; c != NULL; c = c->next) {
		if (!c->was_sent)
			outbound_go_on(c->easy);
	}
	for (i = 0; i < out->lane_count; i++)
		outbound_links_go_on(&out->lanes[i]->links);
	outbound_names_go_on(&out->names);
}

void
outbound_run(struct outbound *out)
{
	struct poller_event events[POLLER_EVENTS];
	uint64_t now_ms;
	int running;
	int count;
	size_t i;
	int j;

	count = poller_wait(out->poller, events, POLLER_EVENTS, 0);
	for (j = 0; j < count; j++)
		on_event(out, &events[j]);
	now_ms = clock_now_ms();
	for (i = 0; i < out->lane_count; i++) {
		if (out->lanes[i]->due_ms > now_ms)
			continue;
		out->lanes[i]->due_ms = NEVER;
		curl_multi_socket_action(out->lanes[i]->multi,
					 CURL_SOCKET_TIMEOUT, 0, &running);
	}
	go_on_connecting(out);
	/* This comes last, because `done` of a call may start others. */
	finish_unwatched(out);
	for (i = 0; i < out->lane_count; i++)
		finish_ended(out->lanes[i]);
	finish_to_members(out);
}

void
outbound_wait(struct outbound *out, int timeout_ms)
{
	struct pollfd p = {.fd = out->poller, .events = POLLIN};
	int due_ms = outbound_timeout_ms(out);

	if (due_ms >= 0 && (timeout_ms < 0 || due_ms < timeout_ms))
		timeout_ms = due_ms;
	poll(&p, 1, timeout_ms);
	outbound_run(out);
}

static struct outbound_call *
start_to_member(struct outbound_lane *lane,
		const struct outbound_request *request)
{
	struct outbound_call *c = mem_alloc(1, sizeof *c);

	assert(request->data == NULL);
	c->lane = lane;
	c->user = request->user;
	c->done = request->done;
	c->once = request->once;
	c->max_reply_bytes = request->max_reply_bytes;
	c->started_us = clock_now_us();
	if (request->deadline_ms != 0)
		c->until_ms = clock_now_ms() + request->deadline_ms;
	put(&lane->out->to_members, c);
	outbound_link_start(&lane->links, c, request);
	return c;
}

struct outbound_call *
outbound_start(struct outbound *out, const struct outbound_request *request)
{
	struct outbound_lane *lane = lane_of(out, request->lane);
	struct outbound_call *c = lane->idle;

	if (request->is_peer)
		return start_to_member(lane, request);
	if (c != NULL)
		lane->idle = c->next;
	else
		c = outbound_call_new(lane, &out->tls);
	outbound_call_prepare(c, request);
	c->to = outbound_name_use(&out->names, request->url, c->easy);
	c->unknown = outbound_name_retry(&lane->links.unknown, c->easy);
	put(&out->active, c);
	MUST(curl_multi_add_handle(lane->multi, c->easy));
	return c;
}

bool
outbound_was_sent(const struct outbound_call *call)
{
	return call->was_sent;
}

void
outbound_cancel(struct outbound_call *call)
{
	struct outbound_reply reply = {.outcome = OUTBOUND_CANCELLED,
				       .why = "cancelled"};

	if (call->easy == NULL && !call->has_ended)
		outbound_link_cancel(call);
	finish(call, &reply);
}
