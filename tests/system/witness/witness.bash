# witness.bash - a cluster of the data members 1 and 2, and the witness 3
#
# For `load`, after helpers. $ACKED has the lines that were acknowledged.

ACKED=$BATS_TEST_TMPDIR/acked

# Start it, with entries that both data members have.
witness_start() { # [OPTION...]
	local exports
	exports=$(raft-cluster up --witness -o "$*") || return
	eval "$exports"
	: >"$ACKED"
	append 100
	wait_for both_have_all
}

# Append the next COUNT numbers, each a line of BYTES (98).
append() { # COUNT [BYTES]
	next_lines "$@" >"$BATS_TEST_TMPDIR/lines"
	raft-append --print=none <"$BATS_TEST_TMPDIR/lines" || return
	cat "$BATS_TEST_TMPDIR/lines" >>"$ACKED"
}

next_lines() { # COUNT [BYTES]
	awk -v count="$1" -v format="%0${2:-98}d\n" -v last="$(tail -n 1 "$ACKED")" \
		'BEGIN { for (i = 1; i <= count; i++) printf format, last + i }'
}

# Whether the cluster, or the directory, has every acknowledged line once and in order.
has_all() { # [DIR]
	raft-dump --raw "$@" | grep -vx unacknowledged | cmp - "$ACKED"
}

both_have_all() {
	has_all "$RAFT_CLUSTER_DIR/1" && has_all "$RAFT_CLUSTER_DIR/2"
}

serves() {
	append 10 && has_all
}

# It neither acknowledges an entry nor answers a read.
stands_still() {
	run raft-append -t 2s unacknowledged
	[[ $status = [56] ]] || return
	# On a busy machine the member may need more than a second to say why.
	for _ in {1..60}; do
		run raft-dump -t 1s -n 1
		[ "$status" -eq 4 ] || break
	done
	[ "$status" -eq 5 ]
}

# All members are up again, and both data members have everything on disk.
is_whole() {
	raft-status --wait=healthy && serves && wait_for both_have_all
}

status_says() { # REGEX
	[[ $(raft-status 2>&1) =~ $1 ]]
}

lose_disk() { # ID
	raft-cluster kill "$1"
	rm -r "${RAFT_CLUSTER_DIR:?}/$1"
}

# Start a member on an empty disk, and have it join again.
add_again() { # ID
	raft-cluster restart "$1"
	raft-member remove "$1"
	raft-member add "$1" "$(url_of "$1")"
	wait_for is_kind "$1" voter
}

# Note the size of the witness's directory in bytes, again and again.
measure_begin() {
	while [ ! -e "$BATS_TEST_TMPDIR/measured" ] && [ -e "$RAFT_CLUSTER_DIR" ]; do
		# Files come and go meanwhile.
		du -sB1 "$RAFT_CLUSTER_DIR/3" 2>/dev/null || true
		sleep 0.05
	done >"$BATS_TEST_TMPDIR/sizes" 3>&- &
	MEASURER=$!
}

# Stop that; the directory must always have been smaller than BYTES.
measure_end() { # BYTES
	local most
	touch "$BATS_TEST_TMPDIR/measured"
	wait "$MEASURER"
	most=$(sort -n "$BATS_TEST_TMPDIR/sizes" | tail -n 1 | cut -f 1)
	echo "# the witness's directory: at most $most bytes" >&3
	[ "$most" -lt "$1" ]
}

# Whether the witness has used less than 24 MB of memory since its start.
is_small_in_memory() {
	local most
	most=$(awk '$1 == "VmHWM:" { print $2 * 1024 }' \
		"/proc/$(cat "$RAFT_CLUSTER_DIR/3.pid")/status")
	echo "# the witness's memory: at most $most bytes" >&3
	[ "$most" -lt 24000000 ]
}
