/* log_reader_parse.c - make a reader from the parameters of a request. */

#include "member/api/log_reader.h"

#include <string.h>

#include "base/mem.h"
#include "entry/author_pattern.h"
#include "member/api/rights.h"
#include "member/reply/reply.h"
#include "records/date.h"

/* The types of `all`. Erased entries and deletions must be asked for. */
#define ALL_TYPES                                                              \
	(1U << RK_ENTRY_DATA | 1U << RK_ENTRY_NOOP |                           \
	 1U << RK_ENTRY_CONFIGURATION)

/* Read a query parameter as a number. If it is not a number, answer the request
 * and return false. */
static bool
query_u64(struct node *n, struct inbound_request *r, const char *name,
	  uint64_t *value)
{
	const char *text = inbound_query(r, name);

	if (text == nullptr ||
	    bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, value))
		return true;
	reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
		      "%s=%.40s: not a number of at most 2^53 - 1", name, text);
	return false;
}

static bool
query_time(struct node *n, struct inbound_request *r, const char *name,
	   uint64_t *time_ms)
{
	const char *text = inbound_query(r, name);

	if (text == nullptr || date_read_zoned(text, time_ms))
		return true;
	reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
		      "%s=%.40s: not a time like 2026-11-23T07:12:13.794Z",
		      name, text);
	return false;
}

/* A reader that sends Raft-Wait-Ms, as the library does, must ask for authors.
 * Any other gets them. */
static bool
wants_authors(const struct inbound_request *r)
{
	return inbound_header(r, "Raft-Wait-Ms") == nullptr ||
	       inbound_switch(r, "authors") ||
	       inbound_query(r, "by") != nullptr;
}

/* `from` may be negative: it then counts from the end of the log at the time of
 * the first read. */
static bool
parse_from(struct node *n, struct inbound_request *r, struct log_reader *reader)
{
	const char *text = inbound_query(r, "from");

	if (text == nullptr || text[0] != '-') {
		if (!query_u64(n, r, "from", &reader->next))
			return false;
		reader->has_begun = reader->next > 0;
		return true;
	}
	if (!bytes_parse_u64(text + 1, strlen(text + 1), LIMIT_NUMBER,
			     &reader->back)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
			      "from=%.40s: not a number", text);
		return false;
	}
	return true;
}

static bool
type_bit(const char *name, size_t len, unsigned *types)
{
	unsigned type;

	if (len == 3 && memcmp(name, "all", 3) == 0) {
		*types |= ALL_TYPES;
		return true;
	}
	for (type = RK_ENTRY_DATA; type <= RK_ENTRY_DELETE; type++) {
		const char *known = rk_entry_type_name(type);

		if (strlen(known) == len && memcmp(known, name, len) == 0) {
			*types |= 1U << type;
			return true;
		}
	}
	return false;
}

static bool
parse_types(struct node *n, struct inbound_request *r, unsigned *types)
{
	const char *p = inbound_query(r, "type");
	size_t len;

	*types = 0;
	while (p != nullptr && *p != '\0') {
		len = strcspn(p, ",");
		if (!type_bit(p, len, types)) {
			reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
				      "type=%.40s: data, noop, configuration, "
				      "gone, delete or all",
				      p);
			return false;
		}
		p += len;
		p += *p == ',';
	}
	if (*types == 0)
		*types = 1U << RK_ENTRY_DATA;
	if (inbound_switch(r, "gone"))
		*types |= 1U << RK_ENTRY_GONE;
	return true;
}

/* Read which keys are wanted: one, as `jobs/'*, or all that begin with a
 * prefix. */
static bool
parse_pattern(struct node *n, struct inbound_request *r,
	      struct log_reader *reader)
{
	const char *prefix = inbound_query(r, "prefix");
	const char *text = prefix != nullptr ? prefix : inbound_query(r, "key");
	struct bytes pattern = {};
	struct rk_error err;
	enum rk_code rc;

	if (text == nullptr)
		return true;
	if (prefix != nullptr && strchr(prefix, '*') != nullptr) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
			      "a prefix cannot have a *: write key=PATTERN");
		return false;
	}
	bytes_printf(&pattern, "%s%s%c", text, prefix != nullptr ? "*" : "",
		     '\0');
	rc = key_pattern_read_glob(&reader->pattern, (char *)pattern.data,
				   &err);
	bytes_close(&pattern);
	if (rc)
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr, "%s",
			      err.text);
	reader->has_pattern = true;
	return !rc;
}

void
log_reader_limit(struct log_reader *reader, const struct inbound_request *r,
		 struct who *client)
{
	inbound_client(r, client);
	if (client->keys[0] != '\0')
		reader->rights = mem_strdup(client->keys);
}

/* Limit the reader. If the client has none of the keys that it asks for, or not
 * all although it `needs_all`, answer the request and return false. */
static bool
check_rights(struct log_reader *reader, struct inbound_request *r,
	     bool needs_all)
{
	struct who client;

	log_reader_limit(reader, r, &client);
	if (reader->rights == nullptr)
		return true;
	if (reader->has_pattern)
		return rights_check_pattern(reader->node, r, &client,
					    &reader->pattern, needs_all);
	return !needs_all ||
	       rights_check_key(reader->node, r, &client, (struct slice){});
}

/* Whether a worker may be asking for its jobs. If some were left out, its group
 * would take them for done. */
static bool
polls_for_jobs(const struct log_reader *reader, const struct inbound_request *r)
{
	return inbound_query(r, "wait") != nullptr &&
	       (reader->types & 1U << RK_ENTRY_DATA) != 0 &&
	       reader->pattern.text[0] != KEY_RESERVED;
}

static bool
parse_by(struct node *n, struct inbound_request *r, struct log_reader *reader)
{
	const char *text = inbound_query(r, "by");
	struct rk_error err;

	if (text == nullptr)
		return true;
	if (author_pattern_check(text, &err)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr, "%s",
			      err.text);
		return false;
	}
	memcpy(reader->by, text, strlen(text) + 1);
	return true;
}

/* A reader that sends Raft-Wait-Ms, as the library does, must ask for kept
 * entries. Workers do not ask, as they would take the jobs in a gap for done.
 * With `all`, the copies are shown as they are. */
static bool
parse_kept(struct log_reader *reader, struct inbound_request *r)
{
	reader->kept.is_wanted =
		!reader->repeats &&
		(inbound_header(r, "Raft-Wait-Ms") == nullptr ||
		 inbound_query(r, "kept") != nullptr);
	reader->kept.is_only_unprotected = inbound_switch(r, "unprotected");
	return query_u64(reader->node, r, "kept", &reader->kept.gaps_before);
}

bool
log_reader_parse(struct node *n, struct inbound_request *r,
		 struct log_reader *reader)
{
	*reader = (struct log_reader){
		.node = n,
		.authors = wants_authors(r),
		.to = LIMIT_NUMBER,
		.remaining = UINT64_MAX,
		.times = {0, UINT64_MAX},
	};
	if (!parse_from(n, r, reader) || !parse_types(n, r, &reader->types) ||
	    !query_u64(n, r, "to", &reader->to) ||
	    !query_u64(n, r, "limit", &reader->remaining) ||
	    !query_time(n, r, "since", &reader->times.first_ms) ||
	    !query_time(n, r, "until", &reader->times.last_ms) ||
	    !parse_pattern(n, r, reader) || !parse_by(n, r, reader))
		return false;
	/* A client that asks for deletions supports keys. */
	reader->keys = reader->has_pattern || inbound_switch(r, "keys") ||
		       (reader->types & 1U << RK_ENTRY_DELETE) != 0;
	if (reader->keys && inbound_switch(r, "all"))
		reader->types |= 1U << RK_ENTRY_DELETE;
	if (inbound_switch(r, "all")) {
		reader->types |= ALL_TYPES;
		reader->repeats = true;
	}
	reader->raw = inbound_switch(r, "raw");
	reader->digests = inbound_switch(r, "digest");
	return parse_kept(reader, r) &&
	       check_rights(reader, r, polls_for_jobs(reader, r));
}

bool
log_reader_parse_table(struct node *n, struct inbound_request *r,
		       struct log_reader *reader)
{
	*reader = (struct log_reader){
		.node = n,
		.authors = wants_authors(r),
		.has_begun = true,
		.to = LIMIT_NUMBER,
		.remaining = UINT64_MAX,
		.times = {0, UINT64_MAX},
		.raw = inbound_switch(r, "raw"),
		.digests = inbound_switch(r, "digest"),
		.keys = true,
		.has_pattern = true,
		.pattern = {.is_prefix = true},
		.wants_table = true,
		.most_keys = UINT64_MAX,
		.is_only_table = !inbound_switch(r, "follow"),
	};
	if (!parse_types(n, r, &reader->types) ||
	    !parse_pattern(n, r, reader) || !parse_by(n, r, reader) ||
	    !query_u64(n, r, "limit", &reader->most_keys) ||
	    !query_u64(n, r, "before", &reader->marks.before))
		return false;
	if (inbound_query(r, "type") == nullptr)
		reader->types |= 1U << RK_ENTRY_DELETE;
	reader->pattern.has_reserved = inbound_switch(r, "all");
	/* A short page would pass for proof that there are no more keys. */
	return check_rights(reader, r, reader->most_keys != UINT64_MAX);
}
