/* crontab.c - read a crontab in which raft-once is the shell of some lines. */

#include "once/crontab.h"

#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/mem.h"
#include "once/cron.h"
#include "once/zone.h"
#include "shared/cmd.h"
#include "shared/encoding.h"

#define BLANKS " \t"
#define SPACES " \t\r\f\v"

#define PROGRAM "raft-once"

/* Debian's cron ignores a file that has a longer command. */
#define COMMAND_BYTES_MOST 998

#define GRACE_MOST_MS (7 * 24 * 60 * MINUTE_MS)

/* What the variables so far mean for the next line. */
struct parser {
	struct crontab *t;
	const char *user;
	unsigned number;
	const char *shell;
	bool is_shared;
	unsigned unshared_by; /* The SHELL that has replaced ours; or 0. */
};

/* ---- faults ---- */

__attribute__((format(printf, 4, 5))) static void
add_fault(struct crontab *t, enum fault_reach reach, unsigned number,
	  const char *format, ...)
{
	struct bytes text = {};
	va_list args;

	va_start(args, format);
	bytes_vprintf(&text, format, args);
	va_end(args);
	bytes_append_char(&text, '\0');
	t->faults = mem_grow(t->faults, &t->fault_cap, t->fault_count + 1,
			     sizeof *t->faults);
	t->faults[t->fault_count++] =
		(struct crontab_fault){reach, number, (char *)text.data};
}

/* A fault of the line with --crontab stops all jobs. A line that is not shared
 * is cron's own business. */
static void
spoil(struct crontab *t, struct crontab_line *line, const char *what)
{
	static const enum fault_reach reaches[] = {
		[LINE_LOCAL] = FAULT_REMARK,
		[LINE_REBOOT] = FAULT_LINE,
		[LINE_DUTY] = FAULT_FILE,
		[LINE_JOB] = FAULT_LINE,
	};

	if (!line->is_faulty)
		add_fault(t, reaches[line->kind], line->number, "line %u: %s",
			  line->number, what);
	line->is_faulty = true;
}

const struct crontab_fault *
crontab_refusal(const struct crontab *t, const struct crontab_line *line)
{
	for (size_t i = 0; i < t->fault_count; i++) {
		const struct crontab_fault *const f = &t->faults[i];

		if (f->reach == FAULT_FILE ? line->kind != LINE_REBOOT
					   : f->reach == FAULT_LINE &&
						     f->number == line->number)
			return f;
	}
	return nullptr;
}

/* ---- variables ---- */

static bool
is_quote(char c)
{
	return c == '"' || c == '\'';
}

static bool
is_program(const char *path, size_t len)
{
	const char *const slash = memrchr(path, '/', len);
	const char *const file = slash != nullptr ? slash + 1 : path;

	return path + len - file == strlen(PROGRAM) &&
	       memcmp(file, PROGRAM, strlen(PROGRAM)) == 0;
}

bool
crontab_is_our_shell(const char *shell)
{
	return shell != nullptr && is_program(shell, strlen(shell));
}

/* Remove the spaces at the end of a value, and then a pair of quotes. */
static char *
trim_value(char *value)
{
	size_t len = strlen(value);

	while (len > 0 && strchr(SPACES, value[len - 1]) != nullptr)
		value[--len] = '\0';
	if (len < 2 || !is_quote(value[0]) || value[len - 1] != value[0])
		return value;
	value[len - 1] = '\0';
	return value + 1;
}

/* Split `NAME = VALUE`; both may be in quotes. False: `text` sets no variable,
 * and is unchanged. */
static bool
split_variable(char *text, struct crontab_variable *v, bool *has_value)
{
	const bool is_quoted = is_quote(text[0]);
	const char stops[] = {'=', text[0], '\0'};
	char *const name = text + is_quoted;
	char *const name_end =
		name + strcspn(name, is_quoted ? stops : SPACES "=");
	char *value = name_end + is_quoted, *end = nullptr;

	if (is_quoted && *name_end != text[0])
		return false;
	value += strspn(value, SPACES);
	if (*value++ != '=')
		return false;
	value += strspn(value, SPACES);
	*has_value = *value != '\0';
	if (is_quote(*value)) {
		end = strchr(value + 1, *value);
		if (end == nullptr || end[1 + strspn(end + 1, SPACES)] != '\0')
			return false;
		value++;
		*end = '\0';
	}
	*name_end = '\0';
	v->name = name;
	v->value = trim_value(value);
	return true;
}

static void
set_shell(struct parser *p, const char *shell)
{
	const bool is_ours = crontab_is_our_shell(shell);

	if (is_ours)
		p->unshared_by = 0;
	else if (p->is_shared)
		p->unshared_by = p->number;
	if (!is_ours)
		p->shell = shell;
	p->is_shared = is_ours;
}

static bool
read_variable(struct parser *p, char *text)
{
	struct crontab *const t = p->t;
	struct crontab_variable v = {.number = p->number};
	const bool is_plain_shell =
		strncmp(text, "SHELL=/", strlen("SHELL=/")) == 0;
	bool has_value;

	if (!split_variable(text, &v, &has_value))
		return false;
	if (!has_value)
		add_fault(t, FAULT_REMARK, p->number,
			  "line %u: write %.40s=\"\", or Debian 12's cron "
			  "ignores the file",
			  p->number, v.name);
	if (strcmp(v.name, "SHELL") == 0 && !is_plain_shell &&
	    cron_form() == FORM_BUSYBOX)
		add_fault(t, FAULT_REMARK, p->number,
			  "line %u: BusyBox needs SHELL=/PATH, without blanks "
			  "or quotes",
			  p->number);
	if (strcmp(v.name, "SHELL") == 0)
		set_shell(p, v.value);
	t->variables = mem_grow(t->variables, &t->variable_cap,
				t->variable_count + 1, sizeof v);
	t->variables[t->variable_count++] = v;
	return true;
}

const char *
crontab_variable(const struct crontab *t, const struct crontab_line *line,
		 const char *name)
{
	for (size_t i = line->variable_count; i-- > 0;) {
		if (strcmp(t->variables[i].name, name) == 0)
			return t->variables[i].value;
	}
	return nullptr;
}

/* ---- lines ---- */

/* Cut `count` words off `*text`, which then points to the next word. */
static char *
cut_words(char **text, int count)
{
	char *const words = *text;
	char *end = words;

	while (count-- > 0) {
		end += strspn(end, BLANKS);
		end += strcspn(end, BLANKS);
	}
	*text = end + strspn(end, BLANKS);
	*end = '\0';
	return words;
}

bool
crontab_is_duty_command(const char *command)
{
	const size_t len = strcspn(command, BLANKS);
	const char *const option = strstr(command + len, "--crontab");

	return is_program(command, len) && option != nullptr &&
	       strchr(BLANKS, option[-1]) != nullptr &&
	       strchr(SPACES "=", option[strlen("--crontab")]) != nullptr;
}

static enum line_kind
kind_of(const struct parser *p, const struct crontab_line *line)
{
	if (!p->is_shared)
		return LINE_LOCAL;
	if (crontab_is_duty_command(line->command))
		return LINE_DUTY;
	return strcmp(line->times, "@reboot") == 0 ? LINE_REBOOT : LINE_JOB;
}

/* Report a line that was probably meant to be shared. */
static void
check_local(const struct parser *p, const struct crontab_line *line)
{
	if (crontab_is_duty_command(line->command))
		add_fault(p->t, FAULT_REMARK, line->number,
			  "line %u: --crontab needs SHELL=/usr/bin/" PROGRAM
			  " above it",
			  line->number);
	else if (p->unshared_by != 0 && line->has_schedule)
		add_fault(p->t, FAULT_LINE, line->number,
			  "line %u runs on every host, as line %u sets SHELL; "
			  "repeat the line SHELL=.../" PROGRAM
			  " below that one",
			  line->number, p->unshared_by);
}

static void
check_schedule(struct crontab *t, const struct crontab_line *line)
{
	if (line->schedule.has_backward_range)
		add_fault(
			t, FAULT_REMARK, line->number,
			"line %u: a range that runs backwards is empty; write "
			"0-6 for mon-sun, and 22-23,0-2 for 22-2",
			line->number);
	else if (schedule_is_empty(&line->schedule))
		add_fault(t, FAULT_REMARK, line->number,
			  "line %u: no time matches its schedule; to disable a "
			  "line, begin it with #",
			  line->number);
}

/* `has_newline`: one follows the text. */
static void
read_line(const struct parser *p, char *text, bool has_newline)
{
	struct crontab *const t = p->t;
	const bool has_return = text[strlen(text) - 1] == '\r';
	struct crontab_line line = {.number = p->number,
				    .shell = p->shell,
				    .variable_count = t->variable_count};
	struct rk_error err;

	line.times = cut_words(&text, text[0] == '@' ? 1 : 5);
	line.user = p->user != nullptr ? p->user : cut_words(&text, 1);
	line.text = text;
	line.command = line_command(text);
	line.kind = kind_of(p, &line);
	if (has_return)
		spoil(t, &line,
		      "it ends with a carriage return; save the file with the "
		      "line ends of Unix");
	if (!has_newline)
		spoil(t, &line, "the newline at its end is missing");
	if (strcmp(line.times, "@reboot") != 0) {
		line.has_schedule =
			!schedule_read(&line.schedule, line.times, &err);
		if (!line.has_schedule)
			spoil(t, &line, err.text);
	}
	if (text[0] == '\0')
		spoil(t, &line, "the command is missing");
	if (text[0] == '-' && line.kind != LINE_LOCAL)
		spoil(t, &line,
		      "options before the command, such as cronie's -n, are "
		      "not supported");
	if (line.kind == LINE_JOB && line.has_schedule)
		check_schedule(t, &line);
	if (strlen(text) > COMMAND_BYTES_MOST)
		add_fault(
			t, FAULT_REMARK, line.number,
			"line %u: Debian's cron ignores a file with a command "
			"of more than %d bytes",
			line.number, COMMAND_BYTES_MOST);
	if (line.kind == LINE_LOCAL)
		check_local(p, &line);
	t->lines = mem_grow(t->lines, &t->line_cap, t->line_count + 1,
			    sizeof line);
	t->lines[t->line_count++] = line;
}

static void
read_lines(struct parser *p, char *text, const char *end)
{
	while (text < end) {
		char *const newline = memchr(text, '\n', (size_t)(end - text));
		char *const first = text + strspn(text, BLANKS);

		p->number++;
		if (newline != nullptr)
			*newline = '\0';
		if (newline != nullptr && newline > text &&
		    newline[-1] == '\\' && cron_form() == FORM_BUSYBOX)
			add_fault(
				p->t, FAULT_REMARK, p->number,
				"line %u: BusyBox joins a line that ends with "
				"\\ to the next one",
				p->number);
		if (*first == '\0' || *first == '#')
			; /* A blank line, or a comment. */
		else if (!read_variable(p, first))
			read_line(p, first, newline != nullptr);
		else if (newline == nullptr)
			add_fault(p->t, FAULT_REMARK, p->number,
				  "line %u: the newline at its end is missing",
				  p->number);
		if (newline == nullptr)
			return;
		text = newline + 1;
	}
}

/* ---- the line with --crontab ---- */

/* The value if `*word` is this option, with = or with the next word of `*rest`;
 * or null. */
static const char *
value_of(const char *option, const char *word, char **rest)
{
	const size_t len = strlen(option);

	if (strncmp(word, option, len) != 0)
		return nullptr;
	if (word[len] == '=')
		return word + len + 1;
	return word[len] == '\0' ? cut_words(rest, 1) : nullptr;
}

static enum rk_code
read_duty_word(struct crontab *t, char **rest, struct rk_error *err)
{
	const char *const word = cut_words(rest, 1);
	const char *value;

	if (strcmp(word, "--message") == 0) {
		t->wish.stores_message = true;
	} else if (strcmp(word, "--keep-output") == 0) {
		return capture_read_size(&t->wish, nullptr, err);
	} else if ((value = value_of("--keep-output", word, rest)) != nullptr) {
		return capture_read_size(&t->wish, value, err);
	} else if ((value = value_of("--crontab", word, rest)) != nullptr) {
		if (!line_is_name(value, strlen(value)) || value[0] == '-')
			return cmd_error(err, RK_USAGE, nullptr,
					 "--crontab needs a name of up to %d "
					 "letters, digits and ._-",
					 LINE_WORD_BYTES);
		snprintf(t->name, sizeof t->name, "%s", value);
	} else if ((value = value_of("--zone", word, rest)) != nullptr) {
		snprintf(t->zone, sizeof t->zone, "%s", value);
		return zone_check(t->zone, err);
	} else if ((value = value_of("--grace", word, rest)) != nullptr) {
		if (rk_quantity_read(RK_DURATION, value, &t->grace_ms, err))
			return err->code;
		if (t->grace_ms < MINUTE_MS || t->grace_ms > GRACE_MOST_MS)
			return cmd_error(err, RK_USAGE, nullptr,
					 "--grace is not between 1m and 7d");
	} else {
		return cmd_error(
			err, RK_USAGE, nullptr,
			"--crontab takes only a name, --grace, --zone, "
			"--message and --keep-output, not \"%.40s\"",
			word);
	}
	return RK_OK;
}

static void
read_duty(struct crontab *t, struct crontab_line *line)
{
	char *const words = mem_strdup(line->command);
	char *rest = words;
	struct rk_error err;

	t->duty = line;
	cut_words(&rest, 1);
	while (*rest != '\0' && *rest != '#' && !line->is_faulty) {
		if (read_duty_word(t, &rest, &err))
			spoil(t, line, err.text);
	}
	if (t->name[0] == '\0')
		spoil(t, line, "--crontab needs a name");
	if (!line->has_schedule || !schedule_is_every_minute(&line->schedule))
		spoil(t, line, "--crontab needs the schedule * * * * *");
	mem_free(words);
}

static void
find_duty(struct crontab *t)
{
	for (size_t i = 0; i < t->line_count; i++) {
		if (t->lines[i].kind == LINE_DUTY && t->duty != nullptr)
			spoil(t, &t->lines[i], "it is a second --crontab line");
		else if (t->lines[i].kind == LINE_DUTY)
			read_duty(t, &t->lines[i]);
	}
	if (t->duty == nullptr)
		add_fault(t, FAULT_FILE, 0, "it has no --crontab line");
}

/* cronie reads the lines below CRON_TZ in that zone, and other crons do not. */
static void
check_zone(struct crontab *t)
{
	unsigned last = 0;

	for (size_t i = 0; i < t->line_count; i++) {
		if (t->lines[i].kind == LINE_JOB)
			last = t->lines[i].number;
	}
	for (size_t i = 0; i < t->variable_count && t->zone[0] == '\0'; i++) {
		const struct crontab_variable *const v = &t->variables[i];

		if (v->number < last && strcmp(v->name, "CRON_TZ") == 0)
			add_fault(t, FAULT_FILE, v->number,
				  "line %u: CRON_TZ needs --zone in the "
				  "--crontab line; with Debian's cron, which "
				  "ignores it, remove it",
				  v->number);
	}
}

/* Report the lines that cronie calls at other times than we expect. */
static void
check_cronie(struct crontab *t)
{
	const struct crontab_line *const last = &t->lines[t->line_count - 1];
	const bool has_zones = t->zone[0] != '\0' &&
			       crontab_variable(t, last, "CRON_TZ") != nullptr;

	for (const struct crontab_line *l = t->lines; l <= last; l++) {
		const char *const zone = crontab_variable(t, l, "CRON_TZ");
		const char *const delay =
			crontab_variable(t, l, "RANDOM_DELAY");

		if (l->kind != LINE_JOB)
			continue;
		if (has_zones &&
		    (zone == nullptr || strcmp(zone, t->zone) != 0))
			add_fault(
				t, FAULT_REMARK, l->number,
				"line %u: its CRON_TZ must be that of --zone, "
				"%s; give each zone its own crontab",
				l->number, t->zone);
		if (delay != nullptr &&
		    strtoull(delay, nullptr, 10) >= t->grace_ms / MINUTE_MS)
			add_fault(t, FAULT_REMARK, l->number,
				  "line %u: with its RANDOM_DELAY, the "
				  "--crontab line needs a --grace of more than "
				  "%.20sm",
				  l->number, delay);
	}
}

/* ---- jobs ---- */

static void
name_line(struct crontab *t, struct crontab_line *line)
{
	struct bytes key = {};
	char name[LINE_NAME_BYTES];
	struct rk_error ignored;

	if (line_given_name(line->command) == nullptr &&
	    strcasestr(line->text, "# job:") != nullptr)
		add_fault(t, FAULT_REMARK, line->number,
			  "line %u: its name is not used; write `# job: NAME` "
			  "before any %%, with one word of letters, digits and "
			  "._-",
			  line->number);
	line_name(line->user, line->command, name);
	bytes_printf(&key, KEY_RUNNING "%s/%s/%s%c", t->name, line->user, name,
		     '\0');
	if (strchr(line->user, '/') != nullptr ||
	    rk_key_check((char *)key.data, &ignored))
		spoil(t, line, "the user's name cannot be a part of a key");
	else
		line->name = mem_strdup((char *)key.data + strlen(KEY_RUNNING));
	bytes_close(&key);
}

static int
compare_lines(const void *first, const void *second)
{
	const struct crontab_line *const a = *(void *const *)first;
	const struct crontab_line *const b = *(void *const *)second;
	const int order = strcmp(a->name, b->name);

	return order != 0 ? order
			  : (a->number > b->number) - (a->number < b->number);
}

static void
check_commands(struct crontab *t, struct crontab_line *const *lines,
	       size_t count)
{
	const char *const name = strrchr(lines[0]->name, '/') + 1;
	char what[LINE_NAME_BYTES + 160];
	size_t other = 1;

	while (other < count &&
	       strcmp(lines[other]->command, lines[0]->command) == 0)
		other++;
	if (other == count)
		return;
	snprintf(
		what, sizeof what,
		"lines %u and %u have the name \"%s\", but different commands; "
		"end one of them with # job: OTHER-NAME",
		lines[0]->number, lines[other]->number, name);
	for (size_t i = 0; i < count; i++)
		spoil(t, lines[i], what);
}

/* Make a job of lines that have one name. `schedules` has room for all. */
static void
add_job(struct crontab *t, struct crontab_line *const *lines, size_t count,
	struct schedule *schedules)
{
	struct crontab_job *const job = &t->jobs[t->job_count++];
	const char **const texts = mem_alloc(count, sizeof *texts);
	size_t sound = 0;

	check_commands(t, lines, count);
	job->line = lines[0];
	for (size_t i = 0; i < count; i++) {
		if (lines[i]->is_faulty)
			continue;
		if (sound == 0)
			job->line = lines[i];
		schedules[sound] = lines[i]->schedule;
		texts[sound++] = lines[i]->times;
	}
	job->name = lines[0]->name;
	job->timetable = (struct timetable){.schedules = schedules,
					    .count = sound,
					    .grace_ms = t->grace_ms};
	slot_set_text(&job->timetable, texts, sound);
	mem_free(texts);
}

static void
make_jobs(struct crontab *t)
{
	struct crontab_line **const lines =
		mem_alloc(t->line_count, sizeof *lines);
	size_t count = 0;

	for (size_t i = 0; i < t->line_count; i++) {
		if (t->lines[i].kind == LINE_JOB)
			name_line(t, &t->lines[i]);
		if (t->lines[i].name != nullptr)
			lines[count++] = &t->lines[i];
	}
	qsort(lines, count, sizeof *lines, compare_lines);
	t->jobs = mem_alloc(count, sizeof *t->jobs);
	t->schedules = mem_alloc(count, sizeof *t->schedules);
	for (size_t first = 0, end = 0; first < count; first = end) {
		while (end < count &&
		       strcmp(lines[end]->name, lines[first]->name) == 0)
			end++;
		add_job(t, lines + first, end - first, t->schedules + first);
	}
	mem_free(lines);
}

static int
compare_job(const void *name, const void *job)
{
	return strcmp(name, ((const struct crontab_job *)job)->name);
}

const struct crontab_job *
crontab_find_job(const struct crontab *t, const char *name)
{
	return t->job_count > 0 ? bsearch(name, t->jobs, t->job_count,
					  sizeof *t->jobs, compare_job)
				: nullptr;
}

struct path
crontab_label(const struct crontab *t, const struct crontab_line *line)
{
	return path_printf("%s (line %u of %s)", line->name, line->number,
			   t->source);
}

/* Of several lines with one command, cron has called the one that was scheduled
 * last. A call cannot tell that it is for @reboot. */
const struct crontab_line *
crontab_find_line(const struct crontab *t, const char *user,
		  const char *command, uint64_t now_ms)
{
	const struct crontab_line *best = nullptr;
	enum line_form best_form = FORM_BUSYBOX;
	uint64_t best_ms = 0;

	for (size_t i = 0; i < t->line_count; i++) {
		const struct crontab_line *const line = &t->lines[i];
		const bool is_shared = line->kind != LINE_LOCAL &&
				       strcmp(line->user, user) == 0;
		const enum line_form form =
			is_shared ? line_form_of(line->text, command)
				  : FORM_NONE;
		uint64_t slot_ms;

		if (form < best_form)
			continue;
		slot_ms = line->has_schedule
				  ? schedule_last_ms(&line->schedule, now_ms)
				  : 0;
		if (best == nullptr || form > best_form || slot_ms > best_ms) {
			best = line;
			best_form = form;
			best_ms = slot_ms;
		}
	}
	return best;
}

/* ---- the whole file ---- */

static void
check_encoding(struct crontab *t, struct rk_data text)
{
	if (encoding_is_utf16(text))
		add_fault(t, FAULT_FILE, 1,
			  "line 1: the file is in UTF-16, "
			  "which cron cannot read");
	else if (encoding_mark_bytes(text) > 0)
		add_fault(t, FAULT_REMARK, 1,
			  "line 1: it begins with a byte "
			  "order mark, which cron does not "
			  "skip");
}

void
crontab_parse(struct crontab *t, const char *source, const char *user,
	      char *text, size_t len)
{
	struct parser p = {.t = t, .user = user, .shell = "/bin/sh"};

	*t = (struct crontab){.source = source,
			      .has_users = user == nullptr,
			      .text = text,
			      .grace_ms = SLOT_GRACE_MS};
	check_encoding(t, (struct rk_data){text, len});
	if (t->fault_count > 0 && t->faults[0].reach == FAULT_FILE)
		return;
	read_lines(&p, text, text + len);
	find_duty(t);
	check_zone(t);
	if (t->name[0] == '\0')
		return;
	check_cronie(t);
	make_jobs(t);
}

void
crontab_close(struct crontab *t)
{
	for (size_t i = 0; i < t->line_count; i++) {
		mem_free(t->lines[i].command);
		mem_free(t->lines[i].name);
	}
	for (size_t i = 0; i < t->fault_count; i++)
		mem_free(t->faults[i].text);
	mem_free(t->lines);
	mem_free(t->variables);
	mem_free(t->jobs);
	mem_free(t->faults);
	mem_free(t->schedules);
	mem_free(t->text);
	*t = (struct crontab){};
}
