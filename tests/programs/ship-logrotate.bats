#!/usr/bin/env bats
# raft-ship beside the real logrotate, while runs and leaders are killed.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	RANDOM=${SEED:=$RANDOM}
	echo "SEED=$SEED"
}

configure() { # DIRECTIVE...
	printf '%s\n' "$PWD/app.log {" "su $(id -un) $(id -gn)" "$@" '}' >conf
	chmod 644 conf
	chmod go-w .
	: >app.log
}

rotate() {
	logrotate -f -s status conf
}

ship() {
	raft-ship --state=state app.log
}

# Start a run, and kill it, or all its processes, at any moment.
ship_and_kill() {
	setsid raft-ship --state=state app.log 2>>said 3>&- &
	sleep "0.$(printf %03d $((RANDOM % 300)))"
	case $((RANDOM % 3)) in
	0) kill -9 -- "-$!" || true ;;
	1) kill -9 "$!" || true ;;
	esac 2>/dev/null
}

# Write and rotate for some rounds. With `sure', one run succeeds between two rotations.
storm() { # [sure]
	local round
	cluster_start 3
	for round in {1..8}; do
		seq "${round}0000" "${round}0999" | tee -a all >>app.log
		ship_and_kill
		if ((round % 3 == 0)); then
			raft-cluster kill leader
			raft-cluster up >/dev/null
		fi
		seq "${round}1000" "${round}1999" | tee -a all >>app.log
		[ -z "${1-}" ] || ship
		ship_and_kill &
		rotate
		wait "$!"
		[ ! -e by-date ] || sleep 1
	done
	ship
	raft-dump --raw | cmp - all
	fails grep 'missing\|copy' said
}

@test "raft-ship: with logrotate's create, each line is appended once and in order" {
	configure create 'rotate 20'
	storm
}

@test "raft-ship: with dateext and nocreate, each line is appended once and in order" {
	configure nocreate missingok 'rotate 20' dateext 'dateformat -%Y%m%d-%s'
	touch by-date
	storm
}

@test "raft-ship: with delaycompress, each line is appended once and in order" {
	configure create 'rotate 2' compress delaycompress
	storm sure
}

@test "raft-ship: with copytruncate, it exits 3, and appends no line twice" {
	configure copytruncate 'rotate 2'
	cluster_start 1
	seq 3 >>app.log
	ship
	rotate
	seq 4 9 >>app.log
	run -3 ship
	[[ $output == *copytruncate* ]]
	rotate
	run -3 ship
	raft-dump --raw | cmp - <(seq 9)
}
