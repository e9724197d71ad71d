/* never-twice.c - append invoices 1 to N, each once, however often it is run
 *
 *	cc never-twice.c -o never-twice $(pkg-config --cflags --libs raftkit)
 *	./never-twice 1000
 */

#include <inttypes.h>
#include <raftkit.h>
#include <stdio.h>
#include <stdlib.h>

int
main(int argc, char **argv)
{
	uint64_t n, count = argc > 1 ? strtoull(argv[1], NULL, 10) : 10;
	char text[32];
	struct rk_data entry = {.data = text};
	struct rk_batch batch = {
		.entries = &entry, .count = 1, .session = "invoices"};
	struct rk_client *client = NULL;
	struct rk_error err;
	enum rk_code rc = rk_client_open_env(&client, &err);

	if (rc == RK_OK)
		rc = rk_client_last_seq(client, batch.session, &n, &err);
	while (rc == RK_OK && n < count) {
		batch.first_seq = ++n;
		entry.len = sprintf(text, "invoice %" PRIu64, n);
		rc = rk_client_append(client, &batch, NULL, &err);
	}
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(client);
	return rc;
}
