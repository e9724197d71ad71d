#!/usr/bin/env bats
#
# log-repair-apart.bats - a repair drops no whole entry before it has another copy, so
# members that are damaged at different places heal one another.

load helpers
load repair

teardown() {
	[ -z "${voter-}" ] || kill "$voter" 2>/dev/null || true
	cluster_stop
}

# Two servers, and a witness whose log ends where that of member 1 does. It has skipped
# all lines but the last.
fill_with_witness_and_stop() {
	WITNESSED=1 cluster_start 3 --max-payload-bytes=1KiB
	# Otherwise it gets the lines whenever a server is late.
	raft-cluster kill 3
	fill
	lead_by 1
	raft-cluster restart 3
	raft-cluster kill 2
	echo 'for the witness' | tee -a lines | raft-append --print=none
	raft-cluster kill 3
	raft-cluster down
	fails grep -qaF 'line 10.' "$RAFT_CLUSTER_DIR"/3/log/*.seg
}

# Member 1 waits beside the witness, and changes neither log nor history.
waits_for_member_2() {
	cp -a "$RAFT_CLUSTER_DIR/1" before
	raft-cluster restart 3
	raft-cluster restart 1
	wait_for says 1 'had by members 1, 3; waiting for member 2'
	diff -r before/log "$RAFT_CLUSTER_DIR/1/log"
	diff -r before/machine "$RAFT_CLUSTER_DIR/1/machine"
}

@test "repair apart: a witness that has only the index is no copy" {
	fill_with_witness_and_stop
	spoil_both 1 'line 10.'
	spoil_both 2 'line 50.'
	waits_for_member_2
	raft-cluster restart 2
	all_are_whole
}

@test "repair apart: the history stays if the whole log is lost" {
	fill_with_witness_and_stop
	rm "$RAFT_CLUSTER_DIR"/1/log/*.seg
	spoil_both 1 'line 10.'
	spoil_both 2 'line 50.'
	waits_for_member_2
	raft-cluster restart 2
	all_are_whole
}

@test "repair apart: a leader that meets its own damage gets the entry from the follower" {
	fill_with_witness_and_stop
	# Then the leader has the lines on its disk only.
	raft-cluster restart all
	lead_by 1
	wait_for data_members_hold lines
	# After a kill it could not know that its log is complete.
	stop_member 2
	spoil_both 1 'line 50.'
	spoil_both 2 'line 30.'
	raft-cluster restart 2
	wait_for grep -q 'the log is repaired' "$RAFT_CLUSTER_DIR/2.trace"
	fails grep 'may have been confirmed' "$RAFT_CLUSTER_DIR/2.trace"
	raft-cluster down
	raft-cluster restart all
	all_are_whole
}

@test "repair apart: an entry that the others have erased comes with a snapshot" {
	local index
	cluster_start 3
	fill
	lead_by 2
	index=$(index_of 'line 30.')
	raft-cluster kill 1
	raft-forget --yes --erase "$index"
	wait_for compacted_by 2 "$index"
	wait_for compacted_by 3 "$index"
	spoil_both 1 'line 30.'
	raft-cluster restart 1
	sed -i '/^line 30\.$/d' lines
	all_are_whole
	grep -q "does not give entry $index as a line" "$RAFT_CLUSTER_DIR/1.trace"
	wait_for fails grep -rqaF 'ine 30.' "$RAFT_CLUSTER_DIR/1"
}

@test "repair apart: such a snapshot comes even if no log may replace the damaged one" {
	local index
	cluster_start 3
	fill
	lead_by 2
	index=$(index_of 'line 30.')
	raft-cluster kill 1
	raft-forget --yes --erase "$index"
	wait_for compacted_by 2 "$index"
	raft-cluster down
	# Without member 3, member 1 cannot know which log is new enough.
	echo --election-timeout-max=10m >"$RAFT_CLUSTER_DIR/options"
	spoil_both 1 'line 30.'
	raft-cluster restart 2
	raft-cluster restart 1
	wait_for grep -q 'took over its snapshot' "$RAFT_CLUSTER_DIR/1.trace"
}

erased_by() { # ID TEXT
	fails grep -rqaF "$2" "$RAFT_CLUSTER_DIR/$1"
}

# Member 1 is down while entries are erased: one in its snapshot, and one that it can
# then repair only with another snapshot.
miss_erasures() {
	local index
	cluster_start 3
	fill
	lead_by 2
	raft-snapshot take -e "$(url_of 1)"
	seq -f 'late %g.' 60 | tee -a lines | raft-append --print=none
	echo last | tee -a lines | raft-append --print=none
	wait_for data_members_hold lines
	raft-cluster kill 1
	index=$(index_of 'late 30.')
	raft-forget --yes --erase "$(index_of 'line 30.')"
	raft-forget --yes --erase "$index"
	wait_for erased_by 2 'late 30.'
	wait_for erased_by 3 'late 30.'
	spoil_both 1 'late 30.'
	sed -i '/^l... 30\.$/d' lines
}

erasure_ends() {
	wait_for grep -q 'no file has the erased data' "$RAFT_CLUSTER_DIR/1.trace"
	erased_by 1 'line 30.'
	all_are_whole
}

@test "repair apart: such a snapshot leaves no erased data in an older one" {
	miss_erasures
	raft-cluster restart 1
	erasure_ends
	grep -q 'took over its snapshot' "$RAFT_CLUSTER_DIR/1.trace"
}

@test "repair apart: nor does it if the member is killed before it removes that one" {
	local older
	needs_strace
	miss_erasures
	older=$(echo "$RAFT_CLUSTER_DIR"/1/snapshot/*.json)
	run -137 timeout "$RAFT_TIMEOUT" strace -f -qq -o /dev/null -P "$older" \
		-e inject=unlink,unlinkat:error=EIO:signal=KILL \
		raft-node serve -D "$RAFT_CLUSTER_DIR/1" --id=1 -l "$(url_of 1)" 3>&-
	[[ $output == *'took over its snapshot'* ]]
	[ -e "$older" ]
	raft-cluster restart 1
	erasure_ends
}

@test "repair apart: entries behind a hole give way to a newer log" {
	cluster_start 3 "$STEADY"
	fill
	# Each line is long enough for a record of its own.
	printf 'stale %d %9000s\n' 1 x 2 x 3 x >stale
	leave_uncommitted stale
	raft-cluster restart 2
	raft-cluster restart 3
	seq 5 | tee -a lines | raft-append --print=none
	spoil_log 1 'stale 2'
	raft-cluster restart 1
	all_are_whole
	fails grep 'snapshot$' "$RAFT_CLUSTER_DIR/1.trace"
}

# Member 1 hears of an election in term 999, which the candidate cannot win.
ask_1_for_a_vote() {
	jq -c '{cluster, from: 2, to: 1, incarnation, protocol: 1, knows: 7, type: "vote", term: 999,
		stream: 0, request: 1, pre: false, transfer: true, last_index: 1, last_term: 1}' \
		"$RAFT_CLUSTER_DIR/2/identity.json" |
		curl -sS --data-binary @- -H 'Content-Type: application/json' \
			"$(url_of 1)/v1/peer/vote"
}

# Member ID leads, and appends the lines of FILE after member 2 is killed.
append_alone() { # ID FILE
	raft-cluster kill 2
	raft-append -e "$(url_of "$1")" <"$2" 3>&- &
	wait_for grep -qaF "$(tail -n 1 "$2")" "$RAFT_CLUSTER_DIR/$1"/log/*.seg
	kill -9 "$!"
}

# Figure 8 of the Raft paper: entries of an old term are committed late, and a member that
# was away has others there, of a later term. That takes five members and exact timing, so
# the two directories are made one after the other.
@test "repair apart: a log with a later term may lack what is committed" {
	cluster_start 3 "$STEADY"
	fill
	lead_by 1
	raft-cluster kill 3
	cp -a "$RAFT_CLUSTER_DIR/2" early
	printf 'kept %d %9000s\n' 1 x 2 x 3 x 4 x 5 x | raft-append --print=none
	seq -f 'later %g.' 5 >later
	append_alone 1 later
	ask_1_for_a_vote | holds '.term == 999'
	raft-cluster down

	rm -r "$RAFT_CLUSTER_DIR/2"
	mv early "$RAFT_CLUSTER_DIR/2"
	raft-cluster restart 2
	raft-cluster restart 3
	lead_by 3
	seq -f 'other %g.' 20 >other
	append_alone 3 other
	raft-cluster restart 3

	spoil_both 1 'kept 5'
	cp -a "$RAFT_CLUSTER_DIR/1/log" before
	raft-cluster restart 1
	wait_for says 1 'had by members 1, 3; waiting for member 2'
	diff -r before "$RAFT_CLUSTER_DIR/1/log"
}

has_led() { # ID TERM_BEFORE
	[ "$(field_of "$1" last_term)" -gt "$2" ]
}

# The same, but no whole entry shows that the logs differ: the only one that member 3
# lacks is the damaged one.
@test "repair apart: a no-op of a later term is no copy of a committed entry" {
	local term
	cluster_start 3 "$STEADY"
	fill
	lead_by 1
	raft-dump -e "$(url_of 1)" >/dev/null
	wait_for applied_by 3 "$(field_of 1 last)"
	term=$(field_of 1 term)
	stop_member 3
	printf 'kept %9000s\n' x | raft-append --print=none
	seq -f 'later %g.' 5 >later
	append_alone 1 later
	ask_1_for_a_vote | holds '.term == 999'
	raft-cluster down

	python3 "$BATS_TEST_DIRNAME/voter.py" "$(url_of 2 | cut -d : -f 3)" \
		"$RAFT_CLUSTER_DIR/2/identity.json" 2>"$RAFT_CLUSTER_DIR/voter.trace" 3>&- &
	voter=$!
	: >"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart 3
	wait_for has_led 3 "$term"
	kill "$voter"

	spoil_both 1 kept
	cp -a "$RAFT_CLUSTER_DIR/1/log" before
	raft-cluster restart 1
	wait_for says 1 'waiting for member 2'
	diff -r before "$RAFT_CLUSTER_DIR/1/log"
}

# A member alone, whose snapshot has all lines, and whose log has lost line 30.
spoil_log_before_snapshot() {
	cluster_start 1
	fill
	raft-snapshot take
	raft-cluster down
	spoil_log 1 'line 30.'
}

@test "repair apart: entries before a hole go if the history has them" {
	spoil_log_before_snapshot
	raft-cluster restart 1
	fails grep -rqaF 'line 10.' "$RAFT_CLUSTER_DIR/1/log"
	all_are_whole
}

@test "repair apart: entries before a hole stay if the history is damaged" {
	local history=$RAFT_CLUSTER_DIR/1/machine/history.ndjson at
	spoil_log_before_snapshot
	spoil 'line 10.' "$history"
	raft-cluster restart 1
	grep -q 'log/\*.torn-0' "$RAFT_CLUSTER_DIR/1.trace"
	wait_for says 1 'the history is damaged'
	grep -ahoF 'line 10.' "$RAFT_CLUSTER_DIR"/1/log/*.seg.torn-0 | tr -d '\n' >found
	at=$(grep -boF 'Xine 10.' "$history")
	dd if=found of="$history" bs=1 seek="${at%%:*}" conv=notrunc status=none
	raft-cluster restart 1
	all_are_whole
}

@test "repair apart: a damaged log has what a damaged history lacks" {
	# If member 2 still has the block in memory, only a scrub finds the damage.
	cluster_start 3 --trailing-entries=0 --scrub=30s
	fill
	lead_by 2
	raft-cluster kill 1
	echo later | tee -a lines | raft-append --print=none
	raft-snapshot take -e "$(url_of 2)"
	wait_for compacted_by 2 60
	raft-cluster kill 3
	# Member 1 needs line 30 from a block of member 2, which needs line 50.
	spoil_log 1 'line 30.'
	: >"$RAFT_CLUSTER_DIR/1/machine/history.ndjson"
	spoil 'line 50.' "$RAFT_CLUSTER_DIR/2/machine/history.ndjson"
	raft-cluster restart 1
	echo last | tee -a lines | raft-append --print=none
	raft-cluster restart 3
	wait_for grep -q 'is mended' "$RAFT_CLUSTER_DIR/2.trace"
	all_are_whole
}

# Member 2 is gone, so only member 1 and the witness get the lines of FILE. Member 1 then
# has a snapshot of them, and is down.
leave_to_witness() { # FILE
	WITNESSED=1 cluster_start 3 --max-payload-bytes=1KiB --trailing-entries=0
	fill
	lead_by 1
	raft-cluster kill 2
	tee -a lines <"$1" | raft-append --print=none
	raft-snapshot take -e "$(url_of 1)"
	[ "$(field_of 3 first)" -gt 1 ]
	# So that no damage is in the last write.
	echo last | tee -a lines | raft-append --print=none
	raft-cluster down
	raft-cluster restart 3
}

reads_all_lines() {
	raft-dump --raw | cmp - lines
}

@test "repair apart: a witness whose log begins within a damaged block gives its lines" {
	seq -f 'late %g.' 60 >late
	leave_to_witness late
	spoil_both 1 'late 30.'
	raft-cluster restart 1
	wait_for reads_all_lines
}

@test "repair apart: a log gives all lines of a block, though one reply is too short" {
	# The second MiB has parts of lines 2 to 4.
	printf 'late %d. %600000s\n' 1 x 2 x 3 x 4 x 5 x >late
	leave_to_witness late
	spoil_both 1 'late 4.'
	raft-cluster restart 1
	wait_for reads_all_lines
}
