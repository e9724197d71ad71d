/* table.c - run the command for the newest entries of all keys (--table).
 *
 * The table is never updated piece by piece. The log only says that it may have
 * changed; then all of it is read again, in one linearizable read. So it is a
 * state that the cluster had, and never older than the previous one.
 *
 * RAFT_INDEX and RAFT_TIME are those of the log's last entry before that read.
 * A client with only some keys notices an erasure only at the next change. */

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "each/each.h"

/* After a change, wait until there was none for this long, but no longer than
 * GATHER_MS in all. */
#define QUIET_MS  200
#define GATHER_MS 1000

/* How long one request waits for a change. Erased data are noticed after it. */
#define POLL_MS 2000

#define TYPE(name) (1U << RK_ENTRY_##name)

/* Bytes in memory, which `file` appends to between text_begin() and
 * text_end(). */
struct text {
	FILE *file;
	char *data;
	size_t len;
};

struct table {
	const struct each *each;
	struct rk_client *client;
	const char *pattern;
	struct rk_key_value end; /* The log's last entry before the read. */
	rk_index next;           /* Where to look for the next change. */

	/* The last read. Each row has two strings: its line in the default
	 * format, and with -J or -0 what the command gets instead. */
	struct text rows;
	size_t count;
	struct text erased; /* The indexes of the rows without data. */
	struct text lines;  /* The first strings, sorted. */
	struct text input;  /* The command's. */

	/* The `lines` of the last run; no data if that has failed. */
	struct text installed;
	unsigned failures; /* Consecutive runs that have failed. */
	struct cmd_result result;
	struct cmd_task task; /* The environment points to it. */
};

/* ---- texts ---- */

static void
text_begin(struct text *t)
{
	free(t->data);
	t->file = open_memstream(&t->data, &t->len);
	if (t->file == nullptr)
		abort();
}

static void
text_end(struct text *t)
{
	if (ferror(t->file) != 0 || fclose(t->file) != 0)
		abort();
}

static void
text_take(struct text *to, struct text *from)
{
	free(to->data);
	*to = *from;
	*from = (struct text){};
}

static bool
text_equals(const struct text *a, const struct text *b)
{
	return a->data != nullptr && b->data != nullptr && a->len == b->len &&
	       memcmp(a->data, b->data, a->len) == 0;
}

/* ---- reading the table ---- */

/* Only a NUL could end a row of -0 early. */
static void
print_without_nul(FILE *to, const char *data, size_t len)
{
	const char *nul;

	while ((nul = memchr(data, '\0', len)) != nullptr) {
		fprintf(to, "%s\\x00", data);
		len -= (size_t)(nul + 1 - data);
		data = nul + 1;
	}
	fwrite(data, 1, len, to);
}

static bool
on_row(void *user, const struct rk_entry *entry)
{
	struct table *t = user;
	char key[RK_KEY_BYTES + 1];
	FILE *to = t->rows.file;

	if (entry->type == RK_ENTRY_GONE)
		fwrite(&entry->index, sizeof entry->index, 1, t->erased.file);
	if (entry->type != RK_ENTRY_DATA || !rk_entry_key(entry, key))
		return true;
	fprintf(to, "%s\t", key);
	cmd_print_escaped(to, entry->data, entry->len);
	fputc('\n', to);
	fputc('\0', to);
	if (t->each->cmd->json) {
		fwrite(entry->line, 1, entry->line_len, to);
	} else if (t->each->cmd->null) {
		fprintf(to, "%s\t", key);
		print_without_nul(to, entry->data, entry->len);
	}
	fputc('\0', to);
	t->count++;
	return true;
}

/* A member selects the entries at once, but reads their data while it sends
 * them. If a key is replaced and its old entry erased meanwhile, that key would
 * be missing. So an erased row counts only if it was erased before the read. */
static enum rk_code
read_rows(struct table *t, struct rk_error *err)
{
	const struct rk_key_read keys = {.key = t->pattern, .latest = true};
	const struct rk_read what = {.types = TYPE(DATA) | TYPE(GONE)};
	struct text before = {};
	enum rk_code rc;

	do {
		text_take(&before, &t->erased);
		text_begin(&t->erased);
		text_begin(&t->rows);
		t->count = 0;
		rc = rk_client_read_keys(t->client, &what, &keys, on_row, t,
					 err);
		text_end(&t->rows);
		text_end(&t->erased);
	} while (!rc && t->erased.len != 0 &&
		 !text_equals(&t->erased, &before));
	free(before.data);
	return rc;
}

static int
compare_rows(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static char *
next_string(char *string)
{
	return string + strlen(string) + 1;
}

/* Fill `t->lines` and `t->input`. A tab sorts before all bytes of keys, so the
 * lines are in the order of keys. */
static void
sort_rows(struct table *t)
{
	char **rows = calloc(t->count + 1, sizeof *rows);
	const struct cmd *c = t->each->cmd;
	const char *row;
	size_t i;

	if (rows == nullptr)
		abort();
	rows[0] = t->rows.data;
	for (i = 1; i < t->count; i++)
		rows[i] = next_string(next_string(rows[i - 1]));
	qsort(rows, t->count, sizeof *rows, compare_rows);
	text_begin(&t->lines);
	text_begin(&t->input);
	for (i = 0; i < t->count; i++) {
		fputs(rows[i], t->lines.file);
		row = c->json || c->null ? next_string(rows[i]) : rows[i];
		fwrite(row, 1, strlen(row) + c->null, t->input.file);
	}
	text_end(&t->input);
	text_end(&t->lines);
	free(rows);
}

/* ---- waiting for a change ---- */

static bool
on_end(void *user, const struct rk_entry *entry)
{
	struct table *t = user;

	t->end.index = entry->index;
	t->end.time_ms = entry->time_ms;
	return true;
}

static enum rk_code
read_end(struct table *t, const struct rk_read *what, struct rk_error *err)
{
	const struct rk_key_read all = {};
	enum rk_code rc;

	do
		rc = rk_client_read_keys(t->client, what, &all, on_end, t, err);
	while (rc == RK_ABSENT); /* It was forgotten meanwhile. */
	return rc;
}

/* From now on, look for changes after the log's current last entry. */
static enum rk_code
skip_to_end(struct table *t, struct rk_error *err)
{
	struct rk_read what = {.from = -1,
			       .types = TYPE(DATA) | TYPE(NOOP) |
					TYPE(CONFIGURATION) | TYPE(GONE) |
					TYPE(DELETE),
			       .repeats = true};
	enum rk_code rc;

	t->end.index = 0;
	rc = read_end(t, &what, err);
	/* A client that is limited to some keys sees only its own entries, and
	 * may have none. */
	if (!rc && t->end.index == 0) {
		what.from = 0;
		what.last = 1;
		rc = read_end(t, &what, err);
	}
	t->next = t->end.index != 0 ? t->end.index + 1 : 0;
	return rc;
}

static bool
on_change(void *user, const struct rk_entry *entry)
{
	(void)entry;
	*(bool *)user = true;
	return true;
}

/* Whether the pattern selects delayed entries. Their keys end when they are
 * delivered, by an entry that has another key or none. */
static bool
selects_delayed(const char *pattern)
{
	static const char tree[] = "@later/";
	size_t len = strcspn(pattern, "*");

	return len > 0 && strncmp(pattern, tree,
				  len < strlen(tree) ? len : strlen(tree)) == 0;
}

/* Wait up to `wait_ms` for an entry that may have changed the table. */
static enum rk_code
poll_once(struct table *t, uint64_t wait_ms, bool *has_changed,
	  struct rk_error *err)
{
	const struct rk_key_read keys = {
		.key = selects_delayed(t->pattern) ? nullptr : t->pattern};
	struct rk_read what = {.from = (int64_t)t->next,
			       .types = TYPE(DATA) | TYPE(GONE) | TYPE(DELETE)};
	enum rk_code rc;
	rk_index ignored;

	*has_changed = false;
	rc = rk_client_fetch(t->client, &what, &keys, 1, wait_ms, on_change,
			     has_changed, &t->next, err);
	/* Erasing is recorded as a configuration, which has no key. */
	if (!rc && !*has_changed && t->next > (rk_index)what.from) {
		what.to = t->next - 1;
		what.types = TYPE(CONFIGURATION);
		rc = rk_client_fetch(t->client, &what, nullptr, 1, 0, on_change,
				     has_changed, &ignored, err);
	}
	/* Forgotten entries may have been changes. */
	*has_changed |= rc == RK_ABSENT;
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* Wait for a change and those that follow it closely; after a failed run, only
 * until the next try is due. */
static enum rk_code
wait_for_changes(struct table *t, struct rk_error *err)
{
	uint64_t now_ms = clock_now_ms();
	uint64_t until_ms = t->failures == 0
				    ? UINT64_MAX
				    : now_ms + failure_pause_ms(t->failures);
	bool has_changed = false;
	uint64_t left_ms;

	for (; !has_changed && now_ms < until_ms; now_ms = clock_now_ms()) {
		left_ms = until_ms - now_ms;
		if (poll_once(t, left_ms < POLL_MS ? left_ms : POLL_MS,
			      &has_changed, err))
			return err->code;
	}
	while (has_changed && clock_now_ms() < now_ms + GATHER_MS) {
		if (skip_to_end(t, err))
			return err->code;
		cmd_nap(QUIET_MS);
		if (poll_once(t, 0, &has_changed, err))
			return err->code;
	}
	return RK_OK;
}

/* ---- running the command ---- */

static bool
is_finished(const struct table *t)
{
	const struct each *e = t->each;

	return t->result.error != 0 ||
	       (e->options.drain && (t->installed.data != nullptr ||
				     t->failures >= e->options.tries));
}

/* Read the table, and run the command unless it has this one already. */
static enum rk_code
install(struct table *t, struct rk_error *err)
{
	const struct each *e = t->each;
	char failure[FAILURE_TEXT_BYTES];
	struct rk_job job = {.key = "", .author = ""};

	/* In this order, so that no change falls between the two. */
	if (skip_to_end(t, err) || read_rows(t, err))
		return err->code;
	sort_rows(t);
	if (text_equals(&t->lines, &t->installed))
		return RK_OK;
	job.index = t->end.index;
	job.time_ms = t->end.time_ms;
	job.data = t->input.data;
	job.len = t->input.len;
	t->result = each_run_alone(e, &job, &t->task);
	if (cmd_job_result_status(&t->result) == 0) {
		text_take(&t->installed, &t->lines);
		t->failures = 0;
		return RK_OK;
	}
	/* It may have done a part, so even the previous table is new again. */
	text_take(&t->installed, &(struct text){});
	t->failures++;
	each_describe(t->result.status, failure);
	if (t->result.error != 0)
		cmd_warn(e->cmd, "%s: %s", e->command[0],
			 strerror(t->result.error));
	else
		cmd_warn(e->cmd, "%s %s%s", e->command[0], failure,
			 is_finished(t) ? "" : "; trying again");
	return RK_OK;
}

int
table_run(const struct each *e)
{
	struct table t = {.each = e,
			  .client = cmd_client(e->cmd),
			  .pattern = e->options.key != nullptr ? e->options.key
							       : "*",
			  /* Or it might finish after that of a successor. */
			  .task.ends_with_program = true};
	struct rk_error err;
	enum rk_code rc;

	rc = install(&t, &err);
	while (!rc && !is_finished(&t)) {
		rc = wait_for_changes(&t, &err);
		if (!rc)
			rc = install(&t, &err);
		while (each_pause_to_reconnect(e, rc, &err))
			rc = install(&t, &err);
	}
	rk_client_close(t.client);
	free(t.input.data);
	free(t.rows.data);
	free(t.erased.data);
	free(t.lines.data);
	free(t.installed.data);
	if (!rc)
		return cmd_job_result_status(&t.result);
	cmd_fail(e->cmd, &err);
	return CMD_STATUS_FAILED;
}
