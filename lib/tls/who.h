/* who.h - the identity and the scope of a member or client. */

#ifndef TLS_WHO_H
#define TLS_WHO_H

#include <stdbool.h>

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

#define WHO_NAME_BYTES 65

struct who {
	enum who_scope scope;
	rk_id member;              /* 0: none; any, if SCOPE_MEMBER. */
	char name[WHO_NAME_BYTES]; /* "": not authenticated. */
};

/* "read", "append", "admin", "member" or "none". */
const char *scope_name(enum who_scope scope);
/* Parse one of the first three; false for any other text. */
bool scope_read(const char *text, enum who_scope *scope);

/* Whether a name is valid in a certificate and in a file: up to 64 of A-Z a-z
 * 0-9 . _ -, and no hyphen or dot first. */
bool who_name_is_valid(const char *name);

struct who who_member(rk_id id);

/* A certificate names its owner in a URI: `raftkit:member:2` or
 * `raftkit:client:alice?scope=append`. who_read() returns false for any other
 * URI. */
void who_write(struct bytes *uri, const struct who *who);
bool who_read(const char *uri, struct who *who);

#endif /* TLS_WHO_H */
