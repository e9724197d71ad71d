/* birth.c - what --cluster means if the data directory is not new. */

#include "members/birth.h"

#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "members/join.h"
#include "members/members_parts.h"
#include "store/log.h"

/* ---- a directory that has never run ---- */

/* Whether there are files in DIR/snapshot. */
static enum rk_code
has_snapshots(const char *dir, bool *has, struct rk_error *err)
{
	char *path = file_path(dir, "snapshot");
	char **names;
	size_t count;
	enum rk_code rc = file_list(path, &names, &count, err);

	mem_free(path);
	*has = !rc && count;
	if (!rc)
		file_list_free(names, count);
	return rc == RK_ABSENT ? RK_OK : rc;
}

static enum rk_code
has_run(const char *dir, const struct identity *id, bool *has,
	struct rk_error *err)
{
	struct log_options options = {.segment_bytes = SEGMENT_BYTES_DEFAULT,
				      .sync = true,
				      .keeps_torn_end = true};
	struct log_recovered there = {.count = 0};
	struct log_map *map = NULL;
	struct log *log = NULL;
	enum rk_code rc = has_snapshots(dir, has, err);

	if (rc || *has)
		return rc;
	rc = log_open(dir, id, &options, (struct log_end){0, 0}, &log, &map,
		      &there, err);
	*has = rc == RK_CORRUPT; /* The start repairs it. */
	if (rc)
		return *has ? RK_OK : rc;
	*has = there.count || there.compacted.index || there.has_voted ||
	       there.unknown_files;
	log_close(log);
	log_map_free(map);
	log_recovered_close(&there);
	return RK_OK;
}

static enum rk_code
remove_log(const char *dir, struct rk_error *err)
{
	char *log = file_path(dir, "log");
	char **names;
	size_t count, i;
	enum rk_code rc = file_list(log, &names, &count, err);

	if (rc) {
		mem_free(log);
		return rc;
	}
	for (i = 0; !rc && i < count; i++) {
		char *path = file_path(log, names[i]);

		rc = file_unlink(path, err);
		mem_free(path);
	}
	if (!rc)
		rc = file_sync_dir(log, err);
	file_list_free(names, count);
	mem_free(log);
	return rc;
}

static enum rk_code
remove_file(const char *dir, const char *name, struct rk_error *err)
{
	char *path = file_path(dir, name);
	enum rk_code rc = file_unlink(path, err);

	mem_free(path);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* If a crash interrupts this, the next start does it again. So the order
 * matters: log.begun is removed before the log, or the log would count as lost,
 * and the identity is removed last. */
static enum rk_code
forget(const char *dir, struct rk_error *err)
{
	enum rk_code rc = remove_file(dir, "log.begun", err);

	if (!rc)
		rc = remove_file(dir, "put-back", err);
	if (!rc)
		rc = file_sync_dir(dir, err);
	if (!rc)
		rc = remove_log(dir, err);
	if (!rc)
		rc = remove_file(dir, "identity.json", err);
	return rc;
}

enum rk_code
birth_forget(const char *dir, bool *is_forgotten, struct rk_error *err)
{
	struct identity any = {.node = 0}, there;
	bool is_new, has = true;
	enum rk_code rc;
	int lock_fd;

	*is_forgotten = false;
	rc = identity_open(dir, &any, &there, &is_new, &lock_fd, err);
	if (rc)
		return rc;
	if (!there.joined && (!there.origin[0] || identity_is_founder(&there)))
		rc = has_run(dir, &there, &has, err);
	if (!rc && !has) {
		rc = forget(dir, err);
		*is_forgotten = !rc;
	}
	file_close(lock_fd);
	return rc;
}

/* ---- another list ---- */

void
birth_relist(struct node *n, const struct addresses *list)
{
	n->members->listed = *list;
	trace_line(n->trace, TRACE_WARNING,
		   "--cluster is not what %s began with: the log says who is a "
		   "member, and these addresses are tried to find them",
		   n->dir);
}

const char *
birth_own_url(const struct node *n)
{
	return addresses_find(&n->members->listed, n->self.id);
}

/* The address of another member; NULL: there is none. */
static const char *
find_other(const struct addresses *a, rk_id self)
{
	size_t i;

	for (i = 0; i < a->count; i++) {
		if (a->members[i].id != self)
			return a->members[i].url;
	}
	return NULL;
}

void
birth_listen(struct node *n)
{
	const char *other = find_other(&n->members->listed, n->self.id);

	members_listen_at(n, n->url);
	if (!other)
		other = find_other(&n->addresses, n->self.id);
	if (other && members_moved(n))
		join_moved(n, other);
}

void
birth_look_elsewhere(struct node *n, rk_id id)
{
	const char *known = addresses_find(&n->addresses, id);
	const char *listed = addresses_find(&n->members->listed, id);
	struct id_set *elsewhere = &n->members->elsewhere;

	if (!known || !listed || strcmp(known, listed) == 0)
		return;
	if (id_set_contains(elsewhere, id))
		id_set_remove(elsewhere, id);
	else
		id_set_add(elsewhere, id);
}
