#!/usr/bin/env bats
#
# alone.bats - a cluster of one member, and each page of each of its files in turn.

load ../bats/helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	dir=$RAFT_CLUSTER_DIR/1
	cluster_start 1 --snapshot-logs-since-last=100
	raft-append --print=none -k colour red
	seq -f 'line %g.' 150 | raft-append --print=none -w 10
}

# The pages of FILE that are not all zeros.
pages_of() { # FILE
	cmp -l "$1" /dev/zero 2>/dev/null | awk '{ print int(($1 - 1) / 4096) }' | uniq
}

# End the member with HOW, down or kill. Then let it lose one page after the other: it
# must start, give all entries, and accept more.
survives_each_page() { # HOW...
	local file page count=0
	seq -f 'line %g.' 151 250 | raft-append --print=none -w 10
	raft-dump --format='%i %d\n' >wanted
	# Until it has noted that it is idle.
	sleep 2
	raft-cluster "$@"
	mv "$dir" sound
	while read -r file <&7; do
		for page in $(pages_of "sound/$file"); do
			printf '%s, page %d\n' "$file" "$page"
			cp -a sound "$dir"
			dd if=/dev/zero of="$dir/$file" bs=4096 seek="$page" count=1 \
				conv=notrunc status=none
			truncate -r "sound/$file" "$dir/$file"
			raft-cluster restart 1
			raft-dump --format='%i %d\n' | cmp - wanted
			[ "$(raft-dump --latest -k colour --raw)" = red ]
			raft-append --print=none more
			raft-cluster kill 1
			rm -r "$dir"
			count=$((count + 1))
		done
	done 7< <(find sound -type f -printf '%P\n')
	[ "$count" -ge 20 ]
}

@test "alone: a member that was stopped starts after any bad sector" {
	survives_each_page down
}

@test "alone: so does one that was killed" {
	survives_each_page kill 1
}

@test "alone: so does one that has forgotten entries" {
	raft-forget --before=40
	survives_each_page kill 1
}

@test "alone: a history whose end cannot be read is not taken for a shorter one" {
	local history=$dir/machine/history.ndjson size
	seq 2000 | raft-append --print=none
	raft-cluster down
	size=$(stat -c %s "$history")
	# shellcheck disable=SC2046 # Device and inode.
	perl -e 'print pack "Q*", @ARGV, (0) x 4000' $(stat -c '%d %i' "$history") \
		$(((size - 1) / 4096 * 4096)) "$size" >rows
	export DAMAGE_EIO=$PWD/rows
	LD_PRELOAD=$RAFTKIT_TESTS/damage/eio.so run -1 raft-dump "$history"
	[[ $output == *'Input/output error'* ]]
	# The directory has these entries in its log, too.
	LD_PRELOAD=$RAFTKIT_TESTS/damage/eio.so run -0 raft-dump --raw "$dir"
	[ "${lines[-1]}" = 2000 ]
}
