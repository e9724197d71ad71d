/* knock.c - a raft-node, and raw connections to it. */

#include "knock.h"

#include <assert.h>
#include <ftw.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"

#define READ_BYTES 65536

/* After a whole reply, for so long nothing more comes. */
#define QUIET_MS 30

static void
run_node(const struct host *h, bool of_three, unsigned descriptors, int ready)
{
	const char *bin = getenv("RAFTKIT_BIN");
	struct rlimit limit = {descriptors, descriptors};
	char path[512];
	char listen[64];
	char cluster[128];
	char fd[32];

	if (descriptors > 0)
		setrlimit(RLIMIT_NOFILE, &limit);
	snprintf(path, sizeof path, "%s/raft-node",
		 bin != nullptr ? bin : "build/plain/bin");
	snprintf(fd, sizeof fd, "--ready-fd=%d", ready);
	snprintf(listen, sizeof listen, "--listen=127.0.0.1:%u", h->port);
	snprintf(cluster, sizeof cluster,
		 "--cluster=1=127.0.0.1:%u,2=127.0.0.1:8,3=127.0.0.1:9",
		 h->port);
	if (freopen("/dev/null", "w", stderr) == nullptr)
		_exit(1);
	execl(path, "raft-node", "serve", "-D", h->dir, "--id=1", "--sync=off",
	      listen, fd, of_three ? cluster : "--quiet", (char *)nullptr);
	_exit(1);
}

/* One that nobody listens on; with luck also a moment later. */
static uint16_t
free_port(void)
{
	struct sockaddr_in at = {.sin_family = AF_INET,
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof at;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert(fd >= 0);
	assert(bind(fd, (const struct sockaddr *)&at, sizeof at) == 0);
	assert(getsockname(fd, (struct sockaddr *)&at, &len) == 0);
	close(fd);
	return ntohs(at.sin_port);
}

void
host_start(struct host *h, bool of_three, unsigned descriptors)
{
	char line[256];
	int ends[2];
	ssize_t n;

	snprintf(h->dir, sizeof h->dir, "/tmp/http-XXXXXX");
	assert(mkdtemp(h->dir) != nullptr);
	assert(pipe(ends) == 0);
	h->port = free_port();
	h->pid = fork();
	assert(h->pid >= 0);
	if (h->pid == 0) {
		close(ends[0]);
		run_node(h, of_three, descriptors, ends[1]);
	}
	close(ends[1]);
	n = read(ends[0], line, sizeof line);
	close(ends[0]);
	if (n <= 0) {
		printf("Bail out! raft-node does not start\n");
		exit(1);
	}
}

static int
remove_one(const char *path, const struct stat *status, int type,
	   struct FTW *walk)
{
	(void)status;
	(void)type;
	(void)walk;
	return remove(path);
}

void
host_stop(struct host *h)
{
	kill(h->pid, SIGKILL);
	waitpid(h->pid, nullptr, 0);
	nftw(h->dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

uint64_t
host_cpu_ms(const struct host *h)
{
	struct timespec used;
	clockid_t clock;

	assert(clock_getcpuclockid(h->pid, &clock) == 0);
	assert(clock_gettime(clock, &used) == 0);
	return (uint64_t)used.tv_sec * 1000 + (uint64_t)used.tv_nsec / 1000000;
}

uint64_t
knock_now_ms(void)
{
	return clock_now_ms();
}

void
knock_open(struct knock *k, const struct host *h)
{
	const struct sockaddr_in to = {
		.sin_family = AF_INET,
		.sin_port = htons(h->port),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
	};
	int rc;

	*k = (struct knock){
		.fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
	assert(k->fd >= 0);
	rc = connect(k->fd, (const struct sockaddr *)&to, sizeof to);
	assert(rc == 0);
	bytes_append_char(&k->got, '\0');
	k->got.len = 0;
}

void
knock_close(struct knock *k)
{
	close(k->fd);
	bytes_close(&k->got);
}

void
knock_send(const struct knock *k, const void *data, size_t len)
{
	const char *p = data;
	ssize_t n;

	while (len > 0) {
		n = send(k->fd, p, len, MSG_NOSIGNAL);
		if (n <= 0)
			return;
		p += n;
		len -= (size_t)n;
	}
}

/* Past a "100 Continue". */
static const char *
final_reply(const struct knock *k)
{
	const char *text = (const char *)k->got.data;
	const char *end;

	while (strncmp(text, "HTTP/1.1 100", 12) == 0) {
		end = strstr(text, "\r\n\r\n");
		if (end == nullptr)
			return "";
		text = end + 4;
	}
	return text;
}

int
knock_status(const struct knock *k)
{
	const char *text = final_reply(k);

	return strncmp(text, "HTTP/1.1 ", 9) == 0
		       ? (int)strtol(text + 9, nullptr, 10)
		       : 0;
}

/* Whether a reply is there with all of its body. */
static bool
is_whole(const struct knock *k)
{
	const char *text = final_reply(k);
	const char *length = strcasestr(text, "\r\nContent-Length: ");
	const char *end = strstr(text, "\r\n\r\n");

	if (end == nullptr)
		return false;
	if (length == nullptr || length > end)
		return true;
	return strlen(end + 4) >= strtoul(length + 18, nullptr, 10);
}

/* Take what comes. With `quiet_ms` not 0, a whole reply that so long nothing
 * follows ends it, too. */
static void
take(struct knock *k, uint64_t ms, int quiet_ms)
{
	uint64_t end_ms = knock_now_ms() + ms;
	struct pollfd one = {.fd = k->fd, .events = POLLIN};
	uint64_t now_ms;
	bool is_quiet;
	ssize_t n;
	int wait;

	while (!k->is_closed && (now_ms = knock_now_ms()) < end_ms) {
		is_quiet = quiet_ms > 0 && is_whole(k);
		wait = is_quiet ? quiet_ms : (int)(end_ms - now_ms);
		if (poll(&one, 1, wait) == 0 && is_quiet)
			return;
		n = recv(k->fd, bytes_reserve(&k->got, READ_BYTES + 1),
			 READ_BYTES, MSG_DONTWAIT);
		if (n > 0)
			k->got.len += (size_t)n;
		k->got.data[k->got.len] = '\0';
		k->is_closed = n == 0 || (n < 0 && one.revents & POLLERR);
	}
}

void
knock_wait(struct knock *k, uint64_t ms)
{
	take(k, ms, QUIET_MS);
}

void
knock_wait_closed(struct knock *k, uint64_t ms)
{
	take(k, ms, 0);
}

struct bytes
knock_get(const struct host *h, const char *target)
{
	struct bytes text = {};
	struct bytes body = {};
	struct knock k;
	const char *end;

	bytes_printf(&text, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n",
		     target);
	knock_open(&k, h);
	knock_send(&k, text.data, text.len);
	knock_wait(&k, KNOCK_PATIENCE_MS);
	end = strstr((const char *)k.got.data, "\r\n\r\n");
	bytes_append_text(&body, end != nullptr ? end + 4 : "");
	bytes_append_char(&body, '\0');
	knock_close(&k);
	bytes_close(&text);
	return body;
}
