/* message.c - the pairs of request and reply types. */

#include "core/message.h"

#include <assert.h>

bool
message_is_reply(enum message_type type)
{
	switch (type) {
	case MESSAGE_VOTE:
	case MESSAGE_APPEND:
	case MESSAGE_HEARTBEAT:
	case MESSAGE_SNAPSHOT:
	case MESSAGE_TIMEOUT_NOW:
		return false;
	case MESSAGE_VOTE_REPLY:
	case MESSAGE_APPEND_REPLY:
	case MESSAGE_HEARTBEAT_REPLY:
	case MESSAGE_SNAPSHOT_REPLY:
	case MESSAGE_TIMEOUT_NOW_REPLY:
		return true;
	}
	return false;
}

enum message_type
message_reply_to(enum message_type type)
{
	switch (type) {
	case MESSAGE_VOTE:
		return MESSAGE_VOTE_REPLY;
	case MESSAGE_APPEND:
		return MESSAGE_APPEND_REPLY;
	case MESSAGE_HEARTBEAT:
		return MESSAGE_HEARTBEAT_REPLY;
	case MESSAGE_SNAPSHOT:
		return MESSAGE_SNAPSHOT_REPLY;
	case MESSAGE_TIMEOUT_NOW:
		return MESSAGE_TIMEOUT_NOW_REPLY;
	case MESSAGE_VOTE_REPLY:
	case MESSAGE_APPEND_REPLY:
	case MESSAGE_HEARTBEAT_REPLY:
	case MESSAGE_SNAPSHOT_REPLY:
	case MESSAGE_TIMEOUT_NOW_REPLY:
		break;
	}
	assert(false); /* It is a reply. */
	return type;
}
