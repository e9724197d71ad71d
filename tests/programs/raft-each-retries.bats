#!/usr/bin/env bats
# raft-each: broken hosts, bad jobs, and jobs that wait for a try.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load queue

requests() {
	curl -fsS "$(url_of 1)/metrics" |
		awk '/^raftkit_http_requests_total/ { n += $NF } END { print n }'
}

waiting() { # JQ-FILTER
	raft-each -g g --waiting -J | jq -r "$1" | paste -sd,
}

# Until the position has passed a job, the next worker would fetch that job again.
has_postponed() { # COUNT
	[ "$(grep -c '; try 2 of' log)" -ge "$1" ] &&
		queue ".position > $(raft-dump -k jobs -n 1 --format=%i)"
}

# Let the jobs of the group fail once, and wait for DUR.
postpone() { # COUNT DUR
	start_worker --tries=10 --backoff="$2" --batch="$1" --message --newline -- \
		sh -c 'echo down >&2; exit 1' 2>log
	wait_for has_postponed "$1"
	kill "$worker"
	ends_with 143 "$worker"
}

metric() { # NAME
	raft-status --metrics=.
	awk -v name="raftkit_queue_$1{" 'index($0, name) == 1 { print $2 }' ./*.prom
}

# A sound worker that runs one job until the file `go` is there.
start_busy_worker() {
	add long
	start_worker --no-newline -- sh -c "read -r job; echo \$job >>sound; $WAIT"
	wait_for test -s sound
}

@test "brake: beside a sound host, a broken one sets no job aside with --backoff" {
	start_worker --tries=2 --backoff=100ms --no-newline -- sh -c 'awk 1 >>out; sleep 0.1'
	wait_for queue '.workers | length == 1'
	start_worker --tries=2 --backoff=100ms -j2 --no-newline -- sh -c 'echo >>broken; exit 1'
	wait_for queue '.workers | length == 3'
	seq 30 | add
	wait_for queue '.left == 0'
	[ -s broken ]
	sort -n out | cmp - <(seq 30)
	queue '.failed == 0 and any(.workers[]; .failing)'
	raft-status --work | grep "x3; failing: $(uname -n)"
}

@test "brake: a host that breaks sets aside a job for each slot, and works again when repaired" {
	start_worker -j4 --no-newline -- sh -c 'sleep 0.2; echo >>sound'
	start_worker -j4 --no-newline -- sh -c '[ ! -e broken ] && sleep 0.2 && echo >>other'
	wait_for queue '.workers | length == 8'
	seq 40 | add
	wait_for queue '.left == 0'
	touch broken
	seq 60 | add
	wait_for queue '.left == 0'
	queue '.failed <= 4 + 5 and any(.workers[]; .failing)'
	rm broken
	: >other
	seq 1000 | add
	wait_for has_lines 20 other
}

@test "brake: a failing host leaves a job's last try to a sound one, once" {
	start_busy_worker
	add bad1 bad2 bad3 bad4 bad5 bad6 bad7 good
	start_worker --no-newline -- sh -c 'read -r job; echo $job >>out; [ $job = good ]' 2>said
	wait_for grep good out
	[ "$(head -n 8 out | xargs)" = 'bad1 bad2 bad3 bad4 bad5 bad6 bad7 good' ]
	touch go
	wait_for queue '.left == 0'
	# The first was set aside at once. Each other one had one more run, on any host.
	[ "$(cat out sound | grep bad | sort | uniq -c | awk '{ print $1 }' | xargs)" = '1 2 2 2 2 2 2' ]
	grep 'so another gets the last try' said
}

@test "brake: with --tries=1 a job runs once, also beside a sound host" {
	start_busy_worker
	add bad1 bad2 bad3
	start_worker --tries=1 --no-newline -- sh -c 'awk 1 >>out; exit 1' 2>/dev/null
	wait_for has_lines 3
	touch go
	wait_for queue '.left == 0 and .failed == 3'
	[ "$(cat out sound | xargs)" = 'bad1 bad2 bad3 long' ]
}

@test "brake: with --tries=2 a failing host leaves the second try to a sound one" {
	start_busy_worker
	add a b c
	start_worker --tries=2 --no-newline -- sh -c 'awk 1 >>out; exit 1' 2>/dev/null
	wait_for grep c out
	touch go
	wait_for queue '.left == 0 and .failed == 0'
	[ "$(xargs <out), $(sort sound | xargs)" = 'a b c, a b c long' ]
}

@test "brake: bad jobs only delay a good one while the sound host is busy" {
	start_busy_worker
	{ seq 6 && echo good; } | add
	start_worker -j4 --no-newline -- sh -c 'read -r job; [ $job = good ] && touch good' 2>/dev/null
	PATIENCE=100 wait_for test -e good
}

@test "brake: bad jobs only delay a good one while the sound host retries a long job" {
	add long
	expect_status 1 each --drain --no-newline -- false
	raft-each -g g --retry
	start_worker --no-newline -- sh -c "echo >sound; $WAIT"
	wait_for test -s sound
	{ seq 6 && echo good; } | add
	start_worker -j4 --no-newline -- sh -c 'read -r job; [ $job = good ] && touch good' 2>/dev/null
	PATIENCE=100 wait_for test -e good
}

@test "waiting: --failed INDEX exits 3 for a job that only waits" {
	local index
	index=$(raft-append -k jobs a)
	postpone 1 1h
	run -3 raft-each -g g --failed "$index"
	[[ $output == *"has no failed job $index"* ]]
}

@test "waiting: a job that has not run is withdrawn as the hints say" {
	local index
	raft-each -g g -k jobs --drain --no-newline -- true
	index=$(raft-append -k jobs mistake)
	run -3 raft-each -g g --drop "$index"
	[[ $output == *--cancel* ]]
	run -3 raft-append --cancel "$index"
	[[ $output == *'raft-each --cancel'* ]]
	raft-each -g g --cancel "$index"
	prints_nothing raft-each -q -g g -k jobs --drain --no-newline -- cat
}

@test "brake: a sound host that has met a bad job still gets the jobs of a broken one" {
	start_worker --no-newline -- sh -c "read -r job; [ \$job != bad ] && $WAIT"
	add bad
	wait_for queue '.workers[0].failing'
	start_worker --no-newline -- sh -c 'echo >>out; exit 1' 2>/dev/null
	seq 30 | add
	wait_for has_lines 20
	touch go
	wait_for queue '.left == 0'
	queue '.failed <= 2'
}

# If a worker dies before it has reported a success, the job runs again.
# bats test_tags=full
@test "waiting: wherever its worker is killed, a postponed job succeeds once or twice" {
	local n status=137 runs
	local options=(-k jobs --ttl=3s --tries=2 --backoff=1ms --drain --no-newline --
		sh -c '! mkdir "failed-$0" 2>/dev/null && echo "$RAFT_IF" >>"runs-$0"')
	needs_strace
	add job
	for ((n = 1; status == 137; n++)); do
		status=0
		ASAN_OPTIONS=detect_leaks=0 strace -qqq -o /dev/null -e trace=sendto -e signal=none \
			-e inject="sendto:signal=KILL:when=$n" \
			raft-each -g "g$n" "${options[@]}" "$n" || status=$?
	done
	[ "$status" -eq 0 ]
	[ "$n" -gt 5 ] # A join, three takes and a leave.
	seq $((n - 1)) | xargs -P 16 -I{} raft-each -g g{} "${options[@]}" {}
	while ((--n > 0)); do
		runs=$(wc -l <"runs-$n")
		[[ $runs == [12] ]]
	done
	prints_nothing keys_of_jobs
}

@test "waiting: jobs that are due take turns" {
	seq 12 | add
	start_worker --tries=1000 --backoff=1ms,1ms --no-newline -- \
		sh -c 'awk 1 >>out; sleep 0.2; exit 1' 2>/dev/null
	all_ran_twice() { [ "$(sort out | uniq -d | wc -l)" -eq 12 ]; }
	wait_for all_ran_twice
}

@test "waiting: a hurried job keeps its count of tries, and an erased one does not wait" {
	local erased
	erased=$(raft-append -k jobs secret)
	add a
	postpone 2 1h
	raft-forget --yes --erase "$erased"
	raft-each -g g --waiting --retry
	expect_status 1 each --drain --tries=2 --backoff=1h --no-newline -- sh -c 'cat >>out; exit 1'
	[ "$(<out) $(failed .data)" = 'a a' ]
	raft-each -g g --drop --all
	prints_nothing keys_of_jobs
}

@test "brake: with --backoff, a bad job runs exactly as often as --tries says" {
	start_worker --tries=3 --backoff=100ms --no-newline -- sh -c 'echo >>out; exit 1' 2>/dev/null
	start_worker --tries=3 --backoff=100ms --no-newline -- sh -c 'echo >>out; exit 1' 2>/dev/null
	wait_for queue '.workers | length == 2'
	seq 5 | add
	wait_for queue '.left == 0 and .failed == 5'
	[ "$(wc -l <out)" -eq 15 ]
}

@test "brake: a worker that is alone is not slowed, and tries no job twice" {
	{ seq 300 && echo good; } | add
	start_worker -q --no-newline -- sh -c 'read -r job; echo >>out; [ $job = good ]' 2>said
	wait_for queue '.left == 0 and .failed == 300 and .workers[0].failing == false'
	[ "$(wc -l <out)" -eq 301 ]
	fails grep -v 'kept as' said
	add bad bad
	wait_for queue '.workers[0].failing'
}

@test "brake: after an outage, all hosts work on the jobs that wait" {
	local host
	touch down
	for host in a b c; do
		start_worker --tries=20 --backoff=1s,2s --no-newline -- \
			sh -c "[ ! -e down ] && sleep 0.5 && echo $host >>out" 2>/dev/null
	done
	wait_for queue '.workers | length == 3'
	seq 45 | add
	wait_for queue 'all(.workers[]; .failing)'
	rm down
	wait_for queue '.left == 0 and .failed == 0'
	[ "$(sort -u out | xargs)" = 'a b c' ]
}

@test "waiting: jobs that are always due do not hold back a new one" {
	{ seq 100 && echo good; } | add
	start_worker --tries=1000 --backoff=1ms,1ms --no-newline -- sh -c 'grep good >>out' 2>/dev/null
	wait_for has_lines 1
	queue '.failed == 0'
}

@test "waiting: a job gets the try that it was promised, from a worker with fewer" {
	seq 5 | add
	postpone 5 1s
	each --drain --no-newline -- sh -c 'awk 1 >>out'
	sort out | cmp - <(seq 5)
	prints_nothing keys_of_jobs
}

@test "waiting: a pause stops the further tries of a job, which keeps them" {
	add a
	start_worker --tries=3 --no-newline -- sh -c "echo >>out; $WAIT; exit 1" 2>said
	wait_for has_lines 1
	raft-each -g g --pause
	touch go
	wait_for grep 'is paused' said
	[ "$(wc -l <out) $(metric paused)" = '1 1' ]
	raft-each -g g --resume
	wait_for queue '.failed == 1'
	[ "$(wc -l <out) $(metric paused)" = '3 0' ]
}

@test "waiting: jobs are listed, hurried and dropped by their index" {
	local a b
	a=$(raft-append -k jobs a)
	b=$(raft-append -k jobs b)
	add c
	postpone 3 1h
	[ "$(waiting '[.data, .key, .reason, .message] | join(" ")')" = \
		'a jobs status 1 down,b jobs status 1 down,c jobs status 1 down' ]
	[ "$(waiting '.time[:19] + "Z" | fromdate > now + 3000')" = true,true,true ]
	[ "$(raft-each -g g --waiting -J "$b" | jq -r .data)" = b ]
	# Without an index, these are about the jobs that are set aside.
	prints_nothing failed .data
	raft-each -g g --retry
	raft-each -g g --drop --all
	run -3 raft-each -g g --drop "$a" 9999
	[ "$(waiting .data)" = a,b,c ]

	start_worker --no-newline -- sh -c 'cat >>out'
	raft-each -g g --drop "$a"
	raft-each -g g --retry "$b"
	wait_for queue '.left == 1'
	[ "$(<out) $(waiting .data)" = 'b c' ]
	run -3 raft-each -g g --waiting "$b"
	run -125 raft-each -g g --waiting --pause
}

@test "waiting: --waiting hurries or drops all of them with few requests, and no failed job" {
	local before
	add aside
	expect_status 1 each --drain --no-newline -- false
	seq 300 | add
	postpone 300 1h
	before=$(requests)
	run -0 raft-each -g g --waiting --retry
	[ "$output" = 'raft-each: 300 jobs put back' ]
	[ $(($(requests) - before)) -le 20 ]
	before=$(requests)
	each --drain --no-newline -- sh -c 'awk 1 >>out'
	cmp out <(seq 300)
	[ $(($(requests) - before)) -le $((4 * 300)) ]

	seq 300 | add
	postpone 300 1h
	before=$(requests)
	raft-each -g g --waiting --drop --all
	[ $(($(requests) - before)) -le 20 ]
	queue '.left == 0'
	[ "$(failed .data)" = aside ]
}

@test "waiting: a slow try that fails again takes two requests" {
	local before
	seq 40 | add
	postpone 40 1h
	raft-each -g g --waiting --retry
	before=$(requests)
	start_worker --tries=10 --backoff=1h --no-newline -- sh -c 'sleep 0.11; exit 1' 2>again
	wait_for has_lines 40 again
	[ $(($(requests) - before)) -le $((2 * 40 + 20)) ]
}

@test "waiting: a job that is not due is no stall, but one that is due is" {
	add a
	postpone 1 1h
	sleep 1
	[ "$(metric stalled_seconds)" -eq 0 ]
	raft-each -g g --waiting --retry
	has_stalled() { [ "$(metric stalled_seconds)" -ge 1 ]; }
	wait_for has_stalled
}

@test "waiting: a worker does not download the data of jobs that are not due" {
	local bytes
	for _ in {1..20}; do printf '%0100000d\n' 0; done | add
	postpone 20 1h
	add new
	strace -D -f -o calls -e trace=recvfrom raft-each -g g -k jobs --no-newline -- sh -c 'awk 1 >>out' 3>&- &
	wait_for has_lines 1
	bytes=$(awk '$NF ~ /^[0-9]+$/ { n += $NF } END { print n }' calls)
	[ "$bytes" -gt 1000 ]
	[ "$bytes" -lt 100000 ]
}

@test "failed jobs: a worker's start does not download them" {
	local bytes
	seq -f %01000.0f 2000 | add
	expect_status 1 each --batch=500 --drain -- false 2>/dev/null
	add new
	strace -f -o calls -e trace=recvfrom raft-each -g g -k jobs --drain --no-newline -- true
	bytes=$(awk '$NF ~ /^[0-9]+$/ { n += $NF } END { print n }' calls)
	[ "$bytes" -gt 1000 ]
	[ "$bytes" -lt 30000 ]
}

@test "waiting: beside many of them, slots that read them in turn drain the group" {
	seq 1100 | add
	postpone 1100 1h
	raft-each -g g --waiting --retry
	each -j3 --drain --no-newline -- sh -c 'awk 1 >>out'
	sort -n out | cmp - <(seq 1100)
	prints_nothing keys_of_jobs
}

@test "retry: a job whose data were corrected keeps its key and time" {
	local index work='echo "$RAFT_KEY $RAFT_TIME" >>out; grep ^v'
	index=$(raft-append -k jobs 1.4)
	expect_status 1 each --drain --no-newline -- sh -c "$work"
	raft-append -k "g/failed/$index" v1.4
	[ "$(failed .key)" = jobs ]
	raft-each -g g --retry
	[ "$(each --drain --no-newline -- sh -c "$work")" = v1.4 ]
	[ "$(uniq -c out | awk '{ print $1, $2 }')" = '2 jobs' ]
}

@test "no-retry-on: only these statuses end the tries, also of a job that was put back" {
	local work=(raft-each -g g -k jobs --drain --tries=2 '--no-retry-on=3,4' --no-retry-on=5
		--message --newline -- sh -c 'read -r n; echo $n >>ran; echo "no $n" >&2; exit $n')
	add 3 4 5 6
	expect_status 1 "${work[@]}"
	[ "$(xargs <ran)" = '3 4 5 6 6' ]
	raft-each -g g --retry
	expect_status 1 "${work[@]}"
	[ "$(sort ran | xargs)" = '3 3 4 4 5 5 6 6 6 6' ]
	[ "$(raft-each -g g --failed -J | jq -r '.status, .message' | xargs)" = \
		'3 no 3 4 no 4 5 no 5 6 no 6' ]
}

@test "no-retry-on: a whole batch fails without a backoff" {
	add a b c
	expect_status 1 raft-each -g g -k jobs --drain --batch=3 --tries=9 --backoff=1ms --no-retry-on=3 \
		-- sh -c 'xargs >>ran; exit 3'
	[ "$(cat ran)" = 'a b c' ]
	[ "$(raft-each -g g --failed -J | jq -r .data | xargs)" = 'a b c' ]
}

@test "no-retry-on: a job that has waited fails for good" {
	add a
	expect_status 1 raft-each -g g -k jobs --drain --tries=9 --backoff=1ms --no-retry-on=2 \
		--no-newline -- sh -c 'echo >>ran; exit $(wc -l <ran)'
	raft-each -g g --failed -J | holds '.status == 2'
	prints_nothing raft-each -g g --waiting -J
}

@test "no-retry-on: the host does not count as failing" {
	add a b c
	expect_status 1 raft-each -g g -k jobs --drain --no-retry-on=1 --no-newline -- false
	raft-dump --raw -k @each/g >heads
	fails grep failures= heads
	add d e f
	expect_status 1 raft-each -g g -k jobs --drain --no-newline -- false
	raft-dump --raw -k @each/g | grep failures=
}

@test "no-retry-on: it needs a group, and statuses of failure" {
	local word
	for word in --latest --table; do
		run -125 raft-each "$word" --drain --no-retry-on=3 --no-newline -- true
		[[ $output == *'--no-retry-on needs -g'* ]]
	done
	for word in '' 0 256 '3,' x; do
		run -125 raft-each -g g --drain --no-retry-on="$word" --no-newline -- true
	done
}
