/* fields.c - print the rows of -J, whole or only the fields of --fields. */

#include <stdlib.h>
#include <string.h>

#include "status/fields.h"

/* ---- names ---- */

/* The fields that any version has, so no name is ever removed. A row has the
 * path of an object, and then the names in it. In a path, # stands for the
 * number of an element. An object with the name * can have any names. */
static const struct object {
	enum fields_view view;
	const char *path, *names;
} objects[] = {
	{FIELDS_MEMBERS, "",
	 "id address voter witness reachable indirect error status"},
	{FIELDS_MEMBERS, "status.",
	 "id cluster incarnation version knows all_know oldest role term vote "
	 "leader leader_url address kept first last last_term commit applied "
	 "snapshot uncommitted_bytes uptime_ms disk disk_used_bytes "
	 "disk_free_bytes disk_lasts_ms freeing keep keep.# keep_cause "
	 "certificate_until can_sign raft_setup certificates_ending authority "
	 "lists lists_error sign_head_ms head_verified voters voters.# "
	 "old_voters old_voters.# learners learners.# joining joining.# "
	 "addresses addresses.# reaches "
	 "reaches.# witnesses witnesses.# witness_everywhere witness_bytes "
	 "witness_limit_bytes streams streams.# machine_done machine_failed "
	 "diverged error error_kind disk_warning files_warning keep_warning "
	 "clock_warning keys_warning certificate_warning settings_warning "
	 "head_warning"},
	/* Only while a member repairs its log. */
	{FIELDS_MEMBERS, "status.",
	 "voters_old voters_old.# incarnations incarnations.# witness "
	 "witness.# omits_authors fence"},
	{FIELDS_MEMBERS, "status.snapshot.", "index term"},
	{FIELDS_MEMBERS, "status.certificates_ending.", "*"},
	{FIELDS_MEMBERS, "status.streams.#.",
	 "id state match next lag spared inflight_requests inflight_bytes "
	 "bytes_per_second contact_ms_ago errors owed snapshot_offset "
	 "snapshot_bytes"},
	{FIELDS_WORK, "",
	 "kind ok stale delayed name state host pid status try since began "
	 "changed every_ms succeeded due overdue cron missed message key "
	 "position left "
	 "failed last_failure oldest moved paused needs workers workers.# "
	 "claims claims.# running running.# retrying retrying.# last_failed "
	 "unstarted warn_after_ms cancelled unclaimed problems problems.#"},
	{FIELDS_WORK, "workers.#.", "host pid failing"},
	{FIELDS_WORK, "claims.#.", "index last host pid cancelling"},
	{FIELDS_WORK, "running.#.", "index host pid since"},
	{FIELDS_WORK, "retrying.#.", "index host pid tries end message stuck"},
	{FIELDS_WORK, "last_failed.", "index host pid tries end message"},
	{FIELDS_WORK, "unstarted.", "index host since message"},
	{FIELDS_WORK, "problems.#.",
	 "kind since limit_ms text message advice advice.#"},
	{FIELDS_WORK, "problems.#.advice.#.", "purpose command"},
	{FIELDS_GROUPS, "", "group place left workers exact stale"},
};

#define DIGITS "0123456789"

/* If `name` begins with what the first word of `pattern` describes, return the
 * rest of it; otherwise null. A comma ends the name. */
static const char *
after_pattern(const char *name, const char *pattern)
{
	size_t len;

	for (; *pattern != '\0' && *pattern != ' '; pattern++, name += len) {
		if (*pattern == '#')
			len = strspn(name, DIGITS);
		else if (*pattern == '*')
			len = strcspn(name, ",");
		else
			len = *name == *pattern;
		if (len == 0)
			return nullptr;
	}
	return name;
}

static bool
is_end(const char *name)
{
	return *name == ',' || *name == '\0';
}

/* What follows the next `separator` in `list`; null if there is none. */
static const char *
next_item(const char *list, char separator)
{
	list = strchr(list, separator);
	return list != nullptr ? list + 1 : nullptr;
}

static bool
has_field(const struct object *o, const char *name)
{
	const char *word, *rest;

	name = after_pattern(name, o->path);
	if (name == nullptr)
		return false;
	for (word = o->names; word != nullptr; word = next_item(word, ' ')) {
		rest = after_pattern(name, word);
		if (rest != nullptr && is_end(rest))
			return true;
	}
	return false;
}

static bool
is_known(enum fields_view view, const char *name)
{
	size_t i;

	for (i = 0; i < sizeof objects / sizeof *objects; i++) {
		if (objects[i].view == view && has_field(&objects[i], name))
			return true;
	}
	return false;
}

/* If a nested object has the field `name`, write a question that suggests it.
 */
static void
suggest(enum fields_view view, const char *name, char *text, size_t size)
{
	char *number;
	size_t i;

	for (i = 0; i < sizeof objects / sizeof *objects; i++) {
		const struct object *const o = &objects[i];
		const struct object bare = {view, "", o->names};

		if (o->view != view || o->names[0] == '*' ||
		    !has_field(&bare, name))
			continue;
		snprintf(text, size, "; did you mean '%s%.*s'?", o->path,
			 (int)strcspn(name, ","), name);
		while ((number = strchr(text, '#')) != nullptr)
			*number = '0';
		return;
	}
}

void
fields_check(const struct cmd *c, enum fields_view view, const char *list)
{
	static const char *const options[] = {[FIELDS_MEMBERS] = "-J",
					      [FIELDS_WORK] = "--work -J",
					      [FIELDS_GROUPS] = "--groups -J"};
	char question[128] = "";
	const char *name;

	for (name = list; name != nullptr; name = next_item(name, ',')) {
		if (is_known(view, name))
			continue;
		suggest(view, name, question, sizeof question);
		cmd_usage(c, "--fields: the rows of %s have no '%.*s'%s",
			  options[view], (int)strcspn(name, ","), name,
			  question);
	}
}

/* ---- finding a value ---- */

/* The library has parsed what members send, so these functions can assume valid
 * JSON. */

#define BLANKS " \t\r\n"

static const char *
skip_string(const char *p)
{
	for (p++; *p != '"'; p++)
		p += *p == '\\';
	return p + 1;
}

static const char *
skip_value(const char *p)
{
	int depth = 0;

	while (depth > 0 || strchr(",]}" BLANKS, *p) == nullptr) {
		depth += (*p == '[' || *p == '{') - (*p == ']' || *p == '}');
		p = *p == '"' ? skip_string(p) : p + 1;
	}
	return p;
}

static const char *
skip_separator(const char *p)
{
	return p + strspn(p, ",:" BLANKS);
}

static const char *find(const char *value, const char *name);

/* Go on with `rest`, the part of a name after the one that has led to `value`.
 */
static const char *
descend(const char *value, const char *rest)
{
	if (is_end(rest))
		return value;
	return *rest == '.' ? find(value, rest + 1) : nullptr;
}

static const char *
find_element(const char *array, const char *name)
{
	const char *p = skip_separator(array + 1);
	char *rest;
	unsigned long long number = strtoull(name, &rest, 10);

	for (; number > 0 && *p != ']'; number--)
		p = skip_separator(skip_value(p));
	return *p != ']' && rest != name ? descend(p, rest) : nullptr;
}

/* The names of clients can have dots, so more than one key may fit. */
static const char *
find_member(const char *object, const char *name)
{
	const char *p = skip_separator(object + 1), *value, *found = nullptr;
	size_t len;

	while (found == nullptr && *p != '}') {
		len = (size_t)(skip_string(p) - p) - 2;
		value = skip_separator(skip_string(p));
		if (strncmp(name, p + 1, len) == 0)
			found = descend(value, name + len);
		p = skip_separator(skip_value(value));
	}
	return found;
}

/* Where the field `name` of `value` begins; null if there is none. */
static const char *
find(const char *value, const char *name)
{
	if (*value == '[')
		return find_element(value, name);
	return *value == '{' ? find_member(value, name) : nullptr;
}

/* ---- printing ---- */

/* Print the character of an escape, whose backslash is at `p`. Returns the end
 * of the escape. Members use \u only for control characters. */
static const char *
print_escape(const char *p)
{
	static const char letters[] = "\"\\/bfnrt", bytes[] = "\"\\/\b\f\n\r\t";
	char digits[5] = "", byte;

	if (p[1] != 'u') {
		byte = bytes[strchr(letters, p[1]) - letters];
		cmd_print_escaped(stdout, &byte, 1);
		return p + 2;
	}
	memcpy(digits, p + 2, 4);
	byte = (char)strtol(digits, nullptr, 16);
	if (strcmp(digits, "0080") < 0)
		cmd_print_escaped(stdout, &byte, 1);
	else
		fputs("\ufffd", stdout);
	return p + 6;
}

static void
print_string(const char *p)
{
	size_t len;

	for (p++;; p = print_escape(p + len)) {
		len = strcspn(p, "\"\\");
		cmd_print_escaped(stdout, p, len);
		if (p[len] == '"')
			return;
	}
}

static void
print_value(const char *p)
{
	const char *end;

	if (p == nullptr || strncmp(p, "null", 4) == 0) {
		putchar('-');
	} else if (*p == '"') {
		print_string(p);
	} else {
		/* In JSON, these characters can only stand between values. */
		for (end = skip_value(p); p < end; p++) {
			if (strchr("\t\r\n", *p) == nullptr)
				putchar(*p);
		}
	}
}

void
fields_begin_row(struct fields_row *row)
{
	row->to = open_memstream(&row->text, &row->len);
	if (row->to == nullptr)
		abort();
}

void
fields_end_row(struct fields_row *row, const char *list)
{
	const char *name;

	if (fclose(row->to) != 0)
		abort();
	if (list == nullptr)
		fputs(row->text, stdout);
	for (name = list; name != nullptr; name = next_item(name, ',')) {
		if (name != list)
			putchar('\t');
		print_value(find(row->text, name));
	}
	putchar('\n');
	free(row->text);
}
