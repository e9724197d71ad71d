/* core-drive.c - put cores of Raft into any situation, one JSON line a step.
 *
 *	core-drive <lines
 *	core-drive -s <scenario
 *	core-drive <FILE	(of raft-node --record=FILE)
 *
 * tests/scenario/README.md has the language. Exits 0 at the end of input; 1 if
 * an expectation was not met; 2 if used wrongly. */

#include <stdio.h>
#include <string.h>

#include "drive/drive.h"

static bool
is_passed_over(struct slice line)
{
	size_t i;

	for (i = 0; i < line.len; i++)
		if (line.data[i] != ' ' && line.data[i] != '\t' &&
		    line.data[i] != '\r')
			return line.data[i] == '#';
	return true;
}

static void
scenario_line(struct drive *d, struct slice line)
{
	struct slice command = line;

	if (is_passed_over(line)) {
		fprintf(d->out, "%.*s\n", (int)line.len,
			(const char *)line.data);
	} else if (line.len > 2 && memcmp(line.data, "> ", 2) == 0) {
		fprintf(d->out, "%.*s\n", (int)line.len,
			(const char *)line.data);
		command.data += 2;
		command.len -= 2;
		drive_line(d, command);
	}
}

/* One line without its newline, and what is over the limit cut off (so that it
 * is refused as too long). False at the end of input. */
static bool
read_line(struct bytes *line)
{
	int c = getchar_unlocked();

	line->len = 0;
	if (c == EOF)
		return false;
	for (; c != '\n' && c != EOF; c = getchar_unlocked())
		if (line->len <= DRIVE_LINE_MAX)
			bytes_append_char(line, (char)c);
	return true;
}

static void
drive_input(struct drive *d, bool is_scenario)
{
	struct bytes text = {};

	while (read_line(&text)) {
		struct slice line = {text.data, text.len};

		if (is_scenario)
			scenario_line(d, line);
		else if (!is_passed_over(line))
			drive_line(d, line);
	}
	bytes_close(&text);
}

int
main(int argc, char **argv)
{
	bool is_scenario = argc == 2 && strcmp(argv[1], "-s") == 0;
	struct drive d;
	int status;

	if (argc > 1 && !is_scenario) {
		fprintf(stderr, "usage: core-drive [-s] <lines\n");
		return 2;
	}
	drive_init(&d, stdout);
	d.brief = is_scenario;
	drive_input(&d, is_scenario);
	status = d.failed ? 1 : 0;
	drive_close(&d);
	if (fflush(stdout) != 0 || ferror(stdout)) {
		fprintf(stderr, "core-drive: cannot write standard output\n");
		return 1;
	}
	return status;
}
