/* codec_members.c - the configuration of a cluster with the members' addresses,
 * as JSON. */

#include "net/wire/codec_members.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"

/* ---- what people type ---- */

bool
members_incarnation_is_valid(const char *text)
{
	return strlen(text) == MEMBER_INCARNATION - 1 &&
	       strspn(text, "0123456789abcdef") == MEMBER_INCARNATION - 1;
}

/* Split `1=h:p` into its id and a URL. */
static enum rk_code
parse_member(const char *text, size_t len, struct member_address *m,
	     struct rk_error *err)
{
	const char *equals = memchr(text, '=', len);
	const char *end = text + len;
	size_t id_len = strcspn(text, " \t=");
	const char *url;
	size_t url_len, scheme_len;

	if (equals == nullptr ||
	    text + id_len + strspn(text + id_len, " \t") != equals ||
	    !bytes_parse_u64(text, id_len, LIMIT_NUMBER, &m->id) || m->id == 0)
		return error_set(err, RK_USAGE,
				 "member \"%.*s\": not ID=HOST:PORT", (int)len,
				 text);
	for (url = equals + 1; url < end && (*url == ' ' || *url == '\t');)
		url++;
	url_len = (size_t)(end - url);
	scheme_len =
		memmem(url, url_len, "://", 3) != nullptr ? 0 : URL_SCHEME_LEN;
	if (scheme_len + url_len < sizeof m->url) {
		memcpy(m->url, URL_SCHEME, scheme_len);
		memcpy(m->url + scheme_len, url, url_len);
		m->url[scheme_len + url_len] = '\0';
		if (url_is_valid(m->url))
			return RK_OK;
	}
	return error_set(err, RK_USAGE,
			 "member \"%.*s\": not an address like "
			 "127.0.0.1:7401",
			 (int)len, text);
}

static enum rk_code
add_member(struct addresses *a, const struct member_address *m,
	   struct rk_error *err)
{
	bool added;

	if (addresses_find(a, m->id) != nullptr)
		return error_set(err, RK_USAGE,
				 "member %" PRIu64 " is listed twice", m->id);
	if (addresses_owner(a, m->url) != 0)
		return error_set(err, RK_USAGE,
				 "member %" PRIu64
				 ": another member has the address %s",
				 m->id, m->url);
	if (a->count == LIMIT_MEMBERS)
		return error_set(err, RK_USAGE, "more than %d members",
				 LIMIT_MEMBERS);
	added = addresses_set(a, m->id, m->url);
	assert(added);
	return RK_OK;
}

enum rk_code
members_parse(const char *text, struct configuration *c, struct addresses *a,
	      struct rk_error *err)
{
	struct addresses found = {};
	struct member_address m;
	struct slice part;
	size_t i;

	while (text != nullptr) {
		text = bytes_list_part(text, &part);
		if (part.len > 2 * LIMIT_URL_BYTES)
			return error_set(err, RK_USAGE,
					 "member \"%.40s...\": "
					 "too long",
					 (const char *)part.data);
		if (parse_member((const char *)part.data, part.len, &m, err) ||
		    add_member(&found, &m, err))
			return err->code;
	}
	*a = found;
	*c = (struct configuration){.voters = {.count = a->count}};
	for (i = 0; i < a->count; i++)
		c->voters.ids[i] = a->members[i].id;
	return RK_OK;
}

/* ---- the sets ---- */

static void
encode_ids(struct bytes *out, const char *name, const struct id_set *set)
{
	size_t i;

	assert(set->count <= LIMIT_MEMBERS);
	json_put_open(out, name, '[');
	for (i = 0; i < set->count; i++) {
		assert(set->ids[i] >= 1 && set->ids[i] <= LIMIT_NUMBER);
		json_put_u64(out, nullptr, set->ids[i]);
	}
	bytes_append_char(out, ']');
}

/* Read the set in the field `name`. */
static enum rk_code
set_decode(const json_t *object, const char *name, struct id_set *set,
	   struct rk_error *err)
{
	json_t *array;
	const json_t *id;
	rk_id before = 0;
	size_t i;

	if (json_get_array(object, name, &array, err))
		return err->code;
	if (json_array_size(array) > LIMIT_MEMBERS)
		return error_set(err, RK_USAGE, "field \"%s\": over %d ids",
				 name, LIMIT_MEMBERS);
	for (i = 0; i < json_array_size(array); i++) {
		id = json_array_get(array, i);
		if (json_typeof(id) != JSON_INTEGER ||
		    json_integer_value(id) < 1 ||
		    json_integer_value(id) > (json_int_t)LIMIT_NUMBER)
			return error_set(err, RK_USAGE,
					 "field \"%s\": not an id", name);
		set->ids[i] = (rk_id)json_integer_value(id);
		if (set->ids[i] <= before)
			return error_set(err, RK_USAGE,
					 "field \"%s\": not ascending", name);
		before = set->ids[i];
	}
	set->count = json_array_size(array);
	return RK_OK;
}

static bool
set_has(const struct id_set *set, rk_id id)
{
	size_t i;

	for (i = 0; i < set->count; i++) {
		if (set->ids[i] == id)
			return true;
	}
	return false;
}

void
members_encode_sets(struct bytes *out, const struct configuration *c)
{
	encode_ids(out, "voters", &c->voters);
	if (c->old.count > 0)
		encode_ids(out, "voters_old", &c->old);
	encode_ids(out, "learners", &c->learners);
}

/* Read the version in use, if the object has one. */
static enum rk_code
decode_version(const json_t *object, uint64_t *version, struct rk_error *err)
{
	if (json_object_get(object, "version") != nullptr &&
	    json_get_u64(object, "version", LIMIT_NUMBER, version, err))
		return err->code;
	if (*version <= CLUSTER_VERSION)
		return RK_OK;
	return error_set(err, RK_CORRUPT,
			 "the cluster uses version %" PRIu64
			 ", this program knows %d: run a newer one",
			 *version, CLUSTER_VERSION);
}

enum rk_code
members_decode_sets(const json_t *object, struct configuration *c,
		    struct rk_error *err)
{
	struct configuration found = {.voters = {}};
	uint64_t version = 0;
	size_t i;

	if (decode_version(object, &version, err) ||
	    set_decode(object, "voters", &found.voters, err) ||
	    set_decode(object, "learners", &found.learners, err))
		return err->code;
	if (json_object_get(object, "voters_old") != nullptr &&
	    set_decode(object, "voters_old", &found.old, err))
		return err->code;
	if (found.voters.count == 0)
		return error_set(err, RK_USAGE,
				 "field \"voters\": must not be empty");
	for (i = 0; i < found.voters.count; i++) {
		if (set_has(&found.learners, found.voters.ids[i]))
			return error_set(err, RK_USAGE,
					 "a voter is also a learner");
	}
	*c = found;
	return RK_OK;
}

/* ---- writing ---- */

/* The id of a member as the name of a field. */
static const char *
id_name(const struct member_address *m, char name[24])
{
	snprintf(name, 24, "%" PRIu64, m->id);
	return name;
}

/* Close the object or array that was opened at `start`, or remove it if it is
 * empty. */
static void
close_or_omit(struct bytes *out, size_t start, char bracket)
{
	uint8_t last = out->data[out->len - 1];

	if (last == '{' || last == '[')
		out->len = start;
	else
		bytes_append_char(out, bracket);
}

/* Write the fields that only some members have. */
static void
encode_optional(struct bytes *out, const struct addresses *a)
{
	const struct member_address *m, *end = a->members + a->count;
	size_t start = out->len;
	char name[24];

	json_put_open(out, "incarnations", '{');
	for (m = a->members; m < end; m++) {
		if (m->incarnation[0] != '\0')
			json_put_word(out, id_name(m, name), m->incarnation);
	}
	close_or_omit(out, start, '}');
	start = out->len;
	json_put_open(out, "joining", '[');
	for (m = a->members; m < end; m++) {
		if (m->joining)
			json_put_u64(out, nullptr, m->id);
	}
	close_or_omit(out, start, ']');
	start = out->len;
	json_put_open(out, "knows", '{');
	for (m = a->members; m < end; m++) {
		if (m->knows != 0)
			json_put_u64(out, id_name(m, name), m->knows);
	}
	close_or_omit(out, start, '}');
	start = out->len;
	json_put_open(out, "witness", '{');
	for (m = a->members; m < end; m++) {
		if (m->witness)
			json_put_bool(out, id_name(m, name), true);
	}
	close_or_omit(out, start, '}');
}

void
members_encode(struct bytes *out, const struct configuration *c,
	       const struct addresses *a)
{
	const struct member_address *m;
	char name[24];

	bytes_append_char(out, '{');
	members_encode_sets(out, c);
	json_put_open(out, "addresses", '{');
	for (m = a->members; m < a->members + a->count; m++) {
		/* A valid URL has no characters that JSON must escape. */
		assert(url_is_valid(m->url));
		json_put_word(out, id_name(m, name), m->url);
	}
	bytes_append_char(out, '}');
	encode_optional(out, a);
	if (a->version != 0)
		json_put_u64(out, "version", a->version);
	if (a->omits_authors)
		json_put_bool(out, "omits_authors", true);
	if (a->kept.index != 0) {
		json_put_open(out, "kept", '{');
		json_put_u64(out, "index", a->kept.index);
		json_put_u64(out, "offset", a->kept.offset);
		json_put_u64(out, "crc32c", a->kept.crc32c);
		bytes_append_char(out, '}');
	}
	if (a->fence != 0)
		json_put_u64(out, "fence", a->fence);
	bytes_append_char(out, '}');
}

/* ---- reading ---- */

static enum rk_code
decode_address(json_t *object, const char *key, struct addresses *a, rk_id id,
	       struct rk_error *err)
{
	const char *url;

	if (json_get_text(object, key, &url, err))
		return err->code;
	if (!addresses_set(a, id, url))
		return error_set(err, RK_USAGE,
				 "\"%s\": not a URL, or too many members", key);
	return RK_OK;
}

static enum rk_code
decode_incarnation(json_t *object, const char *key, struct addresses *a,
		   rk_id id, struct rk_error *err)
{
	const char *text;

	if (json_get_text(object, key, &text, err))
		return err->code;
	if (!members_incarnation_is_valid(text))
		return error_set(err, RK_USAGE, "\"%s\": not 16 hex digits",
				 key);
	addresses_set_incarnation(a, id, text);
	return RK_OK;
}

static enum rk_code
decode_knows(json_t *object, const char *key, struct addresses *a, rk_id id,
	     struct rk_error *err)
{
	uint64_t version;

	if (json_get_u64(object, key, LIMIT_NUMBER, &version, err))
		return err->code;
	addresses_set_knows(a, id, version);
	return RK_OK;
}

static enum rk_code
decode_witness(json_t *object, const char *key, struct addresses *a, rk_id id,
	       struct rk_error *err)
{
	bool witness;

	if (json_get_bool(object, key, &witness, err))
		return err->code;
	addresses_set_witness(a, id, witness);
	return RK_OK;
}

/* Read the object `name`, whose keys are ids. Only "addresses" is required, and
 * may name new members. */
static enum rk_code
decode_each(const json_t *root, const char *name,
	    enum rk_code (*decode_value)(json_t *object, const char *key,
					 struct addresses *a, rk_id id,
					 struct rk_error *err),
	    struct addresses *a, struct rk_error *err)
{
	const bool is_addresses = decode_value == decode_address;
	json_t *object, *value;
	const char *key;
	rk_id id;

	if (!is_addresses && json_object_get(root, name) == nullptr)
		return RK_OK;
	if (json_get_object(root, name, &object, err))
		return err->code;
	json_object_foreach(object, key, value)
	{
		if (!bytes_parse_u64(key, strlen(key), LIMIT_NUMBER, &id) ||
		    id == 0 ||
		    (!is_addresses && addresses_member(a, id) == nullptr))
			return error_set(err, RK_USAGE,
					 "%s: \"%.20s\": not an id of a member",
					 name, key);
		if (decode_value(object, key, a, id, err))
			return error_wrap(err, "%s", name);
	}
	return RK_OK;
}

static enum rk_code
decode_joining(const json_t *root, const struct configuration *c,
	       struct addresses *a, struct rk_error *err)
{
	struct id_set joining;
	size_t i;

	if (json_object_get(root, "joining") == nullptr)
		return RK_OK;
	if (set_decode(root, "joining", &joining, err))
		return err->code;
	for (i = 0; i < joining.count; i++) {
		if (!set_has(&c->learners, joining.ids[i]))
			return error_set(err, RK_USAGE,
					 "joining: member %" PRIu64
					 " is not a learner",
					 joining.ids[i]);
		addresses_set_joining(a, joining.ids[i], true);
	}
	return RK_OK;
}

/* Read the first entry that is not forgotten. */
static enum rk_code
decode_kept(const json_t *root, struct addresses *a, struct rk_error *err)
{
	json_t *object;
	uint64_t crc32c;

	if (json_object_get(root, "kept") == nullptr)
		return RK_OK;
	if (json_get_object(root, "kept", &object, err))
		return err->code;
	if (json_get_u64(object, "index", LIMIT_NUMBER, &a->kept.index, err) ||
	    json_get_u64(object, "offset", LIMIT_NUMBER, &a->kept.offset,
			 err) ||
	    json_get_u64(object, "crc32c", UINT32_MAX, &crc32c, err))
		return error_wrap(err, "kept");
	a->kept.crc32c = (uint32_t)crc32c;
	return RK_OK;
}

/* Check that every id of the set has an address. */
static enum rk_code
check_addresses(const struct id_set *set, const struct addresses *a,
		struct rk_error *err)
{
	size_t i;

	for (i = 0; i < set->count; i++) {
		if (addresses_find(a, set->ids[i]) == nullptr)
			return error_set(err, RK_USAGE,
					 "addresses: none for member %" PRIu64,
					 set->ids[i]);
	}
	return RK_OK;
}

enum rk_code
members_decode(struct slice text, struct configuration *c, struct addresses *a,
	       struct rk_error *err)
{
	struct addresses urls = {};
	struct configuration sets;
	json_t *root;
	bool failed;

	if (json_read(text, LIMIT_JSON_BYTES, &root, err))
		return error_wrap(err, "configuration");
	failed = members_decode_sets(root, &sets, err) ||
		 decode_each(root, "addresses", decode_address, &urls, err) ||
		 check_addresses(&sets.voters, &urls, err) ||
		 check_addresses(&sets.old, &urls, err) ||
		 check_addresses(&sets.learners, &urls, err) ||
		 decode_each(root, "incarnations", decode_incarnation, &urls,
			     err) ||
		 decode_each(root, "knows", decode_knows, &urls, err) ||
		 decode_each(root, "witness", decode_witness, &urls, err) ||
		 decode_joining(root, &sets, &urls, err) ||
		 decode_version(root, &urls.version, err) ||
		 (json_object_get(root, "omits_authors") != nullptr &&
		  json_get_bool(root, "omits_authors", &urls.omits_authors,
				err)) ||
		 decode_kept(root, &urls, err) ||
		 (json_object_get(root, "fence") != nullptr &&
		  json_get_u64(root, "fence", LIMIT_NUMBER, &urls.fence, err));
	json_decref(root);
	if (failed)
		return error_wrap(err, "configuration");
	*c = sets;
	*a = urls;
	return RK_OK;
}
