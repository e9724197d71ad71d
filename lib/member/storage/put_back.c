/* put_back.c - members whose data directory was restored from an old copy. */

#include "member/storage/put_back.h"

#include "base/error.h"
#include "core/quorum.h"
#include "disk/store/twin.h"
#include "member/storage/torn.h"

/* The file has the last entry that this member had confirmed and now lacks:
 * {"index":5,"term":2}, and "debt":1 or 2 for another reason (enum debt). */
#define PUT_BACK "put-back"

enum rk_code
put_back_read(struct node *n, struct rk_error *err)
{
	uint64_t debt = DEBT_PUT_BACK;
	json_t *root;
	enum rk_code rc = twin_read(n->dir, PUT_BACK, &root, err);

	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	if (json_get_u64(root, "index", LIMIT_NUMBER, &n->owed.index, err) ||
	    json_get_u64(root, "term", LIMIT_NUMBER, &n->owed.term, err) ||
	    (json_object_get(root, "debt") != nullptr &&
	     json_get_u64(root, "debt", DEBT_TORN, &debt, err)))
		rc = error_wrap(err, "%s/" PUT_BACK, n->dir);
	n->debt = (enum debt)debt;
	json_decref(root);
	return rc;
}

static enum rk_code
save(const struct node *n, struct log_end owed, struct rk_error *err)
{
	struct bytes line = {};
	enum rk_code rc;

	if (owed.index == 0)
		return twin_remove(n->dir, PUT_BACK, err);
	bytes_printf(&line, "{\"index\":%" PRIu64 ",\"term\":%" PRIu64,
		     owed.index, owed.term);
	if (n->debt != DEBT_PUT_BACK)
		bytes_printf(&line, ",\"debt\":%d", (int)n->debt);
	bytes_append_text(&line, "}\n");
	rc = twin_write(n->dir, PUT_BACK, (struct slice){line.data, line.len},
			err);
	bytes_close(&line);
	return rc;
}

/* The core cannot drop a debt, so the member starts again without it. */
static void
expire_torn_debt(struct node *n)
{
	uint64_t since_ms = n->started_ms;
	struct id_set witnesses;
	struct rk_error err;

	if (n->debt != DEBT_TORN || node_has_live_leader(n) ||
	    n->ending.retired.code)
		return;
	/* A leader may have spared a witness for a long time, or may only be
	 * slow. */
	if ((n->settings.witness != 0 || core_leader(n->core) != 0) &&
	    core_contact_ms(n->core) > since_ms)
		since_ms = core_contact_ms(n->core);
	roles_witnesses(n, &witnesses);
	if (!torn_wait_is_over(n, since_ms, TORN_DOUBTFUL_TIMEOUTS,
			       witnesses.count != 0))
		return;
	torn_give_up(n, core_term(n->core));
	if (save(n, (struct log_end){0, 0}, &err))
		return;
	error_set(&err, RK_CORRUPT,
		  "no leader has sent what the torn write may have had");
	node_retire(n, &err);
}

void
put_back_follow(struct node *n)
{
	struct log_end owed = core_owed(n->core);
	struct rk_error err;

	if (owed.index == n->owed.index && owed.term == n->owed.term) {
		expire_torn_debt(n);
		return;
	}
	n->owed = owed;
	if (n->debt == DEBT_TORN)
		n->debt = DEBT_DAMAGED; /* The leader knows of more. */
	if (owed.index == 0)
		n->debt = DEBT_PUT_BACK;
	if (save(n, owed, &err))
		trace_line(n->trace, TRACE_WARNING, "%s", err.text);
	if (owed.index == 0)
		trace_line(n->trace, TRACE_INFO,
			   "all that this member had confirmed is here again");
	else if (n->debt == DEBT_PUT_BACK)
		trace_line(n->trace, TRACE_WARNING,
			   "%s was put back to an earlier state: entries up to "
			   "%" PRIu64 ", which this member had confirmed, are "
			   "missing; the leader sends them again",
			   n->dir, owed.index);
}

static const char *
reason(const struct node *n)
{
	static const char *const reasons[] = {
		[DEBT_PUT_BACK] = "put back to an earlier state",
		[DEBT_DAMAGED] = "the log was damaged",
		[DEBT_TORN] = "the last write was incomplete",
	};

	return reasons[n->debt];
}

enum rk_code
put_back_owe(struct node *n, struct log_end owed, enum debt debt,
	     struct rk_error *err)
{
	if (quorum_may_grant_vote(owed, n->owed))
		owed = n->owed;
	/* An earlier debt that never expires must not become one that does. */
	n->debt = n->owed.index != 0 && n->debt != DEBT_TORN ? DEBT_DAMAGED
							     : debt;
	if (save(n, owed, err))
		return err->code;
	n->owed = owed;
	trace_line(n->trace, TRACE_WARNING,
		   "%s: entries up to %" PRIu64 " may have been confirmed, and "
		   "are missing; the leader sends them again",
		   reason(n), owed.index);
	return RK_OK;
}

void
put_back_describe(const struct node *n, struct bytes *text)
{
	bytes_printf(text, "%s: no vote until entry %" PRIu64 " is here again",
		     reason(n), n->owed.index);
	if (n->debt == DEBT_TORN && !node_has_live_leader(n))
		torn_append_advice(n, text);
	else
		bytes_append_text(text, "; keep the others up");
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
