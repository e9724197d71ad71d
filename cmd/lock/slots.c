/* slots.c - take one of the slots of a lock.
 *
 * A program tries each slot once. Then it follows the log, and tries a slot
 * again only when its key is deleted. */

#include <string.h>

#include "lock/slots.h"
#include "shared/cmd_progress.h"

/* The limits of one request for deletions. */
#define WAIT_MS      30000
#define ENTRIES_MOST 1000

struct search {
	struct cmd_hold *hold;
	const char *name;
	rk_index next; /* The first entry that was not seen. */
	/* By slot: it was taken, and has not been released since. */
	bool is_taken[SLOTS_MOST + 1];
};

void
slots_key(char key[SLOTS_KEY_BYTES], const char *name, unsigned slot)
{
	if (slot == 1)
		snprintf(key, SLOTS_KEY_BYTES, KEY_LOCKS "%s", name);
	else
		snprintf(key, SLOTS_KEY_BYTES, KEY_LOCKS "%s/@%u", name, slot);
}

void
slots_pattern(char pattern[SLOTS_KEY_BYTES], const char *name)
{
	snprintf(pattern, SLOTS_KEY_BYTES, KEY_LOCKS "%s*", name);
}

unsigned
slots_find(const char *name, const struct rk_entry *entry)
{
	char found[RK_KEY_BYTES + 1], key[SLOTS_KEY_BYTES];
	unsigned slot;

	if (!rk_entry_key(entry, found))
		return 0;
	for (slot = 1; slot <= SLOTS_MOST; slot++) {
		slots_key(key, name, slot);
		if (strcmp(key, found) == 0)
			return slot;
	}
	return 0;
}

static void
choose(struct search *s, unsigned slot)
{
	char key[SLOTS_KEY_BYTES];

	slots_key(key, s->name, slot);
	cmd_hold_choose(s->hold, key);
}

static bool
on_last_entry(void *user, const struct rk_entry *entry)
{
	struct search *s = user;

	s->next = entry->index + 1;
	return true;
}

/* Forget what is known of the slots, and go to the end of the log. */
static enum rk_code
restart(struct search *s, struct rk_error *err)
{
	const struct rk_read last = {.from = -1, .types = ~0U, .repeats = true};
	const struct rk_key_read all = {};

	memset(s->is_taken, 0, sizeof s->is_taken);
	s->next = 0;
	return rk_client_read_keys(s->hold->lease.client, &last, &all,
				   on_last_entry, s, err);
}

static bool
on_deletion(void *user, const struct rk_entry *entry)
{
	struct search *s = user;

	s->is_taken[slots_find(s->name, entry)] = false;
	return true;
}

static enum rk_code
await_deletion(struct search *s, struct rk_error *err)
{
	const struct rk_read what = {.from = (int64_t)s->next,
				     .types = 1U << RK_ENTRY_DELETE};
	char pattern[SLOTS_KEY_BYTES];
	enum rk_code rc;

	slots_pattern(pattern, s->name);
	cmd_hold_note_waiting(s->hold);
	rc = rk_client_fetch(s->hold->lease.client, &what,
			     &(struct rk_key_read){.key = pattern},
			     ENTRIES_MOST, WAIT_MS, on_deletion, s, &s->next,
			     err);
	return rc == RK_ABSENT ? restart(s, err) : rc;
}

enum rk_code
slots_acquire(struct cmd_hold *h, const char *name, unsigned count,
	      bool no_wait, struct rk_error *err)
{
	struct search s = {.hold = h, .name = name};
	enum rk_code rc;
	unsigned slot;

	/* Refuse a key that cannot be used before any slot is taken. */
	for (slot = 1; slot <= count; slot++)
		choose(&s, slot);
	cmd_progress(h->cmd, "waiting for the cluster");
	rc = restart(&s, err);
	while (!rc) {
		for (slot = 1; slot <= count; slot++) {
			if (s.is_taken[slot])
				continue;
			choose(&s, slot);
			rc = cmd_hold_acquire(h, true, err);
			if (rc != RK_REJECTED || h->lease.other == 0 ||
			    h->is_late)
				return rc;
			s.is_taken[slot] = true;
		}
		if (no_wait)
			return rc;
		rc = await_deletion(&s, err);
	}
	return rc;
}
