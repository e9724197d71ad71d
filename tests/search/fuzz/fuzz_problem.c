/* fuzz_problem.c - no problem object misleads a client.
 *
 * Whatever comes with an error's status, it is an error. And what we say of a
 * problem with such a text comes back with it. */

#include <assert.h>
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "fuzz.h"
#include "net/wire/problem.h"

/* Whether it says nothing but text. A hint may have several lines. */
static bool
is_plain(const char *text, bool is_hint)
{
	for (; *text != '\0'; text++) {
		if (((unsigned char)*text < 0x20 || *text == 0x7f) &&
		    !(is_hint && *text == '\n'))
			return false;
	}
	return true;
}

static void
read_back(enum problem_kind kind, struct slice in)
{
	char leader[LIMIT_URL_BYTES];
	struct bytes body = {};
	char *detail = fuzz_text(in);
	struct rk_error err;

	problem_encode(&body, kind, detail, "http://127.0.0.1:7400", detail);
	assert(problem_is(fuzz_slice(&body), kind));
	problem_decode(problem_status(kind), fuzz_slice(&body), &err, leader);
	assert(err.code == problem_code(kind));
	assert(strcmp(leader, "http://127.0.0.1:7400") == 0);
	if (is_plain(detail, false) && detail[0] != '\0' &&
	    bytes_is_utf8(detail, strlen(detail)) &&
	    strlen(detail) < sizeof err.text)
		assert(strcmp(err.text, detail) == 0);
	bytes_close(&body);
	mem_free(detail);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char leader[LIMIT_URL_BYTES];
	struct slice in = {data, size};
	struct rk_error err = {.code = RK_OK};
	uint8_t choice = fuzz_u8(&in);

	problem_decode(400 + choice % 200, in, &err, leader);
	assert(err.code != RK_OK);
	assert(is_plain(err.text, false) && is_plain(err.hint, true));
	assert(strlen(leader) < sizeof leader);
	read_back((enum problem_kind)(choice % (PROBLEM_INTERNAL + 1)), in);
	return 0;
}
