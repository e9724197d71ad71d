#!/usr/bin/env bats
# hints: a suggested command can be pasted, and a name cannot control the terminal.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

@test "hints: the name of a group stays one word" {
	local group="it's; touch ran"
	cluster_start 1
	raft-append --print=none -k a x
	raft-each -g "$group" -k a --drain -- true
	run ! --separate-stderr raft-each -g "$group" -k b --drain -- true
	sh -c "${stderr_lines[1]#*position: }"
	[ ! -e ran ]
	raft-each -g "$group" -k b --drain -- true
}

@test "hints: a command gets the options that chose the cluster" {
	SAFE=1 cluster_start 1
	cp -r "$RAFT_TLS" 'my tls'
	raft-append --print=none -k a x
	raft-each -g g -k a --drain -- true
	run ! --separate-stderr raft-each -e "$RAFT_ENDPOINTS" --tls='my tls' \
		-g g -k b --drain -- true
	[ "${stderr_lines[2]#*options: }" = "--endpoints=$RAFT_ENDPOINTS --tls='my tls'" ]
}
