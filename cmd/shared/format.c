/* format.c - print an entry as a row, or as --format says. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "raftkit_keys.h"
#include "shared/cmd.h"

/* ---- a row of columns ---- */

#define KEY_WIDTH 16

size_t
cmd_terminal_width(void)
{
	struct winsize size;

	if (!isatty(STDOUT_FILENO))
		return 0;
	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) < 0 || size.ws_col == 0)
		return 80;
	return size.ws_col;
}

bool
cmd_can_erase(int fd)
{
	const char *term = getenv("TERM");

	return isatty(fd) && term != NULL && term[0] != '\0' &&
	       strcmp(term, "dumb") != 0;
}

void
cmd_print_row_names(FILE *to, struct cmd_columns columns)
{
	fprintf(to, "%8s %5s %-4s %-24s %7s ", "INDEX", "TERM", "TYPE", "TIME",
		"SIZE");
	if (columns.has_keys)
		fprintf(to, "%-*s ", KEY_WIDTH, "KEY");
	fputs("DATA\n", to);
}

/* Also escape blanks, as the key is one column, and fill up to `width`. */
static void
print_key(FILE *to, const char *key, size_t width, bool is_terminal)
{
	size_t done = 0;
	size_t len;

	for (;; key += len + 1) {
		len = strcspn(key, " ");
		cmd_print_escaped(to, key, len, is_terminal);
		done += len;
		if (key[len] == '\0')
			break;
		done += (size_t)fprintf(to, "\\x20");
	}
	for (; done < width; done++)
		fputc(' ', to);
}

/* Write a number, filled up to `width`, or a time as 2026-11-23T07:12:13.794Z.
 * printf() takes many times as long, which counts for a million rows. Both
 * return the length. */
static size_t
cmd_put_number(char *to, uint64_t number, size_t width, char fill)
{
	char digits[20];
	size_t len = 0;
	size_t at = 0;

	do
		digits[len++] = (char)('0' + number % 10);
	while ((number /= 10) > 0);
	while (at + len < width)
		to[at++] = fill;
	while (len > 0)
		to[at++] = digits[--len];
	return at;
}

static size_t
cmd_put_time(char *to, uint64_t time_ms)
{
	time_t seconds = (time_t)(time_ms / 1000);
	char *p = to;
	struct tm tm;

	if (gmtime_r(&seconds, &tm) != NULL) {
		p += cmd_put_number(p, (uint64_t)tm.tm_year + 1900, 4, '0');
		*p++ = '-';
		p += cmd_put_number(p, (uint64_t)tm.tm_mon + 1, 2, '0');
		*p++ = '-';
		p += cmd_put_number(p, (uint64_t)tm.tm_mday, 2, '0');
		*p++ = 'T';
		p += cmd_put_number(p, (uint64_t)tm.tm_hour, 2, '0');
		*p++ = ':';
		p += cmd_put_number(p, (uint64_t)tm.tm_min, 2, '0');
		*p++ = ':';
		p += cmd_put_number(p, (uint64_t)tm.tm_sec, 2, '0');
	}
	*p++ = '.';
	p += cmd_put_number(p, time_ms % 1000, 3, '0');
	*p++ = 'Z';
	return (size_t)(p - to);
}

static void
print_uncut(FILE *to, const struct rk_entry *entry, bool has_keys,
	    bool is_terminal)
{
	char key[RK_KEY_BYTES + 1] = "";
	bool has_key = rk_entry_key(entry, key);
	const char *type = rk_entry_type_name(entry->type);
	size_t type_len = strlen(type);
	char text[128]; /* Numbers, and a time. */
	size_t len;

	len = cmd_put_number(text, entry->index, 8, ' ');
	text[len++] = ' ';
	len += cmd_put_number(text + len, entry->term, 5, ' ');
	text[len++] = ' ';
	fwrite(text, 1, len, to);
	fwrite(type, 1, type_len, to);
	for (; type_len < 4; type_len++)
		fputc(' ', to);
	if (has_key && !has_keys) {
		fputc(':', to);
		print_key(to, key, 0, is_terminal);
	}
	if (entry->repeat != 0)
		fputs("(repeat)", to);
	if (!entry->committed)
		fputs("(uncommitted)", to);
	text[0] = ' ';
	len = 1 + cmd_put_time(text + 1, entry->time_ms);
	text[len++] = ' ';
	len += cmd_put_number(text + len, entry->len, 7, ' ');
	text[len++] = ' ';
	fwrite(text, 1, len, to);
	if (has_keys) {
		print_key(to, key, KEY_WIDTH, is_terminal);
		fputc(' ', to);
	}
	cmd_print_escaped(to, entry->data, entry->len, is_terminal);
}

/* The number of bytes of the first `width` characters. */
static size_t
cut(const char *text, size_t len, size_t width)
{
	size_t i;

	for (i = 0; i < len; i++) {
		if (((unsigned char)text[i] & 0xc0) == 0x80)
			continue; /* A later byte of the same character. */
		if (width-- == 0)
			break;
	}
	return i;
}

void
cmd_print_row(FILE *to, const struct rk_entry *entry,
	      struct cmd_columns columns)
{
	size_t width = columns.width;
	struct rk_entry start = *entry;
	char *text = NULL;
	size_t len = 0;
	FILE *row;

	if (width == 0) {
		print_uncut(to, entry, columns.has_keys, false);
		putc('\n', to);
		return;
	}
	/* Escape only as much as can fit, but cut no character in two: one has
	 * up to four bytes. */
	if (start.len > 4 * width)
		start.len = 4 * width;
	row = open_memstream(&text, &len);
	if (row == NULL)
		abort();
	print_uncut(row, &start, columns.has_keys, true);
	if (fclose(row) != 0)
		abort();
	fwrite(text, 1, cut(text, len, width), to);
	putc('\n', to);
	free(text);
}

void
cmd_print_line(FILE *to, const struct rk_entry *entry)
{
	if (entry->committed) {
		fwrite(entry->line, 1, entry->line_len, to);
		return;
	}
	fwrite(entry->line, 1, entry->line_len - 2, to);
	fputs(",\"committed\":false}\n", to);
}

/* ---- --format ---- */

static void
print_hex(FILE *to, const unsigned char *p, size_t len)
{
	while (len-- > 0)
		fprintf(to, "%02x", *p++);
}

static void
print_base64(FILE *to, const unsigned char *p, size_t len)
{
	static const char digit[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "abcdefghijklmnopqrstuvwxyz0123456789+/";
	uint32_t three;

	for (; len > 0; p += 3, len -= len < 3 ? len : 3) {
		three = (uint32_t)p[0] << 16;
		three |= len > 1 ? (uint32_t)p[1] << 8 : 0;
		three |= len > 2 ? p[2] : 0;
		fputc(digit[three >> 18], to);
		fputc(digit[three >> 12 & 63], to);
		fputc(len > 1 ? digit[three >> 6 & 63] : '=', to);
		fputc(len > 2 ? digit[three & 63] : '=', to);
	}
}

void
cmd_format_size(char text[64], uint64_t bytes, const char *gap)
{
	static const char *const unit[] = {"KiB", "MiB", "GiB", "TiB"};
	double n = (double)bytes / 1024;
	size_t i = 0;

	for (; n >= 1000 && i < 3; i++)
		n /= 1024;
	snprintf(text, 64, "%.*f%s%s", n < 10 ? 1 : 0, n, gap, unit[i]);
}

static void
print_field(FILE *to, char field, const struct rk_entry *e,
	    const struct rk_data *reply)
{
	char key[RK_KEY_BYTES + 1];
	char time[CMD_TIME_BYTES];

	switch (field) {
	case 'i':
		fprintf(to, "%" PRIu64, e->index);
		break;
	case 't':
		fprintf(to, "%" PRIu64, e->term);
		break;
	case 'k':
		if (rk_entry_key(e, key))
			fputs(key, to);
		break;
	case 'y':
		fputs(rk_entry_type_name(e->type), to);
		break;
	case 'T':
		fwrite(time, 1, cmd_put_time(time, e->time_ms), to);
		break;
	case 's':
		fprintf(to, "%zu", e->len);
		break;
	case 'd':
		fwrite(e->data, 1, e->len, to);
		break;
	case 'x':
		print_hex(to, e->data, e->len);
		break;
	case 'b':
		print_base64(to, e->data, e->len);
		break;
	case 'r':
		if (reply != NULL)
			fwrite(reply->data, 1, reply->len, to);
		break;
	case 'n':
		fprintf(to, "%" PRIu64, e->node);
		break;
	case '%':
		fputc('%', to);
		break;
	default:
		fprintf(to, "%%%c", field);
	}
}

/* Print the character of an escape, of which `p` is the part after the
 * backslash. Returns how many characters of `p` belong to the escape. */
static size_t
print_escape(FILE *to, const char *p)
{
	char digits[3] = {p[0] != '\0' ? p[1] : '\0', '\0', '\0'};
	char *end;
	long byte;

	switch (p[0]) {
	case 'n':
		fputc('\n', to);
		return 1;
	case 't':
		fputc('\t', to);
		return 1;
	case '0':
		fputc('\0', to);
		return 1;
	case '\\':
		fputc('\\', to);
		return 1;
	case 'x':
		if (digits[0] != '\0')
			digits[1] = p[2];
		byte = strtol(digits, &end, 16);
		if (end == digits + 2) {
			fputc((int)byte, to);
			return 3;
		}
		break;
	}
	fputc('\\', to); /* Not an escape: print the backslash itself. */
	return 0;
}

void
cmd_print_format(FILE *to, const char *format, const struct rk_entry *entry,
		 const struct rk_data *reply)
{
	const char *p = format;

	while (*p != '\0') {
		if (*p == '%' && p[1] != '\0') {
			print_field(to, p[1], entry, reply);
			p += 2;
		} else if (*p == '\\') {
			p++;
			p += print_escape(to, p);
		} else {
			fputc(*p++, to);
		}
	}
}
