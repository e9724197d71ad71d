/* key.h - validate keys and match key patterns.
 *
 * A key is 1 to LIMIT_KEY_BYTES bytes of UTF-8, without control bytes or `*`.
 * Its components, separated by `/`, are not empty, `.` or `..`, so a key can be
 * used in a URL or as a file name. */

#ifndef ENTRY_KEY_H
#define ENTRY_KEY_H

#include "base/bytes.h"
#include "base/limits.h"
#include "raftkit.h"
#include "records/group_key.h"
#include "records/holder.h"
#include "records/run_record.h"

/* Keys with this prefix are reserved for raftkit's own programs. Their entries
 * share the log with those of users, who see them only when they ask for such
 * keys, or for all entries. */
#define KEY_RESERVED '@'

/* Only members write this key. No client can change or erase it. */
#define KEY_HEAD "@head"

bool key_is_of_members(const void *key, size_t len);

bool key_is_valid(const void *key, size_t len);

/* RK_USAGE unless key_is_valid(); the error says what is wrong. */
[[nodiscard]] enum rk_code key_check(const void *key, size_t len,
				     struct rk_error *err);

/* A single key, or a prefix followed by `*`. A bare `*` matches all keys except
 * the reserved ones.
 *
 * The pattern of a read may also be a glob: each `*` before its end matches any
 * text without a `/`. The prefix is then what precedes the first `*`, so code
 * that ignores `rest` sees a superset of the keys. */
struct key_pattern {
	char text[LIMIT_KEY_BYTES + 1];
	size_t len;
	bool is_prefix;
	bool has_reserved; /* An empty prefix matches reserved keys, too. */
	char rest[LIMIT_KEY_BYTES + 1]; /* A glob after its prefix; else "". */
};

/* RK_USAGE unless `text` is a key, or a prefix and `*`. */
[[nodiscard]] enum rk_code
key_pattern_read(struct key_pattern *p, const char *text, struct rk_error *err);

/* Like key_pattern_read(), but accepts a glob, too. */
[[nodiscard]] enum rk_code key_pattern_read_glob(struct key_pattern *p,
						 const char *text,
						 struct rk_error *err);

/* Like key_pattern_has(), but ignores `rest`. */
bool key_pattern_may_have(const struct key_pattern *p, const void *key,
			  size_t len);

bool key_pattern_has(const struct key_pattern *p, const void *key, size_t len);

#endif /* ENTRY_KEY_H */
