/* source.c - read entries, and what else is known, from a cluster or from
 * files. */

#include <inttypes.h>
#include <string.h>

#include "dump/dump.h"
#include "shared/progress.h"

/* ---- entries ---- */

/* Passes entries on, and notes where the uncommitted ones begin. */
struct passage {
	const struct cmd_reading *reading;
	rk_index uncommitted; /* 0: there was none. */
	rk_index before;      /* Of the first entry that is there. */
	uint64_t total;       /* Entries that are there; 0: not known. */
	uint64_t count;       /* Entries that came. */
};

static bool
pass(void *user, const struct rk_entry *entry)
{
	struct passage *p = user;

	if (!entry->committed && p->uncommitted == 0)
		p->uncommitted = entry->index;
	p->count++;
	cmd_progress_at(p->total > 0 ? entry->index - p->before : p->count,
			p->total, "entries");
	return p->reading->entry(p->reading->user, entry);
}

static enum rk_code
read_files(const struct cmd *c, const char *path, struct passage *p,
	   struct rk_error *err)
{
	const struct cmd_reading *reading = p->reading;
	struct rk_reader_info info;
	struct rk_reader *r;
	enum rk_code rc;

	cmd_progress_reads(c, "reading", path, cmd_reads_most(path, false));
	rc = rk_reader_open(path, &r, err);
	if (rc)
		return rc;
	if (reading->what->follow) {
		cmd_progress_end(); /* It waits for entries, not for work. */
		rc = rk_reader_follow_keys(r, reading->what, reading->keys,
					   pass, cmd_check_reader, p, err);
		rk_reader_close(r);
		return rc;
	}
	rk_reader_info(r, &info);
	p->before = info.first - 1;
	p->total = info.last - p->before;
	cmd_progress_look(NULL, NULL);
	rc = rk_reader_read_keys(r, reading->what, reading->keys, pass, p, err);
	if (info.torn_bytes != 0)
		cmd_note(c,
			 "%s: the last %" PRIu64
			 " bytes were only half written; left out",
			 path, info.torn_bytes);
	if (p->uncommitted != 0)
		cmd_note(c,
			 "%s: entries from index %" PRIu64
			 " on are not known to be committed",
			 path, p->uncommitted);
	rk_reader_close(r);
	return rc;
}

static enum rk_code
read_cluster(const struct cmd *c, const char *url, struct passage *p,
	     struct rk_error *err)
{
	const struct cmd_reading *reading = p->reading;
	struct cmd own = *c;
	struct rk_client *client;
	enum rk_code rc;

	if (url != NULL)
		own.client.endpoints = url;
	client = cmd_client(&own);
	cmd_progress(c, "reading the log");
	if (reading->what->follow) {
		cmd_progress_end(); /* It waits for entries, not for work. */
		cmd_watch_reader(client);
	}
	rc = rk_client_read_keys(client, reading->what, reading->keys, pass, p,
				 err);
	rk_client_close(client);
	return rc;
}

/* Read entries from a source: a path of files, a URL of a cluster, or NULL for
 * the cluster of the common options. Says on stderr which part of the files is
 * half written or not known to be committed. */
static bool
cmd_source_is_cluster(const char *source)
{
	return source == NULL || strstr(source, "://") != NULL;
}

/* Refuse what can be none. */
void
cmd_sources_check(const struct cmd *c, char **sources)
{
	for (; *sources != NULL; sources++) {
		if (**sources == '\0')
			cmd_usage(c, "the name of the source is empty");
		if (strcmp(*sources, "-") == 0)
			cmd_usage(c, "standard input cannot be read here, only "
				     "a file; of a saved snapshot: "
				     "raft-snapshot extract -");
	}
}

enum rk_code
cmd_source_read(const struct cmd *c, const char *source,
		const struct cmd_reading *reading, struct rk_error *err)
{
	struct passage p = {.reading = reading};

	return cmd_source_is_cluster(source) ? read_cluster(c, source, &p, err)
					     : read_files(c, source, &p, err);
}

static bool
note_gone(void *user, const struct rk_entry *entry)
{
	(void)entry;
	*(bool *)user = true;
	return false;
}

enum rk_code
cmd_source_lacks(const struct cmd *c, const char *source,
		 const struct cmd_reading *reading, struct rk_error *err)
{
	const struct rk_key_read *keys = reading->keys;
	const struct rk_read *what = reading->what;
	struct rk_read erased = {.from = what->from,
				 .to = what->to,
				 .types = 1U << RK_ENTRY_GONE,
				 .repeats = true,
				 .level = what->level};
	struct cmd quiet = *c;
	bool found = false;
	const struct cmd_reading again = {.what = &erased,
					  .keys = keys,
					  .entry = note_gone,
					  .user = &found};

	/* If this fails, for example at an older member, none is found. */
	quiet.quiet = true;
	if (what->from != (int64_t)what->to ||
	    cmd_source_read(&quiet, source, &again, err) != RK_OK)
		found = false;
	if (keys->latest)
		return cmd_error(err, RK_ABSENT, NULL,
				 found ? "the data of %s were erased"
				       : "no such key: %s",
				 keys->key);
	if (found)
		return cmd_error(err, RK_ABSENT,
				 "--all shows what is left of the entry",
				 "the data of entry %" PRId64 " were erased",
				 what->from);
	return cmd_error(err, RK_ABSENT,
			 "--all also shows no-ops, configurations and repeats",
			 "no such entry at index %" PRId64, what->from);
}

/* ---- --meta: what files say besides their entries ---- */

static void
text_row(const char *name, const char *value)
{
	if (value != NULL && value[0] != '\0')
		printf("%-12s %s\n", name, value);
}

static void
number_row(const char *name, uint64_t value)
{
	if (value != 0)
		printf("%-12s %" PRIu64 "\n", name, value);
}

/* Unknown values have no row. */
static void
print_rows(const struct rk_reader_info *info, const struct rk_meta *m)
{
	text_row("kind", m->kind);
	number_row("format", m->format);
	text_row("cluster", m->cluster);
	number_row("id", m->node);
	text_row("incarnation", m->incarnation);
	number_row("term", m->term);
	if (m->term != 0)
		printf("%-12s %" PRIu64 "\n", "vote", m->vote);
	printf("%-12s %" PRIu64 "\n", "first", info->first);
	printf("%-12s %" PRIu64 "\n", "last", info->last);
	number_row("last_term", m->last_term);
	printf("%-12s %" PRIu64 "\n", "committed", info->committed);
	if (m->snapshot.index != 0)
		printf("%-12s %s %" PRIu64 " bytes %s machine %s\n", "snapshot",
		       m->snapshot.id, m->snapshot.bytes, m->snapshot.time,
		       m->snapshot.machine);
	number_row("torn_bytes", info->torn_bytes);
	text_row("members", m->members);
}

static void
text_field(const char *name, const char *value)
{
	printf(",\"%s\":", name);
	if (value[0] != '\0')
		cmd_print_json_text(stdout, value);
	else
		fputs("null", stdout);
}

static void
number_field(const char *name, uint64_t value)
{
	printf(",\"%s\":%" PRIu64, name, value);
}

static void
print_json(const struct rk_reader_info *info, const struct rk_meta *m)
{
	const struct rk_snapshot *s = &m->snapshot;

	printf("{\"kind\":\"%s\"", m->kind);
	number_field("format", m->format);
	text_field("cluster", m->cluster);
	number_field("id", m->node);
	text_field("incarnation", m->incarnation);
	number_field("term", m->term);
	number_field("vote", m->vote);
	number_field("first", info->first);
	number_field("last", info->last);
	number_field("last_term", m->last_term);
	number_field("committed", info->committed);
	number_field("torn_bytes", info->torn_bytes);
	if (s->index != 0) {
		printf(",\"snapshot\":{\"id\":\"%s\",\"index\":%" PRIu64
		       ",\"term\":%" PRIu64 ",\"bytes\":%" PRIu64,
		       s->id, s->index, s->term, s->bytes);
		text_field("time", s->time);
		text_field("machine", s->machine);
		putchar('}');
	} else {
		fputs(",\"snapshot\":null", stdout);
	}
	printf(",\"members\":%s}\n", m->members != NULL ? m->members : "null");
}

enum rk_code
cmd_meta(const struct cmd *c, const char *source, struct rk_error *err)
{
	struct rk_reader_info info;
	struct rk_reader *r;
	struct rk_meta meta;
	enum rk_code rc;

	if (cmd_source_is_cluster(source))
		cmd_usage(c, "--meta reads files; raft-status asks members");
	cmd_progress_reads(c, "reading", source, cmd_reads_most(source, false));
	rc = rk_reader_open(source, &r, err);
	if (rc)
		return rc;
	rk_reader_info(r, &info);
	rc = rk_reader_meta(r, &meta, err);
	if (rc == RK_OK && c->json)
		print_json(&info, &meta);
	else if (rc == RK_OK)
		print_rows(&info, &meta);
	rk_reader_close(r);
	return rc;
}
