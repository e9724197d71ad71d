/* backups.c - backups that are saved while a cluster is under attack. */

#include "backups.h"

#include <assert.h>
#include <inttypes.h>
#include <sys/wait.h>

#include "archive.h"
#include "base/clock.h"
#include "check_keys.h"
#include "raftkit_keys.h"
#include "rules.h"

/* For a save on an idle machine: during the faults, and after them. */
#define QUICK_S   5
#define PATIENT_S 30

static bool
succeeds(pid_t pid)
{
	int status;

	return waitpid(pid, &status, 0) == pid && status == 0;
}

/* Report `what` of backup `i`, and what its programs have said. */
static void
fail(struct cluster *c, size_t i, const char *what)
{
	cluster_fail(c, "backup: number %zu %s", i, what);
	succeeds(cluster_shell(c, "sed 's/^/# /' '%s/backup%zu.said'", c->dir,
			       i));
}

/* ---- saving ---- */

static void
save(struct backups *b, const struct cluster *c, uint64_t seconds)
{
	const size_t i = b->count++;
	char endpoints[ENDPOINTS_BYTES];

	/* Each begins with another member. Every other one goes to standard
	 * output, which is not read back. */
	cluster_endpoints(c, i, endpoints);
	b->items[i].start_us = clock_now_us();
	b->items[i].saver =
		cluster_shell(c,
			      "'%s/raft-snapshot' save -e %s -t %" PRIu64
			      "s >'%s/backup%zu.said' 2>&1 -o %s'%s/backup%zu'",
			      c->programs, endpoints, seconds * c->slowness,
			      c->dir, i, i % 2 == 1 ? "- >" : "", c->dir, i);
}

void
backups_begin(struct backups *b, const struct cluster *c)
{
	if (b->count < BACKUPS_DURING)
		save(b, c, QUICK_S);
}

void
backups_end(struct backups *b, struct cluster *c, bool is_well)
{
	size_t i;

	if (is_well)
		save(b, c, PATIENT_S);
	for (i = 0; i < b->count; i++)
		b->items[i].is_saved = succeeds(b->items[i].saver);
	if (is_well && !b->items[b->count - 1].is_saved)
		fail(c, b->count - 1, "fails, although the cluster is well");
}

/* ---- saving while entries expire ---- */

struct download {
	struct cluster *cluster;
	FILE *to;
	rk_index expires; /* At the first piece; 0: nothing does. */
};

static bool
on_piece(void *user, const void *data, size_t len)
{
	struct download *d = user;

	if (d->expires != 0)
		rules_expire(d->cluster, d->expires);
	d->expires = 0;
	return fwrite(data, 1, len, d->to) == len;
}

static bool
download(struct backups *b, struct download d, struct rk_client *from,
	 const char *id, struct rk_error *err)
{
	struct backup *item = &b->items[b->count];
	char path[192];

	snprintf(path, sizeof path, "%s/backup%zu", d.cluster->dir, b->count++);
	d.to = fopen(path, "we");
	assert(d.to != nullptr);
	item->start_us = id == nullptr ? clock_now_us() : 0;
	item->is_saved = !rk_client_snapshot_save(from, id, on_piece, &d, err);
	fclose(d.to);
	return item->is_saved;
}

/* `user` gets the oldest, which is listed last. */
static void
on_listed(void *user, const struct rk_snapshot *snapshot)
{
	*(struct rk_snapshot *)user = *snapshot;
}

void
backups_beside_expiry(struct backups *b, struct cluster *c, rk_index last)
{
	struct rk_snapshot oldest = {};
	struct rk_error err;

	if (!download(b, (struct download){c, nullptr, last}, c->calm, nullptr,
		      &err))
		cluster_fail(c, "backup: it fails beside --keep: %s", err.text);
	/* This one may be replaced meanwhile. */
	if (!rk_client_snapshot_list(c->calm, on_listed, &oldest, &err) &&
	    oldest.index != 0)
		download(b, (struct download){c, nullptr, 0}, c->calm,
			 oldest.id, &err);
}

/* ---- comparing ---- */

static bool
is_beginning_of(const struct replica *r, const struct replica *log)
{
	size_t i = 0;

	while (i < r->count && i < log->count &&
	       r->entries[i].sum == log->entries[i].sum)
		i++;
	return i == r->count;
}

/* `user` has an index for each key. */
static bool
on_newest(void *user, const struct rk_entry *entry)
{
	rk_index *newest = user;
	char key[RK_KEY_BYTES + 1];

	if (rk_entry_key(entry, key))
		newest[key_read(key)] =
			entry->repeat != 0 ? entry->repeat : entry->index;
	return true;
}

/* Whether `dir` has the keys that `log` had at the index `at`. */
static bool
has_keys(const char *dir, const struct replica *log, rk_index at)
{
	const struct rk_read what = {.types = 1U << RK_ENTRY_DATA |
					      1U << RK_ENTRY_GONE};
	const struct rk_key_read latest = {.latest = true};
	rk_index newest[1 + KEYS_MOST] = {};
	struct rk_reader *reader;
	struct rk_error err;
	enum rk_code rc;
	uint64_t key;

	if (rk_reader_open(dir, &reader, &err))
		return false;
	rc = rk_reader_read_keys(reader, &what, &latest, on_newest, newest,
				 &err);
	rk_reader_close(reader);
	for (key = 1; key <= KEYS_MOST; key++) {
		if (newest[key] != keys_newest(log, key, at))
			return false;
	}
	return !rc;
}

/* What is wrong with the directory that backup `i` restores to; or null. */
static const char *
find_fault(const struct backups *b, size_t i, const struct cluster *c,
	   struct history *h, const struct replica *log)
{
	struct replica r = {};
	const char *fault = nullptr;
	char dir[192];

	snprintf(dir, sizeof dir, "%s/restored%zu", c->dir, i);
	if (!succeeds(cluster_shell(c,
				    "'%s/raft-snapshot' restore '%s/backup%zu' "
				    "-D '%s' --id=1 --members=1=127.0.0.1:7401 "
				    ">>'%s/backup%zu.said' 2>&1",
				    c->programs, c->dir, i, dir, c->dir, i)))
		fault = "does not restore";
	else if (!replica_read(dir, &c->archive->log, h, &r))
		fault = "restores to a directory that cannot be read";
	else if (!is_beginning_of(&r, log))
		fault = "has other entries than the members";
	else if (r.count < history_acknowledged(h, b->items[i].start_us))
		fault = "lacks entries that were acknowledged before";
	else if (!has_keys(dir, log, r.count))
		fault = "has other keys than the log had";
	else if (keys_find_uncopied(&r) != 0)
		fault = "lacks a forgotten entry that waits, or that a rule "
			"keeps";
	replica_close(&r);
	return fault;
}

void
backups_check(struct backups *b, struct cluster *c, struct history *h,
	      const struct replica *log)
{
	const char *fault;
	size_t i;

	while ((i = b->checked) < b->count) {
		if (!b->items[b->checked++].is_saved)
			continue;
		fault = find_fault(b, i, c, h, log);
		if (fault != nullptr)
			fail(c, i, fault);
		else
			b->restored++;
	}
}
