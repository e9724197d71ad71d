/* take_api.c - POST /v1/take/GROUP: report on jobs, and take more. */

#include "member/api/take_api.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "member/api/proxy.h"
#include "member/api/queue_call.h"
#include "member/api/take_reply.h"
#include "member/queue/words.h"
#include "member/reply/reply.h"

/* One for each job of a claim, and one for the rest. */
#define OUTCOMES_MOST (QUEUE_CLAIM_JOBS + 1)

/* The most bytes of an outcome's line, once its message is shortened. */
#define OUTCOME_BYTES (64U << 10)

struct take_call {
	struct queue_call call;
	struct queue_outcome *outcomes;
	size_t outcome_cap;
	struct bytes messages; /* Of all outcomes, one after the other. */
};

/* ---- outcomes ---- */

static enum rk_code
check_fields(json_t *root, struct rk_error *err)
{
	static const char *const names[] = {"claim", "index",  "last",
					    "end",   "number", "message"};
	const char *name;
	json_t *value;

	if (!json_is_object(root))
		return error_set(err, RK_USAGE, "it is no JSON object");
	json_object_foreach(root, name, value)
	{
		size_t i = 0;

		while (i < LEN(names) && strcmp(names[i], name) != 0)
			i++;
		if (i == LEN(names))
			return error_set(err, RK_USAGE,
					 "there is no field \"%.40s\"", name);
	}
	return RK_OK;
}

static bool
has_field(const json_t *root, const char *name)
{
	const json_t *const value = json_object_get(root, name);

	return value != nullptr && !json_is_null(value);
}

static enum rk_code
read_number(const json_t *root, int *number, struct rk_error *err)
{
	const json_t *const value = json_object_get(root, "number");
	const json_int_t n = json_integer_value(value);

	if (has_field(root, "number") &&
	    (!json_is_integer(value) || n < INT_MIN || n > INT_MAX))
		return error_set(err, RK_USAGE,
				 "number: not a status or a signal");
	*number = (int)n;
	return RK_OK;
}

/* Append the beginning of the message's first line; returns its length. */
static size_t
keep_message(struct bytes *messages, const char *message)
{
	char text[LIMIT_JOB_MESSAGE_BYTES + 1];

	snprintf(text, sizeof text, "%.*s", (int)strcspn(message, "\r\n"),
		 message);
	bytes_utf8_trim(text);
	bytes_append_text(messages, text);
	return strlen(text);
}

static enum rk_code
read_fields(struct take_call *t, json_t *root, struct queue_outcome *o,
	    struct rk_error *err)
{
	const char *end, *message = "";

	if (check_fields(root, err) ||
	    json_get_u64(root, "claim", LIMIT_NUMBER, &o->claim, err) ||
	    json_get_u64(root, "index", LIMIT_NUMBER, &o->first, err) ||
	    json_get_text(root, "end", &end, err) ||
	    read_number(root, &o->number, err))
		return err->code;
	o->last = o->first;
	if ((has_field(root, "last") &&
	     json_get_u64(root, "last", LIMIT_NUMBER, &o->last, err)) ||
	    (has_field(root, "message") &&
	     json_get_text(root, "message", &message, err)))
		return err->code;
	if (o->last < o->first)
		return error_set(err, RK_USAGE, "last is less than index");
	if (!queue_record_read_end(end, &o->end))
		return error_set(err, RK_USAGE,
				 "end=%.40s: done, returned, status, signal, "
				 "stopped, lost, unstarted or no_retry",
				 end);
	if (o->end != END_DONE && o->end != END_RETURNED)
		o->message.len = keep_message(&t->messages, message);
	return RK_OK;
}

/* The UTF-16 code of the escape \uXXXX at the start of `text`; or 0. */
static unsigned
escaped_code(struct slice text)
{
	char digits[5] = "";

	if (text.len < 6 || memcmp(text.data, "\\u", 2) != 0)
		return 0;
	memcpy(digits, text.data + 2, 4);
	return strspn(digits, "0123456789abcdefABCDEF") == 4
		       ? (unsigned)strtoul(digits, nullptr, 16)
		       : 0;
}

/* The length of the first character in the text of a JSON string; 0 if it is
 * none that a message may have. */
static size_t
character_len(struct slice text)
{
	const unsigned code = escaped_code(text);

	if (code >> 10 == 0xd800 >> 10) {
		const struct slice rest = {text.data + 6, text.len - 6};

		return escaped_code(rest) >> 10 == 0xdc00 >> 10 ? 12 : 0;
	}
	if (code != 0)
		return code >> 10 == 0xdc00 >> 10 ? 0 : 6;
	if (text.data[0] == '\\')
		return text.len > 1 && memchr("\"\\/bfnrt", text.data[1], 8) !=
					       nullptr
			       ? 2
			       : 0;
	return text.data[0] >= ' ' ? bytes_utf8_length(text.data, text.len) : 0;
}

/* Copy the line, and end each of its strings before the first character that
 * cannot be read or would not be kept.
 */
static void
shorten_strings(struct bytes *out, struct slice line)
{
	while (line.len > 0) {
		const uint8_t *const quote = memchr(line.data, '"', line.len);
		size_t at = quote != nullptr ? (size_t)(quote + 1 - line.data)
					     : line.len;

		for (size_t count = 0, len = 1;
		     len > 0 && at < line.len && line.data[at] != '"' &&
		     count < LIMIT_JOB_MESSAGE_BYTES;
		     count++, at += len)
			len = character_len(
				(struct slice){line.data + at, line.len - at});
		bytes_append(out, line.data, at);
		while (at < line.len && line.data[at] != '"')
			at += line.data[at] == '\\' ? 2 : 1;
		if (at++ >= line.len)
			return;
		bytes_append_char(out, '"');
		line = (struct slice){line.data + at, line.len - at};
	}
}

/* What is wrong with its message must not cost a job its outcome. */
static enum rk_code
parse_outcome(struct slice line, json_t **root, struct rk_error *err)
{
	struct bytes text = {};
	enum rk_code rc;

	if (json_read(line, OUTCOME_BYTES, root, err) == RK_OK)
		return RK_OK;
	shorten_strings(&text, line);
	rc = json_read((struct slice){text.data, text.len}, OUTCOME_BYTES, root,
		       err);
	bytes_close(&text);
	return rc;
}

static enum rk_code
read_outcome(struct take_call *t, struct slice line, struct rk_error *err)
{
	struct queue_take *const take = &t->call.request.take;
	struct queue_outcome o = {};
	enum rk_code rc;
	json_t *root;

	if (take->outcome_count == OUTCOMES_MOST)
		return error_set(err, RK_USAGE,
				 "a take has at most %d outcomes",
				 OUTCOMES_MOST);
	if (parse_outcome(line, &root, err))
		return err->code;
	rc = read_fields(t, root, &o, err);
	json_decref(root);
	t->outcomes = mem_grow(t->outcomes, &t->outcome_cap,
			       take->outcome_count + 1, sizeof o);
	t->outcomes[take->outcome_count++] = o;
	return rc;
}

static enum rk_code
read_outcomes(struct take_call *t, struct slice body, struct rk_error *err)
{
	struct queue_take *const take = &t->call.request.take;
	const uint8_t *message;

	for (size_t number = 1; body.len > 0; number++) {
		const struct slice line = words_cut(&body, '\n');

		if (line.len > (line.len > 0 && line.data[0] == '\r') &&
		    read_outcome(t, line, err))
			return error_wrap(err, "line %zu", number);
	}
	take->outcomes = t->outcomes;
	message = bytes_reserve(&t->messages, 1) - t->messages.len;
	for (size_t i = 0; i < take->outcome_count; i++) {
		t->outcomes[i].message.data = message;
		message += t->outcomes[i].message.len;
	}
	return RK_OK;
}

/* ---- the request ---- */

static enum rk_code
read_request(const struct node *n, struct take_call *t, struct rk_error *err)
{
	const struct inbound_request *const r = t->call.http;
	struct queue_request *const q = &t->call.request;
	const char *const worker = inbound_query(r, "worker");
	uint64_t wait_ms = 0;

	if (worker == nullptr || strchr(worker, '/') != nullptr ||
	    !key_is_valid(worker, strlen(worker)))
		return error_set(
			err, RK_USAGE,
			"worker= must be a name from POST /v1/workers");
	memcpy(q->worker, worker, strlen(worker) + 1);
	q->take.most = 1;
	if (queue_call_read(r, "most", RK_COUNT, LIMIT_NUMBER, &q->take.most,
			    err) ||
	    queue_call_read(r, "wait", RK_DURATION, TAKE_WAIT_MOST_MS, &wait_ms,
			    err) ||
	    read_outcomes(t, inbound_body(r), err))
		return err->code;
	q->drains = inbound_switch(r, "drain");
	q->take.leaves = inbound_switch(r, "leave");
	if (q->take.leaves)
		q->take.most = 0;
	/* The worker is to learn at once what has become of a failed job. */
	if (!take_reply_has_endings(&q->take))
		q->hold_ms = n->now_ms + wait_ms;
	return RK_OK;
}

/* The rights are checked last, as the group may have changed its keys. */
static bool
answer(struct node *n, struct queue_call *c)
{
	if (queue_call_check_selection(n, c->http, c->group))
		take_reply_send(n, c);
	return true;
}

static void
close_call(struct queue_call *c)
{
	struct take_call *const t = (struct take_call *)c;

	mem_free(t->outcomes);
	bytes_close(&t->messages);
}

/* False: the request was answered, or passed on. */
static bool
prepare(struct node *n, struct take_call *t)
{
	struct inbound_request *const r = t->call.http;
	struct rk_error err;

	if (!queue_call_read_group(n, r, t->call.group) ||
	    !queue_call_check_name(n, r, t->call.group) ||
	    !proxy_check_leader(n, r, take_api_handle) ||
	    !queue_call_check_selection(n, r, t->call.group))
		return false;
	if (read_request(n, t, &err)) {
		reply_error(n, r, PROBLEM_BAD_REQUEST, &err);
		return false;
	}
	return reply_charge(
		n, r, t->outcome_cap * sizeof *t->outcomes + t->messages.cap);
}

void
take_api_handle(struct node *n, struct inbound_request *r)
{
	static const struct queue_route route = {
		take_api_handle, answer, close_call, .is_repeatable = true};
	struct take_call *const t = mem_alloc(1, sizeof *t);

	t->call.route = &route;
	t->call.http = r;
	if (prepare(n, t))
		queue_call_begin(n, &t->call);
	else
		queue_call_free(&t->call);
}
