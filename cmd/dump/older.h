/* older.h - the entries before the first one of the log: those that --keep of
 * raft-node has kept, and a notice about the others. */

#ifndef DUMP_OLDER_H
#define DUMP_OLDER_H

#include "raftkit_authors.h"
#include "shared/cmd.h"

/* A read from a cluster or from files. */
struct older {
	const struct cmd *cmd;
	struct rk_client *client; /* One of these two is NULL. */
	struct rk_reader *reader;
	struct rk_read what;
	const struct rk_key_read *keys;
	const char *by;
	bool (*entry)(void *user, const struct rk_entry *entry);
	void *user;
	rk_index first; /* Where the log began; 0: not asked. */
	bool is_done;   /* The log itself need not be read. */
};

/* Pass the selected entries that have outlived the forgotten part of the log to
 * `o->entry`, in order. Then `o->what` selects the rest. */
RK_CHECKED enum rk_code older_read(struct older *o, struct rk_error *err);

#endif /* DUMP_OLDER_H */
