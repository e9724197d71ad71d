#!/usr/bin/env bats
# The verdict is true where people put members: small file systems, proxies, containers.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ -z "${other-}" ] || kill "$other" || true
	cluster_stop
	local dir
	for dir in "$RAFT_CLUSTER_DIR"/[123] volume; do
		! mountpoint -q "$dir" || umount -l "$dir"
	done
}

# Move a member that is down to a file system of its own.
move_to_tmpfs() { # ID OPTIONS
	mv "$RAFT_CLUSTER_DIR/$1" "old$1"
	mkdir "$RAFT_CLUSTER_DIR/$1"
	mount -t tmpfs -o "$2" small "$RAFT_CLUSTER_DIR/$1" || skip 'no file system can be mounted here'
	cp -a "old$1/." "$RAFT_CLUSTER_DIR/$1"
}

# The containers' health check.
is_healthy() { # ID
	echo "id = $1" >member.conf
	sed 's,/var/lib/raftkit/,./,' \
		"$BATS_TEST_DIRNAME/../../cmd/files/share/doc/raftkit/examples/container/health.sh" | sh
}

without_links() { # COMMAND [ARG...]
	exec strace -D -f -o /dev/null -e trace='/^link' -e inject='/^link:error=EPERM' "$@"
}

@test "verdict: it is critical once a majority is down, and not before" {
	cluster_start 3
	repeat_after "$NOT_YET" verdict_is_true works
	raft-cluster kill 3
	repeat_after "$NOT_YET" verdict_is_true works
	raft-cluster kill 2
	repeat_after "$NOT_YET" verdict_is_true stopped
}

# On an almost full disk, a member's write can fail once and succeed a moment later. Small
# entries then fit again, so go on filling the disks until the cluster has really stopped.
stops_when_full() { # ID...
	local id
	raft-append -t 3s --print=none <lines || [[ $? == [4567] ]] || return
	for id; do [ "$(field_of "$id" disk)" = full ] || return "$NOT_YET"; done
	verdict_is_true stopped
}

@test "verdict: it is critical if a majority is full, but the leader can be found" {
	cluster_start 3 "$STEADY"
	raft-cluster kill all
	move_to_tmpfs 2 size=40m
	move_to_tmpfs 3 size=40m
	raft-cluster up
	lead_by 1
	seq -f %09999.0f 1000 >lines
	repeat_after "$NOT_YET" stops_when_full 2 3
	run -5 raft-status
	reports_problem 1 no-space disk_warning
	raft-status --wait=leader
	raft-status --wait=voter=1
	wait_for is_healthy 1
	fails is_healthy 2
	[ "$(field_of 2 error_kind)" = disk-full ]
	mount -o remount,size=400m "$RAFT_CLUSTER_DIR/2"
	repeat_after "$NOT_YET" verdict_is_true works
}

@test "verdict: it warns of inodes before they run out" {
	cluster_start 1
	raft-cluster kill all
	move_to_tmpfs 1 size=1g,nr_inodes=400
	raft-cluster up
	wait_for raft-status --check
	(cd "$RAFT_CLUSTER_DIR/1" && seq $(($(stat -f -c %d .) - 25)) | xargs touch)
	reports_problem 1 inodes files_warning
	run -1 raft-status --check
	[[ $output == *' inodes are free'* ]]
	repeat_after "$NOT_YET" verdict_is_true works
}

@test "verdict: without hard links, a new directory is refused, and an old one warns" {
	needs_strace
	for _ in 1 2; do
		run -2 bash -c "$(declare -f without_links); without_links raft-node serve -D new --id=1 -l 0"
		[[ $output == *'new: its file system has no hard links'* ]]
	done
	cluster_start 1
	raft-cluster kill all
	without_links raft-node serve -D "$RAFT_CLUSTER_DIR/1" --id=1 -l "$(url_of 1 | cut -d / -f 3)" \
		2>trace 3>&- &
	other=$!
	reports_problem 1 no-hard-links files_warning
	grep 'has no hard links' trace
}

@test "verdict: behind a proxy that answers 502 for a dead member, it is a warning" {
	local port
	cluster_start 3
	port=$(free_port)
	# shellcheck disable=SC2046 # One word for each member.
	python3 "$BATS_TEST_DIRNAME/balancer.py" "$port" $(cut -d / -f 3 "$RAFT_CLUSTER_DIR/members") \
		2>/dev/null 3>&- &
	other=$!
	wait_for raft-status -e "only=127.0.0.1:$port" --check
	raft-cluster kill 3
	repeat_after "$NOT_YET" verdict_is_true works
	for _ in 1 2 3 4 5 6; do
		run raft-status -e "only=127.0.0.1:$port" --check
		[[ $output != *'CRITICAL - cannot reach'*502* ]]
	done
	wait_for sh -c "raft-status -e only=127.0.0.1:$port --check | grep '^RAFT WARNING'"
}

@test "verdict: a removed member that the others refuse reports no lost quorum" {
	cluster_start 3
	raft-member remove 3
	wait_for status_has 3 '"role":"removed"'
	run_census 0 raft-status -e "$(url_of 3)"
	raft-cluster kill 1
	raft-cluster kill 2
	run_census 2 raft-status -e "$(url_of 3)" --check
	python3 "$BATS_TEST_DIRNAME/gateway.py" "$(url_of 1 | cut -d : -f 3)" none 403 2>/dev/null 3>&- &
	other=$!
	wait_for curl -s "$(url_of 1)"
	run_census 8 raft-status -e "$(url_of 3)"
	[[ $stderr == *'member 3 was removed'* ]]
	run_census 3 raft-status -e "$(url_of 3)" --check
}

status_has() { # ID TEXT
	[[ $(status_at "$1") == *"$2"* ]]
}

@test "verdict: the lag of a leader that was killed is unknown" {
	local old
	cluster_start 3 "$STEADY"
	seq 5000 | raft-append --print=none
	old=$(leader_id)
	raft-cluster kill "$old"
	raft-append --print=none after
	wait_for sh -c "raft-status | grep -E '^$old .* - +down +- +never'"
	raft-member list | grep -E "^$old .* down +- "
	raft-member list -J | holds "select(.id == $old) | .lag | type == \"number\""
	curl -sS -H 'Accept: text/html' "$(raft-status --leader)/" | grep 'down</b><td>–<td>'
	curl -sS "$(raft-status --leader)/metrics" >metrics
	[ "$(grep -c '^raftkit_stream_lag_entries' metrics)" -eq 1 ]
}

@test "verdict: a container is healthy if only another member is out of its reach" {
	mkdir bin
	printf '#!/bin/sh\ncat row\n' >bin/raft-status
	chmod +x bin/raft-status
	printf '1\ttrue\tunreachable\tx\n' >row
	PATH=$PWD/bin:$PATH is_healthy 1
	sed -i s/unreachable/stalled/ row
	PATH=$PWD/bin:$PATH fails is_healthy 1
}

@test "restore: a mount point is refused first, with a hint" {
	cluster_start 1
	raft-append --print=none x
	raft-snapshot -q save -o backup
	mkdir volume disk
	mount --bind disk volume || skip 'no file system can be mounted here'
	run -7 raft-snapshot restore backup -D volume --id=1 --members=1=127.0.0.1:7400
	[[ $output == *'volume is a mount point'*'such as volume/data'* ]]
	raft-snapshot restore backup -D volume/data --id=1 --members=1=127.0.0.1:7400
}

serve_3() { # OPTION...
	raft-node serve -D "$RAFT_CLUSTER_DIR/3" --id=3 "$@" 2>trace 3>&- &
	other=$!
	wait_for grep 'listening on' trace
	raft-status --wait=healthy
}

stop_3() {
	raft-append --print=none x
	raft-append --print=none y
	raft-status --wait=healthy
	kill "$other"
	wait "$other"
}

@test "raft-node: it warns at each start if it has left its port in --members" {
	local members port advice
	cluster_start 3
	members=$(sed 's, .*//,=,' "$RAFT_CLUSTER_DIR/members" | paste -sd ,)
	port=$(free_port)
	raft-cluster kill 3
	serve_3 --members="$members"
	fails grep 'listens on port' trace
	stop_3
	serve_3 -l "$port"
	wait_for status_has 1 "\"3\":\"http://127.0.0.1:$port"
	stop_3
	serve_3 --members="$members"
	grep "in --members, but listens on port $port.* -l ${members##*=}" trace
	read -ra advice < <(sed -n 's/.*to return, start it with //p' trace)
	stop_3
	# With -l alone, nobody finds it.
	raft-cluster restart 3
	grep "but announces port $port.* ${advice[*]}" "$RAFT_CLUSTER_DIR/3.trace"
	raft-cluster kill 3
	serve_3 --members="$members" "${advice[@]}"
	wait_for status_has 1 "\"3\":\"$(url_of 3)"
	stop_3
	serve_3 --members="$members"
	fails grep 'to return' trace
}

@test "raft-append: without a leader, its advice names a member that answers" {
	cluster_start 3
	raft-cluster kill 1
	raft-cluster kill 2
	wait_for reply_holds "$(url_of 3)/v1/status" '.role != "leader"'
	run_in_vain 5 raft-append -t 3s x
	[[ $stderr == *"see: raft-status -e $(url_of 3)" ]]
}
