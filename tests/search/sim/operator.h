/* operator.h - whoever changes the members while all else goes on. */

#ifndef SIM_OPERATOR_H
#define SIM_OPERATOR_H

#include "network.h"

/* Ask somebody for some change, and do not wait for the answer. */
void operator_transfer(void);
void operator_add(void);
void operator_assign(void);
void operator_remove(void);
void operator_set(void);
void operator_snapshot(void);
void operator_forget(void);
void operator_erase(void);

/* Ask anybody; for care.h. */
void operator_ask(const char *method, const char *url, const char *body);

/* The configuration that the leader has committed last; null: no leader, or a
 * change is under way. */
const struct configuration *operator_in_force(struct core_status *s);

/* From now on ask, again and again, for all hosts to be voters. */
void operator_restore(void);

/* An answer; the world notes whether it was the one hoped for. */
void operator_arrive(const struct parcel *p);

#endif /* SIM_OPERATOR_H */
