/* inbound_door.c - the sockets that listen, at addresses or at paths. */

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
#include "http/inbound_parts.h"
#include "wire/codec_members.h"

/* How long to wait if a client cannot be accepted. */
#define AGAIN_MS 10

/* The most clients to accept at one door in a run. */
#define ACCEPTS_MOST 64

/* Bits of a new file's mode that others do not get, whatever the umask is. */
#define OTHERS 0007

/* Only addresses in numbers: no name server is needed to listen. */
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

static uint16_t
port_of(const struct sockaddr_storage *address)
{
	struct sockaddr_in in;
	struct sockaddr_in6 in6;

	if (address->ss_family == AF_INET6) {
		memcpy(&in6, address, sizeof in6);
		return ntohs(in6.sin6_port);
	}
	memcpy(&in, address, sizeof in);
	return ntohs(in.sin_port);
}

static enum rk_code
listen_at_port(const char *host, uint16_t port, int *fd, uint16_t *bound_port,
	       struct rk_error *err)
{
	const int on = 1;
	struct sockaddr_storage bound;
	socklen_t len = sizeof bound;
	struct addrinfo *found;
	enum rk_code rc = RK_OK;
	int s;

	if (find_address(host, port, &found, err))
		return err->code;
	s = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
		   0);
	if (s < 0 ||
	    setsockopt(s, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) < 0 ||
	    bind(s, found->ai_addr, found->ai_addrlen) < 0 ||
	    listen(s, SOMAXCONN) < 0 ||
	    getsockname(s, (struct sockaddr *)&bound, &len) < 0)
		rc = error_set(err, RK_FAILED, "listen on %s:%u: %s", host,
			       (unsigned)port, strerror(errno));
	freeaddrinfo(found);
	if (rc) {
		if (s >= 0)
			close(s);
		return rc;
	}
	*fd = s;
	*bound_port = port_of(&bound);
	return RK_OK;
}

/* A member that was killed leaves its file. Remove it, but not that of one that
 * runs, or a file of another kind. */
static bool
remove_left(const struct sockaddr_un *address)
{
	struct stat st;
	bool is_left;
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
	is_left = connect(fd, (const struct sockaddr *)address,
			  sizeof *address) < 0 &&
		  errno == ECONNREFUSED;
	close(fd);
	errno = EADDRINUSE;
	return is_left && unlink(address->sun_path) == 0;
}

static enum rk_code
listen_at_path(const char *path, struct inbound_door *door,
	       struct rk_error *err)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	struct stat st;
	mode_t old;
	bool ok;
	int s;

	if (strlen(path) >= sizeof address.sun_path)
		return error_set(err, RK_USAGE,
				 "listen on unix:%s: longer than %zu bytes",
				 path, sizeof address.sun_path - 1);
	memcpy(address.sun_path, path, strlen(path) + 1);
	s = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	old = umask(OTHERS);
	umask(old | OTHERS);
	ok = s >= 0 && remove_left(&address) &&
	     bind(s, (const struct sockaddr *)&address, sizeof address) == 0 &&
	     listen(s, SOMAXCONN) == 0 && lstat(path, &st) == 0;
	if (!ok)
		error_set(err, RK_FAILED, "listen on unix:%s: %s", path,
			  strerror(errno));
	umask(old);
	if (!ok && s >= 0)
		close(s);
	if (!ok)
		return err->code;
	door->fd = s;
	door->device = st.st_dev;
	door->inode = st.st_ino;
	memcpy(door->path, path, strlen(path) + 1);
	return RK_OK;
}

enum rk_code
inbound_open_door(struct inbound *in, const char *host, uint16_t port,
		  uint16_t *bound, struct rk_error *err)
{
	struct inbound_door *door = &in->doors[in->door_count];
	size_t prefix = strlen(URL_OF_PATH);
	bool is_path = strncmp(host, URL_OF_PATH, prefix) == 0;
	enum rk_code rc;

	if (in->door_count == INBOUND_DOORS)
		return error_set(err, RK_USAGE, "more than %d addresses",
				 INBOUND_DOORS);
	rc = is_path ? listen_at_path(host + prefix, door, err)
		     : listen_at_port(host, port, &door->fd, bound, err);
	if (rc != RK_OK)
		return rc;
	/* From here on doors_close() closes it. */
	if (!poller_add(in->pool.poller, door->fd, POLLER_IN | POLLER_EDGE,
			in->door_count++))
		return error_set(err, RK_FAILED, "listen on %s: %s", host,
				 strerror(errno));
	return RK_OK;
}

static bool
is_near(const struct sockaddr_storage *from)
{
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;

	memcpy(&v4, from, sizeof v4);
	memcpy(&v6, from, sizeof v6);
	return from->ss_family == AF_INET
		       ? ntohl(v4.sin_addr.s_addr) >> 24 == 127
		       : from->ss_family == AF_INET6 &&
				 (IN6_IS_ADDR_LOOPBACK(&v6.sin6_addr) ||
				  (IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr) &&
				   v6.sin6_addr.s6_addr[12] == 127));
}

/* A hash of the address without its port. */
static uint64_t
hash_address(const struct sockaddr_storage *from)
{
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;

	memcpy(&v4, from, sizeof v4);
	memcpy(&v6, from, sizeof v6);
	if (from->ss_family == AF_INET6)
		return hash_bytes(&v6.sin6_addr, sizeof v6.sin6_addr);
	return from->ss_family == AF_INET
		       ? hash_bytes(&v4.sin_addr, sizeof v4.sin_addr)
		       : 0;
}

/* For a socket that listens, Linux reports the length of its queue in
 * tcpi_unacked. Of a unix socket it tells only whether the queue is empty. */
static size_t
count_waiting(const struct inbound_door *door)
{
	struct pollfd p = {.fd = door->fd, .events = POLLIN};
	struct tcp_info info = {.tcpi_unacked = 0};
	socklen_t len = sizeof info;

	if (getsockopt(door->fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
	    info.tcpi_unacked > 0)
		return info.tcpi_unacked;
	return poll(&p, 1, 0) != 0;
}

/* If a client waits at the door, close another connection for it. False if none
 * can be closed yet. */
static bool
make_room(struct inbound *in, struct inbound_door *door, const char *why)
{
	const size_t waiting = count_waiting(door);
	struct link *victim;

	door->is_pending = waiting > 0;
	if (!door->is_pending)
		return true;
	victim = room_victim(in, waiting);
	if (victim == NULL) {
		inbound_warn(in, "connections have to wait", why);
		return false;
	}
	if (victim->place.list != &in->ranks[RANK_LEAVING]) {
		in->counts.reaped++;
		inbound_warn(in, "connection closed for a new one", why);
	}
	link_close(victim);
	return true;
}

/* Try to accept the next client of a door. False if it has to wait. */
static bool
accept_next(struct inbound *in, struct inbound_door *door)
{
	struct sockaddr_storage from = {.ss_family = AF_UNSPEC};
	socklen_t len = sizeof from;
	int fd;

	if (in->counts.open >= in->settings.max_connections)
		return make_room(in, door, "all places are taken");
	fd = accept4(door->fd, (struct sockaddr *)&from, &len,
		     SOCK_CLOEXEC | SOCK_NONBLOCK);
	if (fd >= 0)
		link_open(in, fd, hash_address(&from), is_near(&from),
			  door->path[0] != '\0');
	else if (errno == EMFILE || errno == ENFILE)
		return make_room(in, door, "no descriptors left");
	else if (errno == EAGAIN)
		door->is_pending = false;
	else if (errno != ECONNABORTED)
		return false;
	return true;
}

void
doors_run(struct inbound *in)
{
	struct inbound_door *door;
	bool has_room;
	int count;

	in->doors_ms = NEVER;
	in->is_crowded = false;
	for (door = in->doors; door < in->doors + in->door_count; door++) {
		has_room = true;
		for (count = 0;
		     count < ACCEPTS_MOST && has_room && door->is_pending;
		     count++)
			has_room = accept_next(in, door);
		in->is_crowded |= !has_room;
		if (has_room && door->is_pending)
			in->doors_ms = 0;
	}
	if (in->is_crowded && in->doors_ms != 0)
		in->doors_ms = clock_now_ms() + AGAIN_MS;
}

/* Whether the file is still the one that this door has made. */
static bool
is_own(const struct inbound_door *door)
{
	struct stat st;

	return door->path[0] != '\0' && lstat(door->path, &st) == 0 &&
	       st.st_dev == door->device && st.st_ino == door->inode;
}

void
doors_close(struct inbound *in)
{
	size_t i;

	for (i = 0; i < in->door_count; i++) {
		if (is_own(&in->doors[i]))
			unlink(in->doors[i].path);
		close(in->doors[i].fd);
	}
	in->door_count = 0;
}
