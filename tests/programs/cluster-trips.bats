#!/usr/bin/env bats
#
# The round trips of a read at a follower. These tests count them without a clock: they keep
# back the followers' replies to the leader, with which a second round trip would end.

load helpers

teardown() {
	kill_listed pids
}

# Member 1 leads, and member 2 has the value.
start() { # COUNT
	local id members='' ways=() port=() front
	cd "$BATS_TEST_TMPDIR" || return
	for id in $(seq "$1"); do
		port[id]=$(free_port) front=$(free_port)
		url[id]=http://127.0.0.1:${port[id]}
		members+=${members:+,}$id=127.0.0.1:$front
		ways+=("$front=${port[id]}")
	done
	python3 "$BATS_TEST_DIRNAME/held_replies.py" "${ways[@]}" 3>&- 4>&- &
	echo $! >>pids
	for id in $(seq "$1"); do
		# shellcheck disable=SC2086 # Several options.
		raft-node serve -D "$id" --id="$id" --members="$members" -l "127.0.0.1:${port[id]}" \
			$STEADY >>"$id.trace" 2>&1 3>&- 4>&- &
		echo $! >>pids
	done
	export RAFT_ENDPOINTS=${url[2]}
	repeat_after 4 raft-append --print=none first
	lead_by 1
	raft-append --print=none -k value blue
	read_at 2
}

read_at() { # ID [CURL-OPTION...]
	[ "$(curl -sS "${@:2}" "${url[$1]}/v1/keys/value")" = blue ]
}

@test "trips: among three voters, a follower's question confirms its read" {
	start 3
	touch held
	read_at 2
	fails read_at 1 -m 1
}

@test "trips: among five voters, the read waits for a majority" {
	start 5
	touch held
	fails read_at 2 -m 1
	rm held
	read_at 2
}
