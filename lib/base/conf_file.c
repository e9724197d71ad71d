/* conf_file.c - read a file of `name = value` lines. */

#include "base/conf_file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/text_file.h"

#define FILE_BYTES (1U << 20)

#define BLANKS " \t\v\f"

/* Remove blanks at both ends, in place. */
static char *
trim(char *text)
{
	size_t len;

	text += strspn(text, BLANKS);
	len = strlen(text);
	while (len != 0 && strchr(BLANKS, text[len - 1]) != nullptr)
		text[--len] = '\0';
	return text;
}

/* ---- a value ---- */

/* Remove the quotes around a value, in place. Two quotes inside stand for
 * one. */
static enum rk_code
unquote(char *text, struct rk_error *err)
{
	const char quote = *text;
	bool is_closed = false;
	char *to = text;
	char *from;

	for (from = text + 1; *from != '\0'; from++) {
		if (*from == quote && *++from != quote) {
			is_closed = true;
			break;
		}
		*to++ = *from;
	}
	from += strspn(from, BLANKS);
	if (!is_closed)
		return error_set(err, RK_USAGE, "the closing %c is missing",
				 quote);
	if (*from != '\0' && *from != '#')
		return error_set(err, RK_USAGE,
				 "'%.40s' follows the closing %c; a comment "
				 "begins with #",
				 from, quote);
	*to = '\0';
	return RK_OK;
}

/* Whether the text begins with a special quote or blank, as word processors and
 * web pages use. */
static bool
is_typographic(const char *text)
{
	static const char *const marks[] = {
		"\u201c", "\u201d", "\u201e", "\u2018", "\u00a0",
	};
	size_t i;

	for (i = 0; i < sizeof marks / sizeof marks[0]; i++) {
		if (strstr(text, marks[i]) != nullptr)
			return true;
	}
	return false;
}

/* Read the value at `text`, without quotes and without a comment after it. */
static enum rk_code
read_value(char **text, struct rk_error *err)
{
	char *p = *text += strspn(*text, BLANKS);

	if (*p == '"' || *p == '\'')
		return unquote(p, err);
	/* A # only begins a comment at the start of a word. */
	for (; *p != '\0'; p++) {
		if (*p == '#' &&
		    (p == *text || strchr(BLANKS, p[-1]) != nullptr)) {
			*p = '\0';
			break;
		}
	}
	*text = trim(*text);
	if (!is_typographic(*text))
		return RK_OK;
	error_set(err, RK_USAGE, "'%.64s' has typographic quotes or blanks",
		  *text);
	return error_hint(err, "retype them; if they are intended, put \" "
			       "around the value");
}

/* ---- a line ---- */

/* Split `line` into `setting`, whose name is null if the line has none. */
static enum rk_code
read_line(char *line, const char *form, struct conf_line *setting,
	  struct rk_error *err)
{
	char *equals;
	char *value;

	setting->name = nullptr;
	line = trim(line);
	if (*line == '\0' || *line == '#')
		return RK_OK;
	equals = strchr(line, '=');
	if (equals == nullptr) {
		error_set(err, RK_USAGE, "'%.64s' is not `key = value'", line);
		return error_hint(err, "%s", form);
	}
	*equals = '\0';
	value = equals + 1;
	if (read_value(&value, err))
		return err->code;
	line = trim(line);
	if (strncmp(line, "--", 2) == 0)
		/* Allow `--` before the name, as on a command line. */
		line += 2;
	setting->name = line;
	setting->value = value;
	return RK_OK;
}

/* ---- the file ---- */

static enum rk_code
read_file(const char *path, struct bytes *text, struct rk_error *err)
{
	FILE *in = fopen(path, "re");
	enum rk_code rc = RK_OK;

	if (in == nullptr)
		return error_set(err, RK_USAGE, "%s: %s", path,
				 strerror(errno));
	text->len = fread(bytes_reserve(text, FILE_BYTES), 1, FILE_BYTES, in);
	if (ferror(in))
		rc = error_set(err, RK_FAILED, "%s: %s", path, strerror(errno));
	else if (text->len == FILE_BYTES)
		rc = error_set(err, RK_USAGE, "%s: too long for settings",
			       path);
	fclose(in);
	return rc;
}

/* End the string `line` at the end of its line. Returns the next line, or null
 * after the last one. */
static char *
cut_line(char *line, const char *end)
{
	char *p = line + strcspn(line, "\r\n");
	bool is_pair = p[0] == '\r' && p[1] == '\n';

	if (p == end)
		return nullptr;
	*p = '\0';
	return p + 1 + is_pair;
}

enum rk_code
conf_file_read(const char *path, const char *form,
	       enum rk_code (*take)(void *user, const struct conf_line *line,
				    struct rk_error *err),
	       void *user, struct rk_error *err)
{
	struct bytes text = {};
	enum rk_code rc = read_file(path, &text, err);
	struct conf_line setting = {.path = path};
	char *line, *next;
	bool is_text;

	if (rc)
		goto out;
	is_text = text_file_decode(&text);
	bytes_append_char(&text, '\0');
	if (!is_text || strlen((char *)text.data) + 1 < text.len)
		rc = error_set(err, RK_USAGE, "%s: not a text file in UTF-8",
			       path);
	if (rc)
		goto out;
	for (line = (char *)text.data; line != nullptr && !rc; line = next) {
		next = cut_line(line, (char *)text.data + text.len - 1);
		setting.number++;
		rc = read_line(line, form, &setting, err);
		if (!rc && setting.name != nullptr)
			rc = take(user, &setting, err);
	}
	if (rc)
		error_wrap(err, "%s: line %d", path, setting.number);
out:
	bytes_close(&text);
	return rc;
}
