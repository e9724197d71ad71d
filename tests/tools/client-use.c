/* client-use.c - use one client from two processes, threads and calls at once
 *
 * usage: client-use fork|callback|watch|close|threads|busy
 *
 * For a cluster at $RAFT_ENDPOINTS. Prints what went wrong, and exits 1 then.
 */

#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "raftkit_keys.h"
#include "raftkit_machine.h"
#include "raftkit_recent.h"
#include "raftkit_tls.h"
#include "raftkit_work.h"

#define LOCKS   300
#define APPENDS 200

static struct rk_client *client;
static struct rk_error error;
static int faults;

static void
expect(bool is_so, const char *what)
{
	if (is_so)
		return;
	printf("not so: %s; %s\n", what, error.text);
	faults++;
}

static enum rk_code
append(const char *text, const char *key, rk_index *there, struct rk_error *err)
{
	struct rk_data entry = {text, strlen(text)};
	struct rk_keyed keyed = {.key = key,
				 .only_if = key != nullptr ? "0" : nullptr};
	struct rk_batch batch = {.entries = &entry, .count = 1, .first_seq = 1};
	struct rk_appended done;
	char session[17];

	rk_session_new(session);
	batch.session = session;
	return rk_client_append_keyed(client, &batch, &keyed, &done, there,
				      err);
}

/* ---- a child process ---- */

static void
take_locks(atomic_int *taken)
{
	enum rk_code rc = RK_OK;
	rk_index there;
	char key[24];
	int i;

	for (i = 0; i < LOCKS && (rc == RK_OK || rc == RK_REJECTED); i++) {
		snprintf(key, sizeof key, "lock/%d", i);
		rc = append("", key, &there, &error);
		taken[i] += rc == RK_OK;
	}
}

static int
lowest_free_descriptor(void)
{
	const int fd = dup(STDOUT_FILENO);

	close(fd);
	return fd;
}

/* While its parent waits, a child could use the parent's connection. */
static bool
child_connects_anew(void)
{
	const int lowest = lowest_free_descriptor();
	const pid_t child = fork();
	rk_index there;
	int status;

	if (child == 0)
		_exit(append("child", nullptr, &there, &error) != RK_OK ||
		      lowest_free_descriptor() == lowest);
	return waitpid(child, &status, 0) == child && status == 0;
}

/* Each of two processes has its own answers, so each lock has one holder. */
static void
try_fork(void)
{
	atomic_int *taken =
		mmap(nullptr, LOCKS * sizeof *taken, PROT_READ | PROT_WRITE,
		     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	int status, i, wrong = 0;
	rk_index there;
	pid_t child;

	expect(append("before", nullptr, &there, &error) == RK_OK,
	       "a connection");
	expect(child_connects_anew(), "a child has its own connection");
	child = fork();
	take_locks(taken);
	if (child == 0) {
		rk_client_close(client);
		_exit(0);
	}
	expect(waitpid(child, &status, 0) == child && status == 0, "the child");
	for (i = 0; i < LOCKS; i++)
		wrong += taken[i] != 1;
	expect(wrong == 0, "each lock has one holder");
	expect(append("after", nullptr, &there, &error) == RK_OK,
	       "the parent goes on");
}

/* ---- a callback ---- */

static void
note(void *user, const char *why)
{
	(void)why;
	++*(int *)user;
}

static void
append_wrong_key(void)
{
	static const char text[] = "{\"key\":\"@a\",\"data\":\"x\"}";
	static const char valid[] = "{\"key\":\"a\",\"data\":\"x\"}";
	struct rk_data entry = {text, strlen(text)};
	struct rk_batch batch = {
		.entries = &entry, .count = 1, .is_json = true};
	struct rk_keyed keyed = {};
	struct rk_appended done;
	int ignored = 0;
	rk_index there;

	rk_client_ignore_wrong_keys(client, note, &ignored);
	expect(rk_client_append_keyed(client, &batch, &keyed, &done, &there,
				      &error) == RK_OK &&
		       ignored == 1,
	       "a wrong key is ignored");
	rk_client_ignore_wrong_keys(client, nullptr, nullptr);
	entry = (struct rk_data){valid, strlen(valid)};
	expect(rk_client_append(client, &batch, &done, &error) == RK_USAGE,
	       "a valid key is not dropped");
}

/* Members get only a second to answer: ask again while they are too slow. */
static enum rk_code
ask_status(struct rk_cluster_status **status)
{
	enum rk_code rc;

	do {
		rc = rk_client_status(client, status, &error);
	} while (rc == RK_UNREACHABLE &&
		 (strstr(error.text, "no answer in time") != nullptr ||
		  strstr(error.text, "timed out while connecting") != nullptr));
	return rc;
}

static bool
use_in_callback(void *user, const struct rk_entry *entry)
{
	struct rk_key_value value;
	struct rk_cluster_status *status = nullptr;
	rk_index there;
	int ended;
	pid_t child;

	*(rk_index *)user = entry->index;
	expect(append("", "key", &there, &error) == RK_OK, "append");
	expect(rk_client_key_get(client, "key", RK_LINEARIZABLE, 0, 0, &value,
				 &error) == RK_OK &&
		       value.len == 0,
	       "get the key");
	there = value.index;
	strcpy(error.text, "as before");
	expect(rk_client_key_get(client, "key", RK_LINEARIZABLE, there, 20,
				 &value, &error) == RK_OK &&
		       value.index == there &&
		       strcmp(error.text, "as before") == 0,
	       "waiting in vain is no error");
	expect(ask_status(&status) == RK_OK, "status");
	rk_cluster_status_free(status);
	append_wrong_key();
	child = fork();
	if (child == 0)
		_exit((int)append("child", "child", &there, &error));
	expect(waitpid(child, &ended, 0) == child && ended == 0,
	       "append in a child process");
	expect(entry->len == 5 && memcmp(entry->data, "first", 5) == 0,
	       "the entry is as before");
	return true;
}

static void
try_callback(void)
{
	const struct rk_read last = {.last = 1};
	rk_index there, index = 0;

	expect(append("first", nullptr, &there, &error) == RK_OK,
	       "append first");
	expect(rk_client_read(client, &last, use_in_callback, &index, &error) ==
			       RK_OK &&
		       index != 0,
	       "read");
}

static int first[2], second[2], unread;

/* The call made here also serves the second pipe. */
static enum rk_watch
append_when_ready(void *user)
{
	rk_index there;
	char byte;

	(void)user;
	expect(read(first[0], &byte, 1) == 1, "the first pipe can be read");
	expect(append("inner", nullptr, &there, &error) == RK_OK,
	       "append inner");
	return RK_WATCH_ON;
}

static enum rk_watch
read_when_ready(void *user)
{
	char byte;

	(void)user;
	unread += read(second[0], &byte, 1) != 1;
	return RK_WATCH_ON;
}

static void
try_watch(void)
{
	rk_index there;
	int i;

	expect(pipe2(first, O_NONBLOCK) == 0 && pipe2(second, O_NONBLOCK) == 0,
	       "pipes");
	rk_client_watch(client, first[0], append_when_ready, nullptr);
	rk_client_watch(client, second[0], read_when_ready, nullptr);
	for (i = 0; i < 10; i++) {
		expect(write(first[1], "x", 1) == 1, "write");
		expect(write(second[1], "x", 1) == 1, "write");
		expect(append("outer", nullptr, &there, &error) == RK_OK,
		       "append outer");
	}
	expect(unread == 0, "a function is called only if there are data");
}

/* The one entry that comes ends the call, though it would follow the log. */
static bool
close_client(void *user, const struct rk_entry *entry)
{
	(void)entry;
	++*(int *)user;
	rk_client_close(client);
	return true;
}

static void
try_close(void)
{
	const struct rk_read all = {.follow = true};
	rk_index there;
	int count = 0;

	expect(append("one", nullptr, &there, &error) == RK_OK, "append one");
	expect(append("two", nullptr, &there, &error) == RK_OK, "append two");
	expect(rk_client_read(client, &all, close_client, &count, &error) ==
		       RK_OK,
	       "read until it was closed");
	expect(count == 1, "nothing is read by a closed client");
	client = nullptr;
}

/* ---- two threads ---- */

static bool
is_refused(enum rk_code rc, const struct rk_error *err)
{
	return rc == RK_USAGE &&
	       strcmp(err->text, "this client is in use") == 0;
}

static void *
append_some(void *user)
{
	struct rk_error err;
	enum rk_code rc;
	rk_index there;
	int i;

	for (i = 0; i < APPENDS; i++) {
		rc = append("x", nullptr, &there, &err);
		if (rc == RK_OK)
			++*(int *)user;
		else if (!is_refused(rc, &err))
			return err.code == RK_OK ? nullptr : user;
	}
	return nullptr;
}

static bool
count_entry(void *user, const struct rk_entry *entry)
{
	(void)entry;
	++*(int *)user;
	return true;
}

static int
count_log(void)
{
	const struct rk_read all = {};
	int count = 0;

	expect(rk_client_read(client, &all, count_entry, &count, &error) ==
		       RK_OK,
	       "read");
	return count;
}

/* What is acknowledged is there, and nothing else. */
static void
try_threads(void)
{
	int done[2] = {}, before = count_log();
	void *failed;
	pthread_t other;

	pthread_create(&other, nullptr, append_some, &done[1]);
	expect(append_some(&done[0]) == nullptr, "appended or refused");
	pthread_join(other, &failed);
	expect(failed == nullptr, "appended or refused by the other thread");
	expect(done[0] + done[1] > 0, "one is not refused");
	expect(count_log() == before + done[0] + done[1],
	       "each is there, once");
}

static sem_t begun, ended;

static bool
wait_in_callback(void *user, const struct rk_entry *entry)
{
	(void)user;
	(void)entry;
	sem_post(&begun);
	sem_wait(&ended);
	return false;
}

static void *
read_log(void *user)
{
	const struct rk_read last = {.last = 1};
	struct rk_error err;

	return rk_client_read(client, &last, wait_in_callback, nullptr, &err) ==
			       RK_OK
		       ? nullptr
		       : user;
}

static void
ignore(void *user, const struct rk_snapshot *snapshot)
{
	(void)user;
	(void)snapshot;
}

static bool
refuse(void *user, const void *data, size_t len)
{
	(void)user;
	(void)data;
	return len == 0;
}

static enum rk_watch
never(void *user)
{
	(void)user;
	return RK_WATCH_CANCEL;
}

#define REFUSED(call) expect(is_refused(call, &error), #call)

/* Every function, while another thread is in a call. */
static void
call_all(void)
{
	struct rk_keyed keyed = {.key = "a"};
	struct rk_read all = {};
	struct rk_forget old = {.before = 2};
	struct rk_cluster_status *status;
	struct rk_member_change change;
	struct rk_own_snapshot own;
	struct rk_snapshot snapshot;
	struct rk_key_value value;
	struct rk_forgotten gone;
	struct rk_batch batch = {};
	struct rk_appended done;
	struct rk_recent *recent;
	char text[RK_INVITATION];
	struct rk_data reply;
	rk_index there;
	rk_id node;
	bool leads;
	int n = 0;
	struct rk_client *c = client;
	struct rk_error *e = &error;

	REFUSED(rk_client_append(c, &batch, &done, e));
	REFUSED(rk_client_append_keyed(c, &batch, &keyed, &done, &there, e));
	REFUSED(rk_client_key_delete(c, &keyed, &there, e));
	REFUSED(rk_client_key_renew(c, "a", 1, &there, e));
	REFUSED(rk_client_key_get(c, "a", RK_STALE, 0, 0, &value, e));
	REFUSED(rk_client_read(c, &all, count_entry, &n, e));
	REFUSED(rk_client_read_keys(c, &all, nullptr, count_entry, &n, e));
	REFUSED(rk_client_fetch(c, &all, nullptr, 1, 0, count_entry, &n, &there,
				e));
	REFUSED(rk_client_first(c, &all, &there, e));
	REFUSED(rk_client_last(c, RK_STALE, &there, e));
	REFUSED(rk_client_last_seq(c, "a", &there, e));
	REFUSED(rk_client_query(c, "", 0, RK_STALE, &reply, e));
	REFUSED(rk_client_append_whole(c, &batch, &keyed, &done, &there, e));
	REFUSED(rk_client_append_later(c, &batch, &keyed,
				       &(struct rk_later){.in_ms = 1}, &done,
				       &there, e));
	REFUSED(rk_client_status(c, &status, e));
	REFUSED(rk_client_first_leads(c, &leads, e));
	REFUSED(rk_client_recent(c, true, &recent, e));
	REFUSED(rk_client_work(c, RK_STALE, nullptr, nullptr, e));
	REFUSED(rk_client_member_add(c, 9, "http://127.0.0.1:1",
				     RK_MEMBER_LEARNER, true, &change, e));
	REFUSED(rk_client_member_promote(c, 1, true, &change, e));
	REFUSED(rk_client_member_remove(c, 9, true, &change, e));
	REFUSED(rk_client_member_set(c, "1=127.0.0.1:1", true, &change, e));
	REFUSED(rk_client_transfer(c, 0, true, &node, &node, e));
	REFUSED(rk_client_forget(c, &old, &gone, e));
	REFUSED(rk_client_snapshot_take(c, &snapshot, e));
	REFUSED(rk_client_snapshot_take_own(c, &own, e));
	REFUSED(rk_client_snapshot_list(c, ignore, nullptr, e));
	REFUSED(rk_client_snapshot_save(c, nullptr, refuse, nullptr, e));
	REFUSED(rk_client_invite(c, 9, "127.0.0.1:1", text, e));
	expect(!rk_client_in_touch(c, &node), "rk_client_in_touch");
	expect(!rk_client_reply(c, 0, &reply), "rk_client_reply");
	expect(strlen(rk_client_cluster(c)) == 16, "rk_client_cluster");
	rk_client_watch(c, 0, never, nullptr);
	expect(n == 0, "no entry came");
}

static void
try_busy(void)
{
	rk_index there;
	pthread_t other;
	void *failed;

	expect(append("x", nullptr, &there, &error) == RK_OK, "append");
	sem_init(&begun, 0, 0);
	sem_init(&ended, 0, 0);
	pthread_create(&other, nullptr, read_log, &there);
	sem_wait(&begun);
	call_all();
	sem_post(&ended);
	pthread_join(other, &failed);
	expect(failed == nullptr, "the other thread has read");
	expect(append("y", nullptr, &there, &error) == RK_OK, "the next call");
}

int
main(int argc, char **argv)
{
	static const struct {
		const char *name;
		void (*run)(void);
	} parts[] = {{"fork", try_fork},       {"callback", try_callback},
		     {"watch", try_watch},     {"close", try_close},
		     {"threads", try_threads}, {"busy", try_busy}};
	struct rk_client_options options = {
		.endpoints = getenv("RAFT_ENDPOINTS"), .timeout_ms = 20000};
	const struct rk_tls tls = {.dir = getenv("RAFT_TLS")};
	size_t i;

	if ((tls.dir != nullptr
		     ? rk_client_open_tls(&options, &tls, &client, &error)
		     : rk_client_open(&options, &client, &error)) != RK_OK) {
		printf("%s\n", error.text);
		return 1;
	}
	for (i = 0; i < sizeof parts / sizeof parts[0]; i++) {
		if (argc == 2 && strcmp(argv[1], parts[i].name) == 0)
			break;
	}
	if (i == sizeof parts / sizeof parts[0])
		return 2;
	parts[i].run();
	rk_client_close(client);
	return faults > 0;
}
