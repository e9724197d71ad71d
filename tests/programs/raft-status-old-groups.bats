#!/usr/bin/env bats
# The checks of a group that workers of 0.10.0 still have. Its keys are written by hand.

# shellcheck disable=SC2016 # jq expands them.

load helpers
load queue

LEASE=@each/@workers/g/old1-77

# The group has had its first job, `job`, for three hours.
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	ln -s 0m ahead
	skewed "$PWD/ahead" cluster_start 1
	put @each-selection/g '-k jobs'
	job=$(raft-append -k jobs a)
	add b c d
	put @each/g "$job next=$job"
	ahead 180
}

ahead() { # MINUTES
	ln -sfn "$1m" ahead
}

put() { # KEY TEXT [PARAMETERS]
	curl -fsS -o /dev/null -X PUT --data-binary "$2" "$(url_of 1)/v1/keys/$1?reserved=1${3-}"
}

problems_are() { # [KIND...]
	queue ".problems | map(.kind) | join(\" \") == \"$*\""
}

# An old worker joins, and claims `job`.
claim() { # [STATE]
	put "$LEASE" "old1 77 ${1-ok} team=00000000000000aa notes=-" '&ttl=1h'
	lease=$(raft-dump --latest -k "$LEASE" --format=%i)
	put @each/g "$job next=$((job + 1)) $job:$job@$lease"
}

put_record() { # INDEX FIRST-LINE [CONDITION]
	put "@each-job/g/$1" "$(printf '%s\n%s\nold1\njobs\nbusy' "$2" "${3-}")"
}

@test "old group: a move of its position counts as a success" {
	problems_are stalled
	claim
	problems_are
	queue ".left == 4 and .running == [] and .claims == [{index: $job, last: $job, host: \"old1\", pid: 77}]"
	ahead 241
	problems_are stalled
}

@test "old group: a claim whose command cannot be started is no success" {
	put_record "$job" 'none 0 failed=0 lost=0 stopped=0 retry=0 time=1 setback'
	put @each/g "$job next=$((job + 1)) $job:$job@1"
	queue '.unstarted.message == "busy"'
	problems_are stalled
}

@test "old group: a long run is shown, and can hang" {
	claim
	put_record "$job" 'running 0 failed=0 lost=0 stopped=0 retry=0 time=1 ran=5000' "$LEASE=$lease"
	queue ".running | map([.index, .host, .pid]) == [[$job, \"old1\", 77]]"
	problems_are
	ahead 241
	problems_are hung
}

@test "old group: a job that keeps failing holds up its worker" {
	claim
	put_record "$job" 'running 0 failed=3 lost=0 stopped=0 retry=0 time=1 setback' "$LEASE=$lease"
	queue '.retrying | map([.tries, .pid, .message, .stuck]) == [[3, 77, "busy", true]]'
	problems_are stuck
}

@test "old group: jobs with a backoff are an outage only if none has succeeded after them" {
	claim failing
	for index in "$job" $((job + 1)) $((job + 2)); do
		put_record "$index" 'status 1 failed=3 lost=0 stopped=0 retry=0 time=1 wait=18000000 team=aa setback'
		put "@each-retry/g/$index" data
	done
	put @each/g "$((job + 4)) next=$((job + 4))"
	queue '.left == 3 and .workers[0].failing and (.retrying | length == 3)'
	problems_are outage
	ahead 250
	problems_are outage
	put @each-job/g/succeeded 10
	ahead 320
	problems_are
}

@test "old group: a job that was put back has waited only since then" {
	put_record "$job" 'status 1 failed=3 lost=0 stopped=0 retry=0 time=1 setback'
	put @each/g "$((job + 4)) next=$((job + 4))"
	ahead 5000
	put "@each-retry/g/$job" a
	queue '.left == 1 and .retrying == []'
	problems_are
	ahead 5061
	problems_are stalled
}

@test "old group: new workers that wait for an old one are a problem if that lasts" {
	claim
	ahead 200
	curl -fsS -d '' "$(url_of 1)/v1/workers/g?key=jobs&ttl=1h"
	problems_are
	ahead 221
	run_census 1 raft-status --work --plugin
	[[ $output == *'queue g: 4 jobs have waited '*'wait for an old one on old1, pid 77; '* ]]
	raft-status --metrics=.
	grep -x 'raftkit_queue_problem{.*,kind="blocked"} 1' ./*.prom
}
