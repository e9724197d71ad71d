/* in_request.c - inbound.h: what a request says, and headers of its answer. */

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "in_parts.h"

static void
decode(char *text)
{
	char hex[3] = "";
	char *to = text;

	for (; *text; text++) {
		if (text[0] == '%' && text[1] && text[2]) {
			memcpy(hex, text + 1, 2);
			*to++ = (char)strtol(hex, nullptr, 16);
			text += 2;
		} else {
			*to++ = *text;
		}
	}
	*to = '\0';
}

static void
parse_query(struct inbound_request *r)
{
	char *at = r->query;
	char *end, *value;

	while (at && *at) {
		end = strchr(at, '&');
		if (end)
			*end++ = '\0';
		value = strchr(at, '=');
		if (value)
			*value++ = '\0';
		else
			value = at + strlen(at);
		decode(value);
		assert(r->count < PARAMETERS_MOST);
		r->names[r->count] = at;
		r->values[r->count++] = value;
		at = end;
	}
}

struct inbound_request *
request_new(struct parcel *p)
{
	struct inbound_request *r = mem_alloc(1, sizeof *r);
	const char *mark = strchr(p->url, '?');
	size_t len = mark ? (size_t)(mark - p->url) : strlen(p->url);

	r->parcel = p;
	r->path = mem_dup(p->url, len + 1);
	r->path[len] = '\0';
	decode(r->path);
	r->query = mem_strdup(mark ? mark + 1 : "");
	parse_query(r);
	return r;
}

void
request_free(struct inbound_request *r)
{
	struct value *v;

	while ((v = r->asked)) {
		r->asked = v->next;
		mem_free(v);
	}
	parcel_free(r->parcel);
	mem_free(r->path);
	mem_free(r->query);
	bytes_close(&r->headers);
	mem_free(r);
}

enum inbound_method
inbound_method(const struct inbound_request *r)
{
	switch (r->parcel->method[0]) {
	case 'G':
		return INBOUND_GET;
	case 'H':
		return INBOUND_HEAD;
	case 'D':
		return INBOUND_DELETE;
	default:
		return r->parcel->method[1] == 'U' ? INBOUND_PUT : INBOUND_POST;
	}
}

const void *
inbound_route(const struct inbound_request *r)
{
	return r->route.user;
}

const char *
inbound_path(const struct inbound_request *r)
{
	return r->path;
}

const char *
inbound_url(const struct inbound_request *r)
{
	return r->parcel->url;
}

const char *
inbound_query(const struct inbound_request *r, const char *name)
{
	size_t i;

	for (i = 0; i < r->count; i++) {
		if (strcmp(r->names[i], name) == 0)
			return r->values[i];
	}
	return nullptr;
}

const char *
inbound_query_next(const struct inbound_request *r, const char *last,
		   const char **value)
{
	size_t i = 0;

	while (last != nullptr && r->names[i++] != last)
		continue;
	if (i == r->count)
		return nullptr;
	*value = r->values[i];
	return r->names[i];
}

void
inbound_query_all(const struct inbound_request *r, const char *name,
		  struct bytes *values)
{
	size_t i;

	for (i = 0; i < r->count; i++) {
		if (strcmp(r->names[i], name) == 0) {
			bytes_append_text(values, r->values[i]);
			bytes_append_char(values, '\n');
		}
	}
}

const char *
inbound_header(const struct inbound_request *r, const char *name)
{
	struct inbound_request *own = (struct inbound_request *)(uintptr_t)r;
	struct value *v = mem_alloc(1, sizeof *v);

	if (!parcel_header(r->parcel, name, v->text, sizeof v->text)) {
		mem_free(v);
		return nullptr;
	}
	v->next = own->asked;
	own->asked = v;
	return v->text;
}

struct slice
inbound_body(const struct inbound_request *r)
{
	return (struct slice){r->parcel->body, r->parcel->len};
}

/* No body is dropped. */
bool
inbound_has_stray_body(const struct inbound_request *)
{
	return false;
}

/* Memory is not limited. */
bool
inbound_charge(struct inbound_request *r, size_t bytes)
{
	(void)r;
	(void)bytes;
	return true;
}

void
inbound_stream_on_small(struct inbound_stream *stream,
			bool (*is_small)(const void *user))
{
	(void)stream;
	(void)is_small;
}

bool
inbound_stream_charge(struct inbound_stream *stream, size_t bytes)
{
	(void)stream;
	(void)bytes;
	return true;
}

void
inbound_take_body(struct inbound_request *r, struct bytes *to)
{
	bytes_append(to, r->parcel->body, r->parcel->len);
}

void
inbound_add_header(struct inbound_request *r, const char *name,
		   const char *value)
{
	bytes_printf(&r->headers, "%s: %s\r\n", name, value);
}

void
inbound_add_number(struct inbound_request *r, const char *name, uint64_t value)
{
	bytes_printf(&r->headers, "%s: %" PRIu64 "\r\n", name, value);
}

void
inbound_add_lines(struct inbound_request *r, const struct bytes *lines)
{
	bytes_append(&r->headers, lines->data, lines->len);
}
