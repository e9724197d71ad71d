/* lock.c - use raftkit_lock.h; see lock.bats.
 *
 *   lock alone            check what a single process can see
 *   lock hold NAME TTL    hold a lock until it is lost or input arrives
 *   lock lose NAME        lose a lock, and cancel its release
 *   lock take NAME        wait for a lock, print the time, and release it
 *   lock turns STOP       take turns in threads until the file STOP exists */

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "raftkit_keys.h"
#include "raftkit_lock.h"

#define HOUR_MS 3600000
#define THREADS 3

#define CHECK(what) check(what, #what, __LINE__)

static thread_local struct rk_error err;

static void
check(bool holds, const char *what, int line)
{
	if (holds)
		return;
	fprintf(stderr, "line %d: not %s; last error: %s\n", line, what,
		err.text);
	_exit(1);
}

/* Without a timeout, so that no outcome is unknown. */
static struct rk_client *
open_client(void)
{
	const struct rk_client_options options = {
		.endpoints = getenv("RAFT_ENDPOINTS")};
	struct rk_client *c;

	CHECK(rk_client_open(&options, &c, &err) == RK_OK);
	return c;
}

static struct rk_lock *
take(struct rk_client *c, const char *name, uint64_t ttl_ms)
{
	const struct rk_lock_options options = {
		.wait_ms = RK_LOCK_FOREVER, .ttl_ms = ttl_ms, .renew_ms = 100};
	struct rk_lock *lock;

	CHECK(rk_lock_take(c, name, &options, nullptr, &lock, &err) == RK_OK);
	return lock;
}

/* Append `WORD CONDITION` on that condition. */
static enum rk_code
append(struct rk_client *c, const struct rk_lock *lock, const char *word)
{
	const struct rk_keyed keyed = {.only_if = rk_lock_condition(lock)};
	char text[128], session[17];
	struct rk_data data = {text, 0};
	const struct rk_batch batch = {&data, 1, session, 1, false};
	struct rk_appended done;
	enum rk_code rc;
	rk_index there;

	data.len = (size_t)snprintf(text, sizeof text, "%s %s", word,
				    keyed.only_if);
	rk_session_new(session);
	do {
		rc = rk_client_append_keyed(c, &batch, &keyed, &done, &there,
					    &err);
	} while (rc == RK_UNKNOWN);
	return rc;
}

static bool
is_readable(const struct rk_lock *lock, int timeout_ms)
{
	struct pollfd loss = {rk_lock_fd(lock), POLLIN, 0};

	return poll(&loss, 1, timeout_ms) == 1;
}

/* ---- alone ---- */

static void
wrong_input_is_refused(struct rk_client *c)
{
	static const struct {
		const char *name;
		struct rk_lock_options options;
	} rows[] = {
		{nullptr, {.ttl_ms = 0}},       {"", {.ttl_ms = 0}},
		{"@a", {.ttl_ms = 0}},          {"a*", {.ttl_ms = 0}},
		{"a\r\n", {.ttl_ms = 0}},       {"a", {.ttl_ms = 2999}},
		{"a", {.ttl_ms = HOUR_MS + 1}}, {"a", {.spare[7] = 1}},
	};
	struct rk_lock *lock;
	size_t i;

	for (i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		CHECK(rk_lock_take(c, rows[i].name, &rows[i].options, nullptr,
				   &lock, &err) == RK_USAGE);
		CHECK(lock == nullptr);
	}
	CHECK(rk_lock_release(c, nullptr, &err) == RK_OK);
	rk_lock_close(nullptr);
}

static void
is_renewed_without_a_call(struct rk_lock *lock)
{
	struct rk_lock_state state;
	uint64_t until_ms;
	int i;

	for (i = 0; i < 2; i++) {
		until_ms = rk_lock_until_ms(lock);
		while (rk_lock_until_ms(lock) == until_ms)
			CHECK(!is_readable(lock, 10));
	}
	CHECK(rk_lock_check(lock, &state, &err) == RK_OK);
	CHECK(state.renewed_ms <= rk_lock_now_ms());
	CHECK(state.until_ms > rk_lock_now_ms());
	CHECK(state.until_ms < state.renewed_ms + HOUR_MS);
}

static void
notify(void *fd)
{
	CHECK(eventfd_write(*(int *)fd, 1) == 0);
}

static enum rk_watch
cancel(void *user)
{
	(void)user;
	return RK_WATCH_CANCEL;
}

static void
others_give_up(struct rk_lock *held)
{
	struct rk_lock_options options = {.wait_ms = 200};
	struct rk_client *c = open_client();
	uint64_t began_ms = rk_lock_now_ms();
	struct rk_lock_state state;
	struct rk_lock *lock;
	int fd = eventfd(0, 0);
	rk_index holder;

	CHECK(rk_lock_check(held, &state, &err) == RK_OK);
	CHECK(rk_lock_take(c, "a", &options, &holder, &lock, &err) ==
	      RK_REJECTED);
	CHECK(rk_lock_now_ms() >= began_ms + options.wait_ms);
	CHECK(holder == state.index);
	CHECK(rk_lock_take(c, "a", nullptr, nullptr, &lock, &err) ==
	      RK_REJECTED);
	CHECK(strstr(err.text, "is taken") != nullptr);

	options = (struct rk_lock_options){
		.wait_ms = RK_LOCK_FOREVER, .waiting = notify, .user = &fd};
	rk_client_watch(c, fd, cancel, nullptr);
	CHECK(rk_lock_take(c, "a", &options, nullptr, &lock, &err) ==
	      RK_FAILED);
	rk_client_close(c);
	close(fd);
}

static void
a_child_does_not_hold_it(struct rk_client *c, struct rk_lock *lock)
{
	pid_t child = fork();
	int status;

	if (child == 0) {
		CHECK(rk_lock_until_ms(lock) == 0);
		CHECK(rk_lock_renew(c, lock, &err) == RK_USAGE);
		CHECK(rk_lock_release(c, lock, &err) == RK_USAGE);
		_exit(0);
	}
	CHECK(waitpid(child, &status, 0) == child && status == 0);
	CHECK(!is_readable(lock, 0));
	CHECK(append(c, lock, "parent") == RK_OK);
}

static void
a_deletion_is_noticed(struct rk_client *c, struct rk_lock *lock)
{
	const struct rk_keyed keyed = {.key = "@lock/a", .reserved = true};
	struct rk_lock_state state;
	struct rk_lock *next;
	rk_index there;

	CHECK(rk_client_key_delete(c, &keyed, &there, &err) == RK_OK);
	CHECK(is_readable(lock, -1) && is_readable(lock, 0));
	CHECK(rk_lock_check(lock, &state, &err) == RK_REJECTED);
	CHECK(state.is_deleted && state.until_ms == 0);
	next = take(c, "a", HOUR_MS);
	CHECK(append(c, lock, "late") == RK_REJECTED);
	CHECK(rk_lock_renew(c, lock, &err) == RK_REJECTED);
	CHECK(rk_lock_release(c, lock, &err) == RK_REJECTED);
	CHECK(append(c, next, "next") == RK_OK);
	rk_lock_close(next);
	CHECK(rk_lock_take(c, "a", nullptr, nullptr, &next, &err) ==
	      RK_REJECTED);
}

static void *
release(void *lock)
{
	struct rk_client *c = open_client();

	CHECK(rk_lock_release(c, lock, &err) == RK_OK);
	rk_client_close(c);
	return nullptr;
}

static void
release_other(void *user)
{
	struct rk_lock **other = user;
	pthread_t thread;

	CHECK(pthread_create(&thread, nullptr, release, *other) == 0);
	pthread_join(thread, nullptr);
	*other = nullptr;
}

static void
success_leaves_the_error_untouched(struct rk_client *c)
{
	struct rk_lock *lock, *other = take(c, "b", HOUR_MS);
	const struct rk_lock_options options = {.wait_ms = RK_LOCK_FOREVER,
						.ttl_ms = HOUR_MS,
						.waiting = release_other,
						.user = &other};
	struct rk_error own = {.text = "untouched"};

	CHECK(rk_lock_take(c, "b", &options, nullptr, &lock, &own) == RK_OK);
	CHECK(other == nullptr);
	CHECK(rk_lock_renew(c, lock, &own) == RK_OK);
	CHECK(rk_lock_release(c, lock, &own) == RK_OK);
	CHECK(own.code == RK_OK && strcmp(own.text, "untouched") == 0);
}

static void
an_entry_is_replaced(struct rk_client *c)
{
	const struct rk_lock_options options = {.ttl_ms = RK_LOCK_FOREVER};
	struct rk_lock *first = take(c, "c", HOUR_MS), *second, *third;
	rk_index entry = rk_lock_entry(first), holder;
	struct rk_key_value value;

	rk_lock_close(first);
	CHECK(rk_lock_retake(c, "c", entry, &options, nullptr, &second, &err) ==
	      RK_OK);
	CHECK(rk_client_key_get(c, "@lock/c", RK_LINEARIZABLE, 0, 0, &value,
				&err) == RK_OK);
	CHECK(value.index == rk_lock_entry(second) && value.ttl_ms == 0);
	CHECK(rk_lock_renew(c, second, &err) == RK_OK);
	CHECK(rk_lock_retake(c, "c", entry, nullptr, &holder, &third, &err) ==
	      RK_REJECTED);
	CHECK(holder == rk_lock_entry(second));
	CHECK(rk_lock_retake(c, "c", holder, &options, nullptr, &third, &err) ==
	      RK_OK);
	CHECK(rk_lock_renew(c, second, &err) == RK_REJECTED);
	rk_lock_close(second);
	CHECK(rk_lock_release(c, third, &err) == RK_OK);
	/* A lock that is free is simply taken. */
	CHECK(rk_lock_retake(c, "c", entry, &options, nullptr, &first, &err) ==
	      RK_OK);
	CHECK(rk_lock_release(c, first, &err) == RK_OK);
}

static void
alone(struct rk_client *c)
{
	struct rk_lock *lock = take(c, "a", HOUR_MS);

	CHECK(fcntl(rk_lock_fd(lock), F_GETFD) == FD_CLOEXEC);
	wrong_input_is_refused(c);
	is_renewed_without_a_call(lock);
	others_give_up(lock);
	a_child_does_not_hold_it(c, lock);
	a_deletion_is_noticed(c, lock);
	success_leaves_the_error_untouched(c);
	an_entry_is_replaced(c);
}

/* ---- with other processes ---- */

/* Print each time until which the lock is surely held. After its loss, wait for
 * input, and print the outcome of an append. */
static void
hold(struct rk_client *c, const char *name, uint64_t ttl_ms)
{
	struct rk_lock *lock = take(c, name, ttl_ms);
	struct pollfd polls[] = {{STDIN_FILENO, POLLIN, 0},
				 {rk_lock_fd(lock), POLLIN, 0}};
	uint64_t now_ms, until_ms;

	do {
		now_ms = rk_lock_now_ms();
		until_ms = rk_lock_until_ms(lock);
		CHECK(until_ms == 0 || until_ms > now_ms);
		printf("until %" PRIu64 "\n", until_ms);
	} while (poll(polls, 2, 100) == 0);
	if (polls[1].revents != 0) {
		CHECK(rk_lock_until_ms(lock) == 0);
		printf("lost\n");
		poll(polls, 1, -1);
		CHECK(rk_lock_until_ms(lock) == 0 && is_readable(lock, 0));
	}
	printf("append %s\n", rk_code_name(append(c, lock, "held")));
	printf("release %s\n", rk_code_name(rk_lock_release(c, lock, &err)));
}

static void
lose(struct rk_client *c, const char *name)
{
	struct rk_lock *lock = take(c, name, 3000);

	printf("held\n");
	CHECK(is_readable(lock, -1));
	rk_client_watch(c, eventfd(1, 0), cancel, nullptr);
	CHECK(rk_lock_release(c, lock, &err) == RK_REJECTED);
}

static void
take_once(struct rk_client *c, const char *name)
{
	struct rk_lock *lock = take(c, name, HOUR_MS);

	printf("%" PRIu64 "\n", rk_lock_now_ms());
	CHECK(rk_lock_release(c, lock, &err) == RK_OK);
}

static void *
take_turns(void *stop)
{
	static atomic_int holders;
	struct rk_client *c = open_client();
	struct rk_lock *lock;
	enum rk_code rc;

	while (access(stop, F_OK) != 0) {
		lock = take(c, "turns", HOUR_MS);
		CHECK(++holders == 1);
		CHECK(append(c, lock, "begin") == RK_OK);
		CHECK(!is_readable(lock, 50));
		CHECK(append(c, lock, "end") == RK_OK);
		holders--;
		/* If the answer is lost, the next turn shows the outcome. */
		rc = rk_lock_release(c, lock, &err);
		CHECK(rc == RK_OK || rc == RK_UNKNOWN);
	}
	rk_client_close(c);
	return nullptr;
}

static void
turns(char *stop)
{
	pthread_t threads[THREADS];
	int i;

	for (i = 0; i < THREADS; i++)
		CHECK(pthread_create(&threads[i], nullptr, take_turns, stop) ==
		      0);
	for (i = 0; i < THREADS; i++)
		pthread_join(threads[i], nullptr);
}

int
main(int argc, char **argv)
{
	struct rk_client *c = open_client();

	setvbuf(stdout, nullptr, _IOLBF, 0);
	if (argc == 2 && strcmp(argv[1], "alone") == 0)
		alone(c);
	else if (argc == 4 && strcmp(argv[1], "hold") == 0)
		hold(c, argv[2], strtoull(argv[3], nullptr, 10));
	else if (argc == 3 && strcmp(argv[1], "lose") == 0)
		lose(c, argv[2]);
	else if (argc == 3 && strcmp(argv[1], "take") == 0)
		take_once(c, argv[2]);
	else if (argc == 3 && strcmp(argv[1], "turns") == 0)
		turns(argv[2]);
	else
		check(false, "a known command", __LINE__);
	rk_client_close(c);
	return 0;
}
