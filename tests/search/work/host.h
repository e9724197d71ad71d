/* host.h - a host on which programs run.
 *
 * It is a process namespace of its own in the network of the member with the
 * same id, or behind nginx. Its name is `hostID`. What begins once in a period
 * does so as from a crontab, a little later on some hosts, as clocks differ;
 * all other programs are started again soon after they have ended, as services
 * are. */

#ifndef WORK_HOST_H
#define WORK_HOST_H

#include <sys/types.h>

#include "raftkit.h"
#include "with.h"
#include "works.h"

struct site {
	const char *programs; /* Directory of raft-lock and others. */
	const char *helpers;  /* Of work-job. */
	const char *dir;      /* Of what they say. */
	char events[192];     /* A file, as of events.h. */
	char healed[192];     /* A file that is there after all faults. */
	uint64_t start_ms;    /* Of the first period, by clock_now_ms(). */
	uint64_t seed;
	struct work works[WORKS];
	struct with with;
	char endpoints[128]; /* Where the hosts find the members. */
	char as_client[192]; /* Begins a command that finds them there, too. */
	rk_id odd; /* It has the released member, or the wrong clock. */
	bool has_old_workers; /* Groups still use the released raft-each. */
};

struct host {
	rk_id id;
	pid_t pid;   /* The first process in it; 0: it does not run. */
	int control; /* It obeys what is written there. */
};

void host_start(struct host *h, const struct site *site);

/* All that runs there is gone at once. */
void host_lose(struct host *h);

/* A signal to the program of this launch, or if that has ended to any; or to
 * its guard, if `to_guard`; or to all processes, if `to_all`. With `upgrades`,
 * no signal: the host starts the workers of this version from now on. */
struct order {
	int number;
	bool to_guard, to_all, upgrades;
	uint64_t launch;
};

void host_order(const struct host *h, struct order order);

#endif /* WORK_HOST_H */
