/* append_terms.h - what a request for keys asks for: which key, under which
 * conditions, for how long. */

#ifndef API_APPEND_TERMS_H
#define API_APPEND_TERMS_H

#include "base/key.h"
#include "node/node.h"
#include "wire/fields.h"

/* The entries that If-Match or If-None-Match names. */
struct key_tags {
	rk_index index; /* 0: no entry; or KEY_EXISTS. */
	char *list;     /* Entity tags in place of `index`, or NULL. Owned. */
};

/* The newest entry of the key is among these. */
struct key_condition {
	char key[LIMIT_KEY_BYTES + 1];
	struct key_tags wanted;
	bool is_negated; /* It is not. */
};
#define KEY_EXISTS UINT64_MAX /* There is one, with any index. */

struct key_terms {
	char key[LIMIT_KEY_BYTES +
		 1];      /* "": each entry has its own, or none. */
	uint64_t ttl_ms;  /* 0: no lease. */
	bool is_reserved; /* `@` may begin a key. */
	/* All must hold. */
	struct key_condition *conditions;
	size_t count;
	size_t cap;
};

/* Read the parameters if, ttl and reserved, and the headers If-Match and
 * If-None-Match, which are about `key`; "" or NULL: there is none. If one is
 * not valid, the request is answered, and the result is false. */
bool key_terms_read(struct node *n, struct inbound_request *r, const char *key,
		    struct key_terms *t);
void key_terms_close(struct key_terms *t);

/* Add a condition. */
void key_terms_add(struct key_terms *t, const char *key, rk_index index);

/* Read the header `name` into `tags`, which is unchanged if the request has no
 * such header. The caller frees `tags->list`. RK_USAGE: it is malformed. */
RK_CHECKED enum rk_code key_tags_read(const struct inbound_request *r,
				      const char *name, struct key_tags *tags,
				      struct rk_error *err);

/* Whether `tags` names the entry `index`; 0 stands for no entry. */
bool key_tags_have(const struct key_tags *tags, rk_index index,
		   enum field_comparison how);

/* Whether the request may write this key. If not, `err` says why. */
RK_CHECKED enum rk_code key_terms_allow(const struct key_terms *t,
					struct slice key, struct rk_error *err);

#endif /* API_APPEND_TERMS_H */
