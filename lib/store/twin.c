/* twin.c - a small JSON file that a start cannot do without, and its copy. */

#include "store/twin.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/mem.h"
#include "store/file.h"

#define NAME_BYTES 64

/* Eight hexadecimal digits and a newline. */
#define SUM_BYTES 9

static void
name_copy(char copy[NAME_BYTES], const char *name)
{
	snprintf(copy, NAME_BYTES, "%s.copy", name);
}

static void
write_sum(char sum[SUM_BYTES + 1], struct slice text)
{
	snprintf(sum, SUM_BYTES + 1, "%08" PRIx32 "\n",
		 crc32c(0, text.data, text.len));
}

static enum rk_code
remove_one(const char *dir, const char *name, struct rk_error *err)
{
	char *path = file_path(dir, name);
	enum rk_code rc = file_unlink(path, err);

	mem_free(path);
	return rc == RK_ABSENT ? RK_OK : rc;
}

enum rk_code
twin_write(const char *dir, const char *name, struct slice text,
	   struct rk_error *err)
{
	char copy[NAME_BYTES], sum[SUM_BYTES + 1];
	struct bytes summed = {.data = NULL};
	enum rk_code rc;

	name_copy(copy, name);
	write_sum(sum, text);
	bytes_append_text(&summed, sum);
	bytes_append(&summed, text.data, text.len);
	rc = file_replace(dir, copy, (struct slice){summed.data, summed.len},
			  err);
	bytes_close(&summed);
	if (rc == RK_OK)
		rc = file_replace(dir, name, text, err);
	if (rc == RK_REJECTED && remove_one(dir, copy, err) == RK_OK)
		rc = file_replace(dir, name, text, err);
	return rc;
}

/* Read the text of the copy; false if that is missing or damaged. */
static bool
read_copy(const char *dir, const char *name, struct bytes *text)
{
	char copy[NAME_BYTES], sum[SUM_BYTES + 1];
	struct rk_error ignored;
	enum rk_code rc;
	char *path;

	name_copy(copy, name);
	path = file_path(dir, copy);
	rc = file_read_whole(path, SUM_BYTES + LIMIT_JSON_BYTES, text,
			     &ignored);
	mem_free(path);
	if (rc != RK_OK || text->len < SUM_BYTES)
		return false;
	write_sum(sum, (struct slice){text->data + SUM_BYTES,
				      text->len - SUM_BYTES});
	if (memcmp(sum, text->data, SUM_BYTES) != 0)
		return false;
	bytes_consume(text, SUM_BYTES);
	return true;
}

enum rk_code
twin_read(const char *dir, const char *name, json_t **root,
	  struct rk_error *err)
{
	struct bytes text = {.data = NULL}, copy = {.data = NULL};
	char *path = file_path(dir, name);
	enum rk_code rc = file_read_whole(path, LIMIT_JSON_BYTES, &text, err);

	*root = NULL;
	if (rc == RK_OK && json_read((struct slice){text.data, text.len},
				     LIMIT_JSON_BYTES, root, err)) {
		error_wrap(err, "%s", path);
		rc = err->code = RK_CORRUPT;
	}
	/* A valid file of another length is not a damaged one: a crash came
	 * between the two writes, or an older version has written it. */
	if ((rc == RK_OK || rc == RK_CORRUPT) && read_copy(dir, name, &copy) &&
	    (rc == RK_CORRUPT || copy.len == text.len)) {
		json_decref(*root);
		*root = NULL;
		rc = json_read((struct slice){copy.data, copy.len},
			       LIMIT_JSON_BYTES, root, err);
	}
	bytes_close(&copy);
	bytes_close(&text);
	mem_free(path);
	return rc;
}

enum rk_code
twin_remove(const char *dir, const char *name, struct rk_error *err)
{
	char copy[NAME_BYTES];

	name_copy(copy, name);
	return remove_one(dir, copy, err) ? err->code
					  : remove_one(dir, name, err);
}
