/* test_installs_random.c - random transfers to a member whose disk is full now
 * and then.
 *
 * It is sent entries and snapshots in any order, some of them spoiled, takes
 * snapshots itself, and is started again. Whatever comes: what is on its disk
 * is the true log, and in the end it gets level. A seed gives the same steps
 * again; how far the member's threads are by then is chance.
 *
 * The linker puts the functions called __wrap_... below in place of those that
 * need space (-Wl,--wrap; see tests.mk). */

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/prng.h"
#include "disk/history/linefile.h"
#include "sample.h"
#include "taker.h"

#define WALKS      30
#define STEPS      100
#define SNAPSHOTS  20
#define APART      30  /* Entries from one to the next. */
#define TOLD_BYTES 700 /* Of the steps, when one fails. */

struct walk {
	struct taker *f;
	struct sent sent[SNAPSHOTS];
	size_t now; /* That of them which is being sent. */
	rk_term term;
	uint64_t seed;
	struct prng prng;
	struct bytes steps; /* In words. */
};

/* The wrappers have no other place for it, and the member's threads call them,
 * too. */
static struct {
	atomic_bool is_full; /* But every other call still finds some space. */
	atomic_uint calls;
} disk;

enum rk_code __real_linefile_write(int fd, struct slice data, uint64_t offset,
				   struct rk_error *err);
enum rk_code __wrap_linefile_write(int fd, struct slice data, uint64_t offset,
				   struct rk_error *err);
enum rk_code __real_file_open(const char *path, enum file_mode mode, int *fd,
			      struct rk_error *err);
enum rk_code __wrap_file_open(const char *path, enum file_mode mode, int *fd,
			      struct rk_error *err);
enum rk_code __real_file_link(const char *from, const char *to,
			      struct rk_error *err);
enum rk_code __wrap_file_link(const char *from, const char *to,
			      struct rk_error *err);
enum rk_code __real_file_rename(const char *from, const char *to,
				struct rk_error *err);
enum rk_code __wrap_file_rename(const char *from, const char *to,
				struct rk_error *err);

static enum rk_code
find_space(struct rk_error *err)
{
	if (!disk.is_full || disk.calls++ % 2)
		return RK_OK;
	return error_set(err, RK_REJECTED, "no space");
}

enum rk_code
__wrap_linefile_write(int fd, struct slice data, uint64_t offset,
		      struct rk_error *err)
{
	enum rk_code rc = find_space(err);

	if (rc)
		data.len /= 2;
	return __real_linefile_write(fd, data, offset, err) ? err->code : rc;
}

enum rk_code
__wrap_file_open(const char *path, enum file_mode mode, int *fd,
		 struct rk_error *err)
{
	if (mode == FILE_CREATE && access(path, F_OK) && find_space(err))
		return err->code;
	return __real_file_open(path, mode, fd, err);
}

enum rk_code
__wrap_file_link(const char *from, const char *to, struct rk_error *err)
{
	/* The history only gets the name back that it had before. */
	if (!strstr(to, "history.ndjson") && find_space(err))
		return err->code;
	return __real_file_link(from, to, err);
}

/* The directory may have to grow for the new name, but not for one that was
 * there before. */
enum rk_code
__wrap_file_rename(const char *from, const char *to, struct rk_error *err)
{
	if (strstr(from, ".part") && find_space(err))
		return err->code;
	return __real_file_rename(from, to, err);
}

static size_t
any(struct walk *w, size_t from, size_t to)
{
	return (size_t)prng_range(&w->prng, from, to);
}

/* ---- steps ---- */

static void
send_entries(struct walk *w)
{
	rk_index commit = core_commit(w->f->node->core);
	rk_index to = commit + any(w, 1, 3 * APART);

	if (to > w->f->source.last)
		to = w->f->source.last;
	commit = any(w, commit, to + 1);
	bytes_printf(&w->steps, ", entries to %" PRIu64 " (%" PRIu64 ")", to,
		     commit);
	taker_append(w->f, 2 + w->term % 2, w->term, to, commit);
}

/* From where the member wants it to the end, mostly. */
static void
send_chunk(struct walk *w)
{
	size_t from = (size_t)taker_said.last.as.snapshot_reply.offset;
	size_t which = any(w, 0, 20) ? w->now : any(w, 0, SNAPSHOTS);
	struct sent *s = &w->sent[which];
	size_t to = s->bytes.len;
	uint8_t *byte = &s->bytes.data[any(w, 0, to)];
	uint8_t flip = any(w, 0, 3) == 0; /* A bit on the way. */

	if (from > to || any(w, 0, 12) == 0)
		from = any(w, 0, to);
	if (any(w, 0, 3) == 0)
		to = any(w, from, to + 1);
	bytes_printf(&w->steps, ", %s%zu-%zu of snapshot %" PRIu64,
		     flip ? "spoiled " : "", from, to, s->last);
	*byte ^= flip;
	taker_chunk(w->f, s, 2 + w->term % 2, w->term, from, to - from);
	*byte ^= flip;
}

static void
pass(struct walk *w)
{
	bytes_append_text(&w->steps, ", pass");
	taker_rest(UINT64_MAX);
	/* What waits for space tries again after a while. */
	w->f->node->now_ms += any(w, 0, 300);
	taker_pass(w->f);
	while (w->now + 1 < SNAPSHOTS &&
	       w->sent[w->now].last <= core_commit(w->f->node->core))
		w->now++;
}

static void
take_snapshot(struct walk *w)
{
	bytes_append_text(&w->steps, ", take a snapshot");
	snapshot_wanted(w->f->node);
}

static void
fill_disk(struct walk *w)
{
	disk.is_full = any(w, 0, 2);
	disk.calls = 0;
	bytes_append_text(&w->steps, disk.is_full ? ", full" : ", not full");
}

static void
restart(struct walk *w)
{
	bytes_append_text(&w->steps, ", restart");
	disk.is_full = false;
	server_close(w->f->node);
	taker_start(w->f);
}

static void
change_leader(struct walk *w)
{
	w->term++;
	if (any(w, 0, 4) == 0)
		restart(w);
}

/* ---- walks ---- */

static void
check(const struct walk *w, const char *complaint)
{
	size_t from = w->steps.len > TOLD_BYTES ? w->steps.len - TOLD_BYTES : 0;

	if (complaint != nullptr)
		fail_msg("SEED=%" PRIu64 ": %s after ...%.*s", w->seed,
			 complaint, (int)(w->steps.len - from),
			 (const char *)w->steps.data + from);
}

/* By entries alone, or by snapshots. */
static void
get_level(struct walk *w)
{
	void (*send)(struct walk *) = any(w, 0, 3) ? send_entries : send_chunk;
	uint64_t until_ms = clock_now_ms() + TAKER_PATIENCE_MS;
	size_t told = w->steps.len;

	disk.is_full = false;
	while (machine_applied(w->f->node->machine) < w->f->source.last) {
		w->steps.len = told;
		send(w);
		pass(w);
		check(w, taker_complaint(w->f));
		if (clock_now_ms() > until_ms)
			check(w, "still not level");
	}
}

static void
walk(struct walk *w)
{
	static void (*const steps[])(struct walk *) = {
		change_leader, take_snapshot, fill_disk,  send_entries,
		send_entries,  pass,          pass,       pass,
		send_chunk,    send_chunk,    send_chunk, send_chunk,
		send_chunk,    send_chunk,
	};
	int i;

	printf("# walk SEED=%" PRIu64 "\n", w->seed);
	fflush(stdout);
	prng_init(&w->prng, w->seed);
	w->steps.len = 0;
	w->term = 1;
	w->now = 0;
	server_close(w->f->node);
	sample_dir_remove(w->f->dir);
	w->f->dir = sample_dir();
	taker_start(w->f);
	for (i = 0; i < STEPS; i++) {
		steps[any(w, 0, LEN(steps))](w);
		check(w, taker_complaint(w->f));
	}
	get_level(w);
	restart(w);
	check(w, taker_complaint(w->f));
}

static void
member_has_the_log_and_gets_level_whatever_comes(void **state)
{
	struct walk w = {.f = *state, .seed = unit_seed()};
	unsigned i;

	for (i = 0; i < SNAPSHOTS; i++) {
		member_append_some(&w.f->source, APART, 0);
		member_apply(&w.f->source, w.f->source.last);
		member_snapshot(&w.f->source, 1);
		taker_save(w.f, &w.sent[i]);
	}
	for (i = 0; i < unit_rounds(WALKS); i++, w.seed++)
		walk(&w);
	for (i = 0; i < SNAPSHOTS; i++)
		bytes_close(&w.sent[i].bytes);
	bytes_close(&w.steps);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			member_has_the_log_and_gets_level_whatever_comes,
			taker_setup, taker_teardown),
	};

	return unit_run("installs_random", tests, LEN(tests));
}
