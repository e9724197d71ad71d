#!/usr/bin/env bats
#
# The only directory that is left is damaged, and a restore uses its second copies.

load helpers
load restore

# Leave a directory `whole`, with a snapshot after the first 1000 of 2000 entries.
setup_file() {
	cd "$BATS_FILE_TMPDIR" || return
	export RAFT_CLUSTER_DIR=$PWD/cluster
	cluster_start 1
	seq -f 'entry-%04g.' 1000 | raft-append --print=none
	raft-snapshot take
	seq -f 'entry-%04g.' 1001 2000 | raft-append --print=none
	raft-cluster down
	mv cluster/1 whole
	raft-dump -J --all whole >entries
}

teardown_file() {
	RAFT_CLUSTER_DIR=$BATS_FILE_TMPDIR/cluster raft-cluster kill all
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cp -a "$BATS_FILE_TMPDIR/whole" old
	log=$(echo old/log/*.seg)
	history=old/machine/history.ndjson
}

restore() {
	raft-snapshot restore old -D new --id=1 --members=1=127.0.0.1:7401
}

# The new directory has all entries and its configuration; the old one is unchanged.
restores_all() {
	find old -type f -exec md5sum {} + >before
	restore
	md5sum --quiet -c before
	raft-dump --check new
	raft-dump -J --all new | head -n -1 | cmp - "$BATS_FILE_TMPDIR/entries"
	rm -r new
}

# As if the member had been killed before it wrote them.
drop_checkpoints() {
	dd if=/dev/zero of=old/log.begun bs=64 seek=1 count=2 conv=notrunc status=none
}

@test "restore: the history has what a damaged log lacks" {
	damage "$log" entry-1500.
	restores_all
	damage "$log" entry-0500.
	damage "$log" entry-2000.
	restores_all
	drop_checkpoints
	restores_all
}

@test "restore: the history has what a short or missing log lacks" {
	truncate -s 30000 "$log"
	restores_all
	rm old/log/*
	restores_all
	rm old/log.begun
	restores_all
	rmdir old/log
	restores_all
}

@test "restore: the log has what a damaged or missing history lacks" {
	damage "$history" entry-0300.
	damage "$history" entry-1300.
	restores_all
	rm "$history" old/snapshot/*.data
	restores_all
}

@test "restore: log, history, header and identity may all be damaged" {
	damage "$history" entry-0300.
	damage "$log" entry-0800.
	damage "$log" entry-1500.
	for header in old/snapshot/*.json; do
		damage "$header" cluster
	done
	damage old/identity.json cluster
	restores_all
}

@test "restore: an entry that is damaged in both copies is refused" {
	damage "$log" entry-1500.
	damage "$history" entry-1500.
	run -9 restore
	[[ $output == *'raft-dump old prints the entries that are left'* ]]
	damage "$log" entry-0500.
	cp "$BATS_FILE_TMPDIR/whole/machine/history.ndjson" "$history"
	damage "$history" entry-0500.
	run -9 restore
	[[ $output == *'is damaged, and the log cannot repair it'* ]]
	[ ! -e new ]
	[ ! -e new.part ]
}

@test "restore: no hint gives up the entries that the history has" {
	damage "$log" entry-1500.
	run -9 raft-dump --check old
	[[ $output == *'A start of the member repairs what it can'* ]]
	[[ $output != *'raft-dump -i'* ]]
}
