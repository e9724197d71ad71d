/* storm.c - what befalls the network. */

#include "storm.h"

#include <inttypes.h>

#include "strike.h"

static void
set_wires(struct strike *s, const struct wires *w)
{
	wires_set(s->slot, &s->cluster->wires[s->slot], w);
	cluster_note(s->cluster, "%s: %" PRIu64 " first", s->kind->name,
		     s->victims[0]);
}

void
storm_mend(struct strike *s)
{
	const struct wires whole = {.wire = {{WIRE_WHOLE}}};

	set_wires(s, &whole);
}

/* Between each of s->victims[0..count) and each of the rest. */
static void
part(struct strike *s, size_t count, enum wire there, enum wire back)
{
	struct wires w = {.wire = {{WIRE_WHOLE}}};
	size_t i;
	size_t j;

	for (i = 0; i < count; i++) {
		for (j = count; j < s->victim_count; j++) {
			w.wire[s->victims[i]][s->victims[j]] = there;
			w.wire[s->victims[j]][s->victims[i]] = back;
		}
	}
	set_wires(s, &w);
}

void
storm_halves(struct strike *s)
{
	strike_all(s);
	part(s, s->victim_count / 2, WIRE_CUT, WIRE_CUT);
}

void
storm_isolate_leader(struct strike *s)
{
	strike_leader_first(s);
	part(s, 1, WIRE_CUT, WIRE_CUT);
}

void
storm_deafen(struct strike *s)
{
	strike_leader_first(s);
	part(s, 1, WIRE_WHOLE, WIRE_CUT);
}

void
storm_mute(struct strike *s)
{
	strike_leader_first(s);
	part(s, 1, WIRE_CUT, WIRE_WHOLE);
}

/* One sees both halves, which do not see each other. */
void
storm_bridge(struct strike *s)
{
	struct wires w = {.wire = {{WIRE_WHOLE}}};
	size_t half;
	size_t i;
	size_t j;

	strike_leader_first(s);
	half = (s->victim_count + 1) / 2;
	for (i = 1; i < half; i++) {
		for (j = half; j < s->victim_count; j++) {
			w.wire[s->victims[i]][s->victims[j]] = WIRE_CUT;
			w.wire[s->victims[j]][s->victims[i]] = WIRE_CUT;
		}
	}
	set_wires(s, &w);
}

/* Each one sees only its two neighbours. */
void
storm_ring(struct strike *s)
{
	struct wires w = {.wire = {{WIRE_WHOLE}}};
	size_t count;
	size_t i;
	size_t j;

	strike_all(s);
	count = s->victim_count;
	for (i = 0; i < count; i++) {
		for (j = 0; j < count; j++) {
			if (i != j && (i + 1) % count != j &&
			    (j + 1) % count != i)
				w.wire[s->victims[i]][s->victims[j]] = WIRE_CUT;
		}
	}
	set_wires(s, &w);
}

void
storm_flap(struct strike *s)
{
	if (s->step % 2 == 1)
		storm_isolate_leader(s);
	else
		storm_mend(s);
}

void
storm_refuse(struct strike *s)
{
	strike_leader_first(s);
	part(s, 1, WIRE_REFUSED, WIRE_REFUSED);
}

void
storm_black_out(struct strike *s)
{
	struct wires w = {.wire = {{WIRE_WHOLE}}};
	size_t i;
	size_t j;

	strike_all(s);
	for (i = 0; i < s->victim_count; i++) {
		for (j = 0; j < s->victim_count; j++)
			w.wire[s->victims[i]][s->victims[j]] = WIRE_CUT;
	}
	set_wires(s, &w);
}

void
storm_unplug(struct strike *s)
{
	strike_leader_or_any(s);
	wires_plug(s->victims[0], false);
	strike_victim(s, 0)->is_unplugged = true;
}

void
storm_plug(struct strike *s)
{
	strike_victim(s, 0)->is_unplugged = false;
	strike_victim(s, 0)->comebacks++;
	wires_plug(s->victims[0], true);
}

void
storm_slow_down(struct strike *s)
{
	size_t i;

	strike_leader_first(s);
	s->victim_count = strike_draw(s, 1, s->victim_count + 1);
	for (i = 0; i < s->victim_count; i++)
		wires_slow(s->victims[i], strike_draw(s, 10000, 400000));
}

void
storm_speed_up(struct strike *s)
{
	size_t i;

	for (i = 0; i < s->victim_count; i++)
		wires_slow(s->victims[i], 0);
}

void
storm_lose(struct strike *s)
{
	struct wires w = {.wire = {{WIRE_WHOLE}}};
	size_t i;
	size_t j;

	strike_all(s);
	for (i = 0; i < s->victim_count; i++) {
		for (j = 0; j < s->victim_count; j++) {
			if (i != j)
				w.wire[s->victims[i]][s->victims[j]] =
					WIRE_LOSSY;
		}
	}
	set_wires(s, &w);
}
