/* leases.c - delete the keys whose leases have expired. */

#include "member/services/leases.h"

#include "base/mem.h"
#include "member/history/key_table.h"
#include "member/leader/service.h"

/* Time between attempts to delete a key: an attempt may be refused, for example
 * by a full disk. */
#define RETRY_MS 200

/* How many keys are deleted between two looks at the clock. */
#define STEP_KEYS 256

struct leasing {
	rk_term term;     /* All have a deadline since this term. */
	uint64_t next_ms; /* When the next one expires. */
};

void
leases_open(struct node *n)
{
	n->leasing = mem_alloc(1, sizeof *n->leasing);
}

void
leases_close(struct node *n)
{
	mem_free(n->leasing);
}

void
leases_restart(struct node *n)
{
	n->leasing->term = 0;
}

bool
leases_renew(const struct node *n, struct keys *keys, struct slice key)
{
	struct key_lease *l = keys_lease(keys, key);

	if (l != nullptr)
		l->due_ms = n->now_ms + l->ttl_ms;
	return l != nullptr;
}

void
leases_tick(struct node *n)
{
	struct leasing *s = n->leasing;
	struct keys *keys = node_is_leader(n) ? key_table(n) : nullptr;
	struct key_lease *l;
	struct key_entry entry;
	struct slice key;
	size_t count, ended = 0, i;
	struct portion portion;
	bool is_new, is_over = false;

	s->next_ms = 0;
	if (keys == nullptr || !service_is_up_to_date(n) ||
	    n->ending.is_stopping) {
		/* Nobody can renew a lease meanwhile. */
		leases_restart(n);
		return;
	}
	is_new = s->term != core_term(n->core);
	s->term = core_term(n->core);
	l = keys_leases(keys, &count);
	portion = budget_portion(&n->budget);
	for (i = 0; i < count; i++, l++) {
		if (is_new || l->due_ms == 0)
			l->due_ms = n->now_ms + l->ttl_ms;
		if (n->now_ms >= l->due_ms && !is_over) {
			key = keys_lease_key(keys, l, &entry);
			if (!service_is_writing(n, key))
				service_delete(n, key);
			l->due_ms = n->now_ms + RETRY_MS;
			is_over = ++ended % STEP_KEYS == 0 &&
				  budget_portion_is_over(portion);
		}
		s->next_ms = deadline_min(s->next_ms, l->due_ms);
	}
}

uint64_t
leases_deadline_ms(const struct node *n)
{
	return n->leasing->next_ms;
}
