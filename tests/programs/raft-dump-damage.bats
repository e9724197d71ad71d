#!/usr/bin/env bats
# raft-dump never exits 0 after it has printed bytes that fail their checksum.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	dir=$RAFT_CLUSTER_DIR/1
}

# 30,000 entries that only the history has; `index' is the one in the middle.
fill() {
	cluster_start 1 --snapshot-logs-since-last=1000 --trailing-entries=10
	seq -f 'k/%g=pay 100' 30000 | raft-append --print=none -K=
	index=$(raft-dump --latest -k k/15000 --format=%i)
	# An erasure also removes the log's copies.
	raft-forget --yes -q --erase "$(raft-append secret)"
	wait_for eval "[ ! -e '$dir/erasing' ] && [ ! -e '$dir/log/00000000000000000001.seg' ]"
}

# Turn `pay 100' into `pay 900' in the last line that has the key k/15000.
damage() { # FILE
	local at
	at=$(grep -abo 'k/15000[^}]*pay 1' "$1" | tail -n 1 |
		awk -F : '{ print $1 + length($0) - length($1) - 2 }')
	printf 9 | dd of="$1" bs=1 seek="$at" conv=notrunc status=none
}

reads_with() { # STATUS DATA SOURCE [OPTIONS...]
	local options
	for options in '' "-i $index" "-i $index:" '-n 20000' '-k k/15000' '--latest' '--since=1h' "${@:4}"; do
		# shellcheck disable=SC2086 # Several words.
		run "-$1" --separate-stderr raft-dump -q --format='%k %d\n' $options "$3"
		grep -qx "k/15000 $2" <<<"$output"
	done
}

@test "damage in a dump: a directory and each file of its history give 9, and are still printed" {
	local source sources
	fill
	raft-cluster down
	sources=("$dir/machine/history.ndjson" "$(find "$dir/snapshot" -name '*.json' | sort | tail -n 1)")
	sources+=("${sources[1]%.json}.data")
	reads_with 0 'pay 100' "$dir" "-f -i $index:$((index + 5))"
	for source in "${sources[@]}"; do
		reads_with 0 'pay 100' "$source"
	done
	damage "$dir/machine/history.ndjson"
	reads_with 9 'pay 900' "$dir" "-f -i $index:$((index + 5))"
	mkdir copy
	cp "${sources[@]:1}" copy
	for source in "${sources[@]}" copy/*.json; do
		reads_with 9 'pay 900' "$source"
	done
	run -9 raft-dump --stats "$dir"
	# Other blocks are intact.
	raft-dump -i 10 "$dir"
}

@test "damage in a dump: a backup gives 9 with any selection" {
	fill
	raft-snapshot save -q -o b.snap
	reads_with 0 'pay 100' b.snap
	damage b.snap
	reads_with 9 'pay 900' b.snap
	run -9 raft-dump -n 1 b.snap
}

@test "damage in a dump: the copy of a kept entry gives 9" {
	local file
	cluster_start 1 '--keep=logs/*=30d,20GiB' --snapshot-logs-since-last=1000 --trailing-entries=10
	index=$(raft-append -k k/15000 'pay 100')
	raft-append --print=none -k k/15000 newer
	raft-forget -q --before="$(raft-append -k logs/a cut)"
	seq 30000 | raft-append --print=none -k logs/a
	raft-forget --yes -q --erase "$(raft-append secret)"
	wait_for eval "[ ! -e '$dir/erasing' ] && ! grep -q 'pay 100' '$dir'/log/*"
	raft-cluster down
	file=$(grep -l 'pay 100' "$dir"/history/*)
	printf 9 | dd of="$file" bs=1 conv=notrunc status=none \
		seek=$(($(grep -abo 'pay 100' "$file" | tail -n 1 | cut -d : -f 1) + 4))
	run -9 raft-dump -q --raw -i "$index" "$dir"
	[[ $output == 'pay 900'* ]]
	run -9 raft-dump -q --raw -k k/15000 "$dir"
}

@test "damage in a dump: a member that appends, erases and forgets causes no false alarm" {
	local round writer status reads=0
	fill
	for round in {1..6}; do
		seq 3000 | raft-append --print=none
		raft-forget --yes -q --erase $((index + round))
		[ $((round % 3)) != 0 ] || repeat_after 7 raft-forget --yes -q --before=$((round * 1000))
	done 3>&- &
	writer=$!
	while kill -0 "$writer" 2>/dev/null || [ "$reads" -lt 3 ]; do
		status=0
		raft-dump -q --raw "$dir" >/dev/null || status=$?
		# 3: entries were forgotten during the read.
		[[ $status == [03] ]]
		reads=$((reads + 1))
	done
	wait "$writer"
}

@test "damage in a dump: a history file is compared with the log beside it" {
	cluster_start 1
	raft-append -k k/15000 'pay 100'
	index=$(raft-dump --latest -k k/15000 --format=%i)
	raft-append -k k/later later
	wait_for grep -q later "$dir/machine/history.ndjson"
	raft-cluster kill all
	reads_with 0 'pay 100' "$dir/machine/history.ndjson"
	damage "$dir/machine/history.ndjson"
	reads_with 9 'pay 900' "$dir/machine/history.ndjson"
	[[ $stderr = *"index $index differs from the log"* ]]
}

@test "damage in a dump: a history file needs no log for what a snapshot covers" {
	needs_strace
	export ASAN_OPTIONS=detect_leaks=0 # It does not work beside strace.
	cluster_start 1
	index=$(raft-append -k k/15000 'pay 100')
	raft-snapshot take -q
	raft-cluster kill all
	strace -o calls -e trace=openat raft-dump -n 1 --raw "$dir/machine/history.ndjson" >got
	[ "$(<got)" = 'pay 100' ]
	run -1 grep '\.seg"' calls
	damage "$dir/machine/history.ndjson"
	reads_with 9 'pay 900' "$dir/machine/history.ndjson"
}

@test "damage in a dump: the last line of a history file is compared with the log" {
	local file=$dir/machine/history.ndjson
	cluster_start 1
	index=$(raft-append -k k/15000 'pay 100')
	wait_for grep -q 'pay 100' "$file"
	raft-cluster kill all
	damage "$file"
	reads_with 9 'pay 900' "$file"
	reads_with 0 'pay 100' "$dir"
	raft-cluster restart 1
	index=$(raft-append -k k/15000 'pay 100')
	raft-cluster down
	damage "$file"
	reads_with 9 'pay 900' "$file"
}
