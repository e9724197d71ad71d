/* resume_file.c - read, lock and replace the file of raft-append --resume. */

#include "append/resume_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hash.h"

/* ---- the text ---- */

/* Read the line about the input. If it is missing, or is about another number
 * of entries, the hash is not known. */
static const char *
parse_input(const char *text, struct resume_file *f)
{
	char number[17];
	char hash[17];
	int end = 0;

	f->hash = f->acknowledged == 0 ? HASH_FNV_EMPTY : 0;
	sscanf(text, "input %16[0-9] %16[0-9a-f]%n", number, hash, &end);
	if (end == 0)
		return text;
	if (strtoull(number, nullptr, 10) == f->acknowledged)
		f->hash = strtoull(hash, nullptr, 16);
	return text + end + (text[end] == '\n');
}

/* Read the line `NAME NUMBER`, which may be missing. */
static const char *
parse_number(const char *text, const char *name, uint64_t *value)
{
	char number[17] = "0";
	int end = 0;

	if (strncmp(text, name, strlen(name)) == 0)
		sscanf(text, "%*s %16[0-9]%n", number, &end);
	*value = strtoull(number, nullptr, 10);
	return end == 0 ? text : text + end + (text[end] == '\n');
}

/* Read the line about the key, which may be missing. */
static const char *
parse_key(const char *text, struct resume_file *f)
{
	static const char name[] = "key ";
	const size_t len = strcspn(text, "\n");

	f->key[0] = '\0';
	if (strncmp(text, name, strlen(name)) != 0 ||
	    len - strlen(name) >= sizeof f->key)
		return text;
	snprintf(f->key, len - strlen(name) + 1, "%s", text + strlen(name));
	return text + len + (text[len] == '\n');
}

static bool
parse(const char *text, struct resume_file *f)
{
	char number[17]; /* 2^53 - 1 has 16 digits. */
	int end = 0;

	/* sscanf() sets %n only if everything before it matched. */
	sscanf(text,
	       "raft-append resume 1\nsession %64[A-Za-z0-9._-]\n"
	       "cluster %64[A-Za-z0-9._-]\nacknowledged %16[0-9]\n%n",
	       f->session, f->cluster, number, &end);
	if (strcmp(f->cluster, "-") == 0)
		f->cluster[0] = '\0';
	if (end == 0)
		return false;
	f->acknowledged = strtoull(number, nullptr, 10);
	text = parse_number(parse_input(text + end, f), "before ", &f->before);
	text = parse_number(text, "fragment ", &f->fragment);
	text = parse_number(text, "pending ", &f->pending);
	text = parse_number(text, "replaced ", &f->replaced);
	text = parse_key(parse_number(text, "sent ", &f->sent), f);
	/* sscanf() accepts the text without its last newline, too. */
	return text[0] == '\0' && text[-1] == '\n' &&
	       f->acknowledged <= CMD_NUMBER_MAX &&
	       f->before <= f->acknowledged;
}

/* Remove what an editor may have added: a byte order mark, CR and blank
 * lines. */
static void
normalize(char *text)
{
	const char *from = text;
	char *to = text;

	if (strncmp(text, "\xef\xbb\xbf", 3) == 0)
		from += 3;
	for (; *from != '\0'; from++) {
		if (*from == '\r' && from[1] == '\n')
			continue;
		if (*from != '\n' || (to > text && to[-1] != '\n'))
			*to++ = *from;
	}
	*to = '\0';
}

static void
put_number(char text[RESUME_FILE_BYTES], const char *name, uint64_t value)
{
	const size_t len = strlen(text);

	if (value > 0)
		snprintf(text + len, RESUME_FILE_BYTES - len,
			 "%s %" PRIu64 "\n", name, value);
}

static void
format(const struct resume_file *f, char text[RESUME_FILE_BYTES])
{
	snprintf(text, RESUME_FILE_BYTES,
		 "raft-append resume 1\nsession %s\ncluster %s\n"
		 "acknowledged %" PRIu64 "\ninput %" PRIu64 " %016" PRIx64 "\n",
		 f->session, f->cluster[0] != '\0' ? f->cluster : "-",
		 f->acknowledged, f->acknowledged, f->hash);
	put_number(text, "before", f->before);
	put_number(text, "fragment", f->fragment);
	put_number(text, "pending", f->pending);
	put_number(text, "replaced", f->replaced);
	put_number(text, "sent", f->sent > f->acknowledged ? f->sent : 0);
	if (f->key[0] != '\0')
		snprintf(text + strlen(text), RESUME_FILE_BYTES - strlen(text),
			 "key %s\n", f->key);
}

/* ---- the lock ---- */

/* Lock `fd`, and return whether it still has the name `path`: the run that had
 * the lock may have renamed, replaced or removed the file. A file system that
 * has no locks is used without. flock() would wait for our own parent in
 * `flock FILE raft-append --resume=FILE`. */
static bool
lock(struct resume_file *f, int fd, const char *path)
{
	const struct flock whole = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	struct stat own, there;

	if (fcntl(fd, F_OFD_SETLK, &whole) < 0 &&
	    (errno == EAGAIN || errno == EACCES)) {
		if (!f->has_waited)
			cmd_note(f->cmd, "waiting for another run that uses %s",
				 f->path);
		f->has_waited = true;
		while (fcntl(fd, F_OFD_SETLKW, &whole) < 0 && errno == EINTR)
			continue;
	}
	return fstat(fd, &own) == 0 && stat(path, &there) == 0 &&
	       own.st_ino == there.st_ino;
}

static enum rk_code
fail_to(const char *verb, const char *path, const char *hint,
	struct rk_error *err)
{
	return cmd_error(err, RK_FAILED, hint, "%s %s: %s", verb, path,
			 errno == ELOOP ? "it is a symbolic link"
					: strerror(errno));
}

/* ---- the new file, which replaces the old one ---- */

struct temporary {
	char path[PATH_MAX];
	int fd; /* It is locked. */
};

/* Whether nothing is lost by removing this file: it has another name as well,
 * or is what a killed run or a power failure leaves of a resume file. */
static bool
is_disposable(int fd, const struct stat *st)
{
	static const char head[] = "raft-append resume ";
	static const char zeros[RESUME_FILE_BYTES];
	char text[RESUME_FILE_BYTES];
	ssize_t len;

	if (st->st_nlink > 1)
		return true;
	len = S_ISREG(st->st_mode) ? pread(fd, text, sizeof text, 0) : -1;
	if (len < 0 || len == sizeof text)
		return false;
	return memcmp(text, zeros, (size_t)len) == 0 ||
	       memcmp(text, head,
		      (size_t)len < strlen(head) ? (size_t)len
						 : strlen(head)) == 0;
}

/* Remove what was left behind, or planted, at a->path: it may be a hard link.
 * But first wait for another run that may be creating the resume file. */
static enum rk_code
clear_way(struct resume_file *f, const struct temporary *a,
	  struct rk_error *err)
{
	const int fd =
		open(a->path, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	enum rk_code rc = RK_OK;
	struct stat st;

	if (fd < 0)
		return errno == ENOENT
			       ? RK_OK
			       : fail_to("write", a->path, "remove it", err);
	if (lock(f, fd, a->path) && fstat(fd, &st) == 0) {
		if (!is_disposable(fd, &st))
			rc = cmd_error(err, RK_FAILED,
				       "move it, or give --resume another name",
				       "write %s: %s is in the way", f->path,
				       a->path);
		else if (unlink(a->path) < 0 && errno != ENOENT)
			rc = fail_to("write", a->path, "remove it", err);
	}
	close(fd);
	return rc;
}

static enum rk_code
open_temporary(struct resume_file *f, struct temporary *a, struct rk_error *err)
{
	const int len = snprintf(a->path, sizeof a->path, "%s.new", f->path);

	if (len < 0 || (size_t)len >= sizeof a->path)
		return cmd_error(err, RK_FAILED, nullptr, "%s: name too long",
				 f->path);
	for (;;) {
		a->fd = open(a->path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC,
			     0600);
		if (a->fd >= 0 && lock(f, a->fd, a->path))
			return RK_OK;
		if (a->fd >= 0)
			close(a->fd);
		else if (errno != EEXIST)
			return fail_to("write", f->path, nullptr, err);
		else if (clear_way(f, a, err))
			return err->code;
	}
}

/* Write the new file, and rename it over the old one. */
static enum rk_code
replace(struct resume_file *f, const struct temporary *a, struct rk_error *err)
{
	char text[RESUME_FILE_BYTES];

	format(f, text);
	if (write(a->fd, text, strlen(text)) != (ssize_t)strlen(text) ||
	    fsync(a->fd) < 0 || rename(a->path, f->path) < 0) {
		fail_to("write", f->path, nullptr, err);
		close(a->fd);
		return err->code;
	}
	resume_file_close(f);
	f->fd = a->fd;
	if (!cmd_sync_directory_of(f->path))
		return fail_to("write", f->path, nullptr, err);
	memcpy(f->saved, text, sizeof text);
	return RK_OK;
}

/* ---- the file ---- */

/* RK_ABSENT: another run was quicker. */
static enum rk_code
create(struct resume_file *f, struct rk_error *err)
{
	struct temporary a;
	struct stat st;

	if (open_temporary(f, &a, err))
		return err->code;
	if (stat(f->path, &st) < 0)
		return replace(f, &a, err);
	unlink(a.path);
	close(a.fd);
	return RK_ABSENT;
}

static enum rk_code
load(struct resume_file *f, struct rk_error *err)
{
	char text[RESUME_FILE_BYTES] = "";

	if (read(f->fd, text, sizeof text - 1) < 0)
		return fail_to("read", f->path, nullptr, err);
	normalize(text);
	if (!parse(text, f))
		return cmd_error(err, RK_CORRUPT,
				 "restore the file; without it the whole input "
				 "is appended again",
				 "%s was not written by --resume", f->path);
	format(f, f->saved);
	return RK_OK;
}

/* RK_ABSENT: another run has created or replaced the file meanwhile. */
static enum rk_code
try_open(struct resume_file *f, struct rk_error *err)
{
	/* Only a file that is open for writing can be locked. */
	f->fd = open(f->path, O_RDWR | O_CLOEXEC);
	if (f->fd < 0)
		f->fd = open(f->path, O_RDONLY | O_CLOEXEC);
	if (f->fd < 0)
		return errno == ENOENT ? create(f, err)
				       : fail_to("read", f->path, nullptr, err);
	return lock(f, f->fd, f->path) ? load(f, err) : RK_ABSENT;
}

enum rk_code
resume_file_open(const struct cmd *c, struct resume_file *f,
		 struct rk_error *err)
{
	enum rk_code rc;

	f->cmd = c;
	do {
		rc = try_open(f, err);
		if (rc)
			resume_file_close(f);
	} while (rc == RK_ABSENT);
	return rc;
}

enum rk_code
resume_file_save(struct resume_file *f, struct rk_error *err)
{
	char text[RESUME_FILE_BYTES];
	struct temporary a;

	format(f, text);
	if (strcmp(text, f->saved) == 0)
		return RK_OK;
	return open_temporary(f, &a, err) ? err->code : replace(f, &a, err);
}

void
resume_file_close(struct resume_file *f)
{
	if (f->fd >= 0)
		close(f->fd);
	f->fd = -1;
}
