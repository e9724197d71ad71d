/* cert_reload.c - the certificates of a member: read at startup and on SIGHUP,
 * and renewed in time. */

#include "member/certs/cert_reload.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/own_file.h"
#include "entry/line.h"
#include "member/certs/cert_warnings.h"
#include "net/tls/authority.h"
#include "net/tls/cert_dir.h"
#include "net/tls/lists.h"
#include "net/tls/trust.h"
#include "net/wire/problem.h"

/* ---- renewing the certificate before it expires ---- */

/* The key stays: then there is one file to replace, and no moment in which key
 * and certificate do not match. */

#define STALL_MS 5000

/* Try again after this part of the time that is left. */
#define RETRY_PART 20
#define RETRY_MS   1000
/* The time between attempts while the certificate is not valid. */
#define LATE_MS 60000

struct renewal {
	uint64_t renew_ms; /* When to check the member's certificate. */
	/* When to check its certificate if that is not valid yet. */
	uint64_t take_back_ms;
	/* It has replaced a certificate that was not valid yet. */
	bool has_taken_back;
};

void
cert_renewal_open(struct node *n)
{
	n->renewal = mem_alloc(1, sizeof *n->renewal);
}

void
cert_renewal_close(struct node *n)
{
	mem_free(n->renewal);
}

void
cert_renewal_check_soon(struct node *n)
{
	n->renewal->renew_ms = 0;
}

/* Write the new certificate, if others will accept it. */
static enum rk_code
store_certificate(const struct node *n, struct slice cert, struct rk_error *err)
{
	char why[TLS_WHY_BYTES], *path;
	bool has_kept_access;

	if (!trust_accepts(n->trust, cert, why))
		return error_set(err, RK_FAILED, "received an invalid one: %s",
				 why);
	path = file_path(n->settings.tls, TLS_CERT);
	has_kept_access = own_file_replace(path, cert);
	mem_free(path);
	return has_kept_access
		       ? file_sync_dir(n->settings.tls, err)
		       : file_replace(n->settings.tls, TLS_CERT, cert, err);
}

static void
warn(const struct node *n, const struct rk_error *err)
{
	trace_line(n->trace, TRACE_WARNING, "renew the certificate: %s",
		   err->text);
}

/* Store the certificate that another member has sent. */
static enum rk_code
take_answer(const struct node *n, const struct outbound_reply *reply,
	    struct rk_error *err)
{
	const char *cert;
	enum rk_code rc;
	json_t *body;

	if (reply->outcome != OUTBOUND_OK)
		return error_set(err, RK_UNREACHABLE, "%s", reply->why);
	if (reply->status != 200) {
		problem_decode(reply->status, reply->body, err, nullptr);
		return err->code;
	}
	if (json_read(reply->body, LISTS_BYTES, &body, err))
		return err->code;
	rc = json_get_text(body, "cert", &cert, err);
	if (!rc)
		rc = store_certificate(
			n, (struct slice){(const uint8_t *)cert, strlen(cert)},
			err);
	json_decref(body);
	return rc;
}

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct node *n = user;
	struct rk_error err;

	(void)call;
	if (n->ending.is_closing)
		return;
	/* All members are asked, and most have no key. So this is no warning.
	 */
	if (take_answer(n, reply, &err))
		trace_line(n->trace, TRACE_INFO,
			   "one member has not renewed the certificate: %s",
			   err.text);
	else
		cert_reload_now(n, &err);
}

static void
ask(struct node *n, const char *url, const struct bytes *cert,
    const struct bytes *request)
{
	static const char *const headers[] = {"Content-Type: application/json",
					      nullptr};
	struct bytes body = {};

	json_write_steal(&body, json_pack("{s:o, s:s#}", "cert",
					  json_text_n(cert->data, cert->len),
					  "request", request->data,
					  (int)request->len));
	outbound_start(n->out, &(struct outbound_request){
				       .method = "POST",
				       .url = url,
				       .path = "/v1/certificate",
				       .lane = LANE_STATUS,
				       .headers = headers,
				       .head = {body.data, body.len},
				       .stall_ms = STALL_MS,
				       .max_reply_bytes = LIMIT_JSON_BYTES,
				       .user = n,
				       .done = on_answer});
	bytes_close(&body);
}

/* Whether this member renews its certificate itself. One that is given as
 * single files must be renewed by the operator. */
static bool
is_ours(const struct node *n)
{
	return n->settings.tls[0] != '\0' && n->settings.tls_cert[0] == '\0' &&
	       n->settings.tls_key[0] == '\0';
}

/* Sign and write a new certificate for this member, if it has the authority's
 * key. */
static enum rk_code
renew_alone(const struct node *n, struct rk_error *err)
{
	struct cert_spec spec = {
		.who = who_member(trust_own(n->trust)->member)};
	struct bytes old = {}, request = {}, cert = {};
	enum rk_code rc;

	if (!is_ours(n))
		return error_set(err, RK_ABSENT, "not ours to renew");
	rc = cert_dir_read_own(n->settings.tls, &old, &request, err);
	spec.like = (struct slice){old.data, old.len};
	if (!rc)
		rc = cert_dir_sign(n->settings.tls,
				   (struct slice){request.data, request.len},
				   &spec, &cert, err);
	if (!rc)
		rc = store_certificate(n, (struct slice){cert.data, cert.len},
				       err);
	bytes_close(&old);
	bytes_close(&request);
	bytes_close(&cert);
	return rc;
}

static void
ask_all(struct node *n)
{
	struct bytes cert = {}, request = {};
	struct rk_error err;
	size_t i;

	if (cert_dir_read_own(n->settings.tls, &cert, &request, &err))
		warn(n, &err);
	else
		for (i = 0; i < n->addresses.count; i++)
			if (n->addresses.members[i].id != n->self.id)
				ask(n, n->addresses.members[i].url, &cert,
				    &request);
	bytes_close(&cert);
	bytes_close(&request);
}

/* Whether the certificate may have been signed while the clock was ahead: it is
 * not valid yet, but an earlier one still is. A clock that is behind now can
 * look the same. */
static bool
may_be_from_future(const struct node *n)
{
	const uint64_t now_ms = clock_wall_ms();

	return now_ms < trust_from_ms(n->trust) &&
	       cert_dir_has_valid(n->settings.tls, trust_own(n->trust)->member,
				  now_ms);
}

/* Whether a certificate that is signed now would still be valid at the time of
 * the last entry, which is by a majority of the clocks. False if that entry
 * cannot be read. */
static bool
would_outlast_log(struct node *n)
{
	const uint64_t life_ms =
		trust_until_ms(n->trust) - trust_from_ms(n->trust);
	const rk_index last = core_last(n->core).index;
	const uint64_t last_ms = node_entry_time_ms(n, last);

	return (last == 0 || last_ms != 0) &&
	       last_ms + EARLY_S * 1000 < clock_wall_ms() + life_ms;
}

/* Replace a certificate that was signed while the clock was ahead. The others
 * would refuse this member until that certificate becomes valid. */
static void
take_back_future(struct node *n)
{
	struct rk_error ignored;

	if (n->now_ms < n->renewal->take_back_ms ||
	    clock_wall_ms() >= trust_from_ms(n->trust))
		return;
	n->renewal->take_back_ms = n->now_ms + LATE_MS;
	if (may_be_from_future(n) && would_outlast_log(n) &&
	    renew_alone(n, &ignored) == RK_OK &&
	    cert_reload_now(n, &ignored) == RK_OK) {
		n->renewal->renew_ms = n->renewal->take_back_ms = 0;
		n->renewal->has_taken_back = true;
	}
}

void
cert_renewal_tick(struct node *n)
{
	uint64_t now_ms, from_ms, until_ms, left_ms;
	struct rk_error err;
	char time[25];

	if (n->trust == nullptr || !is_ours(n))
		return;
	take_back_future(n);
	if (n->now_ms < n->renewal->renew_ms)
		return;
	now_ms = clock_wall_ms();
	from_ms = trust_renew_ms(n->trust);
	until_ms = trust_until_ms(n->trust);
	left_ms = until_ms > now_ms ? until_ms - now_ms : 0;
	n->renewal->renew_ms =
		n->now_ms +
		(left_ms != 0 ? left_ms / RETRY_PART + RETRY_MS : LATE_MS);
	if (now_ms < from_ms) {
		/* The clock may be behind after all, and jump past the end. */
		if (n->renewal->has_taken_back)
			n->renewal->renew_ms = n->now_ms + RETRY_MS;
		return;
	}
	timestamp_format(until_ms, time);
	if (left_ms < (until_ms - from_ms) / 2)
		trace_line(n->trace, TRACE_WARNING,
			   "the certificate expires at %s, and no member has "
			   "renewed it",
			   time);
	if (renew_alone(n, &err) == RK_OK) {
		cert_reload_now(n, &err);
		return;
	}
	if (err.code != RK_ABSENT) /* Else it has no key of the authority. */
		warn(n, &err);
	ask_all(n);
}

/* ---- reading the files ---- */

/* A member reads each file more than once, and must not block. */
static enum rk_code
refuse_pipes(const struct tls_files *files, struct rk_error *err)
{
	const char *const paths[] = {files->authority, files->cert, files->key,
				     files->revoked, files->tokens};
	struct stat file;
	size_t i;

	for (i = 0; i < LEN(paths); i++) {
		if (paths[i] != nullptr && stat(paths[i], &file) == 0 &&
		    S_ISFIFO(file.st_mode))
			return error_set(
				err, RK_USAGE,
				"%s: a member needs a file, not a pipe",
				paths[i]);
	}
	return RK_OK;
}

/* Read the files that the settings name. */
static enum rk_code
read_files(const struct node *n, rk_id id, bool has_revoked,
	   struct tls_files *files, struct trust **trust, struct rk_error *err)
{
	const struct node_settings *s = &n->settings;
	const struct who *own;
	struct stat st;

	if (trust_files_find(s->tls, s->tls_authority, s->tls_cert, s->tls_key,
			     false, files, err))
		return err->code;
	if (refuse_pipes(files, err)) {
		trust_files_free(files);
		return err->code;
	}
	trust_files_keep_in(files, n->dir);
	if (trust_open(files, trust, err) == RK_OK) {
		own = trust_own(*trust);
		if (own->member != id)
			error_set(err, RK_USAGE,
				  "%s is the certificate of %s, and this is "
				  "member %" PRIu64,
				  files->cert,
				  own->name[0] != '\0' ? own->name : "nobody",
				  id);
		else if (has_revoked && stat(files->revoked, &st) < 0)
			/* Without it, revoked certificates would be accepted
			 * again. */
			error_set(err, RK_USAGE, "%s: %s", files->revoked,
				  strerror(errno));
		else
			return RK_OK;
		trust_unref(*trust);
		*trust = nullptr;
	}
	trust_files_free(files);
	return err->code;
}

/* Prepare the files for calls to other members. */
static void
hold(struct node *n, struct tls_files *files)
{
	trust_hold(n->trust, files);
	outbound_use_trust(n->out, trust_ref(n->trust));
	cert_reloads(n)->count++;
	n->reply_lines.len = 0; /* They have the size of the list. */
}

static enum rk_code
refuse_own(const struct node *n, const struct tls_files *files,
	   struct rk_error *err)
{
	char from[25];

	error_set(err, RK_USAGE, "%s: %s", files->cert,
		  trust_own_fault(n->trust));
	if (!trust_is_early(n->trust))
		return error_hint(
			err, "%s",
			cert_dir_has_file(n->settings.tls, TLS_SETUP)
				? "if it has expired, run `raft-setup join' "
				  "with a new invitation"
				: "where the CA is, rename any "
				  "DIR/member-ID; then `raft-cert member' "
				  "makes another one");
	err->code = RK_FAILED;
	timestamp_format(trust_from_ms(n->trust), from);
	return error_hint(err, "it is valid from %s", from);
}

enum rk_code
cert_reload_open(struct node *n, const struct rk_member *member,
		 struct rk_error *err)
{
	const struct node_settings *s = &n->settings;
	struct tls_files files;
	struct rk_error ignored;
	enum rk_code rc;

	if (s->tls[0] == '\0' && s->tls_authority[0] == '\0' &&
	    s->tls_cert[0] == '\0' && s->tls_key[0] == '\0')
		return s->require_tls != 0
			       ? error_set(err, RK_USAGE,
					   "--require-tls needs --tls=DIR")
			       : RK_OK;
	rc = read_files(n, member->id, false, &files, &n->trust, err);
	/* The member was down when the renewal was due, or its clock was set
	 * right meanwhile. */
	n->renewal->has_taken_back = !rc && may_be_from_future(n);
	if (!rc &&
	    (trust_until_ms(n->trust) <= clock_wall_ms() ||
	     n->renewal->has_taken_back) &&
	    renew_alone(n, &ignored) == RK_OK) {
		trust_files_free(&files);
		trust_unref(n->trust);
		n->trust = nullptr;
		rc = read_files(n, member->id, false, &files, &n->trust, err);
	}
	if (rc)
		return rc;
	if (trust_own_fault(n->trust) != nullptr) {
		rc = refuse_own(n, &files, err);
		trust_files_free(&files);
		return rc;
	}
	cert_reloads(n)->has_revoked = trust_files_revoked(&files) != nullptr;
	hold(n, &files);
	outbound_use_tls(n->out, &files,
			 member->insecure && s->require_tls == 0);
	return RK_OK;
}

/* The directory is left out: a long path leaves no space for the reason. */
static void
note_error(struct node *n, const struct rk_error *err)
{
	struct reloads *r = cert_reloads(n);
	size_t len = strlen(n->settings.tls);
	const char *text = err->text;

	if (len != 0 && strncmp(text, n->settings.tls, len) == 0)
		text += len + strspn(text + len, "/");
	snprintf(r->error, sizeof r->error,
		 "certificates not read again: %.120s", text);
	trace_line(n->trace, TRACE_WARNING,
		   "%s; the old certificates stay in use", err->text);
}

/* Use `trust` for all connections. It and the files are moved. */
static void
replace_trust(struct node *n, struct trust *trust, struct tls_files *files)
{
	trust_unref(n->trust);
	n->trust = trust;
	hold(n, files);
	outbound_renew_tls(n->out, files);
	inbound_set_trust(n->in, trust);
	if (trust_own_fault(trust) != nullptr)
		trace_line(n->trace, TRACE_WARNING,
			   "others do not accept this member: %s",
			   trust_own_fault(trust));
}

void
cert_reload_load(const struct node *n, struct trust_load *l)
{
	const struct node_settings *s = &n->settings;
	struct rk_error err;
	struct trust *read;
	enum rk_code rc;

	if (l->reads_files && read_files(n, n->self.id, l->has_revoked,
					 &l->files, &read, &err) == RK_OK) {
		l->trust = trust_after(read, l->old);
		trust_unref(read);
		return;
	}
	if (l->reads_files)
		l->error = err;
	if (l->lists == nullptr)
		return;
	rc = trust_files_find(s->tls, s->tls_authority, s->tls_cert, s->tls_key,
			      false, &l->files, &err);
	assert(!rc); /* The member has started with these settings. */
	l->trust = trust_with(l->old, l->lists);
}

void
cert_reload_use(struct node *n, struct trust_load *l)
{
	const bool was_read = l->reads_files && !l->error.code;

	assert(l->old == n->trust);
	if (l->error.code)
		note_error(n, &l->error);
	if (was_read) {
		cert_reloads(n)->error[0] = '\0';
		cert_reloads(n)->has_revoked =
			trust_files_revoked(&l->files) != nullptr;
	}
	if (l->trust != nullptr)
		replace_trust(n, l->trust, &l->files);
	l->trust = nullptr;
	if (was_read)
		trace_line(n->trace, TRACE_INFO, "read the certificates again");
}

enum rk_code
cert_reload_now(struct node *n, struct rk_error *err)
{
	struct trust_load l = {.old = n->trust,
			       .has_revoked = cert_reloads(n)->has_revoked,
			       .reads_files = true};

	if (n->trust == nullptr)
		return RK_OK;
	cert_reload_load(n, &l);
	cert_reload_use(n, &l);
	if (l.error.code)
		*err = l.error;
	return l.error.code;
}
