/* cmd_print.c - print messages, errors and text. */

#include <errno.h>
#include <inttypes.h>
#include <locale.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wchar.h>

#include "base/bytes.h"
#include "base/journal.h"
#include "shared/cmd_progress.h"

/* errno of the first failed write to stdout; 0: none. */
static int output_error;

bool
cmd_is_written(void)
{
	if (ferror(stdout) && output_error == 0)
		output_error = errno;
	return output_error == 0;
}

bool
cmd_flush(void)
{
	fflush(stdout);
	return cmd_is_written();
}

bool
cmd_has_lost_reader(void)
{
	return output_error == EPIPE;
}

static bool
is_open_to_others(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
	       (st.st_mode & (S_IRWXG | S_IRWXO)) != 0;
}

void
cmd_protect_output(const struct cmd *c)
{
	if (!is_open_to_others(STDOUT_FILENO))
		return;
	/* Some file systems ignore this without an error. */
	(void)fchmod(STDOUT_FILENO, 0600);
	if (is_open_to_others(STDOUT_FILENO))
		cmd_warn(c, "other users may have access to the output file, "
			    "and its mode cannot be changed");
}

/* The length of the UTF-8 character at `p`, whose number is put in `*code`. If
 * the bytes are not valid UTF-8, return 0, and put the first byte there. */
static size_t
utf8_decode(const unsigned char *p, size_t len, uint32_t *code)
{
	const size_t size = bytes_utf8_length(p, len);

	*code = size == 0 ? p[0] : bytes_utf8_code(p, size);
	return size;
}

/* The columns that a character occupies. Output is UTF-8 in every locale, so
 * the user's locale is not asked. */
static size_t
character_width(uint32_t code)
{
	static locale_t utf8;
	locale_t before;
	int width;

	if (code < 0x80)
		return 1;
	if (utf8 == (locale_t)0)
		utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	before = uselocale(utf8);
	width = wcwidth((wchar_t)code);
	uselocale(before);
	return width < 0 ? 1 : (size_t)width;
}

static bool
is_control(unsigned char c)
{
	return c < 0x20 || c == 0x7f;
}

void
cmd_print_json_text(FILE *to, const char *text)
{
	const unsigned char *p = (const unsigned char *)text;
	size_t left = strlen(text);
	uint32_t code;
	size_t len;

	fputc('"', to);
	for (; left > 0; p += len, left -= len) {
		len = utf8_decode(p, left, &code);
		if (len == 0) {
			fputs("\\ufffd", to);
			len = 1;
		} else if (is_control(p[0])) {
			fprintf(to, "\\u%04x", p[0]);
		} else {
			if (p[0] == '"' || p[0] == '\\')
				fputc('\\', to);
			fwrite(p, 1, len, to);
		}
	}
	fputc('"', to);
}

/* Whether a terminal would interpret this character instead of showing it: a
 * control character beyond ASCII, or one that changes the direction of text. */
static bool
is_terminal_control(uint32_t code)
{
	return (code >= 0x80 && code < 0xa0) ||
	       (code >= 0x202a && code <= 0x202e) ||
	       (code >= 0x2066 && code <= 0x2069);
}

/* The number of ASCII bytes at `p` that need no escape. */
static size_t
plain_length(const unsigned char *p, size_t len)
{
	size_t i = 0;

	while (i < len && p[i] >= 0x20 && p[i] < 0x7f && p[i] != '\\')
		i++;
	return i;
}

size_t
cmd_print_escaped(FILE *to, const void *data, size_t len)
{
	const unsigned char *p = data;
	size_t width = 0, size, i;
	uint32_t code;

	for (; len > 0; p += size, len -= size) {
		size = plain_length(p, len);
		if (size > 0) {
			fwrite(p, 1, size, to);
			width += size;
			continue;
		}
		size = utf8_decode(p, len, &code);
		if (p[0] == '\\' || p[0] == '\n' || p[0] == '\t') {
			fputs(p[0] == '\n'   ? "\\n"
			      : p[0] == '\t' ? "\\t"
					     : "\\\\",
			      to);
			width += 2;
		} else if (size > 1 && !is_terminal_control(code)) {
			fwrite(p, 1, size, to);
			width += character_width(code);
		} else {
			size += size == 0;
			for (i = 0; i < size; i++)
				fprintf(to, "\\x%02x", p[i]);
			width += 4 * size;
		}
	}
	return width;
}

static void
begin_message(struct cmd_message *m)
{
	*m = (struct cmd_message){};
	m->to = open_memstream(&m->text, &m->len);
	if (m->to == nullptr)
		abort();
}

void
cmd_message_begin(struct cmd_message *m, const struct cmd *c, int priority)
{
	begin_message(m);
	fputs(journal_prefix(STDERR_FILENO, priority), m->to);
	if (!journal_adds_name(STDERR_FILENO))
		fprintf(m->to, "%s: ", c->spec->name);
}

void
cmd_message_end(struct cmd_message *m)
{
	if (fclose(m->to) != 0)
		abort();
	fwrite(m->text, 1, m->len, stderr);
	free(m->text);
}

/* A message may quote a key or a value, which must not control the terminal. */
static void
print_message(FILE *to, int priority, const char *text)
{
	const unsigned char *p = (const unsigned char *)text;
	size_t len = strlen(text), at = 0, size;
	uint32_t code;

	while (at < len) {
		size = utf8_decode(p + at, len - at, &code);
		size += size == 0;
		if (!is_terminal_control(code) &&
		    (!is_control(p[at]) || p[at] == '\t')) {
			at += size;
			continue;
		}
		fwrite(p, 1, at, to);
		if (p[at] == '\n')
			fprintf(to, "\n%s",
				journal_prefix(STDERR_FILENO, priority));
		else
			cmd_print_escaped(to, p + at, size);
		p += at + size;
		len -= at + size;
		at = 0;
	}
	fprintf(to, "%s\n", (const char *)p);
}

static void __attribute__((format(printf, 3, 0)))
print_line(const struct cmd *c, int priority, const char *format, va_list args)
{
	struct cmd_message m;
	char *text;

	if (vasprintf(&text, format, args) < 0)
		abort();
	/* Keeps output and messages in order on a terminal. */
	(void)cmd_flush();
	cmd_message_begin(&m, c, priority);
	print_message(m.to, priority, text);
	cmd_message_end(&m);
	free(text);
}

void
cmd_warn(const struct cmd *c, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	print_line(c, LOG_WARNING, format, args);
	va_end(args);
}

void
cmd_note(const struct cmd *c, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	if (!c->quiet)
		print_line(c, LOG_INFO, format, args);
	va_end(args);
}

size_t
cmd_print_cut(FILE *to, const char *text, size_t width)
{
	const unsigned char *p = (const unsigned char *)text;
	size_t len = strlen(text), used = 0, at = 0, kept = 0, size;
	uint32_t code;

	while (at < len && (size = utf8_decode(p + at, len - at, &code)) > 0 &&
	       used + character_width(code) <= width) {
		used += character_width(code);
		at += size;
		if (used < width)
			kept = at;
	}
	fwrite(text, 1, at < len ? kept : len, to);
	if (at < len)
		fputs("…", to);
	return used;
}

void
cmd_print_word(const char *option, const char *value)
{
	const size_t size = 4 * strlen(value) + sizeof "...";
	char *word = malloc(size);

	if (word == nullptr)
		abort();
	printf(" %s%s", option, rk_shell_word(value, word, size));
	free(word);
}

void
cmd_print_bar(double width)
{
	static const char *const eighth[] = {"",  "▏", "▎", "▍",
					     "▌", "▋", "▊", "▉"};
	unsigned eighths = (unsigned)(width * 8 + 0.5);

	if (eighths == 0 || cmd_terminal_width() == 0)
		return;
	putchar(' ');
	for (; eighths >= 8; eighths -= 8)
		fputs("█", stdout);
	fputs(eighth[eighths], stdout);
}

static void
print_problem(FILE *to, const struct cmd *c, const struct rk_error *err,
	      const char *outcome)
{
	const bool may_repeat =
		!c->would_repeat &&
		(err->code == RK_UNREACHABLE || err->code == RK_NO_LEADER);

	fprintf(to, "{\"type\":\"/v1/problems/%s%s\",\"exit\":%d,",
		err->code == RK_UNKNOWN ? "outcome-" : "",
		rk_code_name(err->code), err->code);
	fprintf(to, "\"detail\":");
	cmd_print_json_text(to, err->text);
	fprintf(to, ",\"outcome\":\"%s\",\"retryable\":%s", outcome,
		may_repeat ? "true" : "false");
	if (c->unconfirmed > 0)
		fprintf(to, ",\"unconfirmed\":%" PRIu64, c->unconfirmed);
	if (err->hint[0] != '\0') {
		fprintf(to, ",\"hint\":");
		cmd_print_json_text(to, err->hint);
	}
	fprintf(to, "}\n");
}

/* Whether the hint has a command that talks to the cluster. */
static bool
suggests_client(const char *hint)
{
	static const char *const commands[] = {"raft-status",  "raft-member ",
					       "raft-each --", "raft-once --",
					       "raft-forget ", "raft-node skip",
					       "raft-bench "};
	size_t i;

	for (i = 0; i < sizeof commands / sizeof *commands; i++) {
		if (strstr(hint, commands[i]) != nullptr)
			return true;
	}
	return false;
}

static void
print_error(const struct cmd *c, const struct rk_error *err,
	    const char *outcome)
{
	const char *prefix = journal_prefix(STDERR_FILENO, LOG_ERR);
	struct cmd_message m;

	if (c->json) {
		begin_message(&m);
		fputs(prefix, m.to);
		print_problem(m.to, c, err, outcome);
		cmd_message_end(&m);
		return;
	}
	cmd_message_begin(&m, c, LOG_ERR);
	print_message(m.to, LOG_ERR, err->text);
	if (err->hint[0] != '\0') {
		fprintf(m.to, "%s  ", prefix);
		print_message(m.to, LOG_ERR, err->hint);
	}
	/* Without them it would go to another cluster, or in clear text. */
	if (suggests_client(err->hint) && cmd_given_options()[0] != '\0') {
		fprintf(m.to,
			"%s  give that command the same options:", prefix);
		print_message(m.to, LOG_ERR, cmd_given_options());
	}
	cmd_message_end(&m);
}

void
cmd_add_patience(const struct cmd *c, struct rk_error *err)
{
	const size_t len = strlen(err->hint);

	if ((err->code == RK_UNREACHABLE || err->code == RK_NO_LEADER ||
	     err->code == RK_UNKNOWN) &&
	    c->client.timeout_ms != 0)
		snprintf(err->hint + len, sizeof err->hint - len,
			 "%swith -t 0, %s waits out an outage",
			 len > 0 ? "; " : "", c->spec->name);
}

int
cmd_fail(const struct cmd *c, const struct rk_error *err)
{
	const char *outcome = c->done[0] != '\0' ? "partial" : "none";
	struct rk_error shown = *err;

	(void)cmd_flush();
	if (err->code == RK_UNKNOWN || c->may_have_more)
		outcome = "unknown";
	if (err->code == RK_UNREACHABLE || err->code == RK_DENIED)
		cmd_add_sources(&shown);
	print_error(c, &shown, outcome);
	return (int)err->code;
}

void
cmd_done(struct cmd *c, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(c->done, sizeof c->done, format, args);
	va_end(args);
}

int
cmd_finish(const struct cmd *c, int status)
{
	bool is_done = c->done[0] != '\0';
	struct rk_error err;

	cmd_progress_end();
	if (cmd_flush() && fclose(stdout) == 0)
		return status;
	if (output_error == 0)
		output_error = errno;
	cmd_error(&err, is_done ? RK_UNKNOWN : RK_FAILED, c->done,
		  "write to standard output: %s", strerror(output_error));
	if (output_error != EPIPE)
		print_error(c, &err, is_done ? "applied" : "none");
	if (status)
		return status;
	return c->spec->failure != 0 ? c->spec->failure : (int)err.code;
}

enum rk_code
cmd_error(struct rk_error *err, enum rk_code code, const char *hint,
	  const char *format, ...)
{
	va_list args;

	*err = (struct rk_error){.code = code};
	va_start(args, format);
	vsnprintf(err->text, sizeof err->text, format, args);
	va_end(args);
	if (hint != nullptr)
		snprintf(err->hint, sizeof err->hint, "%s", hint);
	return code;
}
