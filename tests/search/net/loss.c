/* loss.c - entries that are to go, and bytes that a disk loses. */

#include "loss.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive.h"
#include "base/clock.h"
#include "strike.h"

/* Every third time, as a step takes long when nobody leads. */
#define STEPS 3

#define ERASE_MOST 4

/* No line has it, and any entry's data could. */
#define WRONG_BYTE '~'

#define CHECK_AGAIN_MS 50

/* Whether it is time for the next one, and there is anything that can go. */
static bool
is_due(struct strike *s)
{
	struct archive *a = s->cluster->archive;

	if (s->step % STEPS != 0)
		return false;
	strike_all(s);
	return archive_read(a, s->cluster->patient) && a->log.count > 1;
}

void
loss_forget(struct strike *s)
{
	struct archive *a = s->cluster->archive;
	struct rk_error err;
	rk_index before;

	if (!is_due(s))
		return;
	before = strike_draw(s, 2, a->log.count + 1);
	/* A wrong time at the beginning of the log would count as right. */
	while (a->has_rules && before > 1 &&
	       !archive_is_timely(&a->log.entries[before - 1]))
		before--;
	if (before == 1)
		return;
	if (archive_forget(a, s->cluster->patient, before, &err))
		cluster_note(s->cluster, "forgot all before %" PRIu64, before);
	else
		cluster_note(s->cluster, "not forgotten: %s", err.text);
}

/* An erasure also takes the copies and the delivery of an entry, which the
 * model does not follow. */
static bool
may_erase(const struct archive *a, const struct held *e)
{
	return e->is_data && !e->is_waiting && !(a->forgets && e->key != 0);
}

void
loss_erase(struct strike *s)
{
	struct archive *a = s->cluster->archive;
	rk_index indexes[ERASE_MOST];
	struct rk_error err;
	size_t count = 0;
	size_t tries;
	rk_index at;

	if (!is_due(s))
		return;
	for (tries = 0; tries < ERASE_MOST; tries++) {
		at = strike_draw(s, 1, a->log.count + 1);
		if (may_erase(a, &a->log.entries[at - 1]))
			indexes[count++] = at;
	}
	if (count == 0)
		return;
	if (archive_erase(a, s->cluster->patient, indexes, count, &err))
		cluster_note(s->cluster, "erased %zu, first %" PRIu64, count,
			     indexes[0]);
	else
		cluster_note(s->cluster, "not erased: %s", err.text);
}

/* Any file of the history. Not one of DATA/log: a member that finds damage
 * there does not start, see raftkit-troubleshooting(7). */
static bool
find_file(struct strike *s, const char *data, char path[512])
{
	size_t count = 0;
	struct dirent *e;
	DIR *dir;

	snprintf(path, 512, "%s/history", data);
	dir = opendir(path);
	while (dir != nullptr && (e = readdir(dir)) != nullptr) {
		if (e->d_name[0] != '.' && strike_draw(s, 0, ++count) == 0)
			snprintf(path, 512, "%s/history/%s", data, e->d_name);
	}
	if (dir != nullptr)
		closedir(dir);
	/* That is all of it until something is forgotten. */
	if (count == 0)
		snprintf(path, 512, "%s/machine/history.ndjson", data);
	return access(path, W_OK) == 0;
}

static void
change_byte(struct strike *s, const char *path)
{
	const char wrong = WRONG_BYTE;
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	struct stat file;
	off_t at;

	if (fd < 0)
		return;
	if (fstat(fd, &file) == 0 && file.st_size > 0) {
		at = (off_t)strike_draw(s, 0, (uint64_t)file.st_size);
		if (pwrite(fd, &wrong, 1, at) == 1)
			cluster_note(s->cluster, "damage %s, byte %lld", path,
				     (long long)at);
	}
	close(fd);
}

static void
path_of_data(const struct cluster *c, const struct member *m, char to[192])
{
	snprintf(to, 192, "%s/%" PRIu64 "/data", c->dir, m->id);
}

/* The member that has damage, or had; null: none that is still in. */
static struct member *
find_rotten(struct cluster *c)
{
	struct member *m;

	for (m = c->members; m < c->members + c->count; m++) {
		if (m->is_rotten && m->is_in)
			return m;
	}
	return nullptr;
}

void
loss_rot(struct strike *s)
{
	struct member *m = find_rotten(s->cluster);
	char data[192], path[512];

	strike_leader_or_any(s);
	if (m == nullptr)
		m = strike_victim(s, 0);
	s->victims[0] = m->id;
	m->is_rotten = true;
	path_of_data(s->cluster, m, data);
	if (find_file(s, data, path))
		change_byte(s, path);
}

void
loss_renew(struct cluster *c)
{
	const struct member *m = find_rotten(c);

	if (m != nullptr)
		member_take_snapshot(c, m);
}

/* Whether the member has done all that it has to do on its disk. */
static bool
is_done(const struct cluster *c, const struct member *m, struct rk_error *err)
{
	char data[192], erasing[208];
	struct rk_checked checked;

	path_of_data(c, m, data);
	snprintf(erasing, sizeof erasing, "%s/erasing", data);
	snprintf(err->text, sizeof err->text, "%s is there", erasing);
	return access(erasing, F_OK) < 0 &&
	       (!m->is_rotten || rk_check(data, &checked, err) == RK_OK);
}

bool
loss_wait_mended(struct cluster *c, uint64_t timeout_ms)
{
	uint64_t begun_ms = clock_now_ms();
	struct member *m;
	struct rk_error err;

	for (m = c->members; m < c->members + c->count; m++) {
		while (m->is_in && !is_done(c, m, &err)) {
			if (cluster_is_late(begun_ms, timeout_ms)) {
				cluster_fail(c, "member %" PRIu64 ": %s", m->id,
					     err.text);
				return false;
			}
			nap_ms(CHECK_AGAIN_MS);
		}
	}
	return true;
}
