/* identity.c - which member a directory belongs to. DIR/identity.json has
 *
 *   {"format":1,"cluster":ID,"node":N,"incarnation":ID[,"origin":ID]
 *    [,"joined":true][,"witness":true],"crc32c":N}
 *
 * on one line, without white space. The checksum covers all bytes before the
 * comma in front of its name. Files written by old versions have no
 * checksum.
 *
 * The format is 2 for a witness. A data member raises it from 1 to 4 before it
 * stores a snapshot of format 4, or begins an erasure that leads to one. */

#include "disk/store/identity.h"

#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"
#include "base/json.h"
#include "base/prng.h"
#include "disk/store/log_begun.h"

#define IDENTITY_NAME  "identity.json"
#define LOCK_NAME      "lock"
#define IDENTITY_BYTES 4096

static bool
is_id_text(const char *text)
{
	return strlen(text) == STORE_ID_TEXT - 1 &&
	       strspn(text, "0123456789abcdef") == STORE_ID_TEXT - 1;
}

static enum rk_code
decode(const json_t *json, struct identity *found, struct rk_error *err)
{
	const char *cluster;
	const char *incarnation;
	const char *origin = "";

	found->joined = false;
	if (json_get_u64(json, "format", LIMIT_NUMBER, &found->format, err))
		return err->code;
	found->witness = found->format == IDENTITY_FORMAT_WITNESS &&
			 json_object_get(json, "witness") != nullptr;
	if (found->format != STORE_FORMAT &&
	    found->format != STORE_FORMAT_ERASES && !found->witness)
		return error_set(err, RK_CORRUPT,
				 "format %" PRIu64
				 "; this program reads formats %d and %d",
				 found->format, STORE_FORMAT,
				 STORE_FORMAT_ERASES);
	if (json_get_text(json, "cluster", &cluster, err) ||
	    json_get_u64(json, "node", LIMIT_NUMBER, &found->node, err) ||
	    json_get_text(json, "incarnation", &incarnation, err))
		return err->code;
	if (json_object_get(json, "origin") != nullptr &&
	    json_get_text(json, "origin", &origin, err))
		return err->code;
	if (json_object_get(json, "joined") != nullptr &&
	    json_get_bool(json, "joined", &found->joined, err))
		return err->code;
	if (!is_id_text(cluster) || !is_id_text(incarnation) ||
	    (origin[0] != '\0' && !is_id_text(origin)) || found->node == 0)
		return error_set(err, RK_CORRUPT, "not an identity");
	memcpy(found->cluster, cluster, STORE_ID_TEXT);
	memcpy(found->incarnation, incarnation, STORE_ID_TEXT);
	memcpy(found->origin, origin, strlen(origin) + 1);
	return RK_OK;
}

static void
encode(const struct identity *identity, bool checksum, struct bytes *text)
{
	bytes_printf(text,
		     "{\"format\":%" PRIu64
		     ",\"cluster\":\"%s\",\"node\":%" PRIu64
		     ",\"incarnation\":\"%s\"",
		     identity->format, identity->cluster, identity->node,
		     identity->incarnation);
	if (identity->origin[0] != '\0')
		bytes_printf(text, ",\"origin\":\"%s\"", identity->origin);
	if (identity->joined)
		bytes_append_text(text, ",\"joined\":true");
	if (identity->witness)
		bytes_append_text(text, ",\"witness\":true");
	if (checksum)
		bytes_printf(text, ",\"crc32c\":%" PRIu32,
			     crc32c(0, text->data, text->len));
	bytes_append_text(text, "}\n");
}

void
identity_encode(const struct identity *identity, struct bytes *text)
{
	struct identity created = *identity;

	if (created.format == STORE_FORMAT_ERASES)
		created.format = STORE_FORMAT;
	encode(&created, true, text);
}

/* Corruption of a random id is not visible in the id itself. So encode the
 * identity again and compare it with the file, byte by byte. */
static enum rk_code
check_bytes(struct slice text, const struct identity *found,
	    struct rk_error *err)
{
	struct bytes want = {};
	bool same = false;
	int checksum;

	for (checksum = 0; checksum <= 1 && !same; checksum++) {
		want.len = 0;
		encode(found, checksum != 0, &want);
		same = want.len == text.len &&
		       memcmp(want.data, text.data, want.len) == 0;
	}
	bytes_close(&want);
	return same ? RK_OK : error_set(err, RK_CORRUPT, "bad checksum");
}

void
identity_new_incarnation(char text[STORE_ID_TEXT])
{
	snprintf(text, STORE_ID_TEXT, "%016" PRIx64, prng_entropy());
}

bool
identity_is_founder(const struct identity *identity)
{
	return identity->origin[0] != '\0' &&
	       strcmp(identity->origin, identity->incarnation) == 0;
}

/* The file is never edited by hand, so any error is corruption. */
static enum rk_code
parse(struct slice text, struct identity *found, struct rk_error *err)
{
	json_t *json = nullptr;
	enum rk_code rc = json_read(text, IDENTITY_BYTES, &json, err);

	if (!rc)
		rc = decode(json, found, err);
	if (!rc)
		rc = check_bytes(text, found, err);
	json_decref(json);
	return !rc ? RK_OK : (err->code = RK_CORRUPT);
}

enum rk_code
identity_read(const char *dir, struct identity *found, struct rk_error *err)
{
	struct path path = path_join(dir, IDENTITY_NAME);
	struct bytes text = {};
	enum rk_code rc;

	rc = file_read_whole(path.text, IDENTITY_BYTES, &text, err);
	if (!rc && parse((struct slice){text.data, text.len}, found, err))
		rc = error_wrap(err, "%s", path.text);
	bytes_close(&text);
	return rc;
}

static enum rk_code
check(const char *dir, const struct identity *wanted,
      const struct identity *found, struct rk_error *err)
{
	if (wanted->node != 0 && wanted->node != found->node) {
		error_set(err, RK_USAGE,
			  "%s belongs to member %" PRIu64
			  " of cluster %s, not to member %" PRIu64,
			  dir, found->node, found->cluster, wanted->node);
		return error_hint(err,
				  "start it with --id=%" PRIu64
				  ", or give member %" PRIu64
				  " a directory of its own",
				  found->node, wanted->node);
	}
	if (wanted->cluster[0] != '\0' &&
	    strcmp(wanted->cluster, found->cluster) != 0) {
		error_set(err, RK_USAGE,
			  "%s belongs to cluster %s, not to cluster %s", dir,
			  found->cluster, wanted->cluster);
		return error_hint(err, "give the member of the other cluster "
				       "a directory of its own");
	}
	return RK_OK;
}

/* If the directory has a log but no identity, the identity was lost. */
static enum rk_code
check_is_new(const char *dir, struct rk_error *err)
{
	enum rk_code rc = file_find(path_join(dir, LOG_BEGUN_NAME).text, err);

	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	error_set(err, RK_CORRUPT, "%s holds a log, but no " IDENTITY_NAME,
		  dir);
	return error_hint(err, "restore the " IDENTITY_NAME
			       " that belongs to this log");
}

bool
identity_lacks_links(const char *dir)
{
	return file_lacks_links(path_join(dir, LOCK_NAME).text);
}

static enum rk_code
store(const char *dir, const struct identity *identity, struct rk_error *err)
{
	struct bytes text = {};
	enum rk_code rc;

	encode(identity, true, &text);
	rc = file_replace(dir, IDENTITY_NAME,
			  (struct slice){text.data, text.len}, err);
	bytes_close(&text);
	return rc;
}

static enum rk_code
create(const char *dir, const struct identity *wanted, struct identity *found,
       struct rk_error *err)
{
	if (!is_id_text(wanted->cluster) || wanted->node == 0)
		return error_set(
			err, RK_USAGE,
			"%s is new, and needs a cluster id and a member id",
			dir);
	if (check_is_new(dir, err))
		return err->code;
	if (!wanted->witness && identity_lacks_links(dir)) {
		error_set(err, RK_USAGE,
			  "%s: its file system has no hard links", dir);
		return error_hint(err,
				  "snapshots and forgetting need them; use a "
				  "directory on ext4, XFS, btrfs or ZFS");
	}
	*found = *wanted;
	found->format =
		wanted->witness ? IDENTITY_FORMAT_WITNESS : STORE_FORMAT;
	if (found->incarnation[0] == '\0')
		identity_new_incarnation(found->incarnation);
	return store(dir, found, err);
}

static enum rk_code
advise_stop(int64_t holder, struct rk_error *err)
{
	if (holder == 0)
		return error_hint(err, "stop the member that uses it first; it "
				       "may run in the same program");
	return error_hint(err,
			  "only one process can run a member; "
			  "end process %" PRId64 " first",
			  holder);
}

static enum rk_code
lock(const char *dir, int *fd, struct rk_error *err)
{
	int64_t holder;
	enum rk_code rc;

	if (file_open(path_join(dir, LOCK_NAME).text, FILE_CREATE, fd, err))
		return err->code;
	rc = file_lock(*fd, &holder, err);
	if (!rc)
		return RK_OK;
	file_close(*fd);
	error_wrap(err, "%s", dir);
	return rc == RK_REJECTED ? advise_stop(holder, err) : rc;
}

/* Whether a newer version wrote the file: it has a different format, and its
 * checksum, if any, is correct. That of a witness always has one. */
static bool
is_newer(const char *dir)
{
	static const char name[] = ",\"crc32c\":";
	struct path path = path_join(dir, IDENTITY_NAME);
	struct bytes text = {};
	struct rk_error ignored;
	const uint8_t *end;
	json_t *json = nullptr;
	uint64_t number;
	bool is;

	is = file_read_whole(path.text, IDENTITY_BYTES, &text, &ignored) ==
		     RK_OK &&
	     json_read((struct slice){text.data, text.len}, IDENTITY_BYTES,
		       &json, &ignored) == RK_OK &&
	     json_get_u64(json, "format", LIMIT_NUMBER, &number, &ignored) ==
		     RK_OK &&
	     number != STORE_FORMAT && number != STORE_FORMAT_ERASES;
	end = is ? memmem(text.data, text.len, name, sizeof name - 1) : nullptr;
	if (end != nullptr)
		is = json_get_u64(json, "crc32c", UINT32_MAX, &number,
				  &ignored) == RK_OK &&
		     number == crc32c(0, text.data, (size_t)(end - text.data));
	else if (is && number == IDENTITY_FORMAT_WITNESS)
		is = json_object_get(json, "witness") == nullptr;
	json_decref(json);
	bytes_close(&text);
	return is;
}

/* Whether identity_read() has failed in a way that the copy can repair. */
static bool
is_lost(const char *dir, enum rk_code rc)
{
	return (rc == RK_CORRUPT || rc == RK_ABSENT) && !is_newer(dir);
}

static struct slice
copy_in(const struct log_begun *begun)
{
	return (struct slice){(const uint8_t *)begun->identity,
			      strlen(begun->identity)};
}

enum rk_code
identity_read_either(const char *dir, struct identity *found,
		     struct rk_error *err)
{
	enum rk_code rc = identity_read(dir, found, err);
	struct log_begun begun;
	struct rk_error ignored;

	if (!is_lost(dir, rc) || log_begun_read(dir, &begun, &ignored) ||
	    parse(copy_in(&begun), found, &ignored))
		return rc;
	return RK_OK;
}

enum rk_code
identity_raise(const char *dir, struct rk_error *err)
{
	struct identity found;

	if (identity_read_either(dir, &found, err))
		return err->code;
	if (found.format != STORE_FORMAT)
		return RK_OK;
	found.format = STORE_FORMAT_ERASES;
	return store(dir, &found, err);
}

enum rk_code
identity_repair(const char *dir, bool *is_repaired, struct rk_error *err)
{
	struct identity found;
	struct log_begun begun;
	struct rk_error why;
	struct slice copy;
	enum rk_code rc = identity_read(dir, &found, &why);
	int fd;

	*is_repaired = false;
	if (!is_lost(dir, rc))
		return RK_OK;
	if (log_begun_read(dir, &begun, err))
		return err->code;
	copy = copy_in(&begun);
	if (copy.len == 0 || parse(copy, &found, &why))
		return RK_OK;
	if (lock(dir, &fd, err))
		return err->code;
	rc = file_replace(dir, IDENTITY_NAME, copy, err);
	file_unlock(fd);
	*is_repaired = !rc;
	return rc;
}

enum rk_code
identity_check_unused(const char *dir, struct rk_error *err)
{
	int64_t holder;
	bool is_used;
	enum rk_code rc;
	int fd;

	rc = file_open(path_join(dir, LOCK_NAME).text, FILE_READ, &fd, err);
	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc; /* A copy may lack it. */
	is_used = file_is_locked(fd, &holder);
	file_close(fd);
	if (!is_used)
		return RK_OK;
	error_set(err, RK_REJECTED, "%s: in use", dir);
	return advise_stop(holder, err);
}

enum rk_code
identity_open(const char *dir, const struct identity *wanted,
	      struct identity *found, bool *created, int *lock_fd,
	      struct rk_error *err)
{
	struct path copy = path_printf("%s", dir);
	enum rk_code rc;
	bool made;
	int fd;

	*created = false;
	if (file_make_dir(dir, &made, err) || lock(dir, &fd, err))
		return err->code;
	/* The directories are synced below even if the files exist: the process
	 * that created them may have been killed before syncing. */
	rc = identity_read(dir, found, err);
	if (rc == RK_ABSENT) {
		/* Make the directory entry of `dir` durable. */
		rc = file_sync_dir(dirname(copy.text), err);
		if (!rc)
			rc = create(dir, wanted, found, err);
		*created = !rc;
	} else if (!rc) {
		rc = check(dir, wanted, found, err);
		if (!rc)
			rc = file_sync_dir(dir, err);
	}
	if (!rc)
		*lock_fd = fd;
	else
		file_unlock(fd);
	return rc;
}
