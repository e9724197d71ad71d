/* cmd.c - startup, commands and signal handling of all programs.
 */

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "shared/cmd.h"
#include "shared/cmd_progress.h"
#include "shared/init.h"

/* ---- signals: report what was done, then exit ---- */

/* How long to wait for the reply to the last request after SIGTERM. */
#define TERM_WAIT_S 2

void
cmd_signals_take(struct cmd_signals *s)
{
	struct signalfd_siginfo info;

	if (read(s->fd, &info, sizeof info) != (ssize_t)sizeof info)
		return;
	s->number = (int)info.ssi_signo;
	if (s->count++ == 0)
		s->first_ms = clock_now_ms();
}

/* A service manager sends only one SIGTERM, and the reply may never come. So
 * the program sends itself the second one. */
static void
repeat_signal(int number)
{
	const struct itimerspec soon = {.it_value.tv_sec = TERM_WAIT_S};
	struct sigevent event = {.sigev_notify = SIGEV_SIGNAL,
				 .sigev_signo = number};
	timer_t timer;

	if (timer_create(CLOCK_MONOTONIC, &event, &timer) < 0 ||
	    timer_settime(timer, 0, &soon, nullptr) < 0)
		raise(number);
}

static enum rk_watch
on_signal(void *user)
{
	struct cmd_signals *s = user;

	cmd_signals_take(s);
	if (s->count > 1 || s->is_final)
		return RK_WATCH_CANCEL;
	if (s->number != SIGINT) {
		repeat_signal(s->number);
		return RK_WATCH_ON;
	}
	cmd_note(s->cmd, "interrupted: waiting for the reply to the last "
			 "request; interrupt again to give up");
	return RK_WATCH_ON;
}

void
cmd_signals_catch(struct cmd_signals *s, const struct cmd *c,
		  struct rk_client *client)
{
	sigset_t set;

	*s = (struct cmd_signals){.cmd = c};
	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	sigprocmask(SIG_BLOCK, &set, nullptr);
	s->fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	cmd_signals_watch(s, client);
}

void
cmd_signals_watch(struct cmd_signals *s, struct rk_client *client)
{
	rk_client_watch(client, s->fd, on_signal, s);
}

/* The signals of cmd_signals_catch_more(), and one that came during output. */
static sigset_t watched;
static volatile sig_atomic_t postponed;

static void
on_output_signal(int number)
{
	const int before = errno;

	if (number == SIGALRM && postponed != 0) {
		(void)dup2(open("/dev/null", O_RDONLY), STDOUT_FILENO);
	} else {
		postponed = number;
		alarm(TERM_WAIT_S);
	}
	errno = before;
}

void
cmd_signals_catch_more(const struct cmd_signals *s)
{
	static const int all[] = {SIGINT,  SIGTERM, SIGALRM, SIGHUP,
				  SIGQUIT, SIGUSR1, SIGUSR2};
	const struct sigaction handled = {.sa_handler = on_output_signal,
					  .sa_flags = SA_RESTART};
	struct sigaction old;
	size_t i;

	sigemptyset(&watched);
	for (i = 0; i < sizeof all / sizeof *all; i++) {
		if (i >= 3 && sigaction(all[i], nullptr, &old) == 0 &&
		    old.sa_handler == SIG_IGN)
			continue;
		sigaddset(&watched, all[i]);
		sigprocmask(SIG_BLOCK, &watched, nullptr);
		sigaction(all[i], &handled, nullptr);
	}
	(void)signalfd(s->fd, &watched, 0);
}

void
cmd_signals_begin_output(void)
{
	sigprocmask(SIG_UNBLOCK, &watched, nullptr);
}

void
cmd_signals_end_output(void)
{
	sigprocmask(SIG_BLOCK, &watched, nullptr);
	if (postponed != 0) {
		alarm(0);
		raise(postponed);
	}
	postponed = 0;
}

int
cmd_signals_end(const struct cmd_signals *s)
{
	sigset_t set;

	cmd_finish(s->cmd, RK_OK);
	signal(s->number, SIG_DFL);
	raise(s->number);
	sigfillset(&set);
	sigprocmask(SIG_UNBLOCK, &set, nullptr);
	/* Not reached: the blocked signal ends the process. */
	return RK_FAILED;
}

static void
exit_ok(int number)
{
	(void)number;
	_exit(RK_OK);
}

void
cmd_signals_end_early(void)
{
	if (signal(SIGTERM, exit_ok) == SIG_IGN)
		signal(SIGTERM, SIG_IGN);
	if (signal(SIGINT, exit_ok) == SIG_IGN)
		signal(SIGINT, SIG_IGN);
}

bool
cmd_check_reader(void *user)
{
	struct pollfd end = {STDOUT_FILENO, 0, 0};

	(void)user;
	if (poll(&end, 1, 0) == 1 && (end.revents & POLLERR) != 0)
		raise(SIGPIPE);
	return true;
}

static enum rk_watch
on_stdout(void *user)
{
	cmd_check_reader(user);
	/* Standard output is not the write end of a pipe. */
	return RK_WATCH_OFF;
}

void
cmd_watch_reader(struct rk_client *client)
{
	struct stat status;

	if (fstat(STDOUT_FILENO, &status) == 0 && S_ISFIFO(status.st_mode))
		rk_client_watch(client, STDOUT_FILENO, on_stdout, nullptr);
}

/* ---- finding a command or a value in its table ---- */

int
cmd_option_or_name(struct cmd *c, int argc, char **argv, const char **name)
{
	int option = cmd_option(c, argc, argv);

	if (option != -1)
		return option;
	if (*name == nullptr && argv[optind] != nullptr) {
		*name = argv[optind++];
		if (argv[optind] != nullptr && strcmp(argv[optind], "--") == 0)
			optind++;
		else if (argv[optind] != nullptr && argv[optind][0] == '-')
			return cmd_option_or_name(c, argc, argv, name);
	}
	if (argv[optind] == nullptr &&
	    (*name == nullptr || !c->needs_no_command))
		cmd_usage(c, *name == nullptr ? "the name is missing"
					      : "the command is missing");
	return -1;
}

/* How many arguments `args` allows. */
static void
count_arguments(const char *args, int *least, int *most)
{
	const char *word;

	*least = *most = 0;
	for (word = args; *word != '\0'; word += strspn(word, " ")) {
		*least += *word != '[';
		++*most;
		word += strcspn(word, " ");
	}
	if (strstr(args, "...") != nullptr)
		*most = INT_MAX;
}

const struct cmd_command *
cmd_command(const struct cmd *c, int argc, char **argv)
{
	const struct cmd_command *found = c->spec->commands;
	const char *name = argv[optind];
	int least, most;

	if (name == nullptr)
		cmd_usage(c, "the command is missing");
	while (found->name != nullptr && strcmp(found->name, name) != 0)
		found++;
	if (found->name == nullptr)
		cmd_usage(c, "unknown command '%s'", name);
	count_arguments(found->args, &least, &most);
	optind++;
	if (argc - optind < least)
		cmd_usage(c, "%s: too few arguments: %s %s", name, name,
			  found->args);
	if (argc - optind > most)
		cmd_usage(c, "%s: one argument too many: %s", name,
			  argv[optind + most]);
	return found;
}

size_t
cmd_choice(const struct cmd *c, const char *option, const char *text)
{
	const struct cmd_option *o = c->spec->options;
	const char *choices, *word;
	size_t len, i;

	while (option[1] == '-'
		       ? o->name == nullptr || strcmp(o->name, option + 2) != 0
		       : o->code != option[1])
		o++;
	choices = word = o->value + (o->value[0] == '[');
	for (i = 0;; i++) {
		len = strcspn(word, "|,]");
		if (strlen(text) == len && strncmp(word, text, len) == 0)
			return i;
		if (word[len] != '|')
			break;
		word += len + 1;
	}
	cmd_usage(c, "%s: '%s' is none of: %.*s", option, text,
		  (int)strcspn(choices, ",]"), choices);
}

/* ---- startup ---- */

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
	const char *no_colour = getenv("NO_COLOR");
	sigset_t none;

	hold_standard_descriptors();
	*c = (struct cmd){.spec = spec};
	c->has_colour = cmd_can_erase(STDOUT_FILENO) &&
			(no_colour == nullptr || no_colour[0] == '\0');
	/* The parent process may have set SIGPIPE to be ignored. But this
	 * program must exit quietly when the reader of its output closes the
	 * pipe. */
	signal(SIGPIPE, SIG_DFL);
	/* Without these two, a program would not get the exit status of a
	 * command, and could not be stopped by a signal. */
	signal(SIGCHLD, SIG_DFL);
	cmd_init_fork(c);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, nullptr);
}

/* What cmd_configure() has read. It lasts as long as the process. */
static struct rk_client_config *config;
/* The timeout that the user has set; 0: none, or no limit. */
static uint64_t users_timeout_ms;
/* The timeout if the user has set none; or 0. */
static uint64_t default_timeout_ms;

#define GIVEN_OPTIONS 7
#define GIVEN_BYTES   512

static char given_options[GIVEN_OPTIONS * (GIVEN_BYTES + 16)];

static void
note_given_options(const struct cmd *c)
{
	const char *const options[GIVEN_OPTIONS][2] = {
		{"--endpoints", c->client.endpoints},
		{"--cluster-id", c->client.cluster},
		{"--tls", c->tls.dir},
		{"--cacert", c->tls.cacert},
		{"--cert", c->tls.cert},
		{"--tls-key", c->tls.key},
		{"--token-file", c->tls.token_file}};
	char word[GIVEN_BYTES];
	size_t len = 0, i;

	for (i = 0; i < GIVEN_OPTIONS; i++) {
		if (options[i][1] != nullptr)
			len += (size_t)snprintf(
				given_options + len, sizeof given_options - len,
				" %s=%s", options[i][0],
				rk_shell_word(options[i][1], word,
					      sizeof word));
	}
}

const char *
cmd_given_options(void)
{
	return given_options;
}

enum rk_code
cmd_try_configure(struct cmd *c, struct rk_error *err)
{
	const uint64_t timeout_ms = c->client.timeout_ms;

	if (c->is_configured)
		return RK_OK;
	cmd_note_replaced(c);
	note_given_options(c);
	if (rk_client_config_read(c->client.endpoints, c->client.cluster,
				  &c->tls, &config, err))
		return err->code;
	c->is_configured = true;
	c->client = config->options;
	c->tls = config->tls;
	if (c->has_timeout)
		c->client.timeout_ms = timeout_ms;
	if (c->has_timeout || rk_client_config_has_timeout(config))
		users_timeout_ms = c->client.timeout_ms;
	else
		default_timeout_ms = c->client.timeout_ms;
	return RK_OK;
}

[[noreturn]] static void
exit_with(const struct cmd *c, const struct rk_error *err)
{
	int status = cmd_fail(c, err);

	exit(c->spec->failure != 0 ? c->spec->failure : status);
}

void
cmd_configure(struct cmd *c)
{
	struct rk_error err;

	if (cmd_try_configure(c, &err))
		exit_with(c, &err);
}

enum rk_code
cmd_status(const struct cmd *c, struct rk_client *client,
	   struct rk_cluster_status **status, struct rk_error *err)
{
	return c->has_timeout ? rk_client_status_wait(client, nullptr, nullptr,
						      status, err)
			      : rk_client_status(client, status, err);
}

/* A socket goes by the user who connects. If the file has given nothing, it has
 * no part in the refusal. */
static bool
is_refused_user(const struct rk_error *err)
{
	const char *endpoints = config->options.endpoints;

	return err->code == RK_DENIED && endpoints != nullptr &&
	       strncmp(endpoints, "unix:", strlen("unix:")) == 0 &&
	       !rk_client_config_uses_file(config);
}

void
cmd_add_sources(struct rk_error *err)
{
	size_t len = strlen(err->hint);

	if (config != nullptr && config->sources[0] != '\0' &&
	    !is_refused_user(err))
		snprintf(err->hint + len, sizeof err->hint - len, "%s%s",
			 len > 0 ? ". " : "", config->sources);
}

static bool
is_given(const char *text)
{
	return text != nullptr && text[0] != '\0';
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
	    (given != nullptr && strstr(given, "http://") != nullptr))
		return address;
	snprintf(url, CMD_URL_BYTES, "https://%s", address + 7);
	return url;
}

enum rk_code
cmd_open_last_client(const struct rk_client_options *options,
		     const struct rk_tls *tls, struct rk_client **client,
		     struct rk_error *err)
{
	enum rk_code rc =
		cmd_is_encrypted(tls)
			? rk_client_open_tls(options, tls, client, err)
			: rk_client_open(options, client, err);

	if (rc == RK_USAGE)
		cmd_add_sources(err);
	return rc;
}

enum rk_code
cmd_open_client(const struct rk_client_options *options,
		const struct rk_tls *tls, struct rk_client **client,
		struct rk_error *err)
{
	enum rk_code rc = cmd_open_last_client(options, tls, client, err);

	if (!rc && options->timeout_ms == users_timeout_ms)
		rk_client_use_full_timeout(*client);
	if (!rc && options->timeout_ms == default_timeout_ms)
		rk_client_use_idle_timeout(*client);
	return rc;
}

struct rk_client *
cmd_client(const struct cmd *c)
{
	struct rk_client *client = nullptr;
	struct rk_error err;

	assert(c->is_configured);
	if (cmd_open_client(&c->client, &c->tls, &client, &err))
		exit_with(c, &err);
	cmd_progress(c, "waiting for the cluster");
	return client;
}

uint64_t
cmd_member_number(const struct rk_member_status *m, const char *name,
		  uint64_t absent)
{
	char text[32];

	return rk_member_value(m, name, text, sizeof text)
		       ? strtoull(text, nullptr, 10)
		       : absent;
}

bool
cmd_lag_is_known(const struct rk_member_status *m)
{
	return m->has_stream && m->stream.contact_ms_ago != UINT64_MAX;
}

size_t
cmd_write_all(int fd, const void *data, size_t len)
{
	size_t done = 0;
	ssize_t n;

	while (done < len) {
		n = write(fd, (const char *)data + done, len - done);
		if (n < 0 && errno != EINTR)
			break;
		done += n > 0 ? (size_t)n : 0;
	}
	return done;
}

void
cmd_close_other_descriptors(void)
{
	int fd;

	/* close_range() needs Linux 5.9. */
	if (syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 0) < 0)
		for (fd = getdtablesize() - 1; fd > STDERR_FILENO; fd--)
			close(fd);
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

bool
cmd_publish(int fd, const char *temporary, const char *path)
{
	return fsync(fd) == 0 && rename(temporary, path) == 0 &&
	       cmd_sync_directory_of(path);
}
