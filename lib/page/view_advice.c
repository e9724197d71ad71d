/* view_advice.c - what to do now, as commands to copy. */

#include <inttypes.h>
#include <string.h>

#include "page/markup.h"
#include "page/view_parts.h"
#include "wire/codec_status.h"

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

/* Who has lost its disk comes back as a new member. */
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

void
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
