/* unit.h - what every unit test includes first: cmocka, printing TAP. */

#ifndef UNIT_UNIT_H
#define UNIT_UNIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/mem.h"

/* Run the tests, those named like $ONLY if that is set, and print TAP; returns
 * main()'s exit status. */
int unit_run(const char *group, const struct CMUnitTest *tests, size_t count);

/* A seed for random tests: $SEED, else a new one. Printed, so that a run that
 * failed can be had again. */
uint64_t unit_seed(void);

/* For long enumerations, of which a run with the seed $SAMPLE takes an eighth:
 * how far to go on to the next case, and how many of `all` random rounds to
 * run. */
size_t unit_stride(void);
unsigned unit_rounds(unsigned all);

#endif /* UNIT_UNIT_H */
