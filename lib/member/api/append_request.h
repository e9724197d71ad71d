/* append_request.h - parse an append request: its entries, keys and
 * conditions. */

#ifndef MEMBER_API_APPEND_REQUEST_H
#define MEMBER_API_APPEND_REQUEST_H

#include "member/leader/append_body.h"
#include "member/node/node.h"
#include "net/wire/fields.h"

/* ---- the entries in the body ---- */

/* The form of a request's body. */
enum append_form {
	APPEND_ENTRIES, /* One or many, as the request says. */
	APPEND_KEYED,   /* Like APPEND_ENTRIES; JSON may have keys. */
	APPEND_ONE,     /* One entry, whatever it looks like. */
};

/* Read the entries of `r` into `b`. If the body or a header is not valid,
 * answer the request and return false. The slices are valid as long as `r`.
 * Close `b` in either case. Unless the form is APPEND_ONE, call
 * parsing_is_done() first. */
bool append_body_parse(struct node *n, struct inbound_request *r,
		       enum append_form form, struct append_body *b);

/* Answer the request and return false if the machine would get an entry that it
 * cannot accept. The machine gets no entry that has a key, so call this when
 * the keys are known. */
bool append_body_check_lines(struct node *n, struct inbound_request *r,
			     const struct append_body *b);

/* The Idempotency-Key `value` of `r` as it is forwarded: with the session that
 * rights_map_session() gives. The result is `value`, or in `text`. */
#define APPEND_KEY_BYTES (LIMIT_SESSION_ID + 22)
const char *append_key_for_leader(const struct inbound_request *r,
				  const char *value,
				  char text[APPEND_KEY_BYTES]);

/* Read the parameters at and in, of which /v1/later needs one. If they are not
 * valid, or do not suit the keys, answer `r` and return false. */
bool append_body_read_delay(struct node *n, struct inbound_request *r,
			    struct append_body *b);

/* ---- which key, under which conditions, for how long ---- */

/* The entries that If-Match or If-None-Match names. */
struct key_tags {
	rk_index index; /* 0: no entry; or KEY_EXISTS. */
	char *list;     /* Entity tags in place of `index`, or null. Owned. */
};

/* The newest entry of `key` is among `wanted`. */
struct key_condition {
	char key[LIMIT_KEY_BYTES + 1];
	struct key_tags wanted;
	bool is_negated; /* The newest entry must not be among `wanted`. */
};
#define KEY_EXISTS UINT64_MAX /* Any index matches. */

struct write_options {
	char key[LIMIT_KEY_BYTES +
		 1];      /* "": each entry has its own, or none. */
	uint64_t ttl_ms;  /* 0: no lease. */
	bool is_reserved; /* `@` may begin a key. */
	bool deletes;
	bool always; /* The key that it deletes need not exist. */
	/* All must hold. */
	struct key_condition *conditions;
	size_t count;
	size_t cap;
};

/* Read the parameters if, ttl and reserved, and the headers If-Match and
 * If-None-Match, which are about `key`; "" or null: there is none. RK_USAGE if
 * one is not valid. Close `t` in either case. */
[[nodiscard]] enum rk_code write_options_read(const struct inbound_request *r,
					      const char *key,
					      struct write_options *t,
					      struct rk_error *err);
void write_options_close(struct write_options *t);

/* Add a condition. */
void write_options_add(struct write_options *t, const char *key,
		       rk_index index);

/* Read the header `name` into `tags`, which is unchanged if the request has no
 * such header. The caller frees `tags->list`. RK_USAGE: it is malformed. */
[[nodiscard]] enum rk_code append_tags_read(const struct inbound_request *r,
					    const char *name,
					    struct key_tags *tags,
					    struct rk_error *err);

/* Whether `tags` names the entry `index`; 0 stands for no entry. */
bool append_tags_have(const struct key_tags *tags, rk_index index,
		      enum field_comparison how);

/* Whether the request may write this key, or delete it. If not, `err` says why.
 */
[[nodiscard]] enum rk_code write_options_allow(const struct write_options *t,
					       struct slice key, bool deletes,
					       struct rk_error *err);

#endif /* MEMBER_API_APPEND_REQUEST_H */
