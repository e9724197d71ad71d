/* test_cert_dir.c - directories of certificates, and whom they let in. */

#include "unit.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/error.h"
#include "certs.h"
#include "net/tls/authority.h"
#include "net/tls/cert_dir.h"
#include "net/tls/trust_client.h"
#include "net/tls/trust_parts.h"
#include "raftkit_tls.h"

static struct certs certs;

static int
setup(void **state)
{
	(void)state;
	certs_make(&certs);
	return 0;
}

static int
teardown(void **state)
{
	(void)state;
	certs_remove(&certs);
	return 0;
}

static const char *
path(const char *name)
{
	static char text[96];

	snprintf(text, sizeof text, "%s/%s", certs.dir, name);
	return text;
}

/* Read a certificate's owner as a member does at its start. */
static struct who
owner(const char *name)
{
	struct trust *t = certs_trust(&certs, name);
	struct who who = *trust_own(t);

	trust_unref(t);
	return who;
}

static void
each_certificate_says_whose_it_is(void **state)
{
	(void)state;
	assert_int_equal(owner("").member, 1);
	assert_int_equal(owner("").scope, SCOPE_MEMBER);
	assert_int_equal(owner("member-2").member, 2);
	assert_string_equal(owner("alice").name, "alice");
	assert_int_equal(owner("alice").scope, SCOPE_APPEND);
	assert_int_equal(owner("bob").scope, SCOPE_READ);
}

static void
keys_are_for_their_owner_alone(void **state)
{
	static const char *const names[] = {
		"ca-key.pem", "key.pem", "member-2/key.pem", "alice/key.pem"};
	struct stat st;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(names); i++) {
		assert_int_equal(stat(path(names[i]), &st), 0);
		assert_int_equal(st.st_mode & 0777, 0600);
	}
}

static void
nothing_is_overwritten(void **state)
{
	static const char *const hosts[] = {"a", nullptr};
	struct rk_error err;

	(void)state;
	assert_int_equal(rk_cert_new(certs.dir, hosts, 0, &err), RK_REJECTED);
	assert_int_equal(rk_cert_member(certs.dir, 2, hosts, 0, &err),
			 RK_REJECTED);
	assert_int_equal(
		rk_cert_client(certs.dir, "alice", RK_SCOPE_READ, 0, &err),
		RK_REJECTED);
	assert_int_equal(
		rk_cert_client(certs.dir, "../alice", RK_SCOPE_READ, 0, &err),
		RK_USAGE);
	assert_int_equal(
		rk_cert_client(path("alice"), "eve", RK_SCOPE_ADMIN, 0, &err),
		RK_ABSENT);
}

/* As trust_open(), but a certificate that others refuse is an error. */
static enum rk_code
open_sound(const struct tls_files *files, struct rk_error *err)
{
	struct trust *trust;
	enum rk_code rc = trust_open(files, &trust, err);

	if (rc != RK_OK)
		return rc;
	if (trust_own_fault(trust) != nullptr)
		rc = error_set(err, RK_USAGE, "%s", trust_own_fault(trust));
	trust_unref(trust);
	return rc;
}

/* With the certificate of one directory, and the authority of another. */
static enum rk_code
mix(const char *cert, const char *authority, struct rk_error *err)
{
	struct tls_files files = certs_files(&certs, cert);
	struct tls_files others = certs_files(&certs, authority);
	char *swapped = files.authority;
	enum rk_code rc;

	files.authority = others.authority;
	others.authority = swapped;
	rc = open_sound(&files, err);
	trust_files_free(&files);
	trust_files_free(&others);
	return rc;
}

static void
wrong_files_are_named(void **state)
{
	struct rk_error err;

	(void)state;
	assert_int_equal(mix("", "other", &err), RK_USAGE);
	assert_non_null(strstr(err.text, "is of another authority"));
	assert_int_equal(unlink(path("bob/key.pem")), 0);
	assert_int_equal(symlink("../alice/key.pem", path("bob/key.pem")), 0);
	assert_int_equal(mix("bob", "", &err), RK_USAGE);
	assert_non_null(strstr(err.text, "bob/key.pem"));
	assert_int_equal(unlink(path("ca.pem")), 0);
	assert_int_equal(mix("", "", &err), RK_USAGE);
	assert_non_null(strstr(err.text, "ca.pem: No such file"));
}

static void
expired_certificate_is_none(void **state)
{
	const struct timespec second = {.tv_sec = 1};
	struct rk_error err;

	(void)state;
	assert_int_equal(
		rk_cert_client(certs.dir, "late", RK_SCOPE_READ, 1000, &err),
		RK_OK);
	while (mix("late", "", &err) == RK_OK)
		nanosleep(&second, nullptr);
	assert_non_null(strstr(err.text, "has expired"));
}

struct listed {
	unsigned count;
	unsigned revoked;
};

static void
on_cert(void *user, const struct rk_cert *cert)
{
	struct listed *l = user;

	l->count++;
	l->revoked += cert->revoked;
	assert_int_equal(strlen(cert->until), 24);
}

static void
revoked_ones_are_listed_and_refused(void **state)
{
	struct listed l = {};
	struct tls_files files;
	struct rk_error err;
	size_t count;

	(void)state;
	assert_int_equal(rk_cert_revoke(certs.dir, "alice", &count, &err),
			 RK_OK);
	assert_int_equal(count, 1);
	assert_int_equal(rk_cert_revoke(certs.dir, "member 2", &count, &err),
			 RK_OK);
	assert_int_equal(rk_cert_revoke(certs.dir, "nobody", &count, &err),
			 RK_ABSENT);
	assert_int_equal(rk_cert_list(certs.dir, on_cert, &l, &err), RK_OK);
	assert_int_equal(l.count, 4);
	assert_int_equal(l.revoked, 2);
	/* Where the list is not, they count. */
	trust_unref(certs_trust(&certs, "alice"));
	files = certs_files(&certs, "alice");
	mem_free(files.revoked);
	files.revoked = mem_strdup(path("revoked.pem"));
	assert_int_equal(open_sound(&files, &err), RK_USAGE);
	assert_non_null(strstr(err.text, "was revoked"));
	trust_files_free(&files);
}

static void
token_is_known_by_its_hash(void **state)
{
	struct rk_error err;
	struct trust *t;
	char token[68];
	struct who who;
	size_t count;

	(void)state;
	assert_int_equal(
		rk_cert_token(certs.dir, "carl", RK_SCOPE_READ, token, &err),
		RK_OK);
	t = certs_trust(&certs, "");
	assert_true(trust_find_token(t, token, &who));
	assert_string_equal(who.name, "carl");
	assert_int_equal(who.scope, SCOPE_READ);
	token[5] ^= 1;
	assert_false(trust_find_token(t, token, &who));
	assert_false(trust_find_token(t, "", &who));
	trust_unref(t);
	assert_int_equal(rk_cert_revoke(certs.dir, "carl", &count, &err),
			 RK_OK);
	token[5] ^= 1;
	t = certs_trust(&certs, "");
	assert_false(trust_find_token(t, token, &who));
	trust_unref(t);
}

static void
add_token_line(struct bytes *list, const char *token, const char *rest)
{
	uint8_t hash[SECRET_HASH];
	size_t i;

	trust_token_hash(token, strstr(rest, TOKEN_KEYS) != nullptr, hash);
	for (i = 0; i < sizeof hash; i++)
		bytes_printf(list, "%02x", hash[i]);
	bytes_printf(list, " %s\n", rest);
}

static void
each_of_many_tokens_has_its_last_line(void **state)
{
	struct trust t = {};
	struct bytes list = {};
	char token[16], rest[48];
	struct rk_error err;
	struct who who;
	unsigned i;

	(void)state;
	/* Each of 500 has two lines; a third of all lines are limited. */
	for (i = 0; i < 1000; i++) {
		snprintf(token, sizeof token, "t%u", i % 500);
		snprintf(rest, sizeof rest, "read n%u%s", i,
			 i % 3 == 0 ? TOKEN_KEYS "k" : "");
		add_token_line(&list, token, rest);
	}
	assert_int_equal(trust_read_tokens(&t, &list, "tokens", &err), RK_OK);
	for (i = 500; i < 1000; i++) {
		snprintf(token, sizeof token, "t%u", i % 500);
		snprintf(rest, sizeof rest, "n%u", i);
		assert_true(trust_find_token(&t, token, &who));
		assert_string_equal(who.name, rest);
		assert_string_equal(who.keys, i % 3 == 0 ? "k\n" : "");
		token[0] = 'u';
		assert_false(trust_find_token(&t, token, &who));
	}
	trust_close_tokens(&t);
	bytes_close(&list);
}

/* A member may only keep its own names, not take those of another one. */
static void
new_certificate_is_like_the_old_one(void **state)
{
	struct cert_spec spec = {.who = who_member(2)};
	struct bytes key = {}, request = {};
	struct bytes cert = {}, old = {};
	struct cert_info facts;
	struct rk_error err;
	char text[4096];
	FILE *f = fopen(path("member-2/cert.pem"), "r");

	(void)state;
	bytes_append(&old, text, fread(text, 1, sizeof text, f));
	fclose(f);
	spec.like = (struct slice){old.data, old.len};
	assert_int_equal(authority_make_key(&key, &err), RK_OK);
	assert_int_equal(authority_make_request(&key, &request, &err), RK_OK);
	assert_int_equal(
		cert_dir_sign(certs.dir,
			      (struct slice){request.data, request.len}, &spec,
			      &cert, &err),
		RK_OK);
	assert_true(authority_cert_read((struct slice){cert.data, cert.len},
					&facts));
	assert_int_equal(facts.who.member, 2);
	spec.who = who_member(3);
	assert_int_not_equal(
		cert_dir_sign(certs.dir,
			      (struct slice){request.data, request.len}, &spec,
			      &cert, &err),
		RK_OK);
	assert_int_equal(cert_dir_sign(certs.dir, (struct slice){key.data, 9},
				       &spec, &cert, &err),
			 RK_USAGE);
	authority_wipe(&key);
	bytes_close(&request);
	bytes_close(&cert);
	bytes_close(&old);
}

/* Sign a certificate for member 2 that the directory then knows nothing of,
 * like an old copy of the authority. It renews `like`, unless that is null. */
static enum rk_code
sign_unrecorded(const struct bytes *like, struct bytes *cert)
{
	struct bytes key = {}, request = {};
	struct cert_spec spec = {.who = who_member(2)};
	struct cert_info facts;
	struct rk_error err;
	enum rk_code rc;
	char name[64];

	if (like != nullptr)
		spec.like = (struct slice){like->data, like->len};
	cert->len = 0;
	assert_int_equal(authority_make_key(&key, &err), RK_OK);
	assert_int_equal(authority_make_request(&key, &request, &err), RK_OK);
	rc = cert_dir_sign(certs.dir, (struct slice){request.data, request.len},
			   &spec, cert, &err);
	if (!rc) {
		assert_true(authority_cert_read(
			(struct slice){cert->data, cert->len}, &facts));
		snprintf(name, sizeof name, "issued/%s.pem", facts.serial);
		assert_int_equal(unlink(path(name)), 0);
	}
	authority_wipe(&key);
	bytes_close(&request);
	return rc;
}

static bool
is_revoked(const struct bytes *cert)
{
	struct trust *t = certs_trust(&certs, "");
	const bool result = revocations_refuse(
		trust_revocations(t), (struct slice){cert->data, cert->len});

	trust_unref(t);
	return result;
}

static void
revoke_name(const char *name)
{
	struct rk_error err;
	size_t count;

	assert_int_equal(rk_cert_revoke(certs.dir, name, &count, &err), RK_OK);
}

/* The marks of the later rounds are longer than any other name. */
static void
revocation_of_a_name_divides_its_certificates(void **state)
{
	struct bytes cert = {}, renewed = {};
	int round;

	(void)state;
	for (round = 0; round < 40; round++) {
		assert_int_equal(sign_unrecorded(nullptr, &cert), RK_OK);
		assert_int_equal(sign_unrecorded(&cert, &renewed), RK_OK);
		if (round == 0)
			revoke_name("alice");
		assert_false(is_revoked(&cert));
		assert_false(is_revoked(&renewed));
		revoke_name("member 2");
		assert_true(is_revoked(&cert));
		assert_true(is_revoked(&renewed));
		assert_int_equal(sign_unrecorded(&cert, &renewed), RK_DENIED);
	}
	bytes_close(&cert);
	bytes_close(&renewed);
}

static void
copy_that_lacks_earlier_revocations_revokes_all_the_same(void **state)
{
	struct bytes cert = {};
	struct lists lost = {};
	struct rk_error err;

	(void)state;
	revoke_name("member 2");
	assert_int_equal(sign_unrecorded(nullptr, &cert), RK_OK);
	assert_int_equal(lists_read(certs.dir, &lost, &err), RK_OK);
	assert_int_equal(unlink(path("revoked.pem")), 0);
	revoke_name("member 2");
	assert_true(is_revoked(&cert));
	assert_int_equal(cert_dir_merge(certs.dir, &lost, &err), RK_OK);
	assert_true(is_revoked(&cert));
	assert_int_equal(sign_unrecorded(nullptr, &cert), RK_OK);
	assert_false(is_revoked(&cert));
	lists_close(&lost);
	bytes_close(&cert);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

static void
list_that_cannot_be_read_is_not_taken_for_none(void **state)
{
	struct tls_files files = {.revoked = mem_strdup(path("revoked.pem"))};
	struct trust *t;
	struct rk_error err;

	(void)state;
	unlink(files.revoked);
	assert_int_equal(trust_read_client(&files, nullptr, nullptr, &t, &err),
			 RK_OK);
	trust_unref(t);
	/* Root could read any file. */
	assert_int_equal(symlink("revoked.pem", files.revoked), 0);
	assert_int_equal(trust_read_client(&files, nullptr, nullptr, &t, &err),
			 RK_USAGE);
	assert_non_null(strstr(err.text, "revoked.pem: "));
	trust_files_free(&files);
}

/* Else libcurl would keep a connection that an earlier list has let in. */
static void
copy_in_memory_has_a_new_name(void **state)
{
	struct bytes list = {};
	char names[8][128];
	size_t i, k;

	(void)state;
	bytes_append_text(&list, "list");
	for (i = 0; i < LEN(names); i++) {
		struct tls_files files = {};

		assert_true(trust_files_put(&files, &files.revoked, &list));
		snprintf(names[i], sizeof names[i], "%s", files.revoked);
		trust_files_free(&files);
		for (k = 0; k < i; k++)
			assert_string_not_equal(names[i], names[k]);
	}
	bytes_close(&list);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_certificate_says_whose_it_is),
		TEST(keys_are_for_their_owner_alone),
		TEST(nothing_is_overwritten),
		TEST(wrong_files_are_named),
		TEST(expired_certificate_is_none),
		TEST(revoked_ones_are_listed_and_refused),
		TEST(list_that_cannot_be_read_is_not_taken_for_none),
		TEST(copy_in_memory_has_a_new_name),
		TEST(token_is_known_by_its_hash),
		TEST(each_of_many_tokens_has_its_last_line),
		TEST(new_certificate_is_like_the_old_one),
		TEST(revocation_of_a_name_divides_its_certificates),
		TEST(copy_that_lacks_earlier_revocations_revokes_all_the_same),
	};

	return unit_run("cert_dir", tests, LEN(tests));
}
