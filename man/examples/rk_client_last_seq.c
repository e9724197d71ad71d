/* This program appends three rows in the session `import`. If you run it
 * again, it appends only the rows that are still missing. */

#include <raftkit.h>
#include <stdio.h>

int
main(void)
{
	const struct rk_data rows[] = {{"a", 1}, {"b", 1}, {"c", 1}};
	struct rk_batch batch = {.count = 1, .session = "import"};
	struct rk_client *c = NULL;
	struct rk_error err;
	uint64_t seq = 0;
	enum rk_code rc = rk_client_open_env(&c, &err);

	if (rc == RK_OK)
		rc = rk_client_last_seq(c, batch.session, &seq, &err);
	for (; rc == RK_OK && seq < 3; seq++) {
		batch.entries = &rows[seq];
		batch.first_seq = seq + 1;
		rc = rk_client_append(c, &batch, NULL, &err);
	}
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(c);
	return (int)rc;
}
