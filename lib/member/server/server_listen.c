/* server_listen.c - open the member's port, and find out how others reach it.
 */

#include "member/server/server.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"
#include "member/api/api.h"
#include "member/cluster/bootstrap.h"
#include "member/cluster/members.h"
#include "member/cluster/peers.h"
#include "member/repair/repair.h"
#include "raftkit.h"

/* The limit for clients' connections, most of which may follow the log or wait
 * for a key. With fewer than CONNECTIONS_FEW, clients may soon have to wait. */
#define CONNECTIONS_MOST 16384
#define CONNECTIONS_FEW  4096

/* Descriptors that clients cannot use: they are for files and other members. */
#define DESCRIPTORS_KEPT 512

/* The most waiting takes that a member forwards at a time. Each needs another
 * descriptor, so they get at most this part of those for clients. */
#define FORWARDED_TAKES_MOST 1024
#define FORWARDED_TAKES_PART 8

#define HEADER_DEADLINE_MS 5000
#define BODY_DEADLINE_MS   10000

/* ---- the addresses of --listen ---- */

#define ENDPOINTS_MOST 16

struct endpoint {
	/* As it was given: a name, an address, or "unix:" and a path. */
	char host[LIMIT_URL_BYTES];
	/* Its address in numbers, or the same as `host` for a path. */
	char number[LIMIT_URL_BYTES];
	uint16_t port;
	bool is_path;
};

/* Split `HOST:PORT`, `[V6]:PORT` or a port of this machine; with or without
 * http://. `:PORT` is refused: elsewhere it means all addresses. */
static enum rk_code
split_address(const char *text, char host[LIMIT_URL_BYTES], uint16_t *port,
	      struct rk_error *err)
{
	char url[LIMIT_URL_BYTES];
	bool ok = *text != ':' && url_complete(text, strlen(text), url);
	const char *start = url + strlen("http://");
	const char *colon = ok ? strrchr(start, ':') : nullptr;
	size_t len = colon != nullptr ? (size_t)(colon - start) : 0;
	uint64_t number = 0;

	if (len > 2 && start[0] == '[' && start[len - 1] == ']') {
		start++;
		len -= 2;
	}
	if (len == 0 || len >= LIMIT_URL_BYTES ||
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

/* Whether only this machine can connect to the endpoint. */
static bool
is_private(const struct endpoint *p)
{
	return p->is_path || is_loopback(p->number);
}

static bool
as_text(const struct sockaddr *address, socklen_t len,
	char host[LIMIT_URL_BYTES])
{
	return getnameinfo(address, len, host, LIMIT_URL_BYTES, nullptr, 0,
			   NI_NUMERICHOST) == 0;
}

/* Whether a name has an address that others can use. */
static bool
is_known_outside(const struct addrinfo *all)
{
	char number[LIMIT_URL_BYTES];

	for (; all != nullptr; all = all->ai_next) {
		if (as_text(all->ai_addr, all->ai_addrlen, number) &&
		    !is_loopback(number))
			return true;
	}
	return false;
}

/* Add an endpoint for each address of the name p->host: others may know any of
 * them. Loopback addresses count only if there is no other. An address with a
 * zone, such as fe80::1%eth0, is of no use to other hosts. */
static enum rk_code
add_addresses(struct endpoint *endpoints, size_t *count, struct rk_error *err)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	const struct endpoint named = endpoints[*count];
	struct addrinfo *found, *a;
	bool is_outside;
	int failure = getaddrinfo(named.host, nullptr, &hints, &found);

	if (failure != 0)
		/* A name server may answer later: only a name that is
		 * permanently wrong is a wrong setting. */
		return error_set(err,
				 failure == EAI_NONAME ? RK_USAGE : RK_FAILED,
				 "cannot listen on %s: %s", named.host,
				 gai_strerror(failure));
	is_outside = is_known_outside(found);
	for (a = found; a != nullptr && *count < ENDPOINTS_MOST;
	     a = a->ai_next) {
		struct endpoint *p = &endpoints[*count];

		*p = named;
		if (as_text(a->ai_addr, a->ai_addrlen, p->number) &&
		    strchr(p->number, '%') == nullptr &&
		    (!is_outside || !is_loopback(p->number)))
			++*count;
	}
	freeaddrinfo(found);
	return *count != 0 ? RK_OK
			   : error_set(err, RK_FAILED,
				       "cannot listen on %s: no address",
				       named.host);
}

static enum rk_code
read_endpoint(struct slice part, struct endpoint *endpoints, size_t *count,
	      struct rk_error *err)
{
	size_t prefix = strlen(URL_OF_PATH);
	struct endpoint *p = &endpoints[*count];
	char text[LIMIT_URL_BYTES];

	if (part.len >= sizeof text)
		return error_set(err, RK_USAGE,
				 "cannot listen on '%.40s...': too long",
				 (const char *)part.data);
	memcpy(text, part.data, part.len);
	text[part.len] = '\0';
	p->is_path =
		strncmp(text, URL_OF_PATH, prefix) == 0 && text[prefix] != '\0';
	if (p->is_path)
		memcpy(p->host, text, sizeof text);
	else if (split_address(text, p->host, &p->port, err))
		return err->code;
	if (!p->is_path && strcmp(p->host, "localhost") != 0)
		return add_addresses(endpoints, count, err);
	memcpy(p->number, p->host, sizeof p->number);
	++*count;
	return RK_OK;
}

/* Put the endpoint that others use first. */
static enum rk_code
sort_endpoints(struct endpoint *endpoints, size_t count, struct rk_error *err)
{
	size_t first = count;
	struct endpoint moved;
	size_t i;

	for (i = 0; i < count; i++) {
		if (!endpoints[i].is_path &&
		    (first == count || (is_private(&endpoints[first]) &&
					!is_private(&endpoints[i]))))
			first = i;
	}
	if (first == count)
		return error_set(err, RK_USAGE,
				 "a member listens at HOST:PORT, too, not only "
				 "at a path");
	moved = endpoints[first];
	endpoints[first] = endpoints[0];
	endpoints[0] = moved;
	return RK_OK;
}

/* Read one address or several, separated by commas. The first in `endpoints` is
 * the one that others use: never a path, and loopback only if all are. */
static enum rk_code
read_endpoints(const char *list, struct endpoint endpoints[ENDPOINTS_MOST],
	       size_t *count, struct rk_error *err)
{
	struct slice part;

	*count = 0;
	while (list != nullptr) {
		list = bytes_list_part(list, &part);
		if (*count == ENDPOINTS_MOST)
			return error_set(err, RK_USAGE,
					 "cannot listen on more than %d "
					 "addresses",
					 ENDPOINTS_MOST);
		if (read_endpoint(part, endpoints, count, err))
			return err->code;
	}
	return sort_endpoints(endpoints, *count, err);
}

/* ---- an address of this machine that others can use ---- */

#define ANY_PORT "7400"

/* A datagram socket that is connected has sent nothing, but knows its own
 * address. */
static bool
source_address(const char *other, char host[LIMIT_URL_BYTES])
{
	const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
	struct sockaddr_storage own;
	socklen_t len = sizeof own;
	struct addrinfo *found;
	bool ok = false;
	int fd;

	if (getaddrinfo(other, ANY_PORT, &hints, &found))
		return false;
	fd = socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd >= 0) {
		ok = !connect(fd, found->ai_addr, found->ai_addrlen) &&
		     !getsockname(fd, (struct sockaddr *)&own, &len) &&
		     as_text((struct sockaddr *)&own, len, host);
		close(fd);
	}
	freeaddrinfo(found);
	return ok;
}

/* Whether others can use this address of an interface. */
static bool
is_public(const struct ifaddrs *i)
{
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;

	if (i->ifa_addr == nullptr || (i->ifa_flags & IFF_UP) == 0)
		return false;
	if (i->ifa_addr->sa_family == AF_INET) {
		memcpy(&v4, i->ifa_addr, sizeof v4);
		return ntohl(v4.sin_addr.s_addr) >> 24 != 127;
	}
	if (i->ifa_addr->sa_family != AF_INET6)
		return false;
	memcpy(&v6, i->ifa_addr, sizeof v6);
	return !IN6_IS_ADDR_LOOPBACK(&v6.sin6_addr) &&
	       !IN6_IS_ADDR_LINKLOCAL(&v6.sin6_addr);
}

static bool
first_of(const struct ifaddrs *i, int family, char host[LIMIT_URL_BYTES])
{
	socklen_t len = family == AF_INET ? sizeof(struct sockaddr_in)
					  : sizeof(struct sockaddr_in6);

	for (; i != nullptr; i = i->ifa_next) {
		if (is_public(i) && i->ifa_addr->sa_family == family)
			return as_text(i->ifa_addr, len, host);
	}
	return false;
}

/* The address from which this machine reaches the host `other`; or, if that is
 * null or not known, its first address that is not loopback; or localhost. */
static void
own_host(const char *other, char host[LIMIT_URL_BYTES])
{
	struct ifaddrs *all;
	bool ok = other != nullptr && source_address(other, host);

	if (!ok && !getifaddrs(&all)) {
		ok = first_of(all, AF_INET, host) ||
		     first_of(all, AF_INET6, host);
		freeifaddrs(all);
	}
	if (!ok)
		snprintf(host, LIMIT_URL_BYTES, "localhost");
}

/* ---- listening ---- */

static enum rk_code
check_exposure(const struct node *n, const struct rk_member *member,
	       const struct endpoint *p, struct rk_error *err)
{
	if (is_private(p) ||
	    (n->trust != nullptr &&
	     (!member->insecure || n->settings.require_tls != 0)))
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
		   n->trust != nullptr
			   ? "answering clear text on %s, too, until "
			     "--require-tls"
			   : "listening on %s without encryption or "
			     "authentication",
		   p->host);
	return RK_OK;
}

/* How many descriptors clients may need, so that enough are left for the log
 * and the other members. */
static unsigned
descriptors_for_clients(bool raises_limit)
{
	const unsigned most = CONNECTIONS_MOST + FORWARDED_TAKES_MOST;
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
		return most;
	if (raises_limit && limit.rlim_cur < most + DESCRIPTORS_KEPT) {
		limit.rlim_cur = limit.rlim_max;
		/* If the limit cannot be raised, use the current one. */
		if (setrlimit(RLIMIT_NOFILE, &limit) < 0 ||
		    getrlimit(RLIMIT_NOFILE, &limit) < 0)
			return CONNECTIONS_MOST / 8;
	}
	if (limit.rlim_cur >= most + DESCRIPTORS_KEPT)
		return most;
	return (unsigned)(limit.rlim_cur > 2 * DESCRIPTORS_KEPT
				  ? limit.rlim_cur - DESCRIPTORS_KEPT
				  : limit.rlim_cur / 2);
}

/* Give forwarded takes their part of those descriptors. Returns the rest: how
 * many connections of clients are possible. */
static unsigned
share_descriptors(struct node *n, bool raises_limit)
{
	unsigned most = descriptors_for_clients(raises_limit);

	n->forwarded_takes_most = most / FORWARDED_TAKES_PART;
	if (n->forwarded_takes_most > FORWARDED_TAKES_MOST)
		n->forwarded_takes_most = FORWARDED_TAKES_MOST;
	most -= n->forwarded_takes_most;
	if (most < CONNECTIONS_FEW)
		trace_line(n->trace, TRACE_WARNING,
			   "at most %u clients at once: the limit of open "
			   "files is low",
			   most);
	return most;
}

/* Whether `host` stands for all addresses, so that nobody can connect to it. */
static bool
is_any(const char *host)
{
	return strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

/* The host by which others reach this member, which listens at `host`. `own` is
 * the host that they know, or "". */
static void
public_host(const struct rk_member *member, const char *own,
	    char host[LIMIT_URL_BYTES])
{
	char other[LIMIT_URL_BYTES];
	struct rk_error ignored;
	uint16_t port;

	if (!is_any(host))
		return;
	if (own[0] != '\0' && !is_any(own))
		snprintf(host, LIMIT_URL_BYTES, "%s", own);
	else if (member->join != nullptr &&
		 split_address(member->join, other, &port, &ignored) == RK_OK)
		own_host(other, host);
	else
		own_host(nullptr, host);
}

/* This member's address in --cluster or in the log; null: there is none yet. */
static const char *
listed_url(const struct node *n, const struct rk_member *member)
{
	const char *url = bootstrap_own_url(n);

	if (url == nullptr)
		url = members_own_url(n);
	if (url != nullptr && member->cluster == nullptr &&
	    strcmp(url, BOOTSTRAP_URL) == 0)
		return nullptr;
	return url;
}

static void
add_host(struct bytes *names, const char *url)
{
	char host[LIMIT_URL_BYTES];
	struct rk_error ignored;
	uint16_t port;

	if (url != nullptr &&
	    split_address(url, host, &port, &ignored) == RK_OK)
		bytes_printf(names, "%s,", host);
}

/* Write the names by which others may call this host. Until the cluster has
 * recorded a new address, the other members use an older one. */
static void
list_names(const struct node *n, const struct endpoint *endpoints, size_t count,
	   struct bytes *names)
{
	size_t i;

	for (i = 0; i < count; i++)
		bytes_printf(names, "%s,%s,", endpoints[i].host,
			     endpoints[i].number);
	add_host(names, n->settings.advertise);
	add_host(names, bootstrap_own_url(n));
	add_host(names, members_own_url(n));
	bytes_append_text(names, n->settings.allow_host);
	bytes_append_char(names, '\0');
}

static enum rk_code
open_endpoints(struct node *n, struct endpoint *endpoints, size_t count,
	       const struct server_start *how, struct rk_error *err)
{
	struct bytes names = {};
	enum rk_code rc;
	size_t i;
	struct inbound_settings settings = {
		.host = endpoints[0].number,
		.port = endpoints[0].port,
		.max_connections = share_descriptors(n, how->raises_limits),
		.max_held_bytes = (size_t)n->settings.max_request_memory,
		.header_deadline_ms = HEADER_DEADLINE_MS,
		.body_deadline_ms = BODY_DEADLINE_MS,
		.trust = n->trust,
		.clear_text = n->settings.require_tls != 0 ? CLEAR_TEXT_NONE
			      : how->member->insecure ? CLEAR_TEXT_ALL
						      : CLEAR_TEXT_LOOPBACK,
		.local_users = (enum who_scope)n->settings.local_users,
		.budget = n->repair == nullptr ? &n->budget : nullptr,
		.trace = n->trace,
		.context = n,
		.handle = api_handle,
		.gone = peers_gone,
		.answered = api_answered,
		.route = api_route,
		.allow = api_allow,
	};

	if (n->repair != nullptr) {
		settings.handle = api_handle_in_repair;
		settings.gone = nullptr;
	}
	list_names(n, endpoints, count, &names);
	settings.allowed_hosts = (const char *)names.data;
	rc = inbound_open(&settings, &n->in, err);
	for (i = 1; i < count && !rc; i++)
		rc = inbound_open_door(n->in, endpoints[i].number,
				       endpoints[i].port, &endpoints[i].port,
				       err);
	bytes_close(&names);
	return rc;
}

/* Say where else the member listens. */
static void
trace_others(const struct node *n, const struct endpoint *endpoints,
	     size_t count)
{
	size_t i;

	for (i = 1; i < count; i++) {
		if (endpoints[i].is_path)
			trace_line(n->trace, TRACE_INFO, "and on %s",
				   endpoints[i].host);
		else
			trace_line(n->trace, TRACE_INFO, "and on %s, port %u",
				   endpoints[i].number,
				   (unsigned)endpoints[i].port);
	}
}

/* On many machines /etc/hosts has 127.0.1.1 for the machine's own name. */
static void
warn_if_hidden(const struct node *n, const struct endpoint *p)
{
	if (is_private(p) && strcmp(p->host, p->number) != 0)
		trace_line(n->trace, TRACE_WARNING,
			   "%s is %s here, where no other machine can connect: "
			   "listen on an address, or correct /etc/hosts",
			   p->host, p->number);
}

/* The port in `url`; 0 if there is none. */
static unsigned
port_of(const char *url)
{
	char host[LIMIT_URL_BYTES];
	struct rk_error ignored;
	uint16_t port;

	if (url == nullptr || split_address(url, host, &port, &ignored))
		return 0;
	return port;
}

/* One start without -l and --members moves a member to the default port. With
 * --members it then announces `listed`, whatever -l says. */
static void
warn_if_moved(const struct node *n, const struct rk_member *member,
	      const char *listed)
{
	const char *home = listed, *where = "the configuration";
	unsigned port = inbound_port(n->in);
	struct addresses addresses = {};
	struct configuration given;
	struct rk_error ignored;

	if (member->cluster != nullptr &&
	    !members_parse(member->cluster, &given, &addresses, &ignored)) {
		home = addresses_find(&addresses, member->id);
		where = "--members";
		port = port_of(listed);
	}
	if (home == nullptr || port_of(home) == port ||
	    n->settings.advertise[0] != '\0' ||
	    (member->listen != nullptr && port == inbound_port(n->in)))
		return;
	trace_line(n->trace, TRACE_WARNING,
		   "this member has port %u in %s, but %s port %u, and stays "
		   "there; to return, start it with -l %s --advertise=%s",
		   port_of(home), where,
		   member->listen != nullptr ? "announces" : "listens on", port,
		   home + strlen("http://"), home + strlen("http://"));
}

enum rk_code
listen_open(struct node *n, const struct server_start *how,
	    struct rk_error *err)
{
	const struct rk_member *member = how->member;
	const char *advertised = n->settings.advertise;
	const char *listed = listed_url(n, member);
	const char *known = advertised[0] != '\0' ? advertised : listed;
	const char *address = member->listen != nullptr    ? member->listen
			      : member->cluster != nullptr ? listed
							   : "127.0.0.1:7400";
	char host[LIMIT_URL_BYTES], own[LIMIT_URL_BYTES] = "";
	struct endpoint endpoints[ENDPOINTS_MOST];
	uint16_t own_port;
	size_t count, i;

	if (advertised[0] != '\0' &&
	    split_address(advertised, own, &own_port, err) == RK_OK &&
	    is_any(own))
		return error_set(err, RK_USAGE,
				 "--advertise=%s: others cannot connect to "
				 "that",
				 own);

	if (read_endpoints(address, endpoints, &count, err) ||
	    (known != nullptr && split_address(known, own, &own_port, err)))
		return err->code;
	for (i = 0; i < count; i++) {
		if (check_exposure(n, member, &endpoints[i], err))
			return err->code;
	}
	if (endpoints[0].port == 0)
		endpoints[0].port = how->port;
	if (open_endpoints(n, endpoints, count, how, err))
		return err->code;
	warn_if_hidden(n, &endpoints[0]);
	warn_if_moved(n, member, listed);
	memcpy(host, endpoints[0].host, sizeof host);
	public_host(member, own, host);
	snprintf(n->url, sizeof n->url,
		 strchr(host, ':') != nullptr ? "http://[%.200s]:%u"
					      : "http://%.200s:%u",
		 host, (unsigned)inbound_port(n->in));
	if (member->cluster != nullptr || advertised[0] != '\0')
		snprintf(n->url, sizeof n->url, "%s", known);
	if (member->cluster == nullptr || advertised[0] != '\0' ||
	    bootstrap_own_url(n) != nullptr)
		bootstrap_announce(n);
	trace_line(n->trace, TRACE_INFO, "listening on %s",
		   node_show_url(n, n->url).text);
	trace_others(n, endpoints, count);
	local_open(n, how);
	return RK_OK;
}

/* Whether `url` names another host than loopback, as that of a proxy does. */
static bool
names_other_host(const char *url)
{
	char host[LIMIT_URL_BYTES];
	struct rk_error ignored;
	uint16_t port;

	return url[0] != '\0' &&
	       split_address(url, host, &port, &ignored) == RK_OK &&
	       !is_loopback(host);
}

enum rk_code
listen_is_public(const struct node *n, const struct rk_member *member,
		 const char *listed, bool *is_reachable, struct rk_error *err)
{
	struct endpoint endpoints[ENDPOINTS_MOST];
	size_t count;

	if (read_endpoints(member->listen != nullptr ? member->listen : listed,
			   endpoints, &count, err))
		return err->code;
	*is_reachable = !is_private(endpoints) ||
			names_other_host(n->settings.advertise) ||
			(member->listen != nullptr && names_other_host(listed));
	/* This refusal comes first, as --new-cluster would not end it. */
	if (n->trust == nullptr && !member->insecure)
		return check_exposure(n, member, endpoints, err);
	return RK_OK;
}
