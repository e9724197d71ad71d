/* follow.c - print the events of a follower, one a line.
 *
 * It closes the follower after the last event, or at SIGTERM. Options:
 *
 *   -c  use a callback, not the descriptor   -k KEY   only these keys
 *   -b  use the blocking call for a table    -f FROM  the first index
 *   -l  follow a table                       -t TO    the last index
 *   -p  take nothing before SIGUSR1          -n N     close after N events
 *   -r  keep trying                          -s       set a spare field
 *   -g  continue after a gap */

#include <assert.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <raftkit_follow.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

struct test {
	struct rk_follower_options options;
	struct rk_follower *f;
	bool is_blocking, is_paused, skips;
	uint64_t left; /* Events until it closes; 0: no limit. */
	int signals;
};

static void
print_entry(const struct rk_entry *e, const char *key)
{
	char start[40];
	int len = snprintf(start, sizeof start, "{\"index\":%" PRIu64 ",",
			   e->index);

	assert(memcmp(e->line, start, (size_t)len) == 0);
	assert(e->line[e->line_len - 1] == '\n');
	assert(e->session == nullptr || strstr(e->line, e->session) != nullptr);
	printf("%s %s %.*s\n", rk_entry_type_name(e->type),
	       key != nullptr ? key : "-", e->len < 20 ? (int)e->len : 20,
	       (const char *)e->data);
}

/* False: that was the last event to print. */
static bool
print(struct test *t, const struct rk_follow_event *ev)
{
	const char zeros[sizeof ev->spare] = {};

	assert(memcmp(ev->spare, zeros, sizeof zeros) == 0);
	assert((ev->entry != nullptr) == (ev->type == RK_FOLLOW_ENTRY));
	assert((ev->error != nullptr) == (ev->type == RK_FOLLOW_END));
	if (ev->entry != nullptr)
		print_entry(ev->entry, ev->key);
	else if (ev->error != nullptr)
		printf("end %s %" PRIu64 " %s\n", rk_code_name(ev->error->code),
		       ev->index, ev->error->text);
	else
		puts(ev->type == RK_FOLLOW_RESET ? "reset" : "complete");
	return ev->type != RK_FOLLOW_END && --t->left != 0;
}

static void
on_thread_exit(void *unused)
{
	(void)unused;
	kill(getpid(), SIGUSR2);
}

static void
on_event(void *user, const struct rk_follow_event *ev)
{
	struct test *t = user;
	pthread_key_t key;

	assert(rk_follower_fd(t->f) == -1);
	if (print(t, ev))
		return;
	rk_follower_close(t->f);
	t->f = nullptr;
	/* Do not exit while this thread still frees the follower. */
	pthread_key_create(&key, on_thread_exit);
	pthread_setspecific(key, t);
}

static bool
on_entry(void *user, const struct rk_entry *e)
{
	char key[RK_KEY_BYTES + 1];

	return print(user, &(struct rk_follow_event){.entry = e,
						     .key = rk_entry_key(e, key)
								    ? key
								    : nullptr});
}

static bool
on_state(void *user, enum rk_table_state state, rk_index index)
{
	(void)index;
	return print(user, &(struct rk_follow_event){
				   .type = state == RK_TABLE_RESET
						   ? RK_FOLLOW_RESET
						   : RK_FOLLOW_COMPLETE});
}

static int
next_signal(const struct test *t)
{
	struct signalfd_siginfo info;
	ssize_t len = read(t->signals, &info, sizeof info);

	assert(len == sizeof info);
	return (int)info.ssi_signo;
}

/* A child neither gets the event that waits, nor stops the follower. */
static void
use_in_child(struct rk_follower *f)
{
	struct rk_follow_event ev;
	pid_t child = fork();
	int status = -1;

	if (child == 0) {
		status = rk_follower_take(f, &ev);
		rk_follower_close(f);
		execlp(status == 0 ? "true" : "false", "child", nullptr);
		_exit(2);
	}
	waitpid(child, &status, 0);
	assert(status == 0);
}

/* Take one event for each poll: the descriptor must stay readable. */
static void
take_all(struct test *t)
{
	struct pollfd fds[] = {{t->signals, POLLIN, 0},
			       {rk_follower_fd(t->f), POLLIN, 0}};
	struct rk_follow_event ev;
	bool is_first = true, is_taken;

	assert(fcntl(fds[1].fd, F_GETFD) == FD_CLOEXEC);
	do {
		if (poll(fds, 2, -1) < 0 || fds[0].revents != 0)
			return;
		if (is_first)
			use_in_child(t->f);
		is_first = false;
		is_taken = rk_follower_take(t->f, &ev);
		assert(is_taken);
	} while (print(t, &ev));
	if (ev.type == RK_FOLLOW_END) {
		is_taken = rk_follower_take(t->f, &ev);
		assert(!is_taken && poll(&fds[1], 1, 0) == 0);
	}
}

static enum rk_code
follow(struct test *t, struct rk_client *c, struct rk_error *err)
{
	enum rk_code rc;
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGUSR1);
	sigaddset(&set, SIGUSR2);
	sigprocmask(SIG_BLOCK, &set, nullptr);
	t->signals = signalfd(-1, &set, SFD_CLOEXEC);
	rc = t->skips ? rk_follower_open_skipping(c, &t->options, &t->f, err)
		      : rk_follower_open(c, &t->options, &t->f, err);
	rk_client_close(c);
	if (rc)
		return rc;
	fputs("open\n", stderr);
	if (t->options.event != nullptr) {
		if (next_signal(t) == SIGUSR2)
			return RK_OK;
	} else if (!t->is_paused || next_signal(t) == SIGUSR1) {
		take_all(t);
	}
	rk_follower_close(t->f);
	return RK_OK;
}

static void
read_options(struct test *t, int argc, char **argv)
{
	struct rk_follower_options *o = &t->options;
	int option;

	while ((option = getopt(argc, argv, "bcf:gk:ln:prst:")) != -1) {
		t->is_blocking |= option == 'b';
		t->skips |= option == 'g';
		t->is_paused |= option == 'p';
		o->keys.latest |= option == 'l';
		o->keep_trying |= option == 'r';
		o->spare[7] |= option == 's';
		if (option == 'c')
			o->event = on_event;
		else if (option == 'k')
			o->keys.key = optarg;
		else if (option == 'f')
			o->what.from = strtoll(optarg, nullptr, 10);
		else if (option == 't')
			o->what.to = strtoull(optarg, nullptr, 10);
		else if (option == 'n')
			t->left = strtoull(optarg, nullptr, 10);
	}
}

int
main(int argc, char **argv)
{
	static struct test t = {.options.user = &t};
	struct rk_error err = {.code = RK_OK};
	struct rk_client *c;
	enum rk_code rc = rk_client_open_env(&c, &err);

	setvbuf(stdout, nullptr, _IOLBF, 0);
	read_options(&t, argc, argv);
	if (!rc && t.is_blocking) {
		rc = rk_client_follow_table(c, &t.options.what,
					    t.options.keys.key, on_entry,
					    on_state, &t, &err);
		rk_client_close(c);
	} else if (!rc) {
		rc = follow(&t, c, &err);
	}
	assert(err.code == rc);
	if (rc)
		fprintf(stderr, "%s\n", err.text);
	return (int)rc;
}
