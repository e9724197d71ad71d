#!/usr/bin/env bats
# The programs as process 1, the first process of a container.
# shellcheck disable=SC2016 # For the inner shells.

load helpers

UNSHARE=(unshare --map-root-user --pid --fork --kill-child env --default-signal)

setup() {
	needs_namespaces
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	local pid
	for pid in ${outer-} ${terminal-}; do
		{ kill -KILL "$pid" && wait "$pid"; } 2>/dev/null || true
	done
	cluster_stop
}

# Start COMMAND as process 1. Sets $first to its id outside of the namespace, and
# $program to that of its child.
start() { # COMMAND [ARG...]
	"${UNSHARE[@]}" "$@" 3>&- &
	outer=$!
	wait_for has_begun
	wait_for has_forked
}

oldest_child() { # PID
	grep -o '^[0-9]\+' "/proc/$1/task/$1/children"
}

has_begun() {
	first=$(oldest_child "$outer")
}

has_forked() {
	program=$(oldest_child "$first")
}

# The same, as the leader of a session with a terminal. What is written to the pipe
# `keys' is typed there, and the end of $terminal is a hangup.
start_on_terminal() { # COMMAND [ARG...]
	mkfifo keys
	python3 -c 'import os
master, slave = os.openpty()
os.symlink(os.ttyname(slave), "tty")
keys = os.open("keys", os.O_RDWR)
while True:
    os.write(master, os.read(keys, 99))' 3>&- &
	terminal=$!
	wait_for test -e tty
	start setsid sh -c 'exec "$@" 9<>tty' - "$@"
}

ends_with() { # STATUS
	local rc=0
	wait_for test ! -e "/proc/$first" || return
	wait "$outer" || rc=$?
	outer=
	echo "exit status $rc"
	[ "$rc" -eq "$1" ]
}

is_stopped() { # PID
	[[ $(ps -o stat= -p "$1") == T* ]]
}

has_one_child() {
	[ "$(pgrep -P "$first")" = "$program" ]
}

has_connection() {
	[ -n "$(ss -Htn state established "dport = :${RAFT_ENDPOINTS##*:}")" ]
}

@test "process 1: SIGTERM ends every program that follows the cluster" {
	local line words
	cluster_start 1
	raft-append -k web/1 up
	for line in 'raft-dump -f' 'raft-status -w' 'raft-status --work -w' \
		'raft-each --table -k web/* -- echo ran' 'raft-each --latest -k web/* -- echo ran'; do
		echo "$line"
		read -ra words <<<"$line"
		rm -f out
		start "${words[@]}" >out 2>&1
		wait_for test -s out
		kill "$first"
		ends_with 143
	done
}

@test "process 1: SIGTERM ends every program that waits for the cluster" {
	local line words
	cluster_start 1
	raft-cert new tls
	raft-cluster pause 1
	for line in 'raft-append x' raft-bench 'raft-cert send tls' raft-dump \
		'raft-each -g a true' 'raft-forget --yes --erase 9' 'raft-lock a true' \
		'raft-member remove 2' 'raft-node skip 9' 'raft-once a --every=1h true' \
		'raft-snapshot save' 'raft-status --wait=healthy'; do
		echo "$line"
		read -ra words <<<"$line"
		wait_for fails has_connection
		start env RAFT_TIMEOUT=1h "${words[@]}"
		wait_for has_connection
		kill "$first"
		wait_for test ! -e "/proc/$first"
	done
}

@test "process 1: raft-each reaps what its command leaves behind" {
	local mode
	cluster_start 1
	raft-append -k web/1 up
	mkfifo go
	for mode in --table --latest; do
		start raft-each $mode -k 'web/*' -- sh -c 'cat go &'
		wait_for pgrep -x cat -P "$first"
		echo >go
		wait_for has_one_child
		kill "$first"
		ends_with 143
	done
}

@test "process 1: raft-node reaps the orphans of its machine, and exits 0 on SIGTERM" {
	mkfifo go
	start raft-node serve -D d --id=1 -l 0 --ready-fd=4 4>ready -- \
		sh -c '(cat "$0" >/dev/null &); exec cat' "$PWD/go"
	wait_for test -s ready
	run -0 raft-append -e "$(cut -d ' ' -f 2 ready)" hello
	[[ $output == *hello ]]
	wait_for pgrep -x cat -P "$first"
	echo >go
	wait_for has_one_child
	kill "$first"
	ends_with 0
}

@test "process 1: the reader of --ready-fd sees its end" {
	mkfifo pipe
	timeout 120 cat pipe >ready 3>&- &
	local reader=$!
	start sh -c 'exec raft-node serve -D d --id=1 -l 0 --ready-fd=4 4>pipe'
	wait "$reader"
	grep '^ready http' ready
}

@test "process 1: raft-node feeds a watchdog that is meant for process 1" {
	WATCHDOG_USEC=200000 "$RAFTKIT_TESTS/notified" "$PWD/socket" "${UNSHARE[@]}" \
		WATCHDOG_PID=1 raft-node serve -D d --id=1 -l 0 >told 3>&- &
	wait_for pgrep -P $!
	outer=$(pgrep -P $!)
	wait_for grep WATCHDOG=1 told
}

@test "process 1: input, output and exit status are the program's" {
	cluster_start 1
	echo hello | "${UNSHARE[@]}" raft-append
	run -0 "${UNSHARE[@]}" raft-dump --raw
	[ "$output" = hello ]
	run -42 "${UNSHARE[@]}" raft-lock a -- sh -c 'exit 42'
	run -2 "${UNSHARE[@]}" raft-node serve --id=0
	run -3 "${UNSHARE[@]}" raft-backup absent
	run -0 "${UNSHARE[@]}" raft-backup -q .
	raft-snapshot inspect "$output"
	start raft-dump -f
	kill -KILL "$program"
	ends_with 137
}

@test "process 1: Ctrl-C arrives once, and a hangup arrives" {
	cluster_start 1
	start_on_terminal raft-lock a -- sh -c 'trap "echo INT >>got" INT
		trap "echo USR1 >>got" USR1
		trap "echo HUP >>got; exit 3" HUP
		: >got
		while :; do sleep 0.1; done'
	wait_for test -e got
	# Otherwise a second SIGINT could merge with the first.
	kill -STOP "$first"
	wait_for is_stopped "$first"
	printf '\003' >keys
	wait_for grep INT got
	kill -CONT "$first"
	kill -USR1 "$first"
	wait_for grep USR1 got
	kill "$terminal"
	ends_with 3
	[ "$(xargs <got)" = 'INT USR1 HUP' ]
}

@test "process 1: a program that is suspended goes on if no shell can resume it" {
	cluster_start 1
	start_on_terminal raft-dump -f
	kill -STOP "$program"
	raft-append hello
	kill "$first"
	ends_with 143
}

@test "process 1: a shell can suspend and resume the program" {
	cluster_start 1
	set -m
	start raft-dump -f --raw >out
	set +m
	kill -TSTP -- "-$outer"
	wait_for is_stopped "$program"
	raft-append hello
	is_stopped "$program"
	kill -CONT -- "-$outer"
	wait_for grep hello out
}

@test "process 1: a signal ends raft-backup while it waits for the cluster" {
	local signal
	cluster_start 1
	raft-cluster pause 1
	for signal in TERM=143 INT=130 HUP=129; do
		wait_for fails has_connection
		start env RAFT_TIMEOUT=1h raft-backup .
		wait_for has_connection
		kill -"${signal%=*}" "$first"
		ends_with "${signal#*=}"
	done
}

@test "process 1: a killed raft-snapshot save does not block one with the same process id" {
	cluster_start 1
	raft-cluster pause 1
	start raft-snapshot save -o x.snap
	wait_for test -e x.snap.raft-snapshot.2.part
	kill -KILL "$program"
	ends_with 137
	raft-cluster resume 1
	"${UNSHARE[@]}" raft-snapshot save -o x.snap
	raft-snapshot inspect x.snap
}

@test "process 1: raft-cluster run reaps orphans, and a signal ends it" {
	local signal
	mkfifo go
	for signal in TERM=143 INT=130 HUP=143; do
		start setsid raft-cluster run -n 1 -d "$signal" -- sh -c '(cat go &); exec sleep 1000'
		wait_for pgrep -x cat -P "$first"
		wait_for pgrep -x sleep -P "$first"
		echo >go
		wait_for fails pgrep -x cat -P "$first"
		kill -"${signal%=*}" "$first"
		ends_with "${signal#*=}"
	done
}
