/* revocations.c - the entries of a revocation list, and whom they revoke. */

#include "net/tls/revocations.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "net/tls/trust_parts.h"

/* The revocation of a name has 18 bytes, and the serial number of a certificate
 * has 16. All lengths are those in hex. */
#define NAME_PREFIX  "726e"
#define NAME_DIGITS  28 /* The prefix and the hash. */
#define MARK_DIGITS  8
#define ENTRY_DIGITS (NAME_DIGITS + MARK_DIGITS)

/* The URI in a certificate that its marks follow. */
#define MARKS_URI "raftkit:after:"

static void
write_hex(char *text, const uint8_t *data, size_t size)
{
	size_t i;

	text[0] = '\0';
	for (i = 0; i < size; i++)
		snprintf(text + 2 * i, 3, "%02x", data[i]);
}

/* ---- entries ---- */

void
revocations_close(struct revocations *r)
{
	mem_free(r->serials);
	*r = (struct revocations){};
}

/* The position of the first entry that is not less than `text`. */
static size_t
position(const struct revocations *r, const char *text)
{
	size_t from = 0, to = r->count, middle;

	while (from < to) {
		middle = from + (to - from) / 2;
		if (strcmp(r->serials[middle], text) < 0)
			from = middle + 1;
		else
			to = middle;
	}
	return from;
}

static bool
has_serial(const struct revocations *r, const char *serial)
{
	const size_t at = position(r, serial);

	return at < r->count && strcmp(r->serials[at], serial) == 0;
}

void
revocations_add(struct revocations *r, const char *serial)
{
	const size_t at = position(r, serial);

	if (has_serial(r, serial))
		return;
	r->serials =
		mem_grow(r->serials, &r->cap, r->count + 1, sizeof *r->serials);
	memmove(r->serials + at + 1, r->serials + at,
		(r->count++ - at) * sizeof *r->serials);
	snprintf(r->serials[at], SERIAL_TEXT, "%s", serial);
}

bool
revocations_read(struct revocations *r, const struct bytes *list)
{
	const gnutls_datum_t pem = {list->data, (unsigned)list->len};
	gnutls_x509_crl_iter_t iterator = nullptr;
	uint8_t serial[SERIAL_TEXT / 2];
	gnutls_x509_crl_t crl = nullptr;
	char text[SERIAL_TEXT];
	int left = -1;
	size_t size;

	if (list->len > 0 && gnutls_x509_crl_init(&crl) >= 0 &&
	    gnutls_x509_crl_import(crl, &pem, GNUTLS_X509_FMT_PEM) >= 0)
		left = gnutls_x509_crl_get_crt_count(crl);
	for (; left > 0; left--) {
		size = sizeof serial;
		if (gnutls_x509_crl_iter_crt_serial(crl, &iterator, serial,
						    &size, nullptr) < 0)
			break;
		write_hex(text, serial, size);
		revocations_add(r, text);
	}
	gnutls_x509_crl_iter_deinit(iterator);
	gnutls_x509_crl_deinit(crl);
	return left == 0;
}

/* ---- names ---- */

/* The beginning that all revocations of `name` share. */
static void
write_name(char text[SERIAL_TEXT], const char *name)
{
	const size_t len = strlen(NAME_PREFIX);
	uint8_t hash[SECRET_HASH];

	secret_hash(name, hash);
	memcpy(text, NAME_PREFIX, len);
	write_hex(text + len, hash, (NAME_DIGITS - len) / 2);
}

/* Advance `*at` past the next revocation of a name that begins with `prefix`.
 * Returns its mark; null if there is none. */
static const char *
next_mark(const struct revocations *r, const char *prefix, size_t *at)
{
	const char *serial;

	while (*at < r->count) {
		serial = r->serials[(*at)++];
		if (strncmp(serial, prefix, strlen(prefix)) != 0)
			break;
		if (strlen(serial) == ENTRY_DIGITS)
			return serial + NAME_DIGITS;
	}
	return nullptr;
}

bool
revocations_add_name(struct revocations *r, const char *name)
{
	uint8_t mark[MARK_DIGITS / 2];
	char text[SERIAL_TEXT];

	if (gnutls_rnd(GNUTLS_RND_RANDOM, mark, sizeof mark) < 0)
		return false;
	write_name(text, name);
	write_hex(text + NAME_DIGITS, mark, sizeof mark);
	revocations_add(r, text);
	return true;
}

size_t
revocations_of(const struct revocations *r, const char *name,
	       struct bytes *marks)
{
	char prefix[SERIAL_TEXT];
	size_t count = 0, at;
	const char *mark;

	write_name(prefix, name);
	at = position(r, prefix);
	for (; (mark = next_mark(r, prefix, &at)) != nullptr; count++) {
		if (marks != nullptr)
			bytes_append_text(marks, mark);
	}
	return count;
}

/* ---- certificates ---- */

bool
revocations_serial_of(gnutls_x509_crt_t crt, char text[SERIAL_TEXT])
{
	uint8_t serial[SERIAL_TEXT / 2];
	size_t size = sizeof serial;

	if (gnutls_x509_crt_get_serial(crt, serial, &size) < 0)
		return false;
	write_hex(text, serial, size);
	return true;
}

int
revocations_write_marks(gnutls_x509_crt_t crt, const struct bytes *marks)
{
	struct bytes uri = {};
	int rc;

	if (marks->len == 0)
		return 0;
	bytes_append_text(&uri, MARKS_URI);
	bytes_append(&uri, marks->data, marks->len);
	rc = gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_URI, uri.data,
						  (unsigned)uri.len,
						  GNUTLS_FSAN_APPEND);
	bytes_close(&uri);
	return rc;
}

void
revocations_read_marks(gnutls_x509_crt_t crt, struct bytes *marks)
{
	const size_t len = strlen(MARKS_URI);
	struct bytes uri = {};
	size_t size = 0;
	unsigned i = 0;
	int kind;

	do {
		bytes_reserve(&uri, size + 1);
		size = uri.cap;
		kind = gnutls_x509_crt_get_subject_alt_name(crt, i, uri.data,
							    &size, nullptr);
		if (kind == GNUTLS_SAN_URI && size > len &&
		    memcmp(uri.data, MARKS_URI, len) == 0)
			bytes_append(marks, uri.data + len, size - len);
		if (kind >= 0) {
			size = 0;
			i++;
		}
	} while (kind >= 0 || size > uri.cap);
	bytes_close(&uri);
}

static bool
has_mark(const struct bytes *marks, const char *mark)
{
	size_t at;

	for (at = 0; at + MARK_DIGITS <= marks->len; at += MARK_DIGITS) {
		if (memcmp(marks->data + at, mark, MARK_DIGITS) == 0)
			return true;
	}
	return false;
}

bool
revocations_have_cert(gnutls_x509_crt_t crt, const struct revocations *r)
{
	struct bytes marks = {};
	char text[SERIAL_TEXT];
	const char *mark;
	struct who who;
	size_t at;

	if (r->count == 0)
		return false;
	if (revocations_serial_of(crt, text) && has_serial(r, text))
		return true;
	if (!trust_read_owner(crt, &who))
		return false;
	revocations_read_marks(crt, &marks);
	write_name(text, who.name);
	at = position(r, text);
	do
		mark = next_mark(r, text, &at);
	while (mark != nullptr && has_mark(&marks, mark));
	bytes_close(&marks);
	return mark != nullptr;
}

bool
revocations_refuse(const struct revocations *r, struct slice cert)
{
	gnutls_x509_crt_t crt = nullptr;
	const bool is_refused =
		authority_cert_import(cert, GNUTLS_X509_FMT_PEM, &crt) < 0 ||
		revocations_have_cert(crt, r);

	gnutls_x509_crt_deinit(crt);
	return is_refused;
}
