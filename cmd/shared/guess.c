/* guess.c - the way on after a wrong command line. */

#include "shared/guess.h"

#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include "base/journal.h"

#define NAME_BYTES   64
#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789-"

static size_t
least(size_t a, size_t b)
{
	return a < b ? a : b;
}

/* The Levenshtein distance to the first `len` bytes of `b`. */
static size_t
edit_distance(const char *a, const char *b, size_t len)
{
	size_t row[NAME_BYTES], diagonal, above, i, j;

	if (len >= NAME_BYTES)
		return SIZE_MAX;
	for (j = 0; j <= len; j++)
		row[j] = j;
	for (i = 0; a[i] != '\0'; i++) {
		diagonal = row[0];
		row[0] = i + 1;
		for (j = 1; j <= len; j++) {
			above = row[j];
			row[j] = least(diagonal + (a[i] != b[j - 1]),
				       least(above, row[j - 1]) + 1);
			diagonal = above;
		}
	}
	return row[len];
}

/* With more edits than a third of it, `typed` is another word. A short one may
 * have two, if it begins right. */
static bool
is_typo(const char *typed, const char *name, size_t edits)
{
	return edits <= strlen(typed) / 3 ||
	       (edits <= 2 && strncmp(typed, name, 2) == 0);
}

/* The name of the option in [at, end) that `typed` misspells; null: none. */
static const char *
find_meant(const char *at, const char *end, const char *typed)
{
	size_t fewest = SIZE_MAX, edits;
	const char *meant = nullptr;

	while ((at = strstr(at, " --")) != nullptr && at < end) {
		at += 3;
		edits = edit_distance(typed, at, strspn(at, NAME_LETTERS));
		if (edits != 0 && edits < fewest && is_typo(typed, at, edits)) {
			fewest = edits;
			meant = at;
		}
	}
	return meant;
}

/* Whether `typed` can hardly be another word than `name`, which it misspells:
 * it needs one edit, or has only letters of that name. --start is no such slip
 * for --stale. */
static bool
is_slip(const char *typed, const char *name)
{
	const size_t len = strspn(name, NAME_LETTERS);
	char letters[NAME_BYTES];

	snprintf(letters, sizeof letters, "%.*s", (int)len, name);
	return edit_distance(typed, name, len) == 1 ||
	       typed[strspn(typed, letters)] == '\0';
}

/* The next line that is not indented. */
static const char *
next_line(const char *at)
{
	do {
		at += strcspn(at, "\n");
		at += *at != '\0';
	} while (*at == ' ');
	return at;
}

static void
print_part(FILE *to, const char *from, const char *end)
{
	fprintf(to, "%.*s", (int)(end - from), from);
}

static const char *
next_paragraph(const char *at)
{
	const char *gap = strstr(at, "\n\n");

	return gap != nullptr ? gap + 2 : at + strlen(at);
}

void
guess_explain(FILE *to, const char *help, const char *option)
{
	const char *second = next_paragraph(help), *last = second;
	const char *meant = nullptr;

	while (*next_paragraph(last) != '\0')
		last = next_paragraph(last);
	if (strncmp(option, "--", 2) == 0)
		meant = find_meant(second, last, option + 2);
	if (meant != nullptr)
		fprintf(to, "; did you mean --%.*s?",
			(int)strspn(meant, NAME_LETTERS), meant);
	fputc('\n', to);
	if (meant != nullptr && is_slip(option + 2, meant))
		return;
	/* In the journal, each line would be an error of its own. */
	if (journal_prefix(STDERR_FILENO, LOG_ERR)[0] == '\0') {
		print_part(to, help, next_line(help));
		if (second < last && second[strspn(second, " ")] != '-')
			print_part(to, second, next_paragraph(second) - 1);
		fputs(last, to);
	}
}
