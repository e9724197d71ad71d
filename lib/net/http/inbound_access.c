/* inbound_access.c - decide whether a request is allowed.
 *
 * A client is identified by its certificate, by the token of a request, or as a
 * local user. */

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/mem.h"
#include "net/http/inbound_parts.h"
#include "net/tls/names.h"

#define BEARER "Bearer "
#define BASIC  "Basic "

#define KEY_PREFIX "/v1/keys/"

/* ---- certificates, tokens and scopes ---- */

void
access_set_scope(struct link *l, enum who_scope scope)
{
	static const struct who anonymous[] = {
		[SCOPE_NONE] = {.scope = SCOPE_NONE},
		[SCOPE_READ] = {.scope = SCOPE_READ},
		[SCOPE_APPEND] = {.scope = SCOPE_APPEND},
		[SCOPE_ADMIN] = {.scope = SCOPE_ADMIN},
		[SCOPE_MEMBER] = {.scope = SCOPE_MEMBER},
	};

	mem_free(l->own_who);
	l->own_who = nullptr;
	l->who = &anonymous[scope];
}

struct who *
access_identify(struct link *l)
{
	if (l->own_who == nullptr)
		l->own_who = mem_alloc(1, sizeof *l->own_who);
	*l->own_who = (struct who){.scope = SCOPE_NONE};
	l->who = l->own_who;
	return l->own_who;
}

/* Have the certificate verified again when it expires, unless all are verified
 * again well before that. It is still valid during its last second. */
static void
note_expiry(struct link *l)
{
	const int64_t until_s = l->validity.until_s;
	const uint64_t end_ms = 1000 * (uint64_t)(until_s + 1);
	const uint64_t wall_ms = clock_wall_ms();

	if (until_s <= 0 || end_ms > wall_ms + 2 * VERIFY_STEP_MS)
		return;
	l->expires_ms =
		clock_now_ms() + (end_ms > wall_ms ? end_ms - wall_ms : 0);
	if (l->expires_ms < l->in->reap_ms)
		l->in->reap_ms = l->expires_ms;
}

void
access_verify(struct link *l)
{
	struct who *who = access_identify(l);
	char why[TLS_WHY_BYTES];

	if (tls_session_verify(l->conn.tls, l->in->trust, who, why)) {
		l->validity = tls_session_validity(l->conn.tls);
		note_expiry(l);
		return;
	}
	l->has_expired = who->has_expired;
	access_set_scope(l, SCOPE_NONE);
	l->refusal = mem_strdup(why);
	inbound_warn(l->in, "client refused", why);
}

void
access_verify_again(struct link *l)
{
	if (!l->must_verify)
		return;
	l->must_verify = false;
	access_verify(l);
	if (l->refusal != nullptr)
		link_close(l);
}

bool
inbound_is_encrypted(const struct inbound_request *r)
{
	return !inbound_is_gone(r) && r->link->conn.tls != nullptr;
}

const char *
inbound_certified(const struct inbound_request *r, struct validity *validity)
{
	const struct link *l = r->link;

	if (inbound_is_gone(r) || l->validity.until_s == 0 ||
	    l->who->scope == SCOPE_NONE || l->who->scope == SCOPE_MEMBER)
		return nullptr;
	*validity = l->validity;
	return l->who->name;
}

/* The credentials of a request in this scheme; null: it has none. */
static const char *
credentials_of(const struct inbound_request *r, const char *scheme)
{
	const char *value = inbound_header(r, "Authorization");

	if (value == nullptr || strncasecmp(value, scheme, strlen(scheme)) != 0)
		return nullptr;
	value += strlen(scheme);
	return value + strspn(value, " ");
}

/* Whether this is a write by the HTTP backend of Terraform, which can send a
 * token only as a password. A browser sends these methods and this header for a
 * foreign page only after a CORS preflight, which no member grants. */
static bool
is_of_backend(const struct inbound_request *r)
{
	if (strncmp(r->path, KEY_PREFIX, strlen(KEY_PREFIX)) != 0)
		return false;
	return r->method == INBOUND_LOCK || r->method == INBOUND_UNLOCK ||
	       r->method == INBOUND_DELETE ||
	       inbound_header(r, "Content-MD5") != nullptr;
}

/* The request's Basic credentials; null: it has none that count. A browser
 * sends a password by itself, also for the pages of others. So a password
 * allows no write that such a page could cause. */
static const char *
login_of(const struct inbound_request *r)
{
	bool only_reads = r->method == INBOUND_GET || r->method == INBOUND_HEAD;

	if (!(only_reads || is_of_backend(r)) || r->link->conn.tls == nullptr)
		return nullptr;
	return credentials_of(r, BASIC);
}

static bool
has_token(const struct inbound_request *r)
{
	return r->link->in->trust != nullptr &&
	       (credentials_of(r, BEARER) != nullptr || login_of(r) != nullptr);
}

/* Find the owner of the request's token, which may be the password of a login
 * with any name. */
static bool
find_bearer(const struct inbound_request *r, struct who *bearer)
{
	const char *token = credentials_of(r, BEARER), *login = login_of(r);
	struct bytes plain = {};
	bool is_found;

	if (login != nullptr &&
	    bytes_decode_base64(&plain, login, strlen(login))) {
		bytes_append_char(&plain, '\0');
		token = strchr((const char *)plain.data, ':');
		if (token != nullptr)
			token++;
	}
	is_found = token != nullptr &&
		   trust_find_token(r->link->in->trust, token, bearer);
	bytes_close(&plain);
	return is_found;
}

/* The scope of the connection. A member may do everything, but a request that
 * it forwards is limited to the scope of its client. An unknown scope grants
 * nothing. */
static enum who_scope
link_scope(const struct inbound_request *r)
{
	enum who_scope least = r->link->who->scope, scope;
	const char *value = nullptr;

	if (least != SCOPE_MEMBER)
		return least;
	while ((value = request_header(r, INBOUND_SCOPE, value)) != nullptr) {
		scope = SCOPE_MEMBER;
		while (scope > SCOPE_NONE &&
		       strcmp(value, who_scope_name(scope)) != 0)
			scope--;
		if (scope < least)
			least = scope;
	}
	return least;
}

/* Whether a name can be used as it is in JSON, in a header and on a
 * terminal. */
static bool
is_plain_name(const char *name)
{
	const char *p = name;

	while (*p >= ' ' && *p <= '~' && *p != '"' && *p != '\\')
		p++;
	return *p == '\0' && p - name < WHO_NAME_BYTES;
}

/* If a member has forwarded the request, replace `who` by its client. */
static void
find_forwarded(const struct inbound_request *r, struct who *who)
{
	const char *name = inbound_header(r, INBOUND_CLIENT);
	const char *keys = inbound_header(r, INBOUND_KEYS);

	if (name == nullptr && keys == nullptr &&
	    inbound_header(r, INBOUND_SCOPE) == nullptr &&
	    inbound_header(r, "Raft-Forwarded") == nullptr)
		return;
	*who = (struct who){.scope = link_scope(r)};
	if (name != nullptr && r->link->who->member != 0 && is_plain_name(name))
		snprintf(who->name, sizeof who->name, "%s", name);
	if (keys != nullptr &&
	    (!who_read_keys(keys, who) ||
	     request_header(r, INBOUND_KEYS, keys) != nullptr))
		who->scope = SCOPE_NONE;
}

static bool
has_more_rights(const struct who *a, const struct who *b)
{
	if (a->scope != b->scope)
		return a->scope > b->scope;
	return a->keys[0] == '\0' && b->keys[0] != '\0';
}

/* Replace `who` by the owner of the request's token, if that has more rights.
 * Not inline: `bearer` would be zeroed for requests without a token, too. */
static __attribute__((noinline)) void
prefer_bearer(const struct inbound_request *r, struct who *who)
{
	struct who bearer;

	if (find_bearer(r, &bearer) && has_more_rights(&bearer, who))
		*who = bearer;
}

bool
inbound_client(const struct inbound_request *r, struct who *who)
{
	if (inbound_is_gone(r) || r->link->in->trust == nullptr) {
		who->scope =
			inbound_is_gone(r) ? SCOPE_NONE : r->link->who->scope;
		who->member = 0;
		who->name[0] = who->keys[0] = '\0';
		return false;
	}
	*who = *r->link->who;
	/* Over loopback the user may be a proxy's, and so is no author. */
	if (r->link->is_user && r->link->is_loopback)
		who->name[0] = '\0';
	if (who->scope == SCOPE_MEMBER)
		find_forwarded(r, who);
	if (has_token(r))
		prefer_bearer(r, who);
	/* A certificate that was refused has a name, too. */
	if (who->scope == SCOPE_NONE)
		who->name[0] = '\0';
	return who->name[0] != '\0';
}

bool
inbound_is_from_member(const struct inbound_request *r)
{
	return !inbound_is_gone(r) && r->link->who->member != 0 &&
	       r->link->who->scope == SCOPE_MEMBER;
}

enum who_scope
inbound_scope(const struct inbound_request *r)
{
	struct who who;

	inbound_client(r, &who);
	return who.scope;
}

static struct head_fault
allow(struct link *l, const struct who *who)
{
	if (!l->is_known && who->scope > SCOPE_NONE) {
		l->is_known = true;
		l->client += hash_bytes(who->name, strlen(who->name));
	}
	return (struct head_fault){};
}

struct head_fault
access_check(struct inbound_request *r)
{
	struct link *l = r->link;
	struct inbound *in = l->in;
	struct head_fault fault = {PROBLEM_FORBIDDEN, in->refusal};
	const enum who_scope wanted = r->route.scope;
	const struct who *who = l->who;
	struct who bearer;

	if (in->trust == nullptr && who->scope == SCOPE_MEMBER)
		return allow(l, who);
	/* The token may open other keys than the certificate. */
	if (who->keys[0] != '\0' && has_token(r))
		l->has_token = true;
	if (link_scope(r) >= wanted)
		return allow(l, who);
	if (who->scope >= wanted) {
		snprintf(in->refusal, sizeof in->refusal,
			 "a client of member %" PRIu64
			 " has the scope %s, and this needs %s",
			 who->member, who_scope_name(link_scope(r)),
			 who_scope_name(wanted));
		return fault;
	}
	if (has_token(r) && !find_bearer(r, &bearer)) {
		fault.why = "the token is not known here, or was revoked";
		return fault;
	}
	if (has_token(r))
		who = &bearer;
	if (who->scope >= wanted) {
		l->has_token = true;
		return allow(l, who);
	}
	if (!has_token(r) && l->refusal != nullptr) {
		fault.why = l->refusal;
		/* The certificate is the forwarder's, and not its client's. */
		if (inbound_header(r, "Raft-Forwarded") != nullptr)
			fault.kind = PROBLEM_NO_LEADER;
		else if (l->has_expired)
			fault.kind = PROBLEM_EXPIRED;
	} else if (in->trust == nullptr && wanted == SCOPE_MEMBER) {
		users_explain(l, SCOPE_ADMIN);
	} else if (l->is_user && !has_token(r) && wanted != SCOPE_MEMBER) {
		users_explain(l, wanted);
	} else if (who->name[0] != '\0') {
		snprintf(in->refusal, sizeof in->refusal,
			 "%s has the scope %s, and this needs %s", who->name,
			 who_scope_name(who->scope), who_scope_name(wanted));
	} else {
		snprintf(in->refusal, sizeof in->refusal,
			 "this needs a certificate or a token with the scope "
			 "%s",
			 who_scope_name(wanted));
		/* No token has the scope of a member. */
		if (wanted != SCOPE_MEMBER)
			fault.kind = PROBLEM_UNAUTHORIZED;
	}
	return fault;
}

enum who_scope
inbound_user_scope(const struct inbound_request *r)
{
	const struct link *l = r->link;

	return l->is_user && !l->is_loopback ? l->who->scope : SCOPE_NONE;
}

rk_id
inbound_member(const struct inbound_request *r)
{
	return link_scope(r) == SCOPE_MEMBER ? r->link->who->member : 0;
}

bool
inbound_speaks_for(const struct inbound_request *r, rk_id member)
{
	const struct who *who = r->link->who;

	return who->scope == SCOPE_MEMBER &&
	       (who->member == member || who->member == 0);
}

/* ---- Host and Origin ---- */

/* A web page can point its own name at our address, to send requests here (DNS
 * rebinding). Such requests have that name as their Host, so only known names
 * are served. Requests from a page of another origin are refused. */

static void
add_name(struct inbound_hosts *h, const void *name, size_t len)
{
	const struct slice s = {name, len};

	h->any_number |= head_word_is(s, "0.0.0.0") || head_word_is(s, "::") ||
			 head_word_is(s, "[::]");
	bytes_append(&h->names, name, len);
	bytes_append_char(&h->names, '\0');
}

void
access_hosts_init(struct inbound_hosts *h, const char *host, const char *more)
{
	struct slice name;

	add_name(h, "localhost", strlen("localhost"));
	add_name(h, host, strlen(host));
	while (more != nullptr) {
		more = bytes_list_part(more, &name);
		if (name.len > 0)
			add_name(h, name.data, name.len);
	}
}

/* Whether `text` is a numeric address that this server may have. */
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

/* The characters of a host (RFC 3986, 3.2.2): those of usual names, and all. */
#define NAME_CHARACTERS                                                        \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"
#define HOST_CHARACTERS NAME_CHARACTERS "~%!$&'()*+,;="

/* The length of the host in `host:port` or `[host]:port`, where the port may be
 * empty or missing. False if the text has another form. */
static bool
measure_host(const char *text, size_t *len)
{
	const char *rest;

	if (text[0] == '[') {
		*len = 1 + strspn(text + 1, HOST_CHARACTERS ":");
		if (text[(*len)++] != ']')
			return false;
	} else {
		*len = strspn(text, HOST_CHARACTERS);
	}
	rest = text + *len;
	if (*rest == ':')
		rest += 1 + strspn(rest + 1, "0123456789");
	return *rest == '\0';
}

/* With TLS, the names in the certificate are known, too. */
static bool
is_allowed(const struct link *l, struct slice text)
{
	char copy[LIMIT_URL_BYTES + sizeof "[]:65535"], *host = copy;
	const struct inbound_hosts *h = &l->in->hosts;
	char ignored[NAMES_BYTES];
	const char *name;
	size_t len, at;

	if (text.len >= sizeof copy)
		return false;
	memcpy(copy, text.data, text.len);
	copy[text.len] = '\0';
	if (!measure_host(copy, &len))
		return false;
	if (host[0] == '[') {
		host++;
		len -= 2;
	}
	host[len] = '\0';
	if (len == 0)
		return false;
	for (at = 0; at < h->names.len; at += strlen(name) + 1) {
		name = (const char *)h->names.data + at;
		if (strcasecmp(name, host) == 0)
			return true;
	}
	return number_is_allowed(h, host) ||
	       (l->conn.tls != nullptr &&
		names_cover(l->in->trust, host, ignored));
}

/* Only a usual name is quoted, as the text may become a page or a setting. */
static struct head_fault
refuse_host(struct inbound *in, struct slice host)
{
	char name[100];

	snprintf(name, sizeof name, "%.*s", (int)host.len, host.data);
	name[name[0] == '[' ? strspn(name, NAME_CHARACTERS "[:]")
			    : strspn(name, NAME_CHARACTERS)] = '\0';
	snprintf(
		in->refusal, sizeof in->refusal,
		"unknown Host '%s'; if that is a name of this member or of its "
		"proxy, add it to the member's setting allow-host",
		name);
	return (struct head_fault){PROBLEM_FORBIDDEN, in->refusal};
}

/* Whether the web page that sent the request came from this server. Anybody on
 * the way can forge a page that came in clear text, so that has no rights over
 * TLS. A proxy may have decrypted a request, so the reverse is fine. */
static bool
is_own_origin(const struct link *l, struct slice origin, struct slice host)
{
	const struct slice scheme = {origin.data, origin.len - host.len};

	return host.len > 0 && origin.len > host.len &&
	       (head_word_is(scheme, "https://") ||
		(head_word_is(scheme, "http://") && l->conn.tls == nullptr)) &&
	       strncasecmp((const char *)origin.data + scheme.len,
			   (const char *)host.data, host.len) == 0;
}

/* A GET for a page of another site may have no Origin. That page cannot read
 * the reply, but it can time it. It may only link to the status page. */
static bool
is_for_other_site(const struct inbound_request *r, const struct head *h)
{
	if (!head_lists(h, "Sec-Fetch-Site", "cross-site") &&
	    !head_lists(h, "Sec-Fetch-Site", "same-site"))
		return false;
	return strcmp(r->path, "/") != 0 ||
	       !head_lists(h, "Sec-Fetch-Mode", "navigate");
}

struct head_fault
access_hosts_check(const struct inbound_request *r, const struct head *h,
		   struct slice target_host)
{
	struct inbound *in = r->link->in;
	struct slice host = {nullptr, 0}, origin = {nullptr, 0};
	const size_t host_count = head_find(h, "Host", &host);
	const size_t origin_count = head_find(h, "Origin", &origin);
	size_t len;

	/* HTTP/1.0 needs no Host. That is safe, as browsers do not use it. */
	if (host_count > 1 || (host_count == 0 && !h->is_old))
		return (struct head_fault){
			PROBLEM_BAD_REQUEST,
			"exactly one Host header is required"};
	if (host_count > 0 && !is_allowed(r->link, host)) {
		if (measure_host(inbound_header(r, "Host"), &len))
			return refuse_host(in, host);
		return (struct head_fault){PROBLEM_BAD_REQUEST,
					   "the Host is not HOST or HOST:PORT"};
	}
	if (target_host.data != nullptr && !is_allowed(r->link, target_host))
		return refuse_host(in, target_host);
	if (origin_count > 1 ||
	    (origin_count == 1 && !is_own_origin(r->link, origin, host)) ||
	    is_for_other_site(r, h))
		return (struct head_fault){
			PROBLEM_FORBIDDEN,
			"requests from another Origin are refused"};
	return (struct head_fault){};
}
