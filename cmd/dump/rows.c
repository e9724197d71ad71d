/* rows.c - print entries in columns. */

#include <stdlib.h>
#include <string.h>

#include "base/timestamp.h"
#include "dump/rows.h"
#include "raftkit_authors.h"

/* The widths of fixed columns. A wider cell shifts only its own row. */
#define TYPE_WIDTH 4
#define KEY_WIDTH  16
#define WIDTH_MOST 40

/* On a terminal, TIME matters more than data beyond this width. */
#define DATA_WIDTH_ENOUGH 40

/* A terminal's columns are measured over this many rows at a time; fixed ones
 * over the first of them, or as many as have these data. */
#define TABLE_ROWS 1000
#define HELD_BYTES (1U << 20)

/* A row that waits for the widths of the fixed columns. */
struct held_row {
	struct rk_entry entry; /* Its only valid pointer is `data`. */
	char key[RK_KEY_BYTES + 1];
};

static const char *
marks(const struct rk_entry *entry)
{
	if (entry->repeat != 0)
		return entry->committed ? "(repeat)" : "(repeat)(uncommitted)";
	return entry->committed ? "" : "(uncommitted)";
}

static void
add_to_table(struct table *t, const struct rk_entry *entry, const char *key)
{
	/* TYPE is optional only while it says "data" in every row. */
	static const char *const optional_for_data[] = {
		"TERM", "SIZE", "AUTHOR", "TYPE", "TIME", nullptr};
	static const char *const optional[] = {"TERM", "SIZE", "AUTHOR", "TIME",
					       nullptr};
	/* Escape only what can fit; a character has up to four bytes. */
	size_t most = 4 * t->terminal_width;
	char type[48], time[TIMESTAMP_BYTES], author[RK_AUTHOR_BYTES + 1];

	snprintf(type, sizeof type, "%s%s", rk_entry_type_name(entry->type),
		 marks(entry));
	timestamp_format(entry->time_ms, time);
	rk_entry_author(entry, author);
	t->enough_width = DATA_WIDTH_ENOUGH;
	if (strcmp(type, "data") != 0)
		table_set_optional(t, optional);
	else if (t->optional == nullptr)
		table_set_optional(t, optional_for_data);
	table_number(t, nullptr, "INDEX", 1, entry->index);
	table_number(t, nullptr, "TERM", 1, entry->term);
	table_text(t, nullptr, "TYPE", -1, type);
	table_text(t, nullptr, "TIME", -1, time);
	table_text(t, nullptr, "AUTHOR", 0, author);
	table_number(t, nullptr, "SIZE", 1, entry->len);
	table_text(t, nullptr, "KEY", 0, key);
	table_data(t, "DATA", -1, entry->data,
		   entry->len < most ? entry->len : most);
	table_end_row(t);
	if (t->row_count == TABLE_ROWS)
		table_flush(t);
}

/* ---- fixed columns ---- */

/* Print a key, and escape even its blanks, so that the key is one field.
 * Returns the width. */
static size_t
print_key(FILE *to, const char *key)
{
	size_t width = 0, len;

	for (;; key += len + 1) {
		len = strcspn(key, " ");
		width += cmd_print_escaped(to, key, len);
		if (key[len] == '\0')
			return width;
		width += (size_t)fprintf(to, "\\x20");
	}
}

/* Returns the width. */
static size_t
print_type(FILE *to, const struct rows *r, const struct rk_entry *entry,
	   const char *key)
{
	const char *name = rk_entry_type_name(entry->type);
	size_t width = strlen(name) + strlen(marks(entry));

	fputs(name, to);
	if (key[0] != '\0' && !r->has_key_column) {
		putc(':', to);
		width += 1 + print_key(to, key);
	}
	fputs(marks(entry), to);
	return width;
}

static void
widen(size_t *column, size_t width)
{
	if (width > *column && width <= WIDTH_MOST)
		*column = width;
}

static void
pad(size_t column, size_t width)
{
	for (; width < column; width++)
		putchar(' ');
}

static void
print_fixed(struct rows *r, const struct rk_entry *entry, const char *key)
{
	char text[128];
	size_t len;

	len = cmd_put_number(text, entry->index, 8, ' ');
	text[len++] = ' ';
	len += cmd_put_number(text + len, entry->term, 5, ' ');
	text[len++] = ' ';
	fwrite(text, 1, len, stdout);
	len = print_type(stdout, r, entry, key);
	if (r->has_keys)
		widen(&r->type_width, len);
	pad(r->type_width, len);
	text[0] = ' ';
	timestamp_format(entry->time_ms, text + 1);
	len = 1 + TIMESTAMP_LEN;
	text[len++] = ' ';
	len += cmd_put_number(text + len, entry->len, 7, ' ');
	text[len++] = ' ';
	fwrite(text, 1, len, stdout);
	if (r->has_key_column) {
		len = print_key(stdout, key);
		widen(&r->key_width, len);
		pad(r->key_width, len);
		putchar(' ');
	}
	cmd_print_escaped(stdout, entry->data, entry->len);
	putchar('\n');
}

/* Fit the columns to the held rows. Without keys they stay as they are: scripts
 * may count on their positions. */
static void
measure(struct rows *r)
{
	const struct held_row *row;
	char *text = nullptr;
	size_t len;
	FILE *scratch = open_memstream(&text, &len);

	if (scratch == nullptr)
		abort();
	r->type_width = TYPE_WIDTH;
	r->key_width = KEY_WIDTH;
	for (row = r->held; r->has_keys && row < r->held + r->held_count;
	     row++) {
		widen(&r->type_width,
		      print_type(scratch, r, &row->entry, row->key));
		widen(&r->key_width, print_key(scratch, row->key));
	}
	fclose(scratch);
	free(text);
}

static void
print_held(struct rows *r)
{
	struct held_row *row;

	measure(r);
	if (!r->has_headings)
		printf("%8s %5s %-*s %-24s %7s %-*sDATA\n", "INDEX", "TERM",
		       (int)r->type_width, "TYPE", "TIME", "SIZE",
		       r->has_key_column ? (int)r->key_width + 1 : 0,
		       r->has_key_column ? "KEY" : "");
	r->has_headings = true;
	for (row = r->held; row < r->held + r->held_count; row++) {
		print_fixed(r, &row->entry, row->key);
		free((void *)row->entry.data);
	}
	free(r->held);
	r->held = nullptr;
}

static void
hold(struct rows *r, const struct rk_entry *entry, const char *key)
{
	void *data = malloc(entry->len + 1);
	struct held_row *row;

	if (r->held == nullptr)
		r->held = calloc(TABLE_ROWS, sizeof *r->held);
	if (r->held == nullptr || data == nullptr)
		abort();
	row = &r->held[r->held_count++];
	row->entry = *entry;
	row->entry.data = memcpy(data, entry->data, entry->len);
	memcpy(row->key, key, strlen(key) + 1);
	r->held_bytes += entry->len;
	if (r->held_count == TABLE_ROWS || r->held_bytes >= HELD_BYTES)
		print_held(r);
}

/* ---- both ---- */

void
rows_print(struct rows *r, const struct rk_entry *entry)
{
	char key[RK_KEY_BYTES + 1];

	if (rk_entry_key(entry, key))
		r->has_keys = true;
	else
		key[0] = '\0';
	if (r->table.terminal_width > 0)
		add_to_table(&r->table, entry, key);
	else if (r->type_width == 0)
		hold(r, entry, key);
	else
		print_fixed(r, entry, key);
}

void
rows_flush(struct rows *r)
{
	if (r->held != nullptr)
		print_held(r);
	table_flush(&r->table);
}
