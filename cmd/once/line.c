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
	return line_passed(text, FORM_DEBIAN);
}

char *
line_passed(const char *text, enum line_form form)
{
	char *command;

	if (form != FORM_BUSYBOX)
		return cut_at_percent(text, form == FORM_DEBIAN ? "%\\" : "%");
	command = mem_strdup(text);
	command[trimmed_len(command, strcspn(command, "#"))] = '\0';
	return command;
}

char *
line_input(const char *text, enum line_form form)
{
	char *const input = mem_alloc(strlen(text) + 2, 1);
	size_t len = 0;

	while (*text != '\0' && *text != '%')
		text += text[0] == '\\' && text[1] != '\0' ? 2 : 1;
	if (*text == '\0' || form == FORM_BUSYBOX)
		return input;
	while (*++text != '\0') {
		if (text[0] == '\\' && text[1] == '%')
			input[len++] = *++text;
		else
			input[len++] = *text == '%' ? '\n' : *text;
	}
	if (len > 0 && input[len - 1] != '\n')
		input[len] = '\n';
	return input;
}

enum line_form
line_form_of(const char *text, const char *command)
{
	const char *const begin = command + strspn(command, BLANKS);
	const size_t len = trimmed_len(begin, strlen(begin));
	enum line_form form = FORM_DEBIAN;

	for (; form != FORM_NONE; form--) {
		char *const passed = line_passed(text, form);
		const bool is_same = strlen(passed) == len &&
				     memcmp(passed, begin, len) == 0;

		mem_free(passed);
		if (is_same)
			break;
	}
	return form;
}

bool
line_is_guarded(const char *command)
{
	static const char *const tests[] = {"test ", "[ ", "[[ ",
					    "command -v "};

	for (size_t i = 0; i < LEN(tests); i++) {
		if (strncmp(command, tests[i], strlen(tests[i])) == 0)
			return strstr(command, "&&") != nullptr &&
			       strstr(command, "||") == nullptr;
	}
	return false;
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

bool
line_has_hash(const char *name)
{
	const char *const dash = strrchr(name, '-');

	return dash != nullptr && strlen(dash + 1) == 6 &&
	       strspn(dash + 1, "0123456789abcdef") == 6;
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
