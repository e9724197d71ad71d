/* floor.c - the lower bound for replication to three disks on this machine.
 *
 * There are three processes: a leader, which was not elected, and two
 * followers. The leader gets records by HTTP, sends them to the followers,
 * appends them to a plain file and syncs it. The followers append and sync
 * them, too, and confirm that. A record is answered when two of the three have
 * it. There are no terms, no recovery, and the records cannot be read back. So
 * a cluster is slower by what these cost.
 *
 * The floor for reads is one process. */

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/thread.h"
#include "bench/bench.h"

/* A queue of bytes. A zeroed structure is valid and empty. */
struct floor_bytes {
	char *data;
	size_t start;
	size_t len; /* Bytes from `start` on. */
	size_t cap;
};

/* A file without a name, to which records are appended. */
struct floor_log {
	int fd;
	uint64_t end;
	uint64_t *syncs; /* Counter in memory that is shared with raft-bench. */
};

/* A long file is emptied when nothing has arrived for this time. */
#define FLOOR_PAUSE_MS 20

/* A file that a thread of its own writes. Each write has all records that have
 * come since the last one. */
struct floor_disk {
	struct floor_log log;
	pthread_mutex_t lock;
	pthread_cond_t work;
	struct floor_bytes waiting; /* Protected by `lock`. */
	uint64_t waiting_last;      /* Protected by `lock`, as is `synced`. */
	uint64_t synced;
	int done; /* An eventfd. */
};

/* The head of a message between two processes, in the machine's byte order. */
struct floor_frame {
	uint64_t last; /* Number of the last record in the message. */
	uint64_t len;  /* Bytes that follow. */
};

/* ---- writing the files ---- */

/* A file is emptied from time to time, so that a long run does not fill the
 * disk. Above the soft limit this waits for a pause, because it may take long;
 * at the hard limit it is done at once. */
#define LOG_SOFT_LIMIT (UINT64_C(256) << 20)
#define LOG_HARD_LIMIT (UINT64_C(2) << 30)

/* Make space for `more` bytes at the end, and return where to write them. */
static char *
floor_reserve(struct floor_bytes *b, size_t more)
{
	if (b->start > 0 && b->start + b->len + more > b->cap) {
		memmove(b->data, b->data + b->start, b->len);
		b->start = 0;
	}
	if (b->len + more > b->cap) {
		b->cap = 2 * (b->len + more);
		b->data = realloc(b->data, b->cap);
		if (b->data == nullptr)
			abort();
	}
	return b->data + b->start + b->len;
}

static void
floor_add(struct floor_bytes *b, const void *data, size_t len)
{
	memcpy(floor_reserve(b, len), data, len);
	b->len += len;
}

static void
floor_drop(struct floor_bytes *b, size_t len)
{
	b->start += len;
	b->len -= len;
	if (b->len == 0)
		b->start = 0;
}

static bool
floor_log_open(struct floor_log *log, const char *dir, uint64_t *syncs)
{
	*log = (struct floor_log){.fd = limits_tmpfile(dir), .syncs = syncs};
	return log->fd >= 0;
}

static bool
floor_log_is_long(const struct floor_log *log)
{
	return log->end > LOG_SOFT_LIMIT;
}

static void
floor_log_restart(struct floor_log *log)
{
	if (ftruncate(log->fd, 0) < 0)
		_exit(1);
	log->end = 0;
}

/* Write and fdatasync. */
static void
floor_log_add(struct floor_log *log, const void *data, size_t len)
{
	if (log->end > LOG_HARD_LIMIT)
		floor_log_restart(log);
	if (pwrite(log->fd, data, len, (off_t)log->end) != (ssize_t)len ||
	    fdatasync(log->fd) < 0)
		_exit(1);
	log->end += len;
	++*log->syncs;
}

static void
wait_for_work(struct floor_disk *d)
{
	struct timespec end;

	if (!floor_log_is_long(&d->log)) {
		pthread_cond_wait(&d->work, &d->lock);
		return;
	}
	clock_gettime(CLOCK_REALTIME, &end);
	end.tv_nsec += FLOOR_PAUSE_MS * 1000000;
	end.tv_sec += end.tv_nsec / 1000000000;
	end.tv_nsec %= 1000000000;
	if (pthread_cond_timedwait(&d->work, &d->lock, &end) == ETIMEDOUT)
		floor_log_restart(&d->log);
}

static void *
write_all(void *user)
{
	struct floor_disk *d = user;
	struct floor_bytes mine = {}, empty;
	const uint64_t one = 1;
	uint64_t last;

	for (;;) {
		pthread_mutex_lock(&d->lock);
		while (d->waiting.len == 0)
			wait_for_work(d);
		empty = mine;
		mine = d->waiting;
		d->waiting = empty;
		last = d->waiting_last;
		pthread_mutex_unlock(&d->lock);
		floor_log_add(&d->log, mine.data + mine.start, mine.len);
		floor_drop(&mine, mine.len);
		pthread_mutex_lock(&d->lock);
		d->synced = last;
		pthread_mutex_unlock(&d->lock);
		if (write(d->done, &one, sizeof one) < 0)
			_exit(1);
	}
	return nullptr;
}

static bool
floor_disk_start(struct floor_disk *d, const char *dir, uint64_t *syncs)
{
	struct rk_error ignored;
	pthread_t thread;

	pthread_mutex_init(&d->lock, nullptr);
	pthread_cond_init(&d->work, nullptr);
	d->done = eventfd(0, EFD_NONBLOCK);
	return d->done >= 0 && floor_log_open(&d->log, dir, syncs) &&
	       thread_start(&thread, write_all, d, &ignored) == RK_OK;
}

/* Queue records for the disk; `last` is the number of the last one. */
static void
floor_disk_give(struct floor_disk *d, const void *data, size_t len,
		uint64_t last)
{
	pthread_mutex_lock(&d->lock);
	floor_add(&d->waiting, data, len);
	d->waiting_last = last;
	pthread_cond_signal(&d->work);
	pthread_mutex_unlock(&d->lock);
}

/* The number of the last record on disk. */
static uint64_t
floor_disk_synced(struct floor_disk *d)
{
	uint64_t last;

	pthread_mutex_lock(&d->lock);
	last = d->synced;
	pthread_mutex_unlock(&d->lock);
	return last;
}

/* ---- the leader: one thread for all sockets, one for the file ---- */

#define EVENTS            256
#define LEADER_READ_BYTES (256U << 10)
#define WAITING_MAX       4096

struct peer { /* A connection: of a client or a follower. */
	int fd;
	struct floor_bytes in;
	struct floor_bytes out; /* Only for followers. */
	bool wants_out; /* epoll reports when more of `out` can be sent. */
	/* The last record of a follower, or that which a client waits for. */
	uint64_t number;
};

struct leader {
	int epoll;
	int clients; /* The socket that listens for clients. */
	struct floor_disk disk;
	struct peer followers[2];
	/* Records to be sent to the followers and to the disk. */
	struct floor_bytes batch;
	uint64_t last;
	/* Clients that wait for their record, in the order of the records. */
	struct peer *waiting[WAITING_MAX];
	size_t first_waiting;
	size_t waiting_count;
};

static void
watch(struct leader *l, int fd, void *who, bool out)
{
	struct epoll_event ev = {.events = EPOLLIN | (out ? EPOLLOUT : 0U),
				 .data.ptr = who};

	if (epoll_ctl(l->epoll, EPOLL_CTL_MOD, fd, &ev) < 0 &&
	    epoll_ctl(l->epoll, EPOLL_CTL_ADD, fd, &ev) < 0)
		_exit(1);
}

/* Accept a connection; -1: there is none. */
static int
floor_accept(int listener)
{
	int fd = accept4(listener, nullptr, nullptr, SOCK_NONBLOCK), on = 1;

	if (fd >= 0)
		setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	return fd;
}

static void
accept_clients(struct leader *l)
{
	struct peer *c;
	int fd;

	while ((fd = floor_accept(l->clients)) >= 0) {
		c = load_alloc(1, sizeof *c);
		c->fd = fd;
		watch(l, fd, c, false);
	}
}

static void
send_to_follower(struct leader *l, struct peer *f)
{
	ssize_t n;

	while (f->out.len > 0) {
		n = send(f->fd, f->out.data + f->out.start, f->out.len,
			 MSG_NOSIGNAL);
		if (n < 0 && errno != EAGAIN)
			_exit(1);
		if (n < 0)
			break;
		floor_drop(&f->out, (size_t)n);
	}
	if (f->wants_out != (f->out.len > 0)) {
		f->wants_out = f->out.len > 0;
		watch(l, f->fd, f, f->wants_out);
	}
}

static void
read_follower(struct peer *f)
{
	uint64_t numbers[512];
	ssize_t n = recv(f->fd, numbers, sizeof numbers, 0);

	if (n == 0 || (n < 0 && errno != EAGAIN))
		_exit(1);
	/* Loopback does not split the eight bytes of one send(). */
	if (n >= (ssize_t)sizeof numbers[0])
		f->number = numbers[(size_t)n / sizeof numbers[0] - 1];
}

/* Take a record from the client's next request, if the request is complete. */
static bool
take_record(struct leader *l, struct peer *c)
{
	static const char length[] = "Content-Length:";
	const char *start = c->in.data + c->in.start;
	const char *head_end = memmem(start, c->in.len, "\r\n\r\n", 4);
	const char *field;
	struct floor_frame frame;
	size_t all;

	if (head_end == nullptr)
		return false;
	head_end += 4;
	field = memmem(start, (size_t)(head_end - start), length,
		       strlen(length));
	assert(field != nullptr); /* All requests come from load.c. */
	frame.len = strtoull(field + strlen(length), nullptr, 10);
	all = (size_t)(head_end - start) + (size_t)frame.len;
	if (c->in.len < all)
		return false;
	frame.last = c->number = ++l->last;
	floor_add(&l->batch, &frame, sizeof frame);
	floor_add(&l->batch, head_end, (size_t)frame.len);
	floor_drop(&c->in, all);
	assert(l->waiting_count < WAITING_MAX);
	l->waiting[(l->first_waiting + l->waiting_count++) % WAITING_MAX] = c;
	return true;
}

static void
read_client(struct leader *l, struct peer *c)
{
	ssize_t n = recv(c->fd, floor_reserve(&c->in, LEADER_READ_BYTES),
			 LEADER_READ_BYTES, 0);

	if (n < 0 && errno == EAGAIN)
		return;
	if (n <= 0) {
		close(c->fd); /* answer() skips a closed client. */
		c->fd = -1;
		return;
	}
	c->in.len += (size_t)n;
	while (take_record(l, c))
		continue;
}

static void
replicate(struct leader *l)
{
	struct floor_frame frame = {.last = l->last, .len = l->batch.len};
	size_t i;

	if (l->batch.len == 0)
		return;
	for (i = 0; i < 2; i++) {
		floor_add(&l->followers[i].out, &frame, sizeof frame);
		floor_add(&l->followers[i].out, l->batch.data, l->batch.len);
		send_to_follower(l, &l->followers[i]);
	}
	floor_disk_give(&l->disk, l->batch.data, l->batch.len, l->last);
	floor_drop(&l->batch, l->batch.len);
}

/* The last record that two of the three processes have. */
static uint64_t
committed(struct leader *l)
{
	uint64_t a = l->followers[0].number, b = l->followers[1].number;
	uint64_t low = a < b ? a : b, high = a < b ? b : a;
	uint64_t own = floor_disk_synced(&l->disk);

	return own < low ? low : own > high ? high : own;
}

static void
answer(struct leader *l)
{
	const uint64_t commit = committed(l);
	struct peer *c;
	char number[24], reply[128];
	int len;

	while (l->waiting_count > 0) {
		c = l->waiting[l->first_waiting];
		if (c->number > commit)
			break;
		len = snprintf(number, sizeof number, "%" PRIu64 "\n",
			       c->number);
		len = snprintf(
			reply, sizeof reply,
			"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len,
			number);
		if (c->fd >= 0 &&
		    send(c->fd, reply, (size_t)len, MSG_NOSIGNAL) != len)
			close(c->fd);
		l->first_waiting = (l->first_waiting + 1) % WAITING_MAX;
		l->waiting_count--;
	}
}

static void
serve(struct leader *l)
{
	struct epoll_event events[EVENTS];
	struct peer *p;
	uint64_t ignored;
	int count, i;

	count = epoll_wait(l->epoll, events, EVENTS, -1);
	for (i = 0; i < count; i++) {
		p = events[i].data.ptr;
		if (events[i].data.ptr == &l->clients) {
			accept_clients(l);
		} else if (events[i].data.ptr == &l->disk) {
			if (read(l->disk.done, &ignored, sizeof ignored) < 0)
				continue;
		} else if (p == &l->followers[0] || p == &l->followers[1]) {
			read_follower(p);
			if (p->out.len > 0)
				send_to_follower(l, p);
		} else {
			read_client(l, p);
		}
	}
	replicate(l);
	answer(l);
}

/* Run the leader: clients POST their records to the socket `clients`, the two
 * followers connect to `peers`. Does not return. */
static void
floor_lead(const char *dir, uint64_t *syncs, int clients, int peers)
{
	struct leader *l = load_alloc(1, sizeof *l);
	size_t i;

	l->epoll = epoll_create1(0);
	l->clients = clients;
	if (l->epoll < 0 || !floor_disk_start(&l->disk, dir, syncs))
		_exit(1);
	for (i = 0; i < 2; i++) {
		l->followers[i].fd = floor_accept(peers);
		watch(l, l->followers[i].fd, &l->followers[i], false);
	}
	close(peers);
	watch(l, l->disk.done, &l->disk, false);
	watch(l, l->clients, &l->clients, false);
	for (;;)
		serve(l);
}

/* ---- reads: the same reply to each request ---- */

#define REQUEST_BYTES 4096

struct reader {
	int fd;
	size_t left; /* Bytes of the reply that were not sent yet. */
};

struct replier {
	int epoll;
	int clients; /* The socket that listens for clients. */
	char *reply;
	size_t len;
};

static void
watch_reader(const struct replier *r, int how, int fd, void *who,
	     uint32_t events)
{
	struct epoll_event ev = {.events = events, .data.ptr = who};

	if (epoll_ctl(r->epoll, how, fd, &ev) < 0)
		_exit(1);
}

static void
make_reply(struct replier *r, size_t len)
{
	static const char head[] =
		"HTTP/1.1 200 OK\r\nContent-Length: %12zu\r\n\r\n";
	const size_t head_len = (size_t)snprintf(nullptr, 0, head, (size_t)0);

	r->len = len > head_len ? len : head_len;
	free(r->reply);
	r->reply = load_alloc(r->len + 1, 1);
	memset(r->reply, 'x', r->len);
	snprintf(r->reply, head_len + 1, head, r->len - head_len);
}

static void
send_rest(const struct replier *r, struct reader *c)
{
	ssize_t n =
		send(c->fd, r->reply + r->len - c->left, c->left, MSG_NOSIGNAL);
	size_t before = c->left;

	if (n < 0 && errno != EAGAIN) {
		c->left = 0; /* recv() finds the end of the connection. */
		return;
	}
	c->left -= n > 0 ? (size_t)n : 0;
	/* Wait for EPOLLOUT only if a reply cannot be sent at once. */
	if (c->left > 0 && before == r->len)
		watch_reader(r, EPOLL_CTL_MOD, c->fd, c, EPOLLIN | EPOLLOUT);
	else if (c->left == 0 && before < r->len)
		watch_reader(r, EPOLL_CTL_MOD, c->fd, c, EPOLLIN);
}

static void
read_request(struct replier *r, struct reader *c, size_t reply_bytes)
{
	char request[REQUEST_BYTES];
	/* Loopback does not split a request that is this small. */
	ssize_t n = recv(c->fd, request, sizeof request, 0);

	if (n < 0 && errno == EAGAIN)
		return;
	if (n <= 0) {
		close(c->fd);
		free(c);
		return;
	}
	if (r->reply == nullptr || r->len != reply_bytes)
		make_reply(r, reply_bytes);
	c->left = r->len;
	send_rest(r, c);
}

static void
accept_readers(struct replier *r)
{
	struct reader *c;
	int fd;

	while ((fd = floor_accept(r->clients)) >= 0) {
		c = load_alloc(1, sizeof *c);
		c->fd = fd;
		watch_reader(r, EPOLL_CTL_ADD, fd, c, EPOLLIN);
	}
}

/* Answer each GET from the socket `clients` with `*reply_bytes` bytes. Does not
 * return. */
static void
floor_answer(const uint64_t *reply_bytes, int clients)
{
	struct replier r = {.epoll = epoll_create1(0), .clients = clients};
	struct epoll_event events[EVENTS];
	struct reader *c;
	int count, i;

	watch_reader(&r, EPOLL_CTL_ADD, clients, nullptr, EPOLLIN);
	for (;;) {
		count = epoll_wait(r.epoll, events, EVENTS, -1);
		for (i = 0; i < count; i++) {
			c = events[i].data.ptr;
			if (c == nullptr)
				accept_readers(&r);
			else if (c->left > 0)
				send_rest(&r, c);
			else
				read_request(&r, c, (size_t)*reply_bytes);
		}
	}
}

/* ---- the followers, and the processes ---- */

#define RECEIVE_BYTES (4U << 20)

struct shared { /* Memory of all processes. */
	uint64_t syncs[3];
	uint64_t reply_bytes;
};

struct floor {
	pid_t processes[3]; /* For reads there is only the first one. */
	size_t count;
	struct shared *shared;
	char url[64];
};

/* The length of all complete frames in the buffer; `*last` is the number of
 * their last record. */
static size_t
whole_frames(const struct floor_bytes *b, uint64_t *last)
{
	struct floor_frame frame;
	size_t at = 0;

	while (b->len - at >= sizeof frame) {
		memcpy(&frame, b->data + b->start + at, sizeof frame);
		if (b->len - at - sizeof frame < frame.len)
			break;
		at += sizeof frame + (size_t)frame.len;
		*last = frame.last;
	}
	return at;
}

[[noreturn]] static void
follow(const char *dir, uint64_t *syncs, const struct sockaddr_in *leader)
{
	int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	struct pollfd ready = {fd, POLLIN, 0};
	struct floor_bytes in = {};
	struct floor_log log;
	uint64_t last = 0;
	ssize_t n;
	size_t len;

	if (!floor_log_open(&log, dir, syncs) ||
	    connect(fd, (const struct sockaddr *)leader, sizeof *leader) < 0)
		_exit(1);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	for (;;) {
		while (floor_log_is_long(&log) &&
		       poll(&ready, 1, FLOOR_PAUSE_MS) == 0)
			floor_log_restart(&log);
		n = recv(fd, floor_reserve(&in, RECEIVE_BYTES), RECEIVE_BYTES,
			 0);
		if (n <= 0)
			_exit(1);
		in.len += (size_t)n;
		len = whole_frames(&in, &last);
		if (len == 0)
			continue;
		floor_log_add(&log, in.data + in.start, len);
		floor_drop(&in, len);
		if (send(fd, &last, sizeof last, MSG_NOSIGNAL) < 0)
			_exit(1);
	}
}

int
floor_listen(int flags, struct sockaddr_in *at)
{
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | flags, 0);
	socklen_t len = sizeof *at;

	*at = (struct sockaddr_in){.sin_family = AF_INET,
				   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	if (bind(fd, (const struct sockaddr *)at, len) < 0 ||
	    listen(fd, SOMAXCONN) < 0 ||
	    getsockname(fd, (struct sockaddr *)at, &len) < 0)
		/* Without loopback a local cluster does not work, either. */
		abort();
	return fd;
}

/* A floor without processes; `*clients` is the socket of its URL. */
static struct floor *
new_floor(int *clients)
{
	struct floor *f = load_alloc(1, sizeof *f);
	struct sockaddr_in at;

	f->shared = mmap(nullptr, sizeof *f->shared, PROT_READ | PROT_WRITE,
			 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (f->shared == MAP_FAILED)
		abort();
	*clients = floor_listen(SOCK_NONBLOCK, &at);
	snprintf(f->url, sizeof f->url, "http://127.0.0.1:%u",
		 (unsigned)ntohs(at.sin_port));
	return f;
}

/* Start the next process; returns true in it. */
static bool
start(struct floor *f)
{
	pid_t pid = fork();

	if (pid < 0)
		abort();
	if (pid == 0)
		prctl(PR_SET_PDEATHSIG, SIGKILL);
	else
		f->processes[f->count++] = pid;
	return pid == 0;
}

enum rk_code
floor_open(const char *dir, struct floor **floor, struct rk_error *err)
{
	struct floor *f;
	struct sockaddr_in peers_at;
	int clients, peers, probe = limits_tmpfile(dir);

	if (probe < 0)
		return cmd_error(err, RK_FAILED, nullptr, "--floor: %s: %s",
				 dir, strerror(errno));
	close(probe);
	*floor = f = new_floor(&clients);
	peers = floor_listen(0, &peers_at);
	if (start(f))
		floor_lead(dir, f->shared->syncs, clients, peers);
	close(clients);
	while (f->count < 3) {
		if (start(f)) {
			close(peers);
			follow(dir, f->shared->syncs + f->count, &peers_at);
		}
	}
	close(peers);
	return RK_OK;
}

struct floor *
floor_open_reads(void)
{
	int clients;
	struct floor *f = new_floor(&clients);

	if (start(f))
		floor_answer(&f->shared->reply_bytes, clients);
	close(clients);
	return f;
}

void
floor_set_reply(struct floor *f, uint64_t bytes)
{
	f->shared->reply_bytes = bytes;
}

const char *
floor_url(const struct floor *f)
{
	return f->url;
}

void
floor_cost(const struct floor *f, uint64_t *cpu_ns, uint64_t *syncs)
{
	struct timespec cpu;
	clockid_t clock;
	size_t i;

	*cpu_ns = *syncs = 0;
	for (i = 0; i < f->count; i++) {
		*syncs += f->shared->syncs[i];
		if (clock_getcpuclockid(f->processes[i], &clock) == 0 &&
		    clock_gettime(clock, &cpu) == 0)
			*cpu_ns += (uint64_t)cpu.tv_sec * 1000000000 +
				   (uint64_t)cpu.tv_nsec;
	}
}

void
floor_close(struct floor *f)
{
	size_t i;

	for (i = 0; f != nullptr && i < f->count; i++) {
		kill(f->processes[i], SIGKILL);
		waitpid(f->processes[i], nullptr, 0);
	}
	if (f != nullptr)
		munmap(f->shared, sizeof *f->shared);
	free(f);
}
