/* with.c - the circumstances of a round. */

#include "with.h"

#include <stdio.h>
#include <string.h>

#include "base/prng.h"

/* Each is drawn unless an earlier one rules it out. */
static const struct {
	const char *name;
	uint64_t percent;
	const char *rules_out;
} circumstances[WITH_COUNT] = {
	[WITH_RELEASED] = {"released", 60, ""},
	[WITH_WITNESS] = {"witness", 35, ""},
	/* A proxy cannot pass on the certificate of a client. */
	[WITH_NGINX] = {"nginx", 25, "certs"},
	[WITH_CERTS] = {"certs", 50, ""},
	/* forget.sh is for a --keep without rules. */
	[WITH_RULES] = {"rules", 45, "size"},
	[WITH_SIZE] = {"size", 60, ""},
	[WITH_DELAYED] = {"delayed", 80, ""},
	[WITH_MACHINE] = {"machine", 35, ""},
	[WITH_CLOCK] = {"clock", 30, ""},
	[WITH_FAR] = {"far", 30, ""},
};

static bool
is_ruled_out(const struct with *w, size_t i)
{
	size_t k;

	for (k = 0; k < i; k++) {
		if (w->has[k] && strstr(circumstances[k].rules_out,
					circumstances[i].name) != nullptr)
			return true;
	}
	return false;
}

bool
with_draw(struct with *w, uint64_t seed, const char *names)
{
	size_t len = 0, i;
	struct prng p;

	*w = (struct with){.names = "none"};
	/* Not the numbers that draw the works. */
	prng_init(&p, ~seed);
	for (i = 0; i < WITH_COUNT; i++) {
		w->has[i] = names != nullptr
				    ? strstr(names, circumstances[i].name) !=
					      nullptr
				    : prng_range(&p, 0, 100) <
					      circumstances[i].percent;
		w->has[i] &= !is_ruled_out(w, i);
		if (!w->has[i])
			continue;
		len += (size_t)snprintf(w->names + len, sizeof w->names - len,
					"%s%s", len > 0 ? "," : "",
					circumstances[i].name);
	}
	/* In any order. */
	return names == nullptr || strlen(names) == strlen(w->names);
}
