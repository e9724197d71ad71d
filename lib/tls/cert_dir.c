/* cert_dir.c - directories of certificates.
 *
 *   ca.pem ca-key.pem     the authority
 *   issued/SERIAL.pem     each certificate that it has signed
 *   revoked.pem           its revocation list
 *   tokens                hashes of tokens; see trust.c
 *   member-2/ alice/      the files of that member or client */

#include "tls/cert_dir.h"

#include <ifaddrs.h>
#include <inttypes.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/line.h"
#include "base/mem.h"
#include "raftkit_tls.h"
#include "store/file.h"
#include "tls/secret.h"
#include "tls/trust_parts.h"

#define ISSUED "issued"

#define PEM_BYTES  (64U << 10)
#define LIST_BYTES (16U << 20)

/* ---- the names and addresses of this machine ---- */

#define HOSTS_MAX 32

struct hosts {
	const char *names[HOSTS_MAX + 1]; /* Ended by NULL. */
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

	if (getaddrinfo(name, NULL, &hints, &found) != 0)
		return;
	if (found->ai_canonname != NULL)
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
	if (getnameinfo(address, len, number, sizeof number, NULL, 0,
			NI_NUMERICHOST) == 0 &&
	    strchr(number, '%') == NULL)
		add_name(h, number);
}

static void
hosts_of_machine(struct hosts *h)
{
	struct ifaddrs *all;
	const struct ifaddrs *i;
	char name[256] = "";

	*h = (struct hosts){.count = 0};
	if (gethostname(name, sizeof name - 1) == 0) {
		add_name(h, name);
		add_full_name(h, name);
	}
	add_name(h, "localhost");
	add_name(h, "127.0.0.1");
	add_name(h, "::1");
	if (getifaddrs(&all) < 0)
		return;
	for (i = all; i != NULL; i = i->ifa_next) {
		if (i->ifa_addr != NULL && (i->ifa_addr->sa_family == AF_INET ||
					    i->ifa_addr->sa_family == AF_INET6))
			add_address(h, i->ifa_addr);
	}
	freeifaddrs(all);
}

/* ---- files ---- */

static enum rk_code
read_file(const char *dir, const char *name, size_t most, struct bytes *out,
	  struct rk_error *err)
{
	char *path = file_path(dir, name);
	enum rk_code rc = tls_file_read(path, most, out, err);

	mem_free(path);
	return rc;
}

/* Read a list of revocations or tokens. RK_ABSENT leaves `err` alone: there may
 * be no list yet. */
static enum rk_code
read_list(const char *dir, const char *name, struct bytes *out,
	  struct rk_error *err)
{
	struct rk_error own;
	enum rk_code rc = read_file(dir, name, LIST_BYTES, out, &own);

	if (rc && rc != RK_ABSENT)
		*err = own;
	return rc;
}

static struct slice
slice_of(const struct bytes *b)
{
	return (struct slice){b->data, b->len};
}

static enum rk_code
write_file(const char *dir, const char *name, const struct bytes *data,
	   struct rk_error *err)
{
	return file_replace(dir, name, slice_of(data), err);
}

/* ---- the authority ---- */

struct authority {
	struct bytes cert;
	struct bytes key;
};

static enum rk_code
authority_read(const char *dir, struct authority *a, struct rk_error *err)
{
	enum rk_code rc;

	*a = (struct authority){.cert = {.data = NULL}};
	rc = read_file(dir, TLS_AUTHORITY, PEM_BYTES, &a->cert, err);
	if (!rc)
		rc = read_file(dir, TLS_AUTHORITY_KEY, PEM_BYTES, &a->key, err);
	if (rc == RK_ABSENT)
		error_hint(err, "use the directory that `raft-cert new' has "
				"created: it has the authority's key");
	return rc;
}

static void
authority_close(struct authority *a)
{
	bytes_close(&a->cert);
	bytes_wipe(&a->key);
}

/* Keep a copy, so that the certificate can be listed and revoked. */
static enum rk_code
save_issued(const char *dir, const struct bytes *cert, struct rk_error *err)
{
	char *issued = file_path(dir, ISSUED);
	struct cert_info facts;
	char name[sizeof facts.serial + 8];
	enum rk_code rc;
	bool made;

	rc = file_make_dir(issued, &made, err);
	if (!rc && !cert_read(slice_of(cert), &facts))
		rc = error_set(err, RK_FAILED, "read the new certificate");
	if (!rc) {
		snprintf(name, sizeof name, "%s.pem", facts.serial);
		rc = write_file(issued, name, cert, err);
	}
	mem_free(issued);
	return rc;
}

enum rk_code
cert_dir_sign(const char *dir, struct slice request,
	      const struct cert_spec *spec, struct bytes *cert,
	      struct rk_error *err)
{
	struct authority a;
	enum rk_code rc = authority_read(dir, &a, err);

	if (!rc)
		rc = authority_sign(&a.cert, &a.key, request, spec, cert, err);
	authority_close(&a);
	return !rc ? save_issued(dir, cert, err) : rc;
}

/* ---- directories for members and clients ---- */

/* Copy a file, if it exists. */
static enum rk_code
copy_file(const char *dir, const char *to, const char *name,
	  struct rk_error *err)
{
	struct bytes list = {.data = NULL};
	enum rk_code rc = read_list(dir, name, &list, err);

	if (!rc)
		rc = write_file(to, name, &list, err);
	bytes_close(&list);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* Create a key and a certificate for it, and write both, with the authority, to
 * the directory `to`. */
static enum rk_code
issue_files(const char *dir, const char *to, const struct cert_spec *spec,
	    struct rk_error *err)
{
	struct bytes key = {.data = NULL}, request = {.data = NULL};
	struct bytes cert = {.data = NULL};
	enum rk_code rc = key_make(&key, err);

	if (!rc)
		rc = request_make(&key, &request, err);
	if (!rc)
		rc = cert_dir_sign(dir, slice_of(&request), spec, &cert, err);
	if (!rc)
		rc = write_file(to, TLS_KEY, &key, err);
	if (!rc && strcmp(dir, to) != 0)
		rc = copy_file(dir, to, TLS_AUTHORITY, err);
	if (!rc && strcmp(dir, to) != 0)
		rc = copy_file(dir, to, TLS_REVOKED, err);
	if (!rc && strcmp(dir, to) != 0 && spec->who.member != 0)
		rc = copy_file(dir, to, TLS_TOKENS, err);
	/* This comes last: a directory that has it is complete. */
	if (!rc)
		rc = write_file(to, TLS_CERT, &cert, err);
	bytes_wipe(&key);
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
		rc = error_hint(err, "use another directory, or remove it");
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
	struct bytes key = {.data = NULL}, cert = {.data = NULL};
	struct hosts own;
	struct cert_spec spec = {
		.who = who_member(1), .hosts = hosts, .valid_ms = valid_ms};
	enum rk_code rc;
	size_t i;
	bool made;

	rc = file_make_dir(dir, &made, err);
	for (i = 0; i < LEN(names) && !rc; i++)
		rc = check_absent(dir, names[i], err);
	if (!rc)
		rc = key_make(&key, err);
	if (!rc)
		rc = authority_make(&key, &cert, err);
	if (!rc)
		rc = write_file(dir, TLS_AUTHORITY_KEY, &key, err);
	if (!rc)
		rc = write_file(dir, TLS_AUTHORITY, &cert, err);
	bytes_wipe(&key);
	bytes_close(&cert);
	if (rc)
		return rc;
	if (hosts == NULL || hosts[0] == NULL) {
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

	if (hosts == NULL || hosts[0] == NULL)
		return error_set(
			err, RK_USAGE,
			"member %" PRIu64 " needs a host name or address", id);
	snprintf(name, sizeof name, "member-%" PRIu64, id);
	return issue_dir(dir, name, &spec, err);
}

static enum rk_code
make_client(const char *name, enum rk_scope scope, const char *const *keys,
	    struct who *who, struct rk_error *err)
{
	if (!who_name_is_valid(name))
		return error_set(err, RK_USAGE,
				 "invalid name '%.64s': use up to 64 of A-Z "
				 "a-z 0-9 . _ -",
				 name);
	*who = (struct who){.scope = (enum who_scope)scope};
	snprintf(who->name, sizeof who->name, "%s", name);
	if (keys != NULL && keys[0] == NULL)
		return error_set(err, RK_USAGE,
				 "the list of patterns is empty");
	for (; keys != NULL && *keys != NULL; keys++) {
		if (who_add_keys(who, *keys, err))
			return err->code;
	}
	return RK_OK;
}

enum rk_code
rk_cert_client_keys(const char *dir, const char *name, enum rk_scope scope,
		    const char *const *keys, uint64_t valid_ms,
		    struct rk_error *err)
{
	struct cert_spec spec = {.valid_ms = valid_ms};

	if (make_client(name, scope, keys, &spec.who, err))
		return err->code;
	return issue_dir(dir, name, &spec, err);
}

enum rk_code
rk_cert_client(const char *dir, const char *name, enum rk_scope scope,
	       uint64_t valid_ms, struct rk_error *err)
{
	return rk_cert_client_keys(dir, name, scope, NULL, valid_ms, err);
}

enum rk_code
cert_dir_begin(const char *dir, bool *made, struct rk_error *err)
{
	enum rk_code rc = check_absent(dir, TLS_KEY, err);

	*made = false;
	if (!rc)
		rc = check_absent(dir, TLS_CERT, err);
	return !rc ? file_make_dir(dir, made, err) : rc;
}

static enum rk_code
write_text(const char *dir, const char *name, const char *text,
	   struct rk_error *err)
{
	if (text == NULL)
		return RK_OK;
	return file_replace(dir, name,
			    (struct slice){(const uint8_t *)text, strlen(text)},
			    err);
}

enum rk_code
cert_dir_keep(const char *dir, const struct bytes *key,
	      const struct cert_texts *texts, struct rk_error *err)
{
	enum rk_code rc = write_file(dir, TLS_KEY, key, err);

	if (!rc)
		rc = write_text(dir, TLS_AUTHORITY, texts->authority, err);
	if (!rc)
		rc = write_text(dir, TLS_REVOKED, texts->revoked, err);
	if (!rc)
		rc = write_text(dir, TLS_TOKENS, texts->tokens, err);
	return !rc ? write_text(dir, TLS_CERT, texts->cert, err) : rc;
}

/* ---- tokens ---- */

enum rk_code
rk_cert_token_keys(const char *dir, const char *name, enum rk_scope scope,
		   const char *const *keys, char token[68],
		   struct rk_error *err)
{
	char secret[SECRET_BYTES];
	uint8_t hash[SECRET_HASH];
	struct bytes text = {.data = NULL};
	struct who who;
	enum rk_code rc;

	if (make_client(name, scope, keys, &who, err))
		return err->code;
	if (!secret_make(secret))
		return error_set(err, RK_FAILED, "no random numbers");
	snprintf(token, 68, "rk_%s", secret);
	secret_wipe(secret, sizeof secret);
	token_hash(token, keys != NULL, hash);
	rc = read_list(dir, TLS_TOKENS, &text, err);
	if (!rc || rc == RK_ABSENT) {
		if (text.len > 0 && text.data[text.len - 1] != '\n')
			bytes_append_char(&text, '\n');
		bytes_append_hex(&text, hash, sizeof hash);
		bytes_printf(&text, " %s %s%s", scope_name(who.scope), who.name,
			     keys != NULL ? TOKEN_KEYS : "");
		who_write_keys(&text, &who);
		bytes_append_char(&text, '\n');
		rc = write_file(dir, TLS_TOKENS, &text, err);
	}
	bytes_close(&text);
	return rc;
}

enum rk_code
rk_cert_token(const char *dir, const char *name, enum rk_scope scope,
	      char token[68], struct rk_error *err)
{
	return rk_cert_token_keys(dir, name, scope, NULL, token, err);
}

/* Remove the lines of the tokens with this name. */
static enum rk_code
drop_tokens(const char *dir, const char *name, size_t *count,
	    struct rk_error *err)
{
	struct bytes text = {.data = NULL}, kept = {.data = NULL};
	const char *line, *next, *end, *keys;
	size_t before = *count, len = strlen(name);
	enum rk_code rc;

	rc = read_list(dir, TLS_TOKENS, &text, err);
	bytes_append_char(&text, '\0');
	for (line = (char *)text.data; !rc && *line != '\0'; line = next) {
		end = line + strcspn(line, "\r\n");
		keys = memmem(line, (size_t)(end - line), TOKEN_KEYS,
			      strlen(TOKEN_KEYS));
		if (keys != NULL)
			end = keys;
		next = line + strcspn(line, "\n");
		next += *next != '\0';
		if (line[0] != '#' && (size_t)(end - line) > len &&
		    end[-(ptrdiff_t)len - 1] == ' ' &&
		    memcmp(end - len, name, len) == 0)
			++*count;
		else
			bytes_append(&kept, line, (size_t)(next - line));
	}
	if (!rc && *count > before)
		rc = write_file(dir, TLS_TOKENS, &kept, err);
	bytes_close(&text);
	bytes_close(&kept);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* ---- the list ---- */

struct issued {
	struct cert_info *facts;
	size_t count;
};

static enum rk_code
read_issued(const char *dir, struct issued *all, struct rk_error *err)
{
	char *issued = file_path(dir, ISSUED);
	char **names = NULL;
	size_t count = 0, i;
	enum rk_code rc = file_list(issued, &names, &count, err);

	*all = (struct issued){.facts = mem_alloc(count, sizeof *all->facts)};
	for (i = 0; i < count && !rc; i++) {
		struct bytes cert = {.data = NULL};
		struct rk_error own;

		rc = read_file(issued, names[i], PEM_BYTES, &cert, &own);
		if (rc == RK_ABSENT) /* A temporary file, renamed meanwhile. */
			rc = RK_OK;
		else if (rc)
			*err = own;
		else if (cert_read(slice_of(&cert), &all->facts[all->count]))
			all->count++;
		bytes_close(&cert);
	}
	file_list_free(names, count);
	mem_free(issued);
	if (rc == RK_ABSENT)
		error_hint(err, "%s has no authority", dir);
	return rc;
}

static int
by_name(const void *a, const void *b)
{
	const struct cert_info *one = a, *two = b;
	int order = strcmp(one->who.name, two->who.name);

	return order != 0 ? order
			  : (one->until_s > two->until_s) -
				    (one->until_s < two->until_s);
}

static enum rk_code
read_revoked(const char *dir, struct issued *all, struct rk_error *err)
{
	struct bytes list = {.data = NULL};
	enum rk_code rc = read_list(dir, TLS_REVOKED, &list, err);

	*all = (struct issued){.facts = NULL};
	if (!rc && !revoked_read(slice_of(&list), &all->facts, &all->count))
		rc = error_set(err, RK_CORRUPT, "%s/%s: damaged", dir,
			       TLS_REVOKED);
	bytes_close(&list);
	return rc == RK_ABSENT ? RK_OK : rc;
}

static bool
has_serial(const struct issued *all, const struct cert_info *f)
{
	size_t i;

	for (i = 0; i < all->count; i++) {
		if (strcmp(all->facts[i].serial, f->serial) == 0)
			return true;
	}
	return false;
}

/* What the callback of rk_cert_list() gets. */
struct listed {
	struct rk_cert cert;
	const char *keys;
};

const char *
rk_cert_keys(const struct rk_cert *cert)
{
	const struct listed *listed = (const void *)cert;

	return listed->keys;
}

enum rk_code
rk_cert_list(const char *dir,
	     void (*each)(void *user, const struct rk_cert *cert), void *user,
	     struct rk_error *err)
{
	struct issued all, revoked = {.facts = NULL};
	const struct cert_info *f;
	struct rk_cert c;
	enum rk_code rc;

	rc = read_issued(dir, &all, err);
	if (!rc)
		rc = read_revoked(dir, &revoked, err);
	if (all.count != 0)
		qsort(all.facts, all.count, sizeof *all.facts, by_name);
	for (f = all.facts; f < all.facts + all.count && !rc; f++) {
		memcpy(c.name, f->who.name, sizeof c.name);
		snprintf(c.scope, sizeof c.scope, "%s",
			 scope_name(f->who.scope));
		line_format_time((uint64_t)f->until_s * 1000, c.until);
		c.revoked = has_serial(&revoked, f);
		each(user, &(struct listed){c, f->who.keys}.cert);
	}
	mem_free(revoked.facts);
	mem_free(all.facts);
	return rc;
}

/* Add the certificates of `name` to those that were revoked before. */
static size_t
add_revoked(const struct issued *all, const char *name, struct issued *revoked)
{
	size_t count = 0, i;

	revoked->facts = mem_resize(revoked->facts, revoked->count + all->count,
				    sizeof *revoked->facts);
	for (i = 0; i < all->count; i++) {
		if (strcmp(all->facts[i].who.name, name) != 0)
			continue;
		count++;
		if (!has_serial(revoked, &all->facts[i]))
			revoked->facts[revoked->count++] = all->facts[i];
	}
	return count;
}

enum rk_code
rk_cert_revoke(const char *dir, const char *name, size_t *count,
	       struct rk_error *err)
{
	struct issued all = {.facts = NULL}, revoked = {.facts = NULL};
	struct bytes list = {.data = NULL};
	struct authority a;
	enum rk_code rc;

	*count = 0;
	rc = authority_read(dir, &a, err);
	if (!rc)
		rc = read_issued(dir, &all, err);
	if (!rc)
		rc = read_revoked(dir, &revoked, err);
	if (!rc)
		*count = add_revoked(&all, name, &revoked);
	if (!rc && *count > 0)
		rc = authority_revoke(&a.cert, &a.key, revoked.facts,
				      revoked.count, &list, err);
	if (!rc && *count > 0)
		rc = write_file(dir, TLS_REVOKED, &list, err);
	if (!rc)
		rc = drop_tokens(dir, name, count, err);
	if (!rc && *count == 0)
		rc = error_set(err, RK_ABSENT,
			       "no certificate or token has the name '%.64s'",
			       name);
	authority_close(&a);
	bytes_close(&list);
	mem_free(all.facts);
	mem_free(revoked.facts);
	return rc;
}
