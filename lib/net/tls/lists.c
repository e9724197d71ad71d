/* lists.c - compare, verify, merge and store the authority's lists. */

#include "net/tls/lists.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "base/json.h"
#include "base/mem.h"
#include "net/tls/authority.h"
#include "net/tls/trust_parts.h"

#define SIGNED "# signed "

/* It precedes the signed text, which therefore cannot pass for a certificate.
 */
#define SIGNED_AS "raftkit tokens\n"

#define HASH_DIGITS (2 * (size_t)SECRET_HASH)

static const char *const fields[LIST_KINDS] = {"revoked", "tokens"};

/* ---- files and messages ---- */

void
lists_close(struct lists *l)
{
	bytes_close(&l->of[LIST_REVOKED]);
	bytes_close(&l->of[LIST_TOKENS]);
}

bool
lists_are_empty(const struct lists *l)
{
	return l->of[LIST_REVOKED].len == 0 && l->of[LIST_TOKENS].len == 0;
}

const char *
list_file(enum list_kind kind)
{
	return kind == LIST_REVOKED ? TLS_REVOKED : TLS_TOKENS;
}

enum rk_code
list_read(const char *path, struct bytes *text, struct rk_error *err)
{
	struct rk_error own;

	if (path == nullptr ||
	    trust_file_read(path, LISTS_BYTES, text, &own) == RK_OK ||
	    own.code == RK_ABSENT)
		return RK_OK;
	*err = own;
	return err->code;
}

enum rk_code
lists_read(const char *dir, struct lists *l, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	enum list_kind kind;

	for (kind = 0; kind < LIST_KINDS && !rc; kind++) {
		char *path = file_path(dir, list_file(kind));

		rc = list_read(path, &l->of[kind], err);
		mem_free(path);
	}
	return rc;
}

/* In base64, as the signature also covers comments, which may have any bytes.
 */
void
lists_encode(struct bytes *out, const struct lists *l)
{
	const size_t len = l->of[LIST_REVOKED].len + l->of[LIST_TOKENS].len;
	enum list_kind kind;

	/* Base64, and the names. To grow later would copy megabytes. */
	bytes_reserve(out, len / 3 * 4 + 256);
	for (kind = 0; kind < LIST_KINDS; kind++) {
		bytes_printf(out, "%c\"%s\":\"", kind == 0 ? '{' : ',',
			     fields[kind]);
		bytes_append_base64(out, l->of[kind].data, l->of[kind].len);
		bytes_append_char(out, '"');
	}
	bytes_append_text(out, ",\"by_name\":true}\n");
}

enum rk_code
lists_decode(struct slice json, struct lists *l, struct rk_error *err)
{
	json_t *root = nullptr;
	enum rk_code rc = json_read_few(json, LISTS_BYTES, 64, &root, err);
	enum list_kind kind;
	struct slice text;

	for (kind = 0; kind < LIST_KINDS && !rc; kind++) {
		rc = json_get_data(root, fields[kind], &text, err);
		if (!rc &&
		    !bytes_decode_base64(&l->of[kind], (const char *)text.data,
					 text.len))
			rc = error_set(err, RK_USAGE, "%s is not base64",
				       fields[kind]);
	}
	json_decref(root);
	return rc;
}

/* ---- facts ---- */

/* The first byte of a fact; a serial number or a hash follows. */
#define FACT_ISSUED  '+'
#define FACT_REVOKED '-'
#define FACT_LISTED  '=' /* The token has its line. No fact of a list. */

#define FACT_BYTES (HASH_DIGITS + 2)

struct facts {
	char (*all)[FACT_BYTES];
	size_t count;
	size_t cap;
};

static int
compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void
add(struct facts *f, char what, const char *hex)
{
	f->all = mem_grow(f->all, &f->cap, f->count + 1, sizeof *f->all);
	snprintf(f->all[f->count++], FACT_BYTES, "%c%.64s", what, hex);
}

/* Sort the facts, and drop duplicates. */
static void
settle(struct facts *f)
{
	size_t count = 1, i;

	if (f->count == 0)
		return;
	qsort(f->all, f->count, sizeof *f->all, compare);
	for (i = 1; i < f->count; i++) {
		if (strcmp(f->all[i], f->all[count - 1]) != 0)
			memmove(f->all[count++], f->all[i], FACT_BYTES);
	}
	f->count = count;
}

static bool
has(const struct facts *f, char what, const char *hex)
{
	char fact[FACT_BYTES];

	snprintf(fact, sizeof fact, "%c%.64s", what, hex);
	return f->count > 0 && bsearch(fact, f->all, f->count, sizeof *f->all,
				       compare) != nullptr;
}

/* Take the line at `*at`, with its newline. */
static bool
next_line(const struct bytes *text, size_t *at, struct slice *line)
{
	const uint8_t *end;

	if (*at == text->len)
		return false;
	*line = (struct slice){text->data + *at, text->len - *at};
	end = memchr(line->data, '\n', line->len);
	if (end != nullptr)
		line->len = (size_t)(end - line->data) + 1;
	*at += line->len;
	return true;
}

static bool
begins_with(struct slice line, const char *prefix)
{
	return line.len >= strlen(prefix) &&
	       memcmp(line.data, prefix, strlen(prefix)) == 0;
}

/* The hash that follows `prefix` in the line; null: there is none. */
static const char *
hash_after(struct slice line, const char *prefix)
{
	const size_t from = strlen(prefix);
	size_t i;

	if (!begins_with(line, prefix) || line.len < from + HASH_DIGITS)
		return nullptr;
	for (i = from; i < from + HASH_DIGITS; i++) {
		if (memchr("0123456789abcdef", line.data[i], 16) == nullptr)
			return nullptr;
	}
	return (const char *)line.data + from;
}

/* Add the hashes that follow `prefix`. */
static void
add_hashes(struct facts *f, char what, const struct bytes *text,
	   const char *prefix)
{
	struct slice line;
	const char *hash;
	size_t at = 0;

	while (next_line(text, &at, &line)) {
		if ((hash = hash_after(line, prefix)) != nullptr)
			add(f, what, hash);
	}
	settle(f);
}

static void
add_token_facts(struct facts *f, const struct bytes *text)
{
	struct facts listed = {};
	char hash[FACT_BYTES];
	size_t i;

	add_hashes(&listed, FACT_LISTED, text, "");
	add_hashes(f, FACT_ISSUED, text, LIST_ISSUED);
	for (i = f->count; i-- > 0;) {
		snprintf(hash, sizeof hash, "%s", f->all[i] + 1);
		if (!has(&listed, FACT_LISTED, hash))
			add(f, FACT_REVOKED, hash);
	}
	mem_free(listed.all);
}

/* The caller frees `all`. A damaged list has no facts. */
static struct facts
facts_of(enum list_kind kind, const struct bytes *text)
{
	struct facts f = {};
	struct revocations revoked = {};

	if (kind == LIST_TOKENS)
		add_token_facts(&f, text);
	else if (revocations_read(&revoked, text))
		while (revoked.count > 0)
			add(&f, FACT_REVOKED, revoked.serials[--revoked.count]);
	revocations_close(&revoked);
	settle(&f);
	return f;
}

size_t
list_size(enum list_kind kind, const struct bytes *text)
{
	struct facts f = facts_of(kind, text);

	mem_free(f.all);
	return f.count;
}

bool
list_covers(enum list_kind kind, const struct bytes *text,
	    const struct bytes *other)
{
	struct facts a, b;
	size_t i = 0;

	if (text->len == other->len &&
	    (text->len == 0 || memcmp(text->data, other->data, text->len) == 0))
		return true;
	a = facts_of(kind, text);
	b = facts_of(kind, other);
	while (i < b.count && has(&a, b.all[i][0], b.all[i] + 1))
		i++;
	mem_free(a.all);
	mem_free(b.all);
	return i == b.count;
}

bool
lists_cover(const struct lists *l, const struct lists *other)
{
	return list_covers(LIST_REVOKED, &l->of[LIST_REVOKED],
			   &other->of[LIST_REVOKED]) &&
	       list_covers(LIST_TOKENS, &l->of[LIST_TOKENS],
			   &other->of[LIST_TOKENS]);
}

void
lists_digest(const struct lists *l, char digest[LISTS_DIGEST])
{
	struct bytes text = {};
	uint8_t hash[SECRET_HASH];
	enum list_kind kind;
	struct facts f;
	size_t i;

	for (kind = 0; kind < LIST_KINDS; kind++) {
		f = facts_of(kind, &l->of[kind]);
		for (i = 0; i < f.count; i++)
			bytes_append_text(&text, f.all[i]);
		bytes_append_char(&text, '\n');
		mem_free(f.all);
	}
	secret_hash_bytes(text.data, text.len, hash);
	for (i = 0; i < LISTS_DIGEST / 2; i++)
		snprintf(digest + 2 * i, 3, "%02x", hash[i]);
	bytes_close(&text);
}

static void
append_line(struct bytes *out, struct slice line)
{
	bytes_append(out, line.data, line.len);
	if (line.data[line.len - 1] != '\n')
		bytes_append_char(out, '\n');
}

void
lists_merge_tokens(struct bytes *out, const struct bytes *own,
		   const struct bytes *other, bool is_trusted)
{
	struct facts theirs = facts_of(LIST_TOKENS, other), all = {};
	struct slice line;
	const char *hash;
	size_t at = 0, i;

	while (next_line(own, &at, &line)) {
		hash = hash_after(line, "");
		if (hash != nullptr ? !has(&theirs, FACT_REVOKED, hash)
				    : !begins_with(line, LIST_ISSUED) &&
					      !begins_with(line, SIGNED))
			append_line(out, line);
	}
	add_hashes(&all, FACT_ISSUED, own, "");
	add_hashes(&all, FACT_ISSUED, own, LIST_ISSUED);
	for (at = 0; is_trusted && next_line(other, &at, &line);) {
		hash = hash_after(line, "");
		if (hash != nullptr && !has(&all, FACT_ISSUED, hash))
			append_line(out, line);
	}
	add_hashes(&all, FACT_ISSUED, other, LIST_ISSUED);
	for (i = 0; i < all.count; i++)
		bytes_printf(out, LIST_ISSUED "%s\n", all.all[i] + 1);
	mem_free(theirs.all);
	mem_free(all.all);
}

/* ---- signatures ---- */

enum rk_code
lists_sign_tokens(struct bytes *text, const struct bytes *key,
		  struct rk_error *err)
{
	gnutls_datum_t pem = datum_of(key), data, signature = {};
	struct bytes whole = {};
	gnutls_privkey_t k = nullptr;
	int rc = gnutls_privkey_init(&k);

	bytes_append_text(&whole, SIGNED_AS);
	bytes_append(&whole, text->data, text->len);
	data = datum_of(&whole);
	if (rc >= 0)
		rc = gnutls_privkey_import_x509_raw(
			k, &pem, GNUTLS_X509_FMT_PEM, nullptr, 0);
	if (rc >= 0)
		rc = gnutls_privkey_sign_data(k, GNUTLS_DIG_SHA256, 0, &data,
					      &signature);
	gnutls_privkey_deinit(k);
	bytes_close(&whole);
	if (rc < 0)
		return error_set(err, RK_FAILED,
				 "sign the tokens with the CA's key: %s",
				 gnutls_strerror(rc));
	bytes_append_text(text, SIGNED);
	bytes_append_base64(text, signature.data, signature.size);
	bytes_append_char(text, '\n');
	gnutls_free(signature.data);
	return RK_OK;
}

static bool
signs_tokens(gnutls_x509_crt_t authority, const struct bytes *text)
{
	struct bytes whole = {}, signature = {};
	struct slice last = {};
	gnutls_datum_t data, proof;
	gnutls_pubkey_t key = nullptr;
	size_t at = 0;
	bool ok;

	while (next_line(text, &at, &last))
		continue;
	if (last.len <= strlen(SIGNED) || !begins_with(last, SIGNED))
		return false;
	bytes_append_text(&whole, SIGNED_AS);
	bytes_append(&whole, text->data, text->len - last.len);
	ok = bytes_decode_base64(&signature,
				 (const char *)last.data + strlen(SIGNED),
				 last.len - strlen(SIGNED) - 1);
	data = datum_of(&whole);
	proof = datum_of(&signature);
	ok = ok && gnutls_pubkey_init(&key) >= 0 &&
	     gnutls_pubkey_import_x509(key, authority, 0) >= 0 &&
	     gnutls_pubkey_verify_data2(
		     key,
		     gnutls_pk_to_sign((gnutls_pk_algorithm_t)
					       gnutls_pubkey_get_pk_algorithm(
						       key, nullptr),
				       GNUTLS_DIG_SHA256),
		     0, &data, &proof) >= 0;
	gnutls_pubkey_deinit(key);
	bytes_close(&whole);
	bytes_close(&signature);
	return ok;
}

/* The signature is good, and the date is later than this clock. Such a list
 * counts: a clock that is behind must not undo revocations. */
#define FROM_FUTURE                                                            \
	(GNUTLS_CERT_INVALID | GNUTLS_CERT_REVOCATION_DATA_ISSUED_IN_FUTURE)

/* The text must be that list alone: whatever follows it is not verified. */
static bool
signs_revoked(gnutls_x509_crt_t authority, const struct bytes *text)
{
	gnutls_datum_t data = datum_of(text), pem = {};
	unsigned status = GNUTLS_CERT_INVALID;
	gnutls_x509_crl_t crl = nullptr;
	bool ok =
		gnutls_x509_crl_init(&crl) >= 0 &&
		gnutls_x509_crl_import(crl, &data, GNUTLS_X509_FMT_PEM) >= 0 &&
		gnutls_x509_crl_verify(crl, &authority, 1, 0, &status) >= 0 &&
		(status == 0 || status == FROM_FUTURE) &&
		gnutls_x509_crl_export2(crl, GNUTLS_X509_FMT_PEM, &pem) >= 0 &&
		pem.size == text->len &&
		memcmp(pem.data, text->data, text->len) == 0;

	gnutls_free(pem.data);
	gnutls_x509_crl_deinit(crl);
	return ok;
}

bool
list_is_signed_by(enum list_kind kind, const struct bytes *text,
		  const struct bytes *authority)
{
	gnutls_x509_crt_t crt = nullptr;
	const bool ok = text->len > 0 &&
			authority_cert_import(
				(struct slice){authority->data, authority->len},
				GNUTLS_X509_FMT_PEM, &crt) >= 0 &&
			(kind == LIST_REVOKED ? signs_revoked(crt, text)
					      : signs_tokens(crt, text));

	gnutls_x509_crt_deinit(crt);
	return ok;
}

bool
list_has_signer(const struct bytes *bundle, const struct bytes *list)
{
	static const char begin[] = "-----BEGIN";
	struct bytes rest = *bundle;

	while (rest.len > 0 && !list_is_signed_by(LIST_REVOKED, list, &rest)) {
		rest.data = memmem(rest.data + 1, rest.len - 1, begin,
				   strlen(begin));
		rest.len = rest.data != nullptr
				   ? (size_t)(bundle->data + bundle->len -
					      rest.data)
				   : 0;
	}
	return rest.len > 0;
}

bool
list_is_signed(enum list_kind kind, const struct bytes *text,
	       const char *authority)
{
	struct bytes pem = {};
	struct rk_error ignored;
	struct stat st;
	/* A pipe was read before, and would block. */
	const bool ok = stat(authority, &st) == 0 && S_ISREG(st.st_mode) &&
			list_read(authority, &pem, &ignored) == RK_OK &&
			list_is_signed_by(kind, text, &pem);

	bytes_close(&pem);
	return ok;
}

/* ---- storing ---- */

int
lists_lock(const char *dir, bool waits)
{
	const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	/* Other errors mean that the file system has no such locks. */
	if (fd >= 0 && flock(fd, LOCK_EX | (waits ? 0 : LOCK_NB)) < 0 &&
	    errno == EWOULDBLOCK) {
		close(fd);
		return -1;
	}
	return fd;
}

/* A child of fork() may share the descriptor, so closing it is not enough. */
void
lists_unlock(int fd)
{
	if (fd < 0)
		return;
	flock(fd, LOCK_UN);
	close(fd);
}

/* Whoever may read the authority's certificate must be able to read its
 * revocations: a program that cannot does not connect. */
static enum rk_code
write_revoked(int dir_fd, const char *dir, const struct bytes *text,
	      struct rk_error *err)
{
	char *path = file_path(dir, TLS_REVOKED ".tmp");
	struct stat like;
	enum rk_code rc;
	int fd;

	rc = file_open_empty(path, &fd, err);
	mem_free(path);
	if (rc)
		return rc;
	if (fstatat(dir_fd, TLS_AUTHORITY, &like, 0) == 0 &&
	    ((like.st_mode & 0044) != 0 || like.st_uid != geteuid()))
		(void)fchmod(fd, 0644);
	rc = file_write(fd, text->data, text->len, 0, err);
	if (!rc)
		rc = file_sync(fd, err);
	file_close(fd);
	return !rc ? file_publish(dir, TLS_REVOKED ".tmp", TLS_REVOKED, err)
		   : rc;
}

static enum rk_code
replace(int dir_fd, const char *dir, enum list_kind kind,
	const struct bytes *text, struct rk_error *err)
{
	struct stat st;

	if (fstat(dir_fd, &st) < 0 || st.st_uid != geteuid())
		return error_set(err, RK_REJECTED, "%s belongs to another user",
				 dir);
	if (fstatat(dir_fd, list_file(kind), &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	    S_ISLNK(st.st_mode))
		return error_set(err, RK_REJECTED, "%s/%s is a symbolic link",
				 dir, list_file(kind));
	if (kind == LIST_REVOKED)
		return write_revoked(dir_fd, dir, text, err);
	return file_replace(dir, TLS_TOKENS,
			    (struct slice){text->data, text->len}, err);
}

enum rk_code
list_keep(const char *dir, enum list_kind kind, const struct bytes *text,
	  struct rk_error *err)
{
	const int fd = lists_lock(dir, false);
	struct bytes old = {};
	enum rk_code rc;
	char *path;

	if (fd < 0)
		return error_set(err, RK_REJECTED, "%s cannot be locked", dir);
	path = file_path(dir, list_file(kind));
	rc = list_read(path, &old, err);
	if (!rc && !list_covers(kind, &old, text))
		rc = list_covers(kind, text, &old)
			     ? replace(fd, dir, kind, text, err)
			     : error_set(err, RK_REJECTED,
					 "%s has other entries", path);
	bytes_close(&old);
	mem_free(path);
	lists_unlock(fd);
	return rc;
}
