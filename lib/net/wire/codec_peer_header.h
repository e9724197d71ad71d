/* codec_peer_header.h - read the fields of a message's header line by name.
 *
 * Private to codec_peer's own files. */

#ifndef NET_WIRE_CODEC_PEER_HEADER_H
#define NET_WIRE_CODEC_PEER_HEADER_H

#include "base/json.h"
#include "core/types.h"

/* Members write fewer fields than this. */
#define HEADER_FIELDS_MAX 24

/* Every valid text in a header is shorter than this. */
#define HEADER_TEXT_BYTES 24

/* A JSON object. The functions below give the same results as
 * json_get_...(). */
struct header {
	struct slice text; /* Borrowed. */
	json_t *json;      /* Result of the JSON parser; null: not used yet. */
	json_t *array;     /* The last result of header_array(). */
	/* Number of fields; 0: only the JSON parser can read the text. */
	size_t count;
	size_t next; /* The field after the last one that was asked for. */
	struct header_field {
		struct slice name;
		struct slice value; /* The text of the value, as it was sent. */
	} fields[HEADER_FIELDS_MAX];
};

/* After a failure there is nothing to close. */
[[nodiscard]] enum rk_code header_read(struct header *h, struct slice text,
				       struct rk_error *err);
void header_close(struct header *h);

bool header_has(struct header *h, const char *name);
[[nodiscard]] enum rk_code header_u64(struct header *h, const char *name,
				      uint64_t max, uint64_t *n,
				      struct rk_error *err);
[[nodiscard]] enum rk_code header_bool(struct header *h, const char *name,
				       bool *value, struct rk_error *err);
/* A text that is too long is cut off. */
[[nodiscard]] enum rk_code header_text(struct header *h, const char *name,
				       char text[HEADER_TEXT_BYTES],
				       struct rk_error *err);
/* The array is valid until the next call of header_array() or
 * header_close(). */
[[nodiscard]] enum rk_code header_array(struct header *h, const char *name,
					json_t **array, struct rk_error *err);
/* An array of at most LIMIT_MEMBERS ids, in ascending order. */
[[nodiscard]] enum rk_code header_ids(struct header *h, const char *name,
				      struct id_set *set, struct rk_error *err);
[[nodiscard]] enum rk_code header_object(struct header *h, const char *name,
					 json_t **object, struct rk_error *err);

#endif /* NET_WIRE_CODEC_PEER_HEADER_H */
