/* commands.h - the commands of raft-snapshot. */

#ifndef SNAPSHOT_COMMANDS_H
#define SNAPSHOT_COMMANDS_H

#include "shared/cmd.h"

struct snapshot_cmd {
	struct cmd cmd;
	struct rk_restore restore;
	bool verify;
	const char *continues; /* An older file; or null. */
	/* The first member that answers is enough, even if it is cut off. */
	bool stale;
	/* Null: a file named after the snapshot; "-": standard output. */
	const char *output;
};

/* Each is the `run` of a struct cmd_command, and `program` is a struct
 * snapshot_cmd. */
[[nodiscard]] enum rk_code take_command(void *program, char **args,
					struct rk_error *err);
[[nodiscard]] enum rk_code take_list_command(void *program, char **args,
					     struct rk_error *err);
[[nodiscard]] enum rk_code save_command(void *program, char **args,
					struct rk_error *err);
[[nodiscard]] enum rk_code inspect_command(void *program, char **args,
					   struct rk_error *err);
[[nodiscard]] enum rk_code extract_command(void *program, char **args,
					   struct rk_error *err);
[[nodiscard]] enum rk_code restore_command(void *program, char **args,
					   struct rk_error *err);

#endif /* SNAPSHOT_COMMANDS_H */
