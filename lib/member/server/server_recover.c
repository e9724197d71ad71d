/* server_recover.c - read a data directory and start the core from it.
 *
 * In this order: check which member the directory belongs to, find the newest
 * good snapshot, open the log, start the state machine from the snapshot, and
 * start the core. The core then lets the committed entries be applied. No
 * request is answered before all this, unless the log must be repaired with the
 * help of others (repair/repair.h). */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "base/prng.h"
#include "disk/offline/cluster_id.h"
#include "disk/store/erasing.h"
#include "entry/line.h"
#include "member/certs/cert_reload.h"
#include "member/cluster/bootstrap.h"
#include "member/cluster/exchange.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/join.h"
#include "member/cluster/members.h"
#include "member/cluster/standing.h"
#include "member/history/from_snapshot.h"
#include "member/repair/refill.h"
#include "member/repair/repair.h"
#include "member/server/server.h"
#include "member/snapshots/erase.h"
#include "member/storage/overwritten.h"
#include "member/storage/put_back.h"
#include "member/storage/torn.h"

/* Data that the steps of a recovery share. */
struct recovery {
	const struct rk_member *member;
	bool new_cluster; /* --new-cluster was given. */
	/* Other hosts can reach this member, and it would begin a cluster
	 * alone. */
	bool needs_new_cluster;
	struct configuration initial;
	bool created;                    /* The directory is new. */
	struct snapshot_header snapshot; /* meta.last.index 0: none. */
	struct sums sums;                /* Of the payload of `snapshot`. */
	bool has_new_sums;               /* `sums` is to be saved. */
	struct log_recovered log;
	struct configuration_at *configurations;
	struct log *writer_log;
	/* --cluster is not the list with which this member first started. */
	bool is_relisted;
};

static enum rk_code
refuse_to_begin(const struct node *n, struct rk_error *err)
{
	error_set(err, RK_USAGE,
		  "%s belongs to no cluster, and other hosts can reach this "
		  "member",
		  n->dir);
	return error_hint(
		err, "to begin a new cluster, add --new-cluster. If the member "
		     "has lost its directory, remove it from its cluster, "
		     "and " MEMBERS_JOIN_ADVICE);
}

/* Compute the id of the cluster from its first members and the `origin` in the
 * directory's identity. A single member gets a new cluster id with each new
 * directory. */
static enum rk_code
derive_cluster(const struct node *n, const struct recovery *r,
	       const struct addresses *addresses, struct identity *wanted,
	       struct rk_error *err)
{
	struct identity there = {};
	enum rk_code rc;

	rc = identity_read(r->member->dir, &there, err);
	if (rc && rc != RK_ABSENT)
		return rc;
	if (rc == RK_ABSENT && r->needs_new_cluster && !r->new_cluster)
		return refuse_to_begin(n, err);
	if (rc == RK_ABSENT && r->initial.voters.count == 1) {
		identity_new_incarnation(wanted->incarnation);
		memcpy(there.origin, wanted->incarnation, STORE_ID_TEXT);
		memcpy(wanted->origin, wanted->incarnation, STORE_ID_TEXT);
	}
	cluster_id_derive(n->settings.cluster_name, &r->initial, addresses,
			  there.origin, wanted->cluster);
	return RK_OK;
}

static enum rk_code
check_new_cluster(const struct recovery *r, size_t count, struct rk_error *err)
{
	const struct rk_member *member = r->member;

	if (!r->new_cluster || (member->join == nullptr && count == 1))
		return RK_OK;
	error_set(err, RK_USAGE,
		  "--new-cluster is for a member that begins a cluster alone, "
		  "without %s",
		  member->join != nullptr ? "--join"
					  : "others in --cluster or --members");
	return error_hint(err, "%s",
			  member->join != nullptr
				  ? "--join never begins one"
				  : "those of --members begin one by "
				    "themselves, once all are up");
}

/* Open the directory and check that it belongs to this member. If the member
 * was started before, but never took part in a cluster, the old identity is
 * forgotten. A different list of first members in --cluster is no error. */
static enum rk_code
open_identity(struct node *n, struct recovery *r,
	      const struct addresses *addresses, struct identity *wanted,
	      struct rk_error *err)
{
	const char *dir = r->member->dir;
	struct identity there;
	struct rk_error why;
	bool is_forgotten;
	enum rk_code rc = RK_OK;

	if (r->member->join == nullptr)
		rc = derive_cluster(n, r, addresses, wanted, err);
	if (!rc)
		rc = identity_open(dir, wanted, &n->identity, &r->created,
				   &n->passes->lock_fd, err);
	if (rc != RK_USAGE || r->member->join != nullptr)
		return rc;
	if (bootstrap_reset_unused(dir, &is_forgotten, &why))
		return rc;
	if (is_forgotten) {
		trace_line(n->trace, TRACE_INFO,
			   "%s; it has never run, and begins anew", err->text);
		return open_identity(n, r, addresses, wanted, err);
	}
	if (identity_read(dir, &there, &why) || there.node != wanted->node ||
	    (identity_is_founder(&there) && r->initial.voters.count > 1))
		return rc;
	r->is_relisted = true;
	memcpy(wanted->cluster, there.cluster, sizeof wanted->cluster);
	return identity_open(dir, wanted, &n->identity, &r->created,
			     &n->passes->lock_fd, err);
}

/* A directory never changes its role. A data member would lose its history, and
 * the leader believes that a witness has all that it has confirmed. */
static enum rk_code
check_role(const struct node *n, struct rk_error *err)
{
	struct identity there;
	struct rk_error ignored; /* identity_open() reports it. */

	if (identity_read(n->dir, &there, &ignored) ||
	    there.witness == (n->settings.witness != 0))
		return RK_OK;
	if (there.witness) {
		error_set(err, RK_USAGE,
			  "%s belongs to a witness, and has no history",
			  n->dir);
		return error_hint(err,
				  "start it with --witness. For a data member, "
				  "remove the witness and add a member with an "
				  "empty directory: see raft-member(1)");
	}
	error_set(err, RK_USAGE,
		  "%s belongs to a data member; a witness keeps no history",
		  n->dir);
	return error_hint(
		err,
		"start it without --witness. For a witness, remove the member "
		"and add it again with an empty directory: see raft-member(1)");
}

/* Refuse a witness that would begin a cluster without two data members. */
static enum rk_code
check_first_members(const struct node *n, const struct recovery *r,
		    struct rk_error *err)
{
	struct identity there;
	struct rk_error ignored;

	if (n->settings.witness == 0 || r->member->join != nullptr ||
	    r->initial.voters.count >= 3 ||
	    identity_read(n->dir, &there, &ignored) != RK_ABSENT)
		return RK_OK;
	error_set(err, RK_USAGE, "a witness needs two data members");
	return error_hint(err, "list all three in --members, or use --join");
}

/* Find the first members: those of --cluster, or only this one. */
static enum rk_code
read_members(struct node *n, struct recovery *r, struct rk_error *err)
{
	const struct rk_member *m = r->member;
	struct identity wanted = {.format = STORE_FORMAT,
				  .node = m->id,
				  .witness = n->settings.witness != 0};
	struct addresses addresses = {};

	if (m->cluster != nullptr) {
		if (members_parse(m->cluster, &r->initial, &addresses, err))
			return error_wrap(err, "--members or --cluster");
		if (addresses_find(&addresses, m->id) == nullptr)
			return error_set(err, RK_USAGE,
					 "--members does not name member "
					 "%" PRIu64 ", which this is",
					 m->id);
		if (check_new_cluster(r, r->initial.voters.count, err))
			return err->code;
	} else if (m->join != nullptr) {
		wanted.joined = true;
		if (check_new_cluster(r, 0, err) ||
		    join_begin(n, m, &r->initial, &addresses, wanted.cluster,
			       err))
			return err->code;
	} else {
		bootstrap_alone(m->id, &r->initial, &addresses);
	}
	members_push(n, 0, &addresses);
	if (check_first_members(n, r, err) ||
	    (m->join == nullptr && r->initial.voters.count == 1 &&
	     listen_is_public(n, m, addresses_find(&addresses, m->id),
			      &r->needs_new_cluster, err)) ||
	    open_identity(n, r, &addresses, &wanted, err))
		return err->code;
	n->origin.may_begin_again = r->needs_new_cluster && r->new_cluster;
	n->self.cluster = n->identity.cluster;
	n->self.incarnation = n->identity.incarnation;
	n->self.is_witness = n->settings.witness != 0;
	n->self.takes_zstd = exchange_can_compress(n);
	n->self.id = n->identity.node;
	n->lacks_links = !r->created && !n->self.is_witness &&
			 identity_lacks_links(n->dir);
	if (n->lacks_links)
		trace_line(n->trace, TRACE_WARNING,
			   "%s: its file system has no hard links, so "
			   "snapshots and forgetting fail; move the directory",
			   n->dir);
	keep_compare_start(n, m->settings);
	if (r->is_relisted && m->cluster != nullptr)
		bootstrap_use_list(n, &addresses);
	return RK_OK;
}

/* If --cluster is not the first list, the members must be known from a snapshot
 * or from a committed entry. An entry that is not committed may be cut off
 * again, and then the list in --cluster would count. */
static enum rk_code
check_list(const struct node *n, const struct recovery *r, struct rk_error *err)
{
	if (!r->is_relisted || r->snapshot.meta.last.index != 0 ||
	    (r->log.configuration_count != 0 &&
	     r->log.configurations[0] <= r->log.commit_hint))
		return RK_OK;
	if (identity_is_founder(&n->identity) && r->initial.voters.count == 1)
		/* The cluster began with this member alone, and still has only
		 * this one. */
		return RK_OK;
	error_set(err, RK_USAGE,
		  "%s began with other --members, and its log does not say "
		  "yet who the members are",
		  n->dir);
	return error_hint(err, "start it with the first list");
}

/* Check that the snapshot is from this cluster: somebody may have copied it. */
static enum rk_code
check_snapshot_owner(const struct node *n, const struct snapshot_header *h,
		     struct rk_error *err)
{
	if (snapshot_is_bare(h) != n->identity.witness)
		return error_set(err, RK_USAGE,
				 "%s/snapshot: the snapshot at %" PRIu64
				 " was taken by a %s",
				 n->dir, h->meta.last.index,
				 snapshot_is_bare(h) ? "witness"
						     : "data member");
	if (strcmp(h->cluster, n->identity.cluster) == 0)
		return RK_OK;
	error_set(err, RK_USAGE,
		  "%s/snapshot: the snapshot at %" PRIu64
		  " belongs to cluster %s, not to cluster %s",
		  n->dir, h->meta.last.index, h->cluster, n->identity.cluster);
	return error_hint(err, "raft-snapshot restore makes a directory from "
			       "another cluster's snapshot");
}

static enum rk_code
open_snapshot(struct node *n, struct recovery *r, struct rk_error *err)
{
	size_t skipped = 0;
	enum rk_code rc;

	if (snapshot_restore_header(n->dir))
		trace_line(n->trace, TRACE_WARNING,
			   "%s/snapshot: the newest header was damaged, and is "
			   "restored from its copy",
			   n->dir);
	/* A payload may still have data that are being erased: after a power
	 * cut, or if it came from another member. Its header must be there. */
	if (erasing_resume(n->dir, err))
		return err->code;
	/* The state machine cuts the file of the payload to the size of this
	 * snapshot. A newer snapshot may be in the same file, so this must be
	 * the newest good one. */
	rc = snapshot_sync_names(n->dir, err);
	if (!rc)
		rc = snapshot_resume(n->dir, &r->snapshot, &r->sums,
				     &r->has_new_sums, &skipped, err);
	/* Without a snapshot, the log must have all entries; log_open() checks
	 * this. */
	if (rc == RK_CORRUPT)
		trace_line(n->trace, TRACE_WARNING, "%s", err->text);
	if (rc == RK_ABSENT || rc == RK_CORRUPT) {
		memset(&r->snapshot, 0, sizeof r->snapshot);
		return RK_OK;
	}
	if (rc)
		return rc;
	if (skipped != 0)
		trace_line(n->trace, TRACE_WARNING,
			   "%zu damaged snapshots passed over", skipped);
	if (check_snapshot_owner(n, &r->snapshot, err))
		return err->code;
	if (snapshot_remove_damaged(n->dir, r->snapshot.meta.last) != 0)
		trace_line(
			n->trace, TRACE_WARNING,
			"%s/snapshot: an older snapshot had a damaged header, "
			"and is removed",
			n->dir);
	return RK_OK;
}

/* Take the members' addresses from the snapshot. */
static enum rk_code
take_members(struct node *n, struct recovery *r, struct rk_error *err)
{
	struct addresses addresses = n->addresses;
	struct configuration c;
	enum rk_code rc = RK_OK;

	/* It joined, and no entry that it has names the members. Use the
	 * members from --join, as the addresses came from there. */
	if (r->snapshot.meta.last.index != 0 &&
	    r->snapshot.meta.configuration.index == 0 && n->identity.joined &&
	    r->member->join != nullptr) {
		r->snapshot.meta.configuration.configuration = r->initial;
		return RK_OK;
	}
	if (r->snapshot.addresses.len != 0)
		rc = members_decode((struct slice){r->snapshot.addresses.data,
						   r->snapshot.addresses.len},
				    &c, &addresses, err);
	if (rc)
		return error_wrap(err, "snapshot's members");
	if (r->snapshot.meta.configuration.index != 0)
		members_push(n, r->snapshot.meta.configuration.index,
			     &addresses);
	return RK_OK;
}

/* Read the configurations in the log. For those that are older than that of the
 * snapshot, the addresses are not needed. */
static enum rk_code
read_configurations(struct node *n, struct recovery *r, struct rk_error *err)
{
	rk_index known = r->snapshot.meta.configuration.index;
	struct bytes text = {}, data = {};
	struct addresses addresses;
	enum rk_code rc = RK_OK;
	struct line line;
	rk_index end;
	size_t i;

	r->configurations = mem_alloc(r->log.configuration_count,
				      sizeof *r->configurations);
	for (i = 0; i < r->log.configuration_count && !rc; i++) {
		rk_index index = r->log.configurations[i];

		text.len = data.len = 0;
		rc = log_map_read(n->map, index, index + 1, 1, &text, &end,
				  err);
		if (rc)
			break;
		if (!line_scan(text.data, text.len, false, &line)) {
			rc = error_set(err, RK_CORRUPT,
				       "entry %" PRIu64 " is malformed", index);
			break;
		}
		line_decode_data(&line, &data);
		r->configurations[i].index = index;
		rc = members_decode((struct slice){data.data, data.len},
				    &r->configurations[i].configuration,
				    &addresses, err);
		if (!rc && index > known)
			members_push(n, index, &addresses);
	}
	bytes_close(&text);
	bytes_close(&data);
	return rc;
}

static enum rk_code
try_log(struct node *n, struct recovery *r, struct rk_error *err)
{
	struct log_options options = {
		.segment_bytes = n->segment_bytes,
		.sync = n->settings.sync,
		.line_bytes = n->settings.max_entry_bytes * LIMIT_LINE_GROWTH +
			      LIMIT_LINE_HEAD_BYTES,
		.keeps_torn_end = true,
	};

	/* A witness reserves no space for the longest line: it would be larger
	 * than a segment. */
	if (n->identity.witness)
		options.line_bytes = 0;
	return log_open(n->dir, &n->identity, &options, r->snapshot.meta.last,
			&r->writer_log, &n->map, &r->log, err);
}

/* Like try_log(), but repair the log if it is damaged. If that takes the other
 * members, n->repair is set, and the log is not open. */
static enum rk_code
try_repaired_log(struct node *n, struct recovery *r, struct rk_error *err)
{
	enum rk_code rc = try_log(n, r, err);

	if (rc != RK_CORRUPT)
		return rc;
	rc = repair_begin(n, &r->snapshot, &r->initial, r->log.torn_bytes > 0,
			  err);
	return rc || n->repair != nullptr ? rc : try_log(n, r, err);
}

/* Take the members' addresses from the header of the newest snapshot; false if
 * that fails. A snapshot whose payload is damaged may be all that names
 * them. */
static bool
find_others(struct node *n)
{
	struct snapshot_header *h;
	struct configuration ignored;
	struct rk_error err;
	size_t count;
	bool found;

	if (snapshot_list(n->dir, &h, &count, &err))
		return false;
	found = count != 0 && strcmp(h->cluster, n->self.cluster) == 0 &&
		h->addresses.len != 0 &&
		members_decode(
			(struct slice){h->addresses.data, h->addresses.len},
			&ignored, &n->addresses, &err) == RK_OK;
	snapshot_list_free(h, count);
	return found;
}

/* Entries are missing between the snapshot and the log: ask the other members
 * for a snapshot. */
static enum rk_code
fill_gap(struct node *n, struct recovery *r, struct rk_error *err)
{
	struct addresses known = n->addresses;
	struct rk_error gap = *err;
	enum rk_code rc;

	trace_line(n->trace, TRACE_WARNING,
		   "%s; asking the other members for a snapshot", gap.text);
	rc = refill(n, r->log.compacted.index, err);
	/* They may have moved since then, so this comes second. */
	if (rc && find_others(n))
		rc = refill(n, r->log.compacted.index, err);
	n->addresses = known;
	if (rc) {
		error_set(&gap, RK_CORRUPT,
			  "%.300s; no other member gave a "
			  "snapshot: %.150s",
			  gap.text, err->text);
		*err = gap;
		return error_hint(err,
				  "start it again when another is up%s; or, if "
				  "a majority of the others is: remove the "
				  "member, empty its directory and add it "
				  "again: see raft-member(1)",
				  r->member->join != nullptr
					  ? ", and name that one in --join"
					  : "");
	}
	snapshot_header_close(&r->snapshot);
	sums_close(&r->sums);
	rc = open_snapshot(n, r, err);
	return rc ? rc : try_repaired_log(n, r, err);
}

/* Reserve disk space before any entry is accepted: if entries filled the disk,
 * the member could not vote. */
static enum rk_code
look_for_space(struct node *n, struct log *log, struct rk_error *err)
{
	struct log_placement placement = {};
	enum rk_code rc = log_reserve(log, &placement, err);

	log_map_note(n->map, &placement);
	log_placement_close(&placement);
	n->disk.room = log_room(log);
	space_note(n, &n->disk.full, n->disk.room != UINT64_MAX, err->text);
	return rc == RK_REJECTED ? RK_OK : rc;
}

/* Never send a member more than its log has reserved space for: it could not
 * vote any more. */
static void
limit_inflight(struct core_settings *s)
{
	if (s->max_inflight_bytes > SPACE_AHEAD_BYTES)
		s->max_inflight_bytes = SPACE_AHEAD_BYTES;
	if (s->max_payload_bytes > SPACE_AHEAD_BYTES)
		s->max_payload_bytes = SPACE_AHEAD_BYTES;
}

/* Whether this member begins a cluster that has no entries yet, except for the
 * no-op of each term in which it was alone. */
static bool
is_new_cluster(const struct node *n)
{
	const struct log_end last = core_last(n->core);

	return !n->identity.joined && core_configuration(n->core)->index == 0 &&
	       last.index <= last.term;
}

static void
start_core(struct node *n, struct recovery *r)
{
	rk_index last = r->log.compacted.index + r->log.count;
	char entries[64] = "no entries";
	struct core_start start = {
		.hard_state = r->log.hard_state,
		.snapshot = r->snapshot.meta,
		.compacted = r->log.compacted,
		.runs = r->log.runs,
		.run_count = r->log.run_count,
		.sizes = r->log.sizes,
		.configurations = r->configurations,
		.configuration_count = r->log.configuration_count,
		.initial = r->initial,
		.commit = r->log.commit_hint,
		.applied = r->snapshot.meta.last.index,
		.owed = n->owed,
		.now_ms = n->now_ms,
	};

	if (start.commit > last)
		start.commit = last;
	if (start.commit < start.snapshot.last.index)
		start.commit = start.snapshot.last.index;
	if (r->log.has_voted)
		incarnations_note_vote(n);
	n->settings.core.id = n->identity.node;
	/* A recording can only have numbers up to LIMIT_NUMBER. */
	n->settings.core.seed = prng_entropy() & LIMIT_NUMBER;
	limit_inflight(&n->settings.core);
	record_start(n->record, &n->settings.core, &start);
	n->core = core_new(&n->settings.core, &start);
	n->origin.began_empty = is_new_cluster(n);
	n->passes->deadline_ms = n->now_ms;
	campaign_seed(n, n->settings.core.seed);
	/* A former leader may crash again, so it lets the others go first. */
	if (start.hard_state.vote != n->identity.node)
		campaign_soon(n);
	if (last > r->log.compacted.index)
		snprintf(entries, sizeof entries,
			 "entries %" PRIu64 " to %" PRIu64,
			 r->log.compacted.index + 1, last);
	trace_line(n->trace, TRACE_INFO,
		   "log has %s; committed up to %" PRIu64 "; term %" PRIu64,
		   entries, start.commit, start.hard_state.term);
	trace_line(n->trace, TRACE_INFO,
		   "snapshot at %" PRIu64 ", %" PRIu64 " bytes; machine: %s",
		   start.snapshot.last.index, r->snapshot.bytes,
		   n->identity.witness ? "none, as this is a witness" : "log");
}

/* Fetch the snapshot that the last repair needed; false if that fails. */
static bool
meet_need(struct node *n, const struct repair_need *need)
{
	struct rk_error err;

	if (need->index == 0)
		return true;
	trace_line(n->trace, TRACE_WARNING,
		   "%s does not give entry %" PRIu64
		   " as a line; asking it for a snapshot",
		   node_show_url(n, need->url).text, need->index);
	if (refill_once(n, need->url, need->index, &err) == RK_OK)
		return true;
	trace_line(n->trace, TRACE_WARNING, "%s", err.text);
	return false;
}

/* Open the snapshot and the log, and start the member from them, unless the log
 * awaits a repair. */
static enum rk_code
read_directory(struct node *n, struct recovery *r,
	       const struct server_start *how, struct rk_error *err)
{
	enum rk_code rc;
	bool is_met;

	if (bootstrap_check(n, err))
		return err->code;
	is_met = meet_need(n, &how->need);
	if (open_snapshot(n, r, err) || put_back_read(n, err))
		return err->code;
	torn_open(n);
	overwritten_open(n);
	rc = file_find(path_join(n->dir, RESTORED_NAME).text, err);
	if (rc && rc != RK_ABSENT)
		return rc;
	n->origin.is_restored = !rc;
	rc = try_repaired_log(n, r, err);
	if (rc == RK_ABSENT)
		rc = fill_gap(n, r, err);
	if (n->repair != nullptr && !is_met)
		repair_postpone_need(n->repair);
	if (rc || n->repair != nullptr)
		return rc;
	if (n->identity.witness) {
		/* Also if there is none: the machine must have no files. */
		memcpy(r->snapshot.machine, SNAPSHOT_BARE,
		       sizeof SNAPSHOT_BARE);
		witness_adopt_snapshot(n, &r->snapshot);
		witness_load(n);
	}
	if (take_members(n, r, err) || read_configurations(n, r, err) ||
	    erase_resume(n, &r->snapshot, err) || check_list(n, r, err) ||
	    look_for_space(n, r->writer_log, err) ||
	    from_snapshot_open(n->dir, &r->snapshot, &r->sums, &n->machine,
			       err))
		return err->code;
	if (r->has_new_sums)
		from_snapshot_save_sums(n->dir, &r->snapshot, n->machine);
	if (writer_open(r->writer_log, how->event_fd, &n->writer, err))
		return err->code;
	r->writer_log = nullptr; /* The writer owns it. */
	if (janitor_open(how->event_fd, &n->janitor, err))
		return err->code;
	/* The steps before took some time. */
	n->now_ms = clock_now_ms();
	start_core(n, r);
	standing_set_joining(n, r->member->join != nullptr &&
					!members_was_listed(n));
	return RK_OK;
}

/* `settings` may be null. */
static void
note_keep_values(struct node *n, const struct rk_settings *settings)
{
	struct rk_setting s;
	size_t i;

	for (i = 0; settings != nullptr && rk_settings_get(settings, i, &s);
	     i++) {
		if (strcmp(s.name, "keep") == 0 &&
		    strcmp(s.value, s.initial) != 0)
			bytes_append(&n->keep_values, s.value,
				     strlen(s.value) + 1);
	}
}

enum rk_code
server_recover(struct node *n, const struct server_start *how,
	       struct rk_error *err)
{
	const struct rk_member *member = how->member;
	struct recovery r = {.member = member, .new_cluster = how->new_cluster};
	bool is_repaired = false;
	enum rk_code rc;

	n->dir = mem_strdup(member->dir);
	if (settings_read_all(member->settings, &n->settings, err) ||
	    cert_reload_open(n, member, err) ||
	    identity_repair(n->dir, &is_repaired, err))
		return err->code;
	note_keep_values(n, member->settings);
	if (is_repaired)
		trace_line(n->trace, TRACE_WARNING,
			   "%s/identity.json was damaged, and is repaired",
			   n->dir);
	if (n->settings.witness != 0)
		witness_configure(n);
	if (check_role(n, err) || read_members(n, &r, err) ||
	    (member->record != nullptr &&
	     record_open(member->record, n->trace, &n->record, err)))
		return err->code;
	trace_line(n->trace, TRACE_INFO, "%s", rk_version());
	trace_line(n->trace, TRACE_INFO,
		   "member %" PRIu64 " of cluster %s in %s", n->self.id,
		   n->self.cluster, n->dir);
	if (r.created && identity_is_founder(&n->identity))
		trace_line(n->trace, TRACE_INFO,
			   "%s was empty: began a new cluster, with this "
			   "member alone",
			   n->dir);
	rc = read_directory(n, &r, how, err);
	log_close(r.writer_log);
	log_recovered_close(&r.log);
	snapshot_header_close(&r.snapshot);
	sums_close(&r.sums);
	mem_free(r.configurations);
	return rc;
}
