/* embedded.c - a member on a thread of its own, in another program. */

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/error.h"
#include "base/mem.h"
#include "base/path.h"
#include "base/thread.h"
#include "disk/machine/program.h"
#include "member/certs/cert_reload.h"
#include "member/server/reactor.h"
#include "raftkit_member.h"

struct rk_server {
	struct reactor reactor; /* Only for `thread`, except for `order_fd`. */
	pthread_t thread;
	pid_t process;
	int end_fd;
	struct rk_member_options options;
	struct rk_member member; /* Points to the copies that follow. */
	struct path dir;
	char *listen, *cluster, *join, *record;
	struct rk_settings *settings;
	struct trace trace;
	pthread_mutex_t trace_lock;
	atomic_bool must_stop;
	atomic_bool leads;

	pthread_mutex_t lock; /* For the rest. */
	pthread_cond_t changed;
	char url[LIMIT_URL_BYTES + 1]; /* Empty until the member is ready. */
	uint64_t reloads_asked, reloads_done;
	struct rk_error reload_error; /* Of the last one. */
	bool has_ended;
	struct rk_error end_error;
};

/* This thread runs a reactor, or is in the callback of a trace. */
static thread_local bool is_inside;

/* ---- the member's threads ---- */

static void
pass_trace(void *user, enum trace_level level, const char *text)
{
	static const enum rk_trace_level levels[] = {
		[TRACE_ERROR] = RK_TRACE_ERROR,
		[TRACE_WARNING] = RK_TRACE_WARNING,
		[TRACE_INFO] = RK_TRACE_INFO,
		[TRACE_DEBUG] = RK_TRACE_DEBUG,
	};
	struct rk_server *s = user;
	bool was_inside = is_inside;

	is_inside = true;
	pthread_mutex_lock(&s->trace_lock);
	s->options.trace(s->options.user, levels[level], text);
	pthread_mutex_unlock(&s->trace_lock);
	is_inside = was_inside;
}

static void
reload_if_asked(struct rk_server *s)
{
	struct node *n = s->reactor.node;
	struct rk_error err;
	uint64_t asked;

	pthread_mutex_lock(&s->lock);
	asked = s->reloads_asked;
	pthread_mutex_unlock(&s->lock);
	if (asked == s->reloads_done)
		return;
	err.code = cert_reload_now(n, &err);
	cert_renewal_check_soon(n); /* It may expire sooner. */
	pthread_mutex_lock(&s->lock);
	s->reloads_done = asked;
	s->reload_error = err;
	pthread_cond_broadcast(&s->changed);
	pthread_mutex_unlock(&s->lock);
}

static void
take_orders(struct reactor *r)
{
	struct rk_server *s = (struct rk_server *)r;
	eventfd_t ignored;

	if (eventfd_read(r->order_fd, &ignored) < 0)
		return;
	reload_if_asked(s);
	if (atomic_load(&s->must_stop) && r->stop_ms == 0)
		reactor_stop(r);
}

static void
report_ready(struct rk_server *s)
{
	const struct node *n = s->reactor.node;

	reactor_announce(&s->reactor);
	pthread_mutex_lock(&s->lock);
	if (s->url[0] == '\0')
		snprintf(s->url, sizeof s->url, "http%s%s",
			 n->trust != nullptr ? "s" : "",
			 n->url + strlen("http"));
	pthread_cond_broadcast(&s->changed);
	pthread_mutex_unlock(&s->lock);
}

/* Run the member once. Returns reactor_restarts(). */
static bool
run_once(struct rk_server *s, struct rk_error *err)
{
	struct reactor *r = &s->reactor;
	bool again = false;

	err->code = reactor_open(r, err);
	if (!err->code) {
		report_ready(s);
		while (reactor_pass(r, -1))
			atomic_store(&s->leads,
				     r->node->repair == nullptr &&
					     node_is_leader(r->node));
		atomic_store(&s->leads, false);
		again = reactor_restarts(r);
		err->code = reactor_finish(r, err);
	}
	reactor_close(r);
	return again;
}

static void *
run(void *arg)
{
	struct rk_server *s = arg;
	struct rk_error err;

	is_inside = true;
	program_trace_to(s->options.machine, &s->trace);
	while (run_once(s, &err))
		continue;
	if (err.code && s->url[0] != '\0')
		trace_line(&s->trace, TRACE_ERROR, "%s", err.text);
	program_trace_to(s->options.machine, nullptr);
	pthread_mutex_lock(&s->lock);
	s->has_ended = true;
	s->end_error = err;
	pthread_cond_broadcast(&s->changed);
	pthread_mutex_unlock(&s->lock);
	(void)eventfd_write(s->end_fd, 1);
	return nullptr;
}

/* ---- the caller's threads ---- */

static const char *
keep(const char *text, char **copy)
{
	*copy = text != nullptr ? mem_strdup(text) : nullptr;
	return *copy;
}

static void
copy_member(struct rk_server *s, const struct rk_member *member)
{
	const char *dir = member->dir != nullptr ? member->dir : "";
	char here[PATH_MAX];

	s->member = *member;
	/* The program may change its working directory later. */
	s->dir = *dir != '\0' && *dir != '/' &&
				 getcwd(here, sizeof here) != nullptr
			 ? path_join(here, dir)
			 : path_printf("%s", dir);
	s->member.dir = s->dir.text;
	s->member.listen = keep(member->listen, &s->listen);
	s->member.cluster = keep(member->cluster, &s->cluster);
	s->member.join = keep(member->join, &s->join);
	s->member.record = keep(member->record, &s->record);
	if (member->settings != nullptr)
		s->member.settings = s->settings =
			settings_copy(member->settings);
}

static struct rk_server *
handle_new(const struct rk_member *member,
	   const struct rk_member_options *options)
{
	struct rk_server *s = mem_alloc(1, sizeof *s);

	if (options != nullptr)
		s->options = *options;
	copy_member(s, member);
	s->process = getpid();
	s->end_fd = -1;
	s->trace = (struct trace){
		.fd = -1,
		.level = member->verbose ? TRACE_DEBUG : TRACE_INFO,
		.receive = s->options.trace != nullptr ? pass_trace : nullptr,
		.user = s};
	s->reactor = (struct reactor){
		.start = {.member = &s->member,
			  .new_cluster = s->options.new_cluster,
			  .machine = s->options.machine,
			  .trace = &s->trace,
			  .must_stop = &s->must_stop},
		.order_fd = -1,
		.take_orders = take_orders};
	pthread_mutex_init(&s->trace_lock, nullptr);
	pthread_mutex_init(&s->lock, nullptr);
	pthread_cond_init(&s->changed, nullptr);
	return s;
}

/* The thread has ended, or was never started. */
static void
handle_free(struct rk_server *s)
{
	reactor_announce(&s->reactor);
	file_close(s->reactor.order_fd);
	file_close(s->end_fd);
	pthread_mutex_destroy(&s->trace_lock);
	pthread_mutex_destroy(&s->lock);
	pthread_cond_destroy(&s->changed);
	rk_settings_free(s->settings);
	mem_free(s->listen);
	mem_free(s->cluster);
	mem_free(s->join);
	mem_free(s->record);
	mem_free(s);
}

static enum rk_code
launch(struct rk_server *s, struct rk_error *err)
{
	bool is_ready;

	if (reactor_init(&s->reactor, err) ||
	    error_check_spare(s->options.spare, "rk_member_options", err))
		return err->code;
	s->reactor.order_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	s->end_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (s->reactor.order_fd < 0 || s->end_fd < 0)
		return error_set(err, RK_FAILED, "open descriptors: %s",
				 strerror(errno));
	if (thread_start(&s->thread, run, s, err))
		return err->code;
	pthread_mutex_lock(&s->lock);
	while (s->url[0] == '\0' && !s->has_ended)
		pthread_cond_wait(&s->changed, &s->lock);
	is_ready = s->url[0] != '\0';
	pthread_mutex_unlock(&s->lock);
	if (is_ready)
		return RK_OK;
	pthread_join(s->thread, nullptr);
	*err = s->end_error;
	return err->code;
}

enum rk_code
rk_member_start(const struct rk_member *member,
		const struct rk_member_options *options, struct rk_server **out,
		struct rk_error *err)
{
	struct rk_server *s = handle_new(member, options);

	*out = nullptr;
	if (launch(s, err)) {
		handle_free(s);
		return err->code;
	}
	*out = s;
	return RK_OK;
}

const char *
rk_member_url(const struct rk_server *s)
{
	return s->url;
}

bool
rk_member_leads(const struct rk_server *s)
{
	return atomic_load(&s->leads);
}

int
rk_member_fd(const struct rk_server *s)
{
	return s->end_fd;
}

/* Refuse a caller that would wait for the member forever. */
static enum rk_code
check_may_wait(const struct rk_server *s, struct rk_error *err)
{
	if (s->process != getpid())
		return error_set(err, RK_USAGE,
				 "the member belongs to the parent process");
	if (!is_inside && !janitor_is_caller())
		return RK_OK;
	error_set(err, RK_USAGE,
		  "a member's callback cannot stop or reload a member");
	return error_hint(err, "let another thread do it");
}

enum rk_code
rk_member_reload(struct rk_server *s, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	uint64_t number;

	if (check_may_wait(s, err))
		return err->code;
	pthread_mutex_lock(&s->lock);
	number = ++s->reloads_asked;
	(void)eventfd_write(s->reactor.order_fd, 1);
	while (s->reloads_done < number && !s->has_ended)
		pthread_cond_wait(&s->changed, &s->lock);
	if (s->reloads_done < number) {
		rc = error_set(err, RK_FAILED, "the member has ended: %.400s",
			       s->end_error.text);
	} else if (s->reload_error.code) {
		*err = s->reload_error;
		rc = err->code;
	}
	pthread_mutex_unlock(&s->lock);
	return rc;
}

enum rk_code
rk_member_stop(struct rk_server *s, struct rk_error *err)
{
	enum rk_code rc;

	if (s == nullptr)
		return RK_OK;
	if (check_may_wait(s, err))
		return err->code;
	atomic_store(&s->must_stop, true);
	(void)eventfd_write(s->reactor.order_fd, 1);
	pthread_join(s->thread, nullptr);
	rc = s->end_error.code;
	if (rc)
		*err = s->end_error;
	handle_free(s);
	return rc;
}
