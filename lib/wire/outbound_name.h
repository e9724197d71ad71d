/* outbound_name.h - look up the name of a host again when its address may have
 * changed.
 *
 * Private to outbound*.c. The address of a name is used until it fails, so a
 * dead name server does no harm. If the host cannot be reached there, or
 * another one answers, the name is looked up again in the background. If a host
 * answers at the new address, the next connections go there. */

#ifndef WIRE_OUTBOUND_NAME_H
#define WIRE_OUTBOUND_NAME_H

#include <curl/curl.h>

#include "base/bytes.h"

struct outbound_name;

/* A zeroed structure is valid and empty. */
struct outbound_names {
	struct outbound_name *first;
};

/* Let `easy` connect to the newest known address of the host of `url`. Returns
 * NULL if libcurl finds that by itself. Otherwise the caller frees the list
 * after the end of `easy`. */
struct curl_slist *outbound_name_use(const struct outbound_names *names,
				     const char *url, CURL *easy);

/* Whether a connection that was made with the list `used` leads to the newest
 * known address. */
bool outbound_name_is_current(const struct outbound_names *names,
			      const char *url, const struct curl_slist *used);

/* Since version 8.16 libcurl keeps in its cache that a name was not found, as
 * long as it keeps an address. Note that this happened to `easy`; then let the
 * next transfer with the same cache remove it from there. The caller frees the
 * list after the end of that one. */
void outbound_name_failed(struct curl_slist **unknown, CURL *easy);
struct curl_slist *outbound_name_retry(struct curl_slist **unknown, CURL *easy);

/* The host of `url` may have another address: look up its name, unless that was
 * done a moment ago or is under way. `multi` must be used only for this. */
void outbound_name_doubt(struct outbound_names *names, const char *url,
			 CURLM *multi);

/* libcurl has finished with `easy`; false if that was not for looking up a
 * name. */
bool outbound_name_found(struct outbound_names *names, CURL *easy,
			 CURLcode result);

/* The poller cannot watch the socket of `easy`: outbound_names_end_unwatched()
 * ends the look-up later. */
void outbound_name_unwatched(struct outbound_names *names, const CURL *easy);
void outbound_names_end_unwatched(struct outbound_names *names);

/* Continue connecting, at the next address of the host: see
 * go_on_connecting(). */
void outbound_names_go_on(struct outbound_names *names);

void outbound_names_close(struct outbound_names *names);

#endif /* WIRE_OUTBOUND_NAME_H */
