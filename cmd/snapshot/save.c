/* save.c - raft-snapshot save: copy a snapshot to a file. */

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "shared/cmd_progress.h"
#include "snapshot/output.h"
#include "snapshot/take.h"

/* How often to try a save that can be repeated. */
#define SAVE_TRIES 3

/* The file that a snapshot is written to. */
struct target {
	struct cmd *cmd;
	struct rk_client *client;
	bool stale;
	bool has_taken; /* With `stale`: the member has taken a snapshot. */
	struct output output;
	const char *name;      /* Of the file, for messages. */
	bool is_temporary;     /* It may be written again from the start. */
	uint64_t bytes;        /* Received. */
	uint64_t total_bytes;  /* 0: not known. */
	struct rk_error error; /* Of a failed write, unless it is RK_OK. */
	/* Caught if a half written file must be removed when a signal comes. */
	struct cmd_signals signals;
};

/* The first piece begins with the header, which has the size of the rest. */
static void
begin_save(struct target *t, const void *data, size_t len)
{
	static const char name[] = "\"size\":";
	const char *size = memmem(data, len, name, strlen(name));
	char digits[24];

	cmd_progress(t->cmd, "saving");
	if (isatty(t->output.fd))
		cmd_progress_end();
	if (size == nullptr)
		return;
	size += strlen(name);
	snprintf(digits, sizeof digits, "%.*s",
		 (int)(len - (size_t)(size - (const char *)data)), size);
	t->total_bytes = strtoull(digits, nullptr, 10);
}

static bool
write_piece(void *user, const void *data, size_t len)
{
	struct target *t = user;

	if (t->bytes == 0)
		begin_save(t, data, len);
	if (output_write(&t->output, data, len, t->name, &t->error))
		return false;
	t->bytes += len;
	cmd_progress_at(t->bytes, t->total_bytes, nullptr);
	return true;
}

static enum rk_code
fetch_once(struct target *t, struct rk_error *err)
{
	struct rk_snapshot own;
	enum rk_code rc;

	if (t->stale) {
		rc = take_stale(t->cmd, t->client, &own, err);
		/* The member may have taken a snapshot, but no file was
		 * written. */
		if (rc == RK_UNKNOWN) {
			rc = err->code = RK_UNREACHABLE;
			snprintf(err->hint, sizeof err->hint,
				 "nothing was saved");
		}
		t->has_taken = !rc;
		if (rc)
			return rc;
	}
	rc = rk_client_snapshot_save(t->client, t->stale ? own.id : nullptr,
				     write_piece, t, err);
	if (!rc)
		rc = output_flush(&t->output, t->name, &t->error);
	if (!t->error.code)
		return rc;
	*err = t->error;
	return err->code;
}

/* Whether to save again after `rc`. Forgetting may spoil the snapshot before
 * the download begins, and an erasure may cut the download off. */
static bool
may_repeat(struct target *t, enum rk_code rc)
{
	if (t->bytes == 0)
		return rc == RK_ABSENT && t->has_taken;
	if (!t->is_temporary || t->error.code ||
	    (rc != RK_FAILED && rc != RK_CORRUPT))
		return false;
	cmd_signals_take(&t->signals);
	return t->signals.count == 0 && ftruncate(t->output.fd, 0) == 0 &&
	       lseek(t->output.fd, 0, SEEK_SET) == 0;
}

static enum rk_code
fetch(struct target *t, const char *name, struct rk_error *err)
{
	enum rk_code rc;
	unsigned tries;

	t->name = name;
	rc = fetch_once(t, err);
	for (tries = 1; tries < SAVE_TRIES && may_repeat(t, rc); tries++) {
		cmd_note(t->cmd, "%s; saving again", err->text);
		t->bytes = 0;
		output_reset(&t->output);
		rc = fetch_once(t, err);
	}
	return rc;
}

/* Read the whole file back and check it; gets the snapshot's id. */
static enum rk_code
verify(const struct cmd *c, int fd, const char *name, char id[48],
       struct rk_error *err)
{
	struct rk_saved *s;
	enum rk_code rc;

	lseek(fd, 0, SEEK_SET);
	cmd_progress_reads(c, "checking", name, 0);
	rc = rk_saved_open(fd, name, &s, err);
	if (rc)
		return rc;
	rc = rk_saved_read(s, nullptr, nullptr, err);
	memcpy(id, rk_saved_info(s)->snapshot.id, 48);
	rk_saved_close(s);
	return rc;
}

/* Rename the verified file. */
static enum rk_code
publish(const struct target *t, const char *temporary, const char *file,
	const char *id, struct rk_error *err)
{
	char name[PATH_MAX];

	snprintf(name, sizeof name, "%s", file);
	if (file[0] == '\0')
		snprintf(name, sizeof name, "%s.snap", id);
	if (!cmd_publish(t->output.fd, temporary, name))
		return output_fail("write", name, err);
	cmd_done(t->cmd, "the snapshot is saved");
	printf("%s\n", name);
	cmd_note(t->cmd, "saved and verified: %s, %" PRIu64 " bytes",
		 file[0] != '\0' ? id : name, t->output.bytes);
	/* A pipe has received only the name, which is easy to overlook. */
	if (file[0] == '\0')
		cmd_note(t->cmd, "the snapshot is in that file; `raft-snapshot "
				 "save -' writes it to standard output");
	return RK_OK;
}

/* Whether `file` is standard output, also as /dev/stdout or the like. Such a
 * file must not be opened again: that would overwrite what it already has. */
static bool
is_standard_output(const char *file)
{
	struct stat there, out;

	return stat(file, &there) == 0 && fstat(STDOUT_FILENO, &out) == 0 &&
	       out.st_dev == there.st_dev && out.st_ino == there.st_ino;
}

/* Whether `file` is a device or a pipe, which a new file must not replace. */
static bool
is_special_file(const char *file)
{
	struct stat there;

	return stat(file, &there) == 0 && !S_ISDIR(there.st_mode) &&
	       !S_ISREG(there.st_mode);
}

/* Whether another user may have put this link or pipe there, to receive the
 * snapshot or to have it overwrite something. */
static bool
is_planted(const struct stat *st)
{
	struct stat root;

	/* In a user namespace root's files have another owner than 0. */
	return (S_ISLNK(st->st_mode) || S_ISFIFO(st->st_mode)) &&
	       st->st_uid != geteuid() &&
	       (stat("/", &root) < 0 || st->st_uid != root.st_uid);
}

static enum rk_code
save_to_output(struct target *t, struct rk_error *err)
{
	cmd_protect_output(t->cmd);
	return fetch(t, "standard output", err);
}

static enum rk_code
save_in_place(struct target *t, const char *file, struct rk_error *err)
{
	struct stat named, opened;
	enum rk_code rc;

	if (lstat(file, &named) < 0 || is_planted(&named))
		return cmd_error(err, RK_FAILED, "remove it, or save elsewhere",
				 "%s is a link or a pipe of another user",
				 file);
	if (is_standard_output(file))
		return save_to_output(t, err);
	t->output.fd = open(file, O_WRONLY | O_CLOEXEC);
	if (t->output.fd < 0)
		return cmd_error(err, RK_FAILED, nullptr, "%s: %s", file,
				 strerror(errno));
	if (S_ISLNK(named.st_mode) ||
	    (fstat(t->output.fd, &opened) == 0 &&
	     opened.st_dev == named.st_dev && opened.st_ino == named.st_ino))
		rc = fetch(t, file, err);
	else
		rc = cmd_error(err, RK_FAILED, nullptr, "%s was replaced",
			       file);
	close(t->output.fd);
	return rc;
}

/* Whether the program that wrote this temporary file is gone. It locks the file
 * before the first write, so a new and empty one may not be locked yet. */
static bool
is_orphan(int fd)
{
	struct stat there;

	return fstat(fd, &there) == 0 && S_ISREG(there.st_mode) &&
	       (there.st_size > 0 ||
		(uint64_t)there.st_mtime + 60 < clock_wall_ms() / 1000) &&
	       flock(fd, LOCK_EX | LOCK_NB) == 0;
}

/* Remove the temporary files of killed saves from the directory of `file`. */
static void
remove_orphans(const char *file)
{
	const struct dirent *e;
	char path[PATH_MAX];
	DIR *dir;
	int fd;

	snprintf(path, sizeof path, "%s", file);
	dir = opendir(dirname(path));
	if (dir == nullptr)
		return;
	while ((e = readdir(dir)) != nullptr) {
		if (fnmatch("*raft-snapshot.[0-9]*.part", e->d_name, 0) != 0)
			continue;
		fd = openat(dirfd(dir), e->d_name,
			    O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
		if (fd < 0)
			continue;
		if (is_orphan(fd))
			unlinkat(dirfd(dir), e->d_name, 0);
		close(fd);
	}
	closedir(dir);
}

/* Create a file that is named after `file` and this process. Containers repeat
 * their process ids, so a killed or running save may have that name. */
static int
create_temporary(const char *file, char name[PATH_MAX])
{
	int number = (int)getpid();
	int fd;

	do {
		if (snprintf(name, PATH_MAX, "%s%sraft-snapshot.%d.part", file,
			     file[0] != '\0' ? "." : "",
			     number++) >= PATH_MAX) {
			errno = ENAMETOOLONG;
			return -1;
		}
		fd = open(name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	} while (fd < 0 && errno == EEXIST);
	return fd;
}

static bool
is_set(const char *variable)
{
	const char *value = getenv(variable);

	return value != nullptr && value[0] != '\0';
}

/* Write to a file with a temporary name until the snapshot is complete. */
static enum rk_code
save_to_temporary(struct target *t, const char *file, struct rk_error *err)
{
	char temporary[PATH_MAX];
	char id[48] = "";
	enum rk_code rc;

	remove_orphans(file);
	cmd_signals_catch(&t->signals, t->cmd, t->client);
	t->signals.is_final = true;
	t->output.fd = create_temporary(file, temporary);
	if (t->output.fd < 0)
		return output_fail("create", temporary, err);
	(void)flock(t->output.fd, LOCK_EX); /* Not every file system can. */
	t->is_temporary = true;
	/* These are not for users: only raft-backup sets them. */
	t->output.compresses = is_set("RAFT_SAVE_COMPRESSED");
	t->output.spares_margin = is_set("RAFT_SAVE_SPARES_MARGIN");
	rc = fetch(t, temporary, err);
	if (!rc)
		rc = verify(t->cmd, t->output.fd, temporary, id, err);
	cmd_signals_take(&t->signals);
	if (!rc && t->signals.count == 0)
		rc = publish(t, temporary, file, id, err);
	unlink(temporary); /* Fails if the file has been renamed. */
	close(t->output.fd);
	return rc;
}

enum rk_code
save_command(void *program, char **args, struct rk_error *err)
{
	struct snapshot_cmd *o = program;
	struct target t = {.cmd = &o->cmd,
			   .client = take_open_client(o),
			   .stale = o->stale,
			   .output.fd = STDOUT_FILENO};
	const char *file = args[0] != nullptr ? args[0] : o->output;
	enum rk_code rc;

	if (args[0] != nullptr && o->output != nullptr)
		cmd_usage(&o->cmd, "save: give either FILE or -o");
	if (file != nullptr && strcmp(file, "-") == 0)
		rc = save_to_output(&t, err);
	else if (file != nullptr &&
		 (is_standard_output(file) || is_special_file(file)))
		rc = save_in_place(&t, file, err);
	else
		rc = save_to_temporary(&t, file != nullptr ? file : "", err);
	output_reset(&t.output);
	rk_client_close(t.client);
	if (t.signals.count > 0)
		exit(cmd_signals_end(&t.signals));
	return rc;
}
