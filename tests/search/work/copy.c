/* copy.c - a copy of the whole log, and backups that are compared with it. */

#include "copy.h"

#include <stdlib.h>
#include <unistd.h>

#include "../net/archive.h"
#include "../net/backups.h"
#include "base/clock.h"
#include "base/mem.h"
#include "events.h"
#include "raftkit_keys.h"

struct copy {
	struct cluster *cluster;
	struct archive archive;
	struct history seen; /* What a later backup must have. */
	struct backups backups;
	int lines;
	copy_observer *observe;
	void *user;
};

struct copy *
copy_new(struct cluster *c, copy_observer *observe, void *user)
{
	struct copy *copy = mem_alloc(1, sizeof *copy);
	char path[192];

	snprintf(path, sizeof path, "%s/log", c->dir);
	copy->lines = events_open(path);
	copy->cluster = c;
	copy->observe = observe;
	copy->user = user;
	c->archive = &copy->archive;
	return copy;
}

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	struct copy *copy = user;

	if (entry->index != copy->archive.log.count + 1 ||
	    write(copy->lines, entry->line, entry->line_len) < 0)
		abort();
	replica_add(&copy->archive.log, entry);
	copy->observe(copy->user, entry);
	return true;
}

bool
copy_update(struct copy *copy, struct rk_client *client)
{
	const struct rk_read what = {.from = (int64_t)copy->archive.log.count +
					     1,
				     .types = REPLICA_TYPES,
				     .repeats = true};
	const struct rk_key_read all = {};
	struct rk_error err;
	enum rk_code rc;

	rc = rk_client_read_keys(client, &what, &all, on_entry, copy, &err);
	if (rc == RK_ABSENT)
		cluster_fail(copy->cluster, "forgotten too soon: %s", err.text);
	history_add(&copy->seen,
		    &(struct op){.kind = OP_APPEND,
				 .end_us = clock_now_us(),
				 .index = copy->archive.log.count});
	return rc == RK_OK;
}

bool
copy_hold(const struct copy *copy)
{
	const struct rk_keyed keyed = {.key = "@each/copy", .reserved = true};
	const size_t next = copy->archive.log.count + 1;
	char text[64];
	struct rk_data data = {text, 0};
	const struct rk_batch batch = {.entries = &data, .count = 1};
	struct rk_error err;

	data.len =
		(size_t)snprintf(text, sizeof text, "%zu next=%zu", next, next);
	return rk_client_append_keyed(copy->cluster->quick, &batch, &keyed,
				      nullptr, nullptr, &err) == RK_OK;
}

void
copy_save(struct copy *copy)
{
	backups_begin(&copy->backups, copy->cluster);
}

void
copy_save_last(struct copy *copy)
{
	backups_end(&copy->backups, copy->cluster, true);
}

size_t
copy_check_backups(struct copy *copy)
{
	backups_check(&copy->backups, copy->cluster, &copy->seen,
		      &copy->archive.log);
	return copy->backups.restored;
}
