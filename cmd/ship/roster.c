/* roster.c - what --many remembers of a pattern: its first run, and its logs.
 */

#include "ship/roster.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/hash.h"
#include "base/mem.h"
#include "ship/state.h"

#define HEADER       "raft-ship roster 1 %08x\n"
#define ROSTER_BYTES (1 << 30) /* A larger file is damaged. */

/* An even number, so that a sum which begins with 1 is never 0. */
static uint64_t
hash_path(const char *path)
{
	return hash_bytes(path, strlen(path)) << 1;
}

/* False: the file is damaged. */
static bool
load(struct roster *r, FILE *from, void (*log)(void *user, const char *path),
     void *user)
{
	const struct stamp stamp = logfile_stamp(r->file);
	char *text = nullptr;
	const char *at;
	struct stat st;
	unsigned sum;
	size_t len;

	if (fscanf(from, HEADER, &sum) != 1 || fstat(fileno(from), &st) < 0 ||
	    st.st_size > ROSTER_BYTES)
		return false;
	text = mem_alloc((size_t)st.st_size + 1, 1);
	len = fread(text, 1, (size_t)st.st_size, from);
	if (len > 0 && crc32c(0, text, len) == sum) {
		r->since_ns = strtoll(text, nullptr, 10);
		r->looked_ns = stamp.mtime_ns;
		r->saved = 1;
		for (at = strchr(text, '\0') + 1; at < text + len;
		     at = strchr(at, '\0') + 1) {
			r->saved += hash_path(at);
			log(user, at);
		}
	}
	mem_free(text);
	return r->saved != 0;
}

enum rk_code
roster_open(struct roster *r, const char *base, const char *pattern,
	    void (*log)(void *user, const char *path), void *user,
	    struct rk_error *err)
{
	const struct path file =
		path_printf("%s/.roster.%016" PRIx64, base,
			    hash_bytes(pattern, strlen(pattern)));
	bool is_whole;
	FILE *from;

	*r = (struct roster){.file = mem_strdup(file.text),
			     .since_ns = logfile_now_ns()};
	from = fopen(file.text, "r");
	if (from == nullptr)
		return errno == ENOENT ? RK_OK : state_fail(file.text, err);
	is_whole = load(r, from, log, user);
	fclose(from);
	return is_whole ? RK_OK
			: cmd_error(err, RK_CORRUPT,
				    "it is made anew; no line is repeated, but "
				    "new logs are shipped as in a first run",
				    "%s is damaged", file.text);
}

void
roster_close(struct roster *r)
{
	mem_free(r->file);
}

/* Runs from cron may overlap, so each writes a temporary file of its own. */
static enum rk_code
replace(const char *file, const char *text, size_t len, struct rk_error *err)
{
	struct path new = path_printf("%s.XXXXXX", file), copy = new;
	const char *const base = dirname(copy.text);
	const int fd = state_make_dirs(base) ? mkstemp(new.text) : -1;
	enum rk_code rc = RK_OK;

	if (fd < 0)
		return state_fail(base, err);
	state_keep_owner(fd, base);
	if (dprintf(fd, HEADER, crc32c(0, text, len)) < 0 ||
	    cmd_write_all(fd, text, len) < len ||
	    !cmd_publish(fd, new.text, file)) {
		rc = state_fail(file, err);
		unlink(new.text);
	}
	close(fd);
	return rc;
}

enum rk_code
roster_save(struct roster *r, const char *const *paths, size_t count,
	    struct rk_error *err)
{
	uint64_t hash = 1;
	char *text = nullptr;
	enum rk_code rc;
	size_t len, i;
	FILE *to;

	for (i = 0; i < count; i++)
		hash += hash_path(paths[i]);
	if (hash == r->saved)
		return RK_OK;
	to = open_memstream(&text, &len);
	if (to == nullptr)
		abort();
	fprintf(to, "%" PRId64 "%c", r->since_ns, '\0');
	for (i = 0; i < count; i++)
		fwrite(paths[i], 1, strlen(paths[i]) + 1, to);
	if (ferror(to) || fclose(to) != 0)
		abort();
	rc = replace(r->file, text, len, err);
	if (!rc)
		r->saved = hash;
	free(text);
	return rc;
}

void
roster_touch(const struct roster *r)
{
	if (r->saved != 0)
		(void)utimensat(AT_FDCWD, r->file, nullptr,
				AT_SYMLINK_NOFOLLOW);
}
