/* codec_peer_decode.c - read the messages between members, from HTTP bodies.
 *
 * A message may come from another cluster or version, or may be damaged or
 * forged. So every value is checked here, and a wrong one is an error. It must
 * not get to the core, which would stop at an assertion. */

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/line.h"
#include "base/mem.h"
#include "wire/codec_members.h"
#include "wire/codec_peer.h"
#include "wire/codec_peer_header.h"
#include "wire/codec_sets.h"

/* Read an index and a term. Either both are 0 or none is. */
static enum rk_code
peer_decode_end(struct header *header, const char *index_name,
		const char *term_name, struct log_end *end,
		struct rk_error *err)
{
	if (header_u64(header, index_name, LIMIT_NUMBER, &end->index, err) ||
	    header_u64(header, term_name, LIMIT_NUMBER, &end->term, err))
		return err->code;
	if ((end->index == 0) != (end->term == 0))
		return error_set(err, RK_USAGE,
				 "fields \"%s\", \"%s\": only one of them is 0",
				 index_name, term_name);
	return RK_OK;
}

/* ---- the entries of an append ---- */

/* The header and the lines both have the number, the indexes and the terms of
 * the entries, and both must agree. Memory is only allocated in proportion to
 * the length of the body, whatever the header says. */

/* Every canonical line is longer than this. */
#define LINE_BYTES_MIN 64

static bool
get_run(const json_t *pair, struct term_run *run)
{
	const json_t *term = json_array_get(pair, 0);
	const json_t *count = json_array_get(pair, 1);
	json_int_t t, n;

	if (json_array_size(pair) != 2 || json_typeof(term) != JSON_INTEGER ||
	    json_typeof(count) != JSON_INTEGER)
		return false;
	t = json_integer_value(term);
	n = json_integer_value(count);
	*run = (struct term_run){(rk_term)t, (uint64_t)n};
	return t >= 1 && (uint64_t)t <= LIMIT_NUMBER && n >= 1 &&
	       (uint64_t)n <= LIMIT_NUMBER;
}

/* Read the runs. Their terms must rise, from the term of `prev` up to that of
 * the sender, and their counts must add up to the number of entries. */
static enum rk_code
decode_runs(struct header *header, struct peer_message *m, struct rk_error *err)
{
	struct message_append *append = &m->message.as.append;
	rk_term before = append->prev.term;
	uint64_t left = append->count;
	json_t *array;
	size_t i;

	if (header_array(header, "runs", &array, err))
		return err->code;
	append->run_count = json_array_size(array);
	if (append->run_count > append->count)
		return error_set(err, RK_USAGE, "more runs than entries");
	m->runs = mem_alloc(append->run_count, sizeof *m->runs);
	append->runs = m->runs;
	for (i = 0; i < append->run_count; i++) {
		if (!get_run(json_array_get(array, i), &m->runs[i]))
			return error_set(err, RK_USAGE,
					 "run %zu: not a term "
					 "and a count",
					 i);
		if (m->runs[i].term < before ||
		    (i > 0 && m->runs[i].term == before) ||
		    m->runs[i].term > m->message.term)
			return error_set(err, RK_USAGE,
					 "run %zu: term %" PRIu64
					 " is out of order",
					 i, m->runs[i].term);
		if (m->runs[i].count > left)
			break;
		left -= m->runs[i].count;
		before = m->runs[i].term;
	}
	if (left != 0 || i < append->run_count)
		return error_set(err, RK_USAGE,
				 "the runs' counts are not %" PRIu64
				 " together",
				 append->count);
	return RK_OK;
}

static enum rk_code
decode_configuration(const struct line *line, struct peer_message *m,
		     size_t *cap, struct rk_error *err)
{
	struct message_append *append = &m->message.as.append;
	struct configuration_at at = {.index = line->index};
	struct bytes data = {.data = NULL};
	struct addresses addresses;
	enum rk_code rc;

	line_decode_data(line, &data);
	rc = members_decode((struct slice){data.data, data.len},
			    &at.configuration, &addresses, err);
	bytes_close(&data);
	if (rc)
		return error_wrap(err, "entry %" PRIu64, line->index);
	m->configurations =
		mem_grow(m->configurations, cap,
			 append->configuration_count + 1, sizeof at);
	m->configurations[append->configuration_count++] = at;
	append->configurations = m->configurations;
	return RK_OK;
}

/* Read the next line. It must be canonical, and have this index and term. */
static enum rk_code
check_line(struct slice text, rk_index index, rk_term term, struct line *line,
	   struct rk_error *err)
{
	if (!line_scan_next(text.data, text.len, false, line))
		return error_set(err, RK_USAGE,
				 "entry %" PRIu64 ": not a canonical line",
				 index);
	if (line->index != index || line->term != term)
		return error_set(err, RK_USAGE,
				 "entry %" PRIu64 " of term %" PRIu64
				 ": the line says %" PRIu64 " of %" PRIu64,
				 index, term, line->index, line->term);
	if (line->len > LIMIT_LINE_BYTES)
		return error_set(err, RK_USAGE,
				 "entry %" PRIu64 ": %zu bytes; at most %u",
				 index, line->len, LIMIT_LINE_BYTES);
	return RK_OK;
}

static enum rk_code
decode_lines(struct peer_message *m, struct rk_error *err)
{
	struct message_append *append = &m->message.as.append;
	const struct term_run *run = m->runs;
	struct slice rest = m->body;
	struct line line = {.index = 0};
	uint64_t used = 0; /* Entries of this run so far. */
	size_t cap = 0;
	uint64_t i;

	m->sizes = mem_alloc(append->count, sizeof *m->sizes);
	append->sizes = m->sizes;
	for (i = 0; i < append->count; i++) {
		if (used == run->count) {
			run++;
			used = 0;
		}
		used++;
		if (check_line(rest, append->prev.index + 1 + i, run->term,
			       &line, err))
			return err->code;
		if (line.type == RK_ENTRY_CONFIGURATION &&
		    decode_configuration(&line, m, &cap, err))
			return err->code;
		m->sizes[i] = (uint32_t)line.len;
		rest.data += line.len;
		rest.len -= line.len;
	}
	if (rest.len > 0)
		return error_set(err, RK_USAGE,
				 "%zu bytes behind the last entry", rest.len);
	return RK_OK;
}

/* Read the fields of an append's header, then the lines in m->body. Fills
 * m->message.as.append, m->runs, m->sizes and m->configurations. Call
 * peer_message_close() also after a failure. */
static enum rk_code
peer_decode_append(struct header *header, struct peer_message *m,
		   struct rk_error *err)
{
	struct message_append *append = &m->message.as.append;

	if (peer_decode_end(header, "prev_index", "prev_term", &append->prev,
			    err) ||
	    header_u64(header, "commit", LIMIT_NUMBER, &append->commit, err) ||
	    header_u64(header, "count", LIMIT_NUMBER, &append->count, err))
		return err->code;
	if (append->prev.term > m->message.term)
		return error_set(err, RK_USAGE,
				 "the entry before is of a later term");
	if (append->count > m->body.len / LINE_BYTES_MIN)
		return error_set(err, RK_USAGE,
				 "%" PRIu64 " entries in %zu bytes",
				 append->count, m->body.len);
	if (append->prev.index + append->count > LIMIT_NUMBER)
		return error_set(err, RK_USAGE, "indexes end before this");
	if (decode_runs(header, m, err))
		return err->code;
	return decode_lines(m, err);
}

/* ---- messages ---- */

/* Copy the id of a cluster or an incarnation, which must have 16 hex digits. */
static bool
copy_id(const char *text, char to[17])
{
	if (strlen(text) != 16 || strspn(text, "0123456789abcdef") != 16)
		return false;
	memcpy(to, text, 17);
	return true;
}

/* Read the incarnation that the sender expects here, if there is one. */
static enum rk_code
decode_expects(struct header *header, struct peer_message *m,
	       struct rk_error *err)
{
	char text[HEADER_TEXT_BYTES];

	if (!header_has(header, "expects"))
		return RK_OK;
	if (header_text(header, "expects", text, err))
		return err->code;
	if (!copy_id(text, m->expects))
		return error_set(err, RK_USAGE,
				 "field \"expects\": not 16 hex digits");
	return RK_OK;
}

/* Members from before this field was added know version 1. */
static enum rk_code
decode_knows(struct header *header, struct peer_message *m,
	     struct rk_error *err)
{
	m->knows = 1;
	return header_has(header, "knows")
		       ? header_u64(header, "knows", LIMIT_NUMBER, &m->knows,
				    err)
		       : RK_OK;
}

/* Check that this message is for this member. The protocol comes first: in
 * another protocol the other fields may mean something else. */
static enum rk_code
check_identity(struct header *header, const struct peer_identity *self,
	       struct peer_message *m, struct rk_error *err)
{
	struct message *message = &m->message;
	char incarnation[HEADER_TEXT_BYTES];
	char cluster[HEADER_TEXT_BYTES];
	uint64_t protocol;

	if (header_u64(header, "protocol", LIMIT_NUMBER, &protocol, err) ||
	    header_text(header, "cluster", cluster, err) ||
	    header_u64(header, "from", LIMIT_NUMBER, &message->from, err) ||
	    header_u64(header, "to", LIMIT_NUMBER, &message->to, err) ||
	    header_text(header, "incarnation", incarnation, err))
		return err->code;
	if (protocol != PEER_PROTOCOL)
		return error_set(err, RK_DENIED,
				 "peer protocol %" PRIu64 "; this is %d",
				 protocol, PEER_PROTOCOL);
	if (strcmp(cluster, self->cluster) != 0)
		return error_set(err, RK_DENIED,
				 "cluster %.20s; this is a member of %s",
				 cluster, self->cluster);
	if (message->to != self->id)
		return error_set(err, RK_DENIED,
				 "for member %" PRIu64 "; this is %" PRIu64,
				 message->to, self->id);
	if (message->from == 0 || message->from == self->id)
		return error_set(err, RK_DENIED,
				 "member %" PRIu64 " cannot have sent this",
				 message->from);
	if (!copy_id(incarnation, m->incarnation))
		return error_set(err, RK_USAGE,
				 "field \"incarnation\": not 16 hex digits");
	if (header_has(header, "disk_full") &&
	    header_bool(header, "disk_full", &m->is_full, err))
		return err->code;
	if (decode_expects(header, m, err))
		return err->code;
	return decode_knows(header, m, err);
}

static enum rk_code
decode_numbers(struct header *header, struct message *m, struct rk_error *err)
{
	if (header_u64(header, "term", LIMIT_NUMBER, &m->term, err) ||
	    header_u64(header, "stream", LIMIT_NUMBER, &m->stream, err) ||
	    header_u64(header, "request", LIMIT_NUMBER, &m->request, err))
		return err->code;
	if (!header_has(header, "held_time_ms"))
		return RK_OK;
	if (header_u64(header, "held_index", LIMIT_NUMBER, &m->held.index,
		       err) ||
	    header_u64(header, "held_time_ms", LIMIT_NUMBER, &m->held.time_ms,
		       err))
		return err->code;
	return RK_OK;
}

static enum rk_code
decode_vote(struct header *header, struct message *m, struct rk_error *err)
{
	struct message_vote *vote = &m->as.vote;

	if (header_bool(header, "pre", &vote->pre, err) ||
	    header_bool(header, "transfer", &vote->transfer, err) ||
	    peer_decode_end(header, "last_index", "last_term", &vote->last,
			    err))
		return err->code;
	if (vote->last.term > m->term)
		return error_set(err, RK_USAGE,
				 "the candidate's last entry is of a later "
				 "term than its own");
	return RK_OK;
}

static enum rk_code
decode_vote_reply(struct header *header, struct message_vote_reply *reply,
		  struct rk_error *err)
{
	if (header_bool(header, "pre", &reply->pre, err) ||
	    header_bool(header, "granted", &reply->granted, err))
		return err->code;
	return RK_OK;
}

static enum rk_code
decode_append_reply(struct header *header, struct message_append_reply *reply,
		    struct rk_error *err)
{
	/* Only the term of the conflict may be 0: then the log ends before that
	 * index. */
	if (header_bool(header, "success", &reply->success, err) ||
	    header_u64(header, "match", LIMIT_NUMBER, &reply->match, err) ||
	    header_u64(header, "conflict_index", LIMIT_NUMBER,
		       &reply->conflict.index, err) ||
	    header_u64(header, "conflict_term", LIMIT_NUMBER,
		       &reply->conflict.term, err) ||
	    header_u64(header, "last", LIMIT_NUMBER, &reply->last, err))
		return err->code;
	if (header_has(header, "watched"))
		return header_bool(header, "watched", &reply->is_watched, err);
	return RK_OK;
}

static enum rk_code
decode_heartbeat(struct header *header, struct peer_message *m,
		 struct rk_error *err)
{
	struct message_heartbeat *heartbeat = &m->message.as.heartbeat;

	if (header_u64(header, "commit", LIMIT_NUMBER, &heartbeat->commit,
		       err) ||
	    header_u64(header, "round", LIMIT_NUMBER, &heartbeat->round, err))
		return err->code;
	if (header_has(header, "to_forget"))
		return header_u64(header, "to_forget", LIMIT_NUMBER,
				  &m->to_forget, err);
	return RK_OK;
}

static enum rk_code
decode_heartbeat_reply(struct header *header, struct peer_message *m,
		       struct rk_error *err)
{
	struct message_heartbeat_reply *reply = &m->message.as.heartbeat_reply;

	if (header_u64(header, "round", LIMIT_NUMBER, &reply->round, err) ||
	    header_u64(header, "last", LIMIT_NUMBER, &reply->last, err))
		return err->code;
	m->tells_saved = header_has(header, "saved");
	if (m->tells_saved)
		return header_u64(header, "saved", LIMIT_NUMBER, &m->saved,
				  err);
	return RK_OK;
}

static enum rk_code
decode_meta(struct header *header, rk_term term, struct snapshot_meta *meta,
	    struct rk_error *err)
{
	json_t *sets;

	if (peer_decode_end(header, "last_index", "last_term", &meta->last,
			    err) ||
	    header_u64(header, "configuration_index", LIMIT_NUMBER,
		       &meta->configuration.index, err) ||
	    header_object(header, "configuration", &sets, err) ||
	    sets_decode(sets, &meta->configuration.configuration, err))
		return err->code;
	if (meta->last.index == 0 || meta->last.term > term ||
	    meta->configuration.index > meta->last.index)
		return error_set(err, RK_USAGE,
				 "no snapshot can end at %" PRIu64
				 " of term %" PRIu64
				 " with the configuration of %" PRIu64,
				 meta->last.index, meta->last.term,
				 meta->configuration.index);
	return RK_OK;
}

static enum rk_code
decode_snapshot(struct header *header, struct peer_message *m,
		struct rk_error *err)
{
	struct message_snapshot *s = &m->message.as.snapshot;
	uint64_t crc;

	s->chunk_bytes = m->body.len;
	if (decode_meta(header, m->message.term, &s->meta, err) ||
	    header_u64(header, "transfer", LIMIT_NUMBER, &s->transfer, err) ||
	    header_u64(header, "offset", LIMIT_NUMBER, &s->offset, err) ||
	    header_u64(header, "total_bytes", LIMIT_NUMBER, &s->total_bytes,
		       err) ||
	    header_u64(header, "total_crc32c", UINT32_MAX, &crc, err) ||
	    header_bool(header, "done", &s->done, err))
		return err->code;
	s->total_crc32c = (uint32_t)crc;
	if (s->offset > s->total_bytes ||
	    s->chunk_bytes > s->total_bytes - s->offset ||
	    (s->done && s->chunk_bytes != s->total_bytes - s->offset))
		return error_set(err, RK_USAGE,
				 "%" PRIu64 " bytes at %" PRIu64
				 ", the last: %d, do not fit %" PRIu64,
				 s->chunk_bytes, s->offset, (int)s->done,
				 s->total_bytes);
	return RK_OK;
}

static enum rk_code
decode_snapshot_reply(struct header *header, struct message_snapshot_reply *m,
		      struct rk_error *err)
{
	if (header_bool(header, "installed", &m->installed, err) ||
	    peer_decode_end(header, "match_index", "match_term", &m->match,
			    err) ||
	    header_u64(header, "transfer", LIMIT_NUMBER, &m->transfer, err) ||
	    header_u64(header, "offset", LIMIT_NUMBER, &m->offset, err))
		return err->code;
	return RK_OK;
}

static enum rk_code
decode_fields(struct header *header, struct peer_message *m,
	      struct rk_error *err)
{
	struct message *message = &m->message;

	switch (message->type) {
	case MESSAGE_VOTE:
		return decode_vote(header, message, err);
	case MESSAGE_VOTE_REPLY:
		return decode_vote_reply(header, &message->as.vote_reply, err);
	case MESSAGE_APPEND:
		return peer_decode_append(header, m, err);
	case MESSAGE_APPEND_REPLY:
		return decode_append_reply(header, &message->as.append_reply,
					   err);
	case MESSAGE_HEARTBEAT:
		return decode_heartbeat(header, m, err);
	case MESSAGE_HEARTBEAT_REPLY:
		return decode_heartbeat_reply(header, m, err);
	case MESSAGE_SNAPSHOT:
		return decode_snapshot(header, m, err);
	case MESSAGE_SNAPSHOT_REPLY:
		return decode_snapshot_reply(header,
					     &message->as.snapshot_reply, err);
	case MESSAGE_TIMEOUT_NOW:
	case MESSAGE_TIMEOUT_NOW_REPLY:
		break;
	}
	return RK_OK;
}

/* Check length and checksum of the body against the header. */
static enum rk_code
check_body(struct header *header, struct slice body, struct rk_error *err)
{
	uint64_t bytes, crc;

	if (header_u64(header, "bytes", LIMIT_NUMBER, &bytes, err) ||
	    header_u64(header, "crc32c", UINT32_MAX, &crc, err))
		return err->code;
	if (bytes != body.len)
		return error_set(err, RK_USAGE,
				 "%" PRIu64 " bytes announced, %zu came", bytes,
				 body.len);
	if (crc != crc32c(0, body.data, body.len))
		return error_set(err, RK_USAGE,
				 "damaged on its way: wrong checksum");
	return RK_OK;
}

static bool
has_body(enum message_type type)
{
	return type == MESSAGE_APPEND || type == MESSAGE_SNAPSHOT;
}

static enum rk_code
decode_rest(struct header *header, struct peer_message *m, struct rk_error *err)
{
	if (decode_numbers(header, &m->message, err))
		return err->code;
	if (has_body(m->message.type)) {
		if (check_body(header, m->body, err))
			return err->code;
	} else if (m->body.len > 0) {
		return error_set(err, RK_USAGE, "%zu bytes behind the message",
				 m->body.len);
	}
	return decode_fields(header, m, err);
}

/* Find the type of request with this name. False if it does not belong to
 * `path`. */
static bool
find_request(const char *name, const char *path, enum message_type *type)
{
	static const enum message_type request[] = {
		MESSAGE_VOTE, MESSAGE_APPEND, MESSAGE_HEARTBEAT,
		MESSAGE_SNAPSHOT, MESSAGE_TIMEOUT_NOW};
	size_t i;

	for (i = 0; i < LEN(request); i++) {
		*type = request[i];
		if (strcmp(peer_type_name(*type), name) == 0)
			return strcmp(peer_path(*type), path) == 0;
	}
	return false;
}

/* Split `body` into the header line and the rest, and parse the header. */
static enum rk_code
read_header(struct slice body, struct slice *rest, struct header *header,
	    struct rk_error *err)
{
	struct slice line = body;
	const uint8_t *end;

	if (body.len == 0)
		return error_set(err, RK_USAGE, "empty");
	end = memchr(body.data, '\n', body.len);
	if (end != NULL)
		line.len = (size_t)(end - body.data) + 1;
	*rest = (struct slice){body.data + line.len, body.len - line.len};
	return header_read(header, line, err);
}

static enum rk_code
decode_request(struct header *header, const char *path,
	       const struct peer_identity *self, struct peer_message *m,
	       struct rk_error *err)
{
	char name[HEADER_TEXT_BYTES];

	if (check_identity(header, self, m, err) ||
	    header_text(header, "type", name, err))
		return err->code;
	if (!find_request(name, path, &m->message.type))
		return error_set(err, RK_USAGE, "\"%.20s\" does not go to %s",
				 name, path);
	if (decode_rest(header, m, err))
		return err->code;
	if (m->message.term == 0)
		return error_set(err, RK_USAGE, "term 0");
	return RK_OK;
}

static enum rk_code
decode_reply(struct header *header, enum message_type of,
	     const struct peer_identity *self, struct peer_message *m,
	     struct rk_error *err)
{
	char name[HEADER_TEXT_BYTES];

	if (check_identity(header, self, m, err) ||
	    header_text(header, "type", name, err))
		return err->code;
	/* In the enumeration each reply comes right after its request. */
	m->message.type = (enum message_type)(of + 1);
	if (strcmp(name, peer_type_name(m->message.type)) != 0)
		return error_set(err, RK_USAGE, "\"%.20s\" is no reply to %s",
				 name, peer_type_name(of));
	return decode_rest(header, m, err);
}

enum rk_code
peer_decode_request(struct slice body, const char *path,
		    const struct peer_identity *self, struct peer_message *m,
		    struct rk_error *err)
{
	struct peer_message found = {.runs = NULL};
	enum rk_code rc;
	struct header header;

	if (read_header(body, &found.body, &header, err))
		return error_wrap(err, "peer request");
	rc = decode_request(&header, path, self, &found, err);
	header_close(&header);
	if (rc) {
		peer_message_close(&found);
		return error_wrap(err, "peer request");
	}
	*m = found;
	return RK_OK;
}

static bool
is_of_former(struct header *header, const struct peer_identity *self,
	     char cluster[17])
{
	struct peer_message m = {.runs = NULL};
	char text[HEADER_TEXT_BYTES];
	struct rk_error ignored;
	uint64_t protocol, to;

	return !header_u64(header, "protocol", LIMIT_NUMBER, &protocol,
			   &ignored) &&
	       protocol == PEER_PROTOCOL &&
	       !header_u64(header, "to", LIMIT_NUMBER, &to, &ignored) &&
	       to == self->id &&
	       !header_text(header, "cluster", text, &ignored) &&
	       copy_id(text, cluster) && strcmp(cluster, self->cluster) != 0 &&
	       !decode_expects(header, &m, &ignored) && m.expects[0] != '\0' &&
	       strcmp(m.expects, self->incarnation) != 0;
}

bool
peer_is_of_former(struct slice body, const struct peer_identity *self,
		  char cluster[17])
{
	struct rk_error ignored;
	struct header header;
	struct slice rest;
	bool is;

	if (read_header(body, &rest, &header, &ignored))
		return false;
	is = is_of_former(&header, self, cluster);
	header_close(&header);
	return is;
}

enum rk_code
peer_decode_reply(struct slice body, enum message_type of,
		  const struct peer_identity *self, struct peer_message *m,
		  struct rk_error *err)
{
	struct peer_message found = {.runs = NULL};
	enum rk_code rc;
	struct header header;

	if (read_header(body, &found.body, &header, err))
		return error_wrap(err, "peer reply");
	rc = decode_reply(&header, of, self, &found, err);
	header_close(&header);
	if (rc) {
		peer_message_close(&found);
		return error_wrap(err, "peer reply");
	}
	*m = found;
	return RK_OK;
}
