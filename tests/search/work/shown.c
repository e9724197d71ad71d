/* shown.c - whether the programs show what the log says. */

#include "shown.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_BYTES 16384

/* A line for each fact, such as `w2 left 0`. */
#define FACTS                                                                  \
	"if .kind == \"queue\" then \"\\(.name) left \\(.left)\", "            \
	"\"\\(.name) failed \\(.failed)\" elif .kind == \"job\" then "         \
	"\"\\(.name) is \\(.state | sub(\"running|lost|abandoned\"; "          \
	"\"unfinished\"))\" else empty end"

/* A line for each failed entry, such as `job 7 explained`. */
#define FAILED                                                                 \
	"(.data | split(\" \")[:2] | join(\" \")) + "                          \
	"if .reason and .host then \" explained\" else \" unexplained\" end"

struct output {
	char text[TEXT_BYTES]; /* It begins with a newline. */
	char *why;
};

/* Run a program, and pass its output through a filter of jq. */
static void
ask(struct output *o, const struct site *site, const char *command,
    const char *filter)
{
	char line[1024];
	FILE *from;

	snprintf(line, sizeof line,
		 "{ %s/%s -t1m; echo \"\\\"exit $?\\\"\"; } | "
		 "jq -r 'strings // (%s)'",
		 site->programs, command, filter);
	from = popen(line, "re");
	if (from == nullptr)
		abort();
	o->text[0] = '\n';
	o->text[1 + fread(o->text + 1, 1, TEXT_BYTES - 2, from)] = '\0';
	pclose(from);
}

static void
ask_group(struct output *o, const struct site *site, const struct work *w,
	  const char *options)
{
	char command[64];

	snprintf(command, sizeof command, "raft-each -g w%" PRIu64 " %s",
		 w->number, options);
	ask(o, site, command, FAILED);
}

/* Whether the output has this line. */
static bool __attribute__((format(printf, 2, 3)))
has(struct output *o, const char *format, ...)
{
	char fact[64], line[sizeof fact + 2], *p;
	va_list args;

	va_start(args, format);
	vsnprintf(fact, sizeof fact, format, args);
	va_end(args);
	snprintf(line, sizeof line, "\n%s\n", fact);
	if (strstr(o->text, line) != nullptr)
		return true;
	snprintf(o->why, SHOWN_WHY_BYTES, "no `%s` in: %.170s", fact,
		 o->text + 1);
	while ((p = strchr(o->why, '\n')) != nullptr)
		*p = ';';
	return false;
}

static size_t
count(const struct output *o, const char *part)
{
	const char *at = o->text;
	size_t n = 0;

	for (; (at = strstr(at, part)) != nullptr; at++)
		n++;
	return n;
}

/* Whether the log says nothing later about this job. */
static bool
is_last(const struct events *all, const struct event *e)
{
	const struct event *l;

	for (l = all->rows; l < all->rows + all->count; l++) {
		if ((l->what == e->what || l->what == EVENT_BACK ||
		     l->what == EVENT_DROPPED) &&
		    l->work == e->work && l->job == e->job &&
		    l->fence > e->fence)
			return false;
	}
	return true;
}

/* What commands write never ends, and is work for a group without -k. */
static bool
is_endless(const struct site *site, const struct work *group)
{
	const struct work *w;

	for (w = site->works; w < site->works + WORKS; w++) {
		if (group->is_for_all && w->writes)
			return true;
	}
	return false;
}

bool
shown_is_idle(const struct site *site, char why[SHOWN_WHY_BYTES])
{
	struct output status = {.why = why};
	const struct work *w;

	ask(&status, site, "raft-status --work -J", FACTS);
	for (w = site->works; w < site->works + WORKS; w++) {
		if (w->kind == WORK_EACH && !is_endless(site, w) &&
		    !has(&status, "w%" PRIu64 " left 0", w->number))
			return false;
	}
	return true;
}

static bool
has_state(struct output *status, const struct event *told)
{
	static const char *const states[] = {[TOLD_OTHER] = "unfinished",
					     [TOLD_DONE] = "done",
					     [TOLD_FAILED] = "failed"};
	char suffix[24] = "";

	if (told->job != 0)
		snprintf(suffix, sizeof suffix, ".%" PRIu64, told->job);
	return has(status, "w%" PRIu64 "%s is %s", told->work, suffix,
		   states[told->status]) &&
	       (told->status != TOLD_FAILED || has(status, "exit 1"));
}

static bool
has_failed(struct output *status, const struct site *site,
	   const struct events *all, const struct work *w)
{
	struct output list = {.why = status->why};
	size_t jobs = 0, rows;
	const struct event *e;

	ask_group(&list, site, w, "--failed -J");
	for (e = all->rows; e < all->rows + all->count; e++) {
		if (e->what != EVENT_ASIDE || e->work != w->number ||
		    !is_last(all, e))
			continue;
		if (!has(&list, "job %" PRIu64 " explained", e->job))
			return false;
		jobs++;
	}
	/* Entries that are no jobs may have failed with their batch. */
	rows = count(&list, "explained\n");
	if (count(&list, "\njob ") != jobs || count(&list, "unexplained") > 0) {
		snprintf(list.why, SHOWN_WHY_BYTES,
			 "w%" PRIu64
			 " lists %zu jobs, not %zu; %zu lack a reason",
			 w->number, count(&list, "\njob "), jobs,
			 count(&list, "unexplained"));
		return false;
	}
	return has(&list, "exit 0") &&
	       has(status, "w%" PRIu64 " failed %zu", w->number, rows) &&
	       (rows == 0 || has(status, "exit 1"));
}

bool
shown_agrees(const struct site *site, const struct events *all,
	     char why[SHOWN_WHY_BYTES])
{
	struct output status = {.why = why};
	const struct event *e;
	const struct work *w;

	ask(&status, site, "raft-status --work -J", FACTS);
	for (e = all->rows; e < all->rows + all->count; e++) {
		if (e->what == EVENT_TOLD && is_last(all, e) &&
		    !has_state(&status, e))
			return false;
	}
	for (w = site->works; w < site->works + WORKS; w++) {
		if (w->kind == WORK_EACH && !has_failed(&status, site, all, w))
			return false;
	}
	return true;
}

bool
shown_drops(const struct site *site, char why[SHOWN_WHY_BYTES])
{
	const struct events none = {};
	struct output drop = {.why = why};
	const struct work *w;

	for (w = site->works; w < site->works + WORKS; w++) {
		if (w->kind != WORK_EACH)
			continue;
		ask_group(&drop, site, w, "--drop --all -q");
		if (!has(&drop, "exit 0"))
			return false;
	}
	return shown_agrees(site, &none, why);
}
