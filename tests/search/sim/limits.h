/* limits.h - smaller ones, so that a short history comes to them.
 *
 * Put before the files that keep sessions, checksums of the history, the table
 * of keys and the rules of the setting `keep`. Many more sessions are known to
 * have expired than a run has: those that nobody knows any more may be applied
 * again. */

#ifndef SIM_LIMITS_H
#define SIM_LIMITS_H

#include "base/limits.h"

#undef LIMIT_SESSIONS
#undef LIMIT_SESSION_IDLE_ENTRIES
#undef LIMIT_EXPIRED_SESSIONS
#undef LIMIT_SESSION_RUNS
#undef LIMIT_SESSION_RUNS_SURE
#undef LIMIT_SESSION_RUNS_SPARE
#undef LIMIT_SUMS_BLOCK_BYTES
#undef LIMIT_UNSAVED_BYTES
#undef LIMIT_KEYS
#undef LIMIT_SPARE_KEYS
#undef LIMIT_LEASES
#undef LIMIT_CLIENT_LEASES
#undef LIMIT_LOCK_LEASES
#undef LIMIT_KEEP_LEAST_BYTES
#define LIMIT_SESSIONS             4
#define LIMIT_SESSION_IDLE_ENTRIES 100
#define LIMIT_EXPIRED_SESSIONS     5000
#define LIMIT_SESSION_RUNS         8
#define LIMIT_SESSION_RUNS_SURE    4
#define LIMIT_SESSION_RUNS_SPARE   6
#define LIMIT_SUMS_BLOCK_BYTES     16384
#define LIMIT_UNSAVED_BYTES        4096
#define LIMIT_KEYS                 10
#define LIMIT_SPARE_KEYS           0
#define LIMIT_LEASES               3
#define LIMIT_CLIENT_LEASES        3
#define LIMIT_LOCK_LEASES          0
#define LIMIT_KEEP_LEAST_BYTES     1024

#endif /* SIM_LIMITS_H */
