#!/usr/bin/env bats
#
# What README says of packages, on the system of this test, which is thrown away

bats_require_minimum_version 1.5.0

@test "packages: they are built and installed, and form a cluster" {
	cd "$BATS_TEST_DIRNAME/../../.."
	local archive=build/raftkit-0.0.0-linux-x86_64.tar.gz old=build/raftkit_0.0.0_all.deb
	mkdir -p build
	touch "$archive" "$old"
	make -s deb
	# Only earlier packages are removed.
	[ ! -e "$old" ]
	[ -e "$archive" ]
	rm "$archive"
	DEBIAN_FRONTEND=noninteractive apt-get install -y -qq \
		./build/raftkit_*.deb ./build/libraftkit0_*.deb
	cd "$BATS_TEST_TMPDIR"
	run --separate-stderr /usr/bin/raft-cluster run -s -- sh -c \
		'seq 3 | raft-append --print=none && raft-dump --raw'
	[ "$status" -eq 0 ]
	[ "$output" = $'1\n2\n3' ]
}
