/* storm.h - what befalls the network. */

#ifndef NET_STORM_H
#define NET_STORM_H

#include "nemesis.h"

/* Some do not hear others; storm_mend() ends these. */
void storm_halves(struct strike *s);
void storm_isolate_leader(struct strike *s);
void storm_deafen(struct strike *s);
void storm_mute(struct strike *s);
void storm_bridge(struct strike *s);
void storm_ring(struct strike *s);
void storm_flap(struct strike *s);
void storm_refuse(struct strike *s);
void storm_black_out(struct strike *s);
void storm_lose(struct strike *s);
void storm_mend(struct strike *s);

/* A member has no network at all. */
void storm_unplug(struct strike *s);
void storm_plug(struct strike *s);

/* What some send takes long. */
void storm_slow_down(struct strike *s);
void storm_speed_up(struct strike *s);

#endif /* NET_STORM_H */
