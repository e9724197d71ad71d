/* fetch.c - answer HTTP requests for the list of snapshots, and for one
 * snapshot. */

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "member/reply/reply.h"
#include "member/snapshots/fetch.h"
#include "member/snapshots/with_state.h"
#include "net/wire/fields.h"
#include "net/wire/snapshot_check.h"

/* Enough for `INDEX-TERM-CHECKSUM`. */
#define TAG_BYTES 56

bool
fetch_parse_id(const char *id, struct log_end *last)
{
	const char *dash = strchr(id, '-');

	return dash != nullptr &&
	       bytes_parse_u64(id, (size_t)(dash - id), LIMIT_NUMBER,
			       &last->index) &&
	       bytes_parse_u64(dash + 1, strlen(dash + 1), LIMIT_NUMBER,
			       &last->term);
}

enum fetch_range
fetch_parse_range(const char *range, uint64_t total, uint64_t *from)
{
	static const char unit[] = "bytes=";
	size_t len;

	*from = 0;
	if (range == nullptr || strncmp(range, unit, strlen(unit)) != 0)
		return FETCH_ALL;
	range += strlen(unit);
	len = strlen(range);
	if (len < 2 || range[len - 1] != '-' ||
	    !bytes_parse_u64(range, len - 1, UINT64_MAX, from)) {
		*from = 0;
		return FETCH_ALL;
	}
	return *from < total ? FETCH_REST : FETCH_PAST;
}

void
fetch_encode(struct bytes *out, const struct snapshot_header *h)
{
	struct rk_snapshot s;

	snapshot_header_describe(h, &s);
	bytes_printf(out,
		     "{\"id\":\"%s\",\"index\":%" PRIu64 ",\"term\":%" PRIu64
		     ",\"bytes\":%" PRIu64
		     ",\"time\":\"%s\",\"machine\":\"%s\"}",
		     s.id, s.index, s.term, s.bytes, s.time, s.machine);
}

static enum rk_code
check_complete(const struct snapshot_header *h, struct rk_error *err)
{
	return snapshot_check_complete(h->begin.index, &h->addresses, err);
}

/* ---- the list ---- */

struct list_job {
	struct inbound_request *request;
	bool all; /* False: only the newest one. */
	struct bytes body;
	size_t count;
};

static enum rk_code
run_list(void *job, const char *dir, struct rk_error *err)
{
	struct list_job *l = job;
	struct snapshot_header *headers;
	struct rk_error ignored;
	size_t count, i;

	if (snapshot_list(dir, &headers, &count, err))
		return err->code;
	if (l->all)
		bytes_append_text(&l->body, "{\"snapshots\":[");
	for (i = 0; i < count && (l->all || i == 0); i++) {
		if (check_complete(&headers[i], &ignored))
			continue;
		if (l->count++ > 0)
			bytes_append_char(&l->body, ',');
		fetch_encode(&l->body, &headers[i]);
	}
	bytes_append_text(&l->body, l->all ? "]}\n" : "\n");
	snapshot_list_free(headers, count);
	return RK_OK;
}

static void
done_list(struct node *n, void *job, struct rk_error *err)
{
	struct list_job *l = job;

	if (n->ending.is_closing)
		; /* inbound_close() answers all open requests. */
	else if (err->code)
		reply_problem(n, l->request, PROBLEM_INTERNAL, nullptr, "%s",
			      err->text);
	else if (!l->all && l->count == 0)
		reply_problem(n, l->request, PROBLEM_NOT_FOUND, nullptr,
			      "there is no snapshot");
	else
		reply_send(n, l->request, 200, "application/json", &l->body);
	bytes_close(&l->body);
}

void
fetch_list(struct node *n, struct inbound_request *r, bool all)
{
	struct list_job l = {.request = r, .all = all};

	node_submit(n, run_list, done_list, &l, sizeof l);
}

/* ---- one snapshot's bytes ---- */

struct open_job {
	struct downloads *downloads;
	struct inbound_request *request;
	struct log_end last; /* index 0: the newest. */
	char tag[TAG_BYTES]; /* The one that it must have; "": any. */
	struct snapshot_source *source;
	bool with_state;
};

/* The bytes of a snapshot change if entries are forgotten or erased, so its
 * ETag has their checksum. Clients resume with that text as the id. */
static void
format_tag(const struct open_job *o, char tag[TAG_BYTES])
{
	snprintf(tag, TAG_BYTES, "%" PRIu64 "-%" PRIu64 "-%08" PRIx32,
		 o->last.index, o->last.term,
		 snapshot_source_crc32c(o->source));
}

static enum rk_code
run_open(void *job, const char *dir, struct rk_error *err)
{
	struct open_job *o = job;
	struct snapshot_header h;
	char tag[TAG_BYTES];
	size_t skipped;

	if (o->last.index == 0) {
		if (snapshot_newest(dir, false, &h, &skipped, err))
			return err->code;
		o->last = h.meta.last;
		snapshot_header_close(&h);
	}
	if (snapshot_source_open(dir, o->last, &o->source, err))
		return err->code;
	if (check_complete(snapshot_source_header(o->source), err))
		return err->code = RK_ABSENT;
	if (o->with_state && with_state_add(dir, o->source, err))
		return err->code;
	format_tag(o, tag);
	if (o->tag[0] != '\0' && strcmp(o->tag, tag) != 0)
		return error_set(err, RK_ABSENT,
				 "snapshot %s has changed: entries were "
				 "forgotten or erased",
				 o->tag);
	return RK_OK;
}

static void
refuse(struct node *n, struct inbound_request *r, const struct rk_error *err)
{
	reply_problem(n, r,
		      err->code == RK_ABSENT ? PROBLEM_NOT_FOUND
					     : PROBLEM_INTERNAL,
		      nullptr, "%s", err->text);
}

/* Send the snapshot from the requested offset. May take o->source. */
static void
serve(struct node *n, struct open_job *o)
{
	uint64_t total = snapshot_source_bytes(o->source), from;
	struct inbound_request *r = o->request;
	const char *only = inbound_header(r, "If-Range");
	const char *match = inbound_header(r, "If-Match");
	const char *none = inbound_header(r, "If-None-Match");
	char id[TAG_BYTES], text[96];
	enum fetch_range range;
	struct rk_error err;
	struct download *d;
	enum rk_code rc;
	int status;

	format_tag(o, id);
	snprintf(text, sizeof text, "\"%s\"", id);
	inbound_add_header(r, "ETag", text);
	inbound_add_header(r, "Accept-Ranges", "bytes");
	if (match != nullptr && !field_has_tag(match, text, FIELD_STRONG)) {
		reply_problem(n, r, PROBLEM_CONDITION, nullptr,
			      "If-Match does not name snapshot %s", id);
		return;
	}
	status = field_has_tag(none, text, FIELD_WEAK) ? 304 : 200;
	range = fetch_parse_range(inbound_header(r, "Range"), total, &from);
	if (status == 304 || inbound_method(r) == INBOUND_HEAD ||
	    (only != nullptr && strcmp(only, text) != 0)) {
		/* Otherwise the client could be resuming a different
		 * snapshot. */
		range = FETCH_ALL;
		from = 0;
	}
	if (range == FETCH_PAST) {
		snprintf(text, sizeof text, "bytes */%" PRIu64, total);
		inbound_add_header(r, "Content-Range", text);
		reply_problem(n, r, PROBLEM_RANGE, nullptr,
			      "snapshot %s has %" PRIu64 " bytes", id, total);
		return;
	}
	rc = download_new(n, o->source, from, &d, &err);
	o->source = nullptr;
	if (rc) {
		refuse(n, r, &err);
		return;
	}
	if (range == FETCH_REST) {
		snprintf(text, sizeof text,
			 "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64, from,
			 total - 1, total);
		inbound_add_header(r, "Content-Range", text);
		status = 206;
	}
	reply_add_headers(n, r);
	download_start(d, o->downloads, r, status);
}

static void
done_open(struct node *n, void *job, struct rk_error *err)
{
	struct open_job *o = job;

	o->downloads->opening--;
	if (n->ending.is_closing)
		; /* inbound_close() answers all open requests. */
	else if (err->code == RK_REJECTED && o->with_state)
		with_state_refuse(n, o->request, err);
	else if (err->code)
		refuse(n, o->request, err);
	else
		serve(n, o);
	snapshot_source_free(o->source);
}

/* Read `latest`, an id, or a tag. */
static bool
parse_name(const char *name, struct open_job *o)
{
	const char *dash = strrchr(name, '-');
	char id[TAG_BYTES];

	if (strcmp(name, "latest") == 0)
		return true;
	if (dash != strchr(name, '-') && strlen(name) < TAG_BYTES) {
		snprintf(o->tag, sizeof o->tag, "%s", name);
		snprintf(id, sizeof id, "%.*s", (int)(dash - name), name);
		name = id;
	}
	return fetch_parse_id(name, &o->last) && o->last.index != 0;
}

void
fetch_one(struct node *n, struct downloads *downloads,
	  struct inbound_request *r, const char *id)
{
	struct open_job o = {.downloads = downloads, .request = r};

	if (!parse_name(id, &o)) {
		reply_problem(n, r, PROBLEM_NOT_FOUND,
			      "GET /v1/snapshots lists them",
			      "there is no snapshot %.80s", id);
		return;
	}
	downloads->opening++;
	o.with_state = with_state_is_asked(n, r);
	node_submit(n, run_open, done_open, &o, sizeof o);
}
