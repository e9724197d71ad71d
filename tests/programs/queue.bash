# queue.bash - one member, and the group g with the key jobs

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	: >out
	cluster_start 1
}

teardown() {
	local pid
	for pid in $(jobs -p); do
		kill -KILL "$pid" 2>/dev/null || true
	done
	cluster_stop
}

each() { # ARGUMENT...
	raft-each -g g -k jobs "$@"
}

# Run a worker in the background, and set `worker` to its process.
start_worker() { # ARGUMENT...
	raft-each -g g -k jobs "$@" 3>&- &
	# shellcheck disable=SC2034 # For the tests.
	worker=$!
}

ends_with() { # STATUS PID
	local status=0
	wait "$2" || status=$?
	[ "$status" -eq "$1" ]
}

add() {
	raft-append -k jobs --print=none "$@"
}

has_lines() { # COUNT [FILE]
	[ "$(wc -l <"${2:-out}")" -ge "$1" ]
}

queue() { # FILTER
	reply_holds "$(url_of 1)/v1/work" ".queues[0] | $1"
}

failed() { # JQ-FILTER
	raft-each -g g --failed -J | jq -r "$1" | paste -sd,
}

# Without the records of cancelled jobs, which a group keeps.
keys_of_jobs() {
	raft-dump --latest -J -k '@each-job/*' |
		jq -r 'select(.data | split("\n")[0] | endswith(" cancelled") | not) | .key' &&
		raft-dump --latest -k '@each-retry/*'
}

# shellcheck disable=SC2034 # For the tests.
WAIT='until [ -e go ]; do sleep 0.05; done'
