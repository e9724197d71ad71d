/* peers.c - two members of a cluster and what they may say, for tests. */

#include "peers.h"

#include <string.h>

#include "base/json.h"
#include "entry/line.h"
#include "unit.h"

const struct peer_identity peers_one = {
	.cluster = "0123456789abcdef",
	.incarnation = "00000000000000a1",
	.id = 1,
};
const struct peer_identity peers_two = {
	.cluster = "0123456789abcdef",
	.incarnation = "00000000000000a2",
	.id = 2,
};
const struct slice peers_nothing = {nullptr, 0};

const struct term_run peers_runs[2] = {{6, 1}, {7, 3}};

static const char configuration_text[] =
	"{\"voters\":[1,2,3],\"learners\":[4],\"addresses\":"
	"{\"1\":\"http://h:1\",\"2\":\"http://h:2\",\"3\":\"http://h:3\","
	"\"4\":\"http://h:4\"}}";

struct slice
peers_slice(const struct bytes *b)
{
	return (struct slice){b->data, b->len};
}

struct bytes
peers_encode(const struct peer_identity *from, const struct message *m,
	     struct slice lines)
{
	struct bytes body = {};

	peer_encode(&body, from, m, lines);
	bytes_append(&body, lines.data, lines.len);
	return body;
}

struct message
peers_message(enum message_type type)
{
	struct message m;

	/* Padding, too, so that unions can be compared as memory. */
	memset(&m, 0, sizeof m);
	m.type = type;
	m.from = 1;
	m.to = 2;
	m.term = 7;
	m.stream = 11;
	m.request = LIMIT_NUMBER;
	return m;
}

void
peers_append_line(struct bytes *out, rk_index index, rk_term term,
		  enum rk_entry_type type, const char *data)
{
	struct rk_entry entry = {
		.index = index,
		.term = term,
		.type = type,
		.time_ms = 1700000000000 + index,
		.data = data,
		.len = strlen(data),
	};

	line_encode(out, &entry);
}

struct message
peers_append(struct bytes *lines)
{
	struct message m = peers_message(MESSAGE_APPEND);

	m.as.append.prev = (struct log_end){7, 5};
	m.as.append.commit = 1000;
	m.as.append.count = 4;
	m.as.append.runs = peers_runs;
	m.as.append.run_count = LEN(peers_runs);
	peers_append_line(lines, 8, 6, RK_ENTRY_NOOP, "");
	peers_append_line(lines, 9, 7, RK_ENTRY_DATA, "set a 1");
	peers_append_line(lines, 10, 7, RK_ENTRY_CONFIGURATION,
			  configuration_text);
	peers_append_line(lines, 11, 7, RK_ENTRY_DATA, "\xff\xfe");
	return m;
}

struct message
peers_snapshot(struct slice chunk)
{
	struct message m = peers_message(MESSAGE_SNAPSHOT);
	struct message_snapshot *s = &m.as.snapshot;

	s->meta.last = (struct log_end){100, 6};
	s->meta.configuration.index = 90;
	s->meta.configuration.configuration.voters =
		(struct id_set){.count = 2, .ids = {1, 2}};
	s->meta.configuration.configuration.old =
		(struct id_set){.count = 1, .ids = {1}};
	s->transfer = 3;
	s->offset = 10;
	s->chunk_bytes = chunk.len;
	s->total_bytes = 10 + chunk.len;
	s->total_crc32c = UINT32_MAX;
	s->done = true;
	return m;
}

static const struct slice chunk = {(const uint8_t *)"abc", 3};

struct bytes
peers_sample(enum message_type type)
{
	struct message m = peers_message(type);
	struct bytes lines = {};
	struct bytes body;

	if (type == MESSAGE_APPEND)
		m = peers_append(&lines);
	if (type == MESSAGE_SNAPSHOT) {
		m = peers_snapshot(chunk);
		bytes_append(&lines, chunk.data, chunk.len);
	}
	if (type == MESSAGE_VOTE)
		m.as.vote.last = (struct log_end){90, 6};
	if (type == MESSAGE_SNAPSHOT_REPLY)
		m.as.snapshot_reply.match = (struct log_end){90, 6};
	body = peers_encode(&peers_one, &m, peers_slice(&lines));
	bytes_close(&lines);
	return body;
}

static bool
is_request(enum message_type type)
{
	return type % 2 == 0;
}

enum rk_code
peers_decode(struct slice body, enum message_type type, struct rk_error *err)
{
	struct peer_message m;
	enum rk_code rc;

	*err = (struct rk_error){.code = RK_OK};
	if (is_request(type))
		rc = peer_decode_request(body, peer_path(type), &peers_two, &m,
					 err);
	else
		rc = peer_decode_reply(body, (enum message_type)(type - 1),
				       &peers_two, &m, err);
	if (rc == RK_OK)
		peer_message_close(&m);
	return rc;
}

size_t
peers_header_length(const struct bytes *body)
{
	const uint8_t *end = memchr(body->data, '\n', body->len);

	return end != nullptr ? (size_t)(end - body->data) + 1 : body->len;
}

json_t *
peers_header(const struct bytes *body)
{
	json_t *header = json_loadb((const char *)body->data,
				    peers_header_length(body), 0, nullptr);

	assert_non_null(header);
	return header;
}

struct bytes
peers_with_field(const struct bytes *body, const char *name, const char *text)
{
	static const char mark[] = "\"(here)\"";
	json_t *header = peers_header(body);
	struct bytes json = {};
	struct bytes out = {};
	const uint8_t *at;
	size_t start;

	if (text == nullptr)
		json_object_del(header, name);
	else
		json_object_set_new(header, name, json_string("(here)"));
	json_write_steal(&json, header);
	at = memmem(json.data, json.len, mark, strlen(mark));
	start = at != nullptr ? (size_t)(at - json.data) : json.len;
	bytes_append(&out, json.data, start);
	if (at != nullptr) {
		bytes_append_text(&out, text);
		start += strlen(mark);
		bytes_append(&out, json.data + start, json.len - start);
	}
	bytes_append_char(&out, '\n');
	bytes_append(&out, body->data + peers_header_length(body),
		     body->len - peers_header_length(body));
	bytes_close(&json);
	return out;
}

enum rk_code
peers_decode_with(const struct bytes *body, enum message_type type,
		  const char *name, const char *text)
{
	struct bytes changed = peers_with_field(body, name, text);
	struct rk_error err;
	enum rk_code rc = peers_decode(peers_slice(&changed), type, &err);

	bytes_close(&changed);
	return rc;
}
