/* What the service manager is told, with a socket of the test's own. */

#include "unit.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "member/server/notify.h"

/* Every how many ms more time is asked for; and when it should have been. */
#define EVERY_MS 20
#define SOON_MS  10000
#define LATE_MS  200

static int
manager_at(const char *path)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	assert_true(fd >= 0);
	snprintf(at.sun_path, sizeof at.sun_path, "%s", path);
	assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
	setenv("NOTIFY_SOCKET", path, 1);
	return fd;
}

/* The next message, or an empty one if none comes in time. */
static void
hear(int manager, int timeout_ms, char text[512])
{
	struct pollfd ready = {.fd = manager, .events = POLLIN};
	ssize_t n = 0;

	if (poll(&ready, 1, timeout_ms) == 1)
		n = recv(manager, text, 511, 0);
	assert_true(n >= 0);
	text[n] = '\0';
}

/* Read until a message has come. */
static void
read_until_heard(int manager, char text[512])
{
	static char data[1 << 16];
	int waited_ms;
	int fd = open("/dev/zero", O_RDONLY | O_CLOEXEC);

	assert_true(fd >= 0);
	text[0] = '\0';
	for (waited_ms = 0; !*text && waited_ms < SOON_MS; waited_ms++) {
		assert_int_equal(read(fd, data, sizeof data), sizeof data);
		assert_int_equal(read(fd, data, sizeof data), sizeof data);
		hear(manager, 1, text);
	}
	close(fd);
}

static void
start_asks_for_time_while_it_reads(void **state)
{
	char dir[] = "/tmp/test_notify.XXXXXX", path[64], text[512];
	struct more_time *m;
	int manager;

	(void)state;
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof path, "%s/socket", dir);
	manager = manager_at(path);
	m = notify_more_time_begin(dir, EVERY_MS);
	assert_non_null(m);
	read_until_heard(manager, text);
	assert_non_null(strstr(text, "EXTEND_TIMEOUT_USEC=90000000\n"));
	assert_non_null(strstr(text, "\nSTATUS=Starting: "));
	/* What came of the reads before; and then it stands still. */
	hear(manager, LATE_MS, text);
	hear(manager, LATE_MS, text);
	assert_string_equal(text, "");
	notify_more_time_end(m);
	close(manager);
	unlink(path);
	rmdir(dir);
}

static void
stop_asks_for_time(void **state)
{
	char dir[] = "/tmp/test_notify.XXXXXX", path[64], text[512];
	struct more_time *m;
	int manager;

	(void)state;
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof path, "%s/socket", dir);
	manager = manager_at(path);
	m = notify_more_time_begin(nullptr, EVERY_MS);
	hear(manager, SOON_MS, text);
	assert_string_equal(text, "EXTEND_TIMEOUT_USEC=90000000\nSTATUS="
				  "Stopping: waiting for the disk for 0 s");
	notify_more_time_end(m);
	close(manager);
	unlink(path);
	rmdir(dir);
}

static void
nobody_is_asked_without_a_manager(void **state)
{
	(void)state;
	unsetenv("NOTIFY_SOCKET");
	assert_null(notify_more_time_begin("/tmp", EVERY_MS));
	notify_more_time_end(nullptr);
}

static void
watchdog_is_told_twice_in_its_time(void **state)
{
	(void)state;
	unsetenv("WATCHDOG_PID");
	unsetenv("WATCHDOG_USEC");
	assert_int_equal(notify_watchdog_ms(), 0);
	setenv("WATCHDOG_USEC", "30000000", 1);
	assert_int_equal(notify_watchdog_ms(), 15000);
	setenv("WATCHDOG_USEC", "1000", 1);
	assert_int_equal(notify_watchdog_ms(), 1);
	setenv("WATCHDOG_USEC", "30s", 1);
	assert_int_equal(notify_watchdog_ms(), 0);
}

static void
watchdog_of_another_process_is_not_told(void **state)
{
	char pid[32];

	(void)state;
	setenv("WATCHDOG_USEC", "30000000", 1);
	snprintf(pid, sizeof pid, "%d", (int)getpid());
	setenv("WATCHDOG_PID", pid, 1);
	assert_int_equal(notify_watchdog_ms(), 15000);
	setenv("WATCHDOG_PID", "1", 1);
	assert_int_equal(notify_watchdog_ms(), 0);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(start_asks_for_time_while_it_reads),
		cmocka_unit_test(stop_asks_for_time),
		cmocka_unit_test(nobody_is_asked_without_a_manager),
		cmocka_unit_test(watchdog_is_told_twice_in_its_time),
		cmocka_unit_test(watchdog_of_another_process_is_not_told),
	};

	return unit_run("notify", tests, sizeof tests / sizeof tests[0]);
}
