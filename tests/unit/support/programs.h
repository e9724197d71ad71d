/* programs.h - programs as machines, for tests. */

#ifndef UNIT_PROGRAMS_H
#define UNIT_PROGRAMS_H

#include "raftkit_machine.h"

/* A dictionary: `set KEY VALUE`, `get KEY`, and its state in a file. */
#define DICTIONARY                                                             \
	"$| = 1; while (<STDIN>) { chomp; my ($do, $k, $v) = split / /, $_, "  \
	"3;"                                                                   \
	"if ($do eq 'set') { $d{$k} = $v; print \"ok\\n\" }"                   \
	"elsif ($do eq 'get') { print $d{$k} // '-', \"\\n\" }"                \
	"elsif ($do eq 'save') { open F, '>', $k; print F \"$_=$d{$_}\\n\" "   \
	"for sort keys %d; close F; print \"saved\\n\" }"                      \
	"elsif ($do eq 'load') { open F, '<', $k; while (<F>) { chomp;"        \
	"my ($a, $b) = split /=/, $_, 2; $d{$a} = $b } print \"loaded\\n\" } " \
	"}"

struct fixture {
	char dir[64]; /* Of the test; the program's is below it. */
	char folder[80];
	struct rk_machine *machine;
	struct rk_replies *replies;
	struct rk_error err;
};

/* A machine of this program, whose folder is below a new one. */
void open_fixture(struct fixture *f, struct rk_program program);
void close_fixture(struct fixture *f);

void begin(struct fixture *f);

/* Apply lines, which end with a null; the answers are those of these alone. */
enum rk_code apply(struct fixture *f, const char *const *lines);
void assert_reply(const struct fixture *f, size_t i, const char *expected);

/* Apply one line that gets this answer. */
void assert_answer(struct fixture *f, const char *line, const char *expected);

/* The program begins, and fails at this line for this reason. */
void assert_failure(struct fixture *f, const char *line, const char *why);

/* `sh -c TEXT` and `perl -e TEXT`; `words` has room for 4. */
struct rk_program shell(char **words, const char *text);
struct rk_program perl(char **words, const char *text);

void write_file(const char *dir, const char *name);
bool is_there(const char *dir, const char *name);

#endif /* UNIT_PROGRAMS_H */
