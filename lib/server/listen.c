/* listen.c - open the member's port, and find out how others reach it. */

#include "server/listen.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "api/api.h"
#include "base/error.h"
#include "members/birth.h"
#include "members/founding.h"
#include "members/members.h"
#include "members/peers.h"
#include "members/repair.h"
#include "server/own_host.h"
#include "server/places.h"

/* Most of them may follow the log, or wait for a key. With fewer than the
 * second number, clients may soon have to wait. */
#define CONNECTIONS_MOST 16384
#define CONNECTIONS_FEW  4096

/* Descriptors that clients cannot use: they are for files and other members. */
#define DESCRIPTORS_KEPT 512

#define HEADER_DEADLINE_MS 5000
#define BODY_DEADLINE_MS   10000

static enum rk_code
check_exposure(const struct node *n, const struct rk_member *member,
	       const struct listen_place *p, struct rk_error *err)
{
	if (place_is_private(p) ||
	    (n->trust && (!member->insecure || n->settings.require_tls)))
		return RK_OK;
	if (!member->insecure) {
		error_set(err, RK_USAGE,
			  "%s is not a loopback address, and nothing here is "
			  "encrypted or authenticated",
			  p->host);
		return error_hint(err,
				  "--tls=DIR encrypts, see raft-cert(1); or "
				  "--insecure, in a network that you trust");
	}
	trace_line(n->trace, TRACE_WARNING,
		   n->trust ? "answering clear text on %s, too, until "
			      "--require-tls"
			    : "listening on %s without encryption or "
			      "authentication",
		   p->host);
	return RK_OK;
}

/* How many connections of clients are possible, so that enough descriptors are
 * left for the log and the other members. */
static unsigned
connections_most(const struct node *n)
{
	const rlim_t wanted = CONNECTIONS_MOST + DESCRIPTORS_KEPT;
	struct rlimit limit;
	rlim_t most = CONNECTIONS_MOST;

	if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
		return CONNECTIONS_MOST;
	if (limit.rlim_cur < wanted) {
		limit.rlim_cur = limit.rlim_max;
		/* If the limit cannot be raised, use the present one. */
		if (setrlimit(RLIMIT_NOFILE, &limit) < 0 ||
		    getrlimit(RLIMIT_NOFILE, &limit) < 0)
			return CONNECTIONS_MOST / 8;
	}
	if (limit.rlim_cur < wanted)
		most = limit.rlim_cur > 2 * DESCRIPTORS_KEPT
			       ? limit.rlim_cur - DESCRIPTORS_KEPT
			       : limit.rlim_cur / 2;
	if (most < CONNECTIONS_FEW)
		trace_line(n->trace, TRACE_WARNING,
			   "at most %u clients at once: so few descriptors "
			   "are allowed",
			   (unsigned)most);
	return (unsigned)most;
}

/* These stand for all addresses: nobody can connect to them. */
static bool
is_any(const char *host)
{
	return strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

/* The host by which others reach this member, which listens at `host`. `own` is
 * what they know, or "". */
static void
public_host(const struct rk_member *member, const char *own,
	    char host[LIMIT_URL_BYTES])
{
	char other[LIMIT_URL_BYTES];
	struct rk_error ignored;
	uint16_t port;

	if (!is_any(host))
		return;
	if (own[0] && !is_any(own))
		snprintf(host, LIMIT_URL_BYTES, "%s", own);
	else if (member->join &&
		 !place_split(member->join, other, &port, &ignored))
		own_host(other, host);
	else
		own_host(NULL, host);
}

/* This member's address in --cluster or in the log; NULL: there is none yet. */
static const char *
listed_url(const struct node *n, const struct rk_member *member)
{
	const char *url = birth_own_url(n);

	if (!url)
		url = members_own_url(n);
	if (url && !member->cluster && strcmp(url, FOUNDING_URL) == 0)
		return NULL;
	return url;
}

static void
add_host(struct bytes *names, const char *url)
{
	char host[LIMIT_URL_BYTES];
	struct rk_error ignored;
	uint16_t port;

	if (url && !place_split(url, host, &port, &ignored))
		bytes_printf(names, "%s,", host);
}

/* Write the names by which others may call this host. Until the cluster has
 * recorded a new address, the other members use an older one. */
static void
list_names(const struct node *n, const struct listen_place *places,
	   size_t count, struct bytes *names)
{
	size_t i;

	for (i = 0; i < count; i++)
		bytes_printf(names, "%s,%s,", places[i].host, places[i].number);
	add_host(names, n->settings.advertise);
	add_host(names, birth_own_url(n));
	add_host(names, members_own_url(n));
	bytes_append_text(names, n->settings.allow_host);
	bytes_append_char(names, '\0');
}

static enum rk_code
open_places(struct node *n, struct listen_place *places, size_t count,
	    bool is_insecure, struct rk_error *err)
{
	struct bytes names = {0};
	enum rk_code rc;
	size_t i;
	struct inbound_settings settings = {
		.host = places[0].number,
		.port = places[0].port,
		.max_connections = connections_most(n),
		.max_unfinished_bytes = LIMIT_UNFINISHED_BYTES,
		.header_deadline_ms = HEADER_DEADLINE_MS,
		.body_deadline_ms = BODY_DEADLINE_MS,
		.trust = n->trust,
		.clear_text = n->settings.require_tls ? CLEAR_TEXT_NONE
			      : is_insecure           ? CLEAR_TEXT_ALL
						      : CLEAR_TEXT_NEAR,
		.scope = api_scope,
		.trace = n->trace,
		.context = n,
		.handle = api_handle,
		.gone = peers_gone,
		.answered = api_answered,
		.body_limit = api_body_limit,
		.allow = api_allow,
	};

	if (n->repair) {
		settings.handle = repair_handle;
		settings.gone = NULL;
	}
	list_names(n, places, count, &names);
	settings.allowed_hosts = (const char *)names.data;
	rc = inbound_open(&settings, &n->in, err);
	for (i = 1; i < count && !rc; i++)
		rc = inbound_open_door(n->in, places[i].number, places[i].port,
				       &places[i].port, err);
	bytes_close(&names);
	return rc;
}

/* Say where else the member listens. */
static void
trace_others(const struct node *n, const struct listen_place *places,
	     size_t count)
{
	size_t i;

	for (i = 1; i < count; i++) {
		if (places[i].is_path)
			trace_line(n->trace, TRACE_INFO, "and on %s",
				   places[i].host);
		else
			trace_line(n->trace, TRACE_INFO, "and on %s, port %u",
				   places[i].number, (unsigned)places[i].port);
	}
}

/* On many machines /etc/hosts has 127.0.1.1 for the machine's own name. */
static void
warn_if_hidden(const struct node *n, const struct listen_place *p)
{
	if (place_is_private(p) && strcmp(p->host, p->number) != 0)
		trace_line(n->trace, TRACE_WARNING,
			   "%s is %s here, where no other machine can connect: "
			   "listen on an address, or correct /etc/hosts",
			   p->host, p->number);
}

enum rk_code
listen_open(struct node *n, const struct rk_member *member,
	    struct rk_error *err)
{
	const char *told = n->settings.advertise;
	const char *listed = listed_url(n, member);
	const char *known = told[0] ? told : listed;
	const char *address = member->listen    ? member->listen
			      : member->cluster ? listed
						: "127.0.0.1:7400";
	char host[LIMIT_URL_BYTES], own[LIMIT_URL_BYTES] = "";
	struct listen_place places[PLACES_MOST];
	uint16_t own_port;
	size_t count, i;
	enum rk_code rc;

	if (told[0] && !place_split(told, own, &own_port, err) && is_any(own))
		return error_set(err, RK_USAGE,
				 "--advertise=%s: others cannot connect to "
				 "that",
				 own);

	rc = places_read(address, places, &count, err);
	if (!rc && known)
		rc = place_split(known, own, &own_port, err);
	for (i = 0; i < count && !rc; i++)
		rc = check_exposure(n, member, &places[i], err);
	if (!rc)
		rc = open_places(n, places, count, member->insecure, err);
	if (rc)
		return rc;
	warn_if_hidden(n, &places[0]);
	memcpy(host, places[0].host, sizeof host);
	public_host(member, own, host);
	snprintf(n->url, sizeof n->url,
		 strchr(host, ':') ? "http://[%.200s]:%u" : "http://%.200s:%u",
		 host, (unsigned)inbound_port(n->in));
	if (member->cluster || told[0])
		snprintf(n->url, sizeof n->url, "%s", known);
	if (!member->cluster || told[0] || birth_own_url(n))
		birth_listen(n);
	trace_line(n->trace, TRACE_INFO, "listening on %s%s",
		   n->trust ? "https" : "http", n->url + strlen("http"));
	trace_others(n, places, count);
	return RK_OK;
}
