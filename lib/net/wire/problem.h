/* problem.h - write and read errors as problem objects (RFC 9457).
 *
 *   {"type":"/v1/problems/outcome-unknown","title":"Outcome unknown",
 *    "status":504,"detail":"...","outcome":"none|unknown|partial",
 *    "retryable":true,"leader":"http://...","hint":"..."}
 *
 * If a request has several entries and one was refused, the outcome is
 * "partial" if others were applied. Kinds that share a type differ in the field
 * `cause`. If one entry is not valid, the fields `position` and `reason` name
 * it and its fault. */

#ifndef NET_WIRE_PROBLEM_H
#define NET_WIRE_PROBLEM_H

#include "base/bytes.h"
#include "raftkit.h"

enum problem_kind {
	PROBLEM_BAD_REQUEST, /* 400, usage */
	PROBLEM_NO_DATA,     /* 400, usage; a line of JSON lacks valid `data` */
	PROBLEM_UNAUTHORIZED,  /* 401, denied; no certificate or token */
	PROBLEM_WRONG_CLUSTER, /* 403, denied */
	PROBLEM_FORBIDDEN,     /* 403, denied */
	PROBLEM_EXPIRED,       /* 403, denied; the client's certificate */
	PROBLEM_OTHER_KEYS,    /* 403, denied; not among the client's keys */
	PROBLEM_TLS_REQUIRED,  /* 403, denied; clear text */
	PROBLEM_REMOVED,       /* 403, denied; that member was removed */
	PROBLEM_WAS_REMOVED,   /* 403, denied; a removed member rejoins */
	PROBLEM_REPLACED,      /* 403, denied; it has another incarnation */
	PROBLEM_NOT_FOUND,     /* 404, absent */
	PROBLEM_METHOD,        /* 405, usage */
	PROBLEM_CONFLICT,      /* 409, rejected */
	PROBLEM_CLONE, /* 409, rejected; the member runs at its old address */
	PROBLEM_CONDITION,       /* 412, rejected */
	PROBLEM_TOO_LARGE,       /* 413, rejected */
	PROBLEM_RANGE,           /* 416, usage */
	PROBLEM_KEY_REUSED,      /* 422, rejected */
	PROBLEM_SESSION_EXPIRED, /* 410, rejected */
	PROBLEM_FORGOTTEN,       /* 410, absent */
	PROBLEM_ERASED,          /* 410, absent; only the data */
	PROBLEM_BUSY,            /* 429, rejected; Retry-After */
	PROBLEM_NO_LEADER,       /* 503, no-leader: nothing was proposed */
	PROBLEM_SHUTTING_DOWN,   /* 503, no-leader */
	PROBLEM_HOPS,            /* 503, no-leader: forwarded twice */
	PROBLEM_OUTCOME_UNKNOWN, /* 504, unknown */
	PROBLEM_DISK_FULL,       /* 507, rejected */
	PROBLEM_HEAD_TOO_LARGE,  /* 431, usage */
	PROBLEM_TARGET_TOO_LONG, /* 414, usage */
	PROBLEM_ENCODING,        /* 415, usage */
	PROBLEM_HTTP_VERSION,    /* 505, usage */
	PROBLEM_INTERNAL,        /* 500, failed */
};

/* The HTTP status, slug (`outcome-unknown`) and code of a kind. */
int problem_status(enum problem_kind kind);
const char *problem_slug(enum problem_kind kind);
enum rk_code problem_code(enum problem_kind kind);

/* Append the object. `leader` (a URL) and `hint` may be null. `outcome` is
 * "unknown" for the status 504, else "none". */
void problem_encode(struct bytes *out, enum problem_kind kind,
		    const char *detail, const char *leader, const char *hint);
/* Like problem_encode(), with the outcome "partial". */
void problem_encode_partial(struct bytes *out, enum problem_kind kind,
			    const char *detail, const char *leader,
			    const char *hint);

/* The entry of a request that is not valid. */
struct problem_entry {
	uint64_t position; /* From 1; for JSON Lines, that of its line. */
	char reason[512];
};

/* Like problem_encode(), with the fields of `entry`. */
void problem_encode_entry(struct bytes *out, enum problem_kind kind,
			  const char *detail, const char *leader,
			  const char *hint, const struct problem_entry *entry);
/* Read these fields. The position is 0 if the reply names no entry. */
void problem_decode_entry(struct slice body, struct problem_entry *entry);

/* Fill `err` from a server's error reply. If the body is not a problem object,
 * the HTTP status decides. `leader` is null, or has LIMIT_URL_BYTES and gets
 * the leader's URL or "". */
void problem_decode(int status, struct slice body, struct rk_error *err,
		    char *leader);

/* Whether a server's reply is a member's problem object: of any kind, or of
 * this one. A kind without a cause includes those of its type that have one. */
bool problem_is_any(struct slice body);
bool problem_is(struct slice body, enum problem_kind kind);

/* A PROBLEM_INTERNAL that only this member has, and the test for one. */
void problem_encode_ask_another(struct bytes *out, const char *detail,
				const char *leader);
bool problem_asks_another(struct slice body);

/* The hint if a group of raft-each(1) stops a request to forget entries. */
#define FORGET_HELD_HINT                                                       \
	"run the group's workers, or discard its jobs with raft-each "         \
	"--remove --force; raft-forget --force (over HTTP: "                   \
	"\"force\":true) forgets them, too"

#endif /* NET_WIRE_PROBLEM_H */
