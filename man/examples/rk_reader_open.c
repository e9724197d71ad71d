/* This program prints the committed entries of the data directory or
 * backup that its argument names. */

#include <raftkit.h>
#include <stdio.h>

static bool
print(void *user, const struct rk_entry *entry)
{
	if (entry->committed)
		printf("%.*s\n", (int)entry->len, (const char *)entry->data);
	return entry->committed;
}

int
main(int argc, char **argv)
{
	struct rk_reader *reader = NULL;
	struct rk_read all = {0};
	struct rk_error err;
	enum rk_code rc =
		rk_reader_open(argc > 1 ? argv[1] : ".", &reader, &err);

	if (rc == RK_OK)
		rc = rk_reader_read(reader, &all, print, NULL, &err);
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_reader_close(reader);
	return rc;
}
