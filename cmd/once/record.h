/* record.h - when the next run of a job is due, by the record of its last one.
 *
 * Times are Unix time in ms, by the cluster's clock; 0: not known. */

#ifndef ONCE_RECORD_H
#define ONCE_RECORD_H

#include "raftkit_keys.h"
#include "records/run_record.h"
#include "shared/cmd.h"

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

/* Drop the times from the future at which runs began. True: the start of a
 * period was one of them, so the next scheduled call is due. */
bool record_drop_future(struct run_record *r, const struct record_call *call,
			uint64_t now_ms);

/* Whether the call has a period, and the record was written or its run began
 * more than half of that after `now_ms`. */
bool record_is_ahead(const struct run_record *r, const struct record_call *call,
		     uint64_t now_ms);

/* Whether the record is of an earlier period than the call. */
bool record_is_old(const struct run_record *r, const struct record_call *call);

/* Whether the call must run the command. If not, `*status` is its result. */
bool record_is_due(const struct run_record *r, const struct record_call *call,
		   int *status);

/* Whether a run of the call would replace one that is expected much later. */
bool record_is_early(const struct run_record *r,
		     const struct record_call *call);

/* Turn the record into that of a run which begins now. `host` is the name of
 * this host, up to the first blank. */
void record_begin(struct run_record *r, struct record_call *call,
		  uint64_t now_ms, const char *host);

/* The run has ended now. The caller has set `state` and `status`. */
void record_end(struct run_record *r, uint64_t now_ms);

#endif /* ONCE_RECORD_H */
