/* who.h - the identity and the scope of a member or client. */

#ifndef NET_TLS_WHO_H
#define NET_TLS_WHO_H

#include "base/bytes.h"
#include "raftkit.h"

/* Each scope includes those before it. */
enum who_scope {
	SCOPE_NONE,   /* Only the health checks. */
	SCOPE_READ,   /* Entries, status, metrics and snapshots. */
	SCOPE_APPEND, /* Add entries. */
	SCOPE_ADMIN,  /* Change the members, forget entries. */
	SCOPE_MEMBER, /* Send the messages of a member. */
};

#define WHO_NAME_BYTES 129
#define WHO_KEYS_BYTES 513

struct who {
	enum who_scope scope;
	bool has_expired; /* The scope is SCOPE_NONE for that reason. */
	rk_id member;     /* 0: none; any, if SCOPE_MEMBER. */
	char name[WHO_NAME_BYTES]; /* "": not authenticated. */
	/* The patterns of the keys to which it is limited, each followed by a
	 * newline. "": it is not limited. */
	char keys[WHO_KEYS_BYTES];
};

/* "read", "append", "admin", "member" or "none". */
const char *who_scope_name(enum who_scope scope);
/* Parse "read", "append" or "admin"; false for any other text. */
bool who_scope_read(const char *text, enum who_scope *scope);

/* Whether a name is valid in a certificate and in a file: up to 64 of A-Z a-z
 * 0-9 . _ -, and no hyphen or dot first. */
bool who_name_is_valid(const char *name);

struct who who_member(rk_id id);

/* Limit `who` to the keys of one more pattern. RK_USAGE: it is not valid or
 * does not fit, or the scope is above SCOPE_APPEND. */
[[nodiscard]] enum rk_code who_add_keys(struct who *who, const char *pattern,
					struct rk_error *err);

/* The patterns as one word, for a URI, a header or a file: percent-encoded, and
 * separated by commas. who_read_keys() returns false unless there is at least
 * one, and all are valid. */
void who_write_keys(struct bytes *out, const struct who *who);
bool who_read_keys(const char *text, struct who *who);

/* A certificate names its owner in a URI: `raftkit:member:2` or
 * `raftkit:client:alice?scope=append`, which `&keys=PATTERNS` may follow.
 * who_read() returns false for any other URI. */
#define WHO_URI_BYTES (128 + 3 * WHO_KEYS_BYTES)
void who_write(struct bytes *uri, const struct who *who);
bool who_read(const char *uri, struct who *who);

#endif /* NET_TLS_WHO_H */
