#!/usr/bin/env bats
# follow.bats - followers of the log and of a table; see follow.c

load ../helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	follow=$LIBRARY_TESTS/follow
}

teardown() {
	local file
	for file in *.pid; do
		[ ! -e "$file" ] || kill -KILL "$(<"$file")" || true
	done
	tail -n 40 ./*.err || true
	cluster_stop
}

# Start a follower that prints to the file NAME.
begin() { # NAME [OPTION...]
	"$follow" "${@:2}" >"$1" 2>"$1.err" 3>&- &
	echo $! >"$1.pid"
	[[ ${2-} == -b* ]] || wait_for grep -qx open "$1.err"
}

signal() { # SIGNAL NAME...
	local name
	for name in "${@:2}"; do
		kill "-$1" "$(<"$name.pid")"
	done
}

is_gone() { # NAME
	! kill -0 "$(<"$1.pid")"
}

# Wait until these followers have exited with 0.
ended() { # NAME...
	local name
	for name; do
		wait_for is_gone "$name"
		wait "$(<"$name.pid")"
		rm "$name.pid"
	done
}

# Wait until these followers have printed what the file `wanted` has.
printed() { # NAME...
	local name
	for name; do
		wait_for cmp wanted "$name" || diff wanted "$name"
	done
}

has_forgotten() { # INDEX
	! raft-dump --stale -i "$1"
}

@test "follower: each entry arrives once while leaders are killed" {
	cluster_start 3
	raft-append -k a/0 0
	begin polled
	begin called -c
	begin table -l -k 'a/*'
	wait_for grep -qx complete table
	# Its timeout has to cover an election.
	RAFT_TIMEOUT=10s begin quiet -k b
	for round in 1 2; do
		seq -f "a/$round=%g" 2000 | raft-append -K = -w 20 --print=none &
		appender=$!
		wait_for grep -q "a/$round" called
		# The stream of `quiet` is then older than its timeout.
		[ "$round" = 2 ] || sleep 10
		leader=$(leader_id)
		raft-cluster kill "$leader"
		wait "$appender"
		raft-cluster restart "$leader"
	done
	raft-append -k b last
	raft-dump --format='%y %k %d\n' >wanted
	[ "$(wc -l <wanted)" -eq 4002 ]
	printed polled called
	sed -i -e '1a complete' -e '$d' wanted
	printed table
	echo 'data b last' >wanted
	printed quiet

	# Closing waits neither for a quiet log nor for members that hang.
	signal TERM polled called
	ended polled called
	raft-cluster pause all
	begin late -r
	signal TERM late table
	ended late table
	[ ! -s late ]
}

@test "follower: one that skips reports forgotten entries, and continues after them" {
	cluster_start 1
	raft-append -k a/1 one
	begin polled -g -k 'a/*'
	begin called -gc -k 'a/*'
	echo 'data a/1 one' >wanted
	printed polled called
	signal STOP polled called
	raft-cluster kill 1
	raft-cluster restart 1
	missed=$(raft-append missed)
	raft-forget --yes --before="$(raft-append -k a/2 two)"
	wait_for has_forgotten "$missed"
	signal CONT polled called
	raft-append -k a/3 three
	printf '%s\n' reset 'data a/2 two' 'data a/3 three' >>wanted
	printed polled called

	run -0 --separate-stderr "$follow" -g -f 1 -t "$missed"
	[ "$(xargs <<<"$output")" = "reset end ok $missed" ]
}

@test "follower: one that skips needs no leader" {
	cluster_start 3 "$STEADY"
	missed=$(raft-append missed)
	raft-forget --yes --before="$(raft-append kept)"
	RAFT_ENDPOINTS=only=$(url_of 1) wait_for has_forgotten "$missed"
	raft-cluster kill 2
	raft-cluster kill 3
	run -0 --separate-stderr "$follow" -g -f 1 -n 2
	[ "$(xargs <<<"$output")" = 'reset data - kept' ]
}

@test "follower: a table is complete, and is reset if changes were forgotten" {
	cluster_start 1
	for mode in -l -lc -b; do
		run -0 --separate-stderr "$follow" "$mode" -n 1
		[ "$output" = complete ]
	done
	printf '%s\n' a=0 a=1 b=2 c=3 | raft-append -K =
	begin polled -l
	begin called -lc
	begin blocking -b -n 9
	printf '%s\n' 'data a 1' 'data b 2' 'data c 3' complete >wanted
	printed polled called blocking
	raft-append --delete -k c
	echo 'delete c ' >>wanted
	printed polled called blocking
	# The released call has no way to say that, and must fail.
	raft-dump --latest -f --raw >old 2>old.err 3>&- &
	echo $! >old.pid
	wait_for grep -qx 2 old

	signal STOP polled called blocking old
	raft-cluster kill 1
	raft-cluster restart 1
	raft-append --delete -k b
	missed=$(raft-append missed)
	raft-forget --yes --before="$(raft-append kept)"
	wait_for has_forgotten "$missed"
	signal CONT polled called blocking old
	printf '%s\n' reset 'data a 1' complete >>wanted
	printed polled called blocking
	raft-append -k d 4
	echo 'data d 4' >>wanted
	printed polled called blocking
	ended blocking
	wait "$(<old.pid)" || [ $? -eq 3 ]
	rm old.pid
	grep forgotten old.err

	run -0 --separate-stderr "$follow" -f "$missed"
	[[ $output == 'end absent 0 '*forgotten* ]]
	RAFT_CLUSTER=other run -0 --separate-stderr "$follow" -lcr
	[[ $output == 'end denied 0 '* ]]
	last=$(raft-append x y z | tail -n 1)
	run -0 --separate-stderr "$follow" -f $((last - 2)) -t $((last - 1))
	[ "$output" = $'data - x\ndata - y\n'"end ok $((last - 1)) " ]
	run -2 "$follow" -k 'a//b'
	[[ $output == *a//b* ]]
	run -2 "$follow" -s
	[[ $output == *'does not know'* ]]

	raft-cluster kill 1
	signal TERM polled called
	ended polled called
	RAFT_TIMEOUT=1s run -0 --separate-stderr "$follow"
	[[ $output == 'end unreachable 0 '* ]]
}

@test "follower: a slow consumer pauses the reading, and misses nothing" {
	cluster_start 1 --sync=off
	seq -f '%020g' 200 | sed 's/^/data - /' >wanted
	RAFT_TIMEOUT=1s begin brief -p
	RAFT_TIMEOUT=1s begin patient -pr
	begin full -p
	begin fast -c -n 200
	awk 'BEGIN { for (i = 1; i <= 200; i++) printf "%020d%0100000d\n", i, 0 }' |
		raft-append --print=none
	ended fast
	printed fast
	signal TERM full
	ended full

	# What is left for `brief` is its own buffer and those of the sockets.
	raft-cluster kill 1
	signal USR1 patient brief
	ended brief
	[[ $(tail -n 1 brief) == 'end unreachable '* ]]
	count=$(grep -c ^data brief || true)
	[ "$count" -lt 150 ]
	head -n "$count" wanted | cmp - <(sed '$d' brief)
	raft-cluster restart 1
	printed patient
}
