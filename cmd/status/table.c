/* table.c - print the status of a cluster, as a table or as JSON. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "status/table.h"

#define COLUMNS 18

/* Columns that are shown only with -v. */
#define FIRST_EXTRA 11
#define LAST_EXTRA  16

static void
put_number(char cell[64], bool is_known, uint64_t n)
{
	snprintf(cell, 64, "%s", "-");
	if (is_known)
		snprintf(cell, 64, "%" PRIu64, n);
}

void
cmd_format_stream(char cell[64], const struct rk_member_status *m)
{
	const struct rk_stream_status *s = &m->stream;

	if (!m->has_stream)
		snprintf(cell, 64, "-");
	else if (s->snapshot_bytes > 0)
		snprintf(cell, 64, "%s(%.0f%%)", s->state,
			 100 * (double)s->snapshot_offset /
				 (double)s->snapshot_bytes);
	else
		snprintf(cell, 64, "%s", s->state);
}

static void
put_time(char cell[64], uint64_t ms)
{
	uint64_t minutes = ms / 60000;

	if (minutes >= 2 * 24 * 60)
		snprintf(cell, 64, "%" PRIu64 "d", minutes / (24 * 60));
	else
		snprintf(cell, 64, "%" PRIu64 "h%02" PRIu64 "m", minutes / 60,
			 minutes % 60);
}

static bool
has_warning(const struct rk_member_status *m, char text[64])
{
	return rk_member_value(m, "disk_warning", text, 64) ||
	       rk_member_value(m, "certificate_warning", text, 64);
}

/* How full its disk is, and at the end what is wrong or will be soon. */
static void
put_disk(char row[COLUMNS][64], const struct rk_member_status *m)
{
	char value[64];

	snprintf(row[14], 64, "-");
	snprintf(row[15], 64, "-");
	snprintf(row[16], 64, "-");
	if (rk_member_value(m, "disk_used_bytes", value, sizeof value))
		cmd_format_size(row[14], strtoull(value, NULL, 10), "");
	if (rk_member_value(m, "disk_free_bytes", value, sizeof value))
		cmd_format_size(row[15], strtoull(value, NULL, 10), "");
	if (rk_member_value(m, "disk_lasts_ms", value, sizeof value))
		put_time(row[16], strtoull(value, NULL, 10));
	if (m->error[0] != '\0')
		snprintf(row[17], 64, "%.63s", m->error);
	else if (!has_warning(m, row[17]))
		snprintf(row[17], 64, "-");
}

static void
fill_row(char row[COLUMNS][64], const struct rk_member_status *m)
{
	const struct rk_stream_status *s = &m->stream;
	bool up = m->reachable;

	put_number(row[0], m->id != 0, m->id);
	snprintf(row[1], 64, "%s", up ? m->role : "-");
	snprintf(row[2], 64, "%.63s", m->address + 7 * (m->address[0] == 'h'));
	put_number(row[3], up, m->term);
	put_number(row[4], up, m->last);
	put_number(row[5], up, m->commit);
	put_number(row[6], up, m->applied);
	put_number(row[7], m->has_stream, s->lag);
	cmd_format_stream(row[8], m);
	put_number(row[9], up && m->snapshot_index > 0, m->snapshot_index);
	if (!m->has_stream)
		snprintf(row[10], 64, "-");
	else if (s->contact_ms_ago == UINT64_MAX)
		snprintf(row[10], 64, "never");
	else
		snprintf(row[10], 64, "%" PRIu64 "ms", s->contact_ms_ago);
	snprintf(row[11], 64, "-");
	if (m->has_stream)
		snprintf(row[11], 64, "%" PRIu64 "/%" PRIu64 "B",
			 s->inflight_requests, s->inflight_bytes);
	put_number(row[12], m->has_stream, s->errors);
	if (!rk_member_value(m, "kept", row[13], 64))
		snprintf(row[13], 64, "-");
	put_disk(row, m);
}

void
cmd_print_table(const struct rk_cluster_status *s, bool is_full)
{
	static const char *const head[COLUMNS] = {
		"ID",      "ROLE",  "ADDR",   "TERM",     "LAST",    "COMMIT",
		"APPLIED", "LAG",   "STREAM", "SNAPSHOT", "CONTACT", "INFLIGHT",
		"FAILED",  "FIRST", "USED",   "FREE",     "LASTS",   "ERROR"};
	char(*rows)[COLUMNS][64] = calloc(s->count + 1, sizeof *rows);
	size_t width[COLUMNS] = {0};
	size_t row;
	size_t i;

	if (rows == NULL)
		abort();
	for (row = 0; row <= s->count; row++) {
		if (row > 0)
			fill_row(rows[row], &s->members[row - 1]);
		for (i = 0; i < COLUMNS; i++) {
			if (row == 0)
				snprintf(rows[0][i], 64, "%s", head[i]);
			if (strlen(rows[row][i]) > width[i])
				width[i] = strlen(rows[row][i]);
		}
	}
	for (row = 0; row <= s->count; row++) {
		for (i = 0; i < COLUMNS - 1; i++) {
			if (is_full || i < FIRST_EXTRA || i > LAST_EXTRA)
				printf("%-*s ", (int)width[i], rows[row][i]);
		}
		printf("%s\n", rows[row][COLUMNS - 1]);
	}
	free(rows);
}

void
cmd_print_members(const struct cmd *c, const struct rk_cluster_status *s)
{
	const struct rk_member_status *m;
	char url[CMD_URL_BYTES];

	for (m = s->members; m < s->members + s->count; m++) {
		printf("{\"id\":%" PRIu64 ",\"address\":", m->id);
		cmd_print_json_text(stdout, cmd_url(c, m->address, url));
		printf(",\"voter\":%s,\"reachable\":%s,\"error\":",
		       m->voter ? "true" : "false",
		       m->reachable ? "true" : "false");
		if (m->error[0] != '\0')
			cmd_print_json_text(stdout, m->error);
		else
			printf("null");
		printf(",\"status\":%s}\n", m->json != NULL ? m->json : "null");
	}
}

int
cmd_plugin_status(const struct rk_cluster_status *s)
{
	char text[64];
	size_t i;

	for (i = 0; i < s->count && s->verdict == RK_HEALTHY; i++) {
		if (has_warning(&s->members[i], text))
			return RK_DEGRADED;
	}
	return (int)s->verdict;
}

void
cmd_print_verdict(const struct rk_cluster_status *s)
{
	char text[2048];

	rk_cluster_status_text(s, text, sizeof text);
	puts(text);
}
