/* calls.c - queries, sessions, and the edges of the client's blocking calls
 *
 * usage: calls query|stale	ask the machine what is on standard input
 *        calls last ID		print the last number of a session
 *        calls import ID N	append the numbers up to N, each once
 *        calls optional|latest|cancel
 *
 * For the cluster of rk_client_open_env(). The exit status is the code of the
 * call that failed. The last three abort if something is wrong.
 */

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "raftkit_keys.h"
#include "raftkit_machine.h"

static struct rk_client *client;
static struct rk_error err;

static void
check(enum rk_code rc)
{
	if (rc == RK_OK)
		return;
	fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(client);
	exit((int)rc);
}

static void
query(enum rk_level level)
{
	static char question[2 << 20];
	size_t len = fread(question, 1, sizeof question, stdin);
	struct rk_data answer;

	check(rk_client_query(client, question, len, level, &answer, &err));
	assert(((const char *)answer.data)[answer.len] == '\0');
	fwrite(answer.data, 1, answer.len, stdout);
}

static uint64_t
last_seq(const char *session)
{
	uint64_t seq;

	check(rk_client_last_seq(client, session, &seq, &err));
	return seq;
}

static void
import(const char *session, uint64_t count)
{
	char text[24];
	struct rk_data entry = {text, 0};
	struct rk_batch batch = {
		.entries = &entry, .count = 1, .session = session};

	for (batch.first_seq = last_seq(session) + 1; batch.first_seq <= count;
	     batch.first_seq++) {
		entry.len = (size_t)snprintf(text, sizeof text, "%" PRIu64,
					     batch.first_seq);
		check(rk_client_append(client, &batch, nullptr, &err));
	}
}

static enum rk_code
put(const char *key, const char *only_if)
{
	const struct rk_data entry = {"x", 1};
	char session[17];
	const struct rk_batch batch = {.entries = &entry,
				       .count = 1,
				       .session = session,
				       .first_seq = 1};
	const struct rk_keyed keyed = {.key = key, .only_if = only_if};

	rk_session_new(session);
	return rk_client_append_keyed(client, &batch, &keyed, nullptr, nullptr,
				      &err);
}

static void
delete_key(const char *key)
{
	check(rk_client_key_delete(client, &(struct rk_keyed){.key = key},
				   nullptr, &err));
}

/* Results that the caller does not want may be null, also after a failure. */
static void
try_optional(void)
{
	const struct rk_forget nothing = {.before = 1, .dry_run = true};
	enum rk_code rc;

	check(put("optional", "0"));
	rc = put("optional", "0");
	assert(rc == RK_REJECTED);
	rc = rk_client_key_renew(client, "optional", 1, nullptr, &err);
	assert(rc == RK_REJECTED);
	delete_key("optional");
	check(rk_client_forget(client, &nothing, nullptr, &err));
	check(rk_client_member_promote(client, 1, true, nullptr, &err));
}

/* Note the key's last letter, after a `-` for a deletion. */
static bool
note_key(void *user, const struct rk_entry *entry)
{
	char key[RK_KEY_BYTES + 1], *end = strchr(user, '\0');

	if (entry->type == RK_ENTRY_DELETE)
		*end++ = '-';
	if (rk_entry_key(entry, key))
		*end = key[strlen(key) - 1];
	return true;
}

static rk_index
fetch(rk_index from, uint64_t most, const char *expected)
{
	const struct rk_key_read keys = {.key = "latest/*", .latest = true};
	const struct rk_read what = {.from = (int64_t)from};
	char seen[64] = "";
	rk_index next;

	check(rk_client_fetch(client, &what, &keys, most, 0, note_key, seen,
			      &next, &err));
	fprintf(stderr, "fetched '%s' from %" PRIu64 "\n", seen, from);
	assert(strcmp(seen, expected) == 0);
	return next;
}

static void
try_latest(void)
{
	rk_index next = fetch(0, 9, "");

	assert(next > 0);
	check(put("latest/a", nullptr));
	check(put("latest/b", nullptr));
	check(put("latest/a", nullptr));
	check(put("latest/c", nullptr));
	fetch(next, 9, "abac");
	fetch(fetch(0, 2, "ba"), 9, "c");
	next = fetch(0, 3, "bac");
	delete_key("latest/b");
	fetch(next, 9, "-b");
	fetch(0, 9, "ac");
}

static enum rk_watch
cancel(void *user)
{
	(void)user;
	return RK_WATCH_CANCEL;
}

/* Start the timer at the log's last entry, after which the log is quiet. */
static bool
start_timer(void *user, const struct rk_entry *entry)
{
	const struct itimerspec later = {.it_value.tv_nsec = 300000000};

	(void)entry;
	return timerfd_settime(*(int *)user, 0, &later, nullptr) == 0;
}

/* A timer ends the wait for new entries, and the caller can tell why. */
static void
try_cancel(void)
{
	const struct rk_read follow = {.last = 1, .follow = true};
	int timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
	struct rk_cluster_status *status;
	enum rk_code rc;

	check(put("cancel", nullptr));
	rk_client_watch(client, timer, cancel, nullptr);
	assert(!rk_client_cancelled(client));
	rc = rk_client_read_keys(client, &follow,
				 &(struct rk_key_read){.key = "cancel"},
				 start_timer, &timer, &err);
	assert(rc == RK_FAILED);
	assert(rk_client_cancelled(client));
	rc = put("cancel", nullptr);
	assert(rc == RK_FAILED);
	rc = rk_client_status(client, &status, &err);
	assert(rc == RK_FAILED);
	close(timer);
}

int
main(int argc, char **argv)
{
	const char *verb = argc > 1 ? argv[1] : "";

	check(rk_client_open_env(&client, &err));
	if (strcmp(verb, "query") == 0)
		query(RK_LINEARIZABLE);
	else if (strcmp(verb, "stale") == 0)
		query(RK_STALE);
	else if (strcmp(verb, "last") == 0 && argc == 3)
		printf("%" PRIu64 "\n", last_seq(argv[2]));
	else if (strcmp(verb, "import") == 0 && argc == 4)
		import(argv[2], strtoull(argv[3], nullptr, 10));
	else if (strcmp(verb, "optional") == 0)
		try_optional();
	else if (strcmp(verb, "latest") == 0)
		try_latest();
	else if (strcmp(verb, "cancel") == 0)
		try_cancel();
	else
		return 64;
	rk_client_close(client);
	return 0;
}
