/* certs.c - certificates for tests, in a temporary directory. */

#include "unit.h"

#include "certs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raftkit_tls.h"
#include "sample.h"

void
certs_make(struct certs *c)
{
	static const char *const hosts[] = {"127.0.0.1", "localhost", nullptr};
	struct rk_error err;
	char other[48];

	snprintf(c->dir, sizeof c->dir, "/tmp/certs.XXXXXX");
	assert_non_null(mkdtemp(c->dir));
	snprintf(other, sizeof other, "%s/other", c->dir);
	assert_int_equal(rk_cert_new(c->dir, hosts, 0, &err), RK_OK);
	assert_int_equal(rk_cert_member(c->dir, 2, hosts, 0, &err), RK_OK);
	assert_int_equal(
		rk_cert_client(c->dir, "alice", RK_SCOPE_APPEND, 0, &err),
		RK_OK);
	assert_int_equal(rk_cert_client(c->dir, "bob", RK_SCOPE_READ, 0, &err),
			 RK_OK);
	assert_int_equal(rk_cert_new(other, hosts, 0, &err), RK_OK);
}

void
certs_remove(struct certs *c)
{
	sample_tree_remove(c->dir);
}

struct tls_files
certs_files(const struct certs *c, const char *name)
{
	struct tls_files files;
	struct rk_error err;
	char dir[96];

	snprintf(dir, sizeof dir, "%s/%s", c->dir, name);
	assert_int_equal(trust_files_find(dir, nullptr, nullptr, nullptr, false,
					  &files, &err),
			 RK_OK);
	return files;
}

struct trust *
certs_trust(const struct certs *c, const char *name)
{
	struct tls_files files = certs_files(c, name);
	struct trust *trust = nullptr;
	struct rk_error err;

	if (trust_open(&files, &trust, &err) != RK_OK)
		fail_msg("%s", err.text);
	trust_files_free(&files);
	return trust;
}
