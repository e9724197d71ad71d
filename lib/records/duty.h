/* duty.h - the keys of a crontab that raft-once(1) runs for the whole cluster.
 *
 * One host is on duty, and runs all jobs of the crontab NAME. It holds the key
 * @lock/NAME/crontab, which has a lease, and this value:
 *
 *   HOST crontab boot=ID source=HASH file=HASH
 *
 * While the whole crontab is paused, @crontab/NAME/pause has the end of the
 * pause as Unix time in ms, for jobs that get their record meanwhile.
 *
 * The jobs are named NAME/USER/JOB, so that each user can be limited to its own
 * jobs. Every such user must be able to read both keys. */

#ifndef RECORDS_DUTY_H
#define RECORDS_DUTY_H

#include "records/holder.h"

/* The crontab's name stands between the two parts of each key. */
#define KEY_DUTY_END  "/crontab"
#define KEY_CRONTABS  "@crontab/"
#define KEY_PAUSE_END "/pause"

struct duty {
	char host[HOLDER_HOST_BYTES + 1];
	uint64_t
		boot; /* Tells the host from a clone, and from its next boot. */
	uint64_t source; /* Tells two crontabs of the host apart. */
	uint64_t file;   /* Differs if the jobs or the time zone do. */
};

void duty_format(const struct duty *d, char value[HOLDER_BYTES]);

/* False: the value is not that of a duty. */
bool duty_parse(struct duty *d, struct rk_data value);

/* If `key` is one of the two keys of a crontab, return its part `NAME/`.
 * Otherwise the result is empty. */
struct rk_data duty_folder_of(struct rk_data key);

#endif /* RECORDS_DUTY_H */
