/* older.h - the notice about the entries before the first one of the log. */

#ifndef DUMP_OLDER_H
#define DUMP_OLDER_H

#include "raftkit_authors.h"
#include "shared/cmd.h"

/* A read from a cluster or from files. */
struct older {
	const struct cmd *cmd;
	struct rk_client *client; /* One of these two is null. */
	struct rk_reader *reader;
	const struct rk_read *what;
	const struct rk_key_read *keys;
	const char *by;
	rk_index first; /* Where the log began; 0: not asked. */
};

/* Find where the log begins, before a read from its start. A read that follows
 * the log has no end, so it gets the notice now. */
[[nodiscard]] enum rk_code older_begin(struct older *o, struct rk_error *err);

/* The read has got `count` entries, of which `oldest` was the first. Tell the
 * user if forgotten entries might have matched, too. */
void older_tell(const struct older *o, uint64_t count, rk_index oldest);

#endif /* DUMP_OLDER_H */
