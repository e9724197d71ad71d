#!/usr/bin/env bats
# raft-each: jobs that fail or kill their worker, --failed, --retry, --drop, -j.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers

setup() {
	export OUT=$BATS_TEST_TMPDIR/out
	: >"$OUT"
}

# Each job of the key `jobs` is a script.
drain() { # [OPTION...]
	raft-each -g g -k jobs --drain "$@" --no-newline -- sh
}

# Start workers until one has drained the queue, as a service manager does. The jobs find their
# worker in $WORKER, and end it (137, 143) or its helper process (125). The last worker exits with 1
# for a failed job, unless that was set aside before it started.
drain_as_service() { # [OPTION...]
	for _ in {1..20}; do
		sh -c 'WORKER=$$ exec raft-each "$@"' sh \
			-g g -k jobs --drain "$@" --no-newline -- sh 3>&- && return 0
		case $? in
		1) return 0 ;;
		125 | 137 | 143) ;;
		*) return 1 ;;
		esac
	done
	return 1
}

failed() { # JQ-FILTER
	raft-each -g g --failed -J | jq -r "$1" | paste -sd,
}

# A job that was dropped keeps the record that says so.
keys_of_jobs() {
	raft-dump --latest -k '@each-job/*' -J | jq -r 'select(.data | test(" cancelled\n") | not).key' &&
		raft-dump --latest -k '@each-retry/*' &&
		raft-dump --latest -k 'g/failed/*'
}

@test "raft-each --failed: shows host, status or signal, time and the last message" {
	local first
	cluster_start 1
	first=$(raft-append -k jobs 'printf "one\n\033[1mtwo\r\n\n" >&2; exit 7')
	raft-append -k jobs --print=none 'echo fine >&2' 'kill -9 $$' 'seq 99999 >&2; printf %0300d 0 >&2; exit 1'
	run -1 --separate-stderr drain --message
	[[ $stderr == $'one\n\033[1mtwo\r\n\n'"raft-each: entry $first failed"*fine*$'\n99999\n'* ]]
	[ "$(failed .index)" = "$first,$((first + 2)),$((first + 3))" ]
	[ "$(failed '"\(.reason) \(.status) \(.signal)"')" = "status 7 7 null,signal 9 null 9,status 1 1 null" ]
	[ "$(failed .message)" = $'\033[1mtwo,null,'"$(printf %0200d 0)" ]
	run -0 raft-each -g g --failed
	[[ ${lines[0]} =~ ^INDEX\ +TIME\ +HOST\ +REASON\ +DATA\ +MESSAGE$ ]]
	[[ ${lines[1]} =~ $first\ +20[0-9T:.-]+Z\ +"$(uname -n)"\ +status\ 7\ .*'\x1b[1mtwo'$ ]]

	run -3 raft-each -g typo --failed
	run -125 raft-each -g '*' --drop --all
	run -125 raft-each -g g --drop --retry
	run -125 raft-each -g g --drop --all -k jobs
	run -125 raft-each --remove
	[[ $output == *'--remove takes only -g GROUP'* ]]
	run -3 raft-each -g g --drop "$first" 999
	[[ $output == *"no failed job 999"* ]]
	raft-each --drop "$first" -g g -- $((first + 3))
	[ "$(failed .data)" = 'kill -9 $$' ]
	raft-each -g g --drop --all
	prints_nothing keys_of_jobs
}

@test "raft-each: without --message, no output of a failed job is stored" {
	cluster_start 1
	raft-append -k jobs 'printf "%s-%s\n" pass word | tee /dev/stderr; exit 7'
	run drain --tries=2 --backoff=1ms
	[[ $output == *pass-word* ]]
	[ "$(failed '"\(.status) \(.host) \(.message)"')" = "7 $HOSTNAME null" ]
	run -1 grep -r pass-word "$RAFT_CLUSTER_DIR/1"
	run -125 raft-each --latest --message true
	[[ $output == *'--message needs -g GROUP and a command'* ]]
	run -125 raft-each -g g --remove --message
}

@test "raft-each: a background process that keeps standard error does not hold the worker" {
	cluster_start 1
	raft-append -k jobs '(until [ -e "$OUT.go" ]; do sleep 0.1; done; echo late >&2) &
		echo early >&2; exit 1'
	expect_status 1 drain --message 2>"$OUT.err" 3>&-
	[ "$(failed .message)" = early ]
	touch "$OUT.go"
	wait_for grep -x late "$OUT.err"
}

@test "raft-each --retry: puts a job back once, for this group alone" {
	local job='echo "$RAFT_INDEX $RAFT_KEY $RAFT_TIME" >>"$OUT"; [ -e "$OUT.$RAFT_INDEX" ]'
	local a b
	cluster_start 1
	a=$(raft-append -k jobs "$job") b=$(raft-append -k jobs "$job")
	expect_status 1 drain
	raft-each -g other --drain --no-newline -- true
	touch "$OUT.$a"
	for _ in 1 2 3; do raft-each -g g --retry 3>&- & done
	wait
	prints_nothing raft-each -g g --failed -J
	prints_nothing raft-each -g other --drain --no-newline -- cat
	# The jobs outlive their entries.
	raft-forget --yes --before="$((b + 1))"
	expect_status 1 drain -j3 --tries=2
	[ "$(failed .index)" = "$b" ]
	run -3 raft-each -g g --retry "$a"
	raft-forget --yes --force --before="$(raft-append x)"
	raft-each -g g --retry "$b"
	touch "$OUT.$b"
	drain --skip
	raft-each -g g --retry
	drain
	[ "$(sort -n "$OUT" | uniq -c | awk '{ print $1, $2, $3 }' | paste -sd,)" = "2 $a jobs,4 $b jobs" ]
	prints_nothing keys_of_jobs
	run -0 --separate-stderr raft-each -g new -k jobs --drain --no-newline -- cat
	[[ $stderr == *"forgotten entries are left out"* ]]
}

@test "raft-each --retry: killed before each thing that it sends, it repeats and loses nothing" {
	local n status=137
	needs_strace
	cluster_start 1
	for ((n = 1; status == 137; n++)); do
		raft-append -k jobs "[ -e \"\$OUT.$n\" ] && echo $n >>\"\$OUT\""
		expect_status 1 drain
		touch "$OUT.$n"
		status=0
		ASAN_OPTIONS=detect_leaks=0 strace -qqq -o /dev/null -e trace=sendto -e signal=none \
			-e inject=sendto:signal=KILL:when="$n" raft-each -g g --retry || status=$?
		drain
		raft-each -g g --retry
		drain
	done
	[ "$status" -eq 0 ]
	[ "$n" -gt 3 ]
	cmp "$OUT" <(seq $((n - 1)))
}

@test "raft-each --remove: keeps failed jobs, and the records of other groups" {
	local first
	cluster_start 1
	first=$(raft-append -k jobs false)
	raft-append -k jobs false
	expect_status 1 drain
	expect_status 1 raft-each -g g/sub -k jobs --drain --no-newline -- sh
	raft-each -g g/sub --retry
	raft-each -g g --retry "$first"
	raft-each -g g --remove --force
	[ "$(keys_of_jobs | grep -c g/sub/)" -eq 4 ]
	raft-each -g g/sub --remove --force
	[ "$(raft-dump --latest --raw -k 'g/failed/*')" = false ]
	raft-each -g g --drop --all
	prints_nothing keys_of_jobs
}

@test "raft-each --retry: does not repeat what a new group of that name has done" {
	cluster_start 1
	raft-append -k jobs '[ -e "$OUT.up" ] && echo sent >>"$OUT"' false
	expect_status 1 drain
	raft-each -g g --remove
	touch "$OUT.up"
	expect_status 1 drain
	[ "$(failed '"\(.reason): \(.data)"')" = 'status 1: false' ]
	raft-each -g g --retry
	expect_status 1 drain
	[ "$(cat "$OUT")" = sent ]
}

@test "raft-each --retry: a group that works on such jobs does not stand still" {
	local before
	cluster_start 1
	raft-append -k jobs false
	expect_status 1 drain
	before=$(raft-dump --latest -k @each/g --format=%i)
	raft-each -g g --retry
	expect_status 1 drain
	[ "$(raft-dump --latest -k @each/g --format=%i)" -gt "$before" ]
}

@test "raft-each: a job that kills its worker is set aside, and no other job is" {
	local options poison
	cluster_start 1
	for options in '-j1 $WORKER' '-j1 $PPID' '-j3 $WORKER'; do
		: >"$OUT"
		poison="echo poison >>\"\$OUT\"; kill -9 ${options#* }; sleep 1000"
		{
			seq -f 'echo %g >>"$OUT"' 20
			# With -j, this one still runs when the worker is killed.
			echo 'sleep 0.3; echo 21 >>"$OUT"'
			echo "$poison"
			seq -f 'echo %g >>"$OUT"' 22 30
		} | raft-append -k jobs --print=none
		drain_as_service "${options% *}" --ttl=5s
		[ "$(grep -c poison "$OUT")" -le 3 ]
		grep -v poison "$OUT" | sort -nu | cmp - <(seq 30)
		[ "$(failed '"\(.reason): \(.data)"')" = "worker lost: $poison" ]
		raft-each -g g --drop --all
	done
}

@test "raft-each: a stopped worker uses up no try, but a job cannot stop workers for ever" {
	cluster_start 1
	raft-append -k jobs 'echo >>"$OUT"; kill "$WORKER"; sleep 1000'
	drain_as_service
	[ "$(wc -l <"$OUT")" -eq 10 ]
	[ "$(failed .reason)" = "worker stopped" ]
}

@test "raft-each: the next worker continues the count of tries" {
	cluster_start 1
	raft-append -k jobs 'echo >>"$OUT"
		[ "$(wc -l <"$OUT")" -ne 3 ] || { kill -9 "$WORKER"; sleep 1000; }; exit 1'
	drain_as_service --tries=3
	[ "$(wc -l <"$OUT")" -eq 4 ]
	[ "$(failed .reason)" = "status 1" ]
}

@test "raft-each -j: runs that many at a time, and returns them all when it is stopped" {
	local worker status=0
	cluster_start 1
	run -125 raft-each -g g -j0 --no-newline -- true
	run -125 raft-each --latest -j2 -- true
	run -125 --separate-stderr raft-each -g @g -j4 --no-newline -- true
	[ "$(grep -c reserved <<<"$stderr")" -eq 1 ]
	seq 5 | raft-append -k jobs --print=none
	raft-each -g g -k jobs -j3 --ttl=1h --no-newline -- sh -c 'echo $$ >>"$OUT"; exec sleep 1000' 3>&- &
	worker=$!
	wait_for eval '[ "$(wc -l <"$OUT")" -eq 3 ]'
	kill "$worker"
	wait "$worker" || status=$?
	[ "$status" -eq 143 ]
	[ "$(wc -l <"$OUT")" -eq 3 ]
	[ "$(raft-each -g g -k jobs -j3 --drain --no-newline -- awk 1 | sort | paste -sd,)" = 1,2,3,4,5 ]
	prints_nothing keys_of_jobs
}

@test "raft-each --latest: skips the versions that became outdated during a run" {
	local worker
	cluster_start 1
	raft-append -k a 0
	raft-append -k b 0
	raft-each --latest -- sh -c 'echo "$RAFT_KEY$(cat)" >>"$OUT"
		until [ -e "$OUT.go" ]; do sleep 0.1; done' 3>&- &
	worker=$!
	wait_for test -s "$OUT"
	seq 10 | raft-append -k a --print=none
	seq 5 | raft-append -k b --print=none
	touch "$OUT.go"
	wait_for grep -x a10 "$OUT"
	raft-append -k c 1
	wait_for grep -x c1 "$OUT"
	kill "$worker"
	[ "$(paste -sd, "$OUT")" = a0,b5,a10,c1 ]
}

@test "raft-each: --message quotes no background process of an earlier job, but copies its output" {
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	raft-append -k jobs --print=none \
		'(until [ -e began ]; do sleep 0.1; done; echo first job >&2; touch wrote) &' \
		'touch began; until [ -e wrote ]; do sleep 0.1; done; exit 1' 'echo own >&2; exit 1'
	run -1 --separate-stderr raft-each -q -k jobs -g g --message --newline --drain -- sh
	[[ $stderr == 'first job'* ]]
	[ "$(raft-each -g g --failed -J | jq -c .message | xargs)" = 'null own' ]
}
