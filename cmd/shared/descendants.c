/* descendants.c - signal all processes that a command has started. */

#include "shared/descendants.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shared/cmd.h"

#define KILL_AGAIN_MS 10

struct process {
	pid_t pid, parent, group;
};

/* All processes of this machine, sorted by pid. */
struct processes {
	struct process *rows;
	size_t count, capacity;
};

struct survivors {
	size_t all;
	size_t foreign; /* No signal reaches those of other users. */
};

/* False: all threads of the process have ended. It may still be a zombie. */
static bool
read_process(const char *pid, struct process *p)
{
	char path[32], text[512];
	int parent, group, threads;
	const char *rest;
	FILE *file;
	char state;

	snprintf(path, sizeof path, "/proc/%.10s/stat", pid);
	file = fopen(path, "re");
	if (file == nullptr)
		return false;
	/* `PID (NAME) STATE PARENT GROUP ...`, and the name may have any
	 * character, even a newline. Field 20 is the number of threads. */
	text[fread(text, 1, sizeof text - 1, file)] = '\0';
	fclose(file);
	rest = strrchr(text, ')');
	if (rest == nullptr ||
	    sscanf(rest,
		   ") %c %d %d %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s "
		   "%*s %*s %d",
		   &state, &parent, &group, &threads) != 4)
		return false;
	*p = (struct process){atoi(pid), parent, group};
	/* The state is that of the main thread, which may end first. */
	return threads > 1 || (state != 'Z' && state != 'X');
}

static int
compare(const void *a, const void *b)
{
	const struct process *p = a, *q = b;

	return (p->pid > q->pid) - (p->pid < q->pid);
}

/* In a container /proc may be that of the host, where the same numbers are
 * other processes. */
static bool
has_own_proc(void)
{
	char self[16] = "";

	return readlink("/proc/self", self, sizeof self - 1) >= 0 &&
	       atoi(self) == getpid();
}

static void
list_processes(struct processes *all)
{
	const struct dirent *entry;
	DIR *dir = has_own_proc() ? opendir("/proc") : nullptr;

	*all = (struct processes){};
	if (dir == nullptr)
		return;
	while ((entry = readdir(dir)) != nullptr) {
		if (!isdigit((unsigned char)entry->d_name[0]))
			continue;
		if (all->count == all->capacity) {
			all->capacity = all->capacity * 2 + 64;
			all->rows = reallocarray(all->rows, all->capacity,
						 sizeof *all->rows);
			if (all->rows == nullptr)
				abort();
		}
		all->count +=
			read_process(entry->d_name, &all->rows[all->count]);
	}
	closedir(dir);
	if (all->count > 0)
		qsort(all->rows, all->count, sizeof *all->rows, compare);
}

/* The child of `root` that is `p`, or an ancestor of `p`; or null. */
static const struct process *
child_above(const struct processes *all, const struct process *p, pid_t root)
{
	struct process key = {0, 0, 0};
	size_t steps = 0;

	/* The list is not read atomically, so it could have a cycle. */
	while (p != nullptr && p->parent != root && steps++ < all->count) {
		key.pid = p->parent;
		p = bsearch(&key, all->rows, all->count, sizeof key, compare);
	}
	return p != nullptr && p->parent == root ? p : nullptr;
}

/* Like descendants_signal(), and return the number of descendants. */
static struct survivors
signal_and_count(pid_t root, pid_t group, int number)
{
	struct survivors count = {0, 0};
	struct processes all;
	size_t i;
	/* Without /proc only the group is known. Otherwise it is signalled only
	 * if it has a descendant: an empty group's id may have been reused. */
	bool has_group;

	list_processes(&all);
	has_group = all.count == 0 && group != 0;
	for (i = 0; i < all.count; i++) {
		if (child_above(&all, &all.rows[i], root) == nullptr)
			continue;
		count.all++;
		count.foreign += kill(all.rows[i].pid, 0) < 0 && errno == EPERM;
		/* A group from outside this PID namespace has the id 0. */
		if (group != 0 && all.rows[i].group == group)
			has_group = true;
		else
			kill(all.rows[i].pid, number);
	}
	if (has_group)
		kill(-group, number);
	free(all.rows);
	return count;
}

void
descendants_signal(pid_t root, pid_t group, int number)
{
	signal_and_count(root, group, number);
}

size_t
descendants_signal_other_groups(int number)
{
	const pid_t self = getpid(), group = getpgrp();
	struct processes all;
	size_t count = 0;

	list_processes(&all);
	for (size_t i = 0; i < all.count; i++) {
		const struct process *const child =
			child_above(&all, &all.rows[i], self);

		count += child != nullptr && child->group != group &&
			 kill(all.rows[i].pid, number) == 0;
	}
	free(all.rows);
	return count;
}

/* Kill the children of this process. False: it has none that a signal reaches.
 * A search of all processes misses one that keeps forking and exiting; but a
 * subreaper always has a child then, if only a zombie. */
static bool
kill_children(void)
{
	FILE *file = has_own_proc() ? fopen("/proc/thread-self/children", "re")
				    : nullptr;
	bool has_killed = false;
	int pid;

	if (file == nullptr)
		return false;
	while (fscanf(file, "%d", &pid) == 1)
		has_killed |= kill(pid, SIGKILL) == 0;
	fclose(file);
	return has_killed;
}

void
descendants_kill(pid_t root, pid_t group, const struct cmd_cleanup *cleanup)
{
	struct survivors left;
	bool has_killed;

	for (;;) {
		left = signal_and_count(root, group, SIGKILL);
		has_killed = root == getpid() && kill_children();
		if (!has_killed &&
		    left.all ==
			    (cmd_cleanup_is_due(cleanup) ? left.foreign : 0))
			return;
		cmd_nap(KILL_AGAIN_MS);
		while (waitpid(-1, nullptr, WNOHANG) > 0)
			continue;
	}
}
