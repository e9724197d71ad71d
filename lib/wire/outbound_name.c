/* outbound_name.c - look up the name of a host again when its address may have
 * changed.
 *
 * This has two parts: ask the name server, and connect to the address. The name
 * server may take long. A silent host may not, because it may soon have yet
 * another address. libcurl has only one time limit for both. So the second part
 * is a separate transfer, which finds the result of the first one in the
 * cache. */

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "wire/outbound_parts.h"

/* Wait this long after the first failure, which may be an accident. */
#define DOUBT_MS 100

/* The shortest time between two look-ups of one name. While a host is down,
 * many messages fail. */
#define LOOK_AGAIN_MS 500

/* The time to connect after the name was found. If there are several addresses,
 * the first one gets half of it. */
#define CONNECT_MS 1000L

struct outbound_name {
	struct outbound_name *next;
	struct bytes url; /* http://host:port */
	char to[80];      /* For CURLOPT_CONNECT_TO; "": not needed. */
	uint64_t next_ms; /* Time of the earliest next look-up. */
	CURLM *multi;
	CURL *easy;    /* The present look-up, or NULL. */
	bool is_fresh; /* The first part: asks the name server. */
	bool is_unwatched;
};

/* The length of `http://host:port/path` without the path. */
static size_t
host_end(const char *url)
{
	const char *host = outbound_host(url);

	return (size_t)(host - url) + strcspn(host, "/");
}

/* Whether the host is a name, not an address. */
static bool
is_name(const char *url)
{
	const char *host = outbound_host(url);

	return host[0] != '[' &&
	       strspn(host, "0123456789.") < strcspn(host, ":/");
}

static struct outbound_name *
find(const struct outbound_names *names, const char *url)
{
	size_t len = names->first != NULL ? host_end(url) : 0;
	struct outbound_name *n = names->first;

	while (n != NULL &&
	       (n->url.len != len + 1 || memcmp(n->url.data, url, len) != 0))
		n = n->next;
	return n;
}

struct curl_slist *
outbound_name_use(const struct outbound_names *names, const char *url,
		  CURL *easy)
{
	const struct outbound_name *n = find(names, url);
	struct curl_slist *to = NULL;

	if (n != NULL && n->to[0] != '\0') {
		to = curl_slist_append(NULL, n->to);
		assert(to != NULL); /* Out of memory aborts. */
	}
	MUST(curl_easy_setopt(easy, CURLOPT_CONNECT_TO, to));
	return to;
}

bool
outbound_name_is_current(const struct outbound_names *names, const char *url,
			 const struct curl_slist *used)
{
	const struct outbound_name *n = find(names, url);

	return strcmp(n != NULL ? n->to : "", used != NULL ? used->data : "") ==
	       0;
}

void
outbound_name_failed(struct curl_slist **unknown, CURL *easy)
{
	struct bytes entry = {.data = NULL};
	const char *url = "";
	const char *host;

	curl_easy_getinfo(easy, CURLINFO_EFFECTIVE_URL, &url);
	host = outbound_host(url);
	bytes_printf(&entry, "-%.*s%c", (int)strcspn(host, "/"), host, '\0');
	*unknown = curl_slist_append(*unknown, (char *)entry.data);
	assert(*unknown != NULL); /* Out of memory aborts. */
	bytes_close(&entry);
}

struct curl_slist *
outbound_name_retry(struct curl_slist **unknown, CURL *easy)
{
	struct curl_slist *names = *unknown;

	MUST(curl_easy_setopt(easy, CURLOPT_RESOLVE, names));
	*unknown = NULL;
	return names;
}

static struct outbound_name *
name_new(struct outbound_names *names, const char *url)
{
	struct outbound_name *n = mem_alloc(1, sizeof *n);

	bytes_append(&n->url, url, host_end(url));
	bytes_append_char(&n->url, '\0');
	n->next_ms = clock_now_ms() + DOUBT_MS;
	n->next = names->first;
	names->first = n;
	return n;
}

static void
begin_look(struct outbound_name *n, bool is_fresh)
{
	/* Only the address counts; whether TLS is spoken there does not. */
	static const struct outbound_tls none = {.is_on = false};

	n->is_fresh = is_fresh;
	n->easy = curl_easy_init();
	assert(n->easy != NULL); /* Out of memory aborts. */
	outbound_set_network(n->easy, &none);
	MUST(curl_easy_setopt(n->easy, CURLOPT_CONNECT_ONLY, 1L));
	MUST(curl_easy_setopt(n->easy, CURLOPT_DNS_CACHE_TIMEOUT,
			      is_fresh ? 0L : OUTBOUND_FOR_EVER_S));
	MUST(curl_easy_setopt(n->easy, CURLOPT_CONNECTTIMEOUT_MS,
			      is_fresh ? OUTBOUND_LOOK_UP_MS : CONNECT_MS));
	MUST(curl_easy_setopt(n->easy, CURLOPT_URL, n->url.data));
	MUST(curl_multi_add_handle(n->multi, n->easy));
}

static void
end_look(struct outbound_name *n)
{
	if (n->easy == NULL)
		return;
	/* Keep the result in the cache for the second part. */
	curl_easy_setopt(n->easy, CURLOPT_DNS_CACHE_TIMEOUT,
			 OUTBOUND_FOR_EVER_S);
	curl_multi_remove_handle(n->multi, n->easy);
	curl_easy_cleanup(n->easy);
	n->easy = NULL;
	n->is_unwatched = false;
}

void
outbound_name_doubt(struct outbound_names *names, const char *url, CURLM *multi)
{
	struct outbound_name *n = find(names, url);

	if (!is_name(url))
		return;
	if (n == NULL)
		n = name_new(names, url);
	n->multi = multi;
	if (n->easy == NULL && clock_now_ms() >= n->next_ms) {
		n->next_ms = clock_now_ms() + LOOK_AGAIN_MS;
		begin_look(n, true);
	} else if (n->easy != NULL && n->is_fresh &&
		   outbound_has_looked_up(n->easy)) {
		end_look(n);
		begin_look(n, false);
	}
}

bool
outbound_name_found(struct outbound_names *names, CURL *easy, CURLcode result)
{
	struct outbound_name *n = names->first;
	char *address = NULL;

	while (n != NULL && n->easy != easy)
		n = n->next;
	if (n == NULL)
		return false;
	curl_easy_getinfo(easy, CURLINFO_PRIMARY_IP, &address);
	/* Do not use a link-local address: it needs the name of an interface,
	 * which is missing here. */
	if (result == CURLE_OK && address != NULL &&
	    strncmp(address, "fe80", 4) != 0)
		snprintf(n->to, sizeof n->to,
			 strchr(address, ':') != NULL ? "::[%s]:" : "::%s:",
			 address);
	end_look(n);
	return true;
}

void
outbound_name_unwatched(struct outbound_names *names, const CURL *easy)
{
	struct outbound_name *n;

	for (n = names->first; n != NULL; n = n->next)
		n->is_unwatched |= n->easy == easy;
}

void
outbound_names_end_unwatched(struct outbound_names *names)
{
	struct outbound_name *n;

	for (n = names->first; n != NULL; n = n->next) {
		if (n->is_unwatched)
			end_look(n);
	}
}

void
outbound_names_go_on(struct outbound_names *names)
{
	struct outbound_name *n;

	for (n = names->first; n != NULL; n = n->next) {
		if (n->easy != NULL)
			outbound_go_on(n->easy);
	}
}

void
outbound_names_close(struct outbound_names *names)
{
	struct outbound_name *n;

	while ((n = names->first) != NULL) {
		names->first = n->next;
		end_look(n);
		bytes_close(&n->url);
		mem_free(n);
	}
}
