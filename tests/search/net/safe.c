/* safe.c - histories whose members and clients speak TLS. */

#include "safe.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "history.h"
#include "raftkit_tls.h"

#define VARIABLE "RAFT_TLS"

static bool
member_open(const char *dir, rk_id id, char address[32], struct rk_error *err)
{
	const char *const hosts[] = {address, nullptr};

	*strchr(address, ':') = '\0';
	return (id == 1 ? rk_cert_new(dir, hosts, 0, err)
			: rk_cert_member(dir, id, hosts, 0, err)) == RK_OK;
}

bool
safe_open(const char *dir, rk_id count, void (*address)(rk_id id, char to[32]))
{
	static const char *const keys[KEYS_LIMITED + 1] = {"key/1", "key/2"};
	struct rk_error err;
	char path[192];
	char host[32];
	rk_id id;

	snprintf(path, sizeof path, "%s/tls", dir);
	for (id = 1; id <= count; id++) {
		address(id, host);
		if (!member_open(path, id, host, &err))
			break;
	}
	if (id <= count || rk_cert_client_keys(path, "limited", RK_SCOPE_APPEND,
					       keys, 0, &err)) {
		fprintf(stderr, "net-run: %s\n", err.text);
		return false;
	}
	return setenv(VARIABLE, path, 1) == 0;
}

bool
safe_is_on(void)
{
	return getenv(VARIABLE) != nullptr;
}

bool
safe_dir(rk_id id, char *path, size_t size)
{
	const char *dir = getenv(VARIABLE);

	if (dir == nullptr)
		return false;
	snprintf(path, size, id == 1 ? "%s" : "%s/member-%" PRIu64, dir, id);
	return true;
}

enum rk_code
safe_client(const struct rk_client_options *options, struct rk_client **client,
	    struct rk_error *err)
{
	const struct rk_tls tls = {.dir = getenv(VARIABLE)};

	return tls.dir != nullptr
		       ? rk_client_open_tls(options, &tls, client, err)
		       : rk_client_open(options, client, err);
}

enum rk_code
safe_limited_client(const struct rk_client_options *options,
		    struct rk_client **client, struct rk_error *err)
{
	char dir[256];
	const struct rk_tls tls = {.dir = dir};

	snprintf(dir, sizeof dir, "%s/limited", getenv(VARIABLE));
	return rk_client_open_tls(options, &tls, client, err);
}
