/* inbound_access.c - who may ask for what.
 *
 * A client is known by its certificate, or by the token of a request. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/hash.h"
#include "base/mem.h"
#include "http/inbound_parts.h"

#define BEARER "Bearer "

void
access_judge(struct link *l)
{
	char why[TLS_WHY_BYTES];

	if (tls_session_verify(l->conn.tls, l->in->trust, &l->who, why))
		return;
	l->who = (struct who){.scope = SCOPE_NONE};
	l->refusal = mem_strdup(why);
	inbound_warn(l->in, "client refused", why);
}

void
access_judge_again(struct link *l)
{
	if (!l->is_doubted)
		return;
	l->is_doubted = false;
	access_judge(l);
	if (l->refusal != NULL)
		link_close(l);
}

/* The token of a request; NULL: it has none. */
static const char *
token_of(const struct inbound_request *r)
{
	const char *value = inbound_header(r, "Authorization");

	if (value == NULL || strncasecmp(value, BEARER, strlen(BEARER)) != 0)
		return NULL;
	value += strlen(BEARER);
	return value + strspn(value, " ");
}

/* What the connection allows. A member may do everything. But if it passes on a
 * request, its client must have the right, too. A scope that is not known here
 * gives no right. */
static enum who_scope
link_scope(const struct inbound_request *r)
{
	enum who_scope least = r->link->who.scope, scope;
	const char *value = NULL;

	if (least != SCOPE_MEMBER)
		return least;
	while ((value = request_header(r, INBOUND_SCOPE, value)) != NULL) {
		scope = SCOPE_MEMBER;
		while (scope > SCOPE_NONE &&
		       strcmp(value, scope_name(scope)) != 0)
			scope--;
		if (scope < least)
			least = scope;
	}
	return least;
}

enum who_scope
inbound_scope(const struct inbound_request *r)
{
	const struct trust *trust = r->link->in->trust;
	enum who_scope scope;
	struct who bearer;
	const char *token;

	if (inbound_is_gone(r))
		return SCOPE_NONE;
	if (trust == NULL)
		return SCOPE_MEMBER;
	scope = link_scope(r);
	token = token_of(r);
	if (token != NULL && trust_find_token(trust, token, &bearer) &&
	    bearer.scope > scope)
		return bearer.scope;
	return scope;
}

static struct head_fault
allow(struct link *l, const struct who *who)
{
	if (!l->is_known && who->scope > SCOPE_NONE) {
		l->is_known = true;
		l->client += hash_bytes(who->name, strlen(who->name));
	}
	return (struct head_fault){.why = NULL};
}

struct head_fault
access_check(struct inbound_request *r)
{
	struct link *l = r->link;
	struct inbound *in = l->in;
	struct head_fault fault = {PROBLEM_FORBIDDEN, in->refusal};
	enum who_scope wanted = SCOPE_MEMBER;
	const struct who *who = &l->who;
	const char *token;
	struct who bearer;

	if (in->trust == NULL)
		return allow(l, who);
	if (in->settings.scope != NULL)
		wanted = in->settings.scope(in->settings.context, r->method,
					    r->path);
	if (link_scope(r) >= wanted)
		return allow(l, who);
	if (who->scope >= wanted) {
		snprintf(in->refusal, sizeof in->refusal,
			 "a client of member %" PRIu64
			 " has the scope %s, and this needs %s",
			 who->member, scope_name(link_scope(r)),
			 scope_name(wanted));
		return fault;
	}
	token = token_of(r);
	if (token != NULL && !trust_find_token(in->trust, token, &bearer)) {
		fault.why = "the token is not known here, or was revoked";
		return fault;
	}
	if (token != NULL)
		who = &bearer;
	if (who->scope >= wanted) {
		l->has_token = true;
		return allow(l, who);
	}
	if (token == NULL && l->refusal != NULL) {
		fault.why = l->refusal;
	} else if (who->name[0] != '\0') {
		snprintf(in->refusal, sizeof in->refusal,
			 "%s has the scope %s, and this needs %s", who->name,
			 scope_name(who->scope), scope_name(wanted));
	} else {
		snprintf(in->refusal, sizeof in->refusal,
			 "this needs a certificate or a token with the scope "
			 "%s",
			 scope_name(wanted));
		/* No token makes its bearer a member. */
		if (wanted != SCOPE_MEMBER)
			fault.kind = PROBLEM_UNAUTHORIZED;
	}
	return fault;
}

rk_id
inbound_member(const struct inbound_request *r)
{
	return link_scope(r) == SCOPE_MEMBER ? r->link->who.member : 0;
}

bool
inbound_speaks_for(const struct inbound_request *r, rk_id member)
{
	const struct who *who = &r->link->who;

	return who->scope == SCOPE_MEMBER &&
	       (who->member == member || who->member == 0);
}
