/* packet.c - messages with descriptors, between a program and its helpers. */

#include "shared/packet.h"

#include <assert.h>
#include <string.h>
#include <sys/socket.h>

union control {
	struct cmsghdr align;
	char bytes[CMSG_SPACE(PACKET_DESCRIPTORS * sizeof(int))];
};

bool
packet_send(int socket, void *data, size_t len, const int *fds, size_t count,
	    int flags)
{
	const socklen_t fds_len = (socklen_t)(count * sizeof *fds);
	struct iovec part = {data, len};
	struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
	union control control = {.bytes = {}};

	assert(count <= PACKET_DESCRIPTORS);
	if (count > 0) {
		control.align = (struct cmsghdr){
			.cmsg_level = SOL_SOCKET,
			.cmsg_type = SCM_RIGHTS,
			.cmsg_len = (socklen_t)CMSG_LEN(fds_len)};
		memcpy(control.bytes + CMSG_LEN(0), fds, fds_len);
		message.msg_control = control.bytes;
		message.msg_controllen = (socklen_t)CMSG_SPACE(fds_len);
	}
	return sendmsg(socket, &message, flags | MSG_NOSIGNAL) >= 0;
}

bool
packet_receive(int socket, void *data, size_t len, int fds[PACKET_DESCRIPTORS])
{
	struct iovec part = {data, len};
	union control control;
	struct msghdr message = {.msg_iov = &part,
				 .msg_iovlen = 1,
				 .msg_control = control.bytes,
				 .msg_controllen = sizeof control.bytes};
	const struct cmsghdr *head;

	for (size_t i = 0; i < PACKET_DESCRIPTORS; i++)
		fds[i] = -1;
	if (recvmsg(socket, &message, MSG_CMSG_CLOEXEC) != (ssize_t)len)
		return false;
	head = CMSG_FIRSTHDR(&message);
	if (head != nullptr && head->cmsg_type == SCM_RIGHTS)
		memcpy(fds, CMSG_DATA(head), head->cmsg_len - CMSG_LEN(0));
	return true;
}
