#!/usr/bin/env bats

# What a whole member does to its disk for an entry now and then. test_disk.c
# has the exact counts of the log, and make bench-frugal those of the device.

load helpers
load disks

teardown() {
	cluster_stop
	[ -z "${TRACER:-}" ] || mend_disk
}

u64_at() { # FILE OFFSET
	od -An -tu8 -j "$2" -N 8 "$1"
}

# Whether the entry is in the history, and the log has a proof of it.
is_settled() { # INDEX
	grep -q "^{\"index\":$1," "$dir/machine/history.ndjson" &&
		[ "$(u64_at "$dir/log.begun" 40)" -eq "$1" ]
}

append_and_settle() {
	local index
	index=$(raft-append --format='%i\n' x)
	wait_for is_settled "$index"
}

calls() { # PATTERN
	grep -cE "$1" "$BATS_TEST_TMPDIR/calls" || true
}

# Five entries, with pauses, through member 1. It must sync nothing but its log and
# log.begun, which it may write WRITES times.
touches_three_files() { # WRITES
	dir=$RAFT_CLUSTER_DIR/1
	pid=$(cat "$dir.pid")
	append_and_settle
	strace -f -qq -y -s 0 -o "$BATS_TEST_TMPDIR/calls" -p "$pid" -e signal=none \
		-e trace='/^(pwrite|f.*sync|sync|rename|unlink|fallocate|ftruncate)' 3>&- &
	TRACER=$!
	wait_for has_begun "$pid"
	kill -0 "$TRACER" || skip 'ptrace is not permitted here'
	for _ in 1 2 3 4 5; do
		append_and_settle
	done
	kill "$TRACER"
	wait "$TRACER" || true
	TRACER=
	cat "$BATS_TEST_TMPDIR/calls"

	[ "$(calls 'pwrite.*history\.ndjson>')" -eq 5 ]
	# On a busy machine the commit index may come after the proof, in a batch
	# of its own; also that of the entry before the five.
	syncs=$(calls 'fdatasync\(.*\.seg>')
	[ "$syncs" -ge 10 ]
	[ "$syncs" -le 16 ]
	[ "$(calls 'pwrite.*\.seg>')" -le 16 ]
	[ "$(calls 'pwrite.*log\.begun>')" -le "$1" ]
	[ "$(calls 'pwrite.*(\.seg|log\.begun|history\.ndjson)>|fdatasync\(.*(\.seg|log\.begun)>')" \
		-eq "$(calls '^[0-9]+ +[a-z0-9_]+\(')" ]
}

@test "frugal: a rare entry touches three files, and only the log is synced" {
	cluster_start 2 "$STEADY"
	lead_by 1
	touches_three_files 18
	[ "$(calls 'fdatasync\(.*log\.begun>')" -eq 0 ]
}

@test "frugal: a sole voter also syncs log.begun, once after each pause" {
	cluster_start 1
	touches_three_files 29
	# As many pauses as there were proofs.
	[ "$(calls 'fdatasync\(.*log\.begun>')" -ge 5 ]
	[ "$(calls 'fdatasync\(.*log\.begun>')" -le $((syncs - 5)) ]

	# A read changes no access time.
	touch -a -d @0 "$dir/machine/history.ndjson"
	[ "$(raft-dump --raw | wc -l)" -eq 6 ]
	[ "$(stat -c %X "$dir/machine/history.ndjson")" -eq 0 ]
}
