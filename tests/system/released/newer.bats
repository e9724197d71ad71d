#!/usr/bin/env bats

# A member takes no part in a cluster that uses a newer version than it knows. In newer.tar.xz:
#
#   1      the directory of member 1 of three. Its only entry is a configuration with version 99
#   entry  the line of that entry
#   head   the header of a message by which member 2, as the leader, sends that entry

load sample

setup() {
	unpack newer
	members=1=$(address_of 1),2=$(address_of 2),3=$(address_of 3)
}

@test "newer: a member refuses an entry that needs a newer version" {
	start fresh -D fresh --id=1 --members="$members"
	RAFT_ENDPOINTS=$(address_of 1)
	export RAFT_ENDPOINTS
	wait_for get /livez -f
	jq -c --arg cluster "$(get /v1/status | jq -r .cluster)" '.cluster = $cluster' head >message
	cat entry >>message
	[[ $(get /v1/peer/append --data-binary @message) == *'uses version 99, this program knows '* ]]
	get /v1/status | holds '.last == 0'
}

@test "newer: a member does not start with what such a cluster has left" {
	lock_ports
	run -9 raft-node serve -D 1 --id=1 --members="$members"
	[[ $output == *'uses version 99, this program knows '* ]]
}
