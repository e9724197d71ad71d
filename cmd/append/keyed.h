/* keyed.h - what raft-append writes besides data: keys, leases and
 * conditions. */

#ifndef APPEND_KEYED_H
#define APPEND_KEYED_H

#include "raftkit_keys.h"
#include "shared/cmd.h"

/* Codes of --if and --ttl. */
enum { CMD_KEYED_IF = 0x2100, CMD_KEYED_TTL };

struct cmd_keyed {
	struct rk_keyed keyed;
	char *only_if;     /* The conditions; keyed.only_if points to them. */
	bool is_about_one; /* --if=INDEX: only a single entry makes sense. */
	bool is_fenced;    /* RAFT_IF has conditions. */
};

/* Take the option -k, -K, --if or --ttl. */
void cmd_keyed_option(const struct cmd *c, struct cmd_keyed *k, int option);

/* Add the conditions in RAFT_IF, and end the program if the options do not fit
 * together. `args` are the entries; if there are none, they are read. */
void cmd_keyed_check(const struct cmd *c, struct cmd_keyed *k, char **args);

/* The error for a second entry with --if=INDEX; returns its code. */
enum rk_code cmd_keyed_refuse(struct rk_error *err);

/* Add to the error what RAFT_IF has to do with it. `there` is as of
 * rk_client_append_keyed(). */
void cmd_keyed_explain(const struct cmd_keyed *k, rk_index there,
		       struct rk_error *err);

#endif /* APPEND_KEYED_H */
