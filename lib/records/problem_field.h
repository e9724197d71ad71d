/* problem_field.h - the fields of a status that say what is wrong.
 *
 * A member fills them from report/health.h. The verdict, the page and
 * raft-status show them in this order. */

#ifndef RECORDS_PROBLEM_FIELD_H
#define RECORDS_PROBLEM_FIELD_H

#include "raftkit.h"

enum problem_field {
	STATUS_ERROR, /* The member cannot do its work. */
	STATUS_DISK_WARNING,
	STATUS_FILES_WARNING,
	STATUS_KEEP_WARNING,
	STATUS_CLOCK_WARNING,
	STATUS_KEYS_WARNING,
	STATUS_CERTIFICATE_WARNING,
	STATUS_SETTINGS_WARNING,
	STATUS_HEAD_WARNING,
	PROBLEM_FIELDS,
	STATUS_FIRST_WARNING = STATUS_ERROR + 1,
};

/* What rk_cluster_signer_text() says if that needs attention. */
#define PROBLEM_SIGNER_LOST                                                    \
	"no member can sign certificates: raft-setup authority load"

struct problem_field_info {
	const char *name;
	const char *command; /* For the page, unless it knows a better one. */
	bool may_be_brief;   /* So raft-status --check still exits 0. */
};

extern const struct problem_field_info problem_fields[PROBLEM_FIELDS];

/* Whether a majority follows the leader, but too few of them have disk space
 * for a commit. */
bool problem_is_lack_of_space(const struct rk_cluster_status *s);

#endif /* RECORDS_PROBLEM_FIELD_H */
