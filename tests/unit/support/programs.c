/* programs.c - programs as machines, for tests. */

#include "programs.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "unit.h"

void
open_fixture(struct fixture *f, struct rk_program program)
{
	*f = (struct fixture){.dir = "/tmp/test_program.XXXXXX"};
	assert_non_null(mkdtemp(f->dir));
	snprintf(f->folder, sizeof f->folder, "%s/program", f->dir);
	program.dir = f->folder;
	f->machine = rk_program_new(&program);
	f->replies = rk_replies_new();
}

void
close_fixture(struct fixture *f)
{
	char command[128];

	rk_program_free(f->machine);
	rk_replies_free(f->replies);
	snprintf(command, sizeof command, "rm -rf '%s'", f->dir);
	assert_int_equal(system(command), 0);
}

void
begin(struct fixture *f)
{
	if (f->machine->begin(f->machine->user, &f->err) != RK_OK)
		fail_msg("begin: %s", f->err.text);
}

enum rk_code
apply(struct fixture *f, const char *const *lines)
{
	struct rk_entry entries[512] = {{.index = 0}};
	size_t count = 0;

	for (; lines[count] != nullptr; count++) {
		assert_true(count < LEN(entries));
		entries[count].index = count + 1;
		entries[count].data = lines[count];
		entries[count].len = strlen(lines[count]);
	}
	rk_replies_free(f->replies);
	f->replies = rk_replies_new();
	return f->machine->apply(f->machine->user, entries, count, f->replies,
				 &f->err);
}

void
assert_reply(const struct fixture *f, size_t i, const char *expected)
{
	struct rk_data reply;

	assert_true(rk_replies_get(f->replies, i, &reply));
	if (reply.len != strlen(expected) ||
	    memcmp(reply.data, expected, reply.len) != 0)
		fail_msg("not `%.200s' but: %.*s", expected,
			 (int)(reply.len < 200 ? reply.len : 200),
			 (const char *)reply.data);
}

void
assert_answer(struct fixture *f, const char *line, const char *expected)
{
	if (apply(f, (const char *[]){line, nullptr}) != RK_OK)
		fail_msg("%s: %s", line, f->err.text);
	assert_reply(f, 0, expected);
}

void
assert_failure(struct fixture *f, const char *line, const char *why)
{
	if (f->machine->begin(f->machine->user, &f->err) == RK_OK &&
	    apply(f, (const char *[]){line, nullptr}) == RK_OK)
		fail_msg("%s: did not fail", line);
	if (strstr(f->err.text, why) == nullptr)
		fail_msg("not `%s' but: %s", why, f->err.text);
}

struct rk_program
shell(char **words, const char *text)
{
	static char sh[] = "sh", option[] = "-c";

	words[0] = sh;
	words[1] = option;
	words[2] = (char *)(uintptr_t)text;
	words[3] = nullptr;
	return (struct rk_program){.command = words};
}

struct rk_program
perl(char **words, const char *text)
{
	static char name[] = "perl", option[] = "-e";
	struct rk_program program = shell(words, text);

	words[0] = name;
	words[1] = option;
	return program;
}

void
write_file(const char *dir, const char *name)
{
	char path[160];
	int fd;

	snprintf(path, sizeof path, "%s/%s", dir, name);
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
	assert_true(fd >= 0);
	close(fd);
}

bool
is_there(const char *dir, const char *name)
{
	char path[160];
	struct stat s;

	snprintf(path, sizeof path, "%s/%s", dir, name);
	return lstat(path, &s) == 0;
}
