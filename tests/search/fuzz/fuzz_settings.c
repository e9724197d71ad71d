/* fuzz_settings.c - no file of settings does anything but fail.
 *
 * What is accepted is in range, is said again by its names and values, and
 * then means the same to a member. */

#include <assert.h>
#include <string.h>

#include "fuzz.h"
#include "member/settings/settings.h"

/* Some names are the program's own. */
static bool
is_other(void *user, const char *name, const char *value)
{
	size_t *others = user;

	*others += strlen(name) + strlen(value);
	return strcmp(name, "cluster") == 0;
}

/* A rule has undefined bytes after its key, so memcmp() cannot compare it. */
static void
compare_and_clear(struct keep_rules *a, struct keep_rules *b)
{
	size_t i;

	assert(a->count == b->count);
	for (i = 0; i < a->count; i++) {
		assert(keep_rules_position(b, &a->items[i]) == i);
		assert(a->items[i].age_ms == b->items[i].age_ms);
	}
	memset(a, 0, sizeof *a);
	memset(b, 0, sizeof *b);
}

static void
check(const struct rk_settings *settings)
{
	struct rk_settings *copy = rk_settings_new();
	struct node_settings one;
	struct node_settings two;
	struct rk_setting s;
	struct rk_error err;
	enum rk_code rc;
	size_t i;

	memset(&one, 0, sizeof one);
	memset(&two, 0, sizeof two);
	for (i = 0; rk_settings_get(settings, i, &s); i++) {
		if (strcmp(s.origin, "default") == 0)
			continue;
		rc = rk_settings_set(copy, s.name, s.value, "again", &err);
		assert(rc == RK_OK);
	}
	rc = settings_read_all(settings, &one, &err);
	assert(settings_read_all(copy, &two, &err) == rc);
	if (rc == RK_OK) {
		assert(core_settings_error(&one.core) == nullptr);
		compare_and_clear(&one.keep_rules, &two.keep_rules);
		/* But for the padding at the end of the core's settings. */
		assert(memcmp(&one, &two,
			      offsetof(struct node_settings,
				       core.check_quorum) +
				      sizeof(bool)) == 0);
		assert(memcmp(&one.core + 1, &two.core + 1,
			      sizeof one - sizeof one.core) == 0);
	}
	rk_settings_free(copy);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct rk_settings *settings = rk_settings_new();
	const char *path = fuzz_file("settings", (struct slice){data, size});
	struct rk_error err;
	size_t others = 0;

	if (rk_settings_load(settings, path, is_other, &others, &err) == RK_OK)
		check(settings);
	rk_settings_free(settings);
	return 0;
}
