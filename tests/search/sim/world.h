/* world.h - a cluster in one process: its hosts, its time, what happens next.
 *
 * Everything is drawn from one seed, and nothing depends on anything else, so
 * that a seed is a history. The functions that the simulator puts in place of
 * lib's own (system calls, HTTP, threads, memory) have no argument by which to
 * know whose they are; hence world_now(), the one variable of this program. */

#ifndef SIM_WORLD_H
#define SIM_WORLD_H

#include <setjmp.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/prng.h"
#include "member/node/node.h"
#include "member/repair/repair.h"

#define HOSTS_MOST  7
#define FAULTS_MOST 112

#define SIM_KEPT_TREE "b/"

/* The setting torn-wait, in the shortest election timeouts. */
#define SIM_TORN_WAIT 220

struct block;
struct checks;
struct clients;
struct listeners;
struct keepers;
struct lasting;
struct memory_image;
struct parcel;
struct platter;
struct sim_machine;
struct network;
struct outbound;
struct task;
struct vm_snapshot;

/* What a log that is on disk for certain says. */
struct kept {
	rk_index last;
	rk_index base; /* Up to here all is in a snapshot. */
	struct hard_state hard_state;
};

/* How far the replacing of a member has come. */
enum care {
	CARE_NONE,
	CARE_REMOVE, /* It has to leave the cluster. */
	CARE_ADD,    /* Its directory is new, and it has to come back. */
};

/* One member and its machine. */
struct host {
	rk_id id;
	bool is_witness;
	rk_index dropped;   /* The log of a witness begins after this. */
	rk_index compacted; /* The same for a data member. */
	struct platter *disk;
	struct node *node;      /* Null: it does not run. */
	struct node *repairing; /* It has no core yet, and asks the others. */
	bool has_repaired;
	struct repair_need need; /* For its next start. */
	bool began_repair;       /* Since it last ran; */
	bool had_damage;         /* and its disk was not sound then. */
	rk_index intact;    /* The last committed entry that was whole then. */
	uint64_t waited_ms; /* Before it gave up a torn write; 0: it did not. */
	bool was_full;      /* Its disk, at that time. */
	/* It may have lost the entries (doubt_from, doubt_to] without owing
	 * them, in a way that the manual allows. */
	rk_index doubt_from;
	rk_index doubt_to;
	rk_index lost_to; /* Its disk has lost entries up to here. */
	bool was_erasing; /* At the last look at it. */
	uint64_t boot_us; /* It does not start before. */
	struct outbound *out;
	struct sim_machine *machine; /* Null: it has only the log. */
	struct rk_settings *settings;
	struct trace trace;
	uint64_t life;          /* Counts its starts and ends. */
	struct block *memory;   /* What it has allocated, */
	uint64_t memory_bytes;  /* and how much that is. */
	uint64_t pass_us;       /* When it runs next; UINT64_MAX: not. */
	uint64_t restless;      /* Passes in a row that did not wait. */
	uint64_t paused_us;     /* It does not run before. */
	uint64_t kill_calls;    /* Killed in so many system calls; 0: not. */
	bool kill_is_power_cut; /* ... and what was not synced is at stake. */
	/* Its monotonic clock: `clock_us` ahead of the world's at
	 * `clock_from_us`, and since then as fast as this. */
	uint64_t clock_us;
	uint64_t clock_from_us;
	uint64_t clock_percent;
	uint64_t clock_seen_us; /* It never falls. */
	uint64_t wall_ms;       /* And its wall clock by this. */
	uint64_t sync_us;       /* How long its disk takes. */
	uint64_t synced_us;     /* When the last sync ends. */
	struct kept kept;
	struct kept proven; /* The same without a last batch that nothing is
			     * behind: a crash may have cut that off. */
	rk_index confirmed; /* Up to here before its disk was put back; or 0. */
	bool owes;          /* When it last ran, it voted as if it had more. */
	bool was_alone;     /* It has been the only voter. */
	rk_term *terms_kept; /* By index, up to kept.last. */
	size_t terms_cap;
	bool is_writing;     /* It may be this now, instead: */
	struct kept writing; /* not synced yet. */
	bool is_damaged;     /* Files of it are gone. */
	bool has_holes;      /* Its history may, until they are mended. */
	bool is_short;       /* One of them has lost its end. */
	enum care care;
	bool is_blank;         /* It has come with an empty directory. */
	bool joins;            /* It is started with --join. */
	bool wants_other_join; /* A start has failed with that advice. */
	bool is_astray;     /* What is in its directory is another cluster's. */
	bool is_opening;    /* And waits for an answer. */
	bool is_refused;    /* The cluster has another directory by its id. */
	uint64_t makings;   /* Counts its directories. */
	uint64_t illnesses; /* Counts the times that its disk was healed. */
	bool is_out;        /* It stays down until the end. */
	bool is_retired;    /* It is removed, and is not added again. */
	char url[64];

	/* What has been seen of it in this life. */
	rk_term seen_term;
	rk_index seen_commit;
	rk_index seen_applied;
	uint64_t seen_bytes; /* Of its history, compared. */
	rk_index seen_snapshot;
	rk_index newest_snapshot; /* Of this directory, in any life. */
	size_t seen_erased;       /* Entries that are so in its history. */
	rk_index seen_configuration;
	bool seen_leading;
};

/* What a seed decides before anything happens. */
struct plan {
	size_t hosts;
	bool grows; /* Member 1 begins alone, and the others join. */
	size_t clients;
	size_t listeners;
	size_t keepers;       /* Clients that have keys. */
	uint64_t election_ms; /* The shortest election timeout. */
	uint64_t slow_us;     /* What slow disks take for a sync, for ever; */
	rk_id slow_host;      /* this one's is slow; 0: all are. */
	uint64_t delay_us;    /* Of a message, at most. */
	rk_id narrow_host;    /* Its links to the others are narrow; 0: none. */
	uint64_t narrow_rate; /* Bytes per second, each way. */
	uint64_t think_us;    /* Between a client's requests. */
	uint64_t fault_every_us; /* Mean. */
	/* Of the kinds of faults: how often in comparison, or how often of so
	 * many messages or calls. */
	unsigned weights[FAULTS_MOST];
	uint64_t segment_bytes;
	rk_term first_term; /* The first leader's is behind it. */
	bool terms_run_out; /* There are only a few. */
	bool tells_story;
	bool compresses;
	bool forgets;      /* The operator has old entries forgotten. */
	bool erases;       /* It has the data of single ones erased. */
	bool has_machines; /* Each member has one of its own. */
	bool rots;         /* Disks lose what running members read, */
	uint64_t scrub_ms; /* which they read back in this time. */
	bool rots_states;  /* The saved states of machines rot, too. */
	rk_id witness;     /* 0: none is. */
	uint64_t witness_space;
	/* Settings, as text. */
	char election_min[24];
	char election_max[24];
	char heartbeat[24];
	char snapshot_logs[24];
	char trailing[24];
	char snapshot_bytes[24];
	char trailing_bytes[24];
	char payload[24];
	char inflight[24];
	char keep[24]; /* "": all. */
	bool has_rule; /* The keys below SIM_KEPT_TREE are kept for ever. */
	/* Unless 0, the setting is one rule: the keys below SIM_KEPT_TREE are
	 * kept while the log is no larger than this. */
	uint64_t keep_bytes;
	bool has_group; /* Some of the keys are those of a group of workers. */
};

/* Why a seed ends early, as the manual allows: see README.md. */
enum stop {
	STOP_NONE,
	STOP_ONLY_COPY,  /* A witness has dropped entries, and their disk is
			    lost. */
	STOP_LAST_WRITE, /* A spoiled last write was given up. */
};

struct world {
	uint64_t seed;
	uint64_t now_us;
	uint64_t events;
	uint64_t hash; /* Of all that has happened. */
	struct prng random;
	struct plan plan;
	struct host hosts[HOSTS_MOST]; /* plan.hosts of them. */
	char cluster[512];
	char cluster_id[STORE_ID_TEXT]; /* As soon as it has one. */
	struct host *running;           /* Whose code runs now; null: none. */
	jmp_buf killed;                 /* Where to go if it is. */
	struct task *tasks;             /* A heap by time. */
	size_t task_count;
	size_t task_cap;
	uint64_t task_order;
	bool calm;         /* No more faults. */
	bool is_full;      /* All disks are, for long. */
	bool is_restored;  /* All hosts are voters (again). */
	struct host *away; /* A data member that is out for long, */
	uint64_t away_us;  /* until then at most. */
	enum stop stop;
	jmp_buf stopped; /* Where to go then. */
	bool verbose;
	FILE *record; /* Null: nothing is recorded. */
	struct network *network;
	struct clients *clients;
	struct listeners *listeners;
	struct keepers *keepers;
	struct checks *checks;
	struct lasting *lasting;      /* Null: no host keeps a fault now. */
	uint64_t faults[FAULTS_MOST]; /* How often each was injected. */
	uint64_t deaths;
	uint64_t replaced; /* Members, after damage. */
	uint64_t refused;  /* Starts, because of damage. */
	uint64_t repaired; /* Logs, with the help of others. */
	uint64_t cut;      /* Damage that was taken for a torn end. */
	uint64_t astray;   /* Entries that another cluster has acknowledged. */
};

struct world *world_now(void);

struct world *world_new(uint64_t seed, bool has_witness, bool verbose);
void world_free(struct world *w);

/* Run `steps` events with faults, then heal and see the cluster serve. Aborts
 * by way of world_fail() if a promise is broken. */
void world_run(struct world *w, uint64_t steps);

/* The next event. */
void world_step(void);

/* One more host, whose member joins the cluster. */
void world_add_host(void);

/* A promise is broken: say which and how to see it again, and end. */
[[noreturn]] void world_fail(const char *format, ...)
	__attribute__((format(printf, 1, 2)));

/* End the seed here. */
[[noreturn]] void world_stop(enum stop why);

/* A line for people, with time and host, if they asked for it. */
void world_say(const struct host *h, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* In [from, to). */
uint64_t world_draw(uint64_t from, uint64_t to);
bool world_chance(unsigned of, unsigned in); /* `of` out of `in`. */
void world_note(uint64_t what);              /* Into the hash. */

/* Call `run` with `arg` in `after_us`. If `h` is not null only while it lives
 * this life; a paused host's tasks wait. `drop` (may be null) is called
 * instead of `run` if it does not come to that. */
void world_after(uint64_t after_us, struct host *h, void (*run)(void *arg),
		 void (*drop)(void *arg), void *arg);

/* ---- host.c ---- */

void host_init(struct world *w, struct host *h, rk_id id);
/* A setting for its next start. */
void host_set(struct host *h, const char *name, const char *value);
void host_start(struct host *h);
/* End it without a word; `power_cut`: its disk forgets, too. */
void host_kill(struct host *h, bool power_cut);
/* What its reactor does when something has happened; as the host. */
void host_pass(void *host);
/* Have that be in `after_us` at the latest. */
void host_wake(struct host *h, uint64_t after_us);
/* Run `work` as `h`; false if it was killed meanwhile. */
bool host_run(struct host *h, void (*work)(void *arg), void *arg);
void host_pause(struct host *h, uint64_t for_us);
/* As raft-node ends when it is told to. */
void host_stop(struct host *h);
/* Its monotonic clock, which may go wrong but never back. */
uint64_t host_clock_us(struct host *h);
/* For how long it stands still yet: it was suspended, and killed meanwhile. */
uint64_t host_clock_stands_us(const struct host *h);
/* Something of it has run: look at it. */
void host_after(struct host *h);
/* Its disk may lack what was on it. */
bool host_is_hurt(const struct host *h);
/* Start it before long, unless it has to be replaced first. */
void host_start_later(struct host *h);
/* Give it an empty disk, and start it. */
void host_renew(struct host *h);
/* End it, and give it an earlier `disk`, which had `kept`. */
void host_put_back(struct host *h, struct platter *disk,
		   const struct kept *kept);
/* Its kept terms, with room for that of `index`. */
rk_term *host_terms(struct host *h, rk_index index);
void host_free(struct host *h);

/* ---- heal.c ---- */

/* No more faults: see it heal and serve. */
void heal_run(struct world *w);

/* ---- narrow.c ---- */

void narrow_plan(struct world *w, bool has_witness);
/* When all are equal: see the narrow member catch up with large entries. */
void narrow_end(struct world *w);

/* ---- lasting.c ---- */

/* Who of the clients is the one that avoids the host with the fault. */
#define LASTING_CLIENT 400

bool lasting_is_planned(const struct world *w);
/* When all are equal: give one host a fault, and see the others serve. */
void lasting_end(struct world *w);
/* Whether that fault stops `p`. Who sent it may be told so. */
bool lasting_loses(const struct parcel *p);
/* A reply for that client; takes `p`. */
void lasting_arrive(struct parcel *p);

/* ---- terms.c ---- */

/* Draw where they begin. */
void terms_plan(struct world *w);
/* Use up the last ones, and see that the members say so. */
void terms_end(struct world *w);
/* See that they do, before long. */
void terms_are_told(struct world *w);

/* ---- revert.c ---- */

/* Whether `h` runs, and all of its state is in its memory and on its disk: it
 * holds no parcel, and its threads have no work. */
bool revert_may_save(const struct host *h);
struct vm_snapshot *revert_save(struct host *h);
/* Its host goes on from that moment, unaware of it. Frees `s`. */
void revert_host(struct vm_snapshot *s);
void revert_free(struct vm_snapshot *s);

/* ---- story.c ---- */

void story_plan(struct world *w);
/* Before any other fault. */
void story_run(void);

/* ---- threads.c ---- */

/* Nothing waits to be written, or for its sync. */
bool writer_is_idle(const struct writer *w);
bool janitor_is_idle(const struct janitor *j);

/* ---- memory.c ---- */

/* Free all that `h` has; returns how many blocks that were. */
size_t memory_drop(struct host *h);
/* Copy all that `h` has. Those blocks keep their addresses until the image is
 * freed, which memory_restore() also does. */
struct memory_image *memory_save(struct host *h);
void memory_restore(struct host *h, struct memory_image *image);
void memory_image_free(struct host *h, struct memory_image *image);

#endif /* SIM_WORLD_H */
