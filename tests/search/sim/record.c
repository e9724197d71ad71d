/* record.c - record the cores of a world; in place of lib/member/node/record.c.
 *
 * All hosts write to one file, and each line at once. So the lines are in the
 * order of the steps, and a host that is killed loses none. A host that has
 * begun another cluster is not recorded. */

#include "record.h"

#include <inttypes.h>
#include <stdio.h>

#include "member/node/event_text.h"
#include "member/node/record.h"

void
recording_begin(struct world *w, const char *path)
{
	w->record = fopen(path, "w");
	if (!w->record)
		world_fail("%s cannot be written", path);
	setvbuf(w->record, nullptr, _IOLBF, BUFSIZ);
	/* Says that no step is missing. */
	fprintf(w->record, "# complete\n");
}

void
recording_end(struct world *w)
{
	if (w->record)
		fclose(w->record);
	w->record = nullptr;
}

static void
write_steal(struct bytes *line)
{
	fwrite(line->data, 1, line->len, world_now()->record);
	bytes_close(line);
}

enum rk_code
record_open(const char *path, const struct trace *trace,
	    struct event_log **record, struct rk_error *err)
{
	(void)path;
	(void)trace;
	(void)err;
	*record =
		(void *)world_now()->record; /* Only shows that there is one. */
	return RK_OK;
}

void
record_close(struct event_log *r)
{
	(void)r;
}

void
record_start(struct event_log *r, const struct core_settings *settings,
	     const struct core_start *start)
{
	const struct host *h = world_now()->running;
	struct bytes line = {};

	if (!r || !world_now()->record || h->is_astray)
		return;
	if (host_is_hurt(h) || h->had_damage || h->is_blank || h->confirmed)
		fprintf(world_now()->record, "# lost %" PRIu64 "\n", h->id);
	event_text_start(&line, settings, start);
	write_steal(&line);
}

void
record_event(struct event_log *r, rk_id id, const struct event *ev)
{
	struct bytes line = {};

	if (!r || !world_now()->record || world_now()->running->is_astray)
		return;
	event_text_step(&line, id, ev);
	write_steal(&line);
}
