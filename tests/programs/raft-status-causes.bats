#!/usr/bin/env bats
# What a queue is doing, why work has failed, and raft-status --work --plugin.

# shellcheck disable=SC2016,SC2154 # The commands' own shells expand them; queue.bash sets `worker'.

load helpers
load queue

# Fails three times, and then waits in its fourth try.
FOURTH_WAITS='echo >>out; [ $(wc -l <out) -gt 3 ] || { echo "db|down" >&2; exit 1; }; '$WAIT

metric() { # NAME
	raft-status --metrics=. && sed -n "s/^raftkit_queue_$1{.*} //p" ./*.prom
}

@test "causes: a job that takes long is named, and has no key" {
	local slow
	seq 40 | add
	slow=$(raft-append -k jobs slow)
	start_worker --drain --no-newline -- sh -c '[ "$(cat)" != slow ] || '"$WAIT"
	wait_for queue ".running | map([.index, .host, .pid]) == [[$slow, \"$HOSTNAME\", $worker]]"
	run -0 --separate-stderr raft-status --work -v
	[[ $stderr == *"queue g: job $slow runs on $HOSTNAME, pid $worker, since "* ]]
	[ "${#lines[@]}" -eq 2 ]
	wait_for eval '[ "$(metric longest_run_seconds)" -ge 2 ]'
	run_census 0 raft-status --work --plugin
	touch go
	wait "$worker"
	queue '.running == [] and .claims == []'
	prints_nothing raft-dump -k '@each-job/*'
}

@test "causes: each worker's job is shown from its start" {
	local first second
	first=$(raft-append -k jobs a)
	second=$(raft-append -k jobs b)
	add c
	start_worker -j2 --no-newline -- sh -c "echo >>out; $WAIT"
	wait_for has_lines 2
	queue ".left == 3 and (.running | map(.index) == [$first, $second])"
}

@test "causes: cancelled jobs are counted, and a job that a worker has does not wait" {
	local first second
	first=$(raft-append -k jobs a)
	second=$(raft-append -k jobs b)
	start_worker --no-newline -- sh -c "trap '' TERM; $WAIT"
	wait_for queue '.running | length == 1'
	queue '.cancelled == 0 and .unclaimed > .oldest and .claims[0].cancelling == false'
	raft-each -g g --cancel "$second"
	queue '.cancelled == 1 and .left == 1 and .unclaimed == null'
	curl -sSf -X POST "$(url_of 1)/v1/jobs/g?do=cancel&index=$first"
	queue '.cancelled == 1 and .claims[0].cancelling'
	kill -KILL "$worker"
	touch go
}

@test "causes: a job that is given back, or waits for another try, is unclaimed" {
	add a
	start_worker --no-newline -- sh -c "$WAIT"
	wait_for queue '.running | length == 1'
	kill "$worker"
	wait_for queue '.workers == [] and .unclaimed != null and .unclaimed == .oldest'
	start_worker --tries=2 --backoff=1h --no-newline -- false
	wait_for queue '.retrying != [] and .claims == [] and .unclaimed != null'
}

@test "causes: a killed job counts as one lost run, and not as a running one" {
	add a
	start_worker --ttl=5s --no-newline -- sh -c "$WAIT"
	wait_for queue '.running | length == 1'
	kill -KILL "$worker"
	wait_for queue '.workers == []'
	queue '.running == [] and .left == 1'
	each --drain --no-newline -- sh -c 'raft-dump --latest --raw -k @each/g >head'
	grep -E ' lost=1( |$)' head
	prints_nothing keys_of_jobs
}

@test "causes: a job that keeps failing holds up its worker, also during a try" {
	add a
	start_worker --drain --tries=1000 --message --no-newline -- sh -c "$FOURTH_WAITS"
	wait_for has_lines 4
	queue '.retrying | map([.tries, .message, .stuck]) == [[3, "db|down", true]]'
	run -1 --separate-stderr raft-status --work
	[[ $output == *'1 left, 1 FAILING'* ]]
	[[ $stderr == *"has failed 3 times, and holds up its worker on $HOSTNAME, pid $worker: db|down"$'\n  '*'raft-status --work -v' ]]
	raft-status --work -J | holds '.ok == false'
	run_census 1 raft-status --plugin --work
	[[ $output == 'RAFT WARNING - queue g: job '*': db\x7cdown; '*'raft-status --work -v' ]]
	[ "$(metric stuck_jobs)" = 1 ]
	touch go
	wait "$worker"
	run_census 0 raft-status --work --plugin
	[[ $output == 'RAFT OK - healthy'*'; no problem with jobs or queues' ]]
}

@test "causes: a job with a backoff is shown with its message, and holds up nobody" {
	add a
	start_worker --tries=9 --backoff=1ms --message --no-newline -- sh -c "$FOURTH_WAITS"
	wait_for has_lines 4
	queue '.retrying | map([.tries, .message, .stuck]) == [[3, "db|down", false]]'
	raft-status --work
	wait_for queue '.running | length == 1'
	seq 12 | add
	start_worker --tries=9 --backoff=1h --batch=12 --message -- sh -c 'echo later >&2; exit 1'
	wait_for queue '.left == 13 and (.claims | length == 1) and
		(.retrying | map(select(.message == "later" and .pid == null)) | length == 10)'
}

@test "causes: a failed job has its message, and begins anew when it is put back" {
	add a
	expect_status 1 each --drain --tries=3 --message --no-newline -- \
		sh -c 'printf "caf\351 \033[31m\n" >&2; exit 9'
	queue '.retrying == [] and .last_failed.message == "caf? \u001b[31m"'
	run -1 raft-status --work
	[[ $output == *'1 failed job; the last, job '*', failed with status 9 on '*' \x1b[31m'$'\n  '*'--failed -g g'* ]]
	raft-each -g g --retry
	queue '.retrying == [] and .last_failed == null'
	start_worker --tries=9 --no-newline -- sh -c "$FOURTH_WAITS"
	wait_for has_lines 4
	queue '.retrying[0].stuck'
}

@test "causes: a failure without its output names the host, and --message" {
	local hint="no error message was stored. Look for it on $HOSTNAME, or add --message to"
	run -3 raft-once quiet -- sh -c 'echo why >&2; exit 3'
	run -137 raft-once killed -- sh -c 'kill -9 $$'
	run -3 raft-once --message told -- sh -c 'echo why >&2; exit 3'
	add a
	run raft-each -g quiet -k jobs --drain --no-newline -- sh -c 'echo why >&2; exit 3'
	run raft-each -g told -k jobs --message --drain --no-newline -- sh -c 'echo why >&2; exit 3'
	raft-status --work -J | holds -s 'map(select(.problems[0].advice[0].purpose |
		contains("--message")).name) | sort == ["killed", "quiet", "quiet"]'
	run -1 raft-status --work
	[[ $output == *"job quiet: FAILED, status 3 on $HOSTNAME"$'\n'"  $hint raft-once. To see its runs: "* ]]
	[[ $output == *"failed with status 3 on $HOSTNAME"$'\n'"  $hint raft-each. To list them: "* ]]
	start_worker --tries=1000 --no-newline -- false
	wait_for queue '.problems[0] | .kind == "stuck" and (.advice[0].purpose | contains("--message"))'
}

@test "causes: an hour's run or wait is a problem for the plugin and for --work" {
	ln -s 0 days
	skewed "$PWD/days" raft-cluster restart 1
	each --drain --no-newline -- true
	add a
	run_census 0 raft-status --work --plugin
	run -0 raft-status --work -v
	[[ $output == *'without a worker' ]]
	ln -sfn 1 days
	run_census 1 raft-status --work --plugin
	[[ $output == 'RAFT WARNING - queue g: 1 job has waited 24h'*' without a worker; '* ]]
	run -1 raft-status --work
	[[ $output == *$'without a worker\n'* ]]
	raft-each -g g --pause
	ln -sfn 120m days
	run_census 0 raft-status --work --plugin
	ln -sfn 1 days
	raft-each -g g --resume
	start_worker --no-newline -- sh -c "$WAIT"
	wait_for queue '.running | length == 1'
	ln -sfn 2 days
	run_census 1 raft-status --work --plugin
	[[ $output == 'RAFT WARNING - queue g: job '*' runs on '*'(24h'* ]]
	run -1 raft-status --work
	[[ $output == *' runs on '* ]]
	run -3 raft-once --message backup -- sh -c 'printf "%01000d\nrefused\n" 0 >&2; exit 3'
	run_census 1 raft-status --work --plugin
	[[ $output == 'RAFT WARNING - job backup: FAILED, status 3 on '*'0; refused (and 1 more;'* ]]
}

put_records() { # PREFIX COUNT DATA
	seq "$2" | command jq -c --arg prefix "$1" --arg data "$3" '{key: "\($prefix)\(.)", $data}' |
		curl -fsS -o /dev/null -H 'Content-Type: application/x-ndjson' \
			--data-binary @- "$RAFT_ENDPOINTS/v1/keys?reserved=1"
}

@test "causes: the plugin is not OK if newer records hide a failed job" {
	local finished='done web1 status=0 try=1 since=2026-01-01T03:00:00.000Z'
	put_records @once/n 1001 "$finished"
	run_census 0 raft-status --work --plugin
	[[ $output == *'; no problem with jobs or queues' ]]
	run -3 raft-once backup -- sh -c 'exit 3'
	run_census 1 raft-status --work --plugin
	[[ $output == 'RAFT WARNING - job backup: FAILED'* ]]
	put_records @once/n 16384 "$finished"
	run_census 3 raft-status --work --plugin
	[[ $output == 'RAFT UNKNOWN - '*'(too many rows to check all)' ]]
}

@test "causes: --work warns if newer records may hide a failed job, with -J too" {
	local finished='done web1 status=0 try=1 since=2026-01-01T03:00:00.000Z' form
	run -3 raft-once backup -- sh -c 'exit 3'
	put_records @once/n 1001 "$finished"
	run -1 --separate-stderr raft-status --work
	[[ $stderr == *'those that need attention were preferred'* ]]
	run -1 --separate-stderr raft-status --work -J
	[ -z "$stderr" ]
	put_records @once/n 16384 "$finished"
	for form in '' -J; do
		run -1 --separate-stderr raft-status --work $form
		[[ $stderr == *'too many rows to check all; some that need attention may be missing' ]]
	done
}

@test "causes: a client that may not read a job's record does not get its message" {
	local as_other
	raft-cluster kill all
	RAFT_CLUSTER_DIR+=2
	SAFE=1 cluster_start 1
	raft-cert client -q --keys='other/*' "$RAFT_TLS" other
	run -1 raft-once --message --every=1d backup -- sh -c 'echo secret >&2; exit 1'
	raft-status --work 2>&1 | grep secret
	for as_other in 'raft-status --work' 'raft-status --work --plugin' 'raft-once --list -J' \
		'raft-once --check backup' 'raft-once --every=1d backup true'; do
		RAFT_TLS=$RAFT_TLS/other run sh -c "$as_other"
		[[ $output != *secret* && $output != 'RAFT OK'* ]]
	done
	RAFT_TLS=$RAFT_TLS/other raft-append -k other/a allowed
}

@test "causes: a mode that is ignored gets a note" {
	run -0 --separate-stderr raft-status --work --groups
	[ "$stderr" = 'raft-status: --work is ignored with --groups' ]
	run -0 --separate-stderr raft-status --plugin --wait=leader
	[ "$stderr" = 'raft-status: --plugin is ignored with --wait-for' ]
	run -0 --separate-stderr raft-status -w --leader
	[ "$stderr" = 'raft-status: --watch is ignored with --leader' ]
	run -0 --separate-stderr raft-status --wait=healthy --leader
	[ -z "$stderr" ]
}
