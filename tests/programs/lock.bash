# lock.bash - start raft-lock, and see how it ends

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	RAFT_ENDPOINTS=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS
}

# Start `raft-lock ARG...` in the background, and wait until its command has made
# the file `runs`; `$lock` and `$guard` are the processes.
lock_begin() { # ARG...
	rm -f runs
	raft-lock "$@" 2>err 3>&- &
	lock=$!
	wait_for test -e runs || return
	# shellcheck disable=SC2034 # For the tests.
	guard=$(pgrep -P "$lock")
}

# Its exit status must be this one.
lock_ends_with() { # STATUS
	local status=0
	wait "$lock" 2>/dev/null || status=$?
	[ "$status" -eq "$1" ] || {
		printf 'exit status %d, not %d: %s\n' "$status" "$1" "$(cat err)"
		return 1
	}
}

# Nobody may have waited yet for a process that has ended.
has_ended() { # PID...
	local pid
	for pid; do
		! grep -qs '^State:.[^ZX]' "/proc/$pid/status" || return
	done
}
