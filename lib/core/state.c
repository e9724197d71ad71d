/* state.c - change the state that all files of the core use. */

#include "core/state.h"

#include <assert.h>

#include "base/mem.h"
#include "core/configuration.h"

/* Add a message. Returns it zeroed; it is valid until the next call. */
static struct effect_send *
effects_send(struct effect_buffer *b)
{
	struct effect_send *slot;

	b->sends = mem_grow(b->sends, &b->send_cap, b->send_count + 1,
			    sizeof b->sends[0]);
	slot = &b->sends[b->send_count++];
	*slot = (struct effect_send){};
	return slot;
}

const struct configuration *
state_configuration(const struct core *c)
{
	return &ledger_configuration(&c->ledger, c->ledger.last)->configuration;
}

bool
state_is_voter(const struct core *c)
{
	const struct ledger *l = &c->ledger;
	const struct configuration_at *at =
		&l->configurations[l->configuration_count];

	/* The first configuration is committed. */
	assert(l->configurations[0].index <= c->commit);
	do {
		at--;
		if (configuration_is_voter(&at->configuration, c->settings.id))
			return true;
	} while (at->index > c->commit);
	return false;
}

bool
state_is_rolled_back(const struct core *c)
{
	return !quorum_may_grant_vote(c->owed, ledger_last(&c->ledger));
}

bool
state_term_is_too_high(const struct core *c, rk_term term)
{
	return term > c->hard_state.term &&
	       term - c->hard_state.term > LIMIT_TERM_STEP;
}

uint64_t
state_longest_step_ms(const struct core *c)
{
	/* Two such steps are as long as disk_timeout_ms. */
	return (c->settings.disk_timeout_ms + 1) / 2;
}

uint64_t
state_write(struct core *c)
{
	struct effect_persist *persist = &c->out.now.persist;

	if (persist->seq == 0)
		persist->seq = durable_begin(&c->durable, c->awake_ms);
	assert(persist->seq == c->durable.seq);
	return persist->seq;
}

void
state_set_hard_state(struct core *c, struct hard_state hard_state)
{
	struct effect_persist *persist = &c->out.now.persist;

	assert(hard_state.term >= c->hard_state.term);
	if (hard_state.term == c->hard_state.term)
		assert(c->hard_state.vote == 0); /* A vote cannot be changed. */
	c->hard_state = hard_state;
	c->is_voting = hard_state.vote != 0;
	c->voted_ms = c->awake_ms;
	state_write(c);
	durable_add_hard_state(&c->durable);
	persist->has_hard_state = true;
	persist->hard_state = hard_state;
}

rk_index
state_append_own(struct core *c, enum rk_entry_type type,
		 const struct configuration *configuration)
{
	struct effect_persist *persist = &c->out.now.persist;
	rk_index index = c->ledger.last + 1;

	assert(type != RK_ENTRY_DATA);
	assert((type == RK_ENTRY_CONFIGURATION) == (configuration != nullptr));
	assert(persist->append_from == persist->append_to);
	ledger_append(&c->ledger, c->hard_state.term, 1, nullptr);
	state_write(c);
	durable_add_entries(&c->durable, index);
	persist->append_from = index;
	persist->append_to = index + 1;
	persist->append_term = c->hard_state.term;
	persist->append_type = type;
	if (configuration != nullptr) {
		struct configuration_at at = {index, *configuration};

		ledger_append_configuration(&c->ledger, &at);
	}
	return index;
}

void
state_commit(struct core *c, rk_index index)
{
	struct effect_apply *apply = &c->out.now.apply;

	assert(index <= c->ledger.last);
	if (index > c->commit) {
		c->uncommitted_bytes -=
			ledger_bytes(&c->ledger, c->commit + 1, index + 1);
		c->commit = index;
	}
	if (c->applying == c->commit)
		return;
	assert(apply->from == apply->to); /* Only once in a step. */
	apply->from = c->applying + 1;
	apply->to = c->commit + 1;
	c->applying = c->commit;
}

struct effect_send *
state_request(struct core *c, enum message_type type, rk_id to)
{
	struct effect_send *send = effects_send(&c->out);

	send->message.type = type;
	send->message.from = c->settings.id;
	send->message.to = to;
	send->message.term = c->hard_state.term;
	send->message.request = ++c->last_request;
	return send;
}

struct effect_send *
state_reply(struct core *c, const struct message *request,
	    enum message_type type)
{
	struct effect_send *send = effects_send(&c->out);

	send->message.type = type;
	send->message.from = c->settings.id;
	send->message.to = request->from;
	send->message.term = c->hard_state.term;
	send->message.stream = request->stream;
	send->message.request = request->request;
	/* The reply carries our term, which must be durable first. */
	send->gate = durable_gate(&c->durable, 0);
	return send;
}
