/* outbound_call.c - one request and its reply, as a libcurl easy handle; and
 * TLS for all handles. */

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "wire/codec_members.h"
#include "wire/outbound_parts.h"
#include "wire/problem.h"

/* ---- encrypted connections ---- */

/* Only the cluster's own authority counts, not those that the system trusts.
 * Since version 8.17 libcurl takes these if the path is NULL. Nothing can be
 * below this one, which both OpenSSL and GnuTLS accept as an empty directory.
 */
#define NO_AUTHORITIES "/dev/null"

struct tls_host {
	struct tls_host *next;
	char *host; /* `host:port` */
};

const char *
outbound_host(const char *url)
{
	const char *host = strstr(url, "://");

	return host != NULL ? host + 3 : url;
}

/* The pointer to the host's place in the list. */
static struct tls_host **
find(struct tls_host **at, const char *url)
{
	const char *host = outbound_host(url);
	size_t len = strcspn(host, "/");

	while (*at != NULL && (strlen((*at)->host) != len ||
			       memcmp((*at)->host, host, len) != 0))
		at = &(*at)->next;
	return at;
}

bool
outbound_tls_set_url(const struct outbound_tls *tls, CURL *easy,
		     const char *url)
{
	struct tls_host *first = tls->first;
	bool is_encrypted = tls->is_on && (!tls->is_clear_allowed ||
					   *find(&first, url) != NULL);
	struct bytes whole = {.data = NULL};

	bytes_append_text(&whole, is_encrypted ? "https://" : "http://");
	bytes_append_text(&whole, outbound_host(url));
	bytes_append_char(&whole, '\0');
	MUST(curl_easy_setopt(easy, CURLOPT_URL, (char *)whole.data));
	bytes_close(&whole);
	return is_encrypted;
}

bool
outbound_tls_is_wanted(struct outbound_tls *tls, const char *url,
		       bool was_clear, int status, struct slice body)
{
	const char *host = outbound_host(url);
	struct tls_host **at = find(&tls->first, url);
	struct tls_host *h;

	if (!tls->is_on || !tls->is_clear_allowed || !was_clear ||
	    status != problem_status(PROBLEM_TLS_REQUIRED) ||
	    !problem_is(body, PROBLEM_TLS_REQUIRED))
		return false;
	if (*at != NULL)
		return true; /* Another request was first. */
	h = mem_alloc(1, sizeof *h);
	h->host = mem_dup(host, strlen(host) + 1);
	h->host[strcspn(host, "/")] = '\0';
	*at = h;
	return true;
}

static void
forget(struct tls_host **at)
{
	struct tls_host *h = *at;

	*at = h->next;
	mem_free(h->host);
	mem_free(h);
}

void
outbound_tls_failed(struct outbound_tls *tls, const char *url)
{
	struct tls_host **at = find(&tls->first, url);

	if (*at != NULL)
		forget(at);
}

/* Set what `e` needs for TLS. */
static void
outbound_tls_set(const struct outbound_tls *tls, CURL *e)
{
	const struct tls_files *f = &tls->files;

	if (!tls->is_on) {
		MUST(curl_easy_setopt(e, CURLOPT_PROTOCOLS_STR, "http"));
		return;
	}
	/* A unix socket needs no encryption. */
	MUST(curl_easy_setopt(e, CURLOPT_PROTOCOLS_STR, "http,https"));
	/* Else a path would stand for what was once read from it. */
	MUST(curl_easy_setopt(e, CURLOPT_CA_CACHE_TIMEOUT, 0L));
	MUST(curl_easy_setopt(e, CURLOPT_SSLVERSION,
			      (long)CURL_SSLVERSION_TLSv1_2));
	if (tls->pin != NULL) {
		MUST(curl_easy_setopt(e, CURLOPT_SSL_VERIFYPEER, 0L));
		MUST(curl_easy_setopt(e, CURLOPT_SSL_VERIFYHOST, 0L));
		MUST(curl_easy_setopt(e, CURLOPT_PINNEDPUBLICKEY, tls->pin));
	}
	MUST(curl_easy_setopt(e, CURLOPT_CAINFO, f->authority));
	MUST(curl_easy_setopt(e, CURLOPT_CAPATH, NO_AUTHORITIES));
	if (f->cert != NULL) {
		MUST(curl_easy_setopt(e, CURLOPT_SSLCERT, f->cert));
		MUST(curl_easy_setopt(e, CURLOPT_SSLKEY, f->key));
	}
	MUST(curl_easy_setopt(e, CURLOPT_CRLFILE, tls_files_revoked(f)));
}

void
outbound_tls_close(struct outbound_tls *tls)
{
	while (tls->first != NULL)
		forget(&tls->first);
	tls_files_free(&tls->files);
	tls_files_free(&tls->files_before);
	mem_free(tls->token);
	mem_free(tls->pin);
	*tls = (struct outbound_tls){.is_on = false};
}

/* Both flavours of libcurl, by OpenSSL and by GnuTLS, have their own numbers.
 */
bool
outbound_tls_distrusts(CURL *easy, CURLcode result, char *why, size_t size)
{
	static const char expired[] = "its certificate has expired";
	static const char strange[] = "its certificate is of another authority";
	static const char revoked[] = "its certificate was revoked";
	static const char early[] = "its certificate is not valid yet";
	static const char misnamed[] = "its certificate has other names";
	const char *text = strange;
	long verdict = 0;

	if (result == CURLE_SSL_PINNEDPUBKEYNOTMATCH) {
		snprintf(why, size, "its key is another one");
		return true;
	}
	if (result != CURLE_PEER_FAILED_VERIFICATION)
		return false;
	curl_easy_getinfo(easy, CURLINFO_SSL_VERIFYRESULT, &verdict);
	if (verdict == 10 || verdict == 1024 + 2)
		text = expired;
	else if (verdict == 23 || verdict == 32 + 2)
		text = revoked;
	else if (verdict == 9 || verdict == 512 + 2)
		text = early;
	else if (verdict == 0 || strstr(why, "name") != NULL)
		text = misnamed;
	snprintf(why, size, "%s", text);
	return true;
}

/* ---- a call ---- */

/* A smaller body is sent together with the request's head. libcurl does that
 * for bodies below 64 KiB that are in one piece of memory. */
#define SMALL_BODY_BYTES (60U << 10)

/* With libcurl's default of 64 KiB, a body of 1 MiB takes twice the time. */
#define UPLOAD_BUFFER_BYTES (1L << 20)

#define DOWNLOAD_BUFFER_BYTES (64L << 10)

/* A host that drops all packets must not use up a long deadline. If the host
 * has several addresses, the first one gets half of this time, which is less
 * than a client waits for an answer. */
#define CONNECT_TIMEOUT_MS 3000L

struct slice
outbound_call_body(const struct outbound_call *c, size_t at)
{
	struct slice rest = {.data = c->head.data, .len = c->head.len};

	if (at >= c->head.len && c->payload != NULL) {
		rest = payload_slice(c->payload);
		at -= c->head.len;
	}
	assert(at <= rest.len);
	return (struct slice){.data = rest.len > 0 ? rest.data + at : NULL,
			      .len = rest.len - at};
}

static size_t
on_read(char *to, size_t size, size_t count, void *user)
{
	struct outbound_call *c = user;
	size_t room = size * count;
	size_t done = 0;

	while (done < room) {
		struct slice piece = outbound_call_body(c, c->sent);
		size_t len = piece.len < room - done ? piece.len : room - done;

		if (len == 0)
			break;
		memcpy(to + done, piece.data, len);
		c->sent += len;
		done += len;
	}
	return done;
}

/* libcurl calls this to start again when it repeats a request. */
static int
on_seek(void *user, curl_off_t offset, int origin)
{
	struct outbound_call *c = user;

	if (origin != SEEK_SET || offset < 0)
		return CURL_SEEKFUNC_CANTSEEK;
	c->sent = (size_t)offset;
	return CURL_SEEKFUNC_OK;
}

/* Whether the call failed because its request must not be sent twice. */
static bool
is_lost(const struct outbound_call *c)
{
	return c->once && c->was_repeated;
}

/* libcurl calls this when it has a connection, just before sending. */
static int
on_send(void *user, char *to, char *from, int to_port, int from_port)
{
	struct outbound_call *c = user;

	(void)to;
	(void)from;
	(void)to_port;
	(void)from_port;
	c->was_repeated = c->was_sent;
	c->was_sent = true;
	return is_lost(c) ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

static long
status_of(const struct outbound_call *c)
{
	long status = 0;

	curl_easy_getinfo(c->easy, CURLINFO_RESPONSE_CODE, &status);
	return status;
}

static size_t
on_write(char *from, size_t size, size_t count, void *user)
{
	struct outbound_call *c = user;
	struct slice piece = {.data = (uint8_t *)from, .len = size * count};

	if (c->data != NULL && status_of(c) / 100 == 2) {
		c->stopped = !c->data(c->user, c, piece);
		return c->stopped ? 0 : piece.len;
	}
	if (piece.len > c->max_reply_bytes - c->reply.len) {
		c->too_long = true;
		return 0;
	}
	bytes_append(&c->reply, piece.data, piece.len);
	return piece.len;
}

void
outbound_set_network(CURL *e, const struct outbound_tls *tls)
{
	outbound_tls_set(tls, e);
	MUST(curl_easy_setopt(e, CURLOPT_HTTP_VERSION,
			      (long)CURL_HTTP_VERSION_1_1));
	MUST(curl_easy_setopt(e, CURLOPT_PROXY, ""));
	MUST(curl_easy_setopt(e, CURLOPT_NOPROXY, "*"));
	MUST(curl_easy_setopt(e, CURLOPT_FOLLOWLOCATION, 0L));
	/* A path with .. must not become another one on the way: its
	 * sender may have no right to that. */
	MUST(curl_easy_setopt(e, CURLOPT_PATH_AS_IS, 1L));
	MUST(curl_easy_setopt(e, CURLOPT_NETRC, (long)CURL_NETRC_IGNORED));
	MUST(curl_easy_setopt(e, CURLOPT_NOSIGNAL, 1L));
	/* When a call ends, do not wait for a silent name server. */
	MUST(curl_easy_setopt(e, CURLOPT_QUICK_EXIT, 1L));
	/* Use an address until it fails; see outbound_name.c. */
	MUST(curl_easy_setopt(e, CURLOPT_DNS_CACHE_TIMEOUT,
			      OUTBOUND_FOR_EVER_S));
	MUST(curl_easy_setopt(e, CURLOPT_TCP_NODELAY, 1L));
	MUST(curl_easy_setopt(e, CURLOPT_TCP_KEEPALIVE, 1L));
	MUST(curl_easy_setopt(e, CURLOPT_CONNECTTIMEOUT_MS,
			      CONNECT_TIMEOUT_MS));
}

bool
outbound_has_looked_up(CURL *easy)
{
	curl_off_t found_us = 0; /* Time from the start of the transfer. */

	curl_easy_getinfo(easy, CURLINFO_NAMELOOKUP_TIME_T, &found_us);
	return found_us != 0;
}

void
outbound_go_on(CURL *easy)
{
	curl_easy_pause(easy, CURLPAUSE_RECV);
	curl_easy_pause(easy, CURLPAUSE_CONT);
}

/* If a kept connection closes before a byte of the reply came, libcurl sends
 * the request again on a new one, even a POST. For messages between members
 * that is no problem, but an append could then be done twice. And if the second
 * attempt is refused, the first one may still have succeeded. So on_send() can
 * prevent the repetition. */
struct outbound_call *
outbound_call_new(struct outbound_lane *lane, const struct outbound_tls *tls)
{
	struct outbound_call *c = mem_alloc(1, sizeof *c);
	CURL *e = curl_easy_init();

	assert(e != NULL); /* Out of memory aborts. */
	c->lane = lane;
	c->tls = tls;
	c->easy = e;
	outbound_set_network(e, tls);
	MUST(curl_easy_setopt(e, CURLOPT_BUFFERSIZE, DOWNLOAD_BUFFER_BYTES));
	MUST(curl_easy_setopt(e, CURLOPT_ERRORBUFFER, c->why));
	MUST(curl_easy_setopt(e, CURLOPT_PRIVATE, c));
	MUST(curl_easy_setopt(e, CURLOPT_READFUNCTION, on_read));
	MUST(curl_easy_setopt(e, CURLOPT_READDATA, c));
	MUST(curl_easy_setopt(e, CURLOPT_SEEKFUNCTION, on_seek));
	MUST(curl_easy_setopt(e, CURLOPT_SEEKDATA, c));
	MUST(curl_easy_setopt(e, CURLOPT_PREREQFUNCTION, on_send));
	MUST(curl_easy_setopt(e, CURLOPT_PREREQDATA, c));
	MUST(curl_easy_setopt(e, CURLOPT_WRITEFUNCTION, on_write));
	MUST(curl_easy_setopt(e, CURLOPT_WRITEDATA, c));
	return c;
}

void
outbound_call_free(struct outbound_call *c)
{
	if (c == NULL)
		return;
	outbound_call_reset(c);
	curl_easy_cleanup(c->easy); /* NULL is fine. */
	bytes_close(&c->url);
	bytes_close(&c->head);
	bytes_close(&c->reply);
	mem_free(c);
}

static void
add_header(struct outbound_call *c, const char *header)
{
	struct curl_slist *list = curl_slist_append(c->headers, header);

	assert(list != NULL); /* Out of memory aborts. */
	c->headers = list;
}

static void
prepare_headers(struct outbound_call *c, const char *const *headers)
{
	bool has_type = false;

	/* With Expect, a request with a body would need another round trip. */
	add_header(c, "Expect:");
	if (c->tls->token != NULL)
		add_header(c, c->tls->token);
	for (; headers != NULL && *headers != NULL; headers++) {
		has_type |= strncasecmp(*headers, "Content-Type:", 13) == 0;
		add_header(c, *headers);
	}
	if (!has_type)
		/* Otherwise libcurl sends the type of a form. */
		add_header(c, "Content-Type:");
}

static void
prepare_body(struct outbound_call *c, const struct outbound_request *request)
{
	struct slice rest = {.len = 0};
	CURL *e = c->easy;
	size_t len;

	bytes_append(&c->head, request->head.data, request->head.len);
	if (request->payload != NULL)
		rest = payload_slice(request->payload);
	len = c->head.len + rest.len;
	if (len <= SMALL_BODY_BYTES) {
		bytes_append(&c->head, rest.data, rest.len);
		MUST(curl_easy_setopt(e, CURLOPT_POSTFIELDSIZE_LARGE,
				      (curl_off_t)len));
		MUST(curl_easy_setopt(e, CURLOPT_POSTFIELDS,
				      len > 0 ? (char *)c->head.data : ""));
		return;
	}
	if (request->payload != NULL)
		c->payload = payload_ref(request->payload);
	MUST(curl_easy_setopt(e, CURLOPT_POSTFIELDS, NULL));
	MUST(curl_easy_setopt(e, CURLOPT_POST, 1L));
	MUST(curl_easy_setopt(e, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)len));
	MUST(curl_easy_setopt(e, CURLOPT_UPLOAD_BUFFERSIZE,
			      UPLOAD_BUFFER_BYTES));
}

static void
prepare_method(struct outbound_call *c, const struct outbound_request *request)
{
	const char *custom = NULL;
	CURL *e = c->easy;

	if (strcmp(request->method, "HEAD") == 0) {
		MUST(curl_easy_setopt(e, CURLOPT_NOBODY, 1L));
	} else if (strcmp(request->method, "GET") == 0) {
		MUST(curl_easy_setopt(e, CURLOPT_HTTPGET, 1L));
	} else {
		MUST(curl_easy_setopt(e, CURLOPT_POST, 1L));
		prepare_body(c, request);
		if (strcmp(request->method, "POST") != 0)
			custom = request->method;
	}
	MUST(curl_easy_setopt(e, CURLOPT_CUSTOMREQUEST, custom));
}

void
outbound_call_set_url(struct outbound_call *c)
{
	c->is_clear = !outbound_tls_set_url(c->tls, c->easy,
					    (const char *)c->url.data);
}

void
outbound_call_prepare(struct outbound_call *c,
		      const struct outbound_request *request)
{
	size_t prefix = strlen(URL_OF_PATH);
	bool is_path = strncmp(request->url, URL_OF_PATH, prefix) == 0;
	CURL *e = c->easy;

	bytes_append_text(&c->url, is_path ? "http://127.0.0.1" : request->url);
	bytes_append_text(&c->url, request->path);
	bytes_append_char(&c->url, '\0');
	prepare_headers(c, request->headers);
	c->user = request->user;
	c->done = request->done;
	c->data = request->data;
	c->max_reply_bytes = request->max_reply_bytes;
	c->once = request->once;
	outbound_call_set_url(c);
	if (c->tls->is_on)
		outbound_tls_set(c->tls, e);
	prepare_method(c, request);
	if (is_path)
		MUST(curl_easy_setopt(e, CURLOPT_URL, (char *)c->url.data));
	MUST(curl_easy_setopt(e, CURLOPT_UNIX_SOCKET_PATH,
			      is_path ? request->url + prefix : NULL));
	MUST(curl_easy_setopt(e, CURLOPT_HTTPHEADER, c->headers));
	MUST(curl_easy_setopt(e, CURLOPT_TIMEOUT_MS,
			      (long)request->deadline_ms));
}

void
outbound_call_reset(struct outbound_call *c)
{
	curl_slist_free_all(c->headers);
	c->headers = NULL;
	curl_slist_free_all(c->to);
	c->to = NULL;
	curl_slist_free_all(c->unknown);
	c->unknown = NULL;
	payload_unref(c->payload);
	c->payload = NULL;
	c->url.len = 0;
	c->head.len = 0;
	c->sent = 0;
	c->reply.len = 0;
	c->was_sent = false;
	c->was_repeated = false;
	c->stopped = false;
	c->too_long = false;
	c->is_astray = false;
	c->is_unwatched = false;
	c->why[0] = '\0';
}

static void
say_system_error(CURL *easy, char *why, size_t size)
{
	long number = 0;

	curl_easy_getinfo(easy, CURLINFO_OS_ERRNO, &number);
	if (number == 0) {
		snprintf(why, size, "cannot connect");
		return;
	}
	snprintf(why, size, "%s", strerror((int)number));
	why[0] = (char)tolower((unsigned char)why[0]);
}

void
outbound_say_unreachable(CURL *easy, CURLcode result, char *why, size_t size)
{
	if (result == CURLE_COULDNT_CONNECT)
		say_system_error(easy, why, size);
	else if (result == CURLE_COULDNT_RESOLVE_HOST)
		snprintf(why, size, "cannot resolve the host's name");
	else if (result == CURLE_OPERATION_TIMEDOUT)
		snprintf(why, size, "timed out while connecting");
	else if (result == CURLE_SSL_CONNECT_ERROR)
		snprintf(why, size, "no TLS connection");
	else if (why[0] == '\0')
		snprintf(why, size, "%s", curl_easy_strerror(result));
}

/* Write the reason in words. libcurl's own messages are about its internals. */
static void
say_why(struct outbound_call *c, CURLcode result)
{
	const char *text = NULL;

	if (c->is_unwatched)
		text = OUTBOUND_UNWATCHED;
	else if (c->too_long)
		text = OUTBOUND_TOO_LONG;
	else if (result == CURLE_OPERATION_TIMEDOUT && c->was_sent)
		text = OUTBOUND_LATE;
	else if (is_lost(c) || result == CURLE_GOT_NOTHING ||
		 result == CURLE_RECV_ERROR || result == CURLE_SEND_ERROR ||
		 result == CURLE_PARTIAL_FILE)
		text = OUTBOUND_LOST;
	if (text != NULL)
		snprintf(c->why, sizeof c->why, "%s", text);
	else
		outbound_say_unreachable(c->easy, result, c->why,
					 sizeof c->why);
}

struct outbound_reply
outbound_call_reply(struct outbound_call *c, CURLcode result)
{
	struct outbound_reply reply = {.outcome = OUTBOUND_OK};
	curl_off_t elapsed_us = 0;

	curl_easy_getinfo(c->easy, CURLINFO_TOTAL_TIME_T, &elapsed_us);
	reply.elapsed_us = (uint64_t)elapsed_us;
	if (result == CURLE_OK) {
		reply.status = (int)status_of(c);
		reply.body = (struct slice){c->reply.data, c->reply.len};
		return reply;
	}
	/* A request that may have been sent counts as sent.
	 * CURLINFO_REQUEST_SIZE does not help: it does not count bytes that had
	 * to wait for the socket. */
	if (is_lost(c))
		reply.outcome = OUTBOUND_CUT;
	else if (result == CURLE_ABORTED_BY_CALLBACK || c->stopped)
		reply.outcome = OUTBOUND_CANCELLED;
	else if (outbound_tls_distrusts(c->easy, result, c->why, sizeof c->why))
		reply.outcome = OUTBOUND_DISTRUSTED;
	else if (!c->was_sent)
		reply.outcome = OUTBOUND_UNREACHABLE;
	else if (result == CURLE_OPERATION_TIMEDOUT)
		reply.outcome = OUTBOUND_TIMEOUT;
	else
		reply.outcome = OUTBOUND_CUT;
	c->is_astray = reply.outcome == OUTBOUND_UNREACHABLE &&
		       outbound_has_looked_up(c->easy);
	if (reply.outcome != OUTBOUND_DISTRUSTED)
		say_why(c, result);
	reply.why = c->why;
	return reply;
}

const char *
outbound_reply_header(const struct outbound_call *call, const char *name)
{
	struct curl_header *header;

	if (call->easy == NULL)
		return NULL;
	if (curl_easy_header(call->easy, name, 0, CURLH_HEADER, -1, &header) !=
	    CURLHE_OK)
		return NULL;
	return header->value;
}
