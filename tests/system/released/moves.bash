# moves.bash - moving a cluster, and programs, from one version to the other
#
# For `load`. OLD has the programs of the last release, and NEW those of this version.

load ../../programs/helpers

setup_file() {
	OLD=$(sh "$BATS_TEST_DIRNAME/build.sh")
	NEW=$(dirname "$(command -v raft-node)")
	export OLD NEW
}

teardown() {
	[ -z "$appender" ] || kill "$appender" 2>/dev/null || true
	cluster_stop
}

# Print numbers, a thousand at a time, until there is a file `enough`.
numbers() {
	local from
	for ((from = 1; ; from += 1000)); do
		[ ! -e enough ] || break
		seq "$from" $((from + 999))
		sleep 0.1
	done
}

# Start member ID with the programs in BIN.
start_with() { # BIN ID
	PATH=$1:$PATH raft-cluster restart "$2"
	[ "/proc/$(cat "$RAFT_CLUSTER_DIR/$2.pid")/exe" -ef "$1/raft-node" ]
	"$OLD/raft-status" -t 60s --wait=healthy
	"$NEW/raft-status" -t 60s --wait=healthy
}

# Have the members, in this order, go on with the programs in BIN. The first is
# away until it needs a snapshot, which the other version then sends.
move_to() { # BIN ID ID ID
	local last
	raft-cluster kill "$2"
	# Either of the others may lag, and either may lead.
	last=$({ field_of "$3" last && field_of "$4" last; } | sort -n | tail -n 1)
	wait_for compacted_by "$3" $((last + 1))
	wait_for compacted_by "$4" $((last + 1))
	start_with "$1" "$2"
	grep -q 'installed the snapshot' "$RAFT_CLUSTER_DIR/$2.trace"
	start_with "$1" "$3"
	start_with "$1" "$4"
}

# From FROM's programs to TO's and back while entries come; then all that was
# acknowledged is in every member, once.
there_and_back() { # FROM TO
	local bin
	cd "$BATS_TEST_TMPDIR" || return
	PATH=$1:$PATH cluster_start 3 --snapshot-logs-since-last=1000 \
		--trailing-entries=100
	numbers | tee lines |
		"$OLD/raft-append" -t 60s --session=load --print=none &
	appender=$!
	move_to "$2" 1 2 3
	move_to "$1" 3 2 1
	touch enough
	wait "$appender"
	down_with lines
	raises_no_alarm "$RAFT_CLUSTER_DIR"/*.trace
	for bin in "$OLD" "$NEW"; do
		"$bin/raft-dump" --diff "$RAFT_CLUSTER_DIR"/{1,2}
		"$bin/raft-dump" --diff "$RAFT_CLUSTER_DIR"/{2,3}
	done
}

# Append a line with the programs of each version, with a key that a rule keeps.
append_by_both() { # TEXT
	local bin
	for bin in "$OLD" "$NEW"; do
		echo "$1 $bin" | tee -a lines | "$bin/raft-append" -k audit/a --print=none
	done
}

# Member 3, the witness, has an entry that member TO lacks when member FROM dies.
pass_through_witness() { # FROM TO
	local from to
	from=$(dirname "$(readlink "/proc/$(cat "$RAFT_CLUSTER_DIR/$1.pid")/exe")")
	to=$(dirname "$(readlink "/proc/$(cat "$RAFT_CLUSTER_DIR/$2.pid")/exe")")
	lead_by "$1"
	raft-cluster kill "$2"
	append_by_both "without $2"
	raft-cluster kill "$1"
	PATH=$to:$PATH raft-cluster restart "$2"
	append_by_both "without $1"
	start_with "$from" "$1"
}

# Move a cluster with a witness, authors, signed heads and rules from FROM's programs to
# TO's, in this order of the members, and then move member 1 back.
move_with_witness() { # FROM TO ID ID ID
	local exports id bin
	cd "$BATS_TEST_TMPDIR" || return
	exports=$(PATH=$1:$PATH raft-cluster up -s --witness \
		-o "--authors=yes --sign-head=1d --keep='audit/*=forever'")
	eval "$exports"
	"$1/raft-append" -k mail --in=1h 'is delayed'
	append_by_both first
	start_with "$2" "$3"
	pass_through_witness 1 2
	start_with "$2" "$4"
	pass_through_witness 2 1
	repeat_after 6,7 "$2/raft-forget" --yes --before="$(raft-append 'the new beginning')"
	start_with "$2" "$5"
	append_by_both last
	start_with "$1" 1
	for id in 1 2; do
		lead_by "$id"
		for bin in "$OLD" "$NEW"; do
			"$bin/raft-dump" --raw -k 'audit/*' | cmp - lines
			"$bin/raft-dump" -J -n 1 -k 'audit/*' | holds '.by == "member 1"'
			[ "$("$bin/raft-dump" --latest --raw -k '@later/*')" = 'is delayed' ]
		done
	done
	raft-cluster down
	for bin in "$OLD" "$NEW"; do
		"$bin/raft-dump" --diff "$RAFT_CLUSTER_DIR"/{1,2}
		"$bin/raft-dump" --check "$RAFT_CLUSTER_DIR/3"
	done
}

# Use the programs in OLD with the library of NEW, also in the rest of the test.
run_with_our_library() {
	export LD_LIBRARY_PATH=$NEW/../lib PATH=$OLD:$PATH
	[ "$(raft-node --version)" = "$("$NEW/raft-node" --version)" ]
	cluster_start 3 "$STEADY"
	seq 100 >"$BATS_TEST_TMPDIR/lines"
	raft-append --print=none <"$BATS_TEST_TMPDIR/lines"
	raft-dump --raw | cmp - "$BATS_TEST_TMPDIR/lines"
	raft-member remove 3
	raft-status --wait=members=2
	raft-snapshot take
	raft-snapshot save -o "$BATS_TEST_TMPDIR/x.snap"
	raft-snapshot inspect --verify "$BATS_TEST_TMPDIR/x.snap"
	raft-bench -N 1000
	raft-cluster down
	raft-dump --check "$RAFT_CLUSTER_DIR/1"
}

# The same, and then with queues, locks, jobs and delayed entries.
work_with_our_library() {
	run_with_our_library
	raft-cluster up -n 2
	raft-append -k jobs a
	[ "$(raft-each -g g -k jobs --drain -- cat)" = a ]
	raft-lock --slots=2 a -- raft-append -k under lock
	raft-once --every=1d nightly -- true
	raft-append --cancel "$(raft-append --in=1h never)"
	raft-status --work -J | holds -s 'map(.name) | contains(["g", "nightly"])'
}
