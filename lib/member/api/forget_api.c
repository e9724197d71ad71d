/* forget_api.c - POST /v1/forget: forget the oldest entries, or erase some. */

#include "member/api/forget_api.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "member/api/changes_api.h"
#include "member/api/proxy.h"
#include "member/reply/reply.h"
#include "member/retention/erase_data.h"
#include "member/retention/forget.h"
#include "member/retention/lost_keys.h"
#include "records/date.h"

/* ---- replies ---- */

static rk_index
first_of(const struct membership *m)
{
	return m->addresses.kept.index != 0 ? m->addresses.kept.index : 1;
}

/* Write the fields of every reply, as an object without its end. */
static void
begin_reply(const struct node *n, const struct change *c, uint64_t entries,
	    uint64_t bytes, struct bytes *body)
{
	bytes_printf(body,
		     "{\"changed\":%s,\"dry_run\":%s,\"first\":%" PRIu64
		     ",\"entries\":%" PRIu64 ",\"bytes\":%" PRIu64
		     ",\"index\":%" PRIu64,
		     c->is_changed ? "true" : "false",
		     c->dry_run ? "true" : "false", first_of(&c->after),
		     entries, bytes, core_configuration(n->core)->index);
}

static void
answer_forget(struct node *n, const struct change *c)
{
	const struct spared_count *spared = &forget_spec_of(c)->spared;
	const char *held = forget_spec_of(c)->hold.why;
	struct bytes body = {};
	struct rk_error err;

	forget_note_made(n, c);
	if (held[0] != '\0' && !c->dry_run) {
		forget_refuse_held(c, first_of(&c->after), &err);
		change_reply_error(n, c, PROBLEM_CONFLICT, &err);
		return;
	}
	begin_reply(n, c, first_of(&c->after) - first_of(&c->before),
		    c->after.addresses.kept.offset -
			    c->before.addresses.kept.offset,
		    &body);
	lost_keys_report(n, c, &body);
	bytes_append_text(&body, ",\"held\":");
	json_write_steal(&body,
			 held[0] != '\0' ? json_text(held) : json_null());
	if (c->dry_run && spared->next != 0)
		bytes_printf(&body,
			     ",\"spared\":%" PRIu64 ",\"counted\":%" PRIu64,
			     spared->entries, spared->next);
	bytes_append_text(&body, "}\n");
	reply_send(n, c->request, 200, "application/json", &body);
}

static void
answer_erase(struct node *n, const struct change *c)
{
	const struct erase_spec *w = c->detail;
	struct bytes body = {};

	/* The request that follows a dry run goes on with its plan. */
	if (!c->dry_run)
		erase_data_close(n);
	begin_reply(n, c, w->found, w->bytes, &body);
	bytes_append(&body, w->answer.data, w->answer.len);
	bytes_append_text(&body, "}\n");
	reply_send(n, c->request, 200, "application/json", &body);
}

static void
forward(struct node *n, const struct change *c)
{
	proxy_handle(n, c->request, forget_handle);
}

static const struct change_owner forget_owner = {forget_plan, answer_forget,
						 change_reply_error, forward,
						 forget_spec_free};
static const struct change_owner erase_owner = {erase_data_plan, answer_erase,
						change_reply_error, forward,
						erase_spec_free};

/* ---- requests ---- */

static enum rk_code
parse_indexes(const json_t *array, struct erase_spec *w, struct rk_error *err)
{
	size_t count = json_array_size(array), i;

	if (count == 0 || count > LIMIT_ERASE_INDEXES)
		return error_set(err, RK_USAGE,
				 "erase: from 1 to %d indexes, not %zu",
				 LIMIT_ERASE_INDEXES, count);
	w->indexes = mem_alloc(count, sizeof *w->indexes);
	for (i = 0; i < count; i++) {
		const json_t *value = json_array_get(array, i);

		if (!json_is_integer(value) || json_integer_value(value) < 1 ||
		    json_integer_value(value) > (json_int_t)LIMIT_NUMBER)
			return error_set(err, RK_USAGE,
					 "erase: value %zu is not an index",
					 i + 1);
		w->indexes[w->count++] = (rk_index)json_integer_value(value);
	}
	return RK_OK;
}

static enum rk_code
parse_field(const json_t *body, const char *name, struct forget_spec *w,
	    struct rk_error *err)
{
	const char *text;

	w->by = FORGET_BEFORE_MS;
	if (strcmp(name, "before_time") == 0) {
		if (json_get_text(body, name, &text, err))
			return err->code;
		if (date_read_zoned(text, &w->limit))
			return RK_OK;
		return error_set(err, RK_USAGE,
				 "%s: \"%.40s\" is not a time like "
				 "2026-11-23T07:12:13.794Z",
				 name, text);
	}
	if (json_get_u64(body, name, LIMIT_NUMBER, &w->limit, err))
		return err->code;
	if (w->limit == 0)
		return error_set(err, RK_USAGE, "%s: must be at least 1", name);
	if (strcmp(name, "keep_ms") == 0)
		w->by = FORGET_ALL_BUT_MS;
	else if (strcmp(name, "keep_bytes") == 0)
		w->by = FORGET_ALL_BUT_BYTES;
	else
		w->by = FORGET_BEFORE_INDEX;
	return RK_OK;
}

static enum rk_code
parse_body(struct slice text, struct change *c, struct rk_error *err)
{
	static const char *const fields[] = {"before_index", "before_time",
					     "keep_bytes", "keep_ms"};
	const char *found = nullptr;
	enum rk_code rc;
	size_t count = 0, i;
	json_t *body;

	if (json_read(text, LIMIT_ADMIN_BODY_BYTES, &body, err))
		return error_wrap(err, "body");
	for (i = 0; i < LEN(fields); i++) {
		if (json_object_get(body, fields[i]) == nullptr)
			continue;
		found = fields[i];
		count++;
	}
	if (json_object_get(body, "erase") != nullptr && count == 0) {
		c->spec.type = CHANGE_ERASE;
		c->owner = &erase_owner;
		forget_spec_free(c->detail);
		c->detail = mem_alloc(1, sizeof(struct erase_spec));
		rc = parse_indexes(json_object_get(body, "erase"), c->detail,
				   err);
	} else if (count == 1) {
		forget_spec_of(c)->is_forced =
			json_is_true(json_object_get(body, "force"));
		rc = parse_field(body, found, forget_spec_of(c), err);
		if (!rc && json_object_get(body, "count_from") != nullptr)
			rc = json_get_u64(body, "count_from", LIMIT_NUMBER,
					  &forget_spec_of(c)->spared.next, err);
	} else {
		rc = error_set(err, RK_USAGE,
			       "body: one of before_index, before_time, "
			       "keep_bytes, keep_ms and erase is needed");
	}
	json_decref(body);
	return rc;
}

void
forget_handle(struct node *n, struct inbound_request *r)
{
	struct rk_error err;
	struct change *c;

	if (!proxy_check_leader(n, r, forget_handle))
		return;
	c = change_for_request(n, r, &forget_owner);
	c->detail = mem_alloc(1, sizeof(struct forget_spec));
	c->spec.type = CHANGE_FORGET;
	if (parse_body(inbound_body(r), c, &err))
		change_refuse(n, c, PROBLEM_BAD_REQUEST, &err);
	else
		changes_push(n, c);
}
