/* works.h - what the hosts of a round are to do: programs and their options,
 * drawn from its seed. */

#ifndef WORK_WORKS_H
#define WORK_WORKS_H

#include <stddef.h>
#include <stdint.h>

#define HOSTS       3
#define WORKS       3
#define COPIES_MOST 2
#define WORK_TEXT   256

/* Jobs have one of these keys, by turns: `jobs/0` and so on. */
#define JOB_KEYS 3

/* One job in ten has this key instead, and is delayed. */
#define DELAYED_KEY "jobs/later"
#define DELAY_MS    1500

static inline bool
job_is_delayed(uint64_t job)
{
	return job % 10 == 9;
}

/* It kills its worker, if work-job has the option `poison`. */
static inline bool
job_is_poison(uint64_t job)
{
	return job % 50 == 7;
}

/* If work-job has the option `uneven`, this one runs until all faults are over,
 * ... */
static inline bool
job_is_long(uint64_t job)
{
	return job == 1;
}

/* ... and these fail, so the other workers begin with a failure. */
static inline bool
job_is_bad(uint64_t job)
{
	return job >= 2 && job <= 5;
}

/* A period of raft-once. */
#define PERIOD_MS 6000

enum kind {
	WORK_LOCK,   /* raft-lock, over and over. */
	WORK_ONCE,   /* raft-once, from equal crontabs. */
	WORK_EACH,   /* raft-each -g */
	WORK_LATEST, /* raft-each --latest */
	WORK_KINDS
};

struct work {
	enum kind kind;
	uint64_t number;  /* From 1; its lock or group is `wNUMBER`. */
	uint64_t hosts;   /* It is on hosts 1 to this. */
	uint64_t copies;  /* So many programs on each. */
	bool is_hasty;    /* --no-wait */
	bool is_for_ever; /* raft-once without --every, each time a new name. */
	bool is_forcing;  /* Some calls of raft-once have --force. */
	bool is_draining; /* --drain */
	uint64_t tries;   /* --tries */
	uint64_t ttl_ms;  /* --ttl */
	uint64_t key;     /* Only jobs of this key; JOB_KEYS: of all. */
	bool is_for_all;  /* Also of those without a key. */
	bool has_slots;   /* -j */
	uint64_t holders; /* --slots; 0: not given. */
	bool has_after;   /* --after */
	bool writes;      /* The command appends an entry. */
	bool is_apart;    /* The command works in another session. */
	bool postpones;   /* It has --backoff. */
	bool is_paused;   /* The round pauses it for moments. */
	bool is_retried;  /* The round calls raft-each --retry. */
	bool is_cancelled;  /* The round cancels some of its jobs. */
	uint64_t curl_host; /* Its workers are made of curl; 0: none's are. */
	char parameters[WORK_TEXT]; /* Those of their join. */
	char options[WORK_TEXT];    /* All of them, and a name, as words. */
	char command[WORK_TEXT];    /* The options of work-job. */
};

/* All of one kind, `lock`, `once`, `each` or `latest`; null: of any. */
void works_draw(struct work works[WORKS], uint64_t seed, const char *kind);

/* Replace a work by a group on all hosts that has a long job and bad ones. */
void work_make_uneven(struct work *w);

/* Whether the entry of this job is for it. */
bool work_has(const struct work *w, uint64_t job);

/* Whether the program of this launch is given --force. */
bool work_is_forced(const struct work *w, uint64_t launch);

/* The program that it is for. */
const char *work_program(const struct work *w);

#endif /* WORK_WORKS_H */
