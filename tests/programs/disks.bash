# disks.bash - disks of members that are slow, hang or fail
#
# For `load`, after helpers. A test that breaks a disk has to mend it in teardown.

# Whether strace has each thread of the members with these PIDS, or has given up.
has_begun() { # PID...
	local pid
	kill -0 "$TRACER" || return 0
	for pid; do
		! grep -L '^TracerPid:.*[1-9]' "/proc/$pid/task"/*/status |
			grep -q . || return
	done
}

# Have the disks of members IDS do as FAULT says, by strace's words, in each CALL
# (fdatasync).
break_disk() { # IDS FAULT [CALL]
	local id call=${3:-fdatasync} pids=
	for id in $1; do
		pids="${pids:+$pids,}$(cat "$RAFT_CLUSTER_DIR/$id.pid")"
	done
	strace -f -qq -o "$BATS_TEST_TMPDIR/strace" -e trace="$call" \
		-e inject="$call:$2" \
		-p "$pids" \
		2>"$BATS_TEST_TMPDIR/refused" 3>&- &
	TRACER=$!
	# shellcheck disable=SC2086 # Pids are words.
	wait_for has_begun ${pids//,/ }
	if grep -q 'ptrace.*not permitted' "$BATS_TEST_TMPDIR/refused"; then
		skip 'ptrace is not permitted here'
	fi
	# It has ended if the member, whose log wants a last sync when there is no
	# work, has ended by the fault.
	kill -0 "$TRACER" 2>/dev/null || [ -s "$BATS_TEST_TMPDIR/strace" ]
}

mend_disk() {
	kill "$TRACER" || true
	TRACER=
}
