/* linked.c - a small client, which install.bats links in several ways. */

#include <stdio.h>

#include "raftkit_keys.h"

#if RK_VERSION_NUMBER < 2000
#error "these headers are too old"
#endif

/* The library has functions with these names, too. */
int mem_alloc = 1, error_set = 2, client_open = 3;

/* Append an entry, and print the library's version. */
int
main(void)
{
	const struct rk_data entry = {"linked", 6};
	const struct rk_batch batch = {.entries = &entry, .count = 1};
	const struct rk_later newer = {.spare[7] = 1};
	struct rk_client *c;
	struct rk_appended done;
	struct rk_error err;
	rk_index there;

	if (rk_client_open_env(&c, &err) ||
	    rk_client_append(c, &batch, &done, &err)) {
		fprintf(stderr, "linked: %s\n", err.text);
		return 1;
	}
	/* A field of a later version is not ignored. */
	if (rk_client_append_later(c, &batch, NULL, &newer, &done, &there,
				   &err) != RK_USAGE)
		return 2;
	rk_client_close(c);
	puts(rk_version());
	return rk_version_number() == RK_VERSION_NUMBER ? 0 : 3;
}
