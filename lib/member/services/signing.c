/* signing.c - sign the history, and verify each head.
 *
 *   IDLE      --another member's head is new--> VERIFYING --done--> IDLE
 *   IDLE      --leader, and a head is due-----> HASHING
 *   HASHING   --appended, or term is over-----> IDLE */

#include "member/services/signing.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "member/cluster/versions.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/leader/changes.h"
#include "member/leader/service.h"
#include "member/snapshots/erase.h"
#include "net/wire/signed_head.h"
#include "records/age.h"

/* A block ends with the line with which it reaches this size. */
#define BLOCK_BYTES (1U << 20)

/* A head with this many blocks, or erased entries, ends early, so that it stays
 * below LIMIT_JSON_BYTES. The next one follows at once. */
#define BLOCKS_MOST 4096
#define ERASED_MOST 10000

/* Bytes to hash in one step, and the pause that leaves time for clients. */
#define PIECE_BYTES (128U << 10)
#define PAUSE_MS    2

/* How often to look for work, and to try again after a failure. */
#define POLL_MS 500

#define HEAD_KEY ((struct slice){(const uint8_t *)KEY_HEAD, strlen(KEY_HEAD)})

enum stage { IDLE, VERIFYING, HASHING };

struct signing {
	enum stage stage;
	uint64_t next_ms;
	rk_index next; /* The next entry to read. */
	struct chain_walk walk;
	struct chain_erasures erasures; /* Those that the walk has needed. */

	rk_index index; /* The newest entry of KEY_HEAD. */
	/* The head in the entry `index`; empty if it is invalid. */
	struct chain_head head;
	uint8_t hash[SECRET_HASH]; /* Of the data of the entry `index`. */

	struct chain_head draft; /* While HASHING: the next head. */
	rk_term term;            /* The term in which `draft` was begun. */
	size_t block_bytes;
	rk_index target; /* No head of this process covers a later entry. */
	uint8_t own[SECRET_HASH]; /* The hash of this process's last head. */
	bool is_behind; /* This process's last head ended before `target`. */

	rk_index verified;
	uint64_t verified_ms;
	char difference[256];
	char warning[256];
};

void
signing_open(struct node *n)
{
	n->signing = mem_alloc(1, sizeof *n->signing);
}

void
signing_close(struct node *n)
{
	struct signing *s = n->signing;

	signed_head_close(&s->head);
	signed_head_close(&s->draft);
	bytes_close(&s->walk.sum.scratch);
	mem_free(s->erasures.items);
	mem_free(s);
}

struct signing_state
signing_state(const struct node *n)
{
	const struct signing *s = n->signing;

	return (struct signing_state){
		.last = s->verified,
		.time_ms = age_is_future(s->verified_ms, clock_wall_ms())
				   ? 0
				   : s->verified_ms,
		.difference =
			s->difference[0] != '\0' ? s->difference : nullptr,
		.warning = s->warning[0] != '\0' ? s->warning : nullptr,
	};
}

static rk_index
first_entry(const struct node *n)
{
	return history_first(machine_history(n->machine));
}

/* Pass the lines from s->next on to `take`: up to the entry `last`, as many as
 * suit one step, and while the stage lasts. */
static enum rk_code
read_some(struct node *n, rk_index last,
	  enum rk_code (*take)(struct node *n, struct slice text,
			       const struct line *line, struct rk_error *err),
	  struct rk_error *err)
{
	struct signing *s = n->signing;
	struct bytes piece = {};
	struct line line = {};
	rk_index end;
	size_t at;
	enum rk_code rc =
		history_read(machine_history(n->machine), s->next, last + 1,
			     PIECE_BYTES, &piece, &end, err);

	for (at = 0; !rc && at < piece.len && s->stage != IDLE;
	     at += line.len) {
		if (!line_scan_next(piece.data + at, piece.len - at, true,
				    &line))
			rc = error_set(err, RK_CORRUPT,
				       "entry %" PRIu64 " is damaged", s->next);
		else
			rc = take(n, (struct slice){piece.data + at, line.len},
				  &line, err);
		s->next += !rc;
	}
	bytes_close(&piece);
	return rc;
}

/* ---- verifying ---- */

static void
note_verified(struct signing *s)
{
	s->verified = s->head.last;
	s->verified_ms = s->head.time_ms;
	s->stage = IDLE;
}

/* Load the newest head, and begin to verify it unless this member made it. */
static enum rk_code
load(struct node *n, const struct key_entry *entry, struct rk_error *err)
{
	struct line_cursor cursor = {};
	struct signing *s = n->signing;
	struct bytes data = {};
	struct rk_error why;
	const uint8_t *text;
	struct line line;
	enum rk_code rc =
		cursor_read(&cursor, n, entry->at, false, &line, &text, err);

	if (!rc)
		line_decode_data(&line, &data);
	cursor_close(&cursor);
	if (rc)
		return rc;
	s->index = entry->index;
	s->erasures.count = 0;
	secret_hash_bytes(data.data, data.len, s->hash);
	signed_head_close(&s->head);
	if (signed_head_decode((struct slice){data.data, data.len},
			       (struct slice){nullptr, 0}, &s->head, &why) ||
	    s->head.last >= s->index) {
		/* In logs of early releases, a client may have written this
		 * key. */
		trace_line(n->trace, TRACE_WARNING,
			   "entry %" PRIu64 " is not a valid head: the next "
			   "one covers the whole history",
			   s->index);
		signed_head_close(&s->head);
	} else if (memcmp(s->hash, s->own, SECRET_HASH) == 0) {
		note_verified(s);
	} else {
		s->is_behind = false;
		s->next = 0;
		s->stage = VERIFYING;
	}
	bytes_close(&data);
	return RK_OK;
}

/* Read the record of the erased entry `index`, if this member knows one. */
static enum rk_code
load_erasure(struct node *n, rk_index index, struct rk_error *err)
{
	const struct erased *e = erased_find(&n->erasures.done, index);
	struct chain_erasures *list = &n->signing->erasures;
	struct line_cursor cursor = {};
	const uint8_t *text;
	struct line line;
	enum rk_code rc;

	if (e == nullptr || signed_erasures_find(list, index) != nullptr)
		return RK_OK;
	/* A snapshot's header may have announced it. */
	if (e->since > machine_applied(n->machine))
		return error_set(err, RK_ABSENT,
				 "entry %" PRIu64 " is not here yet", e->since);
	rc = cursor_read(&cursor, n, e->since, false, &line, &text, err);
	if (!rc)
		signed_erasures_note(list, &line);
	cursor_close(&cursor);
	return rc;
}

static enum rk_code
verify_line(struct node *n, struct slice text, const struct line *line,
	    struct rk_error *err)
{
	struct signing *s = n->signing;
	struct rk_error why;

	if (line->type == RK_ENTRY_GONE && load_erasure(n, line->index, err))
		return err->code;
	if (signed_walk_step(&s->walk, text, line, &s->erasures, &why)) {
		snprintf(s->difference, sizeof s->difference,
			 "the history differs from the head of member %" PRIu64
			 ": %.160s",
			 s->head.signer, why.text);
		trace_line(n->trace, TRACE_ERROR, "%s", s->difference);
		s->stage = IDLE;
	} else if (line->index == s->head.last) {
		note_verified(s);
	}
	return RK_OK;
}

static enum rk_code
verify_some(struct node *n, struct rk_error *err)
{
	struct signing *s = n->signing;

	if (s->next < first_entry(n))
		s->next = signed_walk_begin(&s->walk, &s->head, first_entry(n));
	if (s->next <= s->head.last)
		return read_some(n, s->head.last, verify_line, err);
	note_verified(s); /* The rest is forgotten. */
	return RK_OK;
}

/* ---- signing ---- */

static bool
is_due(const struct node *n)
{
	const struct signing *s = n->signing;
	uint64_t now_ms = clock_wall_ms(), then_ms = s->head.time_ms;

	/* A head from the future must not postpone the next one. */
	return s->head.last == 0 || s->is_behind ||
	       (now_ms > then_ms ? now_ms - then_ms : then_ms - now_ms) >=
		       n->settings.sign_head_ms;
}

/* As the leader, begin the next head if it is time. */
static enum rk_code
begin(struct node *n, struct rk_error *err)
{
	rk_index applied = machine_applied(n->machine);
	struct signing *s = n->signing;
	char why[256];

	/* An erasure in flight may lack hashes that this head would need. */
	if (!service_is_up_to_date(n) || !is_due(n) ||
	    core_configuration(n->core)->index > applied ||
	    service_is_writing(n, HEAD_KEY))
		return RK_OK;
	/* From VERSION_HEADS on, an erasure records the hashes of its entries.
	 */
	if (n->addresses.version < VERSION_HEADS) {
		if (versions_may_raise(n))
			changes_push(n, own_change(n, CHANGE_VERSION));
		return RK_OK;
	}
	if (space_refuses(n, why))
		return error_set(err, RK_REJECTED, "%s", why);
	s->next = s->head.last < first_entry(n) ? first_entry(n)
						: s->head.last + 1;
	signed_head_close(&s->draft);
	s->draft.first = s->next;
	s->draft.last = s->target = applied;
	s->draft.time_ms = clock_wall_ms();
	if (s->head.last != 0)
		memcpy(s->draft.previous, s->hash, SECRET_HASH);
	memset(s->walk.sum.hash, 0, SECRET_HASH);
	s->block_bytes = 0;
	s->term = core_term(n->core);
	s->stage = HASHING;
	return RK_OK;
}

static enum rk_code
hash_line(struct node *n, struct slice text, const struct line *line,
	  struct rk_error *err)
{
	struct signing *s = n->signing;
	struct chain_head *d = &s->draft;

	(void)err;
	if (line->index > d->last)
		return RK_OK; /* The head has ended early. */
	if (line->type == RK_ENTRY_GONE) {
		d->erased = mem_grow(d->erased, &d->erased_cap,
				     d->erased_count + 1, sizeof *d->erased);
		d->erased[d->erased_count++] = line->index;
	}
	signed_sum_add(&s->walk.sum, text, line, nullptr);
	s->block_bytes += text.len;
	if (s->block_bytes < BLOCK_BYTES && line->index < d->last)
		return RK_OK;
	d->blocks = mem_grow(d->blocks, &d->block_cap, d->block_count + 1,
			     sizeof *d->blocks);
	d->blocks[d->block_count].last = line->index;
	memcpy(d->blocks[d->block_count++].hash, s->walk.sum.hash, SECRET_HASH);
	memset(s->walk.sum.hash, 0, SECRET_HASH);
	s->block_bytes = 0;
	if (d->block_count == BLOCKS_MOST || d->erased_count >= ERASED_MOST)
		d->last = line->index;
	return RK_OK;
}

static enum rk_code
append_head(struct node *n, struct rk_error *err)
{
	struct signing *s = n->signing;
	struct bytes data = {};
	const enum rk_code rc =
		signed_head_encode(&s->draft, n->trust, &data, err);

	if (!rc) {
		secret_hash_bytes(data.data, data.len, s->own);
		s->is_behind = s->draft.last < s->target;
		s->stage = IDLE;
		service_append(
			n, &(struct own_entry){.key = HEAD_KEY,
					       .data = {data.data, data.len}});
	}
	bytes_close(&data);
	return rc;
}

static enum rk_code
hash_some(struct node *n, struct rk_error *err)
{
	struct signing *s = n->signing;

	if (!node_is_leader(n) || core_term(n->core) != s->term ||
	    s->next < first_entry(n))
		s->stage = IDLE;
	else if (s->next <= s->draft.last)
		return read_some(n, s->draft.last, hash_line, err);
	else if (!service_is_writing(n, HEAD_KEY))
		return append_head(n, err);
	return RK_OK;
}

/* ---- the passes ---- */

static enum rk_code
step(struct node *n, const struct keys *keys, struct rk_error *err)
{
	struct signing *s = n->signing;
	struct key_entry entry;

	if (s->stage == VERIFYING)
		return verify_some(n, err);
	if (s->stage == HASHING)
		return hash_some(n, err);
	if (keys_find(keys, HEAD_KEY, &entry) && entry.index != s->index)
		return load(n, &entry, err);
	return node_is_leader(n) ? begin(n, err) : RK_OK;
}

void
signing_tick(struct node *n)
{
	uint64_t period_ms = n->settings.sign_head_ms;
	struct signing *s = n->signing;
	const struct keys *keys;
	struct rk_error err;

	if (period_ms == 0 || n->now_ms < s->next_ms)
		return;
	s->next_ms = n->now_ms + (period_ms < POLL_MS ? period_ms : POLL_MS);
	keys = key_table(n);
	if (keys == nullptr || n->apply.is_paused || erase_is_due(n) ||
	    n->ending.is_stopping)
		return;
	if (step(n, keys, &err)) {
		if (s->warning[0] == '\0')
			trace_line(n->trace, TRACE_WARNING,
				   "--sign-head waits: %s", err.text);
		snprintf(s->warning, sizeof s->warning, "%.255s", err.text);
		return;
	}
	s->warning[0] = '\0';
	if (s->stage != IDLE)
		s->next_ms = n->now_ms + PAUSE_MS;
}

uint64_t
signing_deadline_ms(const struct node *n)
{
	return n->settings.witness != 0 ? 0 : n->signing->next_ms;
}

/* ---- erasing ---- */

/* Append the hashes that `hashes` lacks of the entries up to `covered`, for a
 * portion of the budget. */
static enum rk_code
hash_originals(struct node *n, const struct erased_list *list, rk_index covered,
	       struct bytes *hashes, struct rk_error *err)
{
	const struct portion portion = budget_portion(&n->budget);
	size_t i = hashes->len / SECRET_HASH;
	uint8_t hash[SECRET_HASH];
	struct bytes text = {};
	enum rk_code rc = RK_OK;
	rk_index end;

	for (; i < list->count && list->items[i].index <= covered; i++) {
		if (text.len > 0 && budget_portion_is_over(portion)) {
			error_set(err, RK_REJECTED,
				  "still hashing the entries");
			rc = error_hint(err, "try again soon");
			break;
		}
		text.len = 0;
		rc = history_read(
			machine_history(n->machine), list->items[i].index,
			list->items[i].index + 1, 1, &text, &end, err);
		if (rc)
			break;
		secret_hash_bytes(text.data, text.len, hash);
		bytes_append(hashes, hash, sizeof hash);
	}
	bytes_close(&text);
	return rc;
}

enum rk_code
signing_record_erasure(struct node *n, const struct erased_list *list,
		       struct bytes *hashes, struct bytes *record,
		       struct rk_error *err)
{
	const struct keys *keys = key_table(n);
	rk_index covered = n->signing->target;
	struct key_entry entry;
	size_t i;

	if (n->addresses.version < VERSION_HEADS)
		return RK_OK;
	if (keys == nullptr) {
		error_set(err, RK_REJECTED, "still reading the table of keys");
		return error_hint(err, "try again soon");
	}
	/* Heads need these hashes whatever this leader's setting is. But a hash
	 * lets others test guesses of the data, so there are no others. */
	if (keys_find(keys, HEAD_KEY, &entry) && covered < entry.index)
		covered = entry.index;
	if (list->items[0].index > covered)
		return RK_OK;
	if (hash_originals(n, list, covered, hashes, err))
		return err->code;
	bytes_append_text(record, ",\"" CHAIN_ORIGINALS_KEY "\":[");
	for (i = 0; i < list->count; i++) {
		if (i > 0)
			bytes_append_char(record, ',');
		if (list->items[i].index > covered) {
			bytes_append_text(record, "null");
			continue;
		}
		bytes_append_char(record, '"');
		bytes_append_hex(record, hashes->data + i * SECRET_HASH,
				 SECRET_HASH);
		bytes_append_char(record, '"');
	}
	bytes_append_char(record, ']');
	return RK_OK;
}
