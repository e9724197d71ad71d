/* member.c - members inside of a program; each part is a test of member.bats.
 *
 * It prints nothing unless a check fails, and works in the current
 * directory. */

#include <dirent.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "raftkit_member.h"
#include "raftkit_tls.h"

#define PATIENCE_MS 120000

#define EXPECT(is_true) expect(is_true, #is_true, __LINE__)
#define OK(call)        EXPECT((call) == RK_OK)
#define WAIT_FOR(is_true)                                                      \
	for (int waited = 0; !(is_true); waited += 5, usleep(5000))            \
	expect(waited < PATIENCE_MS, #is_true, __LINE__)

/* A member, its trace, and a machine that counts entries. */
struct node {
	struct rk_server *server;
	char dir[16];
	struct rk_member member;
	struct rk_member_options options;
	struct rk_machine machine;
	atomic_uint count;
	const char *wanted; /* Text to look for in the trace. */
	atomic_uint seen;
	atomic_int seen_level;
	atomic_bool tries_stop; /* In the callbacks. */
	atomic_uint trace_refusals, apply_refusals;
};

static thread_local struct rk_error err;
static char **args;

static void
expect(bool is_true, const char *what, int line)
{
	if (is_true)
		return;
	fprintf(stderr, "line %d: not %s; last error: %s\n", line, what,
		err.text);
	/* In exit(), OpenSSL would free what the members still use. */
	_exit(1);
}

static bool
is_stop_refused(const struct node *n)
{
	return n->tries_stop && rk_member_stop(n->server, &err) == RK_USAGE &&
	       rk_member_reload(n->server, &err) == RK_USAGE;
}

static void
trace(void *user, enum rk_trace_level level, const char *text)
{
	struct node *n = user;

	EXPECT(strchr(text, '\n') == nullptr);
	EXPECT(level != RK_TRACE_DEBUG || n->member.verbose);
	n->trace_refusals += is_stop_refused(n);
	if (n->wanted != nullptr && strstr(text, n->wanted) != nullptr) {
		n->seen_level = level;
		n->seen++;
	}
}

static enum rk_code
begin(void *user, struct rk_error *why)
{
	struct node *n = user;

	(void)why;
	n->count = 0;
	return RK_OK;
}

static enum rk_code
apply(void *user, const struct rk_entry *entries, size_t count,
      struct rk_replies *replies, struct rk_error *why)
{
	struct node *n = user;

	(void)why;
	n->apply_refusals += is_stop_refused(n);
	for (size_t i = 0; i < count; i++, n->count++)
		rk_reply(replies, entries[i].data, entries[i].len);
	return RK_OK;
}

static void
init(struct node *n, unsigned id)
{
	*n = (struct node){
		.member = {.dir = n->dir, .id = id, .listen = "127.0.0.1:0"},
		.options = {.machine = &n->machine, .trace = trace, .user = n},
		.machine = {.user = n, .begin = begin, .apply = apply}};
	snprintf(n->dir, sizeof n->dir, "d%u", id);
}

static enum rk_code
start(struct node *n)
{
	return rk_member_start(&n->member, &n->options, &n->server, &err);
}

static enum rk_code
stop(const struct node *n)
{
	return rk_member_stop(n->server, &err);
}

/* `certs`: a certificate directory; null: no TLS. */
static struct rk_client *
connect_to(const char *endpoints, const char *certs)
{
	struct rk_client_options options = {endpoints, PATIENCE_MS, nullptr};
	struct rk_tls tls = {.dir = certs};
	struct rk_client *c;

	OK(certs != nullptr ? rk_client_open_tls(&options, &tls, &c, &err)
			    : rk_client_open(&options, &c, &err));
	return c;
}

/* Append the number `seq`, once. */
static enum rk_code
append(struct rk_client *c, unsigned seq)
{
	char text[16];
	struct rk_data data = {text,
			       (size_t)snprintf(text, sizeof text, "%u", seq)};
	struct rk_batch batch = {&data, 1, "test", seq, false};
	struct rk_appended done;

	return rk_client_append(c, &batch, &done, &err);
}

static void
append_at(const struct node *n, unsigned seq)
{
	struct rk_client *c = connect_to(rk_member_url(n->server), nullptr);

	OK(append(c, seq));
	rk_client_close(c);
}

static bool
check_next(void *user, const struct rk_entry *entry)
{
	unsigned *count = user;
	char text[16];

	EXPECT(entry->len ==
	       (size_t)snprintf(text, sizeof text, "%u", ++*count));
	EXPECT(memcmp(entry->data, text, entry->len) == 0);
	return true;
}

static void
check_log(struct rk_client *c, unsigned last)
{
	unsigned count = 0;

	OK(rk_client_read(c, &(struct rk_read){}, check_next, &count, &err));
	EXPECT(count == last);
}

static bool
is_readable(int fd, int limit_ms)
{
	return poll(&(struct pollfd){fd, POLLIN, 0}, 1, limit_ms) == 1;
}

static unsigned
count_files(const char *path)
{
	DIR *dir = opendir(path);
	unsigned count = 0;

	EXPECT(dir != nullptr);
	while (readdir(dir) != nullptr)
		count++;
	closedir(dir);
	return count;
}

/* ---- the parts ---- */

/* Apart from the ports of raft-cluster; see tests/tools/ports/shuf. */
static int
first_port(void)
{
	const char *own = getenv("TEST_PORTS");

	if (own != nullptr && own[0] != '\0')
		return (int)strtol(own, nullptr, 10) + 200;
	return 10000 + getpid() % 3000 * 3;
}

/* The next free port. It is below those that the kernel hands out while a
 * member is stopped. */
static int
free_port(int after)
{
	struct sockaddr_in at = {.sin_family = AF_INET,
				 .sin_addr = {htonl(INADDR_LOOPBACK)}};
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	do {
		EXPECT(after < 32000);
		at.sin_port = htons((uint16_t)++after);
	} while (bind(fd, (struct sockaddr *)&at, sizeof at) < 0);
	close(fd);
	return after;
}

/* Start with the certificates in `certs`; the settings are freed at once. */
static void
start_secure(struct node *n, const char *certs)
{
	struct rk_settings *settings = rk_settings_new();

	OK(rk_settings_set(settings, "tls", certs, "test", &err));
	n->member.settings = settings;
	OK(start(n));
	rk_settings_free(settings);
}

static struct node *
find_leader(struct node *nodes)
{
	for (int i = 0; i < 3; i++) {
		if (rk_member_leads(nodes[i].server))
			return &nodes[i];
	}
	return nullptr;
}

static void
try_cluster(void)
{
	static const char *const hosts[] = {"127.0.0.1", nullptr};
	static const char *const certs[] = {"c", "c/member-2", "c/member-3"};
	static const char *const names[] = {"member 1 of cluster",
					    "member 2 of cluster",
					    "member 3 of cluster"};
	int one = free_port(first_port());
	int two = free_port(one), three = free_port(two);
	char cluster[80], endpoints[64];
	struct node nodes[3], *leader;
	struct rk_client *c;
	unsigned i, seq = 0;

	OK(rk_cert_new("c", hosts, 0, &err));
	OK(rk_cert_member("c", 2, hosts, 0, &err));
	OK(rk_cert_member("c", 3, hosts, 0, &err));
	snprintf(cluster, sizeof cluster,
		 "1=127.0.0.1:%d,2=127.0.0.1:%d,3=127.0.0.1:%d", one, two,
		 three);
	snprintf(endpoints, sizeof endpoints, "%d,%d,%d", one, two, three);
	for (i = 0; i < 3; i++) {
		init(&nodes[i], i + 1);
		nodes[i].member.listen = nullptr;
		nodes[i].member.cluster = cluster;
		nodes[i].wanted = names[i];
		start_secure(&nodes[i], certs[i]);
		EXPECT(nodes[i].seen == 1);
		EXPECT(i == 2 || !rk_member_leads(nodes[i].server));
	}
	c = connect_to(endpoints, "c");
	for (i = 0; i < 3; i++) {
		OK(append(c, ++seq));
		WAIT_FOR((leader = find_leader(nodes)) != nullptr);
		OK(stop(leader));
		OK(append(c, ++seq));
		start_secure(leader, certs[leader - nodes]);
	}
	rk_client_close(c);
	EXPECT(strncmp(rk_member_url(nodes->server), "https://", 8) == 0);
	c = connect_to(rk_member_url(nodes->server), "c");
	check_log(c, seq);
	rk_client_close(c);
	for (i = 0; i < 3; i++)
		WAIT_FOR(nodes[i].count == seq);
	for (i = 0; i < 3; i++)
		OK(stop(&nodes[i]));
}

static void
try_reload(void)
{
	struct rk_client *c;
	enum rk_code rc;
	struct node n;
	size_t count;

	OK(rk_cert_new("c", (const char *[]){"127.0.0.1", nullptr}, 0, &err));
	OK(rk_cert_client("c", "ann", RK_SCOPE_APPEND, 0, &err));
	init(&n, 1);
	start_secure(&n, "c");
	EXPECT(rename("c/key.pem", "key.pem") == 0);
	EXPECT(rk_member_reload(n.server, &err) != RK_OK);
	EXPECT(strstr(err.text, "key.pem") != nullptr);
	c = connect_to(rk_member_url(n.server), "c/ann");
	OK(append(c, 1));
	rk_client_close(c);
	EXPECT(rename("key.pem", "c/key.pem") == 0);
	OK(rk_cert_revoke("c", "ann", &count, &err));
	OK(rk_member_reload(n.server, &err));
	c = connect_to(rk_member_url(n.server), "c/ann");
	/* A slow denial leaves the outcome unknown. */
	while ((rc = append(c, 2)) == RK_UNKNOWN)
		continue;
	EXPECT(rc == RK_DENIED);
	rk_client_close(c);
	OK(stop(&n));
}

static void *
restart_often(void *arg)
{
	struct node *n = arg;

	for (unsigned seq = 1; seq <= 5; seq++) {
		err.code = RK_ABSENT;
		OK(start(n));
		OK(stop(n));
		EXPECT(err.code == RK_ABSENT);
		OK(start(n));
		append_at(n, seq);
		EXPECT(n->count == seq);
		OK(stop(n));
	}
	return nullptr;
}

/* The sanitizers find leaks of memory. */
static void
try_restarts(void)
{
	unsigned fds = count_files("/proc/self/fd"), i;
	unsigned tasks = count_files("/proc/self/task");
	struct node nodes[3];
	pthread_t threads[3];

	for (i = 0; i < 3; i++) {
		init(&nodes[i], i + 1);
		pthread_create(&threads[i], nullptr, restart_often, &nodes[i]);
	}
	for (i = 0; i < 3; i++)
		pthread_join(threads[i], nullptr);
	EXPECT(count_files("/proc/self/fd") == fds);
	/* The thread sanitizer has one of its own by now. */
	WAIT_FOR(count_files("/proc/self/task") <= tasks + 1);
}

static void
try_refusals(void)
{
	unsigned fds = count_files("/proc/self/fd");
	struct node n, twin;
	pid_t child;
	int status, ends[2];

	init(&n, 1);
	init(&twin, 1);
	OK(rk_member_start(&n.member, nullptr, &n.server, &err));
	for (int i = 0; i < 2; i++) {
		EXPECT(start(&twin) == RK_REJECTED && twin.server == nullptr);
		EXPECT(strstr(err.text, "d1: locked by another member"));
	}
	/* Those attempts must not have released the lock for others. */
	status = system("timeout 100 raft-node serve -D d1 --id=1 -l 0 2>said");
	EXPECT(WEXITSTATUS(status) == RK_REJECTED);
	init(&twin, 2);
	twin.member.listen = rk_member_url(n.server);
	EXPECT(start(&twin) == RK_FAILED && strstr(err.text, "in use"));
	twin.options.spare[7] = 1;
	EXPECT(start(&twin) == RK_USAGE);
	EXPECT(rk_member_start(&(struct rk_member){.id = 1}, nullptr,
			       &twin.server, &err) == RK_USAGE);
	OK(rk_member_stop(nullptr, &err));

	/* A child has no member, and does not keep its directory locked. */
	EXPECT(pipe(ends) == 0);
	child = fork();
	if (child == 0) {
		close(ends[1]);
		_exit(is_readable(ends[0], PATIENCE_MS) ? (int)stop(&n) : 1);
	}
	OK(stop(&n));
	OK(start(&n));
	OK(stop(&n));
	close(ends[0]);
	close(ends[1]);
	EXPECT(waitpid(child, &status, 0) == child);
	EXPECT(WEXITSTATUS(status) == RK_USAGE);
	EXPECT(count_files("/proc/self/fd") == fds);
}

static void
try_callbacks(void)
{
	struct node n;

	init(&n, 1);
	n.member.verbose = true;
	OK(start(&n));
	n.tries_stop = true;
	append_at(&n, 1);
	OK(stop(&n));
	EXPECT(n.apply_refusals == 1 && n.trace_refusals > 0);
}

static void
try_process(void)
{
	struct rk_snapshot taken;
	struct rk_client *c;
	struct rlimit limit;
	sigset_t set, old;
	struct stat st;
	struct node n;

	EXPECT(getrlimit(RLIMIT_NOFILE, &limit) == 0);
	limit.rlim_cur = 256;
	EXPECT(setrlimit(RLIMIT_NOFILE, &limit) == 0);
	umask(002);
	init(&n, 1);
	n.member.listen = "127.0.0.1:0,unix:socket";
	OK(start(&n));
	EXPECT(getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur == 256);
	EXPECT(umask(002) == 002);
	EXPECT(stat("socket", &st) == 0 && (st.st_mode & 0777) == 0770);

	/* Blocked only now: the member's threads must block it themselves. */
	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	pthread_sigmask(SIG_BLOCK, &set, &old);
	EXPECT(!sigismember(&old, SIGTERM));
	kill(getpid(), SIGTERM);
	append_at(&n, 1);
	EXPECT(sigpending(&set) == 0 && sigismember(&set, SIGTERM));
	EXPECT(!is_readable(rk_member_fd(n.server), 0));

	EXPECT(mkdir("elsewhere", 0700) == 0 && chdir("elsewhere") == 0);
	c = connect_to(rk_member_url(n.server), nullptr);
	OK(rk_client_snapshot_take(c, &taken, &err));
	rk_client_close(c);
	OK(stop(&n));
}

/* Its disk fails. SIGXFSZ would end this process. */
static void
try_end(void)
{
	struct rk_client *c;
	struct rlimit old;
	struct node n;
	bool is_appended;

	init(&n, 1);
	n.wanted = "File too large";
	OK(start(&n));
	append_at(&n, 1);
	OK(rk_client_open(&(struct rk_client_options){rk_member_url(n.server),
						      500, nullptr},
			  &c, &err));
	EXPECT(getrlimit(RLIMIT_FSIZE, &old) == 0);
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){1, old.rlim_max});
	do
		is_appended = append(c, 2) == RK_OK;
	while (!is_appended && !is_readable(rk_member_fd(n.server), 1000));
	setrlimit(RLIMIT_FSIZE, &old);
	rk_client_close(c);
	EXPECT(!is_appended && !rk_member_leads(n.server));
	EXPECT(n.seen > 0 && n.seen_level == RK_TRACE_ERROR);
	EXPECT(rk_member_reload(n.server, &err) == RK_FAILED);
	EXPECT(is_readable(rk_member_fd(n.server), 0));
	EXPECT(stop(&n) == RK_FAILED && strstr(err.text, n.wanted) != nullptr);
	OK(start(&n));
	append_at(&n, 2);
	OK(stop(&n));
}

static void
try_program(void)
{
	static char sh[] = "sh", c[] = "-c", text[] = "echo hello >&2; exit 3";
	char *command[] = {sh, c, text, nullptr};
	struct rk_machine *machine = rk_program_new(&(struct rk_program){
		.command = command, .dir = "p", .reply = RK_REPLY_ONE_SHOT});
	struct node n;

	init(&n, 1);
	n.options.machine = machine;
	n.wanted = "program: hello";
	OK(start(&n));
	append_at(&n, 1);
	WAIT_FOR(n.seen == 1);
	OK(stop(&n));
	/* The status is part of the reply, and must not be made up. */
	signal(SIGCHLD, SIG_IGN);
	n.wanted = "its exit status is lost";
	OK(start(&n));
	WAIT_FOR(n.seen > 1);
	OK(stop(&n));
	signal(SIGCHLD, SIG_DFL); /* LeakSanitizer waits for a child. */
	rk_program_free(machine);
}

/* A connection that the member has accepted, and keeps open. */
static int
open_idle(const void *address, socklen_t len)
{
	static const char request[] =
		"GET /v1/status HTTP/1.1\r\nHost: localhost\r\n\r\n";
	const struct sockaddr *to = address;
	int fd = socket(to->sa_family, SOCK_STREAM, 0);

	EXPECT(connect(fd, to, len) == 0);
	EXPECT(write(fd, request, strlen(request)) > 0);
	EXPECT(is_readable(fd, PATIENCE_MS));
	return fd;
}

static void
expect_closed(int fd)
{
	char reply[4096];

	do
		EXPECT(is_readable(fd, PATIENCE_MS));
	while (read(fd, reply, sizeof reply) > 0);
	close(fd);
}

/* Fork a child that does nothing until `*lifeline` is closed. */
static pid_t
fork_worker(int *lifeline)
{
	int ends[2];
	pid_t child;

	EXPECT(pipe(ends) == 0);
	child = fork();
	if (child == 0) {
		close(ends[1]);
		_exit(!is_readable(ends[0], -1));
	}
	close(ends[0]);
	*lifeline = ends[1];
	return child;
}

static void
expect_success(pid_t child)
{
	int status;

	EXPECT(waitpid(child, &status, 0) == child && status == 0);
}

/* Its program fails if it is started twice. */
static struct rk_machine *
single_use_machine(void)
{
	static char sh[] = "sh", c[] = "-c", text[] = "mkdir ../used && cat";
	char *command[] = {sh, c, text, nullptr};

	return rk_program_new(
		&(struct rk_program){.command = command, .dir = "p"});
}

static void
try_fork(void)
{
	const int port = free_port(first_port());
	const struct sockaddr_in tcp = {.sin_family = AF_INET,
					.sin_port = htons((uint16_t)port),
					.sin_addr = {htonl(INADDR_LOOPBACK)}};
	const struct sockaddr_un path = {AF_UNIX, "socket"};
	struct rk_machine *machine = single_use_machine();
	int by_tcp, by_path, lifeline;
	pid_t child, worker;
	char listen[64];
	struct node n;

	init(&n, 1);
	snprintf(listen, sizeof listen, "127.0.0.1:%d,unix:socket", port);
	n.member.listen = listen;
	n.options.machine = machine;
	OK(start(&n));
	append_at(&n, 1);

	/* A child that cleans up takes nothing away. */
	child = fork();
	if (child == 0) {
		EXPECT(stop(&n) == RK_USAGE);
		rk_program_free(machine);
		_exit(0);
	}
	expect_success(child);
	append_at(&n, 2);
	by_tcp = open_idle(&tcp, sizeof tcp);
	by_path = open_idle(&path, sizeof path);

	/* A child that stays keeps nothing in use. */
	worker = fork_worker(&lifeline);
	OK(stop(&n));
	EXPECT(rmdir("used") == 0);
	OK(start(&n));
	expect_closed(by_tcp);
	expect_closed(by_path);
	append_at(&n, 3);
	close(lifeline);
	expect_success(worker);
	close(open_idle(&tcp, sizeof tcp));
	close(open_idle(&path, sizeof path));
	OK(stop(&n));
	rk_program_free(machine);
}

static void *
terminate_when_listening(void *unused)
{
	WAIT_FOR(access("socket", F_OK) == 0);
	kill(getpid(), SIGTERM);
	return unused;
}

static void
try_ready_fd(void)
{
	struct rk_member m = {.dir = "d", .id = 1, .listen = "0,unix:socket"};
	struct rk_server *s;
	char line[64] = "";
	pthread_t thread;
	struct stat st;
	sigset_t set;
	int ends[2];

	close(0);
	EXPECT(open("precious", O_RDWR | O_CREAT, 0600) == 0);
	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	pthread_sigmask(SIG_BLOCK, &set, nullptr);
	pthread_create(&thread, nullptr, terminate_when_listening, nullptr);
	OK(rk_serve(&m, &err));
	pthread_join(thread, nullptr);
	EXPECT(fstat(0, &st) == 0 && st.st_size == 0);

	EXPECT(pipe2(ends, O_NONBLOCK) == 0);
	m.ready_fd = ends[1];
	OK(rk_member_start(&m, nullptr, &s, &err));
	EXPECT(read(ends[0], line, sizeof line - 1) > 0);
	EXPECT(strstr(line, rk_member_url(s)) == line + strlen("ready "));
	for (int i = 0; i < 4; i++) {
		struct rk_server *none;

		EXPECT(pipe2(ends, O_NONBLOCK) == 0);
		m.ready_fd = ends[1];
		m.id = i < 2 ? 1 : 0;
		EXPECT((i % 2 == 0
				? rk_serve(&m, &err)
				: rk_member_start(&m, nullptr, &none, &err)) ==
		       (i < 2 ? RK_REJECTED : RK_USAGE));
		EXPECT(read(ends[0], line, sizeof line) == 0);
	}
	OK(rk_member_stop(s, &err));
}

/* Run member 3 of the cluster args[1] in args[0], until the file `stop` exists.
 * The file `leads` exists while it leads. */
static void
run_beside(void)
{
	struct rk_member m = {.dir = args[0], .id = 3, .cluster = args[1]};
	struct rk_server *s;

	OK(rk_member_start(&m, nullptr, &s, &err));
	while (access("stop", F_OK) < 0) {
		if (rk_member_leads(s))
			close(creat("leads", 0600));
		else
			unlink("leads");
		EXPECT(!is_readable(rk_member_fd(s), 20));
	}
	OK(rk_member_stop(s, &err));
}

int
main(int argc, char **argv)
{
	static const struct {
		const char *name;
		void (*run)(void);
	} parts[] = {{"cluster", try_cluster},
		     {"reload", try_reload},
		     {"restarts", try_restarts},
		     {"refusals", try_refusals},
		     {"callbacks", try_callbacks},
		     {"process", try_process},
		     {"end", try_end},
		     {"program", try_program},
		     {"fork", try_fork},
		     {"ready-fd", try_ready_fd},
		     {"beside", run_beside}};

	for (size_t i = 0; argc > 1 && i < sizeof parts / sizeof *parts; i++) {
		if (strcmp(argv[1], parts[i].name) == 0) {
			args = argv + 2;
			parts[i].run();
			return 0;
		}
	}
	return 2;
}
