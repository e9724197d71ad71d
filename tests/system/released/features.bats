#!/usr/bin/env bats

# A cluster whose data are older than a feature can use that feature. format.bats, version-5.bats
# and groups.bats describe the samples.

load sample

@test "features: a cluster of format 1 gets keys and delayed entries, and forgets" {
	local id
	unpack format-1
	for id in 1 2 3; do
		start "$id" -D "c/$id" --id="$id" --members="$(tr ' ' = <c/members | paste -sd ,)"
	done
	RAFT_CONFIG=/dev/null RAFT_ENDPOINTS=$(cut -d ' ' -f 2 c/members | paste -sd ,)
	export RAFT_CONFIG RAFT_ENDPOINTS
	wait_for raft-status --wait=healthy
	repeat_after 7 raft-append --session=now -k jobs now
	repeat_after 7 raft-append --session=later -k jobs --in=0 later
	wait_for eval 'lines_of jobs | grep -x now,later'
	raft-forget --yes --before=50
	run -3 raft-dump -i 49
	raft-dump -i 50
}

records_the_author() {
	raft-append more || return
	[ "$(raft-dump -n 1 --format=%u)" = 'member 1' ] || return "$NOT_YET"
}

@test "features: a cluster of 458e4b4 records authors only with --authors=yes" {
	unpack groups
	export RAFT_TLS=tls
	serve_alone secure --tls=tls
	raft-append new
	raft-dump -J | holds -s 'map([.data, .by]) == [["old", null], ["new", null]]'
	stop_all
	serve_alone secure --tls=tls --authors=yes
	repeat_after "$NOT_YET" records_the_author
}

@test "features: a backup has the state that a member of 3a34355c saved for its program" {
	unpack version-5
	serve_machine machine/1
	raft-snapshot save -q -o backup
	stop_all
	raft-snapshot restore backup -D restored --id=1 --members="1=$(address_of 1)"
	serve_machine restored
	[ "$(raft-append 'get motd' 'get a' 'get b' | xargs)" = 'hello 1 2' ]
}
