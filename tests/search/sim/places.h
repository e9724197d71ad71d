/* places.h - where a committed entry is on a host's disk. */

#ifndef SIM_PLACES_H
#define SIM_PLACES_H

#include "world.h"

struct place_on_disk {
	char path[128];
	size_t at; /* Where its line begins. */
	/* In a log: the bytes of its record, a little more, and the entries in
	 * it. */
	size_t from;
	size_t to;
	rk_index first;
	rk_index last;
};

/* The newest copy in the log, or the one in the history; false: there is none.
 */
bool places_in_log(const struct host *h, rk_index index,
		   struct place_on_disk *p);
bool places_in_history(const struct host *h, rk_index index,
		       struct place_on_disk *p);

/* The record in the log that drops the entries from `index` on: `path`, `from`
 * and `to`. False: there is none. */
bool places_of_truncation(const struct host *h, rk_index index,
			  struct place_on_disk *p);

/* The last committed entry of a finished write whose record is undamaged; 0:
 * none. */
rk_index places_last_intact(const struct host *h);

#endif /* SIM_PLACES_H */
