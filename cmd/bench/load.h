/* load.h - the connections of a load.
 *
 * Private to the files of the load, and to tests/bench/idle.c. */

#ifndef BENCH_LOAD_H
#define BENCH_LOAD_H

#include <sys/socket.h>

#include "base/http_reply.h"
#include "bench/bench.h"

#define LINK_BUFFER 16384

/* How much of a reply's body is kept: enough for an index, or for the type of a
 * problem. */
#define LINK_BODY_BYTES 256

/* The head of all requests to a member. They differ by a number in the path. */
struct head {
	const char *start; /* Up to the number. */
	size_t digits;     /* Minimum width; 0: there is no number. */
	char *buffer;      /* Space for `start` and a number. */
	char *rest;        /* The text that follows the number. */
	size_t rest_len;
};

struct target {
	rk_id id; /* 0: not known; then no reply leads to another member. */
	struct sockaddr_storage address;
	socklen_t address_len;
	char name[272]; /* HOST:PORT or unix:PATH, for messages. */
	char host[256]; /* What its certificate must name. */
	struct head head;
	struct head probe; /* See LINK_PROBING. */
};

/* The token to send; null: none. */
const char *load_tls_token(const struct load_tls *t);

/* TLS on the connected socket `fd`, which stays the caller's.
 * load_session_free() also accepts null. */
struct session;
struct session *load_session_new(struct load_tls *tls,
				 const struct target *target, int fd);
void load_session_free(struct session *s);

enum handshake {
	HANDSHAKE_DONE,   /* Its last bytes leave with the first request. */
	HANDSHAKE_READS,  /* Call again when the socket is readable. */
	HANDSHAKE_WRITES, /* Call again when the socket is writable. */
	HANDSHAKE_CUT_OFF,
	HANDSHAKE_DENIED, /* See load_tls_denial(). */
};

/* Continue the handshake, which verifies the member's certificate. */
enum handshake load_session_handshake(struct session *s);

/* As sendmsg(2). After EAGAIN, the next call must have the same message. */
ssize_t load_session_send(struct session *s, const struct msghdr *message);

/* As recv(2). */
ssize_t load_session_receive(struct session *s, char *data, size_t size);

/* Whether more was received already; epoll(7) does not report that. */
bool load_session_has_more(const struct session *s);

enum link_state {
	LINK_DOWN, /* Not connected; connects at resume_ns. */
	LINK_CONNECTING,
	LINK_HANDSHAKING,
	/* The member ends a handshake later than the client. A request that is
	 * not measured waits for that. */
	LINK_PROBING,
	LINK_BACKOFF, /* Pauses after an error, until resume_ns. */
	LINK_IDLE,
	LINK_BUSY, /* Waits for an answer. */
};

struct link {
	int fd;                  /* -1: not connected. */
	struct session *session; /* Null: clear text. */
	enum link_state state;
	size_t target;
	/* The next reply may name another member as the leader. */
	bool checks_leader;
	bool wants_out; /* epoll reports when more can be sent. */
	uint64_t resume_ns;
	uint64_t due_ns;   /* When the request was due. */
	uint64_t began_ns; /* When the request was sent. */
	size_t sent;       /* Bytes of the request that were sent. */
	uint64_t number;   /* In its path. */
	struct http_reply reply;
	uint64_t reply_bytes; /* Received so far, with the head. */
	/* If it follows the log: what was read of the present line. */
	size_t line_len;
	rk_index index; /* In the present line, as far as it was read. */
	rk_index seen;  /* The last index that was counted. */
	size_t body_len;
	char body[LINK_BODY_BYTES +
		  1];  /* The start of the reply's, with a NUL. */
	size_t in_len; /* Of an incomplete line, with which `in` begins. */
	char in[LINK_BUFFER];
};

struct load {
	struct load_settings settings;
	struct target targets[LOAD_TARGETS];
	size_t target_count;
	char *body;
	size_t body_len;
	int epoll;
	struct link *links;
	uint64_t started; /* Requests sent so far. */
	uint64_t random;
	uint64_t event_count; /* Reported by epoll so far. */
	size_t busy;
	struct link **idle;
	size_t idle_count;
	struct load_result result;
	struct load *beside; /* Runs whenever this one does; or null. */
};

/* The number in the path of the next request: of a key, or an index. */
uint64_t load_next_number(struct load *l);

/* Write the number into the head; returns where the head begins. */
const char *load_head(const struct head *h, uint64_t number, size_t *len);

/* Wait for events until `until_ns`, and handle them. Returns false if the load
 * has to stop. */
bool load_wait(struct load *l, uint64_t until_ns);

/* Note that the entry was acknowledged. */
void load_follow_ack(struct acks *acks, rk_index index, uint64_t now_ns);

/* Count the entries whose lines end in `piece`. */
void load_follow_read(struct load *l, struct link *k, struct slice piece,
		      uint64_t now_ns);

/* Begin to connect to the link's target. */
void link_connect(struct load *l, struct link *k);

/* Whether the link has begun to connect, and cannot take a request yet. */
bool link_is_opening(const struct link *k);

/* Send a request that was due at `due_ns`; 0: now. */
void link_start(struct load *l, struct link *k, uint64_t due_ns);

/* Handle the events that epoll(7) reported. */
void link_step(struct load *l, struct link *k, uint32_t events);

/* Close the connection. */
void link_close(struct load *l, struct link *k);

/* Count an error of this class, close the connection, and after a pause connect
 * to the next member. */
void link_fail(struct load *l, struct link *k, const char *class);

void load_count_error(struct load *l, const char *class, uint64_t count);

#endif /* BENCH_LOAD_H */
