/* This program counts the rows of a table, in a cluster whose state
 * machine is SQLite. */

#include <raftkit_machine.h>
#include <stdio.h>
#include <string.h>

int
main(void)
{
	const char *sql = "select count(*) from part;";
	struct rk_client *c = NULL;
	struct rk_data answer;
	struct rk_error err;
	enum rk_code rc = rk_client_open_env(&c, &err);

	if (rc == RK_OK)
		rc = rk_client_query(c, sql, strlen(sql), RK_LINEARIZABLE,
		                     &answer, &err);
	if (rc == RK_OK)
		fwrite(answer.data, 1, answer.len, stdout);
	else
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(c);
	return rc == RK_ABSENT ? 0 : (int)rc;
}
