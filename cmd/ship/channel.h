/* channel.h - the one client and the buffers that all logs of a process share.
 */

#ifndef SHIP_CHANNEL_H
#define SHIP_CHANNEL_H

#include "shared/conditions.h"
#include "ship/logfile.h"

#define CHANNEL_ENTRY_BYTES   (1U << 20) /* A longer line is split. */
#define CHANNEL_REQUEST_LINES 8192

/* An inherited session must cover the last request of 0.5.0 with one batch. */
#define CHANNEL_BUFFER_BYTES (FILE_WINDOW + 4 * CHANNEL_ENTRY_BYTES)

struct channel {
	struct cmd *cmd;
	struct conditions fence;
	bool has_lost_lock; /* That of RAFT_IF: nothing more can be appended. */
	/* Used only by a follower; `signals.cmd` is null until it catches them.
	 */
	struct cmd_signals signals;
	/* If not null, this is called while a request waits, whenever
	 * `timer_fd` is readable. It must not use the channel. */
	enum rk_watch (*on_timer)(void *user);
	void *timer_user;
	int timer_fd;
	char *buffer;
	struct rk_data *lines;

	struct rk_client *client; /* Null until it is needed. */
	bool is_denied;           /* Its last request was; so open a new one. */
	bool is_cluster_given;    /* By the option or the variable. */
	const char *usual_cluster; /* For a log without one; null: any. */
};

/* Exits if RAFT_IF is invalid. */
void channel_init(struct channel *ch, struct cmd *c);
void channel_close(struct channel *ch);

/* Make `client` one for the cluster with this id, or "" if the log has none
 * yet. Exits if the client's settings are wrong.
 *
 * The id is the first of: the option or the variable, `cluster`, that of the
 * lock in RAFT_IF, and that of client.conf. */
void channel_connect(struct channel *ch, const char *cluster);

#endif /* SHIP_CHANNEL_H */
