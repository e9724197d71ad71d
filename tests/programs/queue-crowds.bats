#!/usr/bin/env bats
# Idle workers and waiting clients of a queue cost a member little. Each test compares the
# reactor's processor time with and without them, so the speed of the machine does not matter.

# shellcheck disable=SC2154 # crowds.sh sets these.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	# shellcheck disable=SC1091
	. "$BATS_TEST_DIRNAME/../bench/crowds.sh"
}

# Set `cost' to the reactor's milliseconds during COMMAND.
measure() { # COMMAND [ARG...]
	local stat before after
	stat=/proc/$(<"$RAFT_CLUSTER_DIR/1.pid")/schedstat
	read -r before _ <"$stat"
	"$@"
	read -r after _ <"$stat"
	cost=$(((after - before) / 1000000))
	echo "$*: $cost ms"
}

@test "queue: the idle workers of a failing host do not slow the jobs of a sound one" {
	local beside
	cluster_start 1 --sync=off
	make_last_tries 10000 16
	measure succeed_singly 10
	beside=$cost
	kill "$idle"
	wait "$idle" || true
	measure succeed_singly 10
	[ "$beside" -le $((10 * cost + 100)) ]
}

has_connections() { # COUNT
	curl -fsS "$(url_of 1)/metrics" |
		awk -v least="$1" '/^raftkit_http_connections/ { all += $NF } END { exit all < least }'
}

@test "queue: clients that wait for jobs do not slow the appends of another key" {
	local alone job
	cluster_start 1 --sync=off
	raft-each -q -g g -k jobs --drain --no-newline -- true
	job=$(raft-append -k jobs x)
	measure put_other_keys 2000
	alone=$cost
	python3 "$BATS_TEST_DIRNAME/../bench/hog.py" "$(url_of 1)" get 500 \
		"/v1/jobs/g?index=$job&wait=30s" 600 3>&- &
	wait_for has_connections 500
	measure put_other_keys 2000
	kill $!
	[ "$cost" -le $((4 * alone + 100)) ]
}

@test "queue: a worker beyond the limit of claims is told why it gets no job" {
	local first second
	cluster_start 1 --sync=off
	seq 8192 | raft-append -k jobs >indexes
	first=$(join_queue first 2) second=$(join_queue second 2)
	take_jobs "$first" 8192 'done'
	awk -v claim="$claim" 'NR % 2 { printf "{\"claim\":%s,\"index\":%d,\"end\":\"done\"}\n", claim, $1 }' \
		indexes >outcomes
	post_to_queue "take/g?worker=$first&most=0" @outcomes >/dev/null
	raft-append -k jobs more
	[ "$(curl -sS -d '' -o reply -w '%{http_code}' "$(url_of 1)/v1/take/g?worker=$second")" = 409 ]
	grep '4096 separate claims' reply
	take_jobs "$first" 0 'done'
	take_jobs "$second" 1 'done'
	grep '"data":"more"' reply
}
