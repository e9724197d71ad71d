#!/usr/bin/env bats
# raft-each --keep-output, --runs, --output and --result; --max-wait and --all; delayed jobs.

# shellcheck disable=SC2016,SC2154 # The command's own shell expands them; the helpers set these.

load helpers
load each

begin() { # COUNT [OPTION...]
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start "$@"
}

# Run the jobs with sh.
drain() { # [OPTION...]
	raft-each -q -g g -k jobs --drain --no-newline "$@" -- sh
}

runs_as() { # JQ-FILTER [ARGUMENT...]
	raft-each -g g --runs -J "${@:2}" | jq -r "$1" | paste -sd,
}

is_in() { # STATE INDEX
	[ "$(raft-each -g g --list -J "$2" | jq -r '"\(.index) \(.state)"')" = "$2 $1" ]
}

@test "--keep-output: each try has a row, and the last one its outputs" {
	local good bad killed
	begin 1
	good=$(raft-append -k jobs 'echo out; echo err >&2; sleep 0.1')
	bad=$(raft-append -k jobs 'echo x >>tries; cat tries; echo why >&2; exit 3')
	killed=$(raft-append -k jobs 'kill -9 $$')
	expect_status 1 drain --keep-output --tries=2 >journal 2>&1
	grep -x out journal
	grep -x err journal
	[ "$(runs_as '"\(.index) \(.state) \(.status) \(.try)"')" = \
		"$good done 0 1,$bad failed 3 1,$bad failed 3 2,$killed failed 137 1,$killed failed 137 2" ]
	raft-each -g g --runs -J "$good" | holds ".host == \"$HOSTNAME\" and .took_ms >= 100"
	[[ $(raft-each -g g --runs) == *RUN*INDEX*BEGAN*HOST*TOOK*STATE*STATUS*TRY* ]]
	run -0 --separate-stderr raft-each -g g --output "$bad"
	[ "$output/$stderr" = $'x\nx/why' ]
	# Although both outputs of the worker were one file.
	[ "$(raft-each -g g --result "$good" 2>&1)" = out ]
	run -1 --separate-stderr raft-each -g g --result "$bad"
	[ "$output/$stderr" = "/raft-each: job $bad has failed: status 3" ]
	raft-each -g g --failed -J "$bad" | holds '.message == "why"'
	prints_nothing raft-dump --latest -k '@run/*'
	prints_nothing raft-each -g g --runs --since="@$((EPOCHSECONDS + 5))"
}

@test "--keep-output: any bytes are kept, and a result that was cut is refused" {
	local size job
	begin 1
	head -c 600000 /dev/urandom >bytes
	for size in 0 1 262143 262144 262145 600000; do
		job=$(raft-append -k jobs "head -c $size bytes; head -c $size bytes >&2")
		drain --keep-output=256KiB >passed 2>/dev/null
		head -c "$size" bytes | cmp - passed
		raft-each -q -g g --output "$job" >out 2>errors
		tail -c 262144 passed | cmp - out
		cmp out errors
		expect_status $((size > 262144 ? 7 : 0)) raft-each -g g --result "$job" >result
		if ((size > 262144)); then [ ! -s result ]; else cmp result passed; fi
	done
	raft-each -g g --output "$job" 2>&1 | grep -a 'the first 337856 bytes of standard output'
}

@test "--keep-output: nothing is stored unless it is asked for" {
	local plain bare
	begin 1
	plain=$(raft-append -k jobs 'echo se""cret; echo se""cret >&2')
	drain
	run -0 raft-each -g g --runs
	[[ $output == *'only with --keep-output' ]]
	bare=$(raft-append -k jobs 'echo se""cret; echo se""cret >&2; exit 0')
	raft-append -k jobs 'echo se""cret >&2; exit 1'
	expect_status 1 drain --keep-output=0
	[ "$(runs_as .state)" = done,failed ]
	run -3 raft-each -g g --result "$plain"
	run -3 raft-each -g g --result "$bare"
	run -3 raft-each -g g --output "$bare"
	run -3 raft-each -g typo --runs
	run -3 raft-each -g g --runs 9999
	fails grep secret <(raft-dump -J -k '@*')
}

@test "--keep-output: the options are checked" {
	local words
	for words in '--keep-output=257KiB --arg true' '--keep-output --batch=2 true' \
		'--keep-output --list' '--result' '--output 1 2' '--runs --all' '--list --max-wait=1s' \
		'--list --since=1h' '--cancel 1 -k jobs' '--await --all 1'; do
		# shellcheck disable=SC2086 # They are several words.
		run -125 raft-each -e 127.0.0.1:1 -g g $words
		[[ $output == *--help* ]]
	done
}

@test "--output: an earlier try, or an earlier job's process, does not stand in for the last run" {
	local job next
	begin 1
	job=$(raft-append -k jobs 'echo first; [ -e again ]')
	expect_status 1 drain --keep-output
	touch again
	raft-each -q -g g --retry
	drain
	run -3 raft-each -g g --output "$job"
	run -3 raft-each -g g --result "$job"

	raft-append -k jobs '(until [ -e go ]; do sleep 0.05; done; echo late; touch gone) &'
	next=$(raft-append -k jobs 'touch go; until [ -e gone ]; do sleep 0.05; done; echo own')
	drain --keep-output
	[ "$(raft-each -g g --result "$next")" = own ]
}

@test "--output: a run from before a retry, or of a removed group, does not stand in either" {
	local good bad
	begin 1
	good=$(raft-append -k jobs 'echo old')
	bad=$(raft-append -k jobs 'echo first; exit 1')
	expect_status 1 drain --keep-output --tries=1
	raft-each -g g --retry
	[ "$(raft-each -g g --output "$bad")" = first ]
	expect_status 1 drain --tries=1
	expect_status 3 raft-each -g g --output "$bad"
	raft-each -g g --retry
	expect_status 1 drain --keep-output --tries=1
	[ "$(raft-each -g g --output "$bad")" = first ]
	raft-each -g g --drop "$bad"
	raft-each -g g --remove
	expect_status 1 drain --tries=1
	expect_status 3 raft-each -g g --result "$good"
	[ "$(runs_as .index "$good")" = "$good" ]
	raft-each -g g --remove --force
	drain --keep-output --tries=1 || :
	[ "$(raft-each -g g --result "$good")" = old ]
}

@test "--message: a batch has one only if its entries have the same key" {
	local mixed same
	begin 1
	fail() {
		expect_status 1 raft-each -q -g g -k 'in/*' --drain --batch=2 --message --tries=1 -- \
			sh -c 'echo "bad row: $(tail -n 1)" >&2; exit 1'
	}
	mixed=$(raft-append -k in/one own)
	raft-append -k in/two secret
	fail
	raft-each -g g --failed -J "$mixed" | holds '.message == null'
	same=$(raft-append -k in/one first second | head -n 1)
	fail
	raft-each -g g --failed -J "$same" | holds '.message == "bad row: second"'
}

@test "--keep-output: a stalled reader of the output costs neither the lease nor the result" {
	local job
	begin 1
	mkfifo pipe
	job=$(raft-append -k jobs 'echo >>runs; head -c 100000 /dev/zero; touch ended')
	drain --keep-output=100000 --ttl=3s >pipe 3>&- &
	exec 6<pipe
	wait_for test -e ended
	sleep 4
	[ "$(wc -c <&6)" = 100000 ]
	wait $!
	[ "$(wc -l <runs) $(raft-each -g g --result "$job" | wc -c)" = '1 100000' ]
}

@test "--keep-output: a worker that was frozen does not change the result" {
	local job
	begin 1
	job=$(raft-append -k jobs 'echo $WHO; touch $WHO; until [ -e go ]; do sleep 0.05; done')
	WHO=frozen start_worker -g g -k jobs --keep-output --ttl=3s --no-newline -- sh 2>said
	wait_for test -e frozen
	kill -STOP "$worker"
	touch go
	WHO=other drain --keep-output
	kill -CONT "$worker"
	wait_for grep -q 'is not kept' said
	[ "$(raft-each -g g --result "$job")" = other ]
	[ "$(runs_as .state)" = 'done' ]
}

@test "--result: each job has its own across a killed leader, and no key is left" {
	local all job
	begin 3
	mapfile -t all < <(seq -f 'echo %g >>"$OUT"; echo $RAFT_INDEX' 60 | raft-append -k jobs)
	drain --keep-output -j3 --ttl=1m >/dev/null 3>&- &
	wait_for test -s "$OUT"
	raft-cluster kill leader
	wait $!
	for job in "${all[@]}"; do [ "$(raft-each -g g --result "$job")" = "$job" ]; done
	[ "$(runs_as .index | tr , '\n' | sort -u | wc -l)" = 60 ]
}

@test "--runs: a repeated entry counts once, and a malformed one or another group's not at all" {
	local data
	begin 1
	drain
	for data in '{"end":"done","try":1,"stdout":2}\nok' '{"end":"done","try":1,"stdout":2}\nok' \
		'{"end":"done","stdout":1}\né' '{"end":"done","stdout":9}\nshort' '{"end":"what"}\n' x ''; do
		printf '%b' "$data" | curl -fsS -T - "$(url_of 1)/v1/keys/@run/each/g/1?reserved"
	done
	printf '{"end":"done"}\n' | curl -fsS -T - "$(url_of 1)/v1/keys/@run/each/g/sub/1?reserved"
	printf '{"end":"lost","host":"\\u001b[2J"}\n' | curl -fsS -T - "$(url_of 1)/v1/keys/@run/each/g/2?reserved"
	[ "$(runs_as '"\(.index) \(.state)"')" = '1 done,2 lost' ]
	[[ $(raft-each -g g --runs) == *'\x1b[2J'* ]]
}

@test "--keep-output: erasing a job erases its runs, and erasing a run the job's message" {
	local job other
	begin 1
	job=$(raft-append -k jobs --in=1ms 'echo secret1; echo secret1 >&2; exit 1')
	other=$(raft-append -k jobs 'echo se""cret2 >&2; exit 1')
	drain --keep-output || true
	wait_for eval "drain --keep-output; is_in failed $job"
	raft-forget --yes --erase "$job" "$(runs_as .run "$other")"
	fails grep -r 'secret[12]' <(raft-dump -J -k '@*') <(raft-dump -J)
	run -3 raft-each -g g --output "$other"
}

@test "--keep-output: a limited client has the runs of its own jobs, and no others" {
	local own others
	SAFE=1 begin 1
	raft-cert -q client "$RAFT_TLS" web --keys='web/*'
	web() { RAFT_TLS=$RAFT_TLS/web "$@"; }
	others=$(raft-append -k db/jobs secret)
	raft-each -g web/g -k db/jobs --keep-output --drain --arg -- echo
	raft-once --keep-output db/job -- echo secret
	raft-each -q -g web/g -k web/jobs --new-key --drain --keep-output=0 --arg -- true
	own=$(web raft-append -k web/jobs --in=1ms mine)
	RAFT_TLS=$RAFT_TLS/web start_worker -g web/g -k web/jobs --keep-output --arg -- echo
	[ "$(web raft-each -g web/g --result "$own")" = mine ]
	web raft-each -g web/g --runs -J | holds ".index != $others"
	run -3 web raft-each -g web/g --output "$others"
	web raft-once --keep-output web/job -- echo mine
	[ "$(web raft-once --output web/job)" = mine ]
	[ "$(web raft-once --runs -J | jq -r .name)" = web/job ]
	run -8 web raft-once --output db/job
	fails grep secret <(web raft-dump -J -k '@run/*')
}

@test "delayed job: the index of raft-append serves before, during and after its run" {
	local job plain bad far
	begin 1
	far=$(raft-append -k jobs --in=1h 'echo never') plain=$(raft-append -k jobs true)
	job=$(raft-append -k jobs --in=1s 'echo 42') bad=$(raft-append -k jobs --in=1s '[ -e again ]')
	run -124 raft-each -g g -k jobs --await --max-wait=200ms "$job"
	run -3 raft-each -g g --result "$job"
	prints_nothing raft-dump --latest -k '@each*'
	raft-each -g g -k jobs --result "$job" >result 3>&- &
	waiter=$!
	start_worker -g g -k jobs --keep-output --no-newline -- sh
	wait "$waiter"
	[ "$(<result)" = 42 ]
	run -1 raft-each -g g --await "$plain" "$job" "$bad"
	[ "$output" = "raft-each: job $bad has failed: status 1" ]
	[ "$(raft-each -g g --list -J "$bad" "$job" "$far" "$plain" | jq -r '"\(.index) \(.state)"' | paste -sd,)" = \
		"$far delayed,$plain done,$job done,$bad failed" ]
	raft-each -g g --list -J "$far" | holds '.data == "echo never"'
	[ "$(raft-each -g g --output "$job") $(runs_as .index "$job")" = "42 $job" ]
	run -7 raft-each -g g --cancel "$job"
	touch again
	raft-each -g g --retry "$bad"
	raft-each -g g --await "$bad"
	run -124 raft-each -g g --result --max-wait=100ms "$far"
	raft-each -g g --cancel "$far"
	raft-each -g g --cancel "$far"
	is_in cancelled "$far"
	run -1 raft-each -g g --result "$far"
}

@test "delayed job: an entry for another key is no job of the group, and is not cancelled" {
	local other action
	begin 1
	drain
	other=$(raft-append -k other --in=1h x)
	for action in list await cancel output result; do run -3 raft-each -g g "--$action" "$other"; done
	raft-append --cancel "$other"
}

@test "delayed job: it is found after its waiting entry was forgotten" {
	local job
	begin 1
	drain
	job=$(raft-append -k jobs --in=3s 'echo 42')
	drain
	raft-forget -q --yes --before="$(raft-append -k other x)" --force
	start_worker -g g -k jobs --skip --keep-output -- sh
	for _ in 1 2; do [ "$(raft-each -g g --result "$job")" = 42 ]; done
}

@test "delayed job: a cancel near its delivery either holds, or is refused" {
	local all job status
	begin 1
	drain
	start_worker -g g -k jobs --arg -- sh -c 'echo "$1" >>"$OUT"' sh
	mapfile -t all < <(for job in {1..30}; do raft-append -k jobs --in=$((400 - 5 * job))ms "$job"; done)
	for job in {1..30}; do
		status=0
		raft-each -g g --cancel "${all[job - 1]}" || status=$?
		case $status in
		0) is_in cancelled "${all[job - 1]}" ;;
		7)
			is_in 'done' "${all[job - 1]}"
			grep -x "$job" "$OUT"
			;;
		*) false ;;
		esac
	done
	prints_nothing raft-dump --latest -k '@later/*'
}

@test "--all: --await includes the failed jobs, and --cancel spares them and the delayed ones" {
	local failed far
	begin 1
	drain
	raft-each -g g --await --all
	raft-each -g g --cancel --all
	failed=$(raft-append -k jobs false) far=$(raft-append -k jobs --in=1h true)
	expect_status 1 drain
	raft-append -k jobs true true
	run -124 raft-each -g g --await --all --max-wait=100ms
	[[ $output == *'2 jobs have not ended within --max-wait' ]]
	raft-each -g g --cancel --all
	[ "$(raft-each -g g --list --all -J | jq -r .state | paste -sd,)" = failed,cancelled,cancelled ]
	is_in delayed "$far"
	run -1 raft-each -g g --await --all
	[ "$output" = "raft-each: job $failed has failed: status 1" ]
}
