#!/usr/bin/env bats
# raft-once --runs, --keep-output and --output.

# shellcheck disable=SC2016,SC2154 # Commands are for the job's shell; bats sets stderr.

load helpers
load cron

runs_as() { # JQ-FILTER [ARGUMENT...]
	on web3 raft-once --runs -J "${@:2}" | jq -r "$1" | paste -sd,
}

@test "--runs: a crontab's history has its runs, and those that were missed, skipped or overlapped" {
	share <<<"* * * * * root $HELD"
	call web1 "$HELD"
	at '01 12:01'
	echo 'exit 3' >rest
	run -3 call web1 "$HELD"
	: >rest
	at '01 12:04'
	keep web1
	call web1 "$HELD"
	on web1 raft-once --pause=90s shop
	at '01 12:05'
	call web1 "$HELD"
	at '01 12:06'
	touch hold
	begin_call web1 "$HELD"
	wait_for runs_are web1 web1 web1 web1
	[[ $(runs_as .state) == *,running ]]
	at '01 12:07'
	keep web1
	begin_call web1 "$HELD"
	wait_for runs_are web1 web1 web1 web1 web1
	rm hold
	# shellcheck disable=SC2046 # They are numbers.
	wait $(<waiting)
	[ "$(runs_as '"\(.began[11:16]) \(.state) \(.status) \(.until[11:16])"' shop)" = "$(
		paste -sd, <<-'end'
			12:00 done 0 null
			12:01 failed 3 null
			12:02 missed null 12:03
			12:04 done 0 null
			12:05 skipped null null
			12:06 done 0 null
			12:07 overlapped null null
		end
	)" ]
	[ "$(runs_as .state shop/root/a --since='2027-02-01 12:03 UTC')" = missed,done,skipped,done,overlapped ]
	[ "$(runs_as .state --since='2027-02-01 12:05 UTC')" = skipped,done,overlapped ]
	[[ $(on web3 raft-once --runs) == *RUN*JOB*BEGAN*HOST*TOOK*STATE*STATUS*UNTIL*shop/root/a*web1*done* ]]
}

@test "--keep-output: cron mails the same output, and any host can print it" {
	local line='echo a; echo b >&2; echo c; . ./rest # job: a' first
	OPTIONS=--keep-output=1KiB share <<<"* * * * * root $line"
	[ "$(call web1 "$line" 2>&1)" = $'a\nb\nc' ]
	first=$(runs_as .run)
	at '01 12:01'
	echo 'seq 1000; exit 1' >rest
	call web1 "$line" 2>&1 | cat >mail
	[ "$(grep -cv raft-once: mail)" = 1003 ]
	run -0 --separate-stderr on web2 raft-once --output shop/root/a
	[ "$output" = "$(seq 1000 | tail -c 1024)" ]
	[[ $stderr == *'the first 2875 bytes of standard output were not kept' ]]
	[ "$(on web2 raft-once --output shop/root/a "$first")" = $'a\nb\nc' ]
	record_has shop/root/a '*message=996*1000'
	prints_nothing raft-dump --latest -k '@run/*'
}

@test "--output: it is that of the last run that has ended, or none" {
	start 1
	run -3 raft-once --output job
	run -3 raft-once --runs job
	run -1 raft-once --keep-output --tries=2 job -c 'echo x >>tries; cat tries; echo why >&2; false'
	run -0 --separate-stderr raft-once --output job
	[ "$output" = $'x\nx\nwhy' ]
	raft-once --force --keep-output job -c 'echo out; echo err >&2' >out 2>errors
	[ "$(<out) $(<errors)" = 'out err' ]
	raft-once --force job -c 'echo secret; touch runs; until [ -e go ]; do sleep 0.05; done' 3>&- &
	wait_for test -e runs
	run -0 --separate-stderr raft-once --output job
	[ "$output/$stderr" = out/err ]
	touch go
	wait $!
	run -3 raft-once --output job
	fails grep secret <(raft-dump -J -k '@*')
	[ "$(runs_as '"\(.state) \(.try) \(.forced)"' job)" = 'failed 1 false,failed 2 false,done 1 true,done 1 true' ]
	run -3 raft-once --runs jo
	prints_nothing raft-once --runs job --since=2030-01-01
}

@test "--keep-output: a run whose standard output cannot be written has failed" {
	start 1
	expect_status 125 raft-once --keep-output job -- echo dump >/dev/full 2>errors
	grep 'standard output: No space left' errors
	[ "$(runs_as .state job) $(raft-once --output job)" = 'failed dump' ]
	raft-once --keep-output other -- echo unread | true
}

@test "--output: it is found after the start of its run was forgotten" {
	start 1
	raft-once --keep-output job -c 'raft-forget -q --yes --before="$(raft-append x)" >/dev/null; echo kept'
	[ "$(raft-once --output job)" = kept ]
	run -3 raft-once --output job "$(raft-append y)"
}

@test "--output: the last run is found behind many rewritten records" {
	start 1
	on web1 raft-once --cron='* * * * *' --keep-output job -- echo kept
	for _ in {1..20}; do
		on web1 raft-once -q --pause=1h job
		on web1 raft-once -q --resume job
	done
	[ "$(raft-once --output job) $(runs_as .state)" = 'kept done' ]
}

@test "--runs: it reads the records of 0.11.0, and tells a lost run" {
	start 1
	put_record old 'began web1 try=1 since=2027-02-01T12:00:00.000Z'
	at '01 12:10'
	put_record old 'failed web1 status=2 try=1 since=2027-02-01T12:00:00.000Z'
	put_record old 'began web2 try=2 since=2027-02-01T12:00:00.000Z'
	[ "$(runs_as '"\(.host) \(.state) \(.took_ms // 0 | . / 60000 | round)"')" = 'web1 failed 10,web2 lost 0' ]
}

@test "--runs: the duration is the command's, also if an outage delays its record" {
	share <<<"* * * * * root $HELD"
	touch hold
	begin_call web1 "$HELD"
	wait_for runs_are web1
	at '01 13:00'
	rm hold
	wait $!
	on web3 raft-once --runs -J | holds '.state == "done" and .took_ms < 600000'
}

read_bytes() {
	awk '/^rchar/ { print $2 }' "/proc/$(<"$RAFT_CLUSTER_DIR/1.pid")/io"
}

@test "--runs: with --since, a member reads only that part of the history" {
	local before file
	start 1
	on web1 raft-once --every=1d job -- true
	seq -f '@once/job2=%01000g' 20000 | split -l 10000
	for file in xa?; do
		curl -fsS -o /dev/null --data-binary "@$file" "$(url_of 1)/v1/keys?reserved&split=lines&separator=%3D"
	done
	at '03 12:00'
	on web1 raft-once --every=1d job -- true
	before=$(read_bytes)
	[ "$(runs_as '.began[:10]' --since=1d)" = 2027-02-03 ]
	echo "$(($(read_bytes) - before)) bytes"
	[ $(($(read_bytes) - before)) -lt 5000000 ]
}
