#!/usr/bin/env bats
#
# alone.bats - a cluster of one member, and each page of each of its files in turn.

load ../../programs/helpers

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

zero() { # FILE PAGE
	local size
	size=$(stat -c %s "$1")
	dd if=/dev/zero of="$1" bs=4096 seek="$2" count=1 conv=notrunc status=none
	truncate -s "$size" "$1"
}

# For the programs that this shell starts from here on.
make_unreadable() { # FILE PAGE
	# shellcheck disable=SC2046 # Device and inode.
	perl -e 'print pack "Q*", @ARGV, (0) x 4000' $(stat -c '%d %i' "$1") \
		$(($2 * 4096)) $(($2 * 4096 + 4096)) >rows
	export DAMAGE_EIO=$PWD/rows LD_PRELOAD=$RAFTKIT_TESTS/search/damage/eio.so
}

# End the member with HOW, down or kill. Then let DAMAGE take one page after the other:
# the member must start, give all entries, and accept more.
survives_each_page() { # DAMAGE HOW...
	local damage=$1 file page count=0
	shift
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
			("$damage" "$dir/$file" "$page" && raft-cluster restart 1)
			raft-dump --format='%i %d\n' | cmp - wanted
			[ "$(raft-dump --latest -k colour --raw)" = red ]
			raft-append --print=none more
			raft-cluster kill 1
			cat "$dir.trace" >>traces
			rm -r "$dir"
			count=$((count + 1))
		done
	done 7< <(find sound -type f -printf '%P\n')
	[ "$count" -ge 20 ]
}

@test "alone: a member that was stopped starts after any bad sector" {
	survives_each_page zero down
}

@test "alone: so does one that was killed" {
	survives_each_page zero kill 1
}

@test "alone: so does one that has forgotten entries" {
	raft-forget --before=40
	survives_each_page zero kill 1
}

@test "alone: so does one whose disk cannot read the sector" {
	survives_each_page make_unreadable kill 1
	grep -q 'Input/output error' traces
}

is_idle() {
	[ "$(od -An -tu1 -j12 -N1 "$dir/log.begun")" -eq 1 ]
}

@test "alone: a write after a pause is not lost without a word" {
	local history=$dir/machine/history.ndjson size
	wait_for is_idle
	size=$(stat -c %s "$history")
	raft-append --print=none 'after the pause'
	raft-cluster kill 1
	truncate -s "$size" "$history"
	truncate -s 128 "$dir"/log/*.seg
	cp -a "$dir" before
	fails raft-cluster restart 1
	grep -E 'entr.* (is|are|may be) lost' "$dir.trace"
	diff -r before/log "$dir/log"
	run -9 raft-snapshot restore "$dir" -D new --id=1 --members=1=127.0.0.1:1
}

@test "alone: a history whose end cannot be read is not taken for a shorter one" {
	local history=$dir/machine/history.ndjson
	seq 2000 | raft-append --print=none
	raft-cluster down
	make_unreadable "$history" $((($(stat -c %s "$history") - 1) / 4096))
	run -1 raft-dump "$history"
	[[ $output == *'Input/output error'* ]]
	# The directory has these entries in its log, too.
	run -0 raft-dump --raw "$dir"
	[ "${lines[-1]}" = 2000 ]
}
