/* raftkit_config.h - the client settings that all raftkit programs read.
 *
 * They come from the file that RAFT_CONFIG names, or else from the user's
 * ~/.config/raftkit/client.conf, or else from /etc/raftkit/client.conf.
 * RAFT_ENDPOINTS, RAFT_TIMEOUT, RAFT_CLUSTER, RAFT_TLS and RAFT_TOKEN_FILE
 * override the file. Without usable settings, the endpoints are the sockets in
 * /run/raftkit; raft-client.conf(5) has the rules. A set-user-ID or
 * set-group-ID program ignores the environment. */

#ifndef RAFTKIT_CONFIG_H
#define RAFTKIT_CONFIG_H

#include "raftkit.h"
#include "raftkit_tls.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The settings in effect, for rk_client_open() or rk_client_open_tls(). Only
 * the library allocates this structure; later versions may extend it. */
struct rk_client_config {
	struct rk_client_options options;
	struct rk_tls tls; /* If any field is not empty, use TLS. */
	/* For error messages, a sentence that says where the settings came
	 * from; "" if the file has none. */
	const char *sources;
	uint64_t spare[8]; /* Zero. */
};

/* Like rk_client_open_env(), but only read the settings, for a program with
 * options of its own. `endpoints`, `cluster` and the fields of `tls` override
 * the environment unless they are NULL; `tls` may be NULL too. All are copied.
 * Open the client with the fields of `*config`. The caller releases `*config`
 * with rk_client_config_free(). RK_USAGE: the file cannot be read, or a setting
 * is wrong. */
RK_CALL rk_client_config_read(const char *endpoints, const char *cluster,
			      const struct rk_tls *tls,
			      struct rk_client_config **config,
			      struct rk_error *err);
/* Free the settings. Accepts NULL. */
RK_API void rk_client_config_free(struct rk_client_config *config);

/* Whether the file or the environment sets the timeout. */
RK_API bool rk_client_config_has_timeout(const struct rk_client_config *config);
/* Whether any setting in effect is from the file. */
RK_API bool rk_client_config_uses_file(const struct rk_client_config *config);

/* Make calls try until the timeout, even if no endpoint has ever replied and
 * all refuse the connection. Use it for a timeout that the user has set, as
 * rk_client_open_env() does. */
RK_API void rk_client_use_full_timeout(struct rk_client *c);

/* Give this client's appends low priority: they fail with RK_REJECTED while the
 * members' disks are almost full, so that locks and jobs can use the rest. Use
 * it for entries that are safe elsewhere, and can wait.
 * `raft-append --low-priority` does the same. */
RK_API void rk_client_use_low_priority(struct rk_client *c);

/* Make the timeout count only time without progress, so that a slow transfer
 * can finish. rk_client_set_timeout() ends this mode. Renewals of leases are
 * exempt. Use it for the default timeout, as rk_client_open_env() does. */
RK_API void rk_client_use_idle_timeout(struct rk_client *c);

/* Renew the client's certificate if that is due; see raft-cert(1). Other calls
 * do this by themselves, so only a program that can be idle for weeks needs
 * this function. Call it at least once an hour then, or as often as you like:
 * it sends nothing unless a renewal is due, and then blocks for up to 4
 * seconds.
 *
 * A failure is silent. A call tries again after an hour, or after a twentieth
 * of the certificate's remaining lifetime if that is shorter. */
RK_API void rk_client_renew_certificate(struct rk_client *c);

/* Open a client for another thread, with the endpoints, cluster, timeout and
 * credentials of `c`, but without its watched descriptors. This reads no file.
 * The copy may outlive `c`. */
RK_CALL rk_client_copy(struct rk_client *c, struct rk_client **copy,
		       struct rk_error *err);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_CONFIG_H */
