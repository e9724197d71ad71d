#!/usr/bin/env bats
#
# torn-write.bats - two servers and a witness after a power cut: the last write of one
# server is incomplete, and the other server is late.

load helpers
load repair

# The member is killed in a write, of which only some bytes are on its disk.
tear_last_write() { # ID
	perl -0777 -pi -e 's/[^\0]\K\0{64}(?=\0*\z)/"\0" x 32 . "a part of the last write" . "\0" x 8/e' \
		"$RAFT_CLUSTER_DIR/$1"/log/*.seg
}

# Only member 1 has the entry `paid` whole, behind the lines of `before_paid` if that file
# exists. Start the others with the OPTIONS.
start_without_member_1() { # [OPTION...]
	WITNESSED=1 cluster_start 3 "$STEADY"
	wait_for reply_holds "$(url_of 2)/v1/members" '.committed and .witness["3"]'
	fill
	[ ! -e before_paid ] || cp before_paid paid
	echo 'paid 100 euro' >>paid
	leave_uncommitted paid "$@"
	tear_last_write 2
	raft-cluster restart 3
	raft-cluster restart 2
}

# Run the command that the status of member 2 gives.
go_on_now() {
	wait_for says 2 'waiting for member 1; to go on now: touch /'
	sh -c "$(field_of 2 error | sed 's/.*to go on now: //')"
}

# The status names a file with the entry, until that is removed.
member_1_saves_the_entry() {
	local file
	raft-cluster restart 1
	wait_for data_members_hold lines
	file=$(echo "$RAFT_CLUSTER_DIR"/1/overwritten-*.ndjson)
	holds -s '.[-1].data == "paid 100 euro"' "$file"
	raft-cluster kill 1
	raft-cluster restart 1
	says 1 "check and remove ${file##*/}"
	wait_for sh -c "raft-status | grep -q '^degraded: member 1: .*${file##*/}'"
	jq -c 'select(.data == "paid 100 euro")' "$file" | raft-append -J --print=none
	cat paid >>lines
	rm "$file"
	all_are_whole
}

@test "torn write: a server waits for the other one, which has the entry" {
	start_without_member_1
	wait_for says 2 'waiting for member 1'
	# Without a witness it would have gone on after 2 seconds.
	wait_for reply_holds "$(url_of 2)/v1/status" '.uptime_ms > 3000'
	says 2 'waiting for member 1'
	raft-cluster restart 1
	cat paid >>lines
	all_are_whole
	fails compgen -G "$RAFT_CLUSTER_DIR/*/overwritten-*"
}

@test "torn write: the witness waits for a silent server, though the other has more" {
	WITNESSED=1 cluster_start 3 "$STEADY"
	wait_for reply_holds "$(url_of 2)/v1/members" '.committed and .witness["3"]'
	leave_uncommitted lines
	tear_last_write 3
	raft-cluster restart 1
	raft-cluster restart 3
	wait_for reply_holds "$(url_of 3)/v1/status" '.uptime_ms > 3000'
	says 3 'waiting for member 2; to go on now'
}

# Member 2 is down, and its torn write may have had the last entry of the leader.
tear_beside_a_leader() {
	cluster_start 3 "$STEADY"
	lead_by 1
	wait_for applied_by 2 "$(raft-append first)"
	raft-cluster kill 2
	last=$(raft-append last)
	tear_last_write 2
}

@test "torn write: a member owes the write also if there is a leader" {
	tear_beside_a_leader
	raft-cluster restart 2
	wait_for applied_by 2 "$last"
	grep 'incomplete: entries up to .* may have been confirmed' "$RAFT_CLUSTER_DIR/2.trace"
}

@test "torn write: a member keeps the write while a full disk cannot note the debt" {
	local dir
	needs_strace
	tear_beside_a_leader
	dir=$RAFT_CLUSTER_DIR/2
	strace -D -f -qq -o /dev/null -P "$dir/put-back.tmp" -e inject=openat:error=ENOSPC \
		raft-node serve -D "$dir" --id=2 -l "$(url_of 2)" \
		--election-timeout-max=1m 2>trace 3>&- &
	echo "$!" >"$dir.pid"
	wait_for grep -E 'may lack entries after|cut a torn batch' trace
	fails grep 'cut a torn batch' trace
}

@test "torn write: the operator ends the wait, and the late server saves the entry" {
	start_without_member_1
	go_on_now
	echo next | tee -a lines | raft-append --print=none
	[ ! -e "$RAFT_CLUSTER_DIR/2/continue" ]
	member_1_saves_the_entry
}

@test "torn write: the wait ends by itself, and a snapshot replaces the saved entry" {
	start_without_member_1 --torn-wait=1s --snapshot-logs-since-last=20 --trailing-entries=0
	seq 50 | tee -a lines | raft-append --print=none
	wait_for compacted_by 2 70
	member_1_saves_the_entry
}

@test "torn write: the witness warns the late server, also after a restart" {
	start_without_member_1 --torn-wait=1s
	echo next | tee -a lines | raft-append --print=none
	raft-cluster down
	raft-cluster restart 3
	raft-cluster restart 1
	raft-dump --raw | cmp - lines
	holds -s '.[-1].data == "paid 100 euro"' "$RAFT_CLUSTER_DIR"/1/overwritten-*.ndjson
}

@test "torn write: an entry that cannot be saved is not overwritten" {
	local index
	start_without_member_1 --torn-wait=1s
	echo next | tee -a lines | raft-append --print=none
	index=$(grep -ah 'paid 100' "$RAFT_CLUSTER_DIR"/1/log/*.seg | grep -ao '{"index".*' |
		jq -r '"\(.index)-\(.index)-\(.term)"')
	mkdir -p "$RAFT_CLUSTER_DIR/1/overwritten-$index.ndjson/in the way"
	raft-cluster restart 1
	wait_for says 1 'cannot save entries that the leader would overwrite'
	[ "$(field_of 1 last)" -eq "${index%%-*}" ]
	rm -r "$RAFT_CLUSTER_DIR/1/overwritten-$index.ndjson"
	member_1_saves_the_entry
}

@test "torn write: a late server that must repair its log saves the entry, too" {
	# Each line is long enough for a record of its own.
	printf 'due %d %9000s\n' 1 x 2 x 3 x >before_paid
	start_without_member_1 --torn-wait=1s
	echo next | tee -a lines | raft-append --print=none
	spoil_log 1 'due 2'
	echo 'paid 100 euro' >paid
	member_1_saves_the_entry
}

@test "torn write: the entry is saved before a snapshot fills a hole" {
	local index
	start_without_member_1 --torn-wait=1s
	echo next | tee -a lines | raft-append --print=none
	index=$(index_of 'line 30.')
	raft-forget --yes --erase "$index"
	sed -i '/^line 30\.$/d' lines
	wait_for compacted_by 2 "$index"
	raft-cluster down
	# After a crash, and without a leader, it cannot ask for a copy at once.
	raft-cluster restart 1
	raft-cluster kill 1
	spoil_both 1 'line 30.'
	raft-cluster restart 2
	raft-cluster restart 1
	wait_for grep -q 'took over its snapshot' "$RAFT_CLUSTER_DIR/1.trace"
	raft-cluster restart 3
	wait_for data_members_hold lines
	holds -s '.[-1].data == "paid 100 euro"' "$RAFT_CLUSTER_DIR"/1/overwritten-*.ndjson
}

@test "torn write: an erasure does not claim that the saved entry is gone" {
	start_without_member_1 --torn-wait=1s
	raft-append --print=none <paid
	raft-cluster restart 1
	wait_for says 1 'check and remove overwritten-'
	reports_problem 1 entries-overwritten
	raft-forget --yes --erase "$(index_of 'paid 100 euro')"
	wait_for grep -q 'erased data may still be in .*/overwritten-' "$RAFT_CLUSTER_DIR/1.trace"
	fails grep -q 'no file has the erased data' "$RAFT_CLUSTER_DIR/1.trace"
	wait_for grep -q 'no file has the erased data' "$RAFT_CLUSTER_DIR/2.trace"
}

@test "torn write: an ordinary change of the leader saves nothing" {
	WITNESSED=1 cluster_start 3 "$STEADY"
	fill
	echo 'never committed' >stale
	leave_uncommitted stale
	raft-cluster restart 3
	raft-cluster restart 2
	echo next | tee -a lines | raft-append --print=none
	raft-cluster restart 1
	all_are_whole
	fails compgen -G "$RAFT_CLUSTER_DIR/*/overwritten-*"
}
