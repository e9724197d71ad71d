/* cluster.c - real members on a network of their own: the processes. */

#include "cluster.h"
#include "safe.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <linux/close_range.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"

#define DISK_OPTIONS "size=512m"

#define SPARE_MEMBERS 2

/* With so many processes that want each processor, members still do well. */
#define LOAD_FINE     5
#define SLOWNESS_MOST 10

/* For who leads, in the middle of a fault; for all else. */
#define QUICK_MS   400
#define PATIENT_MS 1500

/* For the state after all faults: on a busy machine, the TLS handshakes with
 * all members may take seconds. */
#define CALM_MS 15000

void
nap_ms(uint64_t ms)
{
	struct timespec t = {(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};

	while (nanosleep(&t, &t) < 0 && errno == EINTR)
		continue;
}

void
cluster_fail(struct cluster *c, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	fprintf(stderr, "# ");
	vfprintf(stderr, format, args);
	fprintf(stderr, "\n");
	va_end(args);
	c->failures++;
}

void
cluster_note(const struct cluster *c, const char *format, ...)
{
	struct timespec now;
	va_list args;

	if (!c->is_verbose)
		return;
	clock_gettime(CLOCK_MONOTONIC, &now);
	va_start(args, format);
	fprintf(stderr, "# %ld.%03ld ", (long)now.tv_sec,
		now.tv_nsec / 1000000);
	vfprintf(stderr, format, args);
	fprintf(stderr, "\n");
	va_end(args);
}

struct member *
cluster_member(struct cluster *c, rk_id id)
{
	assert(id >= 1);
	assert(id <= c->count);
	return &c->members[id - 1];
}

void
cluster_endpoint(const struct cluster *c, rk_id id, char to[32])
{
	if (c->has_nginx)
		snprintf(to, 32, "10.9.0.254:%" PRIu64, 7400 + id);
	else
		wires_address(id, to);
}

void
cluster_endpoints(const struct cluster *c, uint64_t turn,
		  char to[ENDPOINTS_BYTES])
{
	char endpoint[32];
	size_t len = 0, i;

	for (i = 0; i < c->count; i++) {
		const rk_id id = 1 + (turn + i) % c->count;

		cluster_endpoint(c, id, endpoint);
		len += (size_t)snprintf(to + len, ENDPOINTS_BYTES - len, "%s%s",
					len > 0 ? "," : "", endpoint);
	}
}

pid_t
cluster_shell(const struct cluster *c, const char *format, ...)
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
		if (!c->has_nginx || wires_enter(WIRES_OUTSIDE))
			execl("/bin/sh", "sh", "-c", command, (char *)nullptr);
		_exit(127);
	}
	return pid;
}

/* ---- files ---- */

static void
path_of(const struct cluster *c, rk_id id, const char *what, char to[192])
{
	snprintf(to, 192, "%s/%" PRIu64 "%s", c->dir, id, what);
}

static bool
member_open(struct cluster *c, rk_id id)
{
	struct member *m = cluster_member(c, id);
	char path[192];
	int fd;
	bool ok;

	m->id = id;
	path_of(c, id, ".clock", path);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	ok = fd >= 0 && ftruncate(fd, sizeof(int64_t)) == 0;
	if (fd >= 0)
		close(fd);
	path_of(c, id, "", path);
	if (ok && mkdir(path, 0700) == 0 &&
	    mount("none", path, "tmpfs", 0, DISK_OPTIONS) == 0)
		return true;
	fprintf(stderr, "net-run: %s: %s\n", path, strerror(errno));
	return false;
}

/* ---- processes ---- */

/* The command line of a member. */
struct command {
	char text[24][640];
	char *args[26];
	size_t count;
};

static void __attribute__((format(printf, 2, 3)))
add(struct command *command, const char *format, ...)
{
	char *to = command->text[command->count];
	va_list args;

	assert(command->count < LEN(command->text));
	va_start(args, format);
	vsnprintf(to, sizeof command->text[0], format, args);
	va_end(args);
	command->args[command->count++] = to;
}

static void
compose(const struct cluster *c, const struct member *m, struct command *to)
{
	char address[32];
	char certs[192];
	const char *word;
	int len;

	*to = (struct command){};
	wires_address(m->id, address);
	add(to, "%s/raft-node",
	    m->is_released ? RELEASED_PROGRAMS : c->programs);
	add(to, "serve");
	if (safe_dir(m->id, certs, sizeof certs)) {
		add(to, "--tls=%s", certs);
		add(to, "--require-tls");
	} else {
		add(to, "--insecure");
	}
	add(to, "--listen=%s", address);
	add(to, "--data-dir=%s/%" PRIu64 "/data", c->dir, m->id);
	add(to, "--id=%" PRIu64, m->id);
	add(to, "--election-timeout-min=%" PRIu64 "ms",
	    c->slowness * ELECTION_LEAST_MS);
	add(to, "--election-timeout-max=%" PRIu64 "ms",
	    c->slowness * ELECTION_MOST_MS);
	add(to, "--heartbeat-interval=%" PRIu64 "ms",
	    c->slowness * HEARTBEAT_MS);
	add(to, "--snapshot-logs-since-last=%" PRIu64, c->snapshot_logs);
	add(to, "--trailing-entries=%" PRIu64, c->trailing);
	/* Our entries would shrink to nothing. */
	if (c->is_narrow)
		add(to, "--compression=off");
	wires_address(m->joins_at, address);
	if (m->joins_at != 0)
		add(to, "--join=http://%s", address);
	else
		add(to, "--cluster=%s", c->first_members);
	if (m->is_witness) {
		add(to, "--witness");
		return;
	}
	for (word = c->machine != nullptr ? c->machine : ""; *word != '\0';
	     word += len + (word[len] == '\n')) {
		len = (int)strcspn(word, "\n");
		add(to, "%.*s", len, word);
	}
}

/* In the child. */
[[noreturn]] static void
serve(const struct cluster *c, const struct member *m)
{
	struct command command;
	char preload[192];
	char path[192];

	compose(c, m, &command);
	path_of(c, m->id, ".trace", path);
	/* Linux shares processors among sessions: see autogroup in sched(7). So
	 * each member gets as much time as if it were alone, not what clients
	 * leave it. */
	setsid();
	if (!wires_enter(m->id) || prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 ||
	    freopen(path, "a", stderr) == nullptr ||
	    dup2(STDERR_FILENO, STDOUT_FILENO) < 0 ||
	    close_range(3, ~0U, CLOSE_RANGE_CLOEXEC) < 0)
		_exit(126);
	/* A seeded bug is in a library that only this version can use. */
	if (m->is_released)
		unsetenv("LD_LIBRARY_PATH");
	if (c->has_clocks) {
		snprintf(preload, sizeof preload, "%s/net-clock.so",
			 c->helpers);
		path_of(c, m->id, ".clock", path);
		setenv("NET_CLOCK", path, 1);
		setenv("LD_PRELOAD", preload, 1);
	}
	execv(command.args[0], command.args);
	_exit(127);
}

void
member_start(struct cluster *c, struct member *m)
{
	cluster_reap(c);
	member_resume(c, m);
	if (m->pid != 0)
		return;
	cluster_note(c, "start %" PRIu64, m->id);
	m->comebacks++;
	m->was_member = true;
	m->is_killed = false;
	m->may_fail = false;
	m->pid = fork();
	assert(m->pid >= 0);
	if (m->pid == 0)
		serve(c, m);
}

static bool
may_end(const struct member *m, int status)
{
	/* Who is new finds nobody to ask, or somebody who knows it as another
	 * that had joined before. */
	if (m->joins_at != 0 && (status == RK_UNREACHABLE ||
				 (m->is_blank && status == RK_REJECTED)))
		return true;
	return m->may_fail && status == RK_FAILED;
}

/* The trace is gone with the cluster, but its end says why. */
static void
read_end(const char *path, char *text, size_t size)
{
	FILE *f = fopen(path, "r");

	text[0] = '\0';
	while (f && fgets(text, (int)size, f))
		continue;
	text[strcspn(text, "\n")] = '\0';
	if (f)
		fclose(f);
}

/* How it ended; complain if it should not have. */
static void
ended(struct cluster *c, struct member *m, int status)
{
	char trace[192], why[256];

	m->pid = 0;
	m->is_paused = false;
	member_mend_disk(c, m);
	if (m->is_killed)
		return;
	cluster_note(c, "member %" PRIu64 " ended: %d", m->id, status);
	if (WIFEXITED(status) && may_end(m, WEXITSTATUS(status)))
		return;
	path_of(c, m->id, ".trace", trace);
	read_end(trace, why, sizeof why);
	cluster_fail(c, "member %" PRIu64 " ended by itself, %s %d: %s", m->id,
		     WIFSIGNALED(status) ? "signal" : "status",
		     WIFSIGNALED(status) ? WTERMSIG(status)
					 : WEXITSTATUS(status),
		     why);
}

void
cluster_reap(struct cluster *c)
{
	struct member *m;
	int status;

	for (m = c->members; m < c->members + c->count; m++) {
		if (m->pid != 0 && waitpid(m->pid, &status, WNOHANG) > 0)
			ended(c, m, status);
	}
}

void
member_kill(struct cluster *c, struct member *m, int number)
{
	int status;

	cluster_reap(c);
	if (m->pid == 0)
		return;
	cluster_note(c, "kill -%d %" PRIu64, number, m->id);
	m->is_killed = true;
	kill(m->pid, number);
	if (number != SIGKILL)
		member_resume(c, m);
	if (waitpid(m->pid, &status, 0) > 0)
		ended(c, m, status);
}

void
member_pause(struct cluster *c, struct member *m)
{
	cluster_reap(c);
	if (m->pid == 0 || m->is_paused)
		return;
	cluster_note(c, "pause %" PRIu64, m->id);
	kill(m->pid, SIGSTOP);
	m->is_paused = true;
}

void
member_resume(struct cluster *c, struct member *m)
{
	if (m->pid == 0 || !m->is_paused)
		return;
	cluster_note(c, "resume %" PRIu64, m->id);
	m->comebacks++;
	kill(m->pid, SIGCONT);
	m->is_paused = false;
}

void
member_wipe(struct cluster *c, struct member *m)
{
	char path[192];

	assert(m->pid == 0);
	m->is_rotten = false;
	path_of(c, m->id, "", path);
	if (umount2(path, MNT_DETACH) < 0 ||
	    mount("none", path, "tmpfs", 0, DISK_OPTIONS) < 0)
		cluster_fail(c, "%s: %s", path, strerror(errno));
}

struct member *
cluster_spare(struct cluster *c)
{
	struct member *m;

	for (m = c->members; m < c->members + c->count; m++) {
		if (!m->is_in && (m->is_out || !m->was_member))
			return m;
	}
	return nullptr;
}

/* One that is up and can be asked, if there is any. */
static rk_id
pick_host(const struct cluster *c, const struct member *m, rk_id old)
{
	const struct member *host;
	rk_id id = 0;

	for (host = c->members; host < c->members + c->count; host++) {
		if (!host->is_in || host->id == old || host == m)
			continue;
		if (host->pid != 0 && !host->is_paused && !host->is_blank)
			return host->id;
		id = host->id;
	}
	return id;
}

void
member_join(struct cluster *c, struct member *m, rk_id old)
{
	member_kill(c, m, SIGKILL);
	member_wipe(c, m);
	m->is_in = true;
	m->is_out = false;
	m->is_removed = false;
	m->is_blank = false;
	m->is_witness = old != 0 && cluster_member(c, old)->is_witness &&
			cluster_member(c, old)->is_removed;
	m->is_released = false;
	m->may_change = true;
	m->joins_at = pick_host(c, m, old);
	cluster_note(c, "%" PRIu64 " joins %" PRIu64, m->id, m->joins_at);
	member_start(c, m);
}

bool
member_remove(struct cluster *c, struct member *m, bool is_patient)
{
	struct rk_member_change change;
	struct rk_error err;

	m->may_change = true;
	if (rk_client_member_remove(is_patient ? c->patient : c->quick, m->id,
				    false, &change, &err) != RK_OK)
		return false;
	cluster_note(c, "%" PRIu64 " is removed", m->id);
	m->is_in = false;
	m->is_out = true;
	m->is_removed = change.changed;
	return true;
}

void
cluster_start(struct cluster *c)
{
	struct member *m;

	cluster_reap(c);
	for (m = c->members; m < c->members + c->count; m++) {
		if (!m->is_in || (m->pid != 0 && !m->is_paused))
			continue;
		if (m->joins_at != 0)
			m->joins_at = pick_host(c, m, 0);
		member_start(c, m);
	}
}

/* ---- disks and clocks ---- */

void
member_break_disk(struct cluster *c, struct member *m, const char *fault,
		  bool may_fail)
{
	char inject[96];
	char pid[16];

	cluster_reap(c);
	if (m->pid == 0 || m->tracer != 0)
		return;
	cluster_note(c, "break disk of %" PRIu64 ": %s", m->id, fault);
	snprintf(inject, sizeof inject, "inject=fdatasync:%s", fault);
	snprintf(pid, sizeof pid, "%d", (int)m->pid);
	m->may_fail = may_fail;
	m->tracer = fork();
	assert(m->tracer >= 0);
	if (m->tracer == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		execlp("strace", "strace", "-f", "-qq", "-o", "/dev/null", "-e",
		       "trace=fdatasync", "-e", inject, "-p", pid,
		       (char *)nullptr);
		_exit(127);
	}
}

void
member_mend_disk(struct cluster *c, struct member *m)
{
	if (m->tracer == 0)
		return;
	cluster_note(c, "mend disk of %" PRIu64, m->id);
	kill(m->tracer, SIGTERM);
	waitpid(m->tracer, nullptr, 0);
	m->tracer = 0;
}

static void
resize_disk(struct cluster *c, struct member *m, const char *options)
{
	char path[192];

	cluster_note(c, "disk of %" PRIu64 ": %s", m->id, options);
	path_of(c, m->id, "", path);
	if (mount("none", path, "tmpfs", MS_REMOUNT, options) < 0)
		cluster_note(c, "%s: %s", path, strerror(errno));
}

void
member_fill_disk(struct cluster *c, struct member *m)
{
	struct statvfs s;
	char options[48];
	char path[192];

	path_of(c, m->id, "", path);
	if (statvfs(path, &s) < 0)
		return;
	snprintf(options, sizeof options, "size=%llu",
		 (unsigned long long)(s.f_blocks - s.f_bfree) * s.f_frsize);
	resize_disk(c, m, options);
}

void
member_free_disk(struct cluster *c, struct member *m)
{
	resize_disk(c, m, DISK_OPTIONS);
}

void
member_set_clock(struct cluster *c, struct member *m, int64_t off_s)
{
	char path[192];
	ssize_t written = 0;
	int fd;

	cluster_note(c, "clock of %" PRIu64 ": %" PRId64 " s", m->id, off_s);
	path_of(c, m->id, ".clock", path);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd >= 0) {
		written = pwrite(fd, &off_s, sizeof off_s, 0);
		close(fd);
	}
	if (written != sizeof off_s)
		cluster_fail(c, "%s: cannot be written", path);
}

/* ---- all of them ---- */

static double
load_per_processor(void)
{
	double load = 0;

	(void)getloadavg(&load, 1);
	return load / (double)sysconf(_SC_NPROCESSORS_ONLN);
}

bool
cluster_host_is_busy(void)
{
	return load_per_processor() > 1;
}

uint64_t
cluster_slowness(void)
{
	double times = load_per_processor() / LOAD_FINE;

	if (times < 1)
		return 1;
	return times < SLOWNESS_MOST ? (uint64_t)times : SLOWNESS_MOST;
}

bool
cluster_is_late(uint64_t begun_ms, uint64_t most_ms)
{
	uint64_t ms = clock_now_ms() - begun_ms;

	return ms > most_ms && ms > most_ms * cluster_slowness();
}

static bool
client_open(struct cluster *c, uint64_t timeout_ms, struct rk_client **client)
{
	struct rk_client_options options = {.timeout_ms = timeout_ms};
	char endpoints[512] = "";
	struct rk_error err;
	char address[32];
	size_t len = 0;
	rk_id id;

	for (id = 1; id <= c->count; id++) {
		wires_address(id, address);
		len += (size_t)snprintf(endpoints + len, sizeof endpoints - len,
					"%s%s", id > 1 ? "," : "", address);
	}
	options.endpoints = endpoints;
	if (safe_client(&options, client, &err) == RK_OK)
		return true;
	fprintf(stderr, "net-run: %s\n", err.text);
	return false;
}

/* Whether the directory of member `id` has a snapshot at `index` or later. */
static bool
has_snapshot(const struct cluster *c, rk_id id, rk_index index)
{
	bool has = false;
	struct dirent *e;
	char path[192];
	DIR *dir;

	path_of(c, id, "/data/snapshot", path);
	dir = opendir(path);
	while (dir != nullptr && !has && (e = readdir(dir)) != nullptr)
		has = fnmatch("*-*.json", e->d_name, 0) == 0 &&
		      strtoull(e->d_name, nullptr, 10) >= index;
	if (dir != nullptr)
		closedir(dir);
	return has;
}

void
member_take_snapshot(struct cluster *c, const struct member *m)
{
	char endpoint[32];
	struct rk_client_options options = {
		.endpoints = endpoint, .timeout_ms = QUICK_MS * c->slowness};
	struct rk_own_snapshot taken;
	struct rk_client *to;
	struct rk_error err;

	wires_address(m->id, endpoint);
	if (safe_client(&options, &to, &err) != RK_OK)
		return;
	if (rk_client_snapshot_take_own(to, &taken, &err) == RK_OK) {
		cluster_note(c, "%" PRIu64 " took a snapshot at %" PRIu64,
			     taken.node, taken.snapshot.index);
		/* A listing may miss one that replaces another meanwhile. */
		if (!has_snapshot(c, taken.node, taken.snapshot.index) &&
		    !has_snapshot(c, taken.node, taken.snapshot.index))
			cluster_fail(c,
				     "snapshot: member %" PRIu64
				     " lacks the one that it took at %" PRIu64,
				     taken.node, taken.snapshot.index);
	}
	rk_client_close(to);
}

static bool
nginx_open(const struct cluster *c)
{
	char command[192];

	snprintf(command, sizeof command,
		 "sh tests/search/net/nginx.sh '%s' %zu", c->dir, c->count);
	return system(command) == 0;
}

bool
cluster_open(struct cluster *c)
{
	char address[32];
	size_t len = 0;
	rk_id id;

	c->slowness = cluster_slowness();
	/* The round trips of a handshake must fit into a timeout. */
	if (c->is_far && c->is_safe)
		c->slowness *= 2;
	c->count = c->first_count + SPARE_MEMBERS;
	if (!wires_open(c->count, c->is_far) ||
	    (c->has_nginx && !nginx_open(c)))
		return false;
	if (c->is_narrow)
		wires_slow(NARROW_ID, NARROW_BYTES);
	for (id = 1; id <= c->first_count; id++) {
		wires_address(id, address);
		len += (size_t)snprintf(c->first_members + len,
					sizeof c->first_members - len,
					"%s%" PRIu64 "=http://%s",
					id > 1 ? "," : "", id, address);
	}
	for (id = 1; id <= c->count; id++) {
		if (!member_open(c, id))
			return false;
	}
	if (c->is_safe && !safe_open(c->dir, c->count, wires_address))
		return false;
	for (id = 1; id <= c->first_count; id++) {
		cluster_member(c, id)->is_in = true;
		member_start(c, cluster_member(c, id));
	}
	return client_open(c, QUICK_MS * c->slowness, &c->quick) &&
	       client_open(c, PATIENT_MS * c->slowness, &c->patient) &&
	       client_open(c, CALM_MS, &c->calm);
}

void
cluster_stop(struct cluster *c, int number)
{
	struct member *m;
	int status;

	cluster_reap(c);
	/* Who notices that the leader is gone elects another at once, which
	 * adds an entry that not everybody has. So nobody shall notice. */
	for (m = c->members; m < c->members + c->count; m++) {
		if (number == SIGKILL)
			member_pause(c, m);
	}
	for (m = c->members; m < c->members + c->count; m++) {
		m->is_killed = true;
		if (m->pid != 0)
			kill(m->pid, number);
	}
	for (m = c->members; m < c->members + c->count; m++) {
		if (m->pid == 0 || waitpid(m->pid, &status, 0) < 0)
			continue;
		if (number != SIGKILL && status != 0)
			cluster_fail(c, "member %" PRIu64 " stopped with %d",
				     m->id, status);
		ended(c, m, status);
	}
}

void
cluster_close(struct cluster *c)
{
	cluster_stop(c, SIGKILL);
	rk_client_close(c->quick);
	rk_client_close(c->patient);
	rk_client_close(c->calm);
}

rk_id
cluster_leader(struct cluster *c)
{
	struct rk_cluster_status *s;
	struct rk_error err;
	rk_id leader;

	if (rk_client_status(c->quick, &s, &err) != RK_OK)
		return 0;
	leader = s->leader <= c->count ? s->leader : 0;
	rk_cluster_status_free(s);
	return leader;
}
