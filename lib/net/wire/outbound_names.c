/* outbound_names.c - the process's table of names and their addresses. */

#include "net/wire/outbound_names.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/eventfd.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/thread.h"

struct name {
	struct name *next;
	char text[LIMIT_URL_BYTES]; /* Constant. */
	struct name_user *users;
	/* As in struct name_user. */
	struct name_addresses known;
	uint64_t version;
	uint64_t ended_count;
	uint64_t asked_ms;
	bool is_resolving;
};

/* Global, as the resolver is: no client or member owns a lookup's thread. */
static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct name *table;

static void
lock(void)
{
	pthread_mutex_lock(&mutex);
}

static void
unlock(void)
{
	pthread_mutex_unlock(&mutex);
}

/* The child has none of the threads, and may close or reuse any descriptor. */
static void
after_fork(void)
{
	struct name_user *u;
	struct name *n;

	for (n = table; n != nullptr; n = n->next) {
		n->is_resolving = false;
		n->asked_ms = 0;
		for (u = n->users; u != nullptr; u = u->next)
			u->fd = -1;
	}
	unlock();
}

static void
prepare_for_fork(void)
{
	pthread_atfork(lock, unlock, after_fork);
}

static void
free_if_unused(struct name *n)
{
	struct name **at = &table;

	if (n->users != nullptr || n->is_resolving)
		return;
	while (*at != n)
		at = &(*at)->next;
	*at = n->next;
	mem_free(n);
}

/* ---- lookups ---- */

static bool
is_same_host(const union address *a, const union address *b)
{
	if (a->any.sa_family != b->any.sa_family)
		return false;
	if (a->any.sa_family == AF_INET)
		return a->v4.sin_addr.s_addr == b->v4.sin_addr.s_addr;
	return IN6_ARE_ADDR_EQUAL(&a->v6.sin6_addr, &b->v6.sin6_addr);
}

bool
names_contain(const struct name_addresses *all, const union address *a)
{
	size_t i = 0;

	while (i < all->count && !is_same_host(&all->of[i], a))
		i++;
	return i < all->count;
}

static bool
is_subset(const struct name_addresses *part, const struct name_addresses *all)
{
	size_t i = 0;

	while (i < part->count && names_contain(all, &part->of[i]))
		i++;
	return i == part->count;
}

/* A name server may rotate the addresses, but calls choose one by its
 * position. */
static void
end_lookup(struct name *n, const struct name_addresses *found)
{
	const struct name_user *u;

	if (found->count > 0 &&
	    !(is_subset(found, &n->known) && is_subset(&n->known, found))) {
		n->known = *found;
		n->version++;
	}
	n->is_resolving = false;
	n->ended_count++;
	for (u = n->users; u != nullptr; u = u->next) {
		if (u->fd >= 0)
			(void)eventfd_write(u->fd, 1);
	}
}

/* Such a name is always loopback (RFC 6761). */
static bool
is_localhost(const char *text)
{
	const char *dot = strrchr(text, '.');

	return strcasecmp(dot != nullptr ? dot + 1 : text, "localhost") == 0;
}

static void *
look_up(void *arg)
{
	const struct addrinfo hints = {.ai_flags = AI_NUMERICSERV,
				       .ai_socktype = SOCK_STREAM};
	struct name_addresses found = {};
	struct addrinfo *all, *a;
	struct name *n = arg;

	/* Null stands for loopback. */
	if (getaddrinfo(is_localhost(n->text) ? nullptr : n->text, "0", &hints,
			&all) == 0) {
		for (a = all; a != nullptr && found.count < LEN(found.of);
		     a = a->ai_next)
			memcpy(&found.of[found.count++], a->ai_addr,
			       a->ai_addrlen);
		freeaddrinfo(all);
	}
	lock();
	end_lookup(n, &found);
	free_if_unused(n);
	unlock();
	return nullptr;
}

void
names_resolve(struct name_user *u, uint64_t pause_ms)
{
	static const struct name_addresses none;
	const uint64_t now_ms = clock_now_ms();
	struct name *n = u->name;
	struct rk_error ignored;
	pthread_t thread;
	bool is_due;

	lock();
	is_due = !n->is_resolving && (n->asked_ms == 0 || pause_ms == 0 ||
				      now_ms >= n->asked_ms + pause_ms);
	if (is_due) {
		n->is_resolving = true;
		n->asked_ms = now_ms;
	}
	unlock();
	if (!is_due)
		return;
	if (thread_start(&thread, look_up, n, &ignored) == RK_OK) {
		pthread_detach(thread);
		return;
	}
	lock();
	end_lookup(n, &none);
	unlock();
}

/* ---- users ---- */

void
names_join(struct name_user *u, const char *name, int fd)
{
	struct name *n;

	pthread_once(&once, prepare_for_fork);
	lock();
	for (n = table; n != nullptr && strcasecmp(n->text, name) != 0;)
		n = n->next;
	if (n == nullptr) {
		n = mem_alloc(1, sizeof *n);
		snprintf(n->text, sizeof n->text, "%s", name);
		n->next = table;
		table = n;
	}
	u->name = n;
	u->fd = fd;
	u->next = n->users;
	n->users = u;
	unlock();
}

void
names_leave(struct name_user *u)
{
	struct name_user **at;

	if (u->name == nullptr)
		return;
	lock();
	for (at = &u->name->users; *at != u;)
		at = &(*at)->next;
	*at = u->next;
	free_if_unused(u->name);
	unlock();
	u->name = nullptr;
}

void
names_update(struct name_user *u)
{
	const struct name *n = u->name;

	lock();
	if (u->version != n->version)
		u->known = n->known;
	u->version = n->version;
	u->ended_count = n->ended_count;
	u->asked_ms = n->asked_ms;
	u->is_resolving = n->is_resolving;
	unlock();
}
