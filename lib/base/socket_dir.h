/* socket_dir.h - the directory in which members have sockets for local users.
 *
 * Member N listens on N.sock. Beside it, the symbolic link N.member has the
 * text CLUSTER,URL,DATA-DIRECTORY. Programs find the socket by that link. It
 * stays while the member is down, so they do not turn to another cluster. */

#ifndef BASE_SOCKET_DIR_H
#define BASE_SOCKET_DIR_H

#include "base/bytes.h"
#include "base/limits.h"
#include "raftkit.h"

#define SOCKET_DIR_DEFAULT "/run/raftkit"

/* The size of the path in a socket address. */
#define SOCKET_DIR_BYTES 108

/* RAFT_SOCKET_DIR, or the default; "": none. */
const char *socket_dir_default(void);

struct socket_owner {
	rk_id id;
	const char *cluster;
	const char *url; /* Where others reach the member. */
	const char *data_dir;
};

/* Write the path of this member's socket. Fails if others could replace files
 * in `dir`, or if another cluster uses it. */
[[nodiscard]] enum rk_code socket_dir_claim(const char *dir,
					    const struct socket_owner *owner,
					    char path[SOCKET_DIR_BYTES],
					    struct rk_error *err);

/* Let programs find the socket, which the member has opened. */
[[nodiscard]] enum rk_code socket_dir_publish(const char *dir,
					      const struct socket_owner *owner,
					      struct rk_error *err);

/* Remove the link, if it is this member's. */
void socket_dir_withdraw(const char *dir, const struct socket_owner *owner);

/* Find the cluster of the member that others reach at `url`. False: no such
 * member has a socket in `dir`. */
bool socket_dir_cluster_at(const char *dir, const char *url,
			   char cluster[LIMIT_SESSION_ID + 1]);

/* Append the sockets of `cluster`, or of the only cluster if that is null, as a
 * list of endpoints without a NUL. RK_USAGE: there are some, but others could
 * have planted them, or they belong to several clusters. */
[[nodiscard]] enum rk_code socket_dir_find(const char *dir, const char *cluster,
					   struct bytes *endpoints,
					   struct rk_error *err);

/* If another member has replaced the one with the socket `path`, write the new
 * member's socket there. After a restore, it belongs to another cluster. */
void socket_dir_follow(char path[SOCKET_DIR_BYTES]);

#endif /* BASE_SOCKET_DIR_H */
