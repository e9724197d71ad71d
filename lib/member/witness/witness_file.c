/* witness_file.c - keep what a witness knows for its votes over a restart.
 *
 * To spare the disk, the file is written only when no leader is left to say it
 * again. It has the number twice, so that damage cannot make it larger. */

#include "member/witness/witness.h"

#include "base/json.h"
#include "base/mem.h"
#include "member/node/node.h"

#define NAME       "everywhere"
#define FILE_BYTES 128

/* A damaged file is ignored. */
void
witness_load(struct node *n)
{
	char *path = file_path(n->dir, NAME);
	struct bytes text = {};
	struct witness *w = &n->witness;
	struct rk_error ignored;
	rk_index index, copy;
	json_t *root;

	if (file_read_whole(path, FILE_BYTES, &text, &ignored) == RK_OK &&
	    json_read((struct slice){text.data, text.len}, FILE_BYTES, &root,
		      &ignored) == RK_OK) {
		if (json_get_u64(root, "index", LIMIT_NUMBER, &index,
				 &ignored) == RK_OK &&
		    json_get_u64(root, "copy", LIMIT_NUMBER, &copy, &ignored) ==
			    RK_OK &&
		    index == copy && index > w->everywhere)
			w->everywhere = index;
		json_decref(root);
	}
	w->saved = w->everywhere;
	bytes_close(&text);
	mem_free(path);
}

static enum rk_code
run_save(void *job, const char *dir, struct rk_error *err)
{
	const rk_index *index = job;
	struct bytes line = {};
	enum rk_code rc;

	bytes_printf(&line, "{\"index\":%" PRIu64 ",\"copy\":%" PRIu64 "}\n",
		     *index, *index);
	rc = file_replace(dir, NAME, (struct slice){line.data, line.len}, err);
	bytes_close(&line);
	return rc;
}

static void
done_save(struct node *n, void *job, struct rk_error *err)
{
	(void)job;
	if (err->code)
		trace_line(n->trace, TRACE_WARNING, "%s", err->text);
}

void
witness_save(struct node *n)
{
	struct witness *w = &n->witness;

	if (w->saved == w->everywhere)
		return;
	w->saved = w->everywhere;
	node_submit(n, run_save, done_save, &w->saved, sizeof w->saved);
}

void
witness_close(struct node *n)
{
	struct witness *w = &n->witness;
	struct rk_error err;

	if (n->settings.witness != 0 && n->ending.is_stopping &&
	    (w->everywhere != 0 || w->saved != 0) &&
	    run_save(&w->everywhere, n->dir, &err))
		done_save(n, nullptr, &err);
}
