/* test_client_async.c - a queue, against a server that follows a script. */

#include "unit.h"

#include <poll.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "fake_server.h"
#include "raftkit_queue.h"

/* In a script, besides HTTP statuses. After its end, all is appended. */
enum { CUT = 1, HANG = 2 };

struct world {
	struct fake_server *server;
	const int *script;
	sem_t asked; /* Posted for each request. */
	/* For each request `SESSION/NUMBER:ENTRIES `, with sessions A, B, ...
	 */
	char seen[256];
	char session[128], letter;
	rk_index last;

	struct rk_queue *queue;
	const char *burst; /* Its letters are submitted by the first result. */
	char results[256]; /* `INDEX ` or `CODE ` for each. */
	enum rk_code in_callback[2];
	sem_t closed;
};

static void
add_word(char text[256], const char *word)
{
	snprintf(text + strlen(text), 256 - strlen(text), "%s ", word);
}

/* Returns the number of entries, each of which is one letter. */
static size_t
note_request(struct world *w, const struct fake_request *r)
{
	char key[128] = "/", word[200], entries[32] = "", *slash;
	size_t count = 0, i;

	fake_header(r, "Idempotency-Key", key, sizeof key);
	slash = strchr(key, '/');
	*slash = '\0';
	if (strcmp(key, w->session) != 0)
		w->letter++;
	memcpy(w->session, key, sizeof key);
	for (i = 0; i < r->body.len && count < sizeof entries - 1; i += 2)
		entries[count++] = (char)r->body.data[i];
	snprintf(word, sizeof word, "%c/%s:%s", w->letter, slash + 1, entries);
	add_word(w->seen, word);
	return count;
}

static enum fake_action
play(void *user, const struct fake_request *r, struct bytes *out)
{
	struct world *w = user;
	char body[128];
	size_t count;
	int step;

	if (strcmp(r->method, "GET") == 0) {
		fake_reply(out, 503, "", "");
		return FAKE_REPLY;
	}
	count = note_request(w, r);
	step = *w->script != 0 ? *w->script++ : 200;
	sem_post(&w->asked);
	if (step == CUT || step == HANG)
		return step == CUT ? FAKE_CUT : FAKE_HANG;
	if (step == 200) {
		snprintf(body, sizeof body,
			 "{\"term\":1,\"runs\":[[%u,%zu]],\"replayed\":false}",
			 (unsigned)w->last + 1, count);
		w->last += count;
	} else {
		snprintf(body, sizeof body, "{\"type\":\"/v1/problems/%s\"}",
			 step == 410   ? "session-expired"
			 : step == 413 ? "too-large"
				       : "disk-full");
	}
	fake_reply(out, step, "", body);
	return FAKE_REPLY;
}

static enum rk_code
submit(struct world *w, const char *data, size_t len)
{
	const struct rk_queue_entry entry = {.data = data, .len = len};
	struct rk_error err;

	return rk_queue_submit(w->queue, &entry, &err);
}

static enum rk_code
flush(struct world *w)
{
	struct rk_error err;

	return rk_queue_flush(w->queue, &err);
}

/* Nothing is sent during a callback, so the burst is one batch. */
static void
note_result(void *user, const struct rk_queue_result *r)
{
	struct world *w = user;
	char index[24];

	snprintf(index, sizeof index, "%u", (unsigned)r->index);
	add_word(w->results,
		 r->error.code ? rk_code_name(r->error.code) : index);
	for (; w->burst != nullptr && *w->burst != '\0'; w->burst++)
		submit(w, w->burst, 1);
}

static void
open_at(struct world *w, const char *url, uint64_t timeout_ms,
	struct rk_queue_options options)
{
	const struct rk_client_options at = {url, timeout_ms, nullptr};
	struct rk_client *c;
	struct rk_error err;

	options.user = w;
	assert_int_equal(rk_client_open(&at, &c, &err), RK_OK);
	assert_int_equal(rk_queue_open(c, &options, &w->queue, &err), RK_OK);
	rk_client_close(c);
}

static void
begin(struct world *w, const int *script, struct rk_queue_options options)
{
	*w = (struct world){.script = script, .letter = 'A' - 1};
	sem_init(&w->asked, 0, 0);
	sem_init(&w->closed, 0, 0);
	w->server = fake_server_start(play, w);
	open_at(w, fake_server_url(w->server), 0, options);
}

static void
end(struct world *w)
{
	rk_queue_close(w->queue);
	fake_server_stop(w->server);
}

static const int willing[] = {0};
static const struct rk_queue_options noting = {.done = note_result};

/* Append `a`, then `bcde` as a batch, then `f`. */
static void
expect(const int *script, const char *seen, const char *results)
{
	struct world w;

	begin(&w, script, noting);
	w.burst = "bcde";
	assert_int_equal(submit(&w, "a", 1), RK_OK);
	flush(&w);
	flush(&w);
	assert_int_equal(submit(&w, "f", 1), RK_OK);
	end(&w);
	assert_string_equal(w.seen, seen);
	assert_string_equal(w.results, results);
}

static void
batch_is_repeated_with_its_numbers(void **state)
{
	(void)state;
	expect((const int[]){200, CUT, 0}, "A/1:a A/2:bcde A/2:bcde A/6:f ",
	       "1 2 3 4 5 6 ");
}

static void
expired_session_is_replaced(void **state)
{
	(void)state;
	expect((const int[]){200, 410, 0}, "A/1:a A/2:bcde B/1:bcde B/5:f ",
	       "1 2 3 4 5 6 ");
}

static void
entries_in_doubt_never_get_other_numbers(void **state)
{
	(void)state;
	expect((const int[]){200, CUT, 410, 410, 0},
	       "A/1:a A/2:bcde A/2:bcde A/6:f B/1:f ",
	       "1 unknown unknown unknown unknown 2 ");
	expect((const int[]){200, CUT, 413, 200, 410, 0},
	       "A/1:a A/2:bcde A/2:bcde A/2:bc A/4:de A/6:f ",
	       "1 2 3 unknown unknown 4 ");
}

static void
refused_entry_fails_alone(void **state)
{
	(void)state;
	expect((const int[]){200, 413, 413, 200, 413, 0},
	       "A/1:a A/2:bcde A/2:bc A/2:b A/3:c A/3:de A/5:f ",
	       "1 2 rejected 3 4 5 ");
	expect((const int[]){200, CUT, 413, 413, 200, 413, 0},
	       "A/1:a A/2:bcde A/2:bcde A/2:bc A/2:b A/3:c A/4:de A/6:f ",
	       "1 2 unknown 3 4 5 ");
}

static void
full_disk_fails_the_batch_with_one_request(void **state)
{
	(void)state;
	expect((const int[]){200, 507, 0}, "A/1:a A/2:bcde A/2:f ",
	       "1 rejected rejected rejected rejected 2 ");
}

static void
cancel_tells_sent_from_unsent(void **state)
{
	static const int script[] = {HANG, HANG, HANG, HANG, 0};
	struct world w;

	(void)state;
	begin(&w, script, noting);
	assert_int_equal(submit(&w, "a", 1), RK_OK);
	sem_wait(&w.asked);
	assert_int_equal(submit(&w, "b", 1), RK_OK);
	rk_queue_cancel(w.queue);
	assert_int_equal(submit(&w, "c", 1), RK_FAILED);
	assert_int_equal(flush(&w), RK_UNKNOWN);
	end(&w);
	assert_string_equal(w.results, "unknown failed ");
}

static void
entries_behind_a_timeout_do_not_each_wait_again(void **state)
{
	struct rk_queue_entry entry = {.key = "k", .only_if = "0"};
	struct world w = {};
	struct rk_queue_result r;
	struct rk_error err;
	char url[64];
	int i;

	(void)state;
	fake_dead_url(url);
	open_at(&w, url, 300, (struct rk_queue_options){});
	for (i = 0; i < 200; i++)
		assert_int_equal(rk_queue_submit(w.queue, &entry, &err), RK_OK);
	assert_int_equal(flush(&w), RK_UNREACHABLE);
	for (i = 0; rk_queue_take(w.queue, &r); i++)
		assert_int_equal(r.error.code, RK_UNREACHABLE);
	assert_int_equal(i, 200);
	assert_non_null(strstr(r.error.text, "timed out in the queue"));
	rk_queue_close(w.queue);
}

static bool
is_readable(const struct world *w)
{
	struct pollfd p = {rk_queue_fd(w->queue), POLLIN, 0};

	return poll(&p, 1, 0) == 1;
}

static void
results_count_against_the_limits_until_taken(void **state)
{
	const struct rk_queue_entry entry = {.data = "w", .len = 1};
	struct rk_queue_result r;
	struct rk_error err;
	struct world w;

	(void)state;
	begin(&w, willing,
	      (struct rk_queue_options){.max_entries = 2, .max_bytes = 1});
	assert_false(is_readable(&w));
	assert_int_equal(submit(&w, "ab", 2), RK_OK);
	assert_int_equal(flush(&w), RK_OK);
	assert_int_equal(submit(&w, "c", 1), RK_REJECTED);
	assert_int_equal(
		rk_queue_append(w.queue, &entry, nullptr, nullptr, &err),
		RK_OK);
	assert_true(is_readable(&w));
	assert_true(rk_queue_take(w.queue, &r));
	assert_false(is_readable(&w));
	assert_false(rk_queue_take(w.queue, &r));
	assert_int_equal(submit(&w, nullptr, 0), RK_OK);
	assert_int_equal(submit(&w, nullptr, 0), RK_OK);
	assert_int_equal(submit(&w, nullptr, 0), RK_REJECTED);
	end(&w);
}

static void
invalid_entries_are_refused_at_once(void **state)
{
	const struct rk_queue_entry wrong[] = {
		{.key = ""},      {.key = "@lock/x"},
		{.only_if = "7"}, {.key = "k", .only_if = "k=x"},
		{.ttl_ms = 5000}, {.key = "k", .ttl_ms = 1},
		{.len = 1},       {.data = "", .len = SIZE_MAX},
		{.spare[7] = 1},
	};
	struct rk_error err;
	struct world w;
	size_t i;

	(void)state;
	begin(&w, willing, noting);
	for (i = 0; i < LEN(wrong); i++) {
		assert_int_equal(rk_queue_submit(w.queue, &wrong[i], &err),
				 RK_USAGE);
		assert_int_equal(rk_queue_append(w.queue, &wrong[i], nullptr,
						 nullptr, &err),
				 RK_USAGE);
	}
	end(&w);
	assert_string_equal(w.seen, "");
}

static void
wait_and_close(void *user, const struct rk_queue_result *r)
{
	const struct rk_queue_entry entry = {};
	struct world *w = user;
	struct rk_error err;

	note_result(w, r);
	w->in_callback[0] = flush(w);
	w->in_callback[1] =
		rk_queue_append(w->queue, &entry, nullptr, nullptr, &err);
	rk_queue_close(w->queue);
	w->queue = nullptr;
	sem_post(&w->closed);
}

static void
callback_may_close_but_not_wait(void **state)
{
	struct world w;

	(void)state;
	begin(&w, willing, (struct rk_queue_options){.done = wait_and_close});
	w.burst = "bc";
	assert_int_equal(submit(&w, "a", 1), RK_OK);
	sem_wait(&w.closed);
	end(&w);
	assert_int_equal(w.in_callback[0], RK_USAGE);
	assert_int_equal(w.in_callback[1], RK_USAGE);
	assert_string_equal(w.results, "1 ");
}

static void
child_cannot_use_or_disturb_the_queue(void **state)
{
	struct rk_queue_result r;
	struct world w;
	int status;
	pid_t child;

	(void)state;
	begin(&w, willing, (struct rk_queue_options){});
	assert_int_equal(submit(&w, "a", 1), RK_OK);
	assert_int_equal(flush(&w), RK_OK);
	child = fork();
	if (child == 0) {
		bool ok = submit(&w, "b", 1) == RK_USAGE &&
			  flush(&w) == RK_USAGE && !rk_queue_take(w.queue, &r);

		rk_queue_cancel(w.queue);
		rk_queue_close(w.queue);
		_exit(!ok);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	assert_true(is_readable(&w));
	assert_int_equal(submit(&w, "c", 1), RK_OK);
	assert_int_equal(flush(&w), RK_OK);
	end(&w);
	assert_string_equal(w.seen, "A/1:a A/2:c ");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(batch_is_repeated_with_its_numbers),
		cmocka_unit_test(expired_session_is_replaced),
		cmocka_unit_test(entries_in_doubt_never_get_other_numbers),
		cmocka_unit_test(refused_entry_fails_alone),
		cmocka_unit_test(full_disk_fails_the_batch_with_one_request),
		cmocka_unit_test(cancel_tells_sent_from_unsent),
		cmocka_unit_test(
			entries_behind_a_timeout_do_not_each_wait_again),
		cmocka_unit_test(results_count_against_the_limits_until_taken),
		cmocka_unit_test(invalid_entries_are_refused_at_once),
		cmocka_unit_test(callback_may_close_but_not_wait),
		cmocka_unit_test(child_cannot_use_or_disturb_the_queue),
	};

	return unit_run("client_async", tests, LEN(tests));
}
