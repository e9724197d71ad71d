/* outbound_direct.c - a client's calls in clear text, without libcurl.
 *
 * Loading libcurl takes most of the time of a short program. So a call without
 * TLS uses a link with a socket of its own; see outbound_link.c. A gateway may
 * stand before the member, so the reply may have any form of HTTP/1. */

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/clock.h"
#include "wire/codec_members.h"
#include "wire/outbound_parts.h"

/* The limits of libcurl: for a head, and before and between keepalives. */
#define HEAD_BYTES  (300U << 10)
#define KEEPALIVE_S 60

/* A direct call tries the addresses of a name in turn. Each gets this time in
 * the first round, and twice as much in the next. */
#define ATTEMPT_MS UINT64_C(200)

/* ---- the connection ---- */

/* False if the URL has no address, but a name. */
static bool
address_of(const char *url, union address *a)
{
	const char *colon = strrchr(url, ':');
	char host[INET6_ADDRSTRLEN];
	uint64_t port;

	memset(a, 0, sizeof *a);
	if (strncmp(url, URL_OF_PATH, strlen(URL_OF_PATH)) == 0) {
		url += strlen(URL_OF_PATH);
		if (url[0] == '\0' || strlen(url) >= sizeof a->path.sun_path)
			return false;
		a->path.sun_family = AF_UNIX;
		memcpy(a->path.sun_path, url, strlen(url));
		return true;
	}
	if (colon == NULL ||
	    !bytes_parse_u64(colon + 1, strlen(colon + 1), UINT16_MAX, &port))
		return false;
	if (sscanf(url, "http://%45[0-9.]", host) == 1 &&
	    url + strlen("http://") + strlen(host) == colon &&
	    inet_pton(AF_INET, host, &a->v4.sin_addr) == 1) {
		a->v4.sin_family = AF_INET;
		a->v4.sin_port = htons((uint16_t)port);
		return true;
	}
	if (sscanf(url, "http://[%45[0-9a-fA-F:.]", host) == 1 &&
	    url + strlen("http://[]") + strlen(host) == colon &&
	    colon[-1] == ']' &&
	    inet_pton(AF_INET6, host, &a->v6.sin6_addr) == 1) {
		a->v6.sin6_family = AF_INET6;
		a->v6.sin6_port = htons((uint16_t)port);
		return true;
	}
	return false;
}

bool
outbound_is_direct(const struct outbound *out, const char *url)
{
	union address a;

	return out->is_client &&
	       (address_of(url, &a) ||
		(url_is_valid(url) && strchr(url, '[') == NULL)) &&
	       (!out->tls.is_on || a.any.sa_family == AF_UNIX);
}

/* libcurl encodes or refuses other bytes of a path, and gives a meaning to
 * headers without a value. */
bool
direct_can_send(const struct outbound_request *request)
{
	const char *const *header = request->headers;
	const char *p;

	for (p = request->path; *p != '\0'; p++) {
		if (*p <= ' ' || *p > '~' || *p == '#')
			return false;
	}
	for (; header != NULL && *header != NULL; header++) {
		p = strchr(*header, ':');
		if (p == NULL || p[1 + strspn(p + 1, " \t")] == '\0')
			return false;
	}
	return request->header == NULL && strcmp(request->method, "HEAD") != 0;
}

/* Like libcurl, spell out an address such as 127.1: a member would take it for
 * an unknown name. */
void
direct_put_host(struct bytes *head, const char *host)
{
	const int len = (int)strcspn(host, ":");
	char text[LIMIT_URL_BYTES];
	struct in_addr a;

	snprintf(text, sizeof text, "%.*s", len, host);
	if (inet_aton(text, &a) != 0) {
		bytes_append_text(head,
				  inet_ntop(AF_INET, &a, text, sizeof text));
		host += len;
	}
	bytes_append_text(head, host);
}

static void
set_option(int fd, int level, int name, int value)
{
	(void)setsockopt(fd, level, name, &value, sizeof value);
}

static int
connect_to(const union address *a)
{
	const bool is_path = a->any.sa_family == AF_UNIX;
	const socklen_t size = is_path                       ? sizeof a->path
			       : a->any.sa_family == AF_INET ? sizeof a->v4
							     : sizeof a->v6;
	const int fd = socket(a->any.sa_family,
			      SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int number;

	if (fd < 0)
		return -1;
	if (!is_path) {
		set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
		set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
		set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_S);
		set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_S);
	}
	if (connect(fd, &a->any, size) == 0 || errno == EINPROGRESS)
		return fd;
	number = errno;
	close(fd);
	errno = number;
	return -1;
}

int
direct_connect(struct outbound_call *c, bool *is_lookup)
{
	const bool is_first = c->connecting.until_ms == 0;
	const uint64_t now_ms = clock_now_ms();
	const union address *all;
	union address only;
	size_t count, turn;
	uint64_t ms;
	int fd;

	if (is_first)
		c->connecting.until_ms = now_ms + OUTBOUND_CONNECT_MS;
	if (c->deadline_ms != 0 && c->deadline_ms < c->connecting.until_ms)
		c->connecting.until_ms = c->deadline_ms;
	c->until_ms = c->connecting.until_ms;
	if (address_of((const char *)c->transfer.url.data, &only))
		return connect_to(&only);
	count = host_addresses(&c->transfer, is_first, &all, &fd);
	c->connecting.addresses = count;
	*is_lookup = count == 0;
	if (*is_lookup)
		return fd >= 0 ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
	c->may_have_moved = true;
	turn = c->connecting.attempts++;
	ms = ATTEMPT_MS << (turn / count < 4 ? turn / count : 4);
	if (count > 1 && now_ms + ms < c->until_ms)
		c->until_ms = now_ms + ms;
	return connect_to(&all[turn % count]);
}

/* ---- the reply ---- */

/* NULL if the line is another header. */
static const char *
value_of(const char *line, const char *name)
{
	const size_t len = strlen(name);

	if (strncasecmp(line, name, len) != 0 || line[len] != ':')
		return NULL;
	return line + len + 1 + strspn(line + len + 1, " \t");
}

const char *
direct_header(const struct direct_reply *r, const char *name)
{
	const char *line, *value;
	size_t at;

	for (at = 0; at < r->fields.len; at += strlen(line) + 1) {
		line = (const char *)r->fields.data + at;
		value = value_of(line, name);
		if (value != NULL)
			return value;
	}
	return NULL;
}

static enum direct_stage
read_status(struct direct_reply *r, const char *line)
{
	uint64_t status;

	if (strlen(line) < strlen("HTTP/1.1 200") ||
	    strncmp(line, "HTTP/1.", 7) != 0 || line[8] != ' ' ||
	    !bytes_parse_u64(line + 9, 3, 999, &status) || status < 100 ||
	    (line[12] != ' ' && line[12] != '\0'))
		return DIRECT_BAD;
	r->status = (int)status;
	r->closes = line[7] == '0';
	r->fields.len = 0;
	return DIRECT_FIELDS;
}

/* Refuse a header that leaves in doubt where the body ends: a part of the body
 * could pass as the whole. */
static enum direct_stage
read_field(struct direct_reply *r, const char *line)
{
	const char *length = value_of(line, "Content-Length");
	const char *coding = value_of(line, "Transfer-Encoding");
	const char *connection = value_of(line, "Connection");
	const char *first =
		length != NULL ? direct_header(r, "Content-Length") : NULL;

	if ((first != NULL && strcmp(first, length) != 0) ||
	    (coding != NULL && strcasecmp(coding, "chunked") != 0))
		return DIRECT_BAD;
	if (connection != NULL && strcasestr(connection, "close") != NULL)
		r->closes = true;
	bytes_append(&r->fields, line, strlen(line) + 1);
	return DIRECT_FIELDS;
}

/* The head is complete: find out where the body ends (RFC 9112, 6.3). */
static enum direct_stage
begin_body(struct direct_reply *r)
{
	const char *length = direct_header(r, "Content-Length");

	if (r->status < 200)
		return DIRECT_STATUS;
	if (r->status == 204 || r->status == 304)
		return DIRECT_WHOLE;
	if (direct_header(r, "Transfer-Encoding") != NULL)
		return DIRECT_CHUNK_SIZE;
	if (length == NULL) {
		r->closes = true;
		r->left = UINT64_MAX;
		return DIRECT_UNTIL_CLOSED;
	}
	if (!bytes_parse_u64(length, strlen(length), INT64_MAX, &r->left))
		return DIRECT_BAD;
	return r->left > 0 ? DIRECT_BODY : DIRECT_WHOLE;
}

static enum direct_stage
read_chunk_size(struct direct_reply *r, const char *line)
{
	const size_t digits = strspn(line, "0123456789abcdefABCDEF");

	if (digits == 0 || digits > 16 || strchr("; \t", line[digits]) == NULL)
		return DIRECT_BAD;
	r->left = strtoull(line, NULL, 16);
	return r->left > 0 ? DIRECT_CHUNK : DIRECT_TRAILER;
}

/* `line` has `len` bytes before its line feed, and is overwritten. */
static enum direct_stage
read_line(struct direct_reply *r, char *line, size_t len)
{
	const bool is_empty = len == 0 || (len == 1 && line[0] == '\r');

	while (len > 0 && memchr("\r \t", line[len - 1], 3) != NULL)
		len--;
	line[len] = '\0';
	if (strlen(line) != len || r->fields.len + len > HEAD_BYTES)
		return DIRECT_BAD;
	if (r->stage == DIRECT_STATUS)
		return read_status(r, line);
	if (r->stage == DIRECT_CHUNK_SIZE)
		return read_chunk_size(r, line);
	if (r->stage == DIRECT_CHUNK_END)
		return is_empty ? DIRECT_CHUNK_SIZE : DIRECT_BAD;
	if (r->stage == DIRECT_TRAILER)
		return is_empty ? DIRECT_WHOLE : DIRECT_TRAILER;
	return is_empty ? begin_body(r) : read_field(r, line);
}

/* Returns how many of the bytes were used; 0: a line is not complete. */
static size_t
read_some(struct outbound_call *c, uint8_t *data, size_t len)
{
	struct direct_reply *r = &c->direct;
	const uint8_t *end;

	if (r->left > 0) {
		len = len < r->left ? len : (size_t)r->left;
		r->left -= len;
		if (!outbound_call_take(c, r->status,
					(struct slice){data, len}))
			r->stage = DIRECT_BAD;
		else if (r->left == 0)
			r->stage = r->stage == DIRECT_CHUNK ? DIRECT_CHUNK_END
							    : DIRECT_WHOLE;
		return len;
	}
	end = memchr(data, '\n', len);
	if (end != NULL) {
		r->stage = read_line(r, (char *)data, (size_t)(end - data));
		return (size_t)(end - data) + 1;
	}
	/* Another protocol may never send a line feed. */
	if (len > HEAD_BYTES || (r->stage == DIRECT_STATUS &&
				 memcmp(data, "HTTP/", len < 5 ? len : 5) != 0))
		r->stage = DIRECT_BAD;
	return 0;
}

void
direct_read(struct outbound_call *c, struct bytes *in)
{
	struct direct_reply *r = &c->direct;
	size_t at = 0, used = 1;

	r->has_begun = true;
	while (at < in->len && used > 0 && r->stage != DIRECT_WHOLE &&
	       r->stage != DIRECT_BAD) {
		used = read_some(c, in->data + at, in->len - at);
		at += used;
	}
	in->len -= at;
	memmove(in->data, in->data + at, in->len);
}
