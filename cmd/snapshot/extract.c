/* extract.c - raft-snapshot extract: print the lines of a saved snapshot. */

#include <stdio.h>
#include <string.h>

#include "snapshot/commands.h"
#include "snapshot/saved.h"

/* In a stored line, quotes in the data are escaped, so this is always a key. */
#define KEPT_FIELD "\"key\":\"" RK_KEPT_KEY "\""
#define KEPT_LEN   (sizeof KEPT_FIELD - 1)

/* The search for a copy of a kept entry among the lines that are printed. */
struct copy_search {
	/* The end of what was printed, and then the start of the next piece. */
	char seam[2 * KEPT_LEN];
	bool is_found;
};

static void
search_piece(struct copy_search *s, const char *data, size_t len)
{
	const size_t part = len < KEPT_LEN ? len : KEPT_LEN;

	memcpy(s->seam + KEPT_LEN, data, part);
	s->is_found = memmem(s->seam, KEPT_LEN + part, KEPT_FIELD, KEPT_LEN) !=
			      nullptr ||
		      memmem(data, len, KEPT_FIELD, KEPT_LEN) != nullptr;
	memmove(s->seam, s->seam + part, KEPT_LEN - part);
	memcpy(s->seam + KEPT_LEN - part, data + len - part, part);
}

static bool
print_piece(void *user, const void *data, size_t len)
{
	struct copy_search *s = user;

	if (!s->is_found)
		search_piece(s, data, len);
	return fwrite(data, 1, len, stdout) == len;
}

enum rk_code
extract_command(void *program, char **args, struct rk_error *err)
{
	const struct snapshot_cmd *o = program;
	struct copy_search search = {};
	struct rk_saved *s;
	enum rk_code rc;
	int fd;

	if (saved_open(&o->cmd, args[0], &fd, &s, err))
		return err->code;
	cmd_protect_output(&o->cmd);
	rc = rk_saved_read(s, print_piece, &search, err);
	if (search.is_found)
		cmd_warn(&o->cmd,
			 "the entries that the setting keep has kept were "
			 "printed as copies, with the key " RK_KEPT_KEY
			 "\n  raft-dump -J FILE prints the entries themselves");
	if (!cmd_is_written())
		rc = RK_OK; /* cmd_finish() reports the error. */
	saved_close(fd, s);
	return rc;
}
