#!/usr/bin/env bats

# What a user sees on a system that is not Debian.

bats_require_minimum_version 1.5.0

@test "other systems: make names the libraries, not Debian's packages" {
	local program
	cd "$BATS_TEST_DIRNAME/../.."
	for program in sh awk dirname grep env git cut find make; do
		ln -s "$(command -v "$program")" "$BATS_TEST_TMPDIR"
	done
	PATH=$BATS_TEST_TMPDIR run -2 make -s B="$BATS_TEST_TMPDIR/build" demo
	[[ $output == *": cc pkg-config libcurl jansson gnutls"* ]]
	[[ $output != *"No such file"* ]]
	[[ $output != *-dev* ]]
	[[ $output != *apt-get* ]]
}

@test "other systems: make writes no raftkit.pc with a realpath like BusyBox's" {
	local pc=$BATS_TEST_TMPDIR/build/raftkit.pc
	cd "$BATS_TEST_DIRNAME/../.."
	# It takes options for names of files.
	install /dev/stdin "$BATS_TEST_TMPDIR/realpath" <<-end
		#!/bin/sh
		exec $(command -v realpath) -e -- "\$@"
	end
	PATH=$BATS_TEST_TMPDIR:$PATH run -2 make -s B="${pc%/*}" "$pc"
	[[ $output == *'install GNU coreutils'* ]]
	[ ! -e "$pc" ]
}
