#!/usr/bin/env bats
#
# A request that waits in a stalled member does nothing when that member resumes.

load helpers

# Member 2 leads, and clients ask member 1 first. Without --insecure, a member would refuse
# each client that has left, as it cannot tell that client's user.
setup() {
	local exports
	cd "$BATS_TEST_TMPDIR" || return
	exports=$(raft-cluster up -o "$STEADY --insecure")
	eval "$exports"
	lead_by 2
	leader=only=$(url_of 2)
}

teardown() {
	touch end
	cluster_stop
}

# How many requests for PATH, other than reads, member ID has answered.
answered() { # ID PATH
	curl -sS "$(url_of "$1")/metrics" | awk -v path="path=\"$2\"" \
		'/^raftkit_http_requests_total/ && index($1, path) && !/"GET"/ { n += $2 }
		END { print n + 0 }'
}

has_answered_more() { # ID PATH COUNT
	[ "$(answered "$1" "$2")" -gt "$3" ]
}

stall() { # ID PATH
	stalled=("$1" "$2" "$(answered "$1" "$2")")
	raft-cluster pause "$1"
}

# Wait until the member has dealt with a request that waited for it.
resume() {
	raft-cluster resume "${stalled[0]}"
	wait_for has_answered_more "${stalled[@]}"
}

hold() { # COMMAND [ARG...]
	"$@" sh -c 'touch held; until [ -e end ]; do sleep 0.05; done' 3>&- &
	holder=$!
	wait_for test -e held
}

release() {
	touch end
	wait "$holder"
}

@test "late requests: raft-forget succeeds beside a stalled member, and spares later entries" {
	seq 1000 | raft-append --print=none -k old
	stall 1 /v1/forget
	run -0 raft-forget --force --keep=10KiB
	[[ ${lines[0]} == 'forgot '* ]]
	seq 1000 | raft-append -e "$leader" --print=none -k jobs
	resume
	raft-dump -q -k jobs --raw | cmp - <(seq 1000)
}

@test "late requests: raft-member add succeeds beside a stalled member, and is not repeated" {
	stall 1 /v1/members
	run -0 raft-member add --learner 4 127.0.0.1:9
	[ "$output" = 'quorum 2 of 3 -> 2 of 3, and 1 learner' ]
	raft-member -e "$leader" remove 4
	resume
	reply_holds "$(url_of 2)/v1/members" '(.learners // []) == []'
}

@test "late requests: raft-member transfer succeeds beside a stalled member, and is not repeated" {
	stall 1 /v1/leader/transfer
	run -0 raft-member transfer 3
	[ "$output" = 'leader 2 -> 3' ]
	RAFT_ENDPOINTS=$(url_of 3) lead_by 2
	resume
	[ "$(leader_id)" = 2 ]
}

@test "hang-up: a raft-lock that has exited gets no lock" {
	hold raft-lock -e "$leader" --ttl=1h l --
	stall 1 /v1/keys
	run -124 raft-lock -n --ttl=1h l -- true
	release
	resume
	raft-lock -n l -- true
}

@test "hang-up: a raft-once that has exited begins no run" {
	stall 1 /v1/keys
	run -125 raft-once -e "only=$(url_of 1)" -t 1s --ttl=1h --every=1000d job -- false
	resume
	run -0 raft-once --no-wait --every=1000d job -- echo ran
	[ "$output" = ran ]
}

@test "hang-up: a follower tells a stalled leader that its client has left" {
	stall 2 /v1/keys
	# Without an election, the follower would wait a minute for the leader's reply.
	raft-cluster pause 3
	run -125 raft-lock -e "only=$(url_of 1)" -t 1s -n --ttl=1h l -- true
	PATIENCE=45 wait_for has_answered_more 1 /v1/keys 0
	raft-cluster resume 3
	resume
	raft-lock -n l -- true
}

@test "hang-up: a change that waits behind another one is not made" {
	# The first change cannot be committed, so the second one waits for its turn.
	raft-cluster pause 1
	raft-cluster pause 3
	curl -s -d '{"id":4,"url":"127.0.0.1:9","role":"learner"}' "$(url_of 2)/v1/members" 3>&- &
	wait_for reply_holds "$(url_of 2)/v1/members" '.committed | not'
	run -28 curl -s -m 0.3 -H 'Connection: Raft-Progress' \
		-d '{"id":5,"url":"127.0.0.1:10","role":"learner"}' "$(url_of 2)/v1/members"
	raft-cluster resume 3
	wait $!
	wait_for has_answered_more 2 /v1/members 1
	reply_holds "$(url_of 2)/v1/members" '.learners // [] | index(5) == null'
}

@test "hang-up: another client is served although it has closed its sending side" {
	stall 1 /v1/log
	python3 - "$(url_of 1)" <<'END'
import socket, sys
with socket.create_connection(("127.0.0.1", int(sys.argv[1].rpartition(":")[2]))) as s:
    s.sendall(b"POST /v1/log HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 4\r\n\r\nhalf")
    s.shutdown(socket.SHUT_WR)
END
	resume
	[ "$(raft-dump --raw)" = half ]
}
