#!/usr/bin/env bats
#
# A restored cluster uses the indexes after its backup again, but no fencing number.

# shellcheck disable=SC2016 # The commands expand their variables.

load helpers
load lock
load restore

teardown() {
	[ -z "$lock" ] || kill "$lock" 2>/dev/null || true
	[ -z "$second_worker" ] || kill "$second_worker" 2>/dev/null || true
	cluster_stop
}

start_and_save() { # COUNT
	cluster_start "$1"
	raft-append --print=none first
	raft-snapshot save -q -o backup
}

next_number() {
	raft-lock -q db -- sh -c 'echo "${RAFT_IF#*=}"'
}

# Hold the lock until it is lost, and leave the command's variables in `held`. The
# lease lasts for an hour, and is renewed every five seconds.
hold() {
	lock_begin --until-back=1h db -- sh -c 'export -p | grep RAFT_IF >held
		touch runs; exec sleep 3600'
}

lock_index() {
	raft-dump --latest -k @lock/db --format=%i
}

@test "restore: fencing numbers rise, also if one backup is restored twice" {
	start_and_save 1
	seq 1000 | raft-append --print=none
	before=$(next_number)
	[ "$before" = "$(raft-dump -k @lock/db --format=%i)" ]
	restore_from backup
	seq 1000 | raft-append --print=none
	first=$(next_number)
	[ "$first" -gt "$before" ]
	restore_from backup
	second=$(next_number)
	[ "$second" -gt "$first" ]
	# A backup of a restored cluster, which already has keys.
	raft-snapshot save -q -o backup
	seq 1000 | raft-append --print=none
	third=$(next_number)
	restore_from backup
	[ "$(next_number)" -gt "$third" ]
}

@test "restore: numbers rise from a survivor that lagged, whoever leads" {
	start_and_save 3
	last=$(raft-append second)
	wait_for applied_by 3 "$last"
	raft-cluster kill 3
	cp -a "$RAFT_CLUSTER_DIR/3" survivor
	seq 1000 | raft-append --print=none
	before=$(next_number)
	restore_from survivor
	for id in 1 2 3; do
		lead_by "$id"
		number=$(next_number)
		[ "$number" -gt "$before" ]
		before=$number
	done
	# A follower passes it on.
	curl -sSf -o /dev/null -D headers -X LOCK -d '{"ID":"a"}' \
		"$(url_of 1)/v1/keys/state"
	[ "$(tr -d '\r' <headers | sed -n 's/^Raft-Fence: //p')" -gt "$before" ]
}

@test "restore: numbers continue at the time of the majority, whoever leads first" {
	start_and_save 3
	for wrong in 1 2 3; do
		for days in 400 -400; do
			restore_directories backup
			skewed "$days" raft-cluster restart "$wrong"
			raft-cluster up
			number=$(next_number)
			[ $(((number / 1000000 - $(date +%s)) / 3600)) -eq 0 ]
		done
	done
}

@test "restore: a holder ends at its next renewal, also if fewer members answer" {
	start_and_save 3
	hold
	restore_from backup 1
	wait_for has_ended "$lock"
	lock_ends_with 123
	grep 'another cluster has replaced the one that granted it' err
}

@test "restore: an old holder cannot write, although the next one has its index" {
	start_and_save 1
	raft-append --print=none 'in the place of the no-op'
	hold
	index=$(lock_index)
	sh -c '. ./held; raft-append late'
	# The second time the cluster has the id of the one that it replaces.
	for _ in first second; do
		kill -STOP "$lock"
		restore_from backup
		raft-lock -q db -- sh -c 'raft-dump --latest -k @lock/db --format=%i >index
			raft-append next
			. ./held; raft-append late || echo $? >status' 2>said
		[ "$(cat index)" = "$index" ]
		[ "$(cat status)" = 7 ]
		grep 'RAFT_IF no longer holds' said
		[ "$(raft-dump --raw | xargs)" = 'first next' ]
		kill -CONT "$lock"
		wait_for has_ended "$lock"
		lock_ends_with 123
		restore_from backup
		hold
		[ "$(lock_index)" = "$index" ]
	done
}

@test "restore: workers and jobs know their own locks" {
	start_and_save 1
	restore_from backup
	raft-append -k job --print=none 1
	mkfifo go
	raft-each -q --drain -k job -g group --no-newline -- sh -c 'read -r n; echo "$n" >>jobs
		[ "$n" != 1 ] || read -r _ <go; raft-append "done $n"' >/dev/null 3>&- &
	lock=$!
	wait_for test -s jobs
	# The second worker leaves the first its job.
	seq 2 4 | raft-append -k job --print=none
	raft-each -q --drain -k job -g group --no-newline -- sh -c 'read -r n; echo "$n" >>jobs' 3>&- &
	second_worker=$!
	wait_for grep -x 4 jobs
	echo >go
	wait "$lock"
	wait "$second_worker"
	[ "$(sort jobs | xargs)" = '1 2 3 4' ]
	raft-once -q nightly -- raft-append ran
	raft-once -q nightly -- raft-append ran
	[ "$(raft-dump --raw | grep -c ran)" = 1 ]
	run -125 raft-lock a -- raft-lock -n a -- true
	[[ $output == *'would wait for itself'* ]]
}
