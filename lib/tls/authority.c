/* authority.c - make keys and certificates, in memory. */

#include "tls/authority.h"

#include <arpa/inet.h>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "tls/trust_parts.h"

#define SERIAL_BYTES 16

static enum rk_code
failed(struct rk_error *err, const char *what, int rc)
{
	return error_set(err, RK_FAILED, "%s: %s", what, gnutls_strerror(rc));
}

static gnutls_datum_t
datum(struct slice s)
{
	return (gnutls_datum_t){(uint8_t *)(uintptr_t)s.data, (unsigned)s.len};
}

static gnutls_datum_t
datum_of(const struct bytes *b)
{
	return (gnutls_datum_t){b->data, (unsigned)b->len};
}

/* Append what GnuTLS has exported, and free it. */
static void
take(struct bytes *to, gnutls_datum_t *from)
{
	bytes_append(to, from->data, from->size);
	gnutls_memset(from->data, 0, from->size);
	gnutls_free(from->data);
}

void
bytes_wipe(struct bytes *secret)
{
	if (secret->data != NULL)
		gnutls_memset(secret->data, 0, secret->cap);
	bytes_close(secret);
}

/* ---- keys ---- */

enum rk_code
key_make(struct bytes *key, struct rk_error *err)
{
	gnutls_datum_t text = {.data = NULL};
	gnutls_x509_privkey_t k;
	int rc = gnutls_x509_privkey_init(&k);

	if (rc < 0)
		return failed(err, "make a key", rc);
	rc = gnutls_x509_privkey_generate(
		k, GNUTLS_PK_ECDSA,
		GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0);
	if (rc >= 0)
		rc = gnutls_x509_privkey_export2_pkcs8(
			k, GNUTLS_X509_FMT_PEM, NULL, GNUTLS_PKCS_PLAIN, &text);
	gnutls_x509_privkey_deinit(k);
	if (rc < 0)
		return failed(err, "make a key", rc);
	take(key, &text);
	return RK_OK;
}

static enum rk_code
key_read(const struct bytes *text, gnutls_x509_privkey_t *key,
	 struct rk_error *err)
{
	gnutls_datum_t data = datum_of(text);
	int rc = gnutls_x509_privkey_init(key);

	if (rc < 0)
		return failed(err, "read a key", rc);
	rc = gnutls_x509_privkey_import2(*key, &data, GNUTLS_X509_FMT_PEM, NULL,
					 0);
	if (rc >= 0)
		return RK_OK;
	gnutls_x509_privkey_deinit(*key);
	return failed(err, "read a key", rc);
}

enum rk_code
request_make(const struct bytes *key, struct bytes *request,
	     struct rk_error *err)
{
	gnutls_datum_t text = {.data = NULL};
	gnutls_x509_privkey_t k;
	gnutls_x509_crq_t crq;
	int rc;

	if (key_read(key, &k, err) != RK_OK)
		return err->code;
	rc = gnutls_x509_crq_init(&crq);
	if (rc >= 0) {
		rc = gnutls_x509_crq_set_version(crq, 1);
		if (rc >= 0)
			rc = gnutls_x509_crq_set_key(crq, k);
		if (rc >= 0)
			rc = gnutls_x509_crq_sign2(crq, k, GNUTLS_DIG_SHA256,
						   0);
		if (rc >= 0)
			rc = gnutls_x509_crq_export2(crq, GNUTLS_X509_FMT_PEM,
						     &text);
		gnutls_x509_crq_deinit(crq);
	}
	gnutls_x509_privkey_deinit(k);
	if (rc < 0)
		return failed(err, "ask for a certificate", rc);
	take(request, &text);
	return RK_OK;
}

/* ---- certificates ---- */

static time_t
now_s(void)
{
	return (time_t)(clock_wall_ms() / 1000);
}

/* What all certificates have: a serial, times, and names for people. */
static int
describe(gnutls_x509_crt_t crt, const char *unit, const char *name,
	 time_t until)
{
	uint8_t serial[SERIAL_BYTES];
	int rc = gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof serial);

	/* It is a positive number, without zeros before it. */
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
	return rc;
}

/* The key identifier of a certificate, by which its children name it. */
static int
copy_key_id(gnutls_x509_crt_t crt, gnutls_x509_crt_t authority)
{
	uint8_t id[64];
	size_t size = sizeof id;
	int rc = gnutls_x509_crt_get_subject_key_id(authority, id, &size, NULL);

	return rc < 0 ? rc
		      : gnutls_x509_crt_set_authority_key_id(crt, id, size);
}

static int
set_own_key_id(gnutls_x509_crt_t crt)
{
	uint8_t id[64];
	size_t size = sizeof id;
	int rc = gnutls_x509_crt_get_key_id(crt, 0, id, &size);

	return rc < 0 ? rc : gnutls_x509_crt_set_subject_key_id(crt, id, size);
}

static enum rk_code
export_cert(gnutls_x509_crt_t crt, int rc, struct bytes *cert,
	    struct rk_error *err)
{
	gnutls_datum_t text = {.data = NULL};

	if (rc >= 0)
		rc = gnutls_x509_crt_export2(crt, GNUTLS_X509_FMT_PEM, &text);
	gnutls_x509_crt_deinit(crt);
	if (rc < 0)
		return failed(err, "make a certificate", rc);
	take(cert, &text);
	return RK_OK;
}

enum rk_code
authority_make(const struct bytes *key, struct bytes *cert,
	       struct rk_error *err)
{
	gnutls_x509_privkey_t k;
	gnutls_x509_crt_t crt;
	enum rk_code code;
	int rc;

	if (key_read(key, &k, err) != RK_OK)
		return err->code;
	rc = gnutls_x509_crt_init(&crt);
	if (rc < 0) {
		gnutls_x509_privkey_deinit(k);
		return failed(err, "make a certificate", rc);
	}
	rc = describe(crt, "raftkit authority", "raftkit",
		      now_s() + AUTHORITY_DAYS * DAY_S);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_key(crt, k);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_basic_constraints(crt, 1, 0);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_key_usage(
			crt, GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN);
	if (rc >= 0)
		rc = set_own_key_id(crt);
	if (rc >= 0)
		rc = gnutls_x509_crt_sign2(crt, crt, k, GNUTLS_DIG_SHA256, 0);
	code = export_cert(crt, rc, cert, err);
	gnutls_x509_privkey_deinit(k);
	return code;
}

static int
add_host(gnutls_x509_crt_t crt, const char *host)
{
	struct in6_addr v6;
	struct in_addr v4;

	if (inet_pton(AF_INET, host, &v4) == 1)
		return gnutls_x509_crt_set_subject_alt_name(
			crt, GNUTLS_SAN_IPADDRESS, &v4, sizeof v4,
			GNUTLS_FSAN_APPEND);
	if (inet_pton(AF_INET6, host, &v6) == 1)
		return gnutls_x509_crt_set_subject_alt_name(
			crt, GNUTLS_SAN_IPADDRESS, &v6, sizeof v6,
			GNUTLS_FSAN_APPEND);
	return gnutls_x509_crt_set_subject_alt_name(
		crt, GNUTLS_SAN_DNSNAME, host, (unsigned)strlen(host),
		GNUTLS_FSAN_APPEND);
}

/* Take the names of an older certificate, which must be of the same owner and
 * authority. */
static int
copy_hosts(gnutls_x509_crt_t crt, gnutls_x509_crt_t authority,
	   const struct cert_wish *wish)
{
	gnutls_datum_t data = datum(wish->like);
	unsigned status = GNUTLS_CERT_INVALID, i;
	struct cert_facts facts;
	gnutls_x509_crt_t old;
	char name[256];
	size_t size;
	int rc = gnutls_x509_crt_init(&old), kind = 0;

	if (rc < 0)
		return rc;
	rc = gnutls_x509_crt_import(old, &data, GNUTLS_X509_FMT_PEM);
	if (rc >= 0)
		rc = gnutls_x509_crt_verify(old, &authority, 1,
					    GNUTLS_VERIFY_DISABLE_TIME_CHECKS,
					    &status);
	if (rc >= 0 && (status != 0 || !cert_read(wish->like, &facts) ||
			facts.who.member != wish->who.member))
		rc = GNUTLS_E_CERTIFICATE_ERROR;
	for (i = 0; rc >= 0; i++) {
		size = sizeof name;
		kind = gnutls_x509_crt_get_subject_alt_name(old, i, name, &size,
							    NULL);
		if (kind == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE)
			break;
		if (kind == GNUTLS_SAN_DNSNAME || kind == GNUTLS_SAN_IPADDRESS)
			rc = gnutls_x509_crt_set_subject_alt_name(
				crt, (gnutls_x509_subject_alt_name_t)kind, name,
				(unsigned)size, GNUTLS_FSAN_APPEND);
	}
	gnutls_x509_crt_deinit(old);
	return rc;
}

/* Add those of a member; on its own machine it has three more. */
static int
add_hosts(gnutls_x509_crt_t crt, const char *const *hosts)
{
	static const char *const near[] = {"localhost", "127.0.0.1", "::1"};
	const char *const *host;
	int rc = 0;
	size_t i;

	for (i = 0; i < LEN(near) && rc >= 0; i++)
		rc = add_host(crt, near[i]);
	for (host = hosts; *host != NULL && rc >= 0; host++) {
		for (i = 0; i < LEN(near) && strcmp(*host, near[i]) != 0; i++)
			;
		if (i == LEN(near))
			rc = add_host(crt, *host);
	}
	return rc;
}

/* Say whose the certificate is, and what it is for. */
static int
dedicate(gnutls_x509_crt_t crt, const struct cert_wish *wish)
{
	bool is_member = wish->who.scope == SCOPE_MEMBER;
	struct bytes uri = {.data = NULL};
	int rc;

	who_write(&uri, &wish->who);
	rc = gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_URI, uri.data,
						  (unsigned)uri.len,
						  GNUTLS_FSAN_SET);
	bytes_close(&uri);
	if (rc >= 0 && wish->hosts != NULL)
		rc = add_hosts(crt, wish->hosts);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_basic_constraints(crt, 0, -1);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_key_usage(
			crt, GNUTLS_KEY_DIGITAL_SIGNATURE);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_key_purpose_oid(
			crt, GNUTLS_KP_TLS_WWW_CLIENT, 0);
	/* A client's certificate cannot pass for a member's. */
	if (rc >= 0 && is_member)
		rc = gnutls_x509_crt_set_key_purpose_oid(
			crt, GNUTLS_KP_TLS_WWW_SERVER, 0);
	return rc;
}

/* An authority with its key, in GnuTLS's form. */
struct signer {
	gnutls_x509_crt_t crt;
	gnutls_x509_privkey_t key;
};

static enum rk_code
signer_open(struct signer *s, const struct bytes *cert, const struct bytes *key,
	    struct rk_error *err)
{
	gnutls_datum_t data = datum_of(cert);
	int rc = gnutls_x509_crt_init(&s->crt);

	if (rc < 0)
		return failed(err, "read the authority", rc);
	rc = gnutls_x509_crt_import(s->crt, &data, GNUTLS_X509_FMT_PEM);
	if (rc >= 0 && key_read(key, &s->key, err) == RK_OK)
		return RK_OK;
	gnutls_x509_crt_deinit(s->crt);
	return rc < 0 ? failed(err, "read the authority", rc) : err->code;
}

static void
signer_close(struct signer *s)
{
	gnutls_x509_crt_deinit(s->crt);
	gnutls_x509_privkey_deinit(s->key);
}

/* Take the key of a request. Its signature proves that the sender has the
 * private half. */
static int
take_request(gnutls_x509_crt_t crt, struct slice request)
{
	gnutls_datum_t data = datum(request);
	gnutls_x509_crq_t crq;
	int rc = gnutls_x509_crq_init(&crq);

	if (rc < 0)
		return rc;
	rc = gnutls_x509_crq_import(crq, &data, GNUTLS_X509_FMT_PEM);
	if (rc >= 0)
		rc = gnutls_x509_crq_verify(crq, 0);
	if (rc >= 0)
		rc = gnutls_x509_crt_set_crq(crt, crq);
	gnutls_x509_crq_deinit(crq);
	return rc;
}

/* A renewed certificate has the lifetime of the old one. */
static time_t
expiry(const struct cert_wish *wish, gnutls_x509_crt_t authority)
{
	const time_t latest = gnutls_x509_crt_get_expiration_time(authority);
	int64_t seconds = CERT_DAYS * DAY_S;
	struct cert_facts old;

	if (wish->like.len > 0 && cert_read(wish->like, &old))
		seconds = old.until_s - old.from_s - EARLY_S;
	else if (wish->valid_ms > 0)
		seconds = (int64_t)((wish->valid_ms - 1) / 1000 + 1);
	return now_s() + seconds < latest ? now_s() + seconds : latest;
}

enum rk_code
authority_sign(const struct bytes *authority, const struct bytes *authority_key,
	       struct slice request, const struct cert_wish *wish,
	       struct bytes *cert, struct rk_error *err)
{
	const char *unit = wish->who.scope == SCOPE_MEMBER ? "raftkit member"
							   : "raftkit client";
	gnutls_x509_crt_t crt;
	struct signer s;
	enum rk_code code;
	int rc;

	if (signer_open(&s, authority, authority_key, err) != RK_OK)
		return err->code;
	rc = gnutls_x509_crt_init(&crt);
	if (rc < 0) {
		signer_close(&s);
		return failed(err, "make a certificate", rc);
	}
	rc = take_request(crt, request);
	if (rc < 0) {
		gnutls_x509_crt_deinit(crt);
		signer_close(&s);
		return error_set(err, RK_USAGE,
				 "not a request for a certificate: %s",
				 gnutls_strerror(rc));
	}
	rc = describe(crt, unit, wish->who.name, expiry(wish, s.crt));
	if (rc >= 0)
		rc = dedicate(crt, wish);
	if (rc >= 0 && wish->like.len > 0)
		rc = copy_hosts(crt, s.crt, wish);
	if (rc >= 0)
		rc = set_own_key_id(crt);
	if (rc >= 0)
		rc = copy_key_id(crt, s.crt);
	if (rc >= 0)
		rc = gnutls_x509_crt_sign2(crt, s.crt, s.key, GNUTLS_DIG_SHA256,
					   0);
	code = export_cert(crt, rc, cert, err);
	signer_close(&s);
	return code;
}

static void
write_serial(struct cert_facts *facts, const uint8_t *serial, size_t size)
{
	struct bytes hex = {.data = NULL};

	bytes_append_hex(&hex, serial, size);
	snprintf(facts->serial, sizeof facts->serial, "%.*s", (int)hex.len,
		 (char *)hex.data);
	bytes_close(&hex);
}

bool
cert_read(struct slice cert, struct cert_facts *facts)
{
	gnutls_datum_t data = datum(cert);
	uint8_t serial[20];
	size_t size = sizeof serial;
	gnutls_x509_crt_t crt;
	bool ok = false;

	*facts = (struct cert_facts){.until_s = 0};
	if (gnutls_x509_crt_init(&crt) < 0)
		return false;
	if (gnutls_x509_crt_import(crt, &data, GNUTLS_X509_FMT_PEM) >= 0 &&
	    gnutls_x509_crt_get_serial(crt, serial, &size) >= 0) {
		write_serial(facts, serial, size);
		facts->from_s = gnutls_x509_crt_get_activation_time(crt);
		facts->until_s = gnutls_x509_crt_get_expiration_time(crt);
		ok = trust_read_owner(crt, &facts->who);
	}
	gnutls_x509_crt_deinit(crt);
	return ok;
}

bool
cert_pin(struct slice cert, struct bytes *pin)
{
	gnutls_datum_t data = datum(cert);
	gnutls_x509_crt_t crt;
	uint8_t hash[32];
	size_t size = sizeof hash;
	bool ok;

	if (gnutls_x509_crt_init(&crt) < 0)
		return false;
	ok = gnutls_x509_crt_import(crt, &data, GNUTLS_X509_FMT_PEM) >= 0 &&
	     gnutls_x509_crt_get_key_id(crt, GNUTLS_KEYID_USE_SHA256, hash,
					&size) >= 0;
	gnutls_x509_crt_deinit(crt);
	if (!ok)
		return false;
	bytes_append_text(pin, "sha256//");
	bytes_append_base64(pin, hash, size);
	return true;
}

/* ---- revoking ---- */

static bool
read_serial(const char *hex, uint8_t serial[20], size_t *size)
{
	gnutls_datum_t data = {(uint8_t *)(uintptr_t)hex,
			       (unsigned)strlen(hex)};

	*size = 20;
	return gnutls_hex_decode(&data, serial, size) >= 0;
}

static int
fill_list(gnutls_x509_crl_t crl, const struct signer *s,
	  const struct cert_facts *revoked, size_t count)
{
	const time_t now = now_s();
	uint8_t number[8], serial[20], id[64];
	size_t size = sizeof id;
	size_t i, j;
	int rc = gnutls_x509_crl_set_version(crl, 2);

	for (i = 0; i < sizeof number; i++)
		number[i] = (uint8_t)((uint64_t)now >> (56 - 8 * i));
	if (rc >= 0)
		rc = gnutls_x509_crl_set_this_update(crl, now - EARLY_S);
	if (rc >= 0)
		rc = gnutls_x509_crl_set_next_update(
			crl, now + AUTHORITY_DAYS * DAY_S);
	if (rc >= 0)
		rc = gnutls_x509_crl_set_number(crl, number, sizeof number);
	if (rc >= 0)
		rc = gnutls_x509_crt_get_subject_key_id(s->crt, id, &size,
							NULL);
	if (rc >= 0)
		rc = gnutls_x509_crl_set_authority_key_id(crl, id, size);
	for (i = 0; i < count && rc >= 0; i++) {
		rc = read_serial(revoked[i].serial, serial, &j)
			     ? gnutls_x509_crl_set_crt_serial(crl, serial, j,
							      now)
			     : GNUTLS_E_PARSING_ERROR;
	}
	return rc;
}

enum rk_code
authority_revoke(const struct bytes *authority,
		 const struct bytes *authority_key,
		 const struct cert_facts *revoked, size_t count,
		 struct bytes *list, struct rk_error *err)
{
	gnutls_datum_t text = {.data = NULL};
	gnutls_x509_crl_t crl;
	struct signer s;
	int rc;

	if (signer_open(&s, authority, authority_key, err) != RK_OK)
		return err->code;
	rc = gnutls_x509_crl_init(&crl);
	if (rc >= 0) {
		rc = fill_list(crl, &s, revoked, count);
		if (rc >= 0)
			rc = gnutls_x509_crl_sign2(crl, s.crt, s.key,
						   GNUTLS_DIG_SHA256, 0);
		if (rc >= 0)
			rc = gnutls_x509_crl_export2(crl, GNUTLS_X509_FMT_PEM,
						     &text);
		gnutls_x509_crl_deinit(crl);
	}
	signer_close(&s);
	if (rc < 0)
		return failed(err, "list what is revoked", rc);
	take(list, &text);
	return RK_OK;
}

bool
revoked_read(struct slice list, struct cert_facts **revoked, size_t *count)
{
	gnutls_datum_t data = datum(list);
	gnutls_x509_crl_t crl;
	uint8_t serial[20];
	size_t size;
	int i, n = -1;

	if (gnutls_x509_crl_init(&crl) < 0)
		return false;
	if (gnutls_x509_crl_import(crl, &data, GNUTLS_X509_FMT_PEM) >= 0)
		n = gnutls_x509_crl_get_crt_count(crl);
	*count = n > 0 ? (size_t)n : 0;
	*revoked = mem_alloc(*count, sizeof **revoked);
	for (i = 0; i < n; i++) {
		size = sizeof serial;
		if (gnutls_x509_crl_get_crt_serial(crl, (unsigned)i, serial,
						   &size, NULL) < 0) {
			n = -1;
			break;
		}
		write_serial(&(*revoked)[i], serial, size);
	}
	gnutls_x509_crl_deinit(crl);
	return n >= 0;
}
