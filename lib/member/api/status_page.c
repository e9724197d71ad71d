/* status_page.c - GET /: the status page of the cluster.
 *
 * The member asks all others for their status, as raft-status does. Clients
 * that request the page meanwhile get the same one, so more viewers cause no
 * more requests. */

#include "member/api/status_page.h"
#include "base/clock.h"
#include "base/mem.h"
#include "member/page/view.h"
#include "member/reply/reply.h"
#include "member/report/status.h"
#include "net/status/census.h"
#include "net/status/codec_status.h"
#include "net/wire/fields.h"

struct viewer {
	struct inbound_request *request;
	bool is_browser;
};

struct pages {
	struct viewer *viewers; /* Clients that wait for the page. */
	size_t count;
	size_t cap;
	struct census *census; /* Null: no census is running. */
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
	struct bytes page = {}, policy = {}, text = {};
	size_t i;

	for (i = 0; i < count; i++) {
		struct inbound_request *r = viewers[i].request;
		struct bytes body = {};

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
	struct bytes text = {};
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

/* All members have answered, or will not. */
static void
on_census(void *user)
{
	static const struct rk_cluster_status nobody = {.verdict =
								RK_NO_QUORUM};
	struct node *n = user;
	struct pages waiting = *n->pages;
	struct rk_cluster_status *status = nullptr;
	struct rk_member_status self;
	struct view view = {.self = &self,
			    .now_ms = clock_wall_ms(),
			    .is_encrypted = n->trust != nullptr};
	struct rk_error ignored;

	*n->pages = (struct pages){};
	view.status = census_result(waiting.census, &status, &ignored) ? &nobody
								       : status;
	census_free(waiting.census);
	describe_self(n, &self);
	answer_all(n, waiting.viewers, waiting.count, &view);
	mem_free(waiting.viewers);
	mem_free(self.json);
	rk_cluster_status_free(status);
}

static void
ask_all(struct node *n)
{
	struct pages *p = n->pages;
	struct bytes own = {};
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
