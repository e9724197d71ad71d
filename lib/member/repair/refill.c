/* refill.c - get a snapshot from another member, if this one has lost its
 * own. */

#include <signal.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/file.h"
#include "disk/offline/archive.h"
#include "disk/offline/saved.h"
#include "disk/store/erasing.h"
#include "disk/store/log_salvage.h"
#include "member/repair/refill.h"
#include "member/snapshots/witness_snapshot.h"

/* How long to ask the other members, which may just be starting, and the pause
 * between two rounds. */
#define WAIT_MAX_MS 10000
#define PAUSE_MS    200

/* How long a member may take for a snapshot, and a download may stall. */
#define STALL_MS 30000

/* A snapshot that is being written to a file. */
struct download {
	int fd;
	uint64_t offset;
	/* For a witness: the header, after which the download ends. */
	struct bytes *head;
	bool has_head;
	bool is_done;
	struct rk_error err; /* The first error; code RK_OK: none. */
};

static bool
on_data(void *user, struct outbound_call *call, struct slice piece)
{
	struct download *d = user;

	(void)call;
	if (d->head != nullptr) {
		d->has_head = witness_snapshot_collect(d->head, piece);
		return !d->has_head;
	}
	if (file_write(d->fd, piece.data, piece.len, d->offset, &d->err))
		return false;
	d->offset += piece.len;
	return true;
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct download *d = user;
	char leader[LIMIT_URL_BYTES];

	(void)call;
	d->is_done = true;
	if (d->err.code)
		return; /* The error is from this member's own disk. */
	if (d->has_head)
		return;
	if (reply->outcome != OUTBOUND_OK)
		error_set(&d->err, RK_UNREACHABLE, "%s", reply->why);
	else if (reply->status != 200)
		problem_decode(reply->status, reply->body, &d->err, leader);
}

/* Whether the member is asked to stop. The reactor is not running yet, so
 * SIGTERM and SIGINT stay pending. */
static bool
is_stop_pending(const struct node *n)
{
	sigset_t waiting;

	if (n->ending.must_stop != nullptr)
		return atomic_load(n->ending.must_stop);
	return sigpending(&waiting) == 0 &&
	       (sigismember(&waiting, SIGTERM) == 1 ||
		sigismember(&waiting, SIGINT) == 1);
}

/* Wait for the download to finish. Cancel it if this member must stop. */
static void
wait_for_download(struct node *n, struct download *d,
		  struct outbound_call *call)
{
	while (!d->is_done) {
		outbound_wait(n->out, PAUSE_MS);
		if (!d->is_done && is_stop_pending(n))
			outbound_cancel(call);
	}
}

static enum rk_code
ask(struct node *n, struct download *d, const char *method, const char *url,
    const char *path)
{
	struct outbound_request request = {
		.method = method,
		.url = url,
		.path = path,
		.lane = LANE_STATUS,
		.stall_ms = STALL_MS,
		.user = d,
		.done = on_done,
		.data = d->fd >= 0 || d->head != nullptr ? on_data : nullptr,
	};

	d->is_done = false;
	d->err.code = RK_OK;
	wait_for_download(n, d, node_ask(n, request));
	return d->err.code;
}

/* RK_DENIED if an entry of `theirs`, from `from` on, contradicts this log. */
static enum rk_code
compare_entries(const struct log_salvage *own, const struct archive *theirs,
		rk_index from, struct rk_error *err)
{
	const rk_index commit = log_salvage_state(own).commit;
	struct archive_cursor c = {};
	struct line line = {};
	struct slice text;
	enum rk_code rc = archive_seek(theirs, from, &c, err);

	while (!rc && line.index < commit) {
		rc = archive_next(&c, &text, &line, err);
		if (rc || text.len == 0)
			break;
		if (log_salvage_is_foreign(own, &line))
			rc = error_set(err, RK_DENIED,
				       "keep this directory: entry %" PRIu64
				       " of its snapshot differs from what is "
				       "committed here",
				       line.index);
	}
	archive_cursor_close(&c);
	return rc;
}

/* The snapshot `s`, in the file `path`, will replace this member's history and
 * perhaps its log. It is no copy of them if the others have lost committed
 * entries, and have gone on without. */
static enum rk_code
check_same_log(const struct node *n, const struct saved *s, const char *path,
	       struct rk_error *err)
{
	struct snapshot_header newest = {};
	struct log_salvage *own = nullptr;
	struct archive theirs;
	size_t skipped;
	enum rk_code rc =
		snapshot_newest(n->dir, false, &newest, &skipped, err);

	if (rc == RK_ABSENT || rc == RK_CORRUPT)
		memset(&newest, 0, sizeof newest);
	else if (rc)
		return rc;
	rc = log_salvage_open(n->dir, &n->identity, &newest, &own, err);
	if (!rc)
		rc = archive_open(path, s->line.len,
				  s->line.len + s->header.bytes, &theirs, err);
	if (!rc) {
		rc = compare_entries(own, &theirs, newest.meta.last.index, err);
		archive_close(&theirs);
	}
	log_salvage_free(own);
	snapshot_header_close(&newest);
	return rc;
}

/* Data that the others have erased may still be in this member's log. Note that
 * before their snapshot `h` is stored, as it hides the entries that say so. */
static enum rk_code
note_erased(const struct node *n, const struct snapshot_header *h,
	    struct rk_error *err)
{
	struct erased_list list = {};
	enum rk_code rc;

	if (h->erased.len == 0)
		return RK_OK;
	rc = erasing_read(n->dir, &list, err);
	if (!rc)
		rc = erasing_write(n->dir, &list, err);
	erased_close(&list);
	return rc;
}

/* Check the snapshot in the file `path`, which is open as `fd`, and store it in
 * the data directory. */
static enum rk_code
store_snapshot(struct node *n, const char *path, int fd, rk_index base,
	       struct rk_error *err)
{
	struct rk_saved *handle;
	struct saved *s;
	enum rk_code rc;

	rc = rk_saved_open(fd, "the snapshot", &handle, err);
	if (rc)
		return rc;
	s = saved_of(handle);
	s->is_scratch = true; /* The disk may have no room for two copies. */
	if (strcmp(s->header.cluster, n->self.cluster) != 0)
		rc = error_set(err, RK_DENIED,
			       "the snapshot belongs to cluster %s",
			       s->header.cluster);
	else if (s->header.meta.last.index < base)
		rc = error_set(err, RK_ABSENT, "its snapshot ends at %" PRIu64,
			       s->header.meta.last.index);
	else
		rc = check_same_log(n, s, path, err);
	if (!rc)
		rc = note_erased(n, &s->header, err);
	if (!rc)
		rc = restore_take_saved(s, n->dir, &s->header, err);
	if (!rc)
		trace_line(n->trace, TRACE_INFO,
			   "took over its snapshot at %" PRIu64 ", %" PRIu64
			   " bytes",
			   s->header.meta.last.index, s->header.bytes);
	rk_saved_close(handle);
	return rc;
}

/* For a witness: get only the header. */
static enum rk_code
refill_bare(struct node *n, const char *url, rk_index base,
	    struct rk_error *err)
{
	struct bytes head = {};
	struct download d = {.fd = -1, .head = &head};
	struct snapshot_header h = {};
	enum rk_code rc = ask(n, &d, "GET", url, "/v1/snapshots/latest");

	*err = d.err;
	if (!rc)
		rc = witness_snapshot_decode(n, &head, &h, err);
	if (!rc && h.meta.last.index < base)
		rc = error_set(err, RK_ABSENT, "its snapshot ends at %" PRIu64,
			       h.meta.last.index);
	if (!rc)
		rc = note_erased(n, &h, err);
	if (!rc)
		rc = snapshot_take(n->dir, nullptr, &h, err);
	snapshot_header_close(&h);
	bytes_close(&head);
	return rc ? error_wrap(err, "%s", node_show_url(n, url).text) : RK_OK;
}

/* Get a snapshot from the member at `url`. `path` is a temporary file. */
static enum rk_code
refill_from(struct node *n, const char *url, const char *path, rk_index base,
	    struct rk_error *err)
{
	struct download d = {.fd = -1};
	enum rk_code rc;

	/* Ask the member for a new snapshot, as its last one may end before
	 * this log begins. If it cannot take one, its last one may still be
	 * enough. */
	rc = ask(n, &d, "POST", url, "/v1/snapshots?level=stale");
	if (rc == RK_UNREACHABLE)
		return error_set(err, rc, "%s: %s", node_show_url(n, url).text,
				 d.err.text);
	if (n->settings.witness != 0)
		return refill_bare(n, url, base, err);
	if (file_open_empty(path, &d.fd, err))
		return err->code;
	rc = ask(n, &d, "GET", url, "/v1/snapshots/latest");
	*err = d.err;
	if (!rc)
		rc = store_snapshot(n, path, d.fd, base, err);
	file_close(d.fd);
	return rc ? error_wrap(err, "%s", node_show_url(n, url).text) : RK_OK;
}

enum rk_code
refill_once(struct node *n, const char *url, rk_index base,
	    struct rk_error *err)
{
	struct path path = path_join(n->dir, "refill.part");
	enum rk_code rc = refill_from(n, url, path.text, base, err);
	struct rk_error why;

	/* If this fails, the file merely wastes space. */
	if (file_remove(path.text, &why) && !rc)
		trace_line(n->trace, TRACE_WARNING, "%s", why.text);
	return rc;
}

/* Ask each other member once, until one has sent a snapshot. */
static enum rk_code
ask_all(struct node *n, rk_index base, struct rk_error *err)
{
	size_t i;

	for (i = 0; i < n->addresses.count && !is_stop_pending(n); i++) {
		const struct member_address *a = &n->addresses.members[i];

		if (a->id != n->self.id && !a->witness &&
		    refill_once(n, a->url, base, err) == RK_OK)
			return RK_OK;
	}
	return err->code;
}

enum rk_code
refill(struct node *n, rk_index base, struct rk_error *err)
{
	uint64_t until_ms = clock_now_ms() + WAIT_MAX_MS;
	enum rk_code rc;

	error_set(err, RK_ABSENT, "there is no other member");
	while ((rc = ask_all(n, base, err)) && n->addresses.count > 1 &&
	       clock_now_ms() < until_ms && !is_stop_pending(n))
		outbound_wait(n->out, PAUSE_MS);
	return rc;
}
