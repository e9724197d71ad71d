/* fuzz_members.c - no configuration does anything but fail.
 *
 * As JSON, as it stands in an entry, and as a list, as on a command line. What
 * is accepted is encoded, accepted again, and encoded to the same bytes. */

#include <assert.h>

#include "base/mem.h"
#include "core/configuration.h"
#include "fuzz.h"
#include "net/wire/codec_members.h"

static void
check(const struct configuration *c, const struct addresses *a)
{
	struct bytes once = {};
	struct bytes twice = {};
	struct configuration again;
	struct addresses addresses;
	struct rk_error err;
	enum rk_code rc;
	size_t i;

	assert(c->voters.count > 0);
	for (i = 0; i < c->voters.count; i++)
		assert(url_is_valid(addresses_find(a, c->voters.ids[i])));
	members_encode(&once, c, a);
	rc = members_decode(fuzz_slice(&once), &again, &addresses, &err);
	assert(rc == RK_OK);
	members_encode(&twice, &again, &addresses);
	assert(fuzz_equal(fuzz_slice(&once), fuzz_slice(&twice)));
	bytes_close(&once);
	bytes_close(&twice);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct configuration c;
	struct addresses a;
	struct rk_error err;
	char *text;

	if (members_decode((struct slice){data, size}, &c, &a, &err) == RK_OK)
		check(&c, &a);
	text = fuzz_text((struct slice){data, size});
	if (members_parse(text, &c, &a, &err) == RK_OK)
		check(&c, &a);
	mem_free(text);
	return 0;
}
