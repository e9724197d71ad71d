#!/usr/bin/env bats

# What a user sees on a system that is not Debian.

# shellcheck disable=SC2016 # Other shells expand them.

load helpers
load ../system/operations/on_hosts

SOURCES=$BATS_TEST_DIRNAME/../..

# Fill the directory `tools' with Rust's coreutils, mawk as awk, SHELL as sh, and raftkit's
# programs, whose scripts begin with that sh.
make_tools() { # SHELL
	local program
	cd "$BATS_TEST_TMPDIR" || return
	mkdir tools
	ln -s "${RUST_COREUTILS:-/usr/lib/cargo/bin/coreutils}"/* tools
	rm -f tools/kill # Debian's is that of procps.
	ln -s "$(command -v mawk)" tools/awk
	ln -s "$(command -v "$1")" tools/sh
	for program in "$RAFTKIT_BIN"/*; do
		if [ "$(head -c 2 "$program")" = '#!' ]; then
			sed "1s|/bin/sh|$PWD/tools/sh|" "$program" | install /dev/stdin "tools/${program##*/}"
		else
			ln -s "$program" tools
		fi
	done
	[[ $(tools/env --version) != *GNU* ]]
}

with_tools() { # COMMAND [ARG...]
	PATH=$PWD/tools:$PATH "$@"
}

# Send SIGNAL to a run, or to its process group as a terminal does. The command must get it.
stops_by() { # SIGNAL pid|group STATUS
	local status=0
	rm -f pid
	PATH=$PWD/tools:$PATH perl -e '$SIG{INT} = "DEFAULT"; setpgrp; exec @ARGV' raft-cluster run -n 1 -- \
		sh -c 'echo $$ >pid; exec sleep 600' 3>&- &
	wait_for test -s pid
	if [ "$2" = group ]; then builtin kill "-$1" -- "-$!"; else kill "-$1" $!; fi
	wait_for fails test -e "/proc/$(<pid)"
	wait $! || status=$?
	[ "$status" -eq "$3" ]
}

cluster_works() {
	mkdir tmp
	export TMPDIR=$PWD/tmp
	run -7 --separate-stderr with_tools raft-cluster run -o "--keep='a b=1d'" -- \
		sh -c 'raft-cluster kill follower && raft-append --print=none && raft-dump --raw; exit 7' <<<one
	[ "$output" = one ]
	[ -z "$stderr" ]
	[[ $(with_tools raft-cluster run -n 1 -- printenv RAFT_CLUSTER_DIR) == "$TMPDIR"/* ]]
	stops_by TERM pid 143
	stops_by INT group 130
	prints_nothing ls -A tmp
	run -0 with_tools raft-cluster up -n 1 -- sed -u s/x/y/
	eval "$output"
	[ "$(raft-append --print=reply x)" = y ]
}

# bats test_tags=full
@test "other systems: raft-cluster works with Rust's coreutils and dash, as on Ubuntu" {
	make_tools dash
	cluster_works
}

# bats test_tags=full
@test "other systems: raft-cluster works with Rust's coreutils and bash as sh" {
	make_tools bash
	cluster_works
}

@test "other systems: raft-cluster reports no killed member if sh is bash, as on Fedora" {
	run -0 bash --posix "$(command -v raft-cluster)" run -- raft-cluster kill follower
	[ -z "$output" ]
}

# bats test_tags=full
@test "other systems: the demo, make install and raft-backup work with those tools" {
	make_tools bash
	local make=(with_tools make -s -C "$SOURCES" SHELL="$PWD/tools/sh")
	# Of the build, only what needs no compiler.
	"${make[@]}" B="$PWD/b" "$PWD"/b/{raftkit.pc,bin/raft-setup}
	grep -x 'libdir=${prefix}/lib' b/raftkit.pc
	cmp b/bin/raft-setup "$RAFTKIT_BIN/raft-setup"
	"${make[@]}" BUILD=true RAFTKIT_BIN="$PWD/tools" demo | grep 'survived two dead leaders'
	"${make[@]}" -o all -o install-man DESTDIR="$PWD/stage" PREFIX=/usr/local install
	[ "$(stat -c %a stage/usr/local/{bin/raft-node,bin/raft-setup,include/raftkit.h} | xargs)" = '755 755 644' ]
	stage/usr/local/bin/raft-node --version

	cluster_start 1
	mkdir saved metrics
	raft-append one
	with_tools raft-backup -z -k 1 saved
	raft-append two
	run -0 --separate-stderr with_tools raft-backup -z -k 1 -m metrics saved
	[ "$(echo saved/*)" = "$output" ]
	[ "$(raft-dump --raw "$output" | xargs)" = 'one two' ]
	grep '^raftkit_backup_timestamp_seconds{.*} [0-9]*$' metrics/*.prom
}

# bats test_tags=full
@test "other systems: raft-setup works with those tools" {
	make_tools bash
	printf 'keep = "a ""b""\\c\xe2\x80\xae\t=1d"\n' >rule
	on_hosts host1 host2 host3 <<-'end'
		allow_setup client host1 host2 host3
		for name in client host1 host2 host3; do
			on $name 'cp -Pn $shared/tools/* /usr/local/bin; hash -r
				sed -i "1s|/bin/sh|/usr/local/bin/sh|" /usr/local/bin/raft-setup'
		done
		tls=/var/lib/raftkit/tls
		on host1 'raft-setup -q new && cat $shared/rule >>/etc/raftkit/1.conf && systemctl restart raftkit@1'
		for name in host2 host3; do join $name; done
		on host3 'grep ^keep /etc/raftkit/3.conf | cmp - $shared/rule'
		on host1 'raft-setup invite app >/mnt/invitation'
		on client 'raft-setup client - </mnt/invitation && raft-append one'
		on host1 'raft-setup authority save >/mnt/saved && raft-snapshot save -o /mnt/backup'
		on host2 "raft-setup authority load </mnt/saved && raft-cert list $tls | grep '^app '"
		on host1 'raft-setup authority drop </mnt/saved'
		on host2 'raft-setup -q remove 3'
		on host3 'raft-setup reset && raft-setup -q restore --authority=/mnt/saved /mnt/backup'
		on host3 'raft-dump --raw | grep -x one'
	end
}

@test "other systems: make demo and make check ask for no file that only Debian has" {
	[ "$(awk '/^(build|test) / && $3 ~ /^\// { print $3 }' "$SOURCES/tests/tools/deps.txt")" = \
		$'/usr/include/stdio.h\n/usr/include/bzlib.h\n/usr/share/zoneinfo/Europe/Berlin' ]
}

@test "other systems: the recipe's CI job names the remedy for a directory that is noexec" {
	cd "$BATS_TEST_TMPDIR"
	mkdir -p tmp raftkit/bin
	cp "$RAFTKIT_BIN/raft-lock" raftkit/bin
	tar --owner=0 --group=0 -czf archive raftkit
	printf '#!/bin/sh\ncp "$3" "$2"\n' | install /dev/stdin wget
	awk -v RS='```' 'NR % 2 == 0 && /ARCHIVE_URL/' "$SOURCES/man/raftkit-recipes.7.md" >job
	needs_namespaces
	PATH=$PWD:$PATH TMPDIR=$PWD/tmp ARCHIVE_URL=archive ARCHIVE_SHA256=$(sha256sum archive | cut -c -64) \
		LOCK_CA=x LOCK_TOKEN=x run -126 unshare -rm sh -c 'mount -t tmpfs -o noexec none tmp && sh job'
	[[ $output == *'noexec, set TMPDIR'* ]]
}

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

@test "make: a compiler before GCC 16 and clang 22 gets one message" {
	local macros
	for macros in '15 __clang_major__' '4 21'; do
		printf '#!/bin/sh\necho %s\n' "$macros" | install /dev/stdin "$BATS_TEST_TMPDIR/old-cc"
		run -2 --separate-stderr env -u MAKEFLAGS make -s -j4 -C "$BATS_TEST_DIRNAME/../.." \
			B="$BATS_TEST_TMPDIR/build" CC="$BATS_TEST_TMPDIR/old-cc"
		[[ ${#lines[@]} == 1 && $output == 'raftkit needs GCC 16 or clang 22;'* ]]
	done
}
