/* limits.c - measure this machine's disk and loopback. */

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench/bench.h"

/* The time of one measurement, and the size at which it begins its file
 * again. */
#define PROBE_NS   UINT64_C(50000000)
#define FILE_BYTES ((size_t)16 << 20)
#define CHUNK      ((size_t)1 << 20)

struct limits_probe {
	size_t size_bytes;
	char *data; /* Has the larger one of size_bytes and CHUNK. */
	int growing;
	int written;
	size_t growing_at;
	size_t written_at;
	/* Socket of a process that answers size_bytes with one byte. */
	int peer;
	pid_t echo;
	struct limits result;
};

int
limits_tmpfile(const char *dir)
{
	char path[4096];
	int fd;

	snprintf(path, sizeof path, "%s/raft-bench-XXXXXX", dir);
	fd = mkstemp(path);
	if (fd >= 0)
		unlink(path);
	return fd;
}

/* Write FILE_BYTES and sync them. */
static bool
write_through(const struct limits_probe *p, int fd)
{
	size_t at;

	for (at = 0; at < FILE_BYTES; at += CHUNK) {
		if (pwrite(fd, p->data, CHUNK, (off_t)at) != (ssize_t)CHUNK)
			return false;
	}
	return fdatasync(fd) == 0;
}

static bool
transfer(int fd, char *data, size_t len, bool out)
{
	ssize_t n;

	while (len > 0) {
		n = out ? send(fd, data, len, MSG_NOSIGNAL)
			: recv(fd, data, len, 0);
		if (n <= 0)
			return false;
		len -= (size_t)n;
	}
	return true;
}

/* Run the other end of the round trip. It is a process, because a member's
 * answer also includes the time to wake a process. */
[[noreturn]] static void
echo(struct limits_probe *p, int listener)
{
	int fd = accept(listener, nullptr, nullptr), on = 1;
	char byte = 'x';

	close(listener);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	while (transfer(fd, p->data, p->size_bytes, false) &&
	       transfer(fd, &byte, 1, true))
		continue;
	_exit(0);
}

static bool
open_echo(struct limits_probe *p)
{
	struct sockaddr_in at;
	int listener = floor_listen(0, &at), on = 1;
	bool done;

	p->echo = fork();
	if (p->echo == 0)
		echo(p, listener);
	p->peer = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	setsockopt(p->peer, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	done = p->echo > 0 &&
	       connect(p->peer, (struct sockaddr *)&at, sizeof at) == 0;
	close(listener);
	return done;
}

enum rk_code
limits_open(const char *dir, size_t size_bytes, struct limits_probe **probe,
	    struct rk_error *err)
{
	struct limits_probe *p = load_alloc(1, sizeof *p);
	size_t most = size_bytes > CHUNK ? size_bytes : CHUNK;

	p->size_bytes = size_bytes;
	p->data = load_alloc(most, 1);
	memset(p->data, 'x', most);
	p->growing = limits_tmpfile(dir);
	p->written = limits_tmpfile(dir);
	if (p->growing < 0 || p->written < 0 || !write_through(p, p->written))
		return cmd_error(err, RK_FAILED, nullptr, "--floor: %s: %s",
				 dir, strerror(errno));
	if (!open_echo(p))
		return cmd_error(err, RK_FAILED, nullptr,
				 "--floor: loopback: %s", strerror(errno));
	*probe = p;
	return RK_OK;
}

void
limits_close(struct limits_probe *p)
{
	if (p == nullptr)
		return;
	close(p->peer);
	kill(p->echo, SIGKILL);
	waitpid(p->echo, nullptr, 0);
	close(p->growing);
	close(p->written);
	free(p->data);
	free(p);
}

static bool
sync_once(const struct limits_probe *p, int fd, size_t *at)
{
	size_t from = *at;

	if (from + p->size_bytes > FILE_BYTES)
		from = 0;
	if (from == 0 && fd == p->growing && ftruncate(fd, 0) < 0)
		return false;
	*at = from + p->size_bytes;
	return pwrite(fd, p->data, p->size_bytes, (off_t)from) ==
		       (ssize_t)p->size_bytes &&
	       fdatasync(fd) == 0;
}

static bool
round_trip(const struct limits_probe *p)
{
	char byte;

	return transfer(p->peer, p->data, p->size_bytes, true) &&
	       transfer(p->peer, &byte, 1, false);
}

void
limits_measure(struct limits_probe *p)
{
	struct histogram *const h[] = {&p->result.append_sync,
				       &p->result.overwrite_sync,
				       &p->result.round_trip};
	uint64_t start_ns, before_ns, now_ns;
	bool done = true;
	size_t i;

	for (i = 0; i < 3; i++) {
		start_ns = now_ns = histogram_now_ns();
		while (done && now_ns - start_ns < PROBE_NS) {
			before_ns = now_ns;
			done = i == 0 ? sync_once(p, p->growing, &p->growing_at)
			       : i == 1 ? sync_once(p, p->written,
						    &p->written_at)
					: round_trip(p);
			now_ns = histogram_now_ns();
			if (done)
				histogram_add(h[i], now_ns - before_ns);
		}
	}
	start_ns = histogram_now_ns();
	if (write_through(p, p->written)) {
		p->result.written_bytes += FILE_BYTES;
		p->result.written_ns += histogram_now_ns() - start_ns;
	}
}

const struct limits *
limits_result(const struct limits_probe *p)
{
	return &p->result;
}
