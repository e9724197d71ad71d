/* settings.c - the settings of a member, and their checks.
 *
 * One table has the name, unit, default and range of each setting. It is used
 * for --help, --print-config, the configuration file and the checks. */

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/error.h"
#include "base/mem.h"
#include "base/quantity.h"
#include "entry/line.h"
#include "member/settings/settings.h"
#include "member/settings/settings_unused.h"
#include "net/tls/who.h"
#include "net/wire/codec_members.h"

enum kind {
	KIND_DURATION, /* Kept in milliseconds. */
	KIND_BYTES,
	KIND_COUNT,
	KIND_SYNC,
	KIND_FLAG,  /* yes or no. */
	KIND_AUTO,  /* yes, no, or SETTING_AUTO. */
	KIND_SCOPE, /* An enum who_scope, up to SCOPE_APPEND. */
	KIND_KEEP,
	/* From here on, text. */
	KIND_NAME,
	KIND_URL,
	KIND_HOSTS,
	KIND_DIR,
	KIND_FILE,
};

static const char *const value_words[] = {
	[KIND_DURATION] = "DUR",     [KIND_BYTES] = "SIZE",
	[KIND_COUNT] = "N",          [KIND_SYNC] = "full|off",
	[KIND_FLAG] = "[yes|no]",    [KIND_KEEP] = "SIZE|AGE",
	[KIND_NAME] = "NAME",        [KIND_URL] = "HOST:PORT",
	[KIND_HOSTS] = "NAME,...",   [KIND_DIR] = "DIR",
	[KIND_FILE] = "FILE",        [KIND_SCOPE] = "none|read|append",
	[KIND_AUTO] = "auto|yes|no",
};

struct row {
	const char *name;
	enum kind kind;
	const char *initial;
	uint64_t min;
	uint64_t max;
	const char *help;
	/* Offset in struct node_settings of the value: a uint64_t, or text of
	 * up to `max` bytes. */
	size_t offset;
};

#define AT(field) offsetof(struct node_settings, field)
#define DAY_MS    UINT64_C(86400000)
#define GIB       (UINT64_C(1) << 30)

/* A member that is only slow, or restarts, must not be removed. */
#define SILENCE_TIMES 10

static const struct row rows[] = {
	{"cluster-name", KIND_NAME, "", 0, 64, "part of the cluster's identity",
	 AT(cluster_name)},
	{"advertise", KIND_URL, "", 0, LIMIT_URL_BYTES - 1,
	 "HOST:PORT at which others reach this member", AT(advertise)},
	{"allow-host", KIND_HOSTS, "", 0, 511,
	 "additional host names that clients may use", AT(allow_host)},
	{"tls", KIND_DIR, "", 0, 511,
	 "directory of certificates: encrypt all connections", AT(tls)},
	{"cacert", KIND_FILE, "", 0, 511, "CA certificate, instead of --tls",
	 AT(tls_authority)},
	{"cert", KIND_FILE, "", 0, 511, "this member's certificate",
	 AT(tls_cert)},
	{"key", KIND_FILE, "", 0, 511, "this member's private key",
	 AT(tls_key)},
	{"require-tls", KIND_FLAG, "no", 0, 1,
	 "refuse clear text even from this machine", AT(require_tls)},
	{"socket-dir", KIND_DIR, "auto", 0, SOCKET_DIR_BYTES - 1,
	 "with certificates, serve local users on DIR/ID.sock; no: do not; "
	 "auto: " SOCKET_DIR_DEFAULT ", if this user owns it",
	 AT(socket_dir)},
	{"local-users", KIND_SCOPE, "none", SCOPE_NONE, SCOPE_APPEND,
	 "scope on that socket and over loopback, except for root and the "
	 "group raftkit",
	 AT(local_users)},
	{"authors", KIND_AUTO, "auto", 0, SETTING_AUTO,
	 "record which client wrote each entry; auto: not in a cluster that "
	 "was upgraded",
	 AT(authors)},
	{"election-timeout-min", KIND_DURATION, "500ms", 10, DAY_MS,
	 "minimum wait before an election", AT(core.election_timeout_min_ms)},
	{"election-timeout-max", KIND_DURATION, "1s", 11, DAY_MS,
	 "maximum wait before an election", AT(core.election_timeout_max_ms)},
	{"heartbeat-interval", KIND_DURATION, "100ms", 1, DAY_MS,
	 "time between the leader's heartbeats",
	 AT(core.heartbeat_interval_ms)},
	{"disk-timeout", KIND_DURATION, "5s", 10, DAY_MS,
	 "a disk with no finished write for this long counts as hung",
	 AT(core.disk_timeout_ms)},
	{"max-payload-entries", KIND_COUNT, "4096", 1, 65536,
	 "entries per request to a peer", AT(core.max_payload_entries)},
	{"max-payload-bytes", KIND_BYTES, "1MiB", 1024, 32U << 20,
	 "bytes per request; one entry always fits",
	 AT(core.max_payload_bytes)},
	{"max-inflight-requests", KIND_COUNT, "8", 1, 64,
	 "unanswered requests per peer", AT(core.max_inflight_requests)},
	{"max-inflight-bytes", KIND_BYTES, "8MiB", 1024, GIB,
	 "unanswered bytes per peer; more than 7MiB acts as 7MiB",
	 AT(core.max_inflight_bytes)},
	{"replication-lag-threshold", KIND_COUNT, "10000", 1, LIMIT_NUMBER,
	 "a peer this many entries behind is lagging",
	 AT(core.replication_lag_threshold)},
	{"snapshot-logs-since-last", KIND_COUNT, "100000", 0, LIMIT_NUMBER,
	 "entries between snapshots; 0: only on request",
	 AT(core.snapshot_logs_since_last)},
	{"snapshot-bytes-since-last", KIND_BYTES, "1GiB", 4096, 1024 * GIB,
	 "bytes of entries between snapshots",
	 AT(core.snapshot_bytes_since_last)},
	{"snapshot-max-chunk-size", KIND_BYTES, "1MiB", 4096, 16U << 20,
	 "bytes in one chunk of a snapshot", AT(snapshot_chunk_bytes)},
	{"snapshot-rate", KIND_BYTES, "0", 0, 64 * GIB,
	 "bytes per second per transfer; 0: no limit",
	 AT(snapshot_bytes_per_second)},
	{"trailing-entries", KIND_COUNT, "20000", 0, LIMIT_NUMBER,
	 "entries that a compacted log keeps", AT(core.trailing_entries)},
	{"trailing-bytes", KIND_BYTES, "256MiB", 0, 1024 * GIB,
	 "maximum size of those entries", AT(core.trailing_bytes)},
	{"max-entry-bytes", KIND_BYTES, "1MiB", 1, LIMIT_ENTRY_BYTES,
	 "largest entry", AT(max_entry_bytes)},
	{"max-uncommitted-bytes", KIND_BYTES, "64MiB", 4096, GIB,
	 "appends beyond it must be retried", AT(core.max_uncommitted_bytes)},
	{"max-request-memory", KIND_BYTES, "256MiB", 1U << 20, 2 * GIB,
	 "memory for the bodies and replies of all clients",
	 AT(max_request_memory)},
	{"scrub", KIND_DURATION, "7d", 0, 366 * DAY_MS,
	 "verify all entries once in this period; 0: never", AT(scrub_ms)},
	{"sign-head", KIND_DURATION, "0", 0, 366 * DAY_MS,
	 "sign a hash of the history this often, such as 1d; 0: never",
	 AT(sign_head_ms)},
	{"keep", KIND_KEEP, "0", 0, LIMIT_NUMBER,
	 "forget entries beyond this size or age, such as 10GiB, 30d or "
	 "30d,10GiB; 0: keep all; KEY=AGE or KEY=AGE,SIZE, repeatable, is a "
	 "rule for some keys: 'logs/*=30d,20GiB', app.conf=forever",
	 0},
	{"remove-dead-after", KIND_DURATION, "0", 0, 366 * DAY_MS,
	 "remove a member that is silent for this long; 0: never",
	 AT(remove_dead_ms)},
	{"witness", KIND_FLAG, "no", 0, 1, "vote, but keep no history",
	 AT(witness)},
	{"witness-space", KIND_BYTES, "64MiB", 4096, 1024 * GIB,
	 "what a witness keeps for a member that is away", AT(witness_space)},
	{"torn-wait", KIND_DURATION, "5m", 0, 366 * DAY_MS,
	 "with a witness: how long a torn last write waits for a silent member",
	 AT(torn_wait_ms)},
	{"sync", KIND_SYNC, "full", 0, 1,
	 "full, or off: a power cut loses entries", 0},
	{"compression", KIND_FLAG, "yes", 0, 1,
	 "compress entries and snapshots on slow links", AT(compression)},
};

/* A value and where it came from. */
struct value {
	char text[512];
	char origin[256];
};

struct settings {
	/* The values of the rows, and then those of the rules. */
	struct value values[LEN(rows) + LIMIT_KEEP_RULES];
	struct keep_rules rules;
	struct unused_values unused;
	char path[PATH_MAX];
};

/* A number without a unit is refused. In other options it means seconds, but
 * most times here are shorter. */
static enum rk_code
parse_duration(const char *text, uint64_t *n, struct rk_error *err)
{
	if (rk_quantity_read(RK_DURATION, text, n, err))
		return err->code;
	if (*n == 0 || strpbrk(text, "dhmsDHMS") != nullptr)
		return RK_OK;
	return error_set(err, RK_USAGE,
			 "'%.64s' has no unit; type %.64sms or %.64ss", text,
			 text, text);
}

static enum rk_code
parse_flag(const char *text, uint64_t *n, struct rk_error *err)
{
	static const char *const words[] = {"no",  "yes", "false", "true",
					    "off", "on",  "0",     "1"};
	size_t i;

	for (i = 0; i < LEN(words); i++) {
		if (strcasecmp(text, words[i]) == 0) {
			*n = i % 2;
			return RK_OK;
		}
	}
	return error_set(err, RK_USAGE, "'%.64s' is not yes or no", text);
}

static enum rk_code
parse_scope(const char *text, uint64_t *n, struct rk_error *err)
{
	for (*n = SCOPE_NONE; *n <= SCOPE_APPEND; ++*n) {
		if (strcasecmp(text, who_scope_name((enum who_scope)(*n))) == 0)
			return RK_OK;
	}
	return error_set(err, RK_USAGE, "'%.64s' is not none, read or append",
			 text);
}

static enum rk_code
parse_url(const char *text, uint64_t *n, struct rk_error *err)
{
	char url[LIMIT_URL_BYTES];

	*n = strlen(text);
	if (*n == 0 ||
	    (url_complete(text, strlen(text), url) && url_is_valid(url)))
		return RK_OK;
	return error_set(err, RK_USAGE, "'%.64s' is not HOST:PORT", text);
}

/* Names and numbers, without ports: `raft.example.org, 10.0.0.7`. */
static enum rk_code
parse_hosts(const char *text, uint64_t *n, struct rk_error *err)
{
	static const char other[] = "-._:[], ";
	size_t i;

	*n = strlen(text);
	for (i = 0; text[i] != '\0'; i++) {
		if (!isalnum((unsigned char)text[i]) &&
		    strchr(other, text[i]) == nullptr)
			return error_set(err, RK_USAGE,
					 "'%.64s' is not NAME,...", text);
	}
	return RK_OK;
}

/* Copy a value that was checked. */
static void
take_text(const struct row *row, const char *text, struct node_settings *n)
{
	char *to = (char *)n + row->offset;

	if (row->kind != KIND_URL || text[0] == '\0' ||
	    !url_complete(text, strlen(text), to))
		snprintf(to, (size_t)row->max + 1, "%s", text);
}

static enum rk_code
parse(const struct row *row, const char *text, uint64_t *n,
      struct rk_error *err)
{
	uint64_t ms;

	switch (row->kind) {
	case KIND_DURATION:
		return parse_duration(text, n, err);
	case KIND_BYTES:
		return rk_quantity_read(RK_SIZE, text, n, err);
	case KIND_COUNT:
		return rk_quantity_read(RK_COUNT, text, n, err);
	case KIND_KEEP:
		return keep_limits_read(text, n, &ms, err);
	case KIND_SYNC:
		*n = strcmp(text, "full") == 0;
		if (*n != 0 || strcmp(text, "off") == 0)
			return RK_OK;
		return error_set(err, RK_USAGE, "'%.64s' is not full or off",
				 text);
	case KIND_FLAG:
		return parse_flag(text, n, err);
	case KIND_AUTO:
		*n = SETTING_AUTO;
		if (strcasecmp(text, "auto") == 0 ||
		    parse_flag(text, n, err) == RK_OK)
			return RK_OK;
		return error_set(err, RK_USAGE,
				 "'%.64s' is not auto, yes or no", text);
	case KIND_SCOPE:
		return parse_scope(text, n, err);
	case KIND_DIR:
	case KIND_FILE:
		*n = strlen(text);
		return RK_OK;
	case KIND_URL:
		return parse_url(text, n, err);
	case KIND_HOSTS:
		return parse_hosts(text, n, err);
	case KIND_NAME:
		*n = strlen(text);
		if (*n == 0 || line_session_is_valid(text, strlen(text)))
			return RK_OK;
		return error_set(err, RK_USAGE,
				 "'%.64s' is not up to 64 of A-Z a-z 0-9 . _ -",
				 text);
	}
	return error_set(err, RK_USAGE, "no such kind");
}

static void
store(struct value *v, const char *text, const char *origin)
{
	snprintf(v->text, sizeof v->text, "%s", text);
	snprintf(v->origin, sizeof v->origin, "%s", origin);
}

/* The public struct rk_settings is a handle for struct settings, and has no
 * definition. */
static struct settings *
settings_of(const struct rk_settings *handle)
{
	return (struct settings *)handle;
}

struct unused_values *
settings_unused(const struct rk_settings *handle)
{
	return &settings_of(handle)->unused;
}

struct rk_settings *
rk_settings_new(void)
{
	struct settings *s = mem_alloc(1, sizeof *s);
	size_t i;

	for (i = 0; i < LEN(rows); i++)
		store(&s->values[i], rows[i].initial, "default");
	return (struct rk_settings *)s;
}

const char *
settings_path(const struct rk_settings *handle)
{
	return settings_of(handle)->path;
}

void
settings_set_path(struct rk_settings *handle, const char *path)
{
	struct settings *s = settings_of(handle);

	snprintf(s->path, sizeof s->path, "%s", path);
}

struct rk_settings *
settings_copy(const struct rk_settings *s)
{
	struct rk_settings *copy = rk_settings_new();

	*settings_of(copy) = *settings_of(s);
	return copy;
}

void
rk_settings_free(struct rk_settings *handle)
{
	mem_free(handle);
}

/* The number of the row; LEN(rows): there is none. */
static size_t
find_row(const char *name)
{
	size_t i = 0;

	while (i < LEN(rows) && strcmp(rows[i].name, name) != 0)
		i++;
	return i;
}

static bool
is_rule(size_t row, const char *text)
{
	return rows[row].kind == KIND_KEEP && strchr(text, '=') != nullptr;
}

/* Set a value, which may replace one that was given before. */
static void
replace(struct settings *s, size_t i, const char *name, const char *text,
	const char *origin)
{
	struct value *v = &s->values[i];
	const struct rk_setting old = {
		.name = name, .value = v->text, .origin = v->origin};
	const struct rk_setting new = {.value = text, .origin = origin};

	/* Only a value from another source overrides a `keep`. */
	if (strcmp(name, "keep") == 0 && v->text[0] != '\0' &&
	    strcmp(v->origin, "default") != 0 && strcmp(v->origin, origin) == 0)
		unused_note_conflict(&s->unused, &new, &old);
	else
		unused_note(&s->unused, &old, &new);
	store(v, text, origin);
}

/* Add a rule, or replace the one for the same keys. */
static enum rk_code
set_rule(struct settings *s, const char *text, const char *origin,
	 struct rk_error *err)
{
	struct keep_rule rule;
	size_t i;

	if (keep_rule_read(text, &rule, err))
		return error_wrap(err, "keep");
	i = keep_rules_position(&s->rules, &rule);
	if (i == LIMIT_KEEP_RULES)
		return error_set(err, RK_USAGE,
				 "keep: at most %d rules for keys",
				 LIMIT_KEEP_RULES);
	s->rules.count += i == s->rules.count;
	s->rules.items[i] = rule;
	replace(s, LEN(rows) + i, "keep", text, origin);
	return RK_OK;
}

/* Describe values[i]; false if it is not in use. */
static bool
describe(const struct settings *s, size_t i, struct rk_setting *setting)
{
	const struct row *row = &rows[i < LEN(rows) ? i : find_row("keep")];

	if (i >= LEN(rows) + s->rules.count)
		return false;
	setting->name = row->name;
	setting->value = s->values[i].text;
	setting->initial = row->initial;
	setting->origin = s->values[i].origin;
	setting->help = row->help;
	return true;
}

bool
settings_is_given(const struct rk_settings *handle, const char *name,
		  const char *text, struct rk_setting *given)
{
	const struct settings *s = settings_of(handle);
	size_t i = find_row(name);
	struct rk_error ignored;
	struct keep_rule rule;

	if (i == LEN(rows))
		return false;
	if (!is_rule(i, text))
		return describe(s, i, given) &&
		       strcmp(given->origin, "default") != 0;
	return keep_rule_read(text, &rule, &ignored) == RK_OK &&
	       describe(s, LEN(rows) + keep_rules_position(&s->rules, &rule),
			given);
}

enum rk_code
rk_settings_set(struct rk_settings *handle, const char *name, const char *text,
		const char *origin, struct rk_error *err)
{
	struct settings *s = settings_of(handle);
	size_t i = find_row(name);
	uint64_t n;

	if (i == LEN(rows))
		return error_set(err, RK_ABSENT, "no setting named %s", name);
	if (strlen(text) >= sizeof s->values[i].text)
		return error_set(err, RK_USAGE, "%s: '%.64s...' is too long",
				 name, text);
	if (is_rule(i, text))
		return set_rule(s, text, origin, err);
	if (parse(&rows[i], text, &n, err))
		return error_wrap(err, "%s", name);
	if (n < rows[i].min || n > rows[i].max)
		return error_set(err, RK_USAGE,
				 "%s: %s is out of range [%" PRIu64 ", %" PRIu64
				 "]%s",
				 name, text, rows[i].min, rows[i].max,
				 rows[i].kind == KIND_DURATION ? " ms" : "");
	replace(s, i, name, text, origin);
	return RK_OK;
}

bool
rk_settings_get(const struct rk_settings *handle, size_t i,
		struct rk_setting *setting)
{
	const struct settings *s = settings_of(handle);

	return i < LEN(s->values) && describe(s, i, setting);
}

const char *
rk_settings_word(size_t i)
{
	return i < LEN(rows) ? value_words[rows[i].kind] : nullptr;
}

enum rk_code
settings_read_all(const struct rk_settings *handle, struct node_settings *n,
		  struct rk_error *err)
{
	struct rk_settings *defaults = nullptr;
	const struct settings *s;
	const char *wrong;
	uint64_t number;
	size_t i;

	if (handle == nullptr)
		handle = defaults = rk_settings_new();
	s = settings_of(handle);
	memset(n, 0, sizeof *n);
	core_settings_init(&n->core);
	n->keep_rules = s->rules;
	for (i = 0; i < LEN(rows); i++) {
		enum rk_code rc;

		if (rows[i].kind == KIND_KEEP)
			rc = keep_limits_read(s->values[i].text, &n->keep_bytes,
					      &n->keep_ms, err);
		else
			rc = parse(&rows[i], s->values[i].text, &number, err);
		assert(!rc); /* Checked by rk_settings_set(). */
		if (rows[i].kind == KIND_KEEP)
			continue;
		if (rows[i].kind == KIND_SYNC)
			n->sync = number == 1;
		else if (rows[i].kind >= KIND_NAME)
			take_text(&rows[i], s->values[i].text, n);
		else
			memcpy((char *)n + rows[i].offset, &number,
			       sizeof number);
	}
	rk_settings_free(defaults);
	n->core.request_timeout_ms = 2 * n->core.election_timeout_max_ms;
	n->core.id = 1; /* Any valid id, for the check. */
	wrong = core_settings_error(&n->core);
	if (wrong != nullptr)
		return error_set(err, RK_USAGE, "%s", wrong);
	if (keep_rules_check_size(&n->keep_rules, n->keep_bytes, err))
		return err->code;
	if (n->remove_dead_ms != 0 &&
	    n->remove_dead_ms < SILENCE_TIMES * n->core.election_timeout_max_ms)
		return error_set(err, RK_USAGE,
				 "remove-dead-after must be at least %d times "
				 "election-timeout-max",
				 SILENCE_TIMES);
	if (n->sign_head_ms != 0 && n->tls[0] == '\0' &&
	    n->tls_key[0] == '\0') {
		error_set(err, RK_USAGE, "sign-head needs a certificate");
		return error_hint(err, "set tls, or remove sign-head");
	}
	return RK_OK;
}
