/* fields.h - parse the values of HTTP headers (RFC 9110). */

#ifndef NET_WIRE_FIELDS_H
#define NET_WIRE_FIELDS_H

#include <stddef.h>
#include <stdint.h>

/* Whether the media type `value` (may be null) is one of the names for JSON
 * Lines. Case and parameters do not matter. */
bool field_is_json_lines(const char *value);

/* Whether the media type `value` is the usual name for JSON Lines. */
bool field_is_ndjson(const char *value);

/* Which of `count` types fits the header Accept best (may be null). The first
 * one if all fit equally, or none fits. */
size_t field_choose_type(const char *accept, const char *const *types,
			 size_t count);

/* Whether the header Accept (may be null) allows `type`, and does not prefer
 * `other`. */
bool field_prefers(const char *accept, const char *type, const char *other);

/* How entity tags are compared (8.8.3.2). */
enum field_comparison {
	FIELD_STRONG, /* A weak tag never matches: If-Match. */
	FIELD_WEAK,   /* `W/` is ignored: If-None-Match. */
};

/* Whether `value` is a list of at least one entity tag (8.8.3). `*` is not. */
bool field_is_tag_list(const char *value);

/* Whether `tags` (may be null) is `*` or a list that has `tag`, a strong tag
 * with its quotes. */
bool field_has_tag(const char *tags, const char *tag,
		   enum field_comparison how);

/* The Unix time of a date like `Sun, 06 Nov 1994 08:49:37 GMT` (5.6.7); 0 if it
 * has another form. */
uint64_t field_date_ms(const char *value, size_t len);

#endif /* NET_WIRE_FIELDS_H */
