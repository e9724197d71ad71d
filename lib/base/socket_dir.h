/* socket_dir.h - the directory in which members have sockets for local users.
 */

#ifndef BASE_SOCKET_DIR_H
#define BASE_SOCKET_DIR_H

#define SOCKET_DIR_DEFAULT "/run/raftkit"

/* With "/ID.sock", a path must fit into the 108 bytes of a socket address. */
#define SOCKET_DIR_BYTES 101

#endif /* BASE_SOCKET_DIR_H */
