/* stats.c - count entries, in total and for each span of time. */

#include <inttypes.h>
#include <string.h>

#include "base/timestamp.h"
#include "dump/stats.h"
#include "shared/table.h"

/* Width of the bars, in characters; fits a terminal of 80 columns. */
#define BAR_WIDTH 24

/* The span that a time belongs to. If the time lies after the last span, all
 * spans are made twice as long, and each takes the counts of two old ones. */
static size_t
span_of(struct stats *s, uint64_t time_ms)
{
	uint64_t at;
	size_t i;

	if (s->span_ms == 0) {
		s->start_ms = time_ms;
		s->span_ms = 1;
	}
	if (time_ms < s->start_ms)
		return 0; /* The entry's leader had a clock that was behind. */
	while ((at = (time_ms - s->start_ms) / s->span_ms) >= STATS_SPANS) {
		for (i = 0; i < STATS_SPANS / 2; i++) {
			s->spans[i].entries = s->spans[2 * i].entries +
					      s->spans[2 * i + 1].entries;
			s->spans[i].bytes = s->spans[2 * i].bytes +
					    s->spans[2 * i + 1].bytes;
		}
		memset(s->spans + STATS_SPANS / 2, 0, sizeof s->spans / 2);
		s->span_ms *= 2;
	}
	return (size_t)at;
}

void
stats_add(struct stats *s, const struct rk_entry *entry)
{
	size_t at = span_of(s, entry->time_ms);

	s->spans[at].entries++;
	s->spans[at].bytes += entry->len;
	s->types[entry->type]++;
	s->entries++;
	s->bytes += entry->len;
	s->repeats += entry->repeat != 0;
	s->uncommitted += !entry->committed;
	if (s->first == 0)
		s->first = entry->index;
	s->last = entry->index;
	if (entry->time_ms > s->end_ms)
		s->end_ms = entry->time_ms;
}

/* Entries per second in the i-th span; the last span ends with the last entry.
 */
static double
span_rate(const struct stats *s, size_t i)
{
	uint64_t ms = s->end_ms + 1 - (s->start_ms + i * s->span_ms);

	return (double)s->spans[i].entries /
	       ((double)(ms < s->span_ms ? ms : s->span_ms) / 1000);
}

static size_t
span_count(const struct stats *s)
{
	return s->entries > 0
		       ? (size_t)((s->end_ms - s->start_ms) / s->span_ms) + 1
		       : 0;
}

static void
print_spans(const struct stats *s, bool is_json)
{
	char time[TIMESTAMP_BYTES];
	double highest = 0;
	size_t i;

	for (i = 0; i < span_count(s); i++)
		highest = span_rate(s, i) > highest ? span_rate(s, i) : highest;
	for (i = 0; i < span_count(s); i++) {
		timestamp_format(s->start_ms + i * s->span_ms, time);
		printf(is_json ? "%s{\"time\":\"%s\",\"entries\":%" PRIu64
				 ",\"bytes\":%" PRIu64
				 ",\"entries_per_second\":%.1f}"
			       : "%s%s %10" PRIu64 " %12" PRIu64 " %12.1f",
		       is_json && i > 0 ? "," : "", time, s->spans[i].entries,
		       s->spans[i].bytes, span_rate(s, i));
		if (!is_json) {
			cmd_print_bar(span_rate(s, i) / highest * BAR_WIDTH);
			putchar('\n');
		}
	}
}

static void
print_text(const struct stats *s)
{
	char start[TIMESTAMP_BYTES], end[TIMESTAMP_BYTES];

	printf("entries %" PRIu64 ": %" PRIu64 " data, %" PRIu64
	       " noop, %" PRIu64 " configuration",
	       s->entries, s->types[RK_ENTRY_DATA], s->types[RK_ENTRY_NOOP],
	       s->types[RK_ENTRY_CONFIGURATION]);
	if (s->types[RK_ENTRY_GONE] > 0)
		printf(", %" PRIu64 " gone", s->types[RK_ENTRY_GONE]);
	if (s->types[RK_ENTRY_DELETE] > 0)
		printf(", %" PRIu64 " delete", s->types[RK_ENTRY_DELETE]);
	if (s->repeats > 0)
		printf("; %" PRIu64 " repeats", s->repeats);
	if (s->uncommitted > 0)
		printf("; %" PRIu64 " not known to be committed",
		       s->uncommitted);
	printf("\nbytes %" PRIu64 "\n", s->bytes);
	if (s->entries == 0)
		return;
	timestamp_format(s->start_ms, start);
	timestamp_format(s->end_ms, end);
	printf("index %" PRIu64 " to %" PRIu64 "\n", s->first, s->last);
	printf("time %s to %s\n", start, end);
	printf("rate %.1f entries/s\n\n",
	       (double)s->entries * 1000 /
		       (double)(s->end_ms + 1 - s->start_ms));
	printf("%-24s %10s %12s %12s\n", "TIME", "ENTRIES", "BYTES",
	       "ENTRIES/S");
	print_spans(s, false);
}

static void
print_json(const struct stats *s)
{
	struct table t = {.is_json = true};
	enum rk_entry_type type;

	table_number(&t, "entries", nullptr, 0, s->entries);
	for (type = RK_ENTRY_DATA; type <= RK_ENTRY_DELETE; type++)
		table_number(&t, rk_entry_type_name(type), nullptr, 0,
			     s->types[type]);
	table_number(&t, "repeats", nullptr, 0, s->repeats);
	table_number(&t, "uncommitted", nullptr, 0, s->uncommitted);
	table_number(&t, "bytes", nullptr, 0, s->bytes);
	table_number(&t, "first", nullptr, 0, s->first);
	table_number(&t, "last", nullptr, 0, s->last);
	table_number(&t, "span_ms", nullptr, 0, s->span_ms);
	table_json(&t, "spans", "[");
	print_spans(s, true);
	putchar(']');
	table_end_row(&t);
}

void
stats_print(const struct cmd *c, const struct stats *s)
{
	if (c->json)
		print_json(s);
	else
		print_text(s);
}
