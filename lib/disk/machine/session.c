/* session.c - which sequence numbers of each session were applied, and at which
 * index.
 *
 * A hash table finds a session by its id, and a list keeps the sessions in
 * order of use. Only this order decides which session expires, not a clock or a
 * hash: so it is the same one on all members. */

#include "disk/machine/session.h"

#include <assert.h>
#include <string.h>

#include "base/error.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"
#include "entry/later.h"
#include "entry/line.h"

#define BUCKETS 16384U /* A power of two above LIMIT_SESSIONS. */
static_assert(BUCKETS > LIMIT_SESSIONS, "chains are short");

/* The maximum encoded sizes: a number has up to 16 digits, a hash 32/3
 * characters. The whole table may use half of a snapshot's header. */
#define RUN_BYTES (3 * 16 + 5)
#define SESSION_BYTES                                                          \
	(LIMIT_SESSION_ID + 80 + LIMIT_SESSION_RUNS_SURE * RUN_BYTES)
static_assert(LIMIT_SESSIONS * SESSION_BYTES +
			      LIMIT_SESSION_RUNS_SPARE * RUN_BYTES +
			      LIMIT_EXPIRED_SESSIONS * 11 <
		      LIMIT_SNAPSHOT_HEAD_BYTES / 2,
	      "a full table fits into a snapshot's header");

/* Numbers [seq, seq + count) were applied at [index, index + count). */
struct run {
	uint64_t seq;
	uint64_t count;
	rk_index index;
};

struct session {
	struct session *chain; /* The next one in its bucket. */
	struct session *older; /* In order of use. */
	struct session *newer;
	uint64_t hash;
	rk_index used;    /* Index of its last entry. */
	uint64_t floor;   /* Numbers below it are OLD. */
	struct run *runs; /* Ascending by seq, disjoint. */
	size_t run_count;
	size_t run_cap;
	char id[LIMIT_SESSION_ID];
	size_t id_len;
};

/* As many buckets as hashes, so that the chains are short. */
#define EXPIRED_BUCKETS LIMIT_EXPIRED_SESSIONS
#define HASH_BYTES      8U

struct expired {
	uint64_t hashes[LIMIT_EXPIRED_SESSIONS];
	uint32_t chain[LIMIT_EXPIRED_SESSIONS]; /* Next slot + 1; 0: none. */
	uint32_t heads[EXPIRED_BUCKETS];        /* Slot + 1; 0: none. */
	size_t first;
	size_t count;
	bool forgotten; /* An expired session has been forgotten. */
};

struct sessions {
	struct session *buckets[BUCKETS];
	struct session *oldest;
	struct session *newest;
	size_t count;
	/* Number of runs above LIMIT_SESSION_RUNS_SURE for each session. */
	size_t spare;
	struct expired expired;
};

/* ---- the most recently expired sessions ---- */

/* Only the hash of each session's id is kept. This is enough to refuse the
 * session later; another session has the same hash, and is refused by mistake,
 * only once in 2^64. At most LIMIT_EXPIRED_SESSIONS are kept; the one that
 * expired first is forgotten first.
 *
 * The hashes are in a ring, so a new one overwrites the oldest. To find a hash,
 * the slots of each bucket are chained, the newest first. So the slot that is
 * overwritten is always the last of its chain. */

static size_t
slot_at(const struct expired *e, size_t i)
{
	return (e->first + i) % LIMIT_EXPIRED_SESSIONS;
}

static void
forget_first(struct expired *e)
{
	uint32_t *at = &e->heads[e->hashes[e->first] % EXPIRED_BUCKETS];

	while (*at != e->first + 1) {
		assert(*at != 0);
		at = &e->chain[*at - 1];
	}
	*at = e->chain[e->first];
	e->first = slot_at(e, 1);
	e->count--;
	e->forgotten = true;
}

static void
expired_add(struct expired *e, uint64_t hash)
{
	uint32_t *head = &e->heads[hash % EXPIRED_BUCKETS];
	size_t slot;

	if (e->count == LIMIT_EXPIRED_SESSIONS)
		forget_first(e);
	slot = slot_at(e, e->count++);
	e->hashes[slot] = hash;
	e->chain[slot] = *head;
	*head = (uint32_t)slot + 1;
}

static bool
expired_has(const struct expired *e, uint64_t hash)
{
	uint32_t at = e->heads[hash % EXPIRED_BUCKETS];

	while (at != 0 && e->hashes[at - 1] != hash)
		at = e->chain[at - 1];
	return at != 0;
}

/* Write the hashes in order of expiry, little-endian, in base64. */
static void
expired_encode(const struct expired *e, struct bytes *out)
{
	struct bytes raw = {};
	size_t i;

	bytes_reserve(&raw, e->count * HASH_BYTES);
	for (i = 0; i < e->count; i++) {
		bytes_put_u64(raw.data + raw.len, e->hashes[slot_at(e, i)]);
		raw.len += HASH_BYTES;
	}
	bytes_append_base64(out, raw.data, raw.len);
	bytes_close(&raw);
}

/* Read the hashes that expired_encode() wrote into an empty `e`. False if
 * `text` is not valid. */
static bool
expired_decode(struct expired *e, const char *text)
{
	struct bytes raw = {};
	bool ok;
	size_t at;

	assert(e->count == 0);
	ok = bytes_decode_base64(&raw, text, strlen(text)) &&
	     raw.len % HASH_BYTES == 0 &&
	     raw.len / HASH_BYTES <= LIMIT_EXPIRED_SESSIONS;
	for (at = 0; ok && at < raw.len; at += HASH_BYTES)
		expired_add(e, bytes_get_u64(raw.data + at));
	bytes_close(&raw);
	return ok;
}

/* ---- the table ---- */

static bool
has_id(const struct session *one, const char *id, size_t len)
{
	return one->id_len == len && memcmp(one->id, id, len) == 0;
}

static struct session *
lookup(const struct sessions *s, const char *id, size_t len, uint64_t hash)
{
	struct session *one = s->buckets[hash & (BUCKETS - 1)];

	while (one != nullptr && !has_id(one, id, len))
		one = one->chain;
	return one;
}

static void
unlink_from_order(struct sessions *s, struct session *one)
{
	if (one->older != nullptr)
		one->older->newer = one->newer;
	else
		s->oldest = one->newer;
	if (one->newer != nullptr)
		one->newer->older = one->older;
	else
		s->newest = one->older;
}

static void
link_as_newest(struct sessions *s, struct session *one)
{
	one->older = s->newest;
	one->newer = nullptr;
	if (s->newest != nullptr)
		s->newest->newer = one;
	else
		s->oldest = one;
	s->newest = one;
}

static size_t
spare_of(const struct session *one)
{
	return one->run_count > LIMIT_SESSION_RUNS_SURE
		       ? one->run_count - LIMIT_SESSION_RUNS_SURE
		       : 0;
}

/* Remove the least recently used session, and remember only its hash. */
static void
expire_oldest(struct sessions *s)
{
	struct session *one = s->oldest;
	struct session **at = &s->buckets[one->hash & (BUCKETS - 1)];

	expired_add(&s->expired, one->hash);
	while (*at != one)
		at = &(*at)->chain;
	*at = one->chain;
	unlink_from_order(s, one);
	s->spare -= spare_of(one);
	mem_free(one->runs);
	mem_free(one);
	s->count--;
}

static struct session *
add(struct sessions *s, const char *id, size_t len, uint64_t hash)
{
	size_t bucket = hash & (BUCKETS - 1);
	struct session *one;

	assert(line_session_is_valid(id, len));
	if (s->count == LIMIT_SESSIONS)
		expire_oldest(s);
	one = mem_alloc(1, sizeof *one);
	memcpy(one->id, id, len);
	one->id_len = len;
	one->hash = hash;
	one->floor = 1;
	one->chain = s->buckets[bucket];
	s->buckets[bucket] = one;
	link_as_newest(s, one);
	s->count++;
	return one;
}

/* How many runs begin at or below `seq`. */
static size_t
runs_up_to(const struct session *one, uint64_t seq)
{
	size_t low = 0;
	size_t high = one->run_count;
	size_t middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (one->runs[middle].seq <= seq)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static struct session_found
find_in(const struct session *one, uint64_t seq)
{
	size_t i = runs_up_to(one, seq);
	const struct run *run = i > 0 ? &one->runs[i - 1] : nullptr;
	uint64_t left;

	if (seq < one->floor)
		return (struct session_found){.verdict = SESSION_OLD,
					      .count = one->floor - seq};
	if (run != nullptr && seq - run->seq < run->count)
		return (struct session_found){
			.verdict = SESSION_REPEAT,
			.index = run->index + (seq - run->seq),
			.count = run->count - (seq - run->seq),
		};
	left = i < one->run_count ? one->runs[i].seq - seq : UINT64_MAX;
	return (struct session_found){SESSION_FRESH, .count = left};
}

static enum session_verdict
find_unknown(const struct sessions *s, uint64_t hash, uint64_t seq)
{
	if (expired_has(&s->expired, hash))
		return SESSION_OLD;
	return s->expired.forgotten && seq != 1 ? SESSION_OLD : SESSION_FRESH;
}

static bool
is_full(const struct sessions *s, const struct session *one)
{
	return one->run_count == LIMIT_SESSION_RUNS ||
	       (one->run_count >= LIMIT_SESSION_RUNS_SURE &&
		s->spare == LIMIT_SESSION_RUNS_SPARE);
}

/* Add the number `seq` at the index `at` to `run`, if both come next in it. */
static bool
extend(struct run *run, uint64_t seq, rk_index at)
{
	if (run->seq + run->count != seq || run->index + run->count != at)
		return false;
	run->count++;
	return true;
}

/* Remember a new number. It can extend the run before it, but not join it with
 * the next run: `at` is higher than all indexes there. */
static void
remember(struct sessions *s, struct session *one, uint64_t seq, rk_index at)
{
	size_t i = runs_up_to(one, seq);
	struct run *left = i > 0 ? &one->runs[i - 1] : nullptr;

	if (left != nullptr && extend(left, seq, at))
		return;
	if (is_full(s, one)) {
		if (left == nullptr) {
			/* The new run would be the lowest. */
			one->floor = seq + 1;
			return;
		}
		one->floor = one->runs[0].seq + one->runs[0].count;
		one->run_count--;
		i--;
		memmove(one->runs, one->runs + 1,
			one->run_count * sizeof one->runs[0]);
	} else if (one->run_count >= LIMIT_SESSION_RUNS_SURE) {
		s->spare++;
	}
	one->runs = mem_grow(one->runs, &one->run_cap, one->run_count + 1,
			     sizeof one->runs[0]);
	memmove(one->runs + i + 1, one->runs + i,
		(one->run_count - i) * sizeof one->runs[0]);
	one->runs[i] = (struct run){.seq = seq, .count = 1, .index = at};
	one->run_count++;
}

struct sessions *
sessions_new(void)
{
	return mem_alloc(1, sizeof(struct sessions));
}

void
sessions_free(struct sessions *s)
{
	if (s == nullptr)
		return;
	while (s->oldest != nullptr)
		expire_oldest(s);
	mem_free(s);
}

struct session_found
sessions_find(const struct sessions *s, const char *id, size_t id_len,
	      uint64_t seq)
{
	uint64_t hash = hash_bytes(id, id_len);
	const struct session *one = lookup(s, id, id_len, hash);

	assert(seq >= 1);
	if (one != nullptr)
		return find_in(one, seq);
	return (struct session_found){.verdict = find_unknown(s, hash, seq),
				      .count = UINT64_MAX};
}

struct session_last
sessions_last(const struct sessions *s, const char *id, size_t id_len)
{
	uint64_t hash = hash_bytes(id, id_len);
	const struct session *one = lookup(s, id, id_len, hash);
	const struct run *run;

	if (one != nullptr) {
		assert(one->run_count > 0);
		run = &one->runs[one->run_count - 1];
		return (struct session_last){SESSION_KNOWN,
					     run->seq + run->count - 1,
					     run->index + run->count - 1};
	}
	if (expired_has(&s->expired, hash))
		return (struct session_last){.state = SESSION_EXPIRED};
	if (s->expired.forgotten)
		return (struct session_last){.state = SESSION_UNKNOWN};
	return (struct session_last){.state = SESSION_KNOWN};
}

/* Find or create a session, and make it the most recently used one. Null if all
 * its numbers are SESSION_OLD. */
static struct session *
use(struct sessions *s, const char *id, size_t len, uint64_t seq)
{
	struct session *one = s->newest;
	uint64_t hash;

	/* Consecutive entries often belong to the same session. */
	if (one != nullptr && has_id(one, id, len))
		return one;
	hash = hash_bytes(id, len);
	one = lookup(s, id, len, hash);
	if (one != nullptr) {
		unlink_from_order(s, one);
		link_as_newest(s, one);
		return one;
	}
	if (find_unknown(s, hash, seq) == SESSION_OLD)
		return nullptr;
	return add(s, id, len, hash);
}

enum session_verdict
sessions_note(struct sessions *s, const char *id, size_t id_len, uint64_t seq,
	      rk_index at, rk_index *index)
{
	struct session_found found;
	struct session *one;

	assert(seq >= 1);
	assert(seq <= LIMIT_NUMBER);
	if (later_is_session(id, id_len))
		return SESSION_FRESH;
	while (s->oldest != nullptr &&
	       s->oldest->used + LIMIT_SESSION_IDLE_ENTRIES < at)
		expire_oldest(s);
	one = use(s, id, id_len, seq);
	if (one == nullptr)
		return SESSION_OLD;
	one->used = at;
	/* Most entries of a batch extend the last run, and need no search. */
	if (one->run_count > 0 &&
	    extend(&one->runs[one->run_count - 1], seq, at))
		return SESSION_FRESH;
	found = find_in(one, seq);
	if (found.verdict == SESSION_FRESH)
		remember(s, one, seq, at);
	else if (found.verdict == SESSION_REPEAT)
		*index = found.index;
	return found.verdict;
}

size_t
sessions_count(const struct sessions *s)
{
	return s->count;
}

static void
encode_one(const struct session *one, struct bytes *out)
{
	size_t i;

	/* A session's id needs no escapes in JSON. */
	bytes_append_text(out, "{\"id\":\"");
	bytes_append(out, one->id, one->id_len);
	bytes_append_text(out, "\",\"used\":");
	bytes_append_u64(out, one->used);
	bytes_append_text(out, ",\"floor\":");
	bytes_append_u64(out, one->floor);
	bytes_append_text(out, ",\"runs\":[");
	for (i = 0; i < one->run_count; i++) {
		bytes_append_text(out, i > 0 ? ",[" : "[");
		bytes_append_u64(out, one->runs[i].seq);
		bytes_append_char(out, ',');
		bytes_append_u64(out, one->runs[i].count);
		bytes_append_char(out, ',');
		bytes_append_u64(out, one->runs[i].index);
		bytes_append_char(out, ']');
	}
	bytes_append_text(out, "]}");
}

void
sessions_encode(const struct sessions *s, struct bytes *out)
{
	const struct session *one;

	bytes_append_text(out, s->expired.forgotten ? "{\"forgotten\":true"
						    : "{\"forgotten\":false");
	bytes_append_text(out, ",\"expired\":\"");
	expired_encode(&s->expired, out);
	bytes_append_text(out, "\",\"sessions\":[");
	for (one = s->oldest; one != nullptr; one = one->newer) {
		if (one != s->oldest)
			bytes_append_char(out, ',');
		encode_one(one, out);
	}
	bytes_append_text(out, "]}");
}

/* The number at `i` in an array; 0 if it is not a number from 1 to
 * LIMIT_NUMBER. */
static uint64_t
number_at(const json_t *array, size_t i)
{
	const json_t *value = json_array_get(array, i);
	json_int_t n = json_is_integer(value) ? json_integer_value(value) : 0;

	return n >= 1 && (uint64_t)n <= LIMIT_NUMBER ? (uint64_t)n : 0;
}

/* Read a run. False if it is not valid, has numbers below `least`, or indexes
 * above `last`. */
static bool
decode_run(const json_t *json, uint64_t least, rk_index last, struct run *run)
{
	if (json_array_size(json) != 3)
		return false;
	*run = (struct run){.seq = number_at(json, 0),
			    .count = number_at(json, 1),
			    .index = number_at(json, 2)};
	return run->seq >= least && run->count >= 1 && run->index >= 1 &&
	       run->count - 1 <= LIMIT_NUMBER - run->seq &&
	       run->index <= last && run->count - 1 <= last - run->index;
}

static enum rk_code
decode_runs(struct session *one, const json_t *runs, struct rk_error *err)
{
	size_t count = json_array_size(runs);
	uint64_t least = one->floor;
	struct run *run;
	size_t i;

	if (count < 1 || count > LIMIT_SESSION_RUNS)
		return error_set(err, RK_CORRUPT, "%zu runs", count);
	one->runs =
		mem_grow(one->runs, &one->run_cap, count, sizeof one->runs[0]);
	for (i = 0; i < count; i++) {
		run = &one->runs[i];
		if (!decode_run(json_array_get(runs, i), least, one->used, run))
			return error_set(err, RK_CORRUPT, "bad run %zu", i);
		least = run->seq + run->count;
		one->run_count++;
	}
	return RK_OK;
}

static enum rk_code
decode_one(struct sessions *s, const json_t *json, struct rk_error *err)
{
	rk_index before = s->newest != nullptr ? s->newest->used : 0;
	struct session *one;
	json_t *runs;
	uint64_t floor;
	uint64_t hash;
	rk_index used;
	const char *id;

	if (json_get_text(json, "id", &id, err) ||
	    json_get_u64(json, "used", LIMIT_NUMBER, &used, err) ||
	    json_get_u64(json, "floor", LIMIT_NUMBER, &floor, err) ||
	    json_get_array(json, "runs", &runs, err))
		return err->code;
	hash = hash_bytes(id, strlen(id));
	if (!line_session_is_valid(id, strlen(id)) || floor < 1 ||
	    lookup(s, id, strlen(id), hash) != nullptr)
		return error_set(err, RK_CORRUPT,
				 "invalid or duplicate id, or invalid floor");
	if (used <= before)
		return error_set(err, RK_CORRUPT, "%s: out of order", id);
	one = add(s, id, strlen(id), hash);
	one->used = used;
	one->floor = floor;
	if (decode_runs(one, runs, err))
		return error_wrap(err, "%s", id);
	s->spare += spare_of(one);
	if (s->spare > LIMIT_SESSION_RUNS_SPARE)
		return error_set(err, RK_CORRUPT, "too many runs");
	return RK_OK;
}

static enum rk_code
decode_all(struct sessions *s, const json_t *root, struct rk_error *err)
{
	const char *expired;
	json_t *list;
	size_t i;

	if (json_get_bool(root, "forgotten", &s->expired.forgotten, err) ||
	    json_get_text(root, "expired", &expired, err) ||
	    json_get_array(root, "sessions", &list, err))
		return err->code;
	if (!expired_decode(&s->expired, expired))
		return error_set(err, RK_CORRUPT,
				 "bad list of expired sessions");
	if (json_array_size(list) > LIMIT_SESSIONS)
		return error_set(err, RK_CORRUPT, "%zu sessions; at most %d",
				 json_array_size(list), LIMIT_SESSIONS);
	for (i = 0; i < json_array_size(list); i++) {
		if (decode_one(s, json_array_get(list, i), err))
			return err->code;
	}
	return RK_OK;
}

enum rk_code
sessions_decode(struct slice text, struct sessions **sessions,
		struct rk_error *err)
{
	struct sessions *s = sessions_new();
	json_t *root = nullptr;
	bool is_valid = json_read(text, LIMIT_SNAPSHOT_HEAD_BYTES, &root,
				  err) == RK_OK &&
			decode_all(s, root, err) == RK_OK;

	json_decref(root);
	if (is_valid) {
		*sessions = s;
		return RK_OK;
	}
	sessions_free(s);
	/* Only members write this text, so any error is corruption. */
	err->code = RK_CORRUPT;
	return error_wrap(err, "sessions");
}

enum rk_code
sessions_restore(struct slice text, struct sessions **sessions,
		 struct rk_error *err)
{
	if (text.len > 0)
		return sessions_decode(text, sessions, err);
	*sessions = sessions_new();
	return RK_OK;
}
