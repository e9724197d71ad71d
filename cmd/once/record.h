/* record.h - the record of a job's last run, and when the next one is due.
 *
 * The record is the newest entry of a key, as readable text; see raft-once(1).
 * Older programs read the words up to `since`, and write no others. Times are
 * Unix time in ms, by the cluster's clock; 0: not known. */

#ifndef ONCE_RECORD_H
#define ONCE_RECORD_H

#include "raftkit_keys.h"
#include "shared/cmd.h"

/* No name begins with @, so the key of a lock cannot be that of a record. */
#define RECORD_TREE "@once/"
#define RECORD_LOCK "@once/@running/"

#define RECORD_BYTES 384

enum record_state {
	RECORD_NONE,
	RECORD_BEGAN, /* Running, if its host still holds the lock. */
	RECORD_DONE,
	RECORD_FAILED,
	RECORD_ABANDONED, /* Its host was told to stop, or could not start it.
			   */
};

struct record {
	rk_index index;      /* 0: there is none. */
	uint64_t changed_ms; /* The time of that entry. */
	bool is_erased;      /* Then the state is RECORD_NONE. */
	enum record_state state;
	char host[64];
	int status; /* Exit status; not for RECORD_BEGAN. */
	unsigned try;
	/* When the period began. A forced run does not move it, so older
	 * programs, too, make the next scheduled run. */
	uint64_t since_ms;
	uint64_t every_ms;
	uint64_t grace_ms; /* 0: the default. */
	uint64_t ok_ms;    /* When the last successful run ended. */
	uint64_t due_ms;   /* When the next run is expected. */
	uint64_t late_ms;  /* From then on the job is overdue. */
	/* When the period's run began, if it had to wait for an earlier one. */
	uint64_t delayed_ms;
	/* When the last run began, if it was forced. It equals `since_ms` until
	 * there is a scheduled run. */
	uint64_t forced_ms;
};

/* One call of raft-once. */
struct record_call {
	uint64_t every_ms; /* 0: only once, ever. */
	uint64_t grace_ms; /* 0: the default. */
	unsigned tries;    /* The most runs of a command that fails. */
	bool is_forced;
	unsigned forced_tries; /* So far. */
	/* When the call was made. This decides its period, however long it then
	 * waits for the lock. */
	uint64_t made_ms;
	/* The first entry of the lock that this call has seen. A newer record
	 * belongs to a run that it took part in, or waited for. */
	rk_index first;
};

/* Read an entry. What cannot be parsed has the state RECORD_NONE. */
void record_parse(struct record *r, const struct rk_key_value *entry);

/* Returns the length of the text. */
size_t record_format(const struct record *r, char text[RECORD_BYTES]);

/* When the last run began. */
uint64_t record_began_ms(const struct record *r);

/* Drop the times from the future at which runs began. True: the start of a
 * period was one of them, so the next scheduled call is due. */
bool record_drop_future(struct record *r, const struct record_call *call,
			uint64_t now_ms);

/* Whether the call has a period, and the record was written or its run began
 * more than half of that after `now_ms`. */
bool record_is_ahead(const struct record *r, const struct record_call *call,
		     uint64_t now_ms);

/* Whether the record is of an earlier period than the call. */
bool record_is_old(const struct record *r, const struct record_call *call);

/* Whether the call must run the command. If not, `*status` is its result. */
bool record_is_due(const struct record *r, const struct record_call *call,
		   int *status);

/* Whether a run of the call would replace one that is expected much later. */
bool record_is_early(const struct record *r, const struct record_call *call);

/* Turn the record into that of a run which begins now. `host` is the name of
 * this host, up to the first blank. */
void record_begin(struct record *r, struct record_call *call, uint64_t now_ms,
		  const char *host);

/* The run has ended now. The caller has set `state` and `status`. */
void record_end(struct record *r, uint64_t now_ms);

#endif /* ONCE_RECORD_H */
