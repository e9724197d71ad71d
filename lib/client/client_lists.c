/* client_lists.c - get the revocation list from a member. */

#include "client/side_call.h"
#include "tls/cert_dir.h"
#include "tls/lists.h"

#define LEARN_MS 2000

/* The list gets a path that is new to libcurl, which then reuses no connection
 * that was verified without it. */
void
client_use_revoked(struct client *c, const struct bytes *list)
{
	struct tls_files files;

	c->revoked.len = 0;
	bytes_append(&c->revoked, list->data, list->len);
	c->revoked_count = list_size(LIST_REVOKED, list);
	tls_files_copy(&files, &c->files);
	tls_files_put(&files, &files.revoked, list);
	outbound_renew_tls(c->out, &files);
}

static void
accept_revoked(struct client *c, const struct bytes *list)
{
	struct rk_error ignored;

	if (!list_is_signed(LIST_REVOKED, list, c->files.authority) ||
	    !list_covers(LIST_REVOKED, list, &c->revoked))
		return;
	/* If this fails, the next client fetches the list again. */
	if (c->files.dir != NULL && cert_dir_has_signed(c->files.dir, list))
		(void)(list_keep(c->files.dir, LIST_REVOKED, list, &ignored) ==
		       RK_OK);
	client_use_revoked(c, list);
}

void
client_learn_revoked(struct client *c)
{
	struct side_call s = {.status = 0};

	if (c->reply.revoked <= c->revoked_count || !c->is_tls ||
	    c->reply.revoked == c->revoked_tried || c->is_cancelled)
		return;
	side_call_start(
		c, &s,
		(struct outbound_request){.method = "GET",
					  .url = c->endpoints[c->at].url,
					  .path = "/v1/revoked",
					  .deadline_ms = LEARN_MS});
	side_call_await(c, &s);
	if (s.status != 0)
		c->revoked_tried = c->reply.revoked;
	if (s.status == 200)
		accept_revoked(c, &s.body);
	bytes_close(&s.body);
}
