/* replica.c - what a member's directory holds, read offline. */

#include "replica.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "raftkit_keys.h"

/* How the session of a delivery begins; see raft-data(5). */
#define LATER_SESSION "._raftkit-later_."

struct reading {
	struct replica *replica;
	const struct replica *archive;
	struct history *found;
};

/* `user` gets the payload. False if these are no client's bytes. */
static bool
read_name(void *user, const struct rk_entry *entry)
{
	struct held *e = user;

	return payload_read(entry->data, entry->len, &e->payload) ||
	       call_read(entry->data, entry->len, &e->call, &e->payload);
}

void
replica_add(struct replica *r, const struct rk_entry *entry)
{
	struct held e = {.sum = entry_sum(entry->line, entry->line_len),
			 .time_ms = entry->time_ms,
			 .repeats = entry->repeat,
			 .is_data = entry->type == RK_ENTRY_DATA &&
				    entry->repeat == 0};
	char key[RK_KEY_BYTES + 1];

	if (!rk_entry_key(entry, key))
		key[0] = '\0';
	e.is_named = e.is_data && read_name(&e, entry);
	if (entry->repeat == 0)
		e.key = key_read(key);
	else if (rk_entry_original(entry, read_name, &e) ||
		 (key[0] != '\0' && read_name(&e, entry)))
		e.copies = entry->repeat;
	e.is_waiting = e.is_data && strncmp(key, "@later/", 7) == 0;
	if (e.is_data && entry->session != nullptr &&
	    strncmp(entry->session, LATER_SESSION, strlen(LATER_SESSION)) == 0)
		e.delivers = entry->seq;
	/* The leader itself appends those, a mark behind copies, and the
	 * record of its setting. */
	if (e.delivers != 0 || strcmp(key, RK_KEPT_KEY) == 0 ||
	    strcmp(key, "@keep") == 0)
		e.is_data = false;
	e.is_deletion = entry->type == RK_ENTRY_DELETE;
	r->entries = mem_grow(r->entries, &r->cap, r->count + 1,
			      sizeof r->entries[0]);
	r->entries[r->count++] = e;
}

/* All entries up to `to` are gone. */
static bool
restore(struct reading *from, rk_index to)
{
	struct replica *r = from->replica;
	const struct op op = {.kind = OP_GONE,
			      .end_us = clock_now_us(),
			      .from = r->count + 1,
			      .to = to};

	history_add(from->found, &op);
	if (to > from->archive->count)
		return false;
	r->entries = mem_grow(r->entries, &r->cap, to, sizeof r->entries[0]);
	memcpy(r->entries + r->count, from->archive->entries + r->count,
	       (to - r->count) * sizeof r->entries[0]);
	r->count = to;
	return true;
}

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	struct reading *from = user;
	struct replica *r = from->replica;

	/* Behind these come some that may yet be replaced. */
	if (!entry->committed)
		return false;
	if (r->count == 0 && entry->index > 1) {
		r->forgotten = entry->index - 1;
		if (!restore(from, r->forgotten))
			return false;
	}
	if (entry->index != r->count + 1)
		return false;
	if (entry->type == RK_ENTRY_GONE)
		return restore(from, entry->index);
	r->left += entry->index <= from->archive->count &&
		   from->archive->entries[entry->index - 1].must_go;
	replica_add(r, entry);
	return true;
}

bool
replica_read(const char *dir, const struct replica *archive,
	     struct history *found, struct replica *r)
{
	const struct rk_read what = {.types = REPLICA_TYPES, .repeats = true};
	const struct rk_key_read all = {};
	struct reading from = {r, archive, found};
	struct rk_checked checked;
	struct rk_reader *reader;
	struct rk_error err;
	enum rk_code rc;

	*r = (struct replica){};
	rc = rk_check(dir, &checked, &err);
	if (rc != RK_OK)
		goto failed;
	r->id = checked.node;
	rc = rk_reader_open(dir, &reader, &err);
	if (rc != RK_OK)
		goto failed;
	rc = rk_reader_read_keys(reader, &what, &all, on_entry, &from, &err);
	rk_reader_close(reader);
	if (rc == RK_OK && r->count == checked.committed)
		return true;
	if (rc == RK_OK)
		fprintf(stderr,
			"%s: %zu entries read, but %" PRIu64 " committed\n",
			dir, r->count, checked.committed);
failed:
	if (rc != RK_OK)
		fprintf(stderr, "%s: %s\n", dir, err.text);
	return false;
}

void
replica_close(struct replica *r)
{
	mem_free(r->entries);
	*r = (struct replica){};
}
