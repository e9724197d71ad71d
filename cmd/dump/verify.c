/* verify.c - raft-dump --verify: check a data directory. */

#include "dump/verify.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "shared/cmd_progress.h"

enum rk_code
verify_directory(const struct cmd *c, const char *dir, struct rk_error *err)
{
	struct rk_checked found;
	struct stat st;
	uint64_t half;
	enum rk_code rc;

	if (dir == nullptr)
		cmd_usage(c, "--check needs a data directory");
	if (stat(dir, &st) == 0 && !S_ISDIR(st.st_mode))
		return cmd_error(err, RK_FAILED,
				 "to check a saved snapshot: raft-snapshot "
				 "inspect --verify FILE",
				 "%s: not a data directory", dir);
	cmd_progress_reads(c, "checking", dir, cmd_reads_most(dir, true));
	rc = rk_check_erased(dir, &found, &half, err);
	if (rc)
		return rc;
	if (found.torn_bytes != 0)
		cmd_note(c,
			 "%s: the last %" PRIu64
			 " bytes were only half written, as after a crash",
			 dir, found.torn_bytes);
	if (half != 0)
		cmd_note(
			c,
			"%s: the data of %" PRIu64 " entr%s are erased in the "
			"history, and not yet in the log; the member does that "
			"when it runs",
			dir, half, half == 1 ? "y" : "ies");
	if (c->json)
		printf("{\"cluster\":\"%s\",\"id\":%" PRIu64
		       ",\"first\":%" PRIu64 ",\"last\":%" PRIu64
		       ",\"committed\":%" PRIu64 ",\"term\":%" PRIu64
		       ",\"snapshots\":%" PRIu64 ",\"torn_bytes\":%" PRIu64
		       "}\n",
		       found.cluster, found.node, found.first, found.last,
		       found.committed, found.term, found.snapshots,
		       found.torn_bytes);
	else
		printf("%s: sound: member %" PRIu64 " of %s, index %" PRIu64
		       " to %" PRIu64 ", committed %" PRIu64 ", term %" PRIu64
		       ", %" PRIu64 " snapshot%s\n",
		       dir, found.node, found.cluster, found.first, found.last,
		       found.committed, found.term, found.snapshots,
		       found.snapshots == 1 ? "" : "s");
	return RK_OK;
}
