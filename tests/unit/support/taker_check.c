/* taker_check.c - whether what a taker has on disk is the log of its source. */

#include <string.h>

#include "base/crc32c.h"
#include "disk/store/snapshot_files.h"
#include "taker.h"

/* Whether `text` begins with the log up to `last`, which has so many bytes and
 * this checksum. */
static bool
is_log(const struct taker *f, rk_index last, uint64_t bytes, uint32_t crc,
       const struct bytes *text)
{
	const uint8_t *log = f->source.lines.data;
	const uint8_t *end = log;

	for (; last > 0; last--)
		end = (const uint8_t *)rawmemchr(end, '\n') + 1;
	return bytes == (size_t)(end - log) && crc == crc32c(0, log, bytes) &&
	       text->len >= bytes &&
	       (bytes == 0 || memcmp(text->data, log, bytes) == 0);
}

static bool
history_is_log(const struct taker *f)
{
	struct history *h = machine_history(f->node->machine);
	rk_index last = history_last(h);
	struct bytes text = {};
	struct rk_error err;
	rk_index end;
	bool same;

	same = (last == 0 ||
		!history_read(h, 1, last + 1, SIZE_MAX, &text, &end, &err)) &&
	       is_log(f, last, history_bytes(h), history_crc32c(h), &text);
	bytes_close(&text);
	return same;
}

/* Or has just been removed: that begins with the header, so this is read last.
 */
static bool
snapshot_is_log(const struct taker *f, struct log_end last)
{
	char *path = mem_strdup(snapshot_data_path(f->dir, last).text);
	struct snapshot_header h = {};
	struct bytes text = {};
	struct rk_error err;
	enum rk_code data_rc = file_read_whole(path, SIZE_MAX, &text, &err);
	enum rk_code rc = snapshot_read_header(f->dir, last, &h, &err);
	bool same = rc == RK_ABSENT ||
		    (!rc && !data_rc &&
		     is_log(f, last.index, h.bytes, h.crc32c, &text));

	snapshot_header_close(&h);
	bytes_close(&text);
	mem_free(path);
	return same;
}

const char *
taker_complaint(const struct taker *f)
{
	char *snapshots = mem_strdup(snapshot_dir_path(f->dir).text);
	const char *complaint = nullptr;
	struct log_end last;
	struct rk_error err;
	char **names;
	size_t count;
	size_t i;

	if (file_list(snapshots, &names, &count, &err) == RK_FAILED)
		complaint = "the snapshots cannot be listed";
	for (i = 0; i < count; i++)
		if (file_name_parse(names[i], ".json", &last.index,
				    &last.term) &&
		    !snapshot_is_log(f, last))
			complaint = "a snapshot is not the log";
	if (!history_is_log(f))
		complaint = "the history is not the log";
	if (f->node->ending.fatal.code)
		complaint = f->node->ending.fatal.text;
	file_list_free(names, count);
	mem_free(snapshots);
	return complaint;
}
