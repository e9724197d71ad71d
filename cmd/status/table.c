/* table.c - print the status of a cluster, as a table or as JSON. */

#include <inttypes.h>
#include <string.h>

#include "base/size.h"
#include "records/age.h"
#include "records/problem_field.h"
#include "shared/table.h"
#include "status/fields.h"
#include "status/table.h"

#define CELL_BYTES 64

static uint64_t
known(bool is_known, uint64_t number)
{
	return is_known ? number : TABLE_NONE;
}

/* The member's first warning; null if it has none. */
static const char *
warning_of(const struct rk_member_status *m, bool with_brief,
	   char text[CELL_BYTES])
{
	enum problem_field f;

	for (f = STATUS_FIRST_WARNING; f < PROBLEM_FIELDS; f++) {
		if ((with_brief || !problem_fields[f].may_be_brief) &&
		    rk_member_value(m, problem_fields[f].name, text,
				    CELL_BYTES))
			return text;
	}
	return nullptr;
}

/* The column ERROR of a member without an error; null: nothing. */
static const char *
remark_on(const struct rk_member_status *m, char text[CELL_BYTES])
{
	if (warning_of(m, true, text) != nullptr)
		return text;
	return m->indirect ? "not reachable from here" : nullptr;
}

static const char *
host_and_port(const struct rk_member_status *m)
{
	return m->address + 7 * (m->address[0] == 'h');
}

static const char *
role_of(const struct rk_member_status *m)
{
	if (m->reachable)
		return m->role;
	return m->witness ? "witness" : nullptr;
}

/* The member's lag, and the state of the leader's stream to it; for a snapshot
 * also how much was sent. */
static void
add_stream(struct table *t, const struct rk_member_status *m)
{
	const struct rk_stream_status *s = &m->stream;
	char text[CELL_BYTES];

	if (!m->reachable)
		snprintf(text, sizeof text, "down");
	else if (s->snapshot_bytes > 0)
		snprintf(text, sizeof text, "%s(%.0f%%)", s->state,
			 100 * (double)s->snapshot_offset /
				 (double)s->snapshot_bytes);
	else
		snprintf(text, sizeof text, "%s", s->state);
	table_number(t, nullptr, "LAG", 1, known(cmd_lag_is_known(m), s->lag));
	table_text(t, nullptr, "STREAM", -1, m->has_stream ? text : nullptr);
}

static void
add_size(struct table *t, const char *heading, const struct rk_member_status *m,
	 const char *name, bool is_terminal)
{
	uint64_t bytes = cmd_member_number(m, name, TABLE_NONE);
	char text[CELL_BYTES] = "-";

	if (bytes != TABLE_NONE)
		size_format(text, bytes, is_terminal ? " " : "");
	table_text(t, nullptr, heading, 1, text);
}

static void
add_verbose(struct table *t, const struct rk_member_status *m, bool is_terminal)
{
	uint64_t lasts_ms = cmd_member_number(m, "disk_lasts_ms", TABLE_NONE);
	uint64_t minutes = lasts_ms / 60000;
	char text[CELL_BYTES];

	snprintf(text, sizeof text, "%" PRIu64 "/%" PRIu64 "B",
		 m->stream.inflight_requests, m->stream.inflight_bytes);
	table_text(t, nullptr, "INFLIGHT", 1, m->has_stream ? text : nullptr);
	table_number(t, nullptr, "FAILED", 1,
		     known(m->has_stream, m->stream.errors));
	table_number(
		t, nullptr, "FIRST", 1,
		known(!m->witness, cmd_member_number(m, "kept", TABLE_NONE)));
	add_size(t, "USED", m, "disk_used_bytes", is_terminal);
	add_size(t, "FREE", m, "disk_free_bytes", is_terminal);
	if (minutes >= 2 * 24 * 60)
		snprintf(text, sizeof text, "%" PRIu64 "d",
			 minutes / (24 * 60));
	else
		age_format_hours(minutes, text);
	table_text(t, nullptr, "LASTS", 1,
		   lasts_ms != TABLE_NONE ? text : nullptr);
}

static void
add_member(struct table *t, const struct cmd *c,
	   const struct rk_member_status *m, bool is_terminal)
{
	const char *error = m->error[0] != '\0' ? m->error : nullptr;
	char text[CELL_BYTES] = "never";
	bool up = m->reachable, has_data = up && !m->witness;

	if (!up || error != nullptr)
		table_highlight(t);
	table_number(t, nullptr, "ID", -1, known(m->id != 0, m->id));
	table_text(t, nullptr, "ROLE", -1, role_of(m));
	table_text(t, nullptr, "ADDR", -1, host_and_port(m));
	table_number(t, nullptr, "TERM", 1, known(up, m->term));
	table_number(t, nullptr, "LAST", 1, known(up, m->last));
	table_number(t, nullptr, "COMMIT", 1, known(up, m->commit));
	table_number(t, nullptr, "APPLIED", 1, known(has_data, m->applied));
	add_stream(t, m);
	table_number(
		t, nullptr, "SNAPSHOT", 1,
		known(has_data && m->snapshot_index > 0, m->snapshot_index));
	if (m->stream.contact_ms_ago != UINT64_MAX)
		snprintf(text, sizeof text, "%" PRIu64 "ms",
			 m->stream.contact_ms_ago);
	table_text(t, nullptr, "CONTACT", 1, m->has_stream ? text : nullptr);
	if (c->verbose)
		add_verbose(t, m, is_terminal);
	table_text(t, nullptr, "ERROR", -1,
		   error != nullptr ? error : remark_on(m, text));
	table_end_row(t);
}

void
table_print_members(const struct cmd *c, const struct rk_cluster_status *s,
		    bool is_terminal)
{
	struct table t = {.has_colour = c->has_colour};
	size_t i;

	for (i = 0; i < s->count; i++)
		add_member(&t, c, &s->members[i], is_terminal);
	table_flush(&t);
}

static void
write_object(FILE *to, const struct cmd *c, const struct rk_member_status *m)
{
	char url[CMD_URL_BYTES];

	fprintf(to, "{\"id\":%" PRIu64 ",\"address\":", m->id);
	cmd_print_json_text(to, cmd_url(c, m->address, url));
	fprintf(to, ",\"voter\":%s", m->voter ? "true" : "false");
	if (m->witness)
		fputs(",\"witness\":true", to);
	fprintf(to, ",\"reachable\":%s", m->reachable ? "true" : "false");
	if (m->indirect)
		fputs(",\"indirect\":true", to);
	fputs(",\"error\":", to);
	if (m->error[0] != '\0')
		cmd_print_json_text(to, m->error);
	else
		fputs("null", to);
	fprintf(to, ",\"status\":%s}", m->json != nullptr ? m->json : "null");
}

void
table_print_objects(const struct cmd *c, const struct rk_cluster_status *s,
		    const char *fields)
{
	struct fields_row row;
	size_t i;

	for (i = 0; i < s->count; i++) {
		fields_begin_row(&row);
		write_object(row.to, c, &s->members[i]);
		fields_end_row(&row, fields);
	}
}

void
table_print_brief(const struct cmd *c, const struct rk_cluster_status *s)
{
	const struct rk_member_status *m;
	struct table t = {.has_colour = c->has_colour};
	char text[CELL_BYTES];
	const char *warning;

	for (m = s->members; m < s->members + s->count; m++) {
		warning = m->error[0] == '\0' ? remark_on(m, text) : nullptr;
		if (!m->reachable || m->error[0] != '\0')
			table_highlight(&t);
		table_number(&t, nullptr, "ID", -1, known(m->id != 0, m->id));
		table_text(&t, nullptr, "ROLE", -1, role_of(m));
		add_stream(&t, m);
		table_text(&t, nullptr, "ADDR", -1, host_and_port(m));
		table_text(&t, nullptr, "ERROR", 0,
			   warning != nullptr ? warning : m->error);
		table_end_row(&t);
	}
	table_flush(&t);
}

void
table_print_verdict(const struct rk_cluster_status *s)
{
	char text[2048];

	/* Warnings name groups and keys. */
	rk_cluster_status_text(s, text, sizeof text);
	cmd_print_escaped(stdout, text, strlen(text));
	putchar('\n');
}

void
table_print_tolerance(const struct rk_cluster_status *s)
{
	char text[256];

	rk_cluster_tolerance_text(s, text, sizeof text);
	puts(text);
}

int
table_for_plugin(const struct rk_cluster_status *s)
{
	char text[CELL_BYTES];
	size_t i;

	rk_cluster_signer_text(s, text, sizeof text);
	if (s->verdict == RK_HEALTHY && strcmp(text, PROBLEM_SIGNER_LOST) == 0)
		return RK_DEGRADED;
	for (i = 0; i < s->count && s->verdict == RK_HEALTHY; i++) {
		if (warning_of(&s->members[i], false, text) != nullptr)
			return RK_DEGRADED;
	}
	return (int)s->verdict;
}

rk_index
table_highest_commit(const struct rk_cluster_status *s, rk_index commit)
{
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (s->members[i].reachable && s->members[i].commit > commit)
			commit = s->members[i].commit;
	}
	return commit;
}
