/* cmd.c - the start of all programs, and their errors of usage. */

#include "cmd_progress.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TIMEOUT_DEFAULT_MS 10000

void
cmd_usage(const struct cmd *c, const char *format, ...)
{
	va_list args;

	fflush(stdout);
	fprintf(stderr, "%s: ", c->spec->name);
	va_start(args, format);
	vfprintf(stderr, format, args);
	va_end(args);
	fprintf(stderr, "\nTry '%s --help'.\n", c->spec->name);
	exit(c->spec->failure != 0 ? c->spec->failure : RK_USAGE);
}

/* If a standard descriptor is closed, the next socket would get its number, and
 * output would go there. So /dev/null takes the number, opened the wrong way
 * round: reading or writing still fails. */
static void
hold_standard_descriptors(void)
{
	static const int how[] = {O_WRONLY, O_RDONLY, O_RDWR};
	int fd;

	for (fd = 0; fd <= STDERR_FILENO; fd++) {
		if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", how[fd]) != fd)
			abort();
	}
}

void
cmd_begin(struct cmd *c, const struct cmd_spec *spec)
{
	const char *timeout = getenv("RAFT_TIMEOUT");
	sigset_t none;

	hold_standard_descriptors();
	*c = (struct cmd){.spec = spec};
	c->client.timeout_ms = TIMEOUT_DEFAULT_MS;
	/* The parent process may have set SIGPIPE to be ignored. But when the
	 * reader of our output goes away, this program has to end, without a
	 * message. */
	signal(SIGPIPE, SIG_DFL);
	/* Without these two, a program would not learn how a command has ended,
	 * and could not be told to end. */
	signal(SIGCHLD, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if ((spec->groups & CMD_CLIENT) == 0)
		return;
	c->client.endpoints = getenv("RAFT_ENDPOINTS");
	c->client.cluster = getenv("RAFT_CLUSTER");
	c->tls.dir = getenv("RAFT_TLS");
	c->tls.token_file = getenv("RAFT_TOKEN_FILE");
	if (timeout != NULL && timeout[0] != '\0')
		c->client.timeout_ms =
			cmd_duration_ms(c, "RAFT_TIMEOUT", timeout);
}

static bool
is_given(const char *text)
{
	return text != NULL && text[0] != '\0';
}

bool
cmd_is_encrypted(const struct rk_tls *tls)
{
	return is_given(tls->dir) || is_given(tls->cacert) ||
	       is_given(tls->cert) || is_given(tls->key) ||
	       is_given(tls->token_file);
}

const char *
cmd_url(const struct cmd *c, const char *address, char url[CMD_URL_BYTES])
{
	const char *given = c->client.endpoints;

	if (!cmd_is_encrypted(&c->tls) || strncmp(address, "http://", 7) != 0 ||
	    (given != NULL && strstr(given, "http://") != NULL))
		return address;
	snprintf(url, CMD_URL_BYTES, "https://%s", address + 7);
	return url;
}

enum rk_code
cmd_open_client(const struct rk_client_options *options,
		const struct rk_tls *tls, struct rk_client **client,
		struct rk_error *err)
{
	return cmd_is_encrypted(tls)
		       ? rk_client_open_tls(options, tls, client, err)
		       : rk_client_open(options, client, err);
}

struct rk_client *
cmd_client(const struct cmd *c)
{
	struct rk_client *client = NULL;
	struct rk_error err;
	int status;

	if (cmd_open_client(&c->client, &c->tls, &client, &err) != RK_OK) {
		status = cmd_fail(c, &err);
		exit(c->spec->failure != 0 ? c->spec->failure : status);
	}
	cmd_progress(c, "waiting for the cluster");
	return client;
}

bool
cmd_sync_directory_of(const char *path)
{
	char copy[PATH_MAX];
	bool ok;
	int fd;

	snprintf(copy, sizeof copy, "%s", path);
	fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return false;
	ok = fsync(fd) == 0;
	close(fd);
	return ok;
}
