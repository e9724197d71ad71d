/* overwritten.c - save entries that may have been acknowledged, before a leader
 * replaces them. */

#include "member/storage/overwritten.h"

#include <stdio.h>
#include <string.h>

#include "entry/line.h"
#include "member/reply/reply.h"

#define PREFIX "overwritten-"
#define SUFFIX ".ndjson"

/* Whether the name is that of a file with saved entries. Others could not stand
 * in a status. */
static bool
is_saved(const char *name, size_t most)
{
	size_t len = strlen(PREFIX);

	return strlen(name) < most && strncmp(name, PREFIX, len) == 0 &&
	       strcmp(name + len + strspn(name + len, "0123456789-"), SUFFIX) ==
		       0;
}

void
overwritten_open(struct node *n)
{
	struct overwritten *o = &n->overwritten;
	struct rk_error ignored;
	size_t count, i;
	char **names;

	if (file_list(n->dir, &names, &count, &ignored))
		return;
	o->name[0] = '\0';
	for (i = 0; i < count; i++) {
		if (is_saved(names[i], sizeof o->name))
			snprintf(o->name, sizeof o->name, "%s", names[i]);
	}
	file_list_free(names, count);
}

const char *
overwritten_trouble(struct node *n, char *text, size_t size)
{
	const struct overwritten *o = &n->overwritten;

	if (o->failed_term != 0 && o->failed_term == core_term(n->core))
		return "cannot save entries that the leader would overwrite; "
		       "see the trace";
	if (o->name[0] != '\0')
		overwritten_open(n); /* It may have been removed. */
	if (o->name[0] == '\0')
		return nullptr;
	snprintf(text, size,
		 "acknowledged entries may be lost: check and remove %s in the "
		 "data directory",
		 o->name);
	return text;
}

/* The first entry of this log that the append replaces; 0: none. */
static rk_index
first_conflict(const struct node *n, const struct message_append *a)
{
	rk_index at = a->prev.index + 1, last = core_last(n->core).index;
	uint64_t k;
	size_t i;

	if (a->prev.index >= last ||
	    (a->prev.index > core_commit(n->core) &&
	     core_term_at(n->core, a->prev.index) != a->prev.term))
		return 0;
	for (i = 0; i < a->run_count; i++) {
		for (k = 0; k < a->runs[i].count && at <= last; k++, at++) {
			if (at > core_commit(n->core) &&
			    core_term_at(n->core, at) != a->runs[i].term)
				return at;
		}
	}
	return 0;
}

/* The first entry that `m` may replace; 0: none. A snapshot does not show which
 * entries it has, unless it ends in this log or in the same term. */
static rk_index
first_replaced(const struct node *n, const struct message *m)
{
	const struct log_end *end = &m->as.snapshot.meta.last;
	struct log_end last = core_last(n->core);
	rk_index commit = core_commit(n->core);

	if (m->type == MESSAGE_APPEND)
		return first_conflict(n, &m->as.append);
	if (m->type != MESSAGE_SNAPSHOT || commit >= last.index ||
	    end->index <= commit || end->term == last.term ||
	    core_term_at(n->core, end->index) == end->term)
		return 0;
	return commit + 1;
}

enum rk_code
overwritten_save(struct node *n, struct slice lines, struct rk_error *err)
{
	struct overwritten *o = &n->overwritten;
	struct line line = {};
	char name[sizeof o->name];
	bool has_writes = false;
	rk_index first = 0;
	size_t at;

	for (at = 0; at < lines.len &&
		     line_step(lines.data + at, lines.len - at, &line);
	     at += line.len) {
		if (first == 0)
			first = line.index;
		has_writes |= line.type != RK_ENTRY_NOOP;
	}
	if (!has_writes)
		return RK_OK;
	snprintf(name, sizeof name,
		 PREFIX "%" PRIu64 "-%" PRIu64 "-%" PRIu64 SUFFIX, first,
		 line.index, line.term);
	if (file_replace(n->dir, name, lines, err))
		return err->code;
	memcpy(o->name, name, sizeof name);
	trace_line(n->trace, TRACE_ERROR,
		   "the leader replaces entries that may have been "
		   "acknowledged; they are saved in %s/%s",
		   n->dir, name);
	return RK_OK;
}

/* Save the entries from `from` on. The reactor waits for the disk here, which
 * happens once in a rare event. */
static enum rk_code
save(struct node *n, rk_index from, struct rk_error *err)
{
	rk_index next = from, to = core_last(n->core).index + 1;
	struct bytes lines = {};
	enum rk_code rc = RK_OK;

	while (!rc && next < to)
		rc = node_read_lines(n, next, to, SIZE_MAX, &lines, &next, err);
	if (rc == RK_CORRUPT)
		node_retire(n, err);
	if (!rc)
		rc = overwritten_save(n, (struct slice){lines.data, lines.len},
				      err);
	bytes_close(&lines);
	return rc;
}

bool
overwritten_refuse(struct node *n, struct inbound_request *r,
		   const struct message *m)
{
	struct overwritten *o = &n->overwritten;
	struct rk_error err;
	rk_index from;

	if (n->self.torn_term == 0 || m->term < core_term(n->core))
		return false;
	from = first_replaced(n, m);
	if (from == 0 || core_term_at(n->core, from) > n->self.torn_term ||
	    (from == o->from && m->term == o->term))
		return false;
	if (save(n, from, &err) == RK_OK) {
		o->from = from;
		o->term = m->term;
		o->failed_term = 0;
		return false;
	}
	if (o->failed_term != m->term)
		trace_line(n->trace, TRACE_ERROR, "%s", err.text);
	o->failed_term = m->term;
	reply_problem(
		n, r,
		err.code == RK_REJECTED ? PROBLEM_DISK_FULL : PROBLEM_INTERNAL,
		nullptr, "save the entries that this replaces: %s", err.text);
	return true;
}
