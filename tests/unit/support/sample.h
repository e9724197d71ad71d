/* sample.h - what tests of files begin with: a directory, and some lines. */

#ifndef UNIT_SAMPLE_H
#define UNIT_SAMPLE_H

#include "base/bytes.h"
#include "disk/machine/machine.h"
#include "raftkit.h"

/* An empty directory under $TMPDIR; removed, with all in it, by
 * sample_dir_remove(), which frees the name. */
char *sample_dir(void);
void sample_dir_remove(char *dir);
/* Remove a directory with all in it. */
void sample_tree_remove(const char *path);

/* `dir/name`, to be freed with mem_free(). */
char *sample_path(const char *dir, const char *name);

/* Append the canonical line of a data entry in term 1; `session` may be null.
 */
void sample_line(struct bytes *out, rk_index index, const char *session,
		 uint64_t seq, const char *data);

/* Append the lines of [from, to), each with its index as data. */
void sample_lines(struct bytes *out, rk_index from, rk_index to);

/* All of a file, which ends with a NUL that the length does not count. */
struct bytes sample_read(const char *path);
void sample_write(const char *path, const void *data, size_t len);

/* Open the history of the data directory `dir` as a start does: an empty one if
 * `from` is null, else the first `bytes` of that payload, which are read. */
enum rk_code sample_history_open(const char *dir, const char *from,
				 uint64_t bytes, uint32_t crc, rk_index last,
				 struct history **h, struct rk_error *err);
/* The same with a payload whose blocks have `sums`, so that it is not read. */
enum rk_code sample_history_resume(const char *dir, const char *from,
				   struct sums *sums, rk_index last,
				   struct history **h, struct rk_error *err);

/* The same for a machine. */
struct sample_start {
	const char *dir;
	const char *payload;
	uint64_t bytes;
	uint32_t crc32c;
	rk_index last;
	struct slice sessions;
};
enum rk_code sample_machine_open(const struct sample_start *start,
				 struct machine **m, struct rk_error *err);

/* The path of a history, once all that was appended is in the file. */
const char *sample_history(struct history *h);

/* Open a file of lines as the only one of a history; parts_close() closes it.
 */
struct history_files sample_parts(const char *path);

/* All files of a history, likewise. */
struct history_files sample_all_parts(const struct history *h);

/* Read back what the start took over, as the janitor does. Returns 0, or the
 * end of the first block that is damaged. */
uint64_t sample_read_back(struct history *h);

#endif /* UNIT_SAMPLE_H */
