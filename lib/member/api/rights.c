/* rights.c - what a client that is limited to some keys may do. */

#include "member/api/rights.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "entry/later.h"
#include "entry/older_copy.h"
#include "member/history/key_table.h"
#include "member/queue/group_list.h"
#include "member/queue/job_key.h"
#include "member/queue/queue_record.h"
#include "member/reply/reply.h"
#include "net/tls/secret.h"
#include "records/duty.h"

/* How many bytes of a hash stand for a client, and for a long session id. */
#define TAG_BYTES 8
#define ID_BYTES  20

/* A group may work on the failed jobs of another. The rights to a job are
 * followed through so many groups, and denied beyond. */
#define SOURCE_GROUPS 8

/* The prefixes that a name follows; of two that overlap, the longer first. */
static const struct tree {
	const char *prefix;
	bool has_folders; /* The name is followed by one more part. */
} trees[] = {
	{KEY_LOCKS, false},     {KEY_RUNNING, false},   {KEY_JOBS, false},
	{KEY_WORKERS, true},    {KEY_POSITIONS, false}, {KEY_SELECTIONS, false},
	{KEY_ATTEMPTS, true},   {KEY_RETRIES, true},    {KEY_CRONTABS, true},
	{KEY_QUEUE_RUNS, true}, {KEY_JOB_RUNS, false},
};

/* ---- keys ---- */

static bool
begins_with(struct slice text, struct slice prefix)
{
	return text.len >= prefix.len &&
	       memcmp(text.data, prefix.data, prefix.len) == 0;
}

static bool
is_kept(struct slice key)
{
	return key.len == strlen(RK_KEPT_KEY) &&
	       begins_with(key, slice_of(RK_KEPT_KEY));
}

/* Cut the prefix of a program off `key`. Null: it has none. */
static const struct tree *
cut_tree(struct slice *key)
{
	const struct tree *t;

	for (t = trees; t < trees + LEN(trees); t++) {
		if (!begins_with(*key, slice_of(t->prefix)))
			continue;
		key->data += strlen(t->prefix);
		key->len -= strlen(t->prefix);
		return t;
	}
	return nullptr;
}

/* The key that an entry is to have, if it waits under `key`; else `key`. */
static struct slice
final_key(struct slice key)
{
	struct later later;

	if (!later_has_prefix(key))
		return key;
	return later_parse(key, &later) ? later.key
					: (struct slice){key.data, 0};
}

/* Which of the keys that begin with a text are meant. */
enum extent {
	EXTENT_KEY,  /* The text itself. */
	EXTENT_SOME, /* At least one. */
	EXTENT_ALL,
};

static bool
pattern_has(struct slice pattern, struct slice text, enum extent extent)
{
	bool is_prefix = pattern.data[pattern.len - 1] == '*';

	pattern.len -= is_prefix;
	if (pattern.len == 0)
		return text.len == 0 || text.data[0] != KEY_RESERVED;
	if (extent == EXTENT_SOME && begins_with(pattern, text))
		return true;
	return begins_with(text, pattern) &&
	       (is_prefix || (extent == EXTENT_KEY && text.len == pattern.len));
}

static bool
have(const char *patterns, struct slice text, enum extent extent)
{
	struct slice one;
	const char *p;

	do {
		for (p = patterns; *p != '\0'; p += one.len + 1) {
			one = (struct slice){(const uint8_t *)p,
					     strcspn(p, "\n")};
			if (pattern_has(one, text, extent))
				return true;
		}
	} while (cut_tree(&text) != nullptr);
	return false;
}

bool
rights_have_key(const char *patterns, struct slice key)
{
	key = final_key(key);
	/* That key has the entries of all clients. */
	return key.len != 0 && !is_kept(key) && have(patterns, key, EXTENT_KEY);
}

bool
rights_have_prefix(const char *patterns, struct slice prefix)
{
	return have(patterns, prefix, EXTENT_ALL);
}

bool
rights_may_watch_key(const char *patterns, struct slice key)
{
	const struct rk_data folder =
		duty_folder_of((struct rk_data){key.data, key.len});

	return folder.len != 0 &&
	       have(patterns, (struct slice){folder.data, folder.len},
		    EXTENT_SOME);
}

bool
rights_may_read_key(const char *patterns, struct slice key)
{
	return is_kept(key) || rights_have_key(patterns, key);
}

/* ---- the jobs of groups ---- */

/* Whether a pattern that matches `key` is meant for the keys of jobs. */
static bool
names_job(const char *patterns, struct slice key)
{
	struct slice one;
	const char *p;

	for (p = patterns; *p != '\0'; p += one.len + 1) {
		one = (struct slice){(const uint8_t *)p, strcspn(p, "\n")};
		if (pattern_has(one, key, EXTENT_KEY) &&
		    (*p == KEY_RESERVED ||
		     memmem(p, one.len, KEY_FAILED, strlen(KEY_FAILED)) !=
			     nullptr))
			return true;
	}
	return false;
}

enum rk_code
rights_allow_selection(struct node *n, const char *patterns, struct slice name,
		       struct rk_error *err)
{
	char why[KEY_TABLE_WHY_BYTES];
	struct selection s;
	struct group g;
	bool is_known;

	if (key_table(n) == nullptr)
		return error_set(err, RK_NO_LEADER, "%s",
				 key_table_why(n, why));
	if (!group_list_find(key_table(n), name, &g))
		return RK_OK;
	if (group_list_selection(n, &g, &s, &is_known, err))
		return err->code;
	return is_known && !s.has_unkeyed &&
			       have(patterns, slice_of(s.keys.text),
				    s.keys.is_prefix ? EXTENT_ALL : EXTENT_KEY)
		       ? RK_OK
		       : RK_DENIED;
}

/* The prefix web/ matches the keys in which the group web keeps its jobs, but
 * their data come from the keys that the group works on. RK_DENIED: `key` is
 * such a key, and the client has neither the group nor all of those keys.
 * `*job` then names the group. */
static enum rk_code
allow_job(struct node *n, const char *patterns, struct slice key,
	  struct group_key *job, struct rk_error *err)
{
	struct slice name;

	key = final_key(key);
	if (!group_key_parse_derived(key.data, key.len, job))
		return RK_OK;
	name = (struct slice){(const uint8_t *)job->group, job->group_len};
	if (have(patterns, name, EXTENT_KEY) || names_job(patterns, key))
		return RK_OK;
	return rights_allow_selection(n, patterns, name, err);
}

/* ---- entries that have the data of a job ---- */

struct job_name {
	char group[LIMIT_KEY_BYTES + 1];
	rk_index index;
};

/* Whether an entry of `key` may have the data of a job, or quote them, so that
 * the client needs that job's key, too. `*job` then names the job. */
static bool
needs_job(const char *patterns, struct slice key, struct job_name *job)
{
	struct group_key k;

	key = final_key(key);
	if (!group_key_parse_derived(key.data, key.len, &k) ||
	    names_job(patterns, key))
		return false;
	snprintf(job->group, sizeof job->group, "%.*s", (int)k.group_len,
		 k.group);
	job->index = k.job;
	return true;
}

/* Copy the key that the job's record names. `*len` stays if there is none. */
static enum rk_code
recall_key(struct entry_reader *reader, const struct job_name *job,
	   char key[LIMIT_KEY_BYTES + 1], size_t *len, struct rk_error *err)
{
	char why[KEY_TABLE_WHY_BYTES];
	struct bytes text = {};
	struct queue_record r;
	struct line line;

	if (key_table(reader->node) == nullptr)
		return error_set(err, RK_NO_LEADER, "%s",
				 key_table_why(reader->node, why));
	if (entry_reader_key(reader, job->group, GROUP_KEY_RECORD, job->index,
			     &line, err))
		return err->code == RK_ABSENT ? RK_OK : err->code;
	if (line.type == RK_ENTRY_DATA)
		line_decode_data(&line, &text);
	queue_record_parse(&r, (struct slice){text.data, text.len});
	if (key_is_valid(r.key.data, r.key.len)) {
		memcpy(key, r.key.data, r.key.len);
		*len = r.key.len;
	}
	bytes_close(&text);
	return RK_OK;
}

/* Copy the key of the job's entry. `*len` is 0 if that has none, or is unknown.
 */
static enum rk_code
find_key(struct entry_reader *reader, const struct job_name *job,
	 char key[LIMIT_KEY_BYTES + 1], size_t *len, struct rk_error *err)
{
	struct machine *const m = reader->node->machine;

	*len = 0;
	if (job->index < history_first(machine_history(m)))
		return recall_key(reader, job, key, len, err);
	if (job->index > machine_applied(m))
		return RK_OK;
	if (entry_reader_step(reader, job->index, err))
		return err->code;
	if (reader->line.key.len != 0)
		*len = line_key(&reader->line, key);
	return RK_OK;
}

static enum rk_code
allow_key(struct node *n, const char *patterns, struct slice key,
	  struct rk_error *err)
{
	struct group_key ignored;

	if (key.len == 0 || !rights_have_key(patterns, key))
		return RK_DENIED;
	return allow_job(n, patterns, key, &ignored, err);
}

enum rk_code
rights_allow_job(struct entry_reader *reader, const char *patterns,
		 const char *group, rk_index index, struct rk_error *err)
{
	struct job_name job = {.index = index};
	char text[LIMIT_KEY_BYTES + 1];
	struct slice key = {(const uint8_t *)text, 0};

	if (patterns[0] == '\0')
		return RK_OK;
	memcpy(job.group, group, strlen(group) + 1);
	for (unsigned i = 0; i < SOURCE_GROUPS; i++) {
		enum rk_code rc = find_key(reader, &job, text, &key.len, err);

		if (!rc)
			rc = allow_key(reader->node, patterns, key, err);
		if (rc || !needs_job(patterns, key, &job))
			return rc;
	}
	return RK_DENIED;
}

/* ---- lines ---- */

static enum rk_code
allow_key_of(struct node *n, const char *patterns, const struct line *line,
	     struct rk_error *err)
{
	char text[LIMIT_KEY_BYTES + 1];
	struct slice key = {(const uint8_t *)text, 0};
	struct entry_reader reader = {.node = n};
	struct job_name job;
	enum rk_code rc;

	if (line->key.len != 0)
		key.len = line_key(line, text);
	rc = allow_key(n, patterns, key, err);
	if (rc || line->type != RK_ENTRY_DATA ||
	    !needs_job(patterns, key, &job))
		return rc;
	rc = rights_allow_job(&reader, patterns, job.group, job.index, err);
	entry_reader_close(&reader);
	return rc;
}

enum rk_code
rights_allow_line(struct node *n, const char *patterns, const struct line *line,
		  struct rk_error *err)
{
	enum rk_code rc = RK_DENIED;
	struct bytes data = {};
	struct line original;

	if (line->type != RK_ENTRY_DATA || !older_copy_has_key(line))
		return allow_key_of(n, patterns, line, err);
	line_decode_data(line, &data);
	if (older_copy_decode(line, (struct slice){data.data, data.len},
			      &original))
		rc = allow_key_of(n, patterns, &original, err);
	bytes_close(&data);
	return rc;
}

/* ---- refusals ---- */

/* Name the pattern that would allow `key`, or all keys that begin with it. */
static void
refuse(struct node *n, struct inbound_request *r, const struct who *client,
       struct slice key, bool is_prefix)
{
	struct slice name = key;
	const struct tree *tree = cut_tree(&name);
	const uint8_t *slash = memrchr(name.data, '/', name.len);
	bool is_folder =
		slash != nullptr &&
		(tree != nullptr ? tree->has_folders
				 : group_key_is_set_aside(key.data, key.len));
	struct bytes hint = {};
	const char *p;

	if (is_folder)
		name.len = (size_t)(slash + 1 - name.data);
	for (p = client->keys; *p != '\0'; p = strchr(p, '\n') + 1)
		bytes_printf(&hint, "%s%.*s",
			     p == client->keys ? "its patterns are " : ",",
			     (int)strcspn(p, "\n"), p);
	bytes_append_char(&hint, '\0');
	reply_problem(n, r, PROBLEM_OTHER_KEYS, (const char *)hint.data,
		      "%s lacks the pattern %.*s%s%s%.*s%s",
		      client->name[0] != '\0' ? client->name : "the client",
		      (int)name.len, name.data,
		      is_prefix || is_folder ? "*" : "",
		      tree != nullptr ? ", for " : "",
		      tree != nullptr ? (int)key.len : 0, key.data,
		      tree != nullptr && is_prefix ? "*" : "");
	bytes_close(&hint);
}

void
rights_refuse_selection(struct node *n, struct inbound_request *r,
			struct slice group)
{
	struct who client;

	inbound_client(r, &client);
	reply_problem(n, r, PROBLEM_OTHER_KEYS,
		      "add the keys of the group's -k to the --keys of the "
		      "client's certificate or token",
		      "%s lacks keys that the group %.*s works on",
		      client.name[0] != '\0' ? client.name : "the client",
		      (int)group.len, group.data);
}

void
rights_refuse_job(struct node *n, struct inbound_request *r, const char *group,
		  rk_index index)
{
	reply_problem(n, r, PROBLEM_OTHER_KEYS,
		      "add that key to the client's --keys, or remove the job "
		      "with raft-each --cancel or --drop",
		      "job %" PRIu64 " of the group %s has a key that the "
		      "client lacks, or that is no longer known",
		      index, group);
}

static void
postpone(struct node *n, struct inbound_request *r, const struct rk_error *why)
{
	reply_problem(n, r, PROBLEM_NO_LEADER,
		      "try again, or ask another member", "%s", why->text);
}

/* If allow_job() fails for `key`, answer the request and return false. A
 * witness knows no groups, and passes the request on to a member that does. */
static bool
check_job(struct node *n, struct inbound_request *r, const struct who *client,
	  struct slice key)
{
	struct group_key job;
	struct rk_error err;
	enum rk_code rc;

	if (n->settings.witness != 0)
		return true;
	rc = allow_job(n, client->keys, key, &job, &err);
	if (rc == RK_DENIED)
		refuse(n, r, client,
		       (struct slice){(const uint8_t *)job.group,
				      job.group_len},
		       false);
	else if (rc)
		postpone(n, r, &err);
	return !rc;
}

bool
rights_check_key(struct node *n, struct inbound_request *r,
		 const struct who *client, struct slice key)
{
	if (rights_have_key(client->keys, key))
		return check_job(n, r, client, key);
	key = final_key(key);
	if (key.len == 0 || is_kept(key))
		reply_problem(n, r, PROBLEM_OTHER_KEYS, "name one of its keys",
			      "%s is limited to some keys, and cannot use "
			      "entries without a key",
			      client->name);
	else
		refuse(n, r, client, key, false);
	return false;
}

bool
rights_check_entry(struct node *n, struct inbound_request *r,
		   const char *patterns, const struct line *line)
{
	struct rk_error err;
	enum rk_code rc = rights_allow_line(n, patterns, line, &err);

	if (rc == RK_DENIED)
		reply_problem(n, r, PROBLEM_OTHER_KEYS, nullptr,
			      "entry %" PRIu64 " has none of the client's keys",
			      line->index);
	else if (rc)
		postpone(n, r, &err);
	return !rc;
}

/* If `prefix` selects the failed keys of a group whose jobs the client may not
 * read, answer `r` and return false. An empty list would say that no job has
 * failed. */
static bool
check_failed_keys(struct node *n, struct inbound_request *r,
		  const struct who *client, struct slice prefix)
{
	const size_t tail = strlen(KEY_FAILED);
	struct rk_error err;
	enum rk_code rc;

	if (n->settings.witness != 0 || prefix.len <= tail ||
	    memcmp(prefix.data + prefix.len - tail, KEY_FAILED, tail) != 0 ||
	    names_job(client->keys, prefix))
		return true;
	prefix.len -= tail;
	rc = rights_allow_selection(n, client->keys, prefix, &err);
	if (rc == RK_DENIED)
		rights_refuse_selection(n, r, prefix);
	else if (rc)
		postpone(n, r, &err);
	return !rc;
}

bool
rights_check_pattern(struct node *n, struct inbound_request *r,
		     const struct who *client, const struct key_pattern *wanted,
		     bool needs_all)
{
	struct slice text = slice_of(wanted->text);

	/* These keys do not say, or only at their end, whose an entry is. */
	if (!needs_all &&
	    (wanted->is_prefix ? later_has_prefix(text) : is_kept(text)))
		return true;
	if (!wanted->is_prefix)
		return rights_check_key(n, r, client, text);
	if (have(client->keys, text, needs_all ? EXTENT_ALL : EXTENT_SOME))
		return check_failed_keys(n, r, client, text);
	refuse(n, r, client, text, true);
	return false;
}

/* ---- sessions ---- */

static void
append_hash(struct bytes *out, const char *text, size_t bytes)
{
	uint8_t hash[SECRET_HASH];

	secret_hash(text, hash);
	bytes_append_hex(out, hash, bytes);
}

void
rights_map_session(const struct inbound_request *r,
		   char id[LIMIT_SESSION_ID + 1])
{
	struct bytes own = {};
	struct who client;

	/* Without a name, it was forwarded by a member that has mapped it. */
	if (id[0] == '\0' || !inbound_client(r, &client) ||
	    client.keys[0] == '\0')
		return;
	append_hash(&own, client.name, TAG_BYTES);
	if (!begins_with(slice_of(id), (struct slice){own.data, own.len})) {
		if (own.len + 1 + strlen(id) <= LIMIT_SESSION_ID) {
			bytes_printf(&own, ".%s", id);
		} else {
			bytes_append_char(&own, '-');
			append_hash(&own, id, ID_BYTES);
		}
		snprintf(id, LIMIT_SESSION_ID + 1, "%.*s", (int)own.len,
			 own.data);
	}
	bytes_close(&own);
}
