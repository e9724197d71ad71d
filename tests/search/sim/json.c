/* json.c - a reader of the JSON that members write, for speed.
 *
 * In place of json_loadb(), which takes a quarter of a simulation's time. It
 * reads what has neither escapes nor fractions nor anything beyond ASCII, and
 * leaves all else, errors too, to the real one; now and then it is compared
 * with that. */

#include <assert.h>
#include <jansson.h>
#include <string.h>

#include "world.h"

/* So many of the texts are read by both. */
#define COMPARED_ONE_IN 256

#define KEY_MOST    64
#define DIGITS_MOST 16

/* What is left of the text. */
struct rest {
	const char *at;
	const char *end;
};

json_t *__real_json_loadb(const char *text, size_t len, size_t flags,
			  json_error_t *why);
json_t *__wrap_json_loadb(const char *text, size_t len, size_t flags,
			  json_error_t *why);

static json_t *read_value(struct rest *r);

static bool
take(struct rest *r, char wanted)
{
	if (r->at == r->end || *r->at != wanted)
		return false;
	r->at++;
	return true;
}

/* The text of a string, its first quote taken; null: not a simple one. */
static const char *
take_text(struct rest *r, size_t *len)
{
	const char *from = r->at;

	while (r->at < r->end && *r->at >= ' ' && *r->at <= '~' &&
	       *r->at != '"' && *r->at != '\\')
		r->at++;
	*len = (size_t)(r->at - from);
	return take(r, '"') ? from : nullptr;
}

static bool
read_member(struct rest *r, json_t *object)
{
	size_t count = json_object_size(object);
	const char *text;
	char key[KEY_MOST];
	size_t len;

	text = take(r, '"') ? take_text(r, &len) : nullptr;
	if (!text || len >= sizeof key || !take(r, ':'))
		return false;
	memcpy(key, text, len);
	key[len] = '\0';
	/* One that was there already does not make it larger. */
	return json_object_set_new_nocheck(object, key, read_value(r)) == 0 &&
	       json_object_size(object) > count;
}

static bool
read_item(struct rest *r, json_t *array)
{
	return json_array_append_new(array, read_value(r)) == 0;
}

/* An object or an array, behind its first brace; null: not a simple one. */
static json_t *
read_all(struct rest *r, json_t *value, char end,
	 bool (*read)(struct rest *r, json_t *value))
{
	bool goes_on = !take(r, end);

	while (goes_on) {
		if (!read(r, value)) {
			json_decref(value);
			return nullptr;
		}
		goes_on = take(r, ',');
		if (!goes_on && !take(r, end)) {
			json_decref(value);
			return nullptr;
		}
	}
	return value;
}

static json_t *
read_number(struct rest *r)
{
	const char *from = r->at;
	json_int_t n = 0;

	while (r->at < r->end && *r->at >= '0' && *r->at <= '9' &&
	       r->at - from < DIGITS_MOST)
		n = n * 10 + (*r->at++ - '0');
	if (r->at == from || (*from == '0' && r->at - from > 1) ||
	    (r->at < r->end && !strchr(",]}", *r->at)))
		return nullptr;
	return json_integer(n);
}

static json_t *
read_word(struct rest *r, const char *word, json_t *value)
{
	size_t len = strlen(word);

	if ((size_t)(r->end - r->at) < len || memcmp(r->at, word, len) != 0)
		return nullptr;
	r->at += len;
	return value;
}

static json_t *
read_value(struct rest *r)
{
	const char *text;
	size_t len;

	if (take(r, '{'))
		return read_all(r, json_object(), '}', read_member);
	if (take(r, '['))
		return read_all(r, json_array(), ']', read_item);
	if (take(r, '"')) {
		text = take_text(r, &len);
		return text ? json_stringn_nocheck(text, len) : nullptr;
	}
	if (r->at < r->end && *r->at == 't')
		return read_word(r, "true", json_true());
	if (r->at < r->end && *r->at == 'f')
		return read_word(r, "false", json_false());
	return read_number(r);
}

json_t *
__wrap_json_loadb(const char *text, size_t len, size_t flags, json_error_t *why)
{
	struct rest r = {text, text + len};
	json_t *value = nullptr;
	json_t *other;

	assert(flags == JSON_REJECT_DUPLICATES);
	if (len && (*text == '{' || *text == '['))
		value = read_value(&r);
	take(&r, '\n');
	if (!value || r.at < r.end) {
		json_decref(value);
		return __real_json_loadb(text, len, flags, why);
	}
	if (world_now()->events % COMPARED_ONE_IN == 0) {
		other = __real_json_loadb(text, len, flags, why);
		if (!json_equal(value, other))
			world_fail("%.*s is read in two ways", (int)len, text);
		json_decref(other);
	}
	return value;
}
