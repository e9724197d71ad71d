/* health.c - everything that can be wrong with a member, in one table. */

#include "report/health.h"

#include <stdio.h>

#include "base/mem.h"
#include "certs/access_lists.h"
#include "certs/cert_warnings.h"
#include "feed/feed.h"
#include "leader/key_room.h"
#include "members/bootstrap.h"
#include "members/diverged.h"
#include "members/standing.h"
#include "node/overwritten.h"
#include "node/put_back.h"
#include "node/scrub.h"
#include "services/keep_warning.h"
#include "services/signing.h"

const char *
health_trust_error(const struct node *n)
{
	if (access_lists_error(n) != NULL)
		return access_lists_error(n);
	if (certificates_reloads(n)->error[0] != '\0')
		return certificates_reloads(n)->error;
	return n->trust != NULL ? trust_own_fault(n->trust) : NULL;
}

static const char *
find_ending(struct node *n, char *text)
{
	(void)text;
	if (n->ending.fatal.code)
		return n->ending.fatal.text;
	return n->ending.retired.code ? n->ending.retired.text : NULL;
}

static const char *
find_diverged(struct node *n, char *text)
{
	return members_standing(n) == STANDING_MEMBER
		       ? diverged_trouble(n, text)
		       : NULL;
}

static const char *
find_other_log(struct node *n, char *text)
{
	(void)text;
	return members_standing(n) != STANDING_REPLACED
		       ? members_foreign_leader_trouble(n)
		       : NULL;
}

static const char *
find_last_copy(struct node *n, char *text)
{
	(void)text;
	return members_standing(n) == STANDING_MEMBER
		       ? members_survivor_trouble(n)
		       : NULL;
}

static const char *
find_joining(struct node *n, char *text)
{
	return members_standing(n) == STANDING_JOINING
		       ? members_trouble(n, text)
		       : NULL;
}

static const char *
find_removed(struct node *n, char *text)
{
	return members_standing(n) == STANDING_REMOVED
		       ? members_trouble(n, text)
		       : NULL;
}

static const char *
find_replaced(struct node *n, char *text)
{
	return members_standing(n) == STANDING_REPLACED
		       ? members_trouble(n, text)
		       : NULL;
}

static const char *
find_certificate_refused(struct node *n, char *text)
{
	(void)text;
	return health_trust_error(n);
}

static const char *
find_disk_full(struct node *n, char *text)
{
	(void)text;
	return space_is_out(n) ? "disk full: free space for the data directory"
			       : NULL;
}

static const char *
find_machine(struct node *n, char *text)
{
	(void)text;
	return feed_error(n);
}

static const char *
find_history_damaged(struct node *n, char *text)
{
	(void)text;
	return scrub_trouble(n);
}

static const char *
find_head_differs(struct node *n, char *text)
{
	(void)text;
	return signing_state(n).difference;
}

static const char *
find_term_limit(struct node *n, char *text)
{
	(void)text;
	return campaign_trouble(n);
}

static const char *
find_bootstrap(struct node *n, char *text)
{
	(void)text;
	return bootstrap_trouble(n);
}

static const char *
find_entries_owed(struct node *n, char *text)
{
	struct bytes debt = {0};

	if (n->owed.index == 0)
		return NULL;
	put_back_describe(n, &debt);
	snprintf(text, HEALTH_TEXT_BYTES, "%.*s", (int)debt.len,
		 (const char *)debt.data);
	bytes_close(&debt);
	return text;
}

static const char *
find_entries_overwritten(struct node *n, char *text)
{
	return overwritten_trouble(n, text, HEALTH_TEXT_BYTES);
}

static const char *
find_disk_filling(struct node *n, char *text)
{
	return fullness_warns(n, text) ? text : NULL;
}

static const char *
find_key_limits(struct node *n, char *text)
{
	return key_room_warns(n, text) ? text : NULL;
}

static const char *
find_keep_waits(struct node *n, char *text)
{
	return keep_warning(n, text) ? text : NULL;
}

static const char *
find_clock(struct node *n, char *text)
{
	return clocks_warning(n, text) ? text : NULL;
}

static const char *
find_certificate_files(struct node *n, char *text)
{
	(void)text;
	return n->trust != NULL ? certificates_fault(n) : NULL;
}

static const char *
find_certificate(struct node *n, char *text)
{
	return n->trust != NULL && certificates_warning(n, text) ? text : NULL;
}

static const char *
find_head_waits(struct node *n, char *text)
{
	(void)text;
	return signing_state(n).warning;
}

const struct health_check health_checks[] = {
	{"ending", STATUS_ERROR, find_ending},
	{"diverged", STATUS_ERROR, find_diverged},
	{"other-log", STATUS_ERROR, find_other_log},
	{"last-copy", STATUS_ERROR, find_last_copy},
	{"joining", STATUS_ERROR, find_joining},
	{"removed", STATUS_ERROR, find_removed},
	{"replaced", STATUS_ERROR, find_replaced},
	{"certificate-refused", STATUS_ERROR, find_certificate_refused},
	{"disk-full", STATUS_ERROR, find_disk_full},
	{"machine", STATUS_ERROR, find_machine},
	{"history-damaged", STATUS_ERROR, find_history_damaged},
	{"head-differs", STATUS_ERROR, find_head_differs},
	{"term-limit", STATUS_ERROR, find_term_limit},
	{"bootstrap", STATUS_ERROR, find_bootstrap},
	{"entries-owed", STATUS_ERROR, find_entries_owed},
	{"entries-overwritten", STATUS_ERROR, find_entries_overwritten},
	{"disk-filling", STATUS_DISK_WARNING, find_disk_filling},
	{"key-limits", STATUS_KEYS_WARNING, find_key_limits},
	{"keep-waits", STATUS_KEEP_WARNING, find_keep_waits},
	{"clock", STATUS_CLOCK_WARNING, find_clock},
	{"certificate-files", STATUS_CERTIFICATE_WARNING,
	 find_certificate_files},
	{"certificate", STATUS_CERTIFICATE_WARNING, find_certificate},
	{"head-waits", STATUS_HEAD_WARNING, find_head_waits},
};
const size_t health_check_count = LEN(health_checks);
