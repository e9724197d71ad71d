/* json_field.h - the fields of a line: optional, but of one type.
 *
 * A field that is missing or null leaves what it would fill as it was, so
 * that the caller's default stands. One of a wrong type or out of range is
 * RK_USAGE and names the field. */

#ifndef DRIVE_JFIELD_H
#define DRIVE_JFIELD_H

#include "base/json.h"
#include "core/types.h"

enum json_field_kind {
	JFIELD_NUMBER, /* uint64_t, at most LIMIT_NUMBER. */
	JFIELD_SHORT,  /* uint32_t. */
	JFIELD_FLAG,   /* bool. */
};

bool json_field_is_missing(const json_t *object, const char *name);

[[nodiscard]] enum rk_code json_field_u64(const json_t *object,
					  const char *name, uint64_t *n,
					  struct rk_error *err);
[[nodiscard]] enum rk_code json_field_text(const json_t *object,
					   const char *name, const char **text,
					   struct rk_error *err);
[[nodiscard]] enum rk_code json_field_array(const json_t *object,
					    const char *name, json_t **array,
					    struct rk_error *err);
[[nodiscard]] enum rk_code json_field_object(const json_t *object,
					     const char *name, json_t **value,
					     struct rk_error *err);

/* The field of `kind` into `place`; and out of it. */
[[nodiscard]] enum rk_code json_field_read(const json_t *object,
					   const char *name,
					   enum json_field_kind kind,
					   void *place, struct rk_error *err);
json_t *json_field_write(enum json_field_kind kind, const void *place);

/* Whether a list holds the integer `n`; what is no list does not. */
bool json_field_holds(const json_t *list, uint64_t n);

/* Each number of an array, at most `max`. The caller frees `*numbers` with
 * mem_free(). Missing: null and 0. */
[[nodiscard]] enum rk_code json_field_numbers(const json_t *object,
					      const char *name, uint64_t max,
					      uint64_t **numbers, size_t *count,
					      struct rk_error *err);

/* Ids in any order, each once. */
[[nodiscard]] enum rk_code json_field_ids(const json_t *object,
					  const char *name, struct id_set *set,
					  struct rk_error *err);

/* Index and term, in fields of these names. */
[[nodiscard]] enum rk_code
json_field_log_end(const json_t *object, const char *index, const char *term,
		   struct log_end *end, struct rk_error *err);

/* `voters`, `old` and `learners`; refused if they contradict one another. */
[[nodiscard]] enum rk_code json_field_configuration(const json_t *object,
						    struct configuration *c,
						    struct rk_error *err);

/* `index`, `term` and `configuration`. */
[[nodiscard]] enum rk_code json_field_meta(const json_t *object,
					   struct snapshot_meta *meta,
					   struct rk_error *err);

/* What the above would read. */
json_t *json_field_from_u64(uint64_t n);
json_t *json_field_from_log_end(struct log_end end);
json_t *json_field_from_configuration(const struct configuration_at *at);
json_t *json_field_from_meta(const struct snapshot_meta *meta);

/* json_object_set_new() that cannot be forgotten to succeed. */
void json_field_set(json_t *object, const char *name, json_t *steal);

#endif /* DRIVE_JFIELD_H */
