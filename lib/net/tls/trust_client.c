/* trust_client.c - which servers a client accepts, and its own certificate. */

#include "net/tls/trust_client.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "net/tls/cert_dir.h"
#include "net/tls/trust_parts.h"

/* The name of a text that is from no file. Nothing can be read there. */
#define IN_MEMORY "/dev/null"

/* ---- the files ---- */

/* The text of the revocation list: as in the file, and as learned. */
#define GIVEN   sources[SOURCE_GIVEN].of[LIST_REVOKED]
#define LEARNED sources[SOURCE_MEMORY].of[LIST_REVOKED]

static char *
copy_path(const char *path)
{
	return path != nullptr ? mem_strdup(path) : nullptr;
}

static struct trust *
trust_new(const struct tls_files *files, const char *cwd)
{
	struct trust *t = trust_ref(mem_alloc(1, sizeof *t));

	t->files = (struct tls_files){.dir = copy_path(files->dir),
				      .authority = copy_path(files->authority),
				      .cert = copy_path(files->cert),
				      .key = copy_path(files->key),
				      .revoked = copy_path(files->revoked)};
	t->cwd = copy_path(cwd);
	return t;
}

char *
trust_locate(const struct trust *t, const char *path)
{
	if (path == nullptr || path[0] == '/')
		return copy_path(path);
	return t->cwd != nullptr ? file_path(t->cwd, path) : nullptr;
}

static void
copy_text(struct bytes *to, const struct bytes *from)
{
	authority_wipe(to);
	bytes_append(to, from->data, from->len);
}

static bool
is_same(const struct bytes *a, const struct bytes *b)
{
	return a->len == b->len &&
	       (a->len == 0 || memcmp(a->data, b->data, a->len) == 0);
}

enum rk_code
trust_read_client(const struct tls_files *files, const struct bytes *cert,
		  const struct bytes *key, struct trust **trust,
		  struct rk_error *err)
{
	static char in_memory[] = IN_MEMORY;
	struct tls_files used = *files;
	char cwd[PATH_MAX];
	struct trust *t;

	if (cert != nullptr)
		used.cert = used.key = in_memory;
	t = trust_new(&used, getcwd(cwd, sizeof cwd));
	if (trust_read_files(t, &used, err)) {
		trust_unref(t);
		return err->code;
	}
	if (cert != nullptr) {
		copy_text(&t->cert, cert);
		copy_text(&t->key, key);
	}
	*trust = t;
	return RK_OK;
}

struct trust *
trust_new_pinned(const char *pin)
{
	struct trust *t = trust_new(&(struct tls_files){}, nullptr);

	snprintf(t->pin, sizeof t->pin, "%s", pin);
	return t;
}

/* ---- successors ---- */

/* A trust with the paths and texts of `old`, which is not loaded yet. */
static struct trust *
begin_successor(const struct trust *old)
{
	struct trust *t = trust_new(&old->files, old->cwd);

	memcpy(t->pin, old->pin, sizeof t->pin);
	copy_text(&t->authority, &old->authority);
	copy_text(&t->cert, &old->cert);
	copy_text(&t->key, &old->key);
	copy_text(&t->GIVEN, &old->GIVEN);
	copy_text(&t->LEARNED, &old->LEARNED);
	return t;
}

/* Another authority may issue the same names again, so only the revocations of
 * the same one still count. */
static bool
has_same_authority(const struct trust *t, const struct trust *old)
{
	return old->authority.len == 0 ||
	       memmem(t->authority.data, t->authority.len, old->authority.data,
		      old->authority.len) != nullptr ||
	       list_has_signer(&t->authority, &old->GIVEN) ||
	       list_has_signer(&t->authority, &old->LEARNED);
}

/* Load `t`, and give it the revocations of `old`, too. A failure frees it. */
static enum rk_code
load_successor(struct trust *t, const struct trust *old, struct rk_error *err)
{
	size_t i;

	if (trust_load(t, &t->files, true, err)) {
		trust_unref(t);
		return err->code;
	}
	revocations_read(&t->revocations, &t->GIVEN);
	if (has_same_authority(t, old)) {
		revocations_read(&t->revocations, &old->GIVEN);
		revocations_read(&t->revocations, &t->LEARNED);
		for (i = 0; i < old->revocations.count; i++)
			revocations_add(&t->revocations,
					old->revocations.serials[i]);
	} else {
		bytes_close(&t->LEARNED);
	}
	t->revoked_count = t->revocations.count;
	return RK_OK;
}

enum rk_code
trust_prepare(struct trust **trust, struct rk_error *err)
{
	struct trust *t;

	if ((*trust)->credentials != nullptr)
		return RK_OK;
	t = begin_successor(*trust);
	if (load_successor(t, *trust, err))
		return err->code;
	trust_unref(*trust);
	*trust = t;
	return RK_OK;
}

bool
trust_may_be_limited(const struct trust *t)
{
	struct rk_error ignored;
	struct cert_info own;

	return t->cert.len == 0 || lazy_load(LAZY_GNUTLS, &ignored) ||
	       !authority_cert_read((struct slice){t->cert.data, t->cert.len},
				    &own) ||
	       own.who.keys[0] != '\0';
}

/* Replace `text` by that of the file, if that can be read. A pipe was read
 * before, and would block. Returns whether the text has changed. */
static bool
reread(const struct trust *t, const char *name, struct bytes *text)
{
	char *path = trust_locate(t, name);
	struct bytes now = {};
	struct rk_error ignored;
	struct stat st;
	const bool has_changed = path != nullptr && stat(path, &st) == 0 &&
				 S_ISREG(st.st_mode) &&
				 list_read(path, &now, &ignored) == RK_OK &&
				 now.len > 0 && !is_same(&now, text);

	if (has_changed)
		copy_text(text, &now);
	authority_wipe(&now);
	mem_free(path);
	return has_changed;
}

static struct trust *
reread_files(const struct trust *old, bool with_pair)
{
	struct trust *t = begin_successor(old);
	bool has_changed = reread(t, t->files.authority, &t->authority);
	struct rk_error ignored;

	/* A list of the old authority would not load. */
	if (!has_same_authority(t, old))
		bytes_close(&t->GIVEN);
	has_changed |= reread(t, t->files.revoked, &t->GIVEN);
	if (with_pair) {
		has_changed |= reread(t, t->files.cert, &t->cert);
		has_changed |= reread(t, t->files.key, &t->key);
	}
	if (has_changed)
		return load_successor(t, old, &ignored) ? nullptr : t;
	trust_unref(t);
	return nullptr;
}

/* A certificate whose key has not arrived yet must not hide a revocation. */
struct trust *
trust_reread(const struct trust *old)
{
	struct trust *t = reread_files(old, true);

	return t != nullptr ? t : reread_files(old, false);
}

/* A client at a socket loads GnuTLS only for a list that it does not have. */
static struct trust *
load_and_learn(const struct trust *old, const struct bytes *list)
{
	struct trust *loaded, *t;
	struct rk_error ignored;

	if (is_same(list, &old->GIVEN))
		return nullptr;
	loaded = begin_successor(old);
	if (load_successor(loaded, old, &ignored))
		return nullptr;
	t = trust_learn(loaded, list);
	trust_unref(loaded);
	return t;
}

struct trust *
trust_learn(const struct trust *old, const struct bytes *list)
{
	struct rk_error ignored;
	struct trust *t;
	char *dir;

	if (old->credentials == nullptr)
		return load_and_learn(old, list);
	if (!trust_has_signed(old, LIST_REVOKED, list) ||
	    !list_covers(LIST_REVOKED, list, &old->GIVEN) ||
	    !list_covers(LIST_REVOKED, list, &old->LEARNED))
		return nullptr;
	dir = trust_locate(old, old->files.dir);
	/* If this fails, the next client fetches the list again. */
	if (dir != nullptr && cert_dir_has_signed(dir, list))
		(void)(list_keep(dir, LIST_REVOKED, list, &ignored) == RK_OK);
	mem_free(dir);
	t = begin_successor(old);
	copy_text(&t->LEARNED, list);
	return load_successor(t, old, &ignored) ? nullptr : t;
}

/* ---- verifying a server ---- */

static const char *
name_others(gnutls_session_t session, char text[TLS_WHY_BYTES])
{
	unsigned count = 0;
	const gnutls_datum_t *der =
		gnutls_certificate_get_peers(session, &count);
	char names[NAMES_BYTES] = "";
	gnutls_x509_crt_t crt = nullptr;

	if (der != nullptr && count > 0 &&
	    authority_cert_import((struct slice){der->data, der->size},
				  GNUTLS_X509_FMT_DER, &crt) >= 0)
		names_write(crt, names);
	gnutls_x509_crt_deinit(crt);
	snprintf(text, TLS_WHY_BYTES, TRUST_OTHER_NAMES " (%s)", names);
	return text;
}

/* GnuTLS checks the chain, the times, the purpose, the revocation list of the
 * file, and the name. A gateway is a server, too, so the certificate need not
 * name a member. */
static const char *
chain_fault(gnutls_session_t session, const char *host,
	    char text[TLS_WHY_BYTES], enum cause *cause)
{
	gnutls_typed_vdata_st wanted[] = {
		{.type = GNUTLS_DT_DNS_HOSTNAME,
		 .data = (uint8_t *)(uintptr_t)host},
		{.type = GNUTLS_DT_KEY_PURPOSE_OID,
		 .data = (uint8_t *)(uintptr_t)GNUTLS_KP_TLS_WWW_SERVER},
	};
	unsigned status = GNUTLS_CERT_INVALID;

	if (gnutls_certificate_verify_peers(session, wanted, LEN(wanted),
					    &status) < 0)
		return "its certificate cannot be verified";
	if (status == 0)
		return nullptr;
	if ((status & (GNUTLS_CERT_SIGNER_NOT_FOUND |
		       GNUTLS_CERT_SIGNATURE_FAILURE)) != 0) {
		*cause = CAUSE_FOREIGN;
		return TRUST_FOREIGN;
	}
	if ((status & GNUTLS_CERT_REVOKED) != 0)
		return "its certificate was revoked";
	if ((status & GNUTLS_CERT_EXPIRED) != 0)
		return "its certificate has expired";
	if ((status & GNUTLS_CERT_NOT_ACTIVATED) != 0)
		return "its certificate is not valid yet";
	if ((status & GNUTLS_CERT_PURPOSE_MISMATCH) != 0)
		return "its certificate is for another purpose";
	if ((status & GNUTLS_CERT_UNEXPECTED_OWNER) != 0) {
		*cause = CAUSE_OTHER_NAMES;
		return name_others(session, text);
	}
	if ((status & GNUTLS_CERT_INSECURE_ALGORITHM) != 0)
		return "its certificate has a weak key or signature";
	if ((status & GNUTLS_CERT_MISSING_OCSP_STATUS) != 0)
		return "its certificate needs a stapled OCSP response";
	return "its certificate is not valid";
}

static bool
has_pin(gnutls_x509_crt_t crt, const char *pin)
{
	struct bytes own = {};
	const bool has = authority_cert_write_pin(crt, &own) &&
			 own.len == strlen(pin) &&
			 memcmp(own.data, pin, own.len) == 0;

	bytes_close(&own);
	return has;
}

/* What GnuTLS does not know: the pin, revoked names, and learned lists. */
static const char *
own_fault(const struct trust *t, gnutls_session_t session)
{
	unsigned count = 0;
	const gnutls_datum_t *der =
		gnutls_certificate_get_peers(session, &count);
	const char *fault = nullptr;
	gnutls_x509_crt_t crt = nullptr;

	if (der == nullptr || count == 0 ||
	    authority_cert_import((struct slice){der->data, der->size},
				  GNUTLS_X509_FMT_DER, &crt) < 0)
		fault = "its certificate cannot be read";
	else if (t->files.authority == nullptr && !has_pin(crt, t->pin))
		fault = "its public key is not the expected one";
	else if (revocations_have_cert(crt, &t->revocations))
		fault = "its certificate was revoked";
	gnutls_x509_crt_deinit(crt);
	return fault;
}

const char *
trust_server_fault(const struct trust *t, gnutls_session_t session,
		   const char *host, char text[TLS_WHY_BYTES],
		   enum cause *cause)
{
	const char *fault = t->files.authority != nullptr
				    ? chain_fault(session, host, text, cause)
				    : nullptr;

	return fault != nullptr ? fault : own_fault(t, session);
}
