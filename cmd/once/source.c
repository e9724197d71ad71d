/* source.c - read a crontab from its file, or from `crontab -l`. */

#include "once/source.h"

#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/mem.h"
#include "once/cron.h"
#include "shared/cmd.h"
#include "shared/job.h"

/* A crontab may set a PATH without the system's directories. $1 is the owner.
 */
static const char list_script[] =
	"PATH=$PATH:/usr/local/bin:" CRON_PATH "; "
	"exec crontab ${1:+-u \"$1\"} -l >/dev/fd/\"$2\"";

/* The writer of a file that other users than its owner may write. */
#define ANY_USER ((uid_t) - 1)

/* Several users may share a uid. But su leaves the earlier user's LOGNAME. */
const char *
source_user(void)
{
	static char own[LOGIN_NAME_MAX];
	const char *const name = getenv("LOGNAME");
	const struct passwd *user = name != nullptr ? getpwnam(name) : nullptr;

	if (user == nullptr || user->pw_uid != getuid())
		user = getpwuid(getuid());
	if (user != nullptr)
		snprintf(own, sizeof own, "%s", user->pw_name);
	return own;
}

static enum rk_code
fail(struct rk_error *err)
{
	return cmd_error(err, RK_FAILED, nullptr, "%s", strerror(errno));
}

/* Run `crontab -l`, with its outputs in these files. */
static enum rk_code
run_list(const char *owner, int output, int errors, struct rk_error *err)
{
	char number[16], said[200] = "";
	char *words[] = {"/bin/sh",
			 "-c",
			 (char *)list_script,
			 "sh",
			 owner != nullptr ? (char *)owner : "",
			 number,
			 nullptr};
	struct cmd_task task = {.input = -1, .errors = errors};
	struct cmd_result result;

	snprintf(number, sizeof number, "%d", output);
	result = cmd_job_run_task(&task, words);
	if (cmd_job_result_status(&result) == 0)
		return lseek(output, 0, SEEK_SET) == 0 ? RK_OK : fail(err);
	(void)!pread(errors, said, sizeof said - 1, 0);
	return cmd_error(err, RK_FAILED, nullptr, "crontab -l has failed: %.*s",
			 (int)strcspn(said, "\n"), said);
}

/* Null: see `err`. */
static FILE *
open_list(const char *owner, struct rk_error *err)
{
	const int output = memfd_create("crontab", 0);
	const int errors = memfd_create("errors", MFD_CLOEXEC);
	FILE *file = nullptr;

	if (output < 0 || errors < 0)
		fail(err);
	else if (run_list(owner, output, errors, err) == RK_OK)
		file = fdopen(output, "r");
	if (errors >= 0)
		close(errors);
	if (file == nullptr && output >= 0)
		close(output);
	return file;
}

/* The caller's own group counts as the caller. */
static uid_t
writer_of(FILE *file)
{
	struct stat s;

	return fstat(fileno(file), &s) < 0 || (s.st_mode & S_IWOTH) != 0 ||
			       ((s.st_mode & S_IWGRP) != 0 &&
				s.st_gid != getegid())
		       ? ANY_USER
		       : s.st_uid;
}

static enum rk_code
load(const char *path, const char *owner, char **text, size_t *len,
     uid_t *writer, struct rk_error *err)
{
	FILE *const file =
		path != nullptr ? fopen(path, "re") : open_list(owner, err);
	struct bytes all = {};
	enum rk_code rc = RK_OK;

	if (file == nullptr)
		return path != nullptr ? fail(err) : RK_FAILED;
	*writer = path != nullptr ? writer_of(file) : 0;
	while (!feof(file) && !ferror(file) && all.len <= CRONTAB_BYTES_MOST)
		all.len += fread(bytes_reserve(&all, BUFSIZ), 1, BUFSIZ, file);
	if (ferror(file))
		rc = fail(err);
	else if (all.len > CRONTAB_BYTES_MOST)
		rc = cmd_error(err, RK_FAILED, nullptr,
			       "it is larger than 16 MiB");
	(void)fclose(file);
	*len = all.len;
	*text = rc ? nullptr : mem_alloc(all.len + 1, 1);
	if (!rc && all.len > 0)
		memcpy(*text, all.data, all.len);
	bytes_close(&all);
	return rc;
}

enum rk_code
source_load(const char *path, char **text, size_t *len, struct rk_error *err)
{
	uid_t ignored;

	return load(path, nullptr, text, len, &ignored, err);
}

bool
source_is_trusted(const struct crontab *t, uid_t user)
{
	return t->writer == 0 || t->writer == user;
}

/* `t` is the file `path`, parsed with users. */
static bool
has_users(const struct crontab *t, const char *path)
{
	struct path ignored;

	for (size_t i = 0; i < t->variable_count; i++) {
		if (strcmp(t->variables[i].name, CRONTAB_VARIABLE) == 0)
			return true;
	}
	return t->duty != nullptr || cron_find_installed(path, &ignored);
}

enum rk_code
source_open(struct crontab *t, const char *path, const char *owner,
	    struct rk_error *err)
{
	const char *const source = path != nullptr ? path : "crontab -l";
	const char *const spooled =
		path != nullptr ? cron_spool_owner(path) : nullptr;
	char *text = nullptr;
	uid_t writer = ANY_USER;
	size_t len = 0;

	if (load(path, owner, &text, &len, &writer, err))
		return RK_FAILED;
	if (path != nullptr && spooled == nullptr) {
		crontab_parse(t, source, nullptr, mem_dup(text, len + 1), len);
		if (has_users(t, path)) {
			t->writer = writer;
			mem_free(text);
			return RK_OK;
		}
		crontab_close(t);
	}
	if (spooled != nullptr)
		owner = spooled;
	crontab_parse(t, source, owner != nullptr ? owner : source_user(), text,
		      len);
	t->writer = writer;
	return RK_OK;
}
