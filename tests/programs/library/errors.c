/* errors.c - a function that succeeds leaves its error untouched
 *
 * usage: errors client	for a cluster with TLS, and a machine that has queries
 *        errors member	runs a member in the directory `m`
 *        errors head DIR	checks the newest head of a directory
 *        errors files PATH...	reads each of them
 *
 * All write to the working directory. Prints what went wrong, and exits 1 then.
 * errors.bats checks that no function is missing here.
 */

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "raftkit_authors.h"
#include "raftkit_config.h"
#include "raftkit_follow.h"
#include "raftkit_head.h"
#include "raftkit_lock.h"
#include "raftkit_member.h"
#include "raftkit_queue.h"
#include "raftkit_recent.h"
#include "raftkit_runs.h"
#include "raftkit_work.h"
#include "raftkit_worker.h"

#define READY_FD 100

static struct rk_error error, before;
static struct rk_error *const e = &error;
static const struct rk_read all;
static const struct rk_key_read table = {.latest = true};
static int faults;

static void
expect_kept(enum rk_code rc, const char *call)
{
	if (rc != RK_OK) {
		printf("failed: %s: %s\n", call, error.text);
		exit(1);
	}
	if (memcmp(&error, &before, sizeof error) != 0) {
		printf("touched: %s: %.200s\n", call, error.text);
		faults++;
	}
	error = before;
}

#define KEPT(call) expect_kept(call, #call)

/* For calls that give a member little time, whatever the timeout is. */
#define RETRIED(call)                                                          \
	do {                                                                   \
		enum rk_code rc;                                               \
		while ((rc = (call)) == RK_UNREACHABLE)                        \
			error = before;                                        \
		expect_kept(rc, #call);                                        \
	} while (0)

/* ---- callbacks ---- */

static bool
read_on(void *user, const struct rk_entry *entry)
{
	(void)user;
	return entry != nullptr;
}

static bool
stop(void *user)
{
	return user != nullptr;
}

static bool
stop_table(void *user, enum rk_table_state state, rk_index index)
{
	(void)state;
	(void)index;
	return stop(user);
}

static bool
stop_rows(void *user, const struct rk_work_row *row)
{
	(void)row;
	return stop(user);
}

static void
ignore_snapshot(void *user, const struct rk_snapshot *snapshot)
{
	(void)user;
	(void)snapshot;
}

static void
ignore_cert(void *user, const struct rk_cert *cert)
{
	(void)user;
	(void)cert;
}

static bool
write_piece(void *file, const void *data, size_t len)
{
	return fwrite(data, 1, len, file) == len;
}

/* ---- a client ---- */

static void
use_log(struct rk_client *c)
{
	const struct rk_data entry = {"x", 1};
	struct rk_batch batch = {
		.entries = &entry, .count = 1, .session = "s", .first_seq = 1};
	const struct rk_keyed keyed = {.key = "a", .ttl_ms = 3600000};
	const struct rk_later later = {.in_ms = 3600000};
	struct rk_key_value value;
	struct rk_data answer;
	uint64_t n;

	KEPT(rk_client_append(c, &batch, nullptr, e));
	batch.first_seq++;
	KEPT(rk_client_append_keyed(c, &batch, &keyed, nullptr, nullptr, e));
	batch.first_seq++;
	KEPT(rk_client_append_whole(c, &batch, &keyed, nullptr, nullptr, e));
	batch.first_seq++;
	KEPT(rk_client_append_later(c, &batch, nullptr, &later, nullptr,
				    nullptr, e));
	KEPT(rk_client_key_get(c, "a", RK_LEADER, 0, 0, &value, e));
	KEPT(rk_client_key_get(c, "a", RK_LEADER, value.index, 1, &value, e));
	KEPT(rk_client_key_renew(c, "a", value.index, nullptr, e));
	KEPT(rk_client_read(c, &all, read_on, nullptr, e));
	KEPT(rk_client_read_keys(c, &all, &table, read_on, nullptr, e));
	KEPT(rk_client_read_by(c, &all, &table, "*", read_on, nullptr, e));
	KEPT(rk_client_follow_table(c, &all, nullptr, read_on, stop_table,
				    nullptr, e));
	KEPT(rk_client_fetch(c, &all, nullptr, 9, 0, read_on, nullptr, &n, e));
	KEPT(rk_client_key_delete(c, &keyed, nullptr, e));
	KEPT(rk_client_find_left(c, &all, &n, e));
	KEPT(rk_client_first(c, &all, &n, e));
	KEPT(rk_client_last(c, RK_LINEARIZABLE, &n, e));
	KEPT(rk_client_last_seq(c, "new", &n, e));
	KEPT(rk_client_batch_is_repeat(
		c, &(struct rk_batch){.session = "new", .first_seq = 1},
		&(bool){false}, e));
	KEPT(rk_client_query(c, "?", 1, RK_LINEARIZABLE, &answer, e));
}

static void
use_threads(struct rk_client *c)
{
	const struct rk_lock_options options = {.ttl_ms = 3600000};
	const struct rk_queue_entry entry = {.data = "x", .len = 1};
	struct rk_follower *follower;
	struct rk_queue *queue;
	struct rk_lock *lock;

	KEPT(rk_lock_take(c, "lock", &options, nullptr, &lock, e));
	KEPT(rk_lock_check(lock, nullptr, e));
	KEPT(rk_lock_renew(c, lock, e));
	KEPT(rk_lock_release(c, lock, e));
	KEPT(rk_lock_retake(c, "lock", 1, &options, nullptr, &lock, e));
	KEPT(rk_lock_release(c, lock, e));
	KEPT(rk_queue_open(c, nullptr, &queue, e));
	KEPT(rk_queue_append(queue, &entry, nullptr, nullptr, e));
	KEPT(rk_queue_submit(queue, &entry, e));
	KEPT(rk_queue_flush(queue, e));
	rk_queue_close(queue);
	KEPT(rk_follower_open(c, nullptr, &follower, e));
	rk_follower_close(follower);
	KEPT(rk_follower_open_skipping(c, nullptr, &follower, e));
	rk_follower_close(follower);
}

static bool
ignore_run(void *, const struct rk_kept_run *)
{
	return true;
}

static void
work(struct rk_client *c)
{
	const struct rk_kept_run run = {.is_done = true};
	const struct rk_runs runs = {.run = ignore_run};
	const struct rk_worker_options options = {};
	const struct rk_worker_options idle = {.key = "no-jobs"};
	const struct rk_failed_jobs every = {};
	const struct rk_job *job;
	struct rk_worker *w;
	rk_index failed;
	uint64_t count;

	KEPT(rk_worker_open(c, "group", &options, &w, e));
	KEPT(rk_worker_next(c, w, RK_WORKER_FOREVER, &job, e));
	KEPT(rk_worker_keep(c, w, &run, e));
	KEPT(rk_client_keep_run(c, "@run/@once/job", nullptr, &run, e));
	KEPT(rk_group_runs(c, "group", &runs, e));
	KEPT(rk_worker_done(c, w, e));
	KEPT(rk_worker_flush(c, w, e));
	KEPT(rk_worker_next(c, w, RK_WORKER_FOREVER, &job, e));
	failed = job->index;
	KEPT(rk_worker_failed(c, w, RK_JOB_STATUS, 1, "no", e));
	KEPT(rk_worker_close(c, w, e));
	KEPT(rk_group_jobs(c, "group", nullptr, &count, e));
	KEPT(rk_group_failed(c, "group", &every, e));
	KEPT(rk_group_retry(c, "group", &every, &count, e));
	KEPT(rk_group_drop(c, "group", &every, &count, e));
	KEPT(rk_group_waiting(c, "group", RK_WAITING_DROP, &every, &count, e));
	KEPT(rk_group_cancel(c, "group", failed, 0, nullptr, e));
	KEPT(rk_group_pause(c, "group", e));
	KEPT(rk_group_resume(c, "group", e));
	KEPT(rk_group_discard(c, "group", e));
	KEPT(rk_worker_open(c, "idle", &idle, &w, e));
	KEPT(rk_worker_close(c, w, e));
	KEPT(rk_group_remove(c, "idle", e));
}

static void
put_file(const char *path, const char *text)
{
	FILE *file = fopen(path, "w");

	fputs(text, file);
	fclose(file);
}

static void
administer(struct rk_client *c)
{
	const struct rk_forget nothing = {.before = 1, .dry_run = true};
	char invitation[RK_INVITATION], list[300];
	struct rk_cluster_status *status;
	FILE *saved = fopen("saved", "w");
	struct rk_own_snapshot own;
	struct rk_recent *recent;
	const char *lost;
	rk_id id;
	bool leads;
	int fd;

	RETRIED(rk_client_status(c, &status, e));
	snprintf(list, sizeof list, "1=%s", status->members[0].address);
	rk_cluster_status_free(status);
	KEPT(rk_client_status_wait(c, nullptr, nullptr, &status, e));
	rk_cluster_status_free(status);
	RETRIED(rk_client_first_leads(c, &leads, e));
	KEPT(rk_client_recent(c, true, &recent, e));
	rk_recent_free(recent);
	KEPT(rk_client_work(c, RK_LINEARIZABLE, stop_rows, nullptr, e));
	KEPT(rk_client_member_add(c, 1, list + 2, RK_MEMBER_VOTER, true,
				  nullptr, e));
	KEPT(rk_client_member_promote(c, 1, true, nullptr, e));
	KEPT(rk_client_member_set(c, list, true, nullptr, e));
	KEPT(rk_client_member_remove(c, 9, true, nullptr, e));
	KEPT(rk_client_transfer(c, 1, true, &id, &id, e));
	KEPT(rk_client_forget(c, &nothing, nullptr, e));
	KEPT(rk_client_forget_damaged(c, &nothing, nullptr, &lost, e));
	KEPT(rk_client_count_spared(c, 1, &id, e));
	KEPT(rk_client_erase(c, &nothing, nullptr, nullptr, nullptr, e));
	KEPT(rk_client_snapshot_take(c, &own.snapshot, e));
	KEPT(rk_client_snapshot_take_own(c, &own, e));
	KEPT(rk_client_snapshot_list(c, ignore_snapshot, nullptr, e));
	KEPT(rk_client_snapshot_save(c, nullptr, write_piece, saved, e));
	fclose(saved);
	KEPT(rk_client_invite(c, 3, "127.0.0.1:1", invitation, e));
	put_file("invitation", invitation);
	fd = open("invitation", O_RDONLY);
	KEPT(rk_invitation_read(fd, invitation, e));
	close(fd);
	KEPT(rk_cert_join("invited", invitation, e));
	KEPT(rk_client_invite_any(c, invitation, e));
	KEPT(rk_cert_join_at("any", invitation, "127.0.0.1:2", e));
	KEPT(rk_client_invite_any(c, invitation, e));
	KEPT(rk_cert_join_member("other", invitation, "127.0.0.1:2", nullptr,
				 RK_CERT_SIGNER, e));
	KEPT(rk_client_invite_client(c, "eve", RK_SCOPE_READ, nullptr,
				     invitation, e));
	RETRIED(rk_cert_send(getenv("RAFT_TLS"),
			     &(struct rk_client_options){
				     .endpoints = getenv("RAFT_ENDPOINTS")},
			     nullptr, nullptr, e));
	RETRIED(rk_cert_enforce(
		getenv("RAFT_TLS"),
		&(struct rk_client_config){.options.endpoints =
						   getenv("RAFT_ENDPOINTS")},
		RK_CERT_REVOKING, nullptr, nullptr, e));
}

static void
try_client(void)
{
	struct rk_client_config *config;
	struct rk_client *c, *copy;

	KEPT(rk_client_config_read(nullptr, nullptr, nullptr, &config, e));
	KEPT(rk_client_open(&(struct rk_client_options){}, &c, e));
	rk_client_close(c);
	KEPT(rk_client_open_tls(&config->options, &config->tls, &c, e));
	if (rk_client_config_has_timeout(config))
		rk_client_use_full_timeout(c);
	else
		rk_client_use_idle_timeout(c);
	KEPT(rk_client_copy(c, &copy, e));
	rk_client_close(c);
	rk_client_close(copy);
	rk_client_config_free(config);
	KEPT(rk_client_open_env(&c, e));
	use_log(c);
	use_threads(c);
	work(c);
	administer(c);
	rk_client_close(c);
}

/* ---- a member ---- */

static void
make_certificates(void)
{
	const char *const hosts[] = {"localhost", nullptr};
	char token[RK_TOKEN];
	size_t count;

	KEPT(rk_cert_new("tls", hosts, 0, e));
	KEPT(rk_cert_member("tls", 2, hosts, 0, e));
	KEPT(rk_cert_client("tls", "alice", RK_SCOPE_READ, 0, e));
	KEPT(rk_cert_list("tls", ignore_cert, nullptr, e));
	KEPT(rk_cert_owner("tls", ignore_cert, nullptr, e));
	KEPT(rk_cert_revoke("tls", "alice", &count, e));
	KEPT(rk_cert_client_keys("tls", "carl", RK_SCOPE_READ,
				 (const char *[]){"web/*", nullptr}, 0, e));
	KEPT(rk_cert_token_keys("tls", "dora", RK_SCOPE_READ,
				(const char *[]){"web/*", nullptr}, token, e));
	KEPT(rk_cert_token("tls", "bob", RK_SCOPE_READ, token, e));
	put_file("token", token);
	KEPT(rk_token_read("token", token, e));
	KEPT(rk_cert_list_tokens("tls", ignore_cert, nullptr, e));
}

static void *
stop_when_ready(void *fd)
{
	char line[256];

	if (read(*(int *)fd, line, sizeof line) > 0)
		kill(getpid(), SIGTERM);
	return nullptr;
}

#define SERVED(call)                                                           \
	do {                                                                   \
		dup2(ready[1], READY_FD);                                      \
		pthread_create(&thread, nullptr, stop_when_ready, ready);      \
		expect_kept(call, #call);                                      \
		pthread_join(thread, nullptr);                                 \
	} while (0)

static void
serve(struct rk_member m)
{
	char cat[] = "cat", *command[] = {cat, nullptr};
	struct rk_machine *machine = rk_program_new(
		&(struct rk_program){.command = command, .dir = "program"});
	sigset_t terminate;
	pthread_t thread;
	int ready[2];

	/* The member gets the signal, and no other thread. */
	sigemptyset(&terminate);
	sigaddset(&terminate, SIGTERM);
	pthread_sigmask(SIG_BLOCK, &terminate, nullptr);
	if (pipe(ready) < 0)
		exit(1);
	m.ready_fd = READY_FD;
	SERVED(rk_serve_new_cluster(&m, e));
	SERVED(rk_serve(&m, e));
	m.dir = "with-machine";
	SERVED(rk_serve_machine_new_cluster(&m, machine, e));
	SERVED(rk_serve_machine(&m, machine, e));
	rk_program_free(machine);
}

static void
try_member(void)
{
	struct rk_settings *settings = rk_settings_new();
	const struct rk_member m = {.dir = "m",
				    .id = 1,
				    .listen = "127.0.0.1:0",
				    .settings = settings};
	struct rk_server *server;
	uint64_t n;

	KEPT(rk_quantity_read(RK_SIZE, "1 KiB", &n, e));
	KEPT(rk_keep_read("30d", &n, &n, e));
	KEPT(rk_keep_read("1GiB", &n, &n, e));
	KEPT(rk_key_check("a/b", e));
	make_certificates();
	KEPT(rk_settings_load(settings, "/dev/null", nullptr, nullptr, e));
	KEPT(rk_settings_set(settings, "keep", "30d", "test", e));
	KEPT(rk_settings_set(settings, "keep", "a=60d", "test", e));
	KEPT(rk_settings_set(settings, "tls", "tls", "test", e));
	serve(m);
	KEPT(rk_member_start(&m, nullptr, &server, e));
	KEPT(rk_member_reload(server, e));
	KEPT(rk_member_stop(server, e));
	rk_settings_free(settings);
}

/* ---- files ---- */

static void
read_source(const char *path)
{
	struct rk_difference difference;
	struct rk_reader *r;
	struct rk_meta meta;
	uint64_t n;

	KEPT(rk_reader_open(path, &r, e));
	KEPT(rk_reader_read(r, &all, read_on, nullptr, e));
	KEPT(rk_reader_read_keys(r, &all, &table, read_on, nullptr, e));
	KEPT(rk_reader_read_by(r, &all, &table, "*", read_on, nullptr, e));
	KEPT(rk_reader_meta(r, &meta, e));
	if (strcmp(meta.kind, "directory") == 0) {
		KEPT(rk_reader_follow(r, &all, read_on, stop, nullptr, e));
		KEPT(rk_reader_follow_by(r, &all, &table, nullptr, read_on,
					 stop, nullptr, e));
		KEPT(rk_reader_follow_keys(r, &all, &table, read_on, stop,
					   nullptr, e));
	}
	rk_reader_close(r);
	KEPT(rk_diff(path, path, &difference, e));
	KEPT(rk_diff_erased(path, path, &difference, &n, &n, e));
}

static void
restore(const char *path, const char *dir)
{
	const struct rk_restore to = {.dir = dir, .id = 1, .cluster = "1=a:1"};
	int fd = open(path, O_RDONLY);
	struct rk_checked checked;
	struct rk_saved *s;
	uint64_t half;

	KEPT(rk_saved_open(fd, path, &s, e));
	KEPT(rk_restore(s, &to, e));
	rk_saved_close(s);
	close(fd);
	KEPT(rk_check(dir, &checked, e));
	KEPT(rk_check_erased(dir, &checked, &half, e));
}

static bool
save_head(void *file, const struct rk_entry *entry)
{
	char line[RK_HEAD_LINE_BYTES];

	KEPT(rk_head_line(entry->data, entry->len, line, e));
	return fputs(line, file) >= 0;
}

static void
check_head(const char *dir)
{
	const struct rk_head_check what = {.source = dir, .head_file = "head"};
	const struct rk_key_read newest = {.key = RK_HEAD_KEY, .latest = true};
	FILE *file = fopen(what.head_file, "w");
	struct rk_head_result result;
	struct rk_reader *r;

	KEPT(rk_reader_open(dir, &r, e));
	KEPT(rk_reader_read_keys(r, &all, &newest, save_head, file, e));
	rk_reader_close(r);
	fclose(file);
	KEPT(rk_head_check(&what, &result, e));
}

static void
try_files(char **paths)
{
	int fd = open("saved", O_RDONLY);
	struct rk_saved *s;

	KEPT(rk_saved_open(fd, "saved", &s, e));
	KEPT(rk_saved_continues(s, s, e));
	KEPT(rk_saved_read(s, nullptr, nullptr, e));
	rk_saved_close(s);
	close(fd);
	restore("saved", "from-file");
	restore(paths[0], "from-directory");
	for (; *paths != nullptr; paths++) {
		printf("%s\n", *paths);
		read_source(*paths);
	}
}

int
main(int argc, char **argv)
{
	before = (struct rk_error){RK_CORRUPT, "as before", "a hint"};
	error = before;
	if (argc == 2 && strcmp(argv[1], "client") == 0)
		try_client();
	else if (argc == 2 && strcmp(argv[1], "member") == 0)
		try_member();
	else if (argc == 3 && strcmp(argv[1], "head") == 0)
		check_head(argv[2]);
	else if (argc > 2 && strcmp(argv[1], "files") == 0)
		try_files(argv + 2);
	else
		return 2;
	return faults > 0;
}
