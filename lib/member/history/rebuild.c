/* rebuild.c - find the bytes of a damaged piece of the history. */

#include "member/history/rebuild.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "disk/history/merge.h"
#include "entry/line.h"
#include "member/reply/reply.h"

/* How long another member's copy may stall. */
#define FETCH_MS 30000

/* This disk, an older snapshot, the log, and for all that `addresses` may
 * have, the history and two readings of the log. */
#define COPIES_MOST (3 + 3 * 2 * LIMIT_MEMBERS)

/* The source of a copy that is no member's history. */
#define FROM_LOG UINT64_MAX

/* How far to look for the next line behind a piece: one may span blocks. */
#define BEHIND_BLOCKS 8

#define MARK_BYTES (sizeof LINE_REPEAT - 1)
/* An index and the byte behind it. */
#define NUMBER_BYTES 17

struct rebuild {
	struct node *node;
	struct piece piece;
	size_t len;
	/* A line that begins at the piece or before it; index 0: not known. */
	rk_index index;
	uint64_t start;
	uint8_t *copies[COPIES_MOST]; /* The first one is this disk's. */
	/* The members of `copies`; 0: may be from the same disk as another
	 * copy. */
	rk_id sources[COPIES_MOST];
	size_t count;
	/* The one of `copies` from this member's log; or null. */
	const uint8_t *log;
	bool is_guess;     /* A line of `log` may lack a mark. */
	size_t asked;      /* How many members were passed or asked. */
	size_t logs_asked; /* Like `asked`, for their logs; in two rounds. */
	struct member_address other; /* The member that was asked last. */
	rk_id silent; /* A data member that has not answered; or 0. */
	struct outbound_call *call;
	uint64_t at; /* The offset of the next byte that `other` sends. */
	/* In the log of `other`: the line that begins at `at`. */
	rk_index next;
	/* The log of `other` may have more lines of the piece. */
	bool has_more;
};

/* ---- copies ---- */

static uint8_t *
add_copy(struct rebuild *r, rk_id source, uint8_t *copy)
{
	r->sources[r->count] = source;
	r->copies[r->count++] = copy;
	return copy;
}

/* Narrow the bytes [*from, *to) of the history to those in the piece; false if
 * there are none. */
static bool
clip(const struct rebuild *r, uint64_t *from, uint64_t *to)
{
	if (*from < r->piece.from)
		*from = r->piece.from;
	if (*to > r->piece.to)
		*to = r->piece.to;
	return *from < *to;
}

/* Put `text`, which is at the offset `at` of the history, into a copy. */
static void
put(const struct rebuild *r, uint8_t *copy, uint64_t at, struct slice text)
{
	uint64_t from = at, to = at + text.len;

	if (clip(r, &from, &to))
		memcpy(copy + (from - r->piece.from), text.data + (from - at),
		       (size_t)(to - from));
}

/* Others may still have data that are erased here, and so may the log. */
static void
erase_again(const struct rebuild *r, uint8_t *copy)
{
	const struct erased_list *done = &r->node->erasures.done;
	const struct erased *e;
	uint64_t from, to;
	uint8_t *line;

	for (e = done->items; e < done->items + done->count; e++) {
		from = e->offset;
		to = erased_end(e);
		if (!clip(r, &from, &to))
			continue;
		line = mem_alloc(e->data + e->len, 1);
		memcpy(line + (from - e->offset), copy + (from - r->piece.from),
		       (size_t)(to - from));
		erased_apply(e, line);
		put(r, copy, e->offset, (struct slice){line, e->data + e->len});
		mem_free(line);
	}
}

/* The number at `at` of `text`, which `end` must follow; 0: there is none. */
static rk_index
number_at(struct slice text, size_t at, char end)
{
	size_t room =
		text.len - at < NUMBER_BYTES ? text.len - at : NUMBER_BYTES;
	const uint8_t *stop = memchr(text.data + at, end, room);
	rk_index number;

	return stop != nullptr &&
			       bytes_parse_u64((const char *)text.data + at,
					       (size_t)(stop - text.data) - at,
					       LIMIT_NUMBER, &number)
		       ? number
		       : 0;
}

/* The index of the first line that seems to begin at `*at` of `text` or behind
 * it, and where; 0: none does. Data cannot look like that: their quotes are
 * escaped. */
static rk_index
next_head(struct slice text, size_t *at)
{
	const uint8_t *head;
	rk_index index;

	while ((head = memmem(text.data + *at, text.len - *at, LINE_BEGIN,
			      strlen(LINE_BEGIN))) != nullptr) {
		*at = (size_t)(head - text.data);
		index = number_at(text, *at + strlen(LINE_BEGIN), ',');
		if (index != 0)
			return index;
		++*at;
	}
	return 0;
}

/* ---- the log ---- */

/* The number in the mark that the disk has at this offset; 0: it has none. */
static rk_index
mark_at(const struct rebuild *r, uint64_t offset)
{
	struct bytes text = {};
	rk_index repeat = 0;

	history_salvage(machine_history(r->node->machine), offset,
			offset + MARK_BYTES + NUMBER_BYTES, &text);
	if (memcmp(text.data, LINE_REPEAT, MARK_BYTES) == 0)
		repeat = number_at((struct slice){text.data, text.len},
				   MARK_BYTES, '}');
	bytes_close(&text);
	return repeat;
}

/* The history marks repeats behind their data, and the log does not. Find the
 * number in the mark of a line, or 0, as machine/machine.c did; false if the
 * session has expired, or its name was used again. */
static bool
find_mark(const struct rebuild *r, const struct line *line, rk_index *repeat)
{
	struct session_found found;

	*repeat = line->was;
	if (line->session == nullptr)
		return true;
	found = sessions_find(machine_sessions(r->node->machine), line->session,
			      line->session_len, line->seq);
	if (found.verdict != SESSION_REPEAT || found.index > line->index)
		return false;
	if (found.index != line->index)
		*repeat = found.index;
	return true;
}

/* Put a line of the log, which begins at `text`, at the offset `at` of the
 * newest copy. Returns the offset behind it. */
static uint64_t
put_line(struct rebuild *r, const uint8_t *text, const struct line *line,
	 uint64_t at)
{
	struct slice whole = {text, line->len};
	uint64_t end = at + line->len - strlen("}\n");
	struct bytes marked = {};
	rk_index repeat;

	if (!find_mark(r, line, &repeat)) {
		repeat = mark_at(r, end);
		/* It has the disk's word for the mark, or for its absence. */
		r->sources[r->count - 1] = 0;
		r->is_guess |= repeat == 0 && r->copies[r->count - 1] == r->log;
	}
	if (repeat != 0) {
		line_mark_repeat(&marked, whole, repeat);
		whole = (struct slice){marked.data, marked.len};
	}
	put(r, r->copies[r->count - 1], at, whole);
	bytes_close(&marked);
	return at + whole.len;
}

/* Put the lines from `index` on, the first one at the offset `at`. */
static void
put_lines(struct rebuild *r, rk_index index, uint64_t at)
{
	rk_index end = machine_applied(r->node->machine) + 1;
	struct bytes text = {};
	struct rk_error ignored;
	struct line line;
	size_t i;

	while (at < r->piece.to && index < end &&
	       node_read_lines(r->node, index, end, (size_t)(r->piece.to - at),
			       &text, &index, &ignored) == RK_OK) {
		for (i = 0;
		     i < text.len && at < r->piece.to &&
		     line_scan(text.data + i, text.len - i, false, &line);
		     i += line.len)
			at = put_line(r, text.data + i, &line, at);
		text.len = 0;
	}
	bytes_close(&text);
}

/* Where the line `index` of the log begins if it ends at `end`; UINT64_MAX if
 * that is not known. */
static uint64_t
line_before(const struct rebuild *r, rk_index index, uint64_t end)
{
	struct bytes text = {}, marked = {};
	uint64_t at = UINT64_MAX;
	struct rk_error ignored;
	rk_index repeat, next;
	struct line line;
	size_t back;
	bool is_known;

	if (node_read_lines(r->node, index, index + 1, 1, &text, &next,
			    &ignored) == RK_OK &&
	    line_scan(text.data, text.len, false, &line) && line.len <= end) {
		is_known = find_mark(r, &line, &repeat);
		for (back = 1; !is_known && repeat == 0 && back < NUMBER_BYTES;
		     back++)
			repeat = mark_at(r, end - strlen("}\n") - back -
						    MARK_BYTES);
		if (repeat != 0)
			line_mark_repeat(&marked,
					 (struct slice){text.data, line.len},
					 repeat);
		if (marked.len <= end)
			at = end - (repeat != 0 ? marked.len : line.len);
	}
	bytes_close(&text);
	bytes_close(&marked);
	return at;
}

/* Find a line from `first` on in the damaged piece, and its offset; 0: there is
 * none. Its index may be damaged, so one is preferred that its successor
 * follows. */
static rk_index
find_anchor(const struct rebuild *r, rk_index first, uint64_t *offset)
{
	struct slice own = {r->copies[0], r->len};
	rk_index last = machine_applied(r->node->machine);
	rk_index found = 0, index;
	size_t at;

	for (at = 0; (index = next_head(own, &at)) != 0; at++) {
		if (found != 0 && index == found + 1)
			break;
		if (index >= first && index <= last) {
			found = index;
			*offset = r->piece.from + at;
		}
	}
	return found;
}

/* Add a copy with the lines that the log still has. */
static void
read_log(struct rebuild *r)
{
	uint64_t at = r->start, before;
	rk_index index = r->index;
	struct core_status log;

	core_status(r->node->core, &log);
	if (index < log.first)
		index = find_anchor(r, log.first, &at);
	if (index == 0)
		return;
	while (index > log.first && at > r->piece.from &&
	       (before = line_before(r, index - 1, at)) != UINT64_MAX) {
		index--;
		at = before;
	}
	r->log = add_copy(r, FROM_LOG, mem_alloc(r->len, 1));
	put_lines(r, index, at);
}

/* The bytes that the log has and the disk lacks; null: none. They are worth
 * writing although the piece stays damaged, as the log will be compacted. But
 * not if the two differ elsewhere: the lines may be at wrong offsets then. A
 * guess leaves a hole of one byte at least, so that two disks with the same
 * guess do not confirm each other. */
static uint8_t *
fill_holes(const struct rebuild *r)
{
	bool has_hole = false;
	uint8_t *text = nullptr;
	size_t at, last = 0;

	for (at = 0; r->log != nullptr && at < r->len; at++) {
		has_hole |= r->log[at] == 0 && r->copies[0][at] == 0;
		if (r->log[at] == 0 || r->copies[0][at] == r->log[at])
			continue;
		if (r->copies[0][at] != 0) {
			mem_free(text);
			return nullptr;
		}
		if (text == nullptr)
			text = mem_alloc(r->len, 1);
		text[at] = r->log[at];
		last = at;
	}
	if (text != nullptr && r->is_guess && !has_hole)
		text[last] = 0;
	return text;
}

/* ---- other members ---- */

static bool
on_data(void *user, struct outbound_call *call, struct slice piece)
{
	struct rebuild *r = user;

	(void)call;
	if (r->sources[r->count - 1] != r->other.id)
		add_copy(r, r->other.id, mem_alloc(r->len, 1));
	put(r, r->copies[r->count - 1], r->at, piece);
	r->at += piece.len;
	return r->at <= r->piece.to;
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct rebuild *r = user;

	(void)call;
	r->call = nullptr;
	if ((reply->outcome != OUTBOUND_OK || reply->status != 200) &&
	    !r->other.witness)
		r->silent = r->other.id;
}

/* Ask the next member. False if all were asked. */
static bool
ask_next(struct rebuild *r)
{
	const struct node *n = r->node;
	char path[128];
	struct outbound_request request = {
		.url = r->other.url,
		.path = path,
		.lane = LANE_STATUS,
		.stall_ms = FETCH_MS,
		.user = r,
		.done = on_done,
		.data = on_data,
	};

	do {
		if (r->asked >= n->addresses.count)
			return false;
		r->other = n->addresses.members[r->asked++];
	} while (r->other.id == n->self.id);
	r->at = r->piece.from;
	snprintf(path, sizeof path,
		 "/v1/peer/history?from=%" PRIu64 "&to=%" PRIu64, r->piece.from,
		 r->piece.to);
	r->call = node_ask(n, request);
	return true;
}

/* ---- their logs ---- */

/* Move `*at` to the line `index` in this disk's copy; false if it is not found.
 * The indexes of successive calls rise. */
static bool
find_line(const struct rebuild *r, rk_index index, size_t *at)
{
	const struct slice own = {r->copies[0], r->len};
	rk_index found;

	while ((found = next_head(own, at)) != 0 && found < index)
		++*at;
	return found == index;
}

/* Put `lines` of another log, which may have holes, into its copy. */
static void
put_other_lines(struct rebuild *r, struct slice lines)
{
	const rk_index applied = machine_applied(r->node->machine);
	const rk_index asked = r->next;
	struct line line = {};
	size_t i, head = 0;

	/* Not a source that confirms another: they may not be committed. */
	if (asked == r->index)
		add_copy(r, 0, mem_alloc(r->len, 1));
	for (i = 0; i < lines.len && r->at < r->piece.to &&
		    line_scan(lines.data + i, lines.len - i, false, &line) &&
		    line.index <= applied;
	     i += line.len) {
		if (line.index != r->next) {
			if (!find_line(r, line.index, &head))
				continue;
			r->at = r->piece.from + head;
		}
		r->at = put_line(r, lines.data + i, &line, r->at);
		r->next = line.index + 1;
	}
	r->has_more = r->at < r->piece.to && r->next > asked &&
		      r->next == line.index + 1;
}

static void
on_log(void *user, struct outbound_call *call,
       const struct outbound_reply *reply)
{
	struct rebuild *r = user;

	(void)call;
	r->call = nullptr;
	r->has_more = false;
	if (reply->outcome == OUTBOUND_OK && reply->status == 200 &&
	    reply->body.len > 0)
		put_other_lines(r, reply->body);
}

/* Ask the next member for the lines in its log, or the same one for more. A
 * witness has no history, and a member that repairs its log may have lost it.
 * The second round asks such a member for the lines that it cannot confirm;
 * here the checksum can. False if all were asked. */
static bool
ask_next_log(struct rebuild *r)
{
	const struct node *n = r->node;
	const size_t count = n->addresses.count;
	char path[128];
	const struct outbound_request request = {
		.url = r->other.url,
		.path = path,
		.lane = LANE_STATUS,
		.stall_ms = FETCH_MS,
		.max_reply_bytes = LIMIT_PEER_LOG_REPLY_BYTES,
		.user = r,
		.done = on_log,
	};

	while (!r->has_more) {
		if (r->index == 0 || r->logs_asked >= 2 * count)
			return false;
		r->other = n->addresses.members[r->logs_asked++ % count];
		r->next = r->index;
		r->at = r->start;
		if (r->other.id != n->self.id && r->other.id != r->silent)
			break;
	}
	snprintf(path, sizeof path, "/v1/peer/log?%s&from=%" PRIu64,
		 r->logs_asked <= count ? "holes=1" : "unsure=next", r->next);
	r->call = node_ask(n, request);
	return true;
}

/* ---- answering ---- */

static bool
query_offset(struct inbound_request *r, const char *name, uint64_t *offset)
{
	const char *text = inbound_query(r, name);

	return text != nullptr &&
	       bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, offset);
}

bool
rebuild_read_range(struct inbound_request *r, uint64_t *from, uint64_t *to)
{
	return query_offset(r, "from", from) && query_offset(r, "to", to) &&
	       *from < *to && *to - *from <= LIMIT_SUMS_BLOCK_BYTES;
}

void
rebuild_handle(struct node *n, struct inbound_request *r)
{
	struct bytes body = {};
	uint64_t from, to;

	if (!rebuild_read_range(r, &from, &to)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
			      "from, to: not a range of at most %u bytes",
			      LIMIT_SUMS_BLOCK_BYTES);
		return;
	}
	history_salvage(machine_history(n->machine), from, to, &body);
	reply_send(n, r, 200, "application/octet-stream", &body);
}

/* ---- a wrong checksum ---- */

/* Whether data are erased in `text` that this member still has: it may have
 * applied less than the others. */
static bool
has_more_erased(const struct rebuild *r, const uint8_t *text)
{
	const uint8_t *at = text, *end = text + r->len;
	const size_t len = strlen(LINE_GONE);

	for (; (at = memmem(at, (size_t)(end - at), LINE_GONE, len)) != nullptr;
	     at += len) {
		if (memcmp(r->copies[0] + (at - text), at, len) != 0)
			return true;
	}
	return false;
}

/* Whether a later copy, from another source, is the same as the copy `i`. */
static bool
is_confirmed(const struct rebuild *r, size_t i)
{
	size_t k;

	for (k = i + 1; r->sources[i] != 0 && k < r->count; k++) {
		if (r->sources[k] != 0 && r->sources[k] != r->sources[i] &&
		    memcmp(r->copies[i], r->copies[k], r->len) == 0)
			return true;
	}
	return false;
}

/* Members of older versions may have adopted a wrong checksum of the forgotten
 * entries, from a leader whose disk was damaged. Then the bytes after them
 * never match their checksum. But two disks are unlikely to have the same
 * damage, other than a hole or one flipped bit: bytes on which both agree are
 * correct. Null: no two agree. */
static const uint8_t *
find_agreed(const struct rebuild *r)
{
	const struct beginning *begin =
		history_beginning(machine_history(r->node->machine));
	const uint8_t *text;
	size_t i;

	/* The others may agree on entries that are not this member's. */
	if (begin->index <= 1 || r->piece.from != begin->offset ||
	    r->node->duties->diverged_last(r->node) != 0)
		return nullptr;
	for (i = 0; i < r->count; i++) {
		text = r->copies[i];
		if (is_confirmed(r, i) && memchr(text, 0, r->len) == nullptr &&
		    !has_more_erased(r, text) &&
		    !merge_is_one_bit_off(&r->piece, text))
			return text;
	}
	return nullptr;
}

/* ---- the interface ---- */

struct rebuild *
rebuild_new(struct node *n, const struct piece *piece, uint8_t *own,
	    uint8_t *older)
{
	struct rebuild *r = mem_alloc(1, sizeof *r);
	struct rk_error ignored;

	r->node = n;
	r->piece = *piece;
	r->len = (size_t)(piece->to - piece->from);
	if (history_line_before(machine_history(n->machine), piece->from,
				&r->start, &r->index, &ignored))
		r->index = 0;
	add_copy(r, n->self.id, own);
	if (older != nullptr)
		add_copy(r, 0, older);
	read_log(r);
	return r;
}

void
rebuild_free(struct rebuild *r)
{
	if (r == nullptr)
		return;
	if (r->call != nullptr)
		outbound_cancel(r->call);
	while (r->count != 0)
		mem_free(r->copies[--r->count]);
	mem_free(r);
}

bool
rebuild_is_waiting(const struct rebuild *r)
{
	return r->call != nullptr;
}

bool
rebuild_step(struct rebuild *r, struct piece *piece, uint8_t **text)
{
	const uint8_t *agreed;
	size_t i;

	*piece = r->piece;
	for (i = 0; i < r->count; i++)
		erase_again(r, r->copies[i]);
	*text = mem_resize(nullptr, r->len, 1);
	if (merge_copies(piece, r->copies, r->count, *text))
		return true;
	mem_free(*text);
	if (ask_next(r) || ask_next_log(r))
		return false;
	agreed = find_agreed(r);
	*text = agreed != nullptr ? mem_dup(agreed, r->len) : fill_holes(r);
	if (agreed != nullptr)
		piece->before = sums_without(piece->crc32c, agreed, r->len);
	return true;
}

rk_id
rebuild_silent(const struct rebuild *r)
{
	return r->silent;
}

void
rebuild_entries(const struct rebuild *r, rk_index *first, rk_index *last)
{
	const struct history *h = machine_history(r->node->machine);
	uint64_t from = r->piece.to;
	struct bytes behind = {};
	size_t at = 0, i;
	rk_index next;

	*first = r->index;
	if (*first == 0) {
		next = next_head((struct slice){r->copies[0], r->len}, &at);
		/* Lines before that one may be in a hole. */
		*first = next > history_first(h) && next <= history_last(h) &&
					 memchr(r->copies[0], 0, at) == nullptr
				 ? next - 1
				 : history_first(h);
	}
	for (i = 0, next = 0; i < BEHIND_BLOCKS && next == 0; i++) {
		history_salvage(h, from, sums_block_end(from), &behind);
		from = sums_block_end(from);
		at = 0;
		next = next_head((struct slice){behind.data, behind.len}, &at);
		behind.len = 0;
	}
	*last = next > *first && next <= history_last(h) ? next - 1
							 : history_last(h);
	bytes_close(&behind);
}
