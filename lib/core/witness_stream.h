/* witness_stream.h - the leader spares a witness's disk while the data members
 * are well.
 *
 * A spared witness gets heartbeats, but no entries. When a data member is late,
 * the witness skips what all data members have: it gets a snapshot without a
 * payload, and then the entries after it. To Raft it is a slow follower, so
 * this file decides only what is sent and when, never what is committed. */

#ifndef CORE_WITNESS_STREAM_H
#define CORE_WITNESS_STREAM_H

#include "core/state.h"

/* Before the streams send: set `is_target`, `is_spared` and `skip_to`. */
void witness_stream_pump(struct core *c);

/* When a data member will be late, unless it replies; UINT64_MAX: never. */
uint64_t witness_stream_deadline_ms(const struct core *c);

#endif /* CORE_WITNESS_STREAM_H */
