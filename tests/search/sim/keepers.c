/* keepers.c - clients that write, renew and read keys. */

#include "keepers.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "checks.h"
#include "marks.h"

#define ATTEMPTS_MOST 10

/* Their numbers as those who write entries: behind all clients. */
#define WRITER_FIRST 10

enum act {
	ACT_PUT,
	ACT_PUT_TWO, /* Two keys, in one request. */
	ACT_DELETE,
	ACT_RENEW,
	ACT_GET,
	ACT_LIST,
};

struct keeper {
	size_t number;
	size_t writer;
	bool has_session;
	uint64_t session; /* The number of its first write. */
	uint64_t next;    /* The number of the next write. */
	uint64_t calls;
	/* What it was shown last. */
	rk_index known[SIM_KEYS];
	bool has_lease[SIM_KEYS];
	/* What is under way. */
	enum act act;
	size_t key;
	size_t other; /* Of ACT_PUT_TWO. */
	uint64_t ttl_ms;
	struct sim_condition conditions[SIM_CONDITIONS];
	size_t condition_count;
	bool is_linearizable;
	uint64_t wait_ms;
	unsigned attempts;
	bool is_waiting;
	rk_index before;
	uint64_t sent_us;
};

struct keepers {
	size_t count;
	bool have_ended;
	struct keeper all[];
};

struct keepers *
keepers_new(size_t count)
{
	struct keepers *k = calloc(1, sizeof *k + count * sizeof k->all[0]);
	size_t i;

	assert(k);
	k->count = count;
	for (i = 0; i < count; i++) {
		k->all[i].number = i;
		k->all[i].writer = WRITER_FIRST + i;
		k->all[i].has_session = i % 2 == 0;
	}
	return k;
}

void
keepers_free(struct keepers *k)
{
	free(k);
}

static void wish_again(void *keeper);
static void attempt(void *keeper);

static void
rest(struct keeper *k)
{
	world_after(world_draw(1, world_now()->plan.think_us), nullptr,
		    wish_again, nullptr, k);
}

static bool
writes(const struct keeper *k)
{
	return k->act <= ACT_DELETE;
}

static uint64_t
entries_of(const struct keeper *k)
{
	return writes(k) ? 1 + (k->act == ACT_PUT_TWO) : 0;
}

/* Whether all copies of the request are one write. */
static bool
may_repeat(const struct keeper *k)
{
	return !writes(k) || k->has_session || k->act == ACT_DELETE;
}

static void
finish(struct keeper *k)
{
	k->next += entries_of(k);
	rest(k);
}

static void
begin_session(struct keeper *k)
{
	k->session = k->next + entries_of(k);
}

/* Without an answer, or with one that does not help. */
static void
fail(struct keeper *k)
{
	k->is_waiting = false;
	if (++k->attempts < ATTEMPTS_MOST && may_repeat(k) &&
	    !world_now()->is_full) {
		world_after(world_draw(1000, 500000), nullptr, attempt, nullptr,
			    k);
		return;
	}
	if (writes(k))
		begin_session(k);
	finish(k);
}

struct deadline {
	struct keeper *keeper;
	uint64_t call;
};

static void
time_out(void *arg)
{
	struct deadline *d = arg;

	if (d->keeper->is_waiting && d->keeper->calls == d->call)
		fail(d->keeper);
	free(d);
}

/* ---- a request ---- */

static void
write_escaped(struct bytes *out, const char *text)
{
	for (; *text; text++)
		bytes_printf(out,
			     isalnum((unsigned char)*text) ? "%c" : "%%%02x",
			     (unsigned char)*text);
}

/* Those of the key itself are headers, or in the URL as all others. */
static void
write_conditions(const struct keeper *k, struct bytes *url,
		 struct bytes *headers)
{
	const char *separator = "&if=";
	size_t i;

	for (i = 0; i < k->condition_count; i++) {
		const struct sim_condition *c = &k->conditions[i];

		if (k->act == ACT_DELETE && c->index == SIM_ANY)
			continue; /* It goes without saying. */
		if (i == 0 && c->key == k->key && k->act != ACT_PUT_TWO) {
			if (c->index == SIM_ANY)
				bytes_append_text(headers, "If-Match: *\n");
			else if (c->index)
				bytes_printf(headers,
					     "If-Match: \"%" PRIu64 "\"\n",
					     c->index);
			else
				bytes_append_text(headers,
						  "If-None-Match: *\n");
			continue;
		}
		bytes_append_text(url, separator);
		write_escaped(url, sim_keys[c->key]);
		bytes_printf(url, "%%3D%" PRIu64, c->index);
		separator = "%0A";
	}
}

static void
write_data(const struct keeper *k, uint64_t i, struct bytes *body)
{
	mark_write(body, k->writer, k->next + i);
}

static void
write_put_two(const struct keeper *k, struct bytes *url, struct bytes *body)
{
	bytes_append_text(url, "/v1/keys?split=null&separator=%3D%3D&reserved");
	bytes_append_text(body, sim_keys[k->key]);
	bytes_append_text(body, "==");
	write_data(k, 0, body);
	bytes_append_char(body, '\0');
	bytes_append_text(body, sim_keys[k->other]);
	bytes_append_text(body, "==");
	write_data(k, 1, body);
}

static void
write_get(const struct keeper *k, struct bytes *url, struct bytes *headers)
{
	bytes_printf(url, "?level=%s",
		     k->is_linearizable ? "linearizable" : "stale");
	if (k->act == ACT_LIST)
		bytes_append_text(url, "&gone");
	if (k->act == ACT_LIST || !k->wait_ms)
		return;
	bytes_printf(url, "&wait=%" PRIu64 "ms", k->wait_ms);
	if (k->known[k->key])
		bytes_printf(headers, "If-None-Match: \"%" PRIu64 "\"\n",
			     k->known[k->key]);
}

static const char *
write_request(const struct keeper *k, struct bytes *url, struct bytes *headers,
	      struct bytes *body)
{
	if (k->act == ACT_LIST) {
		bytes_append_text(url, "/v1/keys");
		write_get(k, url, headers);
		return "GET";
	}
	if (writes(k) && may_repeat(k))
		bytes_printf(headers,
			     "Idempotency-Key: k%zu-%" PRIu64 "/%" PRIu64 "\n",
			     k->writer, k->session, k->next - k->session + 1);
	if (k->act == ACT_PUT_TWO) {
		write_put_two(k, url, body);
		write_conditions(k, url, headers);
		return "POST";
	}
	bytes_append_text(url, "/v1/keys/");
	write_escaped(url, sim_keys[k->key]);
	if (k->act == ACT_GET) {
		write_get(k, url, headers);
		return "GET";
	}
	bytes_append_text(url, "?reserved");
	write_conditions(k, url, headers);
	if (k->act == ACT_DELETE)
		return "DELETE";
	if (k->act == ACT_RENEW) {
		bytes_append_text(url, "&renew");
		return "POST";
	}
	if (k->ttl_ms)
		bytes_printf(url, "&ttl=%" PRIu64 "ms", k->ttl_ms);
	write_data(k, 0, body);
	return "PUT";
}

static void
attempt(void *keeper)
{
	struct keeper *k = keeper;
	struct world *w = world_now();
	struct bytes url = {}, headers = {}, body = {};
	struct deadline *d = malloc(sizeof *d);
	struct parcel *p;
	const char *method;

	assert(d);
	method = write_request(k, &url, &headers, &body);
	world_say(nullptr, "keeper %zu: %s %.*s, write %" PRIu64, k->number,
		  method, (int)url.len, (const char *)url.data, k->next);
	bytes_printf(&headers, "Raft-Cluster: %s\nContent-Length: %zu\n",
		     w->cluster_id, body.len);
	bytes_append_char(&url, '\0');
	bytes_append_char(&headers, '\0');
	if (!writes(k))
		k->before = checks_seen();
	k->is_waiting = true;
	k->sent_us = w->now_us;
	*d = (struct deadline){k, ++k->calls};
	world_after(w->plan.election_ms * world_draw(1000, 12000) +
			    2 * w->plan.slow_us + k->wait_ms * 1000,
		    nullptr, time_out, free, d);
	p = parcel_new(0, (size_t)world_draw(1, w->plan.hosts + 1),
		       KEEPER_FIRST + k->number, k->calls);
	parcel_set(p, method, (const char *)url.data,
		   (const char *)headers.data, (struct slice){},
		   (struct slice){body.data, body.len});
	p->may_repeat = may_repeat(k);
	network_send(p);
	bytes_close(&url);
	bytes_close(&headers);
	bytes_close(&body);
}

/* ---- a wish ---- */

static void
add_condition(struct keeper *k, size_t key, rk_index index)
{
	k->conditions[k->condition_count++] =
		(struct sim_condition){key, index};
}

/* Mostly as it was shown, so that some hold and some do not. */
static void
choose_conditions(struct keeper *k)
{
	size_t other = (size_t)world_draw(0, checks_keys());

	k->condition_count = 0;
	if (k->act == ACT_RENEW || world_chance(1, 2))
		add_condition(k, k->key, k->known[k->key]);
	else if (k->act == ACT_PUT && world_chance(1, 6))
		add_condition(k, k->key, SIM_ANY);
	if (k->act != ACT_RENEW && world_chance(1, 4))
		add_condition(k, other, k->known[other]);
	if (k->act == ACT_DELETE)
		add_condition(k, k->key, SIM_ANY);
}

static enum act
choose_act(const struct keeper *k)
{
	uint64_t dice = world_draw(0, 100);

	if (k->has_lease[k->key] && dice < 40)
		return ACT_RENEW;
	if (dice < 60)
		return dice < 45   ? ACT_PUT
		       : dice < 50 ? ACT_PUT_TWO
				   : ACT_DELETE;
	return dice < 90 ? ACT_GET : ACT_LIST;
}

static void
wish_again(void *keeper)
{
	struct keeper *k = keeper;
	uint64_t i;

	if (world_now()->keepers->have_ended)
		return;
	if (!world_now()->cluster_id[0]) {
		rest(k);
		return;
	}
	/* Most want the same few, so that they learn from one another's answers
	 * who is behind. */
	k->key = (size_t)world_draw(0, world_draw(1, checks_keys() + 1));
	k->other = (size_t)world_draw(0, checks_keys());
	k->act = choose_act(k);
	choose_conditions(k);
	k->ttl_ms = k->act == ACT_PUT && world_chance(1, 3)
			    ? world_draw(LIMIT_LEASE_MIN_MS, SIM_LEASE_MOST_MS)
			    : 0;
	k->is_linearizable = world_chance(3, 4);
	k->wait_ms = k->act == ACT_GET && world_chance(1, 3)
			     ? world_draw(1, 5000)
			     : 0;
	k->attempts = 0;
	k->before = checks_seen();
	for (i = 0; i < entries_of(k); i++)
		checks_key_sent(k->writer, k->next + i, k->conditions,
				i ? 0 : k->condition_count);
	attempt(k);
}

/* ---- its answer ---- */

static rk_index
read_tag(const struct parcel *p)
{
	char text[32];

	if (!parcel_header(p, "ETag", text, sizeof text) || text[0] != '"')
		world_fail("%d without an ETag: %s", p->status,
			   (const char *)p->body);
	return strtoull(text + 1, nullptr, 10);
}

static void
see(struct keeper *k, size_t key, rk_index index)
{
	checks_key(key,
		   k->is_linearizable || k->act <= ACT_RENEW ? k->before : 0,
		   index);
	if (k->known[key] != index)
		k->has_lease[key] = false;
	k->known[key] = index;
}

static void
on_written(struct keeper *k, const struct parcel *p)
{
	const char *text = (const char *)p->body;
	rk_index index = 0;
	uint64_t i;
	char *end;

	for (i = 0; i < entries_of(k); i++) {
		index = strtoull(text, &end, 10);
		if (end == text)
			world_fail("keeper %zu was told too few indexes",
				   k->number);
		if (k->act != ACT_DELETE)
			checks_acknowledged(k->writer, k->next + i, index,
					    k->before);
		if (i == 0 && read_tag(p) != index)
			world_fail("the ETag is not entry %" PRIu64, index);
		k->known[i ? k->other : k->key] =
			k->act == ACT_DELETE ? 0 : index;
		text = end;
	}
	k->has_lease[k->key] = k->ttl_ms != 0;
	finish(k);
}

/* Some condition does not hold. If there is one alone, the answer says what is
 * there. */
static void
on_refused(struct keeper *k, const struct parcel *p)
{
	rk_index there = p->status == 412 ? read_tag(p) : 0;
	const struct sim_condition *c = &k->conditions[0];
	bool is_final;
	uint64_t i;

	if (k->condition_count == 1) {
		if (c->index == there)
			world_fail("%s has entry %" PRIu64
				   ", and was refused as it should have",
				   sim_keys[c->key], there);
		see(k, c->key, there);
	}
	/* Another copy of the request may come when the key has no entry again,
	 * but an entry that was replaced never comes back. */
	is_final = !strstr((const char *)p->body, "\"partial\"") &&
		   (!may_repeat(k) || (k->condition_count == 1 && c->index &&
				       c->index != SIM_ANY));
	for (i = 0; i < entries_of(k) && is_final; i++)
		checks_refused(k->writer, k->next + i);
	finish(k);
}

static void
on_write(struct keeper *k, const struct parcel *p)
{
	/* The key of the failed job is refused while its group does not exist.
	 */
	if (p->status == 400 &&
	    strstr((const char *)p->body, SIM_FAILED_JOB " is the key of")) {
		fail(k);
		return;
	}
	switch (p->status) {
	case 200:
		on_written(k, p);
		break;
	case 404:
	case 412:
		on_refused(k, p);
		break;
	case 410:
		begin_session(k); /* It may be written. */
		finish(k);
		break;
	case 400:
	case 422:
	case 500:
		world_fail("keeper %zu: %d: %s", k->number, p->status,
			   (const char *)p->body);
	default:
		fail(k);
	}
}

static void
on_renewed(struct keeper *k, const struct parcel *p)
{
	if (p->status == 200) {
		see(k, k->key, read_tag(p));
		checks_renewed(k->key, k->known[k->key], k->sent_us);
		finish(k);
	} else if (p->status == 412) {
		on_refused(k, p);
	} else if (p->status == 409) {
		k->has_lease[k->key] = false;
		finish(k);
	} else {
		fail(k);
	}
}

static void
on_read(struct keeper *k, const struct parcel *p)
{
	char ttl[32];

	if (k->act == ACT_LIST && p->status == 200) {
		checks_key_table((struct slice){p->body, p->len},
				 k->is_linearizable ? k->before : 0);
		finish(k);
	} else if (p->status == 200 || p->status == 304 ||
		   (p->status == 410 && k->act == ACT_GET)) {
		see(k, k->key, read_tag(p));
		k->has_lease[k->key] =
			parcel_header(p, "Raft-Ttl-Ms", ttl, sizeof ttl);
		if (p->status == 200)
			checks_key_data((struct slice){p->body, p->len},
					k->known[k->key]);
		finish(k);
	} else if (p->status == 404 && k->act == ACT_GET) {
		see(k, k->key, 0);
		finish(k);
	} else {
		fail(k);
	}
}

void
keepers_arrive(struct parcel *p)
{
	struct keeper *k = &world_now()->keepers->all[p->life - KEEPER_FIRST];

	if (!k->is_waiting || k->calls != p->call) {
		parcel_free(p);
		return;
	}
	k->is_waiting = false;
	world_say(nullptr, "keeper %zu: %d", k->number, p->status);
	if (p->outcome != OUTBOUND_OK)
		fail(k);
	else if (writes(k))
		on_write(k, p);
	else if (k->act == ACT_RENEW)
		on_renewed(k, p);
	else
		on_read(k, p);
	parcel_free(p);
}

void
keepers_end(void)
{
	world_now()->keepers->have_ended = true;
}

void
keepers_begin(void)
{
	struct keepers *all = world_now()->keepers;
	size_t i;

	for (i = 0; i < all->count; i++)
		rest(&all->all[i]);
}
