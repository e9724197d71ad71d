/* from_snapshot.c - open the state machine from a snapshot. */

#include "member/history/from_snapshot.h"

enum rk_code
from_snapshot_open(const char *dir, const struct snapshot_header *h,
		   struct sums *sums, struct machine **m, struct rk_error *err)
{
	struct slice text = {h->sessions.data, h->sessions.len};
	bool has_sums = sums != nullptr && h->meta.last.index != 0;
	struct history_files parts = {};
	struct sums whole = {};
	struct sessions *sessions;
	struct history *history;
	struct path where;
	enum rk_code rc;

	if (sessions_restore(text, &sessions, err))
		return err->code;
	if (snapshot_is_bare(h)) {
		*m = machine_new(history_new_empty(dir, h->meta.last.index),
				 sessions);
		return RK_OK;
	}
	if (!has_sums) {
		sums = &whole;
		sums_begin(sums, &h->begin);
		sums_skip(sums, snapshot_end(h), snapshot_end_crc32c(h));
	}
	rc = snapshot_to_history(dir, h, &parts, &where, err);
	if (!rc)
		rc = history_open(where.text, &parts, sums, has_sums,
				  h->meta.last.index, &history, err);
	if (rc)
		sessions_free(sessions);
	else
		*m = machine_new(history, sessions);
	parts_close(&parts);
	sums_close(&whole);
	return rc;
}

void
from_snapshot_save_sums(const char *dir, const struct snapshot_header *h,
			struct machine *m)
{
	struct sums sums = {};
	struct rk_error ignored;

	history_sums(machine_history(m), snapshot_end(h),
		     snapshot_end_crc32c(h), &sums);
	(void)!snapshot_sums_save(dir, &sums, &ignored);
	sums_close(&sums);
}
