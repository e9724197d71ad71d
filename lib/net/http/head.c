/* head.c - the syntax of HTTP/1.1 requests. */

#include "net/http/head.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

/* ---- bytes ---- */

static struct slice
before(struct slice s, size_t len)
{
	return (struct slice){s.data, len < s.len ? len : s.len};
}

static struct slice
after(struct slice s, size_t len)
{
	return (struct slice){s.data + len, s.len - len};
}

/* The index of the first `c`, or the length. */
static size_t
index_of(struct slice s, char c)
{
	const uint8_t *p = s.len > 0 ? memchr(s.data, c, s.len) : nullptr;

	return p != nullptr ? (size_t)(p - s.data) : s.len;
}

static bool
is_blank(uint8_t c)
{
	return c == ' ' || c == '\t';
}

static bool
is_digit(uint8_t c)
{
	return c >= '0' && c <= '9';
}

/* The value of a hexadecimal digit, or -1. */
static int
hex_value(uint8_t c)
{
	if (is_digit(c))
		return c - '0';
	c |= 0x20;
	return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

static struct slice
trimmed(struct slice s)
{
	while (s.len > 0 && is_blank(s.data[0]))
		s = after(s, 1);
	while (s.len > 0 && is_blank(s.data[s.len - 1]))
		s.len--;
	return s;
}

#define BITS(first, last)                                                      \
	((UINT64_C(2) << (last) % 64) - (UINT64_C(1) << (first) % 64))
#define BIT(c) BITS(c, c)

/* The length of the token at the start (RFC 9110, 5.6.2). */
static size_t
token_length(struct slice s)
{
	static const uint64_t allowed[256 / 64] = {
		BIT('!') | BITS('#', '\'') | BITS('*', '+') | BITS('-', '.') |
			BITS('0', '9'),
		BITS('A', 'Z') | BITS('^', 'z') | BIT('|') | BIT('~'),
	};
	size_t i = 0;

	while (i < s.len &&
	       (allowed[s.data[i] / 64] >> s.data[i] % 64 & 1) != 0)
		i++;
	return i;
}

/* Another server may mistake a control byte for the end of a line. */
static bool
has_control(struct slice s)
{
	const uint64_t ones = UINT64_C(0x0101010101010101);
	uint64_t w;
	size_t i;

	/* Skip eight bytes at a time while all are from 0x20 to 0x7e. */
	for (i = 0; s.len - i >= sizeof w; i += sizeof w) {
		memcpy(&w, s.data + i, sizeof w);
		if (((w | (w - 0x20 * ones) | (w + ones)) & 0x80 * ones) != 0)
			break;
	}
	for (; i < s.len; i++) {
		if ((s.data[i] < 0x20 && s.data[i] != '\t') ||
		    s.data[i] == 0x7f)
			return true;
	}
	return false;
}

bool
head_word_is(struct slice text, const char *word)
{
	return text.len == strlen(word) &&
	       strncasecmp((const char *)text.data, word, text.len) == 0;
}

/* ---- lines ---- */

struct line_of_head {
	struct slice text; /* Without its end. */
	bool is_bare;      /* It ends with a line feed alone. */
};

/* Take the first line off `in`; false if it has not ended within `most`
 * bytes. */
static inline bool
take_line(struct slice *in, size_t most, struct line_of_head *line)
{
	const struct slice window = before(*in, most);
	const size_t len = index_of(window, '\n');

	if (len == window.len)
		return false;
	line->is_bare = len == 0 || in->data[len - 1] != '\r';
	line->text = before(*in, line->is_bare ? len : len - 1);
	*in = after(*in, len + 1);
	return true;
}

static enum head_result
refuse(struct head_fault *fault, enum problem_kind kind, const char *why)
{
	*fault = (struct head_fault){kind, why};
	return HEAD_BAD;
}

/* Read `name: value`. A folded line has no name, and is refused. */
static const char *
read_field(struct slice line, struct head_field *field)
{
	const size_t len = token_length(line);

	if (len == 0 || len == line.len || line.data[len] != ':')
		return "a header is not of the form Name: value";
	field->name = before(line, len);
	field->value = trimmed(after(line, len + 1));
	return has_control(field->value) ? "a control byte in a header"
					 : nullptr;
}

/* ---- the head ---- */

size_t
head_empty_lines(struct slice in)
{
	struct slice rest = in;
	struct line_of_head line;
	size_t len = 0;

	while (take_line(&rest, 2, &line) && line.text.len == 0)
		len = in.len - rest.len;
	return len;
}

/* Read `METHOD TARGET HTTP/1.1`, whose method is known to be a token. */
static enum head_result
read_request_line(struct slice line, struct head *h, struct head_fault *fault)
{
	const size_t end_len = strlen(" HTTP/1.1");
	const uint8_t *end;

	h->method = before(line, index_of(line, ' '));
	if (line.len <= h->method.len + 1 + end_len)
		return refuse(fault, PROBLEM_BAD_REQUEST, "not HTTP/1.1");
	h->target = after(before(line, line.len - end_len), h->method.len + 1);
	end = line.data + line.len - end_len;
	if (memcmp(end, " HTTP/", 6) != 0 || !is_digit(end[6]) ||
	    end[7] != '.' || !is_digit(end[8]))
		return refuse(fault, PROBLEM_BAD_REQUEST, "not HTTP/1.1");
	if (end[6] != '1')
		return refuse(fault, PROBLEM_HTTP_VERSION,
			      "only HTTP/1.x is supported");
	h->is_old = end[8] == '0';
	if (has_control(h->target) || index_of(h->target, '\t') < h->target.len)
		return refuse(fault, PROBLEM_BAD_REQUEST,
			      "a control byte in the target");
	return HEAD_WHOLE;
}

/* Whether the bytes cannot become `METHOD ` any more. */
static bool
is_foreign(struct slice in)
{
	const size_t len = token_length(in);

	if (len == in.len || (in.len == 1 && in.data[0] == '\r'))
		return false; /* The latter may become an empty line. */
	return len == 0 || in.data[len] != ' ';
}

/* Refuse a head that is too large, and blame its larger part. */
static enum head_result
refuse_size(const struct head *h, struct head_fault *fault)
{
	if (h->target.len > LIMIT_HTTP_HEAD_BYTES / 2)
		return refuse(fault, PROBLEM_TARGET_TOO_LONG,
			      "the request line is too long; at most 8 KiB");
	return refuse(fault, PROBLEM_HEAD_TOO_LARGE,
		      "the headers are too long; at most 8 KiB");
}

enum head_result
head_read(struct slice in, struct head *h, struct head_fault *fault)
{
	const bool is_full = in.len >= HEAD_BYTES;
	struct line_of_head first, line;
	struct slice rest, value;
	const char *why;

	rest = in = before(in, HEAD_BYTES);
	if (is_foreign(in))
		return HEAD_FOREIGN;
	if (!take_line(&rest, rest.len, &first))
		return is_full ? refuse(fault, PROBLEM_TARGET_TOO_LONG,
					"the request line is too long; at most "
					"8 KiB")
			       : HEAD_SHORT;
	if (read_request_line(first.text, h, fault) == HEAD_BAD)
		return HEAD_BAD;
	for (h->field_count = 0;; h->field_count++) {
		if (!take_line(&rest, rest.len, &line))
			return is_full ? refuse_size(h, fault) : HEAD_SHORT;
		/* A person who types a request ends all lines with LF. */
		if (line.is_bare != first.is_bare)
			return refuse(fault, PROBLEM_BAD_REQUEST,
				      "some lines end with CR LF, and others "
				      "with LF");
		if (line.text.len == 0)
			break;
		if (h->field_count == HEAD_FIELDS)
			return refuse(fault, PROBLEM_HEAD_TOO_LARGE,
				      "too many headers; at most 48");
		why = read_field(line.text, &h->fields[h->field_count]);
		if (why != nullptr)
			return refuse(fault, PROBLEM_BAD_REQUEST, why);
	}
	h->len = in.len - rest.len;
	if (h->len > LIMIT_HTTP_HEAD_BYTES &&
	    head_find(h, "Raft-Forwarded", &value) == 0)
		return refuse_size(h, fault);
	return HEAD_WHOLE;
}

size_t
head_find(const struct head *h, const char *name, struct slice *value)
{
	const size_t len = strlen(name);
	size_t count = 0, i;

	for (i = 0; i < h->field_count; i++) {
		if (h->fields[i].name.len == len &&
		    head_word_is(h->fields[i].name, name) && count++ == 0)
			*value = h->fields[i].value;
	}
	return count;
}

bool
head_lists(const struct head *h, const char *name, const char *word)
{
	struct slice rest;
	size_t i, len;

	for (i = 0; i < h->field_count; i++) {
		if (!head_word_is(h->fields[i].name, name))
			continue;
		for (rest = h->fields[i].value;; rest = after(rest, len + 1)) {
			len = index_of(rest, ',');
			if (head_word_is(trimmed(before(rest, len)), word))
				return true;
			if (len == rest.len)
				break;
		}
	}
	return false;
}

/* ---- the target ---- */

struct slice
head_split_target(struct slice target, struct slice *host)
{
	const struct slice scheme = before(target, index_of(target, '/') + 2);

	*host = (struct slice){nullptr, 0};
	if (!head_word_is(scheme, "http://") &&
	    !head_word_is(scheme, "https://"))
		return target;
	target = after(target, scheme.len);
	*host = before(target, index_of(target, '/'));
	*host = before(*host, index_of(*host, '?'));
	return after(target, host->len);
}

const char *
head_check_path(struct slice path)
{
	if (path.len == 0 || path.data[0] != '/')
		return "the target is not a path";
	if (index_of(path, ' ') < path.len)
		return "a space in the target";
	/* A target has no fragment (RFC 9112, 3.2). A proxy that reads one as
	 * such would ask for another path. */
	if (index_of(path, '#') < path.len)
		return "a # in the target must be encoded as %23";
	if (index_of(path, '%') < path.len &&
	    memmem(path.data, path.len, "%00", 3) != nullptr)
		return "a control byte in the target";
	return nullptr;
}

char *
head_decode(char *to, struct slice text, bool is_query)
{
	const uint8_t *p = text.data, *end = p + text.len;

	for (; p < end; p++) {
		if (*p == '%' && end - p > 2 && hex_value(p[1]) >= 0 &&
		    hex_value(p[2]) >= 0) {
			*to++ = (char)(hex_value(p[1]) * 16 + hex_value(p[2]));
			p += 2;
		} else {
			*to++ = (char)(is_query && *p == '+' ? ' ' : *p);
		}
	}
	*to++ = '\0';
	return to;
}

/* ---- the body ---- */

const char *
head_body_init(struct body *b, const struct head *h)
{
	struct slice length = {nullptr, 0}, encoding = {nullptr, 0};
	const size_t lengths = head_find(h, "Content-Length", &length);
	const size_t encodings = head_find(h, "Transfer-Encoding", &encoding);

	*b = (struct body){.stage = BODY_DONE};
	if (lengths > 1)
		return "Content-Length is there twice";
	if (lengths > 0 && encodings > 0)
		return "both Content-Length and Transfer-Encoding";
	if (encodings > 1 ||
	    (encodings == 1 && !head_word_is(encoding, "chunked")))
		return "Transfer-Encoding is not chunked";
	if (encodings > 0 && h->is_old)
		return "Transfer-Encoding in HTTP/1.0";
	while (length.len > 1 && length.data[0] == '0')
		length = after(length, 1);
	if (lengths > 0 && !bytes_parse_u64((const char *)length.data,
					    length.len, LIMIT_NUMBER, &b->left))
		return "Content-Length is not a number";
	if (encodings > 0)
		b->stage = BODY_CHUNK_SIZE;
	else if (b->left > 0)
		b->stage = BODY_DATA;
	return nullptr;
}

bool
head_body_limit(struct body *b, uint64_t most)
{
	assert(most <= LIMIT_NUMBER);
	b->allowed = most;
	return b->left <= most;
}

/* Read `SIZE` or `SIZE;extension`. Extensions are ignored. */
static enum head_result
read_chunk_size(struct body *b, struct slice line, struct head_fault *fault)
{
	struct slice rest;
	size_t i;

	for (i = 0; i < line.len && hex_value(line.data[i]) >= 0; i++) {
		b->left = b->left * 16 + (uint64_t)hex_value(line.data[i]);
		if (b->left > b->allowed)
			return refuse(fault, PROBLEM_TOO_LARGE,
				      HEAD_BODY_TOO_LARGE);
	}
	rest = trimmed(after(line, i));
	if (i == 0 || (rest.len > 0 && rest.data[0] != ';') ||
	    has_control(rest))
		return refuse(fault, PROBLEM_BAD_REQUEST,
			      "a chunk does not begin with its size");
	b->allowed -= b->left;
	b->stage = b->left > 0 ? BODY_CHUNK_DATA : BODY_TRAILER;
	if (b->left == 0)
		b->left = LIMIT_HTTP_HEAD_BYTES;
	return HEAD_WHOLE;
}

/* Read one of the lines around the data of chunks. */
static enum head_result
read_chunk_line(struct body *b, struct slice *in, struct head_fault *fault)
{
	const size_t most = b->stage == BODY_CHUNK_END ? 2
			    : b->stage == BODY_TRAILER ? (size_t)b->left
						       : LIMIT_HTTP_HEAD_BYTES;
	struct line_of_head line;
	struct head_field ignored;
	const char *why;

	if (!take_line(in, most, &line)) {
		why = b->stage == BODY_CHUNK_END
			      ? "a chunk is longer than its size"
			      : "a line in the chunks is too long";
		return in->len < most ? HEAD_SHORT
				      : refuse(fault, PROBLEM_BAD_REQUEST, why);
	}
	if (line.is_bare)
		return refuse(fault, PROBLEM_BAD_REQUEST,
			      "a line in the chunks does not end with CR LF");
	if (b->stage == BODY_CHUNK_SIZE)
		return read_chunk_size(b, line.text, fault);
	if (line.text.len == 0) {
		b->stage =
			b->stage == BODY_TRAILER ? BODY_DONE : BODY_CHUNK_SIZE;
		return HEAD_WHOLE;
	}
	b->left -= line.text.len + 2;
	why = read_field(line.text, &ignored);
	return why != nullptr ? refuse(fault, PROBLEM_BAD_REQUEST, why)
			      : HEAD_WHOLE;
}

enum head_result
head_body_read(struct body *b, struct slice *in, struct slice *data,
	       struct head_fault *fault)
{
	assert(b->stage != BODY_DONE);
	*data = before(*in, 0);
	if (b->stage != BODY_DATA && b->stage != BODY_CHUNK_DATA)
		return read_chunk_line(b, in, fault);
	if (in->len == 0)
		return HEAD_SHORT;
	*data = before(*in, b->left < in->len ? (size_t)b->left : in->len);
	*in = after(*in, data->len);
	b->left -= data->len;
	if (b->left == 0)
		b->stage = b->stage == BODY_DATA ? BODY_DONE : BODY_CHUNK_END;
	return HEAD_WHOLE;
}
