/* append_request_write.c - the key, the conditions and the lease of a write. */

#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "entry/key.h"
#include "entry/later.h"
#include "member/api/append_request.h"
#include "member/reply/reply.h"

void
write_options_close(struct write_options *t)
{
	size_t i;

	for (i = 0; i < t->count; i++)
		mem_free(t->conditions[i].wanted.list);
	mem_free(t->conditions);
	*t = (struct write_options){};
}

void
write_options_add(struct write_options *t, const char *key, rk_index index)
{
	struct key_condition *c;

	t->conditions = mem_grow(t->conditions, &t->cap, t->count + 1,
				 sizeof t->conditions[0]);
	c = &t->conditions[t->count++];
	*c = (struct key_condition){.wanted.index = index};
	memcpy(c->key, key, strlen(key) + 1);
}

/* Read a line of `if`: `KEY=INDEX`, or `INDEX` alone. */
static enum rk_code
read_condition(struct write_options *t, const char *text, size_t len,
	       struct rk_error *err)
{
	const char *equals = memrchr(text, '=', len);
	const char *number = equals != nullptr ? equals + 1 : text;
	char key[LIMIT_KEY_BYTES + 1];
	rk_index index;

	if (!bytes_parse_u64(number, (size_t)(text + len - number),
			     LIMIT_NUMBER, &index))
		return error_set(err, RK_USAGE,
				 "if=%.*s: not KEY=INDEX, or an index",
				 (int)(len < 60 ? len : 60), text);
	if (equals == nullptr && t->key[0] == '\0')
		return error_set(err, RK_USAGE,
				 "if=%.*s: of which key? Say KEY=INDEX",
				 (int)len, text);
	if (equals == nullptr) {
		write_options_add(t, t->key, index);
		return RK_OK;
	}
	len = (size_t)(equals - text);
	if (key_check(text, len, err))
		return error_wrap(err, "if");
	memcpy(key, text, len);
	key[len] = '\0';
	write_options_add(t, key, index);
	return RK_OK;
}

static enum rk_code
read_conditions(struct write_options *t, const struct inbound_request *r,
		struct rk_error *err)
{
	struct bytes lines = {};
	enum rk_code rc = RK_OK;
	const char *text;
	size_t at, len;

	inbound_query_all(r, "if", &lines);
	for (at = 0; !rc && at < lines.len; at += len + 1) {
		text = (const char *)lines.data + at;
		len = strcspn(text, "\n");
		rc = read_condition(t, text, len, err);
	}
	bytes_close(&lines);
	return rc;
}

/* If-Match names the entries that may be the key's newest, If-None-Match those
 * that may not. */
static enum rk_code
read_headers(struct write_options *t, const struct inbound_request *r,
	     struct rk_error *err)
{
	const char *match = inbound_header(r, "If-Match");
	const char *none = inbound_header(r, "If-None-Match");

	if ((match != nullptr || none != nullptr) && t->key[0] == '\0')
		return error_set(err, RK_USAGE,
				 "If-Match and If-None-Match are for one key");
	if (match != nullptr) {
		write_options_add(t, t->key, 0);
		if (append_tags_read(r, "If-Match",
				     &t->conditions[t->count - 1].wanted, err))
			return err->code;
	}
	if (none == nullptr)
		return RK_OK;
	write_options_add(t, t->key, 0);
	if (strcmp(none, "*") == 0)
		return RK_OK;
	t->conditions[t->count - 1].is_negated = true;
	return append_tags_read(r, "If-None-Match",
				&t->conditions[t->count - 1].wanted, err);
}

static enum rk_code
read_ttl(struct write_options *t, const char *text, struct rk_error *err)
{
	if (text == nullptr)
		return RK_OK;
	if (rk_quantity_read(RK_DURATION, text, &t->ttl_ms, err))
		return error_wrap(err, "ttl");
	if (t->ttl_ms >= LIMIT_LEASE_MIN_MS && t->ttl_ms <= LIMIT_LEASE_MAX_MS)
		return RK_OK;
	return error_set(err, RK_USAGE,
			 "ttl=%.40s: a lease lasts from 3s to 1h", text);
}

static enum rk_code
read_key(struct write_options *t, const char *key, struct rk_error *err)
{
	size_t len = key != nullptr ? strlen(key) : 0;

	if (len == 0)
		return RK_OK;
	if (key_check(key, len, err))
		return err->code;
	memcpy(t->key, key, len + 1);
	return write_options_allow(t, slice_of(key), t->deletes, err);
}

enum rk_code
write_options_read(const struct inbound_request *r, const char *key,
		   struct write_options *t, struct rk_error *err)
{
	*t = (struct write_options){
		.is_reserved = inbound_switch(r, "reserved"),
		.deletes = inbound_method(r) == INBOUND_DELETE};
	if (read_key(t, key, err) ||
	    read_ttl(t, inbound_query(r, "ttl"), err) ||
	    read_conditions(t, r, err))
		return err->code;
	if (t->ttl_ms != 0 && t->key[0] != '\0' &&
	    write_options_allow(t, slice_of(t->key), t->deletes, err))
		return err->code;
	return read_headers(t, r, err);
}

enum rk_code
write_options_allow(const struct write_options *t, struct slice key,
		    bool deletes, struct rk_error *err)
{
	if (key_is_of_members(key.data, key.len))
		return error_set(err, RK_USAGE,
				 "%.*s: only members write this key",
				 (int)key.len, key.data);
	if (later_has_prefix(key))
		return deletes ? RK_OK
			       : error_set(err, RK_USAGE,
					   "keys below " LATER_PREFIX
					   " can only be deleted");
	/* Readers see from this key that there may be copies. */
	if ((deletes || t->ttl_ms != 0) && key.len == strlen(RK_KEPT_KEY) &&
	    memcmp(key.data, RK_KEPT_KEY, key.len) == 0)
		return error_set(err, RK_USAGE,
				 RK_KEPT_KEY " cannot be deleted or get a "
					     "lease: reads need it to find "
					     "the entries that --keep keeps");
	if (t->is_reserved || key.data[0] != KEY_RESERVED)
		return RK_OK;
	error_set(err, RK_USAGE,
		  "%.*s: keys that begin with @ belong to raftkit's programs",
		  (int)key.len, key.data);
	return error_hint(err, "reserved=1 writes them anyway");
}
