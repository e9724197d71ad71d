/* queue_record.c - the record of a job that has had a setback. */

#include "member/queue/queue_record.h"

#include <limits.h>

#include "base/limits.h"
#include "base/mem.h"
#include "member/queue/words.h"

#define WORDS 16

static const char *const end_names[] = {
	[END_DONE] = "done",           [END_RETURNED] = "returned",
	[END_STATUS] = "status",       [END_SIGNAL] = "signal",
	[END_STOPPED] = "stopped",     [END_LOST] = "lost",
	[END_UNSTARTED] = "unstarted", [END_NO_RETRY] = "no_retry",
	[END_RUNNING] = "running",
};

/* A record's first line after its end and number. */
struct first_line {
	struct queue_record record;
	bool is_in[RECORD_CANCELLED + 1]; /* By state. */
	struct word words[WORDS];
};

static void
describe(struct first_line *l)
{
	struct queue_record *const r = &l->record;
	const struct word words[WORDS] = {
		WORD("failed", WORD_REQUIRED, r->counts.failed),
		WORD("lost", WORD_REQUIRED, r->counts.lost),
		WORD("stopped", WORD_REQUIRED, r->counts.stopped),
		WORD("retry", WORD_REQUIRED, r->old.retry),
		WORD("time", WORD_REQUIRED, r->time_ms),
		WORD("wait", WORD_NUMBER, r->wait_ms),
		WORD("team", WORD_HEX, r->counts.team),
		WORD("since", WORD_NUMBER, r->first_ms),
		WORD("again", WORD_FLAG, l->is_in[RECORD_AGAIN]),
		WORD("waits", WORD_FLAG, l->is_in[RECORD_WAITING]),
		WORD("aside", WORD_FLAG, l->is_in[RECORD_FAILED]),
		WORD("cancelled", WORD_FLAG, l->is_in[RECORD_CANCELLED]),
		WORD("ran", WORD_NUMBER, r->old.ran_ms),
		WORD("held", WORD_FLAG, r->old.is_held),
		WORD("setback", WORD_FLAG, r->old.has_setback),
		WORD("spared", WORD_FLAG, r->old.is_spared),
	};

	memcpy(l->words, words, sizeof words);
}

static bool
find_end(struct slice name, enum run_end *end)
{
	for (size_t i = 0; i < LEN(end_names); i++) {
		if (strlen(end_names[i]) == name.len &&
		    memcmp(end_names[i], name.data, name.len) == 0) {
			*end = (enum run_end)i;
			return true;
		}
	}
	return false;
}

static bool
parse_int(struct slice text, int *number)
{
	const size_t sign = text.len > 0 && text.data[0] == '-';
	uint64_t n;

	if (text.len == 0 ||
	    !bytes_parse_u64((const char *)text.data + sign, text.len - sign,
			     (uint64_t)INT_MAX + sign, &n))
		return false;
	*number = (int)(sign != 0 ? -(int64_t)n : (int64_t)n);
	return true;
}

/* The index in a condition `KEY=INDEX`; or 0. */
static rk_index
lease_of(struct slice condition)
{
	struct slice last = {nullptr, 0};
	rk_index index;

	while (condition.len > 0)
		last = words_cut(&condition, '=');
	return bytes_parse_u64((const char *)last.data, last.len, LIMIT_NUMBER,
			       &index)
		       ? index
		       : 0;
}

void
queue_record_parse(struct queue_record *r, struct slice text)
{
	struct first_line l = {.record = {.state = RECORD_OLD}};
	struct slice line = words_cut(&text, '\n');
	const struct slice end = words_cut(&line, ' ');
	const struct slice number = words_cut(&line, ' ');

	describe(&l);
	if (!parse_int(number, &l.record.number) ||
	    !words_read(line, l.words, WORDS)) {
		*r = (struct queue_record){.state = RECORD_UNREADABLE,
					   .end = END_RETURNED};
		return;
	}
	*r = l.record;
	for (size_t i = RECORD_AGAIN; i < LEN(l.is_in); i++) {
		if (l.is_in[i])
			r->state = (enum record_state)i;
	}
	r->old.lease = lease_of(words_cut(&text, '\n'));
	r->host = words_cut(&text, '\n');
	r->key = words_cut(&text, '\n');
	r->message = words_cut(&text, '\n');
	/* An old record says `none` for both. */
	if (!find_end(end, &r->end))
		r->end = r->message.len > 0 && r->old.has_setback
				 ? END_UNSTARTED
				 : END_RETURNED;
}

static void
append_line(struct bytes *out, struct slice text)
{
	bytes_append_char(out, '\n');
	bytes_append(out, text.data, text.len);
}

void
queue_record_format(const struct queue_record *r, struct bytes *out)
{
	struct first_line l = {.record = *r};

	l.is_in[r->state] = true;
	describe(&l);
	bytes_printf(out, "%s %d",
		     end_names[r->end == END_NO_RETRY ? END_STATUS : r->end],
		     r->number);
	words_write(out, l.words, WORDS);
	bytes_append_char(out, '\n');
	append_line(out, r->host);
	append_line(out, r->key);
	append_line(out, r->message);
}

const char *
queue_record_end_name(enum run_end end)
{
	return end_names[end];
}

bool
queue_record_read_end(const char *name, enum run_end *end)
{
	return find_end(slice_of(name), end) && *end != END_RUNNING;
}
