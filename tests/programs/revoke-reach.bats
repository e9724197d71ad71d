#!/usr/bin/env bats
#
# raft-cert through one forwarded port or a proxy, and while no member is up.
# shellcheck disable=SC2094 # Files are named after tokens.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ "${#members[@]}" -eq 0 ] || kill -KILL "${members[@]}" 2>/dev/null || true
	cluster_stop
}

# Three members of the authority pki, each of which also listens on the socket sID.
# The last one is a witness.
start() {
	local id list='' own=()
	needs_namespaces
	raft-cert new -q pki 127.0.0.1
	raft-cert client -q pki alice
	for id in 1 2 3; do
		ports[id]=$(free_port)
		list+=${list:+,}$id=127.0.0.1:${ports[id]}
	done
	for id in 1 2 3; do
		[ "$id" -lt 3 ] || own=(--witness)
		raft-cert member pki "$id" 127.0.0.1
		raft-node serve -D "d$id" --id="$id" --members="$list" "${own[@]}" \
			--tls="pki/member-$id" --require-tls \
			-l "127.0.0.1:${ports[id]},unix:$PWD/s$id" 2>"trace$id" 3>&- &
		members[id]=$!
	done
	raft-status --tls=pki -e "127.0.0.1:${ports[1]}" --wait=healthy
}

# Run COMMAND in a network of its own. There, the address of member 1 leads to
# TARGET, a port or a socket of this network.
through() { # TARGET COMMAND [ARG...]
	local forward=(python3 "$BATS_TEST_DIRNAME/forward.py")
	RAFT_ENDPOINTS=127.0.0.1:${ports[1]} "${forward[@]}" "$PWD/hop" "$1" \
		unshare --map-root-user --net sh -c 'ip link set lo up && exec "$@"' sh \
		"${forward[@]}" "${ports[1]}" "$PWD/hop" "${@:2}"
}

refuse() { # CLIENT ID...
	local id
	for id in "${@:2}"; do
		[ "$(curl -sS -o answer -w '%{http_code}' --cacert pki/ca.pem \
			--cert "pki/$1/cert.pem" --key "pki/$1/key.pem" \
			"https://127.0.0.1:${ports[id]}/v1/status")" -eq 403 ]
	done
}

@test "revoke: through one port it holds on all members, or names the one that is silent" {
	start
	run -0 through "${ports[3]}" raft-cert revoke pki alice
	[[ $output == *"in effect on members 1, 2, 3" ]]
	refuse alice 1 2 3

	raft-cert client -q pki bob
	kill -STOP "${members[1]}"
	is_named() {
		RAFT_TIMEOUT=3s run through "${ports[3]}" raft-cert revoke pki bob
		[[ $status == 6 && $output == *"bob may still have access at member 1"[!0-9,]* ]] ||
			return $((status ? status : 1))
	}
	# A busy member may be late, too.
	repeat_after 4,6 is_named
	refuse bob 2 3

	kill -KILL "${members[1]}"
	wait "${members[1]}" || true
	run -0 through "${ports[3]}" raft-cert revoke pki bob
	[[ $output == *"member 1 lacks the change: connection refused"*"on members 2, 3"* ]]
}

@test "revoke: through a tunnel to a socket it hears of a member that cannot store" {
	local dir
	start
	# While its directory is locked, a member creates the other one.
	flock pki/member-1 raft-cert token -e "127.0.0.1:${ports[1]}" pki dora
	for dir in pki/member-1 d1/access-*; do mkdir "$dir/revoked.pem.tmp"; done
	run -0 through "$PWD/s2" raft-cert revoke pki alice
	[[ $output == *"member 1 has the change only in memory"*"on members 1, 2, 3"* ]]
	refuse alice 1 2 3

	raft-cert new -q other
	raft-cert token --offline other eve
	run -4 through "$PWD/s2" raft-cert send other
	[[ $output == *"no TLS connection"* ]]
}

@test "revoke: behind a proxy with its own certificate it needs an admin's token" {
	start
	raft-cert new -q web 127.0.0.1
	cp pki/ca.pem web/members.pem
	raft-cert token -e "127.0.0.1:${ports[1]}" --scope=admin pki boss >boss
	printf '%s\n' "cacert = $PWD/web/ca.pem" "token-file = $PWD/boss" >client.conf
	PROXY_TLS=web run -4 through "${ports[2]}" env RAFT_TLS=pki raft-cert revoke pki alice
	[[ $output == *"alice may still have access"* ]]
	export RAFT_CONFIG=client.conf
	PROXY_TLS=web run -0 through "${ports[2]}" raft-cert revoke pki alice
	refuse alice 1 2 3
	PROXY_TLS=web run -0 through "${ports[2]}" raft-cert token pki carl
	[[ $output == *"in effect on members 1, 2, 3" ]]
	grep '^rk_' <<<"$output" >carl
	PROXY_TLS=web RAFT_TOKEN_FILE=carl run -4 through "${ports[2]}" raft-cert revoke pki alice
	[[ $output == *admin*"alice may still have access"* ]]
	# This cuts the connections of all tokens, also that of the command.
	PROXY_TLS=web run -0 through "${ports[2]}" raft-cert revoke pki carl
	[[ $output == *"in effect on members 1, 2, 3" ]]
}

@test "revoke: a timeout that the user has set holds while no member is up" {
	local waiter
	SAFE=1 cluster_start 1
	raft-cert client -q "$RAFT_TLS" alice
	raft-cluster kill all
	RAFT_TIMEOUT=1h raft-cert send "$RAFT_TLS" 3>&- &
	waiter=$!
	members=("$waiter")
	RAFT_TIMEOUT=1s run -4 raft-cert send "$RAFT_TLS"
	# Without -e, it does not wait for a cluster.
	RAFT_TIMEOUT=1h run -4 raft-cert revoke "$RAFT_TLS" alice
	kill -0 "$waiter"
	raft-cluster restart all
	wait "$waiter"
	cmp "$RAFT_TLS"/{,member-1/}revoked.pem
}
