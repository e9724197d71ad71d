/* program.c - a program as a state machine: startup, shutdown, save and
 * load. */

#include "disk/machine/program.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/error.h"
#include "base/mem.h"
#include "base/prng.h"
#include "base/thread.h"

/* The default time limit for a reply. */
#define LIMIT_MS 60000

/* ---- copying the program's standard error to the trace ---- */

/* A separate thread reads it, so that a verbose program never blocks. */

/* Longer lines are split, so that a message fits into one atomic pipe write
 * even if every byte is escaped. */
#define LINE_BYTES 900U

/* An unterminated line is written after this time. */
#define UNFINISHED_MS 1000

void
program_trace(struct program_logger *l, enum trace_level level,
	      const char *text)
{
	pthread_mutex_lock(&l->lock);
	trace_line(l->to, level, "%s", text);
	pthread_mutex_unlock(&l->lock);
}

static void
log_line(struct program_logger *l, const uint8_t *line, size_t len)
{
	char text[sizeof "program: " + LINE_BYTES];

	if (len == 0)
		return;
	snprintf(text, sizeof text, "program: %.*s", (int)len,
		 (const char *)line);
	program_trace(l, TRACE_INFO, text);
}

static void
log_lines(struct program_logger *l, struct bytes *text, bool is_all)
{
	size_t at = 0, len;
	const uint8_t *end;

	while (at < text->len) {
		len = text->len - at;
		end = memchr(text->data + at, '\n', len);
		if (end != nullptr)
			len = (size_t)(end - text->data) - at;
		else if (len < LINE_BYTES && !is_all)
			break;
		if (len > LINE_BYTES) {
			len = LINE_BYTES;
			end = nullptr;
		}
		log_line(l, text->data + at, len);
		at += len + (end != nullptr);
	}
	bytes_consume(text, at);
}

static void *
run_logger(void *arg)
{
	struct program_logger *l = arg;
	struct pollfd polls[2] = {{l->out, POLLIN, 0}, {l->quit, POLLIN, 0}};
	struct bytes text = {};
	int n;

	do {
		n = poll(polls, 2, text.len > 0 ? UNFINISHED_MS : -1);
		program_read(&l->out, &text);
		log_lines(l, &text, n == 0);
	} while (polls[1].revents == 0);
	log_lines(l, &text, true);
	bytes_close(&text);
	return nullptr;
}

static enum rk_code
logger_open(struct program_logger *l, struct rk_error *err)
{
	const char *term = getenv("TERM");
	int ends[2];

	if (program_pipe(ends, 0, err))
		return err->code;
	l->out = ends[0];
	l->in = ends[1];
	l->trace = (struct trace){.fd = STDERR_FILENO,
				  .level = TRACE_INFO,
				  .name = program_invocation_short_name,
				  .erases = term != nullptr &&
					    strcmp(term, "dumb") != 0 &&
					    isatty(STDERR_FILENO) == 1};
	l->to = &l->trace;
	l->quit = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (thread_start(&l->thread, run_logger, l, err) == RK_OK)
		return RK_OK;
	close(l->out);
	close(l->in);
	close(l->quit);
	return err->code;
}

/* Make an eventfd readable. This fails only if it already is. */
static void
wake(int fd)
{
	const uint64_t one = 1;

	(void)!write(fd, &one, sizeof one);
}

static void
logger_close(struct program_logger *l)
{
	wake(l->quit);
	pthread_join(l->thread, nullptr);
	close(l->out);
	close(l->in);
	close(l->quit);
}

/* ---- saving and loading the state ---- */

/* The program writes its state to a file in its directory. In one-shot mode
 * without a save command, the directory itself is the state, and tar(1)
 * serializes it. */

/* Relative to the directory. */
#define STATE_FILE "raftkit-state"

#define PIECE_BYTES (256U << 10)

static enum rk_code
copy(const struct program *p, int from, int to, struct rk_error *err)
{
	struct pollfd stop = {p->stop, POLLIN, 0};
	char *piece = mem_alloc(1, PIECE_BYTES);
	ssize_t len = 0, done = 0, n = 0;
	bool at_end = false;

	while (n >= 0 && !at_end && poll(&stop, 1, 0) == 0) {
		if (done == len) {
			done = 0;
			n = len = read(from, piece, PIECE_BYTES);
			at_end = len == 0;
		} else {
			n = write(to, piece + done, (size_t)(len - done));
			done += n > 0 ? n : 0;
		}
		if (n < 0 && errno == EINTR)
			n = 0;
	}
	mem_free(piece);
	if (n < 0)
		return error_set(err, RK_FAILED, "copy the state: %s",
				 strerror(errno));
	return at_end ? RK_OK
		      : error_set(err, RK_FAILED, "the member is stopping");
}

/* Send the save or load command `text`, with %f replaced by the file name. */
static enum rk_code
send_command(struct program *p, const char *text, struct rk_error *err)
{
	static char sh[] = "/bin/sh", option[] = "-c";
	struct bytes line = {};
	const char *at;
	enum rk_code rc;

	while ((at = strstr(text, "%f")) != nullptr) {
		bytes_append(&line, text, (size_t)(at - text));
		bytes_append_text(&line, STATE_FILE);
		text = at + 2;
	}
	bytes_append(&line, text, strlen(text) + 1);
	rc = p->config.reply == RK_REPLY_ONE_SHOT
		     ? program_run(p,
				   (char *[]){sh, option, (char *)line.data,
					      nullptr},
				   -1, -1, err)
		     : program_request(p, (const char *)line.data, err);
	bytes_close(&line);
	return rc;
}

static enum rk_code
open_dir(const struct program *p, int *dir, struct rk_error *err)
{
	*dir = open(p->config.dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return *dir >= 0 ? RK_OK
			 : error_set(err, RK_FAILED, "open %s: %s",
				     p->config.dir, strerror(errno));
}

static enum rk_code
program_save(void *user, int fd, struct rk_error *err)
{
	static char tar[] = "tar", how[] = "-cf-", all[] = ".";
	struct program *p = user;
	enum rk_code rc;
	int dir, file;

	if (p->config.save == nullptr)
		return program_run(p, (char *[]){tar, how, all, nullptr}, -1,
				   fd, err);
	if (open_dir(p, &dir, err))
		return err->code;
	unlinkat(dir, STATE_FILE, 0);
	rc = send_command(p, p->config.save, err);
	file = openat(dir, STATE_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (!rc && file < 0)
		rc = error_set(err, RK_FAILED,
			       "%s did not write its state to %%f: %s",
			       p->command[0], strerror(errno));
	/* A failing command may still reply, and leave an empty file. A program
	 * that needs no state can start from scratch. */
	if (!rc && lseek(file, 0, SEEK_END) <= 0)
		rc = error_set(err, RK_FAILED, "%s wrote nothing to %%f",
			       p->command[0]);
	if (!rc && lseek(file, 0, SEEK_SET) == 0)
		rc = copy(p, file, fd, err);
	program_close(&file);
	unlinkat(dir, STATE_FILE, 0);
	close(dir);
	return rc;
}

static enum rk_code
program_load(void *user, int fd, struct rk_error *err)
{
	static char tar[] = "tar", how[] = "-xpf-";
	struct program *p = user;
	enum rk_code rc;
	int dir, file;

	if (p->config.load == nullptr)
		return program_run(p, (char *[]){tar, how, nullptr}, fd, -1,
				   err);
	if (open_dir(p, &dir, err))
		return err->code;
	file = openat(dir, STATE_FILE,
		      O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC,
		      0600);
	if (file < 0)
		rc = error_set(err, RK_FAILED, "make %s: %s", STATE_FILE,
			       strerror(errno));
	else
		rc = copy(p, fd, file, err);
	program_close(&file);
	if (!rc)
		rc = send_command(p, p->config.load, err);
	unlinkat(dir, STATE_FILE, 0);
	close(dir);
	return rc;
}

/* ---- startup and shutdown ---- */

static enum rk_code
begin(void *user, struct rk_error *err)
{
	struct program *p = user;
	uint64_t count;
	enum rk_code rc;

	program_end(p);
	if (program_check(&p->machine, err))
		return err->code;
	/* Reset the stop event: a member can be restarted. */
	(void)!read(p->stop, &count, sizeof count);
	rc = program_claim_dir(p, true, err);
	if (!rc && p->config.reply != RK_REPLY_ONE_SHOT)
		rc = program_start(p, err);
	if (rc)
		program_end(p);
	return rc;
}

static void
stop(void *user)
{
	const struct program *p = user;

	wake(p->stop);
}

/* `before` followed by the absolute path of a file, which need not exist. The
 * caller frees the result with mem_free(). */
static char *
absolute_path(const char *before, const char *path)
{
	char here[PATH_MAX] = "";
	struct bytes absolute = {};

	if (path[0] != '/' && getcwd(here, sizeof here) != nullptr)
		bytes_printf(&absolute, "%s%s/%s", before, here, path);
	else
		bytes_printf(&absolute, "%s%s", before, path);
	bytes_append_char(&absolute, '\0');
	return (char *)absolute.data;
}

/* The program runs in another directory, so a path to it must be absolute. */
static void
copy_command(struct program *p)
{
	char *const *command = p->config.command;
	size_t count = 0;

	while (command[count] != nullptr)
		count++;
	p->command = mem_alloc(count + 1, sizeof *p->command);
	memcpy(p->command, command, count * sizeof *command);
	p->command[0] = strchr(command[0], '/') != nullptr
				? absolute_path("", command[0])
				: mem_strdup(command[0]);
}

static void
set_functions(struct program *p)
{
	const struct rk_program *config = &p->config;
	bool is_once = config->reply == RK_REPLY_ONE_SHOT;
	bool is_dir =
		is_once && config->save == nullptr && config->load == nullptr;
	bool is_file = config->reply != RK_REPLY_NONE &&
		       config->save != nullptr && config->load != nullptr;

	p->machine = (struct rk_machine){
		.user = p,
		.begin = begin,
		.apply = is_once ? program_once_apply : program_apply,
		.save = is_dir || is_file ? program_save : nullptr,
		.load = is_dir || is_file ? program_load : nullptr,
		.query = config->query != nullptr ? program_query : nullptr,
		.stop = stop,
		.name = is_dir ? "folder" : "file",
		.version = 1,
		.takes_lines = !is_once};
}

static enum rk_code
check_config(const struct rk_program *config, struct rk_error *err)
{
	if (config->command == nullptr || config->command[0] == nullptr)
		return error_set(err, RK_USAGE, "a program needs a command");
	/* "" would be the working directory, which would then be emptied. */
	if (config->dir == nullptr || config->dir[0] == '\0')
		return error_set(err, RK_USAGE, "a program needs a directory");
	if ((unsigned)config->reply > RK_REPLY_ONE_SHOT)
		return error_set(err, RK_USAGE,
				 "%d is not an enum rk_program_reply",
				 (int)config->reply);
	if (config->reply == RK_REPLY_MARKER &&
	    (config->marker == nullptr ||
	     strstr(config->marker, "%m") == nullptr))
		return error_set(
			err, RK_USAGE,
			"RK_REPLY_MARKER needs a marker that contains %%m");
	return RK_OK;
}

/* The `apply` of a program that is invalid. */
static enum rk_code
refuse(void *user, const struct rk_entry *entries, size_t count,
       struct rk_replies *replies, struct rk_error *err)
{
	(void)entries;
	(void)count;
	(void)replies;
	return program_check(user, err);
}

struct rk_machine *
rk_program_new(const struct rk_program *program)
{
	struct program *p = mem_alloc(1, sizeof *p);

	pthread_mutex_init(&p->logger.lock, nullptr);
	p->process = getpid();
	if (check_config(program, &p->setup_error)) {
		p->machine = (struct rk_machine){
			.user = p, .begin = begin, .apply = refuse};
		p->stop = -1;
		return &p->machine;
	}
	p->config = *program;
	if (p->config.limit_ms == 0)
		p->config.limit_ms = LIMIT_MS;
	if (p->config.limit_ms > INT_MAX) /* 24 days, the most for poll(2). */
		p->config.limit_ms = INT_MAX;
	p->home = absolute_path("HOME=", program->dir);
	p->config.dir = p->home + strlen("HOME=");
	copy_command(p);
	set_functions(p);
	/* Random, so that no client can put the marker into an entry. */
	snprintf(p->mark, sizeof p->mark, "end-of-answer-%016" PRIx64 "-",
		 prng_entropy());
	p->stop = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (p->stop < 0)
		error_set(&p->setup_error, RK_FAILED, "eventfd: %s",
			  strerror(errno));
	else
		(void)!logger_open(&p->logger, &p->setup_error);
	return &p->machine;
}

enum rk_code
program_check(const struct rk_machine *machine, struct rk_error *err)
{
	const struct program *p;

	if (machine == nullptr || machine->begin != begin)
		return RK_OK;
	p = machine->user;
	if (p->setup_error.code)
		*err = p->setup_error;
	return p->setup_error.code;
}

void
program_trace_to(const struct rk_machine *machine, const struct trace *trace)
{
	struct program *p;

	if (machine == nullptr || machine->begin != begin)
		return;
	p = machine->user;
	pthread_mutex_lock(&p->logger.lock);
	p->logger.to = trace;
	pthread_mutex_unlock(&p->logger.lock);
}

void
rk_program_free(struct rk_machine *machine)
{
	struct program *p = (struct program *)machine;

	/* A child of fork() would kill the program of its parent. */
	if (p == nullptr || p->process != getpid())
		return;
	program_end(p);
	if (p->setup_error.code == RK_OK)
		logger_close(&p->logger);
	pthread_mutex_destroy(&p->logger.lock);
	program_close(&p->stop);
	bytes_close(&p->to_write);
	bytes_close(&p->output);
	if (p->command != nullptr)
		mem_free(p->command[0]);
	mem_free(p->command);
	mem_free(p->home);
	mem_free(p);
}
