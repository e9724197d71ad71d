/* log_scan.h - read and check all segments to find out what the log holds. Used
 * only inside the store.
 *
 * Nothing is written. In each segment, the records are read one after another
 * until one is not valid. In the newest segment this is the end of the log, or
 * a batch torn by a crash. In both cases there is no valid record of a later
 * batch after it, because batch n + 1 is written only after batch n is on disk.
 * In all other cases, records that were on disk are damaged. */

#ifndef DISK_STORE_LOG_SCAN_H
#define DISK_STORE_LOG_SCAN_H

#include "disk/store/log_files.h"

struct log_scan {
	struct log_recovered now; /* The state after all complete batches. */
	struct log_map *map;
	/* The last non-empty batch is followed by an empty one, or by the
	 * header of another segment (see log_wants_proof()). */
	bool is_proven;
	/* In the newest segment: the end of the last complete batch, and the
	 * end of the remains of a torn one. They are equal if no batch is
	 * torn. */
	uint64_t end;
	uint64_t torn_end;
	/* If not 0: the newest segment is empty, and the previous one lacks its
	 * seal, which belongs at this offset. */
	uint64_t seal_at;
	/* The newest segment in the list has a seal. Only possible if the list
	 * is `open_ended`. */
	bool is_sealed;
};

/* Scan `files`; there must be at least one. The caller closes
 * `*scan`, also after a failure. With RK_CORRUPT the message names file, byte
 * and index; its hint shows how to read the valid entries with raft-dump, with
 * `source` as argument. */
[[nodiscard]] enum rk_code log_scan_run(struct log_scan *scan,
					const char *source,
					const struct log_files *files,
					struct rk_error *err);

/* Move the results of a successful scan of `files` to `*recovered`. */
void log_scan_take(struct log_scan *scan, const struct log_files *files,
		   struct log_recovered *recovered);

/* Frees everything that the caller did not take out of `*scan`. */
void log_scan_close(struct log_scan *scan);

/* The last entry; term 0 if its term is not known. */
struct log_end log_recovered_last(const struct log_recovered *r);

/* Empty the log; it then begins after `to`. */
void log_recovered_reset(struct log_recovered *r, struct log_end to);

#endif /* DISK_STORE_LOG_SCAN_H */
