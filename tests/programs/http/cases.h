/* cases.h - requests that no client of ours makes, and what must come of them.
 */

#ifndef HTTP_CASES_H
#define HTTP_CASES_H

#include <stddef.h>

/* The bytes are sent as they are. */
struct http_raw {
	const char *name; /* A sentence. */
	int status;       /* Of the first reply; 0: closed without one. */
	bool stays;       /* The connection is open afterwards. */
	const char *bytes;
	size_t len; /* 0: that of the text. */
};

/* A sound head with its Content-Length is put around the body. In the body
 * `@` stands for what every peer's message begins with. */
struct http_body {
	const char *name;
	int status;
	const char *target; /* METHOD PATH. */
	const char *header; /* One more, with its line's end; "": none. */
	const char *body;
	size_t len; /* 0: that of the text. */
};

/* `before`, then `piece` until there are `bytes` of them, then `after`. */
struct http_flood {
	const char *name;
	int status;
	const char *before;
	const char *piece;
	size_t bytes;
	const char *after;
};

extern const struct http_raw http_raws[];
extern const size_t http_raw_count;
extern const struct http_body http_bodies[]; /* To a leader. */
extern const size_t http_body_count;
extern const struct http_body http_messages[]; /* To one of three. */
extern const size_t http_message_count;
extern const struct http_flood http_floods[];
extern const size_t http_flood_count;

#endif /* HTTP_CASES_H */
