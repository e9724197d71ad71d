/* replies.h - the replies of a user-defined state machine. */

#ifndef DISK_MACHINE_REPLIES_H
#define DISK_MACHINE_REPLIES_H

#include "base/bytes.h"
#include "raftkit_machine.h"

struct rk_replies {
	struct bytes data;
	uint32_t *sizes;
	size_t count;
	size_t cap;
};

#endif /* DISK_MACHINE_REPLIES_H */
