/* log_files.h - the list of segments in DIR/log. */

#ifndef DISK_STORE_LOG_FILES_H
#define DISK_STORE_LOG_FILES_H

#include "base/path.h"
#include "disk/store/log_begun.h"
#include "disk/store/log_map.h"

#define LOG_DIR_NAME "log"

/* Two prepared files, for the next segment and the one after it; and two
 * temporary names. Recovery removes temporary files that a crash left. */
#define LOG_NEXT_NAME     "next"
#define LOG_SPARE_NAME    "spare"
#define LOG_NEXT_TMP_NAME "next.tmp"
#define LOG_ROLL_TMP_NAME "roll.tmp"

struct log_file {
	char name[SEGMENT_NAME_BYTES];
	struct segment_head head;
	uint32_t seed;
	bool is_headless; /* Its header is damaged: only `name` is valid. */
};

/* Segments in the order in which they were written. */
struct log_files {
	struct path dir;
	struct log_file *files;
	size_t count;
	size_t cap;
	uint64_t proven; /* This batch is known to be durable; 0: unknown. */
	bool open_ended; /* There may be newer segments that are not listed. */
	size_t unknown_count; /* Unknown files, and the name of the first. */
	char unknown[64];
};
void log_files_close(struct log_files *f);

/* What to do with the files while they are listed. */
enum log_files_mode {
	LOG_FILES_READ_ONLY, /* Nothing: they may belong to a running member. */
	/* Sync segments and drop them from the page cache; remove temporary
	 * files. */
	LOG_FILES_RECOVER,
	/* Also list segments that are damaged, renamed or copies. */
	LOG_FILES_SALVAGE,
};

/* Read the headers of all segments in `log_dir`. RK_CORRUPT if a header is
 * damaged or does not match the file name. RK_USAGE if a segment belongs to
 * another member or cluster than `id`, or, if `id` is null, than the first
 * segment. */
[[nodiscard]] enum rk_code log_files_load(struct log_files *f,
					  const char *log_dir,
					  const struct identity *id,
					  enum log_files_mode mode,
					  struct rk_error *err);

/* Sort the files by their first batches. */
void log_files_sort(struct log_files *f);

/* Read the header of this one file, which may have any name. */
[[nodiscard]] enum rk_code
log_files_load_one(struct log_files *f, const char *path, struct rk_error *err);

/* The path of the segment at position `i`. */
struct path log_files_path(const struct log_files *f, size_t i);

/* The file name of the segment with the header `head`; with `second`, the
 * longer name, used if the short one is taken. */
void log_file_name(char name[SEGMENT_NAME_BYTES],
		   const struct segment_head *head, bool second);

/* The cluster's id in `id` as a number. */
uint64_t log_cluster_number(const struct identity *id);

#endif /* DISK_STORE_LOG_FILES_H */
