/* poller.c - wait for any of many descriptors, with epoll. */

#include "base/poller.h"

#include <assert.h>
#include <errno.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/mem.h"

static const struct {
	unsigned ours;
	uint32_t theirs;
} flags[] = {
	{POLLER_IN, EPOLLIN},      {POLLER_OUT, EPOLLOUT},
	{POLLER_SHUT, EPOLLRDHUP}, {POLLER_HUNG, EPOLLHUP},
	{POLLER_ERROR, EPOLLERR},  {POLLER_EDGE, EPOLLET},
};

int
poller_open(void)
{
	return epoll_create1(EPOLL_CLOEXEC);
}

static bool
control(int poller, int how, int fd, unsigned what, uint64_t tag)
{
	struct epoll_event ev = {.data.u64 = tag};
	size_t i;

	for (i = 0; i < LEN(flags); i++)
		ev.events |= (what & flags[i].ours) != 0 ? flags[i].theirs : 0;
	return epoll_ctl(poller, how, fd, &ev) == 0;
}

bool
poller_add(int poller, int fd, unsigned what, uint64_t tag)
{
	return control(poller, EPOLL_CTL_ADD, fd, what, tag);
}

bool
poller_change(int poller, int fd, unsigned what, uint64_t tag)
{
	return control(poller, EPOLL_CTL_MOD, fd, what, tag);
}

void
poller_remove(int poller, int fd)
{
	(void)epoll_ctl(poller, EPOLL_CTL_DEL, fd, nullptr);
}

static int
wait_for(int poller, struct epoll_event *ready, int most, uint64_t us)
{
	/* Seconds and nanoseconds, as Linux takes them. */
	const int64_t timeout[2] = {(int64_t)(us / 1000000),
				    (int64_t)(us % 1000000) * 1000};
	int count;

	if (us > 0) {
		/* musl has no wrapper for it. */
		count = (int)syscall(SYS_epoll_pwait2, poller, ready, most,
				     timeout, nullptr, 0);
		if (count >= 0 || errno == EINTR)
			return count;
	}
	/* epoll_pwait2() needs Linux 5.11, and some containers forbid it. */
	return epoll_wait(poller, ready, most, (int)((us + 999) / 1000));
}

int
poller_wait(int poller, struct poller_event *events, int most,
	    uint64_t timeout_us)
{
	struct epoll_event ready[POLLER_EVENTS];
	int count, i;
	size_t j;

	assert(most <= POLLER_EVENTS);
	count = wait_for(poller, ready, most, timeout_us);
	for (i = 0; i < count; i++) {
		events[i] = (struct poller_event){.tag = ready[i].data.u64};
		for (j = 0; j < LEN(flags); j++) {
			if ((ready[i].events & flags[j].theirs) != 0)
				events[i].what |= flags[j].ours;
		}
	}
	return count;
}
