/* print.c - print messages, errors and text. */

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "shared/progress.h"

/* Why stdout, of which there is one, did not take all. */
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

static void __attribute__((format(printf, 2, 0)))
print_line(const struct cmd *c, const char *format, va_list args)
{
	/* Keeps output and messages in order on a terminal. */
	(void)cmd_flush();
	fprintf(stderr, "%s: ", c->spec->name);
	vfprintf(stderr, format, args);
	fputc('\n', stderr);
}

void
cmd_warn(const struct cmd *c, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	print_line(c, format, args);
	va_end(args);
}

void
cmd_note(const struct cmd *c, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	if (!c->quiet)
		print_line(c, format, args);
	va_end(args);
}

/* The length of the UTF-8 character at `p`; 0 if the bytes are not one. */
static size_t
utf8_length(const unsigned char *p, size_t len)
{
	static const uint32_t smallest[] = {0, 0, 0x80, 0x800, 0x10000};
	size_t need = p[0] < 0x80       ? 1
		      : p[0] >> 5 == 6  ? 2
		      : p[0] >> 4 == 14 ? 3
		      : p[0] >> 3 == 30 ? 4
					: 0;
	uint32_t code;
	size_t i;

	if (need <= 1 || need > len)
		return need == 1;
	code = p[0] & (0x7fU >> need);
	for (i = 1; i < need; i++) {
		if ((p[i] & 0xc0) != 0x80)
			return 0;
		code = code << 6 | (p[i] & 0x3fU);
	}
	if (code < smallest[need] || code > 0x10ffff ||
	    (code >= 0xd800 && code < 0xe000))
		return 0;
	return need;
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
	size_t len;

	fputc('"', to);
	for (; left > 0; p += len, left -= len) {
		len = utf8_length(p, left);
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

/* Whether a terminal would also obey this character of `size` bytes instead of
 * showing it: a control character beyond ASCII, or one that changes the
 * direction of the text behind it (U+202A to U+202E, U+2066 to U+2069). */
static bool
is_obeyed(const unsigned char *p, size_t size)
{
	if (size == 2)
		return p[0] == 0xc2 && p[1] < 0xa0;
	return size == 3 && p[0] == 0xe2 &&
	       ((p[1] == 0x80 && p[2] >= 0xaa && p[2] <= 0xae) ||
		(p[1] == 0x81 && p[2] >= 0xa6 && p[2] <= 0xa9));
}

/* How many bytes from `p` on are printed as they are, and are ASCII. */
static size_t
plain_length(const unsigned char *p, size_t len)
{
	size_t i = 0;

	while (i < len && p[i] >= 0x20 && p[i] < 0x7f && p[i] != '\\')
		i++;
	return i;
}

void
cmd_print_escaped(FILE *to, const void *data, size_t len, bool is_terminal)
{
	const unsigned char *p = data;
	size_t size, i;

	for (; len > 0; p += size, len -= size) {
		size = plain_length(p, len);
		if (size > 0) {
			fwrite(p, 1, size, to);
			continue;
		}
		size = utf8_length(p, len);
		if (p[0] == '\\')
			fputs("\\\\", to);
		else if (p[0] == '\n')
			fputs("\\n", to);
		else if (p[0] == '\t')
			fputs("\\t", to);
		else if (size > 0 && !is_control(p[0]) &&
			 !(is_terminal && is_obeyed(p, size)))
			fwrite(p, 1, size, to);
		else
			for (i = 0; i == 0 || i < size; i++)
				fprintf(to, "\\x%02x", p[i]);
		if (size == 0)
			size = 1;
	}
}

static void
print_problem(const struct rk_error *err, const char *outcome)
{
	bool may_repeat =
		err->code == RK_UNREACHABLE || err->code == RK_NO_LEADER;

	fprintf(stderr, "{\"type\":\"/v1/problems/%s%s\",\"exit\":%d,",
		err->code == RK_UNKNOWN ? "outcome-" : "",
		rk_code_name(err->code), err->code);
	fprintf(stderr, "\"detail\":");
	cmd_print_json_text(stderr, err->text);
	fprintf(stderr, ",\"outcome\":\"%s\",\"retryable\":%s", outcome,
		may_repeat ? "true" : "false");
	if (err->hint[0] != '\0') {
		fprintf(stderr, ",\"hint\":");
		cmd_print_json_text(stderr, err->hint);
	}
	fprintf(stderr, "}\n");
}

static void
print_error(const struct cmd *c, const struct rk_error *err,
	    const char *outcome)
{
	if (c->json) {
		print_problem(err, outcome);
		return;
	}
	fprintf(stderr, "%s: %s\n", c->spec->name, err->text);
	if (err->hint[0] != '\0')
		fprintf(stderr, "  %s\n", err->hint);
}

int
cmd_fail(const struct cmd *c, const struct rk_error *err)
{
	const char *outcome = c->done[0] != '\0' ? "partial" : "none";

	(void)cmd_flush();
	if (err->code == RK_UNKNOWN || c->may_have_more)
		outcome = "unknown";
	print_error(c, err, outcome);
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
	if (status != RK_OK)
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
	if (hint != NULL)
		snprintf(err->hint, sizeof err->hint, "%s", hint);
	return code;
}
