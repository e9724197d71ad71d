/* checks.h - what must hold, whatever happens; looked at after every event, or
 * when what it speaks of happens.
 *
 * The list is `enum check`, its sentences are in checks.c, and a run says how
 * often it looked at each. The first to be broken ends the run. */

#ifndef SIM_CHECKS_H
#define SIM_CHECKS_H

#include "network.h"
#include "world.h"

enum check {
	/* Elections (check_election.c). */
	CHECK_ONE_LEADER,
	CHECK_ONE_VOTE,
	CHECK_VOTE_ON_DISK,
	CHECK_NO_LOST_VOTE,
	CHECK_LEADER_COMPLETE,
	CHECK_FULL_IS_LED,
	/* Narrow links (narrow.c). */
	CHECK_NARROW_IS_LED,
	CHECK_NARROW_IS_USED,
	CHECK_SENT_ONCE,
	/* A fault that stays (lasting.c). */
	CHECK_SOUND_SERVE,
	CHECK_FEW_ELECTIONS,
	/* Logs (check_log.c). */
	CHECK_TERM_RISES,
	CHECK_COMMIT_RISES,
	CHECK_APPLIED_RISES,
	CHECK_ORDER,
	CHECK_CORE,
	CHECK_LOG_MATCHING,
	CHECK_LEADER_APPENDS,
	CHECK_COMMITTED_STAYS,
	CHECK_OWN_TERM,
	CHECK_MAJORITY_HAS,
	CHECK_PROMISE_ON_DISK,
	CHECK_DISK_IS_MEMORY,
	CHECK_RESTART_FINDS,
	CHECK_REPAIR_KEEPS,
	CHECK_BOUNDED,
	/* Configurations (check_members.c). */
	CHECK_OVERLAP,
	CHECK_ONE_CHANGE,
	CHECK_CHANGE_IN_TERM,
	CHECK_VOTER_IS_KNOWN,
	/* What is applied (check_history.c). */
	CHECK_SAME_HISTORY,
	CHECK_HISTORY_IS_COMMITTED,
	CHECK_SOMEBODY_SENT,
	CHECK_APPLIED_ONCE,
	CHECK_SAME_SESSIONS,
	CHECK_LOG_GIVES,
	/* Keys (check_keys.c). */
	CHECK_SAME_KEYS,
	CHECK_CONDITIONS_HELD,
	CHECK_KEY_IS_NEW,
	CHECK_LEASE_LASTS,
	CHECK_LEASE_ENDS,
	CHECK_KEYS_FIT,
	/* What is forgotten (check_forget.c). */
	CHECK_KEPT_IS_TRUE,
	CHECK_SAME_FIRST,
	CHECK_SAME_SNAPSHOT,
	CHECK_SPARE_SNAPSHOT,
	CHECK_FORGOTTEN_IS_SAID,
	CHECK_FORGOTTEN_GOES,
	/* Machines (machines.c). */
	CHECK_FORGOTTEN_IS_SAVED,
	CHECK_SAME_MACHINES,
	/* What is erased (check_erase.c). */
	CHECK_ERASED_IN_PLACE,
	CHECK_ERASED_IS_SAID,
	CHECK_ERASED_GOES,
	CHECK_SNAPSHOTS_EQUAL,
	/* A witness (check_witness.c). */
	CHECK_DATA_MEMBER_HAS,
	CHECK_EVERYWHERE_IS_TRUE,
	CHECK_WITNESS_KEEPS,
	CHECK_WITNESS_HAS_NO_LINES,
	/* What clients see (check_clients.c). */
	CHECK_ACKNOWLEDGED_STAYS,
	CHECK_REAL_TIME,
	CHECK_REFUSED_STAYS_OUT,
	CHECK_READ_IS_HISTORY,
	CHECK_READ_IS_NEW,
	CHECK_FOLLOW_IS_WHOLE,
	CHECK_FOLLOW_IS_LEVEL,
	CHECK_SAME_CLUSTER,
	CHECK_COUNT,
};

/* What holds, as a sentence; and how often it was looked at. */
const char *check_text(enum check check);
uint64_t check_count(enum check check);

struct checks *checks_new(void);
void checks_free(struct checks *c);

/* After each event of `h`. */
void checks_host(struct host *h);
/* It has started. */
void checks_started(struct host *h);

void checks_request(const struct host *h, const struct parcel *p);
void checks_answer(struct host *h, const struct parcel *asked, int status,
		   struct slice body);

/* What a client is about to send: its `number`th entry. */
void checks_sent(size_t client, uint64_t number);
/* It was told that it is at `index`, having asked when `before` was the last
 * index that anybody had been told. */
void checks_acknowledged(size_t client, uint64_t number, rk_index index,
			 rk_index before);
/* It was told that it is not and will not be. */
void checks_refused(size_t client, uint64_t number);
rk_index checks_last_acknowledged(void);
/* It had told by which cluster it was served before. */
void checks_served(size_t client, const char *cluster);

/* The keys that clients write: in this run only the first checks_keys(). */
#define SIM_KEYS 32
extern const char *sim_keys[SIM_KEYS];
/* If the plan has a group, one of them is the key of its failed job. */
#define SIM_FAILED_JOB "g/failed/7"
size_t checks_keys(void);

/* The longest leases that they ask for. */
#define SIM_LEASE_MOST_MS 10000

/* The newest entry of a key has this index; 0: there is none. */
struct sim_condition {
	size_t key;
	rk_index index;
};
#define SIM_CONDITIONS 3
#define SIM_ANY        UINT64_MAX /* There is one. */

/* The last index of which any client knows that it is applied. */
rk_index checks_seen(void);
/* A client is about to send its `number`th entry, under these conditions. */
void checks_key_sent(size_t client, uint64_t number,
		     const struct sim_condition *conditions, size_t count);
/* It was told that the newest entry of `key` is `index`, or 0, having asked
 * when checks_seen() was `before`; 0: that may have been so at any time. */
void checks_key(size_t key, rk_index before, rk_index index);
/* The same for all keys. */
void checks_key_table(struct slice lines, rk_index before);
/* Lines of a stream of the table, which so far ended with `*seen` and came to
 * `table`; both are moved on. */
void checks_follow_table(struct slice lines, rk_index *seen,
			 rk_index table[SIM_KEYS]);
/* Whether nothing in the table is older than `last`. */
bool checks_has_table(const rk_index table[SIM_KEYS], rk_index last);
/* It was given these data of the entry. */
void checks_key_data(struct slice data, rk_index index);
/* It had asked at `sent_us` for the lease of this entry to begin again, and was
 * told that it has. */
void checks_renewed(size_t key, rk_index index, uint64_t sent_us);
/* Whether some entry has a lease; and whether these ended in time. */
bool checks_have_leases(void);
void checks_leases_end(bool have_ended);

/* The first entry that is not forgotten, as far as anybody knows. */
rk_index checks_first(void);
/* From now on, entries may be forgotten that the size of the log spares. */
void checks_operator_forgets(void);
/* Whether the answer `p` to who reads from `from` on is that entries before
 * `*first` are forgotten. */
bool checks_forgotten(const struct parcel *p, rk_index from, rk_index *first);
/* It was given entries; those before `first` were forgotten before it asked. */
void checks_not_forgotten(rk_index from, rk_index first);

/* Whether no member has files of the history that it does not need any more;
 * and whether it came to that in time. */
bool checks_are_tidy(void);
void checks_tidy(bool are_tidy);

/* An entry that a client has appended, to be erased. */
rk_index checks_choose(void);
/* This grows while a member with a full disk still has what is erased. */
uint64_t checks_held_up(void);
/* The answer `p` to who reads the entry `index`, having asked when `applied`
 * was the last that anybody had applied; 0: it may be of an older state. False
 * if it does not help. */
bool checks_entry(const struct parcel *p, rk_index index, rk_index applied);
/* These lines have no data that were erased before `applied`. */
void checks_not_erased(struct slice lines, rk_index applied);
/* Whether all members are done with erasing; and whether it came to that in
 * time. Then no file has any of it. */
bool checks_are_erased(void);
void checks_erased(bool are_erased);

/* Lines that were read from the entry `from` on, `most` of them at most: those
 * up to `least` must be among them. */
void checks_read(struct slice lines, rk_index from, uint64_t most,
		 rk_index least);
/* Lines of a stream that began behind `*seen`, which is moved on. */
void checks_follow(struct slice lines, rk_index *seen);
/* Whether nothing that it shows is behind `seen`, up to `last`. */
bool checks_has_seen(rk_index seen, rk_index last);
/* Whether all streams came to `last` in time. */
void checks_level(bool are_level, rk_index last);

/* A leader may append this configuration at `index`. */
void checks_tried(rk_index index, const struct configuration *c);
/* The `i`th of those that may yet elect or commit: the one that was committed
 * last, and what has been tried since; null: no more. */
const struct configuration *checks_may_decide(size_t i);
/* The incarnation that the cluster has recorded; "" if it lists the member
 * without one, null if it does not list it. */
const char *checks_recorded(rk_id id);

/* Whether `h` has synced the entry that is committed at `index`. */
bool checks_is_on_disk(const struct host *h, rk_index index);

/* At the end: every host that runs has the same, and all of it. */
bool checks_are_equal(void);
/* Then: look at everything that each has. */
void checks_whole(void);
uint64_t checks_entries(void);
uint64_t checks_bytes(void); /* Of their lines. */
uint64_t checks_acknowledgements(void);

#endif /* SIM_CHECKS_H */
