#!/usr/bin/env bats
#
# By which addresses, connections and requests a client reaches the cluster.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	kill_listed pids
	cluster_stop
}

# Run the commands of standard input with a network and an /etc/hosts of their own.
with_hosts() {
	needs_namespaces
	touch hosts
	echo 'hosts: files' >sources
	export -f wait_for serve
	unshare --map-root-user --net --mount --pid --fork --kill-child bash -euc "
		mount --bind hosts /etc/hosts
		mount --bind sources /etc/nsswitch.conf
		ip link set lo up
		$(cat)"
}

serve() { # DIR OPTION...
	rm -f ready
	mkfifo ready
	raft-node serve -D "$1" --ready-fd=3 "${@:2}" 3>ready 2>>"$1.trace" 4>&- 5>&- &
	node=$!
	read -r _ url <ready
}

@test "ways: a name with several addresses fails over like a list" {
	with_hosts <<-'end'
		printf '127.0.0.%s all\n' 1 2 3 >hosts
		raft-cert -q new tls
		for id in 1 2 3; do
			raft-cert -q member tls $id all 127.0.0.$id
			serve $id --id=$id -l 127.0.0.$id:7400 --tls=tls/member-$id \
				--allow-host=all \
				--members=1=127.0.0.1:7400,2=127.0.0.2:7400,3=127.0.0.3:7400
			pid[id]=$node
		done
		export RAFT_ENDPOINTS=all
		raft-status --wait=healthy
		for id in 1 2 3; do
			kill -STOP "${pid[id]}"
			raft-append clear
			raft-append --tls=tls encrypted
			raft-status --wait=leader
			kill -CONT "${pid[id]}"
			raft-status --wait=healthy
		done
		[ "$(raft-dump --raw | wc -l)" -eq 6 ]
	end
}

@test "ways: an open client finds a name that has moved, if another cluster has its address" {
	with_hosts <<-'end'
		raft-cert -q new ours.tls one
		raft-cert -q new theirs.tls one
		for tls in '' tls; do
			rm -rf ours theirs
			echo '127.0.0.21 one' >hosts
			own=(ours --id=1 --new-cluster --allow-host=one --members=1=one:7400 ${tls:+--tls=ours.tls})
			serve "${own[@]}" -l 127.0.0.21:7400
			mkfifo "in$tls"
			raft-append -e one ${tls:+--tls=ours.tls} <"in$tls" >"out$tls" &
			client=$!
			exec 5>"in$tls"
			echo first >&5
			wait_for test -s "out$tls"
			kill $node
			wait $node
			echo '127.0.0.22 one' >hosts
			serve "${own[@]}" -l 127.0.0.22:7400
			moved=$node
			serve theirs --id=1 --new-cluster --allow-host=one -l 127.0.0.21:7400 \
				${tls:+--tls=theirs.tls}
			sleep 0.2
			echo second >&5
			exec 5>&-
			wait $client
			[ "$(raft-dump --raw -e 127.0.0.22 | xargs)" = 'first second' ]
			kill $node $moved
			wait
		done
	end
}

# A member that advertises an address at which nothing answers. `tries` gets the
# method of each request there.
serve_behind_gateway() {
	local port own
	port=$(free_port)
	touch tries
	python3 -c '
import socket, sys
server, held = socket.create_server(("127.0.0.1", int(sys.argv[1]))), []
open("listens", "w")
while True:
    held.append(server.accept()[0])
    with open("tries", "ab") as tries:
        tries.write(held[-1].recv(4) + b"\n")' "$port" 3>&- 4>&- &
	echo $! >>pids
	wait_for test -e listens
	own=127.0.0.1:$(free_port)
	serve d --id=1 --new-cluster -l "$own" --advertise="127.0.0.1:$port"
	url=$own
	echo "$node" >>pids
}

slowly() { # COUNT
	for i in $(seq "$1"); do
		echo "$i"
		sleep 0.5
	done
}

@test "ways: a silent address of the leader gets one append, and then only probes" {
	serve_behind_gateway
	slowly 30 | raft-append -e "$url"
	[ "$(raft-dump --raw -e "$url" | wc -l)" -eq 30 ]
	grep -q GET tries
	# A busy machine may make the client fail over, too.
	[ "$(grep -c POST tries)" -le 2 ]
}

@test "ways: with only=, a client uses no other address" {
	serve_behind_gateway
	export RAFT_ENDPOINTS=only=$url
	slowly 6 | raft-append
	raft-lock name -- sleep 1
	raft-status --wait=healthy
	raft-backup .
	[ ! -s tries ]
	run -2 raft-status -e only=
}

# Run COMMAND, and set $connections and $requests. A slow answer would cause more of
# both.
count() { # COMMAND [ARG...]
	needs_strace
	ASAN_OPTIONS=detect_leaks=0 strace -f -yy -o calls -e trace=connect,sendto "$@" >/dev/null || return
	connections=$(grep -c 'connect(.*AF_INET' calls)
	# The first is the hello of TLS, and the last its end.
	requests=$(($(grep -c 'sendto([0-9]*<TCP' calls) - 2))
}

takes() { # REQUESTS COMMAND [ARG...]
	count "${@:2}" || return
	[ "$connections" -eq 1 ] && [ "$requests" -eq "$1" ] || return "$NOT_YET"
}

@test "ways: with certificates a program makes one connection, and few requests" {
	# shellcheck disable=SC2086 # Several options.
	SAFE=1 cluster_start 3 $STEADY
	raft-once first -- true
	RAFT_ENDPOINTS=$(url_of "$(follower_id)"),$RAFT_ENDPOINTS
	repeat_after "$NOT_YET" takes 1 raft-append x
	repeat_after "$NOT_YET" takes 2 raft-lock name -- true
	# shellcheck disable=SC2016 # For that shell.
	repeat_after "$NOT_YET" takes 2 bash -c 'exec raft-once "job$$" -- true'
	repeat_after "$NOT_YET" takes 1 raft-once first -- false
	wait_for takes 1 raft-status --work
}

@test "ways: the holder of a lock knows all members at once" {
	local one
	# shellcheck disable=SC2086 # Several options.
	SAFE=1 cluster_start 3 $STEADY
	one=$(follower_id)
	raft-once -e "$(url_of "$one")" job -- raft-cluster kill "$one"
	[ "$(raft-once --list -J | jq -r .state)" = 'done' ]
	raft-cluster restart "$one"
	raft-lock -e "$(url_of "$one")" name -- raft-cluster kill "$one"
	prints_nothing raft-dump --latest -k '@lock/*'
}
