/* send.c - append the lines of a file, each once. */

#include "ship/send.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/mem.h"
#include "shared/cmd_progress.h"
#include "shared/expired.h"
#include "ship/match.h"

/* A turn lasts this long from its first batch on, and as long again as it took
 * to get there: an archive may have lost its decoder since the last turn. */
#define TURN_MS 100

/* The next turn reads the buffer's lines again, as far as they were not sent.
 */
static_assert(CHANNEL_BUFFER_BYTES + FILE_WINDOW <= ARCHIVE_HISTORY_BYTES,
	      "a turn must not rewind an archive");

static void
begin_session(struct sender *s)
{
	rk_session_new(s->state->next.session);
	s->state->next.seq = 1;
	s->is_unsure = false;
}

void
send_check_resend(struct sender *s)
{
	if (unlink(path_join(s->state->dir.text, "resend").text) == 0)
		begin_session(s);
}

void
send_init(struct sender *s, struct channel *ch, struct state *state,
	  const char *key)
{
	*s = (struct sender){.channel = ch,
			     .state = state,
			     .key = key,
			     .size.bytes = BATCH_LEAST_BYTES,
			     .is_unsure = true};
	send_check_resend(s);
	if (state->pending_len == 0)
		begin_session(s);
}

/* ---- the pending batch ---- */

size_t
send_split(const char *text, size_t len, struct rk_data *entry)
{
	const size_t most =
		len < CHANNEL_ENTRY_BYTES ? len : CHANNEL_ENTRY_BYTES;
	const char *end = memchr(text, '\n', most + (len > most));

	*entry = (struct rk_data){text,
				  end != nullptr ? (size_t)(end - text) : most};
	return entry->len + (end != nullptr);
}

static void
confirm(struct sender *s, uint64_t count, size_t bytes)
{
	s->state->next.seq += count;
	s->state->pending += bytes;
	s->state->pending_len -= bytes;
	s->done_bytes += bytes;
}

/* The session has appended its lines up to the number `last`. */
static void
confirm_up_to(struct sender *s, uint64_t last)
{
	const struct state *state = s->state;
	struct rk_data line;

	while (state->next.seq <= last && state->pending_len > 0)
		confirm(s, 1,
			send_split(state->pending, state->pending_len, &line));
}

/* A lock of one cluster says nothing in another, where the same key may have
 * the same index by chance. So refuse to append there, as if the lock were
 * lost. But RK_DENIED if the expected cluster does not answer, as after a
 * restore. */
static enum rk_code
check_fence_cluster(const struct sender *s, struct rk_error *err)
{
	struct channel *ch = s->channel;
	const char *of_lock = conditions_cluster(&ch->fence);
	const char *expected = s->state->cluster;
	uint64_t ignored;

	if (of_lock == nullptr || ch->is_cluster_given || expected[0] == '\0' ||
	    strcmp(of_lock, expected) == 0)
		return RK_OK;
	if (rk_client_last_seq(ch->client, s->state->next.session, &ignored,
			       err))
		return err->code;
	ch->has_lost_lock = true;
	return cmd_error(err, RK_REJECTED, nullptr,
			 "the lock in RAFT_IF belongs to cluster %s, but the "
			 "lines go to cluster %s",
			 of_lock, expected);
}

static enum rk_code
request(struct sender *s, struct rk_appended *done, struct rk_error *err)
{
	struct channel *ch = s->channel;
	struct state *state = s->state;
	const struct rk_keyed keyed = {.key = s->key[0] != '\0' ? s->key
								: nullptr,
				       .only_if = ch->fence.text};
	struct rk_batch batch = {ch->lines, 0, state->next.session,
				 state->next.seq, false};
	const uint64_t began_ms = clock_now_ms();
	rk_index there = RK_KEY_NO_INDEX;
	enum rk_code rc;
	size_t len = 0;

	while (len < state->pending_len && len < s->size.bytes &&
	       batch.count < CHANNEL_REQUEST_LINES)
		len += send_split(state->pending + len,
				  state->pending_len - len,
				  &ch->lines[batch.count++]);
	cmd_progress(ch->cmd, "shipping");
	cmd_progress_at(s->done_bytes, s->total_bytes, nullptr);
	rc = rk_client_append_keyed(ch->client, &batch, &keyed, done, &there,
				    err);
	if (rc) {
		confirm_up_to(s, batch.first_seq + done->count - 1);
		/* A follower repeats a refused request every second. */
		if (rc == RK_REJECTED)
			s->size.bytes = BATCH_LEAST_BYTES;
		ch->has_lost_lock =
			conditions_explain(&ch->fence, ch->client, there, err);
		rc = err->code;
	} else {
		confirm(s, batch.count, len);
		batch_size_note(&s->size, len, clock_now_ms() - began_ms);
	}
	s->is_unsure |= rc == RK_UNKNOWN;
	if ((rc == RK_UNKNOWN || done->count > 0) &&
	    rk_client_cluster(ch->client)[0] != '\0')
		snprintf(state->cluster, sizeof state->cluster, "%s",
			 rk_client_cluster(ch->client));
	return rc;
}

/* The cluster has refused a request. Its session may have expired, or its
 * numbers may have been used with another key, or by a host that was put back.
 * Returns whether the lines that are left can be tried again at once. */
static bool
recover(struct sender *s, bool has_expired, struct rk_error *err)
{
	const struct numbering next = s->state->next;
	const bool is_same_key = strcmp(s->key, s->state->key) == 0;
	struct rk_error ignored;
	uint64_t last = 0;
	char word[300];

	if (!s->is_unsure) {
		if (next.seq > 1)
			begin_session(s);
		return next.seq > 1;
	}
	if (has_expired) {
		/* After a change of the key, the batch may have either one. */
		last = expired_last_number(
			s->channel->client, next.session,
			is_same_key && s->key[0] != '\0' ? s->key : nullptr);
		if (last > 0 && last + 1 >= next.seq) {
			confirm_up_to(s, last);
			begin_session(s);
			return true;
		}
	} else if (rk_client_last_seq(s->channel->client, next.session, &last,
				      &ignored) ||
		   last < next.seq) {
		return false;
	} else if (!is_same_key) {
		confirm_up_to(s, last);
		return true;
	}
	s->is_stuck = has_expired;
	snprintf(err->hint, sizeof err->hint,
		 "the last batch may be in the log already. To have the next "
		 "run append it in any case: touch %s",
		 rk_shell_word(path_join(s->state->dir.text, "resend").text,
			       word, sizeof word));
	return false;
}

enum rk_code
send_pending(struct sender *s, struct rk_error *err)
{
	struct channel *ch = s->channel;
	struct rk_appended done;
	enum rk_code rc;

	if (s->state->pending_len == 0)
		return RK_OK;
	s->is_stuck = false;
	rc = state_save(s->state, err);
	channel_connect(ch, s->state->cluster);
	if (!rc)
		rc = check_fence_cluster(s, err);
	while (!rc && s->state->pending_len > 0) {
		if (ch->signals.count > 0)
			return cmd_error(err, RK_FAILED, nullptr,
					 "interrupted");
		rc = request(s, &done, err);
		if (rc == RK_REJECTED && !ch->has_lost_lock &&
		    recover(s, done.expired, err))
			rc = state_save(s->state, err);
	}
	ch->is_denied = rc == RK_DENIED;
	if (!rc && s->is_unsure)
		begin_session(s);
	return rc;
}

/* ---- a file ---- */

/* The whole lines of a text, and the full entries of a long line after them. */
static size_t
whole_len(const char *text, size_t len)
{
	const char *newline = memrchr(text, '\n', len);
	const size_t lines =
		newline != nullptr ? (size_t)(newline + 1 - text) : 0;

	return lines == len ? len
			    : len - 1 - (len - 1 - lines) % CHANNEL_ENTRY_BYTES;
}

static bool
has_long_line(const char *text, size_t len)
{
	const char *end = text + len;

	for (; (size_t)(end - text) > CHANNEL_ENTRY_BYTES; text++) {
		text = memrchr(text, '\n', CHANNEL_ENTRY_BYTES + 1);
		if (text == nullptr)
			return true;
	}
	return false;
}

static void
finish_at_end(const struct sender *s, struct position *p)
{
	if (p->phase != PHASE_ROTATED || p->offset < p->file->length)
		return;
	p->phase = PHASE_FINISHED;
	archive_finish(p->file);
	if (p->file->has_rest)
		state_miss(s->state,
			   "lines may be missing: %s: other bytes follow the "
			   "end of its compressed data",
			   p->path);
}

/* The window before `text` is in the buffer, too. The state has a copy of the
 * batch, so a file is finished as soon as its last batch is saved. */
static void
make_pending(struct sender *s, struct position *p, const char *text, size_t len)
{
	const size_t window = logfile_window_len(p->offset + (int64_t)len);

	p->offset += (int64_t)len;
	p->tail_hash = hash_bytes(text + len - window, window);
	match_mark_head(p);
	finish_at_end(s, p);
	s->state->pending = text;
	s->state->pending_len = len;
	if (p->inherited.seq != 0) {
		s->state->next = p->inherited;
		s->is_unsure = true;
		p->inherited = (struct numbering){};
	}
}

/* A last line without a newline was shipped, but its writer has added to it.
 * Go back to its beginning. The pieces of a long line fill the window. */
static void
reopen_last_line(const struct sender *s, struct position *p)
{
	const size_t len = logfile_window_len(p->offset);
	struct position next = *p;
	char window[FILE_WINDOW + 1];
	size_t cut;

	if (len == 0 ||
	    !logfile_peek(p->file, p->offset - (int64_t)len, window, len + 1))
		return;
	cut = len - whole_len(window, len);
	if (cut == 0 || cut == FILE_WINDOW)
		return;
	next.offset += window[len] == '\n' ? 1 : -(int64_t)cut;
	next.tail_hash = logfile_hash_before(p->file, next.offset);
	if (!logfile_check_intact(p->file))
		return;
	if (next.offset < p->offset)
		cmd_warn(s->channel->cmd,
			 "%s: an entry has only the beginning of a line, which "
			 "is now appended whole",
			 p->path);
	*p = next;
}

/* How much of the `len` bytes at `text` go into one batch: whole lines, and at
 * least one. */
static size_t
batch_len(const struct sender *s, const struct position *p, const char *text,
	  size_t len)
{
	const char *newline;

	if (s->turn.batch_bytes == 0 || len <= s->turn.batch_bytes ||
	    p->inherited.seq != 0)
		return len;
	newline = memchr(text + s->turn.batch_bytes - 1, '\n',
			 len - s->turn.batch_bytes + 1);
	return newline != nullptr ? (size_t)(newline + 1 - text) : len;
}

/* Call this before each batch. The first one of a turn is always sent. */
static bool
is_turn_over(struct sender *s)
{
	const uint64_t now_ms = clock_now_ms();

	if (s->turn.began_ms == 0)
		return false;
	if (s->turn.until_ms != 0)
		return now_ms >= s->turn.until_ms;
	s->turn.until_ms = now_ms + TURN_MS + (now_ms - s->turn.began_ms);
	return false;
}

/* Send the `len` bytes at `text`, which are at the position, in batches. */
static enum rk_code
send_text(struct sender *s, struct position *p, const char *text, size_t len,
	  struct rk_error *err)
{
	while (len > 0 && !(s->has_more = is_turn_over(s))) {
		const size_t part = batch_len(s, p, text, len);

		make_pending(s, p, text, part);
		if (send_pending(s, err))
			return err->code;
		text += part;
		len -= part;
	}
	return RK_OK;
}

static enum rk_code
send_rest(struct sender *s, struct position *p, bool is_closed,
	  struct rk_error *err)
{
	struct file *f = p->file;
	size_t window = logfile_window_len(p->offset), held = 0;
	int64_t at = p->offset - (int64_t)window;
	bool has_warned = false;

	/* A power failure must not take back what was shipped. */
	if (!logfile_sync(f))
		return match_fail(f, err);
	while (at < f->length) {
		const char *text = s->channel->buffer + window;
		size_t len = CHANNEL_BUFFER_BYTES - held;

		if (f->length - at < (int64_t)len)
			len = (size_t)(f->length - at);
		if ((logfile_read(f, at, s->channel->buffer + held, len) <
			     len ||
		     (window > 0 && hash_bytes(s->channel->buffer, window) !=
					    p->tail_hash)) &&
		    f->error == 0)
			f->error = ESTALE;
		if (!logfile_check_intact(f))
			return match_fail(f, err);
		at += (int64_t)len;
		len = (size_t)(at - p->offset);
		if (!has_warned && (has_warned = has_long_line(text, len)))
			cmd_warn(s->channel->cmd,
				 "%s: a line of more than 1 MiB was split into "
				 "several entries",
				 f->path);
		if (at < f->length || !is_closed)
			len = whole_len(text, len);
		if (len == 0)
			break;
		if (send_text(s, p, text, len, err))
			return err->code;
		if (s->has_more)
			break;
		window = logfile_window_len(p->offset);
		held = window + (size_t)(at - p->offset);
		memmove(s->channel->buffer, text + len - window, held);
	}
	return RK_OK;
}

enum rk_code
send_file(struct sender *s, struct position *p, bool is_closed,
	  struct rk_error *err)
{
	struct file *f = p->file;

	if (logfile_length(f) < 0)
		return match_fail(f, err);
	/* Only an older version can have begun to ship such a file. */
	if (f->is_nested) {
		state_miss(s->state, "lines may be missing: %s: %s", p->path,
			   logfile_why_unreadable(f));
		p->phase = PHASE_FINISHED;
		return RK_OK;
	}
	if (p->offset < f->length) {
		reopen_last_line(s, p);
		if (send_rest(s, p, is_closed, err))
			return err->code;
	}
	finish_at_end(s, p);
	logfile_release(f);
	return RK_OK;
}
