/* head.h - the syntax of HTTP/1.1 requests (RFC 9112): heads, targets, and
 * where a body ends.
 *
 * Pure: no socket, and no memory of its own. Where a proxy might read a request
 * differently, a client could hide a second request in it. So nothing is
 * guessed: input that does not fit the grammar is refused. The result never
 * depends on how the bytes were cut into packets. These get 400:
 *
 * - both Content-Length and Transfer-Encoding, or one of them twice;
 * - a length that is no plain decimal number, or an encoding but chunked;
 * - a folded line, a blank before a header's colon, or a control byte;
 * - mixed CR LF and LF line endings, or a bare LF between chunks;
 * - a space, # or %00 in the target;
 * - two Host headers, or none in HTTP/1.1. */

#ifndef NET_HTTP_HEAD_H
#define NET_HTTP_HEAD_H

#include "base/bytes.h"
#include "base/limits.h"
#include "net/wire/problem.h"

#define HEAD_FIELDS 48

/* A request that a member forwards has a few more fields than the client
 * sent. */
#define HEAD_BYTES (LIMIT_HTTP_HEAD_BYTES + 512U)

#define HEAD_BODY_TOO_LARGE                                                    \
	"the body is larger than allowed here; at most 16 MiB for entries, "   \
	"1 MiB for a query, and otherwise 64 KiB"

static_assert(LIMIT_HTTP_HEAD_BYTES == 8U << 10 && HEAD_FIELDS == 48 &&
		      LIMIT_CLIENT_BODY_BYTES == 16U << 20 &&
		      LIMIT_QUESTION_BYTES == 1U << 20,
	      "the refusals name these limits");

enum head_result {
	HEAD_SHORT, /* The rest has not come yet. */
	HEAD_WHOLE,
	HEAD_BAD,     /* The fault says why. */
	HEAD_FOREIGN, /* Not HTTP at all: an answer would not be understood. */
};

struct head_fault {
	enum problem_kind kind;
	const char *why; /* Null: there is no fault. */
};

struct head_field {
	struct slice name;
	struct slice value; /* Without blanks around it. */
};

/* The slices point into the input. */
struct head {
	size_t len; /* With the empty line at its end. */
	struct slice method;
	struct slice target;
	bool is_old; /* HTTP/1.0. */
	size_t field_count;
	struct head_field fields[HEAD_FIELDS];
};

/* The length of the empty lines at the start of `in`. Some clients send one
 * after a body. */
size_t head_empty_lines(struct slice in);

/* Read the head at the start of `in`, after the empty lines. */
enum head_result head_read(struct slice in, struct head *h,
			   struct head_fault *fault);

/* Whether `text` is `word`, in any case. */
bool head_word_is(struct slice text, const char *word);

/* The number of fields with this name. `*value` gets that of the first. */
size_t head_find(const struct head *h, const char *name, struct slice *value);

/* Whether a field with this name has `word` in its list. */
bool head_lists(const struct head *h, const char *name, const char *word);

/* Clients that use a proxy ask for `http://HOST:PORT/PATH`. Split such a
 * target: `host->data` is null if it has no host. The rest is returned. */
struct slice head_split_target(struct slice target, struct slice *host);

/* Check a path and its query. Returns the fault, or null. */
const char *head_check_path(struct slice path);

/* Write `text` with %XX decoded, and a NUL. In a query `+` is a space. Returns
 * the position after the NUL. */
char *head_decode(char *to, struct slice text, bool is_query);

enum body_stage {
	BODY_DONE,
	BODY_DATA,
	BODY_CHUNK_SIZE,
	BODY_CHUNK_DATA,
	BODY_CHUNK_END,
	BODY_TRAILER,
};

/* How far a body has been read. */
struct body {
	enum body_stage stage;
	/* Bytes left of the body or the chunk; or the limit of the trailer. */
	uint64_t left;
	uint64_t allowed; /* Bytes that further chunks may have. */
};

/* Find out how the body of a request is framed. Returns the fault, or null. */
const char *head_body_init(struct body *b, const struct head *h);

/* Limit the body to `most` bytes; false if it is known to be larger. */
bool head_body_limit(struct body *b, uint64_t most);

/* Take the next piece off `in`. `*data` gets the part of it that is content,
 * which may be empty. HEAD_WHOLE: a piece was taken; the body has ended if the
 * stage is BODY_DONE. */
enum head_result head_body_read(struct body *b, struct slice *in,
				struct slice *data, struct head_fault *fault);

#endif /* NET_HTTP_HEAD_H */
