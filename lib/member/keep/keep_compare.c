/* keep_compare.c - whether all members have the same setting `keep`. */

#include "member/keep/keep_compare.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/hash.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "member/node/node.h"
#include "member/settings/settings_unused.h"

/* Reduce `hash` to a number that is not 0, and fits into a message. */
static uint64_t
shorten(uint64_t hash)
{
	return hash % LIMIT_NUMBER + 1;
}

/* The order of the rules does not matter. Members of all versions must compute
 * the same. */
static uint64_t
hash_rules(const struct keep_rules *rules)
{
	char text[LIMIT_KEY_BYTES + 64];
	const struct keep_rule *r;
	uint64_t sum = 0;
	int len;

	for (r = rules->items; r < rules->items + rules->count; r++) {
		len = snprintf(text, sizeof text, "%" PRIu64 " %d %s",
			       r->age_ms, r->keys.is_prefix, r->keys.text);
		if (r->size_bytes != 0)
			len += snprintf(text + len, sizeof text - (size_t)len,
					"\n%" PRIu64, r->size_bytes);
		sum += hash_bytes(text, (size_t)len);
	}
	return rules->count != 0 ? shorten(sum) : 0;
}

void
keep_compare_start(struct node *n, const struct rk_settings *given)
{
	const struct node_settings *s = &n->settings;
	const char *conflict =
		given != nullptr ? settings_unused(given)->keep_conflict : "";
	char text[64];
	int len = snprintf(text, sizeof text, "%" PRIu64 " %" PRIu64,
			   s->keep_bytes, s->keep_ms);

	if (s->witness != 0)
		return;
	n->self.keep = (struct keep_hashes){
		.plain = shorten(hash_bytes(text, (size_t)len)),
		.rules = hash_rules(&s->keep_rules)};
	if (conflict[0] != '\0')
		n->self.keep.rules =
			shorten(hash_bytes(conflict, strlen(conflict)));
	snprintf(n->keep_reports.conflict, sizeof n->keep_reports.conflict,
		 "%s", conflict);
}

enum rk_code
keep_compare_own(const struct node *n, struct rk_error *err)
{
	if (n->keep_reports.conflict[0] == '\0')
		return RK_OK;
	return error_set(err, RK_REJECTED, "%s", n->keep_reports.conflict);
}

static bool
is_member(const struct node *n, rk_id id)
{
	return configuration_has(&core_configuration(n->core)->configuration,
				 id);
}

void
keep_compare_heard(struct node *n, const struct peer_message *m)
{
	struct keep_reports *all = &n->keep_reports;
	size_t kept = 0, i;

	for (i = 0; i < all->count; i++) {
		if (all->items[i].id != m->message.from &&
		    is_member(n, all->items[i].id))
			all->items[kept++] = all->items[i];
	}
	all->count = kept;
	if (!m->is_witness && kept < LEN(all->items))
		all->items[all->count++] =
			(struct keep_report){m->message.from, m->keep};
}

static enum rk_code
refuse(const struct node *n, const struct id_set *differing,
       struct rk_error *err)
{
	char names[SPACE_NAMES_BYTES];

	if (keep_compare_own(n, err))
		return err->code;
	if (differing->count == 0)
		return RK_OK;
	space_name_members(differing, names);
	error_set(err, RK_REJECTED, "the rules differ on %s", names);
	return error_hint(err, "give all members the same --keep, and restart "
			       "those that you change");
}

enum rk_code
keep_compare_all(const struct node *n, struct rk_error *err)
{
	const struct keep_reports *all = &n->keep_reports;
	const struct keep_hashes *own = &n->self.keep;
	struct id_set differing = {};
	const struct keep_report *r;

	for (r = all->items; r < all->items + all->count; r++) {
		if (is_member(n, r->id) && (r->hashes.plain != own->plain ||
					    r->hashes.rules != own->rules))
			id_set_add(&differing, r->id);
	}
	return refuse(n, &differing, err);
}

enum rk_code
keep_compare_rules(const struct node *n, const struct id_set *up,
		   struct rk_error *err)
{
	const struct keep_reports *all = &n->keep_reports;
	struct id_set differing = {};
	const struct keep_report *r;

	for (r = all->items; r < all->items + all->count; r++) {
		if (r->hashes.rules != 0 && id_set_contains(up, r->id) &&
		    r->hashes.rules != n->self.keep.rules)
			id_set_add(&differing, r->id);
	}
	return refuse(n, &differing, err);
}
