#!/usr/bin/env bats
#
# The addresses at which one member listens.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	kill_listed pids
}

# One member; its URL goes to $url.
# shellcheck disable=SC2034 # The tests look at it.
serve() { # OPTION...
	rm -f ready
	mkfifo ready
	raft-node serve -D d --id=1 --new-cluster --ready-fd=3 "$@" \
		3>ready 2>>trace 4>&- &
	node=$!
	# A pid of another namespace would name a stranger in teardown.
	[ $$ -eq 1 ] || echo "$node" >>pids
	read -r _ url <ready
}

# As somebody in a namespace whose /etc/hosts has LINES only.
with_hosts() { # LINES
	needs_namespaces
	printf '127.0.0.1 localhost\n%s\n' "$1" >hosts
	export -f serve
	unshare --map-root-user --net --pid --fork --kill-child \
		--mount-proc bash -euc "
		ip link set lo up
		ip address add 10.9.8.1/32 dev lo
		ip address add 10.9.8.2/32 dev lo
		mount --bind hosts /etc/hosts
		$(cat)"
}

@test "listen: a LAN address, loopback and a unix socket lead to one member" {
	with_hosts '' <<-'end'
		serve -l '127.0.0.1:7401, 10.9.8.1:7402, unix:d.sock' --insecure
		[ "$url" = http://10.9.8.1:7402 ]
		raft-append -e 127.0.0.1:7401 one
		raft-append -e 10.9.8.1:7402 two
		raft-append -e "unix:$PWD/d.sock" three
		[ "$(raft-dump -e unix:d.sock --raw)" = $'one\ntwo\nthree' ]
		curl -sSf --unix-socket d.sock http://localhost/v1/status
		[ "$(raft-member list -J -e unix:d.sock | jq -r .address)" = \
			http://10.9.8.1:7402 ]
	end
}

@test "listen: the file of a unix socket says who may use it" {
	serve -l "127.0.0.1:0,unix:d.sock"
	[ "$(stat -c %A d.sock | cut -c 8-)" = --- ]
	chmod 0600 d.sock
	raft-append -e unix:d.sock one
	# A second member cannot take it over.
	run -1 raft-node serve -D e --id=1 --new-cluster \
		-l "127.0.0.1:0,unix:d.sock"
	[[ $output == *"listen on unix:d.sock: Address already in use"* ]]
	# What a killed one has left is no hindrance.
	kill -9 "$node"
	wait "$node" || true
	[ -S d.sock ]
	serve -l "127.0.0.1:0,unix:d.sock"
	raft-append -e unix:d.sock two
	kill "$node"
	wait "$node"
	[ ! -e d.sock ]
	run -4 raft-append -t 1s -e unix:d.sock three
}

@test "listen: a member can listen at its name" {
	with_hosts $'10.9.8.1 here.test\n10.9.8.2 here.test' <<-'end'
		serve -l here.test:7401 --insecure
		[ "$url" = http://here.test:7401 ]
		raft-append -e here.test:7401 one
		# Others may know only one of its addresses.
		raft-append -e 10.9.8.1:7401 two
		raft-append -e 10.9.8.2:7401 three
		[ "$(grep -c 'no other machine' trace)" -eq 0 ]
	end
	# Many installers write the second line.
	with_hosts '127.0.1.1 here.test' <<-'end'
		serve -l here.test:7401
		grep 'here.test is 127.0.1.1 here, where no other machine' trace
	end
}

@test "listen: what cannot be meant is refused" {
	run -2 raft-node serve -D d --id=1 --new-cluster -l unix:d.sock
	[[ $output == *"listens at HOST:PORT, too"* ]]
	run -2 raft-node serve -D d --id=1 -l "127.0.0.1:0,10.0.0.1:0"
	[[ $output == *"10.0.0.1 is not a loopback address"* ]]
	run -2 raft-node serve -D d --id=1 \
		-l "127.0.0.1:0,unix:/$(printf '%0120d' 0)"
	[[ $output == *"longer than 107 bytes"* ]]
	run -2 raft-node serve -D d --id=1 --new-cluster --advertise=0.0.0.0:7401
	[[ $output == *"--advertise=0.0.0.0: others cannot connect"* ]]
	[ ! -e d.sock ]
}
