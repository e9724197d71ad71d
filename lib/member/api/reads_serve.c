/* reads_serve.c - answer a read, once it is due. */

#include "member/api/reads_parts.h"

#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "entry/line.h"
#include "entry/older_copy.h"
#include "member/api/last_seq.h"
#include "member/api/proxy.h"
#include "member/api/rights.h"
#include "member/cluster/read_index.h"
#include "member/history/key_table.h"
#include "member/queue/work_survey.h"
#include "member/reply/reply.h"
#include "member/snapshots/snapshots.h"

/* A reply up to this size is sent as a whole; a longer one as a stream. */
#define WHOLE_BYTES (256U << 10)

/* Most entries fit into this many bytes, and are read with one system call. */
#define ENTRY_BYTES 4096

/* After this time of searching, a poll with partial=1 is told how far it has
 * got. Clients wait for two seconds at least. */
#define PARTIAL_MS 250

/* How long a client that does not retry waits for a survey. The first one after
 * a start may have to read gigabytes. */
#define SURVEY_MS 30000

/* Time between attempts to read damaged entries while they are repaired. */
#define REPAIR_MS 50

/* ---- headers ---- */

void
read_add_level(struct node *n, const struct read *read)
{
	inbound_add_number(read->held.request, "Raft-First",
			   log_reader_first(n, &read->reader));
	if (read->reader.kept.is_wanted &&
	    inbound_query(read->held.request, "kept") != nullptr) {
		inbound_add_header(read->held.request, HEADER_KEPT, "1");
		inbound_add_header(read->held.request, HEADER_KEPT_RANGES, "1");
	}
	/* For the followers, which ask in read_index.c. */
	if (node_is_leader(n) &&
	    inbound_header(read->held.request, "Raft-Forwarded") != nullptr)
		inbound_add_number(read->held.request, "Raft-Now-Ms",
				   clocks_now_ms(n));
	level_add_headers(
		read->held.request, read->level,
		read->level == LEVEL_LINEARIZABLE ? 0 : read_index_age_ms(n));
}

static void
add_author(struct inbound_request *r, struct slice by)
{
	char author[LIMIT_AUTHOR_BYTES + 1];

	if (by.len == 0 || by.len >= sizeof author)
		return;
	memcpy(author, by.data, by.len);
	author[by.len] = '\0';
	inbound_add_header(r, "Raft-Author", author);
}

void
read_stream(struct node *n, struct read *read, enum follow_kind kind,
	    struct bytes ready)
{
	read_add_level(n, read);
	watchers_add(n, read->held.request, &read->reader, kind, ready);
}

/* ---- serving ---- */

/* The wanted entries are damaged. Usually another member supplies them at once
 * (member/history/scrub.c). False if the client must not wait any longer. */
static bool
wait_for_repair(const struct node *n, struct read *read)
{
	/* The time of `wait=` may be short. */
	if (read->repair_ms == 0)
		read->held.until_ms =
			n->now_ms + proxy_wait_limit_ms(read->held.request);
	read->repair_ms = n->now_ms + REPAIR_MS;
	if (read->repair_ms > read->held.until_ms)
		read->repair_ms = read->held.until_ms;
	return !waiter_is_expired(n, &read->held);
}

bool
read_charge(struct node *n, struct read *read, size_t bytes)
{
	if (bytes <= read->charged_bytes)
		return true;
	if (!reply_charge(n, read->held.request, bytes - read->charged_bytes))
		return false;
	read->charged_bytes = bytes;
	return true;
}

/* Whether the client of a search that takes several passes is still there. If
 * not, the read is refused. A client that has closed only its sending side can
 * try again. */
static bool
is_awaited(struct node *n, struct read *read, const char *what)
{
	struct inbound_request *r = read->held.request;

	if (read->search_ms == 0)
		read->search_ms = n->now_ms;
	if (!inbound_is_gone(r) &&
	    (!inbound_has_left(r) ||
	     n->now_ms < read->search_ms + WAITER_CHECK_MS))
		return true;
	reply_problem(n, r, PROBLEM_BUSY, nullptr, "too many %s at once", what);
	return false;
}

/* Serve the read, unless entries that it wants may be missing. To find that out
 * may take several passes. */
static bool
serve_if_complete(struct node *n, struct read *read,
		  bool (*serve)(struct node *n, struct read *read))
{
	struct log_reader *reader = &read->reader;

	if (log_reader_seek_proof(reader))
		return log_reader_refuse(reader, read->held.request) ||
		       serve(n, read);
	read->held.is_working = true;
	return !is_awaited(n, read, "searches for kept entries") ||
	       !read_charge(n, read, kept_copies_bytes(&reader->kept.copies));
}

static bool
is_json(struct reads *all, rk_index index, const struct bytes *data)
{
	struct checked_value *v = &all->values[index % LEN(all->values)];

	if (v->index != index)
		v->is_json =
			json_is_valid((struct slice){data->data, data->len});
	v->index = index;
	return v->is_json;
}

/* Answer with the data of an entry; `row` if it is the newest of a key. */
static void
reply_entry(struct node *n, const struct read *read, const struct line *line,
	    const struct key_entry *row)
{
	struct inbound_request *r = read->held.request;
	const bool is_watched =
		row != nullptr && read->reader.rights != nullptr &&
		rights_may_watch_key(read->reader.rights, slice_of(read->key));
	const char *type = "application/octet-stream";
	struct bytes data = {};

	if (read->reader.rights != nullptr && !is_watched &&
	    !rights_check_entry(n, r, read->reader.rights, line))
		return;
	if (row != nullptr)
		reply_add_tag(r, row->index);
	if (row != nullptr && row->ttl_ms != 0)
		inbound_add_number(r, "Raft-Ttl-Ms", row->ttl_ms);
	if (line->type == RK_ENTRY_GONE) {
		reply_problem(n, r, PROBLEM_ERASED, nullptr,
			      "the data of entry %" PRIu64 " were erased",
			      read->reader.next);
		return;
	}
	line_decode_data(line, &data);
	read_add_level(n, read);
	inbound_add_number(r, "Raft-Index",
			   line->was != 0 ? line->was : line->index);
	inbound_add_number(r, "Raft-Time-Ms", line->time_ms);
	add_author(r, line->by);
	inbound_add_number(r, "Raft-Entry-Term", line->term);
	inbound_add_header(r, "Raft-Type", rk_entry_type_name(line->type));
	if (row != nullptr &&
	    field_prefers(inbound_header(r, "Accept"), "application/json",
			  type) &&
	    is_json(n->reads, row->index, &data))
		type = "application/json";
	reply_send(n, r, 200, type, &data);
}

/* Read and parse the line of an applied entry. It may be in n->reads->line. */
static bool
find_line(struct node *n, rk_index index, struct line *line)
{
	struct history *h = machine_history(n->machine);
	struct slice text = history_hot_line(h, index);
	struct bytes *copy = &n->reads->line;
	rk_index end;

	if (text.len != 0)
		return line_scan(text.data, text.len, true, line);
	return history_read(h, index, index + 1, ENTRY_BYTES, copy, &end,
			    &n->reads->ignored) == RK_OK &&
	       line_scan(copy->data, copy->len, true, line);
}

/* Like find_line() for the entry reader.next, which may have only a copy. */
static bool
find_entry(struct node *n, struct read *read, struct line *line)
{
	const rk_index at = log_reader_locate(&read->reader);
	struct bytes original = {};
	struct line copy;
	bool is_found;

	if (at == read->reader.next)
		return find_line(n, at, line);
	if (!find_line(n, at, &copy))
		return false;
	*line = copy;
	if (copy.type == RK_ENTRY_GONE)
		return true;
	is_found = older_copy_unpack(&copy, &original, line);
	bytes_close(&n->reads->line);
	n->reads->line = original;
	return is_found;
}

/* Answer a read of the entry reader.next; false if it waits for a repair. */
static bool
serve_entry(struct node *n, struct read *read, const struct key_entry *row)
{
	struct inbound_request *r = read->held.request;
	const rk_index index = read->reader.next;
	struct bytes *text = &n->reads->line;
	bool is_done = true;
	struct line line;

	if (index > machine_applied(n->machine))
		reply_problem(n, r, PROBLEM_NOT_FOUND, nullptr,
			      "no entry %" PRIu64 "; the last one is %" PRIu64,
			      index, machine_applied(n->machine));
	else if (find_entry(n, read, &line))
		reply_entry(n, read, &line, row);
	else if (wait_for_repair(n, read))
		is_done = false;
	else
		reply_problem(n, r, PROBLEM_INTERNAL, nullptr,
			      "entry %" PRIu64 " cannot be read", index);
	text->len = 0;
	if (text->cap > 2 * ENTRY_BYTES)
		bytes_close(text);
	return is_done;
}

/* Wait until more entries are applied. All polls check for their clients in the
 * same pass. */
static void
begin_poll(struct node *n, struct read *read)
{
	read->stage = STAGE_POLL;
	read->index = machine_applied(n->machine) + 1;
	read->search_ms = 0;
	read->held.check_ms =
		(n->now_ms / WAITER_CHECK_MS + 1) * WAITER_CHECK_MS;
}

/* Send `body`, and the rest as a stream. Stop at the current last entry: with
 * many new entries and a slow client, the reply might never end. */
static void
stream_range(struct node *n, struct read *read, struct bytes body)
{
	if (!reply_charge(n, read->held.request, body.cap)) {
		bytes_close(&body);
		return;
	}
	if (read->reader.to > machine_applied(n->machine))
		read->reader.to = machine_applied(n->machine);
	read_stream(n, read, FOLLOW_TO_END, body);
}

static void
reply_range(struct node *n, const struct read *read, struct bytes *body)
{
	struct inbound_request *r = read->held.request;

	if (read->poll_ms != 0)
		inbound_add_number(r, "Raft-Next", read->reader.next);
	read_add_level(n, read);
	reply_send(n, r, 200, log_reader_content_type(&read->reader), body);
}

/* A poll has found nothing yet, and has more to read. True: it is answered. */
static bool
search_on(struct node *n, struct read *read)
{
	struct inbound_request *r = read->held.request;
	struct bytes body = {};

	if (read->search_ms == 0)
		read->search_ms = n->now_ms;
	if (n->now_ms >= read->search_ms + PARTIAL_MS && !read->reader.raw &&
	    inbound_switch(r, "partial")) {
		/* Another request would begin the search for copies anew. */
		if (log_reader_is_before_log(&read->reader)) {
			stream_range(n, read, body);
			return true;
		}
		bytes_append_text(&body, MORE_LINE);
		reply_range(n, read, &body);
		return true;
	}
	/* The client may have closed only its sending side. Only a reply shows
	 * that, and a stream ends if nobody receives it. */
	if (n->now_ms >= read->search_ms + WAITER_CHECK_MS &&
	    inbound_has_left(r)) {
		stream_range(n, read, body);
		return true;
	}
	read->held.is_working = true;
	return !read_charge(n, read,
			    kept_copies_bytes(&read->reader.kept.copies));
}

/* Answer a read of a range; false if it still waits for entries. */
static bool
serve_range(struct node *n, struct read *read)
{
	struct log_reader *reader = &read->reader;
	const rk_index from = reader->next;
	struct bytes body = {};
	bool done;

	if (inbound_is_gone(read->held.request)) {
		reply_range(n, read, &body);
		return true;
	}
	if (!log_reader_read(reader, WHOLE_BYTES, &body) && body.len == 0) {
		bytes_close(&body);
		if (wait_for_repair(n, read))
			return false;
		reply_problem(n, read->held.request, PROBLEM_INTERNAL, nullptr,
			      "the history cannot be read");
		return true;
	}
	done = log_reader_is_done(reader);
	if (read->poll_ms != 0 && body.len == 0) {
		if (!done)
			return search_on(n, read);
		if (!log_reader_is_over(reader) &&
		    !waiter_is_expired(n, &read->held)) {
			begin_poll(n, read);
			/* So this step counts, and others come first. */
			read->held.is_working = reader->next != from;
			return false;
		}
	}
	if (done || (read->poll_ms != 0 &&
		     !inbound_switch(read->held.request, "stream")))
		reply_range(n, read, &body);
	else
		stream_range(n, read, body);
	return true;
}

/* Whether a poll of a key goes on. `is_known`: its client knows the state. */
static bool
polls_on(struct node *n, struct read *read, bool is_free, bool is_known)
{
	struct waiter *held = &read->held;
	const bool may_wait = read->poll_ms != 0 &&
			      !waiter_is_expired(n, held) &&
			      !inbound_has_left(held->request);

	if (read->holder.ticket == 0 || read->poll_ms == 0) {
		if (may_wait && is_known)
			begin_poll(n, read);
		return may_wait && is_known;
	}
	wait_order_enter(n, &read->holder, read->key);
	if (!may_wait || wait_order_is_called(n, &read->holder, is_free)) {
		inbound_add_number(held->request, "Raft-Waiters",
				   wait_order_line_length(&read->holder));
		return false;
	}
	begin_poll(n, read);
	if (is_free)
		held->check_ms = n->now_ms + TICKET_CALL_MS;
	return true;
}

bool
read_serve_key(struct node *n, struct read *read)
{
	struct slice key = {(const uint8_t *)read->key, strlen(read->key)};
	struct inbound_request *r = read->held.request;
	struct key_entry entry = {};
	bool is_known;

	keys_find(key_table(n), key, &entry);
	/* If-Match comes first, and 404 before both (RFC 9110, 13.2). */
	if (entry.index != 0 &&
	    !append_tags_have(&read->wanted, entry.index, FIELD_STRONG)) {
		read_add_level(n, read);
		reply_add_tag(r, entry.index);
		reply_problem(n, r, PROBLEM_CONDITION, nullptr,
			      "the newest entry of %s is %" PRIu64, read->key,
			      entry.index);
		return true;
	}
	is_known = append_tags_have(&read->known, entry.index, FIELD_WEAK);
	if (polls_on(n, read, entry.index == 0, is_known))
		return false;
	inbound_add_number(r, "Raft-Now-Ms", clocks_cluster_ms(n));
	if (entry.index == 0) {
		reply_problem(n, r, PROBLEM_NOT_FOUND, nullptr,
			      "no such key: %s", read->key);
		return true;
	}
	if (is_known) {
		read_add_level(n, read);
		reply_add_tag(r, entry.index);
		reply_send(n, r, 304, nullptr, &(struct bytes){});
		return true;
	}
	read->reader.next = entry.at;
	return serve_entry(n, read, &entry);
}

bool
read_serve_work(struct node *n, struct read *read)
{
	struct slice report = surveys_report(n);
	struct bytes body = {};

	if (read->survey == 0) {
		read->survey = surveys_want(n);
		if (inbound_header(read->held.request, "Raft-Wait-Ms") ==
		    nullptr)
			read->held.until_ms = n->now_ms + SURVEY_MS;
		return false;
	}
	bytes_append(&body, report.data, report.len);
	read_add_level(n, read);
	reply_send(n, read->held.request, 200, "application/json", &body);
	return true;
}

/* Do a step to select the keys of a list. False: the read was refused. */
static bool
select_keys(struct node *n, struct read *read)
{
	struct log_reader *reader = &read->reader;
	bool is_marked;

	if (!is_awaited(n, read, "lists of keys"))
		return false;
	if (!reader->is_sifting) {
		is_marked = log_reader_mark_table(reader);
		if (!read_charge(n, read, key_marks_bytes(&reader->marks)))
			return false;
		if (is_marked)
			log_reader_take_table(reader);
	}
	if (reader->is_sifting)
		log_reader_sift_table(reader);
	read->held.is_working = reader->wants_table;
	return true;
}

bool
read_serve_log(struct node *n, struct read *read)
{
	return serve_if_complete(n, read, serve_range);
}

static bool
serve_follow(struct node *n, struct read *read)
{
	read_stream(n, read, read->reader.is_stale ? FOLLOW_HERE : FOLLOW,
		    (struct bytes){});
	return true;
}

bool
read_serve_follow(struct node *n, struct read *read)
{
	return serve_if_complete(n, read, serve_follow);
}

static bool
serve_single(struct node *n, struct read *read)
{
	return serve_entry(n, read, nullptr);
}

bool
read_serve_entry(struct node *n, struct read *read)
{
	return serve_if_complete(n, read, serve_single);
}

bool
read_serve_keys(struct node *n, struct read *read)
{
	if (read->reader.wants_table && !select_keys(n, read))
		return true;
	if (read->reader.wants_table)
		return false;
	if (read->reader.is_only_table)
		return read_serve_log(n, read);
	if (!log_reader_refuse(&read->reader, read->held.request))
		read_stream(n, read,
			    read->level == LEVEL_STALE ? FOLLOW_HERE : FOLLOW,
			    (struct bytes){});
	return true;
}

bool
read_serve_session(struct node *n, struct read *read)
{
	read_add_level(n, read);
	last_seq_reply(n, read->held.request);
	return true;
}

bool
read_serve_snapshot(struct node *n, struct read *read)
{
	read_add_level(n, read);
	snapshot_take_for(n, read->held.request);
	return true;
}
