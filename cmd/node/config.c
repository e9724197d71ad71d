/* config.c - what raft-node was told. */

#include "node/config.h"

#include <string.h>

const char *
config_setting(const struct rk_settings *settings, const char *name)
{
	struct rk_setting s;
	size_t i;

	for (i = 0; rk_settings_get(settings, i, &s); i++) {
		if (strcmp(s.name, name) == 0)
			return s.value;
	}
	return nullptr;
}
