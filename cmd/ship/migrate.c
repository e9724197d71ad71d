/* migrate.c - take over the state of raft-ship 0.5.0. */

#include "ship/migrate.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "shared/expired.h"
#include "ship/route.h"
#include "ship/send.h"

#define TEXT_BYTES  512
#define PIECE_BYTES (16 << 20)

struct note {
	int64_t start;
	uint64_t
		acknowledged; /* Entries from `start` on, if it is inherited. */
	uint32_t sum;
};

/* A file that does not exist is empty. The newest one tells the time of the
 * last run: an archive from after that has lines that 0.5.0 has never seen. */
static enum rk_code
read_text(struct state *s, const char *name, char *to, size_t size,
	  struct rk_error *err)
{
	const struct path path = path_join(s->dir.text, name);
	struct file f;

	memset(to, 0, size);
	if (!logfile_init(&f, path.text, NAMING_OTHER, nullptr))
		return errno == ENOENT ? RK_OK : state_fail(path.text, err);
	if (s->archives_ns < f.stamp.mtime_ns)
		s->archives_ns = f.stamp.mtime_ns;
	logfile_read(&f, 0, to, size - 1);
	logfile_close(&f);
	errno = f.error;
	return f.error != 0 ? state_fail(path.text, err) : RK_OK;
}

/* SECONDS.NANOSECONDS; the stat of uutils has left out the fraction. */
static int64_t
parse_time(const char *text)
{
	char *end;
	const uint64_t seconds = strtoull(text, &end, 10);

	return (int64_t)(seconds * SECOND_NS +
			 (*end == '.' ? strtoull(end + 1, nullptr, 10) : 0));
}

static uint64_t
parse_field(const char *text, const char *name)
{
	const char *line = strstr(text, name);

	return line != nullptr ? strtoull(line + strlen(name), nullptr, 10) : 0;
}

/* The last piece may be in the log beyond END. Its next lines get the numbers
 * that raft-append would give them, so the cluster drops repeats. */
static enum rk_code
read_resume(struct state *s, const char *id, struct position *p,
	    struct rk_error *err)
{
	const struct path name =
		path_printf("%s.resume.%" PRId64, id, p->note->start);
	char text[TEXT_BYTES], cluster[65], *session = p->inherited.session;
	uint64_t before, replaced;

	if (read_text(s, name.text, text, sizeof text, err))
		return err->code;
	if (text[0] == '\0')
		return RK_OK;
	before = parse_field(text, "\nbefore ");
	replaced = parse_field(text, "\nreplaced ");
	if (sscanf(text,
		   "raft-append resume 1 session %64s cluster %64s "
		   "acknowledged %" SCNu64,
		   session, cluster, &p->note->acknowledged) != 3 ||
	    before > p->note->acknowledged)
		return state_damaged(s, name.text, err);
	if (s->cluster[0] == '\0' && strcmp(cluster, "-") != 0)
		memcpy(s->cluster, cluster, sizeof cluster);
	if (before != 0 || replaced != 0)
		expired_name_successor(session, replaced, before, session);
	p->inherited.seq = p->note->acknowledged + 1 - before;
	return RK_OK;
}

static enum rk_code
read_note(struct state *s, const char *name, const char *current,
	  struct position *p, struct rk_error *err)
{
	const struct path id =
		path_printf("%.*s", (int)(strrchr(name, '.') - name), name);
	char text[TEXT_BYTES], birth[32], mtime[32];
	int64_t whole;

	p->note = mem_alloc(1, sizeof *p->note);
	if (read_text(s, name, text, sizeof text, err))
		return err->code;
	if (sscanf(id.text, "%" SCNu64 "-%31s", &p->stamp.inode, birth) != 2 ||
	    sscanf(text,
		   "%" SCNd64 " %" SCNd64 " %" SCNd64 " %" SCNd64
		   " %31s %" SCNu32,
		   &p->note->start, &p->offset, &whole, &p->stamp.size_bytes,
		   mtime, &p->note->sum) != 6 ||
	    p->offset < 0 || p->offset < p->note->start ||
	    p->offset > p->stamp.size_bytes)
		return state_damaged(s, name, err);
	p->stamp.birth_ns = parse_time(birth);
	p->stamp.mtime_ns = parse_time(mtime);
	if (p->note->start < 0)
		p->phase = PHASE_SKIPPED;
	else if (strcmp(id.text, current) == 0)
		p->phase = PHASE_LIVE;
	else if (p->offset < p->stamp.size_bytes)
		p->phase = PHASE_ROTATED;
	else
		p->phase = PHASE_FINISHED;
	if (p->phase == PHASE_ROTATED ||
	    (p->phase == PHASE_LIVE && p->offset < whole))
		return read_resume(s, id.text, p, err);
	return RK_OK;
}

static int
by_age(const void *x, const void *y)
{
	const struct position *a = x, *b = y;

	if ((a->phase == PHASE_LIVE) != (b->phase == PHASE_LIVE))
		return a->phase == PHASE_LIVE ? 1 : -1;
	return (a->stamp.mtime_ns > b->stamp.mtime_ns) -
	       (a->stamp.mtime_ns < b->stamp.mtime_ns);
}

static int
is_note(const struct dirent *e)
{
	return fnmatch("*.note", e->d_name, 0) == 0;
}

static enum rk_code
read_notes(struct state *s, const char *log, const char *current,
	   struct rk_error *err)
{
	struct dirent **names;
	const int count = scandir(s->dir.text, &names, is_note, nullptr);
	enum rk_code rc = RK_OK;
	struct path target;

	if (count < 0)
		return state_fail(s->dir.text, err);
	if (route_resolve(log, &target))
		log = target.text;
	s->positions = mem_alloc((size_t)count, sizeof *s->positions);
	for (; s->count < (size_t)count; s->count++) {
		struct position *p = &s->positions[s->count];

		p->path = mem_strdup(log);
		if (!rc)
			rc = read_note(s, names[s->count]->d_name, current, p,
				       err);
		free(names[s->count]);
	}
	free(names);
	qsort(s->positions, s->count, sizeof *s->positions, by_age);
	return rc;
}

enum rk_code
migrate_read(struct state *s, const char *log, struct rk_error *err)
{
	const struct path files = path_join(s->dir.text, "files");
	char current[TEXT_BYTES];

	if (read_text(s, "files", current, 1, err) || /* For its time. */
	    read_text(s, "current", current, sizeof current, err) ||
	    read_text(s, "cluster", s->cluster, sizeof s->cluster, err) ||
	    read_text(s, "missed", s->missed, sizeof s->missed, err))
		return err->code;
	current[strcspn(current, "\n")] = '\0';
	s->cluster[strcspn(s->cluster, "\n")] = '\0';
	if (read_notes(s, log, current, err))
		return err->code;
	if (s->archives_ns == INT64_MIN)
		s->archives_ns = INT64_MAX; /* This is the first run. */
	/* 0.5.0 cannot write a directory. It would append all lines again. */
	unlink(files.text);
	if (mkdir(files.text, 0700) < 0 && errno != EEXIST)
		return state_fail(files.text, err);
	return RK_OK;
}

/* The offsets of a note include the NULs at the beginning of a file. */
bool
migrate_has_tail(struct file *f, const struct position *p)
{
	const size_t len = logfile_window_len(p->stamp.size_bytes);
	char window[FILE_WINDOW];

	return logfile_load(f) &&
	       logfile_peek(f,
			    p->stamp.size_bytes - (int64_t)len - f->nul_bytes,
			    window, len) &&
	       state_cksum(window, len) == p->note->sum;
}

/* The end of the entries that the last piece has had acknowledged. */
static int64_t
acknowledged_end(const struct position *p)
{
	const int64_t left = p->stamp.size_bytes - p->note->start;
	const size_t size = left < PIECE_BYTES ? (size_t)left : PIECE_BYTES;
	char *piece = mem_alloc(size, 1);
	const size_t len = logfile_read(
		p->file, p->note->start - p->file->nul_bytes, piece, size);
	struct rk_data line;
	size_t at = 0;
	uint64_t i;

	for (i = 0; i < p->note->acknowledged && at < len; i++)
		at += send_split(piece + at, len - at, &line);
	mem_free(piece);
	return p->note->start + (int64_t)at;
}

void
migrate_position(struct position *p)
{
	if (p->inherited.seq != 0)
		p->offset = acknowledged_end(p);
	p->offset -= p->file->nul_bytes;
	if (p->offset < 0 || p->phase == PHASE_SKIPPED)
		p->offset = 0;
	p->tail_hash = logfile_hash_before(p->file, p->offset);
}

void
migrate_clean(const struct state *s)
{
	static const char *const old[] = {"*.note",  "*.resume.*", "piece*",
					  "current", "cluster",    "missed"};
	DIR *dir = opendir(s->dir.text);
	const struct dirent *e;
	size_t i;

	if (dir == nullptr)
		return;
	while ((e = readdir(dir)) != nullptr) {
		for (i = 0; i < LEN(old); i++) {
			if (fnmatch(old[i], e->d_name, 0) == 0)
				unlinkat(dirfd(dir), e->d_name, 0);
		}
	}
	closedir(dir);
}
