/* inspect.c - raft-snapshot inspect: describe and verify a saved snapshot. */

#include <inttypes.h>
#include <stdio.h>

#include "snapshot/commands.h"
#include "snapshot/saved.h"

static void
print_info(const struct rk_saved_info *info, bool verified)
{
	printf("id        %s\n", info->snapshot.id);
	printf("cluster   %s\n", info->cluster);
	printf("taken     %s\n", info->snapshot.time);
	printf("machine   %s\n", info->snapshot.machine);
	printf("index     %" PRIu64 "\n", info->snapshot.index);
	printf("term      %" PRIu64 "\n", info->snapshot.term);
	printf("members   %zu voters, %zu learners\n", info->voters,
	       info->learners);
	printf("bytes     %" PRIu64 "\n", info->snapshot.bytes);
	printf("crc32c    %08" PRIx32 "\n", info->crc32c);
	if (verified)
		printf("verified  whole\n");
}

static enum rk_code
check_continues(const struct cmd *c, const struct rk_saved *s, const char *file,
		struct rk_error *err)
{
	struct rk_saved *older;
	enum rk_code rc;
	int fd;

	if (saved_open(c, file, &fd, &older, err))
		return err->code;
	rc = rk_saved_continues(s, older, err);
	saved_close(fd, older);
	return rc;
}

enum rk_code
inspect_command(void *program, char **args, struct rk_error *err)
{
	const struct snapshot_cmd *o = program;
	const struct rk_saved_info *info;
	enum rk_code rc = RK_OK;
	struct rk_saved *s;
	int fd;

	if (saved_open(&o->cmd, args[0], &fd, &s, err))
		return err->code;
	if (o->continues != nullptr)
		rc = check_continues(&o->cmd, s, o->continues, err);
	if (!rc && o->verify)
		rc = rk_saved_read(s, nullptr, nullptr, err);
	info = rk_saved_info(s);
	if (!rc && o->cmd.json)
		fwrite(info->header, 1, info->header_len, stdout);
	else if (!rc)
		print_info(info, o->verify);
	saved_close(fd, s);
	return rc;
}
