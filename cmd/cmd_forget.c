/* cmd_forget.c - what raft-forget reads, asks and prints. */

#include "cmd_forget.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#define INDEX_MAX ((UINT64_C(1) << 53) - 1)

static bool
has(const rk_index *indexes, size_t count, rk_index index)
{
	while (count > 0) {
		if (indexes[--count] == index)
			return true;
	}
	return false;
}

static void
read_range(const struct cmd *c, char *text, rk_index *from, rk_index *to)
{
	char *colon = strchr(text, ':');

	if (colon != NULL)
		*colon = '\0';
	*from = cmd_count(c, "--erase", text, 1, INDEX_MAX);
	*to = *from;
	if (colon != NULL)
		*to = cmd_count(c, "--erase", colon + 1, 1, INDEX_MAX);
	if (*to < *from)
		cmd_usage(c, "--erase: '%s:%s' ends before it begins", text,
			  colon + 1);
}

void
cmd_forget_read_erase(const struct cmd *c, char **texts, struct rk_forget *what,
		      rk_index indexes[CMD_ERASE_MOST])
{
	rk_index from, to;
	size_t count = 0;

	if (*texts == NULL)
		cmd_usage(c, "--erase: which entries? Type their indexes");
	for (; *texts != NULL; texts++) {
		for (read_range(c, *texts, &from, &to); from <= to; from++) {
			if (has(indexes, count, from))
				continue;
			if (count == CMD_ERASE_MOST)
				cmd_usage(c,
					  "--erase: at most %d entries at once",
					  CMD_ERASE_MOST);
			indexes[count++] = from;
		}
	}
	what->erase = indexes;
	what->erase_count = count;
}

/* Write a number with commas between thousands. */
static const char *
with_commas(uint64_t n, char text[32])
{
	char *p = text + 31;
	int digits = 0;

	*p = '\0';
	do {
		if (digits > 0 && digits % 3 == 0)
			*--p = ',';
		*--p = (char)('0' + n % 10);
		digits++;
		n /= 10;
	} while (n > 0);
	return p;
}

/* Small sizes exactly, as the data of one entry often are. */
static void
format_bytes(char text[64], uint64_t bytes)
{
	if (bytes < 1024)
		snprintf(text, 64, "%" PRIu64 " byte%s", bytes,
			 bytes == 1 ? "" : "s");
	else
		cmd_format_size(text, bytes, " ");
}

bool
cmd_forget_confirm(const struct cmd *c, const struct rk_forget *what,
		   const struct rk_forgotten *f)
{
	char number[32], size[64], before[32] = "", answer[8] = "";

	format_bytes(size, f->bytes);
	if (what->erase_count == 0)
		snprintf(before, sizeof before, " before %" PRIu64, f->first);
	/* In one write, or the echo of an early answer could split it. */
	fprintf(stderr, "%s: %s %s entr%s (%s)%s? [y/N] ", c->spec->name,
		what->erase_count > 0 ? "erase the data of" : "forget",
		with_commas(f->entries, number), f->entries == 1 ? "y" : "ies",
		size, before);
	if (fgets(answer, sizeof answer, stdin) == NULL)
		fputc('\n', stderr);
	answer[strcspn(answer, "\n")] = '\0';
	return strcasecmp(answer, "y") == 0 || strcasecmp(answer, "yes") == 0;
}

static void
print_erased(const struct rk_forget *what, const struct rk_forgotten *f,
	     bool dry_run)
{
	const char *separator = ": ";
	uint64_t forgotten = 0, empty;
	char size[64];
	size_t i;

	format_bytes(size, f->bytes);
	for (i = 0; i < what->erase_count; i++)
		forgotten += what->erase[i] < f->first;
	/* What was forgotten may have a copy, as the newest entry of a key. */
	if (forgotten > what->erase_count - f->entries)
		forgotten = what->erase_count - f->entries;
	empty = what->erase_count - forgotten - f->entries;
	if (f->entries > 0) {
		printf("%s the data of %" PRIu64 " entr%s, %s",
		       dry_run ? "would erase" : "erased", f->entries,
		       f->entries == 1 ? "y" : "ies", size);
		separator = "; ";
	} else {
		fputs("nothing to erase", stdout);
	}
	if (forgotten > 0) {
		printf("%s%" PRIu64 " %s forgotten", separator, forgotten,
		       forgotten == 1 ? "is" : "are");
		separator = ", ";
	}
	if (empty > 0)
		printf("%s%" PRIu64 " %s no data any more", separator, empty,
		       empty == 1 ? "has" : "have");
	putchar('\n');
}

void
cmd_forget_print(const struct cmd *c, const struct rk_forget *what,
		 const struct rk_forgotten *f, bool dry_run)
{
	char size[64];

	cmd_format_size(size, f->bytes, " ");
	if (c->json)
		printf("{\"changed\":%s,\"dry_run\":%s,\"first\":%" PRIu64
		       ",\"entries\":%" PRIu64 ",\"bytes\":%" PRIu64
		       ",\"index\":%" PRIu64 "}\n",
		       f->changed ? "true" : "false",
		       dry_run ? "true" : "false", f->first, f->entries,
		       f->bytes, f->index);
	else if (what->erase_count > 0)
		print_erased(what, f, dry_run);
	else if (!f->changed)
		printf("nothing more to forget; the first entry is %" PRIu64
		       "\n",
		       f->first);
	else
		printf("%s %" PRIu64 " entr%s, %s; the first one is %" PRIu64
		       "\n",
		       dry_run ? "would forget" : "forgot", f->entries,
		       f->entries == 1 ? "y" : "ies", size, f->first);
}
