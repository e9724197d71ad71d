/* delayed.c - follow a delayed entry to the job that it becomes. */

#include "client/worker/delayed.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "entry/key.h"
#include "entry/later.h"
#include "records/group_key.h"
#include "records/selection_text.h"

#define WITH_DATA (1U << RK_ENTRY_DATA | 1U << RK_ENTRY_GONE)

enum rk_code
delayed_read_from(struct rk_client *c, struct rk_read what, rk_index from,
		  const char *key,
		  bool (*entry)(void *user, const struct rk_entry *entry),
		  void *user, struct rk_error *err)
{
	const struct rk_key_read keys = {.key = key};
	struct rk_error why;

	what.from = (int64_t)from;
	why.code = rk_client_read_keys(c, &what, &keys, entry, user, &why);
	if (why.code == RK_ABSENT && from != 0) {
		what.from = 0;
		return rk_client_read_keys(c, &what, &keys, entry, user, err);
	}
	return why.code ? (*err = why).code : RK_OK;
}

/* ---- the waiting entry ---- */

static bool
on_waiting(void *user, const struct rk_entry *entry)
{
	struct delayed_job *const d = user;
	char key[RK_KEY_BYTES + 1];
	struct later later;

	if (!rk_entry_key(entry, key) || !later_parse(slice_of(key), &later))
		return true;
	memcpy(d->waiting_key, key, sizeof key);
	d->key = d->waiting_key + strlen(key) - later.key.len;
	d->due_ms = later.due_ms;
	d->since_ms = entry->time_ms;
	d->state = entry->type == RK_ENTRY_DELETE ? DELAYED_CANCELLED
						  : DELAYED_WAITING;
	return d->state != DELAYED_CANCELLED;
}

/* Read the entry as a key, or else its history. Retention's copy of a key
 * counts as a repeat. */
static enum rk_code
read_waiting(struct delayed_job *d, bool *is_waiting, struct rk_error *err)
{
	const struct rk_read now = {.types = WITH_DATA};
	const struct rk_read past = {.types = WITH_DATA | 1U << RK_ENTRY_DELETE,
				     .repeats = true};
	char pattern[sizeof LATER_PREFIX + 24];
	const struct rk_key_read keys = {.key = pattern, .latest = true};

	snprintf(pattern, sizeof pattern, LATER_PREFIX "%" PRIu64 "/*",
		 d->index);
	d->state = DELAYED_NONE;
	if (rk_client_read_keys(d->client, &now, &keys, on_waiting, d, err))
		return err->code;
	*is_waiting = d->state == DELAYED_WAITING;
	return *is_waiting ? RK_OK
			   : delayed_read_from(d->client, past, d->index,
					       pattern, on_waiting, d, err);
}

/* Forget an entry whose key the group does not select. A client may have the
 * group's keys without its name, and then cannot tell. */
static enum rk_code
check_group(struct delayed_job *d, struct rk_error *err)
{
	char key[2 * RK_KEY_BYTES];
	struct rk_key_value value;
	struct key_pattern keys;
	struct rk_data pattern;
	struct rk_error why;

	snprintf(key, sizeof key, KEY_SELECTIONS "%s", d->group);
	why.code = rk_client_key_get(d->client, key, RK_LINEARIZABLE, 0, 0,
				     &value, &why);
	if (why.code == RK_DENIED)
		return RK_OK;
	if (why.code && why.code != RK_ABSENT)
		return (*err = why).code;
	if (why.code ||
	    !selection_text_parse((struct rk_data){value.data, value.len},
				  &pattern)) {
		d->state = DELAYED_NONE;
		return RK_OK;
	}
	if (pattern.len == 0)
		return RK_OK;
	snprintf(key, sizeof key, "%.*s", (int)pattern.len,
		 (const char *)pattern.data);
	if (d->key[0] == '\0' || key_pattern_read(&keys, key, &why) ||
	    !key_pattern_has(&keys, d->key, strlen(d->key)))
		d->state = DELAYED_NONE;
	return RK_OK;
}

/* ---- its delivery ---- */

static bool
on_delivery(void *user, const struct rk_entry *entry)
{
	struct delayed_job *const d = user;

	if (entry->seq != d->index || entry->session == nullptr ||
	    !later_is_session(entry->session, strlen(entry->session)))
		return true;
	d->state = DELAYED_DELIVERED;
	d->delivery = entry->index;
	return false;
}

static enum rk_code
search(struct delayed_job *d, rk_index from, struct rk_error *err)
{
	const struct rk_read what = {.types = WITH_DATA, .since_ms = d->due_ms};

	d->state = DELAYED_NONE;
	return delayed_read_from(d->client, what, from,
				 d->key[0] != '\0' ? d->key : nullptr,
				 on_delivery, d, err);
}

/* Entries that are due together are delivered in their order. */
static enum rk_code
find_delivery(struct delayed_job *d, uint64_t previous_due_ms,
	      struct rk_error *err)
{
	if (d->due_ms == previous_due_ms && d->delivery > d->index &&
	    search(d, d->delivery, err))
		return err->code;
	return d->state == DELAYED_DELIVERED ? RK_OK : search(d, d->index, err);
}

enum rk_code
delayed_find(struct delayed_job *d, rk_index index, struct rk_error *err)
{
	const uint64_t previous_due_ms = d->due_ms;
	bool is_waiting = false;

	d->index = index;
	d->key = "";
	d->since_ms = 0;
	if (read_waiting(d, &is_waiting, err) ||
	    (d->state != DELAYED_NONE && d->group != nullptr &&
	     check_group(d, err)))
		return err->code;
	return d->state == DELAYED_WAITING && !is_waiting
		       ? find_delivery(d, previous_due_ms, err)
		       : RK_OK;
}

/* ---- waiting and cancelling ---- */

enum rk_code
delayed_await(struct delayed_job *d, uint64_t wait_ms, struct rk_error *err)
{
	struct rk_key_value value = {};
	struct rk_error why;

	why.code = rk_client_key_get(d->client, d->waiting_key, RK_LINEARIZABLE,
				     0, 0, &value, &why);
	if (value.index != 0)
		why.code = rk_client_key_get(d->client, d->waiting_key,
					     RK_LINEARIZABLE, value.index,
					     wait_ms, &value, &why);
	if (why.code && why.code != RK_ABSENT)
		return (*err = why).code;
	return value.index != 0 ? RK_OK : delayed_find(d, d->index, err);
}

enum rk_code
delayed_cancel(struct delayed_job *d, struct rk_error *err)
{
	const struct rk_keyed keyed = {.key = d->waiting_key, .reserved = true};
	struct rk_error why;

	why.code = rk_client_key_delete(d->client, &keyed, nullptr, &why);
	if (why.code == RK_ABSENT)
		return delayed_find(d, d->index, err);
	if (why.code)
		return (*err = why).code;
	d->state = DELAYED_CANCELLED;
	return RK_OK;
}
