/* test_codec_peer_forged.c - messages that no member of ours would send.
 *
 * A header is taken apart, changed and put together again; whatever does not
 * hold must be refused, and nothing may crash. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/json.h"
#include "base/prng.h"
#include "peers.h"

/* What a field of another type, or out of range, may be like. */
static const char *const bad_value[] = {
	"-1",
	"1.0",
	"1e3",
	"0.5",
	"1e400",
	"01",
	"+1",
	"0x1",
	"9007199254740992",
	"9223372036854775808",
	"99999999999999999999",
	"NaN",
	"\"\"",
	"\"1\"",
	"\"x\\u0000\"",
	"\"\xff\"",
	"\"\\ud800\"",
	"null",
	"[1]",
	"[[]]",
	"[[1]]",
	"[[\"1\",1]]",
	"[[1,1,1]]",
	"[[-1,1]]",
	"[[1,0.5]]",
	"{}",
	"{\"voters\":[1],\"learners\":[1]}",
};

static void
every_field_is_needed_and_checked(void **state)
{
	const char *name;
	json_t *header, *value;
	struct bytes body;
	unsigned cases = 0;
	int type;
	size_t i;

	(void)state;
	for (type = 0; type <= MESSAGE_TIMEOUT_NOW_REPLY; type++) {
		body = peers_sample((enum message_type)type);
		header = peers_header(&body);
		json_object_foreach(header, name, value)
		{
			/* Members of older versions do not say these. */
			if (strcmp(name, "knows") != 0 &&
			    strcmp(name, "saved") != 0 &&
			    peers_decode_with(&body, (enum message_type)type,
					      name, nullptr) != RK_USAGE)
				fail_msg("%s: %s is not needed",
					 json_string_value(json_object_get(
						 header, "type")),
					 name);
			for (i = 0; i < LEN(bad_value); i++, cases++) {
				if (peers_decode_with(
					    &body, (enum message_type)type,
					    name, bad_value[i]) == RK_OK)
					fail_msg("type %d: %s may be %s", type,
						 name, bad_value[i]);
			}
		}
		json_decref(header);
		bytes_close(&body);
	}
	assert_true(cases > 2000);
}

static void
numbers_instead_of_booleans_are_refused(void **state)
{
	struct bytes body = peers_sample(MESSAGE_VOTE);

	(void)state;
	assert_int_equal(peers_decode_with(&body, MESSAGE_VOTE, "pre", "1"),
			 RK_USAGE);
	assert_int_equal(peers_decode_with(&body, MESSAGE_VOTE, "pre", "true"),
			 RK_OK);
	assert_int_equal(peers_decode_with(&body, MESSAGE_VOTE, "term", "true"),
			 RK_USAGE);
	bytes_close(&body);
}

static void
every_cut_is_noticed(void **state)
{
	struct bytes body;
	struct rk_error err;
	size_t len, whole;
	int type;

	(void)state;
	for (type = 0; type <= MESSAGE_TIMEOUT_NOW_REPLY; type++) {
		body = peers_sample((enum message_type)type);
		/* The newline behind the last brace may be missing. */
		whole = body.len - (body.data[body.len - 1] == '\n' &&
				    type != MESSAGE_APPEND);
		for (len = 0; len < whole; len++)
			assert_int_equal(
				peers_decode((struct slice){body.data, len},
					     (enum message_type)type, &err),
				RK_USAGE);
		bytes_close(&body);
	}
}

static void
strangers_are_denied(void **state)
{
	static const char *const field[][2] = {
		{"cluster", "\"0123456789abcdee\""},
		{"cluster", "\"\""},
		{"to", "3"},
		{"to", "0"},
		{"from", "2"}, /* Ourselves. */
		{"from", "0"},
		{"protocol", "2"},
		{"protocol", "0"},
	};
	struct bytes body;
	int type;
	size_t i;

	(void)state;
	for (type = 0; type <= MESSAGE_TIMEOUT_NOW_REPLY; type++) {
		body = peers_sample((enum message_type)type);
		for (i = 0; i < LEN(field); i++)
			assert_int_equal(peers_decode_with(
						 &body, (enum message_type)type,
						 field[i][0], field[i][1]),
					 RK_DENIED);
		bytes_close(&body);
	}
}

/* What a member is sent that began a cluster after it had lost its directory.
 */
static void
former_cluster_knows_another_incarnation(void **state)
{
	static const struct {
		const char *name;
		const char *value;
		bool is_former;
	} rows[] = {
		{"expects", "\"0123456789abcde0\"", true},
		{"expects", "\"\"", false},
		{"from", "9", false}, /* It says nothing of whom it expects. */
		{"to", "3", false},
		{"protocol", "2", false},
		{"cluster", "\"0123456789abcdef\"", false}, /* Its own. */
	};
	struct bytes vote = peers_sample(MESSAGE_VOTE);
	struct bytes other =
		peers_with_field(&vote, "cluster", "\"0123456789abcdee\"");
	struct bytes known =
		peers_with_field(&other, "expects", "\"0123456789abcde0\"");
	char cluster[17];
	struct bytes body;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		body = peers_with_field(i == 2 ? &other : &known, rows[i].name,
					rows[i].value);
		assert_int_equal(peer_is_from_former_cluster(peers_slice(&body),
							     &peers_two,
							     cluster),
				 rows[i].is_former);
		if (rows[i].is_former)
			assert_string_equal(cluster, "0123456789abcdee");
		bytes_close(&body);
	}
	bytes_close(&known);
	bytes_close(&other);
	bytes_close(&vote);
}

/* Of another protocol nothing else is known: not even the types. */
static void
another_protocol_is_denied_before_anything_else(void **state)
{
	struct bytes body = peers_sample(MESSAGE_VOTE);
	struct bytes other = peers_with_field(&body, "protocol", "2");
	struct bytes odd = peers_with_field(&other, "type", "\"gossip\"");
	struct rk_error err;

	(void)state;
	assert_int_equal(peers_decode(peers_slice(&odd), MESSAGE_VOTE, &err),
			 RK_DENIED);
	bytes_close(&odd);
	bytes_close(&other);
	bytes_close(&body);
}

static void
message_of_another_type_is_refused(void **state)
{
	struct bytes body;
	struct rk_error err;
	int type, asked;

	(void)state;
	for (type = 0; type <= MESSAGE_TIMEOUT_NOW_REPLY; type++) {
		body = peers_sample((enum message_type)type);
		for (asked = 0; asked <= MESSAGE_TIMEOUT_NOW_REPLY; asked++) {
			if (asked == type ||
			    (type == MESSAGE_APPEND &&
			     asked == MESSAGE_HEARTBEAT) ||
			    (type == MESSAGE_HEARTBEAT &&
			     asked == MESSAGE_APPEND))
				continue; /* These share a path. */
			assert_int_equal(peers_decode(peers_slice(&body),
						      (enum message_type)asked,
						      &err),
					 RK_USAGE);
		}
		bytes_close(&body);
	}
}

static void
unknown_fields_are_ignored(void **state)
{
	struct bytes body;
	int type;

	(void)state;
	for (type = 0; type <= MESSAGE_TIMEOUT_NOW_REPLY; type++) {
		body = peers_sample((enum message_type)type);
		assert_int_equal(peers_decode_with(&body,
						   (enum message_type)type,
						   "new", "{\"a\":[1.5]}"),
				 RK_OK);
		bytes_close(&body);
	}
}

static void
what_is_no_json_object_is_refused(void **state)
{
	static const char *const text[] = {
		"",
		"\n",
		"null\n",
		"[]\n",
		"{}\n",
		"\"vote\"\n",
		"1\n",
		"{\"cluster\":\n",
		"\xef\xbb\xbf{}\n",
		"{\"to\":2,\"to\":2}\n",
		"{} {}\n",
		"{}\n{}\n",
		"{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":",
	};
	struct rk_error err;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(text); i++)
		assert_int_equal(
			peers_decode((struct slice){(const uint8_t *)text[i],
						    strlen(text[i])},
				     MESSAGE_VOTE, &err),
			RK_USAGE);
}

static void
bytes_behind_a_message_are_refused(void **state)
{
	struct bytes body;
	struct rk_error err;
	int type;

	(void)state;
	for (type = 0; type <= MESSAGE_TIMEOUT_NOW_REPLY; type++) {
		body = peers_sample((enum message_type)type);
		bytes_append_char(&body, 'x');
		assert_int_equal(peers_decode(peers_slice(&body),
					      (enum message_type)type, &err),
				 RK_USAGE);
		bytes_close(&body);
	}
}

static void
forged_snapshot_headers_are_refused(void **state)
{
	static const char *const field[][2] = {
		{"last_index", "0"},
		{"last_index", "89"}, /* Before its configuration. */
		{"last_term", "0"},
		{"last_term", "8"},
		{"configuration_index", "101"},
		{"configuration", "{\"voters\":[],\"learners\":[]}"},
		{"configuration", "{\"voters\":[2,1],\"learners\":[]}"},
		{"configuration", "{\"voters\":[1,1],\"learners\":[]}"},
		{"configuration", "{\"voters\":[0],\"learners\":[]}"},
		{"configuration", "{\"voters\":[1],\"learners\":[1]}"},
		{"configuration", "{\"voters\":[1]}"},
		{"configuration",
		 "{\"voters\":[1],\"learners\":[],\"voters_old\":[\"1\"]}"},
		{"configuration",
		 "{\"voters\":[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17],"
		 "\"learners\":[]}"},
		{"offset", "9"}, /* Said to be the last, but there is more. */
		{"offset", "11"},
		{"offset", "9007199254740991"},
		{"bytes", "2"},
		{"bytes", "4"},
		{"crc32c", "1"},
		{"total_bytes", "12"},
		{"total_bytes", "0"},
		{"total_crc32c", "4294967296"},
		{"held_time_ms", "1"}, /* Of no entry. */
	};
	struct bytes body = peers_sample(MESSAGE_SNAPSHOT);
	struct bytes other;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(field); i++) {
		if (peers_decode_with(&body, MESSAGE_SNAPSHOT, field[i][0],
				      field[i][1]) != RK_USAGE)
			fail_msg("%s may be %s", field[i][0], field[i][1]);
	}
	/* Of an empty log there is none. */
	other = peers_with_field(&body, "last_index", "0");
	assert_int_equal(
		peers_decode_with(&other, MESSAGE_SNAPSHOT, "last_term", "0"),
		RK_USAGE);
	bytes_close(&other);
	/* A chunk that is not the last leaves some for later. */
	other = peers_with_field(&body, "done", "false");
	assert_int_equal(peers_decode_with(&other, MESSAGE_SNAPSHOT,
					   "total_bytes", "99"),
			 RK_OK);
	bytes_close(&other);
	bytes_close(&body);
}

static void
forged_votes_are_refused(void **state)
{
	struct bytes body = peers_sample(MESSAGE_VOTE);

	(void)state;
	assert_int_equal(
		peers_decode_with(&body, MESSAGE_VOTE, "last_term", "8"),
		RK_USAGE);
	assert_int_equal(
		peers_decode_with(&body, MESSAGE_VOTE, "last_index", "0"),
		RK_USAGE);
	assert_int_equal(peers_decode_with(&body, MESSAGE_VOTE, "term", "0"),
			 RK_USAGE);
	assert_int_equal(peers_decode_with(&body, MESSAGE_VOTE, "incarnation",
					   "\"00000000000000A1\""),
			 RK_USAGE);
	bytes_close(&body);
}

/* Whatever comes in, it is read or refused. The lines' checksum is made right
 * again, so that the damage gets further. */
static void
damaged_messages_are_survived(void **state)
{
	struct rk_error err;
	struct bytes body, fixed;
	struct prng prng;
	char crc[24];
	size_t head;
	int round, type;

	(void)state;
	prng_init(&prng, unit_seed());
	for (round = 0; round < 5000; round++) {
		type = (int)prng_range(&prng, 0, MESSAGE_TIMEOUT_NOW_REPLY + 1);
		body = peers_sample((enum message_type)type);
		head = peers_header_length(&body);
		if (type == MESSAGE_APPEND && round % 2 == 0) {
			body.data[prng_range(&prng, head, body.len)] =
				(uint8_t)prng_range(&prng, 0, 256);
			snprintf(crc, sizeof crc, "%u",
				 crc32c(0, body.data + head, body.len - head));
			fixed = peers_with_field(&body, "crc32c", crc);
			(void)!peers_decode(peers_slice(&fixed), MESSAGE_APPEND,
					    &err);
			bytes_close(&fixed);
		} else {
			body.data[prng_range(&prng, 0, body.len)] =
				(uint8_t)prng_range(&prng, 0, 256);
			(void)!peers_decode(peers_slice(&body),
					    (enum message_type)type, &err);
		}
		bytes_close(&body);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_field_is_needed_and_checked),
		cmocka_unit_test(numbers_instead_of_booleans_are_refused),
		cmocka_unit_test(every_cut_is_noticed),
		cmocka_unit_test(strangers_are_denied),
		cmocka_unit_test(former_cluster_knows_another_incarnation),
		cmocka_unit_test(
			another_protocol_is_denied_before_anything_else),
		cmocka_unit_test(message_of_another_type_is_refused),
		cmocka_unit_test(unknown_fields_are_ignored),
		cmocka_unit_test(what_is_no_json_object_is_refused),
		cmocka_unit_test(bytes_behind_a_message_are_refused),
		cmocka_unit_test(forged_snapshot_headers_are_refused),
		cmocka_unit_test(forged_votes_are_refused),
		cmocka_unit_test(damaged_messages_are_survived),
	};

	return unit_run("codec_peer_forged", tests, LEN(tests));
}
