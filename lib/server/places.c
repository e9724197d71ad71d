/* places.c - where a member listens: the addresses of --listen. */

#include "server/places.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "base/bytes.h"
#include "base/error.h"
#include "http/inbound.h"
#include "wire/codec_members.h"

enum rk_code
place_split(const char *text, char host[LIMIT_URL_BYTES], uint16_t *port,
	    struct rk_error *err)
{
	char url[LIMIT_URL_BYTES];
	bool ok = *text != ':' && url_complete(text, strlen(text), url);
	const char *start = url + strlen("http://");
	const char *colon = ok ? strrchr(start, ':') : NULL;
	size_t len = colon ? (size_t)(colon - start) : 0;
	uint64_t number = 0;

	if (len > 2 && start[0] == '[' && start[len - 1] == ']') {
		start++;
		len -= 2;
	}
	if (!len || len >= LIMIT_URL_BYTES ||
	    !bytes_parse_u64(colon + 1, strlen(colon + 1), 65535, &number)) {
		error_set(err, RK_USAGE,
			  "cannot listen on '%.100s': not HOST:PORT", text);
		return error_hint(err, "for example -l 127.0.0.1:7400");
	}
	memcpy(host, start, len);
	host[len] = '\0';
	*port = (uint16_t)number;
	return RK_OK;
}

static bool
is_loopback(const char *number)
{
	return strcmp(number, "localhost") == 0 || strcmp(number, "::1") == 0 ||
	       strncmp(number, "127.", 4) == 0;
}

bool
place_is_private(const struct listen_place *p)
{
	return p->is_path || is_loopback(p->number);
}

/* Whether a name has an address that others can use. */
static bool
is_known_outside(const struct addrinfo *all)
{
	char number[LIMIT_URL_BYTES];

	for (; all; all = all->ai_next) {
		if (!getnameinfo(all->ai_addr, all->ai_addrlen, number,
				 sizeof number, NULL, 0, NI_NUMERICHOST) &&
		    !is_loopback(number))
			return true;
	}
	return false;
}

/* Add a place for each address of the name p->host: others may know any of
 * them. Those of loopback count only if there is no other, and one with a zone,
 * such as fe80::1%eth0, is none for others. */
static enum rk_code
add_addresses(struct listen_place *places, size_t *count, struct rk_error *err)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	const struct listen_place named = places[*count];
	struct addrinfo *found, *a;
	bool is_outside;
	int failure = getaddrinfo(named.host, NULL, &hints, &found);

	if (failure)
		/* A name server may answer later: only a name that is wrong
		 * for good is a wrong setting. */
		return error_set(err,
				 failure == EAI_NONAME ? RK_USAGE : RK_FAILED,
				 "cannot listen on %s: %s", named.host,
				 gai_strerror(failure));
	is_outside = is_known_outside(found);
	for (a = found; a && *count < PLACES_MOST; a = a->ai_next) {
		struct listen_place *p = &places[*count];

		*p = named;
		if (!getnameinfo(a->ai_addr, a->ai_addrlen, p->number,
				 sizeof p->number, NULL, 0, NI_NUMERICHOST) &&
		    !strchr(p->number, '%') &&
		    (!is_outside || !is_loopback(p->number)))
			++*count;
	}
	freeaddrinfo(found);
	return *count ? RK_OK
		      : error_set(err, RK_FAILED,
				  "cannot listen on %s: no address",
				  named.host);
}

static enum rk_code
read_place(struct slice part, struct listen_place *places, size_t *count,
	   struct rk_error *err)
{
	size_t prefix = strlen(URL_OF_PATH);
	struct listen_place *p = &places[*count];
	char text[LIMIT_URL_BYTES];

	if (part.len >= sizeof text)
		return error_set(err, RK_USAGE,
				 "cannot listen on '%.40s...': too long",
				 (const char *)part.data);
	memcpy(text, part.data, part.len);
	text[part.len] = '\0';
	p->is_path = strncmp(text, URL_OF_PATH, prefix) == 0 && text[prefix];
	if (p->is_path)
		memcpy(p->host, text, sizeof text);
	else if (place_split(text, p->host, &p->port, err))
		return err->code;
	if (!p->is_path && strcmp(p->host, "localhost") != 0)
		return add_addresses(places, count, err);
	memcpy(p->number, p->host, sizeof p->number);
	++*count;
	return RK_OK;
}

/* Put the place that others use first. */
static enum rk_code
sort_places(struct listen_place *places, size_t count, struct rk_error *err)
{
	size_t first = count;
	struct listen_place moved;
	size_t i;

	for (i = 0; i < count; i++) {
		if (!places[i].is_path &&
		    (first == count || (place_is_private(&places[first]) &&
					!place_is_private(&places[i]))))
			first = i;
	}
	if (first == count)
		return error_set(err, RK_USAGE,
				 "a member listens at HOST:PORT, too, not only "
				 "at a path");
	moved = places[first];
	places[first] = places[0];
	places[0] = moved;
	return RK_OK;
}

enum rk_code
places_read(const char *list, struct listen_place places[PLACES_MOST],
	    size_t *count, struct rk_error *err)
{
	struct slice part;

	*count = 0;
	while (list) {
		list = bytes_list_part(list, &part);
		if (*count == PLACES_MOST)
			return error_set(err, RK_USAGE,
					 "cannot listen on more than %d "
					 "addresses",
					 PLACES_MOST);
		if (read_place(part, places, count, err))
			return err->code;
	}
	return sort_places(places, *count, err);
}
