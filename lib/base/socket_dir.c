/* socket_dir.c - the directory in which members have sockets for local
 * users. */

#include "base/socket_dir.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/error.h"

#define LINK_SUFFIX ".member"

/* More links are ignored; a cluster has fewer members. */
#define ENTRIES_MAX 64

/* What a link says. */
struct entry {
	rk_id id;
	char cluster[LIMIT_SESSION_ID + 1];
	char url[LIMIT_URL_BYTES];
};

const char *
socket_dir_default(void)
{
	const char *dir = secure_getenv("RAFT_SOCKET_DIR");

	return dir != nullptr ? dir : SOCKET_DIR_DEFAULT;
}

/* ---- who can have made its files ---- */

static bool
is_shared(const struct stat *st)
{
	return (st->st_mode & (S_IWGRP | S_IWOTH)) != 0;
}

static bool
is_ours(const struct stat *st)
{
	return st->st_uid == 0 || st->st_uid == geteuid();
}

/* Whether only root, this user, and an owner that one of them has chosen can
 * change the directory. `real` has no symbolic links. */
static bool
is_protected(const char *real)
{
	char path[PATH_MAX], *slash;
	bool is_chosen;
	struct stat st;

	if (lstat(real, &st) < 0 || !S_ISDIR(st.st_mode) || is_shared(&st))
		return false;
	is_chosen = is_ours(&st);
	snprintf(path, sizeof path, "%s", real);
	while ((slash = strrchr(path, '/')) != nullptr) {
		*slash = '\0';
		if (lstat(slash == path ? "/" : path, &st) < 0 || !is_ours(&st))
			return false;
		/* Anybody can make a directory in /tmp, but cannot replace that
		 * of another user. */
		if (is_shared(&st) &&
		    (!is_chosen || (st.st_mode & S_ISVTX) == 0))
			return false;
		is_chosen = true;
	}
	return true;
}

static enum rk_code
resolve(const char *dir, char real[PATH_MAX], struct rk_error *err)
{
	if (realpath(dir, real) == nullptr)
		return error_set(err, RK_USAGE, "%s: %s", dir, strerror(errno));
	if (strchr(real, ',') != nullptr)
		return error_set(err, RK_USAGE,
				 "%s: the path of a socket cannot have a comma",
				 real);
	if (!is_protected(real))
		return error_set(err, RK_USAGE,
				 "other users can change %s, or a directory "
				 "above it",
				 real);
	return RK_OK;
}

/* ---- links and sockets ---- */

static bool
socket_path(const char *dir, rk_id id, char path[SOCKET_DIR_BYTES])
{
	return snprintf(path, SOCKET_DIR_BYTES, "%s/%" PRIu64 ".sock", dir,
			id) < SOCKET_DIR_BYTES;
}

static void
link_path(const char *dir, rk_id id, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%.4000s/%" PRIu64 LINK_SUFFIX, dir, id);
}

/* Read the link of e->id. Returns its data directory, which is in `text`; null:
 * there is no such link. */
static const char *
read_link(const char *dir, struct entry *e, char text[PATH_MAX])
{
	char path[PATH_MAX], *rest = text;
	const char *cluster, *url;
	ssize_t len;

	link_path(dir, e->id, path);
	len = readlink(path, text, PATH_MAX - 1);
	if (len < 0)
		return nullptr;
	text[len] = '\0';
	cluster = strsep(&rest, ",");
	url = strsep(&rest, ",");
	if (rest == nullptr || strlen(cluster) >= sizeof e->cluster ||
	    strlen(url) >= sizeof e->url)
		return nullptr;
	memcpy(e->cluster, cluster, strlen(cluster) + 1);
	memcpy(e->url, url, strlen(url) + 1);
	return rest;
}

static int
compare_entries(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;

	return x->id < y->id ? -1 : x->id > y->id;
}

/* Read all links, in the order of their ids; returns their number. */
static size_t
read_links(const char *dir, struct entry entries[ENTRIES_MAX])
{
	DIR *d = opendir(dir);
	const struct dirent *file;
	char text[PATH_MAX];
	size_t count = 0, len;

	if (d == nullptr)
		return 0;
	while (count < ENTRIES_MAX && (file = readdir(d)) != nullptr) {
		len = strcspn(file->d_name, ".");
		if (strcmp(file->d_name + len, LINK_SUFFIX) == 0 &&
		    bytes_parse_u64(file->d_name, len, LIMIT_NUMBER,
				    &entries[count].id) &&
		    read_link(dir, &entries[count], text) != nullptr)
			count++;
	}
	closedir(d);
	qsort(entries, count, sizeof *entries, compare_entries);
	return count;
}

static bool
is_listening(const char *dir, rk_id id)
{
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	bool ok;

	if (fd < 0)
		return false;
	ok = socket_path(dir, id, to.sun_path) &&
	     (connect(fd, (const struct sockaddr *)&to, sizeof to) == 0 ||
	      errno == EAGAIN);
	close(fd);
	return ok;
}

/* ---- members ---- */

static bool
is_same_dir(const char *real, const char *dir)
{
	char other[PATH_MAX];

	return realpath(dir, other) != nullptr && strcmp(real, other) == 0;
}

/* Whether a member of another cluster is in the way. One that is down keeps its
 * own socket for as long as its data directory exists. */
static bool
is_rival(const char *dir, struct entry *e, const struct socket_owner *owner)
{
	char text[PATH_MAX];
	const char *data_dir = read_link(dir, e, text);

	if (data_dir == nullptr || strcmp(e->cluster, owner->cluster) == 0)
		return false;
	if (e->id != owner->id)
		return is_listening(dir, e->id);
	return !is_same_dir(data_dir, owner->data_dir) &&
	       (stat(data_dir, &(struct stat){}) == 0 || errno != ENOENT);
}

enum rk_code
socket_dir_claim(const char *dir, const struct socket_owner *owner,
		 char path[SOCKET_DIR_BYTES], struct rk_error *err)
{
	struct entry entries[ENTRIES_MAX], *e;
	char real[PATH_MAX];
	size_t count;

	if (resolve(dir, real, err))
		return err->code;
	if (!socket_path(real, owner->id, path))
		return error_set(
			err, RK_USAGE,
			"%s: the path of a socket has at most %d bytes", real,
			SOCKET_DIR_BYTES - 1);
	count = read_links(real, entries);
	for (e = entries; e < entries + count; e++) {
		if (is_rival(real, e, owner))
			return error_set(err, RK_REJECTED,
					 "cluster %s uses %s; if it is gone, "
					 "remove %" PRIu64 LINK_SUFFIX " there",
					 e->cluster, real, e->id);
	}
	return RK_OK;
}

enum rk_code
socket_dir_publish(const char *dir, const struct socket_owner *owner,
		   struct rk_error *err)
{
	char path[PATH_MAX], real[PATH_MAX];
	struct bytes text = {}, fresh = {};
	enum rk_code rc = RK_OK;

	if (realpath(owner->data_dir, real) == nullptr)
		return error_set(err, RK_FAILED, "%s: %s", owner->data_dir,
				 strerror(errno));
	link_path(dir, owner->id, path);
	bytes_printf(&text, "%s,%s,%s%c", owner->cluster, owner->url, real,
		     '\0');
	bytes_printf(&fresh, "%s.new%c", path, '\0');
	unlink((char *)fresh.data);
	if (symlink((char *)text.data, (char *)fresh.data) < 0 ||
	    rename((char *)fresh.data, path) < 0)
		rc = error_set(err, RK_FAILED, "create %s: %s", path,
			       strerror(errno));
	bytes_close(&text);
	bytes_close(&fresh);
	return rc;
}

void
socket_dir_withdraw(const char *dir, const struct socket_owner *owner)
{
	char text[PATH_MAX], path[PATH_MAX];
	struct entry e = {.id = owner->id};
	const char *data_dir =
		dir[0] != '\0' ? read_link(dir, &e, text) : nullptr;

	if (data_dir == nullptr || !is_same_dir(data_dir, owner->data_dir))
		return;
	link_path(dir, owner->id, path);
	unlink(path);
}

/* ---- programs ---- */

bool
socket_dir_cluster_at(const char *dir, const char *url,
		      char cluster[LIMIT_SESSION_ID + 1])
{
	struct entry entries[ENTRIES_MAX], *e;
	const size_t count = read_links(dir, entries);

	for (e = entries; e < entries + count; e++) {
		if (strcasecmp(e->url, url) == 0) {
			memcpy(cluster, e->cluster, sizeof e->cluster);
			return true;
		}
	}
	return false;
}

/* The cluster of all entries, or of all that listen; null if there are none, or
 * several. */
static const char *
only_cluster(const char *dir, const struct entry *entries, size_t count,
	     bool must_listen)
{
	const char *cluster = nullptr;
	const struct entry *e;

	for (e = entries; e < entries + count; e++) {
		if (must_listen && !is_listening(dir, e->id))
			continue;
		if (cluster != nullptr && strcmp(cluster, e->cluster) != 0)
			return nullptr;
		cluster = e->cluster;
	}
	return cluster;
}

enum rk_code
socket_dir_find(const char *dir, const char *cluster, struct bytes *endpoints,
		struct rk_error *err)
{
	char real[PATH_MAX], path[SOCKET_DIR_BYTES];
	struct entry entries[ENTRIES_MAX], *e;
	const size_t count = read_links(dir, entries);

	if (count == 0)
		return RK_OK;
	if (resolve(dir, real, err)) {
		error_wrap(err, "the sockets of this host are not trusted");
		return error_hint(err, "correct that, or name a member with -e "
				       "or RAFT_ENDPOINTS");
	}
	if (cluster == nullptr)
		cluster = only_cluster(real, entries, count, false);
	if (cluster == nullptr)
		cluster = only_cluster(real, entries, count, true);
	if (cluster == nullptr) {
		error_set(err, RK_USAGE, "%s has sockets of several clusters",
			  real);
		return error_hint(err, "choose one with RAFT_CLUSTER, or with "
				       "-e unix:PATH");
	}
	for (e = entries; e < entries + count; e++) {
		if (strcmp(e->cluster, cluster) == 0 &&
		    socket_path(real, e->id, path))
			bytes_printf(endpoints, "%sunix:%s",
				     endpoints->len > 0 ? "," : "", path);
	}
	return RK_OK;
}

/* A member that still has its link may only be down. */
static bool
replaces(const char *dir, const struct entry *e, rk_id old_id)
{
	struct entry old = {.id = old_id};
	char text[PATH_MAX];

	return read_link(dir, &old, text) == nullptr ||
	       strcasecmp(old.url, e->url) == 0;
}

void
socket_dir_follow(char path[SOCKET_DIR_BYTES])
{
	char copy[SOCKET_DIR_BYTES], real[PATH_MAX];
	const char *slash = strrchr(path, '/');
	struct entry entries[ENTRIES_MAX], *e;
	struct rk_error ignored;
	size_t count;
	rk_id id;

	memcpy(copy, path, sizeof copy);
	if (slash == nullptr ||
	    !bytes_parse_u64(slash + 1, strcspn(slash + 1, "."), LIMIT_NUMBER,
			     &id) ||
	    resolve(dirname(copy), real, &ignored))
		return;
	count = read_links(real, entries);
	for (e = entries; e < entries + count; e++) {
		if (e->id != id && replaces(real, e, id) &&
		    is_listening(real, e->id) && socket_path(real, e->id, path))
			return;
	}
}
