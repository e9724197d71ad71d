/* view.c - the page at GET /: the state of a cluster, for people. */

#include "page/view.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "base/line.h"
#include "base/mem.h"
#include "page/markup.h"
#include "page/plot.h"
#include "tls/secret.h"
#include "wire/codec_status.h"

/* ---- page.html as it stands, in the library ---- */

/* The assembler looks from the directory in which make runs. */
__asm__(".pushsection .rodata\n"
	".globl view_head\n"
	".hidden view_head\n"
	".type view_head, @object\n"
	"view_head:\n"
	".incbin \"lib/page/page.html\"\n"
	".byte 0\n"
	".size view_head, . - view_head\n"
	".popsection\n");

/* ---- a row for each member ---- */

#define DASH "\xe2\x80\x93"

/* A member that was heard within this time is there now. */
#define NOW_MS 2000

static void
write_name(struct bytes *out, const struct rk_member_status *m)
{
	bytes_append_text(out, "<th scope=row>");
	if (m->id != 0)
		bytes_printf(out, "<b>%" PRIu64 "</b> ", m->id);
	/* The scheme is that by which this page came. */
	bytes_append_text(out, "<a href=\"//");
	markup_string(out, status_short_url(m->address));
	bytes_append_text(out, "/\">");
	markup_string(out, status_short_url(m->address));
	bytes_append_text(out, "</a>");
	bytes_append_text(out, "</th>");
}

static void
write_stream(struct bytes *out, const struct rk_member_status *m)
{
	const struct rk_stream_status *s = &m->stream;

	if (!m->has_stream) {
		bytes_append_text(out, "<td class=n>" DASH "<td>" DASH
				       "<td class=wide>" DASH);
		return;
	}
	bytes_append_text(out, "<td class=n>");
	markup_number(out, s->lag);
	bytes_append_text(out, "<td>");
	markup_string(out, s->state);
	if (s->snapshot_bytes > 0)
		bytes_printf(out, " %.0f&nbsp;%%",
			     100 * (double)s->snapshot_offset /
				     (double)s->snapshot_bytes);
	bytes_append_text(out, "<td class=wide>");
	if (s->contact_ms_ago == UINT64_MAX)
		bytes_append_text(out, "never");
	else if (s->contact_ms_ago < NOW_MS)
		bytes_append_text(out, "now");
	else
		bytes_printf(out, "%" PRIu64 " s ago",
			     s->contact_ms_ago / 1000);
}

static void
write_space(struct bytes *out, const struct rk_member_status *m)
{
	static const char *const unit[] = {"KiB", "MiB", "GiB", "TiB", "PiB"};
	char text[24];
	double size;
	size_t i;

	bytes_append_text(out, "<td class=\"n wide\">");
	if (!rk_member_value(m, "disk_free_bytes", text, sizeof text)) {
		bytes_append_text(out, DASH);
		return;
	}
	size = (double)strtoull(text, NULL, 10) / 1024;
	for (i = 0; i + 1 < LEN(unit) && size >= 1000; i++)
		size /= 1024;
	bytes_printf(out,
		     size < 10 && size > 0 ? "%.1f&nbsp;%s" : "%.0f&nbsp;%s",
		     size, unit[i]);
}

/* What is wrong, or will be soon, in a row below the member's. */
static void
write_trouble(struct bytes *out, const struct rk_member_status *m)
{
	static const char *const names[] = {"error", "disk_warning",
					    "certificate_warning"};
	char text[VIEW_TROUBLE_BYTES];
	size_t i;

	if (!m->reachable) {
		bytes_append_text(out, "<tr class=why><td colspan=7>");
		markup_string(out,
			      m->error[0] != '\0' ? m->error : "not reachable");
		bytes_append_char(out, '\n');
		return;
	}
	for (i = 0; i < LEN(names); i++) {
		if (!rk_member_value(m, names[i], text, sizeof text))
			continue;
		bytes_append_text(out, "<tr class=why><td colspan=7>");
		markup_string(out, text);
		bytes_append_char(out, '\n');
	}
}

static void
view_write_members(struct bytes *out, const struct view *v)
{
	const struct rk_cluster_status *s = v->status;
	const struct rk_member_status *m;

	bytes_append_text(
		out,
		"<table class=members><thead><tr><th scope=col>Member"
		"<th scope=col>Role<th scope=col class=n>Lag"
		"<th scope=col>Stream<th scope=col class=wide>Heard"
		"<th scope=col class=\"n wide\">Committed"
		"<th scope=col class=\"n wide\">Disk free</thead>\n<tbody>\n");
	for (m = s->members; m < s->members + s->count; m++) {
		bytes_printf(out, "<tr%s>",
			     m->reachable ? "" : " class=silent");
		write_name(out, m);
		bytes_append_text(out, "<td>");
		if (!m->reachable)
			bytes_append_text(out, "no answer");
		else
			markup_string(out, m->joining ? "joining" : m->role);
		write_stream(out, m);
		bytes_append_text(out, "<td class=\"n wide\">");
		if (m->reachable)
			markup_number(out, m->commit);
		else
			bytes_append_text(out, DASH);
		write_space(out, m);
		bytes_append_char(out, '\n');
		write_trouble(out, m);
	}
	bytes_append_text(out, "</tbody></table>\n");
}

/* ---- what to do now, as commands to copy ---- */

static void __attribute__((format(printf, 2, 3)))
say(struct bytes *out, const char *format, ...)
{
	va_list args;

	bytes_append_text(out, "<dt>");
	va_start(args, format);
	bytes_vprintf(out, format, args);
	va_end(args);
	bytes_append_text(out, "</dt>");
}

static void __attribute__((format(printf, 2, 3)))
command(struct bytes *out, const char *format, ...)
{
	va_list args;

	bytes_append_text(out, "<dd><code>");
	va_start(args, format);
	bytes_vprintf(out, format, args);
	va_end(args);
	bytes_append_text(out, "</code></dd>\n");
}

/* The other programs ask these members. */
static void
say_endpoints(struct bytes *out, const struct view *v)
{
	const struct rk_cluster_status *s = v->status;
	struct bytes list = {.data = NULL};
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (s->members[i].id == 0)
			continue;
		if (list.len > 0)
			bytes_append_char(&list, ',');
		bytes_append_text(&list,
				  status_short_url(s->members[i].address));
	}
	bytes_append_char(&list, '\0');
	say(out, "In a shell, for all commands here%s",
	    v->is_encrypted ? " (also <code>RAFT_TLS</code>, see raft-cert(1))"
			    : "");
	bytes_append_text(out, "<dd><code>export RAFT_ENDPOINTS=");
	markup_shell(out, (const char *)list.data);
	bytes_append_text(out, "</code></dd>\n");
	bytes_close(&list);
}

static void
say_down(struct bytes *out, const struct view *v)
{
	const struct rk_cluster_status *s = v->status;
	const struct rk_member_status *m;
	size_t down = 0;

	for (m = s->members; m < s->members + s->count; m++)
		down += m->id != 0 && !m->reachable;
	if (down == 0)
		return;
	say(out, "Start what is down, on its host, as it was started before; "
		 "then wait for it");
	command(out, "raft-status --wait=healthy -t 60s");
	if (s->verdict == RK_NO_QUORUM)
		return;
	for (m = s->members; m < s->members + s->count; m++) {
		if (m->id == 0 || m->reachable)
			continue;
		say(out,
		    "If member %" PRIu64 " is lost for good: what would it "
		    "change to remove it?",
		    m->id);
		command(out, "raft-member remove --dry-run %" PRIu64, m->id);
	}
}

static void
say_full(struct bytes *out, const struct view *v)
{
	const struct rk_cluster_status *s = v->status;
	const struct rk_member_status *m;
	char warning[64];

	for (m = s->members; m < s->members + s->count; m++) {
		if (!m->reachable ||
		    (strcmp(m->disk, "full") != 0 &&
		     !rk_member_value(m, "disk_warning", warning,
				      sizeof warning)))
			continue;
		say(out, "Make room on the disks; no restart is needed. What "
			 "would go if the cluster kept only 30 days?");
		command(out, "raft-forget --dry-run --keep=30d");
		return;
	}
}

/* A member that lost its disk comes back as a new member. */
static void
say_replaced(struct bytes *out, const struct view *v)
{
	const struct rk_cluster_status *s = v->status;
	const struct rk_member_status *m;

	for (m = s->members; m < s->members + s->count; m++) {
		if (strcmp(m->role, "replaced") != 0 || m->last > 0)
			continue;
		say(out,
		    "To take member %" PRIu64 " in with its new data directory",
		    m->id);
		bytes_printf(out,
			     "<dd><code>raft-member remove %" PRIu64
			     " &amp;&amp; raft-member add %" PRIu64 " ",
			     m->id, m->id);
		markup_shell(out, status_short_url(m->address));
		bytes_append_text(out, "</code></dd>\n");
	}
}

static void
say_diverged(struct bytes *out, const struct view *v)
{
	const struct rk_cluster_status *s = v->status;
	const struct rk_member_status *m;
	char last[24];

	for (m = s->members; m < s->members + s->count; m++) {
		if (!rk_member_value(m, "diverged", last, sizeof last))
			continue;
		say(out,
		    "Member %" PRIu64 " has committed entries that the leader "
		    "lacks. Keep its directory, and decide which log goes on",
		    m->id);
		command(out, "man raftkit-operations");
	}
}

/* This member was removed: it may be a surprise. */
static void
say_removed(struct bytes *out, const struct view *v)
{
	if (strcmp(v->self->role, "removed") != 0)
		return;
	say(out, "To take member %" PRIu64 " back into the cluster",
	    v->self->id);
	bytes_printf(out, "<dd><code>raft-member add %" PRIu64 " ",
		     v->self->id);
	markup_shell(out, status_short_url(v->self->address));
	bytes_append_text(out, "</code></dd>\n");
}

static void
say_learners(struct bytes *out, const struct view *v)
{
	const struct rk_cluster_status *s = v->status;
	const struct rk_member_status *m;

	for (m = s->members; m < s->members + s->count; m++) {
		if (m->id == 0 || m->voter || m->joining || !m->reachable)
			continue;
		say(out, "To give learner %" PRIu64 " a vote", m->id);
		command(out, "raft-member promote %" PRIu64, m->id);
	}
}

static void
view_write_advice(struct bytes *out, const struct view *v)
{
	const struct rk_cluster_status *s = v->status;

	bytes_append_text(out, "<dl class=commands>\n");
	say_endpoints(out, v);
	say_removed(out, v);
	say_diverged(out, v);
	say_down(out, v);
	say_full(out, v);
	if (s->verdict == RK_NO_QUORUM) {
		say(out, "If a majority is lost for good, a new cluster can "
			 "begin with what is left");
		command(out, "man raftkit-operations");
	} else {
		say_replaced(out, v);
		say_learners(out, v);
	}
	if (s->verdict == RK_HEALTHY) {
		say(out, "Append an entry");
		command(out, "raft-append &#39;my entry&#39;");
		say(out, "Watch this in a terminal");
		command(out, "raft-status -w");
		say(out, "See entries as they come");
		command(out, "raft-dump -f");
	}
	if (s->verdict == RK_HEALTHY && s->count > 1) {
		say(out, "Before work on the leader&#39;s host, let another "
			 "member lead");
		command(out, "raft-member transfer");
	}
	bytes_append_text(out, "</dl>\n");
}

/* ---- the last minutes: lines of values, and events ---- */

/* The most events to show, and marks to draw. */
#define EVENTS 12
#define MARKS  50

/* There is a sample every two seconds; after a longer time, some are
 * missing. */
#define GAP_MS 5000

/* A number of an object; `otherwise` if there is none, as in a reply of another
 * version. */
static uint64_t
number_of(const json_t *object, const char *name, uint64_t otherwise)
{
	struct rk_error ignored;
	uint64_t n;

	return json_get_u64(object, name, LIMIT_NUMBER, &n, &ignored) == RK_OK
		       ? n
		       : otherwise;
}

/* Times at which there was a new leader. */
static size_t
find_marks(const json_t *recent, uint64_t marks_ms_ago[MARKS])
{
	size_t count = 0;
	size_t i;
	json_t *event;

	json_array_foreach(json_object_get(recent, "events"), i, event)
	{
		const char *type =
			json_string_value(json_object_get(event, "type"));
		uint64_t ms_ago = number_of(event, "ms_ago", UINT64_MAX);

		if (type != NULL && strcmp(type, "leader") == 0 &&
		    ms_ago < PLOT_SECONDS * 1000 && count < MARKS)
			marks_ms_ago[count++] = ms_ago;
	}
	return count;
}

/* Add the rate of commits between two samples. When the term has changed, the
 * index may jump to where it was before a restart. */
static void
add_rate(struct plot *p, const json_t *before, const json_t *sample)
{
	uint64_t ms_ago = number_of(sample, "ms_ago", UINT64_MAX);
	uint64_t before_ms_ago = number_of(before, "ms_ago", 0);
	uint64_t commit = number_of(sample, "commit", 0);
	uint64_t commit_before = number_of(before, "commit", UINT64_MAX);
	bool is_apart =
		number_of(sample, "term", 0) != number_of(before, "term", 0);

	if (before_ms_ago <= ms_ago || commit < commit_before || is_apart)
		return;
	plot_add(p, (struct plot_point){
			    .ms_ago = ms_ago,
			    .value = (double)(commit - commit_before) * 1000 /
				     (double)(before_ms_ago - ms_ago)});
}

/* Add the value `name` of a sample, if it has one. */
static void
add_value(struct plot *p, const char *name, const json_t *sample)
{
	uint64_t value = number_of(sample, name, UINT64_MAX);

	if (value != UINT64_MAX)
		plot_add(p, (struct plot_point){.ms_ago = number_of(sample,
								    "ms_ago",
								    UINT64_MAX),
						.value = (double)value});
}

/* A line leads only from one sample to the next. */
static void
part(struct plot *p)
{
	size_t i;

	for (i = 1; i < p->count; i++)
		p->points[i].is_apart =
			p->points[i - 1].ms_ago - p->points[i].ms_ago > GAP_MS;
}

static void
view_write_plots(struct bytes *out, const struct view *v)
{
	const json_t *samples = json_object_get(v->recent, "samples");
	uint64_t marks[MARKS];
	size_t mark_count = find_marks(v->recent, marks);
	struct plot *plots = mem_alloc(3, sizeof *plots);
	unsigned seconds =
		plot_span(number_of(json_array_get(samples, 0), "ms_ago", 0));
	const json_t *before = NULL;
	json_t *sample;
	size_t i;

	for (i = 0; i < 3; i++)
		plots[i].seconds = seconds;
	plots[0].name = "Entries committed a second";
	plots[0].least_top = 10;
	plots[1].name = "99&nbsp;% of appends within";
	plots[1].unit = PLOT_MICROSECONDS;
	plots[1].least_top = 1000;
	plots[2].name = "Lag of the slowest follower";
	plots[2].least_top = 10;
	json_array_foreach(samples, i, sample)
	{
		if (before != NULL)
			add_rate(&plots[0], before, sample);
		add_value(&plots[1], "append_p99_us", sample);
		add_value(&plots[2], "lag", sample);
		before = sample;
	}
	bytes_append_text(out, "<div class=plots>\n");
	/* One member alone has no follower. */
	for (i = 0; i < (v->status->count > 1 ? 3 : 2); i++) {
		plots[i].marks_ms_ago = marks;
		plots[i].mark_count = mark_count;
		part(&plots[i]);
		plot_write(out, &plots[i]);
	}
	bytes_append_text(out, "</div>\n");
	if (mark_count > 0)
		bytes_append_text(out, "<p class=note>Dashed: a new leader.\n");
	if (number_of(v->recent, "id", 0) != v->status->leader)
		bytes_append_text(out, "<p class=note>Only a leader knows how "
				       "long appends take, and who lags.\n");
	mem_free(plots);
}

static void
view_write_events(struct bytes *out, const struct view *v)
{
	const json_t *events = json_object_get(v->recent, "events");
	size_t count = json_array_size(events);
	size_t i;

	bytes_append_text(out, "<table class=events><thead><tr>"
			       "<th scope=col>Time<th scope=col>Event</thead>\n"
			       "<tbody>\n");
	for (i = count; i > 0 && count - i < EVENTS; i--) {
		const json_t *event = json_array_get(events, i - 1);
		const char *text =
			json_string_value(json_object_get(event, "text"));
		uint64_t ms_ago = number_of(event, "ms_ago", 0);

		bytes_append_text(out, "<tr><td>");
		markup_time(out, ms_ago < v->now_ms ? v->now_ms - ms_ago : 0,
			    v->now_ms);
		bytes_append_text(out, "<td>");
		markup_string(out, text != NULL ? text : "");
		bytes_append_char(out, '\n');
	}
	bytes_append_text(out, "</tbody></table>\n");
}

/* ---- the newest entries, as rows of raft-dump ---- */

#define ENTRIES 12

/* The most characters of an entry. */
#define DATA_CHARACTERS 200

static void
write_row(struct bytes *out, const struct line *line, uint64_t now_ms)
{
	struct bytes data = {.data = NULL};

	line_decode_data(line, &data);
	bytes_printf(out,
		     "<tr><th scope=row class=n>%" PRIu64
		     "<td class=\"n wide\">%" PRIu64 "<td>",
		     line->index, line->term);
	markup_time(out, line->time_ms, now_ms);
	bytes_append_text(out, "<td class=\"n wide\">");
	if (line->type == RK_ENTRY_GONE) {
		bytes_append_text(out, "<td><i>erased</i>\n");
	} else {
		markup_number(out, data.len);
		bytes_append_text(out, "<td><code>");
		markup_text(out, (struct slice){data.data, data.len},
			    DATA_CHARACTERS);
		bytes_append_text(out, "</code>\n");
	}
	bytes_close(&data);
}

/* The newest first; `newest` is a ring, to which `count` were added. */
static void
write_table(struct bytes *out, const struct line newest[ENTRIES], size_t count,
	    uint64_t now_ms)
{
	size_t i;

	bytes_append_text(out, "<table class=entries><thead><tr>"
			       "<th scope=col class=n>Index"
			       "<th scope=col class=\"n wide\">Term"
			       "<th scope=col>Time"
			       "<th scope=col class=\"n wide\">Size"
			       "<th scope=col>Data</thead>\n<tbody>\n");
	for (i = 0; i < ENTRIES && i < count; i++)
		write_row(out, &newest[(count - 1 - i) % ENTRIES], now_ms);
	bytes_append_text(out, "</tbody></table>\n");
}

static void
view_write_entries(struct bytes *out, const struct view *v)
{
	struct line newest[ENTRIES], line;
	rk_index oldest = 0;
	size_t count = 0;
	size_t at;

	for (at = 0; at < v->lines.len; at += line.len) {
		if (!line_scan(v->lines.data + at, v->lines.len - at, true,
			       &line))
			break;
		oldest = oldest > 0 ? oldest : line.index;
		if ((line.type == RK_ENTRY_DATA ||
		     line.type == RK_ENTRY_GONE) &&
		    line.repeat == 0 && !line_is_reserved(&line))
			newest[count++ % ENTRIES] = line;
	}
	if (count > 0)
		write_table(out, newest, count, v->now_ms);
	if (v->unread != NULL) {
		bytes_append_text(out,
				  "<p class=trouble>They cannot be read: ");
		markup_string(out, v->unread);
		bytes_append_char(out, '\n');
	} else if (count < ENTRIES && oldest != v->first) {
		bytes_append_text(out, "<p class=note>Older ones, or longer "
				       "ones: see raft-dump.\n");
	} else if (count == 0) {
		bytes_append_text(out, "<p class=note>None.\n");
	}
}

/* ---- the whole page ---- */

/* Such a verdict is written smaller. */
#define LONG_SENTENCE 110

/* In the icon of the page; as in page.html. */
static const char *const colour[] = {
	[RK_HEALTHY] = "1a7f5a",
	[RK_DEGRADED] = "9a5c00",
	[RK_NO_QUORUM] = "c22f27",
};
_Static_assert(LEN(colour) == RK_NO_QUORUM + 1, "every verdict has one");

/* The page's own script and style are allowed by their hashes, and nothing
 * else. */
static void
add_hash(struct bytes *out, const char *begin, const char *end)
{
	const char *text = strstr(view_head, begin) + strlen(begin);
	size_t len = (size_t)(strstr(text, end) - text);
	uint8_t hash[SECRET_HASH];

	secret_hash_bytes(text, len, hash);
	bytes_append_text(out, "'sha256-");
	bytes_append_base64(out, hash, sizeof hash);
	bytes_append_text(out, "'");
}

void
view_policy(struct bytes *out)
{
	bytes_append_text(out, "default-src 'none'; style-src ");
	add_hash(out, "<style>", "</style>");
	bytes_append_text(out, "; script-src ");
	add_hash(out, "<script>", "</script>");
	bytes_append_text(out, "; connect-src 'self'; img-src data:; "
			       "base-uri 'none'; form-action 'none'; "
			       "frame-ancestors 'none'");
}

/* What differs in the head. */
static void
write_title(struct bytes *out, const struct view *v)
{
	enum rk_verdict verdict = v->status->verdict;

	bytes_printf(out,
		     "<title>%s: raftkit, member %" PRIu64 "</title>\n"
		     "<link rel=icon href=\"data:image/svg+xml,%%3Csvg "
		     "xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'"
		     "%%3E%%3Ccircle cx='8' cy='8' r='6' fill='%%23%s'/%%3E"
		     "%%3C/svg%%3E\">\n</head>\n<body class=%s>\n",
		     rk_verdict_name(verdict), v->self->id, colour[verdict],
		     rk_verdict_name(verdict));
}

static bool
is_listed(const struct view *v)
{
	size_t i;

	for (i = 0; i < v->status->count; i++) {
		if (v->status->members[i].id == v->self->id)
			return true;
	}
	return false;
}

/* Whether the member has a problem that no row of the cluster's members shows,
 * as it is none. */
static bool
is_outside(const struct view *v, char why[VIEW_SENTENCE_BYTES])
{
	return !is_listed(v) &&
	       rk_member_value(v->self, "error", why, VIEW_SENTENCE_BYTES);
}

/* The verdict, who gives it, and when. */
static void
write_header(struct bytes *out, const struct view *v)
{
	const char *word = rk_verdict_name(v->status->verdict);
	char text[VIEW_SENTENCE_BYTES];

	rk_cluster_status_text(v->status, text, sizeof text);
	bytes_printf(out, "<header>\n<h1%s><strong>%s</strong>",
		     strlen(text) > LONG_SENTENCE ? " class=long" : "", word);
	markup_string(out, text + strlen(word));
	bytes_printf(out, "</h1>\n<p>As member %" PRIu64 " sees it at ",
		     v->self->id);
	markup_time(out, v->now_ms, v->now_ms);
	bytes_append_text(out, " UTC");
	if (v->status->verdict == RK_NO_QUORUM && v->status->count > 1)
		bytes_append_text(out,
				  ". It may itself be cut off from the others: "
				  "ask another one, too");
	bytes_append_text(out, ".</p>\n");
	if (is_outside(v, text)) {
		bytes_printf(out, "<p class=trouble>Member %" PRIu64 ": ",
			     v->self->id);
		markup_string(out, text);
		bytes_append_text(out, "</p>\n");
	}
	bytes_append_text(out, "<p id=stale role=status></p>\n</header>\n");
}

static void
write_section(struct bytes *out, const struct view *v, const char *name,
	      void (*write)(struct bytes *out, const struct view *v))
{
	bytes_printf(out, "<section><h2>%s</h2>\n<div>\n", name);
	write(out, v);
	bytes_append_text(out, "</div></section>\n");
}

void
view_write(struct bytes *out, const struct view *v)
{
	bool is_healthy = v->status->verdict == RK_HEALTHY && is_listed(v);

	bytes_append_text(out, view_head);
	write_title(out, v);
	write_header(out, v);
	bytes_append_text(out, "<main>\n");
	write_section(out, v, "Members", view_write_members);
	if (!is_healthy)
		write_section(out, v, "What may help", view_write_advice);
	write_section(out, v, "Last minutes", view_write_plots);
	write_section(out, v, "Events", view_write_events);
	write_section(out, v, "Newest entries", view_write_entries);
	if (is_healthy)
		write_section(out, v, "Commands", view_write_advice);
	bytes_append_text(out, "</main>\n<footer>Cluster ");
	markup_string(out, v->status->cluster);
	bytes_printf(out,
		     ", raftkit %s. For programs: "
		     "<a href=\"v1/cluster\">/v1/cluster</a>, "
		     "<a href=\"v1/recent\">/v1/recent</a>, "
		     "<a href=\"metrics\">/metrics</a>; see raft-http(5)."
		     "</footer>\n</body>\n</html>\n",
		     rk_version());
}

void
view_write_text(struct bytes *out, const struct view *v)
{
	char text[VIEW_SENTENCE_BYTES];

	rk_cluster_status_text(v->status, text, sizeof text);
	bytes_printf(out, "%s\n", text);
	if (is_outside(v, text))
		bytes_printf(out, "member %" PRIu64 ": %s\n", v->self->id,
			     text);
	bytes_append_text(out,
			  "A browser shows more here, and so does raft-status. "
			  "For programs: /v1/cluster, /v1/recent, /metrics; "
			  "see raft-http(5).\n");
}
