/* codec_members_url.c - check and complete a member's URL. */

#include "net/wire/codec_members.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* The length of the host at `text`: a name, an IPv4 address, or an IPv6 address
 * in brackets. 0 if there is none. */
static size_t
host_length(const char *text)
{
	static const char name[] = "abcdefghijklmnopqrstuvwxyz"
				   "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-";
	size_t len;

	if (*text != '[')
		return strspn(text, name);
	len = strspn(text + 1, "0123456789abcdefABCDEF:.");
	return len > 0 && text[len + 1] == ']' ? len + 2 : 0;
}

bool
url_is_valid(const char *url)
{
	const char *port;
	uint64_t number;
	size_t host;

	if (strlen(url) >= LIMIT_URL_BYTES ||
	    strncmp(url, URL_SCHEME, URL_SCHEME_LEN) != 0)
		return false;
	host = host_length(url + URL_SCHEME_LEN);
	port = url + URL_SCHEME_LEN + host;
	if (host == 0 || *port++ != ':')
		return false;
	return bytes_parse_u64(port, strlen(port), UINT16_MAX, &number) &&
	       number > 0;
}

void
url_copy_host(const char *url, char host[LIMIT_URL_BYTES])
{
	const char *start = url + strlen("http://");
	const char *end = strrchr(start, ':');

	if (start[0] == '[') {
		start++;
		end--;
	}
	snprintf(host, LIMIT_URL_BYTES, "%.*s", (int)(end - start), start);
}

bool
url_complete(const char *text, size_t len, char url[LIMIT_URL_BYTES])
{
	const char *host = "", *port = "";
	size_t digits;

	if (len >= URL_SCHEME_LEN &&
	    strncasecmp(text, URL_SCHEME, URL_SCHEME_LEN) == 0) {
		text += URL_SCHEME_LEN;
		len -= URL_SCHEME_LEN;
	}
	while (len > 0 && text[len - 1] == '/')
		len--;
	if (len == 0 || len > LIMIT_URL_BYTES - sizeof "http://127.0.0.1:7400")
		return false;
	if (len > 1 && text[0] == ':') {
		text++;
		len--;
		host = "127.0.0.1:";
	}
	digits = strspn(text, "0123456789");
	if (digits >= len)
		host = "127.0.0.1:";
	else if (host[0] != '\0' || (digits > 0 && text[digits] == ':'))
		/* For example `7401:80`. The system would read 7401 as the
		 * address 0.0.28.233. */
		return false;
	else if (memchr(text, ':', len) == nullptr || text[len - 1] == ']')
		/* Without a port, or an IPv6 address in brackets, which has
		 * colons. */
		port = ":7400";
	snprintf(url, LIMIT_URL_BYTES, URL_SCHEME "%s%.*s%s", host, (int)len,
		 text, port);
	return true;
}
