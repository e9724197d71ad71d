/* cert_dir_lists.c - the tokens, certificates and revocations in the
 * authority's directory. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/line.h"
#include "base/mem.h"
#include "store/file.h"
#include "tls/cert_dir_parts.h"
#include "tls/trust_parts.h"

/* ---- tokens ---- */

/* Add what `other` has in addition to the tokens of `dir`, and sign them. */
static enum rk_code
merge_tokens(const char *dir, const struct authority *a,
	     const struct bytes *other, struct rk_error *err)
{
	char *authority = file_path(dir, TLS_AUTHORITY);
	struct bytes own = {.data = NULL}, all = {.data = NULL};
	enum rk_code rc = cert_dir_read_list(dir, TLS_TOKENS, &own, err);

	if (rc == RK_ABSENT)
		rc = RK_OK;
	if (!rc &&
	    (!list_covers(LIST_TOKENS, &own, other) ||
	     (own.len > 0 && !list_is_signed(LIST_TOKENS, &own, authority)))) {
		tokens_merge(&all, &own, other,
			     list_is_signed(LIST_TOKENS, other, authority));
		rc = tokens_sign(&all, &a->key, err);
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
	const struct bytes none = {.data = NULL};
	enum rk_code rc = RK_OK;
	struct rk_error ignored;
	struct authority a;

	if (authority_read(dir, &a, &ignored) == RK_OK)
		rc = merge_tokens(dir, &a, &none, err);
	authority_close(&a);
	return rc;
}

enum rk_code
rk_cert_token_keys(const char *dir, const char *name, enum rk_scope scope,
		   const char *const *keys, char token[68],
		   struct rk_error *err)
{
	char secret[SECRET_BYTES];
	uint8_t hash[SECRET_HASH];
	struct bytes text = {.data = NULL};
	struct who who;
	enum rk_code rc;
	int lock;

	if (cert_dir_owner(name, scope, keys, &who, err))
		return err->code;
	if (!secret_make(secret))
		return error_set(err, RK_FAILED, "no random numbers");
	snprintf(token, 68, "rk_%s", secret);
	secret_wipe(secret, sizeof secret);
	token_hash(token, keys != NULL, hash);
	lock = lists_lock(dir, true);
	rc = cert_dir_read_list(dir, TLS_TOKENS, &text, err);
	if (!rc || rc == RK_ABSENT) {
		if (text.len > 0 && text.data[text.len - 1] != '\n')
			bytes_append_char(&text, '\n');
		bytes_append_hex(&text, hash, sizeof hash);
		bytes_printf(&text, " %s %s%s", scope_name(who.scope), who.name,
			     keys != NULL ? TOKEN_KEYS : "");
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
	return rk_cert_token_keys(dir, name, scope, NULL, token, err);
}

/* Revoke the tokens with this name; see lists.h. */
static enum rk_code
drop_tokens(const char *dir, const char *name, size_t *count,
	    struct rk_error *err)
{
	struct bytes text = {.data = NULL}, kept = {.data = NULL};
	const char *line, *next, *end, *keys;
	size_t before = *count, len = strlen(name);
	enum rk_code rc;

	rc = cert_dir_read_list(dir, TLS_TOKENS, &text, err);
	bytes_append_char(&text, '\0');
	for (line = (char *)text.data; !rc && *line != '\0'; line = next) {
		end = line + strcspn(line, "\r\n");
		keys = memmem(line, (size_t)(end - line), TOKEN_KEYS,
			      strlen(TOKEN_KEYS));
		if (keys != NULL)
			end = keys;
		next = line + strcspn(line, "\n");
		next += *next != '\0';
		if (line[0] != '#' && (size_t)(end - line) > len &&
		    end[-(ptrdiff_t)len - 1] == ' ' &&
		    memcmp(end - len, name, len) == 0) {
			++*count;
			bytes_printf(&kept, LIST_ISSUED "%.*s\n",
				     (int)strcspn(line, " "), line);
		} else {
			bytes_append(&kept, line, (size_t)(next - line));
		}
	}
	if (!rc && *count > before)
		rc = cert_dir_write(dir, TLS_TOKENS, &kept, err);
	bytes_close(&text);
	bytes_close(&kept);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* ---- the list ---- */

struct issued {
	struct cert_info *facts;
	size_t count;
};

static enum rk_code
read_issued(const char *dir, struct issued *all, struct rk_error *err)
{
	char *issued = file_path(dir, ISSUED);
	char **names = NULL;
	size_t count = 0, i;
	enum rk_code rc = file_list(issued, &names, &count, err);

	*all = (struct issued){.facts = mem_alloc(count, sizeof *all->facts)};
	for (i = 0; i < count && !rc; i++) {
		struct bytes cert = {.data = NULL};
		struct rk_error own;

		rc = cert_dir_read(issued, names[i], PEM_BYTES, &cert, &own);
		if (rc == RK_ABSENT) /* A temporary file, renamed meanwhile. */
			rc = RK_OK;
		else if (rc)
			*err = own;
		else if (cert_read(slice_of(&cert), &all->facts[all->count]))
			all->count++;
		bytes_close(&cert);
	}
	file_list_free(names, count);
	mem_free(issued);
	if (rc == RK_ABSENT)
		error_hint(err, "%s has no authority", dir);
	return rc;
}

static int
by_name(const void *a, const void *b)
{
	const struct cert_info *one = a, *two = b;
	int order = strcmp(one->who.name, two->who.name);

	return order != 0 ? order
			  : (one->until_s > two->until_s) -
				    (one->until_s < two->until_s);
}

static enum rk_code
read_revoked(const char *dir, struct issued *all, struct rk_error *err)
{
	struct bytes list = {.data = NULL};
	enum rk_code rc = cert_dir_read_list(dir, TLS_REVOKED, &list, err);

	*all = (struct issued){.facts = NULL};
	if (!rc && !revoked_read(slice_of(&list), &all->facts, &all->count))
		rc = error_set(err, RK_CORRUPT, "%s/%s: damaged", dir,
			       TLS_REVOKED);
	bytes_close(&list);
	return rc == RK_ABSENT ? RK_OK : rc;
}

static bool
has_serial(const struct issued *all, const struct cert_info *f)
{
	size_t i;

	for (i = 0; i < all->count; i++) {
		if (strcmp(all->facts[i].serial, f->serial) == 0)
			return true;
	}
	return false;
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

enum rk_code
rk_cert_list(const char *dir,
	     void (*each)(void *user, const struct rk_cert *cert), void *user,
	     struct rk_error *err)
{
	struct issued all, revoked = {.facts = NULL};
	const struct cert_info *f;
	struct rk_cert c;
	enum rk_code rc;

	rc = read_issued(dir, &all, err);
	if (!rc)
		rc = read_revoked(dir, &revoked, err);
	if (all.count != 0)
		qsort(all.facts, all.count, sizeof *all.facts, by_name);
	for (f = all.facts; f < all.facts + all.count && !rc; f++) {
		memcpy(c.name, f->who.name, sizeof c.name);
		snprintf(c.scope, sizeof c.scope, "%s",
			 scope_name(f->who.scope));
		line_format_time((uint64_t)f->until_s * 1000, c.until);
		c.revoked = has_serial(&revoked, f);
		each(user, &(struct listed){c, f->who.keys}.cert);
	}
	mem_free(revoked.facts);
	mem_free(all.facts);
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
	struct rk_cert c = {.revoked = false};

	snprintf(c.name, sizeof c.name, "%.64s", who->name);
	snprintf(c.scope, sizeof c.scope, "%s", scope_name(who->scope));
	l->each(l->user, &(struct listed){c, who->keys}.cert);
}

enum rk_code
rk_cert_list_tokens(const char *dir,
		    void (*each)(void *user, const struct rk_cert *token),
		    void *user, struct rk_error *err)
{
	struct token_listing l = {each, user};
	char *path = file_path(dir, TLS_TOKENS);
	struct bytes list = {.data = NULL};
	enum rk_code rc = list_read(path, &list, err);

	if (!rc)
		rc = tokens_list(&list, path, list_token, &l, err);
	bytes_close(&list);
	mem_free(path);
	return rc;
}

bool
cert_dir_is_revoked(const char *dir, const char *name)
{
	struct issued all, revoked = {.facts = NULL};
	size_t count = 0, valid = 0, i;
	struct rk_error ignored;

	if (read_issued(dir, &all, &ignored) == RK_OK &&
	    read_revoked(dir, &revoked, &ignored) == RK_OK) {
		for (i = 0; i < all.count; i++) {
			if (strcmp(all.facts[i].who.name, name) != 0)
				continue;
			count++;
			valid += !has_serial(&revoked, &all.facts[i]);
		}
	}
	mem_free(all.facts);
	mem_free(revoked.facts);
	return count > 0 && valid == 0;
}

/* Add the certificates of `name` to those that were revoked before. */
static size_t
add_revoked(const struct issued *all, const char *name, struct issued *revoked)
{
	size_t count = 0, i;

	revoked->facts = mem_resize(revoked->facts, revoked->count + all->count,
				    sizeof *revoked->facts);
	for (i = 0; i < all->count; i++) {
		if (strcmp(all->facts[i].who.name, name) != 0)
			continue;
		count++;
		if (!has_serial(revoked, &all->facts[i]))
			revoked->facts[revoked->count++] = all->facts[i];
	}
	return count;
}

enum rk_code
rk_cert_revoke(const char *dir, const char *name, size_t *count,
	       struct rk_error *err)
{
	struct issued all = {.facts = NULL}, revoked = {.facts = NULL};
	struct bytes list = {.data = NULL};
	const int lock = lists_lock(dir, true);
	struct authority a;
	enum rk_code rc;

	*count = 0;
	rc = authority_read(dir, &a, err);
	if (!rc)
		rc = read_issued(dir, &all, err);
	if (!rc)
		rc = read_revoked(dir, &revoked, err);
	if (!rc)
		*count = add_revoked(&all, name, &revoked);
	if (!rc && *count > 0)
		rc = authority_revoke(&a.cert, &a.key, revoked.facts,
				      revoked.count, &list, err);
	if (!rc && *count > 0)
		rc = cert_dir_write(dir, TLS_REVOKED, &list, err);
	if (!rc)
		rc = drop_tokens(dir, name, count, err);
	if (!rc && *count == 0)
		rc = error_set(err, RK_ABSENT,
			       "no certificate or token has the name '%.64s'",
			       name);
	if (!rc)
		rc = sign_tokens(dir, err);
	lists_unlock(lock);
	authority_close(&a);
	bytes_close(&list);
	mem_free(all.facts);
	mem_free(revoked.facts);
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
	struct issued own, more = {.facts = NULL};
	struct bytes list = {.data = NULL};
	enum rk_code rc = read_revoked(dir, &own, err);
	const size_t before = own.count;
	size_t i;

	if (!rc && cert_dir_has_signed(dir, other) &&
	    revoked_read(slice_of(other), &more.facts, &more.count)) {
		own.facts = mem_resize(own.facts, own.count + more.count,
				       sizeof *own.facts);
		for (i = 0; i < more.count; i++) {
			if (!has_serial(&own, &more.facts[i]))
				own.facts[own.count++] = more.facts[i];
		}
	}
	if (own.count > before) {
		rc = authority_revoke(&a->cert, &a->key, own.facts, own.count,
				      &list, err);
		if (!rc)
			rc = cert_dir_write(dir, TLS_REVOKED, &list, err);
	}
	bytes_close(&list);
	mem_free(own.facts);
	mem_free(more.facts);
	return rc;
}

enum rk_code
cert_dir_merge(const char *dir, const struct lists *other, struct rk_error *err)
{
	const int lock = lists_lock(dir, true);
	struct authority a;
	enum rk_code rc = authority_read(dir, &a, err);

	if (!rc)
		rc = merge_revoked(dir, &a, &other->of[LIST_REVOKED], err);
	if (!rc)
		rc = merge_tokens(dir, &a, &other->of[LIST_TOKENS], err);
	authority_close(&a);
	lists_unlock(lock);
	return rc;
}

enum rk_code
cert_dir_lend(const char *dir, struct tls_files *files, struct rk_error *err)
{
	const struct cert_spec spec = {
		.who = {.scope = SCOPE_ADMIN, .name = "raft-cert"},
		.valid_ms = 3600000};
	struct bytes key = {.data = NULL}, request = {.data = NULL};
	struct bytes cert = {.data = NULL};
	struct authority a;
	enum rk_code rc = authority_read(dir, &a, err);

	if (!rc && (key_make(&key, err) || request_make(&key, &request, err) ||
		    authority_sign(&a.cert, &a.key, slice_of(&request), &spec,
				   &cert, err) ||
		    tls_files_find(dir, NULL, NULL, NULL, false, files, err)))
		rc = err->code;
	/* Without /proc, the directory's own certificate serves. */
	if (!rc && tls_files_put(files, &files->cert, &cert))
		tls_files_put(files, &files->key, &key);
	authority_close(&a);
	bytes_wipe(&key);
	bytes_close(&request);
	bytes_close(&cert);
	return rc;
}
