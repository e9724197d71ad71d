#!/usr/bin/env bats
# Ordinary sites that do nothing wrong, and what `raft-status --work --plugin' says of them.
# The scenes come from raft-each(1) and raft-once(1), not from the rules of the check. So if
# a new rule makes a scene warn, change the rule and not the scene.

# shellcheck disable=SC2016,SC2154 # The commands' own shells expand them; queue.bash sets `worker'.

load helpers
load queue

HOUR=60 DAY=1440

# The data of a job say what it does: `long...' runs until the file `go' exists, and
# `busy...' is refused until then. Any other job succeeds at once.
JOB=(sh -c 'job=$(cat)
	case $job in
	long*) echo >>began; '"$WAIT"' ;;
	busy*) [ -e go ] || { echo >>refused; echo "try again later" >&2; exit 75; } ;;
	esac
	echo "$job" >>out')
LONG=(sh -c "echo >>began; $WAIT")

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	touch out began refused
	minutes=0
	later 0
	skewed "$PWD/ahead" cluster_start 1
}

# Let the member's clock jump ahead. The programs go by that clock.
later() { # MINUTES
	minutes=$((minutes + $1))
	ln -sfn "${minutes}m" ahead
}

is_ok() {
	run_census 0 raft-status --work --plugin || { echo "$output" && false; }
}

warns() { # PATTERN
	run_census 1 raft-status --work --plugin
	echo "$output"
	[[ $output =~ $1 ]]
}

# The check warns and suggests a limit; with that limit, it is quiet.
advice_quiets() {
	warns 'raft-each (--warn-after=[0-9a-z]+) -g g'
	raft-each "${BASH_REMATCH[1]}" -g g
	is_ok
}

drain() { # [OPTION...]
	each -q --drain "$@" --newline -- "${JOB[@]}"
}

work() { # [OPTION...]
	start_worker -q "$@" --newline -- "${JOB[@]}"
}

stop_worker() {
	kill "$worker"
	ends_with 143 "$worker"
}

kill_worker() {
	kill -KILL "$worker"
	ends_with 137 "$worker"
}

# Wait until the cluster knows of a running job. A worker reports one after a few seconds.
job_runs() {
	wait_for queue '.running | length > 0'
}

jobs_wait() { # COUNT
	wait_for lists_waiting "$1"
}

lists_waiting() { # COUNT
	[ "$(raft-each -g g --waiting -J | wc -l)" -eq "$1" ]
}

# Call raft-once in the background, and set `caller` to its process.
start_once() { # ARGUMENT...
	raft-once "$@" 3>&- &
	caller=$!
}

@test "healthy: cron drains a queue every quarter of an hour" {
	drain
	for _ in {1..6}; do
		add a b
		later 15
		is_ok
		drain
	done
}

@test "healthy: cron stops each drain after its time, and the backlog shrinks" {
	drain
	add a1 long1 a2 long2 a3 long3
	for round in 1 2 3; do
		later 25
		start_worker -q --no-newline -- sh -c "grep -qv long$round || exec \"\$@\"" sh "${LONG[@]}"
		wait_for has_lines "$round" began
		later 5
		stop_worker
		is_ok
	done
}

@test "healthy: workers start on demand, ten minutes after a weekend's first job" {
	add a
	drain
	later $((3 * DAY))
	is_ok
	add long b
	later 10
	is_ok
	work
	wait_for has_lines 1 began
	is_ok
}

@test "healthy: a deploy restarts a worker during a job of 25 minutes" {
	add a long b
	work
	job_runs
	later 20
	stop_worker
	is_ok
	work
	wait_for has_lines 2 began
	later 24
	is_ok
}

@test "healthy: a deploy with --grace waits for a job of 50 minutes" {
	add long b
	work --grace=1h
	job_runs
	later 10
	kill "$worker"
	later 40
	is_ok
	touch go
	ends_with 143 "$worker"
	later 2
	is_ok
}

@test "healthy: a deploy kills a worker during the first job after a quiet night" {
	add a
	drain
	later $((10 * HOUR))
	add long b c
	work --ttl=3s
	wait_for has_lines 1 began
	kill_worker
	is_ok
	work
	wait_for has_lines 2 began
	later 5
	is_ok
}

@test "healthy: a deploy kills a worker that is busy with a backlog of three hours" {
	drain
	add a b c long d e
	later $((3 * HOUR))
	work --ttl=3s
	wait_for has_lines 1 began
	job_runs
	is_ok
	kill_worker
	wait_for queue '.workers == []'
	later 2
	is_ok
	work
	wait_for has_lines 2 began
	is_ok
}

@test "healthy: a deploy restarts a new group during its first job from an old log" {
	add long a b
	later $((7 * DAY))
	work
	wait_for has_lines 1 began
	later 5
	stop_worker
	is_ok
	work
	wait_for has_lines 2 began
	later 5
	is_ok
}

@test "healthy: a queue is paused for 45 minutes of maintenance" {
	add a
	drain
	raft-each -g g --pause
	work
	add long b c
	later 45
	is_ok
	raft-each -g g --resume
	wait_for has_lines 1 began
	later 5
	is_ok
}

@test "healthy: an empty queue is paused over the weekend" {
	add a
	drain
	raft-each -g g --pause
	later $((3 * DAY))
	is_ok
	add b
	later 10
	is_ok
}

@test "healthy: a mail server defers each of the morning's mails once" {
	add a
	drain
	later $((12 * HOUR))
	add busy{1..5}
	work --tries=10 --backoff=30m
	jobs_wait 5
	later 15
	is_ok
}

@test "healthy: a burst of jobs uses up a quota, and the rest waits for the next hour" {
	add a{1..10} busy{1..5}
	work --tries=10 --backoff=1h
	jobs_wait 5
	is_ok
	later 40
	is_ok
}

@test "healthy: a rate limit has ended, and every job got through" {
	add a busy{1..4}
	work --tries=1000 --backoff=100ms,200ms
	wait_for has_lines 12 refused
	touch go
	wait_for queue '.left == 0'
	jobs_wait 0
	is_ok
	later $((12 * HOUR))
	is_ok
}

@test "healthy: two jobs poll for an export all afternoon, while others succeed" {
	add busy1 busy2
	for round in 1 2 3 4; do
		add a
		work --tries=1000 --backoff=100ms,200ms
		wait_for has_lines "$round"
		wait_for has_lines $(($(wc -l <refused) + 4)) refused
		later 50
		is_ok
		stop_worker
	done
}

@test "healthy: a batch meets a deadlock, and its entries wait for another try" {
	add a
	drain
	later 30
	add busy{1..20}
	work --batch=20 --tries=5 --backoff=10m
	wait_for has_lines 1 refused
	wait_for lists_waiting 20
	later 5
	is_ok
}

@test "healthy: a batch takes 50 minutes, and the next one collects" {
	add long{1..50}
	work --batch=50
	job_runs
	add b{1..50}
	later 50
	is_ok
}

@test "healthy: one host has a long job, and another host is shut down" {
	add long
	work
	job_runs
	work -j2
	add a b c
	wait_for has_lines 3
	later 30
	stop_worker
	add d
	later 20
	is_ok
}

@test "healthy: reminders come due after the weekend, and one was cancelled" {
	add a
	drain
	add --in=60h long b c
	raft-append --cancel "$(raft-append -k jobs --in=1h d)"
	work
	later $((59 * HOUR))
	is_ok
	later $((HOUR + 1))
	wait_for has_lines 1 began
	later 10
	is_ok
}

@test "healthy: a bad job was dropped, and the queue is idle for a week" {
	add a busy b
	expect_status 1 drain --no-retry-on=75
	raft-each -g g --drop --all
	is_ok
	later $((7 * DAY))
	add c
	later 5
	is_ok
}

@test "healthy: a group with --from=now ignores a month of old entries" {
	add a b c
	later $((30 * DAY))
	drain --from=now
	raft-append -k other --print=none x y z
	later "$DAY"
	is_ok
}

@test "healthy: a queue is paused for a migration of four hours, and then catches up" {
	add a
	drain
	raft-each -g g --pause
	add long b c
	later $((4 * HOUR))
	is_ok
	work
	raft-each -g g --resume
	wait_for has_lines 1 began
	later 5
	is_ok
}

@test "healthy: an import of four hours survives a deploy in each hour" {
	drain
	add a1 long1 a2 long2 a3 long3 a4 long4
	for round in 1 2 3 4; do
		start_worker -q --ttl=3s --no-newline -- sh -c "grep -qv long$round || exec \"\$@\"" sh "${LONG[@]}"
		wait_for has_lines "$round" began
		later 50
		is_ok
		kill_worker
		wait_for queue '.workers == []'
		later 5
		is_ok
	done
}

@test "healthy: the member restarts while a worker catches up" {
	drain
	add a b long c
	later $((3 * HOUR))
	work
	wait_for has_lines 1 began
	skewed "$PWD/ahead" raft-cluster restart 1
	later 5
	is_ok
}

@test "healthy: a queue with a limit of two hours is throttled for ten minutes" {
	add a busy{1..5}
	work --warn-after=2h --tries=1000 --backoff=100ms,200ms
	wait_for has_lines 25 refused
	later 10
	is_ok
}

@test "healthy: a report runs on weekdays only, with the manual's --grace" {
	for days in 1 3 1; do
		raft-once --every=1d --grace=52h report -- true
		later $((days * DAY + 5))
		is_ok
	done
}

@test "healthy: a daily job meets the end of summer time, and a monthly one a long month" {
	raft-once --every=30d --min-interval=708h bill -- true
	later $((30 * DAY))
	raft-once --every=1d report -- true
	later $((25 * HOUR))
	is_ok
}

@test "healthy: a migration takes all day, and never runs again" {
	start_once schema -- "${LONG[@]}"
	wait_for has_lines 1 began
	later $((20 * HOUR))
	is_ok
	touch go
	ends_with 0 "$caller"
	later $((400 * DAY))
	is_ok
}

@test "healthy: a host reboots during the nightly job, and another host takes over" {
	raft-once --every=1d backup -- true
	later "$DAY"
	start_once --every=1d backup -- "${LONG[@]}"
	wait_for has_lines 1 began
	# Only on a terminal does a call say that it waits.
	TERM=xterm script -qefc "raft-once --every=1d backup -- sh -c '${LONG[2]}'" tty >/dev/null 3>&- &
	wait_for grep -q 'waiting for another host' tty
	later 20
	kill "$caller"
	wait_for has_lines 2 began
	later 30
	is_ok
	touch go
	ends_with 0 $!
}

@test "healthy: a run takes longer than its period of five minutes" {
	raft-once --every=5m --no-wait sync -- true
	later 5
	start_once --every=5m --no-wait sync -- "${LONG[@]}"
	wait_for has_lines 1 began
	later 5
	raft-once --every=5m --no-wait sync -- false
	later 1
	is_ok
}

@test "healthy: a failed nightly job was run again by hand" {
	run -1 raft-once --every=1d backup -- false
	later $((6 * HOUR))
	raft-once --force backup -- true
	later $((18 * HOUR))
	is_ok
}

# The check cannot tell the following sites from sick ones, until it is told what is normal.

@test "needs a limit: workers run on weekdays only" {
	add a
	drain
	add b c
	later $((62 * HOUR))
	advice_quiets
}

@test "needs a limit: a video takes three hours" {
	add long
	work
	job_runs
	later $((3 * HOUR))
	advice_quiets
}

@test "needs a limit: cron drains a queue every six hours" {
	add a
	drain
	add b
	later $((6 * HOUR))
	advice_quiets
}

@test "needs a limit: an hourly timer has a random delay of up to 45 minutes" {
	raft-once --every=1h sync -- true
	later 100
	warns 'job sync'
	raft-once --every=1h --grace=50m sync -- true
	later 100
	is_ok
}

@test "needs a limit: a database restarts just after a job has succeeded" {
	add a busy{1..3}
	work --tries=1000 --backoff=100ms
	wait_for has_lines 9 refused
	wait_for queue '.problems[0].kind == "outage"'
	raft-each -g g --warn-after=2h
	is_ok
}

@test "warns until it succeeds: a host reboots during the nightly job, and runs it again" {
	raft-once --every=1d backup -- true
	later "$DAY"
	start_once --every=1d backup -- "${LONG[@]}"
	wait_for has_lines 1 began
	later 20
	kill "$caller"
	ends_with 143 "$caller"
	later 2
	start_once --every=1d backup -- "${LONG[@]}"
	wait_for has_lines 2 began
	later 30
	warns 'job backup: its previous run failed'
	touch go
	ends_with 0 "$caller"
	is_ok
}
