/* text.c - notice input that an editor or a person has not saved as meant. */

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "append/text.h"
#include "shared/encoding.h"

#define CONVERT "; dos2unix converts such files"

/* So many bytes of an entry's line include its type. */
#define HEAD_BYTES 96

/* What is odd about a line's data; null: nothing. */
static const char *
judge_data(const struct input *in, struct rk_data line, bool is_first)
{
	const char *p = line.data;

	if (is_first && encoding_is_packed(line))
		return "this looks compressed, but is read as lines; unpack it "
		       "first, as with zcat FILE | raft-append";
	if (is_first && encoding_is_utf16(line))
		return "this looks like UTF-16, but is read as bytes; convert "
		       "it: iconv -f UTF-16 -t UTF-8";
	if (line.len != 0 && p[line.len - 1] == '\r')
		return "the CR at its end is kept as data" CONVERT;
	if (in->key_separator == nullptr && encoding_mark_bytes(line) != 0)
		return "its byte order mark is kept as data" CONVERT;
	return nullptr;
}

static bool
has_text(struct rk_data line, const char *text)
{
	return memmem(line.data, line.len, text, strlen(text)) != nullptr;
}

/* What is odd about a line of JSON; null: nothing. The lines of an export begin
 * with the index, and have the type before the data. */
static const char *
judge_json(struct rk_data line)
{
	line.len = line.len < HEAD_BYTES ? line.len : HEAD_BYTES;
	if (has_text(line, "{\"index\":") &&
	    (has_text(line, ",\"type\":\"noop\",") ||
	     has_text(line, ",\"type\":\"configuration\",")))
		return "this record of a cluster is appended as data; select "
		       "the data first, as raft-snapshot(1) shows";
	return nullptr;
}

/* What is odd about an entry's key; null: nothing. */
static const char *
judge_key(const struct input *in, struct rk_data entry)
{
	const char *separator = in->key_separator;
	size_t mark = encoding_mark_bytes(entry);
	const char *key = (const char *)entry.data + mark;
	const char *end =
		memmem(key, entry.len - mark, separator, strlen(separator));

	if (end == nullptr || end == key)
		return nullptr;
	if (key[0] == '#')
		return "its key begins with #; -K knows no comments";
	if (key[0] == ' ' || end[-1] == ' ')
		return "the blanks around its key are part of the key";
	return nullptr;
}

static const char *
skip_blanks(const char *at, const char *end)
{
	while (at < end && isspace((unsigned char)*at))
		at++;
	return at;
}

/* The value of the outermost field "key" in a line of JSON, or else `end`. */
static const char *
find_key(const char *at, const char *end)
{
	int depth = 0;

	while (at < end) {
		const char *const start = at++;

		depth += (*start == '{') - (*start == '}');
		if (*start != '"')
			continue;
		while (end - at > 1 && *at != '"')
			at += *at == '\\' ? 2 : 1;
		at = skip_blanks(at + (at < end), end);
		if (depth == 1 && at < end && *at == ':' && at - start >= 5 &&
		    memcmp(start, "\"key\"", 5) == 0)
			return skip_blanks(at + 1, end);
	}
	return end;
}

/* Keys are compared up to the first escape. */
static bool
has_other_key(struct rk_data line, const char *key)
{
	const char *const end = (const char *)line.data + line.len;
	const char *at = find_key(line.data, end);

	if (at == end || *at++ != '"')
		return false;
	for (; at < end && *at != '\\'; at++, key++) {
		if (*at == '"')
			return *key != '\0';
		if (*key == '\0' || *at != *key)
			return true;
	}
	return false;
}

/* Returns whether there was something to note. */
static bool
note(const struct cmd *c, const struct input *in, const struct rk_data *entries,
     size_t at, const char *oddity)
{
	if (oddity != nullptr)
		cmd_note(c, "%s %" PRIu64 ": %s",
			 in->args != nullptr ? "argument" : "line",
			 input_number(in, entries, at), oddity);
	return oddity != nullptr;
}

void
text_check(struct text_notes *notes, const struct cmd *c,
	   const struct input *in, const struct rk_data *entries, size_t count)
{
	bool is_text =
		in->args == nullptr && in->separator == '\n' && !in->is_json;
	size_t i;

	for (i = 0; is_text && !notes->has_data && i < count; i++)
		notes->has_data = note(
			c, in, entries, i,
			judge_data(in, entries[i], in->passed == 0 && i == 0));
	for (i = 0; in->is_json && !notes->has_data && i < count; i++)
		notes->has_data =
			note(c, in, entries, i, judge_json(entries[i]));
	for (i = 0; in->is_json && notes->key != nullptr && !notes->has_key &&
		    i < count;
	     i++) {
		if (has_other_key(entries[i], notes->key))
			notes->has_key =
				note(c, in, entries, i,
				     "its own key overrides -k; jq -c "
				     "'del(.key)' removes the keys of lines");
	}
	for (i = 0;
	     in->key_separator != nullptr && !notes->has_key && i < count; i++)
		notes->has_key =
			note(c, in, entries, i, judge_key(in, entries[i]));
}

struct rk_data *
text_without_marks(const struct rk_data *entries, size_t count)
{
	struct rk_data *copy = calloc(count, sizeof *copy);
	size_t i, mark;

	if (copy == nullptr)
		abort();
	for (i = 0; i < count; i++) {
		mark = encoding_mark_bytes(entries[i]);
		copy[i].data = (const char *)entries[i].data + mark;
		copy[i].len = entries[i].len - mark;
	}
	return copy;
}
