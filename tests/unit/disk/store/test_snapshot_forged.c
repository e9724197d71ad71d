/* test_snapshot_forged.c - headers of snapshots, and identities, whose
 * checksums are right and that nobody of ours would write.
 *
 * A header is changed in one place and its checksum put right; each is refused
 * for what is wrong with it. */

#include "unit.h"

#include <string.h>

#include "base/crc32c.h"
#include "base/file.h"
#include "disk/store/snapshot.h"
#include "store.h"

#define CRC_KEY ",\"header_crc32c\":"

struct forgery {
	const char *what; /* In the line that was sound... */
	const char *by;   /* ... and what stands there instead. */
	const char *said;
};

static const struct forgery forgeries[] = {
	{"\"format\":1", "\"format\":5", "format 5"},
	{"\"format\":1", "\"format\":2", "\"begin\""},
	{"\"format\":1", "\"form\":1", "\"format\""},
	{"\"cluster\":", "\"cluste\":", "\"cluster\""},
	{"00000000005c1e00", "00000000005c1e000", "too long"},
	{"00000000005c1e00", "\\\"", "invalid name"},
	{"\"machine\":\"log\"", "\"machine\":\"a b\"", "invalid name"},
	{"\"machine\":\"log\"", "\"machine\":\"\"", "invalid name"},
	{"\"index\":9", "\"index\":-9", "\"index\""},
	{"\"term\":3", "\"term\":3.0", "\"term\""},
	{"\"members\":{", "\"member\":{", "\"members\""},
	{"\"members\":{\"index\":1", "\"members\":{\"inde\":1", "\"index\""},
	{"\"voters\":", "\"voter\":", "\"voters\""},
	{"\"voters_old\":", "\"voter_old\":", "\"voters_old\""},
	{"\"learners\":[7]", "\"learner\":[7]", "\"learners\""},
	{"[1,3]", "[1,\"3\"]", "not a number"},
	{"[1,3]", "[0,3]", "not a number"},
	{"[1,3]", "[3,1]", "out of order"},
	{"[1,3]", "[1,9007199254740992]", "out of order"},
	{"[1,3]", "[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17]", "too many"},
	{"\"machine\":\"log\"", "\"machine\":7", "\"machine\""},
	{"\"time\":\"20", "\"time\":\"19", "not a time"},
	{"\"time\":", "\"tim\":", "\"time\""},
	{"\"size\":", "\"siz\":", "\"size\""},
	{"\"checksum\":", "\"check\":", "\"checksum\""},
	{"crc32c:0", "sha256:0", "kind of checksum"},
	{"crc32c:0", "crc32c:x", "not a checksum"},
	{"crc32c:00000000", "crc32c:0000000", "not a checksum"},
	{"crc32c:00000000", "crc32c:000000000", "not a checksum"},
	{"\"addresses_bytes\":", "\"address_bytes\":", "addresses_bytes"},
	{"\"sessions_bytes\":", "\"session_bytes\":", "sessions_bytes"},
	{"\"addresses_bytes\":", "\"addresses_bytes\":9", "do not add up"},
	{"\"sessions_bytes\":", "\"sessions_bytes\":9", "do not add up"},
	{"\"sessions_bytes\":9", "\"sessions_bytes\":8", "do not add up"},
	{",\"sessions\":{\"x\":[1]}", "", "do not add up"},
	{",\"addresses\":{", ",\"address\":{", "no addresses"},
	{",\"sessions\":{", ",\"session\":{", "do not add up"},
	{"\"index\":9", "\"index\":9,\"index\":9", "duplicate"},
};

static void
put_sound(struct bytes *out)
{
	struct snapshot_header h = {
		.cluster = "00000000005c1e00",
		.meta = {.last = {9, 3},
			 .configuration =
				 {.index = 1,
				  .configuration = {.voters = {2, {1, 3}},
						    .learners = {1, {7}}}}},
		.machine = "log",
		.time_ms = 1795000000123,
	};

	bytes_append_text(&h.addresses, "{\"1\":\"http://h:1\"}");
	bytes_append_text(&h.sessions, "{\"x\":[1]}");
	snapshot_header_encode(&h, out);
	snapshot_header_close(&h);
	bytes_append_char(out, '\0');
}

static enum rk_code
decode(const struct bytes *line, struct rk_error *err)
{
	struct snapshot_header h;
	enum rk_code rc;

	rc = snapshot_header_decode((struct slice){line->data, line->len}, &h,
				    err);
	if (rc == RK_OK)
		snapshot_header_close(&h);
	return rc;
}

static void
forged_headers_are_refused_for_what_is_wrong(void **state)
{
	struct bytes sound = {};
	struct bytes forged = {};
	const char *text;
	const char *at;
	struct rk_error err;
	size_t i;

	(void)state;
	put_sound(&sound);
	text = (const char *)sound.data;
	for (i = 0; i < LEN(forgeries); i++) {
		const struct forgery *f = &forgeries[i];

		at = strstr(text, f->what);
		assert_non_null(at);
		forged.len = 0;
		bytes_append(&forged, text, (size_t)(at - text));
		bytes_append_text(&forged, f->by);
		at += strlen(f->what);
		bytes_append(&forged, at, (size_t)(strstr(at, CRC_KEY) - at));
		bytes_printf(&forged, CRC_KEY "%lu}\n",
			     (unsigned long)crc32c(0, forged.data, forged.len));
		assert_int_equal(decode(&forged, &err), RK_CORRUPT);
		if (strstr(err.text, f->said) == nullptr)
			fail_msg("%s for %s", err.text, f->by);
	}
	bytes_close(&sound);
	bytes_close(&forged);
}

static void
lines_that_are_no_headers_are_refused(void **state)
{
	static const char *const texts[] = {"",
					    "}",
					    "}\n",
					    "1}\n",
					    "{}\n",
					    CRC_KEY "}\n",
					    "{\"header_crc32c\":0}\n",
					    CRC_KEY "99999999999}\n",
					    "x" CRC_KEY "0}\n"};
	struct bytes line = {};
	struct rk_error err;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(texts); i++) {
		line.len = 0;
		bytes_append_text(&line, texts[i]);
		assert_int_equal(decode(&line, &err), RK_CORRUPT);
	}
	/* Refused by its length, before it is looked at. */
	line.len = LIMIT_SNAPSHOT_HEAD_BYTES + 1;
	assert_int_equal(decode(&line, &err), RK_CORRUPT);
	assert_non_null(strstr(err.text, "too long"));
	bytes_close(&line);
}

static void
identities_that_are_none_are_corrupt(void **state)
{
	static const char *const texts[] = {
		"{}",
		"{\"format\":1}",
		"{\"format\":1,\"cluster\":\"00000000005c1e00\",\"node\":1}",
		"{\"format\":1,\"cluster\":\"00000000005c1e00\",\"node\":0,"
		"\"incarnation\":\"0123456789abcdef\"}",
		"{\"format\":1,\"cluster\":\"00000000005c1eXY\",\"node\":1,"
		"\"incarnation\":\"0123456789abcdef\"}",
		"{\"format\":1,\"cluster\":\"00000000005c1e00\",\"node\":1,"
		"\"incarnation\":\"../../etc/passwd\"}",
		"{\"format\":1,\"cluster\":\"00000000005c1e00\",\"node\":1,"
		"\"incarnation\":\"0123456789abcdef\",\"origin\":7}",
		"{\"format\":1,\"cluster\":\"00000000005c1e00\",\"node\":1,"
		"\"incarnation\":\"0123456789abcdef\",\"origin\":\"x\"}",
	};
	struct store_fixture f;
	struct identity found;
	size_t i;

	(void)state;
	store_init(&f);
	for (i = 0; i < LEN(texts); i++) {
		assert_int_equal(
			file_replace(f.dir, "identity.json",
				     (struct slice){(const uint8_t *)texts[i],
						    strlen(texts[i])},
				     &f.err),
			RK_OK);
		assert_int_equal(identity_read(f.dir, &found, &f.err),
				 RK_CORRUPT);
	}
	store_close(&f);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(forged_headers_are_refused_for_what_is_wrong),
		cmocka_unit_test(lines_that_are_no_headers_are_refused),
		cmocka_unit_test(identities_that_are_none_are_corrupt),
	};

	return unit_run("snapshot_forged", tests, LEN(tests));
}
