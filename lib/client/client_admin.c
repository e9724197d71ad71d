/* client_admin.c - administer the cluster: membership, leadership, invitations,
 * and forgetting entries. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/line.h"
#include "base/quantity.h"
#include "client/client.h"
#include "raftkit_tls.h"
#include "tls/cert_dir.h"
#include "wire/codec_members.h"
#include "wire/problem.h"

/* ---- admin requests ---- */

/* An idempotent admin request with a small JSON reply. If `deadline` is set,
 * the request shares it with an earlier one. */
struct admin_request {
	const char *method;
	const char *path;
	const char *incarnation; /* "" or NULL: not sent. */
	bool dry_run;
	bool given_only; /* Do not follow a hint to the leader. */
	json_t *body;    /* Released by admin_send(); may be NULL. */
	const char *nothing_done;
	const char *maybe_done;
	struct client_deadline deadline;
	json_t *reply;
};

static void
write_url(struct bytes *url, const struct admin_request *d)
{
	bytes_append_text(url, d->path);
	if (d->dry_run)
		bytes_append_text(url, "?dry_run=1");
	if (d->incarnation && d->incarnation[0])
		bytes_printf(url, "%cincarnation=%s", d->dry_run ? '&' : '?',
			     d->incarnation);
	bytes_append_char(url, '\0');
}

/* Fill `err` for a malformed reply. The cluster did not reject the change, so
 * the outcome is unknown. */
static enum rk_code
admin_bad_reply(const struct rk_client *c, const struct admin_request *d,
		struct rk_error *err)
{
	client_bad_reply(c, err);
	if (d->dry_run)
		return err->code;
	err->code = RK_UNKNOWN;
	error_wrap(err, "outcome unknown");
	return error_hint(err, "%s", d->maybe_done);
}

/* On success the reply is in d->reply, until admin_end(). */
static enum rk_code
admin_send(struct rk_client *c, struct admin_request *d, struct rk_error *err)
{
	static const char *const headers[] = {"Content-Type: application/json",
					      NULL};
	struct client_request request = {.method = d->method,
					 .headers = headers,
					 .nothing_done = d->nothing_done,
					 .maybe_done = d->maybe_done,
					 .changes = !d->dry_run,
					 .given_only = d->given_only,
					 .is_idempotent = true};
	struct bytes text = {.data = NULL}, url = {.data = NULL};
	enum rk_code rc;

	if (d->deadline.end_ms == 0)
		d->deadline = client_deadline_begin(c);
	write_url(&url, d);
	request.path = (const char *)url.data;
	if (d->body != NULL) {
		json_write_steal(&text, d->body);
		request.body = (struct slice){text.data, text.len};
	}
	rc = client_call(c, &request, &d->deadline, err);
	bytes_close(&text);
	bytes_close(&url);
	if (rc != RK_OK)
		return rc;
	if (json_read(client_body(c), LIMIT_JSON_BYTES, &d->reply, err) !=
	    RK_OK)
		return admin_bad_reply(c, d, err);
	return RK_OK;
}

/* Release the reply; `rc` says whether it could be read. */
static enum rk_code
admin_end(const struct rk_client *c, struct admin_request *d, enum rk_code rc,
	  struct rk_error *err)
{
	json_decref(d->reply);
	return rc == RK_OK ? rc : admin_bad_reply(c, d, err);
}

/* ---- membership changes and leadership transfer ---- */

static const char *const kind_name[] = {
	[RK_MEMBER_LEARNER] = "learner",
	[RK_MEMBER_JOINING] = "joining",
	[RK_MEMBER_VOTER] = "voter",
};

/* Read `before` or `after` of the reply. */
static enum rk_code
read_side(const json_t *root, const char *name, size_t *voters,
	  size_t *learners, size_t *quorum, struct rk_error *err)
{
	json_t *side, *array;
	uint64_t n;

	if (json_get_object(root, name, &side, err) ||
	    json_get_array(side, "voters", &array, err))
		return err->code;
	*voters = json_array_size(array);
	if (json_get_array(side, "learners", &array, err) ||
	    json_get_u64(side, "quorum", LIMIT_MEMBERS, &n, err))
		return err->code;
	*learners = json_array_size(array);
	*quorum = (size_t)n;
	return RK_OK;
}

static enum rk_code
read_change(const json_t *root, struct rk_member_change *change,
	    struct rk_error *err)
{
	if (json_get_bool(root, "changed", &change->changed, err) ||
	    json_get_u64(root, "index", LIMIT_NUMBER, &change->index, err) ||
	    read_side(root, "before", &change->voters_before,
		      &change->learners_before, &change->quorum_before, err) ||
	    read_side(root, "after", &change->voters_after,
		      &change->learners_after, &change->quorum_after, err))
		return err->code;
	return RK_OK;
}

static enum rk_code
change_members(struct rk_client *c, struct admin_request *d,
	       struct rk_member_change *change, struct rk_error *err)
{
	d->nothing_done = "the membership is unchanged";
	d->maybe_done = "the membership may have changed; repeat the command "
			"to find out";
	if (admin_send(c, d, err) != RK_OK)
		return err->code;
	return admin_end(c, d, read_change(d->reply, change, err), err);
}

/* The same as a complete public call. */
static enum rk_code
call_change(struct rk_client *client, struct admin_request *d,
	    struct rk_member_change *change, struct rk_error *err)
{
	CLIENT_HELD struct rk_client *c = client_begin(client, err);

	if (c != NULL)
		return change_members(c, d, change, err);
	json_decref(d->body);
	return err->code;
}

static void
member_path(char path[64], rk_id id)
{
	snprintf(path, 64, "/v1/members/%" PRIu64, id);
}

enum rk_code
rk_client_member_add(struct rk_client *c, rk_id id, const char *url,
		     enum rk_member_kind kind, bool dry_run,
		     struct rk_member_change *change, struct rk_error *err)
{
	json_t *body = json_object();
	struct admin_request d = {.method = "POST",
				  .path = "/v1/members",
				  .dry_run = dry_run,
				  .body = body};

	json_object_set_new(body, "id", json_integer((json_int_t)id));
	/* json_string() fails if the URL is not UTF-8. Then send another
	 * invalid URL, so that the server reports the error. */
	if (json_object_set_new(body, "url", json_string(url)) < 0)
		json_object_set_new(body, "url", json_string("?"));
	json_object_set_new(body, "role", json_string(kind_name[kind]));
	return call_change(c, &d, change, err);
}

enum rk_code
rk_client_member_promote(struct rk_client *c, rk_id id, bool dry_run,
			 struct rk_member_change *change, struct rk_error *err)
{
	char path[64];
	struct admin_request d = {.method = "PUT",
				  .path = path,
				  .dry_run = dry_run,
				  .body = json_pack("{s:s}", "role", "voter")};

	member_path(path, id);
	return call_change(c, &d, change, err);
}

/* Ask the leader for the incarnation of the member. "" if the leader does not
 * know it, or there is no such member. */
static enum rk_code
find_incarnation(struct rk_client *c, rk_id id, struct admin_request *d,
		 char incarnation[MEMBER_INCARNATION], struct rk_error *err)
{
	const struct client_request request = {
		.path = "/v1/members?level=leader",
		.nothing_done = "the membership is unchanged"};
	const char *text;
	char name[24];
	json_t *root;

	d->deadline = client_deadline_begin(c);
	if (client_call_json(c, &request, &d->deadline, &root, err) != RK_OK)
		return err->code;
	snprintf(name, sizeof name, "%" PRIu64, id);
	text = json_string_value(
		json_object_get(json_object_get(root, "incarnations"), name));
	if (text != NULL && incarnation_is_valid(text))
		memcpy(incarnation, text, MEMBER_INCARNATION);
	json_decref(root);
	return RK_OK;
}

/* The request carries the member's incarnation, so a delayed request cannot
 * remove another member that has since taken the same id. */
enum rk_code
rk_client_member_remove(struct rk_client *client, rk_id id, bool dry_run,
			struct rk_member_change *change, struct rk_error *err)
{
	CLIENT_HELD struct rk_client *c = client_begin(client, err);
	char incarnation[MEMBER_INCARNATION] = "";
	char path[64];
	struct admin_request d = {.method = "DELETE",
				  .path = path,
				  .incarnation = incarnation,
				  .dry_run = dry_run};

	member_path(path, id);
	if (c == NULL || find_incarnation(c, id, &d, incarnation, err) != RK_OK)
		return err->code;
	return change_members(c, &d, change, err);
}

enum rk_code
rk_client_member_set(struct rk_client *c, const char *list, bool dry_run,
		     struct rk_member_change *change, struct rk_error *err)
{
	struct admin_request d = {
		.method = "PUT", .path = "/v1/members", .dry_run = dry_run};
	struct configuration sets;
	json_t *members;
	struct addresses a;
	char name[24];
	size_t i;

	if (members_parse(list, &sets, &a, err) != RK_OK)
		return err->code;
	d.body = json_object();
	members = json_object();
	for (i = 0; i < a.count; i++) {
		snprintf(name, sizeof name, "%" PRIu64, a.members[i].id);
		json_object_set_new(members, name,
				    json_string(a.members[i].url));
	}
	json_object_set_new(d.body, "members", members);
	return call_change(c, &d, change, err);
}

enum rk_code
rk_client_transfer(struct rk_client *client, rk_id to, bool dry_run,
		   rk_id *from, rk_id *leader, struct rk_error *err)
{
	CLIENT_HELD struct rk_client *c = client_begin(client, err);
	struct admin_request d = {.method = "POST",
				  .path = "/v1/leader/transfer",
				  .dry_run = dry_run,
				  .nothing_done = "the leader is unchanged",
				  .maybe_done =
					  "the leader may have changed; see: "
					  "raft-status"};
	enum rk_code rc;

	if (c == NULL)
		return err->code;
	d.body = json_object();
	if (to != 0)
		json_object_set_new(d.body, "to", json_integer((json_int_t)to));
	if (admin_send(c, &d, err) != RK_OK)
		return err->code;
	rc = json_get_u64(d.reply, "from", LIMIT_NUMBER, from, err);
	if (rc == RK_OK)
		rc = json_get_u64(d.reply, "leader", LIMIT_NUMBER, leader, err);
	return admin_end(c, &d, rc, err);
}

/* ---- inviting a member, and joining by an invitation ---- */

/*   INVITER ID PIN SECRET
 *
 * An invitation is text, so that a person can see what it is: the URL of the
 * member that gave it, the id of the new one, the hash of the inviter's key,
 * and the secret. */

enum rk_code
rk_client_invite(struct rk_client *client, rk_id id, const char *address,
		 char invitation[RK_INVITATION], struct rk_error *err)
{
	CLIENT_HELD struct rk_client *c = client_begin(client, err);
	struct admin_request d = {.method = "POST",
				  .path = "/v1/invitations",
				  .nothing_done = "nothing was changed",
				  .maybe_done = "an invitation may have been "
						"issued, but was not received"};
	const char *inviter, *pin, *secret;
	enum rk_code rc;

	if (c == NULL)
		return err->code;
	d.body = json_pack("{s:I, s:s}", "id", (json_int_t)id, "address",
			   address);
	if (d.body == NULL)
		return error_set(err, RK_USAGE, "'%.64s' is not HOST:PORT",
				 address);
	if (admin_send(c, &d, err) != RK_OK)
		return err->code;
	rc = json_get_text(d.reply, "inviter", &inviter, err);
	if (rc == RK_OK)
		rc = json_get_text(d.reply, "pin", &pin, err);
	if (rc == RK_OK)
		rc = json_get_text(d.reply, "secret", &secret, err);
	if (rc == RK_OK &&
	    snprintf(invitation, RK_INVITATION, "%s %" PRIu64 " %s %s", inviter,
		     id, pin, secret) >= RK_INVITATION)
		rc = error_set(err, RK_FAILED, "the invitation is too long");
	return admin_end(c, &d, rc, err);
}

struct invitation {
	char inviter[LIMIT_URL_BYTES];
	char pin[80];
	char secret[80];
	rk_id id;
};

static enum rk_code
read_invitation(const char *text, struct invitation *i, struct rk_error *err)
{
	char id[24];

	if (sscanf(text, "%255s %23s %79s %79s", i->inviter, id, i->pin,
		   i->secret) == 4 &&
	    bytes_parse_u64(id, strlen(id), LIMIT_NUMBER, &i->id))
		return RK_OK;
	error_set(err, RK_USAGE, "this is not an invitation");
	return error_hint(err, "`raft-member invite' prints one");
}

/* Contact the inviter, which is authenticated only by its pinned key. */
static enum rk_code
ask_inviter(const struct invitation *i, const struct bytes *request,
	    json_t **reply, struct rk_error *err)
{
	const struct rk_client_options options = {.endpoints = i->inviter,
						  .timeout_ms = 10000};
	struct admin_request d = {
		.method = "POST",
		.path = "/v1/join",
		.given_only = true,
		.body = json_pack("{s:s, s:s#}", "secret", i->secret, "request",
				  request->data, (int)request->len),
		.nothing_done = "no certificate was received",
		.maybe_done = "ask for another invitation"};
	struct rk_client *c;
	enum rk_code rc;

	if (client_open(&options, true, &c, err) != RK_OK) {
		json_decref(d.body);
		return err->code;
	}
	outbound_use_pin(c->out, i->pin);
	rc = admin_send(c, &d, err);
	*reply = d.reply;
	rk_client_close(c);
	return rc;
}

enum rk_code
rk_cert_join(const char *dir, const char *invitation, struct rk_error *err)
{
	struct bytes key = {.data = NULL}, request = {.data = NULL};
	struct cert_texts texts = {.cert = NULL};
	struct invitation i;
	json_t *reply = NULL;
	enum rk_code rc = read_invitation(invitation, &i, err);
	bool made = false;

	/* An invitation works only once, so do the local steps first. */
	if (rc == RK_OK)
		rc = cert_dir_begin(dir, &made, err);
	if (rc == RK_OK)
		rc = key_make(&key, err);
	if (rc == RK_OK)
		rc = request_make(&key, &request, err);
	if (rc == RK_OK)
		rc = ask_inviter(&i, &request, &reply, err);
	if (rc == RK_OK)
		rc = json_get_text(reply, "cert", &texts.cert, err);
	if (rc == RK_OK)
		rc = json_get_text(reply, "authority", &texts.authority, err);
	texts.revoked = json_string_value(json_object_get(reply, "revoked"));
	texts.tokens = json_string_value(json_object_get(reply, "tokens"));
	if (rc == RK_OK)
		rc = cert_dir_keep(dir, &key, &texts, err);
	if (rc != RK_OK && made)
		(void)rmdir(dir); /* Only if it is empty. */
	json_decref(reply);
	bytes_wipe(&key);
	bytes_close(&request);
	return rc;
}

/* ---- forgetting old entries, and erasing data ---- */

static void
put_number(json_t *body, const char *name, uint64_t n)
{
	if (n > 0)
		json_object_set_new(body, name, json_integer((json_int_t)n));
}

static json_t *
forget_body(const struct rk_forget *what)
{
	json_t *body = json_object();
	json_t *erase;
	char time[25];
	size_t i;

	put_number(body, "before_index", what->before);
	put_number(body, "keep_bytes", what->keep_bytes);
	put_number(body, "keep_ms", what->keep_ms);
	if (what->before_ms > 0) {
		line_format_time(what->before_ms, time);
		json_object_set_new(body, "before_time", json_string(time));
	}
	if (what->erase_count > 0) {
		erase = json_array();
		for (i = 0; i < what->erase_count; i++)
			json_array_append_new(
				erase,
				json_integer((json_int_t)what->erase[i]));
		json_object_set_new(body, "erase", erase);
	}
	return body;
}

static enum rk_code
read_forgotten(const json_t *root, struct rk_forgotten *f, struct rk_error *err)
{
	if (json_get_bool(root, "changed", &f->changed, err) ||
	    json_get_u64(root, "first", LIMIT_NUMBER, &f->first, err) ||
	    json_get_u64(root, "entries", LIMIT_NUMBER, &f->entries, err) ||
	    json_get_u64(root, "bytes", LIMIT_NUMBER, &f->bytes, err) ||
	    json_get_u64(root, "index", LIMIT_NUMBER, &f->index, err))
		return err->code;
	return RK_OK;
}

/* An older member does not have this route: it replies that there is no such
 * resource, or that the body is too large. That must not look like a missing
 * entry or a limit. */
static enum rk_code
explain_forget(const struct rk_client *c, struct rk_error *err)
{
	if ((err->code != RK_ABSENT ||
	     !strstr(err->text, "no such resource")) &&
	    (err->code != RK_REJECTED ||
	     !problem_is(client_body(c), PROBLEM_TOO_LARGE)))
		return err->code;
	error_set(err, RK_REJECTED,
		  "a member has an older version, which cannot forget entries");
	return error_hint(err, "nothing was forgotten. Upgrade all members "
			       "first; raft-status names them");
}

enum rk_code
rk_client_forget(struct rk_client *client, const struct rk_forget *what,
		 struct rk_forgotten *done, struct rk_error *err)
{
	CLIENT_HELD struct rk_client *c = client_begin(client, err);
	struct admin_request d = {
		.method = "POST",
		.path = "/v1/forget",
		.dry_run = what->dry_run,
		.nothing_done = "nothing was forgotten",
		.maybe_done = "the entries may have been forgotten; it is safe "
			      "to repeat the command"};

	if (c == NULL)
		return err->code;
	d.body = forget_body(what);
	if (what->erase_count > 0) {
		d.nothing_done = "nothing was erased";
		d.maybe_done = "the data may have been erased; it is safe to "
			       "repeat the command";
	}
	if (admin_send(c, &d, err) != RK_OK)
		return explain_forget(c, err);
	return admin_end(c, &d, read_forgotten(d.reply, done, err), err);
}

enum rk_code
rk_keep_read(const char *text, uint64_t *bytes, uint64_t *ms,
	     struct rk_error *err)
{
	return quantity_parse_keep(text, bytes, ms, err);
}
