/* record.h - record the cores of a world, as raft-node --record=FILE does.
 *
 * tests/search/spec checks these files. A disk that has lost data is noted in a
 * comment before the start of its member: `# lost 3`. */

#ifndef SIM_RECORD_H
#define SIM_RECORD_H

#include "world.h"

/* Record all hosts of `w` to the file `path`, which is replaced. */
void recording_begin(struct world *w, const char *path);
void recording_end(struct world *w);

#endif /* SIM_RECORD_H */
