/* members.c - the addresses and incarnations of the members.
 *
 * The core only knows the ids. Addresses, incarnations and the flag "joining"
 * are kept here. Older configurations are kept as well, as they may be needed
 * again: after a truncation an older one is valid, and a snapshot may have an
 * older one than the end of the log. */

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "core/configuration.h"
#include "entry/line.h"
#include "member/cluster/fencing.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/member_change.h"
#include "member/cluster/members.h"
#include "member/cluster/members_parts.h"
#include "member/cluster/standing.h"
#include "member/cluster/versions.h"

struct members *
members_new(void)
{
	return mem_alloc(1, sizeof(struct members));
}

void
members_free(struct members *m)
{
	if (m == nullptr)
		return;
	mem_free(m->items);
	mem_free(m);
}

/* ---- the current configuration ---- */

static struct members_at_index *
top(const struct members *m)
{
	assert(m->count != 0);
	return &m->items[m->count - 1];
}

/* Forget configurations that cannot be needed any more. */
static void
prune(struct node *n)
{
	struct members *m = n->members;
	size_t gone = 0;
	rk_index past;

	if (n->machine == nullptr)
		return;
	/* The next snapshot of a witness may end at any entry of its log. */
	past = n->settings.witness != 0 ? n->witness.base
					: machine_applied(n->machine);
	while (gone + 1 < m->count && m->items[gone + 1].index <= past)
		gone++;
	m->count -= gone;
	memmove(m->items, m->items + gone, m->count * sizeof *m->items);
}

static const struct left *
find_left(const struct members *m, rk_id id)
{
	size_t i;

	for (i = 0; i < m->left_count; i++) {
		if (m->left[i].was.id == id)
			return &m->left[i];
	}
	return nullptr;
}

static void
forget_left(struct members *m, const struct left *l)
{
	size_t i = (size_t)(l - m->left);

	m->left_count--;
	memmove(&m->left[i], &m->left[i + 1],
		(m->left_count - i) * sizeof m->left[0]);
}

/* Note which members of `before` were removed, by the entry at `index`. After a
 * truncation `index` is 0: these were never really members, and may ask to be
 * added again. */
static void
note_left(struct node *n, const struct addresses *before, rk_index index)
{
	const struct addresses *now = &n->addresses;
	struct members *m = n->members;
	const struct left *l;
	size_t i;

	for (i = 0; i < before->count; i++) {
		const struct member_address *a = &before->members[i];

		if (addresses_find(now, a->id) != nullptr)
			continue;
		addresses_remove(&m->seen, a->id);
		versions_left(n, a->id);
		roles_left(n, a->id);
		l = find_left(m, a->id);
		if (l != nullptr || m->left_count == LIMIT_MEMBERS)
			forget_left(m, l != nullptr ? l : &m->left[0]);
		m->left[m->left_count] = (struct left){*a, index};
		if (index == 0)
			m->left[m->left_count].was.incarnation[0] = '\0';
		m->left_count++;
	}
	for (i = 0; i < now->count; i++) {
		l = find_left(m, now->members[i].id);
		if (l != nullptr)
			forget_left(m, l);
	}
}

/* A follower first calls the other followers in an election. By then the name
 * server may have failed with the leader's host. */
static void
resolve(struct node *n, const struct addresses *a)
{
	size_t i;

	for (i = 0; n->out != nullptr && i < a->count; i++)
		outbound_resolve(n->out, a->members[i].url, true);
}

/* Make the newest addresses the current ones. For `index`, see note_left(). */
static void
publish(struct node *n, rk_index index)
{
	struct members *m = n->members;
	struct addresses before = n->addresses;

	n->addresses = top(m)->addresses;
	if (m->own_url[0] != '\0' &&
	    addresses_find(&n->addresses, n->self.id) != nullptr)
		addresses_set(&n->addresses, n->self.id, m->own_url);
	note_left(n, &before, index);
	resolve(n, &n->addresses);
	resolve(n, &m->listed);
}

static void
insert(struct members *m, size_t at, rk_index index, const struct addresses *a)
{
	m->items = mem_grow(m->items, &m->cap, m->count + 1, sizeof *m->items);
	memmove(m->items + at + 1, m->items + at,
		(m->count++ - at) * sizeof *m->items);
	m->items[at] = (struct members_at_index){index, *a};
}

void
members_push(struct node *n, rk_index index, const struct addresses *a)
{
	struct members *m = n->members;

	prune(n);
	if (m->count != 0)
		assert(top(m)->index < index);
	insert(m, m->count, index, a);
	publish(n, index);
}

bool
members_was_listed(const struct node *n)
{
	size_t i;

	for (i = 0; i < n->members->count; i++) {
		/* A configuration that is not committed may be lost. */
		if (n->members->items[i].index <= core_commit(n->core) &&
		    addresses_find(&n->members->items[i].addresses,
				   n->self.id) != nullptr)
			return true;
	}
	return false;
}

const char *
members_own_url(const struct node *n)
{
	const char *url = nullptr;
	size_t i;

	for (i = n->members->count; i-- > 0 && url == nullptr;)
		url = addresses_find(&n->members->items[i].addresses,
				     n->self.id);
	return url;
}

void
members_listen_at(struct node *n, const char *url)
{
	snprintf(n->members->own_url, LIMIT_URL_BYTES, "%s", url);
	publish(n, 0);
}

bool
members_moved(const struct node *n)
{
	const char *url =
		addresses_find(&top(n->members)->addresses, n->self.id);

	return url != nullptr && n->members->own_url[0] != '\0' &&
	       strcmp(url, n->members->own_url) != 0;
}

void
members_truncate(struct node *n, rk_index from)
{
	struct members *m = n->members;

	while (m->count > 1 && top(m)->index >= from)
		m->count--;
	publish(n, 0);
}

/* The addresses in the configuration entry at `index` of the log. */
static bool
read_entry(struct node *n, rk_index index, struct addresses *a)
{
	struct bytes text = {}, data = {};
	struct configuration ignored;
	struct rk_error err = {.code = RK_OK};
	struct line line;
	rk_index end;

	if (node_read_lines(n, index, index + 1, 1, &text, &end, &err) ||
	    !line_scan(text.data, text.len, false, &line)) {
		if (!err.code)
			err = (struct rk_error){.code = RK_CORRUPT,
						.text = "no configuration"};
	} else {
		line_decode_data(&line, &data);
		if (members_decode((struct slice){data.data, data.len},
				   &ignored, a, &err))
			err.code = RK_CORRUPT;
	}
	bytes_close(&text);
	bytes_close(&data);
	if (err.code)
		node_fail(n, &err);
	return !err.code;
}

static void
push_entry(struct node *n, rk_index index)
{
	struct addresses a;

	if (read_entry(n, index, &a))
		members_push(n, index, &a);
}

/* This runs after each step, so the parts that are seldom needed are in other
 * functions, for a small stack frame. */
void
members_follow(struct node *n)
{
	const struct configuration_at *at = core_configuration(n->core);
	struct members *m = n->members;

	if (top(m)->index > at->index)
		members_truncate(n, at->index + 1);
	if (top(m)->index != at->index)
		push_entry(n, at->index);
	standing_trace(n);
}

void
members_install(struct node *n, rk_index index, const struct addresses *a)
{
	struct members *m = n->members;
	size_t kept = 0, i;

	/* Keep the configurations of later entries that stay in the log. */
	for (i = 0; i < m->count; i++) {
		if (m->items[i].index > index &&
		    m->items[i].index <= core_configuration(n->core)->index)
			m->items[kept++] = m->items[i];
	}
	m->count = kept;
	insert(m, 0, index, a);
	publish(n, 0);
}

const struct addresses *
members_at(struct node *n, rk_index index)
{
	struct members *m = n->members;
	struct addresses a;
	size_t i;

	for (i = 0; i < m->count; i++) {
		if (m->items[i].index == index)
			return &m->items[i].addresses;
		if (m->items[i].index > index)
			break;
	}
	/* Several configurations came in one message, and only the last was
	 * kept: read this one from the log. */
	if (!read_entry(n, index, &a))
		return &n->addresses;
	insert(m, i, index, &a);
	return &m->items[i].addresses;
}

struct beginning
members_kept(struct node *n)
{
	struct snapshot_meta meta;

	core_snapshot_meta(n->core, &meta);
	return members_at(n, meta.configuration.index)->kept;
}

void
members_encode_own(const struct node *n, const struct configuration *c,
		   const struct addresses *next, struct bytes *out)
{
	struct membership m = {.sets = *c,
			       .addresses =
				       next != nullptr ? *next : n->addresses};

	member_change_trim(&m);
	incarnations_record_seen(n, &m.addresses);
	versions_allow_authors(n, &m.addresses);
	fencing_record(n, &m.addresses);
	members_encode(out, c, &m.addresses);
}

const char *
members_url(const struct node *n, rk_id id)
{
	const char *url = addresses_find(&n->addresses, id);
	const struct left *l = find_left(n->members, id);

	if (url != nullptr && id_set_contains(&n->members->elsewhere, id))
		return addresses_find(&n->members->listed, id);
	return url != nullptr || l == nullptr ? url : l->was.url;
}

const char *
members_leader_url(const struct node *n)
{
	rk_id leader = core_leader(n->core);

	return leader != 0 ? members_url(n, leader) : nullptr;
}

bool
members_was_removed(const struct node *n, const struct change_spec *w)
{
	const struct left *l = find_left(n->members, w->id);

	if (l == nullptr || w->incarnation[0] == '\0')
		return false;
	if (l->was.incarnation[0] != '\0')
		return strcmp(l->was.incarnation, w->incarnation) == 0;
	return w->known < l->index;
}
