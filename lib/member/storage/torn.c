/* torn.c - when to give up a last write that is incomplete. */

#include "member/storage/torn.h"

#include <stdlib.h>
#include <string.h>

#include "disk/store/twin.h"

/* The file has {"term":2}. */
#define TORN "torn"

/* The operator makes this file to end the wait. */
#define CONTINUE "continue"

/* A path is part of a command only if the shell takes it as it is. */
#define PATH_MOST_BYTES 256
#define PATH_CHARACTERS                                                        \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+@"

void
torn_open(struct node *n)
{
	struct rk_error err;
	json_t *root;
	enum rk_code rc;

	/* It was meant for an earlier wait. */
	(void)!file_remove(path_join(n->dir, CONTINUE).text, &err);
	rc = twin_read(n->dir, TORN, &root, &err);
	if (!rc) {
		rc = json_get_u64(root, "term", LIMIT_NUMBER,
				  &n->self.torn_term, &err);
		json_decref(root);
	}
	/* The other members have the term, too. */
	if (rc && rc != RK_ABSENT)
		trace_line(n->trace, TRACE_WARNING, "%s/" TORN ": %s", n->dir,
			   err.text);
}

bool
torn_wait_is_over(const struct node *n, uint64_t since_ms, uint64_t timeouts,
		  bool is_long)
{
	uint64_t ms = timeouts * n->settings.core.election_timeout_max_ms;
	struct rk_error ignored;

	if (is_long && ms < n->settings.torn_wait_ms)
		ms = n->settings.torn_wait_ms;
	return n->now_ms >= since_ms + ms ||
	       file_find(path_join(n->dir, CONTINUE).text, &ignored) == RK_OK;
}

void
torn_append_advice(const struct node *n, struct bytes *text)
{
	char dir[PATH_MAX];

	if (realpath(n->dir, dir) == nullptr || strlen(dir) > PATH_MOST_BYTES ||
	    dir[strspn(dir, PATH_CHARACTERS)] != '\0')
		memcpy(dir, "DATA-DIR", sizeof "DATA-DIR");
	bytes_printf(text, "; to go on now: touch %s/" CONTINUE, dir);
}

/* A full disk must not keep a member down, so a failure is only reported. */
static void
note_term(struct node *n, rk_term term)
{
	struct bytes line = {};
	struct rk_error err;

	if (term <= n->self.torn_term)
		return;
	n->self.torn_term = term;
	bytes_printf(&line, "{\"term\":%" PRIu64 "}\n", term);
	if (twin_write(n->dir, TORN, (struct slice){line.data, line.len}, &err))
		trace_line(n->trace, TRACE_WARNING, "%s", err.text);
	bytes_close(&line);
}

void
torn_give_up(struct node *n, rk_term term)
{
	trace_line(n->trace, TRACE_WARNING,
		   "going on without the last write; if it was acknowledged, a "
		   "member that returns with it saves it in a file");
	note_term(n, term);
}

void
torn_hear(struct node *n, const struct peer_message *m)
{
	if (m->torn_term <= m->message.term)
		note_term(n, m->torn_term);
}
