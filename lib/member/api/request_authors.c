/* request_authors.c - who has written the entries of a request. */

#include "member/api/request_authors.h"

#include <string.h>

#include "entry/line.h"

static_assert(WHO_NAME_BYTES <= LIMIT_AUTHOR_BYTES + 1, "a name must fit");

void
authors_find(const struct node *n, const struct inbound_request *r,
	     char by[LIMIT_AUTHOR_BYTES + 1])
{
	struct who who;

	by[0] = '\0';
	if (n->trust != nullptr && n->settings.authors != 0 &&
	    inbound_client(r, &who) &&
	    line_author_is_valid((struct slice){(const uint8_t *)who.name,
						strlen(who.name)}))
		memcpy(by, who.name, strlen(who.name) + 1);
}

bool
authors_find_each(const struct node *n, const struct inbound_request *r,
		  size_t count, struct bytes *each)
{
	const char *p, *end;
	struct slice by;

	if (!inbound_is_from_member(r) || n->settings.authors == 0 ||
	    (p = inbound_header(r, AUTHORS_HEADER)) == nullptr)
		return true;
	for (; count > 0; count--, p = end + 2) {
		end = *p == '"' ? strchr(p + 1, '"') : nullptr;
		if (end == nullptr || end[1] != (count > 1 ? ',' : '\0'))
			return false;
		by = (struct slice){(const uint8_t *)p + 1,
				    (size_t)(end - p - 1)};
		if (by.len != 0 && !line_author_is_valid(by))
			return false;
		bytes_append(each, by.data, by.len);
		bytes_append_char(each, '\0');
	}
	return true;
}
