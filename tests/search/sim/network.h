/* network.h - requests and replies on their way between hosts and clients.
 *
 * As HTTP over TCP sees it: what is sent arrives whole and unharmed or not at
 * all; on different connections, in any order; and who asks may never learn
 * whether it did. A request that was cut off may have been sent again, and so
 * may arrive twice.
 *
 * A narrow link has a rate and a queue, in which its connections take turns. */

#ifndef SIM_NETWORK_H
#define SIM_NETWORK_H

#include "net/tls/who.h"
#include "net/wire/outbound.h"
#include "world.h"

/* Who of the clients is the operator. */
#define OPERATOR UINT64_MAX

/* A request or a reply. All strings are its own. */
struct parcel {
	size_t from; /* A host's number, counted from 1; 0: the clients. */
	size_t to;
	uint64_t life;    /* Of the asking host; or which client it is. */
	uint64_t call;    /* Given by who asks, and back with the reply. */
	uint64_t follows; /* The call before it on its connection; 0: none. */
	bool is_reply;
	bool may_repeat;
	bool replicates; /* An append, or a chunk of a snapshot. */
	struct who who;  /* Who asks, as a certificate proves it. */
	bool is_forged;  /* A member's message, from another one. */
	uint64_t order;  /* Of those of its link; 0: one more of an old one. */
	uint64_t epoch;  /* Of its link, when it was sent. */
	uint64_t part;   /* Of a stream, from 1; 0: of none. */
	enum outbound_outcome outcome; /* Of a reply. */
	int status;
	uint64_t date_ms; /* Of a reply, as in the header Date. */
	char method[8];
	char *url;     /* Path and query. */
	char *headers; /* "Name: value\n" ... */
	uint8_t *body;
	size_t len;
	size_t carried; /* Of `len`, by a narrow link, */
	size_t share;   /* which takes this much in each turn. */
	struct parcel *next;
};

struct network *network_new(void);
void network_free(struct network *n);

struct parcel *parcel_new(size_t from, size_t to, uint64_t life, uint64_t call);
void parcel_set(struct parcel *p, const char *method, const char *url,
		const char *headers, struct slice head, struct slice body);
void parcel_free(struct parcel *p);
/* A header's value, up to its newline; false: there is none. */
bool parcel_header(const struct parcel *p, const char *name, char *to,
		   size_t size);

/* Send it; takes `p`. Returns how long that takes, or would have taken; on a
 * narrow link it may take longer. */
uint64_t network_send(struct parcel *p);
/* Have who sent the request `p` hear that there will be no reply. */
void network_answer_failed(const struct parcel *p,
			   enum outbound_outcome outcome);

/* It arrives now, if its connection is still there; takes `p`. */
void network_resume(struct parcel *p);

bool network_is_narrow(size_t from, size_t to);
/* How long a narrow link needs for so many bytes. */
uint64_t network_narrow_us(uint64_t bytes);
/* The bytes of appends and snapshots that narrow links have carried to `to`. */
uint64_t network_replicated(size_t to);

/* A link is cut: nothing that is sent arrives, until it is mended. */
void network_cut(size_t from, size_t to, bool cut);
/* All that passes takes this much longer. */
void network_clog(size_t from, size_t to, uint64_t us);
void network_mend(void);
/* What is under way is lost; or cut off, and the asker hears so. */
void network_drop(size_t from, size_t to);
void network_reset(size_t from, size_t to);

/* ---- in.c ---- */

/* A request has come to `h`; takes `p`. */
void in_arrive(struct host *h, struct parcel *p);
void in_run(struct host *h);
/* Opens the door of a member that has started. */
void in_open(struct host *h);
/* Who still waits for an answer when `h` is killed hears of it. */
void in_cut_all(struct host *h);
/* Whether a member that runs has a request that is not answered yet. */
bool in_has_parcels(const struct host *h);

/* A client reads its answer, which is a stream, no further. */
void in_hang_up(struct host *h, uint64_t client, uint64_t call);

/* The connections from `from` to `h` close, sooner or later. */
void in_say_gone(struct host *h, rk_id from);

/* ---- out.c ---- */

/* A reply has come to `h`; takes `p`. */
void out_arrive(struct host *h, struct parcel *p);
/* Bytes of a request or reply have moved. False: its call is over. */
bool out_moved(const struct parcel *p);
/* Take a pipelined request, unless the one before it is answered. */
bool out_hold(struct parcel *p);
/* The reply `p` leaves, so its host reads the connection's next request. */
void out_answered(const struct parcel *p);
/* Whether a call of `h` holds its request or its reply. */
bool out_has_parcels(const struct host *h);
/* `h` is killed. */
void out_drop_all(struct host *h);

/* ---- clients.c ---- */

void clients_arrive(struct parcel *p);

#endif /* SIM_NETWORK_H */
