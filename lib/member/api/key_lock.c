/* key_lock.c - LOCK and UNLOCK of a key, and writes with ?ID=. */

#include "member/api/key_lock.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "member/api/append.h"
#include "member/api/rights.h"
#include "member/history/cursor.h"
#include "member/reply/reply.h"

/* How many locks a step of the search compares with the client's patterns. */
#define STEP_LOCKS 4096

/* ---- a holder's info ---- */

static enum rk_code
copy_id(char id[LIMIT_LOCK_ID_BYTES + 1], const char *text,
	struct rk_error *err)
{
	size_t len = strlen(text);

	if (len == 0 || len > LIMIT_LOCK_ID_BYTES)
		return error_set(err, RK_USAGE,
				 "ID: it must have 1 to %d bytes",
				 LIMIT_LOCK_ID_BYTES);
	memcpy(id, text, len + 1);
	return RK_OK;
}

/* Read `{"ID":"...","Who":"USER@HOST"}`; `Who` is optional. */
static enum rk_code
read_info(struct slice info, char id[LIMIT_LOCK_ID_BYTES + 1],
	  char host[HOLDER_HOST_BYTES + 1], struct rk_error *err)
{
	const char *text, *who;
	enum rk_code rc;
	json_t *root;

	if (json_read_few(info, LIMIT_LOCK_INFO_BYTES, LIMIT_LINE_VALUES, &root,
			  err))
		return err->code;
	rc = json_get_text(root, "ID", &text, err);
	if (!rc)
		rc = copy_id(id, text, err);
	who = json_string_value(json_object_get(root, "Who"));
	if (who != nullptr && strchr(who, '@') != nullptr)
		who = strrchr(who, '@') + 1;
	if (who == nullptr || strcspn(who, " \t\r\n") == 0)
		who = "unknown";
	snprintf(host, HOLDER_HOST_BYTES + 1, "%.*s",
		 (int)strcspn(who, " \t\r\n"), who);
	json_decref(root);
	return rc;
}

/* ---- requests ---- */

/* Whether `body` is the lock info of Terraform's backend. A state has none of
 * its fields. */
static bool
is_info_of_backend(struct slice body)
{
	static const char *const fields[] = {"ID", "Operation", "Who"};
	struct rk_error ignored;
	json_t *root;
	size_t i = 0;

	if (json_read_few(body, LIMIT_LOCK_INFO_BYTES, LIMIT_LINE_VALUES, &root,
			  &ignored))
		return false;
	while (i < LEN(fields) &&
	       json_is_string(json_object_get(root, fields[i])))
		i++;
	json_decref(root);
	return i == LEN(fields);
}

/* Whether `r` is a DELETE that unlocks. Only its Content-Type tells: the body
 * is not kept, and force-unlock sends none. The backend deletes a state without
 * that header. */
static bool
is_unlock_by_delete(const struct inbound_request *r)
{
	const char *type = inbound_header(r, "Content-Type");

	return inbound_method(r) == INBOUND_DELETE && type != nullptr &&
	       strcmp(type, "application/json") == 0;
}

bool
key_lock_refuse_method(struct node *n, struct inbound_request *r)
{
	/* The backend sends Content-MD5 with each body. */
	if (inbound_header(r, "Content-MD5") == nullptr ||
	    request_is_for_lock(r) ||
	    (!is_unlock_by_delete(r) && !is_info_of_backend(inbound_body(r))))
		return false;
	reply_problem(n, r, PROBLEM_BAD_REQUEST,
		      "remove lock_method and unlock_method from the backend",
		      "a lock needs the methods LOCK and UNLOCK");
	return true;
}

static enum rk_code
read_body(struct append_body *b, struct key_lock *l, struct rk_error *err)
{
	struct slice info = b->entries[0];
	char host[HOLDER_HOST_BYTES + 1], head[HOLDER_BYTES];

	/* The force-unlock of Terraform sends no body. */
	if ((l->method == INBOUND_LOCK || info.len != 0) &&
	    read_info(info, l->id, host, err)) {
		error_wrap(err, "the lock's info");
		return error_hint(err, "send an object like {\"ID\":\"7f3a\"}");
	}
	b->keys.all.len = 0;
	bytes_append_text(&b->keys.all, l->key);
	if (l->method == INBOUND_UNLOCK) {
		b->keys.type = RK_ENTRY_DELETE;
		b->entries[0].len = 0;
		return RK_OK;
	}
	holder_format_before_info(head, host);
	bytes_append_text(&b->decoded, head);
	bytes_append(&b->decoded, info.data, info.len);
	b->entries[0] = (struct slice){b->decoded.data, b->decoded.len};
	return RK_OK;
}

enum rk_code
key_lock_read(const struct inbound_request *r, const char *key,
	      struct append_body *b, struct key_lock *l, struct rk_error *err)
{
	const size_t most = LIMIT_KEY_BYTES - strlen(KEY_LOCKS);
	const char *id = inbound_query(r, "ID");

	l->method = inbound_method(r);
	if (!request_is_for_lock(r) && id == nullptr)
		return RK_OK;
	if (strlen(key) > most)
		return error_set(err, RK_USAGE,
				 "a key with a lock has at most %zu bytes",
				 most);
	snprintf(l->key, sizeof l->key, KEY_LOCKS "%s", key);
	return request_is_for_lock(r) ? read_body(b, l, err)
				      : copy_id(l->id, id, err);
}

/* ---- who holds a lock ---- */

enum holder_kind {
	HOLDER_NONE,
	HOLDER_SELF,    /* It has the ID of the request. */
	HOLDER_OTHER,   /* It has another ID. */
	HOLDER_FOREIGN, /* It has none: raft-lock, or its data were erased. */
	HOLDER_UNREADABLE,
};

struct lock_entry {
	enum holder_kind kind;
	rk_index index;
	char key[LIMIT_KEY_BYTES + 1];
	struct bytes data; /* If it has an ID, only the info. */
};

/* Read a lock's entry. The caller closes `h->data`. */
static void
read_holder(struct node *n, struct key_entry entry, const char *wanted,
	    struct lock_entry *h)
{
	char id[LIMIT_LOCK_ID_BYTES + 1], host[HOLDER_HOST_BYTES + 1];
	struct line_cursor cursor = {};
	const uint8_t *text;
	struct rk_error ignored;
	struct line line;
	struct holder value;

	*h = (struct lock_entry){.kind = HOLDER_UNREADABLE,
				 .index = entry.index};
	if (cursor_read(&cursor, n, entry.at, false, &line, &text, &ignored) ==
	    RK_OK) {
		h->kind = HOLDER_FOREIGN;
		line_key(&line, h->key);
		if (line.type == RK_ENTRY_DATA)
			line_decode_data(&line, &h->data);
	}
	cursor_close(&cursor);
	holder_parse(&value, (struct rk_data){h->data.data, h->data.len});
	if (entry.ttl_ms != 0 || value.info.len == 0 ||
	    read_info((struct slice){value.info.data, value.info.len}, id, host,
		      &ignored))
		return;
	bytes_consume(&h->data, h->data.len - value.info.len);
	h->kind = strcmp(id, wanted) == 0 ? HOLDER_SELF : HOLDER_OTHER;
}

static bool
find_entry(const struct keys *keys, const struct key_lock *l,
	   struct key_entry *entry)
{
	struct slice key = {(const uint8_t *)l->key, strlen(l->key)};

	return keys_find(keys, key, entry);
}

static void
find_holder(struct node *n, const struct keys *keys, const struct key_lock *l,
	    struct lock_entry *h)
{
	struct key_entry entry;

	*h = (struct lock_entry){.kind = HOLDER_NONE};
	if (find_entry(keys, l, &entry))
		read_holder(n, entry, l->id, h);
}

bool
key_lock_search(struct node *n, const struct keys *keys,
		const struct inbound_request *r, struct key_lock *l)
{
	struct lock_entry h = {.kind = HOLDER_NONE};
	struct key_entry entry;
	struct slice key;
	struct who client;

	if (l->key[0] == '\0' || l->search.is_done ||
	    l->method == INBOUND_LOCK || l->method == INBOUND_UNLOCK ||
	    find_entry(keys, l, &entry))
		return true;
	inbound_client(r, &client);
	if (client.scope == SCOPE_NONE)
		return true;
	l->search.step_keys = STEP_LOCKS;
	while (keys_walk(keys, KEY_LOCKS, &l->search, &key, &entry)) {
		if (entry.ttl_ms == 0 && (client.keys[0] == '\0' ||
					  rights_have_key(client.keys, key)))
			key_list_offer(&l->newest, entry, LIMIT_LOCKS_SEARCHED);
	}
	if (!l->search.is_done)
		return false;
	while (h.kind != HOLDER_SELF && key_list_pop(&l->newest, &entry)) {
		read_holder(n, entry, l->id, &h);
		bytes_close(&h.data);
	}
	if (h.kind == HOLDER_SELF)
		memcpy(l->key, h.key, sizeof l->key);
	return true;
}

void
key_lock_close(struct key_lock *l)
{
	key_list_close(&l->newest);
}

bool
key_lock_allows(struct node *n, const struct keys *keys,
		const struct key_lock *l)
{
	struct lock_entry h;

	if (l->key[0] == '\0')
		return true;
	find_holder(n, keys, l, &h);
	bytes_close(&h.data);
	if (l->method == INBOUND_LOCK)
		return h.kind == HOLDER_NONE;
	if (l->id[0] == '\0')
		return h.kind == HOLDER_OTHER;
	return h.kind == HOLDER_SELF;
}

/* ---- replies ---- */

/* Answer a repeated LOCK like the first one. */
static void
reply_held(struct node *n, struct inbound_request *r, rk_index index)
{
	struct append_reply reply = {.term = core_term(n->core), .repeats = 1};
	struct bytes body = {};
	const char *type;

	append_reply_add(&reply, index, 1);
	type = append_reply_write(&reply, inbound_header(r, "Accept"), &body);
	append_reply_close(&reply);
	inbound_add_number(r, "Raft-Index", index);
	reply_add_tag(r, index);
	reply_send(n, r, 200, type, &body);
}

/* The backend waits for a lock only if its holder has an ID: so invent one. */
static void
reply_foreign(struct node *n, struct inbound_request *r,
	      const struct lock_entry *h)
{
	struct bytes body = {};

	bytes_printf(&body, "{\"ID\":\"entry-%" PRIu64 "\"", h->index);
	json_put_word(&body, "Operation", "raft-lock");
	json_put_text(&body, "Who",
		      h->data.len != 0 ? (const char *)h->data.data : "",
		      h->data.len < LIMIT_KEY_BYTES ? h->data.len
						    : LIMIT_KEY_BYTES);
	bytes_append_text(&body, "}\n");
	reply_send(n, r, 423, "application/json", &body);
}

void
key_lock_reply(struct node *n, const struct keys *keys,
	       const struct key_lock *l, struct inbound_request *r)
{
	struct lock_entry h;

	find_holder(n, keys, l, &h);
	if (h.kind == HOLDER_OTHER)
		reply_send(n, r, 423, "application/json", &h.data);
	else if (h.kind == HOLDER_FOREIGN)
		reply_foreign(n, r, &h);
	else if (h.kind == HOLDER_SELF && l->method == INBOUND_LOCK)
		reply_held(n, r, h.index);
	else if (h.kind != HOLDER_NONE) /* It may have been repaired since. */
		reply_problem(n, r, PROBLEM_INTERNAL, "try again",
			      "entry %" PRIu64 " cannot be read", h.index);
	else if (l->method == INBOUND_UNLOCK)
		reply_send(n, r, 200, nullptr, &h.data);
	else
		reply_problem(n, r, PROBLEM_CONDITION, nullptr,
			      "the lock with the ID %s is not held", l->id);
	bytes_close(&h.data);
}
