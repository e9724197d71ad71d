#!/usr/bin/env bats
#
# A majority of the members is lost for good: the others' data directories become
# a new cluster, with all that they hold.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	kill_listed pids
	cluster_stop
}

# The list of three new members.
new_list() {
	for id in 1 2 3; do
		printf '%d=127.0.0.1:%d\n' "$id" "$(free_port)"
	done | paste -sd ,
}

# Make the directories new1 to new3, of the old ones, and start their members with
# the commands that are printed.
begin_again() { # OLD-DIR...
	local list id
	list=$(new_list)
	for id in 1 2 3; do
		raft-snapshot restore "$@" -D "new $id" --id="$id" \
			--cluster="$list" >"commands$id" 2>>notes
	done
	for id in 1 2 3; do
		sh -c "exec $(grep -e "--id=$id " "commands$id")" \
			2>"$id.trace" 3>&- &
		printf '%d\n' $! >>pids
	done
	export RAFT_ENDPOINTS=${list//[0-9]=/}
	raft-status --wait=leader >/dev/null
}

@test "survivor: one of three has all that was acknowledged" {
	cluster_start 3 --snapshot-logs-since-last=300 --trailing-entries=10
	seq 1000 | raft-append --session=s --print=none
	raft-append --session=t last >index
	wait_for applied_by 2 "$(cat index)" # The others are a majority without it.
	raft-cluster kill all
	find "$RAFT_CLUSTER_DIR/2" -type f -exec md5sum {} + >before
	begin_again "$RAFT_CLUSTER_DIR/2"
	md5sum --quiet -c before
	raft-dump --raw | cmp - <(seq 1000; echo last)
	# Sessions go on, too.
	raft-append --session=t last | cmp - index
	raft-append more
	[ "$(raft-dump --raw | tail -n 1)" = more ]
}

@test "survivor: what may have been committed is there, and the most counts" {
	# Until then it leads without the others.
	cluster_start 3 --election-timeout-min=30s --election-timeout-max=33s
	echo first | raft-append --print=none
	leader=$(leader_id)
	for id in 1 2 3; do
		[ "$id" -eq "$leader" ] || raft-cluster kill "$id"
	done
	# Only the leader has it, which does not know whether others do.
	run -6 raft-append -t 5s perhaps
	raft-cluster kill all
	begin_again "$RAFT_CLUSTER_DIR"/[123]
	grep -q "cluster/$leader is the most up to date, with entries up to index " notes
	raft-dump --raw | cmp - <(printf '%s\n' first perhaps)
}

@test "survivor: a directory in use, an empty and a damaged one are refused" {
	cluster_start 1
	seq 100 | raft-append --print=none
	raft-append 'not the last write' >index
	make=(-D new --id=1 --cluster=1=127.0.0.1:7401)
	run -7 raft-snapshot restore "$RAFT_CLUSTER_DIR/1" "${make[@]}"
	[[ $output == *'in use'*'end process '* ]]
	raft-cluster kill all
	rm "$RAFT_CLUSTER_DIR/1/machine/history.ndjson" # The second copy.
	mkdir empty
	run -3 raft-snapshot restore empty "${make[@]}"
	run -3 raft-snapshot restore "$RAFT_CLUSTER_DIR/1" empty "${make[@]}"
	printf x | dd of="$(ls "$RAFT_CLUSTER_DIR"/1/log/*.seg)" bs=1 seek=5000 \
		conv=notrunc status=none
	run -9 raft-snapshot restore "$RAFT_CLUSTER_DIR/1" "${make[@]}"
	rm "$RAFT_CLUSTER_DIR"/1/log/*
	run -9 raft-snapshot restore "$RAFT_CLUSTER_DIR/1" "${make[@]}"
	[[ $output == *'all segments are missing'* ]]
	[ ! -e new ]
	[ ! -e new.part ]
}

@test "survivor: the commands can be pasted, also with names and blanks" {
	cluster_start 1
	echo x | raft-append --print=none
	raft-cluster kill all
	list='1=host1:7401, 2=10.1.2.3:7402,3=[fd00::1]:7403,4=localhost:7404,5=local:7405'
	run -0 --separate-stderr raft-snapshot restore "$RAFT_CLUSTER_DIR/1" \
		-D "it's new" --id=1 --cluster="$list" --cluster-name='a b'
	for where in 0.0.0.0:7401 10.1.2.3:7402 "'[fd00::1]:7403'" localhost:7404 \
		0.0.0.0:7405; do
		id=$((${id:-0} + 1))
		[ "${lines[id - 1]}" = "raft-node serve -D 'it'\\''s new' \
--id=$id -l $where --cluster='$list' --cluster-name='a b'" ]
	done
}
