#!/usr/bin/env bats
# The headline and "To do" say only what is known, and the worst first.

load ../../programs/helpers
load browser

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	browser_start
}

teardown() {
	[ -n "$BATS_TEST_COMPLETED" ] || text_of body || true
	browser_stop
	[ -z "${process:-}" ] || kill "$process" || true
	cluster_stop
}

# Whether the newest event that member 1 has about member 3 has this type.
last_event_is() { # TYPE
	curl -sSf "$(url_of 1)/v1/recent" | holds "[.events[] | select(.member == 3)][-1].type == \"$1\""
}

is_silent_since_after() { # TIME
	[[ $(text_of '#to-do') =~ 'No answer since '([^Z]*Z) && ${BASH_REMATCH[1]} > $1 ]]
}

@test "verdict: a member's silence counts from its last outage, also after a change of the leader" {
	local between
	cluster_start 3 "$STEADY"
	lead_by 1
	browse "$(url_of 1)/"
	in_page 'clock = time => time; 1' # The page's own times are in minutes.
	raft-cluster kill 3
	wait_for shows '#to-do' 'No answer since '
	lead_by 2
	wait_for shows '#members tbody tr' follower
	raft-cluster restart 3
	wait_for last_event_is back
	between=$(date -u +%FT%T.%3NZ)
	raft-cluster kill 3
	lead_by 1
	wait_for last_event_is lost
	wait_for shows '#members tbody tr' leader
	wait_for is_silent_since_after "$between"
}

@test "verdict: a learner's silence has no time if another member has led meanwhile" {
	cluster_start 3 "$STEADY"
	lead_by 1
	raft-member add --learner 4 "127.0.0.1:$(free_port)"
	browse "$(url_of 1)/"
	wait_for shows '#to-do' 'No answer since '
	lead_by 2
	wait_for shows '#events tbody tr' 'member 4 cannot be reached'
	wait_for shows '#members tbody tr' follower
	lead_by 1
	wait_for shows '#events tbody tr' 'member 1 leads'
	shows '#to-do' 'Member 4 is down'
	fails shows '#to-do' 'No answer since '
}
