/* signature.c - sign data with a member's key, and verify such a signature. */

#include "net/tls/signature.h"

#include "base/error.h"
#include "net/tls/trust_parts.h"

/* SHA-256, unless the kind of key prescribes another hash. */
static gnutls_sign_algorithm_t
algorithm_for(int kind)
{
	if (kind == GNUTLS_PK_EDDSA_ED25519)
		return GNUTLS_SIGN_EDDSA_ED25519;
	if (kind == GNUTLS_PK_EDDSA_ED448)
		return GNUTLS_SIGN_EDDSA_ED448;
	return gnutls_pk_to_sign((gnutls_pk_algorithm_t)kind,
				 GNUTLS_DIG_SHA256);
}

static void
free_certificates(gnutls_x509_crt_t *crts, unsigned count)
{
	while (count > 0)
		gnutls_x509_crt_deinit(crts[--count]);
	gnutls_free(crts);
}

enum rk_code
signature_certificate(const struct trust *t, struct bytes *pem,
		      struct rk_error *err)
{
	gnutls_datum_t der, text;
	unsigned i;

	for (i = 0;
	     gnutls_certificate_get_crt_raw(t->credentials, 0, i, &der) == 0;
	     i++) {
		if (gnutls_pem_base64_encode2("CERTIFICATE", &der, &text) < 0)
			return error_set(err, RK_FAILED,
					 "encode the certificate");
		bytes_append(pem, text.data, text.size);
		gnutls_free(text.data);
	}
	return RK_OK;
}

enum rk_code
signature_make(const struct trust *t, struct slice data,
	       struct bytes *signature, struct rk_error *err)
{
	const gnutls_datum_t text = datum(data);
	gnutls_x509_privkey_t own = nullptr;
	gnutls_privkey_t key = nullptr;
	gnutls_datum_t made;
	int rc = gnutls_certificate_get_x509_key(t->credentials, 0, &own);

	if (rc < 0)
		return error_set(err, RK_FAILED, "read the key: %s",
				 gnutls_strerror(rc));
	rc = gnutls_privkey_init(&key);
	if (rc >= 0)
		rc = gnutls_privkey_import_x509(key, own, 0);
	if (rc >= 0)
		rc = gnutls_privkey_sign_data2(
			key,
			algorithm_for(
				gnutls_privkey_get_pk_algorithm(key, nullptr)),
			0, &text, &made);
	gnutls_privkey_deinit(key);
	gnutls_x509_privkey_deinit(own);
	if (rc < 0)
		return error_set(err, RK_FAILED, "sign: %s",
				 gnutls_strerror(rc));
	bytes_append(signature, made.data, made.size);
	gnutls_free(made.data);
	return RK_OK;
}

static bool
has_signed(gnutls_x509_crt_t crt, const struct signed_data *s)
{
	const gnutls_datum_t data = datum(s->data);
	const gnutls_datum_t signature = datum(s->signature);
	gnutls_pubkey_t key;
	bool ok;

	if (gnutls_pubkey_init(&key) < 0)
		return false;
	ok = gnutls_pubkey_import_x509(key, crt, 0) >= 0 &&
	     gnutls_pubkey_verify_data2(
		     key,
		     algorithm_for(
			     gnutls_pubkey_get_pk_algorithm(key, nullptr)),
		     0, &data, &signature) >= 0;
	gnutls_pubkey_deinit(key);
	return ok;
}

static bool
has_issued(struct slice authority, gnutls_x509_crt_t *crts, unsigned count)
{
	const unsigned flags = GNUTLS_VERIFY_DISABLE_TIME_CHECKS |
			       GNUTLS_VERIFY_DISABLE_TRUSTED_TIME_CHECKS;
	const gnutls_datum_t text = datum(authority);
	gnutls_x509_trust_list_t list;
	unsigned status;
	bool ok;

	if (gnutls_x509_trust_list_init(&list, 0) < 0)
		return false;
	ok = gnutls_x509_trust_list_add_trust_mem(
		     list, &text, nullptr, GNUTLS_X509_FMT_PEM, 0, 0) > 0 &&
	     gnutls_x509_trust_list_verify_crt(list, crts, count, flags,
					       &status, nullptr) >= 0 &&
	     status == 0;
	gnutls_x509_trust_list_deinit(list, 1);
	return ok;
}

enum rk_code
signature_verify(const struct signed_data *s, struct slice authority,
		 rk_id *signer, struct rk_error *err)
{
	const gnutls_datum_t pem = datum(s->certificate);
	struct who who = {.scope = SCOPE_NONE};
	enum rk_code rc = RK_OK;
	gnutls_x509_crt_t *crts;
	unsigned count;

	if (gnutls_x509_crt_list_import2(&crts, &count, &pem,
					 GNUTLS_X509_FMT_PEM, 0) < 0)
		return error_set(err, RK_CORRUPT, "its certificate is damaged");
	if (count == 0 || !trust_read_owner(crts[0], &who) ||
	    who.scope != SCOPE_MEMBER)
		rc = error_set(err, RK_CORRUPT,
			       "its certificate is not a member's");
	else if (!has_signed(crts[0], s))
		rc = error_set(err, RK_CORRUPT, "its signature is wrong");
	else if (authority.len != 0 && !has_issued(authority, crts, count))
		rc = error_set(err, RK_DENIED,
			       "its certificate is of another authority");
	*signer = who.member;
	free_certificates(crts, count);
	return rc;
}
