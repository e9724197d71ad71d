/* forget_age.c - find the entries that are older than some time. */

#include "member/retention/forget_age.h"

#include "base/error.h"

/* Bytes to read from the history in one step. */
#define PIECE_BYTES (64U << 10)

bool
forget_timeline_refutes(const struct timeline *t, uint64_t time_ms)
{
	return time_ms + CLOCKS_SLACK_MS < t->latest_ms;
}

void
forget_timeline_add(struct timeline *t, const struct line *line)
{
	t->last = line->index;
	if (t->latest_ms < line->time_ms)
		t->latest_ms = line->time_ms;
}

void
age_search_begin(struct age_search *s, const struct node *n, uint64_t limit_ms)
{
	uint64_t now_ms = clocks_now_ms(n);

	*s = (struct age_search){
		.limit_ms = limit_ms,
		.horizon_ms = (now_ms > limit_ms ? now_ms : limit_ms) +
			      CLOCKS_SLACK_MS};
}

/* Take in the next entry. False: it is young, which ends the search. */
static bool
pass(struct age_search *s, const struct line *line)
{
	bool is_of_client = line->type != RK_ENTRY_NOOP &&
			    line->type != RK_ENTRY_CONFIGURATION;
	bool is_backdated = forget_timeline_refutes(&s->old, line->time_ms);

	if (line->time_ms >= s->limit_ms && line->time_ms <= s->horizon_ms) {
		s->doubtful = 0;
		/* A member that has led for a moment must hold nothing up. */
		return !is_of_client;
	}
	if (line->was != 0)
		return true; /* A copy may have the time of its original. */
	if (line->time_ms < s->limit_ms && !is_backdated) {
		forget_timeline_add(&s->old, line);
		s->doubtful = 0;
		s->has_backdated = false;
	} else if (is_of_client) {
		s->has_backdated |= is_backdated;
		if (s->doubtful == 0)
			s->doubtful = line->index;
	}
	return true;
}

/* Returns whether the search continues after these lines. */
static bool
pass_all(struct age_search *s, const struct bytes *piece)
{
	struct line line;
	size_t at;

	for (at = 0; at < piece->len; at += line.len) {
		/* A damaged entry is kept. */
		if (!line_scan(piece->data + at, piece->len - at, true,
			       &line) ||
		    !pass(s, &line))
			return false;
		s->next = line.index + 1;
	}
	return true;
}

/* Skip the blocks of the history that cannot change the result. */
static void
skip_blocks(struct age_search *s, struct history *h)
{
	struct sums_times plausible = {0, s->horizon_ms};

	if (s->old.latest_ms > CLOCKS_SLACK_MS)
		plausible.first_ms = s->old.latest_ms - CLOCKS_SLACK_MS;
	/* The first of a series of doubtful entries must be seen. */
	if (s->doubtful != 0)
		s->next = history_find_times(h, s->next, plausible);
	s->next = history_find_latest(h, s->next, s->limit_ms);
}

enum rk_code
age_search_run(struct age_search *s, struct history *h, struct portion portion,
	       rk_index *first, struct rk_error *err)
{
	rk_index last = history_last(h), end;
	struct bytes piece = {};
	enum rk_code rc = RK_OK;
	bool is_over = false;

	if (s->next < history_first(h))
		s->next = history_first(h);
	do {
		skip_blocks(s, h);
		if (s->next > last)
			break;
		piece.len = 0;
		if (!is_over)
			rc = history_read(h, s->next, last + 1, PIECE_BYTES,
					  &piece, &end, err);
		else
			rc = error_set(err, RK_REJECTED,
				       "still looking for the first entry to "
				       "keep");
		is_over = budget_portion_is_over(portion);
	} while (!rc && pass_all(s, &piece));
	bytes_close(&piece);
	/* The entry that refutes the times of later ones stays with them. */
	*first = s->old.last + !s->has_backdated;
	if (*first < history_first(h))
		*first = history_first(h);
	if (*first > last)
		*first = last;
	return rc;
}
