/* rows.c - print entries in columns. */

#include <string.h>

#include "dump/rows.h"
#include "raftkit_authors.h"

#define KEY_WIDTH 16

/* A terminal's columns are measured over this many rows at a time. */
#define TABLE_ROWS 1000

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
	/* Escape only what can fit; a character has up to four bytes. */
	size_t most = 4 * t->terminal_width;
	char type[48], time[CMD_TIME_BYTES], author[RK_AUTHOR_BYTES + 1];

	snprintf(type, sizeof type, "%s%s", rk_entry_type_name(entry->type),
		 marks(entry));
	cmd_format_time(time, entry->time_ms);
	rk_entry_author(entry, author);
	table_number(t, NULL, "INDEX", 1, entry->index);
	table_number(t, NULL, "TERM", 1, entry->term);
	table_text(t, NULL, "TYPE", -1, type);
	table_text(t, NULL, "TIME", -1, time);
	table_text(t, NULL, "AUTHOR", 0, author);
	table_number(t, NULL, "SIZE", 1, entry->len);
	table_text(t, NULL, "KEY", 0, key);
	table_data(t, "DATA", -1, entry->data,
		   entry->len < most ? entry->len : most);
	table_end_row(t);
	if (t->row_count == TABLE_ROWS)
		table_flush(t);
}

/* Also escape blanks, so that the key is one field. Returns the width. */
static size_t
print_key(const char *key)
{
	size_t width = 0, len;

	for (;; key += len + 1) {
		len = strcspn(key, " ");
		width += cmd_print_escaped(stdout, key, len);
		if (key[len] == '\0')
			return width;
		width += (size_t)printf("\\x20");
	}
}

static void
print_fixed(const struct rk_entry *entry, const char *key, bool has_key_column)
{
	char text[128];
	size_t len;

	len = cmd_put_number(text, entry->index, 8, ' ');
	text[len++] = ' ';
	len += cmd_put_number(text + len, entry->term, 5, ' ');
	text[len++] = ' ';
	fwrite(text, 1, len, stdout);
	fputs(rk_entry_type_name(entry->type), stdout);
	if (key[0] != '\0' && !has_key_column) {
		putchar(':');
		print_key(key);
	}
	fputs(marks(entry), stdout);
	text[0] = ' ';
	len = 1 + cmd_format_time(text + 1, entry->time_ms);
	text[len++] = ' ';
	len += cmd_put_number(text + len, entry->len, 7, ' ');
	text[len++] = ' ';
	fwrite(text, 1, len, stdout);
	if (has_key_column) {
		len = print_key(key);
		printf("%*s ", len < KEY_WIDTH ? (int)(KEY_WIDTH - len) : 0,
		       "");
	}
	cmd_print_escaped(stdout, entry->data, entry->len);
	putchar('\n');
}

void
rows_print(struct rows *r, const struct rk_entry *entry)
{
	char key[RK_KEY_BYTES + 1];

	if (!rk_entry_key(entry, key))
		key[0] = '\0';
	if (r->table.terminal_width > 0) {
		add_to_table(&r->table, entry, key);
		return;
	}
	if (!r->has_headings)
		printf("%8s %5s %-4s %-24s %7s %-*sDATA\n", "INDEX", "TERM",
		       "TYPE", "TIME", "SIZE",
		       r->has_key_column ? KEY_WIDTH + 1 : 0,
		       r->has_key_column ? "KEY" : "");
	r->has_headings = true;
	print_fixed(entry, key, r->has_key_column);
}
