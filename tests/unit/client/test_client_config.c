/* test_client_config.c - the endpoints in a file of settings. */

#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "client/client.h"
#include "raftkit_config.h"

#define ROW(endpoints, file) {endpoints, file, sizeof file - 1},

static const struct row {
	const char *endpoints;
	const char *file;
	size_t len;
} rows[] = {
#include "endpoints.inc"
};

static void
list_endpoints(struct bytes *out)
{
	struct rk_client_config *config;
	struct rk_client *client;
	const struct client *c;
	struct rk_error err;
	const char *url;
	size_t i;

	if (rk_client_config_read(nullptr, nullptr, nullptr, &config, &err)) {
		bytes_append_text(out, "refused");
		return;
	}
	assert_int_equal(client_open(&config->options, true, &client, &err),
			 RK_OK);
	c = client_of(client);
	for (i = 0; i < c->endpoint_count; i++) {
		url = c->endpoints[i].url;
		if (strncmp(url, "http://", strlen("http://")) == 0)
			url += strlen("http://");
		bytes_printf(out, "%s%s", i != 0 ? "," : "", url);
	}
	rk_client_close(client);
	rk_client_config_free(config);
}

static void
each_file_names_its_endpoints_or_is_refused(void **state)
{
	const struct row *row;
	struct bytes found;
	char path[32];
	int fd;

	(void)state;
	for (row = rows; row < rows + LEN(rows); row++) {
		fd = memfd_create("client.conf", 0);
		assert_int_equal(write(fd, row->file, row->len), row->len);
		snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
		setenv("RAFT_CONFIG", path, 1);
		found = (struct bytes){};
		list_endpoints(&found);
		bytes_append_char(&found, '\0');
		if (strcmp((const char *)found.data, row->endpoints) != 0)
			fail_msg("'%s': %s", row->file, found.data);
		bytes_close(&found);
		close(fd);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_file_names_its_endpoints_or_is_refused),
	};

	unsetenv("RAFT_ENDPOINTS");
	return unit_run("client_config", tests, LEN(tests));
}
