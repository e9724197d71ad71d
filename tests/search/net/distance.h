/* distance.h - cables that take their time.
 *
 * Many kernels lack netem. So each cable is a pair of TAP devices, and a
 * process copies every frame from one to the other, late. */

#ifndef NET_DISTANCE_H
#define NET_DISTANCE_H

#include <stddef.h>

/* A round trip between two members, which passes four cables. */
#define DISTANCE_MS 30

/* Few, large frames are cheaper to copy. */
#define DISTANCE_MTU 9000

/* Make the cables 1 to `count`, whose ends are the devices vID and eID. The
 * process ends with this one. False, with a message on stderr. */
bool distance_open(size_t count);

#endif /* NET_DISTANCE_H */
