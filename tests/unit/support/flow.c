/* flow.c - one replication stream, and a test that plays its target. */

#include "unit.h"

#include "flow.h"

int
flow_setup(void **state)
{
	struct flow *f = mem_alloc(1, sizeof *f);
	const uint32_t size = 100;
	struct configuration_at base = {
		0, {.voters = {.count = 2, .ids = {1, 2}}}};
	int i;

	core_settings_init(&f->settings);
	f->settings.id = 1;
	f->settings.max_payload_entries = 10;
	f->settings.max_inflight_requests = 3;
	f->settings.replication_lag_threshold = 20;
	ledger_init(&f->ledger, (struct log_end){0, 0}, &base);
	for (i = 0; i < 100; i++)
		ledger_append(&f->ledger, 1, 1, &size);
	f->view = (struct stream_view){
		.settings = &f->settings, .ledger = &f->ledger, .now_ms = 1000};
	stream_init(&f->stream, 2, 7, &f->view);
	*state = f;
	return 0;
}

int
flow_teardown(void **state)
{
	struct flow *f = *state;

	ledger_close(&f->ledger);
	mem_free(f);
	return 0;
}

void
flow_step(struct flow *f, struct stream_event ev)
{
	f->reports = stream_step(&f->stream, &f->view, &ev);
}

struct stream_action
flow_next(struct flow *f)
{
	struct stream_action action;

	f->reports = 0;
	action = stream_next(&f->stream, &f->view, f->request + 1, &f->reports);
	f->request += action.type != STREAM_SENDS_NOTHING;
	return action;
}

void
flow_ack(struct flow *f, uint64_t request, rk_index match)
{
	flow_step(f, (struct stream_event){.type = STREAM_EV_ACKED,
					   .request = request,
					   .match = match});
}

void
flow_reject(struct flow *f, uint64_t request, rk_index index, rk_term term)
{
	flow_step(f, (struct stream_event){.type = STREAM_EV_REJECTED,
					   .request = request,
					   .conflict = {index, term}});
}

void
flow_lose(struct flow *f, uint64_t request)
{
	flow_step(f, (struct stream_event){.type = STREAM_EV_LOST,
					   .request = request});
}

void
flow_install(struct flow *f, uint64_t request, rk_index match)
{
	flow_step(f, (struct stream_event){.type = STREAM_EV_INSTALLED,
					   .request = request,
					   .match = match});
}

void
flow_prove(struct flow *f)
{
	struct stream_action action = flow_next(f);

	assert_int_equal(action.type, STREAM_SENDS_APPEND);
	flow_ack(f, f->request, action.to - 1);
	assert_int_equal(f->stream.state, STREAM_LINE_RATE);
}

void
flow_compact(struct flow *f, rk_index to)
{
	struct snapshot_meta meta = {.last = {to, 1}};

	ledger_note_snapshot(&f->ledger, &meta);
	ledger_compact(&f->ledger, meta.last);
}

void
flow_grow(struct flow *f, uint64_t count)
{
	ledger_append(&f->ledger, 1, count, nullptr);
	flow_step(f, (struct stream_event){.type = STREAM_EV_REPLICATE});
}
