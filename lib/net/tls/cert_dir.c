/* cert_dir.c - directories of certificates.
 *
 *   ca.pem ca-key.pem     the authority
 *   share-key             empty; see TLS_SHARE_KEY
 *   issued/SERIAL.pem     each certificate that it has signed
 *   revoked.pem           its revocation list
 *   tokens                hashes of tokens; see trust.c
 *   member-2/ alice/      the files of that member or client */

#include "net/tls/cert_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "base/lazy.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/path.h"
#include "net/tls/cert_dir_parts.h"
#include "raftkit_tls.h"

/* The key for which a certificate is being requested. */
#define NEW_KEY "new-key.pem"

/* ---- the names and addresses of this machine ---- */

#define HOSTS_MAX 32

struct hosts {
	const char *names[HOSTS_MAX + 1]; /* Ended by null. */
	char texts[HOSTS_MAX][256];
	size_t count;
};

static void
add_name(struct hosts *h, const char *name)
{
	size_t i;

	for (i = 0; i < h->count; i++) {
		if (strcmp(h->names[i], name) == 0)
			return;
	}
	if (name[0] == '\0' || h->count == HOSTS_MAX)
		return;
	snprintf(h->texts[i], sizeof h->texts[i], "%s", name);
	h->names[h->count++] = h->texts[i];
}

/* The name with its domain, if a name server knows it. */
static void
add_full_name(struct hosts *h, const char *name)
{
	const struct addrinfo hints = {.ai_flags = AI_CANONNAME,
				       .ai_socktype = SOCK_STREAM};
	struct addrinfo *found;

	if (getaddrinfo(name, nullptr, &hints, &found) != 0)
		return;
	if (found->ai_canonname != nullptr)
		add_name(h, found->ai_canonname);
	freeaddrinfo(found);
}

static void
add_address(struct hosts *h, const struct sockaddr *address)
{
	char number[128];
	socklen_t len = address->sa_family == AF_INET
				? sizeof(struct sockaddr_in)
				: sizeof(struct sockaddr_in6);

	/* An address with a zone, such as fe80::1%eth0, means nothing
	 * elsewhere. */
	if (getnameinfo(address, len, number, sizeof number, nullptr, 0,
			NI_NUMERICHOST) == 0 &&
	    strchr(number, '%') == nullptr)
		add_name(h, number);
}

static void
hosts_of_machine(struct hosts *h)
{
	struct ifaddrs *all;
	const struct ifaddrs *i;
	char name[256] = "";

	*h = (struct hosts){};
	if (gethostname(name, sizeof name - 1) == 0) {
		add_name(h, name);
		add_full_name(h, name);
	}
	add_name(h, "localhost");
	add_name(h, "127.0.0.1");
	add_name(h, "::1");
	if (getifaddrs(&all) < 0)
		return;
	for (i = all; i != nullptr; i = i->ifa_next) {
		if (i->ifa_addr != nullptr &&
		    (i->ifa_addr->sa_family == AF_INET ||
		     i->ifa_addr->sa_family == AF_INET6))
			add_address(h, i->ifa_addr);
	}
	freeifaddrs(all);
}

/* ---- files ---- */

enum rk_code
cert_dir_read(const char *dir, const char *name, size_t most, struct bytes *out,
	      struct rk_error *err)
{
	char *path = file_path(dir, name);
	enum rk_code rc = trust_file_read(path, most, out, err);

	mem_free(path);
	return rc;
}

enum rk_code
cert_dir_read_list(const char *dir, const char *name, struct bytes *out,
		   struct rk_error *err)
{
	struct rk_error own;
	enum rk_code rc = cert_dir_read(dir, name, LISTS_BYTES, out, &own);

	if (rc && rc != RK_ABSENT)
		*err = own;
	return rc;
}

enum rk_code
cert_dir_revocations(const char *dir, struct revocations *revoked,
		     struct rk_error *err)
{
	struct bytes list = {};
	enum rk_code rc = cert_dir_read_list(dir, TLS_REVOKED, &list, err);

	if (!rc && !revocations_read(revoked, &list))
		rc = error_set(err, RK_CORRUPT, "%s/%s: damaged", dir,
			       TLS_REVOKED);
	bytes_close(&list);
	return rc == RK_ABSENT ? RK_OK : rc;
}

enum rk_code
cert_dir_write(const char *dir, const char *name, const struct bytes *data,
	       struct rk_error *err)
{
	return file_replace(dir, name, slice_of_bytes(data), err);
}

/* ---- the authority ---- */

enum rk_code
cert_dir_read_authority(const char *dir, struct authority *a,
			struct rk_error *err)
{
	enum rk_code rc;

	*a = (struct authority){.cert = {}};
	rc = cert_dir_read(dir, TLS_AUTHORITY, PEM_BYTES, &a->cert, err);
	if (!rc)
		rc = cert_dir_read(dir, TLS_AUTHORITY_KEY, PEM_BYTES, &a->key,
				   err);
	if (rc == RK_ABSENT)
		error_hint(err, "use the directory that `raft-cert new' has "
				"created: it has the CA's key");
	return rc;
}

void
cert_dir_close_authority(struct authority *a)
{
	bytes_close(&a->cert);
	authority_wipe(&a->key);
}

/* Keep a copy, so that the certificate can be listed and revoked. */
static enum rk_code
save_issued(const char *dir, const struct cert_spec *spec,
	    const struct bytes *cert, struct rk_error *err)
{
	const bool is_successor = spec->like.len > 0 && spec->who.member == 0;
	struct cert_info facts;

	if (!authority_cert_read(
		    is_successor ? spec->like : slice_of_bytes(cert), &facts))
		return error_set(err, RK_FAILED, "read the new certificate");
	return cert_dir_save_issued(dir, is_successor ? SUCCESSOR : "",
				    facts.serial, slice_of_bytes(cert), err);
}

bool
cert_dir_has_issued(const char *dir, struct slice cert, struct cert_info *facts)
{
	struct bytes authority = {};
	struct rk_error ignored;
	const bool has = cert.len > 0 && authority_cert_read(cert, facts) &&
			 cert_dir_read(dir, TLS_AUTHORITY, PEM_BYTES,
				       &authority, &ignored) == RK_OK &&
			 authority_cert_is_signed_by(cert, &authority);

	bytes_close(&authority);
	return has;
}

bool
cert_dir_has_file(const char *dir, const char *name)
{
	char *path = file_path(dir, name);
	const bool has = path_exists(path);

	mem_free(path);
	return has;
}

enum rk_code
cert_dir_sign(const char *dir, struct slice request,
	      const struct cert_spec *spec, struct bytes *cert,
	      struct rk_error *err)
{
	struct revocations known = {};
	struct cert_spec whole = *spec;
	struct authority a;
	enum rk_code rc = cert_dir_read_authority(dir, &a, err);
	size_t i;

	whole.after = &known;
	for (i = 0; spec->after != nullptr && i < spec->after->count; i++)
		revocations_add(&known, spec->after->serials[i]);
	if (!rc)
		rc = cert_dir_revocations(dir, &known, err);
	if (!rc)
		rc = authority_sign(&a.cert, &a.key, request, &whole, cert,
				    err);
	if (!rc && spec->like.len > 0 && revocations_refuse(&known, spec->like))
		rc = error_set(err, RK_DENIED, "the certificate was revoked");
	revocations_close(&known);
	cert_dir_close_authority(&a);
	return !rc ? save_issued(dir, spec, cert, err) : rc;
}

enum rk_code
cert_dir_check_signer(const char *dir, struct rk_error *err)
{
	char *issued = file_path(dir, ISSUED);
	struct bytes request = {};
	struct authority a;
	enum rk_code rc = cert_dir_read_authority(dir, &a, err);

	if (!rc && (authority_make_request(&a.key, &request, err) ||
		    !authority_request_matches(slice_of_bytes(&request),
					       slice_of_bytes(&a.cert))))
		rc = error_set(err, RK_FAILED, "%s/%s is not the key of %s",
			       dir, TLS_AUTHORITY_KEY, TLS_AUTHORITY);
	if (!rc && faccessat(AT_FDCWD, issued, W_OK, AT_EACCESS) < 0 &&
	    errno != ENOENT)
		rc = error_set(err, RK_FAILED, "%s: %s", issued,
			       strerror(errno));
	mem_free(issued);
	bytes_close(&request);
	cert_dir_close_authority(&a);
	return rc;
}

/* ---- directories for members and clients ---- */

/* Copy a file, if it exists. */
static enum rk_code
copy_file(const char *dir, const char *to, const char *name,
	  struct rk_error *err)
{
	struct bytes list = {};
	enum rk_code rc = cert_dir_read_list(dir, name, &list, err);

	if (!rc)
		rc = cert_dir_write(to, name, &list, err);
	bytes_close(&list);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* Create a key and a certificate for it, and write both, with the authority, to
 * the directory `to`. */
static enum rk_code
issue_files(const char *dir, const char *to, const struct cert_spec *spec,
	    struct rk_error *err)
{
	struct bytes key = {}, request = {};
	struct bytes cert = {};
	enum rk_code rc = authority_make_key(&key, err);

	if (!rc)
		rc = authority_make_request(&key, &request, err);
	if (!rc)
		rc = cert_dir_sign(dir, slice_of_bytes(&request), spec, &cert,
				   err);
	if (!rc)
		rc = cert_dir_write(to, TLS_KEY, &key, err);
	if (!rc && strcmp(dir, to) != 0)
		rc = copy_file(dir, to, TLS_AUTHORITY, err);
	if (!rc && strcmp(dir, to) != 0)
		rc = copy_file(dir, to, TLS_REVOKED, err);
	if (!rc && strcmp(dir, to) != 0 && spec->who.member != 0)
		rc = copy_file(dir, to, TLS_TOKENS, err);
	/* This comes last: a directory that has it is complete. */
	if (!rc)
		rc = cert_dir_write(to, TLS_CERT, &cert, err);
	authority_wipe(&key);
	bytes_close(&request);
	bytes_close(&cert);
	return rc;
}

/* RK_REJECTED if the file exists. Other errors show when it is written. */
static enum rk_code
check_absent(const char *dir, const char *name, struct rk_error *err)
{
	char *path = file_path(dir, name);
	enum rk_code rc = RK_OK;
	struct stat st;

	if (lstat(path, &st) == 0) {
		error_set(err, RK_REJECTED, "%s exists", path);
		rc = error_hint(err, "if this step was done before, go on with "
				     "the next; otherwise use another "
				     "directory or name");
	}
	mem_free(path);
	return rc;
}

static enum rk_code
issue_dir(const char *dir, const char *name, const struct cert_spec *spec,
	  struct rk_error *err)
{
	char *to = file_path(dir, name);
	enum rk_code rc;
	bool is_new;

	rc = check_absent(to, TLS_CERT, err);
	if (!rc)
		rc = file_make_dir(to, &is_new, err);
	if (!rc)
		rc = issue_files(dir, to, spec, err);
	mem_free(to);
	return rc;
}

enum rk_code
rk_cert_new(const char *dir, const char *const *hosts, uint64_t valid_ms,
	    struct rk_error *err)
{
	static const char *const names[] = {TLS_AUTHORITY, TLS_AUTHORITY_KEY,
					    TLS_CERT, TLS_KEY};
	struct bytes key = {}, cert = {};
	struct hosts own;
	struct cert_spec spec = {
		.who = who_member(1), .hosts = hosts, .valid_ms = valid_ms};
	enum rk_code rc;
	size_t i;
	bool made;

	if (lazy_load(LAZY_GNUTLS, err))
		return err->code;
	rc = file_make_dir(dir, &made, err);
	for (i = 0; i < LEN(names) && !rc; i++)
		rc = check_absent(dir, names[i], err);
	if (!rc)
		rc = authority_make_key(&key, err);
	if (!rc)
		rc = authority_make(&key, &cert, err);
	if (!rc)
		rc = cert_dir_write(dir, TLS_AUTHORITY_KEY, &key, err);
	if (!rc)
		rc = cert_dir_write(dir, TLS_AUTHORITY, &cert, err);
	authority_wipe(&key);
	bytes_close(&cert);
	if (rc)
		return rc;
	if (hosts == nullptr || hosts[0] == nullptr) {
		hosts_of_machine(&own);
		spec.hosts = own.names;
	}
	return issue_files(dir, dir, &spec, err);
}

enum rk_code
rk_cert_member(const char *dir, rk_id id, const char *const *hosts,
	       uint64_t valid_ms, struct rk_error *err)
{
	const struct cert_spec spec = {
		.who = who_member(id), .hosts = hosts, .valid_ms = valid_ms};
	char name[40];

	if (lazy_load(LAZY_GNUTLS, err))
		return err->code;
	if (id == 0 || id > LIMIT_NUMBER)
		return error_set(err, RK_USAGE,
				 "%" PRIu64 " is not the id of a member", id);
	if (hosts == nullptr || hosts[0] == nullptr)
		return error_set(
			err, RK_USAGE,
			"member %" PRIu64 " needs a host name or address", id);
	snprintf(name, sizeof name, "member-%" PRIu64, id);
	return issue_dir(dir, name, &spec, err);
}

enum rk_code
cert_dir_owner(const char *name, enum rk_scope scope, const char *const *keys,
	       struct who *who, struct rk_error *err)
{
	if (!who_name_is_valid(name))
		return error_set(err, RK_USAGE,
				 "invalid name '%.64s': use up to 64 of A-Z "
				 "a-z 0-9 . _ -",
				 name);
	if (scope < RK_SCOPE_READ || scope > RK_SCOPE_ADMIN)
		return error_set(err, RK_USAGE, "%d is not an enum rk_scope",
				 (int)scope);
	*who = (struct who){.scope = (enum who_scope)scope};
	snprintf(who->name, sizeof who->name, "%s", name);
	if (keys != nullptr && keys[0] == nullptr)
		return error_set(err, RK_USAGE,
				 "the list of patterns is empty");
	for (; keys != nullptr && *keys != nullptr; keys++) {
		if (who_add_keys(who, *keys, err))
			return err->code;
	}
	return lazy_load(LAZY_GNUTLS, err);
}

enum rk_code
rk_cert_client_keys(const char *dir, const char *name, enum rk_scope scope,
		    const char *const *keys, uint64_t valid_ms,
		    struct rk_error *err)
{
	struct cert_spec spec = {.valid_ms = valid_ms};

	if (cert_dir_owner(name, scope, keys, &spec.who, err))
		return err->code;
	return issue_dir(dir, name, &spec, err);
}

enum rk_code
rk_cert_client(const char *dir, const char *name, enum rk_scope scope,
	       uint64_t valid_ms, struct rk_error *err)
{
	return rk_cert_client_keys(dir, name, scope, nullptr, valid_ms, err);
}

enum rk_code
cert_dir_begin(const char *dir, bool takes_key, struct joining *j,
	       struct rk_error *err)
{
	enum rk_code rc = check_absent(dir, TLS_CERT, err);
	struct rk_error ignored;

	*j = (struct joining){.key = {}};
	/* Its certificate and its lists would be replaced. But an interrupted
	 * attempt may have got that key. */
	if (!rc && !(takes_key && cert_dir_has_file(dir, NEW_KEY)))
		rc = check_absent(dir, TLS_AUTHORITY_KEY, err);
	if (rc ||
	    cert_dir_read(dir, NEW_KEY, PEM_BYTES, &j->key, &ignored) == RK_OK)
		return rc;
	j->key.len = 0;
	if (check_absent(dir, TLS_KEY, err) ||
	    file_make_dir(dir, &j->made_dir, err) ||
	    authority_make_key(&j->key, err))
		return err->code;
	j->made_key = true;
	return cert_dir_write(dir, NEW_KEY, &j->key, err);
}

void
cert_dir_end(const char *dir, struct joining *j, enum rk_code rc)
{
	const bool is_unused = rc != RK_UNKNOWN && !j->is_certified;
	char *path = file_path(dir, NEW_KEY);

	if (!rc || (j->made_key && is_unused))
		(void)unlink(path);
	if (rc && j->made_dir)
		(void)rmdir(dir); /* Only if it is empty. */
	mem_free(path);
	authority_wipe(&j->key);
}

static enum rk_code
write_text(const char *dir, const char *name, const char *text,
	   struct rk_error *err)
{
	if (text == nullptr)
		return RK_OK;
	return file_replace(dir, name,
			    (struct slice){(const uint8_t *)text, strlen(text)},
			    err);
}

enum rk_code
cert_dir_keep(const char *dir, struct joining *j,
	      const struct cert_texts *texts, struct rk_error *err)
{
	enum rk_code rc = cert_dir_write(dir, TLS_KEY, &j->key, err);

	j->is_certified = true;
	if (!rc)
		rc = write_text(dir, TLS_AUTHORITY, texts->authority, err);
	if (!rc)
		rc = write_text(dir, TLS_REVOKED, texts->revoked, err);
	if (!rc)
		rc = write_text(dir, TLS_TOKENS, texts->tokens, err);
	if (!rc && texts->shares_key)
		rc = write_text(dir, TLS_SHARE_KEY, "", err);
	if (!rc)
		rc = write_text(dir, TLS_AUTHORITY_KEY, texts->authority_key,
				err);
	return !rc ? write_text(dir, TLS_CERT, texts->cert, err) : rc;
}

enum rk_code
cert_dir_read_own(const char *dir, struct bytes *cert, struct bytes *request,
		  struct rk_error *err)
{
	char *path = file_path(dir, TLS_CERT);
	struct bytes key = {};
	enum rk_code rc = file_read_whole(path, PEM_BYTES, cert, err);

	if (!rc)
		rc = cert_dir_read(dir, TLS_KEY, PEM_BYTES, &key, err);
	if (!rc)
		rc = authority_make_request(&key, request, err);
	authority_wipe(&key);
	mem_free(path);
	return rc;
}

enum rk_code
cert_dir_replace_own(const char *dir, const struct bytes *old, const char *cert,
		     struct rk_error *err)
{
	struct cert_info before, after;

	if (authority_cert_read(slice_of_bytes(old), &before) &&
	    cert_dir_has_issued(
		    dir, (struct slice){(const uint8_t *)cert, strlen(cert)},
		    &after) &&
	    strcmp(before.who.name, after.who.name) == 0)
		return write_text(dir, TLS_CERT, cert, err);
	error_set(err, RK_REJECTED,
		  "the inviter has sent a certificate of another owner or "
		  "CA");
	return error_hint(err, "nothing was changed. It may have an older "
			       "version, which cannot renew in place");
}
