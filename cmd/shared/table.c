/* table.c - print rows as aligned columns or as JSON Lines. */

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "shared/table.h"

/* Where rows are cut, one long cell must not push the rest of every row off the
 * screen. A wider cell shifts only its own row. */
#define CUT_COLUMN_WIDTH 32

/* Precedes the cells of a highlighted row. No escaped text has this byte. */
#define HIGHLIGHT_MARK '\033'

/* Print the name of a JSON field; false if the table has no such field. */
static bool
begin_field(struct table *t, const char *name)
{
	if (!t->is_json || name == nullptr)
		return false;
	printf("%c\"%s\":", t->field_count++ == 0 ? '{' : ',', name);
	return true;
}

static void
widen(struct table *t, struct table_column *column, size_t width)
{
	if (width > column->widest)
		column->widest = width;
	if (t->terminal_width > 0 && width > CUT_COLUMN_WIDTH)
		width = CUT_COLUMN_WIDTH;
	if (width <= column->width)
		return;
	/* The last column moves no other. */
	if (column + 1 < t->columns + t->column_count)
		t->has_headings = false;
	column->width = width;
}

static FILE *
cells(struct table *t)
{
	if (t->cells == nullptr)
		t->cells = open_memstream(&t->text, &t->len);
	if (t->cells == nullptr)
		abort();
	return t->cells;
}

void
table_highlight(struct table *t)
{
	if (t->has_colour && !t->is_json)
		putc(HIGHLIGHT_MARK, cells(t));
}

void
table_data(struct table *t, const char *heading, int width, const void *data,
	   size_t len)
{
	struct table_column *column;

	if (t->is_json || heading == nullptr)
		return;
	assert(t->field_count < TABLE_COLUMNS);
	column = &t->columns[t->field_count++];
	column->heading = heading;
	column->is_right = width > 0;
	widen(t, column, (size_t)abs(width));
	widen(t, column, cmd_print_escaped(cells(t), data, len));
	if (column->width > 0)
		widen(t, column, strlen(heading));
	putc('\0', t->cells);
}

void
table_text(struct table *t, const char *name, const char *heading, int width,
	   const char *text)
{
	if (text == nullptr) {
		table_json(t, name, nullptr);
		text = "-";
	} else if (begin_field(t, name)) {
		cmd_print_json_text(stdout, text);
	}
	table_data(t, heading, width, text, strlen(text));
}

void
table_number(struct table *t, const char *name, const char *heading, int width,
	     uint64_t number)
{
	char text[24] = "-";

	if (number != TABLE_NONE) {
		snprintf(text, sizeof text, "%" PRIu64, number);
		table_json(t, name, text);
	}
	table_data(t, heading, width, text, strlen(text));
}

void
table_json(struct table *t, const char *name, const char *json)
{
	if (begin_field(t, name))
		fputs(json != nullptr ? json : "null", stdout);
}

void
table_bool(struct table *t, const char *name, bool value)
{
	table_json(t, name, value ? "true" : "false");
}

void
table_end_row(struct table *t)
{
	if (t->is_json)
		puts("}");
	t->column_count = t->field_count;
	t->field_count = 0;
	t->row_count++;
}

/* Whether the last column fits on the terminal, or has half of its width. */
static bool
fits(const struct table *t, bool is_last_optional)
{
	const struct table_column *c = &t->columns[t->column_count - 1];
	size_t half = t->terminal_width / 2;
	size_t width = c->widest < half ? c->widest : half;

	if (is_last_optional && t->enough_width != 0 && width > t->enough_width)
		width = t->enough_width;
	for (c = t->columns; c + 1 < t->columns + t->column_count; c++)
		width += c->width > 0 && !c->is_hidden ? c->width + 1 : 0;
	return width <= t->terminal_width;
}

static void
hide_columns(struct table *t)
{
	const char *const *heading;
	struct table_column *c;

	for (heading = t->optional;
	     *heading != nullptr && !fits(t, heading[1] == nullptr);
	     heading++) {
		for (c = t->columns; strcmp(c->heading, *heading) != 0; c++)
			continue;
		t->has_headings &= c->is_hidden;
		c->is_hidden = true;
	}
}

void
table_set_optional(struct table *t, const char *const *optional)
{
	struct table_column *c;

	if (t->optional == optional)
		return;
	t->optional = optional;
	for (c = t->columns; c < t->columns + t->column_count; c++) {
		t->has_headings &= !c->is_hidden;
		c->is_hidden = false;
	}
}

/* Print the row that begins at `cell`, or the headings if that is null. Returns
 * the first cell of the next row. */
static const char *
print_row(const struct table *t, const char *cell)
{
	const size_t edge =
		t->terminal_width != 0 ? t->terminal_width : SIZE_MAX;
	const struct table_column *c;
	size_t at = 0, start = 0, from, len;
	bool is_highlighted = cell != nullptr && *cell == HIGHLIGHT_MARK;
	const char *text;
	char *row;
	FILE *to = open_memstream(&row, &len);

	if (to == nullptr)
		abort();
	if (is_highlighted) {
		fputs(TABLE_HIGHLIGHT, stdout);
		cell++;
	}
	for (c = t->columns; c < t->columns + t->column_count; c++) {
		text = cell != nullptr ? cell : c->heading;
		if (cell != nullptr)
			cell += strlen(cell) + 1;
		if (c->width == 0 || c->is_hidden)
			continue;
		from = c->is_right ? start + c->width - strlen(text) : start;
		if (at > 0 && from <= at)
			from = at + 1;
		start += c->width + 1;
		if (text[0] == '\0')
			continue;
		fprintf(to, "%*s", (int)(from - at), "");
		at = from + cmd_print_cut(to, text, SIZE_MAX);
	}
	if (fclose(to) != 0)
		abort();
	cmd_print_cut(stdout, row, edge);
	free(row);
	puts(is_highlighted ? TABLE_PLAIN : "");
	return cell;
}

void
table_flush(struct table *t)
{
	const char *cell;

	if (t->cells == nullptr)
		return;
	if (fclose(t->cells) != 0)
		abort();
	if (t->terminal_width > 0 && t->optional != nullptr)
		hide_columns(t);
	if (!t->has_headings)
		print_row(t, nullptr);
	t->has_headings = true;
	for (cell = t->text; t->row_count > 0; t->row_count--)
		cell = print_row(t, cell);
	free(t->text);
	t->cells = nullptr;
}
