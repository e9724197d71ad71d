/* take.c - the two requests of a worker: join a group, and take jobs. */

#include "client/worker/take.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "records/group_key.h"
#include "records/holder.h"

/* A claim has a few MiB of data, unless its first job is larger. This leaves
 * room for the longest line, and for the heads of all others. */
#define REPLY_BYTES (2 * LIMIT_LINE_BYTES)

static const char *const end_names[] = {
	[RK_JOB_STATUS] = "status",       [RK_JOB_SIGNAL] = "signal",
	[RK_JOB_STOPPED] = "stopped",     [RK_JOB_LOST] = "lost",
	[RK_JOB_UNSTARTED] = "unstarted", [RK_JOB_NO_RETRY] = "no_retry",
};
static_assert(LEN(end_names) == RK_JOB_NO_RETRY + 1, "name every end");

const char *
take_end_name(enum rk_job_end end)
{
	return end_names[end];
}

bool
take_read_end(const char *name, enum rk_job_end *end)
{
	for (size_t i = 0; i < LEN(end_names); i++) {
		if (strcmp(end_names[i], name) == 0) {
			*end = (enum rk_job_end)i;
			return true;
		}
	}
	return false;
}

uint64_t
take_number(const json_t *object, const char *name)
{
	return (uint64_t)json_integer_value(json_object_get(object, name));
}

static bool
has_flag(const json_t *object, const char *name)
{
	return json_is_true(json_object_get(object, name));
}

/* ---- joining ---- */

static void
put_join_path(struct bytes *path, const char *group,
	      const struct rk_worker_options *o)
{
	char host[HOLDER_HOST_BYTES] = "";

	gethostname(host, sizeof host - 1);
	bytes_append_text(path, "/v1/workers/");
	keys_put_text(path, group);
	bytes_printf(path, "?batch=%" PRIu64 "&ttl=%" PRIu64 "ms&pid=%d&host=",
		     o->batch, o->ttl_ms, (int)getpid());
	keys_put_text(path, host);
	if (o->key != nullptr) {
		bytes_append_text(path, "&key=");
		keys_put_text(path, o->key);
	}
	if (o->tries != 0)
		bytes_printf(path, "&tries=%" PRIu64, o->tries);
	if (o->backoff_ms != 0)
		bytes_printf(path, "&backoff=%" PRIu64 "ms", o->backoff_ms);
	if (o->backoff_ms != 0 && o->backoff_most_ms != 0)
		bytes_printf(path, "&backoff_max=%" PRIu64 "ms",
			     o->backoff_most_ms);
	if (o->team != 0)
		bytes_printf(path, "&team=%016" PRIx64, o->team);
	if (o->from != 0)
		bytes_printf(path, "&from=%" PRIu64, o->from);
	bytes_printf(path, "%s%s%c", o->skip ? "&skip" : "",
		     o->new_key ? "&new_key" : "", '\0');
}

/* Whether `key` has the form KEY_WORKERS GROUP/NAME. */
static bool
is_lease(const char *key)
{
	return strncmp(key, KEY_WORKERS, strlen(KEY_WORKERS)) == 0 &&
	       strchr(key + strlen(KEY_WORKERS), '/') != nullptr;
}

static enum rk_code
read_joined(const json_t *root, struct joined *j, struct rk_error *err)
{
	const char *condition = json_optional_text(root, "if");
	const char *equals = strrchr(condition, '=');
	struct lock_grant *l = &j->lease;

	if (equals != nullptr)
		snprintf(l->key, sizeof l->key, "%.*s",
			 (int)(equals - condition), condition);
	if (equals == nullptr || !is_lease(l->key) ||
	    !bytes_parse_u64(equals + 1, strlen(equals + 1), LIMIT_NUMBER,
			     &l->fence))
		return error_set(err, RK_FAILED, "`if` names no lease");
	j->position = take_number(root, "position");
	j->first = take_number(root, "first");
	j->is_created = has_flag(root, "created");
	j->has_new_key = has_flag(root, "new_key");
	if (json_get_u64(root, "lease", LIMIT_NUMBER, &l->index, err))
		return err->code;
	return json_get_u64(root, "ttl_ms", LIMIT_LEASE_MAX_MS, &l->ttl_ms,
			    err);
}

enum rk_code
take_join(struct rk_client *client, const char *group,
	  const struct rk_worker_options *options, struct joined *joined,
	  struct rk_error *err)
{
	CLIENT_HELD struct client *c = client_begin(client, err);
	struct client_request request = {.method = "POST",
					 .nothing_done = "no job was taken"};
	struct bytes path = {};
	enum rk_code rc;

	if (c == nullptr)
		return err->code;
	*joined = (struct joined){.lease.sent_ms = clock_boot_ms()};
	put_join_path(&path, group, options);
	request.path = (const char *)path.data;
	rc = client_call_json(c, &request, nullptr, err);
	bytes_close(&path);
	if (rc)
		return rc;
	return read_joined(c->reply.json, joined, err)
		       ? client_bad_reply(c, err)
		       : RK_OK;
}

/* ---- taking ---- */

void
take_put_outcome(struct bytes *body, const struct outcome *o)
{
	bytes_printf(body, "{\"claim\":%" PRIu64, o->claim);
	json_put_u64(body, "index", o->index);
	json_put_u64(body, "last", o->last);
	json_put_word(body, "end",
		      o->kind == OUTCOME_DONE       ? "done"
		      : o->kind == OUTCOME_RETURNED ? "returned"
						    : end_names[o->end]);
	if (o->number != 0)
		bytes_printf(body, ",\"number\":%d", o->number);
	if (o->message[0] != '\0')
		json_put_text(body, "message", o->message, strlen(o->message));
	bytes_append_text(body, "}\n");
}

static void
put_take_path(struct bytes *path, const char *lease, struct take t)
{
	const char *const name = strrchr(lease, '/') + 1;
	const char *const begin = lease + strlen(KEY_WORKERS);
	char group[RK_KEY_BYTES + 1];

	snprintf(group, sizeof group, "%.*s", (int)(name - 1 - begin), begin);
	bytes_append_text(path, "/v1/take/");
	keys_put_text(path, group);
	bytes_append_text(path, "?worker=");
	keys_put_text(path, name);
	bytes_printf(path, "&most=%" PRIu64, t.most);
	if (t.wait_ms != 0)
		bytes_printf(path, "&wait=%" PRIu64 "ms", t.wait_ms);
	bytes_printf(path, "%s%s%c", t.drains ? "&drain" : "",
		     t.leaves ? "&leave" : "", '\0');
}

static enum rk_code
read_reply(struct client *c, struct take_reply *r, struct rk_error *err)
{
	const struct slice body = client_body(c);
	const uint8_t *end =
		body.len != 0 ? memchr(body.data, '\n', body.len) : nullptr;
	const size_t len =
		end != nullptr ? (size_t)(end - body.data) + 1 : body.len;
	const json_t *root;

	if (client_parse(c, (struct slice){body.data, len}, len, err))
		return err->code;
	root = c->reply.json;
	*r = (struct take_reply){.pause_ms = take_number(root, "pause_ms"),
				 .is_paused = has_flag(root, "paused"),
				 .is_drained = has_flag(root, "drained"),
				 .has_skipped = has_flag(root, "skipped"),
				 .has_sound_team = has_flag(root, "sound"),
				 .failed_after =
					 take_number(root, "failed_after"),
				 .ranges = json_object_get(root, "ranges"),
				 .cancel = json_object_get(root, "cancel"),
				 .ended = json_object_get(root, "ended"),
				 .lines = {body.data + len, body.len - len}};
	return json_get_u64(root, "claim", LIMIT_NUMBER, &r->claim, err)
		       ? client_bad_reply(c, err)
		       : RK_OK;
}

enum rk_code
take_send(struct client *c, const char *lease, struct take take,
	  struct slice body, struct take_reply *reply, struct rk_error *err)
{
	/* A take is safe to repeat, so its outcome is never unknown. */
	struct client_request request = {.method = "POST",
					 .body = body,
					 .max_reply_bytes = REPLY_BYTES,
					 .nothing_done = "no job was taken",
					 .is_urgent = take.most == 0 &&
						      body.len == 0,
					 .ends_at_other_cluster = true,
					 .wait_ms = take.wait_ms};
	struct client_deadline deadline = client_deadline_begin(c);
	struct bytes path = {};
	enum rk_code rc;

	if (deadline.end_ms != CLIENT_NEVER)
		deadline.end_ms += take.wait_ms;
	put_take_path(&path, lease, take);
	request.path = (const char *)path.data;
	rc = client_call(c, &request, &deadline, err);
	bytes_close(&path);
	return rc ? rc : read_reply(c, reply, err);
}

bool
take_has_lost_lease(const struct client *c, enum rk_code rc)
{
	return rc == RK_REJECTED && c->reply.status == 412;
}
