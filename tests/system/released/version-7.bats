#!/usr/bin/env bats

# What the first commit with cluster version 7 wrote. In version-7.tar.xz:
#
#   alone        a sole voter with the entries before, secret-old, secret-new and after. 0.10.0
#                erased secret-old, and then this version secret-new
#   erasing      the same, killed when it had noted the second erasure, and overwritten nothing
#   backup.snap  a backup of `alone'
#   expected     what raft-dump printed of it then

load sample

setup() {
	unpack version-7
}

goes_on() { # DIR
	serve_alone "$1"
	raft-append new
	[ "$(raft-dump --raw | paste -sd ,)" = before,after,new ]
	wait_for test ! -e "$1/erasing"
	stop_all
	run -1 grep -r secret- "$1"
	raft-dump --check "$1"
	holds '.format == 4 and [.erased[][6] | type] == ["number", "null"]' "$1"/snapshot/*.json
	holds '.format == 4' "$1/identity.json"
}

@test "version 7: all files are sound, and print as they did" {
	local source
	raft-dump --check alone
	raft-dump --check erasing
	raft-snapshot inspect --verify backup.snap
	for source in alone backup.snap; do
		prints_as_it_did entries 0 raft-dump -J --all "$source"
	done
}

@test "version 7: a member with erasures of both kinds goes on" {
	goes_on alone
}

@test "version 7: a member that was killed while it erased data goes on" {
	grep -rq secret-new erasing
	goes_on erasing
}

@test "version 7: the backup and the directories are restored" {
	local source
	for source in backup.snap alone erasing; do
		raft-snapshot restore "$source" -D "$source.new" --id=1 --members="1=$(address_of 1)"
		goes_on "$source.new"
	done
}
