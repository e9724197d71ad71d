/* load_reply.c - read a reply, and count errors.
 *
 * This understands only the HTTP that members send: each reply has a
 * Content-Length or chunks. */

#include "bench/load.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

const char *
link_header(const struct link *k, const char *name)
{
	const char *line = k->in;
	const char *end = k->in + k->head_len - 2;
	size_t len = strlen(name);

	while ((line = memchr(line, '\n', (size_t)(end - line))) != NULL) {
		line++;
		if ((size_t)(end - line) > len &&
		    strncasecmp(line, name, len) == 0 && line[len] == ':')
			return line + len + 1;
	}
	return NULL;
}

ssize_t
link_receive(struct load *l, struct link *k, char **data)
{
	size_t room = LINK_BUFFER - k->got;
	char *to;

	*data = k->in + k->got;
	if (k->head_len > 0 && k->is_chunked) {
		*data = k->in + k->head_len;
		room = LINK_BUFFER - k->head_len;
	}
	/* Only TCP can drop data without copying them. */
	if (room == 0 && k->session == NULL &&
	    l->targets[k->target].address.ss_family != AF_UNIX)
		return recv(k->fd, NULL, k->body_bytes, MSG_TRUNC);
	to = room > 0 ? *data : l->skipped;
	room = room > 0 ? room : sizeof l->skipped;
	return k->session != NULL ? session_receive(k->session, to, room)
				  : recv(k->fd, to, room, 0);
}

bool
link_read_head(struct link *k)
{
	const char *end = memmem(k->in, k->got, "\r\n\r\n", 4);
	const char *length;

	if (end == NULL)
		return false;
	k->head_len = (size_t)(end - k->in) + 4;
	length = link_header(k, "Content-Length");
	k->is_chunked = link_header(k, "Transfer-Encoding") != NULL;
	k->chunks = (struct chunks){.left = 0};
	k->reply_bytes = length != NULL ? strtoull(length, NULL, 10) : 0;
	k->body_bytes = k->is_chunked ? 1 : k->reply_bytes;
	k->got = k->head_len +
		 link_read_body(k, k->in + k->head_len, k->got - k->head_len);
	return true;
}

size_t
link_read_body(struct link *k, char *data, size_t len)
{
	if (k->is_chunked) {
		k->reply_bytes += len;
		len = chunks_decode(&k->chunks, data, len);
		k->body_bytes = !k->chunks.ended;
	} else {
		k->body_bytes -= len < k->body_bytes ? len : k->body_bytes;
	}
	return len;
}

void
link_count_refusal(struct load *l, const struct link *k)
{
	static const char type[] = "/v1/problems/";
	const char *body = k->in + k->head_len;
	const char *slug = memmem(body, (size_t)(k->in + k->got - body), type,
				  strlen(type));
	char class[48];

	if (slug != NULL) {
		slug += strlen(type);
		snprintf(class, sizeof class, "%.*s",
			 (int)strspn(slug, "abcdefghijklmnopqrstuvwxyz-"),
			 slug);
	} else {
		snprintf(class, sizeof class, "status %.3s", k->in + 9);
	}
	load_count_error(l, class, 1);
}
