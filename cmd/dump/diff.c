/* diff.c - raft-dump --diff: compare two replicas. */

#include "dump/diff.h"

#include <inttypes.h>
#include <string.h>

#include "raftkit_authors.h"
#include "shared/cmd_progress.h"

/* One of the two entries that differ. Fixed columns do not show its author. */
struct side {
	struct dump *dump;
	char author[RK_AUTHOR_BYTES + 1];
};

static bool
on_side(void *user, const struct rk_entry *entry)
{
	struct side *s = user;

	rk_entry_author(entry, s->author);
	return entries_take(s->dump, entry);
}

static enum rk_code
print_side(struct side *s, const char *source, rk_index index,
	   struct rk_error *err)
{
	const struct rk_read what = {.from = (int64_t)index,
				     .to = index,
				     .types = ALL_TYPES,
				     .repeats = true};
	struct rk_reader *r;
	enum rk_code rc;

	rc = rk_reader_open(source, &r, err);
	if (rc)
		return rc;
	rc = rk_reader_read(r, &what, on_side, s, err);
	rk_reader_close(r);
	return rc;
}

static void
note_erased(const struct cmd *c, const char *source, uint64_t count)
{
	if (count > 0)
		cmd_note(c,
			 "the data of %" PRIu64 " entr%s are erased only in %s",
			 count, count == 1 ? "y" : "ies", source);
}

enum rk_code
diff_sources(struct dump *dump, const char *a, const char *b,
	     struct rk_error *err)
{
	const struct cmd *c = &dump->cmd;
	struct side side_a = {.dump = dump}, side_b = {.dump = dump};
	struct rk_difference d;
	uint64_t only_a, only_b;
	enum rk_code rc;

	cmd_progress_reads(c, "comparing", a,
			   cmd_reads_most(a, false) + cmd_reads_most(b, false));
	rc = rk_diff_erased(a, b, &d, &only_a, &only_b, err);
	if (rc)
		return rc;
	if (d.index == 0) {
		cmd_note(c,
			 "%s and %s agree in all entries that are committed in "
			 "both: index %" PRIu64 " to %" PRIu64,
			 a, b, d.first, d.last);
		note_erased(c, a, only_a);
		note_erased(c, b, only_b);
		return RK_OK;
	}
	/* Two rows or JSON lines, whatever other form was asked for. */
	dump->cmd.format = nullptr;
	dump->cmd.null = dump->raw = dump->rows.has_key_column = false;
	dump->rows.has_headings = true;
	rc = print_side(&side_a, a, d.index, err);
	if (!rc)
		rc = print_side(&side_b, b, d.index, err);
	rows_flush(&dump->rows);
	if (!rc && strcmp(side_a.author, side_b.author) != 0)
		cmd_note(c, "the authors differ: '%s' and '%s'", side_a.author,
			 side_b.author);
	return rc ? rc
		  : cmd_error(err, RK_CORRUPT,
			      "two members have applied different entries; "
			      "stop them both and get help",
			      "%s and %s differ from index %" PRIu64 " on", a,
			      b, d.index);
}
