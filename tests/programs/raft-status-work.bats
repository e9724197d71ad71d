#!/usr/bin/env bats
# raft-status --work, --metrics and --groups.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	export TZ=UTC
	started=()
}

teardown() {
	kill "${started[@]}" 2>/dev/null || true
	cluster_stop
}

start() { # COMMAND [ARG...]
	"$@" 3>&- &
	started+=("$!")
}

# Write a record of raftkit's own programs.
put() { # KEY TEXT
	curl -fsS -X PUT --data-binary "$2" -o /dev/null \
		"$(raft-status --leader)/v1/keys/$1?reserved=1"
}

# Whether the output has this line; a blank stands for any number of them.
has_row() { # PATTERN
	tr -s ' ' <<<"$output" | grep -xE -- "$1"
}

WHEN='(today|[-0-9]{10}) [0-9:]{5}'
LONG_AGO=2020-01-02T03:04:05.000Z

@test "raft-status --work: jobs, queues and locks are in one table" {
	cluster_start 1
	run -0 --separate-stderr raft-status --work
	[ -z "$output" ]
	[ "$stderr" = 'raft-status: there are no jobs, queues or locks' ]
	raft-once --every=1d backup -- true
	seq 5 | raft-append -k mail --print=none
	raft-each -k mail -g mailers --drain --no-newline -- true
	seq 3 | raft-append -k mail --print=none
	seq 100 | raft-append -k other --print=none
	start raft-lock deploy -- sleep 1000
	start raft-each -k thumbs -g thumbs --no-newline -- true
	start raft-each -k thumbs -g thumbs --no-newline -- true
	all_run() {
		run -0 raft-status --work && has_row 'lock deploy .*' &&
			has_row 'queue thumbs 0 left [^ ]+ x2 -'
	}
	wait_for all_run
	has_row 'KIND NAME STATE WHERE SINCE'
	has_row "job backup done in [0-9ms]+ [^ ]+ $WHEN"
	has_row "queue mailers 3 left no workers $WHEN"
	has_row "lock deploy held [^ ]+ pid ${started[0]} $WHEN"
	raft-status --work -J >rows
	[ "$(jq -r '"\(.kind):\(.name)"' rows | paste -sd ' ')" = \
		'job:backup queue:mailers queue:thumbs lock:deploy' ]
	holds -s 'all(.ok and .stale == false) and .[1].left == 3' rows
	raft-append --in=1h -k mail --print=none one two
	run -0 raft-status --work
	has_row 'later - 2 delayed - -'
	raft-status --work -J | holds -s '.[-1] | .kind == "later" and .delayed == 2'
	# Neither those nor entries of other keys are left to do.
	run -0 raft-status --groups
	has_row 'mailers [0-9]+ 3 0'
	raft-status --groups -J |
		holds -s '.[0] | .left == 3 and .exact and .stale == false'
	start raft-status --groups -w100ms >groups
	start raft-status --work -w100ms >work
	is_repeated() { # FILE
		[ "$(grep -c mailers "$1")" -gt 1 ]
	}
	wait_for is_repeated groups
	wait_for is_repeated work
}

@test "raft-status --work: each kind of trouble exits 1" {
	local record row
	lift_guard
	cluster_start 1
	while IFS='|' read -r record row; do
		put @once/sync "$record"
		run -1 raft-status --work
		has_row "job sync $row web2 $WHEN"
		raft-status --work -J | holds '.ok == false'
	done <<-end
		failed web2 status=7 try=2 since=$LONG_AGO|FAILED, status 7, try 2
		began web2 try=1 since=$LONG_AGO|LOST
		abandoned web2 status=143 try=1 since=$LONG_AGO|ABANDONED, status 143
		done web2 status=0 try=1 since=$LONG_AGO late=$LONG_AGO|OVERDUE, done
	end
	put @once/sync "done web2 status=0 try=1 since=$LONG_AGO"
	# A forced run leaves `since` as it is.
	raft-once --force sync -- true
	run -0 raft-status --work
	has_row "job sync done in [0-9ms]+ [^ ]+ $WHEN"
	for record in "delayed=2021${LONG_AGO#2020}" "delayed=$LONG_AGO forced=2022${LONG_AGO#2020}"; do
		put @once/sync "done web2 status=0 try=1 since=$LONG_AGO $record"
		[ "$(raft-status --work -J | jq -r .began)" = "${record##*=}" ]
		[ "$(raft-once --list -J | jq -r .began)" = "${record##*=}" ]
	done
	raft-each -k mail -g mailers --drain --no-newline -- true
	run -0 raft-status --work
	raft-append -k mailers/failed/7 --print=none data
	run -1 raft-status --work
	has_row 'queue mailers 0 left, 1 FAILED no workers -'
	# A group of an older raft-each has no recorded -k.
	put @each/old '1 next=1'
	run -1 raft-status --work
	has_row 'queue old \? left no workers .*'
	run -0 --separate-stderr raft-status --groups
	has_row 'old 1 [1-9][0-9]* 0'
	[[ $stderr == *'LEFT is only an upper bound'* ]]
}

@test "raft-status --metrics: a report is replaced whole, and only by current values" {
	local file cluster
	cluster_start 3
	mkdir metrics
	run -3 raft-once 'a"b\c' -- sh -c 'exit 3'
	raft-each -k mail -g mailers --drain --no-newline -- true
	seq 2 | raft-append -k mail --print=none
	wait_for applied_by 3 "$(raft-append -k mail 3)"
	cluster=$(field_of 1 cluster)
	file=raftkit-work-$cluster.prom
	umask 077
	reports() {
		run -0 raft-status --metrics=metrics
	}
	wait_for reports
	[ -z "$output" ]
	[ "$(ls metrics)" = "$file" ]
	[ "$(stat -c %a "metrics/$file")" = 644 ]
	grep -xF "raftkit_job_failed{cluster=\"$cluster\",name=\"a\\\"b\\\\c\"} 1" \
		"metrics/$file"
	grep -x 'raftkit_queue_left_entries{.*name="mailers"} 3' "metrics/$file"
	grep -x 'raftkit_queue_stalled_seconds{.*} [0-9]\{1,3\}' "metrics/$file"
	cp "metrics/$file" before

	raft-cluster kill 1
	raft-cluster kill 2
	wait_for sh -c 'raft-status | grep ^no-quorum'
	# They wait for no majority: `timeout` would exit 124.
	run -5 --separate-stderr timeout 100 raft-status --work -t 0
	has_row 'KIND NAME LAST KNOWN STATE WHERE SINCE'
	[[ $stderr == *'no majority: these are the last known values'* ]]
	run -5 --separate-stderr timeout 100 raft-status --groups -J -t 0
	[ "$(jq -c '[.group, .stale]' <<<"$output")" = '["mailers",true]' ]
	run -5 raft-status --metrics=metrics
	cmp before "metrics/$file"
	grep -x 'raftkit_work_error 1' metrics/raftkit-work-error.prom

	raft-cluster up >/dev/null
	wait_for reports
	[ "$(ls metrics)" = "$file" ]
}

@test "raft-status --work: times from the future count as old" {
	local name
	cluster_start 1
	raft-cluster kill 1
	skewed 400 raft-cluster restart 1
	raft-once --every=1d backup -- true
	raft-each -k mail -g mailers --drain --no-newline -- true
	raft-append -k mail --print=none letter
	raft-lock --until-back=1h reboot -- true
	raft-cluster kill 1
	raft-cluster restart 1
	raft-status --wait=healthy
	run -1 raft-status --work --metrics=.
	has_row "job backup OVERDUE, done [^ ]+ $WHEN"
	grep -x 'raftkit_job_overdue{.*} 1' ./*.prom
	grep -x 'raftkit_job_success_timestamp_seconds{.*} 0' ./*.prom
	for name in queue_stalled lock_held; do
		grep -Ex "raftkit_${name}_seconds\{.*\} [0-9]{10}" ./*.prom
	done
	raft-once --every=1d backup -- true
	run -1 raft-status --work
	raft-each -k mail -g mailers --drain --no-newline -- true
	raft-status --work
}

@test "raft-status --metrics: errors are named" {
	run -2 raft-status --metrics=
	run -2 raft-status --metrics=. --groups
	run -2 raft-status --work --wait=leader
	run -4 raft-status --metrics=. -e "127.0.0.1:$(free_port)" -t 300ms
	grep -x 'raftkit_work_error 1' raftkit-work-error.prom
	cluster_start 1
	run -1 raft-status --metrics=missing
	[ "$output" = \
		'raft-status: write metrics to missing: No such file or directory' ]
}
