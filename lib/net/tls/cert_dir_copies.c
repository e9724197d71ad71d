/* cert_dir_copies.c - the copies in issued/, which all signers share.
 *
 * A request names the serial numbers that its sender has: {"serials":[...]}.
 * The answer has certificates that it lacks: {"certs":[...]}. */

#include <stdio.h>

#include "base/error.h"
#include "base/file.h"
#include "base/json.h"
#include "base/mem.h"
#include "net/tls/cert_dir_parts.h"

/* In one answer. Each takes a sync to store. */
#define CERTS_MOST 1000

enum rk_code
cert_dir_each_issued(const char *dir,
		     void (*each)(void *user, struct slice cert,
				  const struct cert_info *facts),
		     void *user, struct rk_error *err)
{
	char *issued = file_path(dir, ISSUED);
	char **names = nullptr;
	size_t count = 0, i;
	enum rk_code rc = file_list(issued, &names, &count, err);

	for (i = 0; i < count && !rc; i++) {
		struct bytes cert = {};
		struct cert_info facts;
		struct rk_error own;

		rc = cert_dir_read(issued, names[i], PEM_BYTES, &cert, &own);
		if (rc == RK_ABSENT) /* A temporary file, renamed meanwhile. */
			rc = RK_OK;
		else if (rc)
			*err = own;
		else if (authority_cert_read(slice_of_bytes(&cert), &facts))
			each(user, slice_of_bytes(&cert), &facts);
		bytes_close(&cert);
	}
	file_list_free(names, count);
	mem_free(issued);
	return rc;
}

enum rk_code
cert_dir_save_issued(const char *dir, const char *prefix, const char *serial,
		     struct slice cert, struct rk_error *err)
{
	char name[sizeof SUCCESSOR + SERIAL_TEXT + 8];
	char *issued = file_path(dir, ISSUED);
	enum rk_code rc;
	bool made;

	snprintf(name, sizeof name, "%s%s.pem", prefix, serial);
	rc = file_make_dir(issued, &made, err);
	if (!rc)
		rc = file_replace(issued, name, cert, err);
	mem_free(issued);
	return rc;
}

static void
put_serial(void *user, struct slice cert, const struct cert_info *facts)
{
	(void)cert;
	json_put_word(user, nullptr, facts->serial);
}

enum rk_code
cert_dir_ask_copies(const char *dir, struct bytes *request,
		    struct rk_error *err)
{
	enum rk_code rc;

	bytes_append_text(request, "{\"serials\":[");
	rc = cert_dir_each_issued(dir, put_serial, request, err);
	bytes_append_text(request, "]}\n");
	return rc == RK_ABSENT ? RK_OK : rc;
}

struct comparison {
	json_t *theirs; /* The keys are serial numbers; true: we have it. */
	size_t shared_count;
	size_t sent_count;
	struct bytes *answer;
};

static void
compare(void *user, struct slice cert, const struct cert_info *facts)
{
	struct comparison *c = user;
	const json_t *known = json_object_get(c->theirs, facts->serial);

	if (known == nullptr && c->sent_count++ < CERTS_MOST)
		json_put_text(c->answer, nullptr, (const char *)cert.data,
			      cert.len);
	if (json_is_false(known)) {
		c->shared_count++;
		json_object_set_new(c->theirs, facts->serial, json_true());
	}
}

enum rk_code
cert_dir_offer_copies(const char *dir, struct slice request,
		      struct bytes *answer, bool *lacks, struct rk_error *err)
{
	struct comparison c = {.answer = answer};
	json_t *root = nullptr, *serials, *serial;
	enum rk_code rc;
	size_t i;

	if (json_read(request, LISTS_BYTES, &root, err) ||
	    json_get_array(root, "serials", &serials, err)) {
		json_decref(root);
		return err->code = RK_USAGE;
	}
	c.theirs = json_object();
	json_array_foreach(serials, i, serial)
	{
		if (json_is_string(serial))
			json_object_set_new(c.theirs, json_string_value(serial),
					    json_false());
	}
	bytes_append_text(answer, "{\"certs\":[");
	rc = cert_dir_each_issued(dir, compare, &c, err);
	bytes_append_text(answer, "]}\n");
	*lacks = c.shared_count < json_object_size(c.theirs);
	json_decref(c.theirs);
	json_decref(root);
	return rc == RK_ABSENT ? RK_OK : rc;
}

enum rk_code
cert_dir_take_copies(const char *dir, struct slice answer, struct rk_error *err)
{
	json_t *root = nullptr, *certs = nullptr;
	enum rk_code rc = json_read(answer, LISTS_BYTES, &root, err);
	size_t i;

	if (!rc)
		rc = json_get_array(root, "certs", &certs, err);
	for (i = 0; !rc && i < json_array_size(certs); i++) {
		const json_t *text = json_array_get(certs, i);
		const struct slice cert = {
			(const uint8_t *)json_string_value(text),
			json_string_length(text)};
		struct cert_info facts;

		if (cert.len <= PEM_BYTES &&
		    cert_dir_has_issued(dir, cert, &facts))
			rc = cert_dir_save_issued(dir, "", facts.serial, cert,
						  err);
	}
	json_decref(root);
	return rc;
}
