/* faults.h - what befalls members, disks, network and clocks, by kind.
 *
 * Some strike now and then (strike_*.c), each seed having its own choice of
 * them; some happen to every so many messages or calls; and some are what a
 * power cut makes of a disk. Each is counted where it takes effect. */

#ifndef SIM_FAULTS_H
#define SIM_FAULTS_H

#include "world.h"

enum fault {
	/* Processes. */
	FAULT_KILL,
	FAULT_POWER_CUT,
	FAULT_KILL_IN_CALL,
	FAULT_POWER_CUT_IN_CALL,
	FAULT_KILL_ALL,
	FAULT_POWER_CUT_ALL,
	FAULT_KILL_LEADER,
	FAULT_STOP,
	FAULT_ROLLING_STOP,
	FAULT_RESTART_STORM,
	FAULT_PAUSE,
	FAULT_LONG_PAUSE,
	FAULT_PAUSE_LEADER,
	FAULT_SUSPEND,
	FAULT_REVERT,
	/* Clocks. */
	FAULT_WALL_CLOCK,
	FAULT_CLOCK_JUMP,
	FAULT_CLOCK_DRIFT,
	/* Network. */
	FAULT_ISOLATE,
	FAULT_DEAF,
	FAULT_MUTE,
	FAULT_ISOLATE_LEADER,
	FAULT_ELECTION_STORM,
	FAULT_SPLIT,
	FAULT_BRIDGE,
	FAULT_RING,
	FAULT_CUT_LINKS,
	FAULT_CUT_CLIENTS,
	FAULT_FLAPPING_LINK,
	FAULT_CLOG,
	FAULT_CLOG_MEMBER,
	FAULT_SWIZZLE,
	FAULT_RESET,
	FAULT_HALF_OPEN,
	FAULT_REFUSED,
	FAULT_LATE,
	FAULT_REORDERED,
	FAULT_VANISHED,
	FAULT_REPLY_VANISHED,
	FAULT_REPLY_CUT,
	FAULT_REPEATED,
	FAULT_REPLAYED,
	FAULT_NARROW,
	/* Disks. */
	FAULT_SLOW_SYNC,
	FAULT_HUNG_SYNC,
	FAULT_SLOW_DISK,
	FAULT_SLOW_DISKS,
	FAULT_WRITE_EIO,
	FAULT_SYNC_EIO,
	FAULT_READ_EIO,
	FAULT_OPEN_FAILS,
	FAULT_NAME_FAILS,
	FAULT_SHORT_WRITE,
	FAULT_FULL,
	FAULT_FULL_OFTEN,
	/* What a power cut leaves. */
	FAULT_LOST_WRITES,
	FAULT_TORN_WRITE,
	FAULT_REORDERED_WRITES,
	FAULT_GARBAGE,
	FAULT_SIZE_AHEAD,
	FAULT_LOST_NAME,
	/* Damage. */
	FAULT_FLIP_LOG,
	FAULT_FLIP_SNAPSHOT,
	FAULT_FLIP_OTHER,
	FAULT_MISDIRECTED,
	FAULT_LOST_WRITE,
	FAULT_LOST_FILE,
	FAULT_SHORT_FILE,
	FAULT_WIPE,
	FAULT_PUT_BACK,
	FAULT_ROT,
	FAULT_SPOILED_APART,
	FAULT_SPOILED_LAST,
	/* With a witness. */
	FAULT_LOST_CARD,
	FAULT_CARD_PUT_BACK,
	FAULT_OUT_PAST_LIMIT,
	/* Clients. */
	FAULT_TIMEOUT,
	FAULT_TWICE_AT_ONCE,
	FAULT_GIVEN_UP,
	FAULT_HANG_UP,
	FAULT_EXPIRED_SESSION,
	/* The operator. */
	FAULT_TRANSFER,
	FAULT_ADD,
	FAULT_ASSIGN,
	FAULT_REMOVE,
	FAULT_SET_MEMBERS,
	FAULT_SNAPSHOT,
	FAULT_FORGET,
	FAULT_ERASE,
	/* Strangers. */
	FAULT_FORGED,
	/* One host's, which stay (lasting.c). These come last. */
	FAULT_STAYS_INWARD,
	FAULT_STAYS_OUTWARD,
	FAULT_STAYS_APART,
	FAULT_STAYS_SMALL,
	FAULT_STAYS_FULL,
	FAULT_STAYS_HUNG,
	FAULT_STAYS_FROZEN,
	FAULT_STAYS_CRASHING,
	FAULT_COUNT,
};
static_assert(FAULT_COUNT <= FAULTS_MOST, "the plan has room for all");

/* For a tally: lower case and dashes. */
const char *fault_name(enum fault kind);

/* It has been injected. */
void fault_count(enum fault kind);

/* Whether it happens to the message or call at hand; then it counts. */
bool fault_happens(enum fault kind);

/* Draw the seed's plan. */
void faults_plan(struct world *w, bool has_witness);
void faults_begin(struct world *w);
/* The end of all faults. */
void faults_heal(struct world *w);

/* ---- for the strikes ---- */

struct host *faults_any(void);
/* Null: nobody leads. Of several the one of the newest term. */
struct host *faults_leader(void);
/* So long as a fault lasts, between these in election timeouts' tenths. */
uint64_t faults_while_us(uint64_t from, uint64_t to);

/* ---- strike_process.c ---- */

void strike_kill(void);
void strike_power_cut(void);
void strike_kill_in_call(void);
void strike_power_cut_in_call(void);
void strike_kill_all(void);
void strike_power_cut_all(void);
void strike_kill_leader(void);
void strike_stop(void);
void strike_rolling_stop(void);
void strike_restart_storm(void);
void strike_pause(void);
void strike_long_pause(void);
void strike_pause_leader(void);
void strike_suspend(void);
void strike_wall_clock(void);
void strike_clock_jump(void);
void strike_clock_drift(void);

/* ---- strike_network.c ---- */

/* `h` and the other hosts hear no more of each other; clients reach it. */
void strike_cut_off(const struct host *h);
void strike_isolate(void);
void strike_deaf(void);
void strike_mute(void);
void strike_isolate_leader(void);
void strike_election_storm(void);
void strike_split(void);
void strike_bridge(void);
void strike_ring(void);
void strike_cut_links(void);
void strike_cut_clients(void);
void strike_flapping_link(void);
void strike_clog(void);
void strike_clog_member(void);
void strike_swizzle(void);
void strike_reset(void);
void strike_half_open(void);

/* ---- strike_disk.c ---- */

/* What a sync of a disk takes that nothing ails. */
uint64_t strike_usual_sync_us(const struct host *h);
/* A sync begins: it may be one of a disk that is always slow. */
void strike_note_sync(const struct host *h);

void strike_slow_sync(void);
void strike_hung_sync(void);
void strike_failing_writes(void);
void strike_failing_syncs(void);
void strike_failing_reads(void);
void strike_failing_opens(void);
void strike_failing_names(void);
void strike_full(void);
void strike_full_often(void);
void strike_heal_disk(struct host *h);

/* ---- strike_damage.c ---- */

void strike_flip_log(void);
void strike_flip_logs(void);   /* Of as many members as may be. */
void strike_flip_states(void); /* Of their machines, likewise. */
void strike_flip_snapshot(void);
void strike_flip_other(void);
void strike_misdirected(void);
void strike_lost_write(void);
void strike_lost_file(void);
void strike_short_file(void);
void strike_wipe(void);

/* ---- strike_entry.c ---- */

void strike_spoiled_apart(void);
void strike_spoiled_last(void);

/* ---- strike_rot.c ---- */

/* Until the end of all faults, in seeds where disks rot. */
void rot_begin(void);
/* All members rot at once, each elsewhere: see them mend one another. */
void rot_end(void);

#endif /* SIM_FAULTS_H */
