#!/usr/bin/env bats
# raft-backup: snapshots of a cluster, of which the newest are kept.

load helpers

@test "raft-backup: the oldest snapshots of the cluster go, others stay" {
	cluster_start 1
	raft-append --print=none one
	cd "$BATS_TEST_TMPDIR"
	mkdir b
	run -0 --separate-stderr raft-backup b
	first=$output
	[[ "$first" == b/raft-*.snap ]]
	raft-snapshot inspect --verify "$first"
	# As if nights were between them; and one of another cluster.
	mv "$first" "${first%-*}-20200101T020000Z.snap"
	cp b/raft-* "${first%-*}-20200102T020000Z.snap"
	cp b/*0102T* b/raft-0123456789abcdef-20190101T020000Z.snap
	raft-append --print=none two
	run -0 raft-backup -q --keep-count=2 b
	[ "$(raft-snapshot extract "$output" | jq -r .data | xargs)" = 'one two' ]
	run -0 ls b
	[ "${#lines[@]}" -eq 3 ]
	[ -e b/raft-0123456789abcdef-20190101T020000Z.snap ]
	[ ! -e "${first%-*}-20200101T020000Z.snap" ]
}

@test "raft-backup: it works without PATH and HOME" {
	cluster_start 1
	run -0 --separate-stderr env -i RAFT_CONFIG= RAFT_ENDPOINTS="$RAFT_ENDPOINTS" \
		"$(command -v raft-backup)" "$BATS_TEST_TMPDIR"
	raft-snapshot inspect --verify "$output"
}

@test "raft-backup: without a new snapshot none is removed" {
	cd "$BATS_TEST_TMPDIR"
	mkdir b
	touch b/raft-0123456789abcdef-2020010{1,2,3}T020000Z.snap
	port=$(free_port)
	export RAFT_ENDPOINTS=127.0.0.1:$port RAFT_TIMEOUT=1s
	run -4 raft-backup -k 1 b
	run -0 ls b
	[ "${#lines[@]}" -eq 3 ]
}

@test "raft-backup: Prometheus hears of a backup, and only then" {
	cluster_start 1
	cd "$BATS_TEST_TMPDIR"
	mkdir b m
	umask 077
	run -0 raft-backup --metrics=m b
	grep -qE "^raftkit_backup_timestamp_seconds{cluster=\"[0-9a-f]{16}\"} [0-9]+$" m/*.prom
	[ "$(stat -c %a m/*.prom)" = 644 ]
	# A link that somebody else may have put there is not followed.
	told=$(ls m)
	echo mine >file
	ln -s ../file "m/${told%prom}new"
	run -0 raft-backup --metrics=m b
	[ "$(cat file)" = mine ]
	rm m/*
	BACKUP_METRICS=none run -1 --separate-stderr raft-backup -q b
	[[ "$stderr" == *'is saved, but'* ]]
	raft-cluster down
	RAFT_TIMEOUT=1s run -4 raft-backup -m m b
	run -0 ls m
	[ -z "$output" ]
}

@test "raft-backup: a directory that is missing is not made" {
	run -3 raft-backup "$BATS_TEST_TMPDIR/none"
	[[ "$output" == *'no such directory' ]]
	[ ! -e "$BATS_TEST_TMPDIR/none" ]
}

@test "raft-backup: wrong usage is told" {
	run -2 raft-backup
	run -2 raft-backup --keep=0 .
	run -2 raft-backup -k many .
	run -2 raft-backup --kept=3 .
	[ "${lines[0]}" = 'raft-backup: unknown option --kept; did you mean --keep?' ]
	run -2 raft-backup -e .
	[[ $output == $'raft-backup: unknown option -e\nusage: '*$'\nTry \'raft-backup --help\'.' ]]
	run -0 raft-backup --help
	[[ "$output" == 'usage: raft-backup'* ]]
	run -0 raft-backup --version
	[[ $output == 'raft-backup '[0-9]* ]]
}

@test "raft-backup: a snapshot with a later time is named" {
	cluster_start 1
	cd "$BATS_TEST_TMPDIR"
	mkdir b
	run -0 raft-backup -q b
	mv "$output" "${output%-*}-29990101T020000Z.snap"
	run -0 --separate-stderr raft-backup -q --keep=1 b
	[ -e "$output" ]
	[[ "$stderr" == *'29990101T020000Z.snap has a later time'* ]]
}

@test "raft-backup: a snapshot from the future does not stop the removal of old ones" {
	local prefix
	cluster_start 1
	cd "$BATS_TEST_TMPDIR"
	mkdir b
	run -0 raft-backup -q b
	prefix=${output%-*}
	cp "$output" "$prefix-20200101T020000Z.snap"
	cp "$output" "$prefix-20200102T020000Z.snap"
	mv "$output" "$prefix-29990101T020000Z.snap"
	run -0 --separate-stderr raft-backup -q --keep=2 b
	[ "$(echo b/*)" = "$prefix-20200102T020000Z.snap $output $prefix-29990101T020000Z.snap" ]
}

@test "raft-backup: a directory may have any name" {
	cluster_start 1
	cd "$BATS_TEST_TMPDIR"
	mkdir -- '-a *b'
	run -0 raft-backup -q -- '-a *b'
	[ -e "$output" ]
}

@test "raft-backup: two clusters are saved at the same time" {
	cluster_start 1
	cd "$BATS_TEST_TMPDIR"
	mkdir b bin
	# The other backup comes when this one is about to read its file's name.
	cat >bin/raft-snapshot <<-END
		#!/bin/sh
		if [ "\$1" = inspect ] && mkdir other 2>/dev/null; then
			raft-cluster run -n 1 -- raft-backup -q b >second
		fi
		PATH=$PATH exec raft-snapshot "\$@"
	END
	chmod +x bin/raft-snapshot
	PATH=$PWD/bin:$PATH run -0 raft-backup -q b
	[ -e "$output" ]
	[ -e "$(cat second)" ]
	[ "$(cat second)" != "$output" ]
}

@test "raft-backup: what a killed backup has left is removed" {
	local dir=$BATS_TEST_TMPDIR/left
	cluster_start 1
	mkdir "$dir"
	raft-snapshot save -o "$dir/raft-new-host1-12.snap"
	raft-snapshot save -o "$dir/raft-new-host2-12.snap"
	touch -d -2hours "$dir/raft-new-host1-12.snap"
	raft-backup "$dir"
	[ ! -e "$dir/raft-new-host1-12.snap" ]
	[ -e "$dir/raft-new-host2-12.snap" ]
}

@test "raft-backup: the manual's job for cron is silent if it succeeds, and only then" {
	cluster_start 1
	cd "$BATS_TEST_TMPDIR"
	job=$(sed -n 's|^BACKUP=\(.*\)/mnt/backup|BACKUP="\1b"|p; s|^0 3 \* \* \* root |exec |p' \
		"$BATS_TEST_DIRNAME/../../man/raftkit-operations.7.md" | sed 's|\\\$|$|')
	run -3 sh -c "${job/ backup / first }"
	[[ $output == *'b: no such directory' ]]
	mkdir b
	run -3 sh -c "${job/ backup / first }"
	[[ $output == *'not due: '*'status 3'* ]]

	# On the host that runs it, and on another.
	for _ in 1 2; do
		run -0 sh -c "$job"
		[ -z "$output" ]
	done
	raft-snapshot inspect --verify b/raft-*.snap

	printf '%s\n' '#!/bin/sh' 'kill -KILL $$' | install /dev/stdin raft-backup
	PATH=$PWD:$PATH run -137 sh -c "${job/ backup / last }"
	[[ $output == *Killed* ]]
}
