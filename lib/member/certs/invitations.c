/* invitations.c - the invitations that this member has issued. */

#include "member/certs/invitations.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/mem.h"
#include "member/certs/cert_warnings.h"
#include "net/tls/cert_dir.h"

#define INVITATIONS_MOST 1000
#define INVITATION_MS    3600000 /* An hour. */
#define ID_TEXT_BYTES    24

/* Oldest first. */
struct invitations {
	struct invitation *all;
	size_t count, cap;
	rk_id reserved; /* As in TLS_RESERVED_ID, which may be read-only. */
};

void
invitations_open(struct node *n)
{
	n->invitations = mem_alloc(1, sizeof *n->invitations);
}

static void
drop_oldest(struct invitations *v)
{
	bytes_close(&v->all[0].cert);
	memmove(v->all, v->all + 1, --v->count * sizeof *v->all);
}

void
invitations_close(struct node *n)
{
	while (n->invitations->count > 0)
		drop_oldest(n->invitations);
	mem_free(n->invitations->all);
	mem_free(n->invitations);
}

static size_t
count_revocations(const struct node *n, rk_id member)
{
	return revocations_of(trust_revocations(n->trust),
			      who_member(member).name, nullptr);
}

static size_t
count_for(const struct node *n, const struct invitation *i)
{
	return count_revocations(n, i->asker) +
	       revocations_of(trust_revocations(n->trust), i->guest.name,
			      nullptr);
}

void
invitations_add(struct node *n, const struct invitation *i, rk_id asker,
		const char *secret)
{
	struct invitations *v = n->invitations;
	struct invitation *added;

	while (v->count == INVITATIONS_MOST ||
	       (v->count > 0 && n->now_ms >= v->all[0].until_ms))
		drop_oldest(v);
	v->all = mem_grow(v->all, &v->cap, v->count + 1, sizeof *v->all);
	added = &v->all[v->count++];
	*added = *i;
	secret_hash(secret, added->hash);
	added->until_ms = n->now_ms + INVITATION_MS;
	added->asker = asker;
	added->revocations = count_for(n, added);
}

struct invitation *
invitations_find(struct node *n, const char *secret)
{
	const struct invitations *v = n->invitations;
	uint8_t hash[SECRET_HASH];
	size_t at;

	secret_hash(secret, hash);
	for (at = 0; at < v->count; at++) {
		struct invitation *i = &v->all[at];

		if (secret_equal(i->hash, hash) && n->now_ms < i->until_ms &&
		    count_for(n, i) == i->revocations)
			return i;
	}
	return nullptr;
}

static rk_id
higher(rk_id a, rk_id b)
{
	return a > b ? a : b;
}

/* The first id after `last` of which this member knows no use. */
static rk_id
next_id(const struct node *n, rk_id last)
{
	size_t i;

	for (i = 0; i < n->addresses.count; i++)
		last = higher(last, n->addresses.members[i].id);
	for (i = 0; i < n->invitations->count; i++)
		last = higher(last, n->invitations->all[i].guest.member);
	/* An old copy of the authority lacks the later certificates. */
	do
		last++;
	while (count_revocations(n, last) > 0);
	return last;
}

/* Without a directory of certificates, a reserved id is only in memory. */
static bool
keeps_reserved(const struct node *n)
{
	return n->settings.tls[0] != '\0';
}

static rk_id
last_reserved(const struct node *n)
{
	struct bytes text = {};
	struct rk_error ignored;
	char *path;
	rk_id id;

	if (!keeps_reserved(n))
		return n->invitations->reserved;
	path = file_path(n->settings.tls, TLS_RESERVED_ID);
	if (file_read_whole(path, ID_TEXT_BYTES, &text, &ignored) ||
	    text.len == 0 ||
	    !bytes_parse_u64((const char *)text.data, text.len - 1,
			     LIMIT_NUMBER, &id))
		id = 0;
	bytes_close(&text);
	mem_free(path);
	return higher(id, n->invitations->reserved);
}

enum rk_code
invitations_free_id(struct node *n, rk_id *id, struct rk_error *err)
{
	if (!cert_last_id(n, id))
		return error_set(err, RK_REJECTED,
				 "the issued certificates are not read yet; "
				 "see raft-status");
	*id = next_id(n, higher(*id, last_reserved(n)));
	return *id <= LIMIT_NUMBER
		       ? RK_OK
		       : error_set(
				 err, RK_USAGE,
				 "no higher id is left; invite a certain one");
}

rk_id
invitations_reserve_id(struct node *n, rk_id id)
{
	char text[ID_TEXT_BYTES];
	struct rk_error err;
	rk_id next;

	(void)cert_last_id(n, &next);
	next = next_id(
		n, higher(higher(next, last_reserved(n)), id > 0 ? id - 1 : 0));
	if (next != id)
		return next;
	snprintf(text, sizeof text, "%" PRIu64 "\n", id);
	/* A directory that is read-only by design must not prevent a join. */
	if (keeps_reserved(n) &&
	    faccessat(AT_FDCWD, n->settings.tls, W_OK, AT_EACCESS) == 0 &&
	    file_replace(n->settings.tls, TLS_RESERVED_ID, slice_of(text),
			 &err)) {
		trace_line(n->trace, TRACE_WARNING,
			   "id %" PRIu64 " is not reserved: %s", id, err.text);
		return 0;
	}
	n->invitations->reserved = id;
	return id;
}
