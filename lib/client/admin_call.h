/* admin_call.h - send an administrator's request, so that it takes effect at
 * most once.
 *
 * These requests have no session number, so a member cannot tell a late copy
 * from a new request. To be idempotent is not enough: the copy may arrive after
 * somebody else's change, and undo that. So a change is first planned with a
 * dry run, which also finds a member that answers. It is then sent once, unless
 * it is fenced. If the reply is lost, and the change turns out to be made, the
 * plan serves as its report. */

#ifndef CLIENT_ADMIN_CALL_H
#define CLIENT_ADMIN_CALL_H

#include "client/client.h"
#include "net/wire/codec_members.h"

/* A request with a small JSON reply. */
struct admin_call {
	const char *method;
	const char *path;
	char incarnation[MEMBER_INCARNATION]; /* "": not sent. */
	json_t *body;                         /* Borrowed; may be null. */
	bool dry_run;
	/* No copy of it can change anything once it has succeeded, whatever
	 * happens in between. So it may be repeated. */
	bool is_fenced;
	bool given_only; /* Do not follow a hint to the leader. */
	bool has_lists;  /* The reply has the authority's lists. */
	/* As in struct client_request. */
	const char *nothing_done;
	const char *maybe_done;
	/* Shared by all requests of the call; all 0: it has not begun. */
	struct client_deadline deadline;
};

/* Send the request. On success the reply is in c->reply.json. */
[[nodiscard]] enum rk_code
admin_call_send(struct client *c, struct admin_call *d, struct rk_error *err);

/* Send the request as a dry run. On success the reply is in c->reply.json, and
 * in `*plan`, which the caller releases. */
[[nodiscard]] enum rk_code admin_call_plan(struct client *c,
					   struct admin_call *d, json_t **plan,
					   struct rk_error *err);

enum admin_outcome {
	ADMIN_UNKNOWN,
	ADMIN_MADE,
	ADMIN_DROPPED, /* It was not made, and never will be. */
};

/* What the dry run `now` shows of the change that `plan` describes. `was_read`:
 * the leader has replied, so no copy of the request is still under way. May
 * complete `plan`, as it becomes the report. */
typedef enum admin_outcome admin_judge(json_t *plan, const json_t *now,
				       bool was_read);

/* Plan a change that is not fenced, and send it. If its outcome is unknown,
 * repeat the dry run for a while, until `judge` can tell. Only a change that
 * was dropped is sent again. On success the report is in c->reply.json. */
[[nodiscard]] enum rk_code admin_call_change(struct client *c,
					     struct admin_call *d,
					     admin_judge *judge,
					     struct rk_error *err);

/* Replace c->reply.json with `plan`, but keep the field `index`. */
void admin_call_report_plan(struct client *c, json_t *plan);

/* Complete `err`, which says why the reply is malformed. Unless `d` is a dry
 * run, the outcome is unknown, as the cluster did not reject the change. */
enum rk_code admin_call_bad_reply(const struct client *c,
				  const struct admin_call *d,
				  struct rk_error *err);

#endif /* CLIENT_ADMIN_CALL_H */
