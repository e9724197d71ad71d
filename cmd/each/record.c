/* record.c - what the cluster knows about a single job of a group.
 *
 * A record is five lines of text: the counts, the worker, the host, the job's
 * key and its last message.
 *
 *   status 7 failed=2 lost=0 stopped=0 retry=0 time=1795417933794
 *   @each/@workers/mailers/web1-12-5f0c1e=991
 *   web1
 *   mail/out
 *   curl: (7) Failed to connect */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "each/record.h"
#include "shared/cmd.h"
#include "shared/groups.h"

#define TEXT_BYTES 2048

static const char *const ends[] = {
	[RECORD_NONE] = "none",     [RECORD_RUNNING] = "running",
	[RECORD_STATUS] = "status", [RECORD_SIGNAL] = "signal",
	[RECORD_LOST] = "lost",     [RECORD_STOPPED] = "stopped",
};

void
record_keys(struct record_keys *k, const char *group, rk_index job)
{
	snprintf(k->record, sizeof k->record, RECORD_TREE "%" PRIu64, group,
		 job);
	snprintf(k->failed, sizeof k->failed, RECORD_FAILED_TREE "%" PRIu64,
		 group, job);
	snprintf(k->retry, sizeof k->retry, RECORD_RETRY_TREE "%" PRIu64, group,
		 job);
}

static void
take_line(char **rest, char *to, size_t size)
{
	snprintf(to, size, "%s", *rest != NULL ? strsep(rest, "\n") : "");
}

static void
parse(struct job_record *r, const struct rk_key_value *value)
{
	char text[TEXT_BYTES], end[16];
	char *rest = text;
	size_t i;

	snprintf(text, sizeof text, "%.*s", (int)value->len,
		 (const char *)value->data);
	if (sscanf(strsep(&rest, "\n"),
		   "%15s %d failed=%u lost=%u stopped=%u retry=%" SCNu64
		   " time=%" SCNu64,
		   end, &r->number, &r->failed, &r->lost, &r->stopped,
		   &r->retry, &r->time_ms) != 7)
		return;
	for (i = 0; i < sizeof ends / sizeof ends[0]; i++) {
		if (strcmp(end, ends[i]) == 0)
			r->end = (enum record_end)i;
	}
	take_line(&rest, r->worker, sizeof r->worker);
	take_line(&rest, r->host, sizeof r->host);
	take_line(&rest, r->key, sizeof r->key);
	take_line(&rest, r->message, sizeof r->message);
}

enum rk_code
record_get(struct rk_client *client, const char *key, struct job_record *r,
	   struct rk_error *err)
{
	struct rk_key_value value;

	if (record_get_key(client, key, &value, err))
		return err->code;
	*r = (struct job_record){.index = value.index};
	if (value.data != NULL)
		parse(r, &value);
	return RK_OK;
}

enum rk_code
record_put(struct rk_client *client, const char *key, const char *only_if,
	   const struct job_record *r, struct rk_error *err)
{
	char text[TEXT_BYTES];
	rk_index index;

	snprintf(text, sizeof text,
		 "%s %d failed=%u lost=%u stopped=%u retry=%" PRIu64
		 " time=%" PRIu64 "\n%s\n%s\n%s\n%s",
		 ends[r->end], r->number, r->failed, r->lost, r->stopped,
		 r->retry, r->time_ms, r->worker, r->host, r->key, r->message);
	return cmd_position_put_key(client, key, only_if,
				    (struct rk_data){text, strlen(text)},
				    &index, err);
}

/* ---- the job's own entry ---- */

bool
record_is_selected(const char *pattern, const char *key)
{
	size_t len = pattern != NULL ? strcspn(pattern, "*") : 0;

	if (len == 0)
		return key[0] != '@' && (pattern == NULL || key[0] != '\0');
	return pattern[len] == '*' ? strncmp(key, pattern, len) == 0
				   : strcmp(key, pattern) == 0;
}

struct comparison {
	const struct rk_key_value *job;
	struct record_origin *origin;
};

static bool
on_origin(void *user, const struct rk_entry *entry)
{
	const struct comparison *c = user;
	const struct rk_key_value *job = c->job;
	struct record_origin *o = c->origin;
	bool is_erased = entry->type == RK_ENTRY_GONE;

	if (!is_erased && job->data != NULL &&
	    (entry->len != job->len ||
	     memcmp(entry->data, job->data, job->len) != 0))
		return false;
	o->kind = is_erased ? RECORD_ERASED : RECORD_SAME;
	if (!rk_entry_key(entry, o->key))
		o->key[0] = '\0';
	rk_entry_author(entry, o->author);
	o->time_ms = entry->time_ms;
	return false;
}

enum rk_code
record_find_origin(struct rk_client *client, const char *pattern,
		   const struct job_record *r, const struct rk_key_value *job,
		   struct record_origin *origin, struct rk_error *err)
{
	const struct rk_read what = {.from = (int64_t)job->index,
				     .to = job->index,
				     .types = 1U << RK_ENTRY_DATA |
					      1U << RK_ENTRY_GONE};
	const struct rk_key_read keys = {.key = pattern};
	struct comparison c = {job, origin};
	enum rk_code rc;

	*origin = (struct record_origin){.kind = RECORD_OTHER};
	rc = rk_client_read_keys(client, &what, &keys, on_origin, &c, err);
	if (rc != RK_ABSENT)
		return rc;
	origin->kind = RECORD_FORGOTTEN;
	if (record_is_selected(pattern, r->key)) {
		memcpy(origin->key, r->key, sizeof origin->key);
		origin->time_ms = r->time_ms;
	}
	return RK_OK;
}

/* ---- any of the keys ---- */

enum rk_code
record_get_key(struct rk_client *client, const char *key,
	       struct rk_key_value *value, struct rk_error *err)
{
	enum rk_code rc = rk_client_key_get(client, key, RK_LINEARIZABLE, 0, 0,
					    value, err);

	if (rc == RK_ABSENT) {
		value->data = NULL;
		value->len = 0;
		return RK_OK;
	}
	if (!rc && value->len == 0)
		value->data = "";
	return rc;
}

enum rk_code
record_delete_key(struct rk_client *client, const char *key, rk_index index,
		  struct rk_error *err)
{
	char only_if[24];
	const struct rk_keyed keyed = {
		.key = key, .only_if = only_if, .reserved = key[0] == '@'};
	rk_index there;
	enum rk_code rc;

	if (index == 0)
		return RK_OK;
	snprintf(only_if, sizeof only_if, "%" PRIu64, index);
	rc = rk_client_key_delete(client, &keyed, &there, err);
	if (rc == RK_ABSENT || (rc == RK_REJECTED && there != RK_KEY_NO_INDEX))
		return RK_OK;
	return rc;
}

struct listing {
	struct record_list *list;
	size_t tree_len, most, cap;
};

static bool
on_key(void *user, const struct rk_entry *entry)
{
	struct listing *l = user;
	struct record_list *list = l->list;
	char key[RK_KEY_BYTES + 1];
	const char *number = key + l->tree_len;

	/* Other keys belong to a group whose name begins with this one's. */
	if (!rk_entry_key(entry, key) || number[0] == '0' ||
	    number[strspn(number, "0123456789")] != '\0')
		return true;
	if (list->count == l->cap) {
		l->cap = 2 * l->cap + 64;
		list->rows =
			reallocarray(list->rows, l->cap, sizeof *list->rows);
		if (list->rows == NULL)
			abort();
	}
	list->rows[list->count++] =
		(struct record_row){strtoull(number, NULL, 10), entry->index};
	return list->count < l->most;
}

static int
compare(const void *a, const void *b)
{
	const struct record_row *p = a, *q = b;

	return (p->job > q->job) - (p->job < q->job);
}

enum rk_code
record_list(struct rk_client *client, const char *tree, size_t most,
	    struct record_list *list, struct rk_error *err)
{
	const struct rk_read what = {.types = 1U << RK_ENTRY_DATA |
					      1U << RK_ENTRY_GONE};
	char pattern[RECORD_KEY_BYTES + 1];
	const struct rk_key_read keys = {.key = pattern, .latest = true};
	struct listing l = {list, strlen(tree), most, 0};
	enum rk_code rc;

	snprintf(pattern, sizeof pattern, "%s*", tree);
	list->count = 0;
	rc = rk_client_read_keys(client, &what, &keys, on_key, &l, err);
	if (list->count > 0)
		qsort(list->rows, list->count, sizeof *list->rows, compare);
	return rc;
}
