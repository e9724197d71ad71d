/* settings_changed.c - what has changed in a running member's file of
 * settings. */

#include "member/settings/settings_changed.h"

#include <string.h>
#include <sys/stat.h>

#include "base/bytes.h"
#include "base/conf_file.h"
#include "base/mem.h"
#include "member/settings/settings.h"

/* All lines with one name. */
struct row {
	char *name;
	struct bytes values; /* Each ends with a newline. */
};

struct settings_lines {
	char *path;
	struct row *rows;
	size_t count;
	size_t cap;
};

static struct row *
find_row(const struct settings_lines *l, const char *name)
{
	size_t i;

	for (i = 0; i < l->count; i++) {
		if (strcmp(l->rows[i].name, name) == 0)
			return &l->rows[i];
	}
	return nullptr;
}

static enum rk_code
add_line(void *user, const struct conf_line *line, struct rk_error *err)
{
	struct settings_lines *l = user;
	struct row *row = find_row(l, line->name);

	(void)err;
	if (row == nullptr) {
		l->rows = mem_grow(l->rows, &l->cap, l->count + 1,
				   sizeof *l->rows);
		row = &l->rows[l->count++];
		*row = (struct row){.name = mem_strdup(line->name)};
	}
	bytes_printf(&row->values, "%s\n", line->value);
	return RK_OK;
}

/* Null after an error. */
static struct settings_lines *
read_lines(const char *path, struct rk_error *err)
{
	struct settings_lines *l = mem_alloc(1, sizeof *l);

	l->path = mem_strdup(path);
	if (conf_file_read(path, "", add_line, l, err) == RK_OK)
		return l;
	settings_lines_free(l);
	return nullptr;
}

struct settings_lines *
settings_lines_new(const struct rk_settings *s)
{
	struct rk_error ignored;
	struct stat file;

	/* To open a pipe again could block. */
	if (s == nullptr || stat(settings_path(s), &file) < 0 ||
	    !S_ISREG(file.st_mode))
		return nullptr;
	return read_lines(settings_path(s), &ignored);
}

void
settings_lines_free(struct settings_lines *l)
{
	size_t i;

	if (l == nullptr)
		return;
	for (i = 0; i < l->count; i++) {
		mem_free(l->rows[i].name);
		bytes_close(&l->rows[i].values);
	}
	mem_free(l->rows);
	mem_free(l->path);
	mem_free(l);
}

static bool
has_row(const struct settings_lines *l, const struct row *row)
{
	const struct row *own = find_row(l, row->name);

	return own != nullptr && own->values.len == row->values.len &&
	       memcmp(own->values.data, row->values.data, own->values.len) == 0;
}

void
settings_lines_warn(const struct settings_lines *before,
		    const struct trace *trace)
{
	struct bytes names = {};
	struct settings_lines *now;
	struct rk_error err;
	size_t i;

	if (before == nullptr)
		return;
	now = read_lines(before->path, &err);
	if (now == nullptr) {
		trace_line(trace, TRACE_WARNING, "a restart would fail: %s",
			   err.text);
		return;
	}
	for (i = 0; i < now->count; i++) {
		if (!has_row(before, &now->rows[i]))
			bytes_printf(&names, " %s", now->rows[i].name);
	}
	for (i = 0; i < before->count; i++) {
		if (find_row(now, before->rows[i].name) == nullptr)
			bytes_printf(&names, " %s", before->rows[i].name);
	}
	if (names.len != 0)
		trace_line(trace, TRACE_WARNING,
			   "%s: these changed settings need a restart:%.*s",
			   now->path, (int)names.len, (const char *)names.data);
	bytes_close(&names);
	settings_lines_free(now);
}
