/* twin.c - a small JSON file that startup depends on, and its backup copy. */

#include "disk/store/twin.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"
#include "base/limits.h"

#define COPY "%s.copy"

/* Eight hexadecimal digits and a newline. */
#define SUM_BYTES 9

static void
write_sum(char sum[SUM_BYTES + 1], struct slice text)
{
	snprintf(sum, SUM_BYTES + 1, "%08" PRIx32 "\n",
		 crc32c(0, text.data, text.len));
}

enum rk_code
twin_write(const char *dir, const char *name, struct slice text,
	   struct rk_error *err)
{
	struct path copy = path_printf(COPY, name);
	struct bytes summed = {};
	char sum[SUM_BYTES + 1];
	enum rk_code rc;

	write_sum(sum, text);
	bytes_append_text(&summed, sum);
	bytes_append(&summed, text.data, text.len);
	rc = file_replace(dir, copy.text,
			  (struct slice){summed.data, summed.len}, err);
	bytes_close(&summed);
	if (!rc)
		rc = file_replace(dir, name, text, err);
	if (rc == RK_REJECTED &&
	    file_remove(path_join(dir, copy.text).text, err) == RK_OK)
		rc = file_replace(dir, name, text, err);
	return rc;
}

/* Read the text of the copy; false if it is missing or damaged. */
static bool
read_copy(const char *path, struct bytes *text)
{
	char sum[SUM_BYTES + 1];
	struct rk_error ignored;

	if (file_read_whole(path_printf(COPY, path).text,
			    SUM_BYTES + LIMIT_JSON_BYTES, text, &ignored) ||
	    text->len < SUM_BYTES)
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
	struct bytes text = {}, copy = {};
	struct path path = path_join(dir, name);
	enum rk_code rc =
		file_read_whole(path.text, LIMIT_JSON_BYTES, &text, err);

	*root = nullptr;
	if (!rc && json_read((struct slice){text.data, text.len},
			     LIMIT_JSON_BYTES, root, err)) {
		error_wrap(err, "%s", path.text);
		rc = err->code = RK_CORRUPT;
	}
	/* A valid file of a different length is not corrupt: a crash occurred
	 * between the two writes, or an older version wrote it. */
	if ((!rc || rc == RK_CORRUPT) && read_copy(path.text, &copy) &&
	    (rc == RK_CORRUPT || copy.len == text.len)) {
		json_decref(*root);
		*root = nullptr;
		rc = json_read((struct slice){copy.data, copy.len},
			       LIMIT_JSON_BYTES, root, err);
	}
	bytes_close(&copy);
	bytes_close(&text);
	return rc;
}

enum rk_code
twin_remove(const char *dir, const char *name, struct rk_error *err)
{
	if (file_remove(path_printf("%s/" COPY, dir, name).text, err))
		return err->code;
	return file_remove(path_join(dir, name).text, err);
}
