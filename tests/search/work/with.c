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
	/* It has no keys, so no work begins until the round has upgraded it. */
	[WITH_9A102BE] = {"9a102be", 10,
			  "458e4b4 3a34355c ab0cb360 6031d54f e08e1149 "
			  "39ae3072 1678e84f 316a2708 d9f18caf witness certs "
			  "rules size machine"},
	/* A site that still has these must do without some features. Beside a
	 * program, both refuse the record of a failed job. */
	[WITH_458E4B4] =
		{"458e4b4", 15,
		 "3a34355c ab0cb360 6031d54f e08e1149 39ae3072 "
		 "1678e84f 316a2708 d9f18caf certs rules delayed machine"},
	[WITH_3A34355C] = {"3a34355c", 25,
			   "ab0cb360 6031d54f e08e1149 39ae3072 1678e84f "
			   "316a2708 d9f18caf machine"},
	[WITH_AB0CB360] =
		{"ab0cb360", 25,
		 "6031d54f e08e1149 39ae3072 1678e84f 316a2708 d9f18caf"},
	[WITH_6031D54F] = {"6031d54f", 25,
			   "e08e1149 39ae3072 1678e84f 316a2708 d9f18caf"},
	[WITH_E08E1149] = {"e08e1149", 25,
			   "39ae3072 1678e84f 316a2708 d9f18caf"},
	[WITH_39AE3072] = {"39ae3072", 25, "1678e84f 316a2708 d9f18caf"},
	[WITH_1678E84F] = {"1678e84f", 25, "316a2708 d9f18caf"},
	[WITH_316A2708] = {"316a2708", 25, "d9f18caf"},
	[WITH_D9F18CAF] = {"d9f18caf", 35, ""},
	[WITH_WITNESS] = {"witness", 35, ""},
	/* A proxy cannot pass on the certificate of a client. */
	[WITH_NGINX] = {"nginx", 25, "certs"},
	[WITH_CERTS] = {"certs", 50, ""},
	/* With rules, no job is forgotten. */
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
					circumstances[i].name) != NULL)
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
		w->has[i] =
			names != NULL
				? strstr(names, circumstances[i].name) != NULL
				: prng_range(&p, 0, 100) <
					  circumstances[i].percent;
		w->has[i] &= !is_ruled_out(w, i);
		if (!w->has[i])
			continue;
		len += (size_t)snprintf(w->names + len, sizeof w->names - len,
					"%s%s", len > 0 ? "," : "",
					circumstances[i].name);
		if (i <= WITH_D9F18CAF)
			w->release = circumstances[i].name;
	}
	/* In any order. */
	return names == NULL || strlen(names) == strlen(w->names);
}
