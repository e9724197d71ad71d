/* bodies.c - requests that are sound HTTP, and nonsense. */

#include "base/mem.h"
#include "cases.h"

#define NDJSON "Content-Type: application/x-ndjson\r\n"
#define D10    "[[[[[[[[[["

#define BYTES(text) (text), sizeof(text) - 1

const struct http_body http_bodies[] = {
	/* JSON that is none. */
	{"no JSON at all is refused", 400, "POST /v1/members", "", "x=1", 0},
	{"JSON that is no object is refused", 400, "POST /v1/members", "",
	 "[1]", 0},
	{"JSON that is cut off is refused", 400, "POST /v1/members", "",
	 "{\"id\":2,", 0},
	{"bytes behind JSON are refused", 400, "POST /v1/members", "",
	 "{\"id\":2,\"url\":\"http://h:1\"} x", 0},
	{"a byte order mark is refused", 400, "POST /v1/members", "",
	 "\xef\xbb\xbf{\"id\":2,\"url\":\"http://h:1\"}", 0},
	{"JSON of depth 50 is refused", 400, "POST /v1/members", "",
	 "{\"id\":" D10 D10 D10 D10 D10, 0},
	{"a key that is there twice is refused", 400, "POST /v1/members", "",
	 "{\"id\":2,\"id\":3,\"url\":\"http://h:1\"}", 0},
	/* Text that is none. */
	{"invalid UTF-8 is refused", 400, "POST /v1/members", "",
	 "{\"id\":2,\"url\":\"http://\xff:1\"}", 0},
	{"overlong UTF-8 is refused", 400, "POST /v1/members", "",
	 "{\"id\":2,\"url\":\"http://\xc0\xaf:1\"}", 0},
	{"an encoded surrogate is refused", 400, "POST /v1/members", "",
	 "{\"id\":2,\"url\":\"\xed\xa0\x80\"}", 0},
	{"a lone surrogate is refused", 400, "POST /v1/members", "",
	 "{\"id\":2,\"url\":\"\\ud800\"}", 0},
	{"an escaped NUL is refused", 400, "POST /v1/members", "",
	 "{\"id\":2,\"url\":\"http://h\\u0000:1\"}", 0},
	/* Numbers that are none of ours. */
	{"a number below zero is refused", 400, "POST /v1/members", "",
	 "{\"id\":-1,\"url\":\"http://h:1\"}", 0},
	{"a number with a fraction is refused", 400, "POST /v1/members", "",
	 "{\"id\":2.0,\"url\":\"http://h:1\"}", 0},
	{"a number with an exponent is refused", 400, "POST /v1/members", "",
	 "{\"id\":1e3,\"url\":\"http://h:1\"}", 0},
	{"a number that no double holds is refused", 400, "POST /v1/members",
	 "", "{\"id\":1e400,\"url\":\"http://h:1\"}", 0},
	{"a number of 2^53 is refused", 400, "POST /v1/members", "",
	 "{\"id\":9007199254740992,\"url\":\"http://h:1\"}", 0},
	{"a number of 2^63 is refused", 400, "POST /v1/members", "",
	 "{\"id\":9223372036854775808,\"url\":\"http://h:1\"}", 0},
	{"a number of 20 digits is refused", 400, "POST /v1/members", "",
	 "{\"id\":99999999999999999999,\"url\":\"http://h:1\"}", 0},
	{"a number as text is refused", 400, "POST /v1/members", "",
	 "{\"id\":\"2\",\"url\":\"http://h:1\"}", 0},
	/* Ids and addresses. */
	{"an address that is no http URL is refused", 400, "POST /v1/members",
	 "", "{\"id\":2,\"url\":\"file:///etc/passwd\"}", 0},
	{"an address with a path is refused", 400, "POST /v1/members", "",
	 "{\"id\":2,\"url\":\"http://h:1/../x\"}", 0},
	{"a member's id that is a path is not found", 404,
	 "DELETE /v1/members/..%2f..", "", nullptr, 0},
	{"a session with a slash and dots is refused", 400, "POST /v1/log",
	 "Idempotency-Key: ../../x/1\r\n", "x", 0},
	{"a session of 65 characters is refused", 400, "POST /v1/log",
	 "Idempotency-Key: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
	 "aaaaaaaaaaaaaa/1\r\n",
	 "x", 0},
	{"a session's number 0 is refused", 400, "POST /v1/log",
	 "Idempotency-Key: a/0\r\n", "x", 0},
	{"a session's number of 2^53 is refused", 400, "POST /v1/log",
	 "Idempotency-Key: a/9007199254740992\r\n", "x", 0},
	{"a foreign cluster's request is refused", 403, "POST /v1/log",
	 "Raft-Cluster: 0000000000000000\r\n", "x", 0},
	/* Entries. */
	{"an entry without data is refused", 400, "POST /v1/log", NDJSON,
	 "{\"index\":1}\n", 0},
	{"data that is a number is refused", 400, "POST /v1/log", NDJSON,
	 "{\"data\":7}\n", 0},
	{"data that is not quite base64 is refused", 400, "POST /v1/log",
	 NDJSON, "{\"data_base64\":\"YQ\"}\n", 0},
	{"one bad line of many appends none", 400, "POST /v1/log", NDJSON,
	 "{\"data\":\"smuggled\"}\n{\"data\":\n", 0},
	{"unknown fields of an entry are passed over", 200, "POST /v1/log",
	 NDJSON, "{\"data\":\"fine\",\"x\":[1.5,{}]}\n", 0},
	{"an unknown way to split is refused", 400, "POST /v1/log?split=words",
	 "", "x", 0},
	{"nothing to append is refused", 400, "POST /v1/log?split=lines", "",
	 "", 0},
	/* Queries. */
	{"an index with a fraction is refused", 400, "GET /v1/log?from=1.5", "",
	 nullptr, 0},
	{"an index of 2^53 is refused", 400, "GET /v1/log/9007199254740992", "",
	 nullptr, 0},
	{"an index of 30 digits is refused", 400,
	 "GET /v1/log/999999999999999999999999999999", "", nullptr, 0},
	{"a limit below zero is refused", 400, "GET /v1/log?limit=-1", "",
	 nullptr, 0},
	{"an unknown level is refused", 400, "GET /v1/log?level=psychic", "",
	 nullptr, 0},
	{"an unknown type is refused", 400, "GET /v1/log?type=data,x", "",
	 nullptr, 0},
	{"a wait without a unit is refused", 400, "GET /v1/log?wait=9e9", "",
	 nullptr, 0},
	{"a query that is not quite encoded is refused", 400,
	 "GET /v1/log?from=1&%zz=%&&==&from", "", nullptr, 0},
	{"a method that a path does not take is refused", 405, "DELETE /v1/log",
	 "", nullptr, 0},
	{"a message cannot be got", 405, "GET /v1/peer/vote", "", nullptr, 0},
};
const size_t http_body_count = LEN(http_bodies);

#define VOTE   "POST /v1/peer/vote"
#define APPEND "POST /v1/peer/append"
#define CHUNK  "POST /v1/peer/snapshot"

/* A message of member 2 that is sound but for what its name says: `@` is its
 * cluster, sender, addressee, incarnation and protocol. */
#define NUMBERS "\"term\":1,\"stream\":1,\"request\":1"
#define PROBE                                                                  \
	"\"type\":\"append\",\"prev_index\":0,\"prev_term\":0,\"commit\":0,"

const struct http_body http_messages[] = {
	{"an empty message is refused", 400, VOTE, "", "", 0},
	{"a message that is no JSON is refused", 400, APPEND, "", "\x01\x02\n",
	 0},
	{"a message of an unknown protocol is refused", 403, VOTE, "",
	 "{\"protocol\":2,\"cluster\":\"x\",\"from\":2,\"to\":1,"
	 "\"incarnation\":\"00000000000000a2\"}",
	 0},
	{"a message of a foreign cluster is refused", 403, VOTE, "",
	 "{\"protocol\":1,\"cluster\":\"0000000000000000\",\"from\":2,\"to\":1,"
	 "\"incarnation\":\"00000000000000a2\"}",
	 0},
	{"a message to another member is refused", 403, VOTE, "",
	 "{@to=3," NUMBERS ",\"type\":\"vote\",\"pre\":false,"
	 "\"transfer\":false,\"last_index\":0,\"last_term\":0}",
	 0},
	{"a message from oneself is refused", 403, VOTE, "",
	 "{@from=1," NUMBERS ",\"type\":\"vote\",\"pre\":false,"
	 "\"transfer\":false,\"last_index\":0,\"last_term\":0}",
	 0},
	{"a message with a key twice is refused", 400, VOTE, "",
	 "{@," NUMBERS ",\"term\":2,\"type\":\"vote\",\"pre\":false,"
	 "\"transfer\":false,\"last_index\":0,\"last_term\":0}",
	 0},
	{"a term of 0 is refused", 400, VOTE, "",
	 "{@,\"term\":0,\"stream\":1,\"request\":1,\"type\":\"vote\","
	 "\"pre\":false,\"transfer\":false,\"last_index\":0,\"last_term\":0}",
	 0},
	{"a term of 2^53 is refused", 400, VOTE, "",
	 "{@,\"term\":9007199254740992,\"stream\":1,\"request\":1,"
	 "\"type\":\"vote\",\"pre\":false,\"transfer\":false,"
	 "\"last_index\":0,\"last_term\":0}",
	 0},
	{"a term as a fraction is refused", 400, VOTE, "",
	 "{@,\"term\":1.0,\"stream\":1,\"request\":1,\"type\":\"vote\","
	 "\"pre\":false,\"transfer\":false,\"last_index\":0,\"last_term\":0}",
	 0},
	/* A member that has heard of no term follows a leader to any. */
	{"a sound append is answered", 200, APPEND, "",
	 "{@," NUMBERS "," PROBE
	 "\"count\":0,\"bytes\":0,\"crc32c\":0,\"runs\":[]}\n",
	 0},
	{"a leap of the term by a vote is answered, not followed", 200, VOTE,
	 "",
	 "{@,\"term\":9007199254740991,\"stream\":1,\"request\":1,"
	 "\"type\":\"vote\",\"pre\":false,\"transfer\":true,"
	 "\"last_index\":0,\"last_term\":0}",
	 0},
	{"a leap of the term by an append is answered, not followed", 200,
	 APPEND, "",
	 "{@,\"term\":9007199254740991,\"stream\":1,\"request\":1," PROBE
	 "\"count\":0,\"bytes\":0,\"crc32c\":0,\"runs\":[]}\n",
	 0},
	{"entries that are promised and do not come are refused", 400, APPEND,
	 "",
	 "{@," NUMBERS "," PROBE
	 "\"count\":9007199254740991,\"bytes\":0,\"crc32c\":0,"
	 "\"runs\":[[1,9007199254740991]]}\n",
	 0},
	{"runs that do not add up are refused", 400, APPEND, "",
	 "{@," NUMBERS "," PROBE
	 "\"count\":0,\"bytes\":0,\"crc32c\":0,\"runs\":[[1,2]]}\n",
	 0},
	{"a wrong checksum is refused", 400, APPEND, "",
	 "{@," NUMBERS "," PROBE
	 "\"count\":0,\"bytes\":1,\"crc32c\":7,\"runs\":[]}\nx",
	 0},
	{"bytes that are not announced are refused", 400, APPEND, "",
	 "{@," NUMBERS "," PROBE
	 "\"count\":0,\"bytes\":0,\"crc32c\":0,\"runs\":[]}\nx",
	 0},
	{"an index with term 0 is refused", 400, APPEND, "",
	 "{@," NUMBERS
	 ",\"type\":\"append\",\"prev_index\":5,\"prev_term\":0,\"commit\":0,"
	 "\"count\":0,\"bytes\":0,\"crc32c\":0,\"runs\":[]}\n",
	 0},
	{"a previous entry beyond every index is refused", 400, APPEND, "",
	 "{@," NUMBERS ",\"type\":\"append\",\"prev_index\":9007199254740992,"
	 "\"prev_term\":1,\"commit\":0,\"count\":0,\"bytes\":0,"
	 "\"crc32c\":0,\"runs\":[]}\n",
	 0},
	{"a previous entry that nobody has is answered", 200, APPEND, "",
	 "{@," NUMBERS ",\"type\":\"append\",\"prev_index\":9007199254740991,"
	 "\"prev_term\":1,\"commit\":0,\"count\":0,\"bytes\":0,"
	 "\"crc32c\":0,\"runs\":[]}\n",
	 0},
	{"a commit index beyond the log is answered, not believed", 200, APPEND,
	 "",
	 "{@," NUMBERS ",\"type\":\"append\",\"prev_index\":0,\"prev_term\":0,"
	 "\"commit\":9007199254740991,\"count\":0,\"bytes\":0,"
	 "\"crc32c\":0,\"runs\":[]}\n",
	 0},
	{"a heartbeat that commits what is not there is answered", 200, APPEND,
	 "",
	 "{@," NUMBERS ",\"type\":\"heartbeat\",\"commit\":9007199254740991,"
	 "\"round\":1}",
	 0},
	{"a vote at the append's endpoint is refused", 400, APPEND, "",
	 "{@," NUMBERS ",\"type\":\"vote\",\"pre\":false,\"transfer\":false,"
	 "\"last_index\":0,\"last_term\":0}",
	 0},
	{"a reply as a request is refused", 400, VOTE, "",
	 "{@," NUMBERS
	 ",\"type\":\"vote-reply\",\"pre\":false,\"granted\":true}",
	 0},
	{"a chunk behind its snapshot's end is refused", 400, CHUNK, "",
	 "{@," NUMBERS
	 ",\"type\":\"snapshot\",\"last_index\":5,\"last_term\":1,"
	 "\"configuration_index\":1,\"configuration\":{\"voters\":[1,2,3],"
	 "\"learners\":[]},\"transfer\":1,\"offset\":90,\"bytes\":1,"
	 "\"crc32c\":0,\"total_bytes\":9,\"total_crc32c\":0,"
	 "\"done\":false}\nx",
	 0},
	{"a configuration without voters is refused", 400, CHUNK, "",
	 "{@," NUMBERS
	 ",\"type\":\"snapshot\",\"last_index\":5,\"last_term\":1,"
	 "\"configuration_index\":1,\"configuration\":{\"voters\":[],"
	 "\"learners\":[]},\"transfer\":1,\"offset\":0,\"bytes\":0,"
	 "\"crc32c\":0,\"total_bytes\":9,\"total_crc32c\":0,"
	 "\"done\":false}\n",
	 0},
};
const size_t http_message_count = LEN(http_messages);
