#!/usr/bin/env bats
# Members come and go, and what was acknowledged stays.

load helpers
load members

@test "membership: a member that joins catches up and gets its vote" {
	cluster_start 3 "$STEADY"
	seq 1000 | raft-append --print=none
	# shellcheck disable=SC2086 # Options are words.
	join 4 $STEADY
	wait_for is_kind 4 voter
	raft-append more
	wait_for sh -c "raft-dump --raw '$BATS_TEST_TMPDIR/d4' | grep -qx more"
	cmp <(raft-dump --raw "$BATS_TEST_TMPDIR/d4") <(raft-dump --raw)
	run -1 grep -q 'candidate' "$BATS_TEST_TMPDIR/trace-4"
}

@test "membership: a member that joined starts again by the same command" {
	cluster_start 3
	join 4
	wait_for is_kind 4 voter
	end KILL 4
	raft-append meanwhile
	join 4
	wait_for sh -c "raft-dump --raw '$BATS_TEST_TMPDIR/d4' |
		grep -qx meanwhile"
	wait_for quorum_is "3 of 4, 4 up"
}

@test "membership: one that listens at 0.0.0.0 keeps its address" {
	cluster_start 1 "$STEADY"
	join 2
	wait_for is_kind 2 voter
	end TERM 2
	join 2 --insecure -l "0.0.0.0:$(cat "$BATS_TEST_TMPDIR/port-2")"
	raft-status --wait=healthy
	raft-append x
	run_census 0 raft-member list
	[[ $output == *"127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-2")"* ]]
}

@test "membership: one that joins waits for a cluster that starts later" {
	cluster_start 3
	raft-cluster kill all
	join 4
	sleep 0.3
	raft-cluster restart all
	wait_for is_kind 4 voter
}

@test "membership: an id with another directory cannot be joined" {
	cluster_start 3
	wait_for all_recorded 3
	run -7 raft-node serve -D "$BATS_TEST_TMPDIR/x" \
		--id=3 -l 127.0.0.1:0 --join="$(url_of 1)"
	[[ "$output" == *"another data directory"* ]]
	[ ! -e "$BATS_TEST_TMPDIR/x/identity.json" ]
}

@test "membership: one whose leader falls before adding it is added by the next" {
	cluster_start 3 --election-timeout-min 8s --election-timeout-max 9s
	wait_for all_recorded 3
	lead_by 1
	raft-cluster kill 2
	raft-cluster kill 3
	# The leader alone knows of it, and tells it.
	join 4
	wait_for grep -q 'a member of the cluster' "$BATS_TEST_TMPDIR/trace-4"
	raft-cluster kill 1
	raft-cluster restart 2
	raft-cluster restart 3
	wait_for is_kind 4 voter
	raft-cluster restart 1
	raft-status --wait=healthy
}

@test "membership: one that is removed before it has caught up stays out" {
	local url
	cluster_start 3
	lead_by 2
	raft-cluster kill 2
	raft-cluster kill 3
	# Nobody can add it, so its directory is as new as it can be.
	join 4
	wait_for grep -q 'asked to be added' "$BATS_TEST_TMPDIR/trace-4"
	end TERM 4
	raft-cluster restart 2
	raft-cluster restart 3
	url=http://127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-4")
	ask_again() {
		jq --arg url "$url" '{id: 4, $url, incarnation, knows: 7}' \
			"$BATS_TEST_TMPDIR/d4/identity.json" |
			curl -sSf -L --json @- "$(url_of 1)/v1/members"
	}
	repeat_after 22 ask_again # There may be no leader yet.
	wait_for is_kind 4 joining
	repeat_after 6 raft-member remove 4
	join 4
	wait_for has_role "$url" removed
	prints_nothing kind_of 4
	raft-member add 4 "$url"
	wait_for is_kind 4 voter
}

@test "membership: a member that was added with --learner stays one when it joins" {
	local url
	cluster_start 1
	free_port >"$BATS_TEST_TMPDIR/port-2"
	url=http://127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-2")
	raft-member add --learner 2 "$url"
	join 2
	wait_for all_recorded 2
	wait_for has_role "$url" learner
	raft-append x
	[ "$(kind_of 2)" = learner ]
	end KILL 2
	raft-append 'needs no learner'
	join 2
	repeat_after 7 raft-member promote 2
	[ "$(kind_of 2)" = voter ]
}

@test "membership: a learner that was removed while it was away is told" {
	local url
	cluster_start 3
	join 4
	wait_for is_kind 4 voter
	url=http://127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-4")
	repeat_after 7 raft-member remove 4
	wait_for has_role "$url" removed
	raft-member add --learner 4 "$url"
	wait_for has_role "$url" learner
	# No leader tells it any more: it has another id by then.
	end KILL 4
	raft-member remove 4
	raft-cluster kill leader
	raft-cluster up
	raft-status --wait=healthy
	join 4
	wait_for has_role "$url" removed
	raft-member add 4 "$url"
	wait_for is_kind 4 voter
}

@test "membership: what it asked before it was removed brings nobody back" {
	local url index
	cluster_start 3 "$STEADY"
	url=http://127.0.0.1:$(free_port)
	ask() { # KNOWN_INDEX
		curl -sS -o "$BATS_TEST_TMPDIR/answer" -w '%{http_code}' \
			--json "{\"id\":4,\"url\":\"$url\",\"known_index\":$1,
				\"incarnation\":\"0123456789abcdef\",\"knows\":7}" \
			"$(url_of 1)/v1/members"
	}
	index=$(curl -sS "$(url_of 1)/v1/members" | jq .index)
	# People add it, and nobody has heard it yet: it has no incarnation.
	raft-member add --learner 4 "$url"
	raft-member remove 4
	[ "$(ask "$index")" = 403 ]
	[ "$(jq -r .type "$BATS_TEST_TMPDIR/answer")" = \
		/v1/problems/was-removed ]
	prints_nothing kind_of 4
	# It begins anew, and has seen that it is out.
	index=$(curl -sS "$(url_of 1)/v1/members?level=leader" | jq .index)
	[ "$(ask "$index")" = 200 ]
	[ "$(kind_of 4)" = joining ]
}

@test "membership: a learner stays one over leaders until it is promoted" {
	cluster_start 3 "$STEADY"
	raft-member add --learner 4 "127.0.0.1:$(free_port |
		tee "$BATS_TEST_TMPDIR/port-4")"
	[ "$(kind_of 4)" = learner ]
	repeat_after 6,7 raft-member transfer
	repeat_after 6,7 raft-member transfer
	[ "$(kind_of 4)" = learner ]
}

@test "membership: a removed member says so and disturbs nobody" {
	local term
	cluster_start 3 "$STEADY"
	lead_by 1
	raft-member remove 3
	wait_for has_role "$(url_of 3)" removed
	wait_for grep -q 'removed from the cluster' "$RAFT_CLUSTER_DIR/3.trace"
	term=$(field_of 1 term)
	raft-cluster restart 3
	sleep 7 # More than an election timeout.
	[ "$(field_of 1 term)" = "$term" ]
	wait_for has_role "$(url_of 3)" removed
	raft-append 'as if nothing were'
}

@test "membership: a removed member answers at once, and says where to go" {
	local status
	cluster_start 3 "$STEADY"
	lead_by 1
	raft-member remove 3
	wait_for has_role "$(url_of 3)" removed
	# It knows yet who leads.
	raft-append -e "$(url_of 3)" first
	raft-cluster restart 3
	wait_for has_role "$(url_of 3)" removed
	SECONDS=0
	run_in_vain 8 raft-append -e "$(url_of 3)" -t 90s lost
	# shellcheck disable=SC2154 # bats sets it.
	[[ $stderr == *"member 3 was removed from the cluster"* ]]
	[[ $stderr == *"$(url_of 1)"* ]]
	run -8 raft-dump -e "$(url_of 3)" -t 90s
	status=$(curl -sS -o "$BATS_TEST_TMPDIR/answer" -w '%{http_code}' \
		-d lost "$(url_of 3)/v1/log")
	[ "$status" = 403 ]
	[ "$(jq -r '.type + " " + .outcome' "$BATS_TEST_TMPDIR/answer")" = \
		"/v1/problems/removed none" ]
	[ "$SECONDS" -lt 60 ] # None has waited.
	# What it has it still gives; and the others are found behind it.
	raft-dump --stale -e "$(url_of 3)"
	raft-append -e "$(url_of 3),$(url_of 1)" second
	[ "$(raft-dump --raw)" = "first
second" ]
}

@test "membership: one removed while it was down is told by its peers" {
	local term
	cluster_start 3 "$STEADY"
	lead_by 1
	raft-cluster kill 3
	raft-member remove 3
	sleep 25 # The leader tells it for four election timeouts.
	term=$(field_of 1 term)
	raft-cluster restart 3
	wait_for has_role "$(url_of 3)" removed
	sleep 1
	[ "$(field_of 1 term)" = "$term" ]
	raft-append 'as if nothing were'
}

@test "membership: a removed member is added again while it runs" {
	cluster_start 3 "$STEADY"
	raft-append one
	raft-member remove 3
	wait_for has_role "$(url_of 3)" removed
	raft-append two
	raft-member add 3 "$(url_of 3)"
	wait_for is_kind 3 voter
	raft-append three
	printf '%s\n' one two three >"$BATS_TEST_TMPDIR/lines"
	wait_for members_hold "$BATS_TEST_TMPDIR/lines"
}

# With these timeouts an election that nobody was asked to begin takes longer
# than any command here waits.
@test "membership: a leader that is removed hands over first" {
	cluster_start 4 --election-timeout-min 150s --election-timeout-max 200s
	seq 100 | raft-append --print=none
	lead_by 2
	# Whether it is asked itself or another.
	run -0 raft-member remove -e "$(url_of 2)" 2
	[[ "$output" == *"quorum 3 of 4 -> 2 of 3"* ]]
	raft-append -e "$(url_of 1)" 'goes on'
	wait_for has_role "$(url_of 2)" removed
	repeat_after 6,7 raft-member transfer -e "$(url_of 1)" 3
	run -0 raft-member remove -e "$(url_of 1)" 3
	[[ "$output" == *"quorum 2 of 3 -> 2 of 2"* ]]
	raft-append -e "$(url_of 1)" 'and on'
	export RAFT_ENDPOINTS
	RAFT_ENDPOINTS=$(url_of 1)
	wait_for quorum_is "2 of 2, 2 up"
}

@test "membership: so does one that goes together with others" {
	cluster_start 4 --election-timeout-min 150s --election-timeout-max 200s
	lead_by 1
	raft-member set "2=$(url_of 2)" "4=$(url_of 4)"
	raft-append -e "$(url_of 4)" 'goes on'
	wait_for has_role "$(url_of 1)" removed
	wait_for has_role "$(url_of 3)" removed
}

@test "membership: one that nobody can succeed commits it, then steps down" {
	cluster_start 2 "$STEADY"
	lead_by 1
	raft-member remove 2
	raft-member add --learner 2 "$(url_of 2)"
	repeat_after 7 raft-member set "2=$(url_of 2)"
	wait_for has_role "$(url_of 1)" removed
	raft-append -e "$(url_of 2)" 'goes on'
	export RAFT_ENDPOINTS
	RAFT_ENDPOINTS=$(url_of 2)
	wait_for quorum_is "1 of 1, 1 up"
}

@test "membership: a late request to remove spares the next of that id" {
	local first
	cluster_start 3 "$STEADY"
	raft-append x
	wait_for all_recorded 3
	knows_first() { # The leader may not be sure for a moment that it leads.
		first=$(curl -sSf "$(url_of 3)/v1/members?level=leader" |
			jq -r '.incarnations["3"] // empty')
		[ -n "$first" ]
	}
	wait_for knows_first
	# Whether the answer to a request to remove INCARNATION is STATUS; but
	# there may be no leader for a moment.
	answer_is() { # INCARNATION STATUS
		local status=503
		while [ "$status" = 503 ]; do
			status=$(curl -sS -o "$BATS_TEST_TMPDIR/answer" \
				-w '%{http_code}' -X DELETE \
				"$(url_of 1)/v1/members/3?incarnation=$1")
		done
		[ "$status" = "$2" ] || {
			echo "$status"
			cat "$BATS_TEST_TMPDIR/answer"
			return 1
		}
	}
	raft-cluster kill 3
	rm -r "${RAFT_CLUSTER_DIR:?}/3"
	raft-member remove 3
	raft-cluster restart 3
	raft-member add 3 "$(url_of 3)"
	wait_for is_kind 3 voter
	wait_for all_recorded 3
	answer_is "$first" 409
	# A new leader does not know yet who is up, but this it knows.
	repeat_after 6,7 raft-member transfer
	answer_is "$first" 409
	wait_for is_kind 3 voter
	answer_is x 400
	raft-member remove 3
	prints_nothing kind_of 3
}

@test "membership: addresses and members outlive a snapshot and a restart" {
	cluster_start 3 --snapshot-logs-since-last=200 --trailing-entries=10
	join 4 --snapshot-logs-since-last=200 --trailing-entries=10
	wait_for is_kind 4 voter
	repeat_after 6,7 raft-member remove 3
	seq 2000 | raft-append -w 100 --print=none
	raft-cluster restart 1
	raft-cluster restart 2
	end TERM 4
	join 4
	raft-status --wait=leader
	[ "$(raft-member list -J | jq -r '.id' | xargs)" = "1 2 4" ]
	raft-append 'goes on'
	wait_for sh -c "raft-dump --raw '$BATS_TEST_TMPDIR/d4' |
		grep -qx 'goes on'"
}

@test "membership: a change that a new leader cut is undone everywhere" {
	cluster_start 3 "$STEADY"
	raft-append one
	lead_by 1
	wait_for all_recorded 3
	raft-cluster kill 2
	raft-cluster kill 3
	# On the leader's disk alone, without the quorum to commit it.
	curl -s -d '{"id":9,"url":"http://127.0.0.1:9"}' "$(url_of 1)/v1/members" 3>&- &
	wait_for sh -c "raft-dump -q --all --raw -n 1 '$RAFT_CLUSTER_DIR/1' |
		grep -F 127.0.0.1:9"
	[ "$(curl -sS "$(url_of 1)/v1/members" | jq -c .learners)" = '[9]' ]
	raft-cluster kill 1
	raft-cluster restart 2
	raft-cluster restart 3
	raft-status --wait=leader
	raft-append two
	raft-cluster restart 1
	wait_for reply_holds "$(url_of 1)/v1/members" \
		'.learners == [] and (.addresses | length) == 3'
	printf '%s\n' one two >"$BATS_TEST_TMPDIR/lines"
	wait_for members_hold "$BATS_TEST_TMPDIR/lines"
}

@test "membership: a member answers to the name by which the others know it" {
	local port status name
	port=$(free_port)
	raft-node serve -D "$BATS_TEST_TMPDIR/d1" --id=1 -l "127.0.0.1:$port" \
		--new-cluster --cluster="1=http://one.example:$port" \
		2>"$BATS_TEST_TMPDIR/trace-1" 3>&- &
	echo "$!" >"$BATS_TEST_TMPDIR/pid-1"
	wait_for curl -fsS "127.0.0.1:$port/readyz"
	for name in one.example=200 other.example=403; do
		status=$(curl -sS -o /dev/null -w '%{http_code}' \
			-H "Host: ${name%=*}:$port" "127.0.0.1:$port/livez")
		[ "$status" = "${name#*=}" ]
	done
}
