/* codec_members_addresses.c - the members' addresses and marks in a
 * configuration. */

#include "net/wire/codec_members.h"

#include <assert.h>
#include <string.h>

#include "base/mem.h"

/* The index of `id` in the array, or the index that it would get. */
static size_t
find_index(const struct addresses *a, rk_id id)
{
	size_t i = 0;

	while (i < a->count && a->members[i].id < id)
		i++;
	return i;
}

const struct member_address *
addresses_member(const struct addresses *a, rk_id id)
{
	size_t i = find_index(a, id);

	return i < a->count && a->members[i].id == id ? &a->members[i]
						      : nullptr;
}

const char *
addresses_find(const struct addresses *a, rk_id id)
{
	const struct member_address *m = addresses_member(a, id);

	return m != nullptr ? m->url : nullptr;
}

rk_id
addresses_owner(const struct addresses *a, const char *url)
{
	size_t i;

	for (i = 0; i < a->count; i++) {
		if (strcmp(a->members[i].url, url) == 0)
			return a->members[i].id;
	}
	return 0;
}

bool
addresses_set(struct addresses *a, rk_id id, const char *url)
{
	size_t i = find_index(a, id);
	struct member_address *m = &a->members[i];

	assert(id >= 1 && id <= LIMIT_NUMBER);
	assert(a->count <= LEN(a->members));
	if (!url_is_valid(url))
		return false;
	if (i == a->count || m->id != id) {
		if (a->count == LEN(a->members))
			return false;
		memmove(m + 1, m, (a->count - i) * sizeof *m);
		a->count++;
		*m = (struct member_address){.id = id};
	}
	memcpy(m->url, url, strlen(url) + 1);
	return true;
}

static struct member_address *
existing(struct addresses *a, rk_id id)
{
	size_t i = find_index(a, id);

	assert(i < a->count && a->members[i].id == id);
	return &a->members[i];
}

void
addresses_set_incarnation(struct addresses *a, rk_id id,
			  const char *incarnation)
{
	assert(strlen(incarnation) < MEMBER_INCARNATION);
	memcpy(existing(a, id)->incarnation, incarnation,
	       strlen(incarnation) + 1);
}

void
addresses_set_joining(struct addresses *a, rk_id id, bool joining)
{
	existing(a, id)->joining = joining;
}

void
addresses_raise(struct addresses *a, uint64_t version)
{
	if (version >= VERSION_AUTHORS && !addresses_allow_authors(a))
		a->omits_authors = version > VERSION_AUTHORS;
	if (a->version < version)
		a->version = version;
}

void
addresses_set_knows(struct addresses *a, rk_id id, uint64_t version)
{
	existing(a, id)->knows = version;
}

void
addresses_set_witness(struct addresses *a, rk_id id, bool witness)
{
	existing(a, id)->witness = witness;
}

void
addresses_keep(struct addresses *a, const struct member_address *was)
{
	addresses_set_incarnation(a, was->id, was->incarnation);
	addresses_set_knows(a, was->id, was->knows);
	addresses_set_witness(a, was->id, was->witness);
}

void
addresses_remove(struct addresses *a, rk_id id)
{
	size_t i = find_index(a, id);

	if (i == a->count || a->members[i].id != id)
		return;
	a->count--;
	memmove(&a->members[i], &a->members[i + 1],
		(a->count - i) * sizeof a->members[0]);
}
