/* entries.c - read the entries of a cluster or of files, and print them. */

#include "dump/entries.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/path.h"
#include "dump/older.h"
#include "shared/cmd_progress.h"
#include "shared/hints.h"

/* ---- printing entries ---- */

/* Print an entry as its JSON line, with `"committed":false` if it is not known
 * to be committed. */
static void
print_json(const struct rk_entry *entry)
{
	if (entry->committed) {
		fwrite(entry->line, 1, entry->line_len, stdout);
		return;
	}
	fwrite(entry->line, 1, entry->line_len - 2, stdout);
	fputs(",\"committed\":false}\n", stdout);
}

bool
entries_take(void *user, const struct rk_entry *entry)
{
	struct dump *d = user;

	if (entry->index <= d->passed)
		return true;
	if (d->count++ == 0)
		d->oldest = entry->index;
	if (entry->index > d->newest)
		d->newest = entry->index;
	if (d->is_probe)
		return false;
	if (!entry->committed && d->uncommitted == 0)
		d->uncommitted = entry->index;
	if (entry->index > d->before)
		cmd_progress_at(d->total > 0 ? entry->index - d->before
					     : d->count,
				d->total, "entries");
	if (d->mode == MODE_STATS) {
		stats_add(&d->stats, entry);
	} else if (d->print != nullptr) {
		if (!d->print(d->user, entry))
			return false;
	} else if (d->cmd.json) {
		print_json(entry);
	} else if (d->cmd.format != nullptr) {
		cmd_print_format(stdout, d->cmd.format, entry, nullptr);
	} else if (d->raw || d->cmd.null) {
		fwrite(entry->data, 1, entry->len, stdout);
		if (d->cmd.null || !d->exact)
			putc(d->cmd.null ? '\0' : '\n', stdout);
	} else {
		rows_print(&d->rows, entry);
	}
	if (!d->what.follow)
		return cmd_is_written();
	rows_flush(&d->rows);
	return cmd_flush();
}

/* ---- sources: files or a cluster ---- */

/* How often to begin to read a directory. */
#define READ_TRIES 5

bool
entries_is_cluster(const char *source)
{
	const char *port;

	if (source == nullptr || strstr(source, "://") != nullptr)
		return true;
	if (path_exists(source))
		return false;
	port = strrchr(source, ':');
	return strncmp(source, "unix:", 5) == 0 ||
	       (strchr(source, '/') == nullptr && port != nullptr &&
		port[1] != '\0' &&
		port[1 + strspn(port + 1, "0123456789")] == '\0');
}

static enum rk_code
read_once(struct dump *d, struct older *o, struct rk_error *err)
{
	enum rk_code rc;

	if (!d->is_probe && older_begin(o, err))
		return err->code;
	if (o->client != nullptr)
		rc = rk_client_read_by(o->client, &d->what, &d->keys, d->by,
				       entries_take, d, err);
	else if (d->what.follow)
		rc = rk_reader_follow_by(o->reader, &d->what, &d->keys, d->by,
					 entries_take, cmd_check_reader, d,
					 err);
	else
		rc = rk_reader_read_by(o->reader, &d->what, &d->keys, d->by,
				       entries_take, d, err);
	if (!rc && !d->what.follow && cmd_is_written()) {
		rows_flush(&d->rows);
		older_tell(o, d->count, d->oldest);
	}
	return rc;
}

/* With --skip, prepare to read what is left of the entries that were not
 * printed yet, including those that --keep has preserved. `err` has RK_ABSENT.
 */
static bool
skip_gap(struct dump *d, struct rk_client *client, struct rk_error *err)
{
	const rk_index before = d->first;
	struct rk_error why;

	if (rk_client_first(client, &d->what, &d->first, &why)) {
		*err = why;
		return false;
	}
	if (d->what.from > 0)
		d->passed = (rk_index)d->what.from - 1;
	if (d->count > 0)
		d->passed = d->newest;
	d->what.from = 0;
	d->what.last = 0;
	return d->first > 1 && d->first > before;
}

/* Start over if entries are forgotten before any was printed, or with --skip.
 */
static enum rk_code
read_entries(struct dump *d, struct rk_client *client, struct rk_reader *reader,
	     struct rk_error *err)
{
	struct older o = {.cmd = &d->cmd,
			  .client = client,
			  .reader = reader,
			  .what = &d->what,
			  .keys = &d->keys,
			  .by = d->by};
	rk_index before;
	enum rk_code rc;

	for (;;) {
		before = o.first;
		rc = read_once(d, &o, err);
		if (rc != RK_ABSENT || client == nullptr)
			return rc;
		if (d->skips ? !skip_gap(d, client, err)
			     : d->count > 0 || o.first <= before)
			return err->code;
		if (d->what.follow)
			cmd_warn(&d->cmd,
				 "entries were forgotten before they were "
				 "searched; %s",
				 d->skips ? "continuing" : "starting again");
	}
}

/* Files give kept entries only to a read from the start. So with --kept, do
 * that and pass over the entries before -i, unless the log was cut again. */
static void
resume_in_files(struct dump *d, rk_index first)
{
	if (d->what.from > 0 && (rk_index)d->what.from < first &&
	    first <= d->kept) {
		d->passed = (rk_index)d->what.from - 1;
		d->what.from = 0;
	}
}

static void
advise_on_files(const struct dump *d, rk_index first, struct rk_error *err)
{
	const size_t len = strlen(err->hint);

	if (d->kept != 0)
		snprintf(err->hint, sizeof err->hint,
			 "the log was cut again, so entries may be missing: to "
			 "accept that, give --kept the new cut, %" PRIu64,
			 first);
	else
		snprintf(err->hint + len, sizeof err->hint - len,
			 "\n  to get entries that the setting keep has kept, "
			 "leave out -i; to resume such a read, give --kept the "
			 "cut with which it began (the cut is now %" PRIu64 ")",
			 first);
}

/* Read the entries of a directory or file, and report which part is half
 * written or not known to be committed. */
static enum rk_code
read_files(struct dump *d, const char *path, struct rk_error *err)
{
	struct rk_reader_info info;
	struct rk_reader *r;
	enum rk_code rc;

	cmd_progress_reads(&d->cmd, "reading", path,
			   cmd_reads_most(path, false));
	rc = rk_reader_open(path, &r, err);
	if (rc == RK_ABSENT && err->hint[0] == '\0' && path[0] != '/' &&
	    path[0] != '.' && !path_exists(path))
		snprintf(err->hint, sizeof err->hint, "%s",
			 hints_find(d->cmd.spec->name, "SOURCE"));
	if (rc)
		return rc;
	rk_reader_info(r, &info);
	if (d->only_new)
		d->what.from = (int64_t)info.committed + 1;
	resume_in_files(d, info.first);
	if (d->what.follow) {
		cmd_progress_end(); /* Waiting for entries is not work. */
		rc = read_entries(d, nullptr, r, err);
		rk_reader_close(r);
		return rc;
	}
	if (strcmp(rk_reader_kind(r), "witness") == 0)
		cmd_note(&d->cmd,
			 "%s belongs to a witness: it has no history, only the "
			 "log from index %" PRIu64 " on",
			 path, info.first);
	d->before = info.first - 1;
	d->total = info.last - d->before;
	cmd_progress_look(nullptr, nullptr);
	rc = read_entries(d, nullptr, r, err);
	rows_flush(&d->rows);
	if (rc == RK_ABSENT && d->what.from > 0 && !d->single &&
	    (rk_index)d->what.from < info.first)
		advise_on_files(d, info.first, err);
	if (info.torn_bytes != 0)
		cmd_note(&d->cmd,
			 "%s: the last %" PRIu64
			 " bytes were only half written; left out",
			 path, info.torn_bytes);
	if (d->uncommitted != 0)
		cmd_note(&d->cmd,
			 "%s: entries from index %" PRIu64
			 " on are not known to be committed",
			 path, d->uncommitted);
	rk_reader_close(r);
	return rc;
}

/* Start over if the member forgets entries before any was printed. */
static enum rk_code
read_path(struct dump *d, const char *path, struct rk_error *err)
{
	enum rk_code rc = read_files(d, path, err);
	unsigned tries;

	for (tries = 1; tries < READ_TRIES && rc == RK_ABSENT && d->total > 0 &&
			d->count == 0 && d->what.from <= 0 && d->kept == 0;
	     tries++)
		rc = read_files(d, path, err);
	return rc;
}

/* After a restore, an index that a consumer has saved may lie beyond the log.
 * One member may only be behind, so a majority must confirm that. */
static enum rk_code
check_start(const struct dump *d, struct rk_client *client,
	    struct rk_error *err)
{
	const rk_index from = (rk_index)d->what.from;
	struct rk_error ignored;
	rk_index last;

	if (d->what.from <= 1 || d->what.to != 0 || d->what.level == RK_STALE)
		return RK_OK;
	if (rk_client_last(client, RK_STALE, &last, err))
		return err->code;
	if (from > last + 1 &&
	    rk_client_last(client, d->what.level, &last, &ignored) == RK_OK &&
	    from > last + 1)
		cmd_warn(&d->cmd,
			 "-i begins at %" PRIu64
			 ", but the log ends at %" PRIu64
			 ": the entries between them will be skipped; was the "
			 "cluster restored from a backup?",
			 from, last);
	return RK_OK;
}

/* Follow the log: from its end with -n 0, or else as the options say. */
static enum rk_code
follow_cluster(struct dump *d, struct rk_client *client, struct rk_error *err)
{
	rk_index last;

	cmd_progress_end(); /* Waiting for entries is not work. */
	cmd_watch_reader(client);
	if (check_start(d, client, err))
		return err->code;
	if (d->only_new) {
		if (rk_client_last(client, d->what.level, &last, err))
			return err->code;
		d->what.from = (int64_t)last + 1;
	}
	return read_entries(d, client, nullptr, err);
}

/* Advise on forgotten entries. `cut` is as in struct rk_failure. */
static void
advise(const struct dump *d, rk_index cut, struct rk_error *err)
{
	const char *const skip =
		d->what.follow && !d->skips
			? "--skip continues with the entries that are left"
			: "";

	if (cut != 0 && d->kept != 0)
		snprintf(err->hint, sizeof err->hint,
			 "the log was cut again, so entries may be missing: to "
			 "accept that, give --kept the new cut, %" PRIu64,
			 cut);
	else if (cut != 0)
		snprintf(
			err->hint, sizeof err->hint,
			"%s%sthe setting keep has kept some, perhaps all that "
			"you select: to get them, leave out -i; to resume such "
			"a read, give --kept the cut with which it began (the "
			"cut is now %" PRIu64 ")",
			skip, skip[0] != '\0' ? "\n  " : "", cut);
	else if (skip[0] != '\0')
		snprintf(err->hint, sizeof err->hint, "%s", skip);
}

enum rk_code
entries_read(struct dump *d, const char *source, struct rk_error *err)
{
	struct rk_client *client;
	enum rk_code rc;

	if (!entries_is_cluster(source))
		return read_path(d, source, err);
	if (source != nullptr)
		d->cmd.client.endpoints = source;
	cmd_configure(&d->cmd);
	client = cmd_client(&d->cmd);
	rk_client_set_kept(client, d->kept);
	cmd_progress(&d->cmd, "reading the log");
	rc = d->what.follow ? follow_cluster(d, client, err)
			    : read_entries(d, client, nullptr, err);
	if (rc == RK_ABSENT)
		advise(d, rk_client_failure(client)->cut, err);
	if (!rc && !d->what.follow && d->count == 0)
		(void)check_start(d, client, &(struct rk_error){.code = RK_OK});
	if (rc && d->what.follow && rk_client_cluster(client)[0] != '\0')
		cmd_add_patience(&d->cmd, err);
	rows_flush(&d->rows);
	rk_client_close(client);
	return rc;
}

/* The error for a single entry that does not exist, or whose data were erased.
 */
static enum rk_code
report_missing(const struct dump *d, const char *source, struct rk_error *err)
{
	struct dump probe = {.cmd = d->cmd,
			     .keys = d->keys,
			     .by = d->by,
			     .is_probe = true,
			     .what = {.from = d->what.from,
				      .to = d->what.to,
				      .types = 1U << RK_ENTRY_GONE,
				      .repeats = true,
				      .level = d->what.level}};
	bool is_erased;

	probe.cmd.quiet = true;
	is_erased = d->what.from == (int64_t)d->what.to &&
		    entries_read(&probe, source, err) == RK_OK &&
		    probe.count > 0;
	if (d->by != nullptr && !is_erased)
		return cmd_error(err, RK_ABSENT, nullptr, "no such entry by %s",
				 d->by);
	if (d->keys.latest)
		return cmd_error(err, RK_ABSENT, nullptr,
				 is_erased ? "the data of %s were erased"
					   : "no such key: %s",
				 d->keys.key);
	if (is_erased)
		return cmd_error(err, RK_ABSENT,
				 "--all shows what is left of the entry",
				 "the data of entry %" PRId64 " were erased",
				 d->what.from);
	return cmd_error(err, RK_ABSENT,
			 "--all also shows no-ops, configurations and repeats",
			 "no such entry at index %" PRId64, d->what.from);
}

/* If `-k logs` has found nothing, but the keys below it have entries that the
 * other options select, tell a user at a terminal. The search ends at the first
 * entry. --latest gets no hint, because its search would first download all
 * values below the key. */
static void
suggest_prefix(const struct dump *d, const char *source)
{
	const char *key = d->keys.key;
	char prefix[RK_KEY_BYTES + sizeof "/*"];
	struct dump probe = {.cmd = d->cmd,
			     .what = d->what,
			     .keys = {.key = prefix},
			     .by = d->by,
			     .is_probe = true};
	struct rk_error ignored;

	if (key == nullptr || strchr(key, '*') != nullptr || d->keys.latest ||
	    d->cmd.quiet || !isatty(STDERR_FILENO))
		return;
	snprintf(prefix, sizeof prefix, "%s/*", key);
	probe.cmd.quiet = true;
	if (entries_read(&probe, source, &ignored) == RK_OK && probe.count > 0)
		cmd_note(&d->cmd,
			 "-k %s selects only that key; for the keys below it, "
			 "use -k '%s'",
			 key, prefix);
}

enum rk_code
entries_print(struct dump *d, const char *source, struct rk_error *err)
{
	enum rk_code rc;

	if (d->mode == MODE_STATS && d->what.types == 0)
		d->what.types = ALL_TYPES;
	rc = entries_read(d, source, err);
	if (rc)
		return rc;
	if (d->count == 0 && !d->what.follow)
		suggest_prefix(d, source);
	if (d->mode == MODE_STATS)
		stats_print(&d->cmd, &d->stats);
	else if (d->single && d->count == 0 &&
		 (d->what.from != 0 || d->keys.latest))
		return report_missing(d, source, err);
	return RK_OK;
}
