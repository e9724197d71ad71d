/* delay.c - forward TCP connections, each byte so much later.
 *
 *	bench-delay [-c] MILLISECONDS PORT TARGET [PORT TARGET]...
 *
 * On 127.0.0.1. What two machines far from one another have between them, for
 * measurements: latency, and as much bandwidth as there is.
 *
 * The kernel completes connect() at once. With -c, a client's first bytes are
 * a round trip later instead. That is what TCP's handshake costs a client that
 * sends as soon as it is connected, as with TLS. */

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define EVENTS 64
#define PIECE  65536

/* Bytes that came at once; len 0: the end. */
struct piece {
	struct piece *next;
	uint64_t due_ns;
	size_t sent;
	size_t len;
	char data[];
};

/* One direction of a connection. */
struct way {
	int from;
	int to;
	struct piece *first;
	struct piece **last;
	struct way *next;  /* Of all. */
	uint64_t extra_ns; /* More delay, for the next piece only. */
	bool closed;       /* Nothing more can be written. */
};

/* A listening socket, and where its connections lead. */
struct door {
	int fd;
	uint16_t target;
};

struct proxy {
	int epoll;
	uint64_t delay_ns;
	uint64_t connect_ns;
	struct way *ways;
	struct door doors[16];
	size_t door_count;
};

[[noreturn]] static void
die(const char *what)
{
	fprintf(stderr, "bench-delay: %s: %s\n", what, strerror(errno));
	exit(1);
}

static uint64_t
now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static void
watch(struct proxy *p, int fd, void *who)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.ptr = who};

	if (epoll_ctl(p->epoll, EPOLL_CTL_ADD, fd, &ev) < 0)
		die("epoll_ctl");
}

static int
stream_socket(void)
{
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;

	if (fd < 0)
		die("socket");
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
	return fd;
}

static struct sockaddr_in
address(uint16_t port)
{
	return (struct sockaddr_in){.sin_family = AF_INET,
				    .sin_port = htons(port),
				    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static void
add_way(struct proxy *p, int from, int to, uint64_t extra_ns)
{
	struct way *w = calloc(1, sizeof *w);

	if (w == nullptr)
		die("memory");
	w->from = from;
	w->to = to;
	w->extra_ns = extra_ns;
	w->last = &w->first;
	w->next = p->ways;
	p->ways = w;
	watch(p, from, w);
}

static void
take(struct proxy *p, const struct door *d)
{
	struct sockaddr_in at = address(d->target);
	int near = accept4(d->fd, nullptr, nullptr, SOCK_CLOEXEC);
	int far = stream_socket(), on = 1;

	if (near < 0)
		die("accept");
	if (connect(far, (const struct sockaddr *)&at, sizeof at) < 0) {
		close(near); /* As if nobody listened here, either. */
		close(far);
		return;
	}
	setsockopt(near, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	add_way(p, near, far, p->connect_ns);
	add_way(p, far, near, 0);
}

static void
hear(struct proxy *p, struct way *w)
{
	struct piece *piece = malloc(sizeof *piece + PIECE);
	ssize_t n;

	if (piece == nullptr)
		die("memory");
	n = recv(w->from, piece->data, PIECE, MSG_DONTWAIT);
	if (n < 0 && errno == EAGAIN) {
		free(piece);
		return;
	}
	*piece = (struct piece){.due_ns = now_ns() + p->delay_ns + w->extra_ns,
				.len = n > 0 ? (size_t)n : 0};
	w->extra_ns = 0;
	*w->last = piece;
	w->last = &piece->next;
	if (n <= 0)
		epoll_ctl(p->epoll, EPOLL_CTL_DEL, w->from, nullptr);
}

/* Send a piece on; false while the other side takes no more. */
static bool
say(struct way *w, struct piece *piece)
{
	ssize_t n;

	if (piece->len == 0)
		shutdown(w->to, SHUT_WR);
	while (piece->sent < piece->len && !w->closed) {
		n = send(w->to, piece->data + piece->sent,
			 piece->len - piece->sent, MSG_DONTWAIT | MSG_NOSIGNAL);
		if (n < 0 && errno == EAGAIN)
			return false;
		w->closed = n < 0;
		piece->sent += n > 0 ? (size_t)n : 0;
	}
	return true;
}

/* Send what is due; the time until there is more, at most a second. */
static uint64_t
say_due(struct proxy *p)
{
	uint64_t now = now_ns(), wait = 1000000000;
	struct piece *piece;
	struct way *w;

	for (w = p->ways; w != nullptr; w = w->next) {
		while ((piece = w->first) != nullptr && piece->due_ns <= now &&
		       say(w, piece)) {
			w->first = piece->next;
			if (w->first == nullptr)
				w->last = &w->first;
			free(piece);
		}
		if (w->first == nullptr)
			continue;
		if (w->first->due_ns <= now)
			wait = wait < 1000000 ? wait : 1000000;
		else if (w->first->due_ns - now < wait)
			wait = w->first->due_ns - now;
	}
	return wait;
}

static void
add_door(struct proxy *p, const char *port, const char *target)
{
	struct door *d = &p->doors[p->door_count++];
	struct sockaddr_in at = address((uint16_t)strtoul(port, nullptr, 10));

	d->fd = stream_socket();
	d->target = (uint16_t)strtoul(target, nullptr, 10);
	if (bind(d->fd, (const struct sockaddr *)&at, sizeof at) < 0 ||
	    listen(d->fd, SOMAXCONN) < 0)
		die(port);
	watch(p, d->fd, d);
}

int
main(int argc, char **argv)
{
	struct proxy p = {.epoll = epoll_create1(EPOLL_CLOEXEC)};
	bool slow_connect = argc > 1 && strcmp(argv[1], "-c") == 0;
	struct epoll_event events[EVENTS];
	struct timespec wait;
	uint64_t wait_ns;
	int count, i;

	if (slow_connect) {
		argc--;
		argv++;
	}
	if (argc < 4 || argc % 2 != 0 || argc > 34) {
		fprintf(stderr, "usage: bench-delay [-c] MILLISECONDS "
				"PORT TARGET [PORT TARGET]...\n");
		return 2;
	}
	p.delay_ns = strtoull(argv[1], nullptr, 10) * 1000000;
	p.connect_ns = slow_connect ? 2 * p.delay_ns : 0;
	for (i = 2; i < argc; i += 2)
		add_door(&p, argv[i], argv[i + 1]);
	for (;;) {
		wait_ns = say_due(&p);
		wait = (struct timespec){(time_t)(wait_ns / 1000000000),
					 (long)(wait_ns % 1000000000)};
		count = epoll_pwait2(p.epoll, events, EVENTS, &wait, nullptr);
		for (i = 0; i < count; i++) {
			struct door *d = events[i].data.ptr;

			if (d >= p.doors && d < p.doors + p.door_count)
				take(&p, d);
			else
				hear(&p, events[i].data.ptr);
		}
	}
}
