/* clocks.h - the wall clocks of the members, as a leader knows them.
 *
 * One clock is no proof of an entry's age. Members of all versions put the
 * header Date on their replies, so a candidate and a leader know the other
 * clocks to a few seconds, at no cost. A witness has a clock like any other
 * voter. A follower learns only the time that its leader gives to entries. All
 * times here are Unix time. */

#ifndef MEMBER_CLOCKS_CLOCKS_H
#define MEMBER_CLOCKS_CLOCKS_H

#include "core/types.h"
#include "raftkit.h"

struct node;
struct outbound_reply;

/* Clocks that differ by no more than this agree. */
#define CLOCKS_SLACK_MS 10000

#define CLOCKS_TEXT_BYTES 128

struct clocks {
	size_t count;
	struct clock_reading {
		rk_id id;
		/* When the member was heard, by the monotonic clock. */
		uint64_t heard_ms;
		/* The range of the member's clock at `heard_ms`. */
		uint64_t earliest_ms;
		uint64_t latest_ms;
	} items[LIMIT_MEMBERS];
	/* The majority's time, if it says that this member's clock is wrong;
	 * else `heard_ms` is 0. */
	struct clock_reading majority;
	/* Likewise, the time that a leader has told this member last. */
	struct clock_reading leader;
	bool is_told; /* The trace says that clocks differ. */
};

/* Note the clock in the reply of member `from` to a vote or a heartbeat. */
void clocks_heard(struct node *n, rk_id from,
		  const struct outbound_reply *reply);

/* The time for new entries: that of this member's clock, unless the clocks of a
 * majority are all ahead of it, or all behind it. */
uint64_t clocks_now_ms(const struct node *n);

/* Note the leader's clocks_now_ms(), from a reply that took `elapsed_ms`. */
void clocks_heard_leader(struct node *n, uint64_t time_ms, uint64_t elapsed_ms);

/* The time by which any member judges the age of entries: the leader's
 * clocks_now_ms(). Without a leader, the last one's time runs on. It is this
 * member's clock if that agrees, or if no leader has told its time. */
uint64_t clocks_cluster_ms(const struct node *n);

/* The latest time that the clocks of a majority have reached; 0 if too few have
 * been heard recently. */
uint64_t clocks_reached_ms(const struct node *n);

/* RK_REJECTED if clocks_reached_ms() is more than CLOCKS_SLACK_MS earlier than
 * clocks_now_ms(), so that entries would be forgotten late. */
[[nodiscard]] enum rk_code clocks_need_majority(const struct node *n,
						struct rk_error *err);

/* How far the clock of a member is ahead of clocks_now_ms(), at least; negative
 * if it is behind. False: it has not been heard recently. */
bool clocks_difference(const struct node *n, rk_id id, int64_t *ahead_ms);

/* For a leader: whether some clock disagrees. `text` names the worst. */
bool clocks_warning(const struct node *n, char text[CLOCKS_TEXT_BYTES]);

#endif /* MEMBER_CLOCKS_CLOCKS_H */
