/* append_terms.c - what a request for keys asks for. */

#include <stdio.h>
#include <string.h>

#include "api/append_terms.h"
#include "base/error.h"
#include "base/mem.h"
#include "node/reply.h"

void
key_terms_close(struct key_terms *t)
{
	size_t i;

	for (i = 0; i < t->count; i++)
		mem_free(t->conditions[i].wanted.list);
	mem_free(t->conditions);
	*t = (struct key_terms){.count = 0};
}

void
key_terms_add(struct key_terms *t, const char *key, rk_index index)
{
	struct key_condition *c;

	t->conditions = mem_grow(t->conditions, &t->cap, t->count + 1,
				 sizeof t->conditions[0]);
	c = &t->conditions[t->count++];
	*c = (struct key_condition){.wanted.index = index};
	memcpy(c->key, key, strlen(key) + 1);
}

/* Read `*` or a single index. Clients may rely on `17` and `W/"17"` for `"17"`,
 * also in If-Match: an index names exactly one entry. */
static bool
read_index(const char *text, rk_index *index)
{
	size_t len = strlen(text);

	if (strcmp(text, "*") == 0) {
		*index = KEY_EXISTS;
		return true;
	}
	if (strncmp(text, "W/", 2) == 0) {
		text += 2;
		len -= 2;
	}
	if (len >= 2 && text[0] == '"' && text[len - 1] == '"') {
		text++;
		len -= 2;
	}
	return bytes_parse_u64(text, len, LIMIT_NUMBER, index);
}

enum rk_code
key_tags_read(const struct inbound_request *r, const char *name,
	      struct key_tags *tags, struct rk_error *err)
{
	const char *text = inbound_header(r, name);

	if (!text || read_index(text, &tags->index))
		return RK_OK;
	if (!field_is_tag_list(text))
		return error_set(
			err, RK_USAGE,
			"%s: %.40s: not * or a list of tags like \"17\"", name,
			text);
	*tags = (struct key_tags){.list = mem_strdup(text)};
	return RK_OK;
}

bool
key_tags_have(const struct key_tags *tags, rk_index index,
	      enum field_comparison how)
{
	char tag[24];

	if (!tags->list)
		return tags->index == KEY_EXISTS ? index != 0
						 : index == tags->index;
	snprintf(tag, sizeof tag, "\"%" PRIu64 "\"", index);
	return field_has_tag(tags->list, tag, how);
}

/* Read a line of `if`: `KEY=INDEX`, or `INDEX` alone. */
static enum rk_code
read_condition(struct key_terms *t, const char *text, size_t len,
	       struct rk_error *err)
{
	const char *equals = memrchr(text, '=', len);
	const char *number = equals ? equals + 1 : text;
	char key[LIMIT_KEY_BYTES + 1];
	rk_index index;

	if (!bytes_parse_u64(number, (size_t)(text + len - number),
			     LIMIT_NUMBER, &index))
		return error_set(err, RK_USAGE,
				 "if=%.*s: not KEY=INDEX, or an index",
				 (int)(len < 60 ? len : 60), text);
	if (!equals && !t->key[0])
		return error_set(err, RK_USAGE,
				 "if=%.*s: of which key? Say KEY=INDEX",
				 (int)len, text);
	if (!equals) {
		key_terms_add(t, t->key, index);
		return RK_OK;
	}
	len = (size_t)(equals - text);
	if (key_check(text, len, err))
		return error_wrap(err, "if");
	memcpy(key, text, len);
	key[len] = '\0';
	key_terms_add(t, key, index);
	return RK_OK;
}

static enum rk_code
read_conditions(struct key_terms *t, const struct inbound_request *r,
		struct rk_error *err)
{
	struct bytes lines = {0};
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

/* If-Match names the entries that may be there, If-None-Match those that may
 * not. */
static enum rk_code
read_headers(struct key_terms *t, const struct inbound_request *r,
	     struct rk_error *err)
{
	const char *match = inbound_header(r, "If-Match");
	const char *none = inbound_header(r, "If-None-Match");

	if ((match || none) && !t->key[0])
		return error_set(err, RK_USAGE,
				 "If-Match and If-None-Match are for one key");
	if (match) {
		key_terms_add(t, t->key, 0);
		if (key_tags_read(r, "If-Match",
				  &t->conditions[t->count - 1].wanted, err))
			return err->code;
	}
	if (!none)
		return RK_OK;
	key_terms_add(t, t->key, 0);
	if (strcmp(none, "*") == 0)
		return RK_OK;
	t->conditions[t->count - 1].is_negated = true;
	return key_tags_read(r, "If-None-Match",
			     &t->conditions[t->count - 1].wanted, err);
}

static enum rk_code
read_ttl(struct key_terms *t, const char *text, struct rk_error *err)
{
	if (!text)
		return RK_OK;
	if (rk_quantity_read(RK_DURATION, text, &t->ttl_ms, err))
		return error_wrap(err, "ttl");
	if (t->ttl_ms >= LIMIT_LEASE_MIN_MS && t->ttl_ms <= LIMIT_LEASE_MAX_MS)
		return RK_OK;
	return error_set(err, RK_USAGE,
			 "ttl=%.40s: a lease lasts from 3s to 1h", text);
}

bool
key_terms_read(struct node *n, struct inbound_request *r, const char *key,
	       struct key_terms *t)
{
	struct rk_error err;
	enum rk_code rc = RK_OK;

	*t = (struct key_terms){.is_reserved = inbound_query(r, "reserved")};
	if (key && *key) {
		rc = key_check(key, strlen(key), &err);
		if (!rc)
			memcpy(t->key, key, strlen(key) + 1);
		if (!rc && inbound_method(r) != INBOUND_GET &&
		    inbound_method(r) != INBOUND_HEAD)
			rc = key_terms_allow(
				t,
				(struct slice){(const uint8_t *)key,
					       strlen(key)},
				&err);
	}
	if (!rc)
		rc = read_ttl(t, inbound_query(r, "ttl"), &err);
	if (!rc)
		rc = read_conditions(t, r, &err);
	if (!rc)
		rc = read_headers(t, r, &err);
	if (!rc)
		return true;
	reply_problem(n, r, PROBLEM_BAD_REQUEST, err.hint[0] ? err.hint : NULL,
		      "%s", err.text);
	key_terms_close(t);
	return false;
}

enum rk_code
key_terms_allow(const struct key_terms *t, struct slice key,
		struct rk_error *err)
{
	if (t->is_reserved || key.data[0] != KEY_RESERVED)
		return RK_OK;
	error_set(err, RK_USAGE,
		  "%.*s: keys that begin with @ belong to raftkit's programs",
		  (int)key.len, key.data);
	return error_hint(err, "reserved=1 writes them in spite of that");
}
