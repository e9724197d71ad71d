/* settings_unused.c - values that were given to a member, and have no
 * effect. */

#include "member/settings/settings_unused.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "member/settings/settings.h"

void
unused_note(struct unused_values *u, const struct rk_setting *lost,
	    const struct rk_setting *won)
{
	if (strcmp(lost->origin, "default") == 0 || lost->value[0] == '\0' ||
	    strcmp(lost->value, won->value) == 0)
		return;
	if (u->count < LEN(u->texts))
		snprintf(u->texts[u->count], sizeof u->texts[0],
			 "%.255s: `%.32s = %.80s' is ignored; `%.80s' from "
			 "%.255s applies",
			 lost->origin, lost->name, lost->value, won->value,
			 won->origin);
	u->count++;
}

void
unused_note_conflict(struct unused_values *u, const struct rk_setting *again,
		     const struct rk_setting *first)
{
	char text[sizeof u->keep_conflict];

	if (strcmp(again->value, first->value) == 0)
		return;
	snprintf(text, sizeof text,
		 "%.140s: `keep = %.60s' conflicts with `%.60s' from %.140s; "
		 "nothing is forgotten until you remove one, and restart the "
		 "member",
		 again->origin, again->value, first->value, first->origin);
	if (u->keep_conflict[0] == '\0')
		memcpy(u->keep_conflict, text, sizeof text);
	if (u->count < LEN(u->texts))
		memcpy(u->texts[u->count], text, sizeof text);
	u->count++;
}

/* `names` has a space before and after each. */
static bool
is_among(const char *name, const char *names)
{
	char word[64];

	snprintf(word, sizeof word, " %s ", name);
	return strstr(names, word) != nullptr;
}

/* Why a setting means nothing to this member; null: it is used. */
static const char *
why_useless(const struct node_settings *n, const char *name)
{
	bool has_certificate = n->tls[0] != '\0' ||
			       n->tls_authority[0] != '\0' ||
			       n->tls_cert[0] != '\0' || n->tls_key[0] != '\0';

	if (n->witness != 0 &&
	    is_among(name,
		     " keep scrub sign-head remove-dead-after "
		     "snapshot-logs-since-last snapshot-bytes-since-last "))
		return "on a witness";
	if (n->witness == 0 && is_among(name, " witness-space "))
		return "without witness";
	if (!has_certificate && is_among(name, " authors socket-dir "))
		return "without certificates";
	return nullptr;
}

void
rk_settings_check(const struct rk_settings *settings,
		  void (*warn)(void *user, const char *text), void *user)
{
	const struct unused_values *u = settings_unused(settings);
	struct node_settings *n = mem_alloc(1, sizeof *n);
	char text[sizeof u->texts[0]];
	struct rk_error ignored;
	struct rk_setting s;
	const char *why;
	bool is_valid;
	size_t i;

	for (i = 0; i < u->count && i < LEN(u->texts); i++)
		warn(user, u->texts[i]);
	if (i < u->count) {
		snprintf(text, sizeof text, "%zu more values are ignored",
			 u->count - i);
		warn(user, text);
	}
	/* The start reports settings that contradict each other. */
	is_valid = settings_read_all(settings, n, &ignored) == RK_OK;
	for (i = 0; is_valid && rk_settings_get(settings, i, &s); i++) {
		why = why_useless(n, s.name);
		if (why == nullptr || strcmp(s.value, s.initial) == 0)
			continue;
		snprintf(text, sizeof text, "%s: `%s = %.80s' has no effect %s",
			 s.origin, s.name, s.value, why);
		warn(user, text);
	}
	mem_free(n);
}
