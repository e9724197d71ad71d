/* error.h - fill a struct rk_error where a call fails; callers prepend their
 * context. */

#ifndef BASE_ERROR_H
#define BASE_ERROR_H

#include "raftkit.h"

/* Fill `err` and clear its hint. Returns `code`, which must not be RK_OK. */
enum rk_code error_set(struct rk_error *err, enum rk_code code,
		       const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Put "what: " before the text; returns err->code. */
enum rk_code error_wrap(struct rk_error *err, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Set the hint, which says what to do about the error; returns err->code. */
enum rk_code error_hint(struct rk_error *err, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* RK_USAGE: the `spare` of a caller's struct `name` is not zero. A public
 * structure ends with these words, from which later fields take their room;
 * otherwise a released one never changes. A released handle such as struct
 * rk_client has no definition, and points to a private structure: abidiff would
 * take its fields for a part of the interface. */
[[nodiscard]] enum rk_code error_check_spare(const uint64_t spare[8],
					     const char *name,
					     struct rk_error *err);

#endif /* BASE_ERROR_H */
