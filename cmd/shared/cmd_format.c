/* cmd_format.c - numbers as text, and entries by --format. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/timestamp.h"
#include "raftkit_authors.h"
#include "shared/cmd.h"

/* ---- the terminal ---- */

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

	return isatty(fd) && term != nullptr && term[0] != '\0' &&
	       strcmp(term, "dumb") != 0;
}

/* ---- numbers ---- */

size_t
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

/* ---- --format ---- */

static void
print_encoded(FILE *to, const struct rk_entry *e,
	      void (*encode)(struct bytes *, const void *, size_t))
{
	struct bytes text = {};

	encode(&text, e->data, e->len);
	fwrite(text.data, 1, text.len, to);
	bytes_close(&text);
}

static void
print_field(FILE *to, char field, const struct rk_entry *e,
	    const struct rk_data *reply)
{
	char key[RK_KEY_BYTES + 1];
	char author[RK_AUTHOR_BYTES + 1];
	char time[TIMESTAMP_BYTES];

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
	case 'u':
		if (rk_entry_author(e, author))
			fputs(author, to);
		break;
	case 'y':
		fputs(rk_entry_type_name(e->type), to);
		break;
	case 'T':
		timestamp_format(e->time_ms, time);
		fputs(time, to);
		break;
	case 's':
		fprintf(to, "%zu", e->len);
		break;
	case 'd':
		fwrite(e->data, 1, e->len, to);
		break;
	case 'x':
		print_encoded(to, e, bytes_append_hex);
		break;
	case 'b':
		print_encoded(to, e, bytes_append_base64);
		break;
	case 'r':
		if (reply != nullptr)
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
	static const char letters[] = "nt0\\", bytes[] = "\n\t\0\\";
	const char *letter = p[0] != '\0' ? strchr(letters, p[0]) : nullptr;

	if (letter != nullptr) {
		fputc(bytes[letter - letters], to);
		return 1;
	}
	if (p[0] == 'x' && strspn(p + 1, "0123456789abcdefABCDEF") >= 2) {
		fputc((int)strtol((char[]){p[1], p[2], '\0'}, nullptr, 16), to);
		return 3;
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
