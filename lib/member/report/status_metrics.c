/* status_metrics.c - all numbers of this member, for Prometheus.
 *
 * raftkit-metrics(7) lists them. Programs depend on names and labels: add new
 * ones, but never rename one. */

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "member/certs/cert_warnings.h"
#include "member/cluster/diverged.h"
#include "member/history/scrub.h"
#include "member/leader/key_room.h"
#include "member/report/health.h"
#include "member/report/status.h"
#include "member/retention/keep_warning.h"
#include "member/services/signing.h"

static const char *const kind_name[] = {
	[METER_APPEND] = "append",
	[METER_HEARTBEAT] = "heartbeat",
	[METER_SNAPSHOT] = "snapshot",
};
static_assert(LEN(kind_name) == METER_KINDS, "name every kind");

/* ---- the text format of Prometheus ---- */

/* A family has a name, a help text and a type, and then all its samples. Label
 * values must not have quotes, backslashes or newlines. */

#define COUNTER   "counter"
#define GAUGE     "gauge"
#define HISTOGRAM "histogram"

static void
put_name(struct bytes *out, const char *name, const char *labels)
{
	bytes_append_text(out, name);
	if (*labels != '\0')
		bytes_printf(out, "{%s}", labels);
	bytes_append_char(out, ' ');
}

/* Write seconds without trailing zeros: 0.0025, 1, 12.5. */
static void
put_seconds(struct bytes *out, uint64_t us)
{
	char fraction[8];
	size_t len = 6;

	bytes_append_u64(out, us / 1000000);
	if (us % 1000000 == 0)
		return;
	snprintf(fraction, sizeof fraction, "%06" PRIu64, us % 1000000);
	while (fraction[len - 1] == '0')
		len--;
	bytes_append_char(out, '.');
	bytes_append(out, fraction, len);
}

void
metrics_put_seconds(struct bytes *out, const char *name, const char *labels,
		    uint64_t microseconds)
{
	put_name(out, name, labels);
	put_seconds(out, microseconds);
	bytes_append_char(out, '\n');
}

static void
put_value(struct bytes *out, const struct histogram *h, uint64_t value)
{
	if (h->scale == HISTOGRAM_MICROSECONDS)
		put_seconds(out, value);
	else
		bytes_append_u64(out, value);
}

void
metrics_put_histogram(struct bytes *out, const char *name, const char *labels,
		      const struct histogram *h)
{
	const char *comma = *labels != '\0' ? "," : "";
	const char *left = *labels != '\0' ? "{" : "";
	const char *right = *labels != '\0' ? "}" : "";
	uint64_t total = 0;
	unsigned i;

	for (i = 0; i < HISTOGRAM_BOUNDS; i++) {
		total += h->counts[i];
		bytes_printf(out, "%s_bucket{%s%sle=\"", name, labels, comma);
		put_value(out, h, histogram_bound(h, i));
		bytes_printf(out, "\"} %" PRIu64 "\n", total);
	}
	total += h->counts[i];
	bytes_printf(out, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", name,
		     labels, comma, total);
	bytes_printf(out, "%s_sum%s%s%s ", name, left, labels, right);
	put_value(out, h, h->sum);
	bytes_printf(out, "\n%s_count%s%s%s %" PRIu64 "\n", name, left, labels,
		     right, total);
}

/* ---- families and samples ---- */

/* The data that are printed. */
struct view {
	struct node *node;
	const struct meters *meters;
	struct core_status core;
	struct bytes *out;
	const char *name;                   /* Of the current family. */
	char labels[LIMIT_URL_BYTES + 128]; /* Of its next sample. */
};

static void
family(struct view *v, const char *name, const char *type, const char *help)
{
	bytes_printf(v->out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name,
		     type);
	v->name = name;
	v->labels[0] = '\0';
}

static void __attribute__((format(printf, 2, 3)))
label(struct view *v, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(v->labels, sizeof v->labels, format, args);
	va_end(args);
}

static void
sample(struct view *v, uint64_t value)
{
	put_name(v->out, v->name, v->labels);
	bytes_append_u64(v->out, value);
	bytes_append_char(v->out, '\n');
}

static void
sample_ms(struct view *v, uint64_t ms)
{
	metrics_put_seconds(v->out, v->name, v->labels, ms * 1000);
}

static void
gauge(struct view *v, const char *name, uint64_t value, const char *help)
{
	family(v, name, GAUGE, help);
	sample(v, value);
}

static void
counter(struct view *v, const char *name, uint64_t value, const char *help)
{
	family(v, name, COUNTER, help);
	sample(v, value);
}

static void
histogram(struct view *v, const char *name, const struct histogram *h,
	  const char *help)
{
	family(v, name, HISTOGRAM, help);
	metrics_put_histogram(v->out, name, "", h);
}

/* ---- the state of Raft ---- */

static void
print_self(struct view *v)
{
	const struct node *n = v->node;
	int role;

	family(v, "raftkit_info", GAUGE, "Always 1; who this is.");
	label(v, "node=\"%" PRIu64 "\",cluster=\"%s\",version=\"%.100s\"",
	      n->self.id, n->self.cluster, rk_version());
	sample(v, 1);
	family(v, "raftkit_uptime_seconds", GAUGE,
	       "Time since this member was started.");
	sample_ms(v, n->now_ms - n->started_ms);
	family(v, "raftkit_role", GAUGE,
	       "1 for the role that this member has.");
	for (role = ROLE_LEARNER; role <= ROLE_SHUTDOWN; role++) {
		label(v, "role=\"%s\"", election_role_name((enum role)role));
		sample(v, v->core.role == (enum role)role);
	}
}

/* Every member lists all members. So a missing member can be named even if it,
 * or the leader, does not answer. */
static void
print_members(struct view *v)
{
	const struct addresses *a = &v->node->addresses;
	size_t i;

	family(v, "raftkit_member_info", GAUGE,
	       "Always 1; a member of the cluster.");
	for (i = 0; i < a->count; i++) {
		label(v, "cluster=\"%s\",node=\"%" PRIu64 "\",address=\"%s\"",
		      v->node->self.cluster, a->members[i].id,
		      a->members[i].url + strlen("http://"));
		sample(v, 1);
	}
}

static void
print_witness(struct view *v)
{
	struct witness_state w = {};

	if (v->node->settings.witness != 0)
		witness_state(v->node, &w);
	gauge(v, "raftkit_witness", v->node->settings.witness,
	      "1 if this member is a witness.");
	gauge(v, "raftkit_witness_kept_bytes", w.bytes,
	      "Space of the entries that this witness keeps for a member.");
	gauge(v, "raftkit_witness_limit_bytes", w.limit,
	      "The most space that this witness uses.");
	gauge(v, "raftkit_witness_dropped_entries", witness_dropped(v->node),
	      "Entries that it has dropped, and only one member may have.");
}

static void
print_raft(struct view *v)
{
	const struct core_status *s = &v->core;

	gauge(v, "raftkit_term", s->hard_state.term, "Current term.");
	gauge(v, "raftkit_leader_id", node_reported_leader(v->node),
	      "Member that is known to lead; 0 if none is.");
	counter(v, "raftkit_leader_changes_total", v->meters->leader_changes,
		"Times that another leader became known.");
	gauge(v, "raftkit_commit_index", s->commit,
	      "Last entry known to be committed.");
	gauge(v, "raftkit_applied_index", machine_applied(v->node->machine),
	      "Last entry in the history of this member.");
	gauge(v, "raftkit_last_index", s->last.index, "Last entry of the log.");
	gauge(v, "raftkit_first_index", s->first,
	      "First entry that the log still holds.");
	gauge(v, "raftkit_kept_index",
	      history_first(machine_history(v->node->machine)),
	      "First entry that is not forgotten.");
	gauge(v, "raftkit_snapshot_index", s->snapshot.last.index,
	      "Last entry in the newest snapshot; 0 if there is none.");
	gauge(v, "raftkit_uncommitted_bytes", s->uncommitted_bytes,
	      "Proposed by this leader and not yet committed.");
}

/* ---- the streams of a leader ---- */

static void
peer_label(struct view *v, rk_id peer)
{
	label(v, "peer=\"%" PRIu64 "\"", peer);
}

static void
print_states(struct view *v)
{
	size_t i;
	int state;

	family(v, "raftkit_stream_state", GAUGE,
	       "1 for the state that the stream to a peer has.");
	for (i = 0; i < v->core.stream_count; i++) {
		const struct core_stream_status *s = &v->core.streams[i];

		for (state = STREAM_LAGGING; state <= STREAM_SHUTDOWN;
		     state++) {
			label(v, "peer=\"%" PRIu64 "\",state=\"%s\"", s->peer,
			      stream_state_name((enum stream_state)state));
			sample(v, s->state == (enum stream_state)state);
		}
	}
}

/* A number that each stream has. */
struct stream_row {
	const char *name;
	const char *type;
	size_t offset; /* Offset in struct stream_numbers. */
	const char *help;
};

#define AT(member) offsetof(struct stream_numbers, member)

static const struct stream_row stream_rows[] = {
	{"raftkit_stream_match_index", GAUGE, AT(core.match),
	 "Last entry that the peer is proven to have on disk."},
	{"raftkit_stream_next_index", GAUGE, AT(core.next),
	 "Entry that is sent to the peer next."},
	{"raftkit_stream_inflight_requests", GAUGE, AT(core.inflight_requests),
	 "Appends that the peer has not answered yet."},
	{"raftkit_stream_inflight_bytes", GAUGE, AT(core.inflight_bytes),
	 "Bytes of entries in these."},
	{"raftkit_stream_errors_total", COUNTER, AT(core.errors),
	 "Requests of this leader's stream that failed."},
	{"raftkit_stream_retries_total", COUNTER, AT(core.retries),
	 "Times that this leader's stream began again after a failure."},
	{"raftkit_stream_rejections_total", COUNTER, AT(core.rejections),
	 "Appends that the peer could not add to its log as it was."},
	{"raftkit_stream_backwards_total", COUNTER, AT(core.backwards),
	 "Times that the peer lacked what it had proven to hold."},
	{"raftkit_stream_owed_index", GAUGE, AT(core.owed),
	 "The peer lacks what it had confirmed, up to this entry; 0: nothing."},
	{"raftkit_stream_lag_entries", GAUGE, AT(known_lag),
	 "Entries that the peer is behind the leader's last."},
	{"raftkit_stream_contact_seconds", GAUGE, AT(contact_ms_ago),
	 "Time since the peer last answered, if it ever did."},
	{"raftkit_stream_snapshot_bytes", GAUGE, AT(snapshot_bytes),
	 "Size of the snapshot that is being sent to the peer."},
	{"raftkit_stream_snapshot_offset_bytes", GAUGE, AT(snapshot_offset),
	 "How much of that snapshot it has."},
};

static void
print_streams(struct view *v)
{
	const struct stream_row *r;
	struct stream_numbers s;
	uint64_t value;
	size_t i;

	print_states(v);
	for (r = stream_rows; r < stream_rows + LEN(stream_rows); r++) {
		family(v, r->name, r->type, r->help);
		for (i = 0; i < v->core.stream_count; i++) {
			s = status_stream(v->node, &v->core, i);
			memcpy(&value, (char *)&s + r->offset, sizeof value);
			if (value == STATUS_NONE)
				continue;
			peer_label(v, s.core.peer);
			if (r->offset == AT(contact_ms_ago))
				sample_ms(v, value);
			else
				sample(v, value);
		}
	}
}

/* ---- requests to peers ---- */

static void
kind_label(struct view *v, const struct meter_peer *p, size_t kind)
{
	label(v, "peer=\"%" PRIu64 "\",kind=\"%s\"", p->id, kind_name[kind]);
}

/* Print a counter for each peer and kind. The counters are in the array at
 * `offset` in struct meter_peer. */
static void
print_kinds(struct view *v, const char *name, size_t offset, const char *help)
{
	const uint64_t *values;
	size_t i, kind;

	family(v, name, COUNTER, help);
	for (i = 0; i < v->meters->peer_count; i++) {
		const struct meter_peer *p = v->meters->peers[i];

		values = (const void *)((const char *)p + offset);
		for (kind = 0; kind < METER_KINDS; kind++) {
			kind_label(v, p, kind);
			sample(v, values[kind]);
		}
	}
}

static void
print_peers(struct view *v)
{
	const struct meters *m = v->meters;
	size_t i, kind;

	print_kinds(v, "raftkit_peer_requests_total",
		    offsetof(struct meter_peer, requests),
		    "Requests sent to a peer.");
	print_kinds(v, "raftkit_peer_sent_bytes_total",
		    offsetof(struct meter_peer, bytes),
		    "Bytes of their bodies.");
	print_kinds(v, "raftkit_peer_errors_total",
		    offsetof(struct meter_peer, failures),
		    "Those that failed, or had no answer of use.");
	family(v, "raftkit_peer_sent_entries_total", COUNTER,
	       "Entries sent to a peer.");
	for (i = 0; i < m->peer_count; i++) {
		peer_label(v, m->peers[i]->id);
		sample(v, m->peers[i]->entries);
	}
	family(v, "raftkit_peer_round_trip_seconds", HISTOGRAM,
	       "From sending a request to a peer to its answer.");
	for (i = 0; i < m->peer_count; i++)
		for (kind = 0; kind < METER_KINDS; kind++) {
			kind_label(v, m->peers[i], kind);
			metrics_put_histogram(v->out, v->name, v->labels,
					      &m->peers[i]->round_trip[kind]);
		}
}

/* ---- the disk, the machine, the clients ---- */

static void
print_fullness(struct view *v)
{
	const struct fullness *f = &v->node->fullness;

	if (!f->is_known)
		return;
	gauge(v, "raftkit_disk_used_bytes", f->used_bytes,
	      "Disk space that the log and the history take.");
	gauge(v, "raftkit_disk_free_bytes", f->free_bytes,
	      "Disk space that is free for them.");
	gauge(v, "raftkit_disk_size_bytes", f->disk_bytes,
	      "Size of the disk, without what is reserved for root.");
	family(v, "raftkit_disk_lasts_seconds", GAUGE,
	       "Time until it is used up at the present rate, if "
	       "that is known.");
	if (f->lasts_ms != GROWTH_NO_TIME)
		sample_ms(v, f->lasts_ms);
}

static void
print_ending_clients(struct view *v, int64_t now_s)
{
	struct ending_clients e;
	size_t i;

	cert_ending(v->node, &e);
	family(v, "raftkit_client_certificate_lasts_seconds", GAUGE,
	       "Time until a client's certificate expires, if that is soon.");
	for (i = 0; i < e.count; i++) {
		label(v, "client=\"%s\"", e.clients[i].name);
		sample(v, (uint64_t)(e.clients[i].until_s - now_s));
	}
}

static void
print_certificate(struct view *v)
{
	const struct trust *t = v->node->trust;
	uint64_t now_ms = clock_wall_ms(), until_ms;

	if (t == nullptr)
		return;
	until_ms = trust_until_ms(t);
	gauge(v, "raftkit_certificate_lasts_seconds",
	      until_ms > now_ms ? (until_ms - now_ms) / 1000 : 0,
	      "Time until this member's certificate expires.");
	gauge(v, "raftkit_certificate_lifetime_seconds",
	      (until_ms - trust_from_ms(t)) / 1000,
	      "For how long in all it is valid.");
	gauge(v, "raftkit_certificate_error",
	      health_trust_error(v->node) != nullptr,
	      "1 if the files with certificates, revocations and tokens could "
	      "not be read again, or others refuse the certificate.");
	gauge(v, "raftkit_can_sign", cert_can_sign(v->node),
	      "1 if this member can issue and renew certificates.");
	print_ending_clients(v, (int64_t)(now_ms / 1000));
}

static void
print_head(struct view *v)
{
	const struct node *n = v->node;
	struct signing_state s = signing_state(n);

	if (n->settings.sign_head_ms == 0 || n->settings.witness != 0)
		return;
	gauge(v, "raftkit_head_timestamp_seconds", s.time_ms / 1000,
	      "Unix time of the newest head that this member has signed or "
	      "verified.");
	gauge(v, "raftkit_head_differs", s.difference != nullptr,
	      "1 if this member's history differs from a signed head.");
}

static void
print_disk(struct view *v)
{
	static const char *const states[] = {"ok", "full", "failed"};
	const char *state = status_disk(v->node, &v->core);
	size_t i;

	family(v, "raftkit_disk_state", GAUGE,
	       "1 for the state that the disk is in.");
	for (i = 0; i < LEN(states); i++) {
		label(v, "state=\"%s\"", states[i]);
		sample(v, strcmp(state, states[i]) == 0);
	}
	gauge(v, "raftkit_diverged_index", diverged_last(v->node),
	      "The last committed entry that this member has and its leader "
	      "lacks; 0: none.");
	print_certificate(v);
	print_head(v);
	print_fullness(v);
	histogram(v, "raftkit_log_write_seconds", &v->meters->write,
		  "One write of the log, with its fdatasync.");
	family(v, "raftkit_log_write_pending_seconds", GAUGE,
	       "How long the present write has taken so far.");
	sample_ms(v, v->core.writing_ms);
	histogram(v, "raftkit_log_batch_entries", &v->meters->batch,
		  "Entries in one write of the log.");
	counter(v, "raftkit_log_written_bytes_total", v->meters->written_bytes,
		"Bytes of entries written to the log.");
}

static void
print_expiry(struct view *v)
{
	const struct node *n = v->node;
	char text[KEEP_WARNING_BYTES];
	struct rk_error ignored;
	int64_t ahead_ms;
	size_t i;

	gauge(v, "raftkit_keep_waiting", keep_waits(n, text),
	      "1 if --keep forgets less than it should.");
	gauge(v, "raftkit_keep_differs",
	      node_is_leader(n) && n->settings.witness == 0 &&
		      keep_compare_all(n, &ignored) != RK_OK,
	      "1 if this member leads, and another has a different --keep.");
	family(v, "raftkit_clock_difference_seconds", GAUGE,
	       "On the leader: how far a member's clock is from the time of "
	       "new "
	       "entries, at least.");
	for (i = 0; node_is_leader(n) && i < n->addresses.count; i++) {
		rk_id id = n->addresses.members[i].id;

		label(v, "member=\"%" PRIu64 "\"", id);
		if (clocks_difference(n, id, &ahead_ms))
			sample_ms(v, (uint64_t)imaxabs(ahead_ms));
	}
}

static void
print_machine(struct view *v)
{
	const struct meters *m = v->meters;

	histogram(v, "raftkit_append_seconds", &m->append,
		  "From proposing a request's entries to having applied them.");
	counter(v, "raftkit_applied_entries_total", m->applied_entries,
		"Entries applied.");
	counter(v, "raftkit_applied_bytes_total", m->applied_bytes,
		"Bytes of these.");
	counter(v, "raftkit_repeated_entries_total", m->repeated_entries,
		"Those that repeated a number of their session.");
	gauge(v, "raftkit_sessions_recent",
	      meters_recent_sessions(m, v->node->now_ms),
	      "Sessions that began at this leader within a minute.");
	gauge(v, "raftkit_sessions_limit", LIMIT_SESSIONS,
	      "With more sessions than this, the least recent one expires.");
	counter(v, "raftkit_history_mended_total", scrub_repaired(v->node),
		"Pieces of the history that the disk had lost, and others "
		"gave.");
}

static void
print_keys(struct view *v)
{
	const struct key_table *t = &v->node->table;
	size_t leases;

	keys_leases(t->keys, &leases);
	gauge(v, "raftkit_keys", keys_of_others(t->keys).count,
	      "Keys that have an entry, except those of jobs.");
	gauge(v, "raftkit_keys_bytes", keys_of_others(t->keys).bytes,
	      "Bytes of their text.");
	gauge(v, "raftkit_keys_limit", LIMIT_KEYS,
	      "With more keys than this, new ones are refused.");
	gauge(v, "raftkit_keys_bytes_limit", LIMIT_KEYS_BYTES,
	      "The same for their bytes.");
	gauge(v, "raftkit_key_leases", leases, "Keys that have a lease.");
	gauge(v, "raftkit_key_leases_limit", KEY_ROOM_SURE_LEASES,
	      "With more leases than this, new ones may be refused.");
}

static void
print_http(struct view *v)
{
	struct inbound_counts counts = inbound_counts(v->node->in);
	size_t i;

	family(v, "raftkit_http_requests_total", COUNTER,
	       "Requests answered, by route and status.");
	for (i = 0; i < v->meters->replies_count; i++) {
		const struct meter_replies *r = &v->meters->replies[i];

		label(v, "method=\"%s\",path=\"%s\",status=\"%d\"", r->method,
		      r->path, r->status);
		sample(v, r->count);
	}
	gauge(v, "raftkit_http_connections", counts.open,
	      "Connections that are open.");
	gauge(v, "raftkit_http_request_memory_bytes", counts.held_bytes,
	      "What requests hold of --max-request-memory.");
	counter(v, "raftkit_http_connections_total", counts.connections,
		"Connections accepted.");
	counter(v, "raftkit_http_refused_total", counts.refused,
		"Requests refused before they were looked at.");
	counter(v, "raftkit_http_reaped_total", counts.reaped,
		"Connections closed as too slow, or to make room for others.");
}

static void
print_problems(struct view *v)
{
	const struct health_check *c = health_checks;
	char text[HEALTH_TEXT_BYTES];

	family(v, "raftkit_problem", GAUGE,
	       "1 if this member has a problem of that kind.");
	for (; c < health_checks + health_check_count; c++) {
		label(v, "kind=\"%s\",level=\"%s\"", c->kind,
		      c->field == STATUS_ERROR ? "error" : "warning");
		sample(v, c->find(v->node, text) != nullptr);
	}
}

void
metrics_write(struct node *n, struct bytes *out)
{
	struct view v = {.node = n, .meters = n->meters, .out = out};

	core_status(n->core, &v.core);
	print_self(&v);
	print_members(&v);
	print_witness(&v);
	print_raft(&v);
	print_streams(&v);
	print_peers(&v);
	print_disk(&v);
	print_expiry(&v);
	print_machine(&v);
	print_keys(&v);
	print_http(&v);
	print_problems(&v);
}
