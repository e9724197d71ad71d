/* operator.c - whoever changes the members while all else goes on. */

#include "operator.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "care.h"
#include "checks.h"
#include "core/configuration.h"
#include "faults.h"

#define AGAIN_US   1000000
#define TEXT_BYTES 512

void
operator_ask(const char *method, const char *url, const char *body)
{
	struct world *w = world_now();
	size_t to = (size_t)world_draw(1, w->plan.hosts + 1);
	struct parcel *p = parcel_new(0, to, OPERATOR, 0);
	struct bytes text = {};

	world_say(nullptr, "%s %s %s", method, url, body);
	if (strcmp(url, "/v1/forget") == 0 && strstr(body, "erase") == nullptr)
		checks_operator_forgets();
	bytes_append_text(&text, body);
	parcel_set(p, method, url, "Content-Type: application/json\n",
		   (struct slice){}, (struct slice){text.data, text.len});
	bytes_close(&text);
	network_send(p);
}

static const char *
any_role(void)
{
	static const char *const roles[] = {"learner", "joining", "voter"};

	return roles[world_draw(0, LEN(roles))];
}

void
operator_transfer(void)
{
	char body[TEXT_BYTES] = "";
	rk_id to = faults_any()->id;

	if (world_chance(1, 2))
		snprintf(body, sizeof body, "{\"to\":%" PRIu64 "}", to);
	fault_count(FAULT_TRANSFER);
	operator_ask("POST", "/v1/leader/transfer", body);
}

void
operator_add(void)
{
	const struct host *h = faults_any();
	const char *role = any_role();
	char body[TEXT_BYTES];

	snprintf(body, sizeof body,
		 "{\"id\":%" PRIu64 ",\"url\":\"%s\",\"role\":\"%s\"}", h->id,
		 h->url, role);
	fault_count(FAULT_ADD);
	operator_ask("POST", "/v1/members", body);
}

static void
url_of(char url[TEXT_BYTES], const struct host *h)
{
	snprintf(url, TEXT_BYTES, "/v1/members/%" PRIu64, h->id);
}

void
operator_assign(void)
{
	const struct host *h = faults_any();
	const char *role = any_role();
	char url[TEXT_BYTES], body[TEXT_BYTES];

	url_of(url, h);
	snprintf(body, sizeof body, "{\"role\":\"%s\"}", role);
	fault_count(FAULT_ASSIGN);
	operator_ask("PUT", url, body);
}

void
operator_remove(void)
{
	char url[TEXT_BYTES];

	url_of(url, faults_any());
	fault_count(FAULT_REMOVE);
	operator_ask("DELETE", url, "");
}

/* Any of them at once, by way of a joint configuration. */
void
operator_set(void)
{
	const struct world *w = world_now();
	uint64_t some = world_draw(1, UINT64_C(1) << w->plan.hosts);
	char body[TEXT_BYTES] = "{\"members\":{";
	size_t len = strlen(body);
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		if (some >> i & 1)
			len += (size_t)snprintf(body + len, sizeof body - len,
						"%s\"%zu\":\"%s\"",
						body[len - 1] == '{' ? "" : ",",
						i + 1, w->hosts[i].url);
	}
	snprintf(body + len, sizeof body - len, "}}");
	fault_count(FAULT_SET_MEMBERS);
	operator_ask("PUT", "/v1/members", body);
}

void
operator_snapshot(void)
{
	fault_count(FAULT_SNAPSHOT);
	operator_ask("POST", "/v1/snapshots?level=stale", "");
}

/* By index, size or time; and now and then somebody asks another member for the
 * same. The plan's group has no workers, so only force gets past it. */
void
operator_forget(void)
{
	const char *force = world_now()->plan.has_group && world_chance(3, 4)
				    ? ",\"force\":true"
				    : "";
	rk_index last = checks_entries() + 1;
	char body[TEXT_BYTES];

	if (world_chance(1, 2))
		snprintf(body, sizeof body, "{\"before_index\":%" PRIu64 "%s}",
			 world_draw(last / 2, last) + 1, force);
	else if (world_chance(1, 2))
		snprintf(body, sizeof body, "{\"keep_bytes\":%" PRIu64 "%s}",
			 world_draw(1, checks_bytes() + 2), force);
	else
		snprintf(body, sizeof body, "{\"keep_ms\":%" PRIu64 "%s}",
			 world_draw(1, world_now()->now_us / 1000 + 2), force);
	fault_count(FAULT_FORGET);
	operator_ask("POST", "/v1/forget", body);
	if (world_chance(1, 4))
		operator_ask("POST", "/v1/forget", body);
}

/* Mostly what clients have appended. */
void
operator_erase(void)
{
	char body[TEXT_BYTES] = "{\"erase\":[";
	size_t len = strlen(body);
	uint64_t count = world_draw(1, 5);

	if (!checks_entries())
		return;
	for (; count > 0; count--)
		len += (size_t)snprintf(body + len, sizeof body - len,
					"%" PRIu64 "%s", checks_choose(),
					count > 1 ? "," : "]}");
	fault_count(FAULT_ERASE);
	operator_ask("POST", "/v1/forget", body);
	if (world_chance(1, 4))
		operator_ask("POST", "/v1/forget", body);
	if (world_now()->plan.forgets && world_chance(1, 3))
		operator_forget();
}

/* Members that forget by themselves may always have a configuration under way,
 * if each takes long. It has the same members. */
static bool
only_forgets(const struct core_status *s)
{
	const struct configuration *now = &s->configuration.configuration;
	const struct configuration *then =
		&s->committed_configuration.configuration;

	return (world_now()->plan.keep[0] || world_now()->plan.keep_bytes) &&
	       id_set_equals(&now->voters, &then->voters) &&
	       id_set_equals(&now->old, &then->old) &&
	       id_set_equals(&now->learners, &then->learners);
}

const struct configuration *
operator_in_force(struct core_status *s)
{
	const struct host *leader = faults_leader();

	if (!leader)
		return nullptr;
	core_status(leader->node->core, s);
	return s->configuration.index == s->committed_configuration.index ||
			       only_forgets(s)
		       ? &s->configuration.configuration
		       : nullptr;
}

/* One member at a time, as one should. */
static void
restore(void *arg)
{
	struct world *w = world_now();
	const struct configuration *c;
	struct core_status s;
	const struct host *h;
	char url[64];
	char body[256];
	size_t i;

	(void)arg;
	world_after(AGAIN_US, nullptr, restore, nullptr, nullptr);
	c = operator_in_force(&s);
	if (!c || configuration_is_joint(c))
		return;
	for (i = 0; i < w->plan.hosts; i++) {
		h = &w->hosts[i];
		if (id_set_contains(&c->voters, h->id) || h->care ||
		    h->is_retired)
			continue;
		/* It gets a vote only beside two data members. */
		if (h->is_witness && c->voters.count < 2)
			continue;
		snprintf(url, sizeof url, "/v1/members/%" PRIu64, h->id);
		snprintf(body, sizeof body,
			 "{\"id\":%" PRIu64 ",\"url\":\"%s\"}", h->id, h->url);
		if (id_set_contains(&c->learners, h->id))
			operator_ask("PUT", url, "{\"role\":\"voter\"}");
		else
			operator_ask("POST", "/v1/members", body);
		return;
	}
	w->is_restored = care_is_done() && c->voters.count == w->plan.hosts;
}

void
operator_restore(void)
{
	restore(nullptr);
}

void
operator_arrive(const struct parcel *p)
{
	if (p->outcome == OUTBOUND_OK)
		world_say(nullptr, "operator: %d %s", p->status,
			  (const char *)p->body);
}
