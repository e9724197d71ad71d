/* authority.c - create keys and certificates, in memory.
 *
 * `rc` is the result of GnuTLS: each step runs only if those before it have
 * succeeded. GnuTLS accepts null in its deinit functions. */

#include "net/tls/authority.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "net/tls/trust_parts.h"

#define SERIAL_BYTES 16

/* A certificate with this URI is renewable. */
#define RENEW_URI "raftkit:renew"

static time_t
now_s(void)
{
	return (time_t)(clock_wall_ms() / 1000);
}

/* When the authority and its lists expire. A time_t of 32 bits ends in January
 * 2038, and GnuTLS then accepts no later year than 2037. */
static time_t
authority_end_s(void)
{
	const int64_t end_of_2037 = 2145916799;
	const int64_t end = now_s() + AUTHORITY_DAYS * DAY_S;

	return (time_t)(sizeof(time_t) < 8 && end > end_of_2037 ? end_of_2037
								: end);
}

/* After a success append what GnuTLS has exported, and free it. */
static enum rk_code
finish(int rc, const char *what, gnutls_datum_t *text, struct bytes *out,
       struct rk_error *err)
{
	if (rc < 0)
		return error_set(err, RK_FAILED, "%s: %s", what,
				 gnutls_strerror(rc));
	bytes_append(out, text->data, text->size);
	explicit_bzero(text->data, text->size);
	gnutls_free(text->data);
	return RK_OK;
}

void
authority_wipe(struct bytes *secret)
{
	if (secret->data != nullptr)
		explicit_bzero(secret->data, secret->cap);
	bytes_close(secret);
}

int
authority_cert_import(struct slice text, gnutls_x509_crt_fmt_t format,
		      gnutls_x509_crt_t *crt)
{
	const gnutls_datum_t data = datum(text);
	const int rc = gnutls_x509_crt_init(crt);

	return rc < 0 ? rc : gnutls_x509_crt_import(*crt, &data, format);
}

static int
key_import(const struct bytes *text, gnutls_x509_privkey_t *key)
{
	const gnutls_datum_t data = {text->data, (unsigned)text->len};
	const int rc = gnutls_x509_privkey_init(key);

	return rc < 0 ? rc
		      : gnutls_x509_privkey_import2(
				*key, &data, GNUTLS_X509_FMT_PEM, nullptr, 0);
}

/* ---- keys ---- */

enum rk_code
authority_make_key(struct bytes *key, struct rk_error *err)
{
	gnutls_datum_t text = {};
	gnutls_x509_privkey_t k = nullptr;
	int rc = gnutls_x509_privkey_init(&k);

	if (rc >= 0)
		rc = gnutls_x509_privkey_generate(
			k, GNUTLS_PK_ECDSA,
			GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0);
	if (rc >= 0)
		rc = gnutls_x509_privkey_export2_pkcs8(
			k, GNUTLS_X509_FMT_PEM, nullptr, GNUTLS_PKCS_PLAIN,
			&text);
	gnutls_x509_privkey_deinit(k);
	return finish(rc, "create a key", &text, key, err);
}

enum rk_code
authority_make_request(const struct bytes *key, struct bytes *request,
		       struct rk_error *err)
{
	gnutls_datum_t text = {};
	gnutls_x509_privkey_t k = nullptr;
	gnutls_x509_crq_t crq = nullptr;
	int rc = key_import(key, &k);

	if (rc >= 0)
		rc = gnutls_x509_crq_init(&crq);
	if (rc >= 0)
		rc = gnutls_x509_crq_set_version(crq, 1);
	if (rc >= 0)
		rc = gnutls_x509_crq_set_key(crq, k);
	if (rc >= 0)
		rc = gnutls_x509_crq_sign2(crq, k, GNUTLS_DIG_SHA256, 0);
	if (rc >= 0)
		rc = gnutls_x509_crq_export2(crq, GNUTLS_X509_FMT_PEM, &text);
	gnutls_x509_crq_deinit(crq);
	gnutls_x509_privkey_deinit(k);
	return finish(rc, "sign a certificate request with the key", &text,
		      request, err);
}

/* ---- certificates ---- */

/* Set the fields of every certificate: serial number, validity, subject, and
 * the identifier of its key, which must be set already. */
static int
describe(gnutls_x509_crt_t crt, const char *unit, const char *name,
	 time_t until)
{
	uint8_t serial[SERIAL_BYTES], id[64];
	size_t size = sizeof id;
	int rc = gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof serial);

	/* It must be positive, without leading zeros. */
	serial[0] = (uint8_t)((serial[0] & 0x7f) | 0x40);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_version(crt, 3);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_serial(crt, serial, sizeof serial);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_activation_time(crt,
							 now_s() - EARLY_S);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_expiration_time(crt, until);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_dn_by_oid(
			crt, GNUTLS_OID_X520_ORGANIZATIONAL_UNIT_NAME, 0, unit,
			(unsigned)strlen(unit));
	if (rc >= 0)
		rc = gnutls_x509_crt_set_dn_by_oid(
			crt, GNUTLS_OID_X520_COMMON_NAME, 0, name,
			(unsigned)strlen(name));
	if (rc >= 0)
		rc = gnutls_x509_crt_get_key_id(crt, 0, id, &size);
	return rc < 0 ? rc : gnutls_x509_crt_set_subject_key_id(crt, id, size);
}

enum rk_code
authority_make(const struct bytes *key, struct bytes *cert,
	       struct rk_error *err)
{
	gnutls_datum_t text = {};
	gnutls_x509_privkey_t k = nullptr;
	gnutls_x509_crt_t crt = nullptr;
	int rc = key_import(key, &k);

	if (rc >= 0)
		rc = gnutls_x509_crt_init(&crt);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_key(crt, k);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_basic_constraints(crt, 1, 0);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_key_usage(
			crt, GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN);
	if (rc >= 0)
		rc = describe(crt, "raftkit authority", "raftkit",
			      authority_end_s());
	if (rc >= 0)
		rc = gnutls_x509_crt_sign2(crt, crt, k, GNUTLS_DIG_SHA256, 0);
	if (rc >= 0)
		rc = gnutls_x509_crt_export2(crt, GNUTLS_X509_FMT_PEM, &text);
	gnutls_x509_crt_deinit(crt);
	gnutls_x509_privkey_deinit(k);
	return finish(rc, "create the CA", &text, cert, err);
}

static int
add_name(gnutls_x509_crt_t crt, gnutls_x509_subject_alt_name_t kind,
	 const void *name, size_t len)
{
	return gnutls_x509_crt_set_subject_alt_name(
		crt, kind, name, (unsigned)len, GNUTLS_FSAN_APPEND);
}

static int
add_host(gnutls_x509_crt_t crt, const char *host)
{
	struct in6_addr v6;
	struct in_addr v4;

	if (inet_pton(AF_INET, host, &v4) == 1)
		return add_name(crt, GNUTLS_SAN_IPADDRESS, &v4, sizeof v4);
	if (inet_pton(AF_INET6, host, &v6) == 1)
		return add_name(crt, GNUTLS_SAN_IPADDRESS, &v6, sizeof v6);
	return add_name(crt, GNUTLS_SAN_DNSNAME, host, strlen(host));
}

static bool
is_signed_by(gnutls_x509_crt_t crt, gnutls_x509_crt_t authority)
{
	unsigned status = GNUTLS_CERT_INVALID;

	return gnutls_x509_crt_verify(crt, &authority, 1,
				      GNUTLS_VERIFY_DISABLE_TIME_CHECKS,
				      &status) >= 0 &&
	       status == 0;
}

bool
authority_cert_is_signed_by(struct slice cert, const struct bytes *authority)
{
	gnutls_x509_crt_t crt = nullptr, signer = nullptr;
	const bool is_signed =
		authority_cert_import(cert, GNUTLS_X509_FMT_PEM, &crt) >= 0 &&
		authority_cert_import(
			(struct slice){authority->data, authority->len},
			GNUTLS_X509_FMT_PEM, &signer) >= 0 &&
		is_signed_by(crt, signer);

	gnutls_x509_crt_deinit(crt);
	gnutls_x509_crt_deinit(signer);
	return is_signed;
}

/* Copy the names of an older certificate, which must have the same owner and
 * authority. */
static int
copy_hosts(gnutls_x509_crt_t crt, gnutls_x509_crt_t authority,
	   const struct cert_spec *spec)
{
	gnutls_x509_crt_t old = nullptr;
	unsigned i;
	struct who owner;
	char name[256];
	size_t size;
	int rc = authority_cert_import(spec->like, GNUTLS_X509_FMT_PEM, &old),
	    kind;

	if (rc >= 0 &&
	    (!is_signed_by(old, authority) || !trust_read_owner(old, &owner) ||
	     owner.member != spec->who.member))
		rc = GNUTLS_E_CERTIFICATE_ERROR;
	for (i = 0; rc >= 0; i++) {
		size = sizeof name;
		kind = gnutls_x509_crt_get_subject_alt_name(old, i, name, &size,
							    nullptr);
		if (kind == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE)
			break;
		if (kind == GNUTLS_SAN_DNSNAME || kind == GNUTLS_SAN_IPADDRESS)
			rc = add_name(crt, (gnutls_x509_subject_alt_name_t)kind,
				      name, size);
	}
	gnutls_x509_crt_deinit(old);
	return rc;
}

/* Add the names of a member, and those of the loopback interface. */
static int
add_hosts(gnutls_x509_crt_t crt, const char *const *hosts)
{
	static const char *const loopback[] = {"localhost", "127.0.0.1", "::1"};
	const char *const *host;
	int rc = 0;
	size_t i;

	for (i = 0; i < LEN(loopback) && rc >= 0; i++)
		rc = add_host(crt, loopback[i]);
	for (host = hosts; *host != nullptr && rc >= 0; host++) {
		for (i = 0;
		     i < LEN(loopback) && strcmp(*host, loopback[i]) != 0; i++)
			;
		if (i == LEN(loopback))
			rc = add_host(crt, *host);
	}
	return rc;
}

/* Set the certificate's owner and purposes. */
static int
set_owner(gnutls_x509_crt_t crt, const struct cert_spec *spec)
{
	struct bytes uri = {};
	int rc;

	who_write(&uri, &spec->who);
	rc = add_name(crt, GNUTLS_SAN_URI, uri.data, uri.len);
	bytes_close(&uri);
	if (rc >= 0 && spec->is_renewable)
		rc = add_name(crt, GNUTLS_SAN_URI, RENEW_URI,
			      strlen(RENEW_URI));
	if (rc >= 0 && spec->hosts != nullptr)
		rc = add_hosts(crt, spec->hosts);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_basic_constraints(crt, 0, -1);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_key_usage(
			crt, GNUTLS_KEY_DIGITAL_SIGNATURE);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_key_purpose_oid(
			crt, GNUTLS_KP_TLS_WWW_CLIENT, 0);
	/* A client's certificate is not valid for a server. */
	if (rc >= 0 && spec->who.scope == SCOPE_MEMBER)
		rc = gnutls_x509_crt_set_key_purpose_oid(
			crt, GNUTLS_KP_TLS_WWW_SERVER, 0);
	return rc;
}

/* A renewal keeps its marks, so that it outlives no revocation. */
static int
set_marks(gnutls_x509_crt_t crt, const struct cert_spec *spec)
{
	struct bytes marks = {};
	gnutls_x509_crt_t old = nullptr;
	int rc;

	if (spec->like.len == 0 && spec->after != nullptr)
		revocations_of(spec->after, spec->who.name, &marks);
	else if (spec->like.len > 0 &&
		 authority_cert_import(spec->like, GNUTLS_X509_FMT_PEM, &old) >=
			 0)
		revocations_read_marks(old, &marks);
	rc = revocations_write_marks(crt, &marks);
	gnutls_x509_crt_deinit(old);
	bytes_close(&marks);
	return rc;
}

/* An authority with its key, in GnuTLS's form. */
struct signer {
	gnutls_x509_crt_t crt;
	gnutls_x509_privkey_t key;
	uint8_t key_id[64]; /* By which its certificates and lists name it. */
	size_t key_id_len;
};

/* Call signer_close() also after a failure. */
static int
signer_open(struct signer *s, const struct bytes *cert, const struct bytes *key)
{
	int rc;

	*s = (struct signer){.key_id_len = sizeof s->key_id};
	rc = authority_cert_import((struct slice){cert->data, cert->len},
				   GNUTLS_X509_FMT_PEM, &s->crt);
	if (rc >= 0)
		rc = gnutls_x509_crt_get_subject_key_id(
			s->crt, s->key_id, &s->key_id_len, nullptr);
	return rc < 0 ? rc : key_import(key, &s->key);
}

static void
signer_close(struct signer *s)
{
	gnutls_x509_crt_deinit(s->crt);
	gnutls_x509_privkey_deinit(s->key);
}

/* Begin a certificate for the key of a request. The request's signature proves
 * that the sender has the private key. Its subject is not copied. */
static int
begin_from_request(struct slice request, gnutls_x509_crt_t *crt)
{
	const gnutls_datum_t data = datum(request);
	gnutls_x509_crq_t crq = nullptr;
	gnutls_pubkey_t key = nullptr;
	int rc = gnutls_x509_crq_init(&crq);

	if (rc >= 0)
		rc = gnutls_x509_crq_import(crq, &data, GNUTLS_X509_FMT_PEM);
	if (rc >= 0)
		rc = gnutls_x509_crq_verify(crq, 0);
	if (rc >= 0)
		rc = gnutls_x509_crt_init(crt);
	if (rc >= 0)
		rc = gnutls_pubkey_init(&key);
	if (rc >= 0)
		rc = gnutls_pubkey_import_x509_crq(key, crq, 0);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_pubkey(*crt, key);
	gnutls_pubkey_deinit(key);
	gnutls_x509_crq_deinit(crq);
	return rc;
}

bool
authority_request_matches(struct slice request, struct slice cert)
{
	struct bytes asked = {}, own = {};
	gnutls_x509_crt_t crt = nullptr;
	const bool matches = begin_from_request(request, &crt) >= 0 &&
			     authority_cert_write_pin(crt, &asked) &&
			     authority_cert_pin(cert, &own) &&
			     asked.len == own.len &&
			     memcmp(asked.data, own.data, own.len) == 0;

	gnutls_x509_crt_deinit(crt);
	bytes_close(&asked);
	bytes_close(&own);
	return matches;
}

/* A renewed certificate has the lifetime of the old one. */
static time_t
expiry(const struct cert_spec *spec, gnutls_x509_crt_t authority)
{
	const time_t latest = gnutls_x509_crt_get_expiration_time(authority);
	int64_t seconds = CERT_DAYS * DAY_S;
	struct cert_info old;

	if (spec->like.len > 0 && authority_cert_read(spec->like, &old))
		seconds = old.until_s - old.from_s - EARLY_S;
	else if (spec->valid_ms > 0)
		seconds = (int64_t)((spec->valid_ms - 1) / 1000 + 1);
	return now_s() + seconds < latest ? (time_t)(now_s() + seconds)
					  : latest;
}

enum rk_code
authority_sign(const struct bytes *authority, const struct bytes *authority_key,
	       struct slice request, const struct cert_spec *spec,
	       struct bytes *cert, struct rk_error *err)
{
	const char *unit = spec->who.scope == SCOPE_MEMBER ? "raftkit member"
							   : "raftkit client";
	gnutls_datum_t text = {};
	gnutls_x509_crt_t crt = nullptr;
	struct signer s;
	int rc = begin_from_request(request, &crt);

	if (rc < 0) {
		gnutls_x509_crt_deinit(crt);
		return error_set(err, RK_USAGE, "not a certificate request: %s",
				 gnutls_strerror(rc));
	}
	rc = signer_open(&s, authority, authority_key);
	if (rc >= 0)
		rc = set_owner(crt, spec);
	if (rc >= 0 && spec->like.len > 0)
		rc = copy_hosts(crt, s.crt, spec);
	if (rc >= 0)
		rc = set_marks(crt, spec);
	if (rc >= 0)
		rc = describe(crt, unit, spec->who.name, expiry(spec, s.crt));
	if (rc >= 0)
		rc = gnutls_x509_crt_set_authority_key_id(crt, s.key_id,
							  s.key_id_len);
	if (rc >= 0)
		rc = gnutls_x509_crt_sign2(crt, s.crt, s.key, GNUTLS_DIG_SHA256,
					   0);
	if (rc >= 0)
		rc = gnutls_x509_crt_export2(crt, GNUTLS_X509_FMT_PEM, &text);
	gnutls_x509_crt_deinit(crt);
	signer_close(&s);
	return finish(rc, "sign a certificate with the CA's key", &text, cert,
		      err);
}

static bool
has_renew_uri(gnutls_x509_crt_t crt)
{
	char uri[sizeof RENEW_URI];
	unsigned i = 0;
	size_t size;
	int kind;

	do {
		size = sizeof uri;
		kind = gnutls_x509_crt_get_subject_alt_name(crt, i++, uri,
							    &size, nullptr);
		if (kind == GNUTLS_SAN_URI && size == strlen(RENEW_URI) &&
		    memcmp(uri, RENEW_URI, size) == 0)
			return true;
	} while (kind >= 0 || kind == GNUTLS_E_SHORT_MEMORY_BUFFER);
	return false;
}

/* The clock was read once for each end of the validity. */
static bool
has_default_life(const struct cert_info *facts)
{
	const int64_t short_s =
		CERT_DAYS * DAY_S - cert_life_s(facts->from_s, facts->until_s);

	return short_s >= 0 && short_s < 60;
}

bool
authority_cert_read(struct slice cert, struct cert_info *facts)
{
	gnutls_x509_crt_t crt = nullptr;
	bool ok = false;

	*facts = (struct cert_info){};
	if (authority_cert_import(cert, GNUTLS_X509_FMT_PEM, &crt) >= 0 &&
	    revocations_serial_of(crt, facts->serial)) {
		facts->from_s = gnutls_x509_crt_get_activation_time(crt);
		facts->until_s = gnutls_x509_crt_get_expiration_time(crt);
		facts->is_renewable =
			has_default_life(facts) || has_renew_uri(crt);
		ok = trust_read_owner(crt, &facts->who);
	}
	gnutls_x509_crt_deinit(crt);
	return ok;
}

bool
authority_cert_write_pin(gnutls_x509_crt_t crt, struct bytes *pin)
{
	uint8_t hash[32];
	size_t size = sizeof hash;

	if (gnutls_x509_crt_get_key_id(crt, GNUTLS_KEYID_USE_SHA256, hash,
				       &size) < 0)
		return false;
	bytes_append_text(pin, "sha256//");
	bytes_append_base64(pin, hash, size);
	return true;
}

bool
authority_cert_pin(struct slice cert, struct bytes *pin)
{
	gnutls_x509_crt_t crt = nullptr;
	const bool ok =
		authority_cert_import(cert, GNUTLS_X509_FMT_PEM, &crt) >= 0 &&
		authority_cert_write_pin(crt, pin);

	gnutls_x509_crt_deinit(crt);
	return ok;
}

void
authority_pin(const struct bytes *authority, char pin[PIN_TEXT])
{
	static const char label[] = "-----BEGIN ";
	struct bytes text = {};
	size_t count = 0, at;

	for (at = 0; at + strlen(label) <= authority->len; at++)
		count +=
			memcmp(authority->data + at, label, strlen(label)) == 0;
	pin[0] = '\0';
	if (count == 1 &&
	    authority_cert_pin((struct slice){authority->data, authority->len},
			       &text))
		snprintf(pin, PIN_TEXT, "%.*s", (int)text.len,
			 (const char *)text.data);
	bytes_close(&text);
}

/* ---- revocation lists ---- */

static int
add_serial(gnutls_x509_crl_t crl, const char *hex, time_t now)
{
	uint8_t serial[SERIAL_TEXT / 2];
	size_t size = sizeof serial;
	const int rc = gnutls_hex2bin(hex, strlen(hex), serial, &size);

	return rc < 0 ? rc
		      : gnutls_x509_crl_set_crt_serial(crl, serial, size, now);
}

enum rk_code
authority_revoke(const struct bytes *authority,
		 const struct bytes *authority_key,
		 const struct revocations *revoked, struct bytes *list,
		 struct rk_error *err)
{
	const time_t now = now_s();
	gnutls_datum_t text = {};
	gnutls_x509_crl_t crl = nullptr;
	uint8_t number[8];
	struct signer s;
	size_t i;
	int rc = signer_open(&s, authority, authority_key);

	for (i = 0; i < sizeof number; i++)
		number[i] = (uint8_t)((uint64_t)now >> (56 - 8 * i));
	if (rc >= 0)
		rc = gnutls_x509_crl_init(&crl);
	if (rc >= 0)
		rc = gnutls_x509_crl_set_version(crl, 2);
	if (rc >= 0)
		rc = gnutls_x509_crl_set_this_update(crl, now - EARLY_S);
	if (rc >= 0)
		rc = gnutls_x509_crl_set_next_update(crl, authority_end_s());
	if (rc >= 0)
		rc = gnutls_x509_crl_set_number(crl, number, sizeof number);
	if (rc >= 0)
		rc = gnutls_x509_crl_set_authority_key_id(crl, s.key_id,
							  s.key_id_len);
	for (i = 0; i < revoked->count && rc >= 0; i++)
		rc = add_serial(crl, revoked->serials[i], now);
	if (rc >= 0)
		rc = gnutls_x509_crl_sign2(crl, s.crt, s.key, GNUTLS_DIG_SHA256,
					   0);
	if (rc >= 0)
		rc = gnutls_x509_crl_export2(crl, GNUTLS_X509_FMT_PEM, &text);
	gnutls_x509_crl_deinit(crl);
	signer_close(&s);
	return finish(rc, "sign the revocation list with the CA's key", &text,
		      list, err);
}
