/* flips.c - every bit of a data directory that is flipped is noticed, or is
 * no matter.
 *
 * A member's directory with all that can be in one is made on a disk in
 * memory, once closed orderly and once as a kill leaves it. Each bit of what
 * is small or heads something, and one bit of each other byte (BITS=8: all),
 * is flipped: raft-dump --check and a start must say what is damaged, or find
 * the very entries, term and vote that there were; only the last batch, which
 * nothing has proven to be whole, may be taken for torn. */

#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "calls.h"
#include "disk/store/segment.h"
#include "work.h"

/* Each bit of files that are not longer. */
#define SMALL_BYTES 1024

#define STEPS 24

enum outcome {
	NAMED,    /* Refused, and said why. */
	HARMLESS, /* All is as it was. */
	TORN,     /* All is as it was before the last batch. */
	OUTCOMES,
};

struct run {
	uint64_t seed;
	const char *variant;
	struct ram *disk;
	struct ram *trial;
	struct work w;
	struct model before; /* The last step. */
	struct work tried;
	struct found found;
	uint64_t bits;
	uint64_t flips;
	uint64_t files;
	uint64_t checked[OUTCOMES];
	uint64_t started[OUTCOMES];
};

static void
fail(const struct run *r, const char *path, size_t at, unsigned bit,
     const char *what)
{
	printf("not ok - %s directory, %s, byte %zu, bit %u: %s\n", r->variant,
	       path, at, bit, what);
	printf("# again: SEED=%" PRIu64 " make check-crash-flips\n", r->seed);
	exit(1);
}

/* ---- the directory ---- */

static void
do_step(struct run *r, struct step s)
{
	struct model next = {};

	work_expect(&r->w, &s, &next);
	model_copy(&r->before, &r->w.now);
	if (work_do(&r->w, &s, &next) != RK_OK)
		fail(r, "-", 0, 0, r->w.err.text);
	model_copy(&r->w.now, &next);
	model_close(&next);
}

/* Snapshots, history, segments with votes, truncations, a reset perhaps. */
static void
make_directory(struct run *r, uint64_t seed)
{
	struct step last = {.kind = STEP_APPEND, .count = 3};
	int i;

	r->seed = seed;
	calls_seed(seed);
	r->disk = ram_new();
	ram_be_forgetful(r->disk, true);
	calls_use(r->disk);
	work_init(&r->w, WORK_MIXED, "/d/raft", seed);
	if (work_open(&r->w) != RK_OK)
		fail(r, "-", 0, 0, r->w.err.text);
	for (i = 0; i < STEPS; i++)
		do_step(r, work_plan(&r->w));
	last.hard_state = (struct hard_state){
		r->w.now.hard_state.term + 1,
		2,
	};
	last.commit = r->w.now.commit;
	do_step(r, last);
	/* An older one will do, if the log goes on behind it. */
	r->w.now.snapshot = r->before.snapshot = 0;
}

/* ---- one flip ---- */

static bool
ends_with(const char *text, const char *ending)
{
	size_t len = strlen(text);

	return len > strlen(ending) &&
	       strcmp(text + len - strlen(ending), ending) == 0;
}

static enum outcome
look_at(const struct run *r)
{
	if (found_is(&r->found, &r->w.now))
		return HARMLESS;
	return found_is(&r->found, &r->before) ? TORN : OUTCOMES;
}

static enum outcome
start(struct run *r, const char *path, size_t at, unsigned bit)
{
	struct work *w = &r->tried;
	enum outcome outcome = NAMED;
	enum rk_code rc;

	ram_copy(r->disk, r->trial);
	calls_use(r->trial);
	rc = work_open(w);
	if (rc == RK_OK) {
		if (work_find(w, &r->found) != RK_OK)
			fail(r, path, at, bit, w->err.text);
		outcome = look_at(r);
	} else if ((rc != RK_CORRUPT && rc != RK_USAGE && rc != RK_ABSENT) ||
		   !strstr(w->err.text, "/d/raft")) {
		fail(r, path, at, bit, w->err.text);
	}
	work_close(w);
	calls_use(r->disk);
	return outcome;
}

static enum outcome
check(const struct run *r, const char *path, size_t at, unsigned bit)
{
	struct rk_checked checked;
	struct rk_error err;
	enum rk_code rc = rk_check("/d/raft", &checked, &err);

	if (rc == RK_OK && checked.last == r->w.now.last)
		return HARMLESS;
	if (rc == RK_OK)
		return checked.last == r->before.last ? TORN : OUTCOMES;
	if (rc != RK_CORRUPT || !strstr(err.text, "/d/raft"))
		fail(r, path, at, bit, err.text);
	return NAMED;
}

static void
flip(struct run *r, const char *path, uint8_t *bytes, size_t at, unsigned bit)
{
	bool may_be_torn = strcmp(r->variant, "a killed member's") == 0;
	enum outcome seen;
	enum outcome begun;

	bytes[at] ^= (uint8_t)(1U << bit);
	seen = check(r, path, at, bit);
	begun = start(r, path, at, bit);
	bytes[at] ^= (uint8_t)(1U << bit);
	if (seen == OUTCOMES || begun == OUTCOMES)
		fail(r, path, at, bit, "other entries, and no word of it");
	if (!may_be_torn && (seen == TORN || begun == TORN))
		fail(r, path, at, bit, "a proven batch was taken for torn");
	if (seen == HARMLESS && begun == NAMED)
		fail(r, path, at, bit,
		     "the start refuses what the check finds whole");
	if (seen != NAMED && ends_with(path, ".json"))
		fail(r, path, at, bit, "the check does not see it");
	if (begun != NAMED && ends_with(path, "identity.json"))
		fail(r, path, at, bit, "the start does not see it");
	r->checked[seen]++;
	r->started[begun]++;
	r->flips++;
}

/* ---- all ---- */

/* Which bytes are part of a hard state's record. */
static void
mark_hard_states(const uint8_t *bytes, size_t size, uint8_t *marks)
{
	struct segment_head head;
	struct rk_error err;
	struct segment_record record;
	uint64_t at;

	if (segment_head_decode(bytes, &head, &err) != RK_OK)
		return;
	memset(marks, 1, SEGMENT_HEAD_BYTES);
	for (at = SEGMENT_HEAD_BYTES; at < size; at += RECORD_ALIGN) {
		if (record_check(bytes + at, size - (size_t)at,
				 segment_seed(head.id), at, &record) &&
		    record.kind == RECORD_HARD_STATE)
			memset(marks + at, 1, (size_t)record.size);
	}
}

static void
flip_file(struct run *r, const char *path)
{
	size_t size;
	uint8_t *bytes = ram_bytes(r->disk, path, &size);
	uint8_t *marks = calloc(1, size + SEGMENT_HEAD_BYTES);
	unsigned bit;
	size_t at;

	if (!marks)
		exit(1);
	if (size <= SMALL_BYTES || ends_with(path, ".json"))
		memset(marks, 1, size);
	if (ends_with(path, ".seg"))
		mark_hard_states(bytes, size, marks);
	for (at = 0; at < size; at++) {
		for (bit = 0; bit < 8; bit++) {
			if (marks[at] || (bit + at) % 8 < r->bits)
				flip(r, path, bytes, at, bit);
		}
	}
	free(marks);
	r->files++;
}

/* Whether it is a file that came before, under another name. */
static bool
is_link(const struct run *r, size_t i)
{
	size_t ignored;
	const uint8_t *bytes =
		ram_bytes(r->disk, ram_entry(r->disk, nullptr, i), &ignored);
	size_t j;

	for (j = 0; j < i; j++) {
		if (ram_bytes(r->disk, ram_entry(r->disk, nullptr, j),
			      &ignored) == bytes &&
		    bytes)
			return true;
	}
	return false;
}

static void
flip_all(struct run *r, const char *variant, const char *ending)
{
	const char *path;
	size_t i;

	r->variant = variant;
	if (start(r, "-", 0, 0) != HARMLESS || check(r, "-", 0, 0) != HARMLESS)
		fail(r, "-", 0, 0, "it is not whole before any flip");
	for (i = 0; (path = ram_entry(r->disk, nullptr, i)) != nullptr; i++) {
		if (!is_link(r, i) && ends_with(path, ending))
			flip_file(r, path);
	}
	printf("ok - %s directory: each flipped bit is named, or no matter\n",
	       variant);
	fflush(stdout);
}

static uint64_t
number(const char *name, uint64_t otherwise)
{
	const char *text = getenv(name);

	return text && *text ? strtoull(text, nullptr, 0) : otherwise;
}

static void
report(const struct run *r, time_t seconds)
{
	printf("# tally {\"kind\":\"crash-flips\",\"seconds\":%lld,"
	       "\"failures\":0,\"counts\":{\"flips\":%" PRIu64
	       ",\"files\":%" PRIu64 ",\"check_named\":%" PRIu64
	       ",\"check_harmless\":%" PRIu64 ",\"check_torn\":%" PRIu64
	       ",\"start_named\":%" PRIu64 ",\"start_harmless\":%" PRIu64
	       ",\"start_torn\":%" PRIu64 "},\"faults\":{\"bit_flip\":%" PRIu64
	       "}}\n",
	       (long long)seconds, r->flips, r->files, r->checked[NAMED],
	       r->checked[HARMLESS], r->checked[TORN], r->started[NAMED],
	       r->started[HARMLESS], r->started[TORN], r->flips);
}

int
main(void)
{
	uint64_t seed = number("SEED", 5);
	struct run *r = calloc(1, sizeof *r);
	time_t began = time(nullptr);

	if (!r)
		return 1;
	mallopt(M_MMAP_THRESHOLD, 512 << 10);
	mallopt(M_TRIM_THRESHOLD, 256 << 20);
	printf("1..2\n# SEED=%" PRIu64 "\n", seed);
	r->bits = number("BITS", 1);
	r->trial = ram_new();
	ram_be_forgetful(r->trial, true);
	work_init(&r->tried, WORK_MIXED, "/d/raft", 0);
	r->tried.other = &r->w.now;
	make_directory(r, seed);
	flip_all(r, "a killed member's", "");
	work_close(&r->w);
	/* Only the log is another then. */
	flip_all(r, "a closed member's", ".seg");
	report(r, time(nullptr) - began);
	return 0;
}
