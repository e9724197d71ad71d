/* put_back.c - members whose data directory was put back to an earlier
 * state. */

#include <stdio.h>

#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "core/vote.h"
#include "node/put_back.h"

/* The file has the last entry that this member had confirmed and now lacks:
 * {"index":5,"term":2}, and "damaged":true if a damaged log is the reason. */
#define PUT_BACK       "put-back"
#define PUT_BACK_BYTES 128

static enum rk_code
decode(struct node *n, struct slice text, struct rk_error *err)
{
	struct log_end *owed = &n->owed;
	json_t *root;
	enum rk_code rc = json_read(text, PUT_BACK_BYTES, &root, err);

	if (rc)
		return rc;
	rc = json_get_u64(root, "index", LIMIT_NUMBER, &owed->index, err);
	if (!rc)
		rc = json_get_u64(root, "term", LIMIT_NUMBER, &owed->term, err);
	n->owes_by_damage = json_is_true(json_object_get(root, "damaged"));
	json_decref(root);
	return rc;
}

enum rk_code
put_back_read(struct node *n, struct rk_error *err)
{
	char *path = file_path(n->dir, PUT_BACK);
	struct bytes text = {.data = NULL};
	enum rk_code rc = file_read_whole(path, PUT_BACK_BYTES, &text, err);

	if (!rc && decode(n, (struct slice){text.data, text.len}, err))
		rc = error_wrap(err, "%s", path);
	bytes_close(&text);
	mem_free(path);
	return rc == RK_ABSENT ? RK_OK : rc;
}

static enum rk_code
write_down(const struct node *n, struct log_end owed, struct rk_error *err)
{
	struct bytes line = {.data = NULL};
	enum rk_code rc;
	char *path;

	if (owed.index) {
		bytes_printf(&line,
			     "{\"index\":%" PRIu64 ",\"term\":%" PRIu64 "%s}\n",
			     owed.index, owed.term,
			     n->owes_by_damage ? ",\"damaged\":true" : "");
		rc = file_replace(n->dir, PUT_BACK,
				  (struct slice){line.data, line.len}, err);
		bytes_close(&line);
		return rc;
	}
	path = file_path(n->dir, PUT_BACK);
	rc = file_unlink(path, err);
	mem_free(path);
	return rc;
}

static void
note(const struct node *n, struct log_end owed)
{
	struct rk_error err;

	if (write_down(n, owed, &err))
		trace_line(n->trace, TRACE_WARNING, "%s", err.text);
	if (owed.index && n->owes_by_damage)
		return;
	if (owed.index)
		trace_line(n->trace, TRACE_WARNING,
			   "%s was put back to an earlier state: entries up to "
			   "%" PRIu64 ", which this member had confirmed, are "
			   "missing; the leader sends them again",
			   n->dir, owed.index);
	else
		trace_line(n->trace, TRACE_INFO,
			   "all that this member had confirmed is here again");
}

void
put_back_follow(struct node *n)
{
	struct log_end owed = core_owed(n->core);

	if (owed.index == n->owed.index && owed.term == n->owed.term)
		return;
	n->owed = owed;
	n->owes_by_damage &= owed.index != 0;
	note(n, owed);
}

enum rk_code
put_back_owe(struct node *n, struct log_end owed, struct rk_error *err)
{
	if (vote_may_grant(owed, n->owed))
		return RK_OK;
	n->owes_by_damage = true;
	if (write_down(n, owed, err))
		return err->code;
	n->owed = owed;
	trace_line(n->trace, TRACE_WARNING,
		   "%s: entries up to %" PRIu64 " may have been confirmed, and "
		   "are missing; the leader sends them again",
		   put_back_reason(n), owed.index);
	return RK_OK;
}

const char *
put_back_reason(const struct node *n)
{
	return n->owes_by_damage ? "the log was damaged"
				 : "put back to an earlier state";
}

void
put_back_found(const struct node *n, rk_id member)
{
	trace_line(n->trace, TRACE_WARNING,
		   "member %" PRIu64 " lacks entries that it had confirmed: "
		   "its directory was put back to an earlier state; it gets "
		   "them again",
		   member);
}
