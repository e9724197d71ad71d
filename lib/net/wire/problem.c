/* problem.c - write and read errors as problem objects (RFC 9457). */

#include "net/wire/problem.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"

#define TYPE_PREFIX "/v1/problems/"

struct problem {
	int status;
	enum rk_code code;
	bool is_retryable; /* The same request may succeed later. */
	const char *slug;
	const char *title;
	const char *cause; /* Null: none. */
};

static const struct problem problems[] = {
	[PROBLEM_BAD_REQUEST] = {400, RK_USAGE, false, "bad-request",
				 "Bad request", nullptr},
	[PROBLEM_NO_DATA] = {400, RK_USAGE, false, "bad-request", "Bad request",
			     "data"},
	[PROBLEM_UNAUTHORIZED] = {401, RK_DENIED, false, "unauthorized",
				  "Unauthorized", nullptr},
	[PROBLEM_WRONG_CLUSTER] = {403, RK_DENIED, false, "wrong-cluster",
				   "Wrong cluster", nullptr},
	[PROBLEM_FORBIDDEN] = {403, RK_DENIED, false, "forbidden", "Forbidden",
			       nullptr},
	[PROBLEM_EXPIRED] = {403, RK_DENIED, false, "forbidden", "Forbidden",
			     "expired"},
	[PROBLEM_OTHER_KEYS] = {403, RK_DENIED, false, "other-keys",
				"Limited to other keys", nullptr},
	[PROBLEM_TLS_REQUIRED] = {403, RK_DENIED, false, "tls-required",
				  "Only encrypted requests", nullptr},
	[PROBLEM_REMOVED] = {403, RK_DENIED, false, "removed",
			     "Removed from the cluster", nullptr},
	[PROBLEM_WAS_REMOVED] = {403, RK_DENIED, false, "was-removed",
				 "Removed meanwhile", nullptr},
	[PROBLEM_REPLACED] = {403, RK_DENIED, false, "replaced",
			      "Replaced by another incarnation", nullptr},
	[PROBLEM_NOT_FOUND] = {404, RK_ABSENT, false, "not-found", "Not found",
			       nullptr},
	[PROBLEM_METHOD] = {405, RK_USAGE, false, "method-not-allowed",
			    "Method not allowed", nullptr},
	[PROBLEM_CONFLICT] = {409, RK_REJECTED, false, "conflict", "Conflict",
			      nullptr},
	[PROBLEM_CLONE] = {409, RK_REJECTED, false, "conflict", "Conflict",
			   "clone"},
	[PROBLEM_CONDITION] = {412, RK_REJECTED, false, "condition",
			       "Condition does not hold", nullptr},
	[PROBLEM_TOO_LARGE] = {413, RK_REJECTED, false, "too-large",
			       "Too large", nullptr},
	[PROBLEM_RANGE] = {416, RK_USAGE, false, "range",
			   "Range not satisfiable", nullptr},
	[PROBLEM_KEY_REUSED] = {422, RK_REJECTED, false, "key-reused",
				"Idempotency key reused", nullptr},
	[PROBLEM_SESSION_EXPIRED] = {410, RK_REJECTED, false, "session-expired",
				     "Session expired", nullptr},
	[PROBLEM_FORGOTTEN] = {410, RK_ABSENT, false, "forgotten", "Forgotten",
			       nullptr},
	[PROBLEM_ERASED] = {410, RK_ABSENT, false, "erased", "Erased", nullptr},
	[PROBLEM_BUSY] = {429, RK_REJECTED, true, "busy", "Busy", nullptr},
	[PROBLEM_NO_LEADER] = {503, RK_NO_LEADER, true, "no-leader",
			       "No leader", nullptr},
	[PROBLEM_SHUTTING_DOWN] = {503, RK_NO_LEADER, true, "shutting-down",
				   "Shutting down", nullptr},
	[PROBLEM_HOPS] = {503, RK_NO_LEADER, true, "too-many-hops",
			  "Forwarded twice", nullptr},
	/* Only with the same Idempotency-Key. */
	[PROBLEM_OUTCOME_UNKNOWN] = {504, RK_UNKNOWN, true, "outcome-unknown",
				     "Outcome unknown", nullptr},
	[PROBLEM_DISK_FULL] = {507, RK_REJECTED, true, "disk-full", "Disk full",
			       nullptr},
	[PROBLEM_HEAD_TOO_LARGE] = {431, RK_USAGE, false, "head-too-large",
				    "Request head too large", nullptr},
	[PROBLEM_TARGET_TOO_LONG] = {414, RK_USAGE, false, "target-too-long",
				     "Request target too long", nullptr},
	[PROBLEM_ENCODING] = {415, RK_USAGE, false, "content-encoding",
			      "Content encoding not supported", nullptr},
	[PROBLEM_HTTP_VERSION] = {505, RK_USAGE, false, "http-version",
				  "HTTP version not supported", nullptr},
	[PROBLEM_INTERNAL] = {500, RK_FAILED, false, "internal",
			      "Internal error", nullptr},
};
static_assert(LEN(problems) == PROBLEM_INTERNAL + 1, "describe every kind");

static const struct problem *
problem_of(enum problem_kind kind)
{
	assert((size_t)kind < LEN(problems));
	return &problems[kind];
}

int
problem_status(enum problem_kind kind)
{
	return problem_of(kind)->status;
}

const char *
problem_slug(enum problem_kind kind)
{
	return problem_of(kind)->slug;
}

enum rk_code
problem_code(enum problem_kind kind)
{
	return problem_of(kind)->code;
}

static json_t *
object_of(enum problem_kind kind, const char *detail, const char *leader,
	  const char *hint)
{
	const struct problem *p = problem_of(kind);
	json_t *object;

	object = json_pack("{s:s+, s:s, s:i}", "type", TYPE_PREFIX, p->slug,
			   "title", p->title, "status", p->status);
	json_object_set_new(object, "detail", json_text(detail));
	json_object_set_new(
		object, "outcome",
		json_text(p->code == RK_UNKNOWN ? "unknown" : "none"));
	json_object_set_new(object, "retryable", json_boolean(p->is_retryable));
	if (p->cause != nullptr)
		json_object_set_new(object, "cause", json_text(p->cause));
	if (leader != nullptr)
		json_object_set_new(object, "leader", json_text(leader));
	if (hint != nullptr)
		json_object_set_new(object, "hint", json_text(hint));
	return object;
}

/* Append `object` as a line, and release it. */
static void
put_line(struct bytes *out, json_t *object)
{
	json_write_steal(out, object);
	bytes_append_char(out, '\n');
}

void
problem_encode(struct bytes *out, enum problem_kind kind, const char *detail,
	       const char *leader, const char *hint)
{
	put_line(out, object_of(kind, detail, leader, hint));
}

void
problem_encode_partial(struct bytes *out, enum problem_kind kind,
		       const char *detail, const char *leader, const char *hint)
{
	json_t *const object = object_of(kind, detail, leader, hint);

	json_object_set_new(object, "outcome", json_text("partial"));
	put_line(out, object);
}

void
problem_encode_entry(struct bytes *out, enum problem_kind kind,
		     const char *detail, const char *leader, const char *hint,
		     const struct problem_entry *entry)
{
	json_t *const object = object_of(kind, detail, leader, hint);

	json_object_set_new(object, "position",
			    json_integer((json_int_t)entry->position));
	json_object_set_new(object, "reason", json_text(entry->reason));
	put_line(out, object);
}

void
problem_encode_ask_another(struct bytes *out, const char *detail,
			   const char *leader)
{
	json_t *const object = object_of(PROBLEM_INTERNAL, detail, leader,
					 "ask another member");

	json_object_set_new(object, "ask_another", json_true());
	put_line(out, object);
}

/* The code for a reply without a problem object of ours. It did not come from a
 * member, but for example from a gateway that has lost its connection to one.
 * So after a 5xx the request may have been carried out. */
static enum rk_code
code_of_status(int status)
{
	switch (status) {
	case 401:
	case 403:
		return RK_DENIED;
	case 404:
	case 410:
		return RK_ABSENT;
	case 408:
	case 409:
	case 413:
	case 422:
	case 429:
		return RK_REJECTED;
	}
	if (status >= 500)
		return RK_UNKNOWN;
	return status >= 400 ? RK_USAGE : RK_FAILED;
}

/* The slug in the object's type; null if the type is not one of ours. */
static const char *
slug_of(const json_t *object)
{
	const char *type = json_optional_text(object, "type");
	const size_t len = strlen(TYPE_PREFIX);

	return strncmp(type, TYPE_PREFIX, len) == 0 ? type + len : nullptr;
}

static enum rk_code
code_of_problem(const json_t *object, int status)
{
	const char *slug = slug_of(object);
	size_t i;

	if (strcmp(json_optional_text(object, "outcome"), "unknown") == 0)
		return RK_UNKNOWN;
	if (slug == nullptr)
		return code_of_status(status);
	for (i = 0; i < LEN(problems); i++) {
		if (strcmp(slug, problems[i].slug) == 0)
			return problems[i].code;
	}
	/* A kind that only newer members know. If the outcome were unknown, the
	 * field "outcome" would have said so. */
	if (status == 503)
		return RK_NO_LEADER;
	return status == 507 ? RK_REJECTED : code_of_status(status);
}

/* Parse `body`. Returns null, which has no fields, if it is not JSON. */
static json_t *
parse(struct slice body)
{
	struct rk_error ignored;
	json_t *root;

	return json_read(body, LIMIT_ADMIN_BODY_BYTES, &root, &ignored)
		       ? nullptr
		       : root;
}

void
problem_decode(int status, struct slice body, struct rk_error *err,
	       char *leader)
{
	json_t *root = parse(body);
	const enum rk_code code = code_of_problem(root, status);
	const char *text = json_optional_text(root, "detail");
	const char *url = json_optional_text(root, "leader");

	if (text[0] == '\0')
		text = json_optional_text(root, "title");
	if (text[0] != '\0')
		error_set(err, code, "%s", text);
	else
		error_set(err, code, "HTTP status %d%s", status,
			  root != nullptr
				  ? ""
				  : ", and the reply is not from a member");
	error_hint(err, "%s", json_optional_text(root, "hint"));
	if (leader != nullptr)
		snprintf(leader, LIMIT_URL_BYTES, "%s",
			 strlen(url) < LIMIT_URL_BYTES ? url : "");
	json_decref(root);
}

void
problem_decode_entry(struct slice body, struct problem_entry *entry)
{
	json_t *const root = parse(body);
	const json_int_t position =
		json_integer_value(json_object_get(root, "position"));

	entry->position = position > 0 ? (uint64_t)position : 0;
	snprintf(entry->reason, sizeof entry->reason, "%s",
		 json_optional_text(root, "reason"));
	json_decref(root);
}

bool
problem_is_any(struct slice body)
{
	json_t *root = parse(body);
	const bool is = slug_of(root) != nullptr;

	json_decref(root);
	return is;
}

bool
problem_is(struct slice body, enum problem_kind kind)
{
	json_t *root = parse(body);
	const struct problem *const p = problem_of(kind);
	const char *slug = slug_of(root);
	const bool is =
		slug != nullptr && strcmp(slug, p->slug) == 0 &&
		(p->cause == nullptr ||
		 strcmp(json_optional_text(root, "cause"), p->cause) == 0);

	json_decref(root);
	return is;
}

bool
problem_asks_another(struct slice body)
{
	json_t *root = parse(body);
	const bool asks = json_is_true(json_object_get(root, "ask_another"));

	json_decref(root);
	return asks;
}
