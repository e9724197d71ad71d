/* tally_selection.c - which entries a search selects. */

#include "disk/history/tally.h"

#include <stdio.h>
#include <string.h>

#include "records/selection_text.h"

bool
selection_init(struct selection *s, const char *group, const char *key)
{
	struct rk_error ignored;

	*s = (struct selection){.has_unkeyed = key == nullptr,
				.has_set_aside = selection_takes_set_aside(key),
				.own = {.is_prefix = true}};
	snprintf(s->own.text, sizeof s->own.text, "%s" KEY_FAILED, group);
	s->own.len = strlen(s->own.text);
	return key_pattern_read(&s->keys, key != nullptr ? key : "*",
				&ignored) == RK_OK;
}

bool
selection_read(struct selection *s, const char *group, const char *text)
{
	struct rk_data pattern;

	return text != nullptr &&
	       selection_text_parse((struct rk_data){text, strlen(text)},
				    &pattern) &&
	       selection_init(s, group, pattern.data);
}

bool
selection_has(const struct selection *s, const struct line *line,
	      bool is_repeat)
{
	char key[LIMIT_KEY_BYTES + 1];

	return line->type == RK_ENTRY_DATA && !is_repeat &&
	       selection_has_key(s, (struct slice){(const uint8_t *)key,
						   line->key.len != 0
							   ? line_key(line, key)
							   : 0});
}

bool
selection_has_key(const struct selection *s, struct slice key)
{
	if (key.len == 0)
		return s->has_unkeyed;
	return key_pattern_has(&s->keys, key.data, key.len) &&
	       !key_pattern_has(&s->own, key.data, key.len) &&
	       (s->has_set_aside || !group_key_is_set_aside(key.data, key.len));
}
