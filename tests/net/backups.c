/* backups.c - backups that are saved while a cluster is under attack. */

#include "backups.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "archive.h"
#include "base/clock.h"
#include "check_keys.h"
#include "raftkit_keys.h"

/* For a save on an idle machine: during the faults, and after them. */
#define QUICK_S   5
#define PATIENT_S 30

/* Start a command of the shell. It ends with this process, at the latest. */
static pid_t __attribute__((format(printf, 1, 2)))
start_shell(const char *format, ...)
{
	char command[1024];
	va_list args;
	pid_t pid;

	va_start(args, format);
	vsnprintf(command, sizeof command, format, args);
	va_end(args);
	pid = fork();
	assert(pid >= 0);
	if (pid == 0) {
		execl("/bin/sh", "sh", "-c", command, (char *)NULL);
		_exit(127);
	}
	return pid;
}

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
	cluster_fail(c, "backup %zu %s", i, what);
	succeeds(start_shell("sed 's/^/# /' '%s/backup%zu.said'", c->dir, i));
}

/* ---- saving ---- */

static void
save(struct backups *b, const struct cluster *c, uint64_t seconds)
{
	const size_t i = b->count++;
	char endpoints[MEMBERS_MOST * 32], address[32];
	size_t len = 0, n;

	/* Each begins with another member. */
	for (n = 0; n < c->count; n++) {
		wires_address(1 + (i + n) % c->count, address);
		len += (size_t)snprintf(endpoints + len, sizeof endpoints - len,
					"%s%s", n > 0 ? "," : "", address);
	}
	b->items[i].start_us = clock_now_us();
	b->items[i].saver =
		start_shell("'%s/raft-snapshot' save -e %s -t %" PRIu64
			    "s -o '%s/backup%zu' >'%s/backup%zu.said' 2>&1",
			    c->programs, endpoints, seconds * c->slowness,
			    c->dir, i, c->dir, i);
}

void
backups_begin(struct backups *b, const struct cluster *c)
{
	if (b->count < BACKUPS_MOST - 1)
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

/* ---- comparing ---- */

/* The last index that was acknowledged before `us`. */
static rk_index
acknowledged_before(const struct history *h, uint64_t us)
{
	const struct op *op;
	rk_index last = 0;

	for (op = h->ops; op < h->ops + h->count; op++) {
		if (op->kind == OP_APPEND && op->outcome == OP_OK &&
		    op->end_us < us && op->index > last)
			last = op->index;
	}
	return last;
}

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
	rk_index newest[1 + KEYS_MOST] = {0};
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

/* What is wrong with the directory that backup `i` restores to; or NULL. */
static const char *
find_fault(const struct backups *b, size_t i, const struct cluster *c,
	   struct history *h, const struct replica *log)
{
	struct replica r = {.entries = NULL};
	const char *fault = NULL;
	char dir[192];

	snprintf(dir, sizeof dir, "%s/restored%zu", c->dir, i);
	if (!succeeds(start_shell("'%s/raft-snapshot' restore '%s/backup%zu' "
				  "-D '%s' --id=1 --members=1=127.0.0.1:7401 "
				  ">>'%s/backup%zu.said' 2>&1",
				  c->programs, c->dir, i, dir, c->dir, i)))
		fault = "does not restore";
	else if (!replica_read(dir, &c->archive->log, h, &r))
		fault = "restores to a directory that cannot be read";
	else if (!is_beginning_of(&r, log))
		fault = "has other entries than the members";
	else if (r.count < acknowledged_before(h, b->items[i].start_us))
		fault = "lacks entries that were acknowledged before";
	else if (!has_keys(dir, log, r.count))
		fault = "has other keys than the log had";
	replica_close(&r);
	return fault;
}

void
backups_check(struct backups *b, struct cluster *c, struct history *h,
	      const struct replica *log)
{
	const char *fault;
	size_t i;

	for (i = 0; i < b->count; i++) {
		if (!b->items[i].is_saved)
			continue;
		fault = find_fault(b, i, c, h, log);
		if (fault != NULL)
			fail(c, i, fault);
		else
			b->restored++;
	}
}
