/* trust.c - the authority, certificate and tokens of a member. */

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "base/lazy.h"
#include "base/mem.h"
#include "net/tls/authority.h"
#include "net/tls/secret.h"
#include "net/tls/trust_parts.h"
#include "raftkit_tls.h"

#define PRIORITY "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

/* A client may meet a gateway, whose RSA key must have 2048 bits. */
#define CLIENT_PRIORITY PRIORITY ":%PROFILE_MEDIUM"

#define PEM_CERT "CERTIFICATE-----"
#define PEM_KEY  "PRIVATE KEY-----"

#define FILE_BYTES (16U << 20)

/* A key fits into one piece, so a growing buffer leaves no copy of it. */
#define PIECE_BYTES (16U << 10)

/* ---- the files ---- */

enum rk_code
trust_file_read(const char *path, size_t max, struct bytes *out,
		struct rk_error *err)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	const size_t start = out->len;
	enum rk_code rc = RK_OK;
	ssize_t n = 1;

	if (fd < 0)
		return error_set(err, errno == ENOENT ? RK_ABSENT : RK_FAILED,
				 "%s: %s", path, strerror(errno));
	while (n != 0 && !rc) {
		if (out->len == out->cap)
			bytes_reserve(out, PIECE_BYTES);
		n = read(fd, out->data + out->len, out->cap - out->len);
		out->len += n > 0 ? (size_t)n : 0;
		if (n < 0 && errno != EINTR)
			rc = error_set(err, RK_FAILED, "%s: %s", path,
				       strerror(errno));
		else if (out->len - start > max)
			rc = error_set(err, RK_CORRUPT,
				       "%s: larger than %zu bytes", path, max);
	}
	close(fd);
	return rc;
}

static char *
choose_path(const char *dir, const char *name, const char *path)
{
	if (path != nullptr && path[0] != '\0')
		return mem_strdup(path);
	return dir != nullptr && dir[0] != '\0' ? file_path(dir, name)
						: nullptr;
}

static char *
copy_path(const char *path)
{
	return choose_path(nullptr, nullptr, path);
}

static void
drop_path(char **path)
{
	mem_free(*path);
	*path = nullptr;
}

/* Unlike access(), this asks for the effective user. */
static bool
is_readable(const char *path)
{
	return faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) == 0;
}

enum rk_code
trust_files_find(const char *dir, const char *authority, const char *cert,
		 const char *key, bool has_token, struct tls_files *files,
		 struct rk_error *err)
{
	*files = (struct tls_files){
		.dir = copy_path(dir),
		.authority = choose_path(dir, TLS_AUTHORITY, authority),
		.cert = choose_path(dir, TLS_CERT, cert),
		.key = choose_path(dir, TLS_KEY, key),
		.revoked = choose_path(dir, TLS_REVOKED, nullptr),
		.tokens = choose_path(dir, TLS_TOKENS, nullptr),
	};
	if (has_token && (files->cert == nullptr || files->key == nullptr ||
			  !is_readable(files->cert))) {
		drop_path(&files->cert);
		drop_path(&files->key);
	}
	if (files->authority != nullptr &&
	    (has_token || (files->cert != nullptr && files->key != nullptr)))
		return RK_OK;
	trust_files_free(files);
	error_set(err, RK_USAGE, "TLS needs a CA, a certificate and its key");
	return error_hint(err, "give --tls=DIR, or --cacert, --cert and --key");
}

const char *
trust_files_revoked(const struct tls_files *files)
{
	struct stat st;

	return files->revoked != nullptr && (stat(files->revoked, &st) == 0 ||
					     errno != ENOENT)
		       ? files->revoked
		       : nullptr;
}

/* A name for `fd` that no earlier file has had: libcurl reuses a connection if
 * the names of its files are the same. A count is spelled with "./" and "//".
 */
static void
name_anew(int fd, struct bytes *path)
{
	static atomic_ulong count;
	unsigned long n = atomic_fetch_add(&count, 1);

	bytes_append_text(path, "/proc/self/fd/");
	for (; n > 0; n /= 2)
		bytes_append_text(path, n % 2 != 0 ? "./" : "//");
	bytes_printf(path, "%d%c", fd, '\0');
}

bool
trust_files_put(struct tls_files *files, char **path, const struct bytes *data)
{
	const int fd = memfd_create("raftkit", MFD_CLOEXEC);
	struct bytes held = {};

	if (fd < 0)
		return false;
	name_anew(fd, &held);
	if (write(fd, data->data, data->len) != (ssize_t)data->len ||
	    !is_readable((char *)held.data)) {
		bytes_close(&held);
		close(fd);
		return false;
	}
	mem_free(*path);
	*path = (char *)held.data;
	files->held[files->held_count++] = fd;
	return true;
}

void
trust_files_keep_in(struct tls_files *files, const char *data_dir)
{
	struct bytes cert = {}, pin = {};
	struct bytes path = {};
	uint8_t hash[SECRET_HASH];
	struct rk_error ignored;

	/* trust_open() reports a file that cannot be used. */
	if (list_read(files->authority, &cert, &ignored) == RK_OK)
		authority_cert_pin((struct slice){cert.data, cert.len}, &pin);
	bytes_append_char(&pin, '\0');
	secret_hash((char *)pin.data, hash);
	bytes_printf(&path, "%s/access-", data_dir);
	bytes_append_hex(&path, hash, 8);
	bytes_append_char(&path, '\0');
	files->kept = (char *)path.data;
	bytes_close(&cert);
	bytes_close(&pin);
}

void
trust_files_free(struct tls_files *files)
{
	while (files->held_count > 0)
		close(files->held[--files->held_count]);
	mem_free(files->dir);
	mem_free(files->kept);
	mem_free(files->authority);
	mem_free(files->cert);
	mem_free(files->key);
	mem_free(files->revoked);
	mem_free(files->tokens);
	*files = (struct tls_files){};
}

/* ---- verifying ---- */

/* Whether a certificate with this status becomes valid by itself. */
static bool
is_only_early(unsigned status)
{
	const unsigned lasting = GNUTLS_CERT_REVOKED | GNUTLS_CERT_EXPIRED |
				 GNUTLS_CERT_SIGNER_NOT_FOUND |
				 GNUTLS_CERT_SIGNATURE_FAILURE |
				 GNUTLS_CERT_PURPOSE_MISMATCH;

	return (status & GNUTLS_CERT_NOT_ACTIVATED) != 0 &&
	       (status & lasting) == 0;
}

static const char *
reason(unsigned status)
{
	if ((status & GNUTLS_CERT_REVOKED) != 0)
		return "was revoked";
	if ((status & GNUTLS_CERT_EXPIRED) != 0)
		return "has expired";
	if ((status & (GNUTLS_CERT_SIGNER_NOT_FOUND |
		       GNUTLS_CERT_SIGNATURE_FAILURE)) != 0)
		return "is of another authority";
	if ((status & GNUTLS_CERT_PURPOSE_MISMATCH) != 0)
		return "is for another purpose";
	if (is_only_early(status))
		return "is not valid yet; compare the clocks";
	return "is not valid";
}

bool
trust_read_owner(gnutls_x509_crt_t crt, struct who *who)
{
	char uri[WHO_URI_BYTES];
	size_t size;
	unsigned i;
	int kind;

	for (i = 0;; i++) {
		size = sizeof uri - 1;
		kind = gnutls_x509_crt_get_subject_alt_name(crt, i, uri, &size,
							    nullptr);
		if (kind == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE)
			return false;
		if (kind != GNUTLS_SAN_URI)
			continue;
		uri[size] = '\0';
		if (strlen(uri) == size && who_read(uri, who))
			return true;
	}
}

/* What GnuTLS finds wrong with the chain; 0: nothing. */
static unsigned
chain_status(const struct trust *t, gnutls_x509_crt_t *chain, unsigned count,
	     bool is_server)
{
	gnutls_typed_vdata_st purpose = {
		.type = GNUTLS_DT_KEY_PURPOSE_OID,
		.data = (uint8_t *)(uintptr_t)(is_server
						       ? GNUTLS_KP_TLS_WWW_SERVER
						       : GNUTLS_KP_TLS_WWW_CLIENT),
	};
	unsigned status = GNUTLS_CERT_INVALID;

	if (count == 0 ||
	    gnutls_x509_trust_list_verify_crt2(t->list, chain, count, &purpose,
					       1, 0, &status, nullptr) < 0)
		status |= GNUTLS_CERT_INVALID;
	return status;
}

bool
trust_verify(const struct trust *t, gnutls_x509_crt_t *chain, unsigned count,
	     bool is_server, struct who *who, char why[TLS_WHY_BYTES])
{
	const unsigned status = chain_status(t, chain, count, is_server);
	const char *wrong;

	*who = (struct who){.scope = SCOPE_NONE};
	if (count > 0)
		(void)trust_read_owner(chain[0], who);
	if (status != 0)
		wrong = reason(status);
	else if (revocations_have_cert(chain[0], &t->revocations))
		wrong = reason(GNUTLS_CERT_REVOKED);
	else if (who->name[0] == '\0')
		wrong = "names neither a member nor a client of raftkit";
	else
		return true;
	snprintf(why, TLS_WHY_BYTES, "the certificate %s", wrong);
	who->scope = SCOPE_NONE;
	who->has_expired =
		(status & (GNUTLS_CERT_REVOKED | GNUTLS_CERT_EXPIRED)) ==
		GNUTLS_CERT_EXPIRED;
	return false;
}

/* ---- tokens ---- */

void
trust_token_hash(const char *token, bool is_limited, uint8_t hash[SECRET_HASH])
{
	secret_hash_bytes(token, strlen(token) + is_limited, hash);
}

/* A line is `HASH SCOPE NAME`, which TOKEN_KEYS and patterns may follow. */
static bool
read_token(char *line, struct token *token)
{
	const size_t digits = strspn(line, "0123456789abcdef");
	size_t size = sizeof token->hash;
	char *scope = line + digits + 1;
	char *name, *keys;

	if (digits != 2 * size || line[digits] != ' ' ||
	    gnutls_hex2bin(line, digits, token->hash, &size) < 0)
		return false;
	name = strchr(scope, ' ');
	if (name == nullptr)
		return false;
	*name++ = '\0';
	token->who = (struct who){.scope = SCOPE_NONE};
	keys = name + strcspn(name, " \t\r");
	if (strncmp(keys, TOKEN_KEYS, strlen(TOKEN_KEYS)) == 0) {
		keys += strlen(TOKEN_KEYS);
		keys[strcspn(keys, " \t\r")] = '\0';
	} else {
		keys = nullptr;
	}
	name[strcspn(name, " \t\r")] = '\0';
	snprintf(token->who.name, sizeof token->who.name, "%s", name);
	return who_scope_read(scope, &token->who.scope) &&
	       who_name_is_valid(name) &&
	       (keys == nullptr || who_read_keys(keys, &token->who));
}

/* The order of trust.by_hash, without regard to the position in the list. */
static int
compare_token(const struct token *t, const uint8_t hash[SECRET_HASH],
	      bool is_limited)
{
	const int order = memcmp(t->hash, hash, SECRET_HASH);

	return order != 0 ? order : (t->who.keys[0] != '\0') - is_limited;
}

static int
compare_by_hash(const void *a, const void *b)
{
	const struct token *const x = *(const struct token *const *)a;
	const struct token *const y = *(const struct token *const *)b;
	const int order = compare_token(x, y->hash, y->who.keys[0] != '\0');

	return order != 0 ? order : (x > y) - (x < y);
}

static void
sort_tokens(struct trust *t)
{
	size_t i;

	t->by_hash = mem_alloc(t->token_count + 1, sizeof *t->by_hash);
	for (i = 0; i < t->token_count; i++)
		t->by_hash[i] = &t->tokens[i];
	qsort(t->by_hash, t->token_count, sizeof *t->by_hash, compare_by_hash);
}

enum rk_code
trust_read_tokens(struct trust *t, const struct bytes *list, const char *path,
		  struct rk_error *err)
{
	struct bytes text = {};
	unsigned number = 0;
	size_t cap = 0;
	char *line, *next;
	enum rk_code rc = RK_OK;

	bytes_append(&text, list->data, list->len);
	bytes_append_char(&text, '\0');
	for (line = (char *)text.data; !rc && *line != '\0'; line = next) {
		number++;
		next = line + strcspn(line, "\n");
		if (*next != '\0')
			*next++ = '\0';
		if (line[0] == '#' || line[strspn(line, " \t\r")] == '\0')
			continue;
		t->tokens = mem_grow(t->tokens, &cap, t->token_count + 1,
				     sizeof *t->tokens);
		if (!read_token(line, &t->tokens[t->token_count]))
			rc = error_set(err, RK_USAGE,
				       "%s: line %u is not HASH SCOPE NAME",
				       path, number);
		t->token_count += !rc;
	}
	bytes_close(&text);
	sort_tokens(t);
	return rc;
}

void
trust_close_tokens(struct trust *t)
{
	mem_free(t->by_hash);
	mem_free(t->tokens);
}

enum rk_code
trust_list_tokens(const struct bytes *list, const char *path,
		  void (*each)(void *user, const struct who *who), void *user,
		  struct rk_error *err)
{
	struct trust t = {};
	enum rk_code rc = trust_read_tokens(&t, list, path, err);
	size_t i;

	for (i = 0; i < t.token_count && !rc && each != nullptr; i++)
		each(user, &t.tokens[i].who);
	trust_close_tokens(&t);
	return rc;
}

static bool
is_same_token(const struct token *a, const struct token *b)
{
	return memcmp(a->hash, b->hash, sizeof a->hash) == 0 &&
	       a->who.scope == b->who.scope &&
	       strcmp(a->who.keys, b->who.keys) == 0;
}

/* New tokens come last. Any other change counts as a loss. */
bool
trust_keeps_tokens(const struct trust *t, const struct trust *old)
{
	size_t i = 0;

	while (i < old->token_count && i < t->token_count &&
	       is_same_token(&t->tokens[i], &old->tokens[i]))
		i++;
	return i == old->token_count;
}

/* The last line of the list for this token; or null. The timing of the search
 * reveals at most parts of hashes, from which nobody can derive a token. */
static const struct token *
find_line(const struct trust *t, const char *token, bool is_limited)
{
	size_t low = 0, high = t->token_count, middle;
	uint8_t hash[SECRET_HASH];

	trust_token_hash(token, is_limited, hash);
	while (low < high) {
		middle = low + (high - low) / 2;
		if (compare_token(t->by_hash[middle], hash, is_limited) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	if (low == 0 || compare_token(t->by_hash[low - 1], hash, is_limited))
		return nullptr;
	return t->by_hash[low - 1];
}

bool
trust_find_token(const struct trust *t, const char *token, struct who *who)
{
	const struct token *const limited = find_line(t, token, true);
	const struct token *found = find_line(t, token, false);

	if (found == nullptr || (limited != nullptr && limited > found))
		found = limited;
	if (found != nullptr)
		*who = found->who;
	return found != nullptr;
}

/* ---- loading ---- */

static bool
has_text(const struct bytes *b, const char *text)
{
	return b->len > 0 &&
	       memmem(b->data, b->len, text, strlen(text)) != nullptr;
}

/* GnuTLS has refused the `text` of a file, which should hold `what` in a PEM
 * block that ends with `label`. Its own messages do not say what to do, so look
 * for the usual reasons. RK_OK if there is none. */
static enum rk_code
diagnose(const char *path, const struct bytes *text, const char *what,
	 const char *label, struct rk_error *err)
{
	if (!has_text(text, label)) {
		error_set(err, RK_USAGE, "%s: no %s in PEM format", path, what);
		return error_hint(err,
				  "PEM is text with a line -----BEGIN %s; "
				  "openssl(1) converts DER and PKCS #12",
				  label);
	}
	if (strcmp(label, PEM_KEY) != 0 || !has_text(text, "ENCRYPTED"))
		return RK_OK;
	error_set(err, RK_USAGE, "%s: the key is protected by a password",
		  path);
	return error_hint(err, "write a copy without one: openssl pkey "
			       "-in KEY -out COPY");
}

static enum rk_code
refuse_revoked(const struct tls_files *f, struct rk_error *err)
{
	return error_set(err, RK_USAGE, "%s: no list of this authority",
			 f->revoked);
}

static bool
add_revoked(struct trust *t, const struct bytes *list, unsigned flags)
{
	const gnutls_datum_t pem = datum_of(list);

	return gnutls_x509_trust_list_add_trust_mem(t->list, nullptr, &pem,
						    GNUTLS_X509_FMT_PEM, flags,
						    0) > 0;
}

static enum rk_code
load_authority(struct trust *t, const struct tls_files *f, struct rk_error *err)
{
	const gnutls_datum_t authority = datum_of(&t->authority);
	const struct bytes *list = &t->sources[SOURCE_GIVEN].of[LIST_REVOKED];

	if (gnutls_x509_trust_list_add_trust_mem(t->list, &authority, nullptr,
						 GNUTLS_X509_FMT_PEM, 0,
						 0) <= 0) {
		if (diagnose(f->authority, &t->authority, "certificate",
			     PEM_CERT, err))
			return err->code;
		return error_set(err, RK_USAGE, "%s: damaged", f->authority);
	}
	/* GnuTLS refuses a list that is later than this clock. */
	if (list->len > 0 && !add_revoked(t, list, GNUTLS_TL_VERIFY_CRL) &&
	    !(list_has_signer(&t->authority, list) && add_revoked(t, list, 0)))
		/* GnuTLS refuses both in the same way. */
		return error_set(
			err, RK_USAGE,
			"%s: no list of this authority, or it has expired",
			f->revoked);
	return RK_OK;
}

static enum rk_code
load_key_pair(struct trust *t, const struct tls_files *f, struct rk_error *err)
{
	const gnutls_datum_t cert = datum_of(&t->cert), key = datum_of(&t->key);
	const int rc = gnutls_certificate_set_x509_key_mem2(
		t->credentials, &cert, &key, GNUTLS_X509_FMT_PEM, nullptr, 0);

	if (rc >= 0)
		return RK_OK;
	if (diagnose(f->cert, &t->cert, "certificate", PEM_CERT, err) ||
	    diagnose(f->key, &t->key, "private key", PEM_KEY, err))
		return err->code;
	if (rc == GNUTLS_E_CERTIFICATE_KEY_MISMATCH)
		return error_set(err, RK_USAGE, "%s is not the key of %s",
				 f->key, f->cert);
	return error_set(err, RK_USAGE, "%s or %s is damaged: %s", f->cert,
			 f->key, gnutls_strerror(rc));
}

/* Read a file that must exist, unless `path` is null. */
static enum rk_code
read_needed(const char *path, struct bytes *text, struct rk_error *err)
{
	if (path == nullptr ||
	    trust_file_read(path, FILE_BYTES, text, err) == RK_OK)
		return RK_OK;
	if (err->code == RK_ABSENT)
		error_hint(err,
			   "`raft-cert new' creates the files of the first "
			   "member, `raft-cert join' those of another, "
			   "and `raft-cert client' those of a client");
	return err->code = RK_USAGE;
}

enum rk_code
trust_read_files(struct trust *t, const struct tls_files *f,
		 struct rk_error *err)
{
	struct bytes *revoked = &t->sources[SOURCE_GIVEN].of[LIST_REVOKED];
	const char *revoked_path = trust_files_revoked(f);

	if (read_needed(f->authority, &t->authority, err) ||
	    read_needed(revoked_path, revoked, err) ||
	    read_needed(f->cert, &t->cert, err) ||
	    read_needed(f->key, &t->key, err))
		return err->code;
	return revoked_path != nullptr && revoked->len == 0
		       ? refuse_revoked(f, err)
		       : RK_OK;
}

enum rk_code
trust_load(struct trust *t, const struct tls_files *f, bool is_client,
	   struct rk_error *err)
{
	const char *priority = is_client ? CLIENT_PRIORITY : PRIORITY;

	if (lazy_load(LAZY_GNUTLS, err))
		return err->code;
	if (gnutls_certificate_allocate_credentials(&t->credentials) < 0 ||
	    gnutls_priority_init2(&t->priority, priority, nullptr, 0) < 0)
		return error_set(err, RK_FAILED, "initialise GnuTLS");
	gnutls_certificate_get_trust_list(t->credentials, &t->list);
	if (f->authority != nullptr && load_authority(t, f, err))
		return err->code;
	return f->cert != nullptr ? load_key_pair(t, f, err) : RK_OK;
}

enum rk_code
trust_verify_own(struct trust *t, struct rk_error *err)
{
	gnutls_x509_crt_t *crts;
	unsigned count = 0;

	if (gnutls_certificate_get_x509_crt(t->credentials, 0, &crts, &count) <
	    0)
		return error_set(err, RK_FAILED, "read the certificate");
	t->from_ms =
		1000 * (uint64_t)gnutls_x509_crt_get_activation_time(crts[0]);
	t->until_ms =
		1000 * (uint64_t)gnutls_x509_crt_get_expiration_time(crts[0]);
	t->is_early = !trust_verify(t, crts, count, false, &t->own, t->fault) &&
		      is_only_early(chain_status(t, crts, count, false));
	while (count > 0)
		gnutls_x509_crt_deinit(crts[--count]);
	gnutls_free(crts);
	return RK_OK;
}

enum rk_code
trust_open(const struct tls_files *files, struct trust **trust,
	   struct rk_error *err)
{
	struct trust *t = trust_ref(mem_alloc(1, sizeof *t));

	t->kept = copy_path(files->kept);
	if (trust_read_files(t, files, err) ||
	    trust_load(t, files, false, err) ||
	    trust_load_lists(t, files, err) || trust_verify_own(t, err)) {
		trust_unref(t);
		return err->code;
	}
	*trust = t;
	return RK_OK;
}

struct trust *
trust_ref(struct trust *t)
{
	t->refs++;
	return t;
}

static void
unload(struct trust *t)
{
	if (t->credentials != nullptr)
		gnutls_certificate_free_credentials(t->credentials);
	if (t->priority != nullptr)
		gnutls_priority_deinit(t->priority);
	bytes_close(&t->authority);
	bytes_close(&t->cert);
	authority_wipe(&t->key);
	mem_free(t->kept);
	trust_files_free(&t->files);
	mem_free(t->cwd);
}

void
trust_unref(struct trust *t)
{
	if (t == nullptr || --t->refs > 0)
		return;
	if (t->base != nullptr)
		trust_unref(t->base);
	else
		unload(t);
	trust_close_lists(t);
	mem_free(t);
}

const char *
trust_kept_dir(const struct trust *t)
{
	return t->kept;
}

const struct who *
trust_own(const struct trust *t)
{
	return &t->own;
}

uint64_t
trust_from_ms(const struct trust *t)
{
	return t->from_ms;
}

uint64_t
trust_until_ms(const struct trust *t)
{
	return t->until_ms;
}

uint64_t
trust_renew_ms(const struct trust *t)
{
	uint64_t from_ms = t->from_ms + EARLY_S * 1000;

	return from_ms < t->until_ms ? from_ms + (t->until_ms - from_ms) / 3 * 2
				     : t->from_ms;
}

const char *
trust_own_fault(const struct trust *t)
{
	return t->fault[0] != '\0' ? t->fault : nullptr;
}

bool
trust_is_early(const struct trust *t)
{
	return t->is_early;
}

bool
trust_accepts(const struct trust *t, struct slice cert, char why[TLS_WHY_BYTES])
{
	gnutls_x509_crt_t crt = nullptr;
	struct who who;
	bool ok;

	snprintf(why, TLS_WHY_BYTES, "the certificate cannot be read");
	ok = authority_cert_import(cert, GNUTLS_X509_FMT_PEM, &crt) >= 0 &&
	     trust_verify(t, &crt, 1, true, &who, why);
	gnutls_x509_crt_deinit(crt);
	if (ok && who.member != t->own.member) {
		snprintf(why, TLS_WHY_BYTES, "it belongs to %s", who.name);
		ok = false;
	}
	return ok;
}

/* Only GnuTLS has the further lists of a file, as those of several authorities.
 */
bool
trust_revokes(const struct trust *t, struct slice chain)
{
	const gnutls_datum_t pem = {(uint8_t *)(uintptr_t)chain.data,
				    (unsigned)chain.len};
	gnutls_x509_crt_t *crts;
	unsigned count;
	bool is_revoked;

	if (chain.len == 0 ||
	    gnutls_x509_crt_list_import2(&crts, &count, &pem,
					 GNUTLS_X509_FMT_PEM, 0) < 0)
		return true;
	is_revoked =
		count == 0 || revocations_have_cert(crts[0], &t->revocations) ||
		(chain_status(t, crts, count, true) & GNUTLS_CERT_REVOKED) != 0;
	while (count > 0)
		gnutls_x509_crt_deinit(crts[--count]);
	gnutls_free(crts);
	return is_revoked;
}

bool
rk_tls_available(void)
{
	struct rk_error ignored;

	return lazy_load(LAZY_GNUTLS, &ignored) == RK_OK;
}
