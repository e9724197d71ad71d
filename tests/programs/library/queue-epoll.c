/* queue-epoll.c - a queue and a follower in a loop of epoll. */

#include <signal.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>

#include "queue-loop.h"

static void
watch(int loop, int fd)
{
	struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};

	must(epoll_ctl(loop, EPOLL_CTL_ADD, fd, &event) == 0, "epoll_ctl");
}

int
main(void)
{
	int loop = epoll_create1(0);
	struct epoll_event event;
	struct app a;
	sigset_t term;

	app_open(&a, "epoll");
	/* Only now, so that the library's threads have to block it themselves.
	 */
	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	sigprocmask(SIG_BLOCK, &term, nullptr);
	watch(loop, signalfd(-1, &term, 0));
	watch(loop, rk_queue_fd(a.queue));
	watch(loop, rk_follower_fd(a.follower));
	while (!app_is_done(&a)) {
		if (epoll_wait(loop, &event, 1, -1) != 1)
			continue;
		if (event.data.fd == rk_queue_fd(a.queue)) {
			app_take_result(&a);
		} else if (event.data.fd == rk_follower_fd(a.follower)) {
			app_take_event(&a);
		} else {
			a.is_stopping = true;
			epoll_ctl(loop, EPOLL_CTL_DEL, event.data.fd, nullptr);
		}
	}
	app_close(&a);
	return 0;
}
