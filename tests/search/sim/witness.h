/* witness.h - seeds in which one member is a witness, and what befalls only
 * these. */

#ifndef SIM_WITNESS_H
#define SIM_WITNESS_H

#include "world.h"

/* After the rest of the plan. */
void witness_plan(struct world *w);
/* Null: there is none. */
struct host *witness_host(void);

/* Whether the witness runs, and says that it has dropped entries which a data
 * member may lack. */
bool witness_is_past_limit(void);
/* Whether it has dropped entries which only members have that are left out.
 * The cluster stops then, until one of these is back. */
bool witness_cannot_help(void);
/* The same, but these members have lost their disks: it stops for good. */
bool witness_sees_loss(void);

void strike_lost_card(void);
void strike_card_put_back(void);
void strike_out_past_limit(void);
/* The end of these faults. */
void witness_heal(struct world *w);

#endif /* SIM_WITNESS_H */
