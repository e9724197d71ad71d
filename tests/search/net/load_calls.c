/* load_calls.c - a client that gives commands to the members' machine. */

#include "base/mem.h"
#include "load_parts.h"

void
load_call(struct client *c, struct op *op, struct rk_data *data)
{
	char *text = mem_alloc(1, CALL_BYTES_MOST);
	uint64_t cell = prng_range(&c->prng, 1, CELLS_MOST + 1);

	op->payload.size_bytes = 0;
	op->call = (struct call){.verb = c->load->machine == LOAD_COUNTERS
						 ? CALL_ADD
					 : load_one_in(c, 3) ? CALL_SET
					 : load_one_in(c, 2) ? CALL_GET
							     : CALL_CAS,
				 .cell = cell};
	/* Mostly what is there, else what is never there. */
	if (op->call.verb == CALL_CAS)
		op->call.old = c->value[cell] != ANSWER_UNKNOWN ? c->value[cell]
								: ANSWER_EMPTY;
	data->len = call_write(&op->call, &op->payload, text);
	data->data = text;
}

void
load_answered(struct client *c, const struct op *op)
{
	uint64_t *value = &c->value[op->call.cell];

	if (op->call.verb == CALL_GET)
		*value = op->answer;
	else if (op->answer == ANSWER_OK)
		*value = call_value(&op->payload);
}
