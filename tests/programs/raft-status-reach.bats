#!/usr/bin/env bats
# raft-status-reach: a member that the client cannot reach is not down, and a slow
# one gets the time of -t.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Three members, each of which also listens on the socket sID. The last one gets
# the OPTIONS.
start_with_sockets() { # [OPTION...]
	local id list='' own=() ports=()
	for id in 1 2 3; do
		ports[id]=$(free_port)
		list+=${list:+,}$id=127.0.0.1:${ports[id]}
	done
	for id in 1 2 3; do
		[ "$id" -lt 3 ] || own=("$@")
		raft-node serve -D "d$id" --id="$id" --members="$list" "${own[@]}" \
			-l "127.0.0.1:${ports[id]},unix:$PWD/s$id" 2>"trace$id" 3>&- &
		members[id]=$!
	done
	raft-status -e "127.0.0.1:${ports[1]}" --wait=healthy
}

teardown() {
	[ "${#members[@]}" -eq 0 ] || kill -KILL "${members[@]}" 2>/dev/null || true
	cluster_stop
}

# Run COMMAND without a network, so that it reaches only member ID.
through() { # ID COMMAND [ARG...]
	RAFT_ENDPOINTS=unix:$PWD/s$1 unshare --map-root-user --net "${@:2}"
}

# Whether COMMAND exits with STATUS, and prints a line that matches PATTERN.
gives() { # STATUS PATTERN COMMAND [ARG...]
	local status=0
	"${@:3}" >out 2>&1 || status=$?
	[ "$status" -eq "$1" ] && grep -E "$2" out
}

@test "raft-status: through one port, a witness's, all members are judged" {
	needs_namespaces
	start_with_sockets --witness
	through 3 raft-status --wait=healthy
	wait_for gives 0 '^healthy: .*3 of 3 members up.*from here: 1, 2$' through 3 raft-status
	[ "$(grep -c ' not reachable from here$' out)" -eq 2 ]
	wait_for gives 0 '^RAFT OK - healthy' through 3 raft-status --plugin
	wait_for gives 0 '^quorum 2 of 3, 3 up$' through 3 raft-member list
	wait_for gives 0 '"reachable":true,"indirect":true' through 1 raft-status -J
	through 1 raft-once job -- true
	wait_for gives 0 '^job +job +done' through 1 raft-status --work --metrics=.
	grep '^raftkit_job_failed{.*} 0$' raftkit-work-*.prom

	# At once, while the leader's last contact with it is still recent.
	kill -KILL "${members[2]}"
	wait "${members[2]}" || true
	fails through 1 raft-status
	wait_for gives 1 '^degraded: member 2: connection refused' through 1 raft-status
	kill -STOP "${members[3]}"
	wait_for gives 5 '^no-quorum: .* 1 of 3 members up' through 1 raft-status
	wait_for gives 5 'LAST KNOWN STATE' through 1 raft-status --work
}

@test "raft-status: -t does not wait for a member that the leader misses, too" {
	local id
	cluster_start 3 "$STEADY"
	raft-status --wait=healthy
	id=$(follower_id)
	raft-cluster pause "$id"
	gives 1 "^degraded: member $id: " timeout "${PATIENCE:-120}" raft-status -t 0
	gives 1 WARNING timeout "${PATIENCE:-120}" raft-status --plugin -t 1h
	timeout "${PATIENCE:-120}" raft-member list -t 1h
	RAFT_TIMEOUT=0 wait_for gives 1 "^degraded: member $id: " raft-status
	raft-status -t 0 --wait=leader
}

@test "raft-status: -t holds while no member is up" {
	local waiters=()
	cluster_start 1
	raft-cluster kill all
	raft-member -t 1h list >rows 3>&- &
	waiters+=($!)
	raft-status -t 1h --plugin >plugin 3>&- &
	waiters+=($!)
	raft-bench -t 1h -N 1 >bench 3>&- &
	waiters+=($!)
	raft-node skip -t 1h 1 2>said 3>&- &
	waiters+=($!)
	raft-status -t 1h --is-leader 3>&- &
	waiters+=($!)
	run -4 raft-status -t 500ms
	run -4 raft-status -t 100ms --is-leader
	kill -0 "${waiters[@]}"
	raft-cluster restart all
	wait "${waiters[0]}"
	wait "${waiters[1]}" || true # It may not lead yet.
	wait "${waiters[2]}"
	wait "${waiters[3]}" || [ $? -eq 3 ]
	wait "${waiters[4]}" || [ $? -eq 1 ]
	grep -x 'quorum 1 of 1, 1 up' rows
	grep '1 of 1 members up' plugin
}

@test "raft-status: -t does not wait for a member that it does not trust" {
	SAFE=1 cluster_start 1
	raft-cert new -q others
	gives 4 'of another authority' timeout "${PATIENCE:-120}" raft-status -t 0 --tls=others
}

@test "raft-bench: it appends and reads through one port, whoever has it" {
	local id
	needs_namespaces
	start_with_sockets --witness
	for id in 1 2 3; do
		through "$id" timeout "${PATIENCE:-120}" raft-bench -e "unix:$PWD/s$id" -N 3 -J >out
		holds '.entries == 3 and .errors == 0' out
	done
	through 3 timeout "${PATIENCE:-120}" raft-bench -N 3 --read -J >out
	holds '.entries == 3 and .errors == 0' out
}

@test "GET /v1/cluster: another cluster at a member's address is not that member" {
	local id url
	cluster_start 3 "$STEADY"
	raft-status --wait=healthy
	id=$(follower_id)
	url=$(raft-status --leader)
	wait_for reply_holds "$url/v1/cluster" '.verdict == "healthy"'
	raft-cluster kill "$id"
	raft-node serve -D other --id=9 -l "$(url_of "$id" | cut -d / -f 3)" --new-cluster \
		2>trace 3>&- &
	members=($!)
	wait_for reply_holds "$url/v1/cluster" '.verdict == "degraded" and
		any(.members[].error; . != null and startswith("belongs to cluster"))'
}

@test "GET /v1/cluster: another member at a member's address is not that member" {
	local id url
	cluster_start 3 "$STEADY"
	raft-status --wait=healthy
	id=$(follower_id)
	url=$(raft-status --leader)
	raft-cluster kill "$id"
	python3 "$BATS_TEST_DIRNAME/forward.py" "$(url_of "$id" | cut -d : -f 3)" "${url##*:}" \
		curl -fsS "$url/v1/cluster" >reply
	holds '.verdict == "degraded" and any(.members[].error; . == "another member answers at its address")' reply
	holds 'any(.members[]; .cause == "other")' reply
}

@test "raft-status: members that want a certificate are up" {
	local id list='' more=()
	raft-cert new -q tls 127.0.0.1
	for id in 1 2 3; do
		list+=${list:+,}$id=127.0.0.1:$(free_port)
	done
	for id in 1 2 3; do
		raft-cert member tls "$id" 127.0.0.1 >/dev/null
		raft-node serve -D "d$id" --id="$id" --members="$list" --tls="tls/member-$id" \
			-l "$(cut -d , -f "$id" <<<"$list" | cut -d = -f 2)" "${more[@]}" \
			2>"trace$id" 3>&- &
		members[id]=$!
		more=(--require-tls)
	done
	list=${list%%,*}
	export RAFT_ENDPOINTS=${list#*=}
	raft-status --wait=healthy
	wait_for gives 0 '^RAFT OK - healthy: .*from here: 2, 3$' raft-status --plugin
}
