/* keepers.h - clients that write, renew and read keys.
 *
 * Some of them have a session, and ask again when they get no answer. Each
 * has one request under way at a time, and remembers what it was shown. */

#ifndef SIM_KEEPERS_H
#define SIM_KEEPERS_H

#include "network.h"

/* They are numbered from here, among the clients. */
#define KEEPER_FIRST 500
#define KEEPERS_MOST 6

struct keepers *keepers_new(size_t count);
void keepers_free(struct keepers *k);
void keepers_begin(void);
void keepers_end(void);

/* Something has come for one of them; takes `p`. */
void keepers_arrive(struct parcel *p);

#endif /* SIM_KEEPERS_H */
