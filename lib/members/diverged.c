/* diverged.c - committed entries that this member has, and its leader lacks. */

#include "members/diverged.h"

#include <stdio.h>

#include "base/json.h"
#include "base/mem.h"
#include "members/members_parts.h"

/* The file has {"first":7,"last":506}. */
#define DIVERGED       "diverged"
#define DIVERGED_BYTES 128

#define RETRY_MS 10000

/* A file that is damaged counts as none: the next leader is compared again. */
void
diverged_read(struct node *n)
{
	char *path = file_path(n->dir, DIVERGED);
	struct bytes text = {.data = NULL};
	struct diverged d = {.last = 0};
	struct rk_error ignored;
	json_t *root;

	if (!file_read_whole(path, DIVERGED_BYTES, &text, &ignored) &&
	    !json_read((struct slice){text.data, text.len}, DIVERGED_BYTES,
		       &root, &ignored)) {
		if (!json_get_u64(root, "first", LIMIT_NUMBER, &d.first,
				  &ignored) &&
		    !json_get_u64(root, "last", LIMIT_NUMBER, &d.last,
				  &ignored))
			n->diverged = d;
		json_decref(root);
	}
	bytes_close(&text);
	mem_free(path);
}

void
diverged_note(struct node *n, rk_index first)
{
	struct diverged *d = &n->diverged;

	if (d->last && (d->first || !first))
		return; /* Nothing new. */
	*d = (struct diverged){.first = first,
			       .last = core_commit(n->core),
			       .is_unsaved = true};
}

void
diverged_agreed(struct node *n, rk_index index)
{
	if (n->diverged.last && index >= n->diverged.last)
		n->diverged = (struct diverged){.is_unsaved = true};
}

/* raft-status shows the first 127 bytes, and 63 in its table. */
const char *
diverged_trouble(const struct node *n, char text[MEMBERS_TROUBLE_BYTES])
{
	const struct diverged *d = &n->diverged;
	char first[24] = "up";

	if (!d->last)
		return NULL;
	if (d->first)
		snprintf(first, sizeof first, "%" PRIu64, d->first);
	snprintf(text, MEMBERS_TROUBLE_BYTES,
		 "keep this directory: the leader lacks entries %s to %" PRIu64
		 "; see \"Entries that others lost\" in raftkit-operations(7); "
		 "if the leader's log is the one to keep: " MEMBERS_BEGIN_AGAIN,
		 first, d->last);
	return text;
}

static enum rk_code
save(const struct node *n, struct rk_error *err)
{
	char *path = file_path(n->dir, DIVERGED);
	struct bytes line = {.data = NULL};
	enum rk_code rc;

	bytes_printf(&line, "{\"first\":%" PRIu64 ",\"last\":%" PRIu64 "}\n",
		     n->diverged.first, n->diverged.last);
	rc = n->diverged.last
		     ? file_replace(n->dir, DIVERGED,
				    (struct slice){line.data, line.len}, err)
		     : file_unlink(path, err);
	bytes_close(&line);
	mem_free(path);
	return rc == RK_ABSENT ? RK_OK : rc;
}

void
diverged_tick(struct node *n)
{
	struct diverged *d = &n->diverged;
	char text[MEMBERS_TROUBLE_BYTES];
	struct rk_error err;

	/* The commit index only goes past them with a majority. */
	if (core_commit(n->core) > d->last)
		diverged_agreed(n, d->last);
	if (!d->is_unsaved || n->now_ms < d->retry_ms)
		return;
	if (d->last)
		trace_line(n->trace, TRACE_ERROR, "%s",
			   diverged_trouble(n, text));
	d->is_unsaved = save(n, &err) != RK_OK;
	d->retry_ms = n->now_ms + RETRY_MS;
	if (d->is_unsaved)
		trace_line(n->trace, TRACE_WARNING, "%s", err.text);
}
