#!/usr/bin/env bats
#
# What the other members know of a witness: who may join, leave and lead.

load helpers
load members

# Members 1 and 2 have the data, and member 1 leads.
start() { # [OPTION...]
	local exports
	exports=$(raft-cluster up --witness -o "$*")
	eval "$exports"
	lead_by 1
	wait_for is_recorded 3
}

is_recorded() { # ID
	curl -sS "$(url_of 1)/v1/members" | holds ".committed and .witness[\"$1\"]"
}

says() { # TEXT
	[[ $(raft-status) == *"$1"* ]]
}

@test "witness: all that report on a cluster name it, and nobody hands over to it" {
	start "$STEADY"
	wait_for says '3 of 3 members up; member 3 is a witness'
	run_census 0 raft-status
	[[ ${lines[3]} =~ ^3\ +witness\ +[0-9.:]+(\ +[0-9]+){3}\ +-\  ]]
	[ "$(status_at 2 | jq -c .witnesses)" = '[3]' ]
	curl -sS "$(url_of 3)/metrics" | grep -x 'raftkit_witness 1'
	run -7 raft-member transfer 3
	[[ $output == *'member 3 is a witness and cannot lead'* ]]
	run -7 raft-member remove 2
	[[ $output == *'member 2 is up, and without it the witness would have only'* ]]

	# The witness has more entries than member 2.
	raft-cluster kill 2
	raft-append x
	wait_for says 'new entries are on member 1 and witness 3'
	wait_for grep -q 'only on this member and witness 3' "$RAFT_CLUSTER_DIR/1.trace"
	curl -sS "$(url_of 1)/v1/cluster" | holds '.verdict == "degraded" and
		.members[2].witness and (.copies | test("witness 3"))'
	has_no_successor() {
		[[ $(raft-member transfer -n 2>&1) == *'no other data member'* ]]
	}
	wait_for has_no_successor
	raft-cluster restart 2
	lead_by 2
	raft-cluster restart 2
	raft-append y
	run -1 grep 'a witness leads' "$RAFT_CLUSTER_DIR/3.trace"
}

@test "witness: there is only one, and it is replaced like a data member" {
	start
	run -7 raft-node serve --witness -D "$BATS_TEST_TMPDIR/second" --id=4 \
		-l "127.0.0.1:$(free_port)" --join="$(url_of 1)"
	[[ $output == *'member 3 is a witness already'* ]]
	raft-cluster kill witness
	run_census 0 raft-member list
	[[ ${lines[3]} =~ ^3\ +voter\ +witness\  ]]
	raft-member remove 3
	join 3 --witness
	wait_for is_kind 3 voter
	wait_for is_recorded 3

	raft-cluster kill 2
	raft-member remove 2
	wait_for says 'degraded: a witness needs two data members; only member 1 has'
	run -7 raft-member remove 1
	[[ $output == *'only a witness would have a vote'* ]]
	join 2
	wait_for says 'healthy'
}

@test "witness: it votes only beside two data members, and the leader keeps both" {
	cluster_start 1 --election-timeout-max=600ms --remove-dead-after=6s
	join 2 --witness
	wait_for is_recorded 2
	run -7 raft-member promote 2
	[[ $output == *'member 2 is a witness, and needs two data members'* ]]
	join 3
	wait_for quorum_is '2 of 3, 3 up'
	wait_for voters_are_committed 3
	# If member 3 were removed, it would go before this learner.
	end KILL 3
	raft-member add --learner 4 "127.0.0.1:$(free_port)"
	wait_for is_kind 4 ''
	is_kind 3 voter
}

@test "witness: a cluster begins neither with two, nor with one data member" {
	local id cluster=''
	run -2 raft-node serve --witness -D "$BATS_TEST_TMPDIR/d3" --id=3 \
		--cluster="1=127.0.0.1:$(free_port),3=127.0.0.1:$(free_port)" \
		-l "127.0.0.1:$(free_port)"
	[[ $output == *'a witness needs two data members'* ]]
	for id in 1 2 3; do
		free_port >"$BATS_TEST_TMPDIR/port-$id"
		cluster=$cluster,$id=127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-$id")
	done
	for id in 1 2 3; do
		raft-node serve -D "$BATS_TEST_TMPDIR/d$id" --id="$id" \
			-l "127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-$id")" \
			--cluster="${cluster#,}" --witness=$((id > 1)) \
			2>"$BATS_TEST_TMPDIR/trace-$id" 3>&- &
		echo "$!" >"$BATS_TEST_TMPDIR/pid-$id"
	done
	ask_joined 1
	export RAFT_ENDPOINTS
	wait_for grep -q 'only one witness' "$BATS_TEST_TMPDIR/trace-1"
	wait_for says 'only one witness'
	run_in_vain 5 raft-append -t 1s x
	for id in 1 2 3; do
		end TERM "$id"
	done
}
