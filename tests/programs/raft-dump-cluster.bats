#!/usr/bin/env bats

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

applied_everywhere() { # COUNT
	local id
	while read -r id _; do
		[ "$(raft-dump --raw "$RAFT_CLUSTER_DIR/$id" | wc -l)" -eq "$1" ] ||
			return
	done <"$RAFT_CLUSTER_DIR/members"
}

@test "raft-dump: a hundred thousand lines come back, each once" {
	run -0 --separate-stderr raft-cluster run -n 3 -- sh -c 'seq 100000 |
		raft-append --print=none && raft-dump --raw | sort -n |
		uniq | wc -l'
	[ "${lines[-1]}" -eq 100000 ]
}

@test "raft-dump: what is appended while a slow reader reads is not waited for" {
	cluster_start 1
	seq 200000 | raft-append --print=none
	raft-dump --raw | {
		read -r _ # It has begun.
		raft-append --print=none late
		cat
	} >out
	[ "$(tail -n 1 out)" = 200000 ]
	[ "$(raft-dump --raw | tail -n 1)" = late ]
}

# Whether directory DIR and the cluster hold the same entries of all kinds.
says_the_same() { # DIR
	diff <(raft-dump --all -J "$1") <(raft-dump --all -J)
}

@test "raft-dump: the replicas' logs do not differ" {
	cluster_start 3
	seq 5000 | raft-append --print=none
	wait_for applied_everywhere 5000
	cd "$RAFT_CLUSTER_DIR"
	diff <(raft-dump --format='%i %t %x\n' 1) \
		<(raft-dump --format='%i %t %x\n' 2)
	# The leader may still be adding a configuration of its own accord.
	wait_for says_the_same 3
}

@test "raft-dump: directories of killed members hold what was acknowledged" {
	cluster_start 3
	seq 3000 >input
	raft-append --print=none <input
	wait_for applied_everywhere 3000
	raft-cluster kill all
	members_hold input
	for id in 1 2 3; do
		run -0 --separate-stderr raft-dump --check "$RAFT_CLUSTER_DIR/$id"
	done
}

@test "raft-dump: -f goes on when the leader dies" {
	cluster_start 3
	raft-dump -f --raw >out 2>err 3>&- &
	follower=$!
	seq 1 50 | raft-append --print=none
	wait_for grep -qx 50 out
	raft-cluster kill leader
	seq 51 100 | raft-append --print=none
	wait_for grep -qx 100 out
	kill "$follower"
	seq 100 | cmp - out
	[ ! -s err ]
}

@test "raft-dump: -f leaves a member that was removed" {
	local leader url
	cluster_start 3 "$STEADY"
	raft-append --print=none 1
	leader=$(raft-status --leader)
	raft-dump -e "$leader,$RAFT_ENDPOINTS" -f --raw >out 2>err 3>&- &
	follower=$!
	url="$leader/v1/log?raw"
	curl -sSN "$url&follow=1&level=stale" >stale 3>&- &
	stale=$!
	wait_for grep -qx 1 out
	wait_for grep -qx 1 stale
	raft-member remove \
		"$(sed -n "s,^\([0-9]*\) $leader\$,\1,p" "$RAFT_CLUSTER_DIR/members")"
	seq 2 100 | raft-append --print=none
	wait_for grep -qx 100 out
	kill "$follower"
	grep . out | cmp - <(seq 100)
	# Who asked for this member has it still, and others are sent away.
	kill "$stale"
	run -1 grep -qx 100 stale
	sends_away() {
		[ "$(curl -sS -m 10 -o problem -w '%{http_code}' \
			"$url&follow=1")" = 403 ]
	}
	wait_for sends_away # When it has heard that it is out.
	holds '.type == "/v1/problems/removed"' problem
}

@test "raft-dump: -f waits for a leader, and leaves a member that has none" {
	local url status=0
	cluster_start 3 --election-timeout-min=2s --election-timeout-max=2500ms
	raft-append --print=none 1
	url=$(url_of 1)/v1/log
	raft-dump -f --raw -t 5s >out 2>err 3>&- &
	follower=$!
	curl -sSN -m 120 -H 'Raft-Wait-Ms: 1000' "$url?follow=1" >broken 3>&- &
	broken=$!
	curl -sSN "$url?follow=1&level=stale" >stale 3>&- &
	stale=$!
	wait_for grep -qx 1 out
	wait_for grep -q '"data":"1"' broken
	wait_for grep -q '"data":"1"' stale
	raft-cluster kill 2
	raft-cluster kill 3
	wait "$broken" || status=$?
	[ "$status" -eq 18 ] # Cut off, for curl.
	sleep 6 # More than the reader's timeout.
	raft-cluster up
	seq 2 100 | raft-append --print=none
	wait_for grep -qx 100 out
	wait_for grep -q '"data":"100"' stale
	kill "$follower" "$stale"
	grep . out | cmp - <(seq 100)
}

@test "raft-dump: --stale reads one member when the others are down" {
	cluster_start 3
	seq 10 | raft-append --print=none
	knows_all() {
		raft-dump --stale --raw -e "$(url_of 1)" | cmp - <(seq 10)
	}
	wait_for knows_all
	raft-cluster kill 2
	raft-cluster kill 3
	run -5 --separate-stderr raft-dump --raw -t 5s
	[ -z "$output" ]
	[[ $stderr == 'raft-dump: no leader: '* ]]
	knows_all
}

@test "raft-dump: one cluster's log is copied into another" {
	cluster_start 1
	old=$RAFT_ENDPOINTS
	printf '\xff\0binary' >binary
	raft-append -1 <binary
	seq 200 | raft-append --print=none
	RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/new
	cluster_start 1
	for _ in 1 2; do # Again does nothing.
		raft-dump -J -e "$old" | raft-append -J -e "$RAFT_ENDPOINTS" \
			--session=copy --resume=copy.ck --print=none
	done
	cmp <(raft-dump --raw -e "$old") <(raft-dump --raw)
	cluster_stop
	RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/cluster
}

@test "raft-dump: a directory is read while its member writes and compacts" {
	cluster_start 1 --trailing-entries=100 --snapshot-logs-since-last=2000
	own=$RAFT_CLUSTER_DIR/1
	# More than a segment.
	seq -f '%01000.0f' "$(rounds 80000 68000)" >input
	raft-append --print=none -w 1000 <input 3>&- &
	appender=$!
	while kill -0 "$appender" 2>/dev/null; do
		raft-dump -q --raw "$own" >seen
		cmp -n "$(stat -c %s seen)" input seen
		raft-dump --check "$own"
	done
	wait "$appender"
	members_hold input
	wait_for test ! -e "$own/log/00000000000000000001.seg"
}

@test "raft-dump: %n is the member that it was read from" {
	cluster_start 3
	[[ $(raft-append --format=%n x) == [123] ]]
	wait_for sh -c "raft-dump --stale --raw '$(url_of 2)' | grep -x x"
	[ "$(raft-dump --stale --format=%n "$(url_of 2)")" = 2 ]
	[ "$(raft-dump --format=%n "$RAFT_CLUSTER_DIR/2")" = 2 ]
}

@test "raft-dump: control characters reach neither a pipe nor a message" {
	cluster_start 1
	key=$'k\302\2332J\342\200\256'
	raft-append -k "$key" $'a\302\233\342\200\256\033b\303\251'
	run -0 raft-dump
	[[ $output == *'k\xc2\x9b2J\xe2\x80\xae'*'a\xc2\x9b\xe2\x80\xae\x1bb'$'\303\251' ]]
	run -0 raft-each --table --drain -k 'k*' -- cut -f 2
	[ "$output" = 'a\xc2\x9b\xe2\x80\xae\x1bb'$'\303\251' ]
	run ! raft-append -k "$key" --if=0 x
	[[ $output == *'k\xc2\x9b2J\xe2\x80\xae'* ]]
	[[ $output != *$'\302\233'* ]]
}

@test "raft-dump: -n with --until downloads little, however many entries came later" {
	local time
	cluster_start 1
	seq 50000 | raft-append --print=none
	time=$(raft-dump -n 1 --format=%T)
	sleep 0.01
	seq 50000 | raft-append --print=none
	needs_strace
	strace -o "$BATS_TEST_TMPDIR/calls" -e trace=recvfrom \
		raft-dump -n 10 --until="$time" --raw | cmp - <(seq 49991 50000)
	awk '$NF > 0 { bytes += $NF } END { print bytes; exit !(bytes > 0 && bytes < 100000) }' \
		"$BATS_TEST_TMPDIR/calls"
}
