/* reboot.c - mark a lock with its host and boot, and release it afterwards. */

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/hash.h"
#include "lock/reboot.h"
#include "lock/slots.h"
#include "shared/host.h"

enum rk_code
reboot_identify(struct reboot *r, struct rk_error *err)
{
	uint64_t machine, boot;
	char host[HOLDER_HOST_BYTES + 1];

	/* Clones may share a machine id, and unrelated hosts a name. */
	host_name(host);
	if (!host_hash_id(HOST_MACHINE_ID, &machine) && errno != ENOENT)
		return cmd_error(err, RK_FAILED, nullptr,
				 HOST_MACHINE_ID ": %s", strerror(errno));
	if (!host_hash_id(HOST_BOOT_ID, &boot))
		return cmd_error(err, RK_FAILED, nullptr, HOST_BOOT_ID ": %s",
				 strerror(errno));
	r->host_len = holder_format_boot(r->value, host, machine, boot);
	r->host_fd = open(HOST_MACHINE_ID, O_RDONLY | O_CLOEXEC);
	if (r->host_fd < 0)
		r->host_fd = open("/", O_RDONLY | O_CLOEXEC);
	return RK_OK;
}

/* Whether this host has written this value of a slot, in any boot. */
static bool
is_own(const struct reboot *r, const void *data, size_t len)
{
	return len == strlen(r->value) &&
	       memcmp(data, r->value, r->host_len) == 0;
}

/* ---- taking the lock again ---- */

uint64_t
reboot_lease_ms(uint64_t ms)
{
	return ms < CMD_TTL_MOST_MS ? ms | 1 : CMD_TTL_MOST_MS - 1;
}

/* A command of fcntl(2) for one byte. Returns the resulting type, or -1. */
static int
lock_byte(int fd, int command, short type, off_t byte)
{
	struct flock lock = {.l_type = type,
			     .l_whence = SEEK_SET,
			     .l_start = byte,
			     .l_len = 1};

	return fcntl(fd, command, &lock) < 0 ? -1 : lock.l_type;
}

/* The mark is a lock on one byte of the file that identifies the host. So every
 * user sees it, in any namespace that has this file. A user who can only read
 * the file gets only shared locks; each program therefore locks, and then looks
 * for the lock of another. */
bool
reboot_enter(struct reboot *r, const char *cluster, const char *name)
{
	const char *const parts[] = {r->value, cluster, name, nullptr};
	const int fd = r->host_fd;
	uint64_t hash = HASH_FNV_EMPTY;
	off_t byte;
	int other;
	size_t i;

	for (i = 0; parts[i] != nullptr; i++)
		hash = hash_fnv(hash, parts[i], strlen(parts[i]));
	byte = (off_t)(hash >> 2);
	while ((other = lock_byte(fd, F_OFD_GETLK, F_WRLCK, byte)) == F_UNLCK) {
		if (lock_byte(fd, F_OFD_SETLK, F_RDLCK, byte) < 0)
			return true;
		r->is_alone =
			lock_byte(fd, F_OFD_GETLK, F_WRLCK, byte) == F_UNLCK;
		if (r->is_alone)
			return true;
		lock_byte(fd, F_OFD_SETLK, F_UNLCK, byte);
	}
	return other < 0;
}

/* Whether the command that this host ran under its entry has surely ended. */
static bool
is_unused(const struct reboot *r, const struct rk_key_value *own)
{
	if (memcmp(own->data, r->value, own->len) != 0)
		return true; /* It is from an earlier boot. */
	return r->is_alone && (own->ttl_ms == 0 ||
			       own->ttl_ms == reboot_lease_ms(own->ttl_ms));
}

enum rk_code
reboot_choose_own(const struct reboot *r, struct cmd_hold *h, const char *name,
		  unsigned *count, struct rk_error *err)
{
	char key[SLOTS_KEY_BYTES];
	struct rk_key_value value;
	enum rk_code rc;
	unsigned slot;

	for (slot = 1; slot <= *count; slot++) {
		slots_key(key, name, slot);
		rc = rk_client_key_get(h->lease.client, key, RK_LINEARIZABLE, 0,
				       0, &value, err);
		if (rc && rc != RK_ABSENT)
			return rc;
		if (rc || !is_own(r, value.data, value.len))
			continue;
		cmd_hold_choose(h, key);
		h->lease.replaces = is_unused(r, &value) ? value.index : 0;
		*count = 1;
	}
	return RK_OK;
}

/* ---- releasing it ---- */

struct finds {
	const char *name;
	/* Whose slots: those of this host; or, if it is null, those of any host
	 * with the name `host`. */
	const struct reboot *reboot;
	const char *host;
	bool wants_erased; /* Instead, those that are erased and have no lease.
			    */
	bool has_current;  /* This host has taken a slot in this boot. */
	bool has_other;    /* A slot is held without --until-back. */
	bool has_changed;  /* A slot has changed before it was released. */
	size_t count;
	rk_index entries[SLOTS_MOST + 1]; /* To delete, by slot; or 0. */
};

static bool
matches(const struct finds *f, const struct rk_entry *entry)
{
	static const char lease[] = ",\"ttl_ms\":";

	if (f->reboot != nullptr)
		return is_own(f->reboot, entry->data, entry->len);
	if (f->wants_erased)
		return entry->type == RK_ENTRY_GONE &&
		       memmem(entry->line, entry->line_len, lease,
			      sizeof lease - 1) == nullptr;
	return holder_is_boot_of((struct rk_data){entry->data, entry->len},
				 f->host);
}

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	struct finds *f = user;
	const struct reboot *r = f->reboot;
	unsigned slot = slots_find(f->name, entry);
	struct holder h;

	if (slot == 0)
		return true;
	if (!matches(f, entry)) {
		holder_parse(&h, (struct rk_data){entry->data, entry->len});
		f->has_other |= !h.is_until_back;
		return true;
	}
	f->count++;
	if (r != nullptr && memcmp(entry->data, r->value, entry->len) == 0)
		f->has_current = true;
	else
		f->entries[slot] = entry->index;
	return true;
}

static enum rk_code
release_slot(struct rk_client *client, struct finds *f, unsigned slot,
	     struct rk_error *err)
{
	char key[SLOTS_KEY_BYTES], index[24];
	const struct rk_keyed keyed = {
		.key = key, .only_if = index, .reserved = true};
	rk_index there = RK_KEY_NO_INDEX;
	enum rk_code rc;

	slots_key(key, f->name, slot);
	snprintf(index, sizeof index, "%" PRIu64, f->entries[slot]);
	rc = rk_client_key_delete(client, &keyed, &there, err);
	/* It may have expired meanwhile, and belong to another host. */
	if (rc != RK_ABSENT && (rc != RK_REJECTED || there == RK_KEY_NO_INDEX))
		return rc;
	f->has_changed = true;
	return RK_OK;
}

static enum rk_code
release_slots(const struct cmd *c, struct finds *f, struct rk_error *err)
{
	char pattern[SLOTS_KEY_BYTES];
	const struct rk_key_read keys = {.key = pattern, .latest = true};
	const struct rk_read what = {.level = RK_LINEARIZABLE,
				     .types = 1U << RK_ENTRY_DATA |
					      1U << RK_ENTRY_GONE};
	struct rk_client *client;
	enum rk_code rc;
	unsigned slot;

	if (cmd_open_client(&c->client, &c->tls, &client, err))
		return err->code;
	slots_pattern(pattern, f->name);
	rc = rk_client_read_keys(client, &what, &keys, on_entry, f, err);
	for (slot = 1; !rc && slot <= SLOTS_MOST; slot++) {
		if (f->entries[slot] == 0)
			continue;
		rc = release_slot(client, f, slot, err);
		if (!rc)
			cmd_note(c, f->wants_erased
					    ? "a slot is released whose entry "
					      "was erased, and names no host"
					    : "the lock is released");
	}
	rk_client_close(client);
	return rc;
}

enum rk_code
reboot_release(const struct reboot *r, const struct cmd *c, const char *name,
	       struct rk_error *err)
{
	struct finds f = {.name = name, .reboot = r};
	enum rk_code rc = release_slots(c, &f, err);

	if (f.has_current)
		cmd_note(c, "this host has not rebooted since it took the "
			    "lock, so it keeps it; see --break");
	else if (!rc && f.count == 0 && f.has_other)
		cmd_note(c, "the lock stays held: it was not taken with "
			    "--until-back; see raft-status --work");
	return rc;
}

enum rk_code
reboot_break(const char *host, const struct cmd *c, const char *name,
	     struct rk_error *err)
{
	struct finds f;
	size_t count = 0;

	/* Look again if the host may have replaced its entry meanwhile. But an
	 * entry that follows our deletion is a new lock, which must stay. */
	do {
		f = (struct finds){.name = name, .host = host};
		if (release_slots(c, &f, err))
			return err->code;
		count += f.count;
	} while (f.has_changed);
	/* An erased entry names no host, and without a lease it never ends. */
	f.wants_erased = true;
	if (count == 0 && release_slots(c, &f, err))
		return err->code;
	if (count + f.count == 0)
		return cmd_error(
			err, RK_ABSENT, "raft-status --work shows the holders",
			"%s does not hold %s with --until-back", host, name);
	return RK_OK;
}
