/* distance.c - cables that take their time. */

#include "distance.h"

#include <assert.h>
#include <fcntl.h>
#include <linux/if_ether.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "wires.h"

#define CABLE_US (DISTANCE_MS * 1000 / 4)

/* On all cables together. Further ones wait in the kernel. */
#define FRAMES_MOST 2048

struct frame {
	uint64_t due_us;
	int to;
	ssize_t len;
	char data[ETH_HLEN + DISTANCE_MTU];
};

/* `ends` has the two ends of each cable side by side. */
[[noreturn]] static void
relay(struct pollfd *ends, size_t count)
{
	struct frame *ring = mem_alloc(FRAMES_MOST, sizeof ring[0]), *f;
	size_t first = 0, next = 0, i;

	for (;;) {
		poll(ends, count, first < next ? 1 : -1);
		for (i = 0; i < count; i++) {
			while (ends[i].revents && next - first < FRAMES_MOST) {
				f = &ring[next % FRAMES_MOST];
				f->len = read(ends[i].fd, f->data,
					      sizeof f->data);
				if (f->len <= 0)
					break;
				f->due_us = clock_now_us() + CABLE_US;
				f->to = ends[i ^ 1].fd;
				next++;
			}
		}
		for (; first < next; first++) {
			f = &ring[first % FRAMES_MOST];
			if (f->due_us > clock_now_us())
				break;
			/* It is lost if the plug is pulled. */
			(void)!write(f->to, f->data, (size_t)f->len);
		}
	}
}

bool
distance_open(size_t count)
{
	struct pollfd ends[2 * MEMBERS_MOST];
	struct ifreq device = {.ifr_flags = IFF_TAP | IFF_NO_PI};
	size_t i;
	pid_t pid;

	for (i = 0; i < 2 * count; i++) {
		snprintf(device.ifr_name, sizeof device.ifr_name, "%c%u",
			 "ve"[i % 2], (unsigned)(1 + i / 2));
		ends[i].events = POLLIN;
		ends[i].fd =
			open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
		if (ends[i].fd < 0 ||
		    ioctl(ends[i].fd, TUNSETIFF, &device) < 0) {
			perror("net-run: /dev/net/tun");
			return false;
		}
	}
	pid = fork();
	assert(pid >= 0);
	if (pid == 0) {
		/* For its own share of the processors, as a member has. */
		setsid();
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		relay(ends, 2 * count);
	}
	for (i = 0; i < 2 * count; i++)
		close(ends[i].fd);
	return true;
}
