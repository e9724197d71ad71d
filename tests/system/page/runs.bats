#!/usr/bin/env bats
# The runs of jobs on the page, and their output, on a desktop and on a phone.

# shellcheck disable=SC2016,SC2154 # The commands' own shells expand them; helpers set `width'.

load ../../programs/helpers
load ../../programs/queue
load browser

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	: >out
	cluster_start 1
	browser_start
}

teardown() {
	local pid
	[ -n "$BATS_TEST_COMPLETED" ] || text_of body || true
	browser_stop
	touch go
	for pid in $(jobs -p); do
		kill -KILL "$pid" 2>/dev/null || true
	done
	cluster_stop
}

TAG='<img src=x onerror=alert(1)>'

open_runs() {
	wait_for shows '#jobs' Began
	click '#jobs u'
	wait_for shows dialog Took
}

# The rows of the runs, without the time at which they began.
runs_are() { # ROW...
	[ "$(text_of '.runs tbody' | sed -E 's/^[-0-9: ]*:[0-9]{2} //')" = "$(printf '%s\n' "$@")" ]
}

check_backup() {
	wait_for shows '#to-do' 'Show its runs'
	click '#to-do u'
	wait_for shows dialog $'Standard output:\n\ndumping\n C:\\new \\xff\\x1b[0m\n'
	shows dialog $'Standard error:\n\n'"$TAG"
	matches .runs "$HOSTNAME [0-9,]+ m?s failed, status 2.*$HOSTNAME [0-9,]+ m?s done.*$HOSTNAME [2-9] s done"
	is_true '!document.querySelector("img")'
	picture "runs-$width"
	click '.runs tbody tr:nth-child(2)'
	wait_for shows dialog 'No output is kept for this run'
	click '.runs tbody tr:nth-child(3)'
	wait_for shows dialog $'without its first 2,869 bytes:\n'
	shows dialog $'\n999\n1000'
	close_dialog
}

@test "runs: a job shows its last runs, and the output of each as text" {
	raft-once --keep-output=1024 backup -- sh -c 'seq 1000; sleep 2' >/dev/null
	raft-once --force backup -- echo unkept
	run -2 --separate-stderr raft-once --force --keep-output backup -- \
		sh -c 'printf "dumping\n\tC:\134new \377\033[0m\n"; echo "$0" >&2; exit 2' "$TAG"
	browse "$(url_of 1)/"
	at_both_widths check_backup
}

check_records() {
	open_runs
	runs_are 'web2 4 min failed, status 1' 'web1 – lost' '– – missed' 'web1 1,500 ms done'
	wait_for shows dialog $'café\n<b>%'
	close_dialog
}

@test "runs: a pause adds no run, and a lost and a missed one are listed" {
	local day=2020-01-01T0 cron='cron=0_*_*_*_*'
	local first="try=1 since=${day}1:00:00.000Z $cron" third="since=${day}3:00:00.000Z $cron missed=${day}2:00:00.000Z"
	put @once/j "began web1 $first"
	put @once/j "began web1 $first paused=${day}1:30:00.000Z"
	put @once/j "done web1 status=0 $first took=1500 paused=${day}1:30:00.000Z"
	put @once/j "done web1 status=0 $first took=1500"
	put @once/j "began web1 try=1 $third"
	put @once/j "began web2 try=2 $third"
	put @once/j "failed web2 status=1 try=2 $third took=240000 message=caf%C3%A9%0A<b>%25"
	browse "$(url_of 1)/"
	at_both_widths check_records
}

@test "runs: the last eight are found in a long log, and only when they are asked for" {
	local i rows=()
	for i in $(seq 30); do
		put @once/j "began web1 try=$i since=2020-01-01T00:00:00.000Z"
		put @once/j "failed web1 status=$i try=$i since=2020-01-01T00:00:00.000Z took=$i"
		[ "$i" -le 22 ] || rows=("web1 $i ms failed, status $i" "${rows[@]}")
	done
	raft-forget --yes -q --before=10
	seq 60000 | raft-append --print=none
	browse "$(url_of 1)/"
	wait_for shows '#jobs' 'failed, status 30'
	is_true '!performance.getEntriesByType("resource").some(({name}) => name.includes("key="))'
	open_runs
	runs_are "${rows[@]}"
}

@test "runs: a record of release 0.11.0 has a duration, and erased output is not shown" {
	put @once/j 'began web1 try=1 since=2020-01-01T00:00:00.000Z'
	put @once/j 'done web1 status=0 try=1 since=2020-01-01T00:00:00.000Z'
	run -1 raft-once --force --keep-output j -- sh -c 'echo secret; seq 9; exit 1'
	raft-forget --yes -q --erase "$(raft-dump -k @run/once/j --format=%i)"
	browse "$(url_of 1)/"
	open_runs
	matches .runs 'web1 [0-9,]+ m?s done'
	wait_for shows dialog 'No output is kept'
	fails shows dialog secret
}

@test "runs: a run whose host is lost is the newest, and no older output stands in for it" {
	raft-once --keep-output j -- echo first
	run raft-once --force --keep-output --ttl=3s j -- sh -c 'kill -9 "$(ps -o ppid= -p $PPID)" $PPID'
	browse "$(url_of 1)/"
	wait_for shows '#jobs' lost
	open_runs
	matches .runs "$HOSTNAME – lost.*$HOSTNAME [0-9,]+ m?s done"
	fails shows dialog 'The run of'
	click '.runs tbody tr:nth-child(2)'
	wait_for shows dialog first
}

@test "runs: a run is listed although the record of its start is erased" {
	local i
	for i in 1 2; do
		put @once/j "began web1 try=$i since=2020-01-01T00:00:00.000Z" >began
		put @once/j "failed web1 status=$i try=$i since=2020-01-01T00:00:00.000Z took=$i"
	done
	raft-forget --yes -q --erase "$(<began)"
	browse "$(url_of 1)/"
	open_runs
	runs_are 'web1 2 ms failed, status 2' 'web1 1 ms failed, status 1'
}

@test "runs: an earlier try's output does not pass for that of a queue's failure" {
	add a
	expect_status 1 each --drain --keep-output --no-newline -- sh -c 'echo old; exit 3'
	raft-each -g g --retry
	expect_status 1 each --drain --message --no-newline -- sh -c 'echo new >&2; exit 7'
	browse "$(url_of 1)/"
	wait_for shows '#to-do' 'Show the output'
	click '#to-do u'
	wait_for shows dialog old
	matches dialog 'with status 7 .*new.*last kept run.* status 3.*old'
}

check_failure() {
	local link
	wait_for shows '#to-do' 'Queue g: 2 jobs failed'
	for link in '#to-do u' '#queues u'; do
		click "$link"
		wait_for shows dialog $'Standard output:\n\nb, line 4'
		shows dialog "Queue g, job $job"
		shows dialog 'last kept run is try 2'
		shows dialog $'Standard error:\n\n'"$TAG"
		is_true '!document.querySelector("img")'
		picture "failure-$width"
		close_dialog
	done
}

@test "runs: a queue shows the output of its last failure" {
	local job
	add a
	job=$(raft-append -k jobs b)
	expect_status 1 each --drain --tries=2 --keep-output --no-newline -- \
		sh -c 'echo >>out; echo "$(cat), line $(wc -l <out)"; echo "$0" >&2; exit 3' "$TAG"
	browse "$(url_of 1)/"
	at_both_widths check_failure
}
