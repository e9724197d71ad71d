/* in_parts.h - a request that a simulated member has. For in*.c alone. */

#ifndef SIM_IN_PARTS_H
#define SIM_IN_PARTS_H

#include "net/http/inbound.h"
#include "network.h"

#define PARAMETERS_MOST 8

/* A header's value that has been asked for: it is kept until the end. */
struct value {
	struct value *next;
	char text[256];
};

struct inbound_request {
	struct inbound *in;
	struct inbound_request *next;
	struct parcel *parcel;
	char *path;
	struct inbound_route route;
	const char *names[PARAMETERS_MOST]; /* In `query`. */
	const char *values[PARAMETERS_MOST];
	size_t count;
	char *query;
	struct value *asked; /* Of headers. */
	struct bytes headers;
};

/* Of this parcel, which it takes, and of no connection yet. */
struct inbound_request *request_new(struct parcel *p);
void request_free(struct inbound_request *r);

#endif /* SIM_IN_PARTS_H */
