/* hints.c - the right way for what users of other programs type first.
 *
 * These are the habits of flock, xargs and journalctl for which guess.h finds
 * no answer in --help, or a misleading one. */

#include "shared/hints.h"

#include <string.h>

static const struct hint {
	const char *program;
	const char *words; /* Each has a blank before and after it. */
	const char *text;
} hints[] = {
	{"raft-lock", " -c --command ",
	 "for a shell command: raft-lock NAME -- sh -c COMMAND"},
	{"raft-lock", " -E --conflict-exit-code ",
	 "the exit status is always 124 if the lock is held; see --no-wait"},
	{"raft-lock", " --timeout --timeou --timeo --time --tim --ti ",
	 "--max-wait limits the wait for the lock, and -t each request"},
	{"raft-lock", " -s --shared ",
	 "there are no shared locks, but --slots=N allows N holders"},
	{"raft-each", " -I -i --replace ",
	 "there is no placeholder like that of xargs; --arg gives the job as "
	 "the command's last argument"},
	{"raft-each", " -n -L --max-args ",
	 "each command gets one job; --batch=N gives it N"},
	{"raft-each", " --wait ",
	 "--await INDEX waits for a job, --drain for all jobs, and --waiting "
	 "lists those that wait for a try"},
	{"raft-dump", " -r --reverse ",
	 "the newest first: raft-dump | tac; only the data: --raw"},
	{"raft-dump", " -c --cursor --cursor-file --after-cursor ",
	 "-i INDEX: begins at an index; to resume by itself: raft-each -g NAME "
	 "-- cat"},
	{"raft-dump", " -F ", "-f follows the log, through failovers too"},
	{"raft-dump", " -o --output ",
	 "-J, --raw and --format choose the output"},
	{"raft-dump", " --count ", "--stats counts the entries"},
	{"raft-dump", " -D --directory --file ",
	 "give the directory or file as an argument: raft-dump DIR"},
	{"raft-dump", " -g --grep ", "use raft-dump | grep, or -k for a key"},
	{"raft-dump", " --keys ", "--latest lists the keys and their values"},
	{"raft-dump", " --prefix ", "-k 'PREFIX*' selects keys by a prefix"},
	{"raft-dump", " SOURCE ",
	 "an argument is a directory, a file or an address; for a key, use -k"},
	{"raft-forget", " -k --entry-key ",
	 "--keep=SIZE keeps the newest entries; raft-append --delete -k KEY "
	 "deletes a key"},
	{"raft-append", " JSON ",
	 "-J reads objects with \"data\", as from raft-dump -J; to append each "
	 "line as it is, leave out -J"},
};

/* Whether `word` is among the `words` of a hint. */
static bool
has_word(const char *words, const char *word)
{
	const size_t len = strlen(word);

	for (const char *at = words + 1; *at != '\0';
	     at = strchr(at, ' ') + 1) {
		if (strcspn(at, " ") == len && strncmp(at, word, len) == 0)
			return true;
	}
	return false;
}

const char *
hints_find(const char *program, const char *word)
{
	for (size_t i = 0; i < sizeof hints / sizeof *hints; i++) {
		if (strcmp(hints[i].program, program) == 0 &&
		    has_word(hints[i].words, word))
			return hints[i].text;
	}
	return nullptr;
}

/* tests/programs/hints.bats checks this list against every program's help. */
bool
hints_is_foreign(const char *option)
{
	return has_word(" --all --data --for --group --in --keep --key --list "
			"--one --print --read --remove --until --wait ",
			option);
}
