/* status_page.c - GET /: the status page of the cluster.
 *
 * The member asks all others for their status, as raft-status does, and then
 * the leader for its recent samples: only the leader knows how long appends
 * take and how far followers lag. Clients that request the page meanwhile get
 * the same one, so more viewers cause no more requests. */

#include "api/status.h"
#include "base/clock.h"
#include "base/mem.h"
#include "node/reply.h"
#include "page/view.h"
#include "wire/census.h"
#include "wire/codec_status.h"
#include "wire/fields.h"

/* Time limit for the leader's samples; without them, this member's are
 * shown. */
#define RECENT_MS 1000

/* The newest entries are shown only as far as they fit into this many bytes. */
#define NEWEST_BYTES (256U << 10)

struct viewer {
	struct inbound_request *request;
	bool is_browser;
};

struct pages {
	struct viewer *viewers; /* Clients that wait for the page. */
	size_t count;
	size_t cap;
	struct census *census; /* NULL: no census is running. */
	struct rk_cluster_status *status;
};

void
pages_open(struct node *n)
{
	n->pages = mem_alloc(1, sizeof *n->pages);
}

void
pages_close(struct node *n)
{
	mem_free(n->pages->viewers);
	mem_free(n->pages);
}

/* All viewers get copies. Writing the page takes a millisecond or more: if it
 * were written for each of a thousand viewers, the others would elect another
 * leader in the meantime. */
static void
answer_all(struct node *n, const struct viewer *viewers, size_t count,
	   const struct view *view)
{
	struct bytes page = {0}, policy = {0}, text = {0};
	size_t i;

	for (i = 0; i < count; i++) {
		struct inbound_request *r = viewers[i].request;
		struct bytes body = {0};

		inbound_add_header(r, "Vary", "Accept");
		if (!viewers[i].is_browser) {
			if (text.len == 0)
				view_write_text(&text, view);
			bytes_append(&body, text.data, text.len);
			reply_send(n, r, 200, "text/plain; charset=utf-8",
				   &body);
			continue;
		}
		if (page.len == 0) {
			view_write(&page, view);
			view_policy(&policy);
			bytes_append_char(&policy, '\0');
		}
		bytes_append(&body, page.data, page.len);
		inbound_add_header(r, "Content-Security-Policy",
				   (const char *)policy.data);
		inbound_add_header(r, "Referrer-Policy", "no-referrer");
		reply_send(n, r, 200, "text/html; charset=utf-8", &body);
	}
	bytes_close(&page);
	bytes_close(&policy);
	bytes_close(&text);
}

/* This member's own status, also if the cluster does not list it. */
static void
describe_self(struct node *n, struct rk_member_status *self)
{
	struct bytes text = {0};
	struct rk_error ignored;
	json_t *root;

	*self = (struct rk_member_status){.id = n->self.id};
	status_write(n, &text);
	if (status_read((struct slice){text.data, text.len}, &root, &ignored) ==
	    RK_OK) {
		if (status_decode(root, self, &ignored))
			self->id = n->self.id;
		json_decref(root);
	}
	bytes_append_char(&text, '\0');
	self->json = (char *)text.data;
}

/* Answer all viewers. `recent` is the leader's GET /v1/recent, or this
 * member's; it is released. */
static void
finish(struct node *n, json_t *recent)
{
	struct pages *p = n->pages;
	struct viewer *viewers = p->viewers;
	size_t count = p->count;
	struct rk_member_status self;
	struct bytes lines = {0};
	struct view view = {.status = p->status,
			    .self = &self,
			    .recent = recent,
			    .first = history_first(machine_history(n->machine)),
			    .now_ms = clock_wall_ms(),
			    .is_encrypted = n->trust != NULL};
	struct rk_error err;

	describe_self(n, &self);
	if (history_newest(machine_history(n->machine), NEWEST_BYTES, &lines,
			   &err))
		view.unread = err.text;
	view.lines = (struct slice){lines.data, lines.len};
	p->viewers = NULL;
	p->count = p->cap = 0;
	answer_all(n, viewers, count, &view);
	mem_free(viewers);
	mem_free(self.json);
	bytes_close(&lines);
	json_decref(recent);
	rk_cluster_status_free(p->status);
	p->status = NULL;
}

static void
on_recent(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct node *n = user;
	struct rk_error ignored;
	json_t *recent;

	(void)call;
	if (reply->outcome != OUTBOUND_OK || reply->status != 200 ||
	    json_read(reply->body, LIMIT_JSON_BYTES, &recent, &ignored))
		recent = recent_object(n);
	finish(n, recent);
}

/* All members have answered, or will not. */
static void
on_census(void *user)
{
	struct node *n = user;
	struct pages *p = n->pages;
	struct rk_error ignored;
	struct outbound_request request = {
		.method = "GET",
		.path = "/v1/recent",
		.lane = LANE_STATUS,
		.deadline_ms = RECENT_MS,
		.max_reply_bytes = LIMIT_JSON_BYTES,
		.user = n,
		.done = on_recent,
	};

	/* This member has answered, at least. */
	if (census_result(p->census, &p->status, &ignored)) {
		p->status = mem_alloc(1, sizeof *p->status);
		p->status->verdict = RK_NO_QUORUM;
	}
	census_free(p->census);
	p->census = NULL;
	request.url = p->status->leader_url;
	if (p->status->leader == 0 || p->status->leader == n->self.id ||
	    n->ending.is_closing)
		finish(n, recent_object(n));
	else
		outbound_start(n->out, &request);
}

static void
ask_all(struct node *n)
{
	struct pages *p = n->pages;
	struct bytes own = {0};
	size_t i;

	/* Another cluster may have taken over the address of a lost member. */
	p->census =
		census_new(&(struct census_options){.out = n->out,
						    .lane = LANE_STATUS,
						    .cluster = n->self.cluster,
						    .done = on_census,
						    .user = n});
	status_write(n, &own);
	census_supply(p->census, n->url, (struct slice){own.data, own.len});
	bytes_close(&own);
	for (i = 0; i < n->addresses.count; i++) {
		if (n->addresses.members[i].id != n->self.id)
			census_ask(p->census, n->addresses.members[i].url,
				   false);
	}
	if (census_is_complete(p->census))
		on_census(n);
}

void
page_handle(struct node *n, struct inbound_request *r)
{
	static const char *const types[] = {"text/plain", "text/html"};
	struct pages *p = n->pages;

	p->viewers =
		mem_grow(p->viewers, &p->cap, p->count + 1, sizeof *p->viewers);
	p->viewers[p->count++] = (struct viewer){
		.request = r,
		.is_browser = field_choose_type(inbound_header(r, "Accept"),
						types, LEN(types)) == 1,
	};
	if (p->count == 1)
		ask_all(n);
}
