/* door.h - inbound.h without a network: requests come as text.
 *
 * METHOD TARGET, headers, an empty line, the body. Everything else of a
 * request is as the server hands it over once it has accepted the head. */

#ifndef FUZZ_DOOR_H
#define FUZZ_DOOR_H

#include "net/http/inbound.h"

/* A door to the node. The caller closes it with inbound_close(), as the node
 * does at its end. */
struct inbound *door_open(void *node);

/* Hand the node a request, if the text is one that the gate lets in. */
void door_knock(struct inbound *in, struct slice text);

#endif /* FUZZ_DOOR_H */
