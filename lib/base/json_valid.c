/* json_valid.c - check the syntax of JSON (RFC 8259) without parsing it. */

#include "base/json.h"
#include "base/limits.h"

struct scan {
	const uint8_t *p, *end;
	size_t depth;
	char closers[LIMIT_VALUE_DEPTH]; /* Of the open arrays and objects. */
};

/* Each take_x() advances past an x, or returns false. */
static bool
take(struct scan *s, char c)
{
	if (s->p == s->end || *s->p != (uint8_t)c)
		return false;
	s->p++;
	return true;
}

static bool
take_one_of(struct scan *s, const char *set)
{
	while (*set != '\0' && !take(s, *set))
		set++;
	return *set != '\0';
}

static void
skip_blanks(struct scan *s)
{
	while (s->p < s->end && (*s->p == ' ' || *s->p == '\n' ||
				 *s->p == '\t' || *s->p == '\r'))
		s->p++;
}

static bool
take_word(struct scan *s, const char *word)
{
	while (*word != '\0' && take(s, *word))
		word++;
	return *word == '\0';
}

static bool
take_digits(struct scan *s)
{
	const uint8_t *first = s->p;

	while (s->p < s->end && *s->p >= '0' && *s->p <= '9')
		s->p++;
	return s->p != first;
}

static bool
take_number(struct scan *s)
{
	take(s, '-');
	if (!take(s, '0') && !take_digits(s))
		return false;
	if (take(s, '.') && !take_digits(s))
		return false;
	if (!take(s, 'e') && !take(s, 'E'))
		return true;
	take_one_of(s, "+-");
	return take_digits(s);
}

/* What follows a backslash. */
static bool
take_escape(struct scan *s)
{
	int digits = 0;

	if (!take(s, 'u'))
		return take_one_of(s, "\"\\/bfnrt");
	while (digits < 4 && take_one_of(s, "0123456789abcdefABCDEF"))
		digits++;
	return digits == 4;
}

static bool
take_string(struct scan *s)
{
	uint8_t c;

	if (!take(s, '"'))
		return false;
	while (s->p < s->end) {
		c = *s->p++;
		if (c == '"')
			return true;
		if (c < 0x20 || (c == '\\' && !take_escape(s)))
			break;
	}
	return false;
}

static bool
take_scalar(struct scan *s)
{
	switch (s->p < s->end ? *s->p : '\0') {
	case '"':
		return take_string(s);
	case 't':
		return take_word(s, "true");
	case 'f':
		return take_word(s, "false");
	case 'n':
		return take_word(s, "null");
	default:
		return take_number(s);
	}
}

/* What precedes a value: blanks, and in an object its name. */
static bool
take_prelude(struct scan *s)
{
	skip_blanks(s);
	if (s->depth == 0 || s->closers[s->depth - 1] != '}')
		return true;
	if (!take_string(s))
		return false;
	skip_blanks(s);
	if (!take(s, ':'))
		return false;
	skip_blanks(s);
	return true;
}

/* Returns how many arrays and objects end here. */
static size_t
skip_closers(struct scan *s)
{
	size_t before = s->depth;

	skip_blanks(s);
	while (s->depth > 0 && take(s, s->closers[s->depth - 1])) {
		s->depth--;
		skip_blanks(s);
	}
	return before - s->depth;
}

bool
json_is_valid(struct slice text)
{
	struct scan s;

	if (text.len == 0)
		return false;
	s = (struct scan){.p = text.data, .end = text.data + text.len};
	while (take_prelude(&s)) {
		if (take(&s, '[') || take(&s, '{')) {
			if (s.depth == LIMIT_VALUE_DEPTH)
				return false;
			s.closers[s.depth++] = s.p[-1] == '[' ? ']' : '}';
			if (skip_closers(&s) == 0)
				continue;
		} else if (take_scalar(&s)) {
			skip_closers(&s);
		} else {
			return false;
		}
		if (s.depth == 0)
			return s.p == s.end &&
			       bytes_is_utf8(text.data, text.len);
		if (!take(&s, ','))
			return false;
	}
	return false;
}
