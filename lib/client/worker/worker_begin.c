/* worker_begin.c - record what a new group works on, and where it begins. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/worker/worker.h"
#include "records/selection_text.h"

/* How many kept entries to ask for at a time. Few of them are no jobs. */
#define SEARCH_ENTRIES 64

/* ---- jobs that were forgotten before the group existed ---- */

/* Rules of --keep replace the old entries that stay by copies, which workers do
 * not get. Whoever appended a job has reason to believe that it still waits. */
struct search {
	const struct worker *worker;
	rk_index kept; /* The first entry that is not forgotten. */
	/* The oldest job that was replaced by a copy; 0: there is none. */
	rk_index oldest;
};

static bool
on_kept(void *user, const struct rk_entry *entry)
{
	struct search *s = user;
	char key[RK_KEY_BYTES + 1];

	if (!rk_entry_key(entry, key))
		key[0] = '\0';
	if (s->oldest == 0 && worker_is_job(s->worker, key))
		s->oldest = entry->index;
	return true;
}

static enum rk_code
search_copies(struct worker *w, struct search *s, struct rk_error *err)
{
	const struct rk_key_read keys = {.key = w->options.key};
	struct rk_read what = {.to = s->kept - 1};
	enum rk_code rc;
	rk_index next;

	do {
		rc = rk_client_fetch(w->client, &what, &keys, SEARCH_ENTRIES, 0,
				     on_kept, s, &next, err);
		what.from = (int64_t)next;
	} while (!rc && s->oldest == 0 && next != 0 && next < s->kept);
	/* The worker joins again. */
	return rc != RK_ABSENT
		       ? rc
		       : error_set(err, RK_REJECTED,
				   "entries were forgotten during the start");
}

/* ---- the first position ---- */

/* Write the position unless another worker or the leader has. The job `lost`,
 * unless it is 0, becomes a range in any case: workers of all versions stop
 * there, and the members report it. */
static enum rk_code
put_first(struct worker *w, rk_index kept, rk_index lost, bool *has_written,
	  struct rk_error *err)
{
	const struct position_range range = {lost, lost, 0};
	struct group_state *g = &w->group;
	struct position *p = &g->position;
	enum rk_code rc;

	do {
		if (g->index == 0)
			position_init(p, kept, g->selection);
		else if (lost == 0 || position_first(p) <= lost)
			return RK_OK;
		if (lost != 0 && lost < position_first(p))
			(void)position_add(p, range);
		rc = group_state_put(w->client, g, "", err);
	} while (rc == RK_ABSENT);
	*has_written = !rc;
	return rc;
}

static enum rk_code
begin(struct worker *w, bool is_first, struct rk_error *err)
{
	const struct rk_read now = {.level = RK_LINEARIZABLE};
	struct search s = {.worker = w};
	bool has_written = false;

	if (rk_client_first(w->client, &now, &s.kept, err) ||
	    (s.kept > 1 && search_copies(w, &s, err)) ||
	    put_first(w, s.kept, s.oldest, &has_written, err))
		return err->code;
	/* Of workers that begin together, not each. */
	if (s.oldest != 0 && (is_first || has_written))
		worker_notice(
			w, true,
			"the new group %s cannot get its jobs before entry "
			"%" PRIu64 ": --keep has left only copies\n"
			"  raft-dump -i :%" PRIu64
			" shows them; see Forgotten jobs in raft-each(1)",
			w->group.name, s.kept, s.kept - 1);
	else if (s.kept > 1 && is_first)
		worker_notice(
			w, false,
			"the new group %s begins with the first entry that is "
			"kept\n  forgotten entries are left out, even those "
			"that raft-dump --latest shows",
			w->group.name);
	return RK_OK;
}

/* ---- the keys that a group works on ---- */

static enum rk_code
refuse(const struct worker *w, const struct rk_key_value *there,
       const char *wanted, struct rk_error *err)
{
	const struct group_state *const g = &w->group;
	struct rk_data pattern;

	if (selection_text_parse((struct rk_data){there->data, there->len},
				 &pattern)) {
		error_set(err, RK_USAGE,
			  "the group %s works on %.*s, not on %s", g->name,
			  (int)there->len, (const char *)there->data, wanted);
		return group_state_advise_removal(
			g,
			"use another group, or --new-key. A new group also "
			"runs finished jobs; --new-key abandons both keys' "
			"waiting jobs. Or, ",
			err);
	}
	error_set(
		err, there->data == NULL ? RK_FAILED : RK_USAGE,
		"the choice of keys of the group %s %s (key %s, entry %" PRIu64
		")",
		g->name, there->data == NULL ? "was erased" : "is not valid",
		g->selection_key, there->index);
	return group_state_advise_removal(
		g, "to go on, give its usual -k and --new-key; or, ", err);
}

/* A busy worker could no longer record its range as done. Idle ones are refused
 * at their next claim. RK_ABSENT: the entry `old` was replaced meanwhile. */
static enum rk_code
check_idle(struct worker *w, rk_index old, struct rk_error *err)
{
	struct group_state *g = &w->group;
	struct rk_key_value there;

	if (group_state_get(w->client, g, err) || worker_list(w, 0, err) ||
	    key_calls_get(w->client, g->selection_key, &there, err))
		return err->code;
	if (there.index != old)
		return RK_ABSENT;
	if (!w->workers.is_busy)
		return RK_OK;
	error_set(err, RK_USAGE,
		  "the group %s cannot change its keys while it has busy "
		  "workers",
		  g->name);
	return error_hint(err, "pause the group, or stop them");
}

/* The limit of --warn-after counts only if it is newer than the selection. So
 * write it again, if it has counted for the entry `old` of that. */
static enum rk_code
keep_limit(const struct worker *w, rk_index old, struct rk_error *err)
{
	char key[KEY_CALLS_BYTES], only_if[24], limit[24];
	struct rk_key_value there;
	enum rk_code rc;

	snprintf(key, sizeof key, KEY_ATTEMPTS "%s" KEY_WARN_AFTER,
		 w->group.name);
	if (key_calls_get(w->client, key, &there, err))
		return err->code;
	if (there.index < old || there.data == NULL)
		return RK_OK;
	snprintf(only_if, sizeof only_if, "%" PRIu64, there.index);
	snprintf(limit, sizeof limit, "%.*s", (int)there.len,
		 (const char *)there.data);
	rc = key_calls_put(w->client, key, only_if,
			   (struct rk_data){limit, strlen(limit)}, NULL, err);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* Make one attempt. RK_ABSENT: another worker was faster. */
static enum rk_code
record_keys(struct worker *w, bool *is_first, struct rk_error *err)
{
	char wanted[KEY_CALLS_BYTES], only_if[24];
	struct group_state *g = &w->group;
	struct rk_key_value there;
	enum rk_code rc = RK_OK;

	selection_text_format(wanted, sizeof wanted, w->options.key);
	if (key_calls_get(w->client, g->selection_key, &there, err))
		return err->code;
	*is_first = there.index == 0;
	if (!*is_first && there.len == strlen(wanted) &&
	    memcmp(there.data, wanted, there.len) == 0) {
		g->selection = there.index;
		return RK_OK;
	}
	if (!*is_first)
		rc = w->options.new_key ? check_idle(w, there.index, err)
					: refuse(w, &there, wanted, err);
	snprintf(only_if, sizeof only_if, "%" PRIu64, there.index);
	if (!rc)
		rc = key_calls_put(w->client, g->selection_key, only_if,
				   (struct rk_data){wanted, strlen(wanted)},
				   &g->selection, err);
	if (rc || *is_first)
		return rc;
	worker_notice(w, false,
		      "the group %s now works on %s, from entry %" PRIu64 " on",
		      g->name, wanted, position_first(&g->position));
	return keep_limit(w, there.index, err);
}

enum rk_code
worker_select(struct worker *w, struct rk_error *err)
{
	struct group_state *g = &w->group;
	bool is_first = false;
	enum rk_code rc;

	do
		rc = record_keys(w, &is_first, err);
	while (rc == RK_ABSENT);
	if (rc)
		return rc;
	/* Otherwise two workers could take turns for ever. */
	w->options.new_key = false;
	w->is_beginning |= is_first;
	if (group_state_get(w->client, g, err))
		return err->code;
	w->is_beginning |= g->index == 0;
	if (is_first && g->index != 0 && g->index < g->selection)
		worker_notice(
			w, true,
			"the group %s is from an older version, which did not "
			"record its -k\n"
			"  if its -k was different, entries before %" PRIu64
			" are skipped: use a new group for them",
			w->group.name, position_first(&g->position));
	else if (w->is_beginning && begin(w, is_first, err))
		return err->code;
	w->is_beginning = false;
	return RK_OK;
}
