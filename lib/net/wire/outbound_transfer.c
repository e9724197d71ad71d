/* outbound_transfer.c - an easy handle of libcurl, for a call or for a link to
 * a peer: its options, its certificates, and why it has failed. */

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "net/wire/outbound_parts.h"

/* Trust only the cluster's authority, not those of the system. Since version
 * 8.17 libcurl uses those if the path is null. This path can have no files
 * below it, and both OpenSSL and GnuTLS accept it as an empty directory. */
#define NO_AUTHORITIES "/dev/null"

/* CURLOPT_CA_CACHE_TIMEOUT, which came with that cache in version 7.87. The
 * library may be newer than the headers were. */
#define CA_CACHE_TIMEOUT ((CURLoption)321)

void
transfer_move(struct transfer *t, struct transfer **list)
{
	if (t->as_next != nullptr) {
		*t->as_next = t->next;
		if (t->next != nullptr)
			t->next->as_next = t->as_next;
	}
	t->as_next = list;
	if (list == nullptr)
		return;
	t->next = *list;
	if (t->next != nullptr)
		t->next->as_next = &t->next;
	*list = t;
}

void
transfer_require(struct transfer *t, CURLcode result, const char *option)
{
	if (result != CURLE_OK && t->refused == nullptr)
		t->refused = option;
}

/* Like transfer_require(), for an option that turns a feature off: libcurl may
 * lack the feature. */
static void
turn_off(struct transfer *t, CURLcode result, const char *option)
{
	if (result != CURLE_NOT_BUILT_IN && result != CURLE_UNKNOWN_OPTION)
		transfer_require(t, result, option);
}

void
transfer_init(struct transfer *t, void *owner, const struct destination *to,
	      void (*end)(struct transfer *t, CURLcode result))
{
	CURL *e = curl_easy_init();

	assert(e != nullptr); /* Out of memory aborts. */
	if (to->lane->multi == nullptr)
		outbound_lane_use_curl(to->lane);
	*t = (struct transfer){.owner = owner, .to = to, .easy = e, .end = end};
	TRANSFER_SET(t, CURLOPT_PRIVATE, t);
	TRANSFER_SET(t, CURLOPT_ERRORBUFFER, t->why);
	TRANSFER_SET(t, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	TRANSFER_SET(t, CURLOPT_PROXY, "");
	TRANSFER_SET(t, CURLOPT_NOPROXY, "*");
	TRANSFER_SET(t, CURLOPT_FOLLOWLOCATION, 0L);
	/* Do not normalize a path with "..": its sender may have no access to
	 * the resulting path. */
	TRANSFER_SET(t, CURLOPT_PATH_AS_IS, 1L);
	TRANSFER_SET(t, CURLOPT_NETRC, (long)CURL_NETRC_IGNORED);
	TRANSFER_SET(t, CURLOPT_NOSIGNAL, 1L);
	TRANSFER_SET(t, CURLOPT_TCP_NODELAY, 1L);
	TRANSFER_SET(t, CURLOPT_TCP_KEEPALIVE, 1L);
	TRANSFER_SET(t, CURLOPT_CONNECTTIMEOUT_MS, OUTBOUND_CONNECT_MS);
}

static void
set_tls(struct transfer *t, const struct outbound_tls *tls)
{
	const struct tls_files *f = &tls->files;
	CURL *e = t->easy;

	/* Otherwise libcurl would not read a changed file again. */
	turn_off(t, curl_easy_setopt(e, CA_CACHE_TIMEOUT, 0L),
		 "CURLOPT_CA_CACHE_TIMEOUT");
	TRANSFER_SET(t, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	TRANSFER_SET(t, CURLOPT_CAINFO, f->authority);
	turn_off(t, curl_easy_setopt(e, CURLOPT_CAPATH, NO_AUTHORITIES),
		 "CURLOPT_CAPATH");
	TRANSFER_SET(t, CURLOPT_SSLCERT, f->cert);
	TRANSFER_SET(t, CURLOPT_SSLKEY, f->key);
	/* For transfer_check_revoked(). A resumed session has no certificate.
	 */
	t->has_revocations = tls->trust != nullptr &&
			     trust_lists(tls->trust)->of[LIST_REVOKED].len > 0;
	if (t->has_revocations) {
		TRANSFER_SET(t, CURLOPT_CERTINFO, 1L);
		TRANSFER_SET(t, CURLOPT_SSL_SESSIONID_CACHE, 0L);
	}
}

/* Append the server's certificates in PEM, as far as libcurl has them. */
static void
get_chain(const struct transfer *t, struct bytes *pem)
{
	static const char label[] = "Cert:";
	struct curl_certinfo *chain = nullptr;
	const struct curl_slist *field;
	int i;

	curl_easy_getinfo(t->easy, CURLINFO_CERTINFO, &chain);
	for (i = 0; chain != nullptr && i < chain->num_of_certs; i++) {
		for (field = chain->certinfo[i]; field != nullptr;
		     field = field->next) {
			if (strncmp(field->data, label, strlen(label)) == 0)
				bytes_append_text(pem,
						  field->data + strlen(label));
		}
	}
}

bool
transfer_is_fresh(const struct transfer *t)
{
	long new_count = 0;

	curl_easy_getinfo(t->easy, CURLINFO_NUM_CONNECTS, &new_count);
	return new_count > 0;
}

bool
transfer_check_revoked(struct transfer *t)
{
	struct bytes chain = {};

	if (t->is_clear || !t->has_revocations)
		return true;
	/* A connection is reused only with the same paths, and a new list comes
	 * with new ones; see trust_hold(). */
	if (!transfer_is_fresh(t))
		return true;
	get_chain(t, &chain);
	t->is_revoked = trust_revokes(t->to->lane->out->tls.trust,
				      (struct slice){chain.data, chain.len});
	bytes_close(&chain);
	return !t->is_revoked;
}

void
transfer_set_url(struct transfer *t)
{
	const struct outbound_tls *tls = &t->to->lane->out->tls;
	struct bytes url = {};

	t->is_clear = !tls->is_on ||
		      (tls->is_clear_allowed && !host_requires_tls(t->to));
	/* Whatever scheme the URL has, libcurl gets no other protocol. */
	bytes_append_text(&url, t->is_clear ? "http://" : "https://");
	bytes_append_text(&url, outbound_host(&t->to->url));
	bytes_append_char(&url, '\0');
	TRANSFER_SET(t, CURLOPT_URL, (char *)url.data);
	bytes_close(&url);
	if (tls->is_on)
		set_tls(t, tls);
}

static void
reset_state(struct transfer *t)
{
	t->has_socket = t->is_connected = false;
	t->is_unwatched = t->is_revoked = false;
	t->why[0] = '\0';
	t->started_ms = clock_now_ms();
	t->check_ms = 0;
	t->fd = -1;
}

void
transfer_hold(struct transfer *t)
{
	reset_state(t);
	transfer_move(t, &t->to->lane->out->transfers);
}

void
transfer_start(struct transfer *t)
{
	transfer_hold(t);
	t->is_added = t->refused == nullptr;
	if (t->is_added)
		MUST(curl_multi_add_handle(t->to->lane->multi, t->easy));
	else
		t->to->lane->out->has_faulty = true;
}

void
transfer_queue(struct transfer *t)
{
	struct transfer **end = &t->to->lane->queued;

	while (*end != nullptr)
		end = &(*end)->next;
	reset_state(t);
	transfer_move(t, end);
}

void
transfer_check_at(struct transfer *t, uint64_t at_ms)
{
	struct outbound *out = t->to->lane->out;

	if (t->check_ms == 0 || at_ms < t->check_ms)
		t->check_ms = at_ms;
	if (out->check_ms == 0 || at_ms < out->check_ms)
		out->check_ms = at_ms;
}

void
transfer_stop(struct transfer *t)
{
	transfer_move(t, nullptr);
	if (t->is_added)
		curl_multi_remove_handle(t->to->lane->multi, t->easy);
	t->is_added = false;
	curl_slist_free_all(t->addresses);
	t->addresses = nullptr;
}

void
transfer_close(struct transfer *t)
{
	transfer_stop(t);
	curl_easy_cleanup(t->easy);
}

/* libcurl passes on the numbers of OpenSSL or of GnuTLS, whichever it uses. */
static const char *
certificate_fault(struct transfer *t)
{
	long code = 0;

	curl_easy_getinfo(t->easy, CURLINFO_SSL_VERIFYRESULT, &code);
	if (code == 10 || code == 1024 + 2)
		return "its certificate has expired";
	if (t->is_revoked)
		return "its certificate was revoked";
	if (code == 9 || code == 512 + 2)
		return "its certificate is not valid yet";
	/* libcurl checks the name itself, and then leaves the initial value: 0
	 * with GnuTLS, 1 with OpenSSL. */
	if (code == 0 || code == 1) {
		t->cause = CAUSE_OTHER_NAMES;
		return "its certificate has other names";
	}
	t->cause = CAUSE_FOREIGN;
	return OUTBOUND_FOREIGN;
}

static enum cause
cause_of(CURLcode result, int number)
{
	if (result == CURLE_COULDNT_CONNECT)
		return cause_of_errno(number);
	if (result == CURLE_OPERATION_TIMEDOUT)
		return CAUSE_CONNECT_LATE;
	return result == CURLE_SSL_CONNECT_ERROR ? CAUSE_NO_TLS : CAUSE_OTHER;
}

/* libcurl's own messages are about its internals, so they come last. */
bool
transfer_explain(struct transfer *t, CURLcode result)
{
	const char *text = nullptr;
	long number = 0;

	curl_easy_getinfo(t->easy, CURLINFO_OS_ERRNO, &number);
	if (t->is_revoked)
		result = CURLE_PEER_FAILED_VERIFICATION;
	t->cause = t->refused != nullptr || t->is_unwatched
			   ? CAUSE_OTHER
			   : cause_of(result, (int)number);
	if (t->refused != nullptr)
		snprintf(t->why, sizeof t->why, "libcurl refuses %s",
			 t->refused);
	else if (t->is_unwatched)
		text = OUTBOUND_UNWATCHED;
	else if (result == CURLE_PEER_FAILED_VERIFICATION)
		text = certificate_fault(t);
	else if (result == CURLE_COULDNT_CONNECT)
		text = number != 0 ? strerror((int)number) : "cannot connect";
	else if (result == CURLE_OPERATION_TIMEDOUT)
		text = OUTBOUND_CONNECT_LATE;
	else if (result == CURLE_SSL_CONNECT_ERROR)
		text = OUTBOUND_NO_TLS;
	else if (t->why[0] == '\0')
		text = curl_easy_strerror(result);
	if (text != nullptr)
		snprintf(t->why, sizeof t->why, "%s", text);
	if (result == CURLE_COULDNT_CONNECT)
		t->why[0] = (char)tolower((unsigned char)t->why[0]);
	return result == CURLE_PEER_FAILED_VERIFICATION;
}
