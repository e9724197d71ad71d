/* invite.c - issue certificates to new members and clients, and renew those
 * of members. */

#include "member/certs/invite.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/line_text.h"
#include "base/mem.h"
#include "member/certs/cert_warnings.h"
#include "member/certs/invitations.h"
#include "member/certs/new_ids.h"
#include "member/node/parser.h"
#include "member/reply/reply.h"
#include "net/tls/cert_dir.h"
#include "net/tls/lists.h"
#include "net/tls/secret.h"
#include "net/tls/trust.h"

#define PEM_BYTES (64U << 10)

/* The names of a member besides that in its address. */
#define NAMES_MOST 32

/* If revocations and tokens have more bytes, a thread puts them into an
 * answer. */
#define SHORT_LISTS_BYTES (1U << 20)

/* Read a file of the directory of certificates. */
static enum rk_code
read_file(const struct node *n, const char *name, size_t max,
	  struct bytes *text, struct rk_error *err)
{
	char *path = file_path(n->settings.tls, name);
	enum rk_code rc = trust_file_read(path, max, text, err);

	mem_free(path);
	return rc;
}

/* The request's body. Null: the request was answered, as the body is not valid,
 * or this member cannot sign. A client then asks the next member. */
static json_t *
accept_request(struct node *n, struct inbound_request *r)
{
	struct bytes key = {};
	struct rk_error err;
	json_t *body = nullptr;
	const enum rk_code rc = n->settings.tls[0] == '\0'
					? RK_ABSENT
					: read_file(n, TLS_AUTHORITY_KEY,
						    PEM_BYTES, &key, &err);

	if (rc == RK_ABSENT)
		reply_problem(n, r, PROBLEM_FORBIDDEN,
			      "ask the member that has it, or use raft-cert "
			      "there",
			      "member %" PRIu64 " has no key of the authority",
			      n->self.id);
	else if (rc)
		reply_problem(n, r, PROBLEM_FORBIDDEN, nullptr,
			      "member %" PRIu64 " cannot sign: %s", n->self.id,
			      err.text);
	else if (json_read(inbound_body(r), LIMIT_ADMIN_BODY_BYTES, &body,
			   &err))
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr, "%s",
			      err.text);
	authority_wipe(&key);
	return body;
}

/* ---- inviting ---- */

/* Read the field `address` as a URL, and find its host. */
static enum rk_code
read_address(const json_t *body, char url[LIMIT_URL_BYTES],
	     char host[LIMIT_URL_BYTES], struct rk_error *err)
{
	const char *address;

	if (json_get_text(body, "address", &address, err))
		return err->code;
	if (!url_complete(address, strlen(address), url) || !url_is_valid(url))
		return error_set(err, RK_USAGE, "not an id and HOST:PORT");
	url_copy_host(url, host);
	return RK_OK;
}

static enum rk_code
read_client(const json_t *body, struct who *who, struct rk_error *err)
{
	const json_t *keys = json_object_get(body, "keys"), *pattern;
	const char *name, *scope;
	size_t i;

	if (json_get_text(body, "client", &name, err) ||
	    json_get_text(body, "scope", &scope, err))
		return err->code;
	if (!who_name_is_valid(name) || !who_scope_read(scope, &who->scope))
		return error_set(err, RK_USAGE,
				 "not the name and the scope of a client");
	snprintf(who->name, sizeof who->name, "%s", name);
	if (keys != nullptr && json_array_size(keys) == 0)
		return error_set(err, RK_USAGE, "keys: not a list of patterns");
	json_array_foreach(keys, i, pattern)
	{
		if (!json_is_string(pattern) ||
		    strlen(json_string_value(pattern)) !=
			    json_string_length(pattern))
			return error_set(err, RK_USAGE, "keys: not a pattern");
		if (who_add_keys(who, json_string_value(pattern), err))
			return err->code;
	}
	return RK_OK;
}

/* Read whom to invite: a client, any member, or a certain one at `url`. */
static enum rk_code
read_guest(const json_t *body, struct invitation *i, char url[LIMIT_URL_BYTES],
	   struct rk_error *err)
{
	rk_id id;

	if (json_object_get(body, "client") != nullptr)
		return read_client(body, &i->guest, err);
	/* Only on request: a misspelled field must not invite any member. */
	if (json_is_true(json_object_get(body, "any_member"))) {
		i->guest = (struct who){.scope = SCOPE_MEMBER};
		return RK_OK;
	}
	if (json_get_u64(body, "id", LIMIT_NUMBER, &id, err))
		return err->code;
	if (id == 0)
		return error_set(err, RK_USAGE, "not an id and HOST:PORT");
	i->guest = who_member(id);
	return read_address(body, url, i->host, err);
}

/* Write the pin of this member's certificate. A new member recognises this
 * member by the pin, as it does not know the authority yet. */
static bool
own_pin(const struct node *n, struct bytes *pin)
{
	struct bytes cert = {};
	struct rk_error ignored;
	bool ok = read_file(n, TLS_CERT, PEM_BYTES, &cert, &ignored) == RK_OK &&
		  authority_cert_pin((struct slice){cert.data, cert.len}, pin);

	bytes_close(&cert);
	return ok;
}

/* Whether the asker could pose as another member with this invitation, and
 * remain that after its own revocation. A signer can do so anyway. */
static bool
takes_other_id(const struct node *n, rk_id asker, rk_id id)
{
	return id != 0 && id != asker && asker != n->self.id &&
	       (addresses_find(&n->addresses, id) != nullptr ||
		id == n->self.id ||
		cert_dir_has_valid(n->settings.tls, id, clock_wall_ms()));
}

void
invite_handle(struct node *n, struct inbound_request *r)
{
	struct invitation i = {.host = ""};
	char url[LIMIT_URL_BYTES] = "", secret[SECRET_BYTES];
	struct bytes pin = {};
	struct rk_error err;
	json_t *body;

	if (inbound_member(r) == 0) {
		/* Anybody who can create members gains their rights. */
		reply_problem(
			n, r, PROBLEM_FORBIDDEN,
			"run this on a member's host, with that member's --tls",
			"only members invite others");
		return;
	}
	if ((body = accept_request(n, r)) == nullptr)
		return;
	if (read_guest(body, &i, url, &err)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr, "%s",
			      err.text);
	} else if (takes_other_id(n, inbound_member(r), i.guest.member)) {
		reply_problem(n, r, PROBLEM_FORBIDDEN,
			      "run this on a host with the CA's key",
			      "%s exists, so only it or a signer may invite it",
			      i.guest.name);
	} else if (!secret_make(secret) || !own_pin(n, &pin)) {
		reply_problem(n, r, PROBLEM_INTERNAL, nullptr,
			      "cannot make an invitation");
	} else {
		i.is_bound = i.host[0] != '\0' &&
			     i.guest.member != inbound_member(r);
		invitations_add(n, &i, inbound_member(r), secret);
		trace_line(n->trace, TRACE_INFO,
			   "invited %s%s%s, for an hour, as member %" PRIu64
			   " has asked",
			   i.guest.name[0] != '\0' ? i.guest.name : "a member",
			   i.host[0] != '\0' ? " at " : "", i.host,
			   inbound_member(r));
		reply_json(n, r,
			   json_pack("{s:I, s:s, s:s, s:s#, s:s}", "id",
				     (json_int_t)i.guest.member, "address", url,
				     "inviter", n->url, "pin", pin.data,
				     (int)pin.len, "secret", secret));
	}
	secret_wipe(secret, sizeof secret);
	bytes_close(&pin);
	json_decref(body);
}

/* ---- signing ---- */

/* Add a file of the directory to an answer, if it is there and is text. Any
 * thread may call this: of the node it uses only what never changes. */
static enum rk_code
add_file(const struct node *n, struct bytes *out, const char *key,
	 const char *name, struct rk_error *err)
{
	struct bytes text = {};
	enum rk_code rc = read_file(n, name, LISTS_BYTES, &text, err);

	if (!rc && line_text_prefix(text.data, text.len) == text.len)
		json_put_text(out, key, (const char *)text.data, text.len);
	else if (!rc)
		trace_line(n->trace, TRACE_WARNING,
			   "%s is not UTF-8, so the new member does not get it",
			   name);
	authority_wipe(&text);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* An answer that has the authority and a new certificate. */
struct answer {
	struct job job;
	struct node *node;
	struct inbound_request *request;
	struct bytes body;
	bool is_for_member;
	struct rk_error error; /* Why there is no answer; or RK_OK. */
};

static void
add_lists(struct job *job)
{
	struct answer *a = (struct answer *)job;
	struct rk_error err;

	if (add_file(a->node, &a->body, "revoked", TLS_REVOKED, &err) ||
	    (a->is_for_member &&
	     add_file(a->node, &a->body, "tokens", TLS_TOKENS, &err))) {
		trace_line(a->node->trace, TRACE_WARNING,
			   "%s; the certificate is not sent", err.text);
		a->error = err;
	}
}

/* Send the answer or its error, and free it. */
static void
send_answer(struct job *job)
{
	struct answer *a = (struct answer *)job;
	const enum rk_code rc = a->error.code;

	if (rc) {
		reply_problem(a->node, a->request,
			      rc == RK_USAGE    ? PROBLEM_BAD_REQUEST
			      : rc == RK_DENIED ? PROBLEM_FORBIDDEN
						: PROBLEM_INTERNAL,
			      nullptr, "%s", a->error.text);
	} else {
		bytes_append_text(&a->body, "}\n");
		reply_send_long(a->node, a->request, "application/json",
				&a->body);
	}
	bytes_close(&a->body);
	mem_free(a);
}

static bool
has_long_lists(const struct node *n)
{
	const struct lists *l = trust_lists(n->trust);

	return l->of[LIST_REVOKED].len + l->of[LIST_TOKENS].len >
	       SHORT_LISTS_BYTES;
}

/* Answer with `cert` and the authority. If `cert` is empty, it is signed first.
 * A newcomer also gets the lists: it must not accept those whom the others
 * refuse. */
static void
sign(struct node *n, struct inbound_request *r, struct slice request,
     const struct cert_spec *spec, bool gives_key, struct bytes *cert)
{
	const bool is_new = spec->like.data == nullptr,
		   must_sign = cert->len == 0;
	struct answer *a = mem_alloc(1, sizeof *a);
	struct rk_error err;

	*a = (struct answer){.job = {.run = add_lists, .done = send_answer},
			     .node = n,
			     .request = r,
			     .is_for_member = spec->who.scope == SCOPE_MEMBER};
	bytes_append_char(&a->body, '{');
	if (add_file(n, &a->body, "authority", TLS_AUTHORITY, &err) ||
	    (gives_key &&
	     add_file(n, &a->body, "authority_key", TLS_AUTHORITY_KEY, &err)) ||
	    (must_sign &&
	     cert_dir_sign(n->settings.tls, request, spec, cert, &err))) {
		a->error = err;
		cert->len = 0;
	} else {
		if (must_sign)
			trace_line(n->trace, TRACE_INFO,
				   "issued a certificate to %s%s",
				   spec->who.name,
				   gives_key ? ", with the CA's key" : "");
		json_put_text(&a->body, "cert", (const char *)cert->data,
			      cert->len);
		if (is_new && a->is_for_member &&
		    cert_dir_has_file(n->settings.tls, TLS_SHARE_KEY))
			json_put_bool(&a->body, "shares_key", true);
		cert_warnings_look_soon(n);
	}
	if (is_new && !a->error.code) {
		if (has_long_lists(n) && parser_submit(n, &a->job))
			return;
		add_lists(&a->job);
	}
	send_answer(&a->job);
}

/* Check that the guest is of the kind that was invited, and find the host of a
 * member. */
static enum rk_code
check_guest(const struct invitation *i, const json_t *body,
	    char host[LIMIT_URL_BYTES], struct rk_error *err)
{
	const bool is_member = i->guest.scope == SCOPE_MEMBER;
	char url[LIMIT_URL_BYTES];

	memcpy(host, i->host, LIMIT_URL_BYTES);
	if (json_object_get(body, "address") == nullptr)
		return is_member && host[0] == '\0'
			       ? error_set(err, RK_USAGE,
					   "this invitation is for a member, "
					   "which must name its address")
			       : RK_OK;
	if (!is_member)
		return error_set(err, RK_USAGE,
				 "this invitation is for a client");
	if (read_address(body, url, host, err))
		return err->code;
	if (i->host[0] != '\0' && strcmp(host, i->host) != 0)
		return error_set(err, RK_USAGE,
				 "this invitation is for the host %.200s",
				 i->host);
	return RK_OK;
}

static struct slice
slice_of_text(const char *text)
{
	return (struct slice){(const uint8_t *)text, strlen(text)};
}

/* Add the host's other names, unless another member has chosen the host. A name
 * that could be in no address is left out. */
static void
add_names(const struct invitation *i, const json_t *body,
	  const char *hosts[NAMES_MOST + 2])
{
	const json_t *names = json_object_get(body, "names");
	char url[LIMIT_URL_BYTES + 1];
	size_t count = 1, at;

	if (i->is_bound)
		return;
	for (at = 0; at < json_array_size(names) && count <= NAMES_MOST; at++) {
		const char *name = json_string_value(json_array_get(names, at));

		if (name == nullptr || strcmp(name, hosts[0]) == 0)
			continue;
		snprintf(url, sizeof url,
			 strchr(name, ':') != nullptr ? "http://[%s]:1"
						      : "http://%s:1",
			 name);
		if (url_is_valid(url))
			hosts[count++] = name;
	}
}

/* A member whose certificate has expired keeps its id. It proves that id with
 * the old certificate and its key. */
static enum rk_code
read_old_id(const struct node *n, const struct invitation *i, struct slice old,
	    struct slice request, rk_id *id, struct rk_error *err)
{
	struct cert_info facts;

	if (!cert_dir_has_issued(n->settings.tls, old, &facts) ||
	    facts.who.member == 0 || !authority_request_matches(request, old))
		return error_set(err, RK_REJECTED,
				 "that is no member of this cluster");
	if (revocations_refuse(trust_revocations(n->trust), old))
		return error_set(err, RK_REJECTED, "%s was revoked",
				 facts.who.name);
	if (i->guest.scope != SCOPE_MEMBER ||
	    (i->guest.member != 0 && i->guest.member != facts.who.member))
		return error_set(err, RK_USAGE, "this invitation is for %s",
				 i->guest.name);
	*id = facts.who.member;
	return RK_OK;
}

/* Only an invitation that this member has asked for itself carries the key.
 * Otherwise a witness could get the key by inviting a data member. */
static bool
may_give_key(const struct node *n, const struct inbound_request *r,
	     const struct invitation *i, const json_t *body, rk_id id)
{
	return json_is_true(json_object_get(body, "signer")) &&
	       i->guest.scope == SCOPE_MEMBER && i->asker == n->self.id &&
	       !witness_is_self(n, id) && inbound_is_encrypted(r) &&
	       cert_dir_has_file(n->settings.tls, TLS_SHARE_KEY) &&
	       /* The first use of the invitation decides. */
	       (i->cert.len == 0 || i->gives_key);
}

/* Sign for the guest, which is member `id`, or a client. */
static void
admit(struct node *n, struct inbound_request *r, struct invitation *i,
      const json_t *body, const char *host, rk_id id)
{
	const char *hosts[NAMES_MOST + 2] = {host};
	const bool is_member = i->guest.scope == SCOPE_MEMBER;
	const bool gives_key = may_give_key(n, r, i, body, id);
	struct cert_spec spec = {.who = is_member ? who_member(id) : i->guest,
				 .hosts = is_member ? hosts : nullptr,
				 .after = trust_revocations(n->trust),
				 .is_renewable = !is_member};

	add_names(i, body, hosts);
	/* Unless a member has invited a certain other one, the guest gets the
	 * lifetime with which the cluster was set up. */
	if (!i->is_bound)
		spec.valid_ms =
			1000 *
			(uint64_t)cert_life_s(
				(int64_t)(trust_from_ms(n->trust) / 1000),
				(int64_t)(trust_until_ms(n->trust) / 1000));
	if (i->cert.len == 0)
		i->gives_key = gives_key;
	sign(n, r, slice_of_text(json_optional_text(body, "request")), &spec,
	     gives_key, &i->cert);
	if (is_member && i->cert.len > 0) {
		i->guest = spec.who;
		memcpy(i->host, host, sizeof i->host);
	}
}

static void join(struct node *n, struct inbound_request *r, rk_id reserved);

static void
redeem(struct node *n, struct inbound_request *r, struct invitation *i,
       const json_t *body, rk_id reserved)
{
	const struct slice request =
		slice_of_text(json_optional_text(body, "request"));
	const struct slice old =
		slice_of_text(json_optional_text(body, "cert"));
	char host[LIMIT_URL_BYTES];
	struct rk_error err;
	rk_id id;

	if (i->id == 0)
		i->id = reserved;
	id = i->guest.member != 0 ? i->guest.member : i->id;
	if (check_guest(i, body, host, &err) ||
	    (old.len > 0 && read_old_id(n, i, old, request, &id, &err)))
		reply_error(n, r,
			    err.code == RK_USAGE ? PROBLEM_BAD_REQUEST
						 : PROBLEM_CONFLICT,
			    &err);
	else if (i->guest.scope == SCOPE_MEMBER && id == 0)
		new_ids_ask(n, r, join);
	else
		admit(n, r, i, body, host, id);
}

/* `reserved` is the id for a guest that needs one; 0: there is none yet. */
static void
join(struct node *n, struct inbound_request *r, rk_id reserved)
{
	const char *secret, *request;
	struct invitation *i;
	struct rk_error err;
	json_t *body;

	if ((body = accept_request(n, r)) == nullptr)
		return;
	if (json_get_text(body, "secret", &secret, &err) ||
	    json_get_text(body, "request", &request, &err)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr, "%s",
			      err.text);
	} else if ((i = invitations_find(n, secret)) == nullptr ||
		   (i->cert.len > 0 &&
		    !authority_request_matches(
			    slice_of_text(request),
			    (struct slice){i->cert.data, i->cert.len}))) {
		reply_problem(n, r, PROBLEM_FORBIDDEN,
			      "each works once, for an hour, and until the "
			      "member that issued it stops",
			      "no such invitation");
	} else {
		redeem(n, r, i, body, reserved);
	}
	json_decref(body);
}

void
invite_join_handle(struct node *n, struct inbound_request *r)
{
	join(n, r, 0);
}

void
invite_renew_handle(struct node *n, struct inbound_request *r)
{
	struct cert_spec spec = {.who = who_member(inbound_member(r))};
	struct bytes cert = {};
	const char *request, *old;
	struct rk_error err;
	json_t *body;

	if (spec.who.member == 0) {
		/* The request was in clear text; the member then uses TLS. */
		reply_problem(n, r,
			      n->trust != nullptr ? PROBLEM_TLS_REQUIRED
						  : PROBLEM_FORBIDDEN,
			      nullptr,
			      "only a member with a certificate gets a new "
			      "one here");
		return;
	}
	if ((body = accept_request(n, r)) == nullptr)
		return;
	if (json_get_text(body, "request", &request, &err) ||
	    json_get_text(body, "cert", &old, &err)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr, "%s",
			      err.text);
	} else {
		spec.like = slice_of_text(old);
		sign(n, r, slice_of_text(request), &spec, false, &cert);
	}
	bytes_close(&cert);
	json_decref(body);
}
