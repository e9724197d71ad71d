/* packet.h - messages with descriptors, between a program and its helpers.
 *
 * The socket is of the type SOCK_SEQPACKET. */

#ifndef SHARED_PACKET_H
#define SHARED_PACKET_H

#include <stddef.h>

/* The most descriptors in a message. */
#define PACKET_DESCRIPTORS 4

/* Send `len` bytes and `count` descriptors, with the `flags` of send(2). This
 * raises no SIGPIPE. False: see errno. */
bool packet_send(int socket, void *data, size_t len, const int *fds,
		 size_t count, int flags);

/* Receive a message of exactly `len` bytes. `fds` gets its descriptors, which
 * are closed on exec, and then -1. False: the other end is closed. */
bool packet_receive(int socket, void *data, size_t len,
		    int fds[PACKET_DESCRIPTORS]);

#endif /* SHARED_PACKET_H */
