/* pasted.c - tokens and invitations, as people save, mail and paste them. */

#include "net/tls/pasted.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "net/tls/authority.h"
#include "net/tls/secret.h"
#include "net/tls/trust.h"

#define TEXT_BYTES (64U << 10)

#define DIGITS "0123456789"
#define HEX    DIGITS "abcdef"
#define ALNUM  DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define BASE64 ALNUM "+/="
#define SIGNS  "!#$%&()*+,-./:;<=>?@[]^_{|}~" /* Not quotes or a backslash. */

#define TOKEN_PREFIX "rk_"
#define PIN_PREFIX   "sha256//"
#define PIN_DIGITS   44

/* What find_words() leaves between words. */
#define GAPS " \n"

/* ---- words ---- */

/* The length of the blank or quote at `p`; 0 if there is none. */
static size_t
blank_length(const char *p)
{
	static const char *const marks[] = {
		"\u00a0", "\u00ad", "\u200b", "\ufeff", "\u2018",
		"\u2019", "\u201c", "\u201d", "\u201e",
	};
	size_t i;

	for (i = 0; i < LEN(marks); i++) {
		if (strncmp(p, marks[i], strlen(marks[i])) == 0)
			return strlen(marks[i]);
	}
	return strspn(p, " \t\v\f\"'`\\");
}

/* Reduce the text to a string of its words. Between two of them is a newline
 * if they were on different lines, and otherwise a blank. */
static void
find_words(struct slice text, struct bytes *words)
{
	struct bytes utf8 = {};
	char gap = '\n';
	const char *p;

	bytes_append(&utf8, text.data, text.len);
	if (!text_file_decode(&utf8))
		utf8.len = 0;
	bytes_append_char(&utf8, '\0');
	bytes_reserve(words, utf8.len);
	for (p = (const char *)utf8.data; *p != '\0';) {
		if (*p == '\r' || *p == '\n' || (*p == '>' && gap == '\n')) {
			gap = '\n';
			p++;
		} else if (*p == '#' && gap != '\0') {
			p += strcspn(p, "\r\n");
		} else if (blank_length(p) > 0) {
			gap = gap == '\n' ? '\n' : ' ';
			p += blank_length(p);
		} else {
			if (gap != '\0' && words->len > 0)
				bytes_append_char(words, gap);
			gap = '\0';
			bytes_append_char(words, *p++);
		}
	}
	bytes_append_char(words, '\0');
	authority_wipe(&utf8);
}

/* The next three read at `p`, across gaps. They return the end of what they
 * have read; or null if it is not there, or `p` is null. */

static const char *
skip_text(const char *p, const char *text)
{
	for (; p != nullptr && *text != '\0'; text++) {
		p += strspn(p, GAPS);
		p = *p == *text ? p + 1 : nullptr;
	}
	return p;
}

static const char *
take_digits(const char *p, const char *digits, size_t count, char *out)
{
	for (; p != nullptr && count > 0; count--) {
		p += strspn(p, GAPS);
		*out++ = *p;
		p = *p != '\0' && strchr(digits, *p) != nullptr ? p + 1
								: nullptr;
	}
	*out = '\0';
	return p;
}

static const char *
take_secret(const char *p, char secret[SECRET_BYTES])
{
	p = take_digits(p, HEX, SECRET_BYTES - 1, secret);
	return p != nullptr && strspn(p, ALNUM) == 0 ? p : nullptr;
}

/* ---- tokens ---- */

/* The first token with the form of rk_cert_token(), wherever it is. */
static bool
find_token(const char *words, char token[RK_TOKEN])
{
	const size_t len = strlen(TOKEN_PREFIX);
	const char *p;

	memcpy(token, TOKEN_PREFIX, len);
	for (p = words; (p = strstr(p, TOKEN_PREFIX)) != nullptr; p++) {
		if ((p == words || strchr(ALNUM, p[-1]) == nullptr) &&
		    take_secret(p + len, token + len) != nullptr)
			return true;
	}
	return false;
}

/* Members know only hashes, so an operator may have chosen another form. Such a
 * token must be alone in the first line. */
static bool
find_other_token(const char *words, char token[RK_TOKEN])
{
	const size_t len = strspn(words, ALNUM SIGNS);
	const char *digits = skip_text(words, TOKEN_PREFIX);

	if (len == strspn(words, SIGNS) || len >= RK_TOKEN ||
	    len != strcspn(words, "\n") ||
	    (digits != nullptr && digits + strspn(digits, HEX) >= words + len))
		return false;
	snprintf(token, RK_TOKEN, "%.*s", (int)len, words);
	return true;
}

enum rk_code
rk_token_read(const char *path, char token[RK_TOKEN], struct rk_error *err)
{
	struct bytes text = {}, words = {};
	enum rk_code rc = trust_file_read(path, TEXT_BYTES, &text, err);

	if (rc && find_token(path, token))
		rc = error_set(err, RK_USAGE,
			       "a token was given in place of its file");
	else if (rc == RK_ABSENT)
		rc = err->code = RK_USAGE;
	find_words((struct slice){text.data, text.len}, &words);
	if (!rc && !find_token((char *)words.data, token) &&
	    !find_other_token((char *)words.data, token)) {
		error_set(err, RK_USAGE, "%s: no token in it", path);
		rc = error_hint(err, "`raft-cert token' prints one: "
				     "rk_ and 64 hexadecimal digits");
	}
	if (rc)
		secret_wipe(token, RK_TOKEN);
	authority_wipe(&text);
	authority_wipe(&words);
	return rc;
}

/* ---- invitations ---- */

static void
append_without_gaps(struct bytes *out, const char *from, const char *to)
{
	for (; from < to; from++) {
		if (strchr(GAPS, *from) == nullptr)
			bytes_append_char(out, *from);
	}
}

/* Append the URL and the id, which precede `end`. A line may be wrapped inside
 * either, so a newline separates them only if no blank does. */
static bool
append_inviter(struct bytes *out, const char *words, const char *end)
{
	const char *url = words, *gap, *p;
	size_t id_at;
	rk_id id;

	for (p = words; p < end; p++) {
		if (*p == 'h' && (skip_text(p, "http://") != nullptr ||
				  skip_text(p, "https://") != nullptr))
			url = p;
	}
	gap = memrchr(url, ' ', (size_t)(end - url));
	if (gap == nullptr)
		gap = memrchr(url, '\n', (size_t)(end - url));
	if (gap == nullptr || gap - url >= LIMIT_URL_BYTES)
		return false;
	append_without_gaps(out, url, gap);
	bytes_append_char(out, ' ');
	id_at = out->len;
	append_without_gaps(out, gap, end);
	return bytes_parse_u64((char *)out->data + id_at, out->len - id_at,
			       LIMIT_NUMBER, &id);
}

enum rk_code
pasted_invitation(struct slice text, char invitation[RK_INVITATION],
		  struct rk_error *err)
{
	struct bytes words = {}, inviter = {};
	char pin[PIN_DIGITS + 1], secret[SECRET_BYTES];
	const char *p, *rest;
	bool is_found = false;
	char *comma;

	find_words(text, &words);
	/* raft-setup prints commas in place of the blanks. */
	for (comma = (char *)words.data;
	     (comma = strchr(comma, ',')) != nullptr;)
		*comma = ' ';
	for (p = (char *)words.data; *p != '\0' && !is_found; p++) {
		rest = take_digits(skip_text(p, PIN_PREFIX), BASE64, PIN_DIGITS,
				   pin);
		inviter.len = 0;
		is_found = take_secret(rest, secret) != nullptr &&
			   append_inviter(&inviter, (char *)words.data, p);
	}
	if (is_found)
		snprintf(invitation, RK_INVITATION, "%.*s " PIN_PREFIX "%s %s",
			 (int)inviter.len, (char *)inviter.data, pin, secret);
	secret_wipe(secret, sizeof secret);
	authority_wipe(&words);
	bytes_close(&inviter);
	if (is_found)
		return RK_OK;
	error_set(err, RK_USAGE,
		  "this is not an invitation, or only a part of one");
	return error_hint(
		err, "`raft-setup invite' or `raft-member invite' prints one");
}

enum rk_code
rk_invitation_read(int fd, char invitation[RK_INVITATION], struct rk_error *err)
{
	struct bytes text = {};
	enum rk_code rc = RK_USAGE;
	struct rk_error why;
	ssize_t n;

	bytes_reserve(&text, TEXT_BYTES);
	do {
		n = read(fd, text.data + text.len, TEXT_BYTES - text.len);
		if (n < 0 && errno != EINTR) {
			error_set(&why, RK_USAGE, "%s", strerror(errno));
			break;
		}
		text.len += n > 0 ? (size_t)n : 0;
		rc = pasted_invitation((struct slice){text.data, text.len},
				       invitation, &why);
	} while (rc && n != 0);
	if (rc)
		*err = why;
	authority_wipe(&text);
	return rc;
}
