/* life.c - the proof that a worker has died on this host. */

#include "client/worker/life.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/path.h"
#include "base/prng.h"

/* Then come a hash of the cluster and the group, a number for the process, the
 * worker's name, and the fencing number of its lease, with a `-` between them.
 */
#define PREFIX "/dev/shm/raftkit-"

/* So much of a path is the same for a group, and for its part in a process. */
#define GROUP_LEN   (sizeof PREFIX "0123456789abcdef-" - 1)
#define PROCESS_LEN (GROUP_LEN + sizeof "01234567-" - 1)

/* A FIFO has this name until it has a writer. */
#define EARLY_PREFIX PREFIX "new-"

#define MODE 0600

/* This bit of the mode means that the lease stays after the worker's death. */
#define KEEPS_LEASE S_IXUSR

#define FLAGS (O_NONBLOCK | O_CLOEXEC | O_NOFOLLOW | O_NOCTTY)

/* ---- one FIFO ---- */

/* Anybody can make a file there, so only a FIFO of this user counts. */
static bool
is_own_fifo(const struct stat *s)
{
	return S_ISFIFO(s->st_mode) && s->st_uid == geteuid();
}

/* Through an overlay or a network, the same name leads to another pipe, which
 * has no writer although the worker lives. So only a FIFO in a tmpfs counts. */
static int
open_fifo(const char *path, int mode)
{
	const int fd = open(path, mode | FLAGS);
	struct statfs system;
	struct stat s;

	if (fd < 0 ||
	    (fstat(fd, &s) == 0 && is_own_fifo(&s) &&
	     fstatfs(fd, &system) == 0 && system.f_type == TMPFS_MAGIC))
		return fd;
	close(fd);
	return -1;
}

/* Make the worker of a FIFO look at the ring again. O_RDWR rules out SIGPIPE.
 */
static bool
wake(const char *path)
{
	const int fd = open_fifo(path, O_RDWR);

	if (fd < 0)
		return false;
	(void)!write(fd, "", 1);
	close(fd);
	return true;
}

/* Open a FIFO so that it has POLLHUP whenever it has no writer. Linux reports
 * that only to a reader that has seen a writer, so this is one for a moment. */
static int
open_to_watch(const char *path)
{
	const int fd = open_fifo(path, O_RDONLY);
	const int writer = fd >= 0 ? open_fifo(path, O_WRONLY) : -1;

	if (writer >= 0)
		close(writer);
	return fd;
}

/* The order matters: a worker that leaves removes the name first. */
static bool
has_died(int watched)
{
	struct pollfd p = {.fd = watched};
	struct stat s;

	return poll(&p, 1, 0) == 1 && (p.revents & POLLHUP) != 0 &&
	       fstat(watched, &s) == 0 && s.st_nlink != 0;
}

/* ---- the ring ---- */

static int
compare_paths(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* List the files that begin with the first `len` bytes of `path`. The order
 * does not depend on the locale. Call globfree() in any case. */
static void
list(glob_t *found, const char *path, size_t len)
{
	char pattern[LIFE_PATH_BYTES];

	snprintf(pattern, sizeof pattern, "%.*s*", (int)len, path);
	*found = (glob_t){};
	if (glob(pattern, GLOB_NOSORT, nullptr, found) == 0)
		qsort(found->gl_pathv, found->gl_pathc, sizeof(char *),
		      compare_paths);
}

/* List the ring. Returns the place that the worker's FIFO has, or would have.
 */
static size_t
list_ring(const struct life *l, glob_t *ring)
{
	size_t at = 0;

	list(ring, l->paths[0], GROUP_LEN);
	while (at < ring->gl_pathc &&
	       strcmp(ring->gl_pathv[at], l->paths[0]) < 0)
		at++;
	return at;
}

/* Wake the workers that should watch this one. */
static void
wake_watchers(const struct life *l)
{
	glob_t ring;
	const size_t at = list_ring(l, &ring), size = ring.gl_pathc;

	for (size_t i = 1, count = 1; i <= size && count < LIFE_POLLS; i++)
		count += wake(ring.gl_pathv[(at + size - i) % size]);
	globfree(&ring);
}

static void
close_from(struct life *l, size_t first)
{
	for (size_t i = first; i < LIFE_POLLS; i++) {
		if (l->polls[i].fd >= 0)
			close(l->polls[i].fd);
		l->polls[i].fd = -1;
	}
}

static void
watch_next(struct life *l)
{
	glob_t ring;
	const size_t at = list_ring(l, &ring), size = ring.gl_pathc;

	close_from(l, 1);
	for (size_t i = 0, count = 1; i < size && count < LIFE_POLLS; i++) {
		const char *const path = ring.gl_pathv[(at + i) % size];

		if (strncmp(path, l->paths[0], PROCESS_LEN) == 0) {
			/* It cannot die alone, and watches what follows. */
			count += strcmp(path, l->paths[0]) != 0;
		} else if (strlen(path) > PROCESS_LEN &&
			   strlen(path) < LIFE_PATH_BYTES) {
			memcpy(l->paths[count], path, strlen(path) + 1);
			l->polls[count].fd = open_to_watch(path);
			count += l->polls[count].fd >= 0;
		}
	}
	globfree(&ring);
}

/* Delete the lease of the dead worker whose FIFO is polls[i], and then the
 * FIFO. False: the FIFO stays. */
static bool
end_lease(const struct life *l, size_t i, struct rk_client *client)
{
	const char *const path = l->paths[i];
	const char *const name = path + PROCESS_LEN;
	const char *const dash = strrchr(name, '-');
	char key[sizeof l->folder + LIFE_PATH_BYTES];
	struct rk_error ignored;
	struct stat s;
	rk_index there;

	if (dash != nullptr && fstat(l->polls[i].fd, &s) == 0 &&
	    (s.st_mode & KEEPS_LEASE) == 0) {
		const struct rk_keyed keyed = {
			.key = key, .only_if = dash + 1, .reserved = true};

		snprintf(key, sizeof key, "%s%.*s", l->folder,
			 (int)(dash - name), name);
		(void)!rk_client_key_delete(client, &keyed, &there, &ignored);
	}
	return !rk_client_cancelled(client) &&
	       (unlink(path) == 0 || errno == ENOENT);
}

/* ---- a worker's own FIFO ---- */

/* Remove the FIFOs of any group whose leases have run out long ago. */
static void
remove_leftovers(void)
{
	const time_t old =
		(time_t)((clock_wall_ms() - LIMIT_LEASE_MAX_MS) / 1000);
	glob_t all;

	list(&all, PREFIX, strlen(PREFIX));
	for (size_t i = 0; i < all.gl_pathc; i++) {
		const char *const path = all.gl_pathv[i];
		struct stat s;
		int fd;

		if (lstat(path, &s) < 0 || !is_own_fifo(&s) || s.st_mtime > old)
			continue;
		fd = open_to_watch(path);
		if (has_died(fd))
			unlink(path);
		if (fd >= 0)
			close(fd);
	}
	globfree(&all);
}

/* The process id alone would not do: a restarted container has the same one. */
static uint32_t
process_number(void)
{
	static _Atomic uint32_t salt;
	uint32_t unset = 0;

	atomic_compare_exchange_strong(&salt, &unset,
				       (uint32_t)prng_entropy() | 1);
	return salt + (uint32_t)getpid();
}

/* False: the path is too long. */
static bool
set_names(struct life *l, const char *cluster, const struct lock_grant *lease)
{
	const char *const name = strrchr(lease->key, '/') + 1;
	const size_t folder_len = (size_t)(name - lease->key);
	const uint64_t hash =
		hash_fnv(hash_fnv(HASH_FNV_EMPTY, cluster, strlen(cluster)),
			 lease->key, folder_len);

	snprintf(l->folder, sizeof l->folder, "%.*s", (int)folder_len,
		 lease->key);
	return snprintf(l->paths[0], LIFE_PATH_BYTES,
			PREFIX "%016" PRIx64 "-%08" PRIx32 "-%s-%" PRIu64, hash,
			process_number(), name, lease->fence) < LIFE_PATH_BYTES;
}

static struct path
early_path(const struct life *l)
{
	return path_printf(EARLY_PREFIX "%s", l->paths[0] + strlen(PREFIX));
}

/* Make a FIFO with the early name. Returns the descriptor, or -1. */
static int
make_fifo(const struct life *l)
{
	const struct path early = early_path(l);
	int fd;

	if (mkfifo(early.text, MODE) < 0)
		return -1;
	fd = open_fifo(early.text, O_RDWR);
	if (fd < 0)
		unlink(early.text);
	return fd;
}

/* Give the FIFO its name in the ring. */
static void
publish(const struct life *l)
{
	if (rename(early_path(l).text, l->paths[0]) == 0)
		wake_watchers(l);
	else
		unlink(early_path(l).text);
}

static bool
is_deleted(int fd)
{
	struct stat s;

	return fstat(fd, &s) == 0 && s.st_nlink == 0;
}

/* Put a new FIFO in the place of the worker's descriptor, which others may be
 * using. Returns a reader of the old FIFO, or -1. */
static int
replace_fifo(const struct life *l)
{
	const int old = open(path_printf("/proc/self/fd/%d", life_fd(l)).text,
			     O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	const int fresh = old >= 0 ? make_fifo(l) : -1;
	struct stat s;

	if (fresh < 0) {
		if (old >= 0)
			close(old);
		return -1;
	}
	dup3(fresh, life_fd(l), O_CLOEXEC);
	close(fresh);
	if (fstat(old, &s) == 0)
		fchmod(life_fd(l), s.st_mode & (MODE | KEEPS_LEASE));
	return old;
}

/* Replace a FIFO that was deleted, as by systemd-logind at a logout. The new
 * one proves nothing about the processes that have the old one, so it gets its
 * name only when those have ended. */
static void
restore_fifo(struct life *l)
{
	struct pollfd old = {.fd = l->old_fd};

	if (old.fd < 0 && is_deleted(life_fd(l)))
		l->old_fd = old.fd = replace_fifo(l);
	if (old.fd < 0 || poll(&old, 1, 0) != 1)
		return;
	close(old.fd);
	l->old_fd = -1;
	publish(l);
}

void
life_serve(struct life *l, struct rk_client *client)
{
	char wakeups[256];
	size_t i = 1;

	(void)!read(life_fd(l), wakeups, sizeof wakeups);
	restore_fifo(l);
	while (i < LIFE_POLLS && !has_died(l->polls[i].fd))
		i++;
	if (i == LIFE_POLLS || end_lease(l, i, client))
		watch_next(l);
	else
		close_from(l, 1);
}

void
life_init(struct life *l)
{
	for (size_t i = 0; i < LIFE_POLLS; i++)
		l->polls[i] = (struct pollfd){.fd = -1};
	l->polls[0].events = POLLIN;
	l->old_fd = -1;
}

void
life_begin(struct life *l, const char *cluster, const struct lock_grant *lease)
{
	if (cluster[0] == '\0' || !set_names(l, cluster, lease))
		return;
	remove_leftovers();
	l->keeps_lease = false;
	l->polls[0].fd = make_fifo(l);
	if (life_fd(l) < 0)
		return;
	publish(l);
	watch_next(l);
}

void
life_touch(const struct life *l)
{
	if (life_fd(l) < 0)
		return;
	futimens(life_fd(l), nullptr);
	if (l->old_fd >= 0 || is_deleted(life_fd(l)))
		(void)!write(life_fd(l), "", 1);
}

void
life_keep_lease(struct life *l, bool keeps_lease)
{
	if (keeps_lease != l->keeps_lease && life_fd(l) >= 0)
		fchmod(life_fd(l), keeps_lease ? MODE | KEEPS_LEASE : MODE);
	l->keeps_lease = keeps_lease;
}

int
life_fd(const struct life *l)
{
	return l->polls[0].fd;
}

void
life_end(struct life *l, bool is_own)
{
	if (is_own && life_fd(l) >= 0) {
		unlink(l->old_fd >= 0 ? early_path(l).text : l->paths[0]);
		/* A child may keep the FIFO open, so there may be no hangup. */
		wake_watchers(l);
	}
	if (l->old_fd >= 0)
		close(l->old_fd);
	l->old_fd = -1;
	close_from(l, 0);
}
