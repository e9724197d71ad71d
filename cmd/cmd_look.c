/* cmd_look.c - look at what a program writes, and when.
 *
 * The scripts end the program when its output has 64 MiB, so that one that
 * never stops does not fill the disk. */

#include "cmd_look.h"

#include <string.h>
#include <unistd.h>

#include "cmd_script.h"

#define QUIET_MS 100  /* What comes so late after an answer is still found. */
#define WHOLE_MS 2000 /* For a program that only reads a file. */
#define LIMIT_MS 1000 /* For an answer, on a machine that is not busy. */

/* The machine knows how it ended, and says so if it gets one more entry. */
static void
see_end(struct cmd_look *look, struct cmd_copy *copy, struct rk_error *err)
{
	const struct rk_entry none = {.data = "", .len = 0};
	const char *how;

	look->seen = CMD_SEEN_ENDED;
	if (err->text[0] == '\0' && cmd_copy_apply(copy, &none, 1, false, err))
		return;
	how = strstr(err->text, ": ");
	snprintf(look->text, sizeof look->text, "%s",
		 how != NULL ? how + 2 : err->text);
}

static void
see_speech(struct cmd_look *look, const struct cmd_script *o)
{
	ssize_t n = pread(o->fd, look->text, 60, 0);

	look->seen = CMD_SEEN_SPEECH;
	look->text[n > 0 ? n : 0] = '\0';
	look->text[strcspn(look->text, "\n")] = '\0';
}

static void
look_at_lines(struct cmd_look *look, struct cmd_copy *copy,
	      struct cmd_script *o, const struct rk_entry *entries,
	      size_t count)
{
	uint64_t limit_ms = copy->lab->limit_ms;
	struct rk_error err = {0};
	size_t i;

	if (count == 0 && cmd_script_wait(o, 0, QUIET_MS + limit_ms / 5)) {
		see_speech(look, o);
		/* That may have been all. */
		cmd_script_wait(o, SIZE_MAX, QUIET_MS);
	}
	if (count == 0 && cmd_lab_has_ended(copy->lab))
		see_end(look, copy, &err);
	for (i = 0; i < count && look->seen == CMD_SEEN_FINE; i++) {
		look->entry = i + 1;
		if (cmd_copy_apply(copy, entries + i, 1, false, &err))
			cmd_script_wait(
				o, i + 1,
				cmd_copy_limit_ms(copy, entries + i, 1));
		if (i + 1 == count)
			cmd_script_wait(o, i + 2, QUIET_MS);
		if (cmd_lab_has_ended(copy->lab) ||
		    (err.text[0] != '\0' && !copy->lab->is_late))
			see_end(look, copy, &err);
		else if (o->lines != i + 1)
			look->seen = o->lines > i + 1 ? CMD_SEEN_MORE
						      : CMD_SEEN_SILENT;
	}
}

/* Where an answer ends is the machine's business. */
static void
look_at_answers(struct cmd_look *look, struct cmd_copy *copy,
		const struct rk_entry *entries, size_t count)
{
	struct rk_error err = {0};

	while (look->entry < count && look->seen == CMD_SEEN_FINE) {
		if (!cmd_copy_apply(copy, entries + look->entry, 1, false,
				    &err)) {
			if (copy->lab->is_late)
				look->seen = CMD_SEEN_SILENT;
			else
				see_end(look, copy, &err);
		}
		look->entry++;
	}
}

void
cmd_look(struct cmd_look *look, struct cmd_lab *l,
	 const struct rk_program *program, const struct rk_entry *entries,
	 size_t count)
{
	static const char script[] =
		"ulimit -f 131072; out=$1; shift; exec \"$@\" 3>&1 >\"$out\"";
	struct cmd_copy copy;
	struct rk_error err;
	struct cmd_script o;

	*look = (struct cmd_look){.seen = CMD_SEEN_FINE};
	if (!cmd_copy_begin(&copy, l, program, &err)) {
		look->seen = CMD_SEEN_ABSENT;
		snprintf(look->text, sizeof look->text, "%s", err.text);
	} else if (count == 0 ? program->reply == RK_REPLY_ONE_SHOT
			      : program->reply != RK_REPLY_LINE) {
		look_at_answers(look, &copy, entries, count);
	} else {
		cmd_copy_end(&copy);
		if (cmd_script_begin(&copy, &o, l, program, script,
				     RK_REPLY_NONE, &err))
			look_at_lines(look, &copy, &o, entries, count);
		cmd_script_end(&copy, &o);
		return;
	}
	cmd_copy_end(&copy);
}

long
cmd_look_whole(struct cmd_lab *l, const struct rk_program *program,
	       const struct rk_entry *entries, size_t count)
{
	static const char script[] = "ulimit -f 131072; out=$1; shift; \"$@\" "
				     "<\"$0\" >\"$out\"; echo";
	const struct rk_entry none = {.data = "", .len = 0};
	uint64_t begin_ms = cmd_now_ms();
	struct cmd_copy copy;
	struct rk_error err;
	struct cmd_script o;
	char path[192];
	long lines = -1;
	FILE *input;
	size_t i;

	snprintf(path, sizeof path, "%s/input", l->dir);
	input = fopen(path, "we");
	for (i = 0; input != NULL && i < count; i++) {
		fwrite(entries[i].data, 1, entries[i].len, input);
		putc('\n', input);
	}
	if (input == NULL || fclose(input) != 0)
		cmd_lab_give_up(l, "write the samples");
	l->limit_ms = WHOLE_MS;
	if (cmd_script_begin(&copy, &o, l, program, script, RK_REPLY_LINE,
			     &err) &&
	    cmd_copy_apply(&copy, &none, 1, false, &err)) {
		cmd_script_read(&o);
		lines = (long)o.lines;
	}
	cmd_script_end(&copy, &o);
	l->limit_ms = LIMIT_MS;
	if (lines >= 0)
		l->limit_ms += 10 * (cmd_now_ms() - begin_ms);
	return lines;
}
