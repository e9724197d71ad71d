/* arguments.c - call the library with wrong and extreme arguments.
 *
 * Each row runs in a process of its own, so that one that aborts is named, and
 * the others still run. It needs a cluster, and an empty working directory. */

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "raftkit_keys.h"
#include "raftkit_member.h"
#include "raftkit_tls.h"

#define HOLDS(is_true) (fork() == 0 ? end_row(is_true) : await_row(#is_true))
#define FAILS(call, code, part)                                                \
	HOLDS((call) == (code) && strstr(err.text, part) != nullptr)

static struct rk_error err;
static struct rk_client *c;
static int faults;

static void
end_row(bool is_true)
{
	if (!is_true)
		fprintf(stderr, "last error: %s\n", err.text);
	_exit(!is_true);
}

static void
await_row(const char *row)
{
	int status = -1;

	if (wait(&status) > 0 && status == 0)
		return;
	fprintf(stderr, "wait status %d: %s\n", status, row);
	faults++;
}

/* ---- text ---- */

static bool
quotes_as(const char *text, size_t size, const char *wanted)
{
	char word[8] = "old";

	return strcmp(rk_shell_word(text, word, size), wanted) == 0;
}

static void
try_text(void)
{
	uint64_t n;

	FAILS(rk_quantity_read(RK_SIZE + 1, "1", &n, &err), RK_USAGE, "enum");
	FAILS(rk_quantity_read((enum rk_quantity) ~0U, "1", &n, &err), RK_USAGE,
	      "enum");
	HOLDS(quotes_as("a", 0, ""));
	HOLDS(quotes_as("a", 2, "a"));
	HOLDS(quotes_as("long", 3, ""));
	HOLDS(quotes_as("long", 4, "..."));
}

/* ---- a client ---- */

/* Append an entry of one byte and one of `len`. How many are appended? */
static uint64_t
appended_with(size_t len)
{
	const struct rk_data data[] = {{"a", 1}, {"b", len}};
	const struct rk_batch batch = {.entries = data, .count = 2};
	struct rk_appended done;

	return rk_client_append(c, &batch, &done, &err) == RK_REJECTED
		       ? done.count
		       : 2;
}

static enum rk_code
append_whole(size_t count, size_t len)
{
	const struct rk_data data[] = {{"a", len}, {"b", len}};
	const struct rk_batch batch = {.entries = data, .count = count};

	return rk_client_append_whole(c, &batch, &(struct rk_keyed){}, nullptr,
				      nullptr, &err);
}

static enum rk_code
append_numbered(uint64_t seq)
{
	const struct rk_batch batch = {&(struct rk_data){"a", 1}, 1, "s", seq,
				       false};

	return rk_client_append(c, &batch, nullptr, &err);
}

static enum rk_code
add_member(rk_id id, const char *url, unsigned kind)
{
	return rk_client_member_add(c, id, url, kind, true, nullptr, &err);
}

static enum rk_code
erase(rk_index index, size_t count)
{
	const struct rk_forget what = {.erase = &index, .erase_count = count};

	return rk_client_forget(c, &what, nullptr, &err);
}

static void
try_client(void)
{
	const char *url = "http://127.0.0.1:1";

	HOLDS(appended_with(SIZE_MAX) == 1);
	HOLDS(appended_with(SIZE_MAX / 4 * 3 + 3) == 1); /* 0 in base64. */
	HOLDS(append_whole(0, 1) == RK_OK);
	FAILS(append_whole(1, SIZE_MAX), RK_REJECTED, "does not fit");
	FAILS(append_whole(2, 9 << 20), RK_REJECTED, "does not fit");
	FAILS(append_whole(SIZE_MAX, 1), RK_REJECTED, "at most 65536");
	HOLDS(append_numbered(0) == RK_USAGE);
	HOLDS(append_numbered(UINT64_MAX) == RK_USAGE);
	FAILS(add_member(2, url, RK_MEMBER_VOTER + 1), RK_USAGE, "enum");
	FAILS(add_member(2, url, ~0U), RK_USAGE, "enum");
	HOLDS(add_member(UINT64_MAX, url, RK_MEMBER_VOTER) == RK_USAGE);
	HOLDS(add_member(2, "\xff", RK_MEMBER_VOTER) == RK_USAGE);
	HOLDS(erase(UINT64_MAX, 1) == RK_USAGE);
	FAILS(erase(1, SIZE_MAX), RK_USAGE, "1000 indexes");
}

/* ---- certificates ---- */

static void
try_certificates(void)
{
	const char *const hosts[] = {"127.0.0.1", nullptr};
	char token[68];

	HOLDS(rk_cert_new("tls", hosts, UINT64_MAX, &err) == RK_OK);
	FAILS(rk_cert_token("tls", "a", 0, token, &err), RK_USAGE, "enum");
	FAILS(rk_cert_token("tls", "a", RK_SCOPE_ADMIN + 1, token, &err),
	      RK_USAGE, "enum");
	FAILS(rk_cert_client("tls", "a", (enum rk_scope) ~0U, 0, &err),
	      RK_USAGE, "enum");
	FAILS(rk_cert_member("tls", 0, hosts, 0, &err), RK_USAGE, "id");
	FAILS(rk_cert_member("tls", UINT64_MAX, hosts, 0, &err), RK_USAGE,
	      "id");
}

/* ---- a machine ---- */

static bool
is_reply_kept(size_t len)
{
	struct rk_replies *replies = rk_replies_new();
	struct rk_data reply;

	rk_reply(replies, "a", len);
	return rk_replies_get(replies, 0, &reply);
}

static enum rk_code
start(char **command, const char *dir, unsigned reply, const char *marker)
{
	const struct rk_member m = {.dir = "d", .id = 1, .listen = "0"};
	struct rk_machine *machine =
		rk_program_new(&(struct rk_program){.command = command,
						    .dir = dir,
						    .reply = reply,
						    .marker = marker});
	const struct rk_member_options options = {.machine = machine};
	struct rk_server *s;
	enum rk_code rc = rk_member_start(&m, &options, &s, &err);

	rk_member_stop(s, &err);
	rk_program_free(machine);
	return rc;
}

/* Apply an entry without a member, even if `begin` has failed. */
static enum rk_code
apply(char **command, uint64_t limit_ms)
{
	const struct rk_entry entry = {.index = 1, .data = "a", .len = 1};
	struct rk_machine *m =
		rk_program_new(&(struct rk_program){.command = command,
						    .dir = "p",
						    .reply = RK_REPLY_ONE_SHOT,
						    .limit_ms = limit_ms});
	enum rk_code rc;

	m->begin(m->user, &err);
	rc = m->apply(m->user, &entry, 1, rk_replies_new(), &err);
	rk_program_free(m);
	return rc;
}

static void
try_machine(void)
{
	char name[] = "cat", *cat[] = {name, nullptr}, *none[] = {nullptr};

	HOLDS(is_reply_kept(0));
	HOLDS(!is_reply_kept(SIZE_MAX));
	FAILS(start(none, "p", RK_REPLY_LINE, nullptr), RK_USAGE, "command");
	FAILS(start(cat, "", RK_REPLY_LINE, nullptr), RK_USAGE, "directory");
	FAILS(start(cat, "p", RK_REPLY_ONE_SHOT + 1, nullptr), RK_USAGE,
	      "enum");
	FAILS(start(cat, "p", RK_REPLY_MARKER, nullptr), RK_USAGE, "%m");
	FAILS(start(cat, "p", RK_REPLY_MARKER, "echo"), RK_USAGE, "%m");
	FAILS(apply(none, 0), RK_USAGE, "command");
	HOLDS(apply(cat, UINT64_MAX) == RK_OK);
}

int
main(void)
{
	if (rk_client_open_env(&c, &err))
		end_row(false);
	try_text();
	try_client();
	try_certificates();
	try_machine();
	rk_client_close(c);
	return faults > 0;
}
