#!/usr/bin/env bats
# raft-ship beside the real logrotate, svlogd and rsync, while runs and leaders are killed.

load ship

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

# Start a run, and kill it, or all its processes, at any moment.
ship_and_kill() {
	setsid raft-ship -k app --state=state app.log 2>>said 3>&- &
	sleep "0.$(printf %03d $((RANDOM % 30)))"
	case $((RANDOM % 3)) in
	0) kill -9 -- "-$!" || true ;;
	1) kill -9 "$!" || true ;;
	esac 2>/dev/null
}

# Write and rotate for some rounds. With `sure', one run succeeds between two rotations.
storm() { # [sure]
	local round
	cluster_start 3
	ship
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

# Debian's directives for these packages, with the `create' of its logrotate.conf.
POSTGRESQL=(create 'rotate 10' copytruncate delaycompress compress notifempty missingok)
APT=(create 'rotate 12' compress missingok notifempty)
NGINX=('create 0640' 'rotate 14' compress delaycompress notifempty missingok)

@test "raft-ship: with Debian's rotation for PostgreSQL, each line is appended once and in order" {
	configure "${POSTGRESQL[@]}"
	storm
}

@test "raft-ship: with Debian's rotation for apt, each line is appended once and in order" {
	configure "${APT[@]}"
	storm
}

@test "raft-ship: with Debian's rotation for nginx, each line is appended once and in order" {
	configure "${NGINX[@]}"
	storm
}

has_all() {
	raft-dump --raw | cmp - all
}

@test "raft-ship: runs during logrotate's shred append no random bytes, and miss nothing" {
	local round
	configure create compress shred 'shredcycles 30' 'rotate 1'
	cluster_start 1
	for round in 1 2 3; do
		seq -f "$round %0999g" 2000 | tee -a all >>app.log
		ship
		rotate 3>&- &
		while kill -0 "$!" 2>/dev/null; do prints_nothing ship; done
		wait "$!"
	done
	has_all
}

@test "raft-ship -f: beside copytruncate and a busy writer, it ships all that the files have, once" {
	local writer
	configure "${POSTGRESQL[@]}"
	cluster_start 1
	ship
	follow
	perl -e '$| = 1; print ++$n, "\n" and select "", "", "", 0.0005 until -e "stop" or $n > 1e5' \
		>>app.log 3>&- &
	writer=$!
	for _ in {1..9}; do
		sleep "0.$((RANDOM % 4))"
		rotate
	done
	touch stop
	wait "$writer"
	stop_following
	ship
	raft-dump --raw >got
	sort -c -n -u got
	prints_nothing comm -13 <(sort got) <(zcat -f app.log* | sort)
	prints_nothing cat said
}

@test "raft-ship -f: it follows svlogd, with and without a processor that compresses" {
	local round
	cluster_start 1
	mkdir log
	printf 's20000\nn0\n' >log/config
	export LOG=log/current
	ship
	follow -q
	for round in {1..8}; do
		((round != 5)) || echo '!gzip' >>log/config
		seq "${round}0000" "${round}9999" | tee -a all | svlogd log
		sleep "0.$((RANDOM % 3))"
	done
	wait_for has_all
	prints_nothing cat said
}

@test "raft-ship: it follows a log that rsync fetches with its rotated files" {
	local round
	configure "${NGINX[@]}"
	cluster_start 1
	export LOG=mirror/app.log
	for round in {1..9}; do
		seq "${round}000" "${round}999" | tee -a all >>app.log
		((round % 3 > 0)) || rotate
		sleep 0.02
		rsync -a --ignore-times app.log* mirror/
		ship_silently
	done
	has_all
}
