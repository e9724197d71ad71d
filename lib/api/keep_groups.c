/* keep_groups.c - the groups of raft-each(1) limit what rules may forget. */

#include "api/keep_groups.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/append.h"
#include "api/append_parts.h"
#include "api/forget.h"
#include "base/clock.h"
#include "base/mem.h"
#include "machine/backlog.h"
#include "node/key_table.h"

/* The time to search for jobs in one pass: the member has other work as well.
 */
#define PASS_US 5000

#define KEY_BYTES (2 * LIMIT_KEY_BYTES)

/* A position without claimed ranges (cmd/shared/groups.h). */
#define IDLE_POSITION "%" PRIu64 " next=%" PRIu64

struct group {
	char name[LIMIT_KEY_BYTES + 1];
	rk_index place;
	bool is_idle; /* It has claimed nothing, and has missed nothing. */
};

static struct slice
key_of(const struct group *g, const char *folder, char text[KEY_BYTES])
{
	int len = snprintf(text, KEY_BYTES, "%s%s", folder, g->name);

	return (struct slice){(uint8_t *)text, (size_t)len};
}

/* Read the group's key in a folder as a string; `out` stays empty if there is
 * no such key. */
static enum rk_code
read_record(struct node *n, const struct group *g, const char *folder,
	    struct bytes *out, struct rk_error *err)
{
	struct line_cursor cursor = {.at = 0};
	struct key_entry entry;
	const uint8_t *ignored;
	char key[KEY_BYTES];
	struct line line;
	enum rk_code rc;

	if (!keys_find(key_table(n), key_of(g, folder, key), &entry))
		return RK_OK;
	rc = line_cursor_read(&cursor, n, entry.at, false, &line, &ignored,
			      err);
	if (!rc && line.type == RK_ENTRY_DATA)
		line_decode_data(&line, out);
	bytes_append_char(out, '\0');
	line_cursor_close(&cursor);
	return rc;
}

/* A group without a position begins with the first entry that is kept. */
static enum rk_code
read_place(struct node *n, struct group *g, struct rk_error *err)
{
	rk_index begin = history_first(machine_history(n->machine));
	struct bytes text = {0};
	enum rk_code rc = read_record(n, g, KEY_POSITIONS, &text, err);
	char idle[64];

	g->place =
		text.len != 0 ? strtoull((char *)text.data, NULL, 10) : begin;
	snprintf(idle, sizeof idle, IDLE_POSITION, g->place, g->place);
	g->is_idle = g->place >= begin &&
		     (text.len == 0 || strcmp((char *)text.data, idle) == 0);
	bytes_close(&text);
	return rc;
}

/* Search for the group's first job before `end`. It has none before `*job`. */
static enum rk_code
find_job(struct node *n, const struct group *g, rk_index end, uint64_t until_us,
	 rk_index *job, struct rk_error *err)
{
	struct history *h = machine_history(n->machine);
	struct backlog b = {.oldest = g->place};
	struct bytes text = {0};
	enum rk_code rc = read_record(n, g, KEY_CHOICES, &text, err);
	struct selection selection;
	bool is_done = !selection_read(&selection, g->name, (char *)text.data);

	while (!rc && !is_done) {
		rc = backlog_step(&b, h, &selection, g->place,
				  b.count > 0 ? b.to : end, &is_done, err);
		is_done |= b.count == 0 && b.oldest > g->place &&
			   clock_now_us() >= until_us;
	}
	*job = b.oldest;
	bytes_close(&text);
	return rc;
}

/* Workers write a position only if it is still the one that they have read. */
static void
append_position(struct node *n, struct slice key, rk_index place)
{
	struct append_wait *w = append_wait_new(n->appends);
	struct append_body *b = &w->body;

	bytes_printf(&b->decoded, IDLE_POSITION, place, place);
	b->entries = mem_alloc(1, sizeof *b->entries);
	b->entries[0] = (struct slice){b->decoded.data, b->decoded.len};
	b->count = 1;
	bytes_append(&b->keys.all, key.data, key.len);
	b->keys.is_used = true;
	b->keys.type = RK_ENTRY_DATA;
	append_admit(n, w);
}

/* Move an idle group towards `end`. `*is_moving`: a new position is on its way,
 * from here or from a worker. */
static enum rk_code
move(struct node *n, const struct group *g, rk_index end, uint64_t until_us,
     bool *is_moving, struct rk_error *err)
{
	char text[KEY_BYTES], why[256];
	struct slice key = key_of(g, KEY_POSITIONS, text);
	rk_index job;

	*is_moving = g->is_idle && claims_has(&n->appends->claims, key);
	if (!g->is_idle || *is_moving || space_refuses(n, why))
		return RK_OK;
	if (find_job(n, g, end, until_us, &job, err))
		return err->code;
	*is_moving = job > g->place;
	if (*is_moving)
		append_position(n, key, job);
	return RK_OK;
}

/* The next group that has a key in the folder. */
static bool
next_group(const struct node *n, const char *folder, size_t *row,
	   struct group *g)
{
	size_t skip = strlen(folder);
	struct key_entry ignored;
	struct slice key;

	while (keys_folder_next(key_table(n), folder, row, &key, &ignored)) {
		snprintf(g->name, sizeof g->name, "%.*s", (int)(key.len - skip),
			 (const char *)key.data + skip);
		if (g->name[0] != KEY_RESERVED)
			return true;
	}
	return false;
}

enum rk_code
keep_groups(struct node *n, rk_index *first, char why[KEEP_GROUPS_WHY_BYTES],
	    struct rk_error *err)
{
	/* A group has a key in one of these, or in both. */
	static const char *const folders[] = {KEY_POSITIONS, KEY_CHOICES};
	uint64_t until_us = clock_now_us() + PASS_US;
	rk_index end = *first, held = *first;
	size_t row = 0, i;
	struct group g;
	bool is_moving;

	why[0] = '\0';
	for (i = 0; i < LEN(folders); i++) {
		while (next_group(n, folders[i], &row, &g)) {
			if (read_place(n, &g, err))
				return err->code;
			if (g.place >= end)
				continue;
			if (move(n, &g, end, until_us, &is_moving, err))
				return err->code;
			if (g.place < *first)
				*first = g.place;
			if (is_moving) {
				n->forgetting.next_ms =
					n->now_ms + FORGET_OWN_MS;
			} else if (g.place < held) {
				held = g.place;
				snprintf(why, KEEP_GROUPS_WHY_BYTES,
					 "the group %s is at entry %" PRIu64,
					 g.name, g.place);
			}
		}
	}
	return RK_OK;
}
