/* table.c - keep the keys below config/ in memory, and look up each input line
 *
 *	cc table.c -o table $(pkg-config --cflags --libs raftkit)
 *	echo config/color | ./table
 */

#define _GNU_SOURCE /* tdestroy() */

#include <poll.h>
#include <raftkit_follow.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct row {
	char key[RK_KEY_BYTES + 1]; /* First, so that a row compares as text. */
	size_t len;
	char value[];
};

static void *table;
static bool complete;

static int
compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

static struct row *
find(const char *key)
{
	struct row **found = tfind(key, &table, compare);

	return found != NULL ? *found : NULL;
}

static void
update(const char *key, const struct rk_entry *entry)
{
	struct row *row = find(key);

	tdelete(key, &table, compare);
	free(row);
	if (entry->type != RK_ENTRY_DATA)
		return;
	row = calloc(1, sizeof *row + entry->len);
	if (row == NULL)
		abort();
	strcpy(row->key, key);
	row->len = entry->len;
	memcpy(row->value, entry->data, entry->len);
	if (tsearch(row, &table, compare) == NULL)
		abort();
}

static enum rk_code
take_events(struct rk_follower *follower, struct rk_error *err)
{
	struct rk_follow_event event;

	while (rk_follower_take(follower, &event)) {
		switch (event.type) {
		case RK_FOLLOW_ENTRY:
			update(event.key, event.entry);
			break;
		case RK_FOLLOW_COMPLETE:
			complete = true;
			break;
		case RK_FOLLOW_RESET:
			tdestroy(table, free);
			table = NULL;
			complete = false;
			break;
		case RK_FOLLOW_END:
			*err = *event.error;
			return err->code;
		}
	}
	return RK_OK;
}

/* False at the end of the input. */
static bool
answer(void)
{
	char *key = NULL;
	size_t size = 0;
	ssize_t len = getline(&key, &size, stdin);
	struct row *row;

	if (len < 0) {
		free(key);
		return false;
	}
	while (len > 0 && (key[len - 1] == '\n' || key[len - 1] == '\r'))
		key[--len] = '\0';
	row = strlen(key) == (size_t)len ? find(key) : NULL;
	if (row != NULL)
		fwrite(row->value, 1, row->len, stdout);
	puts(row != NULL ? "" : "(none)");
	fflush(stdout);
	free(key);
	return true;
}

int
main(void)
{
	struct rk_follower_options options = {
		.keys = {.key = "config/*", .latest = true}};
	struct rk_follower *follower = NULL;
	struct rk_client *client = NULL;
	struct rk_error err;
	enum rk_code rc = rk_client_open_env(&client, &err);

	setbuf(stdin, NULL); /* poll() does not see what stdio has buffered. */
	if (rc == RK_OK)
		rc = rk_follower_open(client, &options, &follower, &err);
	while (rc == RK_OK) {
		struct pollfd fds[] = {
			{.fd = rk_follower_fd(follower), .events = POLLIN},
			{.fd = complete ? 0 : -1, .events = POLLIN}};

		poll(fds, 2, -1);
		if (fds[0].revents != 0)
			rc = take_events(follower, &err);
		else if (fds[1].revents != 0 && !answer())
			break;
	}
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_follower_close(follower);
	rk_client_close(client);
	tdestroy(table, free);
	return rc;
}
