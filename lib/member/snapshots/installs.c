/* installs.c - receive a snapshot from the leader, check it and install it.
 *
 * install_chunk() writes each chunk to a sink on disk. After the last chunk the
 * janitor verifies the bytes that existed before, and renames the files into
 * place (check_some). The core is notified (received); if it wants the
 * snapshot, the log is emptied and the janitor opens a new state machine
 * (install_switch).
 *
 * A snapshot of another log must never exist here. So it is accepted only if it
 * contains the last entry that is committed here.
 *
 * The old history stays until the snapshot is complete. A snapshot that does
 * not fit beside it is refused: it would only fill the host's disk. */

#include <assert.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "disk/offline/archive.h"
#include "disk/store/erasing.h"
#include "disk/store/history_files.h"
#include "member/cluster/diverged.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/members.h"
#include "member/cluster/peers.h"
#include "member/history/from_snapshot.h"
#include "member/history/scrub.h"
#include "member/node/node.h"
#include "member/snapshots/erase.h"
#include "member/snapshots/installs.h"
#include "member/snapshots/snapshots.h"
#include "member/snapshots/witness_snapshot.h"
#include "member/storage/disk.h"

/* After reading back a piece, pause for three times as long: reading gigabytes
 * at once would keep a processor and the disk busy for seconds. */
#define PAUSE_FACTOR 3
/* The first piece is slow, as it waits for a sync. */
#define PAUSE_MAX_MS 100

/* Reply after this time even if the check is not done: it may take minutes, and
 * the leader gives up on a member that does not reply. */
#define REPLY_MS 5000

/* The last entry that was committed here when the last chunk arrived, and the
 * incarnation of the leader that sent it. */
struct landmark {
	struct log_end at;
	uint64_t time_ms; /* 0: there is no such entry, or it cannot be read. */
	/* A leader lacked this entry, so a snapshot must prove that it has
	 * it. */
	bool is_disputed;
	char leader[MEMBER_INCARNATION];
};

struct installs {
	struct snapshot_sink *sink;   /* Null: nothing is being received. */
	struct message_snapshot what; /* The snapshot that the sink receives. */
	bool finishing;               /* All bytes are received; verifying. */
	struct landmark landmark;     /* Valid if finishing. */
	/* When to check the next piece; 0: the janitor is checking one. */
	uint64_t check_ms;
	/* The index of the last snapshot that was refused for lack of disk
	 * space. */
	rk_index refused_index;
	/* How much more free space the sink needs, as of the last chunk. */
	uint64_t lacking_bytes;
	/* The pending reply to the last chunk; none if `to` is 0. It is sent
	 * once `reply_seq` is on disk, which is 0 while unknown. */
	struct message reply;
	uint64_t reply_ms; /* While finishing: the reply's deadline. */
	uint64_t reply_seq;
	size_t switches; /* The number of switches in progress. */
	/* A witness has no sink: the header line so far, and what it makes of
	 * it. */
	struct bytes head;
	struct snapshot_header bare;
};

/* ---- detecting a snapshot of another log ---- */

static struct landmark
landmark_find(struct node *n)
{
	rk_index commit = core_commit(n->core);
	struct landmark l = {.at = {commit, core_term_at(n->core, commit)}};

	if (commit != 0)
		l.time_ms = node_entry_time_ms(n, commit);
	l.is_disputed = diverged_last(n) > 0;
	memcpy(l.leader, incarnations_leader(n), sizeof l.leader);
	return l;
}

/* Whether the snapshot has a different entry than this member at the landmark's
 * index. The result is valid only after the checksums are verified: until then
 * the payload could start with bytes from the leader of another log. A disputed
 * landmark is also missing if the snapshot starts after it. Any thread. */
static bool
landmark_is_missing(const struct landmark *l, const struct snapshot_sink *sink)
{
	struct archive_cursor c = {};
	struct archive a;
	struct slice text = {};
	struct rk_error ignored;
	struct line line;
	bool differs = l->is_disputed;

	if (l->time_ms == 0 ||
	    archive_open_parts("the snapshot", snapshot_sink_parts(sink),
			       snapshot_sink_end(sink), &a, &ignored))
		return differs;
	if (archive_seek(&a, l->at.index, &c, &ignored) == RK_OK &&
	    archive_next(&c, &text, &line, &ignored) == RK_OK &&
	    text.len != 0 && line.index == l->at.index)
		differs = line.term != l->at.term || line.time_ms != l->time_ms;
	archive_cursor_close(&c);
	archive_close(&a);
	return differs;
}

/* ---- the transfer ---- */

void
installs_open(struct node *n)
{
	n->installs = mem_alloc(1, sizeof *n->installs);
}

void
installs_close(struct node *n)
{
	snapshot_sink_free(n->installs->sink);
	bytes_close(&n->installs->head);
	snapshot_header_close(&n->installs->bare);
	mem_free(n->installs);
}

static void
close_sink(struct installs *i)
{
	snapshot_sink_free(i->sink);
	i->sink = nullptr;
}

/* ---- replies ---- */

static struct message
make_reply(const struct message *m)
{
	return (struct message){.type = MESSAGE_SNAPSHOT_REPLY,
				.from = m->to,
				.to = m->from,
				.stream = m->stream,
				.request = m->request,
				.as.snapshot_reply.transfer =
					m->as.snapshot.transfer};
}

static void
reply_offset(struct node *n, struct message reply, uint64_t offset)
{
	if (reply.to == 0)
		return;
	reply.term = core_term(n->core);
	reply.as.snapshot_reply.offset = offset;
	peers_reply(n, &reply);
}

/* Tell the leader why the snapshot was not stored. RK_CORRUPT: it must be sent
 * again from the start. RK_DENIED: it belongs to another log, and is refused.
 * RK_REJECTED: the disk is full, and the leader may retry later. After any
 * other error this member exits, as its disk has failed. */
static void
fail(struct node *n, struct message reply, struct rk_error *err)
{
	if (err->code == RK_CORRUPT) {
		trace_line(n->trace, TRACE_WARNING,
			   "restarting the snapshot transfer: %s", err->text);
		reply_offset(n, reply, 0);
		return;
	}
	if (err->code == RK_DENIED) {
		diverged_note(n, 0);
		diverged_reject_leader(n, n->installs->landmark.leader);
		install_forget(n);
		peers_refuse(n, &reply, PROBLEM_CONFLICT, err->text);
		return;
	}
	error_wrap(err, "receive a snapshot");
	if (err->code == RK_REJECTED) {
		space_note(n, &n->apply.is_unreceived, true, err->text);
		peers_refuse(n, &reply, PROBLEM_DISK_FULL, err->text);
		return;
	}
	node_fail(n, err);
	peers_refuse(n, &reply, PROBLEM_INTERNAL, err->text);
}

/* ---- the last chunk ---- */

struct finish_job {
	struct snapshot_sink *sink;
	/* The sink writes to the history, so nothing is applied meanwhile. */
	bool in_history;
	struct landmark landmark;
	bool done; /* All pieces are verified. */
	uint64_t elapsed_us;
	struct snapshot_header header; /* Valid if done without an error. */
};

static enum rk_code
run_finish(void *job, const char *dir, struct rk_error *err)
{
	struct finish_job *f = job;
	uint64_t start_us = clock_now_us();
	enum rk_code rc = snapshot_sink_check(f->sink, &f->done, err);

	(void)dir;
	f->elapsed_us = clock_now_us() - start_us;
	if (rc || !f->done)
		return rc;
	if (landmark_is_missing(&f->landmark, f->sink))
		return error_set(
			err, RK_DENIED,
			"the snapshot lacks entry %" PRIu64
			", which is committed here: it belongs to another log",
			f->landmark.at.index);
	return snapshot_sink_finish(f->sink, &f->header, err);
}

/* Take the pending reply out of `i`. */
static struct message
take_reply(struct installs *i)
{
	struct message reply = i->reply;

	i->reply = (struct message){};
	return reply;
}

/* The snapshot exists: tell the core. If the core wants to install it,
 * install_switch() is called. */
static void
received(struct node *n, struct snapshot_header *h)
{
	struct step_extra extra = {.received = h};
	struct event ev = {.type = EVENT_SNAPSHOT_RECEIVED,
			   .as.snapshot_received = h->meta};

	trace_line(n->trace, TRACE_INFO,
		   "received the snapshot at %" PRIu64 ", %" PRIu64 " bytes",
		   h->meta.last.index, h->bytes);
	/* If it was not installed, the log is already past it. The core reports
	 * that at the leader's next request. */
	if (node_step(n, &ev, &extra) || !extra.is_installed)
		reply_offset(n, take_reply(n->installs), 0);
}

static void
done_finish(struct node *n, void *job, struct rk_error *err)
{
	struct finish_job *f = job;
	struct installs *i = n->installs;
	uint64_t pause_ms;

	assert(i->finishing);
	assert(i->sink == f->sink);
	if (!err->code && !f->done) {
		/* In the history, these are the bytes not read since
		 * startup. */
		pause_ms = f->in_history
				   ? 0
				   : clock_ms_up(PAUSE_FACTOR * f->elapsed_us);
		if (pause_ms > PAUSE_MAX_MS)
			pause_ms = PAUSE_MAX_MS;
		i->check_ms = n->now_ms + pause_ms;
		return;
	}
	i->finishing = false;
	i->sink = nullptr;
	if (f->in_history)
		n->apply.is_paused = false;
	snapshot_sink_free(f->sink);
	if (!n->ending.is_closing && err->code)
		fail(n, take_reply(i), err);
	else if (!n->ending.is_closing)
		received(n, &f->header);
	snapshot_header_close(&f->header);
}

static enum rk_code
run_store_bare(void *job, const char *dir, struct rk_error *err)
{
	struct finish_job *f = job;

	return snapshot_take(dir, nullptr, &f->header, err);
}

/* The header replaces the entry that erases data, if there is one. So it waits
 * until the erasure is noted on disk, and the log has a new segment: the older
 * ones are removed, and must not get entries that a data member lacks. */
static void
store_bare(struct node *n)
{
	struct installs *i = n->installs;
	struct finish_job f = {.done = true, .header = i->bare};

	if (erasures_taint_log(&n->erasures))
		return;
	i->bare = (struct snapshot_header){};
	node_submit(n, run_store_bare, done_finish, &f, sizeof f);
}

/* Have the janitor verify the next piece, and finish the snapshot after the
 * last one. */
static void
check_some(struct node *n)
{
	struct installs *i = n->installs;
	struct finish_job f = {.sink = i->sink,
			       .in_history = snapshot_sink_is_history(i->sink),
			       .landmark = i->landmark};

	i->check_ms = 0;
	node_submit(n, run_finish, done_finish, &f, sizeof f);
}

/* ---- chunks ---- */

/* Whether `m` is a chunk of the snapshot that is being received. The sender
 * does not matter, as the bytes are the same: a new leader resumes where the
 * old one stopped. */
static bool
is_same(const struct installs *i, const struct message_snapshot *m)
{
	return i->what.meta.last.index == m->meta.last.index &&
	       i->what.meta.last.term == m->meta.last.term &&
	       i->what.total_bytes == m->total_bytes &&
	       i->what.total_crc32c == m->total_crc32c;
}

/* Whether to receive the snapshot into this member's history, so that only the
 * missing part is sent. If the member then restarts, it truncates its history,
 * and the received part is lost. So a history that is only a small part of the
 * snapshot is sent again, which adds less than a tenth to the transfer. A
 * damaged history would stay damaged. */
static bool
should_reuse_history(const struct node *n, uint64_t total_bytes)
{
	const struct history *h = machine_history(n->machine);

	return n->installs->switches == 0 && !machine_is_pending(n->machine) &&
	       scrub_trouble(n) == nullptr &&
	       history_bytes(h) - history_beginning(h)->offset >
		       total_bytes / 12;
}

static enum rk_code
open_sink(struct node *n, const struct message *m, struct rk_error *err)
{
	struct history *h = machine_history(n->machine);
	const struct message_snapshot *s = &m->as.snapshot;
	struct snapshot_history own = {};
	struct installs *i = n->installs;
	enum rk_code rc = RK_OK;
	bool reuses;

	if (i->sink != nullptr && is_same(i, s))
		return RK_OK;
	/* The core has checked that this snapshot is from the current
	 * leader. */
	close_sink(i);
	own.bytes = history_verified(h, &own.crc32c);
	if (!history_is_split(h))
		own.path = history_path(h);
	reuses = should_reuse_history(n, s->total_bytes);
	if (reuses)
		rc = history_flush(h, err);
	/* Pass all files: the snapshot depends on them, so the sink syncs
	 * them. */
	reuses = reuses && history_copy_parts(h, 0, UINT64_MAX, &own.parts);
	if (reuses)
		history_sums(h, own.bytes, own.crc32c, &own.sums);
	if (!rc)
		rc = snapshot_sink_open(n->dir, s->meta.last, s->total_bytes,
					s->total_crc32c,
					reuses ? &own : nullptr, &i->sink, err);
	parts_close(&own.parts);
	sums_close(&own.sums);
	if (rc)
		return rc;
	i->what = *s;
	/* The leader offers each new snapshot to a member without space. */
	trace_line(n->trace, n->apply.is_unreceived ? TRACE_DEBUG : TRACE_INFO,
		   "member %" PRIu64 " sends the snapshot at %" PRIu64
		   ", %" PRIu64 " bytes; %" PRIu64 " are here",
		   m->from, s->meta.last.index, s->total_bytes,
		   snapshot_sink_end(i->sink));
	return RK_OK;
}

static void
defer_reply(struct node *n, const struct message *reply)
{
	n->installs->reply = *reply;
	n->installs->reply_ms = n->now_ms + REPLY_MS;
}

/* A chunk arrived while the last one is still being processed: the leader is
 * retrying, or is sending a newer snapshot, which must wait. */
static void
chunk_while_finishing(struct node *n, const struct message *m)
{
	struct installs *i = n->installs;
	struct message reply = make_reply(m);

	if (!is_same(i, &m->as.snapshot)) {
		peers_refuse(n, &reply, PROBLEM_BUSY,
			     "another snapshot is being installed");
		return;
	}
	reply_offset(n, i->reply, i->what.total_bytes);
	defer_reply(n, &reply);
}

/* Without its lines, only the terms can show that a snapshot is of another log.
 * The times are compared at the leader's next append. */
static enum rk_code
check_bare(struct node *n, struct log_end announced, struct rk_error *err)
{
	struct installs *i = n->installs;
	struct log_end last = i->bare.meta.last;

	i->landmark = landmark_find(n);
	if (last.index != announced.index || last.term != announced.term)
		return error_set(err, RK_CORRUPT,
				 "not the snapshot that was announced");
	/* No header can settle a dispute, so that binds only one leader. */
	if (diverged_refused_another(n, i->landmark.leader))
		i->landmark.is_disputed = false;
	if (i->landmark.is_disputed || last.term < i->landmark.at.term)
		return error_set(err, RK_DENIED,
				 "the snapshot belongs to another log");
	return RK_OK;
}

/* A witness takes only the header, and then reports the snapshot as
 * installed. */
static void
chunk_for_witness(struct node *n, const struct message *m, struct slice data)
{
	const struct message_snapshot *s = &m->as.snapshot;
	struct message reply = make_reply(m);
	struct installs *i = n->installs;
	struct rk_error err;

	if (!is_same(i, s))
		i->head.len = 0;
	i->what = *s;
	if (s->offset != i->head.len ||
	    !witness_snapshot_collect(&i->head, data)) {
		reply_offset(n, reply, i->head.len);
		return;
	}
	if (witness_snapshot_decode(n, &i->head, &i->bare, &err) ||
	    check_bare(n, s->meta.last, &err)) {
		snapshot_header_close(&i->bare);
		fail(n, reply, &err);
	} else {
		i->refused_index =
			s->meta.last.index; /* If the disk is full. */
		i->finishing = true;
		defer_reply(n, &reply);
	}
	bytes_close(&i->head);
}

/* How much more free space the rest of the snapshot needs; 0 if that is not
 * known. Only the header tells which of the bytes here can be used. */
static uint64_t
measure_lack(const struct node *n)
{
	const struct installs *i = n->installs;
	uint64_t rest = i->what.total_bytes - snapshot_sink_offset(i->sink);
	uint64_t free_bytes, disk_bytes;

	if (snapshot_sink_header(i->sink) == nullptr ||
	    !file_space(n->dir, &free_bytes, &disk_bytes) ||
	    rest <= free_bytes || file_may_compress(n->dir))
		return 0;
	return rest - free_bytes;
}

/* Write the chunk at `offset`; but only the header if the rest does not fit. */
static enum rk_code
write_chunk(struct node *n, uint64_t offset, struct slice data,
	    struct rk_error *err)
{
	struct installs *i = n->installs;
	/* Chunks with other offsets are late, repeated or too early: ignore
	 * them, as the reply tells the leader the right offset. */
	bool is_next = offset == snapshot_sink_offset(i->sink) && data.len != 0;
	const uint8_t *newline;
	struct slice head = data;

	i->lacking_bytes = 0;
	if (is_next && snapshot_sink_header(i->sink) == nullptr) {
		newline = memchr(data.data, '\n', data.len);
		if (newline != nullptr)
			head.len = (size_t)(newline + 1 - data.data);
		if (snapshot_sink_write(i->sink, offset, head, err))
			return err->code;
	}
	i->lacking_bytes = measure_lack(n);
	if (!is_next || i->lacking_bytes != 0)
		return RK_OK;
	if (snapshot_sink_write(i->sink, offset, data, err))
		return err->code;
	/* A part of the header takes no space. */
	if (snapshot_sink_header(i->sink) != nullptr)
		space_note(n, &n->apply.is_unreceived, false, nullptr);
	return RK_OK;
}

static uint64_t
whole_mib(uint64_t bytes)
{
	return (bytes + (1U << 20) - 1) >> 20;
}

uint64_t
install_lacking_mib(const struct node *n)
{
	return n->apply.is_unreceived ? whole_mib(n->installs->lacking_bytes)
				      : 0;
}

void
install_chunk(struct node *n, const struct message *m,
	      const struct step_lines *chunk)
{
	const struct message_snapshot *s = &m->as.snapshot;
	struct slice data = {chunk->lines, (size_t)s->chunk_bytes};
	struct message reply = make_reply(m);
	struct installs *i = n->installs;
	enum rk_code rc;
	struct rk_error err;

	if (i->finishing || i->reply_seq != 0) {
		chunk_while_finishing(n, m);
		return;
	}
	if (n->settings.witness != 0) {
		chunk_for_witness(n, m, data);
		return;
	}
	rc = open_sink(n, m, &err);
	if (!rc)
		rc = write_chunk(n, s->offset, data, &err);
	if (!rc && snapshot_sink_header(i->sink) != nullptr &&
	    erase_from_snapshot(n, snapshot_sink_header(i->sink)) &&
	    snapshot_sink_is_history(i->sink)) {
		/* The erasure has changed the history's checksum. */
		close_sink(i);
		reply_offset(n, reply, 0);
		return;
	}
	if (!rc && snapshot_sink_offset(i->sink) >= s->total_bytes &&
	    snapshot_sink_header(i->sink) != nullptr)
		rc = erasing_admit(n->dir, snapshot_sink_header(i->sink), &err);
	if (!rc && i->lacking_bytes != 0)
		rc = error_set(&err, RK_REJECTED,
			       "it needs %" PRIu64 " MiB more than are free",
			       whole_mib(i->lacking_bytes));
	if (rc) {
		/* If the disk is full, the sink keeps its bytes. If the disk
		 * has failed, fail() stops the member. */
		i->refused_index = s->meta.last.index;
		fail(n, reply, &err);
		return;
	}
	if (snapshot_sink_offset(i->sink) < s->total_bytes) {
		reply_offset(n, reply, snapshot_sink_offset(i->sink));
		return;
	}
	i->finishing = true;
	n->apply.is_paused |= snapshot_sink_is_history(i->sink);
	i->landmark = landmark_find(n);
	i->reply_seq = 0;
	defer_reply(n, &reply);
	check_some(n);
}

/* ---- the switch ---- */

struct switch_job {
	struct snapshot_header header;
	rk_index least;  /* Older snapshots contain erased data. */
	uint64_t in_use; /* The old history is read from this byte on. */
	struct machine *machine; /* Null after a failure. */
};

static enum rk_code
run_switch(void *job, const char *dir, struct rk_error *err)
{
	struct switch_job *s = job;
	struct sums sums = {};
	struct rk_error ignored;
	enum rk_code rc;
	bool has_sums;

	snapshot_sums_load(dir, &sums);
	has_sums = snapshot_has_sums(&s->header, &sums) &&
		   sums.begin.offset == s->header.begin.offset;
	rc = from_snapshot_open(dir, &s->header, has_sums ? &sums : nullptr,
				&s->machine, err);
	sums_close(&sums);
	if (rc)
		return rc;
	if (!has_sums)
		from_snapshot_save_sums(dir, &s->header, s->machine);
	snapshot_copy_header(dir, &s->header);
	/* Ignore errors: old snapshots are also removed when the next is
	 * taken. */
	if (snapshot_prune(dir, SNAPSHOTS_KEPT, s->least, s->in_use,
			   &ignored) == RK_OK &&
	    s->header.begin.offset > s->in_use)
		(void)!history_files_free(dir, s->header.begin.offset,
					  HOLE_NEVER, &ignored);
	return RK_OK;
}

/* Replace the old state machine with the new one. Nothing was applied to either
 * of them since the core decided to install the snapshot. */
static void
swap_machine(struct node *n, struct switch_job *s)
{
	struct event ev = {.type = EVENT_APPLIED,
			   .as.applied = s->header.meta.last.index};

	machine_free(n->machine);
	n->machine = s->machine;
	s->machine = nullptr;
	scrub_restart(n);
	assert(machine_applied(n->machine) == ev.as.applied);
	n->apply.retry_ms = 0;
	if (n->apply.to <= ev.as.applied)
		n->apply.to = ev.as.applied + 1;
	n->apply.is_paused = false;
	trace_line(n->trace, TRACE_INFO, "installed the snapshot at %" PRIu64,
		   ev.as.applied);
	node_step(n, &ev, nullptr);
}

static void
done_switch(struct node *n, void *job, struct rk_error *err)
{
	struct switch_job *s = job;

	/* The janitor works in order, so only the last switch counts. */
	if (--n->installs->switches != 0 || n->ending.is_closing) {
		machine_free(s->machine);
	} else if (err->code) {
		/* The log is already emptied, so this member cannot continue.
		 * The next startup retries the snapshot or uses an older one,
		 * and gets a new one from the leader. */
		error_wrap(err, "install a snapshot");
		node_fail(n, err);
	} else {
		swap_machine(n, s);
	}
	snapshot_header_close(&s->header);
}

/* Take the members' addresses from the snapshot. */
static void
take_addresses(struct node *n, const struct snapshot_header *h)
{
	struct slice text = {h->addresses.data, h->addresses.len};
	struct configuration configuration;
	struct addresses addresses = n->addresses;
	struct rk_error err;

	if (members_decode(text, &configuration, &addresses, &err))
		trace_line(n->trace, TRACE_ERROR, "snapshot's members: %s",
			   err.text);
	members_install(n, h->meta.configuration.index, &addresses);
}

void
install_switch(struct node *n, const struct effect_snapshot_install *install,
	       struct snapshot_header *header)
{
	struct installs *i = n->installs;
	struct switch_job s = {};

	/* The core installs only a snapshot that was reported to it. */
	assert(header != nullptr);
	assert(header->meta.last.index == install->meta.last.index);
	n->apply.is_paused = true;
	snapshot_replaced(n);
	disk_reset(n, install->seq, install->meta.last, install->keep_tail);
	if (!install->keep_tail)
		/* Remove the files of the old log. */
		snapshot_compact(n, install->meta.last);
	if (snapshot_is_bare(header))
		witness_adopt_snapshot(n, header);
	take_addresses(n, header);
	erase_install(n, header);
	erase_is_unfinished(n, &s.least);
	i->reply.as.snapshot_reply.installed = true;
	i->reply.as.snapshot_reply.match = install->meta.last;
	i->reply_seq = install->seq;
	s.in_use = snapshot_first_read(n);
	i->switches++;
	s.header = *header;
	*header = (struct snapshot_header){}; /* Now `s` owns it. */
	node_submit(n, run_switch, done_switch, &s, sizeof s);
}

void
install_tick(struct node *n)
{
	struct installs *i = n->installs;
	struct message reply;

	/* The member received the entries themselves, so it needs no
	 * snapshot. */
	if (n->apply.is_unreceived &&
	    machine_applied(n->machine) >= i->refused_index)
		space_note(n, &n->apply.is_unreceived, false, nullptr);
	if (i->bare.meta.last.index != 0)
		store_bare(n);
	if (i->check_ms != 0 && i->check_ms <= n->now_ms)
		check_some(n);
	if (i->finishing && i->reply_ms <= n->now_ms) {
		reply_offset(n, take_reply(i), i->what.total_bytes);
		return;
	}
	if (i->reply_seq == 0 || n->disk.durable < i->reply_seq)
		return;
	reply = take_reply(i);
	i->reply_seq = 0;
	reply.term = core_term(n->core);
	peers_reply(n, &reply);
}

uint64_t
install_deadline_ms(const struct node *n)
{
	return n->installs->check_ms;
}

void
install_yield(struct node *n)
{
	struct installs *i = n->installs;

	if (i->sink == nullptr || !snapshot_sink_is_history(i->sink))
		return;
	assert(!i->finishing);
	close_sink(i);
}

void
install_forget(struct node *n)
{
	struct installs *i = n->installs;
	struct rk_error err;

	if (i->finishing || (i->sink != nullptr &&
			     i->what.meta.last.index > core_commit(n->core)))
		return;
	close_sink(i);
	/* If this fails, the file merely wastes space. */
	if (snapshot_sink_remove(n->dir, &err))
		trace_line(n->trace, TRACE_WARNING, "%s", err.text);
}

bool
install_progress(const struct node *n, uint64_t *offset, uint64_t *bytes)
{
	const struct installs *i = n->installs;

	if (i->sink == nullptr)
		return false;
	*bytes = i->what.total_bytes;
	/* While it is finishing, the sink belongs to the janitor. */
	*offset = i->finishing ? *bytes : snapshot_sink_offset(i->sink);
	return true;
}
