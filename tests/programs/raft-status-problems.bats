#!/usr/bin/env bats
# The problems of jobs and queues, --warn-after, and what workers write for the checks.
# tests/system/page/site.bats has whole scenes.

# shellcheck disable=SC2016,SC2154 # The commands' own shells expand them; queue.bash sets `worker'.

load helpers
load queue

DOWN='echo >>out; echo "database is down" >&2; exit 2'

# Let the member's clock be so many minutes ahead.
ahead() { # MINUTES
	ln -sfn "$1m" ahead
	[ -e is_skewed ] || skewed "$PWD/ahead" raft-cluster restart 1
	touch is_skewed
}

problems_are() { # [KIND...]
	queue ".problems | map(.kind) | join(\" \") == \"$*\""
}

count_entries() { # KEY
	raft-dump -k "$1" -J | wc -l
}

has_success() {
	raft-dump --latest --raw -k @each/g | grep ' ok='
}

# Join as a worker of curl, and set `name`.
join_group() { # PARAMETERS
	name=$(curl -fsS -d '' "$(url_of 1)/v1/workers/g?key=jobs&ttl=1h&$1" | jq -r .worker)
}

# Claim jobs, and report all of them in one request. Those that are `good' succeed.
run_claim() { # COUNT
	local take
	take="$(url_of 1)/v1/take/g?worker=$name"
	curl -fsS -d '' "$take&most=$1" | jq -cs '.[0].claim as $claim | .[1:][] |
		{$claim, index, "end": (if .data == "good" then "done" else "status" end), number: 1}' |
		curl -fsS -o /dev/null --data-binary @- "$take&most=0"
}

@test "problems: --warn-after is set alone or with a command, and taken back" {
	ahead 0
	run -3 raft-each -g g --warn-after=2h
	[[ $output == *'there is no group g'* ]]
	each --drain -j3 --warn-after=3h --no-newline -- true
	each --drain --warn-after=180m --no-newline -- true
	each --drain --no-newline -- true
	queue '.warn_after_ms == 10800000'
	[ "$(count_entries @each-job/g/warn-after)" -eq 1 ]
	add a
	ahead 170
	problems_are
	ahead 180
	problems_are backlog
	run -1 raft-status --work
	[[ $output == *$'no worker\n  start a worker, or if that wait is normal: raft-each --warn-after=6h -g g; '* ]]
	raft-status --work -J | holds '.ok == false and .problems[0].limit_ms == 10800000'
	eval "$(raft-status --work -J | jq -r '.problems[0].advice[0].command')"
	problems_are
	run -0 raft-status --work --fields=ok
	[ "$output" = true ]
	raft-each -g g --warn-after=0
	ahead 100000
	problems_are
	raft-each -g g --warn-after=default
	raft-each -g g --warn-after=default
	queue '.warn_after_ms == null'
	problems_are stalled
}

@test "problems: --warn-after refuses what it cannot mean" {
	local options
	each --drain --no-newline -- true
	for options in '--warn-after=1h' '-g g --warn-after=soon' '-g g --warn-after=1h --pause' \
		'-g g --warn-after=1h --failed' '-g g -j2 --warn-after=1h' '--latest --warn-after=1h true'; do
		# shellcheck disable=SC2086 # Several words.
		run -125 raft-each $options
	done
	queue '.warn_after_ms == null and .paused == false'
}

@test "problems: --warn-after outlasts --new-key, stops no job, and goes with its group" {
	add a
	each --drain --warn-after=1ms --no-newline -- sh -c 'sleep 0.2; echo >>out'
	has_lines 1
	raft-each -g g -k other --new-key --drain --no-newline -- true
	queue '.warn_after_ms == 1'
	raft-each -g g --remove
	prints_nothing raft-dump --latest -k '@each*'
}

@test "problems: the advice for a retired job or queue ends the warning, whatever its name" {
	local name="-it's a|b"
	ahead 0
	raft-once --every=1h -- "$name" true
	raft-each -g "$name" -k jobs --drain --no-newline -- true
	add a
	ahead 120
	run -1 raft-status --work
	[[ $output == *'raft-once --remove -- '* && $output == *'raft-each --remove --force -g '* ]]
	[[ $output == *'longer --grace'* && $output == *'would run it anew): raft-once --remove'* ]]
	[[ $output == *'would repeat finished ones): raft-each --remove'* ]]
	run_census 1 raft-status --work --plugin
	[[ $output != *'|'* ]]
	eval "$(raft-status --work -J | jq -r '.problems[0].advice[-1].command')"
	run_census 0 raft-status --work --plugin
}

@test "problems: a worker records its successes without a key, and an idle one nothing" {
	start_worker --no-newline -- sh -c 'echo >>out; grep -q good'
	wait_for queue '.workers | length == 1'
	[ "$(count_entries '@each-job/*')" -eq 0 ]
	fails has_success
	# Also if it recovers from failures.
	add good bad bad good bad bad good
	seq -f 'good %g' 300 | add
	wait_for queue '.left == 0'
	kill "$worker"
	ends_with 143 "$worker"
	has_success
	[ "$(count_entries @each-job/g/succeeded)" -eq 0 ]
}

@test "problems: a worker that ends with its first job notes that success" {
	add a b
	start_worker --grace=1m --no-newline -- sh -c "echo >>out; $WAIT"
	wait_for has_lines 1
	kill "$worker"
	touch go
	ends_with 143 "$worker"
	has_success
}

@test "problems: bad jobs are no outage if a good one has succeeded after them" {
	add good
	start_worker --tries=1000 --backoff=50ms,100ms --no-newline -- sh -c 'echo >>out; grep -q good'
	wait_for queue '.left == 0'
	add bad bad bad
	wait_for problems_are outage
	add good
	wait_for queue '.left == 3'
	: >out
	wait_for has_lines 9
	wait_for queue '.workers[0].failing'
	problems_are
}

@test "problems: an outage is found although the worker writes its lease after the first failures" {
	add bad good a b c
	start_worker --tries=1000 --backoff=50ms,100ms --no-newline -- sh -c 'grep -q good'
	wait_for problems_are outage
}

@test "problems: an outage is found although most slots have never had a job" {
	add a b c
	start_worker -j16 --tries=1000 --backoff=1h --no-newline -- sh -c "$DOWN"
	wait_for queue '.workers | length == 16'
	for tries in 1 2 3; do
		wait_for queue ".retrying | map([.tries, .pid]) == [range(3) | [$tries, null]]"
		[ "$tries" = 3 ] || raft-each -g g --waiting --retry
	done
	add d
	wait_for problems_are outage
	raft-each -g g --warn-after=0
	problems_are
}

@test "problems: an outage is found although a job has succeeded after the first failure" {
	add bad good
	seq 40 | add
	start_worker --tries=1000 --backoff=50ms,100ms --message --no-newline -- sh -c "grep -q good || { $DOWN; }"
	wait_for problems_are outage
	# With so many jobs, the record of a running one has no message.
	for _ in {1..20}; do
		queue '.problems[0].message == "database is down"'
	done
	raft-each -g g --pause
	problems_are
	raft-each -g g --resume
	problems_are outage
}

@test "problems: --warn-after covers an outage for an hour at most, but no failed job" {
	ahead 0
	add a b c
	start_worker --tries=1000 --backoff=50ms,100ms --no-newline -- sh -c "$DOWN"
	wait_for problems_are outage
	raft-each -g g --warn-after=1d
	problems_are
	ahead 55
	problems_are
	raft-each -g g --warn-after=50m
	problems_are outage
	raft-each -g g --warn-after=1d
	ahead 61
	problems_are outage
	expect_status 1 raft-each -g h -k jobs --warn-after=1d --drain --no-newline -- false
	raft-status --work -J | holds 'select(.name == "h").problems[0].kind == "failed"'
}

@test "problems: bad jobs between good ones do not make a quiet night stalled" {
	ahead 0
	add good bad good bad good bad good
	start_worker --tries=12 --backoff=2h,4h --no-newline -- sh -c 'grep -q good'
	wait_for queue '.left == 3 and (.retrying | length == 3)'
	ahead 70
	wait_for problems_are
}

@test "problems: a success counts against the failures before it in the same report" {
	ahead 0
	add bad bad bad good
	join_group 'tries=9&backoff=2h'
	run_claim 4
	ahead 70
	queue '.left == 3'
	problems_are
	add bad good bad bad bad
	run_claim 5
	ahead 140
	queue '.left == 7 and .problems[0].kind == "stalled"'
}

@test "problems: one success does not hide ten jobs that keep failing" {
	ahead 0
	seq 10 | add
	start_worker --tries=1000 --backoff=50ms,100ms --message --no-newline -- sh -c "grep -q good || { $DOWN; }"
	wait_for problems_are outage
	wait_for queue '.retrying | length == 10 and all(.tries >= 3)'
	add good
	wait_for queue '.left == 10'
	problems_are
	ahead 61
	add good
	wait_for queue '.left == 10'
	problems_are outage
	queue '.problems[0] | (.text | startswith("10 jobs have kept failing")) and .message == "database is down"'
	eval "$(raft-status --work -J | jq -r '.problems[0].advice[-1].command')"
	problems_are
}

@test "problems: cancelled jobs are not left, and have not waited" {
	local old erased
	ahead 0
	each --drain --no-newline -- true
	old=$(raft-append -k jobs old)
	ahead 120
	problems_are stalled
	add a
	erased=$(raft-append -k jobs erased)
	add b
	for index in "$old" "$erased"; do
		curl -fsS -d '' "$(url_of 1)/v1/jobs/g?do=cancel&index=$index"
	done
	queue '.left == 2'
	problems_are
	raft-forget --yes --erase "$erased"
	wait_for eval '[ "$(raft-dump --all -i "$erased" --format=%y)" = gone ]'
	queue '.left == 2'
	[ "$(each --drain --no-newline -- cat)" = ab ]
	queue '.left == 0 and .oldest == null'
}

@test "problems: the claim of a killed worker is no success" {
	ahead 0
	add first
	each --drain --no-newline -- true
	seq 50 | add
	ahead 90
	start_worker --ttl=3s --no-newline -- sh -c "echo >>out; $WAIT"
	wait_for has_lines 1
	kill -KILL "$worker"
	wait_for queue '.workers == []'
	problems_are stalled
}

@test "problems: the advice for a long job does not hide dead workers for a day" {
	ahead 0
	add a
	start_worker --no-newline -- sh -c "$WAIT"
	wait_for queue '.running | length == 1'
	ahead 65
	queue '.problems[0].advice[-1].command == "raft-each --warn-after=2h -g g"'
}

@test "problems: the advice for a failed job repeats no finished one" {
	add good bad
	expect_status 1 each --drain --no-newline -- sh -c 'grep -q good && echo >>out'
	raft-status --work -J | jq -r '.problems[0].advice[].command' >advice
	sh -e advice
	problems_are
	each --drain --newline -- sh -c 'cat >>again'
	[ "$(<again)" = bad ]
}

@test "problems: a job that was under way when the outage began does not hide it" {
	add good
	start_worker -j2 --tries=1000 --backoff=50ms,100ms --no-newline -- \
		sh -c "grep -q good || { $DOWN; }; touch began; $WAIT"
	wait_for test -e began
	add a b c
	wait_for has_lines 9
	touch go
	wait_for queue '.left == 3'
	wait_for problems_are outage
}

@test "problems: one dead receiver does not warn between its tries, nor during one" {
	ahead 0
	add a
	start_worker --tries=1000 --backoff=5h,5h --message --no-newline -- \
		sh -c '[ ! -s out ] || '"{ touch began; $WAIT; }; $DOWN"
	wait_for queue '.retrying[0].pid == null and .retrying[0].tries == 1'
	ahead 120
	problems_are
	raft-each -g g --waiting --retry
	wait_for test -e began
	problems_are
	touch go
	wait_for queue '.retrying[0].pid == null and .retrying[0].tries == 2'
	kill "$worker"
	ends_with 143 "$worker"
	ahead 600
	problems_are stalled
	queue '.problems[0] | (.text | test("without a worker; job .* 2 times")) and .message == "database is down"'
}

@test "problems: a command that cannot be started is named from its first run until one starts" {
	ahead 0
	add a b
	run -127 each --no-newline -- ./missing
	queue '.unstarted.message == "./missing: No such file or directory"'
	run -0 raft-status --work -v
	[[ $output == *"could not be started on $HOSTNAME: ./missing: "* ]]
	ahead 30
	run -127 each --no-newline -- ./missing
	raft-status --metrics=.
	grep -Ex 'raftkit_queue_stalled_seconds\{.*\} 18[0-9][0-9]' ./*.prom
	grep -Ex 'raftkit_queue_oldest_job_age_seconds\{.*\} 18[0-9][0-9]' ./*.prom
	[ "$(each --drain --no-newline -- cat)" = ab ]
	prints_nothing keys_of_jobs
	raft-status --metrics=.
	grep -x 'raftkit_queue_oldest_job_age_seconds{.*} 0' ./*.prom
}

@test "problems: a worker that is killed at each start is no progress" {
	local minutes
	ahead 0
	add a
	for minutes in 30 60; do
		: >out
		ahead "$minutes"
		start_worker --no-newline -- sh -c "echo >>out; $WAIT"
		wait_for has_lines 1
		kill "$worker"
		ends_with 143 "$worker"
	done
	ahead 95
	problems_are stalled
	queue '.problems[0].text | test("job .* was interrupted")'
}

@test "problems: a pause does not count as time without a success" {
	ahead 0
	add a
	each --drain --no-newline -- true
	raft-each -g g --pause
	add b c d
	ahead 300
	raft-each -g g --resume
	start_worker --no-newline -- sh -c "echo >>out; $WAIT"
	wait_for has_lines 1
	problems_are
}

@test "problems: the limit and the last success outlast their entries, and a restart" {
	ahead 0
	add a
	each --drain --warn-after=5h --no-newline -- true
	kept() {
		raft-dump -J --latest -k '@each-job/g/*' | jq -c '[.key, .time]'
		has_success | grep -o ' ok=[0-9]*'
	}
	kept >before
	has_lines 2 before
	raft-append -k other --print=none x
	each --drain --no-newline -- true
	raft-forget --yes --force --before "$(raft-append -k other y)"
	skewed "$PWD/ahead" raft-cluster restart 1
	wait_for queue '.warn_after_ms == 18000000'
	kept | diff before -
}

@test "problems: a client with some keys notes successes, sets the limit, and checks its job" {
	raft-cluster kill all
	RAFT_CLUSTER_DIR+=2
	SAFE=1 cluster_start 1
	raft-cert client -q --keys='jobs,g,g/*,sync' "$RAFT_TLS" own
	add a
	RAFT_TLS=$RAFT_TLS/own each --drain --warn-after=2h --no-newline -- true
	raft-status --work -J | holds '.warn_after_ms == 7200000'
	has_success

	export RAFT_TLS=$RAFT_TLS/own
	run -1 raft-once --every=1d sync -- false
	raft-once --force sync -- sh -c "echo >>out; $WAIT" 3>&- &
	wait_for has_lines 1
	run -2 raft-once --check sync
	[[ $output == 'RAFT CRITICAL - sync: the previous run failed: '* ]]
	touch go
	wait $!
	raft-once --check sync
}

@test "problems: a job stays failed while it runs again, except for raftkit_job_failed" {
	raft-once --every=1d sync -- true
	run -1 raft-once --force sync -- false
	raft-once --force sync -- sh -c "echo >>out; $WAIT" 3>&- &
	wait_for has_lines 1
	run -1 raft-status --work --metrics=.
	[[ $output == *'job sync: its previous run failed, '* ]]
	grep -x 'raftkit_job_failed{.*} 0' ./*.prom
	grep -x 'raftkit_job_problem{.*,name="sync",kind="failed"} 1' ./*.prom
	run -2 raft-once --check sync
	run -1 raft-once --check=1d sync
	touch go
	wait $!
	raft-once --check sync
	raft-status --metrics=.
	fails grep '^raftkit_job_problem.* 1' ./*.prom
}

@test "problems: --check names a run that hangs, and --check=DUR replaces that rule" {
	ahead 0
	raft-once --every=1d backup -- true
	ahead 1440
	raft-once --every=1d backup -- sh -c "echo >>out; $WAIT" 3>&- &
	wait_for has_lines 1
	ahead $((1440 + 839))
	raft-once --check backup
	ahead $((1440 + 841))
	run -2 raft-once --check backup
	[[ $output == 'RAFT CRITICAL - backup: takes too long: '* ]]
	raft-once --check=2d backup
}
