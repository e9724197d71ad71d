/* inbound_users.c - identify the local user at the other end of a socket.
 *
 * The kernel reports the ids that the client had when it connected, and they
 * alone decide its scope. Its name is only for entries and messages. A name
 * service may hang, so a thread looks the name up while the link waits. */

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/thread.h"
#include "net/http/inbound_parts.h"

#define ADMIN_GROUP "raftkit"

/* After this time a link goes on with the uid as its name. It is less than a
 * client waits for an answer. */
#define LOOKUP_MS 1500

#define NAME_KEPT_MS 60000
#define NAMES_MAX    64

/* For one record of the user or group database. */
#define RECORD_BYTES (1U << 20)

#define OVERFLOW_ID_DEFAULT 65534

/* No user or group has this id. */
#define NO_ID UINT32_MAX

/* Shared by the cache and a thread; the last of them frees it. */
struct lookup {
	atomic_int references;
	atomic_bool is_done;
	uid_t uid;
	uint64_t begun_ms;
	char name[64]; /* Valid once it is done; "": none. */
};

struct users {
	enum who_scope others;
	uid_t own;
	gid_t admins;
	/* What the kernel reports for ids that this user namespace lacks. */
	uid_t unmapped_uid;
	gid_t unmapped_gid;
	char host[65];
	struct lookup *lookups[NAMES_MAX];
};

/* ---- the start ---- */

/* The n-th number in the first line of a file, counted from 1. */
static uint32_t
read_number(const char *path, int n, uint32_t otherwise)
{
	FILE *f = fopen(path, "re");
	char line[128], *p = line;
	uint32_t number = otherwise;

	if (f == NULL)
		return otherwise;
	if (fgets(line, sizeof line, f) != NULL) {
		while (n-- > 0)
			number = (uint32_t)strtoul(p, &p, 10);
	}
	fclose(f);
	return number;
}

/* The id that stands for unmapped users or groups: the overflow id. NO_ID if
 * all ids are mapped, as the overflow id is then a real one, usually
 * nobody's. */
static uint32_t
unmapped_id(const char *map, const char *overflow)
{
	if (read_number(map, 3, 0) == UINT32_MAX)
		return NO_ID;
	return read_number(overflow, 1, OVERFLOW_ID_DEFAULT);
}

static gid_t
find_admins(void)
{
	char *record = mem_alloc(RECORD_BYTES, 1);
	struct group group, *found = NULL;

	getgrnam_r(ADMIN_GROUP, &group, record, RECORD_BYTES, &found);
	mem_free(record);
	return found != NULL ? group.gr_gid : NO_ID;
}

struct users *
users_new(enum who_scope others, const struct trace *trace)
{
	struct users *u = mem_alloc(1, sizeof *u);

	u->others = others;
	u->own = geteuid();
	u->admins = find_admins();
	u->unmapped_uid = unmapped_id("/proc/self/uid_map",
				      "/proc/sys/kernel/overflowuid");
	u->unmapped_gid = unmapped_id("/proc/self/gid_map",
				      "/proc/sys/kernel/overflowgid");
	if (gethostname(u->host, sizeof u->host) < 0 ||
	    !who_name_is_valid(u->host))
		snprintf(u->host, sizeof u->host, "localhost");
	if (u->unmapped_uid != NO_ID)
		trace_line(trace, TRACE_INFO,
			   "in a user namespace: the socket refuses users "
			   "that are not mapped into it");
	return u;
}

static void
lookup_unref(struct lookup *k)
{
	if (k != NULL && atomic_fetch_sub(&k->references, 1) == 1)
		mem_free(k);
}

void
users_free(struct users *u)
{
	size_t i;

	for (i = 0; u != NULL && i < NAMES_MAX; i++)
		lookup_unref(u->lookups[i]);
	mem_free(u);
}

/* ---- scopes ---- */

static bool
is_in_group(int fd, gid_t group)
{
	socklen_t len = 0;
	bool is_in = false;
	gid_t *groups;
	size_t i;

	/* The first call fails, and gives the size. */
	if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &len) == 0 ||
	    errno != ERANGE)
		return false;
	groups = mem_alloc(len, 1);
	if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &len) == 0) {
		for (i = 0; i < len / sizeof *groups; i++)
			is_in |= groups[i] == group;
	}
	mem_free(groups);
	return is_in;
}

/* The member's own user is an admin, as it can read the member's key. */
static enum who_scope
scope_of(const struct users *u, int fd, const struct ucred *peer)
{
	if (peer->uid == 0 || peer->uid == u->own)
		return SCOPE_ADMIN;
	if (u->admins != NO_ID && u->admins != u->unmapped_gid &&
	    (peer->gid == u->admins || is_in_group(fd, u->admins)))
		return SCOPE_ADMIN;
	return u->others;
}

void
users_identify(struct link *l)
{
	const struct users *u = l->in->users;
	struct ucred peer;
	socklen_t len = sizeof peer;
	struct who *who;

	l->is_user = true;
	if (getsockopt(l->conn.fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0 ||
	    peer.uid == NO_ID || peer.uid == u->unmapped_uid) {
		l->refusal = mem_strdup(
			"the member cannot tell who you are: use a "
			"certificate, or run the member outside a user "
			"namespace (PrivateUsers=no)");
		return;
	}
	l->client = l->uid = peer.uid;
	who = access_identify(l);
	who->scope = scope_of(u, l->conn.fd, &peer);
	snprintf(who->name, sizeof who->name, "%u@%s", peer.uid, u->host);
}

/* The text names the usual remedy of a person. The hint has the lasting ones,
 * in the order of what they grant, the least first. */
void
users_explain(struct link *l, enum who_scope wanted)
{
	struct inbound *const in = l->in;
	const char *scope = scope_name(wanted);
	char remedies[256] = "use a certificate with that scope";

	if (wanted < SCOPE_ADMIN)
		snprintf(remedies, sizeof remedies,
			 "use a certificate (raft-setup invite --scope=%s "
			 "--keys=PATTERN NAME); or give the member local-users "
			 "= %s, for all users",
			 scope, scope);
	snprintf(in->refusal, sizeof in->refusal,
		 "the local user %.90s has the scope %s, and this needs %s; "
		 "try sudo",
		 l->who->name, scope_name(l->who->scope), scope);
	snprintf(in->hint, sizeof in->hint,
		 "or %s; or join the group " ADMIN_GROUP ", which is an admin",
		 remedies);
	l->hint = in->hint;
}

/* ---- names ---- */

/* The thread that finds a user's name. A name of only digits is ignored: it
 * would read as another user's uid. */
static void *
look_up(void *user)
{
	char *record = mem_alloc(RECORD_BYTES, 1);
	struct passwd entry, *found = NULL;
	struct lookup *k = user;

	getpwuid_r(k->uid, &entry, record, RECORD_BYTES, &found);
	if (found != NULL && who_name_is_valid(entry.pw_name) &&
	    strlen(entry.pw_name) < sizeof k->name &&
	    entry.pw_name[strspn(entry.pw_name, "0123456789")] != '\0')
		snprintf(k->name, sizeof k->name, "%s", entry.pw_name);
	mem_free(record);
	k->is_done = true;
	lookup_unref(k);
	return NULL;
}

/* Nobody joins the thread: a member must stop even if the name service
 * hangs. */
static struct lookup *
lookup_start(uid_t uid, uint64_t now_ms)
{
	struct lookup *k = mem_alloc(1, sizeof *k);
	struct rk_error ignored;
	pthread_t thread;

	k->references = 2;
	k->uid = uid;
	k->begun_ms = now_ms;
	if (thread_start(&thread, look_up, k, &ignored)) {
		mem_free(k);
		return NULL;
	}
	pthread_detach(thread);
	return k;
}

/* A recent or running look-up of the user, or else a new one in place of the
 * oldest. NULL: none can be started. */
static const struct lookup *
lookup_of(struct users *u, uid_t uid, uint64_t now_ms)
{
	struct lookup **oldest = NULL, **k;

	for (k = u->lookups; k < u->lookups + NAMES_MAX; k++) {
		if (*k != NULL && (*k)->uid == uid &&
		    (!(*k)->is_done || now_ms < (*k)->begun_ms + NAME_KEPT_MS))
			return *k;
		if (*k == NULL ||
		    ((*k)->is_done && (oldest == NULL ||
				       (*oldest != NULL &&
					(*k)->begun_ms < (*oldest)->begun_ms))))
			oldest = k;
	}
	if (oldest == NULL)
		return NULL;
	lookup_unref(*oldest);
	return *oldest = lookup_start(uid, now_ms);
}

bool
users_name(struct link *l)
{
	const uint64_t now_ms = clock_now_ms();
	struct users *u = l->in->users;
	const struct lookup *k;

	/* The member cannot tell who this is. A known user without rights is
	 * looked up, too, for the message that refuses it. */
	if (l->refusal != NULL)
		return true;
	k = lookup_of(u, l->uid, now_ms);
	if (k == NULL)
		return true;
	if (!k->is_done)
		return now_ms >= k->begun_ms + LOOKUP_MS;
	if (k->name[0] != '\0')
		snprintf(l->own_who->name, sizeof l->own_who->name, "%s@%s",
			 k->name, u->host);
	return true;
}
