/* reboot.c - mark a lock with its host and boot, and release it afterwards. */

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "lock/reboot.h"
#include "lock/slots.h"

#define MACHINE_ID "/etc/machine-id"
#define BOOT_ID    "/proc/sys/kernel/random/boot_id"

/* The FNV-1a hash of a file's first line: machine-id(5) asks programs not to
 * publish the id itself. False: see errno. */
static bool
hash_file(const char *path, uint64_t *hash)
{
	FILE *file = fopen(path, "re");
	bool is_read;
	int byte;

	*hash = UINT64_C(0xcbf29ce484222325);
	if (file == NULL)
		return false;
	while ((byte = getc(file)) != EOF && byte != '\n')
		*hash = (*hash ^ (uint64_t)byte) * UINT64_C(0x100000001b3);
	is_read = ferror(file) == 0;
	fclose(file);
	return is_read;
}

enum rk_code
reboot_identify(struct reboot *r, struct rk_error *err)
{
	uint64_t machine, boot;
	char host[65] = "";

	/* Clones may share a machine id, and unrelated hosts a name. */
	gethostname(host, sizeof host - 1);
	if (!hash_file(MACHINE_ID, &machine) && errno != ENOENT)
		return cmd_error(err, RK_FAILED, NULL, MACHINE_ID ": %s",
				 strerror(errno));
	if (!hash_file(BOOT_ID, &boot))
		return cmd_error(err, RK_FAILED, NULL, BOOT_ID ": %s",
				 strerror(errno));
	r->host_len = (size_t)snprintf(
		r->value, sizeof r->value,
		"%s until-back host=%016" PRIx64 " boot=", host, machine);
	snprintf(r->value + r->host_len, sizeof r->value - r->host_len,
		 "%016" PRIx64, boot);
	return RK_OK;
}

struct finds {
	const struct reboot *reboot;
	const char *name;
	bool has_current; /* This host has taken a slot in this boot. */
	/* By slot: the entry from an earlier boot of this host; or 0. */
	rk_index earlier[SLOTS_MOST + 1];
};

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	struct finds *f = user;
	const struct reboot *r = f->reboot;
	unsigned slot = slots_find(f->name, entry);

	if (slot == 0 || entry->len != strlen(r->value) ||
	    memcmp(entry->data, r->value, r->host_len) != 0)
		return true;
	if (memcmp(entry->data, r->value, entry->len) == 0)
		f->has_current = true;
	else
		f->earlier[slot] = entry->index;
	return true;
}

static enum rk_code
release_slot(struct rk_client *client, const struct finds *f, unsigned slot,
	     struct rk_error *err)
{
	char key[SLOTS_KEY_BYTES], index[24];
	const struct rk_keyed keyed = {
		.key = key, .only_if = index, .reserved = true};
	rk_index there = RK_KEY_NO_INDEX;
	enum rk_code rc;

	slots_key(key, f->name, slot);
	snprintf(index, sizeof index, "%" PRIu64, f->earlier[slot]);
	rc = rk_client_key_delete(client, &keyed, &there, err);
	/* It may have expired meanwhile, and belong to another host. */
	if (rc == RK_ABSENT || (rc == RK_REJECTED && there != RK_KEY_NO_INDEX))
		return RK_OK;
	return rc;
}

enum rk_code
reboot_release(const struct reboot *r, const struct cmd *c, const char *name,
	       struct rk_error *err)
{
	char pattern[SLOTS_KEY_BYTES];
	const struct rk_key_read keys = {.key = pattern, .latest = true};
	const struct rk_read what = {.level = RK_LINEARIZABLE};
	struct finds f = {.reboot = r, .name = name};
	struct rk_client *client;
	enum rk_code rc;
	unsigned slot;

	if (cmd_open_client(&c->client, &c->tls, &client, err))
		return err->code;
	slots_pattern(pattern, name);
	rc = rk_client_read_keys(client, &what, &keys, on_entry, &f, err);
	for (slot = 1; !rc && slot <= SLOTS_MOST; slot++) {
		if (f.earlier[slot] == 0)
			continue;
		rc = release_slot(client, &f, slot, err);
		if (!rc)
			cmd_note(c, "the lock is released");
	}
	rk_client_close(client);
	if (f.has_current)
		cmd_note(c, "this host has not rebooted since it took the "
			    "lock, so it keeps it");
	return rc;
}
