/* rights.h - the options --scope and --keys, which describe a client. */

#ifndef SHARED_RIGHTS_H
#define SHARED_RIGHTS_H

#include "raftkit_tls.h"
#include "shared/cmd.h"

#define RIGHTS_SCOPES "read|append|admin"
#define RIGHTS_KEYS   64

/* A zeroed structure has neither option. */
struct rights {
	enum rk_scope scope; /* 0: not given. */
	const char *patterns[RIGHTS_KEYS + 1];
	size_t key_count;
};

/* Take the argument of an option; exit if it is wrong. `list` is changed, and
 * must outlive `r`. */
void rights_set_scope(struct rights *r, const struct cmd *c, const char *text);
void rights_add_keys(struct rights *r, const struct cmd *c, char *list);

/* The arguments for the library. */
enum rk_scope rights_scope(const struct rights *r);
const char *const *rights_keys(const struct rights *r);

#endif /* SHARED_RIGHTS_H */
