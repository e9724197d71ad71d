/* reader_moved.c - tell damage from the work of a running member.
 *
 * A member frees the entries that it forgets, which then read as zeros. It also
 * removes snapshots and reuses segments that a reader may have open. So before
 * a reader reports damage, it checks that its source is still what it was. */

#include <inttypes.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>

#include "base/error.h"
#include "disk/offline/reader.h"
#include "disk/store/history_files.h"

struct path
reader_home(const char *file)
{
	struct path copy = path_printf("%s", file);

	return path_join(dirname(copy.text), "..");
}

const struct part *
reader_find_part(const struct history_files *parts, int fd)
{
	struct stat own, other;

	for (size_t i = 0; i < parts->count; i++) {
		if (fstat(fd, &own) == 0 &&
		    fstat(parts->items[i].fd, &other) == 0 &&
		    own.st_dev == other.st_dev && own.st_ino == other.st_ino)
			return &parts->items[i];
	}
	return nullptr;
}

static bool
has_suffix(const char *path, const char *suffix)
{
	const char *dot = strrchr(path, '.');

	return dot != nullptr && strcmp(dot, suffix) == 0;
}

static bool
has_zero_at(int fd, uint64_t offset)
{
	struct rk_error ignored;
	size_t got;
	char byte;

	return !file_read_at(fd, &byte, 1, offset, &got, &ignored) &&
	       got == 1 && byte == '\0';
}

/* Whether the file `path` begins with zeros in place of lines that the member
 * of `home` has forgotten, and of no others. */
static bool
is_freed(const char *path, struct source *home)
{
	const struct beginning *begin = &home->snapshot.begin;
	struct history_files parts = {};
	const struct part *part = nullptr;
	struct rk_error ignored;
	bool is_hole;
	int fd;

	if (!(has_suffix(path, ".ndjson") || has_suffix(path, ".data")) ||
	    file_open(path, FILE_READ, &fd, &ignored))
		return false;
	is_hole = has_zero_at(fd, 0) && !source_find_snapshot(home, &ignored) &&
		  begin->offset > 0;
	if (is_hole && !history_files_open(home->path, begin, UINT64_MAX,
					   FILE_READ, &parts, &ignored))
		part = reader_find_part(&parts, fd);
	if (part != nullptr && (part->from >= begin->offset ||
				has_zero_at(fd, begin->offset - part->from)))
		is_hole = false;
	parts_close(&parts);
	file_close(fd);
	return is_hole;
}

enum rk_code
reader_check_file(const struct reader *r, enum rk_code rc, struct rk_error *err)
{
	const char *path = r->source.path;
	struct rk_error ignored;
	struct source home;

	if (rc != RK_CORRUPT || r->source.identity.node != 0 || r->is_backup)
		return rc;
	source_init(&home, reader_home(path).text);
	if (source_identify(&home, &ignored) == RK_OK) {
		if (is_freed(path, &home))
			rc = error_set(err, RK_ABSENT,
				       "%s: the entries before %" PRIu64
				       " were forgotten, and their space freed",
				       path, home.snapshot.begin.index);
		else if (file_find(path, &ignored) == RK_ABSENT)
			rc = error_set(err, RK_ABSENT,
				       "%s: removed during the read", path);
		else if (has_suffix(path, ".json") &&
			 source_is_superseded(path, &r->source.snapshot))
			rc = error_set(
				err, RK_ABSENT,
				"%s: entries were forgotten during the read",
				path);
	}
	source_close(&home);
	if (rc == RK_CORRUPT)
		return rc;
	return error_hint(err, "read the data directory instead");
}

enum rk_code
reader_check_unmoved(const struct reader *r, rk_index first, enum rk_code rc,
		     struct rk_error *err)
{
	rk_index now = r->first; /* reader_recover() may have changed it. */
	struct rk_error ignored;
	struct reader *again;

	if (rc == RK_CORRUPT && now == first && r->source.identity.node != 0 &&
	    reader_open(r->source.path, false, &again, &ignored) == RK_OK) {
		now = again->first;
		rk_reader_close(reader_handle(again));
	}
	if (now <= first)
		return reader_check_file(r, rc, err);
	return error_set(err, RK_ABSENT,
			 "%s: the entries before %" PRIu64
			 " were forgotten during the read",
			 r->source.path, now);
}

bool
reader_may_be_empty(const char *path)
{
	struct rk_error ignored;
	struct source home;
	bool may_be;

	source_init(&home, reader_home(path).text);
	may_be = has_suffix(path, ".ndjson") &&
		 !source_identify(&home, &ignored) &&
		 !source_find_snapshot(&home, &ignored) &&
		 !home.has_bad_snapshot;
	source_close(&home);
	return may_be;
}
