/* conditions.c - the conditions of an append: those of --if, and the fence. */

#include "shared/conditions.h"

#include <stdlib.h>
#include <string.h>

#define FENCE "RAFT_IF"

bool
conditions_add(const struct cmd *c, struct conditions *to, const char *what,
	       const char *text, size_t len)
{
	size_t before = to->text != nullptr ? strlen(to->text) : 0;
	struct rk_error err;
	char *equals;
	char *line;

	to->text = realloc(to->text, before + len + 2);
	if (to->text == nullptr)
		abort();
	line = to->text + before;
	memcpy(line, text, len);
	line[len] = '\0';
	equals = strrchr(line, '=');
	(void)cmd_number(c, what, equals != nullptr ? equals + 1 : line, 0,
			 CMD_NUMBER_MAX);
	if (equals != nullptr) {
		*equals = '\0';
		if (rk_key_check(line, &err))
			cmd_usage(c, "%s: %s", what, err.text);
		*equals = '=';
	}
	memcpy(line + len, "\n", 2);
	return equals != nullptr;
}

void
conditions_add_fence(const struct cmd *c, struct conditions *to)
{
	const char *text = getenv(FENCE);
	size_t len;

	for (; text != nullptr && *text != '\0';
	     text += len + (text[len] != 0)) {
		len = strcspn(text, "\n");
		if (len == 0)
			continue;
		if (!conditions_add(c, to, FENCE, text, len))
			cmd_usage(c, "%s: '%.*s' is not KEY=INDEX", FENCE,
				  (int)len, text);
		to->is_fenced = true;
	}
}

const char *
conditions_cluster(const struct conditions *all)
{
	const char *id = getenv(FENCE "_CLUSTER");

	return all->is_fenced && id != nullptr && id[0] != '\0' ? id : nullptr;
}

bool
conditions_explain(const struct conditions *all, const struct rk_client *client,
		   rk_index there, struct rk_error *err)
{
	const bool is_elsewhere = err->code == RK_DENIED &&
				  conditions_cluster(all) != nullptr &&
				  rk_client_met_other_cluster(client);
	const bool has_failed = all->is_fenced && there != RK_KEY_NO_INDEX;

	if (is_elsewhere)
		err->code = RK_REJECTED;
	if (is_elsewhere || (has_failed && err->hint[0] == '\0'))
		snprintf(err->hint, sizeof err->hint,
			 "a condition in " FENCE
			 " no longer holds once its lock is lost, and never "
			 "holds in another cluster. Start a process that is to "
			 "outlive the lock with `env -u " FENCE "'");
	return is_elsewhere || has_failed;
}
