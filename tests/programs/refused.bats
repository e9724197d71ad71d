#!/usr/bin/env bats
# A request that is refused with 429 says nothing about groups or locks.

load helpers
load lock

# Start a proxy for the endpoints `$proxy`. It refuses the requests whose line contains TEXT,
# while the file `refuse` exists.
start_proxy() { # TEXT
	local port
	port=$(free_port)
	touch refuse
	python3 -B "$BATS_TEST_DIRNAME/withhold.py" "$port" "${RAFT_ENDPOINTS##*:}" "$1" 3>&- &
	wait_for curl -sf "127.0.0.1:$port/livez"
	proxy=only=127.0.0.1:$port
}

@test "refused: raft-status --groups says that a member may be busy" {
	cluster_start 1
	raft-each --drain -g mailers --no-newline -- true
	start_proxy /v1/work
	run -0 raft-status -e "$proxy" -t 1s --groups
	[[ $output == *"upper bound for 1 of 1 groups: the member is too busy to count" ]]
}

@test "refused: a lock outlasts refused renewals while its lease lasts" {
	cluster_start 1
	start_proxy renew
	RAFT_TIMEOUT=500ms lock_begin -e "$proxy" --ttl=20s deploy -- sh -c \
		'touch runs; until [ -e go ]; do sleep 0.1; done'
	wait_for test -s refused
	sleep 2 # Longer than a renewal is tried.
	rm refuse
	touch go
	lock_ends_with 0
	raft-lock -n deploy true
}
