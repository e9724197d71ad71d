/* fuzz_node.c - no requests of clients and peers break a member.
 *
 * A whole member on a disk in memory, alone or one of three that never hears
 * from the others, with a clock of its own. The input is requests, a byte 0xff
 * before each but the first: see door.h. A byte 0xfe lets time pass instead.
 * What it has when it ends, it still has when it starts again. */

#include <assert.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "door.h"
#include "fuzz.h"
#include "member/node/node.h"
#include "member/server/server.h"

#define SEGMENT_BYTES (64U << 10)

/* The clock and the dice, of which a process has but one. */
struct fate {
	uint64_t now_ms;
	uint64_t drawn;
};
static struct fate fate;

uint64_t __wrap_clock_now_ms(void);
uint64_t __wrap_clock_now_us(void);
uint64_t __wrap_clock_wall_ms(void);
uint64_t __wrap_prng_entropy(void);

uint64_t
__wrap_clock_now_ms(void)
{
	return fate.now_ms;
}

uint64_t
__wrap_clock_now_us(void)
{
	return fate.now_ms * 1000;
}

uint64_t
__wrap_clock_wall_ms(void)
{
	return UINT64_C(1764000000000) + fate.now_ms;
}

uint64_t
__wrap_prng_entropy(void)
{
	return 0xa0 + fate.drawn++;
}

static int
remove_one(const char *path, const struct stat *status, int type,
	   struct FTW *walk)
{
	(void)status;
	(void)type;
	(void)walk;
	return remove(path);
}

static struct node *
start(const char *dir, bool of_three)
{
	const struct rk_member member = {
		.dir = dir,
		.id = 1,
		.cluster = of_three ? "1=h:1,2=h:2,3=h:3" : "1=h:1",
	};
	const struct server_start how = {.member = &member,
					 .event_fd = -1,
					 .segment_bytes = SEGMENT_BYTES};
	struct node *n;
	struct rk_error err;
	enum rk_code rc = server_open(&how, &n, &err);

	if (rc != RK_OK)
		fprintf(stderr, "%s\n", err.text);
	assert(rc == RK_OK);
	n->in = door_open(n);
	return n;
}

static void
pass(struct node *n, uint64_t ms)
{
	fate.now_ms += ms;
	server_begin(n);
	server_collect(n);
	inbound_run(n->in);
	outbound_run(n->out);
	server_end(n);
}

static void
play(struct node *n, struct slice in)
{
	const uint8_t *end;
	size_t len;
	int i;

	while (in.len > 0 && n->ending.fatal.code == RK_OK) {
		end = memchr(in.data, 0xff, in.len);
		len = end != nullptr ? (size_t)(end - in.data) : in.len;
		if (len > 0 && in.data[0] == 0xfe)
			pass(n, len > 1 ? in.data[1] * 16U : 1500);
		else
			door_knock(n->in, (struct slice){in.data, len});
		for (i = 0; i < 4; i++)
			pass(n, 1);
		len += end != nullptr;
		in.data += len;
		in.len -= len;
	}
}

/* What a member must keep. */
struct kept {
	rk_term term;
	struct log_end last;
	rk_index applied;
};

static struct kept
look(const struct node *n)
{
	return (struct kept){core_term(n->core), core_last(n->core),
			     machine_applied(n->machine)};
}

static void
check_kept(struct kept before, struct kept after)
{
	assert(after.term == before.term);
	assert(after.last.index == before.last.index);
	assert(after.last.term == before.last.term);
	assert(after.applied <= before.applied);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice in = {data, size};
	uint8_t choice = fuzz_u8(&in);
	bool of_three = choice % 2 == 1;
	char *dir = fuzz_path("node");
	struct kept before;
	struct node *n;
	bool gave_way;

	fate = (struct fate){.now_ms = 1000000};
	n = start(dir, of_three);
	pass(n, 1);
	pass(n, 2000);
	pass(n, 1);
	play(n, in);
	before = look(n);
	/* To an older cluster: for good. */
	gave_way = n->ending.fatal.code == RK_REJECTED;
	server_close(n);
	if (choice % 4 >= 2 && !gave_way) {
		n = start(dir, of_three);
		check_kept(before, look(n));
		server_close(n);
	}
	nftw(dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
	mem_free(dir);
	return 0;
}
