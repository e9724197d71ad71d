/* inbound_users.c - identify the local user at the other end of a socket.
 *
 * At a unix socket, the kernel reports the ids that the client had when it
 * connected, and they alone decide its scope. Over loopback it reports only the
 * uid, and the groups come from the user database. The name is only for entries
 * and messages. A name service may hang, so a thread looks the user up while
 * the link waits. */

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/nsfs.h>
#include <pwd.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/thread.h"
#include "net/http/inbound_parts.h"

#define ADMIN_GROUP "raftkit"

/* After this time a link goes on with the uid as its name, and without the
 * groups of the database. It is less than a client waits for an answer. */
#define LOOKUP_MS 1500

#define NAME_KEPT_MS 60000
#define NAMES_MAX    64

/* For one record of the user or group database. */
#define RECORD_BYTES (1U << 20)

/* The most groups that Linux allows a user, and the primary one. */
#define GROUPS_MAX 65537

#define OVERFLOW_ID_DEFAULT 65534

/* Shared by the cache and a thread; the last of them frees it. */
struct lookup {
	atomic_int references;
	atomic_bool is_done;
	uid_t uid;
	uint64_t begun_ms;
	gid_t admins;
	/* The rest is valid once it is done. */
	char name[64]; /* "": none. */
	bool is_in_admins;
};

struct users {
	enum who_scope others;
	uid_t own;
	gid_t admins; /* NO_ID: there is no such group, or it is not mapped. */
	/* What the kernel reports for ids that this user namespace lacks. */
	uid_t unmapped_uid;
	uid_t unmapped_on_loopback;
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

	if (f == nullptr)
		return otherwise;
	if (fgets(line, sizeof line, f) != nullptr) {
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
	struct group group, *found = nullptr;

	getgrnam_r(ADMIN_GROUP, &group, record, RECORD_BYTES, &found);
	mem_free(record);
	return found != nullptr ? group.gr_gid : NO_ID;
}

/* Whether the network namespace belongs to this user namespace, as in a
 * container. Users from outside then cannot reach its loopback. */
static bool
has_own_network(void)
{
	const int network = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	const int owner = network >= 0 ? ioctl(network, NS_GET_USERNS) : -1;

	if (network >= 0)
		close(network);
	if (owner >= 0)
		close(owner);
	return owner >= 0;
}

struct users *
users_new(enum who_scope others)
{
	struct users *u = mem_alloc(1, sizeof *u);

	u->others = others;
	u->own = geteuid();
	u->admins = find_admins();
	u->unmapped_uid = unmapped_id("/proc/self/uid_map",
				      "/proc/sys/kernel/overflowuid");
	if (u->admins ==
	    unmapped_id("/proc/self/gid_map", "/proc/sys/kernel/overflowgid"))
		u->admins = NO_ID;
	/* A container may run the member as nobody, who has the overflow id. */
	u->unmapped_on_loopback = u->own == u->unmapped_uid && has_own_network()
					  ? NO_ID
					  : u->unmapped_uid;
	if (gethostname(u->host, sizeof u->host) < 0 ||
	    !who_name_is_valid(u->host))
		snprintf(u->host, sizeof u->host, "localhost");
	return u;
}

bool
users_know_own(const struct users *u)
{
	return u->own != u->unmapped_on_loopback;
}

void
users_trace_unmapped(const struct users *u, const struct trace *trace)
{
	if (u->unmapped_uid != NO_ID)
		trace_line(trace, TRACE_INFO,
			   "in a user namespace: the socket refuses users "
			   "that are not mapped into it");
}

static void
lookup_unref(struct lookup *k)
{
	if (k != nullptr && atomic_fetch_sub(&k->references, 1) == 1)
		mem_free(k);
}

void
users_free(struct users *u)
{
	size_t i;

	for (i = 0; u != nullptr && i < NAMES_MAX; i++)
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
	if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, nullptr, &len) == 0 ||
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

/* The member's own user is an admin, as it can read the member's files. Members
 * without certificates know each other only as admins. */
static enum who_scope
scope_of(const struct link *l, bool is_in_admins)
{
	const struct users *u = l->in->users;

	if (l->uid == 0 || l->uid == u->own || is_in_admins)
		return l->in->trust != nullptr ? SCOPE_ADMIN : SCOPE_MEMBER;
	return u->others;
}

/* Ask a unix socket for the link's uid. Returns whether its user is in the
 * group of admins. */
static bool
ask_socket(struct link *l)
{
	const gid_t admins = l->in->users->admins;
	struct ucred peer;
	socklen_t len = sizeof peer;

	if (getsockopt(l->conn.fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0)
		return false;
	l->client = l->uid = peer.uid;
	return admins != NO_ID &&
	       (peer.gid == admins || is_in_group(l->conn.fd, admins));
}

void
users_identify(struct link *l)
{
	const struct users *u = l->in->users;
	const bool is_in_admins = !l->is_loopback && ask_socket(l);
	const uid_t unmapped =
		l->is_loopback ? u->unmapped_on_loopback : u->unmapped_uid;
	const enum who_scope scope = scope_of(l, is_in_admins);
	struct who *who;

	l->is_user = true;
	if (l->is_loopback && l->uid == NO_ID) {
		l->refusal = mem_strdup(
			"the member cannot tell who you are: use a "
			"certificate, or connect without NAT, and wait for "
			"the reply before you close");
		return;
	}
	if (l->uid == NO_ID || l->uid == unmapped) {
		l->refusal = mem_strdup(
			"the member cannot tell who you are: use a "
			"certificate, or run the member outside a user "
			"namespace (PrivateUsers=no)");
		return;
	}
	/* Over loopback, the name is only for a refusal. */
	if (l->is_loopback && scope >= SCOPE_ADMIN) {
		access_set_scope(l, scope);
		return;
	}
	who = access_identify(l);
	who->scope = scope;
	snprintf(who->name, sizeof who->name, "%u@%s", l->uid, u->host);
}

/* The text names the usual remedy of a person. The hint has the lasting ones,
 * in the order of what they grant, the least first. */
void
users_explain(struct link *l, enum who_scope wanted)
{
	struct inbound *const in = l->in;
	const char *scope = who_scope_name(wanted);
	char certificate[128] = "", setting[128] = "";

	if (in->trust != nullptr && wanted < SCOPE_ADMIN)
		snprintf(certificate, sizeof certificate,
			 "or use a certificate (raft-setup invite --scope=%s "
			 "--keys=PATTERN NAME); ",
			 scope);
	else if (in->trust != nullptr)
		snprintf(certificate, sizeof certificate,
			 "or use a certificate with that scope; ");
	if (wanted < SCOPE_ADMIN)
		snprintf(setting, sizeof setting,
			 "or give the member local-users = %s, for all users; ",
			 scope);
	snprintf(in->refusal, sizeof in->refusal,
		 "the local user %.90s has the scope %s, and this needs %s; "
		 "try sudo",
		 l->who->name, who_scope_name(l->who->scope), scope);
	snprintf(in->hint, sizeof in->hint,
		 "%s%sor join the group " ADMIN_GROUP
		 " (usermod -aG " ADMIN_GROUP " USER), which is an admin",
		 certificate, setting);
	l->hint = in->hint;
}

/* ---- the user database ---- */

static bool
is_listed_in(const struct passwd *user, gid_t group)
{
	gid_t *groups = mem_alloc(GROUPS_MAX, sizeof *groups);
	int count = GROUPS_MAX;
	bool is_in = false;

	if (getgrouplist(user->pw_name, user->pw_gid, groups, &count) >= 0) {
		while (count-- > 0)
			is_in |= groups[count] == group;
	}
	mem_free(groups);
	return is_in;
}

/* The thread that finds a user's name and groups. A name of only digits is
 * ignored: it would read as another user's uid. */
static void *
look_up(void *user)
{
	char *record = mem_alloc(RECORD_BYTES, 1);
	struct passwd entry, *found = nullptr;
	struct lookup *k = user;

	getpwuid_r(k->uid, &entry, record, RECORD_BYTES, &found);
	if (found != nullptr && who_name_is_valid(entry.pw_name) &&
	    strlen(entry.pw_name) < sizeof k->name &&
	    entry.pw_name[strspn(entry.pw_name, "0123456789")] != '\0')
		snprintf(k->name, sizeof k->name, "%s", entry.pw_name);
	k->is_in_admins = found != nullptr && k->admins != NO_ID &&
			  is_listed_in(found, k->admins);
	mem_free(record);
	k->is_done = true;
	lookup_unref(k);
	return nullptr;
}

/* Nobody joins the thread: a member must stop even if the name service
 * hangs. */
static struct lookup *
lookup_start(uid_t uid, gid_t admins, uint64_t now_ms)
{
	struct lookup *k = mem_alloc(1, sizeof *k);
	struct rk_error ignored;
	pthread_t thread;

	k->references = 2;
	k->uid = uid;
	k->admins = admins;
	k->begun_ms = now_ms;
	if (thread_start(&thread, look_up, k, &ignored)) {
		mem_free(k);
		return nullptr;
	}
	pthread_detach(thread);
	return k;
}

/* A recent or running look-up of the user, or else a new one in place of the
 * oldest. Null: none can be started. */
static const struct lookup *
lookup_of(struct users *u, uid_t uid, uint64_t now_ms)
{
	struct lookup **oldest = nullptr, **k;

	for (k = u->lookups; k < u->lookups + NAMES_MAX; k++) {
		if (*k != nullptr && (*k)->uid == uid &&
		    (!(*k)->is_done || now_ms < (*k)->begun_ms + NAME_KEPT_MS))
			return *k;
		if (*k == nullptr ||
		    ((*k)->is_done && (oldest == nullptr ||
				       (*oldest != nullptr &&
					(*k)->begun_ms < (*oldest)->begun_ms))))
			oldest = k;
	}
	if (oldest == nullptr)
		return nullptr;
	lookup_unref(*oldest);
	return *oldest = lookup_start(uid, u->admins, now_ms);
}

bool
users_name(struct link *l)
{
	const uint64_t now_ms = clock_now_ms();
	struct users *u = l->in->users;
	const struct lookup *k;

	/* The member cannot tell who this is. A known user without rights is
	 * looked up, too, for the message that refuses it. */
	if (l->refusal != nullptr)
		return true;
	/* The database has nothing to add. */
	if (l->is_loopback && l->who->scope >= SCOPE_ADMIN)
		return true;
	k = lookup_of(u, l->uid, now_ms);
	if (k == nullptr)
		return true;
	if (!k->is_done)
		return now_ms >= k->begun_ms + LOOKUP_MS;
	if (l->is_loopback)
		l->own_who->scope = scope_of(l, k->is_in_admins);
	if (k->name[0] != '\0')
		snprintf(l->own_who->name, sizeof l->own_who->name, "%s@%s",
			 k->name, u->host);
	return true;
}
