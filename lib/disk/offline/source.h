/* source.h - the lines of a data directory, for all offline readers.
 *
 * A directory has up to two copies of each entry: in the history or the newest
 * snapshot's payload, and in the log. A source finds both copies, in any
 * layout, and changes no file. The caller decides how to use them: a reader
 * merges them and falls back to the intact copy, a check compares them, and a
 * restore copies them. */

#ifndef DISK_OFFLINE_SOURCE_H
#define DISK_OFFLINE_SOURCE_H

#include "disk/offline/archive.h"
#include "disk/store/log.h"
#include "disk/store/snapshot.h"

/* The number of attempts before an error is reported. A running member may
 * remove or change files while they are read. */
#define SOURCE_ATTEMPTS 5

struct source {
	char *path;
	struct identity identity;        /* Of a directory; else all 0. */
	struct snapshot_header snapshot; /* meta.last.index 0: none. */
	bool has_bad_snapshot;           /* A newer one was skipped. */
	struct archive archive; /* Its path is null if there is none. */
	/* The results of source_read_log(); `log` is zeroed after damage. */
	struct log_recovered log;
	bool is_new;      /* There are no segments. */
	bool is_replaced; /* The log conflicts with the snapshot, which wins. */
	bool has_bad_line; /* Reading stopped at a non-canonical line. */
};

/* `path` is copied; nothing is read yet. */
void source_init(struct source *s, const char *path);
void source_close(struct source *s);

/* Read the identity. RK_ABSENT: this is not a data directory. */
[[nodiscard]] enum rk_code source_identify(struct source *s,
					   struct rk_error *err);

/* Read the header of the newest valid snapshot, if there is one. Its payload is
 * not checked. */
[[nodiscard]] enum rk_code source_find_snapshot(struct source *s,
						struct rk_error *err);

/* Make the history the archive. RK_ABSENT: it has no files, or these end before
 * the snapshot begins. */
[[nodiscard]] enum rk_code source_open_history(struct source *s,
					       struct rk_error *err);

/* Make the payload of the snapshot `h` in `dir` the archive. */
[[nodiscard]] enum rk_code source_open_payload(struct source *s,
					       const char *dir,
					       const struct snapshot_header *h,
					       struct rk_error *err);

/* Make the history the archive, or the snapshot's payload if that has later
 * entries; there may be neither. A damaged history is ignored, as the member
 * can rebuild it; but with `strict` it is RK_CORRUPT. */
[[nodiscard]] enum rk_code source_open_archive(struct source *s, bool strict,
					       struct rk_error *err);

/* Call `visit` for each entry of the log until it fails; without an identity,
 * the path is that of one segment. Returns the errors of inspect_log_dir() or
 * `visit`. RK_ABSENT: the log was compacted at the same time. */
[[nodiscard]] enum rk_code source_read_log(
	struct source *s,
	enum rk_code (*visit)(void *context, struct slice text,
			      const struct line *line, struct rk_error *err),
	void *context, struct rk_error *err);

/* Return `rc`. But instead of RK_CORRUPT, return RK_ABSENT if the member has
 * forgotten entries since source_find_snapshot(): it may have freed them. */
[[nodiscard]] enum rk_code source_check_begin(const struct source *s,
					      enum rk_code rc,
					      struct rk_error *err);

/* Whether the member has removed the header `h` since it was read from `path`,
 * or has cut forgotten entries off its snapshot. */
bool source_is_superseded(const char *path, const struct snapshot_header *h);

/* Whether entries are missing between archive and log; if so, `*err` is set.
 * Its code is RK_ABSENT if a snapshot has them by now, and else RK_CORRUPT. */
bool source_has_gap(const struct source *s, struct rk_error *err);

/* RK_REJECTED if this is a witness's directory, which has only a log. */
[[nodiscard]] enum rk_code source_check_history(const struct source *s,
						struct rk_error *err);

/* Call this if there are no segments: RK_CORRUPT unless there never were
 * any. */
[[nodiscard]] enum rk_code source_check_new(const struct source *s,
					    struct rk_error *err);

#endif /* DISK_OFFLINE_SOURCE_H */
