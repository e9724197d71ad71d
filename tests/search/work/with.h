/* with.h - the circumstances of a round. */

#ifndef WORK_WITH_H
#define WORK_WITH_H

#include <stdint.h>

enum circumstance {
	WITH_RELEASED, /* One member and all groups begin with the last release.
			*/
	WITH_WITNESS,
	WITH_NGINX,   /* Hosts reach the members only through it. */
	WITH_CERTS,   /* Each work has a certificate for its own keys. */
	WITH_RULES,   /* Of --keep: the log is forgotten during the work. */
	WITH_SIZE,    /* A plain --keep meets jobs, after the work. */
	WITH_DELAYED, /* Some jobs are appended for later. */
	WITH_MACHINE, /* Members run a program. */
	WITH_CLOCK,   /* That of one host is wrong during the faults. */
	WITH_FAR,     /* 30 ms between hosts. */
	WITH_COUNT
};

struct with {
	bool has[WITH_COUNT];
	char names[128]; /* As for with_draw(). */
};

/* Draw them from the seed; or take `names`, such as `witness,far` or `none`.
 * False: a name is unknown, or these do not go together. */
bool with_draw(struct with *w, uint64_t seed, const char *names);

#endif /* WORK_WITH_H */
