/* daemon.c - do to a client what daemons do to their process; see daemon.bats.
 *
 *   daemon CASE     with the settings of the environment */

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "raftkit_lock.h"
#include "raftkit_member.h"
#include "raftkit_tls.h"

#define NOBODY  65534
#define WATCHES 40

#define CHECK(what) check(what, #what, __LINE__)

static struct rk_error err;
static struct rk_client *client;

static void
check(bool holds, const char *what, int line)
{
	if (holds)
		return;
	fprintf(stderr, "line %d: not %s; last error: %s\n", line, what,
		err.text);
	_exit(1);
}

static void
open_client(void)
{
	CHECK(rk_client_open_env(&client, &err) == RK_OK);
}

static enum rk_code
append(void)
{
	char session[17];
	const struct rk_batch batch = {.entries = &(struct rk_data){"x", 1},
				       .count = 1,
				       .session = session,
				       .first_seq = 1};

	rk_session_new(session);
	return rk_client_append(client, &batch, NULL, &err);
}

static struct rk_lock *
take(uint64_t renew_ms)
{
	const struct rk_lock_options options = {.ttl_ms = 3600000,
						.renew_ms = renew_ms};
	struct rk_lock *lock;

	CHECK(rk_lock_take(client, "name", &options, NULL, &lock, &err) ==
	      RK_OK);
	return lock;
}

/* The lock's thread connects by itself. */
static void
await_renewal(struct rk_lock *lock)
{
	const uint64_t until_ms = rk_lock_until_ms(lock);

	while (rk_lock_until_ms(lock) == until_ms)
		poll(NULL, 0, 10);
	CHECK(rk_lock_check(lock, NULL, &err) == RK_OK);
}

static void
try_detach(void)
{
	struct rk_lock *lock;

	open_client();
	CHECK(chdir("/") == 0);
	if (getuid() == 0)
		CHECK(setuid(NOBODY) == 0);
	poll(NULL, 0, 1100); /* The files are read again by now. */
	lock = take(10);
	await_renewal(lock);
	CHECK(rk_lock_release(client, lock, &err) == RK_OK);
}

static void
try_effective_user(void)
{
	CHECK(setreuid(NOBODY, 0) == 0);
	open_client();
	CHECK(append() == RK_OK);
}

static void
flush_slowly(void)
{
	poll(NULL, 0, 1000);
}

/* Exit handlers of libraries run before this one, which was first. */
static void
try_exit(void)
{
	atexit(flush_slowly);
	open_client();
	await_renewal(take(1));
	exit(0);
}

/* Append for each line of the input, and print the result. */
static void
try_lines(void)
{
	char line[16];

	open_client();
	CHECK(chdir("/") == 0);
	while (fgets(line, sizeof line, stdin) != NULL) {
		puts(append() == RK_OK ? "ok" : err.text);
		fflush(stdout);
	}
}

static enum rk_watch
count_and_stop(void *user)
{
	++*(int *)user;
	return RK_WATCH_OFF;
}

static enum rk_watch
cancel(void *user)
{
	(void)user;
	return RK_WATCH_CANCEL;
}

static enum rk_watch
replace_itself(void *user)
{
	rk_client_watch(client, *(int *)user, cancel, NULL);
	return RK_WATCH_OFF;
}

static void
try_watches(void)
{
	int removed = eventfd(1, 0);
	struct rk_lock *lock;
	int count = 0, closed, i;

	open_client();
	lock = take(0);
	for (i = 0; i < WATCHES; i++)
		rk_client_watch(client, eventfd(1, 0), count_and_stop, &count);
	rk_client_watch(client, removed, cancel, NULL);
	rk_client_watch(client, removed, NULL, NULL);
	closed = dup2(removed, 200);
	rk_client_watch(client, closed, cancel, NULL);
	close(closed);
	CHECK(append() == RK_OK && append() == RK_OK);
	CHECK(count == WATCHES);
	rk_client_watch(client, removed, replace_itself, &removed);
	(void)!append();
	(void)!append();
	CHECK(rk_client_cancelled(client));
	CHECK(rk_lock_release(client, lock, &err) == RK_OK);
}

/* A set-group-ID program has no settings from its environment. */
static void
try_secure(const char *endpoints)
{
	const struct rk_member m = {
		.dir = "d", .id = 1, .listen = "127.0.0.1:0"};
	struct rk_server *s;

	CHECK(getauxval(AT_SECURE) != 0);
	CHECK(rk_client_open_tls(
		      &(struct rk_client_options){.endpoints = endpoints},
		      &(struct rk_tls){.dir = "tls"}, &client, &err) == RK_OK);
	CHECK(append() == RK_OK);
	CHECK(rk_member_start(&m, &(struct rk_member_options){.machine = NULL},
			      &s, &err) == RK_FAILED);
	CHECK(strstr(err.text, "SSLKEYLOGFILE") != NULL);
}

int
main(int argc, char **argv)
{
	static const struct {
		const char *name;
		void (*run)(void);
	} cases[] = {{"detach", try_detach},
		     {"effective-user", try_effective_user},
		     {"exit", try_exit},
		     {"lines", try_lines},
		     {"watches", try_watches}};
	size_t i;

	for (i = 0; argc == 2 && i < sizeof cases / sizeof cases[0]; i++) {
		if (strcmp(argv[1], cases[i].name) == 0)
			cases[i].run();
	}
	if (argc == 3)
		try_secure(argv[2]);
	CHECK(client != NULL);
	rk_client_close(client);
	fflush(stdout);
	/* A leak check cannot look at a process that has changed its ids. */
	_exit(0);
}
