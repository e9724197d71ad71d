#!/usr/bin/env bats
#
# The round trips of a request at a follower whose leader is far. These tests count them without a
# clock: they keep back the followers' replies to the leader, with which a second round trip would
# end. To the leader, followers whose replies to appends are held seem to have hung disks.

load helpers

teardown() {
	kill_listed pids
}

start_proxies() {
	python3 "$BATS_TEST_DIRNAME/held_replies.py" "${ways[@]}" 3>&- 4>&- &
	proxies=$!
	echo $! >>pids
}

start_member() { # ID
	# shellcheck disable=SC2086 # Several options.
	raft-node serve -D "$1" --id="$1" --members="$members" -l "${url[$1]#http://}" \
		$STEADY >>"$1.trace" 2>&1 3>&- 4>&- &
	pid[$1]=$!
	echo $! >>pids
}

# Member 1 leads, and the programs use member 2, which has the value.
start() { # COUNT
	local id port front
	cd "$BATS_TEST_TMPDIR" || return
	members='' ways=()
	for id in $(seq "$1"); do
		port=$(free_port) front=$(free_port)
		url[id]=http://127.0.0.1:$port
		members+=${members:+,}$id=127.0.0.1:$front
		ways+=("$front=$port")
	done
	start_proxies
	for id in $(seq "$1"); do
		start_member "$id"
	done
	export RAFT_ENDPOINTS=${url[2]}
	repeat_after 4 raft-append --print=none first
	lead_by 1
	raft-append --print=none -k value blue
	value_at 2 blue
	[ "$1" -ne 3 ] || wait_for commits_alone 2
}

commits_alone() { # ID
	curl -sSI "${url[$1]}/v1/status" | grep -q '^Raft-Far-Leader: 1'
}

ask() { # ID PATH [CURL-OPTION...]
	curl -sS --fail-with-body "${@:3}" "${url[$1]}/v1/$2"
}

value_at() { # ID VALUE [CURL-OPTION...]
	[ "$(ask "$1" keys/value "${@:3}")" = "$2" ]
}

code_of() { # ID PATH [CURL-OPTION...]
	curl -sS -o /dev/null -w '%{http_code}' "${@:3}" "${url[$1]}/v1/$2"
}

applied_at_follower() { # INDEX
	[ "$(ask 2 status | jq .applied)" -ge "$1" ]
}

is_uncommitted_at_leader() { # INDEX
	[ "$(ask 1 status | jq .commit)" -lt "$1" ]
}

@test "trips: among three voters, a follower's question confirms its read" {
	start 3
	touch all-held
	value_at 2 blue
	fails value_at 1 blue -m 1
}

@test "trips: among five voters, reads and writes wait for a majority" {
	start 5
	touch all-held
	fails value_at 2 blue -m 1
	fails ask 2 log -d x -m 1 -H 'Idempotency-Key: s/1'
	rm all-held
	value_at 2 blue
}

@test "trips: a follower acknowledges writes that its leader has not committed" {
	start 3
	term=$(ask 1 status | jq .term)
	touch held
	first=$(raft-append plain)
	# The leader does not know this session yet when its second request arrives.
	[ "$(ask 2 log -d a -H 'Idempotency-Key: s/1')" -eq $((first + 1)) ]
	[ "$(ask 2 log -d b -H 'Idempotency-Key: s/2')" -eq $((first + 2)) ]
	[ "$(raft-append -k list c d)" = "$(seq $((first + 3)) $((first + 4)))" ]
	is_uncommitted_at_leader "$first"
	rm held
	[ "$(raft-dump -e "${url[1]}" --raw -i "$first:")" = "$(printf '%s\n' plain a b c d)" ]
	# The follower's higher commit index was no sign of a reverted leader.
	[ "$(ask 1 status | jq .term)" -eq "$term" ]
}

@test "trips: the early answer is the one that the leader would give" {
	reply_at() { # ID TYPE
		ask "$1" "keys/$1/$2?ttl=1m" -i -X PUT -d x -H "Accept: $2" |
			sed -E '/^Date:/d; s/[0-9]+/N/g' | sort
	}
	start 3
	for type in text/plain application/json; do
		reply_at 1 "$type" >late
		grep -q '^Raft-Members:' late
		touch held
		reply_at 2 "$type" | diff late -
		rm held
	done
}

@test "trips: a repeated request gets the index of its first attempt" {
	start 3
	touch held
	index=$(ask 2 log -d a -H 'Idempotency-Key: s/1')
	ask 2 log -d a -H 'Idempotency-Key: s/1' >again 3>&- 4>&- &
	wait_for applied_at_follower $((index + 1))
	rm held
	wait $!
	[ "$(<again)" -eq "$index" ]
}

@test "trips: a lock's command and a job begin, and a reader sees an entry" {
	start 3
	raft-dump -f -k news --raw >seen 3>&- 4>&- &
	echo $! >>pids
	raft-append --print=none -k news old
	wait_for grep -qx old seen
	touch held
	raft-append --print=none -k news new
	wait_for grep -qx new seen
	raft-lock name rm held
	touch held
	raft-once job rm held
	[ ! -e held ]
}

@test "trips: a program stays at the follower on its host" {
	start 3
	touch held
	# Each line is a request of its own, as the next one is written after its index.
	coproc raft-append 3>&- 4>&-
	echo "$COPROC_PID" >>pids
	for line in a b c d; do
		echo "$line" >&"${COPROC[1]}"
		read -r -t 60 index <&"${COPROC[0]}"
	done
	is_uncommitted_at_leader "$index"
}

@test "trips: until a follower has stored an offered entry, reads fail and renewals go on" {
	start 3
	lease=$(ask 2 'keys/lease?ttl=1m' -X PUT -d x)
	wait_for commits_alone 3
	value_at 1 blue
	touch held
	raft-append --print=none -k value green
	value_at 2 green
	value_at 3 green
	[ "$(code_of 1 keys/value -H 'Raft-Wait-Ms: 200')" -eq 503 ]
	[ "$(code_of 1 'keys/value?level=leader' -H 'Raft-Wait-Ms: 200')" -eq 503 ]
	[ "$(ask 1 'keys/value?level=stale')" = blue ]
	ask 1 'keys/lease?renew' -X POST -H "If-Match: \"$lease\""
	# This lease exists for its holder, so the leader must not say that there is none.
	lease=$(ask 2 'keys/second?ttl=1m' -X PUT -d x)
	[ "$(code_of 1 'keys/second?renew' -X POST -H "If-Match: \"$lease\"" \
		-H 'Raft-Wait-Ms: 200')" -eq 503 ]
	rm held
	value_at 1 green
}

@test "trips: the leader judges no job or entry before it has applied what was acknowledged" {
	start 3
	raft-each -g group -k jobs --arg --drain true
	value_at 1 blue
	touch held
	job=$(raft-append -k jobs work)
	[ "$(code_of 1 "jobs/group?do=cancel&index=$job" -X POST -H 'Raft-Wait-Ms: 200')" -eq 503 ]
	[ "$(code_of 1 'forget?dry_run' -d "{\"erase\":[$job]}" -H 'Raft-Wait-Ms: 200')" -eq 503 ]
	rm held
	raft-each -g group --cancel "$job"
}

@test "trips: a write finds its lock, which only the follower has applied" {
	start 3
	touch held
	ask 2 keys/locks/state -X LOCK -d '{"ID":"b"}'
	[ "$(code_of 2 'keys/state?ID=b' -d x -H 'Raft-Wait-Ms: 200')" -eq 503 ]
	rm held
	ask 2 'keys/state?ID=b' -d x
}

@test "trips: an entry stays if the follower that acknowledged it is rolled back" {
	start 3
	kill -KILL "${pid[3]}"
	kill -STOP "${pid[2]}"
	cp -a 2 earlier
	kill -CONT "${pid[2]}"
	wait_for commits_alone 2
	touch held
	raft-append --print=none -k value green
	# The follower's reply is lost with the proxies, so only the leader has the entry.
	kill -KILL "${pid[2]}" "$proxies"
	wait "${pid[2]}" "${pid[3]}" "$proxies" || :
	rm -r held 2
	mv earlier 2
	start_proxies
	start_member 2
	wait_for value_at 2 green
	start_member 3
	wait_for value_at 3 green
}
