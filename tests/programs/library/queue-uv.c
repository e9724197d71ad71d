/* queue-uv.c - a queue and a follower in a loop of libuv. */

#include <uv.h>

#include "queue-loop.h"

static struct app app;
static uv_poll_t results, events;
static uv_signal_t term;

static void
end_if_done(void)
{
	if (!app_is_done(&app))
		return;
	uv_close((uv_handle_t *)&results, nullptr);
	uv_close((uv_handle_t *)&events, nullptr);
	uv_close((uv_handle_t *)&term, nullptr);
}

static void
on_readable(uv_poll_t *handle, int status, int what)
{
	must(status == 0 && what == UV_READABLE, "not readable");
	if (handle == &results)
		app_take_result(&app);
	else
		app_take_event(&app);
	end_if_done();
}

static void
on_term(uv_signal_t *handle, int number)
{
	(void)handle;
	(void)number;
	app.is_stopping = true;
	end_if_done();
}

static void
watch(uv_loop_t *loop, uv_poll_t *handle, int fd)
{
	must(uv_poll_init(loop, handle, fd) == 0, "uv_poll_init");
	must(uv_poll_start(handle, UV_READABLE, on_readable) == 0,
	     "uv_poll_start");
}

int
main(void)
{
	uv_loop_t *loop = uv_default_loop();

	uv_signal_init(loop, &term);
	uv_signal_start(&term, on_term, SIGTERM);
	app_open(&app, "uv");
	watch(loop, &results, rk_queue_fd(app.queue));
	watch(loop, &events, rk_follower_fd(app.follower));
	uv_run(loop, UV_RUN_DEFAULT);
	app_close(&app);
	return uv_loop_close(loop) != 0;
}
