#!/usr/bin/env bats
# The line that a terminal shows while work takes long.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Begin to run COMMAND on a terminal. What that gets is in the file screen.
on_terminal() { # COMMAND
	TERM=xterm script -qefc "$1" screen </dev/null >/dev/null &
	terminal=$!
}

# Whether the terminal has got TEXT.
shows() { # TEXT
	grep -aqF "$1" screen
}

# Whether it has got TEXT and then at least so many SECONDS. A program that was kept
# waiting leaves some out.
shows_seconds() { # TEXT SECONDS
	grep -aqE "$1 ([$2-9]|[1-9][0-9]+) s" screen
}

# What is left to see of a screen on which only single lines were erased.
left_over() {
	sed '1d; /^Script done/d; s/.*\x1b\[J//; s/\r$//' screen | grep -v '^$'
}

@test "progress: an append that waits says so, and nothing of that stays" {
	cluster_start 1
	raft-cluster pause all
	on_terminal 'raft-append x'
	wait_for shows_seconds 'raft-append: appending,' 3
	raft-cluster resume all
	wait "$terminal"
	[ "$(left_over)" = 2 ]
}

@test "progress: a file shows how much of it is in, and then how long nothing" {
	cluster_start 1
	seq 1000000 >input
	on_terminal 'raft-append -w1 --print=none <input'
	wait_for raft-dump -i 3
	raft-cluster pause all
	wait_for shows_seconds ', no progress for' 3
	grep -aqE 'appending: [0-9]+%, .* of 6.6 MiB' screen
	kill "$terminal"
}

@test "progress: raft-ship shows how much of a log is in" {
	cluster_start 1
	seq 1000000 >input
	on_terminal 'raft-ship --state=state input'
	wait_for raft-dump -i 10000 # More than one request.
	raft-cluster pause all
	wait_for grep -aE 'shipping: [0-9]+%, .* of 6.6 MiB' screen
	raft-cluster resume all
	wait "$terminal"
	fails left_over
}

@test "progress: a cluster that ends slowly says which member is awaited" {
	mkdir c
	echo 1 http://127.0.0.1:7400 >c/members
	# In place of a member, as nothing makes one slow for sure.
	mkfifo go
	flock -F c/1.lock sh -c 'trap "" TERM && touch c/up && read _ <go' 3>&- &
	echo $! >c/1.pid
	wait_for test -e c/up
	on_terminal 'raft-cluster down -d c'
	wait_for shows 'waiting for member 1 to exit'
	echo 1<>go
	wait "$terminal"
}

@test "progress: quick work shows nothing" {
	cluster_start 1
	began=${EPOCHREALTIME/./}
	on_terminal 'raft-append x && raft-status --wait=leader'
	wait "$terminal"
	# Nobody knows how long the machine let it wait.
	[ $((${EPOCHREALTIME/./} - began)) -ge 2000000 ] ||
		run -1 grep -a $'\x1b' screen
}

@test "progress: none with -q, on a dumb terminal, in a file or a pipe" {
	cluster_start 1
	raft-cluster pause all
	script -qefc 'raft-append -q x' quiet </dev/null >/dev/null &
	script -qefc 'TERM=dumb raft-append x' dumb </dev/null >/dev/null &
	script -qefc 'env -u TERM raft-append x' unset </dev/null >/dev/null &
	raft-append x 2>file >/dev/null &
	raft-append x 2>&1 >/dev/null | cat >pipe &
	# In the background, where a shell with jobs puts it.
	script -qefc 'bash -mc "raft-append x & echo begun; wait"' behind \
		</dev/null >/dev/null &
	wait_for grep begun behind
	on_terminal 'raft-append x'
	wait_for shows_seconds appending, 9
	raft-cluster resume all
	wait
	[ ! -s file ]
	[ ! -s pipe ]
	run -1 grep -a appending quiet dumb unset behind
	[ "$(grep -c '^[1-9]' quiet dumb unset behind | grep -c ':1')" -eq 4 ]
}

@test "progress: a message has a line of its own" {
	cluster_start 1
	raft-cluster pause all
	on_terminal 'stty cols 24; raft-append -t 8s x'
	wait "$terminal" || [ "$?" -eq 6 ]
	# Cut to the width, less the column that would begin another row.
	grep -aq $'^raft-append: appending,\x1b\\[J\r' screen
	[[ "$(left_over)" == "raft-append: outcome unknown: "* ]]
}

@test "progress: a member's directory that is checked, and a slow pipe" {
	needs_strace
	cluster_start 1
	raft-append --print=none x
	raft-snapshot save -o x.snap
	raft-cluster down
	# It reads that in more than ten pieces.
	ASAN_OPTIONS=detect_leaks=0 on_terminal "strace -f -o calls -e trace=pread64 \
		-e inject=pread64:delay_enter=700000 \
		raft-dump --check '$RAFT_CLUSTER_DIR/1'"
	wait "$terminal"
	shows 'raft-dump: checking '
	[[ "$(left_over)" == *": sound: "* ]]
	mkfifo pipe
	on_terminal 'raft-snapshot inspect --verify - <pipe'
	exec 5>pipe
	head -c 10 x.snap >&5
	wait_for shows 'raft-snapshot: reading -, '
	tail -c +11 x.snap >&5
	exec 5>&-
	wait "$terminal"
	[[ "$(left_over)" == "id "*whole ]]
}

@test "progress: a member shows that it starts, and receives a snapshot" {
	needs_strace
	cluster_start 3 --trailing-entries=0 --snapshot-rate=64KiB \
		--snapshot-max-chunk-size=4KiB "$STEADY"
	down=$(follower_id)
	raft-cluster kill "$down"
	seq 9000 | raft-append --print=none
	raft-snapshot take -e "$(raft-status --leader)"
	ASAN_OPTIONS=detect_leaks=0 on_terminal "strace -f -o calls -e trace=pread64 \
		-e inject=pread64:delay_enter=700000 \
		raft-node serve -D '$RAFT_CLUSTER_DIR/$down' --id='$down' \
		--cluster='$(tr ' ' = <"$RAFT_CLUSTER_DIR/members" | paste -sd ,)'"
	wait_for shows 'raft-node: Starting'
	wait_for shows 'raft-node: Receiving a snapshot: 0 of '
	kill "$(cut -d ' ' -f 1 calls | head -n 1)"
	wait "$terminal"
	# Each line of the trace begins where the other one was erased.
	left_over | grep -q '^raft-node: listening on '
	run -1 grep -a '[^J]raft-node: [lms]' screen
}

@test "progress: a terminal that is stopped does not hold up the work" {
	cluster_start 1
	raft-cluster pause all
	mkfifo keys
	TERM=xterm script -qefc 'raft-append x >out' screen <keys >/dev/null &
	terminal=$!
	exec 5>keys
	wait_for shows 'raft-append: appending, '
	printf '\023' >&5 # Ctrl-S
	raft-cluster resume all
	wait_for run -1 kill -0 "$terminal"
	exec 5>&-
	[ "$(cat out)" = 2 ]
}

@test "progress: output that ends within a line stays" {
	cluster_start 1
	mkfifo input
	on_terminal 'raft-append -t 8s -w1 --format="%i " <input'
	exec 5>input
	echo one >&5
	wait_for shows '2 '
	raft-cluster pause all
	echo two >&5
	exec 5>&-
	wait "$terminal" || [ "$?" -eq 6 ]
	run ! shows $'\x1b[J'
}
