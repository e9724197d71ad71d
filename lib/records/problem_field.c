/* problem_field.c - the fields of a status that say what is wrong. */

#include "records/problem_field.h"

#include <string.h>

const struct problem_field_info problem_fields[PROBLEM_FIELDS] = {
	[STATUS_ERROR] = {"error", "man raftkit-operations", false},
	[STATUS_DISK_WARNING] = {"disk_warning", "df -h", false},
	[STATUS_FILES_WARNING] = {"files_warning",
				  "man raftkit-troubleshooting", false},
	[STATUS_KEEP_WARNING] = {"keep_warning", "man raft-node", false},
	[STATUS_CLOCK_WARNING] = {"clock_warning", "timedatectl", false},
	[STATUS_KEYS_WARNING] = {"keys_warning", "man raft-http", false},
	[STATUS_CERTIFICATE_WARNING] = {"certificate_warning", "man raft-cert",
					false},
	[STATUS_SETTINGS_WARNING] = {"settings_warning", "man raft-node",
				     false},
	[STATUS_HEAD_WARNING] = {"head_warning", "man raftkit-audit", true},
};

bool
problem_is_lack_of_space(const struct rk_cluster_status *s)
{
	size_t voters = 0, followers = 0, full = 0;
	const struct rk_member_status *m;

	for (m = s->members; m < s->members + s->count; m++) {
		voters += m->voter;
		if (!m->voter || !m->reachable || s->leader == 0 ||
		    m->leader != s->leader)
			continue;
		followers++;
		full += strcmp(m->disk, "full") == 0;
	}
	return followers > voters / 2 && followers - full <= voters / 2;
}
