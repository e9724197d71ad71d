/* cert_dir_lists.c - the tokens, certificates and revocations in the
 * authority's directory. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "base/lazy.h"
#include "base/mem.h"
#include "entry/line.h"
#include "net/tls/cert_dir_parts.h"
#include "net/tls/trust_client.h"
#include "net/tls/trust_parts.h"

/* ---- tokens ---- */

/* Add what `other` has in addition to the tokens of `dir`, and sign them. */
static enum rk_code
merge_tokens(const char *dir, const struct authority *a,
	     const struct bytes *other, struct rk_error *err)
{
	char *authority = file_path(dir, TLS_AUTHORITY);
	struct bytes own = {}, all = {};
	enum rk_code rc = cert_dir_read_list(dir, TLS_TOKENS, &own, err);

	if (rc == RK_ABSENT)
		rc = RK_OK;
	if (!rc &&
	    (!list_covers(LIST_TOKENS, &own, other) ||
	     (own.len > 0 && !list_is_signed(LIST_TOKENS, &own, authority)))) {
		lists_merge_tokens(
			&all, &own, other,
			list_is_signed(LIST_TOKENS, other, authority));
		rc = lists_sign_tokens(&all, &a->key, err);
		if (!rc)
			rc = cert_dir_write(dir, TLS_TOKENS, &all, err);
	}
	bytes_close(&own);
	bytes_close(&all);
	mem_free(authority);
	return rc;
}

/* Without the authority's key they stay unsigned, and count only where the file
 * is copied. */
static enum rk_code
sign_tokens(const char *dir, struct rk_error *err)
{
	const struct bytes none = {};
	enum rk_code rc = RK_OK;
	struct rk_error ignored;
	struct authority a;

	if (cert_dir_read_authority(dir, &a, &ignored) == RK_OK)
		rc = merge_tokens(dir, &a, &none, err);
	cert_dir_close_authority(&a);
	return rc;
}

enum rk_code
rk_cert_token_keys(const char *dir, const char *name, enum rk_scope scope,
		   const char *const *keys, char token[68],
		   struct rk_error *err)
{
	char secret[SECRET_BYTES];
	uint8_t hash[SECRET_HASH];
	struct bytes text = {};
	struct who who;
	enum rk_code rc;
	int lock;

	if (cert_dir_owner(name, scope, keys, &who, err))
		return err->code;
	if (!secret_make(secret))
		return error_set(err, RK_FAILED, "no random numbers");
	snprintf(token, 68, "rk_%s", secret);
	secret_wipe(secret, sizeof secret);
	trust_token_hash(token, keys != nullptr, hash);
	lock = lists_lock(dir, true);
	rc = cert_dir_read_list(dir, TLS_TOKENS, &text, err);
	if (!rc || rc == RK_ABSENT) {
		if (text.len > 0 && text.data[text.len - 1] != '\n')
			bytes_append_char(&text, '\n');
		bytes_append_hex(&text, hash, sizeof hash);
		bytes_printf(&text, " %s %s%s", who_scope_name(who.scope),
			     who.name, keys != nullptr ? TOKEN_KEYS : "");
		who_write_keys(&text, &who);
		bytes_append_char(&text, '\n');
		rc = cert_dir_write(dir, TLS_TOKENS, &text, err);
	}
	if (!rc)
		rc = sign_tokens(dir, err);
	lists_unlock(lock);
	bytes_close(&text);
	return rc;
}

enum rk_code
rk_cert_token(const char *dir, const char *name, enum rk_scope scope,
	      char token[68], struct rk_error *err)
{
	return rk_cert_token_keys(dir, name, scope, nullptr, token, err);
}

/* Write the tokens of `dir` to `kept`, with those of this name revoked; see
 * lists.h. */
static enum rk_code
drop_tokens(const char *dir, const char *name, struct bytes *kept,
	    size_t *count, struct rk_error *err)
{
	struct bytes text = {};
	const char *line, *next, *end, *keys;
	const size_t len = strlen(name);
	enum rk_code rc;

	rc = cert_dir_read_list(dir, TLS_TOKENS, &text, err);
	bytes_append_char(&text, '\0');
	for (line = (char *)text.data; !rc && *line != '\0'; line = next) {
		end = line + strcspn(line, "\r\n");
		keys = memmem(line, (size_t)(end - line), TOKEN_KEYS,
			      strlen(TOKEN_KEYS));
		if (keys != nullptr)
			end = keys;
		next = line + strcspn(line, "\n");
		next += *next != '\0';
		if (line[0] != '#' && (size_t)(end - line) > len &&
		    end[-(ptrdiff_t)len - 1] == ' ' &&
		    memcmp(end - len, name, len) == 0) {
			++*count;
			bytes_printf(kept, LIST_ISSUED "%.*s\n",
				     (int)strcspn(line, " "), line);
		} else {
			bytes_append(kept, line, (size_t)(next - line));
		}
	}
	bytes_close(&text);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* ---- the list ---- */

struct issued_cert {
	struct cert_info facts;
	bool is_revoked;
};

/* The certificates and the revocations of a directory. */
struct issued {
	struct issued_cert *certs;
	size_t count, cap;
	struct revocations revoked;
};

static void
issued_close(struct issued *all)
{
	mem_free(all->certs);
	revocations_close(&all->revoked);
}

static void
add_issued(void *user, struct slice cert, const struct cert_info *facts)
{
	struct issued *all = user;

	all->certs = mem_grow(all->certs, &all->cap, all->count + 1,
			      sizeof *all->certs);
	all->certs[all->count++] = (struct issued_cert){
		*facts, revocations_refuse(&all->revoked, cert)};
}

/* Call issued_close() also after a failure. */
static enum rk_code
read_issued(const char *dir, struct issued *all, struct rk_error *err)
{
	enum rk_code rc;

	*all = (struct issued){};
	rc = cert_dir_revocations(dir, &all->revoked, err);
	if (!rc)
		rc = cert_dir_each_issued(dir, add_issued, all, err);
	if (rc == RK_ABSENT)
		error_hint(err, "%s has no CA", dir);
	return rc;
}

static int
by_name(const void *a, const void *b)
{
	const struct cert_info *one = &((const struct issued_cert *)a)->facts;
	const struct cert_info *two = &((const struct issued_cert *)b)->facts;
	int order = strcmp(one->who.name, two->who.name);

	if (order == 0)
		order = (one->until_s > two->until_s) -
			(one->until_s < two->until_s);
	return order != 0 ? order : strcmp(one->serial, two->serial);
}

/* What the callback of rk_cert_list() gets. */
struct listed {
	struct rk_cert cert;
	const char *keys;
};

const char *
rk_cert_keys(const struct rk_cert *cert)
{
	const struct listed *listed = (const void *)cert;

	return listed->keys;
}

static void
report_cert(const struct issued_cert *from,
	    void (*each)(void *user, const struct rk_cert *cert), void *user)
{
	const struct cert_info *f = &from->facts;
	struct rk_cert c = {.revoked = from->is_revoked};

	memcpy(c.name, f->who.name, sizeof c.name);
	snprintf(c.scope, sizeof c.scope, "%s", who_scope_name(f->who.scope));
	timestamp_format((uint64_t)f->until_s * 1000, c.until);
	each(user, &(struct listed){c, f->who.keys}.cert);
}

enum rk_code
rk_cert_owner(const char *dir,
	      void (*each)(void *user, const struct rk_cert *cert), void *user,
	      struct rk_error *err)
{
	struct revocations revoked = {};
	struct bytes text = {};
	struct issued_cert own;
	enum rk_code rc = RK_OK;

	if (lazy_load(LAZY_GNUTLS, err) ||
	    cert_dir_read(dir, TLS_CERT, PEM_BYTES, &text, err) ||
	    cert_dir_revocations(dir, &revoked, err)) {
		rc = err->code;
	} else if (!authority_cert_read(slice_of_bytes(&text), &own.facts)) {
		rc = error_set(err, RK_USAGE,
			       "%s/%s: no certificate of a member or client",
			       dir, TLS_CERT);
	} else {
		own.is_revoked =
			revocations_refuse(&revoked, slice_of_bytes(&text));
		report_cert(&own, each, user);
	}
	revocations_close(&revoked);
	bytes_close(&text);
	return rc;
}

enum rk_code
rk_cert_list(const char *dir,
	     void (*each)(void *user, const struct rk_cert *cert), void *user,
	     struct rk_error *err)
{
	struct issued all;
	enum rk_code rc;
	size_t i;

	if (lazy_load(LAZY_GNUTLS, err))
		return err->code;
	rc = read_issued(dir, &all, err);
	if (all.count != 0)
		qsort(all.certs, all.count, sizeof *all.certs, by_name);
	for (i = 0; i < all.count && !rc; i++) {
		/* A copy from another signer may have a second name. */
		if (i == 0 || by_name(&all.certs[i - 1], &all.certs[i]) != 0)
			report_cert(&all.certs[i], each, user);
	}
	issued_close(&all);
	return rc;
}

struct token_listing {
	void (*each)(void *user, const struct rk_cert *token);
	void *user;
};

static void
list_token(void *user, const struct who *who)
{
	const struct token_listing *l = user;
	struct rk_cert c = {};

	snprintf(c.name, sizeof c.name, "%.64s", who->name);
	snprintf(c.scope, sizeof c.scope, "%s", who_scope_name(who->scope));
	l->each(l->user, &(struct listed){c, who->keys}.cert);
}

enum rk_code
rk_cert_list_tokens(const char *dir,
		    void (*each)(void *user, const struct rk_cert *token),
		    void *user, struct rk_error *err)
{
	struct token_listing l = {each, user};
	struct bytes list = {};
	enum rk_code rc;
	char *path;

	if (lazy_load(LAZY_GNUTLS, err))
		return err->code;
	path = file_path(dir, TLS_TOKENS);
	rc = list_read(path, &list, err);
	if (!rc)
		rc = trust_list_tokens(&list, path, list_token, &l, err);
	bytes_close(&list);
	mem_free(path);
	return rc;
}

bool
cert_dir_has_valid(const char *dir, rk_id member, uint64_t now_ms)
{
	const int64_t now_s = (int64_t)(now_ms / 1000);
	struct rk_error ignored;
	struct issued all;
	const enum rk_code rc = read_issued(dir, &all, &ignored);
	bool has = false;
	size_t i;

	for (i = 0; i < all.count && !rc && !has; i++) {
		const struct cert_info *f = &all.certs[i].facts;

		has = f->who.member == member && !all.certs[i].is_revoked &&
		      f->from_s <= now_s && now_s < f->until_s;
	}
	issued_close(&all);
	return has;
}

enum rk_code
cert_dir_summarize(const char *dir, struct issued_summary *s,
		   struct rk_error *err)
{
	struct issued all;
	const enum rk_code rc = read_issued(dir, &all, err);
	struct newest_cert *last = nullptr;
	size_t i;

	*s = (struct issued_summary){
		.certs = mem_alloc(all.count + 1, sizeof *s->certs)};
	if (all.count != 0)
		qsort(all.certs, all.count, sizeof *all.certs, by_name);
	for (i = 0; i < all.count && !rc; i++) {
		const struct cert_info *f = &all.certs[i].facts;

		if (f->who.member > s->last_id)
			s->last_id = f->who.member;
		if (all.certs[i].is_revoked || f->who.scope == SCOPE_MEMBER)
			continue;
		if (last == nullptr || strcmp(last->name, f->who.name) != 0)
			last = &s->certs[s->count++];
		snprintf(last->name, sizeof last->name, "%.64s", f->who.name);
		last->validity = (struct validity){f->from_s, f->until_s};
	}
	issued_close(&all);
	/* The key may have been moved here without the copies. */
	return rc == RK_ABSENT ? RK_OK : rc;
}

uint64_t
cert_dir_issued_ns(const char *dir)
{
	char *issued = file_path(dir, ISSUED);
	struct stat st = {};

	if (stat(issued, &st) < 0)
		st.st_ctim.tv_nsec = 1;
	mem_free(issued);
	return (uint64_t)st.st_ctim.tv_sec * 1000000000 +
	       (uint64_t)st.st_ctim.tv_nsec;
}

bool
cert_dir_is_revoked(const char *dir, const char *name)
{
	size_t count = 0, valid = 0, i;
	struct rk_error ignored;
	struct issued all;

	if (read_issued(dir, &all, &ignored) == RK_OK) {
		count = revocations_of(&all.revoked, name, nullptr);
		for (i = 0; i < all.count; i++) {
			if (strcmp(all.certs[i].facts.who.name, name) != 0)
				continue;
			count++;
			valid += !all.certs[i].is_revoked;
		}
	}
	issued_close(&all);
	return count > 0 && valid == 0;
}

/* ---- revoking ---- */

static enum rk_code
write_revoked(const char *dir, const struct authority *a,
	      const struct revocations *revoked, struct rk_error *err)
{
	struct bytes list = {};
	enum rk_code rc =
		authority_revoke(&a->cert, &a->key, revoked, &list, err);

	if (!rc)
		rc = cert_dir_write(dir, TLS_REVOKED, &list, err);
	bytes_close(&list);
	return rc;
}

/* Revoke the name, and count its certificates. Their serial numbers are for
 * programs such as curl. */
static enum rk_code
add_name(struct issued *all, const char *name, size_t *count,
	 struct rk_error *err)
{
	size_t i;

	for (i = 0; i < all->count; i++) {
		if (strcmp(all->certs[i].facts.who.name, name) != 0)
			continue;
		++*count;
		revocations_add(&all->revoked, all->certs[i].facts.serial);
	}
	if (!revocations_add_name(&all->revoked, name))
		return error_set(err, RK_FAILED, "no random numbers");
	return RK_OK;
}

/* The name may be a typing error. It may also be that of an open invitation, or
 * of a client that this copy of the authority has missed. */
static enum rk_code
report_unknown(const char *name, struct rk_error *err)
{
	error_set(err, RK_ABSENT,
		  "no certificate or token has the name '%.64s'", name);
	return error_hint(
		err,
		"it is revoked anyway, which cancels invitations for this "
		"name, and certificates from other copies of the CA. To "
		"cancel an invitation without a name, as for a new member, "
		"restart the member that issued it");
}

enum rk_code
rk_cert_revoke(const char *dir, const char *name, size_t *count,
	       struct rk_error *err)
{
	struct bytes tokens = {};
	struct issued all = {};
	size_t token_count = 0;
	struct rk_error why;
	struct authority a;
	enum rk_code rc, tokens_rc = RK_OK;
	int lock;

	*count = 0;
	if (lazy_load(LAZY_GNUTLS, err))
		return err->code;
	lock = lists_lock(dir, true);
	rc = cert_dir_read_authority(dir, &a, err);
	/* A new signer has no copies yet. */
	if (!rc && read_issued(dir, &all, &why) && why.code != RK_ABSENT) {
		*err = why;
		rc = why.code;
	}
	if (!rc)
		rc = add_name(&all, name, count, err);
	/* Tokens that cannot be read must not keep a certificate valid. */
	if (!rc)
		tokens_rc = drop_tokens(dir, name, &tokens, &token_count, err);
	*count += token_count;
	if (!rc)
		rc = write_revoked(dir, &a, &all.revoked, err);
	if (!rc)
		rc = tokens_rc;
	if (!rc && token_count > 0)
		rc = cert_dir_write(dir, TLS_TOKENS, &tokens, err);
	if (!rc)
		rc = *count > 0 ? sign_tokens(dir, err)
				: report_unknown(name, err);
	lists_unlock(lock);
	cert_dir_close_authority(&a);
	issued_close(&all);
	bytes_close(&tokens);
	return rc;
}

/* ---- exchanging the lists with members ---- */

bool
cert_dir_has_signed(const char *dir, const struct bytes *list)
{
	char *authority = file_path(dir, TLS_AUTHORITY);
	const bool is_signed = list_is_signed(LIST_REVOKED, list, authority);

	mem_free(authority);
	return is_signed;
}

static enum rk_code
merge_revoked(const char *dir, const struct authority *a,
	      const struct bytes *other, struct rk_error *err)
{
	struct revocations all = {};
	enum rk_code rc = cert_dir_revocations(dir, &all, err);
	const size_t before = all.count;

	if (!rc && cert_dir_has_signed(dir, other) &&
	    revocations_read(&all, other) && all.count > before)
		rc = write_revoked(dir, a, &all, err);
	revocations_close(&all);
	return rc;
}

static enum rk_code
merge_list(const char *dir, const struct authority *a, enum list_kind kind,
	   const struct lists *other, struct rk_error *err)
{
	return kind == LIST_REVOKED
		       ? merge_revoked(dir, a, &other->of[kind], err)
		       : merge_tokens(dir, a, &other->of[kind], err);
}

enum rk_code
cert_dir_merge(const char *dir, const struct lists *other, struct rk_error *err)
{
	const int lock = lists_lock(dir, true);
	struct authority a;
	enum rk_code rc = cert_dir_read_authority(dir, &a, err);
	enum list_kind kind;

	for (kind = 0; kind < LIST_KINDS && !rc; kind++)
		rc = merge_list(dir, &a, kind, other, err);
	cert_dir_close_authority(&a);
	lists_unlock(lock);
	return rc;
}

/* Whether `other` is signed, and has facts that `own` lacks, but cannot simply
 * take the place of that and of the file. */
static bool
needs_merge(const char *dir, const struct authority *a, enum list_kind kind,
	    const struct bytes *own, const struct bytes *other)
{
	struct bytes file = {};
	struct rk_error ignored;
	bool needs = !list_covers(kind, own, other) &&
		     list_is_signed_by(kind, other, &a->cert);

	if (needs && list_covers(kind, other, own))
		needs = cert_dir_read_list(dir, list_file(kind), &file,
					   &ignored) == RK_OK &&
			!list_covers(kind, other, &file);
	bytes_close(&file);
	return needs;
}

enum lists_union
cert_dir_unite(const char *dir, const struct lists *own, struct lists *other)
{
	struct bytes merged = {};
	struct rk_error ignored;
	struct authority a;
	struct stat st;
	/* Another owner could not read the new files. */
	const bool has_key =
		cert_dir_read_authority(dir, &a, &ignored) == RK_OK &&
		stat(dir, &st) == 0 && st.st_uid == geteuid();
	enum lists_union result = LISTS_UNITED;
	enum list_kind kind;
	int lock = 0;

	for (kind = 0; kind < LIST_KINDS && has_key && lock >= 0; kind++) {
		if (!needs_merge(dir, &a, kind, &own->of[kind],
				 &other->of[kind]) ||
		    (lock = lists_lock(dir, false)) < 0)
			continue;
		if (merge_list(dir, &a, kind, other, &ignored) == RK_OK &&
		    (!list_is_signed_by(kind, &own->of[kind], &a.cert) ||
		     merge_list(dir, &a, kind, own, &ignored) == RK_OK) &&
		    cert_dir_read_list(dir, list_file(kind), &merged,
				       &ignored) == RK_OK) {
			bytes_close(&other->of[kind]);
			bytes_take(&other->of[kind], &merged);
		} else {
			result = LISTS_FAILED;
		}
		bytes_close(&merged);
		lists_unlock(lock);
	}
	cert_dir_close_authority(&a);
	return lock >= 0 ? result : LISTS_LOCKED;
}

void
cert_dir_pin(const char *dir, char pin[PIN_TEXT])
{
	struct rk_error ignored;
	struct authority a;

	pin[0] = '\0';
	if (cert_dir_read_authority(dir, &a, &ignored) == RK_OK)
		authority_pin(&a.cert, pin);
	cert_dir_close_authority(&a);
}

enum rk_code
cert_dir_lend(const char *dir, struct trust **trust, struct rk_error *err)
{
	struct cert_spec spec = {.who.scope = SCOPE_ADMIN, .valid_ms = 3600000};
	char random[SECRET_BYTES] = "";
	struct bytes key = {}, request = {};
	struct bytes cert = {};
	struct tls_files files = {};
	struct authority a;
	enum rk_code rc = cert_dir_read_authority(dir, &a, err);

	/* A name that nobody can have revoked. */
	(void)secret_make(random);
	snprintf(spec.who.name, sizeof spec.who.name, "raft-cert.%.8s", random);
	if (!rc && (authority_make_key(&key, err) ||
		    authority_make_request(&key, &request, err) ||
		    authority_sign(&a.cert, &a.key, slice_of_bytes(&request),
				   &spec, &cert, err) ||
		    trust_files_find(dir, nullptr, nullptr, nullptr, false,
				     &files, err) ||
		    trust_read_client(&files, &cert, &key, trust, err)))
		rc = err->code;
	trust_files_free(&files);
	cert_dir_close_authority(&a);
	authority_wipe(&key);
	bytes_close(&request);
	bytes_close(&cert);
	return rc;
}
