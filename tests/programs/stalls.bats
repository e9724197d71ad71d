#!/usr/bin/env bats
# Running commands outlast a pause and a stall of all disks.

load helpers
load disks

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	holders=()
}

teardown() {
	touch end
	[ -z "${TRACER-}" ] || mend_disk
	cluster_stop
}

have_begun() {
	[ "$(wc -l <began)" = ${#holders[@]} ]
}

# Start a lock, a job and a worker, whose commands run until the file `end' exists.
hold() { # NAME [OPTION...]
	local command=(perl -e '$| = 1; print "\n"; sleep 1 until -e "end" or !-e "began"')
	raft-append -k "$1" --print=none job
	{
		raft-lock "${@:2}" "$1" -- "${command[@]}" &
		holders+=("$!")
		raft-once "${@:2}" "$1" -- "${command[@]}" &
		holders+=("$!")
		raft-each "${@:2}" -g "$1" -k "$1" --drain --no-newline -- "${command[@]}" &
		holders+=("$!")
	} >>began 3>&-
	wait_for have_begun
}

all_end_well() {
	local pid
	touch end
	for pid in "${holders[@]}"; do wait "$pid"; done
	have_begun # And none has begun again.
}

# The first holders fail if they have not renewed after 15% of the lease.
# A long lease leaves a busy machine three seconds for the next renewal.
@test "stalls: commands outlast a pause of all members for 45% of the lease" {
	cluster_start 3
	hold early --ttl=1m
	sleep 4
	hold late --ttl=1m
	sleep 5.5
	raft-cluster pause all
	sleep 27
	raft-cluster resume all
	sleep 5
	all_end_well
}

@test "stalls: a pause of all members beside a lock causes no election" {
	local term pids
	cluster_start 3 --heartbeat-interval=500ms --election-timeout-min=2s --election-timeout-max=3s
	hold name --ttl=20s
	term=$(field_of 1 term)
	mapfile -t pids < <(cat "$RAFT_CLUSTER_DIR"/*.pid)
	raft-cluster pause all
	sleep 6
	builtin kill -CONT "${pids[@]}"
	all_end_well
	[ "$(field_of "$(leader_id)" term)" = "$term" ]
}

outlast_stall() { # IDS
	local term
	raft-status --wait=healthy
	hold name
	term=$(field_of 1 term)
	break_disk "$1" delay_enter=600000000
	run -6 raft-append -t 12s x
	repeat_after "$NOT_YET" verdict_is_true stopped
	[ "$(field_of 1 term)" = "$term" ]
	mend_disk
	all_end_well
}

@test "stalls: commands outlast a stall of a sole voter's disk" {
	cluster_start 1 --disk-timeout=2s
	outlast_stall 1
}

@test "stalls: commands outlast a stall of all three disks" {
	cluster_start 3 --disk-timeout=2s --election-timeout-min=1500ms --election-timeout-max=2s
	outlast_stall '1 2 3'
}

@test "stalls: commands outlast a stall of all disks, with a witness" {
	WITNESSED=1 cluster_start 3 --disk-timeout=2s --election-timeout-min=1500ms \
		--election-timeout-max=2s
	outlast_stall '1 2 3'
}
