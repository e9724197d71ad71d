/* unpacked.c - a compressed backup as a file in which a reader can seek. */

#include "disk/offline/unpacked.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "base/path.h"
#include "records/disk_margin.h"

#define HINT                                                                   \
	"name another directory in TMPDIR; or print the stored lines with "    \
	"raft-snapshot extract"

struct target {
	int fd;
	uint64_t bytes;
	struct rk_error error; /* Of a failed write, unless it is RK_OK. */
};

/* A member may use the same disk, so its margin stays free. */
static enum rk_code
check_space(int fd, uint64_t bytes, struct rk_error *err)
{
	uint64_t margin;

	if (disk_margin_allows(fd, bytes, &margin))
		return RK_OK;
	return error_set(err, RK_REJECTED,
			 "it needs %" PRIu64 " MiB of free space",
			 ((bytes + margin) >> 20) + 1);
}

static bool
write_piece(void *user, const void *data, size_t len)
{
	const struct iovec part = {(void *)data, len};
	struct target *t = user;

	if (file_write_at(t->fd, &part, 1, t->bytes, &t->error))
		return false;
	t->bytes += len;
	return true;
}

/* `t->error` is a failure of the temporary file; `err` one of the backup. */
static enum rk_code
fill(struct target *t, struct rk_saved *saved, struct rk_error *err)
{
	if (t->fd < 0)
		return error_set(&t->error, RK_FAILED, "%s", strerror(errno));
	if (check_space(t->fd, rk_saved_info(saved)->snapshot.bytes, &t->error))
		return t->error.code;
	return rk_saved_read(saved, write_piece, t, err);
}

/* This does not use O_TMPFILE, which overlayfs, NFS and FUSE may lack. */
static int
open_nameless(const char *dir)
{
	struct path name = path_join(dir, "raftkit.XXXXXX");
	const int fd = mkostemp(name.text, O_CLOEXEC);

	if (fd >= 0)
		unlink(name.text);
	return fd;
}

enum rk_code
unpacked_open(struct rk_saved *saved, const char *path, struct archive *a,
	      struct rk_error *err)
{
	const char *named = secure_getenv("TMPDIR");
	const char *dir =
		named != nullptr && named[0] != '\0' ? named : "/var/tmp";
	struct target t = {.fd = open_nameless(dir)};
	enum rk_code rc = fill(&t, saved, err);
	struct history_files parts = {};

	if (t.fd >= 0)
		parts_add(&parts, t.fd, 0);
	if (t.error.code) {
		*err = t.error;
		error_wrap(err, "%s: cannot decompress it into %s", path, dir);
		rc = error_hint(err, HINT);
	}
	if (!rc)
		rc = archive_open_parts(path, &parts, t.bytes, a, err);
	parts_close(&parts);
	return rc;
}
