/* inbound_parts.h - structures and functions that several inbound files use.
 *
 * Private to inbound_*.c. A link is a connection on which one request follows
 * another. */

#ifndef NET_HTTP_INBOUND_PARTS_H
#define NET_HTTP_INBOUND_PARTS_H

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/types.h>
#include <sys/un.h>

#include "base/damper.h"
#include "net/http/conn.h"
#include "net/http/head.h"
#include "net/http/inbound.h"

#define NEVER UINT64_MAX

/* How often all certificates are verified again, as the clock may be set. */
#define VERIFY_STEP_MS 600000U

#define CLOSING_TEXT "this member is stopping"

/* No user or group has this id. */
#define NO_ID UINT32_MAX

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
	struct sockaddr_un path;
};

/* A doubly linked list of links. A node is in at most one list. */
struct link_node {
	struct link_node *prev;
	struct link_node *next;
	struct link_list *list; /* Null: in none. */
	struct link *link;
};

struct link_list {
	struct link_node *first;
	struct link_node *last;
	size_t count;
	size_t bytes; /* In in->holders: what its links hold. */
};

/* See inbound_link.c. */
enum link_state {
	LINK_OPENING, /* Unknown yet: whether it is TLS, or the user's name. */
	LINK_HANDSHAKE, /* The TLS handshake is in progress. */
	LINK_HEAD,      /* A request may come. */
	LINK_BODY,      /* A request's head was accepted. */
	LINK_WAITING,   /* handle() has got the request. */
	LINK_STREAMING, /* The reply's source has more. */
	LINK_SENDING,   /* The whole reply is in the connection. */
	LINK_LINGERING, /* The last reply was sent. */
	LINK_CLOSED,    /* But its request or stream may still be in use. */
};

struct link {
	struct inbound *in;
	struct conn conn;
	enum link_state state;
	struct link_node rank;   /* In one of in->ranks. */
	struct link_node queue;  /* In one of the server's queues. */
	struct link_node holder; /* In one of in->holders, or in none. */
	uint64_t since_ms;       /* When it got this rank. */
	uint64_t deadline_ms;
	uint64_t period_ms;       /* How far ahead that was set. */
	struct validity validity; /* Of its certificate; zeros: none. */
	uint64_t expires_ms;      /* Its certificate ends then; 0: not soon. */
	uint64_t left_ms;     /* Of the deadline, while that is suspended. */
	uint64_t client;      /* A hash of the client's address and name. */
	uint64_t mark;        /* See inbound_mark(); 0: none. */
	size_t held_bytes;    /* As last counted. */
	size_t charged_bytes; /* See inbound_charge(). */
	bool is_loopback;     /* The client is on this machine. */
	bool is_user;         /* It has the rights of a local user. */
	uid_t uid;            /* The local user; NO_ID: not known. */
	bool has_sent;
	bool is_known;    /* It has authenticated, with any scope. */
	bool is_member;   /* It carries the messages of a member. */
	bool is_idle;     /* No request has begun after the last one. */
	bool has_hello;   /* The first bytes of a handshake were read. */
	bool is_overdue;  /* It has been given a turn after its deadline. */
	bool is_last;     /* The connection ends after this reply. */
	bool lingers;     /* `is_last`, and the client may not expect that. */
	bool is_cut;      /* Reset it after this reply: see inbound_reply.c. */
	bool has_token;   /* A token has allowed a request. */
	bool must_verify; /* The certificate must be verified again. */
	/* Anonymous until it is verified. A `who` is large, so only a link with
	 * TLS or a local user has its own; others share a constant. */
	const struct who *who;
	struct who *own_who;
	char *refusal;    /* Why its certificate was rejected, or null. */
	bool has_expired; /* That is the reason in `refusal`. */
	const char *hint; /* For the refusal of its last request, or null. */
	struct inbound_request *request; /* Null: none, or answered. */
	struct inbound_stream *stream;
};

/* The headers, and the decoded arguments of the query, as a name and a value
 * each, with a NUL after both. An empty name ends the list. */
struct inbound_request {
	struct link *link;
	enum inbound_method method;
	bool is_old;      /* HTTP/1.0. */
	bool is_handled;  /* handle() has got it. */
	bool drops_body;  /* Read the body, but do not keep it. */
	bool has_dropped; /* Some bytes of that body have arrived. */
	const char *url;
	const char *path;
	const char *arguments;
	const char *fields;
	/* A bit for the length of each field's name. Most headers that are
	 * looked up are absent, and this tells so without a search. */
	uint64_t name_lengths;
	struct inbound_route route;
	struct body framing;
	struct bytes body;
	struct bytes headers; /* Of the reply, as lines. */
	uint64_t stream_size; /* Length of the reply's stream; 0: not known. */
	uint64_t short_ms;    /* When its body was first found incomplete. */
	uint64_t report_ms;   /* No progress is reported before this. */
	unsigned report_count;
	bool is_slow; /* It counts in `slow_bodies`. */
	char text[];
};

/* The order in which connections are evicted when all slots are taken; see
 * inbound_evict.c. */
#define CLIENT_RANKS 64
enum rank {
	RANK_LEAVING,   /* The last reply was sent, or the client has closed. */
	RANK_SILENT,    /* Nothing has come yet. */
	RANK_ANONYMOUS, /* It has not authenticated yet. */
	RANK_IDLE,
	RANK_BUSY, /* The first of CLIENT_RANKS, by the hash of the client. */
	RANK_MEMBER = RANK_BUSY + CLIENT_RANKS,
	RANK_CLOSED,
	RANKS,
};

/* Hosts that a client may use for this server. */
struct inbound_hosts {
	struct bytes names; /* Each ends with a NUL. */
	bool any_number;
};

#define INBOUND_LISTENERS 17 /* 16 addresses, and that for local users. */
struct inbound_listener {
	int fd;
	union address at; /* Of a TCP socket. */
	bool is_pending;  /* A client may be waiting. */
	char path[108];   /* Of a unix socket, as long as the system allows. */
	dev_t device;     /* With `inode`: which file `path` is. */
	ino_t inode;
};

struct inbound {
	struct inbound_settings settings;
	struct inbound_hosts hosts;
	struct conn_pool pool;
	/* The tag of a listener's events is its index; a link's is its
	 * address. */
	struct inbound_listener listeners[INBOUND_LISTENERS];
	size_t listener_count;
	const struct inbound_listener *for_users; /* In `listeners`; or null. */
	struct users *users;
	int kernel; /* With CLEAR_TEXT_LOOPBACK: from owner_open(); or -1. */
	uint64_t accept_ms; /* When to accept more clients. */
	uint16_t port;
	bool is_full; /* A client waits for a slot. */
	bool is_closing;
	struct trust *trust;
	uint64_t verified_ms; /* When all certificates were verified. */
	struct link_list ranks[RANKS];
	/* The links that hold memory, by the hash of their client. */
	struct link_list holders[CLIENT_RANKS];
	/* The queues, in the order in which they are served. */
	struct link_list answered; /* They have a reply to send. */
	struct link_list urgent;   /* They carry the messages of members. */
	struct link_list ready;    /* Those that no other queue is for. */
	struct link_list streams;
	struct link_list handshakes;
	struct link_list unverified; /* Their certificate is due for a check. */
	struct link_list starved;    /* Streams that wait for memory. */
	uint64_t starved_ms;         /* When `starved` is tried again. */
	struct link_list held;       /* Their output waits for its window. */
	uint64_t held_ms;            /* When the first of `held` is due. */
	struct link_list unnamed;    /* They wait for the name of their user. */
	uint64_t unnamed_ms;         /* When `unnamed` is tried again. */
	uint64_t slow_bodies;        /* Of members, since one was whole. */
	uint64_t reap_ms;   /* The earliest deadline, or an earlier time. */
	struct head head;   /* Of the request that is being parsed. */
	struct bytes piece; /* The output of a stream's source. */
	uint64_t burst_us;  /* When to send `answered`; 0: not set. */
	uint64_t date_s;    /* The Unix time of `date`. */
	char date[sizeof "Date: Thu, 17 Dec 2026 12:31:44 GMT\r\n"];
	char refusal[512]; /* Why the last request was refused. */
	char hint[512];    /* What to do about that; see the link's `hint`. */
	struct inbound_counts counts;
	uint64_t writes;     /* Requests other than GET and HEAD. */
	uint64_t warned_ms;  /* When the last warning was traced. */
	uint64_t suppressed; /* Warnings since then that were not traced. */
	struct damper warnings;
};

/* inbound_server.c: move a node to the end of a list; null: off its list. */
void inbound_list_move(struct link_node *node, struct link_list *list);
/* Trace a warning, but at most one a second, and fewer if they go on. */
void inbound_warn(struct inbound *in, const char *what, const char *why);

/* inbound_listen.c: accept the clients that are waiting, or some of them. */
void listen_run(struct inbound *in);
void listen_close(struct inbound *in);

/* inbound_evict.c: give the link the rank that fits its state. */
void evict_rank(struct link *l);
/* The link to evict for the first of `waiting` new clients; null: none yet. */
struct link *evict_victim(struct inbound *in, size_t waiting);

/* inbound_memory.c: note what the link holds now. */
void memory_update(struct link *l);
/* Whether the link's request may hold `more`. This may evict other links. */
bool memory_admits(struct link *l, size_t more);
/* Whether there is memory for a stream's next piece. This may evict other
 * links. If there is none, the link is scheduled later. */
bool memory_admits_piece(struct link *l);
/* Schedule a stream that waits for memory; call this at in->starved_ms. */
void memory_retry(struct inbound *in);

/* inbound_owner.c: open a descriptor for asking the kernel, and try it on a
 * listening TCP socket. -1: see errno. */
int owner_open(const union address *listener);
/* The user whose socket, at `from`, is connected to `fd`, which was accepted at
 * `listener`; NO_ID: not known. */
uid_t owner_find(int kernel, const union address *listener, int fd,
		 const union address *from);

/* inbound_users.c */
struct users *users_new(enum who_scope others);
/* Whether clients over loopback that run as this user can be recognized. */
bool users_know_own(const struct users *u);
/* Say so if the socket has to refuse some users. */
void users_trace_unmapped(const struct users *u, const struct trace *trace);
void users_free(struct users *u); /* Null is fine. */
/* Give the link the scope of its user, and the uid as its name. */
void users_identify(struct link *l);
/* Give the link its user's name, and over loopback the scope of that user's
 * groups. False: these are not known yet; call again. */
bool users_name(struct link *l);
/* Write `in->refusal`, and give the link a hint at how its user can get the
 * scope `wanted`. */
void users_explain(struct link *l, enum who_scope wanted);

enum link_origin {
	ORIGIN_NETWORK,
	ORIGIN_LOOPBACK,
	ORIGIN_PATH, /* A unix socket whose mode says who may connect. */
	ORIGIN_USER, /* The socket for local users. */
};

/* inbound_link.c: add a connection. `owner` is from owner_find(), or NO_ID. */
void link_open(struct inbound *in, int fd, uint64_t address,
	       enum link_origin origin, uid_t owner);
void link_become(struct link *l, enum link_state state);
void link_set_deadline(struct link *l, uint64_t after_ms);
void link_schedule(struct link *l); /* Have link_drive() called. */
/* The deadline has passed. True if the link gets one more turn. */
bool link_grant_last_turn(struct link *l);
/* Make the progress that is possible now; a stream only until `portion` is
 * over. Only this calls `handle`, `gone`, and the functions of streams; and it
 * frees a link that was closed. */
void link_drive(struct link *l, struct portion portion);
void link_flush(struct link *l); /* Send a reply; if there is more, schedule. */
/* Send no more, and close when the client does. */
void link_linger(struct link *l);
void link_close(struct link *l);

/* inbound_request.c: parse the input; false if more is needed. */
bool request_read_head(struct link *l);
bool request_read_body(struct link *l);
/* After request_read_body(): read `most` bytes or fewer from the socket
 * straight into the body. False if none came, or if they must go through the
 * input. */
bool request_receive_body(struct link *l, size_t most);
/* Answer with an error, also if there is no request, and end the connection. */
void request_refuse(struct link *l, enum problem_kind kind, const char *why);
void request_free(struct link *l);
/* The next value of a header, after the value `last`; null: the first one. */
const char *request_header(const struct inbound_request *r, const char *name,
			   const char *last);

/* inbound_reply.c: send a stream's next piece; false if there is none. */
bool reply_streams_step(struct link *l);
void reply_streams_free(struct link *l);

/* inbound_access.c: make the client anonymous, with this scope. */
void access_set_scope(struct link *l, enum who_scope scope);
/* Reset the client to one without a name or rights, for the caller to fill. */
struct who *access_identify(struct link *l);
/* Verify the client's certificate. */
void access_verify(struct link *l);
/* Verify the client's certificate again if that is due, and close the link if
 * it is rejected. */
void access_verify_again(struct link *l);
/* Why the request is denied. If it is allowed, the link becomes known. */
struct head_fault access_check(struct inbound_request *r);

void access_hosts_init(struct inbound_hosts *h, const char *host,
		       const char *more);
/* Check the Host, the host in the target (data null: none), and the web page
 * that has sent the request. */
struct head_fault access_hosts_check(const struct inbound_request *r,
				     const struct head *h,
				     struct slice target_host);

#endif /* NET_HTTP_INBOUND_PARTS_H */
