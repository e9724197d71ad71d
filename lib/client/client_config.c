/* client_config.c - a client's settings, from the file, the environment and the
 * caller. */

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/conf_file.h"
#include "base/error.h"
#include "base/mem.h"
#include "base/socket_dir.h"
#include "client/client.h"
#include "net/wire/codec_members.h"
#include "raftkit_config.h"

#define FILE_DEFAULT       "/etc/raftkit/client.conf"
#define FILE_OWN           "raftkit/client.conf"
#define FILE_OF_UID        "/etc/raftkit/users/%u/client.conf"
#define TIMEOUT_DEFAULT_MS 10000
#define TIMEOUT_MAX_MS     (UINT64_C(1) << 40)

enum setting {
	SETTING_ENDPOINTS,
	SETTING_TIMEOUT,
	SETTING_CLUSTER,
	/* From here on, paths. */
	SETTING_TLS,
	SETTING_CACERT,
	SETTING_CERT,
	SETTING_KEY,
	SETTING_TOKEN_FILE,
	SETTING_COUNT,
};

static const struct {
	const char *name;
	const char *variable; /* Null: none. */
	const char *alias;    /* The option's other name; null: none. */
} rows[] = {
	[SETTING_ENDPOINTS] = {"endpoints", "RAFT_ENDPOINTS", nullptr},
	[SETTING_TIMEOUT] = {"timeout", "RAFT_TIMEOUT", nullptr},
	[SETTING_CLUSTER] = {"cluster", "RAFT_CLUSTER", "cluster-id"},
	[SETTING_TLS] = {"tls", "RAFT_TLS", nullptr},
	[SETTING_CACERT] = {"cacert", nullptr, nullptr},
	[SETTING_CERT] = {"cert", nullptr, nullptr},
	[SETTING_KEY] = {"key", nullptr, "tls-key"},
	[SETTING_TOKEN_FILE] = {"token-file", "RAFT_TOKEN_FILE", nullptr},
};
static_assert(LEN(rows) == SETTING_COUNT, "name every setting");

struct config {
	struct rk_client_config public; /* First: the caller frees it. */
	char *values[SETTING_COUNT];    /* Null: not set. */
	int lines[SETTING_COUNT];       /* 0: not from the file. */
	bool is_from_variable[SETTING_COUNT];
	struct bytes sources;
};

static bool
is_set(const char *text)
{
	return text != nullptr && text[0] != '\0';
}

static enum rk_code
read_timeout(const char *text, uint64_t *ms, struct rk_error *err)
{
	if (rk_quantity_read(RK_DURATION, text, ms, err))
		return err->code;
	if (*ms > TIMEOUT_MAX_MS)
		return error_set(err, RK_USAGE, "%s is too long; at most %dd",
				 text, (int)(TIMEOUT_MAX_MS / 86400000));
	return RK_OK;
}

/* ---- the file ---- */

static enum rk_code
check_value(enum setting s, const char *value, struct rk_error *err)
{
	uint64_t ms;

	if (s == SETTING_ENDPOINTS && !is_set(value))
		return error_set(err, RK_USAGE, "endpoints: the list is empty");
	if (s == SETTING_ENDPOINTS)
		return client_check(value, nullptr, err);
	if (s == SETTING_CLUSTER)
		return client_check(nullptr, value, err);
	if (s == SETTING_TIMEOUT && read_timeout(value, &ms, err))
		return error_wrap(err, "timeout");
	return RK_OK;
}

/* A relative path must name the same file in every working directory. */
static char *
path_beside(const char *file, const char *path)
{
	const char *slash = strrchr(file, '/');
	struct bytes text = {};

	if (slash != nullptr && is_set(path) && path[0] != '/')
		bytes_append(&text, file, (size_t)(slash + 1 - file));
	bytes_append(&text, path, strlen(path) + 1);
	return (char *)text.data;
}

static bool
has_name(enum setting s, const char *name)
{
	return strcmp(rows[s].name, name) == 0 ||
	       (rows[s].alias != nullptr && strcmp(rows[s].alias, name) == 0);
}

static enum rk_code
take_line(void *user, const struct conf_line *line, struct rk_error *err)
{
	struct config *c = user;
	enum setting s = 0;

	while (s < SETTING_COUNT && !has_name(s, line->name))
		s++;
	/* The value is not shown: it may be a token. */
	if (s == SETTING_COUNT) {
		error_set(err, RK_USAGE, "no setting '%.64s'", line->name);
		return error_hint(err, "the names are endpoints, timeout, "
				       "cluster, tls, cacert, cert, key and "
				       "token-file");
	}
	if (c->lines[s] != 0)
		return error_set(err, RK_USAGE, "%s is already set in line %d",
				 rows[s].name, c->lines[s]);
	if (check_value(s, line->value, err))
		return err->code;
	c->lines[s] = line->number;
	c->values[s] = s >= SETTING_TLS ? path_beside(line->path, line->value)
					: mem_strdup(line->value);
	return RK_OK;
}

/* The file of another user does not count, as for root with the environment of
 * whoever has called sudo. */
static bool
is_own_file(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 && status.st_uid == geteuid();
}

/* Find the user's own file. A service's home may belong to root, or be served
 * to the world; so `raft-setup client --user` puts the file below /etc. */
static bool
find_own_file(char path[PATH_MAX])
{
	const char *dir = secure_getenv("XDG_CONFIG_HOME"), *below = "";

	snprintf(path, PATH_MAX, FILE_OF_UID, (unsigned)geteuid());
	if (is_own_file(path))
		return true;
	if (dir == nullptr || dir[0] != '/') {
		dir = secure_getenv("HOME");
		below = "/.config";
	}
	return dir != nullptr && dir[0] == '/' &&
	       snprintf(path, PATH_MAX, "%s%s/" FILE_OWN, dir, below) <
		       PATH_MAX &&
	       is_own_file(path);
}

/* The file to read; "": none. Only the default file may be absent, and a
 * dangling link there is an error. */
static const char *
choose_file(char own[PATH_MAX])
{
	const char *path = secure_getenv("RAFT_CONFIG");
	struct stat status;

	if (path != nullptr)
		return path;
	if (find_own_file(own))
		return own;
	if (lstat(FILE_DEFAULT, &status) < 0 &&
	    (errno == ENOENT || errno == ENOTDIR))
		return "";
	return FILE_DEFAULT;
}

static enum rk_code
read_file(struct config *c, const char *path, struct rk_error *err)
{
	if (!is_set(path) ||
	    conf_file_read(path, "for example: endpoints = host1:7400",
			   take_line, c, err) == RK_OK)
		return RK_OK;
	if (err->hint[0] == '\0')
		error_hint(err, "RAFT_CONFIG names another file, or none if it "
				"is empty");
	return err->code = RK_USAGE;
}

/* ---- what overrides the file ---- */

/* Fill in from the environment what the caller has not given. An empty value
 * turns a setting off. But endpoints and timeout cannot be off: there it is
 * usually a script's unset variable, and must not select the default. */
static void
add_environment(struct config *c, const char *given[SETTING_COUNT])
{
	enum setting s;

	for (s = 0; s < SETTING_COUNT; s++) {
		if (given[s] == nullptr && rows[s].variable != nullptr) {
			given[s] = secure_getenv(rows[s].variable);
			c->is_from_variable[s] = given[s] != nullptr;
		}
		if (s <= SETTING_TIMEOUT && !is_set(given[s])) {
			given[s] = nullptr;
			c->is_from_variable[s] = false;
		}
	}
}

static void
drop(struct config *c, enum setting s)
{
	mem_free(c->values[s]);
	c->values[s] = nullptr;
	c->lines[s] = 0;
}

/* Drop the settings of the file that belong to others which are overridden. */
static void
drop_dependents(struct config *c, const char *const given[SETTING_COUNT])
{
	const char *endpoints = given[SETTING_ENDPOINTS];
	enum setting s;

	if (endpoints != nullptr && c->values[SETTING_ENDPOINTS] != nullptr)
		drop(c, SETTING_CLUSTER);
	/* A token is a secret, so it goes only to servers that the file's
	 * authority vouches for. Nobody vouches for a unix socket. */
	if (endpoints != nullptr && strstr(endpoints, URL_OF_PATH) != nullptr)
		drop(c, SETTING_TOKEN_FILE);
	for (s = SETTING_TLS; s <= SETTING_KEY; s++) {
		if (given[s] != nullptr)
			drop(c, SETTING_TOKEN_FILE);
		if (given[SETTING_TLS] != nullptr)
			drop(c, s);
	}
}

/* Write for example `Settings: RAFT_ENDPOINTS; timeout, tls from FILE`. */
static void
describe(struct config *c, const char *path)
{
	const char *gap = "";
	enum setting s;

	bytes_append_text(&c->sources, "Settings: ");
	for (s = 0; s < SETTING_COUNT; s++) {
		if (c->is_from_variable[s])
			bytes_printf(&c->sources, "%s; ", rows[s].variable);
	}
	for (s = 0; s < SETTING_COUNT; s++) {
		if (c->lines[s] != 0) {
			bytes_printf(&c->sources, "%s%s", gap, rows[s].name);
			gap = ", ";
		}
	}
	bytes_printf(&c->sources, "%s from %s%c", is_set(gap) ? "" : "nothing",
		     path, '\0');
	c->public.sources = (const char *)c->sources.data;
}

/* ---- the sockets of this host ---- */

bool
client_is_forbidden(const char *path)
{
	return is_set(path) &&
	       faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) < 0 &&
	       errno == EACCES;
}

/* Whether the credentials are another user's. On a member's host, the file
 * usually names the member's own. */
static bool
has_foreign_credentials(const struct config *c)
{
	char *const *v = c->values;
	char key[PATH_MAX] = "";

	if (is_set(v[SETTING_TOKEN_FILE]))
		return client_is_forbidden(v[SETTING_TOKEN_FILE]);
	if (is_set(v[SETTING_KEY]))
		return client_is_forbidden(v[SETTING_KEY]);
	if (is_set(v[SETTING_TLS]))
		snprintf(key, sizeof key, "%s/key.pem", v[SETTING_TLS]);
	return client_is_forbidden(key);
}

static bool
is_for_connection(enum setting s)
{
	return s == SETTING_ENDPOINTS || s >= SETTING_TLS;
}

/* If one of the endpoints is a member of this host, find its cluster. */
static bool
find_local_cluster(const char *dir, const char *list,
		   char cluster[LIMIT_SESSION_ID + 1])
{
	static const char scheme[] = "https://";
	char url[LIMIT_URL_BYTES];
	struct slice part;
	size_t skip;

	if (strncmp(list, CLIENT_ONLY, strlen(CLIENT_ONLY)) == 0)
		list += strlen(CLIENT_ONLY);
	while (list != nullptr) {
		list = bytes_list_part(list, &part);
		skip = strlen(scheme);
		if (part.len < skip || memcmp(part.data, scheme, skip) != 0)
			skip = 0;
		if (url_complete((const char *)part.data + skip,
				 part.len - skip, url) &&
		    socket_dir_cluster_at(dir, url, cluster))
			return true;
	}
	return false;
}

/* Use the sockets if there are no endpoints and credentials; or only those of
 * the file, which this user cannot use. The file may be meant for a cluster
 * that has no member here. */
static enum rk_code
find_sockets(struct config *c, struct rk_error *err)
{
	const char *endpoints = c->values[SETTING_ENDPOINTS];
	const char *cluster = c->values[SETTING_CLUSTER];
	const char *dir = socket_dir_default();
	struct bytes list = {}, all = {};
	char local[LIMIT_SESSION_ID + 1];
	enum setting s;

	for (s = 0; s < SETTING_COUNT; s++) {
		if (is_for_connection(s) && is_set(c->values[s]) &&
		    (c->lines[s] == 0 || !has_foreign_credentials(c)))
			return RK_OK;
	}
	if ((is_set(cluster) || !is_set(endpoints)) &&
	    socket_dir_find(dir, is_set(cluster) ? cluster : nullptr, &list,
			    err))
		return err->code;
	/* If `cluster` is not that of this member, its refusal will say so. */
	if (list.len == 0 && is_set(endpoints) &&
	    find_local_cluster(dir, endpoints, local) &&
	    socket_dir_find(dir, local, &list, err))
		return err->code;
	if (list.len == 0)
		return RK_OK;
	for (s = 0; s < SETTING_COUNT; s++) {
		if (is_for_connection(s))
			drop(c, s);
	}
	/* With the directory, a client finds the members that replace these. */
	bytes_printf(&all, URL_OF_PATH "%s/,%.*s%c", dir, (int)list.len,
		     (const char *)list.data, '\0');
	bytes_close(&list);
	c->values[SETTING_ENDPOINTS] = (char *)all.data;
	return RK_OK;
}

/* If the first endpoint is `unix:DIR/`, replace it by the sockets that the
 * cluster has there. The other endpoints say which cluster is meant, and serve
 * if it has no socket that can be trusted. A token goes to no socket. */
static void
put_sockets_first(struct config *c)
{
	const char *list = c->values[SETTING_ENDPOINTS], *rest;
	const char *cluster = c->values[SETTING_CLUSTER];
	const size_t prefix = strlen(URL_OF_PATH);
	char dir[PATH_MAX], local[LIMIT_SESSION_ID + 1];
	struct bytes all = {}, sockets = {};
	struct rk_error ignored;
	struct slice first;

	if (list == nullptr)
		return;
	if (strncmp(list, CLIENT_ONLY, strlen(CLIENT_ONLY)) == 0)
		list += strlen(CLIENT_ONLY);
	rest = bytes_list_part(list, &first);
	if (!url_is_path(list) || rest == nullptr ||
	    first.data[first.len - 1] != '/')
		return;
	snprintf(dir, sizeof dir, "%.*s", (int)(first.len - prefix),
		 list + prefix);
	if (!is_set(cluster))
		cluster =
			find_local_cluster(dir, rest, local) ? local : nullptr;
	if (list != c->values[SETTING_ENDPOINTS])
		bytes_append_text(&all, CLIENT_ONLY);
	if (cluster != nullptr && !is_set(c->values[SETTING_TOKEN_FILE]) &&
	    is_set(socket_dir_default()) &&
	    socket_dir_find(dir, cluster, &sockets, &ignored) == RK_OK &&
	    sockets.len > 0)
		bytes_printf(&all, "%.*s,", (int)sockets.len,
			     (const char *)sockets.data);
	bytes_close(&sockets);
	bytes_append(&all, rest, strlen(rest) + 1);
	mem_free(c->values[SETTING_ENDPOINTS]);
	c->values[SETTING_ENDPOINTS] = (char *)all.data;
}

/* ---- all sources together ---- */

static enum rk_code
load(struct config *c, const char *given[SETTING_COUNT], struct rk_error *err)
{
	struct rk_client_options *options = &c->public.options;
	char own[PATH_MAX];
	const char *path = choose_file(own);
	bool has_lines = false;
	char **v = c->values;
	enum setting s;

	if (read_file(c, path, err))
		return err->code;
	for (s = 0; s < SETTING_COUNT; s++)
		has_lines |= c->lines[s] != 0;
	add_environment(c, given);
	drop_dependents(c, given);
	for (s = 0; s < SETTING_COUNT; s++) {
		if (given[s] != nullptr) {
			drop(c, s);
			v[s] = mem_strdup(given[s]);
		}
	}
	put_sockets_first(c);
	if (find_sockets(c, err))
		return err->code;
	c->public = (struct rk_client_config){
		.options = {.endpoints = v[SETTING_ENDPOINTS],
			    .timeout_ms = TIMEOUT_DEFAULT_MS,
			    .cluster = v[SETTING_CLUSTER]},
		.tls = {.dir = v[SETTING_TLS],
			.cacert = v[SETTING_CACERT],
			.cert = v[SETTING_CERT],
			.key = v[SETTING_KEY],
			.token_file = v[SETTING_TOKEN_FILE]},
		.sources = ""};
	if (has_lines)
		describe(c, path);
	/* That of the file was checked with its line. */
	if (v[SETTING_TIMEOUT] != nullptr &&
	    read_timeout(v[SETTING_TIMEOUT], &options->timeout_ms, err))
		return error_wrap(err, "RAFT_TIMEOUT");
	return RK_OK;
}

enum rk_code
rk_client_config_read(const char *endpoints, const char *cluster,
		      const struct rk_tls *tls,
		      struct rk_client_config **config, struct rk_error *err)
{
	const char *given[SETTING_COUNT] = {
		[SETTING_ENDPOINTS] = endpoints,
		[SETTING_CLUSTER] = cluster,
	};
	struct config *c = mem_alloc(1, sizeof *c);

	if (tls != nullptr) {
		given[SETTING_TLS] = tls->dir;
		given[SETTING_CACERT] = tls->cacert;
		given[SETTING_CERT] = tls->cert;
		given[SETTING_KEY] = tls->key;
		given[SETTING_TOKEN_FILE] = tls->token_file;
	}
	if (load(c, given, err)) {
		rk_client_config_free(&c->public);
		return err->code;
	}
	*config = &c->public;
	return RK_OK;
}

void
rk_client_config_free(struct rk_client_config *config)
{
	struct config *c = (struct config *)config;
	enum setting s;

	if (c == nullptr)
		return;
	for (s = 0; s < SETTING_COUNT; s++)
		mem_free(c->values[s]);
	bytes_close(&c->sources);
	mem_free(c);
}

bool
rk_client_config_has_timeout(const struct rk_client_config *config)
{
	return ((const struct config *)config)->values[SETTING_TIMEOUT] !=
	       nullptr;
}

bool
rk_client_config_uses_file(const struct rk_client_config *config)
{
	enum setting s;

	for (s = 0; s < SETTING_COUNT; s++) {
		if (((const struct config *)config)->lines[s] != 0)
			return true;
	}
	return false;
}

enum rk_code
client_open_config(const struct rk_client_config *config,
		   struct rk_client **client, struct rk_error *err)
{
	const struct rk_tls *tls = &config->tls;

	if (is_set(tls->dir) || is_set(tls->cacert) || is_set(tls->cert) ||
	    is_set(tls->key) || is_set(tls->token_file))
		return rk_client_open_tls(&config->options, tls, client, err);
	return rk_client_open(&config->options, client, err);
}

enum rk_code
rk_client_open_env(struct rk_client **client, struct rk_error *err)
{
	struct rk_client_config *config;
	enum rk_code rc;

	if (rk_client_config_read(nullptr, nullptr, nullptr, &config, err))
		return err->code;
	rc = client_open_config(config, client, err);
	if (!rc && rk_client_config_has_timeout(config))
		rk_client_use_full_timeout(*client);
	else if (!rc)
		rk_client_use_idle_timeout(*client);
	if (rc && is_set(config->sources))
		error_hint(err, "%s%s%s", err->hint,
			   is_set(err->hint) ? ". " : "", config->sources);
	rk_client_config_free(config);
	return rc;
}
