#!/usr/bin/env bats
#
# Members that are lost for good: one takes another's place, or they are removed.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Start a new member ID in the directory new-ID.
join() { # ID OPTION...
	local port
	port=$(free_port)
	raft-node serve -D "new-$1" --id="$1" -l "127.0.0.1:$port" \
		--join="$RAFT_ENDPOINTS" "${@:2}" >>"$1.trace" 2>&1 3>&- 4>&- &
	pid=$!
}

has_all() { # DIR
	raft-dump --raw "$1" | cmp - lines
}

teardown() {
	[ -z "${pid:-}" ] || kill -9 "$pid" || true
	cluster_stop
}

@test "dead: a leader is replaced before the others have elected the next" {
	cluster_start 3 --election-timeout-min=2s --election-timeout-max=3s
	lead_by 3
	RAFT_ENDPOINTS=$(url_of 1)
	# Its connections stay open, so only the election timeout tells.
	raft-cluster pause 3
	join 4 --replace=3
	wait_for grep 'member 3 is removed' 4.trace
}

@test "dead: a member that a new leader has not heard yet gets two seconds" {
	local began
	# shellcheck disable=SC2086 # Several options.
	cluster_start 3 $STEADY
	lead_by 1
	raft-cluster kill 3
	lead_by 2
	RAFT_ENDPOINTS=$(url_of 2)
	began=$(date +%s%3N)
	join 4 --replace=3
	wait_for grep 'member 3 is removed' 4.trace
	[ $(($(date +%s%3N) - began)) -ge 2000 ]
}

@test "dead: one command replaces a lost member" {
	cluster_start 3 "$STEADY"
	seq 100 >lines
	raft-append --print=none <lines
	RAFT_ENDPOINTS=$(url_of 1)
	join 4 --replace=3
	wait "$pid" || status=$?
	[ "$status" -eq 7 ]
	grep -q 'member 3 is up' 4.trace
	[ ! -e new-4 ]
	raft-cluster kill 3
	join 4 --replace=3
	wait_for quorum_is "2 of 3, 3 up"
	[ "$(raft-member list -J | jq -c '[.id?]' | paste -sd ,)" = '[1],[2],[4]' ]
	wait_for has_all new-4
	# The same command starts it again, also when another 3 is a member.
	kill "$pid"
	wait "$pid" || true
	join 4 --replace=3
	wait_for quorum_is "2 of 3, 3 up"
}

@test "dead: a lost member may also be replaced under its id" {
	cluster_start 3
	RAFT_ENDPOINTS=$(url_of 1)
	raft-cluster kill 3
	join 3 --replace=3
	wait_for quorum_is "2 of 3, 3 up"
	raft-append x
}

@test "dead: --remove-dead-after removes who is silent, if others are up" {
	cluster_start 3 --election-timeout-max=600ms --remove-dead-after=6s
	raft-cluster kill 3
	raft-append x
	wait_for quorum_is "2 of 3, 2 up"
	wait_for quorum_is "2 of 2, 2 up"
	wait_for grep -q 'removed member 3, which was silent' "$RAFT_CLUSTER_DIR"/[12].trace
	# Of two, none can go.
	raft-cluster kill 2
	sleep 8
	run_in_vain 5 raft-append -t 1s y
	raft-cluster restart 2
	raft-append z
	wait_for quorum_is "2 of 2, 2 up"
	run -2 raft-node serve --dev --remove-dead-after=2s
}

@test "dead: --remove-dead-after spares who has just joined, and who was not asked" {
	cluster_start 2 --election-timeout-max=600ms --remove-dead-after=6s
	raft-append x
	leader=$(leader_id)
	raft-cluster pause "$leader"
	sleep 7
	raft-cluster resume "$leader"
	RAFT_ENDPOINTS=$(url_of 1)
	raft-append y
	wait_for quorum_is "2 of 2, 2 up"
	join 3
	wait_for quorum_is "2 of 3, 3 up"
	run -1 grep -h 'removed member' "$RAFT_CLUSTER_DIR"/[12].trace
}
