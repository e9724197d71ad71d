/* key_calls.c - read, write and delete the keys of groups and their jobs. */

#include "client/worker/key_calls.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "client/client.h"

enum rk_code
key_calls_get(struct rk_client *client, const char *key,
	      struct rk_key_value *value, struct rk_error *err)
{
	const enum rk_code rc = rk_client_key_get(client, key, RK_LINEARIZABLE,
						  0, 0, value, err);

	if (rc != RK_ABSENT)
		return rc;
	value->data = NULL;
	value->len = 0;
	return RK_OK;
}

/* Append `batch` in one request, in the client's own session. The result is as
 * for key_calls_put(). */
static enum rk_code
append_numbered(struct rk_client *client, struct rk_batch batch,
		const struct rk_keyed *keyed, rk_index *index,
		struct rk_error *err)
{
	struct own_session session = {.seq = 0};
	struct rk_appended done;
	rk_index there;
	enum rk_code rc;
	bool is_again;

	batch.session = session.id;
	client_swap_session(client, &session);
	do {
		own_session_next(&session, rk_session_new);
		batch.first_seq = session.seq;
		rc = rk_client_append_whole(client, &batch, keyed, &done,
					    &there, err);
		is_again = own_session_note(&session, rc, done.expired);
		session.seq += batch.count - 1;
	} while (is_again);
	client_swap_session(client, &session);
	if (!rc && index != NULL)
		*index = done.runs[0].first;
	if (rc != RK_REJECTED || there == RK_KEY_NO_INDEX)
		return rc;
	return err->code = RK_ABSENT;
}

enum rk_code
key_calls_put(struct rk_client *client, const char *key, const char *only_if,
	      struct rk_data data, rk_index *index, struct rk_error *err)
{
	const struct rk_batch batch = {.entries = &data, .count = 1};
	const struct rk_keyed keyed = {
		.key = key, .only_if = only_if, .reserved = key[0] == '@'};

	return append_numbered(client, batch, &keyed, index, err);
}

void
key_calls_add_line(struct bytes *lines, const char *key, struct rk_data data)
{
	bytes_append_char(lines, '{');
	json_put_text(lines, "key", key, strlen(key));
	bytes_append_text(lines, ",\"data_base64\":\"");
	bytes_append_base64(lines, data.data, data.len);
	bytes_append_text(lines, "\"}\n");
}

enum rk_code
key_calls_put_again(struct rk_client *client, struct own_session *session,
		    const char *key, const char *only_if, struct rk_data data,
		    struct rk_error *err)
{
	const struct rk_batch batch = {.entries = &data,
				       .count = 1,
				       .session = session->id,
				       .first_seq = session->seq};
	const struct rk_keyed keyed = {
		.key = key, .only_if = only_if, .reserved = key[0] == '@'};
	struct rk_appended done;
	rk_index there;
	const enum rk_code rc = rk_client_append_whole(client, &batch, &keyed,
						       &done, &there, err);

	own_session_note(session, rc, done.expired);
	if (done.expired || (rc == RK_REJECTED && there != RK_KEY_NO_INDEX))
		return err->code = RK_ABSENT;
	return rc;
}

enum rk_code
key_calls_write_all(struct rk_client *client, struct slice lines,
		    const char *conditions, struct rk_error *err)
{
	const struct rk_keyed keyed = {.only_if = conditions, .reserved = true};
	const uint8_t *const end = lines.data + lines.len;
	struct rk_batch batch = {.is_json = true};
	struct rk_data *entries = NULL;
	const uint8_t *at, *newline;
	enum rk_code rc;
	size_t cap = 0;

	for (at = lines.data; at < end; at = newline + 1) {
		newline = memchr(at, '\n', (size_t)(end - at));
		entries = mem_grow(entries, &cap, batch.count + 1,
				   sizeof *entries);
		entries[batch.count++] =
			(struct rk_data){at, (size_t)(newline - at)};
	}
	assert(batch.count > 0);
	batch.entries = entries;
	rc = append_numbered(client, batch, &keyed, NULL, err);
	mem_free(entries);
	return rc;
}

enum rk_code
key_calls_delete_if(struct rk_client *client, const char *key,
		    const char *only_if, struct rk_error *err)
{
	const struct rk_keyed keyed = {
		.key = key, .only_if = only_if, .reserved = key[0] == '@'};
	rk_index there;
	const enum rk_code rc =
		rk_client_key_delete(client, &keyed, &there, err);

	if (rc != RK_REJECTED || there == RK_KEY_NO_INDEX)
		return rc;
	return err->code = RK_ABSENT;
}

enum rk_code
key_calls_delete(struct rk_client *client, const char *key, rk_index index,
		 struct rk_error *err)
{
	char only_if[24];
	enum rk_code rc;

	if (index == 0)
		return RK_OK;
	snprintf(only_if, sizeof only_if, "%" PRIu64, index);
	rc = key_calls_delete_if(client, key, only_if, err);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* DELETE /v1/keys would be shorter, but takes no session. After a lost reply,
 * its repetition could not tell its own deletions from somebody else's. */
enum rk_code
key_calls_delete_all(struct rk_client *client, const char *conditions,
		     struct rk_error *err)
{
	struct bytes lines = {.data = NULL};
	const char *at, *equals;
	enum rk_code rc;
	size_t len;

	for (at = conditions; *at != '\0'; at += len + (at[len] == '\n')) {
		len = strcspn(at, "\n");
		equals = memrchr(at, '=', len);
		if (equals[1] == '0')
			continue;
		bytes_append_char(&lines, '{');
		json_put_text(&lines, "key", at, (size_t)(equals - at));
		bytes_append_text(&lines, ",\"type\":\"delete\"}\n");
	}
	rc = key_calls_write_all(client, (struct slice){lines.data, lines.len},
				 conditions, err);
	bytes_close(&lines);
	return rc;
}

size_t
key_calls_url_bytes(const struct bytes *conditions, size_t from)
{
	struct bytes text = {.data = NULL}, url = {.data = NULL};
	size_t len;

	bytes_append(&text, conditions->data + from, conditions->len - from);
	bytes_append_char(&text, '\0');
	keys_put_text(&url, (const char *)text.data);
	len = url.len;
	bytes_close(&text);
	bytes_close(&url);
	return len;
}

enum rk_code
key_calls_list(struct rk_client *client, const char *tree,
	       bool (*entry)(void *user, const struct rk_entry *entry),
	       void *user, struct rk_error *err)
{
	const struct rk_read what = {.types = 1U << RK_ENTRY_DATA |
					      1U << RK_ENTRY_GONE};
	char pattern[KEY_CALLS_BYTES + 1];
	const struct rk_key_read keys = {.key = pattern, .latest = true};

	snprintf(pattern, sizeof pattern, "%s*", tree);
	return rk_client_read_keys(client, &what, &keys, entry, user, err);
}

rk_index
key_calls_job(const struct rk_entry *entry, const char *tree)
{
	const size_t len = strlen(tree);
	char key[RK_KEY_BYTES + 1];
	rk_index job;

	return rk_entry_key(entry, key) && strncmp(key, tree, len) == 0 &&
			       key[len] != '0' &&
			       bytes_parse_u64(key + len, strlen(key + len),
					       LIMIT_NUMBER, &job)
		       ? job
		       : 0;
}
