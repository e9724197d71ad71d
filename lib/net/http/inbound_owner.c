/* inbound_owner.c - ask the kernel who owns the other end of a TCP connection.
 *
 * See sock_diag(7). The kernel finds a socket by its addresses alone, so what
 * it finds need not be the client's socket:
 *
 * - If the client has closed, it finds a remnant with the uid 0 and no inode.
 * - If the client has reset the connection, its request can still be read. The
 *   kernel then finds a socket that listens at the client's port, or a newer
 *   connection from that port. */

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <string.h>
#include <unistd.h>

#include "net/http/inbound_parts.h"

/* The same in each network namespace. With it the kernel also finds a socket
 * that is bound to that interface. */
#define LOOPBACK_INDEX 1

static void
put_address(const union address *a, uint32_t host[4], uint16_t *port)
{
	if (a->any.sa_family == AF_INET) {
		host[0] = a->v4.sin_addr.s_addr;
		*port = a->v4.sin_port;
	} else {
		memcpy(host, &a->v6.sin6_addr, sizeof a->v6.sin6_addr);
		*port = a->v6.sin6_port;
	}
}

/* Find the socket at `at` that is connected to `to`, or else listens there. The
 * kernel has answered when send() returns. False: see errno. */
static bool
find_socket(int kernel, const union address *at, const union address *to,
	    struct inet_diag_msg *found)
{
	struct {
		struct nlmsghdr head;
		struct inet_diag_req_v2 body;
	} request = {
		.head = {.nlmsg_len = sizeof request,
			 .nlmsg_type = SOCK_DIAG_BY_FAMILY,
			 .nlmsg_flags = NLM_F_REQUEST},
		.body = {.sdiag_family = (uint8_t)at->any.sa_family,
			 .sdiag_protocol = IPPROTO_TCP,
			 .id = {.idiag_if = LOOPBACK_INDEX,
				.idiag_cookie = {INET_DIAG_NOCOOKIE,
						 INET_DIAG_NOCOOKIE}}},
	};
	struct inet_diag_sockid *const id = &request.body.id;
	struct {
		struct nlmsghdr head;
		union {
			struct inet_diag_msg socket;
			struct nlmsgerr failure;
		};
	} reply = {.head.nlmsg_type = NLMSG_NOOP};

	put_address(at, id->idiag_src, &id->idiag_sport);
	put_address(to, id->idiag_dst, &id->idiag_dport);
	/* The attributes that follow in the reply are cut off. */
	if (send(kernel, &request, sizeof request, 0) < 0 ||
	    recv(kernel, &reply, sizeof reply, 0) < 0)
		return false;
	if (reply.head.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
		errno = -reply.failure.error;
		return false;
	}
	*found = reply.socket;
	return found->id.idiag_sport == id->idiag_sport &&
	       found->id.idiag_dport == id->idiag_dport;
}

int
owner_open(const union address *listener)
{
	const struct sockaddr_nl to_kernel = {.nl_family = AF_NETLINK};
	const union address nowhere = {.v6.sin6_family = AF_INET6};
	struct inet_diag_msg found;
	int failure;
	const int kernel =
		socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
		       NETLINK_SOCK_DIAG);

	/* Once it is connected, no process can send to it. A kernel without
	 * tcp_diag finds nothing, so try it on the listener. */
	if (kernel < 0 || (connect(kernel, (const struct sockaddr *)&to_kernel,
				   sizeof to_kernel) == 0 &&
			   find_socket(kernel, listener, &nowhere, &found)))
		return kernel;
	failure = errno;
	close(kernel);
	errno = failure;
	return -1;
}

/* A mapped address counts, as it may be ::ffff:0.0.0.0. */
static bool
is_wildcard(const union address *a)
{
	return a->any.sa_family == AF_INET
		       ? a->v4.sin_addr.s_addr == INADDR_ANY
		       : IN6_IS_ADDR_UNSPECIFIED(&a->v6.sin6_addr) ||
				 IN6_IS_ADDR_V4MAPPED(&a->v6.sin6_addr);
}

uid_t
owner_find(int kernel, const union address *listener, int fd,
	   const union address *from)
{
	union address own = *listener;
	socklen_t len = sizeof own;
	struct inet_diag_msg found;

	if ((is_wildcard(listener) && getsockname(fd, &own.any, &len) < 0) ||
	    !find_socket(kernel, from, &own, &found) || found.idiag_inode == 0)
		return NO_ID;
	/* The last two are those of a client that has closed only its sending
	 * side. */
	if (found.idiag_state != TCP_ESTABLISHED &&
	    found.idiag_state != TCP_FIN_WAIT1 &&
	    found.idiag_state != TCP_FIN_WAIT2)
		return NO_ID;
	/* No newer connection gets that far while this one has the addresses.
	 * So check that it still has them, after the look-up. */
	return getpeername(fd, &own.any, &len) == 0 ? found.idiag_uid : NO_ID;
}
