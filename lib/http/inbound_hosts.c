/* inbound_hosts.c - the host names that a client may use for this server.
 *
 * A web page may let its own name lead to our address, to send requests here
 * (DNS rebinding). Such requests have that name as their Host, so only known
 * names are answered. And a page of another site may not send any. */

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/mem.h"
#include "http/inbound_parts.h"

static bool
is_any(const char *name)
{
	return strcmp(name, "0.0.0.0") == 0 || strcmp(name, "::") == 0 ||
	       strcmp(name, "[::]") == 0;
}

static void
add_name(struct bytes *names, const char *name, size_t len)
{
	while (len > 0 && *name == ' ') {
		name++;
		len--;
	}
	while (len > 0 && name[len - 1] == ' ')
		len--;
	if (len == 0)
		return;
	bytes_append(names, name, len);
	bytes_append_char(names, '\0');
}

void
hosts_init(struct inbound_hosts *h, const char *host, const char *more)
{
	struct bytes names = {.data = NULL};
	const char *name;
	size_t len;

	add_name(&names, "localhost", strlen("localhost"));
	add_name(&names, host, strlen(host));
	while (more != NULL && *more != '\0') {
		len = strcspn(more, ",");
		add_name(&names, more, len);
		more += len + (more[len] == ',');
	}
	bytes_append_char(&names, '\0');
	h->names = (char *)names.data;
	for (name = h->names; *name != '\0'; name += strlen(name) + 1)
		h->any_number |= is_any(name);
}

void
hosts_close(struct inbound_hosts *h)
{
	mem_free(h->names);
	*h = (struct inbound_hosts){.names = NULL};
}

/* Whether `text` is an address in numbers that this server may have. */
static bool
number_is_allowed(const struct inbound_hosts *h, const char *text)
{
	struct in_addr v4;
	struct in6_addr v6;

	if (inet_pton(AF_INET, text, &v4) == 1)
		return h->any_number || ntohl(v4.s_addr) >> 24 == 127;
	if (inet_pton(AF_INET6, text, &v6) == 1)
		return h->any_number || IN6_IS_ADDR_LOOPBACK(&v6);
	return false;
}

/* The length of the host in `host:port` or `[host]:port`; 0 if the rest is not
 * a port. */
static size_t
host_length(const char *text)
{
	const char *end;
	uint64_t port;
	size_t len;

	if (text[0] == '[') {
		end = strchr(text, ']');
		if (end == NULL)
			return 0;
		len = (size_t)(end - text) + 1;
	} else {
		len = strcspn(text, ":");
	}
	if (text[len] == '\0')
		return len;
	if (text[len] != ':' ||
	    !bytes_parse_u64(text + len + 1, strlen(text + len + 1), UINT16_MAX,
			     &port))
		return 0;
	return len;
}

static bool
is_allowed(const struct inbound_hosts *h, struct slice text)
{
	char copy[LIMIT_URL_BYTES + sizeof "[]:65535"], *host = copy;
	const char *name;
	size_t len;

	if (text.len >= sizeof copy)
		return false;
	memcpy(copy, text.data, text.len);
	copy[text.len] = '\0';
	len = host_length(copy);
	if (len == 0)
		return false;
	if (host[0] == '[') {
		host++;
		len -= 2;
	}
	host[len] = '\0';
	for (name = h->names; *name != '\0'; name += strlen(name) + 1) {
		if (strcasecmp(name, host) == 0)
			return true;
	}
	return number_is_allowed(h, host);
}

/* Whether the web page that sent the request came from this server. */
static bool
is_own_origin(struct slice origin, struct slice host)
{
	const struct slice scheme = {origin.data, origin.len - host.len};

	return host.len > 0 && origin.len > host.len &&
	       (head_word_is(scheme, "http://") ||
		head_word_is(scheme, "https://")) &&
	       strncasecmp((const char *)origin.data + scheme.len,
			   (const char *)host.data, host.len) == 0;
}

struct head_fault
hosts_check(const struct inbound_hosts *hosts, const struct head *h,
	    struct slice target_host)
{
	struct slice host = {NULL, 0}, origin = {NULL, 0};
	const size_t host_count = head_find(h, "Host", &host);
	const size_t origin_count = head_find(h, "Origin", &origin);

	/* HTTP/1.0 needs no Host. That is no danger, as browsers do not use
	 * it. */
	if (host_count > 1 || (host_count == 0 && !h->is_old))
		return (struct head_fault){PROBLEM_BAD_REQUEST,
					   "there must be one Host"};
	if ((host_count > 0 && !is_allowed(hosts, host)) ||
	    (target_host.data != NULL && !is_allowed(hosts, target_host)))
		return (struct head_fault){
			PROBLEM_FORBIDDEN,
			"not known by this Host; a proxy has to send the "
			"member's address, or localhost"};
	if (origin_count > 1 ||
	    (origin_count == 1 && !is_own_origin(origin, host)))
		return (struct head_fault){PROBLEM_FORBIDDEN,
					   "from a foreign Origin"};
	return (struct head_fault){.why = NULL};
}
