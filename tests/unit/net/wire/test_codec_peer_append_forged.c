/* test_codec_peer_append_forged.c - appends that no member of ours would send:
 * the runs and lines of their entries. */

#include "unit.h"

#include <string.h>

#include "peers.h"

static void
every_flipped_bit_of_the_lines_is_noticed(void **state)
{
	struct bytes body = peers_sample(MESSAGE_APPEND);
	struct rk_error err;
	size_t i;
	int bit;

	(void)state;
	for (i = peers_header_length(&body); i < body.len; i++) {
		for (bit = 0; bit < 8; bit++) {
			body.data[i] ^= (uint8_t)(1 << bit);
			assert_int_equal(peers_decode(peers_slice(&body),
						      MESSAGE_APPEND, &err),
					 RK_USAGE);
			body.data[i] ^= (uint8_t)(1 << bit);
		}
	}
	assert_int_equal(peers_decode(peers_slice(&body), MESSAGE_APPEND, &err),
			 RK_OK);
	bytes_close(&body);
}

static void
forged_append_headers_are_refused(void **state)
{
	static const char *const field[][2] = {
		{"count", "3"},
		{"count", "5"},
		{"count", "0"},
		{"count", "9007199254740991"},
		{"bytes", "0"},
		{"bytes", "9007199254740991"},
		{"crc32c", "0"},
		{"crc32c", "4294967296"},
		{"prev_index", "6"},
		{"prev_index", "8"},
		{"prev_index", "0"},
		{"prev_index", "9007199254740991"},
		{"prev_index", "9007199254740988"},
		{"prev_term", "0"},
		{"prev_term", "7"}, /* Later than the first entry. */
		{"prev_term", "8"},
		{"term", "0"},
		{"term", "6"}, /* Older than its own entries. */
		{"runs", "[]"},
		{"runs", "[[6,1],[7,2]]"},
		{"runs", "[[6,1],[7,4]]"},
		{"runs", "[[6,1],[7,3],[7,1]]"},
		{"runs", "[[6,1],[7,1],[7,2]]"},
		{"runs", "[[7,1],[6,3]]"},
		{"runs", "[[6,4]]"},
		{"runs", "[[7,4]]"},
		{"runs", "[[6,1],[8,3]]"},
		{"runs", "[[0,1],[7,3]]"},
		{"runs", "[[6,0],[7,4]]"},
		{"runs", "[[6,1],[7,9007199254740991]]"},
		{"runs", "[[6,1],[7,3],[7,0]]"},
		{"runs", "[[4,1],[7,3]]"}, /* Older than prev. */
		{"runs", "[[6,1],[7,3],[8,1],[9,1],[10,1]]"},
		{"runs", "[[5,1],[6,3],[7,1]]"}, /* One too many. */
		{"runs", "[[6,\"1\"],[7,3]]"},
		{"runs", "[[6,1],[7,-3]]"},
		{"runs", "[[6,1],[7,9007199254740992]]"},
		{"runs", "[[6,1],[9007199254740992,3]]"},
	};
	struct bytes body = peers_sample(MESSAGE_APPEND);
	size_t i;

	(void)state;
	for (i = 0; i < LEN(field); i++) {
		if (peers_decode_with(&body, MESSAGE_APPEND, field[i][0],
				      field[i][1]) != RK_USAGE)
			fail_msg("%s may be %s", field[i][0], field[i][1]);
	}
	/* Far ahead of what the receiver holds, but it may be. */
	assert_int_equal(peers_decode_with(&body, MESSAGE_APPEND, "commit",
					   "9007199254740991"),
			 RK_OK);
	assert_int_equal(peers_decode_with(&body, MESSAGE_APPEND, "term",
					   "9007199254740991"),
			 RK_OK);
	bytes_close(&body);
}

/* One entry, given as its line: with a header that is true of it. */
static enum rk_code
decode_line(const char *line, struct rk_error *err)
{
	static const struct term_run run = {7, 1};
	struct message m = peers_message(MESSAGE_APPEND);
	struct slice lines = {(const uint8_t *)line, strlen(line)};
	struct bytes body;
	enum rk_code rc;

	m.as.append.prev = (struct log_end){7, 5};
	m.as.append.count = 1;
	m.as.append.runs = &run;
	m.as.append.run_count = 1;
	body = peers_encode(&peers_one, &m, lines);
	rc = peers_decode(peers_slice(&body), MESSAGE_APPEND, err);
	bytes_close(&body);
	return rc;
}

#define TIME "\"time\":\"2026-11-23T07:12:13.794Z\""

static void
lines_that_are_not_as_they_should_be_are_refused(void **state)
{
	static const char good[] =
		"{\"index\":8,\"term\":7,\"type\":\"data\"," TIME
		",\"data\":\"x\"}\n";
	static const char *const line[] = {
		/* Another place or term than the header says. */
		"{\"index\":7,\"term\":7,\"type\":\"data\"," TIME
		",\"data\":\"x\"}\n",
		"{\"index\":9,\"term\":7,\"type\":\"data\"," TIME
		",\"data\":\"x\"}\n",
		"{\"index\":8,\"term\":6,\"type\":\"data\"," TIME
		",\"data\":\"x\"}\n",
		"{\"index\":8,\"term\":0,\"type\":\"data\"," TIME
		",\"data\":\"x\"}\n",
		/* More behind it. */
		"{\"index\":8,\"term\":7,\"type\":\"data\"," TIME
		",\"data\":\"x\"}\n\n",
		/* Not canonical. */
		"{\"index\": 8,\"term\":7,\"type\":\"data\"," TIME
		",\"data\":\"x\"}\n",
		"{\"term\":7,\"index\":8,\"type\":\"data\"," TIME
		",\"data\":\"x\"}\n",
		"{\"index\":8,\"term\":7,\"type\":\"data\"," TIME
		",\"data_base64\":\"eA==\"}\n",
		"{\"index\":8,\"term\":7,\"type\":\"gossip\"," TIME
		",\"data\":\"x\"}\n",
		"{\"index\":8,\"term\":7,\"type\":\"data\"," TIME
		",\"data\":\"x\"}",
		/* Only a history may have this. */
		"{\"index\":8,\"term\":7,\"type\":\"data\"," TIME
		",\"data\":\"x\",\"repeat\":3}\n",
		/* Configurations that none can have agreed to. */
		"{\"index\":8,\"term\":7,\"type\":\"configuration\"," TIME
		",\"data\":\"x\"}\n",
		"{\"index\":8,\"term\":7,\"type\":\"configuration\"," TIME
		",\"data\":\"{}\"}\n",
		"{\"index\":8,\"term\":7,\"type\":\"configuration\"," TIME
		",\"data\":\"{\\\"voters\\\":[1],\\\"learners\\\":[],"
		"\\\"addresses\\\":{}}\"}\n",
	};
	struct rk_error err;
	size_t i;

	(void)state;
	assert_int_equal(decode_line(good, &err), RK_OK);
	for (i = 0; i < LEN(line); i++) {
		if (decode_line(line[i], &err) != RK_USAGE)
			fail_msg("accepted: %s", line[i]);
	}
}

/* It would fit into a body, but into no record on disk. */
static void
line_over_the_limit_is_refused(void **state)
{
	static const char head[] =
		"{\"index\":8,\"term\":7,\"type\":\"data\"," TIME
		",\"data\":\"";
	struct bytes line = {};
	struct rk_error err;

	(void)state;
	bytes_append_text(&line, head);
	memset(bytes_reserve(&line, LIMIT_LINE_BYTES), 'x', LIMIT_LINE_BYTES);
	line.len += LIMIT_LINE_BYTES;
	bytes_append(&line, "\"}\n", 4);
	assert_int_equal(decode_line((const char *)line.data, &err), RK_USAGE);
	assert_non_null(strstr(err.text, "at most"));
	bytes_close(&line);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_flipped_bit_of_the_lines_is_noticed),
		cmocka_unit_test(forged_append_headers_are_refused),
		cmocka_unit_test(
			lines_that_are_not_as_they_should_be_are_refused),
		cmocka_unit_test(line_over_the_limit_is_refused),
	};

	return unit_run("codec_peer_append_forged", tests, LEN(tests));
}
