/* json.h - read JSON strictly, and write it.
 *
 * The parser is jansson. Duplicate keys, invalid UTF-8, bytes after the
 * document and a depth over LIMIT_JSON_DEPTH are refused. A number must be an
 * integer from 0 to 2^53 - 1. Unknown fields are ignored; missing fields are an
 * error. */

#ifndef BASE_JSON_H
#define BASE_JSON_H

#include <jansson.h>

#include "base/bytes.h"
#include "raftkit.h"

/* Parse a document of at most `max` bytes. The caller releases `*root` with
 * json_decref(). RK_USAGE names the position of an error. */
[[nodiscard]] enum rk_code json_read(struct slice text, size_t max,
				     json_t **root, struct rk_error *err);

/* Like json_read(), but strings may hold NULs (see json_get_data()). */
[[nodiscard]] enum rk_code json_read_with_nul(struct slice text, size_t max,
					      json_t **root,
					      struct rk_error *err);

/* Like json_read(), for JSON from users' programs. It may have at most `values`
 * values, because the parser needs seconds for millions of them. A byte order
 * mark is skipped, and strings may hold NULs (see json_get_data()). Numbers may
 * have any size: all are read as real numbers, so json_get_u64() does not
 * accept them. */
[[nodiscard]] enum rk_code json_read_few(struct slice text, size_t max,
					 size_t values, json_t **root,
					 struct rk_error *err);

/* Whether the text is JSON by RFC 8259 alone, with a depth of at most
 * LIMIT_VALUE_DEPTH. It takes linear time, and allocates nothing. */
bool json_is_valid(struct slice text);

/* Get a field of an object. RK_USAGE names the field if it is missing, has
 * another type, or is out of range. Strings belong to `object` and hold no
 * NUL. */
[[nodiscard]] enum rk_code json_get_u64(const json_t *object, const char *name,
					uint64_t max, uint64_t *n,
					struct rk_error *err);
[[nodiscard]] enum rk_code json_get_bool(const json_t *object, const char *name,
					 bool *value, struct rk_error *err);
[[nodiscard]] enum rk_code json_get_text(const json_t *object, const char *name,
					 const char **text,
					 struct rk_error *err);
/* Copy a string, truncated to the size of `to`. */
[[nodiscard]] enum rk_code json_get_copy(const json_t *object, const char *name,
					 char *to, size_t size,
					 struct rk_error *err);
/* Get a string that may hold NULs. */
[[nodiscard]] enum rk_code json_get_data(const json_t *object, const char *name,
					 struct slice *data,
					 struct rk_error *err);
[[nodiscard]] enum rk_code json_get_array(const json_t *object,
					  const char *name, json_t **array,
					  struct rk_error *err);
[[nodiscard]] enum rk_code json_get_object(const json_t *object,
					   const char *name, json_t **value,
					   struct rk_error *err);

/* A string field; "" if it is missing or has another type. */
const char *json_optional_text(const json_t *object, const char *name);

/* A string of any text; never null. Each byte that is not UTF-8 becomes `?`.
 * jansson's own functions, and "s" in json_pack(), fail on such a byte. */
json_t *json_text(const char *text);
json_t *json_text_n(const void *text, size_t len);

/* Append `root` as compact JSON, with the fields in the order in which they
 * were added; then release it. */
void json_write_steal(struct bytes *out, json_t *root);

/* Write JSON without jansson, which is much faster. Each function appends a
 * field to the object that is open at the end of `out`, or, if `name` is null,
 * an item to the array. It writes the comma before it if one is needed. Names
 * and words must not need escaping. */
void json_put_u64(struct bytes *out, const char *name, uint64_t n);
void json_put_bool(struct bytes *out, const char *name, bool value);
void json_put_word(struct bytes *out, const char *name, const char *word);
void json_put_null(struct bytes *out, const char *name);
/* Any text, escaped. It ends at the first byte that is NUL or not UTF-8. */
void json_put_text(struct bytes *out, const char *name, const char *text,
		   size_t len);
/* `bracket` is `{` or `[`. The caller appends the closing one. */
void json_put_open(struct bytes *out, const char *name, char bracket);

#endif /* BASE_JSON_H */
