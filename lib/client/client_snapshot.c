/* client_snapshot.c - take, list and fetch snapshots.
 *
 * A snapshot contains what one member has applied. So the member first has to
 * serve a linearizable read, which proves that it has applied everything
 * acknowledged before the call. */

#include "client/client.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "net/status/codec_status.h"
#include "net/wire/snapshot_check.h"

#define SAVE_IDLE_MS 30000

/* The timeout for a member to take a snapshot, which syncs its history, or to
 * start sending one. */
#define TAKE_MS 30000U

#define MAYBE_TAKEN "a snapshot may have been taken; it is safe to take another"

/* Pause before another member is asked to take a snapshot. */
#define RETRY_MS 50

/* With less time left, an attempt would only time out, and so hide why the last
 * one has failed. */
#define RETRY_LEAST_MS 300

static enum rk_code
snapshot_decode(const json_t *object, struct rk_snapshot *s,
		struct rk_error *err)
{
	*s = (struct rk_snapshot){};
	if (json_get_copy(object, "id", s->id, sizeof s->id, err) ||
	    json_get_u64(object, "index", LIMIT_NUMBER, &s->index, err) ||
	    json_get_u64(object, "term", LIMIT_NUMBER, &s->term, err) ||
	    json_get_u64(object, "bytes", LIMIT_NUMBER, &s->bytes, err) ||
	    json_get_copy(object, "time", s->time, sizeof s->time, err) ||
	    json_get_copy(object, "machine", s->machine, sizeof s->machine,
			  err))
		return err->code;
	return RK_OK;
}

/* How long to wait for a member that may be busy: at most half of the time
 * left, so that another member can be asked, too. */
static uint64_t
take_timeout_ms(const struct client_deadline *deadline)
{
	uint64_t now_ms = clock_now_ms();
	uint64_t left_ms =
		deadline->end_ms > now_ms ? deadline->end_ms - now_ms : 0;

	return left_ms / 2 < TAKE_MS ? left_ms / 2 + 1 : TAKE_MS;
}

/* ---- taking ---- */

static bool
on_text(void *user, struct slice piece)
{
	struct bytes *text = user;

	bytes_append(text, piece.data, piece.len);
	return text->len <= LIMIT_JSON_BYTES;
}

/* Why a snapshot is taken. */
enum purpose {
	TAKE_TO_KEEP, /* The member keeps it, so the outcome matters. */
	TAKE_TO_FETCH,
	TAKE_ANY, /* Like TAKE_TO_KEEP, at the first member that replies. */
};

/* Read the reply `text` of a member that took a snapshot, or started to. */
static enum rk_code
read_taken(struct client *c, const struct bytes *text,
	   struct rk_snapshot *snapshot, struct rk_error *err)
{
	if (c->reply.was_cut)
		return error_set(err, RK_UNREACHABLE,
				 "the connection broke while the snapshot was "
				 "being taken");
	if (client_parse(c, (struct slice){text->data, text->len},
			 LIMIT_JSON_BYTES, err))
		return client_bad_reply(c, err);
	return snapshot_decode(c->reply.json, snapshot, err);
}

/* Have a member take a snapshot of what it has applied: with TAKE_ANY the first
 * member that replies, otherwise only the one at c->at, with one attempt. */
static enum rk_code
take_at_member(struct client *c, struct client_deadline *deadline,
	       enum purpose purpose, struct rk_snapshot *snapshot,
	       struct rk_error *err)
{
	bool any = purpose == TAKE_ANY;
	struct bytes text = {};
	/* A late snapshot changes no entry, and a member may take one at any
	 * time by itself. So the request needs no fence. For a current
	 * snapshot, the caller has already made the member catch up. */
	const struct client_request request = {
		.method = "POST",
		.path = "/v1/snapshots?level=stale",
		.nothing_done = "no snapshot was taken",
		.maybe_done = MAYBE_TAKEN,
		.changes = purpose != TAKE_TO_FETCH,
		.is_fenced = true,
		.given_only = any,
		.no_failover = !any,
		.once = !any,
		.data = on_text,
		.user = &text,
		.first_ms = take_timeout_ms(deadline)};
	enum rk_code rc = client_call(c, &request, deadline, err);
	bool is_taken = !rc;

	if (is_taken)
		rc = read_taken(c, &text, snapshot, err);
	bytes_close(&text);
	if (!rc || !is_taken || purpose == TAKE_TO_FETCH)
		return rc;
	err->code = RK_UNKNOWN;
	error_wrap(err, "outcome unknown: %s",
		   status_short_url(c->endpoints[c->at].url));
	return error_hint(err, "%s", MAYBE_TAKEN);
}

/* Find a member that has applied everything acknowledged before the call. Sets
 * c->at to that member. With `no_failover`, try only the member at c->at,
 * once. */
static enum rk_code
find_current(struct client *c, struct client_deadline *deadline,
	     bool no_failover, struct rk_error *err)
{
	const struct client_request request = {.path = "/v1/log?limit=0",
					       .nothing_done =
						       "no snapshot was taken",
					       .no_failover = no_failover,
					       .once = no_failover};

	return client_call(c, &request, deadline, err);
}

/* Whether to ask another member after one has failed. */
static bool
may_retry(const struct client *c, const struct client_deadline *deadline,
	  enum rk_code rc, size_t refusals)
{
	bool is_final =
		rc != RK_UNREACHABLE && rc != RK_NO_LEADER && rc != RK_UNKNOWN;

	return !c->is_cancelled &&
	       clock_now_ms() + RETRY_LEAST_MS < deadline->end_ms &&
	       (!is_final || refusals < c->endpoint_count);
}

static enum rk_code
take_current(struct client *c, struct client_deadline *deadline,
	     enum purpose purpose, struct rk_snapshot *snapshot,
	     struct rk_error *err)
{
	struct rk_error doubt = {.code = RK_OK}, last;
	size_t refusals = 0;
	rk_index applied;
	enum rk_code rc;
	size_t at;

	for (;;) {
		rc = find_current(c, deadline, false, &last);
		if (rc)
			break;
		at = c->at;
		applied = c->reply.applied;
		rc = take_at_member(c, deadline, purpose, snapshot, &last);
		if (!rc && snapshot->index >= applied)
			return RK_OK;
		/* The second request may have reached another member at this
		 * address. */
		if (!rc)
			rc = error_set(&last, RK_NO_LEADER,
				       "%s took a snapshot that lacks entries",
				       c->endpoints[at].url);
		if (rc == RK_UNKNOWN)
			doubt = last;
		if (!may_retry(c, deadline, rc, ++refusals))
			break;
		c->at = (at + 1) % c->endpoint_count;
		client_pause(c, RETRY_MS, deadline);
	}
	/* A later rejection does not prove that the earlier attempt did
	 * nothing. */
	*err = doubt.code ? doubt : last;
	return err->code;
}

enum rk_code
rk_client_snapshot_take(struct rk_client *client, struct rk_snapshot *snapshot,
			struct rk_error *err)
{
	CLIENT_HELD struct client *c = client_begin(client, err);
	struct client_deadline deadline;

	if (c == nullptr)
		return err->code;
	deadline = client_deadline_begin(c);
	return take_current(c, &deadline, TAKE_TO_KEEP, snapshot, err);
}

/* The status of member `id` in the reply to /v1/cluster; null: it has none. */
static json_t *
find_status(const json_t *cluster, rk_id id)
{
	json_t *member, *status;
	size_t i;

	json_array_foreach(json_object_get(cluster, "members"), i, member)
	{
		status = json_object_get(member, "status");
		if (json_integer_value(json_object_get(status, "id")) ==
		    (json_int_t)id)
			return status;
	}
	return nullptr;
}

/* Ask the member that replied last for the last index of its log. If a witness
 * has relayed its reply, let that ask. */
static enum rk_code
read_last(struct client *c, struct client_deadline *deadline, rk_index *last,
	  struct rk_error *err)
{
	const bool is_relayed = c->reply.is_witness;
	const rk_id id = c->reply.node;
	const struct client_request request = {
		.path = is_relayed ? "/v1/cluster" : "/v1/status",
		.nothing_done = "the last index of its log is not known",
		.no_failover = true};

	if (client_call_json(c, &request, deadline, err))
		return err->code;
	return json_get_u64(is_relayed ? find_status(c->reply.json, id)
				       : c->reply.json,
			    "last", LIMIT_NUMBER, last, err);
}

enum rk_code
rk_client_snapshot_take_own(struct rk_client *client,
			    struct rk_own_snapshot *own, struct rk_error *err)
{
	CLIENT_HELD struct client *c = client_begin(client, err);
	struct client_deadline deadline;
	struct rk_error ignored;
	enum rk_code rc;

	*own = (struct rk_own_snapshot){};
	if (c == nullptr)
		return err->code;
	deadline = client_deadline_begin(c);
	rc = take_at_member(c, &deadline, TAKE_ANY, &own->snapshot, err);
	own->node = c->reply.node;
	if (!rc)
		return read_last(c, &deadline, &own->last, err);
	if (rc != RK_REJECTED || c->reply.applied > 0 ||
	    read_last(c, &deadline, &own->last, &ignored))
		return rc;
	error_set(err, RK_ABSENT, "member %llu knows of no committed entry",
		  (unsigned long long)own->node);
	return error_hint(err,
			  "its log goes up to index %llu, and raft-dump reads "
			  "it from its data directory",
			  (unsigned long long)own->last);
}

/* ---- listing ---- */

enum rk_code
rk_client_snapshot_list(struct rk_client *client,
			void (*each)(void *user,
				     const struct rk_snapshot *snapshot),
			void *user, struct rk_error *err)
{
	CLIENT_HELD struct client *c = client_begin(client, err);
	const struct client_request request = {
		.path = "/v1/snapshots", .nothing_done = "nothing was listed"};
	struct rk_snapshot s;
	json_t *array;
	size_t i;

	if (c == nullptr || client_call_json(c, &request, nullptr, err) ||
	    json_get_array(c->reply.json, "snapshots", &array, err))
		return err->code;
	for (i = 0; i < json_array_size(array) && c->use != CLIENT_CLOSING;
	     i++) {
		if (snapshot_decode(json_array_get(array, i), &s, err))
			return err->code;
		each(user, &s);
	}
	return RK_OK;
}

bool
rk_client_in_touch(struct rk_client *client, rk_id *node)
{
	struct rk_error ignored;
	CLIENT_HELD struct client *c = client_begin(client, &ignored);

	*node = 0;
	if (c == nullptr)
		return false;
	*node = c->reply.node;
	return find_current(c, nullptr, true, &ignored) == RK_OK;
}

/* ---- fetching ---- */

/* A download, which may need several calls. */
struct download {
	const struct client *c;
	bool (*piece)(void *user, const void *data, size_t len);
	void *user;
	bool has_begun; /* `piece` was called. */
	uint64_t offset;
	size_t at; /* The endpoint that sends the snapshot. */
	bool is_resumed;
	struct snapshot_check check;
	struct rk_error refusal; /* By `check` or `piece`; or RK_OK. */
};

static bool
on_checked(void *user, struct slice piece)
{
	struct download *d = user;

	d->has_begun = true;
	return d->piece(d->user, piece.data, piece.len) &&
	       d->c->use != CLIENT_CLOSING;
}

static bool
on_piece(void *user, struct slice piece)
{
	struct download *d = user;

	if (d->is_resumed && !d->c->reply.is_partial)
		return false;
	d->at = d->c->at;
	d->offset += piece.len;
	d->refusal.code = snapshot_check_add(&d->check, piece, &d->refusal);
	return d->refusal.code == RK_OK;
}

static enum rk_code
cut_off(const struct download *d, const char *why, struct rk_error *err)
{
	error_set(err, RK_FAILED, "cut off after %llu bytes, and %s",
		  (unsigned long long)d->offset, why);
	return error_hint(err, "the saved part is incomplete; save again");
}

/* Resume a download after the connection broke. This works only with the same
 * member: on another, the same snapshot may have a different header. */
static enum rk_code
resume_download(struct client *c, struct download *d, const char *path,
		struct rk_error *err)
{
	struct client_deadline deadline = client_deadline_begin(c);
	char range[64];
	const char *headers[] = {range, nullptr};
	const struct client_request request = {
		.path = path,
		.headers = headers,
		.nothing_done = "the snapshot is incomplete",
		.no_failover = true,
		.data = on_piece,
		.user = d,
		.idle_ms = SAVE_IDLE_MS};
	uint64_t before;
	enum rk_code rc;

	do {
		before = d->offset;
		snprintf(range, sizeof range, "Range: bytes=%llu-",
			 (unsigned long long)d->offset);
		c->at = d->at;
		d->is_resumed = d->offset > 0;
		rc = client_call(c, &request, &deadline, err);
		if (!rc && d->is_resumed && !c->reply.is_partial)
			return cut_off(d, "the server cannot resume it", err);
		if (d->offset > before)
			deadline = client_deadline_begin(c);
	} while (!rc && c->reply.was_cut && !d->refusal.code);
	/* RK_USAGE: it has become shorter than the offset. */
	if (rc != RK_ABSENT && rc != RK_USAGE)
		return rc;
	return cut_off(d,
		       "the member has replaced this snapshot with newer ones, "
		       "or has forgotten or erased entries of it",
		       err);
}

/* Download a snapshot; with `no_failover` only from the member at c->at. */
static enum rk_code
download(struct client *c, const char *id, bool no_failover, struct download *d,
	 struct rk_error *err)
{
	struct client_deadline deadline = client_deadline_begin(c);
	char path[128];
	const struct client_request request = {
		.path = path,
		.nothing_done = "nothing was saved",
		.no_failover = no_failover,
		.once = no_failover,
		.data = on_piece,
		.user = d,
		.first_ms = take_timeout_ms(&deadline),
		.idle_ms = SAVE_IDLE_MS};
	enum rk_code rc;

	snprintf(path, sizeof path, "/v1/snapshots/%s?state=1", id);
	rc = client_call(c, &request, &deadline, err);
	if (rc || !c->reply.was_cut || d->refusal.code)
		return rc;
	/* Only the ETag identifies the snapshot: `id` may be "latest". */
	if (c->reply.etag[0] != '"')
		return cut_off(d, "the reply has no strong ETag to resume with",
			       err);
	snprintf(path, sizeof path, "/v1/snapshots/%.*s?state=1",
		 (int)strcspn(c->reply.etag + 1, "\""), c->reply.etag + 1);
	return resume_download(c, d, path, err);
}

/* Download a snapshot, and verify it. RK_ABSENT also if it ends before the
 * entry `least`, or is incomplete. With `least`, the member at c->at has just
 * taken it. */
static enum rk_code
fetch(struct client *c, const char *id, rk_index least, struct download *d,
      struct rk_error *err)
{
	enum rk_code rc;

	d->offset = 0;
	d->is_resumed = false;
	d->refusal.code = RK_OK;
	d->check = (struct snapshot_check){
		.least = least, .pass = on_checked, .user = d};
	rc = download(c, id, least != 0, d, err);
	if (!rc && d->refusal.code) {
		*err = d->refusal;
		rc = err->code;
	}
	if (!rc)
		rc = snapshot_check_end(&d->check, err);
	snapshot_check_close(&d->check);
	if (rc == RK_CORRUPT)
		error_hint(err, "the saved part is useless; save again, or "
				"from another member");
	return rc;
}

/* Fetch the newest snapshot of the member that has just taken `taken`. A proxy
 * may pass each request to the next member, so go round until it is reached. */
static enum rk_code
fetch_taken(struct client *c, const struct rk_snapshot *taken,
	    struct download *d, struct rk_error *err)
{
	rk_id taker = c->reply.node;
	size_t tries = 0;
	enum rk_code rc;

	do
		rc = fetch(c, "latest", taken->index, d, err);
	while (rc == RK_ABSENT && !d->has_begun && c->reply.node != taker &&
	       ++tries < LIMIT_MEMBERS);
	return rc;
}

/* Take a snapshot, and fetch the member's newest one: an older one becomes
 * incomplete when entries are forgotten. Retry if the member has exited, or if
 * another one has answered at its address. */
static enum rk_code
fetch_current(struct client *c, struct download *d, struct rk_error *err)
{
	struct client_deadline deadline = client_deadline_begin(c);
	struct rk_snapshot taken;
	struct rk_error last;
	enum rk_code rc;

	do {
		rc = take_current(c, &deadline, TAKE_TO_FETCH, &taken, err);
		if (rc)
			return rc;
		rc = fetch_taken(c, &taken, d, &last);
		if (rc == RK_ABSENT) {
			/* Try again with a new snapshot. */
			last.code = rc = RK_UNREACHABLE;
			client_pause(c, RETRY_MS, &deadline);
		}
	} while (rc == RK_UNREACHABLE && !d->has_begun && !c->is_cancelled &&
		 clock_now_ms() < deadline.end_ms);
	if (rc)
		*err = last;
	return rc;
}

enum rk_code
snapshot_save(struct client *c, const char *id,
	      bool (*piece)(void *user, const void *data, size_t len),
	      void *user, struct rk_error *err)
{
	struct download d = {.c = c, .piece = piece, .user = user};

	return id != nullptr ? fetch(c, id, 0, &d, err)
			     : fetch_current(c, &d, err);
}
