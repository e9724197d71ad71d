#!/usr/bin/env bats
# Sick and healthy jobs and queues, one at a time. For each, the plugin, the page in a browser
# and the alerts give the same verdict.

# shellcheck disable=SC2016,SC2154 # The commands' own shells expand them; queue.bash sets `worker'.

load ../../programs/helpers
load ../../programs/queue
load browser

RULES=$BATS_TEST_DIRNAME/../../../cmd/files/share/raftkit/alerts.yml
HANGS=(sh -c "touch began; $WAIT")
SLOW=(sh -c 'sleep 0.3; echo >>out')
DOWN=(sh -c 'echo >>out; echo "database is down" >&2; exit 2')

# Only the member's clock jumps; the programs go by the cluster's.
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	: >out
	minutes=0
	ln -s 0m ahead
	skewed "$PWD/ahead" cluster_start 1
}

teardown() {
	local pid
	[ -n "$BATS_TEST_COMPLETED" ] || [ -z "${browser_pid:-}" ] || text_of body || true
	browser_stop
	for pid in $(jobs -p); do
		kill -KILL "$pid" 2>/dev/null || true
	done
	cluster_stop
}

later() { # MINUTES
	minutes=$((minutes + $1))
	ln -sfn "${minutes}m" ahead
}

drain() { # [OPTION...]
	each --drain "$@" --no-newline -- true
}

stop_worker() {
	kill "$worker"
	wait "$worker" || true
}

start_job() { # OPTION...
	raft-once "$@" j -- "${HANGS[@]}" 3>&- &
	wait_for test -e began
}

# Prometheus gets the present report for ten minutes, and ALERT alone fires.
alerts_are() { # [ALERT]
	raft-status --metrics=.
	{
		printf 'rule_files: [%s]\ntests:\n- interval: 1m\n  input_series:\n' "$RULES"
		awk '!/^#/ { printf "  - {series: \047%s\047, values: %sx10}\n", $1,
			$1 ~ /^raftkit_work_timestamp/ ? "0+60" : $2 }' ./*.prom
		printf '  promql_expr_test:\n  - eval_time: 10m\n'
		printf '    expr: count by (alertname) (ALERTS{alertstate="firing"})\n'
		printf '    exp_samples: [%s]\n' "${1:+{labels: \"{alertname='$1'\}\", value: 1\}}"
	} >test.yml
	promtool test rules test.yml
}

open_page() {
	browser_start
	browse "$(url_of 1)/"
	wait_for is_true 'document.querySelector("#queues, #jobs") !== null'
}

# The plugin's line matches LINE, and the page has TEXT.
is_sick() { # ALERT LINE TEXT
	run_census 1 raft-status --work --plugin
	# shellcheck disable=SC2053 # It is a pattern.
	[[ $output == 'RAFT WARNING - '$2 ]]
	alerts_are "$1"
	open_page
	[[ $(text_of h1) =~ ^'needs attention: 1 '(job|queue)' is in trouble.'$ ]]
	is_true 'document.title.startsWith("(1) needs attention: ")'
	is_true 'document.querySelector("#problems").textContent === ""'
	shows '#to-do' "$3"
	shows '#to-do' "${output##*: }" # What to type.
}

is_healthy() {
	run_census 0 raft-status --work --plugin
	alerts_are
	open_page
	[[ $(text_of h1) == 'healthy: '* ]]
	is_true 'document.querySelector("#to-do dt") === null'
}

@test "site: a queue has no worker" {
	drain
	add a b c
	later 120
	is_sick RaftkitQueueStalled \
		'queue g: 3 jobs have waited 2h0?m without a worker; *--warn-after=26h -g g; *--remove --force -g g' \
		'without a worker'
}

@test "site: a worker is in a crash loop" {
	drain
	add a b c
	for _ in 1 2 3 4; do
		later 30
		run -127 each --no-newline -- ./missing
	done
	is_sick RaftkitQueueStalled \
		'queue g: 3 jobs have waited 2h0?m without a success; its command cannot be started on *' \
		'./missing: No such file or directory'
}

@test "site: all jobs fail, with a backoff" {
	add a b c
	start_worker --tries=1000 --backoff=100ms,300ms --message --no-newline -- "${DOWN[@]}"
	wait_for has_lines 15
	is_sick RaftkitQueueStalled 'queue g: 3 jobs *: database is down; *raft-each --waiting -g g' \
		'database is down'
}

@test "site: all jobs fail, none is due, and the worker was restarted" {
	local tries
	add a b c
	for tries in 1 2; do
		start_worker --tries=1000 --backoff=1h --message --no-newline -- "${DOWN[@]}"
		wait_for queue ".retrying | map([.tries, .pid]) == [range(3) | [$tries, null]]"
		stop_worker
		[ "$tries" = 2 ] || later 90
	done
	start_worker --tries=1000 --backoff=1h --message --no-newline -- "${DOWN[@]}"
	wait_for queue '.workers | length == 1'
	is_sick RaftkitQueueStalled 'queue g: 3 jobs have waited 1h3?m *: database is down; *' \
		'database is down'
}

@test "site: one of two workers hangs" {
	add a
	start_worker --no-newline -- "${HANGS[@]}"
	wait_for queue '.running | length == 1'
	later 120
	add b c
	start_worker --no-newline -- "${SLOW[@]}"
	wait_for has_lines 2
	is_sick RaftkitQueueJobHangs 'queue g: job * runs on *2h0?m?; *--warn-after=4h -g g' \
		'has run for over an hour'
}

@test "site: a backlog is a day old" {
	drain
	seq 900 | add
	later 1560
	start_worker --no-newline -- "${SLOW[@]}"
	wait_for has_lines 2
	is_sick RaftkitQueueStalled 'queue g: * waited up to 26h0?m; 1 worker is too few; *' 'too few'
}

@test "site: a queue has been paused for three days" {
	drain
	raft-each -g g --pause
	add a b c
	later 4320
	is_sick RaftkitQueueStalled 'queue g: *, and it is paused; *--resume -g g; *--remove --force -g g' paused
}

@test "site: a job of a queue has failed" {
	add a
	expect_status 1 each --drain --no-newline -- false
	is_sick RaftkitQueueJobsFailed 'queue g: 1 failed job; *--failed -g g; *--retry -g g' '1 job failed'
	shows '#to-do' "Look for it on $HOSTNAME, or add --message to raft-each. To list them:"
}

@test "site: the daily drain has stopped" {
	drain --warn-after=26h
	add a b c
	later 1680
	is_sick RaftkitQueueStalled 'queue g: * up to 28h0?m, and it has no worker; *--remove --force -g g' \
		'no worker'
}

@test "site: a job has failed, and runs again" {
	run -1 raft-once --every=5m j -- false
	later 5
	start_job --every=5m
	is_sick RaftkitJobFailed 'job j: its previous run failed, *' 'its previous run failed'
	run -2 raft-once --check j
}

@test "site: a crontab's job misses its first run" {
	local now
	now=$(date -u '+%M %H' -d '10 minutes')
	printf '%s\n' SHELL=raft-once '* * * * * root raft-once --crontab shop --zone=UTC' \
		"$now * * * root true # job: j" >shop
	RAFT_CRONTAB=shop LOGNAME=root raft-once -c 'raft-once --crontab shop --zone=UTC'
	later 13
	raft-status --work
	later 2
	is_sick RaftkitJobOverdue 'job shop/root/j: OVERDUE, new; it has missed a run *' \
		'Job shop/root/j has missed its run of'
}

@test "site: a nightly job hangs" {
	raft-once --every=24h j -- true
	later 1440
	start_job --every=24h
	later 1200
	is_sick RaftkitJobFailed 'job j: * has been running it for 20h0?m, *--grace*' 'running it for 20h'
	run -2 raft-once --check j
}

@test "site: a job arrives after an idle week" {
	add a
	drain
	later 10080
	add b
	later 1
	is_healthy
}

@test "site: a queue is drained daily" {
	drain --warn-after=26h
	add a b c
	later 1380
	is_healthy
}

@test "site: a long backlog moves" {
	drain
	seq 900 | add
	later 180
	start_worker --no-newline -- "${SLOW[@]}"
	wait_for has_lines 2
	is_healthy
}

@test "site: a job was delayed for two days" {
	drain
	add --in=48h a
	later 2881
	wait_for queue '.left == 1'
	is_healthy
}

@test "site: a failed job was put back" {
	add a
	expect_status 1 each --drain --no-newline -- false
	later 4320
	raft-each -g g --retry
	later 1
	is_healthy
}

@test "site: one bad job is among good ones" {
	add good bad good
	start_worker --tries=1000 --backoff=100ms,300ms --no-newline -- sh -c 'echo >>out; grep -q good'
	wait_for has_lines 8
	is_healthy
}

@test "site: a new group reads an old log" {
	seq 900 | add
	later 10080
	start_worker --no-newline -- "${SLOW[@]}"
	wait_for has_lines 2
	is_healthy
}

# A run does not see the clock jump, so a forced one stands for the end of the first.
@test "site: a nightly job always takes six hours" {
	raft-once --every=24h j -- true
	later 360
	raft-once --force j -- true
	later 1080
	start_job --every=24h
	later 300
	is_healthy
	raft-once --check j
}

@test "site: the second try of a job runs" {
	raft-once --every=1h --tries=3 j -- \
		sh -c '[ -s out ] || { echo >out; exit 1; }; exec "$@"' sh "${HANGS[@]}" 3>&- &
	wait_for test -e began
	is_healthy
	raft-once --check j
}
