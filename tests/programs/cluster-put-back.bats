#!/usr/bin/env bats
# A member whose directory is as it was some time ago, by a snapshot of its
# machine or its file system.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

all_is_confirmed() {
	# shellcheck disable=SC2016 # They are jq's.
	curl -sS "$(raft-status --leader)/v1/status" |
		holds '.last as $last | [.streams[].match] == [$last, $last]'
}

@test "put back: a member gets again what it had confirmed, and all are told" {
	# The same leader tells of it all the time.
	cluster_start 3 "$STEADY"
	member=$(follower_id)
	data=$RAFT_CLUSTER_DIR/$member
	raft-cluster kill "$member"
	cp -a "$data" yesterday
	raft-cluster restart "$member"
	raft-status --wait=healthy
	seq 500 | tee lines | raft-append --print=none
	wait_for all_is_confirmed

	raft-cluster kill "$member"
	rm -r "$data"
	mv yesterday "$data"
	raft-cluster restart "$member"
	wait_for members_hold lines
	raft-status --wait=healthy
	wait_for grep 'was put back to an earlier state: entries up to 50' "$data.trace"
	wait_for grep 'all that this member had confirmed is here again' "$data.trace"
	wait_for test ! -e "$data/put-back"
	wait_for grep "member $member lacks entries that it had confirmed" \
		"$RAFT_CLUSTER_DIR"/*.trace
	curl -sS "$(raft-status --leader)/metrics" |
		grep "^raftkit_stream_backwards_total{peer=\"$member\"} 1"
}

says_what_is_owed() { # ID
	local rc=0
	raft-status >status || rc=$?
	[ "$rc" -eq 1 ] && grep -q "degraded: member $1: put back to an earlier \
state: no vote until entry 7000 is here again; keep the others up" status
}

@test "put back: a member is not healthy until it has all again" {
	cluster_start 3
	member=$(follower_id)
	raft-cluster kill "$member"
	echo '{"index":7000,"term":900}' >"$RAFT_CLUSTER_DIR/$member/put-back"
	raft-cluster restart "$member"
	wait_for says_what_is_owed "$member"
	reports_problem "$member" entries-owed
	run -5 raft-status --wait=healthy -t 3s
	wait_for reply_holds "$(url_of 1)/v1/cluster" '.verdict == "degraded"'
}

@test "put back: what is owed is read from the copy if the file is damaged" {
	cluster_start 3
	member=$(follower_id)
	raft-cluster kill "$member"
	cd "$RAFT_CLUSTER_DIR/$member"
	printf '%s\n' 6ad778fd '{"index":7000,"term":900}' >put-back.copy
	echo '{"index":0000,"term":900}' >put-back
	raft-cluster restart "$member"
	wait_for says_what_is_owed "$member"
}

@test "put back: who gives up what is owed removes the file, and a leader is found" {
	cluster_start 3
	seq 10 | raft-append --print=none
	raft-status --wait=healthy
	raft-cluster kill all
	# Only member 1 had it, and that is lost.
	echo '{"index":7000,"term":900}' >"$RAFT_CLUSTER_DIR/3/put-back"
	raft-cluster restart 2
	raft-cluster restart 3
	run -5 raft-status --wait=leader -t 3s
	raft-cluster kill 3
	rm "$RAFT_CLUSTER_DIR/3/put-back"
	raft-cluster restart 3
	raft-status --wait=leader
	[ "$(raft-dump --raw | wc -l)" -eq 10 ]
}

@test "put back: a member that ends with a write under way is not accused" {
	cluster_start 3
	seq 200000 | raft-append --print=none --batch=1 &
	member=$(follower_id)
	for _ in 1 2 3 4 5; do
		raft-cluster kill "$member"
		raft-cluster restart "$member"
		sleep 0.3
	done
	kill $! || true # It may be through.
	wait $! || true
	raft-status --wait=healthy
	run -1 grep -h 'had confirmed' "$RAFT_CLUSTER_DIR"/*.trace
}

@test "most disks lost: who has the entries says that its directory is kept" {
	cluster_start 3
	seq 100 | tee lines | raft-append --print=none
	wait_for members_hold lines
	raft-cluster kill all
	rm -r "$RAFT_CLUSTER_DIR"/[23]
	raft-cluster restart 1
	raft-cluster restart 2
	raft-cluster restart 3
	wait_for sh -c "raft-status | grep '^1 .*keep this directory'"
	run -1 sh -c "raft-status | grep '^[23] .*keep this directory'"
	[ "$(raft-dump --raw "$RAFT_CLUSTER_DIR/1" | wc -l)" -eq 100 ]
}

# Whether a start would know it. The history does not count: it is ahead of the
# commit index in the log.
knows_committed() { # ID INDEX
	rm -rf links
	cp -al "$RAFT_CLUSTER_DIR/$1" links
	rm -r links/machine || return
	[ "$(raft-dump --meta -J links | jq .committed)" -ge "$2" ]
}

# Member 1 is down, and alone has the last 500 of `lines`: $first to $last. The
# others go on without them.
put_two_back() { # [OPTION...]
	cluster_start 3 "$STEADY" "$@"
	seq 5 | tee lines | raft-append --print=none
	wait_for members_hold lines
	lose_entries_on_two
}

lose_entries_on_two() {
	local id
	for id in 2 3; do
		raft-cluster pause "$id"
		cp -a "$RAFT_CLUSTER_DIR/$id" "yesterday$id"
		raft-cluster resume "$id"
	done
	seq 6 505 | tee -a lines | raft-append --print=index >indexes
	first=$(head -n 1 indexes)
	last=$(tail -n 1 indexes)
	wait_for knows_committed 1 "$last"
	raft-cluster kill all
	for id in 2 3; do
		rm -r "${RAFT_CLUSTER_DIR:?}/$id"
		mv "yesterday$id" "$RAFT_CLUSTER_DIR/$id"
	done
	raft-cluster restart 2
	raft-cluster restart 3
	raft-append --print=none other
}

says_lost() { # RANGE
	local rc=0
	raft-status >status || rc=$?
	[ "$rc" -eq 1 ] && grep -q '^1 .* diverged ' status &&
		grep -qF "degraded: member 1: keep this directory: the leader lacks \
entries $1; see \"Entries that others lost\" in raftkit-operations(7)" status
}

keeps_lines() {
	raft-dump --raw "$RAFT_CLUSTER_DIR/1" | cmp - lines
}

@test "two put back: the third keeps what is committed, and all are told" {
	put_two_back
	raft-cluster restart 1
	wait_for says_lost "$first to $last"
	curl -sS "$(url_of 1)/metrics" | grep -x "raftkit_diverged_index $last"
	reports_problem 1 diverged
	wait_for sh -c "curl -sS -H 'Accept: text/html' '$(url_of 2)/' >page &&
		grep 'the leader lacks entries $first to $last' page"
	run -1 grep 'Watch whether this passes' page
	keeps_lines
	# Nothing is left that could be compared.
	wait_for test -e "$RAFT_CLUSTER_DIR/1/diverged"
	raft-cluster kill 1
	seq -f '%059999.0f' 600 | raft-append --print=none
	raft-forget --yes --keep=1KiB
	wait_for compacted_by "$(leader_id)" "$last"
	: >"$RAFT_CLUSTER_DIR/1.trace"
	raft-cluster restart 1
	wait_for grep -q 'a leader with another log' "$RAFT_CLUSTER_DIR/1.trace"
	wait_for says_lost "$first to $last"
	keeps_lines
}

@test "two put back: no snapshot replaces what is committed" {
	put_two_back --snapshot-logs-since-last=600 --trailing-entries=0
	seq 700 | raft-append --print=none
	wait_for compacted_by "$(leader_id)" "$last"
	raft-cluster restart 1
	wait_for says_lost "up to $last"
	keeps_lines
	run -9 raft-dump --diff "$RAFT_CLUSTER_DIR"/[12]
	[[ $output = *" $first"* ]]
}

repairs_and_says() { # TEXT
	[ "$(field_of 1 role)" = repairing ] || return
	[[ $(field_of 1 error) == *"$1"* ]]
}

# Damage entry $first of member 1 in both its places. It must change neither file.
waits_after_damage() { # TEXT
	perl -pi -e 's/"data":"6"/"data":"X"/' \
		"$RAFT_CLUSTER_DIR"/1/{log/*.seg,machine/history.ndjson}
	cp -a "$RAFT_CLUSTER_DIR/1" before
	raft-cluster restart 1
	wait_for repairs_and_says "$1"
	diff -r before/log "$RAFT_CLUSTER_DIR/1/log"
	diff -r before/machine "$RAFT_CLUSTER_DIR/1/machine"
}

@test "two put back: no repair replaces what is committed" {
	put_two_back
	raft-cluster restart 1
	wait_for test -e "$RAFT_CLUSTER_DIR/1/diverged"
	raft-cluster kill 1
	seq 700 | raft-append --print=none
	raft-forget --yes --before=600
	# The last segments go with an erasure.
	raft-forget --yes --erase 650
	wait_for compacted_by 2 "$last"
	wait_for compacted_by 3 "$last"
	waits_after_damage "keep this directory: the leader lacks entries $first to"
}

@test "two put back: no repair takes an entry of the other log" {
	put_two_back
	seq 700 | raft-append --print=none
	waits_after_damage 'damaged, and whole at no member that answers'
}

@test "two put back: no repair takes a snapshot of the other log" {
	put_two_back
	seq 700 | raft-append --print=none
	raft-forget --yes --erase "$((first + 6))"
	wait_for compacted_by 2 "$last"
	wait_for compacted_by 3 "$last"
	waits_after_damage 'a snapshot instead could not be fetched'
	grep 'of its snapshot differs from what is committed here' "$RAFT_CLUSTER_DIR/1.trace"
}

@test "two put back: a lost snapshot is not replaced by one of the other log" {
	local data=$RAFT_CLUSTER_DIR/1
	cluster_start 3 "$STEADY"
	# The first segment goes with an erasure.
	raft-forget --yes --erase "$(raft-append secret)"
	wait_for test ! -e "$data/log/00000000000000000001.seg"
	lose_entries_on_two
	seq 700 | raft-append --print=none
	rm -r "$data/snapshot"
	cp -a "$data" before
	fails raft-cluster restart 1
	grep 'keep this directory: entry .* of its snapshot differs' "$data.trace"
	diff -r before/log "$data/log"
}

says_that_logs_differ() {
	[[ $(field_of 1 error) == 'keep this directory: '* ]]
}

# Let members 2 and 3 go on without the next entries of member 1, in the same term. Then
# damage the entries of member 1 that match PATTERN. COMMAND runs before its last entry.
takes_no_other_entries() { # PATTERN [COMMAND...]
	local data=$RAFT_CLUSTER_DIR/1 line
	raft-cluster down
	cp -a "$RAFT_CLUSTER_DIR" yesterday
	raft-cluster up
	for line in 1 2 3; do
		[ "$line" -ne 3 ] || "${@:2}"
		last=$(raft-append "mine $line")
	done
	wait_for knows_committed 1 "$last"
	raft-cluster down
	rm -r "$RAFT_CLUSTER_DIR"/[23]
	mv yesterday/[23] "$RAFT_CLUSTER_DIR"
	raft-cluster restart 2
	raft-cluster restart 3
	seq -f 'other %g' 20 | raft-append --print=none
	perl -pi -e "s/$1/uc \$&/e" "$data"/{log/*.seg,machine/history.ndjson}
	raft-cluster restart 1
	wait_for says_that_logs_differ
	fails grep -r '"data":"other ' "$data"
}

@test "two put back: a lost end is not taken from another log with the same terms" {
	cluster_start 3 "$STEADY"
	raft-append --print=none first
	takes_no_other_entries 'mine 3'
}

@test "two put back: nor after a hole that lies before the difference" {
	cluster_start 3 "$STEADY"
	raft-append --print=none 'in common'
	# More than one reply has.
	seq -f %01000g 2500 | raft-append --print=none
	takes_no_other_entries 'in common|mine 3'
}

empty_the_log() {
	raft-forget --erase "$first"
	wait_for grep 'no file has the erased data any more' "$RAFT_CLUSTER_DIR/1.trace"
}

@test "two put back: nor if only the snapshot has the entries before the hole" {
	cluster_start 3 "$STEADY"
	first=$(raft-append first)
	takes_no_other_entries 'mine 3' empty_the_log
}
