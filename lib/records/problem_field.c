/* problem_field.c - the fields of a status that say what is wrong. */

#include "records/problem_field.h"

const struct problem_field_info problem_fields[PROBLEM_FIELDS] = {
	[STATUS_ERROR] = {"error", "man raftkit-operations", false},
	[STATUS_DISK_WARNING] = {"disk_warning", "df -h", false},
	[STATUS_KEEP_WARNING] = {"keep_warning", "man raft-node", false},
	[STATUS_CLOCK_WARNING] = {"clock_warning", "timedatectl", false},
	[STATUS_KEYS_WARNING] = {"keys_warning", "man raft-http", false},
	[STATUS_CERTIFICATE_WARNING] = {"certificate_warning", "man raft-cert",
					false},
	[STATUS_HEAD_WARNING] = {"head_warning", "man raftkit-audit", true},
};
