/* settings.h - the settings of a member, after all checks.
 *
 * A new setting is a row in the table of settings.c. Its option, its key in the
 * configuration file and its help come from there. */

#ifndef MEMBER_SETTINGS_SETTINGS_H
#define MEMBER_SETTINGS_SETTINGS_H

#include "base/socket_dir.h"
#include "core/core.h"
#include "member/settings/keep_rules.h"
#include "raftkit.h"

#define SETTING_AUTO 2

struct node_settings {
	/* Its `id` and `seed` are set at the start. */
	struct core_settings core;
	uint64_t snapshot_chunk_bytes;
	uint64_t snapshot_bytes_per_second; /* 0: no limit. */
	uint64_t compression;               /* 0 or 1. */
	uint64_t max_entry_bytes;
	uint64_t max_request_memory;
	uint64_t scrub_ms;     /* 0: never. */
	uint64_t torn_wait_ms; /* See torn.h. */
	uint64_t sign_head_ms; /* 0: never. */
	/* The leader removes a member that is silent for this long; 0:
	 * never. */
	uint64_t remove_dead_ms;
	/* How much of the log to keep; both 0: all. */
	uint64_t keep_bytes;
	uint64_t keep_ms;
	struct keep_rules keep_rules; /* The exceptions for some keys. */
	uint64_t witness;             /* 0 or 1. */
	/* How much a witness keeps of the entries that a data member lacks. */
	uint64_t witness_space;
	bool sync;
	char cluster_name[65];
	/* The URL by which others reach this member; "": where it listens. */
	char advertise[LIMIT_URL_BYTES];
	/* More names by which clients may call it, separated by commas. */
	char allow_host[512];
	/* A directory of certificates, and paths in place of its files; "": not
	 * given. */
	char tls[512];
	char tls_authority[512];
	char tls_cert[512];
	char tls_key[512];
	uint64_t authors;                  /* 0, 1 or SETTING_AUTO. */
	uint64_t require_tls;              /* 0 or 1. */
	char socket_dir[SOCKET_DIR_BYTES]; /* A path, "auto", or "no". */
	uint64_t local_users;              /* An enum who_scope. */
};

/* Whether `name = text` would replace a value that was set. That is `given`. */
bool settings_is_given(const struct rk_settings *s, const char *name,
		       const char *text, struct rk_setting *given);

/* The file that was loaded last; "": none. The path is copied. */
const char *settings_path(const struct rk_settings *s);
void settings_set_path(struct rk_settings *s, const char *path);

/* A copy, for rk_settings_free(). */
struct rk_settings *settings_copy(const struct rk_settings *s);

/* Read every setting of `s`. RK_USAGE if one contradicts another. */
[[nodiscard]] enum rk_code settings_read_all(const struct rk_settings *s,
					     struct node_settings *n,
					     struct rk_error *err);

#endif /* MEMBER_SETTINGS_SETTINGS_H */
