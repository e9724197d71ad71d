/* cmd.h - the command line, output and errors of all programs.
 *
 * Standard output carries only data. Messages are printed to standard error,
 * one per line, after the program's name. The exit status is an enum rk_code.
 */

#ifndef SHARED_CMD_H
#define SHARED_CMD_H

#include <stdio.h>

#include "raftkit.h"
#include "raftkit_config.h"
#include "raftkit_tls.h"
#include "shared/cmd_option.h"

/* Groups of common options; a program chooses those that it has. All programs
 * have -q -v -h -V. */
enum cmd_group {
	CMD_CLIENT = 1, /* -e -t, --cluster, and those for TLS */
	CMD_JSON = 2,   /* -J */
	CMD_NULL = 4,   /* -0 */
	CMD_FORMAT = 8, /* --format */
};

/* A program's command line. It has `commands`, or takes `args` as a command
 * does. Both tables end with a zero row. */
struct cmd_spec {
	const char *name;
	const char *usage;    /* The first paragraph of --help. */
	const char *examples; /* Its last paragraph. */
	/* The names of the options that it shows, in that order; it must fit
	 * into 40 lines. --help=all shows every option. */
	const char *usual;
	/* The arguments are data, and may look like options. So the message
	 * about an unknown option says how to give it as data. */
	bool takes_data;
	unsigned groups;
	const struct cmd_option *options; /* Those that are not common. */
	int repeatable[3]; /* The options whose values add up, and then 0. */
	const struct cmd_command *commands;
	const char *args;
	/* The exit status of every error, for a program in which RK_USAGE and
	 * the other codes mean something else; 0: use the common statuses. */
	int failure;
	/* What follows the first argument is a command with its own options. */
	bool runs_command;
};

/* The largest id, index, or sequence number. */
#define CMD_NUMBER_MAX ((UINT64_C(1) << 53) - 1)

#define CMD_PLUGIN_UNKNOWN 3 /* The `failure` of a monitoring plugin. */

/* The values of the common options. All are zero except those that cmd_begin()
 * sets. */
struct cmd {
	const struct cmd_spec *spec;
	struct rk_client_options client; /* Complete after cmd_configure(). */
	struct rk_tls tls;               /* Complete after cmd_configure(). */
	bool is_configured;
	bool has_timeout;   /* -t was given. */
	const char *format; /* Null: not given. */
	bool json;
	bool null;
	bool quiet;
	bool verbose;
	bool needs_no_command; /* For cmd_option_or_name(). */
	bool has_colour; /* Output is a terminal, and NO_COLOR is not set. */
	/* What was done and stays done if a later step fails; "": nothing. See
	 * cmd_done(). */
	char done[80];
	bool may_have_more; /* Whether more was done is not known. */
	bool would_repeat;  /* The same command would do that again. */
	/* For the error object of raft-append: lines that it has read, and that
	 * are not known to be in the log. */
	uint64_t unconfirmed;
};

/* Set the defaults, and reset the inherited signal mask and the actions of
 * SIGPIPE and SIGCHLD. In process 1 it returns in a child; see init.h. */
void cmd_begin(struct cmd *c, const struct cmd_spec *spec);

/* Add the settings of the environment and of client.conf to the options; exits
 * if that fails. A program calls it after its last option, and only if it needs
 * a cluster. Further calls do nothing. */
void cmd_configure(struct cmd *c);
[[nodiscard]] enum rk_code cmd_try_configure(struct cmd *c,
					     struct rk_error *err);

/* Add to the hint where the settings came from, if client.conf has any: the
 * user may not know of that file. */
void cmd_add_sources(struct rk_error *err);

/* A stream has worked, and then failed. If its time limit is the cause, add to
 * the hint how to lift that. */
void cmd_add_patience(const struct cmd *c, struct rk_error *err);

/* The options of this call that choose the cluster and the credentials, quoted
 * for a shell, each after a blank; or "". */
const char *cmd_given_options(void);

/* A message for standard error. It is collected in memory and written at once,
 * so that it does not mix with the messages of other programs. */
struct cmd_message {
	FILE *to; /* Print the text to this. */
	char *text;
	size_t len;
};

/* Begin a message, usually with the program's name. `priority` is one of
 * <syslog.h>, for the journal. */
void cmd_message_begin(struct cmd_message *m, const struct cmd *c,
		       int priority);
/* Write the message, and release it. */
void cmd_message_end(struct cmd_message *m);

/* Report an error in the command line with a way on (guess.h), and exit with
 * status 2. */
[[noreturn]] void cmd_usage(const struct cmd *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Read a value; `what` names its option or argument in an error message.
 * rk_quantity_read() describes counts, durations and sizes. */
uint64_t cmd_number(const struct cmd *c, const char *what, const char *text,
		    uint64_t min, uint64_t max);
uint64_t cmd_count(const struct cmd *c, const char *what, const char *text,
		   uint64_t min, uint64_t max);
uint64_t cmd_duration_ms(const struct cmd *c, const char *what,
			 const char *text);
/* Read a time, and return Unix time in ms: `2026-11-23T07:12:13Z`,
 * `@1795417933`, `yesterday`, `today`, `yesterday 15:48`, `15:48` for today,
 * or a duration before now. */
uint64_t cmd_time_ms(const struct cmd *c, const char *what, const char *text);
/* Read a time to come, and return Unix time in ms: a date, Unix time, `now`,
 * `tomorrow 03:00`, or `03:00` for the next time that the clock shows this. */
uint64_t cmd_future_ms(const struct cmd *c, const char *what, const char *text);
uint64_t cmd_size(const struct cmd *c, const char *what, const char *text,
		  uint64_t min, uint64_t max);
/* Exit if `key`, the value of -k, is one of raftkit's own. */
void cmd_refuse_reserved_key(const struct cmd *c, const char *key);

/* Whether any field of `tls` is set, so that a client uses TLS. */
bool cmd_is_encrypted(const struct rk_tls *tls);

/* The URL by which this program reaches a member. The cluster records every
 * `address` with http://. That scheme is kept if the endpoints are written with
 * http://, as such scripts replace the scheme themselves. Returns `address` or
 * `url`. */
#define CMD_URL_BYTES 257
const char *cmd_url(const struct cmd *c, const char *address,
		    char url[CMD_URL_BYTES]);

/* Open a client, with TLS if cmd_is_encrypted(). */
[[nodiscard]] enum rk_code
cmd_open_client(const struct rk_client_options *options,
		const struct rk_tls *tls, struct rk_client **client,
		struct rk_error *err);

/* Like cmd_open_client(), for a program that was told to exit. Whatever the
 * timeout, its calls fail after a second if all members refuse the
 * connection. */
[[nodiscard]] enum rk_code
cmd_open_last_client(const struct rk_client_options *options,
		     const struct rk_tls *tls, struct rk_client **client,
		     struct rk_error *err);

/* Open a client with the common options; exits if that fails. */
struct rk_client *cmd_client(const struct cmd *c);

/* Get the status. With -t, wait that long for silent members, and for any
 * answer at all. A timeout from the settings is for requests, and would make
 * the status of a cluster with a hung member slow. */
[[nodiscard]] enum rk_code cmd_status(const struct cmd *c,
				      struct rk_client *client,
				      struct rk_cluster_status **status,
				      struct rk_error *err);

/* Print `name: message` on stderr; with -q, cmd_note() prints nothing. */
void cmd_warn(const struct cmd *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void cmd_note(const struct cmd *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Print the error and its hint, with -J as a problem object; returns the exit
 * status. */
int cmd_fail(const struct cmd *c, const struct rk_error *err);

/* Fill `err` with an error of the program itself; returns `code`. */
enum rk_code cmd_error(struct rk_error *err, enum rk_code code,
		       const char *hint, const char *format, ...)
	__attribute__((format(printf, 4, 5)));

/* Record what was done and stays done if a later step fails. */
void cmd_done(struct cmd *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Whether all writes to stdout have succeeded; cmd_flush() writes what is
 * buffered first. If not, they keep `errno` for the message of cmd_finish(). */
bool cmd_is_written(void);
bool cmd_flush(void);

/* Whether a write to stdout has failed because its reader has gone. */
bool cmd_has_lost_reader(void);

/* Call this before printing a secret or a snapshot. If stdout is a file, only
 * its owner keeps access; warns if that cannot be done. */
void cmd_protect_output(const struct cmd *c);

/* Close stdout and return the exit status, which is `status`. If writing
 * failed, reports that, and returns RK_FAILED instead of RK_OK, or RK_UNKNOWN
 * if `c->done` names something that was done. */
int cmd_finish(const struct cmd *c, int status);

/* Print text as a JSON string with its quotes; bytes that are not UTF-8 are
 * replaced. */
void cmd_print_json_text(FILE *to, const char *text);

/* Print an option, which may be "", and its value as one word for a shell. */
void cmd_print_word(const char *option, const char *value);

/* Write a number, padded to `width`, without a NUL; returns its length.
 * printf() is several times slower, which matters for a million rows. */
size_t cmd_put_number(char *to, uint64_t number, size_t width, char fill);

/* Print an entry according to --format; `reply` may be null. */
void cmd_print_format(FILE *to, const char *format,
		      const struct rk_entry *entry,
		      const struct rk_data *reply);

/* The width of the terminal on stdout; 0 if stdout is not a terminal. */
size_t cmd_terminal_width(void);

/* Whether `fd` is a terminal that can erase and redraw text. */
bool cmd_can_erase(int fd);

/* Print data so that control characters, those that change the direction of
 * text, and bytes that are not UTF-8 become \xNN. A pipe may end at a terminal,
 * too. Returns the width in terminal columns. */
size_t cmd_print_escaped(FILE *to, const void *data, size_t len);

/* Print as much of an escaped text as fits into `width` columns; returns the
 * columns used. */
size_t cmd_print_cut(FILE *to, const char *text, size_t width);

/* On a terminal, print a blank and a horizontal bar of `width` columns. */
void cmd_print_bar(double width);

void cmd_nap(uint64_t ms);

/* SIGINT and SIGTERM while a client waits. The first signal asks the program to
 * stop after the current request; the second one cancels that request. After
 * SIGTERM it is also cancelled if it takes two more seconds. */
struct cmd_signals {
	const struct cmd *cmd;
	bool is_final; /* The first signal cancels the request. */
	int fd;
	int count;         /* Number of signals so far. */
	int number;        /* Number of the last signal. */
	uint64_t first_ms; /* When the first one came. */
};

void cmd_signals_catch(struct cmd_signals *s, const struct cmd *c,
		       struct rk_client *client);
/* After cmd_signals_catch(): have another client take the signals, too. */
void cmd_signals_watch(struct cmd_signals *s, struct rk_client *client);

/* Treat SIGALRM like SIGTERM; and SIGHUP, SIGQUIT, SIGUSR1 and SIGUSR2, unless
 * they are ignored. */
void cmd_signals_catch_more(const struct cmd_signals *s);

/* Put these around writes to standard output. If they still block two seconds
 * after one of the signals, they fail. */
void cmd_signals_begin_output(void);
void cmd_signals_end_output(void);

/* Read a signal from s->fd, if there is one, while no client call runs. */
void cmd_signals_take(struct cmd_signals *s);

/* End the program by the signal that interrupted it, after its output is
 * complete. */
int cmd_signals_end(const struct cmd_signals *s);

/* From now on, exit with status 0 on SIGTERM and SIGINT, unless they are
 * ignored. For a program that has not begun its work yet. */
void cmd_signals_end_early(void);

/* End the program by SIGPIPE when the reader of standard output closes the
 * pipe, even while there is nothing to write. */
void cmd_watch_reader(struct rk_client *client);
/* Whether the reader of standard output is still there. `user` is not used. */
bool cmd_check_reader(void *user);

/* A number in a member's status; `absent` if the status has no such field. */
uint64_t cmd_member_number(const struct rk_member_status *m, const char *name,
			   uint64_t absent);

/* A new leader knows nothing of a log until its member has answered. */
bool cmd_lag_is_known(const struct rk_member_status *m);

/* Write all bytes; if that fails, returns how many were written, with errno
 * set. */
size_t cmd_write_all(int fd, const void *data, size_t len);

/* Close all descriptors but standard input, output and error. */
void cmd_close_other_descriptors(void);

/* Sync the directory of `path`, so that the file keeps its name after a power
 * cut. */
bool cmd_sync_directory_of(const char *path);

/* Sync `fd`, rename its file from `temporary` to `path`, and sync the
 * directory. False: see errno; the file may have either name. */
bool cmd_publish(int fd, const char *temporary, const char *path);

#endif /* SHARED_CMD_H */
