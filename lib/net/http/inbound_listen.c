/* inbound_listen.c - the listening sockets, TCP and unix. */

#include <assert.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/poller.h"
#include "net/http/inbound_parts.h"
#include "net/wire/codec_members.h"

/* How long to wait if a client cannot be accepted. */
#define AGAIN_MS 10

/* The most clients to accept from one socket in a run. */
#define ACCEPTS_MAX 64

/* The mode of a socket file, before the umask: others never get access. */
#define SOCKET_MODE 0770

/* The socket for local users checks who has connected. */
#define USERS_MODE 0666

/* Only numeric addresses: no name server is needed to listen. */
static enum rk_code
find_address(const char *host, uint16_t port, struct addrinfo **found,
	     struct rk_error *err)
{
	const struct addrinfo hints = {
		.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV | AI_PASSIVE,
		.ai_socktype = SOCK_STREAM,
	};
	char bare[64];
	char service[8];
	size_t len = strlen(host);

	if (strcmp(host, "localhost") == 0)
		host = "127.0.0.1";
	if (host[0] == '[' && host[len - 1] == ']' && len < sizeof bare) {
		memcpy(bare, host + 1, len - 2);
		bare[len - 2] = '\0';
		host = bare;
	}
	snprintf(service, sizeof service, "%u", (unsigned)port);
	if (getaddrinfo(host, service, &hints, found) != 0)
		return error_set(err, RK_USAGE,
				 "listen on %s: not a numeric address", host);
	return RK_OK;
}

static enum rk_code
listen_at_port(const char *host, uint16_t port,
	       struct inbound_listener *listener, uint16_t *bound_port,
	       struct rk_error *err)
{
	const int on = 1;
	union address *const bound = &listener->at;
	socklen_t len = sizeof *bound;
	struct addrinfo *found;
	enum rk_code rc = RK_OK;
	int s;

	if (find_address(host, port, &found, err))
		return err->code;
	s = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
		   0);
	/* The connections inherit TCP_NODELAY. Without it, a reply would wait
	 * until the previous one is acknowledged. */
	if (s < 0 ||
	    setsockopt(s, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) < 0 ||
	    setsockopt(s, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) < 0 ||
	    bind(s, found->ai_addr, found->ai_addrlen) < 0 ||
	    listen(s, SOMAXCONN) < 0 || getsockname(s, &bound->any, &len) < 0)
		rc = error_set(err, RK_FAILED, "listen on %s:%u: %s", host,
			       (unsigned)port, strerror(errno));
	freeaddrinfo(found);
	if (rc) {
		if (s >= 0)
			close(s);
		return rc;
	}
	listener->fd = s;
	*bound_port =
		ntohs(bound->any.sa_family == AF_INET6 ? bound->v6.sin6_port
						       : bound->v4.sin_port);
	return RK_OK;
}

/* A killed member leaves its socket file behind. Remove it, but neither that of
 * a running member nor a file of another kind. */
static bool
remove_stale(const struct sockaddr_un *address)
{
	struct stat st;
	bool is_stale;
	int fd;

	if (lstat(address->sun_path, &st) < 0)
		return errno == ENOENT;
	if (!S_ISSOCK(st.st_mode)) {
		errno = EEXIST;
		return false;
	}
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return false;
	is_stale = connect(fd, (const struct sockaddr *)address,
			   sizeof *address) < 0 &&
		   errno == ECONNREFUSED;
	close(fd);
	errno = EADDRINUSE;
	return is_stale && unlink(address->sun_path) == 0;
}

static enum rk_code
listen_at_path(const char *path, struct inbound_listener *listener,
	       struct rk_error *err)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	struct stat st;
	bool ok;
	int s;

	if (strlen(path) >= sizeof address.sun_path)
		return error_set(err, RK_USAGE,
				 "listen on unix:%s: longer than %zu bytes",
				 path, sizeof address.sun_path - 1);
	memcpy(address.sun_path, path, strlen(path) + 1);
	s = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	/* Linux gives the file the mode of the socket. Changing the umask
	 * instead would affect all threads. */
	ok = s >= 0 && fchmod(s, SOCKET_MODE) == 0 && remove_stale(&address) &&
	     bind(s, (const struct sockaddr *)&address, sizeof address) == 0 &&
	     listen(s, SOMAXCONN) == 0 && lstat(path, &st) == 0;
	if (!ok)
		error_set(err, RK_FAILED, "listen on unix:%s: %s", path,
			  strerror(errno));
	if (!ok && s >= 0)
		close(s);
	if (!ok)
		return err->code;
	listener->fd = s;
	listener->device = st.st_dev;
	listener->inode = st.st_ino;
	memcpy(listener->path, path, strlen(path) + 1);
	return RK_OK;
}

enum rk_code
inbound_open_door(struct inbound *in, const char *host, uint16_t port,
		  uint16_t *bound, struct rk_error *err)
{
	struct inbound_listener *listener = &in->listeners[in->listener_count];
	size_t prefix = strlen(URL_OF_PATH);
	bool is_path = strncmp(host, URL_OF_PATH, prefix) == 0;
	enum rk_code rc;

	if (in->listener_count == INBOUND_LISTENERS)
		return error_set(err, RK_USAGE, "more than %d addresses",
				 INBOUND_LISTENERS);
	rc = is_path ? listen_at_path(host + prefix, listener, err)
		     : listen_at_port(host, port, listener, bound, err);
	if (rc)
		return rc;
	/* From here on listen_close() closes it. */
	if (!poller_add(in->pool.poller, listener->fd, POLLER_IN | POLLER_EDGE,
			in->listener_count++))
		return error_set(err, RK_FAILED, "listen on %s: %s", host,
				 strerror(errno));
	return RK_OK;
}

enum rk_code
inbound_open_users(struct inbound *in, const char *path, struct rk_error *err)
{
	char url[LIMIT_URL_BYTES];
	enum rk_code rc;
	size_t at = in->listener_count;

	assert(in->trust != nullptr);
	snprintf(url, sizeof url, URL_OF_PATH "%s", path);
	rc = inbound_open_door(in, url, 0, nullptr, err);
	if (in->listener_count == at)
		return rc;
	in->for_users = &in->listeners[at];
	if (in->users == nullptr)
		in->users = users_new(in->settings.local_users);
	users_trace_unmapped(in->users, in->settings.trace);
	if (!rc && chmod(path, USERS_MODE) < 0)
		return error_set(err, RK_FAILED, "listen on %s: %s", url,
				 strerror(errno));
	return rc;
}

bool
inbound_is_from_this_host(const struct inbound_request *r)
{
	union address own = {}, from = {};
	socklen_t own_len = sizeof own, from_len = sizeof from;

	if (inbound_is_gone(r) ||
	    getsockname(r->link->conn.fd, &own.any, &own_len) < 0 ||
	    getpeername(r->link->conn.fd, &from.any, &from_len) < 0)
		return false;
	if (r->link->is_loopback || own.any.sa_family == AF_UNIX)
		return true;
	/* The kernel connects to an address of its own from that address. */
	return own.any.sa_family == AF_INET
		       ? own.v4.sin_addr.s_addr == from.v4.sin_addr.s_addr
		       : IN6_ARE_ADDR_EQUAL(&own.v6.sin6_addr,
					    &from.v6.sin6_addr);
}

/* Links are grouped by a hash of the client's address without its port. */
static void
open_link(struct inbound *in, const struct inbound_listener *listener, int fd,
	  const union address *from)
{
	const struct in6_addr *v6 = &from->v6.sin6_addr;
	const struct in_addr *v4 = &from->v4.sin_addr;
	uint64_t address = 0;
	bool is_loopback = false;
	uid_t owner = NO_ID;

	if (from->any.sa_family == AF_UNIX) {
		link_open(in, fd, 0,
			  listener == in->for_users ? ORIGIN_USER : ORIGIN_PATH,
			  NO_ID);
		return;
	}
	if (from->any.sa_family == AF_INET) {
		address = hash_bytes(v4, sizeof *v4);
		is_loopback = ntohl(v4->s_addr) >> 24 == 127;
	} else if (from->any.sa_family == AF_INET6) {
		address = hash_bytes(v6, sizeof *v6);
		is_loopback =
			IN6_IS_ADDR_LOOPBACK(v6) ||
			(IN6_IS_ADDR_V4MAPPED(v6) && v6->s6_addr[12] == 127);
	}
	/* Without certificates, such a server listens only on loopback. But a
	 * client may come from any address of this machine. */
	if (in->settings.clear_text == CLEAR_TEXT_LOOPBACK &&
	    (is_loopback || in->trust == nullptr)) {
		is_loopback = true;
		owner = owner_find(in->kernel, &listener->at, fd, from);
	}
	link_open(in, fd, address,
		  is_loopback ? ORIGIN_LOOPBACK : ORIGIN_NETWORK, owner);
}

/* For a listening socket, Linux reports the length of its backlog in
 * tcpi_unacked. For a unix socket, only whether it is empty is known. */
static size_t
count_waiting(const struct inbound_listener *listener)
{
	struct pollfd p = {.fd = listener->fd, .events = POLLIN};
	struct tcp_info info = {};
	socklen_t len = sizeof info;

	if (getsockopt(listener->fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
	    info.tcpi_unacked > 0)
		return info.tcpi_unacked;
	return poll(&p, 1, 0) != 0;
}

/* If a client waits to be accepted, close another connection for it. False if
 * none can be closed yet. */
static bool
evict_for_client(struct inbound *in, struct inbound_listener *listener,
		 const char *why)
{
	const size_t waiting = count_waiting(listener);
	struct link *victim;

	listener->is_pending = waiting > 0;
	if (!listener->is_pending)
		return true;
	victim = evict_victim(in, waiting);
	if (victim == nullptr) {
		inbound_warn(in, "connections have to wait", why);
		return false;
	}
	if (victim->rank.list != &in->ranks[RANK_LEAVING]) {
		in->counts.reaped++;
		inbound_warn(in, "connection closed for a new one", why);
	}
	link_close(victim);
	return true;
}

/* Try to accept the next client. False if it has to wait. */
static bool
accept_next(struct inbound *in, struct inbound_listener *listener)
{
	union address from = {.any.sa_family = AF_UNSPEC};
	socklen_t len = sizeof from;
	int fd;

	if (in->counts.open >= in->settings.max_connections)
		return evict_for_client(in, listener,
					"all connection slots are in use");
	fd = accept4(listener->fd, &from.any, &len,
		     SOCK_CLOEXEC | SOCK_NONBLOCK);
	if (fd < 0 && (errno == EMFILE || errno == ENFILE)) {
		in->counts.starved_ms = clock_now_ms();
		return evict_for_client(in, listener, "no descriptors left");
	}
	if (fd >= 0)
		open_link(in, listener, fd, &from);
	else if (errno == EAGAIN)
		listener->is_pending = false;
	else if (errno != ECONNABORTED)
		return false;
	return true;
}

void
listen_run(struct inbound *in)
{
	struct inbound_listener *listener;
	bool has_slot;
	int count;

	in->accept_ms = NEVER;
	in->is_full = false;
	for (listener = in->listeners;
	     listener < in->listeners + in->listener_count; listener++) {
		has_slot = true;
		for (count = 0;
		     count < ACCEPTS_MAX && has_slot && listener->is_pending;
		     count++)
			has_slot = accept_next(in, listener);
		in->is_full |= !has_slot;
		if (has_slot && listener->is_pending)
			in->accept_ms = 0;
	}
	if (in->is_full && in->accept_ms != 0)
		in->accept_ms = clock_now_ms() + AGAIN_MS;
}

/* Whether the file is still the one that this listener has created. */
static bool
is_own(const struct inbound_listener *listener)
{
	struct stat st;

	return listener->path[0] != '\0' && lstat(listener->path, &st) == 0 &&
	       st.st_dev == listener->device && st.st_ino == listener->inode;
}

/* Closing is not enough while a child of fork() has a copy of `fd`. After
 * shutdown(), Linux refuses clients, and lets another socket listen on the
 * port. It also resets the TCP clients in the backlog; those of a unix socket
 * would keep waiting. */
static void
stop_listening(int fd)
{
	int client;

	shutdown(fd, SHUT_RDWR);
	while ((client = accept4(fd, nullptr, nullptr, SOCK_CLOEXEC)) >= 0)
		close(client);
	close(fd);
}

void
listen_close(struct inbound *in)
{
	size_t i;

	for (i = 0; i < in->listener_count; i++) {
		if (is_own(&in->listeners[i]))
			unlink(in->listeners[i].path);
		stop_listening(in->listeners[i].fd);
	}
	in->listener_count = 0;
}
