/* resume.c - the session of raft-append, and which entries of the input are
 * in the log already. */

#include "append/resume.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "append/text.h"
#include "base/hash.h"
#include "shared/expired.h"

/* ---- hashes of the input ---- */

/* FNV-1a, over the bytes of each entry and then its length. */
static uint64_t
hash_add(uint64_t hash, const struct rk_data *entry)
{
	return hash_fnv_number(hash_fnv(hash, entry->data, entry->len),
			       entry->len);
}

/* A hash as a number of the file; never 0. */
static uint64_t
in_short(uint64_t hash)
{
	return (hash >> 16) + 1;
}

/* The length of the beginning of `entry` that takes `hash` to `wanted`, in
 * short; 0: there is none. */
static size_t
find_fragment(uint64_t hash, const struct rk_data *entry, uint64_t wanted)
{
	const unsigned char *p = entry->data;
	size_t len;

	for (len = 1; len < entry->len; len++) {
		hash = hash_fnv_number(hash, p[len - 1]);
		if (in_short(hash_fnv_number(hash, len)) == wanted)
			return len;
	}
	return 0;
}

/* ---- sessions ---- */

static void
begin(const struct cmd *c, const char *name, struct resume *r)
{
	int end = 0;

	if (name == nullptr) {
		rk_session_new(r->file.session);
		return;
	}
	sscanf(name, "%64[A-Za-z0-9._-]%n", r->file.session, &end);
	if (end == 0 || name[end] != '\0')
		cmd_usage(c,
			  "--session: '%s' is not 1 to 64 of A-Z a-z 0-9 "
			  ". _ -",
			  name);
}

void
resume_open(const struct cmd *c, const char *session, struct resume *r)
{
	struct rk_error err;

	r->cmd = c;
	r->file.hash = r->seen_hash = HASH_FNV_EMPTY;
	r->is_own = session == nullptr && r->file.path == nullptr;
	begin(c, session, r);
	if (r->file.path != nullptr && resume_file_open(c, &r->file, &err))
		exit(cmd_fail(c, &err));
	if (session != nullptr && strcmp(session, r->file.session) != 0)
		cmd_usage(c, "%s belongs to session %s, not %s", r->file.path,
			  r->file.session, session);
}

#define KEY_OPTION_BYTES (RK_KEY_BYTES + 4)

/* The options for a `key` of the file. */
static const char *
describe_key(const char *key, char text[KEY_OPTION_BYTES])
{
	const size_t mark = strlen(RESUME_SPLIT_KEYS);

	if (strcmp(key, RESUME_NO_KEY) == 0)
		return "neither -k nor -K";
	if (strncmp(key, RESUME_SPLIT_KEYS, mark) == 0)
		snprintf(text, KEY_OPTION_BYTES, "-K %s", key + mark);
	else
		snprintf(text, KEY_OPTION_BYTES, "-k %s", key);
	return text;
}

void
resume_check_key(struct resume *r, const struct rk_keyed *keyed)
{
	struct resume_file *const f = &r->file;
	char key[sizeof f->key] = RESUME_NO_KEY;
	char before[KEY_OPTION_BYTES], now[KEY_OPTION_BYTES];
	struct rk_error err;

	if (keyed->key != nullptr)
		snprintf(key, sizeof key, "%s", keyed->key);
	else if (keyed->separator != nullptr)
		snprintf(key, sizeof key, RESUME_SPLIT_KEYS "%.*s",
			 (int)strcspn(keyed->separator, "\n"),
			 keyed->separator);
	if (f->key[0] != '\0' && f->acknowledged > 0 &&
	    strcmp(f->key, key) != 0) {
		cmd_error(&err, RK_REJECTED,
			  "to append the whole input under the new key, use "
			  "another file; to append only the rest, delete the "
			  "file's line `key'",
			  "%s belongs to runs with %s, but this run has %s",
			  f->path, describe_key(f->key, before),
			  describe_key(key, now));
		exit(cmd_fail(r->cmd, &err));
	}
	r->adopts_key = f->key[0] == '\0';
	memcpy(f->key, key, sizeof key);
}

enum rk_code
resume_save(struct resume *r, struct rk_error *err)
{
	struct rk_error why;
	char in[48];

	if (r->file.path == nullptr ||
	    resume_file_save(&r->file, &why) == RK_OK)
		return RK_OK;
	cmd_error(err, RK_UNKNOWN, nullptr, "%s", why.text);
	resume_summary(r, in, sizeof in);
	snprintf(err->hint, sizeof err->hint,
		 "%s, but the file does not say so. Repeat the same command: "
		 "it continues after them",
		 in);
	return err->code;
}

/* Set the session and the first number of the next batch. */
static void
number(struct resume *r, struct rk_batch *batch)
{
	const struct resume_file *f = &r->file;

	batch->session = f->session;
	batch->first_seq = f->acknowledged + 1 - f->before;
	if (f->path == nullptr || (f->before == 0 && f->replaced == 0))
		return;
	expired_name_successor(f->session, f->replaced, f->before,
			       r->successor);
	batch->session = r->successor;
}

/* The entry at `index` is a fragment of the next line, and has its number. So
 * that line begins a successor. */
static enum rk_code
complete_fragment(struct resume *r, rk_index index, struct rk_error *err)
{
	struct resume_file *f = &r->file;

	f->before = f->acknowledged;
	f->replaced = index;
	f->fragment = f->pending = 0;
	if (resume_save(r, err))
		return err->code;
	cmd_warn(r->cmd,
		 "the entry at index %" PRIu64 " has only the beginning of "
		 "line %" PRIu64 ", which is now appended whole",
		 index, f->acknowledged + 1);
	return RK_OK;
}

/* Other clients have begun so many sessions that the one of `batch` has
 * expired. Whether it has appended exactly the entries that are acknowledged,
 * so that the rest can use a new one. A run that was killed may have appended
 * more. */
static bool
may_succeed(const struct resume *r, struct rk_client *client,
	    const struct rk_batch *batch, const char *key)
{
	const struct resume_file *f = &r->file;
	char successor[17];

	if (f->acknowledged == f->before || f->path == nullptr)
		return f->acknowledged > f->before && r->is_own;
	expired_name_successor(f->session, f->replaced, f->acknowledged,
			       successor);
	return expired_ends_at(client, batch->session, key,
			       f->acknowledged - f->before, successor);
}

/* ---- reading the input again ---- */

static bool
on_idle(void *user)
{
	const struct resume *r = user;

	if (r->seen > 0 && r->seen < r->file.acknowledged)
		cmd_warn(r->cmd,
			 "nothing is appended yet: according to %s, entries 1 "
			 "to %" PRIu64 " are in the log, but only %" PRIu64
			 " have been read; if this is a different input, such "
			 "as a rotated log, use another file",
			 r->file.path, r->file.acknowledged, r->seen);
	return r->seen == 0 && r->file.acknowledged > 0;
}

void
resume_watch(struct resume *r, struct input *input, bool has_condition)
{
	r->input = input;
	input->user = r;
	input->isolates_last = r->file.path != nullptr && !has_condition;
	input->on_idle = r->file.path != nullptr ? on_idle : nullptr;
}

static enum rk_code
refuse_input(struct resume *r, struct rk_error *err)
{
	r->seen = 0;
	return cmd_error(
		err, RK_REJECTED,
		"it must repeat byte for byte, but a rotated log is a "
		"different input: use another file only if it has none of "
		"these entries",
		"%s belongs to a different input: its entries 1 to %" PRIu64
		" were different",
		r->file.path, r->file.acknowledged);
}

enum rk_code
resume_skip(struct resume *r, const struct rk_data *entries, size_t *count,
	    size_t *skip, struct rk_error *err)
{
	struct resume_file *f = &r->file;
	const uint64_t left = f->acknowledged - r->seen;
	uint64_t before_last = 0;
	bool has_grown = false;
	size_t i;

	*skip = left < *count ? (size_t)left : *count;
	for (i = 0; i < *skip; i++) {
		before_last = r->seen_hash;
		r->seen_hash = hash_add(r->seen_hash, &entries[i]);
	}
	r->seen += *skip;
	if (*skip > 0 && r->seen == f->acknowledged) {
		has_grown = f->hash != 0 && f->hash != r->seen_hash;
		if (has_grown && (f->fragment == 0 ||
				  find_fragment(before_last, &entries[--*skip],
						in_short(f->hash)) == 0))
			return refuse_input(r, err);
		r->seen = f->acknowledged -= has_grown;
		f->hash = r->seen_hash = has_grown ? before_last : r->seen_hash;
	}
	r->is_cut = f->path != nullptr && r->input->is_cut && *skip < *count;
	*count -= r->is_cut;
	return has_grown && *skip < *count
		       ? complete_fragment(r, f->fragment, err)
		       : RK_OK;
}

enum rk_code
resume_end(struct resume *r, struct rk_error *err)
{
	if (r->is_cut)
		return cmd_error(
			err, RK_REJECTED,
			"repeat this in 10 seconds: a file that has not "
			"changed for that time is complete",
			"entry %" PRIu64
			" is not appended: it does not end with a %s yet",
			r->file.acknowledged + 1,
			r->input->separator == 0 ? "NUL" : "newline");
	if (r->seen == 0)
		return RK_OK;
	if (r->seen != r->file.acknowledged)
		return refuse_input(r, err);
	/* Only a run with the right input may give the file its key. */
	return r->adopts_key ? resume_save(r, err) : RK_OK;
}

/* ---- appending ---- */

/* The arguments of resume_append(). */
struct sending {
	struct rk_client *client;
	struct rk_batch *batch;
	const struct rk_keyed *keyed;
	const struct rk_later *later;
	struct rk_appended *done;
	rk_index *there;
	bool may_be_cut; /* The last entry may be a fragment. */
	uint64_t mark;   /* If so, and if it is the only one: its `pending`. */
};

static enum rk_code
append(const struct resume *r, const struct sending *s, struct rk_batch batch,
       struct rk_appended *done, struct rk_error *err)
{
	struct rk_data *copy = nullptr;
	enum rk_code rc;

	/* Only here, as the hash in a file of --resume includes the marks. */
	if (s->keyed->separator != nullptr) {
		copy = text_without_marks(batch.entries, batch.count);
		batch.entries = copy;
	}
	if (s->later != nullptr)
		rc = rk_client_append_later(s->client, &batch, s->keyed,
					    s->later, done, s->there, err);
	else if (r->input->is_whole)
		rc = rk_client_append_whole(s->client, &batch, s->keyed, done,
					    s->there, err);
	else
		rc = rk_client_append_keyed(s->client, &batch, s->keyed, done,
					    s->there, err);
	free(copy);
	return rc;
}

/* Append only the first `len` bytes of the batch's first entry. It is no error
 * if they are refused: then `done->count` is 0. */
static enum rk_code
try_entry(const struct resume *r, const struct sending *s, size_t len,
	  struct rk_appended *done, struct rk_error *err)
{
	const struct rk_data entry = {s->batch->entries[0].data, len};
	struct rk_batch batch = *s->batch;
	enum rk_code rc;

	batch.entries = &entry;
	batch.count = 1;
	rc = append(r, s, batch, done, err);
	return rc == RK_REJECTED || rc == RK_USAGE ? RK_OK : rc;
}

/* If a fragment of the batch's first entry is pending, find out whether it has
 * the number. The members tell: they refuse a repeat that differs. */
static enum rk_code
settle_pending(struct resume *r, const struct sending *s, struct rk_error *err)
{
	const struct rk_data *line = s->batch->entries;
	struct resume_file *f = &r->file;
	const size_t len =
		f->pending != 0 ? find_fragment(f->hash, line, f->pending) : 0;
	struct rk_appended done = {};

	if (len == 0)
		return RK_OK;
	number(r, s->batch);
	/* If the number is free, the whole line should get it. A replay proves
	 * nothing, as an entry that was forgotten cannot be compared. */
	if (s->mark == 0 && try_entry(r, s, line->len, &done, err))
		return err->code;
	if (done.count > 0 && !done.replayed) {
		/* Only its repeat in send_batch() is acknowledged. */
		f->pending = 0;
		if (f->sent <= f->acknowledged)
			f->sent = f->acknowledged + 1;
		return resume_save(r, err);
	}
	if (try_entry(r, s, len, &done, err))
		return err->code;
	return done.count > 0 ? complete_fragment(r, done.runs[0].first, err)
			      : RK_OK;
}

/* Save that the entry is pending, unless its number is taken: a killed run may
 * have appended the whole line, and a successor might then repeat that. */
static enum rk_code
note_pending(struct resume *r, const struct sending *s, struct rk_error *err)
{
	struct resume_file *f = &r->file;
	bool is_taken = false;
	enum rk_code rc = RK_OK;

	if (!r->is_at_end)
		rc = rk_client_batch_is_repeat(s->client, s->batch, &is_taken,
					       err);
	/* With RK_ABSENT, the members cannot be asked. */
	if (rc && rc != RK_ABSENT)
		return rc;
	if ((rc || is_taken) && f->pending != 0 && f->pending != s->mark &&
	    find_fragment(f->hash, s->batch->entries, f->pending) == 0)
		return cmd_error(
			err, RK_REJECTED,
			"repeat this with the same input, whole",
			"an earlier run has sent more of this line, or "
			"a different one");
	if (is_taken)
		return RK_OK;
	f->pending = s->mark;
	return resume_save(r, err);
}

static enum rk_code
send_batch(struct resume *r, const struct sending *s, struct rk_error *err)
{
	const uint64_t earlier = r->file.pending;
	enum rk_code rc;

	number(r, s->batch);
	if (s->mark != 0 && note_pending(r, s, err))
		return err->code;
	rc = append(r, s, *s->batch, s->done, err);
	if (rc && rc != RK_UNKNOWN)
		r->file.pending = earlier;
	return rc;
}

/* Note that the entries of `s->done` are in the log, too. */
static void
note_done(struct resume *r, const struct sending *s)
{
	const struct rk_appended *done = s->done;
	const struct rk_run *last = &done->runs[done->run_count - 1];
	struct resume_file *f = &r->file;
	size_t i;

	f->acknowledged += done->count;
	r->seen += done->count;
	for (i = 0; f->path != nullptr && i < done->count; i++)
		f->hash = hash_add(f->hash, &s->batch->entries[i]);
	r->is_at_end = !done->replayed;
	f->fragment = 0;
	/* An entry that is forgotten or erased is not compared, so a fragment
	 * passes for a repeat of the whole entry. */
	if (s->may_be_cut && done->count == s->batch->count &&
	    (r->is_at_end || (s->mark != 0 && f->pending == s->mark)))
		f->fragment = last->first + last->count - 1;
	f->pending = 0;
}

enum rk_code
resume_append(struct resume *r, struct rk_client *client,
	      struct rk_batch *batch, const struct rk_keyed *keyed,
	      const struct rk_later *later, struct rk_appended *done,
	      rk_index *there, struct rk_error *err)
{
	struct resume_file *f = &r->file;
	const bool lacks_end = r->input->lacks_end && !r->is_cut;
	const bool may_repeat = f->path != nullptr && !r->input->is_whole;
	const bool has_one_key = keyed->separator == nullptr &&
				 !batch->is_json && later == nullptr;
	const uint64_t last_whole = f->acknowledged + batch->count - lacks_end;
	struct sending s = {client, batch, keyed, later, done, there, false, 0};
	enum rk_code rc;

	*done = (struct rk_appended){};
	*there = RK_KEY_NO_INDEX;
	/* A line of JSON that is valid is whole. */
	s.may_be_cut = may_repeat && lacks_end && !batch->is_json;
	if (s.may_be_cut && batch->count == 1)
		s.mark = in_short(hash_add(f->hash, batch->entries));
	if (s.may_be_cut && f->sent > last_whole)
		return cmd_error(err, RK_REJECTED,
				 "repeat this with the whole input",
				 "the input ends within a line that an earlier "
				 "run has sent whole");
	rc = settle_pending(r, &s, err);
	if (!rc)
		rc = send_batch(r, &s, err);
	if (done->expired && done->count == 0 &&
	    may_succeed(r, client, batch, has_one_key ? keyed->key : nullptr)) {
		if (r->is_own)
			rk_session_new(f->session);
		f->before = f->acknowledged;
		r->is_at_end = false;
		rc = send_batch(r, &s, err);
	}
	if (done->count > 0)
		note_done(r, &s);
	if (rc == RK_UNKNOWN && may_repeat && last_whole > f->sent)
		f->sent = last_whole;
	if (rc == RK_UNKNOWN || done->count > 0)
		snprintf(f->cluster, sizeof f->cluster, "%s",
			 rk_client_cluster(client));
	return rc;
}

/* ---- messages ---- */

void
resume_summary(const struct resume *r, char *to, size_t size)
{
	snprintf(to, size, "%" PRIu64 " %s in the log", r->file.acknowledged,
		 r->file.acknowledged == 1 ? "entry is" : "entries are");
}

void
resume_explain(const struct resume *r, bool are_arguments, struct rk_error *err)
{
	char word[200];
	int len;

	len = snprintf(err->hint, sizeof err->hint,
		       "it may be committed. To repeat safely: raft-append "
		       "--session=%s%s%s%s",
		       r->file.session,
		       r->file.path != nullptr ? " --resume=" : "",
		       r->file.path != nullptr
			       ? rk_shell_word(r->file.path, word, sizeof word)
			       : "",
		       are_arguments ? " and the same options and arguments"
				     : " with the same options and input");
	if (r->file.before > 0 && r->file.path == nullptr)
		snprintf(err->hint + len, sizeof err->hint - (size_t)len,
			 ", from number %" PRIu64 " on", r->file.before + 1);
}

bool
resume_ask(struct resume *r, struct rk_client *client, uint64_t *last)
{
	struct rk_error ignored;
	struct rk_batch batch;

	number(r, &batch);
	if (rk_client_last_seq(client, batch.session, last, &ignored) ||
	    (*last == 0 && r->file.before > 0))
		return false;
	*last += r->file.before;
	return true;
}

void
resume_advise(const struct resume *r, const char *lead, uint64_t last,
	      struct rk_error *err)
{
	char session[17], word[180];

	rk_session_new(session);
	snprintf(err->hint, sizeof err->hint,
		 "%.170s. To continue from line %" PRIu64 " on: printf "
		 "'raft-append resume 1\\nsession %s\\ncluster -\\n"
		 "acknowledged %" PRIu64 "\\nbefore %" PRIu64 "\\n' >%s",
		 lead, last + 1, session, last, last,
		 rk_shell_word(r->file.path, word, sizeof word));
}
