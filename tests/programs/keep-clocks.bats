#!/usr/bin/env bats
# Forgetting needs the clocks of a majority, and the same rules on all members.

load helpers

RULES='--keep=1GiB --keep=audit=30d --keep=brief=1s'

restart_with() { # ID OPTIONS
	printf '%s\n' "$2" >"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart "$1"
}

says() { # TEXT
	[[ $(raft-status) == *"$1"* ]]
}

is_quiet() {
	[[ $(raft-status) == *$'\nhealthy: leader '* ]]
}

has_metric() { # ID PATTERN
	curl -sS "$(url_of "$1")/metrics" | grep -Ex "$2"
}

page_has() { # ID TEXT
	curl -sS -H 'Accept: text/html' "$(url_of "$1")/" | grep -F "$2"
}

# Append an entry that expires after a second.
put_brief() {
	printf '%s\n' expired newest | raft-append --print=none -k brief
}

has_expired() {
	local entries
	entries=$(raft-dump -q --raw -k brief) || return
	[[ $entries != *expired* ]]
}

# Whether the rules were applied to all that was appended so far.
await_round() {
	put_brief
	wait_for has_expired
}

count_audit() {
	raft-dump -q --raw -k audit | sort -u | wc -l
}

# Whether member ID, which leads, says that the clock of member WRONG differs.
is_outvoted() { # ID WRONG
	[[ $(field_of "$1" clock_warning) == *"member $2 is "*"majority's" ]]
}

@test "clocks: a leader whose clock is ahead forgets nothing early" {
	cluster_start 3 "$RULES"
	seq 100 | raft-append --print=none -k audit
	skewed 400 raft-cluster restart 1
	lead_by 1
	wait_for says "the clock of member 1 is 400d ahead of the majority's"
	wait_for page_has 2 'the clock of member 1 is 400d ahead'
	reports_problem 1 clock clock_warning
	wait_for has_metric 1 'raftkit_clock_difference_seconds\{member="1"\} 345[0-9]{5}(\..*)?'
	has_metric 1 'raftkit_clock_difference_seconds\{member="2"\} [0-9](\..*)?'
	await_round
	[ "$(count_audit)" -eq 100 ]
	repeat_after 7 raft-forget --yes --keep=30d
	[ "$(count_audit)" -eq 100 ]
	raft-cluster restart 1
	wait_for is_quiet
}

@test "clocks: raft-forget measures an age by the members' clocks" {
	cluster_start 1
	seq 100 | raft-append --print=none
	skewed 400 raft-forget --yes --keep=30d
	skewed 400 raft-forget --yes --before=30d
	skewed 400 raft-forget --yes --before='30d ago'
	raft-dump --raw | cmp - <(seq 100)
}

@test "clocks: raft-forget with a clock that is ahead cannot name a time to come" {
	cluster_start 3
	seq 100 | raft-append --print=none
	run -7 skewed 365 raft-forget -t 10s --yes --before=yesterday
	[[ $output == *'in the future by the clocks of the members'* ]]
	[ "$(raft-dump --raw | wc -l)" -eq 100 ]
}

@test "keep: a member that was away removes expired data from its files, too" {
	is_gone() { ! grep -rq SECRET "$RAFT_CLUSTER_DIR/$1"; }
	cluster_start 3 '--keep=audit/a=3s'
	lead_by 1
	last=$(raft-append -k audit/a SECRET newest | tail -n 1)
	wait_for applied_by 3 "$last"
	raft-cluster kill 3
	fails is_gone 3
	seq 10 | raft-append --print=none
	wait_for is_gone 1
	wait_for is_gone 2
	raft-cluster restart 3
	wait_for is_gone 3
}

@test "clocks: the entries of a leader whose clock is behind do not look old" {
	cluster_start 3 "$RULES"
	skewed -400 raft-cluster restart 1
	lead_by 1
	wait_for is_outvoted 1 1
	seq 100 | raft-append --print=none -k audit
	[ "$(raft-dump --raw -k audit --since=1h | wc -l)" -eq 100 ]
	raft-append --print=none --in=1d -k mail tomorrow
	lead_by 2
	wait_for says "the clock of member 1 is 400d behind the leader's"
	await_round
	[ "$(count_audit)" -eq 100 ]
	run -0 raft-dump -q --raw -k mail
	[ -z "$output" ]
}

@test "clocks: expiry waits while no majority agrees, and says so" {
	cluster_start 3 "$RULES"
	seq 100 | raft-append --print=none -k audit
	raft-cluster kill 3
	skewed 400 raft-cluster restart 1
	lead_by 1
	wait_for says '--keep waits: no majority of the clocks agrees'
	wait_for has_metric 1 'raftkit_keep_waiting 1'
	run -7 raft-forget --yes -t 5s --keep=30d
	[[ $output == *'no majority of the clocks agrees'*'clocks of the leader and'* ]]
	# These have a time in the future, which holds nothing up.
	lead_by 1
	seq 101 200 | raft-append --print=none -k audit
	put_brief
	raft-cluster restart 1
	raft-cluster restart 3
	await_round
	[ "$(count_audit)" -eq 200 ]
	wait_for is_quiet
}

@test "clocks: a witness has a clock, and no rules" {
	local exports
	exports=$(raft-cluster up -n 3 --witness -o "$RULES")
	eval "$exports"
	seq 100 | raft-append --print=none -k audit
	restart_with 3 --keep=1s
	raft-cluster kill 2
	await_round
	skewed -400 raft-cluster restart 3
	wait_for says "the clock of member 3 is 400d behind the leader's"
	wait_for says 'no majority of the clocks agrees'
	restart_with 2 "$RULES"
	await_round
	[ "$(count_audit)" -eq 100 ]
}

@test "keep: nothing is forgotten while the rules of the members differ" {
	cluster_start 3 "$RULES"
	restart_with 3 "$RULES --keep=brief=forever"
	lead_by 1
	wait_for says 'member 1: --keep waits: the rules differ on member 3'
	put_brief
	wait_for page_has 2 'the rules differ on member 3'
	wait_for has_metric 1 'raftkit_keep_differs 1'
	wait_for grep 'nothing is forgotten: the rules differ' "$RAFT_CLUSTER_DIR/1.trace"
	run -7 raft-forget --yes --before="$(raft-append last)"
	[[ $output == *'the rules differ on member 3'* ]]
	# Its rules hold while it is down.
	raft-cluster kill 3
	wait_for says '2 of 3 members up'
	wait_for says 'the rules differ on member 3'
	fails has_expired
	# Their order and their spelling do not matter.
	restart_with 3 '--keep=brief=1000ms --keep=audit=720h --keep=1024MiB'
	wait_for has_expired
	wait_for is_quiet
}

@test "keep: the rules of a member that is down do not outlast a restart of the others" {
	WITNESSED=1 cluster_start 3 --keep=1GiB
	raft-status --wait=healthy
	put_brief
	raft-cluster kill 2
	restart_with 1 "$RULES"
	wait_for has_expired
	grep -F 'Change it only while all members are up.' "$BATS_TEST_DIRNAME/../../man/raft-forget.1.md"
}

@test "keep: raft-forget frees space while the sizes differ" {
	cluster_start 3
	restart_with 3 --keep=1GiB
	lead_by 1
	wait_for says 'the rules differ on member 3'
	seq 100 | raft-append --print=none
	repeat_after 7 raft-forget --yes -q --before="$(raft-append last)"
	[ "$(raft-dump -q --raw)" = last ]
}

@test "keep: a member warns if its program keeps entries from expiring" {
	local exports
	exports=$(raft-cluster up -n 1 -o --keep=visits=30d -- cat)
	eval "$exports"
	wait_for says '--keep waits: the program needs all entries'
	reports_problem 1 keep-waits keep_warning
	has_metric 1 'raftkit_keep_waiting 1'
}
