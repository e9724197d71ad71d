/* listeners.h - those who read along: GET /v1/log?follow.
 *
 * Each reads from where it was, from whichever member, for as long as that
 * lasts; then from another. It must see every entry, once and in order. */

#ifndef SIM_LISTENERS_H
#define SIM_LISTENERS_H

#include "network.h"

/* A member says at least so often that all is well. */
#define LISTENER_SILENCE_US UINT64_C(25000000)

/* They are numbered from here, among the clients. */
#define LISTENER_FIRST 1000

struct listeners *listeners_new(size_t count);
void listeners_free(struct listeners *f);
void listeners_begin(void);

/* Whether each has seen all that there was up to `last`. */
bool listeners_are_level(rk_index last);

/* Something has come for one of them; takes `p`. */
void listeners_arrive(struct parcel *p);

#endif /* SIM_LISTENERS_H */
