#!/usr/bin/env bats
# raft-append -J: no value is stored without the key that a client gave it.

load helpers

@test "raft-append: -J refuses an invalid key, and names its line" {
	local key
	cluster_start 1
	for key in '"/etc/motd"' '"a//b"' '""' '"a*"' '"@a//b"' 7; do
		run -2 --separate-stderr raft-append -J --print=none <<-EOF
			{"key":"@reserved","data":"before"}
			{"key":$key,"data":"lost"}
		EOF
		[[ $stderr == *"line 2: "* ]]
	done
	[ "$(raft-dump --raw | sort -u)" = before ]
}

@test "raft-append: -J takes the reserved keys that raft-dump prints" {
	cluster_start 1
	raft-append --print=none -k jobs a
	raft-append --print=none --in=1d b
	raft-dump -J -k '@later/*' >"$BATS_TEST_TMPDIR/dump"
	raft-dump -J >>"$BATS_TEST_TMPDIR/dump"
	run -0 raft-append -J --print=none <"$BATS_TEST_TMPDIR/dump"
	[[ $output == *"a key is ignored: '@later/"* ]]
	[ "$(raft-dump --format='%k=%d\n' | xargs)" = 'jobs=a =b jobs=a' ]
}
