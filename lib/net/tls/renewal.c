/* renewal.c - renew the certificates of clients. */

#include "net/tls/renewal.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "base/own_file.h"
#include "net/tls/cert_dir_parts.h"
#include "net/tls/trust_parts.h"

/* A client looks at least this often: its clock may jump, and another process
 * may replace the file. It tries again after a part of the time that is left.
 */
#define LOOK_MS    3600000
#define RETRY_PART 20
#define RETRY_MS   1000

static int64_t
now_s(void)
{
	return (int64_t)(clock_wall_ms() / 1000);
}

/* Verify the certificate of a client, and read it. */
static enum rk_code
read_valid(const struct trust *t, struct slice cert, struct cert_info *facts,
	   struct rk_error *err)
{
	char why[TLS_WHY_BYTES] = "the certificate cannot be read";
	gnutls_x509_crt_t crt = nullptr;
	struct who who;
	const bool is_valid =
		authority_cert_read(cert, facts) &&
		authority_cert_import(cert, GNUTLS_X509_FMT_PEM, &crt) >= 0 &&
		trust_verify(t, &crt, 1, false, &who, why);

	gnutls_x509_crt_deinit(crt);
	if (!is_valid)
		return error_set(err, RK_DENIED, "%s", why);
	if (who.scope == SCOPE_MEMBER)
		return error_set(err, RK_DENIED,
				 "only %s can renew its certificate", who.name);
	return RK_OK;
}

/* ---- members ---- */

enum rk_code
renewal_check(const struct trust *t, struct slice old, struct slice request,
	      struct cert_info *facts, struct rk_error *err)
{
	if (read_valid(t, old, facts, err))
		return err->code;
	if (!facts->is_renewable)
		return error_set(err, RK_DENIED,
				 "the certificate of %s was made with --for, "
				 "and is not renewed",
				 facts->who.name);
	/* Earlier than clients ask, as the clocks may differ. */
	if (2 * (facts->until_s - now_s()) >
	    cert_life_s(facts->from_s, facts->until_s))
		return error_set(err, RK_DENIED,
				 "the certificate of %s has more than half of "
				 "its time left",
				 facts->who.name);
	if (!authority_request_matches(request, old))
		return error_set(err, RK_USAGE,
				 "the request is not signed with the key of "
				 "the certificate");
	return RK_OK;
}

enum rk_code
renewal_sign(const char *dir, const struct trust *t, struct slice old,
	     struct slice request, struct bytes *cert, bool *is_new,
	     struct rk_error *err)
{
	struct cert_spec spec = {.like = old,
				 .after = trust_revocations(t),
				 .is_renewable = true};
	char name[sizeof ISSUED + SERIAL_TEXT + 16];
	struct cert_info facts, next;
	struct rk_error ignored;

	*is_new = false;
	if (read_valid(t, old, &facts, err))
		return err->code;
	snprintf(name, sizeof name, ISSUED "/" SUCCESSOR "%s.pem",
		 facts.serial);
	/* One that was signed with a wrong clock is replaced. */
	if (cert_dir_read(dir, name, PEM_BYTES, cert, &ignored) == RK_OK &&
	    read_valid(t, slice_of_bytes(cert), &next, &ignored) == RK_OK)
		return RK_OK;
	cert->len = 0;
	*is_new = true;
	spec.who = facts.who;
	return cert_dir_sign(dir, request, &spec, cert, err);
}

/* ---- clients ---- */

bool
renewal_is_due(const struct trust *t, uint64_t *wait_ms)
{
	struct cert_info own;
	int64_t left_ms, early_ms;

	*wait_ms = LOOK_MS;
	if (t->credentials == nullptr || t->cert.len == 0 ||
	    !authority_cert_read(slice_of_bytes(&t->cert), &own) ||
	    own.who.scope == SCOPE_MEMBER || !own.is_renewable)
		return false;
	left_ms = 1000 * own.until_s - (int64_t)clock_wall_ms();
	early_ms = left_ms - 1000 * cert_life_s(own.from_s, own.until_s) / 3;
	if (early_ms > 0)
		*wait_ms = (uint64_t)early_ms;
	else if (left_ms > 0)
		*wait_ms = (uint64_t)left_ms / RETRY_PART + RETRY_MS;
	else
		*wait_ms = RETRY_MS; /* It may be replaced by hand. */
	if (*wait_ms > LOOK_MS)
		*wait_ms = LOOK_MS;
	return early_ms <= 0 && left_ms > 0;
}

/* The path of the certificate, if it is in a directory of certificates. One
 * that is given as a single file is renewed by the operator. */
static char *
own_path(const struct trust *t)
{
	char *usual = t->files.dir != nullptr
			      ? file_path(t->files.dir, TLS_CERT)
			      : nullptr;
	const bool is_usual = usual != nullptr && t->files.cert != nullptr &&
			      strcmp(usual, t->files.cert) == 0;

	mem_free(usual);
	return is_usual ? trust_locate(t, t->files.cert) : nullptr;
}

bool
renewal_begin(const struct trust *t, uint64_t wait_ms, struct bytes *old,
	      struct bytes *request)
{
	char *path = own_path(t), *dir = trust_locate(t, t->files.dir);
	struct rk_error ignored;
	bool may_ask = false;
	struct stat st;

	/* A successor that cannot be stored would only end the warnings. */
	if (path != nullptr && own_file_stat(path, &st) &&
	    faccessat(AT_FDCWD, dir, W_OK, AT_EACCESS) == 0) {
		const int64_t age_s = now_s() - st.st_mtime;

		may_ask = (age_s < 0 || (uint64_t)age_s >= wait_ms / 1000) &&
			  utimensat(AT_FDCWD, path, nullptr,
				    AT_SYMLINK_NOFOLLOW) == 0 &&
			  authority_make_request(&t->key, request, &ignored) ==
				  RK_OK;
	}
	if (may_ask)
		bytes_append(old, t->cert.data, t->cert.len);
	mem_free(path);
	mem_free(dir);
	return may_ask;
}

/* Whether the file still has the certificate of `t`. The operator may have put
 * in another one, with another key. */
static bool
is_in_file(const struct trust *t, const char *path)
{
	struct bytes text = {};
	struct rk_error ignored;
	const bool is_in =
		trust_file_read(path, PEM_BYTES, &text, &ignored) == RK_OK &&
		text.len == t->cert.len &&
		memcmp(text.data, t->cert.data, text.len) == 0;

	bytes_close(&text);
	return is_in;
}

bool
renewal_store(const struct trust *t, struct slice cert)
{
	struct bytes request = {};
	char *path = own_path(t);
	struct cert_info own, next;
	struct rk_error ignored;
	const bool is_stored =
		path != nullptr &&
		authority_cert_read(slice_of_bytes(&t->cert), &own) &&
		read_valid(t, cert, &next, &ignored) == RK_OK &&
		next.until_s > own.until_s &&
		authority_make_request(&t->key, &request, &ignored) == RK_OK &&
		authority_request_matches(slice_of_bytes(&request), cert) &&
		is_in_file(t, path) && own_file_replace(path, cert);

	bytes_close(&request);
	mem_free(path);
	return is_stored;
}
