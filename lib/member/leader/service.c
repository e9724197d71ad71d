/* service.c - what a service may ask of the leader. */

#include "member/leader/service.h"

#include "base/error.h"
#include "base/mem.h"
#include "member/history/key_table.h"
#include "member/leader/key_room.h"
#include "member/leader/proposals_parts.h"

bool
service_is_up_to_date(const struct node *n)
{
	return core_term_at(n->core, machine_applied(n->machine)) ==
	       core_term(n->core);
}

bool
service_is_writing(const struct node *n, struct slice key)
{
	return keys_in_flight_has(&n->proposals->claims, key);
}

bool
service_is_writing_any(const struct node *n,
		       bool (*matches)(const struct node *n, struct slice key,
				       const void *user),
		       const void *user)
{
	const struct proposals *a = n->proposals;
	const struct proposal_list *const lists[] = {&a->large, &a->pending,
						     &a->waiting};
	const struct proposal *w;
	size_t list, i;

	for (list = 0; list < LEN(lists); list++) {
		for (w = lists[list]->head; w != nullptr; w = w->next) {
			for (i = 0; w->body.keys.is_used && i < w->body.count;
			     i++) {
				if (matches(n, append_body_key(&w->body, i),
					    user))
					return true;
			}
		}
	}
	return false;
}

void
service_append(struct node *n, const struct own_entry *e)
{
	struct proposal *w = proposal_new(n);
	struct append_body *b = &w->body;

	bytes_append(&b->decoded, e->data.data, e->data.len);
	b->entries = mem_alloc(1, sizeof *b->entries);
	b->entries[0] = (struct slice){b->decoded.data, b->decoded.len};
	b->count = 1;
	if (e->by.len != 0)
		append_body_add_author(b, e->by);
	bytes_append(&b->keys.all, e->key.data, e->key.len);
	b->keys.is_used = true;
	b->keys.type = e->type;
	b->keys.was = e->was;
	b->keys.time_ms = e->time_ms;
	b->keys.ttl_ms = e->ttl_ms;
	w->is_copy = e->is_copy;
	w->is_sequel = e->is_sequel;
	w->only_at = e->only_at;
	w->source = e->source;
	w->uses_reserve = e->uses_reserve;
	proposal_admit(n, w);
}

enum rk_code
service_check_room(const struct node *n, const struct own_entry *e,
		   struct rk_error *err)
{
	const struct claims *const claims = &n->proposals->claims;
	struct keys *const keys = key_table(n);
	struct slice key = e->key;
	const struct append_body b = {
		.count = 1,
		.keys = {.is_used = true, .each = &key, .ttl_ms = e->ttl_ms}};
	enum key_room room = key_room_for_entries(keys, &b, claims->entries);
	char why[KEY_ROOM_TEXT_BYTES];

	if (room == KEY_ROOM_ENOUGH)
		room = key_room_for_leases(keys, &b, keys_owner(e->by),
					   claims->leases);
	if (room == KEY_ROOM_ENOUGH)
		return RK_OK;
	key_room_explain(room, keys, &b, why);
	return error_set(err, RK_REJECTED, "%s", why);
}

void
service_delete(struct node *n, struct slice key)
{
	service_append(
		n, &(struct own_entry){.key = key, .type = RK_ENTRY_DELETE});
}

void
service_append_take(struct node *n, struct append_body *b, bool uses_reserve)
{
	struct proposal *w = proposal_new(n);

	w->uses_reserve = uses_reserve;
	w->body = *b;
	*b = (struct append_body){};
	proposal_admit(n, w);
}

/* ---- copies of entries that are to be forgotten ---- */

static void
count_copies(const struct proposal_list *list, size_t *count, size_t *bytes)
{
	const struct proposal *w;

	for (w = list->head; w != nullptr; w = w->next) {
		if (w->body.keys.was == 0)
			continue;
		++*count;
		*bytes += w->bytes;
	}
}

size_t
service_count_copies(const struct node *n, size_t *bytes)
{
	size_t count = 0;

	*bytes = 0;
	count_copies(&n->proposals->pending, &count, bytes);
	count_copies(&n->proposals->waiting, &count, bytes);
	return count;
}

uint64_t
service_span(const struct node *n, uint64_t size)
{
	uint64_t end = history_bytes(machine_history(n->machine));
	const struct proposals *a = n->proposals;
	size_t i = a->copied_count;

	while (i > 0 && a->copied[i - 1].end + size > end)
		size += a->copied[--i].bytes;
	return size;
}

void
service_restart_span(struct node *n)
{
	n->proposals->copied_count = 0;
}

rk_index
service_take_lost(struct node *n)
{
	const rk_index lost = n->proposals->lost_source;

	n->proposals->lost_source = 0;
	return lost;
}
