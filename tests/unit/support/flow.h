/* flow.h - one replication stream, and a test that plays its target. */

#ifndef UNIT_FLOW_H
#define UNIT_FLOW_H

#include "core/stream.h"

struct flow {
	struct core_settings settings;
	struct ledger ledger;
	struct stream_view view;
	struct stream stream;
	unsigned int reports; /* Of the last call. */
	uint64_t request;     /* The newest. */
};

/* cmocka's: a leader's log of 100 entries of 100 bytes and term 1. */
int flow_setup(void **state);
int flow_teardown(void **state);

void flow_step(struct flow *f, struct stream_event ev);

/* What the stream sends next. */
struct stream_action flow_next(struct flow *f);

/* What the target answers to `request`. */
void flow_ack(struct flow *f, uint64_t request, rk_index match);
void flow_reject(struct flow *f, uint64_t request, rk_index index,
		 rk_term term);
void flow_install(struct flow *f, uint64_t request, rk_index match);

/* No answer comes; 0: to none of them. */
void flow_lose(struct flow *f, uint64_t request);

/* The target has everything; the stream is at line rate. */
void flow_prove(struct flow *f);

/* The leader's log: all up to `to` goes; `count` entries come. */
void flow_compact(struct flow *f, rk_index to);
void flow_grow(struct flow *f, uint64_t count);

#endif /* UNIT_FLOW_H */
