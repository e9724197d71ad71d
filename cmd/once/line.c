/* line.c - the command in a crontab's line, and the name of its job. */

#include "once/line.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/mem.h"

#define BLANKS    " \t"
#define OPERATORS ";|&<>()"
#define VARIABLE                                                               \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define NAME_BYTES VARIABLE ".-"

/* ---- the forms of a command ---- */

static size_t
trimmed_len(const char *text, size_t len)
{
	while (len > 0 && strchr(BLANKS, text[len - 1]) != nullptr)
		len--;
	return len;
}

/* The text up to `%`, without the backslash before each byte of `escapable`. */
static char *
cut_at_percent(const char *text, const char *escapable)
{
	char *const command = mem_alloc(strlen(text) + 1, 1);
	size_t len = 0;

	for (; *text != '\0' && *text != '%'; text++) {
		if (text[0] == '\\' && text[1] != '\0' &&
		    strchr(escapable, *++text) == nullptr)
			command[len++] = '\\';
		command[len++] = *text;
	}
	command[trimmed_len(command, len)] = '\0';
	return command;
}

char *
line_command(const char *text)
{
	return cut_at_percent(text, "%\\");
}

static bool
is_command(const char *form, size_t len, const char *command)
{
	len = trimmed_len(form, len);
	return trimmed_len(command, strlen(command)) == len &&
	       memcmp(form, command, len) == 0;
}

enum line_form
line_form_of(const char *text, const char *command)
{
	char *const debian = line_command(text);
	char *const cronie = cut_at_percent(text, "%");
	enum line_form form = FORM_NONE;

	if (is_command(debian, strlen(debian), command))
		form = FORM_DEBIAN;
	else if (is_command(cronie, strlen(cronie), command))
		form = FORM_CRONIE;
	else if (is_command(text, strcspn(text, "#"), command))
		form = FORM_BUSYBOX;
	mem_free(debian);
	mem_free(cronie);
	return form;
}

/* ---- the name ---- */

bool
line_is_name(const char *word, size_t len)
{
	return len > 0 && len <= LINE_WORD_BYTES && word[0] != '.' &&
	       strspn(word, NAME_BYTES) >= len;
}

static const char *
skip_blanks(const char *at)
{
	return at + strspn(at, BLANKS);
}

const char *
line_given_name(const char *command)
{
	const char *at = strrchr(command, '#');

	if (at == nullptr || at == command || strchr(BLANKS, at[-1]) == nullptr)
		return nullptr;
	at = skip_blanks(at + 1);
	if (strncmp(at, "job:", strlen("job:")) != 0)
		return nullptr;
	at = skip_blanks(at + strlen("job:"));
	return line_is_name(at, strlen(at)) ? at : nullptr;
}

/* The next word after the shell's word at `at`. If the word has a substitution
 * or an open quote, its end is not sure, and the result is "". */
static const char *
skip_word(const char *at)
{
	char quote = '\0';

	for (; *at != '\0'; at++) {
		if (quote == '\0' && strchr(BLANKS OPERATORS, *at) != nullptr)
			break;
		if (*at == quote)
			quote = '\0';
		else if (quote == '\'')
			continue;
		else if (*at == '`' ||
			 (*at == '$' && strchr("({['", at[1]) != nullptr))
			return "";
		else if (*at == '\\' && at[1] != '\0')
			at++;
		else if (quote == '\0' && (*at == '\'' || *at == '"'))
			quote = *at;
	}
	return skip_blanks(at);
}

/* Skip a leading `cd DIR &&`, and then all words `VARIABLE=value`. */
static const char *
find_program(const char *at)
{
	if (strncmp(at, "cd", 2) == 0 && strspn(at + 2, BLANKS) > 0) {
		const char *const rest = skip_word(skip_blanks(at + 2));

		if (strncmp(rest, "&&", 2) == 0)
			at = skip_blanks(rest + 2);
	}
	while (strspn(at, VARIABLE) > 0 && at[strspn(at, VARIABLE)] == '=')
		at = skip_word(at);
	return at;
}

void
line_name(const char *user, const char *command, char name[LINE_NAME_BYTES])
{
	const char *const given = line_given_name(command);
	const char *const path = find_program(command);
	const size_t path_len = strcspn(path, BLANKS OPERATORS);
	const char *const slash = memrchr(path, '/', path_len);
	const char *const file = slash != nullptr ? slash + 1 : path;
	const size_t len = (size_t)(path + path_len - file);
	const bool is_plain = strspn(path, NAME_BYTES "/~") == path_len &&
			      line_is_name(file, len);
	struct bytes both = {};

	if (given != nullptr) {
		snprintf(name, LINE_NAME_BYTES, "%s", given);
		return;
	}
	bytes_printf(&both, "%s\n%s", user, command);
	snprintf(name, LINE_NAME_BYTES, "%.*s-%06" PRIx64,
		 is_plain ? (int)len : 3, is_plain ? file : "job",
		 hash_bytes(both.data, both.len) >> 40);
	bytes_close(&both);
}
