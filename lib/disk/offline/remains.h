/* remains.h - read a data directory through its damage, for a restore.
 *
 * A start repairs a directory from its second copies: of the identity, of the
 * newest snapshot's header, and of each entry. This finds the same copies, but
 * changes nothing in the directory. */

#ifndef DISK_OFFLINE_REMAINS_H
#define DISK_OFFLINE_REMAINS_H

#include "disk/offline/source.h"
#include "disk/store/log_salvage.h"

/* Read the header of the newest snapshot, even if its payload is short or
 * missing. RK_OK also if there is none, or none is intact: the log or the
 * history may have all entries. */
[[nodiscard]] enum rk_code remains_find_snapshot(struct source *s,
						 struct rk_error *err);

/* Call this after remains_find_snapshot(). If the log lacks entries after the
 * snapshot, and the history has all of them, return both as one log, which the
 * caller frees. Otherwise null: source_read_log() gives the entries, or reports
 * the damage. */
struct log_salvage *remains_salvage_log(struct source *s);

/* As source_read_log(), from `salvage` unless that is null. */
[[nodiscard]] enum rk_code remains_read_log(
	struct source *s, struct log_salvage *salvage,
	enum rk_code (*visit)(void *context, struct slice text,
			      const struct line *line, struct rk_error *err),
	void *context, struct rk_error *err);

/* Write the payload of the snapshot to `fd`, with zeros for the bytes that are
 * lost. It is not verified. */
[[nodiscard]] enum rk_code remains_copy_payload(const struct source *s, int fd,
						struct rk_error *err);

/* Overwrite the lines that remains_copy_payload() has written to `fd` with
 * those that the log still has. Only the payload's checksum shows whether this
 * has repaired it. RK_CORRUPT: a line is intact in neither. */
[[nodiscard]] enum rk_code remains_repair_payload(const struct source *s,
						  int fd, struct rk_error *err);

#endif /* DISK_OFFLINE_REMAINS_H */
