#!/usr/bin/env bats
# The programs with the library versions of RHEL 9, which are in $RHEL_LIBRARIES.

load ../../programs/helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

on_rhel() { # COMMAND [ARG...]
	LD_LIBRARY_PATH=$RHEL_LIBRARIES LD_DEBUG=libs LD_DEBUG_OUTPUT=$PWD/linker "$@"
}

has_loaded() { # LIBRARY
	grep -q "calling init: $RHEL_LIBRARIES/$1" linker.*
}

@test "oldest: clients work with the libraries of RHEL 9, and never load libcurl" {
	SAFE=1 cluster_start 1
	on_rhel raft-append -k jobs first
	on_rhel raft-lock name -- raft-once job -- raft-append -k jobs second
	echo third >log
	on_rhel raft-ship -k jobs --state=state log
	echo fourth >>log
	zstd -q --rm log -o log.1.zst
	touch log
	on_rhel raft-ship -k jobs --state=state log
	[ "$(on_rhel raft-dump --raw -k jobs | xargs)" = 'first second third fourth' ]
	[ "$(on_rhel raft-each -g g -k jobs --drain --no-newline -- awk 1 | xargs)" = 'first second third fourth' ]
	on_rhel raft-status --wait=healthy
	cp "$RAFT_TLS/ca-key.pem" "$RAFT_TLS/member-1"
	on_rhel raft-member welcome alice >invitation
	on_rhel raft-cert join alice <invitation
	on_rhel raft-append --tls=alice fifth
	for library in libgnutls libjansson libzstd libz.; do has_loaded "$library"; done
	fails has_loaded libcurl
}

@test "oldest: a member says that libcurl 7.76.1 is too old, and creates no data" {
	run -1 on_rhel raft-node serve -D data --id=1 --new-cluster -l 127.0.0.1:0
	[[ $output == *'libcurl 7.76.1 is too old; a member needs 7.81'*'clients work'* ]]
	[ ! -e data ]
}
