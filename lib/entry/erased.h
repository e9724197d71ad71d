/* erased.h - entries whose data was erased on request.
 *
 * The entry's line is kept. Its type becomes `gone`, and each character of its
 * data is overwritten, so its length and all offsets in the history are
 * unchanged. A struct erased has all that a member needs to redo the erasure,
 * even after a power cut interrupted it.
 *
 * The change of the checksum lets a reader work out short data. So each member
 * computes it from its own line, and stores it only in DIR/erasing. Only the
 * records from before VERSION_ERASES have it. */

#ifndef ENTRY_ERASED_H
#define ENTRY_ERASED_H

#include "base/json.h"
#include "entry/line.h"

/* The list in a configuration entry, a JSON array. */
#define ERASED_KEY "erase"

struct erased {
	uint64_t index;
	uint64_t offset; /* Where the line begins in the history. */
	uint32_t type;   /* Offset of the type in the line. */
	uint32_t data;   /* Offset of the encoded data, after the quote. */
	uint32_t len;    /* Length of the encoded data. */
	bool base64;
	/* The XOR difference in the checksum up to the end of the data. */
	uint32_t crc32c;
	/* Snapshots that end before this entry still contain the data. */
	uint64_t since;
	bool has_crc32c;
	bool is_crc32c_public; /* The record of the erasure has it. */
};

/* Sorted by index, regardless of the order in which they were added. */
struct erased_list {
	struct erased *items;
	size_t count;
	size_t cap;
};

void erased_close(struct erased_list *list);
void erased_add(struct erased_list *list, const struct erased *e);
void erased_drop_first(struct erased_list *list, size_t count);
const struct erased *erased_find(const struct erased_list *list,
				 uint64_t index);

/* Describe the data of a canonical line that starts at `offset`. False if the
 * line has no client data, or is already erased. */
bool erased_describe(struct slice line, uint64_t offset, struct erased *e);

/* Like erased_describe(), for a line that is scanned already. It does not set
 * `offset` and `crc32c`. */
bool erased_locate(struct slice text, const struct line *line,
		   struct erased *e);

/* Set `crc32c` from the intact `line`. */
void erased_measure(struct erased *e, const uint8_t *line);

/* Erase the data in `line`. */
void erased_apply(const struct erased *e, uint8_t *line);

/* Whether `gone` is the line `whole` with its data erased, perhaps only in part
 * because of a power cut. */
bool erased_is_of(struct slice gone, struct slice whole);

/* The history offset at which the data ends. */
uint64_t erased_end(const struct erased *e);

/* The list as JSON: for each item, an array of its fields in the order of the
 * structure, up to `since`. `crc32c` is null unless it is public; for
 * DIR/erasing, erased_encode_private() then appends it as a ninth field.
 * RK_CORRUPT if an item is malformed. */
void erased_encode(const struct erased_list *list, struct bytes *out);
void erased_encode_private(const struct erased_list *list, struct bytes *out);
[[nodiscard]] enum rk_code erased_decode(const json_t *array,
					 struct erased_list *list,
					 struct rk_error *err);

/* Whether an encoded list has an item whose `crc32c` is not public. Programs
 * that do not know VERSION_ERASES cannot parse it. */
bool erased_has_private(const struct bytes *encoded);

#endif /* ENTRY_ERASED_H */
