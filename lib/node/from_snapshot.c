/* from_snapshot.c - open the state machine from a snapshot. */

#include "node/from_snapshot.h"

#include "base/mem.h"
#include "store/file.h"
#include "store/history_files.h"

/* Open the files of DIR/history. If the snapshot was received, it has a file of
 * its own, which takes their place. */
static enum rk_code
open_parts(const char *dir, const struct snapshot_header *h, const char *data,
	   struct parts *parts, struct rk_error *err)
{
	enum rk_code rc;
	int fd;

	rc = file_open(data, FILE_READ, &fd, err);
	if (!rc) {
		file_close(fd);
		rc = snapshot_alone(dir, h->meta.last, err);
	}
	if (!rc)
		rc = history_files_adopt(dir, data, &h->begin, err);
	if (rc && rc != RK_ABSENT)
		return rc;
	return history_files_resume(dir, &h->begin, snapshot_end(h), parts,
				    err);
}

enum rk_code
machine_from_snapshot(const char *dir, const struct snapshot_header *h,
		      struct sums *sums, struct machine **m,
		      struct rk_error *err)
{
	struct machine_start start = {.dir = dir};
	struct parts parts = {.count = 0};
	struct path data = snapshot_data_path(dir, h->meta.last);
	enum rk_code rc;

	if (h->meta.last.index) {
		start.payload = data.text;
		start.bytes = snapshot_end(h);
		start.crc32c = snapshot_end_crc32c(h);
		start.sums = sums;
		start.last = h->meta.last.index;
		start.sessions =
			(struct slice){h->sessions.data, h->sessions.len};
	}
	if (h->begin.index > 1) {
		start.parts = &parts;
		rc = open_parts(dir, h, data.text, &parts, err);
	} else {
		/* They are of a later snapshot, which is lost. */
		rc = history_files_remove(dir, err);
	}
	if (!rc)
		rc = machine_open(&start, m, err);
	parts_close(&parts);
	return rc;
}

void
machine_save_sums(const char *dir, const struct snapshot_header *h,
		  struct machine *m)
{
	struct sums sums = {0};
	struct rk_error ignored;

	history_sums(machine_history(m), snapshot_end(h),
		     snapshot_end_crc32c(h), &sums);
	(void)!snapshot_sums_save(dir, &sums, &ignored);
	sums_close(&sums);
}
