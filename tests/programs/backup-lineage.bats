#!/usr/bin/env bats
# raft-backup removes only snapshots whose history a newer one continues.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir b
	NIGHT=10
}

teardown() {
	[ -z "${MEMBER-}" ] || kill -9 "$MEMBER"
	cluster_stop
}

# Back up as if it were the next night, long ago; sets $file.
back_up() { # COUNT
	local now
	now=$(raft-backup --keep="$1" b 2>notes)
	NIGHT=$((NIGHT + 1))
	file=${now%-*}-202001${NIGHT}T020000Z.snap
	mv "$now" "$file"
}

nights() {
	printf '%s\n' b/* | sed 's/.*-202001\(..\)T.*/\1/' | sort | xargs
}

# Forget all entries that the backups have.
move_on() {
	raft-append --print=none a b
	raft-forget --yes --before="$(raft-append c)"
}

@test "lineage: a cluster that is set up again leaves the backups of the lost one" {
	cluster_start 3
	raft-append 'the only copy'
	back_up 2
	old=$file
	raft-cluster kill all
	rm -r "$RAFT_CLUSTER_DIR"/[123]
	raft-cluster restart all
	back_up 2
	[ "${file%-*}" = "${old%-*}" ] # The same id.
	run -8 raft-snapshot inspect --continues="$old" "$file"
	# Nor when it has more entries, and has forgotten those that differ.
	seq 20 | raft-append --print=none
	back_up 2
	move_on
	back_up 2
	move_on
	back_up 2
	[ "$(nights)" = '11 14 15' ]
	grep -q "not removed: $old seems to be of another cluster" notes
	run -0 --separate-stderr raft-backup -q b
	[ -z "$stderr" ]
}

names_directory_of() { # ID
	raft-snapshot save -o - | head -n 1 | holds ".addresses.incarnations[\"$1\"]"
}

@test "lineage: a directory that is left of the lost cluster does not make the new one its heir" {
	cluster_start 3
	raft-append 'the only copy'
	wait_for names_directory_of 3
	back_up 1
	old=$file
	raft-cluster kill all
	mv "$RAFT_CLUSTER_DIR/3" left
	rm -r "$RAFT_CLUSTER_DIR"/[12]
	raft-cluster restart all
	wait_for names_directory_of 3
	raft-member remove 3
	raft-cluster kill 3
	rm -r "$RAFT_CLUSTER_DIR/3"
	mv left "$RAFT_CLUSTER_DIR/3"
	raft-member add 3 "$(url_of 3)"
	raft-cluster restart 3
	wait_for names_directory_of 3
	# As many terms and entries as the lost one had, and more.
	while [ "$(field_of 1 term)" -lt "$(head -n 1 "$old" | jq .term)" ]; do
		lead_by 1
		lead_by 2
	done
	seq 20 | raft-append --print=none
	move_on
	back_up 1
	[ "$(head -qn 1 "$old" "$file" | jq '.addresses.incarnations["3"]' | uniq | wc -l)" -eq 1 ]
	[ "$(nights)" = '11 12' ]
}

@test "lineage: a killed backup of the lost cluster stays" {
	cluster_start 1
	raft-append 'the only copy'
	raft-snapshot save -o b/raft-new-host1-12.snap
	touch -d -2hours b/raft-new-host1-12.snap
	raft-cluster kill 1
	rm -r "$RAFT_CLUSTER_DIR/1"
	raft-cluster restart 1
	raft-backup b
	[ -e b/raft-new-host1-12.snap ]
}

restore_and_start() { # FILE
	rm -rf new
	raft-snapshot restore "$1" -D new --id=1 --members="1=$RAFT_ENDPOINTS"
	raft-node serve -D new --id=1 --members="1=$RAFT_ENDPOINTS" 2>new.trace 3>&- &
	MEMBER=$!
}

@test "lineage: a cluster that is restored again from an older backup leaves the newer ones" {
	cluster_start 1
	raft-append one
	back_up 1
	first=$file
	raft-cluster kill all
	RAFT_ENDPOINTS=127.0.0.1:$(free_port)
	restore_and_start "$first"
	raft-append 'the only copy'
	back_up 1
	old=$file
	kill -9 "$MEMBER"
	wait "$MEMBER" || true
	restore_and_start "$first"
	move_on
	back_up 1
	[ "${file%-*}" = "${old%-*}" ] # The same id.
	move_on
	back_up 1
	[ "$(nights)" = '11 12 14' ]
}

@test "lineage: directories that were set back leave the backups of the lost entries" {
	cluster_start 1
	raft-append one
	back_up 1
	raft-cluster kill 1
	cp -a "$RAFT_CLUSTER_DIR/1" copy
	raft-cluster restart 1
	raft-append 'the only copy'
	back_up 1
	old=$file
	raft-cluster kill 1
	rm -r "$RAFT_CLUSTER_DIR/1"
	mv copy "$RAFT_CLUSTER_DIR/1"
	raft-cluster restart 1
	raft-append 'another entry' and more
	back_up 1
	run -7 raft-snapshot inspect --continues="$old" "$file"
	move_on
	back_up 1
	move_on
	back_up 1
	[ "$(nights)" = '12 13 15' ]
}

@test "lineage: forgetting and erasing do not keep old backups" {
	cluster_start 1
	seq -f "%g $(printf %020000d 0)" 2 | raft-append --print=none
	back_up 1
	old=$file
	cp "$old" old.snap
	raft-forget --yes --erase "$(head -n 1 "$old" | jq .index)"
	back_up 1
	[ "$(nights)" = 12 ]
	run -7 raft-snapshot inspect --continues="$file" old.snap
	move_on
	back_up 1
	[ "$(nights)" = 13 ]
}

@test "lineage: the first backup of a member alone names no directory, and is rotated" {
	cluster_start 1
	raft-append one
	back_up 1
	head -n 1 "$file" | holds '.incarnation == null and .addresses.incarnations == null'
	move_on
	back_up 1
	[ "$(nights)" = 12 ]
}

@test "lineage: a file that cannot be read stays, and is not overwritten" {
	cluster_start 1
	raft-append one
	back_up 1
	truncate -s -100 "$file"
	for second in 0 1; do
		echo mine >"${file%-*}-$(date -u -d "$second sec" +%Y%m%dT%H%M%SZ).snap"
	done
	raft-backup --keep=1 b
	[ -e "$file" ]
	[ "$(grep -lx mine b/* | wc -l)" -eq 2 ]
}

@test "lineage: a backup that another has overtaken is rotated like the others" {
	cluster_start 1
	raft-append a
	back_up 9
	slow=$file
	raft-append b
	back_up 9
	mv "$slow" "${slow%-*}-20200113T020000Z.snap"
	NIGHT=13
	raft-append c
	back_up 3
	[ "$(nights)" = '12 13 14' ]
	run -1 grep 'not counted' notes
	raft-append d
	back_up 2
	[ "$(nights)" = '14 15' ]
}

# shellcheck disable=SC2016 # For the scripts.
@test "lineage: containers with one host name back up two clusters into one directory" {
	needs_namespaces
	cluster_start 1
	raft-append a
	# Both have saved before either names its file.
	mkdir bin
	printf '%s\n' '#!/bin/sh' "$(command -v raft-snapshot) \"\$@\" || exit" \
		'[ "$1" != save ] || { mktemp ./saved.XXXXXX' \
		'until [ "$(ls saved.* | wc -l)" = 2 ]; do sleep 0.1; done; }' |
		install /dev/stdin bin/raft-snapshot
	cp "$(command -v raft-backup)" bin/
	contained='unshare --map-root-user --pid --fork bin/raft-backup b'
	PATH=$PWD/bin:$PATH $contained >first 3>&- &
	PATH=$PWD/bin:$PATH raft-cluster run -n 1 -d other -- sh -c "raft-append -q b >&2 && $contained" >second
	wait $!
	[ "$(raft-dump --raw "$(<first)")$(raft-dump --raw "$(<second)")" = ab ]
}

# shellcheck disable=SC2016 # For the script.
@test "lineage: a backup fails if its file cannot be inspected" {
	cluster_start 1
	mkdir bin
	printf '%s\n' '#!/bin/sh' '[ "$1" != inspect ] || exit 9' \
		"exec $(command -v raft-snapshot) \"\$@\"" | install /dev/stdin bin/raft-snapshot
	cp "$(command -v raft-backup)" bin/
	PATH=$PWD/bin:$PATH run -9 bin/raft-backup b
}

@test "lineage: a restore refuses the directories of different clusters" {
	raft-cluster run -n 1 -d one -- raft-append a
	raft-cluster run -n 1 -d two -- raft-append b c
	run -8 raft-snapshot restore one/1 two/1 -D new --id=1 --members=1=127.0.0.1:1
	[[ $output == *'of different clusters'* ]]
	[ ! -e new ]
}
