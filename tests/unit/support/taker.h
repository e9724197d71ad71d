/* taker.h - a member that is sent snapshots, by a test that plays their
 * leaders.
 *
 * A real node on real files: the test hands in chunks, and the linker puts two
 * functions of taker.c in place of those that answer (-Wl,--wrap; see
 * tests.mk). */

#ifndef UNIT_TAKER_H
#define UNIT_TAKER_H

#include "member.h"
#include "member/server/server.h"
#include "member/snapshots/installs.h"
#include "member/snapshots/snapshots.h"

#define TAKER_PATIENCE_MS 20000

/* What the node has answered last; those two have no other place for it. */
extern struct taker_said {
	size_t count;
	struct message last;
	bool refused;
	enum problem_kind kind;
} taker_said;

/* A snapshot as it is sent. */
struct sent {
	rk_index last;
	struct bytes bytes;
	uint32_t crc;
	struct snapshot_meta meta;
};

struct taker {
	struct member source; /* Where the snapshots come from. */
	struct sent first;    /* At 100. */
	struct sent second;   /* At 200. */
	char *dir;
	struct rk_settings *settings;
	struct node *node;
	int event_fd;
	uint64_t request; /* The newest. */
};

int taker_setup(void **state);
int taker_teardown(void **state);

/* Open the node, once it was closed. */
void taker_start(struct taker *f);

/* A snapshot of all that the source has applied, as it is sent; its bytes are
 * to be closed. */
void taker_save(struct taker *f, struct sent *sent);

/* `s` with a bit flipped; its bytes are to be closed, too. */
struct sent taker_spoil(const struct sent *s, size_t at);

/* Have the lines behind `from` made at other times: those of another log. */
void taker_change_times(struct bytes *text, size_t from);

/* Hand in `len` bytes from `offset` of `s`, from the leader of `term`. */
void taker_chunk(struct taker *f, const struct sent *s, rk_id leader,
		 rk_term term, size_t offset, size_t len);

/* Hand in the rest of `s`: every request is answered, and it is installed. */
void taker_finish(struct taker *f, const struct sent *s, rk_id leader,
		  rk_term term, size_t offset);

/* Hand in the first `count` entries themselves, and how far they are committed.
 */
void taker_append(struct taker *f, rk_id leader, rk_term term, uint64_t count,
		  rk_index commit);

/* One pass of the reactor. */
void taker_pass(struct taker *f);

/* For a moment, and not for ever. */
void taker_rest(uint64_t until_ms);

/* Until it has answered `count` times in all. */
void taker_wait(struct taker *f, size_t count);

/* Until the core has decided to switch to `s`; nothing of that goes to the
 * writer. The new machine may be there at once. */
void taker_wait_for_switch(struct taker *f, const struct sent *s);

/* Fail unless it has asked to go on there... */
void taker_answered(uint64_t offset);

/* ... or has installed `s`, whose machine is in force. */
void taker_installed(const struct taker *f, const struct sent *s);

/* What is wrong with it: it has failed, or its history or a snapshot on its
 * disk is not what the source has applied; null: nothing is. */
const char *taker_complaint(const struct taker *f);

#endif /* UNIT_TAKER_H */
