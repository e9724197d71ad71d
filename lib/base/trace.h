/* trace.h - diagnostic messages, for a descriptor or a callback.
 *
 * (The word log always means Raft's log.) Control bytes in a message are
 * escaped, so that text from outside cannot forge lines. */

#ifndef BASE_TRACE_H
#define BASE_TRACE_H

#include <stdbool.h>

enum trace_level {
	TRACE_ERROR,
	TRACE_WARNING,
	TRACE_INFO,
	TRACE_DEBUG,
};

struct trace {
	int fd; /* -1: write nothing. */
	/* Messages of a higher level are not written. */
	enum trace_level level;
	const char *name; /* Name of the program, before each message. */
	/* `fd` is a terminal that may show a progress line: erase it before
	 * each message. */
	bool erases;
	/* If not NULL, it receives each message instead of `fd`, without name
	 * and newline, on the thread that made it. */
	void (*receive)(void *user, enum trace_level level, const char *text);
	void *user;
};

/* Write `name: message\n` with one write(2), but see journal.h. Nothing is
 * written if `t` is NULL. */
void trace_line(const struct trace *t, enum trace_level level,
		const char *format, ...) __attribute__((format(printf, 3, 4)));

#endif /* BASE_TRACE_H */
