/* flow.c - the progress of a TCP connection, and how much to write to it. */

#include "base/flow.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "base/clock.h"

/* The least window. A receiver delays its acknowledgement of one segment. */
#define LEAST_SEGMENTS 2
#define FIRST_BYTES    3000

/* What TLS adds to a write, at most. */
#define RECORD_BYTES 32

/* More than a socket accepts by default. */
#define MOST_BYTES (UINT64_C(16) << 20)

/* A shaper passes its first kilobytes at full speed. So a window below this
 * size grows slowly if it has taken no time. */
#define BURST_BYTES (24U << 10)

/* The round trips in which TCP recovers from a lost retransmission. */
#define RECOVERY_TRIPS 4

/* For flow_keep_asking(): the silence before a keepalive, and between two. */
#define ASK_AFTER_S 2
#define ASK_AGAIN_S 1

/* A time that is too short to tell from none. */
#define INSTANT_MS 5

/* A link is narrow if bytes wait for it, and move far more slowly than a host
 * compresses them. A delayed acknowledgement looks like a wait of 40 ms. So it
 * takes a longer wait, or several that are much shorter. */
#define SHORT_WAIT_MS       25
#define NARROW_WAIT_MS      45
#define NARROW_BYTES_PER_MS 25000
#define NARROW_FOR_MS       30000

/* How much of a delay that is not ours is allowed for, in steps, up to this
 * round trip. */
#define DETOUR_STEP_MS 20
#define DETOUR_MOST_MS 300

/* A longer delay is allowed for up to this length, and for this time. Then the
 * window shrinks, which shows whether the queue is still not ours. */
#define CROWD_MOST_MS 1000
#define CROWD_FOR_MS  20000

static uint64_t
clamp(uint64_t value, uint64_t least, uint64_t most)
{
	return value < least ? least : value > most ? most : value;
}

/* Several connections fill a link with one segment each. Two each would make a
 * queue of 360 ms among four at 256 kbit/s. */
static uint64_t
least_bytes(const struct flow *f, const struct flow_sample *s)
{
	return f->company == FLOW_SHARED && s->segment_bytes > 2 * RECORD_BYTES
		       ? s->segment_bytes - RECORD_BYTES
		       : LEAST_SEGMENTS * s->segment_bytes;
}

static bool
is_near_least(const struct flow *f, const struct flow_sample *s)
{
	return f->window < 2 * LEAST_SEGMENTS * s->segment_bytes;
}

/* If even a window near the least has no time to spare, the route has changed,
 * or others keep a queue. Allow for that, but not without limit: the others may
 * do the same. */
static void
note_detour(struct flow *f, const struct flow_sample *s, bool is_late,
	    uint64_t most_ms)
{
	if (is_late && is_near_least(f, s) && f->company != FLOW_SHARED)
		f->detour_ms =
			clamp(f->detour_ms + DETOUR_STEP_MS, 0, DETOUR_MOST_MS);
	f->detour_ms = clamp(f->detour_ms, 0, most_ms);
}

/* Downloads of others may keep a far longer queue. A small window would not
 * shorten it, but only give up our share of the link. */
static void
note_crowd(struct flow *f, const struct flow_sample *s)
{
	const uint64_t least_ms = f->timed.least_ms;

	if (f->company != FLOW_ALONE || s->now_ms >= f->crowd_until_ms)
		f->crowd_ms = 0;
	if (f->company == FLOW_ALONE && f->crowd_ms == 0 &&
	    is_near_least(f, s) && least_ms > DETOUR_MOST_MS + FLOW_QUEUE_MS) {
		f->crowd_ms = clamp(least_ms, 0, CROWD_MOST_MS) + FLOW_QUEUE_MS;
		f->crowd_until_ms = s->now_ms + CROWD_FOR_MS;
	}
}

static void
note_rate(struct flow *f, const struct flow_sample *s, uint64_t most_ms)
{
	const uint64_t bytes = f->timed.bytes, least_ms = f->timed.least_ms;
	const bool is_slow = least_ms > s->least_trip_ms + 1 &&
			     bytes / least_ms < NARROW_BYTES_PER_MS;
	const uint64_t wait_ms = is_slow ? least_ms - s->least_trip_ms : 0;

	f->waited_ms =
		is_slow && wait_ms < SHORT_WAIT_MS ? f->waited_ms + wait_ms : 0;
	if (bytes / most_ms >= NARROW_BYTES_PER_MS)
		f->narrow_until_ms = 0;
	else if (wait_ms > NARROW_WAIT_MS || f->waited_ms > SHORT_WAIT_MS)
		f->narrow_until_ms = s->now_ms + NARROW_FOR_MS;
}

/* The timed window has arrived, at some time between the last two samples. The
 * window changes only by as much as is certain. */
static void
scale(struct flow *f, const struct flow_sample *s)
{
	const uint64_t foreign_ms =
		f->crowd_ms != 0 ? f->crowd_ms : f->detour_ms;
	const uint64_t goal_ms =
		clamp(s->least_trip_ms, foreign_ms, UINT64_MAX) + FLOW_QUEUE_MS;
	const uint64_t bytes = f->timed.bytes, least_ms = f->timed.least_ms;
	const uint64_t most_ms = s->acked_ms > f->timed.began_ms + least_ms
					 ? s->acked_ms - f->timed.began_ms
					 : least_ms + 1;
	const bool may_be_burst = bytes < BURST_BYTES && least_ms < INSTANT_MS;
	const bool has_waited = most_ms > s->least_trip_ms + NARROW_WAIT_MS;
	const uint64_t grown =
		clamp(has_waited ? bytes * goal_ms / most_ms : UINT64_MAX, 0,
		      may_be_burst ? bytes + bytes / 4 : 2 * bytes);

	note_detour(f, s, least_ms > goal_ms - goal_ms / 4, most_ms);
	note_crowd(f, s);
	if (least_ms > goal_ms)
		f->window = clamp(bytes * goal_ms / least_ms, 0, f->window);
	else if (grown > f->window)
		f->window = grown;
	note_rate(f, s, most_ms);
	f->took_ms = least_ms;
	f->timed.end = 0;
}

/* Time what was written in one go, or else what is still queued. */
static void
begin_timing(struct flow *f, const struct flow_sample *s)
{
	const bool is_fresh = s->now_ms <= f->opened_ms + INSTANT_MS;
	const uint64_t written = s->acked + s->queued;

	f->timed.bytes = is_fresh && f->used > s->queued ? f->used : s->queued;
	if (f->timed.bytes < least_bytes(f, s) || written <= s->segment_bytes)
		return;
	/* Without the last segment, whose acknowledgement may be delayed. */
	f->timed.end = f->timed.bytes < 2 * s->segment_bytes
			       ? written
			       : written - s->segment_bytes;
	f->timed.began_ms = s->now_ms;
	f->timed.least_ms = 0;
}

void
flow_note(struct flow *f, const struct flow_sample *s)
{
	if (s->acked > f->acked && s->acked_ms > f->moved_ms)
		f->moved_ms = s->acked_ms;
	if (s->received > f->received && s->received_ms > f->moved_ms)
		f->moved_ms = s->received_ms;
	f->acked = s->acked;
	f->received = s->received;
	if (f->timed.end == 0)
		begin_timing(f, s);
	if (s->is_refused) {
		/* The reader is the limit, so nothing waits in the network. But
		 * when it resumes, a narrow link gets all that was written. */
		if (f->narrow_until_ms == 0) {
			f->window = MOST_BYTES;
			f->took_ms = 0;
		}
		f->timed.end = 0;
	} else if (f->timed.end > s->acked) {
		f->timed.least_ms = s->now_ms - f->timed.began_ms;
	} else if (f->timed.end != 0) {
		scale(f, s);
	}
	f->window = clamp(f->window, least_bytes(f, s), MOST_BYTES);
	/* Each write ends with a partial packet, so avoid small ones. */
	if (s->queued <= f->window - f->window / 4) {
		f->used = s->queued;
		f->opened_ms = s->now_ms;
	} else {
		f->used = f->window;
	}
	f->due_ms = s->now_ms + clamp((f->took_ms + f->timed.least_ms) / 16, 1,
				      FLOW_QUEUE_MS / 8);
}

/* False: the kernel does not say enough. */
static bool
take_sample(int fd, struct flow_sample *s)
{
	struct tcp_info info = {};
	socklen_t len = sizeof info;
	uint64_t now_ms;
	int queued = 0;

	/* In this order, `acked + queued` never exceeds what was written. */
	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 ||
	    len <= offsetof(struct tcp_info, tcpi_snd_wnd) ||
	    ioctl(fd, TIOCOUTQ, &queued) != 0)
		return false;
	now_ms = clock_now_ms();
	*s = (struct flow_sample){
		.now_ms = now_ms,
		.acked = info.tcpi_bytes_acked,
		.received = info.tcpi_bytes_received,
		.acked_ms = now_ms - clamp(info.tcpi_last_ack_recv, 0, now_ms),
		.received_ms =
			now_ms - clamp(info.tcpi_last_data_recv, 0, now_ms),
		.queued = (uint64_t)queued,
		.segment_bytes = info.tcpi_snd_mss,
		.trip_ms = info.tcpi_rtt / 1000,
		.least_trip_ms =
			clamp(info.tcpi_min_rtt, 0, info.tcpi_rtt) / 1000,
		.probes = info.tcpi_probes,
		.is_refused = info.tcpi_notsent_bytes > 0 &&
			      info.tcpi_snd_wnd < info.tcpi_snd_mss,
	};
	return true;
}

size_t
flow_room(struct flow *f, int fd, size_t wanted)
{
	struct flow_sample s;

	if (f->window == 0)
		f->window = FIRST_BYTES;
	if (f->used >= f->window && take_sample(fd, &s)) {
		flow_note(f, &s);
	} else if (f->used >= f->window) {
		f->window = MOST_BYTES;
		f->used = 0;
	}
	return (size_t)clamp(wanted, 0, f->window - f->used);
}

void
flow_wrote(struct flow *f, size_t bytes)
{
	if (f->used < FIRST_BYTES && f->used + bytes >= FIRST_BYTES)
		f->opened_ms = clock_now_ms();
	f->used += bytes;
}

bool
flow_is_timed(const struct flow *f)
{
	return f->window > FIRST_BYTES || f->took_ms != 0;
}

void
flow_drained(struct flow *f)
{
	f->used = 0;
}

uint64_t
flow_moved_ms(struct flow *f, int fd)
{
	struct flow_sample s;

	if (!take_sample(fd, &s))
		return f->moved_ms;
	flow_note(f, &s);
	if (s.queued == 0 || s.is_refused)
		return f->moved_ms;
	return clamp(f->moved_ms + RECOVERY_TRIPS * s.trip_ms, 0, s.now_ms);
}

struct flow_packets
flow_packets(int fd)
{
	struct tcp_info info = {};
	socklen_t len = sizeof info;

	if (fd >= 0)
		(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
	return (struct flow_packets){.unacknowledged = info.tcpi_unacked,
				     .resent = info.tcpi_total_retrans};
}

/* TCP_USER_TIMEOUT would not do: it ignores the round trip, and also ends a
 * connection whose receiver has had a full buffer for that long (tcp(7)). */
bool
flow_is_lost(int fd, uint64_t since_ms, uint64_t patience_ms)
{
	struct flow_sample s;

	/* One probe may just be on its way. */
	if (!take_sample(fd, &s) ||
	    ((s.queued == 0 || s.is_refused) && s.probes < 2))
		return false;
	since_ms = clamp(since_ms, s.acked_ms, UINT64_MAX);
	since_ms = clamp(since_ms, s.received_ms, UINT64_MAX);
	return s.now_ms >= since_ms + patience_ms + RECOVERY_TRIPS * s.trip_ms;
}

void
flow_keep_asking(int fd)
{
	const int on = 1, after_s = ASK_AFTER_S, again_s = ASK_AGAIN_S;

	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &again_s,
			 sizeof again_s);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &after_s,
			 sizeof after_s);
}
