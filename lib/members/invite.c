/* invite.c - issue certificates to new members, and renew those of existing
 * ones. */

#include "members/invite.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/line_text.h"
#include "base/mem.h"
#include "node/parser.h"
#include "node/reply.h"
#include "tls/cert_dir.h"
#include "tls/lists.h"
#include "tls/secret.h"
#include "tls/trust.h"

#define INVITES_MOST 16
#define INVITE_MS    3600000 /* An hour. */

#define PEM_BYTES (64U << 10)

/* If revocations and tokens have more bytes, a thread puts them into an
 * answer. */
#define SHORT_LISTS_BYTES (1U << 20)

struct invitation {
	rk_id id;
	char host[LIMIT_URL_BYTES]; /* By which others reach the member. */
	uint8_t hash[SECRET_HASH];
	uint64_t until_ms;
	/* The member that has asked for it, and how often that was revoked. */
	rk_id asker;
	size_t asker_revocations;
};

/* The open invitations, oldest first. They are lost when the process ends. */
struct invites {
	struct invitation open[INVITES_MOST];
	size_t count;
};

void
invites_open(struct node *n)
{
	n->invites = mem_alloc(1, sizeof *n->invites);
}

void
invites_close(struct node *n)
{
	mem_free(n->invites);
}

static void
drop(struct invites *all, size_t i)
{
	all->count--;
	memmove(&all->open[i], &all->open[i + 1],
		(all->count - i) * sizeof all->open[0]);
}

static size_t
count_revocations(const struct node *n, rk_id member)
{
	return revocations_of(trust_revocations(n->trust),
			      who_member(member).name, NULL);
}

/* Read a file of the directory of certificates. */
static enum rk_code
read_file(const struct node *n, const char *name, size_t max,
	  struct bytes *text, struct rk_error *err)
{
	char *path = file_path(n->settings.tls, name);
	enum rk_code rc = tls_file_read(path, max, text, err);

	mem_free(path);
	return rc;
}

/* The request's body. NULL: the request was answered, as the body is not valid,
 * or this member cannot sign. A client then asks the next member. */
static json_t *
accept_request(struct node *n, struct inbound_request *r)
{
	struct bytes key = {0};
	struct rk_error err;
	json_t *body = NULL;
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
		reply_problem(n, r, PROBLEM_FORBIDDEN, NULL,
			      "member %" PRIu64 " cannot sign: %s", n->self.id,
			      err.text);
	else if (json_read(inbound_body(r), LIMIT_ADMIN_BODY_BYTES, &body,
			   &err))
		reply_problem(n, r, PROBLEM_BAD_REQUEST, NULL, "%s", err.text);
	bytes_wipe(&key);
	return body;
}

/* ---- inviting ---- */

/* The host of `http://host:port`, without brackets. */
static void
copy_host(const char *url, char host[LIMIT_URL_BYTES])
{
	const char *start = url + strlen("http://");
	const char *end = strrchr(start, ':');

	if (start[0] == '[') {
		start++;
		end--;
	}
	snprintf(host, LIMIT_URL_BYTES, "%.*s", (int)(end - start), start);
}

/* Write the pin of this member's certificate. A new member recognises this
 * member by the pin, as it does not know the authority yet. */
static bool
own_pin(const struct node *n, struct bytes *pin)
{
	struct bytes cert = {0};
	struct rk_error ignored;
	bool ok = read_file(n, TLS_CERT, PEM_BYTES, &cert, &ignored) == RK_OK &&
		  cert_pin((struct slice){cert.data, cert.len}, pin);

	bytes_close(&cert);
	return ok;
}

void
invite_handle(struct node *n, struct inbound_request *r)
{
	struct invites *all = n->invites;
	struct invitation i = {.until_ms = n->now_ms + INVITE_MS};
	char url[LIMIT_URL_BYTES], secret[SECRET_BYTES];
	struct bytes pin = {0};
	struct rk_error err;
	const char *address;
	json_t *body;

	if (inbound_member(r) == 0) {
		/* Anybody who can create members gains their rights. */
		reply_problem(
			n, r, PROBLEM_FORBIDDEN,
			"run this on a member's host, with that member's --tls",
			"only members invite others");
		return;
	}
	if ((body = accept_request(n, r)) == NULL)
		return;
	if (json_get_u64(body, "id", LIMIT_NUMBER, &i.id, &err) ||
	    json_get_text(body, "address", &address, &err)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, NULL, "%s", err.text);
	} else if (i.id == 0 || !url_complete(address, strlen(address), url) ||
		   !url_is_valid(url)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, NULL,
			      "not an id and HOST:PORT");
	} else if (!secret_make(secret) || !own_pin(n, &pin)) {
		reply_problem(n, r, PROBLEM_INTERNAL, NULL,
			      "cannot make an invitation");
	} else {
		copy_host(url, i.host);
		secret_hash(secret, i.hash);
		i.asker = inbound_member(r);
		i.asker_revocations = count_revocations(n, i.asker);
		if (all->count == INVITES_MOST)
			drop(all, 0);
		all->open[all->count++] = i;
		trace_line(n->trace, TRACE_INFO,
			   "invited member %" PRIu64 " at %s, for an hour",
			   i.id, i.host);
		reply_json(n, r,
			   json_pack("{s:I, s:s, s:s, s:s#, s:s}", "id",
				     (json_int_t)i.id, "address", url,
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
	struct bytes text = {0};
	enum rk_code rc = read_file(n, name, LISTS_BYTES, &text, err);

	if (!rc && line_text_prefix(text.data, text.len) == text.len)
		json_put_text(out, key, (const char *)text.data, text.len);
	else if (!rc)
		trace_line(n->trace, TRACE_WARNING,
			   "%s is not UTF-8, so the new member does not get it",
			   name);
	bytes_close(&text);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* An answer that has the authority and a new certificate. */
struct answer {
	struct job job;
	struct node *node;
	struct inbound_request *request;
	struct bytes body;
	struct rk_error error; /* Why there is no answer; or RK_OK. */
};

static void
add_lists(struct job *job)
{
	struct answer *a = (struct answer *)job;
	struct rk_error err;

	if (add_file(a->node, &a->body, "revoked", TLS_REVOKED, &err) ||
	    add_file(a->node, &a->body, "tokens", TLS_TOKENS, &err)) {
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
			      NULL, "%s", a->error.text);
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

/* Sign a request for a certificate, and answer with that and the authority. A
 * new member also gets the lists: it must not accept clients that the others
 * refuse. */
static void
sign(struct node *n, struct inbound_request *r, const char *request,
     const struct cert_spec *spec)
{
	const bool is_new = spec->like.data == NULL;
	const struct slice text = {(const uint8_t *)request, strlen(request)};
	struct answer *a = mem_alloc(1, sizeof *a);
	struct bytes cert = {0};
	struct rk_error err;

	*a = (struct answer){.job = {.run = add_lists, .done = send_answer},
			     .node = n,
			     .request = r};
	bytes_append_char(&a->body, '{');
	if (add_file(n, &a->body, "authority", TLS_AUTHORITY, &err) ||
	    cert_dir_sign(n->settings.tls, text, spec, &cert, &err)) {
		a->error = err;
	} else {
		trace_line(n->trace, TRACE_INFO, "issued a certificate to %s",
			   spec->who.name);
		json_put_text(&a->body, "cert", (const char *)cert.data,
			      cert.len);
	}
	bytes_close(&cert);
	if (is_new && !a->error.code) {
		if (has_long_lists(n) && parser_submit(n, &a->job))
			return;
		add_lists(&a->job);
	}
	send_answer(&a->job);
}

/* Find the invitation for this secret, and remove it: it works once. A revoked
 * member must not come back with one that it has made before. */
static bool
redeem(struct node *n, const char *secret, struct invitation *found)
{
	struct invites *all = n->invites;
	uint8_t hash[SECRET_HASH];
	size_t i;

	secret_hash(secret, hash);
	for (i = 0; i < all->count; i++) {
		if (!secret_equal(all->open[i].hash, hash))
			continue;
		*found = all->open[i];
		drop(all, i);
		return n->now_ms < found->until_ms &&
		       count_revocations(n, found->asker) ==
			       found->asker_revocations;
	}
	return false;
}

void
invite_join_handle(struct node *n, struct inbound_request *r)
{
	const char *secret, *request;
	struct invitation i;
	struct rk_error err;
	json_t *body;

	if ((body = accept_request(n, r)) == NULL)
		return;
	if (json_get_text(body, "secret", &secret, &err) ||
	    json_get_text(body, "request", &request, &err)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, NULL, "%s", err.text);
	} else if (!redeem(n, secret, &i)) {
		reply_problem(n, r, PROBLEM_FORBIDDEN,
			      "each works once, for an hour, and until the "
			      "member that issued it stops",
			      "no such invitation");
	} else {
		const char *const hosts[] = {i.host, NULL};
		struct cert_spec spec = {.who = who_member(i.id),
					 .hosts = hosts,
					 .after = trust_revocations(n->trust)};

		sign(n, r, request, &spec);
	}
	json_decref(body);
}

void
invite_renew_handle(struct node *n, struct inbound_request *r)
{
	struct cert_spec spec = {.who = who_member(inbound_member(r))};
	const char *request, *old;
	struct rk_error err;
	json_t *body;

	if (spec.who.member == 0) {
		/* The request was in clear text; the member then uses TLS. */
		reply_problem(n, r,
			      n->trust != NULL ? PROBLEM_TLS_REQUIRED
					       : PROBLEM_FORBIDDEN,
			      NULL,
			      "only a member with a certificate gets a new "
			      "one here");
		return;
	}
	if ((body = accept_request(n, r)) == NULL)
		return;
	if (json_get_text(body, "request", &request, &err) ||
	    json_get_text(body, "cert", &old, &err)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, NULL, "%s", err.text);
	} else {
		spec.like = (struct slice){(const uint8_t *)old, strlen(old)};
		sign(n, r, request, &spec);
	}
	json_decref(body);
}
