/* next_part.c - keep the history in several files, once entries were
 * forgotten. */

#include "snapshots/next_part.h"

#include "base/mem.h"
#include "snapshots/installs.h"
#include "store/history_files.h"

/* A file gets a successor when it is as large as this part of a segment of the
 * log, or later if there are many entries. */
#define LEAST_PART 64

enum rk_code
next_part_begin(struct node *n, struct rk_error *err)
{
	struct history *history = machine_history(n->machine);
	const struct beginning whole = {.index = 1};
	enum rk_code rc;
	struct path files;

	if (history_is_split(history))
		return RK_OK;
	install_yield(n);
	rc = history_files_adopt(n->dir, history_path(history), &whole, err);
	if (!rc)
		rc = file_unlink(history_path(history), err);
	if (rc) /* Perhaps too many files are open: try later. */
		return err->code = RK_REJECTED;
	files = history_dir_path(n->dir);
	trace_line(n->trace, TRACE_WARNING,
		   "entries were forgotten: %s ends, and the history goes on "
		   "in %s",
		   history_path(history), files.text);
	history_split(history, files.text);
	return RK_OK;
}

void
next_part_tick(struct node *n)
{
	struct history *history = machine_history(n->machine);
	struct rk_error err;
	uint64_t offset;
	rk_index index;
	int fd;

	if (!history_wants_part(history, n->segment_bytes / LEAST_PART, &index,
				&offset))
		return;
	/* If the disk is full, or too many files are open, the last one goes
	 * on. */
	if (!history_files_add(n->dir, index, offset, &fd, &err))
		history_add_part(history, fd);
}
