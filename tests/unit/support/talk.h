/* talk.h - a client and a server with certificates, in one thread.
 *
 * The path of a request is the scope that it needs: /read, /append, /admin or
 * /member. Any other path needs none. */

#ifndef UNIT_TALK_H
#define UNIT_TALK_H

#include "certs.h"
#include "http.h"
#include "net/wire/outbound.h"

struct talk {
	struct certs certs;
	struct http http;
	struct outbound *out;
	char url[64];
	const char *headers[3]; /* Of each request, and null. */
	struct outbound_reply reply;
	struct bytes body;
	char why[128];
	unsigned ended; /* All calls. */
	unsigned good;  /* Calls that got 200. */
	unsigned late;  /* Calls that timed out while connecting. */
	unsigned steps; /* Of the server. Each waits up to 10 ms for work. */
	bool done;
};

/* Make the certificates, and open a server that has those of member 1. */
void talk_begin(struct talk *t, enum inbound_clear_text clear_text);
void talk_end(struct talk *t);

/* Open the server with other certificates; null: without TLS. */
void talk_serve(struct talk *t, struct trust *trust);

/* Go on as the client whose directory this is; null: in clear text. */
void talk_be(struct talk *t, const char *name);

void talk_start(struct talk *t, const char *path, struct slice body,
		bool is_peer);
void talk_await(struct talk *t); /* Until the next reply. */

/* Ask, and return the status; 0: there is none. */
int talk_ask(struct talk *t, const char *path);
int talk_ask_with(struct talk *t, const char *path, struct slice body,
		  bool is_peer);

/* Whether the last reply has this text. */
bool talk_says(const struct talk *t, const char *text);

#endif /* UNIT_TALK_H */
