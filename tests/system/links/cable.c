/* cable.c - a link with a rate, a queue, a round trip and loss.
 *
 *	link-cable DEVICE DEVICE KBIT/S QUEUE-MS ROUND-TRIP-MS LOSS-PERCENT
 *
 * Copies frames between two TAP devices; each direction has its own queue. Many
 * kernels lack netem. And tbf is unlike a modem: TCP sees a queue in its own
 * kernel, and does not fill it. */

#include <err.h>
#include <fcntl.h>
#include <linux/if_ether.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/prng.h"

#define NS_PER_MS 1000000

struct frame {
	struct frame *next;
	uint64_t due_ns;
	size_t len;
	char data[ETH_FRAME_LEN];
};

/* One direction. */
struct way {
	struct frame *first;
	struct frame *last;
	uint64_t empty_ns; /* When the last frame leaves the queue. */
};

struct cable {
	uint64_t kbit;
	uint64_t queue_ns;
	uint64_t delay_ns;
	uint64_t loss_percent;
	struct prng prng;
};

static int
tap_open(const char *name)
{
	struct ifreq device = {.ifr_flags = IFF_TAP | IFF_NO_PI};
	int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK);

	snprintf(device.ifr_name, sizeof device.ifr_name, "%s", name);
	if (fd < 0 || ioctl(fd, TUNSETIFF, &device) < 0)
		err(1, "%s", name);
	return fd;
}

static void
receive(struct cable *c, struct way *w, int fd, uint64_t now_ns)
{
	struct frame f = {}, **end;
	ssize_t len;

	if (w->empty_ns < now_ns)
		w->empty_ns = now_ns;
	while ((len = read(fd, f.data, sizeof f.data)) > 0) {
		if (w->empty_ns > now_ns + c->queue_ns ||
		    prng_range(&c->prng, 0, 100) < c->loss_percent)
			continue;
		w->empty_ns += (uint64_t)len * 8 * NS_PER_MS / c->kbit;
		f.due_ns = w->empty_ns + c->delay_ns;
		f.len = (size_t)len;
		end = w->first == nullptr ? &w->first : &w->last->next;
		w->last = *end = mem_alloc(1, sizeof f);
		*w->last = f;
	}
}

/* Returns the milliseconds until it should be called again. */
static int
deliver(struct way *w, int fd, uint64_t now_ns)
{
	struct frame *f;

	while ((f = w->first) != nullptr && f->due_ns <= now_ns) {
		/* It is lost if the device is down. */
		(void)!write(fd, f->data, f->len);
		w->first = f->next;
		mem_free(f);
	}
	return f == nullptr ? 1000
			    : 1 + (int)((f->due_ns - now_ns) / NS_PER_MS);
}

int
main(int argc, char **argv)
{
	struct pollfd ends[2] = {{.events = POLLIN}, {.events = POLLIN}};
	struct way ways[2] = {{0}};
	struct cable c;
	uint64_t now_ns;
	int ms[2], i;

	if (argc != 7 || (c.kbit = strtoull(argv[3], nullptr, 10)) == 0)
		errx(2, "usage: link-cable DEVICE DEVICE KBIT/S QUEUE-MS "
			"ROUND-TRIP-MS LOSS-PERCENT");
	c.queue_ns = strtoull(argv[4], nullptr, 10) * NS_PER_MS;
	c.delay_ns = strtoull(argv[5], nullptr, 10) * NS_PER_MS / 2;
	c.loss_percent = strtoull(argv[6], nullptr, 10);
	prng_init(&c.prng, prng_entropy());
	for (i = 0; i < 2; i++)
		ends[i].fd = tap_open(argv[1 + i]);
	/* Where this is permitted, a busy machine adds no delay. */
	sched_setscheduler(0, SCHED_FIFO,
			   &(struct sched_param){.sched_priority = 1});
	while (!((ends[0].revents | ends[1].revents) & POLLERR)) {
		now_ns = clock_now_us() * 1000;
		for (i = 0; i < 2; i++) {
			receive(&c, &ways[i], ends[i].fd, now_ns);
			ms[i] = deliver(&ways[i], ends[1 - i].fd, now_ns);
		}
		poll(ends, 2, ms[0] < ms[1] ? ms[0] : ms[1]);
	}
	errx(1, "a device is gone");
}
