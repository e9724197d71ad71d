/* flow.h - the progress of a TCP connection, and how much to write to it.
 *
 * A socket accepts megabytes at once, so a write proves nothing. The kernel's
 * counters say when bytes have last moved.
 *
 * TCP also fills the queue in front of a narrow link, however long that is.
 * Heartbeats and renewals on other connections would wait behind it. So a
 * writer keeps only a window of bytes unacknowledged. One window at a time is
 * timed, and the next is scaled to wait for FLOW_QUEUE_MS. The kernel is asked
 * only when a window is used up, so short messages cost no system call.
 *
 * Unix sockets, and kernels before Linux 5.4, have no window and report no
 * progress. */

#ifndef BASE_FLOW_H
#define BASE_FLOW_H

#include <stddef.h>
#include <stdint.h>

/* Well below the default election timeout. */
#define FLOW_QUEUE_MS 200

/* What the kernel knows of a connection. */
struct flow_sample {
	uint64_t now_ms;
	uint64_t acked; /* Bytes since the connection began. */
	uint64_t received;
	uint64_t acked_ms; /* When the last acknowledgement came. */
	uint64_t received_ms;
	uint64_t queued; /* Written, but not acknowledged. */
	uint64_t segment_bytes;
	uint64_t trip_ms; /* The smoothed round trip. */
	uint64_t least_trip_ms;
	unsigned probes; /* Keepalives and window probes without an answer. */
	bool is_refused; /* The receiver's buffer is full. */
};

/* Whether a narrow connection has others of ours beside it. */
enum flow_company {
	FLOW_UNKNOWN,
	FLOW_ALONE,  /* A long queue is that of other programs. */
	FLOW_SHARED, /* It may be ours, even if all windows are small. */
};

/* A zeroed structure is valid for a new connection. */
struct flow {
	uint64_t moved_ms; /* When bytes last moved, either way; 0: never. */
	uint64_t due_ms;   /* After flow_room() was 0: when to ask again. */
	/* Until then the link counts as slower than the hosts. */
	uint64_t narrow_until_ms;
	uint64_t acked; /* As in the last sample. */
	uint64_t received;
	uint64_t window;
	uint64_t took_ms;          /* The last window that was timed. */
	enum flow_company company; /* Set by the owner. */
	/* The rest is private. */
	uint64_t used;      /* Of the window. */
	uint64_t opened_ms; /* When the window last got room. */
	struct {
		uint64_t end; /* The value of `acked` that ends it; 0: none. */
		uint64_t bytes;
		uint64_t began_ms;
		uint64_t least_ms; /* It takes at least this long. */
	} timed;
	uint64_t waited_ms; /* The sum of short waits in a row. */
	uint64_t detour_ms; /* Delay that is not ours: see note_detour(). */
	uint64_t crowd_ms;  /* See note_crowd(); 0: none. */
	uint64_t crowd_until_ms;
};

/* How many of `wanted` bytes may be written now. */
size_t flow_room(struct flow *f, int fd, size_t wanted);
void flow_wrote(struct flow *f, size_t bytes);

/* Whether the window has been scaled to the link. */
bool flow_is_timed(const struct flow *f);

/* The other side has answered, so all that was written has arrived. */
void flow_drained(struct flow *f);

/* Ask the kernel, and return when bytes last moved. Bytes that are still on
 * their way count as moving for a few round trips. */
uint64_t flow_moved_ms(struct flow *f, int fd);

/* The packets that were sent on `fd`, from the first one of the connection. */
struct flow_packets {
	unsigned unacknowledged;
	unsigned resent;
};
struct flow_packets flow_packets(int fd);

/* Whether the other host owes an acknowledgement, and has sent nothing for
 * `patience_ms` and a few round trips, all after `since_ms`. A host that is
 * only busy, or does not read, still acknowledges. */
bool flow_is_lost(int fd, uint64_t since_ms, uint64_t patience_ms);

/* Send keepalives so soon that flow_is_lost() also works while a reply is
 * awaited. */
void flow_keep_asking(int fd);

/* Learn from a sample. The functions above take their own. */
void flow_note(struct flow *f, const struct flow_sample *s);

#endif /* BASE_FLOW_H */
