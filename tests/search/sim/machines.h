/* machines.h - a machine for each member, which answers entries and saves its
 * state. */

#ifndef SIM_MACHINES_H
#define SIM_MACHINES_H

#include "core/configuration.h"
#include "raftkit_machine.h"
#include "world.h"

struct sim_machine *machine_new_simulated(void);
const struct rk_machine *machine_calls(const struct sim_machine *m);

/* After each event of `h`: how far it has saved its machine's state. */
void machines_look(struct host *h);

/* Whether `h` can go on with its machine: it has done, or saved, all that is
 * forgotten. True without a machine. */
bool machines_are_safe(const struct host *h);

/* Entries before `first` are forgotten, by these members. */
void machines_forget(rk_index first, const struct configuration *c);

/* All machines must do all entries, and come to the same. */
void machines_end(void);

#endif /* SIM_MACHINES_H */
