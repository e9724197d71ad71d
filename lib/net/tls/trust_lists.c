/* trust_lists.c - the lists that a member uses, from its files and its memory.
 */

#include <stddef.h>
#include <string.h>

#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "net/tls/trust_parts.h"

/* ---- combining the sources ---- */

static enum list_source
longest(const struct trust *t, enum list_kind kind)
{
	enum list_source source, best = SOURCE_GIVEN;
	size_t most = 0, size;

	for (source = 0; source < SOURCES; source++) {
		size = list_size(kind, &t->sources[source].of[kind]);
		if (size > most) {
			most = size;
			best = source;
		}
	}
	return best;
}

/* Use the longest list of each kind, and the revocations of all. */
static enum rk_code
combine(struct trust *t, struct rk_error *err)
{
	struct bytes valid = {}, fewer = {};
	const struct lists *l;
	enum list_kind kind;
	enum rk_code rc;

	for (kind = 0; kind < LIST_KINDS; kind++)
		t->lists.of[kind] = t->sources[longest(t, kind)].of[kind];
	lists_digest(&t->lists, t->digest);
	t->revoked_count = list_size(LIST_REVOKED, &t->lists.of[LIST_REVOKED]);
	bytes_append(&valid, t->lists.of[LIST_TOKENS].data,
		     t->lists.of[LIST_TOKENS].len);
	for (l = t->sources; l < t->sources + SOURCES; l++) {
		revocations_read(&t->revocations, &l->of[LIST_REVOKED]);
		lists_merge_tokens(&fewer, &valid, &l->of[LIST_TOKENS], false);
		bytes_close(&valid);
		bytes_take(&valid, &fewer);
	}
	rc = trust_read_tokens(t, &valid, t->kept, err);
	bytes_close(&valid);
	return rc;
}

bool
trust_has_signed(const struct trust *t, enum list_kind kind,
		 const struct bytes *list)
{
	return list_is_signed_by(kind, list, &t->authority);
}

enum rk_code
trust_load_lists(struct trust *t, const struct tls_files *f,
		 struct rk_error *err)
{
	struct bytes *tokens = &t->sources[SOURCE_GIVEN].of[LIST_TOKENS];
	struct lists *kept = &t->sources[SOURCE_KEPT];
	enum list_kind kind;

	authority_pin(&t->authority, t->authority_pin);
	/* A wrong line is found here, under its own number. */
	if (list_read(f->tokens, tokens, err) ||
	    trust_list_tokens(tokens, f->tokens, nullptr, nullptr, err) ||
	    (f->kept != nullptr && lists_read(f->kept, kept, err)))
		return err->code;
	for (kind = 0; kind < LIST_KINDS; kind++) {
		if (kept->of[kind].len == 0 ||
		    trust_has_signed(t, kind, &kept->of[kind]))
			continue;
		error_set(err, RK_USAGE, "%s/%s: damaged%s", f->kept,
			  list_file(kind),
			  kind == LIST_REVOKED ? ", or it has expired" : "");
		return error_hint(err, "remove it; the other members or "
				       "`raft-cert send' provide the list");
	}
	return combine(t, err);
}

void
trust_close_lists(struct trust *t)
{
	enum list_source source;

	for (source = 0; source < SOURCES; source++)
		lists_close(&t->sources[source]);
	revocations_close(&t->revocations);
	trust_close_tokens(t);
}

/* ---- lists in memory ---- */

static_assert(offsetof(struct trust, base) <= sizeof(void *),
	      "only `refs` precedes the fields that trust_with() copies");

struct trust *
trust_with(struct trust *t, const struct lists *more)
{
	struct trust *next = mem_alloc(1, sizeof *next);
	enum list_source source;
	const struct bytes *list;
	struct rk_error ignored;
	enum list_kind kind;

	/* Another thread may be changing `refs`. */
	memcpy(&next->base, &t->base, sizeof *t - offsetof(struct trust, base));
	next->refs = 1;
	next->base = trust_ref(t->base != nullptr ? t->base : t);
	next->revocations = (struct revocations){};
	next->tokens = nullptr;
	next->by_hash = nullptr;
	next->token_count = 0;
	memset(next->sources, 0, sizeof next->sources);
	for (source = 0; source < SOURCES; source++) {
		for (kind = 0; kind < LIST_KINDS; kind++) {
			list = source == SOURCE_MEMORY && more->of[kind].len > 0
				       ? &more->of[kind]
				       : &t->sources[source].of[kind];
			bytes_append(&next->sources[source].of[kind],
				     list->data, list->len);
		}
	}
	/* A failure could only leave out tokens. */
	(void)combine(next, &ignored);
	(void)trust_verify_own(next, &ignored);
	return next;
}

/* The list of `old` that the files of `t` lack; empty if there is none. */
static struct bytes
lost_list(const struct trust *t, const struct trust *old, enum list_kind kind)
{
	const struct bytes *given = &t->sources[SOURCE_GIVEN].of[kind];
	const struct bytes *list = &old->sources[SOURCE_MEMORY].of[kind];
	const struct bytes none = {};

	if (list->len == 0) {
		/* Tokens that were removed by hand must not come back. */
		if (kind == LIST_TOKENS && !trust_has_signed(t, kind, given))
			return none;
		list = &old->lists.of[kind];
	}
	if (list_covers(kind, given, list) ||
	    list_covers(kind, &t->sources[SOURCE_KEPT].of[kind], list) ||
	    !trust_has_signed(t, kind, list))
		return none;
	return *list;
}

struct trust *
trust_after(struct trust *t, const struct trust *old)
{
	const struct lists lost = {.of = {lost_list(t, old, LIST_REVOKED),
					  lost_list(t, old, LIST_TOKENS)}};

	return lists_are_empty(&lost) ? trust_ref(t) : trust_with(t, &lost);
}

/* ---- queries ---- */

const struct lists *
trust_lists(const struct trust *t)
{
	return &t->lists;
}

const char *
trust_digest(const struct trust *t)
{
	return t->digest;
}

const char *
trust_authority_pin(const struct trust *t)
{
	return t->authority_pin;
}

const struct lists *
trust_unstored(const struct trust *t)
{
	return &t->sources[SOURCE_MEMORY];
}

const struct revocations *
trust_revocations(const struct trust *t)
{
	return &t->revocations;
}

size_t
trust_revoked_count(const struct trust *t)
{
	return t->revoked_count;
}

static void
hold_file(struct tls_files *files, char **path, const struct bytes *text)
{
	if (text->len > 0)
		(void)trust_files_put(files, path, text);
}

void
trust_hold(const struct trust *t, struct tls_files *files)
{
	hold_file(files, &files->authority, &t->authority);
	hold_file(files, &files->cert, &t->cert);
	hold_file(files, &files->key, &t->key);
}
