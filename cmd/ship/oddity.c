/* oddity.c - warn of a log whose bytes are not the lines that they seem to be.
 */

#include "ship/oddity.h"

#include <string.h>

#include "shared/encoding.h"

void
oddity_check_head(const struct cmd *c, const struct state *s,
		  const struct position *p)
{
	const struct rk_data head = {p->file->head, p->file->head_len};

	if (p->offset > 0)
		return;
	if (encoding_is_utf16(head) && state_mark(s->dir.text, "utf-16"))
		cmd_warn(c,
			 "%s looks like UTF-16, but is shipped as bytes; make "
			 "its program write UTF-8",
			 p->path);
	if (encoding_mark_bytes(head) > 0 &&
	    state_mark(s->dir.text, "byte-order-mark"))
		cmd_note(c, "%s: its byte order mark is kept as data", p->path);
}

/* A CR at the very end may be half of a CR LF, also in UTF-16. A short rest
 * that follows whole lines is taken for a progress display, such as dpkg's. */
void
oddity_check_rest(const struct cmd *c, const struct state *s,
		  const struct position *p)
{
	struct file *const f = p->file;
	char rest[FILE_WINDOW];
	size_t len;

	if (f->packing != PACKING_NONE || p->offset >= f->length)
		return;
	len = logfile_read(f, p->offset, rest,
			   logfile_window_len(f->length - p->offset));
	logfile_release(f);
	if (p->offset > 0 && len < sizeof rest)
		return;
	if (len > 2 && memchr(rest, '\n', len) == nullptr &&
	    memchr(rest, '\r', len - 2) != nullptr &&
	    state_mark(s->dir.text, "cr"))
		cmd_warn(c,
			 "%s: lines that end with CR alone are not shipped "
			 "until a newline follows; make its program write "
			 "newlines",
			 p->path);
}
