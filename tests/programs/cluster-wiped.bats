#!/usr/bin/env bats
# Members lose their disks, and nobody takes them for what they were.

load helpers
load members

@test "membership: fault_s21: a wiped member has no vote and is not taken for itself" {
	cluster_start 3
	seq 100 | raft-append --print=none
	lead_by 1
	wait_for all_recorded 3
	raft-cluster kill 3
	rm -r "${RAFT_CLUSTER_DIR:?}/3"
	raft-cluster restart 3
	wait_for has_role "$(url_of 3)" replaced
	status_at 3 | jq -r .error |
		grep -q 'raft-member remove 3 --certificate=keep, then raft-member add 3'
	reports_problem 3 replaced
	# Its acknowledgements count for nothing, nor does its vote.
	[ "$(field_of 3 last)" = 0 ]
	raft-cluster kill 1
	sleep 3
	run_in_vain 5 raft-append -t 3s never
	raft-cluster restart 1
	raft-status --wait=leader
	raft-append 'goes on'
}

@test "membership: F14: a cluster begins with all its first members, or not" {
	cluster_start 3
	raft-append one
	echo one >"$BATS_TEST_TMPDIR/lines"
	wait_for members_hold "$BATS_TEST_TMPDIR/lines"
	raft-cluster kill all
	# Two that lost their disks are a majority, but not a new cluster.
	rm -r "${RAFT_CLUSTER_DIR:?}/2" "${RAFT_CLUSTER_DIR:?}/3"
	raft-cluster restart 2
	raft-cluster restart 3
	wait_for grep -q 'all its first members are up; 2 of 3 are' \
		"$RAFT_CLUSTER_DIR"/[23].trace
	wait_for sh -c "raft-status |
		grep -q 'begins when all first members are up'"
	sleep 3
	[ "$(status_at 2 | jq '[.term, .last] | add')" = 0 ]
	[ "$(status_at 3 | jq '[.term, .last] | add')" = 0 ]
	# Nor do they make the one that has it a leader, or lose it.
	raft-cluster restart 1
	sleep 2
	run_in_vain 5 raft-append -t 3s two
	raft-cluster kill all
	[ "$(raft-dump --raw "$RAFT_CLUSTER_DIR/1")" = one ]
	# All of them are one.
	rm -r "${RAFT_CLUSTER_DIR:?}/1"
	raft-cluster up
	raft-append again
	# From then on a majority is enough.
	raft-cluster kill leader
	raft-append 'and again'
}

@test "membership: F14: who is wiped at once is told apart" {
	local id
	cluster_start 3 "$STEADY"
	raft-append one
	id=$(grep -v " $(raft-status --leader)\$" "$RAFT_CLUSTER_DIR/members" |
		sed 's/ .*//' | head -n 1)
	raft-cluster kill "$id"
	rm -r "${RAFT_CLUSTER_DIR:?}/$id"
	# Before all else it is recorded who everybody is.
	[ "$(raft-dump -J --all -i 1:2 | jq -r .type)" = "configuration
data" ]
	[ "$(raft-dump --all --raw -i 1 | jq '.incarnations | length')" = 3 ]
	raft-cluster restart "$id"
	wait_for has_role "$(url_of "$id")" replaced
}

# Three members that began with the first, which has lost its disk since; more
# OPTIONS for that one. It has the id of the old cluster, as where an older
# program derives that from the address.
wipe_first_of_three() { # [OPTION...]
	local identity
	cluster_start 1 "$@"
	join 2
	join 3
	wait_for voters_are_committed 3
	seq 30 | raft-append --print=none
	raft-cluster kill 1
	identity=$(sed 's/"incarnation":"[^"]*"/"incarnation":"0123456789abcdef"/
		s/,"crc32c":[0-9]*//' "$RAFT_CLUSTER_DIR/1/identity.json")
	rm -r "${RAFT_CLUSTER_DIR:?}/1"
	mkdir "$RAFT_CLUSTER_DIR/1"
	printf '%s\n' "$identity" >"$RAFT_CLUSTER_DIR/1/identity.json"
}

@test "membership: a wiped first member that began anew acknowledges nothing" {
	wipe_first_of_three
	has_led_or_was_found() {
		grep -q 'leader is 1' "$RAFT_CLUSTER_DIR/1.trace" ||
			has_role "$(url_of 1)" replaced
	}
	# By itself it is a cluster of one again, until the others find it; also
	# when its term is ahead of theirs.
	for _ in 1 2 3 4 5 6; do
		raft-cluster restart 1
		wait_for has_led_or_was_found
		raft-cluster kill 1
	done
	raft-cluster restart 1
	wait_for has_role "$(url_of 1)" replaced
	run_in_vain 8 raft-append -t 5s never
	run ! raft-dump --raw
	# Two of them would be a cluster again.
	run -8 raft-member add -t 5s 4 "127.0.0.1:$(free_port)"
	run -8 raft-member transfer -t 5s
}

@test "membership: what a wiped first member has begun is joined with nothing" {
	local one
	wipe_first_of_three
	one=$(url_of 1)
	end KILL 2
	end KILL 3
	raft-cluster restart 1
	raft-append 'of another log'
	join 2
	join 3
	wait_for has_role "$one" replaced
	ask_joined 2
	repeat_after 6,7 raft-member remove 1
	raft-member add 1 "$one"
	# Its first entry has the index and the term of theirs.
	raft-append more
	wait_for is_to_be_emptied "$one"
	wait_for is_kind 1 joining
	raft-cluster kill 1
	rm -r "${RAFT_CLUSTER_DIR:?}/1"
	raft-member remove 1
	echo "${one##*:}" >"$BATS_TEST_TMPDIR/port-1"
	join 1 --join="$RAFT_ENDPOINTS"
	wait_for is_kind 1 voter
	raft-append last
	wait_for sh -c "raft-dump --raw '$BATS_TEST_TMPDIR/d1' | grep -qx last"
	cmp <(raft-dump --raw "$BATS_TEST_TMPDIR/d1") <(raft-dump --raw)
}

@test "membership: nor is what it has given to another" {
	local four
	wipe_first_of_three
	end KILL 2
	end KILL 3
	raft-cluster restart 1
	seq 101 110 | raft-append --print=none
	join 4
	wait_for is_kind 4 voter
	four=http://127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-4")
	raft-cluster kill 1
	join 2
	join 3
	ask_joined 2
	repeat_after 6,7 raft-member remove 1
	raft-member add 4 "$four"
	raft-append more
	# Its entries have the indexes and the terms of theirs.
	wait_for is_to_be_emptied "$four"
	wait_for is_kind 4 joining
}

@test "membership: nor where only what was not known to be committed tells" {
	local four two last id
	# Member 1 must go on leading without a majority, until a request has come.
	wipe_first_of_three '--election-timeout-min=40s --election-timeout-max=41s'
	# One of them may lag.
	last=$(for id in 2 3; do
		raft-dump --all -J "$BATS_TEST_TMPDIR/d$id"
	done | jq -s 'map(select(.term == 1).index) | max')
	end KILL 2
	end KILL 3
	raft-cluster restart 1
	for id in 4 5 6; do
		# shellcheck disable=SC2086 # Options are words.
		join "$id" $STEADY
	done
	four=http://127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-4")
	for id in 4 5 6; do
		wait_for is_kind "$id" voter
	done
	while [ "$(field_of 1 last)" -lt "$last" ]; do
		raft-append --print=none -e "$(url_of 1)" x
	done
	# One more than the others have of the first term, without a majority.
	end KILL 5
	end KILL 6
	curl -s -d x "$(url_of 1)/v1/log" 3>&- &
	has_it() {
		raft-dump --all -J "$BATS_TEST_TMPDIR/d4" |
			holds -s "last.index > $last"
	}
	wait_for has_it
	end KILL 4
	raft-cluster kill 1
	join 2
	join 3
	ask_joined 2
	two=$RAFT_ENDPOINTS
	repeat_after 6,7 raft-member remove 1
	join 4 --join="$two"
	wait_for curl -fsS "$four/livez"
	[ "$(curl -sS "$four/v1/status" | jq -c '[.commit, .last]')" = \
		"[$last,$((last + 1))]" ]
	raft-member add 4 "$four"
	wait_for is_to_be_emptied "$four"
	wait_for is_kind 4 joining
}

@test "membership: one that began anew takes nothing from those it is to add" {
	local one two three id
	# It would take a minute to send what it has; until then it leads them,
	# and keeps what they are sent.
	wipe_first_of_three --snapshot-logs-since-last=50 --trailing-entries=0 \
		--snapshot-max-chunk-size=4096 --snapshot-rate=500
	one=$(url_of 1)
	two=http://127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-2")
	three=http://127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-3")
	repeat_after 6,7 raft-member remove -e "$two,$three" 1
	raft-append -e "$two,$three" acknowledged
	sleep 4.5 # Until the leader no longer tells it.
	# Its term and its log get ahead of theirs, and what it began with is in
	# a snapshot alone.
	for _ in 1 2 3 4; do
		raft-cluster restart 1
		wait_for grep -q 'leader is 1' "$RAFT_CLUSTER_DIR/1.trace"
		raft-cluster kill 1
	done
	raft-cluster restart 1
	seq 501 900 | raft-append -e "$one" --print=none
	wait_for compacted_by 1 30
	raft-member add -e "$one" 2 "$two"
	raft-member add -e "$one" 3 "$three"
	for id in 2 3; do
		wait_for grep -q 'keep this directory: a leader with another log' \
			"$BATS_TEST_TMPDIR/trace-$id"
	done
	# They have a leader of their own again, and all that they had.
	wait_for reply_holds "$two/v1/status" '.leader > 1'
	raft-append -e "$two,$three" last
	{ seq 30; printf '%s\n' acknowledged last; } >"$BATS_TEST_TMPDIR/lines"
	for id in 2 3; do
		wait_for sh -c "raft-dump --raw '$BATS_TEST_TMPDIR/d$id' |
			cmp - '$BATS_TEST_TMPDIR/lines'"
	done
}

@test "membership: who took one in while nobody knew it is found all the same" {
	wipe_first_of_three
	end KILL 2
	end KILL 3
	# Its term gets ahead of theirs.
	for _ in 1 2 3 4 5 6; do
		raft-cluster restart 1
		wait_for grep -q 'leader is 1' "$RAFT_CLUSTER_DIR/1.trace"
		raft-cluster kill 1
	done
	raft-cluster restart 1
	free_port >"$BATS_TEST_TMPDIR/port-4"
	raft-member add 4 "127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-4")"
	join 2
	join 3
	wait_for has_role "$(url_of 1)" replaced
	# It gives it no vote, by which it would be a cluster again.
	join 4
	wait_for grep -q 'leader is 1' "$BATS_TEST_TMPDIR/trace-4"
	sleep 2
	[ "$(curl -sS "$(url_of 1)/v1/members" | jq -c .voters)" = '[1]' ]
	run_in_vain 8 raft-append -t 5s never
}

@test "membership: who is filled again does not lead as its predecessor" {
	# Slowly, so that it can be killed on the way.
	local slow="--snapshot-logs-since-last=1000 --trailing-entries=0
		--max-payload-entries=1 --max-inflight-requests=1"
	local again two
	# shellcheck disable=SC2086 # Options are words.
	cluster_start 1 $slow
	seq 1900 | raft-append --print=none
	# shellcheck disable=SC2086
	{ join 2 $slow; join 3 $slow; }
	wait_for is_kind 2 voter
	wait_for is_kind 3 voter
	two=http://127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-2")
	export RAFT_ENDPOINTS=$two
	repeat_after 6,7 raft-member remove 1
	raft-cluster kill 1
	again=$(url_of 1)
	echo "${again##*:}" >"$BATS_TEST_TMPDIR/port-1"
	# In the snapshot that it gets, member 1 is the only voter.
	# shellcheck disable=SC2086
	join 1 $slow --join="$two"
	for _ in $(seq 12000); do
		! grep -q 'installed the snap' "$BATS_TEST_TMPDIR/trace-1" ||
			break
		sleep 0.01
	done
	end KILL 1
	# shellcheck disable=SC2086
	join 1 $slow --join="$two"
	wait_for is_kind 1 voter
	run -1 grep -q 'leader is 1' "$BATS_TEST_TMPDIR/trace-1"
}

@test "membership: a wiped member is replaced by remove and add" {
	cluster_start 3
	seq 100 | tee "$BATS_TEST_TMPDIR/lines" | raft-append --print=none
	wait_for all_recorded 3
	raft-cluster kill 3
	rm -r "${RAFT_CLUSTER_DIR:?}/3"
	raft-cluster restart 3
	wait_for has_role "$(url_of 3)" replaced
	repeat_after 6,7 raft-member remove 3
	raft-member add 3 "$(url_of 3)"
	wait_for is_kind 3 voter
	wait_for all_recorded 3
	wait_for members_hold "$BATS_TEST_TMPDIR/lines"
	raft-cluster kill 1
	raft-append 'by 2 and 3'
}
