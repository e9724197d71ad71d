/* meta.c - raft-dump --meta: the metadata of files. */

#include "dump/meta.h"

#include <inttypes.h>
#include <stdio.h>

#include "dump/entries.h"
#include "shared/cmd_progress.h"
#include "shared/table.h"

/* Print a field of the JSON object, or a line if the value is known. */
static void
meta_text(struct table *t, const char *name, const char *value)
{
	table_text(t, name, nullptr, 0, value[0] != '\0' ? value : nullptr);
	if (!t->is_json && value[0] != '\0')
		printf("%-12s %s\n", name, value);
}

static void
meta_number(struct table *t, const char *name, uint64_t value, bool is_known)
{
	table_number(t, name, nullptr, 0, value);
	if (!t->is_json && is_known)
		printf("%-12s %" PRIu64 "\n", name, value);
}

static void
meta_snapshot(struct table *t, const struct rk_snapshot *s)
{
	struct table object = {.is_json = true};

	if (s->index == 0) {
		table_json(t, "snapshot", nullptr);
	} else if (t->is_json) {
		table_json(t, "snapshot", "");
		meta_text(&object, "id", s->id);
		meta_number(&object, "index", s->index, true);
		meta_number(&object, "term", s->term, true);
		meta_number(&object, "bytes", s->bytes, true);
		meta_text(&object, "time", s->time);
		meta_text(&object, "machine", s->machine);
		putchar('}');
	} else {
		printf("%-12s %s %" PRIu64 " bytes %s machine %s\n", "snapshot",
		       s->id, s->bytes, s->time, s->machine);
	}
}

static void
print_meta(const struct cmd *c, const struct rk_reader_info *info,
	   const struct rk_meta *m)
{
	struct table t = {.is_json = c->json};

	meta_text(&t, "kind", m->kind);
	meta_number(&t, "format", m->format, m->format != 0);
	meta_text(&t, "cluster", m->cluster);
	meta_number(&t, "id", m->node, m->node != 0);
	meta_text(&t, "incarnation", m->incarnation);
	meta_number(&t, "term", m->term, m->term != 0);
	meta_number(&t, "vote", m->vote, m->term != 0);
	meta_number(&t, "first", info->first, true);
	meta_number(&t, "last", info->last, true);
	meta_number(&t, "last_term", m->last_term, m->last_term != 0);
	meta_number(&t, "committed", info->committed, true);
	/* The two forms have these fields in different orders. */
	if (!c->json)
		meta_snapshot(&t, &m->snapshot);
	meta_number(&t, "torn_bytes", info->torn_bytes, info->torn_bytes != 0);
	if (c->json)
		meta_snapshot(&t, &m->snapshot);
	table_json(&t, "members", m->members);
	if (!c->json && m->members != nullptr)
		meta_text(&t, "members", m->members);
	table_end_row(&t);
}

enum rk_code
meta_show(const struct cmd *c, const char *source, struct rk_error *err)
{
	struct rk_reader_info info;
	struct rk_reader *r;
	struct rk_meta found;
	enum rk_code rc;

	if (entries_is_cluster(source))
		cmd_usage(c, "--meta reads files; raft-status asks members");
	cmd_progress_reads(c, "reading", source, cmd_reads_most(source, false));
	rc = rk_reader_open(source, &r, err);
	if (rc)
		return rc;
	rk_reader_info(r, &info);
	rc = rk_reader_meta(r, &found, err);
	if (!rc)
		print_meta(c, &info, &found);
	rk_reader_close(r);
	return rc;
}
